/* Transit's types of keys, and hints about which name has which type.
 *
 * The mechanism of a signature depends on the key's type, and a request does not state it. All
 * versions of a name have one type, so the gateway remembers it. A hint is wrong only after the
 * name was destroyed and made again, and the node then refuses the mechanism, or a signature has
 * another size. Thread: any. */
#ifndef QH_GATEWAY_TRANSIT_KIND_H
#define QH_GATEWAY_TRANSIT_KIND_H

#include "client/api/attribute.h"
#include "gateway/transit/call.h"

#define KIND_HINTS_MAX 4096u

enum kind_family { KIND_OTHER, KIND_AES, KIND_HMAC, KIND_ECDSA, KIND_ED25519, KIND_RSA };

struct kind {
    const char *name;
    enum kind_family family;
    size_t size; /* bytes of an AES key, of a curve's order, or of a modulus */
    const char *curve;
};

/* Returns NULL for a type that the gateway does not make. */
const struct kind *kind_named(const char *name);
/* The kind of a secret or private key. Its family may be KIND_OTHER. */
const struct kind *kind_of_key(const struct quadhsm_object *key);

/* The hint for the call's key, or NULL. */
const struct kind *kind_hint(const struct call *call);
/* Ask the cluster for the kind of the call's key, and keep it as a hint. Returns a code of the
 * library. */
int kind_ask(const struct call *call, const struct kind **ret_kind);

#endif
