/* Lists, restores and purges destroyed keys. */
#include <string.h>

#include "base/cryptoki.h"
#include "base/text.h"
#include "cli/object/returned.h"
#include "cli/object/trash.h"
#include "cli/object/trash_private.h"
#include "cli/reach/unreached.h"
#include "wire/frame.h"
#include "wire/kept.h"

#define ID_SHOWN_MAX 64u /* bytes; a longer CKA_ID is left out */
#define ASKED_MAX 20u    /* objects that are listed before a purge, or as left out */

/* ---- listing ---- */

static const char *class_name(uint64_t object_class)
{
    return object_class == CKO_DATA ? "object" : cryptoki_class_noun(object_class);
}

static const char *label_of(const Quadhsm__KeptInfo *info)
{
    return info->label[0] != '\0' ? info->label : "without a label";
}

static const char *slash_of(const Quadhsm__KeptInfo *info)
{
    return info->folder[0] != '\0' ? "/" : "";
}

static json_t *key_json(const Quadhsm__KeptInfo *info)
{
    json_t *json =
        json_pack("{s:o, s:o, s:o, s:s, s:I}", "label", cli_json_text(info->label), "id",
                  cli_json_hex(info->id.data, info->id.len <= ID_SHOWN_MAX ? info->id.len : 0),
                  "object", cli_json_hex(info->object.data, info->object.len), "type",
                  class_name(info->object_class), "until_unix_s", (json_int_t)info->until_unix_s);

    if (info->series.len > 0) {
        (void)json_object_set_new(json, "name_id",
                                  cli_json_hex(info->series.data, info->series.len));
    }
    if (info->folder[0] != '\0') {
        (void)json_object_set_new(json, "folder", cli_json_text(info->folder));
    }
    return returned_describe(info, json);
}

static void cell_label(struct table *table, const json_t *row)
{
    const char *folder = json_string_value(json_object_get(row, "folder"));
    const char *label = json_string_value(json_object_get(row, "label"));

    table_cell(table, STYLE_BOLD, "%s%s%s", folder != NULL ? folder : "", folder != NULL ? "/" : "",
               folder != NULL && label[0] == '\0' ? "(no label)" : label);
}

/* A name object has no CKA_ID, so its row shows the id of the name. */
static void cell_id(struct table *table, const json_t *row)
{
    const json_t *name_id = json_object_get(row, "name_id");
    bool is_head = name_id != NULL && strcmp(json_string_value(json_object_get(row, "type")),
                                             class_name(CKO_DATA)) == 0;

    table_cell(table, STYLE_PLAIN, "%s",
               json_string_value(is_head ? name_id : json_object_get(row, "id")));
}

static void cell_version(struct table *table, const json_t *row)
{
    if (json_object_get(row, "version") == NULL) {
        table_cell(table, STYLE_PLAIN, "-");
    } else {
        table_cell(table, STYLE_PLAIN, "%s:v%lld", json_string_value(json_object_get(row, "name")),
                   cli_json_field(row, "version"));
    }
}

int trash_run_keys(struct cli *cli)
{
    static const struct column columns[] = {
        {"label", NULL, STYLE_BOLD, cell_label},
        {"type", "type", STYLE_PLAIN, NULL},
        {"until", "until_unix_s", STYLE_PLAIN, trash_cell_until},
        {"id", NULL, STYLE_PLAIN, cell_id},
        {"object", "object", STYLE_DIM, NULL},
        {"version", NULL, STYLE_PLAIN, cell_version},
        {.head = NULL},
    };
    SCOPED(trash_close_asking) struct trash_asking asking = {.cli = cli};
    int status = cli_open_logged_in(cli, QUADHSM_PO, &asking.token);

    if (status == EXIT_DONE) {
        status = trash_list(&asking, columns, key_json,
                            "none: `quadhsm trash keep` says how long destroyed ones are kept");
    }
    return status;
}

/* ---- choosing ---- */

/* An older node tells neither the version nor the part, but labels tell most of them. */
static QH_RESULT add_described(struct keyref_set *set, Quadhsm__KeptInfo *info)
{
    struct keyref_object object = {.object_class = info->object_class,
                                   .label = text_bytes(info->label),
                                   .key_id = wire_span(info->id),
                                   .folder = text_bytes(info->folder),
                                   .until_unix_s = info->until_unix_s,
                                   .version = info->version,
                                   .part = (enum key_name_part)info->part,
                                   .created_unix_s = info->created_unix_s,
                                   .destroyed_revision = info->destroyed_revision,
                                   .source = info};

    if (info->object.len != OBJECT_ID_SIZE) {
        return QH_EMALFORMED;
    }
    memcpy(object.id, info->object.data, OBJECT_ID_SIZE);
    if (info->other_id.len == OBJECT_ID_SIZE) {
        memcpy(object.other_id, info->other_id.data, OBJECT_ID_SIZE);
    }
    if (info->series.len == KEY_NAME_SERIES_SIZE) {
        if (info->version == 0) {
            keyref_guess(&object);
        }
        object.name = wire_span(info->key_name);
        memcpy(object.series, info->series.data, KEY_NAME_SERIES_SIZE);
    }
    return keyref_add(set, &object);
}

/* Does @name seem to be a name, although a node has not told which objects belong to names? Labels
 * cannot tell this, because any key may have the label of a version. */
static bool is_untold_name(const struct trash_asking *asking, const char *name)
{
    size_t length = strlen(name);
    bool told = true;

    for (size_t i = 0; i < asking->response_count; i++) {
        told = told && asking->responses[i]->kept->with_names;
    }
    for (size_t i = 0; !told && i < asking->count; i++) {
        const char *label = asking->found[i]->label;

        if (asking->found[i]->object_class == CKO_DATA && strncmp(label, name, length) == 0 &&
            strcmp(label + length, KEY_NAME_SUFFIX) == 0) {
            return true;
        }
    }
    return false;
}

/* Add all destroyed objects to @set. @name may be NULL. */
static int describe_all(struct trash_asking *asking, const char *name, struct keyref_set *set)
{
    int status = trash_ask_all(asking);
    enum qh_err err = QH_OK;

    if (status == EXIT_DONE && name != NULL && is_untold_name(asking, name)) {
        return output_fail(&asking->cli->output, QH_EVERSION,
                           "the node does not tell which keys belong to this name: upgrade it, or "
                           "give an object from `quadhsm trash list`",
                           "destroyed key %s", name);
    }
    for (size_t i = 0; status == EXIT_DONE && err == QH_OK && i < asking->count; i++) {
        err = add_described(set, asking->found[i]);
    }
    return err == QH_OK ? status
                        : output_fail(&asking->cli->output, err, NULL, "asking what was deleted");
}

int trash_describe_keys(struct cli *cli, struct quadhsm_token *token, const char *name,
                        struct keyref_set *set)
{
    SCOPED(trash_close_asking) struct trash_asking asking = {.cli = cli, .token = token};
    size_t before = set->count;
    int status = describe_all(&asking, name, set);

    for (size_t i = before; i < set->count; i++) {
        set->list[i].source = NULL;
    }
    asking.token = NULL; /* the caller owns the token */
    return status;
}

int trash_check_rights(struct cli *cli, struct quadhsm_token *token, const char *name)
{
    SCOPED(trash_close_asking)
    struct trash_asking asking = {.cli = cli, .token = token, .key = text_bytes(name)};
    int status = trash_ask_all(&asking);

    asking.token = NULL; /* the caller owns the token */
    return status;
}

/* Leave a mark only on the objects that the command changes. A key comes back with its companions,
 * unless it has no name and its object id was given. */
static int choose_named(struct cli *cli, const char *name, bool discard, struct keyref_set *set)
{
    char detail[KEYREF_DETAIL_ROOM];
    bool alone = false;

    keyref_resolve(set, name);
    if (set->kind == KEYREF_NOTHING) {
        trash_explain_if_off(cli);
        return output_fail(
            &cli->output, QH_ENOTFOUND,
            keyref_explain_folder(
                set, name, "\n`quadhsm trash list` names those that can be restored", detail),
            "destroyed key %s", name);
    }
    if (discard && keyref_explain_label(set, detail) != NULL) {
        return output_fail(&cli->output, QH_EREFUSED, detail, "destroyed key %s", name);
    }
    if (set->several) {
        return output_fail(&cli->output, QH_EINVAL, keyref_explain(set, detail), "destroyed key %s",
                           name);
    }
    for (size_t i = 0; set->kind == KEYREF_KEY && i < set->count; i++) {
        alone = alone || (set->list[i].hits & KEYREF_BY_OBJECT) != 0;
    }
    for (size_t i = 0; (discard || alone) && i < set->count; i++) {
        if (!keyref_is_meant(set, &set->list[i])) {
            set->list[i].mark = KEYREF_UNRELATED;
        }
    }
    if (discard) {
        keyref_mark_copies(set);
    }
    return EXIT_DONE;
}

/* An older node takes only one record of an id. */
static bool is_older_node(const struct trash_asking *asking)
{
    for (size_t i = 0; i < asking->count; i++) {
        if (asking->found[i]->series.len > 0 && asking->found[i]->version == 0) {
            return true;
        }
    }
    return false;
}

/* Leave only the objects of @name in the list, or all objects if it is NULL. */
static int choose_keys(struct trash_asking *asking, const char *name, bool discard)
{
    SCOPED(keyref_close) struct keyref_set set = {0};
    int status = describe_all(asking, name, &set);

    for (size_t i = 0; i < set.count; i++) {
        set.list[i].mark = KEYREF_NAMED;
    }
    if (status == EXIT_DONE && name != NULL) {
        status = choose_named(asking->cli, name, discard, &set);
    }
    if (status == EXIT_DONE && !discard) {
        keyref_drop_copies(&set, is_older_node(asking));
    }
    asking->count = 0;
    for (size_t i = 0; i < set.count; i++) {
        if (set.list[i].mark != KEYREF_UNRELATED) {
            asking->found[asking->count++] = set.list[i].source;
        }
    }
    return status;
}

/* ---- changing ---- */

static int compare_by_id(const void *left, const void *right)
{
    return trash_compare_ids(*(Quadhsm__KeptInfo *const *)left, *(Quadhsm__KeptInfo *const *)right);
}

/* Count the key pairs among the first @count objects, which are sorted by id afterwards. */
static size_t count_pairs(struct trash_asking *asking, size_t count)
{
    size_t pairs = 0, private_count = 0, public_count = 0;

    cli_sort(asking->found, count, sizeof asking->found[0], compare_by_id);
    for (size_t i = 0; i < count; i++) {
        private_count += asking->found[i]->object_class == CKO_PRIVATE_KEY;
        public_count += asking->found[i]->object_class == CKO_PUBLIC_KEY;
        if (i + 1 == count || trash_compare_ids(asking->found[i], asking->found[i + 1]) != 0) {
            pairs += private_count < public_count ? private_count : public_count;
            private_count = public_count = 0;
        }
    }
    return pairs;
}

static void say_changed(struct trash_asking *asking, json_t *present, bool discard)
{
    const struct output *output = &asking->cli->output;
    const char *what = discard ? "gone for good" : "restored";
    SCOPED(returned_close) struct returned returned = {0};

    for (size_t i = 0; !discard && i < asking->count; i++) {
        returned_add(&returned, asking->found[i]);
    }
    for (size_t i = 0; i < asking->count; i++) {
        returned_update(&returned, asking->found[i]);
    }
    for (size_t i = 0; i < asking->response_count; i++) {
        returned_add_shared(&returned, asking->responses[i]->kept);
    }
    if (output->json) {
        json_t *rows = CLI_JSON_LIST(asking->found, asking->count, key_json);

        if (returned.shared != NULL) {
            (void)json_object_set(json_array_get(rows, 0), "shared_names", returned.shared);
        }
        if (json_array_size(present) > 0) {
            (void)json_object_set(json_array_get(rows, 0), "there_already", present);
        }
        output_json(output, rows);
    } else if (options_flag(&asking->cli->options, "all")) {
        size_t whole = asking->count - count_pairs(asking, asking->count);

        output_say(output, "%zu %s %s", whole,
                   whole == 1 ? "key or other object is" : "keys and other objects are", what);
    } else {
        for (size_t i = 0; i < asking->count; i++) {
            output_say(output, "%s %s%s%s is %s", class_name(asking->found[i]->object_class),
                       asking->found[i]->folder, slash_of(asking->found[i]),
                       label_of(asking->found[i]), what);
        }
    }
    returned_say(&returned, output);
}

/* Move the keys that have not come back from the list to @present, and fail if none is left. */
static int drop_present(struct trash_asking *asking, json_t *present)
{
    size_t count = 0, asked = asking->count;

    for (size_t i = 0; i < asked; i++) {
        if (asking->found[i]->until_unix_s > 0) {
            asking->found[count++] = asking->found[i];
            continue;
        }
        (void)json_array_append_new(present, key_json(asking->found[i]));
        if (i - count < ASKED_MAX) {
            cli_notice(asking->cli, "the %s %s is there already, and stays as it is",
                       class_name(asking->found[i]->object_class), label_of(asking->found[i]));
        }
    }
    asking->count = count;
    return count > 0 || asked == 0
               ? EXIT_DONE
               : output_fail(&asking->cli->output, QH_EEXIST, KEPT_IN_USE, "restoring it");
}

static int confirm_purge(const struct trash_asking *asking, const char *name)
{
    struct cli *cli = asking->cli;

    unreached_warn(cli);
    if (name == NULL) {
        return cli_confirm(cli, "remove all destroyed keys of the partition, for ever");
    }
    for (size_t i = 0; !options_flag(&cli->options, "yes") && i < asking->count && i < ASKED_MAX;
         i++) {
        cli_notice(cli, "this removes the %s %s%s%s", class_name(asking->found[i]->object_class),
                   asking->found[i]->folder, slash_of(asking->found[i]),
                   label_of(asking->found[i]));
    }
    return asking->count > 2
               ? cli_confirm(cli, "remove %s with %zu objects, for ever", name, asking->count)
               : cli_confirm(cli, "remove %s, for ever", name);
}

static int change_keys(struct cli *cli, bool discard)
{
    const char *name = options_argument(&cli->options, 0);
    SCOPED(trash_close_asking) struct trash_asking asking = {.cli = cli};
    JSON_SCOPED json_t *present = json_array();
    int status;

    if ((name != NULL) == options_flag(&cli->options, "all")) {
        return output_misuse(&cli->output, "name a key, or give --all");
    }
    status = cli_open_logged_in(cli, QUADHSM_PO, &asking.token);
    if (status == EXIT_DONE) {
        status = choose_keys(&asking, name, discard);
    }
    if (status == EXIT_DONE && discard) {
        status = confirm_purge(&asking, name);
    }
    if (status == EXIT_DONE) {
        status = trash_send_restore(&asking, asking.found, asking.count, discard, NULL);
    }
    if (status == EXIT_DONE) {
        status = drop_present(&asking, present);
    }
    if (status == EXIT_DONE) {
        say_changed(&asking, present, discard);
    }
    return status;
}

int trash_run_key_undelete(struct cli *cli)
{
    return change_keys(cli, false);
}

int trash_run_key_purge(struct cli *cli)
{
    return change_keys(cli, true);
}
