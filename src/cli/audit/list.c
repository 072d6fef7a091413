/* `quadhsm audit list` */
#include <inttypes.h>

#include "cli/audit/commands.h"
#include "cli/audit/live.h"
#include "cli/audit/resealed.h"
#include "cli/audit/rows.h"

static int show(struct audit_live *live, struct audit_rows *rows)
{
    int status = EXIT_DONE;

    while (status == EXIT_DONE && !live->ended && !rows->unread) {
        const Quadhsm__AuditEvent *event;

        status = audit_live_next(live, &event);
        if (status == EXIT_DONE) {
            status = audit_rows_add(rows, event);
        }
    }
    if (status != EXIT_DONE || rows->unread) {
        return status;
    }
    if (rows->count == 0 && !rows->output->json) {
        output_say(rows->output, "none of the %" PRIu64 " events", live->read_count);
    } else {
        status = audit_rows_end(rows, "\n");
    }
    audit_resealed_notice(rows->output, &live->chains[0].checker, live->filter->since_unix_ms);
    return audit_live_tell_flaws(live) ? (int)output_exit_status(QH_ECORRUPT) : status;
}

int audit_list_run(struct cli *cli)
{
    struct audit_filter filter;
    struct audit_live live;
    struct audit_rows rows;
    int status = audit_filter_read(cli, &filter);

    if (status != EXIT_DONE) {
        return status;
    }
    status = audit_live_open(&live, cli, &filter);
    if (status == EXIT_DONE) {
        audit_rows_init(&rows, &cli->output, "");
        status = show(&live, &rows);
        audit_rows_close(&rows);
    }
    audit_live_close(&live);
    return status;
}
