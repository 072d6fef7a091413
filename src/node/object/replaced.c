/* Checks and writes a key that is replaced. */
#include "node/object/replaced.h"

#include "base/assert.h"
#include "crypto/core/seal.h"
#include "hsm/lifecycle.h"
#include "hsm/named.h"
#include "hsm/record.h"
#include "hsm/rules_judge.h"
#include "node/approval/judge.h"
#include "node/object/tag_names.h"
#include "node/request/node.h"

static QH_RESULT refuse(const struct versions *work, enum qh_err err, const char *detail)
{
    *work->detail = detail;
    return err;
}

static bool has_successor(const struct versions *work, const struct object *old)
{
    const struct attribute *link = object_attribute(old, CKA_QUADHSM_REPLACED_BY);

    return link != NULL && link->value.size == OBJECT_ID_SIZE &&
           view_object(work->request->node->view, work->context->partition->id, link->value.base) !=
               NULL;
}

static QH_RESULT check_old(const struct versions *work, const struct object *old)
{
    if (old->object_class != CKO_SECRET_KEY || named_name(old).size > 0) {
        return refuse(work, QH_EKEYTYPE,
                      "only a secret key without versions is replaced: run quadhsm key rotate");
    }
    if (object_flag(old, CKA_QUADHSM_DISABLED)) {
        return refuse(work, QH_EKEYUSE, "the key is disabled: run quadhsm key enable first");
    }
    /* Programs follow the name, so a new key that took it would get around the officers. */
    if (approval_guards(work->request, old)) {
        return refuse(work, QH_EREFUSED,
                      "officers approve the uses and changes of this key: make a new key, and let "
                      "them approve that the old one gives up its name");
    }
    return has_successor(work, old)
               ? refuse(work, QH_EEXIST, "this key was replaced already: replace its successor")
               : QH_OK;
}

static QH_RESULT change_old(const struct versions *work, const struct object *old,
                            struct object **ret_changed)
{
    const Quadhsm__Replace *replace = work->request->message->replace;
    struct attribute room[ATTRIBUTES_MAX];
    struct attributes changes;
    enum qh_err err = object_answer_template(replace->changes, replace->n_changes, room, &changes);

    for (unsigned i = 0; err == QH_OK && i < changes.count; i++) {
        if (room[i].type != CKA_LABEL && room[i].type != CKA_QUADHSM_TAGS) {
            err = refuse(work, QH_ETEMPLATE,
                         "a replacement changes only the label and the tags of the old key: set "
                         "other attributes afterwards");
        }
    }
    return err == QH_OK ? object_change(old, changes, false, ret_changed) : err;
}

static QH_RESULT check_request(const struct versions *work, const struct store_record *record)
{
    const Quadhsm__Replace *replace = work->request->message->replace;
    enum qh_err err = view_require(work->request->node->view, FEATURE_TAG_NAMES, work->detail);

    if (err == QH_OK && replace->if_revision != 0 && replace->if_revision != record->mod_revision) {
        return refuse(work, QH_ECONFLICT, object_context_changed);
    }
    return err == QH_OK ? rules_judge_generate(&work->context->partition->rules,
                                               replace->generate->mechanism->type, CKF_GENERATE, 0,
                                               work->detail)
                        : err;
}

QH_RESULT replaced_put(const struct versions *work, const struct object *successor,
                       struct object **ret_old)
{
    const uint8_t *id = work->request->message->replace->id.data;
    struct record_key key = record_key_object(work->context->partition->id, id);
    uint8_t successor_id[OBJECT_ID_SIZE];
    struct store_record record;
    struct object *old = NULL;
    uint64_t counter;
    enum qh_err err;

    object_id(successor, successor_id);
    if (!store_get(work->store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    err = check_request(work, &record);
    err = err == QH_OK ? seal_counter(record.value, &counter) : err;
    err = err == QH_OK ? versions_load(work, id, &old) : err;
    err = err == QH_OK ? check_old(work, old) : err;
    err = err == QH_OK ? change_old(work, old, ret_old) : err;
    err = err == QH_OK ? lifecycle_link(ret_old, CKA_QUADHSM_REPLACED_BY, successor_id) : err;
    if (err == QH_OK && !tag_names_are_among(*ret_old, old)) {
        err = refuse(work, QH_ETEMPLATE,
                     "a key that is replaced gets no new name: give it the name afterwards");
    }
    if (err == QH_OK) {
        err = object_context_put(work->context, *ret_old, id, counter + 1, work->changes,
                                 work->answer);
    }
    object_free(old);
    return err;
}
