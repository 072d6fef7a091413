/* Compares the clocks of several nodes and finds out whether one's own is wrong. Pure. Thread:
 * any. */
#ifndef QH_BASE_CLOCKS_H
#define QH_BASE_CLOCKS_H

#include <stdbool.h>
#include <stdint.h>

#define CLOCKS_TOLERANCE_MS 5000 /* clocks with at most this difference agree */

bool clocks_agree(int64_t ahead_ms);

/* Sort the @count differences, of which there is at least one, and return the middle one, or the
 * higher one of the two in the middle. */
int64_t clocks_median(int64_t *ahead, unsigned count);

/* Returns by how many milliseconds a clock is behind the majority (negative: ahead of it). @ahead
 * has the difference of each of the @count clocks to it, including its own 0, and is sorted by this
 * function. Returns 0 unless more than half of the clocks agree that this one is wrong. There must
 * be at least three, because two clocks cannot tell which of them is wrong. */
int64_t clocks_error(int64_t *ahead, unsigned count);

/* Does a deadline that was set at most @span_ms ahead still lie ahead? A deadline that is more than
 * a day beyond that was set by a clock that was wrong, and counts as passed. UINT64_MAX is no time
 * of any clock, and never passes. */
bool clocks_before(uint64_t now_unix_ms, uint64_t until_unix_ms, uint64_t span_ms);

#endif
