/* Tests when a quarantine begins and ends, and what the list of crashes keeps. */
#include "node/disk/crash_list.h"

#include "tests/lib/test.h"

#define NOW UINT64_C(1800000000)

static struct crash_list list;
static const struct crash_cause first = {.source = CRASH_OF_CLIENT,
                                         .client = {1},
                                         .partition = {2},
                                         .user = {3},
                                         .operation = 30,
                                         .use = 1,
                                         .role = 3,
                                         .authorized = true};

static void begin(void)
{
    list.count = 0;
}

static const struct crash *add(struct crash_cause cause, uint64_t unix_s)
{
    const struct crash crash = {.cause = cause, .signal = 11, .count = 1, .unix_s = unix_s};

    return &crash_list_add(&list, &crash, unix_s)->crash;
}

static void record_all(void)
{
    for (const struct crash_entry *entry; (entry = crash_list_unrecorded(&list)) != NULL;) {
        crash_list_note_recorded(&list, &entry->crash);
    }
}

static bool refuses(void)
{
    return crash_list_quarantine(&list, &first) != NULL;
}

START_TEST(the_second_crash_begins_a_quarantine_that_ends_on_time)
{
    add(first, NOW);
    ck_assert(!refuses());
    add(first, NOW);
    ck_assert(!crash_list_expire(&list, NOW + CRASH_LIST_QUARANTINE_S - 1, false));
    ck_assert(refuses());
    ck_assert(crash_list_expire(&list, NOW + CRASH_LIST_QUARANTINE_S, false));
    ck_assert(!refuses());
}
END_TEST

START_TEST(each_further_crash_doubles_the_quarantine_up_to_its_limit)
{
    add(first, NOW);
    add(first, NOW);
    ck_assert_uint_eq(add(first, NOW)->quarantine_ends_unix_s - NOW,
                      UINT64_C(2) * CRASH_LIST_QUARANTINE_S);
    for (unsigned i = 0; i < 100; i++) {
        add(first, NOW);
    }
    ck_assert_uint_eq(add(first, NOW)->quarantine_ends_unix_s - NOW, CRASH_LIST_KEEP_S);
}
END_TEST

START_TEST(a_crash_with_another_cause_counts_apart)
{
    struct crash_cause others[] = {first, first, first, first, first, first, first, first};

    others[0].client[15] = others[1].partition[15] = others[2].user[15] = 1;
    others[3].operation++;
    others[4].use++;
    others[5].role++;
    others[6].source = CRASH_OF_STRANGER;
    others[7].authorized = false;
    add(first, NOW);
    ck_assert_uint_eq(add(others[_i], NOW)->count, 1);
    add(first, NOW);
    ck_assert(refuses());
    ck_assert_ptr_null(crash_list_quarantine(&list, &others[_i]));
}
END_TEST

START_TEST(only_the_port_has_a_quarantine)
{
    const struct crash_cause cause = {.source = (uint8_t)_i};

    add(cause, NOW);
    ck_assert_uint_eq(add(cause, NOW)->count, 2);
    ck_assert_int_eq(crash_list_quarantine(&list, &cause) != NULL,
                     _i == CRASH_OF_CLIENT || _i == CRASH_OF_STRANGER);
}
END_TEST

START_TEST(a_crash_counts_for_a_day)
{
    add(first, NOW);
    ck_assert_uint_eq(add(first, NOW + CRASH_LIST_KEEP_S + (unsigned)_i)->count, _i == 0 ? 2 : 1);
    ck_assert_uint_eq(list.count, 1);
}
END_TEST

START_TEST(an_old_crash_leaves_the_list_when_the_trail_has_it)
{
    add(first, NOW);
    ck_assert(!crash_list_expire(&list, NOW + CRASH_LIST_KEEP_S + 1, false));
    record_all();
    ck_assert(!crash_list_expire(&list, NOW + CRASH_LIST_KEEP_S, false));
    ck_assert(crash_list_expire(&list, NOW + CRASH_LIST_KEEP_S + 1, false));
    ck_assert_uint_eq(list.count, 0);
}
END_TEST

START_TEST(a_quarantine_does_not_run_out_at_a_locked_node)
{
    const uint64_t unlocked = NOW + UINT64_C(3) * CRASH_LIST_KEEP_S;

    add(first, NOW);
    add(first, NOW);
    record_all();
    crash_list_expire(&list, unlocked, true);
    crash_list_expire(&list, unlocked + CRASH_LIST_QUARANTINE_S - 1, false);
    ck_assert(refuses());
}
END_TEST

START_TEST(a_clock_that_is_set_back_prolongs_no_quarantine)
{
    add(first, NOW);
    add(first, NOW);
    crash_list_expire(&list, NOW / 2, false);
    ck_assert(refuses());
    crash_list_expire(&list, NOW / 2 + CRASH_LIST_QUARANTINE_S, false);
    ck_assert(!refuses());
}
END_TEST

START_TEST(clearing_lifts_the_quarantine_and_keeps_what_the_trail_lacks)
{
    unsigned others;

    add(first, NOW);
    add(first, NOW);
    ck_assert_uint_eq(crash_list_clear(&list), 1);
    ck_assert(!refuses());
    ck_assert_uint_eq(crash_list_worst(&list, &others).count, 0);
    ck_assert_uint_eq(crash_list_clear(&list), 0);
    ck_assert_uint_eq(add(first, NOW)->count, 1);
    ck_assert(!crash_list_expire(&list, NOW, false));
    ck_assert_uint_eq(crash_list_unrecorded(&list)->crash.count, 2);
    record_all();
    ck_assert(crash_list_expire(&list, NOW, false));
    ck_assert_uint_eq(list.count, 1);
}
END_TEST

START_TEST(the_status_shows_a_quarantine_before_a_later_crash)
{
    unsigned others;

    add(first, NOW);
    add(first, NOW);
    add((struct crash_cause){.source = CRASH_OF_NOBODY}, NOW + 1);
    ck_assert_uint_eq(crash_list_worst(&list, &others).unix_s, NOW);
    ck_assert_uint_eq(others, 1);
    crash_list_expire(&list, NOW + CRASH_LIST_QUARANTINE_S, false);
    ck_assert_uint_eq(crash_list_worst(&list, &others).unix_s, NOW + 1);
}
END_TEST

START_TEST(a_cause_beyond_the_limit_replaces_the_oldest)
{
    add(first, NOW);
    add(first, NOW);
    for (unsigned i = 1; i <= CRASH_LIST_MAX; i++) {
        ck_assert(refuses());
        add((struct crash_cause){.source = CRASH_OF_CLIENT, .operation = (uint16_t)i}, NOW);
    }
    ck_assert(!refuses());
    ck_assert_uint_eq(list.count, CRASH_LIST_MAX);
}
END_TEST

START_TEST(decoding_keeps_the_entries_beside_a_damaged_one)
{
    uint8_t bytes[3 * CRASH_LIST_ENTRY_SIZE];
    struct bytes_writer writer;

    add(first, NOW);
    add(first, NOW);
    bytes_writer_init(&writer, bytes, sizeof bytes);
    for (unsigned i = 0; i < 3; i++) {
        crash_list_encode_entry(&list.entries[0], &writer);
    }
    ck_assert_uint_eq(writer.size, sizeof bytes);
    bytes[1] = CRASH_SOURCES;
    crash_list_decode((struct bytes){bytes, sizeof bytes - 1}, &list);
    ck_assert_uint_eq(list.count, 1);
    ck_assert_uint_eq(list.entries[0].crash.signal, 11);
    ck_assert(refuses());
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("crash_list");
    TCase *tcase = tcase_create("crash_list");

    tcase_add_checked_fixture(tcase, begin, NULL);
    tcase_add_test(tcase, the_second_crash_begins_a_quarantine_that_ends_on_time);
    tcase_add_test(tcase, each_further_crash_doubles_the_quarantine_up_to_its_limit);
    tcase_add_loop_test(tcase, a_crash_with_another_cause_counts_apart, 0, 8);
    tcase_add_loop_test(tcase, only_the_port_has_a_quarantine, 0, CRASH_SOURCES);
    tcase_add_loop_test(tcase, a_crash_counts_for_a_day, 0, 2);
    tcase_add_test(tcase, an_old_crash_leaves_the_list_when_the_trail_has_it);
    tcase_add_test(tcase, a_quarantine_does_not_run_out_at_a_locked_node);
    tcase_add_test(tcase, a_clock_that_is_set_back_prolongs_no_quarantine);
    tcase_add_test(tcase, clearing_lifts_the_quarantine_and_keeps_what_the_trail_lacks);
    tcase_add_test(tcase, the_status_shows_a_quarantine_before_a_later_crash);
    tcase_add_test(tcase, a_cause_beyond_the_limit_replaces_the_oldest);
    tcase_add_test(tcase, decoding_keeps_the_entries_beside_a_damaged_one);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
