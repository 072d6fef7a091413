/* Defines the drill's phases. Each has a fault, a victim, and a time for which the load
 * continues. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <signal.h>

#include "base/clock.h"
#include "tests/drill/drill.h"
#include "tests/lib/driver.h"

#define WATCH_MS 250u
#define SETTLE_TIMEOUT_MS 30000u
#define SETTLE_REVISIONS 20u /* lag that counts as level while keys are being created */
#define TURN_MS 10
#define NS_PER_MS 1000000u
#define LATENCY_OUTPUT_SIZE 65536u
#define FLOOD_CALLERS "256"
#define FLOOD_LOG STAGE_FLOOD "/log"
#define FLOOD_TIMEOUT_MS 120000u

/* Choose the victim and describe the event. Returns false if there is no victim. A choice may be
 * slow, because the load continues meanwhile. The action that follows must be fast. */
typedef bool (*phase_choice)(struct drill *drill, char *ret_event);
typedef void (*phase_action)(struct drill *drill);

struct step {
    phase_choice choose;
    phase_action act;
    unsigned load_ms, quick_ms;                       /* duration of the load after the event */
    unsigned signing_max_ms;                          /* promised limit; 0: no promise */
    unsigned creating_max_ms, creating_region_max_ms; /* if a leader is hit; by timing preset */
    bool settle;    /* the phase also lasts until all nodes have recovered */
    bool powerless; /* no majority: no key can be created */
};

/* ---- Victims. */

static void say(char *ret_event, const char *what, const struct stage_node *whom, const char *more)
{
    (void)snprintf(ret_event, DRILL_TEXT_MAX, "%s%s%s%s", what, whom == NULL ? "" : " ",
                   whom == NULL ? "" : whom->name, more);
}

static struct stage_node *find_leader(struct drill *drill)
{
    stage_ask(&drill->stage);
    return stage_leader(&drill->stage);
}

static bool choose_in_use(struct drill *drill, const char *what, char *ret_event)
{
    drill->victim = stage_node_in_use(&drill->stage, STAGE_EAST_APP, WATCH_MS);
    if (drill->victim == NULL) {
        (void)fprintf(stderr, "the application talks to no node\n");
        return false;
    }
    drill->leads = find_leader(drill) == drill->victim;
    say(ret_event, what, drill->victim, drill->leads ? ", leading" : "");
    return true;
}

static bool choose_leader(struct drill *drill, const char *what, char *ret_event)
{
    const struct stage_node *in_use;

    drill->victim = find_leader(drill);
    if (drill->victim == NULL) {
        (void)fprintf(stderr, "no node leads\n");
        return false;
    }
    drill->leads = true;
    in_use = stage_node_in_use(&drill->stage, STAGE_EAST_APP, WATCH_MS);
    say(ret_event, what, drill->victim, in_use == drill->victim ? ", in use" : "");
    return true;
}

static bool choose_region(struct drill *drill, const char *what, const char *region,
                          char *ret_event)
{
    const struct stage_node *leader = find_leader(drill);

    drill->leads = leader != NULL && strcmp(leader->region, region) == 0;
    say(ret_event, what, NULL, drill->leads ? ", one leads" : "");
    return true;
}

static bool nobody(struct drill *drill, char *ret_event)
{
    (void)drill;
    say(ret_event, "undisturbed", NULL, "");
    return true;
}

static bool in_use_to_kill(struct drill *drill, char *ret_event)
{
    return choose_in_use(drill, "kill -9 the node in use,", ret_event);
}

static bool leader_to_kill(struct drill *drill, char *ret_event)
{
    return choose_leader(drill, "kill -9 the leader,", ret_event);
}

static bool in_use_to_freeze(struct drill *drill, char *ret_event)
{
    return choose_in_use(drill, "freeze the node in use,", ret_event);
}

static bool leader_to_freeze(struct drill *drill, char *ret_event)
{
    return choose_leader(drill, "freeze the leader,", ret_event);
}

static bool west_to_cut(struct drill *drill, char *ret_event)
{
    return choose_region(drill, "cut off region west", "west", ret_event);
}

static bool east_to_kill(struct drill *drill, char *ret_event)
{
    return choose_region(drill, "kill -9 both nodes of east", "east", ret_event);
}

static bool power_to_fail(struct drill *drill, char *ret_event)
{
    say(ret_event, "all nodes lose power,", &drill->stage.nodes[0], " comes back");
    return true;
}

static bool region_to_heal(struct drill *drill, char *ret_event)
{
    (void)drill;
    say(ret_event, "  healed", NULL, "");
    return true;
}

static bool all_to_bring_back(struct drill *drill, char *ret_event)
{
    size_t used = 0;

    for (unsigned i = 0; i < STAGE_NODES; i++) {
        struct stage_node *node = &drill->stage.nodes[i];

        if (node->process.state != PROCESS_RUNNING && used < DRILL_TEXT_MAX) {
            used += (size_t)snprintf(ret_event + used, DRILL_TEXT_MAX - used, "%s%s",
                                     used > 0 ? ", " : "  back: ", node->name);
        }
    }
    return true;
}

/* Each node is down once in the two phases before the full disks. */
static bool all_to_bring_back_in_memory(struct drill *drill, char *ret_event)
{
    for (unsigned i = 0; i < STAGE_NODES && drill->can_fill; i++) {
        struct stage_node *node = &drill->stage.nodes[i];

        if (node->process.state == PROCESS_DOWN && !node->in_memory &&
            !stage_disk_to_memory(node)) {
            return false;
        }
    }
    return all_to_bring_back(drill, ret_event);
}

/* ---- Actions. */

static void nothing(struct drill *drill)
{
    (void)drill;
}

static void kill_victim(struct drill *drill)
{
    drill_history_fault_begin(drill, FAULT_KILL, drill->victim->name);
    process_kill(&drill->victim->process);
}

static void freeze_victim(struct drill *drill)
{
    drill_history_fault_begin(drill, FAULT_FREEZE, drill->victim->name);
    (void)process_signal(&drill->victim->process, SIGSTOP);
}

static void bring_back(struct drill *drill)
{
    drill_history_fault_end(drill);
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        struct stage_node *node = &drill->stage.nodes[i];

        if (node->process.state == PROCESS_FROZEN) {
            (void)process_signal(&node->process, SIGCONT);
        } else if (node->process.state == PROCESS_DOWN) {
            stage_start(&drill->stage, node);
        }
    }
}

static void cut_west(struct drill *drill)
{
    drill_history_fault_begin(drill, FAULT_CUT, "west");
    drill->stuck = !stage_proxy_command(&drill->stage, "cut west", NULL) || drill->stuck;
}

static void heal(struct drill *drill)
{
    drill_history_fault_end(drill);
    drill->stuck = !stage_proxy_command(&drill->stage, "heal", NULL) || drill->stuck;
}

/* Kill the nodes of @region, or all if it is NULL. Each gets its signal before the first is
 * awaited, because a client blames a call that two nodes had when they died one after the other. */
static void kill_together(struct drill *drill, const char *region)
{
    struct process *victims[STAGE_NODES];
    unsigned count = 0;

    for (unsigned i = 0; i < STAGE_NODES; i++) {
        struct stage_node *node = &drill->stage.nodes[i];

        if ((region == NULL || strcmp(node->region, region) == 0) &&
            process_signal(&node->process, SIGKILL)) {
            victims[count++] = &node->process;
        }
    }
    for (unsigned i = 0; i < count; i++) {
        process_kill(victims[i]);
    }
}

static void kill_east(struct drill *drill)
{
    drill_history_fault_begin(drill, FAULT_KILL, "east");
    kill_together(drill, "east");
}

static void lose_power(struct drill *drill)
{
    drill_history_fault_begin(drill, FAULT_POWER, "all");
    kill_together(drill, NULL);
    stage_start(&drill->stage, &drill->stage.nodes[0]);
}

/* ---- Overload. The nodes may refuse calls of the flood, but none of the application. */

static bool cluster_to_flood(struct drill *drill, char *ret_event)
{
    (void)drill;
    say(ret_event, "overload: " FLOOD_CALLERS " callers of RSA-4096", NULL, "");
    return true;
}

static void start_flood(struct drill *drill)
{
    struct stage *stage = &drill->stage;
    char *program = driver_path("", "qh-flood"), *pin = stage_path(stage, "pin/co");
    char *config = stage_client_config(stage, STAGE_FLOOD, "east", "east", "127.0.1.110");
    char *setting = driver_format("QUADHSM_CONFIG=%s", config != NULL ? config : "");
    char *log = stage_path(stage, FLOOD_LOG);

    drill->flood = driver_start(
        DRIVER_WORDS("/usr/bin/env", setting, "QUADHSM_LOG=off", program, "--module", stage->module,
                     "--partition", STAGE_FLOOD, "--secret-file", pin, "--key", STAGE_FLOOD,
                     "--callers", FLOOD_CALLERS, "--seconds", drill->options.quick ? "1" : "3"),
        log);
    free(program);
    free(pin);
    free(config);
    free(setting);
    free(log);
}

/* Returns the number after @name in the output of qh-flood, or 0. */
static unsigned long flood_count(const char *log, const char *name)
{
    FILE *file = fopen(log, "re");
    unsigned long count = 0;
    char line[128];

    if (file == NULL) {
        return 0;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, name, strlen(name)) == 0) {
            count = strtoul(line + strlen(name), NULL, 10);
        }
    }
    (void)fclose(file);
    return count;
}

static bool flood_to_end(struct drill *drill, char *ret_event)
{
    char *log = stage_path(&drill->stage, FLOOD_LOG);
    bool ended = process_wait(&drill->flood, FLOOD_TIMEOUT_MS) && drill->flood.status == 0;

    (void)snprintf(ret_event, DRILL_TEXT_MAX, "  over: they made %lu, and %lu failed",
                   flood_count(log, "succeeded="), flood_count(log, "failed="));
    if (!ended) {
        (void)fprintf(stderr, "qh-flood has failed or hangs; see %s\n", log);
    }
    free(log);
    return ended;
}

/* ---- Full disks. The nodes must refuse new keys, go on signing, and heal by themselves. */

/* Wait until a key was @refused, or else created, in the present phase. Returns how many were, or 0
 * after a time-out. */
static uint64_t await_creation(struct drill *drill, bool refused)
{
    uint64_t end_ms = clock_monotonic_ms() + SETTLE_TIMEOUT_MS, count = 0;

    while (count == 0 && clock_monotonic_ms() < end_ms) {
        struct load_summary summary;

        (void)poll(NULL, 0, WATCH_MS / 5);
        load_summarize(drill->load, LOAD_CREATING, drill->phases[drill->phase_count - 1].begin_ns,
                       clock_monotonic_ns(), &summary);
        count = refused ? summary.failed : summary.done;
    }
    if (count == 0) {
        (void)fprintf(stderr, "\nafter %u s no key was %s\n", SETTLE_TIMEOUT_MS / 1000,
                      refused ? "refused" : "created");
    }
    return count;
}

static bool disks_to_fill(struct drill *drill, char *ret_event)
{
    (void)drill;
    say(ret_event, "the disks of all nodes are full", NULL, "");
    return true;
}

static void fill_disks(struct drill *drill)
{
    drill_history_fault_begin(drill, FAULT_FULL_DISK, "all");
    drill->filled = true;
    drill->stuck = !stage_disks_set_full(&drill->stage, true) || drill->stuck;
}

static bool disks_to_empty(struct drill *drill, char *ret_event)
{
    unsigned long long refused = await_creation(drill, true);

    (void)snprintf(ret_event, DRILL_TEXT_MAX, "  room again; new keys refused: %llu", refused);
    return refused > 0;
}

static void empty_disks(struct drill *drill)
{
    drill_history_fault_end(drill);
    drill->stuck = !stage_disks_set_full(&drill->stage, false) || drill->stuck;
}

static const struct step disk_steps[] = {
    {disks_to_fill, fill_disks, 3000, 2000, 0, 0, 0, false, true},
    {disks_to_empty, empty_disks, 1500, 500, 0, 0, 0, true, true},
};

static const struct step steps[] = {
    {nobody, nothing, 3000, 1000, 0, 0, 0, false, false},
    {in_use_to_kill, kill_victim, 3000, 1500, 100, 300, 300, false, false},
    {all_to_bring_back, bring_back, 1500, 500, 0, 0, 0, true, false},
    {leader_to_kill, kill_victim, 3000, 1500, 100, 300, 300, false, false},
    {all_to_bring_back, bring_back, 1500, 500, 0, 0, 0, true, false},
    {in_use_to_freeze, freeze_victim, 5000, 4000, 500, 3000, 1200, false, false},
    {all_to_bring_back, bring_back, 1500, 500, 0, 0, 0, true, false},
    {leader_to_freeze, freeze_victim, 5000, 4000, 500, 3000, 1200, false, false},
    {all_to_bring_back, bring_back, 1500, 500, 0, 0, 0, true, false},
    {west_to_cut, cut_west, 5000, 4000, 500, 3000, 1200, false, false},
    {region_to_heal, heal, 1500, 500, 0, 0, 0, true, false},
    {cluster_to_flood, start_flood, 3000, 1000, 0, 0, 0, false, false},
    {flood_to_end, nothing, 1500, 500, 0, 0, 0, true, false},
    {east_to_kill, kill_east, 4000, 3000, 0, 0, 0, false, false},
    {all_to_bring_back_in_memory, bring_back, 1500, 500, 0, 0, 0, true, false},
    {power_to_fail, lose_power, 4000, 3000, 0, 0, 0, false, true},
    {all_to_bring_back_in_memory, bring_back, 1500, 500, 0, 0, 0, true, true},
};

/* ---- Under load. */

static void let_load_run(struct drill *drill, uint64_t until_ns)
{
    while (clock_monotonic_ns() < until_ns) {
        stage_reap(&drill->stage);
        (void)poll(NULL, 0, TURN_MS);
    }
}

/* One phase ends where the next begins, so that nothing falls in between. */
static void close_phase(struct drill *drill, uint64_t end_ns)
{
    struct load_summary machine, disk;
    struct drill_phase *phase;

    if (drill->phase_count == 0) {
        return;
    }
    phase = &drill->phases[drill->phase_count - 1];
    phase->end_ns = end_ns;
    load_summarize(drill->load, LOAD_SIGNING, phase->begin_ns, end_ns, &phase->signing);
    load_summarize(drill->load, LOAD_CREATING, phase->begin_ns, end_ns, &phase->creating);
    load_summarize(drill->load, LOAD_MACHINE, phase->begin_ns, end_ns, &machine);
    phase->machine_ns = machine.longest_ns;
    load_summarize(drill->load, LOAD_DISK, phase->begin_ns, end_ns, &disk);
    phase->disk_ns = disk.longest_ns;
    drill_report_phase(drill, phase);
}

static bool run_step(struct drill *drill, const struct step *step)
{
    struct drill_phase phase = {.signing_max_ms = step->signing_max_ms,
                                .powerless = step->powerless};
    uint64_t load_ms = drill->options.quick ? step->quick_ms : step->load_ms;

    drill->leads = false;
    if (!step->choose(drill, phase.event)) {
        return false;
    }
    if (drill->leads) {
        phase.creating_max_ms =
            drill->options.region_timing ? step->creating_region_max_ms : step->creating_max_ms;
    }
    phase.begin_ns = clock_monotonic_ns();
    step->act(drill);
    close_phase(drill, phase.begin_ns);
    drill->phases[drill->phase_count++] = phase;
    drill_report_event(drill, &phase);
    if (step->settle && !stage_wait(&drill->stage, SETTLE_REVISIONS, SETTLE_TIMEOUT_MS)) {
        drill->stuck = true;
    }
    let_load_run(drill, clock_monotonic_ns() + load_ms * NS_PER_MS);
    return !drill->stuck;
}

static bool use_config(struct drill *drill, const char *name, const char *region,
                       const char *source)
{
    char *path = stage_client_config(&drill->stage, "app", name, region, source);
    bool set = path != NULL && setenv("QUADHSM_CONFIG", path, 1) == 0;

    free(path);
    return set;
}

/* ---- Latency, measured by a separate application that prefers a region. */

static double parse_median(const char *output)
{
    const char *found = strstr(output, " median_us=");

    return found == NULL ? -1 : strtod(found + strlen(" median_us="), NULL) / 1000;
}

static void measure(struct drill *drill, const char *region, const char *source,
                    struct drill_latency *ret_latency)
{
    static char output[LATENCY_OUTPUT_SIZE];
    char *program = driver_path("", "qh-load"), *pin = stage_path(&drill->stage, "pin/co");
    const char *const *argv = DRIVER_WORDS(program, "--module", drill->stage.module, "--pin-file",
                                           pin, "--seconds", "2", "--threads", "1", "--rate", "50");
    struct stage_node *node;

    if (use_config(drill, region, region, source)) {
        int status = driver_run(argv, output, sizeof output);

        ret_latency->median_ms = parse_median(output);
        ret_latency->measured = status == 0 && ret_latency->median_ms >= 0;
        if (!ret_latency->measured) {
            (void)fprintf(stderr, "qh-load: exit status %d: %s\n", status, output);
        }
        /* Only this application used the source address, so all traffic from the address counts. */
        node = stage_node_most_used(&drill->stage, source);
        (void)snprintf(ret_latency->node, sizeof ret_latency->node, "%s",
                       node == NULL ? "nobody" : node->name);
    }
    free(program);
    free(pin);
}

/* ---- The whole run. */

static bool start_load(struct drill *drill)
{
    struct load_options options = {.signers = drill->options.signers,
                                   .rate = drill->options.rate,
                                   .create = true,
                                   .pause_ms = 5,
                                   .prefix = "drill",
                                   .dir = drill->dir};

    if (!use_config(drill, "drill", NULL, STAGE_EAST_APP) ||
        !p11_open(&drill->p11, drill->stage.module, "demo", drill->pin)) {
        return false;
    }
    drill->load = load_start(&drill->p11, &options);
    if (drill->load == NULL) {
        p11_close(&drill->p11);
        return false;
    }
    return true;
}

static void stop_load(struct drill *drill)
{
    uint64_t begin_ns = drill->phases[0].begin_ns;

    load_stop(drill->load);
    load_summarize(drill->load, LOAD_SIGNING, begin_ns, clock_monotonic_ns(), &drill->signing);
    load_summarize(drill->load, LOAD_CREATING, begin_ns, clock_monotonic_ns(), &drill->creating);
    p11_close(&drill->p11);
}

bool drill_run(struct drill *drill)
{
    bool going = true;

    drill_report_step(drill, "measuring a client that prefers its region, and one that does not");
    measure(drill, "east", "127.0.1.101", &drill->near);
    measure(drill, "west", "127.0.1.102", &drill->far);
    drill_report_step(drill, "a client in each region begins to record its calls");
    if (!drill_history_start(drill)) {
        return false;
    }
    drill_report_step(drill,
                      "the application makes an RSA-2048 and a P-256 key, and begins to sign");
    if (!start_load(drill)) {
        return false;
    }
    for (unsigned i = 0; going && i < sizeof steps / sizeof *steps; i++) {
        going = run_step(drill, &steps[i]);
        if (i == 0 && going) {
            struct stage_node *node = stage_node_in_use(&drill->stage, STAGE_EAST_APP, WATCH_MS);

            (void)snprintf(drill->chosen, sizeof drill->chosen, "%s",
                           node == NULL ? "nobody" : node->name);
        }
    }
    if (going && drill->can_fill) {
        going = run_step(drill, &disk_steps[0]) && run_step(drill, &disk_steps[1]) &&
                await_creation(drill, false) > 0;
    }
    close_phase(drill, clock_monotonic_ns());
    stop_load(drill);
    drill_history_fault_end(drill);
    going = going && workload_wait(drill->history.workload, 1);
    workload_stop(drill->history.workload);
    return going;
}
