/* Lists, restores and purges deleted partitions and keys. Thread: one. */
#ifndef QH_CLI_OBJECT_TRASH_H
#define QH_CLI_OBJECT_TRASH_H

#include <stdint.h>

#include "base/limits.h"
#include "cli/core/cli.h"
#include "cli/object/keyref.h"
#include "cli/object/listing.h"

/* Ask for the period of the trash and the recovery key, which are in (*ret_response)->kept.
 * Errors: those of cli_try(). Owns: wire_message_free(). */
QH_RESULT trash_ask_settings(struct cli *cli, Quadhsm__Response **ret_response);

/* How long the cluster keeps something that is deleted now, in seconds. 0: not at all. */
#define TRASH_PERIOD_UNKNOWN (-1)
int64_t trash_period(struct cli *cli);

/* Before a deletion: say if it is final. */
void trash_warn_if_off(const struct cli *cli, int64_t period_s);
/* After a search that has found nothing: say if the trash is off. */
void trash_explain_if_off(struct cli *cli);

/* After a deletion: say until when which command can undo it, or where copies remain. @period_s is
 * the result of trash_period() before the deletion. */
void trash_say_deleted(const struct cli *cli, int64_t period_s, const char *command);

/* Add the destroyed objects of the partition to @set, without sources. @token must be logged in.
 * This fails if @name seems to be a name, and the node does not tell which keys it has. Returns an
 * exit status. If it is not EXIT_DONE, the error was reported. */
int trash_describe_keys(struct cli *cli, struct quadhsm_token *token, const char *name,
                        struct keyref_set *set);

/* A list leaves out the keys on which the user has no right. Report the missing right if @name fits
 * such a key in the trash. Returns an exit status. */
int trash_check_rights(struct cli *cli, struct quadhsm_token *token, const char *name);

/* Wait until applications can use @wanted objects of the restored partition @name, because the
 * nodes read them in step by step. Returns the number of usable objects, and writes what
 * listing_count_text() says about them. Returns TRASH_NO_PARTITION if it has gone meanwhile. */
#define TRASH_NO_PARTITION UINT64_MAX
uint64_t trash_wait(struct cli *cli, const char *name, uint64_t wanted,
                    char ret_text[LISTING_COUNT_ROOM]);

/* Give the following calls a millisecond more for each object of the partition @name, up to the
 * longest time limit. A node answers `partition reset` only after it has destroyed all of them. */
#define TRASH_WIPE_OBJECTS_MIN 1000u /* Fewer objects fit into the usual limit. */
#define TRASH_WIPE_MS_MAX 600000u
void trash_allow_wipe(struct cli *cli, const char *name);

#endif
