/* Lets one chosen allocation of a process fail. This library is for LD_PRELOAD.
 *
 * SCARCE_FILE names a file with one 64-bit number, which the test and the process share. While it
 * is positive, each allocation counts it down, and the one that reaches 0 fails. */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *block, size_t size);

static _Atomic int64_t *left;

__attribute__((constructor)) static void share(void)
{
    const char *path = getenv("SCARCE_FILE");
    int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *page = mmap(NULL, sizeof *left, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

    if (page == MAP_FAILED) {
        abort();
    }
    (void)close(fd);
    left = page;
}

static bool fails(void)
{
    int64_t count = left != NULL ? atomic_load(left) : 0;

    while (count > 0 && !atomic_compare_exchange_weak(left, &count, count - 1)) {
    }
    if (count == 1) {
        errno = ENOMEM;
    }
    return count == 1;
}

EXPORTED void *malloc(size_t size)
{
    return fails() ? NULL : __libc_malloc(size);
}

EXPORTED void *calloc(size_t count, size_t size)
{
    return fails() ? NULL : __libc_calloc(count, size);
}

EXPORTED void *realloc(void *block, size_t size)
{
    return size > 0 && fails() ? NULL : __libc_realloc(block, size);
}
