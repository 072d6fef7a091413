/* `quadhsm rights`: what each user may do with single keys. Each change reads the user's rights,
 * edits them, and sends all of them on condition that nobody has changed them meanwhile. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/os/file.h"
#include "cli/access/rights_show.h"

#define ATTEMPTS_MAX 32u /* Each attempt fails only because another change has succeeded. */
#define RIGHTS_FILE_SIZE_MAX 65536u

static const char doing[] = "changing the rights";

struct edit {
    /* Set @after from the present rights. Returns an exit status. */
    int (*apply)(struct cli *cli, struct edit *edit, const struct rights_ask_user *user);
    /* Add to the result. May be NULL. */
    void (*report)(const struct cli *cli, const struct edit *edit, json_t *result);
    struct key_rights *after; /* NULL: unlimited */
    struct key_right right;   /* of grant and revoke */
    unsigned lost;            /* the uses that revoke has taken */
    json_t *file;             /* of set */
};

static void edit_close(struct edit *edit)
{
    free(edit->after);
    json_decref(edit->file);
}

static int begin_draft(struct cli *cli, struct edit *edit, const struct key_rights *rights)
{
    free(edit->after);
    edit->after = rights_draft_new(rights);
    return edit->after != NULL ? EXIT_DONE
                               : output_fail(&cli->output, QH_ENOMEM, NULL, "%s", doing);
}

/* ---- reading, editing and sending ---- */

static int confirm(struct cli *cli, const struct edit *edit, const struct rights_ask_user *user)
{
    if (user->rights == NULL && edit->after != NULL) {
        return cli_confirm(cli, "limit %s, so that it loses all other keys and uses at once",
                           user->info->name);
    }
    if (user->rights != NULL && edit->after == NULL) {
        return cli_confirm(cli, "let %s use all keys of the partition", user->info->name);
    }
    return EXIT_DONE;
}

/* Unchanged rights are also sent, so that a repeated command waits for the nodes that lack them. */
static QH_RESULT send_rights(struct cli *cli, struct quadhsm_token *token, const struct edit *edit,
                             const Quadhsm__RightsInfo *before, Quadhsm__Response **ret_answer)
{
    MESSAGE_SCOPED Quadhsm__Rights *rights = NULL;
    enum qh_err err = key_rights_write(edit->after, &rights);
    Quadhsm__RightsSet set = {.name = before->name,
                              .role = before->role,
                              .rights = rights,
                              .unlimited = edit->after == NULL,
                              .if_revision = before->revision};
    struct cli_request request = CLI_OP(rights_set, &set);

    request.token = token;
    return err == QH_OK ? cli_try(cli, request, CLI_RESULT(RIGHTS), ret_answer) : err;
}

static int report(struct cli *cli, const struct edit *edit, const Quadhsm__RightsInfoList *answer)
{
    json_t *result;

    if (answer->n_users != 1) {
        return cli_malformed(cli, doing);
    }
    result = rights_show_user(cli, answer->users[0], edit->after);
    if (edit->report != NULL) {
        edit->report(cli, edit, result);
    }
    output_json_only(&cli->output, result);
    return EXIT_DONE;
}

static int run_edit(struct cli *cli, struct edit *edit)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    enum qh_err err = QH_ECONFLICT;
    int status = cli_open_logged_in(cli, QUADHSM_PO, &token);

    for (unsigned i = 0; status == EXIT_DONE && err == QH_ECONFLICT && i < ATTEMPTS_MAX; i++) {
        SCOPED(rights_ask_close) struct rights_ask_user user = {0};

        status = rights_ask_user(cli, token, &user);
        if (status == EXIT_DONE) {
            status = edit->apply(cli, edit, &user);
        }
        if (status == EXIT_DONE) {
            /* A file may be the saved list of a user, which must load as it is. */
            status = rights_ask_check(cli, token, user.rights, edit->after, edit->file == NULL);
        }
        if (status == EXIT_DONE) {
            status = confirm(cli, edit, &user);
        }
        if (status == EXIT_DONE) {
            err = send_rights(cli, token, edit, user.info, &answer);
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return err == QH_OK ? report(cli, edit, answer->rights) : cli_fail(cli, (int)err, "%s", doing);
}

/* ---- grant and revoke ---- */

static int run_with_right(struct cli *cli, struct edit *edit)
{
    const char *why = NULL;

    if (rights_draft_read_right(options_argument(&cli->options, 1),
                                options_argument(&cli->options, 2), &edit->right, &why) != QH_OK) {
        return output_misuse(&cli->output, "%s", why);
    }
    return run_edit(cli, edit);
}

static int apply_grant(struct cli *cli, struct edit *edit, const struct rights_ask_user *user)
{
    const char *why = NULL;
    int status = begin_draft(cli, edit, user->rights);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    if (user->info->role == QUADHSM__ROLE__ROLE_CU &&
        (edit->right.uses & (KEY_RIGHT_CREATE | KEY_RIGHT_MANAGE)) != 0) {
        cli_notice(cli,
                   "create and manage have no effect for cu, because no right exceeds the role");
    }
    err = rights_draft_grant(edit->after, &edit->right, &why);
    return err == QH_OK ? EXIT_DONE : output_fail(&cli->output, err, why, "%s", doing);
}

static int run_grant(struct cli *cli)
{
    SCOPED(edit_close) struct edit edit = {.apply = apply_grant};

    return run_with_right(cli, &edit);
}

/* The wider rights that still allow a revoked use, each with only these uses. */
static json_t *still_allowed(const struct edit *edit)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < edit->after->count; i++) {
        struct key_right wide = edit->after->list[i];

        wide.uses &= edit->right.uses;
        if (wide.uses != 0 && key_rights_covers(&wide, &edit->right)) {
            (void)json_array_append_new(list, rights_draft_right_json(&wide));
        }
    }
    return list;
}

static const char *explain_wider(const json_t *right)
{
    return explain_text(
        "the right on '%s' still allows %s: revoke that, and grant narrower patterns",
        cli_json_field_text(right, "pattern"), cli_json_field_text(right, "uses"));
}

static int apply_revoke(struct cli *cli, struct edit *edit, const struct rights_ask_user *user)
{
    JSON_SCOPED json_t *wider = NULL;
    int status;

    if (user->rights == NULL) {
        return output_fail(
            &cli->output, QH_EREFUSED,
            "the user is unlimited, so it has no single rights: limit it with `quadhsm rights "
            "grant USER USES PATTERN` or `quadhsm rights set USER --from FILE`",
            "%s", doing);
    }
    status = begin_draft(cli, edit, user->rights);
    if (status != EXIT_DONE) {
        return status;
    }
    edit->lost = rights_draft_revoke(edit->after, &edit->right);
    wider = still_allowed(edit);
    if (edit->lost == 0 && json_array_size(wider) > 0) {
        return output_fail(&cli->output, QH_EREFUSED, explain_wider(json_array_get(wider, 0)), "%s",
                           doing);
    }
    return EXIT_DONE;
}

static void report_revoke(const struct cli *cli, const struct edit *edit, json_t *result)
{
    json_t *wider = still_allowed(edit);

    if (edit->lost == 0) {
        output_say(&cli->output, "nothing was revoked, because the user had no such right; a "
                                 "pattern reaches into a folder only as FOLDER/...");
    }
    if ((edit->lost & ~(unsigned)edit->right.uses) != 0) {
        output_say(&cli->output,
                   "the other operations of the right use are also revoked, because "
                   "they could do the same: other modes, a caller's IV, wrapping and deriving");
    }
    for (size_t i = 0; i < json_array_size(wider); i++) {
        output_say(&cli->output, "WARNING: %s", explain_wider(json_array_get(wider, i)));
    }
    (void)json_object_set_new(result, "revoked", json_boolean(edit->lost != 0));
    (void)json_object_set_new(result, "still_allowed", wider);
}

static int run_revoke(struct cli *cli)
{
    SCOPED(edit_close) struct edit edit = {.apply = apply_revoke, .report = report_revoke};

    return run_with_right(cli, &edit);
}

/* ---- set ---- */

static QH_RESULT load_file(const char *path, struct edit *edit, const char **ret_why)
{
    MEMORY_SCOPED char *text = malloc(RIGHTS_FILE_SIZE_MAX + 1);
    json_error_t error;
    size_t size = 0;
    enum qh_err err =
        text != NULL ? file_read_into(path, text, RIGHTS_FILE_SIZE_MAX + 1, &size) : QH_ENOMEM;

    if (err != QH_OK) {
        *ret_why = strerror(errno);
        return err;
    }
    if (size > RIGHTS_FILE_SIZE_MAX) {
        return explain_limit(ret_why,
                             "a file of rights has at most %u bytes: give those of one user",
                             RIGHTS_FILE_SIZE_MAX);
    }
    edit->file = json_loadb(text, size, JSON_REJECT_DUPLICATES, &error);
    if (edit->file == NULL) {
        *ret_why = explain_text("line %d is no JSON (%s): start from the output of `quadhsm rights "
                                "list USER --json`",
                                error.line, error.text);
        return QH_EINVAL;
    }
    return rights_draft_read_json(edit->after, edit->file, ret_why);
}

static int read_file(struct cli *cli, const char *path, struct edit *edit)
{
    const char *why = NULL;
    int status = begin_draft(cli, edit, NULL);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = load_file(path, edit, &why);
    return err == QH_OK ? EXIT_DONE : output_fail(&cli->output, err, why, "reading %s", path);
}

/* The command may be repeated, although its success has changed the revision. */
static int apply_set(struct cli *cli, struct edit *edit, const struct rights_ask_user *user)
{
    const char *revision = json_string_value(json_object_get(edit->file, "revision"));

    if (revision == NULL || strcmp(revision, user->info->revision) == 0 ||
        rights_draft_same(user->rights, edit->after)) {
        return EXIT_DONE;
    }
    return output_fail(
        &cli->output, QH_EREFUSED,
        "the rights have changed since the file was listed, or it is another user's: "
        "list them again, or remove \"revision\" from the file",
        "%s", doing);
}

static int run_set(struct cli *cli)
{
    SCOPED(edit_close) struct edit edit = {.apply = apply_set};
    const char *path = options_text(&cli->options, "from");
    int status;

    if ((path != NULL) == options_flag(&cli->options, "unlimited")) {
        return output_misuse(&cli->output, "give either --from FILE or --unlimited");
    }
    status = path != NULL ? read_file(cli, path, &edit) : EXIT_DONE;
    return status == EXIT_DONE ? run_edit(cli, &edit) : status;
}

/* ---- the table ---- */

#define USER_OPTIONS                                                                            \
    OPT_TEXT("role", "co|cu", "the role of USER, if both roles have this name"), OPT_PARTITION, \
        OPT_PO_PIN

static const struct option_spec edit_options[] = {USER_OPTIONS, OPT_YES, CLI_USER_OPTIONS, OPT_END};
static const struct option_spec grant_options[] = {USER_OPTIONS, RIGHTS_ASK_OPT_FORCE, OPT_YES,
                                                   CLI_USER_OPTIONS, OPT_END};
static const struct option_spec set_options[] = {
    OPT_TEXT("from", "FILE", "the rights, as `quadhsm rights list USER --json` prints them"),
    OPT_FLAG("unlimited", "let the user do all that its role allows"),
    USER_OPTIONS,
    OPT_YES,
    CLI_USER_OPTIONS,
    OPT_END,
};
static const struct option_spec list_options[] = {USER_OPTIONS, OPT_END};
static const struct option_spec who_options[] = {OPT_PARTITION, OPT_PO_PIN, OPT_END};
static const struct option_spec explain_options[] = {
    OPT_TEXT("mechanism", "NAME", "judge only this mechanism, such as CKM_AES_CBC"),
    OPT_FLAG("caller-iv", "judge AES-GCM with the caller's IV, as PKCS#11 uses it"),
    USER_OPTIONS,
    OPT_END,
};

const struct command rights_commands[] = {
    {"rights", "grant", "USER USES PATTERN", 3, 3, "Let a user do something with some keys.",
     "The first grant limits the user, who then can do only what its rights allow. A change "
     "applies\n"
     "to the next request, and ends no login. The partition's officer runs this command.\n\n"
     "USES is a list with commas of sign, verify, encrypt, decrypt, use, export, create, manage "
     "and\n"
     "all. The first four allow only mechanisms that cannot do each other's work, and use allows\n"
     "every mechanism. AES-GCM encryption through PKCS#11 needs use.\n\n"
     "PATTERN is a name, or the label of a key without one, with an optional final *. FOLDER/ "
     "before\n"
     "it matches the keys of that folder. Without a folder, it matches only keys that are in "
     "none.\n"
     "The key need not exist yet. The command refuses a pattern that matches nothing and seems to\n"
     "mean something else, such as a version, a list, or a name without its folder.",
     "quadhsm rights grant shop encrypt 'orders*' --partition payments", grant_options,
     cli_client_options, run_grant},
    {"rights", "revoke", "USER USES PATTERN", 3, 3, "Take uses of some keys from a user.",
     "Takes the uses from each right whose pattern is PATTERN or narrower. If a wider right still\n"
     "allows them, the command warns, or fails if it could take nothing. A user who loses its "
     "last\n"
     "right stays limited.",
     "quadhsm rights revoke billing decrypt orders --partition payments", edit_options,
     cli_client_options, run_revoke},
    {"rights", "set", "USER", 1, 1, "Replace all rights of a user, and its folder.",
     "Only the field \"rights\" is required. A file with \"revision\" is refused if the rights "
     "have\n"
     "changed since it was listed.",
     "quadhsm rights set shop --from shop.json --partition payments", set_options,
     cli_client_options, run_set},
    {"rights", "list", "[USER]", 0, 1, "List the rights of a partition's users.",
     "The partition's officer, a security officer or an auditor runs this command.",
     "quadhsm rights list --partition payments", list_options, cli_so_options, rights_show_list},
    {"rights", "who", "KEY", 1, 1, "Show who has rights on a key.",
     "Begins with all that no right binds: clients without a login, shared PINs and unlimited "
     "users.\n"
     "The partition's officer or an auditor runs this command.",
     "quadhsm rights who orders --partition payments", who_options, cli_so_options,
     rights_show_who},
    {"rights", "explain", "USER USE KEY", 3, 3, "Show whether a user may use a key, or why not.",
     "A node judges the request without using the key, and names the first refusal: role, right,\n"
     "purpose, state, key, rule or approval. The exit status is then 1. Without --mechanism, the "
     "use\n"
     "is allowed if any mechanism is. The partition's officer or an auditor runs this command.\n\n"
     "USE is sign, verify, encrypt, decrypt, wrap, unwrap, derive, encapsulate, decapsulate, "
     "export,\n"
     "hand-out, create, import or manage. For an existing name, create means a rotation.",
     "quadhsm rights explain shop decrypt orders --partition payments", explain_options,
     cli_so_options, rights_show_explain},
    {.run = NULL},
};
