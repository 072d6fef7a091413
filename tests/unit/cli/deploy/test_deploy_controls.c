/* Tests the plans for a cluster in production: its controls, and nodes that have left it. */
#include "tests/unit/cli/deploy/plan_fixture.h"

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
    cluster.unlocking =
        json_pack("{s:s, s:i, s:i, s:b}", "shares", "X", "needed", 2, "of", 3, "members", 1);
    cluster.backups = json_pack("{s:s, s:i, s:i}", "recovery_key", "X", "keep_s", 604800,
                                "last_backup_unix_s", 1);
    cluster.approvals = json_pack("{s:i, s:[ss], s:[{s:s}]}", "needed", 1, "for", "export",
                                  "officers", "implied", "kind", "loosen");
    cluster.users = json_pack("[{s:s, s:s, s:s}, {s:s, s:s, s:s}]", "name", "ann", "role", "so",
                              "key", "A", "name", "bob", "role", "so", "key", "B");
    cluster.officer_keys = json_pack("[ss]", "A", "B");
    make(true);
    ck_assert_uint_eq(plan.count + plan.note_count + plan.conflict_count, 0);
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
    (void)json_array_remove(cluster.users, 1);
    cluster.removed = json_pack("{s:[s]}", _i == 0 ? "officers" : "clients", "bob");
    make(true);
    ck_assert_uint_eq(plan.count, (unsigned)_i);
    ck_assert(_i == 1 || strstr(plan.notes[0], "bob was removed") != NULL);
}
END_TEST

START_TEST(other_officers_keys_and_shares_are_noted)
{
    be_in_production();
    (void)json_array_set_new(cluster.officer_keys, 0, json_string("C"));
    (void)json_array_append_new(cluster.users,
                                json_pack("{s:s, s:s}", "name", "eve", "role", "so"));
    (void)json_object_set_new(cluster.unlocking, "of", json_integer(5));
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    ck_assert_uint_eq(plan.note_count, 3);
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
    (void)json_object_set_new(cluster.unlocking, "members", json_false());
    make(true);
    ck_assert_uint_eq(plan.count + plan.conflict_count, 0);
    ck_assert_uint_eq(plan.note_count, 1);
    for (unsigned i = 0; i < config->host_count; i++) { /* The lost node has left the file. */
        seen[i].has_data = false;
    }
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    seen[1].has_data = true;
    seen[1].edits.config = SEEN_CONFIG_OLD;
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "alpha: would stay locked"));
    for (unsigned i = 0; i < config->host_count; i++) { /* also on the way to key files */
        config->hosts[i].unlock.method = CONFIG_UNLOCK_FILE;
    }
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "alpha: would stay locked"));
    for (unsigned i = 0; i < plan.note_count; i++) {
        ck_assert_ptr_null(strstr(plan.notes[i], "--members allow"));
    }
    json_decref(cluster.status);
    cluster.status = NULL;
    make(true);
    ck_assert(plan.partial);
    ck_assert_uint_eq(plan.count, 0);
}
END_TEST

START_TEST(a_join_that_failed_is_repeated)
{
    be_complete();
    (void)snprintf(seen[2].state, sizeof(seen[2].state), "uninitialized");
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
    seen[2].state[0] = '\0';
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
    for (unsigned i = 0; i < DEPLOY_KINDS - 1; i++) {
        (void)json_array_append_new(json_object_get(cluster.approvals, "for"),
                                    json_string(deploy_kind_names[i]));
    }
    make(true);
    ck_assert_uint_eq(plan.count, 0);
}
END_TEST

START_TEST(a_removed_node_is_a_conflict_whether_it_runs_or_not)
{
    be_complete();
    (void)json_array_remove(json_object_get(cluster.status, "nodes"), 2);
    seen[2].has_data = true;
    (void)snprintf(seen[2].state, sizeof(seen[2].state), "%s", _i == 0 ? "" : "ready");
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "beta: has a node's data"));
}
END_TEST

START_TEST(a_node_that_is_left_out_is_not_started)
{
    be_complete();
    (void)json_object_set_new(json_array_get(json_object_get(cluster.status, "nodes"), 2), "state",
                              json_string("left out"));
    seen[2].has_data = true;
    seen[2].state[0] = '\0';
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "left out by a recovery"));
}
END_TEST

/* In the second turn, the host has the node that the cluster lists. */
START_TEST(a_replaced_node_is_not_started_while_its_successor_is_down)
{
    be_complete();
    (void)json_object_set_new(json_array_get(json_object_get(cluster.status, "nodes"), 2),
                              "raft_id", json_integer(8));
    seen[2] = (struct deploy_seen){
        .reached = true, .version = "2", .has_data = true, .raft_id = 7u + (unsigned)_i};
    make(true);
    ck_assert_uint_eq(plan.conflict_count, _i == 0);
}
END_TEST

START_TEST(a_list_of_nodes_without_a_quorum_accuses_nobody)
{
    be_complete();
    (void)json_array_remove(json_object_get(cluster.status, "nodes"), 2);
    (void)json_object_set_new(cluster.status, "voters_alive", json_integer(1));
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 0);
}
END_TEST

/* In the second turn, the newer generation is that of another cluster. */
START_TEST(a_node_of_an_older_generation_is_not_started_while_all_are_down)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i] = (struct deploy_seen){.reached = true,
                                       .version = "2",
                                       .has_data = true,
                                       .origin = i == 2 ? (unsigned)_i : 0,
                                       .generation = i == 2 ? 1 : 2};
    }
    deploy_mark_superseded(config, NULL, seen);
    make(true);
    ck_assert_uint_eq(plan.conflict_count, _i == 0);
    ck_assert(_i != 0 || strstr(plan.conflicts[0], "beta: has a node's data") != NULL);
}
END_TEST

START_TEST(a_survivor_that_the_cluster_has_removed_supersedes_nobody)
{
    be_complete();
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i].generation = i == 2 ? 3 : 2;
    }
    (void)json_array_remove(json_object_get(cluster.status, "nodes"), 2);
    deploy_mark_superseded(config, cluster.status, seen);
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "beta: has a node's data"));
}
END_TEST

START_TEST(a_stopped_host_whose_node_runs_elsewhere_is_not_started)
{
    be_complete();
    (void)json_object_set_new(json_array_get(json_object_get(cluster.status, "nodes"), 2),
                              "connected", json_true());
    seen[2].has_data = true;
    seen[2].state[0] = '\0';
    (void)snprintf(seen[2].service, sizeof(seen[2].service), "activating");
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "replaced"));
}
END_TEST

START_TEST(a_gateway_with_an_edited_file_gets_its_new_certificate)
{
    const struct deploy_seen gateway = {.version = "2",
                                        .service = "active",
                                        .has_data = true,
                                        .other_certificate = true,
                                        .edits.config = SEEN_CONFIG_FOREIGN};

    describe("hh", "gateways: [{name: www1, address: 10.0.0.9, transit: {listen: '[::]:8200', "
                   "certificate: c, key: k}}]");
    be_complete();
    cluster.gateways = &gateway;
    make(true);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_GATEWAY_RELOAD);
    (void)json_object_set_new(cluster.status, "gateways",
                              json_pack("[{s:s, s:b}]", "name", "www1", "missing", 1));
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.notes[1], "www1 runs, but reaches no node"));
    (void)json_object_set_new(cluster.status, "gateways",
                              json_pack("[{s:s, s:n}]", "name", "www1", "last_seen_unix_s"));
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.notes[1], "www1 runs, but reaches no node"));
}
END_TEST

START_TEST(replace_revokes_no_gateway_while_a_node_would_forget_its_users)
{
    const struct deploy_seen gateway = {.replace = true};

    describe("hh", "gateways: [{name: www1, address: 10.0.0.9, transit: {listen: '[::]:8200', "
                   "certificate: a, key: b}}]");
    be_complete();
    cluster.gateways = &gateway;
    make(true);
    ck_assert_uint_ne(deploy_plan_hosts(&plan, STEP_GATEWAY_REVOKE), 0);
    seen[1].kind = NODE_KIND_HSM;
    seen[1].forgets_users = true;
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "n1 is too old"));
}
END_TEST

START_TEST(replace_restarts_a_missed_gateway_only_if_its_client_works)
{
    const struct deploy_seen gateway = {.version = "2",
                                        .service = "active",
                                        .has_data = true,
                                        .replace = true,
                                        .edits.config = SEEN_CONFIG_SAME};

    describe("hh", "gateways: [{name: www1, address: 10.0.0.9, transit: {listen: '[::]:8200', "
                   "certificate: c, key: k}}]");
    be_complete();
    cluster.gateways = &gateway;
    (void)json_object_set_new(cluster.status, "gateways",
                              json_pack("[{s:s, s:b}]", "name", "www1", "missing", 1));
    make(true);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_GATEWAY_START);
    cluster.gateway_clients[0].unreached = true;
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

START_TEST(only_secrets_that_a_run_has_begun_are_continued)
{
    char folder[] = "/tmp/quadhsm-test.XXXXXX", mark[64];
    struct deploy deploy = {.folder = mkdtemp(folder), .client = folder};

    ck_assert_ptr_nonnull(deploy.folder);
    describe("hh", "recovery: {out: /dev/null}\nshares: {need: 2, of: 3, out: /dev}");
    deploy.config = config;
    (void)snprintf(mark, sizeof mark, "%s/making-shares", folder);
    for (unsigned i = 0; i < 3; i++) { /* no mark, one for another place, and the right one */
        ck_assert(i == 0 || file_replace(mark, text_bytes(i == 1 ? "/tmp" : "/dev")) == QH_OK);
        make(false);
        deploy_controls_check_secrets(&deploy, &plan);
        ck_assert_uint_eq(plan.conflict_count, i < 2 ? 2 : 1);
    }
    ck_assert_int_eq(unlink(mark), 0);
    ck_assert_int_eq(rmdir(folder), 0);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "/dev/null exists, and was not made for"));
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
    tcase_add_test(tcase, only_secrets_that_a_run_has_begun_are_continued);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
