/* Tests which build a host gets, and what a plan says about the way back. */
#include "tests/unit/cli/deploy/plan_fixture.h"

#define FORMAT 20u
#define BETA 2u

/* The hosts have the build 2, and the packages are @version. */
static void name_packages(const char *version, unsigned stated_format)
{
    world.version = version;
    world.stated_format = stated_format;
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i].compared = strcmp(seen[i].version, version);
        seen[i].choice.count = 1;
    }
}

static void be_a_pair(void)
{
    setup();
    be_complete();
    cluster.facts.format = FORMAT;
    cluster.facts.format_hold_known = true;
    cluster.answering = 3;
    for (unsigned i = 0; i < config->host_count; i++) {
        cluster.facts.nodes[i].connected = seen[i].has_data = true;
        cluster.facts.nodes[i].format = FORMAT;
    }
}

static void replace_beta(const char *installed)
{
    goal.kind = DEPLOY_REPLACE;
    deploy_names_set(goal.names, "beta", true);
    seen[BETA] = (struct deploy_seen){.state = HOST_EMPTY, .edits.config = SEEN_CONFIG_SAME};
    (void)snprintf(seen[BETA].version, sizeof seen[BETA].version, "%s", installed);
    cluster.facts.nodes[BETA].connected = false;
    cluster.answering = 2;
}

static bool has_note(const char *words)
{
    bool found = false;

    for (unsigned i = 0; i < plan.notes.count; i++) {
        found |= strstr(plan.notes.all[i], words) != NULL;
    }
    return found;
}

START_TEST(an_empty_host_gets_the_members_build_and_restarts)
{
    replace_beta(_i == 0 ? "1" : "3");
    name_packages("2", 0);
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_INSTALL), DEPLOY_HOST(BETA));
    ck_assert_uint_eq(deploy_plan_hosts(&plan, STEP_START_OLD), DEPLOY_HOST(BETA));
}
END_TEST

START_TEST(a_build_that_is_older_than_the_members_does_not_join)
{
    static const char *const installed[] = {"", "1", "1"};

    replace_beta(installed[_i]);
    name_packages(_i == 2 ? "" : "1", FORMAT);
    make(true);
    ck_assert(is_refused("1 is older than 2"));
}
END_TEST

START_TEST(old_packages_of_the_file_leave_a_host_its_newer_build)
{
    replace_beta("2");
    name_packages("1", 0);
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert(!deploy_plan_has(&plan, STEP_INSTALL));
    goal.names_packages = true;
    make(true);
    ck_assert(is_refused("1 is older than 2"));
}
END_TEST

START_TEST(a_restore_takes_older_packages_of_the_file_only_if_they_read_the_backup)
{
    memset(&cluster.facts, 0, sizeof cluster.facts);
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i] = (struct deploy_seen){.state = HOST_EMPTY, .version = "2"};
    }
    world.backup.format = FORMAT;
    name_packages("1", (const unsigned[]){0, FORMAT - 1, FORMAT}[_i]);
    make(true);
    ck_assert(deploy_builds_installs(&plan, BETA) == (_i == 2));
}
END_TEST

START_TEST(the_way_back_needs_a_build_that_reads_the_format)
{
    goal.kind = DEPLOY_UPGRADE;
    goal.back = true;
    name_packages("1", FORMAT);
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    cluster.facts.nodes[BETA].condition.disk.doubt = DISK_DOUBT_NONE + 1;
    make(true);
    ck_assert(is_refused("beta is doubtful"));
    cluster.facts.nodes[BETA].condition.disk.doubt = DISK_DOUBT_NONE;
    name_packages("1", FORMAT - 1);
    make(true);
    ck_assert(is_refused("the way back is closed"));
    name_packages("1", 0);
    make(true);
    ck_assert_uint_eq(plan.conflicts.count, 0);
    ck_assert(has_note("it is not known"));
    deploy_names_set(world.job.builds, "19 1", true);
    make(true);
    ck_assert(is_refused("1 reads only format 19, and the cluster has format 20"));
}
END_TEST

START_TEST(a_job_remembers_the_newest_builds)
{
    SCOPED(deploy_job_close) struct deploy_job job = deploy_job_empty();

    for (unsigned i = 1; i <= DEPLOY_BUILDS_MAX; i++) {
        (void)json_array_append_new(world.job.builds, json_sprintf("%u 1.%u", i, i));
    }
    make(true);
    deploy_builds_remember(&world, &job);
    (void)json_array_clear(world.job.builds);
    deploy_names_add(world.job.builds, job.builds);
    memset(&cluster.facts, 0, sizeof cluster.facts);
    ck_assert_uint_eq(deploy_builds_format(&world, "2"), FORMAT);
    ck_assert_uint_eq(deploy_builds_format(&world, "1.31"), DEPLOY_BUILDS_MAX - 1);
    ck_assert_uint_eq(deploy_builds_format(&world, "1.32"), 0);
}
END_TEST

START_TEST(an_upgrade_begins_with_a_backup_and_says_whether_the_way_back_closes)
{
    static const struct {
        unsigned format;
        bool hold;
        const char *note;
    } rows[] = {
        {FORMAT + 1, false, "closes with the last node's upgrade, because the cluster then moves"},
        {0, false, "closes with the last node's upgrade if 3 has a newer format"},
        {FORMAT, false, "stays open, because 3 has no newer format"},
        {FORMAT + 1, true, "stays open, because an upgrade leaves the format held"},
    };

    goal.kind = DEPLOY_UPGRADE;
    goal.hold = rows[_i].hold;
    goal.back = _i == 1; /* with newer packages, by mistake */
    name_packages("3", rows[_i].format);
    make(true);
    ck_assert_int_eq(plan.steps[0].kind, STEP_WAY_BACK);
    ck_assert((plan.steps[1].kind == STEP_HOLD) == rows[_i].hold);
    ck_assert(has_note(rows[_i].note));
}
END_TEST

START_TEST(a_hold_is_promised_only_of_a_build_that_has_holds)
{
    cluster.facts.format_hold_known = false;
    goal.kind = DEPLOY_UPGRADE;
    goal.hold = _i == 0;
    seen[BETA].has_marker = true;
    name_packages("3", 0);
    make(true);
    ck_assert(has_note(_i == 0 ? "Only releases after 0.2.1" : "has the marker hold-format"));
}
END_TEST

START_TEST(only_a_build_that_may_move_the_format_gets_a_marker)
{
    config->hold_format = true;
    replace_beta("");
    name_packages("3", (const unsigned[]){FORMAT, FORMAT + 1, 0}[_i]);
    make(true);
    ck_assert(deploy_builds_marks(&plan, BETA) == (_i > 0));
}
END_TEST

START_TEST(a_colleague_keeps_the_hold_of_an_upgrade)
{
    goal.kind = DEPLOY_UPGRADE;
    memcpy(seen[0].version, "3", sizeof "3");
    name_packages("3", FORMAT + 1);
    world.job.kind = DEPLOY_UPGRADE;
    world.job.stage = STAGE_BEGUN;
    world.job.hold = 1;
    make(true);
    ck_assert(deploy_plan_has(&plan, STEP_HOLD));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("builds");
    TCase *tcase = tcase_create("builds");

    tcase_add_checked_fixture(tcase, be_a_pair, teardown);
    tcase_add_loop_test(tcase, an_empty_host_gets_the_members_build_and_restarts, 0, 2);
    tcase_add_loop_test(tcase, a_build_that_is_older_than_the_members_does_not_join, 0, 3);
    tcase_add_test(tcase, old_packages_of_the_file_leave_a_host_its_newer_build);
    tcase_add_loop_test(
        tcase, a_restore_takes_older_packages_of_the_file_only_if_they_read_the_backup, 0, 3);
    tcase_add_test(tcase, the_way_back_needs_a_build_that_reads_the_format);
    tcase_add_test(tcase, a_job_remembers_the_newest_builds);
    tcase_add_loop_test(tcase, an_upgrade_begins_with_a_backup_and_says_whether_the_way_back_closes,
                        0, 4);
    tcase_add_loop_test(tcase, a_hold_is_promised_only_of_a_build_that_has_holds, 0, 2);
    tcase_add_loop_test(tcase, only_a_build_that_may_move_the_format_gets_a_marker, 0, 3);
    tcase_add_test(tcase, a_colleague_keeps_the_hold_of_an_upgrade);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
