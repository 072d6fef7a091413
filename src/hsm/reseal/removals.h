/* Remembers what officers have taken away, so that `quadhsm deploy` brings none of it back, from
 * whichever machine it runs. The list is the record c/removed, which backups, restores and reseals
 * keep. An entry says nothing about the present, because an officer may have added the thing again.
 * Pure. Thread: any. */
#ifndef QH_HSM_RESEAL_REMOVALS_H
#define QH_HSM_RESEAL_REMOVALS_H

#include "hsm/directory.h"
#include "proto/access.pb-c.h"

#define REMOVALS_MAX 600u /* So many of the longest entries fit into a record. */
#define REMOVAL_KIND(kind) QUADHSM__REMOVAL_KIND__REMOVAL_##kind

/* "node", "officer" and so on, or "other" for a kind of a later build. */
const char *removals_kind_name(Quadhsm__RemovalKind kind);

/* In the following functions, @partition is empty unless @kind is a grant. */

bool removals_has(const Quadhsm__Removals *list, Quadhsm__RemovalKind kind, const char *name,
                  const char *partition);

/* The record while it is edited. */
struct removals {
    Quadhsm__Removals *message;
    bool changed;
};

/* A missing or damaged record gives an empty list.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: removals_close(). */
QH_RESULT removals_load(const struct keyring *keyring, const struct store *store,
                        struct removals *ret_removals);
void removals_close(struct removals *removals);

/* Make this the newest entry. A full list drops its oldest one. Errors: QH_ENOMEM. */
QH_RESULT removals_add(struct removals *removals, Quadhsm__RemovalKind kind, const char *name,
                       const char *partition);
/* Add each partition that @client loses when its record becomes @after. If @after is NULL, also add
 * the client itself. Errors: QH_ENOMEM. */
QH_RESULT removals_add_losses(struct removals *removals, const struct directory *directory,
                              const struct directory_client *client, const Qhrec__Client *after);
void removals_drop(struct removals *removals, Quadhsm__RemovalKind kind, const char *name,
                   const char *partition);

#endif
