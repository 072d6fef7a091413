/* Reads, checks, compares and writes all rules of a partition at once. rule.h has their table, and
 * rules_judge.h applies them to keys. Pure. Thread: any.
 *
 * @message is any message with fields of rules or a nested message `rules`: a partition's record, a
 * request that changes it, or an answer. */
#ifndef QH_HSM_RULES_H
#define QH_HSM_RULES_H

#include "hsm/rule.h"

/* Overwrite the rules that @message sets, and leave the others in @rules unchanged. Returns false
 * if this build does not understand a nested rule. */
bool rules_read(const ProtobufCMessage *message, struct rules *rules);

/* Set all fields of rules that @message has. If no nested rule is set, the nested message is left
 * out, as older builds do. Returns false if there is no memory.
 * Owns: @message owns the nested message, and an earlier one is released. */
bool rules_write(const struct rules *rules, ProtobufCMessage *message);

/* The nested message, which wire_message_free() releases. NULL if there is no memory. */
Quadhsm__Rules *rules_message(const struct rules *rules);

/* Check the rules that @message sets. Errors: QH_EINVAL, with the reason in *ret_detail. */
QH_RESULT rules_check(const ProtobufCMessage *message, const char **ret_detail);

/* The number of nested rules that are set. */
unsigned rules_count(const struct rules *rules);

/* The first rule that allows more in @after than in @before, or NULL. */
const struct rule *rules_loosened(const struct rules *before, const struct rules *after);

#endif
