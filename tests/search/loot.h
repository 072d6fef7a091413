/* Gets all that one can get out of an answer, with real cryptography and further requests. */
#ifndef QH_TESTS_SEARCH_LOOT_H
#define QH_TESTS_SEARCH_LOOT_H

#include <stdbool.h>

#include "proto/quadhsm.pb-c.h"

/* Look for watched keys in @response, and in what it wraps. Join a node if it has a token. Read and
 * open the backup that it begins, as the client with @fingerprint. This adds to *ret_keys and can
 * set *ret_master_key. @response is no longer valid afterwards. */
void loot_take(const Quadhsm__Request *message, const Quadhsm__Response *response,
               const uint8_t *fingerprint, unsigned *ret_keys, bool *ret_master_key);

#endif
