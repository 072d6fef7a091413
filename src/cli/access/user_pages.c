/* Joins the pages of a list of users or credentials. */
#include "cli/access/user_pages.h"

#include <stdlib.h>

#include "base/array.h"

static bool add_users(Quadhsm__UserInfoList *all, const Quadhsm__UserInfoList *page)
{
    all->monitor_off = page->monitor_off;
    for (size_t i = 0; i < page->n_users; i++) {
        if (!ARRAY_GROW(all->users, all->n_users)) {
            return false;
        }
        all->users[all->n_users++] = page->users[i];
    }
    return true;
}

static bool add_credentials(Quadhsm__CredentialInfoList *all,
                            const Quadhsm__CredentialInfoList *page)
{
    for (size_t i = 0; i < page->n_credentials; i++) {
        if (!ARRAY_GROW(all->credentials, all->n_credentials)) {
            return false;
        }
        all->credentials[all->n_credentials++] = page->credentials[i];
    }
    return true;
}

int user_pages_ask(struct cli *cli, struct cli_request request, struct user_pages *pages)
{
    static const uint8_t first[USER_ID_SIZE];
    bool users = request.message.op_case == QUADHSM__REQUEST__OP_USER_LIST;
    const char *doing = users ? "listing the users" : "listing the credentials";
    ProtobufCBinaryData *from =
        users ? &request.message.user_list->from : &request.message.credential_list->from;

    *from = wire_lend((struct bytes){first, sizeof first});
    while (from->len > 0 && ARRAY_GROW(pages->answers, pages->answer_count)) {
        Quadhsm__Response *page = NULL;
        int status = cli_ask(cli, request, users ? CLI_RESULT(USERS) : CLI_RESULT(CREDENTIALS),
                             doing, &page);

        if (status != EXIT_DONE) {
            return status;
        }
        pages->answers[pages->answer_count++] = page;
        if (pages->answer_count > USERS_MAX) {
            return cli_malformed(cli, doing);
        }
        if (users ? !add_users(&pages->users, page->users)
                  : !add_credentials(&pages->credentials, page->credentials)) {
            break;
        }
        *from = users ? page->users->next : page->credentials->next;
    }
    return from->len == 0 ? EXIT_DONE : output_fail(&cli->output, QH_ENOMEM, NULL, "%s", doing);
}

void user_pages_close(struct user_pages *pages)
{
    for (size_t i = 0; i < pages->answer_count; i++) {
        cli_answer_cleanup(&pages->answers[i]);
    }
    free(pages->answers);
    free(pages->users.users);
    free(pages->credentials.credentials);
}
