/* Counts the connections of each certificate in a hash table. */
#include "node/port/connection_quota.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define SHARES_BUCKETS 1024u /* a power of two, above CLIENTS_MAX */

struct share {
    struct share *next;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    unsigned count; /* at least 1 */
};

struct shares {
    pthread_mutex_t mutex; /* protects the table */
    unsigned connections_max;
    struct share *buckets[SHARES_BUCKETS];
};

QH_RESULT shares_new(unsigned connections_max, struct shares **ret_shares)
{
    struct shares *shares = calloc(1, sizeof *shares);

    if (shares == NULL || pthread_mutex_init(&shares->mutex, NULL) != 0) {
        free(shares);
        return QH_ENOMEM;
    }
    shares->connections_max = connections_max;
    *ret_shares = shares;
    return QH_OK;
}

void shares_free(struct shares *shares)
{
    if (shares == NULL) {
        return;
    }
    for (unsigned i = 0; i < SHARES_BUCKETS; i++) {
        QH_ASSERT(shares->buckets[i] == NULL);
    }
    (void)pthread_mutex_destroy(&shares->mutex);
    free(shares);
}

/* Return the link to the certificate's entry, or the end of its bucket. A fingerprint is already a
 * hash. */
static struct share **find(struct shares *shares, const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    unsigned bucket = (fingerprint[0] | (unsigned)fingerprint[1] << 8) & (SHARES_BUCKETS - 1);
    struct share **at = &shares->buckets[bucket];

    while (*at != NULL && memcmp((*at)->fingerprint, fingerprint, FINGERPRINT_SIZE) != 0) {
        at = &(*at)->next;
    }
    return at;
}

static enum qh_err take(struct shares *shares, const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    struct share **at = find(shares, fingerprint);

    if (*at == NULL) {
        struct share *share = calloc(1, sizeof *share);

        if (share == NULL) {
            return QH_ENOMEM;
        }
        memcpy(share->fingerprint, fingerprint, FINGERPRINT_SIZE);
        *at = share;
    }
    if ((*at)->count >= shares->connections_max) {
        return QH_EBUSY;
    }
    (*at)->count++;
    return QH_OK;
}

QH_RESULT shares_take(struct shares *shares, const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    enum qh_err err;

    (void)pthread_mutex_lock(&shares->mutex);
    err = take(shares, fingerprint);
    (void)pthread_mutex_unlock(&shares->mutex);
    return err;
}

void shares_release(struct shares *shares, const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    struct share **at;

    (void)pthread_mutex_lock(&shares->mutex);
    at = find(shares, fingerprint);
    QH_ASSERT(*at != NULL);
    if (--(*at)->count == 0) {
        struct share *share = *at;

        *at = share->next;
        free(share);
    }
    (void)pthread_mutex_unlock(&shares->mutex);
}
