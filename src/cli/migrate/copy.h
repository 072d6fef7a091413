/* Copies one object of another PKCS#11 module into a partition. */
#ifndef QH_CLI_MIGRATE_COPY_H
#define QH_CLI_MIGRATE_COPY_H

#include "cli/foreign/module.h"
#include "cli/migrate/ways.h"
#include "cli/object/describe.h"
#include "cli/object/transfer.h"

#define MIGRATE_WHY_ROOM 320u

enum migrate_fate {
    MIGRATE_COPIED, /* or with @dry_run: it would be copied */
    MIGRATE_THERE,  /* the partition already has it */
    MIGRATE_LEFT,   /* it cannot be exported, or the cluster does not support its kind */
    MIGRATE_FAILED,
};

struct migrate_item {
    CK_OBJECT_CLASS object_class;
    CK_KEY_TYPE key_type;
    char label[KEYINFO_TEXT_ROOM]; /* safe to print */
    char id[KEYINFO_TEXT_ROOM];    /* hexadecimal */
    bool decided;                  /* false: the migration stopped before this object */
    bool describes_token;          /* such as a profile, which nobody misses */
    enum migrate_fate fate;
    bool wrapped;    /* the key was never in clear on this machine */
    const char *way; /* how a copied key travelled, or NULL; valid as long as the migration */
    /* How a private or secret key was compared with that of the other token. Static; NULL if it
     * could not be compared. */
    const char *verified_by;
    char why[MIGRATE_WHY_ROOM];
    const char *warning; /* about a key that is in the partition now; static, or NULL */
};

struct migration {
    struct cli *cli;
    struct quadhsm_token *token;
    const char *folder; /* of keybounds_find_scope() */
    struct source source;
    struct transfer transfer;
    struct ways ways;
    bool dry_run, extractable;
    void *names; /* a tree of tsearch(), with the objects that the partition has under each name */
};

/* Is it a private or secret key? */
bool migrate_is_hidden(const struct migrate_item *item);

/* Copy an object, unless it is already there, and compare the two keys. A copy that turns out to be
 * another key is not stored. Returns EXIT_DONE unless the migration cannot continue: the cluster
 * cannot be reached, the other token is gone, or there is no memory. That was then reported. */
int migrate_copy(struct migration *migration, CK_OBJECT_HANDLE object,
                 struct migrate_item *ret_item);
/* Release what migrate_copy() has learnt about the partition. */
void migrate_forget(struct migration *migration);

/* Reports the result of a migration for people and for programs: how many objects of each kind were
 * copied, which ones were not and why. The exit status summarizes it. Thread: one. */

/* Some objects could not be copied, and all others were. This is a separate status, so that a
 * script can distinguish this from a failure, and does not destroy the other token. */
#define EXIT_STAYED 6

/* @items are the objects that were examined, out of @total. Returns an exit status. */
int migrate_report(const struct migration *migration, const struct migrate_item *items,
                   size_t count, size_t total);

#endif
