/* Decides which requests may share a worker and a request to a node, if they wait at the same time.
 *
 * All calls of a group get their answers when the slowest has ended. A group therefore has only
 * small uses of one version of one quick key, with one operation and one login. A cause that delays
 * one of them, such as a missing version or an approval, would also delay the others alone.
 * Thread: the loop's. */
#ifndef QH_GATEWAY_TRANSIT_GROUP_H
#define QH_GATEWAY_TRANSIT_GROUP_H

#include "gateway/transit/call.h"

#define GROUP_BODY_SIZE_MAX 4096u /* bytes */

/* The calls of a group have the same bytes here. */
struct group {
    const struct login *login;
    void (*run)(struct call *call);
    json_int_t key_version;
    uint64_t versions[3]; /* of the ciphertext, the signature and the HMAC; 0: there is none */
    char key[QUADHSM_NAME_SIZE_MAX + 1];
    char address[INET6_ADDRSTRLEN]; /* One request has one caller for the audit trail. */
};

/* Returns false if the call must run alone. This may set the call's input, and does so if it
 * returns true. */
bool group_find(struct call *call, struct bytes body, struct group *ret_group);

#endif
