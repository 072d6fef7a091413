/* Computes the checksum of a snapshot while another thread reads the records. */
#include "raft-glue/log/snapload.h"

#include "base/os/thread.h"

struct checking {
    struct bytes encoded;
    enum qh_err err;
};

static void *check(void *data)
{
    struct checking *checking = data;

    checking->err = store_snapshot_verify(checking->encoded);
    return NULL;
}

QH_RESULT snapload_decode(struct bytes encoded, struct store **ret_store)
{
    struct checking checking = {.encoded = encoded, .err = QH_OK};
    struct store *store = NULL;
    struct thread thread;
    enum qh_err err;

    if (thread_start(check, &checking, 0, &thread) != QH_OK) {
        return store_snapshot_decode(encoded, ret_store);
    }
    err = store_snapshot_decode_unverified(encoded, &store);
    thread_join(&thread);
    if (checking.err != QH_OK) {
        err = checking.err; /* the decoded records are not valid */
    }
    if (err != QH_OK) {
        store_free(store);
        return err;
    }
    *ret_store = store;
    return QH_OK;
}
