/* Renews the client's certificate, so that applications never have to be stopped for it.
 *
 * When two thirds of its validity are over, the prober asks a node for a new certificate for the
 * same key, and replaces the files in the client's folder. Other processes that use the same folder
 * find it there. Other machines renew theirs themselves. New connections present the new
 * certificate one minute later, when all nodes know it. The old one stays valid until it expires.
 * If the files cannot be written, the process keeps the new certificate in memory, and uses it from
 * the last day of the old one. So do its relatives by fork() (client/core/renewal_state.h).
 *
 * Thread: the handle's lock protects a renewal. The functions take it themselves unless they say
 *   otherwise. */
#ifndef QH_CLIENT_CLUSTER_RENEWAL_H
#define QH_CLIENT_CLUSTER_RENEWAL_H

#include <stdbool.h>

#include "proto/quadhsm.pb-c.h"

#define RENEWAL_ANSWER_MS 3000u /* how long a node may take to commit the new certificate */
#define RENEWAL_TEXT_ROOM 320u

struct quadhsm;

/* Call this after the handle's TLS context was made. */
void renewal_open(struct quadhsm *handle);
/* Call this after the context was replaced. Thread: with the lock. */
void renewal_restart(struct quadhsm *handle);
void renewal_close(struct quadhsm *handle);

/* Check whether another process or an operator has provided a new certificate. This is cheap, and
 * is called in every turn of the prober, and before a call if no thread probes. Thread: with the
 * lock. */
void renewal_look(struct quadhsm *handle);

/* Returns true if it is time to ask a node.
 * Thread: with the lock. */
bool renewal_is_due(const struct quadhsm *handle);

/* Returns true if it is time to ask a node. For a day, no other caller then gets true. *ret_renew
 * is the request to send.
 * Owns: release ret_renew->csr.data with free(). */
bool renewal_begin(struct quadhsm *handle, Quadhsm__ClientRenew *ret_renew);
/* Handle the node's answer. */
void renewal_end(struct quadhsm *handle, const Quadhsm__Response *response);

/* Explain problems of the certificate for the detail of a failed call: it has expired, or it
 * expires soon and cannot be renewed, and what to do about it. Empty if there is no problem. */
void renewal_explain(struct quadhsm *handle, char ret_text[RENEWAL_TEXT_ROOM]);

#endif
