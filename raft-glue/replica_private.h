/* The state that the replica's files share. They connect the folders of raft-glue, none of which
 * knows this state. Only they and their tests include it. */
#ifndef QH_GLUE_REPLICA_PRIVATE_H
#define QH_GLUE_REPLICA_PRIVATE_H

#include <raft.h>
#include <uv.h>

#include "raft-glue/base/report.h"
#include "raft-glue/base/rivals.h"
#include "raft-glue/disk/applied_index.h"
#include "raft-glue/disk/counters.h"
#include "raft-glue/disk/identity.h"
#include "raft-glue/disk/probe.h"
#include "raft-glue/disk/scrub.h"
#include "raft-glue/entry/store_digest.h"
#include "raft-glue/guard/doubt.h"
#include "raft-glue/guard/guard.h"
#include "raft-glue/io/io.h"
#include "raft-glue/io/log_spool.h"
#include "raft-glue/guard/members.h"
#include "raft-glue/lead/driver.h"
#include "raft-glue/log/fsm.h"
#include "raft-glue/log/lag.h"
#include "raft-glue/membership/reconfigure.h"
#include "raft-glue/replica.h"

#define REPLICA_TICK_MS FAILURE_DETECTOR_LOOK_MS /* for proposals, membership and peers */
/* Removed nodes keep their addresses while they are members, beside those of all records. */
#define REPLICA_ADDRESSES_MAX (2u * NODES_MAX)
#define REPLICA_REPORT_VALID_MS 10000u
#define REPLICA_PAUSE_BYTES (32u << 20)  /* unwritten log: reading from peers stops */
#define REPLICA_RESUME_BYTES (16u << 20) /* and continues below this */

/* The first byte of a frame on the RPC channel; see replica_net.c. */
enum rpc_type { RPC_FORWARD = 1, RPC_REJECT = 2, RPC_REPORT = 3, RPC_RELAY = 4, RPC_TRANSFER = 5 };

/* The last report of a peer about itself. */
struct peer_report {
    uint64_t received_ms;       /* loop time */
    uint64_t own_offset_ms;     /* replica_reports_offset_ms() at that time */
    uint64_t over_monotonic_ms; /* its clock minus our monotonic one, modulo 2^64 */
    uint64_t changes;           /* of @says */
    struct report says;
};

/* What this node knows of another member, by its own connections or through the voters. */
struct peer_view {
    bool connected, heard;
    unsigned format;
    const struct report *says; /* NULL: no recent report */
    int64_t clock_ms;
    bool clock_stepped; /* This node's clock has stepped since the report. */
};

/* replica_relay.c */
struct relay {
    uint64_t version; /* counts the changes of all rows */
    struct relay_peer {
        struct report_row row;
        uint64_t changes;       /* of the peer's report */
        uint64_t version;       /* at the last change of this row */
        uint64_t sent_version;  /* This peer has got all rows up to this version. */
    } peers[NODES_MAX];         /* in the order of replica->peers */
    struct relay_table *tables; /* a list of the tables that voters have sent */
};

/* The server of replica_admit_leader(). */
struct replica_guest {
    uint64_t id; /* 0: none */
    struct replica_node node;
    uint64_t end_ms;
};

/* replica_hello.c and replica_refusals.c. The times are the loop's. */
struct replica_admission {
    struct rivals rivals;
    struct peer_note {
        uint64_t id;
        bool ended;                 /* as in struct rivals_incumbent */
        uint32_t causes;            /* of the present series of refusals, as a set of faults */
        uint64_t first_ms, last_ms; /* of that series */
        uint64_t duplicate_until_ms;
    } notes[NODES_MAX];
    uint64_t started_ms;
    uint64_t contested_ms; /* when a peer last took this node for a rival, or @started_ms */
    uint64_t adopted_ms;   /* when this node took over the cluster's generation */
    bool admitted;         /* A peer has accepted this start. */
    bool superseded;       /* as in struct replica_status */
    bool left_out;         /* see replica_set_left_out() */
};

/* replica_compact.c */
struct replica_compact {
    uint64_t wanted; /* the revision of the record s/compact; 0: no such record */
    uint64_t done;   /* the newest revision that this node has handled */
    unsigned waiting, pads;
    raft_index pad_applied; /* the last added entry comes after this index */
    uint64_t pad_due_ms;
    struct scrub scrub; /* the files to be overwritten */
    uv_work_t
        copies_work; /* Removes the logs that recoveries have kept, and sets the next field. */
    enum qh_err copies_err;
    bool copies_gone;
    uint64_t copies_due_ms;
};

/* replica_differ.c */
struct replica_difference {
    bool marked;          /* The store has differed from the last digest of a leader. */
    raft_index due_index; /* No digest from this index on was compared yet; 0: one was. */
    uint64_t new_ms;      /* The mark is new until this time, while the membership stays. */
    raft_index membership;
    uint64_t most_ms; /* Most data voters are marked, which counts from this time; 0: no. */
};

/* replica_doubt.c: the doubtful members that this node has met as leader. */
struct replica_returns {
    struct noted_return {
        struct replica_return what;
        uint64_t ms;
        bool recorded;
    } all[NODES_MAX]; /* a ring */
    unsigned next;
};

/* replica_space.c */
struct replica_space {
    struct space_limits limits;
    uint64_t probe_number; /* of the last probe that was judged */
    bool snapshot_seen;    /* A snapshot was being written since then. */
    uint64_t room_ms;      /* the earliest next attempt to make room for a snapshot */
    uint64_t snapshot_ms;  /* likewise, for a snapshot */
    bool wants_room;       /* A snapshot or a segment has not fitted. */
    bool waiting_told;
};

/* replica_fault.c */
struct replica_fault {
    uint64_t probe_number; /* of the last probe that was judged */
    uint64_t attempt_ms;   /* when the node last tried to return */
    uint64_t pause_ms;     /* from then until the next attempt */
    enum disk_fault told;  /* as last logged */
};

struct replica {
    uv_loop_t *loop;
    char *dir;
    struct replica_node self;
    struct replica_node nodes[REPLICA_ADDRESSES_MAX];
    unsigned node_count;
    struct replica_timing timing;
    unsigned format;     /* the newest format version that this node supports */
    unsigned mac_format; /* see struct replica_config */
    struct replica_callbacks callbacks;
    struct identity identity;
    struct pins pins;
    struct secret *signer; /* of net/proof.h; NULL while the node has no master key */
    int lock_fd;
    char *counters_path; /* NULL: none */
    bool isolated;       /* as in struct replica_config */
    bool shown;          /* The start count is on the disk, so the peers may learn of this start. */
    struct counters_file counters;
    struct applied_index applied_index;
    struct applied_index_note noted; /* the note from before this start; index 0: none */

    struct raft raft;
    struct guard guard;
    struct log_spool spool;
    struct link link;
    struct fsm fsm;
    struct progress progress;
    struct lead_driver lead;
    struct propose *propose;
    struct transport *transport;

    uv_timer_t tick;       /* every REPLICA_TICK_MS */
    uv_timer_t lead_timer; /* at lead.due_ms */
    uv_idle_t deliver;     /* active while results wait */
    struct probe probe;
    uint64_t probed_written_size; /* of the guard, at the last probe that it has caused */
    struct disk_watch disk_watch;
    unsigned other_wait_ms; /* from replica_note_disk_wait() */
    struct replica_space space;
    struct replica_fault fault;
    bool contradiction_told;
    struct store_digest store_digest;
    struct replica_difference difference;
    struct replica_returns returns;
    bool newer_generation;  /* a refused peer has claimed a newer generation */
    raft_term refused_term; /* as last logged */
    raft_id told_leader;    /* as last logged, in @told_term */
    raft_term told_term;
    uint64_t refused_due_ms;
    bool paused;
    uint64_t conflicts_seen; /* of the guard's conflicts_dropped, as last seen */

    raft_index peers_index; /* of the configuration that the transport knows */
    unsigned peers_count;
    uint64_t peers[NODES_MAX];
    struct replica_guest guest;
    struct replica_admission admission;
    struct reconfigure change;
    uint64_t reporters[NODES_MAX]; /* the sender of each report; 0: free */
    struct peer_report reports[NODES_MAX];
    struct report own_report; /* for the driver, which may ask at any time */
    struct relay relay;
    uint64_t report_due_ms;
    uint64_t to_confirm;                /* the highest revision that a data node has confirmed */
    uint64_t confirmed;                 /* in the last report; at most @to_confirm */
    uint64_t told_offset_ms;            /* replica_reports_offset_ms() at the last report */
    bool told_patient;                  /* in the last report */
    struct replica_condition condition; /* of this node; each module sets its own fields */
    bool ended;                         /* replica_tell_ended() was called */
    struct replica_compact compact;
    struct lag lag;
    bool stall_told; /* the log says that catching up has stalled */

    bool stopping;
    uint64_t stop_deadline_ms;
    void (*stopped)(void *data);
    void *stopped_data;
};

/* replica.c */
/* Connect to the peers, after the count of this start was stored.
 * Errors: those of transport_listen(). */
QH_RESULT replica_show_start(struct replica *replica);
bool replica_is_withdrawn(const struct replica *replica); /* as in struct replica_status */

/* replica_fault.c */
/* Put the spool over the link. It begins closed if the condition has a fault. */
void replica_fault_init(struct replica *replica);
void replica_fault_tick(struct replica *replica, uint64_t now_ms);
/* The size for the next probe_tick(). */
uint64_t replica_fault_trial_size(const struct replica *replica);
/* Store the identity, which has changed. If that fails, libraft receives and writes nothing until
 * it is stored. */
void replica_fault_store_identity(struct replica *replica);
void replica_fault_applied_index(void *data, enum qh_err err); /* for applied_index_init() */

/* replica_log.c */
QH_RESULT replica_log_init(struct replica *replica);
void replica_log_changed(void *data); /* struct guard_callbacks */
void replica_log_written(void *data);
void replica_log_voted(void *data, raft_term term, raft_id vote);
void replica_log_applied(void *data, raft_index index, raft_term term);
bool replica_log_is_keyless(void *data, raft_id id);
void replica_log_fatal(void *data, const char *why);
void replica_log_restart(void *data, const char *why);
void replica_log_tick(struct replica *replica, uint64_t now_ms);
struct fsm_callbacks replica_log_fsm_callbacks(struct replica *replica);

/* replica_net.c */
struct transport_callbacks replica_net_callbacks(struct replica *replica);
void replica_net_sync_peers(struct replica *replica);
bool replica_net_is_newcomer(const struct replica *replica);
bool replica_net_remember_peer(struct replica *replica, uint64_t id, const char *name);
const struct replica_node *replica_net_find_node(const struct replica *replica, const char *name);
enum node_kind replica_net_kind(const struct replica *replica, const struct raft_server *server);
enum qh_err replica_net_forward(void *data, uint64_t leader, struct bytes transaction);
void replica_net_reject(void *data, uint64_t peer, const uint8_t id[ONCE_ID_SIZE]);
bool replica_net_may_propose(void *data, uint64_t peer);

/* replica_hello.c */
void replica_hello_fill(void *data, struct transport_hello *ret_hello);
enum qh_err replica_hello_check(void *data, const struct transport_hello *hello);
bool replica_hello_is_admitted(void *data, const struct transport_hello *hello);
/* Returns true if @hello has the id, name and key of a member that is no witness. */
bool replica_hello_is_data_member(const struct replica *replica,
                                  const struct transport_hello *hello);

/* replica_refusals.c */
void replica_refusals_load(struct replica *replica); /* Ends the process in a marked copy. */
void replica_refusals_start(struct replica *replica);
void replica_refusals_connected(struct replica *replica, uint64_t peer);
void replica_refusals_ended(void *data, const struct transport_end *end);
bool replica_refusals_saw_end(const struct replica *replica, uint64_t peer);
bool replica_refusals_on_trial(const struct replica *replica);
uint32_t replica_refusals_faults(const struct replica *replica, uint64_t peer);

/* replica_doubt.c */
void replica_doubt_init(struct replica *replica);
struct replica_past replica_doubt_past(const struct replica *replica, uint64_t peer);
void replica_doubt_greet(struct replica *replica, uint64_t peer);
enum qh_err replica_doubt_receive(struct replica *replica, uint64_t peer, struct bytes body);
/* Like guard_suspect(), and close the connections of the peer's other starts. */
void replica_doubt_suspect(struct replica *replica, uint64_t peer, enum disk_doubt cause);

/* replica_pins.c */
void replica_pins_load(struct replica *replica);
void replica_pins_prove(struct replica *replica, const struct secret *key);
/* Errors: QH_EPERM (the peer has another key than its id), QH_EPEER (the id is unknown). */
enum qh_err replica_pins_check(const struct replica *replica, const struct transport_hello *hello);
/* Returns true if the frames that @peer now sends on @channel count no more than a witness's. */
bool replica_pins_is_keyless(const struct replica *replica, enum transport_channel channel,
                             uint64_t peer);

/* replica_disk.c */
void replica_disk_tick(struct replica *replica, uint64_t now_ms);

/* replica_space.c */
void replica_space_tick(struct replica *replica, uint64_t now_ms);
bool replica_space_may_snapshot(void *data);                              /* struct fsm_callbacks */
void replica_space_postponed(void *data, int status, const char *detail); /* struct log_spool_ops */

/* replica_lead.c */
void replica_lead_init(struct replica *replica);
void replica_lead_tick(struct replica *replica, uint64_t now_ms);
void replica_lead_step(struct replica *replica, uint64_t now_ms); /* without measuring */
void replica_lead_peer_gone(struct replica *replica, uint64_t peer);
void replica_lead_peer_back(struct replica *replica);
bool replica_lead_works(const struct replica *replica); /* as in struct replica_status */

/* replica_digest.c */
void replica_digest_count(struct replica *replica); /* the store was replaced */
enum qh_err replica_digest_propose(void *data, struct buffer *ret_transaction);
bool replica_digest_holds(void *data, raft_index index, struct bytes snapshot);
void replica_digest_tick(struct replica *replica, uint64_t now_ms);

/* replica_differ.c */
void replica_differ_load(struct replica *replica);
void replica_differ_applied(struct replica *replica);
/* After an unlock or a snapshot, a node asks in its reports for a digest to compare. */
bool replica_differ_wants_digest(const struct replica *replica);
void replica_differ_asked(struct replica *replica, uint64_t peer);
bool replica_differ_is_newly_marked(const struct replica *replica);
bool replica_differ_is_outlier(const struct replica *replica, raft_id id);
void replica_differ_tick(struct replica *replica, uint64_t now_ms);

/* replica_reports.c */
enum qh_err replica_reports_receive(struct replica *replica, uint64_t peer, struct bytes body);
void replica_reports_tick(struct replica *replica, uint64_t now_ms);
/* How long the reports of @peer may be missing before it counts as silent. */
unsigned replica_reports_silence_ms(const struct replica *replica, uint64_t peer);
/* The last report of a peer, or NULL if there is none or only an old one. */
const struct peer_report *replica_reports_find(const struct replica *replica, uint64_t peer);
/* The view by this node's own connections. */
struct peer_view replica_reports_view(const struct replica *replica, uint64_t peer);
/* This node's time of day minus its monotonic clock. Only a step of the clock changes it. */
uint64_t replica_reports_offset_ms(void);
/* Set the clock of @view from a reading: the peer's time of day minus this node's monotonic clock,
 * and replica_reports_offset_ms() when the reading came. */
void replica_reports_view_clock(struct peer_view *view, uint64_t over_monotonic_ms,
                                uint64_t own_offset_ms);
void replica_reports_describe_self(const struct replica *replica, struct report *ret_report);

/* replica_relay.c */
/* As voter, send the changed rows. With @always, each standby gets a frame. */
void replica_relay_send(struct replica *replica, bool always);
void replica_relay_connected(struct replica *replica, uint64_t peer);
enum qh_err replica_relay_receive(struct replica *replica, uint64_t peer, struct bytes body);
void replica_relay_tick(struct replica *replica, uint64_t now_ms);
struct peer_view replica_relay_view(const struct replica *replica, uint64_t id);

/* replica_catchup.c */
void replica_catchup_tick(struct replica *replica, uint64_t now_ms);
bool replica_catchup_reads_parts(void *data, raft_id server); /* struct guard_callbacks */
bool replica_catchup_send_part(void *data, raft_id server, struct bytes frame);
enum qh_err replica_catchup_assembled(void *data, raft_id server, struct bytes body);

/* replica_compact.c */
void replica_compact_load(struct replica *replica);
void replica_compact_tick(struct replica *replica, uint64_t now_ms);

/* replica_members.c */
/* The view of any member. This node itself is heard, and has no report. */
struct peer_view replica_members_view(const struct replica *replica, uint64_t id);

#endif
