/* Fast fail-over, and the hand-over by a leader that should not lead. Pure logic: the caller passes
 * the time and the connected peers, and this tells the guard what to do.
 *
 *          the leader's process is gone, or silent
 *    FOLLOWING ------------------------------> ORPHANED
 *        ^                                       |  at its turn: campaign
 *        |   a leader is known, or this leads    v
 *        +------------------------------------ CAMPAIGNED
 *
 * The remaining voter of rank 0 starts an election at once, and the others follow at intervals of
 * half a grace period, because that voter may have been lost with the leader. If a vote brings no
 * leader, each candidate gets the time of a whole election, by the measured round trips and disk
 * writes. libraft's time-outs remain as a fallback.
 *
 * The turns of the candidates can overlap, and their votes could then split. A node
 * that is asked for its pre-vote by a better candidate therefore yields: it ignores the results of
 * its own pre-vote, and asks again later. The better candidate has the longer log, or else the
 * lower rank. A node that is asked by a candidate with a shorter log does not wait for that one.
 *
 * A frozen process keeps its connections, so only its silence shows that it does not run. A healthy
 * leader sends something in each heartbeat interval. The silence that is allowed beyond this
 * follows from earlier silences (failure_detector.h). An election begins with a pre-vote, and nodes
 * that still hear the leader refuse it. Therefore a majority must find the leader silent, and a
 * single node that hears nothing changes nothing. A far node allows a longer silence than a near
 * one. When it gives up the leader, it answers again the requests that it has refused meanwhile.
 *
 * A leader also watches itself. If its process did not run for longer than the others wait, it
 * hands over leadership as soon as it is certain that it still leads (guard_leader_ready()). If it
 * hears no majority, it steps down and names a successor, because it may still be able to send. */
#ifndef QH_GLUE_LOG_FAILOVER_H
#define QH_GLUE_LOG_FAILOVER_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "raft-glue/guard/guard.h"
#include "raft-glue/guard/members.h"
#include "raft-glue/log/failure_detector.h"

struct failover_ops {
    void *data;
    bool (*must_not_lead)(void *data, const struct raft_server *server);
    bool (*is_present)(void *data, raft_id server); /* it has a connection to this node */
    /* When anything last came from @server, by the clock of failover_tick(). The present time while
     * this node does not read from its peers. If it is NULL, silence is ignored. */
    uint64_t (*heard_ms)(void *data, raft_id server);
    /* Since when the messages to @server do not arrive; 0 if they do. May be NULL. */
    uint64_t (*unacked_since_ms)(void *data, raft_id server);
    /* The round trip time to @server, or with 0 to the most distant voter. May be NULL. */
    unsigned (*round_trip_ms)(void *data, raft_id server);
};

struct failover {
    struct guard *guard;
    struct raft *raft;
    struct failover_ops ops;
    unsigned near_election_ms;     /* the shortest time-out; 0: it is constant */
    unsigned round_trip_ms;        /* at the last tick, at most DISTANCE_MAX_MS */
    unsigned leader_round_trip_ms; /* the same, to the leader */
    unsigned near_silence_ms;      /* the shortest silence after which a leader is given up */
    unsigned grace_ms;             /* the shortest time between two candidates */
    unsigned space_ms;             /* the time that was used in the last election */
    raft_id gone;                  /* the lost leader; 0: FOLLOWING */
    raft_id lost;                  /* the same, but it stays until the next loss */
    uint64_t campaign_ms;          /* when to try the next election */
    uint64_t give_up_ms;           /* when to leave the election to libraft's time-out */
    raft_term term;                /* at the last tick, while an election is planned */
    unsigned vote_ms;              /* the time that the last vote was given */
    unsigned slow_vote_ms;         /* more for this node's own candidacy, for slow disks */
    unsigned next_vote_ms;         /* the same for its next one, unless a leader comes first */
    raft_term ticked_term;         /* at the last tick */
    bool awaits_turn;              /* it has not yet asked, voted or yielded */
    unsigned yields;               /* in this term */
    uint64_t yield_ms;             /* until then, this node cannot win a pre-vote */
    uint64_t hold_ms;              /* until then, this node does not stand for election */
    /* The last request for a pre-vote of each candidate that came while this node had a leader. */
    struct failover_request {
        struct raft_message message; /* server_id 0: free */
        uint64_t ms;
    } refused[VOTERS_MAX];
    struct failure_detector silence; /* of the leader that this node follows */
    struct failure_detector contact; /* of a leader with its majority; the "peer" is the term */
    uint64_t ticked_ms;              /* the last tick; 0: none yet */
    struct failure_detector_record standstill; /* how long this process did not run */
    uint64_t ready_standstills; /* the guard's count before this leader became unready */
    raft_term led_term;         /* the last term in which this node led */
    uint64_t elected_ms;        /* when it began to lead that term */
    raft_term paused_term;      /* the term in which this leader stood still for too long */
    /* libraft 0.15 uses it after its callback. Therefore it is never freed, and never reused while
     * a transfer is pending. */
    struct raft_transfer transfer;
    bool transferring;
    raft_id heir; /* the server that was last asked to take over, in heir_term */
    raft_term heir_term;
    uint64_t campaigns;  /* elections that began before the time-out */
    uint64_t suspicions; /* leaders that were given up because of their silence */
    uint64_t handovers;  /* by a witness, or after a standstill */
};

#define FAILOVER_ELECTION_ROUND_TRIPS 2u /* the pre-vote and the vote */
#define FAILOVER_PATIENCE 4u       /* a candidate waits for votes for this many election times */
#define FAILOVER_VOTE_ELECTIONS 2u /* a vote may take this many election times */
#define FAILOVER_VOTE_GRACES 6u    /* and at least this many grace periods */
#define FAILOVER_SLOW_VOTE_MS_MAX 15000u
#define FAILOVER_YIELDS_MAX                                                                       \
    3u                          /* in one term, because the better candidate may be unable to win \
                                 */
#define FAILOVER_GRACES_MAX 50u /* after this many grace periods, libraft's time-out takes over */
#define FAILOVER_SILENT_HEARTBEATS 5u /* a leader may always be silent for this many intervals */
#define FAILOVER_DEAF_HEARTBEATS 2u   /* or for this many, if it has long received nothing */
#define FAILOVER_DEAF_SHARE 4u        /* and for this part of the usual silence */
/* At least so many heartbeats fit into the silence that a server allows. */
#define FAILOVER_VOTER_HEARTBEATS 6u
#define FAILOVER_STANDBY_HEARTBEATS 4u
/* Below FAILOVER_SILENT_HEARTBEATS, because the server may measure a shorter round trip. */
#define FAILOVER_HEARTBEAT_TICKS_MAX 3u
#define FAILOVER_STANDSTILLS_MAX 4u /* in a row, without getting ready between them */

void failover_init(struct failover *failover, struct guard *guard, struct raft *raft,
                   unsigned grace_ms, struct failover_ops ops);

/* Let the allowed silence and libraft's election time-out follow the distance (base/distance.h).
 * The minimums are @silence_ms and the present time-out. */
void failover_follow_distance(struct failover *failover, unsigned silence_ms);

/* Do not stand for election before @end_ms, unless a leader asks for it. The node still votes. */
void failover_hold_back(struct failover *failover, uint64_t end_ms);

/* The process of @peer has ended, because its side closed the connections to this node. */
void failover_peer_gone(struct failover *failover, raft_id peer, uint64_t now_ms);

/* A peer is connected again in both directions. A leader that stepped down for lack of a majority
 * then asks for votes at once, unless another node has begun a term. Its log is the longest, so the
 * others may be unable to win. */
void failover_peer_back(struct failover *failover);

/* Call this every FAILURE_DETECTOR_LOOK_MS, and at failover_due(). */
void failover_tick(struct failover *failover, uint64_t now_ms);

/* When failover_tick() must be called next; 0 if nothing is planned. */
uint64_t failover_due(const struct failover *failover);

/* The server that should lead in place of this node: that of members_heir(). If it does not take
 * over, the next one follows. A leader that was lost comes last. */
raft_id failover_heir(const struct failover *failover, members_filter must_not_lead, void *data);

/* Hand over leadership to @heir. Returns false if this is not possible now. */
bool failover_hand_over(struct failover *failover, raft_id heir);

#endif
