/* Compares a configuration on a host with the wanted one, and with the one that `quadhsm deploy
 * apply` wrote last. It compares settings, so comments, quotes and order do not count. Pure.
 * Thread: any. */
#ifndef QH_CLI_DEPLOY_EDITS_H
#define QH_CLI_DEPLOY_EDITS_H

#include "cli/deploy/edits/kept.h"

#define DEPLOY_CHANGES_ROOM 480u

enum deploy_seen_config {
    SEEN_CONFIG_NONE,
    SEEN_CONFIG_SAME,    /* as wanted, except perhaps for the section unlock */
    SEEN_CONFIG_OLD,     /* Replacing it loses no edit. */
    SEEN_CONFIG_FOREIGN, /* It has an edit that the deploy file lacks, or is not deploy's own. */
};

struct deploy_edits {
    enum deploy_seen_config config;
    /* The differences of an old file, or the edits of a foreign one; a line each. */
    char changes[DEPLOY_CHANGES_ROOM];
    struct deploy_unlock unlock; /* of the present file */
    bool other_unlock;           /* than the wanted file has */
    bool other_region;           /* the same; false if the region has a variable */
    bool keeps_unlock;           /* It is not the default, and the deploy file names none. */
    struct deploy_kept kept;     /* The next file must have these settings too. */
    const char *obstacle; /* what to do before a foreign file can be adopted; NULL: nothing */
};

/* @present and @applied are NULL if the host lacks that file. Releases up to f284199a kept no copy
 * of what they had applied. The choice between hsm and replica counts only for joining, so it is
 * ignored if @is_member. The file of an adopted host counts as applied. */
void deploy_edits_judge(const struct deploy_host *host, const char *present, const char *applied,
                        const char *wanted, bool is_member, struct deploy_edits *ret_edits);

#endif
