/* Decides whether one correct HSM could have given all answers. Keys and PINs do not depend on each
 * other, so each is checked separately. A history is linearizable if the history of each of its
 * objects is linearizable (Herlihy and Wing call this locality). */
#include "history/check.h"

#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "history/known.h"
#include "history/linear.h"

struct state {
    struct check *check;
    const struct trace *trace;
    const struct trace_call **writers; /* by value */
    bool *named;                       /* by value: a linearizable read has returned the value */
    struct linear_call *linear;        /* room for the calls of one subject */
    const struct trace_call **sources; /* the trace's call for each entry of @linear */
    struct known known;
};

static bool may_have_happened(const struct trace_call *call)
{
    return call->outcome == LINE_OK || call->outcome == LINE_UNKNOWN;
}

/* ---- values from nowhere, refused changes, objects that were made twice ---- */

static void check_value(struct state *state, const struct trace_call *call)
{
    const struct trace_call *writer = state->writers[call->value];
    struct findings *findings = &state->check->findings;

    if (writer == NULL) {
        if (trace_has_run(state->trace, state->trace->values.list[call->value])) {
            findings_add(findings, FINDING_FROM_NOWHERE, call->key, call, NULL, NULL);
        }
    } else if (!may_have_happened(writer)) {
        findings_add(findings, FINDING_REFUSED_CHANGE, call->key, call, writer, NULL);
    } else if (writer->key != call->key ||
               writer->start_us > call->end_us + 2 * state->trace->slack_us) {
        findings_add(findings, FINDING_FROM_NOWHERE, call->key, call, writer, NULL);
    }
}

static void check_answers(struct state *state, const struct subject *subject)
{
    for (uint32_t i = 0; i < subject->count; i++) {
        const struct trace_call *call = &subject->calls[i];

        if ((call->operation == LINE_READ || call->operation == LINE_LOGIN) &&
            call->outcome == LINE_OK && call->value != TAGS_NONE) {
            check_value(state, call);
        }
        if (call->operation == LINE_READ && call->count > 1) {
            findings_add(&state->check->findings, FINDING_TWICE, subject->key, call, subject->calls,
                         NULL);
        }
    }
}

/* ---- linearizability ---- */

/* Returns false if the call does not matter for linearizability. */
static bool to_linear(const struct trace *trace, const struct trace_call *call,
                      struct linear_call *ret_call)
{
    static const enum linear_kind kinds[LINE_OPERATIONS] = {[LINE_CREATE] = LINEAR_CREATE,
                                                            [LINE_CHANGE] = LINEAR_CHANGE,
                                                            [LINE_DESTROY] = LINEAR_DESTROY,
                                                            [LINE_SET_PIN] = LINEAR_SET};
    struct linear_call linear = {.value = call->value};

    if (line_is_change(call->operation) && may_have_happened(call)) {
        linear.kind = kinds[call->operation];
    } else if (call->operation == LINE_LOGIN && call->outcome == LINE_WRONG_PIN) {
        linear.kind = LINEAR_IS_NOT; /* counting a wrong PIN is a change, so it is ordered */
    } else if (call->operation == LINE_READ && call->linearizable && call->outcome == LINE_OK &&
               call->value != TAGS_NONE) {
        linear.kind = LINEAR_IS;
    } else if (call->operation == LINE_READ && call->linearizable && call->outcome == LINE_ABSENT) {
        linear.kind = LINEAR_ABSENT;
    } else {
        return false;
    }
    linear.start = call->start_us > trace->slack_us ? call->start_us - trace->slack_us : 0;
    linear.end = call->outcome == LINE_UNKNOWN ? LINEAR_NEVER : call->end_us + trace->slack_us;
    *ret_call = linear;
    return true;
}

/* Return the last successful write that ended before @call began. */
static const struct trace_call *write_before(const struct subject *subject,
                                             const struct trace_call *call)
{
    const struct trace_call *last = NULL;

    for (uint32_t i = 0; i < subject->count; i++) {
        const struct trace_call *at = &subject->calls[i];

        if (at != call && line_is_change(at->operation) && at->outcome == LINE_OK &&
            at->end_us < call->start_us && (last == NULL || at->end_us > last->end_us)) {
            last = at;
        }
    }
    return last;
}

static void add_order(struct state *state, const struct subject *subject,
                      const struct trace_call *call)
{
    const struct trace_call *before = write_before(subject, call);
    const struct trace_call *writer = !line_is_change(call->operation) && call->value != TAGS_NONE
                                          ? state->writers[call->value]
                                          : NULL;
    enum finding_kind kind = FINDING_ORDER;

    if (call->operation == LINE_LOGIN) {
        kind = FINDING_RIGHT_PIN;
    } else if (call->operation == LINE_READ) {
        kind = call->outcome == LINE_ABSENT                          ? FINDING_LOST_KEY
               : before != NULL && before->operation == LINE_DESTROY ? FINDING_DESTROYED_KEY
                                                                     : FINDING_STALE_READ;
    } else if (before != NULL && before->operation == LINE_DESTROY &&
               call->operation == LINE_DESTROY) {
        kind = FINDING_TWICE;
    }
    findings_add(&state->check->findings, kind, subject->key, call, before, writer);
}

static void check_linear(struct state *state, const struct subject *subject)
{
    size_t count = 0, wrong = 0;

    for (uint32_t i = 0; i < subject->count; i++) {
        struct linear_call *call = &state->linear[count];

        if (to_linear(state->trace, &subject->calls[i], call)) {
            state->sources[count++] = &subject->calls[i];
            if (call->kind == LINEAR_IS) {
                state->named[call->value] = true;
            }
        }
    }
    for (size_t i = 0; i < count; i++) {
        struct linear_call *call = &state->linear[i];

        if (call->end == LINEAR_NEVER && call->kind != LINEAR_DESTROY &&
            !state->named[call->value]) {
            call->value = LINEAR_VALUE_UNREAD;
        }
    }
    switch (linear_check(state->linear, count, &wrong)) {
    case LINEAR_CORRECT:
        break;
    case LINEAR_WRONG:
        add_order(state, subject, state->sources[wrong]);
        break;
    case LINEAR_UNDECIDED:
        state->check->undecided++;
    }
}

/* ---- one key or PIN after the other ---- */

/* Does the key belong to a run whose file is missing? No call in these files has created such a
 * key. */
static bool is_foreign(const struct state *state, const struct subject *subject, bool *ret_pin)
{
    *ret_pin = false;
    for (uint32_t i = 0; i < subject->count; i++) {
        const struct trace_call *call = &subject->calls[i];

        *ret_pin = *ret_pin || call->operation == LINE_LOGIN || call->operation == LINE_SET_PIN;
        if (call->operation == LINE_CREATE || *ret_pin) {
            return false;
        }
    }
    return !trace_has_run(state->trace, state->trace->keys.list[subject->key]);
}

static void check_subject(struct state *state, struct subject *subject)
{
    bool pin;

    if (is_foreign(state, subject, &pin)) {
        state->check->foreign++;
        return;
    }
    state->check->keys += !pin;
    state->check->pins += pin;
    for (uint32_t i = 0; i < subject->count && subject->destroyed == NULL; i++) {
        if (subject->calls[i].operation == LINE_DESTROY && may_have_happened(&subject->calls[i])) {
            subject->destroyed = &subject->calls[i];
        }
    }
    check_answers(state, subject);
    check_linear(state, subject);
    known_check(&state->known, subject, &state->check->findings);
    truth_check(&state->known, subject, &state->check->findings);
    if (!pin && state->trace->public_keys[subject->key].differs) {
        const struct trace_public *public_key = &state->trace->public_keys[subject->key];

        findings_add_line(&state->check->findings, FINDING_PUBLIC_KEY, subject->key,
                          public_key->file, public_key->line);
    }
}

/* Collect the calls that have the same key as the call at @begin. */
static struct subject subject_at(const struct trace *trace, uint32_t begin)
{
    struct subject subject = {.key = trace->calls[begin].key, .calls = &trace->calls[begin]};

    while (begin + subject.count < trace->call_count &&
           subject.calls[subject.count].key == subject.key) {
        subject.count++;
    }
    return subject;
}

/* ---- the whole check ---- */

/* After a recovery or a restore, @view gets a copy of the calls. The report counts the originals.
 */
static QH_RESULT allow_losses(struct check *check, struct trace *view)
{
    bool losses = false;

    for (size_t i = 0; i < check->faults->count; i++) {
        losses = losses || faults_lose_changes(&check->faults->list[i]);
    }
    if (!losses || view->call_count == 0) {
        return QH_OK;
    }
    check->calls = malloc(view->call_count * sizeof *check->calls);
    if (check->calls == NULL) {
        return QH_ENOMEM;
    }
    view->calls = memcpy(check->calls, view->calls, view->call_count * sizeof *check->calls);
    for (uint32_t i = 0, count; i < view->call_count; i += count) {
        count = subject_at(view, i).count;
        if (view->calls[i].key != TAGS_NONE) {
            truth_allow_losses(view, check->faults, &view->calls[i], count);
        }
    }
    return QH_OK;
}

static QH_RESULT open_state(struct state *state)
{
    const struct trace *trace = state->trace;
    uint32_t largest = 0;

    state->writers = calloc((size_t)trace->values.count + 1, sizeof *state->writers);
    state->named = calloc((size_t)trace->values.count + 1, sizeof *state->named);
    if (state->writers == NULL || state->named == NULL) {
        return QH_ENOMEM;
    }
    for (uint32_t i = 0; i < trace->call_count; i++) {
        if (line_is_write(trace->calls[i].operation) && trace->calls[i].value != TAGS_NONE) {
            state->writers[trace->calls[i].value] = &trace->calls[i];
        }
    }
    for (uint32_t i = 0, count; i < trace->call_count; i += count) {
        count = subject_at(trace, i).count;
        if (count > largest && trace->calls[i].key != TAGS_NONE) {
            largest = count;
        }
    }
    state->linear = malloc(((size_t)largest + 1) * sizeof *state->linear);
    state->sources = malloc(((size_t)largest + 1) * sizeof *state->sources);
    if (state->linear == NULL || state->sources == NULL) {
        return QH_ENOMEM;
    }
    state->known = (struct known){.trace = trace,
                                  .faults = state->check->faults,
                                  .writers = state->writers,
                                  .limit_us = state->check->limit_us};
    return known_open(&state->known, largest);
}

static void close_state(struct state *state)
{
    known_close(&state->known);
    free(state->writers);
    free(state->named);
    free(state->linear);
    free(state->sources);
}

QH_RESULT check_run(struct check *check)
{
    struct trace view = *check->trace;
    SCOPED(close_state) struct state state = {.check = check, .trace = &view};
    struct subject subject;

    if (allow_losses(check, &view) != QH_OK || open_state(&state) != QH_OK) {
        return QH_ENOMEM;
    }
    for (uint32_t i = 0; i < view.call_count; i += subject.count) {
        subject = subject_at(&view, i);
        if (subject.key != TAGS_NONE) {
            check_subject(&state, &subject);
        }
    }
    if (signatures_check(check->trace, &check->findings, &check->signatures) != QH_OK) {
        return QH_ENOMEM;
    }
    check->verdict = check->findings.total > 0                                ? CHECK_WRONG
                     : check->undecided > 0 || check->keys + check->pins == 0 ? CHECK_UNDECIDED
                                                                              : CHECK_CORRECT;
    return QH_OK;
}

void check_close(struct check *check)
{
    free(check->calls);
    check->calls = NULL;
}
