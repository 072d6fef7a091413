/* Shares approvals with nodes before format version 8, so that an approval works across an upgrade
 * and at every node of a mixed cluster.
 *
 * Such a node recognizes a request by Approval.subject, a keyed hash without the asker and without
 * old values. An approval that it has made has no binding. Newer nodes accept that approval for the
 * same subject, but only from the client and user that its text names. As long as the cluster can
 * have older nodes, a new approval also gets a subject.
 *
 * Thread: any, inside view_enter(). */
#ifndef QH_NODE_APPROVAL_LEGACY_H
#define QH_NODE_APPROVAL_LEGACY_H

#include "crypto/core/seal.h"
#include "hsm/object.h"
#include "node/request/request.h"

/* The subject of a change. @whole_command is as for sentence_of_request(). */
void approval_legacy_subject(const struct request *request, Quadhsm__ApprovalKind kind,
                             bool whole_command, uint8_t ret_subject[SEAL_MAC_SIZE]);
/* The subject of an export. Errors: QH_ENOMEM. */
QH_RESULT approval_legacy_export(const struct request *request, const struct object *key,
                                 const struct object *wrapping, uint8_t ret_subject[SEAL_MAC_SIZE]);

/* Give a new @approval its @subject if an older node may read it. @subject is borrowed. */
void approval_legacy_offer(const struct request *request, const uint8_t subject[SEAL_MAC_SIZE],
                           Quadhsm__Approval *approval);
/* Has an older node made @approval for @subject and for the asker of @request? */
bool approval_legacy_fits(const struct request *request, const uint8_t subject[SEAL_MAC_SIZE],
                          const Quadhsm__Approval *approval);

#endif
