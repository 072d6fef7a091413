/* Gives Jansson memory that is wiped when it is released, and stops it where memory runs out.
 *
 * Jansson 2.14 ignores some failed allocations. Its parser then drops characters or reads beyond
 * its buffer (see lex_save in its load.c), and its writer leaves out parts of names. The gateway
 * therefore parses and writes JSON only through these functions. Thread: any. */
#ifndef QH_GATEWAY_CORE_JSONMEM_H
#define QH_GATEWAY_CORE_JSONMEM_H

#include <jansson.h>

#include "base/bytes.h"
#include "gateway/core/wipe.h"

/* Thread: before any other, and before any function of Jansson. */
void jsonmem_install(void);

/* Has Jansson lacked memory in this thread since the last call? A request then ends with a server's
 * error, because any of its values may be incomplete. */
bool jsonmem_was_short(void);

/* Like json_loadb(). After an error, *ret_position is the byte at which it was found.
 * Owns: json_decref(). */
json_t *jsonmem_load(struct bytes text, size_t flags, int *ret_position);
/* Append @value to @output in compact form. Returns false without memory. */
bool jsonmem_dump(const json_t *value, struct wipe_buffer *output);

#endif
