/* The process's one connection to the cluster, and its one login. The first request opens both, and
 * a request that finds the login ended renews it. Programs may open and free the provider for each
 * signature, so the connection stays until the process ends.
 *
 * The PIN is the last right one that the program gave, or else the stored one (pin_file.h). A PIN
 * that a node has refused is never sent again.
 *
 * Thread: any, in a call of the provider. */
#ifndef QH_KSP_CONNECTION_H
#define QH_KSP_CONNECTION_H

#include "base/secret.h"
#include "client/quadhsm.h"
#include "ksp/cng.h"

#define CONNECTION_ATTEMPTS_MAX 3u /* of a request whose login keeps ending */

enum connection_need {
    CONNECTION_PUBLIC, /* no login */
    CONNECTION_USE,    /* a login; without it the request fails */
    CONNECTION_SEARCH  /* a login; without it the request succeeds, but finds no private keys */
};

/* Run @request, which makes one call of the library and returns its error. If the login ends
 * meanwhile, log in and run it again. A search is repeated even if it has succeeded.
 * Errors: CNG_SILENT_CONTEXT (there is no PIN), those of link.h, and those of the request. */
CNG_RESULT connection_run(enum connection_need need,
                          int (*request)(struct quadhsm_token *token, void *data), void *data);

/* Have a node check @pin, and keep it for later logins. A wrong PIN does not end the current login.
 * Errors: those of link.h. Owns: this takes @pin. */
CNG_RESULT connection_give_pin(struct secret *pin);

#endif
