/* Decides how many calls of a queue are in flight, as TCP's congestion window does for bytes. The
 * window must cover the distance, so that the node is never idle. Any further call would only wait
 * at the node, where it cannot be canceled, delays other clients, and is repeated after a failover.
 * A call with much data weighs as much as several, so that the window also fits a narrow line.
 *
 * Each request that ends moves the window towards a goal:
 *
 *   the request                                                 the goal
 *   is answered in the time that its distance and size explain  more, if the window is in use
 *   is answered later                                           WINDOW_USUAL
 *   is refused or unanswered                                    at most WINDOW_USUAL
 *   is so late that it takes half of its calls' limit           WINDOW_MIN
 *
 * Pure functions. */
#ifndef QH_CLIENT_POLICY_WINDOW_H
#define QH_CLIENT_POLICY_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WINDOW_USUAL 128u /* calls; the node works on one request while the next one travels */
#define WINDOW_MIN 16u
#define WINDOW_CALL_SIZE 512u /* bytes that weigh as much as one more call */
#define WINDOW_DELAY_MS 100u  /* that a request may spend at the node */

/* Begin with WINDOW_INIT. */
struct window {
    size_t weight_max, weight; /* of the calls in flight */
    uint64_t latency_ms; /* of the last answer, or of a later and longer request without one */
    bool failing;        /* The last request got no answer, not even a refusal. */
};
#define WINDOW_INIT ((struct window){.weight_max = WINDOW_USUAL})

/* A request that has ended. */
struct window_sample {
    size_t count, size; /* of its calls, and their bytes */
    unsigned limit_ms;  /* the shortest of its calls */
    bool limited;       /* set by window_send() */
    bool answered;
    bool refused; /* A node had no room for some of its calls. */
    uint64_t latency_ms;
    double round_trip_ms;
};

/* Returns true if another request may be sent. */
bool window_is_open(const struct window *window);
/* Returns true if one request may have @count calls with @size bytes. */
bool window_fits(const struct window *window, size_t count, size_t size);
/* Note a request, whose sample has its count and size. */
void window_send(struct window *window, struct window_sample *sample);
void window_end(struct window *window, const struct window_sample *sample);

/* Returns true if a call has waited so long that its answer would come too late. If such calls were
 * sent, a queue under overload would keep the node busy, and yet no call would succeed. */
bool window_is_too_late(const struct window *window, uint64_t left_ms, unsigned limit_ms);

#endif
