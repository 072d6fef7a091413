/* Knows whether this node computes correctly: which self-tests it failed at its start, and whether
 * its processor has given a wrong result since. The node refuses what it cannot do right, and tells
 * the other members. Only a restart ends either state.
 * Thread: any, after soundness_start(). */
#ifndef QH_NODE_JOBS_SOUNDNESS_H
#define QH_NODE_JOBS_SOUNDNESS_H

#include "crypto/batch/self_test.h"
#include "hsm/rules.h"
#include "node/control/job.h"

/* Run the self-tests, and log the result. Thread: before any other. */
void soundness_start(bool with_batches);
/* Both are zero if no tests have run, as on a witness. */
struct self_test soundness_tests(void);
unsigned soundness_tests_ms(void);

/* Has any self-test failed, or has any result been wrong? */
bool soundness_has_failed(void);

/* Have batches failed their self-test, or has any result been wrong? OpenSSL then does their work.
 */
bool soundness_forbids_batches(void);

/* May this node use the mechanism @type, and may it serve the objects of a partition with @rules?
 * Errors: QH_ESYSTEM with *ret_why; clients of all releases then ask another node. */
QH_RESULT soundness_judge_mechanism(uint64_t type, const char **ret_why);
QH_RESULT soundness_judge_partition(const struct rules *rules, const char **ret_why);

/* Translate the result of mech_sign(), mech_decrypt() or mech_unwrap(). A bad key is no fault of
 * the node, so QH_ECORRUPT becomes QH_EKEYTYPE with *ret_why. */
QH_RESULT soundness_blame(enum qh_err err, const char **ret_why);

/* Logs wrong results, and puts both states into this node's reports. */
extern const struct job_type soundness_job;

#endif
