/* The state of a reseal, which only the files of this folder share.
 *
 * The records that a reseal makes go into the old store, under the old keyring, so that one loop
 * seals everything. That store exists only in memory. Their revisions tell them from the records of
 * the backup, because restored_read() loads none above the rank's revision. */
#ifndef QH_HSM_RESEAL_RESEAL_PRIVATE_H
#define QH_HSM_RESEAL_RESEAL_PRIVATE_H

#include "hsm/reseal/opener.h"
#include "hsm/reseal/reseal.h"

#define RESEAL_HASH_SIZE 32u

/* A partition as the new file has it. */
struct reseal_partition {
    unsigned first_reseal;
    struct secret *seal_key;
    uint64_t damaged_count; /* of its objects outside the trash */
};

struct reseal {
    struct restored *old;
    struct opener opener;
    Qhrec__Former *former; /* the old record, or NULL */

    struct reseal_made made;
    struct secret *master_key;
    struct keyring *keyring;
    struct reseal_partition *partitions;      /* in the order of the opener's */
    char so_verifier[PASSWORD_VERIFIER_SIZE]; /* empty: the password stays */
    Qhrec__Custody recovery_custody, shares_custody;
    unsigned format;
    uint8_t hash[RESEAL_HASH_SIZE]; /* of all that reseal_write() has sealed */
};

static inline bool reseal_has_made(const struct reseal *reseal, const struct store_record *record)
{
    return record->mod_revision > reseal->old->rank.revision;
}

static inline struct reseal_partition *reseal_partition(const struct reseal *reseal,
                                                        const struct opener_partition *old)
{
    return &reseal->partitions[old - reseal->opener.partitions];
}

/* ---- renew.c ---- */

/* Make the records of the cluster, revoke clients, and begin the trail. Errors: as reseal_new(). */
QH_RESULT renew_records(struct reseal *reseal, const struct reseal_wish *wish,
                        const char **ret_detail);
/* record_load() into the pointer at @ret_message, which stays NULL for a missing or damaged
 * record. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT renew_load(const struct restored *backup, struct record_key key,
                     const ProtobufCMessageDescriptor *type, void *ret_message);

/* ---- convert.c ---- */

/* Get the plaintext that @record has in the new file. The error for a record is always the same.
 * Errors: QH_ENOTFOUND (the new file omits it), QH_ENOMEM, QH_ESYSTEM; all others mean damage. */
QH_RESULT convert_record(struct reseal *reseal, const struct record_kind *kind,
                         const struct store_record *record, struct opened *ret_opened);
/* Is @key that of an object which restored_read() has found to be whole? */
bool convert_is_checked(const struct reseal *reseal, struct bytes key);

/* ---- survey.c ---- */

/* Count the damaged records that renew_records() is about to replace.
 * Errors: QH_ENOMEM. */
QH_RESULT survey_renewed(struct reseal *reseal);
/* Count the records of the new file, which its head names, and the damaged ones.
 * Errors: QH_EVERSION (a record has no row), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT survey_records(struct reseal *reseal, const char **ret_detail);

#endif
