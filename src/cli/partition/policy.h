/* The policy of a partition: its options, how it is shown, and `quadhsm partition policy`.
 * Thread: one. */
#ifndef QH_CLI_PARTITION_POLICY_H
#define QH_CLI_PARTITION_POLICY_H

#include "base/duration.h"
#include "cli/core/cli.h"

struct partition_policy {
    Quadhsm__Export export;
    uint32_t max_staleness_s; /* 0: no limit */
    bool legacy;
};

/* Read --export and --max-staleness. Options that are not given leave @policy unchanged. --legacy
 * is a flag of `create`, and has a value with `policy`. Returns an exit status. If it is not
 * EXIT_DONE, the error was reported. */
int partition_policy_read(struct cli *cli, struct partition_policy *policy);

/* Does the partition in the answer to a change have the @wanted policy? A node of an older build
 * ignores settings that it does not know. Returns an exit status. If it is not EXIT_DONE, the user
 * was told what to do. */
int partition_policy_check(struct cli *cli, const Quadhsm__Response *response, const char *what,
                           const struct partition_policy *wanted);

struct partition_policy_text {
    const char *export, *legacy;
    char max_staleness[DURATION_TEXT_ROOM];
};
void partition_policy_describe(const Quadhsm__PartitionInfo *info,
                               struct partition_policy_text *ret_text);
void partition_policy_add_json(const Quadhsm__PartitionInfo *info, json_t *partition);

/* `quadhsm partition policy` */
int partition_policy_run(struct cli *cli);
extern const struct option_spec partition_policy_options[];

#define PARTITION_POLICY_EXPORT_HELP "how extractable keys may leave: wrapped, never or clear"
#define PARTITION_POLICY_STALENESS_HELP \
    "how long a node that is cut off may serve it: 10m for example, or none"
#define PARTITION_POLICY_LEGACY_HELP \
    "accept RSA below 2048 bits and triple DES, to decrypt and verify"
/* The options that `policy` and `rules` share. */
#define PARTITION_POLICY_OPTIONS                                     \
    {.name = "export",                                               \
     .kind = OPTION_TEXT,                                            \
     .argument = "HOW",                                              \
     .help = PARTITION_POLICY_EXPORT_HELP},                          \
        {.name = "max-staleness",                                    \
         .kind = OPTION_TEXT,                                        \
         .argument = "LIMIT",                                        \
         .help = PARTITION_POLICY_STALENESS_HELP},                   \
    {                                                                \
        .name = "legacy", .kind = OPTION_TEXT, .argument = "on|off", \
        .help = PARTITION_POLICY_LEGACY_HELP                         \
    }

#endif
