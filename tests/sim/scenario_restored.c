/* The scenarios in which machines are restored from backups (restored.h). */
#include "tests/sim/scenario_private.h"

#define RESTORES(count)                                                                   \
    SERVERS(count), LASTS(60), TIMES(300, 50), NETWORK(1, 60, 0.02), DISK(30, 0.01, 500), \
        WORK(40, 16), .entries_min = 64, .restores = 0.5, .coup = 0.2, .crash = 0.2,      \
                      .midcall = 0.01, .partition = 0.5, .notice = 0.5

const struct scenario scenario_restored[] = {
    {
        .name = "restored-pair",
        .about = "a pair whose machines are restored from backups, one at a time",
        RESTORES(2),
        .transfer = 0.2,
    },
    {
        .name = "restored-three",
        .about = "a pair and a witness whose machines are restored",
        RESTORES(3),
        WITNESS(3),
        .transfer = 0.2,
    },
    {
        .name = "restored-quad",
        .about = "a quad whose machines are restored, with reordered messages",
        RESTORES(4),
        .reorder = true,
        .duplicate = 0.02,
    },
    {
        .name = "restored-five",
        .about = "5 voters: two machines are restored at once, and candidates freeze",
        RESTORES(5),
        .transfer = 0.3,
        .freeze = 0.2,
        .freeze_min_ms = 200,
        .freeze_max_ms = 4000,
    },
    {
        .name = "restored-members",
        .about = "machines are restored while the membership changes",
        RESTORES(5),
        .members = 3,
        .change = 1,
        .may_refuse = true,
    },
    {
        .name = "restored-roles",
        .about = "a pair and two standbys change roles while machines are restored",
        RESTORES(4),
        STANDBYS(2),
        .change = 0.5,
        .voters_min = 2,
        .may_refuse = true,
    },
};

const unsigned scenario_restored_count = sizeof scenario_restored / sizeof scenario_restored[0];
