/* Reason codes, which tell errors with the same number apart.
 *
 * The detail of an error is for people. A program branches only on the error and its reason. A node
 * gives the reason where it makes the error, with detail_mark(), and sends it in Response.reason
 * and UseResult.reason. Each error has a reason, at least DETAIL_REASON_NONE.
 *
 * Older nodes send no reason, so detail_reason_of() derives it from the phrases in detail.c. Older
 * clients look for the same phrases, so a marked detail must still contain one of its reason's.
 * tests/checks/reasons.py checks that.
 *
 * Thread: any. */
#ifndef QH_WIRE_DETAIL_H
#define QH_WIRE_DETAIL_H

#include <stdbool.h>
#include <stdint.h>

/* The numbers are part of the protocol. Only append. */
enum detail_reason {
    DETAIL_REASON_UNSET = 0, /* only on the wire: a success, or an older node */
    DETAIL_REASON_NONE = 1,  /* the error needs no distinction */
    /* A node without a majority finds the PIN wrong. The try stays pending at that node. */
    DETAIL_REASON_PIN_WRONG = 2,
    DETAIL_REASON_CREDENTIAL_UNKNOWN = 3,  /* to a node without a majority */
    DETAIL_REASON_CREDENTIAL_ENDED = 4,    /* it has expired, or its partition is deleted */
    DETAIL_REASON_DISK_STALLED = 5,        /* the node's own disk */
    DETAIL_REASON_PARTITION_DENIED = 6,    /* it does not exist, or the client may not use it */
    DETAIL_REASON_PARTITION_GONE = 7,      /* it does not exist */
    DETAIL_REASON_PARTITION_RESTORING = 8, /* it is closed until all its keys are back */
    DETAIL_REASON_NAME_ABSENT = 9,         /* no key has the name */
    DETAIL_REASON_OBJECT_TOO_LARGE = 10,   /* the limit is that of a single object */
    DETAIL_REASON_KEY_PRESENT = 11,        /* KeptRestore: the first item's very key is in use */
    DETAIL_REASON_OBJECT_PRESENT = 12,     /* KeptRestore at older nodes: any item's id is in use */
    DETAIL_REASON_NODE_REMOVED = 13,       /* or left out of a recovery */
    DETAIL_REASON_NODE_RUNNING = 14,       /* so it cannot be replaced */
    DETAIL_REASON_QUORUM_AT_RISK = 15,     /* the remaining voters would be no majority */
    DETAIL_REASON_SHARE_REPEATED = 16,     /* the node already has this unlock share */
    DETAIL_REASON_UPGRADE_NEEDED = 17,     /* some node runs too old a version */
    DETAIL_REASON_SELF_TEST_FAILED = 18,   /* for a mechanism that the request needs */
    DETAIL_REASON_CLIENT = 19,             /* another client might not get this refusal */
    DETAIL_REASON_FROZEN = 20,             /* the change can succeed after the freeze */
    DETAIL_REASON_RIGHT_MISSING = 21, /* the user is limited, and its rights do not allow this */
    DETAIL_REASON_QUARANTINE = 22,    /* such a request has crashed the node repeatedly */
    DETAIL_REASON_COUNT
};

/* Older clients compare these two details as a whole. */
#define DETAIL_PIN_WRONG "the PIN is wrong, which no majority can record now"
#define DETAIL_CREDENTIAL_UNKNOWN "this node does not know the credential, and has no leader"
/* The beginning of several details. */
#define DETAIL_DISK_STALLED "the disk of this node has stalled"

/* The reason of a Response or UseResult with these fields. @detail counts only if the node has sent
 * no reason. A success, and a reason of a newer version, give DETAIL_REASON_NONE. */
enum detail_reason detail_reason_of(uint32_t error, uint32_t reason, const char *detail);

/* The reason's stable name in --json output; "" for DETAIL_REASON_NONE. */
const char *detail_reason_name(enum detail_reason reason);
enum detail_reason detail_reason_named(const char *name); /* the reverse */
/* Does a node give @reason with @error? */
bool detail_reason_fits(enum detail_reason reason, uint32_t error);

/* Give @detail a reason, and return @detail. The thread keeps its last mark, as it keeps errno, so
 * the functions between here and request_answer() pass on only the detail. A mark does not follow
 * its detail to another thread, or into a longer text. */
const char *detail_mark(enum detail_reason reason, const char *detail);
/* Like explain_limit() of base/explain.h without a place for the detail, but with a reason. */
#define detail_explain_limit(reason, ...)                                      \
    (explain_keep_limit(NULL, detail_mark(reason, explain_text(__VA_ARGS__))), \
     (enum qh_err)QH_ELIMIT)
/* The reason of this thread's last mark if that was for @detail, otherwise DETAIL_REASON_NONE.
 * @detail may be NULL. */
enum detail_reason detail_marked_reason(const char *detail);

#endif
