/* Tests fast fail-over: when a follower gives up on its leader, and which server campaigns when.
 * The guard is real. A stub replaces libraft's tick and only records that an election began. */
#include "raft-glue/lead/election.h"

#include <string.h>

#include "base/distance.h"
#include "raft-glue/base/heap.h"
#include "tests/lib/test.h"
#include "tests/unit/raft-glue/lead/peers.h"

#define SERVERS 4u
#define LEADER 4u
#define GRACE_MS PEERS_GRACE_MS
#define HEARTBEAT_MS 50u
#define ELECTION_MS 500u

struct world {
    struct raft raft;
    struct raft_io inner;
    struct guard guard;
    struct raft_server servers[SERVERS];
    uint64_t heard_ms; /* the leader */
    uint64_t unacked_since_ms;
    unsigned round_trip_ms;
    unsigned farther_ms; /* than the leader is another voter */
    unsigned elections, repeated;
    uint64_t now_ms;
};

static struct world world;
static char address[] = "node";

static raft_time fake_time(struct raft_io *io)
{
    (void)io;
    return world.now_ms;
}

static void fake_tick(struct raft_io *io)
{
    (void)io;
    world.elections++;
}

static void fake_recv(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    ck_assert(message->request_vote.pre_vote);
    world.repeated++;
}

static void fake_fatal(void *data, const char *why)
{
    (void)data;
    ck_abort_msg("fatal: %s", why);
}

static void step(uint64_t now_ms)
{
    for (raft_id id = 1; id <= SERVERS; id++) {
        peers.servers[id].link.round_trip_ms =
            world.round_trip_ms + (id != LEADER ? world.farther_ms : 0);
    }
    peers.servers[LEADER].link.heard_ms = world.heard_ms;
    peers.servers[LEADER].link.unacked_since_ms = world.unacked_since_ms;
    peers_step(now_ms);
}

static void lose(raft_id peer)
{
    lead_driver_peer_gone(&peers.driver, peer, world.now_ms);
    step(world.now_ms);
}

static void regain_peer(void)
{
    lead_driver_peer_back(&peers.driver, world.now_ms);
    step(world.now_ms);
}

static void know_leader(void)
{
    world.raft.follower_state.current_leader.id = LEADER;
    world.raft.follower_state.current_leader.address = raft_malloc(sizeof address);
    ck_assert_ptr_nonnull(world.raft.follower_state.current_leader.address);
    memcpy(world.raft.follower_state.current_leader.address, address, sizeof address);
}

/* This node is server @self of four; server 4 leads, all are connected. */
static void begin(raft_id self)
{
    memset(&world, 0, sizeof world);
    world.now_ms = 1000;
    for (unsigned i = 0; i < SERVERS; i++) {
        world.servers[i] =
            (struct raft_server){.id = i + 1, .address = address, .role = RAFT_VOTER};
    }
    world.inner.time = fake_time;
    world.raft.id = self;
    world.raft.state = RAFT_FOLLOWER;
    world.raft.configuration.servers = world.servers;
    world.raft.configuration.n = SERVERS;
    world.raft.configuration_index = 1;
    world.raft.heartbeat_timeout = HEARTBEAT_MS;
    world.raft.election_timeout = ELECTION_MS;
    guard_init(&world.guard, &world.inner, &world.raft, GUARD_RULES_ALL,
               (struct guard_callbacks){.fatal = fake_fatal});
    world.guard.tick_cb = fake_tick;
    world.guard.recv_cb = fake_recv;
    world.raft.io = &world.guard.io;
    peers_begin(&world.guard);
    peers.servers[LEADER].silent = true;
    know_leader();
}

/* Kills the leader. Returns when this node starts an election, or 0 if it starts none within a
 * second. */
static uint64_t time_of_election(void)
{
    uint64_t begin_ms = world.now_ms;

    peers.servers[LEADER].absent = true;
    lose(LEADER);
    while (world.elections == 0 && world.now_ms < begin_ms + 1000) {
        world.now_ms++;
        world.heard_ms = world.now_ms;
        step(world.now_ms);
    }
    return world.elections > 0 ? world.now_ms - begin_ms : 0;
}

START_TEST(the_first_survivor_starts_at_once_and_the_others_one_after_the_other)
{
    begin(1);
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2);
    begin(2);
    ck_assert_uint_eq(time_of_election(), GRACE_MS);
    begin(3);
    world.round_trip_ms = 150; /* The first two may have been lost with the leader. */
    ck_assert_uint_eq(time_of_election(), 3 * GRACE_MS / 2);
}
END_TEST

START_TEST(a_standby_forgets_its_leader_and_takes_no_turn)
{
    begin(1);
    world.servers[0].role = RAFT_STANDBY;
    lose(LEADER);
    ck_assert_uint_eq(world.raft.follower_state.current_leader.id, 0);
    ck_assert_uint_eq(peers.driver.due_ms, 0);
    begin(2);
    world.servers[0].role = RAFT_STANDBY;
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2);
}
END_TEST

/* This node is a witness, and one data node comes before it. */
static void begin_as_witness(void)
{
    begin(2);
    peers.servers[2].witness = true;
    peers.servers[3].absent = true;
}

START_TEST(a_witness_leaves_the_others_the_time_that_an_election_takes)
{
    begin_as_witness();
    world.round_trip_ms = 30;
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2 + 2 * 30);
    ck_assert_uint_eq(world.guard.patience_ms, LEAD_PATIENCE_ROUNDS * 2 * 30);
    begin_as_witness();
    world.guard.write_eighths = 8 * 20; /* ms for a write */
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2 + 4 * 20);
    begin_as_witness();
    world.round_trip_ms = 100000; /* to a barely reachable peer */
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2 + 2 * DISTANCE_MAX_MS);
    begin_as_witness();
    world.guard.write_eighths = 8 * 100000;
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2 + ELECTION_MS);
    begin(1);
    world.round_trip_ms = 30; /* the first one need not wait */
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2);
}
END_TEST

START_TEST(a_survivor_that_is_not_there_is_not_waited_for)
{
    begin(3);
    peers.servers[1].absent = true;
    ck_assert_uint_eq(time_of_election(), GRACE_MS);
    begin(3);
    world.servers[0].role = RAFT_SPARE;
    ck_assert_uint_eq(time_of_election(), GRACE_MS);
}
END_TEST

START_TEST(a_witness_comes_last)
{
    begin(1);
    peers.servers[1].witness = true;
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2 + 2 * GRACE_MS);
    begin(2);
    peers.servers[1].witness = true;
    ck_assert_uint_eq(time_of_election(), GRACE_MS / 2);
}
END_TEST

START_TEST(the_death_of_another_follower_means_nothing)
{
    begin(1);
    lose(2);
    ck_assert_uint_eq(peers.driver.memory.election.lost, 0);
    ck_assert_uint_eq(world.raft.follower_state.current_leader.id, LEADER);
}
END_TEST

/* The old leader may stop as soon as it has voted for its heir. */
START_TEST(the_end_of_a_leader_of_an_earlier_term_starts_no_election)
{
    begin(1);
    world.raft.current_term++;
    lose(LEADER);
    ck_assert_uint_eq(peers.driver.memory.election.lost, 0);
}
END_TEST

START_TEST(a_leader_that_appears_ends_the_plan)
{
    begin(2);
    lose(LEADER);
    ck_assert_uint_ne(peers.driver.due_ms, 0);
    ck_assert_uint_eq(world.raft.follower_state.current_leader.id, 0);
    know_leader();
    step(world.now_ms + 1000);
    ck_assert_uint_eq(peers.driver.memory.election.lost, 0);
    ck_assert_uint_eq(world.elections, 0);
}
END_TEST

START_TEST(no_election_while_the_log_is_being_written)
{
    begin(1);
    world.guard.writes_inflight = 1;
    lose(LEADER);
    step(world.now_ms + GRACE_MS);
    ck_assert_uint_eq(world.elections, 0);
    world.guard.writes_inflight = 0;
    step(world.now_ms + 2 * GRACE_MS);
    ck_assert_uint_eq(world.elections, 1);
}
END_TEST

START_TEST(a_server_without_a_vote_never_campaigns)
{
    begin(1);
    world.servers[0].role = RAFT_STANDBY;
    ck_assert_uint_eq(time_of_election(), 0);
    ck_assert_uint_eq(peers.driver.due_ms, 0);
}
END_TEST

/* Silence */

#define FLOOR_MS (PEERS_SILENT_HEARTBEATS * HEARTBEAT_MS)

/* Ticks as the replica does. The leader sends a message every @gap_ms. */
static void run_healthy(uint64_t duration_ms, uint64_t gap_ms)
{
    uint64_t end_ms = world.now_ms + duration_ms;

    while (world.now_ms < end_ms) {
        world.now_ms += FAILURE_DETECTOR_LOOK_MS / 2;
        if (world.now_ms >= world.heard_ms + gap_ms) {
            world.heard_ms = world.now_ms;
        }
        step(world.now_ms);
    }
}

/* Returns the time from the leader's last message until this node gives up on the leader. Time
 * advances in steps of at most @step_ms. */
static uint64_t time_of_suspicion(uint64_t step_ms)
{
    world.heard_ms = world.now_ms;
    step(world.now_ms);
    while (peers.driver.moves[LEAD_REASON_SILENT] == 0 && world.now_ms < world.heard_ms + 60000) {
        uint64_t due_ms = peers.driver.due_ms;

        ck_assert_uint_ne(due_ms, 0);
        world.now_ms = due_ms < world.now_ms + step_ms ? due_ms : world.now_ms + step_ms;
        step(world.now_ms);
    }
    return world.now_ms - world.heard_ms;
}

START_TEST(a_silent_leader_is_given_up_after_four_heartbeats)
{
    begin(1);
    run_healthy(5000, HEARTBEAT_MS);
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS), FLOOR_MS);
    ck_assert_uint_eq(world.raft.follower_state.current_leader.id, 0);
    ck_assert_uint_eq(peers.driver.due_ms, world.now_ms + GRACE_MS / 2);
    world.now_ms += GRACE_MS / 2;
    step(world.now_ms);
    ck_assert_uint_eq(world.elections, 1);
}
END_TEST

START_TEST(a_far_leader_may_be_silent_while_lost_packets_are_repeated)
{
    begin(1);
    world.round_trip_ms = 400;
    run_healthy(5000, HEARTBEAT_MS);
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS), 1400);
}
END_TEST

START_TEST(the_election_time_out_follows_the_distance_in_both_directions)
{
    static const struct {
        unsigned round_trip_ms, election_ms;
    } steps[] = {{60, ELECTION_MS}, {160, 1000}, {400, 2200}, {9000, 2200}, {1, ELECTION_MS}};

    begin(1);
    world.raft.follower_state.randomized_election_timeout = ELECTION_MS * 3 / 2;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        world.round_trip_ms = steps[i].round_trip_ms;
        run_healthy(100, HEARTBEAT_MS);
        ck_assert_uint_eq(world.raft.election_timeout, steps[i].election_ms);
        ck_assert_uint_eq(world.raft.follower_state.randomized_election_timeout,
                          steps[i].election_ms * 3 / 2);
    }
}
END_TEST

START_TEST(only_the_leader_of_this_term_asks_for_votes_when_a_peer_is_back)
{
    begin(1);
    world.raft.current_term = 5;
    peers.driver.memory.office.term = 5;
    regain_peer(); /* it follows another leader */
    ck_assert(guard_forget_leader(&world.guard, LEADER));
    peers.driver.memory.office.term = 4;
    regain_peer();
    ck_assert_uint_eq(world.elections, 0);
    peers.driver.memory.office.term = 5;
    regain_peer();
    ck_assert_uint_eq(world.elections, 1);
}
END_TEST

START_TEST(a_leader_that_is_often_slow_gets_more_time)
{
    begin(1);
    run_healthy(5000, 150);
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS), 300);
    begin(1);
    run_healthy(5000, 150);
    run_healthy(3 * FAILURE_DETECTOR_FADE_MS, HEARTBEAT_MS); /* but not for ever */
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS), FLOOR_MS);
}
END_TEST

START_TEST(no_silence_is_allowed_for_longer_than_the_time_out)
{
    begin(1);
    peers.driver.memory.silence.record =
        (struct failure_detector_record){.longest_ms = 10000, .changed_ms = world.now_ms};
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS), 2 * ELECTION_MS);
}
END_TEST

START_TEST(time_in_which_this_node_stood_still_does_not_count)
{
    begin(1);
    run_healthy(5000, HEARTBEAT_MS);
    world.now_ms += 5000;
    step(world.now_ms); /* before anything was read */
    ck_assert_uint_eq(peers.driver.moves[LEAD_REASON_SILENT], 0);
    world.heard_ms = world.now_ms;
    run_healthy(1000, HEARTBEAT_MS);
    ck_assert_uint_eq(peers.driver.moves[LEAD_REASON_SILENT], 0);
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS),
                      FLOOR_MS); /* and nothing was learned */
}
END_TEST

START_TEST(a_node_without_processor_time_suspects_later)
{
    begin(1);
    run_healthy(5000, HEARTBEAT_MS);
    /* The node runs briefly every 100 ms. Each run counts as one check. */
    ck_assert_uint_ge(time_of_suspicion(100), FLOOR_MS * 100 / FAILURE_DETECTOR_LOOK_MS / 2);
}
END_TEST

START_TEST(a_node_that_is_refused_asks_again_and_then_stops)
{
    unsigned elections;

    begin(1);
    run_healthy(1000, HEARTBEAT_MS);
    (void)time_of_suspicion(FAILURE_DETECTOR_LOOK_MS);
    for (unsigned i = 0; i < 2 * LEAD_TURNS_MAX * GRACE_MS; i++) {
        world.now_ms++;
        step(world.now_ms);
    }
    elections = world.elections;
    ck_assert_uint_gt(elections, 5);
    ck_assert_uint_eq(peers.driver.due_ms, 0);
    run_healthy(1000, HEARTBEAT_MS);
    ck_assert_uint_eq(world.elections, elections);
}
END_TEST

START_TEST(while_votes_are_cast_nobody_is_asked)
{
    begin(2);
    lose(LEADER);
    world.raft.current_term++; /* this node has voted for somebody */
    world.now_ms = peers.driver.due_ms;
    step(world.now_ms);
    ck_assert_uint_eq(world.elections, 0);
    ck_assert_uint_eq(peers.driver.due_ms, world.now_ms + (LEAD_VOTE_GRACES + 1) * GRACE_MS);
    world.now_ms = peers.driver.due_ms;
    step(world.now_ms);
    ck_assert_uint_eq(world.elections, 1);
}
END_TEST

START_TEST(votes_that_bring_no_leader_get_more_time_and_a_new_measurement)
{
    static const unsigned vote_ms[] = {60, 120, 240, 480, ELECTION_MS, ELECTION_MS};

    begin(1);
    lose(LEADER);
    for (size_t i = 0; i < sizeof vote_ms / sizeof vote_ms[0]; i++) {
        world.raft.current_term++;
        step(world.now_ms);
        ck_assert_uint_eq(peers.driver.due_ms, world.now_ms + vote_ms[i]);
    }
    world.round_trip_ms = 400;
    world.raft.current_term++;
    step(world.now_ms);
    ck_assert_uint_eq(peers.driver.due_ms, world.now_ms + 1600);
}
END_TEST

START_TEST(a_candidate_with_a_slow_disk_waits_for_slow_voters)
{
    begin(1);
    (void)time_of_election();
    peers.driver.memory.election.end_ms = UINT64_MAX;
    world.raft.state = RAFT_CANDIDATE;
    world.raft.candidate_state.in_pre_vote = false;
    world.raft.current_term++;
    world.now_ms += 4000;
    step(world.now_ms);
    ck_assert_uint_ge(peers.driver.due_ms, world.now_ms + 8000);
    ck_assert_uint_eq(world.guard.patience_ms, 8000);
    world.raft.candidate_state.in_pre_vote = true;
    step(world.now_ms);
    ck_assert_uint_eq(world.guard.patience_ms, 0);
}
END_TEST

START_TEST(a_candidate_with_a_quick_disk_waits_longer_after_each_failed_vote)
{
    static const unsigned patience_ms[] = {0, 1000, 2000, 4000, 8000, LEAD_SLOW_VOTE_MS_MAX};

    begin(1);
    (void)time_of_election();
    world.raft.state = RAFT_CANDIDATE;
    world.raft.candidate_state.in_pre_vote = false;
    for (size_t i = 0; i < sizeof patience_ms / sizeof patience_ms[0]; i++) {
        world.raft.current_term++;
        step(world.now_ms);
        ck_assert_uint_eq(world.guard.patience_ms, patience_ms[i]);
    }
}
END_TEST

/* Rivals */

#define FAR_MS 200u
#define SPACE_MS (LEAD_ELECTION_ROUND_TRIPS * FAR_MS)
#define LAST_INDEX 10u

static void lose_far_leader(raft_id self)
{
    begin(self);
    world.round_trip_ms = FAR_MS;
    world.raft.current_term = world.guard.leader_term = 1;
    world.raft.log.offset = LAST_INDEX;
    world.raft.log.snapshot.last_index = LAST_INDEX;
    world.raft.log.snapshot.last_term = 1;
    lose(LEADER);
}

static void hear_pre_vote(raft_id rival, raft_index last_index)
{
    struct raft_message message = {.type = RAFT_IO_REQUEST_VOTE, .server_id = rival};

    message.request_vote = (struct raft_request_vote){
        .term = 2, .last_log_index = last_index, .last_log_term = 1, .pre_vote = true};
    ck_assert(world.guard.pre_vote_filter(world.guard.pre_vote_data, &message));
}

static bool may_win_pre_vote(void)
{
    struct raft_message message = {.type = RAFT_IO_REQUEST_VOTE_RESULT, .server_id = 3};

    message.request_vote_result.vote_granted = true;
    message.request_vote_result.pre_vote = raft_tribool_true;
    return world.guard.pre_vote_filter(world.guard.pre_vote_data, &message);
}

START_TEST(of_two_rivals_exactly_one_yields)
{
    static const struct {
        raft_id self, rival;
        raft_index last_index;
        bool yields;
    } cases[] = {{2, 1, LAST_INDEX, true},
                 {1, 2, LAST_INDEX, false},
                 {1, 2, LAST_INDEX + 1, true},
                 {2, 1, LAST_INDEX - 1, false},
                 {1, LEADER, LAST_INDEX + 1, false}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        lose_far_leader(cases[i].self);
        hear_pre_vote(cases[i].rival, cases[i].last_index);
        ck_assert(may_win_pre_vote() == !cases[i].yields);
        ck_assert((peers.driver.due_ms >= world.now_ms + SPACE_MS) == cases[i].yields);
    }
}
END_TEST

START_TEST(a_rival_that_never_wins_is_not_waited_for_for_ever)
{
    lose_far_leader(2);
    for (unsigned i = 0; i <= LEAD_YIELDS_MAX; i++) {
        hear_pre_vote(1, LAST_INDEX);
        ck_assert(may_win_pre_vote() == (i == LEAD_YIELDS_MAX));
        world.now_ms += SPACE_MS;
    }
}
END_TEST

START_TEST(the_turn_of_a_rival_with_a_shorter_log_is_skipped)
{
    lose_far_leader(3);
    peers.servers[3].witness = true;
    know_leader();
    lose(LEADER);
    hear_pre_vote(1, LAST_INDEX - 1);
    ck_assert_uint_eq(peers.driver.due_ms, world.now_ms + GRACE_MS / 2 + SPACE_MS);
}
END_TEST

START_TEST(a_far_witness_does_not_lengthen_the_silence_of_the_leader)
{
    begin(1);
    world.round_trip_ms = 70;
    world.farther_ms = 80;
    run_healthy(5000, HEARTBEAT_MS);
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS), 410);
}
END_TEST

START_TEST(requests_of_this_silence_are_answered_again_when_the_leader_is_given_up)
{
    begin(3);
    hear_pre_vote(1, LAST_INDEX);
    run_healthy(1000, HEARTBEAT_MS);
    hear_pre_vote(2, LAST_INDEX);
    hear_pre_vote(2, LAST_INDEX);
    (void)time_of_suspicion(FAILURE_DETECTOR_LOOK_MS);
    ck_assert_uint_eq(world.repeated, 1);
}
END_TEST

START_TEST(the_time_in_which_the_leader_received_nothing_counts_as_silence)
{
    begin(1);
    run_healthy(5000, HEARTBEAT_MS);
    world.unacked_since_ms = world.now_ms;
    run_healthy(_i == 0 ? 100 : 1000, HEARTBEAT_MS);
    ck_assert_uint_eq(time_of_suspicion(FAILURE_DETECTOR_LOOK_MS),
                      _i == 0 ? FLOOR_MS - 100 : 2 * HEARTBEAT_MS);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("election");
    TCase *tcase = tcase_create("election");

    tcase_add_test(tcase, the_first_survivor_starts_at_once_and_the_others_one_after_the_other);
    tcase_add_test(tcase, a_standby_forgets_its_leader_and_takes_no_turn);
    tcase_add_test(tcase, a_witness_leaves_the_others_the_time_that_an_election_takes);
    tcase_add_test(tcase, a_survivor_that_is_not_there_is_not_waited_for);
    tcase_add_test(tcase, a_witness_comes_last);
    tcase_add_test(tcase, the_death_of_another_follower_means_nothing);
    tcase_add_test(tcase, the_end_of_a_leader_of_an_earlier_term_starts_no_election);
    tcase_add_test(tcase, a_leader_that_appears_ends_the_plan);
    tcase_add_test(tcase, no_election_while_the_log_is_being_written);
    tcase_add_test(tcase, a_server_without_a_vote_never_campaigns);
    tcase_add_test(tcase, a_silent_leader_is_given_up_after_four_heartbeats);
    tcase_add_test(tcase, a_far_leader_may_be_silent_while_lost_packets_are_repeated);
    tcase_add_test(tcase, the_election_time_out_follows_the_distance_in_both_directions);
    tcase_add_test(tcase, only_the_leader_of_this_term_asks_for_votes_when_a_peer_is_back);
    tcase_add_test(tcase, a_leader_that_is_often_slow_gets_more_time);
    tcase_add_test(tcase, no_silence_is_allowed_for_longer_than_the_time_out);
    tcase_add_test(tcase, time_in_which_this_node_stood_still_does_not_count);
    tcase_add_test(tcase, a_node_without_processor_time_suspects_later);
    tcase_add_test(tcase, a_node_that_is_refused_asks_again_and_then_stops);
    tcase_add_test(tcase, while_votes_are_cast_nobody_is_asked);
    tcase_add_test(tcase, of_two_rivals_exactly_one_yields);
    tcase_add_test(tcase, a_rival_that_never_wins_is_not_waited_for_for_ever);
    tcase_add_test(tcase, the_turn_of_a_rival_with_a_shorter_log_is_skipped);
    tcase_add_test(tcase, votes_that_bring_no_leader_get_more_time_and_a_new_measurement);
    tcase_add_test(tcase, a_far_witness_does_not_lengthen_the_silence_of_the_leader);
    tcase_add_test(tcase, requests_of_this_silence_are_answered_again_when_the_leader_is_given_up);
    tcase_add_loop_test(tcase, the_time_in_which_the_leader_received_nothing_counts_as_silence, 0,
                        2);
    tcase_add_test(tcase, a_candidate_with_a_slow_disk_waits_for_slow_voters);
    tcase_add_test(tcase, a_candidate_with_a_quick_disk_waits_longer_after_each_failed_vote);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
