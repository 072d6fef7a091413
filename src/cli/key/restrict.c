/* `quadhsm key restrict` makes a key, or all versions of a name, unextractable. It only clears
 * CKA_EXTRACTABLE. The nodes apply that to the key's copies, and a rotation inherits it. */
#include "cli/key/commands.h"

#include "base/cryptoki.h"
#include "cli/reach/unreached.h"
#include "cli/use/usekey.h"

struct restricting {
    struct usekey key;
    bool whole_name;
    json_t *changed; /* an array with the descriptions of the changed keys */
    json_t *twins;   /* an array with the ids of extractable keys that may have the same value */
};

static int choose(struct restricting *restricting)
{
    struct usekey *key = &restricting->key;
    const struct keyref_set *set = &key->found.set;

    if (set->several) {
        return usekey_fail_ambiguous(key, QH_EINVAL, "restricting key");
    }
    restricting->whole_name =
        key->found.head != NULL && (set->kind == KEYREF_NAME || keyref_label_holder(set) != NULL);
    if (restricting->whole_name) {
        return EXIT_DONE;
    }
    key->hidden = keyfind_only(key->cli, &key->found, KEYFIND_PRIVATE | KEYFIND_SECRET, key->name);
    if (key->hidden == NULL) {
        return EXIT_FAILED;
    }
    if (quadhsm_object_flag(key->hidden, CKA_QUADHSM_HAND_OUT)) {
        return output_fail(&key->cli->output, QH_EREADONLY,
                           "it was made to be handed out, so programs can fetch its value: replace "
                           "it, or switch the partition's rule hand-out off",
                           "restricting key %s", key->name);
    }
    return EXIT_DONE;
}

/* Find the extractable keys that agree with @like in the attribute @type. */
static int find_extractable(const struct usekey *key, const struct quadhsm_object *like,
                            uint64_t type, struct objects *ret_found)
{
    const struct bytes value = attribute_bytes(like, type);
    struct attrlist query = {.count = 0};
    int err;

    if (value.size == 0) {
        return EXIT_DONE;
    }
    attrlist_add_bytes(&query, type, value);
    attrlist_add_flag(&query, CKA_EXTRACTABLE, true);
    keyfind_add_folder(&query, like);
    err = quadhsm_find(key->token, query.list, query.count, 0, &ret_found->list, &ret_found->count);
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(key->cli, err, "looking for %s", key->name);
}

static int find_remaining(const struct restricting *restricting, struct objects *ret_found)
{
    const struct usekey *key = &restricting->key;

    return restricting->whole_name
               ? find_extractable(key, key->found.head, CKA_QUADHSM_NAME, ret_found)
               : find_extractable(key, key->hidden, CKA_UNIQUE_ID, ret_found);
}

static int confirm(const struct restricting *restricting, const struct objects *keys)
{
    struct cli *cli = restricting->key.cli;
    struct keyinfo info;

    for (size_t i = 0; i < keys->count; i++) {
        if (!quadhsm_object_flag(keys->list[i], CKA_MODIFIABLE)) {
            keyinfo_of(keys->list[i], &info);
            return output_fail(&cli->output, QH_EREADONLY,
                               "nothing was changed, because its CKA_MODIFIABLE is false: replace "
                               "the key, or run `quadhsm partition rules NAME --export never`",
                               "restricting key %s",
                               info.label[0] != '\0' ? info.label : info.handle);
        }
    }
    unreached_warn(cli);
    return cli_confirm(cli, "never export %s%s again, not even to move it to another HSM",
                       restricting->whole_name ? "any version of " : "", restricting->key.name);
}

/* The newest key goes first, because a rotation copies the attributes of the newest version. */
static int change_all(struct restricting *restricting, const struct objects *keys)
{
    const struct quadhsm_attribute change = quadhsm_flag(CKA_EXTRACTABLE, false);
    const struct usekey *key = &restricting->key;

    for (size_t i = keys->count; i-- > 0;) {
        OBJECT_SCOPED struct quadhsm_object *changed = NULL;
        int err = quadhsm_set_attributes(key->token, keys->list[i], &change, 1, &changed);

        if (err != QUADHSM_OK) {
            return cli_fail(key->cli, err, "restricting key %s", key->name);
        }
        (void)json_array_append_new(restricting->changed, keyinfo_object_json(changed));
    }
    return EXIT_DONE;
}

/* The restriction binds neither the source of @object nor a second import. Two secret keys can
 * share a check value by chance, so this only warns. */
static int warn_of_twins(struct restricting *restricting, const struct quadhsm_object *object)
{
    bool is_secret = attrlist_class_is(object, CKO_SECRET_KEY);
    OBJECTS_SCOPED struct objects twins = {0};
    struct keyinfo info;
    int status = find_extractable(&restricting->key, object,
                                  is_secret ? CKA_CHECK_VALUE : CKA_PUBLIC_KEY_INFO, &twins);

    for (size_t i = 0; i < twins.count; i++) {
        keyinfo_of(twins.list[i], &info);
        (void)json_array_append_new(restricting->twins, json_string(info.handle));
        cli_notice(restricting->key.cli,
                   "the extractable key \"%s\" has the same %s: also run `quadhsm key restrict %s`",
                   info.label, is_secret ? "check value" : "public key", info.handle);
    }
    return status;
}

/* *ret_done is set if no key was left to change. */
static int restrict_remaining(struct restricting *restricting, bool *ret_done)
{
    OBJECTS_SCOPED struct objects keys = {0};
    int status = find_remaining(restricting, &keys);

    *ret_done = keys.count == 0;
    if (status == EXIT_DONE && keys.count > 0 && json_array_size(restricting->changed) == 0) {
        status = confirm(restricting, &keys);
    }
    if (status == EXIT_DONE) {
        status = change_all(restricting, &keys);
    }
    for (size_t i = 0; status == EXIT_DONE && i < keys.count; i++) {
        status = warn_of_twins(restricting, keys.list[i]);
    }
    return status;
}

static int say_restricted(const struct restricting *restricting)
{
    const struct usekey *key = &restricting->key;
    char folder[KEYINFO_TEXT_ROOM + 1];

    return output_result(&key->cli->output,
                         json_pack("{s:o, s:s, s:O, s:O}", "key", cli_json_text(key->name),
                                   "result", "unextractable", "changed", restricting->changed,
                                   "twins", restricting->twins),
                         "%s%s %s unextractable%s", usekey_folder_prefix(key, folder), key->name,
                         json_array_size(restricting->changed) > 0 ? "is now" : "was already",
                         restricting->whole_name   ? ", with all its versions"
                         : key->found.head != NULL ? "; other versions of its name are not changed"
                                                   : "");
}

int keyrestrict_run(struct cli *cli)
{
    struct restricting restricting = {.changed = json_array(), .twins = json_array()};
    int status = usekey_open_parts(cli, &restricting.key);
    bool done = false;

    if (status == EXIT_DONE) {
        status = choose(&restricting);
    }
    /* A rotation between the search and the change adds one more extractable version. */
    while (status == EXIT_DONE && !done) {
        status = restrict_remaining(&restricting, &done);
    }
    if (status == EXIT_DONE && json_array_size(restricting.changed) == 0 &&
        restricting.key.hidden != NULL) {
        status = warn_of_twins(&restricting, restricting.key.hidden);
    }
    if (status == EXIT_DONE) {
        status = say_restricted(&restricting);
    }
    json_decref(restricting.changed);
    json_decref(restricting.twins);
    usekey_close(&restricting.key);
    return status;
}
