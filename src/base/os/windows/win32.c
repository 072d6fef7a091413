/* Errors, paths and handles of Windows. win32_access.c has the access control lists. */
#include "base/os/windows/win32.h"

#include <fcntl.h>
#include <io.h>
#include <wchar.h>

/* Virus scanners and other clients open a file for a moment, and Windows then refuses to replace
 * it. */
#define BUSY_TRIES 40u
#define BUSY_PAUSE_MS 25u

#define SHORT_PATH_LENGTH_MAX (MAX_PATH - 13u) /* of a folder, without a prefix */
#define LONG_PREFIX L"\\\\?\\"
#define LONG_PREFIX_LENGTH 4u
#define SHARE_PREFIX LONG_PREFIX L"UNC\\"
#define SHARE_PREFIX_LENGTH 8u

int win32_errno(DWORD code)
{
    static const struct {
        DWORD code;
        int errnum;
    } rows[] = {
        {ERROR_FILE_NOT_FOUND, ENOENT},
        {ERROR_PATH_NOT_FOUND, ENOENT},
        {ERROR_INVALID_DRIVE, ENOENT},
        {ERROR_BAD_NETPATH, ENOENT},
        {ERROR_BAD_NET_NAME, ENOENT},
        {ERROR_BAD_PATHNAME, ENOENT},
        {ERROR_INVALID_NAME, ENOENT},
        {ERROR_DIRECTORY, ENOTDIR},
        {ERROR_ACCESS_DENIED, EACCES},
        {ERROR_PRIVILEGE_NOT_HELD, EPERM},
        {ERROR_SHARING_VIOLATION, EBUSY},
        {ERROR_LOCK_VIOLATION, EBUSY},
        {ERROR_FILE_EXISTS, EEXIST},
        {ERROR_ALREADY_EXISTS, EEXIST},
        {ERROR_DIR_NOT_EMPTY, ENOTEMPTY},
        {ERROR_DISK_FULL, ENOSPC},
        {ERROR_HANDLE_DISK_FULL, ENOSPC},
        {1295, EDQUOT}, /* ERROR_DISK_QUOTA_EXCEEDED, which the headers of mingw-w64 lack */
        {ERROR_WRITE_PROTECT, EROFS},
        {ERROR_NOT_ENOUGH_MEMORY, ENOMEM},
        {ERROR_OUTOFMEMORY, ENOMEM},
        {ERROR_TOO_MANY_OPEN_FILES, EMFILE},
        {ERROR_FILENAME_EXCED_RANGE, ENAMETOOLONG},
        {ERROR_CANT_RESOLVE_FILENAME, ELOOP},
        {ERROR_NO_UNICODE_TRANSLATION, EILSEQ},
        {ERROR_INVALID_HANDLE, EBADF},
        {ERROR_INVALID_PARAMETER, EINVAL},
        {ERROR_BROKEN_PIPE, EPIPE},
        {ERROR_NO_DATA, EPIPE},
        {WSAEWOULDBLOCK, EAGAIN},
        {WSAEINTR, EINTR},
        {WSAEACCES, EACCES},
        {WSAEINVAL, EINVAL},
        {WSAEMFILE, EMFILE},
        {WSAENOTSOCK, EBADF},
        {WSAENOBUFS, ENOBUFS},
        {WSAEAFNOSUPPORT, EAFNOSUPPORT},
        {WSAEADDRINUSE, EADDRINUSE},
        {WSAEADDRNOTAVAIL, EADDRNOTAVAIL},
        {WSAENETDOWN, ENETDOWN},
        {WSAENETUNREACH, ENETUNREACH},
        {WSAEHOSTUNREACH, EHOSTUNREACH},
        {WSAEHOSTDOWN, EHOSTUNREACH},
        {WSAECONNREFUSED, ECONNREFUSED},
        {WSAECONNABORTED, ECONNABORTED},
        {WSAECONNRESET, ECONNRESET},
        {WSAENETRESET, ETIMEDOUT}, /* a keep-alive got no answer */
        {WSAETIMEDOUT, ETIMEDOUT},
        {WSAENOTCONN, ENOTCONN},
        {WSAESHUTDOWN, EPIPE},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].code == code) {
            return rows[i].errnum;
        }
    }
    return EIO;
}

int win32_fail(void)
{
    errno = win32_errno(GetLastError());
    return -1;
}

/* ---- texts and paths ---- */

wchar_t *win32_wide(const char *text)
{
    int room = MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, text, -1, NULL, 0);
    wchar_t *wide = room > 0 ? calloc((size_t)room, sizeof *wide) : NULL;

    if (wide == NULL) {
        errno = room > 0 ? ENOMEM : EILSEQ;
        return NULL;
    }
    (void)MultiByteToWideChar(CP_UTF8, 0, text, -1, wide, room);
    return wide;
}

char *win32_narrow(const wchar_t *text)
{
    int room = WideCharToMultiByte(CP_UTF8, WC_ERR_INVALID_CHARS, text, -1, NULL, 0, NULL, NULL);
    char *narrow = room > 0 ? malloc((size_t)room) : NULL;

    if (narrow == NULL) {
        errno = room > 0 ? ENOMEM : EILSEQ;
        return NULL;
    }
    (void)WideCharToMultiByte(CP_UTF8, 0, text, -1, narrow, room, NULL, NULL);
    return narrow;
}

/* @full is absolute, and has room for SHARE_PREFIX. */
static void add_prefix(wchar_t *full)
{
    size_t length = wcslen(full);
    bool share = full[0] == L'\\';

    if (length <= SHORT_PATH_LENGTH_MAX || (share && (full[2] == L'?' || full[2] == L'.'))) {
        return;
    }
    if (share) { /* the prefix replaces both backslashes */
        (void)wmemmove(full + SHARE_PREFIX_LENGTH, full + 2, length - 1);
        (void)wmemcpy(full, SHARE_PREFIX, SHARE_PREFIX_LENGTH);
    } else {
        (void)wmemmove(full + LONG_PREFIX_LENGTH, full, length + 1);
        (void)wmemcpy(full, LONG_PREFIX, LONG_PREFIX_LENGTH);
    }
}

wchar_t *win32_path(const char *path)
{
    wchar_t *wide = win32_wide(path);
    wchar_t *full = wide != NULL ? calloc(PATH_MAX + SHARE_PREFIX_LENGTH, sizeof *full) : NULL;
    DWORD length = full != NULL ? GetFullPathNameW(wide, PATH_MAX, full, NULL) : 0;
    int errnum = full == NULL ? errno : length == 0 ? ENOENT : ENAMETOOLONG;

    free(wide);
    if (length == 0 || length >= PATH_MAX) {
        free(full);
        errno = errnum;
        return NULL;
    }
    add_prefix(full);
    return full;
}

char *win32_path_of(HANDLE file)
{
    wchar_t path[PATH_MAX];
    DWORD length = GetFinalPathNameByHandleW(file, path, PATH_MAX, 0);

    if (length == 0 || length >= PATH_MAX) {
        errno = length == 0 ? win32_errno(GetLastError()) : ENAMETOOLONG;
        return NULL;
    }
    if (wcsncmp(path, SHARE_PREFIX, SHARE_PREFIX_LENGTH) == 0) {
        path[SHARE_PREFIX_LENGTH - 2] = L'\\';
        return win32_narrow(path + SHARE_PREFIX_LENGTH - 2);
    }
    return win32_narrow(path + LONG_PREFIX_LENGTH);
}

/* ---- handles ---- */

HANDLE win32_open(const char *path, DWORD access, DWORD disposition, PSECURITY_DESCRIPTOR security)
{
    /* The first flag permits folders. With the others, the server of a pipe cannot act as us. */
    const DWORD flags = FILE_FLAG_BACKUP_SEMANTICS | SECURITY_SQOS_PRESENT | SECURITY_ANONYMOUS;
    SECURITY_ATTRIBUTES attributes = {sizeof attributes, security, FALSE};
    wchar_t *wide = win32_path(path);
    HANDLE file = INVALID_HANDLE_VALUE;
    DWORD code = ERROR_SHARING_VIOLATION;

    if (wide == NULL) {
        return NULL;
    }
    for (unsigned i = 0; code == ERROR_SHARING_VIOLATION && i < BUSY_TRIES; i++) {
        if (i > 0) {
            Sleep(BUSY_PAUSE_MS);
        }
        file = CreateFileW(wide, access, WIN32_SHARE_ALL, &attributes, disposition, flags, NULL);
        code = file == INVALID_HANDLE_VALUE ? GetLastError() : ERROR_SUCCESS;
    }
    free(wide);
    if (code != ERROR_SUCCESS) {
        errno = win32_errno(code);
        return NULL;
    }
    return file;
}

int win32_descriptor(HANDLE handle)
{
    int fd = handle != NULL ? _open_osfhandle((intptr_t)handle, _O_NOINHERIT) : -1;

    if (handle != NULL && fd < 0) {
        (void)CloseHandle(handle);
        errno = EMFILE;
    }
    return fd;
}

HANDLE win32_handle(int fd)
{
    intptr_t handle = fd >= 0 ? _get_osfhandle(fd) : -1;

    /* -2 is a standard stream of a program without a console. */
    return handle == -2 ? INVALID_HANDLE_VALUE : (HANDLE)handle;
}

/* ---- names ---- */

static int move(const wchar_t *from, const wchar_t *to, DWORD flags)
{
    for (unsigned i = 1; !MoveFileExW(from, to, flags); i++) {
        DWORD code = GetLastError();

        if (i == BUSY_TRIES || (code != ERROR_SHARING_VIOLATION && code != ERROR_ACCESS_DENIED)) {
            return win32_errno(code);
        }
        Sleep(BUSY_PAUSE_MS);
    }
    return 0;
}

int win32_rename(const char *from, const char *to, bool replace)
{
    DWORD flags = MOVEFILE_WRITE_THROUGH | (replace ? MOVEFILE_REPLACE_EXISTING : 0u);
    wchar_t *wide_from = win32_path(from);
    wchar_t *wide_to = wide_from != NULL ? win32_path(to) : NULL;
    int errnum = wide_to != NULL ? move(wide_from, wide_to, flags) : errno;

    free(wide_from);
    free(wide_to);
    errno = errnum;
    return errnum == 0 ? 0 : -1;
}

int win32_remove(const char *path)
{
    MEMORY_SCOPED wchar_t *wide = win32_path(path);

    return wide == NULL ? -1 : DeleteFileW(wide) ? 0 : win32_fail();
}
