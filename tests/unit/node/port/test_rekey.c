/* Tests that client connections change their keys in time. This test builds node/port/conn_write.c
 * with a low CONN_KEY_RECORDS. */
#include <openssl/ssl.h>

#include "tests/unit/fixture/node_fixture.h"

#define KEY_UPDATE 24 /* the type of the handshake message: RFC 8446, 4 */
#define PINGS 100u

static unsigned sent_count, received_count, requested_count;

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

static void count_key_updates(int sent, int version, int content_type, const void *base,
                              size_t size, SSL *ssl, void *data)
{
    const uint8_t *message = base;

    (void)version;
    (void)ssl;
    (void)data;
    if (content_type != SSL3_RT_HANDSHAKE || size != 5 || message[0] != KEY_UPDATE) {
        return;
    }
    if (sent != 0) {
        sent_count++;
    } else {
        received_count++;
        requested_count += message[4];
    }
}

START_TEST(both_directions_of_a_connection_get_new_keys)
{
    struct fixture_client client;

    fixture_connect(&client, "app");
    SSL_set_msg_callback(client.ssl, count_key_updates);
    for (unsigned i = 0; i < PINGS; i++) {
        ck_assert_int_eq(fixture_ping(&client), QH_OK);
    }
    /* A ping is one record in each direction. */
    ck_assert_uint_ge(received_count, 2 * PINGS / (CONN_KEY_RECORDS + 2));
    ck_assert_uint_eq(requested_count, received_count);
    ck_assert_uint_ge(sent_count + 1,
                      received_count); /* the last one goes out with the next ping */
    ck_assert_uint_le(received_count, 2 * PINGS / CONN_KEY_RECORDS);
    fixture_hang_up(&client);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("rekey");
    TCase *tcase = tcase_create("rekey");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, both_directions_of_a_connection_get_new_keys);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
