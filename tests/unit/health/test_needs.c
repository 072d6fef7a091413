/* Tests what `quadhsm doctor` makes of the facts about a cluster. */
#include "health/needs.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/deploy_config.h"
#include "tests/lib/test.h"

static struct needs_facts facts;
static struct need_result result;

static enum need_state judge(const char *name)
{
    const struct need *need = needs;

    while (strcmp(need->name, name) != 0) {
        need++;
    }
    needs_judge(need, &facts, &result);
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
        bool witness = strstr(result.cure.commands[0], "--witness") != NULL;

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
    ck_assert_str_eq(result.cure.commands[0], "quadhsm node promote NAME");
    facts.cluster.nodes[1].region[0] = 'b';
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.cure.commands[0], "--witness"));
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
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
    facts.cluster.copy.unix_s = 1;
    facts.cluster.copy.age_s = limit_s - 1;
    ck_assert_int_eq(judge("recent_backup"), NEED_MET);
    facts.cluster.copy.age_s = limit_s;
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
    facts.cluster.copy.age_s = -5; /* the clocks of two nodes differ */
    ck_assert_int_eq(judge("recent_backup"), NEED_MET);
    facts.cluster.copy.age_s = -86400;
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
        ck_assert_ptr_null(result.cure.commands[0]);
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
    facts.unlock[0].place = NEEDS_PLACE_NO_FILE;
    facts.unlock[1].place = NEEDS_PLACE_APART;
    facts.unlock[2].place_unknown = "it is never asked";
    ck_assert_int_eq(judge("unlock_key"), NEED_MET);
    facts.unlock[0].place_unknown = "it is down";
    facts.unlock[1].place = NEEDS_PLACE_DATA_DISK;
    ck_assert_int_eq(judge("unlock_key"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.what, "disk of n2,"));
    ck_assert_ptr_nonnull(strstr(result.what, "cannot tell"));
}
END_TEST

START_TEST(a_key_that_would_not_unlock_after_a_reboot_is_a_lack)
{
    lay_out("ab");
    facts.unlock[0].place = NEEDS_PLACE_DATA_DISK;
    facts.unlock[1].place = NEEDS_PLACE_VOLATILE;
    ck_assert_int_eq(judge("unlock_key"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.what, "a reboot destroys the unlock key of n2,"));
    facts.unlock[0].place = NEEDS_PLACE_LOST;
    ck_assert_int_eq(judge("unlock_key"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.what, "of n1 is unreadable"));
    ck_assert_ptr_null(result.cure.commands[0]); /* A rekey needs the old file. */
}
END_TEST

START_TEST(a_key_on_an_unknown_disk_has_a_cure_without_a_file)
{
    lay_out("aB");
    facts.unlock[0].place = (enum needs_place)99; /* of a newer node */
    ck_assert_int_eq(judge("unlock_key"), NEED_UNKNOWN);
    ck_assert_str_eq(result.alternative.commands[0], "quadhsm node rekey --method passphrase");
    lay_out("ab");
    ck_assert_int_eq(judge("unlock_key"), NEED_UNKNOWN);
    ck_assert_ptr_nonnull(strstr(result.alternative.commands[0], "unlock-shares"));
    ck_assert_ptr_nonnull(strstr(result.deploy[1], "shares:"));
    facts.has_shares = true;
    ck_assert_int_eq(judge("unlock_key"), NEED_UNKNOWN);
    ck_assert_str_eq(result.alternative.commands[1], "quadhsm node rekey --method member");
    ck_assert_str_eq(result.deploy[0], "unlock: {method: member}");
    ck_assert_ptr_null(result.deploy[1]);
}
END_TEST

START_TEST(deleted_keys_must_be_kept_for_a_day)
{
    lay_out("a");
    facts.keep_s = 86399;
    ck_assert_int_eq(judge("deleted_keys"), NEED_LACKING);
    facts.keep_s++;
    ck_assert_int_eq(judge("deleted_keys"), NEED_MET);
}
END_TEST

START_TEST(the_shipped_deploy_files_have_what_the_doctor_wants)
{
    static const char *const names[] = {"pair", "quad", "quad-witness", "four-regions"};
    const char *top = getenv("top_srcdir");
    struct deploy_config *config = NULL;
    char path[4096], *error = NULL;

    (void)snprintf(path, sizeof path, "%s/conf/deploy/%s.yaml", top != NULL ? top : ".", names[_i]);
    ck_assert_int_eq(deploy_config_load(path, &config, &error), QH_OK);
    lay_out("");
    for (unsigned i = 0; i < config->host_count; i++) {
        const struct deploy_host *host = &config->hosts[i];
        struct facts_node *node = &facts.cluster.nodes[facts.cluster.node_count++];

        node->kind = host->kind;
        node->voter = node_kind_votes(host->kind);
        node->standby = !node->voter;
        node->condition.timing =
            config->cross_region ? FACTS_TIMING_CROSS_REGION : FACTS_TIMING_REGION;
        (void)snprintf(node->region, sizeof node->region, "%s", host->region);
        facts.unlock[i].place = host->unlock.method == CONFIG_UNLOCK_MEMBER ? NEEDS_PLACE_NO_FILE
                                                                            : NEEDS_PLACE_DATA_DISK;
    }
    facts.has_recovery = config->recovery.out != NULL;
    facts.cluster.copy.unix_s = config->backups.to != NULL;
    facts.keep_s = config->keep_s;
    facts.officers = facts.approvers = config->officer_count;
    facts.approvals_needed = config->approvals_need;
    deploy_config_free(config);
    for (const struct need *need = needs; need->name != NULL; need++) {
        ck_assert_msg(judge(need->name) == NEED_MET, "%s: %s", path, result.what);
    }
}
END_TEST

START_TEST(pods_get_cures_without_systemd_and_deploy_files)
{
    lay_out("aaA");
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
    ck_assert_ptr_nonnull(result.deploy[0]);
    facts.in_pod = _i == 0;
    (void)snprintf(facts.cluster.nodes[1].address, sizeof facts.cluster.nodes[1].address, "%s",
                   facts.in_pod ? "10.0.0.1:7600" : "hsm-a.default.svc.cluster.local:7600");
    for (const struct need *need = needs; need->name != NULL; need++) {
        (void)judge(need->name);
        ck_assert_ptr_null(result.deploy[0]);
    }
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.cure.advice, "to `nodes`"));
    ck_assert_ptr_nonnull(strstr(result.cure.commands[1], "kubectl exec"));
    ck_assert_int_eq(judge("deleted_keys"), NEED_LACKING);
    ck_assert_str_eq(result.cure.commands[0], "quadhsm trash keep 7d");
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.cure.advice, "backup.to"));
    facts.cluster.concerns.texts[FACTS_COPY_FAILED][0] = 'x';
    ck_assert_int_eq(judge("recent_backup"), NEED_LACKING);
    ck_assert_ptr_null(strstr(result.cure.advice, "systemctl"));
    ck_assert_ptr_nonnull(strstr(result.cure.commands[0], "cronjob/"));
}
END_TEST

START_TEST(a_release_with_a_layout_is_not_told_to_add_to_nodes)
{
    struct facts_node *nodes = facts.cluster.nodes;

    lay_out("ab");
    (void)snprintf(nodes[1].name, sizeof nodes[1].name, "my-hsm-1");
    (void)snprintf(nodes[1].address, sizeof nodes[1].address,
                   "my-hsm-1.my-hsm.ops.svc.example:7600");
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.cure.advice, "empty pod"));
    ck_assert_ptr_nonnull(strstr(result.cure.commands[0], "--witness"));
    ck_assert_ptr_nonnull(strstr(result.cure.commands[1], "kubectl exec"));

    for (unsigned i = 0; i < facts.cluster.node_count; i++) {
        (void)snprintf(nodes[i].region, sizeof nodes[i].region, "main");
    }
    ck_assert_int_eq(judge("third_place"), NEED_LACKING);
    ck_assert_ptr_nonnull(strstr(result.cure.advice, "restore a backup in a new release"));
    ck_assert_ptr_null(result.cure.commands[0]);
}
END_TEST

START_TEST(a_recovery_secret_counts_only_when_it_is_handed_out)
{
    lay_out("aaB");
    facts.has_recovery = true;
    ck_assert_int_eq(judge("recovery_secret"), NEED_MET);
    facts.cluster.master_key.recovery_pending = true;
    ck_assert_int_eq(judge("recovery_secret"), NEED_LACKING);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("checkup_needs");
    TCase *tests = tcase_create("needs");

    tcase_add_loop_test(tests, the_advised_nodes_give_a_layout_that_survives_each_region, 0,
                        (int)(sizeof layouts / sizeof layouts[0]));
    tcase_add_test(tests, a_recovery_secret_counts_only_when_it_is_handed_out);
    tcase_add_test(tests, a_third_place_counts_only_while_it_votes);
    tcase_add_test(tests, a_replica_is_a_place_for_the_keys_and_can_be_promoted);
    tcase_add_test(tests, a_backup_is_recent_as_long_as_the_status_accepts_it);
    tcase_add_test(tests, an_unknown_fact_gives_its_reason_and_no_command);
    tcase_add_test(tests, one_exposed_unlock_key_is_a_lack_and_a_witness_has_none);
    tcase_add_test(tests, a_release_with_a_layout_is_not_told_to_add_to_nodes);
    tcase_add_test(tests, approvals_need_a_spare_officer);
    tcase_add_test(tests, a_key_that_would_not_unlock_after_a_reboot_is_a_lack);
    tcase_add_test(tests, a_key_on_an_unknown_disk_has_a_cure_without_a_file);
    tcase_add_test(tests, deleted_keys_must_be_kept_for_a_day);
    tcase_add_loop_test(tests, the_shipped_deploy_files_have_what_the_doctor_wants, 0, 4);
    tcase_add_loop_test(tests, pods_get_cures_without_systemd_and_deploy_files, 0, 2);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
