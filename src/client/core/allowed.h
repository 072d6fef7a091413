/* The mechanisms that a partition allows. Programs can ask for them before they use one. This is
 * only a forecast, because the nodes decide.
 * Thread: any. */
#ifndef QH_CLIENT_CORE_ALLOWED_H
#define QH_CLIENT_CORE_ALLOWED_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/rules.pb-c.h"

#define ALLOWED_MECHANISMS_MAX 128u

/* All zeros: everything is allowed that all nodes have had since the first version. */
struct allowed {
    bool post_quantum; /* all data nodes can use ML-DSA, ML-KEM and SLH-DSA */
    bool fips;
    bool fixed_keys;
    unsigned rsa_bits_min, ec_bits_min;
    unsigned mechanism_count; /* 0: all mechanisms are allowed */
    uint64_t mechanisms[ALLOWED_MECHANISMS_MAX];
};

/* @rules is NULL if there are none, or if the node runs an older version. @abilities is as in
 * Slot of the protocol. */
void allowed_read(const Quadhsm__Rules *rules, uint32_t abilities, struct allowed *ret_allowed);
/* Does the list of mechanisms have @type? An empty list has all. */
bool allowed_lists(const struct allowed *allowed, uint64_t type);

#endif
