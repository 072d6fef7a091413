/* Tests batched RSA operations: OpenSSL's results, faults, and what is left in memory. */
#include "crypto/avx512/rsa8.h"

#include <openssl/core_names.h>
#include <openssl/params.h>
#include <openssl/rsa.h>
#include <sodium.h>
#include <stdio.h>

#include "crypto/avx512/rsa8_private.h"
#include "tests/unit/fixture/crypto_fixture.h"

#define KEYS 4u
#define MODULUS_SIZE_MAX 512u

/* The offsets of digits of the prime p and of words of its exponent, in 64-bit words, for 2048
 * bits. See struct numbers in rsa8_size.h. */
#define PLACE_P 105u
#define PLACE_DP 306u
#define STACK_MARK 0x6d61726b6d61726bu

static const unsigned sizes[] = {2048, 3072, 4096};
static const unsigned batches[] = {80, 20, 10};

static EVP_PKEY *pkeys[KEYS];
static struct rsa8_key *keys[KEYS];

/* All tests share these keys. */
static EVP_PKEY *small_pkeys[KEYS];

static void generate_small_keys(void)
{
    for (unsigned i = 0; i < KEYS; i++) {
        small_pkeys[i] = EVP_RSA_gen(2048);
    }
}

/* Larger keys take seconds to generate, so two of them alternate. */
static EVP_PKEY *choose_pkey(unsigned bits, unsigned index)
{
    if (bits == 2048) {
        return EVP_PKEY_dup(small_pkeys[index]);
    }
    return index < 2 ? EVP_RSA_gen(bits) : EVP_PKEY_dup(pkeys[index - 2]);
}

static void make_keys(unsigned bits)
{
    assert_ok(secret_setup());
    for (unsigned i = 0; i < KEYS; i++) {
        pkeys[i] = choose_pkey(bits, i);
        ck_assert_ptr_nonnull(pkeys[i]);
        assert_ok(rsa8_key_new(pkeys[i], &keys[i]));
        ck_assert_uint_eq(rsa8_key_bits(keys[i]), bits);
    }
}

static void free_keys(void)
{
    for (unsigned i = 0; i < KEYS; i++) {
        EVP_PKEY_free(pkeys[i]);
        rsa8_key_free(keys[i]);
    }
}

static void raise_with_openssl(EVP_PKEY *pkey, const uint8_t *input, uint8_t *output, size_t size)
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(pkey, NULL);

    ck_assert_int_eq(EVP_PKEY_decrypt_init(ctx), 1);
    ck_assert_int_eq(EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_NO_PADDING), 1);
    ck_assert_int_eq(EVP_PKEY_decrypt(ctx, output, &size, input, size), 1);
    EVP_PKEY_CTX_free(ctx);
}

/* Zero, one, a number with few digits, or any. */
static void choose_input(uint8_t *input, size_t size, unsigned number)
{
    randombytes_buf(input, size);
    input[0] = 0;
    if (number % 10 < 3) {
        memset(input, 0, size);
        input[size - 1] = (uint8_t)(number % 10);
    }
}

START_TEST(results_are_openssls_for_every_number_of_jobs)
{
    size_t size = sizes[_i] / 8;
    uint8_t input[RSA8_JOBS_MAX][MODULUS_SIZE_MAX], expected[MODULUS_SIZE_MAX];
    uint8_t output[RSA8_JOBS_MAX][MODULUS_SIZE_MAX];
    struct rsa8_job jobs[RSA8_JOBS_MAX];

    make_keys(sizes[_i]);
    for (unsigned batch = 0; batch < batches[_i]; batch++) {
        unsigned count = batch % RSA8_JOBS_MAX + 1;

        for (unsigned i = 0; i < count; i++) {
            /* The batches alternate between one key and several keys. */
            unsigned key = batch / RSA8_JOBS_MAX % 2 == 0 ? 0 : i % KEYS;

            choose_input(input[i], size, batch * 7 + i);
            jobs[i] = (struct rsa8_job){keys[key], input[i], output[i]};
        }
        ck_assert_uint_eq(rsa8_run(jobs, count), (1u << count) - 1);
        for (unsigned i = 0; i < count; i++) {
            unsigned key = batch / RSA8_JOBS_MAX % 2 == 0 ? 0 : i % KEYS;

            raise_with_openssl(pkeys[key], input[i], expected, size);
            ck_assert_mem_eq(output[i], expected, size);
        }
    }
    free_keys();
}
END_TEST

START_TEST(blinding_is_renewed_before_it_is_worn)
{
    uint8_t input[256] = {0}, output[256], expected[256];
    struct rsa8_job jobs[RSA8_JOBS_MAX];

    make_keys(2048);
    input[255] = 2;
    raise_with_openssl(pkeys[0], input, expected, sizeof input);
    for (unsigned i = 0; i < RSA8_JOBS_MAX; i++) {
        jobs[i] = (struct rsa8_job){keys[0], input, output};
    }
    for (unsigned used = 0; used < 600; used += 7) {
        ck_assert_uint_eq(rsa8_run(jobs, 7), 0x7f);
        ck_assert_mem_eq(output, expected, sizeof output);
    }
    free_keys();
}
END_TEST

/* A fault in one half would reveal the other prime. */
START_TEST(a_wrong_result_does_not_leave_and_the_others_do)
{
    static const unsigned places[] = {PLACE_P, PLACE_DP};
    uint8_t input[256] = {0}, output[RSA8_JOBS_MAX][256], untouched[256];
    struct rsa8_job jobs[RSA8_JOBS_MAX];

    make_keys(2048);
    memset(untouched, 0x55, sizeof untouched);
    input[255] = 2;
    for (unsigned i = 0; i < 2 * RSA8_JOBS_MAX; i++) {
        unsigned count = i % RSA8_JOBS_MAX + 1;
        uint64_t *numbers = rsa8_key_numbers(keys[1]);
        unsigned wrong = count > 1 ? 2 : 0;

        memset(output, 0x55, sizeof output);
        for (unsigned j = 0; j < count; j++) {
            jobs[j] = (struct rsa8_job){keys[j == 1 ? 1 : 2], input, output[j]};
        }
        numbers[places[i / RSA8_JOBS_MAX]] ^= 4;
        ck_assert_uint_eq(rsa8_run(jobs, count), ((1u << count) - 1) & ~wrong);
        numbers[places[i / RSA8_JOBS_MAX]] ^= 4;
        ck_assert_mem_eq(output[1], untouched, sizeof untouched);
        ck_assert_mem_ne(output[0], untouched, sizeof untouched);
    }
    free_keys();
}
END_TEST

/* Counts the occurrences of @word in the stack that earlier calls used. */
static __attribute__((noinline)) unsigned count_on_stack(uint64_t word)
{
    volatile uint64_t old[RSA8_STACK_SIZE(2048) / sizeof word];
    unsigned count = 0;

    __asm__ volatile("" : "=m"(old)); /* marks the array as written without changing it */
    for (size_t i = 0; i < sizeof old / sizeof old[0]; i++) {
        count += old[i] == word;
    }
    return count;
}

static __attribute__((noinline)) void leave_on_stack(uint64_t word)
{
    volatile uint64_t place[1000];

    for (size_t i = 0; i < sizeof place / sizeof place[0]; i++) {
        place[i] = word;
    }
}

/* AddressSanitizer makes frames larger than those that the product wipes. */
static bool has_large_frames(void)
{
    const char *kinds = getenv("QH_SANITIZE");

    return kinds != NULL && strstr(kinds, "address") != NULL;
}

START_TEST(nothing_of_a_key_stays_on_the_stack)
{
    uint8_t input[256] = {0}, output[256];
    struct rsa8_job job = {NULL, input, output};
    const uint64_t *numbers;

    if (has_large_frames()) {
        return;
    }
    make_keys(2048);
    numbers = rsa8_key_numbers(keys[0]);
    /* Prove that the test detects a leftover. Use a marker, because a number of the key could stay
     * in a register of this function. */
    leave_on_stack(STACK_MARK);
    ck_assert_uint_gt(count_on_stack(STACK_MARK), 0);
    job.key = keys[0];
    input[255] = 3;
    ck_assert_uint_eq(rsa8_run(&job, 1), 1);
    ck_assert_uint_eq(count_on_stack(numbers[PLACE_P]), 0);
    ck_assert_uint_eq(count_on_stack(numbers[PLACE_DP]), 0);
    free_keys();
}
END_TEST

static EVP_PKEY *generate(unsigned bits, unsigned exponent, unsigned primes)
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
    OSSL_PARAM params[] = {OSSL_PARAM_construct_uint(OSSL_PKEY_PARAM_RSA_BITS, &bits),
                           OSSL_PARAM_construct_uint(OSSL_PKEY_PARAM_RSA_E, &exponent),
                           OSSL_PARAM_construct_uint(OSSL_PKEY_PARAM_RSA_PRIMES, &primes),
                           OSSL_PARAM_construct_end()};
    EVP_PKEY *pkey = NULL;

    ck_assert_int_eq(EVP_PKEY_keygen_init(ctx), 1);
    ck_assert_int_eq(EVP_PKEY_CTX_set_params(ctx, params), 1);
    ck_assert_int_eq(EVP_PKEY_generate(ctx, &pkey), 1);
    EVP_PKEY_CTX_free(ctx);
    return pkey;
}

START_TEST(other_keys_are_refused)
{
    static const unsigned kinds[][3] = {
        {2056, 65537, 2}, {1024, 65537, 2}, {2048, 3, 2}, {2048, 65537, 3}};
    struct rsa8_key *key = NULL;

    assert_ok(secret_setup());
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        EVP_PKEY *pkey = generate(kinds[i][0], kinds[i][1], kinds[i][2]);

        ck_assert_int_eq(rsa8_key_new(pkey, &key), QH_EKEYTYPE);
        ck_assert_ptr_null(key);
        EVP_PKEY_free(pkey);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite;
    TCase *tcase;

    if (!rsa8_available()) {
        (void)puts("skipped: the processor has no AVX-512 IFMA");
        return TEST_SKIPPED;
    }
    suite = suite_create("rsa8");
    tcase = tcase_create("rsa8");
    tcase_add_unchecked_fixture(tcase, generate_small_keys, NULL);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, results_are_openssls_for_every_number_of_jobs, 0, 3);
    tcase_add_test(tcase, blinding_is_renewed_before_it_is_worn);
    tcase_add_test(tcase, a_wrong_result_does_not_leave_and_the_others_do);
    tcase_add_test(tcase, nothing_of_a_key_stays_on_the_stack);
    tcase_add_test(tcase, other_keys_are_refused);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
