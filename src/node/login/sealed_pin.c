/* Seals waiting PINs under a key of the process. */
#include "node/login/sealed_pin.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/os/scoped_linux.h"

static const uint8_t no_cluster[16];
static const struct seal_place place = {.cluster = no_cluster,
                                        .record_key = {(const uint8_t *)"pin", 3}};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* guards @key */
static struct secret *key;                                /* made for the first PIN */

QH_RESULT sealed_pin_init(struct sealed_pin *sealed, const struct secret *pin)
{
    enum qh_err err = QH_OK;
    LOCK_SCOPED(&mutex);

    if (key == NULL) {
        err = secret_new(SEAL_KEY_SIZE, &key);
        if (err == QH_OK) {
            randombytes_buf(secret_bytes(key), SEAL_KEY_SIZE);
        }
    }
    if (err == QH_OK) {
        err = seal_close(key, &place, (struct bytes){secret_view(pin), secret_size(pin)},
                         sealed->bytes, sizeof sealed->bytes, &sealed->size);
    }
    return err;
}

QH_RESULT sealed_pin_open(const struct sealed_pin *sealed, struct secret **ret_pin)
{
    QH_ASSERT(sealed->size > 0);
    LOCK_SCOPED(&mutex);
    return seal_open_secret(key, &place, (struct bytes){sealed->bytes, sealed->size}, ret_pin);
}

void sealed_pin_close(struct sealed_pin *sealed)
{
    sodium_memzero(sealed, sizeof *sealed);
}
