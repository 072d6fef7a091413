/* Tells what the kernel has measured about a TCP connection, and limits its segments.
 * Thread: any. */
#ifndef QH_BASE_OS_TCP_H
#define QH_BASE_OS_TCP_H

#include <stdbool.h>

/* Returns false unless the connection @fd is established. The time does not depend on when the
 * processes at both ends get a processor. A system that does not measure it gives 0. */
bool tcp_round_trip(int fd, double *ret_ms);

/* Returns true if @fd has segments of more than @size bytes, and one of them may be missing: data
 * has arrived out of order, or more than @size bytes wait for a retransmission. */
bool tcp_has_gap(int fd, unsigned size);

/* Limit the segments of @fd, which has not connected yet, to @size bytes (base/segment.h). Only
 * Linux has this function. */
void tcp_limit_segments(int fd, unsigned size);

#endif
