/* Tests that a node's certificate is renewed in time, and that later connections present the new
 * certificate. */
#include "node/disk/tls_cert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/folder.h"
#include "crypto/pki/pki.h"
#include "node/disk/boot.h"
#include "node/disk/key_file.h"
#include "raft-glue/net/tls.h"
#include "tests/lib/test.h"

#define DAY_S 86400u

static const uint8_t cluster[16] = {1};
static char dir[256], data[300], path[300], unlock_file[300], logged[4096];
static struct node_config config;
static struct buffer ca, request;
static struct secret *ca_key, *key;
static uint64_t now_s;
static SSL_CTX *context;

static void on_line(void *unused, enum log_level level, const char *line)
{
    (void)unused;
    (void)level;
    (void)snprintf(logged, sizeof logged, "%s", line);
}

static struct bytes ca_cert(void)
{
    return buffer_bytes(ca);
}

/* The certificate in @csr's name, issued @age_days ago. */
static void write_cert(const struct buffer *csr, int age_days)
{
    struct buffer cert;

    ck_assert_int_eq(pki_issue_node(ca_cert(), ca_key, (struct bytes){csr->base, csr->size},
                                    "alpha", now_s - (uint64_t)(age_days * (int64_t)DAY_S), &cert),
                     QH_OK);
    ck_assert_int_eq(tls_cert_write(data, buffer_bytes(cert), ca_cert()), QH_OK);
    buffer_free(&cert);
}

static void write_ca_and_key(void)
{
    SECRET_SCOPED struct secret *made = NULL;
    struct buffer pem;

    ck_assert_int_eq(key_file_obtain(unlock_file, &made), QH_OK);
    ck_assert_int_eq(pki_cert_to_pem(ca_cert(), &pem), QH_OK);
    ck_assert_int_eq(folder_replace(data, "tls/ca.crt", buffer_bytes(pem)), QH_OK);
    buffer_free(&pem);
    ck_assert_int_eq(tls_key_store(&config, cluster, key), QH_OK);
}

static void setup(void)
{
    char tls[320];

    test_make_dir(dir, sizeof dir);
    (void)snprintf(data, sizeof data, "%s/data", dir);
    (void)snprintf(tls, sizeof tls, "%s/tls", data);
    (void)snprintf(path, sizeof path, "%s/node.yaml", dir);
    (void)snprintf(unlock_file, sizeof unlock_file, "%s/unlock.key", dir);
    ck_assert_int_eq(mkdir(data, 0700), 0);
    ck_assert_int_eq(mkdir(tls, 0700), 0);
    config.data = data;
    config.path = path;
    config.unlock_file = unlock_file;
    (void)snprintf(config.node, sizeof config.node, "alpha");
    now_s = clock_unix_ms() / 1000;
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", now_s - 2000 * DAY_S, &ca, &ca_key), QH_OK);
    ck_assert_int_eq(pki_request_new("alpha", &key, &request), QH_OK);
    write_ca_and_key();
    logged[0] = '\0';
    log_set_sink(on_line, NULL);
}

static void teardown(void)
{
    log_set_sink(NULL, NULL);
    SSL_CTX_free(context);
    secret_free(ca_key);
    secret_free(key);
    free(ca.base);
    free(request.base);
    test_remove_dir(dir);
}

static bool is_due(unsigned *ret_days_left)
{
    bool due;

    ck_assert_int_eq(tls_cert_check(&config, now_s, &due, ret_days_left), QH_OK);
    return due;
}

START_TEST(a_certificate_is_due_after_two_thirds_of_its_life)
{
    static const struct {
        int age_days;
        bool due;
        unsigned days_left;
    } cases[] = {
        {0, false, 1095}, {729, false, 366}, {731, true, 364}, {1100, true, 0}, {-2, true, 0},
    };
    unsigned days_left;

    write_cert(&request, cases[_i].age_days);
    ck_assert_int_eq(is_due(&days_left), cases[_i].due);
    ck_assert_uint_le(days_left, cases[_i].days_left);
    ck_assert_uint_ge(days_left + 1, cases[_i].days_left);
}
END_TEST

/* Performs a handshake between two local ends. Returns the certificate that the server presents. */
static X509 *handshake(SSL **ret_client, SSL **ret_server)
{
    BIO *left, *right;

    ck_assert_int_eq(tls_session_new(context, true, TRANSPORT_RAFT, ret_client), QH_OK);
    ck_assert_int_eq(tls_session_new(context, false, TRANSPORT_RAFT, ret_server), QH_OK);
    ck_assert_int_eq(BIO_new_bio_pair(&left, 0, &right, 0), 1);
    SSL_set_bio(*ret_client, left, left);
    SSL_set_bio(*ret_server, right, right);
    for (unsigned i = 0; i < 10; i++) {
        (void)SSL_do_handshake(*ret_client);
        (void)SSL_do_handshake(*ret_server);
    }
    ck_assert_int_eq(SSL_is_init_finished(*ret_client), 1);
    ck_assert_int_eq(SSL_is_init_finished(*ret_server), 1);
    /* Both ends have the same certificate. */
    ck_assert_int_eq(
        X509_cmp(SSL_get0_peer_certificate(*ret_client), SSL_get0_peer_certificate(*ret_server)),
        0);
    return SSL_get0_peer_certificate(*ret_client);
}

START_TEST(new_connections_present_the_renewed_certificate)
{
    struct buffer other_request;
    struct secret *other_key;
    struct boot_tls tls;
    SSL *clients[3], *servers[3];
    X509 *old, *renewed;
    unsigned days_left;

    write_cert(&request, 1000);
    ck_assert_int_eq(boot_tls_open(&config, cluster, &tls), QH_OK);
    ck_assert_int_eq(tls_context_new(&(struct transport_tls){.ca_file = tls.ca_file,
                                                             .cert_file = tls.cert_file,
                                                             .key = tls.key},
                                     &context),
                     QH_OK);
    boot_tls_close(&tls);
    old = handshake(&clients[0], &servers[0]);
    ck_assert(is_due(&days_left));

    ck_assert_int_eq(tls_cert_renew(&config, cluster, ca_cert(), ca_key, now_s), QH_OK);
    ck_assert(!is_due(&days_left));
    renewed = handshake(&clients[1], &servers[1]);
    ck_assert_int_ne(X509_cmp(old, renewed), 0);
    ck_assert_int_eq(EVP_PKEY_eq(X509_get0_pubkey(old), X509_get0_pubkey(renewed)), 1);
    ck_assert_int_eq(SSL_write(clients[0], "x", 1), 1); /* the old connection goes on */

    /* A certificate for another key is reported, and does not stop the node. */
    ck_assert_int_eq(pki_request_new("alpha", &other_key, &other_request), QH_OK);
    write_cert(&other_request, 0);
    ck_assert_int_eq(X509_cmp(handshake(&clients[2], &servers[2]), renewed), 0);
    ck_assert_ptr_nonnull(strstr(logged, "goes on with the old one"));
    secret_free(other_key);
    buffer_free(&other_request);
    for (unsigned i = 0; i < 3; i++) {
        SSL_free(clients[i]);
        SSL_free(servers[i]);
    }
}
END_TEST

START_TEST(a_clock_that_is_years_late_does_not_cost_the_certificate)
{
    uint64_t late_s = now_s - 3000 * DAY_S;
    unsigned days_left;

    write_cert(&request, 0);
    ck_assert_int_eq(tls_cert_renew(&config, cluster, ca_cert(), ca_key, late_s), QH_ECLOCK);
    ck_assert(!is_due(&days_left));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node_cert");
    TCase *tcase = tcase_create("node_cert");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, a_certificate_is_due_after_two_thirds_of_its_life, 0, 5);
    tcase_add_test(tcase, new_connections_present_the_renewed_certificate);
    tcase_add_test(tcase, a_clock_that_is_years_late_does_not_cost_the_certificate);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
