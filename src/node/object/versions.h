/* Builds the changes that add a version to a name (hsm/named.h). One transaction has the keys, the
 * name object and the new labels of the version before. It compares the name object, so the changes
 * of one name happen one after the other.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_OBJECT_VERSIONS_H
#define QH_NODE_OBJECT_VERSIONS_H

#include "hsm/named.h"
#include "node/object/object_context.h"

/* The change that is being built. */
struct versions {
    struct request *request;
    const struct object_context *context;
    const struct store *store;
    struct change_list *changes;
    struct object_answer *answer;
    const char **detail; /* of an error */
};

enum versions_way {
    VERSIONS_GIVEN,   /* a new key whose template has a name, and perhaps a version */
    VERSIONS_ROTATED, /* a new key for the next version */
    VERSIONS_ADOPTED  /* a stored key that becomes version 1 */
};

/* Add @key and its half @public to @name. @public may be NULL. With VERSIONS_GIVEN @key may be NULL
 * instead, which adds the public key to an imported private key. The answer gets the halves, the
 * public one first. Except with VERSIONS_GIVEN, the name object precedes them.
 *
 * Errors: QH_EEXIST, QH_ENOTFOUND, QH_ETEMPLATE, QH_EATTRVALUE, QH_EKEYTYPE, QH_EKEYUSE,
 * QH_EREFUSED, QH_ECONFLICT, QH_ELIMIT, and those of object_context_put(). */
QH_RESULT versions_add(const struct versions *versions, enum versions_way way, struct bytes name,
                       const struct object *key, const struct object *public);

/* Open a stored object with its key material, and refuse the change if the record changes.
 * Errors: QH_ENOTFOUND, and those of object_open(). Owns: object_free(). */
QH_RESULT versions_load(const struct versions *versions, const uint8_t id[OBJECT_ID_SIZE],
                        struct object **ret_object);

/* The key of the last version of @head, or NULL. The change is refused if that key changes. Its
 * successor needs *ret_marks (hsm/object_origin.h). */
const struct object *versions_last(const struct versions *versions, const struct object *head,
                                   unsigned *ret_marks);

/* Why a disabled name gets no further version. */
extern const char versions_disabled[];

/* Do @rules allow a next version like @key? Errors: those of named_next_mechanism() and of
 * hsm/rules_judge.h. Thread: any. */
QH_RESULT versions_check_rules(const struct rules *rules, const struct object *key,
                               const char **ret_detail);

/* Servers may already depend on a pending version, so no new version overtakes it.
 * Errors: QH_EKEYUSE, with a detail. Thread: any, inside view_enter(). */
QH_RESULT versions_check_pending(const struct request *request,
                                 const struct directory_partition *partition,
                                 const struct object *head, const char **ret_detail);

/* Is @request a rotation by the schedule, and not by a client? */
bool versions_is_scheduled(const struct request *request);
/* Is it one that leaves its version pending? */
bool versions_prepares(const struct request *request);
/* The message of a rotation of any kind. */
const Quadhsm__KeyRotate *versions_rotation(const struct request *request);

#endif
