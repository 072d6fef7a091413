/* Recognizes a missing partition, which all protocols report as a lack of rights. Pure. */
#ifndef QH_GATEWAY_CORE_ABSENCE_H
#define QH_GATEWAY_CORE_ABSENCE_H

#include <stdbool.h>

#include "client/quadhsm.h"
#include "wire/detail.h"

/* What to tell a caller whose partition is missing. */
#define ABSENCE_OF_PARTITION                                                               \
    "the user's partition was deleted, or this gateway may no longer use it; see quadhsm " \
    "trash list-partitions and quadhsm client list"

static inline bool absence_is_of_partition(enum detail_reason reason)
{
    return reason == DETAIL_REASON_PARTITION_DENIED || reason == DETAIL_REASON_PARTITION_GONE;
}

/* The cause of a refusal for the log, which must not have the names of keys. */
static inline const char *absence_or_error(int err, enum detail_reason reason)
{
    return absence_is_of_partition(reason) ? ABSENCE_OF_PARTITION : quadhsm_error_message(err);
}

#endif
