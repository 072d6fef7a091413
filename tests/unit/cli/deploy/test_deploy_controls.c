/* Tests the plans for a cluster in production: its controls, and nodes that have left it. */
#include "cli/login/signer.h"
#include "wire/effect.h"
#include "tests/unit/cli/deploy/plan_fixture.h"

static Quadhsm__UserInfo officers[3], *users[] = {officers, officers + 1, officers + 2};

static unsigned bit_of(const char *kind)
{
    unsigned i = 0;

    while (strcmp(effect_kinds[i].name, kind) != 0) {
        i++;
    }
    return 1u << effect_kinds[i].kind;
}

static void describe_production(void)
{
    char text[sizeof file + 512];

    (void)snprintf(text, sizeof text,
                   "%sunlock: {method: member}\nshares: {need: 2, of: 3, out: s}\n"
                   "recovery: {out: r}\nbackup_timer: true\nkeep_deleted: 7d\n"
                   "officers: [{name: ann, key: a}, {name: bob, key: b}]\n"
                   "approvals: {need: 1, for: [export, loosen]}\n",
                   file);
    deploy_config_free(config);
    load(text);
}

static void be_in_production(void)
{
    describe_production();
    be_complete();
    for (unsigned i = 1; i <= 2; i++) {
        seen[i].has_data = seen[i].has_timer = true;
        seen[i].edits.unlock.method = CONFIG_UNLOCK_MEMBER;
    }
    for (unsigned i = 0; i < 3; i++) {
        officers[i] = (Quadhsm__UserInfo){.name = wire_borrow(i == 0   ? "ann"
                                                              : i == 1 ? "bob"
                                                                       : "eve"),
                                          .role = QUADHSM__ROLE__ROLE_SO};
        cli_signer_hash((struct bytes){NULL, 0}, world.local.officer_keys[i]);
    }
    cluster.unlocking =
        (Quadhsm__UnlockState){.shares_id.len = 1, .needed = 2, .shares = 3, .members = true};
    cluster.kept = (Quadhsm__KeptInfoList){.backup_key_id.len = 1, .keep_s = 604800};
    cluster.facts.backup_unix_s = 1;
    cluster.approvals =
        (Quadhsm__ApprovalPolicy){.needed = 1,
                                  .kinds = bit_of("export") | bit_of("loosen") | bit_of("officers"),
                                  .implied = bit_of("loosen")};
    cluster.users = (Quadhsm__UserInfoList){.n_users = 2, .users = users};
    make(true);
    ck_assert_uint_eq(plan.count + plan.notes.count + plan.conflicts.count, 0);
}

START_TEST(the_founder_begins_with_a_key_file_and_approvals_come_last)
{
    static const enum deploy_step_kind kinds[] = {
        STEP_INIT,     STEP_SHARES, STEP_JOIN,    STEP_JOIN,      STEP_REKEY,
        STEP_RECOVERY, STEP_KEEP,   STEP_OFFICER, STEP_OFFICER,   STEP_PARTITION,
        STEP_CLIENT,   STEP_TIMER,  STEP_TIMER,   STEP_APPROVALS, STEP_BACKUP};

    describe_production();
    make(false);
    ck_assert_uint_eq(plan.count, 6 + sizeof kinds / sizeof kinds[0]);
    for (unsigned i = 6; i < plan.count; i++) {
        ck_assert_int_eq(plan.steps[i].kind, kinds[i - 6]);
    }
    ck_assert_str_eq(plan.edits[1].unlock.file, DEPLOY_UNLOCK_FILE);
    ck_assert_int_eq(plan.edits[2].unlock.method, CONFIG_UNLOCK_MEMBER);
}
END_TEST

START_TEST(a_removed_officer_is_not_added_again)
{
    be_in_production();
    cluster.users.n_users = 1;
    cluster.removed[_i == 0 ? THING_OFFICER : THING_CLIENT] = json_pack("[s]", "bob");
    make(true);
    ck_assert_uint_eq(plan.count, (unsigned)_i);
    ck_assert(_i == 1 || strstr(plan.notes.all[0], "bob was removed") != NULL);
}
END_TEST

START_TEST(other_officers_keys_and_shares_are_noted)
{
    be_in_production();
    world.local.officer_keys[0][0] = 'C';
    world.local.officer_keys[0][1] = 'C';
    cluster.users.n_users = 3;
    cluster.unlocking.shares = 5;
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    ck_assert_uint_eq(plan.notes.count, 3);
}
END_TEST

START_TEST(the_only_data_node_gets_its_key_file_before_any_restart)
{
    be_in_production();
    config->host_count = 2; /* the witness, and alpha */
    config->hosts[1].unlock.method = CONFIG_UNLOCK_FILE;
    seen[1].edits.config = SEEN_CONFIG_OLD;
    seen[1].edits.other_unlock = true;
    make(true);
    ck_assert_uint_eq(plan.count, 2);
    ck_assert_int_eq(plan.steps[0].kind, STEP_REKEY);
    ck_assert_int_eq(plan.steps[1].kind, STEP_RECONFIGURE);
    ck_assert_int_eq(plan.edits[1].unlock.method, CONFIG_UNLOCK_FILE);
}
END_TEST

START_TEST(a_denial_of_the_key_stays_and_stops_restarts)
{
    be_in_production();
    cluster.unlocking.members = false;
    make(true);
    ck_assert_uint_eq(plan.count + plan.conflicts.count, 0);
    ck_assert_uint_eq(plan.notes.count, 1);
    for (unsigned i = 0; i < config->host_count; i++) { /* The lost node has left the file. */
        seen[i].has_data = false;
    }
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    seen[1].has_data = true;
    seen[1].edits.config = SEEN_CONFIG_OLD;
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "alpha: would stay locked"));
    for (unsigned i = 0; i < config->host_count; i++) { /* also on the way to key files */
        config->hosts[i].unlock.method = CONFIG_UNLOCK_FILE;
    }
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "alpha: would stay locked"));
    for (unsigned i = 0; i < plan.notes.count; i++) {
        ck_assert_ptr_null(strstr(plan.notes.all[i], "--members allow"));
    }
    cluster.answering = 0;
    make(true);
    ck_assert(plan.partial);
    ck_assert_uint_eq(plan.count, 0);
}
END_TEST

START_TEST(a_join_that_failed_is_repeated)
{
    be_complete();
    seen[2].state = HOST_EMPTY;
    seen[2].has_request = true;
    make(true);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_REJOIN);
}
END_TEST

START_TEST(a_node_that_is_down_gets_its_new_file_before_others_restart)
{
    be_complete();
    seen[1].edits.config = seen[2].edits.config = SEEN_CONFIG_OLD;
    seen[2].state = HOST_DOWN;
    seen[2].has_data = true;
    make(true);
    ck_assert_uint_eq(plan.count, 2);
    ck_assert_int_eq(plan.steps[0].kind, STEP_START);
    ck_assert_uint_eq(plan.steps[0].index, 2);
    ck_assert_int_eq(plan.steps[1].kind, STEP_RECONFIGURE);
}
END_TEST

START_TEST(a_policy_without_kinds_is_for_all)
{
    be_in_production();
    config->kind_count = 0;
    make(true);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_APPROVALS);
    for (unsigned i = 0; i < EFFECT_KIND_COUNT; i++) {
        cluster.approvals.kinds |= 1u << effect_kinds[i].kind;
    }
    make(true);
    ck_assert_uint_eq(plan.count, 0);
}
END_TEST

START_TEST(a_removed_node_is_a_conflict_whether_it_runs_or_not)
{
    be_complete();
    cluster.facts.node_count = 2;
    seen[2].has_data = true;
    seen[2].state = _i == 0 ? HOST_DOWN : HOST_READY;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "beta: has a node's data"));
}
END_TEST

START_TEST(a_node_that_is_left_out_is_not_started)
{
    be_complete();
    cluster.facts.nodes[2].left_out = true;
    seen[2].has_data = true;
    seen[2].state = HOST_DOWN;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "left out by a recovery"));
}
END_TEST

/* In the second turn, the host has the node that the cluster lists. */
START_TEST(a_replaced_node_is_not_started_while_its_successor_is_down)
{
    be_complete();
    cluster.facts.nodes[2].raft_id = 8;
    seen[2] = (struct deploy_seen){
        .state = HOST_DOWN, .version = "2", .has_data = true, .raft_id = 7u + (unsigned)_i};
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, _i == 0);
}
END_TEST

START_TEST(a_list_of_nodes_without_a_quorum_accuses_nobody)
{
    be_complete();
    cluster.facts.node_count = 2;
    cluster.answering = 1;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
}
END_TEST

/* In the second turn, the newer generation is that of another cluster. */
START_TEST(a_node_of_an_older_generation_is_not_started_while_all_are_down)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i] = (struct deploy_seen){.state = HOST_DOWN,
                                       .version = "2",
                                       .has_data = true,
                                       .origin = i == 2 ? (unsigned)_i : 0,
                                       .generation = i == 2 ? 1 : 2};
    }
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, _i == 0);
    ck_assert(_i != 0 || strstr(plan.conflicts.all[0], "beta: has a node's data") != NULL);
}
END_TEST

START_TEST(a_survivor_that_the_cluster_has_removed_supersedes_nobody)
{
    be_complete();
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i].generation = i == 2 ? 3 : 2;
    }
    cluster.facts.node_count = 2;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "beta: has a node's data"));
}
END_TEST

START_TEST(a_stopped_host_whose_node_runs_elsewhere_is_not_started)
{
    be_complete();
    cluster.facts.nodes[2].connected = true;
    seen[2].has_data = true;
    seen[2].state = HOST_DOWN;

    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "replaced"));
}
END_TEST

START_TEST(a_gateway_with_an_edited_file_gets_its_new_certificate)
{
    const struct deploy_seen gateway = {.version = "2",
                                        .runs = true,
                                        .state = HOST_DOWN,
                                        .has_data = true,
                                        .other_certificate = true,
                                        .edits.config = SEEN_CONFIG_FOREIGN};

    describe("hh", "gateways: [{name: www1, address: 10.0.0.9, transit: {listen: '[::]:8200', "
                   "certificate: c, key: k}}]");
    be_complete();
    world.gateways[0] = gateway;
    make(true);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_GATEWAY_RELOAD);
    cluster.facts.gateways = (struct facts_gateways){1, {{.name = "www1", .missing = true}}};
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[1], "www1 runs, but reaches no node"));
    cluster.facts.gateways.all[0].missing = false; /* It was never seen. */
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[1], "www1 runs, but reaches no node"));
}
END_TEST

START_TEST(replace_revokes_no_gateway_while_a_node_would_forget_its_users)
{
    const struct deploy_seen gateway = {.state = HOST_DOWN};

    describe("hh", "gateways: [{name: www1, address: 10.0.0.9, transit: {listen: '[::]:8200', "
                   "certificate: a, key: b}}]");
    be_complete();
    world.gateways[0] = gateway;
    www1.gateway = true;
    goal.kind = DEPLOY_REPLACE;
    deploy_names_set(goal.names, "www1", true);
    make(true);
    ck_assert_uint_ne(deploy_plan_hosts(&plan, STEP_GATEWAY_REVOKE), 0);
    seen[1].kind = NODE_KIND_HSM;
    seen[1].forgets_users = true;
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "n1 is too old"));
}
END_TEST

START_TEST(replace_restarts_a_missed_gateway_only_if_its_client_works)
{
    const struct deploy_seen gateway = {.version = "2",
                                        .runs = true,
                                        .state = HOST_DOWN,
                                        .has_data = true,

                                        .edits.config = SEEN_CONFIG_SAME};

    describe("hh", "gateways: [{name: www1, address: 10.0.0.9, transit: {listen: '[::]:8200', "
                   "certificate: c, key: k}}]");
    be_complete();
    world.gateways[0] = gateway;
    www1.gateway = true;
    goal.kind = DEPLOY_REPLACE;
    deploy_names_set(goal.names, "www1", true);
    cluster.facts.gateways = (struct facts_gateways){1, {{.name = "www1", .missing = true}}};
    make(true);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_GATEWAY_START);
    world.gateways[0].client_unreached = true;
    make(true);
    ck_assert_uint_eq(plan.count, 0);
}
END_TEST

START_TEST(a_timer_that_is_only_enabled_is_switched_off_too)
{
    be_in_production();
    config->backup_timer = seen[1].has_timer = seen[2].has_timer = false;
    seen[2].half_timer = true;
    make(true);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_TIMER);
}
END_TEST

START_TEST(a_file_at_the_place_of_a_secret_is_never_given_to_the_cluster)
{
    describe("hh", "recovery: {out: r}");
    world.local.recovery = OUT_FOREIGN;
    make(false);
    ck_assert(is_refused("r exists, and was not made for"));
}
END_TEST

START_TEST(a_client_with_roles_is_enrolled_in_one_step_or_not_at_all)
{
    describe("hh",
             "partitions: [{name: web}]\nclients: [{name: shop, partitions: [web], roles: [cu]}]");
    be_complete();
    make(true);
    ck_assert_uint_eq(plan.count + plan.conflicts.count, 1);
    cluster.facts.format--;
    make(true);
    ck_assert(is_refused("would have all roles"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_controls");
    TCase *tcase = tcase_create("deploy_controls");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, the_founder_begins_with_a_key_file_and_approvals_come_last);
    tcase_add_loop_test(tcase, a_removed_officer_is_not_added_again, 0, 2);
    tcase_add_test(tcase, other_officers_keys_and_shares_are_noted);
    tcase_add_test(tcase, a_denial_of_the_key_stays_and_stops_restarts);
    tcase_add_test(tcase, the_only_data_node_gets_its_key_file_before_any_restart);
    tcase_add_test(tcase, a_node_that_is_down_gets_its_new_file_before_others_restart);
    tcase_add_test(tcase, a_join_that_failed_is_repeated);
    tcase_add_test(tcase, a_policy_without_kinds_is_for_all);
    tcase_add_loop_test(tcase, a_removed_node_is_a_conflict_whether_it_runs_or_not, 0, 2);
    tcase_add_test(tcase, a_node_that_is_left_out_is_not_started);
    tcase_add_loop_test(tcase, a_replaced_node_is_not_started_while_its_successor_is_down, 0, 2);
    tcase_add_test(tcase, a_list_of_nodes_without_a_quorum_accuses_nobody);
    tcase_add_loop_test(tcase, a_node_of_an_older_generation_is_not_started_while_all_are_down, 0,
                        2);
    tcase_add_test(tcase, a_survivor_that_the_cluster_has_removed_supersedes_nobody);
    tcase_add_test(tcase, a_stopped_host_whose_node_runs_elsewhere_is_not_started);
    tcase_add_test(tcase, a_gateway_with_an_edited_file_gets_its_new_certificate);
    tcase_add_test(tcase, replace_revokes_no_gateway_while_a_node_would_forget_its_users);
    tcase_add_test(tcase, replace_restarts_a_missed_gateway_only_if_its_client_works);
    tcase_add_test(tcase, a_timer_that_is_only_enabled_is_switched_off_too);
    tcase_add_test(tcase, a_file_at_the_place_of_a_secret_is_never_given_to_the_cluster);
    tcase_add_test(tcase, a_client_with_roles_is_enrolled_in_one_step_or_not_at_all);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
