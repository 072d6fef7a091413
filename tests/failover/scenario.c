/* The table of scenarios. Besides its bounds, each must pass the checks in main.c. */
#include "tests/failover/scenario.h"

#include "tests/failover/events.h"

#define FIRST 0x3u /* the nodes of a region */
#define SECOND 0xcu
#define ALL (FIRST | SECOND)
#define MIDWAY 15000u, SCENARIO_END_S * 1000u
#define THROUGHOUT 0u, SCENARIO_END_S * 1000u
/* A sound line answers within a round trip. 250 ms later a near node is asked, and computes. */
#define BAD_LINE_MS (SCENARIO_FAR_MS + 250u + 20u)

/* clang-format off */
#define ROLLING {FAULT_DEAD, 0x1, 10000, 10100}, {FAULT_DEAD, 0x2, 12500, 12600}, \
                {FAULT_DEAD, 0x4, 15000, 15100}, {FAULT_DEAD, 0x8, 17500, 17600}
#define HOLDS {.useful = 0.9, .work = 1.02}
#define EXPIRES {.may_fail = true, .may_expire = true}
#define SHEDS {.may_fail = true, .useful = 0.9, .work = 1.02}

const struct scenario scenarios[] = {
    {"calm", 4, .clients = 1000, .load = 0.3, .bounds = {.work = 1.001, .longest_ms = 500}},

    /* The waiting work is just under half of the time-out. */
    {"queue-one", 1, .clients = 1, .callers = 1200, .bounds = HOLDS},
    {"queue-pair", 2, .clients = 4, .callers = 2400, .bounds = HOLDS},
    {"queue-quad", 4, .clients = 1000, .callers = 4800, .bounds = HOLDS},
    {"queue-one-process", 4, .clients = 1, .callers = 1000, .bounds = HOLDS},
    {"queue-released-nodes", 4, .released = true, .clients = 4, .callers = 2000, .bounds = HOLDS},

    {"twice-one", 1, .clients = 1000, .load = 2.0, .bounds = SHEDS},
    {"twice-pair", 2, .clients = 4, .load = 2.0, .bounds = SHEDS},
    {"twice-quad", 4, .clients = 1000, .load = 2.0, .bounds = SHEDS},
    {"twice-from-one-region", 4, .clients = 1000, .remote = true, .load = 2.0, .bounds = SHEDS},
    {"twice-with-deadline", 2, .clients = 10, .deadline_ms = 250, .load = 2.0, .bounds = SHEDS},
    {"tenfold-quad", 4, .clients = 1000, .load = 10.0, .bounds = SHEDS},

    {"region-dies", 4, .clients = 1000, .load = 0.7,
     .faults = {{FAULT_DEAD, FIRST, MIDWAY}}, .bounds = SHEDS},
    {"region-freezes", 4, .clients = 1000, .load = 0.7,
     .faults = {{FAULT_FROZEN, FIRST, MIDWAY}}, .bounds = {.may_fail = true, .useful = 0.9}},
    {"one-of-each-dies", 4, .clients = 1000, .load = 0.7,
     .faults = {{FAULT_DEAD, 0x5, MIDWAY}}, .bounds = SHEDS},
    /* Far more calls must move than the budget would allow. */
    {"full-node-freezes", 2, .clients = 1, .callers = 600,
     .faults = {{FAULT_FROZEN, 0x1, MIDWAY}}, .bounds = {.useful = 0.9, .longest_ms = 5000}},
    {"full-node-stalls", 2, .clients = 1, .callers = 600,
     .faults = {{FAULT_STALLED, 0x1, MIDWAY}}, .bounds = {.useful = 0.9, .longest_ms = 5000}},
    {"node-freezes", 4, .clients = 10, .load = 0.05,
     .faults = {{FAULT_FROZEN, 0x5, MIDWAY}}, .bounds = {.longest_ms = 150}},
    {"node-stalls", 4, .clients = 10, .load = 0.05,
     .faults = {{FAULT_STALLED, 0x5, MIDWAY}}, .bounds = {.longest_ms = 500}},
    {"all-are-slow", 2, .clients = 1, .load = 0.4,
     .faults = {{FAULT_SLOW, ALL, MIDWAY}}, .bounds = {.work = 1.2}},

    /* scenario_vary() moves each fault by itself, so nodes that die together share one. */
    {"two-die-together", 4, .clients = 4, .callers = 64,
     .faults = {{FAULT_DEAD, FIRST, MIDWAY}}},
    {"two-die-with-deadline", 4, .clients = 10, .deadline_ms = 250, .load = 0.2,
     .faults = {{FAULT_DEAD, FIRST, MIDWAY}}},
    {"one-freezes-with-deadline", 4, .clients = 2, .deadline_ms = 100, .load = 0.06,
     .faults = {{FAULT_FROZEN, 0x1, MIDWAY}}, .bounds = {.longest_ms = 60}},
    {"two-freeze-with-deadline", 4, .clients = 2, .deadline_ms = 120, .load = 0.06,
     .faults = {{FAULT_FROZEN, FIRST, MIDWAY}}},
    /* The deadline leaves no time for a check, so both silent nodes have the request. */
    {"two-freeze-at-a-distance", 4, .clients = 2, .near_ms = 30, .deadline_ms = 160, .load = 0.06,
     .faults = {{FAULT_FROZEN, FIRST, MIDWAY}}},
    {"rolling-restart", 4, .clients = 4, .callers = 64, .faults = {ROLLING}},
    {"rolling-restart-of-queues", 4, .clients = 4, .callers = 2400, .faults = {ROLLING},
     .bounds = {.may_fail = true}},
    {"firewall-resets", 4, .clients = 10, .load = 0.1, .reset_percent = 20},
    {"firewall-rejects", 2, .clients = 1, .callers = 64, .rejecting_ms = 700,
     .bounds = {.checks = 6.0}},
    {"firewall-rejects-many", 2, .clients = 4, .load = 0.1, .rejecting_ms = 700},

    {"faulty-call", 4, .clients = 1, .load = 0.02, .faulty = {.made = true}},
    {"faulty-shares-connection", 4, .clients = 1, .callers = 16, .faulty = {true, .familiar = true}},
    {"faulty-is-repeated", 4, .clients = 1, .callers = 16,
     .faulty = {true, .familiar = true, .every_s = 4}},
    {"faulty-shares-batch", 4, .clients = 1, .load = 0.02, .faulty = {true, .items = 16}},
    {"faulty-shares-node", 4, .clients = 16, .callers = 16, .faulty = {true, .dying_ms = 5}},
    /* The deadline leaves no time to repeat calls apart at a far node. */
    {"faulty-with-deadline", 4, .clients = 1, .deadline_ms = 250, .load = 0.02,
     .faulty = {true, .dying_ms = 60}, .faults = {{FAULT_DEAD, 0x2, THROUGHOUT}},
     .bounds = EXPIRES},
    /* The far region is due as soon as the first node is silent. */
    {"faulty-with-short-deadline", 4, .clients = 1, .deadline_ms = 100, .load = 0.06,
     .faulty = {true, .dying_ms = 40}, .bounds = EXPIRES},
    {"faulty-with-unequal-pair", 4, .clients = 1, .second_ms = 10, .deadline_ms = 100, .load = 0.02,
     .faulty = {true, .dying_ms = 40}, .bounds = EXPIRES},
    {"faulty-stalls-node", 4, .clients = 1, .deadline_ms = 120, .load = 0.02,
     .faulty = {true, .dying_ms = 130, .stalls = true}, .bounds = EXPIRES},
    {"faulty-stalls-node-briefly", 4, .clients = 1, .deadline_ms = 200, .load = 0.02,
     .faulty = {true, .dying_ms = 60, .stalls = true}, .bounds = EXPIRES},
    {"faulty-outlasts-deadline", 4, .clients = 1, .deadline_ms = 400, .load = 0.02,
     .faulty = {true, .dying_ms = 300}, .bounds = EXPIRES},
    {"faulty-dies-slowly", 4, .clients = 4, .callers = 8, .faulty = {true, .dying_ms = 1500}},

    {"line-flaps", 4, .clients = 10, .remote = true, .load = 0.03,
     .faults = {{FAULT_FLAPPING, ALL, MIDWAY}, {FAULT_LAGGING, SECOND, THROUGHOUT}},
     .bounds = {.longest_ms = BAD_LINE_MS}},
    {"line-loses", 4, .clients = 10, .remote = true, .load = 0.03,
     .faults = {{FAULT_LOSS, ALL, MIDWAY}, {FAULT_ALONE, SECOND, THROUGHOUT}},
     .bounds = {.longest_ms = BAD_LINE_MS}},
    {"line-fails-beside-left-out", 4, .clients = 10, .remote = true, .load = 0.03,
     .faults = {{FAULT_FLAPPING, ALL, 15000, 19000}, {FAULT_LEFT_OUT, SECOND, THROUGHOUT}},
     .bounds = {.may_fail = true}},

    {"no-majority-uses", 4, .clients = 10, .remote = true, .load = 0.05,
     .faults = {{FAULT_FROZEN, FIRST, THROUGHOUT}, {FAULT_ALONE, SECOND, THROUGHOUT}},
     .bounds = {.work = 1.001, .longest_ms = 50}},
    {"no-majority-changes", 4, .clients = 10, .remote = true, .changes = true, .load = 0.05,
     .faults = {{FAULT_FROZEN, FIRST, THROUGHOUT}, {FAULT_ALONE, SECOND, THROUGHOUT}},
     .bounds = {.may_fail = true, .longest_ms = 1000}},

    {"clients-pause", 2, .clients = 4, .callers = 32,
     .faults = {{FAULT_PAUSED, ALL, 10000, 22000}}, .bounds = {.work = 1.001}},
    {"clients-pause-with-deadline", 2, .clients = 4, .deadline_ms = 200, .callers = 8,
     .faults = {{FAULT_PAUSED, ALL, 10000, 10500}}, .bounds = {.work = 1.001}},

    {"drawn", 4, .clients = 20, .remote = true, .load = 0.1, .drawn = true,
     .bounds = {.longest_ms = 2500}},
};
/* clang-format on */

const size_t scenario_count = sizeof scenarios / sizeof scenarios[0];

static struct fault draw_fault(void)
{
    struct fault fault;

    do {
        fault.kind = (enum fault_kind)events_draw(FAULT_KINDS);
    } while (fault.kind == FAULT_LEFT_OUT || fault.kind == FAULT_PAUSED);
    fault.nodes = (unsigned)events_draw(fault.kind <= FAULT_SLOW ? 0x8 : 0x10);
    fault.from_ms = SCENARIO_BEGIN_S * 1000u + (unsigned)events_draw(20000);
    fault.until_ms = fault.from_ms + (unsigned)events_draw(10000);
    return fault;
}

void scenario_vary(struct scenario *scenario)
{
    for (size_t i = 0; i < SCENARIO_FAULTS_MAX; i++) {
        struct fault *fault = &scenario->faults[i];

        if (scenario->drawn) {
            *fault = draw_fault();
        } else if (fault->from_ms != 0) {
            fault->from_ms -= (unsigned)events_draw(1000);
        }
    }
}

const struct fault *scenario_fault(const struct scenario *scenario, enum fault_kind kind,
                                   unsigned node, uint64_t at_us)
{
    for (size_t i = 0; i < SCENARIO_FAULTS_MAX; i++) {
        const struct fault *fault = &scenario->faults[i];

        if (fault->kind == kind && (fault->nodes >> node & 1u) != 0 &&
            at_us >= fault->from_ms * EVENTS_MS && at_us < fault->until_ms * EVENTS_MS) {
            return fault;
        }
    }
    return NULL;
}
