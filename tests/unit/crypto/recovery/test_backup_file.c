/* Tests the recovery secret's text and the backup format: round trips and invalid input. */
#include "crypto/recovery/backup_file.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

#define FILE_ROOM 20000u
#define RECORDS 9u

static struct secret *recovery, *master_key;
static const struct secret *signer; /* NULL: write_file() does not sign */
static uint8_t file[FILE_ROOM];
static size_t file_size;

/* ---- the secret's text ---- */

static char text[512];

static void write_text(void)
{
    struct secret *written;

    ck_assert_int_eq(recovery_write(recovery, &written), QH_OK);
    ck_assert_uint_lt(secret_size(written), sizeof text);
    memcpy(text, secret_view(written), secret_size(written));
    text[secret_size(written)] = '\0';
    secret_free(written);
}

static enum qh_err read_text(unsigned *ret_line)
{
    struct secret *read = NULL;
    enum qh_err err =
        recovery_read((struct bytes){(const uint8_t *)text, strlen(text)}, &read, ret_line);

    if (err == QH_OK) {
        ck_assert(secret_equal(read, recovery));
        secret_free(read);
    }
    return err;
}

START_TEST(a_secret_is_typed_in_again)
{
    unsigned line = 9;

    write_text();
    ck_assert_int_eq(read_text(&line), QH_OK);
    for (char *at = text; *at != '\0'; at++) {
        *at = (char)(*at == '-' ? ' ' : *at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
    }
    ck_assert_int_eq(read_text(&line), QH_OK);
    write_text();
    for (char *at = text; *at != '\0'; at++) {
        *at = (char)(*at == '0' ? 'O' : *at);
    }
    memmove(text + 8, text, strlen(text) + 1);
    memcpy(text, "# old \n\n", 8);
    ck_assert_int_eq(read_text(&line), QH_OK);
}
END_TEST

START_TEST(a_typing_error_is_found_in_its_line)
{
    char right[sizeof text];

    write_text();
    memcpy(right, text, sizeof right);
    for (size_t i = 0, number = 1; right[i] != '\0'; i++) {
        unsigned line = 9;

        if (right[i] == '\n') {
            number++;
        } else if (i % 23 > 2 && right[i] != '-') {
            text[i] = right[i] == 'Z' ? 'Y' : 'Z';
            ck_assert_int_eq(read_text(&line), QH_EMALFORMED);
            ck_assert_uint_eq(line, number);
            text[i] = right[i];
        }
    }
}
END_TEST

START_TEST(lines_that_are_missing_exchanged_or_too_many_are_refused)
{
    char first[24] = "", second[24] = "";
    unsigned line = 9;

    write_text();
    memcpy(first, text, 23);
    memcpy(second, text + 23, 23);
    text[3 * 23] = '\0';
    ck_assert_int_eq(read_text(&line), QH_EMALFORMED);
    ck_assert_uint_eq(line, 0);
    write_text();
    memcpy(text + strlen(text), first, sizeof first);
    ck_assert_int_eq(read_text(&line), QH_EMALFORMED);
    write_text();
    memcpy(text, second, 23);
    memcpy(text + 23, first, 23);
    ck_assert_int_eq(read_text(&line), QH_EMALFORMED);
    ck_assert_uint_eq(line, 1);
}
END_TEST

/* ---- files ---- */

struct input {
    size_t next, size;
};

static enum qh_err read_file(void *data, uint8_t *base, size_t size, size_t *ret_size)
{
    struct input *input = data;
    size_t count = size < input->size - input->next ? size : input->size - input->next;

    memcpy(base, file + input->next, count);
    input->next += count;
    *ret_size = count;
    return QH_OK;
}

static struct backup_file_record make_record(unsigned number, uint8_t key[35], uint8_t value[1000])
{
    memset(key, 3, 35);
    memcpy(key, "o/", 2);
    key[18] = '/';
    key[34] = (uint8_t)number;
    memset(value, (int)number, 1000);
    return (struct backup_file_record){{key, 35}, {value, number * 100}, number, number + 1, 0};
}

static void add_part(struct backup_writer *writer, struct bytes_writer *part, bool last)
{
    ck_assert(!part->failed);
    file_size +=
        backup_writer_part(writer, (struct bytes){part->base, part->size}, last, file + file_size);
    part->size = 0;
}

/* A list of partitions, and two parts with records. */
static void write_file(void)
{
    struct backup_file_partition partition = {.name = "web", .object_count = RECORDS};
    struct backup_file_head head = {
        .cluster_name = "test", .node = "alpha", .revision = 12, .record_count = RECORDS};
    uint8_t public[RECOVERY_PUBLIC_SIZE], room[8000], key[35], value[1000];
    struct backup_writer *writer;
    struct bytes_writer part;

    recovery_public(recovery, public);
    recovery_id(public, head.key_id);
    memset(partition.id, 3, sizeof partition.id);
    ck_assert_int_eq(backup_writer_new(&head, public, master_key, signer, file, &writer), QH_OK);
    file_size = BACKUP_FILE_HEAD_SIZE;
    bytes_writer_init(&part, room, sizeof room);
    backup_write_partitions(&part, &partition, 1);
    add_part(writer, &part, false);
    for (unsigned i = 0; i < RECORDS; i++) {
        struct backup_file_record record = make_record(i, key, value);

        backup_write_record(&part, &record);
        if (i == RECORDS / 2) {
            add_part(writer, &part, false);
        }
    }
    add_part(writer, &part, true);
    backup_writer_free(writer);
}

/* Returns QH_OK if the whole backup was read. */
static enum qh_err read_with(const struct secret *secret)
{
    struct input input = {0, file_size};
    struct backup_reader *reader;
    uint8_t key[35], value[1000];
    enum qh_err err = backup_reader_new(read_file, &input, &reader);
    unsigned count = 0;

    if (err != QH_OK) {
        return err;
    }
    err = secret != NULL ? backup_reader_unlock(reader, secret) : backup_reader_skim(reader);
    while (secret != NULL && err == QH_OK) {
        struct backup_file_record record;
        struct backup_file_record expected = make_record(count, key, value);

        err = backup_reader_next(reader, &record);
        if (err == QH_OK) {
            ck_assert_int_eq(bytes_compare(record.key, expected.key), 0);
            ck_assert_int_eq(bytes_compare(record.value, expected.value), 0);
            ck_assert_uint_eq(record.mod_revision, expected.mod_revision);
            count++;
        }
    }
    if (err == QH_ENOTFOUND) {
        ck_assert_uint_eq(count, RECORDS);
        ck_assert(secret_equal(backup_reader_master_key(reader), master_key));
        err = QH_OK;
    }
    backup_reader_free(reader);
    return err;
}

START_TEST(a_backup_is_read_as_it_was_written)
{
    struct input input = {0, 0};
    struct backup_reader *reader;

    write_file();
    ck_assert_int_eq(read_with(recovery), QH_OK);
    ck_assert_int_eq(read_with(NULL), QH_OK);
    input.size = file_size;
    ck_assert_int_eq(backup_reader_new(read_file, &input, &reader), QH_OK);
    ck_assert_str_eq(backup_reader_head(reader)->cluster_name, "test");
    ck_assert_uint_eq(backup_reader_head(reader)->revision, 12);
    backup_reader_free(reader);
}
END_TEST

START_TEST(another_secret_does_not_open_it)
{
    struct secret *other;

    write_file();
    ck_assert_int_eq(recovery_new(&other), QH_OK);
    ck_assert_int_eq(read_with(other), QH_EPIN);
    secret_free(other);
}
END_TEST

/* Everything except the public half can be read from a backup or guessed. */
START_TEST(backup_forged_without_the_public_half_is_refused)
{
    struct backup_file_head head = {.cluster_name = "test", .node = "alpha"};
    uint8_t public[RECOVERY_PUBLIC_SIZE], forged[RECOVERY_PUBLIC_SIZE] = {9};
    struct backup_writer *writer;

    recovery_public(recovery, public);
    recovery_id(public, head.key_id);
    ck_assert_int_eq(backup_writer_new(&head, forged, master_key, NULL, file, &writer), QH_OK);
    file_size = BACKUP_FILE_HEAD_SIZE;
    file_size += backup_writer_part(writer, (struct bytes){(const uint8_t *)"\0\0\0\0", 4}, true,
                                    file + file_size);
    backup_writer_free(writer);
    ck_assert_int_eq(read_with(recovery), QH_ECORRUPT);
}
END_TEST

START_TEST(every_change_is_found_with_and_without_the_secret)
{
    write_file();
    for (size_t i = 0; i < file_size; i += i < 600 ? 1 : 37) {
        file[i] ^= 1;
        ck_assert_msg(read_with(recovery) != QH_OK, "byte %zu", i);
        ck_assert_msg(read_with(NULL) != QH_OK, "byte %zu", i);
        file[i] ^= 1;
    }
}
END_TEST

START_TEST(every_cut_is_found_and_nothing_may_follow)
{
    size_t whole;

    write_file();
    whole = file_size;
    for (file_size = 0; file_size < whole; file_size += 29) {
        ck_assert_int_ne(read_with(recovery), QH_OK);
        ck_assert_int_ne(read_with(NULL), QH_OK);
    }
    file_size = whole - 1;
    ck_assert_int_eq(read_with(recovery), QH_ECORRUPT);
    file_size = whole + 1;
    ck_assert_int_eq(read_with(recovery), QH_ECORRUPT);
    ck_assert_int_eq(read_with(NULL), QH_ECORRUPT);
}
END_TEST

/* ---- signatures ---- */

#define MAC_SIZE 16u

/* Correct the checksum, as a forger would. */
static void mend_checksum(void)
{
    size_t hashed = file_size - BACKUP_FILE_END_SIZE;

    ck_assert_int_eq(crypto_generichash(file + hashed, BACKUP_FILE_END_SIZE, file, hashed, NULL, 0),
                     0);
}

START_TEST(a_signed_backup_names_its_signer_without_the_secret)
{
    uint8_t public[crypto_sign_PUBLICKEYBYTES], key[crypto_sign_SECRETKEYBYTES];
    struct backup_reader *reader;
    struct input input = {0, 0};

    signer = master_key;
    write_file();
    ck_assert_int_eq(read_with(recovery), QH_OK);
    input.size = file_size;
    ck_assert_int_eq(backup_reader_new(read_file, &input, &reader), QH_OK);
    ck_assert_ptr_null(backup_reader_signer(reader));
    ck_assert_int_eq(backup_reader_skim(reader), QH_OK);
    ck_assert_int_eq(crypto_sign_seed_keypair(public, key, secret_view(signer)), 0);
    ck_assert_mem_eq(backup_reader_signer(reader), public, sizeof public);
    ck_assert_uint_eq(backup_reader_head(reader)->record_count, RECORDS);
    backup_reader_free(reader);
}
END_TEST

START_TEST(a_change_of_a_signed_backup_is_found_although_the_checksum_is_right)
{
    size_t covered;

    signer = master_key;
    write_file();
    covered = file_size - BACKUP_FILE_END_SIZE - MAC_SIZE;
    for (size_t i = 0; i < covered; i += i < 400 || i + 200 > covered ? 1 : 37) {
        file[i] ^= 2; /* the file still says that it is signed */
        mend_checksum();
        ck_assert_msg(read_with(NULL) != QH_OK, "byte %zu", i);
        file[i] ^= 2;
    }
    /* The signature cannot cover the last MAC, so a restore must not depend on it. */
    file[covered] ^= 1;
    mend_checksum();
    ck_assert_int_eq(read_with(recovery), QH_OK);
}
END_TEST

#define SIGNED_AT 69u /* in the head */

START_TEST(a_backup_that_is_made_to_look_unsigned_does_not_open)
{
    signer = master_key;
    write_file();
    file[SIGNED_AT] = 0;
    mend_checksum();
    ck_assert_int_eq(read_with(recovery), QH_ECORRUPT);
}
END_TEST

START_TEST(a_secret_knows_the_audit_key_that_it_is_bound_to)
{
    static const uint8_t own[RECOVERY_AUDIT_KEY_SIZE] = {1}, other[RECOVERY_AUDIT_KEY_SIZE] = {2};
    struct secret *bound;

    ck_assert_int_eq(recovery_new_bound(own, &bound), QH_OK);
    ck_assert_int_eq(recovery_binding(bound, own), RECOVERY_BOUND_TO_THIS);
    ck_assert_int_eq(recovery_binding(bound, other), RECOVERY_BOUND_TO_OTHER);
    ck_assert_int_eq(recovery_binding(recovery, own), RECOVERY_UNBOUND);
    secret_free(bound);
}
END_TEST

static void setup(void)
{
    signer = NULL;
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(recovery_new(&recovery), QH_OK);
    ck_assert_int_eq(recovery_new(&master_key), QH_OK);
    /* The secret is fixed, because the check of a line misses one error in 65,536. */
    for (unsigned i = 0; i < RECOVERY_SECRET_SIZE; i++) {
        secret_bytes(recovery)[i] = (uint8_t)(i * 37);
    }
}

static void teardown(void)
{
    secret_free(recovery);
    secret_free(master_key);
}

TEST_MAIN()
{
    Suite *suite = suite_create("backup_file");
    TCase *tcase = tcase_create("backup_file");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_secret_is_typed_in_again);
    tcase_add_test(tcase, a_typing_error_is_found_in_its_line);
    tcase_add_test(tcase, lines_that_are_missing_exchanged_or_too_many_are_refused);
    tcase_add_test(tcase, a_backup_is_read_as_it_was_written);
    tcase_add_test(tcase, another_secret_does_not_open_it);
    tcase_add_test(tcase, backup_forged_without_the_public_half_is_refused);
    tcase_add_test(tcase, every_change_is_found_with_and_without_the_secret);
    tcase_add_test(tcase, every_cut_is_found_and_nothing_may_follow);
    tcase_add_test(tcase, a_signed_backup_names_its_signer_without_the_secret);
    tcase_add_test(tcase, a_change_of_a_signed_backup_is_found_although_the_checksum_is_right);
    tcase_add_test(tcase, a_backup_that_is_made_to_look_unsigned_does_not_open);
    tcase_add_test(tcase, a_secret_knows_the_audit_key_that_it_is_bound_to);
    tcase_set_timeout(tcase, 60);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
