/* Collects and prints the violations that the checks find. */
#include "history/finding.h"

#include <inttypes.h>

#include "base/text.h"

#define US_PER_S 1000000u

static const struct {
    const char *name, *meaning;
} kinds[FINDING_KINDS] = {
    [FINDING_LOST_KEY] = {"lost key", "A key whose creation was acknowledged was not found, and "
                                      "nobody had begun to destroy it."},
    [FINDING_STALE_READ] = {"stale read", "An answer was older than the promised level allows."},
    [FINDING_DESTROYED_KEY] = {"destroyed key used", "A key was found or used after its "
                                                     "destruction counted there."},
    [FINDING_OLD_PIN] = {"old PIN accepted", "A login with an old PIN succeeded after the new one "
                                             "counted there."},
    [FINDING_RIGHT_PIN] = {"right PIN refused", "A PIN was called wrong while no other one was "
                                                "set."},
    [FINDING_TWICE] = {"change made twice",
                       "A change that can be made once was made or acknowledged again."},
    [FINDING_REFUSED_CHANGE] = {"refused change made", "A change was refused and took effect."},
    [FINDING_FROM_NOWHERE] = {"value from nowhere", "An answer has a key or value that no call had "
                                                    "written by then."},
    [FINDING_ORDER] = {"impossible order", "No order of the changes explains all answers."},
    [FINDING_SIGNATURE] = {"wrong signature", "OpenSSL does not accept the signature."},
    [FINDING_PUBLIC_KEY] = {"changed public key",
                            "Two calls have read different public keys of one "
                            "key."},
    [FINDING_NOT_FOUND] = {"false not found",
                           "A client was told that an acknowledged key does not exist."},
    [FINDING_INVALID] = {"false invalid", "A gateway called good data invalid."},
    [FINDING_DENIED] = {"false denial",
                        "A gateway denied the use of a key that nobody had revoked."},
    [FINDING_STUCK] = {"stuck client",
                       "A running client kept failing while a new one at the same place worked."},
};

const char *finding_name(enum finding_kind kind)
{
    return kinds[kind].name;
}

const char *finding_meaning(enum finding_kind kind)
{
    return kinds[kind].meaning;
}

/* Returns NULL if the finding is counted but not stored. */
static struct finding *add(struct findings *findings, enum finding_kind kind, uint32_t key)
{
    struct finding *finding;

    findings->counts[kind]++;
    findings->total++;
    if (findings->count == FINDINGS_MAX) {
        return NULL;
    }
    finding = &findings->list[findings->count++];
    finding->kind = kind;
    finding->key = key;
    return finding;
}

static void prove(struct finding *finding, const struct trace_call *call)
{
    if (finding != NULL && call != NULL) {
        finding->proofs[finding->proof_count++] =
            (struct finding_proof){call->file, call->line, call};
    }
}

void findings_add(struct findings *findings, enum finding_kind kind, uint32_t key,
                  const struct trace_call *first, const struct trace_call *second,
                  const struct trace_call *third)
{
    struct finding *finding = add(findings, kind, key);

    prove(finding, first);
    prove(finding, second != first ? second : NULL);
    prove(finding, third != first && third != second ? third : NULL);
}

void findings_add_line(struct findings *findings, enum finding_kind kind, uint32_t key,
                       uint16_t file, uint32_t line)
{
    struct finding *finding = add(findings, kind, key);

    if (finding != NULL) {
        finding->proofs[finding->proof_count++] = (struct finding_proof){file, line, NULL};
    }
}

static void time_text(uint64_t time_us, char ret_text[32])
{
    (void)text_time(time_us / US_PER_S, "%H:%M:%S", ret_text, 32);
    (void)text_append(ret_text, 32, ".%06" PRIu64, time_us % US_PER_S);
}

void finding_call_text(const struct trace *trace, const struct trace_call *call,
                       char ret_text[FINDING_TEXT_ROOM])
{
    char start[32], end[32];

    time_text(call->start_us, start);
    time_text(call->end_us, end);
    (void)snprintf(ret_text, FINDING_TEXT_ROOM, "%s%s %s%s%s, %s to %s UTC",
                   call->linearizable ? "linearizable " : "",
                   line_operation_name((enum line_operation)call->operation),
                   line_outcome_name((enum line_outcome)call->outcome),
                   call->node != 0 ? " by " : "", call->node != 0 ? trace->nodes[call->node] : "",
                   start, end);
}

void findings_print(const struct findings *findings, const struct trace *trace, FILE *file)
{
    char text[FINDING_TEXT_ROOM], key[TAG_TEXT_ROOM];

    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->list[i];

        (void)fprintf(file, "%s: key %s\n", finding_name(finding->kind),
                      tag_text(trace->keys.list[finding->key], key));
        for (unsigned j = 0; j < finding->proof_count; j++) {
            const struct finding_proof *proof = &finding->proofs[j];

            text[0] = '\0';
            if (proof->call != NULL) {
                finding_call_text(trace, proof->call, text);
            }
            (void)fprintf(file, "  %s:%u%s%s\n", trace->files[proof->file], proof->line,
                          text[0] != '\0' ? ": " : "", text);
        }
    }
    if (findings->total > findings->count) {
        (void)fprintf(file, "and %" PRIu64 " more\n", findings->total - findings->count);
    }
}
