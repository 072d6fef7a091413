/* `quadhsm key import`: a key from a file of this machine, wrapped here for the cluster. */
#include "cli/key/commands.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/cryptoki.h"
#include "cli/key/names.h"
#include "cli/key/present.h"
#include "cli/key/report.h"
#include "cli/key/wrapped.h"
#include "cli/keyfile/keyfile.h"
#include "cli/object/find.h"
#include "cli/object/template.h"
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
    OPT_TEXT("wrapped", "FILE", "instead of FILE: a key that was wrapped elsewhere (RSA-AES)"),
    OPT_TEXT("wrapping-key", "LABEL",
             "with --wrapped: the key that unwraps it; see `key wrapping-key`"),
    OPT_TEXT("type", "TYPE",
             "with --wrapped: rsa, ec, ed25519, ed448, x25519, x448, ml-dsa, ml-kem, slh-dsa,\n"
             "                              aes or generic"),
    OPT_TEXT("oaep-hash", "sha1|sha256|sha384|sha512",
             "with --wrapped: the hash of OAEP (default: sha256)"),
    OPT_FLAG("extractable", "allow the key to leave the cluster wrapped"),
    OPT_FLAG("sign-only", "do not allow an RSA key to decrypt"),
    OPT_END,
};

struct import {
    struct cli *cli;
    struct quadhsm_token *token;
    struct keyfile file;
    const struct keyfile_key *key; /* the key being imported, or NULL */
    const char *name;              /* the value of --label */
    char label[KEYFILE_NAME_ROOM]; /* of this key and its certificate */
    uint8_t id[KEYPLAN_ID_SIZE_MAX];
    size_t id_size;
    struct keyreport report;
    struct transfer *transfer; /* made for the first key that needs it */
    bool trial; /* keys become session objects, to learn whether the partition accepts them */
    bool key_is_there, public_is_there;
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

static int read_kind(struct cli *cli, CK_KEY_TYPE *ret_type)
{
    static const struct {
        const char *name;
        CK_KEY_TYPE key_type;
    } kinds[] = {{"aes", CKK_AES}, {"generic", CKK_GENERIC_SECRET}, {"des3", CKK_DES3}};
    const char *kind = options_text(&cli->options, "secret");

    if (kind == NULL) {
        *ret_type = CK_UNAVAILABLE_INFORMATION;
        return EXIT_DONE;
    }
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (strcmp(kind, kinds[i].name) == 0) {
            *ret_type = kinds[i].key_type;
            return EXIT_DONE;
        }
    }
    return output_misuse(&cli->output, "--secret is aes, generic or des3");
}

static int read_format(struct cli *cli, enum keyfile_format *ret_format)
{
    static const char *const names[] = {[KEYFILE_FORMAT_RAW] = "raw",
                                        [KEYFILE_FORMAT_HEX] = "hex",
                                        [KEYFILE_FORMAT_BASE64] = "base64"};
    const char *name = options_text(&cli->options, "format");

    if (name == NULL) {
        return EXIT_DONE;
    }
    for (size_t i = KEYFILE_FORMAT_RAW; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcasecmp(name, names[i]) == 0) {
            *ret_format = (enum keyfile_format)i;
            return EXIT_DONE;
        }
    }
    return output_misuse(&cli->output, "--format is raw, hex or base64");
}

static int read_file(struct import *import)
{
    struct cli *cli = import->cli;
    const char *path = options_argument(&cli->options, 0);
    SECRET_SCOPED struct secret *content = NULL;
    char detail[KEYFILE_DETAIL_ROOM] = "";
    CK_KEY_TYPE kind = CK_UNAVAILABLE_INFORMATION;
    enum keyfile_format format = KEYFILE_FORMAT_NONE;
    enum qh_err err;
    int status = read_kind(cli, &kind);

    if (status == EXIT_DONE) {
        status = read_format(cli, &format);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = keyfile_read(path, &content, detail);
    if (err == QH_OK && kind != CK_UNAVAILABLE_INFORMATION) {
        err = keyfile_secret(content, kind, format, &import->file, detail);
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
    const char *own = import->key != NULL ? import->key->name : "";

    if (number == 0) {
        (void)snprintf(import->label, sizeof(import->label), "%s", import->name);
    } else if (own[0] != '\0' && strcmp(own, import->file.keys[0].name) != 0) {
        (void)snprintf(import->label, sizeof(import->label), "%s", own);
    } else {
        (void)snprintf(import->label, sizeof(import->label), "%s-%u", import->name, number + 1);
    }
}

/* Use --id, or else the id that every tool computes from the public key, so that certificates match
 * their key. */
static int choose_id(struct import *import)
{
    const char *hex = options_text(&import->cli->options, "id");
    const char *problem = NULL;

    if (hex != NULL && import->file.key_count > 1) {
        return output_misuse(&import->cli->output,
                             "--id is for one key, and the file has %u: leave it out",
                             import->file.key_count);
    }
    if (hex != NULL) {
        return keyplan_id(hex, import->id, &import->id_size, &problem) == QH_OK
                   ? EXIT_DONE
                   : output_misuse(&import->cli->output, "%s", problem);
    }
    if (import->key != NULL && import->key->object_class == CKO_SECRET_KEY) {
        keyplan_random_id(import->id, &import->id_size);
    } else if (import->key != NULL) {
        memcpy(import->id, import->key->id, KEY_ID_SIZE);
        import->id_size = KEY_ID_SIZE;
    }
    return EXIT_DONE;
}

/* ---- templates and results ---- */

static bool is_weak(const struct keyfile_key *key)
{
    return key->key_type == CKK_DES3 ||
           (key->key_type == CKK_RSA && material_bits(key->public.modulus) < KEY_RSA_BITS_MIN);
}

static void begin_template(const struct import *import, uint64_t object_class,
                           struct attrlist *template)
{
    attrlist_add_number(template, CKA_CLASS, object_class);
    attrlist_add_number(template, CKA_KEY_TYPE, import->key->key_type);
    attrlist_add_text(template, CKA_LABEL, import->label);
    attrlist_add(template, CKA_ID, import->id, import->id_size);
    keyplan_add_protection(template, object_class,
                           options_flag(&import->cli->options, "extractable"));
    keynames_add_name(import->cli, template);
    if (import->trial) {
        attrlist_replace(template, CKA_TOKEN, "\0", 1);
    }
    if (is_weak(import->key)) {
        keyplan_add_opening_uses(template, object_class);
    } else {
        keyplan_add_uses(template, object_class, import->key->key_type,
                         options_flag(&import->cli->options, "sign-only"));
    }
    for (unsigned i = 0; i < import->file.certificate_count; i++) {
        if (import->file.certificates[i].key < import->file.key_count &&
            &import->file.keys[import->file.certificates[i].key] == import->key) {
            attrlist_add_bytes(template, CKA_SUBJECT, import->file.certificates[i].subject);
            break;
        }
    }
}

/* Takes over @object. */
static void record(struct import *import, struct quadhsm_object *object, bool made)
{
    if (import->trial) {
        quadhsm_object_free(object);
    } else {
        keyreport_add(&import->report, object, made);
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
        struct bytes material = {secret_view(key->material), secret_size(key->material)};

        err = mech_check_value(key->key_type, material, check_value);
        attrlist_add_number(list, CKA_VALUE_LEN, material.size);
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
static int look_for(struct import *import, uint64_t object_class, const struct attrlist *identity,
                    bool *ret_there)
{
    struct cli *cli = import->cli;
    struct attrlist template = {.count = 0};
    struct quadhsm_object *object = NULL;
    int status;

    begin_template(import, object_class, &template);
    status = options_text(&cli->options, "name") != NULL
                 ? keypresent_by_version(cli, import->token, &template, identity, &object)
             : object_class == CKO_SECRET_KEY && options_text(&cli->options, "id") == NULL
                 ? keypresent_by_label(cli, import->token, &template, identity, &object)
                 : keypresent_by_id(cli, import->token, &template, identity, &object);
    *ret_there = object != NULL;
    if (object != NULL) {
        record(import, object, false);
    } else if (status == EXIT_DONE && !import->trial && object_class == import->key->object_class) {
        status = keypresent_warn_label(cli, import->token, &template);
    }
    return status;
}

static int look_for_keys(struct import *import)
{
    struct attrlist identity = {.count = 0};
    uint8_t check_value[3];
    uint64_t object_class = import->key->object_class;
    int status = EXIT_DONE;

    import->key_is_there = import->public_is_there = false;
    if (identify(import->key, check_value, &identity) != QH_OK) {
        return output_fail(&import->cli->output, QH_ENOMEM, NULL, "importing %s", import->label);
    }
    if (object_class != CKO_PUBLIC_KEY) {
        status = look_for(import, object_class, &identity, &import->key_is_there);
    }
    if (status == EXIT_DONE && object_class != CKO_SECRET_KEY) {
        status = look_for(import, CKO_PUBLIC_KEY, &identity, &import->public_is_there);
    }
    return status;
}

/* ---- making ---- */

static int import_key(struct import *import)
{
    struct attrlist template = {.count = 0};
    struct quadhsm_object *object = NULL;
    int status = EXIT_DONE;
    int err;

    if (import->key->material == NULL || import->key_is_there) {
        return EXIT_DONE;
    }
    begin_template(import, import->key->object_class, &template);
    if (import->transfer == NULL) {
        status = transfer_begin(import->cli, import->token, &import->transfer);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = transfer_key(import->transfer, import->key->material, &template, &object);
    if (err != QUADHSM_OK) {
        return cli_fail(import->cli, err, "importing %s%s", import->label,
                        err == QUADHSM_EMECHANISM ? " with CKM_RSA_AES_KEY_WRAP" : "");
    }
    record(import, object, true);
    return EXIT_DONE;
}

static int create(struct import *import, const struct attrlist *template, const char *what)
{
    struct quadhsm_object *object = NULL;
    int err = quadhsm_create(import->token, template->list, template->count, &object);

    if (err != QUADHSM_OK) {
        return cli_fail(import->cli, err, "importing the %s of %s", what, import->label);
    }
    record(import, object, true);
    return EXIT_DONE;
}

static int import_public(struct import *import)
{
    const struct key_public *public = &import->key->public;
    struct attrlist template = {.count = 0};

    if (import->key->object_class == CKO_SECRET_KEY || import->public_is_there) {
        return EXIT_DONE;
    }
    begin_template(import, CKO_PUBLIC_KEY, &template);
    keyplan_add_public(&template, import->key->key_type, public);
    return create(import, &template, "public key");
}

/* A key's own certificate, or the only certificate of a file, gets the label and the id. The
 * certificates of issuers are labelled with their own names. */
static int import_certificate(struct import *import, const struct keyfile_certificate *certificate)
{
    bool of_key = certificate->key != KEYFILE_NO_KEY;
    bool own = of_key || import->file.certificate_count == 1;
    bool id_given = options_text(&import->cli->options, "id") != NULL;
    const char *label = own || certificate->name[0] == '\0' ? import->label : certificate->name;
    struct attrlist template = {.count = 0};
    struct attrlist query = {.count = 0};
    struct keyfind found;
    int status;

    attrlist_add_number(&query, CKA_CLASS, CKO_CERTIFICATE);
    attrlist_add_bytes(&query, CKA_VALUE, certificate->value);
    status = keyfind_query(import->cli, import->token, &query, "certificates", &found);
    if (status != EXIT_DONE || found.count > 0) {
        if (status == EXIT_DONE) {
            record(import, found.objects[--found.count], false);
        }
        keyfind_close(&found);
        return status;
    }
    attrlist_add_number(&template, CKA_CLASS, CKO_CERTIFICATE);
    attrlist_add_number(&template, CKA_CERTIFICATE_TYPE, CKC_X_509);
    attrlist_add_text(&template, CKA_LABEL, label);
    if (own && id_given) {
        attrlist_add(&template, CKA_ID, import->id, import->id_size);
    } else {
        attrlist_add(&template, CKA_ID, certificate->id, sizeof(certificate->id));
    }
    attrlist_add_flag(&template, CKA_TOKEN, true);
    attrlist_add_flag(&template, CKA_PRIVATE, false);
    attrlist_add_bytes(&template, CKA_SUBJECT, certificate->subject);
    attrlist_add_bytes(&template, CKA_ISSUER, certificate->issuer);
    attrlist_add_bytes(&template, CKA_SERIAL_NUMBER, certificate->serial);
    attrlist_add_bytes(&template, CKA_VALUE, certificate->value);
    return create(import, &template, "certificate");
}

/* Import a key, its public half and its certificates. */
static int import_one(struct import *import, unsigned number)
{
    int status;

    import->key = &import->file.keys[number];
    choose_label(import, number);
    if (import->key->object_class == CKO_PRIVATE_KEY && is_weak(import->key) &&
        options_flag(&import->cli->options, "sign-only")) {
        return output_misuse(&import->cli->output,
                             "%s is too weak to sign: RSA keys have 2048 to 8192 bits; leave "
                             "--sign-only out to import it for decrypting existing data",
                             import->label);
    }
    status = choose_id(import);
    if (status == EXIT_DONE) {
        status = look_for_keys(import);
    }
    if (status == EXIT_DONE) {
        status = import_key(import);
    }
    if (status == EXIT_DONE) {
        status = import_public(import);
    }
    for (unsigned i = 0; i < import->file.certificate_count && status == EXIT_DONE; i++) {
        if (import->file.certificates[i].key == number && !import->trial) {
            status = import_certificate(import, &import->file.certificates[i]);
        }
    }
    return status;
}

static int import_keys(struct import *import, bool trial)
{
    int status = EXIT_DONE;

    import->trial = trial;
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

/* Report the parts of the file that were not imported. */
static void say_left(const struct import *import)
{
    const struct keyfile *file = &import->file;

    for (unsigned i = 0; i < file->left_count && i < KEYFILE_LEFT_MAX; i++) {
        output_say(&import->cli->output, "not imported: the file also has %s", file->left[i]);
    }
}

static int import_file(struct cli *cli)
{
    struct import import = {.cli = cli, .name = options_text(&cli->options, "label")};
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status = read_file(&import);

    if (status != EXIT_DONE) {
        return status;
    }
    import.key = import.file.key_count > 0 ? &import.file.keys[0] : NULL;
    status = options_text(&cli->options, "name") != NULL && import.file.key_count != 1
                 ? output_misuse(&cli->output, "--name is for a file with one key")
                 : choose_id(&import);
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_CO, &token);
        import.token = token;
    }
    if (status == EXIT_DONE) {
        status = keypresent_catch_up(cli, import.token);
    }
    if (status == EXIT_DONE) {
        status = import_all(&import);
        transfer_end(import.transfer);
        keyreport_end(&import.report, cli, import.token, status);
        say_left(&import);
    }
    keyfile_close(&import.file);
    return status;
}

int keyimport_run(struct cli *cli)
{
    const struct options *options = &cli->options;
    bool wrapped = options_text(options, "wrapped") != NULL;
    int status = keynames_choose_label(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    if (wrapped == (options_argument(options, 0) != NULL)) {
        return output_misuse(&cli->output, "name one file with a key, or give --wrapped FILE");
    }
    if (!wrapped &&
        (options_text(options, "wrapping-key") != NULL || options_text(options, "type") != NULL ||
         options_text(options, "oaep-hash") != NULL)) {
        return output_misuse(&cli->output,
                             "--wrapping-key, --type and --oaep-hash apply only to --wrapped");
    }
    if (wrapped && (options_text(options, "secret") != NULL ||
                    options_text(options, "passphrase-file") != NULL)) {
        return output_misuse(&cli->output,
                             "a wrapped key has no passphrase, and --type says what it is: leave "
                             "--secret and --passphrase-file out");
    }
    if (options_text(options, "format") != NULL && options_text(options, "secret") == NULL) {
        return output_misuse(&cli->output, "--format applies only to --secret, because the command "
                                           "detects the format of other files");
    }
    return wrapped ? keywrapped_import(cli) : import_file(cli);
}
