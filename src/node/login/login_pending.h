/* Remembers tries of PINs that the store may not know yet, because they are still being checked, or
 * are wrong and not counted yet. Without this, a client could make many tries at once before the
 * first one is counted. It could also try forever at a node without a majority.
 *
 * A try whose outcome stays unknown is forgotten after LOGIN_PENDING_MS. The list belongs to this
 * process. Thread: any. */
#ifndef QH_NODE_LOGIN_PENDING_H
#define QH_NODE_LOGIN_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

#define LOGIN_PENDING_MAX 4096u
#define LOGIN_PENDING_MS 600000u

/* Tries with equal fields are counted together. */
struct login_who {
    uint8_t partition[PARTITION_ID_SIZE]; /* zero for SO */
    uint8_t client[CLIENT_ID_SIZE];       /* zero for SO: all clients together */
    uint32_t role;
    uint8_t user[USER_ID_SIZE]; /* zero: the PIN of the role itself */
};

/* Take one of the @tries that @who has left according to the store. Returns false if all of them
 * are pending, or if there is no room. A repeated @id is the same try. */
bool login_pending_begin(const struct login_who *who, const uint8_t id[ONCE_ID_SIZE],
                         uint32_t tries, uint64_t now_ms);
/* Take a try only if no client has one pending for the same PIN or password. The caller knows that
 * @who has a try left. */
bool login_pending_begin_alone(const struct login_who *who, const uint8_t id[ONCE_ID_SIZE],
                               uint64_t now_ms);
/* End a try: the PIN was right, or the failure was counted. */
void login_pending_end(const uint8_t id[ONCE_ID_SIZE]);

#endif
