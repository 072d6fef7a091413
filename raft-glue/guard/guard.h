/* The guard makes libraft 0.15.0 safe from outside. It is a struct raft_io between libraft and its
 * disk and network. raft_init() gets guard->io, so everything that libraft writes, sends or
 * receives passes here. doc/raft-guard.md lists the fault that each rule prevents.
 *
 * Thread: the loop's. */
#ifndef QH_GLUE_GUARD_GUARD_H
#define QH_GLUE_GUARD_GUARD_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/secret.h"
#include "base/histogram.h"
#include "raft-glue/guard/doubt_types.h"
#include "raft-glue/guard/flow_types.h"

/* Each rule has a bit, so that the simulator can show what happens without it. Production always
 * uses GUARD_RULES_ALL. The numbers R1 and so on are those of doc/raft-guard.md. */
enum guard_rule {
    GUARD_R1_ACK_ONLY_VERIFIED = 1 << 0,
    GUARD_R2_OWN_TERM_FIRST = 1 << 1,
    GUARD_R3_NO_VOTE_UNPERSISTED = 1 << 2,
    GUARD_R4_DISK_ERROR_STOPS = 1 << 3,
    GUARD_R5_NO_GARBAGE_REPLY = 1 << 4,
    GUARD_R6_ONE_VOTE_A_TERM = 1 << 5,
    GUARD_R10_CONFIG_ROLLBACK_RESTARTS = 1 << 6,
    GUARD_R13_COMPACTED_PREFIX = 1 << 7,
    GUARD_R14_PREVOTE_TRUE_TERM = 1 << 8,
    GUARD_R15_QUORUM_AT_ACK = 1 << 9,
    GUARD_R16_TRUNCATE_SNAPSHOT = 1 << 10,
    GUARD_R17_LONE_VOTER_NEW_TERM = 1 << 11,
    GUARD_R18_VOTE_AS_ASKED = 1 << 12,
    GUARD_R19_CHANGE_STORED_FIRST = 1 << 13,
    GUARD_R20_COMMITTED_STAYS = 1 << 14,
    GUARD_R21_ENTRY_MACS = 1 << 15,
    GUARD_R22_EACH_ROUND_ASKS = 1 << 16,
    GUARD_R23_FLOW_CONTROL = 1 << 17,
    GUARD_R24_SNAPSHOT_PARTS = 1 << 18, /* needs R23, like the next two */
    GUARD_R25_STANDBY_HELD_BACK = 1 << 19,
    GUARD_R26_SILENT_STANDBY_PARKED = 1 << 20,
    GUARD_R27_SNAPSHOT_TERMS_RISE = 1 << 21,
    GUARD_R28_DOUBTFUL_NODES = 1 << 22, /* needs R1, R2 and R5 */
};
#define GUARD_RULES_ALL 0x7fffffu

struct guard;

struct guard_callbacks {
    void *data;
    /* The process must end now, because of a disk error or a state that libraft cannot leave
     * safely. @why says what happened and what an operator must do. This must not return:
     * production calls _exit(), the simulator leaves the library with longjmp(). */
    void (*fatal)(void *data, const char *why);
    /* Like fatal(), for a state that a restart alone corrects. If it is NULL, fatal() is called. */
    void (*restart)(void *data, const char *why);
    /* The result of raft_state(), the term, the known leader or the readiness has changed. This is
     * called after libraft has returned, never from inside it. May be NULL. */
    void (*changed)(void *data);
    /* A log write of this node has reached the disk. Called like changed(). May be NULL. */
    void (*written)(void *data);
    /* The term or the vote on the disk has changed. libraft continues when this returns, so nobody
     * has learnt of the change yet. May be NULL. */
    void (*voted)(void *data, raft_term term, raft_id vote);
    /* The log is now applied up to @index. Called like changed(). May be NULL. */
    void (*applied)(void *data, raft_index index, raft_term term);
    /* Returns true if @server must not be trusted: it is a witness, or a peer that has not proved
     * that it has the key. For this node only its kind counts. NULL: there is no such server. */
    bool (*is_keyless)(void *data, raft_id server);
    /* Returns true if a node with the key made the digest in this snapshot of the log up to @index.
     * Required together with is_keyless(). */
    bool (*digested)(void *data, raft_index index, struct bytes snapshot);
    /* Returns false if @server needs a snapshot in one message. NULL: all servers do. */
    bool (*reads_parts)(void *data, raft_id server);
    /* Copy @frame and send it to guard_receive_part() of @server, in order with the messages of the
     * inner raft_io. Returns false if it was not sent. Required together with reads_parts(). */
    bool (*send_part)(void *data, raft_id server, struct bytes frame);
    /* All parts from @server, the known leader, have arrived. Treat @body like any received message
     * of net/codec.h. Required together with reads_parts(). */
    enum qh_err (*assembled)(void *data, raft_id server, struct bytes body);
};

/* The values that changed() reports; also for status displays. */
struct guard_role {
    int state; /* RAFT_LEADER, ... */
    raft_term term;
    raft_id leader; /* 0: unknown */
    bool ready;     /* it leads, and its barrier of this term is applied: it may serve */
};

struct guard_counters {
    uint64_t acks_capped;        /* R1 */
    uint64_t counts_postponed;   /* R2: times that a count of older entries did not commit them */
    uint64_t votes_held;         /* R3 */
    uint64_t replies_dropped;    /* R5 */
    uint64_t votes_refused;      /* R6 */
    uint64_t prefixes_accepted;  /* R13 */
    uint64_t prevotes_corrected; /* R14 */
    uint64_t votes_lent;         /* R18 */
    uint64_t changes_held;       /* R19 */
    uint64_t quorums_checked;    /* R15 */
    uint64_t conflicts_dropped;  /* R16 */
    uint64_t commits_told;       /* commit.c */
    uint64_t snapshots_refused;  /* R21 */
    uint64_t standstills;
};

/* The commit index that each follower last got, in told_term. */
#define GUARD_TOLD_MAX NODES_MAX
struct guard_told {
    raft_id server; /* 0: free */
    raft_index commit_index;
    raft_index wanted_index; /* to be sent right behind the entries; 0: none */
    raft_index early_index;  /* sent before the server had acknowledged the entries; 0: none */
    bool must_repeat;        /* the server may have got early_index before it had stored them */
};

/* A server that this node knows as a standby has acted as leader or candidate. */
struct guard_request {
    raft_id server;   /* 0: free */
    raft_time end_ms; /* of the link for the answers */
};

/* Sees each request and each result of a pre-vote before libraft, and returns false to drop it. It
 * must not call the guard. */
typedef bool (*guard_pre_vote_filter)(void *data, const struct raft_message *message);

struct guard {
    struct raft_io io; /* pass this one to raft_init() */
    struct raft_io *inner;
    struct raft *raft;
    unsigned rules; /* bits of enum guard_rule */
    struct guard_callbacks callbacks;
    struct guard_counters counters;
    /* The rest is private to the guard. The state of libraft: */
    struct guard_role role; /* as last reported by changed() */
    unsigned depth;         /* calls into or out of libraft that have not returned */
    bool receiving;         /* libraft is processing a message */
    bool written_pending;   /* written() must be called */
    bool restart_wanted;    /* R10: restart as soon as the truncation is on the disk */
    raft_term told_term;
    struct guard_told told[GUARD_TOLD_MAX];
    bool closing;
    bool withdrawn;           /* see guard_withdraw() */
    raft_index leader_commit; /* by the last message of a leader */
    raft_term leader_term;    /* the highest of such a message */
    uint64_t leader_messages; /* from any leader, including those that were dropped */
    raft_io_tick_cb tick_cb;  /* libraft's own callbacks */
    raft_io_recv_cb recv_cb;
    raft_io_close_cb close_cb;
    /* The state of the disk and of pending writes: */
    raft_term term;           /* persisted */
    raft_id vote;             /* persisted; in @term; 0: none */
    unsigned writes_inflight; /* log writes and snapshot installs */
    uint64_t bytes_inflight;  /* of log entries */
    uint64_t writes_finished; /* of the same kinds */
    uint64_t install_size;    /* bytes of the snapshot that is being installed */
    unsigned snapshots_inflight;
    bool truncate_pending;      /* no write that began after the last truncation has finished yet */
    uint64_t append_sequence;   /* of the last write that began */
    uint64_t truncate_sequence; /* append_sequence at the last truncation */
    /* R3: a request to take over (TimeoutNow) that waits for the disk. Type 0: none. */
    struct raft_message takeover;
    raft_time takeover_time;
    /* commit.c: the leader of notice_term has committed entries that were not yet stored here. */
    raft_index notice_index;
    raft_term notice_term;
    /* committed.c: */
    bool replaying;          /* libraft gets a heartbeat that the guard has made; also commit.c */
    raft_index applied_told; /* the last index that was reported by applied() */
    raft_id
        contradicted_by; /* R20: this server leads without entries that are committed; 0: none */
    /* mac.c: */
    const struct secret *key; /* makes and checks MACs; NULL on a witness or a locked node */
    bool outlier;             /* see guard_set_outlier() */
    raft_index differs_index; /* An outlier's log is the others' only after this index. */
    bool macs_required;       /* the cluster writes format version 2 or newer */
    raft_id refused_leader;   /* the server that sent forged data in refused_term; 0: none */
    raft_term refused_term;
    /* R1: up to here, this node's log is known to equal that of the leader of `term`. */
    raft_index match;
    raft_index pending_match; /* the new value of `match` if libraft accepts the current message */
    raft_term pending_term;
    /* R2: the terms in which this node, as leader, submitted a barrier and applied it. */
    raft_term barrier_term;
    raft_term ready_term;
    uint64_t barrier_count; /* only the last barrier counts */
    /* Catching up: */
    struct flow flows[NODES_MAX];
    struct flow_shared shared;
    struct flow_incoming incoming;
    raft_time heard_ms;        /* of the last answer of guard_hear_leader() */
    raft_index trusted_commit; /* the highest commit index that a trusted leader has sent */
    struct guard_request requests[NODES_MAX]; /* see guard_needs_link() */
    struct doubts doubts;                     /* R28 */
    /* Standstills; see notice_standstill() in guard.c. */
    bool notices_standstill;
    unsigned standstill_ms; /* see guard_allow_standstills() */
    raft_time ticked;       /* the last tick; 0: none yet */
    /* Timing. */
    uint64_t write_eighths; /* smoothed time of a log write, in eighths of a millisecond */
    struct histogram writes;
    uint64_t written_size; /* bytes of log entries */
    unsigned patience_ms;  /* see guard_set_patience() */
    guard_pre_vote_filter pre_vote_filter;
    void *pre_vote_data;
};

/* Prepare the guard. @inner must be initialised. The guard uses its data pointer from now on. @raft
 * is the instance that will get &guard->io. */
void guard_init(struct guard *guard, struct raft_io *inner, struct raft *raft, unsigned rules,
                struct guard_callbacks callbacks);

/* While this is false, FSM.snapshot must return RAFT_BUSY (R10, R16, R27). */
bool guard_snapshot_allowed(const struct guard *guard);

/* Returns true if this node leads and its barrier of the current term is applied. Only then may it
 * append proposals or serve reads as leader. Without R2 there are no barriers, and a leader is
 * ready at once, as with the unguarded library. */
bool guard_leader_ready(const struct guard *guard);

/* Bytes of log entries that are being written to the disk. Above a bound, the transport stops
 * reading. */
uint64_t guard_bytes_inflight(const struct guard *guard);

/* Apply the log up to @index, whose entry has the term @term, because this node had applied that
 * much before the restart. Call this after raft_start(), before anything is received. Returns false
 * if the log is shorter or not the one that the node had. The node must not take part then. */
bool guard_apply_committed(struct guard *guard, raft_index index, raft_term term);

/* Make and check MACs with @key from now on.
 * Owns: the caller keeps @key, which must stay valid. */
void guard_set_key(struct guard *guard, const struct secret *key);
/* Append nothing, and send no snapshot and no old entries while this is set, because this node's
 * records differ from the others'. */
void guard_set_outlier(struct guard *guard, bool outlier);
/* guard_macs_due() returns true if the next entry must have a MAC. guard_may_append() returns
 * true if this node could append that entry as leader: it is no outlier, and has the key if a MAC
 * is needed. */
bool guard_macs_due(const struct guard *guard);
bool guard_may_append(const struct guard *guard);
/* As leader: returns true if its disk has a membership change that no command covers yet
 * (mac.c). */
bool guard_has_uncovered_change(const struct guard *guard);
/* Add a MAC to the entry that is about to be appended, if it needs one. @size is the size of the
 * entry, which must have room for ENTRY_MAC_SIZE more bytes. Returns the new size. */
size_t guard_prove(struct guard *guard, void *entry, size_t size);

/* As leader: send the present commit index to @server (0: to all followers) right behind the
 * entries, in place of waiting for the next heartbeat (commit.c). */
void guard_tell_commit(struct guard *guard, raft_id server);

/* Process a frame of net/part.h from @peer (R24).
 * Errors: those of part_decode() and of the callback assembled(), QH_ENOMEM. */
QH_RESULT guard_receive_part(struct guard *guard, raft_id peer, struct bytes body);

/* Bytes of a large message from the known leader have just arrived, and its heartbeats wait behind
 * that message. Treat the bytes as a heartbeat, and answer it. */
void guard_hear_leader(struct guard *guard);

/* As leader: the time at which @server last confirmed new entries, or new bytes of an entry or a
 * snapshot; 0 if it has confirmed none in this term. */
raft_time guard_moved_ms(const struct guard *guard, raft_id server);
/* The same for any answer. Before the first one, this is the time of the first message to it. */
raft_time guard_answered_ms(const struct guard *guard, raft_id server);

/* Returns false if this node has nothing to send to @server, because both are standbys. A standby
 * may have missed the promotion of @server. It therefore needs the link while it follows @server,
 * and for GUARD_LINK_MS after a request from it. */
#define GUARD_LINK_MS 10000u
bool guard_needs_link(const struct guard *guard, raft_id server);

/* As leader: send @server a heartbeat only at every @ticks-th tick of libraft, for the rest of this
 * term. Entries still leave at once. */
void guard_pace_heartbeats(struct guard *guard, raft_id server, unsigned ticks);

/* Fast fail-over: the process of @server has ended or is silent. If this node follows @server, it
 * forgets this leader, so that it grants votes at once. Returns true if it did. This is always
 * safe, because Raft's safety does not depend on timing, and the rules for votes and pre-votes
 * still apply. */
bool guard_forget_leader(struct guard *guard, raft_id server);

/* From now on, detect when this process did not run for GUARD_STANDSTILL_HEARTBEATS or longer,
 * because it was frozen, got no processor, or was busy in one call. The others may have elected
 * another leader in this time. Therefore a leader is not ready until a new barrier has proved that
 * it still leads. A follower does not count this time as silence of its leader. */
#define GUARD_STANDSTILL_HEARTBEATS 4u
void guard_notice_standstills(struct guard *guard);
/* Ignore those below @ms too, because the others wait longer for their leader. */
void guard_allow_standstills(struct guard *guard, unsigned ms);

/* The smoothed average time of a log write on this disk, in ms. */
unsigned guard_write_ms(const struct guard *guard);

/* Tell the guard that an election may take up to @patience_ms. A candidate then waits that long for
 * its votes, even if libraft's time-out is shorter. */
void guard_set_patience(struct guard *guard, unsigned patience_ms);

void guard_filter_pre_votes(struct guard *guard, guard_pre_vote_filter filter, void *data);

/* Receive the request for a pre-vote in @message once more. Raft tolerates duplicates. */
void guard_repeat_pre_vote(struct guard *guard, struct raft_message message);

/* Start an election now and not only at the time-out, or restart the current one. This does nothing
 * unless this node is a voter without a leader and nothing is being written (R3). Returns true if
 * an election has begun; otherwise the caller tries again soon. */
bool guard_campaign(struct guard *guard);
bool guard_may_campaign(const struct guard *guard);

/* A number that identifies the oldest unfinished log write or snapshot install; 0: none. */
uint64_t guard_oldest_write(const struct guard *guard);

/* As leader, ask @heir to take over (0: nobody), and step down without waiting for an answer. */
void guard_step_down(struct guard *guard, raft_id heir);

/* Take no part in Raft until guard_return(). The node then knows no leader, drops all messages and
 * begins no write. A leader asks @heir to take over (0: nobody), and steps down. Returns false if
 * this is not possible now. */
bool guard_withdraw(struct guard *guard, raft_id heir);
void guard_return(struct guard *guard);

/* Returns true if this node is the only voter of the current configuration. */
bool guard_is_lone_voter(const struct raft *raft);

/* The index of the last entry, compacted or not; 0 if there is none. */
raft_index guard_log_last(const struct raft *raft);
/* The term of the entry at @index; 0 if it is unknown (compacted or not yet there). */
raft_term guard_log_term(const struct raft *raft, raft_index index);

/* The log entry at @index, or NULL if it was compacted or does not exist yet. */
const struct raft_entry *guard_log_entry(const struct raft *raft, raft_index index);

#endif
