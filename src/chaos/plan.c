/* The file that describes a cluster and its faults. See plan.h. */
#include "chaos/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "chaos/plan_private.h"
#include "config/values.h"

#define NODE_CONFIG "/etc/quadhsm/node.yaml"
#define NODE_UNIT "quadhsmd"
#define PROGRAM "quadhsm-chaos"

/* The file as libcyaml loads it. Values are strings, or NULL if the key is missing. */
struct raw_ssh {
    char *port, *identity, *config, *sudo, *program;
};
struct raw_host {
    char *node, *region, *ssh, *config, *unit;
    char **start;
    unsigned start_count;
};
struct raw_fault {
    char *fault, *target, *duration, *pause, *allow_loss;
    char *by, *to, *direction, *clients, *root_disk;
};
struct raw_random {
    char *rounds, *seed, *duration, *pause;
    char **faults, **targets;
    unsigned faults_count, targets_count;
};
struct raw_plan {
    char *cluster, *test, *client, *password_file, *user, *user_key, *user_module, *log;
    struct raw_ssh *ssh;
    struct raw_random *random;
    struct raw_workload *workload;
    struct raw_host *hosts;
    struct raw_fault *faults;
    unsigned hosts_count, faults_count;
};

static const cyaml_schema_value_t text_schema = {
    CYAML_VALUE_STRING(CYAML_FLAG_POINTER, char, 0, CYAML_UNLIMITED),
};
static const cyaml_schema_field_t ssh_fields[] = {
    TEXT("port", MAY, raw_ssh, port),       TEXT("identity", MAY, raw_ssh, identity),
    TEXT("config", MAY, raw_ssh, config),   TEXT("sudo", MAY, raw_ssh, sudo),
    TEXT("program", MAY, raw_ssh, program), CYAML_FIELD_END,
};
static const cyaml_schema_field_t host_fields[] = {
    TEXT("node", MUST, raw_host, node),
    TEXT("region", MUST, raw_host, region),
    TEXT("ssh", MAY, raw_host, ssh),
    TEXT("config", MAY, raw_host, config),
    TEXT("unit", MAY, raw_host, unit),
    LIST("start", MAY, raw_host, start, &text_schema),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t host_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, struct raw_host, host_fields),
};
static const cyaml_schema_field_t fault_fields[] = {
    TEXT("fault", MUST, raw_fault, fault),
    TEXT("target", MUST, raw_fault, target),
    TEXT("for", MAY, raw_fault, duration),
    TEXT("pause", MAY, raw_fault, pause),
    TEXT("allow_loss", MAY, raw_fault, allow_loss),
    TEXT("by", MAY, raw_fault, by),
    TEXT("to", MAY, raw_fault, to),
    TEXT("direction", MAY, raw_fault, direction),
    TEXT("clients", MAY, raw_fault, clients),
    TEXT("root_disk", MAY, raw_fault, root_disk),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t fault_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, struct raw_fault, fault_fields),
};
static const cyaml_schema_field_t random_fields[] = {
    TEXT("rounds", MUST, raw_random, rounds),
    TEXT("seed", MAY, raw_random, seed),
    LIST("faults", MAY, raw_random, faults, &text_schema),
    LIST("targets", MAY, raw_random, targets, &text_schema),
    TEXT("for", MAY, raw_random, duration),
    TEXT("pause", MAY, raw_random, pause),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t plan_fields[] = {
    TEXT("cluster", MUST, raw_plan, cluster),
    TEXT("test", MAY, raw_plan, test),
    TEXT("client", MAY, raw_plan, client),
    TEXT("password_file", MAY, raw_plan, password_file),
    TEXT("user", MAY, raw_plan, user),
    TEXT("user_key", MAY, raw_plan, user_key),
    TEXT("user_module", MAY, raw_plan, user_module),
    TEXT("log", MAY, raw_plan, log),
    CYAML_FIELD_MAPPING_PTR("ssh", MAY, struct raw_plan, ssh, ssh_fields),
    LIST("hosts", MUST, raw_plan, hosts, &host_schema),
    LIST("faults", MAY, raw_plan, faults, &fault_schema),
    CYAML_FIELD_MAPPING_PTR("random", MAY, struct raw_plan, random, random_fields),
    CYAML_FIELD_MAPPING_PTR("workload", MAY, struct raw_plan, workload, plan_workload_fields),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t plan_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, struct raw_plan, plan_fields),
};

static const struct document_example examples[] = {
    {"cluster", "cluster: example"},
    {"client", "client: admin/client.yaml"},
    {"password_file", "password_file: so.password"},
    {"user", "user: anna"},
    {"user_key", "user_key: anna.pem"},
    {"user_module", "user_module: /usr/lib/softhsm/libsofthsm2.so"},
    {"log", "log: faults.jsonl"},
    {"ssh", "\"ssh:\" and below it \"  identity: ~/.ssh/id_ed25519\""},
    {"ssh.identity", "identity: ~/.ssh/id_ed25519"},
    {"ssh.config", "config: ssh_config"},
    {"hosts", "\"hosts:\" and below it \"  - node: alpha\""},
    {"hosts[]", "\"- node: alpha\", and the host's other keys below node"},
    {"hosts[].node", "node: alpha"},
    {"hosts[].region", "region: east"},
    {"hosts[].ssh", "ssh: root@10.0.0.1"},
    {"hosts[].config", "config: /etc/quadhsm/node.yaml"},
    {"hosts[].unit", "unit: quadhsmd"},
    {"hosts[].start", "start: [quadhsmd, --config, alpha.yaml]"},
    {"faults", "\"faults:\" and below it \"  - {fault: kill, target: alpha}\""},
    {"faults[]", "- {fault: kill, target: alpha}"},
    {"faults[].fault", "fault: kill"},
    {"faults[].target", "target: alpha"},
    {"faults[].for", "for: 30s"},
    {"faults[].pause", "pause: 5s"},
    {"faults[].by", "by: 50ms"},
    {"faults[].to", "to: west"},
    {"random", "\"random:\" and below it \"  rounds: 20\""},
    {"random.rounds", "rounds: 20"},
    {"random.faults", "faults: [kill, freeze]"},
    {"random.targets", "targets: [alpha, beta]"},
    {"random.for", "for: 10s"},
    {"random.pause", "pause: 5s"},
    {"workload", "\"workload:\" and below it \"  partition: load\""},
    {"workload.partition", "partition: load"},
    {"workload.clients", "\"clients:\" and below it \"  - name: www1\""},
    {"workload.clients[]", "- {name: www1, config: load/client.yaml, pin_file: co.pin}"},
    {"workload.clients[].name", "name: www1"},
    {"workload.clients[].config", "config: /etc/load/client.yaml"},
    {"workload.clients[].pin_file", "pin_file: /etc/load/co.pin"},
    {NULL, NULL},
};

/* Build a key such as "hosts[2].node". */
static const char *key_of(char room[KEY_ROOM], const char *list, unsigned index, const char *member)
{
    (void)snprintf(room, KEY_ROOM, "%s[%u].%s", list, index + 1, member);
    return room;
}

static void read_duration(struct document *document, const char *key, const char *text,
                          uint32_t min_s, uint32_t *ret_seconds)
{
    uint32_t seconds = 0;

    if (text == NULL) {
        return;
    }
    if (strcmp(text, "0") != 0 && (!duration_parse(text, &seconds) || seconds == 0)) {
        document_complain(document, key, "\"%.80s\" is not a duration; write 30s, 10m or 1h30m",
                          text);
    } else if (seconds < min_s || seconds > FAULT_DURATION_MAX_S) {
        document_complain(document, key, "\"%.80s\" is out of range; write %us to 1d", text, min_s);
    } else {
        *ret_seconds = seconds;
    }
}

/* ---- ssh ---- */

/* Errors: only QH_ENOMEM. */
QH_RESULT plan_read_path(struct document *document, const char *key, const char *text,
                         const char *folder, char **ret_path)
{
    const char *home = getenv("HOME");
    char *path = NULL;
    enum qh_err err;

    if (text != NULL && strncmp(text, "~/", 2) == 0 && home != NULL &&
        asprintf(&path, "%s/%s", home, text + 2) < 0) {
        return QH_ENOMEM;
    }
    err = value_path(document, key, path != NULL ? path : text, folder, ret_path);
    free(path);
    return err;
}

static QH_RESULT copy_text(const char *text, char **ret_text)
{
    *ret_text = text != NULL ? strdup(text) : NULL;
    return text == NULL || *ret_text != NULL ? QH_OK : QH_ENOMEM;
}

/* The path becomes part of a command line for the remote shell, so it must have no character that a
 * shell interprets. */
static QH_RESULT read_program(struct document *document, const char *text, char **ret_program)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/@%+";

    if (text[0] == '\0' || text[0] == '-' || text[strspn(text, plain)] != '\0') {
        document_complain(document, "ssh.program",
                          "\"%.80s\" cannot be run by ssh; write a path without blanks and quotes",
                          text);
        return QH_OK;
    }
    return copy_text(text, ret_program);
}

static QH_RESULT read_ssh(struct document *document, const struct raw_ssh *raw, const char *folder,
                          struct plan_ssh *ssh)
{
    static const struct raw_ssh nothing;
    enum qh_err err;

    if (raw == NULL) {
        raw = &nothing;
    }
    value_number(document, "ssh.port", raw->port, 1, UINT16_MAX, &ssh->port);
    value_bool(document, "ssh.sudo", raw->sudo, &ssh->sudo);
    err = read_program(document, raw->program != NULL ? raw->program : PROGRAM, &ssh->program);
    if (err == QH_OK) {
        err = plan_read_path(document, "ssh.identity", raw->identity, folder, &ssh->identity);
    }
    return err == QH_OK ? plan_read_path(document, "ssh.config", raw->config, folder, &ssh->config)
                        : err;
}

/* ---- hosts ---- */

/* The text must not begin with '-', because ssh would take it for an option. */
void plan_read_login(struct document *document, const char *key, const char *text,
                     char ret_ssh[PLAN_SSH_LENGTH_MAX + 1])
{
    size_t length = text != NULL ? strlen(text) : 0;

    if (text == NULL) {
        return;
    }
    if (length == 0 || length > PLAN_SSH_LENGTH_MAX || text[0] == '-' ||
        strcspn(text, " \t\r\n\"'`$\\;&<>|(){}/") != length) {
        document_complain(document, key,
                          "\"%.80s\" is not a host for ssh; write USER@HOST or a host of ssh's "
                          "configuration",
                          text);
        return;
    }
    memcpy(ret_ssh, text, length + 1);
}

static QH_RESULT read_start(struct document *document, const struct raw_host *raw, unsigned index,
                            struct plan_host *host)
{
    bool remote = raw->ssh != NULL;
    char key[KEY_ROOM];
    enum qh_err err = QH_OK;

    if (raw->start != NULL && (raw->start_count == 0 || raw->start_count > TASK_WORDS_MAX)) {
        document_complain(document, key_of(key, "hosts", index, "start"),
                          "has %u words; write 1 to %u", raw->start_count, TASK_WORDS_MAX);
        return QH_OK;
    }
    if (raw->start != NULL && raw->unit != NULL) {
        document_complain(document, key_of(key, "hosts", index, "start"),
                          "and unit: cannot both start the node; remove one of them");
        return QH_OK;
    }
    if (raw->start == NULL && raw->unit == NULL && !remote) {
        document_complain(document, key_of(key, "hosts", index, "start"),
                          "is missing; say how to start the node, or write unit: quadhsmd if "
                          "systemd does, or ssh: for another machine");
        return QH_OK;
    }
    for (unsigned i = 0; err == QH_OK && i < raw->start_count; i++) {
        err = copy_text(raw->start[i], &host->start[i]);
    }
    if (err == QH_OK && raw->start == NULL) {
        const char *unit = raw->unit != NULL ? raw->unit : NODE_UNIT;

        if (unit[0] == '-' || unit[0] == '\0') {
            document_complain(document, key_of(key, "hosts", index, "unit"),
                              "\"%.80s\" is not a unit of systemd", unit);
        }
        err = copy_text(unit, &host->unit);
    }
    return err;
}

/* Reject names that would make a target ambiguous. */
static void check_names(struct document *document, const struct plan *plan, unsigned index)
{
    const struct plan_host *host = &plan->hosts[index];
    char key[KEY_ROOM];

    if (strcmp(host->node, "leader") == 0 || strcmp(host->node, "all") == 0 ||
        strcmp(host->region, "leader") == 0 || strcmp(host->region, "all") == 0) {
        document_complain(document, key_of(key, "hosts", index, "node"),
                          "and region: must not be called leader or all, which are targets");
    }
    for (unsigned i = 0; i <= index; i++) {
        if (i < index && strcmp(plan->hosts[i].node, host->node) == 0 && host->node[0] != '\0') {
            document_complain(document, key_of(key, "hosts", index, "node"),
                              "%s is the name of two hosts; give each its own", host->node);
        }
        if ((strcmp(plan->hosts[i].region, host->node) == 0 ||
             strcmp(plan->hosts[i].node, host->region) == 0) &&
            host->node[0] != '\0' && host->region[0] != '\0') {
            document_complain(document, key_of(key, "hosts", index, "region"),
                              "a node and a region have the same name, so a target could mean "
                              "either; name them apart");
        }
    }
}

static QH_RESULT read_host(struct document *document, const struct raw_host *raw, unsigned index,
                           const char *folder, struct plan *plan)
{
    struct plan_host *host = &plan->hosts[index];
    char key[KEY_ROOM];
    enum qh_err err;

    value_name(document, key_of(key, "hosts", index, "node"), raw->node, NODE_NAME_LENGTH_MAX,
               host->node);
    value_name(document, key_of(key, "hosts", index, "region"), raw->region, REGION_NAME_LENGTH_MAX,
               host->region);
    plan_read_login(document, key_of(key, "hosts", index, "ssh"), raw->ssh, host->ssh);
    err = value_path(document, key_of(key, "hosts", index, "config"),
                     raw->config != NULL ? raw->config : NODE_CONFIG,
                     raw->ssh != NULL ? NULL : folder, &host->config);
    if (err == QH_OK) {
        check_names(document, plan, index);
        err = read_start(document, raw, index, host);
    }
    return err;
}

/* ---- faults ---- */

bool plan_has_target(const struct plan *plan, const char *target)
{
    if (strcmp(target, "leader") == 0) {
        return true;
    }
    for (unsigned i = 0; i < plan->host_count; i++) {
        if (plan_hits(&plan->hosts[i], target)) {
            return true;
        }
    }
    return false;
}

bool plan_hits(const struct plan_host *host, const char *target)
{
    return strcmp(target, "all") == 0 || strcmp(target, host->node) == 0 ||
           strcmp(target, host->region) == 0;
}

static void read_target(struct document *document, const char *key, const struct plan *plan,
                        const char *text, char ret_target[NODE_NAME_LENGTH_MAX + 1])
{
    if (!plan_has_target(plan, text)) {
        document_complain(document, key,
                          "\"%.80s\" is not known; write a node or region of hosts:, leader or all",
                          text);
        return;
    }
    (void)snprintf(ret_target, NODE_NAME_LENGTH_MAX + 1, "%s", text);
}

/* Read the keys that only some kinds have. */
static void read_details(struct document *document, const struct raw_fault *raw, unsigned index,
                         struct plan *plan)
{
    struct fault *fault = &plan->faults[index];
    unsigned direction = FAULT_BOTH;
    char key[KEY_ROOM];

    if (raw->by != NULL && !fault_read_amount(fault->kind, raw->by, &fault->amount)) {
        const char *help = fault_amount_help(fault->kind);

        document_complain(document, key_of(key, "faults", index, "by"),
                          help[0] != '\0' ? "\"%.80s\" does not fit %s; write %s"
                                          : "\"%.80s\" is not for %s, which has no amount%s",
                          raw->by, fault_name(fault->kind), help);
    }
    if (raw->to != NULL) {
        read_target(document, key_of(key, "faults", index, "to"), plan, raw->to, fault->to);
    }
    value_choice(document, key_of(key, "faults", index, "direction"), raw->direction,
                 fault_directions, &direction);
    fault->direction = (enum fault_direction)direction;
    value_bool(document, key_of(key, "faults", index, "clients"), raw->clients, &fault->clients);
    value_bool(document, key_of(key, "faults", index, "root_disk"), raw->root_disk,
               &fault->root_disk);
    if (!fault_is_network(fault->kind) &&
        (raw->to != NULL || raw->direction != NULL || raw->clients != NULL)) {
        document_complain(document, key_of(key, "faults", index, "fault"),
                          "has to:, direction: or clients:, which are for cut, delay and loss");
    }
}

static void read_fault(struct document *document, const struct raw_fault *raw, unsigned index,
                       struct plan *plan)
{
    struct fault *fault = &plan->faults[index];
    unsigned kind = 0;
    char key[KEY_ROOM];

    value_choice(document, key_of(key, "faults", index, "fault"), raw->fault, fault_names(), &kind);
    *fault = fault_default((enum fault_kind)kind);
    read_target(document, key_of(key, "faults", index, "target"), plan, raw->target, fault->target);
    read_duration(document, key_of(key, "faults", index, "for"), raw->duration, 0,
                  &fault->duration_s);
    read_duration(document, key_of(key, "faults", index, "pause"), raw->pause, 0, &fault->pause_s);
    value_bool(document, key_of(key, "faults", index, "allow_loss"), raw->allow_loss,
               &fault->allow_loss);
    read_details(document, raw, index, plan);
}

/* ---- random rounds ---- */

static void read_kinds(struct document *document, const struct raw_random *raw,
                       struct plan_random *random)
{
    static const enum fault_kind harmless[] = {FAULT_KILL, FAULT_FREEZE, FAULT_RESTART};

    if (!document_has(document, "random.faults")) {
        random->kind_count = sizeof(harmless) / sizeof(harmless[0]);
        memcpy(random->kinds, harmless, sizeof(harmless));
        return;
    }
    if (raw->faults_count == 0 || raw->faults_count > FAULT_KINDS) {
        document_complain(document, "random.faults", "has %u entries; write 1 to %u",
                          raw->faults_count, (unsigned)FAULT_KINDS);
        return;
    }
    for (unsigned i = 0; i < raw->faults_count; i++) {
        unsigned kind = 0;

        value_choice(document, "random.faults", raw->faults[i], fault_names(), &kind);
        random->kinds[random->kind_count++] = (enum fault_kind)kind;
    }
}

static void read_targets(struct document *document, const struct raw_random *raw, struct plan *plan)
{
    struct plan_random *random = &plan->random;

    if (!document_has(document, "random.targets")) {
        random->target_count = plan->host_count;
        for (unsigned i = 0; i < plan->host_count; i++) {
            memcpy(random->targets[i], plan->hosts[i].node, sizeof(random->targets[i]));
        }
        return;
    }
    if (raw->targets_count == 0 || raw->targets_count > 2 * NODES_MAX) {
        document_complain(document, "random.targets", "has %u entries; write 1 to %u",
                          raw->targets_count, 2 * NODES_MAX);
        return;
    }
    for (unsigned i = 0; i < raw->targets_count; i++) {
        read_target(document, "random.targets", plan, raw->targets[i],
                    random->targets[random->target_count++]);
    }
}

static void read_random(struct document *document, const struct raw_random *raw, struct plan *plan)
{
    struct plan_random *random = &plan->random;

    random->duration_max_s = 10;
    random->pause_s = 5;
    if (raw == NULL) {
        return;
    }
    value_number(document, "random.rounds", raw->rounds, 1, PLAN_ROUNDS_MAX, &random->rounds);
    value_number(document, "random.seed", raw->seed, 0, UINT32_MAX, &random->seed);
    random->seeded = raw->seed != NULL;
    read_kinds(document, raw, random);
    read_targets(document, raw, plan);
    read_duration(document, "random.for", raw->duration, 1, &random->duration_max_s);
    read_duration(document, "random.pause", raw->pause, 0, &random->pause_s);
}

/* The URI of a key is no path, and a library without a slash is searched for by the loader. */
static QH_RESULT read_login(struct document *document, const struct raw_plan *raw,
                            const char *folder, struct plan *plan)
{
    bool in_token = raw->user_key != NULL && strncmp(raw->user_key, "pkcs11:", 7) == 0;
    bool searched = raw->user_module != NULL && strchr(raw->user_module, '/') == NULL;
    enum qh_err err =
        plan_read_path(document, "password_file", raw->password_file, folder, &plan->password_file);

    if (raw->user_key != NULL && raw->user == NULL) {
        document_complain(document, "user_key", "needs user: with the officer's name; add it");
    }
    if (err == QH_OK) {
        err = copy_text(raw->user, &plan->user);
    }
    if (err == QH_OK) {
        err = in_token
                  ? copy_text(raw->user_key, &plan->user_key)
                  : plan_read_path(document, "user_key", raw->user_key, folder, &plan->user_key);
    }
    if (err == QH_OK) {
        err = searched ? copy_text(raw->user_module, &plan->user_module)
                       : plan_read_path(document, "user_module", raw->user_module, folder,
                                        &plan->user_module);
    }
    return err;
}

/* ---- the file ---- */

static QH_RESULT read_general(struct document *document, const struct raw_plan *raw,
                              const char *path, const char *folder, struct plan *plan)
{
    enum qh_err err;

    value_name(document, "cluster", raw->cluster, sizeof(plan->cluster) - 1, plan->cluster);
    value_bool(document, "test", raw->test, &plan->test);
    err = plan_read_path(document, "client", raw->client, folder, &plan->client);
    if (err == QH_OK) {
        err = read_login(document, raw, folder, plan);
    }
    if (err == QH_OK && raw->log != NULL) {
        err = plan_read_path(document, "log", raw->log, folder, &plan->log);
    } else if (err == QH_OK && asprintf(&plan->log, "%s.faults", path) < 0) {
        plan->log = NULL;
        err = QH_ENOMEM;
    }
    return err == QH_OK ? read_ssh(document, raw->ssh, folder, &plan->ssh) : err;
}

static QH_RESULT read_all(struct document *document, const struct raw_plan *raw, const char *path,
                          const char *folder, struct plan *plan)
{
    enum qh_err err = read_general(document, raw, path, folder, plan);

    if (raw->hosts_count == 0 || raw->hosts_count > NODES_MAX) {
        document_complain(document, "hosts", "has %u entries; write 1 to %u", raw->hosts_count,
                          NODES_MAX);
        return QH_ECONFIG;
    }
    if (raw->faults_count > PLAN_FAULTS_MAX) {
        document_complain(document, "faults", "has %u entries; write at most %u", raw->faults_count,
                          PLAN_FAULTS_MAX);
        return QH_ECONFIG;
    }
    for (unsigned i = 0; err == QH_OK && i < raw->hosts_count; i++) {
        plan->host_count = i + 1;
        err = read_host(document, &raw->hosts[i], i, folder, plan);
    }
    if (err == QH_OK && raw->workload != NULL) {
        err = plan_workload_read(document, raw->workload, folder, &plan->workload);
    }
    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < raw->faults_count; i++) {
        read_fault(document, &raw->faults[i], i, plan);
    }
    plan->fault_count = raw->faults_count;
    read_random(document, raw->random, plan);
    return document->problems.count == 0 ? QH_OK : QH_ECONFIG;
}

QH_RESULT plan_parse(const char *path, struct bytes text, struct plan **ret_plan, char **ret_error)
{
    struct plan *plan = calloc(1, sizeof(*plan));
    char *folder = value_folder(path);
    struct document document;
    void *raw = NULL;
    enum qh_err err = QH_ENOMEM;

    document_init(&document, path, text, examples);
    if (plan == NULL || folder == NULL) {
        goto out;
    }
    err = document_load(&document, &plan_schema, &raw);
    if (err == QH_OK) {
        err = read_all(&document, raw, path, folder, plan);
    }
    if (err == QH_OK) {
        *ret_plan = plan;
        plan = NULL;
    }
out:
    if (err == QH_ENOMEM) {
        problems_add(&document.problems, 0, NULL, "cannot be read: %s", err_message(err));
    }
    *ret_error = err != QH_OK ? problems_take(&document.problems) : NULL;
    document_free_loaded(&plan_schema, raw);
    document_free(&document);
    free(folder);
    plan_free(plan);
    return err;
}

QH_RESULT plan_load(const char *path, struct plan **ret_plan, char **ret_error)
{
    struct problems problems;
    struct value_file file;
    char *whole;
    enum qh_err err;

    problems_init(&problems, path);
    err = value_read_file(path, &problems, &file);
    if (err != QH_OK) {
        *ret_error = problems_take(&problems);
        return err;
    }
    /* Fault records hold absolute paths, so that `undo` works from any directory. */
    whole = realpath(path, NULL);
    err = plan_parse(whole != NULL ? whole : path,
                     (struct bytes){.base = (const uint8_t *)file.base, .size = file.size},
                     ret_plan, ret_error);
    free(whole);
    free(file.base);
    return err;
}

void plan_free(struct plan *plan)
{
    if (plan == NULL) {
        return;
    }
    for (unsigned i = 0; i < plan->host_count; i++) {
        free(plan->hosts[i].config);
        free(plan->hosts[i].unit);
        for (unsigned k = 0; k < TASK_WORDS_MAX; k++) {
            free(plan->hosts[i].start[k]);
        }
    }
    plan_workload_close(&plan->workload);
    free(plan->ssh.identity);
    free(plan->ssh.config);
    free(plan->ssh.program);
    free(plan->client);
    free(plan->password_file);
    free(plan->user);
    free(plan->user_key);
    free(plan->user_module);
    free(plan->log);
    free(plan);
}
