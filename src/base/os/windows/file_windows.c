/* Whole files on Windows. A path is UTF-8, and has backslashes or slashes. The functions that only
 * a node uses are missing. */
#include "base/os/file.h"

#include <ctype.h>
#include <io.h>

#include "base/explain.h"
#include "base/os/windows/win32.h"

#define TRANSFER_SIZE_MAX (1u << 30) /* in one system call */

static enum qh_err fail(int errnum)
{
    errno = errnum;
    return err_from_errno(errnum);
}

/* Close a file that was only read, or whose writing has failed. Returns @err, and keeps errno. */
static enum qh_err close_after(int fd, enum qh_err err)
{
    int errnum = errno;

    (void)_close(fd);
    errno = errnum;
    return err;
}

/* ---- names ---- */

static bool is_separator(char character)
{
    return character == '/' || character == '\\';
}

static size_t drive_length(const char *path)
{
    return isalpha((unsigned char)path[0]) && path[1] == ':' ? 2 : 0;
}

/* "\x" and "C:x" count too, because no folder can be put before them. */
bool file_is_absolute(const char *path)
{
    return is_separator(path[0]) || drive_length(path) > 0;
}

size_t file_name_offset(const char *path)
{
    size_t offset = strlen(path);

    while (offset > drive_length(path) && !is_separator(path[offset - 1])) {
        offset--;
    }
    return offset;
}

static bool can_open(const char *path, DWORD access)
{
    HANDLE file = win32_open(path, access, OPEN_EXISTING, NULL);

    return file != NULL && CloseHandle(file);
}

bool file_exists(const char *path)
{
    return can_open(path, 0);
}

bool file_is_readable(const char *path)
{
    return can_open(path, GENERIC_READ);
}

void file_make_absolute(char **path)
{
    MEMORY_SCOPED wchar_t *wide = *path != NULL ? win32_path(*path) : NULL;
    char *full = wide != NULL ? win32_narrow(wide) : NULL;

    if (full != NULL) {
        free(*path);
        *path = full;
    }
}

char *file_folder(const char *path)
{
    size_t length = file_name_offset(path);

    if (length == 0) {
        return strdup(".");
    }
    /* The root of a drive keeps its separator. */
    return strndup(path, length > drive_length(path) + 1 ? length - 1 : length);
}

bool file_is_foreign(const char *path)
{
    (void)path; /* Each user has a temporary folder, and a pipe has no name in a folder. */
    return false;
}

bool file_find_foreign(const char *path, char *ret_part, size_t room)
{
    (void)ret_part;
    (void)room;
    return file_is_foreign(path);
}

bool file_find_foreign_link(const char *path, char *ret_part, size_t room)
{
    return file_find_foreign(path, ret_part, room);
}

void file_make_folder(const char *path)
{
    MEMORY_SCOPED char *folder = file_folder(path);

    if (folder != NULL) {
        (void)win32_make_folder(folder);
    }
}

bool file_has_changed(const char *path, struct file_stamp *stamp)
{
    HANDLE file = win32_open(path, 0, OPEN_EXISTING, NULL);
    struct file_stamp before = *stamp;
    BY_HANDLE_FILE_INFORMATION info;

    if (file == NULL) {
        return false;
    }
    if (GetFileInformationByHandle(file, &info)) {
        FILETIME written = info.ftLastWriteTime;

        stamp->id = (uint64_t)info.nFileIndexHigh << 32 | info.nFileIndexLow;
        stamp->changed_ns = ((uint64_t)written.dwHighDateTime << 32 | written.dwLowDateTime) * 100u;
    }
    (void)CloseHandle(file);
    return stamp->id != before.id || stamp->changed_ns != before.changed_ns;
}

/* ---- descriptors; the C library is bypassed, so no line end is translated ---- */

static DWORD limited(size_t size)
{
    return size < TRANSFER_SIZE_MAX ? (DWORD)size : TRANSFER_SIZE_MAX;
}

QH_RESULT file_read_full(int fd, void *base, size_t room, size_t *ret_size)
{
    HANDLE file = win32_handle(fd);
    size_t size = 0;
    DWORD count = 1;

    while (size < room && count != 0) {
        if (!ReadFile(file, (uint8_t *)base + size, limited(room - size), &count, NULL)) {
            if (GetLastError() == ERROR_BROKEN_PIPE) { /* the writer has ended */
                break;
            }
            return fail(win32_errno(GetLastError()));
        }
        size += count;
    }
    *ret_size = size;
    return QH_OK;
}

/* @offset is NULL for the current position. */
static QH_RESULT write_all(int fd, struct bytes content, const uint64_t *offset)
{
    for (size_t done = 0; done < content.size;) {
        uint64_t at = offset != NULL ? *offset + done : 0;
        OVERLAPPED place = {.Offset = (DWORD)at, .OffsetHigh = (DWORD)(at >> 32)};
        DWORD count = 0;

        if (!WriteFile(win32_handle(fd), content.base + done, limited(content.size - done), &count,
                       offset != NULL ? &place : NULL)) {
            return fail(win32_errno(GetLastError()));
        }
        if (count == 0) {
            return fail(EIO);
        }
        done += count;
    }
    return QH_OK;
}

QH_RESULT file_write_all(int fd, struct bytes content)
{
    return write_all(fd, content, NULL);
}

QH_RESULT file_write_at(int fd, struct bytes content, uint64_t offset)
{
    return write_all(fd, content, &offset);
}

/* ---- reading ---- */

/* Returns 0 or an errno. */
static int regular_size(int fd, uint64_t *ret_size)
{
    BY_HANDLE_FILE_INFORMATION info;

    if (GetFileType(win32_handle(fd)) != FILE_TYPE_DISK) {
        return ESPIPE;
    }
    if (!GetFileInformationByHandle(win32_handle(fd), &info)) {
        return win32_errno(GetLastError());
    }
    *ret_size = (uint64_t)info.nFileSizeHigh << 32 | info.nFileSizeLow;
    return (info.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY) != 0 ? EISDIR : 0;
}

QH_RESULT file_read_open(int fd, uint64_t size_max, struct buffer *ret_content)
{
    struct buffer content;
    uint64_t whole = 0;
    size_t size = 0;
    int errnum = regular_size(fd, &whole);

    if (errnum != 0) {
        return fail(errnum);
    }
    if (whole > size_max) {
        errno = EFBIG;
        return explain_limit(
            NULL, "the file has more than the %zu bytes that such a file can have: check its name",
            size_max);
    }
    if (buffer_new(whole, &content) != QH_OK) {
        return fail(ENOMEM);
    }
    errnum = file_read_full(fd, content.base, content.size, &size) != QH_OK ? errno : 0;
    if (errnum != 0 || size != content.size) {
        buffer_free(&content);
        return fail(errnum != 0 ? errnum : EIO);
    }
    *ret_content = content;
    return QH_OK;
}

static int open_to_read(const char *path)
{
    return win32_descriptor(win32_open(path, GENERIC_READ, OPEN_EXISTING, NULL));
}

QH_RESULT file_read(const char *path, uint64_t size_max, struct buffer *ret_content)
{
    int fd = open_to_read(path);

    return fd < 0 ? fail(errno) : close_after(fd, file_read_open(fd, size_max, ret_content));
}

QH_RESULT file_read_into(const char *path, void *base, size_t room, size_t *ret_size)
{
    int fd = open_to_read(path);
    uint64_t size;

    if (fd < 0) {
        return fail(errno);
    }
    return close_after(fd, regular_size(fd, &size) == EISDIR
                               ? fail(EISDIR)
                               : file_read_full(fd, base, room, ret_size));
}

/* ---- writing ---- */

static QH_RESULT create(const char *path, unsigned mode, const char *like, struct bytes content)
{
    int fd = win32_create(path, mode, like);

    if (fd < 0) {
        return fail(errno);
    }
    if (file_write_all(fd, content) != QH_OK ||
        (!FlushFileBuffers(win32_handle(fd)) && win32_fail() != 0)) {
        return close_after(fd, QH_EIO);
    }
    return _close(fd) == 0 ? QH_OK : QH_EIO;
}

QH_RESULT file_create(const char *path, unsigned mode, struct bytes content)
{
    return create(path, mode, NULL, content);
}

/* The name has the id of the thread, because several of our DLLs may be in one process. */
static QH_RESULT replace(const char *path, const char *like, struct bytes content)
{
    char temporary[PATH_MAX];
    int length = snprintf(temporary, sizeof temporary, "%s.%lu", path, GetCurrentThreadId());
    int errnum;

    if (length < 0 || (size_t)length >= sizeof temporary) {
        return fail(ENAMETOOLONG);
    }
    (void)win32_remove(temporary); /* a dead process may have left it */
    if (create(temporary, 0666, like, content) == QH_OK &&
        win32_rename(temporary, path, true) == 0) {
        return QH_OK;
    }
    errnum = errno;
    (void)win32_remove(temporary);
    return fail(errnum);
}

/* A private file of an administrator would lock a service out, which could not even delete it. */
QH_RESULT file_replace(const char *path, struct bytes content)
{
    return replace(path, NULL, content);
}

QH_RESULT file_rewrite(const char *path, struct bytes content)
{
    HANDLE file = win32_open(path, 0, OPEN_EXISTING, NULL);
    MEMORY_SCOPED char *real = NULL;

    if (file == NULL) {
        return fail(errno);
    }
    real = win32_path_of(file); /* some file systems do not tell it */
    (void)CloseHandle(file);
    return replace(real != NULL ? real : path, path, content);
}
