/* Defines the scenarios in which leaders leave while changes go on, and those of a full line. */
#include "tests/sim/scenario_private.h"

/* The regions are 70 ms apart. */
#define TWO_REGIONS(size)                                        \
    LASTS(50), TIMES(1200, 50), NETWORK(1, 2, 0), DISK(4, 0, 0), \
        .region_size = (size), .far_ms = 33, .follows_distance = true, .notice = 1
#define LEAVES_MS (1000u + 4u * 70u)
/* The changes in flight need most of a second to cross. */
#define FULL_LINE WORK(20, 16), .ballast_size = 3000, .line_kbit_per_s = 1000

const struct scenario scenario_lead[] = {
    {
        .name = "drains-pair",
        .about = "a pair and a witness, far apart: leaders leave during 100 changes a second",
        SERVERS(3),
        WITNESS(3),
        TWO_REGIONS(1),
        WORK(10, 200),
        .leave_max_ms = LEAVES_MS,
    },
    {
        .name = "drains-quad",
        .about = "the same in a quad with a witness, which prefers a region",
        SERVERS(5),
        WITNESS(5),
        TWO_REGIONS(2),
        WORK(20, 200),
        .prefers = true,
        .leave_max_ms = LEAVES_MS,
    },
    {
        .name = "full-line",
        .about = "changes fill the line between the regions of a quad, and the leader stays",
        SERVERS(4),
        TWO_REGIONS(2),
        FULL_LINE,
        .leaders_max = 1,
    },
    {
        .name = "full-line-drains",
        .about = "the leaders of a pair leave once their changes have crossed the full line",
        SERVERS(3),
        WITNESS(3),
        TWO_REGIONS(1),
        FULL_LINE,
        .leave_max_ms = 4000,
    },
    {
        .name = "lagging-heir",
        .about = "the leader of a pair with a witness dies for ever while its peer catches up",
        SERVERS(3),
        WITNESS(3),
        LASTS(20),
        TIMES(1200, 50),
        NETWORK(10, 20, 0),
        DISK(4, 0, 0),
        WORK(40, 64),
        .kbit_per_s = 1000,
        .ballast_size = 3000,
        .deaf = 0.3,
        .notice = 1,
        .dead = 1,
    },
};

const unsigned scenario_lead_count = sizeof scenario_lead / sizeof scenario_lead[0];
