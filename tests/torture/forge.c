/* Simulates an attacker who controls a witness's disk, by appending a log entry that deletes all
 * partitions. A delete does not need the cluster key.
 *
 *   qh-forge DIR    the data directory of a witness that does not run */
#include <raft.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/assert.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/entry/entry.h"
#include "raft-glue/io/io.h"
#include "store/txn.h"

#define SEGMENT_SIZE (8u << 20)

static bool done;

static bool delete_record(void *data, const struct store_record *record)
{
    txn_build_delete(data, record->key);
    return true;
}

static struct raft_buffer forge_entry(const char *dir)
{
    static const uint8_t id[ONCE_ID_SIZE] = {1};
    struct txn_builder builder;
    struct buffer transaction;
    struct raft_buffer entry;
    struct store *store;
    uint64_t index;
    enum qh_err err = datadir_load_store(dir, UINT64_MAX, &store, &index);

    if (err != QH_OK) {
        (void)fprintf(stderr, "qh-forge: %s: %s\n", dir, err_message(err));
        exit(1);
    }
    txn_build_plain(&builder, id, 0);
    store_scan(store, (struct bytes){(const uint8_t *)"p/", 2}, (struct bytes){0}, delete_record,
               &builder);
    QH_ASSERT(txn_build_end(&builder, &transaction) == QH_OK);
    entry.len = entry_size(1, transaction.size);
    entry.base = raft_malloc(entry.len);
    QH_ASSERT(entry.base != NULL);
    entry_encode(&(struct bytes){transaction.base, transaction.size}, 1, entry.base, entry.len);
    (void)printf("%u partitions deleted at index %llu\n",
                 (unsigned)store_count_prefix(store, (struct bytes){(const uint8_t *)"p/", 2}),
                 (unsigned long long)index + 1);
    return entry;
}

static void on_tick(struct raft_io *io)
{
    (void)io;
}

static void on_message(struct raft_io *io, struct raft_message *message)
{
    (void)io;
    (void)message;
}

static void on_appended(struct raft_io_append *request, int status)
{
    (void)request;
    QH_ASSERT(status == 0);
    done = true;
}

/* Append as a libraft leader does, with the term of the last entry. */
static void append(const char *dir, struct raft_buffer buffer)
{
    struct raft_io_append request = {0};
    struct raft_entry *entries, forged = {.type = RAFT_COMMAND, .buf = buffer};
    struct raft_snapshot *snapshot;
    struct link link;
    uv_loop_t loop;
    raft_index start;
    raft_term term;
    raft_id vote;
    size_t count;
    char path[300];

    (void)snprintf(path, sizeof path, "%s/raft", dir);
    QH_ASSERT(uv_loop_init(&loop) == 0);
    QH_ASSERT(link_init(&link, &loop, path, SEGMENT_SIZE) == QH_OK);
    QH_ASSERT(link.io.init(&link.io, 1, "forger") == 0);
    QH_ASSERT(link.io.load(&link.io, &term, &vote, &snapshot, &start, &entries, &count) == 0);
    QH_ASSERT(link.io.start(&link.io, 1000, on_tick, on_message) == 0);
    forged.term = count > 0 ? entries[count - 1].term : snapshot->term;
    QH_ASSERT(link.io.append(&link.io, &request, &forged, 1, on_appended) == 0);
    while (!done) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        (void)fprintf(stderr, "usage: qh-forge DIR\n");
        return 2;
    }
    heap_install();
    append(argv[1], forge_entry(argv[1]));
    (void)fflush(stdout);
    _exit(0); /* like a process that is killed */
}
