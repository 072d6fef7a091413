/* Takes the place of kept.c in a command without `quadhsm login`, which has no kept logins. */
#include "cli/login/kept.h"

int kept_resume(struct cli *cli, const Quadhsm__Role *roles, struct quadhsm_token *token,
                bool *ret_found)
{
    (void)cli;
    (void)roles;
    (void)token;
    *ret_found = false;
    return EXIT_DONE;
}

void kept_forget_revoked(struct cli *cli)
{
    (void)cli;
}
