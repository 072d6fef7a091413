/* The control thread's state, private to this folder.
 *
 * Everything belongs to the control thread except that other threads post to its inbox. */
#ifndef QH_NODE_CONTROL_PRIVATE_H
#define QH_NODE_CONTROL_PRIVATE_H

#include <uv.h>

#include "base/secret.h"
#include "crypto/recovery/shamir.h"
#include "node/control/control.h"
#include "node/disk/quorum_contact.h"
#include "node/control/sweep.h"
#include "node/request/inbox.h"

#define CONTROL_TICK_MS 20u
#define CONTROL_POSTED_MAX 16384u /* requests waiting for the control thread */
#define CONTROL_WAITING_MAX 8192u /* requests waiting for a revision */

/*    UNINITIALIZED --> STARTED --> STOPPING */
enum control_state { CONTROL_UNINITIALIZED, CONTROL_STARTED, CONTROL_STOPPING };

struct change;         /* change.c */
struct control_wait;   /* wait.c */
struct control_socket; /* life/socket.c */

struct control {
    struct node *node;
    uv_loop_t *loop;
    enum control_state state;
    struct replica *replica; /* NULL before init or join */
    uint64_t log_end;        /* the last index on the disk when the replica started */
    bool log_read;           /* all entries up to @log_end are applied again */
    bool alone;              /* the last state that was logged */
    uint64_t lost_revision;  /* control_lost_revision() */
    bool left_out;           /* left_out.h */
    struct secret *cmk;      /* NULL: locked, or a witness */
    struct keyring *keyring;
    uint8_t cluster[16];
    const void *booting; /* state of the init, join or unlock that is under way */
    bool founding;       /* init: the first records are not in the store yet */

    struct inbox inbox;
    uv_prepare_t turn;
    uv_timer_t tick;

    struct control_wait *waits;
    unsigned wait_count;
    uint64_t barrier_wanted, barrier_running, barrier_done; /* numbers */

    struct quorum_contact contact;
    uint64_t heard_barrier; /* number of the barrier that confirms it */

    struct change *parked;        /* change.c: the same request is already in progress */
    struct change *after_barrier; /* change.c: this node refuses them, but may be behind */

    uint64_t nodes_revision; /* of the directory that the replica and the disk have */
    bool adding;             /* a membership change of this node is in progress */

    struct {
        bool proposed;    /* a transaction is in progress */
        uint64_t next_ms; /* the next check of the records */
        unsigned noted;   /* the version that the replica was told it may write */
    } formats;            /* jobs/formats.c */

    struct {
        uint64_t next_ms;
        bool differs[NODES_MAX]; /* as logged, by the peer's index in the membership */
        bool wrong;              /* this node's own clock */
    } clocks;                    /* jobs/clocks.c */

    struct events *events; /* life/events.c */

    struct {
        bool proposed;    /* a block is in progress */
        uint64_t next_ms; /* the next check for events */
        bool told;        /* it was logged why there can be no more blocks */
    } audit;              /* audit/blocks.c */

    struct {
        bool proposed; /* an anchor is in progress */
        uint64_t next_ms;
        uint64_t noted; /* the number of the last anchored use */
    } usage;            /* usage/anchor.c */

    struct {
        bool proposed; /* expired approvals are being removed */
        uint64_t next_ms;
    } approvals; /* approval/gate.c */

    struct {
        bool asking;   /* the other nodes are being asked for the key */
        bool proposed; /* the record of this node is being changed */
        bool awaits;   /* this node will ask for the key after a restart */
        uint64_t next_ms;
        enum qh_err told;        /* the reason for the missing key that was last logged */
        struct request *waiting; /* until this node's record is written, or until @until_ms */
        void (*then)(struct request *request);
        uint64_t until_ms;
    } member_key; /* member_key.c */

    struct {
        struct shamir_set set; /* the shares of the unlock secret that were given so far */
        uint64_t until_ms;     /* when they are forgotten */
    } shares;                  /* jobs/unlock_shares.c */

    struct sweep sweep;       /* of the objects of deleted partitions */
    struct request *watching; /* control_watch() */
    control_look look;
    struct control_socket *socket;
    void (*stopped)(void *data);
    void *stopped_data;
};

#endif
