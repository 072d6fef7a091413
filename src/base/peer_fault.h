/* The faults that a member can find with another member. It reports them to all others
 * (raft-glue/base/condition.h), and src/health/ judges them. */
#ifndef QH_BASE_PEER_FAULT_H
#define QH_BASE_PEER_FAULT_H

/* X(fault, name). Nodes send the numbers, and the names are in JSON, so only append. */
#define PEER_FAULTS(X)                                                               \
    X(LATE, "late")     /* The peer does not store this leader's entries in time. */ \
    X(STUCK, "stuck")   /* The peer leads, but proposals get no answer. */           \
    X(NARROW, "narrow") /* The path to the peer drops large packets. */              \
    /* The causes for which the peer has lately been refused: */                     \
    X(DUPLICATE, "duplicate")                                                        \
    X(ROLLED_BACK, "rolled_back")                                                    \
    X(OTHER_KEY, "other_key")                                                        \
    X(OTHER_GENERATION, "other_generation")                                          \
    X(OLD_BUILD, "old_build")                                                        \
    X(UNKNOWN, "unknown")                                                            \
    X(CERTIFICATE, "certificate")

enum peer_fault {
#define X(fault, name) PEER_FAULT_##fault,
    PEER_FAULTS(X)
#undef X
        PEER_FAULT_COUNT
};

#define PEER_FAULT_BIT(fault) (1u << (fault)) /* for a set of faults, which has 32 bits */

/* The least time that a member gets to store an entry. By then, a stalled disk or a silent node is
 * known as such. */
#define PEER_FAULT_LATE_MS 2500u

#endif
