/* Keeps the result of the self-tests, and reports wrong results, damaged records and the faults of
 * the usage log. */
#include "node/jobs/soundness.h"

#include "base/clock.h"
#include "base/explain.h"
#include "base/log.h"
#include "crypto/mech/check.h"
#include "health/facts.h"
#include "node/usage/usage.h"
#include "wire/detail.h"

static struct self_test tests;
static unsigned tests_ms;

void soundness_start(bool with_batches)
{
    uint64_t began_ms = clock_monotonic_ms();
    char names[FACTS_TEXT_ROOM];

    tests = self_test_run(with_batches);
    tests_ms = (unsigned)(clock_monotonic_ms() - began_ms);
    if (tests.failed != 0) {
        facts_families(tests.failed, names);
        log_error("self-tests have failed, so this node does not use their code: check its OpenSSL "
                  "and its hardware, then restart it; failed=\"%s\"",
                  names);
    }
}

struct self_test soundness_tests(void)
{
    return tests;
}

unsigned soundness_tests_ms(void)
{
    return tests_ms;
}

bool soundness_has_failed(void)
{
    return tests.failed != 0 || mech_check_wrong_results() > 0;
}

bool soundness_forbids_batches(void)
{
    return (tests.failed & FAMILY_BIT(FAMILY_BATCHES)) != 0 || mech_check_wrong_results() > 0;
}

static QH_RESULT refuse(uint32_t failed, const char *what, const char **ret_why)
{
    char names[FACTS_TEXT_ROOM];

    facts_families(failed, names);
    *ret_why = detail_mark(
        DETAIL_REASON_SELF_TEST_FAILED,
        explain_text("this node has failed the self-test of %s, and refuses %s: ask another "
                     "node, and run quadhsm node status on this one",
                     names, what));
    return QH_ESYSTEM;
}

/* Nearly all mechanisms that are not for block ciphers can use a hash. */
static uint32_t families_of(const struct mech_info *info)
{
    bool is_cipher = info->key_type == CKK_AES || info->key_type == CKK_DES3;

    return FAMILY_BIT(info->family) | (is_cipher ? 0 : FAMILY_BIT(FAMILY_HASH)) |
           (info->type == CKM_RSA_AES_KEY_WRAP ? FAMILY_BIT(FAMILY_KEY_WRAP) : 0);
}

QH_RESULT soundness_judge_mechanism(uint64_t type, const char **ret_why)
{
    const struct mech_info *info = tests.failed != 0 ? mech_find(type) : NULL;
    uint32_t failed = info != NULL ? tests.failed & families_of(info) : 0;

    return failed != 0 ? refuse(failed, info->name, ret_why) : QH_OK;
}

QH_RESULT soundness_judge_partition(const struct rules *rules, const char **ret_why)
{
    uint32_t failed = tests.failed & ~FAMILY_BIT(FAMILY_BATCHES);

    return failed != 0 && rules->fips ? refuse(failed, "partitions with the rule fips", ret_why)
                                      : QH_OK;
}

QH_RESULT soundness_blame(enum qh_err err, const char **ret_why)
{
    if (err != QH_ECORRUPT) {
        return err;
    }
    *ret_why =
        "the result was wrong and is withheld, because a prime of this RSA key is not prime: "
        "replace the key, and test keys with openssl pkey -check before importing them";
    return QH_EKEYTYPE;
}

static void run(struct job *job)
{
    static const struct rules required = {.uses_required = true};
    unsigned *logged = job->state, wrong = mech_check_wrong_results();

    if (wrong != *logged) {
        log_error("the processor or the memory has given wrong results, which were withheld: "
                  "replace the machine; results=%u",
                  wrong);
        *logged = wrong;
    }
    replica_set_soundness(control_replica(job->control), tests.failed, wrong);
    replica_set_flag(control_replica(job->control), NODE_FLAG_UNRECORDED,
                     job->node->usage != NULL &&
                         usage_judge(job->node->usage, &required) == QH_EUNRECORDED);
    replica_set_flag(control_replica(job->control), NODE_FLAG_USES_UNEXPORTED,
                     job->node->usage != NULL && usage_needs_export(job->node->usage));
    replica_set_flag(control_replica(job->control), NODE_FLAG_DAMAGED_RECORDS,
                     view_damaged(job->node->view) > 0);
}

const struct job_type soundness_job = {.every_ms = 250, .state_size = sizeof(unsigned), .run = run};
