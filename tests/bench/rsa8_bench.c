/* qh-bench-rsa8 [ROUNDS] compares batched RSA operations with OpenSSL's, in turns in the same run.
 * It also tests whether their timing leaks the exponent. */
#define RSA8_BITS 2048
#include "crypto/avx512/rsa8_math.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>
#include <stdio.h>
#include <stdlib.h>
#include <x86intrin.h>

#include "base/assert.h"
#include "base/secret.h"
#include "crypto/avx512/rsa8.h"
#include "tests/bench/timing.h"

#define ROUNDS_DEFAULT 301u
#define ROUNDS_MAX 10001u
#define KEYS 16u
#define SIZE_MOST 512u

/* ---- speed ---- */

struct subject {
    size_t size;
    EVP_PKEY_CTX *openssl[KEYS];
    struct rsa8_key *keys[KEYS];
    uint8_t input[SIZE_MOST], output[RSA8_JOBS_MAX][SIZE_MOST];
};

static void open_subject(struct subject *subject, unsigned bits)
{
    subject->size = bits / 8;
    QH_ASSERT(RAND_bytes(subject->input, (int)subject->size) == 1);
    subject->input[0] = 0;
    for (unsigned i = 0; i < KEYS; i++) {
        EVP_PKEY *pkey = EVP_RSA_gen(bits);

        subject->openssl[i] = EVP_PKEY_CTX_new(pkey, NULL);
        QH_ASSERT(EVP_PKEY_decrypt_init(subject->openssl[i]) == 1);
        QH_ASSERT(EVP_PKEY_CTX_set_rsa_padding(subject->openssl[i], RSA_NO_PADDING) == 1);
        QH_ASSERT(rsa8_key_new(pkey, &subject->keys[i]) == QH_OK);
        EVP_PKEY_free(pkey);
    }
}

static void close_subject(struct subject *subject)
{
    for (unsigned i = 0; i < KEYS; i++) {
        EVP_PKEY_CTX_free(subject->openssl[i]);
        rsa8_key_free(subject->keys[i]);
    }
}

static double time_openssl(struct subject *subject, unsigned round)
{
    size_t size = subject->size;
    double from = timing_cpu_us();

    QH_ASSERT(EVP_PKEY_decrypt(subject->openssl[round % KEYS], subject->output[0], &size,
                               subject->input, subject->size) == 1);
    return timing_cpu_us() - from;
}

static double time_batch(struct subject *subject, unsigned round, unsigned count)
{
    struct rsa8_job jobs[RSA8_JOBS_MAX];
    double from;

    for (unsigned i = 0; i < count; i++) {
        jobs[i] = (struct rsa8_job){subject->keys[(round + i) % KEYS], subject->input,
                                    subject->output[i]};
    }
    from = timing_cpu_us();
    QH_ASSERT(rsa8_run(jobs, count) == (1u << count) - 1);
    return (timing_cpu_us() - from) / count;
}

static void compare_speed(unsigned bits, unsigned rounds)
{
    static const unsigned counts[] = {1, 2, 4, 8};
    static double times[5][ROUNDS_MAX];
    static struct subject subject;
    double openssl;

    open_subject(&subject, bits);
    for (unsigned round = 0; round < rounds; round++) {
        times[4][round] = time_openssl(&subject, round);
        for (unsigned i = 0; i < 4; i++) {
            times[i][round] = time_batch(&subject, round, counts[i]);
        }
    }
    openssl = timing_median(times[4], rounds);
    (void)printf("RSA-%u  %8.0f", bits, openssl);
    for (unsigned i = 0; i < 4; i++) {
        double us = timing_median(times[i], rounds);

        (void)printf("  %6.0f (%.2f)", us, openssl / us);
    }
    (void)printf("\n");
    close_subject(&subject);
}

/* ---- leaks ---- */

static struct moduli leak_moduli;

static void choose_exponent(__m512i exponent[EXPONENT], bool random)
{
    const __m512i mask = _mm512_set1_epi64(random ? -1 : 0);

    QH_ASSERT(RAND_bytes((uint8_t *)exponent, (int)(EXPONENT * sizeof *exponent)) == 1);
    for (int i = 0; i < EXPONENT; i++) {
        exponent[i] = _mm512_and_si512(exponent[i], mask);
    }
}

/* Any odd numbers are good enough for timing. */
static void choose_moduli(struct moduli *moduli)
{
    for (int i = 0; i < HALF; i++) {
        uint64_t digits[LANES];

        QH_ASSERT(RAND_bytes((uint8_t *)digits, sizeof digits) == 1);
        for (int lane = 0; lane < LANES; lane++) {
            digits[lane] &= RSA8_DIGIT_MASK;
            digits[lane] |= i == 0;
        }
        moduli->value[i] = moduli->square[i] = _mm512_loadu_si512(digits);
    }
    moduli->inverse = moduli->value[0];
}

static double raise_once(bool random)
{
    __m512i exponent[EXPONENT], base[HALF], result[HALF];
    uint64_t from;

    memcpy(base, leak_moduli.square, sizeof base);
    choose_exponent(exponent, random);
    from = __rdtsc();
    raise(result, base, exponent, &leak_moduli);
    return (double)(__rdtsc() - from);
}

int main(int argc, char **argv)
{
    unsigned rounds = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : ROUNDS_DEFAULT;

    if (!rsa8_available()) {
        (void)puts("the processor has no AVX-512 IFMA");
        return 0;
    }
    QH_ASSERT(rounds > 0 && rounds <= ROUNDS_MAX && secret_setup() == QH_OK &&
              secret_lock_stack() == QH_OK);
    (void)puts("us each, medians (times as fast as OpenSSL)");
    (void)puts("           OpenSSL    1 waits        2 wait         4 wait         8 wait");
    compare_speed(2048, rounds);
    compare_speed(3072, rounds / 3 + 1);
    compare_speed(4096, rounds / 10 + 1);
    choose_moduli(&leak_moduli);
    timing_look_for_leaks("exponent 0", raise_once);
    return 0;
}
