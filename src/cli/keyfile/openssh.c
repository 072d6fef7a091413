/* Reads private keys in OpenSSH's own format, which ssh-keygen has written since 2014 (PROTOCOL.key
 * in OpenSSH's source). Keys with a passphrase are not supported, because none of our libraries has
 * their key derivation. See keyfile.h. */
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <string.h>

#include "cli/keyfile/keyfile_private.h"

#define MAGIC "openssh-key-v1" /* with its zero byte */
#define ED25519_SIZE 32u
#define KEYS_MAX 16u

/* OpenSSH's integers are big-endian, unlike those of base/bytes.h. */
static uint32_t read_number(struct bytes_reader *reader)
{
    struct bytes four = bytes_read_span(reader, 4);

    return four.base == NULL ? 0
                             : (uint32_t)four.base[0] << 24 | (uint32_t)four.base[1] << 16 |
                                   (uint32_t)four.base[2] << 8 | four.base[3];
}

static struct bytes read_string(struct bytes_reader *reader)
{
    return bytes_read_span(reader, read_number(reader));
}

static bool is_text(struct bytes bytes, const char *text)
{
    return bytes.size == strlen(text) && memcmp(bytes.base, text, bytes.size) == 0;
}

/* A component of a key, with its parameter name in OpenSSL. */
struct part {
    const char *name;
    BIGNUM *number;
};

static EVP_PKEY *build(const char *type, OSSL_PARAM_BLD *builder, struct part *parts, size_t count)
{
    OSSL_PARAM *params = NULL;
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    EVP_PKEY *pkey = NULL;
    bool done = ctx != NULL;

    for (size_t i = 0; i < count && done; i++) {
        done = parts[i].number != NULL &&
               OSSL_PARAM_BLD_push_BN(builder, parts[i].name, parts[i].number) == 1;
    }
    params = done ? OSSL_PARAM_BLD_to_param(builder) : NULL;
    if (params == NULL || EVP_PKEY_fromdata_init(ctx) != 1 ||
        EVP_PKEY_fromdata(ctx, &pkey, EVP_PKEY_KEYPAIR, params) != 1) {
        pkey = NULL;
    }
    OSSL_PARAM_free(params);
    EVP_PKEY_CTX_free(ctx);
    return pkey;
}

static void read_part(struct bytes_reader *reader, struct part *part, const char *name)
{
    struct bytes bytes = read_string(reader);

    part->name = name;
    part->number = BN_secure_new();
    if (part->number != NULL) {
        (void)BN_bin2bn(bytes.base, (int)bytes.size, part->number);
    }
}

/* Read only n, e and d. The other components follow from these three. */
static EVP_PKEY *read_rsa(struct bytes_reader *reader)
{
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    struct part parts[3];
    EVP_PKEY *pkey = NULL;

    read_part(reader, &parts[0], OSSL_PKEY_PARAM_RSA_N);
    read_part(reader, &parts[1], OSSL_PKEY_PARAM_RSA_E);
    read_part(reader, &parts[2], OSSL_PKEY_PARAM_RSA_D);
    for (unsigned i = 0; i < 3; i++) {
        (void)read_string(reader); /* iqmp, p, q */
    }
    if (builder != NULL && !reader->failed) {
        pkey = build("RSA", builder, parts, 3);
    }
    for (unsigned i = 0; i < 3; i++) {
        BN_clear_free(parts[i].number);
    }
    OSSL_PARAM_BLD_free(builder);
    return pkey;
}

static EVP_PKEY *read_ec(struct bytes_reader *reader)
{
    static const char *const curves[][2] = {
        {"nistp256", "P-256"}, {"nistp384", "P-384"}, {"nistp521", "P-521"}};
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    struct bytes curve = read_string(reader);
    struct bytes point = read_string(reader);
    const char *name = NULL;
    struct part part;
    EVP_PKEY *pkey = NULL;

    read_part(reader, &part, OSSL_PKEY_PARAM_PRIV_KEY);
    for (size_t i = 0; i < sizeof(curves) / sizeof(curves[0]); i++) {
        name = is_text(curve, curves[i][0]) ? curves[i][1] : name;
    }
    if (builder != NULL && !reader->failed && name != NULL &&
        OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, name, 0) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point.base,
                                         point.size) == 1) {
        pkey = build("EC", builder, &part, 1);
    }
    BN_clear_free(part.number);
    OSSL_PARAM_BLD_free(builder);
    return pkey;
}

static EVP_PKEY *read_ed25519(struct bytes_reader *reader)
{
    struct bytes public = read_string(reader);
    struct bytes private = read_string(reader); /* the secret, and the public key again */

    return public.size == ED25519_SIZE && private.size == 2 * ED25519_SIZE
               ? EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, private.base, ED25519_SIZE)
               : NULL;
}

static QH_RESULT take_next(struct keyfile_reading *reading, struct bytes_reader *reader)
{
    struct bytes type = read_string(reader);
    EVP_PKEY *pkey;
    struct bytes comment;
    char name[KEYFILE_NAME_ROOM] = "";
    enum qh_err err;

    if (type.size > 3 && memcmp(type.base, "sk-", 3) == 0) {
        return keyfile_say(
            reading, QH_EKEYTYPE,
            "the key is in a security token, and the file only says where: make a new "
            "key in the cluster");
    }
    if (is_text(type, "ssh-rsa")) {
        pkey = read_rsa(reader);
    } else if (is_text(type, "ssh-ed25519")) {
        pkey = read_ed25519(reader);
    } else if (type.size > 11 && memcmp(type.base, "ecdsa-sha2-", 11) == 0) {
        pkey = read_ec(reader);
    } else {
        return keyfile_say(reading, QH_EKEYTYPE, "an OpenSSH key must be RSA, ECDSA or Ed25519");
    }
    comment = read_string(reader);
    if (comment.size > 0 && comment.size < sizeof(name) &&
        memchr(comment.base, 0, comment.size) == NULL) {
        memcpy(name, comment.base, comment.size);
    }
    err = pkey != NULL && !reader->failed
              ? keyfile_take_key(reading, pkey, true, name)
              : keyfile_say(reading, QH_EMALFORMED, "the OpenSSH key is damaged");
    EVP_PKEY_free(pkey);
    return err;
}

QH_RESULT keyfile_take_openssh(struct keyfile_reading *reading, struct bytes content)
{
    struct bytes_reader reader, inner;
    struct bytes magic, cipher, private;
    uint32_t count;
    enum qh_err err = QH_OK;

    bytes_reader_init(&reader, content.base, content.size);
    magic = bytes_read_span(&reader, sizeof(MAGIC));
    cipher = read_string(&reader);
    (void)read_string(&reader); /* the key derivation and its options */
    (void)read_string(&reader);
    count = read_number(&reader);
    if (reader.failed || memcmp(magic.base, MAGIC, sizeof(MAGIC)) != 0 || count > KEYS_MAX) {
        return keyfile_say(reading, QH_EMALFORMED, "the OpenSSH key is damaged");
    }
    if (!is_text(cipher, "none")) {
        return keyfile_say(reading, QH_EPIN,
                           "an OpenSSH key with a passphrase cannot be read; remove it from a "
                           "copy: ssh-keygen -p -N '' -f COPY, import the copy, and destroy it");
    }
    for (uint32_t i = 0; i < count; i++) {
        (void)read_string(&reader); /* the public halves */
    }
    private = read_string(&reader);
    bytes_reader_init(&inner, private.base, private.size);
    if (read_number(&inner) != read_number(&inner) || inner.failed) {
        return keyfile_say(reading, QH_EMALFORMED, "the OpenSSH key is damaged");
    }
    for (uint32_t i = 0; i < count && err == QH_OK; i++) {
        err = take_next(reading, &inner);
    }
    ERR_clear_error();
    return err;
}
