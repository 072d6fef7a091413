/* Filters the results of a search. */
#include "node/object/find_filter.h"

#include "base/tags.h"
#include "base/text.h"
#include "hsm/named.h"
#include "node/object/object_context.h"
#include "wire/detail.h"

static bool has(struct attributes template, CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *found = template_find(template, type);

    return found != NULL && found->value.size > 0;
}

/* A caller who may not read a value must not learn whether a guess of it matches. */
static bool guesses_value(struct attributes template)
{
    return template_find(template, CKA_VALUE) != NULL ||
           template_find(template, CKA_CHECK_VALUE) != NULL;
}

/* An auditor lists private keys and their names, but no other private data object. */
static bool admit_for_auditor(const struct object *object)
{
    return !object->is_private || object->object_class != CKO_DATA || named_is_head(object);
}

static bool has_tag_name(struct attributes template)
{
    const struct attribute *tags = template_find(template, CKA_QUADHSM_TAGS);
    struct bytes_reader reader;
    struct bytes name;

    if (tags == NULL) {
        return false;
    }
    bytes_reader_init(&reader, tags->value.base, tags->value.size);
    return tags_read_name(&reader, &name);
}

/* Names are unique in the partition. A label or a CKA_ID is not, so two programs may each have it
 * in their own folder. */
static bool is_meant(const struct find_filter *filter, const struct object *object)
{
    struct attributes template = filter->template;
    struct bytes folder = object_bytes(object, CKA_QUADHSM_FOLDER);
    bool is_foreign = folder.size > 0 && filter->rights->folder[0] != '\0' &&
                      !text_equals(folder, filter->rights->folder) &&
                      named_name(object).size == 0 && !has(template, CKA_QUADHSM_FOLDER);

    return has(template, CKA_UNIQUE_ID) || has(template, CKA_QUADHSM_NAME) ||
           has_tag_name(template) ||
           (!is_foreign && (has(template, CKA_LABEL) || has(template, CKA_ID)));
}

static bool admit_by_rights(struct find_filter *filter, const struct object *object)
{
    const char *why = NULL;

    if (limited_sees(filter->rights, object)) {
        filter->has_shown = filter->has_shown || limited_guards(object);
        return true;
    }
    if (!limited_guards(object)) {
        return has(filter->template, CKA_UNIQUE_ID);
    }
    if (filter->refusal[0] == '\0' && is_meant(filter, object) &&
        !guesses_value(filter->template) &&
        limited_require(filter->request, object, LIMITED_ANY_USE, &why) != QH_OK) {
        (void)text_append(filter->refusal, sizeof filter->refusal, "%s", why);
    }
    return false;
}

static bool admit(void *data, const struct object *object)
{
    struct find_filter *filter = data;

    if (filter->own_folder && !text_equals(object_bytes(object, CKA_QUADHSM_FOLDER),
                                           filter->rights != NULL ? filter->rights->folder : "")) {
        return false;
    }
    if (filter->request->ticket.role == HSM_ROLE_AUDITOR) {
        return admit_for_auditor(object);
    }
    return filter->rights == NULL || admit_by_rights(filter, object);
}

/* Returns true if the template had an empty folder. No object has one. */
static bool take_empty_folder(struct attribute *room, struct attributes *template)
{
    const unsigned count = template->count;

    template->count = 0;
    for (unsigned i = 0; i < count; i++) {
        if (room[i].type != CKA_QUADHSM_FOLDER || room[i].value.size > 0) {
            room[template->count++] = room[i];
        }
    }
    return template->count < count;
}

void find_filter_attach(struct find_filter *filter, const struct request *request,
                        struct attribute *room, struct view_query *query)
{
    const bool is_auditor = request->ticket.role == HSM_ROLE_AUDITOR;

    filter->request = request;
    filter->rights = limited_rights(request);
    filter->own_folder = take_empty_folder(room, &query->template);
    filter->template = query->template;
    query->data = filter;
    query->admits = is_auditor || filter->rights != NULL || filter->own_folder ? admit : NULL;
    query->with_private =
        is_auditor ? !guesses_value(query->template) : object_context_sees_private(request);
}

QH_RESULT find_filter_check(const struct find_filter *filter, const char **ret_detail)
{
    if (filter->has_shown || filter->refusal[0] == '\0') {
        return QH_OK;
    }
    /* The request may drop the filter before it copies the detail. */
    *ret_detail = detail_mark(DETAIL_REASON_RIGHT_MISSING, explain_text("%s", filter->refusal));
    return QH_EPOLICY;
}
