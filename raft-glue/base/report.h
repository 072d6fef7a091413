/* Encodes what a member reports about itself, and the rows in which a voter relays such reports to
 * the standbys. This module neither sends nor judges them. Thread: any.
 *
 *   a report: u8 flags, u64 compacted, the condition (condition.h), the list condition.forgotten,
 *             u64 confirmed, u32 failed_tests, u32 wrong_results, u8 timing, version, a zero byte,
 *             u8 unrecorded, u8 overloaded, condition.faults, the disk, the load, the crash,
 *             u32 the further flags of base/node_flag.h
 *   the disk: u8 space, u32 free_mib, u32 needed_mib, u8 fault, u8 doubt
 *   the load: u8 flags (1 congested, 2 commits_slowly, 4 held_back), partition[16]
 *   the crash: as in base/crash.h, and u8 crash_others; all zeroes if there is none
 *   flags:    1 locked, 2 space_few, 4 ended, 8 history_damaged, 16 patient, 32 wants_digest,
 *             64 newly_marked, 128 still_votes
 *   a row:    u8 position, u64 id, u8 flags (1 connected, 2 heard), u32 format, u64 clock_ms,
 *             u16 size of the report (0: none), the report
 *
 * The further flags, the crash, the load, the disk and the faults are left out from the end, as far
 * as they are empty. The report of an older build ends after any field, and a later build may add
 * more at the end. */
#ifndef QH_GLUE_BASE_REPORT_H
#define QH_GLUE_BASE_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "raft-glue/base/condition.h"

#define REPORT_DISK_SIZE 11u /* bytes */
#define REPORT_LOAD_SIZE (1u + PARTITION_ID_SIZE)
#define REPORT_CRASH_SIZE (CRASH_SIZE + 1u)
#define REPORT_FLAGS_SIZE 4u
#define REPORT_SIZE_MAX                                                                            \
    (29u + REPORT_DISK_SIZE + REPORT_LOAD_SIZE + CONDITION_SIZE_MAX + CONDITION_MEMBERS_SIZE_MAX + \
     VERSION_LENGTH_MAX + CONDITION_FAULTS_SIZE_MAX + REPORT_CRASH_SIZE + REPORT_FLAGS_SIZE)
#define REPORT_ROW_SIZE_MAX (24u + REPORT_SIZE_MAX)

struct report {
    bool locked; /* a data node without its key */
    bool space_few;
    bool ended; /* It has destroyed its keys and ends. */
    bool history_damaged;
    bool still_votes;  /* in spite of that: only its records differ, and it has refused no leader */
    bool newly_marked; /* A store digest has just shown that its records differ. */
    bool wants_digest; /* It has not compared its records with a store digest yet. */
    bool patient;      /* Its election time-out is longer than that of REPLICA_REGION. */
    uint64_t compacted; /* the revision up to which its log is compacted (replica_compact.c) */
    uint64_t confirmed; /* It has applied this revision, and asks the receiver to confirm it too. */
    bool condition_known;
    struct replica_condition condition;
};

void report_encode(const struct report *report, struct bytes_writer *writer);
/* Returns false if a field is cut or out of range. */
bool report_decode(struct bytes body, struct report *ret_report);
bool report_equal(const struct report *a, const struct report *b);

/* How a voter sees one of its peers. */
struct report_row {
    uint64_t id;
    uint64_t clock_ms; /* the peer's time of day minus the voter's monotonic clock, modulo 2^64 */
    unsigned position; /* in the voter's table; below NODES_MAX */
    unsigned format;
    bool connected, heard;
    bool reported; /* The row has a report, and @clock_ms is valid. */
};

/* @report is read only if the row has one. */
void report_encode_row(const struct report_row *row, const struct report *report,
                       struct bytes_writer *writer);
/* Returns false like report_decode(). */
bool report_decode_row(struct bytes_reader *reader, struct report_row *ret_row,
                       struct report *ret_report);

#endif
