/* Signs with a person's key from a file or a token. See signer.h. */
#include "cli/login/signer.h"

#include <openssl/evp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/foreign/module.h"
#include "cli/keyfile/keyfile.h"
#include "cli/login/signer_uri.h"
#include "cli/term/password.h"
#include "crypto/mech/mech.h"

#define FOUND_MAX 2u /* enough to detect an ambiguous match */
#define HASH_SIZE 32u

struct signer_token {
    struct source source;
    struct source_words words;
    struct secret *pin;
    CK_OBJECT_HANDLE key;
};

struct cli_signer {
    struct secret *private_key; /* PKCS#8 DER; NULL: it is in a token */
    struct secret *passphrase;  /* of the key's file; NULL: it has none */
    struct signer_token token;
    struct buffer public_key;
};

struct cli_signer_place cli_signer_given(const struct cli *cli)
{
    return (struct cli_signer_place){
        .key = options_text(&cli->options, "key"),
        .module = options_text(&cli->options, "module"),
        .pin_file = options_text(&cli->options, "key-pin-file"),
        .key_option = "key",
        .module_option = "module",
        .pin_option = "key-pin-file",
    };
}

static int copy_public(struct cli *cli, struct bytes from, struct buffer *ret_public_key)
{
    enum qh_err err = buffer_copy(from, ret_public_key);

    return err == QH_OK ? EXIT_DONE : output_fail(&cli->output, err, NULL, "reading the key");
}

/* Not every key type that the cluster stores is accepted for a person's signatures. */
static int check_public(struct cli *cli, const char *name, struct bytes public_key)
{
    CK_MECHANISM_TYPE mechanism;
    enum qh_err err = signer_mechanism(public_key, &mechanism);

    return err == QH_OK ? EXIT_DONE
                        : output_fail(&cli->output, err,
                                      "a user's key must be Ed25519, ECDSA on P-256, P-384 or "
                                      "P-521, or sound RSA of 2048 to 8192 bits; `openssl genpkey "
                                      "-algorithm ed25519 -aes256 -out FILE` makes a key",
                                      "using the key %s", name);
}

/* ---- files ---- */

struct asking {
    const struct cli_signer_place *place;
    struct secret **copy; /* gets a copy of the passphrase; may be NULL */
};

static enum qh_err ask_passphrase(void *argument, struct secret **ret_passphrase,
                                  char ret_detail[KEYFILE_DETAIL_ROOM])
{
    const struct asking *asking = argument;
    const struct cli_signer_place *place = asking->place;
    struct password_ask ask = {
        .file = place->pin_file,
        .option = place->pin_option,
        .prompt = "passphrase of the key",
        .size_min = 1,
        .with_name = true,
    };
    SECRET_SCOPED struct secret *passphrase = NULL;
    enum qh_err err = password_get(&ask, &passphrase, ret_detail);

    if (err == QH_OK) {
        err = secret_from(secret_view(passphrase), secret_size(passphrase), ret_passphrase);
    }
    if (err == QH_OK && asking->copy != NULL) {
        secret_free(*asking->copy);
        *asking->copy = passphrase;
        passphrase = NULL;
    }
    return err;
}

static int read_file(struct cli *cli, const struct cli_signer_place *place, struct secret **copy,
                     struct keyfile *ret_file)
{
    SECRET_SCOPED struct secret *content = NULL;
    struct asking argument = {place, copy};
    char detail[KEYFILE_DETAIL_ROOM] = "";
    enum qh_err err = keyfile_read(place->key, &content, detail);

    if (err == QH_OK) {
        err = keyfile_parse(content, ask_passphrase, &argument, ret_file, detail);
    }
    /* The parser names the option of `quadhsm key import`. */
    if (err == QH_EPIN && strcmp(detail, KEYFILE_WRONG_PASSPHRASE) == 0) {
        (void)snprintf(detail, sizeof detail,
                       "the passphrase is wrong, or the file is damaged; type the right one, or "
                       "give it with --%s",
                       place->pin_option);
    }
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&cli->output, err, detail, "reading %s", place->key);
}

static int open_file(struct cli *cli, const struct cli_signer_place *place,
                     struct cli_signer *signer)
{
    SCOPED(keyfile_close) struct keyfile file = {.key_count = 0};
    struct keyfile_key *found = NULL;
    unsigned count = 0;
    int status = read_file(cli, place, &signer->passphrase, &file);

    if (status != EXIT_DONE) {
        return status;
    }
    for (unsigned i = 0; i < file.key_count; i++) {
        if (file.keys[i].object_class == CKO_PRIVATE_KEY) {
            found = &file.keys[i];
            count++;
        }
    }
    if (count != 1) {
        return output_fail(&cli->output, QH_EINVAL,
                           count == 0 ? "it has no private key, which a signature needs"
                                      : "it has more than one private key: split the file",
                           "signing with %s", place->key);
    }
    signer->private_key = found->material;
    found->material = NULL;
    return copy_public(cli, found->public.spki, &signer->public_key);
}

/* ---- tokens ---- */

/* Return the number of matches, up to FOUND_MAX, and store the first in *ret_object. */
static CK_ULONG find(const struct source *source, CK_OBJECT_CLASS object_class, const char *label,
                     struct bytes id, CK_OBJECT_HANDLE *ret_object)
{
    CK_ATTRIBUTE template[3] = {{CKA_CLASS, &object_class, sizeof(object_class)}};
    CK_OBJECT_HANDLE found[FOUND_MAX] = {CK_INVALID_HANDLE};
    CK_ULONG count = 1;
    CK_RV rv;

    /* The standard has no const; nothing is changed. */
    if (label[0] != '\0') {
        template[count++] =
            (CK_ATTRIBUTE){CKA_LABEL, (void *)(uintptr_t)label, (CK_ULONG)strlen(label)};
    }
    if (id.size > 0) {
        template[count++] = (CK_ATTRIBUTE){CKA_ID, (void *)(uintptr_t)id.base, (CK_ULONG)id.size};
    }
    rv = source->module->C_FindObjectsInit(source->session, template, count);
    count = 0;
    if (rv == CKR_OK) {
        rv = source->module->C_FindObjects(source->session, found, FOUND_MAX, &count);
        (void)source->module->C_FindObjectsFinal(source->session);
    }
    if (rv != CKR_OK || count == 0) {
        return 0;
    }
    *ret_object = found[0];
    return count;
}

static int find_key(struct cli *cli, const struct source *source, const struct signer_uri *uri,
                    CK_OBJECT_CLASS object_class, CK_OBJECT_HANDLE *ret_key)
{
    const char *half = object_class == CKO_PRIVATE_KEY ? "private" : "public";
    CK_ULONG count =
        find(source, object_class, uri->object, (struct bytes){uri->id, uri->id_size}, ret_key);

    if (count == 1) {
        return EXIT_DONE;
    }
    return output_fail(&cli->output, count == 0 ? QH_ENOTFOUND : QH_EINVAL,
                       count == 0
                           ? "\n`pkcs11-tool --module MODULE --login --list-objects` lists the keys"
                           : "several keys match: name one with object=LABEL or id=%01",
                       "looking for %s %s key of the token %s", count == 0 ? "the" : "only one",
                       half, source->name);
}

/* Only an RSA private key has the public components. The point of an EC key is in the public key or
 * certificate with the same id. */
static QH_RESULT read_public(const struct source *source, CK_OBJECT_HANDLE key,
                             struct buffer *ret_public_key)
{
    SECRET_SCOPED struct secret *id = NULL;
    struct key_public public = {.block = NULL};
    CK_OBJECT_HANDLE other;
    enum qh_err err = source_public(source, key, &public);

    if (err == QH_ENOTFOUND && source_read(source, key, CKA_ID, &id) == QH_OK && id != NULL) {
        if (find(source, CKO_PUBLIC_KEY, "", cli_span(id), &other) > 0) {
            err = source_public(source, other, &public);
        } else if (find(source, CKO_CERTIFICATE, "", cli_span(id), &other) > 0) {
            /* Cards with certificates often have no other public object. */
            SECRET_SCOPED struct secret *value = NULL;
            bool found = source_read(source, other, CKA_VALUE, &value) == QH_OK && value != NULL &&
                         keyfile_certificate_key(cli_span(value), ret_public_key) == QH_OK;

            return found ? QH_OK : QH_ENOTFOUND;
        }
    }
    if (err == QH_OK) {
        err = buffer_copy(public.spki, ret_public_key);
    }
    free(public.block);
    return err;
}

static int log_in(struct cli *cli, const struct cli_signer_place *place,
                  const struct signer_uri *uri, struct signer_token *token)
{
    struct password_ask ask = {
        .file = place->pin_file != NULL    ? place->pin_file
                : uri->pin_file[0] != '\0' ? uri->pin_file
                                           : NULL,
        .option = place->pin_option,
        .prompt = "PIN of the key's token",
        .size_min = 1,
    };
    char detail[PASSWORD_DETAIL_ROOM];
    enum qh_err err = password_get(&ask, &token->pin, detail);

    return err == QH_OK ? source_login(cli, &token->source, token->pin)
                        : output_fail(&cli->output, err, detail, "reading the PIN of token %s",
                                      token->source.name);
}

static int open_token(struct cli *cli, const struct cli_signer_place *place,
                      const struct signer_uri *uri, struct signer_token *token)
{
    const char *module = uri->module[0] != '\0' ? uri->module : place->module;

    if (module == NULL) {
        return output_misuse(&cli->output,
                             "--%s: name the token's library, with --%s or ?module-path=",
                             place->key_option, place->module_option);
    }
    token->words = (struct source_words){.which = "key's",
                                         .choose = "choose one with pkcs11:token=LABEL",
                                         .pin_option = place->pin_option};
    return source_open(cli, &token->words, module, uri->token[0] != '\0' ? uri->token : NULL,
                       uri->slot[0] != '\0' ? uri->slot : NULL, &token->source);
}

/* Find the key that @place names. With @private, log in and accept only a private key.
 * Owns: signer_token_close(), whatever is returned; buffer_free(). */
static int signer_token_open(struct cli *cli, const struct cli_signer_place *place, bool private,
                             struct signer_token *ret_token, struct buffer *ret_public_key)
{
    char detail[SIGNER_URI_DETAIL_ROOM];
    struct signer_uri uri;
    struct bytes id;
    int status;
    enum qh_err err = signer_uri_parse(place->key, &uri, detail);

    *ret_token = (struct signer_token){.pin = NULL};
    if (err != QH_OK) {
        return output_misuse(&cli->output, "--%s: %s", place->key_option, detail);
    }
    status = open_token(cli, place, &uri, ret_token);
    if (status != EXIT_DONE) {
        return status;
    }
    id = (struct bytes){uri.id, uri.id_size};
    /* The public key needs no login. */
    if (private || find(&ret_token->source, CKO_PUBLIC_KEY, uri.object, id, &ret_token->key) != 1) {
        status = ret_token->source.login_required ? log_in(cli, place, &uri, ret_token) : EXIT_DONE;
        if (status == EXIT_DONE) {
            status = find_key(cli, &ret_token->source, &uri, CKO_PRIVATE_KEY, &ret_token->key);
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    err = read_public(&ret_token->source, ret_token->key, ret_public_key);
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&cli->output, err,
                                      "the token needs the public key or a certificate beside the "
                                      "private key, with the same id",
                                      "reading the public key in token %s", ret_token->source.name);
}

static void signer_token_close(struct signer_token *token)
{
    source_close(&token->source);
    secret_cleanup(&token->pin);
}

/* Errors: QH_EMECHANISM (the token does not support this signature), QH_EKEYUSE, QH_ENOMEM. */
static QH_RESULT signer_token_sign(const struct signer_token *token, CK_MECHANISM_TYPE mechanism,
                                   struct bytes text,
                                   uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX],
                                   size_t *ret_size)
{
    const struct source *source = &token->source;
    uint8_t hashed[MECH_DIGEST_INFO_SIZE_MAX + HASH_SIZE];
    CK_MECHANISM used = {.mechanism = mechanism};
    CK_MECHANISM_INFO info;
    size_t at = 0;

    if (mechanism != CKM_ECDSA) {
        enum qh_err err = source_use(source, CKA_SIGN, token->key, used, text, ret_signature,
                                     SIGNER_SIGNATURE_SIZE_MAX, ret_size);

        /* Some RSA cards do not hash. A key with a PIN for each use must not lose a second try. */
        if (err != QH_EMECHANISM || mechanism != CKM_SHA256_RSA_PKCS ||
            (source_flag(source, token->key, CKA_ALWAYS_AUTHENTICATE, false) &&
             source->module->C_GetMechanismInfo(source->slot, mechanism, &info) == CKR_OK)) {
            return err;
        }
        used.mechanism = CKM_RSA_PKCS;
        at = mech_digest_info(CKM_SHA256, hashed);
    }
    if (EVP_Digest(text.base, text.size, hashed + at, NULL, EVP_sha256(), NULL) != 1) {
        return QH_ENOMEM;
    }
    return source_use(source, CKA_SIGN, token->key, used, (struct bytes){hashed, at + HASH_SIZE},
                      ret_signature, SIGNER_SIGNATURE_SIZE_MAX, ret_size);
}

/* ---- signatures ---- */

int cli_signer_open(struct cli *cli, const struct cli_signer_place *place,
                    struct cli_signer **ret_signer)
{
    int status = place->pin_file == NULL ? cli_reach(cli) : EXIT_DONE;
    struct cli_signer *signer;

    if (status != EXIT_DONE) {
        return status;
    }
    signer = calloc(1, sizeof(*signer));
    if (signer == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "reading the key");
    }
    if (strncmp(place->key, SIGNER_URI_PREFIX, sizeof(SIGNER_URI_PREFIX) - 1) == 0) {
        status = signer_token_open(cli, place, true, &signer->token, &signer->public_key);
    } else {
        status = open_file(cli, place, signer);
    }
    if (status == EXIT_DONE) {
        status = check_public(cli, place->key, buffer_bytes(signer->public_key));
    }
    if (status != EXIT_DONE) {
        cli_signer_close(signer);
        return status;
    }
    *ret_signer = signer;
    return EXIT_DONE;
}

void cli_signer_close(struct cli_signer *signer)
{
    if (signer == NULL) {
        return;
    }
    signer_token_close(&signer->token);
    secret_free(signer->private_key);
    secret_free(signer->passphrase);
    buffer_free(&signer->public_key);
    free(signer);
}

const struct secret *cli_signer_pin(const struct cli_signer *signer)
{
    return signer->private_key != NULL ? signer->passphrase : signer->token.pin;
}

int cli_signer_sign(struct cli *cli, const struct cli_signer *signer, struct bytes text,
                    uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size)
{
    const char *detail = NULL;
    CK_MECHANISM_TYPE mechanism;
    size_t size = 0;
    enum qh_err err;

    if (signer->private_key != NULL) {
        err = signer_sign(signer->private_key, text, ret_signature, &size);
    } else {
        err = signer_mechanism(buffer_bytes(signer->public_key), &mechanism);
        if (err == QH_OK) {
            err = signer_token_sign(&signer->token, mechanism, text, ret_signature, &size);
            detail = "the token refuses to sign with this key: check its CKA_SIGN and mechanisms";
        }
    }
    if (err == QH_OK) {
        err = signer_verify(buffer_bytes(signer->public_key), text,
                            (struct bytes){ret_signature, size});
        detail =
            "the signature does not match the public key that was found beside the private one";
    }
    if (err != QH_OK) {
        return output_fail(&cli->output, err, detail, "signing");
    }
    *ret_size = size;
    return EXIT_DONE;
}

/* ---- the public half alone ---- */

/* Use the file's only key, or else the key of its first certificate. Later certificates belong to
 * authorities. */
static int read_file_public(struct cli *cli, const struct cli_signer_place *place,
                            struct buffer *ret_public_key)
{
    SCOPED(keyfile_close) struct keyfile file = {.key_count = 0};
    int status = read_file(cli, place, NULL, &file);

    if (status != EXIT_DONE) {
        return status;
    }
    if (file.key_count > 1) {
        status = output_fail(&cli->output, QH_EINVAL, "it has more than one key: split the file",
                             "reading the public key of %s", place->key);
    } else if (file.key_count == 1) {
        status = copy_public(cli, file.keys[0].public.spki, ret_public_key);
    } else if (keyfile_certificate_key(file.certificates[0].value, ret_public_key) != QH_OK) {
        status = output_fail(&cli->output, QH_EMALFORMED, NULL, "reading the certificate's key");
    }
    return status;
}

int cli_signer_read_public(struct cli *cli, const struct cli_signer_place *place,
                           struct buffer *ret_public_key)
{
    struct buffer public_key = {NULL, 0};
    int status;

    if (strncmp(place->key, SIGNER_URI_PREFIX, sizeof(SIGNER_URI_PREFIX) - 1) == 0) {
        SCOPED(signer_token_close) struct signer_token token = {.pin = NULL};

        status = signer_token_open(cli, place, false, &token, &public_key);
    } else {
        status = read_file_public(cli, place, &public_key);
    }
    if (status == EXIT_DONE) {
        status = check_public(cli, place->key, buffer_bytes(public_key));
    }
    if (status != EXIT_DONE) {
        buffer_free(&public_key);
        return status;
    }
    *ret_public_key = public_key;
    return EXIT_DONE;
}

void cli_signer_hash(struct bytes public_key, char ret_text[CLI_SIGNER_HASH_ROOM])
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    char base64[sodium_base64_ENCODED_LEN(sizeof(digest),
                                          sodium_base64_VARIANT_ORIGINAL_NO_PADDING)];

    (void)crypto_hash_sha256(digest, public_key.base, public_key.size);
    (void)sodium_bin2base64(base64, sizeof(base64), digest, sizeof(digest),
                            sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
    (void)snprintf(ret_text, CLI_SIGNER_HASH_ROOM, public_key.size > 0 ? "SHA256:%s" : "%.0s",
                   base64);
}
