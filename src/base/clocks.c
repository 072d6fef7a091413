/* Compares the clocks of several nodes. */
#include "base/clocks.h"

#include <stdlib.h>

#define JUDGES_MIN 3u

static int compare(const void *left, const void *right)
{
    int64_t a = *(const int64_t *)left;
    int64_t b = *(const int64_t *)right;

    return (a > b) - (a < b);
}

bool clocks_agree(int64_t ahead_ms)
{
    return ahead_ms <= CLOCKS_TOLERANCE_MS && ahead_ms >= -CLOCKS_TOLERANCE_MS;
}

int64_t clocks_median(int64_t *ahead, unsigned count)
{
    qsort(ahead, count, sizeof ahead[0], compare);
    return ahead[count / 2];
}

int64_t clocks_error(int64_t *ahead, unsigned count)
{
    unsigned agreeing = 0;
    int64_t middle;

    if (count < JUDGES_MIN) {
        return 0;
    }
    middle = clocks_median(ahead, count);
    for (unsigned i = 0; i < count; i++) {
        agreeing += clocks_agree(ahead[i] - middle);
    }
    return agreeing > count / 2 && !clocks_agree(middle) ? middle : 0;
}

bool clocks_before(uint64_t now_unix_ms, uint64_t until_unix_ms, uint64_t span_ms)
{
    const uint64_t day_ms = 86400000u;

    return until_unix_ms == UINT64_MAX ||
           (now_unix_ms < until_unix_ms && until_unix_ms - now_unix_ms <= span_ms + day_ms);
}
