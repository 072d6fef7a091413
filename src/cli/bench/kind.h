/* The operations that `quadhsm bench` measures, both in a cluster and with OpenSSL on this
 * machine. */
#ifndef QH_CLI_BENCH_KIND_H
#define QH_CLI_BENCH_KIND_H

#include "cli/bench/load.h"
#include "client/quadhsm.h"
#include "crypto/mech/mech.h"

#define BENCH_DATA_SIZE 1024u

struct bench_kind {
    const char *name; /* rsa-2048 */
    const char *title;
    uint64_t mechanism;
    CK_KEY_TYPE type;
    unsigned size; /* bits of RSA, or the parameter set of ML-DSA */
    const char *curve;
    bool by_default;
};

/* The table; ends with name NULL. */
extern const struct bench_kind bench_kinds[];
const struct bench_kind *bench_kind_find(const char *name); /* NULL: there is none */

/* Make a key for the operation, and a load that uses the key. The key is a session object, so the
 * cluster stores nothing. @ret_load->data stays valid until bench_kind_close().
 * Returns a QUADHSM_* code. */
int bench_kind_open_cluster(const struct bench_kind *kind, struct quadhsm_token *token,
                            struct bench_load *ret_load);
/* The same with a key in this process. Errors: QH_EUNSUPPORTED (this machine's OpenSSL lacks the
 * algorithm), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT bench_kind_open_local(const struct bench_kind *kind, struct bench_load *ret_load);
void bench_kind_close(struct bench_load *load); /* data NULL is allowed */

#endif
