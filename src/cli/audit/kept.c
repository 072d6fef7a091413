/* Describes what the retention has left of a trail, and records exports. */
#include "cli/audit/commands.h"

#include <inttypes.h>

#include "cli/audit/resealed.h"
#include "cli/core/ask.h"

static void say_chain(const struct output *output, const char *whose,
                      const struct audit_older_chain *chain)
{
    if (chain->since_event <= 1) {
        output_say(output, "    all of %s: %" PRIu64, whose, chain->count);
    } else {
        output_say(output, "    those of %s from event %" PRIu64 " on: %" PRIu64, whose,
                   chain->since_event, chain->count);
    }
}

void audit_kept_say(const struct output *output, const struct audit_checker *trail)
{
    audit_resealed_say(output, trail);
    if (trail->older.begun) {
        output_say(output,
                   "  the cluster has dropped the events before %" PRIu64 " at its limits, except",
                   trail->first_event);
        say_chain(output, "security officers", &trail->older.so);
        say_chain(output, "partitions' officers", &trail->older.po);
    } else if (trail->first_event > 1 && trail->first_event != trail->reseal_event) {
        output_say(output,
                   "  it lacks all events before %" PRIu64 ", also those of officers: an older "
                   "build has dropped them, or an older command has left them out",
                   trail->first_event);
    }
}

static json_t *chain_json(const struct audit_older_chain *chain)
{
    return json_pack("{s:I, s:I}", "events", (json_int_t)chain->count, "since_event",
                     (json_int_t)chain->since_event);
}

json_t *audit_kept_json(const struct audit_checker *trail)
{
    const struct audit_older *older = &trail->older;

    return older->begun
               ? json_pack("{s:o, s:o}", "so", chain_json(&older->so), "po", chain_json(&older->po))
               : json_null();
}

void audit_kept_exported(struct cli *cli, const struct audit_checker *trail)
{
    Quadhsm__AuditExported exported = {.last_event = trail->events};
    enum qh_err err = cli_try(cli, CLI_OP(audit_exported, &exported), CLI_ANY_RESULT, NULL);

    /* A cluster with older nodes keeps no record of exports, and does not warn either. */
    if (err != QH_OK && err != QH_EUNSUPPORTED) {
        (void)fprintf(cli->output.err,
                      "quadhsm: the file is written, but the cluster has not recorded the export: "
                      "%s; see `quadhsm cluster status`, then export again\n",
                      err_message(err));
    }
}
