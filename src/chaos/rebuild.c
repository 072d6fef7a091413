/* Conducts the faults after which nodes join anew. See rebuild.h. */
#include "chaos/rebuild.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "chaos/agent.h"

#define STEP_TIMEOUT_MS 80000u /* less than an agent waits for its token */
#define ASK_AGAIN_MS 200
#define RECONNECT_MS 20000u /* for the links that an earlier fault has broken */

static bool complain(const char *node, const char *why)
{
    (void)fprintf(stderr, "%s: %s\n", node, why);
    return false;
}

/* Wait until the agent @one of @contacts has reached @state. All agents get heartbeats. */
static bool await(struct contact *contacts, unsigned count, struct contact *one,
                  enum contact_state state)
{
    uint64_t end_ms = clock_monotonic_ms() + STEP_TIMEOUT_MS;

    do {
        contact_tell(contacts, count, AGENT_BEAT);
    } while (!contact_wait(one, 1, state, 1000, NULL) && clock_monotonic_ms() < end_ms);
    return one->state == state;
}

static void send_line(struct contact *contact, const char *text)
{
    contact_tell(contact, 1, AGENT_TOKEN);
    /* The next wait notices an agent that has gone. */
    (void)!write(contact->in, text, strcspn(text, "\n"));
    contact_tell(contact, 1, '\n');
}

/* ---- one node ---- */

/* Just after another fault, two of the other nodes may not have connected to each other again. The
 * others may also not have noticed yet that the node has ended. */
static bool remove_old(const struct plan *plan, const char *node, struct judge_answer *answer,
                       char ret_why[JUDGE_WHY_ROOM])
{
    const char *const command[] = {"node", "replace", node, "--yes", NULL};
    uint64_t end_ms = clock_monotonic_ms() + RECONNECT_MS;

    while (!judge_run_officer(plan, command, answer, ret_why)) {
        if ((answer->reason != DETAIL_REASON_QUORUM_AT_RISK &&
             answer->reason != DETAIL_REASON_NODE_RUNNING) ||
            clock_monotonic_ms() >= end_ms) {
            return false;
        }
        (void)poll(NULL, 0, ASK_AGAIN_MS);
    }
    return true;
}

/* The token of `node replace` is for the node's last role, which differs from that of its
 * configuration once its vote has moved. A restored cluster has no old node to replace. */
static bool send_token(const struct plan *plan, const struct judge_node *old,
                       struct contact *contact)
{
    const char *node = contact->host->node;
    const char *role = json_string_value(json_object_get(contact->answer, "role"));
    /* This option begins with a blank. */
    const char *option = node_kind_token_option(node_kind_from_name(role != NULL ? role : ""));
    const char *const command[] = {
        "cluster", "token", "--node", node, option[0] != '\0' ? option + 1 : NULL, NULL};
    char why[JUDGE_WHY_ROOM];
    struct judge_answer answer = {.token = NULL};

    if (old != NULL && !remove_old(plan, node, &answer, why)) {
        return complain(node, why);
    }
    if (answer.token != NULL && role != NULL &&
        node_kind_from_name(role) != node_kind_joining(old->kind)) {
        explicit_bzero(answer.token, strlen(answer.token));
        free(answer.token);
        answer.token = NULL;
    }
    if (answer.token == NULL && !judge_run_officer(plan, command, &answer, why)) {
        (void)complain(node, why);
        return complain(node, "it is no member now: empty its data directory, and join it again");
    }
    if (answer.token == NULL) {
        return complain(node, "`quadhsm cluster token` has printed no token");
    }
    send_line(contact, answer.token);
    explicit_bzero(answer.token, strlen(answer.token));
    free(answer.token);
    return true;
}

/* With @votes, promote @node if it voted @before. Without, demote it if it did not. The commands
 * refuse a node that is still catching up, so they are repeated. */
static bool restore_vote(const struct plan *plan, const struct judge_state *before,
                         const char *node, bool votes)
{
    const char *const command[] = {"node", votes ? "promote" : "demote", node, "--yes", NULL};
    const struct judge_node *old = judge_find_node(before, node), *now;
    uint64_t end_ms = clock_monotonic_ms() + STEP_TIMEOUT_MS;
    char why[JUDGE_WHY_ROOM] = "it is no member: see `quadhsm cluster status`";
    struct judge_state state;

    if (old == NULL || node_kind_votes(old->kind) != votes) {
        return true;
    }
    do {
        now = judge_ask(plan, &state, why) == QH_OK ? judge_find_node(&state, node) : NULL;
        if (now != NULL &&
            (node_kind_votes(now->kind) == votes || judge_run_officer(plan, command, NULL, why))) {
            return true;
        }
        (void)poll(NULL, 0, ASK_AGAIN_MS);
    } while (clock_monotonic_ms() < end_ms);
    return complain(node, why);
}

bool rebuild_node(const struct plan *plan, const struct judge_state *before,
                  struct contact *contact)
{
    const char *node = contact->host->node;

    return send_token(plan, judge_find_node(before, node), contact) &&
           await(contact, 1, contact, CONTACT_ENDED) && restore_vote(plan, before, node, true) &&
           restore_vote(plan, before, node, false);
}

/* ---- the cluster ---- */

/* Wait until a node leads, and @node has @revision. With @all, each node must answer. */
static bool await_state(const struct plan *plan, const char *node, uint64_t revision, bool all,
                        struct judge_state *state)
{
    uint64_t end_ms = clock_monotonic_ms() + STEP_TIMEOUT_MS;
    char why[JUDGE_WHY_ROOM];

    do {
        if (judge_ask(plan, state, why) == QH_OK && !state->changes_wait) {
            const struct judge_node *found = judge_find_node(state, node);
            bool good =
                judge_leader(state)[0] != '\0' && found != NULL && found->revision >= revision;

            for (unsigned i = 0; all && i < state->node_count; i++) {
                good = good && state->nodes[i].answers;
            }
            if (good) {
                return true;
            }
            (void)snprintf(why, sizeof(why), "the cluster is not ready: %s", state->verdict);
        }
        (void)poll(NULL, 0, ASK_AGAIN_MS);
    } while (clock_monotonic_ms() < end_ms);
    return complain(node, why);
}

/* The target must get all changes that have been acknowledged until now. */
static bool prepare(const struct plan *plan, const struct fault *fault, struct judge_state *state)
{
    uint64_t newest = 0;

    if (plan->password_file == NULL && plan->user_key == NULL) {
        return complain("refused", JUDGE_NO_OFFICER);
    }
    if (fault->kind == FAULT_RESTORE && plan->recovery_file == NULL) {
        return complain("refused", "a restore needs the recovery secret: write recovery_file: "
                                   "into the file");
    }
    if (!await_state(plan, fault->target, 0, true, state)) {
        return false;
    }
    for (unsigned i = 0; i < plan->host_count || i < state->node_count; i++) {
        if (state->node_count != plan->host_count ||
            judge_find_node(state, plan->hosts[i].node) == NULL) {
            return complain("refused", "all nodes join anew: name just the cluster's in hosts:");
        }
        newest = state->nodes[i].revision > newest ? state->nodes[i].revision : newest;
    }
    if (!node_kind_serves(judge_find_node(state, fault->target)->kind)) {
        return complain("refused", "a witness has no keys: name a data node");
    }
    return await_state(plan, fault->target, newest, true, state);
}

/* The first contact is the target's. Its agent has stopped the node, or has made the backup. From
 * here on a signal interrupts nothing, because the way back would leave two clusters. */
static bool start_again(const struct plan *plan, const struct fault *fault,
                        const struct judge_state *before, struct contact *contacts)
{
    const unsigned count = plan->host_count;
    struct judge_state state;
    bool good;

    contact_tell(contacts + 1, count - 1, AGENT_GO);
    for (unsigned i = 1; i < count; i++) {
        if (!await(contacts, count, &contacts[i], CONTACT_BEGUN)) {
            return false;
        }
    }
    send_line(contacts, fault->kind == FAULT_RESTORE ? plan->recovery_file : "-");
    good = await(contacts, count, contacts, CONTACT_ENDED) &&
           await_state(plan, fault->target, 0, false, &state);
    /* Witnesses come last, because a cluster accepts only as many of them as it has hsm nodes. */
    for (unsigned i = 0; good && i < 2 * count; i++) {
        struct contact *contact = &contacts[i % count];
        const char *node = contact->host->node;

        if (i % count != 0 &&
            node_kind_serves(judge_find_node(before, node)->kind) == (i < count)) {
            good = send_token(plan, judge_find_node(&state, node), contact) &&
                   await(contacts, count, contact, CONTACT_ENDED);
        }
    }
    for (unsigned i = 0; good && i < 2 * count; i++) {
        good = restore_vote(plan, before, plan->hosts[i % count].node, i < count);
    }
    return good;
}

enum conduct_result rebuild_cluster(const struct conduct *conduct, const struct fault *fault,
                                    uint64_t *ret_begin_ms)
{
    const struct plan *plan = conduct->plan;
    const unsigned count = plan->host_count;
    const struct task own = {.action = TASK_FAULT, .fault = *fault};
    const struct task other = {.action = TASK_FAULT, .fault = {.kind = FAULT_REPLACE}};
    uint64_t begin_ms = clock_unix_ms();
    struct contact contacts[NODES_MAX];
    struct judge_state before;
    enum conduct_result result = CONDUCT_FAILED;
    bool good = prepare(plan, fault, &before);

    if (!good) {
        return CONDUCT_REFUSED;
    }
    for (unsigned i = 0, next = 1; i < count; i++) {
        bool target = strcmp(plan->hosts[i].node, fault->target) == 0;

        contact_open(plan, &plan->hosts[i], target ? &own : &other, &contacts[target ? 0 : next++]);
    }
    for (unsigned i = 0; good && i < count; i++) {
        good = await(contacts, count, &contacts[i], CONTACT_READY);
    }
    if (good) {
        *ret_begin_ms = begin_ms;
        contact_tell(contacts, 1, AGENT_GO);
    } else {
        result = CONDUCT_REFUSED;
    }
    if (good && await(contacts, count, contacts, CONTACT_BEGUN)) {
        contact_hold(contacts, count, 1000u * (uint64_t)fault->duration_s, conduct->stop);
        if (*conduct->stop != 0) {
            result = CONDUCT_STOPPED;
        } else if (start_again(plan, fault, &before, contacts)) {
            result = CONDUCT_DONE;
        }
    }
    for (unsigned i = 0; i < count; i++) {
        if (contacts[i].state == CONTACT_FAILED) {
            (void)complain(contacts[i].host->node, contacts[i].error);
        }
        contact_close(&contacts[i]);
    }
    return result;
}
