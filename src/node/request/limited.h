/* Applies the rights of a limited user (wire/key_rights.h) to one stored object. The gate for uses
 * (object/key_gate.h), the gate for changes (change/limited_gate.h) and the lists ask here.
 * Thread: any, inside view_enter(). */
#ifndef QH_NODE_REQUEST_LIMITED_H
#define QH_NODE_REQUEST_LIMITED_H

#include "hsm/object.h"
#include "node/request/request.h"
#include "wire/key_rights.h"

/* The rights that the request's user has now. NULL: it is unlimited, or there is no named user. */
const struct key_rights *limited_rights(const struct request *request);

/* The result points into @object. */
struct key_rights_target limited_target(const struct object *object);

/* Is @object a secret or private key, or another private object? All others can be read and used
 * without a login, so no right is needed for that. */
static inline bool limited_guards(const struct object *object)
{
    return object->is_private || object_has_secret(object);
}

/* Decrypting with such a key would open the keys that were wrapped for it. */
static inline bool limited_key_wraps(const struct object *key)
{
    return object_has_secret(key) && (object_flag(key, CKA_WRAP) || object_flag(key, CKA_UNWRAP));
}

#define LIMITED_ANY_USE 0u

/* Check that the user has all of @uses on @object, and also `export` on a private data object.
 * Errors: QH_EPOLICY; *ret_why names the missing right. Released clients would report QH_EPERM as a
 * missing login. */
QH_RESULT limited_require(const struct request *request, const struct object *object, unsigned uses,
                          const char **ret_why);

/* Does a list show @object to a limited user with @rights? A public object in another place than
 * the user's own also needs a right, because its label may be that of one of the user's keys. Only
 * trusted objects outside all folders are shown to everybody, because each export needs one. */
bool limited_sees(const struct key_rights *rights, const struct object *object);

/* Refuse what no right can allow. @what completes "a limited user cannot". Returns QH_EPOLICY. */
QH_RESULT limited_refuse(const char *what, const char **ret_why);

#endif
