/* Sends requests to this machine's node, through the control socket that the options name.
 * Thread: one. */
#ifndef QH_CLI_CORE_NODE_SOCKET_H
#define QH_CLI_CORE_NODE_SOCKET_H

#include "cli/core/cli.h"
#include "wire/detail.h"

/* The options --control and --config. */
extern const struct option_spec node_socket_options[];

/* --control, for a command that otherwise uses an administrator's client. */
#define NODE_SOCKET_INSTEAD_OPTION \
    OPT_TEXT("control", "PATH", "use this control socket of a node, and no client")

/* Connect to the socket. From now on cli_ask() and cli_login_so() use it, and not a client.
 * Returns an exit status. Owns: cli_close(). */
int node_socket_open(struct cli *cli);
/* The same if NODE_SOCKET_INSTEAD_OPTION was given, and otherwise cli_open(). */
int node_socket_open_or_client(struct cli *cli);

/* For cli_ask(): send one request on a connection of its own, and show its progress.
 * @doing is for the error message and the progress: "joining the cluster". Returns an exit status.
 * If it is not EXIT_DONE, the error was reported. An error with the reason @harmless gives
 * EXIT_DONE and no response, unless that is DETAIL_REASON_NONE.
 * Owns: *ret_response: wire_message_free(). */
int node_socket_ask(struct cli *cli, const Quadhsm__Request *request, const char *doing,
                    enum detail_reason harmless, Quadhsm__Response **ret_response);

#endif
