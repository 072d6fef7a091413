/* Keeps the tries of PINs that the store may not know yet in a small table. A linear search takes
 * almost no time compared with the check of a PIN. */
#include "node/login/login_pending.h"

#include <string.h>

#include "base/os/scoped_linux.h"

struct pending {
    struct login_who who;
    uint8_t id[ONCE_ID_SIZE];
    uint64_t until_ms;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* guards the variables below */
static struct pending table[LOGIN_PENDING_MAX];
static unsigned count;

static void drop(unsigned index)
{
    table[index] = table[--count];
}

static bool same_credential(const struct login_who *left, const struct login_who *right)
{
    return left->role == right->role &&
           memcmp(left->partition, right->partition, PARTITION_ID_SIZE) == 0 &&
           memcmp(left->user, right->user, USER_ID_SIZE) == 0;
}

struct found {
    uint32_t own; /* tries of this client */
    uint32_t all; /* tries of all clients for the same PIN or password */
    bool known;   /* the id is pending */
};

/* Count the pending tries, and drop expired entries during the search. */
static struct found find(const struct login_who *who, const uint8_t id[ONCE_ID_SIZE],
                         uint64_t now_ms)
{
    struct found found = {0};

    for (unsigned i = 0; i < count;) {
        if (now_ms >= table[i].until_ms) {
            drop(i);
            continue;
        }
        found.known = found.known || memcmp(table[i].id, id, ONCE_ID_SIZE) == 0;
        if (same_credential(&table[i].who, who)) {
            found.all++;
            found.own += memcmp(table[i].who.client, who->client, CLIENT_ID_SIZE) == 0;
        }
        i++;
    }
    return found;
}

/* Returns false if there is no room. */
static bool add(const struct login_who *who, const uint8_t id[ONCE_ID_SIZE], uint64_t now_ms)
{
    if (count == LOGIN_PENDING_MAX) {
        return false;
    }
    table[count].who = *who;
    table[count].until_ms = now_ms + LOGIN_PENDING_MS;
    memcpy(table[count].id, id, ONCE_ID_SIZE);
    count++;
    return true;
}

bool login_pending_begin(const struct login_who *who, const uint8_t id[ONCE_ID_SIZE],
                         uint32_t tries, uint64_t now_ms)
{
    LOCK_SCOPED(&mutex);
    struct found found = find(who, id, now_ms);

    return found.known || (found.own < tries && add(who, id, now_ms));
}

bool login_pending_begin_alone(const struct login_who *who, const uint8_t id[ONCE_ID_SIZE],
                               uint64_t now_ms)
{
    LOCK_SCOPED(&mutex);

    return find(who, id, now_ms).all == 0 && add(who, id, now_ms);
}

void login_pending_end(const uint8_t id[ONCE_ID_SIZE])
{
    LOCK_SCOPED(&mutex);

    for (unsigned i = 0; i < count; i++) {
        if (memcmp(table[i].id, id, ONCE_ID_SIZE) == 0) {
            drop(i);
            break;
        }
    }
}
