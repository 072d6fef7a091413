/* Tests how long a node waits for a client's handshake. */
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "node/port/conn.h"
#include "tests/unit/fixture/node_fixture.h"

static void begin(void)
{
    fixture_begin();
    fixture_start_workers(1);
    fixture_start_services();
}

static void end(void)
{
    fixture_end();
}

START_TEST(a_slow_handshake_is_given_up)
{
    static const uint8_t beginning[] = {0x16, 0x03, 0x01, 0x02, 0x00, 0x01};
    uint64_t begun_ms = clock_monotonic_ms();
    int fd = fixture_dial();
    char answer[16];

    ck_assert_int_eq(send(fd, beginning, sizeof beginning, 0), sizeof beginning);
    ck_assert_int_eq(recv(fd, answer, sizeof answer, 0), 0);
    /* A starting client waits in line for most of its default time-out of 10 s. */
    ck_assert_uint_ge(clock_monotonic_ms() - begun_ms, 10000);
    (void)close(fd);
    ck_assert(fixture_until_logged("the handshake took too long"));
    ck_assert(fixture_alive());
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("handshake");
    TCase *tcase = tcase_create("limit");

    tcase_add_checked_fixture(tcase, begin, end);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_slow_handshake_is_given_up);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
