/* Reads raft_uv's log files (0.15.0) without libraft. They are little-endian:
 *
 *   u64 format (1)
 *   batches: u32 CRC of the head, u32 CRC of the data,
 *            head: u64 count; entries: u64 term, u8 type, 3 bytes without meaning, u32 size;
 *            then the data of all entries
 *
 * The name of a closed segment has its first and last index, and the file ends with its last batch.
 * An open segment is preallocated with zeroes, and is written from the start. Each write has one or
 * more batches. Nothing is acknowledged before its write is done, so a crash can only tear the last
 * write of the last segment. Some of its sectors are then still the zeroes from before.
 *
 * This allows damage to be distinguished from a torn write. A batch that cannot be read is torn if
 * a whole sector of it is zero, nothing readable follows, and no single flipped bit explains it.
 * Everything else was complete once and has been changed since. Two cases cannot be detected: a
 * last write that lost a whole sector after it was acknowledged (by a disk that lies), and a
 * segment that was cut exactly between two batches. */
#ifndef QH_GLUE_DISK_SEGMENT_H
#define QH_GLUE_DISK_SEGMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define SEGMENT_COUNT_MAX 262144u /* maximum entries in a batch that libraft can read back */
#define SEGMENT_SECTOR_SIZE 512u  /* bytes that a disk writes completely or not at all */
#define SEGMENT_OPEN_SIZE_MIN (64u << 10) /* minimum preallocated bytes of an open segment */

/* What follows the last complete batch of a segment. */
enum segment_end {
    SEGMENT_EXACT,      /* nothing: the segment is closed, or about to be */
    SEGMENT_UNWRITTEN,  /* there is no batch, only zeroes */
    SEGMENT_ZEROES,     /* zeroes follow */
    SEGMENT_CRAMPED,    /* fewer than 16 zeroes: libraft fails, and frees memory twice */
    SEGMENT_TORN,       /* part of a write that did not complete; libraft ignores it */
    SEGMENT_TORN_FATAL, /* the same, but libraft cannot start from this kind */
    SEGMENT_DAMAGED
};

struct segment_scan {
    enum segment_end end;
    uint64_t entry_count; /* in complete batches */
    size_t whole_size;    /* bytes up to the end of the last complete batch */
    const char *problem;  /* the problem if SEGMENT_DAMAGED, otherwise NULL; static */
};

void segment_scan(struct bytes file, struct segment_scan *ret_scan);

/* Iterates over the entries in the first @whole_size bytes of a scanned segment. */
struct segment_entry {
    uint64_t term;
    unsigned type; /* RAFT_COMMAND, ... */
    struct bytes data;
};

struct segment_cursor {
    struct bytes file; /* up to the end of the last complete batch */
    size_t next_batch;
    const uint8_t *next_head;
    const uint8_t *next_data;
    uint64_t left; /* entries left in this batch */
};

void segment_cursor_init(struct segment_cursor *cursor, struct bytes file, size_t whole_size);
/* Returns false at the end. The entry's data points into the file. */
bool segment_next(struct segment_cursor *cursor, struct segment_entry *ret_entry);

#endif
