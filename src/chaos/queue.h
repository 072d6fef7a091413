/* Delays packets, or limits their rate or size. A firewall rule puts the packets into a kernel
 * queue (NFQUEUE), and this module releases each packet when it is due. The packets stay in the
 * kernel. If the process dies, the kernel passes later packets without delay. Thread: one. */
#ifndef QH_CHAOS_QUEUE_H
#define QH_CHAOS_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define QUEUE_PACKETS_MAX 65536u /* waiting packets; the kernel passes any more at once */
/* A line with a rate drops packets while it has more than this to send, as a router does. */
#define QUEUE_BACKLOG_MAX_US 200000u

/* The line that the packets seem to travel. */
struct queue_line {
    unsigned delay_ms;
    unsigned rate_kbit; /* each second; 0: no limit */
    /* Larger packets are dropped; 0: no limit. A firewall rule cannot do this, because it sees
     * packets that the kernel has joined or has yet to split. */
    unsigned size_max;
    uint64_t idle_us; /* when the line will have sent all packets that it has accepted */
};

/* Put a packet of @size bytes on the line, and compute when it arrives. Returns false if the line
 * drops the packet. Pure. */
bool queue_line_send(struct queue_line *line, uint32_t size, uint64_t now_us, uint64_t *ret_due_us);

struct queue;

/* Bind queue @number in this process's network namespace. This fails if another process has bound
 * the queue. Errors: QH_EPERM, QH_ESYSTEM, QH_ENOMEM. Owns: queue_free(). */
QH_RESULT queue_new(uint16_t number, struct queue_line line, struct queue **ret_queue);
void queue_free(struct queue *queue); /* NULL is allowed */

/* Hold and release packets for @timeout_ms, or for ever if it is 0. Errors: QH_ESYSTEM. */
QH_RESULT queue_run(struct queue *queue, unsigned timeout_ms);

#endif
