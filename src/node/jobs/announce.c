/* Announces this node to the other nodes. */
#include "node/jobs/announce.h"

#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "hsm/formats.h"
#include "node/control/left_out.h"
#include "raft-glue/replica_hello.h"

#define MOVED_AGAIN_MS 500u /* while the other nodes have an old address of this node */
#define ALONE_AGAIN_MS 5000u
/* The peers hear a node that has lost power for some seconds, but not for so many announcements. */
#define COPY_REFUSALS 20u
/* After an introduction, the next one waits for this many times its duration. Members whose client
 * ports are blocked therefore cannot occupy the thread that also generates RSA keys. */
#define INTRODUCE_PAUSE_FACTOR 4u
#define INTRODUCE_AGAIN_MS 1000u /* between two rounds over the members */
#define INTRODUCE_WARN_MS 60000u

struct announce {
    bool moved;         /* the new address of this node was logged */
    enum qh_err logged; /* the last result of an announcement, to log each error once */
    uint64_t again_ms;  /* the earliest time of the next announcement */
    unsigned refusals;  /* in a row, because the peers hear another start of this node */
    /* Introductions. */
    uint64_t estranged;                  /* see announce_estranged() */
    char name[NODE_NAME_LENGTH_MAX + 1]; /* of that member */
    unsigned position;                   /* in the membership, at which the round continues */
    uint64_t introduce_ms, warn_ms;      /* the earliest times of the next attempt and warning */
};

/* exit() would shut OpenSSL down under the threads that still serve, and then wait for libuv's
 * threads, which may hang on the disk. */
static void end_removed(const struct node *node)
{
    log_error(
        "this node was removed from the cluster and cannot come back: delete the directory %s, "
        "then join the node again with a token of `quadhsm cluster token`",
        node->config->data);
    _exit(REPLICA_EXIT_FATAL);
}

uint64_t announce_estranged(const struct control *control)
{
    const struct announce *announce = job_state(control, &announce_job);

    return announce->estranged;
}

static void introduced(const struct job *job, enum qh_err err)
{
    struct announce *announce = job->state;
    uint64_t now_ms = clock_monotonic_ms();

    announce->estranged = 0;
    announce->introduce_ms = now_ms + INTRODUCE_PAUSE_FACTOR * (now_ms - job->now_ms);
    if (err != QH_OK && now_ms >= announce->warn_ms) {
        announce->warn_ms = now_ms + INTRODUCE_WARN_MS;
        log_warning("a node does not connect to this leader, which cannot introduce itself: %s "
                    "node=%s; unlock that node if it is locked, and check that its client address "
                    "can be reached from here",
                    err_message(err), announce->name);
    }
}

static void answered(struct job *job, enum qh_err err, const char *detail)
{
    struct announce *announce = job->state;

    (void)detail;
    if (announce->estranged != 0) {
        introduced(job, err);
        return;
    }
    if (err == QH_EEXIST && err != announce->logged) {
        log_warning(
            "the others refuse this node's new address, because they still hear a node with "
            "its identity; if this machine is a copy, stop it and delete it");
    } else if (announce->moved && err != announce->logged && err != QH_OK) {
        log_warning("the others do not know this node's new address yet: %s; check that their "
                    "client addresses can be reached from here",
                    err_message(err));
    }
    announce->logged = err;
    announce->refusals = err == QH_EEXIST ? announce->refusals + 1 : 0;
    announce->again_ms = clock_monotonic_ms() + (announce->moved ? MOVED_AGAIN_MS : ALONE_AGAIN_MS);
    if (err == QH_EREFUSED) {
        end_removed(job->node);
    } else if (err == QH_EGENERATION) {
        left_out_note(job->control);
    } else if (announce->refusals >= COPY_REFUSALS) {
        replica_end_copy(control_replica(job->control));
    }
}

static void ask(struct job *job)
{
    Quadhsm__Request message = QUADHSM__REQUEST__INIT;
    Quadhsm__NodeAnnounce operation = QUADHSM__NODE_ANNOUNCE__INIT;
    uint8_t id[ONCE_ID_SIZE];

    randombytes_buf(id, sizeof id);
    message.request_id = (ProtobufCBinaryData){sizeof id, id};
    message.id = 1;
    message.op_case = QUADHSM__REQUEST__OP_NODE_ANNOUNCE;
    message.node_announce = &operation;
    job_ask(job, &message);
}

static bool has_moved(const struct node_config *config, const struct directory_node *self)
{
    return strcmp(self->peer_host, config->peer_advertise.host) != 0 ||
           self->peer_port != config->peer_advertise.port ||
           strcmp(self->client_host, config->client_advertise.host) != 0 ||
           self->client_port != config->client_advertise.port;
}

static void note_moved(struct announce *announce, const struct node_config *config,
                       const struct directory_node *self)
{
    bool moved = self != NULL && has_moved(config, self);

    if (moved && !announce->moved) {
        log_info("this node has a new address, and tells the others: old=%s:%u new=%s:%u",
                 self->peer_host, self->peer_port, config->peer_advertise.host,
                 config->peer_advertise.port);
    } else if (!moved && announce->moved) {
        log_info("the cluster knows this node's new address");
    }
    announce->moved = moved;
}

/* Older builds know no introduction, and a witness has no client port. */
static void introduce_next(struct job *job, const struct replica_status *status)
{
    struct announce *announce = job->state;
    const struct directory *directory;

    view_enter();
    directory = view_directory(job->node->view);
    while (announce->estranged == 0 && announce->position < status->peer_count) {
        const struct replica_peer_status *peer = &status->peers[announce->position++];
        const struct directory_node *node = directory_node(directory, peer->id);

        if (peer->estranged && node != NULL && node_kind_serves(node->kind) &&
            formats_allow(directory, FEATURE_REPLICAS)) {
            announce->estranged = peer->id;
            memcpy(announce->name, peer->name, sizeof announce->name);
        }
    }
    view_leave();
    if (announce->estranged != 0) {
        ask(job);
    } else {
        announce->position = 0;
        announce->introduce_ms = job->now_ms + INTRODUCE_AGAIN_MS;
    }
}

/* A node asks whether it still belongs to the cluster if it has no leader, or if a peer claims a
 * newer generation. The claim is not enough, because a witness could make it. A removed node keeps
 * running until it has left the membership, because that change may need its vote. */
static void run(struct job *job)
{
    const struct replica *replica = control_replica(job->control);
    struct announce *announce = job->state;
    const struct directory *directory;
    struct replica_status status;
    bool removed;

    announce->estranged = 0; /* in case the last request was not sent */
    if (control_is_locked(job->control)) {
        return;
    }
    replica_status(replica, &status);
    view_enter();
    directory = view_directory(job->node->view);
    note_moved(announce, job->node->config, directory_node(directory, status.id));
    removed = directory_is_removed(directory, status.id);
    view_leave();
    if (removed && !replica_has_member(replica, status.id)) {
        end_removed(job->node);
    }
    if (status.on_trial && !status.newer_generation) {
        return; /* A copy would draw away those peers that do not hear its original. */
    }
    /* A node that cannot write receives no entries. Only this question tells it of its removal or
     * its rollback. */
    if ((announce->moved || control_is_alone(job->node) || status.newer_generation ||
         status.disk.fault != DISK_FAULT_NONE) &&
        job->now_ms >= announce->again_ms) {
        ask(job);
    } else if (status.ready && !removed && job->now_ms >= announce->introduce_ms) {
        introduce_next(job, &status);
    }
}

const struct job_type announce_job = {
    .every_ms = 250, .state_size = sizeof(struct announce), .run = run, .answered = answered};
