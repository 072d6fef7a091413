/* Acts as the officer who manages a role. See manager.h. */
#include "cli/login/manager.h"

int manager_login(struct cli *cli, Quadhsm__Role role, struct quadhsm_token **ret_token)
{
    int status;

    if (role == QUADHSM__ROLE__ROLE_CO || role == QUADHSM__ROLE__ROLE_CU) {
        return cli_open_logged_in(cli, QUADHSM_PO, ret_token);
    }
    status = role == QUADHSM__ROLE__ROLE_PO ? cli_choose_partition(cli) : EXIT_DONE;
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    return status == EXIT_DONE && role == QUADHSM__ROLE__ROLE_PO ? cli_open_token(cli, ret_token)
                                                                 : status;
}

int manager_ask(struct cli *cli, Quadhsm__Role role, struct cli_request request, const char *doing)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status = manager_login(cli, role, &token);

    request.token = token;
    return status == EXIT_DONE ? cli_ask(cli, request, CLI_ANY_RESULT, doing, NULL) : status;
}
