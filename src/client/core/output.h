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

/* Errors: QH_EMALFORMED, QH_EROOM (*ret_size is the size that is needed). */
QH_RESULT output_take(const Quadhsm__Response *response, const struct output *output);

#endif
