/* Tests on the real libraft which servers may authenticate log entries: a server with the cluster's
 * key, and a witness that leads. */
#include <string.h>

#include "base/secret.h"
#include "raft-glue/entry/entry.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/scripted.h"

#define WITHOUT(rule) (GUARD_RULES_ALL & ~(unsigned)(rule))
#define LEADER 2u  /* a data node */
#define WITNESS 3u /* of three servers */

static struct scripted a;
static struct secret *key;
static bool snapshot_is_right;

static void setup(void)
{
    static const uint8_t bytes[32] = "one key of thirty-two bytes ...";

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(secret_from(bytes, sizeof bytes, &key), QH_OK);
    snapshot_is_right = false;
}

static void teardown(void)
{
    secret_free(key);
}

static bool is_witness(void *data, raft_id server)
{
    (void)data;
    return server == WITNESS;
}

static bool digested(void *data, raft_index index, struct bytes snapshot)
{
    (void)data;
    (void)snapshot;
    return index > 0 && snapshot_is_right;
}

/* Builds a command with a MAC for its position, using the key. @previous and @previous_term
 * identify the preceding command. */
static struct scripted_entry proven(raft_term term, raft_index index, raft_index previous,
                                    raft_term previous_term, const char *text)
{
    struct entry_mac entry_mac = {
        .index = index, .term = term, .previous_index = previous, .previous_term = previous_term};
    const struct bytes list = {(const uint8_t *)text, strlen(text)};
    struct scripted_entry entry = {.term = term, .type = RAFT_COMMAND};
    size_t size = entry_size(1, list.size);
    uint8_t *base = (uint8_t *)entry.data;

    entry_encode(&list, 1, base, size);
    entry_expect_mac(base, size);
    entry.size = size + ENTRY_MAC_SIZE;
    entry_mac_write(key, &entry_mac, base, entry.size);
    return entry;
}

/* Server 1 of three, with the membership at index 1 and a proven command at 2. */
static void start(unsigned rules, const struct secret *with)
{
    struct scripted_entry first = proven(1, 2, 0, 0, "first");

    scripted_init(&a, 1, rules);
    a.guard.callbacks.is_keyless = is_witness;
    a.guard.callbacks.digested = digested;
    a.guard.key = with;
    a.guard.macs_required = true;
    a.term = 1;
    scripted_store_change(&a, 1, 3);
    a.entries[a.entry_count++] = first;
    scripted_start(&a);
}

/* @from leads term 5 and sends the entries after index 2. Returns the resulting log length. */
static raft_index receive(raft_id from, const struct scripted_entry *entries, unsigned count)
{
    scripted_append_entries(
        &a, from,
        (struct raft_append_entries){
            .term = 5, .prev_log_index = 2, .prev_log_term = 1, .leader_commit = 2 + count},
        entries, count);
    scripted_disk_all(&a);
    return raft_last_index(&a.raft);
}

START_TEST(r21_a_witness_passes_on_what_others_made)
{
    const struct scripted_entry entries[2] = {proven(2, 3, 2, 1, "three"),
                                              proven(4, 4, 3, 2, "four")};

    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, entries, 2), 4);
    ck_assert_uint_eq(scripted_last(&a, RAFT_IO_APPEND_ENTRIES_RESULT, WITNESS)
                          ->message.append_entries_result.last_log_index,
                      4);
    ck_assert_uint_eq(a.guard.refused_leader, 0);
}
END_TEST

START_TEST(r21_an_entry_that_nobody_with_the_key_made_is_refused)
{
    const struct scripted_entry plain = scripted_entry(5, "forged");

    start(WITHOUT(GUARD_R21_ENTRY_MACS), key);
    ck_assert_uint_eq(receive(WITNESS, &plain, 1), 3);
    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, &plain, 1), 2);
    ck_assert_uint_eq(a.guard.refused_leader, WITNESS);
    ck_assert_uint_eq(a.guard.refused_term, 5);
    ck_assert_uint_eq(a.raft.follower_state.current_leader.id, 0);
    /* A data node is not believed either. */
    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(LEADER, &plain, 1), 2);
}
END_TEST

START_TEST(r21_every_byte_of_an_entry_counts)
{
    for (size_t i = 0;; i++) {
        struct scripted_entry entry = proven(2, 3, 2, 1, "three");

        if (i == entry.size) {
            break;
        }
        entry.data[i] ^= 1;
        start(GUARD_RULES_ALL, key);
        ck_assert_uint_eq(receive(WITNESS, &entry, 1), 2);
    }
}
END_TEST

START_TEST(r21_an_entry_belongs_to_its_place)
{
    const struct scripted_entry early = proven(2, 4, 3, 2, "made for index 4");
    const struct scripted_entry after_another = proven(2, 3, 2, 2, "its log was another one");
    struct scripted_entry in_another_term = proven(2, 3, 2, 1, "three");

    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, &early, 1), 2);
    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, &after_another, 1), 2);
    start(GUARD_RULES_ALL, key);
    in_another_term.term = 3;
    ck_assert_uint_eq(receive(WITNESS, &in_another_term, 1), 2);
}
END_TEST

START_TEST(r21_nothing_may_stand_where_a_command_was)
{
    struct scripted_entry entries[2] = {{.term = 2, .type = RAFT_BARRIER, .size = 8},
                                        proven(2, 4, 3, 2, "four")};
    const raft_id voters[2] = {1, WITNESS};

    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, entries, 2), 2);
    entries[0] = scripted_change(2, voters, 2);
    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, entries, 2), 2);
}
END_TEST

/* This server has an entry of term 3 at index 4, which is truncated when index 3 changes. */
START_TEST(r21_what_is_cut_off_authenticates_nothing)
{
    const struct scripted_entry own[2] = {proven(2, 3, 2, 1, "own"), proven(3, 4, 3, 2, "own")};
    const struct scripted_entry others[2] = {proven(3, 3, 2, 1, "three"),
                                             scripted_entry(3, "forged")};

    start(GUARD_RULES_ALL, key);
    scripted_append_entries(
        &a, LEADER,
        (struct raft_append_entries){.term = 5, .prev_log_index = 2, .prev_log_term = 1}, own, 2);
    scripted_disk_all(&a);
    ck_assert_uint_eq(raft_last_index(&a.raft), 4);
    scripted_append_entries(
        &a, WITNESS,
        (struct raft_append_entries){.term = 6, .prev_log_index = 2, .prev_log_term = 1}, others,
        2);
    scripted_disk_all(&a);
    ck_assert_uint_eq(a.guard.refused_leader, WITNESS);
    ck_assert_uint_eq(guard_log_entry(&a.raft, 3)->term, 2);
}
END_TEST

START_TEST(r21_after_a_forgery_the_leader_is_ignored_in_that_term)
{
    const struct scripted_entry plain = scripted_entry(5, "forged");
    const struct scripted_entry good = proven(2, 3, 2, 1, "three");

    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, &plain, 1), 2);
    ck_assert_uint_eq(receive(WITNESS, &good, 1), 2);
    scripted_append_entries(
        &a, WITNESS,
        (struct raft_append_entries){.term = 6, .prev_log_index = 2, .prev_log_term = 1}, &good, 1);
    scripted_disk_all(&a);
    ck_assert_uint_eq(raft_last_index(&a.raft), 3);
}
END_TEST

/* A membership change has no MAC. The command after it covers it. */
START_TEST(r21_a_witness_passes_on_no_membership_alone)
{
    const raft_id voters[2] = {1, WITNESS};
    const struct scripted_entry change = scripted_change(2, voters, 2);

    start(WITHOUT(GUARD_R21_ENTRY_MACS), key);
    ck_assert_uint_eq(receive(WITNESS, &change, 1), 3);
    ck_assert_uint_eq(a.raft.configuration.n, 2);
    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(WITNESS, &change, 1), 2);
    ck_assert_uint_eq(a.raft.configuration.n, 3);
    ck_assert_uint_eq(a.guard.refused_leader, 0);
    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(LEADER, &change, 1), 3);
}
END_TEST

/* Otherwise a witness could silence every data node for ever. */
START_TEST(r21_a_witness_does_not_say_that_the_cluster_went_back)
{
    const struct scripted_entry entry = proven(2, 3, 2, 1, "three");
    const struct scripted_entry other = scripted_entry(5, "other");

    for (raft_id from = LEADER; from <= WITNESS; from++) {
        start(GUARD_RULES_ALL, key);
        (void)receive(LEADER, &entry, 1);
        ck_assert_uint_eq(a.raft.commit_index, 3);
        scripted_append_entries(
            &a, from,
            (struct raft_append_entries){.term = 6, .prev_log_index = 2, .prev_log_term = 1},
            &other, 1);
        ck_assert_uint_eq(a.guard.contradicted_by, from == WITNESS ? 0 : from);
        ck_assert_uint_eq(a.guard.refused_leader, from == WITNESS ? from : 0);
    }
}
END_TEST

START_TEST(r21_a_witness_does_not_say_what_is_committed)
{
    const struct scripted_entry entry = proven(2, 3, 2, 1, "three");

    start(WITHOUT(GUARD_R21_ENTRY_MACS), key);
    (void)receive(WITNESS, &entry, 1);
    ck_assert_uint_eq(a.raft.last_applied, 3);
    start(GUARD_RULES_ALL, key);
    (void)receive(WITNESS, &entry, 1);
    ck_assert_uint_eq(a.applied_count, 0);
    start(GUARD_RULES_ALL, key);
    (void)receive(LEADER, &entry, 1);
    ck_assert_uint_eq(a.raft.last_applied, 3);
}
END_TEST

START_TEST(r21_only_the_commit_notice_of_a_data_node_is_kept)
{
    const struct scripted_entry entry = proven(2, 3, 2, 1, "three");
    const struct raft_append_entries append = {.term = 5, .prev_log_index = 2, .prev_log_term = 1};
    const struct raft_append_entries notice = {
        .term = 5, .prev_log_index = 3, .prev_log_term = 2, .leader_commit = 3};

    for (raft_id from = LEADER; from <= WITNESS; from++) {
        start(GUARD_RULES_ALL, key);
        scripted_append_entries(&a, from, append, &entry, 1);
        scripted_append_entries(&a, from, notice, NULL, 0);
        scripted_disk_all(&a);
        ck_assert_int_eq(a.raft.commit_index == 3, from == LEADER);
    }
}
END_TEST

START_TEST(r21_a_locked_server_takes_entries_from_data_nodes_only)
{
    const struct scripted_entry entry = proven(2, 3, 2, 1, "three");

    start(GUARD_RULES_ALL, NULL);
    ck_assert_uint_eq(receive(WITNESS, &entry, 1), 2);
    ck_assert_uint_eq(a.guard.refused_leader, 0);
    ck_assert_uint_eq(receive(LEADER, &entry, 1), 3);
}
END_TEST

static void install(raft_id from)
{
    scripted_install(&a, from, 5, 9, 4, 3);
    scripted_disk_all(&a);
}

START_TEST(r21_a_snapshot_of_a_witness_needs_a_store_digest)
{
    start(WITHOUT(GUARD_R21_ENTRY_MACS), key);
    install(WITNESS);
    ck_assert_uint_eq(a.snapshot_index, 9);
    start(GUARD_RULES_ALL, key);
    install(WITNESS);
    ck_assert_uint_eq(a.snapshot_index, 0);
    ck_assert_uint_eq(a.guard.counters.snapshots_refused, 1);
    snapshot_is_right = true;
    install(WITNESS);
    ck_assert_uint_eq(a.snapshot_index, 9);
    snapshot_is_right = false;
    start(GUARD_RULES_ALL, key);
    install(LEADER);
    ck_assert_uint_eq(a.snapshot_index, 9);
}
END_TEST

/* A leader that sends a snapshot sends nothing else until it is answered. */
START_TEST(r21_a_snapshot_of_a_witness_that_brings_nothing_is_answered)
{
    const struct scripted_message *answer;

    start(GUARD_RULES_ALL, key);
    install(LEADER);
    ck_assert_uint_eq(a.snapshot_index, 9);
    install(WITNESS);
    ck_assert_uint_eq(a.guard.counters.snapshots_refused, 0);
    answer = scripted_last(&a, RAFT_IO_APPEND_ENTRIES_RESULT, WITNESS);
    ck_assert_ptr_nonnull(answer);
    ck_assert_uint_eq(answer->message.append_entries_result.rejected, 0);
    ck_assert_uint_eq(answer->message.append_entries_result.last_log_index, 9);
    scripted_install(&a, WITNESS, 5, 10, 4, 3);
    ck_assert_uint_eq(a.guard.counters.snapshots_refused, 1);
}
END_TEST

START_TEST(a_leader_without_the_key_appends_nothing_until_it_has_it)
{
    struct bytes barrier;

    start(GUARD_RULES_ALL, NULL);
    scripted_elect(&a);
    scripted_disk_all(&a);
    ck_assert_int_eq(a.raft.state, RAFT_LEADER);
    ck_assert(!guard_may_append(&a.guard));
    ck_assert_uint_eq(raft_last_index(&a.raft), 2);
    guard_set_key(&a.guard, key);
    scripted_disk_all(&a);
    ck_assert(guard_may_append(&a.guard));
    ck_assert_uint_eq(raft_last_index(&a.raft), 3);
    barrier = (struct bytes){(const uint8_t *)a.entries[2].data, a.entries[2].size};
    ck_assert_int_eq(a.entries[2].type, RAFT_COMMAND);
    ck_assert(entry_has_mac(barrier));
    scripted_append_result(&a, 2, a.term, 0, 3);
    ck_assert(guard_leader_ready(&a.guard));
}
END_TEST

/* The leading witness's log ends at index 2. The witness appends no entry that would force this
 * server to truncate its log. */
START_TEST(a_server_with_a_longer_log_takes_over)
{
    const struct scripted_entry entry = proven(2, 3, 2, 1, "three");

    start(GUARD_RULES_ALL, key);
    ck_assert_uint_eq(receive(LEADER, &entry, 1), 3);
    scripted_append_entries(
        &a, WITNESS,
        (struct raft_append_entries){.term = 6, .prev_log_index = 2, .prev_log_term = 1}, NULL, 0);
    scripted_timeout_now(
        &a, WITNESS, (struct raft_timeout_now){.term = 6, .last_log_index = 2, .last_log_term = 2});
    ck_assert_int_eq(a.raft.state, RAFT_FOLLOWER); /* that log is another one */
    scripted_timeout_now(
        &a, WITNESS, (struct raft_timeout_now){.term = 6, .last_log_index = 2, .last_log_term = 1});
    ck_assert_int_eq(a.raft.state, RAFT_CANDIDATE);
}
END_TEST

/* The release's entries have no MAC. An entry without a MAC never follows a proven entry. */
START_TEST(entries_of_format_version_1_are_taken_until_the_first_mac)
{
    struct scripted_entry entries[3] = {scripted_entry(2, "old"), proven(2, 4, 3, 2, "new"),
                                        scripted_entry(2, "old")};

    scripted_init(&a, 1, GUARD_RULES_ALL);
    a.guard.callbacks.is_keyless = is_witness;
    a.guard.key = key;
    a.term = 1;
    scripted_store_change(&a, 1, 3);
    scripted_store(&a, 1, "old");
    scripted_start(&a);
    ck_assert(!guard_macs_due(&a.guard));
    ck_assert_uint_eq(receive(WITNESS, entries, 3), 2);
    scripted_append_entries(
        &a, WITNESS,
        (struct raft_append_entries){.term = 6, .prev_log_index = 2, .prev_log_term = 1}, entries,
        2);
    scripted_disk_all(&a);
    ck_assert_uint_eq(raft_last_index(&a.raft), 4);
    ck_assert(guard_macs_due(&a.guard));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("guard_mac");
    TCase *tcase = tcase_create("guard_mac");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, r21_a_witness_passes_on_what_others_made);
    tcase_add_test(tcase, r21_an_entry_that_nobody_with_the_key_made_is_refused);
    tcase_add_test(tcase, r21_every_byte_of_an_entry_counts);
    tcase_add_test(tcase, r21_an_entry_belongs_to_its_place);
    tcase_add_test(tcase, r21_nothing_may_stand_where_a_command_was);
    tcase_add_test(tcase, r21_what_is_cut_off_authenticates_nothing);
    tcase_add_test(tcase, r21_after_a_forgery_the_leader_is_ignored_in_that_term);
    tcase_add_test(tcase, r21_a_witness_passes_on_no_membership_alone);
    tcase_add_test(tcase, r21_a_witness_does_not_say_that_the_cluster_went_back);
    tcase_add_test(tcase, r21_a_witness_does_not_say_what_is_committed);
    tcase_add_test(tcase, r21_only_the_commit_notice_of_a_data_node_is_kept);
    tcase_add_test(tcase, r21_a_locked_server_takes_entries_from_data_nodes_only);
    tcase_add_test(tcase, r21_a_snapshot_of_a_witness_needs_a_store_digest);
    tcase_add_test(tcase, r21_a_snapshot_of_a_witness_that_brings_nothing_is_answered);
    tcase_add_test(tcase, a_leader_without_the_key_appends_nothing_until_it_has_it);
    tcase_add_test(tcase, a_server_with_a_longer_log_takes_over);
    tcase_add_test(tcase, entries_of_format_version_1_are_taken_until_the_first_mac);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
