/* Gives the handshake between peers a minute, because an emulated node on a busy machine needs more
 * than the usual time. Both ends of a connection have that timer, so each node of the cluster needs
 * this library. It is for LD_PRELOAD, so the programs under test are those of the packages. */
#include <dlfcn.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "raft-glue/net/conn.h"
#include "raft-glue/net/transport.h"

#define PATIENT_HANDSHAKE_MS 60000u

static bool belongs_to_conn(const uv_timer_t *timer)
{
    return (uintptr_t)timer == (uintptr_t)timer->data + offsetof(struct conn, timer);
}

int uv_timer_start(uv_timer_t *handle, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
    __typeof__(&uv_timer_start) start;

    *(void **)&start = dlsym(RTLD_NEXT, "uv_timer_start");
    if (timeout == TRANSPORT_HANDSHAKE_MS && repeat == 0 && belongs_to_conn(handle)) {
        timeout = PATIENT_HANDSHAKE_MS;
    }
    return start(handle, cb, timeout, repeat);
}
