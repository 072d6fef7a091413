/* The requests and rows that trash.c and trash_keys.c share. Functions that return an int have
 * reported their error, and return an exit status. Thread: one. */
#ifndef QH_CLI_OBJECT_TRASH_PRIVATE_H
#define QH_CLI_OBJECT_TRASH_PRIVATE_H

#include "cli/core/cli.h"

/* The commands of trash_commands.c. */
int trash_run_keys(struct cli *cli);
int trash_run_key_undelete(struct cli *cli);
int trash_run_key_purge(struct cli *cli);
int trash_run_partitions(struct cli *cli);
int trash_run_undelete(struct cli *cli);
int trash_run_purge(struct cli *cli);

/* A query for the destroyed keys in the partition of @token or, without @token, for the deleted
 * partitions. */
struct trash_asking {
    struct cli *cli;
    struct quadhsm_token *token;
    struct bytes key;          /* KeptList.key */
    Quadhsm__KeptInfo **found; /* borrowed from the responses */
    size_t count;
    Quadhsm__Response **responses;
    size_t response_count;
};

int trash_ask_all(struct trash_asking *asking);
/* This also closes the token. */
void trash_close_asking(struct trash_asking *asking);
/* Restore the items of @list, or purge them if @discard is set. Where the node tells what a key has
 * become, its answer replaces the item. A key that the partition has already is left out, and its
 * until_unix_s becomes 0. */
int trash_send_restore(struct trash_asking *asking, Quadhsm__KeptInfo **list, size_t count,
                       bool discard, const char *rename);

/* Ask for all items, and print a @row for each, or else the sentence @none. */
int trash_list(struct trash_asking *asking, const struct column *columns,
               json_t *(*row)(const Quadhsm__KeptInfo *info), const char *none);
int trash_compare_ids(const Quadhsm__KeptInfo *a, const Quadhsm__KeptInfo *b);
void trash_cell_until(struct table *table, const json_t *unix_s);

#endif
