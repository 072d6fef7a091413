/* Tells whether the records leave the owner a way to the keys. These are the invariants:
 *
 *   unlock      After a power loss everywhere, something that the owner holds unlocks the nodes.
 *   administer  Somebody can act as an officer, and can get an administrator's client at a node's
 *               control socket.
 *   restore     A backup that is made now can be restored.
 *   quorum      Witnesses alone are not a majority: no more witnesses than data nodes vote.
 *               node/control/witnesses.h keeps the same for the voters, which follow the records.
 *
 * The module sees only records. It assumes that the owner still has each password, key and share
 * that they name. A cluster without a recovery secret makes no backups, and breaks no invariant.
 *
 * Pure. Thread: the store's. */
#ifndef QH_HSM_INVARIANTS_H
#define QH_HSM_INVARIANTS_H

#include "base/limits.h"
#include "base/node_kind.h"
#include "hsm/record.h"
#include "store/txn.h"

enum invariant { INVARIANT_UNLOCK, INVARIANT_ADMINISTER, INVARIANT_RESTORE, INVARIANT_QUORUM };

/* The ways to break an invariant. Of two that have the same cause, the worse one comes first. */
enum invariants_breach {
    BREACH_NO_SETTINGS,
    BREACH_NO_AUTHORITY,
    BREACH_RECOVERY_KEY,
    BREACH_NO_DATA_NODE,
    BREACH_ALL_NODES_NEED_SHARES,
    BREACH_A_NODE_NEEDS_SHARES,
    BREACH_MEMBERS_NEED_SHARES,
    BREACH_NO_OFFICER,
    BREACH_TOO_FEW_APPROVERS,
    BREACH_NO_ADMINISTRATOR,
    BREACH_WITNESS_MAJORITY,
    BREACHES
};

struct invariants_rule {
    enum invariant invariant;
    const char *refusal; /* for a change that would cause the breach; says what to do first */
    const char *state;   /* for a cluster that has the breach */
    const char *remedy;  /* for the same cluster; an imperative */
};
const struct invariants_rule *invariants_rule(enum invariants_breach breach);
const char *invariants_name(enum invariant invariant); /* "unlock" */

/* The share of one node in the surplus of witnesses over voting data nodes: 1, -1, or 0 without
 * a vote. Witnesses alone are a majority of a set of nodes exactly if the sum is above 0. */
int invariants_surplus(enum node_kind kind);

/* The breaches of @store, as bits 1 << enum invariants_breach. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT invariants_check(const struct keyring *keyring, const struct store *store,
                           unsigned *ret_breaches);

/* The settings, the shares or their absence, the nodes that need shares, a node, an administrator,
 * the numbers of nodes and of removed nodes, and the officers. */
#define INVARIANTS_COMPARES_MAX (7u + APPROVAL_OFFICERS_MAX)

/* The compares of a transaction that keeps the invariants. Two changes may each be harmless and
 * together break an invariant. With these compares the second one fails, and is judged again. */
struct invariants_compares {
    unsigned count;
    struct {
        enum txn_compare_kind kind;
        struct record_key key;
        uint64_t argument;
    } list[INVARIANTS_COMPARES_MAX];
};

/* Judge the @count writes of a transaction on @store. A breach that the store already has is no
 * reason to refuse them, so that the owner can mend it step by step. A majority of witnesses must
 * not grow, however.
 * Errors: QH_EREFUSED (*ret_breach is the worst new breach), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT invariants_judge(const struct keyring *keyring, const struct store *store,
                           const struct txn_write *writes, unsigned count,
                           struct invariants_compares *ret_compares,
                           enum invariants_breach *ret_breach);

#endif
