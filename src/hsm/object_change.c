/* C_SetAttributeValue and C_CopyObject, which both make a changed copy. */
#include "base/cryptoki_former.h"
#include "base/scoped.h"
#include "hsm/lifecycle.h"
#include "hsm/named_return.h"
#include "hsm/object_inherit.h"
#include "hsm/object_private.h"

static bool is_same(const struct draft *draft, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    const struct attribute *own = draft_find(draft, type);

    return own != NULL && bytes_compare(own->value, value) == 0;
}

/* Only the SO may set CKA_TRUSTED (footnote 10), and only on objects that are not private. */
static bool may_trust(const struct draft *draft, bool officer)
{
    return officer && !draft_flag(draft, CKA_PRIVATE);
}

/* May the attribute change from its current value to @value? */
static bool may_become(const struct draft *draft, const struct object *object,
                       const struct attribute_rule *rule, struct bytes value, bool copy)
{
    switch (rule->changed) {
    case CHANGED_NEVER:
        return false;
    case CHANGED_IN_COPY:
        return copy;
    case CHANGED_FREELY:
        return !object_purpose_excludes(object_purpose(object), rule->type) || value.base[0] == 0;
    case CHANGED_TO_TRUE:
        return value.base[0] == 1 || !draft_flag(draft, rule->type);
    case CHANGED_TO_FALSE:
        return value.base[0] == 0 || draft_flag(draft, rule->type);
    case CHANGED_TO_EMPTY:
        return value.size == 0;
    case CHANGED_TO_SAME:
        return true; /* the caller has compared the values */
    case CHANGED_UPWARDS:
        return object_number_of(value) >= lifecycle_state(object);
    case CHANGED_ONCE:
        return is_same(draft, rule->type, value) ||
               (object_bytes(object, rule->type).size == 0 && named_name(object).size == 0);
    case CHANGED_IN_NAME:
        return draft_find(draft, CKA_QUADHSM_SERIES) != NULL;
    }
    return false;
}

/* Would this change misuse a trusted object? An officer trusts a secret key to wrap other keys
 * after checking that it cannot decrypt or unwrap. If a client could allow these uses, even after
 * the trust has ended, it could open the wrapped keys. */
static bool betrays_trust(const struct object *object, const struct attribute_rule *rule,
                          const struct attribute *change)
{
    /* 4.6.2: trusted certificates cannot be modified. */
    if (object->object_class == CKO_CERTIFICATE) {
        return object_flag(object, CKA_TRUSTED) && rule->changed != CHANGED_IN_COPY;
    }
    if (!object_was_trusted(object)) {
        return false;
    }
    if (change->type == CKA_TRUSTED) {
        return change->value.base[0] == 0 && object_flag(object, CKA_TRUSTED);
    }
    return (change->type == CKA_DECRYPT || change->type == CKA_UNWRAP) &&
           change->value.base[0] == 1 && !object_flag(object, change->type);
}

/* @object: the object before all changes. */
static QH_RESULT change_one(struct draft *draft, const struct object *object,
                            const struct attribute *change, bool copy, bool officer)
{
    const struct attribute_rule *rule =
        object_rule(draft->object_class, draft->key_type, change->type);

    if (rule == NULL) {
        return object_no_rule(change->type);
    }
    if (!object_value_may_be_given(rule, change->value) ||
        (rule->changed == CHANGED_TO_SAME && !is_same(draft, rule->type, change->value))) {
        return QH_EATTRVALUE;
    }
    if (!may_become(draft, object, rule, change->value, copy) &&
        !(rule->type == CKA_TRUSTED && may_trust(draft, officer))) {
        return QH_EREADONLY;
    }
    if (!officer && betrays_trust(object, rule, change)) {
        return QH_EREADONLY;
    }
    if (rule->changed == CHANGED_TO_EMPTY) {
        draft_remove(draft, change->type);
        return QH_OK;
    }
    if (change->type == CKA_LABEL && change->value.size > 0) {
        draft_remove(draft, CKA_QUADHSM_FORMER_LABEL);
    }
    draft_put(draft, change->type, change->value);
    return QH_OK;
}

/* Make the draft a new object, which remembers the stored keys whose bytes it holds. */
static QH_RESULT make_copy(struct draft *draft, const struct object *object,
                           struct attributes changes, struct object_inherited *inherited)
{
    struct bytes origins = {NULL, 0};
    enum qh_err err = object_inherit_copy(object, changes, inherited);

    for (unsigned i = changes.count; i < inherited->all.count; i++) {
        if (draft_find(draft, inherited->list[i].type) != NULL) {
            draft_put(draft, inherited->list[i].type, inherited->list[i].value);
        }
    }
    if (err == QH_OK && object_class_is_key(object->object_class)) {
        err = object_origins_inherit(object, NULL, inherited->origins, &origins);
    }
    draft_put_unique_id(draft);
    /* A copy is no version. The name still binds it through its origin. */
    draft_remove(draft, CKA_QUADHSM_NAME);
    draft_remove(draft, CKA_QUADHSM_VERSION);
    draft_remove(draft, CKA_QUADHSM_SERIES);
    draft_remove(draft, CKA_QUADHSM_PENDING);
    draft_remove(draft, NAMED_RETURN_OWNER);
    draft_remove(draft, NAMED_RETURN_FROM_BACKUP);
    draft_remove(draft, NAMED_RETURN_EARLY);
    draft_remove(draft, CKA_QUADHSM_REPLACES);
    draft_remove(draft, CKA_QUADHSM_REPLACED_BY);
    draft_remove(draft, CKA_QUADHSM_FORMER_LABEL);
    draft_remove(draft, CKA_QUADHSM_MOVED);
    if (origins.base != NULL) {
        draft_put(draft, OBJECT_WAS_TOKEN, origins);
    }
    return err;
}

static QH_RESULT change_all(const struct object *object, struct attributes changes, bool copy,
                            bool officer, struct object **ret_object)
{
    struct object_inherited inherited;
    SCOPED(draft_close) struct draft draft = {0};
    enum qh_err err = template_check(changes);

    if (err != QH_OK) {
        return err;
    }
    err = draft_init_from(&draft, object);
    for (unsigned i = 0; err == QH_OK && i < changes.count; i++) {
        err = change_one(&draft, object, &changes.list[i], copy, officer);
    }
    if (err == QH_OK && copy) {
        err = make_copy(&draft, object, changes, &inherited);
    }
    if (err == QH_OK && object_was_trusted(object) && !draft_flag(&draft, CKA_TRUSTED)) {
        draft_put_flag(&draft, OBJECT_WAS_TRUSTED, true);
    }
    return err == QH_OK ? draft_finish(&draft, ret_object) : err;
}

/* The owner must be able to stop any key, and to bring it under rights. */
static bool changes_only_state(struct attributes changes)
{
    for (unsigned i = 0; i < changes.count; i++) {
        if (changes.list[i].type != CKA_QUADHSM_STATE &&
            changes.list[i].type != CKA_QUADHSM_DISABLED &&
            changes.list[i].type != CKA_QUADHSM_FOLDER) {
            return false;
        }
    }
    return changes.count > 0;
}

QH_RESULT object_change(const struct object *object, struct attributes changes, bool officer,
                        struct object **ret_object)
{
    if (!object_flag(object, CKA_MODIFIABLE) && !changes_only_state(changes)) {
        return QH_EREADONLY;
    }
    return change_all(object, changes, false, officer, ret_object);
}

QH_RESULT object_copy(const struct object *object, struct attributes changes,
                      struct object **ret_object)
{
    if (!object_flag(object, CKA_COPYABLE)) {
        return QH_EREADONLY;
    }
    return change_all(object, changes, true, false, ret_object);
}
