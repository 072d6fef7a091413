/* Tests the findings about untrue refusals, and the losses that faults excuse. */
#include "history/known.h"

#include "tests/unit/fixture/history_fixture.h"

#define OK LINE_OK
#define S UINT64_C(1000000)

/* Key 10 with value 20 exists from 2 on. @fault, which may be NULL, lasts from @from to @to. */
static void open_with(struct fixture *fixture, enum line_through through, const char *fault,
                      uint64_t from, uint64_t to)
{
    static struct fault list[1];

    fixture_open(fixture);
    fixture->trace.runs[0].through = through;
    FIXTURE_ADD(fixture, 1, LINE_CREATE, 10, 20, OK, 1, 2);
    if (fault != NULL) {
        list[0] = (struct fault){.start_us = from, .end_us = to};
        memcpy(list[0].fault, fault, strlen(fault));
        fixture->faults = (struct faults){list, 1};
    }
}

static void expect(struct fixture *fixture, bool wrong, enum finding_kind kind, uint64_t end)
{
    if (wrong) {
        fixture_refuse(fixture, kind, end);
    } else {
        fixture_accept(fixture);
    }
}

START_TEST(a_gateway_never_misses_an_acknowledged_key)
{
    static const struct {
        enum line_through through;
        enum line_outcome outcome;
        uint64_t start, destroy;
        bool wrong;
    } rows[] = {
        {LINE_KMIP, LINE_ABSENT, 3, 10, true},     {LINE_TRANSIT, LINE_ABSENT, 3, 10, true},
        {LINE_LIBRARY, LINE_ABSENT, 3, 10, false}, {LINE_KMIP, LINE_REFUSED, 3, 10, false},
        {LINE_KMIP, LINE_ABSENT, 2, 10, false},    {LINE_KMIP, LINE_ABSENT, 3, 9, false},
    };
    struct fixture fixture;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_with(&fixture, rows[i].through, "cut", 0, 20);
        FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 0, rows[i].outcome, rows[i].start, 9);
        FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, LINE_UNKNOWN, rows[i].destroy, 11);
        expect(&fixture, rows[i].wrong, FINDING_NOT_FOUND, 9);
    }
}
END_TEST

START_TEST(a_program_misses_a_key_only_in_a_fault_or_after_a_wait)
{
    static const struct {
        uint64_t start, length;
        bool wrong;
    } rows[] = {
        {2, 1, false},
        {3, TRUTH_CONFIRM_US - 1, true},
        {3, TRUTH_CONFIRM_US, false},
        {9 * S - 2, 1, true},
        {9 * S - 1, 1, false},
        {10 * S + KNOWN_CATCH_UP_US, 1, false},
        {10 * S + KNOWN_CATCH_UP_US + 1, 1, true},
    };
    struct fixture fixture;

    for (enum line_through through = LINE_LIBRARY; through <= LINE_PKCS11; through++) {
        for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
            uint64_t end = rows[i].start + rows[i].length;

            open_with(&fixture, through, "cut", 9 * S, 10 * S);
            FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 0, LINE_ABSENT, rows[i].start, end);
            expect(&fixture, rows[i].wrong, FINDING_NOT_FOUND, end);
        }
    }
}
END_TEST

START_TEST(kmip_denies_an_encryption_only_after_a_revocation_has_begun)
{
    struct line_call use = fixture_call(2, LINE_SIGN, 10, 0, OK, 3, 4);
    struct fixture fixture;

    use.error = 12; /* Permission Denied */
    for (unsigned late = 0; late < 2; late++) {
        open_with(&fixture, LINE_KMIP, NULL, 0, 0);
        fixture_add(&fixture, &use);
        FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, LINE_REFUSED, 4 + late, 9);
        expect(&fixture, late, FINDING_DENIED, 4);
    }
}
END_TEST

START_TEST(a_module_reads_beyond_the_limit_only_for_the_time_of_its_cache)
{
    struct fixture fixture;

    for (unsigned late = 0; late < 2; late++) {
        open_with(&fixture, LINE_PKCS11, NULL, 0, 0);
        fixture.limit_us = S;
        FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 3, 4);
        FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 20, OK, 4 + S + KNOWN_CACHE_US + late, 20 * S);
        expect(&fixture, late, FINDING_STALE_READ, 20 * S);
    }
}
END_TEST

START_TEST(a_module_shows_a_lost_key_only_for_the_time_of_its_cache)
{
    struct fixture fixture;

    for (unsigned late = 0; late < 2; late++) {
        open_with(&fixture, LINE_PKCS11, "restore", 1, 6);
        FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 20, OK, 6 + KNOWN_CACHE_US + late, 20 * S);
        FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 0, LINE_ABSENT, 21 * S, 22 * S);
        expect(&fixture, late, FINDING_LOST_KEY, 22 * S);
    }
}
END_TEST

START_TEST(only_a_limit_ends_the_use_of_a_destroyed_key_at_an_unknown_node)
{
    struct fixture fixture;

    for (unsigned limited = 0; limited < 2; limited++) {
        open_with(&fixture, LINE_PKCS11, NULL, 0, 0);
        fixture.limit_us = limited ? S : TRACE_NEVER;
        FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, OK, 3, 4);
        FIXTURE_ADD(&fixture, 1, LINE_SIGN, 10, 0, OK, 5 + S, 2 * S);
        expect(&fixture, limited, FINDING_DESTROYED_KEY, 2 * S);
    }
}
END_TEST

START_TEST(the_wait_of_another_client_counts_only_at_a_gateway)
{
    struct fixture fixture;

    for (enum line_through through = LINE_LIBRARY; through < LINE_THROUGHS; through++) {
        open_with(&fixture, through, "fade", 5, 9 * S);
        FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 3, 4);
        FIXTURE_ADD(&fixture, 2, LINE_LIST, 0, 0, OK, 5, 5 + KNOWN_WAIT_US);
        FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 20, OK, 5 * S, 6 * S);
        expect(&fixture, through < LINE_KMIP, FINDING_STALE_READ, 6 * S);
    }
}
END_TEST

START_TEST(good_data_is_invalid_only_if_its_version_was_lost)
{
    struct fixture fixture;

    for (unsigned kept = 0; kept < 2; kept++) {
        open_with(&fixture, LINE_TRANSIT, "restore", 4 + kept, 6);
        FIXTURE_ADD(&fixture, 1, LINE_ROTATE, 10, 21, OK, 3, 4);
        FIXTURE_ADD(&fixture, 2, LINE_VERIFY, 10, 21, LINE_INVALID, 7, 8);
        expect(&fixture, kept, FINDING_INVALID, 8);
    }
}
END_TEST

START_TEST(a_client_may_fail_only_briefly_while_probes_work)
{
    static const struct {
        enum line_outcome first, between, last;
        uint64_t end, fault_end;
        bool wrong;
    } rows[] = {
        {OK, LINE_REFUSED, OK, S + TRUTH_PATIENCE_US, 9 * S, true},
        {OK, LINE_REFUSED, OK, S + TRUTH_PATIENCE_US - 1, 9 * S, false},
        {OK, LINE_REFUSED, OK, 5 * S, 4 * S, false},
        {OK, OK, OK, 5 * S, 9 * S, false},
        {LINE_ABSENT, LINE_REFUSED, OK, 5 * S, 9 * S, false},
        {OK, LINE_REFUSED, LINE_REFUSED, 5 * S, 9 * S, false},
    };
    struct fixture fixture;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_with(&fixture, LINE_KMIP, "fade", 3, rows[i].fault_end);
        FIXTURE_ADD(&fixture, 2, LINE_PROBE, 10, 0, rows[i].first, 4, S);
        FIXTURE_ADD(&fixture, 2, LINE_SIGN, 10, 0, rows[i].between, S + 1, S + 2);
        FIXTURE_ADD(&fixture, 2, LINE_SIGN, 10, 0, LINE_REFUSED, S + 3, rows[i].end);
        FIXTURE_ADD(&fixture, 2, LINE_PROBE, 10, 0, rows[i].last, 6 * S, 7 * S);
        expect(&fixture, rows[i].wrong, FINDING_STUCK, rows[i].end);
    }
}
END_TEST

/* The loop is over a recovery and a restore, with changes during and before the fault. */
START_TEST(a_new_generation_loses_only_the_changes_of_its_fault)
{
    const bool kept = _i % 2 != 0;
    const uint64_t late = 10 * S;
    struct fixture fixture;

    open_with(&fixture, LINE_KMIP, _i < 2 ? "recover" : "restore", kept ? 9 : 4, 20);
    FIXTURE_ADD(&fixture, 1, LINE_CREATE, 11, 21, OK, 3, 4);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 11, 21, OK, 5, 6);
    FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, OK, 7, 8);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 11, 0, LINE_ABSENT, late, late + 1);
    FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, OK, late + 2, late + 3);
    ck_assert_int_eq(fixture_check(&fixture), kept ? CHECK_WRONG : CHECK_CORRECT);
    ck_assert_uint_eq(fixture.check.findings.counts[FINDING_NOT_FOUND], kept);
    ck_assert_uint_eq(fixture.check.findings.counts[FINDING_TWICE], kept);
    fixture_close(&fixture);
}
END_TEST

START_TEST(a_client_goes_back_only_after_a_wait_in_a_fault)
{
    const unsigned hasty = _i == 1, late = _i == 2;
    struct fixture fixture;

    open_with(&fixture, LINE_LIBRARY, "fade", 5, 6);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 3, 4);
    FIXTURE_ADD(&fixture, 1, LINE_LIST, 0, 0, OK, 5, 5 + KNOWN_WAIT_US - hasty);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 20, OK, 6 + KNOWN_CATCH_UP_US + late, 6 * S);
    expect(&fixture, hasty || late, FINDING_STALE_READ, 6 * S);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("history_truth");
    TCase *tcase = tcase_create("truth");

    tcase_add_test(tcase, a_gateway_never_misses_an_acknowledged_key);
    tcase_add_test(tcase, a_program_misses_a_key_only_in_a_fault_or_after_a_wait);
    tcase_add_test(tcase, kmip_denies_an_encryption_only_after_a_revocation_has_begun);
    tcase_add_test(tcase, a_module_reads_beyond_the_limit_only_for_the_time_of_its_cache);
    tcase_add_test(tcase, a_module_shows_a_lost_key_only_for_the_time_of_its_cache);
    tcase_add_test(tcase, only_a_limit_ends_the_use_of_a_destroyed_key_at_an_unknown_node);
    tcase_add_test(tcase, the_wait_of_another_client_counts_only_at_a_gateway);
    tcase_add_test(tcase, good_data_is_invalid_only_if_its_version_was_lost);
    tcase_add_test(tcase, a_client_may_fail_only_briefly_while_probes_work);
    tcase_add_loop_test(tcase, a_new_generation_loses_only_the_changes_of_its_fault, 0, 4);
    tcase_add_loop_test(tcase, a_client_goes_back_only_after_a_wait_in_a_fault, 0, 3);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
