/* Lets this node name one more node to its clients, although that node is no member.
 *
 * Clients learn addresses only from the list of members, which cannot change without a majority.
 * The survivor of a pair could therefore not tell them of a backup that was restored at a new
 * address. A referral grants nothing, because a client checks the certificate and the generation
 * of each node itself. It lasts until the process ends.
 *
 * Thread: any. */
#ifndef QH_NODE_REQUEST_REFERRAL_H
#define QH_NODE_REQUEST_REFERRAL_H

#include "config/address.h"
#include "hsm/directory.h"

struct referral {
    char node[NODE_NAME_LENGTH_MAX + 1]; /* "": there is no referral */
    struct config_address address;
};

/* Replace the referral. */
void referral_set(const struct referral *referral);
struct referral referral_get(void);

/* The revision of the list of endpoints. Each referral raises it, so that clients fetch the list.
 * Call this before referral_get(), so that a list is never older than its revision. */
uint64_t referral_revision(const struct directory *directory);

#endif
