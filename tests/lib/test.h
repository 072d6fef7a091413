/* Shared by all test programs: suites, and a temporary directory. */
#ifndef QH_TESTS_LIB_TEST_H
#define QH_TESTS_LIB_TEST_H

#include <check.h>
#include <stdbool.h>
#include <stddef.h>

#define TEST_SKIPPED 77 /* the exit status of a test that cannot run here, as Automake has it */

struct test_suite {
    const char *file;
    int (*main)(int argc, char **argv);
    bool threads;
    char name[64]; /* "x" for test_x.c */
    struct test_suite *next;
};

/* Each file test_x.c ends with one of these and a function body, in place of main(). The body
 * returns test_main(), or prints "skipped: WHY" and returns TEST_SKIPPED. All files of a folder
 * are one program, whose arguments name the suites to run. A test that starts its own program again
 * enters the same body, with @argc and @argv. ThreadSanitizer runs the suites with threads. */
#define TEST_MAIN() TEST_MAIN_AS(false)
#define TEST_MAIN_WITH_THREADS() TEST_MAIN_AS(true)

#define TEST_MAIN_AS(with_threads)                                            \
    static int suite_main(int argc, char **argv);                             \
    __attribute__((constructor)) static void register_suite(void)             \
    {                                                                         \
        static struct test_suite suite = {                                    \
            .file = __FILE__, .main = suite_main, .threads = (with_threads)}; \
        test_register(&suite);                                                \
    }                                                                         \
    static int suite_main(__attribute__((unused)) int argc, __attribute__((unused)) char **argv)

void test_register(struct test_suite *suite);

/* Marks an array of bytes that a string fills wholly, so that it has no room for the NUL. */
#if __has_attribute(nonstring)
#define TEST_NONSTRING __attribute__((nonstring))
#else
#define TEST_NONSTRING
#endif

/* Declare the function that takes all calls of @function in a program that is linked with
 * -Wl,--wrap=function. */
#define TEST_WRAPS(function) __typeof__(function) __wrap_##function

/* Run @suite, each test in its own process, and return the exit status. scripts/test reads the last
 * line that Check prints ("100%: Checks: 12, Failures: 0, Errors: 0"). CK_RUN_CASE=name in the
 * environment runs only the group of tests that tcase_create() gave this name. */
int test_main(Suite *suite);

/* Make a new empty directory below $TMPDIR (or /tmp). Aborts on failure. The caller passes it to
 * test_remove_dir(). */
void test_make_dir(char *ret_path, size_t room);
void test_remove_dir(const char *path);

#endif
