/* Describes the faults that a member sees at itself, and encodes them for its reports to the peers.
 * This module does not judge them. Thread: any.
 *
 *   u32 disk_wait_ms, u8 catching_up, u8 catch_up_percent, u32 catch_up_left_s, unheard, unresolved
 *   a list: u8 count, u64 id of each member
 *   the peers' faults: u8 count, and for each peer u64 id, u32 its set of faults */
#ifndef QH_GLUE_BASE_CONDITION_H
#define QH_GLUE_BASE_CONDITION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/crash.h"
#include "base/disk_state.h"
#include "base/limits.h"
#include "base/peer_fault.h"

#define CONDITION_MEMBERS_SIZE_MAX (1u + 8u * NODES_MAX) /* bytes */
#define CONDITION_SIZE_MAX (10u + 2u * CONDITION_MEMBERS_SIZE_MAX)
#define CONDITION_FAULTS_SIZE_MAX (1u + 12u * NODES_MAX)

struct condition_members {
    unsigned count;
    uint64_t ids[NODES_MAX];
};

/* Only the peers that have a fault are listed. */
struct condition_faults {
    unsigned count;
    uint32_t sets[NODES_MAX];
    uint64_t ids[NODES_MAX];
};

/* All fields are zero for a member without a fault. */
struct replica_condition {
    uint32_t disk_wait_ms; /* Its disk has stalled, and the oldest unfinished write is this old. */
    bool catching_up;      /* It is far behind the leader, and receives what it lacks. */
    uint8_t catch_up_percent;
    uint32_t catch_up_left_s;            /* an estimate; 0: none yet */
    struct condition_members unheard;    /* the members from which it hears nothing */
    struct condition_members unresolved; /* the members whose host names it cannot resolve */
    /* The members to which the network has lately forgotten its connections. condition_encode()
     * leaves this list out, because it is optional in a report. */
    struct condition_members forgotten;
    /* These are optional too: a set of families (base/family.h), and a count since its start. */
    uint32_t failed_tests, wrong_results;
    uint8_t timing;                       /* 1 + enum replica_preset; 0: an older build */
    char version[VERSION_LENGTH_MAX + 1]; /* of its build, unless @timing is 0 */
    uint32_t flags; /* a set of base/node_flag.h; those of later builds are passed on */
    bool held_back; /* It has lately stood still or resigned as leader. */
    struct condition_faults faults; /* that it finds with its peers */
    /* With a fault, @disk_wait_ms is PEER_FAULT_LATE_MS, so that every build and every rule knows
     * that the member stores nothing. */
    struct disk_state disk;
    /* With NODE_FLAG_CONGESTED, the partition that has sent most changes. Zeroes: none */
    uint8_t congested_by[PARTITION_ID_SIZE];
    struct crash crash;   /* the one that matters most of its recent ones */
    uint8_t crash_others; /* the number of further causes */
};

bool condition_has_member(const struct condition_members *members, uint64_t id);

/* Returns the set of the faults of the peer @id. */
uint32_t condition_faults_of(const struct condition_faults *faults, uint64_t id);
bool condition_has_fault(const struct condition_faults *faults, uint64_t id, enum peer_fault fault);

void condition_encode(const struct replica_condition *condition, struct bytes_writer *writer);

/* Returns false if the bytes end early or a value is out of range. */
bool condition_decode(struct bytes_reader *reader, struct replica_condition *ret_condition);

/* The same for one list. */
void condition_encode_members(const struct condition_members *members, struct bytes_writer *writer);
bool condition_decode_members(struct bytes_reader *reader, struct condition_members *members);
void condition_encode_faults(const struct condition_faults *faults, struct bytes_writer *writer);
bool condition_decode_faults(struct bytes_reader *reader, struct condition_faults *faults);

#endif
