/* Destroys a key, a version with all its parts, or a name with all its versions. */
#include "cli/key/commands.h"

#include <inttypes.h>

#include "base/cryptoki.h"
#include "base/text.h"
#include "cli/reach/unreached.h"
#include "cli/object/trash.h"
#include "cli/use/usekey.h"

struct destroying {
    struct usekey key;
    bool has_key; /* something else than a certificate is meant */
    /* Of a version or a name: */
    char name[KEYREF_NAME_ROOM];
    uint64_t newest;
    json_t *destroyed;
};

/* Certificates are public and may be needed longer than their key. */
static bool is_doomed(const struct destroying *destroying, const struct keyref_object *object)
{
    return keyref_is_meant(&destroying->key.found.set, object) &&
           (object->object_class != CKO_CERTIFICATE || !destroying->has_key);
}

static int choose(struct destroying *destroying)
{
    struct cli *cli = destroying->key.cli;
    struct keyfind *found = &destroying->key.found;
    int status = keyfind_check_label(cli, destroying->key.token, destroying->key.name, found);

    if (status == EXIT_DONE && found->head != NULL) {
        struct keyref_object head;

        keyfind_describe(found->head, &head);
        (void)keyref_full_name(&head, destroying->name);
        (void)quadhsm_object_number(found->head, CKA_QUADHSM_VERSION, &destroying->newest);
        if (found->set.kind == KEYREF_NAME) {
            status = keyfind_add_versions(cli, destroying->key.token, head.name,
                                          destroying->key.name, found);
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (found->more || found->set.kind == KEYREF_NOTHING) {
        return keyfind_fail_none(cli, found, destroying->key.name);
    }
    for (size_t i = 0; i < found->set.count; i++) {
        destroying->has_key =
            destroying->has_key || (keyref_is_meant(&found->set, &found->set.list[i]) &&
                                    found->set.list[i].object_class != CKO_CERTIFICATE);
    }
    if (found->set.several) {
        return usekey_fail_ambiguous(&destroying->key, QH_EREFUSED, "destroying");
    }
    for (size_t i = 0; status == EXIT_DONE && i < found->set.count; i++) {
        if (is_doomed(destroying, &found->set.list[i])) {
            status = keyfind_check_destroyable(cli, &found->set.list[i]);
        }
    }
    return status;
}

/* keytool labels only the certificate, so its label is easily taken for that of the key. */
static void warn_of_key(const struct destroying *destroying,
                        const struct keyref_object *certificate)
{
    struct keyinfo info;

    if (keyfind_private_of(destroying->key.token, certificate->source, &info)) {
        cli_notice(destroying->key.cli,
                   "this is only a certificate, and its private key stays: `quadhsm key destroy "
                   "%s%s%s` destroys that",
                   KEYINFO_WITH_FOLDER(info, id));
    }
}

static int confirm(const struct destroying *destroying, int64_t period_s)
{
    struct cli *cli = destroying->key.cli;
    const struct keyref_set *set = &destroying->key.found.set;
    const char *ever = period_s > 0 ? "" : ", for ever";
    const char *what = destroying->has_key ? "key" : "certificate";

    trash_warn_if_off(cli, period_s);
    unreached_warn(cli);
    if (set->kind == KEYREF_NAME) {
        cli_notice(cli, "applications can then use no version of %s, not even to decrypt old data",
                   destroying->name);
        return cli_confirm(cli, "destroy all versions of %s, up to version %" PRIu64 "%s",
                           destroying->name, destroying->newest, ever);
    }
    for (size_t i = 0; i < set->count; i++) {
        if (is_doomed(destroying, &set->list[i]) && !options_flag(&cli->options, "yes")) {
            keyinfo_print(set->list[i].source, false, &cli->output);
        }
        if (is_doomed(destroying, &set->list[i]) && !destroying->has_key) {
            warn_of_key(destroying, &set->list[i]);
        }
    }
    cli_notice(cli, "running applications lose their handles of this %s", what);
    return cli_confirm(cli, "destroy this %s%s", what, ever);
}

/* ---- destroying ---- */

static int destroy_one(struct destroying *destroying, const struct keyref_object *object,
                       int *ret_err)
{
    struct cli *cli = destroying->key.cli;
    struct keyinfo info;

    keyinfo_of(object->source, &info);
    *ret_err = quadhsm_destroy(destroying->key.token, object->id);
    if (*ret_err != QUADHSM_OK) {
        return cli_fail(cli, *ret_err, "destroying %s key %s", info.type, info.label);
    }
    if (info.label[0] == '\0') {
        output_say(&cli->output, "%s %s%s is destroyed", info.type,
                   destroying->has_key ? "key " : "", info.handle);
    } else if (!keyref_is_head(object)) {
        output_say(&cli->output, "%s %s%s%s%s is destroyed", info.type,
                   destroying->has_key ? "key " : "", KEYINFO_WITH_FOLDER(info, label));
    }
    (void)json_array_append_new(destroying->destroyed, keyinfo_object_json(object->source));
    return EXIT_DONE;
}

enum turn { TURN_MARKED, TURN_KEYS, TURN_PUBLIC, TURN_HEAD, TURNS };

/* Nothing else goes while a marked key waits for officers. An unmarked version does not take over
 * from a marked one. Within a turn, older versions go first, and the key of a version goes after
 * its other parts, so that a repeated command finds what is left. */
static enum turn turn_of(const struct keyref_object *object)
{
    return keyref_is_head(object)                                             ? TURN_HEAD
           : object->needs_officers                                           ? TURN_MARKED
           : object->object_class == CKO_PUBLIC_KEY && object->name.size == 0 ? TURN_PUBLIC
                                                                              : TURN_KEYS;
}

/* Each marked key needs an approval of its own. One run asks for all of them, except with --json,
 * which has room for one error. */
static int destroy_all(struct destroying *destroying)
{
    struct keyref_set *set = &destroying->key.found.set;
    int status = EXIT_DONE, err = QUADHSM_OK;

    keyref_sort(set);
    for (enum turn turn = TURN_MARKED; turn < TURNS && status == EXIT_DONE; turn++) {
        for (size_t i = set->count;
             i-- > 0 && (err == QUADHSM_OK ||
                         (err == QUADHSM_EAPPROVAL && !destroying->key.cli->output.json));) {
            if (is_doomed(destroying, &set->list[i]) && turn_of(&set->list[i]) == turn) {
                int one = destroy_one(destroying, &set->list[i], &err);

                status = one != EXIT_DONE ? one : status;
            }
        }
    }
    return status;
}

/* ---- the result ---- */

static void say_certificate(struct cli *cli, const struct quadhsm_object *certificate)
{
    struct keyinfo info;

    keyinfo_of(certificate, &info);
    output_say(&cli->output, "its certificate %s stays; `quadhsm key destroy %s` removes it",
               info.label, info.handle);
}

/* The text of a name does not fit the certificates of its older versions. */
static void say_older_certificates(const struct usekey *key, const struct keyref_object *version)
{
    const struct quadhsm_attribute query[] = {
        quadhsm_number(CKA_CLASS, CKO_CERTIFICATE),
        quadhsm_bytes(CKA_LABEL, version->label.base, version->label.size),
        quadhsm_bytes(CKA_QUADHSM_FOLDER, version->folder.base, version->folder.size)};
    OBJECTS_SCOPED struct objects found = {0};

    if (quadhsm_find(key->token, query, version->folder.size > 0 ? 3 : 2, KEYFIND_MAX, &found.list,
                     &found.count) == QUADHSM_OK) {
        for (size_t i = 0; i < found.count; i++) {
            if (bytes_compare(attribute_bytes(found.list[i], CKA_ID), version->key_id) == 0) {
                say_certificate(key->cli, found.list[i]);
            }
        }
    }
}

static void say_certificates(const struct destroying *destroying)
{
    const struct keyfind *found = &destroying->key.found;

    for (size_t i = 0; destroying->has_key && i < found->count; i++) {
        if (attrlist_class_is(found->objects[i], CKO_CERTIFICATE)) {
            say_certificate(destroying->key.cli, found->objects[i]);
        }
    }
    for (size_t i = 0; found->set.kind == KEYREF_NAME && i < found->set.count; i++) {
        const struct keyref_object *object = &found->set.list[i];

        if (is_doomed(destroying, object) && object->object_class == CKO_PRIVATE_KEY &&
            object->version != destroying->newest) {
            say_older_certificates(&destroying->key, object);
        }
    }
}

/* Return @text if each shell passes it on unchanged, and otherwise @placeholder. */
static const char *as_one_word(const char *text, const char *placeholder)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (!text_is_alnum(*at, at == text ? "_" : "_-.:/")) {
            return placeholder;
        }
    }
    return text;
}

static void say_destroyed(const struct destroying *destroying, int64_t period_s)
{
    struct cli *cli = destroying->key.cli;
    const char *partitions[] = {options_text(&cli->options, "partition"), NULL};
    uint64_t newest = keyfind_say_newest(cli, destroying->key.token, &destroying->key.found.set);
    struct unreached unreached;
    char command[KEYREF_DETAIL_ROOM];

    if (destroying->key.found.set.kind == KEYREF_NAME) {
        output_say(&cli->output, "%s is destroyed, with all its versions", destroying->name);
    }
    (void)snprintf(command, sizeof command, "quadhsm trash restore %s%s%s",
                   as_one_word(destroying->key.name, "KEY"),
                   cli->partition_origin == NULL ? " --partition " : "",
                   cli->partition_origin == NULL ? as_one_word(partitions[0], "P") : "");
    trash_say_deleted(cli, period_s, command);
    unreached_ask(cli, partitions, &unreached);
    unreached_say(cli, &unreached);
    say_certificates(destroying);
    for (size_t i = 0; i < json_array_size(destroying->destroyed); i++) {
        json_t *row = json_array_get(destroying->destroyed, i);

        (void)json_object_set_new(row, "unreached", unreached_json(&unreached));
        if (newest > 0) {
            (void)json_object_set_new(row, "newest_version", json_integer((json_int_t)newest));
        }
    }
    output_json_only(&cli->output, json_incref(destroying->destroyed));
}

int keydestroy_run(struct cli *cli)
{
    struct destroying destroying = {.destroyed = json_array()};
    int status = usekey_open_strictly(cli, &destroying.key);
    int64_t period_s = 0;

    if (status == EXIT_DONE) {
        status = choose(&destroying);
    }
    if (status == EXIT_DONE) {
        period_s = trash_period(cli);
        status = confirm(&destroying, period_s);
    }
    if (status == EXIT_DONE) {
        status = destroy_all(&destroying);
    }
    if (status == EXIT_DONE) {
        say_destroyed(&destroying, period_s);
    }
    json_decref(destroying.destroyed);
    usekey_close(&destroying.key);
    return status;
}
