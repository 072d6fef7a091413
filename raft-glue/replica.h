/* A node of the replicated record store. It combines disk, guard, libraft, transport, proposals and
 * membership on one loop. Only this module runs the log.
 * The daemon also uses disk/ on a stopped node, net/tls.h, net/listener.h and the helpers in base/.
 *
 * Thread: the loop's, except for the offline functions. */
#ifndef QH_GLUE_REPLICA_H
#define QH_GLUE_REPLICA_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/err.h"
#include "base/limits.h"
#include "base/node_flag.h"
#include "base/node_kind.h"
#include "base/secret.h"
#include "raft-glue/base/condition.h"
#include "base/histogram.h"
#include "raft-glue/disk/pins.h"
#include "raft-glue/disk/space.h"
#include "raft-glue/lead/limits.h"
#include "raft-glue/lead/reason.h"
#include "raft-glue/lead/record.h"
#include "raft-glue/log/propose.h"
#include "raft-glue/net/transport.h"
#include "store/store.h"

struct replica;

/* The shortest time-outs. They grow with the measured distance between the nodes (lead/limits.h).
 */
enum replica_preset { REPLICA_REGION, REPLICA_CROSS_REGION };

struct replica_timing {
    struct lead_timing lead;
    unsigned install_ms; /* a snapshot is given up after this long without progress */
};
struct replica_timing replica_timing(enum replica_preset preset);

/* A configured node: its address and its kind. */
struct replica_node {
    char name[NODE_NAME_LENGTH_MAX + 1];
    char host[256];
    uint16_t port;
    enum node_kind kind;
    uint8_t pin[FINGERPRINT_SIZE]; /* only for replica_admit_leader() */
};

struct replica_config {
    const char *dir;
    const char *counters;                 /* a file outside @dir, see counters.h; NULL: none */
    struct replica_node self;             /* host and port are those to listen on */
    struct replica_node nodes[NODES_MAX]; /* the addresses of all nodes, including this one */
    unsigned node_count;
    enum replica_preset preset;
    struct transport_tls tls;
    unsigned mac_format; /* from this format version on, log entries must have a MAC */
    const char *source;  /* numeric local address for connections to peers; NULL: any */
    bool left_out;       /* see replica_set_left_out() */
    bool isolated;       /* the only member, which does not listen for peers */
};

struct replica_callbacks {
    void *data;
    void (*changed)(void *data); /* leader, role or readiness changed; may be NULL */
    /* A transaction was applied here. This is called before any callback of replica_propose() for
     * it, and must not propose. @transaction is valid during the call. May be NULL. */
    void (*applied)(void *data, struct bytes transaction, const struct store_answer *answer);
    /* A snapshot has replaced the whole store, at the start (before replica_start() returns) or
     * because this node was far behind. May be NULL. */
    void (*restored)(void *data);
};

/* Make the data directory of a new node. Offline.
 *
 * replica_create() makes the node and its id. replica_bootstrap() is for the first nodes of a
 * cluster: the log begins with exactly @members, whose ids come from their replica_create(). The
 * list must be identical on all of them.
 * Errors: those of identity_create(), QH_EEXIST (there is a log). */
struct replica_member {
    uint64_t id;
    char name[NODE_NAME_LENGTH_MAX + 1];
};
QH_RESULT replica_create(const char *dir, const uint8_t cluster[16], const char *name,
                         uint64_t *ret_id);
QH_RESULT replica_bootstrap(const char *dir, const struct replica_member *members, unsigned count);

/* Force a new membership on a stopped surviving node, and raise its generation, at least to
 * @generation_min. All @members become voters, whatever they were. The directory is first copied to
 * DIR/raft.before-recover-G. Nodes that are left out can rejoin under new ids. Errors: QH_EINVAL
 * (this node is not among @members), QH_EBUSY (the node is running), QH_ECORRUPT, QH_EIO. */
QH_RESULT replica_recover(const char *dir, const struct replica_member *members, unsigned count,
                          uint64_t generation_min, uint64_t *ret_generation);

/* Check the directory, load the log and start.
 *
 * The node also starts on a disk that is full or read-only (replica_fault.c). Later, the process
 * may end by itself. The exit code is REPLICA_EXIT_FATAL if an operator must
 * act first, and REPLICA_EXIT_RESTART if a restart is enough.
 * Errors: those of datadir_check(), identity_load(), version_check(), transport_new() and
 *   transport_listen(). Each is logged with the remedy. */
#define REPLICA_EXIT_FATAL 70
#define REPLICA_EXIT_RESTART 75 /* EX_TEMPFAIL of sysexits.h */
QH_RESULT replica_start(uv_loop_t *loop, const struct replica_config *config,
                        struct replica_callbacks callbacks, struct replica **ret_replica);

/* Set the key with which this node makes and checks the MACs in the log, and proves itself to its
 * peers. A witness and a locked node have none. Call this at most once.
 * Owns: the caller keeps @key, which must stay valid until the process ends. */
void replica_set_key(struct replica *replica, const struct secret *key);

/* Hand over leadership if this node has it, and then stop taking part. @stopped is called when the
 * process may exit. libraft's own close is not used, because it is not safe in 0.15. The memory is
 * therefore not freed before the process ends. */
void replica_stop(struct replica *replica, void (*stopped)(void *data), void *data);

/* See propose_submit(). A node that is withdrawn (struct replica_status) refuses with QH_EBUSY. */
QH_RESULT replica_propose(struct replica *replica, struct bytes transaction,
                          const struct propose_terms *terms, propose_cb cb, void *data);

/* See propose_abandon(). */
void replica_abandon(struct replica *replica, propose_cb cb, bool (*which)(const void *data));

const struct store *replica_store(const struct replica *replica);

/* What a node remembers of a peer's disk. 0 means nothing. */
struct replica_past {
    uint64_t start_count;     /* of the last start that it has seen */
    uint64_t committed_index; /* The peer's log had all entries up to this one. */
};
struct replica_peer_status {
    uint64_t id;
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool voter;
    bool standby; /* It gets the log, but has no vote. A member with neither role is being added. */
    /* It and this node are standbys, which do not connect. The other fields then have what the
     * voting data nodes relay, without round trip and group. It counts as connected or heard if
     * this node hears such a voter to which it is. */
    bool unlinked;
    bool estranged;       /* It runs, but seems not to know this node or its address. */
    bool connected;       /* it has a connection to this node */
    unsigned format;      /* the newest format version that it supports; 0: not connected */
    uint64_t match_index; /* leader only */
    struct replica_past past;
    unsigned round_trip_us;        /* 0: unknown */
    char group[32];                /* key exchange group of its connection; "": not connected */
    uint8_t pin[FINGERPRINT_SIZE]; /* of the key on that connection, or zeroes */
    bool clock_known;
    /* How far its clock is ahead of this node's. Without @clock_known this is 0, or an estimate
     * from a report that came before the last step of this node's clock. */
    int64_t clock_ms;
    bool space_few; /* its disk is almost full */
    bool ended;     /* it has reported that it destroyed its keys and ends */
    /* Records that were deleted before this revision are gone from its log and snapshots. 0: not
     * reported. */
    uint64_t compacted;
    uint64_t confirmed;   /* It has applied this revision (replica_ask_confirmation()). */
    bool history_damaged; /* its log or its records disagree with the leader's */
    bool refuses_leader;  /* for this reason, so it has stopped voting (R20) */
    bool condition_known; /* false for a silent member, and for a build that reports none */
    struct replica_condition condition;
};
struct replica_status {
    uint64_t id, generation, term, leader;
    bool leading, ready; /* @ready: it leads, and its barrier is applied */
    bool leader_works;   /* there is a leader, and proposals reach it and commit */
    struct propose_load load;
    uint64_t last_index, last_term, commit_index, applied_index, revision;
    bool reapplied; /* at the start, everything that had been applied before was applied again */
    uint64_t contradicted_by; /* this server leads without committed changes; 0: none */
    uint64_t forged_by;       /* this server sent forged log entries since the start; 0: none */
    bool differs;             /* this node's store differs from the leader's digest */
    bool newer_generation;    /* a peer has hinted at a newer generation */
    bool superseded;          /* a data node's hello, which proves no master key, says so */
    bool on_trial;            /* the peers may yet find that this node is a copy (base/rivals.h) */
    uint64_t record_count, data_size; /* of the store; size in bytes */
    uint64_t snapshots;               /* begun since the start */
    bool snapshotting;                /* a snapshot is being encoded or written */
    unsigned disk_wait_ms; /* the longest wait in the present stall of its disk; 0: no stall */
    struct disk_state disk;
    /* It takes no part in the log, because its disk has stalled or has a fault (lead/withdrawal.h).
     * With a fault this is also true of a sole voter, which stays the leader. */
    bool withdrawn;
    unsigned round_trip_ms;            /* to the farthest member; 0: unknown */
    uint64_t moves[LEAD_REASON_COUNT]; /* of the leadership, that this node has begun */
    unsigned peer_count;
    struct replica_peer_status peers[NODES_MAX]; /* Only @peer_count are written. */
};
void replica_status(const struct replica *replica, struct replica_status *ret_status);
/* The same without the peers, which take most of the time. @peer_count is 0. */
void replica_own_status(const struct replica *replica, struct replica_status *ret_status);
/* Returns NULL if the server @id is not in the membership. */
const struct replica_peer_status *replica_status_peer(const struct replica_status *status,
                                                      uint64_t id);

/* How far this node is behind its leader (log/lag.h). */
struct replica_lag {
    bool behind;
    bool joining;  /* It is behind, and is neither a voter nor a standby yet. */
    bool outlier;  /* Its records differ from those of the others. */
    bool doubtful; /* Its disk was rolled back, and it has not caught up yet (guard/doubt.h). */
    unsigned percent;
    uint32_t left_s;        /* 0: no estimate */
    uint64_t idle_ms;       /* While it is behind, nothing has arrived for this long. */
    uint64_t leader_commit; /* the highest commit index that a leader has told it */
};
struct replica_lag replica_lag(const struct replica *replica);
/* Catching up has stalled if nothing arrives for this long. */
#define REPLICA_STALL_MS 60000u

/* Become doubtful if this node has less than the @past that a data node remembers of it. This is
 * for a start that cannot be stored, because such a start has no connections on which peers judge
 * it. */
void replica_judge_own_past(struct replica *replica, struct replica_past past);

/* A member that was doubtful while this node led. */
struct replica_return {
    uint64_t id;
    uint64_t start_count; /* It differs for each doubt. */
    enum disk_doubt doubt;
    char name[NODE_NAME_LENGTH_MAX + 1];
};
/* Returns false if replica_return_recorded() was called for all of them. */
bool replica_next_return(const struct replica *replica, struct replica_return *ret_return);
void replica_return_recorded(struct replica *replica, const struct replica_return *recorded);

/* Figures about the disk, for operators. */
struct replica_disk {
    struct histogram_total writes; /* time until log entries are written and synced */
    uint64_t written_size;         /* bytes of log entries since the start */
    uint64_t snapshot_ms;          /* duration of the last snapshot; 0: none since the start */
    unsigned proposals;            /* of this node, not applied yet */
    uint64_t busy_proposals;       /* of this node since the start, refused for lack of time */
    uint64_t free_size;            /* bytes, at most a second ago; UINT64_MAX: unknown */
    struct space_limits limits;
};
void replica_disk(const struct replica *replica, struct replica_disk *ret_disk);

/* The best level of space that a majority of the voters has. A voter that cannot write is at its
 * reserve. If this node hears no majority, space is not the cause, and the result is "enough". */
enum disk_space replica_cluster_space(const struct replica *replica);

/* Tell the replica how long a write of the caller has waited for the disk; 0: none waits. From
 * REPLICA_DISK_LIMIT_MS on, the disk counts as stalled. */
#define REPLICA_DISK_LIMIT_MS 1000u
void replica_note_disk_wait(struct replica *replica, unsigned wait_ms);

/* The key of a special record. A change that writes this record makes all nodes remove old data
 * from their disks: whatever was deleted or replaced by then, and would otherwise stay in logs and
 * snapshots for a long time. Nodes that are down do this when they are back. */
struct bytes replica_compact_key(void);

/* Ask all members to report when they have applied @revision. Their answers appear in
 * replica_peer_status.confirmed. A revision that this node lacks counts as its own. */
void replica_ask_confirmation(struct replica *replica, uint64_t revision);

/* Tell the peers that this node has destroyed its keys and is about to end. */
void replica_tell_ended(struct replica *replica);

/* Returns true if the server @id responds. A frozen process keeps its connections. Therefore a peer
 * that sends reports must also have sent one in the last REPLICA_SILENCE_MS, or in a longer time if
 * it is far away. This works on any node, not only on the leader. A standby hears another
 * standby through the voters. */
#define REPLICA_SILENCE_MS 2500u
bool replica_hears(const struct replica *replica, uint64_t id);
/* The same, but false for a data node that reports that it is locked, and for a peer that reports
 * a stalled disk or another history. */
bool replica_hears_unlocked(const struct replica *replica, uint64_t id);
/* The same, but also false unless replica_stores(), and for a peer that is catching up or reports
 * NODE_FLAG_UNRECORDED. */
bool replica_hears_serving(const struct replica *replica, uint64_t id);

/* Returns true if the member @id, which may be this node, stores entries in time: it responds, its
 * disk works, it accepts the leader, and the leader does not find it late (log/progress.h). */
bool replica_stores(const struct replica *replica, uint64_t id);
/* The same, but it must also have caught up with a leader that works. For a voter this means that
 * its vote counts now, and for a standby that it keeps up. */
bool replica_makes_progress(const struct replica *replica, uint64_t id);

/* Tell the replica the records of all nodes, of which there are at most NODES_MAX. It moves the
 * leadership by itself (lead/decide.h). */
void replica_set_records(struct replica *replica, const struct lead_record *records,
                         unsigned count);
/* See lead_may_take_over() and lead_is_fit(). */
bool replica_may_take_over(const struct replica *replica, uint64_t id);
bool replica_is_fit(const struct replica *replica, uint64_t id);
/* The voter that a transfer without a name should go to; 0: none. */
uint64_t replica_heir(struct replica *replica);
/* As leader, begin to hand over to the voter @id. The status shows the outcome.
 * Errors: QH_ENOTFOUND, QH_EINVAL (it is no other voter), QH_ENOTLEADER, QH_EBUSY (the membership
 *   is changing). */
QH_RESULT replica_transfer(struct replica *replica, uint64_t id);
/* Ask @leader, which must read format version 12, for replica_transfer(). It sends no answer.
 * Errors: those of transport_send(). */
QH_RESULT replica_ask_transfer(struct replica *replica, uint64_t leader, uint64_t id);

/* The longest time that can have passed since the leader that this node knows heard from a
 * majority. */
unsigned replica_leader_doubt_ms(const struct replica *replica);

/* Returns true if the server @id is in the membership that this node knows. */
bool replica_has_member(const struct replica *replica, uint64_t id);

/* Forget the address of a removed node, which frees its place. Does nothing while a member has this
 * name. */
void replica_forget_address(struct replica *replica, const char *name);

/* Change the membership. Only the leader can do this, one change at a time.
 * @cb is called once, later.
 *
 * replica_add() adds a voter, which first gets the log. That may take any time. If the new
 * server does not answer, or confirms nothing new for REPLICA_STALL_MS, @cb gets QH_ETIMEOUT. The
 * server then stays in the membership without a vote, and replica_add() can be called again.
 * Errors: QH_ENOTLEADER, QH_EBUSY, QH_EINVAL, QH_EEXIST, QH_ENOTFOUND, QH_ELIMIT; @cb also gets
 *   QH_EREFUSED. */
typedef void (*replica_changed_cb)(void *data, enum qh_err status);
QH_RESULT replica_add(struct replica *replica, uint64_t id, const char *name, replica_changed_cb cb,
                      void *data);
QH_RESULT replica_remove(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data);

/* The changes of standbys, with the same conditions and errors. Nodes of older releases would make
 * a standby a voter, so the caller must know that there are none. The caller also keeps the
 * witnesses a minority of the voters. If @cb gets QH_EUNKNOWN, repeat the call at the next leader.
 *
 * replica_add_standby() does not wait for the server, which may be down. It also finishes a server
 * that is in the membership without a role. replica_add() refuses a standby with QH_EEXIST.
 * replica_promote() makes a standby a voter. It waits until the standby answers and has the log,
 * and gives up like replica_add().
 * replica_demote() makes a voter a standby, as soon as the other voters that answer are a majority
 * without it.
 * Errors: also QH_EEXIST (the server has this role, or for replica_add_standby() a vote), QH_EINVAL
 *   (it has no role yet), QH_EREFUSED (it is this leader, which must hand over first). */
QH_RESULT replica_add_standby(struct replica *replica, uint64_t id, const char *name,
                              replica_changed_cb cb, void *data);
QH_RESULT replica_promote(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data);
QH_RESULT replica_demote(struct replica *replica, uint64_t id, replica_changed_cb cb, void *data);

/* Make room for another change: end replica_add() or replica_promote() with QH_ECANCELED if the
 * server is still catching up. The server keeps what it has got. */
void replica_interrupt_add(struct replica *replica);

/* The cluster writes @format from now on. Note it in the identity file, and refuse peers that do
 * not support it. A lower number than before changes nothing. */
void replica_set_format(struct replica *replica, unsigned format);

/* Set the address of a node that is new or has moved. */
QH_RESULT replica_set_address(struct replica *replica, const struct replica_node *node);

/* Tell the replica the pins of all nodes; the verifier in @told is not used. It keeps the first pin
 * that it learns for an id, also on its disk, and closes connections with other keys. From the
 * first pin on, data nodes must also prove that they have the master key (disk/pins.h). */
void replica_set_pins(struct replica *replica, const struct pins *told);
/* @id 0 stands for any server. */
bool replica_has_pin(const struct replica *replica, uint64_t id);

/* Talk to the server @id at the address @node, whatever this node's old membership and addresses
 * say. The pin of @node counts only if @id has none. The caller must know from a data node that
 * this server leads or may lead. The exception ends when this node has not needed it for
 * REPLICA_GUEST_MS.
 * Errors: QH_EINVAL, QH_EBUSY (this node has another leader, or stops). */
#define REPLICA_GUEST_MS 10000u
QH_RESULT replica_admit_leader(struct replica *replica, uint64_t id,
                               const struct replica_node *node);

/* Put the members whose host names this node cannot resolve into its condition. */
void replica_set_unresolved(struct replica *replica, const struct condition_members *members);
/* Set these fields of this node's condition. */
void replica_set_soundness(struct replica *replica, uint32_t failed_tests, uint32_t wrong_results);
void replica_set_flag(struct replica *replica, enum node_flag flag, bool raised);
void replica_set_crash(struct replica *replica, const struct crash *crash, uint8_t others);

/* A node that a recovery has left out closes its connections, and refuses all peers with
 * QH_EGENERATION. It therefore neither votes nor stores their entries. */
void replica_set_left_out(struct replica *replica, bool left_out);

#endif
