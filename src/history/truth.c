/* Finds untrue refusals. See truth.h. */
#include "history/truth.h"

#include "history/stats.h"

/* A PKCS#11 module may answer from its cache for some seconds. */
#define MODULE_CACHE_US 10000000u

/* ---- losses ---- */

static bool writes(const struct trace_call *call)
{
    return line_is_change(call->operation) || call->operation == LINE_ROTATE;
}

static bool overlaps(const struct trace *trace, const struct trace_call *call,
                     const struct fault *fault, uint64_t longer_us)
{
    return call->end_us + 2 * trace->slack_us >= fault->start_us &&
           call->start_us <= fault->end_us + 2 * trace->slack_us + longer_us;
}

/* A change with an unknown outcome may happen at any later time, so also during the fault. */
static bool may_lose(const struct trace *trace, const struct trace_call *call,
                     const struct fault *fault)
{
    return writes(call) && ((call->outcome == LINE_OK && overlaps(trace, call, fault, 0)) ||
                            (call->outcome == LINE_UNKNOWN &&
                             call->start_us <= fault->end_us + 2 * trace->slack_us));
}

void truth_allow_losses(const struct trace *trace, const struct faults *faults,
                        struct trace_call *calls, uint32_t count)
{
    for (size_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->list[i];
        bool doubtful = false;

        if (!faults_lose_changes(fault)) {
            continue;
        }
        for (uint32_t k = 0; k < count && !doubtful; k++) {
            doubtful = may_lose(trace, &calls[k], fault);
        }
        for (uint32_t k = 0; k < count && doubtful; k++) {
            struct trace_call *call = &calls[k];
            bool cached = !writes(call) && trace_through_module(trace, call);

            if (overlaps(trace, call, fault, cached ? MODULE_CACHE_US : 0)) {
                call->outcome = may_lose(trace, call, fault) ? LINE_UNKNOWN : LINE_REFUSED;
            }
        }
    }
}

/* ---- "not found" and "invalid" ---- */

static void check_refusal(const struct known *known, const struct trace_call *call,
                          const struct subject *subject, const struct trace_call *created,
                          struct findings *findings)
{
    const struct trace_call *writer = call->value != TAGS_NONE ? known->writers[call->value] : NULL;
    uint64_t slack_us = 2 * known->trace->slack_us;

    if (subject->destroyed != NULL && subject->destroyed->start_us <= call->end_us + slack_us) {
        return;
    }
    if (call->outcome == LINE_ABSENT && created != NULL &&
        created->end_us + slack_us < call->start_us && trace_through_gateway(known->trace, call)) {
        findings_add(findings, FINDING_NOT_FOUND, call->key, call, created, NULL);
    }
    /* A verification always follows its rotation. Other uses have no data from elsewhere. */
    if (call->outcome == LINE_INVALID &&
        (call->operation != LINE_VERIFY || (writer != NULL && writer->outcome == LINE_OK))) {
        findings_add(findings, FINDING_INVALID, call->key, call, writer, NULL);
    }
}

/* ---- running clients and probes ---- */

/* @probe has succeeded. Look back to its client's probe before, for a call that has failed although
 * both probes found the key. If a fault began or ended meanwhile, they prove nothing. */
static void check_probe(const struct known *known, const struct subject *subject,
                        const struct trace_call *probe, struct findings *findings)
{
    const struct trace_call *first = NULL, *failed = NULL;
    bool worked[LINE_OPERATIONS] = {false};

    for (const struct trace_call *at = probe; first == NULL && at > subject->calls;) {
        at--;
        if (at->client != probe->client) {
            continue;
        }
        if (at->operation == LINE_PROBE) {
            first = at;
        } else if (!stats_has_failed(at)) {
            worked[at->operation] = true;
        } else if (failed == NULL && at->end_us <= probe->start_us &&
                   (at->operation == LINE_READ || at->operation == LINE_SIGN)) {
            failed = at;
        }
    }
    if (first != NULL && first->outcome == LINE_OK && failed != NULL &&
        !worked[failed->operation] && failed->end_us >= first->end_us + TRUTH_PATIENCE_US &&
        !faults_change(known->faults, first->start_us,
                       probe->end_us + 2 * known->trace->slack_us)) {
        findings_add(findings, FINDING_STUCK, probe->key, failed, first, probe);
    }
}

void truth_check(const struct known *known, const struct subject *subject,
                 struct findings *findings)
{
    const struct trace_call *created = NULL;

    for (uint32_t i = 0; i < subject->count; i++) {
        const struct trace_call *call = &subject->calls[i];

        if (call->operation == LINE_CREATE && call->outcome == LINE_OK) {
            created = call;
        } else if (call->operation != LINE_PROBE) {
            check_refusal(known, call, subject, created, findings);
        } else if (call->outcome == LINE_OK) {
            check_probe(known, subject, call, findings);
        }
    }
}
