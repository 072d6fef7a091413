/* Tests that a node frees the buffers of idle connections, but never in the middle of a record. */
#include <sys/socket.h>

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

/* Between two requests, the connection and its buffers are idle. A node must not free the buffers
 * in the middle of a record. */
START_TEST(a_request_may_come_in_two_halves)
{
    struct fixture_client client;
    Quadhsm__Response *response;
    Quadhsm__Ping ping;
    BIO *socket, *memory;
    char *record;
    FIXTURE_REQUEST(request);

    quadhsm__ping__init(&ping);
    request.op_case = QUADHSM__REQUEST__OP_PING;
    request.ping = &ping;
    fixture_connect(&client, "app");
    for (long cut = 1; cut < 12; cut++) { /* a record's header has 5 bytes */
        long size;

        socket = SSL_get_wbio(client.ssl);
        ck_assert_int_eq(BIO_up_ref(socket), 1);
        memory = BIO_new(BIO_s_mem());
        ck_assert_ptr_nonnull(memory);
        SSL_set0_wbio(client.ssl, memory);
        ck_assert(fixture_send(&client, &request));
        size = BIO_get_mem_data(memory, &record);
        ck_assert_int_gt(size, cut);
        ck_assert_int_eq(send(client.fd, record, (size_t)cut, MSG_NOSIGNAL), cut);
        for (unsigned i = 0; i < 4; i++) {
            ck_assert(fixture_alive()); /* lets each thread see the pending data */
        }
        ck_assert_int_eq(send(client.fd, record + cut, (size_t)(size - cut), MSG_NOSIGNAL),
                         size - cut);
        SSL_set0_wbio(client.ssl, socket);
        response = fixture_receive(&client);
        ck_assert(response != NULL && response->error == QH_OK);
        quadhsm__response__free_unpacked(response, NULL);
    }
    fixture_hang_up(&client);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("conn_rest");
    TCase *tcase = tcase_create("buffers");

    tcase_add_checked_fixture(tcase, begin, end);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_request_may_come_in_two_halves);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
