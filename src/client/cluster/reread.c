/* Reads the client's folder again. See reread.h. */
#include "client/cluster/reread.h"

#include "base/clock.h"
#include "base/os/fork.h"
#include "client/cluster/handle.h"
#include "client/cluster/renewal.h"
#include "client/core/notice.h"
#include "client/net/tls.h"
#include "wire/frame.h"

static bool has_changed(const char *path, struct file_stamp *stamp)
{
    return path != NULL && file_has_changed(path, stamp);
}

/* Returns true if the cache file has changed. */
static bool take_stamps(const struct client_config *config, struct reread *files)
{
    files->config_due |= has_changed(config->path, &files->config);
    files->tls_due |= has_changed(config->ca, &files->ca);
    files->tls_due |= has_changed(config->certificate, &files->certificate);
    files->tls_due |= has_changed(config->key, &files->key);
    return has_changed(config->cache, &files->cache);
}

void reread_open(struct quadhsm *handle)
{
    (void)take_stamps(handle->config, &handle->reread);
    handle->reread.config_due = handle->reread.tls_due = false;
}

void reread_cache(struct quadhsm *handle)
{
    MESSAGE_SCOPED Quadhsm__EndpointList *list = NULL;

    if (handle->config->cache == NULL ||
        endpoints_file_read(handle->config->cache, &list) != QH_OK) {
        return;
    }
    handle_lock(handle);
    endpoints_take_cache(&handle->endpoints, list, clock_monotonic_ms());
    handle_unlock(handle);
}

static bool read_endpoints(struct quadhsm *handle, uint64_t now_ms)
{
    struct client_config *config;
    MEMORY_SCOPED char *text = NULL;
    enum qh_err err = client_config_load(handle->config->path, &config, &text);

    if (err == QH_OK) {
        handle_lock(handle);
        err = endpoints_seed(&handle->endpoints, config, now_ms);
        handle_unlock(handle);
        client_config_free(config);
    }
    return err == QH_OK;
}

/* Only the thread that probes changes the set of endpoints. */
static void reconnect(struct quadhsm *handle, uint64_t now_ms)
{
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        struct endpoint *endpoint = handle->endpoints.list[i];

        handle_close_channels(handle, endpoint);
        handle_lock(handle);
        health_probe_by(&endpoint->health, now_ms);
        handle_unlock(handle);
    }
}

/* This fails while somebody has replaced only one of the certificate and the key. */
static bool read_tls(struct quadhsm *handle, uint64_t now_ms)
{
    const struct client_config *config = handle->config;
    char text[CLIENT_TLS_TEXT_ROOM];
    SSL_CTX *context;
    enum qh_err err;

    fork_gate_enter();
    err = client_tls_context_new(config->ca, config->certificate, config->key, text, &context);
    /* Other threads may still use the old context, so the new one keeps it. */
    if (err == QH_OK && SSL_CTX_set_app_data(context, handle->context) != 1) {
        SSL_CTX_free(context);
        err = QH_ENOMEM;
    }
    fork_gate_leave();
    if (err != QH_OK) {
        return false;
    }
    handle_lock(handle);
    handle->context = context;
    renewal_restart(handle);
    handle_unlock(handle);
    notice_warning("no node serves this client, so it now uses the changed certificate %s",
                   config->certificate);
    reconnect(handle, now_ms);
    return true;
}

struct service {
    bool ready;   /* A node serves this client. */
    bool led;     /* Such a node has a leader. */
    bool refused; /* A node answers, but does not know this client. */
};

static struct service look_at_nodes(struct quadhsm *handle)
{
    struct service service = {false, false, false};

    handle_lock(handle);
    for (size_t i = 0; i < handle->endpoints.count; i++) {
        const struct health *health = &handle->endpoints.list[i]->health;
        bool up = health->state == HEALTH_UP, ready = up && health->readiness == QUADHSM_READY;

        service.ready = service.ready || ready;
        service.led = service.led || (ready && !health_is_cut_off(health));
        service.refused = service.refused || (up && health->readiness == QUADHSM_UNINITIALIZED);
    }
    handle_unlock(handle);
    return service;
}

/* The command is too short-lived for this, and writes these files itself. */
void reread_look(struct quadhsm *handle, uint64_t now_ms)
{
    struct reread *files = &handle->reread;
    struct service service;
    bool cache_due;

    if (now_ms < files->look_ms || handle->interactive) {
        return;
    }
    service = look_at_nodes(handle);
    if (service.led) {
        return;
    }
    files->look_ms = now_ms + REREAD_LOOK_MS;
    cache_due = take_stamps(handle->config, files);
    if (files->config_due && read_endpoints(handle, now_ms)) {
        files->config_due = false;
        cache_due = true; /* the file may belong to the new endpoints */
        service = look_at_nodes(handle);
    }
    /* This process writes the cache itself while a node answers. */
    if (cache_due && !service.ready) {
        reread_cache(handle);
    }
    /* A node that is cut off may know only the old certificate. */
    if (!service.ready || service.refused) {
        files->tls_due = files->tls_due && !read_tls(handle, now_ms);
    }
}
