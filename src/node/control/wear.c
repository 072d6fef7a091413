/* Samples encryptions, and keeps their sums in the records j/ and z/ (hsm/record.h). */
#include "node/control/wear.h"

#include <sodium.h>
#include <string.h>

#include "base/os/scoped_linux.h"
#include "hsm/object_origin.h"
#include "node/control/reserve.h"
#include "node/control/trash.h"
#include "node/view/view_named.h"
#include "node/view/view_origin.h"
#include "wire/frame.h"

#define COUNT "j"
#define WORN "z"
#define ZERO_IV "/iv"    /* Older builds keep and ignore a record z/ whose key has a suffix. */
#define VISITS_MAX 1000u /* counts that one run of the sweep examines */
/* The ids in a key of these records, which has the form of an object's key. */
#define PARTITION_IN(key) ((key).base + 2)
#define OBJECT_IN(key) (PARTITION_IN(key) + PARTITION_ID_SIZE + 1)
#define WHOLE_SIZE (2 + PARTITION_ID_SIZE + 1 + OBJECT_ID_SIZE)
#define IS_WHOLE(key) ((key).size == WHOLE_SIZE)

static struct record_key key_of(const char *letter, const uint8_t *partition, const uint8_t *object)
{
    struct record_key key = record_key_object(partition, object);

    key.base[0] = (uint8_t)letter[0];
    return key;
}

struct record_key wear_key_count(const uint8_t *partition, const uint8_t *object)
{
    return key_of(COUNT, partition, object);
}

struct record_key wear_key_zero_iv(const uint8_t *partition, const uint8_t *object)
{
    struct record_key key = key_of(WORN, partition, object);

    memcpy(key.base + key.size, ZERO_IV, sizeof ZERO_IV);
    key.size += strlen(ZERO_IV);
    return key;
}

struct record_key wear_prefix_marks(const uint8_t *partition)
{
    struct record_key key = key_of(WORN, partition, (const uint8_t[OBJECT_ID_SIZE]){0});

    key.size -= OBJECT_ID_SIZE;
    return key;
}

const uint8_t *wear_zero_iv_object(struct bytes key)
{
    return key.size == WHOLE_SIZE + strlen(ZERO_IV) ? OBJECT_IN(key) : NULL;
}

QH_RESULT wear_load(const struct node *node, struct record_key key, Qhrec__Wear *ret_record)
{
    MESSAGE_SCOPED Qhrec__Wear *stored = NULL;
    enum qh_err err = control_load_record(node->control, &key, &qhrec__wear__descriptor, &stored);

    qhrec__wear__init(ret_record);
    if (err == QH_OK) {
        ret_record->encryptions = stored->encryptions;
        ret_record->zero_iv_use = stored->zero_iv_use;
    }
    return err == QH_ENOMEM ? err : QH_OK;
}

/* ---- counting ---- */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects @waiting */
static struct samples {
    struct record_key key;
    uint64_t count;
} waiting[WEAR_WAITING_MAX];

/* A new key takes over the smallest entry with its samples, so a busy key never counts too few. */
static void add_waiting(struct record_key key, uint64_t count)
{
    struct samples *entry = waiting;
    LOCK_SCOPED(&lock);

    for (struct samples *other = waiting; other < waiting + WEAR_WAITING_MAX; other++) {
        if (memcmp(other->key.base, key.base, key.size) == 0) {
            entry = other;
            break;
        }
        entry = other->count < entry->count ? other : entry;
    }
    *entry = (struct samples){key, entry->count + count};
}

/* The gaps between samples are random, so neither a restart nor a pattern of uses hides a key. */
void wear_count(const uint8_t partition[PARTITION_ID_SIZE], const struct object *key)
{
    static _Thread_local uint32_t left; /* encryptions until the next sample; 0: not drawn yet */
    struct origins origins;
    struct origin itself;

    left = left > 0 ? left - 1 : randombytes_uniform(WEAR_SAMPLE);
    if (left > 0) {
        return;
    }
    left = 1 + randombytes_uniform(2 * WEAR_SAMPLE - 1);
    object_origins(key, &origins);
    for (unsigned i = 0; i < origins.count; i++) {
        add_waiting(key_of(COUNT, partition, origins.list[i].id), 1);
    }
    if (object_as_origin(key, &itself)) {
        add_waiting(key_of(COUNT, partition, itself.id), 1);
    }
}

/* The job's state has the samples of one key, until they are known to be in its record. */
static enum qh_err build_sum(struct job *job, struct change_list *list)
{
    struct samples *taken = job->state;
    Qhrec__Wear record;
    struct record_key worn;

    (void)pthread_mutex_lock(&lock);
    for (unsigned i = 0; i < WEAR_WAITING_MAX && taken->count == 0; i++) {
        *taken = waiting[i];
        waiting[i].count = 0;
    }
    (void)pthread_mutex_unlock(&lock);
    if (taken->count == 0 || !view_allows(job->node->view, FEATURE_WEAR) ||
        reserve_defers_notes(job->node) || wear_load(job->node, taken->key, &record) != QH_OK) {
        return QH_ENOTFOUND;
    }
    record.encryptions += taken->count * WEAR_SAMPLE;
    worn = key_of(WORN, PARTITION_IN(taken->key), OBJECT_IN(taken->key));
    if (record.encryptions >= WEAR_WARNING) {
        change_put(list, record_key_bytes(&worn), (struct bytes){NULL, 0});
    }
    return change_update_record(list, job->control, &taken->key, &record.base);
}

/* After a success, both jobs continue at once with the next key. */
static void done(struct job *job, bool applied)
{
    if (applied) {
        ((struct samples *)job->state)->count = 0;
        job->next_ms = 0;
    }
}

const struct job_type wear_count_job = {.every_ms = 1000,
                                        .needs = JOB_UNLOCKED,
                                        .state_size = sizeof(struct samples),
                                        .build = build_sum,
                                        .done = done};

/* ---- removing ---- */

struct sweep {
    const struct store *store;
    struct record_key *last; /* the last count that was examined */
    unsigned visits;
    bool missing; /* The key of that count is destroyed. */
};

static bool visit_count(void *data, const struct store_record *record)
{
    struct sweep *sweep = data;
    struct store_record object;

    if (IS_WHOLE(record->key)) {
        struct record_key key = key_of("o", PARTITION_IN(record->key), OBJECT_IN(record->key));

        *sweep->last = key_of(COUNT, PARTITION_IN(key), OBJECT_IN(key));
        sweep->missing = !store_get(sweep->store, record_key_bytes(&key), &object);
    }
    return ++sweep->visits < VISITS_MAX && !sweep->missing;
}

/* A run ends at the first destroyed key, because the search for that key reads the whole trash. */
static enum qh_err build_sweep(struct job *job, struct change_list *list)
{
    struct sweep sweep = {control_store(job->control), &((struct samples *)job->state)->key, 0,
                          false};
    struct record_key prefix = record_prefix(COUNT), key = *sweep.last;

    sweep.last->size = 0;
    store_scan(sweep.store, record_key_bytes(&prefix), record_key_bytes(&key), visit_count, &sweep);
    key = key_of(WORN, PARTITION_IN(*sweep.last), OBJECT_IN(*sweep.last));
    if (!sweep.missing || trash_has_object(sweep.store, PARTITION_IN(key), OBJECT_IN(key))) {
        return QH_ENOTFOUND;
    }
    change_delete(list, record_key_bytes(sweep.last));
    change_delete(list, record_key_bytes(&key));
    key = wear_key_zero_iv(PARTITION_IN(*sweep.last), OBJECT_IN(*sweep.last));
    change_delete(list, record_key_bytes(&key));
    return QH_OK;
}

const struct job_type wear_sweep_job = {.every_ms = 2000,
                                        .needs = JOB_LEADER | JOB_UNLOCKED,
                                        .state_size = sizeof(struct samples),
                                        .build = build_sweep,
                                        .done = done};

/* ---- reading ---- */

bool wear_name_is_due(const struct node *node, const struct directory_partition *partition,
                      const struct object *head, uint64_t now_unix_s)
{
    const struct named_place place = {head, named_version(head), KEY_NAME_KEY};
    bool scheduled = named_is_due(head, INT64_MAX); /* Each running schedule is due some day. */
    const struct view_object *key =
        scheduled ? view_named_part(node->view, partition->id, place) : NULL;
    struct record_key worn =
        key != NULL ? key_of(WORN, partition->id, key->id) : record_prefix(WORN);
    struct store_record record;

    return named_is_due(head, now_unix_s) ||
           (key != NULL &&
            store_get(control_store(node->control), record_key_bytes(&worn), &record));
}

const struct view_object *wear_find_encrypting(const struct node *node,
                                               const struct directory_partition *partition,
                                               const uint8_t id[OBJECT_ID_SIZE])
{
    const struct view_object *key = view_object(node->view, partition->id, id);
    const char *why = NULL;

    if (key == NULL ||
        (!object_flag(key->object, CKA_ENCRYPT) && !object_flag(key->object, CKA_WRAP)) ||
        view_origin_may(node->view, partition, key->object, OBJECT_ENCRYPT, false,
                        node_unix_ms(node) / 1000u, &why) != QH_OK) {
        return NULL;
    }
    return key;
}

struct listing {
    const struct node *node;
    struct facts_worn *worn;
};

static bool visit_worn(void *data, const struct store_record *record)
{
    const struct node *node = ((struct listing *)data)->node;
    struct facts_worn *worn = ((struct listing *)data)->worn;
    struct facts_worn_key *listed = &worn->keys[worn->count];
    const struct directory_partition *partition =
        IS_WHOLE(record->key) && control_keyring(node->control) != NULL
            ? directory_partition(view_directory(node->view), PARTITION_IN(record->key))
            : NULL;
    const struct view_object *key =
        partition != NULL ? wear_find_encrypting(node, partition, OBJECT_IN(record->key)) : NULL;
    Qhrec__Wear wear;

    if (key != NULL && wear_load(node, key_of(COUNT, partition->id, key->id), &wear) == QH_OK) {
        listed->encryptions = wear.encryptions;
        memcpy(listed->partition, partition->name, sizeof listed->partition);
        memcpy(listed->id, key->id, sizeof listed->id);
        listed->named = view_named_head_of(node->view, partition, key->object) != NULL;
        worn->count++;
    }
    return worn->count < FACTS_WORN_MAX;
}

void wear_list(const struct node *node, struct facts_worn *worn)
{
    record_scan(control_store(node->control), record_prefix(WORN), visit_worn,
                &(struct listing){node, worn});
}
