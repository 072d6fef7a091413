/* Makes a wrapping key in the partition, and imports keys that were wrapped for a key of the
 * partition. unwrap.c finds out how they were wrapped. */
#include "base/text.h"
#include "cli/key/commands.h"

#include "cli/core/outfile.h"
#include "cli/key/bounds.h"
#include "cli/key/derive.h"
#include "cli/key/importer.h"
#include "cli/key/names.h"
#include "cli/key/unwrap.h"
#include "cli/key/wrap_input.h"
#include "cli/object/describe.h"
#include "cli/object/transfer.h"
#include "cli/term/progress.h"
#include "client/api/parameter_set.h"
#include "client/core/error.h"
#include "crypto/key/material.h"

#define DEFAULT_LABEL "wrapping-key"

const struct option_spec keywrapped_options[] = {
    OPT_REQUIRED("out", "FILE", "a new file for the public key, as PEM"),
    OPT_TEXT("label", "L", "of the pair, or FOLDER/L (default: " DEFAULT_LABEL ")"),
    OPT_NUMBER("bits", "N", 2048, 8192,
               "the size of a new pair (default: 3072, or as the rules ask)"),
    KEYBOUNDS_OPT_FOLDER,
    OPT_END,
};

/* ---- the wrapping key ---- */

static int make_pair(struct cli *cli, struct quadhsm_token *token, const char *label,
                     struct quadhsm_object **ret_public)
{
    unsigned bits = options_number(&cli->options, "bits", 0) / 8u * 8u;
    const struct keyplan_id id = keyplan_random_id();
    struct attrlist both = {.count = 0};
    OBJECT_SCOPED struct quadhsm_object *made = NULL;
    struct progress *progress = progress_begin(&cli->output, false, "making a wrapping key pair");
    int err;

    attrlist_add_text(&both, CKA_LABEL, label);
    attrlist_add(&both, CKA_ID, id.bytes, id.size);
    attrlist_add_flag(&both, CKA_TOKEN, true);
    keybounds_add(cli, CKO_PRIVATE_KEY, &both);
    err = transfer_generate(token, bits, &both, ret_public, &made);
    progress_end(progress);
    if (err == QUADHSM_EKEYSIZE) {
        return output_fail(&cli->output, QH_EKEYSIZE,
                           "the partition's rules do not allow this size; give a larger --bits, "
                           "or leave it out to get a size that they allow",
                           "making the wrapping key %s with %u bits", label, bits);
    }
    return err == QUADHSM_OK
               ? EXIT_DONE
               : cli_fail(cli, err, "making the wrapping key %s%s", label,
                          err == QUADHSM_EMECHANISM ? " with CKM_RSA_PKCS_KEY_PAIR_GEN" : "");
}

static int write_public(struct cli *cli, const struct quadhsm_object *object, const char *label,
                        bool made)
{
    const char *path = options_text(&cli->options, "out");
    unsigned bits = material_bits(attribute_bytes(object, CKA_MODULUS));
    struct key_public public = {.block = NULL};
    struct keyinfo info;
    enum qh_err err = key_import_rsa_public(attribute_bytes(object, CKA_MODULUS),
                                            attribute_bytes(object, CKA_PUBLIC_EXPONENT), &public);
    int status = err == QH_OK ? outfile_write_public(cli, public.spki)
                              : output_fail(&cli->output, err, NULL, "writing the public key");

    free(public.block);
    if (status != EXIT_DONE) {
        return status;
    }
    if (options_number(&cli->options, "bits", bits) / 8u != bits / 8u) {
        (void)fprintf(cli->output.err,
                      "quadhsm: warning: the pair has %u bits, because --bits applies only to a "
                      "new pair; name one with --label\n",
                      bits);
    }
    keyinfo_of(object, &info);
    return output_result(&cli->output,
                         json_pack("{s:o, s:s*, s:b, s:o}", "label", cli_json_text(label), "folder",
                                   info.folder[0] != '\0' ? info.folder : NULL, "made", (int)made,
                                   "public_key", cli_json_text(path)),
                         "wrapping key %s%s%s %s; its public half is in %s",
                         KEYINFO_WITH_FOLDER(info, label), made ? "is made" : "was there already",
                         path);
}

/* Find only the private half, because it also has all public components. */
static int use_pair(struct cli *cli, struct quadhsm_token *token, const char *label)
{
    OBJECT_SCOPED struct quadhsm_object *public = NULL;
    OBJECTS_SCOPED struct objects found = {0};
    struct attrlist query = {.count = 0};
    const char *folder = NULL;
    int status = keybounds_find_scope(cli, &folder);

    attrlist_add_number(&query, CKA_CLASS, CKO_PRIVATE_KEY);
    attrlist_add_text(&query, CKA_LABEL, label);
    keybounds_add_scope(folder, &query);
    if (status == EXIT_DONE) {
        status = keyfind_query(cli, token, &query, "the wrapping key", &found);
    }
    if (found.count == 0) {
        status = status == EXIT_DONE ? make_pair(cli, token, label, &public) : status;
        return status == EXIT_DONE ? write_public(cli, public, label, true) : status;
    }
    if (found.count > 1) {
        return output_fail(&cli->output, QH_EINVAL, "name another with --label",
                           "several private keys are called %s", label);
    }
    if (!quadhsm_object_flag(found.list[0], CKA_UNWRAP) ||
        attribute_bytes(found.list[0], CKA_MODULUS).size == 0) {
        return output_fail(&cli->output, QH_EKEYUSE,
                           "it is not an RSA key that may unwrap; name another with --label",
                           "key %s", label);
    }
    keyinfo_warn_exposed(&cli->output, found.list[0], "open all that is wrapped for it");
    return write_public(cli, found.list[0], label, false);
}

/* FOLDER/LABEL means the same as in --wrapping-key, unless a private key has all of it as its
 * label. The option --folder then borrows @folder. */
static int split_label(struct cli *cli, struct quadhsm_token *token, const char **label,
                       char folder[KEY_NAME_FOLDER_SIZE_MAX + 1])
{
    const struct attrlist *query =
        ATTRLIST(quadhsm_number(CKA_CLASS, CKO_PRIVATE_KEY), quadhsm_text(CKA_LABEL, *label));
    OBJECTS_SCOPED struct objects found = {0};
    struct keyref ref;
    int status;

    keyref_read(*label, &ref);
    if (ref.folder.size == 0 || cli_given(cli, "folder")) {
        return EXIT_DONE;
    }
    status = keyfind_query_visible(cli, token, query, *label, &found);
    /* The search also takes the label for FOLDER/LABEL. */
    if (status == EXIT_DONE &&
        (found.count == 0 || !text_equals(attribute_bytes(found.list[0], CKA_LABEL), *label))) {
        (void)snprintf(folder, KEY_NAME_FOLDER_SIZE_MAX + 1, "%.*s", (int)ref.folder.size, *label);
        options_supply(&cli->options, "folder", folder);
        *label += ref.folder.size + 1;
    }
    return status;
}

int keywrapped_run(struct cli *cli)
{
    const char *label =
        cli_given(cli, "label") ? options_text(&cli->options, "label") : DEFAULT_LABEL;
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    char folder[KEY_NAME_FOLDER_SIZE_MAX + 1];
    int status = keybounds_check(cli);

    if (status == EXIT_DONE) {
        status = outfile_check(cli);
    }
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_CO, &token);
    }
    if (status == EXIT_DONE) {
        status = split_label(cli, token, &label, folder);
    }
    if (status == EXIT_DONE) {
        status = keybounds_require(cli);
    }
    return status == EXIT_DONE ? use_pair(cli, token, label) : status;
}

/* ---- import ---- */

/* A post-quantum public key is the end of its SubjectPublicKeyInfo. */
static void add_public_value(const struct quadhsm_object *private, struct attrlist *template)
{
    const struct pq_set *set = parameter_set_of(private);
    struct bytes spki = attribute_bytes(private, CKA_PUBLIC_KEY_INFO);

    if (set != NULL && spki.size > set->public_size) {
        attrlist_add_number(template, CKA_PARAMETER_SET, set->number);
        attrlist_add(template, CKA_VALUE, spki.base + spki.size - set->public_size,
                     set->public_size);
    }
}

/* Create the public key from the private half, unless it exists. */
static int create_public(struct importer *importer, const struct quadhsm_object *private)
{
    static const uint64_t same[] = {CKA_KEY_TYPE,        CKA_LABEL,     CKA_ID,      CKA_MODULUS,
                                    CKA_PUBLIC_EXPONENT, CKA_EC_PARAMS, CKA_EC_POINT};
    struct attrlist template = {.count = 0};
    struct attrlist identity = {.count = 0};
    struct quadhsm_object *object = NULL;
    uint64_t key_type = attribute_number(private, CKA_KEY_TYPE, CK_UNAVAILABLE_INFORMATION);
    int status;

    attrlist_add_number(&template, CKA_CLASS, CKO_PUBLIC_KEY);
    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
        struct bytes value = attribute_bytes(private, same[i]);

        if (value.size > 0) {
            attrlist_add_bytes(&template, same[i], value);
        }
    }
    add_public_value(private, &template);
    keynames_add_name(importer->cli, &template);
    keyplan_add_protection(&template, CKO_PUBLIC_KEY, false);
    keyplan_add_uses(&template, CKO_PUBLIC_KEY, key_type,
                     options_flag(&importer->cli->options, "sign-only"));
    keybounds_add(importer->cli, CKO_PUBLIC_KEY, &template);
    attrlist_add_bytes(&identity, CKA_ID, attribute_bytes(private, CKA_ID));
    attrlist_add_bytes(&identity, CKA_PUBLIC_KEY_INFO,
                       attribute_bytes(private, CKA_PUBLIC_KEY_INFO));
    status = importer_look(importer, IMPORTER_BY_LABEL, &template, &identity, &object);
    if (object != NULL) {
        importer_add(importer, object, false);
        return EXIT_DONE;
    }
    return status == EXIT_DONE ? importer_create(importer, &template, "making the public key")
                               : status;
}

struct incoming {
    struct importer *importer;
    const struct wrap_type *type;
    struct unwrap unwrap;
    bool id_is_open;            /* the id is random, and should become that of the public key */
    struct quadhsm_object *key; /* the key in the partition, once it is found or made */
};

/* Refuse an --id that a key of the same class already has. */
static int check_free(const struct importer *importer, uint64_t object_class)
{
    const struct attrlist *query =
        ATTRLIST(quadhsm_number(CKA_CLASS, object_class),
                 quadhsm_bytes(CKA_ID, importer->id.bytes, importer->id.size));
    OBJECTS_SCOPED struct objects found = {0};
    int status = importer_query(importer, query, "keys with the same id", &found);

    if (found.count > 0) {
        return output_fail(&importer->cli->output, QH_EEXIST,
                           "a key of the partition has this id; give another --id, or destroy "
                           "that one",
                           "importing %s", importer->label);
    }
    return status;
}

static void fill_template(const struct incoming *incoming, struct attrlist *template)
{
    const struct wrap_type *type = incoming->type;

    importer_describe(incoming->importer, type->object_class, type->key_type, template);
    importer_add_uses(incoming->importer, type->object_class, type->key_type,
                      type->key_type == CKK_DES3, template);
}

/* Take the id that certificates of @key have. Returns false if it cannot be computed. */
static bool take_id(struct importer *importer, const struct quadhsm_object *key)
{
    if (key_id(attribute_bytes(key, CKA_PUBLIC_KEY_INFO), importer->id.bytes) != QH_OK) {
        return false;
    }
    importer->id.size = KEY_ID_SIZE;
    return true;
}

/* Unwrap the key as a session object, to learn its form, its id and whether the partition has it. A
 * key with the same label does not stand for a version of a name. */
static int look_inside(struct incoming *incoming)
{
    struct importer *importer = incoming->importer;
    uint64_t mark =
        incoming->type->object_class == CKO_SECRET_KEY ? CKA_CHECK_VALUE : CKA_PUBLIC_KEY_INFO;
    struct attrlist template = {.count = 0};
    struct attrlist identity = {.count = 0};
    OBJECT_SCOPED struct quadhsm_object *trial = NULL;
    int status;

    importer->trial = true;
    fill_template(incoming, &template);
    importer->trial = false;
    status = unwrap_trial(&incoming->unwrap, &template, &trial);
    if (status != EXIT_DONE) {
        return status;
    }
    if (trial == NULL || cli_given(importer->cli, "name") ||
        attribute_bytes(trial, mark).size == 0) {
        return check_free(importer, incoming->type->object_class);
    }
    attrlist_add_number(&identity, CKA_KEY_TYPE, incoming->type->key_type);
    attrlist_add_bytes(&identity, mark, attribute_bytes(trial, mark));
    status =
        importer_look(importer, cli_given(importer->cli, "id") ? IMPORTER_BY_ID : IMPORTER_BY_LABEL,
                      &template, &identity, &incoming->key);
    incoming->id_is_open = incoming->id_is_open && !take_id(importer, trial);
    return status;
}

/* Set the id of a key that was unwrapped without a look inside. */
static void mend_id(struct importer *importer, struct quadhsm_object **key)
{
    bool known = take_id(importer, *key);
    struct quadhsm_attribute change = quadhsm_bytes(CKA_ID, importer->id.bytes, importer->id.size);
    struct quadhsm_object *changed = NULL;

    if (known &&
        quadhsm_set_attributes(importer->token, *key, &change, 1, &changed) == QUADHSM_OK) {
        quadhsm_object_free(*key);
        *key = changed;
    } else {
        (void)fprintf(importer->cli->output.err,
                      "quadhsm: warning: the key keeps a random id; give it as "
                      "--id when you import the key's certificate\n");
        if (error_has_reason(DETAIL_REASON_RIGHT_MISSING)) {
            cli_notice(importer->cli, "%s", quadhsm_error_detail());
        }
    }
}

static int make_key(struct incoming *incoming)
{
    struct attrlist template = {.count = 0};
    int status;

    fill_template(incoming, &template);
    status = importer_warn_label(incoming->importer, &template);
    if (status != EXIT_DONE) {
        return status;
    }
    status = unwrap_store(&incoming->unwrap, &template, &incoming->key);
    if (status != EXIT_DONE) {
        return status;
    }
    if (incoming->id_is_open) {
        mend_id(incoming->importer, &incoming->key);
    }
    return EXIT_DONE;
}

static int import_key(struct incoming *incoming)
{
    int status = look_inside(incoming);
    bool is_new = incoming->key == NULL;

    if (status == EXIT_DONE && is_new) {
        status = make_key(incoming);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    keyinfo_warn_exposed(&incoming->importer->cli->output, incoming->unwrap.wrapping,
                         "open the file");
    importer_add(incoming->importer, incoming->key, is_new);
    if (incoming->type->object_class == CKO_PRIVATE_KEY) {
        status = create_public(incoming->importer, incoming->key);
    }
    importer_report(incoming->importer, status);
    return status;
}

/* If a pair and a secret key have the same label, the label means the pair. */
static const struct quadhsm_object *choose_wrapping(struct cli *cli, const struct keyfind *found,
                                                    const char *name)
{
    unsigned classes = KEYFIND_SECRET;

    for (size_t i = 0; i < found->count; i++) {
        if (attrlist_class_is(found->objects[i], CKO_PRIVATE_KEY)) {
            classes = KEYFIND_PRIVATE;
        }
    }
    return keyfind_only(cli, found, classes, name);
}

static int import_input(struct importer *importer, const struct wrap_input *input, const char *name)
{
    struct cli *cli = importer->cli;
    struct incoming incoming = {
        .importer = importer,
        .type = input->clues.type,
        .id_is_open = !cli_given(cli, "id") && input->clues.type->object_class == CKO_PRIVATE_KEY,
    };
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    const struct quadhsm_object *wrapping;
    int status = keyfind_open(cli, importer->token, name, &found);

    if (status != EXIT_DONE) {
        return status;
    }
    wrapping = choose_wrapping(cli, &found, name);
    if (wrapping == NULL) {
        return EXIT_FAILED;
    }
    status = unwrap_init(&incoming.unwrap, importer, wrapping, &input->clues);
    return status == EXIT_DONE ? import_key(&incoming) : status;
}

int keywrapped_import(struct cli *cli)
{
    const char *name = options_text(&cli->options, "wrapping-key");
    const char *hex = options_text(&cli->options, "id");
    SCOPED(importer_close)
    struct importer importer = {
        .cli = cli, .label = options_text(&cli->options, "label"), .id = keyplan_random_id()};
    SCOPED(wrap_input_close) struct wrap_input input = {0};
    int status;

    if (name == NULL) {
        return output_misuse(&cli->output,
                             "--wrapping-key LABEL is missing: name the key that unwraps it");
    }
    if (hex != NULL && !keyplan_read_id(hex, &importer.id)) {
        return output_misuse(&cli->output, KEYPLAN_ID_RULE);
    }
    status = wrap_input_read(cli, &input);
    if (status == EXIT_DONE) {
        status = importer_check_transport(&importer, input.clues.type->key_type);
    }
    if (status == EXIT_DONE) {
        status = keyderive_check(cli, input.clues.type->key_type);
    }
    if (status == EXIT_DONE) {
        status = importer_open(&importer);
    }
    return status == EXIT_DONE ? import_input(&importer, &input, name) : status;
}
