/* Fuzzes backup files. The reader must terminate on any input and return records only in order. A
 * corpus cannot have files with authentic parts, so the target also seals the input as the text of
 * parts and reads the result, unsigned and signed. No change of a signed file may pass for the
 * signer's. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/recovery/backup_file.h"
#include "tests/fuzz/fuzz.h"

struct input {
    const uint8_t *next;
    size_t left;
};

static enum qh_err read_input(void *data, uint8_t *base, size_t size, size_t *ret_size)
{
    struct input *input = data;
    size_t count = size < input->left ? size : input->left;

    if (count > 0) {
        memcpy(base, input->next, count);
        input->next += count;
        input->left -= count;
    }
    *ret_size = count;
    return QH_OK;
}

/* Returns true if the file is whole and has a signature. */
static bool read_all(const uint8_t *base, size_t size, const struct secret *recovery)
{
    struct input input = {base, size};
    struct backup_reader *reader;
    struct backup_file_record record;
    uint64_t count = 0;
    unsigned partitions;
    bool whole, has_signer;
    enum qh_err err = backup_reader_new(read_input, &input, &reader);

    if (err != QH_OK) {
        return false;
    }
    err = recovery != NULL ? backup_reader_unlock(reader, recovery) : backup_reader_skim(reader);
    if (recovery != NULL && err == QH_OK) {
        (void)backup_reader_partitions(reader, &partitions);
        QH_ASSERT(partitions <= PARTITIONS_MAX);
        while ((err = backup_reader_next(reader, &record)) == QH_OK) {
            QH_ASSERT(record.key.size > 0 && record.key.size <= STORE_KEY_SIZE_MAX);
            count++;
        }
        QH_ASSERT(err != QH_ENOTFOUND || count == backup_reader_head(reader)->record_count);
    }
    if (err == QH_ECORRUPT) {
        QH_ASSERT(backup_reader_problem(reader) != NULL);
    }
    whole = err == (recovery != NULL ? QH_ENOTFOUND : QH_OK);
    has_signer = backup_reader_signer(reader) != NULL;
    QH_ASSERT(!whole || has_signer == backup_reader_head(reader)->is_signed);
    backup_reader_free(reader);
    return whole && has_signer;
}

/* Change the byte that @choice selects, and correct the checksum as a forger would. The MAC of the
 * last part is left alone, because the reader ignores it. */
static void change(uint8_t *file, size_t size, size_t choice)
{
    size_t hashed = size - BACKUP_FILE_END_SIZE;

    file[choice % (hashed - crypto_onetimeauth_BYTES)] ^= (uint8_t)(1u << choice % 8);
    QH_ASSERT(crypto_generichash(file + hashed, BACKUP_FILE_END_SIZE, file, hashed, NULL, 0) == 0);
}

/* The first byte is the length of the partition list. The second byte is the number of records that
 * the head announces. */
static void read_sealed(const uint8_t *data, size_t size, const struct secret *recovery,
                        const struct secret *signer)
{
    struct backup_file_head head = {.cluster_name = "fuzz", .node = "alpha", .revision = 9};
    size_t first = data[0] < size - 2 ? data[0] : size - 2;
    size_t room = BACKUP_FILE_HEAD_SIZE + size + 2 * BACKUP_FILE_PART_OVERHEAD +
                  BACKUP_FILE_SIGNATURE_SIZE + BACKUP_FILE_END_SIZE;
    uint8_t public[RECOVERY_PUBLIC_SIZE];
    struct backup_writer *writer;
    uint8_t *file = malloc(room);
    size_t done = BACKUP_FILE_HEAD_SIZE;

    QH_ASSERT(file != NULL);
    head.record_count = data[1];
    recovery_public(recovery, public);
    recovery_id(public, head.key_id);
    QH_ASSERT(backup_writer_new(&head, public, recovery, signer, file, &writer) == QH_OK);
    done += backup_writer_part(writer, (struct bytes){data + 2, first}, false, file + done);
    done += backup_writer_part(writer, (struct bytes){data + 2 + first, size - 2 - first}, true,
                               file + done);
    backup_writer_free(writer);
    (void)read_all(file, done, recovery);
    if (signer != NULL) {
        change(file, done, (size_t)data[size - 2] << 8 | data[size - 1]);
        QH_ASSERT(!read_all(file, done, NULL));
    }
    free(file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct secret *recovery;
    struct secret *typed;
    unsigned line;

    if (recovery == NULL) {
        QH_ASSERT(secret_setup() == QH_OK);
        QH_ASSERT(secret_new(RECOVERY_SECRET_SIZE, &recovery) == QH_OK);
        memset(secret_bytes(recovery), 7, RECOVERY_SECRET_SIZE);
    }
    (void)read_all(data, size, NULL);
    (void)read_all(data, size, recovery);
    if (size >= 2 && size <= BACKUP_FILE_PART_SIZE_MAX) {
        read_sealed(data, size, recovery, size % 4 == 3 ? recovery : NULL); /* signing is slow */
    }
    if (recovery_read((struct bytes){data, size}, &typed, &line) == QH_OK) {
        secret_free(typed);
    } else {
        QH_ASSERT(line <= RECOVERY_LINES);
    }
    return 0;
}
