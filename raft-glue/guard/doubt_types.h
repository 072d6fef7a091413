/* The guard's state for R28 (doubt.h): what it knows of each peer, and the doubt of this node. */
#ifndef QH_GLUE_GUARD_DOUBT_TYPES_H
#define QH_GLUE_GUARD_DOUBT_TYPES_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "raft-glue/net/doubt_frame.h"

#define DOUBT_PEERS_MAX (2u * NODES_MAX) /* A node that catches up also meets future members. */
#define DOUBT_REPEAT_MS 200u             /* for suspicions and questions */
#define DOUBT_NEWS_MS 1000u              /* at least, between two frames of news */
/* A peer counts as doubtful for this long after its last frame that says so. Its questions are in
 * order with its acknowledgements, so the time only matters if the news of the end is lost. */
#define DOUBT_VALID_MS 5000u

/* None of these functions may call the guard. */
struct doubt_ops {
    void *data;
    /* Returns true if @server is connected, and reads the frames. */
    bool (*reads)(void *data, raft_id server);
    /* Set the start count of @frame, and send it in order with the messages of the inner raft_io.
     * The frame may be lost. */
    void (*send)(void *data, raft_id server, struct doubt_frame *frame);
    /* Store that @server is suspected, so that guard_suspect() is called after a restart. */
    void (*suspected)(void *data, raft_id server);
    /* The suspicion has ended, and @server now has @start_count. */
    void (*readmitted)(void *data, raft_id server, uint64_t start_count);
    /* Store the doubt of this node, and a start count above @known_count. Returns true if both are
     * on the disk. The call may be repeated. */
    bool (*mark)(void *data, enum disk_doubt doubt, uint64_t known_count);
    void (*unmark)(void *data);
    /* Lose every message that @server has sent to this node and that has not arrived yet. */
    void (*fence)(void *data, raft_id server);
};

/* What a peer is known to have had on its disk. */
struct doubt_known {
    raft_term term;
    raft_id vote;           /* in @term; 0: unknown */
    raft_index acked_index; /* to this node as the leader of @term */
    raft_term acked_term;   /* of that entry */
    raft_index committed_index;
};

struct doubt_peer {
    raft_id id;
    /* How this node judges the peer (suspect.c). */
    struct doubt_known known;
    raft_time greeted_ms;   /* when the connection of the last greeting began */
    enum disk_doubt cause;  /* of the suspicion; DISK_DOUBT_NONE: there is none */
    uint64_t suspicion;     /* its token */
    raft_time suspected_ms; /* its beginning */
    raft_time doubt_end_ms; /* The peer counts as doubtful until then. */
    uint64_t fenced_round;  /* the token of the last question that has caused a fence */
    /* How the peer judges this node (doubt.c). */
    uint64_t accusal; /* the token of its last suspicion; 0: none */
    bool accepted;    /* That suspicion may end. */
    bool knows;       /* It has answered since this node became doubtful. */
    bool answered;    /* in the present round */
    struct doubt_state answer;
};

/* One attempt to prove that this node has all that it may have forgotten. */
struct doubt_round {
    uint64_t token; /* 0: no round */
    raft_time began_ms;
    raft_term term;
    uint64_t membership;
    raft_id leader;    /* It has answered when it was ready; 0: none has. */
    raft_index target; /* the end of its log at that time */
    unsigned absent_count;
    raft_id absent[DOUBT_FRAME_ABSENT_MAX];
};

struct doubts {
    struct doubt_ops ops; /* all NULL: the rule is not in use */
    enum disk_doubt own;
    struct doubt_round round;
    raft_id partner;  /* the other voter of a pair, which this node may support; 0: none */
    bool vote_hidden; /* see guard_hide_lone_vote() */
    uint32_t token_count;
    raft_time repeat_ms, news_ms; /* when these frames are due */
    raft_index news_index;        /* as last sent */
    unsigned peer_count;
    struct doubt_peer peers[DOUBT_PEERS_MAX];
};

#endif
