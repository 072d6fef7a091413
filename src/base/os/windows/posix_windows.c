/* Some calls of POSIX on Win32. */
#include "base/os/windows/win32.h"

#include <stdatomic.h>

#include "base/assert.h"
#include "base/os/windows/posix_windows.h"

/* ---- the status ---- */

static int describe(HANDLE file, struct posix_stat *ret_status)
{
    DWORD type = GetFileType(file);
    BY_HANDLE_FILE_INFORMATION info;

    if (file == INVALID_HANDLE_VALUE || type == FILE_TYPE_UNKNOWN) {
        errno = EBADF;
        return -1;
    }
    if (type != FILE_TYPE_DISK) {
        *ret_status = (struct posix_stat){
            .st_dev = type, .st_mode = (type == FILE_TYPE_PIPE ? S_IFIFO : S_IFCHR) | 0600};
        return 0;
    }
    if (!GetFileInformationByHandle(file, &info)) {
        /* Wine does not identify a redirected stream, so each call gives it another number. */
        static atomic_uint_least64_t last;
        LARGE_INTEGER size = {.QuadPart = 0};

        (void)GetFileSizeEx(file, &size);
        *ret_status = (struct posix_stat){type, ++last, S_IFREG | 0600, size.QuadPart};
        return 0;
    }
    *ret_status = (struct posix_stat){
        .st_dev = info.dwVolumeSerialNumber,
        .st_ino = (uint64_t)info.nFileIndexHigh << 32 | info.nFileIndexLow,
        .st_mode = ((info.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY) != 0 ? S_IFDIR : S_IFREG) |
                   win32_mode(file),
        .st_size = (int64_t)((uint64_t)info.nFileSizeHigh << 32 | info.nFileSizeLow)};
    return 0;
}

int posix_stat(const char *path, struct posix_stat *ret_status)
{
    HANDLE file = win32_open(path, READ_CONTROL, OPEN_EXISTING, NULL);
    int result;

    if (file == NULL && errno == EACCES) {
        file = win32_open(path, 0, OPEN_EXISTING, NULL);
    }
    if (file == NULL) {
        return -1;
    }
    result = describe(file, ret_status);
    (void)CloseHandle(file);
    return result;
}

/* The callers ask only whether the name is taken. */
int posix_lstat(const char *path, struct posix_stat *ret_status)
{
    MEMORY_SCOPED wchar_t *wide = win32_path(path);
    DWORD attributes = wide != NULL ? GetFileAttributesW(wide) : INVALID_FILE_ATTRIBUTES;
    int result = wide == NULL ? -1 : attributes == INVALID_FILE_ATTRIBUTES ? win32_fail() : 0;

    if (result == 0 && posix_stat(path, ret_status) != 0) {
        *ret_status = (struct posix_stat){0};
    }
    return result;
}

int posix_fstat(int fd, struct posix_stat *ret_status)
{
    return describe(win32_handle(fd), ret_status);
}

/* The C library would call each character device a terminal, also NUL. */
int posix_isatty(int fd)
{
    DWORD mode;

    return GetConsoleMode(win32_handle(fd), &mode) ? 1 : 0;
}

int posix_show(int result)
{
    int errnum = errno;

    if (isatty(STDOUT_FILENO)) {
        (void)fflush(stdout);
    }
    (void)fflush(stderr);
    errno = errnum;
    return result;
}

/* ---- files ---- */

mode_t posix_umask(mode_t mask)
{
    (void)mask;
    return 0;
}

int posix_open(const char *path, int flags)
{
    QH_ASSERT(flags == O_RDONLY || flags == O_WRONLY);
    return win32_descriptor(
        win32_open(path, flags == O_RDONLY ? GENERIC_READ : GENERIC_WRITE, OPEN_EXISTING, NULL));
}

FILE *posix_fopen(const char *path, const char *mode)
{
    int fd = posix_open(path, O_RDONLY);
    FILE *file = fd >= 0 ? _fdopen(fd, "rb") : NULL;

    QH_ASSERT(mode[0] == 'r');
    if (fd >= 0 && file == NULL) {
        (void)_close(fd);
    }
    return file;
}

int posix_access(const char *path, int mode)
{
    DWORD rights =
        ((mode & R_OK) != 0 ? GENERIC_READ : 0) | ((mode & W_OK) != 0 ? GENERIC_WRITE : 0);
    HANDLE file = win32_open(path, rights, OPEN_EXISTING, NULL);

    return file != NULL && CloseHandle(file) ? 0 : -1;
}

int posix_unlink(const char *path)
{
    return win32_remove(path);
}

int posix_rmdir(const char *path)
{
    MEMORY_SCOPED wchar_t *wide = win32_path(path);

    return wide == NULL ? -1 : RemoveDirectoryW(wide) ? 0 : win32_fail();
}

char *realpath(const char *path, char *ret_path)
{
    HANDLE file = win32_open(path, 0, OPEN_EXISTING, NULL);
    char *real;

    if (file == NULL) {
        return NULL;
    }
    real = win32_path_of(file);
    (void)CloseHandle(file);
    real = real != NULL ? real : strdup(path); /* some file systems do not tell it */
    if (real == NULL || ret_path == NULL) {
        return real;
    }
    if (snprintf(ret_path, PATH_MAX, "%s", real) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        ret_path = NULL;
    }
    free(real);
    return ret_path;
}

ssize_t getline(char **line, size_t *room, FILE *file)
{
    size_t length = 0;
    int next = 0;

    while (next != '\n' && (next = getc(file)) != EOF) {
        if (*line == NULL || length + 2 > *room) {
            char *larger = realloc(*line, 2 * length + 128);

            if (larger == NULL) {
                return -1;
            }
            *line = larger;
            *room = 2 * length + 128;
        }
        (*line)[length++] = (char)next;
        (*line)[length] = '\0';
    }
    return length > 0 ? (ssize_t)length : -1;
}

ssize_t pread(int fd, void *base, size_t size, off_t offset)
{
    OVERLAPPED place = {.Offset = (DWORD)offset, .OffsetHigh = (DWORD)(offset >> 32)};
    DWORD count = 0;

    if (!ReadFile(win32_handle(fd), base, (DWORD)min(size, INT_MAX), &count, &place)) {
        return GetLastError() == ERROR_HANDLE_EOF ? 0 : win32_fail();
    }
    return count;
}

/* ---- libraries ---- */

static DWORD library_error;

/* The DLLs that a library needs may be in its own folder. */
void *dlopen(const char *path, int flags)
{
    MEMORY_SCOPED wchar_t *wide = win32_path(path);
    HMODULE library =
        wide != NULL ? LoadLibraryExW(wide, NULL, LOAD_WITH_ALTERED_SEARCH_PATH) : NULL;

    (void)flags;
    library_error = library != NULL ? ERROR_SUCCESS
                    : wide != NULL  ? GetLastError()
                                    : ERROR_BAD_PATHNAME;
    return library;
}

void *dlsym(void *library, const char *name)
{
    return (void *)(uintptr_t)GetProcAddress(library, name);
}

int dlclose(void *library)
{
    return FreeLibrary(library) ? 0 : -1;
}

const char *dlerror(void)
{
    static char text[80];

    if (library_error == ERROR_SUCCESS) {
        return NULL;
    }
    (void)snprintf(text, sizeof text, "%s (error %lu)",
                   library_error == ERROR_MOD_NOT_FOUND    ? "it or a DLL that it needs is missing"
                   : library_error == ERROR_BAD_EXE_FORMAT ? "it is not a 64-bit DLL"
                                                           : "Windows does not load it",
                   library_error);
    return text;
}
