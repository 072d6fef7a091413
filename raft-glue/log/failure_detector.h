/* Decides how long a silence may last before it counts as a failure. Pure functions: the caller
 * passes the time.
 *
 * How long a healthy peer is silent depends on the load of both machines. Therefore the limit is
 * twice the longest recent silence that ended by itself, between a minimum and a maximum that the
 * caller sets. */
#ifndef QH_GLUE_LOG_FAILURE_DETECTOR_H
#define QH_GLUE_LOG_FAILURE_DETECTOR_H

#include <stdint.h>

#define SILENCE_LOOK_MS 20u     /* how often a running process looks */
#define SILENCE_FADE_MS 30000u  /* without a longer silence, the longest one is halved */
#define SILENCE_LIMIT_FACTOR 2u /* the limit is this many times the longest silence */

/* The longest recent silence. All zeros is a valid start. */
struct silence_record {
    uint64_t longest_ms;
    uint64_t changed_ms; /* when it was last raised or halved */
};

/* A silence of @silent_ms ended by itself at @now_ms. */
void silence_record_note(struct silence_record *record, uint64_t silent_ms, uint64_t now_ms);
uint64_t silence_record_limit(const struct silence_record *record, uint64_t floor_ms,
                              uint64_t ceiling_ms);

/* The silence of one peer. All zeros is a valid start.
 *
 * Time in which this process did not run does not count, because it could not hear anything. Such a
 * time shows as a late look. */
struct silence {
    uint64_t peer;      /* 0: no peer */
    uint64_t heard_ms;  /* when the peer was last heard */
    uint64_t looked_ms; /* the last look */
    uint64_t absent_ms; /* how long this process did not run since then */
    struct silence_record record;
};

/* Call this every SILENCE_LOOK_MS. @heard_ms is when something last came from @peer. */
void silence_look(struct silence *silence, uint64_t peer, uint64_t heard_ms, uint64_t now_ms);

/* Begin to listen to @peer, which was heard just now. */
void silence_start(struct silence *silence, uint64_t peer, uint64_t now_ms);

/* When the current silence reaches the limit; 0 if there is no peer. */
uint64_t silence_due(const struct silence *silence, uint64_t floor_ms, uint64_t ceiling_ms);

#endif
