/* What a handle remembers for reread.h. */
#ifndef QH_CLIENT_CLUSTER_REREAD_STATE_H
#define QH_CLIENT_CLUSTER_REREAD_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/os/file.h"

/* The versions of the files that the handle has read. */
struct reread {
    struct file_stamp config, cache, ca, certificate, key;
    bool config_due, tls_due; /* the files have changed, and could not be used yet */
    uint64_t look_ms;         /* when to look again */
};

#endif
