/* Keeps the referral of this process. See referral.h. */
#include "node/request/referral.h"

#include <pthread.h>
#include <stdatomic.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* protects @current */
static struct referral current;
static atomic_uint count;

void referral_set(const struct referral *referral)
{
    (void)pthread_mutex_lock(&mutex);
    current = *referral;
    (void)pthread_mutex_unlock(&mutex);
    (void)atomic_fetch_add(&count, 1);
}

struct referral referral_get(void)
{
    struct referral referral;

    (void)pthread_mutex_lock(&mutex);
    referral = current;
    (void)pthread_mutex_unlock(&mutex);
    return referral;
}

uint64_t referral_revision(const struct directory *directory)
{
    return directory->nodes_revision + atomic_load(&count);
}
