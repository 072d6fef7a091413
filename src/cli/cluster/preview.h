/* Shows what the cluster can lose before and after a change of its nodes, and follows the change.
 * Functions that return an int report their errors, and return an exit status. Thread: one. */
#ifndef QH_CLI_CLUSTER_PREVIEW_H
#define QH_CLI_CLUSTER_PREVIEW_H

#include "cli/core/cli.h"
#include "health/outlook.h"

#define PREVIEW_CHANGE_MS 60000u /* A command waits this long for a change of the membership. */
#define PREVIEW_NO_NODE "the cluster has no node of this name: `quadhsm node list` lists them"

/* Open the client, and ask for the cluster's state. */
int preview_ask(struct cli *cli, struct facts *ret_view);
/* A node tells the state however far it lags. Renew @view after the command's barrier. */
int preview_confirm(struct cli *cli, struct facts *view);
/* Ask again, at once or after a short pause. */
int preview_ask_again(struct cli *cli, struct facts *ret_view);
int preview_ask_later(struct cli *cli, struct facts *ret_view);
/* If @view has no majority, ask again for as long as the cause may be an election, or a disk that
 * is only slow and can still store the change. */
int preview_await_majority(struct cli *cli, struct facts *view);

/* Returns NULL if there is no such node. */
const struct facts_node *preview_find(const struct facts *view, const char *name);
struct outlook preview_outlook(const struct facts *view);
void preview_text(const struct facts *view, char ret_text[FACTS_TEXT_ROOM]);
json_t *preview_json(const struct facts *view);

/* Print the head of a preview, and one of its lines. @doing is a word such as "removing". */
void preview_tell_node(const struct cli *cli, const char *doing, const struct facts_node *node);
void preview_tell(const struct cli *cli, const char *when, const struct facts *view);

/* Refuse a change if the majority needs a voter that cannot write. preview_check() also does so. */
int preview_check_writable(const struct cli *cli, const char *doing, const char *name,
                           const struct facts *view);

/* Refuse a change that cannot be stored now, or after which changes would wait. The node repeats
 * the check against its newest records. */
int preview_check(const struct cli *cli, const char *doing, const char *name,
                  const struct facts *before, const struct facts *after);

#endif
