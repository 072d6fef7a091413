/* Partitions and logins: functions for the library's own files. */
#ifndef QH_CLIENT_API_TOKEN_H
#define QH_CLIENT_API_TOKEN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "client/cluster/tickets.h"
#include "client/core/allowed.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

#define TOKEN_LOGIN_ATTEMPTS_MAX 4u /* while others keep changing the PIN */

/* Like client_call(), with the token's partition and ticket. If the nodes no longer accept the
 * ticket, the login ends. For the use of a key, the node must have the revision of the login and
 * the min_revision of the request, but not everything that the handle has seen.
 * @ret_response is NULL if only success matters. */
QH_RESULT token_call(struct quadhsm_token *token, Quadhsm__Request *request,
                     Quadhsm__Response **ret_response);

/* The steps that token_call() adds before and after a call whose result is @err. In between,
 * @request borrows from the ticket. */
void token_lend_ticket(struct quadhsm_token *token, Quadhsm__Request *request,
                       struct client_ticket *ret_ticket);
void token_take_ticket_back(struct quadhsm_token *token, Quadhsm__Request *request,
                            struct client_ticket *ticket, enum qh_err err);

/* token_call() in two halves, as client_call_ahead() describes. The caller fills in @request. */
struct token_ahead {
    Quadhsm__Request request;
    struct client_ticket ticket;
    struct call *call; /* NULL: nothing is under way */
};
void token_call_ahead(struct quadhsm_token *token, struct token_ahead *ahead);
QH_RESULT token_call_collect(struct quadhsm_token *token, struct token_ahead *ahead,
                             Quadhsm__Response **ret_response);
/* Does nothing if nothing is under way. */
void token_call_cancel(struct quadhsm_token *token, struct token_ahead *ahead);

struct quadhsm *token_handle(const struct quadhsm_token *token);
/* Was any node ready when the handle last heard of it? This asks no node. */
bool token_has_ready_node(const struct quadhsm_token *token);

/* A copy of the token's partition and ticket, for requests that have no public function.
 * Owns: the caller wipes it. */
void client_token_ticket(struct quadhsm_token *token, struct client_ticket *ret_ticket);

/* Like quadhsm_init_pin() and quadhsm_set_pin(), but the old PIN and its logins stay valid for
 * @overlap_s seconds. If @overlap_s is ROLE_OVERLAP_END and there is no new PIN, token_set_pin()
 * ends an overlap.
 * Errors: as there, and QUADHSM_EUNSUPPORTED while a node runs an older version. */
int token_init_pin(struct quadhsm_token *token, enum quadhsm_role role, const void *pin,
                   size_t pin_size, uint32_t overlap_s);
int token_set_pin(struct quadhsm_token *token, enum quadhsm_role role, const void *old_pin,
                  size_t old_size, const void *new_pin, size_t new_size, uint32_t overlap_s);

/* Like quadhsm_login_user(), but also with a signature. */
struct login_user;
int token_login_user(struct quadhsm_token *token, const struct login_user *user);
/* Log in with @ticket, which the caller got from a node at @revision. This wipes @ticket. @user is
 * "" for the role's own PIN. */
void token_set_login(struct quadhsm_token *token, enum quadhsm_role role, const char *user,
                     struct client_ticket *ticket, uint64_t revision);
/* The user's folder at its login. It is empty without one, and with an older node. Returns
 * @ret_folder. */
const char *token_folder(struct quadhsm_token *token,
                         char ret_folder[KEY_NAME_FOLDER_SIZE_MAX + 1]);
/* The user that the configuration names for logins as CO and CU, or NULL. */
const char *token_configured_user(const struct quadhsm_token *token);

/* Take the ticket of this thread's quadhsm_login_context() for @token. It can be taken once. Its
 * size is 0 if there is none.
 * Owns: the caller wipes it. */
void token_take_context(const struct quadhsm_token *token, struct client_ticket *ret_context);
/* Set the ticket that token_take_context() returned, also in another thread. Size 0 means that
 * there is none. */
void token_put_context(const struct quadhsm_token *token, const struct client_ticket *put);

/* ---- partitions ---- */

/* A partition, with details that the public struct has no room for. */
struct token_partition {
    struct quadhsm_partition public;
    unsigned roles; /* the roles that the client may log in as: bits 1 << enum quadhsm_role */
    enum quadhsm_role user_role; /* the role that CKU_USER logs in as */
    struct allowed allowed;      /* of the mechanisms */
};

/* Has the token's cluster a policy on approvals? Returns false if no node answers, and for a format
 * version below 8. */
bool token_has_approvals(const struct quadhsm_token *token);

/* Ask a node whether the token's partition has the rule fixed-keys. Returns a code of quadhsm.h. */
int token_fixes_keys(struct quadhsm_token *token, bool *ret_fixes);

/* Like quadhsm_partitions().
 * Owns: release *ret_list with free(). */
int token_partitions(struct quadhsm *handle, struct token_partition **ret_list, size_t *ret_count);

/* ---- passing a login to a forked child ---- */

struct token_login {
    enum quadhsm_role role; /* QUADHSM_ROLE_NONE: no login */
    struct client_ticket ticket;
    uint64_t revision;
    char user[USER_NAME_LENGTH_MAX + 1]; /* "": logged in with the role's own PIN */
    uint8_t certificate[32]; /* SHA-256 of the client's public key, which the ticket is bound to */
};

/* Move the login out of @token, which is then logged out.
 * Owns: the caller wipes *ret_login. */
void token_take_login(struct quadhsm_token *token, struct token_login *ret_login);
/* Move a login into a token of the same partition. Returns false and changes nothing if the ticket
 * is due for renewal, because the child may have been idle for long. It does the same if the
 * client's key has changed. */
bool token_give_login(struct quadhsm_token *token, const struct token_login *login);

#endif
