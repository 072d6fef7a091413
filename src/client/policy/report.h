/* Combines the errors of all nodes that failed a call. A report keeps the most informative error,
 * and a text that names the nodes of the same round. Pure functions. */
#ifndef QH_CLIENT_POLICY_REPORT_H
#define QH_CLIENT_POLICY_REPORT_H

#include <stddef.h>

#include "base/err.h"
#include "wire/detail.h"

#define REPORT_TEXT_ROOM 384u

struct report {
    enum qh_err worst; /* QH_OK: no node has failed */
    unsigned worst_round;
    char text[REPORT_TEXT_ROOM];          /* of the round of @worst */
    unsigned round;                       /* from 0 */
    char notes[REPORT_TEXT_ROOM];         /* of this round: "alpha: refused; beta: ..." */
    size_t cut_at;                        /* where @notes were cut; 0: they are whole */
    unsigned omitted;                     /* the nodes that failed after the cut */
    uint64_t text_reasons, notes_reasons; /* of the errors in them: bits 1 << enum detail_reason */
    /* The note of an attempt that may have been carried out, or "". Later refusals say nothing
     * about that attempt, so this note outlasts its round. */
    char unknown[REPORT_TEXT_ROOM];
};

/* Begin another round of all nodes. A report that is all zeros is in its first round. */
void report_begin_round(struct report *report);

/* Note that @node has failed with @err. If @text is empty, the error's message is used. */
void report_add(struct report *report, const char *node, enum qh_err err, enum detail_reason reason,
                const char *text);

/* Note that @node has got the request, and has given no result. The report keeps the first such
 * note, unless a node itself answers QH_EUNKNOWN and so tells the cause. */
void report_add_unknown(struct report *report, const char *node, enum qh_err err, const char *text);

#endif
