/* Writes and reads groups of uses. */
#include "node/usage/group.h"

#include "base/assert.h"

#define VERSION 1u

void usage_group_begin(struct bytes_writer *writer, uint64_t unix_ms,
                       const uint8_t before[AUDIT_LINK_SIZE])
{
    writer->size = 0;
    bytes_write_u8(writer, VERSION);
    bytes_write_u64(writer, unix_ms);
    bytes_write_span(writer, before, AUDIT_LINK_SIZE);
    QH_ASSERT(!writer->failed);
}

bool usage_group_add(struct bytes_writer *writer, struct bytes event)
{
    QH_ASSERT(event.size > 0 && event.size <= USAGE_EVENT_SIZE_MAX);
    if (writer->room - writer->size < sizeof(uint32_t) + event.size) {
        return false;
    }
    bytes_write_u32(writer, (uint32_t)event.size);
    bytes_write_span(writer, event.base, event.size);
    return true;
}

bool usage_group_next(struct usage_group *group, struct bytes *ret_event)
{
    uint32_t size;
    struct bytes event;

    if (group->events.left == 0) {
        return false;
    }
    size = bytes_read_u32(&group->events);
    event = bytes_read_span(&group->events, size);
    if (group->events.failed || size == 0 || size > USAGE_EVENT_SIZE_MAX) {
        group->events.failed = true;
        return false;
    }
    *ret_event = event;
    return true;
}

QH_RESULT usage_group_read(struct bytes plain, struct usage_group *ret_group)
{
    struct usage_group group = {0}, rest;
    struct bytes_reader reader;
    struct bytes event;
    uint8_t version;

    bytes_reader_init(&reader, plain.base, plain.size);
    version = bytes_read_u8(&reader);
    group.unix_ms = bytes_read_u64(&reader);
    group.before = bytes_read_span(&reader, AUDIT_LINK_SIZE).base;
    if (reader.failed) {
        return QH_EMALFORMED;
    }
    if (version != VERSION) {
        return QH_EVERSION;
    }
    group.events = reader;
    rest = group;
    while (usage_group_next(&rest, &event)) {
        group.count++;
    }
    if (rest.events.failed || group.count == 0) {
        return QH_EMALFORMED;
    }
    *ret_group = group;
    return QH_OK;
}
