/* Tests when a node last heard from a majority: which events count, and what a restart keeps. */
#include "node/disk/quorum_contact.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "tests/lib/test.h"

#define BOOT "0a1b2c3d-0000-4000-8000-00000000000a"
#define OTHER_BOOT "0a1b2c3d-0000-4000-8000-00000000000b"
#define LATE_MS 2000u
#define BEGIN_MS 1000000u

static char dir[256];
static struct quorum_contact contact;
static uint64_t now_ms;

static void begin(const char *boot)
{
    quorum_contact_open(&contact, dir, boot, LATE_MS, now_ms);
}

static void restart(const char *boot)
{
    quorum_contact_close(&contact);
    begin(boot);
}

static void setup(void)
{
    test_make_dir(dir, sizeof dir);
    log_set_level(LOG_LEVEL_ERROR);
    now_ms = BEGIN_MS;
    begin(BOOT);
}

static void teardown(void)
{
    quorum_contact_close(&contact);
    test_remove_dir(dir);
}

/* Watches a leader for @duration_ms, as the control thread does. The whole log is applied. */
static void follow(uint64_t leader, unsigned duration_ms)
{
    for (uint64_t end_ms = now_ms + duration_ms; now_ms < end_ms; now_ms += 20) {
        (void)quorum_contact_interrupted(&contact, now_ms, leader);
        if (leader != 0) {
            quorum_contact_follow(&contact, now_ms, 7, 7);
        }
    }
}

/* ---- what counts ---- */

START_TEST(a_node_that_follows_has_just_heard_from_the_majority)
{
    ck_assert_uint_eq(contact.at_ms, 0);
    follow(1, 60000);
    ck_assert_uint_ge(contact.at_ms, now_ms - LATE_MS - 40);
    ck_assert_uint_le(contact.at_ms, now_ms - LATE_MS);
}
END_TEST

START_TEST(without_a_leader_the_moment_stays)
{
    uint64_t at_ms;

    follow(1, 1000);
    at_ms = contact.at_ms;
    follow(0, 60000);
    ck_assert_uint_eq(contact.at_ms, at_ms);
}
END_TEST

START_TEST(each_leader_has_to_be_confirmed)
{
    ck_assert(quorum_contact_interrupted(&contact, now_ms, 1));
    ck_assert(!quorum_contact_interrupted(&contact, now_ms + 20, 1));
    ck_assert(quorum_contact_interrupted(&contact, now_ms + 40, 2));
    ck_assert(quorum_contact_interrupted(&contact, now_ms + 60, 0));
    ck_assert(quorum_contact_interrupted(&contact, now_ms + 80, 2));
    ck_assert(!quorum_contact_interrupted(&contact, now_ms + 80 + QUORUM_CONTACT_GAP_MS, 2));
}
END_TEST

/* A frozen process, or a machine that slept, still knows its leader when it resumes. */
START_TEST(a_process_that_stood_still_has_heard_nothing_meanwhile)
{
    uint64_t at_ms;

    follow(1, 1000);
    at_ms = contact.at_ms;
    now_ms += 3600000;
    ck_assert(quorum_contact_interrupted(&contact, now_ms, 1));
    ck_assert_uint_eq(contact.at_ms, at_ms);
}
END_TEST

/* The barrier may take long. Entries committed in the meantime may still be missing here. */
START_TEST(contact_dates_from_the_start_of_the_barrier)
{
    (void)quorum_contact_interrupted(&contact, now_ms, 1);
    for (unsigned i = 0; i < 100; i++) {
        now_ms += 100;
        ck_assert(!quorum_contact_interrupted(&contact, now_ms, 1));
    }
    quorum_contact_follow(&contact, now_ms, 7, 7);
    ck_assert_uint_eq(contact.at_ms, BEGIN_MS - LATE_MS);
}
END_TEST

START_TEST(entries_that_are_not_applied_hold_the_moment_back)
{
    uint64_t known_ms, at_ms;

    follow(1, 1000);
    known_ms = now_ms;
    quorum_contact_follow(&contact, known_ms, 9, 7); /* from here on 9 must be applied */
    at_ms = contact.at_ms;
    quorum_contact_follow(&contact, known_ms + 5000, 9, 8);
    ck_assert_uint_eq(contact.at_ms, at_ms);
    quorum_contact_follow(&contact, known_ms + 6000, 9, 9);
    ck_assert_uint_eq(contact.at_ms, known_ms - LATE_MS);
}
END_TEST

START_TEST(the_first_seconds_of_a_machine_count_from_its_start)
{
    now_ms = 500;
    restart(BOOT);
    follow(1, 100);
    ck_assert_uint_eq(contact.at_ms, 1);
}
END_TEST

/* ---- restarts ---- */

START_TEST(a_restart_keeps_the_moment_but_for_a_second)
{
    uint64_t at_ms;

    follow(1, 10000);
    at_ms = contact.at_ms;
    now_ms += 5000;
    restart(BOOT);
    ck_assert_uint_le(contact.at_ms, at_ms);
    ck_assert_uint_gt(contact.at_ms + QUORUM_CONTACT_NOTE_MS + 20, at_ms);
}
END_TEST

START_TEST(another_boot_has_heard_nothing)
{
    follow(1, 10000);
    restart(OTHER_BOOT);
    ck_assert_uint_eq(contact.at_ms, 0);
    restart(""); /* the boot id cannot be read */
    ck_assert_uint_eq(contact.at_ms, 0);
    follow(1, 10000);
    ck_assert_uint_ne(contact.at_ms, 0);
}
END_TEST

static void overwrite(const char *text, size_t offset, bool cut)
{
    char path[300];
    int fd;

    (void)snprintf(path, sizeof path, "%s/" QUORUM_CONTACT_FILE, dir);
    fd = open(path, O_WRONLY | (cut ? O_TRUNC : 0));
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(pwrite(fd, text, strlen(text), (off_t)offset), (ssize_t)strlen(text));
    (void)close(fd);
}

START_TEST(a_file_that_says_nothing_sensible_is_as_none)
{
    static const struct {
        const char *text;
        size_t offset;
        bool cut;
    } damages[] = {{"", 0, true},    {BOOT, 0, true},  {"x", 36, false},
                   {"x", 45, false}, {"x", 57, false}, {"x", 58, false}, /* one byte too many */
                   {"9", 37, false},                                     /* in the future */
                   {"-", 37, false}};

    for (size_t i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        follow(1, 3000);
        restart(BOOT);
        ck_assert_uint_ne(contact.at_ms, 0);
        overwrite(damages[i].text, damages[i].offset, damages[i].cut);
        restart(BOOT);
        ck_assert_msg(contact.at_ms == 0, "damage %zu", i);
    }
}
END_TEST

START_TEST(without_a_file_a_node_goes_on_and_tries_again)
{
    char path[300];

    (void)snprintf(path, sizeof path, "%s/" QUORUM_CONTACT_FILE, dir);
    quorum_contact_close(&contact);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(mkdir(path, 0700), 0);
    begin(BOOT);
    ck_assert_int_eq(contact.fd, -1);
    follow(1, 10000);
    ck_assert_uint_ne(contact.at_ms, 0);

    ck_assert_int_eq(rmdir(path), 0); /* The disk works again. */
    follow(1, 2 * QUORUM_CONTACT_NOTE_MS);
    restart(BOOT);
    ck_assert_uint_ne(contact.at_ms, 0);
}
END_TEST

START_TEST(the_kernel_has_a_boot_id)
{
    char boot[QUORUM_CONTACT_BOOT_ROOM], again[QUORUM_CONTACT_BOOT_ROOM];

    quorum_contact_read_boot(boot);
    quorum_contact_read_boot(again);
    ck_assert_uint_eq(strlen(boot), QUORUM_CONTACT_BOOT_ROOM - 1);
    ck_assert_str_eq(boot, again);
}
END_TEST

/* ---- the age ---- */

START_TEST(the_age_counts_from_the_moment)
{
    uint64_t begun_ms = clock_monotonic_ms();
    static struct node node;

    ck_assert_uint_eq(quorum_contact_age_ms(&node), QUORUM_CONTACT_NEVER);
    atomic_store(&node.quorum_contact_ms, clock_boottime_ms() + 60000);
    ck_assert_uint_eq(quorum_contact_age_ms(&node), 0);
    atomic_store(&node.quorum_contact_ms, 1);
    ck_assert_uint_ge(quorum_contact_age_ms(&node), begun_ms - 1000);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("heard");
    TCase *tcase = tcase_create("heard");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_node_that_follows_has_just_heard_from_the_majority);
    tcase_add_test(tcase, without_a_leader_the_moment_stays);
    tcase_add_test(tcase, each_leader_has_to_be_confirmed);
    tcase_add_test(tcase, a_process_that_stood_still_has_heard_nothing_meanwhile);
    tcase_add_test(tcase, contact_dates_from_the_start_of_the_barrier);
    tcase_add_test(tcase, entries_that_are_not_applied_hold_the_moment_back);
    tcase_add_test(tcase, the_first_seconds_of_a_machine_count_from_its_start);
    tcase_add_test(tcase, a_restart_keeps_the_moment_but_for_a_second);
    tcase_add_test(tcase, another_boot_has_heard_nothing);
    tcase_add_test(tcase, a_file_that_says_nothing_sensible_is_as_none);
    tcase_add_test(tcase, without_a_file_a_node_goes_on_and_tries_again);
    tcase_add_test(tcase, the_kernel_has_a_boot_id);
    tcase_add_test(tcase, the_age_counts_from_the_moment);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
