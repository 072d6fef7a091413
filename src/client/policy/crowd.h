/* Decides how a new handle behaves if it starts in a crowd of clients, whose TLS handshakes keep
 * the nodes busy.
 *
 * A handle normally makes two connections to each node, one for probes and one for calls, and a
 * call that waits too long makes further ones. In a crowd, each of these would delay all other
 * clients, which would then do the same. So the first call waits for the probes' connections while
 * these are in line. If the first answer comes later than any distance explains, the handle makes
 * do with these connections for a while, and does not ping.
 *
 * Pure. Thread: one at a time. */
#ifndef QH_CLIENT_POLICY_CROWD_H
#define QH_CLIENT_POLICY_CROWD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CROWD_SLOW_MS 1500u /* TCP, TLS and a ping take less, even 400 ms away */
#define CROWD_FACTOR 8u     /* the handle holds back for this many times the first answer's time */
#define CROWD_MAX_MS 30000u /* but not for longer */
#define CROWD_HANDSHAKE_MS 15000u /* a handshake in line is not repeated sooner */

/* All zero at the start. */
struct crowd {
    bool answered;    /* some node has answered */
    bool in_line;     /* none has, but one has accepted a connection */
    uint64_t calm_ms; /* the handle holds back until then */
};

/* A node has answered a probe that began at @begun_ms. */
void crowd_answered(struct crowd *crowd, uint64_t begun_ms, uint64_t now_ms);
/* There are now @accepted probes whose node has accepted the connection and owes an answer. */
void crowd_count(struct crowd *crowd, size_t accepted);
/* Returns true if the handle should make no connection that it can do without. */
bool crowd_holds_back(const struct crowd *crowd, uint64_t now_ms);

#endif
