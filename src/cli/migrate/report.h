/* Reports the result of a migration for people and for programs: how many objects of each kind were
 * copied, which ones were not and why. The exit status summarizes it. Thread: one. */
#ifndef QH_CLI_MIGRATE_REPORT_H
#define QH_CLI_MIGRATE_REPORT_H

#include "cli/migrate/copy.h"

/* Some objects could not be copied, and all others were. This is a separate status, so that a
 * script can distinguish this from a failure, and does not destroy the other token. */
#define EXIT_STAYED 6

/* @items are the objects that were examined, out of @total. Returns an exit status. */
int migrate_report(const struct migration *migration, const struct migrate_item *items,
                   size_t count, size_t total);

#endif
