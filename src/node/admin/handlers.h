/* Handlers for the cluster, nodes, partitions and clients. There is one function for each operation
 * of the protocol, and handlers.c lists it. A handler begins on the service thread, after the
 * request was authorized and has waited for its revision. It ends with request_answer(), either at
 * once or after request_run_on(). */
#ifndef QH_NODE_ADMIN_HANDLERS_H
#define QH_NODE_ADMIN_HANDLERS_H

#include "base/node_kind.h"
#include "node/change/change.h"
#include "node/request/request.h"

/* handle_audit.c */
void handle_audit_read(struct request *request);
void handle_audit_exported(struct request *request);
/* handle_usage.c */
void handle_usage_read(struct request *request);
/* handle_monitor.c */
void handle_monitor_set(struct request *request);
void handle_cluster_limits(struct request *request);
/* handle_approval.c */
void handle_approval_policy(struct request *request);
void handle_approval_list(struct request *request);
void handle_approval_sign(struct request *request);
void handle_approval_ask(struct request *request);
/* handle_rules.c */
void handle_partition_policy(struct request *request);
void handle_partition_rules(struct request *request);
/* handle_unlock_policy.c */
void handle_unlock_policy(struct request *request);
/* handle_node_key.c: the side of the member that is asked for the key */
void handle_node_key(struct request *request);
/* The reason that a removed node gets. That node recognises the text, so it must not change. */
#define HANDLE_NODE_KEY_REMOVED "the cluster has removed this node"
/* Hash what the signature of a NodeKey covers. @exporter is the connection's. Errors: QH_ENOMEM.
 * Thread: any. */
QH_RESULT handle_node_key_hash(const Quadhsm__NodeKey *ask, const uint8_t exporter[32],
                               uint8_t ret_hash[FINGERPRINT_SIZE]);
/* handle_unlock_share.c */
void handle_node_unlock_share(struct request *request);
/* handle_zeroize.c */
void handle_zeroize(struct request *request);
void handle_node_zeroize(struct request *request);
/* handle_partition.c */
void handle_partition_create(struct request *request);
void handle_partition_delete(struct request *request);
void handle_partition_list(struct request *request);
/* handle_partition_init.c */
void handle_partition_init(struct request *request);
/* handle_client.c */
void handle_client_enroll(struct request *request);
void handle_client_revoke(struct request *request);
void handle_client_list(struct request *request);
/* handle_token.c */
void handle_token_create(struct request *request);
/* Put a new token into @list, and its text into the answer. Only a node with the name @node can use
 * the token; "" allows any name.
 * Errors: QH_ELIMIT, and those of loading, sealing and answering. Thread: control. */
QH_RESULT handle_token_add(struct request *request, const struct store *store, const char *node,
                           enum node_kind kind, uint32_t lifetime_s, struct change_list *list,
                           const char **ret_detail);
/* Check that a node of @kind could join now, in the place of @replaced, which may be NULL.
 * Errors: QH_EREFUSED, QH_ELIMIT, each with a detail. */
QH_RESULT handle_token_check_room(const struct directory *directory, enum node_kind kind,
                                  const struct directory_node *replaced, const char **ret_detail);
bool handle_token_lifetime_valid(uint32_t lifetime_s);
/* Has the token not expired yet? */
bool handle_token_lasts(const Qhrec__JoinToken *token, uint64_t now_unix_ms);
/* Is the token still valid? It becomes invalid when the password, user or client that it was made
 * with changes or is removed. Inside view_enter(). */
bool handle_token_holds(const struct directory *directory, const Qhrec__JoinToken *token);
/* handle_endpoints.c */
void handle_endpoints(struct request *request);
/* handle_cluster.c */
void handle_cluster_status(struct request *request);
/* handle_members.c */
void handle_node_remove(struct request *request);
void handle_node_replace(struct request *request);
void handle_node_drain(struct request *request);
void handle_leader_transfer(struct request *request);
/* handle_placement.c */
void handle_node_promote(struct request *request);
void handle_node_demote(struct request *request);
void handle_cluster_prefer(struct request *request);
void handle_cluster_repair(struct request *request);
/* handle_node_status.c */
void handle_node_status(struct request *request);
void handle_node_announce(struct request *request);
/* handle_node_init.c */
void handle_node_init(struct request *request);
/* handle_node_join.c */
void handle_node_join(struct request *request);
/* handle_node_unlock.c */
void handle_node_unlock(struct request *request);
/* Can the node be unlocked now? Errors: QH_EUNINITIALIZED, QH_EINVAL (a witness), QH_EEXIST.
 * Thread: control. */
QH_RESULT handle_node_unlock_check(const struct node *node, const char **ret_detail);
/* handle_join.c: the side of the member that is asked to let a node join */
void handle_join(struct request *request);
void handle_announce(struct request *request);
/* handle_renew.c */
void handle_client_renew(struct request *request);
void handle_client_reissue(struct request *request);
void handle_node_renew(struct request *request);
/* handle_access.c */
void handle_client_access(struct request *request);
/* handle_node_rekey.c */
void handle_node_rekey(struct request *request);
/* handle_backup.c */
void handle_backup_read(struct request *request);
void handle_backup_done(struct request *request);
void handle_backup_settings(struct request *request);
void handle_record_restore(struct request *request);
/* handle_trash.c */
void handle_trash_list(struct request *request);
void handle_trash_restore(struct request *request);

#endif
