/* The set of nodes that a handle knows: those of the configuration (seeds), and those that the
 * cluster lists. The cluster's list is cached in a file, so that a client still finds the cluster
 * when all its seeds are gone.
 *
 * The set keeps seeds that the cluster does not list, because such a seed may be the only address
 * that this client can reach. It can be another name or address of a node, or a node that has left.
 *
 * A restored copy of a cluster has the same certificates as the original, so a list belongs to the
 * seeds from which it was learnt, its *origin*:
 *
 * - If the origin is the configured set, all nodes count alike, and the newest generation wins.
 * - If no seed of the origin is still configured, the list is dropped.
 * - Otherwise, or if a released client has written the cache, the list is *unconfirmed*. The seeds
 *   that answer then decide the generation, and the other nodes wait a moment for them. The first
 *   list that is fetched from a seed's generation, or that names a seed, ends this state.
 *
 * Thread: the owner's lock, except for the functions on files. */
#ifndef QH_CLIENT_CLUSTER_ENDPOINTS_H
#define QH_CLIENT_CLUSTER_ENDPOINTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/os/socket.h"
#include "base/resolver.h"
#include "client/cluster/seeds.h"
#include "client/net/pool.h"
#include "client/policy/balancer.h"
#include "config/client_config.h"
#include "proto/quadhsm.pb-c.h"

#define ENDPOINTS_MAX BALANCER_NODES_MAX
#define CLUSTER_ID_SIZE 16u
#define CLUSTER_NAME_LENGTH_MAX 63u

/* scout.h has the drawing. */
enum endpoint_attention { ENDPOINT_WATCHED, ENDPOINT_VISITED, ENDPOINT_RESTING };

struct endpoint {
    unsigned references;
    bool seed, listed;
    bool retired;                        /* no longer in the set */
    bool foreign;                        /* it was retired with an unconfirmed or dropped list */
    char node[NODE_NAME_LENGTH_MAX + 1]; /* as the cluster lists it; "": unknown */
    char seen[NODE_NAME_LENGTH_MAX + 1]; /* the name of the node that answered there last */
    char region[REGION_NAME_LENGTH_MAX + 1];
    char host[CONFIG_HOST_LENGTH_MAX + 1];
    uint16_t port;
    struct health health;
    struct pool pool;
    Quadhsm__Response *slots; /* the partitions that its first Pong had (greeting.h), or NULL */
    uint64_t probed_ms;       /* when the last probe ended, successful or not */
    bool listing;             /* a probe is fetching its list of nodes */
    struct socket_address address; /* for new connections; size 0: none yet */
    enum endpoint_attention attention;
    uint64_t visited_ms;       /* when its last visit or ping began */
    uint64_t shunned_until_ms; /* until then it is not worth a visit */
    uint64_t dialled_ms;       /* when its last connection began; 0: never */
    uint64_t stuck_ms;         /* when an established connection last timed out; 0: never */
    uint64_t blocked_ms;       /* when narrow_blocks() was last true; 0: never */
};

struct endpoints {
    struct endpoint *list[ENDPOINTS_MAX];
    size_t count;
    uint64_t revision; /* of the cluster's list; 0: none received */
    bool doubtful; /* the list is from a node without a leader, or from before a loss of changes */
    uint64_t generation;
    uint8_t cluster[CLUSTER_ID_SIZE];
    char cluster_name[CLUSTER_NAME_LENGTH_MAX + 1];
    struct seeds seeds, origin;
    bool unconfirmed;        /* there is a list, and @origin differs from @seeds */
    uint64_t seeds_until_ms; /* an unconfirmed list waits so long for a seed's first answer */
};

/* Begin with the seeds.
 * Errors: QH_ENOMEM. */
QH_RESULT endpoints_init(struct endpoints *endpoints, const struct client_config *config,
                         uint64_t now_ms);
void endpoints_close(struct endpoints *endpoints);
/* Replace the seeds by those of @config, and drop the list if none of its origin is left.
 * Errors: QH_ENOMEM; some seeds are then missing. */
QH_RESULT endpoints_seed(struct endpoints *endpoints, const struct client_config *config,
                         uint64_t now_ms);
/* Returns true if a node answers, and is ready for this client. */
bool endpoints_any_ready(const struct endpoints *endpoints);
bool endpoints_any_probed(const struct endpoints *endpoints);
bool endpoints_any_cut_off(const struct endpoints *endpoints);

/* Returns true if there are too many nodes to watch them all. Without a list, the seeds count. */
bool endpoints_are_many(const struct endpoints *endpoints);

/* The endpoint that @health is a part of. */
struct endpoint *endpoint_of(struct health *health);
struct endpoint *endpoint_ref(struct endpoint *endpoint);
/* The last reference closes the channels. */
void endpoint_unref(struct endpoint *endpoint);
void endpoint_drop_slots(struct endpoint *endpoint);

/* The name of the node as the cluster lists it, or else as the node answered, or else "host:port"
 * in @buffer. */
#define ENDPOINT_TEXT_ROOM (CONFIG_HOST_LENGTH_MAX + 16u)
const char *endpoint_text(const struct endpoint *endpoint, char buffer[ENDPOINT_TEXT_ROOM]);
/* The name of the node, or "" if it is not known. */
const char *endpoint_node(const struct endpoint *endpoint);
/* Returns true if @endpoint is another address of a node that the cluster lists, and that can be
 * reached at its listed address. */
bool endpoints_is_alias(const struct endpoints *endpoints, const struct endpoint *endpoint);
/* Returns true if @endpoint must get no calls because of its generation. Either a recovery or a
 * restore has left it out, or only an unconfirmed list names it and the seeds speak against it. */
bool endpoints_is_superseded(const struct endpoints *endpoints, const struct endpoint *endpoint);
/* The same for a loop over all endpoints. @newest is endpoints_newest_generation(). */
bool endpoints_is_superseded_at(const struct endpoints *endpoints, const struct endpoint *endpoint,
                                uint64_t newest);
/* The newest generation of the nodes that answer and may decide it, or 0. */
uint64_t endpoints_newest_generation(const struct endpoints *endpoints);
/* Returns true while the nodes of an unconfirmed list wait for the first answer of a seed. */
bool endpoints_awaits_seeds(const struct endpoints *endpoints);
/* Returns true if the list of @endpoint must replace an unconfirmed one at any revision, because
 * it is a seed, and no cached node is known to share its generation. */
bool endpoints_awaits_list(const struct endpoints *endpoints, const struct endpoint *endpoint);
/* The name that the node at @endpoint must have, or "" for any node of the cluster. The listed name
 * does not count for a seed, or while no other node answers, because the cluster may have been
 * restored on nodes with other names. At a hint it always counts. */
const char *endpoints_expected(const struct endpoints *endpoints, const struct endpoint *endpoint);

/* Check that a list has 1 to NODES_MAX entries with valid names, printable hosts and ports other
 * than 0.
 * Errors: QH_EMALFORMED. */
QH_RESULT endpoints_check(const Quadhsm__EndpointList *list);

/* Replace the cluster's list by @list, which must have been checked, if it is newer. It is newer if
 * it has a higher revision, a newer @generation or another cluster's id. Nodes that are neither
 * listed nor seeds leave the set. The others keep their health. *ret_changed tells whether the list
 * was replaced.
 * Errors: QH_ENOMEM; nothing has changed then. */
QH_RESULT endpoints_update(struct endpoints *endpoints, const Quadhsm__EndpointList *list,
                           uint64_t generation, uint64_t now_ms, bool *ret_changed);
/* Update the set with the checked @list that @sender has sent, and note the list's origin. Returns
 * true if the list was replaced. */
bool endpoints_take_list(struct endpoints *endpoints, const struct endpoint *sender,
                         const Quadhsm__EndpointList *list, uint64_t generation, uint64_t now_ms);
/* Replace the cluster's list by the @list of a file, unless that belongs to other seeds. */
void endpoints_take_cache(struct endpoints *endpoints, const Quadhsm__EndpointList *list,
                          uint64_t now_ms);

/* ---- addresses ----
 *
 * An endpoint stays with one address of its host until a connection to it cannot be established, or
 * until the name no longer has it. These functions begin no lookup; lookup.h does. */

/* Bring the endpoint's address up to date, and return its index in @ret_answer. A new address makes
 * a probe due. */
unsigned endpoint_follow_host(struct endpoint *endpoint, struct resolver_answer *ret_answer);
/* Returns false if the endpoint has no address. */
bool endpoint_address(struct endpoint *endpoint, struct socket_address *ret_address);
/* No connection to @address could be established. The endpoint moves to its next address, unless
 * it has already left this one. */
void endpoint_leave_address(struct endpoint *endpoint, const struct socket_address *address);
/* Another node says where a node has @moved. That is a hint for its name, unless it answers. */
void endpoints_take_moved(const struct endpoints *endpoints, const Quadhsm__Endpoint *moved);

/* ---- the file ---- */

/* The format: "QHENDP1\n", 16 bytes of BLAKE2b over the rest, a packed EndpointList. The
 * list has a fixed64 field with the number 1000 for each digest of its origin. The protocol does
 * not declare this field, and released clients skip it.
 *
 * Released clients may share the file, and they read and write at most RELEASED_NODES_MAX nodes. A
 * file with so many may therefore have only the beginning of the list. The whole list is then in a
 * second file of the same format. */
#define ENDPOINTS_FILE_SIZE_MAX 32768u
#define ENDPOINTS_FILE_WHOLE_SUFFIX ".all"

/* Errors: QH_EMALFORMED.
 * Owns: release *ret_list with wire_message_free(). */
QH_RESULT endpoints_file_decode(struct bytes file, Quadhsm__EndpointList **ret_list);
/* A list that may lack nodes gets the revision 0, so that the cluster is asked for the whole one.
 * Errors: QH_ENOTFOUND, QH_EIO, QH_EMALFORMED, QH_ENOMEM.
 * Owns: as above. */
QH_RESULT endpoints_file_read(const char *path, Quadhsm__EndpointList **ret_list);
/* The origin of a list that was read from a file. */
struct seeds endpoints_file_origin(const Quadhsm__EndpointList *list);
/* Returns true if the cache at @path was learnt from none of @seeds. The files beside it must then
 * not be used either. */
bool endpoints_file_is_foreign(const char *path, const struct seeds *seeds);

enum endpoints_file_kind { ENDPOINTS_FILE_LIST, ENDPOINTS_FILE_ADDRESSES /* lookup.h */ };

/* Succeed if @path is missing, empty, or a file of this @kind, which may be damaged. A file that
 * this user may not read counts as another user's cache only if its name begins with "endpoints".
 * Errors: QH_EEXIST if it is something else, QH_EIO with errno if it cannot be read. */
QH_RESULT endpoints_file_may_replace(const char *path, enum endpoints_file_kind kind);
/* Replace a file of the cache atomically. Log a warning if that fails or is not allowed.
 * Errors: QH_EEXIST, QH_EIO. */
QH_RESULT endpoints_file_put(const char *path, enum endpoints_file_kind kind, struct bytes content);
/* The same with the list of nodes.
 * Errors: QH_EEXIST, QH_EIO, QH_ELIMIT, QH_ENOMEM. */
QH_RESULT endpoints_file_write(const char *path, const Quadhsm__EndpointList *list,
                               const struct seeds *origin);

#endif
