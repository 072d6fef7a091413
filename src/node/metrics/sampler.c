/* Takes samples of the control thread's state. */
#include "node/metrics/sampler.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "node/port/service_thread.h"

struct sampler {
    const struct node *node;
    uv_async_t async;
    struct semaphore taken;
    struct mutex mutex;     /* protects the following */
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
    mutex_lock(&sampler->mutex);
    sampler->sample = sample;
    sampler->given = sampler->wanted;
    semaphore_post(&sampler->taken);
    mutex_unlock(&sampler->mutex);
}

void sampler_take(struct sampler *sampler, struct sample *ret_sample)
{
    uint64_t end_ms = clock_monotonic_ms() + SAMPLE_WAIT_MS, number;
    bool in_time = true;

    mutex_lock(&sampler->mutex);
    number = ++sampler->wanted;
    (void)uv_async_send(&sampler->async);
    while (sampler->given < number && in_time) {
        mutex_unlock(&sampler->mutex);
        in_time = semaphore_wait_until(&sampler->taken, end_ms);
        mutex_lock(&sampler->mutex);
    }
    *ret_sample = sampler->sample;
    mutex_unlock(&sampler->mutex);
}

QH_RESULT sampler_new(const struct node *node, uv_loop_t *loop, struct sampler **ret_sampler)
{
    struct sampler *sampler = calloc(1, sizeof *sampler);

    if (sampler == NULL) {
        return QH_ENOMEM;
    }
    sampler->node = node;
    mutex_init(&sampler->mutex);
    semaphore_init(&sampler->taken);
    if (uv_async_init(loop, &sampler->async, on_wanted) != 0) {
        free(sampler);
        return QH_ESYSTEM;
    }
    sampler->async.data = sampler;
    *ret_sampler = sampler;
    return QH_OK;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void sampler_free(struct sampler *sampler)
{
    if (sampler != NULL) {
        uv_close((uv_handle_t *)&sampler->async, on_closed);
    }
}
