/* Provides the operations that calls and probes need on a handle. client.c opens and closes it. */
#include "client/cluster/handle.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/os/fork.h"
#include "base/shield.h"
#include "client/cluster/avoid.h"
#include "client/cluster/narrow.h"
#include "client/core/error.h"
#include "client/core/notice.h"

bool handle_is_broken(const struct quadhsm *handle)
{
    return handle->faults != shield_faults();
}

void handle_lock(struct quadhsm *handle)
{
    mutex_lock(&handle->lock);
    shield_check();
}

void handle_unlock(struct quadhsm *handle)
{
    mutex_unlock(&handle->lock);
}

SSL_CTX *handle_context(struct quadhsm *handle)
{
    SSL_CTX *context;

    handle_lock(handle);
    context = handle->context;
    handle_unlock(handle);
    return context;
}

/* Might another client not get this refusal? */
static bool depends_on_client(enum qh_err err)
{
    if (error_has_reason(DETAIL_REASON_CLIENT) ||
        error_has_reason(DETAIL_REASON_PARTITION_DENIED)) {
        return true;
    }
    return err == QH_ENOTENROLLED || err == QH_ETLS || err == QH_EPEER || err == QH_EPINLOCKED;
}

void handle_name_client(struct quadhsm *handle, enum qh_err err)
{
    if (depends_on_client(err)) {
        handle_lock(handle);
        error_add_detail(ERROR_CLIENT_CLAUSE "%s, from %s", handle->name, handle->config->path);
        handle_unlock(handle);
    }
}

bool handle_went_back(struct quadhsm *handle)
{
    bool went_back;

    handle_lock(handle);
    went_back = handle->balancer.watermark.went_back;
    handle_unlock(handle);
    return went_back;
}

void handle_changed_object(struct quadhsm *handle, uint64_t revision)
{
    uint64_t known = atomic_load(&handle->objects_revision);

    while (revision > known &&
           !atomic_compare_exchange_weak(&handle->objects_revision, &known, revision)) {
    }
}

void handle_note_loss(struct quadhsm *handle, uint64_t before)
{
    uint64_t revision = atomic_load(&handle->balancer.watermark.revision);

    notice_warning("the cluster has lost changes that this process has seen, so it went back "
                   "from revision %" PRIu64 " to %" PRIu64 "; check that its keys exist",
                   before, revision);
    handle->endpoints.doubtful = true;
    atomic_store(&handle->objects_revision, revision);
}

/* The generation also goes down if only nodes that were left out answer, because a new process
 * would use them. */
void handle_follow_generation(struct quadhsm *handle)
{
    const struct endpoints *endpoints = &handle->endpoints;
    struct watermark *watermark = &handle->balancer.watermark;
    uint64_t generation = endpoints_newest_generation(endpoints), revision = 0;

    if (generation == 0 || generation == watermark->generation) {
        return;
    }
    for (size_t i = 0; i < endpoints->count; i++) {
        const struct health *health = &endpoints->list[i]->health;

        if (health->generation == generation && health->revision > revision) {
            revision = health->revision;
        }
    }
    if (watermark->generation != 0) {
        uint64_t before = watermark_restart(watermark, revision);

        if (before > revision) {
            handle_note_loss(handle, before);
        }
    }
    watermark->generation = generation;
}

/* ---- endpoints ---- */

/* Open a channel that presents @certificate or, if that is NULL, the current certificate. */
static QH_RESULT open_as(struct quadhsm *handle, X509 *certificate, struct channel_target *target,
                         struct channel **ret)
{
    X509 *present = NULL;
    enum qh_err err;
    int errnum;

    handle_lock(handle);
    target->context = handle->context;
    if (certificate == NULL) {
        present = renewal_state_present(&handle->renewal, clock_unix_ms() / 1000);
    }
    handle_unlock(handle);
    target->certificate = certificate != NULL ? certificate : present;
    err = channel_open(target, ret);
    errnum = errno;
    fork_gate_enter();
    X509_free(present);
    fork_gate_leave();
    if (err == QH_OK && atomic_load(&handle->keep_alive)) {
        socket_keep_alive(channel_fd(*ret), HANDLE_KEEP_ALIVE_S);
    }
    errno = errnum;
    return err;
}

QH_RESULT handle_connect(struct quadhsm *handle, struct endpoint *endpoint, X509 *certificate,
                         struct channel **ret)
{
    struct channel_target target = {.source = handle->source};
    enum qh_err err;
    bool known, avoided;

    handle_lock(handle);
    avoided = avoid_has(handle->config->avoid, endpoint_node(endpoint), endpoint->host);
    known = endpoint_address(endpoint, &target.address);
    if (known) {
        target.segment_size = narrow_segment_size(endpoint, clock_monotonic_ms());
        endpoint->dialled_ms = clock_monotonic_ms();
    }
    (void)snprintf(target.node, sizeof target.node, "%s",
                   endpoints_expected(&handle->endpoints, endpoint));
    handle_unlock(handle);
    if (avoided) {
        errno = EPERM;
        return QH_ECONN;
    }
    if (!known) {
        return QH_ENOTFOUND;
    }
    if (notice_traces()) {
        char address[SOCKET_ADDRESS_TEXT_ROOM];

        socket_address_text(&target.address, address);
        notice_trace("connecting to %s, port %u, at %s", endpoint->host, endpoint->port, address);
    }
    err = open_as(handle, certificate, &target, ret);
    if (err != QH_OK) {
        int errnum = errno; /* the caller's message has it */

        handle_lock(handle);
        endpoint_leave_address(endpoint, &target.address);
        handle_unlock(handle);
        errno = errnum;
    }
    return err;
}

/* The caller holds the lock, which this releases. */
static void drop_channels(struct quadhsm *handle, struct endpoint *endpoint)
{
    struct shared_channel *idle[POOL_MAX];
    size_t count = 0;

    while (endpoint->pool.count > 0) {
        struct shared_channel *shared = pool_drop(&endpoint->pool, endpoint->pool.list[0]);

        if (shared != NULL) {
            idle[count++] = shared;
        }
    }
    handle_unlock(handle);
    for (size_t i = 0; i < count; i++) {
        shared_channel_close(idle[i]);
    }
}

void handle_close_channels(struct quadhsm *handle, struct endpoint *endpoint)
{
    handle_lock(handle);
    drop_channels(handle, endpoint);
}

bool handle_drop_refused(struct quadhsm *handle, struct endpoint *endpoint,
                         const struct channel *channel)
{
    X509 *present;
    bool outdated;

    handle_lock(handle);
    present = renewal_state_present(&handle->renewal, clock_unix_ms() / 1000);
    handle_unlock(handle);
    outdated = present != channel_certificate(channel);
    fork_gate_enter();
    X509_free(present);
    fork_gate_leave();
    if (outdated) {
        handle_lock(handle);
        health_probe_by(&endpoint->health, clock_monotonic_ms());
        drop_channels(handle, endpoint);
    }
    return outdated;
}

void handle_endpoint_failed(struct quadhsm *handle, struct endpoint *endpoint)
{
    uint64_t now_ns = clock_monotonic_ns();

    if (notice_traces()) {
        notice_trace("avoiding %s, port %u, until it answers a probe", endpoint->host,
                     endpoint->port);
    }
    handle_lock(handle);
    health_failed(&endpoint->health, now_ns / 1000000u, (uint32_t)(now_ns / 1000u));
    drop_channels(handle, endpoint);
}

void handle_keep_alive(struct quadhsm *handle)
{
    atomic_store(&handle->keep_alive, true);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        const struct pool *pool = &handle->endpoints.list[i]->pool;

        for (size_t k = 0; k < pool->count; k++) {
            socket_keep_alive(channel_fd(shared_channel_channel(pool->list[k])),
                              HANDLE_KEEP_ALIVE_S);
        }
    }
}

void handle_drop_quiet(struct quadhsm *handle, struct endpoint *endpoint, uint64_t quiet_ms)
{
    struct shared_channel *unused[POOL_MAX];
    size_t count = pool_drop_quiet(&endpoint->pool, quiet_ms, clock_monotonic_ms(), unused);

    handle_unlock(handle);
    for (size_t i = 0; i < count; i++) {
        shared_channel_close(unused[i]);
    }
    handle_lock(handle);
}

void handle_distrust_idle(struct quadhsm *handle)
{
    uint64_t quiet_ms = clock_monotonic_ms() - POOL_AGED_MS;

    handle_keep_alive(handle);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        handle_drop_quiet(handle, handle->endpoints.list[i], quiet_ms);
    }
    prober_wake(&handle->prober);
}

/* ---- the policy's view of the endpoints ---- */

void handle_update_balancer(struct quadhsm *handle)
{
    const struct endpoints *endpoints = &handle->endpoints;
    const char *region = handle->config->region;
    uint64_t newest = endpoints_newest_generation(endpoints);

    for (size_t i = 0; i < endpoints->count; i++) {
        struct endpoint *endpoint = endpoints->list[i];

        endpoint->health.listing = (struct health_listing){
            .name = endpoint_node(endpoint),
            .excluded = endpoints_is_alias(endpoints, endpoint) ||
                        endpoints_is_superseded_at(endpoints, endpoint, newest),
            .remote = region[0] != '\0' && strcmp(region, endpoint->region) != 0,
            .unwatched = endpoint->attention != ENDPOINT_WATCHED,
            .connected = endpoint->pool.count > 0,
        };
        handle->balancer.nodes[i] = &endpoint->health;
    }
    handle->balancer.count = endpoints->count;
}

void handle_rank(struct quadhsm *handle, struct ranking *ret_ranking)
{
    handle_update_balancer(handle);
    rank_nodes(&handle->balancer, &(struct rank_query){.kind = HEDGE_READ}, clock_monotonic_ms(),
               ret_ranking);
}

/* ---- ids of requests ---- */

void request_ids_take(struct request_ids *ids, uint8_t ret_id[ONCE_ID_SIZE])
{
    if (ids->left == 0) {
        randombytes_buf(ids->ids, sizeof ids->ids);
        ids->left = REQUEST_IDS_DRAWN;
    }
    memcpy(ret_id, ids->ids[--ids->left], ONCE_ID_SIZE);
}

/* ---- the proof of a revision ---- */

void client_revision_proof_take(struct client_revision_proof *proof, ProtobufCBinaryData base)
{
    struct client_revision_proof next;
    struct bytes_reader reader;

    if (base.len != CLIENT_REVISION_PROOF_SIZE) {
        return; /* an older node, or a locked one */
    }
    bytes_reader_init(&reader, base.data, base.len);
    next.generation = bytes_read_u64(&reader);
    next.revision = bytes_read_u64(&reader);
    memcpy(next.base, base.data, base.len);
    if (next.generation > proof->generation ||
        (next.generation == proof->generation && next.revision > proof->revision)) {
        *proof = next;
    }
}

ProtobufCBinaryData client_revision_proof_show(struct client_revision_proof *proof)
{
    return (ProtobufCBinaryData){.len = proof->revision != 0 ? CLIENT_REVISION_PROOF_SIZE : 0,
                                 .data = proof->base};
}
