/* Collects and prints the violations that the checks find, with the calls that prove them.
 * Thread: one. */
#ifndef QH_HISTORY_FINDING_H
#define QH_HISTORY_FINDING_H

#include <stdio.h>

#include "history/trace.h"

#define FINDINGS_MAX 1000u /* findings that are kept; all findings are counted */
#define FINDING_PROOFS_MAX 3u

enum finding_kind {
    FINDING_LOST_KEY,
    FINDING_STALE_READ,
    FINDING_DESTROYED_KEY,
    FINDING_OLD_PIN,
    FINDING_RIGHT_PIN,
    FINDING_TWICE,
    FINDING_REFUSED_CHANGE,
    FINDING_FROM_NOWHERE,
    FINDING_ORDER,
    FINDING_SIGNATURE,
    FINDING_PUBLIC_KEY,
    FINDING_NOT_FOUND,
    FINDING_INVALID,
    FINDING_STUCK,
    FINDING_DENIED,
    FINDING_KINDS
};

/* A line of a history file, and its call if available. */
struct finding_proof {
    uint16_t file;
    uint32_t line;
    const struct trace_call *call; /* may be NULL */
};

struct finding {
    enum finding_kind kind;
    uint32_t key;
    unsigned proof_count;
    struct finding_proof proofs[FINDING_PROOFS_MAX];
};

struct findings {
    uint64_t counts[FINDING_KINDS];
    uint64_t total;
    struct finding list[FINDINGS_MAX];
    unsigned count;
};

/* Add a finding. Each call that is not NULL becomes a proof. */
void findings_add(struct findings *findings, enum finding_kind kind, uint32_t key,
                  const struct trace_call *first, const struct trace_call *second,
                  const struct trace_call *third);
void findings_add_line(struct findings *findings, enum finding_kind kind, uint32_t key,
                       uint16_t file, uint32_t line);

const char *finding_name(enum finding_kind kind);
/* Return a sentence that explains @kind to the user. */
const char *finding_meaning(enum finding_kind kind);
/* The text of a call looks like "create ok by alpha, 12:00:01.123456 to 12:00:01.130000 UTC". */
#define FINDING_TEXT_ROOM 256u
void finding_call_text(const struct trace *trace, const struct trace_call *call,
                       char ret_text[FINDING_TEXT_ROOM]);
void findings_print(const struct findings *findings, const struct trace *trace, FILE *file);

#endif
