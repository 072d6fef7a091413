/* Keeps the PIN of a login that waits in a queue. A secret takes a page of locked memory, and a
 * thousand waiting logins would take the pages that keys need. So the PIN waits in ordinary memory,
 * sealed under a key that exists only in the secret memory of this process.
 *
 * Thread: any; one PIN is not used by two threads at once. */
#ifndef QH_NODE_SEALED_PIN_H
#define QH_NODE_SEALED_PIN_H

#include "base/limits.h"
#include "base/secret.h"
#include "crypto/core/seal.h"

struct sealed_pin {
    size_t size; /* 0: there is no PIN */
    uint8_t bytes[PIN_SIZE_MAX + SEAL_OVERHEAD];
};

/* Errors: QH_EROOM (more than PIN_SIZE_MAX bytes), QH_ENOMEM, QH_ESYSTEM (secret memory). */
QH_RESULT sealed_pin_init(struct sealed_pin *sealed, const struct secret *pin);
/* Only after sealed_pin_init().
 * Errors: QH_ENOMEM, QH_ESYSTEM.
 * Owns:   release *ret_pin with secret_free(). */
QH_RESULT sealed_pin_open(const struct sealed_pin *sealed, struct secret **ret_pin);
/* Wipe the PIN. This is allowed if there is none. */
void sealed_pin_close(struct sealed_pin *sealed);

#endif
