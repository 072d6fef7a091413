/* Decides whether a fault may begin. See judge.h. */
#include "chaos/judge.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "chaos/program.h"

#define STATUS_TIMEOUT_MS 60000u

/* ---- the cluster's state ---- */

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

static bool read_node(const json_t *json, struct judge_node *node)
{
    const char *name = json_string_value(json_object_get(json, "node"));
    const char *role = json_string_value(json_object_get(json, "role"));
    bool reached = json_is_number(json_object_get(json, "round_trip_ms"));

    if (name == NULL || role == NULL || strlen(name) >= sizeof(node->name)) {
        return false;
    }
    memcpy(node->name, name, strlen(name) + 1);
    node->kind =
        json_is_true(json_object_get(json, "spare")) ? NODE_KIND_SPARE : node_kind_from_name(role);
    node->leads = json_is_true(json_object_get(json, "leader"));
    node->revision = (uint64_t)json_integer_value(json_object_get(json, "revision"));
    /* A hung node keeps its connections for a while, so a node counts only if it also answered the
     * status command. A witness is exempt, because it answers only its peers. */
    node->answers = json_is_true(json_object_get(json, "connected")) &&
                    (reached || !node_kind_serves(node->kind));
    node->serves = strcmp(text_of(json, "state"), "ready") == 0;
    /* The role changes before the vote does. */
    node->counts = node->answers &&
                   (json_is_true(json_object_get(json, "voter")) || node_kind_votes(node->kind));
    return true;
}

static bool has_finding(const json_t *json, const char *name)
{
    const json_t *findings = json_object_get(json, "findings");

    for (size_t i = 0; i < json_array_size(findings); i++) {
        if (strcmp(text_of(json_array_get(findings, i), "finding"), name) == 0) {
            return true;
        }
    }
    return false;
}

static bool read_state(const json_t *json, struct judge_state *state)
{
    const char *cluster = json_string_value(json_object_get(json, "cluster"));
    const char *verdict = json_string_value(json_object_get(json, "verdict"));
    const char *health = text_of(json, "health");
    const json_t *can_lose = json_object_get(json, "can_lose");
    const json_t *nodes = json_object_get(json, "nodes");

    if (cluster == NULL || verdict == NULL || !json_is_integer(can_lose) ||
        json_integer_value(can_lose) < 0 || json_integer_value(can_lose) > (json_int_t)VOTERS_MAX ||
        !json_is_array(nodes) || json_array_size(nodes) > NODES_MAX) {
        return false;
    }
    (void)snprintf(state->cluster, sizeof(state->cluster), "%s", cluster);
    (void)snprintf(state->verdict, sizeof(state->verdict), "%s", verdict);
    state->can_lose = (unsigned)json_integer_value(can_lose);
    state->node_count = (unsigned)json_array_size(nodes);
    for (unsigned i = 0; i < state->node_count; i++) {
        if (!read_node(json_array_get(nodes, i), &state->nodes[i])) {
            return false;
        }
    }
    state->changes_wait = strcmp(health, "no quorum") == 0 || strcmp(health, "no leader") == 0;
    state->whole = !state->changes_wait && json_equal(json_object_get(json, "voters"),
                                                      json_object_get(json, "voters_alive"));
    state->lacks_disks = has_finding(json, "disk_fault") || has_finding(json, "no_space");
    return true;
}

QH_RESULT judge_read(const char *text, size_t size, struct judge_state *ret_state)
{
    json_auto_t *json = json_loadb(text, size, 0, NULL);
    struct judge_state state = {.can_lose = 0};

    if (json == NULL || !read_state(json, &state)) {
        return QH_EMALFORMED;
    }
    *ret_state = state;
    return QH_OK;
}

const char *judge_command(void)
{
    static char path[PATH_MAX];

    return program_find("quadhsm", path);
}

/* Warnings may surround the error's object. */
static enum detail_reason read_error(struct process_run *run, char ret_why[JUDGE_WHY_ROOM])
{
    const char *start = run->err[0] == '{' ? run->err : strstr(run->err, "\n{");
    json_auto_t *json = start != NULL ? json_loads(start, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    const json_t *error = json_object_get(json, "error");
    const char *detail = text_of(error, "detail");

    if (error == NULL) {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM, "%.500s", program_last_line(run->err));
    } else {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM, "%.100s: %.400s", text_of(error, "what"),
                       detail[0] != '\0' ? detail : text_of(error, "message"));
    }
    return detail_reason_named(text_of(error, "reason"));
}

QH_RESULT judge_ask(const struct plan *plan, struct judge_state *ret_state,
                    char ret_why[JUDGE_WHY_ROOM])
{
    RUN_SCOPED struct process_run run = {
        .arguments.list = {judge_command(), "cluster", "status", "--json"}};
    enum qh_err err;

    arguments_add_option(&run.arguments, "--config", plan->client);
    err = program_run(&run, STATUS_TIMEOUT_MS);
    if (err != QH_OK) {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM, "the cluster was not asked: %.400s: %s",
                       run.arguments.list[0], err_message(err));
    } else if (judge_read(run.out, run.out_size, ret_state) != QH_OK) {
        char line[JUDGE_WHY_ROOM];

        (void)read_error(&run, line);
        (void)snprintf(
            ret_why, JUDGE_WHY_ROOM, "the cluster does not say how it is: %.400s",
            line[0] != '\0' ? line : "the output of `quadhsm cluster status` is not understood");
        err = QH_ESYSTEM;
    }
    return err == QH_OK ? QH_OK : QH_ESYSTEM;
}

const char *judge_leader(const struct judge_state *state)
{
    for (unsigned i = 0; i < state->node_count; i++) {
        if (state->nodes[i].leads) {
            return state->nodes[i].name;
        }
    }
    return "";
}

static char *read_token(const struct process_run *run)
{
    json_auto_t *json = json_loadb(run->out, run->out_size, 0, NULL);
    const char *token = text_of(json, "token");

    return token[0] != '\0' ? strdup(token) : NULL;
}

bool judge_run_officer(const struct plan *plan, const char *const *command,
                       struct judge_answer *answer, char ret_why[JUDGE_WHY_ROOM])
{
    RUN_SCOPED struct process_run run = {.arguments.list = {judge_command()}};
    enum qh_err err;

    if (answer != NULL) {
        *answer = (struct judge_answer){.reason = DETAIL_REASON_NONE};
    }
    if (plan->password_file == NULL && plan->user_key == NULL) {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM, JUDGE_NO_OFFICER);
        return false;
    }
    arguments_add_all(&run.arguments, command);
    if (answer != NULL) {
        arguments_add(&run.arguments, "--json");
    }
    arguments_add_option(&run.arguments, "--password-file", plan->password_file);
    arguments_add_option(&run.arguments, "--user", plan->user);
    arguments_add_option(&run.arguments, "--user-key", plan->user_key);
    arguments_add_option(&run.arguments, "--user-module", plan->user_module);
    arguments_add_option(&run.arguments, "--config", plan->client);
    err = program_run(&run, STATUS_TIMEOUT_MS);
    if (err == QH_OK && run.status == 0) {
        if (answer != NULL) {
            answer->token = read_token(&run);
        }
        return true;
    }
    if (err == QH_ETIMEOUT) {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM, "%.500s did not end in time",
                       run.arguments.list[0]);
    } else if (answer != NULL) {
        answer->reason = read_error(&run, ret_why);
    } else {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM, "%.500s", program_last_line(run.err));
    }
    return false;
}

/* ---- the decision ---- */

const struct judge_node *judge_find_node(const struct judge_state *state, const char *name)
{
    for (unsigned i = 0; i < state->node_count; i++) {
        if (strcmp(state->nodes[i].name, name) == 0) {
            return &state->nodes[i];
        }
    }
    return NULL;
}

bool judge_counts(const struct judge_state *state, const char *node)
{
    const struct judge_node *found = judge_find_node(state, node);

    return found != NULL && found->counts;
}

bool judge_serves(const struct judge_state *state, const char *node)
{
    const struct judge_node *found = judge_find_node(state, node);

    return found != NULL && found->serves;
}

void judge_deny_service(struct judge_state *state, const char *node)
{
    const struct judge_node *found = judge_find_node(state, node);

    if (found != NULL) {
        state->nodes[found - state->nodes].serves = false;
    }
}

/* Return the index of the host of @node, or the number of hosts. */
static unsigned find_host(const struct plan *plan, const char *node)
{
    unsigned index = 0;

    while (index < plan->host_count && strcmp(plan->hosts[index].node, node) != 0) {
        index++;
    }
    return index;
}

static bool is_replica(const struct judge_state *state, const char *name)
{
    const struct judge_node *node = judge_find_node(state, name);

    return node != NULL && !node_kind_votes(node->kind);
}

static bool has_role(const struct judge_node *node, const char *role)
{
    if (strcmp(role, "leader") == 0) {
        return node->leads;
    }
    return node->answers && !node->leads &&
           (strcmp(role, "follower") == 0 ? node_kind_may_lead(node->kind)
                                          : node->kind == NODE_KIND_REPLICA);
}

/* Set @name to a host whose node has @role, and is not the follower or replica @except. */
static bool name_role(const struct plan *plan, const struct judge_state *state, const char *role,
                      const char *except, uint32_t draw, char name[NODE_NAME_LENGTH_MAX + 1])
{
    const struct plan_host *hosts[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < plan->host_count; i++) {
        const struct judge_node *node = judge_find_node(state, plan->hosts[i].node);

        if (node != NULL && has_role(node, role) &&
            (node->leads || strcmp(node->name, except) != 0)) {
            hosts[count++] = &plan->hosts[i];
        }
    }
    if (count > 0) {
        memcpy(name, hosts[draw % count]->node, NODE_NAME_LENGTH_MAX + 1);
    }
    return count > 0;
}

/* Replicas never lead, and have no links to each other. A random round does not know the roles, so
 * it gets another node in place of a replica. */
static bool avoid_replicas(const struct plan *plan, const struct judge_state *state,
                           struct fault *fault, char ret_why[JUDGE_WHY_ROOM])
{
    bool link = fault->kind == FAULT_CUT_LINK && is_replica(state, fault->to);

    if (!is_replica(state, fault->target) || (!link && fault->kind != FAULT_TRANSFER)) {
        return true;
    }
    if (fault->draw != 0 && name_role(plan, state, link ? "leader" : "follower", "", fault->draw,
                                      link ? fault->to : fault->target)) {
        return true;
    }
    (void)snprintf(ret_why, JUDGE_WHY_ROOM, "%s is a replica, which %s: name a node that votes",
                   fault->target, link ? "has no link to another replica" : "never leads");
    return false;
}

/* Without to:, the link leads to the leader, and from the leader to the next host of the file. */
static bool name_link(const struct plan *plan, const char *leader, struct fault *fault)
{
    unsigned near = find_host(plan, fault->target), far;

    if (near == plan->host_count) {
        return false;
    }
    far = find_host(plan, fault->to[0] != '\0' ? fault->to : leader);
    if (fault->to[0] == '\0' && (far == near || far == plan->host_count)) {
        far = (near + 1) % plan->host_count;
    }
    if (far == near || far == plan->host_count) {
        return false;
    }
    memcpy(fault->to, plan->hosts[far].node, sizeof(fault->to));
    return true;
}

bool judge_name_nodes(const struct plan *plan, const struct judge_state *state, struct fault *fault,
                      char ret_why[JUDGE_WHY_ROOM])
{
    char *const names[] = {fault->target, fault->to};
    const char *leader = judge_leader(state);

    for (unsigned i = 0; i < 2; i++) {
        if (!plan_is_role(plan, names[i]) ||
            name_role(plan, state, names[i], names[1 - i], fault->draw, names[i])) {
            continue;
        }
        if (strcmp(names[i], "leader") == 0) {
            (void)snprintf(ret_why, JUDGE_WHY_ROOM,
                           "no node leads, or its host is not in the file");
        } else {
            (void)snprintf(ret_why, JUDGE_WHY_ROOM, "no %s answers, or its host is not in the file",
                           names[i]);
        }
        return false;
    }
    if (fault->kind == FAULT_CUT_LINK && !name_link(plan, leader, fault)) {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM,
                       "cut-link needs two different nodes: name them, or use cut for a region");
        return false;
    }
    return avoid_replicas(plan, state, fault, ret_why);
}

static unsigned count_voters(const struct plan *plan, const struct judge_state *state,
                             const bool marked[NODES_MAX])
{
    unsigned count = 0;

    for (unsigned i = 0; i < plan->host_count; i++) {
        count += marked[i] && judge_counts(state, plan->hosts[i].node) ? 1 : 0;
    }
    return count;
}

void judge_find_lost(const struct plan *plan, const struct judge_state *state,
                     const struct fault *fault, const bool hit[NODES_MAX], bool ret_lost[NODES_MAX])
{
    bool far[NODES_MAX] = {false};
    bool far_is_lost;

    for (unsigned i = 0; i < plan->host_count; i++) {
        far[i] = !hit[i] && plan_hits(&plan->hosts[i], fault->to);
    }
    /* With clients: the targets are also lost to the applications. */
    far_is_lost = fault->to[0] != '\0' && !fault->clients &&
                  count_voters(plan, state, far) < count_voters(plan, state, hit);
    memcpy(ret_lost, far_is_lost ? far : hit, sizeof(far));
}

static bool keys_stay_usable(const struct plan *plan, const struct judge_state *state,
                             const struct fault *fault, const bool hit[NODES_MAX])
{
    for (unsigned i = 0; i < state->node_count; i++) {
        unsigned host = find_host(plan, state->nodes[i].name);
        bool stopped = host < plan->host_count && hit[host] && fault_stops_service(fault);

        if (state->nodes[i].serves && !stopped) {
            return true;
        }
    }
    return false;
}

/* Returns why @fault may not take the majority away, or NULL if it may. */
static const char *why_keep_majority(const struct plan *plan, const struct judge_state *state,
                                     const struct fault *fault, const bool hit[NODES_MAX])
{
    if (fault->kind == FAULT_REPLACE) {
        return "Only a majority can replace a node";
    }
    if (!keys_stay_usable(plan, state, fault, hit)) {
        return "No node would be left to serve keys";
    }
    if (!plan->test) {
        return "Only a test cluster (test: true) may lose its majority";
    }
    return state->must_recover ? "A run takes the majority only while all voters work" : NULL;
}

bool judge_allows(const struct plan *plan, const struct judge_state *state,
                  const struct fault *fault, const bool hit[NODES_MAX],
                  char ret_why[JUDGE_WHY_ROOM])
{
    bool lost[NODES_MAX];
    const char *why;
    unsigned cost;

    for (unsigned i = 0; i < plan->host_count; i++) {
        /* Such a host may belong to another cluster, which nobody has asked. */
        if (hit[i] && judge_find_node(state, plan->hosts[i].node) == NULL) {
            (void)snprintf(ret_why, JUDGE_WHY_ROOM,
                           "the cluster %s has no node %s: correct hosts: or client:",
                           state->cluster, plan->hosts[i].node);
            return false;
        }
    }
    if (state->changes_wait && fault_loses_changes(fault->kind)) {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM,
                       "%s needs a working cluster (%.200s). Wait until it is healthy",
                       fault_name(fault->kind), state->verdict);
        return false;
    }
    judge_find_lost(plan, state, fault, hit, lost);
    cost = count_voters(plan, state, lost);
    if (fault->allow_loss ||
        (!state->changes_wait && (cost <= state->can_lose || !fault_takes_nodes(fault)))) {
        return true;
    }
    why = why_keep_majority(plan, state, fault, hit);
    if (why == NULL) {
        return true;
    }
    (void)snprintf(ret_why, JUDGE_WHY_ROOM,
                   "%s of %s would take %u voting node%s, and the cluster can lose %u (%.200s). "
                   "%s. Wait until the cluster is healthy, or choose fewer nodes%s",
                   fault_name(fault->kind), fault->target, cost, cost == 1 ? "" : "s",
                   state->can_lose, state->verdict, why,
                   fault->draw == 0 ? ", or give --allow-loss" : "");
    return false;
}
