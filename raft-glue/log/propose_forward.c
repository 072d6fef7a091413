/* Sends a follower's proposals to the leader. A window (admit.h) limits the bytes that travel or
 * wait at the leader. An import therefore sends little that the leader would refuse, and leaves
 * room on the connection for urgent proposals and for the reports.
 *
 * A follower never says "busy" by itself, because another node may have brought the same request
 * into the log. It withdraws the proposal, and the leader answers. */
#include <string.h>

#include "base/number.h"
#include "raft-glue/log/propose_private.h"

#define SERIALS_PER_MS 1024u

static bool leader_reads_offers(const struct propose *propose)
{
    return propose->role.leader != 0 && propose->ops.reads_offers != NULL &&
           propose->ops.reads_offers(propose->ops.data, propose->role.leader);
}

/* Serials follow the clock, so that an answer to an earlier process matches no proposal. */
static uint64_t next_serial(struct propose *propose)
{
    propose->serial = number_max(propose->serial + 1, propose->now_ms * SERIALS_PER_MS);
    return propose->serial;
}

static uint64_t left_ms(const struct propose *propose, const struct proposal *proposal)
{
    return proposal->deadline_ms - number_min(propose->now_ms, proposal->deadline_ms);
}

static QH_RESULT send_offer(struct propose *propose, const struct proposal *proposal,
                            uint64_t serial)
{
    struct offer offer = {
        .kind = OFFER_TRANSACTION,
        .flags = (uint8_t)((proposal->terms.urgent ? OFFER_URGENT : 0) |
                           (proposal->copies > 0 ? OFFER_REPEAT : 0)),
        .serial = serial,
        .time_ms = (uint32_t)number_min(left_ms(propose, proposal), UINT32_MAX),
        .transaction = {proposal->transaction, proposal->size},
    };
    uint8_t message[STORE_TXN_SIZE_MAX];
    struct bytes_writer writer;

    memcpy(offer.subject, proposal->terms.partition, sizeof offer.subject);
    bytes_writer_init(&writer, message, sizeof message);
    offer_encode(&offer, &writer);
    return propose->ops.forward(propose->ops.data, propose->role.leader,
                                (struct bytes){message, writer.size});
}

/* Returns true if @proposal must wait. A small one does not overtake a large one for ever. */
static bool waits_for_window(struct propose *propose, const struct proposal *proposal)
{
    bool ahead = proposal->terms.urgent ||
                 propose_is_bystander(propose, &propose->uplink, proposal->terms.partition);
    bool first = propose_goes_first(ahead, proposal->size);

    if (propose->now_ms < proposal->withdrawn_ms) {
        return true;
    }
    if ((ahead || !propose->uplink_blocked) &&
        admit_fits(&propose->uplink, proposal->size, proposal->size, first, propose->now_ms)) {
        return false;
    }
    propose->uplink_blocked = true;
    admit_set_full(&propose->uplink, true, propose->now_ms);
    return true;
}

void propose_forward_send(struct propose *propose, struct proposal *proposal)
{
    uint64_t serial = 0;
    enum qh_err err;

    admit_end(&propose->uplink, &proposal->flight, false, propose->now_ms);
    /* The very largest transactions leave no room for the head of an offer. */
    if (!leader_reads_offers(propose) || OFFER_HEAD_SIZE + proposal->size > STORE_TXN_SIZE_MAX) {
        err = propose->ops.forward(propose->ops.data, propose->role.leader,
                                   (struct bytes){proposal->transaction, proposal->size});
    } else if (waits_for_window(propose, proposal)) {
        return;
    } else {
        serial = next_serial(propose);
        err = send_offer(propose, proposal, serial);
    }
    if (err != QH_OK) {
        return;
    }
    if (serial != 0) {
        proposal->flight = admit_begin(&propose->uplink, proposal->size, false, propose->now_ms);
        propose_count_share(propose, proposal->terms.partition, proposal->size);
    }
    proposal->serial = serial;
    proposal->withdrawn_ms = 0;
    proposal->state = PROPOSAL_SENT;
    proposal->sent_ms = propose->now_ms;
    proposal->copies++;
}

static void take_receipt(struct propose *propose, const struct offer *receipt)
{
    struct proposal *proposal;

    TAILQ_FOREACH(proposal, &propose->pending, link)
    {
        if (proposal->serial <= receipt->serial) {
            admit_end(&propose->uplink, &proposal->flight, true, propose->now_ms);
        }
    }
    if ((receipt->flags & OFFER_HELD) != 0) {
        propose->held_until_ms = propose->now_ms + PROPOSE_HELD_MS;
        propose->counters.answered++;
    }
    propose->ops.wake(propose->ops.data);
}

/* The leader only vouches for the copy with this serial. */
static void take_refusal(struct propose *propose, const struct offer *busy)
{
    struct proposal *proposal = propose_find(propose, busy->subject);

    if (proposal != NULL && proposal->serial != 0 && proposal->serial == busy->serial &&
        proposal->copies <= 1) {
        propose->counters.answered++;
        admit_end(&propose->uplink, &proposal->flight, true, propose->now_ms);
        propose_refuse(propose, proposal, busy->time_ms);
    }
}

void propose_forward_answered(struct propose *propose, const struct offer *offer)
{
    if (offer->kind == OFFER_RECEIPT) {
        take_receipt(propose, offer);
    } else {
        take_refusal(propose, offer);
    }
}

static void withdraw(struct propose *propose, struct proposal *proposal, uint32_t retry_after_ms)
{
    struct offer offer = {.kind = OFFER_WITHDRAW, .time_ms = retry_after_ms};

    if (proposal->copies == 0) {
        proposal->serial = next_serial(propose);
    }
    offer.serial = proposal->serial;
    memcpy(offer.subject, proposal->id, sizeof offer.subject);
    proposal->withdrawn_ms = propose->now_ms + propose->resend_ms;
    propose_send(propose, propose->role.leader, &offer);
}

void propose_forward_tick(struct propose *propose)
{
    struct proposal *proposal;
    uint64_t queue_size = 0;

    if (!leader_reads_offers(propose)) {
        return;
    }
    TAILQ_FOREACH(proposal, &propose->pending, link)
    {
        uint32_t needed_ms = 0;

        if (propose->now_ms < proposal->withdrawn_ms) {
            continue;
        }
        if (proposal->copies == 0 && !proposal->terms.urgent) {
            needed_ms = admit_judge(&propose->uplink, queue_size + proposal->size,
                                    left_ms(propose, proposal), false, propose->now_ms);
        }
        if (needed_ms != 0 || (proposal->state == PROPOSAL_SENT && proposal->serial != 0 &&
                               propose_is_unwanted(proposal))) {
            withdraw(propose, proposal, needed_ms);
        } else if (proposal->state == PROPOSAL_QUEUED) {
            queue_size += proposal->size;
        }
    }
}

void propose_forward_reset(struct propose *propose)
{
    struct proposal *proposal;

    TAILQ_FOREACH(proposal, &propose->pending, link)
    {
        proposal->flight = (struct admit_flight){0};
        proposal->serial = 0;
        proposal->withdrawn_ms = 0;
    }
    /* A follower sends no probes, so its window keeps the size that any line can bear. */
    admit_init(&propose->uplink, ADMIT_WINDOW_SIZE_FIRST);
    propose->held_until_ms = 0;
}
