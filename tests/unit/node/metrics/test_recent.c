/* Tests which recent log events are kept, and in which order. */
#include "node/metrics/recent.h"

#include <stdio.h>
#include <string.h>

#include "tests/lib/test.h"

static struct recent_event events[RECENT_MAX];

static void ignore(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static void begin(void)
{
    log_set_sink(ignore, NULL);
    recent_start();
}

START_TEST(events_are_kept_and_other_lines_are_not)
{
    log_info("a line");
    ck_assert_uint_eq(recent_read(events), 0);
    log_event(LOG_LEVEL_WARNING, LOG_EVENT_MEMBER_LOST, NULL, "a node is lost: peer=%s", "beta");
    log_event(LOG_LEVEL_INFO, LOG_EVENT_MEMBER_REACHABLE, NULL, "a node is back: peer=beta");
    ck_assert_uint_eq(recent_read(events), 2);
    ck_assert_str_eq(events[0].text, "beta is back");
    ck_assert_str_eq(events[1].text, "beta is lost");
    ck_assert_int_eq(events[1].level, LOG_LEVEL_WARNING);
    ck_assert_uint_gt(events[1].unix_ms, 0);
}
END_TEST

static const char *const lines[][2] = {
    {"a member does not answer: peer=rho voters=3 answering=2 can_lose=0; start that node",
     "rho does not answer; start that node"},
    {"the disk of a member works again: peer=rho voters=3", "the disk of rho works again"},
    {"leading: node=alpha term=4", "this node is the leader now"},
    {"following: node=alpha leader=beta term=5", "beta is the leader now"},
    {"following: node=alpha leader=unknown term=5", "another node is the leader now"},
    {"forged log entries refused: node=a leader=b term=1; look at that node",
     "forged log entries refused; look at b"},
    {"disk recovered: the longest wait was 9 ms dir=/d",
     "disk recovered: the longest wait was 9 ms"},
    {"= ; peer= ;", ";;"},
};

START_TEST(events_are_worded_for_people)
{
    log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, NULL, "%s", lines[_i][0]);
    ck_assert_uint_eq(recent_read(events), 1);
    ck_assert_str_eq(events[0].text, lines[_i][1]);
}
END_TEST

START_TEST(new_events_replace_the_oldest)
{
    char number[32];

    for (unsigned i = 0; i <= RECENT_MAX; i++) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, NULL, "number %u", i);
    }
    ck_assert_uint_eq(recent_read(events), RECENT_MAX);
    (void)snprintf(number, sizeof number, "number %u", RECENT_MAX);
    ck_assert_str_eq(events[0].text, number);
    ck_assert_str_eq(events[RECENT_MAX - 1].text, "number 1");
}
END_TEST

START_TEST(long_texts_are_cut)
{
    char text[RECENT_TEXT_ROOM + 10];

    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, NULL, "%s", text);
    ck_assert_uint_eq(recent_read(events), 1);
    ck_assert_uint_eq(strlen(events[0].text), RECENT_TEXT_ROOM - 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("recent");
    TCase *tcase = tcase_create("recent");

    tcase_add_checked_fixture(tcase, begin, NULL);
    tcase_add_test(tcase, events_are_kept_and_other_lines_are_not);
    tcase_add_test(tcase, new_events_replace_the_oldest);
    tcase_add_loop_test(tcase, events_are_worded_for_people, 0, sizeof lines / sizeof lines[0]);
    tcase_add_test(tcase, long_texts_are_cut);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
