/* What the C library of Windows lacks, and the run-time support of the stack protector. */
#include "base/os/windows/libc_windows.h"

#include <stdint.h>
#include <windows.h>

#undef strerror

char *libc_strerror(int errnum)
{
    static struct {
        int errnum;
        char text[48];
    } rows[] = {
        {EADDRINUSE, "Address already in use"},
        {EADDRNOTAVAIL, "Cannot assign requested address"},
        {EAFNOSUPPORT, "Address family not supported by protocol"},
        {ECONNABORTED, "Software caused connection abort"},
        {ECONNREFUSED, "Connection refused"},
        {ECONNRESET, "Connection reset by peer"},
        {EDQUOT, "Disk quota exceeded"},
        {EHOSTUNREACH, "No route to host"},
        {EILSEQ, "The name is not UTF-8"},
        {ELOOP, "Too many levels of symbolic links"},
        {ENETDOWN, "Network is down"},
        {ENETUNREACH, "Network is unreachable"},
        {ENOBUFS, "No buffer space available"},
        {ENOTCONN, "Transport endpoint is not connected"},
        {ENOTSUP, "Operation not supported on Windows"},
        {EBUSY, "Another program has the file open"},
        {ETIMEDOUT, "Connection timed out"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].errnum == errnum) {
            return rows[i].text;
        }
    }
    return strerror(errnum);
}

void explicit_bzero(void *base, size_t size)
{
    (void)SecureZeroMemory(base, size);
}

void *memmem(const void *text, size_t text_size, const void *word, size_t word_size)
{
    for (size_t at = 0; word_size <= text_size && at <= text_size - word_size; at++) {
        if (word_size == 0 || memcmp((const uint8_t *)text + at, word, word_size) == 0) {
            return (void *)((uintptr_t)text + at);
        }
    }
    return NULL;
}

void *memrchr(const void *text, int byte, size_t size)
{
    while (size-- > 0) {
        if (((const uint8_t *)text)[size] == (uint8_t)byte) {
            return (void *)((uintptr_t)text + size);
        }
    }
    return NULL;
}

void *reallocarray(void *block, size_t count, size_t size)
{
    size_t total;

    if (__builtin_mul_overflow(count, size, &total)) {
        errno = ENOMEM;
        return NULL;
    }
    return realloc(block, total);
}

char *strndup(const char *text, size_t length)
{
    size_t kept = strnlen(text, length);
    char *copy = calloc(1, kept + 1);

    return copy != NULL ? memcpy(copy, text, kept) : NULL;
}

/* ---- the stack protector ----
 *
 * GCC's libssp would load a cryptographic provider while the DLL holds the loader's lock. This
 * guard comes from random addresses and the finest clock. */

uintptr_t __stack_chk_guard;
_Noreturn void __stack_chk_fail(void);
_Noreturn void __chk_fail(void);

__attribute__((constructor, no_stack_protector)) static void set_guard(void)
{
    LARGE_INTEGER counter;

    (void)QueryPerformanceCounter(&counter);
    __stack_chk_guard = ((uintptr_t)counter.QuadPart * 0x9e3779b97f4a7c15u ^ (uintptr_t)&counter ^
                         (uintptr_t)GetProcessHeap() << 16)
                        << 8; /* the zero byte stops a copy of a string */
}

/* This ends the process without running any handler of exceptions. */
_Noreturn void __stack_chk_fail(void)
{
    RaiseFailFastException(NULL, NULL, FAIL_FAST_GENERATE_EXCEPTION_ADDRESS);
    __builtin_trap();
}

_Noreturn void __chk_fail(void)
{
    __stack_chk_fail();
}
