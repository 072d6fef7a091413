/* Compares, encodes and decodes the descriptions of crashes. */
#include "base/crash.h"

#include <string.h>

bool crash_cause_equal(const struct crash_cause *left, const struct crash_cause *right)
{
    return left->operation == right->operation && left->use == right->use &&
           left->source == right->source && left->authorized == right->authorized &&
           left->role == right->role &&
           memcmp(left->client, right->client, sizeof left->client) == 0 &&
           memcmp(left->partition, right->partition, sizeof left->partition) == 0 &&
           memcmp(left->user, right->user, sizeof left->user) == 0;
}

void crash_encode(const struct crash *crash, struct bytes_writer *writer)
{
    const struct crash_cause *cause = &crash->cause;

    bytes_write_u8(writer, cause->source);
    bytes_write_u8(writer, cause->authorized ? 1 : 0);
    bytes_write_u16(writer, cause->operation);
    bytes_write_u8(writer, cause->use);
    bytes_write_u8(writer, cause->role);
    bytes_write_span(writer, cause->client, sizeof cause->client);
    bytes_write_span(writer, cause->partition, sizeof cause->partition);
    bytes_write_span(writer, cause->user, sizeof cause->user);
    bytes_write_u8(writer, crash->signal);
    bytes_write_u32(writer, crash->count);
    bytes_write_u64(writer, crash->unix_s);
    bytes_write_u64(writer, crash->quarantine_ends_unix_s);
}

static void read_id(struct bytes_reader *reader, uint8_t *ret_id, size_t size)
{
    struct bytes id = bytes_read_span(reader, size);

    if (!reader->failed) {
        memcpy(ret_id, id.base, size);
    }
}

bool crash_decode(struct bytes_reader *reader, struct crash *ret_crash)
{
    struct crash crash = {.cause.source = bytes_read_u8(reader)};

    crash.cause.authorized = bytes_read_u8(reader) != 0;
    crash.cause.operation = bytes_read_u16(reader);
    crash.cause.use = bytes_read_u8(reader);
    crash.cause.role = bytes_read_u8(reader);
    read_id(reader, crash.cause.client, sizeof crash.cause.client);
    read_id(reader, crash.cause.partition, sizeof crash.cause.partition);
    read_id(reader, crash.cause.user, sizeof crash.cause.user);
    crash.signal = bytes_read_u8(reader);
    crash.count = bytes_read_u32(reader);
    crash.unix_s = bytes_read_u64(reader);
    crash.quarantine_ends_unix_s = bytes_read_u64(reader);
    if (reader->failed || crash.count == 0 || crash.cause.source >= CRASH_SOURCES) {
        return false;
    }
    *ret_crash = crash;
    return true;
}
