/* Tests the table of names with a name server that answers, fails and hangs, in fake time. */
#include "base/resolver.h"

#include <stdio.h>
#include <string.h>

#include "base/os/thread.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/fake_clock.h"
#include "tests/unit/fixture/name_server.h"

static struct resolver_answer answer;

/* Peek, and return the addresses as text. */
static const char *known(const char *host)
{
    static char text[RESOLVER_ADDRESSES_MAX * SOCKET_ADDRESS_TEXT_ROOM];
    size_t length = 0;

    resolver_peek(host, 7600, &answer);
    text[0] = '\0';
    for (unsigned i = 0; i < answer.count; i++) {
        char one[SOCKET_ADDRESS_TEXT_ROOM];

        socket_address_text(&answer.addresses[i], one);
        length +=
            (size_t)snprintf(text + length, sizeof text - length, "%s%s", i > 0 ? " " : "", one);
    }
    return text;
}

static void resolve_as(const char *name, const char *addresses)
{
    fake_clock_advance(RESOLVER_AGAIN_MS);
    name_server_set(name, addresses);
    name_server_resolve(name);
}

static void begin_hanging(const char *name)
{
    unsigned asked = name_server_asked(name);

    fake_clock_advance(RESOLVER_AGAIN_MS);
    name_server_hang(name);
    resolver_start(name);
    while (name_server_asked(name) == asked) {
        thread_sleep_us(100);
    }
}

static void import(const char *text)
{
    resolver_import((struct bytes){(const uint8_t *)text, strlen(text)});
}

static const char *numbered(unsigned number)
{
    static char name[32];

    (void)snprintf(name, sizeof name, "host%u.test", number);
    return name;
}

START_TEST(a_numeric_address_needs_no_lookup)
{
    struct socket_address expected;

    ck_assert_str_eq(known("192.0.2.1"), "192.0.2.1");
    ck_assert(socket_address_parse("192.0.2.1", 7600, &expected));
    ck_assert(socket_address_equal(&answer.addresses[0], &expected));
    ck_assert_str_eq(known("FE80::1%lo"), "fe80::1%lo");
    ck_assert_ptr_null(answer.problem);
    ck_assert_str_eq(known("fe80::1%no-such-link"), "");
    ck_assert_ptr_nonnull(strstr(answer.problem, "zone"));
}
END_TEST

START_TEST(a_failure_keeps_the_addresses_and_a_new_answer_replaces_them)
{
    resolve_as("a.test", "192.0.2.1 2001:db8::1");
    resolve_as("a.test", "");
    ck_assert_str_eq(known("a.test"), "192.0.2.1 2001:db8::1");
    ck_assert_str_eq(answer.problem, NAME_SERVER_FAILURE);
    resolve_as("a.test", "192.0.2.2");
    ck_assert_str_eq(known("a.test"), "192.0.2.2");
    ck_assert_ptr_null(answer.problem);
}
END_TEST

START_TEST(a_lookup_that_hangs_is_not_repeated_and_delays_no_other_name)
{
    resolve_as("a.test", "192.0.2.1");
    begin_hanging("a.test");
    fake_clock_advance(RESOLVER_LATE_MS - 1);
    ck_assert_str_eq(known("a.test"), "192.0.2.1");
    ck_assert_uint_gt(answer.pending_ms, 0);
    ck_assert_ptr_null(answer.problem);
    fake_clock_advance(1);
    ck_assert_str_eq(known("a.test"), "192.0.2.1");
    ck_assert_str_eq(answer.problem, "no name server answers");
    resolver_start("a.test");
    resolver_run("a.test");
    resolve_as("b.test", "192.0.2.2");
    ck_assert_str_eq(known("b.test"), "192.0.2.2");
    resolve_as("a.test", "192.0.2.3");
    ck_assert_str_eq(known("a.test"), "192.0.2.3");
    ck_assert_uint_eq(name_server_asked("a.test"), 2);
}
END_TEST

START_TEST(a_name_server_that_is_always_slow_is_late_only_once)
{
    begin_hanging("a.test");
    fake_clock_advance(5000);
    resolve_as("a.test", "192.0.2.1");
    begin_hanging("a.test");
    fake_clock_advance(5000);
    (void)known("a.test");
    ck_assert_ptr_null(answer.problem);
}
END_TEST

START_TEST(lookups_of_one_name_keep_their_distance)
{
    resolve_as("a.test", "");
    fake_clock_advance(RESOLVER_AGAIN_MS - 1);
    name_server_resolve("a.test");
    ck_assert_uint_eq(name_server_asked("a.test"), 1);
    fake_clock_advance(1);
    name_server_resolve("a.test");
    ck_assert_uint_eq(name_server_asked("a.test"), 2);
}
END_TEST

START_TEST(a_caller_without_threads_pauses_ten_times_as_long_as_it_waited)
{
    begin_hanging("a.test");
    fake_clock_advance(1000);
    name_server_set("a.test", "");
    resolver_wait("a.test", UINT64_MAX);
    fake_clock_advance(10000 + RESOLVER_AGAIN_MS - 1);
    name_server_set("a.test", "192.0.2.1");
    resolver_run("a.test");
    ck_assert_str_eq(known("a.test"), "");
    fake_clock_advance(1);
    resolver_run("a.test");
    ck_assert_str_eq(known("a.test"), "192.0.2.1");
}
END_TEST

START_TEST(the_address_that_worked_stays_first)
{
    resolve_as("a.test", "2001:db8::1 192.0.2.1 192.0.2.2");
    (void)known("a.test");
    resolver_prefer("a.test", &answer.addresses[2]);
    resolve_as("a.test", "192.0.2.3 2001:db8::1 192.0.2.2 192.0.2.2");
    ck_assert_str_eq(known("a.test"), "192.0.2.2 2001:db8::1 192.0.2.3");
}
END_TEST

START_TEST(spellings_of_a_name_share_its_addresses)
{
    resolve_as("a.test", "192.0.2.1");
    ck_assert_str_eq(known("A.Test."), "192.0.2.1");
}
END_TEST

START_TEST(a_final_dot_is_dropped_only_for_a_name_that_dns_never_had)
{
    name_server_set("file.test", "192.0.2.1");
    resolve_as("file.test.", "");
    ck_assert_str_eq(known("file.test."), "192.0.2.1");
    name_server_set("dns.test", "192.0.2.9");
    resolve_as("dns.test.", "192.0.2.2");
    resolve_as("dns.test.", "");
    ck_assert_str_eq(known("dns.test."), "192.0.2.2");
    ck_assert_uint_eq(name_server_asked("dns.test"), 0);
}
END_TEST

START_TEST(a_full_table_forgets_the_name_that_was_not_used_for_longest)
{
    for (unsigned i = 0; i < RESOLVER_NAMES_MAX; i++) {
        resolve_as(numbered(i), "192.0.2.1");
    }
    ck_assert_str_eq(known(numbered(0)), "192.0.2.1");
    resolve_as("more.test", "192.0.2.2");
    ck_assert_str_eq(known("more.test"), "192.0.2.2");
    ck_assert_str_eq(known(numbered(0)), "192.0.2.1");
    ck_assert_str_eq(known(numbered(1)), "");
}
END_TEST

START_TEST(the_table_limits_the_threads)
{
    for (unsigned i = 0; i < RESOLVER_NAMES_MAX; i++) {
        begin_hanging(numbered(i));
    }
    resolve_as("more.test", "192.0.2.2");
    ck_assert_uint_eq(name_server_asked("more.test"), 0);
    resolve_as(numbered(7), "");
    name_server_resolve("more.test");
    ck_assert_str_eq(known("more.test"), "192.0.2.2");
}
END_TEST

static const char *local(const char *host)
{
    static char text[SOCKET_ADDRESS_TEXT_ROOM];
    struct socket_address address;
    const char *problem = resolver_local(host, 7600, &address);

    if (problem != NULL) {
        return problem;
    }
    socket_address_text(&address, text);
    return text;
}

START_TEST(a_listener_gets_an_address_of_this_machine)
{
    ck_assert_str_eq(local("a.test"), "no name server has answered yet");
    resolve_as("a.test", "");
    ck_assert_str_eq(local("a.test"), NAME_SERVER_FAILURE);
    resolve_as("a.test", "2001:db8::1 127.0.1.1 127.0.0.2");
    ck_assert_str_eq(local("a.test"), "127.0.1.1");
    resolve_as("a.test", "127.0.1.1 0.0.0.0"); /* the only other address that each machine has */
    ck_assert_str_eq(local("a.test"), "0.0.0.0");
    resolve_as("a.test", "2001:db8::1");
    ck_assert_str_eq(local("a.test"), "this machine has no such address");
}
END_TEST

START_TEST(export_has_a_line_for_each_name_with_addresses)
{
    static const char *const hosts[] = {"a.test", "192.0.2.9", "b.test", "A.TEST.", ""};
    static const char expected[] = "a.test 192.0.2.1 fe80::1%lo\n";
    struct buffer text;

    resolve_as("a.test", "192.0.2.1 fe80::1%lo");
    resolve_as("c.test", "192.0.2.3");
    ck_assert_int_eq(resolver_export(hosts, sizeof hosts / sizeof *hosts, &text), QH_OK);
    ck_assert_uint_eq(text.size, strlen(expected));
    ck_assert_mem_eq(text.base, expected, text.size);
    buffer_free(&text);
}
END_TEST

static bool hint(const char *host, const char *text)
{
    struct socket_address address;

    ck_assert(socket_address_parse(text, 7601, &address));
    return resolver_hint(host, &address);
}

START_TEST(a_hint_comes_last_until_a_lookup_brings_it)
{
    ck_assert(!hint("192.0.2.1", "192.0.2.2"));
    ck_assert(hint("a.test", "192.0.2.2"));
    ck_assert_str_eq(known("a.test"), ""); /* the name was never looked up */
    resolve_as("a.test", "192.0.2.1");
    ck_assert_str_eq(known("a.test"), "192.0.2.1 192.0.2.2");
    ck_assert_uint_eq(answer.named, 1);
    ck_assert(!hint("a.test", "192.0.2.1") && !hint("a.test", "192.0.2.2"));
    resolve_as("a.test", "192.0.2.2");
    ck_assert_str_eq(known("a.test"), "192.0.2.2");
    ck_assert_uint_eq(answer.named, 1);
    resolve_as("a.test", "192.0.2.3");
    ck_assert_str_eq(known("a.test"), "192.0.2.3");
}
END_TEST

START_TEST(a_hint_is_saved_and_ends_when_an_address_of_the_name_works)
{
    static const char *const hosts[] = {"a.test"};
    static const char saved[] = "a.test 192.0.2.1\na.test 192.0.2.2 hint\n";
    struct buffer text;

    import(saved);
    ck_assert_str_eq(known("a.test"), "192.0.2.1 192.0.2.2");
    resolver_prefer("a.test", &answer.addresses[1]);
    ck_assert_int_eq(resolver_export(hosts, 1, &text), QH_OK);
    ck_assert_uint_eq(text.size, strlen(saved));
    ck_assert_mem_eq(text.base, saved, text.size);
    buffer_free(&text);
    resolver_prefer("a.test", &answer.addresses[0]);
    ck_assert_str_eq(known("a.test"), "192.0.2.1");
}
END_TEST

START_TEST(import_skips_damaged_lines_and_replaces_no_answer)
{
    resolve_as("a.test", "192.0.2.1");
    import("a.test 192.0.2.9\n\nb.test 192.0.2\nc.test\nd.test 192.0.2.4 ::1\ne.test 192.0.2.5");
    ck_assert_str_eq(known("a.test"), "192.0.2.1");
    ck_assert_str_eq(known("b.test"), "");
    ck_assert_str_eq(known("d.test"), "192.0.2.4 ::1");
    ck_assert_str_eq(known("e.test"), ""); /* the file may have been cut */
}
END_TEST

START_TEST(import_keeps_the_limits_of_names_and_addresses)
{
    char name[RESOLVER_NAME_LENGTH_MAX + 2] = "";
    char line[1024];
    size_t length;

    memset(name, 'a', RESOLVER_NAME_LENGTH_MAX + (size_t)(_i == 1));
    length = (size_t)snprintf(line, sizeof line, "%s", name);
    for (unsigned i = 0; i < RESOLVER_ADDRESSES_MAX + (unsigned)(_i == 2); i++) {
        length += (size_t)snprintf(line + length, sizeof line - length, " 192.0.2.%u", i);
    }
    (void)snprintf(line + length, sizeof line - length, "\n");
    import(line);
    (void)known(name);
    ck_assert_uint_eq(answer.count, _i == 0 ? RESOLVER_ADDRESSES_MAX : 0);
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("resolver");
    TCase *tcase = tcase_create("resolver");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, fake_clock_stop, NULL);
    tcase_add_test(tcase, a_numeric_address_needs_no_lookup);
    tcase_add_test(tcase, a_failure_keeps_the_addresses_and_a_new_answer_replaces_them);
    tcase_add_test(tcase, a_lookup_that_hangs_is_not_repeated_and_delays_no_other_name);
    tcase_add_test(tcase, a_name_server_that_is_always_slow_is_late_only_once);
    tcase_add_test(tcase, lookups_of_one_name_keep_their_distance);
    tcase_add_test(tcase, a_caller_without_threads_pauses_ten_times_as_long_as_it_waited);
    tcase_add_test(tcase, the_address_that_worked_stays_first);
    tcase_add_test(tcase, spellings_of_a_name_share_its_addresses);
    tcase_add_test(tcase, a_final_dot_is_dropped_only_for_a_name_that_dns_never_had);
    tcase_add_test(tcase, a_full_table_forgets_the_name_that_was_not_used_for_longest);
    tcase_add_test(tcase, the_table_limits_the_threads);
    tcase_add_test(tcase, a_listener_gets_an_address_of_this_machine);
    tcase_add_test(tcase, export_has_a_line_for_each_name_with_addresses);
    tcase_add_test(tcase, a_hint_comes_last_until_a_lookup_brings_it);
    tcase_add_test(tcase, a_hint_is_saved_and_ends_when_an_address_of_the_name_works);
    tcase_add_test(tcase, import_skips_damaged_lines_and_replaces_no_answer);
    tcase_add_loop_test(tcase, import_keeps_the_limits_of_names_and_addresses, 0, 3);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
