/* Generates the keys of a new version of a name. They have no name yet; named_join() gives it.
 * Pure, except for random bytes. Thread: any. */
#ifndef QH_HSM_NAMED_NEXT_H
#define QH_HSM_NAMED_NEXT_H

#include "hsm/object.h"

/* The mechanism that generates a key like @key.
 * Errors: QH_EKEYTYPE, with *ret_why (such keys can only be imported). */
QH_RESULT named_next_mechanism(const struct object *key, CK_MECHANISM_TYPE *ret_type,
                               const char **ret_why);

/* Generate a key or a pair with the size, uses, protection and labels of @key and of its half
 * @public, which may be NULL. The new key has its own CKA_ID, is active, has no dates and is not
 * trusted. Slow. *ret_public is NULL for a secret key. Errors: those of object_generate(). Owns:
 * object_free(). */
QH_RESULT named_next_generate(const struct object *key, const struct object *public,
                              struct object **ret_key, struct object **ret_public);

/* Generate the HMAC key for the version of @key. It never leaves the cluster.
 * Errors and Owns: as above. */
QH_RESULT named_next_hmac(const struct object *key, struct object **ret_hmac);

#endif
