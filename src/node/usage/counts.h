/* Counts how often each client used each key since the counts were last taken. Counting a use costs
 * a lookup in a table and no memory. Thread: any; the table has a lock. */
#ifndef QH_NODE_USAGE_COUNTS_H
#define QH_NODE_USAGE_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

#define USAGE_COUNTS_MAX 3072u /* different kinds of uses */

/* Uses with equal fields are counted together. The struct has no padding, because its bytes are
 * hashed. */
struct usage_kind {
    uint8_t partition[PARTITION_ID_SIZE];
    uint8_t object[OBJECT_ID_SIZE]; /* the key's id, or a hash of several; zero: none */
    uint8_t client[CLIENT_ID_SIZE];
    uint8_t user[USER_ID_SIZE];
    uint64_t mechanism;
    uint32_t role;
    uint32_t error;
    uint64_t operation; /* the first letters of its name */
};

struct usage_counts;

QH_RESULT usage_counts_new(struct usage_counts **ret_counts);
void usage_counts_free(struct usage_counts *counts); /* NULL is allowed */

/* Count a use of a kind that is in the table. Returns false if the kind is not in the table. */
bool usage_counts_add(struct usage_counts *counts, const struct usage_kind *kind);
/* Put a kind into the table and count one use. @event is its event, a packed AuditEvent without
 * time, which is copied. Returns false if the table is full or there is no memory. */
bool usage_counts_put(struct usage_counts *counts, const struct usage_kind *kind,
                      struct bytes event, uint64_t now_unix_ms);

struct usage_count {
    uint64_t count;         /* 0: none */
    uint64_t since_unix_ms; /* time of the first use */
    struct usage_kind kind;
    uint8_t *event; /* free() it */
    size_t event_size;
};
/* Take everything out of the table. Without memory, everything stays in the table and *ret_count is
 * 0. Owns: free(*ret_list) and each event. */
void usage_counts_take(struct usage_counts *counts, struct usage_count **ret_list,
                       unsigned *ret_count);

#endif
