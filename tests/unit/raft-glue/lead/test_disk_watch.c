/* Tests when a disk counts as stalled, and when its node withdraws and returns. The guard is real.
 * A stub replaces libraft's tick, and steps down like libraft. tests/sim has the real library. */
#include "raft-glue/lead/disk_watch.h"

#include <string.h>

#include "raft-glue/guard/guard_private.h"
#include "raft-glue/lead/withdrawal.h"
#include "tests/lib/test.h"
#include "tests/unit/raft-glue/lead/peers.h"

#define SERVERS_MAX 5u
#define TICK_MS 20u
#define LAST 7u /* the index of the last entry */

static struct {
    struct raft raft;
    struct raft_io inner;
    struct guard guard;
    struct disk_watch_writes writes;
    struct raft_server servers[SERVERS_MAX];
    struct raft_progress progress[SERVERS_MAX];
    bool leader_sends;
    raft_index leader_commit;
    raft_id heir;
    unsigned ticks, received;
    uint64_t now_ms;
} world;

static char address[] = "node";

static raft_time fake_time(struct raft_io *io)
{
    (void)io;
    return world.now_ms;
}

static int fake_send(struct raft_io *io, struct raft_io_send *request,
                     const struct raft_message *message, raft_io_send_cb cb)
{
    (void)io;
    ck_assert_int_eq(message->type, RAFT_IO_TIMEOUT_NOW);
    ck_assert_uint_eq(message->timeout_now.last_log_index, LAST);
    world.heir = message->server_id;
    cb(request, 0);
    return 0;
}

static void fake_tick(struct raft_io *io)
{
    (void)io;
    world.ticks++;
    if (world.raft.state == RAFT_LEADER && !world.progress[1].recent_recv &&
        world.now_ms - world.raft.election_timer_start >= world.raft.election_timeout) {
        world.raft.state = RAFT_FOLLOWER;
        memset(&world.raft.follower_state, 0, sizeof world.raft.follower_state);
    }
}

static void fake_recv(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    (void)message;
    world.received++;
}

static void fake_fatal(void *data, const char *why)
{
    (void)data;
    ck_abort_msg("fatal: %s", why);
}

static void receive_heartbeat(void)
{
    struct raft_message message = {
        .type = RAFT_IO_APPEND_ENTRIES, .server_id = 2, .server_address = address};

    message.append_entries.leader_commit = world.leader_commit;
    guard_recv(&world.inner, &message);
}

static void pass(unsigned ms)
{
    for (unsigned passed_ms = 0; passed_ms < ms; passed_ms += TICK_MS) {
        world.now_ms += TICK_MS;
        if (world.leader_sends) {
            receive_heartbeat();
        }
        disk_watch_tick(&peers.watch, &world.writes, world.now_ms);
        peers_step(world.now_ms);
    }
}

/* This node is server 1 of @count voters, and follows. */
static void begin(unsigned count)
{
    memset(&world, 0, sizeof world);
    world.now_ms = 1000;
    for (unsigned i = 0; i < count; i++) {
        world.servers[i] =
            (struct raft_server){.id = i + 1, .address = address, .role = RAFT_VOTER};
    }
    world.inner.time = fake_time;
    world.inner.send = fake_send;
    world.raft.id = 1;
    world.raft.state = RAFT_FOLLOWER;
    world.raft.current_term = 2;
    world.raft.configuration.servers = world.servers;
    world.raft.configuration.n = count;
    world.raft.election_timeout = 500;
    world.raft.heartbeat_timeout = 50;
    world.raft.log.offset = world.raft.log.snapshot.last_index = LAST;
    world.raft.log.snapshot.last_term = 2;
    world.raft.last_stored = LAST;
    guard_init(&world.guard, &world.inner, &world.raft, GUARD_RULES_ALL,
               (struct guard_callbacks){.fatal = fake_fatal});
    world.guard.tick_cb = fake_tick;
    world.guard.recv_cb = fake_recv;
    world.raft.io = &world.guard.io;
    world.leader_sends = true;
    peers_begin(&world.guard);
    pass(TICK_MS);
}

/* This node leads three voters, and all of them have stored @stored. */
static void begin_leading(raft_index stored)
{
    begin(3);
    world.leader_sends = false;
    world.raft.state = RAFT_LEADER;
    world.raft.leader_state.progress = world.progress;
    world.raft.last_stored = stored;
    world.guard.barrier_term = world.raft.current_term;
    world.guard.role.leader = 1;
    for (unsigned i = 0; i < 3; i++) {
        world.progress[i].match_index = stored;
        world.progress[i].recent_recv = true;
    }
}

/* A write of the log (0) or of another queue begins, and the watch sees it. */
static void begin_write(unsigned source)
{
    if (source == 0) {
        world.guard.writes_inflight = 1;
        world.guard.writes_finished++;
    } else {
        world.writes.oldest[source - 1] = world.now_ms;
    }
    pass(TICK_MS);
}

static void end_writes(void)
{
    world.guard.writes_inflight = 0;
    world.writes = (struct disk_watch_writes){0};
}

static void hang(void)
{
    begin_write(1 + DISK_WATCH_PROBE);
    pass(DISK_WATCH_LIMIT_MS);
}

/* ---- the disk ---- */

START_TEST(a_write_of_any_queue_stalls_the_disk_at_the_limit)
{
    begin(3);
    begin_write((unsigned)_i);
    pass(DISK_WATCH_LIMIT_MS - TICK_MS);
    ck_assert_uint_eq(peers.watch.stall_ms, 0);
    pass(TICK_MS);
    ck_assert_uint_eq(peers.watch.stall_ms, DISK_WATCH_LIMIT_MS);
    pass(4000);
    ck_assert_uint_eq(peers.watch.stall_ms, DISK_WATCH_LIMIT_MS + 4000);
}
END_TEST

START_TEST(a_wait_that_the_caller_measured_counts_too)
{
    begin(3);
    world.writes.other_ms = DISK_WATCH_LIMIT_MS - 1;
    pass(TICK_MS);
    ck_assert_uint_eq(peers.watch.stall_ms, 0);
    world.writes.other_ms++;
    pass(TICK_MS);
    ck_assert_uint_eq(peers.watch.stall_ms, DISK_WATCH_LIMIT_MS);
}
END_TEST

START_TEST(a_busy_disk_that_finishes_writes_is_not_stalled)
{
    begin(3);
    for (unsigned i = 0; i < 20; i++) {
        begin_write(0);
        pass(DISK_WATCH_LIMIT_MS - TICK_MS);
    }
    ck_assert_uint_eq(peers.watch.stall_ms, 0);
}
END_TEST

START_TEST(time_in_which_the_process_did_not_run_does_not_count)
{
    begin(3);
    begin_write(0);
    world.now_ms += 60000;
    pass(TICK_MS);
    ck_assert_uint_eq(peers.watch.log.ms, DISK_WATCH_STEP_MS_MAX);
    ck_assert_uint_eq(peers.watch.stall_ms, 0);
}
END_TEST

START_TEST(a_large_snapshot_gets_more_time)
{
    begin(3);
    world.guard.install_size = 10000 * DISK_WATCH_BYTES_PER_MS;
    begin_write(0);
    pass(DISK_WATCH_LIMIT_MS + 10000 - TICK_MS);
    ck_assert_uint_eq(peers.watch.stall_ms, 0);
    pass(TICK_MS);
    ck_assert_uint_gt(peers.watch.stall_ms, 0);
}
END_TEST

START_TEST(a_slow_disk_stays_stalled_until_its_writes_are_quick)
{
    begin(3);
    hang();
    for (unsigned i = 0; i < 10; i++) {
        begin_write(1 + DISK_WATCH_PROBE);
        pass(DISK_WATCH_LIMIT_MS / 2);
        ck_assert(world.guard.withdrawn);
    }
    end_writes();
    pass(DISK_WATCH_CALM_MS - TICK_MS);
    ck_assert(world.guard.withdrawn);
    pass(TICK_MS);
    ck_assert_uint_eq(peers.watch.stall_ms, 0);
    ck_assert(!world.guard.withdrawn);
}
END_TEST

/* ---- a follower ---- */

START_TEST(a_withdrawn_node_receives_nothing_and_stands_for_no_election)
{
    begin(3);
    hang();
    world.received = 0;
    pass(2 * LEAD_LEADERLESS_MS);
    guard_tick(&world.inner);
    ck_assert(!guard_campaign(&world.guard));
    ck_assert_uint_eq(world.received + world.ticks, 0);
    end_writes();
    pass(DISK_WATCH_CALM_MS + TICK_MS);
    ck_assert_uint_eq(world.received, 1);
}
END_TEST

START_TEST(a_single_node_and_a_node_of_a_pair_stay)
{
    begin((unsigned)_i);
    hang();
    ck_assert_uint_gt(peers.watch.stall_ms, 0);
    ck_assert(!world.guard.withdrawn);
}
END_TEST

START_TEST(a_node_that_cannot_write_withdraws_at_once_and_for_as_long)
{
    begin((unsigned)_i);
    world.writes.failed = true;
    pass(TICK_MS);
    ck_assert(world.guard.withdrawn);
    world.leader_sends = false;
    pass(2 * LEAD_LEADERLESS_MS);
    ck_assert(world.guard.withdrawn);
    ck_assert_uint_eq(peers.watch.stall_ms, 0);
    world.writes.failed = false;
    pass(TICK_MS);
    ck_assert(!world.guard.withdrawn);
}
END_TEST

START_TEST(a_node_returns_while_the_sound_voters_are_no_majority)
{
    begin(5);
    peers.servers[5].says.condition.disk_wait_ms = true;
    hang();
    ck_assert(world.guard.withdrawn);
    peers.servers[4].says.condition.disk_wait_ms = true;
    pass(TICK_MS);
    ck_assert(!world.guard.withdrawn);
    peers.servers[4].says.condition.disk_wait_ms = false;
    pass(TICK_MS);
    ck_assert(world.guard.withdrawn);
}
END_TEST

START_TEST(a_node_stays_if_no_other_may_lead_or_vote)
{
    begin(3);
    peers.servers[2].witness = peers.servers[3].witness = true;
    hang();
    ck_assert(!world.guard.withdrawn);
    begin(3);
    world.servers[2].role = RAFT_SPARE;
    hang();
    ck_assert(!world.guard.withdrawn);
}
END_TEST

START_TEST(a_node_returns_if_the_others_find_no_leader)
{
    begin(3);
    hang();
    world.leader_sends = false;
    pass(LEAD_LEADERLESS_MS - TICK_MS);
    ck_assert(world.guard.withdrawn);
    pass(TICK_MS);
    ck_assert(!world.guard.withdrawn);
}
END_TEST

START_TEST(a_follower_withdraws_once_the_others_have_committed_without_it)
{
    begin(3);
    world.raft.follower_state.current_leader.id = 2;
    hang();
    ck_assert(!world.guard.withdrawn);
    world.leader_commit = LAST + 1;
    pass(DISK_WATCH_AHEAD_MS);
    ck_assert(world.guard.withdrawn);
    ck_assert_uint_eq(world.guard.role.leader, 0);
}
END_TEST

/* ---- a leader ---- */

START_TEST(a_leader_stays_if_the_other_disks_only_recover_a_moment_earlier)
{
    begin_leading(LAST);
    peers.servers[2].says.condition.disk_wait_ms = peers.servers[3].says.condition.disk_wait_ms =
        true;
    hang();
    pass(DISK_WATCH_REPORTED_MS);
    end_writes();
    peers.servers[2].says.condition.disk_wait_ms = peers.servers[3].says.condition.disk_wait_ms =
        false;
    pass(DISK_WATCH_CALM_MS);
    ck_assert_int_eq(world.raft.state, RAFT_LEADER);
}
END_TEST

START_TEST(a_leader_hands_over_early_if_a_majority_is_ahead)
{
    begin_leading(LAST - 1);
    peers.servers[2].witness = true;
    begin_write(0);
    world.progress[1].match_index = world.progress[2].match_index = LAST;
    pass(DISK_WATCH_AHEAD_MS - TICK_MS);
    ck_assert_uint_eq(world.heir, 0);
    pass(TICK_MS);
    ck_assert_uint_eq(world.heir, 3);
    ck_assert_int_eq(world.raft.state, RAFT_FOLLOWER);
    ck_assert(world.guard.withdrawn);
}
END_TEST

START_TEST(the_heir_of_a_stalled_leader_need_not_have_confirmed_the_last_entry)
{
    begin_leading(LAST - 1);
    hang();
    pass(DISK_WATCH_REPORTED_MS);
    ck_assert_uint_eq(world.heir, 0);
    world.progress[2].state = PROGRESS_PIPELINE;
    world.progress[2].next_index = LAST + 1;
    pass(TICK_MS);
    ck_assert(world.heir == 3 && peers.reason == LEAD_REASON_STALLED);
}
END_TEST

START_TEST(a_leader_stays_if_the_others_are_hardly_faster)
{
    begin_leading(LAST - 1);
    begin_write(0);
    pass(DISK_WATCH_LIMIT_MS - TICK_MS);
    world.progress[1].match_index = world.progress[2].match_index = LAST;
    pass(DISK_WATCH_AHEAD_MS - TICK_MS);
    ck_assert_int_eq(world.raft.state, RAFT_LEADER);
    pass(TICK_MS);
    ck_assert_uint_eq(world.heir, 2);
}
END_TEST

START_TEST(an_idle_leader_first_waits_for_the_reports_of_the_others)
{
    begin_leading(LAST);
    hang();
    pass(DISK_WATCH_REPORTED_MS - 2 * TICK_MS);
    ck_assert_int_eq(world.raft.state, RAFT_LEADER);
    peers.servers[3].says.condition.disk_wait_ms = _i == 1;
    pass(TICK_MS);
    ck_assert_uint_eq(world.heir, _i == 1 ? 0 : 2);
    ck_assert_int_eq(world.raft.state, _i == 1 ? RAFT_LEADER : RAFT_FOLLOWER);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("disk_watch");
    TCase *tcase = tcase_create("disk_watch");

    tcase_add_loop_test(tcase, a_write_of_any_queue_stalls_the_disk_at_the_limit, 0,
                        1 + DISK_WATCH_QUEUES);
    tcase_add_test(tcase, a_wait_that_the_caller_measured_counts_too);
    tcase_add_test(tcase, a_busy_disk_that_finishes_writes_is_not_stalled);
    tcase_add_test(tcase, time_in_which_the_process_did_not_run_does_not_count);
    tcase_add_test(tcase, a_large_snapshot_gets_more_time);
    tcase_add_test(tcase, a_slow_disk_stays_stalled_until_its_writes_are_quick);
    tcase_add_test(tcase, a_withdrawn_node_receives_nothing_and_stands_for_no_election);
    tcase_add_loop_test(tcase, a_single_node_and_a_node_of_a_pair_stay, 1, 3);
    tcase_add_loop_test(tcase, a_node_that_cannot_write_withdraws_at_once_and_for_as_long, 2, 5);
    tcase_add_test(tcase, a_node_returns_while_the_sound_voters_are_no_majority);
    tcase_add_test(tcase, a_node_stays_if_no_other_may_lead_or_vote);
    tcase_add_test(tcase, a_node_returns_if_the_others_find_no_leader);
    tcase_add_test(tcase, a_leader_hands_over_early_if_a_majority_is_ahead);
    tcase_add_test(tcase, a_leader_stays_if_the_others_are_hardly_faster);
    tcase_add_loop_test(tcase, an_idle_leader_first_waits_for_the_reports_of_the_others, 0, 2);
    tcase_add_test(tcase, a_follower_withdraws_once_the_others_have_committed_without_it);
    tcase_add_test(tcase, a_leader_stays_if_the_other_disks_only_recover_a_moment_earlier);
    tcase_add_test(tcase, the_heir_of_a_stalled_leader_need_not_have_confirmed_the_last_entry);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
