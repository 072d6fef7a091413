/* Checks a structure of KMIP against a table of its fields, so that the code which reads it can
 * rely on their types. The order of fields is free, and those with tags of vendors are ignored.
 * Thread: any. */
#ifndef QH_GATEWAY_KMIP_SCHEMA_H
#define QH_GATEWAY_KMIP_SCHEMA_H

#include "gateway/kmip/fault.h"
#include "gateway/kmip/ttlv.h"
#include "gateway/kmip/words.h"

#define SCHEMA_REPEATS_MAX 256u /* instances of one field in a structure */

enum schema_flag { SCHEMA_REQUIRED = 1, SCHEMA_MANY = 2 };

/* A table ends with a row of zeros. */
struct schema_field {
    uint32_t tag;
    enum ttlv_type type, other_type; /* @type 0: any */
    unsigned flags;
    const struct schema_field *fields; /* of a structure; NULL: they are not checked here */
    const char *refusal;               /* not NULL: the field is not supported, for this reason */
};

/* @structure has passed ttlv_check(). */
bool schema_check(struct ttlv structure, const struct schema_field *fields, struct fault *fault);

#endif
