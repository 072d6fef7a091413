/* Tests when members are late and leaders are stuck. libraft and the guard are real. */
#include "raft-glue/log/progress.h"

#include "base/peer_fault.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define SERVERS_MAX 3u
#define TICK_MS 50u
#define LIMIT_MS PEER_FAULT_LATE_MS
#define BARRIER 2u /* its index */

static struct scripted a;
static struct progress progress;
static struct world {
    unsigned count;
    struct {
        raft_index stored; /* in each of its answers */
        bool mute;
    } servers[SERVERS_MAX + 1];
    struct progress_sample sample;
} world;

static void pass(unsigned ms)
{
    for (unsigned passed_ms = 0; passed_ms < ms; passed_ms += TICK_MS) {
        a.now += TICK_MS;
        a.guard.ticked = a.now; /* libraft gets no ticks, because its messages would fill a.sent */
        for (raft_id id = 2; id <= world.count && a.raft.state == RAFT_LEADER; id++) {
            if (!world.servers[id].mute) {
                scripted_append_result(&a, id, a.term, 0, world.servers[id].stored);
            }
        }
        world.sample.now_ms = a.now;
        progress_tick(&progress, &world.sample);
    }
}

static void begin(unsigned count)
{
    world = (struct world){.count = count};
    scripted_init(&a, 1, GUARD_RULES_ALL);
    a.term = 1;
    scripted_store_change(&a, 1, count);
    scripted_start(&a);
    progress_init(&progress, &a.guard);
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

TEST_MAIN()
{
    Suite *suite = suite_create("progress");
    TCase *tcase = tcase_create("progress");

    tcase_add_test(tcase, a_member_that_answers_without_storing_is_late_at_the_limit);
    tcase_add_test(tcase, an_idle_leader_finds_a_member_that_does_not_answer);
    tcase_add_test(tcase, a_member_is_in_time_while_a_large_entry_arrives);
    tcase_add_test(tcase, time_in_which_the_leader_did_not_run_does_not_count);
    tcase_add_test(tcase, a_follower_finds_its_leader_stuck_while_proposals_get_no_answer);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
