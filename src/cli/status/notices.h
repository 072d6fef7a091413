/* Words the notices of `cluster status` and `doctor`. A notice is about what programs do with their
 * keys, or about a long hold. Unlike a finding, it changes no verdict and no exit status. A list of
 * notices is the JSON array that --json prints. Thread: one. */
#ifndef QH_CLI_STATUS_NOTICES_H
#define QH_CLI_STATUS_NOTICES_H

#include "cli/term/output.h"
#include "health/facts.h"
#include "proto/quadhsm.pb-c.h"

/* Return the notices about keys that have repeated an IV of zeroes. Owns: json_decref(). */
json_t *notices_of_zero_ivs(const struct facts_zero_ivs *zero_ivs);
/* Return those about keys that need no login, can be exported or are not fixed, and about
 * shared PINs beside limited users. @setup may be NULL.
 * Owns: json_decref(). */
json_t *notices_of_loose_keys(const Quadhsm__Setup *setup);
/* Return the one about a hold that has kept a newer format version back for NOTICES_HOLD_DAYS.
 * Owns: json_decref(). */
#define NOTICES_HOLD_DAYS 14u
json_t *notices_of_hold(const struct facts *facts);
/* Prints nothing with --json. */
void notices_print(const json_t *notices, const struct output *output);

#endif
