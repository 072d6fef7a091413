/* Reads the record c/backup, which says when the last backup of the cluster was safely written.
 * Each backup replaces the record, whatever time the record had, so the next backup corrects the
 * effect of a wrong clock. Older builds neither write nor read it. Pure. Thread: the store's. */
#ifndef QH_HSM_LAST_BACKUP_H
#define QH_HSM_LAST_BACKUP_H

#include <stdint.h>

#include "hsm/record.h"

/* The time of the last backup. 0 if there was none, if its record does not open, or if @keyring is
 * NULL. */
uint64_t last_backup_unix_s(const struct keyring *keyring, const struct store *store);

#endif
