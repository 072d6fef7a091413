/* qh-conform tests a PKCS#11 module against the standard and OpenSSL (doc/conformance.md).
 *
 * Each listed mechanism and each rule is a step. A worker process loads the module and runs the
 * steps in order. If the worker crashes or abandons a step, a new worker continues with the next
 * step. The main process never loads the module. */
#include "tools/conform/conform.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/conform/worker.h"

#define STEPS_MAX (MECHANISMS_MAX + 256u)

struct step {
    const struct rule *rule; /* NULL for a mechanism */
    CK_MECHANISM_TYPE mechanism;
};

/* The first worker makes the plan, in memory that all processes share. */
static struct {
    struct step steps[STEPS_MAX];
    size_t count, begun;
    bool finished;
} * plan;

/* The rules that end the login come last, because the cached key pairs end with the login. */
static const struct rule *const chapters[] = {
    edge_rules,      wrap_rules,   version32_rules, tolerance_rules, derive_rules,  call_rules,
    attribute_rules, object_rules, nested_rules,    keep_rules,      session_rules,
};

static const char *step_name(const struct step *step)
{
    return step->rule != NULL ? step->rule->name : mechanism_name(step->mechanism);
}

static void add_if_selected(struct step step, bool matched[PATTERNS_MAX])
{
    bool selected = options.only_count == 0;

    for (unsigned i = 0; i < options.only_count; i++) {
        if (worker_matches(options.only[i], step_name(&step))) {
            selected = matched[i] = true;
        }
    }
    if (selected) {
        plan->steps[plan->count++] = step;
    }
}

static void make_plan(void)
{
    bool matched[PATTERNS_MAX] = {false};

    for (CK_ULONG i = 0; i < conform.mechanism_count; i++) {
        add_if_selected((struct step){NULL, conform.mechanisms[i]}, matched);
    }
    for (size_t i = 0; i < sizeof chapters / sizeof chapters[0]; i++) {
        for (const struct rule *rule = chapters[i]; rule->name != NULL; rule++) {
            add_if_selected((struct step){rule, 0}, matched);
        }
    }
    for (unsigned i = 0; i < options.only_count; i++) {
        if (!matched[i]) {
            die("no step matches \"%s\": see the names with --list", options.only[i]);
        }
    }
}

/* A wrong PIN ends the run here after one attempt, before the steps could lock the token. */
static void check_arguments(void)
{
    if (options.erase_token != NULL &&
        module_find_token(options.erase_token, "--erase-token") == conform.slot) {
        die("--erase-token names the token under test: give a second token");
    }
    if (options.so_pin[0] != '\0') {
        module_log_in(CKU_SO);
        (void)module_log_out();
    }
    module_log_in(CKU_USER);
}

static void run_rule(const struct rule *rule)
{
    bool possible = need(rule->needs);

    for (size_t i = 0; possible && i < RULE_MECHANISMS_MAX && rule->mechanisms[i] != 0; i++) {
        possible = need_mechanism(rule->mechanisms[i]);
    }
    if (possible) {
        rule->run();
    }
}

static void run_steps(void)
{
    while (plan->begun < plan->count) {
        const struct step *step = &plan->steps[plan->begun];

        module_renew_session();
        conform.short_buffers = options.quadhsm;
        plan->begun++;
        report_step(step_name(step));
        if (step->rule != NULL) {
            run_rule(step->rule);
        } else {
            exercise_mechanism(step->mechanism);
        }
    }
    report_step("cleanup");
    module_renew_session();
    destroy_own_objects();
    module_close();
}

static void work(void)
{
    report_step("start");
    module_load();
    /* Other modules get this check only as a rule, where a crash does not prevent the run. */
    if (options.quadhsm) {
        expect_uninitialized();
    }
    module_open();
    if (plan->begun > 0) {
        run_steps();
        return;
    }
    make_plan();
    if (options.list) {
        for (size_t i = 0; i < plan->count; i++) {
            puts(step_name(&plan->steps[i]));
        }
        module_close();
        return;
    }
    check_arguments();
    printf("PKCS#11 %u.%u, %lu mechanisms, %zu steps\n", P11->version.major, P11->version.minor,
           conform.mechanism_count, plan->count);
    run_steps();
}

static void work_to_end(void)
{
    work();
    plan->finished = true;
}

static void run_worker(void)
{
    const char *crash = NULL;
    int status = worker_run(work_to_end, &crash);
    char what[100];

    if (crash != NULL) {
        snprintf(what, sizeof what, "the process crashed (%s)", crash);
        report_failure(what);
    } else if (status == EXIT_CANNOT_RUN) {
        exit(EXIT_CANNOT_RUN);
    } else if (status != (plan->finished ? EXIT_SUCCESS : EXIT_STEP_ABANDONED)) {
        snprintf(what, sizeof what, "the process exited with status %d", status);
        report_failure(what);
    }
}

int main(int argc, char **argv)
{
    size_t begun_before;

    worker_prepare(&argc, &argv);
    options_read(argc, argv);
    report_init(options.quadhsm, options.verbose);
    plan = shared_memory(sizeof *plan);
    if (!worker_random(&conform.run_id, sizeof conform.run_id)) {
        die("cannot get random bytes: %s", strerror(errno));
    }
    do {
        begun_before = plan->begun;
        run_worker();
    } while (!plan->finished && plan->begun > begun_before);
    return options.list && plan->finished ? EXIT_SUCCESS : report_finish();
}
