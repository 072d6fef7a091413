/* The cluster's state as `quadhsm cluster status` shows it. It is made from the nodes' answers and
 * from measurements, summarized in one line, and printed. No network. Thread: one. */
#ifndef QH_CLI_STATUS_VIEW_H
#define QH_CLI_STATUS_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/node_kind.h"
#include "cli/term/output.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

struct status_node {
    char name[NODE_NAME_LENGTH_MAX + 1];
    char region[REGION_NAME_LENGTH_MAX + 1];
    char address[300]; /* of the client port; of the peer port for a witness */
    enum node_kind kind;
    bool voter, leader;
    bool drained;      /* clients use the other nodes */
    bool disk_full;    /* or almost full */
    bool leaving;      /* it was removed, and counts until it has left the membership */
    bool connected;    /* to the node that answered */
    bool behind_known; /* @entries_behind is known, because the leader answered */
    uint64_t entries_behind;
    bool left_out;                    /* the cluster was recovered without it */
    enum quadhsm_readiness readiness; /* as measured from here; UNREACHABLE for a witness */
    double round_trip_ms;             /* negative: not measured */
    double jitter_ms;
    char version[VERSION_LENGTH_MAX + 1]; /* of its build; "": not known, as for a witness */
    uint64_t revision;
    unsigned format;                  /* the newest format version that it reads; 0: not known */
    uint64_t certificate_ends_unix_s; /* 0: not known */
    bool post_quantum;                /* its OpenSSL has ML-DSA, ML-KEM and SLH-DSA */
    bool clock_known;
    int64_t clock_ms; /* how far its clock is ahead of that of the node that answered */
};

struct status_partition {
    char name[PARTITION_NAME_LENGTH_MAX + 1];
    uint64_t keys;
};

/* A state that leaves the owner without a way to the keys, in the words of the node. */
#define STATUS_BREACHES_MAX 3u /* one for each invariant */
struct status_breach {
    char state[200], remedy[200];
};

struct status_view {
    char cluster[64];
    uint64_t generation, term, revision, last_index, record_count, data_size;
    uint64_t store_size, store_size_max; /* bytes; 0: an older node answered */
    unsigned client_count, partitions_max;
    unsigned format;        /* the newest format version that the cluster writes; 0: not known */
    uint64_t lost_revision; /* a client has seen it, but the cluster has an older one; 0: no */
    char forged_by[64];     /* the node that sent forged log entries; empty: none */
    uint64_t now_unix_s;
    uint64_t authority_ends_unix_s; /* of the authority's certificate; 0: not known */
    uint64_t owner_ends_unix_s;     /* of the owner's certificate for the authority; 0: none */
    uint64_t client_ends_unix_s;    /* of the first client certificate to expire; 0: not known */
    char client_ends[CLIENT_NAME_LENGTH_MAX + 1];
    unsigned breach_count;
    struct status_breach breaches[STATUS_BREACHES_MAX];
    uint64_t backup_unix_s; /* of the last backup; 0: there is none, or it is not known */
    int64_t backup_age_s;   /* by the clock of the node that answered */
    bool has_leader;
    bool measured; /* the nodes were also asked from this machine */
    unsigned node_count;
    struct status_node nodes[NODES_MAX]; /* by region, then by name */
    unsigned partition_count;
    struct status_partition partitions[PARTITIONS_MAX]; /* by name */
};

/* @state is the leader's, if it can be asked. @endpoints has the measurements. Entries beyond the
 * limits are left out. */
void status_view_fill(const Quadhsm__ClusterState *state, const struct quadhsm_endpoint *endpoints,
                      size_t count, struct status_view *ret_view);

/* A format for the node's name, twice. */
#define STATUS_LEFT_OUT_ADVICE                                                                     \
    "stop that node, move its data directory away, and run `quadhsm node replace %s` or `quadhsm " \
    "node remove %s`"

enum status_health { STATUS_HEALTHY, STATUS_DEGRADED, STATUS_NO_LEADER, STATUS_NO_QUORUM };
#define STATUS_VERDICT_ROOM 400u
/* "healthy: 5 of 5 voters, can lose 2 more". */
enum status_health status_view_verdict(const struct status_view *view,
                                       char ret_text[STATUS_VERDICT_ROOM]);

/* How many voters the cluster can lose. Only voters that both the leader and this command can reach
 * count. */
struct status_reserve {
    unsigned voters, answering;
    unsigned spare; /* voters that can be lost while changes still work */
    bool majority;
};
struct status_reserve status_view_reserve(const struct status_view *view);
/* "3 of 4 voters answer, none more can be lost". */
void status_view_reserve_text(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM]);

/* "format 1; format 2 waits for omega (reads 1)". Empty if an older node answered. */
void status_view_format(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM]);

/* "version 0.1.0", or "versions: alpha 0.1.0, beta 0.2.0". Empty if none is known. */
void status_view_versions(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM]);

/* "post-quantum keys wait for OpenSSL 3.5 on gamma". Empty if all data nodes can use such keys, or
 * none, which is the case as long as all run Debian 12. */
void status_view_post_quantum(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM]);

/* "the clocks differ: gamma is 3600 s ahead". Empty if they agree. */
void status_view_clocks(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM]);

/* "the owner's certificate of the authority ends in 5 days", if it has less than @days left.
 * Otherwise, and after its end, the text is empty, because the cluster does not depend on it. */
void status_view_owner(const struct status_view *view, uint64_t days,
                       char ret_text[STATUS_VERDICT_ROOM]);
#define STATUS_OWNER_ADVICE                                                                       \
    "the cluster keeps working; if other programs verify its certificates with your chain, give " \
    "them a renewed certificate for the same key, or the cluster's ca.crt"

/* ", the certificate of client shop ends in 12 days", for the certificate that ends first. Empty if
 * that is later than STATUS_CERTIFICATE_WARN_S. */
#define STATUS_CERTIFICATE_WARN_S (30u * 86400u)
void status_view_certificates(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM]);

void status_view_print(const struct status_view *view, const struct output *output);
/* Print the plain table of `cluster nodes`. */
void status_view_print_nodes(const struct status_view *view, const struct output *output);
json_t *status_view_json(const struct status_view *view);
/* "1.2 MiB". */
void status_view_size(uint64_t size, char *ret_text, size_t room);

#endif
