/* Recognizes a certificate that the cluster has issued to a client in a renewal that it has lost
 * since, by a restore or a recovery (crypto/pki/lineage.h). A front end offers it, and
 * jobs/adopt.c writes it into the client's record. Nothing else has to know of such certificates.
 *
 * Thread: a successor belongs to its connection. The process has one place for an offer, which any
 *         thread may use. */
#ifndef QH_NODE_REQUEST_SUCCESSOR_H
#define QH_NODE_REQUEST_SUCCESSOR_H

#include <openssl/x509.h>

#include "crypto/pki/lineage.h"
#include "node/view/view.h"

#define SUCCESSOR_OFFER_MS 200u /* between two offers of one connection */
/* Only the job can tell whether a successor of the previous certificate has the client's key. Such
 * a client is told to ask again for so long, and is then refused. */
#define SUCCESSOR_DOUBT_MS 1000u

struct successor {
    uint8_t fingerprint[FINGERPRINT_SIZE];
    struct lineage lineage; /* empty until the node has had its keys */
    uint64_t first_offered_ms, offered_ms;
    size_t size;
    uint8_t certificate[]; /* DER */
};

/* Returns NULL if the records know the @certificate of a new connection, or without memory.
 * Owns: free(). Thread: not inside view_enter(). */
struct successor *successor_new(const struct view *view, const X509 *certificate,
                                const uint8_t fingerprint[FINGERPRINT_SIZE]);
/* Offer *@successor if it succeeds a client's certificate. Returns true if the client may be about
 * to be accepted, and should ask again. This frees *@successor, and sets it to NULL, once it is
 * known or can never be. Thread: not inside view_enter(). */
bool successor_offer(const struct view *view, struct successor **successor);
/* Take the last offer, or NULL. Owns: free(). */
struct successor *successor_take(void);

/* The client whose certificate @successor succeeds, or NULL. *ret_newest is false if that is only
 * the client's previous certificate. */
const struct directory_client *successor_client(const struct directory *directory,
                                                const struct successor *successor,
                                                bool *ret_newest);

#endif
