/* The contents of a handle, for the library's own files.
 *
 * @lock protects all fields that have no other note. It is never held while a thread waits for the
 * network or a name server. A thread that holds it takes only the locks of channel.c and of the
 * resolver. Endpoints have reference counts, so that a call can still use one that has left the
 * set. */
#ifndef QH_CLIENT_CLUSTER_HANDLE_H
#define QH_CLIENT_CLUSTER_HANDLE_H

#include <stdatomic.h>

#include "base/err.h"
#include "base/os/file.h"
#include "base/os/thread.h"
#include "client/cluster/endpoints.h"
#include "client/cluster/prober.h"
#include "client/cluster/region_log.h"
#include "client/core/renewal_state.h"
#include "client/net/channel.h"
#include "client/policy/balancer.h"
#include "client/policy/rank.h"
#include "config/client_config.h"

/* Keeps the newest proof of the cluster's revision. Each ping shows it to a node
 * (src/hsm/revision_proof.h describes the format and the purpose). The client cannot check a
 * proof, and does not need to.
 *
 * Thread: the owner's lock. */
#define CLIENT_REVISION_PROOF_SIZE 48u /* bytes */

struct client_revision_proof {
    uint64_t generation, revision; /* 0: no proof */
    uint8_t base[CLIENT_REVISION_PROOF_SIZE];
};

/* Keep @base if it is newer. */
void client_revision_proof_take(struct client_revision_proof *proof, ProtobufCBinaryData base);
/* The field for a ping.
 * Owns: it borrows from @proof. */
ProtobufCBinaryData client_revision_proof_show(struct client_revision_proof *proof);

/* Makes random ids for requests. It draws many at a time, because a system call for each id would
 * take longer than the rest of a small request.
 *
 * Thread: the owner's lock. */
#define REQUEST_IDS_DRAWN 64u

/* All zeros: none are left. A child must reset this after fork(), because it would otherwise use
 * the same ids as its parent. */
struct request_ids {
    size_t left;
    uint8_t ids[REQUEST_IDS_DRAWN][ONCE_ID_SIZE];
};

void request_ids_take(struct request_ids *ids, uint8_t ret_id[ONCE_ID_SIZE]);

#define HANDLE_KEEP_ALIVE_S 1u

struct tickets;

/* The versions of the files that the handle has read, for reread.h. */
struct reread {
    struct file_stamp config, cache, ca, certificate, key;
    bool config_due, tls_due; /* the files have changed, and could not be used yet */
    uint64_t look_ms;         /* when to look again */
};

struct quadhsm {
    struct quadhsm *next, **where; /* in the process's list; *@where points to this one */
    struct mutex lock;
    unsigned faults;                       /* shield_faults() when it was opened; never changes */
    struct client_config *config;          /* never changes */
    SSL_CTX *context;                      /* its app data is the one that it has replaced */
    struct renewal renewal;                /* of the certificate */
    char name[CLIENT_NAME_LENGTH_MAX + 1]; /* the client's, from its certificate */
    struct socket_address source;          /* local address; size 0: none; never changes */
    struct reread reread;                  /* only for the thread that probes */
    struct endpoints endpoints;
    struct buffer addresses;  /* the text of the file of lookup.h */
    uint64_t blocked_ms;      /* the total time of lookups that were made in calls */
    bool lookup_hung;         /* one of them took LOOKUP_HUNG_MS */
    struct balancer balancer; /* see handle_update_balancer() */
    struct region_log region_log;
    struct request_ids request_ids;
    unsigned calls;      /* under way */
    unsigned calls_peak; /* the recent maximum of @calls */
    uint64_t last_call_ms;
    struct prober prober;
    struct tickets *logins; /* of all open tokens */
    struct client_revision_proof revision_proof;
    bool threads_forbidden;
    bool interactive;        /* see client_set_interactive(); set before the first call */
    bool believes_wrong_pin; /* see client_believe_wrong_pin(); likewise */
    bool suspended;          /* by client_suspend(); only its caller reads it */
    atomic_uint level;
    bool served; /* a node has answered a call of this process */
    atomic_uint timeout_ms;
    atomic_bool timeout_given;              /* by the user; otherwise it may follow the distance */
    atomic_uint deadline_ms;                /* 0: none */
    atomic_bool keep_alive;                 /* see handle_keep_alive() */
    atomic_uint_least64_t objects_revision; /* of the last object that this handle has written */
    atomic_uint_least64_t next_id;
};

/* Returns true if an assertion has failed since the handle was opened. Nothing else of the handle
 * may then be used. */
bool handle_is_broken(const struct quadhsm *handle);

void handle_lock(struct quadhsm *handle);
void handle_unlock(struct quadhsm *handle);

/* The TLS context, with the key and the certificate that were read last.
 * Owns: the handle, until it is closed. Thread: without the lock. */
SSL_CTX *handle_context(struct quadhsm *handle);

/* If the error @err and this thread's detail depend on which client asks, append the client's name
 * and the path of its configuration to the detail. Thread: without the lock. */
void handle_name_client(struct quadhsm *handle, enum qh_err err);

/* Returns true while calls get older data than the handle has seen. Thread: without the lock. */
bool handle_went_back(struct quadhsm *handle);
/* Note the revision of an object that a call has written. */
void handle_changed_object(struct quadhsm *handle, uint64_t revision);

/* The watermark has just fallen from the revision @before for good. Thread: with the lock. */
void handle_note_loss(struct quadhsm *handle, uint64_t before);
/* Call this after each Pong. It restarts the handle's revision after a recovery or a restore.
 * Thread: with the lock. */
void handle_follow_generation(struct quadhsm *handle);

/* Begin to connect to @endpoint. This asks no name server; lookup_ask() does. @certificate is the
 * client's certificate to present, or NULL for the one that new connections present.
 * Errors: those of channel_open(), QH_ENOTFOUND (no address).
 * Thread: without the lock. */
QH_RESULT handle_connect(struct quadhsm *handle, struct endpoint *endpoint, X509 *certificate,
                         struct channel **ret);

/* A node has refused the client on @channel. If new connections present another certificate, close
 * the channels to @endpoint and return true. Thread: without the lock. */
bool handle_drop_refused(struct quadhsm *handle, struct endpoint *endpoint,
                         const struct channel *channel);

/* Close the idle channels to @endpoint, and the others when their calls have ended.
 * Thread: without the lock. */
void handle_close_channels(struct quadhsm *handle, struct endpoint *endpoint);

/* Note that @endpoint has failed. No call uses it until it was probed. This closes its idle
 * channels.
 * Thread: without the lock. */
void handle_endpoint_failed(struct quadhsm *handle, struct endpoint *endpoint);

/* From now on, idle channels send a TCP keep-alive every HANDLE_KEEP_ALIVE_S, so that even a hasty
 * firewall does not forget them.
 * Thread: with the lock. */
void handle_keep_alive(struct quadhsm *handle);

/* Drop the aged channels to @endpoint on which no call has ended after @quiet_ms.
 * Thread: with the lock, which is released meanwhile. */
void handle_drop_quiet(struct quadhsm *handle, struct endpoint *endpoint, uint64_t quiet_ms);
/* A node has answered on a new channel while its old one was silent. A firewall has probably
 * forgotten the idle channels to the other nodes also. Thread: as above. */
void handle_distrust_idle(struct quadhsm *handle);

/* Give the balancer the endpoints of the set. Its list is valid until the lock is released.
 * Thread: with the lock. */
void handle_update_balancer(struct quadhsm *handle);
/* Rank the nodes for a read. Thread: with the lock. */
void handle_rank(struct quadhsm *handle, struct ranking *ret_ranking);

#endif
