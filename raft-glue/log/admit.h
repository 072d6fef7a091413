/* Decides how many bytes may be in flight, and which transactions are refused because they would be
 * too late. A leader uses this for its entries, and a follower for the transactions that it
 * forwards. Pure logic: the caller passes the time and keeps the queue.
 *
 * The window limits the bytes in flight, because those can be neither overtaken nor taken back. A
 * flight may take ADMIT_QUEUE_MS plus twice the base time, which is the time of a small flight. The
 * window grows while flights are quicker, and shrinks when they are slower. It therefore fills a
 * long line or a slow disk, and keeps the queue in front of a thin line with the caller.
 *
 *   FREE        Nothing waits for the window. Every transaction is admitted.
 *   HOLDING     Transactions wait, and flights end. Only one that is about to expire is refused.
 *   CONGESTED   This has lasted for ADMIT_PERIODS periods in which the window did not grow much.
 *               The rate of the best period then tells how long a transaction will wait.
 *   STALLED     Transactions wait, and no flight ends. Nothing is refused, because the cause is
 *               not the load.
 *
 * Every estimate errs towards admitting: a burst, a hiccup and a new leader refuse nothing. */
#ifndef QH_GLUE_LOG_ADMIT_H
#define QH_GLUE_LOG_ADMIT_H

#include <stdbool.h>
#include <stdint.h>

/* The window, in bytes. */
#define ADMIT_WINDOW_SIZE_FIRST (64u << 10) /* also after ADMIT_IDLE_MS without a flight */
#define ADMIT_WINDOW_SIZE_MIN (16u << 10)
#define ADMIT_WINDOW_SIZE_MAX (16u << 20)
#define ADMIT_GROWTH_MAX 4u /* times the bytes that were in flight */
#define ADMIT_IDLE_MS 2000u
#define ADMIT_QUEUE_MS 400u
#define ADMIT_SMALL_SIZE 4096u /* bytes, for which even a thin line needs little time */
#define ADMIT_PROBE_MS 5000u   /* the least time between two probes of the base time */
#define ADMIT_PERIOD_MS 1000u
#define ADMIT_PERIODS 3u
#define ADMIT_STALL_MS 2500u /* without the end of a flight, or twice the last flight's time */
#define ADMIT_MARGIN_MS 250u /* for a refusal to reach its caller in time */
/* A command makes several urgent changes in a row, and each would wait for another large flight. A
 * congested line therefore pauses after an urgent flight, for at most a share of the time. */
#define ADMIT_PAUSE_MS 400u
#define ADMIT_PAUSE_BURST_MS 3000u
#define ADMIT_PAUSE_SHARE 10u /* the divisor */
#define ADMIT_SLOW_MS 1000u   /* of a slow flight */
/* A slow flight counts for this long. Without another one, nodes then give their leader up. */
#define ADMIT_SLOW_END_MS 5000u

enum admit_state { ADMIT_FREE, ADMIT_HOLDING, ADMIT_CONGESTED, ADMIT_STALLED };

/* Bytes that have left together. */
struct admit_flight {
    uint64_t size;       /* 0: there is no flight */
    uint64_t total_size; /* in flight when it began, including its own */
    uint64_t begun_ms;
    uint64_t since_ms; /* None of @total_size had arrived then. */
    bool urgent;
};

/* All fields are private. */
struct admit {
    uint64_t window_size, window_size_min, flight_size;
    uint64_t base_ms;  /* UINT64_MAX: not measured yet */
    uint64_t took_ms;  /* by the last flight */
    uint64_t moved_ms; /* when a flight last ended, or began as the only one */
    uint64_t probe_ms; /* the earliest time for the next probe */
    uint64_t slow_until_ms;
    unsigned urgent_count; /* of the flights */
    uint64_t pause_until_ms;
    uint64_t paid_ms; /* The share for pauses is used up until then. */
    bool full;        /* Transactions wait for the window. */
    struct {
        uint64_t begun_ms, size, window_size;
    } period;
    uint64_t rates[ADMIT_PERIODS]; /* in bytes a second, the newest first; 0: not measured */
};

/* Also forgets all flights, which must not be passed to admit_end() afterwards. */
void admit_init(struct admit *admit, uint64_t window_size_min);

/* Returns true if @size more bytes may leave now, of which the last transaction has @last_size. One
 * transaction may if nothing is in flight. An @urgent one has a second window, and knows no pause.
 */
bool admit_fits(const struct admit *admit, uint64_t size, uint64_t last_size, bool urgent,
                uint64_t now_ms);
/* Say whether transactions wait because they do not fit. */
void admit_set_full(struct admit *admit, bool full, uint64_t now_ms);

struct admit_flight admit_begin(struct admit *admit, uint64_t size, bool urgent, uint64_t now_ms);
/* End @flight, if it is one, and clear it. Its time counts only if it has @arrived. */
void admit_end(struct admit *admit, struct admit_flight *flight, bool arrived, uint64_t now_ms);

/* Large flights take long on a thin line and on a slow disk, and only the disk gains by a larger
 * window. Returns true if the caller should now send a small flight by itself, which tells the
 * two apart. */
bool admit_take_probe(struct admit *admit, uint64_t now_ms);

enum admit_state admit_state(const struct admit *admit, uint64_t now_ms);
/* Returns true in the states ADMIT_HOLDING and ADMIT_CONGESTED. */
bool admit_holds(const struct admit *admit, uint64_t now_ms);
/* Returns true if flights take ADMIT_SLOW_MS or more, but still end. */
bool admit_is_slow(const struct admit *admit, uint64_t now_ms);

/* Judge a transaction that has @left_ms, and ends the first @queue_size bytes of the queue. One
 * that @arrives now must end within three quarters of its time. The rest is for errors of the
 * estimate. Returns 0 if it is admitted, and otherwise the time that it would have needed. */
uint32_t admit_judge(const struct admit *admit, uint64_t queue_size, uint64_t left_ms, bool arrives,
                     uint64_t now_ms);

#endif
