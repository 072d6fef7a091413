/* Holds one item of an operation with a key while it waits for the cluster, so that the uses of
 * many items go to a node together. A step of the operation names the item's next use with
 * task_use(), and task_finish_all() calls the following step with its result.
 * Thread: a worker. */
#ifndef QH_GATEWAY_TRANSIT_TASK_H
#define QH_GATEWAY_TRANSIT_TASK_H

#include "crypto/core/der.h"
#include "gateway/transit/field.h"
#include "gateway/transit/kind.h"

/* One failed item fails its batch, and wastes the work for the others. The later items of a batch
 * therefore wait for overloaded nodes, until so many retries in a row have brought no result. */
#define TASK_RETRIES_MAX 10u
#define TASK_BACKOFF_MAX_MS 1000u

/* Begin with zeros. */
struct task {
    struct call call; /* a copy that keeps this item's failure, and owns no JSON */
    const json_t *item;
    json_t *result;
    const struct kind *kind; /* NULL if it does not matter */
    bool persists;           /* Earlier items of its batch have succeeded. */

    /* The steps set these. @use may point into the others, and the task owns all field_data. */
    struct quadhsm_use use;
    struct quadhsm_mechanism mechanism;
    struct field_data input, extra;
    uint8_t scratch[2 * DER_PAIR_HALF_MAX];
    uint32_t other_salt_size; /* of a second attempt with PSS; 0: none */
    enum { TASK_ONE_HASH, TASK_FIRST_HASH, TASK_SECOND_HASH } attempt; /* of a verification */

    /* The result of the last use. */
    bool sent;
    int err;
    enum detail_reason reason;
    struct field_data output;
    uint32_t version;
    char detail[CALL_ERROR_ROOM];

    size_t room;                     /* private */
    void (*next)(struct task *task); /* private; NULL unless a use waits */
};

/* Unless the item has failed, use the call's key as @use and @mechanism say, and then run @next.
 * The output has at most @room bytes. */
void task_use(struct task *task, size_t room, void (*next)(struct task *task));
/* Fail the item unless its last use has succeeded. */
bool task_check(struct task *task);

/* Send the uses that wait until each task has ended, and wipe the tasks' data. All tasks have the
 * same login. */
void task_finish_all(struct task *tasks, size_t count);

#endif
