/* Argon2id by libsodium: verifiers of PINs, and keys from passphrases. */
#include "crypto/core/password.h"

#include <sodium.h>
#include <stdbool.h>
#include <string.h>

#include "base/base64.h"
#include "crypto/core/seal.h"

#define PASSWORD_PASSES 2u /* tens of milliseconds; wrong PINs are also counted */
#define PASSPHRASE_PASSES 3u
#define PASSPHRASE_MEMORY_SIZE (256u << 20)

/* This is libsodium's format. Salt and hash are in unpadded base64, joined by a dollar sign. */
#define VERIFIER_PREFIX "$argon2id$v=19$m=65536,t=2,p=1$"
#define VERIFIER_SALT_LENGTH 22u
#define VERIFIER_HASH_LENGTH 43u
#define VERIFIER_LENGTH \
    (sizeof VERIFIER_PREFIX - 1 + VERIFIER_SALT_LENGTH + 1 + VERIFIER_HASH_LENGTH)
#define PASSWORD_HASH_SIZE 32u

_Static_assert(PASSWORD_VERIFIER_SIZE == crypto_pwhash_STRBYTES, "verifier");
_Static_assert(PASSWORD_SALT_SIZE == crypto_pwhash_SALTBYTES, "salt");

static const char *text_of(const struct secret *password)
{
    return (const char *)secret_view(password);
}

QH_RESULT password_make(const struct secret *password, char ret_verifier[PASSWORD_VERIFIER_SIZE])
{
    char verifier[PASSWORD_VERIFIER_SIZE];

    if (crypto_pwhash_str(verifier, text_of(password), secret_size(password), PASSWORD_PASSES,
                          PASSWORD_MEMORY_SIZE) != 0) {
        return QH_ENOMEM;
    }
    memcpy(ret_verifier, verifier, sizeof verifier);
    return QH_OK;
}

/* Accept only our own costs, because other costs could demand unlimited time and memory. */
static bool verifier_parse(const char *verifier, uint8_t ret_salt[PASSWORD_SALT_SIZE],
                           uint8_t ret_hash[PASSWORD_HASH_SIZE])
{
    const char *salt = verifier + strlen(VERIFIER_PREFIX);
    const char *hash = salt + VERIFIER_SALT_LENGTH + 1;

    return strnlen(verifier, PASSWORD_VERIFIER_SIZE) == VERIFIER_LENGTH &&
           strncmp(verifier, VERIFIER_PREFIX, strlen(VERIFIER_PREFIX)) == 0 && hash[-1] == '$' &&
           base64_decode_exactly(salt, VERIFIER_SALT_LENGTH, BASE64_UNPADDED, ret_salt,
                                 PASSWORD_SALT_SIZE) &&
           base64_decode_exactly(hash, VERIFIER_HASH_LENGTH, BASE64_UNPADDED, ret_hash,
                                 PASSWORD_HASH_SIZE);
}

/* Avoid crypto_pwhash_str_verify(), because it reports a lack of memory as a mismatch, which would
 * count as a wrong PIN. */
static QH_RESULT check_first(const struct secret *password, size_t size, const char *verifier)
{
    uint8_t salt[PASSWORD_SALT_SIZE];
    uint8_t expected[PASSWORD_HASH_SIZE];
    uint8_t hash[PASSWORD_HASH_SIZE];
    enum qh_err err = QH_EMALFORMED;

    if (!verifier_parse(verifier, salt, expected)) {
        goto out;
    }
    err = QH_ENOMEM;
    if (crypto_pwhash(hash, sizeof hash, text_of(password), size, salt, PASSWORD_PASSES,
                      PASSWORD_MEMORY_SIZE, crypto_pwhash_ALG_ARGON2ID13) != 0) {
        goto out;
    }
    err = sodium_memcmp(hash, expected, sizeof hash) == 0 ? QH_OK : QH_EPIN;
out:
    sodium_memzero(hash, sizeof hash);
    sodium_memzero(expected, sizeof expected);
    return err;
}

QH_RESULT password_check(const struct secret *password, const char *verifier)
{
    const char *text = text_of(password);
    size_t size = secret_size(password);
    enum qh_err err = check_first(password, size, verifier);

    if (err != QH_EPIN || size < 2 || text[size - 1] != '\n') {
        return err;
    }
    return check_first(password, size - (text[size - 2] == '\r' ? 2 : 1), verifier);
}

QH_RESULT password_derive(const struct secret *passphrase, const uint8_t salt[PASSWORD_SALT_SIZE],
                          struct secret **ret_key)
{
    SECRET_SCOPED struct secret *key = NULL;
    enum qh_err err = secret_new(SEAL_KEY_SIZE, &key);

    if (err != QH_OK) {
        return err;
    }
    if (crypto_pwhash(secret_bytes(key), secret_size(key), text_of(passphrase),
                      secret_size(passphrase), salt, PASSPHRASE_PASSES, PASSPHRASE_MEMORY_SIZE,
                      crypto_pwhash_ALG_ARGON2ID13) != 0) {
        return QH_ENOMEM;
    }
    *ret_key = key;
    key = NULL;
    return QH_OK;
}
