/* Judges whether the applications of one client can use a partition, for `quadhsm client check`.
 * Pure. Thread: any. */
#ifndef QH_HEALTH_ACCESS_H
#define QH_HEALTH_ACCESS_H

#include "health/findings.h"

/* The client's authorities as compared with a node's chain (crypto/pki/rollover.h). Among several
 * nodes the highest value counts. */
enum access_anchor {
    ACCESS_ANCHOR_UNKNOWN, /* no handshake has succeeded */
    ACCESS_ANCHOR_CURRENT,
    ACCESS_ANCHOR_FORMER, /* one of them has a key that a reseal has replaced */
};

#define ACCESS_FORMER_TEXT \
    "trusts a key that a reseal has replaced; anybody who has that key can pose as a node"
#define ACCESS_FORMER_ADVICE \
    "overwrite the file with the ca.crt of the last reseal, and restart the programs that use it"

#define ACCESS_NO_MAJORITY_TEXT "keys can be used, but changes wait for a majority of the voters"
#define ACCESS_FROZEN_TEXT "keys can be used, but not changed, because the cluster is frozen"

/* What the nodes tell a client about a partition, without a login. */
struct access_facts {
    const char *partition;
    const char *role; /* in which a PKCS#11 application logs in */
    const char *user; /* of the client's configuration; "": the role's shared PIN */
    bool closed;      /* It is being restored. */
    bool served;      /* A node would use its keys. */
    bool unrecorded;  /* The usage log keeps the answering node from that. */
    bool allowed;     /* The client may log in as @role. */
    bool has_pin;
    uint32_t tries, tries_left; /* of this client; 0 tries: not known */
};

struct access_verdict {
    enum finding_level level; /* FINDING_CRITICAL: no key can be used */
    bool user_unchecked;      /* Logins depend on a named user, whom the client cannot see. */
    char what[FINDING_TEXT_ROOM], advice[FINDING_TEXT_ROOM]; /* no advice with FINDING_OK */
};

void access_judge(const struct access_facts *facts, struct access_verdict *ret_verdict);

#endif
