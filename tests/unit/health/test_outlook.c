/* Tests which further failures a cluster can tolerate, for each layout that operators deploy. */
#include "health/outlook.h"

#include <string.h>

#include "tests/lib/test.h"

#define HSM(place)                                        \
    {                                                     \
        .region = place, .voter = true, .connected = true \
    }
#define WITNESS(place)                                                               \
    {                                                                                \
        .region = place, .voter = true, .connected = true, .kind = NODE_KIND_WITNESS \
    }

static struct outlook judged(const struct facts_node members[], unsigned count)
{
    static struct facts facts;
    struct outlook outlook;

    facts.node_count = count;
    memcpy(facts.nodes, members, count * sizeof(members[0]));
    outlook_judge(&facts, &outlook);
    return outlook;
}

static enum outlook_rest without(const struct outlook *outlook, const char *region)
{
    for (unsigned i = 0; i < outlook->region_count; i++) {
        if (strcmp(outlook->regions[i].name, region) == 0) {
            return outlook->regions[i].rest;
        }
    }
    ck_abort_msg("there is no region %s", region);
}

START_TEST(a_pair_can_use_keys_but_not_change_them_without_a_node)
{
    const struct facts_node members[] = {HSM("east"), HSM("east")};
    struct outlook outlook = judged(members, 2);

    ck_assert_int_eq(outlook.now, OUTLOOK_ALL);
    ck_assert_uint_eq(outlook.spare, 0);
    ck_assert_uint_eq(outlook.spare_keys, 1);
    ck_assert_uint_eq(outlook.region_count, 0);
}
END_TEST

START_TEST(a_witness_votes_and_has_no_keys)
{
    struct facts_node members[] = {HSM("east"), HSM("east"), WITNESS("north")};
    struct outlook outlook = judged(members, 3);

    ck_assert_uint_eq(outlook.spare, 1);
    ck_assert_uint_eq(outlook.spare_keys, 1);
    ck_assert_int_eq(without(&outlook, "east"), OUTLOOK_NOTHING);
    ck_assert_int_eq(without(&outlook, "north"), OUTLOOK_ALL);
    members[0].connected = false;
    outlook = judged(members, 3);
    ck_assert_int_eq(outlook.now, OUTLOOK_ALL);
    ck_assert_uint_eq(outlook.spare, 0);
    ck_assert_uint_eq(outlook.spare_keys, 0);
    members[1].connected = false;
    ck_assert_int_eq(judged(members, 3).now, OUTLOOK_NOTHING);
}
END_TEST

START_TEST(a_drained_node_serves_while_no_other_one_can)
{
    struct facts_node members[] = {HSM("east"), HSM("west"), WITNESS("north")};

    members[0].drained = true;
    members[0].state = FACTS_UNASKED;
    ck_assert_uint_eq(judged(members, 3).spare_keys, 0);
    members[1].connected = false;
    ck_assert_int_eq(judged(members, 3).now, OUTLOOK_ALL);
    members[0].connected = false;
    ck_assert_int_eq(judged(members, 3).now, OUTLOOK_NOTHING);
}
END_TEST

START_TEST(a_quad_without_a_witness_cannot_change_keys_without_a_region)
{
    const struct facts_node members[] = {HSM("east"), HSM("east"), HSM("west"), HSM("west")};
    struct outlook outlook = judged(members, 4);

    ck_assert_uint_eq(outlook.spare, 1);
    ck_assert_int_eq(without(&outlook, "east"), OUTLOOK_KEYS);
    ck_assert_int_eq(without(&outlook, "west"), OUTLOOK_KEYS);
}
END_TEST

START_TEST(a_quad_with_a_witness_stands_the_loss_of_a_region)
{
    struct facts_node members[] = {HSM("east"), HSM("east"), HSM("west"), HSM("west"),
                                   WITNESS("north")};
    struct outlook outlook = judged(members, 5);

    ck_assert_uint_eq(outlook.spare, 2);
    ck_assert_uint_eq(outlook.spare_keys, 3);
    ck_assert_int_eq(without(&outlook, "east"), OUTLOOK_ALL);
    members[4].connected = false;
    outlook = judged(members, 5);
    ck_assert_int_eq(without(&outlook, "east"), OUTLOOK_KEYS);
    ck_assert_int_eq(without(&outlook, "north"), OUTLOOK_ALL);
}
END_TEST

START_TEST(a_member_that_joins_has_no_vote)
{
    struct facts_node members[] = {HSM("east"), HSM("east"), HSM("east")};

    members[2].voter = false;
    ck_assert_uint_eq(judged(members, 3).spare, 0);
    members[2].voter = true;
    ck_assert_uint_eq(judged(members, 3).spare, 1);
}
END_TEST

START_TEST(members_without_a_known_region_are_in_none)
{
    const struct facts_node members[] = {HSM(""), HSM(""), HSM("")};

    ck_assert_uint_eq(judged(members, 3).region_count, 0);
    ck_assert_uint_eq(judged(members, 0).spare, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("outlook");
    TCase *tcase = tcase_create("outlook");

    tcase_add_test(tcase, a_pair_can_use_keys_but_not_change_them_without_a_node);
    tcase_add_test(tcase, a_witness_votes_and_has_no_keys);
    tcase_add_test(tcase, a_drained_node_serves_while_no_other_one_can);
    tcase_add_test(tcase, a_quad_without_a_witness_cannot_change_keys_without_a_region);
    tcase_add_test(tcase, a_quad_with_a_witness_stands_the_loss_of_a_region);
    tcase_add_test(tcase, a_member_that_joins_has_no_vote);
    tcase_add_test(tcase, members_without_a_known_region_are_in_none);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
