/* `quadhsm key set --folder` puts existing objects into a folder. */
#include "cli/key/commands.h"

#include <stdio.h>

#include "base/cryptoki.h"
#include "base/text.h"
#include "cli/key/bounds.h"
#include "cli/use/usekey.h"

static bool is_in(const struct quadhsm_object *object, const char *folder)
{
    return text_equals(attribute_bytes(object, CKA_QUADHSM_FOLDER), folder);
}

/* Returns NULL if @object can be in @folder. */
static const char *obstacle_of(const struct quadhsm_object *object, const char *folder)
{
    if (is_in(object, folder)) {
        return NULL;
    }
    if (attribute_bytes(object, CKA_QUADHSM_FOLDER).size > 0) {
        return "it is in another folder, which never changes: grant a right on that folder";
    }
    if (attribute_bytes(object, CKA_QUADHSM_NAME).size > 0) {
        return "a key with a name gets no folder afterwards: grant a right on its name";
    }
    return NULL;
}

/* The text means only keys outside the folders, because a move is for good. A repeated command
 * finds none there. */
static int look_in_folder(const struct usekey *key, const char *folder, bool *ret_found)
{
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    MEMORY_SCOPED char *text = NULL;
    int status;

    if (asprintf(&text, "%s/%s", folder, key->name) < 0) {
        text = NULL;
        return cli_fail(key->cli, QUADHSM_ENOMEM, "setting the folder of %s", key->name);
    }
    status = keyfind_open_unchecked(key->cli, key->token, text, KEYFIND_DESTROY, &found);
    *ret_found = status == EXIT_DONE && found.count > 0 && is_in(found.objects[0], folder);
    return status;
}

/* All objects are checked first, so that the halves of a pair do not end in different folders. */
static int check_all(const struct usekey *key, const char *folder)
{
    if (key->found.more || key->found.count == 0) {
        return keyfind_fail_none(key->cli, &key->found, key->name);
    }
    if (key->found.set.several) {
        return usekey_fail_ambiguous(key, QH_EINVAL, "setting the folder of");
    }
    for (size_t i = 0; i < key->found.count; i++) {
        const char *obstacle = obstacle_of(key->found.objects[i], folder);

        if (obstacle != NULL) {
            return output_fail(&key->cli->output, QH_EREADONLY, obstacle,
                               "setting the folder of %s", key->name);
        }
    }
    return EXIT_DONE;
}

/* NSS and Java give a key and its certificate the same CKA_ID, but not the same label. */
static void warn_of_rest(const struct usekey *key)
{
    const struct bytes id = attribute_bytes(key->found.objects[0], CKA_ID);
    const struct quadhsm_attribute wanted = quadhsm_bytes(CKA_ID, id.base, id.size);
    OBJECTS_SCOPED struct objects found = {0};
    struct keyinfo info;

    if (id.size == 0 || quadhsm_find(key->token, &wanted, 1, KEYFIND_MAX, &found.list,
                                     &found.count) != QUADHSM_OK) {
        return;
    }
    for (size_t i = 0; i < found.count; i++) {
        keyinfo_of(found.list[i], &info);
        if (info.folder[0] == '\0') {
            cli_notice(key->cli,
                       "%s \"%s\" has the same id, and no folder: if it belongs to this key, "
                       "repeat the command for %s",
                       info.type, info.label, info.handle);
        }
    }
}

static int change_all(const struct usekey *key, const char *folder)
{
    const struct quadhsm_attribute change = quadhsm_text(CKA_QUADHSM_FOLDER, folder);
    JSON_SCOPED json_t *list = json_array();

    for (size_t i = 0; i < key->found.count; i++) {
        OBJECT_SCOPED struct quadhsm_object *changed = NULL;
        int err;

        if (is_in(key->found.objects[i], folder)) {
            continue;
        }
        err = quadhsm_set_attributes(key->token, key->found.objects[i], &change, 1, &changed);
        if (err != QUADHSM_OK) {
            return cli_fail(key->cli, err, "setting the folder of %s", key->name);
        }
        (void)json_array_append_new(list, keyinfo_object_json(changed));
    }
    if (key->found.count > 0) {
        warn_of_rest(key);
    }
    return output_result(&key->cli->output,
                         json_pack("{s:o, s:s, s:O}", "key", cli_json_text(key->name), "folder",
                                   folder, "changed", list),
                         "%s %s in the folder %s", key->name,
                         json_array_size(list) > 0 ? "is now" : "was already", folder);
}

int keyfolder_run(struct cli *cli)
{
    const char *folder = options_text(&cli->options, "folder");
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    bool was_moved = false;
    int status = keybounds_check(cli);

    if (status == EXIT_DONE) {
        status = usekey_open_strictly(cli, &key);
    }
    if (status == EXIT_DONE) {
        status = keybounds_require(cli);
    }
    if (status == EXIT_DONE && key.found.count == 0) {
        status = look_in_folder(&key, folder, &was_moved);
    }
    if (status == EXIT_DONE && !was_moved) {
        status = check_all(&key, folder);
    }
    return status == EXIT_DONE ? change_all(&key, folder) : status;
}
