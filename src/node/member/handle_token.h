/* Makes and checks join tokens, for the handlers that replace nodes and admit them. */
#ifndef QH_NODE_HANDLE_TOKEN_H
#define QH_NODE_HANDLE_TOKEN_H

#include "hsm/join_token.h"
#include "hsm/reseal/stolen.h"
#include "node/change/change.h"

/* Put a new token into @list, and its text into the answer. Only a node with the name @node can use
 * the token; "" allows any name.
 * Errors: QH_EREFUSED (the node was stolen), QH_ELIMIT, and those of loading, sealing and
 *         answering. Thread: control. */
QH_RESULT handle_token_add(struct request *request, const struct store *store, const char *node,
                           enum node_kind kind, uint32_t lifetime_s, struct change_list *list,
                           const char **ret_detail);
/* Put the record of @token into @list. The token ends with @client and with the login of @ticket.
 * Errors: those of change_put_record(). */
QH_RESULT handle_token_put(const struct request *request, const uint8_t client[CLIENT_ID_SIZE],
                           const struct ticket *ticket, const struct join_token *token,
                           const char *node, uint64_t expires_unix_ms, struct change_list *list);
/* Check that a node of @kind could join now, in the place of @replaced, which may be NULL.
 * Errors: QH_EREFUSED, QH_ELIMIT, each with a detail. */
QH_RESULT handle_token_check_room(const struct directory *directory, enum node_kind kind,
                                  const struct directory_node *replaced, const char **ret_detail);
QH_RESULT handle_token_check_lifetime(uint32_t lifetime_s, const char **ret_detail); /* QH_EINVAL */
/* The detail of a refusal for this host (base/explain.h). */
const char *handle_token_explain_stolen(const struct stolen_host *stolen);
/* Has the token not expired yet? */
bool handle_token_lasts(const Qhrec__JoinToken *token, uint64_t now_unix_ms);
/* Is the token still valid? It becomes invalid when the password, user or client that it was made
 * with changes or is removed. Inside view_enter(). */
bool handle_token_holds(const struct directory *directory, const Qhrec__JoinToken *token);

#endif
