/* What a node says about its own disk. It reports this to all others (raft-glue/base/condition.h),
 * and src/health/ judges it. Nodes send the numbers, and the names are in JSON, so only append. */
#ifndef QH_BASE_DISK_STATE_H
#define QH_BASE_DISK_STATE_H

#include <stdint.h>

/* X(level, name), from the best to the worst. raft-glue/disk/space.h has the measure. */
#define DISK_SPACES(X)                                                          \
    X(ENOUGH, "enough")                                                         \
    X(LOW, "low")         /* The owner is warned. */                            \
    X(SHORT, "short")     /* The node lacks the space that it needs to grow. */ \
    X(RESERVE, "reserve") /* What is left is for changes that restrict or remove. */

enum disk_space {
#define X(level, name) DISK_SPACE_##level,
    DISK_SPACES(X)
#undef X
        DISK_SPACE_COUNT
};

/* X(fault, name, what is wrong, what to do): why a node cannot write its log. */
#define DISK_FAULTS(X)                                                                           \
    X(NONE, "none", "", "")                                                                      \
    X(FULL, "full", "its disk is full", "free some space or enlarge the file system")            \
    X(QUOTA, "quota", "its disk quota is used up", "raise the quota of the node's user")         \
    X(INODES, "inodes", "its file system has no free inodes", "delete other files there")        \
    X(READ_ONLY, "read_only", "its file system is read-only",                                    \
      "check the kernel's log and the file system, and mount it for writing")                    \
    X(RESOURCES, "resources", "it lacks memory, file descriptors or asynchronous I/O",           \
      "check the node's limits and sysctl fs.aio-max-nr")                                        \
    X(FAILING, "failing", "writes to its disk fail", "check the disk and the kernel's log")      \
    X(DAMAGED, "damaged", "its log on the disk is damaged, or lacks entries that it has stored", \
      "check the disk, and replace the node with quadhsm node replace NAME")

enum disk_fault {
#define X(fault, name, problem, remedy) DISK_FAULT_##fault,
    DISK_FAULTS(X)
#undef X
        DISK_FAULT_COUNT
};

/* X(doubt, name): why a node may have forgotten what it has acknowledged or how it has voted. */
#define DISK_DOUBTS(X)                                                     \
    X(NONE, "none")                                                        \
    X(LOG, "log")       /* Its log is shorter than it has acknowledged. */ \
    X(STARTS, "starts") /* A peer knows a later start or term of it. */

enum disk_doubt {
#define X(doubt, name) DISK_DOUBT_##doubt,
    DISK_DOUBTS(X)
#undef X
        DISK_DOUBT_COUNT
};

/* All fields are zero for a sound disk with enough space. A number from a later build that this
 * one does not know is read as the last level, DISK_FAULT_FAILING or DISK_DOUBT_STARTS. */
struct disk_state {
    enum disk_space space;
    uint32_t free_mib, needed_mib; /* 0 while the space is enough, so that reports stay equal */
    enum disk_fault fault;
    enum disk_doubt doubt;
};

/* Make a state from numbers that came over the network. */
struct disk_state disk_state_of(uint32_t space, uint32_t free_mib, uint32_t needed_mib,
                                uint32_t fault, uint32_t doubt);

/* The two texts of a row of DISK_FAULTS. */
const char *disk_state_problem(enum disk_fault fault);
const char *disk_state_remedy(enum disk_fault fault);

#endif
