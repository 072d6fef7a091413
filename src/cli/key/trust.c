/* Stores, lists and finds trusted public keys, and withdraws the trust. See trust.h. */
#include "cli/key/trust.h"

#include <sodium.h>
#include <unistd.h>

#include "base/cryptoki.h"
#include "cli/keyfile/keyfile.h"
#include "cli/object/describe.h"
#include "cli/object/find.h"

#define FINGERPRINT_ROOM (2 * crypto_hash_sha256_BYTES + 1)

/* ---- a key's file and its objects ---- */

/* A file that needs a passphrase has a private key, which this command must not read. */
static enum qh_err refuse_passphrase(void *argument, struct secret **ret_passphrase,
                                     char ret_detail[KEYFILE_DETAIL_ROOM])
{
    (void)argument;
    (void)ret_passphrase;
    (void)snprintf(ret_detail, KEYFILE_DETAIL_ROOM,
                   "it is locked by a passphrase; give a file that has only the public key");
    return QH_EMALFORMED;
}

static int read_public(struct cli *cli, const char *path, struct keyfile *ret_file)
{
    SECRET_SCOPED struct secret *content = NULL;
    char detail[KEYFILE_DETAIL_ROOM] = "";
    enum qh_err err = keyfile_read(path, &content, detail);

    if (err == QH_OK) {
        err = keyfile_parse(content, refuse_passphrase, NULL, ret_file, detail);
    }
    if (err != QH_OK) {
        (void)output_fail(&cli->output, err, detail, "reading %s", path);
        return EXIT_FAILED;
    }
    if (ret_file->key_count != 1 || ret_file->keys[0].object_class != CKO_PUBLIC_KEY ||
        ret_file->keys[0].key_type != CKK_RSA) {
        return output_fail(
            &cli->output, QH_EKEYTYPE,
            "it has to be an RSA public key: `openssl pkey -in KEY -pubout` writes one",
            "reading %s", path);
    }
    return EXIT_DONE;
}

static void add_numbers(struct attrlist *list, struct bytes modulus, struct bytes exponent)
{
    attrlist_add_number(list, CKA_CLASS, CKO_PUBLIC_KEY);
    attrlist_add_number(list, CKA_KEY_TYPE, CKK_RSA);
    attrlist_add_bytes(list, CKA_MODULUS, modulus);
    attrlist_add_bytes(list, CKA_PUBLIC_EXPONENT, exponent);
}

static void add_file(struct attrlist *list, const struct keyfile *file)
{
    add_numbers(list, file->keys[0].public.modulus, file->keys[0].public.public_exponent);
}

/* Find all objects with the attributes of @like and this value of CKA_TRUSTED. */
static int find_keys(struct cli *cli, struct quadhsm_token *token, const struct attrlist *like,
                     bool trusted, struct objects *ret_found)
{
    struct attrlist query = {.count = 0};
    int err;

    attrlist_add_all(&query, like);
    attrlist_add_flag(&query, CKA_TRUSTED, trusted);
    err = quadhsm_find(token, query.list, query.count, 0, &ret_found->list, &ret_found->count);
    if (err == QUADHSM_OK) {
        err = (int)freshness_check(&cli->freshness);
    }
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "looking for trusted keys");
}

int keytrust_open_file(struct cli *cli, struct quadhsm_token *token, const char *path,
                       struct quadhsm_object **ret_wrapping)
{
    SCOPED(keyfile_close) struct keyfile file = {.key_count = 0};
    OBJECTS_SCOPED struct objects trusted = {0};
    struct attrlist template = {.count = 0};
    int status = read_public(cli, path, &file), err;

    if (status != EXIT_DONE) {
        return status;
    }
    add_file(&template, &file);
    attrlist_add_flag(&template, CKA_WRAP, true);
    status = find_keys(cli, token, &template, true, &trusted);
    if (status != EXIT_DONE) {
        return status;
    }
    if (trusted.count > 0) {
        *ret_wrapping = trusted.list[--trusted.count];
        return EXIT_DONE;
    }
    attrlist_add_flag(&template, CKA_TOKEN, false);
    err = quadhsm_create(token, template.list, template.count, ret_wrapping);
    return err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "taking the key of %s", path);
}

/* ---- listing ---- */

static const char *fingerprint_of(struct bytes spki, char ret_text[FINGERPRINT_ROOM])
{
    uint8_t hash[crypto_hash_sha256_BYTES];

    (void)crypto_hash_sha256(hash, spki.base, spki.size);
    cli_hex(hash, sizeof hash, ret_text, FINGERPRINT_ROOM);
    return ret_text;
}

static json_t *key_json(const struct quadhsm_object *key)
{
    char text[FINGERPRINT_ROOM];
    struct keyinfo info;

    keyinfo_of(key, &info);
    return json_pack("{s:s, s:s, s:s, s:s}", "label", info.label, "object", info.handle, "size",
                     info.size, "sha256",
                     fingerprint_of(attribute_bytes(key, CKA_PUBLIC_KEY_INFO), text));
}

int keytrust_run_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"label", "label", STYLE_BOLD, NULL}, {"object", "object", STYLE_PLAIN, NULL},
        {"size", "size", STYLE_PLAIN, NULL},  {"SHA-256", "sha256", STYLE_PLAIN, NULL},
        {NULL, NULL, STYLE_PLAIN, NULL},
    };
    const struct attrlist *rsa =
        ATTRLIST(quadhsm_number(CKA_CLASS, CKO_PUBLIC_KEY), quadhsm_number(CKA_KEY_TYPE, CKK_RSA));
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    OBJECTS_SCOPED struct objects keys = {0};
    int status = cli_open_logged_in(cli, QUADHSM_PO, &token);

    if (status == EXIT_DONE) {
        status = find_keys(cli, token, rsa, true, &keys);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (keys.count == 0 && !cli->output.json) {
        output_say(&cli->output, "none: `quadhsm key trust FILE` adds one");
    } else {
        output_rows(&cli->output, columns, CLI_JSON_LIST(keys.list, keys.count, key_json));
    }
    return EXIT_DONE;
}

/* ---- trusting ---- */

static int set_trust(struct quadhsm_token *token, const struct quadhsm_object *key, bool trusted,
                     struct quadhsm_object **ret_key)
{
    const struct quadhsm_attribute change = quadhsm_flag(CKA_TRUSTED, trusted);

    return quadhsm_set_attributes(token, key, &change, 1, ret_key);
}

static int say_trusted(const struct cli *cli, const struct quadhsm_object *key, bool is_new)
{
    char text[FINGERPRINT_ROOM];
    struct keyinfo info;

    keyinfo_of(key, &info);
    return output_result(&cli->output, key_json(key), "key %s %s trusted; its SHA-256 is %s",
                         info.label, is_new ? "is now" : "was already",
                         fingerprint_of(attribute_bytes(key, CKA_PUBLIC_KEY_INFO), text));
}

/* A session copy would outlast the withdrawal of the trust, so the object cannot be copied. */
static void describe_new(const struct keyfile *file, const char *label, struct attrlist *template)
{
    attrlist_add_text(template, CKA_LABEL, label);
    attrlist_add(template, CKA_ID, file->keys[0].id, KEY_ID_SIZE);
    attrlist_add_flag(template, CKA_TOKEN, true);
    attrlist_add_flag(template, CKA_PRIVATE, false);
    attrlist_add_flag(template, CKA_MODIFIABLE, true);
    attrlist_add_flag(template, CKA_COPYABLE, false);
    attrlist_add_flag(template, CKA_ENCRYPT, false);
    attrlist_add_flag(template, CKA_VERIFY, false);
}

/* An object that has lost the trust gets it back, so that its label stays unique. */
static int store(struct cli *cli, struct quadhsm_token *token, struct attrlist *template)
{
    OBJECTS_SCOPED struct objects former = {0};
    OBJECT_SCOPED struct quadhsm_object *key = NULL;
    int status = find_keys(cli, token, template, false, &former), err;

    if (status != EXIT_DONE) {
        return status;
    }
    attrlist_add_flag(template, CKA_TRUSTED, true);
    err = former.count > 0 ? set_trust(token, former.list[0], true, &key)
                           : quadhsm_create(token, template->list, template->count, &key);
    return err == QUADHSM_OK
               ? say_trusted(cli, key, true)
               : cli_fail(cli, err, "trusting the key of %s", options_argument(&cli->options, 0));
}

int keytrust_run_trust(struct cli *cli)
{
    const char *label = options_text(&cli->options, "label");
    SCOPED(keyfile_close) struct keyfile file = {.key_count = 0};
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    OBJECTS_SCOPED struct objects trusted = {0};
    struct attrlist template = {.count = 0};
    char text[FINGERPRINT_ROOM], usual[sizeof "trusted-12345678"];
    int status = read_public(cli, options_argument(&cli->options, 0), &file);

    if (status == EXIT_DONE) {
        status = cli_open_logged_in(cli, QUADHSM_PO, &token);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    add_file(&template, &file);
    attrlist_add_flag(&template, CKA_WRAP, true);
    status = find_keys(cli, token, &template, true, &trusted);
    if (status != EXIT_DONE) {
        return status;
    }
    if (trusted.count > 0) {
        return say_trusted(cli, trusted.list[0], false);
    }
    (void)snprintf(usual, sizeof usual, "trusted-%.8s",
                   fingerprint_of(file.keys[0].public.spki, text));
    describe_new(&file, label != NULL ? label : usual, &template);
    return store(cli, token, &template);
}

/* ---- withdrawing the trust ---- */

static int withdraw(struct cli *cli, struct quadhsm_token *token, const struct attrlist *numbers)
{
    const char *name = options_argument(&cli->options, 0);
    OBJECTS_SCOPED struct objects keys = {0};
    int status = find_keys(cli, token, numbers, true, &keys);

    if (status != EXIT_DONE) {
        return status;
    }
    if (keys.count == 0) {
        return cli_refuse(cli, QH_ENOTFOUND,
                          "it is not trusted; `quadhsm key trusted` lists the keys that are",
                          "key %s", name);
    }
    for (size_t i = 0; i < keys.count; i++) {
        OBJECT_SCOPED struct quadhsm_object *changed = NULL;
        int err = quadhsm_object_flag(keys.list[i], CKA_MODIFIABLE)
                      ? set_trust(token, keys.list[i], false, &changed)
                      : quadhsm_destroy(token, keys.list[i]->id);

        if (err != QUADHSM_OK) {
            return cli_fail(cli, err, "withdrawing the trust in key %s", name);
        }
    }
    return output_result(
        &cli->output,
        json_pack("{s:o}", "distrusted", CLI_JSON_LIST(keys.list, keys.count, key_json)),
        "key %s is no longer trusted; its private half still opens earlier exports", name);
}

static int distrust_file(struct cli *cli, struct quadhsm_token *token, const char *path)
{
    SCOPED(keyfile_close) struct keyfile file = {.key_count = 0};
    struct attrlist numbers = {.count = 0};
    int status = read_public(cli, path, &file);

    if (status != EXIT_DONE) {
        return status;
    }
    add_file(&numbers, &file);
    return withdraw(cli, token, &numbers);
}

static int distrust_stored(struct cli *cli, struct quadhsm_token *token, const char *name)
{
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    struct attrlist numbers = {.count = 0};
    const struct quadhsm_object *key;
    int status = keyfind_open(cli, token, name, &found);

    if (status != EXIT_DONE) {
        return status;
    }
    key = keyfind_only(cli, &found, KEYFIND_PUBLIC, name);
    if (key == NULL) {
        return EXIT_FAILED;
    }
    add_numbers(&numbers, attribute_bytes(key, CKA_MODULUS),
                attribute_bytes(key, CKA_PUBLIC_EXPONENT));
    return withdraw(cli, token, &numbers);
}

int keytrust_run_distrust(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    int status = cli_open_logged_in(cli, QUADHSM_PO, &token);

    if (status != EXIT_DONE) {
        return status;
    }
    return access(name, F_OK) == 0 ? distrust_file(cli, token, name)
                                   : distrust_stored(cli, token, name);
}
