/* Hands out a join token for a new node, on standard output or in the file of --out, and reads it
 * there from --token-file. Thread: one. */
#ifndef QH_CLI_CLUSTER_JOIN_TOKEN_H
#define QH_CLI_CLUSTER_JOIN_TOKEN_H

#include "base/node_kind.h"
#include "cli/core/cli.h"
#include "hsm/join_token.h"

/* --out and --lifetime, for the tables of options. */
#define JOIN_TOKEN_OPTIONS                                                     \
    OPT_TEXT("out", "FILE", "a new file for the token, readable only by you"), \
        OPT_NUMBER("lifetime", "SECONDS", 1, 86400,                            \
                   "how long the token is valid: 600 or 10m (default: 1h)")

struct join_token_order {
    enum node_kind kind;
    const char *node;    /* the only name that may use the token; NULL: any */
    bool replaces;       /* The cluster first removes @node, and gives the token its kind. */
    unsigned lifetime_s; /* 0: an hour */
};
/* Ask for a token after cli_login_so(), and report nothing. An older node would ignore a replica's
 * kind and the name, so the caller checks FEATURE_REPLICAS and FEATURE_BOUND_APPROVALS first.
 * Errors: those of cli_try(), QH_ENOMEM. Owns: secret_free() of the string. */
QH_RESULT join_token_ask(struct cli *cli, const struct join_token_order *order,
                         struct secret **ret_text);

/* The other functions return an exit status. If it is not EXIT_DONE, the error was reported. */

/* Check that the token can be written, before the cluster makes it. */
int join_token_check(const struct cli *cli);
/* When this succeeds, the token has left the process. */
int join_token_hand_out(const struct cli *cli, const char *text, enum node_kind kind,
                        unsigned lifetime_s);

/* Read the token from pasted text, as a string. It is a secret until it is used, because it admits
 * a node. Owns: secret_free(). */
int join_token_read(const struct cli *cli, struct secret **ret_token);

#endif
