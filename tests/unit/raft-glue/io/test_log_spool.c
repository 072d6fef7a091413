/* Tests the spool over the real raft_uv and real files. Writes fail by RLIMIT_FSIZE. */
#include "raft-glue/io/log_spool.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "raft-glue/io/io.h"
#include "raft-glue/io/reader.h"
#include "store/store.h"
#include "tests/lib/test.h"

#define PATIENCE_MS 60000u
#define ENTRY_SIZE 8192u /* Eight entries need a second segment. */
#define ENTRIES_MAX 256u
#define ROUNDS 12u

static struct {
    char dir[256];
    uv_loop_t loop;
    struct link link;
    struct log_spool spool;
    struct raft_io *io;
    rlim_t size_max; /* of a file, while the product runs */
    /* The model. Each entry is filled with its own byte. */
    struct raft_entry entries[ENTRIES_MAX + 1]; /* by index */
    uint8_t data[ENTRIES_MAX + 1][ENTRY_SIZE];
    struct raft_io_append requests[ENTRIES_MAX + 1];
    raft_index last, acknowledged;
    uint8_t fill;
    bool disordered;
    /* What the spool has done. */
    unsigned failures, postponed, sent, received, ticks, inner_appends, puts;
    int put_status;
    bool closed;
    int (*real_append)(struct raft_io *io, struct raft_io_append *request,
                       const struct raft_entry entries[], unsigned n, raft_io_append_cb cb);
    raft_io_append_cb inner_cb;
    bool lies; /* The next append reaches the disk, and is reported as failed. */
    struct raft_io_snapshot_put put;
    struct raft_snapshot snapshot;
    struct raft_buffer snapshot_data;
} world;

/* Check writes to a file at each assertion, so the limit only holds between them. */
static void limit(bool on)
{
    const struct rlimit size = {on ? world.size_max : RLIM_INFINITY, RLIM_INFINITY};

    (void)setrlimit(RLIMIT_FSIZE, &size);
}

static void on_failed(void *data, const char *operation, int status, const char *detail)
{
    (void)data;
    (void)operation;
    (void)status;
    (void)detail;
    world.failures++;
}

static void on_postponed(void *data, int status, const char *detail)
{
    (void)data;
    (void)status;
    (void)detail;
    world.postponed++;
}

static bool may_close(void *data)
{
    return !link_is_truncating(data);
}

static int renew(void *data)
{
    return link_renew(data);
}

static int read_log(void *data, struct log_spool_log *ret_log)
{
    (void)data;
    return reader_load(world.dir, ret_log) == QH_OK ? 0 : RAFT_IOERR;
}

static void on_tick(struct raft_io *io)
{
    (void)io;
    world.ticks++;
}

static void on_recv(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    (void)message;
    world.received++;
}

static int count_send(struct raft_io *io, struct raft_io_send *request,
                      const struct raft_message *message, raft_io_send_cb cb)
{
    (void)io;
    (void)request;
    (void)message;
    (void)cb;
    world.sent++;
    return 0;
}

static void inner_appended(struct raft_io_append *request, int status)
{
    bool lies = world.lies;

    world.lies = false;
    world.inner_cb(request, lies ? RAFT_IOERR : status);
}

static int count_append(struct raft_io *io, struct raft_io_append *request,
                        const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    world.inner_appends++;
    world.inner_cb = cb;
    return world.real_append(io, request, entries, n, inner_appended);
}

static void on_appended(struct raft_io_append *request, int status)
{
    world.acknowledged++;
    world.disordered |= status != 0 || request != &world.requests[world.acknowledged];
}

static void on_put(struct raft_io_snapshot_put *request, int status)
{
    (void)request;
    world.puts++;
    world.put_status = status;
}

static void on_closed(struct raft_io *io)
{
    (void)io;
    world.closed = true;
}

static bool is_closed(void)
{
    return world.spool.state == LOG_SPOOL_CLOSED;
}

static bool is_written(void)
{
    return world.acknowledged == world.last;
}

static bool is_written_or_closed(void)
{
    return is_closed() || (is_written() && world.spool.state == LOG_SPOOL_OPEN);
}

static bool is_put(void)
{
    return world.puts > 0;
}

static bool has_ticked(void)
{
    return world.ticks > 0;
}

static bool has_ended(void)
{
    return world.closed;
}

static void run_until(bool (*condition)(void))
{
    uint64_t end_ms = clock_monotonic_ms() + PATIENCE_MS;

    limit(true);
    while (!condition() && clock_monotonic_ms() < end_ms) {
        (void)uv_run(&world.loop, UV_RUN_NOWAIT);
        log_spool_tick(&world.spool);
        (void)usleep(200);
    }
    limit(false);
    ck_assert(condition());
}

static void open_link(void)
{
    ck_assert_int_eq(link_init(&world.link, &world.loop, world.dir, LINK_SEGMENT_SIZE_MIN), QH_OK);
    world.link.io.send = count_send;
    world.real_append = world.link.io.append;
    world.link.io.append = count_append;
}

static void start(bool writable, struct log_spool_log *ret_log)
{
    const struct log_spool_ops ops = {&world.link, on_failed, on_postponed,
                                      may_close,   renew,     read_log};

    log_spool_init(&world.spool, &world.link.io, ops, writable);
    world.io = &world.spool.io;
    ck_assert_int_eq(world.io->init(world.io, 1, "alpha"), 0);
    ck_assert_int_eq(world.io->load(world.io, &ret_log->term, &ret_log->vote, &ret_log->snapshot,
                                    &ret_log->start_index, &ret_log->entries, &ret_log->count),
                     0);
    ck_assert_int_eq(world.io->start(world.io, 1, on_tick, on_recv), 0);
}

static void stop(void)
{
    world.closed = false;
    world.io->close(world.io, on_closed);
    run_until(has_ended);
    link_close(&world.link);
    (void)uv_run(&world.loop, UV_RUN_DEFAULT);
}

static void make_snapshot(void)
{
    struct store_snapshot encoded;
    struct store_view *view;
    struct store *store;
    uint8_t *base;

    ck_assert_int_eq(store_new(&store), QH_OK);
    ck_assert_int_eq(store_freeze(store, &view), QH_OK);
    ck_assert_int_eq(store_snapshot_encode(view, &encoded), QH_OK);
    base = world.data[0];
    for (unsigned i = 0; i < encoded.piece_count; i++) {
        memcpy(base + world.snapshot_data.len, encoded.pieces[i].base, encoded.pieces[i].size);
        world.snapshot_data.len += encoded.pieces[i].size;
    }
    world.snapshot_data.base = base;
    world.snapshot.bufs = &world.snapshot_data;
    world.snapshot.n_bufs = 1;
    world.snapshot.term = 1;
    world.snapshot.configuration_index = 1;
    store_snapshot_close(&encoded);
    store_view_release(view);
    store_free(store);
}

static void setup(void)
{
    struct raft_configuration *configuration = &world.snapshot.configuration;
    struct log_spool_log log;

    memset(&world, 0, sizeof world);
    (void)signal(SIGXFSZ, SIG_IGN);
    log_set_level(LOG_LEVEL_ERROR);
    world.size_max = RLIM_INFINITY;
    world.last = world.acknowledged = 1;
    test_make_dir(world.dir, sizeof world.dir);
    make_snapshot();
    ck_assert_int_eq(uv_loop_init(&world.loop), 0);
    open_link();
    ck_assert_int_eq(raft_configuration_add(configuration, 1, "alpha", RAFT_VOTER), 0);
    ck_assert_int_eq(raft_configuration_add(configuration, 2, "beta", RAFT_STANDBY), 0);
    ck_assert_int_eq(world.link.io.init(&world.link.io, 1, "alpha"), 0);
    ck_assert_int_eq(world.link.io.bootstrap(&world.link.io, configuration), 0);
    world.link.io.close(&world.link.io, on_closed);
    (void)uv_run(&world.loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(link_renew(&world.link), 0);
    start(true, &log);
    log_spool_log_close(&log);
}

static void teardown(void)
{
    stop();
    raft_configuration_close(&world.snapshot.configuration);
    ck_assert_int_eq(uv_loop_close(&world.loop), 0);
    test_remove_dir(world.dir);
}

static void append(unsigned count)
{
    int status = 0;

    ck_assert_uint_le(world.last + count, ENTRIES_MAX);
    limit(true);
    for (unsigned i = 0; i < count; i++) {
        raft_index index = ++world.last;

        memset(world.data[index], ++world.fill, ENTRY_SIZE);
        world.entries[index] = (struct raft_entry){
            .term = 1, .type = RAFT_COMMAND, .buf = {world.data[index], ENTRY_SIZE}};
        status |= world.io->append(world.io, &world.requests[index], &world.entries[index], 1,
                                   on_appended);
    }
    limit(false);
    ck_assert_int_eq(status, 0);
}

static void repair(void)
{
    world.size_max = RLIM_INFINITY;
    ck_assert_int_eq(log_spool_reopen(&world.spool), QH_OK);
    run_until(is_written);
}

static void assert_log(const struct log_spool_log *log)
{
    ck_assert_uint_eq(log->start_index + log->count - 1, world.last);
    for (size_t i = log->start_index == 1 ? 1 : 0; i < log->count; i++) {
        ck_assert_uint_eq(log->entries[i].buf.len, ENTRY_SIZE);
        ck_assert_mem_eq(log->entries[i].buf.base, world.data[log->start_index + i], ENTRY_SIZE);
    }
}

/* A start that cannot write and an ordinary one must both find the model's log. */
static void assert_disk(void)
{
    ck_assert(!world.disordered);
    for (unsigned writable = 0; writable < 2; writable++) {
        struct log_spool_log log;

        stop();
        open_link();
        start(writable == 1, &log);
        assert_log(&log);
        log_spool_log_close(&log);
    }
}

START_TEST(entries_that_wait_for_a_write_are_written_together)
{
    append(5);
    run_until(is_written);
    ck_assert_uint_eq(world.inner_appends, 2);
    assert_disk();
}
END_TEST

/* The limit hits the first segment's allocation, a write as a whole, or the middle of a write. */
START_TEST(a_failed_write_is_held_with_all_later_ones_and_repeated)
{
    static const rlim_t sizes[] = {4096, 4096, 3 * ENTRY_SIZE};
    raft_index before;

    append(_i == 0 ? 0 : 2);
    run_until(is_written);
    before = world.last;
    world.size_max = sizes[_i];
    append(20);
    run_until(is_closed);
    append(1);
    ck_assert_uint_eq(world.failures, 1);
    ck_assert_uint_eq(world.acknowledged, before);
    repair();
    assert_disk();
}
END_TEST

START_TEST(a_failed_write_that_has_reached_the_disk_is_not_trusted)
{
    append(2);
    run_until(is_written);
    world.lies = true;
    append(1);
    run_until(is_closed);
    ck_assert_uint_eq(world.acknowledged, 3);
    memset(world.data[4], 0xee, ENTRY_SIZE); /* shows that the entry is written again */
    repair();
    assert_disk();
}
END_TEST

START_TEST(a_disk_that_has_lost_acknowledged_entries_stays_closed)
{
    char path[320], aside[320];

    append(2);
    run_until(is_written);
    log_spool_fail(&world.spool, "another file", RAFT_IOERR, "");
    run_until(is_closed);
    (void)snprintf(path, sizeof path, "%s/%016u-%016u", world.dir, 2, 3);
    (void)snprintf(aside, sizeof aside, "%s/aside", world.dir);
    ck_assert_int_eq(rename(path, aside), 0);
    ck_assert_int_eq(log_spool_reopen(&world.spool), QH_EROLLEDBACK);
    ck_assert_int_ne(world.spool.state, LOG_SPOOL_OPEN);
    run_until(is_closed);
    ck_assert_int_eq(rename(aside, path), 0);
    repair();
    assert_disk();
}
END_TEST

static bool passes_messages(void)
{
    struct raft_message message = {.type = RAFT_IO_TIMEOUT_NOW};
    struct raft_io_send request;
    unsigned sent = world.sent, received = world.received;

    (void)world.io->send(world.io, &request, &message, NULL);
    world.link.recv_cb(&world.link.io, &message);
    ck_assert_uint_eq(world.sent - sent, world.received - received);
    return world.sent > sent;
}

START_TEST(no_message_passes_until_the_vote_is_on_the_disk)
{
    struct log_spool_log log;
    int status;

    ck_assert(passes_messages());
    world.size_max = 0;
    limit(true);
    status = world.io->set_term(world.io, 5);
    status |= world.io->set_vote(world.io, 2);
    limit(false);
    ck_assert_int_eq(status, 0);
    ck_assert_uint_eq(world.spool.stored_term, 1);
    ck_assert(!passes_messages());
    run_until(is_closed);
    world.ticks = 0;
    run_until(has_ticked);
    repair();
    ck_assert(passes_messages());
    ck_assert_int_eq(reader_load(world.dir, &log), QH_OK);
    ck_assert_uint_eq(log.term, 5);
    ck_assert_uint_eq(log.vote, 2);
    log_spool_log_close(&log);
}
END_TEST

static void put(unsigned trailing, raft_index index)
{
    int status;

    world.puts = 0;
    world.snapshot.index = index;
    limit(true);
    status = world.io->snapshot_put(world.io, trailing, &world.put, &world.snapshot, on_put);
    limit(false);
    ck_assert_int_eq(status, 0);
}

START_TEST(an_own_snapshot_that_fails_is_declined_and_the_log_stays)
{
    append(3);
    run_until(is_written);
    world.size_max = 16;
    put(1, 3);
    run_until(is_put);
    ck_assert_int_eq(world.put_status, RAFT_BUSY);
    ck_assert_uint_eq(world.postponed, 1);
    run_until(is_closed);
    ck_assert_int_eq(world.io->snapshot_put(world.io, 1, &world.put, &world.snapshot, on_put),
                     RAFT_BUSY);
    repair();
    put(1, 3);
    run_until(is_put);
    ck_assert_int_eq(world.put_status, 0);
    assert_disk();
}
END_TEST

START_TEST(a_snapshot_from_the_leader_is_held_and_can_be_read_without_writing)
{
    struct log_spool_log log;

    append(3);
    run_until(is_written);
    world.size_max = 16;
    put(0, 40);
    run_until(is_closed);
    ck_assert_uint_eq(world.puts, 0);
    ck_assert_uint_eq(log_spool_install_size(&world.spool), world.snapshot_data.len);
    repair();
    run_until(is_put);
    ck_assert_int_eq(world.put_status, 0);
    world.last = world.acknowledged = 40;
    append(2);
    run_until(is_written);
    assert_disk();
    ck_assert_int_eq(reader_load(world.dir, &log), QH_OK);
    ck_assert_uint_eq(log.snapshot->index, 40);
    ck_assert_uint_eq(log.snapshot->configuration.n, 2);
    ck_assert_str_eq(log.snapshot->configuration.servers[1].address, "beta");
    ck_assert_int_eq(log.snapshot->configuration.servers[1].role, RAFT_STANDBY);
    ck_assert_mem_eq(log.snapshot->bufs[0].base, world.data[0], world.snapshot_data.len);
    log_spool_log_close(&log);
}
END_TEST

START_TEST(drawn_failures_and_truncations_lose_nothing)
{
    unsigned seed = 1u + (unsigned)_i;

    for (unsigned round = 0; round < ROUNDS; round++) {
        unsigned draw = (unsigned)rand_r(&seed);

        if (draw % 3 == 0 && world.last > 4) {
            world.last = world.acknowledged = world.last - 3;
            ck_assert_int_eq(world.io->truncate(world.io, world.last + 1), 0);
            append(1);
            run_until(is_written);
        }
        world.size_max = draw / 3 % 3 == 0 ? RLIM_INFINITY : draw / 9 % LINK_SEGMENT_SIZE_MIN;
        append(1 + (unsigned)rand_r(&seed) % 12);
        run_until(is_written_or_closed);
        if (is_closed()) {
            repair();
        }
        world.size_max = RLIM_INFINITY;
    }
    ck_assert_uint_gt(world.failures, 0);
    assert_disk();
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("log_spool");
    TCase *tcase = tcase_create("spool");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 180);
    tcase_add_test(tcase, entries_that_wait_for_a_write_are_written_together);
    tcase_add_loop_test(tcase, a_failed_write_is_held_with_all_later_ones_and_repeated, 0, 3);
    tcase_add_test(tcase, a_failed_write_that_has_reached_the_disk_is_not_trusted);
    tcase_add_test(tcase, a_disk_that_has_lost_acknowledged_entries_stays_closed);
    tcase_add_test(tcase, no_message_passes_until_the_vote_is_on_the_disk);
    tcase_add_test(tcase, an_own_snapshot_that_fails_is_declined_and_the_log_stays);
    tcase_add_test(tcase, a_snapshot_from_the_leader_is_held_and_can_be_read_without_writing);
    tcase_add_loop_test(tcase, drawn_failures_and_truncations_lose_nothing, 0, 4);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
