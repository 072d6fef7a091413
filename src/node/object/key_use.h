/* Finds the key that a request names, and opens it if the gate allows that (key_gate.h). Handlers
 * get key material in no other way. */
#ifndef QH_NODE_KEY_USE_H
#define QH_NODE_KEY_USE_H

#include "base/key_name.h"
#include "hsm/object.h"
#include "node/request/request.h"

/* Open the key for @use with @params. Inside view_enter(). A private key needs a login. A key that
 * always authenticates also needs a PIN for this very operation, which @context_ticket proves. NULL
 * says that the PIN was given when this operation began. *ret_key stays valid until the thread
 * opens the next key. *ret_object has no key material and stays valid until view_leave().
 *
 * The key's origins are also judged, and noted for the audit trail (request/used_keys.h).
 *
 * Errors: QH_ELOCKED, QH_ENOTFOUND (also if the reference is forged or of another partition),
 *         QH_ENOLOGIN, those of object_may() and of keycache_get(), QH_EPOLICY (object_is_weak()),
 *         those of rules_judge_use(), QH_EVERSION (the node's OpenSSL does not know such keys, and
 *         another node's may). For the last three, and for a key that is too weak for @use,
 *         the response has the reason. */
QH_RESULT key_use_open(struct request *request, const Quadhsm__ObjectRef *ref, enum object_use use,
                       const struct mech_params *params, const ProtobufCBinaryData *context_ticket,
                       struct key **ret_key, const struct object **ret_object);

/* Call this when the key has encrypted or wrapped, and the response has the end of the result
 * (node/control/zero_iv.h). It may open the key again. Enters the view. */
void key_use_encrypted(const struct request *request, const Quadhsm__ObjectRef *ref,
                       const struct mech_params *params);

/* Set params->legacy_rejection as the other nodes have it. Call this before decrypting or
 * unwrapping, inside view_enter(). */
void key_use_choose_rejection(const struct request *request, struct mech_params *params);

struct key_value {
    struct object *object; /* with the marks of its origins. Owns: object_free() */
    struct bytes bytes;    /* its key material; empty: it has none */
};

/* Open an object for OBJECT_JOIN with @params, or for OBJECT_COPY or OBJECT_HAND_OUT
 * without. The result is not cached. Inside view_enter(). Errors: QH_ELOCKED, QH_ENOTFOUND,
 * QH_EPERM, and those of object_open(), object_context_trace() and key_gate(). */
QH_RESULT key_use_value(struct request *request, const Quadhsm__ObjectRef *ref, enum object_use use,
                        const struct mech_params *params, struct key_value *ret_value);
/* The same for a key that @wrapping is to wrap with @params. */
QH_RESULT key_use_export(struct request *request, const Quadhsm__ObjectRef *ref,
                         const struct object *wrapping, const struct mech_params *params,
                         struct key_value *ret_value);

/* The part of @key's version that a use by name takes. With @is_public, a public key can do it. */
enum key_name_part key_use_part(const struct object *key, CK_MECHANISM_TYPE type, bool is_public);

/* Is the mechanism slow with this key, although it is quick with others? Enters the view. */
bool key_use_is_slow(const struct request *request, const Quadhsm__ObjectRef *ref,
                     const struct mech_info *info);
/* The value for request->cost_class. @secret_half: the use signs, decrypts or derives. Enters the
 * view. */
uint32_t key_use_cost_class(const struct request *request, const Quadhsm__ObjectRef *ref,
                            const struct mech_info *info, bool secret_half);

/* Converts a mechanism, and a kind of use, from a message. */

/* The result points into @mechanism. The salt key of HKDF is left out, because the caller opens
 * it. */
struct mech_params mech_message_params(const Quadhsm__Mechanism *mechanism);

/* A use as objects and mechanisms know it, by a Quadhsm__UseKind that has passed shapes_use. */
extern const struct mech_message_use {
    enum object_use use;
    CK_FLAGS flag;
} mech_message_uses[];

#endif
