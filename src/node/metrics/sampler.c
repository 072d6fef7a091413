/* Takes samples of the control thread's state. */
#include "node/metrics/sampler.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "node/port/service_thread.h"

struct sampler {
    const struct node *node;
    uv_async_t async;
    pthread_mutex_t mutex; /* protects the following */
    pthread_cond_t taken;
    uint64_t wanted, given; /* sequence numbers of samples */
    struct sample sample;
};

static void on_wanted(uv_async_t *async)
{
    struct sampler *sampler = async->data;
    struct sample sample = {0};

    sample_fill(sampler->node, &sample);
    if (sampler->node->services != NULL) {
        sample.connections = atomic_load(&sampler->node->services->connections);
    }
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
