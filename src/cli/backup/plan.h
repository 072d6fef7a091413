/* Chooses the records of a backup that belong to a partition or to a key. It does not talk to the
 * cluster. Thread: one. */
#ifndef QH_CLI_BACKUP_PLAN_H
#define QH_CLI_BACKUP_PLAN_H

#include "cli/object/keyref.h"
#include "client/quadhsm.h"
#include "hsm/restored.h"
#include "wire/kept.h"

#define BACKUP_PLAN_COMPANIONS_MAX 64u

struct backup_plan { /* all zero at first; the records point into the backup's store */
    struct store_record partition;
    struct store_record *users, *objects; /* Name objects come first, and copies last. */
    size_t user_count, object_count;
    /* For a key: the label or name by which a node passes its objects, and the objects that have
     * neither this nor the id that was given. */
    char label[KEY_NAME_LABEL_ROOM]; /* empty: the text that was given */
    uint8_t companions[BACKUP_PLAN_COMPANIONS_MAX][OBJECT_ID_SIZE];
    size_t companion_count;
    char folders[KEPT_FOLDERS_MAX][KEY_NAME_FOLDER_SIZE_MAX + 1]; /* of the objects; "": none */
    size_t folder_count;
    bool has_name;
    char folder_advice[KEYREF_DETAIL_ROOM]; /* if the text would fit with FOLDER/; or empty */
    uint64_t damaged_count;   /* objects of the partition that do not open, and are not chosen */
    uint64_t destroyed_count; /* objects in the trash; not chosen */
};

/* Choose the partition with its named users and all its objects.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: backup_plan_close(), whatever is returned. */
QH_RESULT backup_plan_partition(struct backup_plan *plan, const struct restored *backup,
                                const struct directory_partition *partition);

/* Choose all objects that @text fits (cli/object/keyref.h), with their other parts, their name
 * objects and their certificates.
 * Errors: QH_ELIMIT (more than BACKUP_PLAN_COMPANIONS_MAX of these, or KEPT_FOLDERS_MAX folders),
 * QH_ENOMEM, QH_ESYSTEM.
 * Owns: backup_plan_close(), whatever is returned. */
QH_RESULT backup_plan_key(struct backup_plan *plan, const struct restored *backup,
                          const struct directory_partition *partition, const char *text);

void backup_plan_close(struct backup_plan *plan);

/* Call @visit for each object of @partition, until it fails. The object has no key material, and is
 * valid during the call. Errors: those of @visit, QH_ENOMEM, QH_ESYSTEM. */
typedef enum qh_err (*backup_plan_visit)(void *data, const struct store_record *record,
                                         struct quadhsm_object *object);
QH_RESULT backup_plan_walk(const struct restored *backup,
                           const struct directory_partition *partition, backup_plan_visit visit,
                           void *data, uint64_t *ret_damaged_count);

#endif
