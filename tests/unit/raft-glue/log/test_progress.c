/* Tests when members are late and leaders are stuck, and when a leader resigns. libraft and the
 * guard are real. tests/sim has whole clusters. */
#include "raft-glue/log/progress.h"

#include "base/peer_fault.h"
#include "raft-glue/log/resign.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define SERVERS_MAX 3u
#define TICK_MS 50u
#define LIMIT_MS PEER_FAULT_LATE_MS
#define BARRIER 2u /* its index */

static struct scripted a;
static struct failover failover;
static struct progress progress;
static struct resign resign;
static struct world {
    unsigned count;
    struct {
        raft_index stored; /* in each of its answers */
        bool mute, unsound, unreached;
    } servers[SERVERS_MAX + 1];
    struct progress_sample sample;
    enum resign_cause cause;
} world;

static bool never(void *data, const struct raft_server *server)
{
    (void)data;
    (void)server;
    return false;
}

static bool is_sound(void *data, const struct raft_server *server)
{
    (void)data;
    return !world.servers[server->id].unsound;
}

static bool reaches_leader(void *data, const struct raft_server *server)
{
    (void)data;
    return !world.servers[server->id].unreached;
}

/* Ends early at a resignation. */
static void pass(unsigned ms)
{
    world.cause = RESIGN_NONE;
    for (unsigned passed_ms = 0; passed_ms < ms && world.cause == RESIGN_NONE;
         passed_ms += TICK_MS) {
        a.now += TICK_MS;
        a.guard.ticked = a.now; /* libraft gets no ticks, because its messages would fill a.sent */
        for (raft_id id = 2; id <= world.count && a.raft.state == RAFT_LEADER; id++) {
            if (!world.servers[id].mute) {
                scripted_append_result(&a, id, a.term, 0, world.servers[id].stored);
            }
        }
        world.sample.now_ms = a.now;
        failover_tick(&failover, a.now);
        progress_tick(&progress, &world.sample);
        world.cause = resign_tick(&resign, false, a.now);
    }
}

static void begin(unsigned count)
{
    world = (struct world){.count = count};
    scripted_init(&a, 1, GUARD_RULES_ALL);
    a.term = 1;
    scripted_store_change(&a, 1, count);
    scripted_start(&a);
    failover_init(&failover, &a.guard, &a.raft, 10, (struct failover_ops){.must_not_lead = never});
    progress_init(&progress, &a.guard);
    resign_init(&resign, &failover, &progress,
                (struct resign_ops){.is_sound = is_sound, .reaches_leader = reaches_leader});
}

static void lead(unsigned count)
{
    begin(count);
    scripted_elect(&a);
    scripted_disk_all(&a);
    world.servers[2].stored = world.servers[3].stored = BARRIER;
    pass(2 * TICK_MS);
    ck_assert(guard_leader_ready(&a.guard));
}

static void append(void)
{
    scripted_apply(&a, "x");
    scripted_disk_all(&a);
}

/* ---- the measure ---- */

START_TEST(a_member_that_answers_without_storing_is_late_at_the_limit)
{
    lead(3);
    append();
    world.servers[2].stored++;
    pass(LIMIT_MS - TICK_MS);
    ck_assert(!progress_is_late(&progress, 3));
    pass(TICK_MS);
    ck_assert(progress_is_late(&progress, 3));
    ck_assert(!progress_is_late(&progress, 2) && !progress_is_stuck(&progress));
    world.servers[3].stored++;
    pass(TICK_MS);
    ck_assert(!progress_is_late(&progress, 3));
}
END_TEST

START_TEST(an_idle_leader_finds_a_member_that_does_not_answer)
{
    lead(3);
    world.servers[3].mute = true;
    pass(LIMIT_MS);
    ck_assert(progress_is_late(&progress, 3) && !progress_is_late(&progress, 2));
}
END_TEST

START_TEST(a_member_is_in_time_while_a_large_entry_arrives)
{
    lead(3);
    append();
    world.servers[2].stored++;
    world.servers[3].stored = 0; /* the answer of guard_hear_leader() */
    pass(LIMIT_MS + TICK_MS);
    ck_assert(!progress_is_late(&progress, 3));
}
END_TEST

START_TEST(time_in_which_the_leader_did_not_run_does_not_count)
{
    lead(3);
    append();
    a.now += 60000;
    pass(TICK_MS);
    ck_assert_uint_eq(progress_waited_ms(&progress, 2), PROGRESS_STEP_MS_MAX);
}
END_TEST

START_TEST(a_follower_finds_its_leader_stuck_while_proposals_get_no_answer)
{
    begin(3);
    scripted_append_entries(
        &a, 2, (struct raft_append_entries){.term = 1, .prev_log_index = 1, .prev_log_term = 1},
        NULL, 0);
    pass(2 * LIMIT_MS);
    world.sample.proposing = true;
    pass(LIMIT_MS - TICK_MS);
    ck_assert(!progress_is_stuck(&progress));
    pass(TICK_MS);
    ck_assert(progress_is_stuck(&progress));
    world.sample.proposing = false;
    pass(TICK_MS);
    ck_assert(!progress_is_stuck(&progress));
}
END_TEST

/* ---- resigning ---- */

START_TEST(a_leader_that_commits_nothing_steps_down_and_lets_the_others_stand_first)
{
    lead(3);
    append();
    pass(LIMIT_MS);
    ck_assert(progress_is_stuck(&progress));
    ck_assert_int_eq(a.raft.state, RAFT_LEADER);
    pass(a.raft.election_timeout);
    ck_assert_int_eq(world.cause, RESIGN_NO_COMMITS);
    pass(RESIGN_HOLD_TIMEOUTS * a.raft.election_timeout - TICK_MS);
    scripted_tick(&a);
    failover_peer_back(&failover);
    ck_assert_int_eq(a.raft.state, RAFT_FOLLOWER);
    pass(TICK_MS);
    failover_peer_back(&failover);
    ck_assert_int_eq(a.raft.state, RAFT_CANDIDATE);
}
END_TEST

/* It is one of a pair, or the disks of both others hang. */
START_TEST(a_leader_stays_if_no_other_could_do_better)
{
    lead((unsigned)_i);
    world.servers[2].unsound = world.servers[3].unsound = _i == 3;
    append();
    pass(2 * LIMIT_MS);
    ck_assert(progress_is_stuck(&progress));
    ck_assert_int_eq(a.raft.state, RAFT_LEADER);
}
END_TEST

START_TEST(a_leader_hands_over_if_a_majority_cannot_send_it_proposals)
{
    lead(3);
    world.servers[2].unreached = true;
    pass(2 * LIMIT_MS);
    ck_assert_int_eq(world.cause, RESIGN_NONE);
    world.servers[3].unreached = true;
    pass(LIMIT_MS);
    ck_assert_int_eq(world.cause, RESIGN_NO_PROPOSALS);
    ck_assert_ptr_nonnull(scripted_last(&a, RAFT_IO_TIMEOUT_NOW, 2));
}
END_TEST

/* Each entry takes two seconds, as on a full line. */
START_TEST(a_leader_with_a_backlog_stays_although_proposals_are_late)
{
    lead(3);
    world.servers[2].unreached = world.servers[3].unreached = true;
    for (unsigned i = 0; i < 3; i++) {
        append();
        pass(2000);
        ck_assert_int_eq(world.cause, RESIGN_NONE);
        world.servers[2].stored++;
        world.servers[3].stored++;
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("progress");
    TCase *tcase = tcase_create("progress");

    tcase_add_test(tcase, a_member_that_answers_without_storing_is_late_at_the_limit);
    tcase_add_test(tcase, an_idle_leader_finds_a_member_that_does_not_answer);
    tcase_add_test(tcase, a_member_is_in_time_while_a_large_entry_arrives);
    tcase_add_test(tcase, time_in_which_the_leader_did_not_run_does_not_count);
    tcase_add_test(tcase, a_follower_finds_its_leader_stuck_while_proposals_get_no_answer);
    tcase_add_test(tcase, a_leader_that_commits_nothing_steps_down_and_lets_the_others_stand_first);
    tcase_add_loop_test(tcase, a_leader_stays_if_no_other_could_do_better, 2, 4);
    tcase_add_test(tcase, a_leader_hands_over_if_a_majority_cannot_send_it_proposals);
    tcase_add_test(tcase, a_leader_with_a_backlog_stays_although_proposals_are_late);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
