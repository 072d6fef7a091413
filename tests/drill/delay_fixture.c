/* Connects a test's sockets to a real qh-delay process. */
#include "tests/drill/delay_fixture.h"

#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/lib/driver.h"
#include "tests/lib/test.h"

static struct sockaddr_in address_of(const char *host)
{
    struct sockaddr_in address = {.sin_family = AF_INET};

    ck_assert_int_eq(inet_pton(AF_INET, host, &address.sin_addr), 1);
    return address;
}

/* Return a socket that is bound to a free port of @host. */
static int bound_socket(const char *host, struct sockaddr_in *ret_address)
{
    socklen_t size = sizeof *ret_address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    *ret_address = address_of(host);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)ret_address, size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)ret_address, &size), 0);
    return fd;
}

static int try_control(const struct delay_fixture *fixture)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    ck_assert_int_ge(fd, 0);
    ck_assert_uint_lt(strlen(fixture->socket_path), sizeof address.sun_path);
    memcpy(address.sun_path, fixture->socket_path, strlen(fixture->socket_path) + 1);
    if (connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* The control socket is created last, so once it answers, the proxy listens everywhere. */
static bool control_answers(void *fixture)
{
    int fd = try_control(fixture);

    return fd >= 0 && close(fd) == 0;
}

void fixture_open(struct delay_fixture *fixture, unsigned delay_ms)
{
    char *program = driver_path("", "qh-delay");
    char *log, *route, *distance;
    struct sockaddr_in target;
    int reserved;

    test_make_dir(fixture->dir, sizeof fixture->dir);
    (void)snprintf(fixture->socket_path, sizeof fixture->socket_path, "%s/control", fixture->dir);
    fixture->target = bound_socket(FIXTURE_WEST, &target);
    ck_assert_int_eq(listen(fixture->target, 64), 0);
    reserved = bound_socket("127.0.92.101", &fixture->at);
    (void)close(reserved);
    log = driver_format("%s/log", fixture->dir);
    route = driver_format("127.0.92.101:%u=" FIXTURE_WEST ":%u@west", ntohs(fixture->at.sin_port),
                          ntohs(target.sin_port));
    distance = driver_format("east:west=%u", delay_ms);
    fixture->process = driver_start(
        DRIVER_WORDS(program, "--region", "east=127.0.91.0/24", "--region", "west=127.0.92.0/24",
                     "--listen", route, "--delay", distance, "--control", fixture->socket_path),
        log);
    free(program);
    free(log);
    free(route);
    free(distance);
    ck_assert(process_wait_ready(&fixture->process, control_answers, fixture, FIXTURE_WAIT_MS));
}

void fixture_close(struct delay_fixture *fixture)
{
    (void)close(fixture->target);
    ck_assert(process_signal(&fixture->process, SIGTERM));
    ck_assert(process_wait(&fixture->process, PROCESS_FOREVER));
    ck_assert_int_eq(fixture->process.status, 0);
    test_remove_dir(fixture->dir);
}

int fixture_connect(struct delay_fixture *fixture, const char *source)
{
    struct sockaddr_in from;
    int fd = bound_socket(source, &from);

    ck_assert_int_eq(connect(fd, (struct sockaddr *)&fixture->at, sizeof fixture->at), 0);
    return fd;
}

int fixture_accept(struct delay_fixture *fixture, int timeout_ms)
{
    return fixture_readable(fixture->target, timeout_ms) ? accept(fixture->target, NULL, NULL) : -1;
}

void fixture_send(int fd, const void *bytes, size_t size)
{
    size_t sent = 0;

    while (sent < size) {
        ssize_t count = send(fd, (const char *)bytes + sent, size - sent, MSG_NOSIGNAL);

        ck_assert_int_gt(count, 0);
        sent += (size_t)count;
    }
}

bool fixture_receive(int fd, void *ret_bytes, size_t size)
{
    size_t received = 0;

    while (received < size) {
        ssize_t count;

        if (!fixture_readable(fd, FIXTURE_WAIT_MS)) {
            return false;
        }
        count = recv(fd, (char *)ret_bytes + received, size - received, 0);
        if (count <= 0) {
            return false;
        }
        received += (size_t)count;
    }
    return true;
}

bool fixture_readable(int fd, int timeout_ms)
{
    struct pollfd poll_fd = {.fd = fd, .events = POLLIN};

    return poll(&poll_fd, 1, timeout_ms) == 1;
}

void fixture_command(struct delay_fixture *fixture, const char *command, char *ret_answer,
                     size_t room)
{
    int fd = try_control(fixture);
    size_t used = 0;

    ck_assert_int_ge(fd, 0);
    fixture_send(fd, command, strlen(command));
    fixture_send(fd, "\n", 1);
    do {
        ssize_t count;

        ck_assert(fixture_readable(fd, FIXTURE_WAIT_MS));
        count = recv(fd, ret_answer + used, room - 1 - used, 0);
        ck_assert_int_gt(count, 0);
        used += (size_t)count;
        ret_answer[used] = '\0';
    } while (strstr(ret_answer, "ok\n") == NULL && strstr(ret_answer, "error ") == NULL);
    (void)close(fd);
}

bool fixture_ok(struct delay_fixture *fixture, const char *command)
{
    char answer[65536];

    fixture_command(fixture, command, answer, sizeof answer);
    return strstr(answer, "ok\n") != NULL;
}
