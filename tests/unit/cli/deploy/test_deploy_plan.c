/* Tests the steps that `quadhsm deploy apply` derives from the state of the hosts and the
 * cluster. */
#include "tests/unit/cli/deploy/plan_fixture.h"

START_TEST(new_hosts_get_everything_and_an_hsm_begins)
{
    static const enum deploy_step_kind kinds[] = {
        STEP_INSTALL, STEP_INSTALL, STEP_INSTALL, STEP_START,     STEP_START, STEP_START,
        STEP_INIT,    STEP_JOIN,    STEP_JOIN,    STEP_PARTITION, STEP_CLIENT};

    make(false);
    ck_assert_uint_eq(plan.conflicts.count, 0);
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
    ck_assert_uint_eq(plan.notes.count, 0);
    ck_assert_uint_eq(plan.conflicts.count, 0);
}
END_TEST

START_TEST(interrupted_run_goes_on)
{
    be_complete();
    seen[2].state = HOST_EMPTY;
    cluster.facts.node_count = 2;
    cluster.clients.n_clients = 0;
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
        seen[i].edits.config = SEEN_CONFIG_SAME;
        (void)snprintf(seen[i].version, sizeof(seen[i].version), "2");
    }
    make(true);
    ck_assert(plan.partial);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert_uint_eq(plan.count, 3);
    ck_assert_int_eq(plan.steps[2].kind, STEP_START_OLD);
}
END_TEST

START_TEST(changed_file_changes_members_one_by_one_and_policies)
{
    be_complete();
    seen[1].edits.config = SEEN_CONFIG_OLD;
    seen[2].edits.config = SEEN_CONFIG_FOREIGN;
    web.max_staleness_s = 60;
    make(true);
    ck_assert_uint_eq(plan.count, 2);
    ck_assert_int_eq(plan.steps[0].kind, STEP_RECONFIGURE);
    ck_assert_int_eq(plan.steps[1].kind, STEP_POLICY);
    ck_assert_uint_eq(plan.notes.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "beta keeps its /etc/quadhsm/node.yaml"));
}
END_TEST

START_TEST(wrong_node_name_or_cluster_is_a_conflict)
{
    be_complete();
    (void)snprintf(seen[1].node, sizeof(seen[1].node), "gamma");
    (void)snprintf(seen[2].cluster_id, sizeof(seen[2].cluster_id), "cd");
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 2);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "its node is called gamma"));
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[1], "beta: belongs to another cluster"));
}
END_TEST

START_TEST(lost_disk_and_lost_credentials_are_conflicts)
{
    be_complete();
    seen[2].state = HOST_EMPTY;
    make(false);
    ck_assert_uint_eq(plan.conflicts.count, 2);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "has no client.yaml"));
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[1], "deploy replace FILE beta"));
}
END_TEST

START_TEST(other_packages_are_left_to_an_upgrade)
{
    be_complete();
    seen[0].compared = -1;
    seen[1].former_build = true;
    make(true);
    ck_assert_uint_eq(plan.count, 0);
    ck_assert_uint_eq(plan.notes.count, 3);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "quadhsm deploy upgrade"));
}
END_TEST

START_TEST(chaos_is_installed_on_hosts_of_this_build_that_lack_it)
{
    be_complete();
    config->chaos = true;
    seen[0].has_chaos = true;
    seen[1].compared = -1;
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert_uint_eq(plan.count, 1);
    ck_assert_int_eq(plan.steps[0].kind, STEP_CHAOS);
    ck_assert_str_eq(deploy_step_place(config, &plan.steps[0]), "beta");
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "quadhsm deploy upgrade"));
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
    world.version = "";
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 3);
    ck_assert_ptr_nonnull(
        strstr(plan.conflicts.all[0], "omega: lacks quadhsm-chaos, and no packages"));
}
END_TEST

START_TEST(replica_never_makes_the_cluster)
{
    ck_assert_str_eq(steps_for("rwhh", "prefer: [e]\nrepair_after: 10m"),
                     "n2 make, n0 join, n3 join, n1 join, cluster keep, cluster let");
}
END_TEST

START_TEST(promotions_precede_witnesses_and_demotions)
{
    describe("hrr", "");
    be_complete();
    ck_assert_str_eq(steps_for("hrr", ""), "");
    ck_assert_str_eq(steps_for("rhhw", "repair_after: 10m"),
                     "n1 promote, n2 promote, n3 join, n0 demote, cluster let");
}
END_TEST

START_TEST(demotion_makes_room_for_a_17th_voter)
{
    describe("hhhhhhhhhhhhhhhrr", "");
    be_complete();
    ck_assert_str_eq(steps_for("rrrhhhhhhhhhhhhhhh", ""),
                     "n17 join, n0 demote, n15 promote, n1 demote, n16 promote, n2 demote");
}
END_TEST

START_TEST(roles_stay_while_repair_is_on)
{
    describe("hhr", "");
    be_complete();
    cluster.facts.repair_after_s = 600;
    ck_assert_str_eq(steps_for("hrh", ""), "");
    ck_assert_uint_eq(plan.notes.count, 2);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "`quadhsm node demote n1`"));
    ck_assert_str_eq(steps_for("hrh", "repair_after: 10m"), "");
    ck_assert_str_eq(steps_for("hrh", "repair_after: 1h"), "cluster let");
    ck_assert_str_eq(steps_for("hrh", "repair_after: off"),
                     "cluster switch, n2 promote, n1 demote");
}
END_TEST

START_TEST(a_vote_that_a_drain_has_taken_stays_away)
{
    describe("hr", "");
    be_complete();
    cluster.facts.nodes[1].vote_moved = true;
    ck_assert_str_eq(steps_for("hh", ""), "");
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "`quadhsm node undrain n1`"));
}
END_TEST

START_TEST(repair_without_a_replica_gets_a_note)
{
    describe("hhw", "");
    be_complete();
    ck_assert_str_eq(steps_for("hhw", "repair_after: 10m"), "cluster let");
    ck_assert_uint_eq(plan.notes.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "no replica"));
    ck_assert_str_eq(steps_for("hhwr", "repair_after: 10m"), "n3 join, cluster let");
    ck_assert_uint_eq(plan.notes.count, 0);
}
END_TEST

START_TEST(a_first_plan_names_what_would_stop_apply)
{
    static const char *const rows[][2] = {
        {"client_port: 443", "below 1024"},
        {"approvals: {need: 2}", "add `officers:`"},
        {"partitions: [{name: a}, {name: b}, {name: c}, {name: d}, {name: e}, {name: f}, "
         "{name: g}, {name: h}, {name: i}, {name: j}, {name: k}]",
         "stops at k,"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)steps_for("hhw", rows[i][0]);
        ck_assert_uint_eq(plan.notes.count, 1);
        ck_assert_ptr_nonnull(strstr(plan.notes.all[0], rows[i][1]));
    }
    (void)steps_for("hhw", "recovery: {out: s}\nshares: {need: 2, of: 3, out: s}");
    ck_assert_uint_eq(plan.conflicts.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "the same out"));
}
END_TEST

START_TEST(preference_changes_only_if_the_file_has_another)
{
    describe("hh", "");
    be_complete();
    ck_assert_str_eq(steps_for("hh", "prefer: []\nrepair_after: off"), "");
    cluster.facts.preferred_count = 2;
    cluster.facts.preferred[0][0] = 'e';
    cluster.facts.preferred[1][0] = 'w';
    ck_assert_str_eq(steps_for("hh", ""), "");
    ck_assert_str_eq(steps_for("hh", "prefer: [e, w]"), "");
    ck_assert_str_eq(steps_for("hh", "prefer: [w, e]"), "cluster keep");
    ck_assert_str_eq(steps_for("hh", "prefer: [e]"), "cluster keep");
    ck_assert_str_eq(steps_for("hh", "prefer: []"), "cluster prefer");
}
END_TEST

START_TEST(a_region_and_a_claim_that_cannot_change_are_noted)
{
    be_complete();
    memcpy(cluster.facts.nodes[0].region, "north", sizeof "north");
    web.claimable = true;
    make(true);
    ck_assert_uint_eq(plan.notes.count, 2);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "omega stays in the region north"));
    ck_assert_ptr_null(strstr(plan.survives, "region lost"));
    ck_assert_ptr_nonnull(strstr(plan.notes.all[1], "web stays claimable"));
    give_web_an_officer();
    make(true);
    ck_assert_uint_eq(plan.notes.count, 1);
}
END_TEST

START_TEST(a_kept_configuration_does_not_join_in_another_region)
{
    deploy_edits_judge(config->hosts, "region: north\n", NULL, "region: west\n", false,
                       &seen[0].edits);
    make(false);
    ck_assert_uint_eq(plan.conflicts.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "omega: would join in another region"));
    deploy_edits_judge(config->hosts, "region: west\nlog: debug\n", NULL, "region: west\n", false,
                       &seen[0].edits);
    make(false);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert_ptr_nonnull(strstr(plan.survives, "region lost"));
}
END_TEST

START_TEST(a_lost_cluster_is_restored_and_then_unlocked)
{
    make(true);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "deploy restore"));
    seen[1] = (struct deploy_seen){.state = HOST_STARTING, .node = "alpha"};
    make(true);
    ck_assert_uint_eq(plan.notes.count, 1);
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "alpha is starting, and may be locked"));
}
END_TEST

START_TEST(witness_never_changes_its_role)
{
    describe("hhwr", "");
    be_complete();
    ck_assert_str_eq(steps_for("hhrw", ""), "");
    ck_assert_uint_eq(plan.conflicts.count, 2);
    ck_assert_ptr_nonnull(strstr(plan.conflicts.all[0], "witness, which cannot change to replica"));
}
END_TEST

START_TEST(spare_witness_votes_again_after_the_other_promotions)
{
    describe("hwrh", "");
    be_complete();
    cluster.facts.nodes[1].kind = node_kind_with_vote(NODE_KIND_WITNESS, false);
    ck_assert_str_eq(steps_for("hwhh", ""), "n2 promote, n1 promote");
    cluster.facts.repair_after_s = 600;
    ck_assert_str_eq(steps_for("hwrh", ""), "");
    ck_assert_ptr_nonnull(strstr(plan.notes.all[0], "role spare witness instead of witness"));
}
END_TEST

START_TEST(largest_cluster_has_room_for_its_steps)
{
    char roles[NODES_MAX + 1] = "";

    memset(roles, 'r', NODES_MAX);
    memset(roles, 'h', VOTERS_MAX);
    (void)steps_for(roles, "chaos: true\nprefer: [e]\nrepair_after: 10m");
    ck_assert_uint_eq(plan.count, 4 * NODES_MAX + 2);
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
    tcase_add_test(tcase, wrong_node_name_or_cluster_is_a_conflict);
    tcase_add_test(tcase, lost_disk_and_lost_credentials_are_conflicts);
    tcase_add_test(tcase, other_packages_are_left_to_an_upgrade);
    tcase_add_test(tcase, chaos_is_installed_on_hosts_of_this_build_that_lack_it);
    tcase_add_test(tcase, new_hosts_get_chaos_before_they_start);
    tcase_add_test(tcase, chaos_without_packages_is_a_conflict);
    tcase_add_test(tcase, replica_never_makes_the_cluster);
    tcase_add_test(tcase, promotions_precede_witnesses_and_demotions);
    tcase_add_test(tcase, demotion_makes_room_for_a_17th_voter);
    tcase_add_test(tcase, roles_stay_while_repair_is_on);
    tcase_add_test(tcase, a_vote_that_a_drain_has_taken_stays_away);
    tcase_add_test(tcase, repair_without_a_replica_gets_a_note);
    tcase_add_test(tcase, a_first_plan_names_what_would_stop_apply);
    tcase_add_test(tcase, preference_changes_only_if_the_file_has_another);
    tcase_add_test(tcase, a_region_and_a_claim_that_cannot_change_are_noted);
    tcase_add_test(tcase, a_kept_configuration_does_not_join_in_another_region);
    tcase_add_test(tcase, a_lost_cluster_is_restored_and_then_unlocked);
    tcase_add_test(tcase, witness_never_changes_its_role);
    tcase_add_test(tcase, spare_witness_votes_again_after_the_other_promotions);
    tcase_add_test(tcase, largest_cluster_has_room_for_its_steps);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
