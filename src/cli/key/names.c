/* Names keys, rotates them, and shows and changes the settings of names. */
#include "cli/key/names.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "base/duration.h"
#include "base/explain.h"
#include "base/key_name.h"
#include "base/text.h"
#include "cli/key/bounds.h"
#include "cli/key/commands.h"
#include "cli/key/derive.h"
#include "cli/key/pending.h"
#include "cli/object/describe.h"
#include "cli/term/progress.h"
#include "cli/use/usekey.h"
#include "client/api/object.h"

#define NAME_ROOM (KEY_NAME_SIZE_MAX + 5) /* output_safe() keeps room for an escaped byte */
#define OVERDUE_S 120u                    /* two tries of the leader */

const struct option_spec keynames_set_options[] = {
    OPT_NUMBER("min-decrypt-version", "N", 0, KEY_VERSIONS_MAX, "lower versions do nothing"),
    OPT_NUMBER("min-encrypt-version", "N", 0, KEY_VERSIONS_MAX,
               "the lowest version that encrypts and signs; 0: only the newest"),
    KEYNAMES_OPT_EVERY,
    KEYNAMES_OPT_HMAC,
    KEYBOUNDS_OPT_FOLDER,
    KEYDERIVE_OPT,
    OPT_FLAG("no-derive", "undo --derive"),
    OPT_END,
};

static uint64_t number_of(const struct quadhsm_object *object, uint64_t type)
{
    return attribute_number(object, type, 0);
}

static void name_of(const struct quadhsm_object *object, char ret_name[NAME_ROOM])
{
    struct bytes name = attribute_bytes(object, CKA_QUADHSM_NAME);

    output_safe((const char *)name.base, name.size, ret_name, NAME_ROOM);
}

/* ---- options ---- */

int keynames_choose_label(struct cli *cli)
{
    static const char *const need_name[] = {"version", "rotate-every", "hmac"};
    const char *name = options_text(&cli->options, "name");

    for (size_t i = 0; name == NULL && i < sizeof need_name / sizeof need_name[0]; i++) {
        if (options_maybe_text(&cli->options, need_name[i]) != NULL) {
            return output_misuse(&cli->output, "--%s belongs to a name: also give --name",
                                 need_name[i]);
        }
    }
    if (name == NULL) {
        return cli_given(cli, "label")
                   ? EXIT_DONE
                   : output_misuse(
                         &cli->output,
                         "--label is missing: give it, or --name for a key with versions");
    }
    if (!cli_given(cli, "label")) {
        options_supply(&cli->options, "label", name);
    }
    return key_name_valid(text_bytes(name)) ? EXIT_DONE
                                            : output_misuse(&cli->output, "%s", key_name_rule);
}

void keynames_add_name(const struct cli *cli, struct attrlist *template)
{
    const char *name = options_maybe_text(&cli->options, "name");

    if (name != NULL) {
        attrlist_add_text(template, CKA_QUADHSM_NAME, name);
    }
    if (options_maybe_text(&cli->options, "version") != NULL) {
        attrlist_add_number(template, CKA_QUADHSM_VERSION,
                            options_number(&cli->options, "version", 0));
    }
}

int keynames_add_settings(struct cli *cli, struct attrlist *list)
{
    static const struct {
        const char *option;
        uint64_t type;
    } minimums[] = {{"min-decrypt-version", CKA_QUADHSM_MIN_DECRYPT_VERSION},
                    {"min-encrypt-version", CKA_QUADHSM_MIN_ENCRYPT_VERSION}};
    const char *every = options_maybe_text(&cli->options, "rotate-every");
    const char *hmac = options_maybe_text(&cli->options, "hmac");
    uint32_t every_s = 0;

    if (every != NULL && strcmp(every, "off") != 0 && strcmp(every, "0") != 0 &&
        !duration_parse(every, &every_s)) {
        return output_misuse(
            &cli->output, "--rotate-every is a time such as 12h or 90d, or off; " DURATION_UNITS);
    }
    if (hmac != NULL && strcmp(hmac, "on") != 0 && strcmp(hmac, "off") != 0) {
        return output_misuse(&cli->output, "--hmac is on or off");
    }
    if (every != NULL) {
        attrlist_add_number(list, CKA_QUADHSM_ROTATE_EVERY, every_s);
    }
    if (hmac != NULL) {
        attrlist_add_flag(list, CKA_QUADHSM_WITH_HMAC, strcmp(hmac, "on") == 0);
    }
    for (size_t i = 0; i < sizeof minimums / sizeof minimums[0]; i++) {
        if (options_maybe_text(&cli->options, minimums[i].option) != NULL) {
            attrlist_add_number(list, minimums[i].type,
                                options_number(&cli->options, minimums[i].option, 0));
        }
    }
    return EXIT_DONE;
}

/* ---- showing ---- */

void keynames_say_schedule(const struct cli *cli)
{
    const char *every = options_maybe_text(&cli->options, "rotate-every");
    char text[DURATION_WORDS_ROOM];
    uint32_t every_s;

    if (every != NULL && duration_parse(every, &every_s) && every_s > 0) {
        output_say(&cli->output, "the cluster rotates it every %s", duration_words(every_s, text));
    }
}

static json_t *head_json(const struct quadhsm_object *head)
{
    char name[NAME_ROOM];
    struct keyinfo info;

    name_of(head, name);
    keyinfo_of(head, &info);
    return json_pack(
        "{s:s, s:s*, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:b}", "name", name, "folder",
        info.folder[0] != '\0' ? info.folder : NULL, "version",
        (json_int_t)number_of(head, CKA_QUADHSM_VERSION), "min_decrypt_version",
        (json_int_t)number_of(head, CKA_QUADHSM_MIN_DECRYPT_VERSION), "min_encrypt_version",
        (json_int_t)number_of(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION), "rotate_every_s",
        (json_int_t)number_of(head, CKA_QUADHSM_ROTATE_EVERY), "rotated_unix_s",
        (json_int_t)number_of(head, CKA_QUADHSM_ROTATED_AT), "revision", (json_int_t)head->revision,
        "hmac", (int)quadhsm_object_flag(head, CKA_QUADHSM_WITH_HMAC), "disabled",
        (int)quadhsm_object_flag(head, CKA_QUADHSM_DISABLED));
}

static void cell_name(struct table *table, const json_t *row)
{
    const char *folder = json_string_value(json_object_get(row, "folder"));

    table_cell(table, STYLE_BOLD, "%s%s%s", folder != NULL ? folder : "", folder != NULL ? "/" : "",
               cli_json_field_text(row, "name"));
}

static void cell_time(struct table *table, const json_t *value)
{
    uint64_t unix_s = (uint64_t)json_integer_value(value);
    char text[OUTPUT_TIME_ROOM];

    table_cell(table, STYLE_PLAIN, "%s", unix_s > 0 ? output_time(unix_s, TIME_SECOND, text) : "-");
}

static void cell_every(struct table *table, const json_t *value)
{
    char text[DURATION_WORDS_ROOM] = "-";

    if (json_integer_value(value) > 0) {
        (void)duration_words((uint64_t)json_integer_value(value), text);
    }
    table_cell(table, STYLE_PLAIN, "%s", text);
}

static void cell_disabled(struct table *table, const json_t *value)
{
    table_cell(table, STYLE_BAD, "%s", json_is_true(value) ? "disabled" : "");
}

static void cell_pending(struct table *table, const json_t *value)
{
    table_cell(table, STYLE_PLAIN, "%s", json_is_true(value) ? "pending" : "");
}

static const struct column head_columns[] = {
    {"name", NULL, STYLE_BOLD, cell_name},
    {">version", "version", STYLE_PLAIN, NULL},
    {"rotated (UTC)", "rotated_unix_s", STYLE_PLAIN, cell_time},
    {"every", "rotate_every_s", STYLE_PLAIN, cell_every},
    {">min decrypt", "min_decrypt_version", STYLE_PLAIN, NULL},
    {">min encrypt", "min_encrypt_version", STYLE_PLAIN, NULL},
    {"", "disabled", STYLE_PLAIN, cell_disabled},
    {NULL, NULL, STYLE_PLAIN, NULL},
};

/* Only the leader's log has the reason why a scheduled rotation fails. */
static void warn_if_overdue(const struct cli *cli, const struct quadhsm_object *head)
{
    uint64_t every_s = number_of(head, CKA_QUADHSM_ROTATE_EVERY);
    struct keyref_object described;
    char name[KEYREF_NAME_ROOM];

    if (every_s > 0 && !quadhsm_object_flag(head, CKA_QUADHSM_DISABLED) &&
        clock_unix_ms() / 1000u > number_of(head, CKA_QUADHSM_ROTATED_AT) + every_s + OVERDUE_S) {
        keyfind_describe(head, &described);
        (void)keyref_full_name(&described, name);
        output_aside(&cli->output, "quadhsm: ",
                     "the rotation of %s is overdue: `quadhsm key rotate %s` makes it now, or says "
                     "why it fails",
                     name, name);
    }
}

static void print_head(const struct cli *cli, const struct quadhsm_object *head)
{
    if (cli->output.json) {
        output_json(&cli->output, head_json(head));
    } else {
        output_rows(&cli->output, head_columns, json_pack("[o]", head_json(head)));
    }
}

static int list_names(struct cli *cli, struct quadhsm_token *token)
{
    OBJECTS_SCOPED struct objects heads = {0};
    int err = quadhsm_find_names(token, &heads.list, &heads.count);

    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "listing the names");
    }
    for (size_t i = 0; i < heads.count; i++) {
        warn_if_overdue(cli, heads.list[i]);
    }
    if (heads.count == 0 && !cli->output.json) {
        output_say(&cli->output, "none yet: `quadhsm key generate NAME` makes one");
    } else {
        output_rows(&cli->output, head_columns, CLI_JSON_LIST(heads.list, heads.count, head_json));
    }
    return EXIT_DONE;
}

/* Read the name object of the name @text, or else of the version that it means.
 * Owns: quadhsm_object_free(). */
static int find_head(struct cli *cli, struct quadhsm_token *token, const char *text,
                     struct quadhsm_object **ret_head)
{
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    char name[KEYREF_NAME_ROOM];
    int status = keyfind_open_name(cli, token, text, &found), err;

    if (status != EXIT_DONE) {
        return status;
    }
    if (found.head != NULL) {
        text = keyfind_full_name(found.head, name);
    } else if (found.count > 0) {
        return cli_refuse(cli, QH_ENOTFOUND,
                          explain_text("%.128s is not a name here, but a label or an id: give the "
                                       "key a name with `quadhsm key name %.128s NAME`",
                                       text, text),
                          "looking for the name %s", text);
    }
    /* Without a name, this tells why there is none. */
    err = quadhsm_find_name(token, text, ret_head);
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "looking for the name %s", text);
}

static int list_versions(struct cli *cli, struct quadhsm_token *token, const char *text)
{
    static const struct column columns[] = {
        {">version", "version", STYLE_PLAIN, NULL},
        {"label", "label", STYLE_BOLD, NULL},
        {"id", "id", STYLE_PLAIN, NULL},
        {"made (UTC)", "created_unix_s", STYLE_PLAIN, cell_time},
        {"state", "state", STYLE_PLAIN, NULL},
        {"", "disabled", STYLE_PLAIN, cell_disabled},
        {"", "pending", STYLE_PLAIN, cell_pending},
        {NULL, NULL, STYLE_PLAIN, NULL},
    };
    OBJECTS_SCOPED struct objects keys = {0};
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    int status = find_head(cli, token, text, &head), err;
    char name[KEYREF_NAME_ROOM];

    if (status != EXIT_DONE) {
        return status;
    }
    err = quadhsm_find_versions(token, keyfind_full_name(head, name), &keys.list, &keys.count);
    if (err == QUADHSM_OK) {
        err = keyfind_append_pending(token, head, &keys);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "listing the versions of %s", name);
    }
    if (!cli->output.json) {
        print_head(cli, head);
        output_say(&cli->output, "%s", "");
    }
    output_rows(&cli->output, columns, CLI_JSON_LIST(keys.list, keys.count, keyinfo_object_json));
    warn_if_overdue(cli, head);
    return EXIT_DONE;
}

int keynames_run_versions(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status = usekey_login(cli, &token);

    if (status != EXIT_DONE) {
        return status;
    }
    return name != NULL ? list_versions(cli, token, name) : list_names(cli, token);
}

/* ---- changing ---- */

/* An application may have given the public half another label than its key, or none. */
static int name_pair(const struct usekey *key, const char *name, struct quadhsm_object **ret_head)
{
    struct bytes info = attribute_bytes(key->hidden, CKA_PUBLIC_KEY_INFO);
    const struct quadhsm_object *public = key->public;
    struct attrlist query = {.count = 0};
    OBJECTS_SCOPED struct objects found = {0};
    int err = QUADHSM_OK;

    if (public == NULL && info.size > 0) {
        attrlist_add_number(&query, CKA_CLASS, CKO_PUBLIC_KEY);
        attrlist_add_flag(&query, CKA_MODIFIABLE, true);
        attrlist_add_bytes(&query, CKA_ID, attribute_bytes(key->hidden, CKA_ID));
        attrlist_add_bytes(&query, CKA_PUBLIC_KEY_INFO, info);
        keyfind_add_folder(&query, key->hidden);
        err = quadhsm_find(key->token, query.list, query.count, KEYREF_KEYS_MAX, &found.list,
                           &found.count);
    }
    for (size_t i = 0; public == NULL && i < found.count; i++) {
        public = attribute_bytes(found.list[i], CKA_QUADHSM_NAME).size == 0 ? found.list[i] : NULL;
    }
    if (err == QUADHSM_OK) {
        err = quadhsm_name_key(key->token, key->hidden, public, name, ret_head);
    }
    return err;
}

static int adopt(const struct usekey *key, const char *name, struct quadhsm_object **ret_head)
{
    int err = key->hidden != NULL ? name_pair(key, name, ret_head) : QUADHSM_OK;

    if (key->hidden == NULL) {
        return output_fail(&key->cli->output, QH_EKEYTYPE,
                           "this is only a public key: name a secret or a private key",
                           "naming key %s", key->name);
    }
    /* The node would advise a rotation, which may be this very command. */
    if (err == QUADHSM_EEXIST && key->found.head == NULL && key->info.folder[0] != '\0') {
        return output_fail(&key->cli->output, QH_EEXIST,
                           explain_text("the name %.128s is taken, perhaps in another folder: "
                                        "choose another one with `quadhsm key name %.200s NAME`",
                                        name, key->name),
                           "naming key %s", key->name);
    }
    if (err != QUADHSM_OK) {
        int status = cli_fail(key->cli, err, "naming key %s", key->name);

        if (!key->cli->output.json && !key_name_valid(text_bytes(name))) {
            cli_notice(key->cli, "choose a name with `quadhsm key name %s NAME`", key->info.handle);
        }
        return status;
    }
    output_say(&key->cli->output, "key %s%s%s is version 1 of the name %s",
               KEYINFO_WITH_FOLDER(key->info, label), name);
    return EXIT_DONE;
}

int keynames_run_name(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 1);
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    int status = usekey_open_parts(cli, &key);

    status = status == EXIT_DONE ? usekey_pick(&key) : status;
    if (status == EXIT_DONE) {
        status = adopt(&key, name != NULL ? name : key.info.label, &head);
    }
    if (status == EXIT_DONE) {
        output_json_only(&cli->output, head_json(head));
    }
    return status;
}

/* A small gap can also come from rotations by others, so only the margin counts as skipped. */
static uint64_t count_skipped(const struct quadhsm_object *before, uint64_t version)
{
    uint64_t highest = attribute_number(before, CKA_QUADHSM_HIGHEST_VERSION,
                                        number_of(before, CKA_QUADHSM_VERSION));

    return version > highest + KEY_NAME_MARGIN ? version - highest - 1 : 0;
}

/* While no version had the label of a name, another key may have taken it. */
static void warn_of_namesake(const struct cli *cli, struct quadhsm_token *token,
                             const struct quadhsm_object *head, const char *name)
{
    OBJECTS_SCOPED struct objects found = {0};
    struct attrlist query = {.count = 0};
    bool has_own = false, has_other = false;

    attrlist_add_text(&query, CKA_LABEL, name);
    keyfind_add_folder(&query, head);
    if (quadhsm_find(token, query.list, query.count, KEYREF_KEYS_MAX, &found.list, &found.count) !=
        QUADHSM_OK) {
        return;
    }
    for (size_t i = 0; i < found.count; i++) {
        char its_name[NAME_ROOM];

        name_of(found.list[i], its_name);
        if (keyfind_same_folder(head, found.list[i]) &&
            (attrlist_class_is(found.list[i], CKO_SECRET_KEY) ||
             attrlist_class_is(found.list[i], CKO_PRIVATE_KEY))) {
            *(strcmp(its_name, name) == 0 ? &has_own : &has_other) = true;
        }
    }
    if (has_own && has_other) {
        cli_notice(cli,
                   "another key also has the label %s, so applications find both: give it another "
                   "label, or destroy it by its id from `quadhsm key list`",
                   name);
    }
}

static int rotate(struct cli *cli, struct quadhsm_token *token, const struct quadhsm_object *before)
{
    struct progress *progress = progress_begin(&cli->output, true, "making the next version");
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    uint64_t version, skipped;
    char name[NAME_ROOM];
    struct keyinfo info;
    json_t *json;
    int err;

    name_of(before, name);
    keyinfo_of(before, &info);
    err = object_rotate(token, name, 0, keybounds_purpose(cli), &head);
    progress_end(progress);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "rotating %s", name);
    }
    version = number_of(head, CKA_QUADHSM_VERSION);
    skipped = count_skipped(before, version);
    json = head_json(head);
    (void)json_object_set_new(json, "skipped", json_integer((json_int_t)skipped));
    (void)output_result(
        &cli->output, json, "%s%s%s has version %" PRIu64 " now; %s", info.folder,
        info.folder[0] != '\0' ? "/" : "", name, version,
        number_of(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION) > 0
            ? "applications get it when they look for the key again"
            : "older versions only decrypt and verify, so applications that hold one must look "
              "for the key again");
    if (skipped > 0) {
        output_say(&cli->output,
                   "the numbers %" PRIu64 " to %" PRIu64 " are skipped: the name was restored or "
                   "recovered, and lost versions may have them",
                   version - skipped, version - 1);
    }
    warn_of_namesake(cli, token, head, name);
    return EXIT_DONE;
}

static void warn_of_certificates(const struct usekey *key)
{
    for (size_t i = 0; i < key->found.count; i++) {
        if (attrlist_class_is(key->found.objects[i], CKO_CERTIFICATE)) {
            cli_notice(key->cli, "a certificate with this label will not fit the new key: get "
                                 "another one with `quadhsm key request KEY`");
        }
    }
}

/* A key without a name gets its label as its name. */
int keynames_run_rotate(struct cli *cli)
{
    OBJECT_SCOPED struct quadhsm_object *adopted = NULL;
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    const bool prepares = options_flag(&cli->options, "prepare");
    int status = keybounds_check(cli);

    if (status == EXIT_DONE) {
        status = keypending_check(cli);
    }
    if (status == EXIT_DONE) {
        status = usekey_open_parts(cli, &key);
    }
    if (status == EXIT_DONE) {
        status = keybounds_require(cli);
    }
    if (status == EXIT_DONE && key.found.set.kind != KEYREF_NAME) {
        status = usekey_pick(&key);
    }
    if (status == EXIT_DONE && options_flag(&cli->options, "promote")) {
        return keypending_promote(&key, head_json);
    }
    if (status == EXIT_DONE && !prepares) {
        warn_of_certificates(&key);
    }
    if (status == EXIT_DONE && key.found.head == NULL) {
        status = adopt(&key, key.info.label, &adopted);
    }
    if (status == EXIT_DONE) {
        const struct quadhsm_object *head = adopted != NULL ? adopted : key.found.head;

        status = prepares ? keypending_prepare(cli, key.token, head, head_json)
                          : rotate(cli, key.token, head);
    }
    return status;
}

int keynames_run_set(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    OBJECT_SCOPED struct quadhsm_object *changed = NULL;
    struct attrlist changes = {.count = 0};
    int status = keynames_add_settings(cli, &changes), err;

    if (status == EXIT_DONE &&
        (options_flag(&cli->options, "derive") || options_flag(&cli->options, "no-derive"))) {
        return changes.count == 0 && !cli_given(cli, "folder")
                   ? keyderive_run(cli)
                   : output_misuse(&cli->output,
                                   "a use is changed by itself: leave the other settings out");
    }
    if (status == EXIT_DONE && cli_given(cli, "folder")) {
        return changes.count == 0
                   ? keyfolder_run(cli)
                   : output_misuse(
                         &cli->output,
                         "--folder is for a key without a name: leave the other settings out");
    }
    if (status == EXIT_DONE && changes.count == 0) {
        return output_misuse(&cli->output,
                             "give a setting to change; `quadhsm key versions` shows the settings");
    }
    if (status == EXIT_DONE) {
        status = usekey_login(cli, &token);
    }
    if (status == EXIT_DONE) {
        status = find_head(cli, token, name, &head);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = quadhsm_set_attributes(token, head, changes.list, changes.count, &changed);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "changing the settings of %s", name);
    }
    print_head(cli, changed);
    return EXIT_DONE;
}
