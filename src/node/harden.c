/* Reduces the daemon's privileges. */
#include "node/harden.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <string.h>

#include "base/log.h"
#include "base/os/daemon.h"
#include "base/os/memory.h"
#include "base/secret.h"
#include "node/syscalls.h"
#include "node/view/key_memory.h"

QH_RESULT harden_process(void)
{
    if (!daemon_restrict()) {
        log_error("cannot switch off core dumps and ptrace: %s", strerror(errno));
        return QH_ESYSTEM;
    }
    if (!syscalls_deny()) {
        log_warning("the node runs without its filter of system calls: %s; use a kernel with "
                    "seccomp, and let the sandbox allow prctl()",
                    strerror(errno));
    }
    if (secret_setup() != QH_OK) {
        log_error("libsodium cannot start");
        return QH_ESYSTEM;
    }
    return QH_OK;
}

QH_RESULT harden_isolate(void)
{
    if (!syscalls_deny_sockets()) {
        log_error("cannot isolate the node: %s; use a kernel with seccomp, and let the sandbox "
                  "allow prctl()",
                  strerror(errno));
        return QH_ESYSTEM;
    }
    return QH_OK;
}

QH_RESULT harden_heap(size_t size)
{
    /* A result of 2 means that the heap exists but is not locked. */
    int result = CRYPTO_secure_malloc_init(size, KEY_MEMORY_BLOCK_MIN);

    if (result == 1 || (result == 2 && !memory_needs_locks())) {
        return QH_OK;
    }
    log_error("cannot lock %zu KiB of memory for private keys; raise LimitMEMLOCK= in the systemd "
              "unit (elsewhere memlock in limits.conf)",
              size >> 10);
    return QH_ESYSTEM;
}

QH_RESULT harden_keys(const struct resources_plan *plan)
{
    bool installed = plan->lock == RESOURCES_LOCK_KEYS && key_memory_install();
    enum qh_err err;

    if (plan->lock == RESOURCES_LOCK_KEYS && !installed) {
        log_warning("keys in use can be swapped out after all, because a library has used OpenSSL "
                    "before the node; set LimitMEMLOCK=infinity in the systemd unit (elsewhere "
                    "memlock in limits.conf)");
    }
    err = harden_heap(plan->heap_size);
    return err == QH_OK && installed ? key_memory_start(plan->heap_size, plan->reserve_size) : err;
}
