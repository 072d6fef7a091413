/* Writes the resealed backup, and checks what is read back. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/core/seal.h"
#include "hsm/reseal/reseal_private.h"
#include "proto/access.pb-c.h"
#include "wire/frame.h"

#define PIECE_ROOM                                                                        \
    (BACKUP_FILE_PART_SIZE_MAX + BACKUP_FILE_PART_OVERHEAD + BACKUP_FILE_SIGNATURE_SIZE + \
     BACKUP_FILE_END_SIZE)

/* ---- the hash of all plaintexts ---- */

static void hash_begin(crypto_generichash_state *state)
{
    (void)crypto_generichash_init(state, NULL, 0, RESEAL_HASH_SIZE);
}

static void hash_record(crypto_generichash_state *state, struct bytes key, struct bytes plain)
{
    const size_t sizes[] = {key.size, plain.size};

    (void)crypto_generichash_update(state, (const uint8_t *)sizes, sizeof sizes);
    (void)crypto_generichash_update(state, key.base, key.size);
    (void)crypto_generichash_update(state, plain.base, plain.size);
}

/* The state has the last bytes of plaintext. */
static void hash_end(crypto_generichash_state *state, uint8_t ret_hash[RESEAL_HASH_SIZE])
{
    (void)crypto_generichash_final(state, ret_hash, RESEAL_HASH_SIZE);
    sodium_memzero(state, sizeof *state);
}

/* ---- writing ---- */

struct writing {
    crypto_generichash_state hash;
    struct reseal *reseal;
    reseal_put put;
    void *data;
    struct backup_writer *writer;
    struct bytes_writer text; /* the plaintext of the next part, in @rooms */
    struct rooms {
        uint8_t text[BACKUP_FILE_PART_SIZE_MAX], piece[PIECE_ROOM];
    } * rooms;
    enum qh_err err;
};

/* The reseal counts as one change after the backup. */
static uint64_t new_revision(const struct reseal *reseal)
{
    return reseal->old->head.revision + 1;
}

/* The time stays, because it tells how old the keys and clients are. */
static QH_RESULT write_head(struct writing *writing)
{
    const struct reseal *reseal = writing->reseal;
    struct backup_file_head head = reseal->old->head;
    uint8_t bytes[BACKUP_FILE_HEAD_SIZE];
    enum qh_err err;

    head.format = reseal->format;
    head.revision = new_revision(reseal);
    head.record_count = reseal->made.record_count;
    recovery_id(reseal->made.backup_key, head.key_id);
    err = backup_writer_new(&head, reseal->made.backup_key, reseal->master_key,
                            keyring_audit_key(reseal->keyring), bytes, &writing->writer);
    return err == QH_OK ? writing->put(writing->data, (struct bytes){bytes, sizeof bytes}) : err;
}

static QH_RESULT end_part(struct writing *writing, bool last)
{
    struct rooms *rooms = writing->rooms;
    size_t size;

    QH_ASSERT(!writing->text.failed);
    size = backup_writer_part(writing->writer, (struct bytes){rooms->text, writing->text.size},
                              last, rooms->piece);
    bytes_writer_init(&writing->text, rooms->text, sizeof rooms->text);
    return writing->put(writing->data, (struct bytes){rooms->piece, size});
}

static QH_RESULT write_partitions(struct writing *writing)
{
    const struct reseal *reseal = writing->reseal;
    const struct directory *directory = reseal->old->directory;
    struct backup_file_partition list[PARTITIONS_MAX] = {0};
    unsigned count = 0;

    for (; count < directory->partition_count && count < PARTITIONS_MAX; count++) {
        const struct directory_partition *partition = &directory->partitions[count];
        const struct opener_partition *old = opener_partition(&reseal->opener, partition->id);

        QH_ASSERT(old != NULL);
        memcpy(list[count].id, partition->id, PARTITION_ID_SIZE);
        memcpy(list[count].name, partition->name, sizeof partition->name);
        list[count].object_count =
            record_count(reseal->old->store, record_prefix_objects(partition->id)) -
            reseal_partition(reseal, old)->damaged_count;
    }
    backup_write_partitions(&writing->text, list, count);
    return end_part(writing, false);
}

static QH_RESULT seal_object(const struct reseal *reseal, const struct opened *opened,
                             struct buffer *value)
{
    const struct seal_place place = {keyring_cluster(reseal->keyring),
                                     record_key_bytes(&opened->place), opened->counter};
    enum qh_err err = buffer_new(opened->plain.size + SEAL_OVERHEAD, value);

    if (err != QH_OK) {
        return err;
    }
    return seal_close(reseal_partition(reseal, opened->partition)->seal_key, &place, opened->plain,
                      value->base, value->size, &value->size);
}

/* Owns: buffer_free(), whatever is returned. */
static QH_RESULT seal_value(const struct reseal *reseal, const struct opened *opened,
                            struct buffer *value)
{
    struct bytes place = record_key_bytes(&opened->place);

    switch (opened->kind->form) {
    case RECORD_SEALED:
        return keyring_seal(reseal->keyring, place, opened->counter, opened->plain, value);
    case RECORD_SIGNED:
        return keyring_sign(reseal->keyring, place, opened->plain, value);
    case RECORD_OBJECT:
        return seal_object(reseal, opened, value);
    case RECORD_PLAIN:
        return buffer_copy(opened->plain, value);
    }
    return QH_EINVAL;
}

static QH_RESULT write_record(struct writing *writing, const struct store_record *record,
                              const struct opened *opened)
{
    SCOPED(buffer_free) struct buffer value = {0};
    enum qh_err err = seal_value(writing->reseal, opened, &value);
    struct backup_file_record written = {record->key, buffer_bytes(value), record->create_revision,
                                         record->mod_revision, record->expires_at};

    if (reseal_has_made(writing->reseal, record)) {
        written.create_revision = written.mod_revision = new_revision(writing->reseal);
    }
    if (err == QH_OK && writing->text.size + backup_record_size(&written) > writing->text.room) {
        err = end_part(writing, false);
    }
    if (err == QH_OK) {
        backup_write_record(&writing->text, &written);
        hash_record(&writing->hash, record->key, opened->plain);
    }
    return err;
}

/* The survey has counted the same records. If it has not, no reader accepts the file. */
static bool visit_old(void *data, const struct store_record *record)
{
    struct writing *writing = data;
    struct opened opened;
    enum qh_err err =
        convert_record(writing->reseal, record_kinds_find(record->key), record, &opened);

    if (err == QH_OK) {
        writing->err = write_record(writing, record, &opened);
    } else if (!opener_is_damage(err)) {
        writing->err = err;
    }
    return writing->err == QH_OK;
}

static QH_RESULT write_records(struct writing *writing)
{
    hash_begin(&writing->hash);
    record_scan(writing->reseal->old->store, (struct record_key){.size = 0}, visit_old, writing);
    hash_end(&writing->hash, writing->reseal->hash);
    return writing->err == QH_OK ? end_part(writing, true) : writing->err;
}

QH_RESULT reseal_write(struct reseal *reseal, reseal_put put, void *data)
{
    MEMORY_SCOPED struct rooms *rooms = malloc(sizeof *rooms);
    struct writing writing = {.reseal = reseal, .put = put, .data = data, .rooms = rooms};
    enum qh_err err;

    if (rooms == NULL) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writing.text, rooms->text, sizeof rooms->text);
    err = write_head(&writing);
    if (err == QH_OK) {
        err = write_partitions(&writing);
    }
    if (err == QH_OK) {
        err = write_records(&writing);
    }
    backup_writer_free(writing.writer);
    return err;
}

/* ---- reading back ---- */

struct comparing {
    crypto_generichash_state hash;
    struct opener opener;
    enum qh_err err;
};

static bool visit_new(void *data, const struct store_record *record)
{
    struct comparing *comparing = data;
    const struct record_kind *kind = record_kinds_find(record->key);
    struct opened opened;

    if (kind == NULL) {
        comparing->err = QH_ECORRUPT;
        return false;
    }
    comparing->err = opener_open(&comparing->opener, kind, record, &opened);
    if (comparing->err == QH_OK) {
        hash_record(&comparing->hash, record->key, opened.plain);
    }
    return comparing->err == QH_OK;
}

QH_RESULT reseal_compare(const struct reseal *reseal, const struct restored *result)
{
    struct comparing comparing = {.err = QH_OK};
    uint8_t hash[RESEAL_HASH_SIZE];

    if (!secret_equal(result->cmk, reseal->master_key) || result->left_out.damaged_objects > 0) {
        return QH_ECORRUPT;
    }
    hash_begin(&comparing.hash);
    comparing.err = opener_init(&comparing.opener, result);
    if (comparing.err == QH_OK) {
        record_scan(result->store, (struct record_key){.size = 0}, visit_new, &comparing);
    }
    hash_end(&comparing.hash, hash);
    opener_close(&comparing.opener);
    if (comparing.err != QH_OK) {
        return opener_is_damage(comparing.err) ? QH_ECORRUPT : comparing.err;
    }
    return sodium_memcmp(hash, reseal->hash, sizeof hash) == 0 ? QH_OK : QH_ECORRUPT;
}

QH_RESULT reseal_check_unlock(const struct restored *result, const struct secret *unlock)
{
    MESSAGE_SCOPED Quadhsm__UnlockShares *shares = NULL;
    SECRET_SCOPED struct secret *key = NULL;
    enum qh_err err =
        renew_load(result, record_key_unlock(), &quadhsm__unlock_shares__descriptor, &shares);

    if (err == QH_OK) {
        err = secret_new(KEYRING_CMK_SIZE, &key);
    }
    if (err != QH_OK) {
        return err;
    }
    if (shares == NULL || shares->share_key.len != RECOVERY_PUBLIC_SIZE ||
        shares->sealed_key.len != crypto_box_SEALBYTES + KEYRING_CMK_SIZE ||
        crypto_box_seal_open(secret_bytes(key), shares->sealed_key.data, shares->sealed_key.len,
                             shares->share_key.data, secret_view(unlock)) != 0) {
        return QH_ECORRUPT;
    }
    return secret_equal(key, result->cmk) ? QH_OK : QH_ECORRUPT;
}
