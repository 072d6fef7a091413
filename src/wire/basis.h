/* Says which answers a majority must confirm. Nodes and clients share this rule:
 *
 *   On its own records, a node only says "yes" to what an application needs in order to use a key.
 *   Every other answer rests on a commit that began after the request arrived, or is marked as
 *   unconfirmed.
 *
 * node/confirmation.h carries it out, and client/call/latest.h reads the mark. Pure. */
#ifndef QH_WIRE_BASIS_H
#define QH_WIRE_BASIS_H

#include <stdbool.h>

#include "base/err.h"
#include "proto/quadhsm.pb-c.h"

/* Returns true if newer records could turn this answer to @request into a "yes". That is each
 * error except those in the lists of basis.c, an empty first page of a search for a key, and a
 * list of slots without the wanted one. @response is only read if @err is QH_OK. */
bool basis_is_no(const Quadhsm__Request *request, enum qh_err err,
                 const Quadhsm__Response *response);

#endif
