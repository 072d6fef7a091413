/* Tests the usage log on disk. Written data is read back, also after a crash at any byte, and
 * modified data is missing. */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "crypto/core/seal.h"
#include "node/usage/file.h"
#include "tests/unit/fixture/hsm_fixture.h"

#define KEEP_SIZE (16u << 20)

static char dir[256], folder[300];
static struct secret *key;
static struct usage_place place;

static void setup(void)
{
    ck_assert_int_eq(secret_setup(), QH_OK);
    test_make_dir(dir, sizeof dir);
    (void)snprintf(folder, sizeof folder, "%s/uses", dir);
    ck_assert_int_eq(secret_new(SEAL_KEY_SIZE, &key), QH_OK);
    memset(secret_bytes(key), 1, SEAL_KEY_SIZE);
    place = (struct usage_place){folder, hsm_cluster, key, KEEP_SIZE, 0};
}

static void teardown(void)
{
    secret_free(key);
    test_remove_dir(dir);
}

static struct usage_file *open_file(uint64_t cut_expected)
{
    struct usage_file *file;
    uint64_t cut;

    ck_assert_int_eq(usage_file_open(&place, &file, &cut), QH_OK);
    ck_assert_uint_eq(cut, cut_expected);
    return file;
}

static struct bytes event_of(uint64_t number, char text[32])
{
    return (struct bytes){(uint8_t *)text, (size_t)snprintf(text, 32, "use %d", (int)number)};
}

/* Writes @count uses as one group. Each use has @padding extra bytes. */
static enum qh_err write_group(struct usage_file *file, unsigned count, size_t padding)
{
    static uint8_t room[USAGE_GROUP_SIZE_MAX], event[USAGE_EVENT_SIZE_MAX];
    const struct usage_head *head = usage_file_head(file);
    uint64_t last = head->last;
    uint8_t link[AUDIT_LINK_SIZE];
    struct bytes_writer writer;

    memcpy(link, head->link, sizeof link);
    bytes_writer_init(&writer, room, sizeof room);
    usage_group_begin(&writer, NOW_MS + last, link);
    for (unsigned i = 0; i < count; i++) {
        char text[32];
        struct bytes bytes = event_of(++last, text);

        memcpy(event, bytes.base, bytes.size);
        bytes = (struct bytes){event, bytes.size + padding};
        ck_assert(usage_group_add(&writer, bytes));
        audit_link(link, bytes, link);
    }
    return usage_file_write(file, (struct bytes){room, writer.size}, last, link);
}

/* ---- reading ---- */

struct seen {
    uint64_t first, last, count; /* of the uses that were read */
    uint8_t link[AUDIT_LINK_SIZE];
};

static bool see(void *data, uint64_t first, struct usage_group *group)
{
    struct seen *seen = data;
    struct bytes event;

    memcpy(seen->link, group->before, sizeof seen->link);
    for (uint64_t number = first; usage_group_next(group, &event); number++) {
        char text[32];
        struct bytes expected = event_of(number, text);

        ck_assert_uint_ge(event.size, expected.size);
        ck_assert_mem_eq(event.base, expected.base, expected.size);
        audit_link(seen->link, event, seen->link);
        seen->first = seen->count++ == 0 ? number : seen->first;
        seen->last = number;
    }
    return true;
}

static struct seen read_all(struct usage_range range)
{
    struct seen seen = {0};

    range.last = range.last == 0 ? UINT64_MAX : range.last;
    ck_assert_int_eq(usage_file_read(&place, &range, see, &seen), QH_OK);
    return seen;
}

/* ---- cases ---- */

START_TEST(written_groups_survive_a_restart)
{
    struct usage_file *file = open_file(0);
    struct usage_head head;
    struct seen seen;

    ck_assert_uint_eq(usage_file_head(file)->last, 0);
    for (unsigned i = 1; i <= 5; i++) {
        ck_assert_int_eq(write_group(file, i, 0), QH_OK);
    }
    head = *usage_file_head(file);
    ck_assert_uint_eq(head.last, 15);
    usage_file_close(file);
    file = open_file(0);
    ck_assert_mem_eq(&head, usage_file_head(file), sizeof head);
    seen = read_all((struct usage_range){0});
    ck_assert_uint_eq(seen.first, 1);
    ck_assert_uint_eq(seen.count, 15);
    ck_assert_mem_eq(seen.link, head.link, sizeof head.link);
    ck_assert_int_eq(write_group(file, 1, 0), QH_OK);
    ck_assert_uint_eq(read_all((struct usage_range){.after = 15}).first, 16);
    usage_file_close(file);
}
END_TEST

static void newest(char ret_path[400])
{
    struct usage_list list;
    char name[USAGE_NAME_ROOM];

    ck_assert_int_eq(usage_list_read(folder, &list), QH_OK);
    ck_assert_uint_gt(list.count, 0);
    usage_list_name(list.numbers[list.count - 1], name);
    (void)snprintf(ret_path, 400, "%s/%s", folder, name);
    free(list.numbers);
}

static off_t size_of(const char *path)
{
    struct stat status;

    ck_assert_int_eq(stat(path, &status), 0);
    return status.st_size;
}

/* Writes a file of several groups, as a start would find it. Returns the file's size before the
 * last group. */
static off_t write_groups(const unsigned *counts, unsigned groups, char ret_path[400])
{
    off_t before = 0;

    for (unsigned i = 0; i < groups; i++) {
        struct usage_file *file = open_file(0);

        before = i > 0 ? size_of(ret_path) : 0;
        ck_assert_int_eq(write_group(file, counts[i], 0), QH_OK);
        usage_file_close(file);
        newest(ret_path);
    }
    return before;
}

START_TEST(a_crash_at_any_byte_of_a_write_leaves_what_was_before)
{
    struct usage_file *file;
    char path[400];
    off_t before = write_groups((unsigned[]){3, 2}, 2, path), after = size_of(path);

    for (off_t size = after - 1; size >= before; size--) {
        uint64_t cut;

        ck_assert_int_eq(truncate(path, size), 0);
        ck_assert_int_eq(usage_file_open(&place, &file, &cut), QH_OK);
        ck_assert_uint_le(cut, (uint64_t)(size - before));
        ck_assert_uint_eq(usage_file_head(file)->last, 3);
        ck_assert_int_eq(size_of(path), before);
        ck_assert(cut > 0 || size <= before + 4); /* the size of a frame ends with zeroes */
        ck_assert_int_eq(write_group(file, 2, 0), QH_OK);
        usage_file_close(file);
        ck_assert_uint_eq(read_all((struct usage_range){0}).count, 5);
    }
}
END_TEST

/* The disk already had zeroes at the place of the group. */
START_TEST(a_crash_in_the_middle_of_zeroes_cuts_only_what_was_written)
{
    char path[400];
    off_t before = write_groups((unsigned[]){3, 2}, 2, path), after = size_of(path);

    /* The last few bytes of the seal can be zeroes by chance, and the group is then whole. */
    for (off_t size = after - 8; size >= before; size--) {
        struct usage_file *file;
        uint64_t cut;

        ck_assert_int_eq(truncate(path, size), 0);
        ck_assert_int_eq(truncate(path, after + 5000), 0);
        ck_assert_uint_eq(read_all((struct usage_range){0}).count, 3);
        ck_assert_int_eq(usage_file_open(&place, &file, &cut), QH_OK);
        ck_assert_uint_le(cut, (uint64_t)(size - before));
        ck_assert(cut > 0 || size <= before + 4);
        ck_assert_uint_eq(usage_file_head(file)->last, 3);
        ck_assert_int_eq(write_group(file, 2, 0), QH_OK);
        ck_assert_uint_eq(read_all((struct usage_range){0}).count, 5);
        usage_file_close(file);
        ck_assert_int_eq(size_of(path), after);
    }
}
END_TEST

START_TEST(a_crash_in_the_first_write_leaves_nothing)
{
    char path[400];

    for (off_t size = 0; size < 100; size++) {
        struct usage_file *file;
        uint64_t cut;

        ck_assert_int_eq(usage_file_open(&place, &file, &cut), QH_OK);
        ck_assert_uint_eq(usage_file_head(file)->last, 0);
        ck_assert_int_eq(write_group(file, 1, 0), QH_OK);
        usage_file_close(file);
        newest(path);
        ck_assert_int_eq(truncate(path, size), 0);
    }
}
END_TEST

static void flip(const char *path, off_t offset)
{
    int fd = open(path, O_RDWR);
    uint8_t byte;

    ck_assert_int_eq(pread(fd, &byte, 1, offset), 1);
    byte ^= 1;
    ck_assert_int_eq(pwrite(fd, &byte, 1, offset), 1);
    (void)close(fd);
}

START_TEST(a_group_that_was_changed_is_missing)
{
    struct usage_file *file;
    struct seen seen;
    char path[400];
    off_t middle = write_groups((unsigned[]){3, 4}, 2, path) + 60;

    file = open_file(0);
    ck_assert_int_eq(write_group(file, 5, 0), QH_OK);
    usage_file_close(file);
    flip(path, middle);
    seen = read_all((struct usage_range){0});
    ck_assert_uint_eq(seen.count, 3 + 5);
    ck_assert_uint_eq(seen.last, 12);
    file = open_file(0); /* there are groups behind it: nothing is cut off */
    ck_assert_uint_eq(usage_file_head(file)->last, 12);
    usage_file_close(file);
}
END_TEST

START_TEST(another_key_opens_nothing_and_destroys_nothing)
{
    struct usage_file *file = open_file(0);
    uint64_t cut;

    for (unsigned i = 0; i < 3; i++) {
        ck_assert_int_eq(write_group(file, 1, 0), QH_OK);
    }
    usage_file_close(file);
    secret_bytes(key)[0] ^= 1;
    ck_assert_int_eq(usage_file_open(&place, &file, &cut), QH_ECORRUPT);
    secret_bytes(key)[0] ^= 1;
    ck_assert_uint_eq(read_all((struct usage_range){0}).count, 3);
}
END_TEST

START_TEST(the_oldest_files_go_when_there_is_too_much)
{
    struct usage_file *file = open_file(0);
    struct usage_list list;
    struct seen seen;
    uint64_t total = 0;

    for (unsigned i = 0; i < 60; i++) {
        ck_assert_int_eq(write_group(file, 60, 8000), QH_OK);
    }
    ck_assert_uint_gt(usage_file_head(file)->first, 1);
    ck_assert_int_eq(usage_list_read(folder, &list), QH_OK);
    for (size_t i = 0; i < list.count; i++) {
        char path[400], name[USAGE_NAME_ROOM];

        usage_list_name(list.numbers[i], name);
        (void)snprintf(path, sizeof path, "%s/%s", folder, name);
        total += (uint64_t)size_of(path);
    }
    ck_assert_uint_le(total, KEEP_SIZE + USAGE_GROUP_SIZE_MAX);
    ck_assert_uint_ge(total, KEEP_SIZE / 2);
    ck_assert_uint_eq(list.numbers[0], usage_file_head(file)->first);
    free(list.numbers);
    seen = read_all((struct usage_range){0});
    ck_assert_uint_eq(seen.first, usage_file_head(file)->first);
    ck_assert_uint_eq(seen.last, 3600);
    seen = read_all((struct usage_range){.since_unix_ms = NOW_MS + 3000});
    ck_assert_uint_gt(seen.first, 2800); /* the time of a group is the number before it */
    ck_assert_uint_le(seen.first, 3001);
    usage_file_close(file);
}
END_TEST

/* Returns the number of groups after which the usage log asks for an export. */
static unsigned fill_until_warned(struct usage_file *file)
{
    unsigned groups = 0;

    for (; !usage_file_needs_export(file); groups++) {
        ck_assert_uint_lt(groups, 40);
        ck_assert_int_eq(write_group(file, 60, 8000), QH_OK);
    }
    return groups;
}

START_TEST(the_warning_comes_before_an_unexported_use_is_dropped)
{
    struct usage_file *file = open_file(0);
    uint64_t exported;

    ck_assert_uint_eq(fill_until_warned(file), 28); /* 27 are less than 80 % */
    ck_assert_uint_eq(usage_file_head(file)->first, 1);
    exported = usage_file_head(file)->last;
    usage_file_note_export(file, exported);
    ck_assert(!usage_file_needs_export(file));
    usage_file_close(file);
    file = open_file(0);
    ck_assert_uint_ge(fill_until_warned(file), 26);
    ck_assert_uint_gt(usage_file_head(file)->first, 1);
    ck_assert_uint_le(usage_file_head(file)->first, exported + 1);
    ck_assert_int_eq(write_group(file, 60, 8000), QH_OK);
    ck_assert_int_eq(write_group(file, 60, 8000), QH_OK);
    usage_file_note_export(file, exported); /* Nothing new was read. */
    ck_assert(usage_file_needs_export(file));
    usage_file_close(file);
    file = open_file(0);
    ck_assert(usage_file_needs_export(file));
    usage_file_close(file);
}
END_TEST

START_TEST(a_failed_write_changes_nothing_and_the_next_one_works)
{
    struct usage_file *file = open_file(0);
    struct seen seen;

    ck_assert_int_eq(write_group(file, 3, 0), QH_OK);
    test_remove_dir(folder);
    for (unsigned i = 0; i < 100 && usage_file_head(file)->last < 3 + 60; i++) {
        /* The open file still works, but a new file cannot be created. */
        if (write_group(file, 60, 8000) != QH_OK) {
            break;
        }
    }
    usage_file_close(file);
    file = open_file(0);
    ck_assert_int_eq(write_group(file, 2, 0), QH_OK);
    seen = read_all((struct usage_range){0});
    ck_assert_uint_eq(seen.count, 2);
    usage_file_close(file);
}
END_TEST

START_TEST(a_full_disk_has_its_last_room_for_uses_and_not_for_zeroes)
{
    struct usage_file *file = open_file(0);
    struct rlimit limit;
    char path[400];

    (void)signal(SIGXFSZ, SIG_IGN);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = 100000;
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(write_group(file, 3, 0), QH_OK);
        newest(path);
        ck_assert_int_lt(size_of(path), 1000);
    }
    usage_file_close(file);
    ck_assert_uint_eq(read_all((struct usage_range){0}).count, 6);
}
END_TEST

START_TEST(a_group_is_checked_before_it_is_read)
{
    uint8_t plain[64] = {1};
    struct usage_group group;

    ck_assert_int_eq(usage_group_read((struct bytes){plain, 20}, &group), QH_EMALFORMED);
    ck_assert_int_eq(usage_group_read((struct bytes){plain, 41}, &group), QH_EMALFORMED);
    plain[41] = 19; /* bytes of the first event */
    ck_assert_int_eq(usage_group_read((struct bytes){plain, 64}, &group), QH_OK);
    ck_assert_uint_eq(group.count, 1);
    plain[41] = 20;
    ck_assert_int_eq(usage_group_read((struct bytes){plain, 64}, &group), QH_EMALFORMED);
    plain[0] = 2;
    ck_assert_int_eq(usage_group_read((struct bytes){plain, 64}, &group), QH_EVERSION);
}
END_TEST

static Suite *make_suite(void)
{
    Suite *suite = suite_create("uses_file");
    TCase *tcase = tcase_create("uses_file");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, written_groups_survive_a_restart);
    tcase_add_test(tcase, a_crash_at_any_byte_of_a_write_leaves_what_was_before);
    tcase_add_test(tcase, a_crash_in_the_middle_of_zeroes_cuts_only_what_was_written);
    tcase_add_test(tcase, a_crash_in_the_first_write_leaves_nothing);
    tcase_add_test(tcase, a_group_that_was_changed_is_missing);
    tcase_add_test(tcase, another_key_opens_nothing_and_destroys_nothing);
    tcase_add_test(tcase, the_oldest_files_go_when_there_is_too_much);
    tcase_add_test(tcase, the_warning_comes_before_an_unexported_use_is_dropped);
    tcase_add_test(tcase, a_failed_write_changes_nothing_and_the_next_one_works);
    tcase_add_test(tcase, a_full_disk_has_its_last_room_for_uses_and_not_for_zeroes);
    tcase_add_test(tcase, a_group_is_checked_before_it_is_read);
    suite_add_tcase(suite, tcase);
    return suite;
}

TEST_MAIN()
{
    return test_main(make_suite());
}
