/* The cache of the callers' logins. See logins.h. */
#include "gateway/core/logins.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/clock.h"
#include "base/scoped.h"
#include "base/text.h"
#include "client/call/latest.h"
#include "gateway/core/chain.h"
#include "gateway/core/wipe.h"
#include "gateway/core/work.h"
#include "client/core/error.h"

#define HASH_SIZE 32u
#define DETAIL_ROOM 256u
#define DAY_S UINT64_C(86400)
#define HEDGE_DEADLINE_MS 100u /* a login asks a second node in time for a request of a cloud */

/* An entry is pending while a worker logs in, and is then cached or dropped. */
struct entry {
    struct login login;
    struct logins *logins;
    LIST_ENTRY(entry) in_bucket; /* while it is pending or cached */
    TAILQ_ENTRY(entry) in_age;   /* while it is cached */
    bool pending, cached;
    unsigned holders;
    uint64_t used_ms;
    uint8_t hash[HASH_SIZE];

    struct work work;
    char address[INET6_ADDRSTRLEN]; /* of the first caller */
    struct logins_wait *waits;
    _Atomic uint64_t forsaken_ms; /* when its last wait was cancelled, or 0 */
    uint8_t secret[CREDENTIAL_TOKEN_LENGTH_MAX];
    size_t secret_size;
    struct chain chain;            /* empty for other credentials */
    struct credential_scope scope; /* the same */
    uint64_t ahead_ms;             /* when the next day's login may be tried again */
    int err;
    enum detail_reason reason;
    char detail[DETAIL_ROOM];
};

struct logins {
    struct gateway *gateway;
    uint8_t key[crypto_generichash_KEYBYTES];
    LIST_HEAD(bucket, entry) buckets[LOGINS_MAX];
    TAILQ_HEAD(, entry) ages; /* the one that was unused for longest first */
    unsigned count;
};

QH_RESULT logins_new(struct gateway *gateway, struct logins **ret_logins)
{
    struct logins *logins = calloc(1, sizeof *logins);

    if (logins == NULL) {
        return QH_ENOMEM;
    }
    logins->gateway = gateway;
    randombytes_buf(logins->key, sizeof logins->key);
    TAILQ_INIT(&logins->ages);
    *ret_logins = logins;
    return QH_OK;
}

static struct bucket *bucket_of(struct logins *logins, const uint8_t hash[HASH_SIZE])
{
    return &logins->buckets[(hash[0] * 256u + hash[1]) % LOGINS_MAX];
}

/* The first byte keeps the kinds of credentials apart. DER delimits the certificates. */
static void hash_parts(const struct logins *logins, uint8_t kind, const struct bytes *parts,
                       size_t count, uint8_t ret_hash[HASH_SIZE])
{
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, logins->key, sizeof logins->key, HASH_SIZE);
    (void)crypto_generichash_update(&state, &kind, 1);
    for (size_t i = 0; i < count; i++) {
        (void)crypto_generichash_update(&state, parts[i].base, parts[i].size);
    }
    (void)crypto_generichash_final(&state, ret_hash, HASH_SIZE);
    sodium_memzero(&state, sizeof state);
}

static void hash_scope(const struct logins *logins, const struct credential_scope *scope,
                       uint8_t ret_hash[HASH_SIZE])
{
    const struct bytes parts[] = {
        {(const uint8_t *)scope->access_key_id, strlen(scope->access_key_id) + 1},
        {(const uint8_t *)scope->region, strlen(scope->region) + 1},
        {(const uint8_t *)&scope->day, sizeof scope->day}};

    hash_parts(logins, 's', parts, 3, ret_hash);
}

/* Errors: those of chain_init(). Owns: chain_close() of the zeroed @chain. */
static QH_RESULT hash_claim(const struct logins *logins, const struct logins_claim *claim,
                            struct chain *chain, uint8_t ret_hash[HASH_SIZE])
{
    enum qh_err err = QH_OK;

    if (claim->token.base != NULL) {
        hash_parts(logins, 't', &claim->token, 1, ret_hash);
    } else if (claim->scope != NULL) {
        hash_scope(logins, claim->scope, ret_hash);
    } else if ((err = chain_init(chain, claim->link->tls)) == QH_OK) {
        hash_parts(logins, 'c', chain->certificates, chain->count, ret_hash);
    }
    return err;
}

static bool has_scope(const struct entry *entry)
{
    return entry->scope.access_key_id[0] != '\0';
}

static struct entry *look_up(struct logins *logins, const uint8_t hash[HASH_SIZE])
{
    struct entry *entry = LIST_FIRST(bucket_of(logins, hash));

    while (entry != NULL && sodium_memcmp(entry->hash, hash, HASH_SIZE) != 0) {
        entry = LIST_NEXT(entry, in_bucket);
    }
    return entry;
}

static void free_if_unused(struct entry *entry)
{
    if (!entry->cached && entry->holders == 0) {
        quadhsm_token_close(entry->login.token);
        wipe_free(entry);
    }
}

static void uncache(struct logins *logins, struct entry *entry)
{
    LIST_REMOVE(entry, in_bucket);
    TAILQ_REMOVE(&logins->ages, entry, in_age);
    logins->count--;
    entry->cached = false;
    free_if_unused(entry);
}

struct login *logins_find(struct logins *logins, const struct logins_claim *claim)
{
    SCOPED(chain_close) struct chain chain = {0};
    uint8_t hash[HASH_SIZE];
    struct entry *entry =
        hash_claim(logins, claim, &chain, hash) == QH_OK ? look_up(logins, hash) : NULL;

    if (entry == NULL || !entry->cached) {
        return NULL;
    }
    if (entry->login.who.ends_unix_s != 0 &&
        clock_unix_ms() / 1000 >= entry->login.who.ends_unix_s) {
        uncache(logins, entry);
        return NULL;
    }
    TAILQ_REMOVE(&logins->ages, entry, in_age);
    TAILQ_INSERT_TAIL(&logins->ages, entry, in_age);
    entry->used_ms = uv_now(logins->gateway->loop);
    entry->holders++;
    return &entry->login;
}

bool logins_has_ended(const struct login *login, int err)
{
    return err == QUADHSM_ETICKET ||
           (err != QUADHSM_EUNKNOWN && quadhsm_token_role(login->token) == QUADHSM_ROLE_NONE);
}

void logins_release(struct login *login, bool ended)
{
    struct entry *entry = (struct entry *)login;

    entry->holders--;
    if (ended && entry->cached) {
        uncache(entry->logins, entry);
    } else {
        free_if_unused(entry);
    }
}

static struct entry *entry_of(struct work *work)
{
    return (struct entry *)((char *)work - offsetof(struct entry, work));
}

static void log_in(struct work *work)
{
    struct entry *entry = entry_of(work);
    const struct gateway *gateway = entry->logins->gateway;
    struct credential_caller *who = &entry->login.who;
    char name[sizeof who->partition + sizeof who->user + 16];
    uint64_t forsaken_ms = atomic_load(&entry->forsaken_ms);

    quadhsm_set_reference(NULL);
    call_options_set((struct call_options){.deadline_ms = HEDGE_DEADLINE_MS});
    /* No share limits the logins that nobody waits for, so they must not pile up. */
    if (forsaken_ms != 0 && clock_monotonic_ms() >= forsaken_ms + LATEST_WAIT_MS) {
        entry->err = QUADHSM_ETIMEOUT;
    } else if (has_scope(entry)) {
        entry->err =
            credential_login_access_key(gateway->handle, &entry->scope, &entry->login.token, who);
    } else if (entry->chain.count > 0) {
        entry->err = credential_login_certificate(gateway->handle, entry->chain.certificates,
                                                  entry->chain.count, &entry->login.token, who);
    } else {
        entry->err = credential_login_token(gateway->handle,
                                            (struct bytes){entry->secret, entry->secret_size},
                                            &entry->login.token, who);
    }
    call_options_set((struct call_options){0});
    chain_close(&entry->chain);
    sodium_memzero(who->session_token, sizeof who->session_token);
    sodium_memzero(entry->secret, sizeof entry->secret);
    if (entry->err != QUADHSM_OK) {
        entry->reason = error_reason_for(entry->err);
        (void)snprintf(entry->detail, sizeof entry->detail, "%s", quadhsm_error_detail());
        return;
    }
    (void)snprintf(name, sizeof name, "user %s %d %s", who->partition, (int)who->role, who->user);
    entry->login.caller = work_caller(gateway->pool, text_bytes(name));
}

static void cache_if_proven(struct logins *logins, struct entry *entry)
{
    bool on_trial = atomic_load(&entry->forsaken_ms) != 0 && logins->count < LOGINS_MAX / 2;

    if (!entry->pending || !(entry->login.proven || on_trial)) {
        return;
    }
    if (logins->count == LOGINS_MAX) {
        uncache(logins, TAILQ_FIRST(&logins->ages));
    }
    entry->pending = false;
    entry->cached = true;
    TAILQ_INSERT_TAIL(&logins->ages, entry, in_age);
    logins->count++;
}

static void drop_if_pending(struct entry *entry)
{
    if (entry->pending) {
        entry->pending = false;
        LIST_REMOVE(entry, in_bucket);
    }
}

static void on_logged_in(struct work *work)
{
    struct entry *entry = entry_of(work);

    if (entry->err != QUADHSM_OK) {
        drop_if_pending(entry);
    }
    if (atomic_load(&entry->forsaken_ms) != 0) {
        entry->used_ms = uv_now(entry->logins->gateway->loop);
    }
    cache_if_proven(entry->logins, entry);
    entry->holders++;
    while (entry->waits != NULL) {
        struct logins_wait *wait = entry->waits;

        entry->waits = wait->next;
        entry->holders += entry->err == QUADHSM_OK;
        entry->used_ms = uv_now(entry->logins->gateway->loop);
        wait->reason = entry->reason;
        wait->done(wait, entry->err == QUADHSM_OK ? &entry->login : NULL, entry->err,
                   entry->detail);
        cache_if_proven(entry->logins, entry);
    }
    drop_if_pending(entry);
    logins_release(&entry->login, false);
}

/* Let @wait, unless it is NULL, wait for the login that @wanted describes with its hash, its
 * credential and its work's caller. A new entry takes the certificates. */
static enum qh_err begin(struct logins *logins, struct entry *wanted, struct logins_wait *wait)
{
    struct entry *entry = look_up(logins, wanted->hash);

    /* A search for a certificate misses its login if memory is short. Nothing would end a wait. */
    if (entry != NULL && entry->cached && wait != NULL) {
        return QH_ENOMEM;
    }
    if (entry == NULL) {
        entry = malloc(sizeof *entry);
        if (entry == NULL) {
            return QH_ENOMEM;
        }
        *entry = *wanted;
        entry->logins = logins;
        entry->pending = true;
        entry->work.address = entry->address;
        entry->work.run = log_in;
        entry->work.done = on_logged_in;
        if (work_submit(logins->gateway->pool, &entry->work) != QH_OK) {
            wipe_free(entry);
            return QH_ENOMEM;
        }
        wanted->chain = (struct chain){0};
        LIST_INSERT_HEAD(bucket_of(logins, entry->hash), entry, in_bucket);
    }
    if (wait != NULL) {
        wait->next = entry->waits;
        entry->waits = wait;
        wait->awaited = &entry->login;
        atomic_store(&entry->forsaken_ms, 0);
    }
    return QH_OK;
}

void logins_cancel(struct logins_wait *wait)
{
    struct entry *entry = (struct entry *)wait->awaited;
    struct logins_wait **place = &entry->waits;

    while (*place != wait) {
        place = &(*place)->next;
    }
    *place = wait->next;
    if (entry->waits == NULL) {
        atomic_store(&entry->forsaken_ms, clock_monotonic_ms());
    }
}

void logins_begin(struct logins *logins, const struct logins_claim *claim, struct logins_wait *wait)
{
    struct entry wanted = {.login.proven = claim->scope == NULL,
                           .work = {.caller = claim->link->source, .stranger = true},
                           .secret_size = claim->token.size};
    enum qh_err err = wanted.secret_size <= sizeof wanted.secret
                          ? hash_claim(logins, claim, &wanted.chain, wanted.hash)
                          : QH_EINVAL;

    if (err == QH_OK) {
        if (claim->token.base != NULL) {
            memcpy(wanted.secret, claim->token.base, wanted.secret_size);
        } else if (claim->scope != NULL) {
            wanted.scope = *claim->scope;
        }
        memcpy(wanted.address, claim->link->address, sizeof wanted.address);
        err = begin(logins, &wanted, wait);
    }
    chain_close(&wanted.chain);
    sodium_memzero(wanted.secret, sizeof wanted.secret);
    if (err != QH_OK) {
        wait->done(wait, NULL, (int)err, "");
    }
}

/* This is work of the user, so that a flood of strangers does not delay it. The next login inherits
 * the time of the last use, so an access key is no longer followed after a day without requests. */
static void look_ahead(struct logins *logins, struct entry *entry, uint64_t now_ms)
{
    struct entry wanted = {.login.proven = true,
                           .used_ms = entry->used_ms,
                           .scope = entry->scope,
                           .work.caller = entry->login.caller};

    if (now_ms < entry->ahead_ms || now_ms >= entry->used_ms + DAY_S * 1000) {
        return;
    }
    entry->ahead_ms = now_ms + LOGINS_RETRY_MS;
    wanted.scope.day++;
    hash_scope(logins, &wanted.scope, wanted.hash);
    (void)begin(logins, &wanted, NULL);
}

void logins_tick(struct logins *logins, uint64_t now_ms)
{
    uint64_t now_s = clock_unix_ms() / 1000;

    for (struct entry *entry = TAILQ_FIRST(&logins->ages), *next; entry != NULL; entry = next) {
        uint64_t midnight_s = (entry->scope.day + UINT64_C(1)) * DAY_S;
        bool daily = has_scope(entry) && entry->login.proven;

        next = TAILQ_NEXT(entry, in_age);
        if (daily ? now_s >= midnight_s + LOGINS_LATE_S
                  : now_ms >= entry->used_ms + LOGINS_IDLE_MS) {
            uncache(logins, entry);
        } else if (daily && now_s + LOGINS_AHEAD_S >= midnight_s) {
            look_ahead(logins, entry, now_ms);
        }
    }
}

unsigned logins_count(const struct logins *logins)
{
    return logins->count;
}
