/* Makes a pending version, and promotes it. See pending.h. */
#include "cli/key/pending.h"

#include <inttypes.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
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
    if (keyfind_append_pending(token, head, &pending) == QUADHSM_OK && pending.count > 0) {
        advise(cli, head, pending.list[pending.count - 1]);
    }
    return EXIT_DONE;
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
        err = keyfind_append_pending(key->token, key->found.head, &pending);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "listing the versions of %s", key->name);
    }
    if (pending.count == 0) {
        return output_fail(&key->cli->output, QH_ENOTFOUND,
                           "no version is pending: `quadhsm key versions` shows the newest one, "
                           "and `quadhsm key rotate KEY --prepare` makes another",
                           "promoting %s", key->name);
    }
    *ret_version = version_of(pending.list[pending.count - 1]);
    return EXIT_DONE;
}

/* Find the private key of the newest version. A failure loses only a warning. */
static void find_newest(const struct usekey *key, struct objects *ret_keys)
{
    const struct bytes name = attribute_bytes(key->found.head, CKA_QUADHSM_NAME);
    const struct attrlist *query =
        ATTRLIST(quadhsm_number(CKA_CLASS, CKO_PRIVATE_KEY),
                 quadhsm_bytes(CKA_QUADHSM_NAME, name.base, name.size),
                 quadhsm_number(CKA_QUADHSM_VERSION, version_of(key->found.head)));

    if (quadhsm_find(key->token, query->list, query->count, 1, &ret_keys->list, &ret_keys->count) !=
        QUADHSM_OK) {
        *ret_keys = (struct objects){0};
    }
}

/* The node leaves the label to the old certificate if the new version has none. */
static void warn_of_certificate(const struct usekey *key, const struct quadhsm_object *old)
{
    OBJECTS_SCOPED struct objects found = {0};
    struct attrlist query = {.count = 0};

    attrlist_add_number(&query, CKA_CLASS, CKO_CERTIFICATE);
    attrlist_add_bytes(&query, CKA_LABEL, attribute_bytes(old, CKA_LABEL));
    attrlist_add_bytes(&query, CKA_ID, attribute_bytes(old, CKA_ID));
    keyfind_add_folder(&query, old);
    if (quadhsm_find(key->token, query.list, query.count, 1, &found.list, &found.count) ==
            QUADHSM_OK &&
        found.count > 0) {
        cli_notice(key->cli,
                   "warning: the label still has the certificate of the old version: "
                   "import one for the new version with `quadhsm key import FILE --label LABEL`");
    }
}

int keypending_promote(const struct usekey *key, keypending_describe describe)
{
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    Quadhsm__KeyPromote message;
    Quadhsm__Request request = MESSAGE_REQUEST(KEY_PROMOTE, key_promote, &message);
    OBJECTS_SCOPED struct objects old = {0};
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
    find_newest(key, &old);
    err = object_call_first(key->token, &request, &head);
    if (err != QUADHSM_OK) {
        return cli_fail(key->cli, err, "promoting %s", key->name);
    }
    if (old.count > 0) {
        warn_of_certificate(key, old.list[0]);
    }
    return output_result(&key->cli->output, describe(head), "%s has version %" PRIu64 " now; %s",
                         spelling.full, version,
                         attribute_number(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0) > 0
                             ? "applications get it when they look for the key again"
                             : "older versions only decrypt and verify");
}
