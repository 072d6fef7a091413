/* The process of a command on Windows. */
#include "base/os/program.h"

#include <fcntl.h>
#include <io.h>

#include "base/os/windows/win32.h"

#include <shellapi.h>

#define BUFFER_SIZE 32000u

/* The console belongs to the shell, which gets its code page back. */
static UINT page_before;

static void restore_page(void)
{
    (void)fflush(NULL);
    (void)SetConsoleOutputCP(page_before);
}

/* The buffers are not flushed here, because the main thread may hold their locks. */
static BOOL WINAPI on_interrupt(DWORD event)
{
    (void)event;
    (void)SetConsoleOutputCP(page_before);
    return FALSE;
}

/* Let a console understand escape sequences. Returns false for anything else. */
static bool prepare_console(DWORD stream)
{
    DWORD mode;

    if (!GetConsoleMode(GetStdHandle(stream), &mode)) {
        return false;
    }
    (void)SetConsoleMode(GetStdHandle(stream), mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING);
    return true;
}

static void prepare_streams(void)
{
    bool out = prepare_console(STD_OUTPUT_HANDLE), err = prepare_console(STD_ERROR_HANDLE);

    for (int fd = 0; fd <= 2; fd++) {
        (void)_setmode(fd, _O_BINARY);
    }
    (void)setvbuf(stdout, NULL, _IOFBF, BUFFER_SIZE); /* posix_windows.h says why */
    (void)setvbuf(stderr, NULL, _IOFBF, BUFFER_SIZE);
    page_before = GetConsoleOutputCP();
    if ((out || err) && page_before != CP_UTF8 && SetConsoleOutputCP(CP_UTF8)) {
        (void)atexit(restore_page);
        (void)SetConsoleCtrlHandler(on_interrupt, TRUE);
    }
}

/* The arguments of main() are in the local code page, which lacks most characters. */
bool program_start(int *count, char ***arguments)
{
    int wide_count = 0;
    wchar_t **wide = CommandLineToArgvW(GetCommandLineW(), &wide_count);
    char **narrow = wide != NULL ? calloc((size_t)wide_count + 1, sizeof *narrow) : NULL;
    bool converted = narrow != NULL;

    prepare_streams();
    for (int i = 0; converted && i < wide_count; i++) {
        narrow[i] = win32_narrow(wide[i]);
        converted = narrow[i] != NULL;
    }
    (void)LocalFree(wide);
    if (converted) {
        *count = wide_count;
        *arguments = narrow;
    }
    return converted;
}

/* With this mode a crash does not start Windows Error Reporting. */
bool program_forbid_dumps(void)
{
    (void)SetErrorMode(GetErrorMode() | SEM_NOGPFAULTERRORBOX);
    return true;
}
