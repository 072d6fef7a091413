/* Tests the note of how far the log is applied. The newest intact note counts after any crash. */
#include "raft-glue/disk/applied_index.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/lib/test.h"

#define CONTENT_SIZE 88u /* of the sector; zeros come after it */

static char dir[128];
static uv_loop_t loop;
static struct applied_index applied_index;

static void disk_failed(void *data, enum qh_err err)
{
    (void)data;
    ck_abort_msg("%s", err_message(err));
}

static void open_again(void)
{
    for (unsigned i = 0; applied_index.loop != NULL && i < APPLIED_INDEX_FILE_COUNT; i++) {
        (void)close(applied_index.fds[i]);
    }
    applied_index_init(&applied_index, &loop, disk_failed, NULL);
    ck_assert_int_eq(applied_index_reopen(&applied_index, dir), QH_OK);
}

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    open_again();
}

static void teardown(void)
{
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    for (unsigned i = 0; i < APPLIED_INDEX_FILE_COUNT; i++) {
        (void)close(applied_index.fds[i]);
    }
    applied_index = (struct applied_index){0};
    test_remove_dir(dir);
}

static void note(uint64_t index)
{
    const struct applied_index_note content = {
        .raft_id = 11, .generation = 2, .index = index, .term = index + 100};

    applied_index_write(&applied_index, &content);
}

static uint64_t noted(void)
{
    struct applied_index_note content = {0};
    enum qh_err err = applied_index_read(dir, &content);

    if (err == QH_ENOTFOUND) {
        return 0;
    }
    ck_assert_int_eq(err, QH_OK);
    ck_assert_uint_eq(content.raft_id, 11);
    ck_assert_uint_eq(content.generation, 2);
    ck_assert_uint_eq(content.term, content.index + 100);
    return content.index;
}

/* Runs the sync that is due at time @now_ms. */
static void sync_due(uint64_t now_ms)
{
    applied_index_tick(&applied_index, now_ms);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
}

START_TEST(the_last_note_is_read_whichever_file_it_is_in)
{
    ck_assert_uint_eq(noted(), 0);
    for (uint64_t i = 1; i <= 6; i++) {
        note(i);
        ck_assert_uint_eq(noted(), i);
        sync_due(i * APPLIED_INDEX_SYNC_MS);
        ck_assert_uint_eq(noted(), i);
        note(i + 100); /* a lower one may follow: a snapshot replaced the log */
        ck_assert_uint_eq(noted(), i + 100);
        if (i % 2 == 0) {
            open_again();
            ck_assert_uint_eq(noted(), i + 100);
        }
    }
}
END_TEST

START_TEST(while_one_file_goes_to_the_disk_the_other_one_is_written)
{
    note(1);
    applied_index_tick(&applied_index, 0);
    ck_assert(applied_index.syncing);
    note(2);
    applied_index_tick(&applied_index, APPLIED_INDEX_SYNC_MS); /* one at a time */
    ck_assert_uint_eq(noted(), 2);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert(!applied_index.syncing);
    applied_index_tick(&applied_index, APPLIED_INDEX_SYNC_MS - 1);
    ck_assert(!applied_index.syncing);
    applied_index_tick(&applied_index, APPLIED_INDEX_SYNC_MS);
    ck_assert(applied_index.syncing);
}
END_TEST

/* Flips each bit of @name in turn, then truncates the file to various lengths. */
static void damage(const char *name, uint64_t expected)
{
    char path[160];
    uint8_t byte;
    int fd;

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    fd = open(path, O_RDWR);
    ck_assert_int_ge(fd, 0);
    for (unsigned bit = 0; bit < CONTENT_SIZE * 8; bit++) {
        uint8_t changed;

        ck_assert_int_eq(pread(fd, &byte, 1, (off_t)(bit / 8)), 1);
        changed = (uint8_t)(byte ^ 1u << bit % 8);
        ck_assert_int_eq(pwrite(fd, &changed, 1, (off_t)(bit / 8)), 1);
        ck_assert_uint_eq(noted(), expected);
        ck_assert_int_eq(pwrite(fd, &byte, 1, (off_t)(bit / 8)), 1);
    }
    for (int size = CONTENT_SIZE - 1; size >= 0; size--) {
        ck_assert_int_eq(ftruncate(fd, size), 0);
        ck_assert_uint_eq(noted(), expected);
    }
    (void)close(fd);
}

START_TEST(a_damaged_note_gives_way_to_the_one_before)
{
    unsigned newest;

    note(1);
    sync_due(0);
    newest = applied_index.current;
    note(2);
    damage(newest == 0 ? "certain1" : "certain2", 1);
    damage(newest == 0 ? "certain2" : "certain1", 0);
    open_again(); /* mends both */
    ck_assert_uint_eq(noted(), 0);
    note(3);
    ck_assert_uint_eq(noted(), 3);
}
END_TEST

START_TEST(a_removed_note_is_gone)
{
    note(1);
    sync_due(0);
    note(2);
    ck_assert_int_eq(applied_index_remove(dir), QH_OK);
    ck_assert_uint_eq(noted(), 0);
    ck_assert_int_eq(applied_index_remove(dir), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("certain");
    TCase *tcase = tcase_create("certain");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_last_note_is_read_whichever_file_it_is_in);
    tcase_add_test(tcase, while_one_file_goes_to_the_disk_the_other_one_is_written);
    tcase_add_test(tcase, a_damaged_note_gives_way_to_the_one_before);
    tcase_add_test(tcase, a_removed_note_is_gone);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
