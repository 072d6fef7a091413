/* The state of one change that brings objects back (bring_back.h). */
#ifndef QH_NODE_ADMIN_BRING_BACK_STATE_H
#define QH_NODE_ADMIN_BRING_BACK_STATE_H

#include "node/control/trash_index.h"
#include "node/object/edits.h"

struct bring_back {
    struct edits edits;
    struct trash_index trash;
    bool from_backup;
    bool exposes;        /* An exposed key comes back. */
    const char **detail; /* of an error */
    Quadhsm__KeptInfoList *answer;
    unsigned answer_count;
    struct {
        uint8_t id[OBJECT_ID_SIZE];
        Quadhsm__KeptInfo *info;
    } answers[EDITS_MAX];
};

#endif
