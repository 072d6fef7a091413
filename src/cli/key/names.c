/* Names keys, rotates them, and shows and changes the settings of names. */
#include "cli/key/names.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "base/duration.h"
#include "base/key_name.h"
#include "cli/core/unreached.h"
#include "cli/object/describe.h"
#include "cli/object/trash.h"
#include "cli/term/progress.h"
#include "cli/use/usekey.h"

#define NAME_ROOM (KEY_NAME_SIZE_MAX + 1)
#define OVERDUE_S 120u /* two tries of the leader */

const struct option_spec keynames_set_options[] = {
    OPT_NUMBER("min-decrypt-version", "N", 0, KEY_VERSIONS_MAX, "lower versions do nothing"),
    OPT_NUMBER("min-encrypt-version", "N", 0, KEY_VERSIONS_MAX,
               "the lowest version that encrypts and signs; 0: only the newest"),
    KEYNAMES_OPT_EVERY,
    KEYNAMES_OPT_HMAC,
    OPT_END,
};

static uint64_t number_of(const struct quadhsm_object *object, uint64_t type)
{
    uint64_t number = 0;

    (void)attrlist_number_of(object, type, &number);
    return number;
}

static void name_of(const struct quadhsm_object *object, char ret_name[NAME_ROOM])
{
    struct bytes name = attrlist_bytes_of(object, CKA_QUADHSM_NAME);

    output_safe((const char *)name.base, name.size, ret_name, NAME_ROOM);
}

static int check_spelling(struct cli *cli, const char *name)
{
    return key_name_valid((struct bytes){(const uint8_t *)name, strlen(name)})
               ? EXIT_DONE
               : output_misuse(&cli->output, "%s", key_name_rule);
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
        return options_text(&cli->options, "label") != NULL
                   ? EXIT_DONE
                   : output_misuse(
                         &cli->output,
                         "--label is missing: give it, or --name for a key with versions");
    }
    if (options_text(&cli->options, "label") == NULL) {
        options_supply(&cli->options, "label", name);
    }
    return check_spelling(cli, name);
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
        return output_misuse(&cli->output, "--rotate-every is a time such as 12h or 90d, or off");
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

static json_t *head_json(const struct quadhsm_object *head)
{
    char name[NAME_ROOM];

    name_of(head, name);
    return json_pack(
        "{s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:b}", "name", name, "version",
        (json_int_t)number_of(head, CKA_QUADHSM_VERSION), "min_decrypt_version",
        (json_int_t)number_of(head, CKA_QUADHSM_MIN_DECRYPT_VERSION), "min_encrypt_version",
        (json_int_t)number_of(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION), "rotate_every_s",
        (json_int_t)number_of(head, CKA_QUADHSM_ROTATE_EVERY), "rotated_unix_s",
        (json_int_t)number_of(head, CKA_QUADHSM_ROTATED_AT), "revision", (json_int_t)head->revision,
        "hmac", (int)attrlist_flag_of(head, CKA_QUADHSM_WITH_HMAC), "disabled",
        (int)attrlist_flag_of(head, CKA_QUADHSM_DISABLED));
}

static void cell_time(struct table *table, const json_t *value)
{
    char text[OUTPUT_TIME_ROOM];

    table_cell(table, STYLE_PLAIN, "%s",
               output_time((uint64_t)json_integer_value(value), TIME_SECOND, text));
}

static void cell_every(struct table *table, const json_t *value)
{
    char text[DURATION_TEXT_ROOM] = "-";

    if (json_integer_value(value) > 0) {
        duration_text((uint64_t)json_integer_value(value), text);
    }
    table_cell(table, STYLE_PLAIN, "%s", text);
}

static void cell_disabled(struct table *table, const json_t *value)
{
    table_cell(table, STYLE_BAD, "%s", json_is_true(value) ? "disabled" : "");
}

static const struct column head_columns[] = {
    {"name", "name", STYLE_BOLD, NULL},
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
    char name[NAME_ROOM];

    if (every_s > 0 && !attrlist_flag_of(head, CKA_QUADHSM_DISABLED) &&
        clock_unix_ms() / 1000u > number_of(head, CKA_QUADHSM_ROTATED_AT) + every_s + OVERDUE_S) {
        name_of(head, name);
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
    struct quadhsm_object **heads = NULL;
    size_t count = 0;
    int err = quadhsm_find_names(token, &heads, &count);
    json_t *rows;

    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "listing the names");
    }
    rows = json_array();
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(rows, head_json(heads[i]));
        warn_if_overdue(cli, heads[i]);
    }
    quadhsm_objects_free(heads, count);
    if (count == 0 && !cli->output.json) {
        json_decref(rows);
        output_say(&cli->output, "none yet: `quadhsm key generate --name` makes one");
    } else {
        output_rows(&cli->output, head_columns, rows);
    }
    return EXIT_DONE;
}

static int list_versions(struct cli *cli, struct quadhsm_token *token, const char *name)
{
    static const struct column columns[] = {
        {">version", "version", STYLE_PLAIN, NULL},
        {"label", "label", STYLE_BOLD, NULL},
        {"id", "id", STYLE_PLAIN, NULL},
        {"made (UTC)", "created_unix_s", STYLE_PLAIN, cell_time},
        {"state", "state", STYLE_PLAIN, NULL},
        {"", "disabled", STYLE_PLAIN, cell_disabled},
        {NULL, NULL, STYLE_PLAIN, NULL},
    };
    struct quadhsm_object **keys = NULL, *head = NULL;
    size_t count = 0;
    int err = quadhsm_find_name(token, name, &head);
    json_t *rows;

    if (err == QUADHSM_OK) {
        err = quadhsm_find_versions(token, name, &keys, &count);
    }
    if (err != QUADHSM_OK) {
        quadhsm_object_free(head);
        return cli_fail(cli, err, "listing the versions of %s", name);
    }
    rows = json_array();
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(rows, keyinfo_object_json(keys[i]));
    }
    if (!cli->output.json) {
        print_head(cli, head);
        output_say(&cli->output, "%s", "");
    }
    output_rows(&cli->output, columns, rows);
    warn_if_overdue(cli, head);
    quadhsm_objects_free(keys, count);
    quadhsm_object_free(head);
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

int keynames_head(struct cli *cli, struct quadhsm_token *token, const struct keyfind *found,
                  const char *text, struct quadhsm_object **ret_head)
{
    struct bytes wanted = {(const uint8_t *)text, strlen(text)};

    *ret_head = NULL;
    for (size_t i = 0; wanted.size > 0 && i < found->count; i++) {
        if (bytes_compare(attrlist_bytes_of(found->objects[i], CKA_QUADHSM_NAME), wanted) == 0) {
            int err = quadhsm_find_name(token, text, ret_head);

            return err == QUADHSM_OK || err == QUADHSM_ENOTFOUND
                       ? EXIT_DONE
                       : cli_fail(cli, err, "looking for %s", text);
        }
    }
    return EXIT_DONE;
}

static int adopt(const struct usekey *key, const char *name, struct quadhsm_object **ret_head)
{
    int err = key->hidden != NULL
                  ? quadhsm_name_key(key->token, key->hidden, key->public, name, ret_head)
                  : QUADHSM_OK;

    if (key->hidden == NULL) {
        return output_fail(&key->cli->output, QH_EKEYTYPE,
                           "this is only a public key: name a secret or a private key",
                           "naming key %s", key->name);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "naming key %s", key->name);
    }
    output_say(&key->cli->output, "key %s is version 1 of the name %s", key->info.label, name);
    return EXIT_DONE;
}

int keynames_run_name(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 1);
    struct quadhsm_object *head = NULL;
    struct usekey key;
    int status = usekey_open(cli, 0, &key);

    if (status == EXIT_DONE) {
        status = adopt(&key, name != NULL ? name : key.info.label, &head);
    }
    if (status == EXIT_DONE) {
        output_json_only(&cli->output, head_json(head));
    }
    quadhsm_object_free(head);
    usekey_close(&key);
    return status;
}

static int rotate(struct cli *cli, struct quadhsm_token *token, const char *name)
{
    struct progress *progress = progress_begin(&cli->output, true, "making the next version");
    struct quadhsm_object *head = NULL;
    int err = quadhsm_rotate(token, name, 0, &head), status;

    progress_end(progress);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "rotating %s", name);
    }
    status = output_result(
        &cli->output, head_json(head), "%s has version %" PRIu64 " now; %s", name,
        number_of(head, CKA_QUADHSM_VERSION),
        number_of(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION) > 0
            ? "applications get it when they look for the key again"
            : "older versions only decrypt and verify, so applications that hold one must look "
              "for the key again");
    quadhsm_object_free(head);
    return status;
}

static int find_head(struct cli *cli, struct quadhsm_token *token, const char *text,
                     struct quadhsm_object **ret_head)
{
    struct keyfind found;
    int status = keyfind_open(cli, token, text, &found);

    if (status == EXIT_DONE) {
        status = keynames_head(cli, token, &found, text, ret_head);
    }
    for (size_t i = 0; i < found.count; i++) {
        if (attrlist_class_is(found.objects[i], CKO_CERTIFICATE)) {
            cli_notice(cli,
                       "a certificate with this label will not fit the new key: get another one "
                       "with `quadhsm key request`");
        }
    }
    keyfind_close(&found);
    return status;
}

/* Find the name of the key with this label or id. A key without one gets its label as its name. */
static int find_or_adopt(struct usekey *key, struct quadhsm_object **ret_head)
{
    char name[NAME_ROOM];
    int status = usekey_find(key);

    if (status == EXIT_DONE) {
        name_of(key->hidden != NULL ? key->hidden : key->public, name);
        status = keynames_head(key->cli, key->token, &key->found, name, ret_head);
    }
    return status == EXIT_DONE && *ret_head == NULL ? adopt(key, key->info.label, ret_head)
                                                    : status;
}

int keynames_run_rotate(struct cli *cli)
{
    struct usekey key = {.cli = cli, .name = options_argument(&cli->options, 0)};
    struct quadhsm_object *head = NULL;
    char name[NAME_ROOM];
    int status = usekey_login(cli, &key.token);

    if (status == EXIT_DONE) {
        status = find_head(cli, key.token, key.name, &head);
    }
    if (status == EXIT_DONE && head == NULL) {
        status = find_or_adopt(&key, &head);
    }
    if (status == EXIT_DONE) {
        name_of(head, name);
        status = rotate(cli, key.token, name);
    }
    quadhsm_object_free(head);
    usekey_close(&key);
    return status;
}

int keynames_run_set(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    struct quadhsm_object *head = NULL, *changed = NULL;
    struct attrlist changes = {.count = 0};
    int status = keynames_add_settings(cli, &changes), err;

    if (status == EXIT_DONE && changes.count == 0) {
        return output_misuse(&cli->output,
                             "give a setting to change; `quadhsm key versions` shows the settings");
    }
    if (status == EXIT_DONE) {
        status = usekey_login(cli, &token);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = quadhsm_find_name(token, name, &head);
    if (err == QUADHSM_OK) {
        err = quadhsm_set_attributes(token, head, changes.list, changes.count, &changed);
    }
    quadhsm_object_free(head);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "changing the settings of %s", name);
    }
    print_head(cli, changed);
    quadhsm_object_free(changed);
    return EXIT_DONE;
}

/* ---- destroying ---- */

static int destroy_one(struct cli *cli, struct quadhsm_token *token,
                       const struct quadhsm_object *object, json_t *destroyed, int *ret_err)
{
    struct keyinfo info;

    keyinfo_of(object, &info);
    *ret_err = quadhsm_destroy(token, object->id);
    if (*ret_err != QUADHSM_OK) {
        return cli_fail(cli, *ret_err, "destroying %s", info.label);
    }
    if (!attrlist_class_is(object, CKO_DATA)) {
        output_say(&cli->output, "%s key %s is destroyed", info.type, info.label);
    }
    (void)json_array_append_new(destroyed, keyinfo_object_json(object));
    return EXIT_DONE;
}

/* Each marked key needs an approval of its own. One run asks for all of them, except with --json,
 * which has room for one error. Public keys and the name stay until the other keys are gone. */
static int destroy_all(struct cli *cli, struct quadhsm_token *token,
                       const struct quadhsm_object *head, struct quadhsm_object *const *objects,
                       size_t count, json_t *destroyed)
{
    int status = EXIT_DONE, err = QUADHSM_OK;

    for (size_t i = 0;
         i < count && (err == QUADHSM_OK || (err == QUADHSM_EAPPROVAL && !cli->output.json)); i++) {
        if (keyfind_is_version(head, objects[i]) &&
            !attrlist_class_is(objects[i], CKO_PUBLIC_KEY)) {
            int one = destroy_one(cli, token, objects[i], destroyed, &err);

            status = one != EXIT_DONE ? one : status;
        }
    }
    for (size_t i = 0; i < count && status == EXIT_DONE; i++) {
        if (keyfind_is_version(head, objects[i]) && attrlist_class_is(objects[i], CKO_PUBLIC_KEY)) {
            status = destroy_one(cli, token, objects[i], destroyed, &err);
        }
    }
    return status == EXIT_DONE ? destroy_one(cli, token, head, destroyed, &err) : status;
}

static void say_destroyed(struct cli *cli, const char *name, uint32_t period_s, json_t *destroyed)
{
    const char *partitions[] = {options_text(&cli->options, "partition"), NULL};
    struct unreached unreached;

    output_say(&cli->output, "%s is destroyed, with all its versions", name);
    trash_say_deleted(cli, period_s, "quadhsm key undelete");
    unreached_ask(cli, partitions, &unreached);
    unreached_say(cli, &unreached);
    for (size_t i = 0; i < json_array_size(destroyed); i++) {
        (void)json_object_set_new(json_array_get(destroyed, i), "unreached",
                                  unreached_json(&unreached));
    }
    output_json_only(&cli->output, json_incref(destroyed));
}

int keynames_destroy(struct cli *cli, struct quadhsm_token *token,
                     const struct quadhsm_object *head)
{
    uint32_t period_s = trash_period(cli);
    struct quadhsm_object **objects = NULL;
    struct quadhsm_attribute wanted;
    char name[NAME_ROOM];
    json_t *destroyed;
    size_t count = 0;
    int status, err;

    name_of(head, name);
    wanted = quadhsm_text(CKA_QUADHSM_NAME, name);
    cli_notice(cli, "applications can then decrypt nothing that any version of %s has encrypted",
               name);
    status = cli_confirm(cli, "destroy all versions of %s, up to version %" PRIu64 "%s", name,
                         number_of(head, CKA_QUADHSM_VERSION), period_s > 0 ? "" : ", for ever");
    if (status != EXIT_DONE) {
        return status;
    }
    err = keyfind_catch_up(cli, token);
    if (err == QUADHSM_OK) {
        err = quadhsm_find(token, &wanted, 1, 0, &objects, &count);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "listing the versions of %s", name);
    }
    destroyed = json_array();
    status = destroy_all(cli, token, head, objects, count, destroyed);
    quadhsm_objects_free(objects, count);
    if (status == EXIT_DONE) {
        say_destroyed(cli, name, period_s, destroyed);
    }
    json_decref(destroyed);
    return status;
}
