/* Tests which kernel a build chooses, and what the batches do with and without one. */
#include "crypto/lanes/kernel.h"

#include <stdio.h>
#include <stdlib.h>

#include "crypto/batch/p256.h"
#include "tests/emulated/kernels.h"
#include "tests/unit/fixture/crypto_fixture.h"

/* The Makefile compiles kernel.c twice more under these names, with -O0 and with -O1. */
__typeof__(kernel_usable) kernel_usable_O0, kernel_usable_O1;

/* Does a line of /proc/cpuinfo begin with @key and contain @text? */
static bool processor_has(const char *key, const char *text)
{
    FILE *file = fopen("/proc/cpuinfo", "re");
    char *line = NULL;
    size_t room = 0;
    bool has = false;

    ck_assert_ptr_nonnull(file);
    while (!has && getline(&line, &room, file) > 0) {
        has = strncmp(line, key, strlen(key)) == 0 && strstr(line, text) != NULL;
    }
    free(line);
    (void)fclose(file);
    return has;
}

START_TEST(an_optimised_build_has_the_kernels_of_the_processor_with_the_fastest_first)
{
    bool may_be_narrow = processor_has("cpu family", ": 21") || processor_has("cpu family", ": 23");
    const struct kernel *kernel = kernel_usable_O1(0);
    unsigned rank = 0;

    if (processor_has("flags", " avx512ifma")) {
        ck_assert_pstr_eq(kernel != NULL ? kernel->name : NULL, "AVX-512 IFMA");
        kernel = kernel_usable_O1(++rank);
    }
    if (processor_has("flags", " avx2") && (kernel != NULL || !may_be_narrow)) {
        ck_assert_pstr_eq(kernel != NULL ? kernel->name : NULL, "AVX2");
        kernel = kernel_usable_O1(++rank);
    }
    ck_assert_ptr_null(kernel);
}
END_TEST

START_TEST(a_build_without_optimisation_has_no_batches)
{
    struct mech_batch *batch = NULL;
    struct mech_p256 *signatures = NULL;

    ck_assert_ptr_null(kernel_usable_O0(0));
    kernels_use(kernel_usable_O0(0));
    ck_assert(!rsa8_available());
    ck_assert(!p256x8_available());
    ck_assert(!rsa8_pays(2048, RSA8_JOBS_MAX));
    ck_assert_int_eq(mech_batch_new(&batch), QH_EMECHANISM);
    ck_assert_int_eq(mech_p256_new(&signatures), QH_EMECHANISM);
}
END_TEST

START_TEST(a_kernel_without_p256_has_batches_of_two_or_more_rsa_operations)
{
    static const struct kernel kernel = {.name = "only RSA"};
    struct mech_p256 *signatures = NULL;

    kernels_use(&kernel);
    ck_assert(rsa8_available());
    for (unsigned bits = 2048; bits <= 4096; bits += 1024) {
        ck_assert(!rsa8_pays(bits, 1));
        ck_assert(rsa8_pays(bits, 2));
    }
    ck_assert_int_eq(mech_p256_new(&signatures), QH_EMECHANISM);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("kernel");
    TCase *tcase = tcase_create("kernel");

    tcase_add_test(tcase,
                   an_optimised_build_has_the_kernels_of_the_processor_with_the_fastest_first);
    tcase_add_test(tcase, a_build_without_optimisation_has_no_batches);
    tcase_add_test(tcase, a_kernel_without_p256_has_batches_of_two_or_more_rsa_operations);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
