/* Makes a pending version, and promotes it with its certificates. See pending.h. */
#include "cli/key/pending.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/key/bounds.h"
#include "cli/object/describe.h"
#include "cli/term/progress.h"
#include "client/api/object.h"
#include "client/core/message.h"

#define URI_ID_SIZE_MAX 64u /* bytes; nodes make shorter ids */

struct spelling {
    char name[KEY_NAME_SIZE_MAX + 1];
    char full[KEY_NAME_FOLDER_SIZE_MAX + 1 + KEY_NAME_SIZE_MAX + 1]; /* with its FOLDER/ */
};

static struct spelling spelling_of(const struct quadhsm_object *head)
{
    const struct bytes name = attribute_bytes(head, CKA_QUADHSM_NAME);
    struct spelling spelling = {"", ""};
    struct keyinfo info;

    keyinfo_of(head, &info);
    (void)text_append(spelling.name, sizeof spelling.name, "%.*s", (int)name.size,
                      (const char *)name.base);
    (void)text_append(spelling.full, sizeof spelling.full, "%s%s%s", info.folder,
                      info.folder[0] != '\0' ? "/" : "", spelling.name);
    return spelling;
}

static uint64_t version_of(const struct quadhsm_object *object)
{
    return attribute_number(object, CKA_QUADHSM_VERSION, 0);
}

int keypending_check(struct cli *cli)
{
    if (!options_flag(&cli->options, "promote")) {
        return EXIT_DONE;
    }
    if (options_flag(&cli->options, "prepare")) {
        return output_misuse(&cli->output, "--prepare and --promote are the two steps of a "
                                           "rotation: give one, or neither to make both at once");
    }
    return cli_given(cli, "purpose")
               ? output_misuse(&cli->output, "a version gets its purpose when it is made: give "
                                             "--purpose with --prepare")
               : EXIT_DONE;
}

/* ---- finding ---- */

/* Find the secret or private keys of the versions of @head that also have @wanted. */
static int find_keys(struct quadhsm_token *token, const struct quadhsm_object *head,
                     struct quadhsm_attribute wanted, struct objects *ret_keys)
{
    const struct bytes own = attribute_bytes(head, CKA_QUADHSM_SERIES);
    const struct bytes name = attribute_bytes(head, CKA_QUADHSM_NAME);
    uint8_t series[KEY_NAME_SERIES_SIZE + 1] = {[KEY_NAME_SERIES_SIZE] = KEY_NAME_KEY};
    const struct quadhsm_attribute query[] = {
        quadhsm_bytes(CKA_QUADHSM_NAME, name.base, name.size),
        quadhsm_bytes(CKA_QUADHSM_SERIES, series, sizeof series), wanted};

    if (own.size >= KEY_NAME_SERIES_SIZE) {
        memcpy(series, own.base, KEY_NAME_SERIES_SIZE);
    }
    return quadhsm_find(token, query, 3, 0, &ret_keys->list, &ret_keys->count);
}

static int by_version(const void *left, const void *right)
{
    return number_compare(&(uint64_t){version_of(*(struct quadhsm_object *const *)left)},
                          &(uint64_t){version_of(*(struct quadhsm_object *const *)right)});
}

int keypending_append(struct quadhsm_token *token, const struct quadhsm_object *head,
                      struct objects *keys)
{
    OBJECTS_SCOPED struct objects found = {0};
    struct quadhsm_object **list;
    int err = QUADHSM_OK;

    if (attribute_number(head, CKA_QUADHSM_HIGHEST_VERSION, 0) > version_of(head)) {
        err = find_keys(token, head, quadhsm_flag(CKA_QUADHSM_PENDING, true), &found);
    }
    if (found.count == 0) {
        return err;
    }
    list = reallocarray(keys->list, keys->count + found.count, sizeof(struct quadhsm_object *));
    if (list == NULL) {
        return QUADHSM_ENOMEM;
    }
    keys->list = list;
    qsort(found.list, found.count, sizeof(struct quadhsm_object *), by_version);
    for (size_t i = 0; i < found.count; i++) {
        if (version_of(found.list[i]) > version_of(head)) {
            keys->list[keys->count++] = found.list[i];
            found.list[i] = NULL;
        }
    }
    return QUADHSM_OK;
}

/* ---- the first step ---- */

/* Write CKA_ID as RFC 7512 has it. Returns @ret_text. */
static const char *uri_id(const struct quadhsm_object *key, char ret_text[3 * URI_ID_SIZE_MAX + 1])
{
    const struct bytes id = attribute_bytes(key, CKA_ID);
    struct text text = text_begin(ret_text, 3 * URI_ID_SIZE_MAX + 1, "");

    for (size_t i = 0; i < id.size; i++) {
        text_add(&text, "%%%02x", id.base[i]);
    }
    return ret_text;
}

static void advise(struct cli *cli, const struct quadhsm_object *head,
                   const struct quadhsm_object *key)
{
    const struct spelling spelling = spelling_of(head);
    char id[3 * URI_ID_SIZE_MAX + 1];

    if (attrlist_class_is(key, CKO_PRIVATE_KEY)) {
        output_say(&cli->output,
                   "get its certificate with `quadhsm key request %s:v%" PRIu64
                   "`; a PKCS#11 URI finds it by id=%s",
                   spelling.full, version_of(key), uri_id(key, id));
    }
    if (attribute_number(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0) == 0) {
        output_say(&cli->output,
                   "if applications will still hold version %" PRIu64 " after the promotion, run "
                   "`quadhsm key set %s --min-encrypt-version %" PRIu64 "` before it",
                   version_of(head), spelling.full, version_of(head));
    }
}

int keypending_prepare(struct cli *cli, struct quadhsm_token *token,
                       const struct quadhsm_object *before, keypending_describe describe)
{
    struct progress *progress = progress_begin(&cli->output, true, "making the next version");
    struct spelling spelling = spelling_of(before);
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    OBJECTS_SCOPED struct objects pending = {0};
    Quadhsm__KeyRotate message;
    Quadhsm__Request request = MESSAGE_REQUEST(KEY_PREPARE, key_prepare, &message);
    uint64_t version;
    json_t *json;
    int err;

    quadhsm__key_rotate__init(&message);
    message.name = spelling.name;
    message.purpose = keybounds_purpose(cli);
    err = object_call_first(token, &request, &head);
    progress_end(progress);
    if (err != QUADHSM_OK) {
        return cli_fail(cli, err, "preparing the rotation of %s", spelling.full);
    }
    version = attribute_number(head, CKA_QUADHSM_HIGHEST_VERSION, 0);
    json = describe(head);
    (void)json_object_set_new(json, "pending_version", json_integer((json_int_t)version));
    (void)output_result(&cli->output, json,
                        "%s has the pending version %" PRIu64 "; applications get version %" PRIu64
                        " until you run `quadhsm key rotate %s --promote`",
                        spelling.full, version, version_of(head), spelling.full);
    /* The version is made, so a failure loses only the advice. */
    if (keypending_append(token, head, &pending) == QUADHSM_OK && pending.count > 0) {
        advise(cli, head, pending.list[pending.count - 1]);
    }
    return EXIT_DONE;
}

/* ---- certificates ---- */

/* Read the key of a version, and the certificates that have its CKA_ID in its folder. */
struct certified {
    struct objects keys, certificates;
};

static void certified_close(struct certified *certified)
{
    quadhsm_objects_free(certified->keys.list, certified->keys.count);
    quadhsm_objects_free(certified->certificates.list, certified->certificates.count);
}

static int find_certified(struct quadhsm_token *token, const struct quadhsm_object *head,
                          uint64_t version, struct certified *found)
{
    struct attrlist query = {.count = 0};
    int err = find_keys(token, head, quadhsm_number(CKA_QUADHSM_VERSION, version), &found->keys);

    if (found->keys.count == 0 || !attrlist_class_is(found->keys.list[0], CKO_PRIVATE_KEY) ||
        attribute_bytes(found->keys.list[0], CKA_ID).size == 0) {
        return err;
    }
    attrlist_add_number(&query, CKA_CLASS, CKO_CERTIFICATE);
    attrlist_add_bytes(&query, CKA_ID, attribute_bytes(found->keys.list[0], CKA_ID));
    if (attribute_bytes(head, CKA_QUADHSM_FOLDER).size > 0) {
        attrlist_add_bytes(&query, CKA_QUADHSM_FOLDER, attribute_bytes(head, CKA_QUADHSM_FOLDER));
    }
    return quadhsm_find(token, query.list, query.count, 0, &found->certificates.list,
                        &found->certificates.count);
}

/* Give the label of their key to those of the certificates that have the label @former. */
static int follow_key(struct quadhsm_token *token, const struct certified *found,
                      struct bytes former)
{
    int err = QUADHSM_OK;

    for (size_t i = 0; err == QUADHSM_OK && i < found->certificates.count; i++) {
        const struct quadhsm_object *key = found->keys.list[0], *one = found->certificates.list[i];
        const struct bytes label = attribute_bytes(key, CKA_LABEL);
        const struct quadhsm_attribute change = quadhsm_bytes(CKA_LABEL, label.base, label.size);
        OBJECT_SCOPED struct quadhsm_object *changed = NULL;

        if (keyfind_same_folder(key, one) &&
            bytes_compare(attribute_bytes(one, CKA_LABEL), former) == 0) {
            err = quadhsm_set_attributes(token, one, &change, 1, &changed);
        }
    }
    return err;
}

/* Programs that find a certificate by the key's label must get the one that fits. The old one goes
 * first, for the rule unique-labels. */
static void move_certificates(const struct usekey *key, const struct quadhsm_object *head)
{
    SCOPED(certified_close) struct certified old = {.keys.count = 0};
    SCOPED(certified_close) struct certified new = {.keys.count = 0};
    const struct spelling spelling = spelling_of(head);
    char pending[KEY_NAME_LABEL_ROOM] = "";
    int err = find_certified(key->token, head, version_of(head), &new);

    (void)text_append(pending, sizeof pending, "%s:v%" PRIu64, spelling.name, version_of(head));
    if (err == QUADHSM_OK) {
        err = find_certified(key->token, head, version_of(key->found.head), &old);
    }
    if (err == QUADHSM_OK && new.certificates.count > 0) {
        err = follow_key(key->token, &old, attribute_bytes(new.keys.list[0], CKA_LABEL));
    } else if (err == QUADHSM_OK && old.certificates.count > 0) {
        cli_notice(key->cli, "the partition has a certificate only for the old version: import one "
                             "for the new version with `quadhsm key import`");
    }
    if (err == QUADHSM_OK) {
        err = follow_key(key->token, &new, text_bytes(pending));
    }
    if (err != QUADHSM_OK) {
        cli_notice(key->cli,
                   "warning: certificates may not have followed the labels of their keys (%s): "
                   "check them with `quadhsm key list`, and import them again with the right label",
                   quadhsm_error_message(err));
    }
}

/* ---- the second step ---- */

/* The label of a name also finds a version, the newest one. */
static int choose_version(const struct usekey *key, uint64_t *ret_version)
{
    OBJECTS_SCOPED struct objects pending = {0};
    int err = QUADHSM_OK;

    if (key->hidden != NULL && key->found.head != NULL &&
        (version_of(key->hidden) != version_of(key->found.head) ||
         strstr(key->name, ":v") != NULL)) {
        *ret_version = version_of(key->hidden);
        return EXIT_DONE;
    }
    if (key->found.head != NULL) {
        err = keypending_append(key->token, key->found.head, &pending);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "listing the versions of %s", key->name);
    }
    if (pending.count == 0) {
        return output_fail(&key->cli->output, QH_ENOTFOUND,
                           "no version is pending: `quadhsm key versions` shows the newest one, "
                           "and `quadhsm key rotate --prepare` makes another",
                           "promoting %s", key->name);
    }
    *ret_version = version_of(pending.list[pending.count - 1]);
    return EXIT_DONE;
}

int keypending_promote(const struct usekey *key, keypending_describe describe)
{
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    Quadhsm__KeyPromote message;
    Quadhsm__Request request = MESSAGE_REQUEST(KEY_PROMOTE, key_promote, &message);
    struct spelling spelling;
    uint64_t version = 0;
    int status = choose_version(key, &version), err;

    if (status != EXIT_DONE) {
        return status;
    }
    spelling = spelling_of(key->found.head);
    quadhsm__key_promote__init(&message);
    message.name = spelling.name;
    message.version = (uint32_t)version;
    err = object_call_first(key->token, &request, &head);
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "promoting %s", key->name);
    }
    move_certificates(key, head);
    return output_result(&key->cli->output, describe(head), "%s has version %" PRIu64 " now; %s",
                         spelling.full, version,
                         attribute_number(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0) > 0
                             ? "applications get it when they look for the key again"
                             : "older versions only decrypt and verify");
}
