/* Has the host names of a handle's endpoints looked up (base/resolver.h), lets probes try all
 * addresses of a name, and keeps the last good addresses in a file beside the cache of nodes.
 *
 * Thread: any, without the handle's lock, unless a function says otherwise. */
#ifndef QH_CLIENT_CLUSTER_LOOKUP_H
#define QH_CLIENT_CLUSTER_LOOKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LOOKUP_FILE_SUFFIX ".addresses" /* follows the path of the cache */
/* A probe leaves an address that has not accepted the TCP connection within this time, if the name
 * has a hint, or if it has another address and the endpoint has not failed yet. */
#define LOOKUP_NEXT_ADDRESS_MS 500u
/* After a lookup has blocked a call for this long, the handle avoids further ones. */
#define LOOKUP_HUNG_MS 1000u
#define LOOKUP_TURN_MS 20u /* a probe whose lookup must wait for other nodes asks again so soon */

struct endpoint;
struct probe;
struct quadhsm;

/* Read the file, and write it a last time. A file that is missing or not writable is no error.
 * Thread: the only one that has the handle. */
void lookup_open(struct quadhsm *handle);
void lookup_close(struct quadhsm *handle);
/* Write the file if the addresses have changed. Thread: the one that probes, without the lock. */
void lookup_save(struct quadhsm *handle);

struct lookup_wish {
    uint64_t until_ms; /* how long to wait for a lookup on another thread */
    uint64_t limit_ms; /* if a lookup has hung, no blocking one is repeated from then on */
    bool only;         /* no other node will do */
    bool probing;      /* the caller owns the probes */
};

/* Have the name looked up before a connection is made. If it has no address yet, wait for the
 * answer as long as @wish says, or until it is late. Returns false if the answer is still worth
 * waiting for; the next probe is then postponed.
 *
 * A handle without a thread blocks here, but only for a name's first address or while all nodes
 * fail. Nodes that have an address are tried first. Once a lookup has hung, it does not block while
 * a node serves. While no address is left, each name gets its first lookup regardless of
 * wish->limit_ms, because the call would otherwise fail although a node may work. */
bool lookup_ask(struct quadhsm *handle, struct endpoint *endpoint, const struct lookup_wish *wish);

/* Returns the time that a call gets back for lookups that have blocked since handle->blocked_ms was
 * @before_ms. That is 0 if no node is left that could use it.
 * Thread: with the handle's lock. */
uint64_t lookup_refund_ms(const struct quadhsm *handle, uint64_t before_ms);

/* Append to the string @text that the endpoint's name does not resolve, if that is so. */
void lookup_explain(const struct endpoint *endpoint, char *text, size_t room);
/* Returns true if a lookup of the endpoint's name may still bring an address. */
bool lookup_is_pending(const struct endpoint *endpoint);

/* ---- for the thread that owns the probes ---- */

/* Take the answers that have arrived, end the connects that have become pointless, and write the
 * file. Returns the time at which to call this again, at most @until_ms. */
uint64_t lookup_tend(struct quadhsm *handle, uint64_t until_ms);

/* The probe could not connect, and still has its channel, if it got one. Returns true if it must
 * try another address before the endpoint counts as failed. The probe is then due. */
bool lookup_retry(struct quadhsm *handle, struct probe *probe);

/* The probe's connection works. */
void lookup_connected(struct probe *probe);

#endif
