/* The functions that run the commands of `quadhsm node` and `quadhsm cluster`, for their tables.
 * Each reports its own errors and returns an exit status. Thread: one. */
#ifndef QH_CLI_CLUSTER_COMMANDS_H
#define QH_CLI_CLUSTER_COMMANDS_H

#include "cli/core/cli.h"

extern const struct command status_commands[];

/* These commands work on this machine's node. */
int node_run_init(struct cli *cli);
int node_run_join(struct cli *cli);
int node_run_show_admin(struct cli *cli);
int node_run_status(struct cli *cli);
int node_run_check(struct cli *cli);
int node_run_clear_crashes(struct cli *cli);
int node_run_rekey(struct cli *cli);
int node_run_unlock(struct cli *cli);

/* These commands change the cluster's membership or its leader. */
int members_run_remove(struct cli *cli);
int members_run_replace(struct cli *cli);
int members_run_drain(struct cli *cli);
int members_run_undrain(struct cli *cli);
int members_run_transfer(struct cli *cli);

/* Their changes, without questions and results. Each returns when the change is complete. */
int members_remove(struct cli *cli, const char *name);
int members_drain(struct cli *cli, const char *name, uint64_t id);
int members_await_removal(struct cli *cli, const char *name);
int placement_vote(struct cli *cli, const char *name, bool votes);

/* Make a cluster at the open control socket, with its first client in the folder @out. */
int node_init(struct cli *cli, const char *cluster, const char *admin, const char *out,
              struct secret *password);

/* These commands decide which nodes vote, and where the leader is. */
int placement_run_promote(struct cli *cli);
int placement_run_demote(struct cli *cli);
int placement_run_repair(struct cli *cli);
int placement_run_prefer(struct cli *cli);

int cluster_run_status(struct cli *cli);
int cluster_run_nodes(struct cli *cli);
int cluster_run_prepare(struct cli *cli);
int cluster_run_roll(struct cli *cli);
int cluster_run_token(struct cli *cli);
int cluster_run_recover(struct cli *cli);
int cluster_run_unlock_shares(struct cli *cli);
int cluster_run_unlock_policy(struct cli *cli);
int cluster_run_monitor(struct cli *cli);
int cluster_run_exposure(struct cli *cli);
int cluster_run_stolen(struct cli *cli);
int cluster_run_removed(struct cli *cli);
int cluster_run_limits(struct cli *cli);
int cluster_run_format(struct cli *cli);
int cluster_run_freeze(struct cli *cli);

#endif
