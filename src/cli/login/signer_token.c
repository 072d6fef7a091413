/* Uses a person's key in a PKCS#11 token. See signer_token.h. */
#include "cli/login/signer_token.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "cli/keyfile/keyfile.h"
#include "cli/login/signer_uri.h"
#include "cli/term/password.h"

#define FOUND_MAX 2u /* enough to detect an ambiguous match */
#define HASH_SIZE 32u

/* ---- finding ---- */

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

/* ---- the public half ---- */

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

/* ---- opening ---- */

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

int signer_token_open(struct cli *cli, const struct cli_signer_place *place, bool private,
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

void signer_token_close(struct signer_token *token)
{
    source_close(&token->source);
    secret_free(token->pin);
    token->pin = NULL;
}

QH_RESULT signer_token_sign(const struct signer_token *token, CK_MECHANISM_TYPE mechanism,
                            struct bytes text, uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX],
                            size_t *ret_size)
{
    uint8_t hash[HASH_SIZE];

    if (mechanism == CKM_ECDSA) {
        if (EVP_Digest(text.base, text.size, hash, NULL, EVP_sha256(), NULL) != 1) {
            return QH_ENOMEM;
        }
        text = (struct bytes){hash, sizeof(hash)};
    }
    return source_use(&token->source, CKA_SIGN, token->key, (CK_MECHANISM){.mechanism = mechanism},
                      text, ret_signature, SIGNER_SIGNATURE_SIZE_MAX, ret_size);
}
