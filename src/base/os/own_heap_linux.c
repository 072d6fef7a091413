/* Keeps a shared object from freeing blocks that libc has allocated.
 *
 * A host may bring its own allocator, such as jemalloc, which libc's functions then use too. If the
 * host loads us with RTLD_DEEPBIND, our calls of malloc() and free() still go to glibc's allocator.
 * The result of libc's strdup() would then reach the wrong free().
 *
 * So the linker replaces each such function by the one here (OWN_HEAP_LDFLAGS), which calls the
 * same allocator as the rest of our code. tests/checks/built.sh fails if another one is imported.
 * config/yaml_events.h does the same for libyaml. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRAPS(name) __asm__("__wrap_" #name) __attribute__((used))
#define PRINTS(format_at, first_at) __attribute__((format(printf, format_at, first_at)))

char *own_heap_strndup(const char *text, size_t length_max) WRAPS(strndup);
char *own_heap_strdup(const char *text) WRAPS(strdup);
void *own_heap_reallocarray(void *block, size_t count, size_t size) WRAPS(reallocarray);
int own_heap_vasprintf(char **ret_text, const char *format, va_list arguments) WRAPS(vasprintf)
    PRINTS(2, 0);
int own_heap_asprintf(char **ret_text, const char *format, ...) WRAPS(asprintf) PRINTS(2, 3);
/* _FORTIFY_SOURCE calls these two instead. It also checks the vsnprintf() behind them. */
int own_heap_vasprintf_chk(char **ret_text, int level, const char *format, va_list arguments)
    WRAPS(__vasprintf_chk) PRINTS(3, 0);
int own_heap_asprintf_chk(char **ret_text, int level, const char *format, ...) WRAPS(__asprintf_chk)
    PRINTS(3, 4);

char *own_heap_strndup(const char *text, size_t length_max)
{
    size_t length = strnlen(text, length_max);
    char *copy = malloc(length + 1);

    if (copy != NULL) {
        memcpy(copy, text, length);
        copy[length] = '\0';
    }
    return copy;
}

char *own_heap_strdup(const char *text)
{
    return own_heap_strndup(text, strlen(text));
}

void *own_heap_reallocarray(void *block, size_t count, size_t size)
{
    size_t total;

    if (__builtin_mul_overflow(count, size, &total)) {
        errno = ENOMEM;
        return NULL;
    }
    return realloc(block, total);
}

int own_heap_vasprintf(char **ret_text, const char *format, va_list arguments)
{
    va_list again;
    char *text;
    int length;

    va_copy(again, arguments);
    length = vsnprintf(NULL, 0, format, again);
    va_end(again);
    text = length >= 0 ? malloc((size_t)length + 1) : NULL;
    if (text == NULL) {
        return -1;
    }
    *ret_text = text;
    return vsnprintf(text, (size_t)length + 1, format, arguments);
}

int own_heap_asprintf(char **ret_text, const char *format, ...)
{
    va_list arguments;
    int length;

    va_start(arguments, format);
    length = own_heap_vasprintf(ret_text, format, arguments);
    va_end(arguments);
    return length;
}

int own_heap_vasprintf_chk(char **ret_text, int level, const char *format, va_list arguments)
{
    (void)level;
    return own_heap_vasprintf(ret_text, format, arguments);
}

int own_heap_asprintf_chk(char **ret_text, int level, const char *format, ...)
{
    va_list arguments;
    int length;

    (void)level;
    va_start(arguments, format);
    length = own_heap_vasprintf(ret_text, format, arguments);
    va_end(arguments);
    return length;
}
