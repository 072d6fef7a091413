/* Reads rights from the cluster and from the command line, for all commands that set them.
 * Functions that return an int return an exit status. Thread: one. */
#ifndef QH_CLI_ACCESS_RIGHTS_ASK_H
#define QH_CLI_ACCESS_RIGHTS_ASK_H

#include "cli/access/rights_draft.h"
#include "cli/core/ask.h"

#define RIGHTS_ASK_OPT_FORCE OPT_FLAG("force", "take a pattern that seems to be a mistake")
#define RIGHTS_ASK_OPTIONS                                                                      \
    OPT_MANY("allow", "USES:PATTERN",                                                           \
             "limit the user to these rights: see `quadhsm rights grant --help`"),              \
        OPT_TEXT("folder", "FOLDER", "limit the user to this folder, which gets its new keys"), \
        RIGHTS_ASK_OPT_FORCE

extern const char rights_ask_upgrade[]; /* for cli_request.if_unsupported */

/* Read RIGHTS_ASK_OPTIONS. *@draft stays NULL if none is given. @usual is as for
 * rights_draft_allow(). Owns: free(), whatever is returned. */
int rights_ask_options(struct cli *cli, const char *usual, struct key_rights **draft);

/* Have a node judge the patterns that @after has and @before lacks. Both may be NULL. With
 * @strict, fail at a pattern that can match nothing, unless --force is given. Otherwise warn. */
int rights_ask_check(struct cli *cli, struct quadhsm_token *token, const struct key_rights *before,
                     const struct key_rights *after, bool strict);

/* Send @request, a user_set or program_set. With @rights, it becomes the operation that adds a
 * limited user, which an older node refuses. The other arguments are those of cli_ask(). */
int rights_ask_with(struct cli *cli, struct cli_request request, const struct key_rights *rights,
                    const char *doing, Quadhsm__Response **ret_answer);

struct rights_ask_user {
    Quadhsm__Response *answer;
    const Quadhsm__RightsInfo *info; /* points into @answer */
    struct key_rights *rights;       /* NULL: the user is unlimited */
};

/* Read the user that the command's first argument names. --role is needed only if co and cu both
 * have this name. @user begins as zeros. Owns: rights_ask_close(), whatever is returned. */
int rights_ask_user(struct cli *cli, struct quadhsm_token *token, struct rights_ask_user *user);
void rights_ask_close(struct rights_ask_user *user);

/* Read the rights of an answer. Owns: free(). */
int rights_ask_parse(struct cli *cli, const Quadhsm__RightsInfo *info,
                     struct key_rights **ret_rights);

#endif
