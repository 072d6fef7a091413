/* The linker puts these functions in place of the real ones. */
#include "tests/dispatch/stand_ins.h"

#include <openssl/evp.h>

#include "base/number.h"
#include "base/os/thread.h"
#include "node/authorize.h"
#include "node/control/client_seen.h"
#include "node/control/left_out.h"
#include "node/control/quorum_contact_tick.h"
#include "node/disk/boot.h"
#include "node/jobs/announce.h"
#include "node/jobs/formats.h"
#include "node/jobs/member_key.h"
#include "node/jobs/membership.h"
#include "node/jobs/unlock_shares.h"
#include "node/jobs/watch.h"
#include "node/life/watchdog.h"
#include "node/life/zeroize.h"
#include "node/metrics/opcount.h"
#include "node/object/use_batch.h"
#include "node/request/node.h"
#include "node/request/workers.h"
#include "node/usage/usage.h"
#include "raft-glue/replica.h"
#include "tests/search/must.h"
#include "tests/search/rig.h"

static bool (*post_in_rig)(struct request *request, enum request_place place);
static enum trouble present;
static bool authorized;

/* ---- batches ---- */

static struct request *gathered[RIG_CALLS_MAX * USE_ITEMS_MAX];
static unsigned gathered_count;
static const struct workers_later *put_off;

/* As a worker does with the RSA operations that wait. */
static void run_gathered(void)
{
    while (gathered_count > 0) {
        unsigned count = (unsigned)number_min(gathered_count, BACKLOG_BATCH_MAX);

        use_batch_gather(rig_node(), count);
        while (count-- > 0) {
            request_run(gathered[--gathered_count]);
        }
        use_batch_gather(rig_node(), 0);
    }
}

/* As a service thread does with the P-256 signatures that it has read. */
static void run_put_off(void)
{
    const struct workers_later *later = put_off;

    put_off = NULL;
    later->run(rig_node());
}

WRAPS(workers_put_off);
bool __wrap_workers_put_off(const struct workers_later *later)
{
    if (put_off == NULL) {
        rig_later(run_put_off);
    }
    put_off = later;
    return true;
}

/* ---- the node ---- */

static bool post(struct request *request, enum request_place place)
{
    if (present == (place == REQUEST_CONTROL ? TROUBLE_CONTROL : TROUBLE_WORKERS)) {
        return false;
    }
    if (place != REQUEST_WORKER || !request->gathers) {
        return post_in_rig(request, place);
    }
    if (gathered_count == 0) {
        rig_later(run_gathered);
    }
    QH_ASSERT(gathered_count < COUNT(gathered));
    gathered[gathered_count++] = request;
    return true;
}

void stand_ins_open(void)
{
    /* Handlers read their state. They never run. */
    static const struct job_type *const jobs[] = {
        &announce_job,   &client_seen_job,    &formats_job,
        &left_out_job,   &member_key_ask_job, &member_key_record_job,
        &membership_job, &quorum_contact_job, &unlock_shares_job,
        &watch_job,      &watchdog_job,       &zeroize_job};
    static struct node_config config;
    struct node *node = rig_node();

    for (size_t i = 0; i < COUNT(jobs); i++) {
        MUST(job_add(node->control, jobs[i]));
    }
    config = *node->config;
    config.rsa_batches = true;
    node->config = &config;
    node->count = opcount_note;
    post_in_rig = node->post[REQUEST_CONTROL];
    for (unsigned i = 0; i < REQUEST_PLACES; i++) {
        node->post[i] = post;
    }
}

void stand_ins_trouble(enum trouble trouble)
{
    present = trouble;
    usage_send_away(rig_node()->usage, trouble == TROUBLE_USAGE);
    rig_node()->readiness = trouble == TROUBLE_DRAINING ? QUADHSM__READINESS__READINESS_DRAINING
                                                        : QUADHSM__READINESS__READINESS_READY;
}

WRAPS(authorize_request);
QH_RESULT __wrap_authorize_request(struct request *request, const struct operation *operation,
                                   const char **ret_detail)
{
    enum qh_err err = __real_authorize_request(request, operation, ret_detail);

    authorized = authorized || err == QH_OK;
    return err;
}

bool stand_ins_authorized(void)
{
    bool was = authorized;

    authorized = false;
    return was;
}

/* No other thread could end a wait, such as that for the writer of the usage log. */
WRAPS(condition_wait_until);
bool __wrap_condition_wait_until(struct condition *condition, struct mutex *mutex,
                                 uint64_t until_ms)
{
    (void)condition;
    (void)mutex;
    (void)until_ms;
    return false;
}

/* The search for primes would take longer than all other requests together. */
WRAPS(EVP_PKEY_generate);
int __wrap_EVP_PKEY_generate(EVP_PKEY_CTX *context, EVP_PKEY **ret_key)
{
    static EVP_PKEY *rsa;

    if (EVP_PKEY_CTX_is_a(context, "RSA") != 1) {
        return __real_EVP_PKEY_generate(context, ret_key);
    }
    QH_ASSERT(rsa != NULL || __real_EVP_PKEY_generate(context, &rsa) == 1);
    *ret_key = rsa;
    return EVP_PKEY_up_ref(rsa);
}

/* The node has no data directory. */
WRAPS(boot_file_opens);
bool __wrap_boot_file_opens(const struct node_config *config, const uint8_t cluster[16])
{
    (void)config;
    (void)cluster;
    return true;
}

/* ---- a replica whose members are well ---- */

WRAPS(replica_lag);
struct replica_lag __wrap_replica_lag(const struct replica *replica)
{
    (void)replica;
    return (struct replica_lag){.joining = false};
}

WRAPS(replica_disk);
void __wrap_replica_disk(const struct replica *replica, struct replica_disk *ret_disk)
{
    (void)replica;
    *ret_disk = (struct replica_disk){.free_size = UINT32_MAX};
}

WRAPS(replica_has_member);
bool __wrap_replica_has_member(const struct replica *replica, uint64_t id)
{
    (void)replica;
    return directory_node(rig_directory(), id) != NULL;
}

WRAPS(replica_has_pin);
bool __wrap_replica_has_pin(const struct replica *replica, uint64_t id)
{
    (void)replica;
    (void)id;
    return false;
}

WRAPS(replica_is_fit);
bool __wrap_replica_is_fit(const struct replica *replica, uint64_t id)
{
    return replica_hears(replica, id);
}

WRAPS(replica_heir);
uint64_t __wrap_replica_heir(struct replica *replica)
{
    (void)replica;
    return rig_directory()->nodes[rig_directory()->node_count - 1].raft_id;
}

WRAPS(replica_transfer);
QH_RESULT __wrap_replica_transfer(struct replica *replica, uint64_t id)
{
    return replica_has_member(replica, id) ? QH_OK : QH_ENOTFOUND;
}

WRAPS(replica_ask_transfer);
QH_RESULT __wrap_replica_ask_transfer(struct replica *replica, uint64_t leader, uint64_t id)
{
    (void)leader;
    return __wrap_replica_transfer(replica, id);
}

WRAPS(replica_ask_confirmation);
void __wrap_replica_ask_confirmation(struct replica *replica, uint64_t revision)
{
    (void)replica;
    (void)revision;
}

/* The rig ends lost proposals by itself, a few seconds later. */
WRAPS(replica_abandon);
void __wrap_replica_abandon(struct replica *replica, propose_cb cb, bool (*which)(const void *data))
{
    (void)replica;
    (void)cb;
    (void)which;
}

WRAPS(replica_set_address);
QH_RESULT __wrap_replica_set_address(struct replica *replica, const struct replica_node *node)
{
    (void)replica;
    (void)node;
    return QH_OK;
}
