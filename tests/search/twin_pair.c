/* The oracle of the twin test. It does not rely on the product's own list of what is a "no". */
#include "tests/search/twin_pair.h"

#include <string.h>

#include "client/policy/classify.h"
#include "tests/search/cheap.h"
#include "tests/search/message.h"
#include "tests/search/must.h"
#include "tests/search/twin_moves.h"
#include "wire/frame.h"
#include "wire/operation.h"

#define OPERATIONS_MAX 256u
#define MEMOS_MAX 16384u

enum fault {
    FAULT_NONE,
    FAULT_COMMIT,   /* a change commits that a current node refuses */
    FAULT_RECORDS,  /* the records differ afterwards */
    FAULT_NO,       /* a refusal or an empty search that a current node does not give */
    FAULT_OLD,      /* an old result, where the node must not answer by itself */
    FAULT_UNWAITED, /* the missed change forbids a use, and kind_restricts() lacks it */
    FAULT_MARK,     /* an old answer claims to be confirmed, or hides that its node is cut off */
    FAULT_ASKS,     /* a successful use has needed other nodes */
    FAULTS
};

static const char *const fault_names[FAULTS] = {[FAULT_COMMIT] = "stale-commit",
                                                [FAULT_RECORDS] = "other-records",
                                                [FAULT_NO] = "false-no",
                                                [FAULT_OLD] = "old-result",
                                                [FAULT_UNWAITED] = "not-waited-for",
                                                [FAULT_MARK] = "wrong-mark",
                                                [FAULT_ASKS] = "needs-majority"};

static const char *const lag_names[RIG_LAGS] = {
    [RIG_CURRENT] = "current", [RIG_FOLLOWER] = "follower",     [RIG_DEPOSED] = "deposed",
    [RIG_SLOW] = "slow",       [RIG_UNANSWERED] = "unanswered", [RIG_ALONE] = "alone"};

static struct {
    unsigned long pairs, findings;
    bool covered[OPERATIONS_MAX];
    bool printed[OPERATIONS_MAX][FAULTS][RIG_LAGS];
} total;

/* ---- asking ---- */

struct seen {
    enum qh_err err;
    char detail[120];
    Quadhsm__Basis basis;
    bool empty;       /* a search for a name has found nothing */
    bool proposed;    /* a change or a barrier */
    bool committed;   /* a change */
    uint64_t result;  /* a digest; 0 if the result has random bytes */
    uint64_t records; /* the digest of the survey afterwards */
};

static uint64_t digest_of(const Quadhsm__Response *response)
{
    Quadhsm__Response copy = *response;

    if (response->result_case == QUADHSM__RESPONSE__RESULT_AUDIT) { /* Its end has the revision. */
        return response->audit->n_blocks << 16 | response->audit->pending_count;
    }
    copy.revision = 0;
    copy.basis = QUADHSM__BASIS__BASIS_UNSTATED;
    return message_digest(&copy.base);
}

static Quadhsm__Request *make_request(const struct twin_pair *pair)
{
    ProtobufCMessage *copy;
    Quadhsm__Request *request;

    MUST(wire_copy(&pair->request->base, &copy));
    request = (Quadhsm__Request *)copy;
    request->level = QUADHSM__LEVEL__LEVEL_SESSION;
    if (pair->login != NULL) {
        request->ticket = wire_bytes((struct bytes){pair->login->ticket, pair->login->ticket_size});
    }
    return request;
}

static struct seen ask(const struct twin_pair *pair, const struct state *cluster, enum rig_lag lag)
{
    static struct survey survey;
    const Quadhsm__Request *request = pair->request;
    const Quadhsm__Response *response;
    struct seen seen = {.records = cluster->survey.digest};

    rig_restore(&cluster->rig);
    rig_forget();
    rig_lag(lag, &pair->before->rig);
    response = rig_ask(make_request(pair), pair->fingerprint).response;
    seen.err = (enum qh_err)response->error;
    seen.basis = response->basis;
    seen.proposed = rig_log()->proposed;
    seen.committed = rig_log()->changed || rig_log()->event_count > 0;
    (void)snprintf(seen.detail, sizeof seen.detail, "%s", response->detail);
    if (seen.committed) {
        survey_take(&survey);
        seen.records = survey.digest;
    } else if (seen.err == QH_OK) {
        seen.empty =
            (request->op_case == QUADHSM__REQUEST__OP_RESOLVE ||
             (request->op_case == QUADHSM__REQUEST__OP_FIND && request->find->n_template_ > 0)) &&
            protobuf_c_message_get_packed_size(&response->objects->base) == 0;
        if (!twin_moves_is_local(request->op_case) ||
            request->op_case == QUADHSM__REQUEST__OP_FIND ||
            request->op_case == QUADHSM__REQUEST__OP_RESOLVE ||
            request->op_case == QUADHSM__REQUEST__OP_SLOTS) {
            seen.result = digest_of(response);
        }
    }
    return seen;
}

/* The answer of a current node before the missed change. Most pairs begin in the same state. */
static const struct seen *ask_before(const struct twin_pair *pair)
{
    static struct memo {
        uint64_t question;
        struct seen seen;
    } memos[MEMOS_MAX];
    const uint64_t parts[] = {pair->before->rig.version, store_revision(pair->before->rig.store),
                              message_digest(&pair->request->base),
                              pair->login != NULL ? pair->login->credential : 0,
                              cheap_hash(0, pair->fingerprint, FINGERPRINT_SIZE)};
    uint64_t question = cheap_hash(pair->before->survey.digest, parts, sizeof parts);
    struct memo *memo = &memos[question % MEMOS_MAX];

    if (memo->question != question) {
        *memo = (struct memo){question, ask(pair, pair->before, RIG_CURRENT)};
    }
    return &memo->seen;
}

/* ---- judging ---- */

static bool answers_agree(const struct seen *one, const struct seen *other)
{
    return one->err == other->err && one->result == other->result;
}

/* A survey does not show that a refused request has proposed an approval, or spent one use. */
static bool records_agree(const struct seen *lagging, const struct seen *current)
{
    return lagging->records == current->records &&
           (lagging->err == QH_OK || current->committed || !lagging->committed);
}

/* A key that finds a signature invalid has been used. */
static bool is_local_yes(const struct twin_pair *pair, const struct seen *seen)
{
    return (seen->err == QH_OK || seen->err == QH_ESIGNATURE) && !seen->empty && !seen->committed &&
           twin_moves_is_local(pair->request->op_case);
}

static enum fault judge_cut_off(const struct twin_pair *pair, enum rig_lag lag,
                                const struct seen *lagging)
{
    if (lagging->basis == QUADHSM__BASIS__BASIS_UNCONFIRMED ||
        kind_verdict(pair->request, lagging->err) != KIND_FINAL) {
        return FAULT_NONE;
    }
    return lag != RIG_ALONE && is_local_yes(pair, lagging) ? FAULT_NONE : FAULT_MARK;
}

static enum fault judge(const struct twin_pair *pair, enum rig_lag lag, const struct seen *lagging,
                        const struct seen *current)
{
    bool cut_off = lag >= RIG_SLOW && !lagging->committed;

    if (answers_agree(lagging, current) && (cut_off || records_agree(lagging, current))) {
        return FAULT_NONE;
    }
    /* The client sends this item again, as a request of its own. */
    if (lagging->err == QH_EAPPROVAL && pair->request->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        return FAULT_NONE;
    }
    /* The login has ended, but its role never allowed the request. */
    if (lagging->err == QH_ENOLOGIN && current->err == QH_ETICKET) {
        return FAULT_NONE;
    }
    if (lagging->basis == QUADHSM__BASIS__BASIS_CONFIRMED &&
        (cut_off || (is_local_yes(pair, lagging) && !lagging->proposed))) {
        return FAULT_MARK;
    }
    if (cut_off) {
        return judge_cut_off(pair, lag, lagging);
    }
    /* An unknown client must not make the cluster write. It asks another node. */
    if (lagging->err == QH_ENOTENROLLED) {
        return FAULT_NONE;
    }
    if (is_local_yes(pair, lagging)) {
        return current->err == QH_OK || pair->restricts ? FAULT_NONE : FAULT_UNWAITED;
    }
    if (lagging->empty || (lagging->err != QH_OK && lagging->err != current->err)) {
        return FAULT_NO;
    }
    if (lagging->committed && lagging->err != current->err) {
        return FAULT_COMMIT;
    }
    return records_agree(lagging, current) ? FAULT_OLD : FAULT_RECORDS;
}

static void report(const struct twin_pair *pair, enum fault fault, enum rig_lag lag,
                   const struct seen *lagging, const struct seen *current)
{
    bool *printed = &total.printed[pair->request->op_case][fault][lag];

    if (fault == FAULT_NONE) {
        return;
    }
    total.findings++;
    if (pair->prints_all || !*printed) {
        printf("FOUND %s of %s, %s:\n  start:   %s\n  missed:  %s\n  asked:   %s\n",
               fault_names[fault], kind_name(pair->request), lag_names[lag], pair->start,
               pair->missed, pair->asked);
        printf("  lagging: %s: %s\n", err_message(lagging->err), lagging->detail);
        printf("  current: %s: %s\n", err_message(current->err), current->detail);
    }
    *printed = true;
}

/* A revoked client or an ended login changes each answer, and so shows nothing about a read. */
static void note_coverage(const struct twin_pair *pair, const struct seen *current)
{
    bool *covered = &total.covered[pair->request->op_case];
    struct seen old;

    if (*covered || (!kind_changes(pair->request) &&
                     (current->err == QH_ENOTENROLLED || current->err == QH_ETICKET))) {
        return;
    }
    old = *ask_before(pair);
    *covered = !answers_agree(&old, current) && (old.err == QH_OK || current->err == QH_OK) &&
               old.err != QH_ENOTENROLLED && old.err != QH_ETICKET && old.err != QH_ESTALE;
}

enum qh_err twin_pair_compare(const struct twin_pair *pair)
{
    const struct seen current = ask(pair, pair->after, RIG_CURRENT);
    /* Commits take most of the time. If both states accept one, only its records can differ, and
     * the slow node is the most likely one to build it on the old state. */
    bool both_commit = current.committed && ask_before(pair)->committed &&
                       answers_agree(ask_before(pair), &current);

    QH_ASSERT(pair->request->op_case < OPERATIONS_MAX);
    total.pairs++;
    if (is_local_yes(pair, &current) && current.proposed) {
        report(pair, FAULT_ASKS, RIG_CURRENT, &current, &current);
    }
    for (enum rig_lag lag = both_commit ? RIG_SLOW : RIG_FOLLOWER;
         lag <= (both_commit ? RIG_SLOW : RIG_ALONE); lag++) {
        struct seen lagging = ask(pair, pair->after, lag);

        report(pair, judge(pair, lag, &lagging, &current), lag, &lagging, &current);
    }
    note_coverage(pair, &current);
    return current.err;
}

void twin_pair_check_coverage(void)
{
    const ProtobufCMessageDescriptor *request = &quadhsm__request__descriptor;

    for (unsigned i = 0; i < request->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &request->fields[i];

        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 &&
            !twin_moves_is_left_out(field->id) &&
            (field->id >= OPERATIONS_MAX || !total.covered[field->id])) {
            printf("No answer to %s depends on a missed change: add a row to "
                   "tests/search/twin_moves.c.\n",
                   field->name);
            total.findings++;
        }
    }
}

bool twin_pair_summarize(void)
{
    printf("twin: %lu pairs, %lu findings\n", total.pairs, total.findings);
    return total.pairs > 0 && total.findings == 0;
}
