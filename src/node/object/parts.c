/* Changes the other objects of a name together with one of them. */
#include "node/object/parts.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "hsm/lifecycle.h"
#include "hsm/named_return.h"
#include "node/approval/judge.h"
#include "node/object/labels.h"
#include "node/request/node.h"

/* The only member of a cluster does not wait for the format to be raised, because a schedule
 * rotates right after a restore. */
bool parts_have_own_ids(const struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);

    return directory->node_count == 1 || formats_allow(directory, FEATURE_VERSION_IDS);
}

/* ---- the newest version ---- */

bool parts_may_lead(const struct object *head, uint64_t version)
{
    return version > 0 && version >= object_ulong(head, CKA_QUADHSM_MIN_DECRYPT_VERSION, 0) &&
           version >= object_ulong(head, CKA_QUADHSM_MIN_ENCRYPT_VERSION, 0);
}

QH_RESULT parts_make_newest(struct edits *edits, const struct object **head, uint64_t version,
                            uint64_t rotated_unix_s)
{
    struct amendment amendment = {.object = *head};
    uint64_t highest = named_highest(*head);
    struct labels_move move;
    enum qh_err err = labels_give(edits, &amendment, version, &move);

    amendment_put_ulong(&amendment, CKA_QUADHSM_VERSION, version);
    amendment_put_ulong(&amendment, CKA_QUADHSM_HIGHEST_VERSION,
                        version > highest ? version : highest);
    amendment_put_ulong(&amendment, CKA_QUADHSM_ROTATED_AT, rotated_unix_s);
    if (err == QH_OK) {
        err = edits_amend(edits, &amendment, head);
    }
    return err == QH_OK ? labels_take(edits, *head, move) : err;
}

QH_RESULT parts_end_pending(struct edits *edits, const struct object **part)
{
    struct amendment amendment = {.object = *part};

    if (*part != NULL) {
        amendment_put_flag(&amendment, CKA_QUADHSM_PENDING, false);
    }
    return edits_amend(edits, &amendment, part);
}

/* A version stays out of service if it would take the work of a marked key past the officers. An
 * older node would give the removed number again. */
static QH_RESULT fall_back(struct edits *edits, const struct object *key)
{
    const struct object *head = edits_head_of(edits, key);

    if (head == NULL || named_version(head) != named_version(key) ||
        !parts_have_own_ids(edits->request)) {
        return QH_OK;
    }
    for (uint64_t version = named_version(key) - 1; parts_may_lead(head, version); version--) {
        const struct object *older =
            edits_part(edits, (struct named_place){head, version, KEY_NAME_KEY});

        if (older != NULL && !object_flag(older, CKA_QUADHSM_PENDING)) {
            return approval_guards(edits->request, key) && !approval_guards(edits->request, older)
                       ? QH_OK
                       : parts_make_newest(edits, &head, version,
                                           object_ulong(head, CKA_QUADHSM_ROTATED_AT, 0));
        }
    }
    return QH_OK;
}

/* ---- the parts of one version ---- */

/* Returns NULL also for the place of @part itself. */
static const struct object *other_part(const struct edits *edits, const struct object *part,
                                       enum key_name_part other)
{
    enum key_name_part own = named_part(part);

    return own != KEY_NAME_PARTS && own != other ? edits_part(edits, named_beside(part, other))
                                                 : NULL;
}

QH_RESULT parts_share(struct edits *edits, const struct object *part, struct attributes changes)
{
    enum qh_err err = QH_OK;

    for (enum key_name_part other = KEY_NAME_KEY; err == QH_OK && other < KEY_NAME_PARTS; other++) {
        struct amendment amendment = {.object = other_part(edits, part, other)};

        for (unsigned i = 0; amendment.object != NULL && i < changes.count; i++) {
            lifecycle_share(&amendment, &changes.list[i], named_part(part) == KEY_NAME_KEY);
        }
        err = edits_amend(edits, &amendment, NULL);
    }
    return err;
}

static QH_RESULT restrict_by(struct edits *edits, const struct object **part,
                             const struct object *by)
{
    struct amendment amendment = {.object = *part};

    if (*part != NULL && by != NULL) {
        lifecycle_restrict(&amendment, by, named_part(by) == KEY_NAME_KEY);
    }
    return edits_amend(edits, &amendment, part);
}

QH_RESULT parts_restrict(struct edits *edits, const struct object **part)
{
    enum qh_err err = QH_OK;

    for (enum key_name_part other = KEY_NAME_KEY; err == QH_OK && other < KEY_NAME_PARTS; other++) {
        err = restrict_by(edits, part, other_part(edits, *part, other));
    }
    return err;
}

QH_RESULT parts_restrict_returned(struct edits *edits, const struct object **part)
{
    struct amendment amendment = {.object = *part};
    bool is_alone = true;
    enum qh_err err;

    for (enum key_name_part other = KEY_NAME_KEY; other < KEY_NAME_PARTS; other++) {
        is_alone = is_alone && other_part(edits, *part, other) == NULL;
    }
    named_return_apply(&amendment, edits_head_of(edits, *part), is_alone);
    err = edits_amend(edits, &amendment, part);
    return err == QH_OK ? parts_restrict(edits, part) : err;
}

/* ---- removing ---- */

static QH_RESULT note_removed(struct edits *edits, const struct object *part)
{
    struct amendment amendment = {.object = edits_head_of(edits, part)};
    uint8_t room[NAMED_REMOVED_ROOM];

    if (amendment.object != NULL) {
        named_return_note(&amendment, part, room);
    }
    /* A version that came from a backup has not told the name its purpose (imposed.h). */
    if (amendment.object != NULL && named_part(part) == KEY_NAME_KEY &&
        object_purpose(part) != PURPOSE_NONE && !named_is_pending(amendment.object, part) &&
        purpose_groups(object_purpose(amendment.object)) == PURPOSE_GROUPS_ALL &&
        named_version(part) >= named_version(amendment.object)) {
        amendment_put_ulong(&amendment, CKA_QUADHSM_PURPOSE, object_purpose(part));
    }
    return edits_amend(edits, &amendment, NULL);
}

/* The other parts may lack what an older node has said only about the key. */
static QH_RESULT leave_version(struct edits *edits, const struct object *key)
{
    enum qh_err err = QH_OK;

    for (enum key_name_part other = KEY_NAME_KEY; err == QH_OK && other < KEY_NAME_PARTS; other++) {
        const struct object *part = other_part(edits, key, other);

        err = restrict_by(edits, &part, key);
    }
    return err == QH_OK ? fall_back(edits, key) : err;
}

static QH_RESULT find_any(const struct edits *edits, const struct object *head,
                          enum key_name_part part, bool *ret_found)
{
    uint8_t series[KEY_NAME_SERIES_SIZE + 1] = {[KEY_NAME_SERIES_SIZE] = (uint8_t)part};
    const struct attribute wanted[] = {{CKA_QUADHSM_NAME, named_name(head)},
                                       {CKA_QUADHSM_SERIES, {series, sizeof series}}};
    const struct view_query query = {.partition = edits->context.partition->id,
                                     .template = {wanted, 2},
                                     .with_private = true,
                                     .limit = edits->count + 1,
                                     .steps = UINT_MAX};
    struct view_page page = {.list = NULL};
    enum qh_err err;

    memcpy(series, object_bytes(head, CKA_QUADHSM_SERIES).base, KEY_NAME_SERIES_SIZE);
    err = view_find(edits->request->node->view, &query, &page);
    for (unsigned i = 0; i < page.count; i++) {
        *ret_found = *ret_found || edits_get(edits, page.list[i]->id) != NULL;
    }
    free(page.list);
    return err;
}

static QH_RESULT check_empty(const struct edits *edits, const struct object *head,
                             const char **ret_detail)
{
    char name[NAMED_FULL_NAME_ROOM];
    enum qh_err err = QH_OK;
    bool found = false;

    for (enum key_name_part part = KEY_NAME_KEY; err == QH_OK && part < KEY_NAME_PARTS; part++) {
        err = find_any(edits, head, part, &found);
    }
    if (found) {
        *ret_detail = explain_text("this object stands for a name that still has keys: "
                                   "destroy them all with quadhsm key destroy %s",
                                   named_full_name(head, name));
        return QH_EREADONLY;
    }
    return err;
}

QH_RESULT parts_remove(struct edits *edits, const uint8_t id[OBJECT_ID_SIZE],
                       const char **ret_detail)
{
    const struct object *object = edits_get(edits, id);
    enum qh_err err = QH_OK;

    if (object != NULL && !object_flag(object, CKA_DESTROYABLE)) {
        *ret_detail = "its CKA_DESTROYABLE is false: it ends only with the whole partition";
        return QH_EREADONLY;
    }
    if (object != NULL && named_is_head(object)) {
        err = check_empty(edits, object, ret_detail);
    } else if (object != NULL) {
        err = labels_keep(edits, object);
    }
    if (err == QH_OK && object != NULL && named_part(object) == KEY_NAME_KEY) {
        err = leave_version(edits, object);
    }
    if (err == QH_OK && object != NULL) {
        err = note_removed(edits, object);
    }
    return err == QH_OK ? edits_remove(edits, id) : err;
}
