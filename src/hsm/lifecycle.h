/* The state of one key, and whether it is disabled: what these allow, and when they changed.
 *
 *   pre-active --> active --> deactivated --> compromised      a step may skip states
 *
 * A key without CKA_QUADHSM_STATE is active, and its CKA_START_DATE and CKA_END_DATE mean nothing,
 * as in the first releases. named.h has the further limits of a version. Pure. Thread: any. */
#ifndef QH_HSM_LIFECYCLE_H
#define QH_HSM_LIFECYCLE_H

#include "hsm/amendment.h"

/* The numbers of KMIP's State, and of enum quadhsm_state. */
enum lifecycle_state {
    LIFECYCLE_PRE_ACTIVE = 1,
    LIFECYCLE_ACTIVE,
    LIFECYCLE_DEACTIVATED,
    LIFECYCLE_COMPROMISED
};

CK_ULONG lifecycle_state(const struct object *object);
/* Has the object an attribute of names, states or tags? It then needs FEATURE_LIFECYCLE. */
bool lifecycle_is_used(const struct object *object);

/* The value of CKA_QUADHSM_TAGS. It is empty if there is none, or if @object is NULL. */
struct bytes lifecycle_tags(const struct object *object);

/* The days from a CK_DATE to today in UTC. */
int64_t lifecycle_days_since(const uint8_t date[sizeof(CK_DATE)], uint64_t now_unix_s);

/* May @key do this now? Errors: QH_EKEYUSE, with *ret_why. */
QH_RESULT lifecycle_may(const struct object *key, enum object_use use, uint64_t now_unix_s,
                        const char **ret_why);

/* The parts of a version share their state, CKA_QUADHSM_DISABLED and the mark for approvals. The
 * dates of the version's key also bind the others.
 *
 * lifecycle_share() passes a client's @change of one part on to another, and leaves other
 * attributes out. lifecycle_restrict() makes a part at least as restricted as the part @by.
 * @from_key: the first part is the version's secret or private key. */
void lifecycle_share(struct amendment *amendment, const struct attribute *change, bool from_key);
void lifecycle_restrict(struct amendment *amendment, const struct object *by, bool from_key);
/* Mark a secret or private key for approvals. Other objects stay as they are. */
void lifecycle_mark(struct amendment *amendment);

/* Set CKA_QUADHSM_REPLACES or CKA_QUADHSM_REPLACED_BY (@type) to @id. *object is replaced.
 * Errors: as below. */
QH_RESULT lifecycle_link(struct object **object, CK_ATTRIBUTE_TYPE type,
                         const uint8_t id[OBJECT_ID_SIZE]);

/* Note the times of the steps that *object has taken since it was last stamped. *object is replaced
 * if it changes. Errors: QH_ELIMIT, QH_ENOMEM, QH_ESYSTEM; *object then stays. */
QH_RESULT lifecycle_stamp(struct object **object, bool is_new, uint64_t now_unix_s);

#endif
