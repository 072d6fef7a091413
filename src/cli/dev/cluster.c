/* Brings up the cluster of `quadhsm dev`. There are three ways:
 *
 *   make     The folder has no layout.json, so nobody has used it. Everything is made anew.
 *   resume   All nodes start with their old ports.
 *   rebuild  A port is taken, or the cluster grows. Nodes that all have new addresses would not
 *            find each other, so the node with the newest log is recovered, and the others join it
 *            anew. layout.json names this survivor until the cluster is complete. */
#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/folder.h"
#include "base/os/thread.h"
#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/dev/dev.h"

#define LAYOUT "layout.json"
#define READY_POLL_MS 25u
#define CATCH_UP_MS 15000u /* for a node that returns */
#define SECRET_RANDOM_SIZE 12u

#define SET_PIN(role) \
    "role", "init", "--partition", DEV_PARTITION, "--role", role, "--new-pin-file", role ".pin"

#define NODE_OF(node_name, node_region) {.name = (node_name), .region = (node_region)},
static const struct dev_node all_nodes[DEV_NODES_MAX] = {
    DEV_QUAD(NODE_OF){.name = "witness", .region = "north", .witness = true},
};

/* The path of a node's file below the home folder. */
static struct dev_text name_of(const struct dev_node *node, const char *file)
{
    return dev_format("%s/%s", node->name, file);
}

/* ---- the layout ---- */

static int write_layout(const struct dev *dev, int survivor)
{
    struct layout layout = {.node_count = dev->node_count, .survivor = survivor};
    JSON_SCOPED json_t *json = NULL;
    MEMORY_SCOPED char *text = NULL;

    for (unsigned i = 0; i < dev->node_count; i++) {
        memcpy(layout.ports[i], dev->nodes[i].ports, sizeof layout.ports[i]);
    }
    json = layout_to_json(&layout);
    text = json_dumps(json, 0);
    return text != NULL ? dev_folder_write(dev, LAYOUT, "%s\n", text)
                        : output_fail(&dev->cli->output, QH_ENOMEM, NULL, "writing " LAYOUT);
}

/* The file that remembers the port of a node's status page. It outlasts the node's data. */
static struct dev_text page_file_of(const struct dev_node *node)
{
    return dev_format("%s.page.json", node->name);
}

/* Returns 0 unless the file @name has a port. */
static unsigned remembered_port(const struct dev *dev, const char *name)
{
    JSON_SCOPED json_t *json = dev_folder_json(dev, name);
    json_int_t port = cli_json_field(json, "port");

    return port > 0 && port <= UINT16_MAX ? (unsigned)port : 0;
}

int dev_cluster_read(struct dev *dev, int *ret_survivor)
{
    JSON_SCOPED json_t *json = dev_folder_json(dev, LAYOUT);
    struct layout layout;

    if (!layout_from_json(json, &layout)) {
        return output_fail(
            &dev->cli->output, QH_EMALFORMED,
            "the file is damaged: remove its folder to begin without keys, or give another --dir",
            "reading %s/" LAYOUT, dev->home);
    }
    memcpy(dev->nodes, all_nodes, sizeof all_nodes);
    for (unsigned i = 0; i < layout.node_count; i++) {
        dev->nodes[i].page_port = remembered_port(dev, page_file_of(&dev->nodes[i]).text);
        memcpy(dev->nodes[i].ports, layout.ports[i], sizeof layout.ports[i]);
    }
    dev->node_count = layout.node_count;
    *ret_survivor = layout.survivor;
    return EXIT_DONE;
}

/* ---- ports ---- */

/* Keep *@port of @host, or a free port if it is 0. Returns false with errno. The socket stays open
 * for the life of the process, and never listens. So the kernel gives the port to nobody else, but
 * a node can listen on it. This process could bind it a second time, so it notes its ports. */
static bool reserve_port(const char *host, unsigned *port)
{
    static bool reserved[UINT16_MAX + 1];
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)*port),
                                  .sin_addr.s_addr = inet_addr(host)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int on = 1;

    if (fd < 0) {
        return false;
    }
    errno = EADDRINUSE;
    if (reserved[*port] || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        bind(fd, (struct sockaddr *)&address, size) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
        (void)close(fd);
        return false;
    }
    *port = ntohs(address.sin_port);
    reserved[*port] = true;
    return true;
}

int dev_choose_port(const struct dev *dev, const char *host, const char *name, unsigned *ret_port)
{
    unsigned port = remembered_port(dev, name);

    port = port != 0 && reserve_port(host, &port) ? port : 0;
    if (port == 0 && !reserve_port(host, &port)) {
        return output_fail(&dev->cli->output, QH_ESYSTEM, strerror(errno),
                           "finding a free port on %s", host);
    }
    *ret_port = port;
    return dev_folder_write(dev, name, "{\"port\": %u}\n", port);
}

int dev_fix_port(const struct dev *dev, unsigned fixed, unsigned *ret_port)
{
    if (!reserve_port(dev->listen, &fixed)) {
        return output_fail(&dev->cli->output, QH_ECONFIG,
                           errno == EADDRINUSE
                               ? "it is in use: stop that program, or leave --listen out"
                               : strerror(errno),
                           "listening at %s:%u", dev->listen, fixed);
    }
    *ret_port = fixed;
    return EXIT_DONE;
}

static const char *host_of(const struct dev *dev, unsigned index)
{
    return index % DEV_PORTS == DEV_CLIENT_PORT ? dev->listen : DEV_HOST;
}

/* The old ports come first, so that no new port is one of them. A fixed port does not count as a
 * change, because the nodes still find each other. */
static int reserve_ports(struct dev *dev, bool *ret_changed)
{
    unsigned count = dev->node_count * DEV_PORTS;
    int status = EXIT_DONE;

    for (unsigned i = 0; i < count && status == EXIT_DONE; i++) {
        unsigned *port = &dev->nodes[i / DEV_PORTS].ports[i % DEV_PORTS];

        if (dev->fixed_ports && i % DEV_PORTS == DEV_CLIENT_PORT &&
            !dev->nodes[i / DEV_PORTS].witness) {
            status = dev_fix_port(dev, DEV_CLIENT_PORT_FIXED + i / DEV_PORTS, port);
        } else if (*port != 0 && !reserve_port(host_of(dev, i), port)) {
            *port = 0;
        }
    }
    *ret_changed = false;
    for (unsigned i = 0; i < count && status == EXIT_DONE; i++) {
        unsigned *port = &dev->nodes[i / DEV_PORTS].ports[i % DEV_PORTS];

        *ret_changed |= *port == 0;
        if (*port == 0 && !reserve_port(host_of(dev, i), port)) {
            status = output_fail(&dev->cli->output, QH_ESYSTEM, strerror(errno),
                                 "finding a free port on " DEV_HOST);
        }
    }
    for (unsigned i = 0; i < dev->node_count && status == EXIT_DONE; i++) {
        struct dev_node *node = &dev->nodes[i];

        status = dev_choose_port(dev, DEV_HOST, page_file_of(node).text, &node->page_port);
    }
    return status;
}

/* ---- configurations ---- */

/* A node needs absolute paths, and that of its socket must be short. The home folder is also the
 * node's working directory, which gives it a name that always fits and needs no escapes. */
static const char *node_view_of_home(const struct dev *dev)
{
    bool plain = strlen(dev->home) + sizeof "/witness/control.sock" <= CONTROL_PATH_ROOM;

    for (const char *at = dev->home; *at != '\0'; at++) {
        plain = plain && *at >= ' ' && *at <= '~' && *at != '\'' && *at != '$';
    }
    return plain ? dev->home : "/proc/self/cwd";
}

static int configure_node(const struct dev *dev, const struct dev_node *node)
{
    const char *home = node_view_of_home(dev);
    struct dev_text by_kind =
        node->witness ? dev_format("role: witness\n")
                      : dev_format("client:\n  listen: %s:%u\n  advertise: %s:%u\n"
                                   "unlock:\n  method: file\n  file: '%s/%s/unlock.key'\n",
                                   dev->listen, node->ports[DEV_CLIENT_PORT], dev->advertise,
                                   node->ports[DEV_CLIENT_PORT], home, node->name);

    return dev_folder_write(dev, name_of(node, "node.yaml").text,
                            "# `quadhsm dev` writes this file at each start.\n"
                            "node: %s\nregion: %s\n"
                            "data: '%s/%s/data'\ncontrol: '%s/%s/control.sock'\n"
                            "peer:\n  listen: " DEV_HOST ":%u\n"
                            "metrics:\n  local: " DEV_HOST ":%u\n%s",
                            node->name, node->region, home, node->name, home, node->name,
                            node->ports[DEV_PEER_PORT], node->page_port, by_kind.text);
}

/* There is no cache, which could hold the ports of an earlier start. */
int dev_configure_client(const struct dev *dev, const char *name, const char *more)
{
    char text[1024] = "# `quadhsm dev` writes this file at each start.\n"
                      "ca: ca.crt\ncertificate: client.crt\nkey: client.key\n"
                      "endpoints:\n";

    for (unsigned i = 0; i < dev->node_count && !dev->nodes[i].witness; i++) {
        (void)text_append(text, sizeof text, "  - \"%s:%u\"\n", dev->host,
                          dev->nodes[i].ports[DEV_CLIENT_PORT]);
    }
    return dev_folder_write(dev, name, "%s%s", text, more);
}

/* The steps get more time than applications, because hashing a PIN is slow on a busy machine. */
static int configure_client(const struct dev *dev)
{
    int status = dev_configure_client(dev, "client/client.yaml", "");

    return status == EXIT_DONE ? dev_configure_client(dev, DEV_STEP_CONFIG, "timeout_ms: 60000\n")
                               : status;
}

/* Write one random secret to each of the files @names, which end with NULL. */
static int make_secret(const struct dev *dev, const char *const *names)
{
    SECRET_SCOPED struct secret *secret = NULL;
    enum qh_err err = secret_new(3 * SECRET_RANDOM_SIZE + 1, &secret);
    int status = EXIT_DONE;
    const char *text;
    uint8_t *random;

    if (err != QH_OK) {
        return output_fail(&dev->cli->output, err, "memory cannot be locked: raise `ulimit -l`",
                           "making a PIN");
    }
    random = secret_bytes(secret);
    randombytes_buf(random, SECRET_RANDOM_SIZE);
    text = sodium_bin2hex((char *)random + SECRET_RANDOM_SIZE, 2 * SECRET_RANDOM_SIZE + 1, random,
                          SECRET_RANDOM_SIZE);
    for (; *names != NULL && status == EXIT_DONE; names++) {
        status = dev_folder_write(dev, *names, "%s\n", text);
    }
    return status;
}

/* ---- a folder that has a cluster ---- */

#define RESTORE "restore it, or remove " DEV_HOME "/ to begin without keys"

static int require(const struct dev *dev, const char *name, const char *remedy)
{
    char path[PATH_MAX];
    struct stat status = {.st_size = 0};

    (void)snprintf(path, sizeof path, "%s/%s", dev->home, name);
    if (stat(path, &status) != 0 && errno != ENOENT) {
        return output_fail(&dev->cli->output, err_from_errno(errno), strerror(errno), "reading %s",
                           path);
    }
    return status.st_size > 0
               ? EXIT_DONE
               : output_fail(&dev->cli->output, QH_ENOTFOUND, remedy, "reading %s", path);
}

/* Without one of these files a node runs, but never gets ready. It reports other damage itself. */
static int check_node(const struct dev *dev, const struct dev_node *node)
{
    int status = require(dev, name_of(node, "data/identity").text,
                         dev_format("the data of node %s is missing: " RESTORE, node->name).text);

    return status == EXIT_DONE && !node->witness
               ? require(dev, name_of(node, "unlock.key").text,
                         dev_format("the key of node %s is missing: " RESTORE, node->name).text)
               : status;
}

/* Check the files that DIR/env names, and configure the client. A handle that makes no call starts
 * no thread. */
static int prepare_client(const struct dev *dev)
{
    static const struct {
        const char *name, *remedy;
    } files[] = {
        {"co.pin", "the PIN of co is missing: write it to this file; at first, cu.pin is the same"},
        {"so.password", "the security officer's password is missing: " RESTORE},
        {"client/ca.crt", "the client's authority is missing: " RESTORE},
    };
    struct quadhsm *handle = NULL;
    int status = EXIT_DONE;

    for (size_t i = 0; i < sizeof files / sizeof files[0] && status == EXIT_DONE; i++) {
        status = require(dev, files[i].name, files[i].remedy);
    }
    status = status == EXIT_DONE ? configure_client(dev) : status;
    if (status == EXIT_DONE &&
        quadhsm_open(dev_path(dev, "client/client.yaml").text, &handle) != QUADHSM_OK) {
        status = output_fail(&dev->cli->output, QH_EMALFORMED,
                             dev_format("%s; " RESTORE, quadhsm_error_detail()).text,
                             "opening the client");
    }
    quadhsm_close(handle);
    return status;
}

/* A rebuild needs only its survivor, and an interrupted one may have emptied the other nodes. */
static int check_nodes(const struct dev *dev, unsigned count, int survivor)
{
    int status = EXIT_DONE;

    for (unsigned i = 0; i < count && status == EXIT_DONE; i++) {
        if (survivor == LAYOUT_NO_SURVIVOR || survivor == (int)i) {
            status = check_node(dev, &dev->nodes[i]);
        }
    }
    return status;
}

/* ---- waiting ---- */

static bool ask_node(const struct dev *dev, const struct dev_node *node, struct cli_request request,
                     Quadhsm__Response__ResultCase result, Quadhsm__Response **ret_answer)
{
    struct dev_text path = dev_format("/proc/self/fd/%d/%s/control.sock", dev->home_fd, node->name);
    char detail[CONTROL_DETAIL_ROOM];
    Quadhsm__Response *answer = NULL;

    return control_call(path.text, &request.message, NULL, NULL, &answer, detail) == QH_OK &&
           cli_take_answer(answer, result, ret_answer) == QH_OK;
}

static bool knows_own_address(const struct dev *dev, const struct dev_node *node)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ClusterStatus status = {0};
    struct dev_text address = dev_format("%s:%u", dev->advertise, node->ports[DEV_CLIENT_PORT]);
    bool known = false;

    if (ask_node(dev, node, CLI_OP(cluster_status, &status), CLI_RESULT(CLUSTER), &answer)) {
        for (size_t i = 0; i < answer->cluster->n_nodes; i++) {
            const Quadhsm__ClusterNode *member = answer->cluster->nodes[i];

            known |= member->self && strcmp(member->client_address, address.text) == 0;
        }
    }
    return known;
}

enum goal {
    GOAL_ANSWERS, /* on its control socket */
    GOAL_SERVES,  /* It votes, has a leader, and has applied the same log as the others. */
};

/* Does the node vote, and follow a leader that has a majority? */
static bool takes_part(const Quadhsm__NodeState *state)
{
    return (state->readiness == QUADHSM__READINESS__READINESS_READY || state->drained) &&
           state->member && state->leader[0] != '\0' && !state->alone && !state->no_quorum;
}

static bool has_reached(const struct dev *dev, const struct dev_node *node, enum goal goal,
                        uint64_t *index)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__NodeStatus status = {0};
    const Quadhsm__NodeState *state;

    if (!ask_node(dev, node, CLI_OP(node_status, &status), CLI_RESULT(NODE), &answer)) {
        return false;
    }
    state = answer->node;
    *index = *index != 0 ? *index : state->last_index;
    if (goal == GOAL_ANSWERS) {
        return true;
    }
    return takes_part(state) && state->applied_index == *index &&
           (node->witness || knows_own_address(dev, node));
}

/* Wait until all nodes that run have reached @goal. */
static int await(struct dev *dev, enum goal goal)
{
    uint64_t end_ms = clock_monotonic_ms() + DEV_WAIT_MS;

    while (dev->stop_signal == 0) {
        const struct dev_node *late = NULL;
        uint64_t index = 0;

        for (unsigned i = 0; i < dev->node_count; i++) {
            struct dev_node *node = &dev->nodes[i];

            if (dev_reap_node(dev, node)) {
                return dev_fail_node(dev, node);
            }
            if (late == NULL && node->process.state != PROCESS_DOWN &&
                !has_reached(dev, node, goal, &index)) {
                late = node;
            }
        }
        if (late == NULL) {
            return EXIT_DONE;
        }
        if (clock_monotonic_ms() >= end_ms) {
            return dev_fail_node(dev, late);
        }
        (void)dev_pause(dev, READY_POLL_MS);
    }
    return dev_interrupted(dev);
}

int dev_cluster_await(struct dev *dev)
{
    return await(dev, GOAL_SERVES);
}

static bool majority_runs(const struct dev *dev)
{
    unsigned running = 0;

    for (unsigned i = 0; i < dev->node_count; i++) {
        running += dev_node_runs(dev, &dev->nodes[i]);
    }
    return 2 * running > dev->node_count;
}

/* The user may have locked or removed the node, so it is no failure if it never takes part. */
int dev_cluster_await_return(const struct dev *dev, const struct dev_node *node)
{
    uint64_t start_ms = clock_monotonic_ms();

    while (dev_node_runs(dev, node) && clock_monotonic_ms() < start_ms + DEV_WAIT_MS) {
        ANSWER_SCOPED Quadhsm__Response *answer = NULL;
        Quadhsm__NodeStatus status = {0};

        if (ask_node(dev, node, CLI_OP(node_status, &status), CLI_RESULT(NODE), &answer) &&
            (takes_part(answer->node) || clock_monotonic_ms() >= start_ms + CATCH_UP_MS ||
             (answer->node->readiness == QUADHSM__READINESS__READINESS_READY &&
              !majority_runs(dev)))) {
            return EXIT_DONE;
        }
        thread_sleep_us(UINT64_C(1000) * READY_POLL_MS);
    }
    return dev_fail_return(dev, node);
}

/* ---- the three ways ---- */

/* Start a node without data, and wait until it takes commands. */
static int start_empty(struct dev *dev, struct dev_node *node)
{
    int status = dev_folder_empty(dev, node->name);

    status = status == EXIT_DONE ? configure_node(dev, node) : status;
    status = status == EXIT_DONE ? dev_start_node(dev, node) : status;
    return status == EXIT_DONE ? await(dev, GOAL_ANSWERS) : status;
}

static int join(struct dev *dev, struct dev_node *node)
{
    struct dev_text token = name_of(node, "token"), control = name_of(node, "control.sock");
    int status = start_empty(dev, node);

    if (status == EXIT_DONE) {
        status = dev_run_step(dev, "making a token for a node",
                              WORDS("cluster", "token", "--out", token.text, AS_SO,
                                    node->witness ? "--witness" : NULL));
    }
    if (status == EXIT_DONE) {
        status = dev_run_step(
            dev, "joining a node",
            WORDS("node", "join", "--token-file", token.text, "--control", control.text));
    }
    (void)unlinkat(dev->home_fd, token.text, 0);
    return status;
}

/* Join the nodes that do not run yet, and record the complete cluster. */
static int complete(struct dev *dev)
{
    int status = EXIT_DONE;

    for (unsigned i = 0; i < dev->node_count && status == EXIT_DONE; i++) {
        if (dev->nodes[i].process.state == PROCESS_DOWN) {
            status = join(dev, &dev->nodes[i]);
        }
    }
    status = status == EXIT_DONE ? await(dev, GOAL_SERVES) : status;
    return status == EXIT_DONE ? write_layout(dev, LAYOUT_NO_SURVIVOR) : status;
}

static int make(struct dev *dev)
{
    /* co and cu share a PIN, so that QUADHSM_PIN fits an application with either role. */
    const char *const *const secrets[] = {WORDS("so.password"), WORDS("po.pin"),
                                          WORDS("co.pin", "cu.pin")};
    const char *const *const *steps = STEPS(
        WORDS("partition", "create", DEV_PARTITION, AS_SO), WORDS(SET_PIN("po"), AS_SO),
        WORDS(SET_PIN("co"), "--pin-file", "po.pin"), WORDS(SET_PIN("cu"), "--pin-file", "po.pin"));
    int status = dev_folder_empty(dev, "client");

    for (size_t i = 0; i < sizeof secrets / sizeof secrets[0] && status == EXIT_DONE; i++) {
        status = make_secret(dev, secrets[i]);
    }
    status = status == EXIT_DONE ? start_empty(dev, &dev->nodes[0]) : status;
    if (status == EXIT_DONE) {
        status = dev_run_step(dev, "making the cluster",
                              WORDS("node", "init", "--cluster", "dev", "--admin", "dev", "--out",
                                    "client", "--control", "alpha/control.sock", AS_SO));
    }
    status = status == EXIT_DONE ? configure_client(dev) : status;
    status = status == EXIT_DONE ? await(dev, GOAL_SERVES) : status;
    if (status == EXIT_DONE) {
        status = dev_run_steps(dev, "making the partition " DEV_PARTITION, steps);
    }
    return status == EXIT_DONE ? complete(dev) : status;
}

static int resume(struct dev *dev)
{
    int status = EXIT_DONE;

    for (unsigned i = 0; i < dev->node_count && status == EXIT_DONE; i++) {
        status = configure_node(dev, &dev->nodes[i]);
        status = status == EXIT_DONE ? dev_start_node(dev, &dev->nodes[i]) : status;
    }
    return status == EXIT_DONE ? await(dev, GOAL_SERVES) : status;
}

static int run_recover(struct dev *dev, const struct dev_node *node, bool show)
{
    struct dev_text config = name_of(node, "node.yaml");
    int status = configure_node(dev, node);

    return status == EXIT_DONE
               ? dev_run_step(dev, "giving the nodes new ports",
                              WORDS("cluster", "recover", "--config", config.text, "--daemon",
                                    dev->daemon, show ? "--show" : "--yes", show ? "--json" : NULL))
               : status;
}

/* By Raft's rule for elections, this node has all committed changes. A witness cannot survive
 * alone, and each majority has two other nodes. */
static int choose_survivor(struct dev *dev, unsigned count, int *ret_survivor)
{
    long long best_term = -1, best_index = -1;
    int status = EXIT_DONE;

    for (unsigned i = 0; i < count && !dev->nodes[i].witness && status == EXIT_DONE; i++) {
        JSON_SCOPED json_t *found = NULL;
        long long term, index;

        status = run_recover(dev, &dev->nodes[i], true);
        found = status == EXIT_DONE ? dev_folder_json(dev, DEV_STEP_OUT) : NULL;
        if (status == EXIT_DONE && found == NULL) {
            status = cli_malformed(dev->cli, "looking for the newest log");
        }
        term = cli_json_field(found, "last_term");
        index = cli_json_field(found, "last_index");
        if (term > best_term || (term == best_term && index > best_index)) {
            best_term = term;
            best_index = index;
            *ret_survivor = (int)i;
        }
    }
    return status;
}

static int rebuild(struct dev *dev, int survivor)
{
    struct dev_node *node = &dev->nodes[survivor];
    int status = write_layout(dev, survivor);

    status = status == EXIT_DONE ? run_recover(dev, node, false) : status;
    status = status == EXIT_DONE ? dev_start_node(dev, node) : status;
    status = status == EXIT_DONE ? await(dev, GOAL_SERVES) : status;
    /* A node may never have been a member. Any other failure shows when the node joins. */
    for (unsigned i = 0; i < dev->node_count && status == EXIT_DONE; i++) {
        if (&dev->nodes[i] != node) {
            status = dev_run_step(dev, NULL,
                                  WORDS("node", "remove", dev->nodes[i].name, "--yes", AS_SO));
        }
    }
    return status == EXIT_DONE ? complete(dev) : status;
}

int dev_cluster_start(struct dev *dev, unsigned node_count)
{
    bool exists = folder_has(dev->home, LAYOUT), changed = false;
    int survivor = LAYOUT_NO_SURVIVOR;
    unsigned old_count;
    int status;

    memcpy(dev->nodes, all_nodes, sizeof all_nodes);
    dev->node_count = 1;
    status = exists ? dev_cluster_read(dev, &survivor) : EXIT_DONE;
    old_count = dev->node_count;
    dev->node_count = node_count > old_count ? node_count : old_count;
    status = status == EXIT_DONE ? reserve_ports(dev, &changed) : status;
    if (status != EXIT_DONE || !exists) {
        return status == EXIT_DONE ? make(dev) : status;
    }
    status = check_nodes(dev, old_count, survivor);
    status = status == EXIT_DONE ? prepare_client(dev) : status;
    if (status == EXIT_DONE && changed && survivor == LAYOUT_NO_SURVIVOR) {
        status = choose_survivor(dev, old_count, &survivor);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return survivor == LAYOUT_NO_SURVIVOR ? resume(dev) : rebuild(dev, survivor);
}
