/* The clocks of Windows. */
#include "base/clock.h"

#include <windows.h>

#define UNIX_EPOCH 116444736000000000u /* 1970, in units of 100 ns since 1601 */

uint64_t clock_monotonic_ns(void)
{
    LARGE_INTEGER counter, frequency;
    uint64_t ticks, per_s;

    (void)QueryPerformanceFrequency(&frequency);
    (void)QueryPerformanceCounter(&counter);
    ticks = (uint64_t)counter.QuadPart;
    per_s = (uint64_t)frequency.QuadPart;
    return ticks / per_s * 1000000000u + ticks % per_s * 1000000000u / per_s;
}

uint64_t clock_monotonic_ms(void)
{
    return clock_monotonic_ns() / 1000000u;
}

uint64_t clock_boottime_ms(void)
{
    return GetTickCount64();
}

uint64_t clock_unix_ms(void)
{
    FILETIME now;
    uint64_t units;

    GetSystemTimePreciseAsFileTime(&now);
    units = (uint64_t)now.dwHighDateTime << 32 | now.dwLowDateTime;
    return units < UNIX_EPOCH ? 0 : (units - UNIX_EPOCH) / 10000u;
}
