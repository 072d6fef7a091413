/* Tests which nodes a handle watches, and how fast it tries others. */
#include "client/policy/focus.h"

#include "tests/lib/test.h"

#define COUNT 10u

static struct focus_candidate candidates[COUNT];

/* Five pairs, whose nodes are 10 ms apart. */
static void set_up(void)
{
    static const char *const regions[] = {"a", "b", "c", "d", "e"};

    for (unsigned i = 0; i < COUNT; i++) {
        candidates[i] = (struct focus_candidate){.region = regions[i / 2], .distance_ms = 10.0 * i};
    }
}

static const char *chosen(bool spread)
{
    static char text[COUNT + 1];

    focus_choose(candidates, COUNT, FOCUS_NEAREST, FOCUS_SPARES);
    if (spread) {
        focus_widen(candidates, COUNT);
    }
    for (unsigned i = 0; i < COUNT; i++) {
        text[i] = candidates[i].chosen ? 'x' : '.';
    }
    return text;
}

START_TEST(the_spares_are_in_further_regions)
{
    ck_assert_str_eq(chosen(false), "xxx.x.x...");
}
END_TEST

START_TEST(health_counts_before_the_region_and_the_region_before_distance)
{
    candidates[8].preferred = candidates[9].preferred = true;
    ck_assert_str_eq(chosen(false), "x.x.x...xx");
    candidates[9].grade = FOCUS_BEHIND;
    candidates[0].grade = FOCUS_BAD;
    candidates[1].grade = FOCUS_EXCLUDED;
    ck_assert_str_eq(chosen(false), "..xxx.x.x.");
}
END_TEST

START_TEST(an_untried_node_must_be_clearly_nearer)
{
    candidates[3].untried = true;
    candidates[3].distance_ms = 12.1;
    ck_assert_str_eq(chosen(false), "xxx.x.x...");
    candidates[3].distance_ms = 11.9;
    ck_assert_str_eq(chosen(false), "xx.xx.x...");
}
END_TEST

START_TEST(spreading_watches_all_near_nodes)
{
    for (unsigned i = 0; i < 8; i++) {
        candidates[i].distance_ms = 1.0;
    }
    ck_assert_str_eq(chosen(true), "xxxxxxxx..");
}
END_TEST

START_TEST(handshakes_are_paced_after_the_first_few)
{
    struct focus_pace pace = {0};

    for (unsigned i = 0; i < FOCUS_NODES; i++) {
        ck_assert(focus_pace_take(&pace, false, 1000));
    }
    ck_assert(!focus_pace_take(&pace, false, 999 + FOCUS_VISIT_MS));
    ck_assert(focus_pace_take(&pace, false, 1000 + FOCUS_VISIT_MS));
    for (unsigned i = 0; i < FOCUS_NEAREST; i++) {
        ck_assert(focus_pace_take(&pace, true, 1000 + FOCUS_VISIT_MS));
    }
    ck_assert(!focus_pace_take(&pace, true, 1000 + FOCUS_VISIT_MS));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("focus");
    TCase *tcase = tcase_create("focus");

    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_test(tcase, the_spares_are_in_further_regions);
    tcase_add_test(tcase, health_counts_before_the_region_and_the_region_before_distance);
    tcase_add_test(tcase, an_untried_node_must_be_clearly_nearer);
    tcase_add_test(tcase, spreading_watches_all_near_nodes);
    tcase_add_test(tcase, handshakes_are_paced_after_the_first_few);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
