/* Decides how many calls of a queue are in flight, as TCP's congestion window does for bytes. The
 * window must cover the distance, so that the node is never idle. Any further call would only wait
 * at the node, where it cannot be canceled, delays other clients, and is repeated after a failover.
 *
 * A call with much data counts as several, so that the window also fits a narrow line.
 *
 * The window grows while answers come within two round trips and WINDOW_DELAY_MS. It shrinks when
 * they take longer, or when a node refuses calls. Pure functions. */
#ifndef QH_CLIENT_POLICY_WINDOW_H
#define QH_CLIENT_POLICY_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WINDOW_MIN 128u       /* calls; the node works on one request while the next one travels */
#define WINDOW_CALL_SIZE 512u /* bytes that count as one more call */
#define WINDOW_DELAY_MS 100u

/* Begin with zeros. */
struct window {
    size_t extra;        /* calls beyond WINDOW_MIN */
    size_t in_flight;    /* calls */
    uint64_t latency_ms; /* of the last answer, or of a later and longer request without one */
    bool failing;        /* The last request got no answer. */
};

/* A request that has ended. */
struct window_sample {
    size_t count; /* of its calls */
    bool limited; /* what window_send() has returned for it */
    bool answered;
    bool refused; /* A node had no room for some of its calls. */
    uint64_t latency_ms;
    double round_trip_ms;
};

/* Returns true if another request of any size may be sent. */
bool window_is_open(const struct window *window);
/* Note a request with @count calls. Returns true if the calls in flight need most of the window. */
bool window_send(struct window *window, size_t count);
void window_end(struct window *window, const struct window_sample *sample);

/* Returns true if a call has waited so long that its answer would come too late. If such calls were
 * sent, a queue under overload would keep the node busy, and yet no call would succeed. */
bool window_is_too_late(const struct window *window, uint64_t left_ms, unsigned limit_ms);

#endif
