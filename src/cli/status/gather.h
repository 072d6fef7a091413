/* Asks for the cluster's state and measures its nodes, for commands that show or judge the state.
 * Thread: one. */
#ifndef QH_CLI_STATUS_GATHER_H
#define QH_CLI_STATUS_GATHER_H

#include "base/err.h"
#include "client/quadhsm.h"
#include "health/facts.h"
#include "proto/quadhsm.pb-c.h"

/* @ticket is from a login, or empty. Errors: those of cluster_state_ask_as(), QH_EMALFORMED if the
 * node runs another version, QH_ENOMEM. quadhsm_error_detail() has more. */
QH_RESULT status_gather(struct quadhsm *handle, ProtobufCBinaryData ticket, struct facts *ret_view);

#endif
