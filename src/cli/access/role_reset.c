/* `quadhsm role reset` replaces a lost password of the security officer. */
#include "cli/core/backup_input.h"
#include "cli/core/cli.h"
#include "cli/core/node_socket.h"
#include "cli/core/share_input.h"
#include "wire/frame.h"

/* An older node does not say whether there was a password. */
static bool is_added(const Quadhsm__Response *response)
{
    return response->result_case == QUADHSM__RESPONSE__RESULT_USERS &&
           response->users->n_users == 1 && !response->users->users[0]->has_password;
}

static void say_done(const struct cli *cli, bool added)
{
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:s, s:n, s:b}", "changed", "so", "partition",
                                            "added", (int)added));
    } else if (added) {
        output_say(&cli->output, "the officers shared no password, and now have this one; it logs "
                                 "in without --user, and the named officers are unchanged");
        output_say(&cli->output, "restore their logins with `quadhsm user reset`, then remove it "
                                 "again with `quadhsm user remove --role so`");
    } else {
        output_say(&cli->output, "the security officer has the new password, and the old one is "
                                 "not valid any more");
    }
}

static int run_reset(struct cli *cli)
{
    SECRET_SCOPED struct secret *recovery = NULL;
    SECRET_SCOPED struct secret *password = NULL;
    Quadhsm__Request request;
    Quadhsm__PasswordReset reset;
    Quadhsm__Response *response = NULL;
    int status = share_input_recovery(cli, &recovery);

    if (status == EXIT_DONE) {
        status = cli_password(cli, "new-pin-file", "new password of the security officer", true,
                              PASSWORD_SIZE_MIN, &password);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    quadhsm__request__init(&request);
    quadhsm__password_reset__init(&reset);
    reset.recovery = cli_borrow(recovery);
    reset.new_password = cli_borrow(password);
    request.op_case = QUADHSM__REQUEST__OP_PASSWORD_RESET;
    request.password_reset = &reset;
    status = node_socket_ask(cli, &request, "setting the security officer's password", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    say_done(cli, is_added(response));
    wire_message_free(&response->base);
    return EXIT_DONE;
}

static const struct option_spec reset_options[] = {
    BACKUP_INPUT_RECOVERY,
    OPT_TEXT("new-pin-file", "FILE", "the new password (-: the next line of standard input)"),
    OPT_END,
};

const struct command role_reset_commands[] = {
    {"role", "reset", "", 0, 0, "Replace the security officer's password if it is lost.",
     "The recovery secret of backups takes the place of the old password. The command runs on the\n"
     "machine of an unlocked node, and asks that node on its control socket. If the officers have\n"
     "only named logins, it adds a shared password. If no administrator's client is left either,\n"
     "`quadhsm client enroll --admin --control` makes one there.",
     "quadhsm role reset --recovery recovery.txt", reset_options, node_socket_options, run_reset},
    {.run = NULL},
};
