/* Fuzzes a file of a node's usage log, and the group inside a frame. */
#include "base/assert.h"
#include "node/usage/list.h"
#include "tests/fuzz/fuzz.h"

static void look_at_group(struct bytes plain)
{
    struct usage_group group;
    struct bytes event;
    uint64_t count = 0;

    if (usage_group_read(plain, &group) != QH_OK) {
        return;
    }
    while (usage_group_next(&group, &event)) {
        QH_ASSERT(event.size > 0 && event.size <= USAGE_EVENT_SIZE_MAX);
        QH_ASSERT(event.base >= plain.base && event.base + event.size <= plain.base + plain.size);
        count++;
    }
    QH_ASSERT(count == group.count && !group.events.failed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t cluster[16];
    static uint8_t room[USAGE_GROUP_SIZE_MAX];
    const struct usage_place place = {.cluster = cluster};
    struct bytes file = {data, size}, sealed;
    struct usage_frames frames;

    look_at_group(file);
    if (usage_frames_begin(&place, file, room, &frames) == QH_OK) {
        while (usage_frames_next(&frames, &sealed)) {
            QH_ASSERT(sealed.base >= data && sealed.base + sealed.size <= data + size);
        }
    }
    return 0;
}
