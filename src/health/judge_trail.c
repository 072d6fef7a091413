/* Finds an audit trail that is about to drop events which no export has, or to stop changes. */
#include <inttypes.h>

#include "health/judge.h"

/* An event leaves the trail only after as many newer events as its limit says. */
static void judge_export(const struct judge *judge)
{
    const struct facts_trail *trail = &judge->facts->trail;
    struct finding *finding;

    if (trail->lost > 0) {
        finding = findings_add(judge->findings, FINDING_AUDIT, FINDING_WARNING, FINDING_NO_NODE,
                               "events that were never exported have left the audit trail: %" PRIu64
                               "; only those of officers are kept",
                               trail->lost);
        findings_brief(finding, "unexported events were dropped");
    } else if (100u * trail->unexported >=
               judge->limits->full_percent.warning * trail->events_max) {
        finding = findings_add(judge->findings, FINDING_AUDIT, FINDING_WARNING, FINDING_NO_NODE,
                               "%" PRIu64 " events of the audit trail were never exported, and it "
                               "drops the oldest ones above %" PRIu64,
                               trail->unexported, trail->events_max);
        findings_brief(finding, "the audit trail needs an export");
    } else {
        return;
    }
    findings_advise(finding, "run `quadhsm audit export FILE`; to keep more events, run `quadhsm "
                             "cluster limits --audit-events N`");
}

static void judge_held(const struct judge *judge)
{
    const struct facts_trail *trail = &judge->facts->trail;
    bool full = trail->so_events >= trail->officer_events_max;
    enum finding_level level = full
                                   ? FINDING_CRITICAL
                                   : judge_high(100u * trail->so_events / trail->officer_events_max,
                                                judge->limits->full_percent);

    if (trail->held && level != FINDING_OK) {
        findings_advise(
            findings_add(judge->findings, FINDING_AUDIT, level, FINDING_NO_NODE,
                         "the audit trail has %" PRIu64 " of %" PRIu64
                         " older events of security officers, %s their changes without an "
                         "approval are refused",
                         trail->so_events, trail->officer_events_max,
                         full ? "so" : "and at the limit"),
            "see who caused them with `quadhsm audit list --role so`, then raise the limit with "
            "`quadhsm cluster limits --audit-officer-events N`");
    }
}

void judge_trail(const struct judge *judge)
{
    if (judge->facts->trail.events_max > 0 && judge->facts->trail.officer_events_max > 0) {
        judge_export(judge);
        judge_held(judge);
    }
}
