/* Reads the present and the wanted rights of one user. */
#include "cli/access/rights_ask.h"

#include <stdlib.h>
#include <string.h>

#include "base/explain.h"

const char rights_ask_upgrade[] =
    "all nodes must run the new version before there can be rights or folders: quadhsm cluster "
    "status names those that do not";

static const char reading[] = "reading the rights";

int rights_ask_options(struct cli *cli, const char *usual, struct key_rights **draft)
{
    const char *folder = options_text(&cli->options, "folder");
    const char *text, *why = NULL;

    if (folder == NULL && options_many(&cli->options, "allow", 0) == NULL) {
        return EXIT_DONE;
    }
    text = options_text(&cli->options, "role");
    if (cli_role_of(text) != QUADHSM__ROLE__ROLE_CO &&
        cli_role_of(text) != QUADHSM__ROLE__ROLE_CU) {
        return output_misuse(&cli->output, "only co and cu have rights on keys: leave --allow and "
                                           "--folder out");
    }
    *draft = rights_draft_new(NULL);
    if (*draft == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "%s", reading);
    }
    for (unsigned i = 0; (text = options_many(&cli->options, "allow", i)) != NULL; i++) {
        if (rights_draft_allow(*draft, text, usual, &why) != QH_OK) {
            return output_misuse(&cli->output, "--allow %.60s: %s", text, why);
        }
    }
    if (folder != NULL && rights_draft_settle_in(*draft, folder, &why) != QH_OK) {
        return output_misuse(&cli->output, "--folder: %s", why);
    }
    return EXIT_DONE;
}

static bool has_pattern(const struct key_rights *rights, const struct key_right *right)
{
    for (unsigned i = 0; rights != NULL && i < rights->count; i++) {
        if (key_rights_same_pattern(&rights->list[i], right)) {
            return true;
        }
    }
    return false;
}

static int report_doubts(struct cli *cli, const Quadhsm__RightsInfoList *answer, bool strict)
{
    for (size_t i = 0; i < answer->n_doubts; i++) {
        const Quadhsm__PatternDoubt *doubt = answer->doubts[i];

        if (strict && doubt->refused && !options_flag(&cli->options, "force")) {
            return output_fail(
                &cli->output, QH_EINVAL,
                explain_text("%s\nif a later key will have just this label, give --force",
                             doubt->advice),
                "the pattern '%s' matches nothing", doubt->pattern);
        }
        cli_notice(cli, "warning: the pattern '%s' matches nothing yet; %s", doubt->pattern,
                   doubt->advice);
    }
    return EXIT_DONE;
}

int rights_ask_check(struct cli *cli, struct quadhsm_token *token, const struct key_rights *before,
                     const struct key_rights *after, bool strict)
{
    char texts[KEY_RIGHTS_MAX][KEY_RIGHTS_PATTERN_ROOM], *patterns[KEY_RIGHTS_MAX];
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__RightsList list = {.patterns = patterns};
    struct cli_request request = CLI_OP(rights_list, &list);
    int status;

    for (unsigned i = 0; after != NULL && i < after->count; i++) {
        if (after->list[i].text_size > 0 && !has_pattern(before, &after->list[i])) {
            (void)key_rights_pattern_text(&after->list[i], texts[i]);
            patterns[list.n_patterns++] = texts[i];
        }
    }
    if (list.n_patterns == 0) {
        return EXIT_DONE;
    }
    request.token = token;
    request.if_unsupported = rights_ask_upgrade;
    status = cli_ask(cli, request, CLI_RESULT(RIGHTS), "checking the patterns", &answer);
    return status == EXIT_DONE ? report_doubts(cli, answer->rights, strict) : status;
}

int rights_ask_with(struct cli *cli, struct cli_request request, const struct key_rights *rights,
                    const char *doing, Quadhsm__Response **ret_answer)
{
    bool is_program = request.message.op_case == QUADHSM__REQUEST__OP_PROGRAM_SET;
    Quadhsm__Rights **field =
        is_program ? &request.message.program_set->rights : &request.message.user_set->rights;
    MESSAGE_SCOPED Quadhsm__Rights *message = NULL;
    int status = rights_ask_check(cli, request.token, NULL, rights, true);

    if (status != EXIT_DONE) {
        return status;
    }
    if (key_rights_write(rights, &message) != QH_OK) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "%s", doing);
    }
    if (rights != NULL) {
        request.message.op_case = is_program ? QUADHSM__REQUEST__OP_LIMITED_PROGRAM_ADD
                                             : QUADHSM__REQUEST__OP_LIMITED_USER_ADD;
        request.if_unsupported = rights_ask_upgrade;
    }
    *field = message;
    status = cli_ask(cli, request, CLI_ANY_RESULT, doing, ret_answer);
    *field = NULL;
    return status;
}

int rights_ask_parse(struct cli *cli, const Quadhsm__RightsInfo *info,
                     struct key_rights **ret_rights)
{
    const char *why;
    enum qh_err err = key_rights_read(info->rights, ret_rights, &why);

    if (err == QH_ENOMEM) {
        return output_fail(&cli->output, err, NULL, "%s", reading);
    }
    return err == QH_OK ? EXIT_DONE : cli_malformed(cli, reading);
}

int rights_ask_user(struct cli *cli, struct quadhsm_token *token, struct rights_ask_user *user)
{
    const char *name = options_argument(&cli->options, 0);
    const char *role = options_text(&cli->options, "role");
    Quadhsm__RightsList list = {.user = wire_borrow(name)};
    struct cli_request request = CLI_OP(rights_list, &list);
    int status;

    request.token = token;
    request.if_unsupported = rights_ask_upgrade;
    status = cli_ask(cli, request, CLI_RESULT(RIGHTS), reading, &user->answer);
    if (status != EXIT_DONE) {
        return status;
    }
    for (size_t i = 0; i < user->answer->rights->n_users; i++) {
        const Quadhsm__RightsInfo *info = user->answer->rights->users[i];

        if (role != NULL && info->role != cli_role_of(role)) {
            continue;
        }
        if (user->info != NULL) {
            return output_misuse(&cli->output, "co and cu both have a user %s: give --role", name);
        }
        user->info = info;
    }
    if (user->info == NULL) {
        return cli_refuse(cli, QH_ENOTFOUND,
                          "there is no such user, and only named users of co and cu have rights: "
                          "see `quadhsm rights list`",
                          "finding the user %s", name);
    }
    return rights_ask_parse(cli, user->info, &user->rights);
}

void rights_ask_close(struct rights_ask_user *user)
{
    cli_answer_cleanup(&user->answer);
    free(user->rights);
}
