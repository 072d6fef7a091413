/* The calls of POSIX that the command and the conformance program make, for Windows. The C library
 * lacks some of them, and reads paths in the local code page instead of UTF-8. The build includes
 * this header before each file of these programs. The client library does not use it.
 *
 * Thread: any, except for the functions of <dlfcn.h>. */
#ifndef QH_BASE_OS_POSIX_WINDOWS_H
#define QH_BASE_OS_POSIX_WINDOWS_H

#include <fcntl.h>
#include <malloc.h>
#include <stdint.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/windows/libc_windows.h"

/* No program inherits a descriptor, and a console is nobody's controlling terminal. */
#define O_CLOEXEC 0
#define O_NOCTTY 0

#define EHWPOISON EDQUOT /* the last errno */

/* Access control lists take the place of the mask. */
#define umask(mask) posix_umask(mask)
mode_t posix_umask(mode_t mask);

#undef stat
#undef fstat
#define stat posix_stat
#define lstat posix_lstat
#define fstat posix_fstat

/* The mode describes the access control list, as win32_mode() does. */
struct posix_stat {
    uint64_t st_dev, st_ino;
    unsigned st_mode;
    int64_t st_size;
};

int posix_stat(const char *path, struct posix_stat *ret_status);
int posix_lstat(const char *path, struct posix_stat *ret_status);
int posix_fstat(int fd, struct posix_stat *ret_status);

/* These two only open a file that exists, and translate no line ends. A stream is for reading. */
#define open(path, flags) posix_open(path, flags)
#define fopen(path, mode) posix_fopen(path, mode)
int posix_open(const char *path, int flags);
FILE *posix_fopen(const char *path, const char *mode);

#define access(path, mode) posix_access(path, mode)
#define unlink(path) posix_unlink(path)
#define rmdir(path) posix_rmdir(path)
#define isatty(fd) posix_isatty(fd)
int posix_access(const char *path, int mode);
int posix_unlink(const char *path);
int posix_rmdir(const char *path);
int posix_isatty(int fd);

/* Without a buffer each byte is a write of its own, and a console cannot join the bytes of a
 * character. So program_start() gives the standard streams buffers, and these calls flush them. */
#define fprintf(...) posix_show(fprintf(__VA_ARGS__))
#define vfprintf(...) posix_show(vfprintf(__VA_ARGS__))
#define fputs(...) posix_show(fputs(__VA_ARGS__))
#define fputc(...) posix_show(fputc(__VA_ARGS__))
/* Flush standard error, and standard output if it is a console. Returns @result. */
int posix_show(int result);

char *realpath(const char *path, char *ret_path);
ssize_t getline(char **line, size_t *room, FILE *file);
/* Unlike on Linux, this moves the position of the file. */
ssize_t pread(int fd, void *base, size_t size, off_t offset);

/* The build makes an empty <dlfcn.h>. */
#define RTLD_NOW 0
#define RTLD_LOCAL 0
void *dlopen(const char *path, int flags);
void *dlsym(void *library, const char *name);
int dlclose(void *library);
const char *dlerror(void);

#endif
