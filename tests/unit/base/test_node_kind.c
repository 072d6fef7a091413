/* Tests the table of the kinds of nodes. */
#include "base/node_kind.h"

#include "tests/lib/test.h"

START_TEST(every_kind_that_can_join_has_a_name_of_its_own)
{
    for (enum node_kind kind = 0; kind < NODE_KIND_COUNT; kind++) {
        ck_assert_ptr_nonnull(node_kind_name(kind));
        ck_assert_int_eq(node_kind_from_name(node_kind_name(kind)), node_kind_joining(kind));
    }
    ck_assert_ptr_null(node_kind_names[NODE_KIND_SPARE]);
    ck_assert_int_eq(node_kind_from_name("unheard"), NODE_KIND_HSM);
}
END_TEST

START_TEST(promotions_and_demotions_change_only_the_vote)
{
    for (enum node_kind kind = 0; kind < NODE_KIND_COUNT; kind++) {
        enum node_kind other = node_kind_with_vote(kind, !node_kind_votes(kind));

        ck_assert(node_kind_votes(other) != node_kind_votes(kind));
        ck_assert(node_kind_serves(other) == node_kind_serves(kind));
        ck_assert(node_kind_has_master_key(other) == node_kind_has_master_key(kind));
        ck_assert_int_eq(node_kind_with_vote(other, node_kind_votes(kind)), kind);
    }
}
END_TEST

START_TEST(serving_needs_the_key_and_leading_also_needs_a_vote)
{
    for (enum node_kind kind = 0; kind < NODE_KIND_COUNT; kind++) {
        ck_assert(!node_kind_serves(kind) || node_kind_has_master_key(kind));
        ck_assert(!node_kind_may_lead(kind) ||
                  (node_kind_has_master_key(kind) && node_kind_votes(kind)));
    }
}
END_TEST

START_TEST(an_hsm_does_everything_and_a_witness_only_votes)
{
    ck_assert_str_eq(node_kind_name(NODE_KIND_HSM), "hsm");
    ck_assert(node_kind_serves(NODE_KIND_HSM));
    ck_assert(node_kind_may_lead(NODE_KIND_HSM));
    ck_assert_str_eq(node_kind_name(NODE_KIND_WITNESS), "witness");
    ck_assert(node_kind_votes(NODE_KIND_WITNESS));
    ck_assert(!node_kind_has_master_key(NODE_KIND_WITNESS));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node_kind");
    TCase *tcase = tcase_create("node_kind");

    tcase_add_test(tcase, every_kind_that_can_join_has_a_name_of_its_own);
    tcase_add_test(tcase, promotions_and_demotions_change_only_the_vote);
    tcase_add_test(tcase, serving_needs_the_key_and_leading_also_needs_a_vote);
    tcase_add_test(tcase, an_hsm_does_everything_and_a_witness_only_votes);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
