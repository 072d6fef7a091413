/* Caches the keys that a thread has opened recently, with their OpenSSL contexts. Each thread has
 * its own cache. An entry belongs to one object at one mod_revision, or to one sealed session
 * object by its hash, so a changed object is opened again. Entries of destroyed objects and deleted
 * partitions are removed at the next keycache_tidy(), and others after KEYCACHE_IDLE_MS without
 * use. */
#ifndef QH_NODE_KEYCACHE_H
#define QH_NODE_KEYCACHE_H

#include "crypto/key/key.h"
#include "hsm/reseal/former_session.h"
#include "node/view/view.h"

#define KEYCACHE_ENTRIES 256u
#define KEYCACHE_IDLE_MS 60000u

#define KEYCACHE_SECRETS_MIN 8u
#define KEYCACHE_HEAP_SIZE (KEYCACHE_ENTRIES * 128u) /* bytes of OpenSSL's secure heap, at most */

/* Set how many AES and HMAC keys each cache keeps, from KEYCACHE_SECRETS_MIN to KEYCACHE_ENTRIES,
 * which is the default. Each key takes a locked page and four memory mappings.
 * Thread: before any other. */
void keycache_set_secrets_max(unsigned count);

struct keycache;
struct keycache *keycache_mine(void); /* of the calling thread; created by the first call */
void keycache_close(void);            /* call it at the thread's end */

/* Open a key, or return it from the cache. Inside view_enter(). The key stays valid until the
 * thread's next call of this function or the next one. If there is no memory for another key, the
 * oldest entries are removed first.
 * Errors: those of object_open() and key_open(). */
QH_RESULT keycache_get(struct keycache *cache, const struct keyring *keyring,
                       const struct directory_partition *partition,
                       const struct view_object *object, uint64_t now_ms, struct key **ret_key);
/* The same for a session object. Also returns its attributes. The entry of a former master key
 * ends with the grace. */
QH_RESULT keycache_get_session(struct keycache *cache, const struct former_scope *scope,
                               struct bytes sealed, uint64_t now_ms, struct key **ret_key,
                               const struct object **ret_object);
/* Remove all entries, because the node was locked. */
void keycache_clear(struct keycache *cache);
/* Remove entries that were not used for KEYCACHE_IDLE_MS. */
void keycache_expire(struct keycache *cache, uint64_t now_ms);
/* Remove outdated entries. Each thread with a cache calls this about once a second, so that keys
 * are wiped soon after their object was destroyed, after their last use, or after the node was
 * locked. Returns false if the node is locked. Outside view_enter(). */
bool keycache_tidy(const struct view *view);
unsigned keycache_count(const struct keycache *cache);

#endif
