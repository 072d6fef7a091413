/* Disables and enables keys, and changes their states and tags. */
#include "cli/key/state.h"

#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "cli/core/unreached.h"
#include "cli/key/names.h"
#include "cli/use/usekey.h"

#define TAGS_MAX (QUADHSM_TAGS_SIZE_MAX / 6u + OPTIONS_VALUES_MAX) /* a tag has 6 bytes or more */

const struct option_spec keystate_tag_options[] = {
    OPT_MANY("set", "NAME=TEXT", "replace the tags of this name; may be given several times"),
    OPT_MANY("remove", "NAME", "remove the tags of this name; may be given several times"),
    OPT_END,
};

/* A node that is cut off goes on with the old state, so the result names such nodes. */
static int say_changed(struct cli *cli, const char *key, const char *word)
{
    const char *partitions[] = {options_text(&cli->options, "partition"), NULL};
    struct unreached unreached;
    int status;

    unreached_ask(cli, partitions, &unreached);
    status = output_result(&cli->output,
                           json_pack("{s:o, s:s, s:o}", "key", cli_json_text(key), "result", word,
                                     "unreached", unreached_json(&unreached)),
                           "%s is %s", key, word);
    unreached_say(cli, &unreached);
    return status;
}

/* The first object is the one that matters, and the only one that can need an approval. */
static int change_objects(struct usekey *key, const struct quadhsm_object *first,
                          const struct quadhsm_object *second, struct quadhsm_attribute change,
                          const char *word)
{
    const struct quadhsm_object *objects[] = {first, second};

    for (size_t i = 0; i < 2; i++) {
        struct quadhsm_object *changed = NULL;
        int err = objects[i] != NULL
                      ? quadhsm_set_attributes(key->token, objects[i], &change, 1, &changed)
                      : QUADHSM_OK;

        quadhsm_object_free(changed);
        if (err != QUADHSM_OK) {
            return cli_fail(key->cli, err, "changing key %s", key->name);
        }
    }
    return say_changed(key->cli, key->name, word);
}

/* A name stands for all its versions. */
static int set_disabled(struct cli *cli, bool disabled)
{
    struct quadhsm_object *head = NULL;
    struct usekey key;
    int status = usekey_open(cli, 0, &key);

    if (status == EXIT_DONE) {
        status = keynames_head(cli, key.token, &key.found, key.name, &head);
    }
    if (status == EXIT_DONE) {
        status = change_objects(
            &key, head != NULL ? head : key.hidden, head != NULL ? NULL : key.public,
            quadhsm_flag(CKA_QUADHSM_DISABLED, disabled), disabled ? "disabled" : "enabled");
    }
    if (status == EXIT_DONE && !disabled && head != NULL && key.hidden != NULL &&
        attrlist_flag_of(key.hidden, CKA_QUADHSM_DISABLED)) {
        cli_notice(cli, "its newest version is disabled by itself: run quadhsm key enable %s",
                   key.info.id[0] != '\0' ? key.info.id : key.info.handle);
    }
    quadhsm_object_free(head);
    usekey_close(&key);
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
    uint64_t now = QUADHSM_ACTIVE;
    int status = EXIT_DONE;

    (void)attrlist_number_of(key->hidden != NULL ? key->hidden : key->public, CKA_QUADHSM_STATE,
                             &now);
    if (state < now) {
        return output_fail(&key->cli->output, QH_EREADONLY,
                           "a state never goes back: make a new key, or rotate its name",
                           "key %s is %s", key->name, key_name_state(now));
    }
    if (state >= QUADHSM_DEACTIVATED && now < QUADHSM_DEACTIVATED) {
        cli_notice(key->cli, "this cannot be undone, unlike `quadhsm key disable`");
        status = cli_confirm(key->cli, "never sign or encrypt with %s again", key->info.label);
    }
    return status == EXIT_DONE
               ? change_objects(key, key->hidden, key->public,
                                quadhsm_number(CKA_QUADHSM_STATE, state), key_name_state(state))
               : status;
}

int keystate_run_state(struct cli *cli)
{
    const char *word = options_argument(&cli->options, 1);
    uint64_t state = QUADHSM_ACTIVE;
    struct usekey key;
    int status;

    while (state <= QUADHSM_COMPROMISED && strcmp(word, key_name_state(state)) != 0) {
        state++;
    }
    if (state > QUADHSM_COMPROMISED) {
        return output_misuse(&cli->output, "the state is active, deactivated or compromised");
    }
    status = usekey_open(cli, 0, &key);
    if (status == EXIT_DONE) {
        status = change_state(&key, state);
    }
    usekey_close(&key);
    return status;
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
    return tagging->count > 0 || options_many(&cli->options, "remove", 0) != NULL
               ? EXIT_DONE
               : output_misuse(&cli->output,
                               "give --set or --remove; `quadhsm key show` shows the tags");
}

static int write_tags(struct usekey *key, struct tagging *tagging)
{
    const struct quadhsm_object *object = key->hidden != NULL ? key->hidden : key->public;
    struct quadhsm_object *changed = NULL;
    struct quadhsm_attribute change;
    struct quadhsm_tag tag;
    int err;

    for (size_t i = 0; tagging->count < TAGS_MAX && quadhsm_object_tag(object, i, &tag); i++) {
        if (!is_named_by(key->cli, "set", tag.name) && !is_named_by(key->cli, "remove", tag.name)) {
            tagging->list[tagging->count++] = tag;
        }
    }
    err = quadhsm_tags(tagging->list, tagging->count, tagging->encoded, &change);
    if (err == QUADHSM_OK) {
        err = quadhsm_set_attributes_if(key->token, object, &change, 1, &changed);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "tagging key %s", key->name);
    }
    (void)output_result(&key->cli->output, keyinfo_object_json(changed), "%s has %zu tag%s",
                        key->info.label, tagging->count, tagging->count == 1 ? "" : "s");
    quadhsm_object_free(changed);
    return EXIT_DONE;
}

int keystate_run_tag(struct cli *cli)
{
    struct tagging tagging = {.count = 0};
    struct usekey key;
    int status = read_new_tags(cli, &tagging);

    if (status != EXIT_DONE) {
        return status;
    }
    status = usekey_open(cli, 0, &key);
    if (status == EXIT_DONE) {
        status = write_tags(&key, &tagging);
    }
    usekey_close(&key);
    return status;
}
