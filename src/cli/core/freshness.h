/* Makes a command's answer rest on a majority, or admit that it does not.
 *
 * Each command is a new client, and its node may lack what the previous command has changed. One
 * barrier cures that, because the handle then accepts no older answer. Later requests therefore
 * ask for no confirmation, so only an administrative change gets a further barrier. The kind of
 * command decides when the barrier comes, and what happens without a majority:
 *
 *   kind     barrier                       without a majority
 *   change   with the first read           The read fails.
 *   read     with the first read           A result gets a warning, and a "no" gets status 5.
 *   use      only before a refusal         The same.
 *   status   only if the node writes one   The command describes the outage itself.
 *
 * Thread: one. */
#ifndef QH_CLI_CORE_FRESHNESS_H
#define QH_CLI_CORE_FRESHNESS_H

#include <stdbool.h>

#include "base/err.h"
#include "cli/term/options.h"
#include "cli/term/output.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

struct freshness {
    struct quadhsm *handle; /* NULL while the command has none */
    enum freshness_kind { FRESHNESS_STATUS, FRESHNESS_USE, FRESHNESS_READ, FRESHNESS_CHANGE } kind;
    enum { FRESHNESS_UNASKED, FRESHNESS_CONFIRMED, FRESHNESS_UNCONFIRMED } state;
    bool guessing;  /* The first run of cli_guess() is under way. */
    bool deferred;  /* That run has held back a refusal. */
    bool undecided; /* freshness_fail() was called. */

    const char *partition_name; /* of freshness_open_token(), or NULL */
    uint8_t partition[QUADHSM_PARTITION_ID_SIZE];
    bool partition_moved; /* The barrier has shown that the name no longer has this id. */
};

/* Call this when the handle has been opened. */
void freshness_begin(struct freshness *freshness, struct quadhsm *handle,
                     const struct options *options);
/* Print the warning if one is due. Returns the final exit status for the command's @status. */
int freshness_end(const struct freshness *freshness, const struct output *output, int status);

/* Take note of a successful request. */
void freshness_note(struct freshness *freshness, const Quadhsm__Request *request,
                    const Quadhsm__Response *answer);
/* Like quadhsm_partitions() and quadhsm_token_open_name(), which are the first read of most
 * commands. @name must last as long as the command. */
int freshness_partitions(struct freshness *freshness, struct quadhsm_partition **ret_list,
                         size_t *ret_count);
int freshness_open_token(struct freshness *freshness, const char *name,
                         struct quadhsm_token **ret_token);

/* Wait briefly for the barrier, unless the command has done so. Returns true if this call has got
 * the barrier, so that earlier answers may be outdated. */
bool freshness_catch_up(struct freshness *freshness);
/* Do the answers from now on contain all that was acknowledged before the command began? */
bool freshness_is_confirmed(const struct freshness *freshness);
/* A handle accepts older data again when its node has failed. A change must not choose its target
 * from such data. Errors: QH_ENOQUORUM, with a detail. */
QH_RESULT freshness_check(const struct freshness *freshness);

/* Requests between these two calls get no confirmation. If a refusal was deferred meanwhile, the
 * second call catches up, and returns true. */
void freshness_begin_guess(struct freshness *freshness);
bool freshness_end_guess(struct freshness *freshness);
/* Returns true if a step must end without reporting @err, because it will run again. */
bool freshness_defer(struct freshness *freshness, enum qh_err err);

/* May the command's answers be outdated? */
bool freshness_has_doubts(const struct freshness *freshness);
/* Does @err deny something that a newer change may have made or allowed? A key's own refusal, such
 * as "disabled", does not count. */
bool freshness_is_denial(enum qh_err err);
/* Report that no majority has confirmed the @answer, which is a "no". Returns EXIT_NO_QUORUM. */
int freshness_fail(struct freshness *freshness, const struct output *output, const char *answer,
                   const char *what);

#endif
