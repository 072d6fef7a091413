/* Gives the cluster's authority a new key, without locking out clients that know only an old one.
 *
 * The authority keeps its name, and the old key certifies the new one (RFC 4210, 4.4). After two
 * rollovers a node presents this chain, in which a client stops at the first key that it trusts:
 *
 *   node, by key 2  |  key 2, by key 1  |  key 1, by key 0  |  key 2, by itself
 *
 * The name must stay, because each root has pathlen:0, and only self-issued certificates do not
 * count for that (RFC 5280, 4.2.1.9). Trust leads only forward: no new key certifies an old one.
 *
 * Pure. Thread: any. */
#ifndef QH_CRYPTO_PKI_ROLLOVER_H
#define QH_CRYPTO_PKI_ROLLOVER_H

#include "crypto/pki/pki.h"

/* Beyond either limit the oldest keys are forgotten. Only RSA keys and very long names reach the
 * second limit, which keeps the authority within one record. */
#define ROLLOVER_KEYS_MAX 25u
#define ROLLOVER_TEXT_SIZE_MAX 49152u /* bytes, of both texts together */

/* The authority's former keys. Both texts are PEM, with one certificate for each key, the newest
 * first. They are empty before the first rollover. */
struct rollover_former {
    struct bytes roots;   /* each key's own certificate */
    struct bytes crosses; /* each key's certificate for its successor */
};

struct rollover_order {
    struct bytes cert; /* DER; with @key, the authority until now */
    const struct secret *key;
    struct rollover_former former;
    struct bytes owner_cert;        /* DER */
    const struct secret *owner_key; /* the new key; NULL: one is generated */
    uint64_t now_unix_s;
};

struct rollover {
    struct buffer cert; /* DER */
    struct secret *key;
    struct buffer roots, crosses; /* as in struct rollover_former */
    uint64_t owner_ends_unix_s;   /* of the order's @owner_cert, or 0 */
};

/* Errors: QH_EINVAL (the owner's authority; *ret_detail is then a static text for the user),
 *         QH_EMALFORMED (the authority until now), QH_ENOMEM, QH_ESYSTEM.
 * Owns:   rollover_free(). */
QH_RESULT rollover_make(const struct rollover_order *order, struct rollover *ret_made,
                        const char **ret_detail);
void rollover_free(struct rollover *made);

/* Has the key of @ca_cert signed @cert? Both are DER. */
bool rollover_is_issuer(struct bytes ca_cert, struct bytes cert);
/* Does one of a client's @anchors lead to @node_cert, perhaps through @crosses? @node_cert is DER,
 * and the others are PEM. Only signatures are checked. */
bool rollover_is_anchored(struct bytes anchors, struct bytes crosses, struct bytes node_cert);

#endif
