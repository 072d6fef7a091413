/* Encodes a controller's request to an agent as one line of JSON, and decodes it. The agent also
 * stores this line while the fault lasts, so that a later command can undo the fault. Thread:
 * any. */
#ifndef QH_CHAOS_TASK_H
#define QH_CHAOS_TASK_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "chaos/fault.h"
#include "config/address.h"

#define TASK_SIZE_MAX 65536u /* bytes of the line */
#define TASK_WORDS_MAX 32u   /* of a command line that starts a node */
/* A node has addresses for peers, for its own connections, and for clients. */
#define TASK_PEERS_MAX (3u * NODES_MAX)

enum task_action {
    TASK_LOOK,  /* report the state of the node and its host, and change nothing */
    TASK_FAULT, /* hold a fault */
    TASK_UNDO,  /* end faults, even if their agents have died */
};

/* How to find and start a node on its host. */
struct task_place {
    const char *node;
    const char *config;                    /* the path of its configuration */
    const char *unit;                      /* systemd unit; NULL: start[] starts the node */
    const char *start[TASK_WORDS_MAX + 1]; /* terminated by NULL */
};

/* The address at which peers reach another node. */
struct task_peer {
    char host[CONFIG_HOST_LENGTH_MAX + 1];
    unsigned port;
    bool of_clients; /* the address at which clients reach it */
};

struct task {
    enum task_action action;
    struct task_place place;
    struct fault fault;  /* TASK_FAULT: the fault; TASK_UNDO: the kind to end, and a role or "" */
    bool every_kind;     /* TASK_UNDO: end all kinds; TASK_LOOK: check all kinds */
    int pid;             /* the node's process when the fault began; 0: unknown */
    unsigned peer_count; /* network faults: the addresses of the nodes on the other side */
    struct task_peer peers[TASK_PEERS_MAX];
    json_t *json; /* owns the strings of a task from task_read() */
};

/* Errors: QH_ENOMEM. Owns: free() of *ret_line, which ends with a newline. */
QH_RESULT task_write(const struct task *task, char **ret_line);

/* Errors: QH_EMALFORMED, QH_ENOMEM. Owns: task_free(). */
QH_RESULT task_read(const char *line, size_t size, struct task *ret_task);
void task_free(struct task *task);

#endif
