/* Tests that each kind of fault planted in a small history is found, and that correct histories
 * pass. */
#include "history/check.h"

#include "tests/unit/fixture/history_fixture.h"

#define OK LINE_OK

/* Key 10 with value 20 exists from 2 on. */
static void open_with_key(struct fixture *fixture)
{
    fixture_open(fixture);
    FIXTURE_ADD(fixture, 1, LINE_CREATE, 10, 20, OK, 1, 2);
}

START_TEST(a_life_of_a_key_is_correct)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 20, OK, 3, 4);
    FIXTURE_ADD(&fixture, 2, LINE_CHANGE, 10, 21, OK, 5, 6);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 21, OK, 7, 8);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 20, OK, 9, 10); /* another client may be behind */
    FIXTURE_ADD(&fixture, 1, LINE_SIGN, 10, 0, OK, 11, 12);
    FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, OK, 13, 14);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 0, LINE_ABSENT, 15, 16);
    FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, LINE_ABSENT, 17, 18);
    fixture_accept(&fixture);
}
END_TEST

START_TEST(a_lost_change_is_found_by_its_client)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 3, 4);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 20, OK, 5, 6);
    fixture_refuse(&fixture, FINDING_STALE_READ, 6);
}
END_TEST

START_TEST(a_lost_key_is_found_by_its_client)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 0, LINE_ABSENT, 5, 6);
    fixture_refuse(&fixture, FINDING_LOST_KEY, 6);
}
END_TEST

START_TEST(a_client_never_goes_back_behind_what_it_has_read)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 3, 4);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 20, OK, 5, 6);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 21, OK, 7, 8);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 20, OK, 9, 10);
    fixture_refuse(&fixture, FINDING_STALE_READ, 10);
}
END_TEST

START_TEST(two_threads_of_a_client_may_read_old_and_new_at_the_same_time)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 3, 4);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 21, OK, 5, 8);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 20, OK, 6, 9);
    fixture_accept(&fixture);
}
END_TEST

START_TEST(a_linearizable_read_must_be_new)
{
    struct fixture fixture;
    struct line_call read;

    for (unsigned late = 0; late < 2; late++) {
        open_with_key(&fixture);
        FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 3, 5);
        read = fixture_call(2, LINE_READ, 10, 20, OK, 5 + late, 9);
        read.linearizable = true;
        fixture_add(&fixture, &read);
        if (late == 0) {
            fixture_accept(&fixture); /* they overlap */
        } else {
            fixture_refuse(&fixture, FINDING_STALE_READ, 9);
        }
    }
}
END_TEST

START_TEST(a_destroyed_key_must_not_come_back)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, OK, 3, 4);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 20, OK, 5, 6);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 0, LINE_ABSENT, 7, 8);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 20, OK, 9, 10);
    fixture_refuse(&fixture, FINDING_DESTROYED_KEY, 10);
}
END_TEST

START_TEST(a_destroyed_key_signs_no_longer_than_the_limit)
{
    struct fixture fixture;

    for (unsigned late = 0; late < 2; late++) {
        open_with_key(&fixture);
        fixture.limit_us = 100;
        FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, OK, 3, 4);
        FIXTURE_ADD(&fixture, 1, LINE_SIGN, 10, 0, OK, 104 + late, 110);
        if (late == 0) {
            fixture_accept(&fixture);
        } else {
            fixture_refuse(&fixture, FINDING_DESTROYED_KEY, 110);
        }
    }
}
END_TEST

/* @fault is the fault that hit the node in between, or NULL for none. */
static void use_at_node_that_knows(struct fixture *fixture, const char *fault)
{
    static struct fault list[1];
    struct line_call call;

    open_with_key(fixture);
    call = fixture_call(1, LINE_DESTROY, 10, 0, OK, 3, 4);
    memcpy(call.node, "alpha", 6);
    fixture_add(fixture, &call);
    call = fixture_call(2, LINE_SIGN, 10, 0, OK, 7, 8);
    memcpy(call.node, "alpha", 6);
    fixture_add(fixture, &call);
    if (fault != NULL) {
        list[0] = (struct fault){.start_us = 5, .end_us = 6, .target = "alpha"};
        memcpy(list[0].fault, fault, strlen(fault));
        fixture->faults = (struct faults){list, 1};
    }
}

START_TEST(the_node_that_destroyed_a_key_does_not_use_it)
{
    struct fixture fixture;

    use_at_node_that_knows(&fixture, NULL);
    fixture_refuse(&fixture, FINDING_DESTROYED_KEY, 8);
    use_at_node_that_knows(&fixture, "kill");
    fixture_refuse(&fixture, FINDING_DESTROYED_KEY, 8);
    use_at_node_that_knows(&fixture, "power"); /* it may have lost the last moment */
    fixture_accept(&fixture);
}
END_TEST

START_TEST(a_change_that_was_refused_must_not_happen)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, LINE_REFUSED, 3, 4);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 21, OK, 5, 6);
    fixture_refuse(&fixture, FINDING_REFUSED_CHANGE, 6);
}
END_TEST

START_TEST(a_change_with_an_unknown_outcome_may_happen_late_or_never)
{
    struct fixture fixture;
    struct line_call read;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, LINE_UNKNOWN, 3, 4);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 22, LINE_UNKNOWN, 5, 6);
    for (unsigned i = 0; i < 3; i++) {
        read = fixture_call(2, LINE_READ, 10, 20 + (i + 1) / 2, OK, 10 + 2 * i, 11 + 2 * i);
        read.linearizable = true;
        fixture_add(&fixture, &read);
    }
    fixture_accept(&fixture);
}
END_TEST

START_TEST(any_number_of_changes_may_have_an_unknown_outcome)
{
    struct fixture fixture;

    open_with_key(&fixture);
    for (unsigned i = 0; i < 1000; i++) {
        FIXTURE_ADD(&fixture, 2, LINE_CHANGE, 10, 100 + i, LINE_UNKNOWN, 3 + i, 4 + i);
        FIXTURE_ADD(&fixture, 2, LINE_DESTROY, 10, 0, LINE_UNKNOWN, 3 + i, 4 + i);
    }
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 2000, 2001);
    fixture_accept(&fixture);
}
END_TEST

START_TEST(but_not_twice)
{
    struct fixture fixture;
    struct line_call read;
    static const unsigned values[] = {21, 22, 21};

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, LINE_UNKNOWN, 3, 4);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 22, OK, 5, 6);
    for (unsigned i = 0; i < 3; i++) {
        read = fixture_call(2 + i, LINE_READ, 10, values[i], OK, 3 + 10 * i, 4 + 10 * i);
        read.linearizable = true;
        fixture_add(&fixture, &read);
    }
    fixture_refuse(&fixture, FINDING_STALE_READ, 24);
}
END_TEST

START_TEST(one_creation_makes_one_key)
{
    struct fixture fixture;
    struct line_call read = fixture_call(1, LINE_READ, 10, 20, OK, 3, 4);

    read.count = 2;
    open_with_key(&fixture);
    fixture_add(&fixture, &read);
    fixture_refuse(&fixture, FINDING_TWICE, 4);
}
END_TEST

START_TEST(a_key_is_destroyed_once)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_DESTROY, 10, 0, OK, 3, 4);
    FIXTURE_ADD(&fixture, 2, LINE_DESTROY, 10, 0, OK, 5, 6);
    fixture_refuse(&fixture, FINDING_TWICE, 6);
}
END_TEST

START_TEST(a_value_must_have_been_written_before)
{
    struct fixture fixture;

    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_READ, 10, 99, OK, 3, 4);
    fixture_refuse(&fixture, FINDING_FROM_NOWHERE, 4);
    open_with_key(&fixture);
    FIXTURE_ADD(&fixture, 2, LINE_READ, 10, 21, OK, 3, 4);
    FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 5, 6);
    fixture_refuse(&fixture, FINDING_FROM_NOWHERE, 4);
}
END_TEST

START_TEST(an_old_pin_does_not_work_for_who_set_the_new_one)
{
    struct fixture fixture;

    fixture_open(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_SET_PIN, 0, 20, OK, 1, 2);
    FIXTURE_ADD(&fixture, 1, LINE_LOGIN, 0, 20, OK, 3, 4);
    FIXTURE_ADD(&fixture, 1, LINE_SET_PIN, 0, 21, OK, 5, 6);
    FIXTURE_ADD(&fixture, 2, LINE_LOGIN, 0, 20, OK, 7, 8); /* at a node that is behind */
    FIXTURE_ADD(&fixture, 1, LINE_LOGIN, 0, 20, OK, 9, 10);
    fixture_refuse(&fixture, FINDING_OLD_PIN, 10);
}
END_TEST

START_TEST(an_old_pin_works_no_longer_than_the_limit)
{
    struct fixture fixture;

    for (unsigned late = 0; late < 2; late++) {
        fixture_open(&fixture);
        fixture.limit_us = 100;
        FIXTURE_ADD(&fixture, 1, LINE_SET_PIN, 0, 20, OK, 1, 2);
        FIXTURE_ADD(&fixture, 1, LINE_SET_PIN, 0, 21, OK, 3, 4);
        FIXTURE_ADD(&fixture, 2, LINE_LOGIN, 0, 20, OK, 104 + late, 110);
        if (late == 0) {
            fixture_accept(&fixture);
        } else {
            fixture_refuse(&fixture, FINDING_OLD_PIN, 110);
        }
    }
}
END_TEST

START_TEST(the_right_pin_is_never_called_wrong)
{
    struct fixture fixture;

    fixture_open(&fixture);
    FIXTURE_ADD(&fixture, 1, LINE_SET_PIN, 0, 20, OK, 1, 2);
    FIXTURE_ADD(&fixture, 2, LINE_LOGIN, 0, 20, LINE_WRONG_PIN, 3, 6);
    FIXTURE_ADD(&fixture, 1, LINE_SET_PIN, 0, 21, OK, 5, 8);
    FIXTURE_ADD(&fixture, 2, LINE_LOGIN, 0, 21, LINE_WRONG_PIN, 9, 10);
    fixture_refuse(&fixture, FINDING_RIGHT_PIN, 10);
}
END_TEST

START_TEST(clocks_that_may_differ_excuse_as_much)
{
    struct fixture fixture;
    struct line_call read;

    for (unsigned late = 0; late < 2; late++) {
        open_with_key(&fixture);
        fixture_add_run(&fixture, 2, "b", 50);
        FIXTURE_ADD(&fixture, 1, LINE_CHANGE, 10, 21, OK, 200, 300);
        read = fixture_call(1, LINE_READ, 10, 20, OK, 400 + late, 500);
        read.client.run = 2;
        read.linearizable = true;
        fixture_add(&fixture, &read);
        if (late == 0) {
            fixture_accept(&fixture);
        } else {
            fixture_refuse(&fixture, FINDING_STALE_READ, 500);
        }
    }
}
END_TEST

START_TEST(undecidable_history_is_neither_right_nor_wrong)
{
    struct fixture fixture;

    fixture_open(&fixture);
    ck_assert_int_eq(fixture_check(&fixture), CHECK_UNDECIDED); /* there is nothing */
    fixture_close(&fixture);
    open_with_key(&fixture);
    for (unsigned i = 0; i <= 64; i++) {
        FIXTURE_ADD(&fixture, 2, LINE_CHANGE, 10, 100 + i, OK, 3, 4);
    }
    ck_assert_int_eq(fixture_check(&fixture), CHECK_UNDECIDED);
    ck_assert_uint_eq(fixture.check.undecided, 1);
    fixture_close(&fixture);
}
END_TEST

START_TEST(keys_of_runs_that_are_not_there_are_counted)
{
    struct fixture fixture;
    struct line_call read = fixture_call(1, LINE_READ, 1, 1, OK, 3, 4);

    read.key.run = read.value.run = 7;
    open_with_key(&fixture);
    fixture_add(&fixture, &read);
    ck_assert_int_eq(fixture_check(&fixture), CHECK_CORRECT);
    ck_assert_uint_eq(fixture.check.foreign, 1);
    ck_assert_uint_eq(fixture.check.keys, 1);
    fixture_close(&fixture);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("history_check");
    TCase *tcase = tcase_create("check");

    tcase_add_test(tcase, a_life_of_a_key_is_correct);
    tcase_add_test(tcase, a_lost_change_is_found_by_its_client);
    tcase_add_test(tcase, a_lost_key_is_found_by_its_client);
    tcase_add_test(tcase, a_client_never_goes_back_behind_what_it_has_read);
    tcase_add_test(tcase, two_threads_of_a_client_may_read_old_and_new_at_the_same_time);
    tcase_add_test(tcase, a_linearizable_read_must_be_new);
    tcase_add_test(tcase, a_destroyed_key_must_not_come_back);
    tcase_add_test(tcase, a_destroyed_key_signs_no_longer_than_the_limit);
    tcase_add_test(tcase, the_node_that_destroyed_a_key_does_not_use_it);
    tcase_add_test(tcase, a_change_that_was_refused_must_not_happen);
    tcase_add_test(tcase, a_change_with_an_unknown_outcome_may_happen_late_or_never);
    tcase_add_test(tcase, any_number_of_changes_may_have_an_unknown_outcome);
    tcase_add_test(tcase, but_not_twice);
    tcase_add_test(tcase, one_creation_makes_one_key);
    tcase_add_test(tcase, a_key_is_destroyed_once);
    tcase_add_test(tcase, a_value_must_have_been_written_before);
    tcase_add_test(tcase, an_old_pin_does_not_work_for_who_set_the_new_one);
    tcase_add_test(tcase, an_old_pin_works_no_longer_than_the_limit);
    tcase_add_test(tcase, the_right_pin_is_never_called_wrong);
    tcase_add_test(tcase, clocks_that_may_differ_excuse_as_much);
    tcase_add_test(tcase, undecidable_history_is_neither_right_nor_wrong);
    tcase_add_test(tcase, keys_of_runs_that_are_not_there_are_counted);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
