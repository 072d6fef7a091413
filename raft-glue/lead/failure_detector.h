/* Decides how long a silence may last before it counts as a failure. Pure functions: the caller
 * passes the time.
 *
 * How long a healthy peer is silent depends on the load of both machines. Therefore the limit is
 * twice the longest recent silence that ended by itself, between a minimum and a maximum that the
 * caller sets. */
#ifndef QH_GLUE_LEAD_FAILURE_DETECTOR_H
#define QH_GLUE_LEAD_FAILURE_DETECTOR_H

#include <stdint.h>

#define FAILURE_DETECTOR_LOOK_MS 20u     /* how often a running process looks */
#define FAILURE_DETECTOR_FADE_MS 30000u  /* without a longer silence, the longest one is halved */
#define FAILURE_DETECTOR_LIMIT_FACTOR 2u /* the limit is this many times the longest silence */

/* The longest recent silence. All zeros is a valid start. */
struct failure_detector_record {
    uint64_t longest_ms;
    uint64_t changed_ms; /* when it was last raised or halved */
};

/* A silence of @silent_ms ended by itself at @now_ms. */
void failure_detector_record_note(struct failure_detector_record *record, uint64_t silent_ms,
                                  uint64_t now_ms);
uint64_t failure_detector_record_limit(const struct failure_detector_record *record,
                                       uint64_t floor_ms, uint64_t ceiling_ms);

/* The silence of one peer. All zeros is a valid start.
 *
 * Time in which this process did not run does not count, because it could not hear anything. Such a
 * time shows as a late look. */
struct failure_detector {
    uint64_t peer;      /* 0: no peer */
    uint64_t heard_ms;  /* when the peer was last heard */
    uint64_t looked_ms; /* the last look */
    uint64_t absent_ms; /* how long this process did not run since then */
    struct failure_detector_record record;
};

/* Call this every FAILURE_DETECTOR_LOOK_MS. @heard_ms is when something last came from @peer. */
void failure_detector_look(struct failure_detector *silence, uint64_t peer, uint64_t heard_ms,
                           uint64_t now_ms);

/* Begin to listen to @peer, which was heard just now. */
void failure_detector_start(struct failure_detector *silence, uint64_t peer, uint64_t now_ms);

/* When the current silence reaches the limit; 0 if there is no peer. */
uint64_t failure_detector_due(const struct failure_detector *silence, uint64_t floor_ms,
                              uint64_t ceiling_ms);

#endif
