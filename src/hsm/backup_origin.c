/* Judges the origin of a backup. */
#include "hsm/backup_origin.h"

#include <sodium.h>

#include "crypto/audit/chain.h"
#include "hsm/formats.h"

_Static_assert(AUDIT_PUBLIC_SIZE == BACKUP_FILE_SIGNER_SIZE, "the audit key signs backups");
_Static_assert(AUDIT_PUBLIC_SIZE == RECOVERY_AUDIT_KEY_SIZE, "secrets are bound to the audit key");

enum backup_origin backup_origin_judge(const uint8_t *maker, const uint8_t *trusted,
                                       const struct secret *recovery)
{
    static const enum backup_origin by_binding[] = {
        [RECOVERY_UNBOUND] = BACKUP_ORIGIN_UNPROVED,
        [RECOVERY_BOUND_TO_THIS] = BACKUP_ORIGIN_BY_SECRET,
        [RECOVERY_BOUND_TO_OTHER] = BACKUP_ORIGIN_FOREIGN,
    };

    if (trusted != NULL) {
        return maker != NULL && sodium_memcmp(maker, trusted, AUDIT_PUBLIC_SIZE) == 0
                   ? BACKUP_ORIGIN_BY_KEY
                   : BACKUP_ORIGIN_FOREIGN;
    }
    return maker != NULL && recovery != NULL ? by_binding[recovery_binding(recovery, maker)]
                                             : BACKUP_ORIGIN_UNPROVED;
}

bool backup_origin_is_proved(enum backup_origin origin)
{
    return origin == BACKUP_ORIGIN_BY_KEY || origin == BACKUP_ORIGIN_BY_SECRET;
}

const char *backup_origin_check_head(const struct backup_file_head *head)
{
    return head->is_signed || head->format < formats_version(FEATURE_SIGNED_BACKUPS)
               ? NULL
               : "its signature was removed";
}
