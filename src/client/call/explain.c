/* Words the result of a call for the application and for the log. */
#include <stdio.h>

#include "base/clock.h"
#include "client/call/call_private.h"
#include "client/cluster/handle.h"
#include "client/cluster/renewal.h"
#include "client/core/error.h"
#include "client/core/notice.h"
#include "client/core/reason.h"
#include "wire/detail.h"

static void add_reasons(uint64_t reasons)
{
    for (unsigned reason = 0; reason < DETAIL_REASON_COUNT; reason++) {
        if ((reasons >> reason & 1u) != 0) {
            error_add_reason((enum detail_reason)reason);
        }
    }
}

static const char *why_a_majority(const struct call *call)
{
    if (call->policy.credential_unknown) {
        return "only nodes without a majority have checked it, and they do not know a credential "
               "that was added elsewhere";
    }
    if (call->request->op_case == QUADHSM__REQUEST__OP_LOGIN ||
        call->request->op_case == QUADHSM__REQUEST__OP_USER_LOGIN) {
        error_add_reason(DETAIL_REASON_CLIENT);
        return "the PIN is wrong, or this client has given a wrong one before, so the login needs "
               "a majority of the voters";
    }
    if (call->policy.terms.traits.uses_keys) {
        return "this use of a key is a change, and needs a majority of the voters";
    }
    return "changes wait for a majority of the voters; keys without approvals can be used as long "
           "as their partition's max-staleness allows";
}

/* Returns what the errors of the nodes mean together, or NULL if they speak for themselves. */
static const char *conclusion_of(const struct call *call)
{
    switch ((int)call->policy.result) {
    case QH_ENOQUORUM:
        return why_a_majority(call);
    case QH_EPIN:
        return "only nodes without a majority have checked it, and they do not know a PIN that was "
               "changed elsewhere";
    case QH_ENOTENROLLED: /* the authority has signed it, so it was enrolled once */
        return "the client was revoked, or the nodes are behind or no longer know this certificate";
    default:
        return NULL;
    }
}

static void explain_errors(const struct call *call)
{
    const struct failover *policy = &call->policy;
    const char *conclusion = conclusion_of(call), *errors = policy->report.text;
    bool missed = policy->terms.has_deadline && policy->time.seen_ms >= policy->terms.expiry_ms;

    add_reasons(policy->report.text_reasons);
    if (policy->result == QH_EUNKNOWN) {
        error_set_detail("the request was sent, and whether it was carried out is not known (%s)%s",
                         policy->report.unknown,
                         policy->report.worst == QH_ENOQUORUM
                             ? "; other attempts found no majority of the voters"
                             : "");
    } else if (conclusion != NULL) {
        error_set_detail("%s (%s)", conclusion, errors);
    } else if (missed && policy->options.thread.end_ms != 0) {
        error_set_detail("the deadline has passed (%s)", errors);
    } else if (missed) {
        error_set_detail("deadline_ms allows only %u ms (%s)", policy->terms.limit_ms, errors);
    } else {
        error_set_detail("%s", errors);
    }
}

/* Mention an expired certificate, because it is the likely cause and the user can fix it. */
static void explain_certificate(const struct call *call)
{
    char text[RENEWAL_TEXT_ROOM];
    char detail[REPORT_TEXT_ROOM];

    renewal_explain(call->handle, text);
    if (text[0] != '\0') {
        (void)snprintf(detail, sizeof detail, "%s", quadhsm_error_detail());
        error_set_detail("%s (%s)", text, detail);
        error_add_reason(DETAIL_REASON_CLIENT);
    }
}

static void explain_strikes(const struct failover *policy)
{
    const struct strike *list = policy->strikes.list;
    const bool same = list[0].node == list[1].node;

    error_set_detail("%s %s%s%s " ERROR_CRASH_CLAUSE " while they had this request or one like "
                     "it%s; do not repeat it, and run `quadhsm cluster status`",
                     same ? "two processes of node" : "nodes", list[0].name, same ? "" : " and ",
                     same ? "" : list[1].name,
                     policy->terms.traits.changes ? ", and whether it was carried out is not known"
                                                  : "");
}

static void explain_failure(const struct call *call)
{
    const struct failover *policy = &call->policy;
    const Quadhsm__Response *response = call->response;

    if (policy->blamed) {
        explain_strikes(policy);
    } else if (response != NULL) {
        error_set_reason(detail_reason_of(response->error, response->reason, response->detail));
        error_set_detail("%s", response->detail);
        handle_name_client(call->handle, policy->result);
    } else if (policy->result == QH_ETICKET) {
        add_reasons(policy->report.notes_reasons);
        error_set_detail("%s", policy->report.notes); /* from the nodes that refused the ticket */
    } else if (policy->result == QH_EBUSY && policy->retry_after_ms != 0) {
        error_set_retry_after(policy->retry_after_ms);
        error_set_detail("no node has room for the request (%s)", policy->report.notes);
    } else if (policy->pin_wrong || policy->credential_unknown) {
        explain_errors(call);
    } else if (kind_verdict(call->request, policy->result) != KIND_FINAL) {
        explain_errors(call);
        explain_certificate(call);
        handle_name_client(call->handle, policy->result);
    }
}

void call_explain(const struct call *call)
{
    enum qh_err result = call->policy.result;
    char what[64] = "";

    if (call->traced_ns != 0) {
        const char *node = quadhsm_last_node();

        notice_trace("request %s: %s%s%s in %llu us", kind_name(call->request), err_name(result),
                     node[0] != '\0' ? " from " : "", node,
                     (unsigned long long)(clock_monotonic_ns() - call->traced_ns) / 1000u);
    }
    if (call->policy.strikes.split) {
        return; /* The items have not failed. */
    }
    if (result != QH_OK) {
        explain_failure(call);
        (void)snprintf(what, sizeof what, "request %s", kind_name(call->request));
    }
    reason_give_error(what, result, quadhsm_error_detail());
}
