/* Writes backups. backup_file_private.h has the definitions that it shares with the reader. */
#include "crypto/recovery/backup_file.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/recovery/backup_file_private.h"

_Static_assert(BACKUP_FILE_HEAD_SIZE == BACKUP_CLEAR_SIZE + BACKUP_BOX_SIZE + BACKUP_STREAM_SIZE,
               "the head");
_Static_assert(BACKUP_FILE_PART_OVERHEAD == 4 + crypto_secretstream_xchacha20poly1305_ABYTES,
               "a part");
_Static_assert(BACKUP_FILE_PART_SIZE_MAX >=
                   BACKUP_RECORD_HEAD_SIZE + STORE_KEY_SIZE_MAX + STORE_VALUE_SIZE_MAX,
               "a record fits");
_Static_assert(BACKUP_FILE_SIGNATURE_SIZE == BACKUP_SIGNATURE_TEXT_SIZE + BACKUP_FILE_PART_OVERHEAD,
               "the part with the signature");

struct signing {
    crypto_secretstream_xchacha20poly1305_state trial; /* a copy of the stream's state */
    uint8_t key[crypto_sign_SECRETKEYBYTES];
    uint8_t public[crypto_sign_PUBLICKEYBYTES];
};

struct backup_writer {
    struct secret *stream;  /* crypto_secretstream's state, which has the key */
    struct secret *signing; /* struct signing; NULL: the file is unsigned */
    crypto_generichash_state hash;
    bool first;
    uint8_t head[BACKUP_FILE_HEAD_SIZE];
};

static crypto_secretstream_xchacha20poly1305_state *state_of(struct secret *stream)
{
    return (crypto_secretstream_xchacha20poly1305_state *)(void *)secret_bytes(stream);
}

static struct signing *signing_of(struct backup_writer *writer)
{
    return (struct signing *)(void *)secret_bytes(writer->signing);
}

static void write_name(struct bytes_writer *writer, const char *name)
{
    uint8_t padded[BACKUP_FILE_NAME_ROOM] = {0};

    memcpy(padded, name, strnlen(name, sizeof padded - 1));
    bytes_write_span(writer, padded, sizeof padded);
}

static void write_clear(struct bytes_writer *writer, const struct backup_file_head *head,
                        bool is_signed)
{
    static const uint8_t zeroes[BACKUP_ZEROES];

    bytes_write_span(writer, BACKUP_MAGIC, BACKUP_MAGIC_SIZE);
    bytes_write_u32(writer, BACKUP_VERSION);
    bytes_write_u32(writer, head->format);
    bytes_write_span(writer, head->cluster, sizeof head->cluster);
    bytes_write_u64(writer, head->made_unix_s);
    bytes_write_u64(writer, head->revision);
    bytes_write_u64(writer, head->generation);
    bytes_write_u64(writer, head->record_count + is_signed);
    bytes_write_span(writer, head->key_id, sizeof head->key_id);
    bytes_write_u8(writer, is_signed);
    bytes_write_span(writer, zeroes, sizeof zeroes);
    write_name(writer, head->cluster_name);
    write_name(writer, head->node);
    QH_ASSERT(writer->size == BACKUP_CLEAR_SIZE);
}

/* Seal the keys to @public, and begin the encrypted stream. */
static QH_RESULT seal_keys(struct backup_writer *writer, struct bytes_writer *head,
                           const uint8_t *public, const struct secret *master_key)
{
    SECRET_SCOPED struct secret *keys = NULL;
    uint8_t box[BACKUP_BOX_SIZE], stream[BACKUP_STREAM_SIZE];
    uint8_t *file_key;
    enum qh_err err = secret_new(BACKUP_KEYS_SIZE, &keys);

    if (err != QH_OK) {
        return err;
    }
    memcpy(secret_bytes(keys), secret_view(master_key), BACKUP_FILE_MASTER_KEY_SIZE);
    file_key = secret_bytes(keys) + BACKUP_FILE_MASTER_KEY_SIZE;
    crypto_secretstream_xchacha20poly1305_keygen(file_key);
    if (crypto_box_seal(box, secret_view(keys), BACKUP_KEYS_SIZE, public) != 0) {
        return QH_EINVAL;
    }
    QH_ASSERT(crypto_secretstream_xchacha20poly1305_init_push(state_of(writer->stream), stream,
                                                              file_key) == 0);
    bytes_write_span(head, box, sizeof box);
    bytes_write_span(head, stream, sizeof stream);
    return QH_OK;
}

static QH_RESULT open_signer(struct backup_writer *writer, const struct secret *seed)
{
    enum qh_err err = secret_new(sizeof(struct signing), &writer->signing);

    QH_ASSERT(secret_size(seed) == crypto_sign_SEEDBYTES);
    if (err == QH_OK) {
        struct signing *signing = signing_of(writer);

        QH_ASSERT(crypto_sign_seed_keypair(signing->public, signing->key, secret_view(seed)) == 0);
    }
    return err;
}

QH_RESULT backup_writer_new(const struct backup_file_head *head,
                            const uint8_t public[RECOVERY_PUBLIC_SIZE],
                            const struct secret *master_key, const struct secret *signer,
                            uint8_t ret_head[BACKUP_FILE_HEAD_SIZE],
                            struct backup_writer **ret_writer)
{
    struct backup_writer *writer = calloc(1, sizeof *writer);
    struct bytes_writer bytes;
    enum qh_err err;

    QH_ASSERT(secret_size(master_key) == BACKUP_FILE_MASTER_KEY_SIZE);
    if (writer == NULL) {
        return QH_ENOMEM;
    }
    writer->first = true;
    bytes_writer_init(&bytes, writer->head, sizeof writer->head);
    write_clear(&bytes, head, signer != NULL);
    err = secret_new(sizeof(crypto_secretstream_xchacha20poly1305_state), &writer->stream);
    if (err == QH_OK) {
        err = seal_keys(writer, &bytes, public, master_key);
    }
    if (err == QH_OK && signer != NULL) {
        err = open_signer(writer, signer);
    }
    if (err != QH_OK) {
        backup_writer_free(writer);
        return err;
    }
    QH_ASSERT(bytes.size == BACKUP_FILE_HEAD_SIZE && !bytes.failed);
    QH_ASSERT(crypto_generichash_init(&writer->hash, NULL, 0, BACKUP_FILE_END_SIZE) == 0);
    QH_ASSERT(crypto_generichash_update(&writer->hash, writer->head, sizeof writer->head) == 0);
    memcpy(ret_head, writer->head, sizeof writer->head);
    *ret_writer = writer;
    return QH_OK;
}

void backup_writer_free(struct backup_writer *writer)
{
    if (writer != NULL) {
        secret_free(writer->stream);
        secret_free(writer->signing);
        free(writer);
    }
}

/* Seal a part with the stream's @state. */
static void seal_part(const struct backup_writer *writer,
                      crypto_secretstream_xchacha20poly1305_state *state, struct bytes text,
                      bool last, uint8_t *out)
{
    uint8_t tag = last ? crypto_secretstream_xchacha20poly1305_TAG_FINAL
                       : crypto_secretstream_xchacha20poly1305_TAG_MESSAGE;
    struct bytes_writer bytes;

    QH_ASSERT(text.size <= BACKUP_FILE_PART_SIZE_MAX);
    bytes_writer_init(&bytes, out, 4);
    bytes_write_u32(&bytes, (uint32_t)text.size | (last ? BACKUP_LAST : 0));
    QH_ASSERT(crypto_secretstream_xchacha20poly1305_push(
                  state, out + 4, NULL, text.base, text.size, writer->first ? writer->head : NULL,
                  writer->first ? sizeof writer->head : 0, tag) == 0);
}

static size_t write_part(struct backup_writer *writer, struct bytes text, bool last, uint8_t *out)
{
    size_t size = text.size + BACKUP_FILE_PART_OVERHEAD;

    seal_part(writer, state_of(writer->stream), text, last, out);
    writer->first = false;
    QH_ASSERT(crypto_generichash_update(&writer->hash, out, size) == 0);
    if (last) {
        QH_ASSERT(crypto_generichash_final(&writer->hash, out + size, BACKUP_FILE_END_SIZE) == 0);
        size += BACKUP_FILE_END_SIZE;
    }
    return size;
}

void backup_file_signed_text(const crypto_generichash_state *hash, struct bytes rest,
                             uint8_t ret_text[BACKUP_SIGNED_SIZE])
{
    crypto_generichash_state copy = *hash;

    memcpy(ret_text, BACKUP_PURPOSE, sizeof BACKUP_PURPOSE);
    QH_ASSERT(crypto_generichash_update(&copy, rest.base, rest.size) == 0);
    QH_ASSERT(crypto_generichash_final(&copy, ret_text + sizeof BACKUP_PURPOSE,
                                       BACKUP_FILE_END_SIZE) == 0);
}

/* The stream is a stream cipher. A trial with a value of zeroes gives its key stream there, and the
 * real value is the key stream XOR the wanted bytes. Only the real part leaves this function. */
static size_t write_signature(struct backup_writer *writer, uint8_t *out)
{
    static const uint8_t zeroes[BACKUP_SIGNATURE_VALUE_SIZE];
    const struct backup_file_record record = {
        .key = {(const uint8_t *)BACKUP_SIGNATURE_KEY, BACKUP_SIGNATURE_KEY_SIZE},
        .value = {zeroes, sizeof zeroes},
        .create_revision = 1,
        .mod_revision = 1};
    uint8_t text[BACKUP_SIGNATURE_TEXT_SIZE], signed_text[BACKUP_SIGNED_SIZE];
    uint8_t *value = text + sizeof text - sizeof zeroes, *message = out + 4;
    struct signing *signing = signing_of(writer);
    struct bytes_writer bytes;

    bytes_writer_init(&bytes, text, sizeof text);
    backup_write_record(&bytes, &record);
    signing->trial = *state_of(writer->stream);
    seal_part(writer, &signing->trial, (struct bytes){text, sizeof text}, true, out);
    memcpy(value, message + BACKUP_SIGNER_AT, sizeof zeroes);

    memcpy(message + BACKUP_SIGNER_AT, signing->public, sizeof signing->public);
    backup_file_signed_text(&writer->hash, (struct bytes){out, 4 + BACKUP_SIGNATURE_AT},
                            signed_text);
    QH_ASSERT(crypto_sign_detached(message + BACKUP_SIGNATURE_AT, NULL, signed_text,
                                   sizeof signed_text, signing->key) == 0);
    for (size_t i = 0; i < sizeof zeroes; i++) {
        value[i] ^= message[BACKUP_SIGNER_AT + i];
    }
    return write_part(writer, (struct bytes){text, sizeof text}, true, out);
}

size_t backup_writer_part(struct backup_writer *writer, struct bytes text, bool last, uint8_t *out)
{
    bool signs = last && writer->signing != NULL;
    size_t size = write_part(writer, text, last && !signs, out);

    return signs ? size + write_signature(writer, out + size) : size;
}

void backup_write_partitions(struct bytes_writer *writer,
                             const struct backup_file_partition *partitions, unsigned count)
{
    bytes_write_u32(writer, count);
    for (unsigned i = 0; i < count; i++) {
        size_t length = strlen(partitions[i].name);

        bytes_write_u8(writer, (uint8_t)length);
        bytes_write_span(writer, partitions[i].name, length);
        bytes_write_span(writer, partitions[i].id, PARTITION_ID_SIZE);
        bytes_write_u64(writer, partitions[i].object_count);
    }
}

void backup_write_record(struct bytes_writer *writer, const struct backup_file_record *record)
{
    bytes_write_u16(writer, (uint16_t)record->key.size);
    bytes_write_u32(writer, (uint32_t)record->value.size);
    bytes_write_u64(writer, record->create_revision);
    bytes_write_u64(writer, record->mod_revision);
    bytes_write_u64(writer, record->expires_at);
    bytes_write_span(writer, record->key.base, record->key.size);
    bytes_write_span(writer, record->value.base, record->value.size);
}

size_t backup_record_size(const struct backup_file_record *record)
{
    return BACKUP_RECORD_HEAD_SIZE + record->key.size + record->value.size;
}
