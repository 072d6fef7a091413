/* Puts objects from the trash or from a backup back into their partition. Nothing that the cluster
 * says about a key or a name is lost by that:
 *
 *   - The latest record of the key in the trash wins over an older one there. A key from a backup
 *     has the restrictions of both records, and then leaves the trash.
 *   - A key gets its mark again if the partition remembers it (Partition.marked).
 *   - A part of a version comes back into a name, with the restrictions of the other parts
 *     (bring_back_name.h).
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_ADMIN_BRING_BACK_H
#define QH_NODE_ADMIN_BRING_BACK_H

#include "node/trash/bring_back_state.h"

#define BRING_BACK_EDITS_MAX 6u /* records that one object can alter */

struct brought_back {
    uint8_t id[OBJECT_ID_SIZE]; /* that it has now */
    bool was_there;             /* and it stays where it was */
    bool is_displaced;          /* it has a spare name */
};

/* Errors: QH_ENOMEM. Owns: bring_back_close(), whatever is returned. */
QH_RESULT bring_back_open(struct bring_back *back, const struct request *request,
                          const struct directory_partition *partition, const struct store *store,
                          bool from_backup, const char **ret_detail);
void bring_back_close(struct bring_back *back);

/* Bring @object back, which is its record @sealed without the key material.
 * Errors: QH_EUNSUPPORTED, QH_ELIMIT, and those of edits_amend(). */
QH_RESULT bring_back_object(struct bring_back *back, const struct object *object,
                            struct bytes sealed, struct brought_back *ret_result);
/* Give @object of bring_back_object() an item in @answer, which bring_back_commit() completes.
 * Errors: QH_ELIMIT (EDITS_MAX), QH_ENOMEM. */
QH_RESULT bring_back_answer(struct bring_back *back, const struct object *object,
                            const struct brought_back *result, Quadhsm__KeptInfoList *answer);
/* Errors: those of edits_commit() and room_for_objects(). */
QH_RESULT bring_back_commit(const struct bring_back *back, struct request *request,
                            struct change_list *changes);

/* Call this once in a change that brings back a partition, a user or an exposed key. The officers
 * have acknowledged a list without them, so the status warns again of all that is exposed. This
 * also does the work of role_record_touch_settings(), and has its errors. */
QH_RESULT bring_back_renew_warning(const struct request *request, const struct store *store,
                                   struct change_list *changes);

#endif
