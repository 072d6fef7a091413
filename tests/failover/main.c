/* Simulates the client's failover policy. It offers the load of each scenario, and checks the
 * bounds. The same seed always gives the same run.
 *
 *   qh-sim-failover [FIRST-SEED [SEEDS [SCENARIO]]]
 *
 * Prints the figures of the first seed and of each failed run, then "N passed, N failed". */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "tests/failover/client.h"
#include "tests/failover/cluster.h"
#include "tests/failover/events.h"

#define BEGIN_US (SCENARIO_BEGIN_S * EVENTS_S)
#define END_US (SCENARIO_END_S * EVENTS_S)
#define TIMEOUT_US (SCENARIO_TIMEOUT_MS * EVENTS_MS)
#define SETTLE_US                                                                  \
    (2u * EVENTS_S) /* after the load has begun, and after its last call has ended \
                     */
#define LAST_CALL_US (END_US + TIMEOUT_US + 2u * SETTLE_US)
#define TICK_US (200u * EVENTS_MS) /* between two calls of the quiet partition */
#define LIGHT_LOAD 0.05
#define NORMAL_MS (SCENARIO_FAR_MS + 40u) /* a light call may still prefer the other region */

static struct run {
    struct scenario scenario;
    struct client **clients, *quiet;
    unsigned open, open_loaded; /* all calls, and those of the load */
    uint64_t loaded_until_us;   /* when the last call of the load has ended */
    uint64_t succeeded, failed, quiet_failed;
    unsigned faulty, blamed; /* calls that crash nodes, and those that have ended as such */
    unsigned wronged;        /* other calls that have ended as such */
    uint64_t useful;
    double capacity;
    uint64_t longest_us, quiet_longest_us, after_longest_us;
} run;

/* ---- the load ---- */

static bool is_loaded(uint64_t at_us)
{
    return at_us >= BEGIN_US && at_us < END_US;
}

/* After a fault that lasts to the end, only the time with that fault counts. */
static bool is_measured(void)
{
    return events_now_us() >=
               number_max(BEGIN_US, run.scenario.faults[0].from_ms * EVENTS_MS) + SETTLE_US &&
           events_now_us() < END_US;
}

static bool is_paused(void)
{
    return scenario_fault(&run.scenario, FAULT_PAUSED, 0, events_now_us()) != NULL;
}

static void start_call(void *client);

static void end_call(struct client *client, enum qh_err result, uint64_t begun_us)
{
    uint64_t now_us = events_now_us();

    run.open--;
    run.succeeded += result == QH_OK;
    run.failed += result != QH_OK;
    run.wronged += result == QH_ECRASHED;
    run.useful += result == QH_OK && is_measured();
    if (is_loaded(begun_us)) {
        run.open_loaded--;
        run.loaded_until_us = now_us;
        run.longest_us = number_max(run.longest_us, now_us - begun_us);
        if (run.scenario.callers > 0 && is_loaded(now_us)) {
            events_add(now_us, start_call, client);
        }
    } else if (begun_us >= number_max(END_US, run.loaded_until_us) + SETTLE_US &&
               run.open_loaded == 0) {
        run.after_longest_us = number_max(run.after_longest_us, now_us - begun_us);
    }
}

static void start_call(void *client)
{
    run.open++;
    run.open_loaded += is_loaded(events_now_us());
    client_start(client, end_call);
}

/* Calls arrive as a Poisson process, whether earlier ones have ended or not. */
static void offer(void *unused)
{
    const struct scenario *scenario = &run.scenario;
    bool loaded = is_loaded(events_now_us());
    double load = loaded && scenario->callers == 0 ? scenario->load : LIGHT_LOAD;
    double draw = (double)(events_draw(UINT32_MAX) + 1u) / UINT32_MAX;

    if (!(loaded && scenario->callers > 0) && !is_paused()) {
        start_call(run.clients[events_draw(scenario->clients)]);
    }
    if (events_now_us() < LAST_CALL_US) {
        events_add(events_now_us() +
                       (uint64_t)(-log(draw) * SCENARIO_COST_US / scenario->nodes / load),
                   offer, unused);
    }
}

static void end_quiet_call(struct client *client, enum qh_err result, uint64_t begun_us)
{
    (void)client;
    run.open--;
    run.succeeded += result == QH_OK;
    run.useful += result == QH_OK && is_measured();
    run.quiet_failed += result != QH_OK;
    run.quiet_longest_us = number_max(run.quiet_longest_us, events_now_us() - begun_us);
}

static void tick(void *unused)
{
    if (is_measured()) {
        run.capacity += (double)cluster_live_nodes() * TICK_US / SCENARIO_COST_US;
    }
    if (!is_paused()) {
        run.open++;
        client_start(run.quiet, end_quiet_call);
    }
    if (events_now_us() < END_US) {
        events_add(events_now_us() + TICK_US, tick, unused);
    }
}

static void end_faulty_call(struct client *client, enum qh_err result, uint64_t begun_us)
{
    (void)client;
    (void)begun_us;
    run.blamed += result == QH_ECRASHED || (result != QH_OK && run.scenario.bounds.may_expire);
}

static void end_innocent_item(struct client *client, enum qh_err result, uint64_t begun_us)
{
    (void)client;
    (void)begun_us;
    run.succeeded += result == QH_OK;
    run.failed += result != QH_OK;
}

static void start_faulty_call(void *unused)
{
    unsigned every_s = run.scenario.faulty.every_s;
    uint64_t next_us = events_now_us() + (every_s != 0 ? every_s : SCENARIO_FAULTY_S) * EVENTS_S;

    run.faulty++;
    client_start_faulty(run.clients[0], end_faulty_call, end_innocent_item);
    if (is_loaded(next_us)) {
        events_add(next_us, start_faulty_call, unused);
    }
}

static void simulate(void)
{
    const struct scenario *scenario = &run.scenario;
    unsigned regions = (scenario->nodes + 1u) / 2u;

    cluster_begin(scenario);
    run.clients = events_allocate(scenario->clients * sizeof *run.clients);
    for (unsigned i = 0; i < scenario->clients; i++) {
        run.clients[i] = client_new(scenario, scenario->remote ? 1u : i % regions, false);
    }
    run.quiet = client_new(scenario, regions - 1u, true);
    for (unsigned i = 0; i < scenario->callers; i++) {
        events_add(BEGIN_US + events_draw(100u * EVENTS_MS), start_call,
                   run.clients[i % scenario->clients]);
    }
    if (scenario->faulty.made) {
        events_add(BEGIN_US + EVENTS_S + events_draw(EVENTS_S), start_faulty_call, NULL);
    }
    events_add(EVENTS_S, offer, NULL);
    events_add(EVENTS_S, tick, NULL);
    events_run(LAST_CALL_US + SETTLE_US);
}

/* ---- the checks ---- */

static bool all_have_ended(void)
{
    for (unsigned i = 0; i < run.scenario.clients; i++) {
        if (!client_is_idle(run.clients[i])) {
            return false;
        }
    }
    return run.open == 0;
}

/* Returns the first bound that the run has broken, or NULL. */
static const char *find_breach(double useful, double work)
{
    const struct scenario *scenario = &run.scenario;
    const struct bounds *bounds = &scenario->bounds;
    bool sound = scenario->faults[0].kind == FAULT_NONE && !scenario->drawn &&
                 !scenario->faulty.made && scenario->reset_percent == 0 &&
                 scenario->rejecting_ms == 0;
    uint64_t longest_us =
        bounds->longest_ms != 0 ? bounds->longest_ms * EVENTS_MS : TIMEOUT_US + EVENTS_MS;
    const struct {
        bool broken;
        const char *text;
    } checks[] = {
        {!all_have_ended(), "a call or an attempt has not ended"},
        {cluster_totals().crashes > 2u * run.faulty, "a faulty call has crashed a third node"},
        {run.blamed != run.faulty, "a faulty call has ended with another error"},
        {run.wronged > 0, "a sound call was blamed for crashes"},
        {run.failed > 0 && !bounds->may_fail, "calls have failed"},
        {useful < bounds->useful, "the useful rate is too low"},
        {bounds->work > 0.0 && work > bounds->work, "too much was computed in vain"},
        {bounds->checks > 0.0 &&
             (double)cluster_totals().checks > bounds->checks * (double)run.succeeded,
         "too many pings were sent"},
        {run.longest_us > longest_us && scenario->faults[0].kind != FAULT_PAUSED,
         "a call took too long"},
        {run.quiet_failed > 0, "calls of the quiet partition have failed"},
        {sound && run.quiet_longest_us >= SCENARIO_FAR_MS * EVENTS_MS,
         "the quiet partition was slow"},
        {bounds->useful > 0.0 &&
             (run.after_longest_us == 0 || run.after_longest_us > NORMAL_MS * EVENTS_MS),
         "the latency has not returned to normal"},
        {cluster_totals().queue_max * SCENARIO_COST_US > TIMEOUT_US, "a queue is not bounded"},
        {cluster_totals().left_out > 0, "a node of an older generation was asked"},
    };

    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        if (checks[i].broken) {
            return checks[i].text;
        }
    }
    return NULL;
}

static bool passes(const struct scenario *scenario, uint64_t seed, bool verbose)
{
    const char *breach;
    double useful, work;

    run = (struct run){.scenario = *scenario};
    events_begin(seed);
    scenario_vary(&run.scenario);
    simulate();
    useful = (double)run.useful / run.capacity;
    work = (double)cluster_totals().computed / (double)run.succeeded;
    breach = find_breach(useful, work);
    if (verbose || breach != NULL) {
        printf("%-28s %7" PRIu64 " %7" PRIu64 " %6.2f %6.3f %7" PRIu64 " %6" PRIu64 " %6" PRIu64
               "\n",
               scenario->name, run.succeeded, run.failed, useful, work, run.longest_us / EVENTS_MS,
               run.quiet_longest_us / EVENTS_MS, run.after_longest_us / EVENTS_MS);
    }
    if (breach != NULL) {
        printf("FAILED: %s. To repeat it: qh-sim-failover %" PRIu64 " 1 %s\n", breach, seed,
               scenario->name);
    }
    events_end();
    return breach == NULL;
}

int main(int argc, char **argv)
{
    uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    uint64_t seeds = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    unsigned passed = 0, failed = 0;

    printf("%-28s %7s %7s %6s %6s %7s %6s %6s (ms)\n", "scenario", "served", "failed", "useful",
           "work", "longest", "quiet", "after");
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        for (size_t i = 0; i < scenario_count; i++) {
            if (argc > 3 && strcmp(argv[3], scenarios[i].name) != 0) {
                continue;
            }
            if (passes(&scenarios[i], seed, seed == first)) {
                passed++;
            } else {
                failed++;
            }
        }
    }
    printf("%u passed, %u failed\n", passed, failed);
    return passed > 0 && failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
