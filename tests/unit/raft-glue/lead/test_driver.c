/* Tests a leader that is paused, deaf or without progress, and its hand-over. libraft and the guard
 * are real. tests/sim has whole clusters. */
#include "raft-glue/lead/driver.h"

#include "base/distance.h"
#include "base/peer_fault.h"
#include "raft-glue/lead/leader.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"
#include "tests/unit/raft-glue/lead/peers.h"

#define TICK_MS 50u
#define LATE_MS PEER_FAULT_LATE_MS
#define BARRIER 2u /* its index */

static struct scripted a;
static uint64_t limit_ms; /* the longest pause that is ignored */

static void pass(uint64_t ms)
{
    a.now += ms;
    scripted_tick(&a);
    peers_step(a.now);
}

/* Server 1 of @count leads, is ready, and the others have its log. */
static void lead_of(unsigned count)
{
    scripted_init(&a, 1, GUARD_RULES_ALL);
    a.term = 1;
    scripted_store_change(&a, 1, count);
    scripted_start(&a);
    scripted_elect(&a);
    scripted_disk_all(&a);
    for (raft_id id = 2; id <= count; id++) {
        scripted_append_result(&a, id, a.term, 0, BARRIER);
    }
    peers_begin(&a.guard);
    limit_ms = (uint64_t)PEERS_SILENT_HEARTBEATS * a.raft.heartbeat_timeout;
    pass(0);
    ck_assert(guard_leader_ready(&a.guard));
}

static void lead(void)
{
    lead_of(3);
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
    ck_assert_uint_eq(peers.driver.moves[LEAD_REASON_STANDSTILL], 1);
    pass(1);
    ck_assert_uint_eq(peers.driver.moves[LEAD_REASON_STANDSTILL], 1);
}
END_TEST

START_TEST(it_does_not_hand_over_to_a_witness)
{
    lead();
    peers.servers[2].witness = true;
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
    ck_assert_uint_eq(peers.driver.moves[LEAD_REASON_STANDSTILL], 0);
}
END_TEST

START_TEST(on_a_machine_that_often_stands_still_it_goes_on)
{
    lead();
    peers.driver.memory.standstill =
        (struct failure_detector_record){.longest_ms = limit_ms, .changed_ms = a.now};
    pass(limit_ms);
    prove_leadership(3);
    pass(1);
    ck_assert_uint_eq(peers.driver.moves[LEAD_REASON_STANDSTILL], 0);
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
    ck_assert_uint_eq(peers.driver.moves[LEAD_REASON_STANDSTILL], 0);
    ck_assert(!asked_to_lead(2));
}
END_TEST

START_TEST(one_that_stands_still_again_before_each_barrier_commits_steps_down)
{
    lead();
    for (unsigned i = 0; i < LEAD_STANDSTILLS_MAX; i++) {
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
    lead_driver_init(&peers.driver, &a.guard,
                     &(struct lead_timing){a.raft.election_timeout, a.raft.heartbeat_timeout,
                                           2 * (unsigned)limit_ms, PEERS_GRACE_MS, false},
                     &peers.progress, &peers.watch, peers.driver.ops);
    pass(limit_ms);
    ck_assert(guard_leader_ready(&a.guard));
}
END_TEST

START_TEST(a_far_voter_gets_fewer_heartbeats)
{
    unsigned counts[4] = {0}, first;

    lead();
    peers.servers[3].link.round_trip_ms = DISTANCE_MAX_MS;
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

START_TEST(it_steps_down_early_only_if_a_majority_acknowledges_no_packets)
{
    lead();
    for (int id = 2; id <= 3; id++) {
        peers.servers[id].silent = true;
        peers.servers[id].link.unacked_since_ms = id <= _i ? a.now : 0;
    }
    pass(limit_ms / 2);
    pass(limit_ms / 2 - 1);
    ck_assert_int_eq(a.raft.state, RAFT_LEADER);
    pass(1);
    ck_assert_int_eq(a.raft.state, _i == 3 ? RAFT_FOLLOWER : RAFT_LEADER);
}
END_TEST

/* ---- progress ---- */

static raft_index stored[PEERS_MAX + 1]; /* in each answer of a follower */

/* Ends early when the leadership moves. libraft gets no ticks, because its messages would fill
 * a.sent. */
static void work(unsigned ms)
{
    peers.reason = LEAD_REASON_NONE;
    for (unsigned passed_ms = 0; passed_ms < ms && peers.reason == LEAD_REASON_NONE;
         passed_ms += TICK_MS) {
        a.now += TICK_MS;
        a.guard.ticked = a.now;
        for (raft_id id = 2; id <= a.raft.configuration.n && a.raft.state == RAFT_LEADER; id++) {
            scripted_append_result(&a, id, a.term, 0, stored[id]);
        }
        progress_tick(&peers.progress, &(struct progress_sample){.now_ms = a.now});
        peers_step(a.now);
    }
}

static void lead_working(unsigned count)
{
    lead_of(count);
    stored[2] = stored[3] = BARRIER;
    work(2 * TICK_MS);
}

static void append(void)
{
    scripted_apply(&a, "x");
    scripted_disk_all(&a);
}

static void regain_peer(void)
{
    lead_driver_peer_back(&peers.driver, a.now);
    peers_step(a.now);
}

static void report_stuck(raft_id id)
{
    peers.servers[id].says.condition.faults = (struct condition_faults){
        .count = 1, .ids = {1}, .sets = {PEER_FAULT_BIT(PEER_FAULT_STUCK)}};
}

START_TEST(a_leader_that_commits_nothing_steps_down_and_lets_the_others_stand_first)
{
    lead_working(3);
    append();
    work(LATE_MS);
    ck_assert(progress_is_stuck(&peers.progress));
    ck_assert_int_eq(a.raft.state, RAFT_LEADER);
    work(a.raft.election_timeout);
    ck_assert_int_eq(peers.reason, LEAD_REASON_NO_COMMITS);
    ck_assert(lead_driver_is_held_back(&peers.driver, a.now));
    work(LEAD_RESIGN_TIMEOUTS * a.raft.election_timeout - TICK_MS);
    scripted_tick(&a);
    regain_peer();
    ck_assert_int_eq(a.raft.state, RAFT_FOLLOWER);
    work(TICK_MS);
    regain_peer();
    ck_assert_int_eq(a.raft.state, RAFT_CANDIDATE);
}
END_TEST

/* It is one of a pair, or the disks of both others hang. */
START_TEST(a_leader_stays_if_no_other_could_do_better)
{
    lead_working((unsigned)_i);
    peers.servers[2].says.condition.disk_wait_ms = _i == 3;
    peers.servers[3].says.condition.disk_wait_ms = _i == 3;
    append();
    work(2 * LATE_MS);
    ck_assert(progress_is_stuck(&peers.progress));
    ck_assert_int_eq(a.raft.state, RAFT_LEADER);
}
END_TEST

START_TEST(a_leader_hands_over_if_a_majority_cannot_send_it_proposals)
{
    lead_working(3);
    report_stuck(2);
    work(2 * LATE_MS);
    ck_assert_int_eq(peers.reason, LEAD_REASON_NONE);
    report_stuck(3);
    work(LATE_MS);
    ck_assert_int_eq(peers.reason, LEAD_REASON_NO_PROPOSALS);
    ck_assert(asked_to_lead(2));
}
END_TEST

/* Each entry takes two seconds, as on a full line. */
START_TEST(a_leader_with_a_backlog_stays_although_proposals_are_late)
{
    lead_working(3);
    report_stuck(2);
    report_stuck(3);
    for (unsigned i = 0; i < 3; i++) {
        append();
        work(2000);
        ck_assert_int_eq(peers.reason, LEAD_REASON_NONE);
        stored[2]++;
        stored[3]++;
    }
}
END_TEST

/* ---- the hand-over ---- */

START_TEST(a_hand_over_lasts_while_its_heir_catches_up_but_not_for_ever)
{
    unsigned step_ms;
    uint64_t begin_ms;

    lead_working(2);
    step_ms = a.raft.election_timeout * 3 / 4;
    for (unsigned i = 0; i < 8; i++) {
        append();
    }
    lead_driver_wish(&peers.driver, 2, a.now);
    peers_step(a.now);
    begin_ms = a.now;
    while (a.now < begin_ms + LEAD_HAND_OVER_MS_MAX + step_ms) {
        ck_assert_uint_lt(a.now - a.raft.transfer->start, a.raft.election_timeout);
        stored[2]++;
        work(step_ms);
    }
    ck_assert_uint_eq(a.raft.transfer->start, begin_ms + LEAD_HAND_OVER_MS_MAX);
}
END_TEST

START_TEST(the_records_say_who_is_drained_and_who_loses_its_vote)
{
    struct lead_roster *roster = &peers.driver.roster;

    lead();
    roster->record_count = 2;
    roster->records[0] = (struct lead_record){.id = 1, .drained = true, .votes = true};
    roster->records[1] = (struct lead_record){.id = 2};
    pass(1);
    ck_assert(lead_roster_member(roster, 2).leaving && lead_roster_member(roster, 3).leaving);
    ck_assert_int_eq(peers.reason, LEAD_REASON_NONE);
    roster->records[roster->record_count++] = (struct lead_record){.id = 3, .votes = true};
    pass(1);
    ck_assert(peers.reason == LEAD_REASON_DRAINED && asked_to_lead(3));
}
END_TEST

START_TEST(a_stand_in_hands_over_to_a_voter_that_catches_up_and_has_its_whole_log)
{
    lead();
    a.guard.macs_required = true;
    peers.servers[1].witness = true;
    peers.servers[2].says.condition.catching_up = true;
    peers.servers[3].absent = true;
    pass(1);
    ck_assert(peers.reason == LEAD_REASON_NO_KEY && asked_to_lead(2));
}
END_TEST

START_TEST(each_fault_in_a_report_makes_its_member_unfit)
{
    static const struct report reports[] = {
        {.space_few = true},
        {.ended = true},
        {.history_damaged = true},
        {.condition.catching_up = true},
        {.condition.disk_wait_ms = 1},
        {.condition.disk.doubt = DISK_DOUBT_LOG},
        {.condition.unheard = {1, {3}}},
    };
    struct lead_member member;

    lead();
    member = lead_roster_member(&peers.driver.roster, 2);
    ck_assert(lead_is_fit(&member));
    for (size_t i = 0; i < sizeof reports / sizeof reports[0]; i++) {
        peers.servers[2].says = reports[i];
        member = lead_roster_member(&peers.driver.roster, 2);
        ck_assert(!lead_is_fit(&member));
    }
    peers.servers[3].absent = true; /* A dead voter is no cut link. */
    member = lead_roster_member(&peers.driver.roster, 2);
    ck_assert(lead_is_fit(&member));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("driver");
    TCase *tcase = tcase_create("driver");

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
    tcase_add_test(tcase, a_leader_that_commits_nothing_steps_down_and_lets_the_others_stand_first);
    tcase_add_loop_test(tcase, a_leader_stays_if_no_other_could_do_better, 2, 4);
    tcase_add_test(tcase, a_leader_hands_over_if_a_majority_cannot_send_it_proposals);
    tcase_add_test(tcase, a_leader_with_a_backlog_stays_although_proposals_are_late);
    tcase_add_test(tcase, a_hand_over_lasts_while_its_heir_catches_up_but_not_for_ever);
    tcase_add_test(tcase, the_records_say_who_is_drained_and_who_loses_its_vote);
    tcase_add_test(tcase, each_fault_in_a_report_makes_its_member_unfit);
    tcase_add_test(tcase, a_stand_in_hands_over_to_a_voter_that_catches_up_and_has_its_whole_log);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
