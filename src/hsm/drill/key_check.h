/* Checks every object in the records of a cluster, for a backup drill. That includes the trash.
 *
 *   any object    its record opens
 *   secret key    it loads, and has its CKA_CHECK_VALUE
 *   private key   it passes the pairwise test with its CKA_PUBLIC_KEY_INFO
 *   public key    it loads, and is its CKA_PUBLIC_KEY_INFO
 *   pair          both halves have the same CKA_PUBLIC_KEY_INFO
 *
 * Halves belong together if they are parts of one version of a name, or else have one CKA_ID, or
 * else one label. PKCS#11 lets several pairs share these, and allows a half without the other. Such
 * a group therefore fails only if both a private and a public key are left over. Destroyed objects
 * are not paired, because they may never have existed at the same time.
 *
 * The check ignores states, marks and rules. It takes no data from its caller and returns nothing
 * that a key has computed, so it is no way to use a key. Pure. Thread: any. */
#ifndef QH_HSM_DRILL_KEY_CHECK_H
#define QH_HSM_DRILL_KEY_CHECK_H

#include "hsm/directory.h"

#define KEY_CHECK_LABEL_ROOM 160u

struct key_check_partition {
    char name[PARTITION_NAME_LENGTH_MAX + 1];
    bool deleted;
    uint64_t objects, keys, pairs; /* not destroyed; a matching pair is one key */
    uint64_t destroyed;            /* objects */
    uint64_t failed;
};

struct key_check_failure {
    size_t partition; /* an index */
    uint8_t object[OBJECT_ID_SIZE];
    bool destroyed;
    char label[KEY_CHECK_LABEL_ROOM]; /* its start; empty if the record does not open */
    const char *problem;              /* static storage */
};

struct key_check { /* all zero at first */
    struct key_check_partition *partitions;
    struct key_check_failure *failures;
    size_t partition_count, failure_count;
    uint64_t damaged_records; /* of partitions, users, clients and others */
};

/* Slow. A bad key is a failure in @check, not an error.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: key_check_close(), whatever is returned. */
QH_RESULT key_check_run(struct key_check *check, const struct keyring *keyring,
                        const uint8_t cluster[16], const struct store *store);
void key_check_close(struct key_check *check);

#endif
