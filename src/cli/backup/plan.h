/* Chooses the records of a backup that belong to a partition or to a key. It does not talk to the
 * cluster. Thread: one. */
#ifndef QH_CLI_BACKUP_PLAN_H
#define QH_CLI_BACKUP_PLAN_H

#include "hsm/restored.h"

#define BACKUP_PLAN_COMPANIONS_MAX 64u

struct backup_plan { /* all zero at first; the records point into the backup's store */
    struct store_record partition;
    struct store_record *users, *objects;
    size_t user_count, object_count;
    /* Objects of the key that have another label or id than the one that was named. */
    uint8_t companions[BACKUP_PLAN_COMPANIONS_MAX][OBJECT_ID_SIZE];
    size_t companion_count;
    uint64_t damaged_count;   /* objects of the partition that do not open, and are not chosen */
    uint64_t destroyed_count; /* objects in the trash; not chosen */
};

/* Choose the partition with its named users and all its objects.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: backup_plan_close(), whatever is returned. */
QH_RESULT backup_plan_partition(struct backup_plan *plan, const struct restored *backup,
                                const struct directory_partition *partition);

/* Choose the objects whose label is @label, or whose CKA_ID or own id is @id, which may be empty.
 * For a key pair, also choose its other half and its certificates, which have its CKA_ID.
 * Errors: QH_ELIMIT (more than BACKUP_PLAN_COMPANIONS_MAX of these), QH_ENOMEM, QH_ESYSTEM.
 * Owns: backup_plan_close(), whatever is returned. */
QH_RESULT backup_plan_key(struct backup_plan *plan, const struct restored *backup,
                          const struct directory_partition *partition, struct bytes label,
                          struct bytes id);

void backup_plan_close(struct backup_plan *plan);

#endif
