/* Tells for each kind of record how its value is protected, and what a restore, a reseal and a
 * freeze do with it. record.h says what the kinds hold. tests/checks/records.sh demands a row for
 * each key that the code can build. Pure. Thread: any. */
#ifndef QH_HSM_RECORD_KINDS_H
#define QH_HSM_RECORD_KINDS_H

#include <stdbool.h>

#include "base/bytes.h"

enum record_form {
    RECORD_SEALED, /* with the record key */
    RECORD_SIGNED, /* and not sealed, because witnesses and locked nodes must read it */
    RECORD_OBJECT, /* sealed with its partition's key */
    RECORD_PLAIN   /* The keyring does not protect it. */
};

enum record_restore {
    RESTORE_KEEPS,
    RESTORE_DROPS,
    RESTORE_KEEPS_RESEALED, /* only if a reseal has written it */
    RESTORE_NEVER_SEES      /* No backup has it. Such a kind has all keys of one letter. */
};

enum record_reseal {
    RESEAL_KEEPS,  /* the plaintext, except for the flag of an exposed key */
    RESEAL_DROPS,  /* The reseal may then write new records of this kind. */
    RESEAL_RENEWS, /* It makes a new record of the old one. */
    /* These have inner seals or verifiers. */
    RESEAL_EDITS_SETTINGS,
    RESEAL_EDITS_PARTITION,
    RESEAL_EDITS_USER
};

/* A frozen cluster changes only records that the owner would not miss after a restore: the restore
 * replaces them, a job writes them again, or they count and log what must go on. */
enum record_freeze { FREEZE_STOPS, FREEZE_ALLOWS };

struct record_kind {
    const char *name; /* a whole key, or a prefix that ends with a slash */
    enum record_form form;
    enum record_restore restore;
    enum record_reseal reseal;
    enum record_freeze freeze;
    bool in_trash; /* The value is sealed for the key that it had before. */
};

/* The table ends with a row whose name is NULL. */
extern const struct record_kind record_kinds[];

/* Returns NULL if @key has no row. A later build may add records that this one can ignore, so only
 * a reseal takes that for an error. */
const struct record_kind *record_kinds_find(struct bytes key);

#endif
