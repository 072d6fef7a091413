/* Makes a request from one line of text, so that a move is one row of a table.
 *
 *   user_set name=dora role=SO password=secret
 *   copy ref=$guarded -CKA_TOKEN CKA_LABEL:held
 *
 * The first word is the operation, as Request in proto/quadhsm.proto names it. The other words are:
 *
 *   FIELD=VALUE       a field; FIELD.FIELD is in a nested message
 *   ^FIELD=VALUE      a field of the Request itself
 *   +FLAG, -FLAG      an attribute of the template that is true or false
 *   ATTRIBUTE:VALUE   another attribute
 *   /                 the further attributes are those of the private key
 *   !NAME             make no request if the caller knows this name
 *
 * A value is a number, a constant of PKCS#11, the end of an enum's name, the uses of a right, a
 * text, or $NAME for bytes that the caller looks up. A mistake in the text ends the program. */
#ifndef QH_TESTS_SEARCH_MESSAGE_H
#define QH_TESTS_SEARCH_MESSAGE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "proto/quadhsm.pb-c.h"

/* Returns false if there is no such thing now. A number has 8 bytes, and a text ends with a zero
 * byte. An ObjectRef takes an id or a session object. */
typedef bool (*message_look_up)(void *data, const char *name, struct bytes *ret_value);

/* Returns NULL if a name is not known. Owns: wire_message_free(). */
Quadhsm__Request *message_make(const char *text, message_look_up look_up, void *data);

/* The operation of @text, as Quadhsm__Request.op_case. */
unsigned message_operation(const char *text);

/* Equal for equal messages. */
uint64_t message_digest(const ProtobufCMessage *message);

#endif
