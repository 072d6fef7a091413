/* The terminal on Linux. */
#include "base/os/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <langinfo.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

const char terminal_end_keys[] = "Ctrl-D";
const char terminal_quote = '\'';
const bool terminal_writes_utf16 = false;

static volatile sig_atomic_t caught;

static void on_signal(int number)
{
    caught = number;
}

bool terminal_use_charset(void)
{
    (void)setlocale(LC_CTYPE, "");
    return strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
}

int terminal_open(void)
{
    return open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
}

QH_RESULT terminal_read_line(int fd, uint8_t *base, size_t room, size_t *ret_size)
{
    size_t size = 0;

    while (size < room) {
        ssize_t count = read(fd, base + size, 1);

        if (count < 0 && errno == EINTR && caught == 0) {
            continue;
        }
        if (count < 0) {
            return errno == EINTR ? QH_ECANCELED : QH_EIO;
        }
        if (count == 0 || base[size] == '\n') {
            break;
        }
        size++;
    }
    *ret_size = size;
    return QH_OK;
}

bool terminal_ask(char *ret_line, size_t room)
{
    FILE *terminal = fopen("/dev/tty", "re");
    bool answered = terminal != NULL && fgets(ret_line, (int)room, terminal) != NULL;

    if (terminal != NULL) {
        (void)fclose(terminal);
    }
    if (answered) {
        ret_line[strcspn(ret_line, "\n")] = '\0';
    }
    return answered;
}

/* ---- without echo ---- */

static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP};
#define SIGNALS (sizeof(signals) / sizeof(signals[0]))

struct quiet {
    struct termios before;
    struct sigaction actions[SIGNALS];
};

/* Turn echo off, and catch signals so that they cannot leave it off. */
static QH_RESULT quiet_begin(int terminal, struct quiet *quiet)
{
    struct sigaction action = {.sa_handler = on_signal};
    struct termios now;

    if (tcgetattr(terminal, &quiet->before) != 0) {
        return QH_EINVAL;
    }
    caught = 0;
    for (size_t i = 0; i < SIGNALS; i++) {
        (void)sigaction(signals[i], &action, &quiet->actions[i]);
    }
    now = quiet->before;
    now.c_lflag &= ~(tcflag_t)(ECHO | ECHOE | ECHOK | ECHONL);
    (void)tcsetattr(terminal, TCSAFLUSH, &now);
    return QH_OK;
}

/* Restore the terminal, then raise any signal that was caught meanwhile. */
static void quiet_end(int terminal, const struct quiet *quiet)
{
    (void)tcsetattr(terminal, TCSAFLUSH, &quiet->before);
    for (size_t i = 0; i < SIGNALS; i++) {
        (void)sigaction(signals[i], &quiet->actions[i], NULL);
    }
    if (caught != 0) {
        (void)raise(caught);
    }
}

static void write_text(int terminal, const char *text)
{
    (void)!write(terminal, text, strlen(text)); /* typing also works without the prompt */
}

QH_RESULT terminal_ask_hidden(int terminal, const char *const *prompt, uint8_t *base, size_t room,
                              size_t *ret_size)
{
    struct quiet quiet;
    enum qh_err err = quiet_begin(terminal, &quiet);

    if (err != QH_OK) {
        return err;
    }
    for (; *prompt != NULL; prompt++) {
        write_text(terminal, *prompt);
    }
    err = terminal_read_line(terminal, base, room, ret_size);
    write_text(terminal, "\n");
    quiet_end(terminal, &quiet);
    return err;
}
