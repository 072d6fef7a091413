/* Gathers the parts of a support bundle. Each state comes from a separate run of this program, so a
 * hung node costs only a few seconds. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/scoped.h"
#include "base/segment.h"
#include "base/version.h"
#include "cli/support/bundle.h"
#include "config/client_config.h"
#include "config/node_config.h"
#include "base/os/process_run.h"
#include "base/os/tail.h"
#include "base/os/socket.h"

#define COMMAND_MS 15000u
#define JOURNAL_MS 60000u /* a large journal on a slow disk */
#define METRICS_MS 5000u
#define TEXT_SIZE_MAX (4u << 20)
#define LOG_SIZE_MAX (32u << 20)

/* ---- programs ---- */

/* Run a program with both outputs in run->out. A program that hangs is killed with its children.
 * Owns: free() of run->out, which is NULL after an error. */
static QH_RESULT capture(struct process_run *run, unsigned timeout_ms)
{
    enum qh_err err;

    run->flags = PROCESS_NEW_GROUP;
    run->errors = PROCESS_ERRORS_MERGED;
    err = process_run(run, timeout_ms);
    if (err != QH_OK) {
        process_run_close(run);
    }
    return err;
}

/* Add the output of `quadhsm GROUP COMMAND --json`, or its error message if it fails. */
static void add_command(struct support_bundle *bundle, const char *name, const char *what,
                        const char *group, const char *command, const char *option,
                        const char *value)
{
    struct process_run run = {.arguments.list = {"/proc/self/exe", group, command, "--json"}};
    struct support_part *part;
    enum qh_err err;

    arguments_add_option(&run.arguments, option, value);
    err = capture(&run, COMMAND_MS);
    if (err != QH_OK) {
        support_add_missing(bundle, name, what, "%s",
                            err == QH_ETIMEOUT ? "no answer in time" : err_message(err));
        return;
    }
    part = support_add(bundle, name, what, run.out, run.out_size);
    /* For `cluster check`, the status of a failure means WARNING. */
    if ((run.status == EXIT_FAILED && strcmp(command, "check") != 0) ||
        run.status == EXIT_UNREACHABLE) {
        (void)snprintf(part->why, sizeof part->why, "no answer: the file says why");
    }
}

static void add_states(struct support_bundle *bundle, const struct support_places *places)
{
    bool by_control = places->control != NULL;

    add_command(bundle, "cluster.json", "the state of the cluster", "cluster", "status", "--config",
                places->client_config);
    add_command(bundle, "check.json", "what quadhsm cluster check finds", "cluster", "check",
                "--config", places->client_config);
    add_command(bundle, "node.json", "the state of this node", "node", "status",
                by_control ? "--control" : "--config",
                by_control ? places->control : places->node_config);
}

/* ---- versions ---- */

static void add_versions(struct support_bundle *bundle)
{
    static const char *const places[] = {"/usr/sbin/quadhsmd", "/usr/local/sbin/quadhsmd"};
    static const char what[] = "versions of Quadhsm and of the system";
    MEMORY_SCOPED char *daemon = NULL;
    MEMORY_SCOPED char *system = NULL;
    char *text = NULL;
    size_t size = 0;

    for (size_t i = 0; i < sizeof places / sizeof places[0] && daemon == NULL; i++) {
        struct process_run run = {.arguments.list = {places[i], "--version"}};

        daemon = capture(&run, COMMAND_MS) == QH_OK ? run.out : NULL;
    }
    if (tail_of_file("/etc/os-release", TEXT_SIZE_MAX, &system, &size) != QH_OK) {
        system = NULL;
    }
    if (asprintf(&text, "quadhsm %s\n%s\n%s", version_text(),
                 daemon != NULL ? daemon : "quadhsmd is not installed here\n",
                 system != NULL ? system : "") < 0) {
        support_add_missing(bundle, "versions.txt", what, "%s", err_message(QH_ENOMEM));
    } else {
        (void)support_add(bundle, "versions.txt", what, text, strlen(text));
    }
}

/* ---- configurations ---- */

/* Call this only for a file that parsed, because no known configuration key holds a secret. */
static void add_config(struct support_bundle *bundle, const char *name, const char *what,
                       const char *path)
{
    char *text;
    size_t size;
    enum qh_err err = tail_of_file(path, TEXT_SIZE_MAX, &text, &size);

    if (err != QH_OK) {
        support_add_missing(bundle, name, what, "%s: %s", path, err_message(err));
        return;
    }
    support_strip_comments(text);
    (void)support_add(bundle, name, what, text, strlen(text));
}

static void add_client_config(struct support_bundle *bundle, const struct support_places *places)
{
    static const char what[] = "the client's configuration, without comments";
    struct client_config *config = NULL;
    MEMORY_SCOPED char *error = NULL;

    if (client_config_load(places->client_config, &config, &error) != QH_OK) {
        support_add_missing(bundle, "client.yaml", what, "%s", error);
        return;
    }
    add_config(bundle, "client.yaml", what, config->path);
    client_config_free(config);
}

/* ---- the log ---- */

static void add_log_file(struct support_bundle *bundle, const char *what, const char *path,
                         unsigned lines)
{
    char *text;
    size_t size;
    enum qh_err err = tail_of_file(path, LOG_SIZE_MAX, &text, &size);

    if (err != QH_OK) {
        support_add_missing(bundle, "log.txt", what, "%s: %s", path, err_message(err));
        return;
    }
    size = support_keep_lines(text, size, lines);
    (void)support_add(bundle, "log.txt", what, text, size);
}

static void add_log(struct support_bundle *bundle, const struct support_places *places)
{
    static const char what[] = "the last lines of the node's log";
    char lines[32];
    struct process_run run = {.arguments.list = {"journalctl", "--unit=quadhsmd", lines,
                                                 "--no-pager", "--output=short-iso", "--quiet"},
                              .out_size_max = LOG_SIZE_MAX};

    if (places->log != NULL) {
        add_log_file(bundle, what, places->log, places->lines);
        return;
    }
    (void)snprintf(lines, sizeof lines, "--lines=%u", places->lines);
    if (capture(&run, JOURNAL_MS) == QH_OK && run.status == 0 && run.out_size > 0) {
        (void)support_add(bundle, "log.txt", what, run.out, run.out_size);
        return;
    }
    support_add_missing(bundle, "log.txt", what,
                        "the journal has no line of quadhsmd that this user can read: run this as "
                        "root, or name the log with --log FILE");
    process_run_close(&run);
}

/* ---- metrics ---- */

/* With HTTP/1.0 the answer ends with the connection. Returns its size, 0 if there is none. */
static size_t fetch(const struct config_address *address, char *ret_answer, size_t room)
{
    static const char question[] = "GET /metrics HTTP/1.0\r\nHost: localhost\r\n\r\n";
    const struct socket_address any = {.size = 0};
    uint64_t end_ms = clock_monotonic_ms() + METRICS_MS;
    struct socket_address found;
    ptrdiff_t count = -1;
    size_t size = 0;
    int fd;

    if (!socket_address_parse(address->host, address->port, &found) ||
        socket_connect(&found, &any, SEGMENT_FULL, &fd) != QH_OK) {
        return 0;
    }
    if (socket_poll_one(fd, SOCKET_OUT, METRICS_MS)) {
        count = socket_send(fd, question, sizeof question - 1);
    }
    while (count > 0 && size < room - 1 && clock_monotonic_ms() < end_ms &&
           socket_poll_one(fd, SOCKET_IN, METRICS_MS)) {
        count = socket_receive(fd, ret_answer + size, room - 1 - size, false);
        size += count > 0 ? (size_t)count : 0;
    }
    socket_close(fd);
    ret_answer[size] = '\0';
    return count == 0 ? size : 0;
}

static void add_metrics(struct support_bundle *bundle, const struct config_address *address)
{
    static const char what[] = "the metrics of this node";
    char *answer;
    const char *body;
    size_t size;

    if (address->host[0] == '\0') {
        support_add_missing(bundle, "metrics.txt", what,
                            "the node's configuration has no metrics.local");
        return;
    }
    answer = malloc(TEXT_SIZE_MAX);
    size = answer != NULL ? fetch(address, answer, TEXT_SIZE_MAX) : 0;
    body = size > 0 ? strstr(answer, "\r\n\r\n") : NULL;
    if (body == NULL || strncmp(answer, "HTTP/1.", 7) != 0 || strncmp(answer + 8, " 200", 4) != 0) {
        support_add_missing(bundle, "metrics.txt", what, "no answer at %s port %u", address->host,
                            (unsigned)address->port);
        free(answer);
        return;
    }
    size -= (size_t)(body + 4 - answer);
    memmove(answer, body + 4, size + 1);
    (void)support_add(bundle, "metrics.txt", what, answer, size);
}

/* ---- all ---- */

static void add_system(struct support_bundle *bundle, const char *data, const char *control)
{
    static const char what[] = "this machine: kernel, memory, disks, limits, clock";
    char *text;
    size_t size;
    enum qh_err err = support_system(data, control, &text, &size);

    if (err == QH_OK) {
        (void)support_add(bundle, "system.txt", what, text, size);
    } else {
        support_add_missing(bundle, "system.txt", what, "%s", err_message(err));
    }
}

/* Add the parts that need the node's configuration. */
static void add_node(struct support_bundle *bundle, const struct support_places *places)
{
    static const char what[] = "the node's configuration, without comments";
    struct node_config *config = NULL;
    MEMORY_SCOPED char *error = NULL;

    if (places->node_config == NULL ||
        node_config_load(places->node_config, &config, &error) != QH_OK) {
        support_add_missing(bundle, "node.yaml", what, "%s",
                            places->node_config != NULL ? error : "this machine has none");
        add_system(bundle, NULL, places->control);
        return;
    }
    add_config(bundle, "node.yaml", what, places->node_config);
    add_metrics(bundle, &config->metrics_local);
    add_system(bundle, config->data, places->control != NULL ? places->control : config->control);
    node_config_free(config);
}

void support_gather(struct support_bundle *bundle, const struct support_places *places)
{
    add_versions(bundle);
    add_client_config(bundle, places);
    add_states(bundle, places);
    add_node(bundle, places);
    add_log(bundle, places);
}
