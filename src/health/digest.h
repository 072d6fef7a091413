/* Shortens a list of findings for people. A lost region has one entry. Elsewhere, replicas with the
 * same fault share one entry, and each voter keeps its own. JSON and metrics have the whole list.
 * Pure. Thread: any. */
#ifndef QH_HEALTH_DIGEST_H
#define QH_HEALTH_DIGEST_H

#include "health/facts.h"
#include "health/findings.h"

#define DIGEST_GROUP_MIN 3u /* Fewer replicas keep their own entries. */
/* The status of a larger cluster has one row for all replicas of a region. */
#define DIGEST_ROWS_MAX 16u

/* Get the entry for the finding @index. Returns false if an earlier entry covers this finding. */
bool digest_entry(const struct facts *facts, const struct findings *findings, unsigned index,
                  struct finding *ret_entry);

#endif
