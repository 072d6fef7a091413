/* Chooses the size of TCP segments, so that connections also work on a narrow path. Pure functions.
 *
 * A narrow path, or MTU black hole, drops large packets and sends no ICMP message. TCP repeats such
 * a packet until the connection times out. The dialling end can limit the segments of both
 * directions with TCP_MAXSEG, but only before it connects.
 *
 *   peers                begin with SEGMENT_FULL, and step down (raft-glue/net/redial.c)
 *   clients              use SEGMENT_SAFE, and SEGMENT_LEAST after a silence
 *   a single question    uses SEGMENT_LEAST, because it has little data */
#ifndef QH_BASE_SEGMENT_H
#define QH_BASE_SEGMENT_H

#include <stdint.h>

#define SEGMENT_FULL 0u    /* The kernel chooses. */
#define SEGMENT_SAFE 1200u /* fits the least MTU of IPv6, and the usual tunnels */
#define SEGMENT_LEAST 536u /* fits an IPv4 packet of 576 bytes */

/* So many bytes fill a jumbo frame, and still fit into TCP's initial window. */
#define SEGMENT_PROBE_SIZE 9216u

#define SEGMENT_ADVICE \
    "correct the MTU or clamp the TCP MSS on that path, and let ICMP messages pass"

/* The size to try after @size has failed. */
unsigned segment_step_down(unsigned size);

/* Write ALPN names that every server ignores. They make a ClientHello fill whole segments. */
void segment_write_probe(uint8_t ret_names[SEGMENT_PROBE_SIZE]);

#endif
