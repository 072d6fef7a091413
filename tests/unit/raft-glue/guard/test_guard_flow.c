/* Tests the guard's rules for followers that catch up, R23 and R24, on the real library. Server 1
 * leads, and server 3 is behind. The simulator's scenarios narrow-* measure whole transfers. */
#include <string.h>

#include "raft-glue/guard/guard_private.h"
#include "raft-glue/guard/members.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define WITHOUT(rule) (GUARD_RULES_ALL & ~(unsigned)(rule))
#define SNAPSHOT_INDEX 10u
#define SNAPSHOT_SIZE 1000000u
#define INSTALL_MS 5000u
#define FRAMES_MAX 256u

static struct scripted leader, follower;
static bool parts_are_read;
static unsigned snapshots_loaded, snapshots_assembled;
static uint64_t data_sent;
static struct frame {
    raft_id to;
    size_t size;
    uint8_t *base;
} frames[FRAMES_MAX];
static unsigned frame_count;
static struct raft_io_snapshot_get *loading;

static uint8_t byte_at(size_t offset)
{
    return (uint8_t)(offset % 251);
}

static bool reads_parts(void *data, raft_id server)
{
    (void)data;
    (void)server;
    return parts_are_read;
}

static bool send_part(void *data, raft_id server, struct bytes frame)
{
    (void)data;
    ck_assert_uint_lt(frame_count, FRAMES_MAX);
    frames[frame_count] = (struct frame){server, frame.size, raft_malloc(frame.size)};
    memcpy(frames[frame_count++].base, frame.base, frame.size);
    data_sent += frame.size - PART_HEAD_SIZE;
    return true;
}

/* This only checks the message. A test installs the snapshot itself if it needs that. */
static enum qh_err assembled(void *data, raft_id server, struct bytes body)
{
    struct raft_message message;
    size_t same = 0;

    (void)data;
    ck_assert_uint_eq(server, 1);
    ck_assert_int_eq(codec_decode(body, &message), QH_OK);
    ck_assert_uint_eq(message.install_snapshot.data.len, SNAPSHOT_SIZE);
    while (same < SNAPSHOT_SIZE &&
           ((const uint8_t *)message.install_snapshot.data.base)[same] == byte_at(same)) {
        same++;
    }
    ck_assert_uint_eq(same, SNAPSHOT_SIZE);
    codec_message_close(&message);
    snapshots_assembled++;
    return QH_OK;
}

static int snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request,
                        raft_io_snapshot_get_cb cb)
{
    (void)io;
    request->cb = cb;
    loading = request;
    return 0;
}

static void finish_loading(void)
{
    struct raft_io_snapshot_get *request = loading;
    struct raft_snapshot *snapshot;

    if (request == NULL) {
        return;
    }
    snapshot = raft_calloc(1, sizeof *snapshot);
    *snapshot = (struct raft_snapshot){.index = leader.raft.log.snapshot.last_index,
                                       .term = 1,
                                       .configuration_index = 1,
                                       .bufs = raft_malloc(sizeof *snapshot->bufs),
                                       .n_bufs = 1};
    ck_assert_int_eq(raft_configuration_add(&snapshot->configuration, 1, "one", RAFT_VOTER), 0);
    snapshot->bufs[0] = (struct raft_buffer){raft_malloc(SNAPSHOT_SIZE), SNAPSHOT_SIZE};
    for (size_t i = 0; i < SNAPSHOT_SIZE; i++) {
        ((uint8_t *)snapshot->bufs[0].base)[i] = byte_at(i);
    }
    loading = NULL;
    snapshots_loaded++;
    request->cb(request, snapshot, 0);
}

static void start(struct scripted *node, raft_id id, unsigned rules, bool has_snapshot)
{
    scripted_init(node, id, rules);
    node->term = 1;
    if (has_snapshot) {
        node->snapshot_index = SNAPSHOT_INDEX;
        node->snapshot_term = 1;
        node->snapshot_voters = 3;
        node->first_index = SNAPSHOT_INDEX + 1;
    } else {
        scripted_store_change(node, 1, 3);
    }
    node->io.snapshot_get = snapshot_get;
    node->guard.callbacks.reads_parts = reads_parts;
    node->guard.callbacks.send_part = send_part;
    node->guard.callbacks.assembled = assembled;
    scripted_start(node);
    raft_set_install_snapshot_timeout(&node->raft, INSTALL_MS);
}

/* Complete the leader's sends with @status, and forget them. */
static void finish_sends(int status)
{
    for (unsigned i = 0; i < leader.sent_count; i++) {
        leader.sent[i].cb(leader.sent[i].request, status);
    }
    leader.sent_count = 0;
}

/* Let a heartbeat interval pass. Server 2 has everything, and keeps the leader in office. */
static void heartbeat(void)
{
    leader.now += leader.raft.heartbeat_timeout;
    follower.now += leader.raft.heartbeat_timeout;
    scripted_append_result(&leader, 2, 2, 0, leader.raft.last_stored);
    scripted_tick(&leader);
    finish_loading();
}

static const struct raft_append_entries *last_entries(void)
{
    const struct scripted_message *sent = scripted_last(&leader, RAFT_IO_APPEND_ENTRIES, 3);

    ck_assert_ptr_nonnull(sent);
    return &sent->message.append_entries;
}

static unsigned count_entries_sent(void)
{
    unsigned count = 0;

    for (unsigned i = 0; i < leader.sent_count; i++) {
        const struct raft_message *message = &leader.sent[i].message;

        if (message->type == RAFT_IO_APPEND_ENTRIES && message->server_id == 3) {
            count += message->append_entries.n_entries;
        }
    }
    return count;
}

static void elect(unsigned rules, bool has_snapshot)
{
    parts_are_read = true;
    snapshots_loaded = snapshots_assembled = frame_count = 0;
    data_sent = 0;
    loading = NULL;
    start(&leader, 1, rules, has_snapshot);
    scripted_elect(&leader);
    scripted_disk_all(&leader);
}

/* R23 */

/* Server 3 has the barrier at index 2. Its window has room for two commands, and it lacks five. */
static void fill_window(void)
{
    elect(GUARD_RULES_ALL, false);
    scripted_append_result(&leader, 3, 2, 0, 2);
    finish_sends(0);
    guard_flow_of(&leader.guard, 3)->window.size = 2ull * SCRIPTED_VALUE_SIZE;
    for (unsigned i = 0; i < 5; i++) {
        scripted_apply(&leader, "command");
    }
    scripted_disk_all(&leader);
}

START_TEST(r23_entries_wait_while_the_window_is_full_and_heartbeats_do_not)
{
    fill_window();
    ck_assert_uint_eq(count_entries_sent(), 2);
    for (unsigned i = 0; i < 3; i++) {
        finish_sends(0);
        heartbeat();
        ck_assert_uint_eq(last_entries()->prev_log_index, 4);
        ck_assert_uint_eq(count_entries_sent(), 0);
    }
    scripted_append_result(&leader, 3, 2, 0, 4);
    ck_assert_uint_eq(last_entries()->prev_log_index, 4);
    ck_assert_uint_eq(count_entries_sent(), 3);
}
END_TEST

START_TEST(r23_lost_entries_are_sent_again_after_a_rejected_heartbeat)
{
    fill_window();
    finish_sends(RAFT_NOCONNECTION);
    scripted_append_result(&leader, 3, 2, 4, 2);
    heartbeat();
    ck_assert_uint_eq(last_entries()->prev_log_index, 2);
    finish_sends(0);
    scripted_append_result(&leader, 3, 2, 0, 2);
    heartbeat();
    ck_assert_uint_eq(count_entries_sent(), 2);
    ck_assert_uint_eq(last_entries()->prev_log_index, 3);
}
END_TEST

/* The entries in the next message when three commands, a configuration and a command wait. */
static unsigned entries_up_to_a_change(bool in_parts)
{
    static struct raft_change change;

    fill_window();
    parts_are_read = in_parts;
    heartbeat();
    ck_assert_int_eq(raft_add(&leader.raft, &change, 4, "four", NULL), 0);
    scripted_apply(&leader, "command");
    scripted_disk_all(&leader);
    finish_sends(0);
    guard_flow_of(&leader.guard, 3)->window.was_full = false;
    scripted_append_result(&leader, 3, 2, 0, 3);
    return last_entries()->n_entries;
}

START_TEST(r23_an_older_release_gets_all_configurations_in_one_message)
{
    ck_assert_uint_eq(entries_up_to_a_change(true), 1);
    ck_assert_uint_eq(entries_up_to_a_change(false), 5);
}
END_TEST

/* The number of entries in three probes, when the follower lacks more than a probe may carry. */
static unsigned entries_in_probes(unsigned rules)
{
    static struct raft_apply requests[3];

    elect(rules, false);
    for (unsigned i = 0; i < 3; i++) {
        struct raft_buffer buffer = {raft_calloc(1, SCRIPTED_DATA_SIZE_MAX),
                                     SCRIPTED_DATA_SIZE_MAX};

        ck_assert_int_eq(raft_apply(&leader.raft, &requests[i], &buffer, 1, NULL), 0);
    }
    finish_sends(0);
    for (unsigned i = 0; i < 3; i++) {
        heartbeat();
    }
    return count_entries_sent();
}

START_TEST(r23_probes_do_not_repeat_the_missing_entries)
{
    ck_assert_uint_eq(entries_in_probes(WITHOUT(GUARD_R23_FLOW_CONTROL)), 12);
    ck_assert_uint_eq(entries_in_probes(GUARD_RULES_ALL), 0);
}
END_TEST

/* The first heartbeat to server 3 fails, and the server then turns out to lack only the barrier. */
static unsigned snapshots_after_a_failed_send(unsigned rules)
{
    elect(rules, true);
    finish_sends(RAFT_NOCONNECTION);
    heartbeat();
    scripted_append_result(&leader, 3, 2, SNAPSHOT_INDEX + 1, SNAPSHOT_INDEX);
    heartbeat();
    return snapshots_loaded;
}

START_TEST(r23_a_failed_send_does_not_cost_a_snapshot)
{
    ck_assert_uint_eq(snapshots_after_a_failed_send(WITHOUT(GUARD_R23_FLOW_CONTROL)), 1);
    ck_assert_uint_eq(snapshots_after_a_failed_send(GUARD_RULES_ALL), 0);
}
END_TEST

/* R24 */

static void meet_leader(void)
{
    start(&follower, 3, GUARD_RULES_ALL, false);
    scripted_append_entries(&follower, 1,
                            (struct raft_append_entries){
                                .term = 2, .prev_log_index = SNAPSHOT_INDEX, .prev_log_term = 1},
                            NULL, 0);
}

static void begin_snapshot(unsigned rules, bool in_parts)
{
    elect(rules, true);
    parts_are_read = in_parts;
    meet_leader();
    scripted_append_result(&leader, 3, 2, SNAPSHOT_INDEX, 1);
    heartbeat();
    ck_assert_uint_eq(snapshots_loaded, 1);
}

/* Deliver the frames that are on their way now, except the one with the index @lost. */
static void deliver_frames(unsigned lost)
{
    struct frame taken[FRAMES_MAX];
    unsigned count = frame_count;

    memcpy(taken, frames, sizeof taken);
    frame_count = 0;
    for (unsigned i = 0; i < count; i++) {
        struct guard *to = taken[i].to == 1 ? &leader.guard : &follower.guard;
        struct bytes body = {taken[i].base, taken[i].size};

        if (i != lost) {
            ck_assert_int_eq(guard_receive_part(to, taken[i].to == 1 ? 3 : 1, body), QH_OK);
        }
        raft_free(taken[i].base);
    }
}

static void round_trip(void)
{
    deliver_frames(FRAMES_MAX);
    deliver_frames(FRAMES_MAX);
}

/* Let @duration_ms pass on a link that loses all parts. Server 3 still rejects heartbeats. */
static void lose_frames_for(unsigned duration_ms)
{
    for (raft_time end_ms = leader.now + duration_ms; leader.now < end_ms;) {
        while (frame_count > 0) {
            raft_free(frames[--frame_count].base);
        }
        finish_sends(0);
        scripted_append_result(&leader, 3, 2, SNAPSHOT_INDEX, 1);
        heartbeat();
    }
}

static void finish_transfer(void)
{
    for (unsigned i = 0; i < 40 && snapshots_assembled == 0; i++) {
        finish_sends(0);
        heartbeat();
        round_trip();
    }
    ck_assert_uint_eq(snapshots_assembled, 1);
}

START_TEST(the_bytes_of_a_large_message_keep_both_nodes_in_their_roles)
{
    elect(GUARD_RULES_ALL, true);
    meet_leader();
    for (unsigned i = 0; i < 30; i++) {
        finish_sends(0);
        leader.now += leader.raft.heartbeat_timeout;
        follower.now += leader.raft.heartbeat_timeout;
        guard_hear_leader(&follower.guard);
        scripted_deliver(&leader, &follower, follower.sent_count - 1);
        scripted_tick(&leader);
        scripted_tick(&follower);
    }
    ck_assert_int_eq(leader.raft.state, RAFT_LEADER);
    ck_assert_uint_eq(follower.guard.role.leader, 1);
    ck_assert_uint_eq(guard_progress_of(&leader.raft, 3)->match_index, 0);
}
END_TEST

static void note_applied(void *data, raft_index index, raft_term term)
{
    (void)data;
    (void)term;
    ck_assert_uint_le(index, follower.raft.last_stored);
}

START_TEST(a_snapshot_may_be_the_first_message_after_a_start)
{
    start(&follower, 3, GUARD_RULES_ALL, true);
    follower.guard.callbacks.applied = note_applied;
    scripted_install(&follower, 1, 2, SNAPSHOT_INDEX + 5, 2, 3);
    scripted_disk_all(&follower);
    ck_assert_uint_eq(follower.guard.applied_told, SNAPSHOT_INDEX + 5);
}
END_TEST

START_TEST(r24_a_snapshot_is_sent_once_and_within_the_window)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    ck_assert_uint_eq(data_sent, WINDOW_SIZE_FIRST);
    finish_transfer();
    ck_assert_uint_eq(data_sent, follower.guard.incoming.size);
}
END_TEST

START_TEST(r24_a_lost_part_costs_one_window)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    deliver_frames(0);
    finish_transfer();
    ck_assert_uint_eq(data_sent, follower.guard.incoming.size + WINDOW_SIZE_FIRST);
}
END_TEST

START_TEST(r24_the_time_out_begins_anew_with_each_receipt)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    for (unsigned i = 0; i < 3; i++) {
        round_trip();
        round_trip();
        ck_assert_uint_eq(guard_moved_ms(&leader.guard, 3), leader.now);
        lose_frames_for(INSTALL_MS - leader.raft.heartbeat_timeout);
        ck_assert_uint_eq(snapshots_loaded, 1);
        guard_flow_of(&leader.guard, 3)->window.size = WINDOW_SIZE_MIN;
    }
    lose_frames_for(leader.raft.election_timeout);
    ck_assert_uint_eq(snapshots_loaded, 2);
}
END_TEST

START_TEST(r24_a_new_attempt_continues_where_the_follower_is)
{
    uint64_t received;

    begin_snapshot(GUARD_RULES_ALL, true);
    round_trip();
    round_trip();
    received = follower.guard.incoming.received;
    lose_frames_for(INSTALL_MS + leader.raft.election_timeout);
    ck_assert_uint_eq(snapshots_loaded, 2);
    data_sent = 0;
    finish_transfer();
    ck_assert_uint_eq(data_sent, follower.guard.incoming.size - received);
}
END_TEST

START_TEST(r24_a_follower_that_has_restarted_gets_the_snapshot_from_its_beginning)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    round_trip();
    raft_free(follower.guard.incoming.base);
    meet_leader();
    finish_transfer();
}
END_TEST

START_TEST(r24_a_complete_snapshot_waits_until_libraft_can_install_it)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    follower.guard.truncate_pending = true;
    for (unsigned i = 0; i < 10; i++) {
        round_trip();
    }
    ck_assert_uint_eq(follower.guard.incoming.received, follower.guard.incoming.size);
    ck_assert_uint_eq(snapshots_assembled, 0);
    follower.guard.truncate_pending = false;
    finish_transfer();
    ck_assert_uint_eq(data_sent, follower.guard.incoming.size);
}
END_TEST

START_TEST(r24_a_heartbeat_ends_the_transfer_if_the_answer_to_the_snapshot_is_lost)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    finish_transfer();
    scripted_install(&follower, 1, 2, SNAPSHOT_INDEX, 1, 3);
    scripted_disk_all(&follower);
    finish_sends(0);
    heartbeat();
    scripted_deliver(&follower, &leader,
                     (unsigned)(scripted_last(&leader, RAFT_IO_APPEND_ENTRIES, 3) - leader.sent));
    scripted_deliver(&leader, &follower, follower.sent_count - 1);
    heartbeat();
    ck_assert_uint_eq(count_entries_sent(), 1);
    ck_assert_ptr_null(guard_flow_of(&leader.guard, 3)->outgoing.request);
}
END_TEST

START_TEST(r24_parts_are_taken_only_from_the_leader_and_forgotten_when_it_is_silent)
{
    const struct flow_incoming *incoming = &follower.guard.incoming;

    begin_snapshot(GUARD_RULES_ALL, true);
    ck_assert_int_eq(
        guard_receive_part(&follower.guard, 2, (struct bytes){frames[0].base, frames[0].size}),
        QH_OK);
    ck_assert_uint_eq(incoming->leader, 0);
    round_trip();
    ck_assert_uint_le(incoming->room, 2ull * WINDOW_SIZE_FIRST);
    follower.now += (raft_time)FLOW_INCOMING_PATIENCE * INSTALL_MS - 1;
    guard_tick_incoming(&follower.guard);
    ck_assert_uint_eq(incoming->received, WINDOW_SIZE_FIRST);
    follower.now++;
    guard_tick_incoming(&follower.guard);
    ck_assert_ptr_null(incoming->base);
}
END_TEST

/* The transport needs twice the time-out to send the snapshot as one message. */
static unsigned snapshots_to_an_older_release(unsigned rules)
{
    struct scripted_message whole;

    begin_snapshot(rules, false);
    whole = leader.sent[--leader.sent_count];
    ck_assert_int_eq(whole.message.type, RAFT_IO_INSTALL_SNAPSHOT);
    lose_frames_for(2 * INSTALL_MS);
    whole.cb(whole.request, 0);
    ck_assert_uint_eq(data_sent, 0);
    return snapshots_loaded;
}

START_TEST(r24_an_older_release_gets_one_message_however_long_it_takes)
{
    ck_assert_uint_gt(snapshots_to_an_older_release(WITHOUT(GUARD_R24_SNAPSHOT_PARTS)), 1);
    ck_assert_uint_eq(snapshots_to_an_older_release(GUARD_RULES_ALL), 1);
}
END_TEST

START_TEST(r24_a_follower_that_goes_back_to_an_older_release_gets_one_message)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    round_trip();
    parts_are_read = false;
    heartbeat();
    ck_assert_ptr_nonnull(scripted_last(&leader, RAFT_IO_INSTALL_SNAPSHOT, 3));
}
END_TEST

/* Server 2 also needs a snapshot. Returns the index of the one that it gets. */
static raft_index ask_for_second(int role)
{
    members_find(&leader.raft, 2)->role = role;
    *guard_progress_of(&leader.raft, 2) =
        (struct raft_progress){.next_index = 1, .recent_recv = true};
    for (unsigned i = 0; i < 2; i++) {
        leader.now += leader.raft.heartbeat_timeout;
        scripted_tick(&leader);
        finish_loading();
    }
    ck_assert_ptr_nonnull(guard_flow_of(&leader.guard, 2)->outgoing.request);
    return guard_flow_of(&leader.guard, 2)->snapshot_index;
}

START_TEST(r24_followers_share_one_copy_of_a_snapshot)
{
    begin_snapshot(GUARD_RULES_ALL, true);
    ck_assert_uint_eq(ask_for_second(RAFT_VOTER), SNAPSHOT_INDEX);
    ck_assert_uint_eq(snapshots_loaded, 1);
    guard_end_outgoing(guard_flow_of(&leader.guard, 3));
    ck_assert_ptr_nonnull(leader.guard.shared.copies);
    guard_end_outgoing(guard_flow_of(&leader.guard, 2));
    ck_assert_ptr_null(leader.guard.shared.copies);
}
END_TEST

/* The leader takes a new snapshot while the standby 3 gets an older one. The log begins at
 * SNAPSHOT_INDEX + 1. */
static void outdate_transfer(bool continues)
{
    elect(GUARD_RULES_ALL, true);
    members_find(&leader.raft, 3)->role = RAFT_STANDBY;
    scripted_append_result(&leader, 3, 2, SNAPSHOT_INDEX, 1);
    leader.raft.log.snapshot.last_index += continues;
    heartbeat();
    scripted_apply(&leader, "command");
    scripted_disk_all(&leader);
    leader.raft.log.snapshot.last_index = SNAPSHOT_INDEX + 2;
}

START_TEST(r24_standbys_share_an_older_snapshot_while_the_log_continues_from_it)
{
    outdate_transfer(true);
    ck_assert_uint_eq(ask_for_second(RAFT_STANDBY), SNAPSHOT_INDEX + 1);
    outdate_transfer(true);
    ck_assert_uint_eq(ask_for_second(RAFT_VOTER), SNAPSHOT_INDEX + 2);
    outdate_transfer(false);
    ck_assert_uint_eq(ask_for_second(RAFT_STANDBY), SNAPSHOT_INDEX + 2);
    scripted_tick(&leader);
    ck_assert_uint_eq(guard_flow_of(&leader.guard, 3)->snapshot_index, SNAPSHOT_INDEX + 2);
}
END_TEST

START_TEST(r24_entries_are_kept_only_for_a_follower_that_makes_progress)
{
    fill_window();
    raft_set_snapshot_trailing(&leader.raft, 1);
    ck_assert_uint_eq(guard_trailing_needed(&leader.guard, 7, 0), 6);
    leader.now += INSTALL_MS;
    ck_assert_uint_eq(guard_trailing_needed(&leader.guard, 7, 0), 1);
}
END_TEST

START_TEST(r24_the_kept_entries_are_limited_by_the_size_of_the_snapshot)
{
    struct raft_entry *entry;

    fill_window();
    raft_set_snapshot_trailing(&leader.raft, 1);
    entry = (struct raft_entry *)(uintptr_t)guard_log_entry(&leader.raft, 7);
    entry->buf.len = FLOW_KEPT_SIZE_EXTRA + 2 * 100 - 5 * SCRIPTED_VALUE_SIZE;
    ck_assert_uint_eq(guard_trailing_needed(&leader.guard, 7, 100), 6);
    entry->buf.len++;
    ck_assert_uint_eq(guard_trailing_needed(&leader.guard, 7, 100), 1);
}
END_TEST

static int promotion_status;

static void promoted(struct raft_change *change, int status)
{
    (void)change;
    promotion_status = status;
}

START_TEST(a_promotion_lasts_until_the_time_that_was_last_set)
{
    static struct raft_change change;

    elect(GUARD_RULES_ALL, false);
    ck_assert(!members_promote_until(&leader.raft, 0));
    members_find(&leader.raft, 3)->role = RAFT_SPARE;
    promotion_status = -1;
    ck_assert_int_eq(raft_assign(&leader.raft, &change, 3, RAFT_VOTER, promoted), 0);
    for (unsigned i = 0; i < 1000; i++) {
        ck_assert(members_promote_until(&leader.raft, leader.now + leader.raft.heartbeat_timeout));
        finish_sends(0);
        heartbeat();
    }
    ck_assert_int_eq(promotion_status, -1);
    heartbeat();
    ck_assert_int_eq(promotion_status, RAFT_NOCONNECTION);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("guard_flow");
    TCase *tcase = tcase_create("flow");

    tcase_add_test(tcase, r23_entries_wait_while_the_window_is_full_and_heartbeats_do_not);
    tcase_add_test(tcase, r23_lost_entries_are_sent_again_after_a_rejected_heartbeat);
    tcase_add_test(tcase, r23_an_older_release_gets_all_configurations_in_one_message);
    tcase_add_test(tcase, r23_probes_do_not_repeat_the_missing_entries);
    tcase_add_test(tcase, r23_a_failed_send_does_not_cost_a_snapshot);
    tcase_add_test(tcase, the_bytes_of_a_large_message_keep_both_nodes_in_their_roles);
    tcase_add_test(tcase, a_snapshot_may_be_the_first_message_after_a_start);
    tcase_add_test(tcase, r24_a_snapshot_is_sent_once_and_within_the_window);
    tcase_add_test(tcase, r24_a_lost_part_costs_one_window);
    tcase_add_test(tcase, r24_the_time_out_begins_anew_with_each_receipt);
    tcase_add_test(tcase, r24_a_new_attempt_continues_where_the_follower_is);
    tcase_add_test(tcase, r24_a_follower_that_has_restarted_gets_the_snapshot_from_its_beginning);
    tcase_add_test(tcase, r24_a_complete_snapshot_waits_until_libraft_can_install_it);
    tcase_add_test(tcase, r24_a_heartbeat_ends_the_transfer_if_the_answer_to_the_snapshot_is_lost);
    tcase_add_test(tcase, r24_parts_are_taken_only_from_the_leader_and_forgotten_when_it_is_silent);
    tcase_add_test(tcase, r24_an_older_release_gets_one_message_however_long_it_takes);
    tcase_add_test(tcase, r24_a_follower_that_goes_back_to_an_older_release_gets_one_message);
    tcase_add_test(tcase, r24_followers_share_one_copy_of_a_snapshot);
    tcase_add_test(tcase, r24_standbys_share_an_older_snapshot_while_the_log_continues_from_it);
    tcase_add_test(tcase, r24_entries_are_kept_only_for_a_follower_that_makes_progress);
    tcase_add_test(tcase, r24_the_kept_entries_are_limited_by_the_size_of_the_snapshot);
    tcase_add_test(tcase, a_promotion_lasts_until_the_time_that_was_last_set);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
