/* Cheap stand-ins. The linker puts them in place of the real functions. */
#define OPENSSL_SUPPRESS_DEPRECATED /* RAND_set_rand_method() covers all library contexts */
#include "tests/search/cheap.h"

#include <inttypes.h>
#include <openssl/rand.h>
#include <sodium.h>
#include <string.h>

#include "crypto/core/password.h"
#include "crypto/core/signer.h"
#include "crypto/pki/lineage.h"
#include "tests/search/must.h"

uint64_t cheap_hash(uint64_t digest, const void *base, size_t size)
{
    uint8_t key[crypto_shorthash_KEYBYTES] = {0};

    memcpy(key, &digest, sizeof digest);
    (void)crypto_shorthash((uint8_t *)&digest, size > 0 ? base : key, size, key);
    return digest;
}

/* ---- random bytes ---- */

uint64_t cheap_random(uint64_t *state)
{
    uint64_t number = *state += 0x9e3779b97f4a7c15u;

    number = (number ^ number >> 30) * 0xbf58476d1ce4e5b9u;
    number = (number ^ number >> 27) * 0x94d049bb133111ebu;
    return number ^ number >> 31;
}

static uint64_t random_state;

void cheap_seed(uint64_t seed)
{
    random_state = seed;
}

static void fill_random(void *const base, const size_t size)
{
    for (size_t i = 0; i < size; i += sizeof random_state) {
        uint64_t number = cheap_random(&random_state);

        memcpy((uint8_t *)base + i, &number, size - i < sizeof number ? size - i : sizeof number);
    }
}

static uint32_t one_random(void)
{
    uint32_t number;

    fill_random(&number, sizeof number);
    return number;
}

static const char *random_name(void)
{
    return "search";
}

static int fill_for_openssl(unsigned char *base, int size)
{
    fill_random(base, (size_t)size);
    return 1;
}

void cheap_open(void)
{
    static const RAND_METHOD method = {.bytes = fill_for_openssl};
    static randombytes_implementation source = {
        .implementation_name = random_name, .random = one_random, .buf = fill_random};

    QH_ASSERT(randombytes_set_implementation(&source) == 0);
    QH_ASSERT(RAND_set_rand_method(&method) == 1);
    MUST(secret_setup());
}

/* ---- memory ---- */

WRAPS(sodium_malloc);
void *__wrap_sodium_malloc(const size_t size)
{
    return malloc(size);
}

WRAPS(sodium_mlock);
int __wrap_sodium_mlock(void *const base, const size_t size)
{
    (void)base;
    (void)size;
    return 0;
}

WRAPS(sodium_free);
void __wrap_sodium_free(void *base)
{
    free(base);
}

/* ---- passwords: the verifier is the password, so that equal passwords give equal states ---- */

bool cheap_verifies(const char *verifier, const char *password)
{
    return strcmp(verifier, password) == 0;
}

/* A verifier is a short text, so other passwords get their hash. */
WRAPS(password_make);
QH_RESULT __wrap_password_make(const struct secret *password,
                               char ret_verifier[PASSWORD_VERIFIER_SIZE])
{
    size_t size = secret_size(password);

    memset(ret_verifier, 0, PASSWORD_VERIFIER_SIZE);
    if (size < PASSWORD_VERIFIER_SIZE && memchr(secret_view(password), 0, size) == NULL) {
        memcpy(ret_verifier, secret_view(password), size);
    } else {
        (void)snprintf(ret_verifier, PASSWORD_VERIFIER_SIZE, "$%" PRIx64,
                       cheap_hash(0, secret_view(password), size));
    }
    return QH_OK;
}

WRAPS(password_check);
QH_RESULT __wrap_password_check(const struct secret *password, const char *verifier)
{
    char given[PASSWORD_VERIFIER_SIZE];

    MUST(__wrap_password_make(password, given));
    return cheap_verifies(verifier, given) ? QH_OK : QH_EPIN;
}

/* ---- results that are computed once for the same arguments ---- */

#define MEMOS_MAX 1024u

struct memo {
    uint64_t arguments; /* their hash; 0: the memo is free */
    bool known;
    enum qh_err err;
    struct buffer certificate;
    struct pki_life life;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    CK_MECHANISM_TYPE mechanism;
};

static struct memo *memo_of(const char *function, struct bytes data, const char *name,
                            uint64_t number)
{
    static struct memo memos[MEMOS_MAX];
    uint64_t hash = cheap_hash(cheap_hash(number, function, strlen(function)), name, strlen(name));
    struct memo *memo;

    hash = cheap_hash(hash, data.base, data.size);
    memo = &memos[hash % MEMOS_MAX];
    if (memo->arguments != hash) {
        buffer_free(&memo->certificate);
        *memo = (struct memo){.arguments = hash};
    }
    return memo;
}

/* All states have the same authority. */
#define ISSUES_ONCE(function)                                                                  \
    WRAPS(function);                                                                           \
    QH_RESULT __wrap_##function(struct bytes ca_cert, const struct secret *ca_key,             \
                                struct bytes csr, const char *name, uint64_t now_unix_s,       \
                                struct buffer *ret_cert)                                       \
    {                                                                                          \
        struct memo *memo = memo_of(__func__, csr, name, now_unix_s);                          \
                                                                                               \
        if (!memo->known) {                                                                    \
            memo->err =                                                                        \
                __real_##function(ca_cert, ca_key, csr, name, now_unix_s, &memo->certificate); \
            memo->known = true;                                                                \
        }                                                                                      \
        return memo->err == QH_OK ? buffer_copy(buffer_bytes(memo->certificate), ret_cert)     \
                                  : memo->err;                                                 \
    }

ISSUES_ONCE(pki_issue_client)
ISSUES_ONCE(pki_issue_node)
ISSUES_ONCE(pki_issue_witness)

/* No move presents a certificate that the records lack, so none needs a lineage. */
WRAPS(lineage_add);
QH_RESULT __wrap_lineage_add(struct bytes cert, const struct secret *ca_key,
                             const struct secret *mac_key, const struct lineage *lineage,
                             struct buffer *ret_cert)
{
    (void)ca_key;
    (void)mac_key;
    (void)lineage;
    return buffer_copy(cert, ret_cert);
}

WRAPS(lineage_read);
struct lineage __wrap_lineage_read(struct bytes cert, const struct secret *mac_key)
{
    (void)cert;
    (void)mac_key;
    return (struct lineage){.count = 0};
}

WRAPS(pki_cert_life);
QH_RESULT __wrap_pki_cert_life(struct bytes cert, struct pki_life *ret_life)
{
    struct memo *memo = memo_of(__func__, cert, "", 0);

    if (!memo->known) {
        memo->err = __real_pki_cert_life(cert, &memo->life);
        memo->known = true;
    }
    *ret_life = memo->life;
    return memo->err;
}

WRAPS(pki_cert_valid);
bool __wrap_pki_cert_valid(struct bytes cert)
{
    struct memo *memo = memo_of(__func__, cert, "", 0);

    if (!memo->known) {
        memo->err = __real_pki_cert_valid(cert) ? QH_OK : QH_EINVAL;
        memo->known = true;
    }
    return memo->err == QH_OK;
}

WRAPS(pki_fingerprint);
QH_RESULT __wrap_pki_fingerprint(struct bytes cert, uint8_t ret_fingerprint[FINGERPRINT_SIZE])
{
    struct memo *memo = memo_of(__func__, cert, "", 0);

    if (!memo->known) {
        memo->err = __real_pki_fingerprint(cert, memo->fingerprint);
        memo->known = true;
    }
    memcpy(ret_fingerprint, memo->fingerprint, FINGERPRINT_SIZE);
    return memo->err;
}

WRAPS(signer_mechanism);
QH_RESULT __wrap_signer_mechanism(struct bytes public_key, CK_MECHANISM_TYPE *ret_mechanism)
{
    struct memo *memo = memo_of(__func__, public_key, "", 0);

    if (!memo->known) {
        memo->err = __real_signer_mechanism(public_key, &memo->mechanism);
        memo->known = true;
    }
    *ret_mechanism = memo->mechanism;
    return memo->err;
}

WRAPS(signer_verify);
QH_RESULT __wrap_signer_verify(struct bytes public_key, struct bytes text, struct bytes signature)
{
    uint64_t signed_by =
        cheap_hash(cheap_hash(0, public_key.base, public_key.size), signature.base, signature.size);
    struct memo *memo = memo_of(__func__, text, "", signed_by);

    if (!memo->known) {
        memo->err = __real_signer_verify(public_key, text, signature);
        memo->known = true;
    }
    return memo->err;
}
