/* Tasks as JSON. See task.h. */
#include "chaos/task.h"

#include <stdio.h>
#include <string.h>

#include "base/scoped.h"

static const char *const actions[] = {"look", "fault", "undo", NULL};

static json_t *words_json(const char *const *words)
{
    json_t *list = json_array();

    for (; *words != NULL; words++) {
        (void)json_array_append_new(list, json_string(*words));
    }
    return list;
}

static json_t *peers_json(const struct task *task)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < task->peer_count; i++) {
        (void)json_array_append_new(list, json_pack("{s:s, s:i, s:b}", "host", task->peers[i].host,
                                                    "port", (int)task->peers[i].port, "of_clients",
                                                    (int)task->peers[i].of_clients));
    }
    return list;
}

QH_RESULT task_write(const struct task *task, char **ret_line)
{
    const struct fault *fault = &task->fault;
    json_auto_t *json = json_pack(
        "{s:s, s:s, s:s, s:s*, s:o, s:s, s:s, s:I, s:I, s:b, s:s, s:b, s:b, s:o, s:i}", "do",
        actions[task->action], "node", task->place.node, "config", task->place.config, "unit",
        task->place.unit, "start", words_json(task->place.start), "fault", fault_name(fault->kind),
        "target", fault->target, "amount", (json_int_t)fault->amount, "for_s",
        (json_int_t)fault->duration_s, "every_kind", (int)task->every_kind, "direction",
        fault_directions[fault->direction], "clients", (int)fault->clients, "root_disk",
        (int)fault->root_disk, "peers", peers_json(task), "pid", task->pid);
    MEMORY_SCOPED char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;

    return text != NULL && asprintf(ret_line, "%s\n", text) >= 0 ? QH_OK : QH_ENOMEM;
}

static bool read_words(const json_t *list, const char **ret_words)
{
    size_t count = json_array_size(list);

    if (!json_is_array(list) || count > TASK_WORDS_MAX) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        ret_words[i] = json_string_value(json_array_get(list, i));
        if (ret_words[i] == NULL) {
            return false;
        }
    }
    return true;
}

/* The addresses are validated because they become part of firewall rules. */
static bool read_peers(const json_t *list, struct task *task)
{
    size_t count = json_array_size(list);

    if (!json_is_array(list) || count > TASK_PEERS_MAX) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        const json_t *peer = json_array_get(list, i);
        const char *host = json_string_value(json_object_get(peer, "host"));
        json_int_t port = json_integer_value(json_object_get(peer, "port"));

        if (host == NULL || !config_host_valid(host) || port < 1 || port > UINT16_MAX) {
            return false;
        }
        (void)snprintf(task->peers[i].host, sizeof(task->peers[i].host), "%s", host);
        task->peers[i].port = (unsigned)port;
        task->peers[i].of_clients = json_is_true(json_object_get(peer, "of_clients"));
    }
    task->peer_count = (unsigned)count;
    return true;
}

static bool read_json(json_t *json, struct task *task)
{
    struct task_place *place = &task->place;
    const char *action, *kind, *target, *direction;
    int every_kind, clients, root_disk;
    json_int_t amount, duration_s;
    json_t *start, *peers;
    unsigned index, way, which;

    if (json_unpack(
            json, "{s:s, s:s, s:s, s?s, s:o, s:s, s:s, s:I, s:I, s:b, s:s, s:b, s:b, s:o, s:i}",
            "do", &action, "node", &place->node, "config", &place->config, "unit", &place->unit,
            "start", &start, "fault", &kind, "target", &target, "amount", &amount, "for_s",
            &duration_s, "every_kind", &every_kind, "direction", &direction, "clients", &clients,
            "root_disk", &root_disk, "peers", &peers, "pid", &task->pid) != 0 ||
        !fault_find(fault_directions, direction, &way) || !read_peers(peers, task) ||
        !fault_find(actions, action, &index) || !read_words(start, place->start) ||
        !fault_find(fault_names(), kind, &which) || strlen(target) >= sizeof(task->fault.target) ||
        duration_s < 0 || duration_s > FAULT_DURATION_MAX_S) {
        return false;
    }
    task->action = (enum task_action)index;
    task->every_kind = every_kind != 0;
    task->fault = (struct fault){.kind = (enum fault_kind)which,
                                 .direction = (enum fault_direction)way,
                                 .clients = clients != 0,
                                 .root_disk = root_disk != 0,
                                 .amount = amount,
                                 .duration_s = (uint32_t)duration_s};
    memcpy(task->fault.target, target, strlen(target) + 1);
    return place->unit != NULL || place->start[0] != NULL;
}

QH_RESULT task_read(const char *line, size_t size, struct task *ret_task)
{
    json_t *json = size <= TASK_SIZE_MAX ? json_loadb(line, size, 0, NULL) : NULL;
    struct task task = {.json = json};

    if (json == NULL || !read_json(json, &task)) {
        json_decref(json);
        return QH_EMALFORMED;
    }
    *ret_task = task;
    return QH_OK;
}

void task_free(struct task *task)
{
    json_decref(task->json);
    task->json = NULL;
}
