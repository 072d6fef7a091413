/* The shapes of the messages that several requests about objects contain. Pure. Thread: any. */
#ifndef QH_NODE_OBJECT_SHAPES_H
#define QH_NODE_OBJECT_SHAPES_H

#include "node/request/descriptor.h"

extern const struct shape_row shapes_attribute[], shapes_ref[], shapes_mechanism[], shapes_use[];

#define SHAPES_NO_REF "an object is named by its id, or is a session object"
#define SHAPES_NO_MECHANISM "a mechanism is missing"

#define SHAPE_TEMPLATE(T, field)                                                             \
    SHAPE_COUNT(T, field,                                                                    \
                AT_MOST(ATTRIBUTES_MAX, QH_ELIMIT, "a template has at most %u attributes")), \
        SHAPE_EACH_MESSAGE(T, field, shapes_attribute)
#define SHAPE_REF(T, field) \
    SHAPE_GIVEN(T, field, SHAPES_NO_REF), SHAPE_MESSAGE(T, field, shapes_ref)
#define SHAPE_MECHANISM(T) \
    SHAPE_GIVEN(T, mechanism, SHAPES_NO_MECHANISM), SHAPE_MESSAGE(T, mechanism, shapes_mechanism)
#define SHAPE_CONTEXT_TICKET(T) \
    FIELD(T, context_ticket, AT_MOST(TICKET_SIZE_MAX, QH_ENOLOGIN, NULL))

#endif
