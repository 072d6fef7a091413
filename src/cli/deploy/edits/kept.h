/* Finds the settings that a host has and the deploy file leaves out. They stay, because their
 * defaults may be looser. The exceptions are the keys that only permit something (config/keys.h).
 * Pure. Thread: any. */
#ifndef QH_CLI_DEPLOY_KEPT_H
#define QH_CLI_DEPLOY_KEPT_H

#include "config/deploy_config.h"

#define DEPLOY_KEPT_ROOM 1536u
#define DEPLOY_KEPT_LIST_ROOM 400u

struct deploy_kept {
    char yaml[DEPLOY_KEPT_ROOM];
    char list[DEPLOY_KEPT_LIST_ROOM]; /* for people; "": nothing is kept */
};

/* Compare the host's @present configuration with the @wanted one, except for the section unlock.
 * Errors: QH_ECONFIG (a text is no YAML), QH_ENOMEM (also if they do not fit). */
QH_RESULT deploy_kept_find(const struct deploy_host *host, const char *present, const char *wanted,
                           struct deploy_kept *ret_kept);
/* Replace the allocated configuration *@text by one that also has the @kept settings.
 * Errors: QH_ENOMEM; *@text is then NULL. */
QH_RESULT deploy_kept_add(const struct deploy_kept *kept, char **text);

#endif
