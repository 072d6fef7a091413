/* Cleans up after deletions and restores. */
#include "node/control/sweep.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "hsm/record.h"
#include "node/audit/details.h"
#include "node/control/trash.h"
#include "store/txn.h"
#include "wire/frame.h"

#define SWEEP_TIMEOUT_MS 10000u
#define SWEEP_SIZE_MAX (STORE_TXN_SIZE_MAX - STORE_VALUE_SIZE_MAX - 16384u) /* bytes of values */

static void begin(struct txn_builder *builder, const struct store *store)
{
    static const uint8_t answer = 1;
    uint8_t id[ONCE_ID_SIZE];

    randombytes_buf(id, sizeof id);
    txn_build_once(builder, id, store_revision(store), (struct bytes){&answer, sizeof answer});
}

static bool visit_first(void *data, const struct store_record *record)
{
    struct record_key *found = data;

    if (record->key.size <= sizeof found->base) {
        memcpy(found->base, record->key.base, record->key.size);
        found->size = record->key.size;
    }
    return false;
}

/* Return the first key under "@letter/". Its size is 0 if there is none. */
static struct record_key first_of(const struct store *store, const char *letter)
{
    struct record_key prefix = record_prefix(letter);
    struct record_key found = {.size = 0};

    store_scan(store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, visit_first, &found);
    return found;
}

/* ---- objects of restored partitions ---- */

struct returning {
    struct store_record records[SWEEP_RETURNS_MAX];
    unsigned count;
    size_t size; /* of the values, in bytes */
};

static bool visit_returning(void *data, const struct store_record *record)
{
    struct returning *returning = data;

    returning->records[returning->count++] = *record;
    returning->size += record->value.size;
    return returning->count < SWEEP_RETURNS_MAX && returning->size < SWEEP_SIZE_MAX;
}

/* Write each object again unchanged, unless it is modified meanwhile. The object is deleted first,
 * so that it counts as new. The nodes' lists are in creation order, and only a new object is cheap
 * to add. */
static void put_again(struct txn_builder *builder, const struct returning *returning,
                      const struct record_key *mark)
{
    const struct store_record *last = &returning->records[returning->count - 1];
    struct bytes id = {last->key.base + last->key.size - OBJECT_ID_SIZE, OBJECT_ID_SIZE};

    for (unsigned i = 0; i < returning->count; i++) {
        txn_build_compare(builder, TXN_AT_REVISION, returning->records[i].key,
                          returning->records[i].mod_revision);
    }
    for (unsigned i = 0; i < returning->count; i++) {
        txn_build_delete(builder, returning->records[i].key);
        txn_build_put(builder, returning->records[i].key, returning->records[i].value, 0);
    }
    txn_build_put(builder, record_key_bytes(mark), id, 0);
}

/* The mark is deleted after the last object, or when the partition was deleted again. */
static QH_RESULT build_returning(const struct store *store, struct buffer *ret_transaction)
{
    struct record_key mark = first_of(store, "u");
    struct returning returning = {.count = 0};
    struct record_key partition, prefix, after;
    struct txn_builder builder;
    struct store_record record;

    if (mark.size != 2 + PARTITION_ID_SIZE || !store_get(store, record_key_bytes(&mark), &record)) {
        return QH_ENOTFOUND;
    }
    partition = record_key_partition(mark.base + 2);
    prefix = record_prefix_objects(mark.base + 2);
    after = record.value.size == OBJECT_ID_SIZE
                ? record_key_object(mark.base + 2, record.value.base)
                : prefix;
    begin(&builder, store);
    txn_build_compare(&builder, TXN_AT_REVISION, record_key_bytes(&mark), record.mod_revision);
    if (store_get(store, record_key_bytes(&partition), &record)) {
        store_scan(store, record_key_bytes(&prefix), record_key_bytes(&after), visit_returning,
                   &returning);
    }
    if (returning.count > 0) {
        put_again(&builder, &returning, &mark);
    } else {
        txn_build_delete(&builder, record_key_bytes(&mark));
    }
    return txn_build_end(&builder, ret_transaction);
}

/* ---- expired records ---- */

struct removal {
    struct txn_builder *builder;
    const struct keyring *keyring; /* opens partition names; NULL: no event is recorded */
    char details[AUDIT_DETAILS_LENGTH_MAX + 1];
    size_t length;
    uint64_t until_unix_s; /* records that are kept beyond this time stay */
    unsigned count, count_max;
};

/* Write the partition's name in quotes, or an empty text if the record does not open. */
static void name_partition(const struct removal *removal, const struct record_trash *kept,
                           struct bytes value, char ret_text[AUDIT_DETAILS_LENGTH_MAX + 1])
{
    struct record_key key = record_key_partition(kept->partition);
    ProtobufCMessage *message;

    ret_text[0] = '\0';
    if (record_open(removal->keyring, record_key_bytes(&key), value, &qhrec__partition__descriptor,
                    &message) == QH_OK) {
        audit_quoted(((const Qhrec__Partition *)message)->name, ret_text);
        wire_message_free(message);
    }
}

/* Add name="web" or object=... to the event's text. An item that does not fit is omitted, which is
 * acceptable because the event of the deletion also named it. */
static void describe(struct removal *removal, const struct record_trash *kept, struct bytes value)
{
    char text[AUDIT_DETAILS_LENGTH_MAX + 1];
    const char *separator = removal->length > 0 ? ", " : "";
    size_t room = sizeof removal->details - removal->length;
    int length;

    if (kept->object == NULL) {
        name_partition(removal, kept, value, text);
    } else {
        (void)sodium_bin2hex(text, sizeof text, kept->object, OBJECT_ID_SIZE);
    }
    length = snprintf(removal->details + removal->length, room, "%s%s=%s", separator,
                      kept->object == NULL ? "name" : "object", text);
    if (length > 0 && (size_t)length < room) {
        removal->length += (size_t)length;
    }
    removal->details[removal->length] = '\0';
}

/* The scan visits the records in the order in which they expire. */
static bool visit_kept(void *data, const struct store_record *record)
{
    struct removal *removal = data;
    struct record_trash kept;

    if (!record_key_is_trash(record->key, &kept) || kept.until_unix_s > removal->until_unix_s) {
        return false;
    }
    if (removal->keyring != NULL) {
        describe(removal, &kept, record->value);
    }
    txn_build_delete(removal->builder, record->key);
    return ++removal->count < removal->count_max;
}

/* Return how many records under "@letter/" may be removed now, at most SWEEP_DELETES_MAX.
 * *ret_until_unix_s is the latest expiry time that they may have. */
static unsigned count_over(const struct store *store, const char *letter, uint64_t now_unix_s,
                           uint64_t *ret_until_unix_s)
{
    struct record_key first = first_of(store, letter);
    struct record_key prefix = record_prefix(letter);
    uint64_t count = store_count_prefix(store, record_key_bytes(&prefix));
    struct record_trash kept;

    if (!record_key_is_trash(record_key_bytes(&first), &kept)) {
        return 0;
    }
    *ret_until_unix_s = now_unix_s;
    if (kept.until_unix_s <= now_unix_s) {
        return SWEEP_DELETES_MAX;
    }
    *ret_until_unix_s = UINT64_MAX;
    count = letter[0] == 'k' && count > TRASH_OBJECTS_MAX ? count - TRASH_OBJECTS_MAX : 0;
    return count < SWEEP_DELETES_MAX ? (unsigned)count : SWEEP_DELETES_MAX;
}

static QH_RESULT build_over(const struct sweep *sweep, const struct store *store,
                            const char *letter, uint64_t now_unix_s, struct buffer *ret_transaction)
{
    bool told = sweep != NULL && sweep->event != NULL && sweep->node != NULL;
    struct record_key prefix = record_prefix(letter);
    struct txn_builder builder;
    struct removal removal = {.builder = &builder};
    enum qh_err err = QH_OK;

    removal.keyring = told ? view_keyring(sweep->node->view) : NULL;
    removal.count_max = count_over(store, letter, now_unix_s, &removal.until_unix_s);
    if (removal.count_max == 0) {
        return QH_ENOTFOUND;
    }
    begin(&builder, store);
    store_scan(store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, visit_kept, &removal);
    if (removal.keyring != NULL) {
        err = sweep->event(&builder, sweep->node, removal.keyring, store,
                           letter[0] == 'd' ? "partition_expired" : "objects_expired",
                           removal.details);
    }
    if (err != QH_OK) {
        free(builder.base);
        return err;
    }
    return txn_build_end(&builder, ret_transaction);
}

/* ---- objects without a partition ---- */

/* Find a partition that has objects but no record. The search takes one step for each partition
 * with objects, regardless of the number of objects. */
static bool find_orphan(const struct store *store, uint8_t ret_partition[PARTITION_ID_SIZE])
{
    struct record_key prefix = record_prefix("o");
    struct record_key after = {.size = 0};

    for (;;) {
        struct record_key found = {.size = 0};
        const uint8_t *partition, *object;
        struct record_key key;
        struct store_record record;

        store_scan(store, record_key_bytes(&prefix), record_key_bytes(&after), visit_first, &found);
        if (!record_key_is_object(record_key_bytes(&found), &partition, &object)) {
            return false;
        }
        key = record_key_partition(partition);
        if (!store_get(store, record_key_bytes(&key), &record) &&
            !trash_has_partition(store, partition)) {
            memcpy(ret_partition, partition, PARTITION_ID_SIZE);
            return true;
        }
        /* Continue after the last possible object key of this partition. */
        after = record_prefix_objects(partition);
        memset(after.base + after.size, 0xff, OBJECT_ID_SIZE);
        after.size += OBJECT_ID_SIZE;
    }
}

static bool visit_object(void *data, const struct store_record *record)
{
    struct removal *removal = data;

    txn_build_delete(removal->builder, record->key);
    return ++removal->count < removal->count_max;
}

static QH_RESULT build_orphans(const struct store *store, struct buffer *ret_transaction)
{
    uint8_t partition[PARTITION_ID_SIZE];
    struct record_key key, prefix;
    struct txn_builder builder;
    struct removal removal = {.builder = &builder, .count_max = SWEEP_DELETES_MAX};

    if (!find_orphan(store, partition)) {
        return QH_ENOTFOUND;
    }
    key = record_key_partition(partition);
    prefix = record_prefix_objects(partition);
    begin(&builder, store);
    txn_build_compare(&builder, TXN_ABSENT, record_key_bytes(&key), 0);
    store_scan(store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, visit_object, &removal);
    return txn_build_end(&builder, ret_transaction);
}

/* ---- users without a partition ---- */

static bool is_gone(const struct store *store, const uint8_t partition[PARTITION_ID_SIZE])
{
    struct record_key key = record_key_partition(partition);
    struct store_record record;

    return !store_get(store, record_key_bytes(&key), &record) &&
           !trash_has_partition(store, partition);
}

/* Remove one user whose partition is gone, and the user's record of failed logins. Inside
 * view_enter(). */
static QH_RESULT build_users(const struct sweep *sweep, const struct store *store,
                             struct buffer *ret_transaction)
{
    const struct directory *directory = view_directory(sweep->node->view);

    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];
        struct record_key partition = record_key_partition(user->partition);
        struct record_key key = record_key_user(user->id);
        struct record_key logins = record_key_logins(user->id, (uint32_t)user->role);
        struct txn_builder builder;

        if (!hsm_role_is_of_cluster(user->role) && is_gone(store, user->partition)) {
            begin(&builder, store);
            txn_build_compare(&builder, TXN_ABSENT, record_key_bytes(&partition), 0);
            txn_build_delete(&builder, record_key_bytes(&key));
            txn_build_delete(&builder, record_key_bytes(&logins));
            return txn_build_end(&builder, ret_transaction);
        }
    }
    return QH_ENOTFOUND;
}

QH_RESULT sweep_build(const struct sweep *sweep, const struct store *store, uint64_t now_unix_s,
                      struct buffer *ret_transaction)
{
    enum qh_err err = build_returning(store, ret_transaction);

    if (err == QH_ENOTFOUND) {
        err = build_over(sweep, store, "d", now_unix_s, ret_transaction);
    }
    if (err == QH_ENOTFOUND) {
        err = build_over(sweep, store, "k", now_unix_s, ret_transaction);
    }
    if (err == QH_ENOTFOUND) {
        err = build_orphans(store, ret_transaction);
    }
    return err == QH_ENOTFOUND && sweep != NULL && sweep->node != NULL
               ? build_users(sweep, store, ret_transaction)
               : err;
}

/* ---- the steps ---- */

static void on_done(void *data, const struct propose_result *result);

static QH_RESULT build_next(const struct sweep *sweep, uint64_t now_unix_s,
                            struct buffer *ret_transaction)
{
    enum qh_err err;

    view_enter();
    err = sweep_build(sweep, replica_store(sweep->replica), now_unix_s, ret_transaction);
    view_leave();
    return err;
}

/* Propose the next step, if there is one. */
static void step(struct sweep *sweep)
{
    uint64_t now_unix_s = sweep->node != NULL ? node_unix_ms(sweep->node) / 1000 : 0;
    struct replica_status status;
    struct buffer transaction;

    sweep->next_ms = clock_monotonic_ms() + SWEEP_INTERVAL_MS;
    replica_status(sweep->replica, &status);
    if (!status.ready || build_next(sweep, now_unix_s, &transaction) != QH_OK) {
        return;
    }
    sweep->proposed = replica_propose(sweep->replica, buffer_bytes(transaction), SWEEP_TIMEOUT_MS,
                                      on_done, sweep) == QH_OK;
    buffer_free(&transaction);
}

/* After a success, continue at once, because a client may be waiting for the remaining steps. After
 * a failure, a later tick tries again. */
static void on_done(void *data, const struct propose_result *result)
{
    struct sweep *sweep = data;

    sweep->proposed = false;
    if (result->outcome == PROPOSE_APPLIED) {
        step(sweep);
    }
}

static void release_held(struct sweep *sweep, uint64_t now_ms)
{
    void *what = sweep->held.what;

    if (what != NULL && now_ms >= sweep->held.until_ms) {
        sweep->held.what = NULL;
        sweep->held.release(what);
    }
}

void sweep_tick(struct sweep *sweep, struct replica *replica, uint64_t now_ms)
{
    release_held(sweep, now_ms);
    sweep->replica = replica;
    if (!sweep->proposed && now_ms >= sweep->next_ms) {
        step(sweep);
    }
}
