/* Fuzzes the inputs of quadhsm-chaos: a file with hosts and faults, a task for an agent, the
 * answer of `quadhsm cluster status --json`, or a line of /proc/net/tcp. The first byte selects the
 * kind. An accepted input must satisfy the parser's guarantees. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "chaos/connection.h"
#include "chaos/judge.h"
#include "chaos/task.h"
#include "tests/fuzz/fuzz.h"

static void read_plan(struct bytes text)
{
    struct plan *plan = NULL;
    char *error = NULL;
    enum qh_err err = plan_parse("f.yaml", text, &plan, &error);

    if (err != QH_OK) {
        QH_ASSERT(err == QH_ECONFIG && plan == NULL && strncmp(error, "f.yaml:", 7) == 0);
        free(error);
        return;
    }
    QH_ASSERT(plan->host_count >= 1 && plan->host_count <= NODES_MAX);
    for (unsigned i = 0; i < plan->host_count; i++) {
        QH_ASSERT(plan->hosts[i].ssh[0] != '-');
        QH_ASSERT((plan->hosts[i].unit != NULL) != (plan->hosts[i].start[0] != NULL));
    }
    for (unsigned i = 0; i < plan->fault_count; i++) {
        QH_ASSERT(plan_has_target(plan, plan->faults[i].target));
        QH_ASSERT(plan->faults[i].duration_s <= FAULT_DURATION_MAX_S);
        QH_ASSERT(fault_phase_at(&plan->faults[i], text.size).until_ms > text.size);
    }
    for (unsigned i = 0; i < plan->random.rounds && i < 10; i++) {
        struct fault fault = plan_round(plan, 1, i);

        QH_ASSERT(plan_has_target(plan, fault.target));
        QH_ASSERT(fault.to[0] == '\0' || plan_has_target(plan, fault.to));
        QH_ASSERT(fault.duration_s <= plan->random.duration_max_s ||
                  fault.duration_s == plan->random.long_s);
    }
    for (unsigned i = 0; i < plan->workload.client_count; i++) {
        const struct plan_client *client = &plan->workload.clients[i];

        QH_ASSERT(client->ssh[0] != '-');
        QH_ASSERT(client->name[0] != '\0' && strchr(client->name, '/') == NULL);
        QH_ASSERT(client->config != NULL && client->pin_file != NULL);
    }
    plan_free(plan);
}

/* A parsed task must survive a round trip through writing and reading. */
static void read_task(const char *text, size_t size)
{
    struct task task, again;
    char *line = NULL;

    if (task_read(text, size, &task) != QH_OK) {
        return;
    }
    QH_ASSERT(task.place.unit != NULL || task.place.start[0] != NULL);
    QH_ASSERT(task_write(&task, &line) == QH_OK);
    if (strlen(line) <= TASK_SIZE_MAX) {
        QH_ASSERT(task_read(line, strlen(line), &again) == QH_OK);
        QH_ASSERT(strcmp(again.place.node, task.place.node) == 0);
        QH_ASSERT(again.fault.kind == task.fault.kind && again.peer_count == task.peer_count);
        task_free(&again);
    }
    free(line);
    task_free(&task);
}

static void read_state(const char *text, size_t size)
{
    struct judge_state state;

    if (judge_read(text, size, &state) == QH_OK) {
        QH_ASSERT(state.node_count <= NODES_MAX && state.can_lose <= NODES_MAX);
        QH_ASSERT(strlen(judge_leader(&state)) <= NODE_NAME_LENGTH_MAX);
    }
}

/* The address and the ports become part of firewall rules. */
static void read_connection(const char *text, size_t size)
{
    char *line = strndup(text, size);
    struct connection connection;

    if (line != NULL && connection_parse(line, &connection)) {
        const char *address = connection.far_address;

        QH_ASSERT(address[0] != '\0' && address[strspn(address, "0123456789abcdef.:")] == '\0');
        QH_ASSERT(connection.far_port <= UINT16_MAX && connection.near_port <= UINT16_MAX);
    }
    free(line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    if (data[0] == 't') {
        read_task((const char *)data + 1, size - 1);
    } else if (data[0] == 's') {
        read_state((const char *)data + 1, size - 1);
    } else if (data[0] == 'n') {
        read_connection((const char *)data + 1, size - 1);
    } else {
        read_plan((struct bytes){.base = data, .size = size});
    }
    return 0;
}
