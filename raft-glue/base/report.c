/* Encodes and decodes reports and relayed rows. */
#include "raft-glue/base/report.h"

#include <string.h>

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

static void encode_load(const struct replica_condition *condition, struct bytes_writer *writer)
{
    const struct condition_load *load = &condition->load;

    bytes_write_u8(writer, (uint8_t)((load->congested ? LOAD_CONGESTED : 0) |
                                     (load->commits_slowly ? LOAD_COMMITS_SLOWLY : 0) |
                                     (condition->held_back ? LOAD_HELD_BACK : 0)));
    bytes_write_span(writer, load->partition, sizeof load->partition);
}

/* @reader must have REPORT_LOAD_SIZE bytes. */
static void decode_load(struct bytes_reader *reader, struct replica_condition *condition)
{
    uint8_t flags = bytes_read_u8(reader);
    struct bytes partition = bytes_read_span(reader, PARTITION_ID_SIZE);
    struct condition_load load = {.congested = (flags & LOAD_CONGESTED) != 0,
                                  .commits_slowly = (flags & LOAD_COMMITS_SLOWLY) != 0};

    if (load.congested) {
        memcpy(load.partition, partition.base, sizeof load.partition);
    }
    condition->load = load;
    condition->held_back = (flags & LOAD_HELD_BACK) != 0;
}

static void encode_end(const struct replica_condition *condition, struct bytes_writer *writer)
{
    bool with_crash = condition->crash.count > 0;
    bool with_load = with_crash || condition->load.congested || condition->load.commits_slowly ||
                     condition->held_back;
    bool with_disk = with_load || has_disk(&condition->disk);

    if (with_disk || condition->faults.count > 0) {
        condition_encode_faults(&condition->faults, writer);
    }
    if (with_disk) {
        encode_disk(&condition->disk, writer);
    }
    if (with_load) {
        encode_load(condition, writer);
    }
    if (with_crash) {
        crash_encode(&condition->crash, writer);
        bytes_write_u8(writer, condition->crash_others);
    }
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
        bytes_write_u8(writer, report->condition.unrecorded ? 1 : 0);
        bytes_write_u8(writer, report->condition.overloaded ? 1 : 0);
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
    report.condition.unrecorded = reader.left > 0 && bytes_read_u8(&reader) != 0;
    report.condition.overloaded = reader.left > 0 && bytes_read_u8(&reader) != 0;
    if (reader.left > 0 && !condition_decode_faults(&reader, &report.condition.faults)) {
        return false;
    }
    if (reader.left >= REPORT_DISK_SIZE) {
        report.condition.disk = decode_disk(&reader);
    }
    if (reader.left >= REPORT_LOAD_SIZE) {
        decode_load(&reader, &report.condition);
    }
    if (reader.left >= REPORT_CRASH_SIZE && crash_decode(&reader, &report.condition.crash)) {
        report.condition.crash_others = bytes_read_u8(&reader);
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
