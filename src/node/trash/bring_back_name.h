/* Finds the name for a name object or a part of a version that comes back (bring_back.h).
 *
 * That is its own name, unless this stands for other keys now, or another key has its number. It
 * then gets the first spare name (hsm/named_return.h) that has room. A public half and an HMAC key
 * follow their key. A name that is missing comes back as well, with the settings that it had.
 *
 * Errors: those of edits_amend(). Thread: as bring_back.h. */
#ifndef QH_NODE_ADMIN_BRING_BACK_NAME_H
#define QH_NODE_ADMIN_BRING_BACK_NAME_H

#include "node/trash/bring_back_state.h"

/* *ret_home is the name object that stands for the keys of @head afterwards. */
QH_RESULT bring_back_name_head(struct bring_back *back, const struct object *head,
                               const struct object **ret_home, bool *ret_was_there);

/* Must a version of the name of @member be disabled in @home, because its backup has the name so?
 */
bool bring_back_name_disables(const struct bring_back *back, const struct object *member,
                              const struct object *home);

/* Find or make the name object that takes @key at @place. @present is that key in the partition, or
 * NULL. *ret_home is NULL if a backup's name object has not arrived, and no record of it is known.
 */
QH_RESULT bring_back_name_find(struct bring_back *back, const struct object *key,
                               const struct object *present, struct named_place place,
                               const struct object **ret_home);

/* A key that is in service joins *home as @version. Make that the newest one if the name has no
 * newest key, so that the key stays in service. */
QH_RESULT bring_back_name_lead(struct bring_back *back, const struct object **home,
                               uint64_t version);

/* Put @key, which is in the partition, into @home at @place. It has the @label of its record there,
 * unless that is a spare name, or another version is the newest. */
QH_RESULT bring_back_name_settle(struct bring_back *back, const struct object *key,
                                 struct bytes label, struct named_place place,
                                 const struct object *home);

#endif
