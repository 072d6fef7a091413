/* The commands that only read rights. */
#include "cli/access/rights_show.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "cli/access/credential.h"
#include "cli/access/user_pages.h"
#include "crypto/mech/mech.h"

static const char *role_of(const Quadhsm__RightsInfo *info)
{
    return cli_role_word((int)info->role);
}

static const char *name_of(const Quadhsm__RightsInfo *info)
{
    return info->name[0] != '\0' ? info->name : "the shared PIN";
}

/* Print the rights that match @target, or all if that is NULL. A table would cut long patterns. */
static json_t *show_rights(const struct cli *cli, const struct key_rights *rights,
                           const struct key_rights_target *target)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM], uses[KEY_RIGHTS_USES_ROOM];
    json_t *list = json_array();

    for (unsigned i = 0; rights != NULL && i < rights->count; i++) {
        const struct key_right *right = &rights->list[i];

        if (target == NULL || key_rights_match(right, *target)) {
            output_say(&cli->output, "  %s on '%s'", key_rights_uses_text(right->uses, uses),
                       key_rights_pattern_text(right, pattern));
            (void)json_array_append_new(list, rights_draft_right_json(right));
        }
    }
    return list;
}

json_t *rights_show_user(const struct cli *cli, const Quadhsm__RightsInfo *info,
                         const struct key_rights *rights)
{
    const char *folder = rights != NULL ? rights->folder : "";

    output_say(&cli->output, "%s (%s): %s%s%s%s", name_of(info), role_of(info),
               rights != NULL ? "limited" : "unlimited",
               rights != NULL && rights->count == 0 ? ", with no rights" : "",
               folder[0] != '\0' ? "; its new keys go into the folder " : "", folder);
    return json_pack("{s:o, s:s, s:b, s:o, s:o, s:o}", "name", cli_json_maybe_text(info->name),
                     "role", role_of(info), "limited", rights != NULL, "folder",
                     cli_json_maybe_text(folder), "revision", cli_json_maybe_text(info->revision),
                     "rights", show_rights(cli, rights, NULL));
}

/* ---- list ---- */

/* Shared PINs and unlimited users come first, because no right binds them. */
static int compare_users(const void *left, const void *right)
{
    const Quadhsm__RightsInfo *a = *(Quadhsm__RightsInfo *const *)left;
    const Quadhsm__RightsInfo *b = *(Quadhsm__RightsInfo *const *)right;
    int order = (a->rights != NULL) - (b->rights != NULL);

    order = order != 0 ? order : strcmp(a->name, b->name);
    return order != 0 ? order : (a->role > b->role) - (a->role < b->role);
}

/* @key may be NULL. */
static int ask_all(struct cli *cli, struct quadhsm_token *token, const char *key,
                   struct user_pages *pages)
{
    Quadhsm__RightsList list = {.key = wire_borrow(key)};
    struct cli_request request = CLI_OP(rights_list, &list);
    int status;

    request.token = token;
    request.if_unsupported = rights_ask_upgrade;
    status = user_pages_ask(cli, request, pages);
    cli_sort(pages->rights.users, pages->rights.n_users, sizeof(Quadhsm__RightsInfo *),
             compare_users);
    return status;
}

static int list_all(struct cli *cli, struct quadhsm_token *token)
{
    SCOPED(user_pages_close) struct user_pages pages = {0};
    JSON_SCOPED json_t *users = json_array();
    int status = ask_all(cli, token, NULL, &pages);

    for (size_t i = 0; status == EXIT_DONE && i < pages.rights.n_users; i++) {
        const Quadhsm__RightsInfo *info = pages.rights.users[i];
        MEMORY_SCOPED struct key_rights *rights = NULL;

        status = rights_ask_parse(cli, info, &rights);
        if (status == EXIT_DONE) {
            (void)json_array_append_new(users, rights_show_user(cli, info, rights));
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (json_array_size(users) == 0) {
        output_say(&cli->output, "no users");
    }
    output_json_only(&cli->output, json_incref(users));
    return EXIT_DONE;
}

int rights_show_list(struct cli *cli)
{
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(rights_ask_close) struct rights_ask_user user = {0};
    int status = credential_open_to_list(cli, &token);

    if (status != EXIT_DONE) {
        return status;
    }
    if (options_argument(&cli->options, 0) == NULL) {
        return cli_given(cli, "role")
                   ? output_misuse(&cli->output,
                                   "--role chooses between two users of one name: also give USER")
                   : list_all(cli, token);
    }
    status = rights_ask_user(cli, token, &user);
    if (status == EXIT_DONE) {
        output_json_only(&cli->output, rights_show_user(cli, user.info, user.rights));
    }
    return status;
}

/* ---- keys ---- */

/* The security officer may not ask about keys, so a password in the environment does not count. */
static int open_for_key(struct cli *cli, struct quadhsm_token **token)
{
    if (cli_role_variable(QUADHSM__ROLE__ROLE_SO) != NULL && !cli_given(cli, "user") &&
        !cli_given(cli, "password-file")) {
        return cli_open_logged_in(cli, QUADHSM_PO, token);
    }
    return credential_open_to_list(cli, token);
}

static struct key_rights_target target_of(const Quadhsm__RightsKey *key)
{
    return (struct key_rights_target){wire_span(key->folder), wire_span(key->text)};
}

static json_t *key_json(const Quadhsm__RightsKey *key)
{
    return json_pack(
        "{s:o, s:I, s:o}", "object",
        key->object.len > 0 ? cli_json_hex(key->object.data, key->object.len) : json_null(),
        "class", (json_int_t)key->object_class, "version", cli_json_nonzero(key->version));
}

/* ---- who ---- */

/* The keys of one answer have the same target. The answer must not understate access to any. */
struct asked {
    struct key_rights_target target;
    bool no_login, all_wrap;
};

static struct asked sum_up(const Quadhsm__RightsInfoList *found)
{
    struct asked asked = {target_of(found->keys[0]), .all_wrap = found->key_count == found->n_keys};

    for (size_t i = 0; i < found->n_keys; i++) {
        asked.no_login = asked.no_login || found->keys[i]->no_login;
        asked.all_wrap = asked.all_wrap && found->keys[i]->wraps;
    }
    return asked;
}

static json_t *show_holder(const struct cli *cli, const struct asked *asked,
                           const Quadhsm__RightsInfo *info, const struct key_rights *rights)
{
    unsigned uses = key_rights_allow(rights, asked->target);
    const char *remark = rights == NULL ? "; unlimited" : "";
    char words[KEY_RIGHTS_USES_ROOM];

    if (info->role != QUADHSM__ROLE__ROLE_CO) {
        uses &= ~(unsigned)(KEY_RIGHT_CREATE | KEY_RIGHT_MANAGE);
    }
    if (asked->all_wrap &&
        (uses & (KEY_RIGHT_DECRYPT | PURPOSE_GROUP_OTHER)) == KEY_RIGHT_DECRYPT) {
        uses &= ~(unsigned)KEY_RIGHT_DECRYPT;
        remark = "; the key may wrap or unwrap, so decrypting needs the right use";
    }
    (void)key_rights_uses_text(uses, words);
    output_say(&cli->output, "%s (%s): %s%s", name_of(info), role_of(info),
               uses != 0 ? words : "only sees it", remark);
    return json_pack("{s:o, s:s, s:b, s:s, s:o}", "name", cli_json_maybe_text(info->name), "role",
                     role_of(info), "limited", rights != NULL, "uses", words, "rights",
                     show_rights(cli, rights, &asked->target));
}

static int show_holders(struct cli *cli, const Quadhsm__RightsInfoList *found,
                        const Quadhsm__RightsInfoList *all)
{
    const struct asked asked = sum_up(found);
    JSON_SCOPED json_t *users = json_array();
    char pattern[KEY_RIGHTS_PATTERN_ROOM];

    (void)key_rights_pattern_for(asked.target, pattern);
    if (asked.no_login) {
        output_say(&cli->output,
                   "every client of the partition, without a login: CKA_PRIVATE is false");
    }
    for (size_t i = 0; i < all->n_users; i++) {
        MEMORY_SCOPED struct key_rights *rights = NULL;
        int status = rights_ask_parse(cli, all->users[i], &rights);

        if (status != EXIT_DONE) {
            return status;
        }
        if (key_rights_allow(rights, asked.target) != 0) {
            (void)json_array_append_new(users, show_holder(cli, &asked, all->users[i], rights));
        }
    }
    return output_result(&cli->output,
                         json_pack("{s:s, s:I, s:o, s:b, s:O}", "pattern", pattern, "key_count",
                                   (json_int_t)found->key_count, "keys",
                                   CLI_JSON_LIST(found->keys, found->n_keys, key_json), "no_login",
                                   asked.no_login, "users", users),
                         "no %suser has a right on '%s'",
                         json_array_size(users) > 0 ? "other " : "", pattern);
}

int rights_show_who(struct cli *cli)
{
    const char *key = options_argument(&cli->options, 0);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(user_pages_close) struct user_pages pages = {0};
    int status = open_for_key(cli, &token);

    if (status == EXIT_DONE) {
        status = ask_all(cli, token, key, &pages);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (pages.answers[0]->rights->n_keys == 0) {
        return cli_malformed(cli, "finding the key");
    }
    return show_holders(cli, pages.answers[0]->rights, &pages.rights);
}

/* ---- explain ---- */

static bool is_allowed(const Quadhsm__RightsKey *key)
{
    return key->refused_by[0] == '\0';
}

static const char *mechanism_of(const Quadhsm__RightsKey *key)
{
    return key->mechanism != 0 ? mech_name(key->mechanism) : NULL;
}

static json_t *verdict_json(const Quadhsm__RightsKey *key)
{
    json_t *json =
        json_pack("{s:b, s:o, s:o, s:o}", "allowed", is_allowed(key), "refused_by",
                  cli_json_maybe_text(key->refused_by), "why", cli_json_maybe_text(key->why),
                  "mechanism", cli_json_maybe_text(mechanism_of(key)));
    JSON_SCOPED json_t *more = key_json(key);

    (void)json_object_update(json, more);
    return json;
}

static void say_verdict(const struct cli *cli, const Quadhsm__RightsKey *key, bool with_id)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM], id[2 * OBJECT_ID_SIZE + 1], more[TABLE_CELL_ROOM] = "";

    if (key->version > 0) {
        (void)text_append(more, sizeof more, ", version %" PRIu32, key->version);
    }
    if (with_id) {
        cli_hex(key->object.data, key->object.len, id, sizeof id);
        (void)text_append(more, sizeof more, ", object %s", id);
    }
    if (mechanism_of(key) != NULL) {
        (void)text_append(more, sizeof more, ", by %s", mechanism_of(key));
    }
    output_say(&cli->output, "%s: %s on '%s'%s", is_allowed(key) ? "allowed" : "refused",
               options_argument(&cli->options, 1), key_rights_pattern_for(target_of(key), pattern),
               more);
    if (!is_allowed(key)) {
        output_say(&cli->output, "  %s: %s", key->refused_by, key->why);
    }
    if (!is_allowed(key) && key->no_login) {
        output_say(&cli->output,
                   "  CKA_PRIVATE is false, so rights do not bind a client that does not log in");
    }
}

/* Of several keys with one label, any that allows the use decides. */
static int show_verdicts(struct cli *cli, const Quadhsm__RightsInfoList *list)
{
    const Quadhsm__RightsKey *best = list->keys[0];
    struct key_rights_target target = target_of(best);
    MEMORY_SCOPED struct key_rights *rights = NULL;
    int status = rights_ask_parse(cli, list->users[0], &rights);
    json_t *json;

    if (status != EXIT_DONE) {
        return status;
    }
    for (size_t i = 0; i < list->n_keys; i++) {
        best = is_allowed(list->keys[i]) ? list->keys[i] : best;
    }
    if (!is_allowed(best) && freshness_has_doubts(&cli->freshness)) {
        return freshness_fail(&cli->freshness, &cli->output, best->why, "judging the use");
    }
    for (size_t i = 0; i < list->n_keys; i++) {
        say_verdict(cli, list->keys[i], list->n_keys > 1);
    }
    if (list->remark.len > 0) {
        cli_notice(cli, "%.*s", (int)list->remark.len, (const char *)list->remark.data);
    }
    output_say(&cli->output, "%s (%s) %s", list->users[0]->name, role_of(list->users[0]),
               rights == NULL                          ? "is unlimited"
               : key_rights_allow(rights, target) != 0 ? "has these rights on it:"
                                                       : "has no right on it");
    json = verdict_json(best);
    (void)json_object_set_new(json, "rights", show_rights(cli, rights, &target));
    (void)json_object_set_new(json, "keys", CLI_JSON_LIST(list->keys, list->n_keys, verdict_json));
    output_json_only(&cli->output, json);
    return is_allowed(best) ? EXIT_DONE : EXIT_FAILED;
}

static int read_mechanism(struct cli *cli, Quadhsm__RightsExplain *explain)
{
    const char *name = options_text(&cli->options, "mechanism");
    CK_MECHANISM_TYPE type = 0;

    if (name != NULL && (!mech_by_name(name, &type) || type == 0)) {
        return output_misuse(&cli->output,
                             "\"%s\" is no mechanism for using a key: give a name like CKM_AES_GCM",
                             name);
    }
    explain->caller_iv = options_flag(&cli->options, "caller-iv");
    explain->mechanism = name == NULL && explain->caller_iv ? CKM_AES_GCM : type;
    return EXIT_DONE;
}

int rights_show_explain(struct cli *cli)
{
    static const char doing[] = "judging the use";
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    SCOPED(rights_ask_close) struct rights_ask_user user = {0};
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__RightsExplain explain = {.name = wire_borrow(options_argument(&cli->options, 0)),
                                      .use = wire_borrow(options_argument(&cli->options, 1)),
                                      .key = wire_borrow(options_argument(&cli->options, 2))};
    struct cli_request request = CLI_OP(rights_explain, &explain);
    int status = read_mechanism(cli, &explain);

    if (status == EXIT_DONE) {
        status = open_for_key(cli, &token);
    }
    if (status == EXIT_DONE) {
        status = rights_ask_user(cli, token, &user);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    explain.role = user.info->role;
    request.token = token;
    request.if_unsupported = rights_ask_upgrade;
    status = cli_ask(cli, request, CLI_RESULT(RIGHTS), doing, &answer);
    if (status != EXIT_DONE) {
        return status;
    }
    if (answer->rights->n_users != 1 || answer->rights->n_keys == 0) {
        return cli_malformed(cli, doing);
    }
    if (answer->rights->key_count > answer->rights->n_keys) {
        return output_misuse(&cli->output, "%" PRIu64 " keys match: give the id of one",
                             answer->rights->key_count);
    }
    return show_verdicts(cli, answer->rights);
}
