/* Checks one chain of events offline, block by block. It names the first event that is missing,
 * moved or changed, and detects an end that was cut off. crypto/audit/chain.h explains how events
 * are linked. A chain is the cluster's audit trail, or one node's uses of keys. verify_file.h
 * checks all chains of a file together. Pure. */
#ifndef QH_CLI_AUDIT_VERIFY_CHAIN_H
#define QH_CLI_AUDIT_VERIFY_CHAIN_H

#include "base/err.h"
#include "base/limits.h"
#include "crypto/audit/chain.h"
#include "crypto/audit/usage.h"
#include "hsm/reseal/trail_event.h"
#include "proto/audit.pb-c.h"

#define AUDIT_PROBLEM_ROOM 320u

/* What the cluster's trail records about a node's chain. */
struct audit_anchor {
    uint8_t chain[AUDIT_CHAIN_SIZE];
    char node[NODE_NAME_LENGTH_MAX + 1];
    uint64_t first, last; /* the uses that the node had at that time */
    uint8_t link[AUDIT_LINK_SIZE];
    uint64_t event; /* the number of the trail's event */
};

struct audit_older_chain {
    uint64_t first_position; /* 0: nothing was checked */
    uint64_t count;          /* of its events that were checked */
    uint64_t last_event;
    uint64_t since_event; /* from its end: it has all of the role's events from this one on */
    uint8_t link[AUDIT_LINK_SIZE];
    bool ended;
};

/* The chains with older events of officers, which precede the cluster's trail in a file
 * (node/audit/retention.h). */
struct audit_older {
    bool begun;
    uint8_t cluster[16];
    uint64_t trail_event; /* from the ends: the first event of the cluster's trail */
    struct audit_older_chain so, po;
};

struct audit_checker {     /* all zero at first, except @public */
    const uint8_t *public; /* AUDIT_PUBLIC_SIZE bytes */
    uint8_t cluster[16];
    uint64_t blocks, events; /* the numbers of the last ones that were checked */
    uint64_t first_event;    /* the first event of the trail; 0: nothing was checked */
    uint64_t count;          /* of the events that were checked */
    uint64_t skipped;        /* the numbers that the jumps at restores and recoveries left out */
    uint64_t oldest_event;   /* that the cluster had when it signed the last block */
    uint8_t link[AUDIT_LINK_SIZE];
    bool ended;
    uint64_t end_unix_ms; /* when it was signed that there were no more events */
    bool left_out;        /* the problem is no damage: an older command did not get all events */
    bool badly_signed;    /* the problem is a signature */
    bool part;            /* earlier events are left out on purpose */
    struct audit_older older; /* only for the cluster's trail */
    /* The reseal with which the cluster's trail has begun. Event 0: none is known. */
    uint64_t reseal_event, reseal_unix_ms;
    struct trail_event_reseal reseal;
    /* Only for a node's chain. */
    char node[NODE_NAME_LENGTH_MAX + 1];
    uint8_t chain[AUDIT_CHAIN_SIZE];
    bool trimmed;      /* the node has dropped the beginning */
    uint64_t anchored; /* the last event that agreed with an anchor */
    /* Continue after a gap or a change in a node's chain, so that its other events can be shown.
     * @problem keeps the first problem, and audit_checker_end() reports it. */
    bool tolerant, flawed;
    char problem[AUDIT_PROBLEM_ROOM];
};

/* In a node's chain, the event's node is set too. */
typedef void (*audit_visit)(void *data, const Quadhsm__AuditEvent *event);

/* Check the next block, and call @visit for each of its correct events.
 * Errors: QH_ECORRUPT, with @problem. */
QH_RESULT audit_checker_add(struct audit_checker *checker, const Quadhsm__AuditBlock *block,
                            audit_visit visit, void *data);
/* Compare a node's chain with one of its anchors. Signatures are not enough, because a node could
 * rewrite its chain and sign it again. @link is the chain's link of the anchor's last use, or NULL
 * if the chain ends before it. Errors: QH_ECORRUPT, with @problem. */
QH_RESULT audit_checker_anchor(struct audit_checker *checker, const struct audit_anchor *anchor,
                               const uint8_t *link);
/* Call this after the last block. Errors: QH_ECORRUPT, with @problem: the end is missing, or a
 * tolerant chain has a flaw. */
QH_RESULT audit_checker_end(struct audit_checker *checker);

/* Reads anchors, the events of the cluster's trail that have a link of a node's chain
 * (node/usage/anchor.h). Pure. */

/* Read the event of an anchor. Returns false if it is another event, or has another form. */
bool audit_anchor_read(const Quadhsm__AuditEvent *event, struct audit_anchor *ret_anchor);

/* The link that @block has for the last use of @anchor, or NULL. A block also has the link of the
 * event before its first one. */
const uint8_t *audit_anchor_link(const struct audit_anchor *anchor,
                                 const Quadhsm__AuditBlock *block);

#endif
