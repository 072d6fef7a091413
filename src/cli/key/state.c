/* Disables and enables keys, and changes their states and tags. */
#include "cli/key/commands.h"

#include <inttypes.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "cli/reach/unreached.h"
#include "cli/use/usekey.h"

#define TAGS_MAX (QUADHSM_TAGS_SIZE_MAX / 6u + OPTIONS_VALUES_MAX) /* a tag has 6 bytes or more */

const struct option_spec keystate_tag_options[] = {
    OPT_MANY("set", "NAME=TEXT", "replace the tags of this name; may be given several times"),
    OPT_MANY("remove", "NAME", "remove the tags of this name; may be given several times"),
    OPT_END,
};

static int say_changed(const struct usekey *key, const char *word)
{
    char folder[KEYINFO_TEXT_ROOM + 1];

    return output_result(&key->cli->output,
                         json_pack("{s:o, s:s}", "key", cli_json_text(key->name), "result", word),
                         "%s%s is %s", usekey_folder_prefix(key, folder), key->name, word);
}

static int change_object(const struct usekey *key, const struct quadhsm_object *object,
                         uint64_t type, uint64_t value)
{
    const struct quadhsm_attribute change =
        type == CKA_QUADHSM_DISABLED ? quadhsm_flag(type, value != 0) : quadhsm_number(type, value);
    OBJECT_SCOPED struct quadhsm_object *changed = NULL;
    int err = quadhsm_set_attributes(key->token, object, &change, 1, &changed);

    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(key->cli, err, "changing key %s", key->name);
}

/* A node from format version 12 on has changed all parts of a version with the first one. A second
 * change could need a second approval. */
static int change_if_behind(const struct usekey *key, const uint8_t *id, uint64_t type,
                            uint64_t value)
{
    OBJECT_SCOPED struct quadhsm_object *object = NULL;
    int err = quadhsm_read(key->token, id, &object), status = EXIT_DONE;

    if (err != QUADHSM_OK) {
        return err == QUADHSM_ENOTFOUND ? EXIT_DONE
                                        : cli_fail(key->cli, err, "changing key %s", key->name);
    }
    if (type == CKA_QUADHSM_DISABLED ? quadhsm_object_flag(object, type) != (value != 0)
                                     : attribute_number(object, CKA_QUADHSM_STATE, 0) < value) {
        status = change_object(key, object, type, value);
    }
    return status;
}

/* Change the picked key, and then its other half and the other parts of its version. */
static int change_key(const struct usekey *key, uint64_t type, uint64_t value)
{
    const struct keyref_set *set = &key->found.set;
    int status = change_object(key, key->first, type, value);
    struct keyref_object own;

    keyfind_describe(key->first, &own);
    for (size_t i = 0; status == EXIT_DONE && i < set->count; i++) {
        const struct keyref_object *object = &set->list[i];
        bool is_part = object->mark >= KEYREF_COMPANION && object->name.size > 0 &&
                       !keyref_is_head(object) && object->version == own.version;

        if (object->source != key->first && (object->source == key->public || is_part)) {
            status = change_if_behind(key, object->id, type, value);
        }
    }
    return status;
}

/* Has the text found the newest version by the label that each rotation passes on? */
static bool is_label_of_name(const struct usekey *key)
{
    const struct keyref_object *member = keyref_member(&key->found.set);
    uint64_t newest = 0;

    for (size_t i = 0; member != NULL && i < key->found.set.count; i++) {
        const struct keyref_object *object = &key->found.set.list[i];

        (void)quadhsm_object_number(key->found.head, CKA_QUADHSM_VERSION, &newest);
        if (object->mark == KEYREF_NAMED && object->hits == KEYREF_BY_LABEL &&
            object->name.size > 0 && object->version == newest && object->part != KEY_NAME_HMAC) {
            return true;
        }
    }
    return false;
}

static void warn_if_still_disabled(const struct usekey *key)
{
    struct bytes name = attribute_bytes(key->found.head, CKA_QUADHSM_NAME);
    const struct quadhsm_attribute wanted[] = {
        quadhsm_bytes(CKA_QUADHSM_NAME, name.base, name.size),
        quadhsm_flag(CKA_QUADHSM_DISABLED, true)};
    OBJECTS_SCOPED struct objects found = {0};
    struct keyref_object part;
    char full_name[KEYREF_NAME_ROOM];

    if (quadhsm_find(key->token, wanted, 2, 1, &found.list, &found.count) == QUADHSM_OK &&
        found.count > 0) {
        keyfind_describe(found.list[0], &part);
        cli_notice(key->cli,
                   "a version is disabled by itself: run quadhsm key enable %s:v%" PRIu32
                   ", and look for others with quadhsm key list --versions",
                   keyref_full_name(&part, full_name), part.version);
    }
}

static int disable_name(struct usekey *key, bool disabled)
{
    int status = change_object(key, key->found.head, CKA_QUADHSM_DISABLED, disabled);

    if (status == EXIT_DONE && !disabled) {
        warn_if_still_disabled(key);
    }
    return status;
}

/* The label of a name stands for the name. Earlier commands have disabled the version for it. */
static int disable_key(struct usekey *key, bool disabled)
{
    int status = usekey_pick(key);

    if (status != EXIT_DONE) {
        return status;
    }
    if (is_label_of_name(key) &&
        (disabled || quadhsm_object_flag(key->found.head, CKA_QUADHSM_DISABLED))) {
        return disable_name(key, disabled);
    }
    return change_key(key, CKA_QUADHSM_DISABLED, disabled);
}

static int set_disabled(struct cli *cli, bool disabled)
{
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    int status = usekey_open_parts(cli, &key);

    if (status == EXIT_DONE && key.found.set.kind != KEYREF_NAME) {
        status = disable_key(&key, disabled);
    } else if (status == EXIT_DONE && key.found.set.several && !key.found.set.contested) {
        status = usekey_fail_ambiguous(&key, QH_EINVAL, "changing key");
    } else if (status == EXIT_DONE) {
        status = disable_name(&key, disabled);
    }
    if (status == EXIT_DONE && key.found.set.contested) {
        cli_notice(cli, "another key with this label or name is not changed: find its id with "
                        "`quadhsm key list`");
    }
    if (status == EXIT_DONE) {
        status = say_changed(&key, disabled ? "disabled" : "enabled");
    }
    return status;
}

int keystate_run_disable(struct cli *cli)
{
    return set_disabled(cli, true);
}

int keystate_run_enable(struct cli *cli)
{
    return set_disabled(cli, false);
}

static int change_state(struct usekey *key, uint64_t state)
{
    uint64_t now = attribute_number(key->first, CKA_QUADHSM_STATE, QUADHSM_ACTIVE);
    int status = EXIT_DONE;

    if (state < now) {
        return output_fail(&key->cli->output, QH_EREADONLY,
                           "a state never goes back: make a new key, or rotate its name",
                           "key %s is %s", key->name, key_name_state(now));
    }
    if (state >= QUADHSM_DEACTIVATED && now < QUADHSM_DEACTIVATED) {
        unreached_warn(key->cli);
        cli_notice(key->cli, "this cannot be undone, unlike `quadhsm key disable`");
        status = cli_confirm(key->cli, "never sign or encrypt with %s again", key->info.label);
    }
    if (status == EXIT_DONE) {
        status = change_key(key, CKA_QUADHSM_STATE, state);
    }
    return status == EXIT_DONE ? say_changed(key, key_name_state(state)) : status;
}

int keystate_run_state(struct cli *cli)
{
    const char *word = options_argument(&cli->options, 1);
    uint64_t state = QUADHSM_ACTIVE;
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    int status;

    while (state <= QUADHSM_COMPROMISED && strcmp(word, key_name_state(state)) != 0) {
        state++;
    }
    if (state > QUADHSM_COMPROMISED) {
        return output_misuse(&cli->output, "the state is active, deactivated or compromised");
    }
    status = usekey_open_strictly(cli, &key);
    if (status == EXIT_DONE) {
        status = keyfind_check_label(cli, key.token, key.name, &key.found);
    }
    if (status == EXIT_DONE && key.found.set.contested) {
        status = usekey_fail_ambiguous(&key, QH_EINVAL, "changing key");
    }
    if (status == EXIT_DONE) {
        status = usekey_pick(&key);
    }
    return status == EXIT_DONE ? change_state(&key, state) : status;
}

/* ---- tags ---- */

struct tagging {
    struct quadhsm_tag list[TAGS_MAX];
    size_t count;
    char names[OPTIONS_VALUES_MAX][UINT8_MAX + 1];
    uint8_t encoded[QUADHSM_TAGS_SIZE_MAX];
};

static bool is_named_by(const struct cli *cli, const char *option, const char *name)
{
    const char *text;

    for (unsigned i = 0; (text = options_many(&cli->options, option, i)) != NULL; i++) {
        size_t length = strcmp(option, "set") == 0 ? strcspn(text, "=") : strlen(text);

        if (length == strlen(name) && strncmp(text, name, length) == 0) {
            return true;
        }
    }
    return false;
}

static int read_new_tags(struct cli *cli, struct tagging *tagging)
{
    const char *text;

    for (unsigned i = 0; (text = options_many(&cli->options, "set", i)) != NULL; i++) {
        size_t length = strcspn(text, "=");

        if (length == 0 || length > UINT8_MAX || text[length] != '=') {
            return output_misuse(&cli->output, "--set is NAME=TEXT, with a name of 1 to 255 bytes");
        }
        memcpy(tagging->names[i], text, length);
        tagging->list[tagging->count++] = (struct quadhsm_tag){
            tagging->names[i], QUADHSM_TAG_TEXT, text + length + 1, strlen(text + length + 1)};
    }
    return tagging->count > 0 || cli_given(cli, "remove")
               ? EXIT_DONE
               : output_misuse(&cli->output,
                               "give --set or --remove; `quadhsm key show KEY` shows the tags");
}

static int write_tags(struct usekey *key, struct tagging *tagging)
{
    OBJECT_SCOPED struct quadhsm_object *changed = NULL;
    struct quadhsm_attribute change;
    struct quadhsm_tag tag;
    int err;

    for (size_t i = 0; tagging->count < TAGS_MAX && quadhsm_object_tag(key->first, i, &tag); i++) {
        if (!is_named_by(key->cli, "set", tag.name) && !is_named_by(key->cli, "remove", tag.name)) {
            tagging->list[tagging->count++] = tag;
        }
    }
    err = quadhsm_tags(tagging->list, tagging->count, tagging->encoded, &change);
    if (err == QUADHSM_OK) {
        err = quadhsm_set_attributes_if(key->token, key->first, &change, 1, &changed);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "tagging key %s", key->name);
    }
    return output_result(&key->cli->output, keyinfo_object_json(changed), "%s%s%s has %zu tag%s",
                         KEYINFO_WITH_FOLDER(key->info, label), tagging->count,
                         tagging->count == 1 ? "" : "s");
}

int keystate_run_tag(struct cli *cli)
{
    struct tagging tagging = {.count = 0};
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    int status = read_new_tags(cli, &tagging);

    if (status == EXIT_DONE) {
        status = usekey_open_parts(cli, &key);
    }
    status = status == EXIT_DONE ? usekey_pick(&key) : status;
    return status == EXIT_DONE ? write_tags(&key, &tagging) : status;
}
