/* Waits for a state of a scenario's nodes, by asking their control sockets. One process waits, in
 * place of a new command for each attempt. tests/lib/cluster.sh calls this program.
 *
 *   qh-await SECONDS PID answer SOCKET         the node answers
 *   qh-await SECONDS PID ready SOCKET          it is ready
 *   qh-await SECONDS PID caught-up SOCKET...   each node has what one of them has now
 *   qh-await SECONDS PID settled SOCKET...     the leader counts on the first node
 *   qh-await SECONDS PID missed NAME SOCKET... no node is connected to NAME
 *
 * The exit status is 1 if SECONDS pass first, or if the process PID ends. PID may be 0. The output
 * then says what is missing. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/thread.h"
#include "base/peer_fault.h"
#include "base/text.h"
#include "cli/core/control.h"
#include "client/core/message.h"
#include "wire/frame.h"

#define SOCKETS_MAX 128
#define SILENCE_MS 2000u /* A node whose disk hangs may not answer at all. */
#define PAUSE_MS_MIN 5u
#define PAUSE_MS_MAX 200u

struct wait {
    char **words; /* the arguments after the condition's name */
    int count;
    uint64_t term;   /* of the leader that has set @target */
    uint64_t target; /* a log index or a revision, from the first look */
    char missing[2 * CONTROL_DETAIL_ROOM];
};

/* The answers of all nodes at one moment. A node that does not answer has NULL. */
struct look {
    Quadhsm__Response *answers[SOCKETS_MAX];
    int count;
};

__attribute__((format(printf, 2, 3))) static bool lacks(struct wait *wait, const char *format, ...)
{
    TEXT_FORMAT(wait->missing, sizeof wait->missing, format);
    return false;
}

/* ---- questions ---- */

static enum qh_err ask(struct wait *wait, const char *path, Quadhsm__Request request,
                       Quadhsm__Response **ret_answer)
{
    struct control_link link;
    enum qh_err err = control_open(path, &link);

    link.silence_ms = SILENCE_MS;
    if (err == QH_OK) {
        err = control_ask(&link, &request, ret_answer);
    }
    if (err != QH_OK) {
        (void)lacks(wait, "%s: %s", path, link.detail);
    }
    control_close(&link);
    return err;
}

static enum qh_err ask_node(struct wait *wait, const char *path, Quadhsm__Response **ret_answer)
{
    Quadhsm__NodeStatus status = QUADHSM__NODE_STATUS__INIT;

    return ask(wait, path, MESSAGE_REQUEST(NODE_STATUS, node_status, &status), ret_answer);
}

static enum qh_err ask_cluster(struct wait *wait, const char *path, Quadhsm__Response **ret_answer)
{
    Quadhsm__ClusterStatus status = QUADHSM__CLUSTER_STATUS__INIT;

    return ask(wait, path, MESSAGE_REQUEST(CLUSTER_STATUS, cluster_status, &status), ret_answer);
}

static void look_add(struct look *look, struct wait *wait, int first_word)
{
    for (int i = first_word; i < wait->count; i++) {
        (void)ask_cluster(wait, wait->words[i], &look->answers[look->count++]);
    }
}

static void look_close(struct look *look)
{
    for (int i = 0; i < look->count; i++) {
        wire_message_free((ProtobufCMessage *)look->answers[i]);
    }
}

/* ---- what the answers say ---- */

/* Stands for a node that the state does not list. It is neither connected nor the node itself. */
static const Quadhsm__ClusterNode nobody = {.connected = false};

static const Quadhsm__ClusterNode *self_of(const Quadhsm__ClusterState *state)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->self) {
            return state->nodes[i];
        }
    }
    return &nobody;
}

static const Quadhsm__ClusterNode *member_of(const Quadhsm__ClusterState *state, uint64_t id)
{
    for (size_t i = 0; i < state->n_nodes; i++) {
        if (state->nodes[i]->raft_id == id) {
            return state->nodes[i];
        }
    }
    return &nobody;
}

/* Returns NULL unless the node at @index answers as a member of the same cluster as @subject. */
static const Quadhsm__ClusterState *fellow(const struct look *look, int index,
                                           const Quadhsm__ClusterState *subject)
{
    const Quadhsm__ClusterState *state =
        look->answers[index] != NULL ? look->answers[index]->cluster : NULL;

    if (state == NULL || !self_of(state)->self || state->generation != subject->generation ||
        state->cluster.len != subject->cluster.len) {
        return NULL;
    }
    return memcmp(state->cluster.data, subject->cluster.data, state->cluster.len) == 0 ? state
                                                                                       : NULL;
}

/* A node that was away may know an old membership, so the one with the most changes decides. */
static bool majority_answers(const struct look *look, const Quadhsm__ClusterState *subject)
{
    const Quadhsm__ClusterState *newest = subject;
    unsigned voters = 0, answering = 0;

    for (int i = 0; i < look->count; i++) {
        const Quadhsm__ClusterState *state = fellow(look, i, subject);

        newest = state != NULL && state->revision > newest->revision ? state : newest;
    }
    for (size_t k = 0; k < newest->n_nodes; k++) {
        bool answers = false;

        for (int i = 0; i < look->count && !answers; i++) {
            const Quadhsm__ClusterState *state = fellow(look, i, subject);

            answers = state != NULL && self_of(state)->raft_id == newest->nodes[k]->raft_id;
        }
        voters += newest->nodes[k]->voter != 0;
        answering += newest->nodes[k]->voter && answers;
    }
    return answering > voters / 2;
}

static const Quadhsm__ClusterState *leader_of(const struct look *look,
                                              const Quadhsm__ClusterState *subject)
{
    for (int i = 0; i < look->count; i++) {
        const Quadhsm__ClusterState *state = fellow(look, i, subject);

        if (state != NULL && self_of(state)->leader && state->term == subject->term &&
            self_of(state)->raft_id == subject->leader) {
            return state;
        }
    }
    return NULL;
}

/* A scenario may run a node twice. The leader's words are then about only one of them. */
static bool is_copy(const Quadhsm__ClusterState *node, const Quadhsm__ClusterState *original)
{
    return node != original && self_of(node)->raft_id == self_of(original)->raft_id;
}

static bool is_late(const Quadhsm__ClusterState *leader, const Quadhsm__ClusterNode *member)
{
    const Quadhsm__NodeCondition *own = self_of(leader)->condition;

    for (size_t i = 0; own != NULL && i < own->n_faults; i++) {
        if (strcmp(own->faults[i]->node, member->node) == 0 &&
            (own->faults[i]->faults & PEER_FAULT_BIT(PEER_FAULT_LATE)) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns what the leader holds against the node, or NULL. */
static const char *objection(const Quadhsm__ClusterState *leader, const Quadhsm__ClusterState *node)
{
    const Quadhsm__ClusterNode *member = member_of(leader, self_of(node)->raft_id);

    if (!member->connected) {
        return "is not connected";
    }
    if (member->condition != NULL && member->condition->disk_wait_ms != 0) {
        return "has a stalled disk";
    }
    return is_late(leader, member) ? "is late" : NULL;
}

static bool has_target(struct wait *wait, const Quadhsm__ClusterState *leader,
                       const Quadhsm__ClusterState *node)
{
    const Quadhsm__ClusterNode *member = member_of(leader, self_of(node)->raft_id);

    if (member->condition != NULL && member->condition->catching_up) {
        return lacks(wait, "the leader says that %s catches up", member->node);
    }
    if (member->match_index < wait->target || node->applied_index < wait->target) {
        return lacks(wait, "%s has stored %" PRIu64 " and applied %" PRIu64 " of %" PRIu64,
                     member->node, member->match_index, node->applied_index, wait->target);
    }
    return true;
}

/* ---- conditions ---- */

static bool answers(struct wait *wait)
{
    MESSAGE_SCOPED Quadhsm__Response *answer = NULL;

    return ask_node(wait, wait->words[0], &answer) == QH_OK;
}

static bool is_ready(struct wait *wait)
{
    MESSAGE_SCOPED Quadhsm__Response *answer = NULL;
    const ProtobufCEnumValue *state;

    if (ask_node(wait, wait->words[0], &answer) != QH_OK) {
        return false;
    }
    state = protobuf_c_enum_descriptor_get_value(&quadhsm__readiness__descriptor,
                                                 (int)answer->node->readiness);
    return answer->node->readiness == QUADHSM__READINESS__READINESS_READY ||
           lacks(wait, "%s has the state %s", answer->node->node,
                 state != NULL ? state->name : "of a newer build");
}

static bool have_caught_up(struct wait *wait)
{
    uint64_t least = UINT64_MAX, most = 0;

    for (int i = 0; i < wait->count; i++) {
        MESSAGE_SCOPED Quadhsm__Response *answer = NULL;

        if (ask_node(wait, wait->words[i], &answer) != QH_OK) {
            return false;
        }
        least = answer->node->revision < least ? answer->node->revision : least;
        most = answer->node->revision > most ? answer->node->revision : most;
    }
    wait->target = wait->target != 0 ? wait->target : most;
    return least >= wait->target ||
           lacks(wait, "a node has revision %" PRIu64 " of %" PRIu64, least, wait->target);
}

/* The leader has no objection to the first node. That node, and each other one to which the leader
 * has none, has applied the entries that the leader had at the first look. Nothing can settle
 * without a majority, or for a node that is no member, so that counts as settled. */
static bool has_settled(struct wait *wait)
{
    SCOPED(look_close) struct look look = {.count = 1};
    const Quadhsm__ClusterState *subject, *leader;
    enum qh_err err = ask_cluster(wait, wait->words[0], &look.answers[0]);

    if (err != QH_OK) {
        return err == QH_EUNINITIALIZED;
    }
    subject = look.answers[0]->cluster;
    look_add(&look, wait, 1);
    if (!self_of(subject)->self || !majority_answers(&look, subject)) {
        return true;
    }
    leader = leader_of(&look, subject);
    if (leader == NULL) {
        return lacks(wait, "%s follows no leader that runs", self_of(subject)->node);
    }
    if (objection(leader, subject) != NULL) {
        return lacks(wait, "the leader says that %s %s", self_of(subject)->node,
                     objection(leader, subject));
    }
    if (wait->term != leader->term) {
        wait->term = leader->term;
        wait->target = leader->last_index;
    }
    for (int i = 0; i < look.count; i++) {
        const Quadhsm__ClusterState *node = fellow(&look, i, subject);

        if (node != NULL && !is_copy(node, subject) && !is_copy(node, leader) &&
            objection(leader, node) == NULL && !has_target(wait, leader, node)) {
            return false;
        }
    }
    return true;
}

/* A copy of the node may run under its name, and nobody misses the node then. */
static bool is_missed(struct wait *wait)
{
    SCOPED(look_close) struct look look = {.count = 0};
    const char *name = wait->words[0];
    bool missed = true;

    look_add(&look, wait, 1);
    for (int i = 0; i < look.count; i++) {
        const Quadhsm__ClusterState *state =
            look.answers[i] != NULL ? look.answers[i]->cluster : NULL;

        for (size_t k = 0; state != NULL && k < state->n_nodes; k++) {
            if (strcmp(state->nodes[k]->node, name) != 0 || !state->nodes[k]->connected) {
                continue;
            }
            if (state->nodes[k]->self) {
                return true;
            }
            missed = lacks(wait, "%s is still connected to %s", wait->words[i + 1], name);
        }
    }
    return missed;
}

static const struct condition_row {
    const char *name;
    bool (*holds)(struct wait *wait);
} conditions[] = {
    {"answer", answers},      {"ready", is_ready},   {"caught-up", have_caught_up},
    {"settled", has_settled}, {"missed", is_missed},
};

static int await(const struct condition_row *condition, struct wait *wait, long seconds, pid_t pid)
{
    uint64_t begun_ms = clock_monotonic_ms();

    while (!condition->holds(wait)) {
        uint64_t waited_ms = clock_monotonic_ms() - begun_ms;
        uint64_t pause_ms = PAUSE_MS_MIN + waited_ms / 8;

        if (pid != 0 && kill(pid, 0) != 0) {
            (void)printf("the node has ended: %s\n", wait->missing);
            return EXIT_FAILURE;
        }
        if (waited_ms >= (uint64_t)seconds * 1000) {
            (void)printf("after %ld s: %s\n", seconds, wait->missing);
            return EXIT_FAILURE;
        }
        thread_sleep_us(1000 * (pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX));
    }
    return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
    bool fits = argc > 4 && argc - 4 <= SOCKETS_MAX;

    for (size_t i = 0; fits && i < sizeof conditions / sizeof conditions[0]; i++) {
        if (strcmp(argv[3], conditions[i].name) == 0) {
            struct wait wait = {.words = argv + 4, .count = argc - 4};

            return await(&conditions[i], &wait, strtol(argv[1], NULL, 10),
                         (pid_t)strtol(argv[2], NULL, 10));
        }
    }
    (void)fprintf(stderr, "usage: qh-await SECONDS PID CONDITION ARGUMENT...; see await.c\n");
    return 2;
}
