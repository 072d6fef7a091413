/* Defines what a node's record says about its claim to lead. The daemon passes this down as a fact,
 * and chooses nobody. */
#ifndef QH_GLUE_LEAD_RECORD_H
#define QH_GLUE_LEAD_RECORD_H

#include <stdbool.h>
#include <stdint.h>

struct lead_record {
    uint64_t id;
    unsigned region; /* as in struct lead_member */
    bool drained;
    bool votes; /* It should have a vote. The membership follows the records. */
};

#endif
