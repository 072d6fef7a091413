/* Tells what is missing after QUADHSM_ENOTFOUND, which only the error's detail says. Pure. */
#ifndef QH_GATEWAY_CORE_ABSENCE_H
#define QH_GATEWAY_CORE_ABSENCE_H

#include <stdbool.h>
#include <string.h>

#include "client/quadhsm.h"

/* What to tell a caller whose partition is missing. */
#define ABSENCE_OF_PARTITION                                                               \
    "the user's partition was deleted, or this gateway may no longer use it; see quadhsm " \
    "partition deleted and quadhsm client list"

/* Nodes of all versions begin their details with these words, and differ in their advice. */
static inline bool absence_begins(int err, const char *detail, const char *words)
{
    return err == QUADHSM_ENOTFOUND && strncmp(detail, words, strlen(words)) == 0;
}

static inline bool absence_is_of_partition(int err, const char *detail)
{
    return absence_begins(err, detail, "there is no such partition");
}

/* The cause for the log, which must not have the names that @message may have. */
static inline const char *absence_or_error(int err, const char *message)
{
    return strstr(message, ABSENCE_OF_PARTITION) != NULL ? ABSENCE_OF_PARTITION
                                                         : quadhsm_error_message(err);
}

static inline bool absence_is_of_name(int err, const char *detail)
{
    return absence_begins(err, detail, "no key has the name ");
}

#endif
