/* The one way in which a programmer's error ends a call or the process. */
#include "base/assert.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/shield.h"

_Noreturn void base_assert_fail(const char *expression, const char *file, int line,
                                const char *function)
{
    shield_fail(expression, file, line);
    (void)fprintf(stderr, "%s:%d: %s: assertion failed: %s\n", file, line, function, expression);
    (void)fflush(stderr); /* it has a buffer in the command for Windows */
    abort();
}
