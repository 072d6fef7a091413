/* Add Attribute, Modify Attribute and Delete Attribute. Before 2.0 a request names an instance by
 * its index, and the answer repeats the attribute. From 2.0 on it names an instance by its value.
 */
#include "base/key_name.h"
#include "gateway/kmip/verbs.h"

/* Append the attribute of the field @tag to the given ones. */
static bool read_field(struct item *item, uint32_t tag)
{
    struct ttlv field = ttlv_find(item->payload, tag), inner = field;

    if (field.tag == 0 || (tag != KMIP_ATTRIBUTE && !ttlv_next(&field.value, &inner))) {
        return fault_set(&item->fault, FAULT_INVALID_MESSAGE,
                         "the request lacks %s, or it is empty; send one attribute there",
                         words_name(tag));
    }
    return attrs_read(&item->given, inner, &item->fault);
}

static bool read_new(struct item *item)
{
    return read_field(item, item->version < 20 ? KMIP_ATTRIBUTE : KMIP_NEW_ATTRIBUTE) &&
           item_may_set(item, &item->given.list[0], ATTRS_CHANGED);
}

/* A date cannot change when its step has been taken. */
static bool check_state(struct item *item, const struct attr *attr)
{
    enum quadhsm_state state = item->managed.state;
    uint32_t tag = attr->rule->tag;

    if (tag == KMIP_ATTRIBUTE || attr->rule->type != TTLV_DATE_TIME) {
        return true;
    }
    if (state > (tag == KMIP_ACTIVATION_DATE ? QUADHSM_PRE_ACTIVE : QUADHSM_ACTIVE)) {
        return fault_set(&item->fault, FAULT_WRONG_STATE,
                         "the key is %s, so its %s stays; use Re-key for a key with other dates",
                         key_name_state(state), words_name(tag));
    }
    if (state == QUADHSM_ACTIVE &&
        attrs_number(&item->managed.attrs, tag, INT64_MAX) <= item->now_s) {
        return fault_set(&item->fault, FAULT_WRONG_STATE,
                         "the key's %s has passed; use Re-key for a key with other dates",
                         words_name(tag));
    }
    return true;
}

/* Find the instance of @wanted by its index, or with @by_value by its value. */
static struct attr *find(struct item *item, const struct attr *wanted, bool by_value)
{
    struct attrs *attrs = &item->managed.attrs;

    for (struct attr *attr = attrs->list; attr < attrs->list + attrs->count; attr++) {
        if (by_value ? attrs_same(attr, wanted)
                     : attrs_same_name(attr, wanted) && attr->index == wanted->index) {
            if (!attr->derived) {
                return attr;
            }
            (void)fault_set(&item->fault, FAULT_READ_ONLY,
                            "the cluster has set this %.*s; leave it as it is",
                            FAULT_TEXT(attr->name));
        }
    }
    (void)fault_set(
        &item->fault,
        attrs_next_index(attrs, wanted) > 0 ? FAULT_INSTANCE_NOT_FOUND : FAULT_ATTRIBUTE_NOT_FOUND,
        "the object has no such %.*s; Get Attributes shows what it has", FAULT_TEXT(wanted->name));
    return NULL;
}

/* @shown is a copy, because the list changes. A deletion needs no room, so it always works. */
static bool save(struct item *item, struct attr shown, size_t size_max)
{
    item_touch(item);
    if (!managed_put_attrs(&item->template, &item->managed.attrs, item->object, size_max,
                           &item->fault) ||
        !item_save(item)) {
        return false;
    }
    item_put_id(item, item->object->id);
    if (item->version < 20) {
        attrs_write(item->out, &shown, item->version);
    }
    return true;
}

static bool add(struct item *item)
{
    struct attrs *attrs = &item->managed.attrs;
    struct attr *added = &item->given.list[0];

    if (!read_new(item) || !item_load_own(item) || !check_state(item, added)) {
        return false;
    }
    added->index = attrs_next_index(attrs, added);
    if (added->index > 0 && (added->rule->flags & ATTRS_MANY) == 0) {
        return fault_set(&item->fault, FAULT_SINGLE_VALUED,
                         "the object has its one %.*s already; use Modify Attribute",
                         FAULT_TEXT(added->name));
    }
    (void)attrs_append(attrs, added);
    return save(item, *added, MANAGED_ATTRS_SIZE_MAX);
}

static const struct schema_field add_fields[] = {
    ITEM_ID_FIELD,
    {KMIP_ATTRIBUTE, .type = TTLV_STRUCTURE},
    {KMIP_NEW_ATTRIBUTE, .type = TTLV_STRUCTURE},
    {0},
};
const struct item_operation edit_add = {0x0d, "add_attribute", add, add_fields, ITEM_ID_SIZE};

/* Give @wanted the index of the only instance. */
static bool choose_only(struct item *item, struct attr *wanted)
{
    const struct attrs *attrs = &item->managed.attrs;
    unsigned count = 0;

    for (const struct attr *attr = attrs->list; attr < attrs->list + attrs->count; attr++) {
        if (attrs_same_name(attr, wanted)) {
            wanted->index = attr->index;
            count++;
        }
    }
    return count <= 1 || fault_set(&item->fault, FAULT_MULTI_VALUED,
                                   "the object has several of %.*s; send Current Attribute",
                                   FAULT_TEXT(wanted->name));
}

static bool modify(struct item *item)
{
    bool by_value = ttlv_find(item->payload, KMIP_CURRENT_ATTRIBUTE).tag != 0;
    struct attr *changed = &item->given.list[0], *old;

    if (!read_new(item) || (by_value && !read_field(item, KMIP_CURRENT_ATTRIBUTE))) {
        return false;
    }
    if (by_value && !attrs_same_name(changed, &item->given.list[1])) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "Current Attribute and New Attribute differ in kind; send one attribute");
    }
    if (!item_load_own(item) || !check_state(item, changed) ||
        (item->version >= 20 && !by_value && !choose_only(item, changed)) ||
        (old = find(item, &item->given.list[by_value], by_value)) == NULL) {
        return false;
    }
    changed->index = old->index;
    *old = *changed;
    return save(item, *changed, MANAGED_ATTRS_SIZE_MAX);
}

static const struct schema_field modify_fields[] = {
    ITEM_ID_FIELD,
    {KMIP_ATTRIBUTE, .type = TTLV_STRUCTURE},
    {KMIP_CURRENT_ATTRIBUTE, .type = TTLV_STRUCTURE},
    {KMIP_NEW_ATTRIBUTE, .type = TTLV_STRUCTURE},
    {0},
};
const struct item_operation edit_modify = {0x0e, "modify_attribute", modify, modify_fields,
                                           ITEM_ID_SIZE};

static bool read_doomed(struct item *item, bool by_value)
{
    struct ttlv name = ttlv_find(item->payload, item->version < 20 ? KMIP_ATTRIBUTE_NAME
                                                                   : KMIP_ATTRIBUTE_REFERENCE);

    if (by_value) {
        return read_field(item, KMIP_CURRENT_ATTRIBUTE);
    }
    if (name.tag == 0) {
        return fault_set(&item->fault, FAULT_INVALID_MESSAGE,
                         "the request names no attribute; send the one to delete");
    }
    return attrs_read_name(&item->given, name, &item->fault);
}

static bool delete_instances(struct item *item)
{
    bool by_value = ttlv_find(item->payload, KMIP_CURRENT_ATTRIBUTE).tag != 0;
    struct attr *wanted = &item->given.list[0], *old, shown;
    struct attrs *attrs = &item->managed.attrs;
    bool all = item->version >= 20 && !by_value;

    if (!read_doomed(item, by_value) || !item_may_set(item, wanted, ATTRS_DELETED) ||
        !item_load_own(item)) {
        return false;
    }
    wanted->index = (uint32_t)ttlv_find_number(item->payload, KMIP_ATTRIBUTE_INDEX, 0);
    for (size_t i = attrs->count; all && i-- > 0;) {
        if (attrs_same_name(&attrs->list[i], wanted)) {
            wanted->index = attrs->list[i].index;
        }
    }
    if ((old = find(item, wanted, by_value)) == NULL) {
        return false;
    }
    shown = *old;
    attrs_remove(attrs, old);
    for (size_t i = attrs->count; all && i-- > 0;) {
        if (attrs_same_name(&attrs->list[i], wanted)) {
            attrs_remove(attrs, &attrs->list[i]);
        }
    }
    return save(item, shown, QUADHSM_TAGS_SIZE_MAX);
}

static const struct schema_field delete_fields[] = {
    ITEM_ID_FIELD,
    {KMIP_ATTRIBUTE_NAME, .type = TTLV_TEXT},
    {KMIP_ATTRIBUTE_INDEX, .type = TTLV_INTEGER},
    {KMIP_CURRENT_ATTRIBUTE, .type = TTLV_STRUCTURE},
    {KMIP_ATTRIBUTE_REFERENCE, TTLV_ENUMERATION, .other_type = TTLV_STRUCTURE},
    {0},
};
const struct item_operation edit_delete = {0x0f, "delete_attribute", delete_instances,
                                           delete_fields, ITEM_ID_SIZE};
