/* Tests the order of the nodes in a list that may be cut. */
#include "hsm/shortlist.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

static struct directory_node nodes[NODES_MAX];
static unsigned likeness[NODES_MAX];
static const struct directory_node *list[NODES_MAX];

/* All nodes are replicas, and their names are their indexes. */
static void lay_out(unsigned per_region)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        nodes[i] = (struct directory_node){.kind = NODE_KIND_REPLICA};
        likeness[i] = 0;
        (void)snprintf(nodes[i].name, sizeof nodes[i].name, "%u", i);
        (void)snprintf(nodes[i].region, sizeof nodes[i].region, "r%u", i / per_region);
    }
}

START_TEST(only_a_list_that_may_be_cut_is_reordered)
{
    lay_out(2);
    nodes[0].kind = NODE_KIND_WITNESS;
    ck_assert_uint_eq(shortlist_order(nodes, RELEASED_NODES_MAX + 1, "9", likeness, list),
                      RELEASED_NODES_MAX);
    ck_assert_ptr_eq(list[0], &nodes[1]);
    ck_assert_uint_eq(shortlist_order(nodes, RELEASED_NODES_MAX + 2, "9", likeness, list),
                      RELEASED_NODES_MAX + 1);
    ck_assert_ptr_eq(list[0], &nodes[9]);
}
END_TEST

START_TEST(near_regions_come_first_and_then_other_regions_and_voters)
{
    static const unsigned expected[] = {5, 17, 3, 15, 10, 1, 6, 12, 11,
                                        4, 16, 2, 7,  13, 8, 9, 14, 0};

    lay_out(3);
    nodes[0].drained = true;
    nodes[10].kind = nodes[11].kind = NODE_KIND_HSM;
    likeness[17] = 24;
    ck_assert_uint_eq(shortlist_order(nodes, 18, "5", likeness, list), 18);
    for (unsigned i = 0; i < 18; i++) {
        ck_assert_str_eq(list[i]->name, nodes[expected[i]].name);
    }
}
END_TEST

START_TEST(each_node_tells_a_released_client_of_all_of_14_regions)
{
    lay_out(4);
    likeness[20] = 8;
    for (unsigned self = 0; self < 56; self++) {
        unsigned regions = 0;

        ck_assert_uint_eq(shortlist_order(nodes, 56, nodes[self].name, likeness, list), 56);
        for (unsigned i = 0; i < RELEASED_NODES_MAX; i++) {
            regions |= 1u << (list[i] - nodes) / 4;
        }
        ck_assert_uint_eq(regions, (1u << 14) - 1);
    }
}
END_TEST

START_TEST(the_largest_cluster_is_listed_whole)
{
    uint64_t seen = 0;

    lay_out(_i == 0 ? 1 : NODES_MAX);
    ck_assert_uint_eq(shortlist_order(nodes, NODES_MAX, "removed", likeness, list), NODES_MAX);
    for (unsigned i = 0; i < NODES_MAX; i++) {
        seen |= 1ull << (list[i] - nodes);
    }
    ck_assert_uint_eq(seen, UINT64_MAX);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("shortlist");
    TCase *tcase = tcase_create("shortlist");

    tcase_add_test(tcase, only_a_list_that_may_be_cut_is_reordered);
    tcase_add_test(tcase, near_regions_come_first_and_then_other_regions_and_voters);
    tcase_add_test(tcase, each_node_tells_a_released_client_of_all_of_14_regions);
    tcase_add_loop_test(tcase, the_largest_cluster_is_listed_whole, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
