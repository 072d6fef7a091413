/* Describes the reseal with which a trail begins. See resealed.h. */
#include "cli/audit/resealed.h"

#include <inttypes.h>

void audit_resealed_say(const struct output *output, const struct audit_checker *trail)
{
    const struct trail_event_reseal *reseal = &trail->reseal;
    char time[OUTPUT_TIME_ROOM], key[2 * AUDIT_PUBLIC_SIZE + 1], hash[2 * AUDIT_LINK_SIZE + 1];

    if (trail->reseal_event == 0) {
        return;
    }
    cli_hex(reseal->old_key, sizeof reseal->old_key, key, sizeof key);
    cli_hex(reseal->last_hash, sizeof reseal->last_hash, hash, sizeof hash);
    output_say(output,
               "  event %" PRIu64 ": the master key was replaced %s at %s UTC, and the trail began "
               "anew with another audit key",
               trail->reseal_event, reseal->stolen ? "after a theft" : "by plan",
               output_time(trail->reseal_unix_ms / 1000, TIME_SECOND, time));
    output_say(output,
               "    earlier events are only in earlier exports; check the last one with "
               "--public-key %s%s%s",
               key, reseal->last_event > 0 ? " --last-hash " : "",
               reseal->last_event > 0 ? hash : "");
    if (reseal->stolen) {
        output_say(output, "    the thief can sign with that key: rely only on exports and "
                           "receipts that were stored out of the thief's reach before the theft");
    }
}

json_t *audit_resealed_json(const struct audit_checker *trail)
{
    const struct trail_event_reseal *reseal = &trail->reseal;

    if (trail->reseal_event == 0) {
        return json_null();
    }
    return json_pack("{s:I, s:I, s:b, s:I, s:o, s:I, s:o}", "event",
                     (json_int_t)trail->reseal_event, "unix_ms", (json_int_t)trail->reseal_unix_ms,
                     "stolen", reseal->stolen, "grace_s", (json_int_t)reseal->grace_s,
                     "old_audit_key", cli_json_hex(reseal->old_key, sizeof reseal->old_key),
                     "last_event", (json_int_t)reseal->last_event, "last_hash",
                     cli_json_hex(reseal->last_hash, sizeof reseal->last_hash));
}

void audit_resealed_notice(const struct output *output, const struct audit_checker *trail,
                           uint64_t since_unix_ms)
{
    char time[OUTPUT_TIME_ROOM];

    if (trail->reseal_event > 0 && since_unix_ms < trail->reseal_unix_ms) {
        output_aside(
            output, "quadhsm: ",
            "the trail began anew with the reseal of %s: for earlier events and uses, run `quadhsm "
            "audit verify FILE --public-key AUDITKEY` with a filter on an earlier export",
            output_time(trail->reseal_unix_ms / 1000, TIME_MINUTE, time));
    }
}
