/* Tests the steps that `quadhsm deploy apply` derives from the state of the hosts and the
 * cluster. */
#include <stdlib.h>
#include <string.h>

#include "cli/deploy/plan.h"
#include "tests/lib/test.h"

static const char file[] = "cluster: test\nregions: [east, west]\nhosts:\n"
                           "- {name: omega, region: west, address: 10.0.0.3, role: witness}\n"
                           "- {name: alpha, region: east, address: 10.0.0.1}\n"
                           "- {name: beta, region: west, address: 10.0.0.2}\n"
                           "partitions: [{name: web, max_staleness: 10m}]\n"
                           "clients: [{name: www1, partitions: [web]}]\n";

static struct deploy_config *config;
static struct deploy_seen seen[NODES_MAX];
static struct deploy_cluster cluster;
static struct deploy_plan plan;

static void setup(void)
{
    char *error = NULL;

    ck_assert_int_eq(deploy_config_parse("d.yaml",
                                         (struct bytes){(const uint8_t *)file, strlen(file)},
                                         &config, &error),
                     QH_OK);
    for (unsigned i = 0; i < NODES_MAX; i++) {
        seen[i] = (struct deploy_seen){.reached = true};
    }
    cluster = (struct deploy_cluster){.status = NULL};
}

static void teardown(void)
{
    json_decref(cluster.status);
    json_decref(cluster.partitions);
    json_decref(cluster.clients);
    deploy_config_free(config);
}

/* Makes all three hosts and the cluster match the file. */
static void be_complete(void)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i] = (struct deploy_seen){
            .reached = true,
            .version = "2",
            .config = SEEN_CONFIG_SAME,
            .service = "active",
            .state = "ready",
            .cluster_id = "ab",
        };
        (void)snprintf(seen[i].node, sizeof(seen[i].node), "%s", config->hosts[i].name);
    }
    cluster.status = json_loads(
        "{\"nodes\": [{\"node\": \"alpha\"}, {\"node\": \"beta\"}, {\"node\": \"omega\"}]}", 0,
        NULL);
    cluster.partitions = json_loads(
        "[{\"name\": \"web\", \"export\": \"wrapped\", \"max_staleness_s\": 600}]", 0, NULL);
    cluster.clients =
        json_loads("[{\"name\": \"www1\", \"admin\": false, \"partitions\": [\"web\"]}]", 0, NULL);
}

static void make(bool has_client)
{
    deploy_plan_make(config, seen, &cluster, "2", has_client, &plan);
}

START_TEST(new_hosts_get_everything_and_an_hsm_begins)
{
    static const enum deploy_step_kind kinds[] = {
        STEP_INSTALL, STEP_INSTALL, STEP_INSTALL, STEP_START,     STEP_START, STEP_START,
        STEP_INIT,    STEP_JOIN,    STEP_JOIN,    STEP_PARTITION, STEP_CLIENT};

    make(false);
    ck_assert_uint_eq(plan.conflict_count, 0);
    ck_assert_uint_eq(plan.count, sizeof(kinds) / sizeof(kinds[0]));
    for (unsigned i = 0; i < plan.count; i++) {
        ck_assert_int_eq(plan.steps[i].kind, kinds[i]);
    }
    ck_assert_str_eq(deploy_step_place(config, &plan.steps[6]), "alpha");
    ck_assert_str_eq(deploy_step_place(config, &plan.steps[7]), "beta");
    ck_assert_str_eq(deploy_step_place(config, &plan.steps[8]), "omega");
}
END_TEST

START_TEST(complete_cluster_needs_nothing)
{
    be_complete();
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    ck_assert_uint_eq(plan.note_count, 0);
    ck_assert_uint_eq(plan.conflict_count, 0);
}
END_TEST

START_TEST(interrupted_run_goes_on)
{
    be_complete();
    (void)snprintf(seen[2].state, sizeof(seen[2].state), "uninitialized");
    (void)json_array_remove(json_object_get(cluster.status, "nodes"), 1);
    (void)json_array_clear(cluster.clients);
    make(true);
    ck_assert_uint_eq(plan.count, 2);
    ck_assert_int_eq(plan.steps[0].kind, STEP_JOIN);
    ck_assert_str_eq(deploy_step_place(config, &plan.steps[0]), "beta");
    ck_assert_int_eq(plan.steps[1].kind, STEP_CLIENT);
}
END_TEST

START_TEST(stopped_cluster_is_started_before_it_is_compared)
{
    be_complete();
    teardown();
    setup();
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i].has_data = true;
        seen[i].config = SEEN_CONFIG_SAME;
        (void)snprintf(seen[i].version, sizeof(seen[i].version), "2");
    }
    make(true);
    ck_assert(plan.partial);
    ck_assert_uint_eq(plan.conflict_count, 0);
    ck_assert_uint_eq(plan.count, 3);
    ck_assert_int_eq(plan.steps[2].kind, STEP_START_OLD);
}
END_TEST

START_TEST(changed_file_changes_members_one_by_one_and_policies)
{
    be_complete();
    seen[1].config = SEEN_CONFIG_OLD;
    seen[2].config = SEEN_CONFIG_FOREIGN;
    (void)json_object_set_new(json_array_get(cluster.partitions, 0), "export",
                              json_string("never"));
    make(true);
    ck_assert_uint_eq(plan.count, 2);
    ck_assert_int_eq(plan.steps[0].kind, STEP_RECONFIGURE);
    ck_assert_int_eq(plan.steps[1].kind, STEP_POLICY);
    ck_assert_uint_eq(plan.note_count, 1);
    ck_assert_ptr_nonnull(strstr(plan.notes[0], "beta keeps its /etc/quadhsm/node.yaml"));
}
END_TEST

START_TEST(what_does_not_fit_is_a_conflict)
{
    be_complete();
    (void)snprintf(seen[1].node, sizeof(seen[1].node), "gamma");
    (void)snprintf(seen[2].cluster_id, sizeof(seen[2].cluster_id), "cd");
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 2);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "its node is called gamma"));
    ck_assert_ptr_nonnull(strstr(plan.conflicts[1], "beta: belongs to another cluster"));
}
END_TEST

START_TEST(lost_disk_and_lost_credentials_are_conflicts)
{
    be_complete();
    (void)snprintf(seen[2].state, sizeof(seen[2].state), "uninitialized");
    make(false);
    ck_assert_uint_eq(plan.conflict_count, 2);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "has no client.yaml"));
    ck_assert_ptr_nonnull(strstr(plan.conflicts[1], "quadhsm node remove beta"));
}
END_TEST

START_TEST(other_packages_are_left_to_an_upgrade)
{
    be_complete();
    seen[0].compared = -1;
    seen[1].former_build = true;
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    ck_assert_uint_eq(plan.note_count, 2);
    ck_assert_ptr_nonnull(strstr(plan.notes[0], "quadhsm deploy upgrade"));
}
END_TEST

START_TEST(chaos_is_installed_on_hosts_of_this_build_that_lack_it)
{
    be_complete();
    config->chaos = true;
    seen[0].has_chaos = true;
    seen[1].compared = -1;
    make(true);
    ck_assert_uint_eq(plan.conflict_count, 0);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_CHAOS);
    ck_assert_str_eq(deploy_step_place(config, &plan.steps[0]), "beta");
    ck_assert_ptr_nonnull(strstr(plan.notes[0], "quadhsm deploy upgrade"));
}
END_TEST

START_TEST(new_hosts_get_chaos_before_they_start)
{
    config->chaos = true;
    make(false);
    ck_assert_uint_eq(plan.count, 14);
    ck_assert_int_eq(plan.steps[3].kind, STEP_CHAOS);
    ck_assert_int_eq(plan.steps[5].kind, STEP_CHAOS);
    ck_assert_int_eq(plan.steps[6].kind, STEP_START);
}
END_TEST

START_TEST(chaos_without_packages_is_a_conflict)
{
    be_complete();
    config->chaos = true;
    deploy_plan_make(config, seen, &cluster, "", true, &plan);
    ck_assert_uint_eq(plan.conflict_count, 3);
    ck_assert_ptr_nonnull(strstr(plan.conflicts[0], "omega: lacks quadhsm-chaos, and no packages"));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("deploy_plan");
    TCase *tcase = tcase_create("deploy_plan");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, new_hosts_get_everything_and_an_hsm_begins);
    tcase_add_test(tcase, complete_cluster_needs_nothing);
    tcase_add_test(tcase, interrupted_run_goes_on);
    tcase_add_test(tcase, stopped_cluster_is_started_before_it_is_compared);
    tcase_add_test(tcase, changed_file_changes_members_one_by_one_and_policies);
    tcase_add_test(tcase, what_does_not_fit_is_a_conflict);
    tcase_add_test(tcase, lost_disk_and_lost_credentials_are_conflicts);
    tcase_add_test(tcase, other_packages_are_left_to_an_upgrade);
    tcase_add_test(tcase, chaos_is_installed_on_hosts_of_this_build_that_lack_it);
    tcase_add_test(tcase, new_hosts_get_chaos_before_they_start);
    tcase_add_test(tcase, chaos_without_packages_is_a_conflict);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
