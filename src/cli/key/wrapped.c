/* Makes a wrapping key in the partition, and imports keys that others have wrapped with its public
 * half. */
#include "cli/key/commands.h"

#include <strings.h>

#include "cli/core/outfile.h"
#include "cli/key/importer.h"
#include "cli/key/names.h"
#include "cli/object/describe.h"
#include "cli/object/transfer.h"
#include "cli/term/progress.h"
#include "client/api/parameter_set.h"
#include "crypto/key/material.h"

#define DEFAULT_LABEL "wrapping-key"

const struct option_spec keywrapped_options[] = {
    OPT_REQUIRED("out", "FILE", "a new file for the public key, as PEM"),
    OPT_TEXT("label", "L", "of the pair (default: " DEFAULT_LABEL ")"),
    OPT_NUMBER("bits", "N", 2048, 8192,
               "the size of a new pair (default: 3072, or as the rules ask)"),
    OPT_END,
};

int keywrapped_hash(struct cli *cli, uint64_t *ret_hash)
{
    static const struct {
        const char *name;
        uint64_t hash;
    } hashes[] = {{"sha256", CKM_SHA256},
                  {"sha1", CKM_SHA_1},
                  {"sha384", CKM_SHA384},
                  {"sha512", CKM_SHA512}};
    const char *name = options_text(&cli->options, "oaep-hash");

    for (size_t i = 0; i < sizeof(hashes) / sizeof(hashes[0]); i++) {
        if (name == NULL || strcasecmp(name, hashes[i].name) == 0) {
            *ret_hash = hashes[i].hash;
            return EXIT_DONE;
        }
    }
    return output_misuse(&cli->output, "--oaep-hash is sha1, sha256, sha384 or sha512");
}

/* ---- the wrapping key ---- */

static int make_pair(struct cli *cli, struct quadhsm_token *token, const char *label,
                     struct quadhsm_object **ret_public)
{
    unsigned bits = options_number(&cli->options, "bits", 0) / 8u * 8u;
    const struct keyplan_id id = keyplan_random_id();
    const struct attrlist *both =
        ATTRLIST(quadhsm_text(CKA_LABEL, label), quadhsm_bytes(CKA_ID, id.bytes, id.size),
                 quadhsm_flag(CKA_TOKEN, true));
    OBJECT_SCOPED struct quadhsm_object *made = NULL;
    struct progress *progress = progress_begin(&cli->output, false, "making a wrapping key pair");
    int err = transfer_generate(token, bits, both, ret_public, &made);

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
    return output_result(&cli->output,
                         json_pack("{s:o, s:b, s:o}", "label", cli_json_text(label), "made",
                                   (int)made, "public_key", cli_json_text(path)),
                         "wrapping key %s %s; its public half is in %s", label,
                         made ? "is made" : "was there already", path);
}

/* Find only the private half, because it also has all public components. */
static int use_pair(struct cli *cli, struct quadhsm_token *token, const char *label)
{
    OBJECT_SCOPED struct quadhsm_object *public = NULL;
    OBJECTS_SCOPED struct objects found = {0};
    int status = keyfind_query(
        cli, token,
        ATTRLIST(quadhsm_number(CKA_CLASS, CKO_PRIVATE_KEY), quadhsm_text(CKA_LABEL, label)),
        "the wrapping key", &found);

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

int keywrapped_run(struct cli *cli)
{
    const char *label =
        cli_given(cli, "label") ? options_text(&cli->options, "label") : DEFAULT_LABEL;
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status = outfile_check(cli);

    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_CO, &token);
    }
    return status == EXIT_DONE ? use_pair(cli, token, label) : status;
}

/* ---- import ---- */

static const struct wrapped_type {
    const char *name;
    CK_OBJECT_CLASS object_class;
    CK_KEY_TYPE key_type;
} types[] = {
    {"rsa", CKO_PRIVATE_KEY, CKK_RSA},
    {"ec", CKO_PRIVATE_KEY, CKK_EC},
    {"ed25519", CKO_PRIVATE_KEY, CKK_EC_EDWARDS},
    {"ed448", CKO_PRIVATE_KEY, CKK_EC_EDWARDS},
    {"x25519", CKO_PRIVATE_KEY, CKK_EC_MONTGOMERY},
    {"x448", CKO_PRIVATE_KEY, CKK_EC_MONTGOMERY},
    {"ml-dsa", CKO_PRIVATE_KEY, CKK_ML_DSA},
    {"ml-kem", CKO_PRIVATE_KEY, CKK_ML_KEM},
    {"slh-dsa", CKO_PRIVATE_KEY, CKK_SLH_DSA},
    {"aes", CKO_SECRET_KEY, CKK_AES},
    {"generic", CKO_SECRET_KEY, CKK_GENERIC_SECRET},
};

static const struct wrapped_type *read_type(struct cli *cli)
{
    const char *name = options_text(&cli->options, "type");

    for (size_t i = 0; name != NULL && i < sizeof(types) / sizeof(types[0]); i++) {
        if (strcasecmp(name, types[i].name) == 0) {
            return &types[i];
        }
    }
    (void)output_misuse(&cli->output, "--type says what is wrapped: rsa, ec, ed25519, ed448, "
                                      "x25519, x448, ml-dsa, ml-kem, slh-dsa, aes or generic");
    return NULL;
}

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
    struct bytes content;
    const struct wrapped_type *type;
    uint64_t hash;
    bool id_is_open; /* the id is random, and should become that of the public key */
    const struct quadhsm_object *wrapping;
    struct quadhsm_object *key; /* the key in the partition, once it is found or made */
};

/* Refuse an --id that a key of the same class already has. */
static int check_free(const struct importer *importer, uint64_t object_class)
{
    const struct attrlist *query =
        ATTRLIST(quadhsm_number(CKA_CLASS, object_class),
                 quadhsm_bytes(CKA_ID, importer->id.bytes, importer->id.size));
    OBJECTS_SCOPED struct objects found = {0};
    int status =
        keyfind_query(importer->cli, importer->token, query, "keys with the same id", &found);

    if (found.count > 0) {
        return output_fail(&importer->cli->output, QH_EEXIST,
                           "a key of the partition has this id; give another --id, or destroy "
                           "that one",
                           "importing %s", importer->label);
    }
    return status;
}

static int fail_unwrap(const struct importer *importer, int err)
{
    const char *hint =
        err == QUADHSM_EWRAPPED || err == QUADHSM_EWRAPPEDSIZE
            ? "it cannot be unwrapped: check that it was wrapped for this key, with RSA-OAEP, the "
              "hash of --oaep-hash and "
              "an AES key of 256 bits. A private key has to be PKCS#8 in DER inside, of the type "
              "that --type says: `openssl pkcs8 -topk8 -nocrypt -outform DER`. An RSA key must "
              "have exactly two primes"
        : err == QUADHSM_EKEYUSE
            ? "this key may not unwrap: `quadhsm key wrapping-key` makes a key that may unwrap"
            : quadhsm_error_detail();

    return output_fail(&importer->cli->output, (enum qh_err)err, hint, "importing %s",
                       importer->label);
}

static void fill_template(const struct incoming *incoming, struct attrlist *template)
{
    const struct wrapped_type *type = incoming->type;

    importer_describe(incoming->importer, type->object_class, type->key_type, template);
    keyplan_add_uses(template, type->object_class, type->key_type,
                     options_flag(&incoming->importer->cli->options, "sign-only"));
}

static int unwrap(const struct incoming *incoming, const struct attrlist *template,
                  struct quadhsm_object **ret_object)
{
    const struct quadhsm_mechanism mechanism = transfer_mechanism(incoming->hash);

    return quadhsm_unwrap(incoming->importer->token, incoming->wrapping, &mechanism,
                          incoming->content.base, incoming->content.size, template->list,
                          template->count, ret_object);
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

/* Unwrap the key as a session object, to learn its id and whether the partition has it. That is
 * left out if it would spend an approved use, or if CKA_UNWRAP_TEMPLATE forbids it. */
static int look_inside(struct incoming *incoming)
{
    struct importer *importer = incoming->importer;
    uint64_t mark =
        incoming->type->object_class == CKO_SECRET_KEY ? CKA_CHECK_VALUE : CKA_PUBLIC_KEY_INFO;
    struct attrlist template = {.count = 0};
    struct attrlist identity = {.count = 0};
    OBJECT_SCOPED struct quadhsm_object *trial = NULL;
    int status;

    fill_template(incoming, &template);
    attrlist_replace(&template, CKA_TOKEN, "\0", 1);
    if (!quadhsm_object_flag(incoming->wrapping, CKA_QUADHSM_APPROVAL)) {
        int err = unwrap(incoming, &template, &trial);

        if (err != QUADHSM_OK && err != QUADHSM_ETEMPLATE) {
            return fail_unwrap(importer, err);
        }
    }
    if (trial == NULL || attribute_bytes(trial, mark).size == 0) {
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
    }
}

static int make_key(struct incoming *incoming)
{
    struct attrlist template = {.count = 0};
    int status, err;

    fill_template(incoming, &template);
    status = importer_warn_label(incoming->importer, &template);
    if (status != EXIT_DONE) {
        return status;
    }
    err = unwrap(incoming, &template, &incoming->key);
    if (err != QUADHSM_OK) {
        return fail_unwrap(incoming->importer, err);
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
    keyinfo_warn_exposed(&incoming->importer->cli->output, incoming->wrapping, "open the file");
    importer_add(incoming->importer, incoming->key, is_new);
    if (incoming->type->object_class == CKO_PRIVATE_KEY) {
        status = create_public(incoming->importer, incoming->key);
    }
    importer_report(incoming->importer, status);
    return status;
}

int keywrapped_import(struct cli *cli)
{
    const char *path = options_text(&cli->options, "wrapped");
    const char *name = options_text(&cli->options, "wrapping-key");
    const char *hex = options_text(&cli->options, "id");
    SECRET_SCOPED struct secret *text = NULL;
    SECRET_SCOPED struct secret *content = NULL;
    char detail[KEYFILE_DETAIL_ROOM] = "";
    SCOPED(importer_close)
    struct importer importer = {
        .cli = cli, .label = options_text(&cli->options, "label"), .id = keyplan_random_id()};
    struct incoming incoming = {.importer = &importer, .type = read_type(cli)};
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    enum qh_err err;
    int status;

    if (incoming.type == NULL) {
        return EXIT_USAGE;
    }
    if (name == NULL) {
        return output_misuse(&cli->output,
                             "--wrapping-key LABEL is missing: name the key that unwraps it");
    }
    incoming.id_is_open = hex == NULL && incoming.type->object_class == CKO_PRIVATE_KEY;
    if (hex != NULL && !keyplan_read_id(hex, &importer.id)) {
        return output_misuse(&cli->output, KEYPLAN_ID_RULE);
    }
    status = keywrapped_hash(cli, &incoming.hash);
    if (status != EXIT_DONE) {
        return status;
    }
    err = keyfile_read(path, &text, detail);
    if (err == QH_OK) {
        err = keyfile_wrapped(text, &content);
    }
    if (err != QH_OK) {
        return output_fail(&cli->output, err, detail, "reading %s", path);
    }
    incoming.content = cli_span(content);
    status = importer_open(&importer);
    if (status == EXIT_DONE) {
        status = keyfind_open(cli, importer.token, name, &found);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    incoming.wrapping = keyfind_only(cli, &found, KEYFIND_PRIVATE, name);
    return incoming.wrapping != NULL ? import_key(&incoming) : EXIT_FAILED;
}
