/* Tests sockets and wakeups, against a listener on the loopback address. */
#include "base/os/socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>
#include <stdio.h>
#include <sys/un.h>

#include "base/os/wakeup.h"
#include "base/segment.h"
#include "tests/lib/test.h"
#include "base/os/system.h"

#define FOR_EVER (-1)

static struct socket_address address_of(const char *host, uint16_t port)
{
    struct socket_address address;

    ck_assert(socket_address_parse(host, port, &address));
    return address;
}

/* Returns a socket that has a port, but does not listen yet. */
static int take_port(struct socket_address *ret_address)
{
    struct sockaddr_in local = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof local;
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_eq(bind(fd, (struct sockaddr *)&local, size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&local, &size), 0);
    *ret_address = address_of("127.0.0.1", ntohs(local.sin_port));
    return fd;
}

/* Returns the client's end. */
static int connect_from(struct socket_address source, int *ret_server, struct sockaddr_in *ret_peer)
{
    struct socket_address address;
    int listener = take_port(&address), fd;
    socklen_t size = sizeof *ret_peer;

    ck_assert_int_eq(listen(listener, 1), 0);
    ck_assert_int_eq(socket_connect(&address, &source, SEGMENT_FULL, &fd), QH_OK);
    ck_assert(socket_poll_one(fd, SOCKET_OUT, FOR_EVER));
    ck_assert_int_eq(socket_connect_error(fd), 0);
    *ret_server = accept(listener, (struct sockaddr *)ret_peer, &size);
    ck_assert_int_ge(*ret_server, 0);
    return fd;
}

START_TEST(addresses_need_no_name_server)
{
    struct socket_address addresses[4];
    unsigned count = 0;

    ck_assert_uint_eq(address_of("127.0.0.1", 7600).size, sizeof(struct sockaddr_in));
    ck_assert_uint_eq(address_of("::1", 7600).size, sizeof(struct sockaddr_in6));
    ck_assert(!socket_address_parse("localhost", 7600, addresses));
    ck_assert_ptr_null(socket_look_up("localhost", 4, addresses, &count));
    ck_assert_uint_ge(count, 1);
}
END_TEST

START_TEST(parse_ip_tells_the_families_apart)
{
    uint8_t ip[16];

    ck_assert_uint_eq(socket_parse_ip("127.0.0.2", ip), 4);
    ck_assert_mem_eq(ip, "\x7f\0\0\x02", 4);
    ck_assert_uint_eq(socket_parse_ip("::1", ip), 16);
    ck_assert_uint_eq(ip[15], 1);
    ck_assert_uint_eq(socket_parse_ip("127.1", ip), 0);
    ck_assert_uint_eq(socket_parse_ip("localhost", ip), 0);
}
END_TEST

START_TEST(only_a_source_of_the_same_family_is_used)
{
    struct sockaddr_in peer;
    int server;

    socket_close(connect_from(address_of("127.0.0.2", 0), &server, &peer));
    ck_assert_uint_eq(ntohl(peer.sin_addr.s_addr), INADDR_LOOPBACK + 1);
    socket_close(connect_from(address_of("::1", 0), &server, &peer));
    ck_assert_uint_eq(ntohl(peer.sin_addr.s_addr), INADDR_LOOPBACK);
}
END_TEST

START_TEST(a_port_without_a_listener_refuses)
{
    struct socket_address address, none = {0};
    enum qh_err err;
    int fd;

    (void)take_port(&address);
    err = socket_connect(&address, &none, SEGMENT_FULL, &fd);
    if (err == QH_OK) {
        ck_assert(socket_poll_one(fd, SOCKET_OUT, FOR_EVER));
        ck_assert_int_eq(socket_connect_error(fd), ECONNREFUSED);
    } else {
        ck_assert_int_eq(err, QH_ECONN);
    }
}
END_TEST

START_TEST(bytes_travel_and_the_end_raises_no_signal)
{
    struct sockaddr_in peer;
    char room[4];
    int server, fd = connect_from((struct socket_address){0}, &server, &peer);

    ck_assert(socket_allow_wait(fd, 1));
    ck_assert(socket_receive(fd, room, sizeof room, false) == -1 && errno == EAGAIN);
    ck_assert(socket_receive(fd, room, sizeof room, true) == -1 && errno == EAGAIN);
    ck_assert_int_eq(socket_send(server, "ab", 2), 2);
    ck_assert(socket_poll_one(fd, SOCKET_IN, FOR_EVER));
    socket_shutdown(fd);
    ck_assert(socket_send(fd, "x", 1) == -1 && errno == EPIPE);
    ck_assert_int_eq(socket_receive(fd, room, sizeof room, false), 2);
    ck_assert_mem_eq(room, "ab", 2);
    ck_assert_int_eq(socket_receive(fd, room, sizeof room, false), 0);
}
END_TEST

START_TEST(a_wakeup_is_ready_until_it_is_cleared)
{
    int wakeup = wakeup_new();
    struct socket_poll entries[] = {{WAKEUP_NONE, SOCKET_IN, 0}, {wakeup, SOCKET_IN, 0}};

    wakeup_signal(WAKEUP_NONE);
    ck_assert(!socket_poll(entries, 2, 0));
    wakeup_signal(wakeup);
    wakeup_signal(wakeup);
    ck_assert(socket_poll(entries, 2, FOR_EVER));
    ck_assert(entries[0].ready == 0 && entries[1].ready != 0);
    wakeup_clear(wakeup);
    ck_assert(!socket_poll(entries, 2, 0));
    wakeup_clear(wakeup);
    wakeup_close(wakeup);
}
END_TEST

START_TEST(a_local_socket_names_its_listener)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int listener = socket(AF_UNIX, SOCK_STREAM, 0), fd;
    char dir[96];

    test_make_dir(dir, sizeof dir);
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s/s", dir);
    ck_assert_int_eq(socket_connect_local(address.sun_path, true, &fd), QH_ECONN);
    ck_assert_int_eq(errno, ENOENT);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    ck_assert_int_eq(listen(listener, 0), 0);
    ck_assert_int_eq(socket_connect_local(address.sun_path, false, &fd), QH_OK);
    ck_assert_int_eq(socket_peer_pid(fd), getpid());
    socket_close(fd);
    socket_close(listener);
    test_remove_dir(dir);
}
END_TEST

START_TEST(the_path_of_a_local_socket_has_a_limit)
{
    char path[256] = "/dev/null/";
    int fd;

    memset(path + strlen(path), 'x', system_socket_path_max() - strlen(path));
    ck_assert_int_eq(socket_connect_local(path, true, &fd), QH_ECONN);
    path[system_socket_path_max()] = 'x';
    ck_assert_int_eq(socket_connect_local(path, true, &fd), QH_EINVAL);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("socket");
    TCase *tcase = tcase_create("socket");

    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, addresses_need_no_name_server);
    tcase_add_test(tcase, parse_ip_tells_the_families_apart);
    tcase_add_test(tcase, only_a_source_of_the_same_family_is_used);
    tcase_add_test(tcase, a_port_without_a_listener_refuses);
    tcase_add_test(tcase, bytes_travel_and_the_end_raises_no_signal);
    tcase_add_test(tcase, a_wakeup_is_ready_until_it_is_cleared);
    tcase_add_test(tcase, a_local_socket_names_its_listener);
    tcase_add_test(tcase, the_path_of_a_local_socket_has_a_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
