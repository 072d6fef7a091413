/* Tests the guard's rules for standbys, R25 and R26, and the links of a standby, on the real
 * library. Server 1 leads four voters, and demotes server 4. */
#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define WITHOUT(rule) (GUARD_RULES_ALL & ~(unsigned)(rule))
#define TERM 2u
#define DEMOTED 4u
#define CHANGE_INDEX 3u /* after the first configuration and the barrier */

static struct scripted node;
static struct raft_change change;

static void finish_sends(void)
{
    for (unsigned i = 0; i < node.sent_count; i++) {
        node.sent[i].cb(node.sent[i].request, 0);
    }
    node.sent_count = 0;
}

/* Count what the demoted server was sent since finish_sends(). */
static unsigned count_sent(bool entries)
{
    unsigned count = 0;

    for (unsigned i = 0; i < node.sent_count; i++) {
        const struct raft_message *message = &node.sent[i].message;

        if (message->type == RAFT_IO_APPEND_ENTRIES && message->server_id == DEMOTED) {
            count += entries ? message->append_entries.n_entries : 1;
        }
    }
    return count;
}

static void tick(void)
{
    node.now += node.raft.heartbeat_timeout;
    scripted_tick(&node);
}

static void start(raft_id id, unsigned rules)
{
    scripted_init(&node, id, rules);
    node.term = 1;
    scripted_store_change(&node, 1, 4);
    scripted_start(&node);
}

/* The change is on the leader's disk, and is not committed. */
static void demote(unsigned rules)
{
    start(1, rules);
    scripted_time_out(&node);
    scripted_vote_result(&node, 2, TERM, true, raft_tribool_false);
    scripted_vote_result(&node, 3, TERM, true, raft_tribool_false);
    scripted_disk_all(&node);
    for (raft_id id = 2; id <= 4; id++) {
        scripted_append_result(&node, id, TERM, 0, CHANGE_INDEX - 1);
    }
    finish_sends();
    ck_assert_int_eq(members_may_change(&node.raft, DEMOTED, true), QH_OK);
    ck_assert_int_eq(raft_assign(&node.raft, &change, DEMOTED, RAFT_STANDBY, NULL), 0);
    scripted_disk_all(&node);
    tick();
}

/* All servers have the change. */
static void begin_with_standby(unsigned rules)
{
    demote(rules);
    for (raft_id id = 2; id <= 4; id++) {
        scripted_append_result(&node, id, TERM, 0, CHANGE_INDEX);
    }
    finish_sends();
}

/* Server 2 answers, and keeps the leader in office. */
static void pass_silently(unsigned ms)
{
    for (raft_time end_ms = node.now + ms; node.now < end_ms;) {
        finish_sends();
        scripted_append_result(&node, 2, TERM, 0, node.raft.last_stored);
        tick();
    }
}

START_TEST(r25_a_demoted_voter_gets_the_change_when_it_is_committed)
{
    demote(WITHOUT(GUARD_R25_STANDBY_HELD_BACK));
    ck_assert_uint_eq(count_sent(true), 1);

    demote(GUARD_RULES_ALL);
    tick();
    ck_assert_uint_eq(count_sent(true), 0);
    ck_assert_uint_eq(count_sent(false), 2); /* It still hears its leader. */
    scripted_append_result(&node, 2, TERM, 0, CHANGE_INDEX);
    ck_assert_uint_eq(node.raft.commit_index, CHANGE_INDEX);
    scripted_append_result(&node, DEMOTED, TERM, 0, CHANGE_INDEX - 1);
    tick();
    ck_assert_uint_eq(count_sent(true), 1);
}
END_TEST

START_TEST(r25_a_probe_does_not_carry_the_change_either)
{
    demote(GUARD_RULES_ALL);
    scripted_append_result(&node, DEMOTED, TERM, CHANGE_INDEX, CHANGE_INDEX - 1);
    tick();
    ck_assert(!guard_flow_of(&node.guard, DEMOTED)->throttled);
    ck_assert_uint_eq(count_sent(true), 0);
}
END_TEST

static void elect_beside_standby(unsigned rules)
{
    start(1, rules);
    members_find(&node.raft, DEMOTED)->role = RAFT_STANDBY;
    scripted_elect(&node);
    scripted_disk_all(&node);
    scripted_append_result(&node, DEMOTED, TERM, 0, 1);
    tick();
}

START_TEST(r25_a_standby_gets_the_barrier_when_it_is_committed)
{
    elect_beside_standby(WITHOUT(GUARD_R25_STANDBY_HELD_BACK));
    ck_assert_uint_eq(count_sent(true), 1);

    elect_beside_standby(GUARD_RULES_ALL);
    ck_assert_uint_eq(count_sent(true), 0);
    scripted_append_result(&node, 2, TERM, 0, 2);
    scripted_append_result(&node, DEMOTED, TERM, 0, 1);
    tick();
    ck_assert_uint_eq(count_sent(true), 1);
}
END_TEST

START_TEST(a_standby_gets_commands_at_once_and_commits_none)
{
    begin_with_standby(GUARD_RULES_ALL);
    scripted_apply(&node, "one");
    scripted_disk_all(&node);
    ck_assert_uint_eq(count_sent(true), 1);
    scripted_append_result(&node, DEMOTED, TERM, 0, CHANGE_INDEX + 1);
    ck_assert_uint_eq(node.raft.commit_index, CHANGE_INDEX);
    scripted_append_result(&node, 3, TERM, 0, CHANGE_INDEX + 1);
    ck_assert_uint_eq(node.raft.commit_index, CHANGE_INDEX + 1);
}
END_TEST

START_TEST(removed_servers_do_not_keep_a_new_one_from_learning_of_commits)
{
    begin_with_standby(GUARD_RULES_ALL);
    for (unsigned i = 0; i < GUARD_TOLD_MAX; i++) {
        node.guard.told[i].server = 100 + i;
    }
    scripted_apply(&node, "one");
    scripted_disk_all(&node);
    scripted_append_result(&node, DEMOTED, TERM, 0, CHANGE_INDEX + 1);
    scripted_append_result(&node, 3, TERM, 0, CHANGE_INDEX + 1);
    finish_sends();
    guard_tell_commit(&node.guard, DEMOTED);
    ck_assert_uint_eq(count_sent(false), 1);
}
END_TEST

START_TEST(a_leader_that_hears_only_a_standby_steps_down)
{
    begin_with_standby(GUARD_RULES_ALL);
    for (unsigned i = 0; i < 2; i++) {
        scripted_append_result(&node, DEMOTED, TERM, 0, CHANGE_INDEX);
        scripted_time_out(&node);
    }
    ck_assert_int_eq(node.raft.state, RAFT_FOLLOWER);
}
END_TEST

static int (*real_send)(struct raft_io *io, struct raft_io_send *request,
                        const struct raft_message *message, raft_io_send_cb cb);
static unsigned failed_sends;

static int send_to_voters(struct raft_io *io, struct raft_io_send *request,
                          const struct raft_message *message, raft_io_send_cb cb)
{
    failed_sends += message->server_id == DEMOTED;
    return message->server_id == DEMOTED ? RAFT_NOCONNECTION : real_send(io, request, message, cb);
}

static unsigned count_attempts_for_five_commands(unsigned rules)
{
    begin_with_standby(rules);
    real_send = node.io.send;
    node.io.send = send_to_voters;
    failed_sends = 0;
    for (unsigned i = 0; i < 5; i++) {
        scripted_apply(&node, "one");
    }
    node.io.send = real_send;
    return failed_sends;
}

START_TEST(r26_a_dead_standby_is_not_tried_with_each_entry)
{
    ck_assert_uint_eq(count_attempts_for_five_commands(WITHOUT(GUARD_R26_SILENT_STANDBY_PARKED)),
                      5);
    ck_assert_uint_eq(count_attempts_for_five_commands(GUARD_RULES_ALL), 1);
}
END_TEST

START_TEST(r26_a_standby_that_returns_continues_where_it_was)
{
    (void)count_attempts_for_five_commands(GUARD_RULES_ALL);
    scripted_disk_all(&node);
    pass_silently(500);
    ck_assert_uint_eq(count_sent(false), 1);
    ck_assert_uint_eq(count_sent(true), 0);
    scripted_append_result(&node, DEMOTED, TERM, node.raft.last_stored, CHANGE_INDEX);
    tick();
    ck_assert_uint_eq(count_sent(true), 5);
}
END_TEST

static unsigned count_queued_after_silence(unsigned rules, unsigned silence_ms)
{
    begin_with_standby(rules);
    pass_silently(silence_ms);
    finish_sends();
    for (unsigned i = 0; i < 3; i++) {
        tick();
    }
    return count_sent(false);
}

START_TEST(r26_one_heartbeat_waits_for_a_frozen_standby)
{
    ck_assert_uint_eq(
        count_queued_after_silence(WITHOUT(GUARD_R26_SILENT_STANDBY_PARKED), FLOW_SILENCE_MS), 3);
    ck_assert_uint_eq(count_queued_after_silence(GUARD_RULES_ALL, FLOW_SILENCE_MS / 2), 3);
    ck_assert_uint_eq(count_queued_after_silence(GUARD_RULES_ALL, FLOW_SILENCE_MS), 1);
    ck_assert_uint_eq(guard_flow_of(&node.guard, 3)->parked_index, 0); /* a silent voter */
}
END_TEST

/* This node is server 4, and knows itself and server 3 as standbys. */
static void begin_as_standby(void)
{
    start(4, GUARD_RULES_ALL);
    members_find(&node.raft, 3)->role = RAFT_STANDBY;
    members_find(&node.raft, 4)->role = RAFT_STANDBY;
}

START_TEST(a_standby_stands_for_no_election)
{
    begin_as_standby();
    scripted_append_entries(&node, 1, (struct raft_append_entries){.term = 1}, NULL, 0);
    scripted_timeout_now(
        &node, 1, (struct raft_timeout_now){.term = 1, .last_log_index = 1, .last_log_term = 1});
    scripted_time_out(&node);
    ck_assert_uint_eq(node.guard.role.leader, 0);
    ck_assert(!guard_campaign(&node.guard));
    ck_assert_int_eq(node.raft.state, RAFT_FOLLOWER);
}
END_TEST

START_TEST(a_standby_needs_a_link_to_another_only_after_a_request)
{
    begin_as_standby();
    ck_assert(guard_needs_link(&node.guard, 1));
    scripted_append_result(&node, 3, 1, 0, 1);
    scripted_vote_result(&node, 3, 1, false, raft_tribool_true);
    ck_assert(!guard_needs_link(&node.guard, 3));
    scripted_vote(&node, 3,
                  (struct raft_request_vote){.term = 2, .candidate_id = 3, .pre_vote = true});
    node.now += GUARD_LINK_MS - 1;
    ck_assert(guard_needs_link(&node.guard, 3));
    node.now++;
    ck_assert(!guard_needs_link(&node.guard, 3));
}
END_TEST

/* One large message may take longer than GUARD_LINK_MS. */
START_TEST(a_standby_keeps_the_link_to_its_leader)
{
    begin_as_standby();
    scripted_append_entries(&node, 3, (struct raft_append_entries){.term = 2}, NULL, 0);
    node.now += GUARD_LINK_MS;
    ck_assert(guard_needs_link(&node.guard, 3));
    scripted_tick(&node);
    ck_assert(!guard_needs_link(&node.guard, 3));
}
END_TEST

START_TEST(a_standby_gets_fewer_heartbeats_but_each_entry_at_once)
{
    begin_with_standby(GUARD_RULES_ALL);
    guard_pace_heartbeats(&node.guard, DEMOTED, 3);
    for (unsigned i = 0; i < 6; i++) {
        tick();
    }
    ck_assert_uint_eq(count_sent(false), 2);
    ck_assert_uint_eq(node.sent_count, 2 + 2 * 6);
    finish_sends();
    scripted_apply(&node, "x");
    ck_assert_uint_eq(count_sent(true), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("guard_standby");
    TCase *tcase = tcase_create("standby");

    tcase_add_test(tcase, r25_a_demoted_voter_gets_the_change_when_it_is_committed);
    tcase_add_test(tcase, r25_a_probe_does_not_carry_the_change_either);
    tcase_add_test(tcase, r25_a_standby_gets_the_barrier_when_it_is_committed);
    tcase_add_test(tcase, a_standby_gets_commands_at_once_and_commits_none);
    tcase_add_test(tcase, removed_servers_do_not_keep_a_new_one_from_learning_of_commits);
    tcase_add_test(tcase, a_leader_that_hears_only_a_standby_steps_down);
    tcase_add_test(tcase, r26_a_dead_standby_is_not_tried_with_each_entry);
    tcase_add_test(tcase, r26_a_standby_that_returns_continues_where_it_was);
    tcase_add_test(tcase, r26_one_heartbeat_waits_for_a_frozen_standby);
    tcase_add_test(tcase, a_standby_stands_for_no_election);
    tcase_add_test(tcase, a_standby_needs_a_link_to_another_only_after_a_request);
    tcase_add_test(tcase, a_standby_keeps_the_link_to_its_leader);
    tcase_add_test(tcase, a_standby_gets_fewer_heartbeats_but_each_entry_at_once);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
