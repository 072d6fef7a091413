/* Collects encryptions with an IV of zeroes, and keeps them in the records of wear.h. */
#include "node/control/zero_iv.h"

#include <sodium.h>
#include <string.h>

#include "base/os/scoped_linux.h"
#include "hsm/object_origin.h"
#include "node/control/reserve.h"
#include "node/control/wear.h"
#include "node/request/node.h"
#include "node/view/view_named.h"

#define BATCH_MAX 16u /* keys in one transaction */
#define RETRY_MS 500u

/* The uses of one key at this node. */
struct uses {
    uint8_t partition[PARTITION_ID_SIZE], id[OBJECT_ID_SIZE];
    uint64_t first; /* the number of the first use; never 0 */
    bool repeated;  /* There was also a use with another number. */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next two */
static struct uses waiting[ZERO_IV_WAITING_MAX];
static unsigned waiting_count;

/* ---- noting ---- */

static uint64_t number_of(struct bytes identity)
{
    uint8_t hash[crypto_generichash_BYTES_MIN];

    if (identity.size > 0) {
        (void)crypto_generichash(hash, sizeof hash, identity.base, identity.size, NULL, 0);
    } else {
        randombytes_buf(hash, sizeof hash);
    }
    return object_number_of((struct bytes){hash, sizeof(uint64_t)}) | 1u;
}

static void add_waiting(const uint8_t *partition, const uint8_t *id, uint64_t number)
{
    struct uses *uses;
    LOCK_SCOPED(&lock);

    for (uses = waiting; uses < waiting + waiting_count; uses++) {
        if (memcmp(uses->id, id, sizeof uses->id) == 0 &&
            memcmp(uses->partition, partition, sizeof uses->partition) == 0) {
            uses->repeated = uses->repeated || uses->first != number;
            return;
        }
    }
    if (waiting_count < ZERO_IV_WAITING_MAX) {
        waiting_count++;
        *uses = (struct uses){.first = number};
        memcpy(uses->partition, partition, sizeof uses->partition);
        memcpy(uses->id, id, sizeof uses->id);
    }
}

/* A key that was derived from the bytes of its origin, as by XOR, usually has another value. */
static bool may_have_same_value(const struct object *key, const struct object *origin)
{
    struct bytes one = object_bytes(key, CKA_CHECK_VALUE);
    struct bytes other = object_bytes(origin, CKA_CHECK_VALUE);

    return one.size == 0 || other.size == 0 || bytes_compare(one, other) == 0;
}

void zero_iv_note(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                  const struct object *key, struct bytes identity)
{
    uint64_t number = number_of(identity);
    struct origins origins;
    struct origin itself;

    object_origins(key, &origins);
    for (unsigned i = 0; i < origins.count; i++) {
        const struct view_object *origin = view_object(view, partition, origins.list[i].id);

        if (origin != NULL && may_have_same_value(key, origin->object)) {
            add_waiting(partition, origin->id, number);
        }
    }
    if (object_as_origin(key, &itself)) {
        add_waiting(partition, itself.id, number);
    }
}

/* ---- storing ---- */

/* The job's state has uses until a change has stored them. Storing them twice does no harm. */
struct batch {
    unsigned count;
    struct uses list[BATCH_MAX];
};

static bool is_noticed(const struct job *job, const struct uses *uses)
{
    struct record_key key = wear_key_zero_iv(uses->partition, uses->id);
    struct store_record record;

    return store_get(control_store(job->control), record_key_bytes(&key), &record);
}

/* The lock is held throughout, so that no key gets into the batch twice. */
static void take_waiting(const struct job *job, struct batch *batch)
{
    unsigned taken = 0;
    LOCK_SCOPED(&lock);

    for (; taken < waiting_count && batch->count < BATCH_MAX; taken++) {
        if (!is_noticed(job, &waiting[taken])) {
            batch->list[batch->count++] = waiting[taken];
        }
    }
    waiting_count -= taken;
    memmove(waiting, waiting + taken, waiting_count * sizeof waiting[0]);
}

static QH_RESULT put_uses(const struct job *job, const struct uses *uses, struct change_list *list)
{
    struct record_key key = wear_key_count(uses->partition, uses->id);
    struct record_key notice = wear_key_zero_iv(uses->partition, uses->id);
    Qhrec__Wear record;
    enum qh_err err = wear_load(job->node, key, &record);

    if (err != QH_OK) {
        return err;
    }
    if (record.zero_iv_use == 0) {
        record.zero_iv_use = uses->first;
    }
    if (uses->repeated || record.zero_iv_use != uses->first) {
        change_put(list, record_key_bytes(&notice), (struct bytes){NULL, 0});
    }
    return change_update_record(list, job->control, &key, &record.base);
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    struct batch *batch = job->state;
    enum qh_err err = QH_OK;

    if (batch->count == 0) {
        take_waiting(job, batch);
    }
    if (batch->count == 0 || !view_allows(job->node->view, FEATURE_WEAR) ||
        reserve_defers_notes(job->node)) {
        return QH_ENOTFOUND;
    }
    for (unsigned i = 0; err == QH_OK && i < batch->count; i++) {
        err = put_uses(job, &batch->list[i], list);
    }
    return err;
}

static void done(struct job *job, bool applied)
{
    if (applied) {
        ((struct batch *)job->state)->count = 0;
    } else {
        job->next_ms = job->now_ms + RETRY_MS;
    }
}

const struct job_type zero_iv_job = {
    .needs = JOB_UNLOCKED, .state_size = sizeof(struct batch), .build = build, .done = done};

/* ---- listing ---- */

struct listing {
    const struct node *node;
    const struct directory_partition *partition;
    struct facts_zero_ivs *list;
};

static bool visit_mark(void *data, const struct store_record *record)
{
    const struct listing *listing = data;
    const uint8_t *id = wear_zero_iv_object(record->key);
    const struct view_object *key =
        id != NULL ? wear_find_encrypting(listing->node, listing->partition, id) : NULL;
    struct facts_zero_ivs *list = listing->list;
    struct facts_zero_iv *listed;

    if (key == NULL) {
        return true;
    }
    if (list->count == FACTS_ZERO_IVS_MAX) {
        list->more = true;
        return false;
    }
    listed = &list->keys[list->count++];
    memcpy(listed->partition, listing->partition->name, sizeof listed->partition);
    memcpy(listed->id, key->id, sizeof listed->id);
    listed->named =
        view_named_head_of(listing->node->view, listing->partition, key->object) != NULL;
    return true;
}

void zero_iv_list(const struct node *node, const struct directory_partition *partition,
                  struct facts_zero_ivs *list)
{
    record_scan(control_store(node->control), wear_prefix_marks(partition->id), visit_mark,
                &(struct listing){node, partition, list});
}
