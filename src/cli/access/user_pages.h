/* Reads a list of users, credentials or rights, which may be larger than one answer. Thread: one.
 */
#ifndef QH_CLI_ACCESS_USER_PAGES_H
#define QH_CLI_ACCESS_USER_PAGES_H

#include "cli/core/ask.h"

struct user_pages {
    Quadhsm__UserInfoList users; /* The lists borrow their items from the answers. */
    Quadhsm__CredentialInfoList credentials;
    Quadhsm__RightsInfoList rights;
    Quadhsm__Response **answers;
    size_t answer_count;
};

/* Like cli_ask(), for all pages of a UserList, CredentialList or RightsList. @pages begins as
 * zeros. Owns: user_pages_close(), also after a failure. */
int user_pages_ask(struct cli *cli, struct cli_request request, struct user_pages *pages);
void user_pages_close(struct user_pages *pages);

#endif
