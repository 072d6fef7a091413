/* Joins the pages of a list of users or credentials. */
#include "cli/access/user_pages.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/explain.h"

/* An older node answers the request for a later page with the whole list, so items can repeat. */
static bool is_new(json_t *seen, const char *name)
{
    bool known = json_object_get(seen, name) != NULL;

    (void)json_object_set_nocheck(seen, name, json_true());
    return !known;
}

static bool add_users(Quadhsm__UserInfoList *all, const Quadhsm__UserInfoList *page, json_t *seen)
{
    all->monitor_off = page->monitor_off;
    for (size_t i = 0; i < page->n_users; i++) {
        Quadhsm__UserInfo *user = page->users[i];

        if (!ARRAY_GROW(all->users, all->n_users)) {
            return false;
        }
        if (is_new(seen, explain_text("%s %d %s", user->partition, (int)user->role, user->name))) {
            all->users[all->n_users++] = user;
        }
    }
    return true;
}

static bool add_credentials(Quadhsm__CredentialInfoList *all,
                            const Quadhsm__CredentialInfoList *page, json_t *seen)
{
    for (size_t i = 0; i < page->n_credentials; i++) {
        if (!ARRAY_GROW(all->credentials, all->n_credentials)) {
            return false;
        }
        if (is_new(seen, page->credentials[i]->id)) {
            all->credentials[all->n_credentials++] = page->credentials[i];
        }
    }
    return true;
}

int user_pages_ask(struct cli *cli, struct cli_request request, struct user_pages *pages)
{
    static const uint8_t first[USER_ID_SIZE];
    JSON_SCOPED json_t *seen = json_object();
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
        if (users ? !add_users(&pages->users, page->users, seen)
                  : !add_credentials(&pages->credentials, page->credentials, seen)) {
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
