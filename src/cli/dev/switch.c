/* Stops and starts nodes on request. `quadhsm dev stop` and `quadhsm dev start` send one struct
 * order to the socket of the running `quadhsm dev`, which owns the processes and answers with one
 * byte when it has obeyed. No process id is read from a file, so no other process gets a signal. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/os/folder.h"
#include "base/os/socket.h"
#include "base/text.h"
#include "cli/dev/dev.h"

#define ORDER_MS 1000u /* for a caller that has connected to send its order */
#define NAMES_ROOM 128u

struct order {
    uint8_t start;                 /* 0: stop */
    uint8_t chosen[DEV_NODES_MAX]; /* 1 for each node that is meant */
};

static struct dev_text socket_path(const struct dev *dev)
{
    return dev_format("/proc/self/fd/%d/" DEV_SOCKET, dev->home_fd);
}

/* ---- the side of `quadhsm dev` ---- */

int dev_switch_listen(struct dev *dev)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)text_append(address.sun_path, sizeof address.sun_path, "%s", socket_path(dev).text);
    dev->switch_fd = fd;
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof address) != 0 ||
        fcntl(fd, F_SETOWN, getpid()) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK | O_ASYNC) != 0 ||
        listen(fd, SOMAXCONN) != 0) {
        return output_fail(&dev->cli->output, QH_ESYSTEM, strerror(errno),
                           "listening at %s/" DEV_SOCKET, dev->home);
    }
    return EXIT_DONE;
}

static bool obey(struct dev *dev, const struct order *order)
{
    bool done = true;

    for (unsigned i = 0; i < dev->node_count; i++) {
        struct dev_node *node = &dev->nodes[i];

        if (order->chosen[i] == 0) {
            continue;
        }
        (void)dev_reap_node(dev, node);
        if (order->start == 0) {
            dev_kill_node(dev, node);
        } else if (node->process.state == PROCESS_DOWN) {
            done = dev_start_node(dev, node) == EXIT_DONE && done;
        }
    }
    return done;
}

void dev_switch_serve(struct dev *dev)
{
    int fd;

    while ((fd = accept4(dev->switch_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0) {
        struct order order;

        if (socket_poll_one(fd, SOCKET_IN, ORDER_MS) &&
            read(fd, &order, sizeof order) == (ssize_t)sizeof order && obey(dev, &order)) {
            (void)socket_send(fd, "", 1);
        }
        (void)close(fd);
    }
}

/* ---- the two commands ---- */

static int fail_absent(const struct dev *dev)
{
    return output_fail(&dev->cli->output, QH_ENOTFOUND,
                       "no cluster is ready there: start one with `quadhsm dev`, or name its "
                       "folder with --dir",
                       "using %s", dev->home);
}

/* Owns: the caller releases dev->home and dev->home_fd, whatever is returned. */
static int attach(struct dev *dev)
{
    const char *dir = options_text(&dev->cli->options, "dir");
    int survivor;

    if (dir == NULL && variables_dev_home() == NULL) {
        return output_misuse(&dev->cli->output,
                             "this shell has no development cluster; run `. DIR/env`, or give "
                             "--dir DIR");
    }
    dev->home = dir != NULL ? cli_path(dir, DEV_HOME) : strdup(variables_dev_home());
    if (dev->home == NULL) {
        return output_fail(&dev->cli->output, QH_ENOMEM, NULL, "finding the cluster");
    }
    dev->home_fd = open(dev->home, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dev->home_fd < 0 && errno != ENOENT) {
        return output_fail(&dev->cli->output, err_from_errno(errno), strerror(errno), "using %s",
                           dev->home);
    }
    return folder_has(dev->home, DEV_SOCKET) ? dev_cluster_read(dev, &survivor) : fail_absent(dev);
}

static int refuse_name(const struct dev *dev, const char *name)
{
    char nodes[NAMES_ROOM] = "", regions[NAMES_ROOM] = "";

    for (unsigned i = 0; i < dev->node_count; i++) {
        (void)text_join(nodes, sizeof nodes, ", ", "%s", dev->nodes[i].name);
        if (strstr(regions, dev->nodes[i].region) == NULL) {
            (void)text_join(regions, sizeof regions, ", ", "%s", dev->nodes[i].region);
        }
    }
    return output_misuse(&dev->cli->output,
                         "this cluster has no \"%.60s\"; name a node (%s) or a region (%s)", name,
                         nodes, regions);
}

/* Without an argument, all nodes are meant. */
static int choose(const struct dev *dev, struct order *order)
{
    const struct options *options = &dev->cli->options;

    memset(order->chosen, options->argument_count == 0, dev->node_count);
    for (unsigned k = 0; k < options->argument_count; k++) {
        const char *name = options_argument(options, k);
        bool known = false;

        for (unsigned i = 0; i < dev->node_count; i++) {
            if (strcmp(name, dev->nodes[i].name) == 0 || strcmp(name, dev->nodes[i].region) == 0) {
                order->chosen[i] = 1;
                known = true;
            }
        }
        if (!known) {
            return refuse_name(dev, name);
        }
    }
    return EXIT_DONE;
}

static int send_order(const struct dev *dev, const struct order *order)
{
    bool obeyed;
    char answer;
    int fd = -1;

    if (socket_connect_local(socket_path(dev).text, false, &fd) != QH_OK) {
        return fail_absent(dev);
    }
    obeyed = socket_send(fd, order, sizeof *order) == (ptrdiff_t)sizeof *order &&
             socket_poll_one(fd, SOCKET_IN, DEV_WAIT_MS) && read(fd, &answer, 1) == 1;
    (void)close(fd);
    return obeyed ? EXIT_DONE
                  : output_fail(&dev->cli->output, QH_ECANCELED,
                                "`quadhsm dev` has not done it: see its output, and try again",
                                "%s nodes", order->start != 0 ? "starting" : "stopping");
}

/* The page of a stopped node is gone, so the answer names one that works. */
static int report(const struct dev *dev)
{
    char running[NAMES_ROOM] = "", stopped[NAMES_ROOM] = "";
    const struct dev_node *shown = dev_shown_node(dev);
    json_t *result = json_pack("{s:[], s:[], s:n}", "running", "stopped", "page");

    for (unsigned i = 0; i < dev->node_count; i++) {
        const struct dev_node *node = &dev->nodes[i];
        bool runs = dev_node_runs(dev, node);

        (void)text_join(runs ? running : stopped, NAMES_ROOM, ", ", "%s", node->name);
        (void)json_array_append_new(json_object_get(result, runs ? "running" : "stopped"),
                                    json_string(node->name));
    }
    if (shown != NULL) {
        (void)json_object_set_new(result, "page", json_string(dev_page_of(shown).text));
    }
    (void)output_result(&dev->cli->output, result, "running: %s; stopped: %s",
                        running[0] != '\0' ? running : "none",
                        stopped[0] != '\0' ? stopped : "none");
    if (shown != NULL) {
        output_say(&dev->cli->output, "status page of %s: %s", shown->name,
                   dev_page_of(shown).text);
    }
    return EXIT_DONE;
}

static int run_order(struct cli *cli, bool start)
{
    struct dev dev = {.cli = cli, .home_fd = -1};
    struct order order = {.start = start};
    int status;

    cli->output.local = true;
    status = attach(&dev);
    status = status == EXIT_DONE ? choose(&dev, &order) : status;
    status = status == EXIT_DONE ? send_order(&dev, &order) : status;
    for (unsigned i = 0; i < dev.node_count && start && status == EXIT_DONE; i++) {
        status = order.chosen[i] != 0 ? dev_cluster_await_return(&dev, &dev.nodes[i]) : EXIT_DONE;
    }
    status = status == EXIT_DONE ? report(&dev) : status;
    (void)close(dev.home_fd);
    free(dev.home);
    return status;
}

int dev_switch_run_start(struct cli *cli)
{
    return run_order(cli, true);
}

int dev_switch_run_stop(struct cli *cli)
{
    return run_order(cli, false);
}
