/* Connections between the nodes of a cluster, with mutual TLS 1.3. Frames in both directions are
 * checked before the node sees them.
 *
 * For each peer and channel, a node keeps one connection that it dials and only sends on. It
 * receives on connections that the peer has dialled. The channel is chosen by ALPN. With two
 * channels, a long snapshot on the Raft channel does not delay proposals on the other one.
 *
 *    IDLE --> RESOLVING --> CONNECTING --> TLS --> HELLO --> UP --> CLOSING
 *     ^           |              |          |        |       |        |
 *     +-----------+--------------+----------+--------+-------+--------+
 *           failed, timed out or closed: again after retry_ms
 *
 * A frame is u32 size (little-endian), then the body. The first frames are hellos with the node's
 * identity, cluster, generation, start count and nonce. Each side answers the other's hello with
 * its own, or with a refusal and its reason (hello.h).
 *
 * The caller ignores SIGPIPE.
 * Thread: the loop's. */
#ifndef QH_GLUE_NET_TRANSPORT_H
#define QH_GLUE_NET_TRANSPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/bytes.h"
#include "base/distance.h"
#include "base/err.h"
#include "raft-glue/disk/pins.h"
#include "raft-glue/net/transport_types.h"

/* More limits are in transport_types.h. */
#define TRANSPORT_INBOUND_MAX 64u   /* accepted connections */
#define TRANSPORT_INBOUND_PEERS 16u /* Each peer beyond these adds room for its own two. */
/* From accept or connect to the peer's hello. It is constant, because nothing is measured yet. TCP,
 * TLS and the hello take a round trip each. */
#define TRANSPORT_HANDSHAKE_MS 3000u
_Static_assert(TRANSPORT_HANDSHAKE_MS >= DISTANCE_FARTHEST_MS(3), "too short for far peers");

/* How a connection, or an attempt at one, has ended. */
struct transport_end {
    uint64_t peer; /* the id that was dialled, or else the one that @hello claims */
    const struct transport_hello *hello; /* the peer's, unchecked; all zeroes if none came */
    enum qh_err status;
    bool dialled, was_up;
    bool refused; /* This node has refused the peer's hello or certificate with @status. */
    bool told;    /* The peer has refused this node with @status. */
    bool gone;    /* The peer's process has ended. */
};

struct transport_callbacks {
    void *data;
    /* Fill in this node's own hello. */
    void (*hello)(void *data, struct transport_hello *ret_hello);
    /* Decide whether this peer may connect. Its certificate is valid and names @hello->name. This
     * function checks cluster, generation, id, key and roll-back.
     * Errors: QH_EPEER, QH_EPERM (another key), QH_EGENERATION, QH_EROLLEDBACK, QH_EEXIST (a
     *   duplicate), QH_ECANCELED (not yet; neither side logs it). The connection is then closed,
     *   and the peer gets the reason. */
    enum qh_err (*check)(void *data, const struct transport_hello *hello);
    /* A frame from @peer, valid during the call. An error closes the connection. */
    enum qh_err (*frame)(void *data, enum transport_channel channel, uint64_t peer,
                         const char *name, struct bytes body);
    /* This node's connection to @peer has come up or gone down. */
    void (*outbound)(void *data, enum transport_channel channel, uint64_t peer, bool up);
    /* The connection that @peer dialled has come up or gone down. @gone means that the peer's
     * process has ended: the other side closed or reset the connection. It is false if this node or
     * a time-out closed it. It is also false if a live peer closed it to dial again, which it
     * announces with a TLS close_notify. */
    void (*inbound)(void *data, enum transport_channel channel, uint64_t peer, bool up, bool gone);
    void (*ended)(void *data, const struct transport_end *end); /* may be NULL */
};

struct transport_config {
    const char *listen_host; /* IPv4, IPv6 or DNS name; "" for any */
    uint16_t listen_port;    /* 0: the kernel chooses (tests) */
    struct transport_tls tls;
    const char *source; /* numeric local IPv4 or IPv6 address for dialled connections, for hosts
                           with several; NULL or "": the kernel chooses */
    unsigned retry_ms;  /* between attempts to connect, 10 to 60,000 */
    unsigned user_timeout_ms; /* the least TCP_USER_TIMEOUT, and a similar keep-alive; a live peer
                                 that stops reading keeps its Raft connection */
    unsigned idle_ms; /* an inbound Raft connection is closed after this silence; 0: never */
};

struct transport;

/* Errors: QH_ETLS (logged with the file and the reason), QH_EINVAL (retry_ms out of range, a host
 *   name that is too long, or a source that is not an address), QH_ENOMEM.
 * Owns: copies the configuration. */
QH_RESULT transport_new(uv_loop_t *loop, const struct transport_config *config,
                        struct transport_callbacks callbacks, struct transport **ret_transport);

/* A name must already be known to base/resolver.h, because this does not wait for a lookup.
 * Errors: QH_ESYSTEM, QH_EEXIST (the address is in use); logged with the address. */
QH_RESULT transport_listen(struct transport *transport);
uint16_t transport_port(const struct transport *transport);

/* Keep connections to @peer (both channels) at @host:@port. Another call changes the address, and
 * reconnects if it differs. The peer's certificate must have the name @name.
 * Errors: QH_EINVAL (id, name, host or port), QH_ELIMIT (NODES_MAX peers), QH_ENOMEM, QH_ECANCELED
 *   (after transport_close()). */
QH_RESULT transport_peer_set(struct transport *transport, uint64_t peer, const char *name,
                             const char *host, uint16_t port);
/* Stop dialling @peer, and close the connections that it made. callbacks.check decides whether it
 * may connect again. */
void transport_peer_remove(struct transport *transport, uint64_t peer);
/* Only close the connections that @peer made, including those that are not up yet. */
void transport_close_inbound(struct transport *transport, uint64_t peer);
/* Close the connections for which @stays returns false. It gets the data of the callbacks. */
void transport_close_unless(struct transport *transport,
                            bool (*stays)(void *data, const struct transport_hello *hello));
/* With @deferred, Raft frames for @peer leave at the end of the loop's turn, after those for the
 * other peers. */
void transport_peer_defer(struct transport *transport, uint64_t peer, bool deferred);
/* Returns true if @peer runs, but refuses this node as unknown, or accepts its connection and makes
 * none in return. */
bool transport_peer_estranged(const struct transport *transport, uint64_t peer);
/* Has a peer refused this node for its generation in the last seconds? */
bool transport_met_other_generation(const struct transport *transport);

/* Check the peers' proofs of the master key (proof.h) with @verifier. Unless @signer is NULL, also
 * make them. Both apply to open connections as well.
 * Owns: the caller keeps @signer, which must stay valid. */
void transport_set_proofs(struct transport *transport, const struct secret *signer,
                          const uint8_t verifier[PINS_VERIFIER_SIZE]);
/* Returns true if @peer has made the proof on the connection on which it sends for @channel. */
bool transport_peer_proved(const struct transport *transport, enum transport_channel channel,
                           uint64_t peer);
/* The pin of the newest connection that @peer made; NULL if it is not connected. 0 is this node.
 * Owns: the pin is valid until the loop runs again. */
const uint8_t *transport_peer_pin(const struct transport *transport, uint64_t peer);

/* Send a frame. @cb is called exactly once, later, and never from inside this call. Its status is
 * QH_OK when the last byte was passed to the kernel, otherwise the error. @cb may be NULL if
 * @piece_count is 0.
 * Errors: QH_ECONN (not connected), QH_EBUSY (the queue is full), QH_ELIMIT (the frame is too
 *   large), QH_ENOMEM. After an error @cb is not called.
 * Owns: copies @head. The caller keeps @pieces, which must stay valid until @cb. */
QH_RESULT transport_send(struct transport *transport, enum transport_channel channel, uint64_t peer,
                         struct bytes head, const struct bytes *pieces, unsigned piece_count,
                         transport_sent cb, void *data);

bool transport_connected(const struct transport *transport, enum transport_channel channel,
                         uint64_t peer);                                       /* outbound */
bool transport_peer_present(const struct transport *transport, uint64_t peer); /* any inbound */
/* The loop time at which data last came from @peer on @channel; 0 if it has no such connection.
 * A large frame also counts while it arrives. While reading is paused, this returns the
 * present time. */
uint64_t transport_heard_ms(const struct transport *transport, enum transport_channel channel,
                            uint64_t peer);
/* The loop time at which the network was last found to have forgotten both connections to @peer, as
 * a restarted firewall does; 0: never. They fell silent, and new ones to the same process worked at
 * the first try. An outage that ends just before the connections are given up looks the same. */
uint64_t transport_forgotten_ms(const struct transport *transport, uint64_t peer);
/* Returns true if the path to @peer is known to drop large packets and to carry small ones. */
bool transport_peer_narrow(const struct transport *transport, uint64_t peer);
/* The loop time since which the kernel of @peer has acknowledged none of this node's Raft frames; 0
 * unless an acknowledgement is overdue. */
uint64_t transport_unacked_since_ms(const struct transport *transport, uint64_t peer);
/* The smoothed round trip time to this peer, in microseconds; 0 if unknown. To save system calls,
 * the value may be a quarter of user_timeout_ms old. */
unsigned transport_peer_round_trip_us(const struct transport *transport, uint64_t id);
/* The longest round trip time to the peers, as the kernel measures it, in ms. A peer without a
 * connection counts with its last value, because it is as far away when it returns. */
unsigned transport_round_trip_ms(const struct transport *transport);
/* The same for one peer, but measured now; 0 if it is unknown. */
unsigned transport_peer_distance_ms(const struct transport *transport, uint64_t id);
/* The newest format version that @peer supports, from its newest connection; 0 if it is not
 * connected. */
unsigned transport_peer_format(const struct transport *transport, uint64_t peer);

/* The key exchange group of the newest connection that @peer made, for example "X25519MLKEM768"; ""
 * if it is not connected.
 * Owns: the name is valid until the loop runs again. */
const char *transport_peer_group(const struct transport *transport, uint64_t peer);

/* Returns true if the peer understands reports (replica_reports.c). */
bool transport_peer_reads_reports(const struct transport *transport, uint64_t peer);
/* Returns true if the peer is connected and understands snapshots in parts (part.h). */
bool transport_peer_reads_parts(const struct transport *transport, uint64_t peer);
/* The same for the messages of log/offer.h. */
bool transport_peer_reads_offers(const struct transport *transport, uint64_t peer);
/* Returns true if this node's Raft connection to @peer is up, and @peer reads doubt_frame.h. */
bool transport_peer_reads_doubts(const struct transport *transport, uint64_t peer);
/* The loop time at which the Raft connection from @peer began; 0 if there is none. */
uint64_t transport_began_ms(const struct transport *transport, uint64_t peer);
/* The bytes that have arrived of an incomplete frame from @peer on the Raft channel. */
uint64_t transport_arriving_size(const struct transport *transport, uint64_t peer);

/* Stop or continue reading from Raft connections, as back-pressure from the disk. One read that was
 * already done may still be delivered (at most 128 KiB a connection). While reading is stopped, the
 * end of a peer is noticed on its other connection, but not on its Raft connection. */
void transport_pause(struct transport *transport, bool paused);

/* Close all connections. Frames that were not sent yet get QH_ECANCELED. No other callback is
 * called any more. @closed (may be NULL) is called when the memory of @transport is freed. */
void transport_close(struct transport *transport, void (*closed)(void *data), void *data);

const struct transport_counters *transport_counters(const struct transport *transport);

#endif
