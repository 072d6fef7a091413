/* Fuzzes the words of QUADHSM_LOG, and the escaping of log lines. */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/escape.h"
#include "client/core/notice.h"

#define LINE_LENGTH_MAX 63u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup(size > 0 ? (const char *)data : "", size);
    char line[LINE_LENGTH_MAX + 1];
    struct notice_wish wish;

    QH_ASSERT(text != NULL);
    notice_wish_parse(text, &wish);
    QH_ASSERT(wish.path[0] == '\0' || wish.path[0] == '/');
    QH_ASSERT(strstr(text, wish.path) != NULL);
    /* The trace reaches syslog only if the text names it. */
    QH_ASSERT(wish.syslog != NOTICE_TRACE || strstr(text, "syslog") != NULL);
    escape_line(text, LINE_LENGTH_MAX, line);
    for (const char *at = line; *at != '\0'; at++) {
        QH_ASSERT(*at >= ' ' && *at <= '~');
    }
    free(text);
    return 0;
}
