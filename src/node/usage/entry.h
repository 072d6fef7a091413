/* A use of a key on its way to the usage log (usage.h). */
#ifndef QH_NODE_USAGE_ENTRY_H
#define QH_NODE_USAGE_ENTRY_H

#include <sys/queue.h>

#include "node/request/request.h"
#include "node/usage/group.h"

#define USAGE_NUMBER_SIZE_MAX 11u /* bytes of AuditEvent.number */
#define USAGE_BODY_SIZE_MAX (USAGE_EVENT_SIZE_MAX - USAGE_NUMBER_SIZE_MAX)

/* A use that is to be written. */
struct usage_entry {
    struct usage_entry *next;
    /* The answer that waits for the write, or NULL. After usage_queue_push() it belongs to the
     * queue until usage_queue_claim(). */
    struct request *request;
    LIST_ENTRY(usage_entry) held;
    bool has_result; /* the answer has a result of the key, which can be withheld */
    bool required;   /* if the use cannot be written, the answer is withheld */
    bool foreign;    /* a change, which is in the cluster's trail: only syslog and files get it */
    bool receipt;    /* the answer gets a receipt */
    bool has_public_key;
    uint8_t public_key[32]; /* hash of the key, for the receipt */
    uint64_t count;         /* the number of uses that it stands for */
    uint64_t number;        /* set by the writer, like @link */
    uint8_t link[AUDIT_LINK_SIZE];
    size_t size;
    uint8_t event[]; /* AuditEvent without number */
};

#endif
