/* Tells whether a backup comes from the owner's cluster. The maker of a backup is named by an audit
 * key: the key of its signature, or the key that is derived from the master key in the file.
 * Anybody can make a file with keys of their own, so only a comparison with something that the
 * owner holds proves the origin. That is the audit key itself, or a recovery secret that is bound
 * to it (crypto/recovery/recovery.h).
 *
 * Pure. Thread: any. */
#ifndef QH_HSM_BACKUP_ORIGIN_H
#define QH_HSM_BACKUP_ORIGIN_H

#include "crypto/recovery/backup_file.h"

enum backup_origin {
    BACKUP_ORIGIN_UNPROVED,  /* there is nothing to compare */
    BACKUP_ORIGIN_BY_KEY,    /* the maker has the trusted key */
    BACKUP_ORIGIN_BY_SECRET, /* the recovery secret is bound to the maker */
    BACKUP_ORIGIN_FOREIGN    /* the comparison has failed */
};

/* Each argument may be NULL. @maker and @trusted are public audit keys. @trusted overrules
 * @recovery, because an owner may use one secret for several clusters. */
enum backup_origin backup_origin_judge(const uint8_t *maker, const uint8_t *trusted,
                                       const struct secret *recovery);

bool backup_origin_is_proved(enum backup_origin origin);

/* Return what is wrong if the file has no signature although its format always has one, or NULL.
 * Owns: static storage. */
const char *backup_origin_check_head(const struct backup_file_head *head);

#endif
