/* Finds and uses the key that a cloud's request names. Thread: the call's worker. */
#ifndef QH_GATEWAY_CLOUD_PROXY_KEY_H
#define QH_GATEWAY_CLOUD_PROXY_KEY_H

#include "client/api/use_item.h"
#include "gateway/cloud/proxy_call.h"

#define PROXY_KEY_GROWTH_MAX 1024u /* bytes by which an output can exceed its input */

/* One version of a name. */
struct proxy_key {
    struct quadhsm_object *object; /* the secret or private key */
    bool disabled;                 /* the version, or its whole name */
    bool active;
};

struct proxy_used {
    struct quadhsm_used result;
    struct use_item_key key;
};

/* Set the call's key from a part of the path. Returns false if the part cannot be a name. */
bool proxy_key_name(struct proxy_call *call, struct bytes part);

/* Does one node, without asking a majority, know the call's key? If not, the call has failed only
 * if no node has accepted the login. */
bool proxy_key_is_named(struct proxy_call *call);
/* Find @version, or with 0 the newest version, or fail the call.
 * Owns: quadhsm_object_free() of the object. */
bool proxy_key_find(struct proxy_call *call, uint32_t version, struct proxy_key *ret_key);
/* The size of an AES or RSA key, or 0 for other keys. */
unsigned proxy_key_bits(const struct quadhsm_object *key, uint64_t *ret_type);

/* Encrypt or decrypt with the call's key, or fail the call. @out has room for @data and
 * PROXY_KEY_GROWTH_MAX. A call that has already failed does nothing. */
bool proxy_key_use(struct proxy_call *call, enum quadhsm_use_kind kind, uint32_t version,
                   const struct quadhsm_mechanism *mechanism, struct bytes data, uint8_t *out,
                   struct proxy_used *ret_used);

#endif
