/* On Windows the system's log is the event log "Application", and the path of a socket is ignored.
 * Unlike on Linux, a write to standard error waits if that is a full pipe. */
#include "base/os/guest_log.h"

#include "base/escape.h"
#include "base/os/file.h"
#include "base/os/windows/win32.h"

#define PROGRAM_LENGTH_MAX 32u
#define OUTPUT_ROOM (GUEST_LOG_LENGTH_MAX + PROGRAM_LENGTH_MAX + 64u)
#define EVENT_ID 1u

static bool connect_source(struct guest_log *log)
{
    log->inode = (uintptr_t)RegisterEventSourceW(NULL, L"quadhsm");
    log->connected = log->inode != 0;
    return log->connected;
}

/* Windows has no chroot(), so the first line makes the connection. */
void guest_log_open(struct guest_log *log, const char *path)
{
    (void)path;
    *log = (struct guest_log){.connected = false};
}

void guest_log_close(struct guest_log *log)
{
    if (log->connected) {
        (void)DeregisterEventSource((HANDLE)(uintptr_t)log->inode);
    }
    log->connected = false;
}

static void program_name(char ret_name[PROGRAM_LENGTH_MAX + 1])
{
    wchar_t wide[MAX_PATH] = L"";
    char *path;

    (void)GetModuleFileNameW(NULL, wide, MAX_PATH);
    path = win32_narrow(wide);
    escape_line(path != NULL ? path + file_name_offset(path) : "?", PROGRAM_LENGTH_MAX, ret_name);
    free(path);
}

bool guest_log_send(struct guest_log *log, enum guest_log_severity severity, const char *line)
{
    WORD type = severity == GUEST_LOG_ERROR     ? EVENTLOG_ERROR_TYPE
                : severity == GUEST_LOG_WARNING ? EVENTLOG_WARNING_TYPE
                                                : EVENTLOG_INFORMATION_TYPE;
    char program[PROGRAM_LENGTH_MAX + 1];
    char message[OUTPUT_ROOM];
    const char *texts[] = {message};

    program_name(program);
    (void)snprintf(message, sizeof message, "%s[%lu]: %s", program, GetCurrentProcessId(), line);
    if ((log->connected || connect_source(log)) &&
        ReportEventA((HANDLE)(uintptr_t)log->inode, type, 0, EVENT_ID, NULL, 1, 0, texts, NULL)) {
        return true;
    }
    guest_log_close(log);
    return false;
}

bool guest_log_write_stderr(const char *line)
{
    char text[OUTPUT_ROOM];
    DWORD size, written = 0;

    (void)snprintf(text, sizeof text, "quadhsm: %s\r\n", line);
    size = (DWORD)strlen(text);
    return WriteFile(GetStdHandle(STD_ERROR_HANDLE), text, size, &written, NULL) && written == size;
}

bool guest_log_stderr_is_terminal(void)
{
    DWORD mode;

    return GetConsoleMode(GetStdHandle(STD_ERROR_HANDLE), &mode);
}

long guest_log_thread_id(void)
{
    return (long)GetCurrentThreadId();
}
