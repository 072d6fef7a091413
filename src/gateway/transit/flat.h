/* Reads and writes the usual JSON of Transit several times faster than jansson, which takes long
 * for each character of a string. A value is simple if it is a string of printable ASCII without
 * escapes, true, false, or a small whole number. An object is flat if each value is simple, or is a
 * list of objects with simple values. jansson does all other JSON. Pure. Thread: any. */
#ifndef QH_GATEWAY_TRANSIT_FLAT_H
#define QH_GATEWAY_TRANSIT_FLAT_H

#include <jansson.h>

#include "base/bytes.h"
#include "gateway/core/wipe.h"

#define FLAT_VALUES_MAX 8192u /* members of all objects, and items of all lists */

/* Returns what json_loadb() would, or NULL unless @text is a flat object. Owns: json_decref(). */
json_t *flat_read(struct bytes text);
/* Append any object or array in its compact form. Returns false without memory. */
bool flat_write(json_t *value, struct wipe_buffer *output);

#endif
