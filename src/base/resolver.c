/* The table of names, and the threads that look them up. */
#include "base/resolver.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/host.h"
#include "base/number.h"
#include "base/os/thread.h"
#include "base/scoped.h"

#define THREAD_STACK_SIZE (512u * 1024u) /* getaddrinfo() runs the system's NSS modules */
#define PENDING_MAX_MS 250u
#define RUN_PAUSE_FACTOR 10u

struct entry {
    char name[RESOLVER_NAME_LENGTH_MAX + 1];                 /* does not change while @running */
    struct socket_address addresses[RESOLVER_ADDRESSES_MAX]; /* with port 0 */
    unsigned count;
    struct socket_address hint; /* none of @addresses; size 0: there is no hint */
    const char *problem;        /* of the last lookup */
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
    if (socket_address_find(found, count, &entry->hint) < count) {
        entry->hint.size = 0;
    }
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
        entry->slowest_ms = number_max(entry->slowest_ms, entry->ended_ms - entry->begun_ms);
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

    answer->count = answer->named = entry->count;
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
    /* A hint does not take the place of the first lookup. */
    if (entry->hint.size > 0 && entry->count < RESOLVER_ADDRESSES_MAX &&
        (entry->count > 0 || answer->problem != NULL)) {
        answer->addresses[answer->count++] = socket_address_with_port(&entry->hint, port);
    }
}

void resolver_peek(const char *host, uint16_t port, struct resolver_answer *ret_answer)
{
    const struct entry *entry;

    *ret_answer = (struct resolver_answer){.count = 0};
    if (!host_is_name(host)) {
        if (socket_address_parse(host, port, &ret_answer->addresses[0])) {
            ret_answer->count = ret_answer->named = 1;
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
            entry->hint.size = 0;
        }
    }
    mutex_unlock(&lock);
}

bool resolver_hint(const char *host, const struct socket_address *address)
{
    struct socket_address hint = socket_address_with_port(address, 0);
    struct entry *entry;
    bool is_new;

    mutex_lock(&lock);
    entry = host_is_name(host) ? find_or_add(host) : NULL;
    is_new = entry != NULL && !socket_address_equal(&entry->hint, &hint) &&
             socket_address_find(entry->addresses, entry->count, &hint) == entry->count;
    if (is_new) {
        entry->hint = hint;
    }
    mutex_unlock(&lock);
    return is_new;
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

/* ---- the text in which the last good addresses outlast a process ---- */

#define HINT_WORD "hint"
#define LINE_SIZE_MAX \
    (RESOLVER_NAME_LENGTH_MAX + RESOLVER_ADDRESSES_MAX * SOCKET_ADDRESS_TEXT_ROOM + 1u)

/* Only such a word can be read again as one word. */
static bool is_word(const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~') {
            return false;
        }
    }
    return true;
}

static bool is_repeated(const char *const *hosts, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (host_equal(hosts[i], hosts[index])) {
            return true;
        }
    }
    return false;
}

static void write_line(struct bytes_writer *writer, const char *name, bool of_hint)
{
    const char *end = of_hint ? " " HINT_WORD "\n" : "\n";
    struct resolver_answer answer;
    unsigned first, limit;

    resolver_peek(name, 0, &answer);
    first = of_hint ? answer.named : 0;
    limit = of_hint ? answer.count : answer.named;
    if (first == limit) {
        return;
    }
    bytes_write_span(writer, name, strlen(name));
    for (unsigned i = first; i < limit; i++) {
        char text[SOCKET_ADDRESS_TEXT_ROOM];

        socket_address_text(&answer.addresses[i], text);
        bytes_write_u8(writer, ' ');
        bytes_write_span(writer, text, strlen(text));
    }
    bytes_write_span(writer, end, strlen(end));
}

QH_RESULT resolver_export(const char *const *hosts, size_t count, struct buffer *ret_text)
{
    size_t room = (2 * count + 1) * (LINE_SIZE_MAX + 1);
    MEMORY_SCOPED uint8_t *base = malloc(room);
    struct bytes_writer writer;

    if (base == NULL) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, base, room);
    for (size_t i = 0; i < count; i++) {
        if (host_is_name(hosts[i]) && is_word(hosts[i]) && !is_repeated(hosts, i)) {
            write_line(&writer, hosts[i], false);
            write_line(&writer, hosts[i], true);
        }
    }
    QH_ASSERT(!writer.failed);
    return buffer_copy((struct bytes){base, writer.size}, ret_text);
}

/* Cut the first word off *@rest, which is NULL after the last word. */
static char *take_word(char **rest)
{
    char *word = *rest;
    char *blank = strchr(word, ' ');

    *rest = blank != NULL ? blank + 1 : NULL;
    if (blank != NULL) {
        *blank = '\0';
    }
    return word;
}

static void read_line(struct bytes line)
{
    struct socket_address addresses[RESOLVER_ADDRESSES_MAX];
    char copy[LINE_SIZE_MAX + 1];
    char *rest = copy;
    const char *name;
    struct entry *entry;
    unsigned count = 0;

    if (line.size > LINE_SIZE_MAX || memchr(line.base, '\0', line.size) != NULL) {
        return;
    }
    memcpy(copy, line.base, line.size);
    copy[line.size] = '\0';
    name = take_word(&rest);
    while (rest != NULL) {
        if (count == 1 && strcmp(rest, HINT_WORD) == 0 && is_word(name)) {
            (void)resolver_hint(name, &addresses[0]);
            return;
        }
        if (count == RESOLVER_ADDRESSES_MAX ||
            !socket_address_parse(take_word(&rest), 0, &addresses[count++])) {
            return;
        }
    }
    if (count == 0 || !host_is_name(name) || !is_word(name)) {
        return;
    }
    mutex_lock(&lock);
    entry = find_or_add(name);
    if (entry != NULL && entry->count == 0) {
        take_addresses(entry, addresses, count);
    }
    mutex_unlock(&lock);
}

void resolver_import(struct bytes text)
{
    const uint8_t *end;

    while (text.size > 0 && (end = memchr(text.base, '\n', text.size)) != NULL) {
        size_t size = (size_t)(end - text.base);

        read_line((struct bytes){text.base, size});
        text = (struct bytes){end + 1, text.size - size - 1};
    }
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
