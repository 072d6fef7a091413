/* Finds the fields of a request through the protobuf descriptors, and changes them. It knows no
 * operation, so a new field needs no code here. */
#ifndef QH_TESTS_DISPATCH_EDIT_H
#define QH_TESTS_DISPATCH_EDIT_H

#include <stdio.h>

#include "proto/quadhsm.pb-c.h"
#include "tests/dispatch/values.h"

#define EDIT_DEPTH_MAX 6u
#define EDIT_PLACES_MAX 255u

enum place_kind {
    PLACE_VALUE,   /* a field, or an element of a list */
    PLACE_LIST,    /* the length and the order of a list */
    PLACE_TEMPLATE /* a list of attributes, in which an edit sets one */
};

/* A field of a request. The messages and elements on its path need not exist. */
struct place {
    enum place_kind kind;
    unsigned pools; /* of its values */
    unsigned depth; /* 1: a field that all requests have */
    struct {
        const ProtobufCFieldDescriptor *field;
        size_t element; /* of a list */
    } path[EDIT_DEPTH_MAX];
};

/* List the places of @request, those of its operation first. Returns their number. */
unsigned edit_places(const Quadhsm__Request *request, struct place ret_places[EDIT_PLACES_MAX]);

/* Unpack a request for editing. It is valid until the next call. */
Quadhsm__Request *edit_begin(struct bytes packed);
/* @request borrows the bytes of @value. */
void edit_apply(Quadhsm__Request *request, const struct place *place, struct value value);

void edit_print(FILE *file, const struct place *place, struct value value);

#endif
