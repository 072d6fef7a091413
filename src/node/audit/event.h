/* Makes the events of the audit trail. A change and its event are one transaction, so neither
 * exists without the other. The event's text is made from the descriptions of the request's fields,
 * so new operations need no code here. Bytes are left out, because PINs, passwords and keys are
 * among them.
 *
 * Events need FEATURE_AUDIT. Without it, nodes that do not know events would make changes without
 * one.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_AUDIT_EVENT_H
#define QH_NODE_AUDIT_EVENT_H

#include "node/control/change_list.h"
#include "node/request/used_keys.h"
#include "proto/audit.pb-c.h"

struct view;

#define AUDIT_OBJECTS_MAX 48u     /* objects that one event names: as many as a change can have */
#define AUDIT_LABEL_SIZE_MAX 128u /* bytes of a CKA_LABEL; the rest is cut off */
#define AUDIT_ID_SIZE_MAX 64u     /* bytes of a CKA_ID; the rest is cut off */

/* Add the event of @request to the change that the request makes. The response must be complete.
 * Does nothing while the cluster's format has no events.
 * Errors: those of audit_retention_gate() and record_seal(). */
QH_RESULT audit_event_put(struct change_list *list, const struct request *request,
                          const char **ret_detail);
/* Record an operation that changes nothing, such as a backup. The event is proposed by itself, and
 * the answer does not wait for it. If that fails, the usage log gets it. The node's log gets it in
 * any case. Not inside view_enter(). */
void audit_event_note(const struct request *request);

/* Return the role of the login, or the role whose PIN the request gives. */
uint32_t audit_event_role(const struct request *request);
/* Return the partition that the request is meant for, or NULL. */
const struct directory_partition *audit_event_partition(const struct request *request);

/* Fill in the result of @request, and who has sent it. Without @single the event stands for many
 * requests, and lacks what can differ between them. The fields point into @request. */
void audit_event_set_asker(Quadhsm__AuditEvent *event, const struct request *request, bool single);

/* Fill in what an event says of an object: its class, folder and name, and its CKA_LABEL and
 * CKA_ID, cut to the maximum sizes. The fields point into @from. */
void audit_object_name(const struct object *from, Quadhsm__AuditObject *object);

/* The same for a key that a request has noted. The fields point into @from. */
void audit_object_used(const struct used_key *from, Quadhsm__AuditObject *object);
/* Append the keys that @request has noted to event->objects, unless they are there already. Both
 * that list and @room, which holds the objects in the same order, have USED_KEYS_MAX free places.
 */
void audit_event_add_used(Quadhsm__AuditEvent *event, Quadhsm__AuditObject *room,
                          const struct request *request);
/* Leave out of the objects of @event what the cluster's format does not have yet. */
void audit_event_fit_format(Quadhsm__AuditEvent *event, const struct view *view);

/* Write the outcome of @request to the node's log, without names of keys, and pass the whole event
 * to node->tell. This happens in every format version. */
void audit_event_log(const struct request *request);

/* Events of the audit trail for changes that a node makes by itself, without a request: anchors of
 * the usage log, nodes that became voters, new format versions, and the removal of expired deleted
 * objects. The event is part of the transaction that makes the change, as for requests.
 *
 * Thread: control, inside view_enter(). */

/* Add the event to @list. @operation is a word like those of wire/operation.c, and @details is a
 * text like that of details.h. Does nothing while the cluster's format has no events.
 * Errors: those of record_seal(). */
QH_RESULT audit_own_put(struct change_list *list, const struct node *node, const char *operation,
                        const char *details);

/* Add the event, and the change that it describes: change_update_record() of @key. */
QH_RESULT audit_own_update(struct change_list *list, const struct node *node,
                           const struct record_key *key, const ProtobufCMessage *message,
                           const char *operation, const char *details);

#endif
