/* Tests the addresses of gateways, and the reading of their answers in HTTP. */
#include "history/remote.h"

#include <string.h>

#include "tests/lib/test.h"

START_TEST(a_list_has_names_and_addresses_of_both_families)
{
    struct remote remote;

    ck_assert(remote_parse("gw.example:1,10.0.0.1:5696,[::1]:65535", &remote));
    ck_assert_uint_eq(remote.count, 3);
    ck_assert_str_eq(remote.addresses[0].host, "gw.example");
    ck_assert_uint_eq(remote.addresses[1].port, 5696);
    ck_assert_str_eq(remote.addresses[2].host, "::1");
}
END_TEST

START_TEST(a_malformed_or_long_list_is_refused)
{
    static const char *const wrong[] = {"",     "a",    "a:",       ":1",    "a:0",     "a:65536",
                                        "a:1x", "a:1,", "a:1,,b:2", "::1:1", "a:100000"};
    char list[4 * (RUN_GATEWAYS_MAX + 1)];
    struct remote remote;

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ck_assert_msg(!remote_parse(wrong[i], &remote), "%s", wrong[i]);
    }
    for (size_t i = 0; i < sizeof list; i++) {
        list[i] = "a:1,"[i % 4];
    }
    list[sizeof list - 1] = '\0';
    ck_assert(!remote_parse(list, &remote));
    ck_assert(remote_parse(list + 4, &remote));
}
END_TEST

static enum reply_state read_part(const char *text, size_t size, struct reply *ret_reply)
{
    return reply_read((struct bytes){(const uint8_t *)text, size}, ret_reply);
}

START_TEST(an_answer_is_whole_with_its_last_byte)
{
    static const char text[] = "HTTP/1.1 504 x\r\ncontent-length: 2\r\nConnection: close\r\n\r\n{}";
    struct reply reply;

    for (size_t size = 0; size < strlen(text); size++) {
        ck_assert_int_eq(read_part(text, size, &reply), REPLY_PARTIAL);
    }
    ck_assert_int_eq(read_part(text, strlen(text), &reply), REPLY_WHOLE);
    ck_assert_uint_eq(reply.status, 504);
    ck_assert(reply.last);
    ck_assert_uint_eq(reply.body.size, 2);
    ck_assert_int_eq(read_part(text, sizeof text, &reply), REPLY_BAD);
}
END_TEST

START_TEST(an_answer_without_a_status_or_a_length_is_bad)
{
    static const char *const wrong[] = {"SSH-2.0\r\n", "HTTP/1.1 200 OK\r\n\r\n",
                                        "HTTP/1.1 200 OK\r\nContent-Length: 4294967296\r\n\r\n"};
    struct reply reply;

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        ck_assert_int_eq(read_part(wrong[i], strlen(wrong[i]), &reply), REPLY_BAD);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("remote");
    TCase *tcase = tcase_create("remote");

    tcase_add_test(tcase, a_list_has_names_and_addresses_of_both_families);
    tcase_add_test(tcase, a_malformed_or_long_list_is_refused);
    tcase_add_test(tcase, an_answer_is_whole_with_its_last_byte);
    tcase_add_test(tcase, an_answer_without_a_status_or_a_length_is_bad);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
