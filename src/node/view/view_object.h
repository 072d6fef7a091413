/* An object of the view, as readers see it. */
#ifndef QH_NODE_VIEW_OBJECT_H
#define QH_NODE_VIEW_OBJECT_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "hsm/object.h"

struct view_object {
    const uint8_t *id; /* OBJECT_ID_SIZE bytes */
    uint64_t create_revision, mod_revision;
    const struct object *object; /* without key material */
    struct bytes sealed;         /* the record's value, in the store's memory */
};

/* The kinds of objects that the view counts in each partition. */
enum view_tally {
    VIEW_TALLY_EXPOSED,     /* hsm/reseal/exposure.h */
    VIEW_TALLY_NO_LOGIN,    /* secret and private keys without CKA_PRIVATE */
    VIEW_TALLY_EXTRACTABLE, /* with CKA_EXTRACTABLE */
    VIEW_TALLY_HAND_OUT,    /* with CKA_QUADHSM_HAND_OUT */
    VIEW_TALLY_OTHER_TYPE,  /* public and private keys that are neither RSA nor EC */
    VIEW_TALLIES
};

#endif
