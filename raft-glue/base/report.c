/* Encodes and decodes reports and relayed rows. */
#include "raft-glue/base/report.h"

#include <string.h>

#include "base/node_flag.h"

#define FLAG_LOCKED 1u
#define FLAG_SPACE_FEW 2u
#define FLAG_ENDED 4u
#define FLAG_DAMAGED 8u
#define FLAG_PATIENT 16u
#define FLAG_WANTS_DIGEST 32u
#define FLAG_NEWLY_MARKED 64u
#define FLAG_STILL_VOTES 128u

#define LOAD_CONGESTED 1u
#define LOAD_COMMITS_SLOWLY 2u
#define LOAD_HELD_BACK 4u

#define ROW_CONNECTED 1u
#define ROW_HEARD 2u

static bool has_disk(const struct disk_state *disk)
{
    return disk->space != DISK_SPACE_ENOUGH || disk->fault != DISK_FAULT_NONE ||
           disk->doubt != DISK_DOUBT_NONE;
}

static void encode_disk(const struct disk_state *disk, struct bytes_writer *writer)
{
    bytes_write_u8(writer, (uint8_t)disk->space);
    bytes_write_u32(writer, disk->free_mib);
    bytes_write_u32(writer, disk->needed_mib);
    bytes_write_u8(writer, (uint8_t)disk->fault);
    bytes_write_u8(writer, (uint8_t)disk->doubt);
}

static struct disk_state decode_disk(struct bytes_reader *reader)
{
    uint8_t space = bytes_read_u8(reader);
    uint32_t free_mib = bytes_read_u32(reader);
    uint32_t needed_mib = bytes_read_u32(reader);
    uint8_t fault = bytes_read_u8(reader);
    struct disk_state disk =
        disk_state_of(space, free_mib, needed_mib, fault, bytes_read_u8(reader));

    return has_disk(&disk) ? disk : (struct disk_state){0};
}

static bool has(const struct replica_condition *condition, enum node_flag flag)
{
    return node_flag_in(condition->flags, flag);
}

static void put(struct replica_condition *condition, enum node_flag flag, bool raised)
{
    condition->flags = node_flag_put(condition->flags, flag, raised);
}

static uint8_t load_flags(const struct replica_condition *condition)
{
    return (uint8_t)((has(condition, NODE_FLAG_CONGESTED) ? LOAD_CONGESTED : 0) |
                     (has(condition, NODE_FLAG_COMMITS_SLOWLY) ? LOAD_COMMITS_SLOWLY : 0) |
                     (condition->held_back ? LOAD_HELD_BACK : 0));
}

/* @reader must have REPORT_LOAD_SIZE bytes. */
static void decode_load(struct bytes_reader *reader, struct replica_condition *condition)
{
    uint8_t flags = bytes_read_u8(reader);
    struct bytes partition = bytes_read_span(reader, PARTITION_ID_SIZE);

    put(condition, NODE_FLAG_CONGESTED, (flags & LOAD_CONGESTED) != 0);
    put(condition, NODE_FLAG_COMMITS_SLOWLY, (flags & LOAD_COMMITS_SLOWLY) != 0);
    if (has(condition, NODE_FLAG_CONGESTED)) {
        memcpy(condition->congested_by, partition.base, sizeof condition->congested_by);
    }
    condition->held_back = (flags & LOAD_HELD_BACK) != 0;
}

static void encode_crash(const struct replica_condition *condition, struct bytes_writer *writer)
{
    static const uint8_t none[REPORT_CRASH_SIZE];

    if (condition->crash.count == 0) {
        bytes_write_span(writer, none, sizeof none);
        return;
    }
    crash_encode(&condition->crash, writer);
    bytes_write_u8(writer, condition->crash_others);
}

/* @reader must have REPORT_CRASH_SIZE bytes. */
static void decode_crash(struct bytes_reader *reader, struct replica_condition *condition)
{
    bool crashed = crash_decode(reader, &condition->crash);
    uint8_t others = bytes_read_u8(reader);

    condition->crash_others = crashed ? others : 0;
}

static void encode_end(const struct replica_condition *condition, struct bytes_writer *writer)
{
    uint32_t further = condition->flags & ~NODE_FLAGS_WITH_FIELDS;
    bool with_crash = further != 0 || condition->crash.count > 0;
    bool with_load = with_crash || load_flags(condition) != 0;
    bool with_disk = with_load || has_disk(&condition->disk);

    if (with_disk || condition->faults.count > 0) {
        condition_encode_faults(&condition->faults, writer);
    }
    if (with_disk) {
        encode_disk(&condition->disk, writer);
    }
    if (with_load) {
        bytes_write_u8(writer, load_flags(condition));
        bytes_write_span(writer, condition->congested_by, sizeof condition->congested_by);
    }
    if (with_crash) {
        encode_crash(condition, writer);
    }
    if (further != 0) {
        bytes_write_u32(writer, further);
    }
}

/* Returns false if the list of faults is cut or too long. */
static bool decode_end(struct bytes_reader *reader, struct replica_condition *condition)
{
    if (reader->left > 0 && !condition_decode_faults(reader, &condition->faults)) {
        return false;
    }
    if (reader->left < REPORT_DISK_SIZE) {
        return true;
    }
    condition->disk = decode_disk(reader);
    if (reader->left < REPORT_LOAD_SIZE) {
        return true;
    }
    decode_load(reader, condition);
    if (reader->left < REPORT_CRASH_SIZE) {
        return true;
    }
    decode_crash(reader, condition);
    if (reader->left >= REPORT_FLAGS_SIZE) {
        condition->flags |= bytes_read_u32(reader) & ~NODE_FLAGS_WITH_FIELDS;
    }
    return true;
}

void report_encode(const struct report *report, struct bytes_writer *writer)
{
    bytes_write_u8(
        writer,
        (uint8_t)((report->locked ? FLAG_LOCKED : 0) | (report->space_few ? FLAG_SPACE_FEW : 0) |
                  (report->ended ? FLAG_ENDED : 0) | (report->history_damaged ? FLAG_DAMAGED : 0) |
                  (report->patient ? FLAG_PATIENT : 0) |
                  (report->wants_digest ? FLAG_WANTS_DIGEST : 0) |
                  (report->newly_marked ? FLAG_NEWLY_MARKED : 0) |
                  (report->still_votes ? FLAG_STILL_VOTES : 0)));
    bytes_write_u64(writer, report->compacted);
    if (report->condition_known) {
        condition_encode(&report->condition, writer);
        condition_encode_members(&report->condition.forgotten, writer);
        bytes_write_u64(writer, report->confirmed);
        bytes_write_u32(writer, report->condition.failed_tests);
        bytes_write_u32(writer, report->condition.wrong_results);
        bytes_write_u8(writer, report->condition.timing);
        bytes_write_span(writer, report->condition.version, strlen(report->condition.version) + 1);
        bytes_write_u8(writer, has(&report->condition, NODE_FLAG_UNRECORDED) ? 1 : 0);
        bytes_write_u8(writer, has(&report->condition, NODE_FLAG_OVERLOADED) ? 1 : 0);
        encode_end(&report->condition, writer);
    }
}

bool report_decode(struct bytes body, struct report *ret_report)
{
    struct report report = {0};
    struct bytes_reader reader;
    uint8_t flags, letter;

    bytes_reader_init(&reader, body.base, body.size);
    flags = reader.left > 0 ? bytes_read_u8(&reader) : 0;
    report.locked = (flags & FLAG_LOCKED) != 0;
    report.space_few = (flags & FLAG_SPACE_FEW) != 0;
    report.ended = (flags & FLAG_ENDED) != 0;
    report.history_damaged = (flags & FLAG_DAMAGED) != 0;
    report.patient = (flags & FLAG_PATIENT) != 0;
    report.wants_digest = (flags & FLAG_WANTS_DIGEST) != 0;
    report.newly_marked = (flags & FLAG_NEWLY_MARKED) != 0;
    report.still_votes = (flags & FLAG_STILL_VOTES) != 0;
    report.compacted = reader.left >= sizeof report.compacted ? bytes_read_u64(&reader) : 0;
    report.condition_known = reader.left > 0;
    if ((report.condition_known && !condition_decode(&reader, &report.condition)) ||
        (reader.left > 0 && !condition_decode_members(&reader, &report.condition.forgotten))) {
        return false;
    }
    report.confirmed = reader.left >= sizeof report.confirmed ? bytes_read_u64(&reader) : 0;
    if (reader.left >= 2 * sizeof(uint32_t)) {
        report.condition.failed_tests = bytes_read_u32(&reader);
        report.condition.wrong_results = bytes_read_u32(&reader);
    }
    report.condition.timing = reader.left > 0 ? bytes_read_u8(&reader) : 0;
    for (unsigned i = 0; reader.left > 0 && (letter = bytes_read_u8(&reader)) != 0; i++) {
        if (i < VERSION_LENGTH_MAX) {
            report.condition.version[i] = (char)letter;
        }
    }
    put(&report.condition, NODE_FLAG_UNRECORDED, reader.left > 0 && bytes_read_u8(&reader) != 0);
    put(&report.condition, NODE_FLAG_OVERLOADED, reader.left > 0 && bytes_read_u8(&reader) != 0);
    if (!decode_end(&reader, &report.condition)) {
        return false;
    }
    *ret_report = report;
    return true;
}

static size_t encode_into(const struct report *report, uint8_t ret_body[REPORT_SIZE_MAX])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_body, REPORT_SIZE_MAX);
    report_encode(report, &writer);
    return writer.size;
}

bool report_equal(const struct report *a, const struct report *b)
{
    uint8_t a_body[REPORT_SIZE_MAX], b_body[REPORT_SIZE_MAX];
    size_t size = encode_into(a, a_body);

    return encode_into(b, b_body) == size && memcmp(a_body, b_body, size) == 0;
}

void report_encode_row(const struct report_row *row, const struct report *report,
                       struct bytes_writer *writer)
{
    uint8_t body[REPORT_SIZE_MAX];
    size_t size = row->reported ? encode_into(report, body) : 0;

    bytes_write_u8(writer, (uint8_t)row->position);
    bytes_write_u64(writer, row->id);
    bytes_write_u8(writer,
                   (uint8_t)((row->connected ? ROW_CONNECTED : 0) | (row->heard ? ROW_HEARD : 0)));
    bytes_write_u32(writer, row->format);
    bytes_write_u64(writer, row->clock_ms);
    bytes_write_u16(writer, (uint16_t)size);
    if (row->reported) {
        bytes_write_span(writer, body, size);
    }
}

bool report_decode_row(struct bytes_reader *reader, struct report_row *ret_row,
                       struct report *ret_report)
{
    struct report_row row = {.position = bytes_read_u8(reader)};
    struct bytes body;
    uint8_t flags;

    row.id = bytes_read_u64(reader);
    flags = bytes_read_u8(reader);
    row.connected = (flags & ROW_CONNECTED) != 0;
    row.heard = (flags & ROW_HEARD) != 0;
    row.format = bytes_read_u32(reader);
    row.clock_ms = bytes_read_u64(reader);
    body = bytes_read_span(reader, bytes_read_u16(reader));
    row.reported = body.size > 0;
    if (reader->failed || row.position >= NODES_MAX || !report_decode(body, ret_report)) {
        return false;
    }
    *ret_row = row;
    return true;
}
