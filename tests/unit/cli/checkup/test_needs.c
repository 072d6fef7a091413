/* Tests what `quadhsm doctor` makes of the facts about a cluster. */
#include "cli/checkup/needs.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

static struct needs_facts facts;
static struct need_result result;

static enum need_state judge(const char *name)
{
    const struct need *need = needs;

    while (strcmp(need->name, name) != 0) {
        need++;
    }
    result = (struct need_result){0};
    need->judge(&facts, &result);
    return result.state;
}

/* The letter is the node's region. A capital is a witness. */
static void add_node(char letter)
{
    struct facts_node *node = &facts.cluster.nodes[facts.cluster.node_count++];

    *node = (struct facts_node){.voter = true,
                                .kind = isupper(letter) ? NODE_KIND_WITNESS : NODE_KIND_HSM,
                                .region = {(char)tolower(letter)}};
    (void)snprintf(node->name, sizeof node->name, "n%u", facts.cluster.node_count);
}

static void lay_out(const char *letters)
{
    memset(&facts, 0, sizeof facts);
    for (; *letters != '\0'; letters++) {
        add_node(*letters);
    }
}

static const struct {
    const char *nodes;
    const char *steps; /* the kinds of nodes that the doctor adds: h for hsm, W for a witness */
} layouts[] = {
    {"a", "hW"},   {"aa", "hhW"}, {"ab", "W"},   {"abC", ""},     {"abc", ""},   {"aabb", "W"},
    {"aabbC", ""}, {"aaB", "hW"}, {"aabC", "W"}, {"aabbA", "hW"}, {"aaBC", "h"},
};

START_TEST(the_advised_nodes_give_a_layout_that_survives_each_region)
{
    char steps[NODES_MAX] = "";
    size_t count = 0;

    lay_out(layouts[_i].nodes);
    for (; judge("third_place") == NEED_LACKING && count < 4; count++) {
        bool witness = strstr(result.commands[0], "--witness") != NULL;

        steps[count] = witness ? 'W' : 'h';
        add_node((char)((witness ? 'R' : 'r') + count));
    }
    ck_assert_str_eq(steps, layouts[_i].steps);
    ck_assert_int_eq(result.state, NEED_MET);
}
END_TEST

START_TEST(a_replica_is_a_place_for_the_keys_and_can_be_promoted)
{
    struct facts_node *replica = &facts.cluster.nodes[2];

    lay_out("aab");
    replica->kind = NODE_KIND_REPLICA;
    replica->voter = false;
    replica->standby = true;
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.what, "region a takes 2 of 2 voters"));
    ck_assert_str_eq(result.commands[0], "quadhsm node promote NAME");
    facts.cluster.nodes[1].region[0] = 'b';
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.commands[0], "--witness"));
}
END_TEST

START_TEST(a_third_place_counts_only_while_it_votes)
{
    lay_out("abC");
    facts.cluster.nodes[2].voter = false;
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    lay_out("abC");
    facts.cluster.nodes[2].leaving = true;
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    lay_out("abC");
    facts.cluster.nodes[2].region[0] = '\0';
    ck_assert_int_eq(judge("third_place"), NEED_UNKNOWN);
}
END_TEST

START_TEST(a_backup_is_recent_as_long_as_the_status_accepts_it)
{
    int64_t limit_s = (int64_t)verdict_default_limits.backup_days * 86400;

    lay_out("a");
    facts.has_recovery = true;
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
    facts.cluster.backup_unix_s = 1;
    facts.cluster.backup_age_s = limit_s - 1;
    ck_assert_int_eq(judge("recent_backup"), NEED_MET);
    facts.cluster.backup_age_s = limit_s;
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
    facts.cluster.backup_age_s = -5; /* the clocks of two nodes differ */
    ck_assert_int_eq(judge("recent_backup"), NEED_MET);
    facts.cluster.backup_age_s = -86400;
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
}
END_TEST

START_TEST(an_unknown_fact_gives_its_reason_and_no_command)
{
    static const char *const names[] = {"recovery_secret", "recent_backup", "second_officer",
                                        "unlock_key"};

    lay_out("a");
    facts.recovery_unknown = facts.backup_unknown = facts.officers_unknown = "the reason";
    facts.unlock[0].place_unknown = "the reason";
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        ck_assert_int_eq(judge(names[i]), NEED_UNKNOWN);
        ck_assert_ptr_nonnull(strstr(result.what, ": the reason"));
        ck_assert_ptr_null(result.commands[0]);
    }
    facts.recovery_unknown = NULL; /* without a recovery secret there can be no backup */
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
}
END_TEST

START_TEST(approvals_need_a_spare_officer)
{
    lay_out("a");
    facts.officers = 3;
    facts.approvers = facts.approvals_needed = 2;
    ck_assert_int_eq(judge("second_officer"), NEED_LACKING);
    facts.approvers = 3;
    ck_assert_int_eq(judge("second_officer"), NEED_MET);
}
END_TEST

START_TEST(one_exposed_unlock_key_is_a_lack_and_a_witness_has_none)
{
    lay_out("abC");
    facts.unlock[0].place = QUADHSM__UNLOCK_PLACE__UNLOCK_PLACE_NO_FILE;
    facts.unlock[1].place = QUADHSM__UNLOCK_PLACE__UNLOCK_PLACE_APART;
    facts.unlock[2].place_unknown = "it is never asked";
    ck_assert_int_eq(judge("unlock_key"), NEED_MET);
    facts.unlock[0].place_unknown = "it is down";
    facts.unlock[1].place = QUADHSM__UNLOCK_PLACE__UNLOCK_PLACE_DATA_DISK;
    ck_assert_int_eq(judge("unlock_key"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.what, "disk of n2,"));
    ck_assert_ptr_nonnull(strstr(result.what, "cannot tell"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("checkup_needs");
    TCase *tests = tcase_create("needs");

    tcase_add_loop_test(tests, the_advised_nodes_give_a_layout_that_survives_each_region, 0,
                        (int)(sizeof layouts / sizeof layouts[0]));
    tcase_add_test(tests, a_third_place_counts_only_while_it_votes);
    tcase_add_test(tests, a_replica_is_a_place_for_the_keys_and_can_be_promoted);
    tcase_add_test(tests, a_backup_is_recent_as_long_as_the_status_accepts_it);
    tcase_add_test(tests, an_unknown_fact_gives_its_reason_and_no_command);
    tcase_add_test(tests, one_exposed_unlock_key_is_a_lack_and_a_witness_has_none);
    tcase_add_test(tests, approvals_need_a_spare_officer);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
