/* The console of Windows. It is read as UTF-16, because its code pages lose characters. */
#include "base/os/terminal.h"

#include <io.h>

#include "base/os/file.h"
#include "base/os/windows/win32.h"

#define TYPED_LENGTH_MAX 1024u /* UTF-16 units of a line that are kept */

const char terminal_end_keys[] = "Ctrl-Z and Enter";
const char terminal_quote = '"';
const bool terminal_writes_utf16 = true; /* PowerShell 5 */

/* The console whose echo is off, and its former mode. */
static HANDLE quiet_console;
static DWORD quiet_before;

bool terminal_use_charset(void)
{
    return GetConsoleOutputCP() == CP_UTF8;
}

static HANDLE open_console(const wchar_t *name)
{
    HANDLE console = CreateFileW(name, GENERIC_READ | GENERIC_WRITE,
                                 FILE_SHARE_READ | FILE_SHARE_WRITE, NULL, OPEN_EXISTING, 0, NULL);

    return console != INVALID_HANDLE_VALUE ? console : NULL;
}

int terminal_open(void)
{
    return win32_descriptor(open_console(L"CONIN$"));
}

/* The whole line is read, so that its rest does not go to the shell. */
static QH_RESULT read_typed(HANDLE console, uint8_t *base, size_t room, size_t *ret_size)
{
    wchar_t line[TYPED_LENGTH_MAX], unit = 0;
    char text[3 * TYPED_LENGTH_MAX];
    DWORD count = 0;
    int length = 0, size;

    while (ReadConsoleW(console, &unit, 1, &count, NULL) && count == 1 && unit != L'\n') {
        if (unit != L'\r' && length < (int)TYPED_LENGTH_MAX) {
            line[length++] = unit;
        }
    }
    size = WideCharToMultiByte(CP_UTF8, 0, line, length, text, sizeof text, NULL, NULL);
    if (unit == L'\n') {
        *ret_size = min((size_t)size, room);
        memcpy(base, text, *ret_size);
    }
    explicit_bzero(line, sizeof line);
    explicit_bzero(text, sizeof text);
    return unit == L'\n' ? QH_OK : QH_ECANCELED;
}

QH_RESULT terminal_read_line(int fd, uint8_t *base, size_t room, size_t *ret_size)
{
    size_t size = 0, count = 0;
    DWORD mode;

    if (GetConsoleMode(win32_handle(fd), &mode)) {
        return read_typed(win32_handle(fd), base, room, ret_size);
    }
    for (; size < room; size++) {
        if (file_read_full(fd, base + size, 1, &count) != QH_OK) {
            return QH_EIO;
        }
        if (count == 0 || base[size] == '\n') {
            break;
        }
    }
    *ret_size = size;
    return QH_OK;
}

bool terminal_ask(char *ret_line, size_t room)
{
    HANDLE console = open_console(L"CONIN$");
    size_t size = 0;
    bool answered =
        console != NULL && read_typed(console, (uint8_t *)ret_line, room - 1, &size) == QH_OK;

    if (console != NULL) {
        (void)CloseHandle(console);
    }
    ret_line[size] = '\0';
    return answered;
}

/* ---- without echo ---- */

/* Windows calls this in a new thread after Ctrl-C, and then ends the process. */
static BOOL WINAPI restore_echo(DWORD event)
{
    (void)event;
    (void)SetConsoleMode(quiet_console, quiet_before);
    return FALSE;
}

/* Typing also works without the prompt. */
static void show(const char *text)
{
    HANDLE screen = open_console(L"CONOUT$");
    MEMORY_SCOPED wchar_t *wide = win32_wide(text);
    DWORD count;

    if (screen != NULL) {
        (void)(wide != NULL && WriteConsoleW(screen, wide, (DWORD)wcslen(wide), &count, NULL));
        (void)CloseHandle(screen);
    }
}

QH_RESULT terminal_ask_hidden(int terminal, const char *const *prompt, uint8_t *base, size_t room,
                              size_t *ret_size)
{
    enum qh_err err = QH_EINVAL;

    quiet_console = win32_handle(terminal);
    if (!GetConsoleMode(quiet_console, &quiet_before)) {
        return err;
    }
    (void)SetConsoleCtrlHandler(restore_echo, TRUE);
    if (SetConsoleMode(quiet_console, (quiet_before | ENABLE_LINE_INPUT | ENABLE_PROCESSED_INPUT) &
                                          ~(DWORD)ENABLE_ECHO_INPUT)) {
        (void)FlushConsoleInputBuffer(quiet_console);
        for (; *prompt != NULL; prompt++) {
            show(*prompt);
        }
        err = read_typed(quiet_console, base, room, ret_size);
        show("\r\n");
    }
    (void)restore_echo(0);
    (void)SetConsoleCtrlHandler(restore_echo, FALSE);
    return err;
}
