/* Handlers for keys and other objects. There is one function for each operation of the protocol,
 * and handlers.c lists it. A handler begins on the service thread, after the request was authorized
 * and has waited for its revision. It ends with request_answer(), either at once or after
 * request_run_on(). */
#ifndef QH_NODE_OBJECT_HANDLERS_H
#define QH_NODE_OBJECT_HANDLERS_H

#include "node/request/request.h"

/* handle_use.c */
void handle_ping(struct request *request);
void handle_random(struct request *request);
void handle_use(struct request *request);
/* use_many.c */
void handle_use_many(struct request *request);
/* handle_use_stream.c */
void handle_use_stream(struct request *request);
/* handle_wrap_derive.c */
void handle_replace(struct request *request);
void handle_hand_out(struct request *request);
void handle_wrap(struct request *request);
void handle_unwrap(struct request *request);
void handle_derive(struct request *request);
void handle_encapsulate(struct request *request);
void handle_decapsulate(struct request *request);
/* handle_find.c */
void handle_find(struct request *request);
/* handle_make.c */
void handle_create(struct request *request);
void handle_generate(struct request *request);
void handle_copy(struct request *request);
/* handle_name.c */
void handle_key_name(struct request *request);
void handle_key_rotate(struct request *request);
void handle_key_rotate_due(struct request *request);
/* handle_object.c */
void handle_destroy(struct request *request);
void handle_set_attributes(struct request *request);

#endif
