/* Runs a suite of Check, and provides the temporary directory of the test programs. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/lib/driver.h"

int test_main(Suite *suite)
{
    SRunner *runner = srunner_create(suite);
    int failed, ran;

    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    ran = srunner_ntests_run(runner);
    srunner_free(runner);
    if (ran == 0) {
        (void)puts("skipped: no test ran; CK_RUN_CASE takes a name that tcase_create() was given");
        return TEST_SKIPPED;
    }
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

void test_make_dir(char *ret_path, size_t room)
{
    const char *base = getenv("TMPDIR");
    int length;

    length = snprintf(ret_path, room, "%s/quadhsm-test.XXXXXX", base != NULL ? base : "/tmp");
    if (length < 0 || (size_t)length >= room || mkdtemp(ret_path) == NULL) {
        perror("mkdtemp");
        abort();
    }
}

void test_remove_dir(const char *path)
{
    driver_remove_tree(path);
}
