/* Judges whether the cluster has room for a change: on the disks of its voters, for another
 * partition, and for objects in the store and in their partition. The judgement precedes the
 * proposal, so the store knows nothing about these limits.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CHANGE_ROOM_H
#define QH_NODE_CHANGE_ROOM_H

#include "hsm/directory.h"
#include "node/control/change_list.h"
#include "node/request/request.h"

/* The size that the limit of the store applies to, in bytes. */
uint64_t room_store_size(const struct store *store);

/* Refuse a change that was just built if it writes objects and the store has reached its limit.
 * Objects are the only records whose number and size have no small bound. All other changes pass,
 * so that the owner can always delete, log in, approve and administer. Changes that are in progress
 * at the same time can take the store beyond its limit, for which STORE_SIZE_MAX_MIB leaves room.
 *
 * Also refuse it if a majority of the voters lacks space (control/reserve.h):
 *
 *   a change that                          space is short   only the reserve is left
 *   adds keys, clients and the like        refused          refused
 *   replaces a small record                passes           passes while its account lasts
 *   puts objects into the trash            passes           passes while the purge keeps its room
 *   restricts, removes or administers      passes           passes
 *
 * Errors: QH_ELIMIT, with a detail. Clients of all releases take this error as final, and do not
 *   blame the node. QH_ENOQUORUM for a wrong PIN that cannot be counted, whose try then stays
 *   pending (login/login_pending.h). */
QH_RESULT room_gate(const struct request *request, const struct store *store,
                    const struct change_list *list, const char **ret_detail);
/* Returns true if room_gate() refuses the operation of @request for lack of space, whatever it
 * writes. room_precheck() then returns that refusal, so that no costly work is done in vain. */
bool room_is_lacking(const struct request *request);
QH_RESULT room_precheck(const struct request *request, const char **ret_detail);

/* Returns true if the operation restricts, removes or administers, or if officers need it for that.
 */
bool room_is_way_out(const Quadhsm__Request *message);
/* Returns true for a login, and for attributes of a fixed size, such as the dates and the permitted
 * uses. */
bool room_is_small_upkeep(const Quadhsm__Request *message);

/* Check that the cluster may have another partition, and make this a condition of the change.
 * Errors: QH_ELIMIT, with a detail. */
QH_RESULT room_for_partition(const struct directory *directory, const struct store *store,
                             struct change_list *list, const char **ret_detail);

/* Check that @partition may have @count more objects, and make this a condition of the change. The
 * change also fails if the partition is changed or deleted meanwhile. Every change that adds
 * objects calls this.
 * Errors: QH_ENOTFOUND; QH_ELIMIT, after which the request has a new response with the detail. */
QH_RESULT room_for_objects(struct request *request, const struct store *store,
                           const struct directory_partition *partition, uint64_t count,
                           struct change_list *list);

/* Is there room for @count more issuers? The caller also writes the settings. Errors: QH_ELIMIT. */
QH_RESULT room_for_issuers(const struct directory *directory, unsigned count,
                           const char **ret_detail);

#endif
