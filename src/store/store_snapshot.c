/* Encodes and decodes snapshots of the whole state. The format (little-endian):
 *
 *   8 bytes  magic "QHSNAP1\0"
 *   u32      version (1)           u32  zero
 *   u64      revision              u64  record count
 *   records, in key order:
 *            u16 key size, u32 value size, u64 create_revision, u64 mod_revision,
 *            u64 expires_at, key, value
 *   32 bytes BLAKE2b-256 of everything before
 *
 * A state has exactly one encoding. Encoding only reads the view and changes no reference count, so
 * it can run in parallel to the store's thread. */
#include "store/store_snapshot.h"

#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/limits.h"
#include "base/number.h"
#include "base/scoped.h"
#include "store/store_private.h"
#include "store/store.h"

#define SNAPSHOT_VERSION 1u
#define SNAPSHOT_MAGIC_SIZE 8u
#define SNAPSHOT_HEADER_SIZE 32u
#define SNAPSHOT_RECORD_SIZE 30u /* without key and value */
#define SNAPSHOT_CHECKSUM_SIZE 32u
/* libraft 0.15 does not read files of 2 GiB or more completely. */
#define SNAPSHOT_SIZE_MAX ((UINT64_C(2) << 30) - (UINT64_C(64) << 10))
/* Records with values up to this size, in bytes, are copied next to their header, because a
 * separate piece costs 32 bytes and an entry in the vector of every write. */
#define SNAPSHOT_COPY_MAX 128u

_Static_assert(((uint64_t)STORE_SIZE_MAX_MIB + 500u) << 20 < SNAPSHOT_SIZE_MAX,
               "a store at its limit has room for the records that are never refused");
_Static_assert(STORE_DIGEST_SIZE == SNAPSHOT_CHECKSUM_SIZE, "the digest is the checksum");
_Static_assert(SNAPSHOT_CHECKSUM_SIZE == crypto_generichash_BYTES, "BLAKE2b-256");

static const uint8_t snapshot_magic[SNAPSHOT_MAGIC_SIZE] = "QHSNAP1";

static size_t record_size(const struct record *record)
{
    return (size_t)record->key_size + record->value_size;
}

static bool is_copied(const struct record *record)
{
    return record->value_size <= SNAPSHOT_COPY_MAX;
}

/* The memory that the encoding of a view needs. */
struct snapshot_plan {
    uint64_t arena_size; /* of the pieces that are not in the view */
    uint64_t piece_count;
};

static bool plan_record(void *data, const struct record *record)
{
    struct snapshot_plan *plan = data;

    plan->arena_size += SNAPSHOT_RECORD_SIZE;
    if (is_copied(record)) {
        plan->arena_size += record_size(record);
    } else {
        plan->piece_count += 2; /* key and value, and the arena after them */
    }
    return true;
}

struct snapshot_encoder {
    struct bytes_writer arena;
    const uint8_t *piece_begin; /* in the arena, after the last piece */
    struct store_piece *pieces;
    unsigned piece_count;
    crypto_generichash_state hash;
};

static void add_piece(struct snapshot_encoder *encoder, const void *base, size_t size)
{
    encoder->pieces[encoder->piece_count++] = (struct store_piece){base, size};
}

static void add_hashed(struct snapshot_encoder *encoder, const void *base, size_t size)
{
    QH_ASSERT(crypto_generichash_update(&encoder->hash, base, size) == 0);
    add_piece(encoder, base, size);
}

/* Make a piece of the bytes that were written to the arena since the last piece. */
static void end_piece(struct snapshot_encoder *encoder)
{
    const uint8_t *end = encoder->arena.base + encoder->arena.size;

    if (end > encoder->piece_begin) {
        add_hashed(encoder, encoder->piece_begin, (size_t)(end - encoder->piece_begin));
        encoder->piece_begin = end;
    }
}

static bool encode_record(void *data, const struct record *record)
{
    struct snapshot_encoder *encoder = data;
    struct bytes_writer *arena = &encoder->arena;

    bytes_write_u16(arena, record->key_size);
    bytes_write_u32(arena, record->value_size);
    bytes_write_u64(arena, record->create_revision);
    bytes_write_u64(arena, record->mod_revision);
    bytes_write_u64(arena, record->expires_at);
    if (is_copied(record)) {
        bytes_write_span(arena, record->data, record_size(record));
    } else {
        end_piece(encoder);
        add_hashed(encoder, record->data, record_size(record));
    }
    return true;
}

static void encode_view(struct snapshot_encoder *encoder, const struct store_view *view,
                        const struct snapshot_plan *plan)
{
    uint8_t checksum[SNAPSHOT_CHECKSUM_SIZE];

    QH_ASSERT(crypto_generichash_init(&encoder->hash, NULL, 0, SNAPSHOT_CHECKSUM_SIZE) == 0);
    bytes_write_span(&encoder->arena, snapshot_magic, SNAPSHOT_MAGIC_SIZE);
    bytes_write_u32(&encoder->arena, SNAPSHOT_VERSION);
    bytes_write_u32(&encoder->arena, 0);
    bytes_write_u64(&encoder->arena, view->revision);
    bytes_write_u64(&encoder->arena, tree_count(&view->records));
    tree_visit_all(&view->records, encode_record, encoder);
    end_piece(encoder);
    QH_ASSERT(crypto_generichash_final(&encoder->hash, checksum, sizeof checksum) == 0);
    bytes_write_span(&encoder->arena, checksum, sizeof checksum);
    add_piece(encoder, encoder->piece_begin, SNAPSHOT_CHECKSUM_SIZE);
    QH_ASSERT(!encoder->arena.failed);
    QH_ASSERT(encoder->arena.size == plan->arena_size);
    QH_ASSERT(encoder->piece_count <= plan->piece_count);
}

QH_RESULT store_snapshot_encode_within(const struct store_view *view, uint64_t size_max,
                                       struct store_snapshot *ret_snapshot)
{
    uint64_t size = store_snapshot_size(tree_count(&view->records), view->data_size);
    /* There are at least the first piece of the arena and the checksum. */
    struct snapshot_plan plan = {SNAPSHOT_HEADER_SIZE + SNAPSHOT_CHECKSUM_SIZE, 2};
    struct snapshot_encoder encoder = {0};
    uint8_t *arena;

    if (size > size_max) {
        return QH_ELIMIT;
    }
    tree_visit_all(&view->records, plan_record, &plan);
    encoder.pieces = calloc(plan.piece_count, sizeof *encoder.pieces);
    arena = malloc(plan.arena_size);
    if (encoder.pieces == NULL || arena == NULL) {
        free(arena);
        free(encoder.pieces);
        return QH_ENOMEM;
    }
    bytes_writer_init(&encoder.arena, arena, plan.arena_size);
    encoder.piece_begin = arena;
    encode_view(&encoder, view, &plan);
    *ret_snapshot = (struct store_snapshot){
        .pieces = encoder.pieces, .piece_count = encoder.piece_count, .size = size, .arena = arena};
    return QH_OK;
}

QH_RESULT store_snapshot_encode(const struct store_view *view, struct store_snapshot *ret_snapshot)
{
    return store_snapshot_encode_within(view, SNAPSHOT_SIZE_MAX, ret_snapshot);
}

uint64_t store_snapshot_size(uint64_t record_count, uint64_t data_size)
{
    return SNAPSHOT_HEADER_SIZE + record_count * SNAPSHOT_RECORD_SIZE + data_size +
           SNAPSHOT_CHECKSUM_SIZE;
}

void store_snapshot_close(struct store_snapshot *snapshot)
{
    free(snapshot->pieces);
    free(snapshot->arena);
    memset(snapshot, 0, sizeof *snapshot);
}

/* Check size, magic and version. This reads only the header. */
static QH_RESULT check_head(struct bytes encoded)
{
    struct bytes_reader reader;

    if (encoded.size < SNAPSHOT_HEADER_SIZE + SNAPSHOT_CHECKSUM_SIZE ||
        memcmp(encoded.base, snapshot_magic, SNAPSHOT_MAGIC_SIZE) != 0) {
        return QH_ECORRUPT;
    }
    bytes_reader_init(&reader, encoded.base + SNAPSHOT_MAGIC_SIZE, sizeof(uint32_t));
    return bytes_read_u32(&reader) == SNAPSHOT_VERSION ? QH_OK : QH_EVERSION;
}

QH_RESULT store_snapshot_verify(struct bytes encoded)
{
    uint8_t checksum[SNAPSHOT_CHECKSUM_SIZE];
    enum qh_err err = check_head(encoded); /* first: the checksum may differ by version */
    size_t size;

    if (err != QH_OK) {
        return err;
    }
    size = encoded.size - SNAPSHOT_CHECKSUM_SIZE;
    QH_ASSERT(crypto_generichash(checksum, sizeof checksum, encoded.base, size, NULL, 0) == 0);
    return memcmp(checksum, encoded.base + size, sizeof checksum) == 0 ? QH_OK : QH_ECORRUPT;
}

QH_RESULT store_snapshot_verify_stream(uint64_t size, store_snapshot_read read, void *data)
{
    MEMORY_SCOPED uint8_t *room = malloc(STORE_SNAPSHOT_READ_MAX);
    uint8_t checksum[SNAPSHOT_CHECKSUM_SIZE];
    crypto_generichash_state hash;
    enum qh_err err;
    size_t part_size;

    if (room == NULL) {
        return QH_ENOMEM;
    }
    if (size < SNAPSHOT_HEADER_SIZE + sizeof checksum) {
        return QH_ECORRUPT;
    }
    QH_ASSERT(crypto_generichash_init(&hash, NULL, 0, sizeof checksum) == 0);
    for (uint64_t at = 0; at < size - sizeof checksum; at += part_size) {
        part_size = number_min(size - sizeof checksum - at, STORE_SNAPSHOT_READ_MAX);
        err = read(data, room, part_size);
        if (err == QH_OK && at == 0) {
            err = check_head((struct bytes){room, STORE_SNAPSHOT_READ_MAX});
        }
        if (err != QH_OK) {
            return err;
        }
        QH_ASSERT(crypto_generichash_update(&hash, room, part_size) == 0);
    }
    QH_ASSERT(crypto_generichash_final(&hash, checksum, sizeof checksum) == 0);
    err = read(data, room, sizeof checksum);
    return err == QH_OK && memcmp(checksum, room, sizeof checksum) != 0 ? QH_ECORRUPT : err;
}

/* Can a store at @revision have a record with these revisions? */
static bool revisions_fit(const struct store_record *record, uint64_t revision)
{
    if (record->create_revision == 0 || record->create_revision > record->mod_revision ||
        record->mod_revision > revision) {
        return false;
    }
    return record->expires_at == 0 ||
           (record->expires_at > revision &&
            record->expires_at - record->mod_revision <= STORE_EXPIRES_AFTER_MAX);
}

/* Make a record for @store, after all checks except the one of its order. */
static QH_RESULT make_record(const struct store *store, const struct store_record *from,
                             struct record **ret_record)
{
    struct record *record;

    if (from->key.size == 0 || from->key.size > STORE_KEY_SIZE_MAX ||
        from->value.size > STORE_VALUE_SIZE_MAX || !revisions_fit(from, store->now.revision)) {
        return QH_ECORRUPT;
    }
    record = record_new(from->key, from->value);
    if (record == NULL) {
        return QH_ENOMEM;
    }
    record->create_revision = from->create_revision;
    record->mod_revision = from->mod_revision;
    record->expires_at = from->expires_at;
    *ret_record = record;
    return QH_OK;
}

/* The records of a snapshot that expire. They come in the order of their keys, and sorting them
 * once is faster than searching the tree of expiries for each. */
struct expiries {
    struct record_at *list; /* the tree of records holds them */
    size_t count;
};

static QH_RESULT append_expiries(struct store *store, const struct expiries *expiries)
{
    enum qh_err err = record_sort(expiries->list, expiries->count);

    for (size_t i = 0; err == QH_OK && i < expiries->count; i++) {
        struct record *record = (struct record *)(uintptr_t)expiries->list[i].record;

        err = tree_append(&store->expiring, record);
        if (err == QH_OK) {
            (void)record_ref(record);
        }
    }
    return err;
}

static QH_RESULT append_record(struct store *store, const struct store_record *from,
                               struct expiries *expiries)
{
    struct record *record;
    enum qh_err err = make_record(store, from, &record);

    if (err != QH_OK) {
        return err;
    }
    err = tree_append(&store->now.records, record);
    if (err != QH_OK) {
        record_unref(record);
        return err;
    }
    store->now.data_size += record_size(record);
    if (record->expires_at != 0) {
        if (!ARRAY_GROW(expiries->list, expiries->count)) {
            return QH_ENOMEM;
        }
        expiries->list[expiries->count++] = (struct record_at){record->expires_at, record};
    }
    return QH_OK;
}

static QH_RESULT decode_records(struct bytes_reader *reader, uint64_t count, struct store *store,
                                struct expiries *expiries)
{
    struct store_record record = {.origin = NULL};
    enum qh_err err = QH_OK;

    for (uint64_t i = 0; i < count && err == QH_OK; i++) {
        struct bytes last_key = record.key;
        size_t key_size = bytes_read_u16(reader);
        size_t value_size = bytes_read_u32(reader);

        record.create_revision = bytes_read_u64(reader);
        record.mod_revision = bytes_read_u64(reader);
        record.expires_at = bytes_read_u64(reader);
        record.key = bytes_read_span(reader, key_size);
        record.value = bytes_read_span(reader, value_size);
        if (reader->failed || bytes_compare(last_key, record.key) >= 0) {
            return QH_ECORRUPT;
        }
        err = append_record(store, &record, expiries);
    }
    return err == QH_OK && reader->left > 0 ? QH_ECORRUPT : err;
}

QH_RESULT store_load_begin(uint64_t revision, struct store **ret_store)
{
    enum qh_err err = revision > STORE_REVISION_MAX ? QH_ECORRUPT : store_new(ret_store);

    if (err == QH_OK) {
        (*ret_store)->now.revision = revision;
    }
    return err;
}

QH_RESULT store_load_record(struct store *store, const struct store_record *from)
{
    struct tree_place here = {TREE_BEFORE_KEY, from->key};
    struct record *record;
    enum qh_err err;

    if (tree_rank(&store->now.records, here) != tree_count(&store->now.records)) {
        return QH_ECORRUPT;
    }
    err = make_record(store, from, &record);
    return err == QH_OK ? store_insert(store, record) : err;
}

QH_RESULT store_snapshot_decode_unverified(struct bytes encoded, struct store **ret_store)
{
    struct expiries expiries = {NULL, 0};
    struct store *store = NULL;
    struct bytes_reader reader;
    uint64_t revision, count;
    enum qh_err err = check_head(encoded);

    if (err != QH_OK) {
        return err;
    }
    bytes_reader_init(&reader, encoded.base, encoded.size - SNAPSHOT_CHECKSUM_SIZE);
    (void)bytes_read_span(&reader, SNAPSHOT_MAGIC_SIZE + 4);
    if (bytes_read_u32(&reader) != 0) {
        return QH_ECORRUPT;
    }
    revision = bytes_read_u64(&reader);
    count = bytes_read_u64(&reader);
    err = store_load_begin(revision, &store);
    if (err != QH_OK) {
        return err;
    }
    err = decode_records(&reader, count, store, &expiries);
    if (err == QH_OK) {
        err = append_expiries(store, &expiries);
    }
    free(expiries.list);
    if (err != QH_OK) {
        store_free(store);
        return err;
    }
    *ret_store = store;
    return QH_OK;
}

QH_RESULT store_snapshot_decode(struct bytes encoded, struct store **ret_store)
{
    enum qh_err err = store_snapshot_verify(encoded);

    return err == QH_OK ? store_snapshot_decode_unverified(encoded, ret_store) : err;
}

QH_RESULT store_digest(const struct store *store, uint8_t ret_digest[STORE_DIGEST_SIZE])
{
    struct store_snapshot snapshot;
    enum qh_err err = store_snapshot_encode(&store->now, &snapshot);

    if (err == QH_OK) {
        memcpy(ret_digest, snapshot.pieces[snapshot.piece_count - 1].base, STORE_DIGEST_SIZE);
        store_snapshot_close(&snapshot);
    }
    return err;
}
