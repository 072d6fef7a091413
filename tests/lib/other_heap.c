/* A module for LD_PRELOAD that makes a program a host like HAProxy with pkcs11-provider. The
 * program gets an allocator of its own, and its dlopen() uses RTLD_DEEPBIND.
 *
 * Each block follows a header. This allocator aborts at a block without the header's mark, and
 * glibc's free() aborts at a block with it, because it reads the mark as an impossible size. */
#include <dlfcn.h>
#include <errno.h>
#include <malloc.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define MARK (SIZE_MAX - 15u)
#define ALIGNMENT_MIN 32u /* has room for the header */

struct header {
    void *start;
    size_t size;
    size_t mark;
};

void *glibc_memalign(size_t alignment, size_t size) __asm__("__libc_memalign");
void glibc_free(void *block) __asm__("__libc_free");

static struct header *header_of(void *block)
{
    struct header *header = (struct header *)block - 1;

    if (header->mark != MARK) {
        abort();
    }
    return header;
}

void *memalign(size_t alignment, size_t size)
{
    size_t offset = alignment > ALIGNMENT_MIN ? alignment : ALIGNMENT_MIN;
    char *start = size < SIZE_MAX - offset ? glibc_memalign(alignment, offset + size) : NULL;

    if (start == NULL) {
        return NULL;
    }
    memcpy(start + offset - sizeof(struct header), &(struct header){start, size, MARK},
           sizeof(struct header));
    return start + offset;
}

void *aligned_alloc(size_t alignment, size_t size)
{
    return memalign(alignment, size);
}

int posix_memalign(void **ret_block, size_t alignment, size_t size)
{
    *ret_block = memalign(alignment, size);
    return *ret_block != NULL ? 0 : ENOMEM;
}

void *malloc(size_t size)
{
    return memalign(1, size);
}

void *calloc(size_t count, size_t size)
{
    size_t total;
    void *block = __builtin_mul_overflow(count, size, &total) ? NULL : memalign(1, total);

    return block != NULL ? memset(block, 0, total) : NULL;
}

void free(void *block)
{
    if (block != NULL) {
        glibc_free(header_of(block)->start);
    }
}

void *realloc(void *old, size_t size)
{
    void *block = memalign(1, size);

    if (old != NULL && block != NULL) {
        memcpy(block, old, header_of(old)->size < size ? header_of(old)->size : size);
        free(old);
    }
    return block;
}

void *dlopen(const char *path, int flags)
{
    void *(*next)(const char *path, int flags);
    void *found = dlsym(RTLD_NEXT, "dlopen");

    memcpy(&next, &found, sizeof next);
    return next(path, flags | RTLD_DEEPBIND);
}
