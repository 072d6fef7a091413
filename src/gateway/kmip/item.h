/* One batch item while a worker serves it, and what all operations share.
 *
 * An operation reads @payload, calls the library and writes the fields of its answer to @out. It
 * returns false after it has set @fault. It may run several times, so it keeps nothing elsewhere.
 * Thread: one worker. */
#ifndef QH_GATEWAY_KMIP_ITEM_H
#define QH_GATEWAY_KMIP_ITEM_H

#include "gateway/kmip/managed.h"

#define ITEM_ATTEMPTS_MAX 32u /* of a change whose object others change at the same time */

/* KMIP's ID Placeholder, which lives for one message. */
struct item_placeholder {
    bool set;
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
};

struct item {
    struct quadhsm_token *token;
    uint64_t revision; /* a recent one of the cluster, or 0 */
    unsigned version;
    struct ttlv payload;
    bool ephemeral; /* the client does not want Data back */
    struct ttlv_writer *out;
    struct item_placeholder placeholder;
    /* item_serve() sets the rest for each attempt. */
    int64_t now_s;
    struct fault fault;
    bool latest;                   /* reads ask a majority */
    bool doubtful;                 /* a failure rests on a read that may be behind */
    struct quadhsm_object *object; /* the item owns it */
    struct managed managed;        /* of @object */
    struct attrs given;
    struct managed_template template;
};

struct item_operation {
    uint32_t code;
    const char *name; /* for the metrics */
    bool (*run)(struct item *item);
    const struct schema_field *fields; /* of the request's payload; NULL: @run checks it */
    /* Of an operation that changes something: the least size of its answer's payload. Otherwise 0.
     */
    size_t answer_size;
};

#define ITEM_ID_SIZE 48u /* bytes that item_put_id() writes */

/* The field that names the object, in a payload's table. item_id() checks its type. */
#define ITEM_ID_FIELD                 \
    {                                 \
        .tag = KMIP_UNIQUE_IDENTIFIER \
    }

/* Check the payload and run @operation. After a failure, @out is as it was. */
bool item_serve(struct item *item, const struct item_operation *operation);

/* The id in the payload, or else the placeholder. */
bool item_id(struct item *item, uint8_t ret_id[QUADHSM_OBJECT_ID_SIZE]);
/* Fill @managed from @object. */
bool item_describe(struct item *item);
/* Read and describe the object that the payload names. */
bool item_load(struct item *item);
/* The same, but refuse a foreign key. */
bool item_load_own(struct item *item);
/* Set the Last Change Date of the loaded object. */
void item_touch(struct item *item);
/* Write @template to the loaded object, on condition that nobody has changed it. */
bool item_save(struct item *item);
/* Refuse @attr unless a client may set it in the way that @flag of attrs.h names. */
bool item_may_set(struct item *item, const struct attr *attr, enum attrs_flag flag);

void item_put_id(struct item *item, const uint8_t id[QUADHSM_OBJECT_ID_SIZE]);
/* The same, and set the placeholder. */
void item_put_new_id(struct item *item, const uint8_t id[QUADHSM_OBJECT_ID_SIZE]);

#endif
