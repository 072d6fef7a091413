/* The spelling of the names and states of keys, and the labels that follow from names. Pure.
 * Thread: any. */
#ifndef QH_BASE_KEY_NAME_H
#define QH_BASE_KEY_NAME_H

#include "base/bytes.h"
#include "base/limits.h"

/* A name object has this CKA_APPLICATION. Its label is the name with the suffix. No name has a
 * colon, so such a label is never a name. */
#define KEY_NAME_APPLICATION "Quadhsm name"
#define KEY_NAME_SUFFIX ":versions"
#define KEY_NAME_LABEL_ROOM (KEY_NAME_SIZE_MAX + 32u)

/* CKA_QUADHSM_SERIES begins with these random bytes in a name object and in all its versions. In a
 * version one more byte follows, an enum key_name_part. */
#define KEY_NAME_SERIES_SIZE 16u

/* A restored or recovered name may have had later versions. Its next rotation leaves out this many
 * numbers, and one more for each period that its schedule has missed. */
#define KEY_NAME_MARGIN 100u

/* The refusal of a name that does not exist, as a format for the name. */
#define KEY_NAME_ABSENT                                                                           \
    "no key has the name %s: if it was destroyed, restore it with quadhsm trash restore NAME or " \
    "from a backup; otherwise make one with quadhsm key generate NAME, or quadhsm key name KEY"

/* The objects of one version. */
enum key_name_part {
    KEY_NAME_KEY, /* the secret or private key */
    KEY_NAME_PUBLIC,
    KEY_NAME_HMAC,
    KEY_NAME_PARTS
};

bool key_name_valid(struct bytes name);
/* What to tell a user whose name is not valid. */
extern const char key_name_rule[];

/* The same for a folder, which holds the objects of one program for the sake of rights. */
#define KEY_NAME_FOLDER_SIZE_MAX 64u
bool key_name_is_folder(struct bytes folder);
extern const char key_name_folder_rule[];

/* The word for a value of CKA_QUADHSM_STATE, such as "pre-active", or "unknown". */
const char *key_name_state(uint64_t state);

#endif
