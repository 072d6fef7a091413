/* Runs a qh-delay process between the sockets of a test. There are two regions, east
 * (127.0.91.0/24) and west (127.0.92.0/24), and one target in west. */
#ifndef QH_TESTS_DRILL_DELAY_FIXTURE_H
#define QH_TESTS_DRILL_DELAY_FIXTURE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define RIG_EAST "127.0.91.1"
#define RIG_WEST "127.0.92.1"
#define RIG_NOWHERE "127.0.93.1"
#define RIG_WAIT_MS 10000

struct delay_rig {
    char dir[256], socket_path[300];
    pid_t pid;
    int target;            /* listening, non-blocking accept through rig_accept() */
    struct sockaddr_in at; /* the proxy's address for the target */
};

/* Every function aborts the test if the rig itself fails. */
void rig_open(struct delay_rig *rig, unsigned delay_ms);
void rig_close(struct delay_rig *rig);

/* Connect from @source to the proxy. */
int rig_connect(struct delay_rig *rig, const char *source);
/* Accept a connection at the target. Returns -1 if none arrives within @timeout_ms. */
int rig_accept(struct delay_rig *rig, int timeout_ms);
void rig_send(int fd, const void *bytes, size_t size);
/* Receive exactly @size bytes. Returns false if they do not arrive. */
bool rig_receive(int fd, void *ret_bytes, size_t size);
/* Return whether data or the end of the stream arrives within @timeout_ms. */
bool rig_readable(int fd, int timeout_ms);
/* Send @command and store its answer, including the "ok". */
void rig_command(struct delay_rig *rig, const char *command, char *ret_answer, size_t room);
bool rig_ok(struct delay_rig *rig, const char *command);

#endif
