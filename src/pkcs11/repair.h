/* Repairs templates of new objects that other tokens accept and that a node would refuse, if their
 * meaning is certain. No repair gives a key a right or removes a protection. The repairs are made
 * in the module, so they also work with older nodes. doc/mechanisms.md lists them. */
#ifndef QH_PKCS11_REPAIR_H
#define QH_PKCS11_REPAIR_H

#include "pkcs11/template.h"

/* For C_CreateObject and C_UnwrapKey. Errors: CKR_PARAMETER_SET_NOT_SUPPORTED. */
CKR_RESULT repair_imported(struct template *template);

/* The mechanism that generates the pair which the application means by @type and @public. */
CK_MECHANISM_TYPE repair_pair_mechanism(CK_MECHANISM_TYPE type, const struct template *public);
/* For C_GenerateKeyPair. @public may borrow from @private afterwards.
 * Errors: CKR_PARAMETER_SET_NOT_SUPPORTED, CKR_TEMPLATE_INCONSISTENT (two parameter sets). */
CKR_RESULT repair_pair(CK_KEY_TYPE key_type, struct template *public, struct template *private);

/* For C_DeriveKey with the key @base. */
void repair_derived(const struct quadhsm_mechanism *mechanism, const struct quadhsm_object *base,
                    struct template *template);

#endif
