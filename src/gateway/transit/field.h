/* Reads the JSON of a request as leniently as Vault does, and writes Base64.
 *
 * A member that is null counts as missing. A function that finds a wrong value fails the call with
 * the status 400, and returns what it returns for a missing one. Thread: the call's. */
#ifndef QH_GATEWAY_TRANSIT_FIELD_H
#define QH_GATEWAY_TRANSIT_FIELD_H

#include "gateway/transit/call.h"

#define FIELD_DEPTH_MAX 8u      /* objects and arrays within each other */
#define FIELD_VALUES_MAX 16384u /* in one body */

/* Bytes that a field has carried. Release them with wipe_free(@base). */
struct field_data {
    uint8_t *base;
    size_t size;
};

/* Set the call's input. An empty body, and null, count as an empty object. A call that
 * has its input keeps it. */
bool field_parse(struct call *call, struct bytes body);

bool field_has(const json_t *object, const char *name);
const char *field_text(struct call *call, const json_t *object, const char *name,
                       const char *missing);
/* A number from 0 to UINT32_MAX, also as a string. */
uint32_t field_number(struct call *call, const json_t *object, const char *name, uint32_t missing);
/* true, false, or a string or number that stands for one of them. */
bool field_flag(struct call *call, const json_t *object, const char *name);
/* Seconds, or a text such as "1h30m". */
uint32_t field_seconds(struct call *call, const json_t *object, const char *name);
/* Base64. A missing member gives no bytes. */
struct field_data field_bytes(struct call *call, const json_t *object, const char *name);
/* "vault:vN:" and Base64, which with @url has the alphabet of URLs and no padding. */
struct field_data field_versioned(struct call *call, const json_t *object, const char *name,
                                  bool url, uint32_t *ret_version);

/* The reverse of the last two. With @version 0 there is no prefix. Returns NULL without memory. */
json_t *field_encode(struct bytes data, uint32_t version, bool url);

#endif
