/* Finds versions by their former labels, and hides pending ones. See find_versions.h. */
#include "node/object/find_versions.h"

#include "hsm/named_return.h"
#include "node/request/node.h"
#include "node/view/view_named.h"
#include "wire/key_reach.h"

static bool is_same(struct bytes one, struct bytes other)
{
    return bytes_compare(one, other) == 0;
}

/* A version has had NAME:vN while it was pending or older, and the label of its name while it was
 * the newest. No record tells the labels that a name had before, but the first is mostly the name.
 */
static bool has_had(const struct find_versions *versions, const struct object *head,
                    const struct object *key)
{
    const struct object_context *context = versions->context;
    const enum key_name_part part = named_part(key);
    const struct view_object *newest =
        view_named_part(context->request->node->view, context->partition->id,
                        (struct named_place){head, named_version(head), part});
    struct bytes stated = named_return_label(head);

    if (named_is_retired_label(key, versions->label)) {
        return true;
    }
    if (part == KEY_NAME_HMAC || !named_is_retired(key) || object_flag(key, CKA_QUADHSM_PENDING)) {
        return false;
    }
    if (part == KEY_NAME_PUBLIC) {
        stated = named_return_public_label(head, stated);
    }
    return is_same(versions->label, stated) || is_same(versions->label, named_name(head)) ||
           (newest != NULL && is_same(versions->label, object_bytes(newest->object, CKA_LABEL)));
}

static bool admit(void *data, const struct object *object)
{
    const struct find_versions *versions = data;
    const struct object_context *context = versions->context;
    const struct view_object *head = NULL;

    if (named_part(object) != KEY_NAME_PARTS &&
        (versions->by_former_label || object_flag(object, CKA_QUADHSM_PENDING))) {
        head = view_named_head_of(context->request->node->view, context->partition, object);
    }
    if (versions->hides_pending && head != NULL && named_is_pending(head->object, object)) {
        return false;
    }
    if (versions->by_former_label && (head == NULL || !has_had(versions, head->object, object))) {
        return false;
    }
    return versions->admits == NULL || versions->admits(versions->data, object);
}

/* Replace @label in the template by the folder that it spells, or by nothing. */
static void take_label(struct find_versions *versions, struct attribute *label,
                       const struct attribute *room, struct attributes *template)
{
    const struct key_rights_target target = key_reach_split(label->value);

    if (versions->is_spelled) {
        versions->label = target.text;
        *label = (struct attribute){CKA_QUADHSM_FOLDER, target.folder};
        return;
    }
    versions->may_spell =
        target.folder.size > 0 && template_find(*template, CKA_QUADHSM_FOLDER) == NULL;
    versions->label = label->value;
    *label = room[--template->count];
}

void find_versions_read(struct find_versions *versions, struct attribute *room,
                        struct attributes *template)
{
    const struct attribute *id = template_find(*template, CKA_ID);
    const struct attribute *label = template_find(*template, CKA_LABEL);

    versions->has_id_and_label = id != NULL && id->value.size > 0 && label != NULL;
    versions->hides_pending = template_find(*template, CKA_QUADHSM_SERIES) != NULL &&
                              template_find(*template, CKA_QUADHSM_PENDING) == NULL;
    if (versions->by_former_label && label != NULL) {
        take_label(versions, &room[label - room], room, template);
    }
}

void find_versions_attach(struct find_versions *versions, const struct object_context *context,
                          struct view_query *query)
{
    if (versions->by_former_label || versions->hides_pending) {
        versions->context = context;
        versions->admits = query->admits;
        versions->data = query->data;
        query->admits = admit;
        query->data = versions;
    }
}

bool find_versions_try_former(struct find_versions *versions)
{
    if (!versions->has_id_and_label || (versions->by_former_label && !versions->may_spell)) {
        return false;
    }
    versions->is_spelled = versions->may_spell;
    versions->may_spell = false;
    versions->by_former_label = true;
    return true;
}
