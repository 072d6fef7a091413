/* `quadhsm key import`: a key from a file of this machine, wrapped here for the cluster. */
#include "cli/key/commands.h"

#include <string.h>
#include <strings.h>

#include "cli/key/bounds.h"
#include "cli/key/derive.h"
#include "cli/key/importer.h"
#include "cli/key/names.h"
#include "cli/key/wrap_form.h"
#include "cli/object/describe.h"
#include "cli/object/transfer.h"
#include "cli/term/password.h"
#include "crypto/key/material.h"
#include "crypto/key/pq_set.h"
#include "crypto/mech/mech.h"

const struct option_spec keyimport_options[] = {
    OPT_TEXT("label", "L", "the label by which applications find the key (default: the name)"),
    OPT_TEXT("name", "NAME", "a unique name, under which the key gets versions"),
    OPT_NUMBER("version", "N", 1, KEY_VERSIONS_MAX,
               "with --name: the version of a new or old name"),
    OPT_TEXT("id", "HEX", "CKA_ID (default: SHA-1 of the public key; random for a secret)"),
    OPT_TEXT("passphrase-file", "FILE", "the passphrase of the file (-: standard input)"),
    OPT_TEXT("secret", "aes|generic|des3", "the file is a secret key of this type"),
    OPT_TEXT("format", "raw|hex|base64", "with --secret: how the file is encoded"),
    OPT_TEXT("wrapped", "FILE", "instead of FILE: a key that was wrapped elsewhere"),
    OPT_TEXT("wrapping-key", "KEY", "with --wrapped: the RSA or AES key that unwraps it"),
    OPT_TEXT("type", "TYPE",
             "with --wrapped: rsa, ec, ed25519, ed448, x25519, x448, ml-dsa, ml-kem, slh-dsa,\n"
             "                              aes, generic or des3; a secret key may have its bits: "
             "aes:192"),
    OPT_TEXT("check-value", "HEX", "with --wrapped: refuse a secret key with another check value"),
    OPT_TEXT("form", "FORM", "with --wrapped: how it was wrapped (default: detected)"),
    OPT_TEXT("oaep-hash", WRAP_FORM_HASHES, "with --wrapped: the hash of OAEP (default: detected)"),
    OPT_TEXT("mgf-hash", WRAP_FORM_HASHES, "with --wrapped: the hash of MGF1 (default: detected)"),
    OPT_NUMBER("aes-bits", "N", 128, 256,
               "with --wrapped: the size of the AES key in rsa-aes (default: detected)"),
    OPT_TEXT("iv", "HEX", "with --wrapped: the IV, if the file does not have it"),
    OPT_TEXT("aad", "HEX", "with --wrapped: the additional data of GCM"),
    OPT_NUMBER("tag-bits", "N", 64, 128, "with --wrapped: the size of GCM's tag (default: 128)"),
    KEYBOUNDS_OPT_PURPOSE,
    KEYBOUNDS_OPT_FOLDER,
    OPT_FLAG("transport", "make an AES key that only wraps and unwraps other keys"),
    OPT_FLAG("extractable", "allow the key to leave the cluster wrapped"),
    OPT_FLAG("sign-only", "do not allow an RSA key to decrypt"),
    KEYDERIVE_OPT,
    OPT_END,
};

struct import {
    struct importer importer;
    struct keyfile file;
    const struct keyfile_key *key; /* the key being imported, or NULL */
    char label[KEYFILE_NAME_ROOM]; /* of this key and its certificate */
    struct transfer transfer;      /* made for the first key that needs it */
};

/* ---- the file ---- */

static enum qh_err ask_passphrase(void *argument, struct secret **ret_passphrase,
                                  char ret_detail[KEYFILE_DETAIL_ROOM])
{
    const struct cli *cli = argument;
    struct password_ask ask = {
        .file = options_text(&cli->options, "passphrase-file"),
        .option = "passphrase-file",
        .prompt = "passphrase of the file",
        .size_min = 1,
        .with_name = true,
    };

    return password_get(&ask, ret_passphrase, ret_detail);
}

/* Returns 1 to 3 for an option's value among @names, 0 without the option, or else 4. */
static unsigned read_choice(const struct cli *cli, const char *option, const char *const names[3])
{
    const char *value = options_text(&cli->options, option);

    for (unsigned i = 0; i < 3 && value != NULL; i++) {
        if (strcasecmp(value, names[i]) == 0) {
            return i + 1;
        }
    }
    return value == NULL ? 0 : 4;
}

static int read_file(struct import *import)
{
    static const CK_KEY_TYPE types[] = {CKK_AES, CKK_GENERIC_SECRET, CKK_DES3};
    struct cli *cli = import->importer.cli;
    const char *path = options_argument(&cli->options, 0);
    SECRET_SCOPED struct secret *content = NULL;
    char detail[KEYFILE_DETAIL_ROOM] = "";
    unsigned kind = read_choice(cli, "secret", (const char *const[]){"aes", "generic", "des3"});
    unsigned format = read_choice(cli, "format", (const char *const[]){"raw", "hex", "base64"});
    enum qh_err err;

    if (kind > 3 || format > 3) {
        return output_misuse(&cli->output, kind > 3 ? "--secret is aes, generic or des3"
                                                    : "--format is raw, hex or base64");
    }
    err = keyfile_read(path, &content, detail);
    if (err == QH_OK && kind > 0) {
        err = keyfile_secret(content, types[kind - 1], format, &import->file, detail);
    } else if (err == QH_OK) {
        err = keyfile_parse(content, ask_passphrase, cli, &import->file, detail);
    }
    if (err != QH_OK) {
        (void)output_fail(&cli->output, err, detail, "reading %s", path);
        return EXIT_FAILED;
    }
    if (import->file.warning != NULL) {
        (void)fprintf(cli->output.err, "quadhsm: warning: %s\n", import->file.warning);
    }
    return EXIT_DONE;
}

/* The first key gets --label. Each further key gets its name from the file, or a numbered label. */
static void choose_label(struct import *import, unsigned number)
{
    const char *first = options_text(&import->importer.cli->options, "label");
    const char *own = import->key != NULL ? import->key->name : "";

    if (number == 0) {
        (void)snprintf(import->label, sizeof(import->label), "%s", first);
    } else if (own[0] != '\0' && strcmp(own, import->file.keys[0].name) != 0) {
        (void)snprintf(import->label, sizeof(import->label), "%s", own);
    } else {
        (void)snprintf(import->label, sizeof(import->label), "%s-%u", first, number + 1);
    }
}

/* Use --id, or else the id that every tool computes from the public key, so that certificates match
 * their key. */
static int choose_id(struct import *import)
{
    struct cli *cli = import->importer.cli;
    struct keyplan_id *id = &import->importer.id;
    const char *hex = options_text(&cli->options, "id");

    if (hex != NULL && import->file.key_count > 1) {
        return output_misuse(&cli->output, "--id is for one key, and the file has %u: leave it out",
                             import->file.key_count);
    }
    if (hex != NULL) {
        return keyplan_read_id(hex, id) ? EXIT_DONE : output_misuse(&cli->output, KEYPLAN_ID_RULE);
    }
    if (import->key != NULL && import->key->object_class == CKO_SECRET_KEY) {
        *id = keyplan_random_id();
    } else if (import->key != NULL) {
        memcpy(id->bytes, import->key->id, KEY_ID_SIZE);
        id->size = KEY_ID_SIZE;
    }
    return EXIT_DONE;
}

/* ---- templates ---- */

static bool is_weak(const struct keyfile_key *key)
{
    return key->key_type == CKK_DES3 ||
           (key->key_type == CKK_RSA && material_bits(key->public.modulus) < KEY_RSA_BITS_MIN);
}

static void begin_template(const struct import *import, uint64_t object_class,
                           struct attrlist *template)
{
    importer_describe(&import->importer, object_class, import->key->key_type, template);
    importer_add_uses(&import->importer, object_class, import->key->key_type, is_weak(import->key),
                      template);
    for (unsigned i = 0; i < import->file.certificate_count; i++) {
        if (import->file.certificates[i].key < import->file.key_count &&
            &import->file.keys[import->file.certificates[i].key] == import->key) {
            attrlist_add_bytes(template, CKA_SUBJECT, import->file.certificates[i].subject);
            break;
        }
    }
}

/* ---- what is there already ---- */

/* List the attributes that distinguish this key from others. @check_value has room for 3 bytes. */
static QH_RESULT identify(const struct keyfile_key *key, uint8_t *check_value,
                          struct attrlist *list)
{
    enum qh_err err = QH_OK;

    attrlist_add_number(list, CKA_KEY_TYPE, key->key_type);
    if (key->object_class == CKO_SECRET_KEY) {
        err = mech_check_value(key->key_type, cli_span(key->material), check_value);
        attrlist_add_number(list, CKA_VALUE_LEN, secret_size(key->material));
        attrlist_add(list, CKA_CHECK_VALUE, check_value, 3);
    } else if (key->key_type == CKK_RSA) {
        attrlist_add_bytes(list, CKA_MODULUS, key->public.modulus);
    } else if (pq_set_is_type(key->key_type)) {
        attrlist_add_bytes(list, CKA_PUBLIC_KEY_INFO, key->public.spki);
    } else {
        attrlist_add_bytes(list, CKA_EC_POINT, key->public.ec_point);
    }
    return err;
}

/* Check whether the key exists already. Fails if a different key has its id. A secret key without
 * --id has a new id in each run, so its label counts instead. */
static int look_for(struct import *import, uint64_t object_class, bool *ret_there)
{
    struct importer *importer = &import->importer;
    struct cli *cli = importer->cli;
    enum importer_place place = cli_given(cli, "name") ? IMPORTER_BY_VERSION
                                : object_class == CKO_SECRET_KEY && !cli_given(cli, "id")
                                    ? IMPORTER_BY_LABEL
                                    : IMPORTER_BY_ID;
    struct attrlist template = {.count = 0};
    struct attrlist identity = {.count = 0};
    struct quadhsm_object *object = NULL;
    uint8_t check_value[3];
    int status;

    if (identify(import->key, check_value, &identity) != QH_OK) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "importing %s", import->label);
    }
    begin_template(import, object_class, &template);
    status = importer_look(importer, place, &template, &identity, &object);
    *ret_there = object != NULL;
    if (object != NULL) {
        importer_add(importer, object, false);
    } else if (status == EXIT_DONE && !importer->trial &&
               object_class == import->key->object_class) {
        status = importer_warn_label(importer, &template);
    }
    return status;
}

/* ---- making ---- */

static int import_key(struct import *import)
{
    struct importer *importer = &import->importer;
    struct attrlist template = {.count = 0};
    struct quadhsm_object *object = NULL;
    int status = import->transfer.key == NULL
                     ? transfer_begin(importer->cli, importer->token, &import->transfer)
                     : EXIT_DONE;
    int err;

    if (status != EXIT_DONE) {
        return status;
    }
    begin_template(import, import->key->object_class, &template);
    err = transfer_key(&import->transfer, import->key->material, &template, &object);
    if (err != QUADHSM_OK) {
        return cli_fail(importer->cli, err, "importing %s%s", import->label,
                        err == QUADHSM_EMECHANISM ? " with CKM_RSA_AES_KEY_WRAP" : "");
    }
    importer_add(importer, object, true);
    return EXIT_DONE;
}

static int import_public(struct import *import)
{
    struct attrlist template = {.count = 0};

    begin_template(import, CKO_PUBLIC_KEY, &template);
    keyplan_add_public(&template, import->key->key_type, &import->key->public);
    return importer_create(&import->importer, &template, "importing the public key");
}

/* Compare a certificate with the objects that have --id, or else the label. *own becomes true if
 * one of their ids leads to its key, and an empty @id then becomes that id. So a key of keytool,
 * which has no label, is found through its old certificate. That certificate may be an issuer's,
 * so it is not destroyed. */
static int look_around(struct import *import, const struct keyfile_certificate *certificate,
                       bool *own, struct keyplan_id *id)
{
    const struct importer *importer = &import->importer;
    const struct attrlist *query =
        cli_given(importer->cli, "id")
            ? ATTRLIST(quadhsm_bytes(CKA_ID, importer->id.bytes, importer->id.size))
            : ATTRLIST(quadhsm_text(CKA_LABEL, import->label));
    OBJECTS_SCOPED struct objects found = {0};
    int status = importer_settle_certificates(importer, certificate);
    bool fits = false, foreign = false;
    uint8_t hash[KEY_ID_SIZE];
    char other[2 * QUADHSM_OBJECT_ID_SIZE + 1];

    if (status == EXIT_DONE) {
        status = importer_query(importer, query, import->label, &found);
    }
    for (size_t i = 0; i < found.count && status == EXIT_DONE && !fits; i++) {
        struct bytes its = attribute_bytes(found.list[i], CKA_ID);
        OBJECTS_SCOPED struct objects keys = {0};

        status = importer_query(importer, ATTRLIST(quadhsm_bytes(CKA_ID, its.base, its.size)),
                                import->label, &keys);
        for (size_t k = 0; k < keys.count && !fits; k++) {
            fits = key_id(attribute_bytes(keys.list[k], CKA_PUBLIC_KEY_INFO), hash) == QH_OK &&
                   memcmp(hash, certificate->id, sizeof(hash)) == 0;
        }
        if (fits && id->size == 0 && its.size > 0 && its.size <= sizeof(id->bytes)) {
            id->size = its.size;
            memcpy(id->bytes, its.base, its.size);
        }
        foreign |= attrlist_class_is(found.list[i], CKO_PRIVATE_KEY);
    }
    *own |= fits;
    if (*own && foreign && !fits) {
        (void)fputs("quadhsm: warning: this certificate is not for the key with its label or id\n",
                    importer->cli->output.err);
        return status;
    }
    for (size_t i = 0; i < found.count && *own; i++) {
        if (attrlist_class_is(found.list[i], CKO_CERTIFICATE) &&
            bytes_compare(attribute_bytes(found.list[i], CKA_VALUE), certificate->value) != 0) {
            cli_hex(found.list[i]->id, QUADHSM_OBJECT_ID_SIZE, other, sizeof(other));
            (void)fprintf(importer->cli->output.err,
                          "quadhsm: warning: %s has another certificate, and applications may get "
                          "either; if it is outdated, run: quadhsm key destroy %s\n",
                          import->label, other);
        }
    }
    return status;
}

/* A user with a folder does not find a certificate outside it. */
static void warn_of_folder(const struct importer *importer,
                           const struct quadhsm_object *certificate)
{
    const struct bytes label = attribute_bytes(certificate, CKA_LABEL);
    const struct quadhsm_attribute wanted[] = {quadhsm_number(CKA_CLASS, CKO_PRIVATE_KEY),
                                               quadhsm_bytes(CKA_LABEL, label.base, label.size)};
    OBJECTS_SCOPED struct objects keys = {0};
    struct keyinfo key, own;

    keyinfo_of(certificate, &own);
    if (own.folder[0] != '\0' ||
        quadhsm_find(importer->token, wanted, 2, 2, &keys.list, &keys.count) != QUADHSM_OK ||
        keys.count != 1) {
        return;
    }
    keyinfo_of(keys.list[0], &key);
    if (key.folder[0] != '\0') {
        cli_notice(importer->cli,
                   "warning: the key with this label is in the folder %s, whose user does not "
                   "find the certificate: import it again with --folder %s",
                   key.folder, key.folder);
    }
}

/* A key's own certificate, or a file's only content, gets the label and the id. The certificates of
 * issuers are labelled with their own names. */
static int import_certificate(struct import *import, const struct keyfile_certificate *certificate)
{
    struct importer *importer = &import->importer;
    bool own = certificate->key != KEYFILE_NO_KEY ||
               import->file.certificate_count + import->file.key_count == 1;
    bool chosen = cli_given(importer->cli, "id") || certificate->key != KEYFILE_NO_KEY;
    struct keyplan_id id = chosen ? importer->id : (struct keyplan_id){.size = 0};
    int status = look_around(import, certificate, &own, &id);
    const char *label = own || certificate->name[0] == '\0' ? import->label : certificate->name;
    bool has_id = own && id.size > 0;
    OBJECTS_SCOPED struct objects found = {0};
    struct attrlist template = {.count = 0};

    attrlist_add_number(&template, CKA_CLASS, CKO_CERTIFICATE);
    attrlist_add_bytes(&template, CKA_VALUE, certificate->value);
    if (has_id) {
        attrlist_add(&template, CKA_ID, id.bytes, id.size);
    }
    if (status == EXIT_DONE) {
        status = importer_query(importer, &template, "certificates", &found);
    }
    attrlist_add_text(&template, CKA_LABEL, label);
    if (status == EXIT_DONE) {
        status = importer_query_moved(importer, &template, &found);
    }
    if (found.count > 0) {
        importer_add(importer, found.list[--found.count], false);
        return EXIT_DONE;
    }
    keybounds_add(importer->cli, CKO_CERTIFICATE, &template);
    attrlist_add_number(&template, CKA_CERTIFICATE_TYPE, CKC_X_509);
    if (!has_id) {
        attrlist_add(&template, CKA_ID, certificate->id, sizeof(certificate->id));
    }
    keyplan_add_protection(&template, CKO_CERTIFICATE, false);
    attrlist_add_bytes(&template, CKA_SUBJECT, certificate->subject);
    attrlist_add_bytes(&template, CKA_ISSUER, certificate->issuer);
    attrlist_add_bytes(&template, CKA_SERIAL_NUMBER, certificate->serial);
    if (status == EXIT_DONE) {
        status = own ? importer_create(importer, &template, "importing the certificate")
                     : importer_create_issuer(importer, &template);
    }
    if (status == EXIT_DONE) {
        warn_of_folder(importer, importer->objects[importer->count - 1]);
    }
    return status;
}

/* An older version of a name gets the label NAME:vN, and its certificates belong under that. */
static void take_label(struct import *import, const struct quadhsm_object *key)
{
    const struct bytes label = attribute_bytes(key, CKA_LABEL);

    if (attribute_bytes(key, CKA_QUADHSM_NAME).size > 0 && label.size > 0 &&
        label.size < sizeof import->label) {
        (void)snprintf(import->label, sizeof import->label, "%.*s", (int)label.size,
                       (const char *)label.base);
    }
}

/* Import a key, its public half and its certificates. */
static int import_one(struct import *import, unsigned number)
{
    uint64_t object_class = import->file.keys[number].object_class;
    bool has_hidden = true, has_public = true; /* also true for a half that the key lacks */
    unsigned before = import->importer.count;
    int status;

    import->key = &import->file.keys[number];
    choose_label(import, number);
    if (object_class == CKO_PRIVATE_KEY && is_weak(import->key) &&
        options_flag(&import->importer.cli->options, "sign-only")) {
        return output_misuse(&import->importer.cli->output,
                             "%s is too weak to sign: RSA keys have 2048 to 8192 bits; leave "
                             "--sign-only out to import it for decrypting existing data",
                             import->label);
    }
    status = keyderive_check(import->importer.cli, import->key->key_type);
    if (status == EXIT_DONE) {
        status = choose_id(import);
    }
    if (status == EXIT_DONE && object_class != CKO_PUBLIC_KEY) {
        status = look_for(import, object_class, &has_hidden);
    }
    if (status == EXIT_DONE && object_class != CKO_SECRET_KEY) {
        status = look_for(import, CKO_PUBLIC_KEY, &has_public);
    }
    if (status == EXIT_DONE && !has_hidden) {
        status = import_key(import);
    }
    if (status == EXIT_DONE && !has_public) {
        status = import_public(import);
    }
    if (status == EXIT_DONE && !import->importer.trial && import->importer.count > before &&
        cli_given(import->importer.cli, "name")) {
        take_label(import, import->importer.objects[before]);
    }
    for (unsigned i = 0; i < import->file.certificate_count && status == EXIT_DONE; i++) {
        if (import->file.certificates[i].key == number && !import->importer.trial) {
            status = import_certificate(import, &import->file.certificates[i]);
        }
    }
    return status;
}

static int import_keys(struct import *import, bool trial)
{
    int status = EXIT_DONE;

    import->importer.trial = trial;
    for (unsigned i = 0; i < import->file.key_count && status == EXIT_DONE; i++) {
        status = import_one(import, i);
    }
    return status;
}

/* Several keys get a trial first, because applications could see and use a key before it is taken
 * back. */
static int import_all(struct import *import)
{
    int status = import->file.key_count > 1 ? import_keys(import, true) : EXIT_DONE;

    if (status == EXIT_DONE) {
        status = import_keys(import, false);
    }
    import->key = NULL;
    choose_label(import, 0);
    if (status == EXIT_DONE) {
        status = choose_id(import);
    }
    for (unsigned i = 0; i < import->file.certificate_count && status == EXIT_DONE; i++) {
        if (import->file.certificates[i].key == KEYFILE_NO_KEY) {
            status = import_certificate(import, &import->file.certificates[i]);
        }
    }
    return status;
}

static int import_file(struct cli *cli)
{
    struct import import = {.importer = {.cli = cli, .label = import.label}};
    int status = read_file(&import);

    if (status != EXIT_DONE) {
        return status;
    }
    status = cli_given(cli, "name") && import.file.key_count != 1
                 ? output_misuse(&cli->output, "--name is for a file with one key")
                 : choose_id(&import);
    if (status == EXIT_DONE) {
        status = importer_check_transport(&import.importer, import.file.key_count == 1
                                                                ? import.file.keys[0].key_type
                                                                : CK_UNAVAILABLE_INFORMATION);
    }
    if (status == EXIT_DONE) {
        status = importer_open(&import.importer);
    }
    if (status == EXIT_DONE) {
        status = import_all(&import);
        transfer_end(&import.transfer);
        importer_report(&import.importer, status);
        for (unsigned i = 0; i < import.file.left_count && i < KEYFILE_LEFT_MAX; i++) {
            output_say(&cli->output, "not imported: the file also has %s", import.file.left[i]);
        }
    }
    importer_close(&import.importer);
    keyfile_close(&import.file);
    return status;
}

int keyimport_run(struct cli *cli)
{
    static const char *const of_wrapped[] = {"wrapping-key", "type",     "check-value", "form",
                                             "oaep-hash",    "mgf-hash", "aes-bits",    "iv",
                                             "aad",          "tag-bits"};
    bool wrapped = cli_given(cli, "wrapped");
    int status = keynames_choose_label(cli);

    if (status == EXIT_DONE) {
        status = keybounds_check(cli);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (wrapped == (options_argument(&cli->options, 0) != NULL)) {
        return output_misuse(&cli->output, "name one file with a key, or give --wrapped FILE");
    }
    for (size_t i = 0; !wrapped && i < sizeof(of_wrapped) / sizeof(of_wrapped[0]); i++) {
        if (cli_given(cli, of_wrapped[i])) {
            return output_misuse(&cli->output, "--%s applies only to --wrapped", of_wrapped[i]);
        }
    }
    if (wrapped && (cli_given(cli, "secret") || cli_given(cli, "passphrase-file"))) {
        return output_misuse(&cli->output,
                             "a wrapped key has no passphrase, and --type says what it is: leave "
                             "--secret and --passphrase-file out");
    }
    if (cli_given(cli, "format") && !cli_given(cli, "secret")) {
        return output_misuse(&cli->output, "--format applies only to --secret, because the command "
                                           "detects the format of other files");
    }
    return wrapped ? keywrapped_import(cli) : import_file(cli);
}
