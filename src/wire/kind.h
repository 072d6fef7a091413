/* Translates between a node's kind and its form in messages and records. All of them have the same
 * form: `bool witness` for a node without keys, and `bool replica` for a node without a vote.
 * Passing a message without these fields is a programmer's error. */
#ifndef QH_WIRE_KIND_H
#define QH_WIRE_KIND_H

#include <protobuf-c/protobuf-c.h>

#include "base/node_kind.h"

enum node_kind wire_kind(const ProtobufCMessage *message);
void wire_kind_set(ProtobufCMessage *message, enum node_kind kind);

#endif
