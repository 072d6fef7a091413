/* Signs and verifies data that is too large for memory. The library asks the caller for one part at
 * a time. It can ask for a part several times, because Ed25519 reads the data twice, and because
 * the use begins again if its node dies. The functions are in use.c. Thread: any. */
#ifndef QH_CLIENT_API_USE_SOURCE_H
#define QH_CLIENT_API_USE_SOURCE_H

#include <stddef.h>
#include <stdint.h>

#include "client/quadhsm.h"

struct use_source {
    size_t size; /* bytes of all the data */
    /* Return the @size bytes at @offset, at most USE_DATA_SIZE_MAX. They stay valid until the next
     * call. NULL ends the use with an error. Without this function, the data is at @base. */
    const void *(*read)(void *argument, size_t offset, size_t size);
    void *argument;
    const void *base;
};

/* Like quadhsm_sign() and quadhsm_verify(). */
int use_source_sign(struct quadhsm_token *token, const struct quadhsm_object *key,
                    const struct quadhsm_mechanism *mechanism, const struct use_source *source,
                    void *signature, size_t room, size_t *ret_size);
int use_source_verify(struct quadhsm_token *token, const struct quadhsm_object *key,
                      const struct quadhsm_mechanism *mechanism, const struct use_source *source,
                      const void *signature, size_t signature_size);

#endif
