/* Copies the bytes of a response to the application: signatures, ciphertexts, wrapped keys, random
 * numbers. */
#ifndef QH_CLIENT_CORE_OUTPUT_H
#define QH_CLIENT_CORE_OUTPUT_H

#include <stddef.h>

#include "base/err.h"
#include "proto/quadhsm.pb-c.h"

/* The application's buffer. */
struct output {
    void *base;
    size_t room;
    size_t *ret_size; /* NULL: exactly @room bytes are expected */
};

/* NULL if the response has another result, or none. */
static inline const Quadhsm__Output *output_of(const Quadhsm__Response *response)
{
    return response->result_case == QUADHSM__RESPONSE__RESULT_OUTPUT ? response->output : NULL;
}

/* Errors: QH_EMALFORMED (also if @message is NULL), QH_EROOM (*ret_size is the needed size). */
QH_RESULT output_copy(const Quadhsm__Output *message, const struct output *output);

#endif
