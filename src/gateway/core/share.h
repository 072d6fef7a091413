/* Divides a limited resource between callers. A caller gets more only while it would hold no more
 * than stays free. One caller thus gets at most half, each of two a third, and a newcomer always
 * finds room. Thread: one. */
#ifndef QH_GATEWAY_CORE_SHARE_H
#define QH_GATEWAY_CORE_SHARE_H

#include <stdint.h>

#include "base/err.h"

#define SHARE_BUCKETS 1024u

/* Begins with zeros, except for @capacity. It owns no memory when everything was given back. */
struct share {
    uint64_t capacity, used;
    struct share_holder *buckets[SHARE_BUCKETS];
};

/* @caller comes from work_caller(). Errors: QH_EBUSY (the caller has its share), QH_ENOMEM. */
QH_RESULT share_take(struct share *share, uint64_t caller, uint64_t amount);
void share_give(struct share *share, uint64_t caller, uint64_t amount);
uint64_t share_held(struct share *share, uint64_t caller);

#endif
