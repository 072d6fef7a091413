/* The values that an edit can give to a field. They stand in pools. The type of a field selects the
 * general pools, and its name selects those with the ids, names and tickets of the cluster. */
#ifndef QH_TESTS_DISPATCH_VALUES_H
#define QH_TESTS_DISPATCH_VALUES_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "base/bytes.h"

enum value_kind {
    VALUE_GIVEN,    /* @number or @bytes; of a list, the number of its elements */
    VALUE_ABSENT,   /* the field is not sent, or the element leaves its list */
    VALUE_MORE,     /* than in the row: one more, or one more byte or element */
    VALUE_LESS,     /* likewise */
    VALUE_SPOILED,  /* the last bit is flipped; a message becomes empty; a list is reversed */
    VALUE_LARGEST,  /* the largest number, size or length that the shape allows */
    VALUE_TOO_LARGE /* one more than that */
};

struct value {
    enum value_kind kind;
    uint64_t number; /* of an attribute: its type */
    struct bytes bytes;
};

enum pool {
    /* Of the cluster */
    POOL_OBJECTS, /* ids, and session objects */
    POOL_PARTITIONS,
    POOL_IDS, /* of approvals, issuers and tokens */
    POOL_REQUESTS,
    POOL_KEY_NAMES,
    POOL_PARTITION_NAMES,
    POOL_USERS,
    POOL_CLIENTS,
    POOL_NODES,
    POOL_CREDENTIALS,
    POOL_PINS,
    POOL_TICKETS,
    POOL_BLOBS, /* certificates, public keys, ciphertexts and signatures */
    POOL_RECORDS,
    POOL_USES,
    POOL_REVISIONS,
    POOL_TIMES,
    POOL_MECHANISMS,
    POOL_HASHES,
    POOL_ATTRIBUTES,
    /* For the types of fields */
    POOL_SAMPLES, /* one of each pool above, for a field with a name that selects none */
    POOL_FLAGS,
    POOL_ENUMS,
    POOL_NUMBERS,
    POOL_BYTES,
    POOL_MESSAGES,
    POOL_LISTS,
    POOL_ANSWERED, /* what the earlier answers of a story contain */
    POOLS
};

/* Add a copy to a pool that lacks the value. */
void values_add(enum pool pool, struct bytes bytes);
void values_add_number(enum pool pool, uint64_t number);
/* Fill the general pools, after those of the cluster. */
void values_open(void);

/* Take the numbers and bytes of an answer into POOL_ANSWERED. They are borrowed until
 * values_forget(). */
void values_learn(const ProtobufCMessage *answer);
void values_forget(void);

/* The pools for one value of @field, as bits 1 << pool. */
unsigned values_for(const ProtobufCFieldDescriptor *field);
unsigned values_count(unsigned pools);
/* Indexes from values_count() on select from the earlier answers, and then from all pools. */
struct value values_at(unsigned pools, unsigned index);

#define VALUES_LONG 1025u /* the largest constant size in POOL_BYTES */

/* @size printable bytes without an end. */
#define VALUES_FILLER_MAX (1u << 20 | 1u)
struct bytes values_filler(size_t size);

#endif
