/* Hands out a join token for a new node: prints it, or writes it to the file of --out. Thread:
 * one. */
#ifndef QH_CLI_CLUSTER_JOIN_TOKEN_H
#define QH_CLI_CLUSTER_JOIN_TOKEN_H

#include "base/node_kind.h"
#include "cli/core/cli.h"

/* --out and --lifetime, for the tables of options. */
#define JOIN_TOKEN_LIFETIME_S 3600u
#define JOIN_TOKEN_OPTIONS                                                     \
    OPT_TEXT("out", "FILE", "a new file for the token, readable only by you"), \
        OPT_NUMBER("lifetime", "SECONDS", 1, 86400, "how long the token is valid (default: 3600)")

/* Both functions return an exit status. If it is not EXIT_DONE, the error was reported. */

/* Check that the token can be written, before the cluster makes it. */
int join_token_check(const struct cli *cli);
/* When this succeeds, the token has left the process. */
int join_token_hand_out(const struct cli *cli, const char *text, enum node_kind kind,
                        unsigned lifetime_s);

#endif
