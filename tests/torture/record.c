/* Extracts the newest value below a prefix from the records of a stopped node, in its stored form,
 * so that a scenario can search disks for it:
 *
 *   qh-record DIR PREFIX FILE
 *
 * DIR is the node's data directory, PREFIX begins the record's key: o/ for objects. The first
 * bytes, a version and a counter that many values have, are left out. */
#include <stdio.h>
#include <string.h>

#include "base/secret.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/disk/datadir.h"

#define HEAD_SIZE 16u

static bool visit(void *data, const struct store_record *record)
{
    struct store_record *newest = data;

    if (record->mod_revision >= newest->mod_revision) {
        *newest = *record;
    }
    return true;
}

int main(int argc, char **argv)
{
    struct store_record newest = {.mod_revision = 0};
    struct store *store;
    uint64_t index;
    FILE *file;
    bool written;

    if (argc != 4) {
        (void)fprintf(stderr, "usage: qh-record DIR PREFIX FILE\n");
        return 2;
    }
    heap_install();
    if (secret_setup() != QH_OK ||
        datadir_load_store(argv[1], UINT64_MAX, &store, &index) != QH_OK) {
        return 1; /* the reason has been logged */
    }
    store_scan(store, (struct bytes){(const uint8_t *)argv[2], strlen(argv[2])},
               (struct bytes){NULL, 0}, visit, &newest);
    file = newest.value.size > HEAD_SIZE ? fopen(argv[3], "we") : NULL;
    if (file == NULL) {
        (void)fprintf(stderr, "no record below %s, or %s cannot be written\n", argv[2], argv[3]);
        return 1;
    }
    written = fwrite(newest.value.base + HEAD_SIZE, newest.value.size - HEAD_SIZE, 1, file) == 1;
    written = fclose(file) == 0 && written;
    store_free(store);
    return written ? 0 : 1;
}
