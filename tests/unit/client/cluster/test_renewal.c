/* Tests the client's side of a renewal: when it asks, how its files change, and which certificate
 * new connections present. This program is built without a settling time. */
#include "client/cluster/renewal.h"

#include <fcntl.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "client/cluster/handle.h"
#include "client/core/notice.h"
#include "crypto/pki/pki.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/syslog_fixture.h"

#define DAY_S 86400u

static char dir[256], ca_file[300], cert_file[300], key_file[300];
static struct client_config config;
static struct quadhsm handle;
static struct buffer ca, csr;
static struct secret *ca_key, *key;
static uint64_t now_s;

static struct bytes span(struct buffer der)
{
    return buffer_bytes(der);
}

/* Each file gets another time. Two files that are written within one tick of the kernel's clock may
 * otherwise have the same time and the same inode. */
static void write_file(const char *path, const void *base, size_t size, mode_t mode)
{
    static time_t written;
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = ++written}};
    FILE *file = fopen(path, "w");

    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(base, 1, size, file), size);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(chmod(path, mode), 0);
    ck_assert_int_eq(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void write_cert(const char *path, struct bytes cert)
{
    struct buffer pem;

    ck_assert_int_eq(pki_cert_to_pem(cert, &pem), QH_OK);
    write_file(path, pem.base, pem.size, 0640);
    buffer_free(&pem);
}

/* Issues a certificate for the key of @request. */
static struct buffer issue(const struct buffer *request, unsigned age_days)
{
    struct buffer cert;

    ck_assert_int_eq(pki_issue_client(span(ca), ca_key, span(*request), "shop",
                                      now_s - (uint64_t)age_days * DAY_S, &cert),
                     QH_OK);
    return cert;
}

static void set_up(void)
{
    struct secret *pem;

    test_make_dir(dir, sizeof dir);
    (void)snprintf(ca_file, sizeof ca_file, "%s/ca.crt", dir);
    (void)snprintf(cert_file, sizeof cert_file, "%s/client.crt", dir);
    (void)snprintf(key_file, sizeof key_file, "%s/client.key", dir);
    now_s = clock_unix_ms() / 1000;
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", now_s - 3000 * DAY_S, &ca, &ca_key), QH_OK);
    ck_assert_int_eq(pki_request_new("client:shop", &key, &csr), QH_OK);
    ck_assert_int_eq(pki_key_to_pem(key, &pem), QH_OK);
    write_cert(ca_file, span(ca));
    write_file(key_file, secret_view(pem), strlen((const char *)secret_view(pem)), 0600);
    secret_free(pem);
}

/* Opens a handle whose certificate is @age_days old. */
static void open_aged(unsigned age_days)
{
    char text[CLIENT_TLS_TEXT_ROOM];
    struct buffer cert = issue(&csr, age_days);

    write_cert(cert_file, span(cert));
    buffer_free(&cert);
    config = (struct client_config){.ca = ca_file, .certificate = cert_file, .key = key_file};
    memset(&handle, 0, sizeof handle);
    handle.config = &config;
    mutex_init(&handle.lock);
    ck_assert_int_eq(client_tls_context_new(ca_file, cert_file, key_file, text, &handle.context),
                     QH_OK);
    renewal_open(&handle);
}

static void tear_down(void)
{
    renewal_close(&handle);
    SSL_CTX_free(handle.context);
    free(ca.base);
    free(csr.base);
    secret_free(ca_key);
    secret_free(key);
    test_remove_dir(dir);
}

/* Returns the age in days of the certificate that a new connection presents. */
static unsigned presented_age(void)
{
    X509 *cert = renewal_state_present(&handle.renewal, clock_unix_ms() / 1000);
    struct tm from;
    uint64_t from_s;

    ck_assert_int_eq(ASN1_TIME_to_tm(X509_get0_notBefore(cert), &from), 1);
    from_s = (uint64_t)timegm(&from) + 3600; /* it begins an hour before */
    X509_free(cert);
    return (unsigned)((now_s - from_s) / DAY_S);
}

static unsigned file_age(void)
{
    char text[16384];
    FILE *file = fopen(cert_file, "r");
    size_t size = fread(text, 1, sizeof text, file);
    struct pki_life life;
    struct buffer cert;

    (void)fclose(file);
    ck_assert_int_eq(pki_cert_from_pem((struct bytes){(uint8_t *)text, size}, &cert), QH_OK);
    ck_assert_int_eq(pki_cert_life(span(cert), &life), QH_OK);
    buffer_free(&cert);
    return (unsigned)((now_s - life.from_s - 3600) / DAY_S);
}

static void answer(struct buffer cert, struct buffer authority)
{
    Quadhsm__Response response;
    Quadhsm__ClientCertificate message = QUADHSM__CLIENT_CERTIFICATE__INIT;

    quadhsm__response__init(&response);
    message.certificate = (ProtobufCBinaryData){cert.size, cert.base};
    message.ca = (ProtobufCBinaryData){authority.size, authority.base};
    response.result_case = QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE;
    response.client_certificate = &message;
    renewal_end(&handle, &response);
}

START_TEST(a_node_is_asked_after_two_thirds_of_the_life_and_once_a_day)
{
    Quadhsm__ClientRenew renew;

    open_aged(729);
    ck_assert(!renewal_begin(&handle, &renew));
    renewal_close(&handle);
    SSL_CTX_free(handle.context);
    open_aged(732);
    ck_assert(renewal_begin(&handle, &renew));
    {
        struct buffer cert = issue(&csr, 0);

        ck_assert(pki_cert_fits(span(cert), (struct bytes){renew.csr.data, renew.csr.len}));
        buffer_free(&cert);
    }
    free(renew.csr.data);
    ck_assert(!renewal_begin(&handle, &renew));
}
END_TEST

START_TEST(the_files_are_replaced_and_the_new_certificate_is_presented)
{
    struct buffer cert, authority;
    struct stat state;
    char text[8192];
    FILE *file;

    open_aged(800);
    cert = issue(&csr, 1);
    ck_assert_int_eq(pki_authority_renew(span(ca), ca_key, now_s, &authority), QH_OK);
    answer(cert, authority);
    ck_assert_uint_eq(file_age(), 1);
    ck_assert_uint_eq(presented_age(), 1);
    ck_assert_int_eq(stat(cert_file, &state), 0);
    ck_assert_uint_eq(state.st_mode & 07777, 0640);
    /* The authority's new certificate appears once, before the old certificate. */
    answer(cert, authority);
    file = fopen(ca_file, "r");
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    (void)fclose(file);
    ck_assert_ptr_nonnull(strstr(strstr(text, "BEGIN") + 1, "BEGIN CERT"));
    ck_assert_ptr_null(strstr(strstr(strstr(text, "BEGIN") + 1, "BEGIN CERT") + 1, "BEGIN CERT"));
    buffer_free(&cert);
    buffer_free(&authority);
}
END_TEST

START_TEST(unwritable_certificate_is_held_until_the_old_ones_last_day)
{
    char text[RENEWAL_TEXT_ROOM], blocked[320], inside[340];
    struct buffer cert;

    /* Block the path of the new file with something that cannot be removed. */
    (void)snprintf(blocked, sizeof blocked, "%s.%ld", cert_file, (long)getpid());
    (void)snprintf(inside, sizeof inside, "%s/x", blocked);
    ck_assert_int_eq(mkdir(blocked, 0700), 0);
    ck_assert_int_eq(mkdir(inside, 0700), 0);
    open_aged(1080);
    cert = issue(&csr, 0);
    syslog_set_up();
    notice_open();
    answer(cert, ca);
    SYSLOG_HAS("<12>", cert_file, "cannot be written");
    notice_close();
    syslog_tear_down();
    ck_assert_uint_eq(file_age(), 1080);
    ck_assert_uint_eq(presented_age(), 1080);
    renewal_explain(&handle, text);
    ck_assert_msg(strstr(text, "cannot be written") != NULL, "%s", text);
    handle.renewal.next_unix_s -= 15 * DAY_S; /* the old certificate's last day */
    renewal_look(&handle);                    /* The change needs no new connection. */
    ck_assert_uint_gt(renewal_state_ends_unix_s(&handle.renewal), now_s + 1000 * DAY_S);
    ck_assert_uint_eq(presented_age(), 0);
    buffer_free(&cert);
}
END_TEST

START_TEST(a_certificate_that_a_child_cannot_write_reaches_its_parent)
{
    struct buffer cert = issue(&csr, 0);
    pid_t child;
    int status;

    open_aged(1080);
    ck_assert_int_eq(unlink(cert_file), 0);
    child = fork();
    if (child == 0) {
        answer(cert, ca);
        _exit(0);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
    ck_assert(renewal_is_due(&handle));
    renewal_look(&handle);
    ck_assert(!renewal_is_due(&handle));
    ck_assert_uint_eq(presented_age(), 1080);
    handle.renewal.next_unix_s -= 15 * DAY_S; /* the old certificate's last day */
    ck_assert_uint_eq(presented_age(), 0);
    buffer_free(&cert);
}
END_TEST

START_TEST(the_board_gives_a_whole_post_once)
{
    static uint8_t der[RENEWAL_BOARD_SIZE_MAX + 1] = {1};
    struct renewal_board *board = &handle.renewal.board;
    struct buffer post;

    open_aged(0);
    renewal_board_post(board, (struct bytes){der, sizeof der});
    ck_assert(!renewal_board_read(board, &post));
    renewal_board_post(board, (struct bytes){der, 1000});
    ((uint8_t *)board->shared)[500] ^= 1u; /* another writer has begun */
    ck_assert(!renewal_board_read(board, &post));
    renewal_board_post(board, (struct bytes){der, RENEWAL_BOARD_SIZE_MAX});
    ck_assert(renewal_board_read(board, &post));
    ck_assert_uint_eq(post.size, RENEWAL_BOARD_SIZE_MAX);
    ck_assert_mem_eq(post.base, der, post.size);
    buffer_free(&post);
    ck_assert(!renewal_board_read(board, &post));
}
END_TEST

START_TEST(the_warning_says_what_is_wrong_with_the_file)
{
    struct buffer cert = issue(&csr, 0);

    open_aged(800);
    syslog_set_up();
    notice_open();
    if (_i == 0) {
        ck_assert_int_eq(unlink(cert_file), 0);
    } else {
        write_cert(cert_file, span(ca));
    }
    answer(cert, ca);
    SYSLOG_HAS(cert_file, _i == 0 ? "cannot read it: No such file" : "for another key");
    notice_close();
    syslog_tear_down();
    buffer_free(&cert);
}
END_TEST

START_TEST(a_certificate_that_another_process_wrote_is_taken)
{
    struct buffer cert, foreign, other_csr;
    struct secret *other_key;

    open_aged(800);
    ck_assert_int_eq(pki_request_new("client:shop", &other_key, &other_csr), QH_OK);
    foreign = issue(&other_csr, 0);
    (void)unlink(cert_file);
    write_cert(cert_file, span(foreign));
    renewal_look(&handle);
    ck_assert_uint_eq(presented_age(), 800); /* it is for another key */
    cert = issue(&csr, 2);
    answer(cert, ca); /* the other folder also stays intact */
    ck_assert_uint_eq(file_age(), 0);
    ck_assert_uint_eq(presented_age(), 800);
    (void)unlink(cert_file);
    buffer_free(&cert);
    cert = issue(&csr, 0);
    write_cert(cert_file, span(cert));
    renewal_look(&handle);
    ck_assert_uint_eq(presented_age(), 0);
    buffer_free(&cert);
    buffer_free(&foreign);
    buffer_free(&other_csr);
    secret_free(other_key);
}
END_TEST

START_TEST(a_certificate_of_today_replaces_one_from_the_future)
{
    struct buffer cert;

    now_s += 800 * DAY_S;
    open_aged(0);
    now_s -= 800 * DAY_S;
    cert = issue(&csr, 3);
    (void)unlink(cert_file);
    write_cert(cert_file, span(cert));
    renewal_look(&handle);
    ck_assert_uint_eq(presented_age(), 3);
    buffer_free(&cert);
}
END_TEST

START_TEST(errors_say_what_to_do_about_an_ended_certificate)
{
    char text[RENEWAL_TEXT_ROOM];

    open_aged(1000);
    renewal_explain(&handle, text);
    ck_assert_str_eq(text, "");
    renewal_close(&handle);
    SSL_CTX_free(handle.context);
    open_aged(1100);
    renewal_explain(&handle, text);
    ck_assert_msg(strstr(text, "quadhsm client renew shop --dir") != NULL, "%s", text);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("renewal");
    TCase *tcase = tcase_create("renewal");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_node_is_asked_after_two_thirds_of_the_life_and_once_a_day);
    tcase_add_test(tcase, the_files_are_replaced_and_the_new_certificate_is_presented);
    tcase_add_test(tcase, unwritable_certificate_is_held_until_the_old_ones_last_day);
    tcase_add_test(tcase, a_certificate_that_a_child_cannot_write_reaches_its_parent);
    tcase_add_test(tcase, the_board_gives_a_whole_post_once);
    tcase_add_loop_test(tcase, the_warning_says_what_is_wrong_with_the_file, 0, 2);
    tcase_add_test(tcase, a_certificate_that_another_process_wrote_is_taken);
    tcase_add_test(tcase, a_certificate_of_today_replaces_one_from_the_future);
    tcase_add_test(tcase, errors_say_what_to_do_about_an_ended_certificate);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
