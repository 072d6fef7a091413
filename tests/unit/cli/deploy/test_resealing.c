/* Tests when `deploy reseal` may wipe a node, and when it recovers one. All three hosts serve at
 * first, and were frozen at the revision 90. The last backup has the revision 100. */
#include "cli/resealing/hosts.h"

#include <string.h>

#include "cli/deploy/stolen.h"
#include "cli/resealing/new_cluster.h"
#include "cli/resealing/old_cluster.h"
#include "config/client_config.h"
#include "tests/lib/test.h"

enum { ALPHA, BETA, GAMMA };
#define ALL 7u

static struct cli cli;
static struct deploy deploy;
static struct resealing resealing;

static void setup(void)
{
    static const char file[] =
        "cluster: test\nregions: [east]\nhosts:\n"
        "- {name: alpha, region: east, address: 10.0.0.1}\n"
        "- {name: beta, region: east, address: 10.0.0.2, ssh: {identity: b}}\n"
        "- {name: gamma, region: east, address: 10.0.0.3}\n";
    char *error = NULL;

    deploy = (struct deploy){.cli = &cli, .stolen = json_array()};
    ck_assert_int_eq(deploy_config_parse("d.yaml", text_bytes(file), &deploy.config, &error),
                     QH_OK);
    resealing.deploy = &deploy;
    resealing.hosts = (struct resealing_hosts){.wanted = ALL, .reached = ALL, .serving = ALL};
    resealing.journal = (struct resealing_journal){
        .stage = RESEALING_COMMITTED, .origin = 5, .generation = 1, .revision = 100};
    resealing.status =
        json_loads("{\"voters\": 3, \"voters_alive\": 1, \"nodes\": ["
                   "{\"node\": \"alpha\", \"voter\": true}, {\"node\": \"beta\", \"voter\": true},"
                   "{\"node\": \"gamma\", \"voter\": true}]}",
                   0, NULL);
    for (unsigned i = ALPHA; i <= GAMMA; i++) {
        resealing.seen[i] = (struct deploy_seen){.reached = true,
                                                 .state = "ready",
                                                 .kind = NODE_KIND_HSM,
                                                 .origin = 5,
                                                 .generation = 1,
                                                 .revision = 120,
                                                 .freeze_revision = 90};
    }
    deploy_plan_begin(deploy.config, "", &resealing.plan);
    ck_assert_int_eq(unsetenv(CLIENT_CONFIG_AVOID), 0);
}

static void teardown(void)
{
    json_decref(resealing.status);
    json_decref(deploy.stolen);
    deploy_config_free(deploy.config);
}

static const struct {
    uint64_t generation, revision, freeze_revision;
    bool ahead;
} states[] = {
    {1, 120, 100, false},
    {1, 120, 101, true}, /* frozen anew */
    {1, 100, 0, false},  /* It has missed the freeze. */
    {1, 101, 0, true},
    {2, 101, 0, true}, /* recovered */
    {RESTORED_GENERATIONS, 9000, 0, false},
};

START_TEST(a_node_is_ahead_if_it_was_not_frozen_since_the_backup)
{
    resealing.seen[BETA].generation = states[_i].generation;
    resealing.seen[BETA].revision = states[_i].revision;
    resealing.seen[BETA].freeze_revision = states[_i].freeze_revision;
    ck_assert_pstr_eq(resealing_find_ahead(&resealing), states[_i].ahead ? "beta" : NULL);
}
END_TEST

START_TEST(no_wipe_takes_the_last_server_or_foreign_or_new_data)
{
    ck_assert_ptr_null(resealing_wipe_obstacle(&resealing, ALPHA));
    resealing.hosts.serving = _i == 0 ? DEPLOY_HOST(ALPHA) : ALL;
    resealing.hosts.resealed = _i == 1 ? DEPLOY_HOST(ALPHA) : 0;
    resealing.seen[ALPHA].origin += _i == 2;
    resealing.seen[ALPHA].node[0] = _i == 3 ? 'x' : '\0';
    ck_assert_ptr_nonnull(resealing_wipe_obstacle(&resealing, ALPHA));
}
END_TEST

START_TEST(old_data_is_wiped_only_if_the_confirmed_plan_has_seen_its_host)
{
    JSON_SCOPED json_t *checked = json_pack("[s]", "alpha");

    resealing.journal.generation += _i == 0;
    resealing.seen[ALPHA].has_old_data = _i == 1;
    ck_assert_ptr_nonnull(resealing_wipe_obstacle(&resealing, ALPHA));
    resealing.journal.checked = checked;
    ck_assert_ptr_null(resealing_wipe_obstacle(&resealing, ALPHA));
}
END_TEST

START_TEST(the_restore_takes_a_follower_unless_a_member_is_wiped_already)
{
    resealing.seen[GAMMA].leading = true;
    if (_i == 1) {
        resealing.seen[ALPHA] = (struct deploy_seen){.reached = true};
        resealing.hosts.serving &= ~DEPLOY_HOST(ALPHA);
    }
    resealing_plan_restore(&resealing);
    ck_assert_uint_eq(resealing.plan.count, 1);
    ck_assert_uint_eq(resealing.plan.steps[0].index, _i == 1 ? ALPHA : BETA);
}
END_TEST

START_TEST(only_stolen_nodes_justify_a_recovery)
{
    ck_assert_int_eq(deploy_stolen_add(&cli, deploy.config, "beta", deploy.stolen), EXIT_DONE);
    ck_assert_str_eq(deploy.config->hosts[1].name, "gamma");
    ck_assert_pstr_eq(getenv(CLIENT_CONFIG_AVOID), ",beta,10.0.0.2");
    deploy.absent[1] = true;
    resealing_plan_majority(&resealing);
    ck_assert_uint_eq(resealing.plan.count, 0);
    ck_assert_uint_eq(resealing.plan.conflict_count, 1);

    ck_assert_int_eq(deploy_stolen_add(&cli, deploy.config, "gamma", deploy.stolen), EXIT_DONE);
    resealing_plan_majority(&resealing);
    ck_assert_uint_eq(resealing.plan.count, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("resealing");
    TCase *tcase = tcase_create("resealing");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, a_node_is_ahead_if_it_was_not_frozen_since_the_backup, 0,
                        sizeof states / sizeof states[0]);
    tcase_add_loop_test(tcase, no_wipe_takes_the_last_server_or_foreign_or_new_data, 0, 4);
    tcase_add_loop_test(tcase, the_restore_takes_a_follower_unless_a_member_is_wiped_already, 0, 2);
    tcase_add_loop_test(tcase, old_data_is_wiped_only_if_the_confirmed_plan_has_seen_its_host, 0,
                        2);
    tcase_add_test(tcase, only_stolen_nodes_justify_a_recovery);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
