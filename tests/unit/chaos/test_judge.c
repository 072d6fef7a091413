/* Tests the status that the cluster reports, and which faults that status allows. */
#include <stdio.h>
#include <string.h>

#include "chaos/judge.h"
#include "tests/lib/test.h"

#define NODE(name, role, connected, trip, leader)                                          \
    "{\"node\":\"" name "\",\"role\":\"" role "\",\"voter\":true,\"connected\":" connected \
    ",\"round_trip_ms\":" trip ",\"leader\":" leader "}"
#define STATE(can_lose, nodes) \
    "{\"cluster\":\"test\",\"verdict\":\"fine\",\"can_lose\":" can_lose ",\"nodes\":[" nodes "]}"
#define TRIO                                                                                     \
    NODE("alpha", "hsm", "true", "0.5", "true")                                                  \
    "," NODE("beta", "hsm", "true", "0.7", "false") "," NODE("omega", "witness", "true", "null", \
                                                             "false")

static const struct plan plan = {
    .host_count = 3,
    .hosts = {{.node = "alpha", .region = "east"},
              {.node = "beta", .region = "east"},
              {.node = "omega", .region = "north"}},
};

static struct judge_state state_of(const char *text)
{
    struct judge_state state;

    ck_assert_int_eq(judge_read(text, strlen(text), &state), QH_OK);
    return state;
}

static bool allows(const struct judge_state *state, const char *target, bool allow_loss)
{
    struct fault fault = fault_default(FAULT_KILL);
    char why[JUDGE_WHY_ROOM] = "";
    bool hit[NODES_MAX] = {false};
    bool allowed;

    (void)snprintf(fault.target, sizeof(fault.target), "%s", target);
    fault.allow_loss = allow_loss;
    for (unsigned i = 0; i < plan.host_count; i++) {
        hit[i] = plan_hits(&plan.hosts[i], target);
    }
    allowed = judge_allows(&plan, state, &fault, hit, why);
    ck_assert(allowed == (why[0] == '\0'));
    return allowed;
}

START_TEST(no_more_is_taken_than_the_cluster_may_lose)
{
    struct judge_state state = state_of(STATE("1", TRIO));

    ck_assert_str_eq(judge_leader(&state), "alpha");
    ck_assert(allows(&state, "alpha", false));
    ck_assert(allows(&state, "north", false));
    ck_assert(!allows(&state, "east", false));
    ck_assert(!allows(&state, "all", false));
    ck_assert(allows(&state, "all", true));
    state = state_of(STATE("0", TRIO));
    ck_assert(!allows(&state, "omega", false));
}
END_TEST

START_TEST(node_that_is_lost_already_costs_nothing)
{
    struct judge_state state =
        state_of(STATE("0", NODE("alpha", "hsm", "true", "0.5", "true") "," NODE(
                                "beta", "hsm", "true", "null",
                                "false") "," NODE("omega", "witness", "false", "null", "false")));

    ck_assert(!allows(&state, "alpha", false));
    ck_assert(allows(&state, "beta", false)); /* it keeps its connections, and does not answer */
    ck_assert(allows(&state, "omega", false));
}
END_TEST

START_TEST(host_that_the_cluster_does_not_have_is_never_touched)
{
    struct judge_state state = state_of(STATE("1", NODE("alpha", "hsm", "true", "0.5", "true")));

    ck_assert(allows(&state, "alpha", false));
    ck_assert(!allows(&state, "beta", false));
    ck_assert(!allows(&state, "all", true));
}
END_TEST

START_TEST(fault_between_two_sides_takes_the_smaller_side)
{
    struct judge_state state = state_of(STATE("1", TRIO));
    struct fault fault = {.kind = FAULT_CUT, .target = "east", .to = "omega"};
    const bool hit[NODES_MAX] = {true, true, false};
    char why[JUDGE_WHY_ROOM];
    bool lost[NODES_MAX];

    judge_find_lost(&plan, &state, &fault, hit, lost);
    ck_assert(!lost[0] && !lost[1] && lost[2]);
    ck_assert(judge_allows(&plan, &state, &fault, hit, why));
    fault.clients = true;
    ck_assert(!judge_allows(&plan, &state, &fault, hit, why));
    fault.clients = false;
    state.can_lose = 0;
    ck_assert(!judge_allows(&plan, &state, &fault, hit, why));
}
END_TEST

/* Returns "TARGET TO", or the reason of the refusal. */
static const char *link_of(const char *status, const char *target, const char *to)
{
    static char text[JUDGE_WHY_ROOM];
    struct judge_state state = state_of(status);
    struct fault fault = fault_default(FAULT_CUT_LINK);

    (void)snprintf(fault.target, sizeof(fault.target), "%s", target);
    (void)snprintf(fault.to, sizeof(fault.to), "%s", to);
    if (judge_name_nodes(&plan, &state, &fault, text)) {
        (void)snprintf(text, sizeof(text), "%s %s", fault.target, fault.to);
    }
    return text;
}

START_TEST(link_has_two_different_nodes)
{
    ck_assert_str_eq(link_of(STATE("1", TRIO), "beta", "omega"), "beta omega");
    ck_assert_str_eq(link_of(STATE("1", TRIO), "omega", "leader"), "omega alpha");
    ck_assert_str_eq(link_of(STATE("1", TRIO), "beta", ""), "beta alpha");
    ck_assert_str_eq(link_of(STATE("1", TRIO), "leader", ""), "alpha beta");
    ck_assert_str_eq(link_of(STATE("0", ""), "omega", ""), "omega alpha");
    ck_assert_ptr_nonnull(strstr(link_of(STATE("0", ""), "beta", "leader"), "no node leads"));
    ck_assert_ptr_nonnull(strstr(link_of(STATE("1", TRIO), "alpha", "leader"), "two different"));
    ck_assert_ptr_nonnull(strstr(link_of(STATE("1", TRIO), "east", "omega"), "two different"));
    ck_assert_ptr_nonnull(strstr(link_of(STATE("1", TRIO), "omega", "east"), "two different"));
}
END_TEST

START_TEST(other_answers_are_refused)
{
    static const char *const wrong[] = {
        "",
        "{}",
        "[]",
        "{\"cluster\":\"test\",\"verdict\":\"fine\",\"nodes\":[]}",
        STATE("-1", TRIO),
        STATE("17", TRIO),
        STATE("\"1\"", TRIO),
        STATE("1", "{}"),
    };
    struct judge_state state;

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        ck_assert_int_eq(judge_read(wrong[i], strlen(wrong[i]), &state), QH_EMALFORMED);
    }
    state = state_of(STATE("16", ""));
    ck_assert_str_eq(judge_leader(&state), "");
}
END_TEST

#define NO_VOTE(name, role) \
    "{\"node\":\"" name "\",\"role\":\"" role "\",\"connected\":true,\"round_trip_ms\":1}"
#define BESIDE_LEADER(beta, omega) \
    STATE("0", NODE("alpha", "hsm", "true", "0.5", "true") "," beta "," omega)
#define REPLICAS BESIDE_LEADER(NO_VOTE("beta", "replica"), NO_VOTE("omega", "replica"))
#define MIXED BESIDE_LEADER(NO_VOTE("beta", "replica"), NODE("omega", "hsm", "true", "1", "false"))

START_TEST(replica_costs_nothing_unless_its_role_is_changing)
{
    struct judge_state state = state_of(REPLICAS);

    ck_assert(allows(&state, "beta", false));
    ck_assert(!allows(&state, "east", false));
    state.changes_wait = true;
    ck_assert(!allows(&state, "beta", false));
    state = state_of(
        BESIDE_LEADER(NO_VOTE("beta", "hsm"), NODE("omega", "replica", "true", "1", "false")));
    ck_assert(!allows(&state, "beta", false));
    ck_assert(!allows(&state, "omega", false));
}
END_TEST

START_TEST(role_names_a_node_that_has_it_now)
{
    ck_assert_str_eq(link_of(MIXED, "follower", "replica"), "omega beta");
    ck_assert_str_eq(link_of(STATE("1", TRIO), "follower", ""), "beta alpha");
    ck_assert_ptr_nonnull(strstr(link_of(STATE("1", TRIO), "replica", ""), "no replica answers"));
    ck_assert_ptr_nonnull(strstr(link_of(REPLICAS, "follower", ""), "no follower answers"));
    ck_assert_ptr_nonnull(strstr(link_of(REPLICAS, "replica", "replica"), "has no link"));
}
END_TEST

START_TEST(random_round_takes_a_voter_where_a_replica_does_not_fit)
{
    struct fault link = {.kind = FAULT_CUT_LINK, .target = "replica", .to = "beta", .draw = 2};
    struct fault transfer = {.kind = FAULT_TRANSFER, .target = "beta"};
    struct judge_state state = state_of(REPLICAS);
    char why[JUDGE_WHY_ROOM];

    ck_assert(judge_name_nodes(&plan, &state, &link, why));
    ck_assert_str_eq(link.target, "omega");
    ck_assert_str_eq(link.to, "alpha");
    state = state_of(MIXED);
    ck_assert(!judge_name_nodes(&plan, &state, &transfer, why));
    ck_assert_ptr_nonnull(strstr(why, "beta is a replica, which never leads"));
    transfer.draw = 1;
    ck_assert(judge_name_nodes(&plan, &state, &transfer, why));
    ck_assert_str_eq(transfer.target, "omega");
}
END_TEST

#define VOTER(name, state) \
    "{\"node\":\"" name    \
    "\",\"role\":\"hsm\",\"connected\":true,\"round_trip_ms\":1,\"state\":\"" state "\"}"
#define PAIR(beta) STATE("0", VOTER("alpha", "ready") "," VOTER("beta", beta))

static bool test_cluster_allows(const struct judge_state *state, struct fault fault)
{
    const bool hit[NODES_MAX] = {true};
    struct plan marked = plan;
    char why[JUDGE_WHY_ROOM];

    marked.test = true;
    return judge_allows(&marked, state, &fault, hit, why);
}

START_TEST(only_a_test_cluster_may_lose_its_majority)
{
    struct judge_state state = state_of(PAIR("ready"));

    ck_assert(!allows(&state, "alpha", false));
    ck_assert(test_cluster_allows(&state, fault_default(FAULT_KILL)));
    ck_assert(!test_cluster_allows(&state, fault_default(FAULT_REPLACE)));
    state.must_recover = true;
    ck_assert(!test_cluster_allows(&state, fault_default(FAULT_KILL)));
}
END_TEST

START_TEST(test_cluster_keeps_a_node_that_serves_keys)
{
    struct judge_state state = state_of(PAIR("locked"));

    ck_assert(!test_cluster_allows(&state, fault_default(FAULT_PAUSE)));
    ck_assert(test_cluster_allows(&state, fault_default(FAULT_CUT)));
    ck_assert(!test_cluster_allows(&state, (struct fault){.kind = FAULT_CUT, .clients = true}));
    state = state_of(PAIR("ready"));
    judge_deny_service(&state, "beta");
    ck_assert(!test_cluster_allows(&state, fault_default(FAULT_KILL)));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("chaos_judge");
    TCase *tcase = tcase_create("judge");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, only_a_test_cluster_may_lose_its_majority);
    tcase_add_test(tcase, test_cluster_keeps_a_node_that_serves_keys);
    tcase_add_test(tcase, no_more_is_taken_than_the_cluster_may_lose);
    tcase_add_test(tcase, node_that_is_lost_already_costs_nothing);
    tcase_add_test(tcase, host_that_the_cluster_does_not_have_is_never_touched);
    tcase_add_test(tcase, fault_between_two_sides_takes_the_smaller_side);
    tcase_add_test(tcase, link_has_two_different_nodes);
    tcase_add_test(tcase, other_answers_are_refused);
    tcase_add_test(tcase, replica_costs_nothing_unless_its_role_is_changing);
    tcase_add_test(tcase, role_names_a_node_that_has_it_now);
    tcase_add_test(tcase, random_round_takes_a_voter_where_a_replica_does_not_fit);
    return test_main(suite);
}
