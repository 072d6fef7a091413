/* The extensions of the C library that the tree uses and that Windows lacks. The build for Windows
 * includes this header before each file, so no other file names it. Thread: any. */
#ifndef QH_BASE_OS_LIBC_WINDOWS_H
#define QH_BASE_OS_LIBC_WINDOWS_H

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* A path is UTF-8, and may be longer than Windows' old limit of 260 characters. */
#undef PATH_MAX
#define PATH_MAX 4096

#define EDQUOT 200

/* We use the printf() of mingw-w64, which knows C99. The compiler would check for Microsoft's. */
#define format(kind, text, first) format(gnu_##kind, text, first)

/* Microsoft's function has no text for the errors of sockets. */
#define strerror libc_strerror
char *libc_strerror(int errnum);

#define timegm _mkgmtime
#define malloc_usable_size _msize

void explicit_bzero(void *base, size_t size);
void *memmem(const void *text, size_t text_size, const void *word, size_t word_size);
void *memrchr(const void *text, int byte, size_t size);
void *reallocarray(void *block, size_t count, size_t size);
char *strndup(const char *text, size_t length);

#endif
