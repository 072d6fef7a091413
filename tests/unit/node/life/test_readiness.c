/* Tests when a node that has just started calls itself ready, and when it reports lost
 * changes. */
#include "node/life/readiness.h"

#include "config/node_config.h"
#include "node/control/control_private.h"
#include "node/control/wait.h"
#include "node/life/liveness.h"
#include "node/life/probes.h"
#include "tests/lib/test.h"

#define LOG_END 50u

static struct replica_status status;
static struct replica_lag lag;
static bool progress;
static struct node_config config;
static struct control control;
static struct node node = {.config = &config, .control = &control};

TEST_WRAPS(replica_status);
void __wrap_replica_status(const struct replica *replica, struct replica_status *ret_status)
{
    (void)replica;
    *ret_status = status;
}

TEST_WRAPS(replica_own_status);
void __wrap_replica_own_status(const struct replica *replica, struct replica_status *ret_status)
{
    __wrap_replica_status(replica, ret_status);
    ret_status->peer_count = 0;
}

TEST_WRAPS(replica_lag);
struct replica_lag __wrap_replica_lag(const struct replica *replica)
{
    (void)replica;
    return lag;
}

TEST_WRAPS(replica_makes_progress);
bool __wrap_replica_makes_progress(const struct replica *replica, uint64_t id)
{
    (void)replica;
    return progress && id == status.id;
}

TEST_WRAPS(control_wait_begin_barrier);
uint64_t __wrap_control_wait_begin_barrier(struct control *waiting)
{
    return ++waiting->barrier_wanted;
}

/* The node has loaded a snapshot, knows a leader, and has more entries in its log. */
static void setup(void)
{
    status = (struct replica_status){
        .leader = 2, .revision = 10, .applied_index = 20, .last_index = LOG_END};
    lag = (struct replica_lag){0};
    progress = false;
    control = (struct control){
        .node = &node,
        .state = CONTROL_STARTED,
        .log_end = LOG_END,
        /* Both are only compared with NULL. */
        .replica = (struct replica *)&status,
        .keyring = (struct keyring *)&status,
    };
}

static bool is_ready(void)
{
    readiness_publish(&control);
    return atomic_load(&node.readiness) == QUADHSM__READINESS__READINESS_READY;
}

static const char *probed(void)
{
    readiness_publish(&control);
    readiness_tell_probes(&control, 1);
    return probes_readiness(&node, 1);
}

START_TEST(probes_wait_for_a_role_and_for_the_first_commit_of_a_leader)
{
    status.reapplied = true;
    ck_assert_str_eq(probed(), "nonmember");
    status.peer_count = 1;
    status.peers[0].id = status.id = 1;
    status.peers[0].standby = true;
    ck_assert_str_eq(probed(), "starting");
    lag.leader_commit = status.applied_index + 1;
    ck_assert_str_eq(probed(), "starting");
    lag.leader_commit++;
    status.applied_index++;
    ck_assert_str_eq(probed(), "ready");
    ck_assert_str_eq(probes_readiness(&node, LIVENESS_STUCK_MS), "ready");
    ck_assert_str_eq(probes_readiness(&node, LIVENESS_STUCK_MS + 1), "stuck");
    lag.behind = true;
    ck_assert_str_eq(probed(), "starting");
    control.left_out = true;
    ck_assert_str_eq(probed(), "stale");
}
END_TEST

static const char *probed_strictly(uint64_t now_ms)
{
    readiness_publish(&control);
    readiness_tell_probes(&control, now_ms);
    return probes_strict_readiness(&node, now_ms);
}

START_TEST(the_strict_probe_needs_progress_and_outlasts_an_election_but_no_stall)
{
    status.reapplied = control.caught_up = true;
    status.peer_count = 1;
    status.peers[0].id = status.id = 1;
    status.peers[0].voter = true;
    ck_assert_str_eq(probed_strictly(1), "noprogress");
    ck_assert_str_eq(probed(), "ready");
    progress = true;
    ck_assert_str_eq(probed_strictly(1), "ready");
    progress = false;
    status.disk_wait_ms = REPLICA_DISK_LIMIT_MS;
    ck_assert_str_eq(probed_strictly(2), "stalled");
    status.disk_wait_ms = 0;
    atomic_store(&node.control_blocked, true);
    ck_assert_str_eq(probed_strictly(3), "stalled");
    atomic_store(&node.control_blocked, false);
    ck_assert_str_eq(probed_strictly(READINESS_GAP_MS), "ready");
    ck_assert_str_eq(probed_strictly(READINESS_GAP_MS + 1), "noprogress");
}
END_TEST

START_TEST(a_node_that_starts_on_a_full_disk_fails_only_the_strict_probe)
{
    status.reapplied = true;
    status.peer_count = 1;
    status.peers[0].id = status.id = 1;
    status.peers[0].voter = true;
    ck_assert_str_eq(probed(), "starting");
    atomic_store(&control.reserve.own_fault, DISK_FAULT_FULL);
    ck_assert_str_eq(probed(), "ready");
    ck_assert_str_eq(probed_strictly(1), "noprogress");
}
END_TEST

START_TEST(a_node_that_applied_again_what_it_had_applied_is_ready_at_once)
{
    status.reapplied = true;
    ck_assert(is_ready());
}
END_TEST

START_TEST(a_node_that_does_not_know_what_it_had_applied_first_reads_its_whole_log)
{
    ck_assert(!is_ready());
    status.applied_index = LOG_END - 1;
    ck_assert(!is_ready());
    status.applied_index = LOG_END;
    ck_assert(is_ready());
}
END_TEST

START_TEST(without_a_leader_such_a_node_serves_its_snapshot_until_there_is_one)
{
    status.leader = 0;
    ck_assert(is_ready());
    status.leader = 2;
    ck_assert(!is_ready());
}
END_TEST

START_TEST(a_node_that_is_behind_is_not_ready_and_serves_unless_it_joins_a_leader)
{
    lag.behind = true;
    ck_assert(!is_ready());
    ck_assert(!atomic_load(&node.serves_behind));
    status.reapplied = true;
    ck_assert(!is_ready());
    ck_assert(atomic_load(&node.serves_behind));
    lag.joining = true;
    atomic_store(&node.has_leader, false);
    ck_assert(!is_ready());
    ck_assert(atomic_load(&node.serves_behind));
    atomic_store(&node.has_leader, true);
    ck_assert(!is_ready());
    ck_assert(!atomic_load(&node.serves_behind));
    lag = (struct replica_lag){0};
    ck_assert(is_ready());
}
END_TEST

static void lead_behind_a_client(void)
{
    status.leading = status.ready = true;
    status.term = 4;
    atomic_store(&node.seen_revision, status.revision + 1);
    readiness_tick(&control, 1);
    readiness_tick(&control, 2);
    ck_assert_uint_eq(control.lost_revision, 0);
    control.barrier_done = control.barrier_wanted;
    status.revision += 2;
}

START_TEST(a_confirmed_leader_with_less_than_a_client_has_seen_reports_the_loss)
{
    lead_behind_a_client();
    readiness_tick(&control, 3);
    ck_assert_uint_eq(control.lost_revision, 11);
}
END_TEST

START_TEST(a_deposed_leader_reports_no_loss_even_if_it_leads_again)
{
    lead_behind_a_client();
    status.term = 6;
    readiness_tick(&control, 3);
    ck_assert_uint_eq(control.lost_revision, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("readiness");
    TCase *tcase = tcase_create("readiness");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, probes_wait_for_a_role_and_for_the_first_commit_of_a_leader);
    tcase_add_test(tcase, the_strict_probe_needs_progress_and_outlasts_an_election_but_no_stall);
    tcase_add_test(tcase, a_node_that_starts_on_a_full_disk_fails_only_the_strict_probe);
    tcase_add_test(tcase, a_node_that_applied_again_what_it_had_applied_is_ready_at_once);
    tcase_add_test(tcase, a_node_that_does_not_know_what_it_had_applied_first_reads_its_whole_log);
    tcase_add_test(tcase, without_a_leader_such_a_node_serves_its_snapshot_until_there_is_one);
    tcase_add_test(tcase, a_node_that_is_behind_is_not_ready_and_serves_unless_it_joins_a_leader);
    tcase_add_test(tcase, a_confirmed_leader_with_less_than_a_client_has_seen_reports_the_loss);
    tcase_add_test(tcase, a_deposed_leader_reports_no_loss_even_if_it_leads_again);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
