/* Finds answers that are staler than the cluster promises. See known.h. */
#include "history/known.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/number.h"
#include "history/stats.h"

/* The calls that prove what a scope has seen. Each pointer may be NULL. */
struct known_seen {
    const struct trace_call *newest;  /* the write that began last */
    const struct trace_call *present; /* a call that shows that the key existed */
    const struct trace_call *gone;    /* a call that shows that the key was destroyed */
    uint64_t since_us;                /* the earliest end of a call that the scope has seen */
};

struct known_state {
    uint32_t generation; /* @seen is valid only if this is the current sweep's generation */
    struct known_seen seen;
};

/* A time in which a handle of the library may take older data than it has seen. */
struct known_fallback {
    uint32_t handle; /* see handle_of() */
    uint64_t from_us, to_us;
};

/* SCOPE_CACHE is SCOPE_LIMIT for the reads of a module, which get KNOWN_CACHE_US more. */
enum scope { SCOPE_CLIENT, SCOPE_NODE, SCOPE_LIMIT, SCOPE_CACHE };

struct sweep {
    struct known *known;
    const struct subject *subject;
    enum scope scope;
    struct findings *findings;
};

static bool is_through_gateway(const struct trace *trace, const struct trace_call *call)
{
    return trace_through(trace, call) >= LINE_KMIP;
}

/* All connections to a gateway share its handle, and a history does not name the gateway. */
static uint32_t handle_of(const struct trace *trace, const struct trace_call *call)
{
    return is_through_gateway(trace, call) ? UINT32_MAX : call->client;
}

static QH_RESULT add_fallback(struct known *known, struct known_fallback fallback)
{
    for (size_t i = 0; i < known->fallback_count; i++) {
        struct known_fallback *same = &known->fallbacks[i];

        if (same->handle == fallback.handle && same->to_us == fallback.to_us) {
            same->from_us = number_min(same->from_us, fallback.from_us);
            return QH_OK;
        }
    }
    if (!ARRAY_GROW(known->fallbacks, known->fallback_count)) {
        return QH_ENOMEM;
    }
    known->fallbacks[known->fallback_count++] = fallback;
    return QH_OK;
}

/* A handle takes older data after one of its calls has waited in vain for the revision that the
 * handle has seen. Its later calls do not wait again until a node has caught up. See
 * patience_end_ms() in client/policy/failover_freshness.c, and doc/consistency.md. */
static QH_RESULT find_fallbacks(struct known *known)
{
    for (uint32_t i = 0; i < known->trace->call_count; i++) {
        const struct trace_call *call = &known->trace->calls[i];
        uint64_t waited_us = call->start_us + KNOWN_WAIT_US;

        for (size_t k = 0; call->end_us >= waited_us && k < known->faults->count; k++) {
            const struct fault *fault = &known->faults->list[k];
            struct known_fallback fallback = {handle_of(known->trace, call), waited_us,
                                              fault->end_us + KNOWN_CATCH_UP_US};

            if (call->end_us >= fault->start_us && call->start_us <= fault->end_us &&
                add_fallback(known, fallback) != QH_OK) {
                return QH_ENOMEM;
            }
        }
    }
    return QH_OK;
}

static bool may_go_back(const struct known *known, const struct trace_call *call)
{
    uint32_t handle = handle_of(known->trace, call);

    for (size_t i = 0; i < known->fallback_count; i++) {
        const struct known_fallback *fallback = &known->fallbacks[i];

        if (fallback->handle == handle && call->end_us >= fallback->from_us &&
            call->start_us <= fallback->to_us) {
            return true;
        }
    }
    return false;
}

QH_RESULT known_open(struct known *known, uint32_t subject_room)
{
    size_t states = (size_t)number_max(known->trace->clients.count, known->trace->node_count);

    known->states = calloc(states + 1, sizeof *known->states);
    known->seen = malloc(((size_t)subject_room + 1) * sizeof *known->seen);
    known->ends = malloc(((size_t)subject_room + 1) * sizeof *known->ends);
    if (known->states == NULL || known->seen == NULL || known->ends == NULL) {
        return QH_ENOMEM;
    }
    return find_fallbacks(known);
}

void known_close(struct known *known)
{
    free(known->states);
    free(known->seen);
    free(known->ends);
    free(known->fallbacks);
    *known = (struct known){0};
}

/* ---- what answers show ---- */

static bool is_ok(const struct trace_call *call, enum line_operation operation)
{
    return call->operation == operation && call->outcome == LINE_OK;
}

static bool shows_value(const struct trace_call *call)
{
    return (is_ok(call, LINE_READ) || is_ok(call, LINE_LOGIN)) && call->value != TAGS_NONE;
}

static const struct trace_call *writer_of(const struct known *known, const struct trace_call *call)
{
    return call->value != TAGS_NONE ? known->writers[call->value] : NULL;
}

/* Was @first certainly over before @second began? */
static bool is_before(const struct known *known, const struct trace_call *first,
                      const struct trace_call *second)
{
    return first->outcome == LINE_OK &&
           first->end_us + 2 * known->trace->slack_us < second->start_us;
}

/* ---- what each scope knows ---- */

/* Returns NULL if the scope is a node and the call's node is unknown. */
static struct known_state *state_of(const struct sweep *sweep, const struct trace_call *call)
{
    struct known *known = sweep->known;
    struct known_state *state = NULL;

    if (sweep->scope == SCOPE_CLIENT) {
        state = &known->states[call->client];
    } else if (sweep->scope >= SCOPE_LIMIT) {
        state = &known->states[0];
    } else if (call->node != 0) {
        state = &known->states[call->node];
    }
    if (state != NULL && state->generation != known->generation) {
        *state = (struct known_state){.generation = known->generation,
                                      .seen = {.since_us = TRACE_NEVER}};
    }
    return state;
}

static void learn(const struct sweep *sweep, const struct trace_call *call,
                  const struct known_seen *before, struct known_seen *seen)
{
    const struct trace_call *written = NULL;

    if (line_is_change(call->operation) && call->outcome == LINE_OK) {
        written = call;
    } else if (shows_value(call)) {
        written = writer_of(sweep->known, call);
    }
    if (written != NULL && (seen->newest == NULL || seen->newest->start_us < written->start_us)) {
        seen->newest = written;
    }
    if (is_ok(call, LINE_DESTROY)) {
        seen->gone = call;
    } else if (call->outcome == LINE_OK && seen->present == NULL) {
        seen->present = call;
    } else if (call->outcome == LINE_ABSENT && before->present != NULL && seen->gone == NULL &&
               sweep->scope < SCOPE_LIMIT) {
        seen->gone = call; /* the key existed before, so it was destroyed */
    }
    seen->since_us = number_min(seen->since_us, call->end_us);
}

/* ---- the judgement ---- */

static void judge_value(const struct sweep *sweep, const struct trace_call *call,
                        const struct known_seen *seen)
{
    const struct trace_call *writer = writer_of(sweep->known, call);
    bool login = call->operation == LINE_LOGIN;

    if (seen->gone != NULL) {
        findings_add(sweep->findings, FINDING_DESTROYED_KEY, call->key, call, seen->gone, NULL);
    } else if (writer != NULL && seen->newest != NULL &&
               is_before(sweep->known, writer, seen->newest)) {
        findings_add(sweep->findings, login ? FINDING_OLD_PIN : FINDING_STALE_READ, call->key, call,
                     seen->newest, writer);
    }
}

static void judge(const struct sweep *sweep, const struct trace_call *call,
                  const struct known_seen *seen)
{
    const struct trace_call *destroyed = sweep->subject->destroyed;
    uint64_t slack_us = 2 * sweep->known->trace->slack_us;
    bool cached =
        call->operation == LINE_READ && trace_through(sweep->known->trace, call) == LINE_PKCS11;

    if (sweep->scope == (cached ? SCOPE_LIMIT : SCOPE_CACHE)) {
        return;
    }
    if (shows_value(call)) {
        judge_value(sweep, call, seen);
    } else if (is_ok(call, LINE_SIGN) && sweep->scope != SCOPE_CLIENT && seen->gone != NULL) {
        /* The client's scope is exempt, because keys must stay usable at nodes that are behind.
         * A use demands only the revision of its key and login (failover_freshness.c), and
         * doc/guarantees.md limits the age of a node's records only by max_staleness. */
        findings_add(sweep->findings, FINDING_DESTROYED_KEY, call->key, call, seen->gone, NULL);
    } else if (call->outcome == LINE_ABSENT && seen->present != NULL &&
               (destroyed == NULL || destroyed->start_us > call->end_us + slack_us)) {
        findings_add(sweep->findings, FINDING_LOST_KEY, call->key, call, seen->present, NULL);
    }
}

/* ---- all calls of a subject in the order of their times ---- */

/* A call must reflect an earlier call only if it began more than this delay after the earlier call
 * ended. */
static uint64_t delay_us(const struct sweep *sweep)
{
    uint64_t slack_us = 2 * sweep->known->trace->slack_us;

    return sweep->scope == SCOPE_CLIENT  ? 0
           : sweep->scope == SCOPE_LIMIT ? slack_us + sweep->known->limit_us
           : sweep->scope == SCOPE_CACHE ? slack_us + sweep->known->limit_us + KNOWN_CACHE_US
                                         : slack_us;
}

static void note_start(const struct sweep *sweep, uint32_t index)
{
    const struct known_state *state = state_of(sweep, &sweep->subject->calls[index]);

    sweep->known->seen[index] =
        state != NULL ? state->seen : (struct known_seen){.since_us = TRACE_NEVER};
}

static void note_end(const struct sweep *sweep, uint32_t index)
{
    const struct trace_call *call = &sweep->subject->calls[index];
    const struct known_seen *before = &sweep->known->seen[index];
    const struct trace *trace = sweep->known->trace;
    struct known_state *state = state_of(sweep, call);

    if (state == NULL || call->operation == LINE_PROBE) {
        return;
    }
    if ((sweep->scope == SCOPE_CLIENT && may_go_back(sweep->known, call)) ||
        (sweep->scope == SCOPE_NODE && before->since_us != TRACE_NEVER &&
         faults_reset(sweep->known->faults, trace->nodes[call->node], before->since_us,
                      call->end_us))) {
        state->seen = (struct known_seen){.since_us = TRACE_NEVER};
        return;
    }
    judge(sweep, call, before);
    learn(sweep, call, before, &state->seen);
}

static void run(const struct sweep *sweep)
{
    const struct subject *subject = sweep->subject;
    uint64_t later_us = delay_us(sweep);
    uint32_t started = 0;

    sweep->known->generation++;
    for (uint32_t i = 0; i < subject->count; i++) {
        uint32_t ended = sweep->known->ends[i];

        while (started < subject->count &&
               subject->calls[started].start_us <= subject->calls[ended].end_us + later_us) {
            note_start(sweep, started++);
        }
        note_end(sweep, ended);
    }
}

static int compare_ends(const void *left, const void *right, void *data)
{
    const struct trace_call *calls = data;
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

    return calls[a].end_us != calls[b].end_us ? (calls[a].end_us < calls[b].end_us ? -1 : 1)
                                              : (a > b) - (a < b);
}

void known_check(struct known *known, const struct subject *subject, struct findings *findings)
{
    struct sweep sweep = {.known = known, .subject = subject, .findings = findings};

    for (uint32_t i = 0; i < subject->count; i++) {
        known->ends[i] = i;
    }
    qsort_r(known->ends, subject->count, sizeof *known->ends, compare_ends,
            (void *)(uintptr_t)subject->calls);
    sweep.scope = SCOPE_CLIENT;
    run(&sweep);
    sweep.scope = SCOPE_NODE;
    run(&sweep);
    if (known->limit_us != TRACE_NEVER) {
        sweep.scope = SCOPE_LIMIT;
        run(&sweep);
        sweep.scope = SCOPE_CACHE;
        run(&sweep);
    }
}

/* ---- losses ---- */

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
    return line_is_write(call->operation) &&
           ((call->outcome == LINE_OK && overlaps(trace, call, fault, 0)) ||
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
            bool cached =
                !line_is_write(call->operation) && trace_through(trace, call) == LINE_PKCS11;

            if (overlaps(trace, call, fault, cached ? KNOWN_CACHE_US : 0)) {
                call->outcome = may_lose(trace, call, fault) ? LINE_UNKNOWN : LINE_REFUSED;
            }
        }
    }
}

/* ---- "not found" and "invalid" ---- */

/* A node confirms an absence with a majority (node/confirmation.h). If none answers in time, a
 * gateway asks for a retry, but the library and the module pass the absence on, because programs
 * must start. The node has then waited in vain, or a fault has cut it off. */
static bool may_be_unconfirmed(const struct known *known, const struct trace_call *call)
{
    if (is_through_gateway(known->trace, call)) {
        return false;
    }
    for (size_t i = 0; i < known->faults->count; i++) {
        if (overlaps(known->trace, call, &known->faults->list[i], KNOWN_CATCH_UP_US)) {
            return true;
        }
    }
    return call->end_us >= call->start_us + TRUTH_CONFIRM_US;
}

/* KMIP denies Encrypt with a revoked key, and only a destroy call revokes. The outcome of that call
 * does not matter, because it is the outcome of the Destroy that follows the Revoke. */
static bool may_be_revoked(const struct subject *subject, uint64_t time_us)
{
    for (uint32_t i = 0; i < subject->count && subject->calls[i].start_us <= time_us; i++) {
        if (subject->calls[i].operation == LINE_DESTROY) {
            return true;
        }
    }
    return false;
}

static void check_refusal(const struct known *known, const struct trace_call *call,
                          const struct subject *subject, const struct trace_call *created,
                          struct findings *findings)
{
    const struct trace_call *writer = writer_of(known, call);
    uint64_t slack_us = 2 * known->trace->slack_us;

    if (subject->destroyed != NULL && subject->destroyed->start_us <= call->end_us + slack_us) {
        return;
    }
    if (call->outcome == LINE_ABSENT && created != NULL &&
        created->end_us + slack_us < call->start_us && !may_be_unconfirmed(known, call)) {
        findings_add(findings, FINDING_NOT_FOUND, call->key, call, created, NULL);
    }
    if (call->outcome == LINE_OK && call->denied &&
        !may_be_revoked(subject, call->end_us + slack_us)) {
        findings_add(findings, FINDING_DENIED, call->key, call, created, NULL);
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
