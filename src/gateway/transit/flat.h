/* Reads and writes the usual JSON of Transit several times faster than jansson, which takes long
 * for each character of a string. An object is flat if its names and values are strings of
 * printable ASCII without escapes. jansson does all other JSON. Pure. Thread: any. */
#ifndef QH_GATEWAY_TRANSIT_FLAT_H
#define QH_GATEWAY_TRANSIT_FLAT_H

#include <jansson.h>

#include "base/bytes.h"
#include "gateway/core/wipe.h"

#define FLAT_MEMBERS_MAX 16u

/* Returns what json_loadb() would, or NULL unless @text is a flat object. Owns: json_decref(). */
json_t *flat_read(struct bytes text);
/* Append any object or array in its compact form. Returns false without memory. */
bool flat_write(json_t *value, struct wipe_buffer *output);

#endif
