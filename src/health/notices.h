/* Words the notices of `cluster status` and `doctor`. A notice is about what programs do with their
 * keys, or about a long hold. Unlike a finding, it changes no verdict and no exit status.
 * Pure. Thread: any. */
#ifndef QH_HEALTH_NOTICES_H
#define QH_HEALTH_NOTICES_H

#include "health/facts.h"

#define NOTICES_TEXT_ROOM 640u
#define NOTICES_HOLD_DAYS 14u

struct notices_entry {
    const char *name; /* of NOTICE_KINDS in kinds.h */
    char what[NOTICES_TEXT_ROOM], advice[NOTICES_TEXT_ROOM];
    const char *partition, *object, *role; /* what it is about; each may be NULL */
    const char *unit;                      /* of @count, such as "keys"; NULL: there is none */
    uint64_t count;
};

/* The functions below pass each notice to @take. It is valid only during that call. */
struct notices_sink {
    void (*take)(void *data, const struct notices_entry *notice);
    void *data;
};

/* The protections that the keys of a partition lack: LooseKeys of proto/quadhsm.proto. */
struct notices_loose {
    const char *partition;
    uint64_t no_login, extractable, hand_out;
    bool unfixed, limits_users;
    bool other_types;          /* It has a public or private key that is neither RSA nor EC. */
    bool shared_co, shared_cu; /* The role has a shared PIN beside limited users. */
};

void notices_of_zero_ivs(const struct facts_zero_ivs *zero_ivs, struct notices_sink sink);
void notices_of_loose_keys(const struct notices_loose *loose, struct notices_sink sink);
void notices_of_uncounted_keys(struct notices_sink sink); /* No node has told the above. */
/* Notice a hold that has kept a newer format version back for NOTICES_HOLD_DAYS. */
void notices_of_hold(const struct facts *facts, struct notices_sink sink);

#endif
