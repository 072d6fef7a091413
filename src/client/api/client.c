/* Handles as applications see them: opening, closing, settings, and the list of nodes. */
#include "client/api/client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/fork.h"
#include "base/shield.h"
#include "client/api/functions.h"
#include "client/cluster/handle.h"
#include "client/cluster/lookup.h"
#include "client/cluster/probe.h"
#include "client/cluster/process.h"
#include "client/cluster/renewal.h"
#include "client/cluster/reread.h"
#include "client/core/error.h"
#include "client/core/notice.h"
#include "client/core/reason.h"
#include "client/net/tls.h"
#include "client/net/wakeup_pool.h"

#define TIMEOUT_MIN_MS 100u
#define DEADLINE_MIN_MS 50u
#define TIMEOUT_MAX_MS 600000u

/* ---- opening and closing ---- */

static QH_RESULT set_source(struct quadhsm *handle)
{
    if (handle->config->source[0] == '\0') {
        return QH_OK;
    }
    if (!socket_address_parse(handle->config->source, 0, &handle->source)) {
        error_set_detail("source: \"%s\" is not an address", handle->config->source);
        return QH_ECONFIG;
    }
    return QH_OK;
}

static QH_RESULT set_context(struct quadhsm *handle)
{
    const struct client_config *config = handle->config;
    char text[CLIENT_TLS_TEXT_ROOM] = "";
    enum qh_err err;

    fork_gate_enter();
    err = client_tls_context_new(config->ca, config->certificate, config->key, text,
                                 &handle->context);
    fork_gate_leave();
    if (err != QH_OK) {
        error_set_detail("%s", text);
    }
    return err;
}

QH_RESULT client_open_config(struct client_config *config, struct quadhsm **ret_handle)
{
    struct quadhsm *handle;
    enum qh_err err = process_setup();

    if (err != QH_OK) {
        return err;
    }
    handle = calloc(1, sizeof *handle);
    if (handle == NULL) {
        return QH_ENOMEM;
    }
    handle->faults = shield_faults();
    handle->config = config;
    atomic_init(&handle->level, QUADHSM_SESSION);
    atomic_init(&handle->timeout_ms, config->timeout_ms);
    atomic_init(&handle->timeout_given, config->timeout_given);
    atomic_init(&handle->deadline_ms, config->deadline_ms);
    atomic_init(&handle->keep_alive, config->deadline_ms != 0);
    handle->balancer.spread = config->spread;
    mutex_init(&handle->lock);
    prober_init(&handle->prober);
    reread_open(handle);
    err = set_source(handle);
    if (err == QH_OK) {
        err = set_context(handle);
    }
    if (err == QH_OK) {
        err = endpoints_init(&handle->endpoints, config, clock_monotonic_ms());
    }
    if (err != QH_OK) {
        SSL_CTX_free(handle->context);
        free(handle);
        return err;
    }
    /* The application may change its directory before the files are read again or written. */
    file_make_absolute(&config->path);
    file_make_absolute(&config->ca);
    file_make_absolute(&config->certificate);
    file_make_absolute(&config->key);
    file_make_absolute(&config->cache);
    renewal_open(handle);
    reread_cache(handle);
    lookup_open(handle);
    notice_open();
    process_add(handle);
    *ret_handle = handle;
    return QH_OK;
}

static QH_RESULT open_file(const char *config_file, struct quadhsm **ret_handle)
{
    struct client_config *config;
    char *text = NULL;
    enum qh_err err = client_config_load(config_file, &config, &text);

    if (err != QH_OK) {
        error_set_detail("%s", text != NULL ? text : "");
        free(text);
        /* Report every problem with the file as a configuration error. */
        return err == QH_ENOMEM ? QH_ENOMEM : QH_ECONFIG;
    }
    err = client_open_config(config, ret_handle);
    if (err != QH_OK) {
        client_config_free(config);
    }
    return err;
}

int impl_quadhsm_open(const char *config_file, struct quadhsm **ret_handle)
{
    enum qh_err err;

    error_clear();
    notice_open();
    err = open_file(config_file, ret_handle);
    reason_give_error("quadhsm_open", err, quadhsm_error_detail());
    notice_close();
    return error_public(err);
}

void impl_quadhsm_close(struct quadhsm *handle)
{
    bool suspended = handle->suspended;

    process_enter();
    if (handle_is_broken(handle)) {
        return; /* its thread ends by itself, and may still take the lock */
    }
    process_remove(handle);
    probe_close(handle);
    lookup_close(handle);
    endpoints_close(&handle->endpoints);
    renewal_close(handle);
    fork_gate_enter();
    for (SSL_CTX *context = handle->context, *older; context != NULL; context = older) {
        older = SSL_CTX_get_app_data(context);
        SSL_CTX_free(context);
    }
    fork_gate_leave();
    client_config_free(handle->config);
    free(handle);
    if (!suspended) {
        notice_close();
    }
    wakeup_pool_trim();
}

void client_suspend(struct quadhsm *handle)
{
    if (handle->suspended || handle_is_broken(handle)) {
        return;
    }
    process_enter();
    process_stop_thread(handle);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        handle_close_channels(handle, handle->endpoints.list[i]);
    }
    lookup_save(handle);
    wakeup_pool_trim();
    handle->suspended = true;
    notice_close();
}

void client_resume(struct quadhsm *handle)
{
    process_enter();
    notice_open();
    handle_lock(handle);
    handle->suspended = false;
    handle->threads_forbidden = false;
    handle->served = false;
    handle_unlock(handle);
}

void client_set_interactive(struct quadhsm *handle)
{
    handle->interactive = true;
    client_believe_wrong_pin(handle);
}

void client_believe_wrong_pin(struct quadhsm *handle)
{
    handle->believes_wrong_pin = true;
}

bool client_was_served(struct quadhsm *handle)
{
    bool served;

    handle_lock(handle);
    served = handle->served;
    handle_unlock(handle);
    return served;
}

const char *client_refusal(struct quadhsm *handle, const char *text)
{
    error_set_detail("%s", text);
    handle_name_client(handle, QH_ENOTENROLLED);
    return quadhsm_error_detail();
}

bool client_can_read_files(const struct quadhsm *handle)
{
    const struct client_config *config = handle->config;

    return file_is_readable(config->path) && file_is_readable(config->ca) &&
           file_is_readable(config->certificate) && file_is_readable(config->key);
}

/* ---- settings ---- */

void quadhsm_set_level(struct quadhsm *handle, enum quadhsm_level level)
{
    atomic_store(&handle->level, (unsigned)level);
}

int quadhsm_set_timeout(struct quadhsm *handle, unsigned timeout_ms)
{
    error_clear();
    if (timeout_ms < TIMEOUT_MIN_MS || timeout_ms > TIMEOUT_MAX_MS) {
        return QUADHSM_EINVAL;
    }
    client_restore_timeout(handle, (struct client_timeout){.ms = timeout_ms, .given = true});
    return QUADHSM_OK;
}

int impl_quadhsm_set_deadline(struct quadhsm *handle, unsigned deadline_ms)
{
    error_clear();
    if (deadline_ms != 0 && (deadline_ms < DEADLINE_MIN_MS || deadline_ms > TIMEOUT_MAX_MS)) {
        error_set_detail("a deadline of %u ms is out of range; give %u to %u ms, or 0 for none",
                         deadline_ms, DEADLINE_MIN_MS, TIMEOUT_MAX_MS);
        return QUADHSM_EINVAL;
    }
    atomic_store(&handle->deadline_ms, deadline_ms);
    if (deadline_ms != 0 && !atomic_load(&handle->keep_alive)) {
        process_enter();
        handle_lock(handle);
        handle_keep_alive(handle);
        handle_unlock(handle);
    }
    return QUADHSM_OK;
}

struct client_timeout client_timeout(struct quadhsm *handle)
{
    return (struct client_timeout){.ms = atomic_load(&handle->timeout_ms),
                                   .given = atomic_load(&handle->timeout_given)};
}

void client_restore_timeout(struct quadhsm *handle, struct client_timeout timeout)
{
    atomic_store(&handle->timeout_ms, timeout.ms);
    atomic_store(&handle->timeout_given, timeout.given);
}

void impl_quadhsm_forbid_threads(struct quadhsm *handle)
{
    handle_lock(handle);
    handle->threads_forbidden = true;
    handle_unlock(handle);
}

uint64_t quadhsm_revision(struct quadhsm *handle)
{
    return atomic_load(&handle->balancer.watermark.revision);
}

uint64_t quadhsm_count(struct quadhsm *handle, enum quadhsm_counter counter)
{
    if ((unsigned)counter >= BALANCER_COUNTERS) {
        return 0;
    }
    return atomic_load(&handle->balancer.counters[counter]);
}

void quadhsm_free(void *block)
{
    free(block);
}

/* ---- the nodes ---- */

static void describe(const struct endpoint *endpoint, struct quadhsm_endpoint *ret)
{
    const struct health *health = &endpoint->health;

    memset(ret, 0, sizeof *ret);
    (void)snprintf(ret->node, sizeof ret->node, "%s", endpoint_node(endpoint));
    (void)snprintf(ret->region, sizeof ret->region, "%s", endpoint->region);
    (void)snprintf(ret->host, sizeof ret->host, "%s", endpoint->host);
    ret->port = endpoint->port;
    ret->readiness = health_readiness(health);
    ret->round_trip_ms = health->measured ? health->round_trip_ms : -1.0;
    ret->jitter_ms = health->jitter_ms;
    ret->revision = health->revision;
    ret->calls = health->calls;
    ret->failures = health->failed_calls;
}

static void list_endpoints(struct quadhsm *handle, struct quadhsm_endpoint *list, size_t *ret_count)
{
    struct ranking ranking;
    size_t count = 0;

    handle_rank(handle, &ranking);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        const struct endpoint *endpoint = handle->endpoints.list[i];

        if (!endpoint->health.listing.excluded) {
            describe(endpoint, &list[count]);
            list[count].preferred = &endpoint->health == ranking.entries[0].node;
            count++;
        }
    }
    *ret_count = count;
}

int impl_quadhsm_endpoints(struct quadhsm *handle, bool measure, struct quadhsm_endpoint **ret_list,
                           size_t *ret_count)
{
    struct quadhsm_endpoint *list = calloc(ENDPOINTS_MAX, sizeof *list);

    error_clear();
    if (list == NULL) {
        return QUADHSM_ENOMEM;
    }
    process_enter();
    if (measure) {
        probe_measure(handle, clock_monotonic_ms() + atomic_load(&handle->timeout_ms));
    }
    handle_lock(handle);
    list_endpoints(handle, list, ret_count);
    handle_unlock(handle);
    *ret_list = list;
    return QUADHSM_OK;
}
