/* Decides whether this node accepts a ticket. */
#include "node/login/ticket_judge.h"

#include "base/clock.h"
#include "base/duration.h"
#include "base/explain.h"
#include "base/number.h"
#include "hsm/directory_credential.h"
#include "node/disk/quorum_contact.h"
#include "node/request/node.h"
#include "wire/detail.h"
#include "wire/frame.h"

static const char behind[] =
    "this node has no leader, and may not know the login yet: ask another node";
static const char superseded[] =
    "the login is from after a reseal, and this node has the old master key: ask another node";
/* Clients assume that a refusal without a detail comes from a node of the first release
 * (client/policy/failover_freshness.c). */
static const char ended[] =
    "the PIN was changed since, or the login is not this client's, or its credential has ended";
static const char expired[] = "it has expired by this node's clock";
static const char clocks_differ[] =
    "the clocks of this node and of the node that issued the ticket differ: set them, for example "
    "with NTP";

/* Is the caller a client of the first release that has not asked the other nodes yet? */
static bool send_away(const struct request *request)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct caller_cache *cache = &request->caller->cache;

    if (request->message->ticket_left_ms > 0 ||
        (cache->sent_away_ms > 0 && now_ms < cache->sent_away_ms + TICKET_JUDGE_RETURN_MS)) {
        return false;
    }
    cache->sent_away_ms = now_ms;
    return true;
}

/* A ticket of the old PIN is fully valid until that PIN expires. Its expiry is shortened to match,
 * because connections cache an opened ticket until it expires. It gets the current epoch, because
 * handlers compare the ticket's epoch with the role's. */
static void take_for_new(const struct directory *directory, struct ticket *ticket)
{
    const struct directory_role *role = ticket_credential(directory, ticket);

    if (role->epoch > ticket->epoch) {
        ticket->epoch = role->epoch;
        ticket->expires_unix_ms = number_min(ticket->expires_unix_ms, role->old_until_unix_ms);
    }
}

QH_RESULT ticket_judge_as_is(struct request *request, struct bytes sealed, uint64_t now_unix_ms,
                             struct ticket *ret_ticket, const char **ret_detail)
{
    const struct view *view = request->node->view;
    enum qh_err err = ticket_open(view_keyring(view), view_directory(view), sealed,
                                  request->fingerprint, now_unix_ms, ret_ticket);

    /* During a reseal, old nodes serve beside new ones. They are frozen, or have no majority. */
    if (err == QH_ETICKET && ticket_is_of_successor(view_directory(view), sealed)) {
        if (view_directory(view)->frozen) {
            *ret_detail = superseded;
            return QH_ESTALE;
        }
        err = QH_ESTALE;
    }
    if (err == QH_ESTALE && request->basis != QUADHSM__BASIS__BASIS_CONFIRMED) {
        request->needs_majority = true;
        *ret_detail = behind;
        return QH_ESTALE;
    }
    if (err == QH_ECLOCK && request->message->ticket_left_ms > TICKET_CLOCK_TOLERANCE_MS) {
        *ret_detail = clocks_differ;
        return QH_ECLOCK;
    }
    if (err == QH_ECLOCK && send_away(request)) {
        *ret_detail = expired;
        return QH_ESTALE;
    }
    if (err != QH_OK) {
        *ret_detail = err == QH_ECLOCK ? expired : detail_mark(DETAIL_REASON_CLIENT, ended);
        return QH_ETICKET;
    }
    return QH_OK;
}

QH_RESULT ticket_judge(struct request *request, struct bytes sealed, uint64_t now_unix_ms,
                       struct ticket *ret_ticket, const char **ret_detail)
{
    enum qh_err err = ticket_judge_as_is(request, sealed, now_unix_ms, ret_ticket, ret_detail);
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_user *user;

    if (err != QH_OK) {
        return err;
    }
    take_for_new(directory, ret_ticket);
    user = directory_user(directory, ret_ticket->user);
    if (user != NULL) {
        directory_credential_note(user, ret_ticket->credential, now_unix_ms / 1000, false, 0);
    }
    return QH_OK;
}

QH_RESULT ticket_judge_again(const struct request *request, const char **ret_detail)
{
    const struct view *view = request->node->view;
    uint64_t at_unix_ms =
        number_min(node_unix_ms(request->node), request->ticket.expires_unix_ms - 1);
    struct ticket ticket;

    /* The records once knew the ticket, so QH_ESTALE can only mean that something is gone. */
    if (ticket_open(view_keyring(view), view_directory(view), wire_span(request->message->ticket),
                    request->fingerprint, at_unix_ms, &ticket) != QH_OK) {
        *ret_detail = detail_mark(DETAIL_REASON_CLIENT, ended);
        return QH_ETICKET;
    }
    return QH_OK;
}

const char *ticket_judge_staleness(const struct node *node,
                                   const struct directory_partition *partition)
{
    uint64_t limit_s = partition->rules.max_staleness_s;
    uint64_t age_ms = limit_s != 0 ? quorum_contact_age_ms(node) : 0;
    char limit[DURATION_TEXT_ROOM];
    char age[DURATION_TEXT_ROOM];

    if (age_ms <= limit_s * 1000u) {
        return NULL;
    }
    duration_text(limit_s, limit);
    duration_text(age_ms / 1000u, age);
    if (atomic_load(&node->has_leader)) {
        return explain_text("this node is catching up with the leader, and partition %s allows "
                            "records that are %s old (max-staleness): wait, or ask another node",
                            partition->name, limit);
    }
    return explain_text(
        "this node has not heard from a majority of the voters %s%s, and partition %s "
        "allows %s (max-staleness): check its links and its disk, or ask another node",
        age_ms == QUORUM_CONTACT_NEVER ? "since its machine started" : "for ",
        age_ms == QUORUM_CONTACT_NEVER ? "" : age, partition->name, limit);
}
