/* Tests the order of the voters, and what lead_decide() makes of a view. No libraft is needed.
 * test_election.c has the timing of elections, and test_disk_watch.c the withdrawal. */
#include "raft-glue/lead/decide.h"

#include <string.h>

#include "base/peer_fault.h"
#include "tests/lib/test.h"

#define STEP_MS 20u
#define ELECTION_MS 500u
#define GRACE_MS 10u
#define ROUND_TRIP_MS 70u
#define COUNT(rows) ((int)(sizeof(rows) / sizeof((rows)[0])))

static struct lead_view view;
static struct lead_memory memory;
static uint64_t now_ms;
static unsigned behind[NODES_MAX]; /* in steps; each step appends one entry */
static bool frozen[NODES_MAX];

static struct lead_member *member(uint64_t id)
{
    return &view.voters[id - 1].member;
}

/* A letter for each fact. 'p' is the preferred region. */
static void give_fact(unsigned index, char letter)
{
    struct lead_member *to = &view.voters[index].member;
    bool *const facts[] = {
        ['d'] = &to->drained,   ['l'] = &to->leaving,     ['w'] = &to->witness,
        ['k'] = &to->locked,    ['o'] = &to->outlier,     ['?'] = &to->doubtful,
        ['r'] = &to->refuses,   ['s'] = &to->stalled,     ['u'] = &to->unwritable,
        ['h'] = &to->held_back, ['c'] = &to->catching_up, ['e'] = &to->ended,
        ['x'] = &to->cut,       ['i'] = &to->isolated,    ['t'] = &to->late,
        ['z'] = &frozen[index]};

    if (letter == 'p') {
        to->region = 0;
    } else if (letter == 'L' || letter == 'S') {
        to->space = letter == 'L' ? DISK_SPACE_LOW : DISK_SPACE_SHORT;
    } else if (letter == '-') {
        to->heard = to->connected = false;
    } else if (letter == 'b') {
        behind[index] = 1000 / STEP_MS;
    } else if (letter != '.') {
        *facts[(unsigned char)letter] = true;
    }
}

static void let_lead(uint64_t id)
{
    view.leader = id;
    view.term++;
    view.role = id == view.id ? LEAD_LEADER : LEAD_FOLLOWER;
    view.may_append = lead_could_append(member(view.id));
    view.ready = id == view.id && view.may_append;
    view.handing_over = false;
    member(view.id)->leads = id == view.id;
}

/* Each word has the facts of one voter. The first one is this node, which leads. No voter ever has
 * the last entry of a leader that appends, because each is a round trip behind. */
static void begin(const char *voters)
{
    memset(&view, 0, sizeof view);
    memset(&memory, 0, sizeof memory);
    memset(frozen, 0, sizeof frozen);
    now_ms = 1000;
    view.timing = (struct lead_timing){ELECTION_MS, 50, 250, GRACE_MS, .constant = true};
    view.id = 1;
    view.round_trip_ms = ROUND_TRIP_MS;
    view.late_ms = PEER_FAULT_LATE_MS;
    view.last_index = 1000;
    for (const char *at = voters; *at != '\0'; at += *at == ' ') {
        unsigned index = view.voter_count++;

        view.voters[index].member =
            (struct lead_member){.id = index + 1, .region = 1, .connected = true, .heard = true};
        view.voters[index].link.round_trip_ms = ROUND_TRIP_MS;
        behind[index] = ROUND_TRIP_MS / STEP_MS;
        for (; *at != ' ' && *at != '\0'; at++) {
            give_fact(index, *at);
        }
    }
    let_lead(1);
}

static struct lead_action step(uint64_t step_ms)
{
    now_ms += step_ms;
    view.last_index += view.ready;
    for (unsigned i = 0; i < view.voter_count; i++) {
        if (!frozen[i]) {
            view.voters[i].link.heard_ms = now_ms;
            view.voters[i].match_index = view.last_index - (view.ready ? behind[i] : 0);
        }
    }
    view.leader_link.heard_ms = now_ms;
    return lead_decide(&view, &memory, now_ms);
}

/* Returns the first action within @limit_ms, or the last wait. */
static struct lead_action next_action(uint64_t limit_ms)
{
    uint64_t end_ms = now_ms + limit_ms;
    struct lead_action action;

    do {
        action = step(STEP_MS);
    } while (action.verb == LEAD_WAIT && now_ms < end_ms);
    return action;
}

/* ---- the order ---- */

static const struct {
    const char *facts;
    enum lead_class as_follower, as_leader;
    bool fit;
} classes[] = {
    {".", LEAD_GOOD, LEAD_GOOD, true},          {"x", LEAD_GOOD, LEAD_GOOD, false},
    {"h", LEAD_SHAKY, LEAD_GOOD, true},         {"d", LEAD_DRAINED, LEAD_DRAINED, false},
    {"L", LEAD_SHAKY, LEAD_GOOD, false},        {"S", LEAD_DRAINED, LEAD_DRAINED, false},
    {"ld", LEAD_LEAVING, LEAD_LEAVING, false},  {"s", LEAD_STALLED, LEAD_GOOD, false},
    {"w", LEAD_STAND_IN, LEAD_STAND_IN, true},  {"ws", LEAD_STAND_IN, LEAD_STAND_IN, false},
    {"k", LEAD_STAND_IN, LEAD_STAND_IN, false}, {"ko", LEAD_OUTLIER, LEAD_OUTLIER, false},
    {"?", LEAD_UNABLE, LEAD_UNABLE, false},     {"su", LEAD_UNABLE, LEAD_GOOD, false},
    {"-", LEAD_UNABLE, LEAD_GOOD, false},       {"t", LEAD_UNABLE, LEAD_GOOD, false},
    {"c", LEAD_UNABLE, LEAD_GOOD, false},       {"i", LEAD_UNABLE, LEAD_GOOD, false},
    {"r", LEAD_UNABLE, LEAD_GOOD, false},       {"e", LEAD_UNABLE, LEAD_GOOD, false},
};

START_TEST(each_fact_has_its_class)
{
    begin(classes[_i].facts);
    ck_assert_int_eq(lead_class(member(1)), classes[_i].as_leader);
    member(1)->leads = false;
    ck_assert_int_eq(lead_class(member(1)), classes[_i].as_follower);
    ck_assert(lead_is_fit(member(1)) == classes[_i].fit);
}
END_TEST

/* ---- hand-overs ---- */

static const struct {
    const char *voters;
    uint64_t heir; /* 0: The leader stays. */
    enum lead_reason reason;
} heirs[] = {
    {". . .", 0, LEAD_REASON_NONE},
    {"d . w", 2, LEAD_REASON_DRAINED},
    {"S . w", 2, LEAD_REASON_SPACE},
    {"l . w", 2, LEAD_REASON_LEAVING},
    {"w . .", 2, LEAD_REASON_NO_KEY},
    {"k w .", 3, LEAD_REASON_NO_KEY},
    {"o . w", 2, LEAD_REASON_HISTORY},
    {"? . w", 2, LEAD_REASON_HISTORY},
    /* The class comes first, then the region, then the list. */
    {"lp . p .", 3, LEAD_REASON_LEAVING},
    {"lp . dp .", 2, LEAD_REASON_LEAVING},
    {"d h .", 3, LEAD_REASON_DRAINED},
    {"d L .", 3, LEAD_REASON_DRAINED},
    {"d L w", 2, LEAD_REASON_DRAINED},
    {"l d w", 2, LEAD_REASON_LEAVING},
    {"w s -", 2, LEAD_REASON_NO_KEY},
    {"o ko w", 3, LEAD_REASON_HISTORY},
    /* A voter that is in step comes before one that is not, and a frozen one is none. */
    {"d bp .", 3, LEAD_REASON_DRAINED},
    {"d b w", 2, LEAD_REASON_DRAINED},
    {"d z .", 3, LEAD_REASON_DRAINED},
    /* Nobody is better. */
    {"d d w", 0, LEAD_REASON_NONE},
    {"d S w", 0, LEAD_REASON_NONE},
    {"S S S", 0, LEAD_REASON_NONE},
    {"S d su", 0, LEAD_REASON_NONE},
    {"L . .", 0, LEAD_REASON_NONE},
    {"l l w", 0, LEAD_REASON_NONE},
    {"d s k", 0, LEAD_REASON_NONE},
    {"d t c i r", 0, LEAD_REASON_NONE},
    {"w ? su", 0, LEAD_REASON_NONE},
    {"w o k", 0, LEAD_REASON_NONE},
    {"h . .", 0, LEAD_REASON_NONE},
};

START_TEST(a_leader_hands_over_to_the_best_voter_of_a_better_class)
{
    struct lead_action action;

    begin(heirs[_i].voters);
    action = next_action(2000);
    ck_assert_int_eq(action.verb, heirs[_i].heir != 0 ? LEAD_HAND_OVER : LEAD_WAIT);
    ck_assert_uint_eq(action.node, heirs[_i].heir);
    ck_assert_int_eq(action.reason, heirs[_i].reason);
}
END_TEST

START_TEST(a_named_heir_needs_no_better_class_and_an_unnamed_one_is_not_drained)
{
    begin(". d S w");
    (void)step(STEP_MS);
    ck_assert_uint_eq(lead_decide_heir(&view, &memory, now_ms), 3);
    view.wish = 2;
    ck_assert_int_eq(step(STEP_MS).reason, LEAD_REASON_ASKED);
    begin("c . c .");
    let_lead(2);
    (void)step(STEP_MS);
    ck_assert_uint_eq(lead_decide_heir(&view, &memory, now_ms), 4);
}
END_TEST

START_TEST(only_a_stopping_leader_hands_over_before_it_is_ready)
{
    begin("l . .");
    view.ready = false;
    ck_assert_int_eq(next_action(200).verb, LEAD_WAIT);
    view.stopping = true;
    ck_assert_int_eq(next_action(200).reason, LEAD_REASON_STOPPING);
}
END_TEST

START_TEST(an_heir_that_fails_comes_last_and_is_asked_ever_more_rarely)
{
    uint64_t asked_ms;

    begin("d . .");
    ck_assert_uint_eq(next_action(1000).node, 2);
    view.handing_over = true;
    ck_assert_int_eq(next_action(ELECTION_MS).verb, LEAD_WAIT);
    view.handing_over = false;
    ck_assert_uint_eq(step(STEP_MS).node, 3);
    begin("d . w");
    (void)next_action(1000);
    for (uint64_t pause_ms = 2ull * ELECTION_MS; pause_ms <= 8ull * ELECTION_MS; pause_ms *= 2) {
        asked_ms = now_ms;
        ck_assert_uint_eq(next_action(60000).node, 2);
        ck_assert_uint_eq(now_ms - asked_ms, STEP_MS + pause_ms);
    }
}
END_TEST

START_TEST(a_witness_gives_the_others_time_before_it_returns_to_a_leader_that_has_resigned)
{
    uint64_t elected_ms;

    begin("w h c");
    elected_ms = now_ms + STEP_MS;
    ck_assert_uint_eq(next_action(2000).node, 2);
    ck_assert_uint_eq(now_ms, elected_ms + ELECTION_MS);
}
END_TEST

START_TEST(a_leader_that_hears_no_majority_names_the_best_voter_and_says_why)
{
    struct lead_action action;

    begin(". dz z wz");
    action = next_action(3ull * ELECTION_MS);
    ck_assert(action.verb == LEAD_STEP_DOWN && action.node == 3);
    ck_assert_int_eq(action.reason, LEAD_REASON_NO_MAJORITY);
    begin(". . .");
    (void)step(STEP_MS);
    view.role = LEAD_FOLLOWER; /* libraft was first */
    view.leader = 0;
    ck_assert_int_eq(step(STEP_MS).reason, LEAD_REASON_NO_MAJORITY);
    ck_assert_int_eq(step(STEP_MS).reason, LEAD_REASON_NONE);
}
END_TEST

/* ---- elections ---- */

#define HALF_MS (GRACE_MS / 2)
#define TURN_MS (2u * ROUND_TRIP_MS)

/* The last voter has led, and has closed its connection. */
static const struct {
    const char *voters;
    unsigned wait_ms;
} turns[] = {
    {". . . .", 0},           {". p . .", HALF_MS},  {"p . . p", 0},
    {"d . . .", 2 * TURN_MS}, {"S . w .", TURN_MS},  {"h . w .", TURN_MS},
    {"w . . .", 2 * TURN_MS}, {". hp dp .", 0},      {"d - w .", 0},
    {"c w . .", 2 * TURN_MS}, {"d dp w .", HALF_MS},
};

START_TEST(a_voter_campaigns_at_its_place_in_the_same_order)
{
    struct lead_action action;

    begin(turns[_i].voters);
    let_lead(view.voter_count);
    (void)step(STEP_MS);
    view.leader_closed = true;
    action = step(STEP_MS);
    ck_assert(action.verb == LEAD_FORGET && action.reason == LEAD_REASON_CLOSED);
    ck_assert_uint_eq(action.due_ms - now_ms, HALF_MS + turns[_i].wait_ms);
}
END_TEST

START_TEST(a_node_that_has_resigned_abstains_until_a_leader_has_stayed)
{
    struct lead_action action;

    begin(". . . . w");
    view.voters[2].overdue = view.voters[3].overdue = view.voters[4].overdue = true;
    ck_assert_int_eq(next_action(2ull * ELECTION_MS).reason, LEAD_REASON_NO_COMMITS);
    let_lead(2);
    (void)next_action(_i == 0 ? 3000 : 2ull * LEAD_BACK_OFF_MS_MIN);
    view.leader_closed = true;
    (void)step(STEP_MS);
    view.leader = 0;
    view.may_campaign = true;
    action = step(STEP_MS);
    ck_assert_int_eq(action.verb, _i == 0 ? LEAD_WAIT : LEAD_CAMPAIGN);
    ck_assert(action.hold_timer == (_i == 0));
}
END_TEST

/* ---- the preferred region ---- */

/* Returns the time until this node hands over to @heir, in whole seconds; 0 if it stays. */
static uint64_t time_of_transfer(uint64_t heir)
{
    uint64_t begin_ms = now_ms;
    struct lead_action action = next_action(LEAD_BACK_OFF_MS_MAX + 1000);

    if (action.verb == LEAD_WAIT) {
        return 0;
    }
    ck_assert(action.node == heir && action.reason == LEAD_REASON_REGION);
    return (now_ms - begin_ms) / 1000 * 1000;
}

/* The voter @id leads for @ms. It then fails, or hands back. */
static void lead_for(uint64_t id, uint64_t ms, bool fails)
{
    let_lead(id);
    (void)next_action(ms);
    view.leader_closed = fails;
    (void)step(STEP_MS);
    view.leader_closed = false;
    let_lead(1);
}

START_TEST(a_fit_voter_of_a_better_region_gets_the_leadership_after_the_back_off)
{
    begin(". pd pw px ph pb . p");
    ck_assert_uint_eq(time_of_transfer(8), LEAD_BACK_OFF_MS_MIN);
    begin("p p .");
    ck_assert_uint_eq(time_of_transfer(0), 0);
    begin(". . p");
    view.changing = true;
    ck_assert_uint_eq(time_of_transfer(0), 0);
}
END_TEST

START_TEST(a_break_starts_the_time_again)
{
    begin(". . p");
    (void)next_action(LEAD_BACK_OFF_MS_MIN - 1000);
    member(3)->heard = false;
    (void)step(STEP_MS);
    member(3)->heard = true;
    ck_assert_uint_eq(time_of_transfer(3), LEAD_BACK_OFF_MS_MIN);
}
END_TEST

START_TEST(each_fault_of_the_preferred_leader_doubles_the_back_off_until_it_stays)
{
    begin(". . p");
    for (uint64_t ms = LEAD_BACK_OFF_MS_MIN; ms <= LEAD_BACK_OFF_MS_MAX; ms *= 2) {
        ck_assert_uint_eq(time_of_transfer(3), ms);
        lead_for(3, LEAD_BACK_OFF_MS_MAX - 1000, true);
    }
    ck_assert_uint_eq(time_of_transfer(3), LEAD_BACK_OFF_MS_MAX);
    lead_for(3, LEAD_BACK_OFF_MS_MAX, true);
    ck_assert_uint_eq(time_of_transfer(3), LEAD_BACK_OFF_MS_MIN);
}
END_TEST

START_TEST(a_stop_or_a_drain_of_the_preferred_leader_is_no_fault)
{
    begin(". . p");
    for (unsigned i = 0; i < 3; i++) {
        ck_assert_uint_eq(time_of_transfer(3), LEAD_BACK_OFF_MS_MIN);
        lead_for(3, 1000, false);
    }
}
END_TEST

START_TEST(transfers_to_the_region_that_fail_become_rarer)
{
    begin(". . p");
    ck_assert_uint_eq(time_of_transfer(3), LEAD_BACK_OFF_MS_MIN);
    ck_assert_uint_eq(time_of_transfer(3), 2ull * LEAD_BACK_OFF_MS_MIN);
    ck_assert_uint_eq(time_of_transfer(3), 4ull * LEAD_BACK_OFF_MS_MIN);
}
END_TEST

START_TEST(a_new_list_of_regions_starts_with_the_shortest_back_off)
{
    begin("p p .");
    memory.doublings = 3;
    (void)step(STEP_MS);
    member(1)->region = member(2)->region = 1;
    member(3)->region = 0;
    ck_assert_uint_eq(time_of_transfer(3), LEAD_BACK_OFF_MS_MIN);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("decide");
    TCase *tcase = tcase_create("decide");

    tcase_add_loop_test(tcase, each_fact_has_its_class, 0, COUNT(classes));
    tcase_add_loop_test(tcase, a_leader_hands_over_to_the_best_voter_of_a_better_class, 0,
                        COUNT(heirs));
    tcase_add_test(tcase, a_named_heir_needs_no_better_class_and_an_unnamed_one_is_not_drained);
    tcase_add_test(tcase, only_a_stopping_leader_hands_over_before_it_is_ready);
    tcase_add_test(tcase, an_heir_that_fails_comes_last_and_is_asked_ever_more_rarely);
    tcase_add_test(tcase,
                   a_witness_gives_the_others_time_before_it_returns_to_a_leader_that_has_resigned);
    tcase_add_test(tcase, a_leader_that_hears_no_majority_names_the_best_voter_and_says_why);
    tcase_add_loop_test(tcase, a_voter_campaigns_at_its_place_in_the_same_order, 0, COUNT(turns));
    tcase_add_loop_test(tcase, a_node_that_has_resigned_abstains_until_a_leader_has_stayed, 0, 2);
    tcase_add_test(tcase, a_fit_voter_of_a_better_region_gets_the_leadership_after_the_back_off);
    tcase_add_test(tcase, a_break_starts_the_time_again);
    tcase_add_test(tcase, each_fault_of_the_preferred_leader_doubles_the_back_off_until_it_stays);
    tcase_add_test(tcase, a_stop_or_a_drain_of_the_preferred_leader_is_no_fault);
    tcase_add_test(tcase, transfers_to_the_region_that_fail_become_rarer);
    tcase_add_test(tcase, a_new_list_of_regions_starts_with_the_shortest_back_off);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
