/* Tests that connections are read from the kernel's table of TCP sockets. */
#include <arpa/inet.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chaos/connection.h"
#include "tests/lib/test.h"

static unsigned port_of(int fd)
{
    struct sockaddr_in address = {0};
    socklen_t size = sizeof(address);

    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

START_TEST(real_connection_is_found_in_the_table)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(0x7f000102)};
    int server = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
    FILE *table = fopen("/proc/self/net/tcp", "re");
    struct connection connection;
    bool found = false;
    char line[512];

    ck_assert_ptr_nonnull(table);
    ck_assert_int_eq(bind(server, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(server, 1), 0);
    address.sin_port = htons((uint16_t)port_of(server));
    ck_assert_int_eq(connect(client, (struct sockaddr *)&address, sizeof(address)), 0);
    while (!found && fgets(line, sizeof(line), table) != NULL) {
        found = connection_parse(line, &connection) && connection.near_port == port_of(client) &&
                connection.far_port == port_of(server);
    }
    ck_assert(found);
    ck_assert_int_eq(connection.family, AF_INET);
    ck_assert_str_eq(connection.far_address, "127.0.1.2");
    (void)fclose(table);
    (void)close(client);
    (void)close(server);
}
END_TEST

static struct connection parse_ipv6(const char *peer)
{
    struct connection connection;
    struct in6_addr address;
    const uint32_t *words = address.s6_addr32;
    char line[200];

    ck_assert_int_eq(inet_pton(AF_INET6, peer, &address), 1);
    (void)snprintf(line, sizeof(line),
                   "  12: %032X:1DB1 %08X%08X%08X%08X:FFFF 01 00000000:00000000", 0u, words[0],
                   words[1], words[2], words[3]);
    ck_assert(connection_parse(line, &connection));
    ck_assert(connection.near_port == 7601 && connection.far_port == 65535);
    return connection;
}

START_TEST(ipv6_socket_has_a_peer_of_either_family)
{
    struct connection connection = parse_ipv6("2001:db8::7");

    ck_assert_int_eq(connection.family, AF_INET6);
    ck_assert_str_eq(connection.far_address, "2001:db8::7");
    connection = parse_ipv6("::ffff:192.0.2.9");
    ck_assert_int_eq(connection.family, AF_INET);
    ck_assert_str_eq(connection.far_address, "192.0.2.9");
}
END_TEST

START_TEST(other_lines_are_no_connections)
{
    static const char *const lines[] = {
        "",
        "  sl  local_address rem_address   st tx_queue rx_queue",
        "   0: 0100007F:1DB1 00000000:0000 0A 00000000:00000000", /* a listener */
        "   1: 0100007F:C350 0200007F:1DB1 02 00000000:00000000", /* SYN_SENT */
        "   2: 0100007F:C350 0200007:1DB1 01",
        "   3: 0100007F:C350 0200007F:1DB1",
    };
    struct connection connection;

    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        ck_assert_msg(!connection_parse(lines[i], &connection), "%s", lines[i]);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("chaos_connection");
    TCase *tcase = tcase_create("connection");

    suite_add_tcase(suite, tcase);
    tcase_add_test(tcase, real_connection_is_found_in_the_table);
    tcase_add_test(tcase, ipv6_socket_has_a_peer_of_either_family);
    tcase_add_test(tcase, other_lines_are_no_connections);
    return test_main(suite);
}
