/* qh-keys DIR FILE checks that a data directory has all the listed records. FILE has one key per
 * line, in hex. No node may run on the directory.
 *
 * Exit status: 0 all are there, 1 some are missing (it says which), 2 wrong usage. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "raft-glue/disk/datadir.h"
#include "store/store.h"

#define EXIT_WRONG 1
#define EXIT_USAGE 2
#define MISSING_SHOWN_MAX 20u
#define LINE_LENGTH_MAX (2 * STORE_KEY_SIZE_MAX + 2)

static int failed(const char *dir, enum qh_err err)
{
    (void)printf("%s: %s (%s)\n", dir, err_message(err), err_name(err));
    return EXIT_WRONG;
}

/* Returns 0 if the record exists, 1 if it is missing, and -1 if the line is not a key. */
static int look_up(const struct store *store, const char *line)
{
    uint8_t key[STORE_KEY_SIZE_MAX];
    struct store_record record;
    const char *end;
    size_t size;

    if (sodium_hex2bin(key, sizeof(key), line, strlen(line), NULL, &size, &end) != 0 || *end != 0 ||
        size == 0) {
        return -1;
    }
    return store_get(store, (struct bytes){key, size}, &record) ? 0 : 1;
}

static int look_up_all(const struct store *store, const char *dir, FILE *file)
{
    char line[LINE_LENGTH_MAX + 1];
    uint64_t missing = 0;
    uint64_t count = 0;

    while (fgets(line, sizeof(line), file) != NULL) {
        int found;

        line[strcspn(line, "\n")] = 0;
        if (line[0] == 0) {
            continue;
        }
        found = look_up(store, line);
        if (found < 0) {
            (void)printf("not a key in hex: %s\n", line);
            return EXIT_USAGE;
        }
        count++;
        if (found == 1 && missing++ < MISSING_SHOWN_MAX) {
            (void)printf("%s: missing %s\n", dir, line);
        }
    }
    if (ferror(file)) {
        (void)printf("the list of keys cannot be read\n");
        return EXIT_USAGE;
    }
    (void)printf("%s: %" PRIu64 " keys, %" PRIu64 " missing\n", dir, count, missing);
    return missing == 0 ? EXIT_SUCCESS : EXIT_WRONG;
}

static int look_into(const char *dir, const char *path)
{
    struct store *store;
    uint64_t index;
    enum qh_err err;
    FILE *file;
    int status;

    file = fopen(path, "re");
    if (file == NULL) {
        (void)printf("%s cannot be opened\n", path);
        return EXIT_USAGE;
    }
    err = datadir_load_store(dir, UINT64_MAX, &store, &index);
    if (err == QH_OK) {
        status = look_up_all(store, dir, file);
        store_free(store);
    } else {
        status = failed(dir, err);
    }
    (void)fclose(file);
    return status;
}

int main(int argc, char **argv)
{
    if (sodium_init() < 0) {
        return EXIT_WRONG;
    }
    if (argc != 3) {
        (void)fprintf(stderr, "usage: qh-keys DIR FILE\n");
        return EXIT_USAGE;
    }
    return look_into(argv[1], argv[2]);
}
