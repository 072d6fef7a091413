/* Builds a well-formed request for every operation of the protocol. A request refers to nothing
 * that exists, except the subject that its right names. A node that permits the request gives the
 * answer in the table. */
#ifndef QH_TESTS_SECURITY_RIGHTS_FILL_H
#define QH_TESTS_SECURITY_RIGHTS_FILL_H

#include "hsm/object.h"
#include "tests/security/rights.h"

/* The keys in the partition that the requests use. */
struct rights_scenario {
    uint8_t public_key[OBJECT_ID_SIZE];  /* AES, CKA_PRIVATE false */
    uint8_t private_key[OBJECT_ID_SIZE]; /* AES */
    uint8_t wrapped[24];                 /* an AES key under private_key */
};

/* Build a request for @op with its required fields. @about has bits of enum rights_about.
 * Owns: wire_message_free(). */
Quadhsm__Request *rights_fill(unsigned op, unsigned about, const struct rights_scenario *scenario);

#endif
