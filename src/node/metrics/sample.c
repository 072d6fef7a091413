/* Takes samples of the control thread's state. */
#include "node/metrics/sample.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "hsm/last_backup.h"
#include "node/control/control.h"
#include "node/control/left_out.h"
#include "node/port/service_thread.h"

struct sampler {
    const struct node *node;
    uv_async_t async;
    pthread_mutex_t mutex; /* protects the following */
    pthread_cond_t taken;
    uint64_t wanted, given; /* sequence numbers of samples */
    struct sample sample;
};

static void find_left_out(const struct node *node, const struct replica *replica,
                          struct sample *sample)
{
    const struct directory *directory;

    view_enter();
    directory = view_directory(node->view);
    for (unsigned i = 0; directory != NULL && i < directory->node_count && i < NODES_MAX; i++) {
        uint64_t id = directory->nodes[i].raft_id;

        if (id == sample->status.id
                ? left_out_is(node->control)
                : !replica_has_member(replica, id) &&
                      left_out_joined_earlier(node->control, id, sample->status.generation)) {
            sample->left_out.ids[sample->left_out.count++] = id;
        }
    }
    view_leave();
}

static void fill(const struct node *node, struct sample *sample)
{
    struct replica *replica = node->control != NULL ? control_replica(node->control) : NULL;

    sample->taken_ms = clock_monotonic_ms();
    if (node->services != NULL) {
        sample->connections = atomic_load(&node->services->connections);
    }
    if (replica == NULL) {
        return;
    }
    sample->member = true;
    memcpy(sample->cluster, control_cluster(node->control), sizeof sample->cluster);
    sample->lost_revision = control_lost_revision(node->control);
    sample->backup_unix_s =
        last_backup_unix_s(control_keyring(node->control), control_store(node->control));
    replica_status(replica, &sample->status);
    replica_disk(replica, &sample->disk);
    find_left_out(node, replica, sample);
    for (unsigned i = 0; i < sample->status.peer_count; i++) {
        uint64_t id = sample->status.peers[i].id;

        sample->hears[i] = id == sample->status.id || replica_hears(replica, id);
        /* replica_hears_unlocked() is also false for a stalled disk. */
        sample->locked[i] = sample->hears[i] && !replica_hears_unlocked(replica, id) &&
                            sample->status.peers[i].condition.disk_wait_ms == 0;
    }
}

static void on_wanted(uv_async_t *async)
{
    struct sampler *sampler = async->data;
    struct sample sample = {0};

    fill(sampler->node, &sample);
    (void)pthread_mutex_lock(&sampler->mutex);
    sampler->sample = sample;
    sampler->given = sampler->wanted;
    (void)pthread_cond_signal(&sampler->taken);
    (void)pthread_mutex_unlock(&sampler->mutex);
}

void sampler_take(struct sampler *sampler, struct sample *ret_sample)
{
    uint64_t end_ns = clock_monotonic_ns() + SAMPLE_WAIT_MS * UINT64_C(1000000);
    struct timespec end = {.tv_sec = (time_t)(end_ns / 1000000000u),
                           .tv_nsec = (long)(end_ns % 1000000000u)};
    uint64_t number;
    int late = 0;

    (void)pthread_mutex_lock(&sampler->mutex);
    number = ++sampler->wanted;
    (void)uv_async_send(&sampler->async);
    while (sampler->given < number && late == 0) {
        late = pthread_cond_timedwait(&sampler->taken, &sampler->mutex, &end);
    }
    *ret_sample = sampler->sample;
    (void)pthread_mutex_unlock(&sampler->mutex);
}

static bool init_waiting(struct sampler *sampler)
{
    pthread_condattr_t attributes;
    bool ready;

    if (pthread_condattr_init(&attributes) != 0) {
        return false;
    }
    ready = pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0 &&
            pthread_cond_init(&sampler->taken, &attributes) == 0;
    (void)pthread_condattr_destroy(&attributes);
    return ready && pthread_mutex_init(&sampler->mutex, NULL) == 0;
}

QH_RESULT sampler_new(const struct node *node, uv_loop_t *loop, struct sampler **ret_sampler)
{
    struct sampler *sampler = calloc(1, sizeof *sampler);

    if (sampler == NULL) {
        return QH_ENOMEM;
    }
    sampler->node = node;
    if (!init_waiting(sampler) || uv_async_init(loop, &sampler->async, on_wanted) != 0) {
        free(sampler);
        return QH_ESYSTEM;
    }
    sampler->async.data = sampler;
    *ret_sampler = sampler;
    return QH_OK;
}

static void on_closed(uv_handle_t *handle)
{
    struct sampler *sampler = handle->data;

    (void)pthread_cond_destroy(&sampler->taken);
    (void)pthread_mutex_destroy(&sampler->mutex);
    free(sampler);
}

void sampler_free(struct sampler *sampler)
{
    if (sampler != NULL) {
        uv_close((uv_handle_t *)&sampler->async, on_closed);
    }
}
