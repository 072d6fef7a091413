/* What the files for Windows in this folder share: errors, names in UTF-16, and access control
 * lists. Only code for Windows includes it. Thread: any. */
#ifndef QH_BASE_OS_WIN32_H
#define QH_BASE_OS_WIN32_H

#include <stdbool.h>
#include <windows.h>

#include "base/scoped.h"

#define WIN32_SHARE_ALL (FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE)

/* The errno for a code of GetLastError() or of Winsock. */
int win32_errno(DWORD code);
/* Set errno from GetLastError(), and return -1. */
int win32_fail(void);

/* These return NULL with errno if there is no memory, or if the text is malformed. Owns: free(). */
wchar_t *win32_wide(const char *text);
char *win32_narrow(const wchar_t *text);
/* The absolute path, in a form that may be longer than MAX_PATH. */
wchar_t *win32_path(const char *path);
/* The path of an open file, with symbolic links resolved. */
char *win32_path_of(HANDLE file);

/* Open a file or a folder, so that other programs may do the same. Returns NULL with errno.
 * @security may be NULL. Owns: CloseHandle(). */
HANDLE win32_open(const char *path, DWORD access, DWORD disposition, PSECURITY_DESCRIPTOR security);
/* Give @handle a binary descriptor of the C library. Returns -1 with errno, also for NULL.
 * Owns: takes @handle in any case. */
int win32_descriptor(HANDLE handle);
/* Make a socket that does not block, or return -1 with errno. Owns: socket_close(). */
int win32_socket(int family, int type);
/* Returns INVALID_HANDLE_VALUE if @fd is not open. */
HANDLE win32_handle(int fd);

/* These return 0, or -1 with errno. With @replace, a file @to is replaced. A new folder is private.
 */
int win32_rename(const char *from, const char *to, bool replace);
int win32_remove(const char *path);
int win32_make_folder(const char *path);

/* Make a new file with a descriptor for reading and writing, or return -1 with errno. If @mode
 * gives nothing to the group and to others, the file is private: only this user, the administrators
 * and the system have access. Otherwise it gets the access control list of the file @like, if that
 * is not NULL and exists, or else that of its folder. */
int win32_create(const char *path, unsigned mode, const char *like);

/* The bits of a mode that describe the access control list of @file. "Others" are the groups that
 * every user belongs to. "The group" is any further account that a private file would not name. */
unsigned win32_mode(HANDLE file);
/* Returns true if @path belongs to this user, the administrators or the system. */
bool win32_has_trusted_owner(const char *path);

#endif
