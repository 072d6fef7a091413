/* Conducts faults on a cluster. See conduct.h. */
#include "chaos/conduct.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/duration.h"
#include "chaos/agent.h"
#include "chaos/contact.h"
#include "chaos/judge.h"
#include "chaos/rebuild.h"

#define READY_TIMEOUT_MS 30000u
#define BEGIN_TIMEOUT_MS 120000u /* a node may need time to stop */
#define END_TIMEOUT_MS 120000u   /* a node may need time to start */
#define HEAL_TIMEOUT_MS 60000u
#define ASK_AGAIN_MS 500

/* ---- hosts ---- */

/* Open a contact to each host that @hit marks, or to all if it is NULL. Owns: close_all(). */
static unsigned open_all(const struct plan *plan, const bool *hit, const struct task *task,
                         struct contact *contacts)
{
    unsigned count = 0;

    for (unsigned i = 0; i < plan->host_count; i++) {
        if (hit == NULL || hit[i]) {
            contact_open(plan, &plan->hosts[i], task, &contacts[count++]);
        }
    }
    return count;
}

static void close_all(struct contact *contacts, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        contact_close(&contacts[i]);
    }
}

static bool print_failures(const struct contact *contacts, unsigned count)
{
    bool failed = false;

    for (unsigned i = 0; i < count; i++) {
        if (contacts[i].state == CONTACT_FAILED) {
            (void)fprintf(stderr, "%s: %s\n", contacts[i].host->node, contacts[i].error);
            failed = true;
        }
    }
    return failed;
}

/* ---- may it begin? ---- */

static void find_hosts(const struct plan *plan, const char *target, bool ret_hit[NODES_MAX])
{
    for (unsigned i = 0; i < plan->host_count; i++) {
        ret_hit[i] = plan_hits(&plan->hosts[i], target);
    }
}

/* The cluster needs some seconds to notice a cut or a frozen witness, and until then it overstates
 * how many nodes it can lose. So ask the other hosts for active faults, and subtract their
 * nodes. A host that does not answer may have a fault. */
static void subtract_lasting(const struct plan *plan, const bool lost[NODES_MAX],
                             struct judge_state *state)
{
    const struct task look = {.action = TASK_LOOK};
    struct contact contacts[NODES_MAX];
    bool asked[NODES_MAX] = {false};
    unsigned count, lasting = 0;

    for (unsigned i = 0; i < plan->host_count; i++) {
        const char *node = plan->hosts[i].node;

        asked[i] =
            (!lost[i] && judge_counts(state, node)) || (plan->test && judge_serves(state, node));
    }
    count = open_all(plan, asked, &look, contacts);
    (void)contact_wait(contacts, count, CONTACT_ENDED, READY_TIMEOUT_MS, NULL);
    for (unsigned i = 0; i < count; i++) {
        const struct plan_host *host = contacts[i].host;
        const json_t *answer = contacts[i].answer;

        if (contacts[i].state == CONTACT_ENDED && !json_is_true(json_object_get(answer, "lasts"))) {
            continue;
        }
        lasting += !lost[host - plan->hosts] && judge_counts(state, host->node);
        if (!json_is_false(json_object_get(answer, "stops_service"))) {
            judge_deny_service(state, host->node);
        }
    }
    close_all(contacts, count);
    if (lasting > 0) {
        state->can_lose -= lasting < state->can_lose ? lasting : state->can_lose;
        (void)snprintf(state->verdict, sizeof(state->verdict),
                       "faults last at %u other nodes, or their hosts do not answer", lasting);
    }
}

/* On success, @fault has the names of nodes in place of roles. */
static bool may_begin(const struct conduct *conduct, struct fault *fault, bool ret_hit[NODES_MAX],
                      struct judge_state *ret_state, char ret_why[JUDGE_WHY_ROOM])
{
    const struct plan *plan = conduct->plan;
    struct judge_state state = {.node_count = 0};
    bool answered = judge_ask(plan, &state, ret_why) == QH_OK;
    struct fault named = *fault;
    bool lost[NODES_MAX];

    *ret_state = state;
    if (!answered && (!fault->allow_loss || fault_loses_changes(fault->kind))) {
        return false;
    }
    if (answered && strcmp(state.cluster, plan->cluster) != 0) {
        (void)snprintf(ret_why, JUDGE_WHY_ROOM,
                       "the cluster that answers is %s, and the file is about %s: correct cluster: "
                       "or client:",
                       state.cluster, plan->cluster);
        return false;
    }
    if (!judge_name_nodes(plan, &state, &named, ret_why)) {
        return false;
    }
    find_hosts(plan, named.target, ret_hit);
    if (!fault->allow_loss && fault_takes_nodes(fault)) {
        judge_find_lost(plan, &state, &named, ret_hit, lost);
        subtract_lasting(plan, lost, &state);
    }
    state.must_recover = conduct->patience_s > 0 && !state.whole;
    if (answered && !judge_allows(plan, &state, &named, ret_hit, ret_why)) {
        return false;
    }
    *fault = named;
    return true;
}

static bool wait_until_allowed(const struct conduct *conduct, struct fault *fault,
                               bool ret_hit[NODES_MAX], struct judge_state *ret_state)
{
    uint64_t end_ms = clock_monotonic_ms() + 1000u * (uint64_t)conduct->patience_s;
    char why[JUDGE_WHY_ROOM];

    while (!may_begin(conduct, fault, ret_hit, ret_state, why)) {
        if (clock_monotonic_ms() >= end_ms || *conduct->stop != 0) {
            (void)fprintf(stderr, "refused: %s\n", why);
            return false;
        }
        (void)poll(NULL, 0, ASK_AGAIN_MS);
    }
    return true;
}

/* ---- the other side of a network ---- */

static void add_peer(struct task *task, const char *host, unsigned port, bool of_clients)
{
    if (host != NULL && host[0] != '\0' && task->peer_count < TASK_PEERS_MAX) {
        struct task_peer *peer = &task->peers[task->peer_count++];

        (void)snprintf(peer->host, sizeof(peer->host), "%s", host);
        peer->port = port;
        peer->of_clients = of_clients;
    }
}

/* The rules can tell nodes apart only if each node has its own network namespace. */
static bool networks_differ(const struct contact *contacts, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        for (unsigned k = 0; k < i; k++) {
            const char *one = json_string_value(json_object_get(contacts[i].answer, "network"));
            const char *other = json_string_value(json_object_get(contacts[k].answer, "network"));

            if (one != NULL && other != NULL && strcmp(one, other) == 0) {
                (void)fprintf(stderr,
                              "refused: %s and %s share a network; start each in a network "
                              "namespace of its own\n",
                              contacts[k].host->node, contacts[i].host->node);
                return false;
            }
        }
    }
    return true;
}

/* Add the addresses of the nodes that are not hit to @task, or only of the nodes that to: names.
 * Each host reports the addresses of its node. */
static bool find_peers(const struct plan *plan, const bool hit[NODES_MAX], struct task *task)
{
    const struct task look = {.action = TASK_LOOK};
    const char *to = task->fault.to;
    struct contact contacts[NODES_MAX];
    bool good;

    (void)open_all(plan, NULL, &look, contacts);
    good = contact_wait(contacts, plan->host_count, CONTACT_ENDED, READY_TIMEOUT_MS, NULL);
    good = !print_failures(contacts, plan->host_count) && good &&
           networks_differ(contacts, plan->host_count);
    for (unsigned i = 0; good && i < plan->host_count; i++) {
        const json_t *answer = contacts[i].answer;
        unsigned port = (unsigned)json_integer_value(json_object_get(answer, "port"));

        if (!hit[i] && (to[0] == '\0' || plan_hits(&plan->hosts[i], to))) {
            add_peer(task, json_string_value(json_object_get(answer, "host")), port, false);
            add_peer(task, json_string_value(json_object_get(answer, "source")), port, false);
            if (task->fault.kind == FAULT_FADE) {
                add_peer(task, json_string_value(json_object_get(answer, "client_host")),
                         (unsigned)json_integer_value(json_object_get(answer, "client_port")),
                         true);
            }
        }
    }
    close_all(contacts, plan->host_count);
    if (good && fault_is_network(task->fault.kind) && task->peer_count == 0 &&
        !task->fault.clients) {
        (void)fprintf(stderr, "refused: there is no other node to change the traffic with\n");
        good = false;
    }
    return good;
}

/* ---- one fault ---- */

static void log_target(const struct conduct *conduct, const struct fault *fault, const char *target,
                       uint64_t begin_ms)
{
    fault_log(conduct->plan->log, fault->kind, target, fault->to, begin_ms);
    if (conduct->workload != NULL) {
        fault_log(workload_faults(conduct->workload), fault->kind, target, fault->to, begin_ms);
    }
}

/* A power fault in a region gets a line for each node, because the checker must know which nodes
 * lost power and knows no regions. */
static void log_fault(const struct conduct *conduct, const struct fault *fault, uint64_t begin_ms)
{
    const struct plan *plan = conduct->plan;

    if (fault->kind != FAULT_POWER || strcmp(fault->target, "all") == 0) {
        log_target(conduct, fault, fault->target, begin_ms);
        return;
    }
    for (unsigned i = 0; i < plan->host_count; i++) {
        if (plan_hits(&plan->hosts[i], fault->target)) {
            log_target(conduct, fault, plan->hosts[i].node, begin_ms);
        }
    }
}

static void print_begun(const struct fault *fault)
{
    char text[DURATION_TEXT_ROOM];

    duration_text(fault->duration_s, text);
    (void)printf("%s %s%s%s%s", fault_name(fault->kind), fault->target,
                 fault->to[0] != '\0' ? " to " : "", fault->to,
                 fault->clients ? " with its clients" : "");
    if (fault->duration_s > 0 && fault->kind != FAULT_REPLACE) {
        (void)printf(" for %s", text);
    }
    (void)fputs(" ...", stdout);
    (void)fflush(stdout);
}

/* Fork. The parent exits, and the child stays in contact with the agents. The parent's exit may
 * hang up its process group, so the parent waits until the child has left the session. */
static void leave_to_child(void)
{
    int left[2] = {-1, -1};
    pid_t child = pipe2(left, O_CLOEXEC) == 0 ? fork() : -1;
    char byte;

    if (child != 0) {
        (void)close(left[1]);
        (void)!read(left[0], &byte, 1);
        (void)printf(" begun\n");
        (void)fflush(stdout);
        _exit(child > 0 ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    for (int fd = 0; fd < 3 && null >= 0; fd++) {
        (void)dup2(null, fd);
    }
    (void)setsid();
    (void)close(left[0]);
    (void)close(left[1]);
}

/* Set the target to the name of the only node that is hit. Returns false if there are several. */
static bool name_single(const struct plan *plan, const bool hit[NODES_MAX], struct fault *fault)
{
    unsigned count = 0;

    for (unsigned i = 0; i < plan->host_count; i++) {
        if (hit[i]) {
            (void)snprintf(fault->target, sizeof(fault->target), "%s", plan->hosts[i].node);
            count++;
        }
    }
    return count == 1;
}

/* An agent that was killed has left its fault, so a new agent undoes it. */
static void undo_for_lost(const struct plan *plan, enum fault_kind kind, struct contact *contacts,
                          unsigned count)
{
    const struct task task = {.action = TASK_UNDO, .fault = {.kind = kind}};

    for (unsigned i = 0; i < count; i++) {
        struct contact again;

        if (!contacts[i].lost) {
            continue;
        }
        contact_open(plan, contacts[i].host, &task, &again);
        (void)contact_wait(&again, 1, CONTACT_ENDED, END_TIMEOUT_MS, NULL);
        if (again.state == CONTACT_ENDED) {
            (void)snprintf(contacts[i].error, sizeof(contacts[i].error),
                           "the contact with the agent was lost, so the fault was undone early");
        }
        contact_close(&again);
    }
}

/* Begin the fault, wait for its end, and log it. All agents must be ready. */
static enum conduct_result hold(const struct conduct *conduct, const struct fault *fault,
                                const struct judge_state *before, struct contact *contacts,
                                unsigned count)
{
    uint64_t begin_ms = clock_unix_ms();
    bool begun, stopped, failed, lasted;
    bool unsent = false;

    contact_tell(contacts, count, AGENT_GO);
    begun = contact_wait(contacts, count, CONTACT_BEGUN, BEGIN_TIMEOUT_MS, conduct->stop);
    for (unsigned i = 0; i < count; i++) {
        begun = begun && contacts[i].state != CONTACT_FAILED;
    }
    if (begun) {
        print_begun(fault);
        if (conduct->background) {
            leave_to_child();
        }
        unsent = fault->kind == FAULT_REPLACE && !rebuild_node(conduct->plan, before, contacts);
    }
    if (begun && !unsent) {
        contact_hold(contacts, count, 1000u * (uint64_t)fault->duration_s + END_TIMEOUT_MS,
                     conduct->stop);
    }
    lasted = begun;
    stopped = *conduct->stop != 0;
    contact_tell(contacts, count, AGENT_END);
    failed = !contact_wait(contacts, count, CONTACT_ENDED, END_TIMEOUT_MS, NULL);
    undo_for_lost(conduct->plan, fault->kind, contacts, count);
    for (unsigned i = 0; i < count; i++) {
        lasted = lasted || contacts[i].state == CONTACT_ENDED;
    }
    if (lasted) {
        log_fault(conduct, fault, begin_ms);
    }
    if (begun) {
        (void)printf(" ended after %.1f s\n", (double)(clock_unix_ms() - begin_ms) / 1000);
    }
    if (failed) {
        (void)fprintf(stderr, "an agent does not answer: run `quadhsm-chaos undo`\n");
    }
    failed = print_failures(contacts, count) || failed || unsent;
    return failed ? CONDUCT_FAILED : stopped && !lasted ? CONDUCT_STOPPED : CONDUCT_DONE;
}

/* A cluster must return by itself when its disks have room again. */
static enum conduct_result await_healing(const struct conduct *conduct)
{
    uint64_t end_ms = clock_monotonic_ms() + HEAL_TIMEOUT_MS;
    char why[JUDGE_WHY_ROOM];
    struct judge_state state;

    while (*conduct->stop == 0) {
        bool answered = judge_ask(conduct->plan, &state, why) == QH_OK;

        if (answered && !state.changes_wait && !state.lacks_disks) {
            break;
        }
        if (clock_monotonic_ms() >= end_ms) {
            (void)fprintf(stderr, "the disks have room again, but the cluster has not healed: %s\n",
                          answered ? state.verdict : why);
            return CONDUCT_FAILED;
        }
        (void)poll(NULL, 0, ASK_AGAIN_MS);
    }
    return CONDUCT_DONE;
}

/* Transfer the leadership. This fault has no duration and needs no agent. */
static enum conduct_result transfer(const struct conduct *conduct, const struct fault *fault,
                                    bool from_leader)
{
    const char *const command[] = {"cluster", "transfer", from_leader ? NULL : fault->target, NULL};
    uint64_t begin_ms = clock_unix_ms();
    char why[JUDGE_WHY_ROOM];

    if (!judge_run_officer(conduct->plan, command, NULL, why)) {
        (void)fprintf(stderr, "%s\n", why);
        return CONDUCT_FAILED;
    }
    log_fault(conduct, fault, begin_ms);
    (void)printf("transfer %s done\n", fault->target);
    return CONDUCT_DONE;
}

static enum conduct_result start_anew(const struct conduct *conduct, const struct fault *fault)
{
    uint64_t begin_ms = 0;
    enum conduct_result result;

    print_begun(fault);
    result = rebuild_cluster(conduct, fault, &begin_ms);
    if (begin_ms == 0) {
        (void)printf(" not begun\n");
        return result;
    }
    log_fault(conduct, fault, begin_ms);
    (void)printf(" ended after %.1f s\n", (double)(clock_unix_ms() - begin_ms) / 1000);
    return result;
}

enum conduct_result conduct_fault(const struct conduct *conduct, const struct fault *fault)
{
    struct task task = {.action = TASK_FAULT, .fault = *fault};
    struct contact contacts[NODES_MAX];
    enum conduct_result result = CONDUCT_REFUSED;
    bool hit[NODES_MAX] = {false};
    bool anew = fault_loses_changes(fault->kind);
    struct judge_state before;
    struct fault named;
    unsigned count;

    if (anew && (!fault->allow_loss || conduct->background)) {
        (void)fprintf(stderr,
                      "refused: %s loses changes, and all other nodes' data: give --allow-loss, "
                      "and not --background\n",
                      fault_name(fault->kind));
        return CONDUCT_REFUSED;
    }
    if (!wait_until_allowed(conduct, &task.fault, hit, &before)) {
        return *conduct->stop != 0 ? CONDUCT_STOPPED : CONDUCT_REFUSED;
    }
    if (fault->kind == FAULT_TRANSFER) {
        return transfer(conduct, &task.fault, strcmp(fault->target, "leader") == 0);
    }
    if ((fault->kind == FAULT_REPLACE || anew) && !name_single(conduct->plan, hit, &task.fault)) {
        (void)fprintf(stderr, "refused: %s one node at a time\n", fault_name(fault->kind));
        return CONDUCT_REFUSED;
    }
    if (anew) {
        return start_anew(conduct, &task.fault);
    }
    if ((fault_is_network(fault->kind) || fault_is_dns(fault->kind) ||
         fault->kind == FAULT_PAUSE) &&
        !find_peers(conduct->plan, hit, &task)) {
        return CONDUCT_REFUSED;
    }
    /* The agent records a role as it was given, so that `undo` finds it after an election. */
    named = task.fault;
    memcpy(task.fault.target, fault->target, sizeof(task.fault.target));
    count = open_all(conduct->plan, hit, &task, contacts);
    if (!contact_wait(contacts, count, CONTACT_READY, READY_TIMEOUT_MS, conduct->stop)) {
        (void)fprintf(stderr,
                      "refused: not every host is ready; `quadhsm-chaos check` says more\n");
    } else if (!print_failures(contacts, count)) {
        result = hold(conduct, &named, &before, contacts, count);
    }
    close_all(contacts, count);
    if (result == CONDUCT_DONE && fault->kind == FAULT_FULL_DISK && !conduct->background &&
        before.whole && !before.lacks_disks) {
        return await_healing(conduct);
    }
    return result;
}

/* ---- plans ---- */

/* Returns false if a signal has asked to stop. */
static bool pause_after(const struct conduct *conduct, uint32_t pause_s)
{
    uint64_t end_ms = clock_monotonic_ms() + 1000u * (uint64_t)pause_s;

    while (*conduct->stop == 0 && clock_monotonic_ms() < end_ms) {
        uint64_t left_ms = end_ms - clock_monotonic_ms();

        (void)poll(NULL, 0, left_ms < 1000 ? (int)left_ms : 1000);
    }
    return *conduct->stop == 0;
}

enum conduct_result conduct_plan(const struct conduct *conduct, unsigned seed)
{
    const struct plan *plan = conduct->plan;
    unsigned count = plan->fault_count + plan->random.rounds;
    unsigned done = 0, refused = 0, failed = 0;
    bool more = true;

    for (unsigned i = 0; more && i < count; i++) {
        struct fault fault =
            i < plan->fault_count ? plan->faults[i] : plan_round(plan, seed, i - plan->fault_count);
        enum conduct_result result = conduct_fault(conduct, &fault);

        done += result == CONDUCT_DONE ? 1 : 0;
        refused += result == CONDUCT_REFUSED ? 1 : 0;
        failed += result == CONDUCT_FAILED ? 1 : 0;
        more = *conduct->stop == 0 && (i + 1 == count || pause_after(conduct, fault.pause_s));
        if (conduct->workload != NULL && !workload_runs(conduct->workload)) {
            break;
        }
    }
    (void)printf("%u faults, %u refused, %u failed; they are in %s\n", done, refused, failed,
                 plan->log);
    return !more         ? CONDUCT_STOPPED
           : failed > 0  ? CONDUCT_FAILED
           : refused > 0 ? CONDUCT_REFUSED
                         : CONDUCT_DONE;
}

/* ---- looking and undoing ---- */

static void print_look(const struct contact *contact)
{
    const struct plan_host *host = contact->host;
    const json_t *cannot = json_object_get(contact->answer, "cannot");
    int pid = (int)json_integer_value(json_object_get(contact->answer, "pid"));

    (void)printf("  %-12s %-10s %-24s ", host->node, host->region,
                 host->ssh[0] != '\0' ? host->ssh : "this machine");
    if (contact->state == CONTACT_FAILED) {
        (void)printf("%s\n", contact->error);
        return;
    }
    if (pid > 0) {
        (void)printf("runs as process %d;", pid);
    } else {
        (void)printf("does not run;");
    }
    for (unsigned kind = 0; kind < FAULT_KINDS; kind++) {
        if (json_object_get(cannot, fault_name((enum fault_kind)kind)) == NULL) {
            (void)printf(" %s", fault_name((enum fault_kind)kind));
        }
    }
    (void)putchar('\n');
    for (unsigned kind = 0; kind < FAULT_KINDS; kind++) {
        const char *why =
            json_string_value(json_object_get(cannot, fault_name((enum fault_kind)kind)));

        if (why != NULL) {
            (void)printf("      no %s: %s\n", fault_name((enum fault_kind)kind), why);
        }
    }
}

bool conduct_check(const struct plan *plan)
{
    const struct task task = {.action = TASK_LOOK, .every_kind = true};
    struct contact contacts[NODES_MAX];
    char why[JUDGE_WHY_ROOM];
    struct judge_state state;
    bool good = judge_ask(plan, &state, why) == QH_OK;
    unsigned count;

    (void)printf("%s, %s: %s\n", plan->cluster,
                 plan->test ? "marked as a test cluster" : "not marked as a test cluster",
                 good ? state.verdict : why);
    if (good && strcmp(state.cluster, plan->cluster) != 0) {
        (void)printf("the cluster that answers is %s: correct cluster: or client:\n",
                     state.cluster);
        good = false;
    }
    good = good && !state.changes_wait;
    count = open_all(plan, NULL, &task, contacts);
    (void)contact_wait(contacts, count, CONTACT_ENDED, READY_TIMEOUT_MS, NULL);
    for (unsigned i = 0; i < count; i++) {
        print_look(&contacts[i]);
        good = good && contacts[i].state == CONTACT_ENDED;
    }
    close_all(contacts, count);
    return good;
}

bool conduct_undo(const struct plan *plan, const char *target, bool every_kind,
                  enum fault_kind kind)
{
    struct task task = {.action = TASK_UNDO, .fault = {.kind = kind}, .every_kind = every_kind};
    struct contact contacts[NODES_MAX];
    bool hit[NODES_MAX];
    bool good;
    unsigned count, undone = 0;

    if (target != NULL && plan_is_role(plan, target)) {
        (void)snprintf(task.fault.target, sizeof(task.fault.target), "%s", target);
        target = NULL;
    }
    find_hosts(plan, target != NULL ? target : "all", hit);
    count = open_all(plan, hit, &task, contacts);
    good = contact_wait(contacts, count, CONTACT_ENDED, END_TIMEOUT_MS, NULL);
    for (unsigned i = 0; i < count; i++) {
        undone += (unsigned)json_integer_value(json_object_get(contacts[i].answer, "undone"));
    }
    good = !print_failures(contacts, count) && good;
    (void)printf("%u fault%s undone%s\n", undone, undone == 1 ? "" : "s",
                 good ? "" : ", and some may be left");
    close_all(contacts, count);
    return good;
}
