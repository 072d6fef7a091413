/* Reads what scripts/look.sh and gateway_look.sh print. The words of hosts and nodes become enums
 * here, and nowhere else. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/base64.h"
#include "cli/deploy/session.h"

/* Copy the value of the line "NAME=VALUE". */
static void find_line(const char *text, const char *name, char *ret_value, size_t room)
{
    size_t length = strlen(name);

    ret_value[0] = '\0';
    while (text != NULL && *text != '\0') {
        if (strncmp(text, name, length) == 0 && text[length] == '=') {
            text += length + 1;
            (void)snprintf(ret_value, room, "%.*s", (int)strcspn(text, "\n"), text);
            return;
        }
        text = strchr(text, '\n');
        text = text != NULL ? text + 1 : NULL;
    }
}

static uint64_t find_count(const char *text, const char *key)
{
    char value[24];

    find_line(text, key, value, sizeof value);
    return strtoull(value, NULL, 10);
}

static bool says(const char *text, const char *name, const char *wanted)
{
    char value[16];

    find_line(text, name, value, sizeof(value));
    return strcmp(value, wanted) == 0;
}

static void copy_json(const json_t *object, const char *key, char *ret_text, size_t room)
{
    (void)snprintf(ret_text, room, "%s", cli_json_field_text(object, key));
}

/* Join the rest of all lines that begin with @prefix. Returns NULL if there is none. */
static char *collect_lines(const char *text, const char *prefix)
{
    char *all = NULL;
    size_t size = 0;

    for (size_t length; *text != '\0'; text += length + (text[length] != '\0')) {
        length = strcspn(text, "\n");
        if (strncmp(text, prefix, strlen(prefix)) == 0) {
            all = all != NULL ? all : calloc(1, strlen(text) + 1);
            QH_ASSERT(all != NULL); /* Otherwise the file would seem to be missing. */
            memcpy(all + size, text + strlen(prefix), length - strlen(prefix));
            size += length - strlen(prefix);
            all[size++] = '\n';
        }
    }
    return all;
}

static enum deploy_state state_of(const char *word, bool runs)
{
    enum deploy_state state = HOST_EMPTY;

    while (state < HOST_UNKNOWN && strcmp(word, deploy_state_name(state)) != 0) {
        state++;
    }
    return word[0] != '\0' ? state : runs ? HOST_SILENT : HOST_DOWN;
}

static void read_node(const char *text, struct deploy_seen *seen)
{
    const char *status = strstr(text, "\nstatus=\n");
    JSON_SCOPED json_t *node =
        status != NULL ? json_loads(status + 9, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    const json_t *survivor = json_object_get(node, "survivor");
    char numbers[140], *rest = numbers;

    find_line(text, "identity", numbers, sizeof(numbers));
    seen->origin = strtoull(rest, &rest, 10);
    seen->raft_id = strtoull(rest, &rest, 10);
    seen->generation = strtoull(rest, &rest, 10);
    (void)strtoull(rest, &rest, 10);
    seen->generation *= strtoull(rest, NULL, 10) & 1u; /* A joiner may still have the first one. */
    seen->state = state_of(cli_json_field_text(node, "state"), seen->runs);
    if (seen->state == HOST_EMPTY && seen->has_data && !seen->has_request) {
        seen->state = HOST_DOWN; /* It has joined, and could not start. */
    }
    copy_json(node, "node", seen->node, sizeof(seen->node));
    copy_json(node, "cluster_id", seen->cluster_id, sizeof(seen->cluster_id));
    copy_json(node, "cluster", seen->cluster, sizeof(seen->cluster));
    copy_json(node, "version", seen->build, sizeof(seen->build));
    seen->kind = node_kind_from_name(cli_json_field_text(node, "role"));
    seen->leading = json_is_true(json_object_get(node, "leading"));
    seen->alone = json_is_true(json_object_get(node, "alone"));
    seen->can_freeze = json_object_get(node, "frozen") != NULL;
    seen->revision = (uint64_t)cli_json_field(node, "revision");
    seen->freeze_revision = (uint64_t)cli_json_field(node, "freeze_revision");
    seen->reseals = (uint64_t)cli_json_field(node, "reseals");
    seen->survivor = (struct deploy_survivor){
        .known = json_is_object(survivor),
        .last_term = (uint64_t)cli_json_field(survivor, "last_term"),
        .last_index = (uint64_t)cli_json_field(node, "last_index"),
        .has_key_file = strcmp(cli_json_field_text(node, "unlock"), "file") == 0,
        .key_lost = json_is_true(json_object_get(survivor, "key_lost")),
        .differs = json_is_true(json_object_get(node, "differs")),
        .recovered = says(text, "recovered", "yes"),
    };
    copy_json(survivor, "shares", seen->survivor.shares, sizeof(seen->survivor.shares));
}

static void choose_packages(const struct deploy_packages *packages, const char *text, bool gateway,
                            struct deploy_seen *seen)
{
    struct deploy_system system;

    if (packages->count == 0) {
        return;
    }
    find_line(text, "system", system.id, sizeof(system.id));
    find_line(text, "manager", system.manager, sizeof(system.manager));
    find_line(text, "processor", system.processor, sizeof(system.processor));
    find_line(text, "architecture", system.architecture, sizeof(system.architecture));
    find_line(text, "glibc", system.glibc, sizeof(system.glibc));
    find_line(text, "format", system.format, sizeof(system.format));
    find_line(text, "rival", system.rival, sizeof(system.rival));
    seen->choice = deploy_packages_choose(packages, &system, gateway, seen->refusal);
}

static void read_copy(const char *text, struct deploy_seen *seen, struct deploy_copy *copy)
{
    MEMORY_SCOPED char *job = collect_lines(text, "job=");
    MEMORY_SCOPED char *stolen = collect_lines(text, "stolen=");
    MEMORY_SCOPED char *authority = collect_lines(text, "authority=");
    SCOPED(buffer_free) struct buffer der = {NULL, 0};

    if (authority != NULL && buffer_new(strlen(authority), &der) == QH_OK &&
        base64_decode(authority, strlen(authority), BASE64_PADDED, "\n", der.base, der.size,
                      &der.size) &&
        der.size > 0) {
        deploy_fingerprint_der(buffer_bytes(der), seen->authority);
    }
    if (copy != NULL) {
        *copy = (struct deploy_copy){json_loads(job, 0, NULL), json_loads(stolen, 0, NULL), der};
        der = (struct buffer){NULL, 0};
    }
}

void deploy_look_read(const struct deploy_host *host, const char *text, const char *wanted,
                      const struct deploy_packages *packages, struct deploy_seen *ret_seen,
                      struct deploy_copy *ret_copy)
{
    MEMORY_SCOPED char *present = collect_lines(text, "present=");
    MEMORY_SCOPED char *applied = collect_lines(text, "applied=");

    *ret_seen = (struct deploy_seen){
        .runs = says(text, "service", "active"),
        .unix_s = find_count(text, "now"),
        .former_build = says(text, "former", "yes"),
        .replaced_libraries = says(text, "libraries", "replaced"),
        .has_old_data = says(text, "aside", "yes"),
        .has_data = says(text, "data", "yes"),
        .has_marker = says(text, "marker", "yes"),
        .has_request = says(text, "request", "yes"),
        .other_certificate = says(text, "certificate", "other"),
        .unstarted = says(text, "unstarted", "yes"),
        .wrong_file = says(text, "wrong", "yes"),
        .forgets_users = says(text, "reassign", "unknown"),
        .has_chaos = says(text, "chaos", "yes"),
        .has_firewalld = says(text, "firewalld", "active"),
        .compared = says(text, "compared", "1") - says(text, "compared", "-1"),
        .has_timer = says(text, "timer", "enabled") && says(text, "ticks", "active"),
        .half_timer = says(text, "timer", "enabled") != says(text, "ticks", "active"),
        .retention = {(unsigned)find_count(text, "daily"), (unsigned)find_count(text, "monthly")},
        .no_metrics = says(text, "metrics", "failed"),
    };
    find_line(text, "version", ret_seen->version, sizeof(ret_seen->version));
    find_line(text, "service", ret_seen->service, sizeof(ret_seen->service));
    find_line(text, "copies", ret_seen->copies, sizeof(ret_seen->copies));
    read_node(text, ret_seen);
    read_copy(text, ret_seen, ret_copy);
    choose_packages(packages, text, host->is_gateway, ret_seen);
    deploy_edits_judge(host, present, applied, wanted, ret_seen->has_data, &ret_seen->edits);
}
