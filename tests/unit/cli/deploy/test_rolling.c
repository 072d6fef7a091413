/* Tests for which nodes a deployment waits and how long, and how many hosts it asks at once. */
#include "cli/deploy/rolling.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "tests/lib/test.h"

#define MS_PER_PERCENT 5000u

static uint64_t fake_ms; /* 0 in the other suites, which have the real clock and processes */
static unsigned percent_max;
static const char *answer; /* of each program, if it is not NULL */
static unsigned parallel_max;
static const char
    *after_drain; /* If it is not NULL, a drain fails, and this is the next @answer. */

TEST_WRAPS(clock_monotonic_ms);
__typeof__(clock_monotonic_ms) __real_clock_monotonic_ms;
uint64_t __wrap_clock_monotonic_ms(void)
{
    return fake_ms != 0 ? fake_ms : __real_clock_monotonic_ms();
}

TEST_WRAPS(thread_sleep_us);
__typeof__(thread_sleep_us) __real_thread_sleep_us;
void __wrap_thread_sleep_us(uint64_t duration_us)
{
    if (fake_ms != 0) {
        fake_ms += duration_us / 1000;
    } else {
        __real_thread_sleep_us(duration_us);
    }
}

/* `quadhsm cluster status --json`, for a node that catches up to @percent_max. */
TEST_WRAPS(process_run_all);
__typeof__(process_run_all) __real_process_run_all;
enum qh_err __wrap_process_run_all(struct process_run *runs, unsigned count,
                                   const struct process_listener *listener)
{
    unsigned percent = (unsigned)(fake_ms / MS_PER_PERCENT);

    if (fake_ms == 0) {
        return __real_process_run_all(runs, count, listener);
    }
    parallel_max = count > parallel_max ? count : parallel_max;
    if (after_drain != NULL && strcmp(runs->arguments.list[0], "/proc/self/exe") != 0) {
        runs->out = strdup("service=active\n"); /* of a host */
        return QH_OK;
    }
    if (after_drain != NULL && strcmp(runs->arguments.list[2], "drain") == 0) {
        answer = after_drain;
        runs->status = EXIT_FAILED;
        return QH_OK;
    }
    if (answer != NULL) {
        for (unsigned i = 0; i < count; i++) {
            runs[i].out = strdup(answer);
            runs[i].status = answer[0] == '\0' ? 255 : 0; /* ssh has failed */
        }
        return QH_OK;
    }
    percent = percent < percent_max ? percent : percent_max;
    ck_assert_int_gt(asprintf(&runs->out,
                              "{\"nodes\": [{\"node\": \"rho\", \"role\": \"hsm\", \"voter\": true,"
                              " \"connected\": true, \"state\": \"%s\", \"condition\":"
                              " {\"catching_up\": %s, \"catch_up_percent\": %u}}]}",
                              percent < 100 ? "starting" : "ready",
                              percent < 100 ? "true" : "false", percent),
                     0);
    return QH_OK;
}

static struct deploy_config config = {.host_count = NODES_MAX, .hosts = {{.name = "rho"}}};

static int await(unsigned percent, bool absent)
{
    static char client[] = "client.yaml";
    struct cli cli = {.output.err = fopen("/dev/null", "we")};
    struct deploy deploy = {.cli = &cli, .client = client, .config = &config, .absent = {absent}};
    int status;

    fake_ms = 1;
    percent_max = percent;
    status = deploy_await_cluster(&deploy, NULL, false, NULL);
    (void)fclose(cli.output.err);
    return status;
}

START_TEST(the_wait_continues_while_a_node_catches_up)
{
    ck_assert_int_eq(await(100, false), EXIT_DONE);
}
END_TEST

START_TEST(the_last_unlocked_member_does_not_get_its_old_file_back)
{
    JSON_SCOPED json_t *status =
        json_pack("{s:[{s:s, s:s}]}", "nodes", "node", "beta", "state", "ready");
    struct deploy_seen seen = {.reached = true, .state = "drained"};

    ck_assert(deploy_may_put_back(NULL, "alpha", &seen));
    seen.edits.unlock.method = CONFIG_UNLOCK_MEMBER;
    ck_assert(!deploy_may_put_back(NULL, "alpha", &seen));
    ck_assert(deploy_may_put_back(status, "alpha", &seen));
    (void)snprintf(seen.state, sizeof(seen.state), "locked");
    ck_assert(deploy_may_put_back(NULL, "alpha", &seen));
}
END_TEST

START_TEST(the_wait_ends_a_minute_after_the_last_progress)
{
    ck_assert_int_eq(await(40, false), EXIT_FAILED);
    ck_assert_uint_eq(fake_ms / 1000, 40 * MS_PER_PERCENT / 1000 + 60);
}
END_TEST

static bool passes(const char *role, bool voter, bool connected, bool absent)
{
    static char text[200];

    (void)snprintf(text, sizeof(text),
                   "{\"nodes\": [{\"node\": \"rho\", \"role\": \"%s\", \"voter\": %s, "
                   "\"connected\": %s, \"state\": \"ready\"}]}",
                   role, voter ? "true" : "false", connected ? "true" : "false");
    answer = text;
    return await(100, absent) == EXIT_DONE;
}

START_TEST(the_wait_ends_when_the_vote_fits_the_role)
{
    ck_assert(passes("replica", false, true, false));
    ck_assert(!passes("replica", true, true, false));
    ck_assert(!passes("hsm", false, true, false));
}
END_TEST

START_TEST(only_an_absent_replica_may_be_down_without_a_majority)
{
    ck_assert(passes("replica", false, false, true));
    ck_assert(!passes("replica", false, false, false));
    ck_assert(!passes("replica", true, false, true));
    ck_assert(!passes("hsm", true, false, true));
}
END_TEST

/* The voter rho is down, and the others, n1 and so on, work. Owns: json_decref(). */
static json_t *cluster_without_rho(int voters)
{
    json_t *nodes = json_pack("[{s:s, s:s, s:b}]", "node", "rho", "role", "hsm", "voter", true);

    for (int i = 1; i < voters; i++) {
        (void)json_array_append_new(nodes, json_pack("{s:o, s:s, s:b, s:b, s:s}", "node",
                                                     json_sprintf("n%d", i), "role", "hsm", "voter",
                                                     true, "connected", true, "state", "ready"));
    }
    return json_pack("{s:o, s:i, s:i}", "nodes", nodes, "voters", voters, "voters_alive",
                     voters - 1);
}

START_TEST(an_absent_voter_holds_up_only_the_restarts_that_cost_the_majority)
{
    const struct deploy deploy = {.config = &config, .absent = {true}};
    JSON_SCOPED json_t *status = cluster_without_rho(_i);
    MEMORY_SCOPED char *text = json_dumps(status, 0);

    answer = text;
    ck_assert_int_eq(await(100, true), _i > 2 ? EXIT_DONE : EXIT_FAILED);
    ck_assert_int_eq(await(100, false), EXIT_FAILED);
    ck_assert_int_eq(deploy_restart_obstacle(&deploy, status, "n1") == NULL, _i == 5);
    ck_assert_ptr_null(deploy_restart_obstacle(&deploy, status, "rho"));
}
END_TEST

START_TEST(a_key_giver_is_another_data_node_that_works_or_is_expected)
{
    JSON_SCOPED json_t *status = cluster_without_rho(2);

    config.hosts[0].kind = NODE_KIND_HSM;
    config.hosts[1] = (struct deploy_host){.name = "n1", .kind = NODE_KIND_HSM};
    config.hosts[2] = (struct deploy_host){.name = "omega", .kind = NODE_KIND_WITNESS};
    ck_assert(deploy_has_key_giver(&config, status, 0, 0));
    ck_assert(!deploy_has_key_giver(&config, status, 1, DEPLOY_HOST(1) | DEPLOY_HOST(2)));
    ck_assert(deploy_has_key_giver(&config, status, 1, DEPLOY_HOST(0)));
}
END_TEST

START_TEST(nobody_waits_for_a_node_that_is_left_out)
{
    answer = "{\"voters\": 1, \"voters_alive\": 1, \"nodes\": [{\"node\": \"rho\", \"role\": "
             "\"hsm\", \"state\": \"left out\"}]}";
    ck_assert_int_eq(await(100, false), EXIT_DONE);
}
END_TEST

START_TEST(all_hosts_are_asked_in_groups)
{
    static struct deploy_seen seen[NODES_MAX];
    const struct deploy deploy = {.config = &config};

    fake_ms = 1;
    answer = "version=2\n";
    config.host_count = NODES_MAX - 1;
    ck_assert_int_eq(deploy_look(&deploy, seen), EXIT_DONE);
    ck_assert_uint_eq(parallel_max, DEPLOY_PARALLEL_MAX);
    for (unsigned i = 0; i < config.host_count; i++) {
        ck_assert_str_eq(seen[i].version, "2");
    }
}
END_TEST

START_TEST(a_node_that_could_not_start_after_its_join_is_a_member_that_is_down)
{
    static struct deploy_seen seen;
    const struct deploy deploy = {.config = &config};

    fake_ms = 1;
    answer = "data=yes\nstatus=\n{\"state\": \"uninitialized\"}";
    ck_assert_int_eq(deploy_look_at(&deploy, 0, &seen), EXIT_DONE);
    ck_assert(deploy_seen_member(&seen));
    ck_assert_str_eq(seen.state, "");
}
END_TEST

static int must_not_change(struct deploy *deploy, unsigned index, void *data)
{
    (void)deploy, (void)index, (void)data;
    ck_abort();
    return EXIT_FAILED;
}

START_TEST(a_host_that_ssh_no_longer_reaches_is_not_changed)
{
    static char client[] = "client.yaml", mark[] = "/dev/null";
    struct cli cli = {.output.err = fopen("/dev/null", "we")};
    struct deploy deploy = {.cli = &cli, .client = client, .mark = mark, .config = &config};

    fake_ms = 1;
    answer = "";
    ck_assert_int_eq(deploy_cycle(&deploy, 0, must_not_change, NULL), EXIT_UNREACHABLE);
    (void)fclose(cli.output.err);
}
END_TEST

#define PAIR(drained)                                                                            \
    "{\"nodes\": [{\"node\": \"rho\", \"role\": \"hsm\", \"voter\": true, \"connected\": true, " \
    "\"state\": \"ready\", \"drained\": " drained "}, "                                          \
    "{\"node\": \"beta\", \"role\": \"hsm\", \"voter\": true, \"connected\": true, \"state\": "  \
    "\"ready\"}]}"

START_TEST(a_failed_drain_keeps_its_mark_if_it_was_recorded)
{
    static char client[] = "client.yaml", folder[256], mark[300];
    const struct command command = {.common = cli_so_options};
    struct cli cli = {.output.err = fopen("/dev/null", "we"), .options.command = &command};
    struct deploy deploy = {
        .cli = &cli, .client = client, .mark = mark, .config = &config, .asked = true};

    test_make_dir(folder, sizeof folder);
    (void)snprintf(mark, sizeof mark, "%s/mark", folder);
    config.host_count = 2;
    config.hosts[1] = (struct deploy_host){.name = "gone"};
    deploy.absent[1] = true;
    ck_assert_int_eq(file_replace(mark, text_bytes("gone\n")), QH_OK);
    config.output = folder;
    fake_ms = 1;
    answer = PAIR("false");
    after_drain = _i == 0 ? PAIR("false") : PAIR("true");
    ck_assert_int_eq(deploy_cycle(&deploy, 0, must_not_change, NULL), EXIT_FAILED);
    ck_assert_ptr_eq(answer, after_drain);
    ck_assert_int_eq(deploy_is_interrupted(&deploy, 0), _i);
    ck_assert(deploy_is_interrupted(&deploy, 1));
    test_remove_dir(folder);
    (void)fclose(cli.output.err);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rolling");
    TCase *tcase = tcase_create("rolling");

    tcase_add_test(tcase, the_wait_continues_while_a_node_catches_up);
    tcase_add_test(tcase, the_last_unlocked_member_does_not_get_its_old_file_back);
    tcase_add_test(tcase, the_wait_ends_a_minute_after_the_last_progress);
    tcase_add_test(tcase, the_wait_ends_when_the_vote_fits_the_role);
    tcase_add_test(tcase, only_an_absent_replica_may_be_down_without_a_majority);
    tcase_add_loop_test(tcase, an_absent_voter_holds_up_only_the_restarts_that_cost_the_majority, 2,
                        6);
    tcase_add_test(tcase, a_key_giver_is_another_data_node_that_works_or_is_expected);
    tcase_add_test(tcase, nobody_waits_for_a_node_that_is_left_out);
    tcase_add_test(tcase, all_hosts_are_asked_in_groups);
    tcase_add_test(tcase, a_node_that_could_not_start_after_its_join_is_a_member_that_is_down);
    tcase_add_test(tcase, a_host_that_ssh_no_longer_reaches_is_not_changed);
    tcase_add_loop_test(tcase, a_failed_drain_keeps_its_mark_if_it_was_recorded, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
