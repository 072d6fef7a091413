/* Describes a crash of a node, and the request that the crashing thread was running. A node keeps
 * this on its disk and reports it to its peers. It has ids and numbers, and no name and no data.
 *
 *   u8 source, u8 authorized, u16 operation, u8 use, u8 role, client[16], partition[16], user[16],
 *   u8 signal, u32 count, u64 unix_s, u64 quarantine_ends_unix_s
 *
 * Pure. A signal handler may call these functions. Thread: any. */
#ifndef QH_BASE_CRASH_H
#define QH_BASE_CRASH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"

#define CRASH_SIZE (27u + CLIENT_ID_SIZE + PARTITION_ID_SIZE + USER_ID_SIZE) /* bytes, encoded */

/* The numbers are stored and sent, so only append. */
enum crash_source {
    CRASH_OF_NOBODY,   /* The thread ran no request, or a batch of several callers. */
    CRASH_OF_CLIENT,   /* a connection with a client's certificate */
    CRASH_OF_STRANGER, /* a connection without a certificate, as of a joining node */
    CRASH_OF_CONTROL,  /* the control socket, or the node itself */
    CRASH_SOURCES
};

/* The caller and the operation of a request. An id that is not known has only zeroes. */
struct crash_cause {
    uint8_t client[CLIENT_ID_SIZE];
    uint8_t partition[PARTITION_ID_SIZE];
    uint8_t user[USER_ID_SIZE]; /* a named user */
    uint16_t operation;         /* Request.op_case */
    uint8_t use;                /* 1 + UseKind for the operation Use; otherwise 0 */
    uint8_t role;               /* of the login; 0: none */
    uint8_t source;             /* enum crash_source */
    bool authorized; /* The login was checked. Before that, partition, user and role are zero. */
};

/* All recent crashes with one cause. */
struct crash {
    struct crash_cause cause;
    uint8_t signal;                  /* of the last one */
    uint32_t count;                  /* 0: there was none, and all other fields are zero */
    uint64_t unix_s;                 /* of the last one */
    uint64_t quarantine_ends_unix_s; /* The node refuses such requests until then. 0: it does not */
};

bool crash_cause_equal(const struct crash_cause *left, const struct crash_cause *right);

void crash_encode(const struct crash *crash, struct bytes_writer *writer);
/* Returns false if the bytes end early, the count is 0, or the source is not known. */
bool crash_decode(struct bytes_reader *reader, struct crash *ret_crash);

#endif
