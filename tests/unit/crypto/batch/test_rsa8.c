/* Tests batched RSA operations: OpenSSL's results, faults, and what is left in memory. */
#include "crypto/lanes/rsa8.h"

#include <openssl/core_names.h>
#include <openssl/param_build.h>
#include <openssl/params.h>
#include <openssl/rsa.h>
#include <sodium.h>
#include <stdio.h>

#include "crypto/lanes/rsa8_private.h"
#include "tests/emulated/kernels.h"
#include "tests/unit/fixture/crypto_fixture.h"

#define KEYS 4u
#define MODULUS_SIZE_MAX 512u

#define STACK_MARK 0x6d61726b6d61726bu

static const unsigned sizes[] = {2048, 3072, 4096};
static const unsigned batches[] = {32, 8, 8};
static const unsigned emulated_batches[] = {4, 2, 1};

static EVP_PKEY *pkeys[KEYS];
static struct rsa8_key *keys[KEYS];

/* A prime for keys of 3072 or 4096 bits. A search takes seconds, so the table has the distance from
 * a fixed random number to the next prime. */
static BIGNUM *known_prime(unsigned bits, unsigned index)
{
    static const BN_ULONG distances[2][2] = {{1190, 3524}, {584, 1620}};
    const uint8_t seed[randombytes_SEEDBYTES] = {(uint8_t)index};
    uint8_t bytes[MODULUS_SIZE_MAX / 2];
    size_t size = bits / 16;
    BIGNUM *prime;

    randombytes_buf_deterministic(bytes, size, seed);
    bytes[0] |= 0xc0;
    bytes[size - 1] |= 1;
    prime = BN_bin2bn(bytes, (int)size, NULL);
    ck_assert(prime != NULL && BN_add_word(prime, distances[bits == 4096][index]) == 1);
    return prime;
}

/* The keys 0 and 1 have the same primes in different orders. */
static EVP_PKEY *known_pkey(unsigned bits, unsigned index)
{
    static const char *const names[] = {
        OSSL_PKEY_PARAM_RSA_FACTOR1,   OSSL_PKEY_PARAM_RSA_FACTOR2,
        OSSL_PKEY_PARAM_RSA_N,         OSSL_PKEY_PARAM_RSA_E,
        OSSL_PKEY_PARAM_RSA_D,         OSSL_PKEY_PARAM_RSA_EXPONENT1,
        OSSL_PKEY_PARAM_RSA_EXPONENT2, OSSL_PKEY_PARAM_RSA_COEFFICIENT1};
    enum { P, Q, N, E, D, DP, DQ, Q_INVERSE, PARTS };
    EVP_PKEY_CTX *maker = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    BN_CTX *ctx = BN_CTX_new();
    BIGNUM *part[PARTS];
    OSSL_PARAM *params;
    EVP_PKEY *pkey = NULL;

    for (unsigned i = 0; i < PARTS; i++) {
        part[i] = i <= Q ? known_prime(bits, (index + i) % 2) : BN_new();
    }
    ck_assert(BN_mul(part[N], part[P], part[Q], ctx) && BN_set_word(part[E], 65537) &&
              BN_sub(part[DP], part[P], BN_value_one()) &&
              BN_sub(part[DQ], part[Q], BN_value_one()) &&
              BN_mul(part[D], part[DP], part[DQ], ctx) &&
              BN_mod_inverse(part[D], part[E], part[D], ctx) &&
              BN_mod_inverse(part[DP], part[E], part[DP], ctx) &&
              BN_mod_inverse(part[DQ], part[E], part[DQ], ctx) &&
              BN_mod_inverse(part[Q_INVERSE], part[Q], part[P], ctx));
    for (unsigned i = 0; i < PARTS; i++) {
        ck_assert(OSSL_PARAM_BLD_push_BN(builder, names[i], part[i]));
    }
    params = OSSL_PARAM_BLD_to_param(builder);
    ck_assert(EVP_PKEY_fromdata_init(maker) == 1 &&
              EVP_PKEY_fromdata(maker, &pkey, EVP_PKEY_KEYPAIR, params) == 1);
    for (unsigned i = 0; i < PARTS; i++) {
        BN_free(part[i]);
    }
    OSSL_PARAM_free(params);
    OSSL_PARAM_BLD_free(builder);
    EVP_PKEY_CTX_free(maker);
    BN_CTX_free(ctx);
    return pkey;
}

/* All tests and kernels share these keys. */
static EVP_PKEY *choose_pkey(unsigned bits, unsigned index)
{
    static EVP_PKEY *made[3][KEYS];
    EVP_PKEY **pkey = &made[bits / 1024 - 2][index];

    if (*pkey == NULL) {
        *pkey = bits == 2048 ? EVP_RSA_gen(bits) : known_pkey(bits, index % 2);
    }
    return *pkey;
}

/* Check calls this in the parent process, before each group of tests. There is a group for each
 * kernel. */
static void choose_kernel(void)
{
    const char *only = getenv("CK_RUN_CASE");
    static unsigned index;

    while (only != NULL && strcmp(only, kernels_tested(index)->name) != 0) {
        index++;
    }
    kernels_use(kernels_tested(index++));
    for (unsigned i = 0; i < 3 * KEYS; i++) {
        (void)choose_pkey(sizes[i / KEYS], i % KEYS);
    }
}

static void make_keys(unsigned bits)
{
    assert_ok(secret_setup());
    for (unsigned i = 0; i < KEYS; i++) {
        pkeys[i] = choose_pkey(bits, i);
        ck_assert_ptr_nonnull(pkeys[i]);
        assert_ok(rsa8_key_new(pkeys[i], &keys[i]));
        ck_assert_uint_eq(rsa8_key_size(keys[i])->bits, bits);
    }
}

static void free_keys(void)
{
    for (unsigned i = 0; i < KEYS; i++) {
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

START_TEST(results_are_openssls_for_few_and_many_jobs)
{
    size_t size = sizes[_i] / 8;
    uint8_t input[RSA8_JOBS_MAX][MODULUS_SIZE_MAX], expected[MODULUS_SIZE_MAX];
    uint8_t output[RSA8_JOBS_MAX][MODULUS_SIZE_MAX];
    struct rsa8_job jobs[RSA8_JOBS_MAX];

    make_keys(sizes[_i]);
    for (unsigned batch = 0; batch < (kernels_are_emulated() ? emulated_batches : batches)[_i];
         batch++) {
        unsigned count = batch * 5 % RSA8_JOBS_MAX + 1; /* few and many in turn */

        for (unsigned i = 0; i < count; i++) {
            /* The batches alternate between several keys and one key. */
            unsigned key = batch % 3 != 2 ? i % KEYS : 0;

            choose_input(input[i], size, batch * 7 + i);
            jobs[i] = (struct rsa8_job){keys[key], input[i], output[i]};
        }
        ck_assert_uint_eq(rsa8_run(jobs, count), (1u << count) - 1);
        for (unsigned i = 0; i < count; i++) {
            unsigned key = batch % 3 != 2 ? i % KEYS : 0;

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
    for (unsigned used = 0; used < 300; used += 7) {
        ck_assert_uint_eq(rsa8_run(jobs, 7), 0x7f);
        ck_assert_mem_eq(output, expected, sizeof output);
    }
    free_keys();
}
END_TEST

/* A fault in one half would reveal the other prime. */
START_TEST(a_wrong_result_does_not_leave_and_the_others_do)
{
    uint8_t input[256] = {0}, output[RSA8_JOBS_MAX][256], untouched[256];
    struct rsa8_job jobs[RSA8_JOBS_MAX];

    make_keys(2048);
    memset(untouched, 0x55, sizeof untouched);
    input[255] = 2;
    for (unsigned i = 0; i < 2 * RSA8_JOBS_MAX; i += kernels_are_emulated() ? 5 : 1) {
        unsigned count = i % RSA8_JOBS_MAX + 1;
        uint64_t *numbers = rsa8_key_numbers(keys[1]);
        const struct rsa8_size *size = rsa8_key_size(keys[1]);
        size_t place = i < RSA8_JOBS_MAX ? size->prime_place : size->exponent_place;
        unsigned wrong = count > 1 ? count - 1 : 1; /* the last job, or none */

        memset(output, 0x55, sizeof output);
        for (unsigned j = 0; j < count; j++) {
            jobs[j] = (struct rsa8_job){keys[j == wrong ? 1 : 2], input, output[j]};
        }
        numbers[place] ^= 4;
        ck_assert_uint_eq(rsa8_run(jobs, count), ((1u << count) - 1) & ~(1u << wrong));
        numbers[place] ^= 4;
        ck_assert_mem_eq(output[wrong], untouched, sizeof untouched);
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
    ck_assert_uint_eq(count_on_stack(numbers[rsa8_key_size(keys[0])->prime_place]), 0);
    ck_assert_uint_eq(count_on_stack(numbers[rsa8_key_size(keys[0])->exponent_place]), 0);
    free_keys();
}
END_TEST

START_TEST(no_blinding_factor_stays_on_the_stack)
{
    static uint64_t before[RSA8_NUMBERS_SIZE_MAX / sizeof(uint64_t)];
    const uint64_t *numbers;
    unsigned digits = 0, found = 0;
    size_t size;

    if (has_large_frames()) {
        return;
    }
    make_keys(2048);
    numbers = rsa8_key_numbers(keys[0]);
    size = rsa8_key_size(keys[0])->numbers_size;
    memcpy(before, numbers, size);
    ck_assert(rsa8_key_renew(keys[0]));
    for (size_t i = 0; i < size / sizeof(uint64_t); i++) {
        if (numbers[i] != before[i] && numbers[i] > UINT16_MAX) {
            digits++;
            found += count_on_stack(numbers[i]) > 0;
        }
    }
    ck_assert_uint_gt(digits, 500);
    ck_assert_uint_lt(found, 4); /* This loop may spill the digit that it looks for. */
    free_keys();
}
END_TEST

#ifdef __x86_64__
/* Run @job, and copy the lower 256 bits of each vector register directly afterwards. */
static __attribute__((noinline)) void run_and_copy(const struct rsa8_job *job, uint8_t *registers)
{
    (void)rsa8_run(job, 1);
    __asm__ volatile(".irp i,0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15\n\t"
                     "vmovdqu %%ymm\\i, 32*\\i(%0)\n\t"
                     ".endr" ::"r"(registers)
                     : "memory");
    if (__builtin_cpu_supports("avx512vl")) {
        __asm__ volatile(".irp i,16,17,18,19,20,21,22,23,24,25,26,27,28,29,30,31\n\t"
                         "vmovdqu64 %%ymm\\i, 32*\\i(%0)\n\t"
                         ".endr" ::"r"(registers)
                         : "memory");
    }
}

START_TEST(nothing_stays_in_the_vector_registers)
{
    static uint8_t registers[32 * 32];
    uint8_t input[256] = {[255] = 3}, output[256] = {0};

    make_keys(2048);
    run_and_copy(&(struct rsa8_job){keys[0], input, output}, registers);
    ck_assert(!sodium_is_zero(output, sizeof output));
    ck_assert(sodium_is_zero(registers, sizeof registers));
    free_keys();
}
END_TEST
#endif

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

    if (kernels_tested(0) == NULL) {
        return kernels_skip();
    }
    suite = suite_create("rsa8");
    for (unsigned i = 0; kernels_tested(i) != NULL; i++) {
        TCase *tcase = tcase_create(kernels_tested(i)->name);

        kernels_use(kernels_tested(i));
        tcase_add_unchecked_fixture(tcase, choose_kernel, NULL);
        tcase_set_timeout(tcase, 120);
        tcase_add_loop_test(tcase, results_are_openssls_for_few_and_many_jobs, 0, 3);
        tcase_add_test(tcase, a_wrong_result_does_not_leave_and_the_others_do);
        if (!kernels_are_emulated()) {
            tcase_add_test(tcase, blinding_is_renewed_before_it_is_worn);
            tcase_add_test(tcase, nothing_of_a_key_stays_on_the_stack);
            tcase_add_test(tcase, no_blinding_factor_stays_on_the_stack);
#ifdef __x86_64__
            tcase_add_test(tcase, nothing_stays_in_the_vector_registers);
#endif
        } else {
            (void)puts("skipped: the processor has no AVX-512 IFMA");
        }
        if (i == 0) {
            tcase_add_test(tcase, other_keys_are_refused);
        }
        suite_add_tcase(suite, tcase);
    }
    return test_main(suite);
}
