/* Tests when a leader that was paused or is deaf gives up leadership, with the real libraft and
 * guard. */
#include <string.h>

#include "raft-glue/log/failover.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define GRACE_MS 10u

static struct scripted a;
static struct failover failover;
static raft_id witness;
static uint64_t limit_ms; /* the longest pause that is ignored */

static bool is_witness(void *data, const struct raft_server *server)
{
    (void)data;
    return server->id == witness;
}

static bool is_present(void *data, raft_id server)
{
    (void)data;
    (void)server;
    return true;
}

static void pass(uint64_t ms)
{
    a.now += ms;
    scripted_tick(&a);
    failover_tick(&failover, a.now);
}

/* Server 1 of three leads, is ready, and the others have its log. */
static void lead(void)
{
    witness = 0;
    scripted_init(&a, 1, GUARD_RULES_ALL);
    a.term = 1;
    scripted_store_change(&a, 1, 3);
    scripted_start(&a);
    scripted_elect(&a);
    scripted_disk_all(&a);
    scripted_append_result(&a, 2, a.term, 0, 2);
    scripted_append_result(&a, 3, a.term, 0, 2);
    failover_init(&failover, &a.guard, &a.raft, GRACE_MS,
                  (struct failover_ops){.must_not_lead = is_witness, .is_present = is_present});
    limit_ms = (uint64_t)FAILOVER_SILENT_HEARTBEATS * a.raft.heartbeat_timeout;
    pass(0);
    ck_assert(guard_leader_ready(&a.guard));
}

/* Both followers acknowledge the barrier, which is entry @index. */
static void prove_leadership(raft_index index)
{
    scripted_disk_all(&a);
    scripted_append_result(&a, 2, a.term, 0, index);
    scripted_append_result(&a, 3, a.term, 0, index);
    ck_assert(guard_leader_ready(&a.guard));
}

static bool asked_to_lead(raft_id server)
{
    return scripted_last(&a, RAFT_IO_TIMEOUT_NOW, server) != NULL;
}

START_TEST(it_hands_over_when_it_is_certain_to_lead)
{
    lead();
    pass(limit_ms);
    ck_assert(!guard_leader_ready(&a.guard));
    ck_assert(!asked_to_lead(2));
    prove_leadership(3);
    pass(1);
    ck_assert(asked_to_lead(2));
    ck_assert(!asked_to_lead(3));
    ck_assert_uint_eq(failover.handovers, 1);
    pass(1);
    ck_assert_uint_eq(failover.handovers, 1);
}
END_TEST

START_TEST(it_does_not_hand_over_to_a_witness)
{
    lead();
    witness = 2;
    pass(limit_ms);
    prove_leadership(3);
    pass(1);
    ck_assert(asked_to_lead(3));
    ck_assert(!asked_to_lead(2));
}
END_TEST

START_TEST(a_short_standstill_changes_nothing)
{
    lead();
    pass((uint64_t)GUARD_STANDSTILL_HEARTBEATS * a.raft.heartbeat_timeout - 1);
    ck_assert(guard_leader_ready(&a.guard));
    pass(1);
    ck_assert_uint_eq(failover.handovers, 0);
}
END_TEST

START_TEST(on_a_machine_that_often_stands_still_it_goes_on)
{
    lead();
    failover.standstill =
        (struct failure_detector_record){.longest_ms = limit_ms, .changed_ms = failover.ticked_ms};
    pass(limit_ms);
    prove_leadership(3);
    pass(1);
    ck_assert_uint_eq(failover.handovers, 0);
    ck_assert(!asked_to_lead(2));
}
END_TEST

START_TEST(one_that_was_replaced_meanwhile_steps_down)
{
    lead();
    pass(limit_ms);
    scripted_append_result(&a, 2, a.term + 1, 3, 2);
    ck_assert_int_eq(a.raft.state, RAFT_FOLLOWER);
    pass(1);
    ck_assert_uint_eq(failover.handovers, 0);
    ck_assert(!asked_to_lead(2));
}
END_TEST

START_TEST(one_that_stands_still_again_before_each_barrier_commits_steps_down)
{
    lead();
    for (unsigned i = 0; i < FAILOVER_STANDSTILLS_MAX; i++) {
        ck_assert(a.raft.state == RAFT_LEADER && !asked_to_lead(2));
        scripted_append_result(&a, 2, a.term, 0, 2);
        pass(limit_ms - 1);
    }
    ck_assert(a.raft.state == RAFT_FOLLOWER && asked_to_lead(2));
}
END_TEST

START_TEST(a_longer_silence_allows_longer_standstills)
{
    lead();
    failover_follow_distance(&failover, 2 * (unsigned)limit_ms);
    pass(limit_ms);
    ck_assert(guard_leader_ready(&a.guard));
}
END_TEST

static unsigned round_trip_ms(void *data, raft_id server)
{
    (void)data;
    return server == 2 ? 1 : DISTANCE_MAX_MS;
}

START_TEST(a_far_voter_gets_fewer_heartbeats)
{
    unsigned counts[4] = {0}, first;

    lead();
    failover_follow_distance(&failover, (unsigned)limit_ms);
    failover.ops.round_trip_ms = round_trip_ms;
    pass(0);
    first = a.sent_count;
    for (unsigned i = 0; i < 6; i++) {
        pass(a.raft.heartbeat_timeout);
    }
    for (unsigned i = first; i < a.sent_count; i++) {
        counts[a.sent[i].message.server_id]++;
    }
    ck_assert_uint_eq(counts[2], 6);
    ck_assert_uint_eq(counts[3], 3);
}
END_TEST

static uint64_t cut_ms;
static raft_id last_cut; /* The servers up to this one acknowledge no packets. */

static uint64_t heard_ms(void *data, raft_id server)
{
    (void)data;
    (void)server;
    return cut_ms;
}

static uint64_t unacked_since_ms(void *data, raft_id server)
{
    (void)data;
    return server <= last_cut ? cut_ms : 0;
}

START_TEST(it_steps_down_early_only_if_a_majority_acknowledges_no_packets)
{
    lead();
    failover_follow_distance(&failover, (unsigned)limit_ms);
    failover.ops.heard_ms = heard_ms;
    failover.ops.unacked_since_ms = unacked_since_ms;
    cut_ms = a.now;
    last_cut = (raft_id)_i;
    pass(limit_ms / 2);
    pass(limit_ms / 2 - 1);
    ck_assert_int_eq(a.raft.state, RAFT_LEADER);
    pass(1);
    ck_assert_int_eq(a.raft.state, last_cut == 3 ? RAFT_FOLLOWER : RAFT_LEADER);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("failover pause");
    TCase *tcase = tcase_create("failover pause");

    tcase_add_test(tcase, it_hands_over_when_it_is_certain_to_lead);
    tcase_add_test(tcase, it_does_not_hand_over_to_a_witness);
    tcase_add_test(tcase, a_short_standstill_changes_nothing);
    tcase_add_test(tcase, on_a_machine_that_often_stands_still_it_goes_on);
    tcase_add_test(tcase, one_that_was_replaced_meanwhile_steps_down);
    tcase_add_loop_test(tcase, it_steps_down_early_only_if_a_majority_acknowledges_no_packets, 2,
                        4);
    tcase_add_test(tcase, one_that_stands_still_again_before_each_barrier_commits_steps_down);
    tcase_add_test(tcase, a_longer_silence_allows_longer_standstills);
    tcase_add_test(tcase, a_far_voter_gets_fewer_heartbeats);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
