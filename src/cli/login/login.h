/* Ways to log in that few commands need. The usual ones are in cli.h. Thread: one. */
#ifndef QH_CLI_LOGIN_LOGIN_H
#define QH_CLI_LOGIN_LOGIN_H

#include "cli/core/cli.h"

struct login_person {
    const char *name;          /* NULL: the role's shared password is used */
    struct secret *password;   /* NULL if @signer is used */
    struct cli_signer *signer; /* the key of --user-key */
};

/* Ask for what cli_login_so() needs, for a command that logs in several times as cli->person.
 * Returns an exit status. Owns: login_person_close(), whatever is returned. */
int login_person_open(struct cli *cli, struct login_person *ret_person);
void login_person_close(struct login_person *person);

/* Log in as --user in the first of @roles that has this user, or else with the shared password of
 * the first role. @roles end with ROLE_NONE. @token is needed for roles of a partition, and gets
 * their login. @pin_option names the file of the user's password. No kept login is used.
 * Returns an exit status. */
int login_anew(struct cli *cli, const Quadhsm__Role *roles, struct quadhsm_token *token,
               const char *pin_option, Quadhsm__Role *ret_role);

/* Like cli_login_officer(), but try the partition's officer first, and ask for its PIN. */
int login_po_first(struct cli *cli, struct quadhsm_token *token);

/* Return the role in which the client's applications log in to the partition that commands would
 * choose: co, or cu if the client is limited to that. ROLE_NONE if there is no such partition. */
Quadhsm__Role login_user_role(struct cli *cli);

/* A list of roles. */
#define LOGIN_ROLES(...) ((const Quadhsm__Role[]){__VA_ARGS__, QUADHSM__ROLE__ROLE_NONE})
#define LOGIN_ROLE(name) QUADHSM__ROLE__ROLE_##name

#endif
