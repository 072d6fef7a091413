/* Tests events in the journal. A socket of this test stands in for the journal. */
#include "base/os/log_journal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/log.h"
#include "tests/lib/test.h"

static char dir[128];
static char path[160];
static int journal;   /* where journald would listen */
static int stream[2]; /* stderr as systemd connects it, and the journal's end of it */

static void listen_as_journal(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    (void)snprintf(path, sizeof path, "%s/socket", dir);
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%.100s", path);
    journal = socket(AF_UNIX, SOCK_DGRAM, 0);
    ck_assert_int_eq(bind(journal, (struct sockaddr *)&address, sizeof address), 0);
}

static void set_stream(int fd, unsigned change)
{
    struct stat status;
    char text[64];

    ck_assert_int_eq(fstat(fd, &status), 0);
    (void)snprintf(text, sizeof text, "%ju:%ju", (uintmax_t)status.st_dev,
                   (uintmax_t)status.st_ino + change);
    ck_assert_int_eq(setenv("JOURNAL_STREAM", text, 1), 0);
}

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    listen_as_journal();
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, stream), 0);
    ck_assert_int_ge(dup2(stream[0], STDERR_FILENO), 0);
    set_stream(STDERR_FILENO, 0);
}

static void teardown(void)
{
    (void)close(journal);
    test_remove_dir(dir);
}

/* Returns the data that has arrived, without waiting. */
static const char *received(int fd)
{
    static char text[16384];
    ssize_t size = recv(fd, text, sizeof text - 1, MSG_DONTWAIT);

    text[size > 0 ? size : 0] = '\0';
    return text;
}

START_TEST(an_event_reaches_the_journal_with_its_fields)
{
    const char *entry;

    ck_assert(log_journal_open(path));
    log_event(LOG_LEVEL_WARNING, LOG_EVENT_MEMBER_LOST,
              LOG_FIELDS(LOG_TEXT("peer", "be\nta"), LOG_NUMBER("can_lose", 1)), "member lost: %s",
              "beta");
    entry = received(journal);
    ck_assert_ptr_eq(strstr(entry, "PRIORITY=4\nSYSLOG_IDENTIFIER=quadhsmd\n"
                                   "QUADHSM_EVENT=member-lost\nMESSAGE=2"),
                     entry);
    ck_assert_ptr_nonnull(strstr(entry, "Z warning member lost: beta\nQUADHSM_PEER=be\\x0ata\n"
                                        "QUADHSM_CAN_LOSE=1\n"));
    ck_assert_str_eq(received(stream[1]), "");
}
END_TEST

START_TEST(other_lines_stay_on_stderr_and_get_their_priority)
{
    const char *line;

    ck_assert(log_journal_open(path));
    log_error("disk gone");
    line = received(stream[1]);
    ck_assert_msg(strncmp(line, "<3>2", 4) == 0 && strstr(line, "Z error disk gone\n") != NULL,
                  "%s", line);
    log_debug("not at this level");
    log_info("started");
    ck_assert_int_eq(strncmp(received(stream[1]), "<6>2", 4), 0);
    ck_assert_str_eq(received(journal), "");
}
END_TEST

START_TEST(an_event_goes_to_stderr_if_the_journal_does_not_take_it)
{
    ck_assert(log_journal_open(path));
    ck_assert_int_eq(unlink(path), 0);
    log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, NULL, "unlocked");
    ck_assert_ptr_nonnull(strstr(received(stream[1]), "Z info unlocked\n"));
}
END_TEST

/* A full socket is like a journal that hangs. */
START_TEST(a_journal_that_hangs_holds_nobody_up)
{
    unsigned sent = 0;

    ck_assert(log_journal_open(path));
    while (log_journal_send(6, "x", 1, "locked", LOG_FIELDS(LOG_NUMBER("n", sent)))) {
        ck_assert_uint_lt(++sent, 100000);
    }
    log_event(LOG_LEVEL_INFO, LOG_EVENT_LOCKED, NULL, "locked");
    ck_assert_ptr_nonnull(strstr(received(stream[1]), "Z info locked\n"));
}
END_TEST

START_TEST(stderr_that_leads_elsewhere_is_not_the_journal)
{
    set_stream(STDERR_FILENO, 1);
    ck_assert(!log_journal_open(path));
    ck_assert_int_eq(unsetenv("JOURNAL_STREAM"), 0);
    ck_assert(!log_journal_open(path));
    ck_assert(!log_journal_is_open());
    log_event(LOG_LEVEL_INFO, LOG_EVENT_UNLOCKED, NULL, "unlocked");
    ck_assert_int_eq(received(stream[1])[0], '2');
    ck_assert_str_eq(received(journal), "");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("log_journal");
    TCase *tcase = tcase_create("log_journal");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, an_event_reaches_the_journal_with_its_fields);
    tcase_add_test(tcase, other_lines_stay_on_stderr_and_get_their_priority);
    tcase_add_test(tcase, an_event_goes_to_stderr_if_the_journal_does_not_take_it);
    tcase_add_test(tcase, a_journal_that_hangs_holds_nobody_up);
    tcase_add_test(tcase, stderr_that_leads_elsewhere_is_not_the_journal);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
