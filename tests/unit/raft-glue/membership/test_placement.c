/* Tests the choice of voters. The simulator's scenarios repair* carry out these decisions. */
#include "raft-glue/membership/placement.h"

#include <ctype.h>

#include "tests/lib/test.h"

#define DEAD_MS 60000u

static struct placement_cluster cluster;

/* Each letter is a member in the region of that letter, and a capital is a voter. The ids count
 * from 1, and server 1 leads. */
static void begin(const char *layout)
{
    cluster = (struct placement_cluster){.leader = 1};
    for (; layout[cluster.count] != '\0'; cluster.count++) {
        int letter = (unsigned char)layout[cluster.count];

        cluster.members[cluster.count] =
            (struct placement_member){.id = cluster.count + 1,
                                      .region = (unsigned)tolower(letter),
                                      .voter = isupper(letter) != 0,
                                      .has_vote = isupper(letter) != 0,
                                      .fit = true};
    }
}

static struct placement_member *member(uint64_t id)
{
    return &cluster.members[id - 1];
}

/* Let the membership follow the records. Returns its steps, such as "-3+5". */
static const char *follow(void)
{
    static char steps[16];
    size_t length = 0;

    for (enum placement_turn turn = 0; turn < PLACEMENT_KEEP; turn++) {
        for (unsigned id = 1; id <= cluster.count; id++) {
            if (placement_turn(&cluster, id) == turn) {
                member(id)->has_vote = turn == PLACEMENT_PROMOTE;
                steps[length++] = turn == PLACEMENT_PROMOTE ? '+' : '-';
                steps[length++] = (char)('0' + id);
            }
        }
    }
    steps[length] = '\0';
    return steps;
}

static void record_exchange(void)
{
    struct placement_exchange exchange = placement_repair(&cluster, DEAD_MS);

    if (exchange.promoted != 0) {
        ck_assert(!member(exchange.promoted)->voter && member(exchange.demoted)->voter);
        member(exchange.promoted)->voter = true;
        member(exchange.demoted)->voter = false;
    }
}

static const char *repair(void)
{
    record_exchange();
    return follow();
}

START_TEST(a_dead_voter_is_replaced_by_a_demotion_and_a_promotion)
{
    begin("ABCac");
    member(3)->silent_ms = DEAD_MS - 1;
    ck_assert_str_eq(repair(), "");
    member(3)->silent_ms = DEAD_MS;
    record_exchange();
    member(3)->silent_ms = 1; /* as the next leader would see it */
    ck_assert_str_eq(follow(), "-3+5");
    ck_assert_str_eq(repair(), "");
}
END_TEST

START_TEST(nothing_is_repaired_without_a_majority_or_a_fit_standby)
{
    begin("ABCDe");
    member(3)->silent_ms = member(4)->silent_ms = DEAD_MS;
    ck_assert_str_eq(repair(), "");
    begin("ABCdef");
    member(3)->silent_ms = DEAD_MS;
    member(4)->fit = false;
    member(2)->witness = member(5)->witness = true;
    member(6)->silent_ms = 1;
    ck_assert_str_eq(repair(), "");
}
END_TEST

START_TEST(the_nearest_of_equal_standbys_is_promoted)
{
    begin("ABGcdef");
    member(3)->silent_ms = DEAD_MS;
    member(7)->witness = true;
    member(4)->round_trip_ms = member(6)->round_trip_ms = 200;
    member(5)->round_trip_ms = 20;
    ck_assert_str_eq(repair(), "-3+5");
}
END_TEST

START_TEST(the_vote_stays_in_the_region_of_the_dead_voter)
{
    begin("ABCdc");
    member(3)->silent_ms = DEAD_MS;
    member(5)->round_trip_ms = 10;
    ck_assert_str_eq(repair(), "-3+5");
}
END_TEST

START_TEST(voters_are_spread_only_until_any_region_can_be_lost)
{
    begin("AAABBcd");
    ck_assert_str_eq(repair(), "+6-2");
    ck_assert_str_eq(repair(), "");
    begin("AABb"); /* Two regions cannot do better. */
    ck_assert_str_eq(repair(), "");
    begin("AAABBc");
    member(5)->silent_ms = 1;
    ck_assert_str_eq(repair(), "");
}
END_TEST

START_TEST(witnesses_stay_a_minority_and_lose_their_vote_only_when_silent)
{
    begin("AAAb");
    member(2)->witness = true;
    ck_assert_str_eq(repair(), "+4-3");
    begin("ABCd");
    member(3)->witness = member(4)->witness = true;
    member(2)->silent_ms = DEAD_MS;
    ck_assert_str_eq(repair(), "");
    begin("ABCd");
    member(3)->witness = true;
    member(3)->silent_ms = DEAD_MS;
    ck_assert_str_eq(repair(), "-3+4");
}
END_TEST

/* Each of six members is a voter or a standby in one of three regions, and the last may be dead. */
START_TEST(every_repair_ends_with_as_many_voters_as_before)
{
    for (unsigned code = 0; code < 2 * 6 * 6 * 6 * 6 * 6; code++) {
        char layout[7] = "A";
        unsigned exchanges = 0;
        int surplus = 0;

        for (unsigned i = 1, rest = code / 2; i < 6; i++, rest /= 6) {
            layout[i] = "ABCabc"[rest % 6];
        }
        begin(layout);
        member(6)->silent_ms = code % 2 == 0 ? 0 : DEAD_MS;
        while (exchanges <= 5 && repair()[0] != '\0') {
            exchanges++;
        }
        for (unsigned i = 0; i < 6; i++) {
            surplus += cluster.members[i].has_vote - (layout[i] < 'a');
        }
        if (exchanges > 5 || surplus != 0 || !member(1)->voter) {
            ck_abort_msg("%s, dead %u: %u moves, surplus %d", layout, code % 2, exchanges, surplus);
        }
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("placement");
    TCase *tcase = tcase_create("placement");

    tcase_add_test(tcase, a_dead_voter_is_replaced_by_a_demotion_and_a_promotion);
    tcase_add_test(tcase, nothing_is_repaired_without_a_majority_or_a_fit_standby);
    tcase_add_test(tcase, the_nearest_of_equal_standbys_is_promoted);
    tcase_add_test(tcase, the_vote_stays_in_the_region_of_the_dead_voter);
    tcase_add_test(tcase, voters_are_spread_only_until_any_region_can_be_lost);
    tcase_add_test(tcase, witnesses_stay_a_minority_and_lose_their_vote_only_when_silent);
    tcase_add_test(tcase, every_repair_ends_with_as_many_voters_as_before);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
