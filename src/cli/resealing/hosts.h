/* Wipes the node of a host, and starts an empty one. Thread: one. */
#ifndef QH_CLI_RESEALING_HOSTS_H
#define QH_CLI_RESEALING_HOSTS_H

#include "cli/resealing/state.h"

/* Does a node with the old master key have changes that the last backup lacks? That happens if
 * somebody lifts the freeze. Returns its name, or NULL. */
const char *resealing_find_ahead(const struct resealing *resealing);

/* Why the host @index may have keys that the cluster lacks, and what to do, or NULL. Once a
 * confirmed plan has judged the host, such data is what this reseal's own recovery has left. */
const char *resealing_unsaved_keys(const struct resealing *resealing, unsigned index);

/* Why the node of the host @index must not be wiped now, as a clause, or NULL. */
const char *resealing_wipe_obstacle(const struct resealing *resealing, unsigned index);

/* Look again, and wipe the node unless one of those objects. Each wipe passes here. */
int resealing_wipe(struct resealing *resealing, unsigned index);

/* Give an empty host its packages and configuration, and start its node. */
int resealing_start(struct resealing *resealing, unsigned index,
                    const struct deploy_unlock *unlock);

#endif
