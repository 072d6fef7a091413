/* Lets a command use a login that `quadhsm login` has kept.
 *
 * The kept ticket authorizes no operation itself. Each command first exchanges it at a node for a
 * new ticket, which stays in memory. So a command has a login of its own, as after a password: it
 * may run longer than the kept ticket, and it shares no approval "in one login" with another
 * command. The client must be open for all functions. Thread: one. */
#ifndef QH_CLI_LOGIN_KEPT_H
#define QH_CLI_LOGIN_KEPT_H

#include "cli/core/cli.h"
#include "cli/login/ticket_file.h"

#define KEPT_TTL_DEFAULT_S (15u * 60u)
#define KEPT_TTL_MAX_S (12u * 3600u)
#define KEPT_TITLE_ROOM (USER_NAME_LENGTH_MAX + PARTITION_NAME_LENGTH_MAX + 32u)

/* Log in with the first kept login of @roles, which end with ROLE_NONE. With --user, it must be a
 * login of that user. @token is needed for roles of a partition. If the login has ended, this
 * removes it and fails, so that a command never goes on as somebody else.
 * Returns an exit status. *ret_found is false if there is no such login. */
int kept_resume(struct cli *cli, const Quadhsm__Role *roles, struct quadhsm_token *token,
                bool *ret_found);

/* Remove all kept logins of the client, if a node has told the command that it is revoked. */
void kept_forget_revoked(struct cli *cli);

/* ---- for `quadhsm login` and `quadhsm logout` ---- */

/* Identify the cluster and the client. Renewing the client's certificate keeps the result. */
void kept_owner(const struct cli *cli, uint8_t ret_owner[TICKET_FILE_OWNER_SIZE]);
/* "security officer", "ann (co of web)" and so on. Returns @ret_text. */
const char *kept_title(const struct ticket_file *file, char ret_text[KEPT_TITLE_ROOM]);
bool kept_has_expired(const struct ticket_file *file, uint64_t now_unix_ms);

/* Get a new ticket for that of @file. It lasts at most @lifetime_s, unless that is 0. The caller
 * wipes it. Errors: those of client_call(). */
QH_RESULT kept_exchange(struct cli *cli, const struct ticket_file *file, uint32_t lifetime_s,
                        struct client_ticket *ret_ticket, uint64_t *ret_revision);
/* Explain an error of kept_exchange() that ends the login. Returns NULL for any other error, after
 * which the login may work again. */
const char *kept_refusal(enum qh_err err);

#endif
