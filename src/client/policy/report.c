/* Collects the errors of the nodes that a call has tried. */
#include "client/policy/report.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"

/* The more an error says about the cluster, the higher its rank. */
static unsigned rank_of(enum qh_err err)
{
    static const enum qh_err order[] = {
        QH_ECONN,   QH_ETIMEOUT,   QH_EUNINITIALIZED, QH_ECANCELED, QH_EPEER,
        QH_ETLS,    QH_EBUSY,      QH_ESTALE,         QH_ECLOCK,    QH_ENOTENROLLED,
        QH_ELOCKED, QH_ENOTLEADER, QH_ENOQUORUM,
    };

    if (err == QH_OK) {
        return 0;
    }
    for (unsigned i = 0; i < sizeof order / sizeof order[0]; i++) {
        if (order[i] == err) {
            return i + 1u;
        }
    }
    return 4u; /* one node's problem ranks above silence, below cluster-wide errors */
}

void report_begin_round(struct report *report)
{
    report->round++;
    report->notes[0] = '\0';
    report->notes_reasons = 0;
    report->cut_at = 0;
    report->omitted = 0;
}

/* Notes that do not fit end after a word, and say how many nodes are missing. */
static void add_note(struct report *report, const char *node, const char *text)
{
    const size_t room = sizeof report->notes;

    if (report->cut_at != 0) {
        (void)snprintf(report->notes + report->cut_at, room - report->cut_at, " ...; %u more",
                       ++report->omitted);
        return;
    }
    if (!text_join(report->notes, room, "; ", "%s: %s", node, text)) {
        report->cut_at = room - sizeof " ...; 4294967295 more";
        while (report->cut_at > room / 2 && report->notes[report->cut_at] != ' ') {
            report->cut_at--;
        }
        memcpy(report->notes + report->cut_at, " ...", sizeof " ...");
    }
}

void report_add(struct report *report, const char *node, enum qh_err err, enum detail_reason reason,
                const char *text)
{
    _Static_assert(DETAIL_REASON_COUNT <= 64, "a bit for each reason");
    report->notes_reasons |= UINT64_C(1) << reason;
    add_note(report, node, text[0] != '\0' ? text : err_message(err));
    if (rank_of(err) >= rank_of(report->worst)) {
        report->worst = err;
        report->worst_round = report->round;
    }
    if (report->worst_round == report->round) {
        (void)snprintf(report->text, sizeof report->text, "%s", report->notes);
        report->text_reasons = report->notes_reasons;
    }
}

void report_add_unknown(struct report *report, const char *node, enum qh_err err, const char *text)
{
    if (report->unknown[0] == '\0' || err == QH_EUNKNOWN) {
        (void)snprintf(report->unknown, sizeof report->unknown, "%s: %s", node,
                       text[0] != '\0' ? text : err_message(err));
    }
}
