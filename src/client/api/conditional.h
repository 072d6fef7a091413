/* The gateway's changes on condition of an object's revision, so that two gateways do not undo each
 * other's work. They are not in quadhsm.h, because a released node would ignore the condition of
 * a destruction. A gateway never meets such a node.
 *
 * Each function returns a code of quadhsm.h. It is QUADHSM_ECONFLICT if the object in the cluster
 * has another revision. Thread: any. */
#ifndef QH_CLIENT_API_CONDITIONAL_H
#define QH_CLIENT_API_CONDITIONAL_H

#include "client/quadhsm.h"

/* Errors: also those of quadhsm_destroy(). */
int conditional_destroy(struct quadhsm_token *token, const struct quadhsm_object *object);

/* How long the cluster keeps destroyed objects; 0: not at all. */
int conditional_keep_period(struct quadhsm *handle, uint32_t *ret_keep_s);

/* Generate a secret token key and change the key @old in one transaction, in which names can move.
 * @changes has only the label and the tags. The keys get QUADHSM_CKA_REPLACES and
 * QUADHSM_CKA_REPLACED_BY.
 * Errors: also those of quadhsm_generate() and quadhsm_set_attributes(), QUADHSM_EEXIST (the
 * successor of @old exists), QUADHSM_EKEYTYPE (@old has versions), QUADHSM_EREFUSED (it is marked).
 * Owns: release *ret_object, the new key, with quadhsm_object_free(). */
int conditional_replace(struct quadhsm_token *token, const struct quadhsm_object *old,
                        const struct quadhsm_attribute *changes, size_t change_count,
                        const struct quadhsm_mechanism *mechanism,
                        const struct quadhsm_attribute *attributes, size_t count,
                        struct quadhsm_object **ret_object);

#endif
