/* Recognizes the certificates of lost renewals. See successor.h. */
#include "node/request/successor.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "hsm/formats.h"

static _Atomic(struct successor *) offered;

struct successor *successor_new(const struct view *view, const X509 *certificate,
                                const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    struct successor *successor;
    uint8_t *next;
    bool known;
    int size;

    view_enter();
    known = view_keyring(view) != NULL &&
            directory_client_of(view_directory(view), fingerprint) != NULL;
    view_leave();
    size = known ? 0 : i2d_X509(certificate, NULL);
    if (size <= 0 || size > (int)PKI_DER_SIZE_MAX) {
        return NULL;
    }
    successor = calloc(1, sizeof *successor + (size_t)size);
    if (successor != NULL) {
        memcpy(successor->fingerprint, fingerprint, FINGERPRINT_SIZE);
        successor->size = (size_t)size;
        next = successor->certificate;
        (void)i2d_X509(certificate, &next);
    }
    return successor;
}

const struct directory_client *successor_client(const struct directory *directory,
                                                const struct successor *successor, bool *ret_newest)
{
    if (directory_client_of(directory, successor->fingerprint) != NULL) {
        return NULL;
    }
    for (unsigned i = 0; i < successor->lineage.count; i++) {
        const uint8_t *fingerprint = successor->lineage.fingerprints[i];
        const struct directory_client *client = directory_client_of(directory, fingerprint);

        if (client != NULL) {
            *ret_newest = memcmp(client->fingerprint, fingerprint, FINGERPRINT_SIZE) == 0;
            return client;
        }
    }
    return NULL;
}

/* An offer that is replaced before the job takes it comes again with the client's next request. */
static void post(struct successor *successor)
{
    uint64_t now_ms = clock_monotonic_ms();
    size_t size = sizeof *successor + successor->size;
    struct successor *copy;

    if (successor->offered_ms != 0 && now_ms < successor->offered_ms + SUCCESSOR_OFFER_MS) {
        return;
    }
    if (successor->offered_ms == 0) {
        successor->first_offered_ms = now_ms;
    }
    successor->offered_ms = now_ms;
    copy = malloc(size);
    if (copy != NULL) {
        memcpy(copy, successor, size);
        free(atomic_exchange(&offered, copy));
    }
}

bool successor_offer(const struct view *view, struct successor **successor)
{
    struct successor *one = *successor;
    bool newest = false, again = false;
    VIEW_SCOPED;
    const struct keyring *keyring = view_keyring(view);

    if (keyring != NULL && one->lineage.count == 0) {
        one->lineage =
            lineage_read((struct bytes){one->certificate, one->size}, keyring_receipt_key(keyring));
    }
    if (keyring != NULL && view_allows(view, FEATURE_RENEWAL) &&
        successor_client(view_directory(view), one, &newest) != NULL) {
        post(one);
        again = newest || clock_monotonic_ms() < one->first_offered_ms + SUCCESSOR_DOUBT_MS;
    } else if (keyring != NULL) {
        free(one);
        *successor = NULL;
    }
    return again;
}

struct successor *successor_take(void)
{
    return atomic_load(&offered) != NULL ? atomic_exchange(&offered, NULL) : NULL;
}
