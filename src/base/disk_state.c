/* Reads the state of a disk from numbers, and has the words for its faults. */
#include "base/disk_state.h"

static const struct {
    const char *problem, *remedy;
} faults[] = {
#define X(fault, name, problem, remedy) {problem, remedy},
    DISK_FAULTS(X)
#undef X
};

struct disk_state disk_state_of(uint32_t space, uint32_t free_mib, uint32_t needed_mib,
                                uint32_t fault, uint32_t doubt)
{
    return (struct disk_state){
        .space = space < DISK_SPACE_COUNT ? (enum disk_space)space : DISK_SPACE_RESERVE,
        .free_mib = free_mib,
        .needed_mib = needed_mib,
        .fault = fault < DISK_FAULT_COUNT ? (enum disk_fault)fault : DISK_FAULT_FAILING,
        .doubt = doubt < DISK_DOUBT_COUNT ? (enum disk_doubt)doubt : DISK_DOUBT_STARTS,
    };
}

const char *disk_state_problem(enum disk_fault fault)
{
    return faults[fault].problem;
}

const char *disk_state_remedy(enum disk_fault fault)
{
    return faults[fault].remedy;
}
