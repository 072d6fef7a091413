/* The file that describes a cluster and its faults. See plan.h. */
#include "chaos/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/scoped.h"
#include "config/values.h"
#include "history/limits.h"
#include "history/splitmix.h"

#define NODE_UNIT "quadhsmd"

/* A thread lists the keys twice a second, and needs further calls to change any. */
#define RATE_MIN 5u

/* ---- the officer and ssh ---- */

/* The URI of a key in a token is no path. */
static void read_user_key(const struct config_value *value)
{
    if (!config_has(value->section, "user")) {
        config_complain(value, NULL, "needs user: with the officer's name; add it");
    } else if (strncmp(value->text, "pkcs11:", 7) == 0) {
        value_text(value);
    } else {
        value->key->inner(value);
    }
}

/* The loader searches for a library whose name has no slash. */
static void read_user_module(const struct config_value *value)
{
    if (strchr(value->text, '/') == NULL) {
        value_text(value);
    } else {
        value->key->inner(value);
    }
}

/* The path becomes part of a command line for the remote shell, so it must have no character that a
 * shell interprets. */
static void read_program(const struct config_value *value)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/@%+";
    const char *text = value->text;

    if (text[0] == '\0' || text[0] == '-' || text[strspn(text, plain)] != '\0') {
        config_refuse(value, "cannot be run by ssh; write a path without blanks and quotes");
        return;
    }
    value->key->inner(value);
}

/* Read "user@host" or "host". It must not begin with '-', because ssh would take it for an option.
 */
static void read_login(const struct config_value *value)
{
    const char *text = value->text;
    size_t length = strlen(text);

    if (length == 0 || length > PLAN_SSH_LENGTH_MAX || text[0] == '-' ||
        strcspn(text, " \t\r\n\"'`$\\;&<>|(){}/") != length) {
        config_refuse(value,
                      "is not a host for ssh; write USER@HOST or a host of ssh's configuration");
        return;
    }
    value_store(value);
}

/* ---- hosts ---- */

/* The file is on the host of a node or client, so its path must be absolute for a remote one. */
static void read_host_path(const struct config_value *value)
{
    if (config_has(value->section, "ssh")) {
        value_absolute_path(value);
    } else {
        value->key->inner(value);
    }
}

static void read_unit(const struct config_value *value)
{
    if (value->text[0] == '-' || value->text[0] == '\0') {
        config_refuse(value, "is not a unit of systemd");
        return;
    }
    value->key->inner(value);
}

static void check_start(const struct config_value *section)
{
    struct plan_host *host = section->field;
    bool has_unit = config_has(section, "unit");

    if (host->start_count > 0 && has_unit) {
        config_complain(section, "start",
                        "and unit: cannot both start the node; remove one of them");
    }
    if (host->start_count > 0 || has_unit) {
        return;
    }
    if (!config_has(section, "ssh")) {
        config_complain(section, "start",
                        "is missing; say how to start the node, or write unit: quadhsmd if "
                        "systemd does, or ssh: for another machine");
        return;
    }
    host->unit = config_format(section, NODE_UNIT);
}

/* Reject names that would make a target ambiguous. */
static void check_host(const struct config_value *section)
{
    const struct plan *plan = section->file->config;
    const struct plan_host *host = section->field;

    if (strcmp(host->node, "leader") == 0 || strcmp(host->node, "all") == 0 ||
        strcmp(host->region, "leader") == 0 || strcmp(host->region, "all") == 0) {
        config_complain(section, "node",
                        "and region: must not be called leader or all, which are targets");
    }
    for (unsigned i = 0; i <= section->index && host->node[0] != '\0'; i++) {
        if (i < section->index && strcmp(plan->hosts[i].node, host->node) == 0) {
            config_complain(section, "node", "%s is the name of two hosts; give each its own",
                            host->node);
        }
        if (host->region[0] != '\0' && (strcmp(plan->hosts[i].region, host->node) == 0 ||
                                        strcmp(plan->hosts[i].node, host->region) == 0)) {
            config_complain(section, "region",
                            "a node and a region have the same name, so a target could mean "
                            "either; name them apart");
        }
    }
    check_start(section);
}

/* ---- faults ---- */

static bool hits_any(const struct plan *plan, const char *target)
{
    for (unsigned i = 0; i < plan->host_count; i++) {
        if (plan_hits(&plan->hosts[i], target)) {
            return true;
        }
    }
    return false;
}

bool plan_is_role(const struct plan *plan, const char *target)
{
    return (strcmp(target, "leader") == 0 || strcmp(target, "follower") == 0 ||
            strcmp(target, "replica") == 0) &&
           !hits_any(plan, target);
}

bool plan_has_target(const struct plan *plan, const char *target)
{
    return plan_is_role(plan, target) || hits_any(plan, target);
}

bool plan_hits(const struct plan_host *host, const char *target)
{
    return strcmp(target, "all") == 0 || strcmp(target, host->node) == 0 ||
           strcmp(target, host->region) == 0;
}

static void read_target(const struct config_value *value)
{
    if (!plan_has_target(value->file->config, value->text)) {
        config_refuse(
            value,
            "is not known; write a node or region of hosts:, leader, follower, replica or all");
        return;
    }
    value_store(value);
}

static void read_kind(const struct config_value *value)
{
    value_choice_of(value, fault_names());
}

/* The kind gives the defaults of the fault's other keys, which are read after it. */
static void preset_fault(const struct config_value *kind)
{
    struct fault *fault = kind->section->field;

    *fault = fault_default(fault->kind);
}

/* The row's min is in seconds. */
static void read_duration(const struct config_value *value)
{
    uint32_t seconds = 0;

    if (strcmp(value->text, "0") != 0 && (!duration_parse(value->text, &seconds) || seconds == 0)) {
        config_refuse(value, "is not a duration; write 30s, 10m or 1h30m");
    } else if (seconds < value->key->min || seconds > FAULT_DURATION_MAX_S) {
        config_refuse(value, "is out of range; write %us to 1d", value->key->min);
    } else {
        *(uint32_t *)value->field = seconds;
    }
}

static void read_amount(const struct config_value *value)
{
    const struct fault *fault = value->section->field;
    const char *help = fault_amount_help(fault->kind);

    if (help[0] == '\0') {
        config_refuse(value, "is not for %s, which has no amount", fault_name(fault->kind));
    } else if (!fault_read_amount(fault->kind, value->text, value->field)) {
        config_refuse(value, "does not fit %s; write %s", fault_name(fault->kind), help);
    }
}

static void check_fault(const struct config_value *section)
{
    const struct fault *fault = section->field;

    if (!fault_is_network(fault->kind) &&
        (config_has(section, "to") || config_has(section, "direction") ||
         config_has(section, "clients"))) {
        config_complain(section, "fault",
                        "has to:, direction: or clients:, which are for cut and the other faults "
                        "of the network");
    }
}

static void check_random(const struct config_value *section)
{
    static const enum fault_kind harmless[] = {FAULT_KILL, FAULT_FREEZE, FAULT_RESTART};
    const struct plan *plan = section->file->config;
    struct plan_random *random = section->field;

    random->seeded = config_has(section, "seed");
    if (random->duration_min_s > random->duration_max_s && random->duration_max_s > 0) {
        config_complain(section, "at_least", "is longer than for:; shorten it, or lengthen for:");
    }
    if (config_has(section, "long_every") || config_has(section, "long_for")) {
        config_require(section, "long_every");
        config_require(section, "long_for");
    }
    if (random->kind_count == 0) {
        random->kind_count = sizeof(harmless) / sizeof(harmless[0]);
        memcpy(random->kinds, harmless, sizeof(harmless));
    }
    if (random->target_count == 0) {
        random->target_count = plan->host_count;
        for (unsigned i = 0; i < plan->host_count; i++) {
            memcpy(random->targets[i], plan->hosts[i].node, sizeof(random->targets[i]));
        }
    }
}

/* ---- the workload ---- */

static void check_gateway(const struct config_value *section)
{
    bool kmip = config_has(section, "kmip"), transit = config_has(section, "transit");

    if (kmip + transit + config_has(section, "module") > 1) {
        config_complain(section, kmip ? "kmip" : "transit",
                        "is one of module:, kmip: and transit:; write a client for each");
    } else if (config_has(section, "tls_certificate") != kmip ||
               config_has(section, "tls_key") != kmip) {
        config_complain(section, "kmip",
                        "goes with tls_certificate: and tls_key:; write all three or none");
    } else if (config_has(section, "token_file") != transit) {
        config_complain(section, "transit", "and token_file: go together; write both or neither");
    } else if (config_has(section, "tls_ca") != (kmip || transit)) {
        config_complain(section, "tls_ca", "goes with kmip: or transit:; write both or neither");
    }
}

static void check_client(const struct config_value *section)
{
    const struct plan_workload *workload = section->section->field;
    const struct plan_client *client = section->field;
    bool taken = strcmp(client->name, PLAN_FAULTS_NAME) == 0;
    bool other_sets_pins = false;

    for (unsigned i = 0; i < section->index; i++) {
        taken = taken || strcmp(workload->clients[i].name, client->name) == 0;
        other_sets_pins = other_sets_pins || workload->clients[i].po_pin_file != NULL;
    }
    if (taken && client->name[0] != '\0') {
        config_complain(section, "name",
                        "\"%s\" already names a file of the run; choose another name",
                        client->name);
    }
    if (config_has(section, "po_pin_file") != config_has(section, "cu_pin_file")) {
        config_complain(section, "po_pin_file",
                        "and cu_pin_file: go together; write both or neither");
    } else if (config_has(section, "po_pin_file") && other_sets_pins) {
        config_complain(section, "po_pin_file",
                        "is for one client only, because two could lock the role cu; remove it");
    }
    check_gateway(section);
}

static void read_staleness(const struct config_value *value)
{
    uint32_t *seconds = value->field;

    if (!duration_parse(value->text, seconds) || *seconds == 0) {
        config_refuse(value, "is not a duration; write the partition's limit, such as 10s");
    }
}

#define GOAL_NAME(kind, key, ...) key,

static void check_workload(const struct config_value *section)
{
    static const char *const keys[GOAL_KINDS] = {GOAL_TABLE(GOAL_NAME)};
    struct plan_workload *workload = section->field;

    for (unsigned kind = 0; kind < GOAL_KINDS; kind++) {
        workload->goals[kind].set = config_has(section, keys[kind]);
    }
    for (unsigned i = 0; i < workload->client_count; i++) {
        if (workload->goals[GOAL_SIGNATURE_PAUSE].set && workload->clients[i].threads == 1) {
            config_complain(section, keys[GOAL_SIGNATURE_PAUSE],
                            "cannot be measured with one thread, which also waits for changes; "
                            "give client %s two threads or more",
                            workload->clients[i].name);
        }
    }
}

static void check_plan(const struct config_value *root)
{
    struct plan *plan = root->field;

    plan->workload.has_clock_error = config_has(root, "workload.clock_error_ms");
    if (!config_has(root, "log")) {
        plan->log = config_format(root, "%s.faults", root->file->problems.path);
    }
}

/* ---- the keys ---- */

#define SSH(member) CONFIG_FIELD(struct plan_ssh, member)
#define HOST(member) CONFIG_FIELD(struct plan_host, member)
#define FAULT(member) CONFIG_FIELD(struct fault, member)
#define RANDOM(member) CONFIG_FIELD(struct plan_random, member)
#define CLIENT(member) CONFIG_FIELD(struct plan_client, member)
#define CLIENT_PATH(member) read_host_path, CLIENT(member), .inner = value_home_path
#define WORKLOAD(member) CONFIG_FIELD(struct plan_workload, member)
#define GOAL_KEY(kind, key, ...) \
    {key, value_number, WORKLOAD(goals[GOAL_##kind].max), .max = UINT32_MAX, .example = "2000"},
#define PLAN(member) CONFIG_FIELD(struct plan, member)

static const struct config_key ssh_keys[] = {
    {"port", value_number, SSH(port), .min = 1, .max = UINT16_MAX, .example = "22"},
    {"identity", value_home_path, SSH(identity), .example = "~/.ssh/id_ed25519"},
    {"config", value_home_path, SSH(config), .example = "ssh_config"},
    {"sudo", value_bool, SSH(sudo), .preset = "false"},
    {"program", read_program, SSH(program), .inner = value_text, .preset = "quadhsm-chaos"},
    {0},
};

static const struct config_key host_keys[] = {
    {"node", value_name, HOST(node), .required = true, .example = "alpha"},
    {"region", value_name, HOST(region), .required = true, .example = "east"},
    {"ssh", read_login, HOST(ssh), .example = "root@10.0.0.1"},
    {"config", read_host_path, HOST(config), .inner = value_path,
     .preset = "/etc/quadhsm/node.yaml"},
    {"unit", read_unit, HOST(unit), .inner = value_text, .example = NODE_UNIT},
    /* The array has one more element than the list, for the final NULL. */
    {"start", value_text, HOST(start[0]), .entries_max = TASK_WORDS_MAX,
     .count_offset = offsetof(struct plan_host, start_count),
     .example = "quadhsmd, --config, alpha.yaml"},
    {0},
};

static const struct config_key fault_keys[] = {
    {"fault", read_kind, FAULT(kind), .required = true, .example = "kill", .check = preset_fault},
    {"target", read_target, FAULT(target), .required = true, .example = "alpha"},
    {"for", read_duration, FAULT(duration_s), .example = "30s"},
    {"pause", read_duration, FAULT(pause_s), .example = "5s"},
    {"allow_loss", value_bool, FAULT(allow_loss), .preset = "false"},
    {"by", read_amount, FAULT(amount), .example = "50ms"},
    {"to", read_target, FAULT(to), .example = "west"},
    {"direction", value_choice, FAULT(direction), .choices = fault_directions, .preset = "both"},
    {"clients", value_bool, FAULT(clients), .preset = "false"},
    {"root_disk", value_bool, FAULT(root_disk), .preset = "false"},
    {0},
};

static const struct config_key random_keys[] = {
    {"rounds", value_number, RANDOM(rounds), .min = 1, .max = PLAN_ROUNDS_MAX, .required = true,
     .example = "20"},
    {"seed", value_number, RANDOM(seed), .max = UINT32_MAX, .example = "7"},
    {"faults", read_kind, CONFIG_LIST(struct plan_random, kinds, kind_count), .entries_min = 1,
     .example = "kill, freeze"},
    {"targets", read_target, CONFIG_LIST(struct plan_random, targets, target_count),
     .entries_min = 1, .example = "alpha, beta"},
    {"for", read_duration, RANDOM(duration_max_s), .min = 1, .preset = "10s"},
    {"at_least", read_duration, RANDOM(duration_min_s), .min = 1, .preset = "1s"},
    {"long_every", value_number, RANDOM(long_every), .min = 1, .max = PLAN_ROUNDS_MAX,
     .example = "10"},
    {"long_for", read_duration, RANDOM(long_s), .min = 1, .example = "15m"},
    {"pause", read_duration, RANDOM(pause_s), .preset = "5s"},
    {"clients", value_bool, RANDOM(clients), .preset = "false"},
    {0},
};

static const struct config_key client_keys[] = {
    {"name", value_client_name, CLIENT(name), .required = true, .example = "www1"},
    {"ssh", read_login, CLIENT(ssh), .example = "root@10.0.1.1"},
    {"config", CLIENT_PATH(config), .required = true, .example = "/etc/load/client.yaml"},
    {"module", CLIENT_PATH(module), .example = "/usr/lib/libquadhsm-pkcs11.so"},
    {"pin_file", CLIENT_PATH(pin_file), .required = true, .example = "/etc/load/co.pin"},
    {"po_pin_file", CLIENT_PATH(po_pin_file), .example = "/etc/load/po.pin"},
    {"cu_pin_file", CLIENT_PATH(cu_pin_file), .example = "/etc/load/cu.pin"},
    {"kmip", value_text, CLIENT(kmip), .example = "gw1.example:5696,gw2.example:5696"},
    {"transit", value_text, CLIENT(transit), .example = "gw1.example:8200,gw2.example:8200"},
    {"tls_ca", CLIENT_PATH(tls_ca), .example = "/etc/load/web.crt"},
    {"tls_certificate", CLIENT_PATH(tls_certificate), .example = "/etc/load/kmip.crt"},
    {"tls_key", CLIENT_PATH(tls_key), .example = "/etc/load/kmip.key"},
    {"token_file", CLIENT_PATH(token_file), .example = "/etc/load/load.token"},
    {"processes", value_number, CLIENT(processes), .min = 1, .max = RUN_PROCESSES_MAX,
     .preset = "2"},
    {"threads", value_number, CLIENT(threads), .min = 1, .max = RUN_THREADS_MAX, .preset = "4"},
    {"rate", value_number, CLIENT(rate), .min = RATE_MIN, .max = RUN_RATE_MAX, .preset = "50"},
    {0},
};

static const struct config_key workload_keys[] = {
    {"partition", value_text, WORKLOAD(partition), .required = true, .example = "load"},
    {"max_staleness", read_staleness, WORKLOAD(max_staleness_s), .example = "10s"},
    {"clock_error_ms", value_number, WORKLOAD(clock_error_ms), .max = CLOCK_ERROR_MAX_MS,
     .example = "5"},
    GOAL_TABLE(GOAL_KEY) /* the limits */
    {"clients", .keys = client_keys, CONFIG_LIST(struct plan_workload, clients, client_count),
     .entries_min = 1, .required = true, .check = check_client},
    {0},
};

static const struct config_key plan_keys[] = {
    {"cluster", value_name, PLAN(cluster), .required = true, .example = "example"},
    {"test", value_bool, PLAN(test), .preset = "false"},
    {"client", value_home_path, PLAN(client), .example = "admin/client.yaml"},
    {"password_file", value_home_path, PLAN(password_file), .example = "so.password"},
    {"user", value_text, PLAN(user), .example = "anna"},
    {"user_key", read_user_key, PLAN(user_key), .inner = value_home_path, .example = "anna.pem"},
    {"user_module", read_user_module, PLAN(user_module), .inner = value_home_path,
     .example = "/usr/lib/softhsm/libsofthsm2.so"},
    {"recovery_file", value_absolute_path, PLAN(recovery_file), .example = "/root/recovery.txt"},
    {"log", value_home_path, PLAN(log), .example = "faults.jsonl"},
    {"ssh", .keys = ssh_keys, PLAN(ssh)},
    {"hosts", .keys = host_keys, CONFIG_LIST(struct plan, hosts, host_count), .entries_min = 1,
     .required = true, .check = check_host},
    {"faults", .keys = fault_keys, CONFIG_LIST(struct plan, faults, fault_count),
     .check = check_fault},
    {"random", .keys = random_keys, PLAN(random), .check = check_random},
    {"workload", .keys = workload_keys, PLAN(workload), .check = check_workload},
    {0},
};

const struct config_key plan_root = {.keys = plan_keys, .check = check_plan};

/* ---- the file ---- */

QH_RESULT plan_parse(const char *path, struct bytes text, struct plan **ret_plan, char **ret_error)
{
    return value_parse(&plan_root, sizeof **ret_plan, path, text, ret_plan, ret_error);
}

QH_RESULT plan_load(const char *path, struct plan **ret_plan, char **ret_error)
{
    SCOPED(buffer_free) struct buffer text = {0};
    /* Fault records hold absolute paths, so that `undo` works from any directory. */
    MEMORY_SCOPED char *whole = realpath(path, NULL);
    enum qh_err err = config_read_file(path, &text, ret_error);

    return err == QH_OK
               ? plan_parse(whole != NULL ? whole : path, buffer_bytes(text), ret_plan, ret_error)
               : err;
}

void plan_free(struct plan *plan)
{
    value_free(&plan_root, plan);
}

/* ---- random rounds ---- */

/* Draw a host that belongs to @target and is not the node @except. Returns NULL if there is none.
 */
static const struct plan_host *draw_host(const struct plan *plan, const char *target,
                                         const char *except, uint64_t *state)
{
    const struct plan_host *hosts[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < plan->host_count; i++) {
        if (plan_hits(&plan->hosts[i], target) && strcmp(plan->hosts[i].node, except) != 0) {
            hosts[count++] = &plan->hosts[i];
        }
    }
    return count > 0 ? hosts[splitmix_next(state) % count] : NULL;
}

/* Draw a node of the target and any other node. A role as the target stays as it is. */
static void draw_link(const struct plan *plan, struct fault *fault, uint64_t *state)
{
    const struct plan_host *near = draw_host(plan, fault->target, "", state);
    const struct plan_host *far = near != NULL ? draw_host(plan, "all", near->node, state) : NULL;

    if (far != NULL) {
        memcpy(fault->target, near->node, sizeof(fault->target));
        memcpy(fault->to, far->node, sizeof(fault->to));
    }
}

struct fault plan_round(const struct plan *plan, unsigned seed, unsigned index)
{
    const struct plan_random *random = &plan->random;
    uint64_t state = ((uint64_t)seed << 32) | index;
    struct fault fault = fault_default(random->kinds[splitmix_next(&state) % random->kind_count]);
    uint32_t durations = random->duration_max_s - random->duration_min_s + 1;

    memcpy(fault.target, random->targets[splitmix_next(&state) % random->target_count],
           sizeof(fault.target));
    if (fault.duration_s > 0) {
        fault.duration_s = random->duration_min_s + (uint32_t)(splitmix_next(&state) % durations);
        if (random->long_every > 0 && (index + 1) % random->long_every == 0) {
            fault.duration_s = random->long_s;
        }
    }
    if (fault.kind == FAULT_CUT_LINK) {
        draw_link(plan, &fault, &state);
    } else if (random->clients && fault_is_network(fault.kind)) {
        fault.clients = splitmix_next(&state) % 2 == 0;
    }
    fault.draw = 1 + (uint32_t)(splitmix_next(&state) % UINT32_MAX);
    fault.allow_loss = random->allow_loss && fault_loses_changes(fault.kind);
    fault.pause_s = random->pause_s;
    return fault;
}
