/* Classifies requests, and decides what an error means for the rest of the call. Pure functions. */
#ifndef QH_CLIENT_POLICY_CLASSIFY_H
#define QH_CLIENT_POLICY_CLASSIFY_H

#include <stdbool.h>

#include "base/err.h"
#include "client/policy/hedge.h"
#include "proto/quadhsm.pb-c.h"

/* The name of the request's operation. Owns: static storage. */
const char *kind_name(const Quadhsm__Request *request);

/* Returns true if nodes execute the request once for each request id. This applies to changes, and
 * to logins because failures are counted. Such a request may be repeated after an unknown
 * outcome. */
bool kind_is_once(const Quadhsm__Request *request);

/* Returns true if the request commits a change. */
bool kind_changes(const Quadhsm__Request *request);
/* Returns true if a node without this change may allow what the cluster now forbids. */
bool kind_restricts(const Quadhsm__Request *request);

/* Returns true if the request only uses keys. A node whose data is old may execute it with the data
 * that it has. */
bool kind_uses_keys(const Quadhsm__Request *request);

/* Returns true if the request moves so much data that other requests on the same channel would have
 * to wait. */
#define KIND_BULKY_SIZE 65536u
bool kind_is_bulky(const Quadhsm__Request *request);

/* Groups of mechanisms that take about equally long. An unknown mechanism counts as symmetric. */
enum kind_family { KIND_SYMMETRIC, KIND_CURVE_OR_LATTICE, KIND_RSA, KIND_SLH_DSA };
enum kind_family kind_family(uint64_t mechanism);

enum hedge_kind kind_of(const Quadhsm__Request *request);

/* The additional time for a node that works on the request; 0 if it is not slow. The timeout itself
 * is for reaching a node and a majority. */
#define KIND_WORK_MAX_MS 600000u /* RSA of 8192 bits */
#define KIND_PART_MS 60000u      /* a later part of a stream, for slow connections */
unsigned kind_work_ms(const Quadhsm__Request *request);

/* The level of the request. Changes and uses of keys see at least what this client has seen. Other
 * requests use the level in the request, or else @level, which is the handle's. */
Quadhsm__Level kind_level(const Quadhsm__Request *request, Quadhsm__Level level);

/* What the failover policy must know about a request. */
struct kind_traits {
    enum hedge_kind kind;
    uint64_t flow;     /* the same for requests of one kind and partition, which share a queue */
    bool deduplicated; /* kind_is_once() */
    bool needs_leader; /* It may wait for a commit. */
    bool changes;      /* kind_changes() */
    bool uses_keys;    /* kind_uses_keys() */
    bool bulky;        /* kind_is_bulky() */
    bool quick;        /* A node answers it soon, and without other nodes. */
    unsigned work_ms;  /* kind_work_ms() */
};
struct kind_traits kind_traits(const Quadhsm__Request *request);

enum kind_verdict {                 /* from the best to the worst */
                    KIND_FINAL,     /* the result, because every node would answer the same */
                    KIND_ELSEWHERE, /* another node may succeed, or the same one later */
                    KIND_HOPELESS /* another node may succeed, but the same one will not, even later
                                   */
};
enum kind_verdict kind_verdict(const Quadhsm__Request *request, enum qh_err err);

#endif
