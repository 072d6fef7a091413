/* Reads a node's configuration. See node_config.h. */
#include "config/node_config.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/host.h"
#include "base/os/file.h"
#include "base/os/system.h"
#include "base/scoped.h"
#include "base/text.h"
#include "config/values.h"

#define VARIABLE_LENGTH_MAX 63u
#define CONNECTIONS_MAX 65536u
#define CLIENT_CONNECTIONS_MIN 64u /* lower bound of the default, a quarter of all */

static const char *const timings[] = {"region", "cross-region", NULL};
static const char *const methods[] = {"file", "passphrase", "member", NULL};
static const char *const levels[] = {"error", "warning", "info", "debug", NULL};
static const char *const formats[] = {"text", "json", NULL};

/* ---- values from the environment ---- */

/* Append the value of the variable whose "${NAME}" begins at @at. Returns the text after it, or
 * NULL after a complaint. The name of an @outer variable may have others, as in ${ROLE_${POD}}. */
static const char *add_variable(const struct config_value *value, const char *at, bool outer,
                                struct text *text)
{
    char name[VARIABLE_LENGTH_MAX + 1];
    struct text parts = text_begin(name, sizeof name, "");
    const char *content;

    at += 2;
    while (*at != '\0' && (text_is_alnum(*at, "_-.") || (outer && strncmp(at, "${", 2) == 0))) {
        if (*at != '$') {
            text_put(&parts, at++, 1);
        } else if ((at = add_variable(value, at, false, &parts)) == NULL) {
            return NULL;
        }
    }
    if (parts.length == 0 || parts.cut || *at != '}') {
        config_refuse(value,
                      "has no variable after ${; write ${NAME} with 1 to %u letters, digits, _, - "
                      "and .",
                      VARIABLE_LENGTH_MAX);
        return NULL;
    }
    content = system_variable(name);
    if (content == NULL || content[0] == '\0') {
        config_complain(value, NULL,
                        "the environment variable %s is not set; set it for the node and "
                        "for each command that reads this file",
                        name);
        return NULL;
    }
    text_add(text, "%s", content);
    return at + 1;
}

/* Replace each ${NAME}, and pass the result to the row's inner type. Values are not searched. */
static void with_variables(const struct config_value *value)
{
    char room[PATH_MAX];
    struct text text = text_begin(room, sizeof room, "");
    struct config_value expanded = *value;
    const char *rest = value->text, *at;

    while (rest != NULL && (at = strstr(rest, "${")) != NULL) {
        text_add(&text, "%.*s", (int)(at - rest), rest);
        rest = add_variable(value, at, true, &text);
        expanded.text = room;
    }
    if (rest == NULL) {
        return;
    }
    text_add(&text, "%s", rest);
    if (expanded.text == room && text.cut) {
        config_refuse(value,
                      "is too long with the values of its variables; shorten it to %zu characters",
                      sizeof room - 1);
    } else {
        value->key->inner(&expanded);
    }
}

/* A key file can have "${" in its real name. It may also be in the subfolder node-keys. */
static void expanded_key_file(const struct config_value *value)
{
    size_t folder = file_name_offset(value->text);
    MEMORY_SCOPED char *below =
        config_format(value, "%.*snode-keys/%s", (int)folder, value->text, value->text + folder);

    if (file_exists(value->text) || (below != NULL && file_exists(below))) {
        value_absolute_path(value);
    } else {
        with_variables(value);
    }
}

/* ---- rules between keys ---- */

/* A file that takes the role from the environment also has keys that a witness must ignore. */
static bool is_shared(const struct config_value *section)
{
    const struct document_entry *role = document_find(section->section->entry, "role");

    return role != NULL && strstr(role->text, "${") != NULL;
}

static bool same_address(const struct config_address *a, const struct config_address *b)
{
    return a->port != 0 && a->port == b->port && host_equal(a->host, b->host);
}

/* Other machines must be able to reach the advertised address. */
static void check_advertise(const struct config_value *section, const struct config_address *listen,
                            struct config_address *advertise)
{
    if (!config_has(section, "advertise")) {
        *advertise = *listen;
    }
    if (config_host_is_any(advertise->host)) {
        config_complain(section, "advertise",
                        "nobody can connect to %s; write the address at which others reach this "
                        "node, such as advertise: hsm-a.example:%u",
                        advertise->host, (unsigned)advertise->port);
    }
}

static void check_state(const struct config_value *value)
{
    const struct node_config *config = value->file->config;
    size_t length;

    if (config->data == NULL || config->state == NULL) {
        return;
    }
    length = strlen(config->data);
    while (length > 0 && config->data[length - 1] == '/') {
        length--;
    }
    if (strncmp(config->state, config->data, length) == 0 &&
        (config->state[length] == '/' || config->state[length] == '\0')) {
        config_refuse(value, "is in the data directory, whose copies must not have these files; "
                             "write another folder");
    }
}

static void check_client(const struct config_value *section)
{
    struct node_config *config = section->field;

    if (node_kind_serves(config->kind)) {
        check_advertise(section, &config->client_listen, &config->client_advertise);
    } else if (is_shared(section)) {
        config->client_listen = config->client_advertise = (struct config_address){.port = 0};
    } else {
        config_complain(section, NULL,
                        "a witness serves no clients; remove this section, or write role: hsm");
    }
}

static void check_peer(const struct config_value *section)
{
    struct node_config *config = section->field;

    check_advertise(section, &config->peer_listen, &config->peer_advertise);
    if (node_kind_serves(config->kind) &&
        same_address(&config->client_listen, &config->peer_listen)) {
        config_complain(section->section, "client.listen",
                        "is the same as peer.listen; clients and peers need a port each, such as "
                        "7600 and 7601");
    }
}

static void check_unlock(const struct config_value *section)
{
    struct node_config *config = section->field;

    if (!node_kind_has_master_key(config->kind) && is_shared(section)) {
        free(config->unlock_file);
        config->unlock_file = NULL;
        config->unlock = CONFIG_UNLOCK_FILE;
    } else if (!node_kind_has_master_key(config->kind)) {
        config_complain(section, NULL,
                        "a witness has no key to unlock; remove this section, or write role: hsm");
    } else if (strcmp(document_find(section->entry, "method")->text, "file") == 0) {
        config_require(section, "file");
    } else if (config->unlock != CONFIG_UNLOCK_FILE && config_has(section, "file")) {
        config_complain(section, "file",
                        "is not used with method: %s; remove it, or write method: file",
                        methods[config->unlock]);
    }
}

/* metrics.local must be a loopback address, because it requires no client certificate. */
static void check_metrics(const struct config_value *section)
{
    struct node_config *config = section->field;
    const char *local = config->metrics_local.host;

    if (!config_has(section, "listen") && !config_has(section, "local") &&
        !config_has(section, "witness")) {
        config_complain(section, NULL,
                        "has no address; write for example local: 127.0.0.1:7602 below it");
    } else if (!node_kind_has_master_key(config->kind) && is_shared(section)) {
        config->metrics_listen = (struct config_address){.port = 0};
    } else if (!node_kind_has_master_key(config->kind) && config_has(section, "listen")) {
        config_complain(section, "listen",
                        "a witness cannot read who may monitor; remove this line, and write for "
                        "example local: 127.0.0.1:7602");
    } else if (same_address(&config->metrics_listen, &config->client_listen) ||
               same_address(&config->metrics_listen, &config->peer_listen)) {
        config_complain(section, "listen",
                        "clients or peers have this address; write another port, such as 7602");
    }
    if (local[0] != '\0' && !config_host_is_loopback(local)) {
        config_complain(section, "local",
                        "%s is not a loopback address, and nobody is asked for a certificate "
                        "there; write for example local: 127.0.0.1:7602, or use metrics.listen",
                        local);
    }
    if (!node_kind_has_master_key(config->kind) && config_has(section, "witness")) {
        config->metrics_local = config->metrics_witness;
    }
}

static void check_probe(const struct config_value *section)
{
    const struct node_config *config = section->field;
    const struct config_address *probe = &config->probe_listen;

    if (same_address(probe, &config->client_listen) || same_address(probe, &config->peer_listen) ||
        same_address(probe, &config->metrics_listen) ||
        same_address(probe, &config->metrics_local)) {
        config_complain(
            section, "listen",
            "clients, peers or metrics have this address; write another port, such as 7603");
    }
}

static void check_node(const struct config_value *root)
{
    /* The path of a Unix socket has a lower length limit than other paths. */
    const size_t control_length_max = system_socket_path_max();
    struct node_config *config = root->field;
    unsigned quarter = config->connections_max / 4;

    config->path = config_format(root, "%s", root->file->problems.path);
    if (!config_has(root, "control") && config->data != NULL) {
        config->control = config_format(root, "%s/control.sock", config->data);
    }
    if (config->control != NULL && strlen(config->control) > control_length_max) {
        config_complain(root, "control",
                        "the socket's path \"%.80s...\" is too long; write one of at most %zu "
                        "characters",
                        config->control, control_length_max);
    }
    if (node_kind_serves(config->kind)) {
        config_require(root, "client");
    }
    if (node_kind_has_master_key(config->kind)) {
        config_require(root, "unlock");
    }
    if (config_has(root, "join")) {
        config_require(root, "probe");
    }
    if (config->found && config->join_probe_count == 0) {
        config_complain(root, "found", "needs join.probes; list the nodes' probe addresses there");
    }
    config->connections_chosen = config_has(root, "limits.connections");
    if (config->client_connections_max == 0) {
        config->client_connections_max =
            quarter < CLIENT_CONNECTIONS_MIN ? CLIENT_CONNECTIONS_MIN : quarter;
    }
}

/* ---- the keys ---- */

#define FIELD(member) CONFIG_FIELD(struct node_config, member)

static const struct config_key client_keys[] = {
    {"listen", value_address, FIELD(client_listen), .required = true, .example = "10.0.0.1:7600"},
    {"advertise", with_variables, FIELD(client_advertise), .inner = value_address,
     .example = "hsm-a.example:7600", .permits = true},
    {0},
};

static const struct config_key peer_keys[] = {
    {"listen", value_address, FIELD(peer_listen), .required = true, .example = "10.0.0.1:7601"},
    {"advertise", with_variables, FIELD(peer_advertise), .inner = value_address,
     .example = "hsm-a.example:7601", .permits = true},
    {"source", value_ip, FIELD(peer_source), .example = "10.0.0.1"},
    {0},
};

static const struct config_key unlock_keys[] = {
    {"method", value_choice, FIELD(unlock), .choices = methods, .required = true,
     .example = "file"},
    {"file", expanded_key_file, FIELD(unlock_file), .inner = value_absolute_path,
     .example = "/etc/quadhsm/unlock.key"},
    {0},
};

static const struct config_key audit_keys[] = {
    {"syslog", value_bool, FIELD(audit_syslog), .preset = "false", .example = "true"},
    {"file", value_absolute_path, FIELD(audit_file), .example = "/var/log/quadhsm/audit.json"},
    {"keep_mb", value_number, FIELD(audit_keep_mb), .min = AUDIT_KEEP_MIN_MB, .max = 1000000,
     .preset = "1024"},
    {0},
};

static const struct config_key threads_keys[] = {
    {"service", value_number, FIELD(service_threads), .max = NODE_THREADS_MAX, .preset = "0"},
    {"workers", value_number, FIELD(worker_threads), .max = NODE_THREADS_MAX, .preset = "0"},
    {"rsa_batches", value_bool, FIELD(rsa_batches), .preset = "true"},
    {0},
};

/* The field is inverted, so that a zeroed configuration locks its memory. */
static void read_lock(const struct config_value *value)
{
    bool *unlocked = value->field;

    value_bool(value);
    *unlocked = !*unlocked;
}

static const struct config_key memory_keys[] = {
    {"lock", read_lock, FIELD(memory_unlocked), .preset = "true", .permits = true},
    {0},
};

static const struct config_key limits_keys[] = {
    {"connections", value_number, FIELD(connections_max), .min = 1, .max = CONNECTIONS_MAX,
     .preset = "4096"},
    {"connections_per_client", value_number, FIELD(client_connections_max), .min = 1,
     .max = CONNECTIONS_MAX, .example = "1024"},
    {"request_timeout_ms", value_number, FIELD(request_timeout_ms), .min = 100, .max = 600000,
     .preset = "5000"},
    {0},
};

static const struct config_key metrics_keys[] = {
    {"local", value_address, FIELD(metrics_local), .example = "127.0.0.1:7602", .permits = true},
    {"listen", value_address, FIELD(metrics_listen), .example = "10.0.0.1:7602", .permits = true},
    {"witness", value_address, FIELD(metrics_witness), .example = "10.0.2.1:7602", .permits = true},
    {"hardware", value_bool, FIELD(metrics_hardware), .preset = "false", .permits = true},
    {0},
};

static const struct config_key probe_keys[] = {
    {"listen", value_address, FIELD(probe_listen), .required = true, .example = "0.0.0.0:7603"},
    {0},
};

static const struct config_key join_keys[] = {
    {"founding", value_absolute_path, FIELD(join_founding), .required = true,
     .example = "/etc/quadhsm/founding.yaml"},
    {"secret", expanded_key_file, FIELD(join_secret), .inner = value_absolute_path,
     .required = true, .example = "/etc/quadhsm/alpha.join"},
    {"endpoints", value_address,
     CONFIG_LIST(struct node_config, join_endpoints, join_endpoint_count), .entries_min = 1,
     .required = true, .example = "hsm-a.example:7600"},
    {"probes", value_address, CONFIG_LIST(struct node_config, join_probes, join_probe_count),
     .example = "hsm-a.example:7603"},
    {0},
};

static const struct config_key node_keys[] = {
    {"node", with_variables, FIELD(node), .inner = value_name, .required = true,
     .example = "alpha"},
    {"region", with_variables, FIELD(region), .inner = value_name, .required = true,
     .example = "east"},
    {"role", with_variables, FIELD(kind), .inner = value_choice, .choices = node_kind_names,
     .preset = "hsm"},
    {"data", value_absolute_path, FIELD(data), .required = true, .example = "/var/lib/quadhsm"},
    {"state", value_absolute_path, FIELD(state), .example = "/var/lib/quadhsm-state",
     .check = check_state},
    {"control", value_absolute_path, FIELD(control), .example = "/run/quadhsm/control.sock"},
    {"timing", value_choice, FIELD(cross_region), .choices = timings, .preset = "region"},
    {"client", .keys = client_keys, .check = check_client, .permits = true},
    {"peer", .keys = peer_keys, .required = true, .check = check_peer},
    {"unlock", .keys = unlock_keys, .check = check_unlock},
    {"audit", .keys = audit_keys},
    {"threads", .keys = threads_keys},
    {"memory", .keys = memory_keys},
    {"limits", .keys = limits_keys},
    {"metrics", .keys = metrics_keys, .check = check_metrics, .permits = true},
    {"probe", .keys = probe_keys, .check = check_probe, .permits = true},
    {"join", .keys = join_keys, .permits = true},
    {"found", with_variables, FIELD(found), .inner = value_bool, .preset = "false",
     .permits = true},
    {"log", value_choice, FIELD(log_level), .choices = levels, .preset = "info"},
    {"log_format", value_choice, FIELD(log_format), .choices = formats, .preset = "text"},
    {0},
};

const struct config_key node_config_root = {.keys = node_keys, .check = check_node};

/* ---- the file ---- */

QH_RESULT node_config_parse(const char *path, struct bytes text, unsigned processors,
                            struct node_config **ret_config, char **ret_error)
{
    unsigned threads = processors < NODE_THREADS_MAX ? processors : NODE_THREADS_MAX;
    struct node_config *config = calloc(1, sizeof(*config));
    enum qh_err err = config_parse(&node_config_root, path, text, config, ret_error);

    if (err != QH_OK) {
        node_config_free(config);
        return err;
    }
    config->threads_chosen = config->service_threads != 0 || config->worker_threads != 0;
    if (config->service_threads == 0) {
        config->service_threads = threads;
    }
    if (config->worker_threads == 0) {
        config->worker_threads = threads;
    }
    *ret_config = config;
    return QH_OK;
}

QH_RESULT node_config_load(const char *path, struct node_config **ret_config, char **ret_error)
{
    SCOPED(buffer_free) struct buffer text = {0};
    enum qh_err err = config_read_file(path, &text, ret_error);

    return err == QH_OK ? node_config_parse(path, buffer_bytes(text), system_count_processors(),
                                            ret_config, ret_error)
                        : err;
}

void node_config_free(struct node_config *config)
{
    if (config != NULL) {
        free(config->path);
    }
    value_free(&node_config_root, config);
}
