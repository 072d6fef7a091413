/* Tests listening and blocking sockets on the loopback. */
#include "base/os/ip_socket.h"

#include <errno.h>
#include <unistd.h>

#include "base/segment.h"
#include "tests/lib/test.h"

static int listen_at(uint16_t port, int backlog, unsigned flags, struct socket_address *ret_address)
{
    int fd;

    ck_assert(socket_address_parse("127.0.0.1", port, ret_address));
    fd = ip_socket_listen(ret_address->opaque, ret_address->size, backlog, flags);
    if (fd >= 0) {
        *ret_address = socket_address_with_port(ret_address, ip_socket_port(fd));
    }
    return fd;
}

START_TEST(only_shared_sockets_share_a_port)
{
    struct socket_address address;
    int first = listen_at(0, 1, IP_SOCKET_SHARED, &address);
    int second = listen_at(ip_socket_port(first), 1, IP_SOCKET_SHARED, &address);
    int third = listen_at(ip_socket_port(first), 0, 0, &address), errnum = errno;

    ck_assert(first >= 0 && second >= 0 && third < 0);
    ck_assert_int_eq(errnum, EADDRINUSE);
    socket_close(first);
    socket_close(second);
}
END_TEST

START_TEST(a_read_ends_at_its_limit)
{
    struct socket_address address;
    int listener = listen_at(0, 1, 0, &address);
    int fd =
        ip_socket_connect(&address, "::1", SEGMENT_FULL, 60000); /* a source of the other family */
    char byte;

    ck_assert_int_ge(fd, 0);
    ip_socket_limit(fd, 60000, 1);
    ck_assert(read(fd, &byte, 1) < 0 && errno == EAGAIN);
    socket_close(fd);
    socket_close(listener);
}
END_TEST

START_TEST(a_socket_without_a_backlog_refuses_connections)
{
    struct socket_address address;
    int bound = listen_at(0, 0, 0, &address);

    ck_assert(ip_socket_connect(&address, "127.0.0.1", SEGMENT_FULL, 60000) < 0 &&
              errno == ECONNREFUSED);
    socket_close(bound);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("ip_socket");
    TCase *tcase = tcase_create("ip_socket");

    tcase_add_test(tcase, only_shared_sockets_share_a_port);
    tcase_add_test(tcase, a_read_ends_at_its_limit);
    tcase_add_test(tcase, a_socket_without_a_backlog_refuses_connections);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
