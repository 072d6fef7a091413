/* The control thread's state, private to this folder and to life/, which owns the thread. Periodic
 * work keeps its state in a job (job.h).
 *
 * Everything belongs to the control thread except that other threads post to its inbox, and read
 * the atomic fields of its reserve. */
#ifndef QH_NODE_CONTROL_PRIVATE_H
#define QH_NODE_CONTROL_PRIVATE_H

#include <uv.h>

#include "base/secret.h"
#include "node/control/control.h"
#include "node/control/recovered_note.h"
#include "node/control/reserve_types.h"
#include "node/request/inbox.h"

#define CONTROL_TICK_MS 20u
#define CONTROL_POSTED_MAX 16384u /* requests waiting for the control thread */
#define CONTROL_WAITING_MAX 8192u /* requests waiting for a revision */

/*    UNINITIALIZED --> STARTED --> STOPPING */
enum control_state { CONTROL_UNINITIALIZED, CONTROL_STARTED, CONTROL_STOPPING };

struct job;            /* job.h */
struct control_wait;   /* wait.c */
struct control_socket; /* life/socket.c */

/* A client has seen the revision @seen, and this node had only @revision as leader of @term. */
struct control_suspicion {
    uint64_t seen, revision;
    uint64_t term;    /* 0: no suspicion */
    uint64_t barrier; /* which confirms that it was still the leader */
};

struct control {
    struct node *node;
    uv_loop_t *loop;
    enum control_state state;
    struct replica *replica;    /* NULL before init or join */
    uint64_t log_end;           /* the last index on the disk when the replica started */
    bool log_read;              /* all entries up to @log_end are applied again */
    uint64_t first_commit;      /* the first commit index that a leader has told since the start */
    bool caught_up;             /* the node has led, or has applied @first_commit */
    uint64_t progress_until_ms; /* when its last progress stops counting for probes */
    bool joining; /* The node catches up for the first time, so its records are old states. */
    bool alone;   /* the last state that was logged */
    uint64_t lost_revision; /* control_lost_revision() */
    struct control_suspicion suspected_loss;
    bool left_out;  /* left_out.h */
    bool recovered; /* the node has the note @recovery */
    struct recovered_note recovery;
    struct secret *cmk; /* NULL: locked, or a witness */
    struct keyring *keyring;
    uint8_t cluster[16];
    const void *booting; /* state of the init, join or unlock that is under way */
    bool unlocking;      /* a pool thread opens the objects for an unlock */
    bool founding;       /* init: the first records are not in the store yet */

    struct inbox inbox;
    uv_prepare_t turn;
    uv_timer_t tick;

    struct control_wait *waits;
    unsigned wait_count;
    uint64_t barrier_wanted, barrier_running, barrier_done; /* numbers */
    uint64_t barrier_urgent;   /* the number of the last one that is not paced */
    uint64_t barrier_since_ms; /* since when one is under way, and none was done; 0: none is */
    unsigned barriers_paced;   /* the part of the burst that is spent */

    struct reserve reserve;

    struct job *jobs;
    struct control_socket *socket;
    /* The function that stops the thread, for a job. The thread includes its jobs. */
    void (*stop)(struct control *control, void (*stopped)(void *data), void *data);
    void (*stopped)(void *data);
    void *stopped_data;
};

#endif
