/* Tests the state machine as libraft sees it. The state machine never fails on an entry, postpones
 * snapshots until they are due, and restores exactly the store that it saved. */
#include "raft-glue/log/fsm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "raft-glue/entry/entry.h"
#include "store/txn.h"
#include "tests/lib/test.h"

#define LINE_ROOM 1100u

struct world {
    struct raft raft; /* only the fields that the state machine reads */
    struct guard guard;
    struct fsm fsm;
    unsigned applied;
    unsigned restored;
    struct store_answer last;
};

static struct world world;

static void on_applied(void *data, struct bytes transaction, const struct store_answer *answer)
{
    (void)data;
    (void)transaction;
    world.applied++;
    world.last = *answer;
}

static void on_restored(void *data)
{
    (void)data;
    world.restored++;
}

static void setup(void)
{
    memset(&world, 0, sizeof world);
    world.raft.id = 4; /* no stagger */
    world.guard.raft = &world.raft;
    ck_assert_int_eq(
        fsm_init(&world.fsm, &world.raft, &world.guard, false,
                 (struct fsm_callbacks){.applied = on_applied, .restored = on_restored}),
        QH_OK);
    world.fsm.entries_min = 4;
    world.fsm.bytes_min = 100; /* an entry of these tests has 64 */
}

static void teardown(void)
{
    fsm_close(&world.fsm);
}

static int apply_bytes(const void *base, size_t size)
{
    struct raft_buffer buffer = {.len = size};
    void *result = &world;
    int rv;

    memcpy(&buffer.base, &base, sizeof base);
    rv = world.fsm.raft_fsm.apply(&world.fsm.raft_fsm, &buffer, &result);
    ck_assert_ptr_null(result);
    return rv;
}

static void apply_put(const char *key, const char *value)
{
    uint8_t id[ONCE_ID_SIZE] = {1};
    uint8_t entry[512];
    struct txn_builder builder;
    struct buffer encoded;
    size_t size;

    txn_build_plain(&builder, id, 0);
    txn_build_put(&builder, (struct bytes){(const uint8_t *)key, strlen(key)},
                  (struct bytes){(const uint8_t *)value, strlen(value)}, 0);
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    size = entry_size(1, encoded.size);
    ck_assert_uint_le(size, sizeof entry);
    entry_encode(&(struct bytes){encoded.base, encoded.size}, 1, entry, size);
    buffer_free(&encoded);
    ck_assert_int_eq(apply_bytes(entry, size), 0);
}

static int take_snapshot(struct raft_buffer *bufs[], unsigned *n_bufs)
{
    return world.fsm.raft_fsm.snapshot(&world.fsm.raft_fsm, bufs, n_bufs);
}

static void finalize(struct raft_buffer *bufs[], unsigned *n_bufs)
{
    ck_assert_int_eq(world.fsm.raft_fsm.snapshot_finalize(&world.fsm.raft_fsm, bufs, n_bufs), 0);
}

START_TEST(each_transaction_of_an_entry_is_applied_and_reported)
{
    apply_put("a", "1");
    apply_put("b", "2");
    ck_assert_uint_eq(world.applied, 2);
    ck_assert_int_eq(world.last.status, STORE_APPLIED);
    ck_assert_uint_eq(store_revision(world.fsm.store), 2);
}
END_TEST

START_TEST(an_entry_that_cannot_be_read_is_skipped_and_never_fails)
{
    ck_assert_int_eq(apply_bytes("nonsense", 8), 0);
    ck_assert_uint_eq(world.applied, 0);
    apply_put("a", "1");
    ck_assert_uint_eq(store_revision(world.fsm.store), 1);
}
END_TEST

START_TEST(a_transaction_that_cannot_be_read_is_an_answer)
{
    uint8_t entry[32];
    struct bytes rubbish = {(const uint8_t *)"rubbish", 7};

    entry_encode(&rubbish, 1, entry, entry_size(1, 7));
    ck_assert_int_eq(apply_bytes(entry, entry_size(1, 7)), 0);
    ck_assert_uint_eq(world.applied, 1);
    ck_assert_int_eq(world.last.status, STORE_MALFORMED);
}
END_TEST

START_TEST(a_snapshot_is_postponed_until_enough_entries_came)
{
    struct raft_buffer *bufs = NULL;
    unsigned n_bufs = 0;

    for (int i = 0; i < 3; i++) {
        apply_put("a", "1");
        ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), RAFT_BUSY);
    }
    apply_put("a", "1");
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    ck_assert_uint_gt(n_bufs, 0);
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), RAFT_BUSY); /* one is under way */
    finalize(&bufs, &n_bufs);
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), RAFT_BUSY); /* and counting starts anew */
    ck_assert_uint_eq(world.fsm.snapshots_taken, 1);
}
END_TEST

START_TEST(a_snapshot_is_postponed_until_enough_bytes_came)
{
    struct raft_buffer *bufs = NULL;
    unsigned n_bufs = 0;

    world.fsm.bytes_min = 1u << 20;
    for (int i = 0; i < 8; i++) {
        apply_put("a", "1");
    }
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), RAFT_BUSY);
    world.fsm.bytes_min = 8;
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    finalize(&bufs, &n_bufs);
}
END_TEST

START_TEST(a_larger_store_allows_more_log_between_snapshots)
{
    static const struct {
        uint64_t store_mib, log_mib;
    } cases[] = {{0, 4}, {8, 4}, {10, 5}, {24, 12}, {60, 12}, {65, 13}, {320, 64}, {2000, 64}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        ck_assert_uint_eq(fsm_snapshot_bytes(cases[i].store_mib << 20, FSM_SNAPSHOT_BYTES_MIN),
                          cases[i].log_mib << 20);
    }
}
END_TEST

START_TEST(the_second_member_takes_its_snapshot_later_than_the_first)
{
    struct raft_buffer *bufs = NULL;
    unsigned n_bufs = 0;
    uint64_t due;

    for (int i = 0; i < 4; i++) {
        apply_put("a", "1");
    }
    due = world.fsm.bytes_since;
    world.fsm.bytes_min = due;
    ck_assert_int_eq(raft_configuration_add(&world.raft.configuration, 8, "other", RAFT_VOTER), 0);
    ck_assert_int_eq(
        raft_configuration_add(&world.raft.configuration, world.raft.id, "self", RAFT_VOTER), 0);
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), RAFT_BUSY);
    world.fsm.bytes_since = due + due / 4;
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    finalize(&bufs, &n_bufs);
    raft_configuration_close(&world.raft.configuration);
}
END_TEST

START_TEST(a_standby_does_not_shift_the_snapshots_of_the_voters)
{
    struct raft_configuration *configuration = &world.raft.configuration;
    struct raft_buffer *bufs = NULL;
    unsigned n_bufs = 0;

    for (int i = 0; i < 4; i++) {
        apply_put("a", "1");
    }
    world.fsm.bytes_min = world.fsm.bytes_since;
    ck_assert_int_eq(raft_configuration_add(configuration, 8, "other", RAFT_STANDBY), 0);
    ck_assert_int_eq(raft_configuration_add(configuration, world.raft.id, "self", RAFT_VOTER), 0);
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    finalize(&bufs, &n_bufs);
    raft_configuration_close(configuration);
}
END_TEST

START_TEST(a_restored_snapshot_is_the_store_that_was_taken)
{
    struct raft_buffer *bufs = NULL;
    struct raft_buffer whole = {0};
    unsigned n_bufs = 0;
    uint8_t before[STORE_DIGEST_SIZE];
    uint8_t after[STORE_DIGEST_SIZE];

    for (int i = 0; i < 4; i++) {
        apply_put(i % 2 == 0 ? "a" : "b", "value");
    }
    ck_assert_int_eq(store_digest(world.fsm.store, before), QH_OK);
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    for (unsigned i = 0; i < n_bufs; i++) {
        whole.len += bufs[i].len;
    }
    whole.base = raft_malloc(whole.len);
    ck_assert_ptr_nonnull(whole.base);
    whole.len = 0;
    apply_put("c", "later"); /* not in the view */
    for (unsigned i = 0; i < n_bufs; i++) {
        memcpy((uint8_t *)whole.base + whole.len, bufs[i].base, bufs[i].len);
        whole.len += bufs[i].len;
    }
    finalize(&bufs, &n_bufs);
    ck_assert_int_eq(world.fsm.raft_fsm.restore(&world.fsm.raft_fsm, &whole), 0);
    ck_assert_uint_eq(world.restored, 1);
    ck_assert_int_eq(store_digest(world.fsm.store, after), QH_OK);
    ck_assert_mem_eq(before, after, sizeof before);
}
END_TEST

/* Takes a snapshot if one may begin, as libraft does after an entry. The snapshot then counts as
 * stored on disk. */
static bool snapshot_now(raft_index applied)
{
    struct raft_buffer *bufs = NULL;
    unsigned n_bufs = 0;

    world.raft.last_applied = applied;
    world.raft.log.offset = applied; /* raft_last_index() */
    if (take_snapshot(&bufs, &n_bufs) != 0) {
        return false;
    }
    world.raft.log.snapshot.last_index = applied;
    finalize(&bufs, &n_bufs);
    return true;
}

/* Apply @count entries, and take a snapshot. */
static void snapshot_after(unsigned count, raft_index applied)
{
    for (unsigned i = 0; i < count; i++) {
        apply_put("a", "1");
    }
    ck_assert(snapshot_now(applied));
}

START_TEST(a_leader_keeps_the_entries_that_a_member_lacks_and_no_others)
{
    struct raft_server servers[] = {{.id = 4}, {.id = 5}, {.id = 6}};
    struct raft_progress progress[] = {
        {.match_index = 0}, {.match_index = 1000}, {.match_index = 900}};

    world.raft.state = RAFT_LEADER;
    world.raft.configuration = (struct raft_configuration){.servers = servers, .n = 3};
    world.raft.leader_state.progress = progress;
    snapshot_after(200, 1000);
    ck_assert_uint_eq(world.raft.snapshot.trailing, 101);
    progress[2].match_index = 0; /* its log is unknown, or it was away for long */
    snapshot_after(200, 1200);
    ck_assert_uint_eq(world.raft.snapshot.trailing, 200);
    progress[1].match_index = progress[2].match_index = 1401; /* not applied here yet */
    snapshot_after(200, 1400);
    ck_assert_uint_eq(world.raft.snapshot.trailing, FSM_TRAILING_MIN);
    world.raft.state = RAFT_FOLLOWER;
    snapshot_after(200, 1600);
    ck_assert_uint_eq(world.raft.snapshot.trailing, 200);
}
END_TEST

START_TEST(a_compaction_takes_two_snapshots_and_no_trailing_entry_from_before)
{
    world.fsm.entries_min = world.fsm.entries_max = 1000000;
    raft_set_snapshot_threshold(&world.raft, 64);
    apply_put("a", "1");
    ck_assert(!snapshot_now(1000));
    fsm_compact(&world.fsm);
    ck_assert_uint_eq(world.raft.snapshot.threshold, 1);
    ck_assert(snapshot_now(1001));
    ck_assert_int_eq(world.fsm.compaction, FSM_COMPACT_SECOND);
    ck_assert(!snapshot_now(1001 + FSM_TRAILING_MIN - 1));
    ck_assert(snapshot_now(1001 + FSM_TRAILING_MIN));
    ck_assert_uint_eq(world.raft.snapshot.trailing, FSM_TRAILING_MIN); /* from 1002 on */
    ck_assert_int_eq(world.fsm.compaction, FSM_COMPACT_NONE);
    ck_assert_uint_eq(world.raft.snapshot.threshold, 64);
    ck_assert(!snapshot_now(5000));
}
END_TEST

START_TEST(a_snapshot_that_began_before_does_not_count_for_a_compaction)
{
    struct raft_buffer *bufs = NULL;
    unsigned n_bufs = 0;

    for (int i = 0; i < 4; i++) {
        apply_put("a", "1");
    }
    world.raft.last_applied = world.raft.log.offset = 4;
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    fsm_compact(&world.fsm);
    world.raft.log.snapshot.last_index = 4;
    finalize(&bufs, &n_bufs);
    ck_assert_int_eq(world.fsm.compaction, FSM_COMPACT_FIRST);
    ck_assert(snapshot_now(5));
    ck_assert_int_eq(world.fsm.compaction, FSM_COMPACT_SECOND);
}
END_TEST

START_TEST(a_snapshot_that_was_refused_does_not_count_for_a_compaction)
{
    struct raft_buffer *bufs = NULL;
    unsigned n_bufs = 0;

    apply_put("a", "1");
    fsm_compact(&world.fsm);
    world.raft.last_applied = world.raft.log.offset = 1;
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    finalize(&bufs, &n_bufs); /* and libraft's log has no snapshot */
    ck_assert_int_eq(world.fsm.compaction, FSM_COMPACT_FIRST);
}
END_TEST

static void *no_calloc(void *data, size_t count, size_t size)
{
    (void)data;
    (void)count;
    (void)size;
    return NULL;
}

static void keep_line(void *data, enum log_level level, const char *line)
{
    if (level == LOG_LEVEL_ERROR) {
        (void)snprintf(data, LINE_ROOM, "%s", line);
    }
}

START_TEST(a_snapshot_that_fails_is_logged_and_a_later_one_succeeds)
{
    struct raft_heap heap = {.calloc = no_calloc};
    struct raft_buffer *bufs;
    char line[LINE_ROOM] = "";
    unsigned n_bufs;

    for (unsigned i = 0; i < 8; i++) {
        apply_put("key", "value");
    }
    log_set_sink(keep_line, line);
    raft_heap_set(&heap);
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), RAFT_BUSY);
    raft_heap_set_default();
    log_set_sink(NULL, NULL);
    ck_assert_ptr_nonnull(strstr(line, "snapshot not taken: out of memory"));
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    ck_assert_int_eq(world.fsm.raft_fsm.snapshot_finalize(&world.fsm.raft_fsm, &bufs, &n_bufs), 0);
}
END_TEST

START_TEST(the_size_of_a_snapshot_follows_from_the_counts_of_the_store)
{
    struct raft_buffer *bufs;
    unsigned n_bufs;

    for (unsigned i = 0; i < 8; i++) {
        apply_put(i % 2 == 0 ? "key" : "another key", "value");
    }
    ck_assert_int_eq(take_snapshot(&bufs, &n_bufs), 0);
    ck_assert_uint_eq(
        world.fsm.snapshot.size,
        store_snapshot_size(store_record_count(world.fsm.store), store_data_size(world.fsm.store)));
    ck_assert_int_eq(world.fsm.raft_fsm.snapshot_finalize(&world.fsm.raft_fsm, &bufs, &n_bufs), 0);
}
END_TEST

START_TEST(a_damaged_snapshot_is_refused_and_the_store_stays)
{
    uint8_t *bytes = raft_calloc(1, 64);
    struct raft_buffer whole = {.base = bytes, .len = 64};

    apply_put("a", "1");
    ck_assert_int_eq(world.fsm.raft_fsm.restore(&world.fsm.raft_fsm, &whole), RAFT_CORRUPT);
    ck_assert_uint_eq(store_revision(world.fsm.store), 1);
    ck_assert_uint_eq(world.restored, 0);
    raft_free(bytes);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("fsm");
    TCase *tcase = tcase_create("fsm");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, each_transaction_of_an_entry_is_applied_and_reported);
    tcase_add_test(tcase, an_entry_that_cannot_be_read_is_skipped_and_never_fails);
    tcase_add_test(tcase, a_transaction_that_cannot_be_read_is_an_answer);
    tcase_add_test(tcase, a_snapshot_is_postponed_until_enough_entries_came);
    tcase_add_test(tcase, a_snapshot_is_postponed_until_enough_bytes_came);
    tcase_add_test(tcase, a_larger_store_allows_more_log_between_snapshots);
    tcase_add_test(tcase, the_second_member_takes_its_snapshot_later_than_the_first);
    tcase_add_test(tcase, a_standby_does_not_shift_the_snapshots_of_the_voters);
    tcase_add_test(tcase, a_restored_snapshot_is_the_store_that_was_taken);
    tcase_add_test(tcase, a_leader_keeps_the_entries_that_a_member_lacks_and_no_others);
    tcase_add_test(tcase, a_compaction_takes_two_snapshots_and_no_trailing_entry_from_before);
    tcase_add_test(tcase, a_snapshot_that_began_before_does_not_count_for_a_compaction);
    tcase_add_test(tcase, a_snapshot_that_was_refused_does_not_count_for_a_compaction);
    tcase_add_test(tcase, a_snapshot_that_fails_is_logged_and_a_later_one_succeeds);
    tcase_add_test(tcase, the_size_of_a_snapshot_follows_from_the_counts_of_the_store);
    tcase_add_test(tcase, a_damaged_snapshot_is_refused_and_the_store_stays);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
