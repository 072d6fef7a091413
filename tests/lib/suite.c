/* The main function of a program of unit tests. It runs the suites that TEST_MAIN() registered. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/lib/test.h"

/* Names the suite of a process, so that a test can start its own program again. */
#define SUITE_VARIABLE "QH_SUITE"

static struct test_suite *suites; /* sorted by file */

void test_register(struct test_suite *suite)
{
    const char *name = strrchr(suite->file, '/') + strlen("/test_");
    struct test_suite **place = &suites;

    (void)snprintf(suite->name, sizeof suite->name, "%.*s", (int)strcspn(name, "."), name);
    while (*place != NULL && strcmp((*place)->name, suite->name) < 0) {
        place = &(*place)->next;
    }
    suite->next = *place;
    *place = suite;
}

static const struct test_suite *find(const char *name)
{
    for (const struct test_suite *suite = suites; suite != NULL; suite = suite->next) {
        if (strcmp(suite->name, name) == 0) {
            return suite;
        }
    }
    (void)fprintf(stderr, "There is no suite \"%s\". Name some of these, or none for all:\n", name);
    for (const struct test_suite *suite = suites; suite != NULL; suite = suite->next) {
        (void)fprintf(stderr, "  %s\n", suite->name);
    }
    exit(2);
}

/* Returns EXIT_SUCCESS, TEST_SKIPPED or EXIT_FAILURE. Each suite has a process of its own, because
 * some change what a process has only once, such as OpenSSL's allocator. */
static int run(const struct test_suite *suite, char *program)
{
    pid_t child;
    int status;

    (void)fflush(stdout);
    child = fork();
    if (child == 0) {
        char *arguments[] = {program, NULL};

        exit(setenv(SUITE_VARIABLE, suite->name, 1) == 0 ? suite->main(1, arguments)
                                                         : EXIT_FAILURE);
    }
    if (child < 0 || waitpid(child, &status, 0) != child) {
        (void)printf("FAILED: the suite %s has no process: %s\n", suite->name, strerror(errno));
        return EXIT_FAILURE;
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == TEST_SKIPPED) {
        /* scripts/testing/outcome.py drops this line if the suite has given its own reason. */
        (void)printf("skipped: the whole suite %s\n", suite->name);
    }
    if (WIFEXITED(status) && (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == TEST_SKIPPED)) {
        return WEXITSTATUS(status);
    }
    if (WIFEXITED(status)) {
        (void)printf("FAILED: the suite %s, with exit status %d\n", suite->name,
                     WEXITSTATUS(status));
    } else {
        (void)printf("FAILED: the suite %s, by signal %d\n", suite->name, WTERMSIG(status));
    }
    return EXIT_FAILURE;
}

/* A program is skipped only if all of its suites are. */
static int combine(int so_far, int status)
{
    return so_far == EXIT_FAILURE || status == TEST_SKIPPED ? so_far : status;
}

int main(int argc, char **argv)
{
    const char *inherited = getenv(SUITE_VARIABLE);
    bool threads_only = getenv("QH_THREADS_ONLY") != NULL;
    int status = TEST_SKIPPED;

    /* The client's log runs, but its lines stay out of this machine's syslog. */
    (void)setenv("QUADHSM_LOG", "syslog=/dev/null", 0);
    /* Check's own limit of 4 s would end a test that waits for a busy disk. */
    (void)setenv("CK_DEFAULT_TIMEOUT", "30", 0);
    if (inherited != NULL) {
        return find(inherited)->main(argc, argv);
    }
    for (int i = 1; i < argc; i++) {
        status = combine(status, run(find(argv[i]), argv[0]));
    }
    for (const struct test_suite *suite = suites; argc == 1 && suite != NULL; suite = suite->next) {
        if (suite->threads || !threads_only) {
            status = combine(status, run(suite, argv[0]));
        }
    }
    return status;
}
