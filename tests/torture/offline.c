/* Examines data directories with `quadhsmd --check-data` and qh-keys. */
#include "tests/torture/offline.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/lib/driver.h"

#define OUTPUT_SIZE 4096u

/* Returns whether the tool succeeded. If it failed, its output is printed. */
static bool run_tool(const char *const *argv, char *ret_output)
{
    int status = driver_run(argv, ret_output, OUTPUT_SIZE);

    if (status != 0) {
        (void)printf("  %s %s: exit status %d: %s\n", argv[0], argv[1], status, ret_output);
    }
    return status == 0;
}

static bool check_directory(const char *program, const char *dir)
{
    char output[OUTPUT_SIZE];

    return run_tool(DRIVER_WORDS(program, "--check-data", dir), output);
}

/* The last line is "DIR: N keys, M missing". Without that line, all keys count as missing. */
static uint64_t parse_missing(const char *output, uint64_t all)
{
    const char *found = strstr(output, " keys, ");

    return found == NULL ? all : strtoull(found + strlen(" keys, "), NULL, 10);
}

static void search_directory(const char *program, const char *dir, const char *keys_path,
                             uint64_t all, struct offline_result *result)
{
    char output[OUTPUT_SIZE];
    bool passed = run_tool(DRIVER_WORDS(program, dir, keys_path), output);
    uint64_t missing = parse_missing(output, all);

    result->missing += missing;
    result->holding += passed && missing == 0;
}

struct offline_result offline_examine(const struct cluster *cluster, const struct writer *writer,
                                      const bool *among)
{
    struct offline_result result = {0};
    char *program = driver_path("..", "quadhsmd"), *keys_program = driver_path("", "qh-keys");
    char *keys_path = driver_format("%s/acknowledged", cluster->dir);
    const char *argv[2 + CLUSTER_NODES_MAX + 1] = {program, "--check-data"};
    char output[OUTPUT_SIZE];

    if (!writer_save(writer, keys_path)) {
        (void)printf("  %s cannot be written\n", keys_path);
        (void)unlink(keys_path); /* the search then finds no key */
    }

    for (unsigned i = 0; i < cluster->count; i++) {
        char *dir = cluster->nodes[i].dir;

        if ((among != NULL && !among[i]) || access(dir, F_OK) != 0) {
            continue;
        }
        argv[2 + result.directories++] = dir;
        result.whole += check_directory(program, dir);
        search_directory(keys_program, dir, keys_path, writer->ack_count, &result);
    }
    if (result.directories == 1 || run_tool(argv, output)) {
        result.equal = result.directories;
    }
    free(program);
    free(keys_program);
    free(keys_path);
    return result;
}

bool offline_passed(const struct offline_result *result)
{
    return result->directories > 0 && result->whole == result->directories &&
           result->equal == result->directories && result->holding == result->directories;
}
