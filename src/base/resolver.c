/* The table of names, and the threads that look them up. resolver_text.c saves and loads it. */
#include "base/resolver.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/host.h"
#include "base/os/thread.h"
#include "base/resolver_private.h"

#define THREAD_STACK_SIZE (512u * 1024u) /* getaddrinfo() runs the system's NSS modules */
#define PENDING_MAX_MS 250u
#define RUN_PAUSE_FACTOR 10u

struct entry {
    char name[RESOLVER_NAME_LENGTH_MAX + 1];                 /* does not change while @running */
    struct socket_address addresses[RESOLVER_ADDRESSES_MAX]; /* with port 0 */
    unsigned count;
    const char *problem; /* of the last lookup */
    bool running;
    bool absolute;               /* the name has resolved with its final dot */
    uint64_t begun_ms, ended_ms; /* of the last lookup; 0: none */
    uint64_t slowest_ms;         /* of the good lookups */
    uint64_t used;               /* the value of @uses when it was last found */
};

static struct mutex lock; /* protects all of the following */
static struct entry entries[RESOLVER_NAMES_MAX];
static size_t entry_count;
static uint64_t uses;

/* ---- the table; callers hold the lock ---- */

static struct entry *find(const char *name)
{
    for (size_t i = 0; i < entry_count; i++) {
        if (host_equal(entries[i].name, name)) {
            entries[i].used = ++uses;
            return &entries[i];
        }
    }
    return NULL;
}

/* Returns NULL if all entries have a lookup. */
static struct entry *find_room(void)
{
    struct entry *oldest = NULL;

    if (entry_count < RESOLVER_NAMES_MAX) {
        return &entries[entry_count++];
    }
    for (size_t i = 0; i < entry_count; i++) {
        if (!entries[i].running && (oldest == NULL || entries[i].used < oldest->used)) {
            oldest = &entries[i];
        }
    }
    return oldest;
}

static struct entry *find_or_add(const char *name)
{
    struct entry *entry = find(name);

    if (entry == NULL && strlen(name) <= RESOLVER_NAME_LENGTH_MAX) {
        entry = find_room();
        if (entry != NULL) {
            *entry = (struct entry){.used = ++uses};
            memcpy(entry->name, name, strlen(name) + 1);
        }
    }
    return entry;
}

/* Addresses that stay keep their order, so the one that has worked stays first, and a name server
 * that rotates its answers changes nothing. */
static void take_addresses(struct entry *entry, const struct socket_address *found, unsigned count)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < entry->count; i++) {
        if (socket_address_find(found, count, &entry->addresses[i]) < count) {
            entry->addresses[kept++] = entry->addresses[i];
        }
    }
    for (unsigned i = 0; i < count; i++) {
        if (socket_address_find(entry->addresses, kept, &found[i]) == kept) {
            entry->addresses[kept++] = found[i];
        }
    }
    entry->count = kept;
}

/* ---- lookups ---- */

/* /etc/hosts does not match a name with a final dot. Such a name is also tried without the dot,
 * unless DNS is known to have it. */
static void look_up(struct entry *entry)
{
    struct socket_address found[RESOLVER_ADDRESSES_MAX];
    char name[sizeof entry->name];
    size_t last = strlen(entry->name) - 1;
    unsigned count = 0;
    const char *problem = socket_look_up(entry->name, RESOLVER_ADDRESSES_MAX, found, &count);
    bool dotted = last > 0 && entry->name[last] == '.';
    bool absolute = entry->absolute || (dotted && problem == NULL);

    if (dotted && !absolute) {
        memcpy(name, entry->name, last);
        name[last] = '\0';
        problem = socket_look_up(name, RESOLVER_ADDRESSES_MAX, found, &count);
    }
    mutex_lock(&lock);
    entry->ended_ms = clock_monotonic_ms();
    entry->problem = problem;
    entry->absolute = absolute;
    entry->running = false;
    if (problem == NULL) {
        take_addresses(entry, found, count);
        if (entry->ended_ms - entry->begun_ms > entry->slowest_ms) {
            entry->slowest_ms = entry->ended_ms - entry->begun_ms;
        }
    }
    mutex_unlock(&lock);
}

static void *work(void *data)
{
    thread_set_name("quadhsm-resolve");
    look_up(data);
    return NULL;
}

static bool is_due(const struct entry *entry, unsigned pause_factor, uint64_t now_ms)
{
    return !entry->running && (entry->ended_ms == 0 ||
                               now_ms >= entry->ended_ms + RESOLVER_AGAIN_MS +
                                             pause_factor * (entry->ended_ms - entry->begun_ms));
}

/* Returns the entry if the caller must now look it up, and otherwise NULL. */
static struct entry *claim(const char *host, unsigned pause_factor)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct entry *entry;

    if (!host_is_name(host)) {
        return NULL;
    }
    mutex_lock(&lock);
    entry = find_or_add(host);
    if (entry != NULL && is_due(entry, pause_factor, now_ms)) {
        (void)snprintf(entry->name, sizeof entry->name, "%s", host); /* the caller's spelling */
        entry->running = true;
        entry->begun_ms = now_ms;
    } else {
        entry = NULL;
    }
    mutex_unlock(&lock);
    return entry;
}

void resolver_start(const char *host)
{
    struct entry *entry = claim(host, 0);
    struct thread thread;

    if (entry == NULL) {
        return;
    }
    if (thread_start(work, entry, THREAD_STACK_SIZE, &thread) == QH_OK) {
        thread_detach(&thread);
        return;
    }
    mutex_lock(&lock);
    entry->ended_ms = entry->begun_ms;
    entry->problem = "the process cannot create a thread for the lookup";
    entry->running = false;
    mutex_unlock(&lock);
}

void resolver_run(const char *host)
{
    struct entry *entry = claim(host, RUN_PAUSE_FACTOR);

    if (entry != NULL) {
        look_up(entry);
    }
}

/* ---- answers ---- */

static void describe(const struct entry *entry, uint16_t port, struct resolver_answer *answer)
{
    uint64_t age_ms = clock_monotonic_ms() - entry->begun_ms;

    answer->count = entry->count;
    for (unsigned i = 0; i < entry->count; i++) {
        answer->addresses[i] = socket_address_with_port(&entry->addresses[i], port);
    }
    answer->problem = entry->problem;
    if (entry->running) {
        /* Polling adds at most a quarter to the time of a lookup. */
        answer->pending_ms =
            age_ms / 4 < PENDING_MAX_MS ? (unsigned)age_ms / 4 + 1 : PENDING_MAX_MS;
        if (entry->problem == NULL && age_ms >= entry->slowest_ms + RESOLVER_LATE_MS) {
            answer->problem = "no name server answers";
        }
    }
}

void resolver_peek(const char *host, uint16_t port, struct resolver_answer *ret_answer)
{
    const struct entry *entry;

    *ret_answer = (struct resolver_answer){.count = 0};
    if (!host_is_name(host)) {
        if (socket_address_parse(host, port, &ret_answer->addresses[0])) {
            ret_answer->count = 1;
        } else {
            ret_answer->problem = "it is no address, or its zone is no interface of this machine";
        }
        return;
    }
    mutex_lock(&lock);
    entry = find(host);
    if (entry != NULL) {
        describe(entry, port, ret_answer);
    }
    mutex_unlock(&lock);
}

void resolver_wait(const char *host, uint64_t until_ms)
{
    for (;;) {
        uint64_t now_ms = clock_monotonic_ms();
        struct resolver_answer answer;

        resolver_peek(host, 0, &answer);
        if (answer.pending_ms == 0 || now_ms >= until_ms) {
            return;
        }
        thread_sleep_us(1000u * (answer.pending_ms < until_ms - now_ms ? answer.pending_ms
                                                                       : until_ms - now_ms));
    }
}

void resolver_prefer(const char *host, const struct socket_address *address)
{
    struct socket_address best = socket_address_with_port(address, 0);
    struct entry *entry;

    mutex_lock(&lock);
    entry = find(host);
    if (entry != NULL) {
        unsigned index = socket_address_find(entry->addresses, entry->count, &best);

        if (index < entry->count) {
            memmove(&entry->addresses[1], &entry->addresses[0], index * sizeof best);
            entry->addresses[0] = best;
        }
    }
    mutex_unlock(&lock);
}

const char *resolver_local(const char *host, uint16_t port, struct socket_address *ret_address)
{
    const struct socket_address *best = NULL;
    struct resolver_answer answer;

    resolver_peek(host, port, &answer);
    if (answer.count == 0) {
        return answer.problem != NULL ? answer.problem : "no name server has answered yet";
    }
    for (unsigned i = 0; i < answer.count; i++) {
        const struct socket_address *address = &answer.addresses[i];

        if (socket_address_is_local(address) &&
            (best == NULL ||
             (socket_address_is_loopback(best) && !socket_address_is_loopback(address)))) {
            best = address;
        }
    }
    if (best == NULL) {
        return host_equal(host, "::") && socket_address_parse("0.0.0.0", port, ret_address)
                   ? NULL
                   : "this machine has no such address";
    }
    *ret_address = *best;
    return NULL;
}

void resolver_remember(const char *name, const struct socket_address *addresses, unsigned count)
{
    struct entry *entry;

    mutex_lock(&lock);
    entry = find_or_add(name);
    if (entry != NULL && entry->count == 0) {
        take_addresses(entry, addresses, count);
    }
    mutex_unlock(&lock);
}

/* ---- fork() ---- */

void resolver_before_fork(void)
{
    mutex_lock(&lock);
}

void resolver_after_fork_in_parent(void)
{
    mutex_unlock(&lock);
}

void resolver_after_fork_in_child(void)
{
    mutex_renew(&lock);
    for (size_t i = 0; i < entry_count; i++) {
        if (entries[i].running) {
            entries[i].running = false;
            entries[i].begun_ms = entries[i].ended_ms = 0;
        }
    }
}
