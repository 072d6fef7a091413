/* Manages the processes and addresses of the drill. */
#include "tests/drill/stage.h"

#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/lib/driver.h"
#include "base/os/arguments.h"

#define FIRST_PORT 7600u
#define PORT_STEP 10u
#define PORT_TRIES 100u
#define STOP_TIMEOUT_MS 20000u
#define PROXY_TIMEOUT_MS 5000u
#define SOCKET_NAME_LENGTH_MAX 16u
#define LOG_SIZE_SHOWN 3000u

static const struct stage_node places[STAGE_NODES] = {
    {.name = "east-1", .region = "east", .host = "127.0.1.1", .advertised = "127.0.11.1"},
    {.name = "east-2", .region = "east", .host = "127.0.1.2", .advertised = "127.0.11.2"},
    {.name = "west-1", .region = "west", .host = "127.0.2.1", .advertised = "127.0.12.1"},
    {.name = "west-2", .region = "west", .host = "127.0.2.2", .advertised = "127.0.12.2"},
    {.name = "north-1",
     .region = "north",
     .host = "127.0.3.1",
     .advertised = "127.0.13.1",
     .witness = true},
};

/* ---- Ports. */

static bool port_is_free(const char *host, uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int yes = 1;
    bool is_free;

    if (fd < 0 || inet_pton(AF_INET, host, &address.sin_addr) != 1) {
        abort();
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    is_free = bind(fd, (struct sockaddr *)&address, sizeof address) == 0;
    (void)close(fd);
    return is_free;
}

static bool ports_are_free(unsigned port)
{
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        for (unsigned k = 0; k < 2; k++) {
            if (!port_is_free(places[i].host, (uint16_t)(port + k)) ||
                !port_is_free(places[i].advertised, (uint16_t)(port + k))) {
                return false;
            }
        }
    }
    return true;
}

static bool choose_ports(struct stage *stage)
{
    for (unsigned i = 0; i < PORT_TRIES; i++) {
        unsigned port = FIRST_PORT + i * PORT_STEP;

        if (ports_are_free(port)) {
            stage->client_port = (uint16_t)port;
            stage->peer_port = (uint16_t)(port + 1);
            return true;
        }
    }
    (void)fprintf(stderr, "no ports are free on the loopback addresses\n");
    return false;
}

/* ---- Files. */

static bool make_dir(const char *path)
{
    if (mkdir(path, 0700) != 0) {
        (void)fprintf(stderr, "%s: %s\n", path, strerror(errno));
        return false;
    }
    return true;
}

static bool write_config(const struct stage *stage, const struct stage_node *node)
{
    FILE *file = fopen(node->config, "we");
    bool written;

    if (file == NULL) {
        (void)fprintf(stderr, "%s: %s\n", node->config, strerror(errno));
        return false;
    }
    (void)fprintf(file, "node: %s\nregion: %s\nrole: %s\ndata: %s\ncontrol: %s\ntiming: %s\n",
                  node->name, node->region, node->witness ? "witness" : "hsm", node->data,
                  node->control, stage->options.cross_region ? "cross-region" : "region");
    if (!node->witness) {
        (void)fprintf(file, "client:\n  listen: %s:%u\n  advertise: %s:%u\n", node->host,
                      stage->client_port, node->advertised, stage->client_port);
        (void)fprintf(file, "unlock:\n  method: file\n  file: %s/unlock.key\n", node->dir);
    }
    (void)fprintf(file, "peer:\n  listen: %s:%u\n  advertise: %s:%u\n  source: %s\n", node->host,
                  stage->peer_port, node->advertised, stage->peer_port, node->host);
    written = ferror(file) == 0;
    return fclose(file) == 0 && written;
}

static bool place_node(struct stage *stage, unsigned index)
{
    struct stage_node *node = &stage->nodes[index];

    *node = places[index];
    node->dir = driver_format("%s/%s", stage->options.dir, node->name);
    node->data = driver_format("%s/data", node->dir);
    node->config = driver_format("%s/node.yaml", node->dir);
    node->log = driver_format("%s/log", node->dir);
    node->control = driver_format("%s/%s.sock", stage->sockets, node->name);
    return make_dir(node->dir) && write_config(stage, node);
}

/* Write the file that the scripts in scripts/chaos source. */
static bool write_stage(const struct stage *stage)
{
    char *path = driver_format("%s/stage", stage->options.dir);
    FILE *file = fopen(path, "we");
    bool written = file != NULL && fprintf(file, "daemon=%s\nproxy=%s\nproxy_control=%s\n",
                                           stage->daemon, stage->proxy, stage->proxy_control) > 0;

    if (file != NULL && fclose(file) != 0) {
        written = false;
    }
    free(path);
    return written;
}

static bool place_sockets(struct stage *stage)
{
    if (strlen(stage->options.dir) + SOCKET_NAME_LENGTH_MAX <
        sizeof(((struct sockaddr_un *)NULL)->sun_path)) {
        stage->sockets = driver_format("%s", stage->options.dir);
        return true;
    }
    stage->sockets = driver_format("/tmp/quadhsm-drill-XXXXXX");
    return mkdtemp(stage->sockets) != NULL;
}

/* ---- The proxy. */

static void add_listen(struct arguments *arguments, const struct stage_node *node, uint16_t port)
{
    arguments_add_format(arguments, "--listen", "%s:%u=%s:%u@%s", node->advertised, port,
                         node->host, port, node->region);
}

static bool exists(void *path)
{
    return access(path, F_OK) == 0;
}

static bool start_proxy(struct stage *stage)
{
    struct arguments arguments = {.list = {stage->proxy, "--control", stage->proxy_control}};

    arguments_add_option(&arguments, "--region", "east=127.0.1.0/24,127.0.0.1");
    arguments_add_option(&arguments, "--region", "west=127.0.2.0/24");
    arguments_add_option(&arguments, "--region", "north=127.0.3.0/24");
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        add_listen(&arguments, &stage->nodes[i], stage->peer_port);
        if (!stage->nodes[i].witness) {
            add_listen(&arguments, &stage->nodes[i], stage->client_port);
        }
    }
    arguments_add_format(&arguments, "--delay", "east:west=%u", stage->options.east_west_ms);
    arguments_add_format(&arguments, "--delay", "east:north=%u", stage->options.witness_ms);
    arguments_add_format(&arguments, "--delay", "west:north=%u", stage->options.witness_ms);
    stage->proxy_process = driver_start(arguments.list, stage->proxy_log);
    if (!process_wait_ready(&stage->proxy_process, exists, stage->proxy_control,
                            PROXY_TIMEOUT_MS)) {
        (void)fprintf(stderr, "the delay proxy did not start: see %s\n", stage->proxy_log);
        return false;
    }
    return stage_proxy_command(stage, "stats", NULL);
}

/* ---- Opening and closing. */

/* Resolve any ".." in the path, because the path is shown to the user. */
static bool find_program(const char *folder, const char *name, char **ret_path)
{
    char *path = driver_path(folder, name);

    *ret_path = realpath(path, NULL);
    if (*ret_path == NULL) {
        (void)fprintf(stderr, "%s: %s\n", path, strerror(errno));
    }
    free(path);
    return *ret_path != NULL;
}

static bool find_programs(struct stage *stage)
{
    return find_program("..", "quadhsmd", &stage->daemon) &&
           find_program("..", "quadhsm", &stage->command) &&
           find_program("..", "quadhsm-history", &stage->recorder) &&
           find_program("../.libs", "libquadhsm-pkcs11.so", &stage->module) &&
           find_program("", "qh-delay", &stage->proxy);
}

bool stage_open(struct stage *stage, const struct stage_options *options)
{
    *stage = (struct stage){.options = *options};
    if (!find_programs(stage) || !choose_ports(stage) || !place_sockets(stage)) {
        return false;
    }
    stage->proxy_control = driver_format("%s/delay.sock", stage->sockets);
    stage->proxy_log = driver_format("%s/delay.log", stage->options.dir);
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        if (!place_node(stage, i)) {
            return false;
        }
    }
    return write_stage(stage) && start_proxy(stage);
}

void stage_close(struct stage *stage)
{
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        process_kill(&stage->nodes[i].process);
    }
    (void)stage_disks_move_back(stage); /* for the reader of a failed drill */
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        struct stage_node *node = &stage->nodes[i];

        free(node->dir);
        free(node->data);
        free(node->config);
        free(node->control);
        free(node->log);
    }
    process_kill(&stage->proxy_process);
    if (stage->sockets != NULL && strcmp(stage->sockets, stage->options.dir) != 0) {
        driver_remove_tree(stage->sockets);
    }
    free(stage->sockets);
    free(stage->proxy_control);
    free(stage->proxy_log);
    free(stage->daemon);
    free(stage->command);
    free(stage->module);
    free(stage->proxy);
    free(stage->recorder);
}

/* ---- Nodes. */

void stage_start(struct stage *stage, struct stage_node *node)
{
    node->process = driver_start(DRIVER_WORDS(stage->daemon, "--config", node->config), node->log);
    node->status = (struct stage_status){0};
}

static void print_end(const struct stage_node *node, const char *what)
{
    char how[64];

    driver_describe(&node->process, how, sizeof how);
    (void)fprintf(stderr, "%s %s: %s; see %s\n", node->name, what, how, node->log);
}

void stage_reap(struct stage *stage)
{
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        struct stage_node *node = &stage->nodes[i];

        if (node->process.state != PROCESS_DOWN && process_wait(&node->process, 0)) {
            print_end(node, "ended by itself");
            stage->ended++;
        }
    }
}

static bool stop_one(struct stage_node *node, uint64_t end_ms)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (!process_finish(&node->process, now_ms < end_ms ? (unsigned)(end_ms - now_ms) : 0)) {
        (void)fprintf(stderr, "%s does not stop; it is killed\n", node->name);
        return false;
    }
    if (node->process.status != 0) {
        print_end(node, "did not stop well");
    }
    return node->process.status == 0;
}

bool stage_stop_all(struct stage *stage)
{
    uint64_t end_ms = clock_monotonic_ms() + STOP_TIMEOUT_MS;
    bool well = true;

    stage_reap(stage);
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        (void)process_signal(&stage->nodes[i].process, SIGCONT);
        (void)process_signal(&stage->nodes[i].process, SIGTERM);
    }
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        if (stage->nodes[i].process.state == PROCESS_RUNNING &&
            !stop_one(&stage->nodes[i], end_ms)) {
            well = false;
        }
    }
    return well;
}

void stage_start_all(struct stage *stage)
{
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        if (stage->nodes[i].process.state == PROCESS_DOWN) {
            stage_start(stage, &stage->nodes[i]);
        }
    }
}

/* ---- Logs. */

static void print_log(const struct stage_node *node)
{
    FILE *file = node->log == NULL ? NULL : fopen(node->log, "re");
    char line[512];

    if (file == NULL) {
        return;
    }
    (void)printf("---- the end of %s\n", node->log);
    /* The first line printed may be partial. A short log is printed from its start. */
    if (fseek(file, -(long)LOG_SIZE_SHOWN, SEEK_END) != 0) {
        (void)fseek(file, 0, SEEK_SET);
    }
    while (fgets(line, sizeof line, file) != NULL) {
        (void)fputs(line, stdout);
    }
    (void)fclose(file);
}

void stage_print_logs(const struct stage *stage)
{
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        print_log(&stage->nodes[i]);
    }
}
