/* Tests when refused tickets end a login, depending on the answers and the number of refusing
 * nodes. */
#include "client/policy/refusal.h"

#include "tests/lib/test.h"

static struct refusal refusal;

static void setup(void)
{
    refusal = (struct refusal){.ended = false};
}

START_TEST(two_nodes_end_a_login_at_once)
{
    refusal_note(&refusal, "alpha", QH_ETICKET);
    ck_assert(refusal_pending(&refusal));
    ck_assert(!refusal_agreed(&refusal, QH_ETICKET));
    refusal_note(&refusal, "alpha", QH_ETICKET); /* by another address */
    ck_assert(!refusal_agreed(&refusal, QH_ETICKET));
    refusal_note(&refusal, "beta", QH_ETICKET);
    ck_assert(refusal_agreed(&refusal, QH_ETICKET));
}
END_TEST

START_TEST(one_node_ends_it_if_no_other_answers)
{
    refusal_note(&refusal, "beta", QH_ECONN);
    ck_assert(!refusal_pending(&refusal));
    ck_assert(!refusal_final(&refusal, true));
    refusal_note(&refusal, "alpha", QH_ETICKET);
    refusal_note(&refusal, "gamma", QH_ELOCKED);
    ck_assert(refusal_final(&refusal, false));
}
END_TEST

START_TEST(a_wrong_clock_ends_it_only_if_two_nodes_or_the_sole_one_say_so)
{
    refusal_note(&refusal, "alpha", QH_ECLOCK);
    ck_assert(!refusal_pending(&refusal));
    ck_assert(!refusal_final(&refusal, false));
    ck_assert(refusal_final(&refusal, true));
    refusal_note(&refusal, "beta", QH_ECLOCK);
    ck_assert(!refusal_agreed(&refusal, QH_ECLOCK)); /* a third node may still accept it */
    ck_assert(refusal_final(&refusal, false));
}
END_TEST

START_TEST(a_node_that_went_on_with_the_request_has_accepted_it)
{
    refusal_note(&refusal, "alpha", QH_ETICKET);
    refusal_note(&refusal, "beta", QH_ENOQUORUM);
    refusal_note(&refusal, "gamma", QH_ETICKET);
    ck_assert(!refusal_pending(&refusal));
    ck_assert(!refusal_agreed(&refusal, QH_ETICKET));
    ck_assert(!refusal_final(&refusal, false));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("refusal");
    TCase *tcase = tcase_create("refusal");

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, two_nodes_end_a_login_at_once);
    tcase_add_test(tcase, one_node_ends_it_if_no_other_answers);
    tcase_add_test(tcase, a_wrong_clock_ends_it_only_if_two_nodes_or_the_sole_one_say_so);
    tcase_add_test(tcase, a_node_that_went_on_with_the_request_has_accepted_it);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
