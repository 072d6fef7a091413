/* Reads a node's configuration. See node_config.h. */
#include "config/node_config.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "config/document.h"
#include "config/values.h"

#define CONNECTIONS_MAX 65536u
#define CONNECTIONS_DEFAULT 4096u
#define CLIENT_CONNECTIONS_MIN 64u /* lower bound of the default, a quarter of all */
#define REQUEST_TIMEOUT_MIN_MS 100u
#define REQUEST_TIMEOUT_MAX_MS 600000u
#define REQUEST_TIMEOUT_DEFAULT_MS 5000u

/* The file as libcyaml loads it. Every value is a string, or NULL if it is absent. */
struct raw_client {
    char *listen, *advertise;
};
struct raw_peer {
    char *listen, *advertise, *source;
};
struct raw_unlock {
    char *method, *file;
};
struct raw_audit {
    char *syslog, *file, *keep_mb;
};
struct raw_threads {
    char *service, *workers, *rsa_batches;
};
struct raw_limits {
    char *connections, *connections_per_client, *request_timeout_ms;
};
struct raw_metrics {
    char *listen, *local, *hardware;
};
struct raw_node {
    char *node, *region, *role, *data, *control, *timing, *log, *log_format;
    struct raw_client *client;
    struct raw_peer *peer;
    struct raw_unlock *unlock;
    struct raw_audit *audit;
    struct raw_threads *threads;
    struct raw_limits *limits;
    struct raw_metrics *metrics;
};

#define MUST CYAML_FLAG_POINTER
#define MAY (CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL)
#define TEXT(key, flags, type, member) \
    CYAML_FIELD_STRING_PTR(key, flags, struct type, member, 0, CYAML_UNLIMITED)
#define SECTION(key, flags, member, fields) \
    CYAML_FIELD_MAPPING_PTR(key, flags, struct raw_node, member, fields)

static const cyaml_schema_field_t client_fields[] = {
    TEXT("listen", MUST, raw_client, listen),
    TEXT("advertise", MAY, raw_client, advertise),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t peer_fields[] = {
    TEXT("listen", MUST, raw_peer, listen),
    TEXT("advertise", MAY, raw_peer, advertise),
    TEXT("source", MAY, raw_peer, source),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t unlock_fields[] = {
    TEXT("method", MUST, raw_unlock, method),
    TEXT("file", MAY, raw_unlock, file),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t audit_fields[] = {
    TEXT("syslog", MAY, raw_audit, syslog),
    TEXT("file", MAY, raw_audit, file),
    TEXT("keep_mb", MAY, raw_audit, keep_mb),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t threads_fields[] = {
    TEXT("service", MAY, raw_threads, service),
    TEXT("workers", MAY, raw_threads, workers),
    TEXT("rsa_batches", MAY, raw_threads, rsa_batches),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t limits_fields[] = {
    TEXT("connections", MAY, raw_limits, connections),
    TEXT("connections_per_client", MAY, raw_limits, connections_per_client),
    TEXT("request_timeout_ms", MAY, raw_limits, request_timeout_ms),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t metrics_fields[] = {
    TEXT("listen", MAY, raw_metrics, listen),
    TEXT("local", MAY, raw_metrics, local),
    TEXT("hardware", MAY, raw_metrics, hardware),
    CYAML_FIELD_END,
};
static const cyaml_schema_field_t node_fields[] = {
    TEXT("node", MUST, raw_node, node),
    TEXT("region", MUST, raw_node, region),
    TEXT("role", MAY, raw_node, role),
    TEXT("data", MUST, raw_node, data),
    TEXT("control", MAY, raw_node, control),
    TEXT("timing", MAY, raw_node, timing),
    SECTION("client", MAY, client, client_fields),
    SECTION("peer", MUST, peer, peer_fields),
    SECTION("unlock", MAY, unlock, unlock_fields),
    SECTION("audit", MAY, audit, audit_fields),
    SECTION("threads", MAY, threads, threads_fields),
    SECTION("limits", MAY, limits, limits_fields),
    SECTION("metrics", MAY, metrics, metrics_fields),
    TEXT("log", MAY, raw_node, log),
    TEXT("log_format", MAY, raw_node, log_format),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t node_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, struct raw_node, node_fields),
};

static const struct document_example node_examples[] = {
    {"node", "node: alpha"},
    {"region", "region: east"},
    {"role", "role: hsm"},
    {"data", "data: /var/lib/quadhsm"},
    {"control", "control: /run/quadhsm/control.sock"},
    {"timing", "timing: region"},
    {"client", "\"client:\" and below it \"  listen: 10.0.0.1:7600\""},
    {"client.listen", "listen: 10.0.0.1:7600"},
    {"client.advertise", "advertise: hsm-a.example:7600"},
    {"peer", "\"peer:\" and below it \"  listen: 10.0.0.1:7601\""},
    {"peer.listen", "listen: 10.0.0.1:7601"},
    {"peer.advertise", "advertise: hsm-a.example:7601"},
    {"peer.source", "source: 10.0.0.1"},
    {"unlock", "\"unlock:\" and below it \"  method: passphrase\""},
    {"unlock.method", "method: file"},
    {"unlock.file", "file: /etc/quadhsm/unlock.key"},
    {"audit", "\"audit:\" and below it \"  syslog: true\""},
    {"audit.file", "file: /var/log/quadhsm/audit.json"},
    {"threads", "\"threads:\" and below it \"  service: 0\""},
    {"limits", "\"limits:\" and below it \"  connections: 4096\""},
    {"metrics", "\"metrics:\" and below it \"  local: 127.0.0.1:7602\""},
    {"metrics.listen", "listen: 10.0.0.1:7602"},
    {"metrics.local", "local: 127.0.0.1:7602"},
    {"metrics.hardware", "hardware: true"},
    {"log", "log: info"},
    {"log_format", "log_format: text"},
    {NULL, NULL},
};

static void read_general(struct document *document, const struct raw_node *raw,
                         struct node_config *config)
{
    static const char *const timings[] = {"region", "cross-region", NULL};
    static const char *const levels[] = {"error", "warning", "info", "debug", NULL};
    static const char *const formats[] = {"text", "json", NULL};
    unsigned role = 0;
    unsigned timing = 0;
    unsigned level = LOG_LEVEL_INFO;
    unsigned format = LOG_FORMAT_TEXT;

    value_name(document, "node", raw->node, NODE_NAME_LENGTH_MAX, config->node);
    value_name(document, "region", raw->region, REGION_NAME_LENGTH_MAX, config->region);
    value_choice(document, "role", raw->role, node_kind_names, &role);
    value_choice(document, "timing", raw->timing, timings, &timing);
    value_choice(document, "log", raw->log, levels, &level);
    value_choice(document, "log_format", raw->log_format, formats, &format);
    config->kind = (enum node_kind)role;
    config->cross_region = timing == 1;
    config->log_level = (enum log_level)level;
    config->log_format = (enum log_format)format;
}

/* The path of a Unix socket has a lower length limit than other paths. */
static QH_RESULT read_control(struct document *document, const struct raw_node *raw,
                              struct node_config *config)
{
    enum qh_err err = value_path(document, "control", raw->control, NULL, &config->control);

    if (err == QH_OK && raw->control == NULL && config->data != NULL &&
        asprintf(&config->control, "%s/control.sock", config->data) < 0) {
        config->control = NULL;
        err = QH_ENOMEM;
    }
    if (err == QH_OK && config->control != NULL &&
        strlen(config->control) >= sizeof(((struct sockaddr_un *)NULL)->sun_path)) {
        document_complain(document, "control",
                          "the socket's path \"%.80s...\" is too long; write one of at most %zu "
                          "characters",
                          config->control, sizeof(((struct sockaddr_un *)NULL)->sun_path) - 1);
    }
    return err;
}

/* Other machines must be able to reach the advertised address. */
static void read_address_pair(struct document *document, const char *section, const char *listen,
                              const char *advertise, struct config_address *ret_listen,
                              struct config_address *ret_advertise)
{
    char key[32];

    (void)snprintf(key, sizeof(key), "%s.listen", section);
    value_address(document, key, listen, ret_listen);
    if (advertise == NULL) {
        *ret_advertise = *ret_listen;
    }
    (void)snprintf(key, sizeof(key), "%s.advertise", section);
    value_address(document, key, advertise, ret_advertise);
    if (config_host_is_any(ret_advertise->host)) {
        document_complain(document, key,
                          "nobody can connect to %s; write the address at which others reach this "
                          "node, such as %s",
                          ret_advertise->host, document_example(document, key));
    }
}

static void read_addresses(struct document *document, const struct raw_node *raw,
                           struct node_config *config)
{
    read_address_pair(document, "peer", raw->peer->listen, raw->peer->advertise,
                      &config->peer_listen, &config->peer_advertise);
    value_ip(document, "peer.source", raw->peer->source, config->peer_source);
    if (!node_kind_serves(config->kind)) {
        if (raw->client != NULL) {
            document_complain(document, "client",
                              "a witness serves no clients; remove this section, or write role: "
                              "hsm");
        }
        return;
    }
    if (raw->client == NULL) {
        document_complain(document, "client", "is missing; write for example %s",
                          document_example(document, "client"));
        return;
    }
    read_address_pair(document, "client", raw->client->listen, raw->client->advertise,
                      &config->client_listen, &config->client_advertise);
    if (config->client_listen.port != 0 && config->client_listen.port == config->peer_listen.port &&
        strcmp(config->client_listen.host, config->peer_listen.host) == 0) {
        document_complain(document, "client.listen",
                          "is the same as peer.listen; clients and peers need a port each, such as "
                          "7600 and 7601");
    }
}

static QH_RESULT read_unlock(struct document *document, const struct raw_node *raw,
                             struct node_config *config)
{
    static const char *const methods[] = {"file", "passphrase", "member", NULL};
    unsigned method = CONFIG_UNLOCK_FILE;
    unsigned before = document->problems.count;

    if (!node_kind_has_master_key(config->kind)) {
        if (raw->unlock != NULL) {
            document_complain(document, "unlock",
                              "a witness has no key to unlock; remove this section, or write role: "
                              "hsm");
        }
        return QH_OK;
    }
    if (raw->unlock == NULL) {
        document_complain(document, "unlock", "is missing; write for example %s",
                          document_example(document, "unlock"));
        return QH_OK;
    }
    value_choice(document, "unlock.method", raw->unlock->method, methods, &method);
    config->unlock = (enum config_unlock)method;
    if (document->problems.count != before) {
        return QH_OK;
    }
    if (method == CONFIG_UNLOCK_FILE && raw->unlock->file == NULL) {
        document_complain(document, "unlock.file", "is missing; write for example %s",
                          document_example(document, "unlock.file"));
    }
    if (method != CONFIG_UNLOCK_FILE && raw->unlock->file != NULL) {
        document_complain(document, "unlock.file",
                          "is not used with method: %s; remove it, or write method: file",
                          methods[method]);
        return QH_OK;
    }
    return value_path(document, "unlock.file", raw->unlock->file, NULL, &config->unlock_file);
}

static void read_threads(struct document *document, const struct raw_threads *raw,
                         unsigned processors, struct node_config *config)
{
    unsigned threads = processors < NODE_THREADS_MAX ? processors : NODE_THREADS_MAX;

    config->rsa_batches = true;
    if (raw != NULL) {
        value_bool(document, "threads.rsa_batches", raw->rsa_batches, &config->rsa_batches);
        value_number(document, "threads.service", raw->service, 0, NODE_THREADS_MAX,
                     &config->service_threads);
        value_number(document, "threads.workers", raw->workers, 0, NODE_THREADS_MAX,
                     &config->worker_threads);
    }
    config->threads_chosen = config->service_threads != 0 || config->worker_threads != 0;
    if (config->service_threads == 0) {
        config->service_threads = threads;
    }
    if (config->worker_threads == 0) {
        config->worker_threads = threads;
    }
}

static void read_limits(struct document *document, const struct raw_node *raw,
                        struct node_config *config)
{
    unsigned quarter;

    config->connections_max = CONNECTIONS_DEFAULT;
    config->request_timeout_ms = REQUEST_TIMEOUT_DEFAULT_MS;
    if (raw->limits != NULL) {
        value_number(document, "limits.connections", raw->limits->connections, 1, CONNECTIONS_MAX,
                     &config->connections_max);
        config->connections_chosen = raw->limits->connections != NULL;
        value_number(document, "limits.connections_per_client", raw->limits->connections_per_client,
                     1, CONNECTIONS_MAX, &config->client_connections_max);
        value_number(document, "limits.request_timeout_ms", raw->limits->request_timeout_ms,
                     REQUEST_TIMEOUT_MIN_MS, REQUEST_TIMEOUT_MAX_MS, &config->request_timeout_ms);
    }
    if (config->client_connections_max == 0) {
        quarter = config->connections_max / 4;
        config->client_connections_max =
            quarter < CLIENT_CONNECTIONS_MIN ? CLIENT_CONNECTIONS_MIN : quarter;
    }
}

static bool same_address(const struct config_address *a, const struct config_address *b)
{
    return a->port != 0 && a->port == b->port && strcmp(a->host, b->host) == 0;
}

static void read_metrics_listen(struct document *document, const char *text,
                                struct node_config *config)
{
    if (text != NULL && !node_kind_has_master_key(config->kind)) {
        document_complain(document, "metrics.listen",
                          "a witness cannot read who may monitor; remove this line, and write for "
                          "example %s",
                          document_example(document, "metrics.local"));
        return;
    }
    value_address(document, "metrics.listen", text, &config->metrics_listen);
    if (same_address(&config->metrics_listen, &config->client_listen) ||
        same_address(&config->metrics_listen, &config->peer_listen)) {
        document_complain(document, "metrics.listen",
                          "clients or peers have this address; write another port, such as 7602");
    }
}

/* metrics.local must be a loopback address, because it requires no client certificate. */
static void read_metrics(struct document *document, const struct raw_metrics *raw,
                         struct node_config *config)
{
    if (raw == NULL) {
        return;
    }
    if (raw->listen == NULL && raw->local == NULL) {
        document_complain(document, "metrics", "has no address; write for example %s below it",
                          document_example(document, "metrics.local"));
    }
    read_metrics_listen(document, raw->listen, config);
    value_address(document, "metrics.local", raw->local, &config->metrics_local);
    if (config->metrics_local.host[0] != '\0' &&
        !config_host_is_loopback(config->metrics_local.host)) {
        document_complain(document, "metrics.local",
                          "%s is not a loopback address, and nobody is asked for a certificate "
                          "there; write for example %s, or use metrics.listen",
                          config->metrics_local.host, document_example(document, "metrics.local"));
    }
    value_bool(document, "metrics.hardware", raw->hardware, &config->metrics_hardware);
}

static QH_RESULT read_audit(struct document *document, const struct raw_node *raw,
                            struct node_config *config)
{
    config->audit_keep_mb = AUDIT_KEEP_DEFAULT_MB;
    if (raw->audit == NULL) {
        return QH_OK;
    }
    value_bool(document, "audit.syslog", raw->audit->syslog, &config->audit_syslog);
    value_number(document, "audit.keep_mb", raw->audit->keep_mb, AUDIT_KEEP_MIN_MB,
                 AUDIT_KEEP_MAX_MB, &config->audit_keep_mb);
    return value_path(document, "audit.file", raw->audit->file, NULL, &config->audit_file);
}

static QH_RESULT read_all(struct document *document, const struct raw_node *raw,
                          unsigned processors, struct node_config *config)
{
    enum qh_err err;

    read_general(document, raw, config);
    err = value_path(document, "data", raw->data, NULL, &config->data);
    if (err == QH_OK) {
        err = read_control(document, raw, config);
    }
    if (err != QH_OK) {
        return err;
    }
    read_addresses(document, raw, config);
    err = read_unlock(document, raw, config);
    if (err == QH_OK) {
        err = read_audit(document, raw, config);
    }
    if (err != QH_OK) {
        return err;
    }
    read_threads(document, raw->threads, processors, config);
    read_limits(document, raw, config);
    read_metrics(document, raw->metrics, config);
    return document->problems.count == 0 ? QH_OK : QH_ECONFIG;
}

QH_RESULT node_config_parse(const char *path, struct bytes text, unsigned processors,
                            struct node_config **ret_config, char **ret_error)
{
    struct node_config *config = calloc(1, sizeof(*config));
    struct document document;
    void *raw = NULL;
    enum qh_err err = QH_ENOMEM;

    *ret_error = NULL;
    document_init(&document, path, text, node_examples);
    if (config == NULL || (config->path = strdup(path)) == NULL) {
        goto out;
    }
    err = document_load(&document, &node_schema, &raw);
    if (err == QH_OK) {
        err = read_all(&document, raw, processors, config);
    }
    if (err == QH_OK) {
        *ret_config = config;
        config = NULL;
    }
out:
    if (err == QH_ENOMEM) {
        problems_add(&document.problems, 0, NULL, "cannot be read: %s", err_message(err));
    }
    *ret_error = err != QH_OK ? problems_take(&document.problems) : NULL;
    document_free_loaded(&node_schema, raw);
    document_free(&document);
    node_config_free(config);
    return err;
}

/* Count the processors that this process may use. */
static unsigned count_processors(void)
{
    cpu_set_t set;
    long count;

    CPU_ZERO(&set);
    /* The call fails if the machine has more processors than the set has room for. */
    count = sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set)
                                                         : sysconf(_SC_NPROCESSORS_ONLN);
    return count < 1 ? 1 : (unsigned)count;
}

QH_RESULT node_config_load(const char *path, struct node_config **ret_config, char **ret_error)
{
    struct problems problems;
    struct value_file file;
    enum qh_err err;

    problems_init(&problems, path);
    err = value_read_file(path, &problems, &file);
    if (err != QH_OK) {
        *ret_error = problems_take(&problems);
        return err;
    }
    err = node_config_parse(path,
                            (struct bytes){.base = (const uint8_t *)file.base, .size = file.size},
                            count_processors(), ret_config, ret_error);
    free(file.base);
    return err;
}

void node_config_free(struct node_config *config)
{
    if (config == NULL) {
        return;
    }
    free(config->path);
    free(config->data);
    free(config->control);
    free(config->unlock_file);
    free(config->audit_file);
    free(config);
}
