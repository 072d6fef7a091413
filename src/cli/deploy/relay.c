/* Connects standard input and output with the control socket of this machine's node, so that
 * `quadhsm deploy apply` can make a cluster while the first client's key stays where that command
 * runs. */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "cli/deploy/deploy.h"
#include "config/node_config.h"
#include "base/os/socket.h"

#define CONFIG "/etc/quadhsm/node.yaml"
#define CHUNK_SIZE 65536u

static int connect_node(const struct cli *cli, int *ret_fd)
{
    struct node_config *config = NULL;
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err = node_config_load(CONFIG, &config, &error);
    int status = EXIT_DONE;

    if (err != QH_OK) {
        status = output_fail(&cli->output, err, error, "reading the node's configuration");
    } else if (socket_connect_local(config->control, true, ret_fd) != QH_OK) {
        status = output_fail(&cli->output, QH_ECONN, strerror(errno), "connecting to %s",
                             config->control);
    }
    node_config_free(config);
    return status;
}

/* Copy the available bytes, and wipe the buffer because they can be a password. Returns false at
 * the end of the input or on an error. */
static bool copy(int from, int to)
{
    uint8_t chunk[CHUNK_SIZE];
    ssize_t count = read(from, chunk, sizeof(chunk));
    bool copied = count > 0 && file_write_all(to, (struct bytes){chunk, (size_t)count}) == QH_OK;

    explicit_bzero(chunk, sizeof(chunk));
    return copied;
}

/* Relay until either side closes. */
int deploy_run_relay(struct cli *cli)
{
    int node = -1;
    int status = connect_node(cli, &node);
    bool open = status == EXIT_DONE;

    while (open) {
        struct pollfd polled[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                                  {.fd = node, .events = POLLIN}};

        if (poll(polled, 2, -1) < 0) {
            open = errno == EINTR;
            continue;
        }
        if (polled[1].revents != 0) {
            open = copy(node, STDOUT_FILENO);
        }
        if (open && polled[0].revents != 0) {
            open = copy(STDIN_FILENO, node);
        }
    }
    fd_close(&node);
    return status;
}
