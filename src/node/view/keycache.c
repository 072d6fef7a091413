/* Caches the keys that a thread has opened recently, in a hash table with a fixed number of entries
 * and least-recently-used eviction. Only one thread can use a cache. */
#include "node/view/keycache.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "node/view/key_memory.h"

#define KEYCACHE_BUCKETS 512u /* a power of two */
#define KEYCACHE_NAME_SIZE 32u

struct entry {
    bool session;
    uint8_t partition[PARTITION_ID_SIZE];
    uint8_t name[KEYCACHE_NAME_SIZE]; /* an object's id and zeroes, or a session object's hash */
    uint64_t revision;                /* mod_revision; 0 for a session object */
    unsigned master_key;              /* the number of the one that has sealed a session object */
    uint64_t used_ms;
    struct key *key;
    bool secret;           /* the key is an AES or HMAC key */
    struct object *object; /* of a session object, without material */
    struct entry *bucket_next;
    TAILQ_ENTRY(entry) link; /* in the cache's @used or @unused */
};

struct keycache {
    const struct keyring *keyring; /* of the cached keys; compared, never dereferenced */
    uint64_t removals;             /* view_removals() at the last check */
    unsigned count;
    unsigned secret_count;
    TAILQ_HEAD(, entry) used, unused; /* @used begins with the oldest */
    struct entry *buckets[KEYCACHE_BUCKETS];
    struct entry entries[KEYCACHE_ENTRIES];
};

static _Thread_local struct keycache *keycache_of_thread;

static unsigned secrets_max = KEYCACHE_ENTRIES;

void keycache_set_secrets_max(unsigned count)
{
    secrets_max = count;
}

struct keycache *keycache_mine(void)
{
    struct keycache *cache = keycache_of_thread;

    if (cache != NULL) {
        return cache;
    }
    cache = calloc(1, sizeof *cache);
    if (cache == NULL) {
        return NULL;
    }
    TAILQ_INIT(&cache->used);
    TAILQ_INIT(&cache->unused);
    for (unsigned i = 0; i < KEYCACHE_ENTRIES; i++) {
        TAILQ_INSERT_HEAD(&cache->unused, &cache->entries[i], link);
    }
    keycache_of_thread = cache;
    return cache;
}

void keycache_close(void)
{
    keycache_clear(keycache_of_thread);
    free(keycache_of_thread);
    keycache_of_thread = NULL;
}

/* ---- Entries. */

/* Ids and hashes are random, so their first bytes serve as the hash. */
static struct entry **bucket_of(struct keycache *cache, const uint8_t name[KEYCACHE_NAME_SIZE])
{
    uint64_t number;

    memcpy(&number, name, sizeof number);
    return &cache->buckets[number & (KEYCACHE_BUCKETS - 1)];
}

static void entry_drop(struct keycache *cache, struct entry *entry)
{
    struct entry **at = bucket_of(cache, entry->name);

    while (*at != entry) {
        at = &(*at)->bucket_next;
    }
    *at = entry->bucket_next;
    TAILQ_REMOVE(&cache->used, entry, link);
    key_free(entry->key);
    object_free(entry->object);
    cache->secret_count -= entry->secret;
    *entry = (struct entry){0};
    TAILQ_INSERT_HEAD(&cache->unused, entry, link);
    cache->count--;
}

static struct entry *entry_find(struct keycache *cache, const struct entry *wanted)
{
    for (struct entry *entry = *bucket_of(cache, wanted->name); entry != NULL;
         entry = entry->bucket_next) {
        if (entry->session == wanted->session &&
            memcmp(entry->name, wanted->name, sizeof entry->name) == 0 &&
            memcmp(entry->partition, wanted->partition, sizeof entry->partition) == 0) {
            return entry;
        }
    }
    return NULL;
}

/* All caches share the secure heap. Each keeps its newest key, so that no thread has to open one
 * key again and again. */
static void free_reserve(struct keycache *cache)
{
    while (cache != NULL && cache->count > 1 && key_memory_is_short()) {
        entry_drop(cache, TAILQ_FIRST(&cache->used));
    }
}

/* Return the cached entry for @wanted and make it the newest. Returns NULL if there is none. An
 * entry of another revision is dropped. */
static struct entry *entry_use(struct keycache *cache, const struct entry *wanted, uint64_t now_ms)
{
    struct entry *entry;

    free_reserve(cache);
    entry = entry_find(cache, wanted);
    if (entry == NULL) {
        return NULL;
    }
    if (entry->revision != wanted->revision) {
        entry_drop(cache, entry);
        return NULL;
    }
    entry->used_ms = now_ms;
    TAILQ_REMOVE(&cache->used, entry, link);
    TAILQ_INSERT_TAIL(&cache->used, entry, link);
    return entry;
}

static struct entry *entry_add(struct keycache *cache, const struct entry *wanted, uint64_t now_ms)
{
    struct entry **bucket = bucket_of(cache, wanted->name);
    bool secret = key_class(wanted->key) == CKO_SECRET_KEY;
    struct entry *entry;

    while (TAILQ_EMPTY(&cache->unused) || (secret && cache->secret_count >= secrets_max)) {
        entry_drop(cache, TAILQ_FIRST(&cache->used));
    }
    entry = TAILQ_FIRST(&cache->unused);
    TAILQ_REMOVE(&cache->unused, entry, link);
    *entry = *wanted;
    entry->secret = secret;
    cache->secret_count += secret;
    entry->used_ms = now_ms;
    entry->bucket_next = *bucket;
    *bucket = entry;
    TAILQ_INSERT_TAIL(&cache->used, entry, link);
    cache->count++;
    return entry;
}

/* ---- Opening. */

static QH_RESULT open_object(const struct former_scope *scope, struct bytes sealed,
                             struct entry *entry)
{
    HSM_OBJECT_SCOPED struct object *object = NULL;
    const struct directory_partition *partition = scope->partition;
    enum qh_err err = entry->session
                          ? former_session_open(scope, sealed, &object, &entry->master_key)
                          : object_open(partition->seal_key, keyring_cluster(scope->keyring),
                                        partition->id, entry->name, sealed, true, &object);

    if (err != QH_OK) {
        return err;
    }
    if (object->material == NULL) {
        return QH_EKEYTYPE; /* a certificate, or data */
    }
    err = key_open(object->object_class, object->key_type,
                   (struct bytes){secret_view(object->material), secret_size(object->material)},
                   &entry->key);
    if (err == QH_OK && entry->session) {
        object_drop_material(object); /* the key has its own copy */
        entry->object = object;
        object = NULL;
    }
    return err;
}

/* Find the entry that @wanted names, or open its key. If memory runs out, drop the older half of
 * the cache and try again. */
static QH_RESULT entry_get(struct keycache *cache, const struct former_scope *scope,
                           struct bytes sealed, struct entry *wanted, uint64_t now_ms,
                           struct entry **ret_entry)
{
    enum qh_err err;

    if (cache == NULL) {
        return QH_ENOMEM;
    }
    if (cache->keyring != scope->keyring) {
        keycache_clear(cache);
        cache->keyring = scope->keyring;
    }
    memcpy(wanted->partition, scope->partition->id, sizeof wanted->partition);
    *ret_entry = entry_use(cache, wanted, now_ms);
    if (*ret_entry != NULL) {
        return QH_OK;
    }
    err = open_object(scope, sealed, wanted);
    while ((err == QH_ENOMEM || err == QH_ESYSTEM) && cache->count > 0) {
        for (unsigned left = cache->count / 2; cache->count > left;) {
            entry_drop(cache, TAILQ_FIRST(&cache->used));
        }
        err = open_object(scope, sealed, wanted);
    }
    if (err == QH_OK) {
        *ret_entry = entry_add(cache, wanted, now_ms);
    }
    return err;
}

QH_RESULT keycache_get(struct keycache *cache, const struct keyring *keyring,
                       const struct directory_partition *partition,
                       const struct view_object *object, uint64_t now_ms, struct key **ret_key)
{
    const struct former_scope scope = {.keyring = keyring, .partition = partition};
    struct entry wanted = {.revision = object->mod_revision};
    struct entry *entry;
    enum qh_err err;

    memcpy(wanted.name, object->id, OBJECT_ID_SIZE);
    err = entry_get(cache, &scope, object->sealed, &wanted, now_ms, &entry);
    if (err == QH_OK) {
        *ret_key = entry->key;
    }
    return err;
}

static bool is_past_grace(const struct entry *entry, const struct former *former,
                          uint64_t now_unix_ms)
{
    return entry->session && entry->master_key != former_reseals(former) &&
           former_find(former, entry->master_key, FORMER_SESSIONS, now_unix_ms) == NULL;
}

QH_RESULT keycache_get_session(struct keycache *cache, const struct former_scope *scope,
                               struct bytes sealed, uint64_t now_ms, struct key **ret_key,
                               const struct object **ret_object)
{
    struct entry wanted = {.session = true};
    struct entry *entry;
    enum qh_err err = object_check_generation(sealed, scope->partition->generation);

    if (err == QH_OK) {
        (void)crypto_generichash(wanted.name, sizeof wanted.name, sealed.base, sealed.size, NULL,
                                 0);
        err = entry_get(cache, scope, sealed, &wanted, now_ms, &entry);
    }
    if (err == QH_OK && is_past_grace(entry, scope->former, scope->now_unix_ms)) {
        entry_drop(cache, entry);
        return QH_ENOTFOUND;
    }
    if (err == QH_OK) {
        *ret_key = entry->key;
        *ret_object = entry->object;
    }
    return err;
}

void keycache_clear(struct keycache *cache)
{
    while (cache != NULL && cache->count > 0) {
        entry_drop(cache, TAILQ_FIRST(&cache->used));
    }
}

void keycache_expire(struct keycache *cache, uint64_t now_ms)
{
    while (cache != NULL && cache->count > 0 &&
           now_ms - TAILQ_FIRST(&cache->used)->used_ms >= KEYCACHE_IDLE_MS) {
        entry_drop(cache, TAILQ_FIRST(&cache->used));
    }
}

/* Clients hold their session objects and may use them as long as the partition exists. */
static bool is_gone(const struct view *view, const struct entry *entry)
{
    return directory_partition(view_directory(view), entry->partition) == NULL ||
           (!entry->session && view_object(view, entry->partition, entry->name) == NULL);
}

/* Call this inside view_enter(). */
static void drop_removed(struct keycache *cache, const struct view *view)
{
    uint64_t removals = view_removals(view);
    struct entry *next;

    if (cache == NULL || cache->removals == removals) {
        return;
    }
    cache->removals = removals;
    for (struct entry *entry = TAILQ_FIRST(&cache->used); entry != NULL; entry = next) {
        next = TAILQ_NEXT(entry, link);
        if (is_gone(view, entry)) {
            entry_drop(cache, entry);
        }
    }
}

static void drop_past_grace(struct keycache *cache, const struct former *former)
{
    uint64_t now_unix_ms = clock_unix_ms();
    struct entry *next;

    if (cache == NULL || former == NULL) {
        return;
    }
    for (struct entry *entry = TAILQ_FIRST(&cache->used); entry != NULL; entry = next) {
        next = TAILQ_NEXT(entry, link);
        if (is_past_grace(entry, former, now_unix_ms)) {
            entry_drop(cache, entry);
        }
    }
}

bool keycache_tidy(const struct view *view)
{
    bool locked;

    view_enter();
    locked = view_keyring(view) == NULL;
    if (!locked) {
        drop_removed(keycache_mine(), view);
        drop_past_grace(keycache_mine(), view_directory(view)->former);
    }
    view_leave();
    if (locked) {
        keycache_clear(keycache_mine());
    } else {
        keycache_expire(keycache_mine(), clock_monotonic_ms());
        free_reserve(keycache_mine());
    }
    return !locked;
}

unsigned keycache_count(const struct keycache *cache)
{
    return cache != NULL ? cache->count : 0;
}
