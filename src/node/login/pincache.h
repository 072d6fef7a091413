/* Remembers PINs that Argon2id has just verified. After a power failure a whole fleet logs in at
 * once, and so do the child processes of a web server. If each login took the full time of
 * Argon2id, they would wait for each other for minutes.
 *
 * The cache holds a keyed hash of the PIN. The key belongs to this process and is in secret memory.
 * The hash also covers the partition, the role, the user and the verifier, so a changed PIN is not
 * found. It does not cover the client. The caller still checks whether the client may log in, and
 * must treat each lookup as a try (login_verify.c).
 *
 * The cache belongs to this process. Thread: any. */
#ifndef QH_NODE_PINCACHE_H
#define QH_NODE_PINCACHE_H

#include "base/secret.h"
#include "node/login/login_pending.h"

#define PINCACHE_ENTRIES 256u /* beyond this, the oldest entry is removed */
#define PINCACHE_MS 600000u   /* lifetime of an entry */

bool pincache_knows(const struct login_who *who, const char *verifier, const struct secret *pin,
                    uint64_t now_ms);
/* Without secret memory, nothing is stored. */
void pincache_learn(const struct login_who *who, const char *verifier, const struct secret *pin,
                    uint64_t now_ms);
/* The number of entries that are valid now. */
unsigned pincache_count(uint64_t now_ms);
/* Remove all entries and the key, because the node was locked. */
void pincache_clear(void);

#endif
