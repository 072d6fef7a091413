/* Asks the cluster before the command asks a person. See early.h, and cli.h for cli_reach(). */
#include "cli/core/early.h"

#include "cli/core/ask.h"
#include "client/api/client.h"

int cli_reach(struct cli *cli)
{
    Quadhsm__Ping ping = {0};
    enum qh_err err;

    if (cli->handle == NULL || cli->at_socket || client_was_served(cli->handle)) {
        return EXIT_DONE;
    }
    err = cli_try(cli, CLI_OP(ping, &ping), CLI_ANY_RESULT, NULL);
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "connecting to the cluster");
}

/* Each release refuses this request unless the client is an administrator's. */
int early_check_officer(struct cli *cli, const char *option)
{
    Quadhsm__PartitionList list = {.name = wire_borrow(NULL)};
    enum qh_err err;

    if (cli->at_socket || cli_given(cli, option) ||
        cli_role_variable(QUADHSM__ROLE__ROLE_SO) != NULL) {
        return EXIT_DONE;
    }
    err = cli_try(cli, CLI_OP(partition_list, &list), CLI_ANY_RESULT, NULL);
    return err == QH_OK ? EXIT_DONE
                        : cli_fail(cli, (int)err, "%s",
                                   err == QH_EPERM ? "logging in as security officer"
                                                   : "connecting to the cluster");
}

int early_check_pin(struct cli *cli, Quadhsm__Role role, const char *user, struct secret *pin,
                    const char *new_option)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    Quadhsm__Login shared = {.role = role, .pin = cli_borrow(pin)};
    Quadhsm__UserLogin named = {
        .name = wire_borrow(user != NULL ? user : ""), .role = role, .password = cli_borrow(pin)};
    struct cli_request request = user != NULL ? CLI_OP(user_login, &named) : CLI_OP(login, &shared);
    enum qh_err err;
    int status;

    if (cli_given(cli, new_option)) {
        return EXIT_DONE;
    }
    status = cli_role_is_of_partition(role) ? cli_open_token(cli, &token) : cli_open(cli);
    if (status != EXIT_DONE) {
        return status;
    }
    request.token = token;
    err = cli_try(cli, request, CLI_ANY_RESULT, NULL);
    return err == QH_EPIN || err == QH_EPINLOCKED
               ? cli_fail(cli, (int)err, "logging in as %s",
                          user != NULL ? user : cli_role_name((int)role))
               : EXIT_DONE;
}
