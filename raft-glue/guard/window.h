/* Limits the bytes that a leader has sent to one peer and that the peer has not answered. Pure
 * functions: the caller passes the time.
 *
 * The window grows while answers come as fast as on an idle link, and shrinks when they take more
 * than WINDOW_QUEUE_MS longer. It therefore fills a link of any length, and keeps the queue in
 * front of a slow link short. */
#ifndef QH_GLUE_GUARD_WINDOW_H
#define QH_GLUE_GUARD_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#define WINDOW_SIZE_MIN (64u << 10)
#define WINDOW_SIZE_FIRST (128u << 10)
#define WINDOW_SIZE_MAX (4u << 20)
#define WINDOW_QUEUE_MS 100u
#define WINDOW_MESSAGES 8u /* A full window is sent as this many messages. */

struct window {
    uint64_t size;       /* in bytes; the last message may exceed it */
    uint64_t unanswered; /* in bytes */
    uint64_t idle_ms;    /* the shortest time to an answer; UINT64_MAX: not measured yet */
    /* One message at a time is timed. */
    uint64_t timed_position; /* 0: none */
    uint64_t timed_ms;
    bool was_full; /* since the last timed answer */
};

void window_init(struct window *window);

/* Returns true if another message may be sent. Ask only if there is something to send. */
bool window_has_room(struct window *window);
/* The size at which a message should end, in bytes. */
uint64_t window_message_size(const struct window *window);

/* A message of @size bytes was sent. @position is its end, as a log index or an offset, and grows
 * with each message. */
void window_sent(struct window *window, uint64_t size, uint64_t position, uint64_t now_ms);
/* The peer has everything up to @position, which is @size bytes more than before. */
void window_answered(struct window *window, uint64_t size, uint64_t position, uint64_t now_ms);
/* The unanswered messages are lost. */
void window_forget(struct window *window);

#endif
