/* The purposes of fixed keys, and the groups of operations that each one allows. hsm/gate/group.h
 * sorts the operations into these groups. Pure. Thread: any. */
#ifndef QH_BASE_PURPOSE_H
#define QH_BASE_PURPOSE_H

#include <stdint.h>

/* The values of CKA_QUADHSM_PURPOSE. */
enum purpose {
    PURPOSE_NONE, /* the key is not fixed */
    PURPOSE_SIGN,
    PURPOSE_ENCRYPT,
    PURPOSE_GENERAL,
    PURPOSE_COUNT
};

/* The numbers are also those of rights, and so are stored. */
enum purpose_group {
    PURPOSE_GROUP_SIGN = 1 << 0,
    PURPOSE_GROUP_VERIFY = 1 << 1,
    PURPOSE_GROUP_ENCRYPT = 1 << 2,
    PURPOSE_GROUP_DECRYPT = 1 << 3,
    PURPOSE_GROUP_OTHER = 1 << 4,
    PURPOSE_GROUPS_ALL = (1 << 5) - 1
};

/* Bits of enum purpose_group. A purpose of a later version allows nothing. */
unsigned purpose_groups(uint64_t purpose);
/* "none", "sign", "encrypt", "general" or "unknown". */
const char *purpose_name(uint64_t purpose);
/* Returns PURPOSE_NONE for any other word. */
enum purpose purpose_by_name(const char *name);

#endif
