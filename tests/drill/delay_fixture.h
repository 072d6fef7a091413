/* Runs a qh-delay process between the sockets of a test. There are two regions, east
 * (127.0.91.0/24) and west (127.0.92.0/24), and one target in west. */
#ifndef QH_TESTS_DRILL_DELAY_FIXTURE_H
#define QH_TESTS_DRILL_DELAY_FIXTURE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/os/process.h"

#define FIXTURE_EAST "127.0.91.1"
#define FIXTURE_WEST "127.0.92.1"
#define FIXTURE_NOWHERE "127.0.93.1"
#define FIXTURE_WAIT_MS 10000

struct delay_fixture {
    char dir[256], socket_path[300];
    struct process process;
    int target;            /* listening, non-blocking accept through fixture_accept() */
    struct sockaddr_in at; /* the proxy's address for the target */
};

/* Every function aborts the test if the fixture itself fails. */
void fixture_open(struct delay_fixture *fixture, unsigned delay_ms);
void fixture_close(struct delay_fixture *fixture);

/* Connect from @source to the proxy. */
int fixture_connect(struct delay_fixture *fixture, const char *source);
/* Accept a connection at the target. Returns -1 if none arrives within @timeout_ms. */
int fixture_accept(struct delay_fixture *fixture, int timeout_ms);
void fixture_send(int fd, const void *bytes, size_t size);
/* Receive exactly @size bytes. Returns false if they do not arrive. */
bool fixture_receive(int fd, void *ret_bytes, size_t size);
/* Return whether data or the end of the stream arrives within @timeout_ms. */
bool fixture_readable(int fd, int timeout_ms);
/* Send @command and store its answer, including the "ok". */
void fixture_command(struct delay_fixture *fixture, const char *command, char *ret_answer,
                     size_t room);
bool fixture_ok(struct delay_fixture *fixture, const char *command);

#endif
