/* Finishes requests that make objects. The objects are first made on a service or worker thread.
 * Token objects are then put into the store by a change. Session objects are sealed and returned to
 * the client, and no node keeps them. */
#ifndef QH_NODE_OBJECT_NEW_OBJECTS_H
#define QH_NODE_OBJECT_NEW_OBJECTS_H

#include "hsm/named.h"
#include "node/change/sources.h"
#include "node/object/imposed.h"
#include "node/object/object_context.h"

#define NEW_OBJECTS_MAX 2u /* a key pair */

struct new_objects { /* request->state */
    unsigned count;
    struct object *objects[NEW_OBJECTS_MAX];
    struct sources sources;
    struct imposed imposed;
    uint8_t template_hash[NAMED_NEXT_HASH_SIZE]; /* only of a rotation */
    /* Of an encapsulated secret, for the answer; the size is 0 for other objects. */
    size_t ciphertext_size;
    uint8_t ciphertext[MECH_KEM_CIPHERTEXT_SIZE_MAX];
    /* Made by the SO of PKCS#11, who makes public objects. */
    bool officer;
    /* The object goes into the store, and its source may be gone when the request is repeated. */
    bool once;
};

/* NULL without memory. Owns: the request frees it. */
struct new_objects *new_objects_new(struct request *request);

/* Complete the objects of request->state (imposed.h), and check that the partition's rules and all
 * nodes allow them. Inside view_enter(). Errors: those of imposed_apply(), and those named below.
 */
QH_RESULT new_objects_check(struct request *request, const struct object_context *context,
                            const char **ret_detail);

/* End the request with the objects in @new_objects, or with the error @err. Objects are refused
 * here if the partition's rules do not allow them (QH_EPOLICY, and the errors of
 * rules_judge_made()), or if older nodes of the cluster could not use them (QH_EUNSUPPORTED). */
void new_objects_finish(struct request *request, enum qh_err err);

/* Check objects that the mechanism @type has just generated: this node must have passed its
 * self-test, and under the rule fips a pair must pass a pairwise test. This enters the view.
 * Errors: QH_ESYSTEM, with the reason in the response; those of object_context_open(). */
QH_RESULT new_objects_test(const struct request *request, const struct new_objects *new_objects,
                           CK_MECHANISM_TYPE type);

#endif
