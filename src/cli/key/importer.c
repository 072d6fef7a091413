/* Looks for keys before they are imported, and reports the imported objects. See importer.h. */
#include "cli/key/importer.h"

#include <inttypes.h>
#include <string.h>

#include "base/assert.h"
#include "base/cryptoki_former.h"
#include "base/key_name.h"
#include "base/text.h"
#include "cli/core/pace.h"
#include "cli/key/bounds.h"
#include "cli/key/derive.h"
#include "cli/key/names.h"
#include "cli/object/describe.h"

#define SUFFIX_ID_SIZE 4u /* bytes of CKA_ID in the label of an issuer */

int importer_query(const struct importer *importer, const struct attrlist *query, const char *name,
                   struct objects *ret_found)
{
    struct attrlist scoped = {.count = 0};

    attrlist_add_all(&scoped, query);
    keybounds_add_scope(importer->folder, &scoped);
    return keyfind_query(importer->cli, importer->token, &scoped, name, ret_found);
}

int importer_query_moved(const struct importer *importer, const struct attrlist *query,
                         struct objects *found)
{
    OBJECTS_SCOPED struct objects moved = {0};
    struct attrlist marked = {.count = 0};
    struct keyinfo info;
    int status;

    if (found->count > 0 || importer->folder == NULL || importer->folder[0] != '\0') {
        return EXIT_DONE;
    }
    attrlist_add_all(&marked, query);
    attrlist_add_flag(&marked, CKA_QUADHSM_MOVED, true);
    status =
        keyfind_query_visible(importer->cli, importer->token, &marked, importer->label, &moved);
    if (moved.count > 0) {
        const struct objects none = *found;

        keyinfo_of(moved.list[0], &info);
        if (!importer->trial) {
            cli_notice(importer->cli, "%s %s was put into the folder %s, and is not imported again",
                       info.type, info.label, info.folder);
        }
        *found = moved;
        moved = none;
    }
    return status;
}

/* A version gets the folder of its name, whose user then has the key. */
static int check_folder_of_name(const struct importer *importer, const char *name)
{
    const struct attrlist *query =
        ATTRLIST(quadhsm_number(CKA_CLASS, CKO_DATA), quadhsm_text(CKA_QUADHSM_NAME, name));
    OBJECTS_SCOPED struct objects heads = {0};
    OBJECTS_SCOPED struct objects own = {0};
    struct keyinfo head = {.folder = ""};
    int status = keyfind_query(importer->cli, importer->token, query, name, &heads);

    if (heads.count > 0) {
        keyinfo_of(heads.list[0], &head);
    }
    if (status != EXIT_DONE || head.folder[0] == '\0') {
        return status;
    }
    status = importer_query(importer, query, name, &own);
    return status != EXIT_DONE || own.count > 0
               ? status
               : output_fail(&importer->cli->output, QH_EREFUSED,
                             "the folder's user would get this key; if you mean that, give the "
                             "folder with --folder, or else choose another name",
                             "the name %s is in the folder %s", name, head.folder);
}

int importer_open(struct importer *importer)
{
    struct cli *cli = importer->cli;
    const char *name = options_maybe_text(&cli->options, "name");
    int status = cli_open_logged_in(cli, QUADHSM_CO, &importer->token);

    if (status == EXIT_DONE) {
        keybounds_warn_of_slash(cli, importer->token);
        status = keybounds_require(cli);
    }
    if (status == EXIT_DONE) {
        status = keybounds_find_scope(cli, &importer->folder);
    }
    return status == EXIT_DONE && name != NULL && importer->folder != NULL
               ? check_folder_of_name(importer, name)
               : status;
}

void importer_close(struct importer *importer)
{
    for (unsigned i = 0; i < importer->count; i++) {
        quadhsm_object_free(importer->objects[i]);
    }
    quadhsm_token_close(importer->token);
}

void importer_describe(const struct importer *importer, uint64_t object_class, uint64_t key_type,
                       struct attrlist *template)
{
    attrlist_add_number(template, CKA_CLASS, object_class);
    attrlist_add_number(template, CKA_KEY_TYPE, key_type);
    attrlist_add_text(template, CKA_LABEL, importer->label);
    attrlist_add(template, CKA_ID, importer->id.bytes, importer->id.size);
    keyplan_add_protection(template, object_class,
                           options_flag(&importer->cli->options, "extractable"));
    if (importer->trial) {
        attrlist_replace(template, CKA_TOKEN, "\0", 1);
    } else {
        keynames_add_name(importer->cli, template);
    }
}

void importer_add_uses(const struct importer *importer, uint64_t object_class, uint64_t key_type,
                       bool weak, struct attrlist *template)
{
    const struct options *options = &importer->cli->options;

    if (weak) {
        keyplan_add_opening_uses(template, object_class);
    } else if (options_flag(options, "transport")) {
        /* A key that also decrypts would reveal the keys that it wraps. */
        attrlist_add_flag(template, CKA_ENCRYPT, false);
        attrlist_add_flag(template, CKA_DECRYPT, false);
        attrlist_add_flag(template, CKA_SIGN, false);
        attrlist_add_flag(template, CKA_VERIFY, false);
        attrlist_add_flag(template, CKA_WRAP, true);
        attrlist_add_flag(template, CKA_UNWRAP, true);
    } else {
        keyplan_add_uses(template, object_class, key_type, options_flag(options, "sign-only"));
    }
    /* A trial may read the key as one of another type, which need not fit the purpose. */
    if (!importer->trial) {
        keybounds_add(importer->cli, object_class, template);
        keyderive_add(importer->cli, object_class, key_type, template);
    }
}

int importer_check_transport(const struct importer *importer, uint64_t key_type)
{
    if (options_flag(&importer->cli->options, "transport") && key_type != CKK_AES) {
        return output_misuse(&importer->cli->output,
                             "--transport is for one AES key: leave it out, or make an RSA pair "
                             "with `quadhsm key wrapping-key --out FILE`");
    }
    return EXIT_DONE;
}

/* ---- what is there already ---- */

/* A secret key without a check value cannot be compared, so it counts as another key. */
static bool is_same(const struct quadhsm_object *object, const struct attrlist *identity)
{
    return keyfind_agrees(object, identity) && (!attrlist_class_is(object, CKO_SECRET_KEY) ||
                                                attribute_bytes(object, CKA_CHECK_VALUE).size > 0);
}

int importer_look(const struct importer *importer, enum importer_place place,
                  const struct attrlist *template, const struct attrlist *identity,
                  struct quadhsm_object **ret_object)
{
    struct cli *cli = importer->cli;
    OBJECTS_SCOPED struct objects found = {0};
    struct attrlist query = {.count = 0};
    const char *what = "keys with the same id";
    int status;

    attrlist_add_from(&query, template, CKA_CLASS);
    if (place == IMPORTER_BY_ID) {
        attrlist_add_from(&query, template, CKA_ID);
    } else if (place == IMPORTER_BY_LABEL) {
        what = "keys with the same label";
        attrlist_add_from(&query, template, CKA_LABEL);
        attrlist_add_from(&query, template, CKA_EXTRACTABLE);
        attrlist_add_all(&query, identity);
    } else {
        what = options_text(&cli->options, "name");
        attrlist_add_from(&query, template, CKA_QUADHSM_NAME);
        attrlist_add_number(&query, CKA_QUADHSM_VERSION,
                            options_number(&cli->options, "version", 1));
        attrlist_add_all(&query, identity);
    }
    /* A name is unique in the partition, and gives its folder to its versions. */
    status = place == IMPORTER_BY_VERSION
                 ? keyfind_query(cli, importer->token, &query, what, &found)
                 : importer_query(importer, &query, what, &found);
    for (size_t i = 0; place == IMPORTER_BY_ID && i < found.count; i++) {
        if (!is_same(found.list[i], identity)) {
            return output_fail(&cli->output, QH_EEXIST,
                               "another key of the partition has this id; give this one a "
                               "different --id, or destroy that one",
                               "importing %s", importer->label);
        }
    }
    if (place == IMPORTER_BY_ID) {
        attrlist_add_from(&query, template, CKA_LABEL);
        attrlist_add_all(&query, identity);
    }
    if (status == EXIT_DONE && place != IMPORTER_BY_VERSION) {
        status = importer_query_moved(importer, &query, &found);
    }
    if (found.count > 0) {
        size_t index = place == IMPORTER_BY_VERSION ? found.count - 1 : 0;

        *ret_object = found.list[index];
        found.list[index] = NULL;
    }
    return status;
}

int importer_warn_label(const struct importer *importer, const struct attrlist *template)
{
    struct bytes name = attrlist_value(template, CKA_QUADHSM_NAME);
    OBJECTS_SCOPED struct objects found = {0};
    struct attrlist query = {.count = 0};
    int status;

    attrlist_add_from(&query, template, CKA_CLASS);
    attrlist_add_from(&query, template, CKA_LABEL);
    keybounds_add_scope(importer->folder, &query);
    status = keyfind_query_visible(importer->cli, importer->token, &query,
                                   "keys with the same label", &found);
    for (size_t i = 0; i < found.count; i++) {
        if (name.size == 0 ||
            bytes_compare(attribute_bytes(found.list[i], CKA_QUADHSM_NAME), name) != 0) {
            (void)fprintf(importer->cli->output.err,
                          "quadhsm: warning: another key has the label %s, and an application that "
                          "asks for it may get either; name them by id, or destroy one\n",
                          importer->label);
            break;
        }
    }
    return status;
}

/* ---- the objects ---- */

void importer_add(struct importer *importer, struct quadhsm_object *object, bool made)
{
    const char *flaw =
        keyinfo_explain_extractable(object, options_flag(&importer->cli->options, "extractable"));

    if (importer->trial) {
        quadhsm_object_free(object);
        return;
    }
    QH_ASSERT(importer->count < IMPORTER_OBJECTS_MAX);
    if (!made && flaw != NULL) {
        cli_notice(importer->cli, "warning: %s: %s", importer->label, flaw);
    }
    if (options_flag(&importer->cli->options, "transport") &&
        !quadhsm_object_flag(object, CKA_UNWRAP)) {
        cli_notice(importer->cli,
                   "warning: %s was imported without --transport, and may not unwrap; destroy it, "
                   "and import it again",
                   importer->label);
    }
    keybounds_warn(importer->cli, object);
    keyderive_warn(importer->cli, object);
    importer->objects[importer->count] = object;
    importer->made[importer->count++] = made;
}

/* Returns a code of quadhsm.h. */
static int create(struct importer *importer, const struct attrlist *template)
{
    struct quadhsm_object *object = NULL;
    struct pace pace = {0};
    int err;

    do {
        err = quadhsm_create(importer->token, template->list, template->count, &object);
    } while (pace_waits(&pace, err));
    if (err == QUADHSM_OK) {
        importer_add(importer, object, true);
    }
    return err;
}

int importer_create(struct importer *importer, const struct attrlist *template, const char *doing)
{
    int err = create(importer, template);

    return err == QUADHSM_OK ? EXIT_DONE
                             : cli_fail(importer->cli, err, "%s of %s", doing, importer->label);
}

int importer_create_issuer(struct importer *importer, const struct attrlist *template)
{
    const struct bytes taken = attrlist_value(template, CKA_LABEL);
    char id[2 * SUFFIX_ID_SIZE + 1], label[KEYFILE_NAME_ROOM + sizeof id];
    struct attrlist other = {.count = 0};
    int err = create(importer, template);

    if (err == QUADHSM_EEXIST) {
        cli_hex(attrlist_value(template, CKA_ID).base, SUFFIX_ID_SIZE, id, sizeof id);
        (void)snprintf(label, sizeof label, "%.*s-%s", (int)taken.size, (const char *)taken.base,
                       id);
        attrlist_add_all(&other, template);
        attrlist_replace(&other, CKA_LABEL, label, strlen(label));
        err = create(importer, &other);
    }
    return err == QUADHSM_OK ? EXIT_DONE
                             : cli_fail(importer->cli, err,
                                        "importing an issuer's certificate of %s", importer->label);
}

/* Find the objects of a class that have an attribute, in the folder of @key. */
static int find_beside(const struct importer *importer, const struct quadhsm_object *key,
                       uint64_t object_class, uint64_t type, struct bytes value,
                       struct objects *ret_found)
{
    struct attrlist query = {.count = 0};

    attrlist_add_number(&query, CKA_CLASS, object_class);
    attrlist_add_bytes(&query, type, value);
    keyfind_add_folder(&query, key);
    return keyfind_query_visible(importer->cli, importer->token, &query, importer->label,
                                 ret_found);
}

static bool has_same(const struct quadhsm_object *one, const struct quadhsm_object *other,
                     uint64_t type)
{
    return bytes_compare(attribute_bytes(one, type), attribute_bytes(other, type)) == 0;
}

/* Give @certificate the label of its key, if that is a version of the name of @version. */
static int follow_key(const struct importer *importer, const struct quadhsm_object *version,
                      const struct quadhsm_object *certificate)
{
    OBJECTS_SCOPED struct objects keys = {0};
    OBJECT_SCOPED struct quadhsm_object *changed = NULL;
    int status = find_beside(importer, version, CKO_PRIVATE_KEY, CKA_ID,
                             attribute_bytes(certificate, CKA_ID), &keys);

    if (keys.count == 1 && has_same(keys.list[0], version, CKA_QUADHSM_NAME) &&
        keyfind_same_folder(version, certificate) &&
        !has_same(keys.list[0], certificate, CKA_LABEL)) {
        const struct bytes label = attribute_bytes(keys.list[0], CKA_LABEL);
        const struct quadhsm_attribute change = quadhsm_bytes(CKA_LABEL, label.base, label.size);
        int err = quadhsm_set_attributes(importer->token, certificate, &change, 1, &changed);

        if (err != QUADHSM_OK) {
            cli_notice(importer->cli, "warning: a certificate of %s lacks the label of its key: %s",
                       importer->label, quadhsm_error_detail());
        }
    }
    return status;
}

/* The others go first, for the rule unique-labels. The certificate with @value may have any label,
 * as when its name has come back under another one. */
static int follow_keys(const struct importer *importer, const struct quadhsm_object *version,
                       struct bytes value)
{
    const struct bytes name = attribute_bytes(version, CKA_QUADHSM_NAME);
    char retired[KEY_NAME_LABEL_ROOM];
    int status = EXIT_DONE;

    (void)snprintf(retired, sizeof retired, "%.*s:v%" PRIu64, (int)name.size,
                   (const char *)name.base, attribute_number(version, CKA_QUADHSM_VERSION, 0));
    const struct {
        uint64_t type;
        struct bytes value;
    } searches[] = {{CKA_LABEL, text_bytes(importer->label)},
                    {CKA_LABEL, text_bytes(retired)},
                    {CKA_VALUE, value}};

    for (size_t at = 0; status == EXIT_DONE && at < sizeof searches / sizeof searches[0]; at++) {
        OBJECTS_SCOPED struct objects found = {0};

        status = find_beside(importer, version, CKO_CERTIFICATE, searches[at].type,
                             searches[at].value, &found);
        for (size_t i = 0; status == EXIT_DONE && i < found.count; i++) {
            status = follow_key(importer, version, found.list[i]);
        }
    }
    return status;
}

int importer_settle_certificates(const struct importer *importer,
                                 const struct keyfile_certificate *certificate)
{
    OBJECTS_SCOPED struct objects keys = {0};
    struct attrlist query = {.count = 0};
    uint8_t hash[KEY_ID_SIZE];
    int status;

    attrlist_add_number(&query, CKA_CLASS, CKO_PRIVATE_KEY);
    attrlist_add_text(&query, CKA_LABEL, importer->label);
    keybounds_add_scope(importer->folder, &query);
    status = keyfind_query_visible(importer->cli, importer->token, &query, importer->label, &keys);
    for (size_t i = 0; status == EXIT_DONE && i < keys.count; i++) {
        if (attribute_bytes(keys.list[i], CKA_QUADHSM_NAME).size > 0 &&
            key_id(attribute_bytes(keys.list[i], CKA_PUBLIC_KEY_INFO), hash) == QH_OK &&
            memcmp(hash, certificate->id, sizeof hash) == 0) {
            status = follow_keys(importer, keys.list[i], certificate->value);
        }
    }
    return status;
}

/* Leave only the new objects that cannot be destroyed. The first failure ends the attempts, because
 * each of them may wait for a cluster that does not answer. */
static void take_back(struct importer *importer)
{
    unsigned destroyed = 0;
    int err = QUADHSM_OK;

    for (unsigned i = importer->count; i-- > 0;) {
        if (importer->made[i] && err == QUADHSM_OK) {
            err = quadhsm_destroy(importer->token, importer->objects[i]->id);
            destroyed += err == QUADHSM_OK ? 1 : 0;
        }
        if (!importer->made[i] || err == QUADHSM_OK) {
            quadhsm_object_free(importer->objects[i]);
            importer->objects[i] = NULL;
        }
    }
    if (err != QUADHSM_OK) {
        (void)fprintf(importer->cli->output.err,
                      "quadhsm: warning: a part of the import stays, because it cannot be "
                      "destroyed (%s); run the command again to complete it\n",
                      err == QUADHSM_EPOLICY ? quadhsm_error_detail() : quadhsm_error_message(err));
    } else if (destroyed > 0) {
        (void)fprintf(
            importer->cli->output.err,
            "quadhsm: the objects that were imported before the failure are destroyed again\n");
    }
}

void importer_report(struct importer *importer, int status)
{
    static const char *const heads[] = {"id",    "label",       "type", "size",
                                        "usage", "check value", "",     NULL};
    const struct output *output = &importer->cli->output;
    JSON_SCOPED json_t *lists = json_pack("{s:[], s:[]}", "imported", "present");
    SCOPED(table_close) struct table table;

    if (status != EXIT_DONE) {
        take_back(importer);
    }
    table_init(&table, heads);
    for (unsigned i = 0; i < importer->count; i++) {
        bool made = importer->made[i];
        struct keyinfo info;

        if (importer->objects[i] == NULL) {
            continue;
        }
        keyinfo_of(importer->objects[i], &info);
        keyinfo_add_cells(&info, &table);
        table_cell(&table, STYLE_PLAIN, "%s", info.check_value[0] != '\0' ? info.check_value : "-");
        table_cell(&table, made ? STYLE_GOOD : STYLE_DIM, made ? "imported" : "was there already");
        (void)json_array_append_new(json_object_get(lists, made ? "imported" : "present"),
                                    keyinfo_json(&info));
    }
    if (!output->json) {
        table_print(&table, output, 0, table.count > 0);
    } else if (status == EXIT_DONE) {
        output_json(output, json_incref(lists));
    }
}
