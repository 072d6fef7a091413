/* Reads backups. Every byte of the input is untrusted. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/utf8.h"
#include "crypto/recovery/backup_file_private.h"

struct backup_reader {
    backup_read read;
    void *data;
    const char *problem;
    struct backup_file_head head;
    uint8_t head_bytes[BACKUP_FILE_HEAD_SIZE];
    crypto_generichash_state hash;
    struct secret *stream; /* NULL: not unlocked */
    struct secret *master_key;
    uint8_t *sealed, *text; /* of one part */
    bool last;              /* the part in @text is the last one */
    bool ended;
    bool has_signer; /* the signature was checked */
    uint8_t signer[BACKUP_FILE_SIGNER_SIZE];
    struct bytes_reader rest;        /* records of the part that were not given out yet */
    uint8_t key[STORE_KEY_SIZE_MAX]; /* the previous record's key */
    size_t key_size;
    uint64_t record_count;
    unsigned partition_count;
    struct backup_file_partition partitions[PARTITIONS_MAX];
    uint64_t object_counts[PARTITIONS_MAX]; /* objects seen so far */
};

static enum qh_err damaged(struct backup_reader *reader, const char *problem)
{
    reader->problem = problem;
    return QH_ECORRUPT;
}

static const char is_cut[] = "its end is missing";
static const char is_changed[] = "it was changed";

/* Read exactly @size bytes, and add them to the checksum. */
static QH_RESULT read_exactly(struct backup_reader *reader, uint8_t *base, size_t size)
{
    size_t count = 0;
    enum qh_err err = reader->read(reader->data, base, size, &count);

    if (err != QH_OK) {
        return err;
    }
    if (count < size) {
        return damaged(reader, is_cut);
    }
    QH_ASSERT(crypto_generichash_update(&reader->hash, base, size) == 0);
    return QH_OK;
}

/* ---- the head ---- */

static bool read_name(struct bytes_reader *reader, char ret_name[BACKUP_FILE_NAME_ROOM])
{
    struct bytes name = bytes_read_span(reader, BACKUP_FILE_NAME_ROOM);

    if (reader->failed || name.base[BACKUP_FILE_NAME_ROOM - 1] != 0) {
        return false;
    }
    memcpy(ret_name, name.base, BACKUP_FILE_NAME_ROOM);
    return utf8_is_text(ret_name, strlen(ret_name));
}

static QH_RESULT read_head(struct backup_reader *reader)
{
    struct backup_file_head *head = &reader->head;
    struct bytes_reader bytes;
    struct bytes magic, cluster, key_id;
    uint32_t version;

    bytes_reader_init(&bytes, reader->head_bytes, sizeof reader->head_bytes);
    magic = bytes_read_span(&bytes, BACKUP_MAGIC_SIZE);
    version = bytes_read_u32(&bytes);
    if (bytes_compare(magic, (struct bytes){(const uint8_t *)BACKUP_MAGIC, BACKUP_MAGIC_SIZE}) !=
        0) {
        return QH_EMALFORMED;
    }
    if (version != BACKUP_VERSION) {
        return QH_EVERSION;
    }
    head->format = bytes_read_u32(&bytes);
    cluster = bytes_read_span(&bytes, sizeof head->cluster);
    memcpy(head->cluster, cluster.base, sizeof head->cluster);
    head->made_unix_s = bytes_read_u64(&bytes);
    head->revision = bytes_read_u64(&bytes);
    head->generation = bytes_read_u64(&bytes);
    head->record_count = bytes_read_u64(&bytes);
    key_id = bytes_read_span(&bytes, sizeof head->key_id);
    memcpy(head->key_id, key_id.base, sizeof head->key_id);
    head->is_signed = bytes_read_u8(&bytes) != 0;
    head->record_count -= head->is_signed && head->record_count > 0;
    (void)bytes_read_span(&bytes, BACKUP_ZEROES);
    return read_name(&bytes, head->cluster_name) && read_name(&bytes, head->node) ? QH_OK
                                                                                  : QH_EMALFORMED;
}

QH_RESULT backup_reader_new(backup_read read, void *data, struct backup_reader **ret_reader)
{
    struct backup_reader *reader = calloc(1, sizeof *reader);
    enum qh_err err = QH_ENOMEM;

    if (reader == NULL) {
        return QH_ENOMEM;
    }
    reader->read = read;
    reader->data = data;
    QH_ASSERT(crypto_generichash_init(&reader->hash, NULL, 0, BACKUP_FILE_END_SIZE) == 0);
    reader->sealed = malloc(BACKUP_FILE_PART_SIZE_MAX + BACKUP_FILE_PART_OVERHEAD);
    reader->text = malloc(BACKUP_FILE_PART_SIZE_MAX);
    if (reader->sealed != NULL && reader->text != NULL) {
        err = read_exactly(reader, reader->head_bytes, sizeof reader->head_bytes);
        err = err == QH_ECORRUPT ? QH_EMALFORMED : err; /* too short for any backup */
    }
    if (err == QH_OK) {
        err = read_head(reader);
    }
    if (err != QH_OK) {
        backup_reader_free(reader);
        return err;
    }
    *ret_reader = reader;
    return QH_OK;
}

void backup_reader_free(struct backup_reader *reader)
{
    if (reader != NULL) {
        secret_free(reader->stream);
        secret_free(reader->master_key);
        free(reader->sealed);
        free(reader->text);
        free(reader);
    }
}

const struct backup_file_head *backup_reader_head(const struct backup_reader *reader)
{
    return &reader->head;
}

const uint8_t *backup_reader_signer(const struct backup_reader *reader)
{
    return reader->has_signer ? reader->signer : NULL;
}

void backup_reader_id(const struct backup_reader *reader, char ret_hex[BACKUP_FILE_ID_ROOM])
{
    uint8_t hash[crypto_generichash_BYTES];

    QH_ASSERT(crypto_generichash(hash, sizeof hash, reader->head_bytes, sizeof reader->head_bytes,
                                 NULL, 0) == 0);
    (void)sodium_bin2hex(ret_hex, BACKUP_FILE_ID_ROOM, hash, BACKUP_FILE_ID_ROOM / 2);
}

const char *backup_reader_problem(const struct backup_reader *reader)
{
    return reader->problem != NULL ? reader->problem : is_changed;
}

const struct secret *backup_reader_master_key(const struct backup_reader *reader)
{
    return reader->master_key;
}

const struct backup_file_partition *backup_reader_partitions(const struct backup_reader *reader,
                                                             unsigned *ret_count)
{
    *ret_count = reader->partition_count;
    return reader->partitions;
}

/* ---- parts ---- */

/* Read and check the last part of a signed file, whose plaintext has @size bytes. */
static QH_RESULT read_signature(struct backup_reader *reader, size_t size)
{
    const crypto_generichash_state before = reader->hash;
    const uint8_t *message = reader->sealed;
    uint8_t text[BACKUP_SIGNED_SIZE];
    enum qh_err err;

    if (size != BACKUP_SIGNATURE_TEXT_SIZE) {
        return damaged(reader, "its signature was removed");
    }
    err = read_exactly(reader, reader->sealed, size + crypto_secretstream_xchacha20poly1305_ABYTES);
    if (err != QH_OK) {
        return err;
    }
    backup_file_signed_text(&before, (struct bytes){message, BACKUP_SIGNATURE_AT}, text);
    if (crypto_sign_verify_detached(message + BACKUP_SIGNATURE_AT, text, sizeof text,
                                    message + BACKUP_SIGNER_AT) != 0) {
        return damaged(reader, "it was changed after it was signed");
    }
    memcpy(reader->signer, message + BACKUP_SIGNER_AT, sizeof reader->signer);
    reader->has_signer = true;
    return QH_OK;
}

/* Read the next part into @sealed. *ret_size is the size of its plaintext. */
static QH_RESULT read_part(struct backup_reader *reader, size_t *ret_size)
{
    uint8_t prefix[4];
    struct bytes_reader bytes;
    uint32_t size;
    enum qh_err err = read_exactly(reader, prefix, sizeof prefix);

    if (err != QH_OK) {
        return err;
    }
    bytes_reader_init(&bytes, prefix, sizeof prefix);
    size = bytes_read_u32(&bytes);
    reader->last = (size & BACKUP_LAST) != 0;
    size &= ~BACKUP_LAST;
    if (size > BACKUP_FILE_PART_SIZE_MAX) {
        return damaged(reader, is_changed);
    }
    if (reader->last && reader->head.is_signed) {
        return read_signature(reader, size);
    }
    *ret_size = size;
    return read_exactly(reader, reader->sealed,
                        size + crypto_secretstream_xchacha20poly1305_ABYTES);
}

/* Verify the checksum, and check that nothing follows it. */
static QH_RESULT read_end(struct backup_reader *reader)
{
    uint8_t expected[BACKUP_FILE_END_SIZE], found[BACKUP_FILE_END_SIZE + 1];
    size_t count = 0;
    enum qh_err err = reader->read(reader->data, found, sizeof found, &count);

    if (err != QH_OK) {
        return err;
    }
    if (count < BACKUP_FILE_END_SIZE) {
        return damaged(reader, is_cut);
    }
    QH_ASSERT(crypto_generichash_final(&reader->hash, expected, sizeof expected) == 0);
    if (sodium_memcmp(expected, found, sizeof expected) != 0) {
        return damaged(reader, is_changed);
    }
    return count == BACKUP_FILE_END_SIZE ? QH_OK : damaged(reader, BACKUP_READER_PADDED);
}

QH_RESULT backup_reader_skim(struct backup_reader *reader)
{
    size_t size;
    enum qh_err err = QH_OK;

    while (err == QH_OK && !reader->last) {
        err = read_part(reader, &size);
    }
    return err == QH_OK ? read_end(reader) : err;
}

/* Read and decrypt the next part. Its contents are then in @rest. */
static QH_RESULT open_part(struct backup_reader *reader, bool first)
{
    crypto_secretstream_xchacha20poly1305_state *state =
        (crypto_secretstream_xchacha20poly1305_state *)(void *)secret_bytes(reader->stream);
    uint8_t tag = 0;
    size_t size = 0;
    enum qh_err err = read_part(reader, &size);

    if (err != QH_OK) {
        return err;
    }
    if (reader->has_signer) {
        bytes_reader_init(&reader->rest, reader->text, 0);
        return QH_OK;
    }
    if (crypto_secretstream_xchacha20poly1305_pull(
            state, reader->text, NULL, &tag, reader->sealed,
            size + crypto_secretstream_xchacha20poly1305_ABYTES, first ? reader->head_bytes : NULL,
            first ? sizeof reader->head_bytes : 0) != 0 ||
        (tag == crypto_secretstream_xchacha20poly1305_TAG_FINAL) != reader->last) {
        return damaged(reader, is_changed);
    }
    bytes_reader_init(&reader->rest, reader->text, size);
    return QH_OK;
}

/* ---- opening ---- */

static QH_RESULT read_partitions(struct backup_reader *reader)
{
    struct bytes_reader *rest = &reader->rest;
    uint32_t count = bytes_read_u32(rest);

    if (count > PARTITIONS_MAX) {
        return damaged(reader, "it has more partitions than a cluster");
    }
    for (unsigned i = 0; i < count; i++) {
        struct backup_file_partition *partition = &reader->partitions[i];
        size_t length = bytes_read_u8(rest);
        struct bytes name = bytes_read_span(rest, length);
        struct bytes id = bytes_read_span(rest, PARTITION_ID_SIZE);

        partition->object_count = bytes_read_u64(rest);
        if (rest->failed || length > PARTITION_NAME_LENGTH_MAX ||
            !utf8_is_text((const char *)name.base, length)) {
            return damaged(reader, "its list of partitions cannot be read");
        }
        memcpy(partition->name, name.base, length);
        memcpy(partition->id, id.base, PARTITION_ID_SIZE);
    }
    reader->partition_count = count;
    return rest->left == 0 && !rest->failed ? QH_OK
                                            : damaged(reader, "its list of partitions is too long");
}

static QH_RESULT open_keys(struct backup_reader *reader, const struct secret *recovery)
{
    SECRET_SCOPED struct secret *keys = NULL;
    const uint8_t *box = reader->head_bytes + BACKUP_CLEAR_SIZE;
    uint8_t public[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];
    enum qh_err err = secret_new(BACKUP_KEYS_SIZE, &keys);

    if (err != QH_OK) {
        return err;
    }
    recovery_public(recovery, public);
    recovery_id(public, id);
    if (crypto_box_seal_open(secret_bytes(keys), box, BACKUP_BOX_SIZE, public,
                             secret_view(recovery)) != 0) {
        return sodium_memcmp(id, reader->head.key_id, sizeof id) != 0
                   ? QH_EPIN
                   : damaged(reader, "its keys were changed, or it was not made by the cluster");
    }
    err = secret_new(sizeof(crypto_secretstream_xchacha20poly1305_state), &reader->stream);
    if (err == QH_OK) {
        err = secret_from(secret_view(keys), BACKUP_FILE_MASTER_KEY_SIZE, &reader->master_key);
    }
    if (err == QH_OK &&
        crypto_secretstream_xchacha20poly1305_init_pull(
            (crypto_secretstream_xchacha20poly1305_state *)(void *)secret_bytes(reader->stream),
            box + BACKUP_BOX_SIZE, secret_view(keys) + BACKUP_FILE_MASTER_KEY_SIZE) != 0) {
        err = damaged(reader, is_changed);
    }
    return err;
}

QH_RESULT backup_reader_unlock(struct backup_reader *reader, const struct secret *recovery)
{
    enum qh_err err = open_keys(reader, recovery);

    if (err == QH_OK) {
        err = open_part(reader, true);
    }
    return err == QH_OK ? read_partitions(reader) : err;
}

/* ---- records ---- */

/* The key of an object's record has the form o/<partition>/<object>. */
static void count_object(struct backup_reader *reader, struct bytes key)
{
    if (key.size != 2 + PARTITION_ID_SIZE + 1 + OBJECT_ID_SIZE || key.base[0] != 'o' ||
        key.base[1] != '/') {
        return;
    }
    for (unsigned i = 0; i < reader->partition_count; i++) {
        if (bytes_compare((struct bytes){key.base + 2, PARTITION_ID_SIZE},
                          (struct bytes){reader->partitions[i].id, PARTITION_ID_SIZE}) == 0) {
            reader->object_counts[i]++;
        }
    }
}

static QH_RESULT finish(struct backup_reader *reader)
{
    enum qh_err err = read_end(reader);

    if (err != QH_OK) {
        return err;
    }
    if (reader->record_count != reader->head.record_count) {
        return damaged(reader, "it has another number of records than it says");
    }
    for (unsigned i = 0; i < reader->partition_count; i++) {
        if (reader->object_counts[i] != reader->partitions[i].object_count) {
            return damaged(reader, "it has another number of objects than it says");
        }
    }
    reader->ended = true;
    return QH_ENOTFOUND;
}

static QH_RESULT read_record(struct backup_reader *reader, struct backup_file_record *ret_record)
{
    struct bytes_reader *rest = &reader->rest;
    size_t key_size = bytes_read_u16(rest);
    size_t value_size = bytes_read_u32(rest);
    struct backup_file_record record;

    record.create_revision = bytes_read_u64(rest);
    record.mod_revision = bytes_read_u64(rest);
    record.expires_at = bytes_read_u64(rest);
    record.key = bytes_read_span(rest, key_size);
    record.value = bytes_read_span(rest, value_size);
    if (rest->failed || key_size == 0 || key_size > STORE_KEY_SIZE_MAX ||
        value_size > STORE_VALUE_SIZE_MAX ||
        bytes_compare((struct bytes){reader->key, reader->key_size}, record.key) >= 0) {
        return damaged(reader, "a record in it cannot be read");
    }
    memcpy(reader->key, record.key.base, key_size);
    reader->key_size = key_size;
    reader->record_count++;
    count_object(reader, record.key);
    *ret_record = record;
    return QH_OK;
}

QH_RESULT backup_reader_next(struct backup_reader *reader, struct backup_file_record *ret_record)
{
    QH_ASSERT(reader->stream != NULL);
    if (reader->ended) {
        return QH_ENOTFOUND;
    }
    while (reader->rest.left == 0) {
        enum qh_err err = reader->last ? finish(reader) : open_part(reader, false);

        if (err != QH_OK) {
            return err;
        }
    }
    return read_record(reader, ret_record);
}
