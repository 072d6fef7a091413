/* Knows which objects of the audit trail --key means. An event has only the label of its moment,
 * and rotations and Re-key change labels. An object therefore counts in all its events if it fits
 * in one event of the cluster's trail. Pure. Thread: one. */
#ifndef QH_CLI_AUDIT_KEYS_H
#define QH_CLI_AUDIT_KEYS_H

#include "cli/object/keyref.h"
#include "proto/quadhsm.pb-c.h"

struct audit_ids { /* sorted */
    uint8_t (*list)[OBJECT_ID_SIZE];
    size_t count;
};

struct audit_link { /* of Re-key */
    uint8_t old[OBJECT_ID_SIZE], successor[OBJECT_ID_SIZE];
};

struct audit_keys { /* all zero at first, except @ref */
    struct keyref ref;
    struct audit_ids ids;    /* of the objects and of their approvals */
    struct audit_ids others; /* of keys that fit, but are known not to be in the given folder */
    /* The names whose newest version has had the text as its label. */
    char (*names)[KEY_NAME_SIZE_MAX + 1];
    size_t name_count;
    /* The version whose parts the text means as an id. 0: none is known. */
    char version_name[KEY_NAME_SIZE_MAX + 1];
    uint32_t version;
    struct audit_link *links; /* of all keys, oldest first */
    size_t link_count;
    bool relabelled; /* An object got the text as its label later. */
    enum qh_err err; /* QH_ENOMEM if an object could not be noted */
};

void audit_keys_learn(struct audit_keys *keys, const Quadhsm__AuditEvent *event);
/* Also count the objects of an answer to audit_resolve, and the keys that they have replaced. Call
 * this after audit_keys_learn() has seen the trail. */
void audit_keys_add(struct audit_keys *keys, const Quadhsm__ObjectList *list);
/* May events that were learnt before the label led to a name tell more? */
bool audit_keys_found_name(const struct audit_keys *keys);
bool audit_keys_have(const struct audit_keys *keys, const Quadhsm__AuditEvent *event);
void audit_keys_close(struct audit_keys *keys);

#endif
