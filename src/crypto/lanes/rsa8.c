/* RSA private-key operations that are computed together: keys, blinding, and the choice of a size.
 */
#include "crypto/lanes/rsa8.h"

#include <openssl/core_names.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/secret.h"
#include "crypto/core/scoped.h"
#include "crypto/lanes/kernel.h"
#include "crypto/lanes/rsa8_private.h"

struct rsa8_key {
    const struct rsa8_size *size;
    struct secret *numbers;
    BIGNUM *n;
};

bool rsa8_available(void)
{
    return kernel_usable(0) != NULL;
}

/* This is an estimate, which batch/rsa_choice.h replaces by a measurement.
 *
 * A batch takes as long for one operation as for half of its lanes. If the processor has AVX-512
 * IFMA, OpenSSL also uses it: for 2048 bits since 3.0, and for larger keys since 3.1. */
bool rsa8_pays(unsigned bits, unsigned count)
{
    const struct kernel *kernel = kernel_usable(0);
    bool openssl_is_scalar = bits > 2048 && OpenSSL_version_num() < 0x30100000L;

    return kernel != NULL && count >= (kernel->rsa_pays_alone && openssl_is_scalar ? 1u : 2u);
}

static const struct rsa8_size *size_of(unsigned bits)
{
    const struct kernel *kernel = kernel_usable(0);

    for (size_t i = 0; kernel != NULL && i < KERNEL_RSA_SIZES; i++) {
        if (kernel->rsa[i]->bits == bits) {
            return kernel->rsa[i];
        }
    }
    return NULL;
}

/* ---- keys ---- */

enum { N, E, P, Q, DP, DQ, Q_INVERSE, PARTS };

static const char *const names[PARTS] = {
    [N] = OSSL_PKEY_PARAM_RSA_N,
    [E] = OSSL_PKEY_PARAM_RSA_E,
    [P] = OSSL_PKEY_PARAM_RSA_FACTOR1,
    [Q] = OSSL_PKEY_PARAM_RSA_FACTOR2,
    [DP] = OSSL_PKEY_PARAM_RSA_EXPONENT1,
    [DQ] = OSSL_PKEY_PARAM_RSA_EXPONENT2,
    [Q_INVERSE] = OSSL_PKEY_PARAM_RSA_COEFFICIENT1,
};

/* Each prime must have half of the bits, because the recombination relies on q < 2p. */
static bool fits(BIGNUM *const numbers[PARTS], const struct rsa8_size *size)
{
    return (unsigned)BN_num_bits(numbers[N]) == size->bits && BN_is_word(numbers[E], 65537) &&
           (unsigned)BN_num_bits(numbers[P]) == size->bits / 2 &&
           (unsigned)BN_num_bits(numbers[Q]) == size->bits / 2;
}

static bool has_third_prime(const EVP_PKEY *pkey)
{
    SCOPED_BY(BN_clear_free) BIGNUM *prime = NULL;

    return EVP_PKEY_get_bn_param(pkey, OSSL_PKEY_PARAM_RSA_FACTOR3, &prime) == 1;
}

static enum qh_err read_numbers(const EVP_PKEY *pkey, BIGNUM *numbers[PARTS])
{
    for (int i = 0; i < PARTS; i++) {
        numbers[i] = i == N || i == E ? BN_new() : BN_secure_new();
        if (numbers[i] == NULL) {
            return QH_ENOMEM;
        }
        if (EVP_PKEY_get_bn_param(pkey, names[i], &numbers[i]) != 1) {
            return QH_EKEYTYPE;
        }
    }
    return has_third_prime(pkey) ? QH_EKEYTYPE : QH_OK;
}

static enum qh_err prepare(struct rsa8_key *key, BIGNUM *const numbers[PARTS])
{
    const struct rsa8_parts parts = {.n = numbers[N],
                                     .p = numbers[P],
                                     .q = numbers[Q],
                                     .dp = numbers[DP],
                                     .dq = numbers[DQ],
                                     .q_inverse = numbers[Q_INVERSE]};
    SCOPED_BY(BN_CTX_free) BN_CTX *ctx = BN_CTX_secure_new();
    enum qh_err err = ctx == NULL ? QH_ENOMEM : secret_new(key->size->numbers_size, &key->numbers);

    if (err == QH_OK && !key->size->prepare(&parts, secret_bytes(key->numbers), ctx)) {
        err = QH_ENOMEM;
    }
    return err;
}

QH_RESULT rsa8_key_new(const EVP_PKEY *pkey, struct rsa8_key **ret_key)
{
    const struct rsa8_size *size = size_of((unsigned)EVP_PKEY_get_bits(pkey));
    BIGNUM *numbers[PARTS] = {NULL};
    struct rsa8_key *key;
    enum qh_err err;

    if (size == NULL) {
        return QH_EKEYTYPE;
    }
    key = calloc(1, sizeof *key);
    if (key == NULL) {
        return QH_ENOMEM;
    }
    key->size = size;
    err = read_numbers(pkey, numbers);
    if (err == QH_OK) {
        err = fits(numbers, size) ? prepare(key, numbers) : QH_EKEYTYPE;
    }
    if (err == QH_OK) {
        key->n = numbers[N];
        numbers[N] = NULL;
    }
    for (int i = 0; i < PARTS; i++) {
        BN_clear_free(numbers[i]);
    }
    if (err != QH_OK) {
        rsa8_key_free(key);
        return err;
    }
    *ret_key = key;
    return QH_OK;
}

void rsa8_key_free(struct rsa8_key *key)
{
    if (key != NULL) {
        secret_free(key->numbers);
        BN_free(key->n);
        free(key);
    }
}

const struct rsa8_size *rsa8_key_size(const struct rsa8_key *key)
{
    return key->size;
}

void *rsa8_key_numbers(struct rsa8_key *key)
{
    return secret_bytes(key->numbers);
}

/* ---- operations ---- */

bool rsa8_key_renew(struct rsa8_key *key)
{
    SCOPED_BY(BN_CTX_free) BN_CTX *ctx = NULL;

    if (!key->size->is_worn(secret_view(key->numbers))) {
        return true;
    }
    ctx = BN_CTX_secure_new();
    return ctx != NULL && key->size->renew(secret_bytes(key->numbers), key->n, ctx);
}

unsigned rsa8_run(const struct rsa8_job *jobs, unsigned count)
{
    const struct rsa8_size *size = jobs[0].key->size;

    QH_ASSERT(count > 0 && count <= RSA8_JOBS_MAX);
    for (unsigned i = 0; i < count; i++) {
        QH_ASSERT(jobs[i].key->size == size);
        if (!rsa8_key_renew(jobs[i].key)) {
            return 0;
        }
    }
    return size->run(jobs, count);
}
