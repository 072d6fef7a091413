/* Decides which attributes a copy or a derived key inherits. */
#include "hsm/object_inherit.h"

#include <string.h>

#include "base/explain.h"
#include "hsm/lifecycle.h"
#include "hsm/object_private.h"
#include "wire/detail.h"

static struct bytes flag_if(bool is_demanded, bool value)
{
    return (struct bytes){(const uint8_t *)(value ? "\1" : ""), is_demanded ? 1 : 0};
}

/* The value that a twin of @key must have. It is empty if the twin may have any. */
static struct bytes demanded(const struct object *key, const struct attribute_rule *rule,
                             bool is_copy)
{
    bool is_set = object_flag(key, rule->type);

    switch (rule->twin) {
    case TWIN_TRUE:
        return flag_if(is_set, true);
    case TWIN_FALSE:
        return flag_if(!is_set, false);
    case TWIN_PRIVATE:
        return flag_if(is_set && (is_copy || object_is_stored(key)), true);
    case TWIN_USE:
        return flag_if(!is_set && !object_flag(key, CKA_MODIFIABLE), false);
    case TWIN_NEVER:
        return flag_if(is_set, false);
    case TWIN_PRE_ACTIVE:
        return lifecycle_state(key) == LIFECYCLE_PRE_ACTIVE ? object_bytes(key, rule->type)
                                                            : flag_if(false, false);
    case TWIN_SAME:
        return object_bytes(key, rule->type);
    case TWIN_FREE:
        break;
    }
    return flag_if(false, false);
}

/* Require a value, unless it is empty, in the new key. The template may have the same value. */
static enum qh_err demand(struct object_inherited *inherited, CK_ATTRIBUTE_TYPE type,
                          struct bytes value)
{
    const struct attribute *given = template_find(inherited->all, type);
    uint8_t *kept = inherited->values + inherited->values_size;

    if (value.size == 0 || given != NULL) {
        return value.size == 0 || bytes_compare(given->value, value) == 0 ? QH_OK : QH_ETEMPLATE;
    }
    if (inherited->all.count == ATTRIBUTES_MAX ||
        value.size > sizeof inherited->values - inherited->values_size) {
        return detail_explain_limit(DETAIL_REASON_OBJECT_TOO_LARGE,
                                    EXPLAIN_OBJECT "%u attributes, with those that the node adds",
                                    ATTRIBUTES_MAX);
    }
    memcpy(kept, value.base, value.size);
    inherited->values_size += value.size;
    inherited->list[inherited->all.count++] = (struct attribute){type, {kept, value.size}};
    return QH_OK;
}

static void begin(struct object_inherited *inherited, struct attributes template)
{
    if (template.count > 0) {
        memcpy(inherited->list, template.list, template.count * sizeof template.list[0]);
    }
    inherited->all = (struct attributes){inherited->list, template.count};
    inherited->values_size = 0;
    inherited->exposes = false;
}

/* The rule for every twin of @key. */
static enum qh_err bind_twin(const struct object *key, bool is_copy,
                             struct object_inherited *inherited)
{
    /* A twin is not trusted, so nothing would keep it from opening what @key has wrapped. */
    enum qh_err err = object_was_trusted(key) ? QH_EKEYUSE : QH_OK;
    unsigned count;
    const struct attribute_rule *rules = object_table(&count);

    for (unsigned i = 0; err == QH_OK && i < count; i++) {
        if (rules[i].twin != TWIN_FREE &&
            object_rule_concerns(&rules[i], key->object_class, key->key_type)) {
            err = demand(inherited, rules[i].type, demanded(key, &rules[i], is_copy));
        }
        if (err == QH_ETEMPLATE && is_copy && rules[i].type != CKA_PRIVATE) {
            err = QH_EREADONLY;
        }
    }
    return err;
}

QH_RESULT object_inherit_copy(const struct object *object, struct attributes changes,
                              struct object_inherited *ret_inherited)
{
    begin(ret_inherited, changes);
    return bind_twin(object, true, ret_inherited);
}

/* Does CKA_ALLOWED_MECHANISMS of @key name @type? Unlike for object_allows(), an empty list names
 * none. */
static bool names(const struct object *key, CK_MECHANISM_TYPE type)
{
    return object_bytes(key, CKA_ALLOWED_MECHANISMS).size > 0 && object_allows(key, type);
}

static enum qh_err check_allowed(const struct object *key, struct attributes template)
{
    struct bytes list = template_bytes(template, CKA_ALLOWED_MECHANISMS);
    struct bytes_reader reader;

    bytes_reader_init(&reader, list.base, list.size);
    while (reader.left > 0 && !reader.failed) {
        CK_MECHANISM_TYPE type = bytes_read_u64(&reader);

        if (mech_copies_base(type) && !names(key, type)) {
            return QH_ETEMPLATE;
        }
    }
    return QH_OK;
}

/* Inherit from @key, whose bytes will be in the new key. */
static enum qh_err copy_from(const struct object *key, enum object_export export,
                             const struct mech_params *mechanism, bool is_cut,
                             struct object_inherited *inherited)
{
    bool shown = object_shows(key, export);
    enum qh_err err = bind_twin(key, false, inherited);

    /* If only the partition's policy hides the key, the new key stays hidden under any policy. */
    if (err == QH_OK && !shown) {
        err = demand(inherited, CKA_SENSITIVE, flag_if(object_flag(key, CKA_EXTRACTABLE), true));
    }
    if (err != QH_OK || shown) {
        return err;
    }
    if (is_cut && !names(key, mechanism->type)) {
        return QH_EKEYUSE;
    }
    inherited->exposes |= is_cut && object_is_stored(key);
    return check_allowed(key, inherited->all);
}

/* SP 800-108: take the defaults of CKA_SENSITIVE and CKA_EXTRACTABLE from the base key. */
static enum qh_err default_from(const struct object *base, struct object_inherited *inherited)
{
    static const CK_ATTRIBUTE_TYPE types[] = {CKA_SENSITIVE, CKA_EXTRACTABLE};
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && i < 2; i++) {
        if (template_find(inherited->all, types[i]) == NULL) {
            err = demand(inherited, types[i], flag_if(true, object_flag(base, types[i])));
        }
    }
    return err;
}

static bool is_sp800(CK_MECHANISM_TYPE type)
{
    return type == CKM_SP800_108_COUNTER_KDF || type == CKM_SP800_108_FEEDBACK_KDF ||
           type == CKM_SP800_108_DOUBLE_PIPELINE_KDF;
}

/* Behind known bytes, a block can have one unknown byte of @key. CBC wraps of 256 known keys then
 * reveal it, also under a trusted key. Moving a guarded key therefore counts as cutting it. */
static bool is_guarded(const struct object *key)
{
    return object_flag(key, CKA_WRAP_WITH_TRUSTED) && object_flag(key, CKA_EXTRACTABLE);
}

static enum qh_err take_over(const struct object *base, const struct object *other,
                             enum object_export export, const struct mech_params *mechanism,
                             struct object_inherited *inherited)
{
    bool is_cut;
    enum qh_err err;

    if (is_sp800(mechanism->type)) {
        return default_from(base, inherited);
    }
    if (!mech_copies_base(mechanism->type)) {
        return QH_OK;
    }
    is_cut = mech_cuts_base(mechanism, object_ulong(base, CKA_VALUE_LEN, 0), inherited->size);
    err =
        copy_from(base, export, mechanism,
                  is_cut || (mechanism->type == CKM_CONCATENATE_DATA_AND_BASE && is_guarded(base)),
                  inherited);
    if (err == QH_OK && other != NULL) {
        struct object_history history = object_history(other);

        inherited->history.always_sensitive &= history.always_sensitive;
        inherited->history.never_extractable &= history.never_extractable;
        err = copy_from(other, export, mechanism, is_cut || is_guarded(other), inherited);
    }
    return err == QH_OK ? object_origins_inherit(base, other, inherited->origins,
                                                 &inherited->history.origins)
                        : err;
}

QH_RESULT object_inherit(const struct object *base, const struct object *other,
                         enum object_export export, const struct mech_params *mechanism,
                         struct attributes template, struct object_inherited *ret_inherited)
{
    enum qh_err err = object_derive_size(template, &ret_inherited->size);

    if (err != QH_OK) {
        return err;
    }
    begin(ret_inherited, template);
    ret_inherited->history = object_history(base);
    ret_inherited->history.may_be_forged |= other != NULL && object_history(other).may_be_forged;
    return take_over(base, other, export, mechanism, ret_inherited);
}
