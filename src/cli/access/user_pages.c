/* Joins the pages of a list of users, credentials or rights. */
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

static bool add_rights(Quadhsm__RightsInfoList *all, const Quadhsm__RightsInfoList *page)
{
    for (size_t i = 0; i < page->n_users; i++) {
        if (!ARRAY_GROW(all->users, all->n_users)) {
            return false;
        }
        all->users[all->n_users++] = page->users[i];
    }
    return true;
}

/* Returns the start of the next page, or NULL without memory. */
static const ProtobufCBinaryData *add_page(struct user_pages *pages, const Quadhsm__Response *page,
                                           json_t *seen)
{
    switch ((int)page->result_case) {
    case CLI_RESULT(USERS):
        return add_users(&pages->users, page->users, seen) ? &page->users->next : NULL;
    case CLI_RESULT(RIGHTS):
        return add_rights(&pages->rights, page->rights) ? &page->rights->next : NULL;
    default:
        return add_credentials(&pages->credentials, page->credentials, seen)
                   ? &page->credentials->next
                   : NULL;
    }
}

struct listing {
    ProtobufCBinaryData *from;
    Quadhsm__Response__ResultCase result;
    const char *doing;
};

static struct listing listing_of(const Quadhsm__Request *message)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_USER_LIST:
        return (struct listing){&message->user_list->from, CLI_RESULT(USERS), "listing the users"};
    case QUADHSM__REQUEST__OP_RIGHTS_LIST:
        return (struct listing){&message->rights_list->from, CLI_RESULT(RIGHTS),
                                "listing the rights"};
    default:
        return (struct listing){&message->credential_list->from, CLI_RESULT(CREDENTIALS),
                                "listing the credentials"};
    }
}

int user_pages_ask(struct cli *cli, struct cli_request request, struct user_pages *pages)
{
    static const uint8_t zeroes[USER_ID_SIZE];
    const ProtobufCBinaryData first = wire_lend((struct bytes){zeroes, sizeof zeroes});
    const struct listing listing = listing_of(&request.message);
    JSON_SCOPED json_t *seen = json_object();
    const ProtobufCBinaryData *next = &first;

    while (next != NULL && next->len > 0 && ARRAY_GROW(pages->answers, pages->answer_count)) {
        Quadhsm__Response *page = NULL;
        int status;

        *listing.from = *next;
        status = cli_ask(cli, request, listing.result, listing.doing, &page);
        if (status != EXIT_DONE) {
            return status;
        }
        pages->answers[pages->answer_count++] = page;
        if (pages->answer_count > USERS_MAX) {
            return cli_malformed(cli, listing.doing);
        }
        next = add_page(pages, page, seen);
    }
    return next != NULL && next->len == 0
               ? EXIT_DONE
               : output_fail(&cli->output, QH_ENOMEM, NULL, "%s", listing.doing);
}

void user_pages_close(struct user_pages *pages)
{
    for (size_t i = 0; i < pages->answer_count; i++) {
        cli_answer_cleanup(&pages->answers[i]);
    }
    free(pages->answers);
    free(pages->users.users);
    free(pages->credentials.credentials);
    free(pages->rights.users);
}
