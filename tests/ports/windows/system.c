/* Tests the layer for the operating system on Windows, where Check is not at hand. It prints a line
 * for each failed expectation, and then "N passed, N failed".
 *
 *   qh-system FOLDER */
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/socket.h"
#include "base/os/system.h"
#include "base/os/tcp.h"
#include "base/os/thread.h"
#include "base/os/wakeup.h"
#include "base/os/windows/win32.h"
#include "base/secret.h"
#include "base/segment.h"
#include "base/shield.h"

#define EXPECT(condition) expect(condition, #condition, __LINE__)
#define TEXT_BYTES(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})
#define STACK_SIZE (256u << 10)
#define SECRETS 200u /* more pages than a process may lock at first */

static unsigned passed, failed;

static void expect(bool holds, const char *text, int line)
{
    passed += holds;
    failed += !holds;
    if (!holds) {
        (void)printf("FAILED: line %d: %s (errno %d)\n", line, text, errno);
    }
}

/* ---- files ---- */

static bool folder_is(const char *path, const char *expected)
{
    char *folder = file_folder(path);
    bool same = folder != NULL && strcmp(folder, expected) == 0;

    free(folder);
    return same;
}

static void names_have_drives_shares_and_both_separators(void)
{
    EXPECT(file_is_absolute("C:\\a") && file_is_absolute("c:/a") && file_is_absolute("\\\\s\\a"));
    EXPECT(!file_is_absolute("a\\b") && !file_is_absolute("") && !file_is_absolute("ab:c"));
    EXPECT(folder_is("C:\\a/b\\c", "C:\\a/b") && folder_is("C:\\a", "C:\\"));
    EXPECT(folder_is("C:a", "C:") && folder_is("\\a", "\\") && folder_is("a", "."));
    EXPECT(!file_exists("not \xff UTF-8") && errno == EILSEQ);
}

static bool file_has(const char *path, struct bytes expected)
{
    struct buffer content = {NULL, 0};
    bool same = file_read(path, expected.size, &content) == QH_OK &&
                content.size == expected.size &&
                memcmp(content.base, expected.base, expected.size) == 0;

    buffer_free(&content);
    return same;
}

static void files_keep_their_bytes_and_show_a_change(const char *folder)
{
    const struct bytes binary = TEXT_BYTES("a\n\r\n\x1a\0b");
    struct file_stamp stamp = {0, 0};
    struct buffer content;
    char path[PATH_MAX];

    /* The path is longer than MAX_PATH. */
    (void)snprintf(path, sizeof path, "%s\\%0200d\\\xe9\x8d\xb5 %0100d", folder, 1, 2);
    EXPECT(file_read(path, 1, &content) == QH_ENOTFOUND);
    file_make_folder(path);
    EXPECT(file_create(path, 0600, binary) == QH_OK && file_has(path, binary));
    EXPECT(file_create(path, 0600, binary) == QH_EEXIST);
    EXPECT(file_read(path, binary.size - 1, &content) == QH_ELIMIT);
    EXPECT(file_has_changed(path, &stamp) && !file_has_changed(path, &stamp));
    EXPECT(file_rewrite(path, TEXT_BYTES("new")) == QH_OK && file_has(path, TEXT_BYTES("new")));
    EXPECT(file_has_changed(path, &stamp));
    EXPECT(file_read(folder, 1, &content) != QH_OK && errno == EISDIR);
    EXPECT(file_read("NUL", 1, &content) != QH_OK && errno == ESPIPE);
}

static void a_file_that_stays_open_elsewhere_is_left_whole(const char *folder)
{
    char path[PATH_MAX];
    HANDLE reader;

    (void)snprintf(path, sizeof path, "%s\\open", folder);
    EXPECT(file_replace(path, TEXT_BYTES("old")) == QH_OK);
    reader = CreateFileA(path, GENERIC_READ, FILE_SHARE_READ, NULL, OPEN_EXISTING, 0, NULL);
    EXPECT(file_replace(path, TEXT_BYTES("new")) != QH_OK && file_has(path, TEXT_BYTES("old")));
    EXPECT(CloseHandle(reader));
    EXPECT(file_replace(path, TEXT_BYTES("new")) == QH_OK && file_has(path, TEXT_BYTES("new")));
}

static void variables_are_current_and_utf8(void)
{
    const char *first;

    EXPECT(system_variable("QH_VALUE") == NULL);
    EXPECT(SetEnvironmentVariableW(L"QH_VALUE", L"\x9375"));
    first = system_variable("QH_VALUE");
    EXPECT(first != NULL && strcmp(first, "\xe9\x8d\xb5") == 0);
    EXPECT(system_variable("QH_VALUE") == first);
}

/* ---- threads and memory ---- */

static struct semaphore ended;
static struct mutex lock;

static void note_end(void *unused)
{
    (void)unused;
    semaphore_post(&ended);
}

static void *signal_wakeup(void *wakeup)
{
    thread_at_end(note_end);
    wakeup_signal(*(int *)wakeup);
    return NULL;
}

static void a_thread_wakes_a_poll_and_runs_its_handler(void)
{
    int wakeup = wakeup_new();
    struct thread thread;

    semaphore_init(&ended);
    EXPECT(wakeup != WAKEUP_NONE && !socket_poll_one(wakeup, SOCKET_IN, 0));
    QH_ASSERT(thread_start(signal_wakeup, &wakeup, STACK_SIZE, &thread) == QH_OK);
    EXPECT(socket_poll_one(wakeup, SOCKET_IN, -1) && socket_poll_one(wakeup, SOCKET_IN, 0));
    thread_join(&thread);
    semaphore_wait(&ended);
    wakeup_clear(wakeup);
    EXPECT(!socket_poll_one(wakeup, SOCKET_IN, 0));
    wakeup_close(wakeup);
}

static void waits_do_not_end_before_their_deadlines(void)
{
    uint64_t until_ms = clock_monotonic_ms() + 30;
    struct condition condition;

    EXPECT(!semaphore_wait_until(&ended, until_ms) && clock_monotonic_ms() >= until_ms);
    semaphore_post(&ended);
    EXPECT(semaphore_wait_until(&ended, 0) && !semaphore_wait_until(&ended, 0));
    until_ms += 30;
    condition_init(&condition);
    mutex_lock(&lock);
    while (condition_wait_until(&condition, &lock, until_ms)) {
    }
    mutex_unlock(&lock);
    EXPECT(clock_monotonic_ms() >= until_ms);
}

static void many_secrets_are_locked(void)
{
    struct secret *secrets[SECRETS] = {NULL};
    bool made = secret_setup() == QH_OK;

    for (unsigned i = 0; made && i < SECRETS; i++) {
        made = secret_new(32, &secrets[i]) == QH_OK;
    }
    EXPECT(made);
    for (unsigned i = 0; i < SECRETS; i++) {
        secret_free(secrets[i]);
    }
}

static void a_failed_assertion_jumps_and_releases_its_lock(void)
{
    shield_raise();
    if (setjmp(*shield_point()) == 0) {
        mutex_lock(&lock);
        QH_ASSERT(shield_depth() == 0);
    }
    EXPECT(shield_lower() && shield_faults() == 1);
    EXPECT(TryAcquireSRWLockExclusive((SRWLOCK *)&lock));
}

/* ---- sockets ---- */

static void addresses_are_read_as_on_linux(void)
{
    struct socket_address address;
    char text[SOCKET_ADDRESS_TEXT_ROOM];
    uint8_t ip[16];

    EXPECT(socket_parse_ip("10.0.0.1", ip) == 4 && socket_parse_ip("fe80::1%eth0", ip) == 16);
    EXPECT(socket_parse_ip("[::1]", ip) == 0 && socket_parse_ip("10.0.0.1:80", ip) == 0);
    EXPECT(socket_parse_ip("10.1", ip) == 0 && socket_parse_ip("::1%eth0", ip) == 0);
    QH_ASSERT(socket_address_parse("::1", 7600, &address));
    socket_address_text(&address, text);
    EXPECT(strcmp(text, "::1") == 0 && socket_address_is_loopback(&address));
}

/* Nobody listens at this port in the scenario's own network. */
static void a_refused_connection_ends_the_wait_with_its_reason(void)
{
    const struct socket_address any = {.size = 0};
    struct socket_address address;
    double round_trip_ms;
    int fd = -1;

    QH_ASSERT(socket_address_parse("127.0.0.1", 1, &address));
    EXPECT(socket_connect(&address, &any, SEGMENT_FULL, &fd) == QH_OK &&
           socket_poll_one(fd, SOCKET_OUT, -1));
    EXPECT(!tcp_round_trip(fd, &round_trip_ms));
    EXPECT(strcmp(strerror(socket_connect_error(fd)), "Connection refused") == 0);
    socket_close(fd);
}

int main(int argc, char **argv)
{
    QH_ASSERT(argc == 2);
    names_have_drives_shares_and_both_separators();
    files_keep_their_bytes_and_show_a_change(argv[1]);
    a_file_that_stays_open_elsewhere_is_left_whole(argv[1]);
    variables_are_current_and_utf8();
    a_thread_wakes_a_poll_and_runs_its_handler();
    waits_do_not_end_before_their_deadlines();
    many_secrets_are_locked();
    addresses_are_read_as_on_linux();
    a_refused_connection_ends_the_wait_with_its_reason();
    a_failed_assertion_jumps_and_releases_its_lock();
    (void)printf("%u passed, %u failed\n", passed, failed);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
