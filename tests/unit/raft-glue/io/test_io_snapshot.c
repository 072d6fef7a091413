/* Tests a node's own snapshots on the real raft_uv. The log continues during a snapshot, and a
 * crash at any step loses no acknowledged entry. */
#include <dirent.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/folder.h"
#include "raft-glue/base/aside.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/disk/snapmeta.h"
#include "raft-glue/io/io.h"
#include "store/store.h"
#include "tests/lib/driver.h"
#include "tests/lib/test.h"

#define PATIENCE_MS 60000u
#define ENTRY_SIZE 4096u /* about fifteen in a segment */
#define RECORDS 1500u
#define VALUE_SIZE 1000u /* so that a snapshot has several pieces */
#define TRAILING 20u
#define CRASH_STATUS 9

static uv_loop_t loop;
static struct link server;
static char dir[128];
static char raft_dir[160];
static uint64_t next_index;
static unsigned begun_count, done_count;
static unsigned snapshots_done;
static int snapshot_status;

static void on_tick(struct raft_io *io)
{
    (void)io;
}

static void on_recv(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    (void)message;
}

/* Returns what libraft loads: the snapshot's index and the index of the last entry. Each entry
 * contains its own index, and must still be at that position. */
static void start_server(uint64_t *ret_snapshot_index, uint64_t *ret_last)
{
    struct raft_snapshot *snapshot;
    struct raft_entry *entries;
    raft_index first;
    raft_term term;
    raft_id vote;
    size_t count;

    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(link_init(&server, &loop, raft_dir, LINK_SEGMENT_SIZE_MIN), QH_OK);
    ck_assert_int_eq(server.io.init(&server.io, 1, "alpha"), 0);
    ck_assert_int_eq(server.io.load(&server.io, &term, &vote, &snapshot, &first, &entries, &count),
                     0);
    for (size_t i = 0; i < count; i++) {
        uint64_t index;

        memcpy(&index, entries[i].buf.base, sizeof index);
        ck_assert_uint_eq(index, first + i);
    }
    next_index = first + count;
    *ret_snapshot_index = snapshot != NULL ? snapshot->index : 0;
    *ret_last = next_index - 1;
    ck_assert_int_eq(server.io.set_term(&server.io, 1), 0);
    ck_assert_int_eq(server.io.start(&server.io, 1000, on_tick, on_recv), 0);
}

static void setup(void)
{
    heap_install(); /* libraft does not set its padding, which is then zero */
    test_make_dir(dir, sizeof dir);
    (void)snprintf(raft_dir, sizeof raft_dir, "%s/raft", dir);
    ck_assert_int_eq(mkdir(raft_dir, 0700), 0);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

/* Everything that libraft keeps until a callback is released by the end of the process. */
struct entry {
    struct raft_io_append request;
    struct raft_entry entry;
    uint64_t index;
    uint64_t content[ENTRY_SIZE / sizeof(uint64_t)];
};

static atomic_ullong *acknowledged;

static void on_appended(struct raft_io_append *request, int status)
{
    const struct entry *entry = request->data;

    ck_assert_int_eq(status, 0);
    atomic_store(acknowledged, entry->index);
    done_count++;
}

static void append(void)
{
    struct entry *entry = calloc(1, sizeof *entry);

    ck_assert_ptr_nonnull(entry);
    entry->index = next_index++;
    entry->content[0] = entry->index;
    entry->request.data = entry;
    entry->entry = (struct raft_entry){
        .term = 1, .type = RAFT_COMMAND, .buf = {.base = entry->content, .len = ENTRY_SIZE}};
    ck_assert_int_eq(server.io.append(&server.io, &entry->request, &entry->entry, 1, on_appended),
                     0);
    begun_count++;
}

static void run_until(const unsigned *count, unsigned wanted)
{
    uint64_t end_ms = clock_monotonic_ms() + PATIENCE_MS;

    while (*count < wanted && clock_monotonic_ms() < end_ms) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    ck_assert_uint_ge(*count, wanted);
}

static void append_many(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        append();
        run_until(&done_count, begun_count);
    }
}

static void on_put(struct raft_io_snapshot_put *request, int status)
{
    (void)request;
    snapshot_status = status;
    snapshots_done++;
}

static struct store_snapshot encoded;

static void encode_store(void)
{
    static const uint8_t value[VALUE_SIZE] = {1};
    struct store *store;
    struct store_view *view;

    ck_assert_int_eq(store_load_begin(RECORDS, &store), QH_OK);
    for (unsigned i = 0; i < RECORDS; i++) {
        char key[16];
        const struct store_record record = {.key = {(const uint8_t *)key, 8},
                                            .value = {value, sizeof value},
                                            .create_revision = i + 1,
                                            .mod_revision = i + 1};

        (void)snprintf(key, sizeof key, "k/%06u", i);
        ck_assert_int_eq(store_load_record(store, &record), QH_OK);
    }
    ck_assert_int_eq(store_freeze(store, &view), QH_OK);
    ck_assert_int_eq(store_snapshot_encode(view, &encoded), QH_OK);
}

static struct raft_snapshot *make_snapshot(uint64_t index)
{
    struct raft_snapshot *snapshot = calloc(1, sizeof *snapshot);

    ck_assert_ptr_nonnull(snapshot);
    snapshot->index = index;
    snapshot->term = 1;
    snapshot->configuration_index = 1;
    raft_configuration_init(&snapshot->configuration);
    ck_assert_int_eq(raft_configuration_add(&snapshot->configuration, 1, "alpha", RAFT_VOTER), 0);
    ck_assert_int_eq(raft_configuration_add(&snapshot->configuration, 1ull << 60, "b", RAFT_SPARE),
                     0);
    snapshot->bufs = calloc(encoded.piece_count, sizeof *snapshot->bufs);
    ck_assert_ptr_nonnull(snapshot->bufs);
    snapshot->n_bufs = encoded.piece_count;
    for (unsigned i = 0; i < encoded.piece_count; i++) {
        snapshot->bufs[i].base = (void *)(uintptr_t)encoded.pieces[i].base;
        snapshot->bufs[i].len = encoded.pieces[i].size;
    }
    return snapshot;
}

static void begin_snapshot(unsigned trailing)
{
    struct raft_io_snapshot_put *request = calloc(1, sizeof *request);

    ck_assert_ptr_nonnull(request);
    ck_assert_int_eq(server.io.snapshot_put(&server.io, trailing, request,
                                            make_snapshot(next_index - 1), on_put),
                     0);
}

static void init_shared(void)
{
    acknowledged =
        mmap(NULL, sizeof *acknowledged, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert_ptr_ne(acknowledged, MAP_FAILED);
}

/* The writer waits until the log has advanced. */
static uint64_t awaited;

static void rest_until_appended(void *data)
{
    (void)data;
    while (atomic_load(acknowledged) < awaited) {
        (void)usleep(100);
    }
}

START_TEST(the_log_goes_on_while_a_snapshot_is_written)
{
    struct datadir_summary summary;
    uint64_t snapshot_index;
    uint64_t last;

    init_shared();
    encode_store();
    start_server(&snapshot_index, &last);
    link_set_rest(&server, rest_until_appended, NULL);
    append_many(50);
    awaited = 100;
    begin_snapshot(TRAILING);
    append_many(50);
    run_until(&snapshots_done, 1);
    ck_assert_int_eq(snapshot_status, 0);
    ck_assert_int_eq(datadir_summarize(dir, &summary), QH_OK);
    ck_assert_uint_eq(summary.snapshot_index, 50);
    ck_assert_uint_gt(summary.first_index, 1);
    ck_assert_uint_le(summary.first_index, 50 - TRAILING + 1);
    ck_assert_uint_eq(summary.last_index, 100);
}
END_TEST

static unsigned aside_count;

void __real_aside_run(void *(*release)(void *data), void *data);
TEST_WRAPS(aside_run);
void __wrap_aside_run(void *(*release)(void *data), void *data)
{
    aside_count++;
    __real_aside_run(release, data);
}

static unsigned count_contexts(void)
{
    FILE *maps = fopen("/proc/self/maps", "re");
    unsigned count = 0;
    char line[512];

    ck_assert_ptr_nonnull(maps);
    while (fgets(line, sizeof line, maps) != NULL) {
        count += strstr(line, "/[aio]") != NULL;
    }
    (void)fclose(maps);
    return count;
}

START_TEST(the_loop_leaves_io_destroy_to_other_threads)
{
    uint64_t end_ms = clock_monotonic_ms() + PATIENCE_MS;
    uint64_t snapshot_index;
    uint64_t last;

    init_shared();
    start_server(&snapshot_index, &last);
    aside_count = 0;
    append_many(50);
    ck_assert_uint_ge(aside_count, 3); /* one for each full segment */
    while (count_contexts() > 1 && clock_monotonic_ms() < end_ms) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
        (void)usleep(1000);
    }
    ck_assert_uint_le(count_contexts(), 1);
}
END_TEST

static void read_meta(struct buffer *ret_meta)
{
    DIR *stream = opendir(raft_dir);
    const struct dirent *entry;
    bool found = false;

    while (!found && (entry = readdir(stream)) != NULL) {
        found = strstr(entry->d_name, ".meta") != NULL;
        if (found) {
            ck_assert_int_eq(folder_read_at(dirfd(stream), entry->d_name, 4096, ret_meta), QH_OK);
        }
    }
    (void)closedir(stream);
    ck_assert(found);
}

/* Compare with the file that raft_uv writes for a leader's snapshot. */
START_TEST(the_meta_file_is_the_one_that_libraft_writes)
{
    struct raft_snapshot *snapshot;
    struct buffer meta;
    uint64_t snapshot_index;
    uint64_t last;
    struct buffer found;

    init_shared();
    encode_store();
    start_server(&snapshot_index, &last);
    append_many(1);
    begin_snapshot(0);
    run_until(&snapshots_done, 1);
    ck_assert_int_eq(snapshot_status, 0);
    snapshot = make_snapshot(1);
    ck_assert_int_eq(snapmeta_encode(&snapshot->configuration, 1, &meta), QH_OK);
    read_meta(&found);
    ck_assert_uint_eq(found.size, meta.size);
    ck_assert_int_eq(memcmp(found.base, meta.base, found.size), 0);
    buffer_free(&found);
    buffer_free(&meta);
}
END_TEST

static unsigned steps_left;

static void die_at_step(void *data)
{
    (void)data;
    if (steps_left-- == 0) {
        _exit(CRASH_STATUS);
    }
}

/* Three snapshots, the last of which removes the first. */
static _Noreturn void run_and_die(unsigned step)
{
    uint64_t snapshot_index;
    uint64_t last;

    steps_left = step;
    start_server(&snapshot_index, &last);
    link_set_rest(&server, die_at_step, NULL);
    for (unsigned i = 0; i < 3; i++) {
        append_many(35);
        begin_snapshot(TRAILING);
        append_many(5);
        run_until(&snapshots_done, i + 1);
        ck_assert_int_eq(snapshot_status, 0);
    }
    _exit(0);
}

static int run_child(unsigned step)
{
    int status;
    pid_t pid = driver_fork();

    if (pid == 0) {
        run_and_die(step);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* This runs in its own process, because libraft cannot be closed. */
static void check_restart(void)
{
    uint64_t snapshot_index;
    uint64_t last;
    int status;
    pid_t pid = driver_fork();

    if (pid == 0) {
        start_server(&snapshot_index, &last);
        _exit(last < atomic_load(acknowledged) || snapshot_index > last);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

START_TEST(a_crash_at_any_step_loses_no_acknowledged_entry)
{
    unsigned step = 0;
    int status;

    init_shared();
    encode_store();
    do {
        struct datadir_summary summary;

        atomic_store(acknowledged, 0);
        status = run_child(step++);
        ck_assert(status == 0 || status == CRASH_STATUS);
        ck_assert_int_eq(datadir_check_summary(dir, true, &summary), QH_OK);
        ck_assert_uint_ge(summary.last_index, atomic_load(acknowledged));
        check_restart();
        test_remove_dir(dir);
        setup();
    } while (status != 0);
    ck_assert_uint_gt(step, 15);
}
END_TEST

/* libraft cannot be closed here, so LeakSanitizer would report all of its memory. */
static bool leaks;
__attribute__((visibility("default"))) int __lsan_is_turned_off(void);
int __lsan_is_turned_off(void)
{
    return leaks;
}

TEST_MAIN()
{
    Suite *suite = suite_create("link_snapshot");
    TCase *tcase = tcase_create("link_snapshot");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 240);
    tcase_add_test(tcase, the_log_goes_on_while_a_snapshot_is_written);
    tcase_add_test(tcase, the_loop_leaves_io_destroy_to_other_threads);
    tcase_add_test(tcase, the_meta_file_is_the_one_that_libraft_writes);
    tcase_add_test(tcase, a_crash_at_any_step_loses_no_acknowledged_entry);
    suite_add_tcase(suite, tcase);
    leaks = true;
    return test_main(suite);
}
