/* Brings up the cluster of `quadhsm dev`. There are three ways:
 *
 *   make     The folder has no layout.json, so nobody has used it. Everything is made anew.
 *   resume   All nodes start with their old ports.
 *   rebuild  A port is taken, or one node becomes a quad. Nodes that all have new addresses would
 *            not find each other, so the node with the newest log is recovered, and the others
 *            join it anew. layout.json names this survivor until the cluster is complete. */
#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/folder.h"
#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/dev/dev.h"

#define LAYOUT "layout.json"
#define READY_POLL_MS 25u
#define SECRET_RANDOM_SIZE 12u

#define SET_PIN(role) \
    "role", "init", "--partition", DEV_PARTITION, "--role", role, "--new-pin-file", role ".pin"

static const struct dev_node quad_nodes[DEV_NODES_MAX] = {
    {.name = "alpha", .region = "east"},
    {.name = "beta", .region = "east"},
    {.name = "gamma", .region = "west"},
    {.name = "delta", .region = "west"},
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

static int read_layout(struct dev *dev, int *ret_survivor)
{
    JSON_SCOPED json_t *json = dev_folder_json(dev, LAYOUT);
    struct layout layout;

    if (!layout_from_json(json, &layout)) {
        return output_fail(
            &dev->cli->output, QH_EMALFORMED,
            "the file is damaged: remove its folder to begin without keys, or give another --dir",
            "reading %s/" LAYOUT, dev->home);
    }
    for (unsigned i = 0; i < layout.node_count; i++) {
        memcpy(dev->nodes[i].ports, layout.ports[i], sizeof layout.ports[i]);
    }
    dev->node_count = layout.node_count;
    *ret_survivor = layout.survivor;
    return EXIT_DONE;
}

/* ---- ports ---- */

/* The socket stays open for the life of the process, and
 * never listens. So the kernel gives the port to nobody else, but a node can listen on it. */
bool dev_reserve_port(const char *host, unsigned *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)*port),
                                  .sin_addr.s_addr = inet_addr(host)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int on = 1;

    if (fd < 0) {
        return false;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        bind(fd, (struct sockaddr *)&address, size) != 0 ||
        getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
        (void)close(fd);
        return false;
    }
    *port = ntohs(address.sin_port);
    return true;
}

int dev_fix_port(const struct dev *dev, unsigned fixed, unsigned *ret_port)
{
    if (!dev_reserve_port(dev->listen, &fixed)) {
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

        if (dev->fixed_ports && i % DEV_PORTS == DEV_CLIENT_PORT) {
            status = dev_fix_port(dev, DEV_CLIENT_PORT_FIXED + i / DEV_PORTS, port);
        } else if (*port != 0 && !dev_reserve_port(host_of(dev, i), port)) {
            *port = 0;
        }
    }
    *ret_changed = false;
    for (unsigned i = 0; i < count && status == EXIT_DONE; i++) {
        unsigned *port = &dev->nodes[i / DEV_PORTS].ports[i % DEV_PORTS];

        *ret_changed |= *port == 0;
        if (*port == 0 && !dev_reserve_port(host_of(dev, i), port)) {
            status = output_fail(&dev->cli->output, QH_ESYSTEM, strerror(errno),
                                 "finding a free port on " DEV_HOST);
        }
    }
    return status;
}

/* ---- configurations ---- */

/* A node needs absolute paths, and that of its socket must be short. The home folder is also the
 * node's working directory, which gives it a name that always fits and needs no escapes. */
static const char *node_view_of_home(const struct dev *dev)
{
    bool plain = strlen(dev->home) + sizeof "/alpha/control.sock" <= CONTROL_PATH_ROOM;

    for (const char *at = dev->home; *at != '\0'; at++) {
        plain = plain && *at >= ' ' && *at <= '~' && *at != '\'' && *at != '$';
    }
    return plain ? dev->home : "/proc/self/cwd";
}

static int configure_node(const struct dev *dev, const struct dev_node *node)
{
    const char *home = node_view_of_home(dev);

    return dev_folder_write(dev, name_of(node, "node.yaml").text,
                            "# `quadhsm dev` writes this file at each start.\n"
                            "node: %s\nregion: %s\n"
                            "data: '%s/%s/data'\ncontrol: '%s/%s/control.sock'\n"
                            "client:\n  listen: %s:%u\n  advertise: %s:%u\n"
                            "peer:\n  listen: " DEV_HOST ":%u\n"
                            "unlock:\n  method: file\n  file: '%s/%s/unlock.key'\n",
                            node->name, node->region, home, node->name, home, node->name,
                            dev->listen, node->ports[DEV_CLIENT_PORT], dev->advertise,
                            node->ports[DEV_CLIENT_PORT], node->ports[DEV_PEER_PORT], home,
                            node->name);
}

/* There is no cache, which could hold the ports of an earlier start. */
int dev_configure_client(const struct dev *dev, const char *name, const char *more)
{
    char text[1024] = "# `quadhsm dev` writes this file at each start.\n"
                      "ca: ca.crt\ncertificate: client.crt\nkey: client.key\n"
                      "endpoints:\n";

    for (unsigned i = 0; i < dev->node_count; i++) {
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

    return status == EXIT_DONE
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
    return (state->readiness == QUADHSM__READINESS__READINESS_READY || state->drained) &&
           state->member && state->leader[0] != '\0' && !state->alone && !state->no_quorum &&
           state->applied_index == *index && knows_own_address(dev, node);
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
                              WORDS("cluster", "token", "--out", token.text, AS_SO));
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

/* By Raft's rule for elections, this node has all committed changes. */
static int choose_survivor(struct dev *dev, unsigned count, int *ret_survivor)
{
    long long best_term = -1, best_index = -1;
    int status = EXIT_DONE;

    for (unsigned i = 0; i < count && status == EXIT_DONE; i++) {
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

int dev_cluster_start(struct dev *dev, bool quad)
{
    bool exists = folder_has(dev->home, LAYOUT), changed = false;
    int survivor = LAYOUT_NO_SURVIVOR;
    unsigned old_count;
    int status;

    memcpy(dev->nodes, quad_nodes, sizeof quad_nodes);
    dev->node_count = 1;
    status = exists ? read_layout(dev, &survivor) : EXIT_DONE;
    old_count = dev->node_count;
    dev->node_count = quad ? DEV_NODES_MAX : old_count;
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
