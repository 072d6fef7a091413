/* Keeps the counters of each thread in a list that only grows. */
#include "node/metrics/opcount.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "node/view/keycache.h"
#include "wire/operation.h"

#define FIRST_USE 1u /* the kind of QUADHSM__USE_KIND__USE_SIGN */
/* No thread keeps a key for longer than this after its last use. */
#define KEYS_MS (KEYCACHE_IDLE_MS + 5000u)

/* The counts of one partition. The first block of each thread is for requests without a
 * partition. */
struct block {
    uint8_t partition[PARTITION_ID_SIZE];
    _Atomic uint64_t counts[OPCOUNT_KINDS][OPCOUNT_OUTCOMES];
    _Atomic uint64_t wrong_pins;
};

struct counter {
    struct counter *next;
    _Atomic unsigned block_count;
    struct block *blocks[1 + OPCOUNT_PARTITIONS]; /* written once, before block_count */
    struct histogram durations[OPCOUNT_KINDS];
    _Atomic unsigned keys;    /* the number of keys that the thread has open */
    _Atomic uint64_t keys_ms; /* when @keys was written */
};

static struct counter *_Atomic counters;
static _Thread_local struct counter *counter_of_thread;

#define USES OPERATION_USES

/* ---- Names. */

const char *opcount_kind(unsigned kind)
{
    const struct operation *operation = operation_find(kind);

    if (kind >= FIRST_USE && kind < FIRST_USE + USES) {
        return operation_use_name(kind - FIRST_USE);
    }
    return kind == 0 ? "unknown" : operation != NULL ? operation->name : NULL;
}

const char *opcount_outcome(enum opcount_outcome outcome)
{
    static const char *const names[] = {"ok", "refused", "invalid", "unavailable", "failed"};

    return names[outcome];
}

static unsigned kind_of(const Quadhsm__Request *message)
{
    unsigned kind = message->op_case;

    if (kind == QUADHSM__REQUEST__OP_USE && (unsigned)message->use->kind < USES) {
        kind = FIRST_USE + (unsigned)message->use->kind;
    }
    return kind < OPCOUNT_KINDS ? kind : 0;
}

static enum opcount_outcome outcome_of(enum qh_err err)
{
    switch ((int)err) {
    case QH_OK:
        return OPCOUNT_OK;
    case QH_EPERM:
    case QH_EREFUSED:
    case QH_ENOTENROLLED:
    case QH_EPIN:
    case QH_EPINLOCKED:
    case QH_ENOPIN:
    case QH_ETICKET:
    case QH_ENOLOGIN:
    case QH_EKEYUSE:
    case QH_EUNEXTRACTABLE:
    case QH_ENOTWRAPPABLE:
    case QH_EPOLICY:
    case QH_EAPPROVAL:
        return OPCOUNT_REFUSED;
    case QH_ENOTLEADER:
    case QH_EUNKNOWN:
    case QH_ETIMEOUT:
    case QH_EBUSY:
    case QH_ECANCELED:
    case QH_ECONN:
    case QH_ELOCKED:
    case QH_ENOQUORUM:
    case QH_ESTALE:
    case QH_EUNINITIALIZED:
    case QH_ECLOCK:
        return OPCOUNT_UNAVAILABLE;
    case QH_ENOMEM:
    case QH_ESYSTEM:
    case QH_EIO:
    case QH_ENOSPACE:
    case QH_ECORRUPT:
    case QH_EUNRECORDED:
        return OPCOUNT_FAILED;
    default:
        return OPCOUNT_INVALID;
    }
}

/* ---- Counting. */

/* Returns the first block if there is no room for another, and NULL if memory runs out. */
static struct block *add_block(struct counter *counter, const uint8_t *partition)
{
    unsigned count = atomic_load_explicit(&counter->block_count, memory_order_relaxed);
    struct block *block;

    if (count == 1 + OPCOUNT_PARTITIONS) {
        return counter->blocks[0];
    }
    block = calloc(1, sizeof *block);
    if (block != NULL) {
        memcpy(block->partition, partition, PARTITION_ID_SIZE);
        counter->blocks[count] = block;
        atomic_store_explicit(&counter->block_count, count + 1, memory_order_release);
    }
    return block;
}

static struct block *find_block(const struct counter *counter, const uint8_t *partition)
{
    unsigned count = atomic_load_explicit(&counter->block_count, memory_order_acquire);

    for (unsigned i = 0; i < count; i++) {
        if (memcmp(counter->blocks[i]->partition, partition, PARTITION_ID_SIZE) == 0) {
            return counter->blocks[i];
        }
    }
    return NULL;
}

static const uint8_t no_partition[PARTITION_ID_SIZE];

/* Return the calling thread's counter, or NULL if memory runs out. */
static struct counter *mine(void)
{
    struct counter *counter = counter_of_thread;

    if (counter != NULL) {
        return counter;
    }
    counter = calloc(1, sizeof *counter);
    if (counter == NULL || add_block(counter, no_partition) == NULL) {
        free(counter);
        return NULL;
    }
    counter->next = atomic_load(&counters);
    while (!atomic_compare_exchange_weak(&counters, &counter->next, counter)) {
    }
    counter_of_thread = counter;
    return counter;
}

static void note_keys(struct counter *counter, uint64_t now_ms)
{
    const struct keycache *cache = keycache_mine();

    if (cache != NULL) {
        atomic_store_explicit(&counter->keys, keycache_count(cache), memory_order_relaxed);
        atomic_store_explicit(&counter->keys_ms, now_ms, memory_order_relaxed);
    }
}

void opcount_note_keys(void)
{
    struct counter *counter = mine();

    if (counter != NULL) {
        note_keys(counter, clock_monotonic_ms());
    }
}

void opcount_note(const struct request *request)
{
    const Quadhsm__Request *message = request->message;
    const uint8_t *partition = request->has_partition ? message->partition.data : no_partition;
    enum qh_err err = request->response != NULL ? (enum qh_err)request->response->error : QH_ENOMEM;
    struct counter *counter = mine();
    uint64_t now_ns = clock_monotonic_ns();
    unsigned kind = kind_of(message);
    struct block *block;

    if (counter == NULL) {
        return;
    }
    histogram_note(&counter->durations[kind], now_ns - request->began_ns);
    if (kind >= FIRST_USE && kind < FIRST_USE + USES) {
        note_keys(counter, now_ns / 1000000u);
    }
    block = find_block(counter, partition);
    if (block == NULL) {
        block = add_block(counter, partition);
    }
    if (block != NULL) {
        histogram_count(&block->counts[kind][outcome_of(err)], 1);
        histogram_count(&block->wrong_pins, err == QH_EPIN);
    }
}

/* ---- Reading. */

bool opcount_read(const uint8_t partition[PARTITION_ID_SIZE], struct opcount *ret_count)
{
    bool found = false;

    memset(ret_count, 0, sizeof *ret_count);
    for (const struct counter *counter = atomic_load(&counters); counter != NULL;
         counter = counter->next) {
        const struct block *block =
            find_block(counter, partition != NULL ? partition : no_partition);

        if (block == NULL) {
            continue;
        }
        found = true;
        ret_count->wrong_pins += atomic_load_explicit(&block->wrong_pins, memory_order_relaxed);
        for (unsigned kind = 0; kind < OPCOUNT_KINDS; kind++) {
            for (unsigned i = 0; i < OPCOUNT_OUTCOMES; i++) {
                ret_count->counts[kind][i] +=
                    atomic_load_explicit(&block->counts[kind][i], memory_order_relaxed);
            }
        }
    }
    return found;
}

unsigned opcount_read_keys(void)
{
    uint64_t now_ms = clock_monotonic_ms();
    unsigned count = 0;

    for (const struct counter *counter = atomic_load(&counters); counter != NULL;
         counter = counter->next) {
        if (now_ms < atomic_load_explicit(&counter->keys_ms, memory_order_relaxed) + KEYS_MS) {
            count += atomic_load_explicit(&counter->keys, memory_order_relaxed);
        }
    }
    return count;
}

void opcount_read_durations(struct histogram_total ret_totals[OPCOUNT_KINDS])
{
    memset(ret_totals, 0, OPCOUNT_KINDS * sizeof ret_totals[0]);
    for (const struct counter *counter = atomic_load(&counters); counter != NULL;
         counter = counter->next) {
        for (unsigned kind = 0; kind < OPCOUNT_KINDS; kind++) {
            histogram_add(&counter->durations[kind], &ret_totals[kind]);
        }
    }
}

static void add_uses(const struct block *block, struct opcount_uses *uses)
{
    for (unsigned kind = FIRST_USE; kind < FIRST_USE + USES; kind++) {
        const _Atomic uint64_t *counts = block->counts[kind];

        uses->used += atomic_load_explicit(&counts[OPCOUNT_OK], memory_order_relaxed);
        uses->failed += atomic_load_explicit(&counts[OPCOUNT_UNAVAILABLE], memory_order_relaxed) +
                        atomic_load_explicit(&counts[OPCOUNT_FAILED], memory_order_relaxed);
    }
}

void opcount_read_uses(struct opcount_uses *ret_uses)
{
    memset(ret_uses, 0, sizeof *ret_uses);
    for (const struct counter *counter = atomic_load(&counters); counter != NULL;
         counter = counter->next) {
        unsigned block_count = atomic_load(&counter->block_count);

        for (unsigned i = 0; i < block_count; i++) {
            add_uses(counter->blocks[i], ret_uses);
        }
        for (unsigned kind = FIRST_USE; kind < FIRST_USE + USES; kind++) {
            histogram_add(&counter->durations[kind], &ret_uses->durations);
        }
    }
}
