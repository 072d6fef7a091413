/* The digest of the store, and its record. */
#include "raft-glue/entry/store_digest.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/seal.h"
#include "store/txn.h"

#define VALUE_SIZE (2u * 8u + SEAL_MAC_SIZE)
#define HEAD_SIZE 28u /* size of the head of the text that is hashed for a record */

_Static_assert(sizeof(struct store_digest_sum) == crypto_generichash_BYTES, "one hash");

static const struct bytes state_key = {(const uint8_t *)"s/state", 7};

/* ---- the sum ---- */

static void add(struct store_digest_sum *sum, const struct store_digest_sum *other)
{
    unsigned carry = 0;

    for (unsigned i = 0; i < STORE_DIGEST_SUM_WORDS; i++) {
        uint64_t word = sum->words[i] + carry;

        carry = word < carry;
        sum->words[i] = word + other->words[i];
        carry += sum->words[i] < word;
    }
}

static void subtract(struct store_digest_sum *sum, const struct store_digest_sum *other)
{
    unsigned borrow = 0;

    for (unsigned i = 0; i < STORE_DIGEST_SUM_WORDS; i++) {
        uint64_t word = sum->words[i] - borrow;

        borrow = word > sum->words[i];
        sum->words[i] = word - other->words[i];
        borrow += sum->words[i] > word;
    }
}

/* Keyed BLAKE2b over the sizes and revisions, then key and value. */
static struct store_digest_sum hash_record(const struct secret *key,
                                           const struct store_record *record)
{
    uint8_t head[HEAD_SIZE], hash[crypto_generichash_BYTES];
    crypto_generichash_state state;
    struct bytes_writer writer;
    struct bytes_reader reader;
    struct store_digest_sum sum;

    bytes_writer_init(&writer, head, sizeof head);
    bytes_write_u32(&writer, (uint32_t)record->key.size);
    bytes_write_u64(&writer, record->create_revision);
    bytes_write_u64(&writer, record->mod_revision);
    bytes_write_u64(&writer, record->expires_at);
    QH_ASSERT(!writer.failed && writer.size == sizeof head);
    (void)crypto_generichash_init(&state, secret_view(key), secret_size(key), sizeof hash);
    (void)crypto_generichash_update(&state, head, sizeof head);
    (void)crypto_generichash_update(&state, record->key.base, record->key.size);
    (void)crypto_generichash_update(&state, record->value.base, record->value.size);
    (void)crypto_generichash_final(&state, hash, sizeof hash);
    bytes_reader_init(&reader, hash, sizeof hash);
    for (unsigned i = 0; i < STORE_DIGEST_SUM_WORDS; i++) {
        sum.words[i] = bytes_read_u64(&reader);
    }
    return sum;
}

static bool is_counted(const struct store_record *record)
{
    return bytes_compare(record->key, state_key) != 0;
}

static void on_change(void *data, const struct store_record *record, bool comes)
{
    struct store_digest *store_digest = data;
    struct store_digest_sum hash;

    if (is_counted(record)) {
        hash = hash_record(store_digest->key, record);
        if (comes) {
            add(&store_digest->sum, &hash);
        } else {
            subtract(&store_digest->sum, &hash);
        }
    }
}

void store_digest_begin(struct store_digest *store_digest, const struct secret *key,
                        struct store *store)
{
    *store_digest =
        (struct store_digest){.key = key, .store = store, .number = store_digest->number + 1};
    store_watch(store, on_change, store_digest);
}

void store_digest_complete(struct store_digest *store_digest, struct store_digest_sum counted)
{
    QH_ASSERT(!store_digest->whole);
    add(&store_digest->sum, &counted);
    store_digest->whole = true;
}

struct count {
    const struct secret *key;
    struct store_digest_sum sum;
};

static bool count_record(void *data, const struct store_record *record)
{
    struct count *count = data;
    struct store_digest_sum hash;

    if (is_counted(record)) {
        hash = hash_record(count->key, record);
        add(&count->sum, &hash);
    }
    return true;
}

struct store_digest_sum store_digest_count(const struct secret *key, const struct store_view *view)
{
    struct count count = {.key = key};

    store_view_scan(view, (struct bytes){NULL, 0}, count_record, &count);
    return count.sum;
}

/* ---- the record ---- */

static void write_value(const struct secret *key, uint64_t index, uint64_t revision,
                        const struct store_digest_sum *sum, uint8_t ret_value[VALUE_SIZE])
{
    uint8_t text[2 * 8 + sizeof *sum];
    struct bytes_writer writer;

    bytes_writer_init(&writer, text, sizeof text);
    bytes_write_u64(&writer, index);
    bytes_write_u64(&writer, revision);
    for (unsigned i = 0; i < STORE_DIGEST_SUM_WORDS; i++) {
        bytes_write_u64(&writer, sum->words[i]);
    }
    QH_ASSERT(!writer.failed && writer.size == sizeof text);
    memcpy(ret_value, text, VALUE_SIZE - SEAL_MAC_SIZE);
    seal_mac(key, (struct bytes){text, sizeof text}, ret_value + VALUE_SIZE - SEAL_MAC_SIZE);
}

QH_RESULT store_digest_build(const struct store_digest *store_digest, uint64_t index,
                             struct buffer *ret_transaction)
{
    static const uint8_t no_id[ONCE_ID_SIZE];
    struct count leaving = {.key = store_digest->key};
    uint8_t value[VALUE_SIZE];
    struct txn_builder builder;
    struct store_digest_sum sum = store_digest->sum;
    enum qh_err err;
    uint64_t revision;

    if (store_digest->key == NULL || !store_digest->whole) {
        return QH_EBUSY;
    }
    revision = store_revision(store_digest->store) + 1;
    store_each_expiring(store_digest->store, revision, count_record, &leaving);
    subtract(&sum, &leaving.sum);
    write_value(store_digest->key, index, revision, &sum, value);
    txn_build_plain(&builder, no_id, 0);
    txn_build_put(&builder, state_key, (struct bytes){value, sizeof value}, 0);
    err = txn_build_end(&builder, ret_transaction);
    QH_ASSERT(err != QH_OK || ret_transaction->size == STORE_DIGEST_TRANSACTION_SIZE);
    return err;
}

bool store_digest_is_for(const struct store *store, uint64_t index)
{
    struct store_record record;
    struct bytes_reader reader;

    if (!store_get(store, state_key, &record) || record.mod_revision != store_revision(store) ||
        record.value.size != VALUE_SIZE) {
        return false;
    }
    bytes_reader_init(&reader, record.value.base, record.value.size);
    return bytes_read_u64(&reader) == index;
}

static bool is_right(const struct secret *key, uint64_t index, const struct store *store,
                     const struct store_digest_sum *sum)
{
    uint8_t value[VALUE_SIZE];
    struct store_record record;

    write_value(key, index, store_revision(store), sum, value);
    return store_get(store, state_key, &record) && record.value.size == VALUE_SIZE &&
           sodium_memcmp(value, record.value.base, VALUE_SIZE) == 0;
}

bool store_digest_agrees(const struct store_digest *store_digest, uint64_t index)
{
    return store_digest->key == NULL || !store_digest->whole ||
           !store_digest_is_for(store_digest->store, index) ||
           is_right(store_digest->key, index, store_digest->store, &store_digest->sum);
}

bool store_digest_holds(const struct secret *key, uint64_t index, struct bytes snapshot)
{
    struct store_view *view = NULL;
    struct store *store;
    bool holds = false;

    if (store_snapshot_decode(snapshot, &store) != QH_OK) {
        return false;
    }
    if (store_digest_is_for(store, index) && store_freeze(store, &view) == QH_OK) {
        struct store_digest_sum sum = store_digest_count(key, view);

        holds = is_right(key, index, store, &sum);
    }
    store_view_release(view);
    store_free(store);
    return holds;
}
