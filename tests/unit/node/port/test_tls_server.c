/* Tests the node's side of TLS: how answers look on the network, and what a connection keeps. */
#include "node/port/tls_server.h"

#include <sys/socket.h>
#include <unistd.h>

#include "tests/lib/certs.h"
#include "tests/unit/fixture/node_fixture.h"

static void begin(void)
{
    fixture_begin();
    fixture_start_workers(1);
    fixture_start_services();
}

static int call_random(struct fixture_client *client, uint32_t size)
{
    Quadhsm__Random random;
    FIXTURE_REQUEST(request);

    quadhsm__random__init(&random);
    random.size = size;
    request.op_case = QUADHSM__REQUEST__OP_RANDOM;
    request.random = &random;
    return fixture_call(client, &request);
}

/* An observer of the network must not learn the length of a decrypted message. */
START_TEST(short_answers_have_one_length_on_the_wire)
{
    static const uint32_t sizes[] = {1, 245, 1013};
    struct fixture_client client;
    uint64_t length = 0;

    fixture_connect(&client, "app");
    ck_assert_int_eq(fixture_ping(&client), QH_OK);
    for (unsigned i = 0; i < 3; i++) {
        uint64_t after, before = BIO_number_read(SSL_get_rbio(client.ssl));

        ck_assert_int_eq(call_random(&client, sizes[i]), QH_OK);
        after = BIO_number_read(SSL_get_rbio(client.ssl));
        ck_assert_uint_gt(after - before, TLS_SERVER_RECORD_MIN);
        ck_assert(length == 0 || after - before == length);
        length = after - before;
    }
    fixture_hang_up(&client);
}
END_TEST

/* Both ends of a connection, in this thread. */
struct ends {
    int fds[2];
    SSL_CTX *node_tls, *client_tls;
    SSL *node, *client;
};

static SSL_CTX *context_of(const char *name)
{
    static const struct tls_server_hooks hooks;
    char ca[300], cert[300], key[300];
    struct tls_server_files files = {.ca_file = ca, .cert_file = cert, .key_file = key};
    SSL_CTX *tls;

    certs_path(ca, sizeof ca, fixture.dir, "ca", "crt");
    certs_path(cert, sizeof cert, fixture.dir, name, "crt");
    certs_path(key, sizeof key, fixture.dir, name, "key");
    ck_assert_int_eq(tls_server_new(&files, &hooks, &tls), QH_OK);
    return tls;
}

static void connect_ends(struct ends *ends, char *group)
{
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends->fds), 0);
    ends->node_tls = context_of("alpha");
    ends->client_tls = context_of("app");
    ck_assert_int_eq(tls_server_session(ends->node_tls, ends->fds[0], NULL, &ends->node), QH_OK);
    ck_assert_int_eq(tls_server_session(ends->client_tls, ends->fds[1], NULL, &ends->client),
                     QH_OK);
    ck_assert_int_eq(SSL_set_ssl_method(ends->client, TLS_client_method()), 1);
    SSL_set_connect_state(ends->client);
    ck_assert_int_eq(SSL_set1_groups_list(ends->node, group), 1);
    ck_assert_int_eq(SSL_set1_groups_list(ends->client, group), 1);
    for (unsigned flights = 0; !SSL_is_init_finished(ends->node); flights++) {
        ck_assert_uint_lt(flights, 10);
        (void)SSL_do_handshake(ends->client);
        (void)SSL_do_handshake(ends->node);
    }
}

static void close_ends(struct ends *ends)
{
    SSL_free(ends->node);
    SSL_free(ends->client);
    SSL_CTX_free(ends->node_tls);
    SSL_CTX_free(ends->client_tls);
    (void)close(ends->fds[0]);
    (void)close(ends->fds[1]);
}

static void pass(SSL *from, SSL *to)
{
    char text[8] = "";

    ck_assert_int_eq(SSL_write(from, "hello", 5), 5);
    ck_assert_int_eq(SSL_read(to, text, sizeof text - 1), 5);
    ck_assert_str_eq(text, "hello");
}

static char groups[][8] = {"X25519", "P-384"}; /* a macro of OpenSSL casts const away */

START_TEST(a_connection_works_without_the_keys_of_its_handshake)
{
    EVP_PKEY *own = NULL, *peers = NULL;
    struct ends ends;

    connect_ends(&ends, groups[_i]);
    ck_assert_int_eq(SSL_get_tmp_key(ends.node, &own), 1);
    ck_assert_int_eq(SSL_get_peer_tmp_key(ends.node, &peers), 1);
    ck_assert(EVP_PKEY_get0_provider(own) != NULL && EVP_PKEY_get0_provider(peers) != NULL);
    tls_server_trim(ends.node);
    ck_assert(EVP_PKEY_get0_provider(own) == NULL && EVP_PKEY_get0_provider(peers) == NULL);
    EVP_PKEY_free(own);
    EVP_PKEY_free(peers);

    pass(ends.client, ends.node);
    ck_assert_int_eq(SSL_key_update(ends.node, SSL_KEY_UPDATE_REQUESTED), 1);
    pass(ends.node, ends.client);
    pass(ends.client, ends.node);
    close_ends(&ends);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("tls_server");
    TCase *tcase = tcase_create("tls_server");

    tcase_add_checked_fixture(tcase, begin, fixture_end);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, short_answers_have_one_length_on_the_wire);
    tcase_add_loop_test(tcase, a_connection_works_without_the_keys_of_its_handshake, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
