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

struct backup_writer {
    struct secret *stream; /* crypto_secretstream's state, which has the key */
    crypto_generichash_state hash;
    bool first;
    uint8_t head[BACKUP_FILE_HEAD_SIZE];
};

static crypto_secretstream_xchacha20poly1305_state *state_of(struct secret *stream)
{
    return (crypto_secretstream_xchacha20poly1305_state *)(void *)secret_bytes(stream);
}

static void write_name(struct bytes_writer *writer, const char *name)
{
    uint8_t padded[BACKUP_FILE_NAME_ROOM] = {0};

    memcpy(padded, name, strnlen(name, sizeof padded - 1));
    bytes_write_span(writer, padded, sizeof padded);
}

static void write_clear(struct bytes_writer *writer, const struct backup_file_head *head)
{
    static const uint8_t zeroes[BACKUP_ZEROES];

    bytes_write_span(writer, BACKUP_MAGIC, BACKUP_MAGIC_SIZE);
    bytes_write_u32(writer, BACKUP_VERSION);
    bytes_write_u32(writer, head->format);
    bytes_write_span(writer, head->cluster, sizeof head->cluster);
    bytes_write_u64(writer, head->made_unix_s);
    bytes_write_u64(writer, head->revision);
    bytes_write_u64(writer, head->generation);
    bytes_write_u64(writer, head->record_count);
    bytes_write_span(writer, head->key_id, sizeof head->key_id);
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

QH_RESULT backup_writer_new(const struct backup_file_head *head,
                            const uint8_t public[RECOVERY_PUBLIC_SIZE],
                            const struct secret *master_key,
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
    write_clear(&bytes, head);
    err = secret_new(sizeof(crypto_secretstream_xchacha20poly1305_state), &writer->stream);
    if (err == QH_OK) {
        err = seal_keys(writer, &bytes, public, master_key);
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
        free(writer);
    }
}

size_t backup_writer_part(struct backup_writer *writer, struct bytes text, bool last, uint8_t *out)
{
    uint8_t tag = last ? crypto_secretstream_xchacha20poly1305_TAG_FINAL
                       : crypto_secretstream_xchacha20poly1305_TAG_MESSAGE;
    size_t size = text.size + BACKUP_FILE_PART_OVERHEAD;
    struct bytes_writer bytes;

    QH_ASSERT(text.size <= BACKUP_FILE_PART_SIZE_MAX);
    bytes_writer_init(&bytes, out, 4);
    bytes_write_u32(&bytes, (uint32_t)text.size | (last ? BACKUP_LAST : 0));
    QH_ASSERT(crypto_secretstream_xchacha20poly1305_push(
                  state_of(writer->stream), out + 4, NULL, text.base, text.size,
                  writer->first ? writer->head : NULL, writer->first ? sizeof writer->head : 0,
                  tag) == 0);
    writer->first = false;
    QH_ASSERT(crypto_generichash_update(&writer->hash, out, size) == 0);
    if (last) {
        QH_ASSERT(crypto_generichash_final(&writer->hash, out + size, BACKUP_FILE_END_SIZE) == 0);
        size += BACKUP_FILE_END_SIZE;
    }
    return size;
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
