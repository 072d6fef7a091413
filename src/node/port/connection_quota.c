/* Counts the connections of each certificate in a hash table. */
#include "node/port/connection_quota.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/os/scoped_linux.h"

#define CONNECTION_QUOTA_BUCKETS 1024u /* a power of two, above CLIENTS_MAX */

struct tally {
    struct tally *next;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    unsigned count; /* at least 1 */
};

struct connection_quota {
    pthread_mutex_t mutex; /* protects the table */
    unsigned connections_max;
    struct tally *buckets[CONNECTION_QUOTA_BUCKETS];
};

QH_RESULT connection_quota_new(unsigned connections_max, struct connection_quota **ret_quota)
{
    struct connection_quota *quota = calloc(1, sizeof *quota);

    if (quota == NULL || pthread_mutex_init(&quota->mutex, NULL) != 0) {
        free(quota);
        return QH_ENOMEM;
    }
    quota->connections_max = connections_max;
    *ret_quota = quota;
    return QH_OK;
}

void connection_quota_free(struct connection_quota *quota)
{
    if (quota == NULL) {
        return;
    }
    for (unsigned i = 0; i < CONNECTION_QUOTA_BUCKETS; i++) {
        QH_ASSERT(quota->buckets[i] == NULL);
    }
    (void)pthread_mutex_destroy(&quota->mutex);
    free(quota);
}

/* Return the link to the certificate's entry, or the end of its bucket. A fingerprint is already a
 * hash. */
static struct tally **find(struct connection_quota *quota,
                           const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    unsigned bucket =
        (fingerprint[0] | (unsigned)fingerprint[1] << 8) & (CONNECTION_QUOTA_BUCKETS - 1);
    struct tally **at = &quota->buckets[bucket];

    while (*at != NULL && memcmp((*at)->fingerprint, fingerprint, FINGERPRINT_SIZE) != 0) {
        at = &(*at)->next;
    }
    return at;
}

static enum qh_err take(struct connection_quota *quota, const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    struct tally **at = find(quota, fingerprint);

    if (*at == NULL) {
        *at = calloc(1, sizeof **at);
        if (*at == NULL) {
            return QH_ENOMEM;
        }
        memcpy((*at)->fingerprint, fingerprint, FINGERPRINT_SIZE);
    }
    if ((*at)->count >= quota->connections_max) {
        return QH_EBUSY;
    }
    (*at)->count++;
    return QH_OK;
}

QH_RESULT connection_quota_take(struct connection_quota *quota,
                                const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    LOCK_SCOPED(&quota->mutex);

    return take(quota, fingerprint);
}

void connection_quota_release(struct connection_quota *quota,
                              const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    LOCK_SCOPED(&quota->mutex);
    struct tally **at = find(quota, fingerprint);

    QH_ASSERT(*at != NULL);
    if (--(*at)->count == 0) {
        struct tally *tally = *at;

        *at = tally->next;
        free(tally);
    }
}
