/* Keeps the highest revision that a handle has seen. See watermark.h. */
#include "client/policy/watermark.h"

#include "base/number.h"

void watermark_offered(struct watermark *watermark, uint64_t revision)
{
    if (revision >= atomic_load(&watermark->revision)) {
        watermark->lacking_ms = 0;
        watermark->waited = false;
        watermark->went_back = false;
    }
}

void watermark_raise(struct watermark *watermark, uint64_t revision)
{
    watermark_offered(watermark, revision);
    if (revision > atomic_load(&watermark->revision)) {
        atomic_store(&watermark->revision, revision);
    }
}

uint64_t watermark_restart(struct watermark *watermark, uint64_t revision)
{
    uint64_t before = atomic_exchange(&watermark->revision, revision);

    if (before > revision) {
        watermark->lost_revision = number_max(watermark->lost_revision, before);
    }
    watermark->restriction = number_min(watermark->restriction, revision);
    watermark_offered(watermark, revision);
    return before;
}
