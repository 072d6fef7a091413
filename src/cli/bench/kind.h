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

/* Make a key for the operation, and measure its use. The key is a session object, so the cluster
 * stores nothing. Errors: those of the library and of bench_load_run(). */
QH_RESULT bench_kind_measure(const struct bench_kind *kind, struct quadhsm_token *token,
                             struct bench_extent extent, struct bench_result *result);
/* The same with a key in this process. @result stays zero if this machine's OpenSSL lacks the
 * algorithm. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT bench_kind_measure_here(const struct bench_kind *kind, struct bench_extent extent,
                                  struct bench_result *result);

#endif
