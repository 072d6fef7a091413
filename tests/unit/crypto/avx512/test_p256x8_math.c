/* Tests the arithmetic of the AVX-512 kernel for P-256, and the wiping of its registers. */
#include "tests/unit/fixture/p256x8_math_cases.h"

/* The test checks registers that the compiler does not use here. */
START_TEST(registers_are_wiped)
{
    static uint64_t lanes[2][LANES];

    __asm__ volatile("vpternlogq $255, %%zmm21, %%zmm21, %%zmm21" ::: "xmm21");
    __asm__ volatile("vmovdqu64 %%zmm21, %0" : "=m"(lanes[0]));
    wipe_registers();
    __asm__ volatile("vmovdqu64 %%zmm21, %0" : "=m"(lanes[1]));
    for (int i = 0; i < LANES; i++) {
        ck_assert_uint_eq(lanes[0][i], UINT64_MAX);
        ck_assert_uint_eq(lanes[1][i], 0);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite;
    TCase *tcase;

    if (!p256x8_available()) {
        (void)puts(__builtin_cpu_supports("avx512ifma")
                       ? "skipped: a build without optimisation has no batches"
                       : "skipped: the processor has no AVX-512 IFMA");
        return TEST_SKIPPED;
    }
    suite = make_suite(2000);
    tcase = tcase_create("registers");
    tcase_add_test(tcase, registers_are_wiped);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
