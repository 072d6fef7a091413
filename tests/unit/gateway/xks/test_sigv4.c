/* Tests the limits of a signature's time and headers. botocore has made the signature. */
#include "gateway/xks/sigv4.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

#define TIME "20261231T235900Z"
#define UNIX_S UINT64_C(1798761540)
#define CREDENTIAL "QUADHSMAAAAAAAAAAAAA/20261231/eu-west-1"
#define NAMES "host;x-amz-date;x-twice"
#define KEY "c1f36a00c874c1b7600aabc4b86d4802f52c227fcc5f69a04d2f9983e9fe615a"
#define SIGNATURE "394ccf83ba75f95f86c6cd928f2f286dff1ec92f25aecfa040088264b2d22532"

static struct message message;
static struct credential_scope scope;

static bool is_read(const char *time, const char *credential, const char *names, const char *more,
                    uint64_t now_unix_s)
{
    char text[2048];
    int length = snprintf(text, sizeof text,
                          "POST /kms/xks/v1/health HTTP/1.1\r\nHost: xks\r\nX-Twice: a  b \r\n"
                          "X-Amz-Date: %s\r\nx-twice:c\r\n%sAuthorization: AWS4-HMAC-SHA256 "
                          "Credential=%s/kms-xks-proxy/aws4_request,SignedHeaders=%s, "
                          "Signature=" SIGNATURE "\r\nContent-Length: 2\r\n\r\n{}",
                          time, more, credential, names);

    message_clear(&message);
    (void)message_feed(&message, (struct bytes){(const uint8_t *)text, (size_t)length});
    ck_assert_int_eq(message.state, MESSAGE_COMPLETE);
    return sigv4_read_scope(&message, now_unix_s, &scope) == NULL;
}

static void tear_down(void)
{
    message_clear(&message);
}

START_TEST(a_signature_covers_each_value_of_a_header)
{
    uint8_t key[CREDENTIAL_SIGNING_KEY_SIZE];

    ck_assert_int_eq(sodium_hex2bin(key, sizeof key, KEY, strlen(KEY), NULL, NULL, NULL), 0);
    ck_assert(is_read(TIME, CREDENTIAL, NAMES, "X-Unsigned: a\r\n", UNIX_S));
    ck_assert(sigv4_verify(&message, key));
    ck_assert(is_read(TIME, CREDENTIAL, NAMES, "X-Twice: d\r\n", UNIX_S));
    ck_assert(!sigv4_verify(&message, key));
}
END_TEST

START_TEST(a_request_lasts_five_minutes_and_keeps_its_own_day)
{
    ck_assert(!is_read(TIME, CREDENTIAL, NAMES, "", UNIX_S - SIGV4_SKEW_MAX_S - 1));
    ck_assert(is_read(TIME, CREDENTIAL, NAMES, "", UNIX_S - SIGV4_SKEW_MAX_S));
    ck_assert(is_read(TIME, CREDENTIAL, NAMES, "", UNIX_S + SIGV4_SKEW_MAX_S));
    ck_assert_uint_eq(scope.day, UNIX_S / 86400);
    ck_assert(!is_read(TIME, CREDENTIAL, NAMES, "", UNIX_S + SIGV4_SKEW_MAX_S + 1));
    ck_assert(!is_read("20270101T000000Z", CREDENTIAL, NAMES, "", UNIX_S));
    ck_assert(!is_read("20261231T240000Z", CREDENTIAL, NAMES, "", UNIX_S));
}
END_TEST

START_TEST(signed_headers_are_complete_ordered_and_few)
{
    char names[512] = NAMES, more[1024] = "";

    ck_assert(!is_read(TIME, CREDENTIAL, "host;x-twice", "", UNIX_S));
    ck_assert(!is_read(TIME, CREDENTIAL, "x-amz-date;host", "", UNIX_S));
    ck_assert(!is_read(TIME, CREDENTIAL, "host;host", "", UNIX_S));
    ck_assert(!is_read(TIME, CREDENTIAL, NAMES ";z", "", UNIX_S));
    for (unsigned count = 4; count <= SIGV4_HEADERS_MAX + 1; count++) {
        (void)snprintf(names + strlen(names), 16, ";z%02u", count);
        (void)snprintf(more + strlen(more), 16, "z%02u: a\r\n", count);
        ck_assert(is_read(TIME, CREDENTIAL, names, more, UNIX_S) == (count <= SIGV4_HEADERS_MAX));
    }
}
END_TEST

START_TEST(an_id_has_up_to_30_characters_and_a_region_32)
{
    ck_assert(is_read(TIME,
                      "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAA/20261231/aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
                      NAMES, "", UNIX_S));
    ck_assert_uint_eq(strlen(scope.access_key_id) + strlen(scope.region), 30 + 32);
    ck_assert(!is_read(TIME, "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA/20261231/a", NAMES, "", UNIX_S));
    ck_assert(!is_read(TIME, CREDENTIAL "aaaaaaaaaaaaaaaaaaaaaaaa", NAMES, "", UNIX_S));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("sigv4");
    TCase *tcase = tcase_create("sigv4");

    tcase_add_checked_fixture(tcase, NULL, tear_down);
    tcase_add_test(tcase, a_signature_covers_each_value_of_a_header);
    tcase_add_test(tcase, a_request_lasts_five_minutes_and_keeps_its_own_day);
    tcase_add_test(tcase, signed_headers_are_complete_ordered_and_few);
    tcase_add_test(tcase, an_id_has_up_to_30_characters_and_a_region_32);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
