/* Runs one thread of the workload. See work.h. */
#include "history/work.h"

#include <string.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "history/known.h"
#include "history/limits.h"
#include "history/splitmix.h"

#define KEYS_MAX 16u          /* keys that a thread remembers at a time */
#define LIST_INTERVAL_MS 500u /* between two listings of all threads' keys */
/* A thread keeps trying a key for this long after it has learned that the key is destroyed. */
#define DESTROYED_FOR_MS 400u
#define CHANGES_PERCENT 20u /* of the calls */
#define ROTATE_INTERVAL_MS 3000u
#define ROTATIONS_MAX 50u /* of one key */
#define RETRY_US 200000u  /* between the calls that two probes enclose */
#define NS_PER_S 1000000000u

struct known_key {
    struct tag key;
    union access_object object;
    uint64_t destroyed_ms; /* when the key was seen to be gone; 0: it should still exist */
    bool told;             /* this thread has recorded its public key */
};

struct work {
    struct access *access;
    struct record *record;
    const struct secret *pin;
    const struct work_options *options;
    uint64_t random;
    uint64_t listed_ms, rotated_ms;
    struct tag rotating;
    unsigned rotations_left;
    struct work_latest heard;
    bool failed;    /* the last call was no change, and has failed */
    unsigned alive; /* keys at the last listing, adjusted for this thread's changes */
    unsigned count;
    struct known_key keys[KEYS_MAX];
};

static unsigned below(struct work *work, unsigned bound)
{
    return (unsigned)(splitmix_next(&work->random) % bound);
}

static void begin(struct work *work, struct line_call *call, enum line_operation operation,
                  struct tag key)
{
    memset(call, 0, sizeof *call);
    call->client = work->access->client;
    call->operation = operation;
    call->key = key;
    call->linearizable =
        work->access->linearizable && (operation == LINE_READ || operation == LINE_LIST);
    if (operation == LINE_CREATE || operation == LINE_CHANGE || operation == LINE_ROTATE) {
        call->value = record_new_tag(work->record);
    }
    if (operation == LINE_LOGIN) {
        call->role = QUADHSM_CO;
    }
    record_begin(work->record, call);
}

static void log_in(struct work *work)
{
    struct line_call call;

    if (work->access->methods->login == NULL) {
        return;
    }
    begin(work, &call, LINE_LOGIN, (struct tag){0});
    work->access->methods->login(work->access, work->pin, &call);
    record_end(work->record, &call);
}

static void end(struct work *work, struct line_call *call)
{
    record_end(work->record, call);
    work->failed = (call->outcome == LINE_REFUSED || call->outcome == LINE_UNKNOWN) &&
                   !line_is_write(call->operation);
    if (access_needs_login(call)) {
        log_in(work);
    }
}

/* ---- the keys that the thread knows ---- */

static void drop(struct work *work, unsigned index)
{
    work->access->methods->forget(work->keys[index].object);
    work->keys[index] = work->keys[--work->count];
}

/* Owns @object. */
static void learn(struct work *work, struct tag key, union access_object object)
{
    for (unsigned i = 0; i < work->count; i++) {
        if (tag_equal(work->keys[i].key, key)) {
            work->access->methods->forget(work->keys[i].object);
            work->keys[i].object = object;
            return;
        }
    }
    if (work->count == KEYS_MAX) {
        drop(work, below(work, KEYS_MAX));
    }
    work->keys[work->count++] = (struct known_key){.key = key, .object = object};
}

static void drop_destroyed(struct work *work, uint64_t now_ms)
{
    for (unsigned i = work->count; i-- > 0;) {
        if (work->keys[i].destroyed_ms != 0 &&
            now_ms - work->keys[i].destroyed_ms > DESTROYED_FOR_MS) {
            drop(work, i);
        }
    }
}

/* ---- the calls ---- */

/* A missing key is kept for DESTROYED_FOR_MS, to test that further calls on it also fail. */
static void note_absence(struct known_key *known, const struct line_call *call)
{
    if (call->outcome == LINE_ABSENT && known->destroyed_ms == 0) {
        known->destroyed_ms = clock_monotonic_ms();
    }
}

static void look_for(struct work *work, struct tag key)
{
    union access_object object;
    struct line_call call;

    begin(work, &call, LINE_READ, key);
    work->access->methods->read(work->access, &call, &object);
    end(work, &call);
    if (call.outcome == LINE_OK) {
        learn(work, key, object);
    }
}

/* Choose a process that has keys in @listing, and return the key that follows them. If that key
 * exists already, the node is behind, and must find the key nevertheless. News could not test this,
 * because the threads of a program share one handle, and runs in other regions hear no news. */
static struct tag predict_key(struct work *work, const struct line_call *listing)
{
    struct tag newest = listing->found[below(work, listing->found_count)].key;

    for (unsigned i = 0; i < listing->found_count; i++) {
        struct tag key = listing->found[i].key;

        if (key.run == newest.run && key.number < newest.number &&
            key.number / RECORD_NAMES_PER_PROCESS == newest.number / RECORD_NAMES_PER_PROCESS) {
            newest = key;
        }
    }
    return (struct tag){newest.run, newest.number - 1};
}

static void list(struct work *work)
{
    union access_object objects[LINE_FOUND_MAX];
    struct line_call call;

    begin(work, &call, LINE_LIST, (struct tag){0});
    work->access->methods->list(work->access, &call, objects);
    end(work, &call);
    for (unsigned i = 0; i < call.found_count; i++) {
        learn(work, call.found[i].key, objects[i]);
    }
    if (call.outcome == LINE_OK) {
        work->alive = call.found_count;
    }
    /* An absence waits for a majority, which a thread that measures the pauses of uses must not. */
    if (call.found_count > 0 && work->options->news == NULL && !work->options->only_uses) {
        look_for(work, predict_key(work, &call));
    }
}

static void create(struct work *work)
{
    union access_object object;
    struct line_call call;

    begin(work, &call, LINE_CREATE, record_new_key(work->record));
    work->access->methods->create(work->access, &call, &object);
    end(work, &call);
    if (call.outcome == LINE_OK) {
        learn(work, call.key, object);
        work->alive++;
    }
    if (call.outcome == LINE_OK && work->options->news != NULL) {
        (void)pthread_mutex_lock(&work->options->news->lock);
        work->options->news->latest.created = call.key;
        (void)pthread_mutex_unlock(&work->options->news->lock);
    }
}

static void read(struct work *work, struct known_key *known)
{
    union access_object object;
    struct line_call call;

    begin(work, &call, LINE_READ, known->key);
    work->access->methods->read(work->access, &call, &object);
    if (known->told) {
        call.public_size = 0; /* this thread has already recorded the public key */
    }
    end(work, &call);
    if (call.outcome == LINE_OK) {
        work->access->methods->forget(known->object);
        known->object = object;
        known->told = true;
    }
    note_absence(known, &call);
}

static void change(struct work *work, struct known_key *known)
{
    struct line_call call;

    begin(work, &call, LINE_CHANGE, known->key);
    work->access->methods->change(work->access, known->object, &call);
    end(work, &call);
    note_absence(known, &call);
}

static void destroy(struct work *work, struct known_key *known)
{
    struct line_call call;

    begin(work, &call, LINE_DESTROY, known->key);
    work->access->methods->destroy(work->access, known->object, &call);
    end(work, &call);
    if (call.outcome == LINE_OK || call.outcome == LINE_ABSENT) {
        known->destroyed_ms = clock_monotonic_ms();
        work->alive -= work->alive > 0;
    }
}

static void sign(struct work *work, struct known_key *known)
{
    char data[LINE_DATA_ROOM];
    struct line_call call;

    begin(work, &call, LINE_SIGN, known->key);
    work->access->methods->sign(work->access, known->object, data, line_signed_data(&call, data),
                                &call);
    end(work, &call);
    note_absence(known, &call);
}

/* ---- news of other threads ---- */

/* A rotated version no longer signs, so rotations have keys of their own. Their tags belong to no
 * process, which keeps them out of the lists. */
static void rotate(struct work *work, struct work_news *news)
{
    union access_object object;
    struct access_proof proof;
    struct line_call call;

    if (work->rotations_left == 0) {
        work->rotating = record_new_tag(work->record);
        work->rotating.number += RUN_PROCESSES_MAX * RECORD_NAMES_PER_PROCESS;
        begin(work, &call, LINE_CREATE, work->rotating);
        work->access->methods->create(work->access, &call, &object);
        end(work, &call);
        if (call.outcome != LINE_OK) {
            return;
        }
        work->access->methods->forget(object);
        work->rotations_left = ROTATIONS_MAX;
    }
    begin(work, &call, LINE_ROTATE, work->rotating);
    work->access->methods->rotate(work->access, &call, &proof);
    end(work, &call);
    work->rotations_left = call.outcome != LINE_ABSENT ? work->rotations_left - 1 : 0;
    if (call.outcome == LINE_OK) {
        (void)pthread_mutex_lock(&news->lock);
        news->latest.rotated = (struct line_pair){call.key, call.value};
        news->latest.proof = proof;
        (void)pthread_mutex_unlock(&news->lock);
    }
}

static void follow_news(struct work *work, struct work_news *news)
{
    const struct work_latest before = work->heard;
    struct line_call call;

    (void)pthread_mutex_lock(&news->lock);
    work->heard = news->latest;
    (void)pthread_mutex_unlock(&news->lock);
    if (!tag_equal(work->heard.created, before.created)) {
        look_for(work, work->heard.created);
    }
    if (!tag_equal(work->heard.rotated.value, before.rotated.value)) {
        begin(work, &call, LINE_VERIFY, work->heard.rotated.key);
        call.value = work->heard.rotated.value;
        work->access->methods->verify(work->access, &work->heard.proof, &call);
        end(work, &call);
    }
}

/* ---- probes ---- */

static bool probe(struct work *work, struct tag key, bool signs)
{
    struct line_call call;

    begin(work, &call, LINE_PROBE, key);
    access_probe(work->options->probe, work->pin, signs, &call);
    record_end(work->record, &call);
    return call.outcome == LINE_OK;
}

/* A call has failed. If a new client can read @known, or with @signs use it, try the same for as
 * long as the checker is patient, and then ask a new client again. A gateway on another host may
 * reach other nodes than a probe. */
static void examine(struct work *work, struct known_key *known, bool signs)
{
    const struct tag client = work->access->client;
    uint64_t end_ms;

    if (!work->failed || work->options->probe == NULL || work->access->far ||
        work->access->linearizable || !probe(work, known->key, signs)) {
        return;
    }
    end_ms = clock_monotonic_ms() + TRUTH_PATIENCE_US / 1000;
    do {
        thread_sleep_us(RETRY_US);
        (signs ? sign : read)(work, known);
        if (!work->failed || !tag_equal(client, work->access->client)) {
            return;
        }
    } while (clock_monotonic_ms() <= end_ms);
    (void)probe(work, known->key, signs);
}

static void step(struct work *work)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct known_key *known;
    unsigned choice;

    drop_destroyed(work, now_ms);
    if (now_ms - work->listed_ms >= LIST_INTERVAL_MS) {
        list(work);
        if (work->failed && work->count > 0) {
            examine(work, &work->keys[below(work, work->count)], false);
        }
        if (work->options->news != NULL) {
            follow_news(work, work->options->news);
        }
        work->listed_ms = clock_monotonic_ms(); /* a slow list leaves time for other calls */
        return;
    }
    if (work->access->methods->rotate != NULL && work->options->news != NULL &&
        !work->options->only_uses && now_ms - work->rotated_ms >= ROTATE_INTERVAL_MS) {
        rotate(work, work->options->news);
        work->rotated_ms = clock_monotonic_ms();
        return;
    }
    if (work->options->only_uses && work->count == 0) {
        return;
    }
    choice = work->options->only_uses ? CHANGES_PERCENT + below(work, 100 - CHANGES_PERCENT)
                                      : below(work, 100);
    if (work->count == 0 || (choice < 6 && work->alive < work->options->keys)) {
        create(work);
        return;
    }
    known = &work->keys[below(work, work->count)];
    if (choice < 7 && work->access->methods->destroy != NULL) {
        destroy(work, known); /* the partition has enough keys, or almost enough */
    } else if (choice < CHANGES_PERCENT) {
        change(work, known);
    } else if (choice < 50) {
        read(work, known);
        examine(work, known, false);
    } else {
        sign(work, known);
        examine(work, known, work->options->news == NULL); /* a probe uses no key of a gateway */
    }
}

void work_run(struct access *access, struct record *record, const struct secret *pin,
              const struct work_options *options, const _Atomic bool *stopping)
{
    struct work work = {.access = access,
                        .record = record,
                        .pin = pin,
                        .options = options,
                        .random = options->seed};
    uint64_t next_ns = clock_monotonic_ns();

    log_in(&work);
    while (!atomic_load(stopping) && !atomic_load(&record->failed)) {
        uint64_t now_ns = clock_monotonic_ns();

        if (now_ns < next_ns) {
            thread_sleep_us((next_ns - now_ns) / 1000);
        } else if (now_ns - next_ns > NS_PER_S) {
            next_ns = now_ns; /* do not catch up after a long pause */
        }
        next_ns += NS_PER_S / options->rate;
        step(&work);
    }
    while (work.count > 0) {
        drop(&work, work.count - 1);
    }
}
