/* Decides whether a fault may begin, by asking the cluster how many nodes it can still lose. A test
 * cluster may also lose its majority, as long as one node still serves keys. This module also runs
 * the quadhsm commands that some faults need. Thread: one. */
#ifndef QH_CHAOS_JUDGE_H
#define QH_CHAOS_JUDGE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/node_kind.h"
#include "chaos/plan.h"
#include "wire/detail.h"

#define JUDGE_WHY_ROOM 600u
#define JUDGE_NO_OFFICER \
    "this needs the security officer: write password_file: into the file, or user: and user_key:"

struct judge_node {
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool counts; /* the node votes or is about to, and answers; its loss counts against can_lose */
    bool answers;
    bool serves; /* clients can use keys there */
    enum node_kind kind;
    bool leads;
    uint64_t revision; /* 0: not known */
};

/* The output of `quadhsm cluster status --json`. */
struct judge_state {
    char cluster[64];
    char verdict[400];
    unsigned can_lose;
    bool changes_wait; /* there is no majority or no leader */
    bool whole;        /* changes work, and the votes of all voters count */
    bool lacks_disks;  /* a node cannot write, or changes are refused for lack of space */
    /* The caller sets this between the faults of a run, so that their effects do not add up. Even a
     * test cluster must then keep its majority. */
    bool must_recover;
    unsigned node_count;
    struct judge_node nodes[NODES_MAX];
};

/* Read the command's output. Errors: QH_EMALFORMED. */
QH_RESULT judge_read(const char *text, size_t size, struct judge_state *ret_state);

/* Run the status command. Errors: QH_ESYSTEM if the command prints no status; @ret_why then
 * has the reason. */
QH_RESULT judge_ask(const struct plan *plan, struct judge_state *ret_state,
                    char ret_why[JUDGE_WHY_ROOM]);

/* Returns NULL if the cluster has no node of this name. */
const struct judge_node *judge_find_node(const struct judge_state *state, const char *name);

/* Does the loss of the node cost the cluster a voter? */
bool judge_counts(const struct judge_state *state, const char *node);

/* Can clients use keys at the node? */
bool judge_serves(const struct judge_state *state, const char *node);
/* Note that they cannot, because of a fault that the status may not show yet. */
void judge_deny_service(struct judge_state *state, const char *node);

/* Return the name of the leader, or "" if there is no leader. */
const char *judge_leader(const struct judge_state *state);

/* What a command has answered. */
struct judge_answer {
    char *token;               /* after a success, its join token or NULL. Owns: free() */
    enum detail_reason reason; /* of a failure */
};

/* Run a quadhsm @command that logs in as the security officer. NULL terminates @command. On
 * failure, returns false with a description in @ret_why. @answer may be NULL. */
bool judge_run_officer(const struct plan *plan, const char *const *command,
                       struct judge_answer *answer, char ret_why[JUDGE_WHY_ROOM]);

/* Replace each role in @fault with the name of a node that has it now, and choose the other end of
 * a link if the fault names none. Returns false, with the reason in @ret_why, if the fault has no
 * such nodes. */
bool judge_name_nodes(const struct plan *plan, const struct judge_state *state, struct fault *fault,
                      char ret_why[JUDGE_WHY_ROOM]);

/* Mark the hosts that the cluster must do without while @fault lasts on the hosts of @hit. A fault
 * between two groups of nodes takes only the group with fewer voters, because all other nodes still
 * reach each other. */
void judge_find_lost(const struct plan *plan, const struct judge_state *state,
                     const struct fault *fault, const bool hit[NODES_MAX],
                     bool ret_lost[NODES_MAX]);

/* May @fault begin on the hosts that @hit marks? If not, @ret_why tells the user what to do. */
bool judge_allows(const struct plan *plan, const struct judge_state *state,
                  const struct fault *fault, const bool hit[NODES_MAX],
                  char ret_why[JUDGE_WHY_ROOM]);

/* Return the path of the quadhsm command next to this program, or else its name for a PATH
 * search. */
const char *judge_command(void);

#endif
