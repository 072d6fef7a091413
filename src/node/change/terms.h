/* Says on which terms the log takes the change of a request, and explains its refusal.
 *
 * Restrictions and the counts of wrong PINs are always urgent. Other small changes that may be
 * needed in a hurry are urgent too, but a program can repeat those without end. Each client
 * therefore has only a few places for them, and its further ones are ordinary changes.
 *
 * Thread: control. */
#ifndef QH_NODE_CHANGE_TERMS_H
#define QH_NODE_CHANGE_TERMS_H

#include <sys/queue.h>

#include "node/request/request.h"
#include "raft-glue/log/propose.h"

#define TERMS_PLACES_MAX 4u /* of one client at one node */

/* Both are all zero at first. */
struct terms_place {
    const struct request *request; /* NULL: the place is not taken */
    LIST_ENTRY(terms_place) in_places;
};
LIST_HEAD(terms_places, terms_place);

/* The terms of the change that was just built for @request. This may put @place into @places, so
 * call terms_end() when the proposal has ended or failed.
 * Owns: the result points to the request's caller. */
struct propose_terms terms_begin(struct terms_places *places, struct terms_place *place,
                                 const struct request *request, unsigned timeout_ms);
void terms_end(struct terms_place *place);

/* Make the response ask the client to come back after @retry_after_ms. Returns the detail for
 * QH_EBUSY. */
const char *terms_refuse(struct request *request, uint32_t retry_after_ms);

#endif
