/* Filters the results of a search. */
#include "node/object/find_filter.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/tags.h"
#include "base/text.h"
#include "hsm/named.h"
#include "node/object/object_context.h"
#include "node/request/node.h"
#include "wire/detail.h"
#include "wire/frame.h"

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

bool find_filter_shows_auditor(const struct object *object)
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

static bool asks_for_name(struct attributes template)
{
    return has(template, CKA_QUADHSM_NAME) || has_tag_name(template);
}

static bool asks_for_label_or_id(struct attributes template)
{
    return has(template, CKA_LABEL) || has(template, CKA_ID);
}

/* ---- rights ---- */

/* Without a login, the rights of @user decide what the request finds. The module logs in as cu only
 * if the client may not be co. */
static const struct key_rights *rights_of(const struct request *request, struct bytes user)
{
    const struct directory *directory = view_directory(request->node->view);
    const uint8_t *partition = request->message->partition.data;
    char name[USER_NAME_LENGTH_MAX + 1] = "";
    const struct directory_client *client;

    if (request->ticket.role != HSM_ROLE_NONE || user.size == 0 || user.size >= sizeof name) {
        return limited_rights(request);
    }
    memcpy(name, user.base, user.size);
    client = directory_client_of(directory, request->fingerprint);
    for (enum hsm_role role = HSM_ROLE_CO; client != NULL && role <= HSM_ROLE_CU; role++) {
        const struct directory_user *found =
            directory_user_by_name(directory, role, partition, name);

        if (found != NULL && (directory_client_roles(client, partition) & (1u << role)) != 0) {
            return found->rights;
        }
    }
    return NULL;
}

bool find_filter_is_foreign(const struct key_rights *rights, const struct object *object,
                            bool by_name)
{
    const struct bytes folder = object_bytes(object, CKA_QUADHSM_FOLDER);
    const struct key_rights_target outside = {.text = object_bytes(object, CKA_LABEL)};

    if (folder.size == 0 || text_equals(folder, rights->folder)) {
        return false;
    }
    return rights->folder[0] != '\0' || (!by_name && key_rights_allow(rights, outside) != 0);
}

static bool is_meant(const struct find_filter *filter, const struct object *object)
{
    struct attributes template = filter->template;
    bool by_name = asks_for_name(template);

    return has(template, CKA_UNIQUE_ID) ||
           ((by_name || asks_for_label_or_id(template)) &&
            (has(template, CKA_QUADHSM_FOLDER) ||
             !find_filter_is_foreign(filter->rights, object, by_name)));
}

static bool admit_by_rights(struct find_filter *filter, const struct object *object)
{
    const char *why = NULL;

    if (limited_sees(filter->rights, object)) {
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

static bool may_see(struct find_filter *filter, const struct object *object)
{
    if (filter->own_folder && !text_equals(object_bytes(object, CKA_QUADHSM_FOLDER),
                                           filter->rights != NULL ? filter->rights->folder : "")) {
        return false;
    }
    if (filter->request->ticket.role == HSM_ROLE_AUDITOR) {
        return find_filter_shows_auditor(object);
    }
    return filter->rights == NULL || admit_by_rights(filter, object);
}

static bool admit(void *data, const struct object *object)
{
    struct find_filter *filter = data;
    bool admits = may_see(filter, object);

    filter->has_shown = filter->has_shown || (admits && limited_guards(object));
    return admits;
}

/* ---- folders ---- */

/* Only an object in a folder, or one that needs no right, makes the kind of right matter. */
static struct key_reach_object reach_of(const struct find_filter *filter,
                                        const struct object *object)
{
    const struct key_rights_target target = limited_target(object);

    return (struct key_reach_object){.folder = target.folder,
                                     .right = target.folder.size > 0 || !limited_guards(object)
                                                  ? key_reach_right_of(filter->rights, target)
                                                  : KEY_REACH_EXACT,
                                     .is_key = object_has_secret(object) ||
                                               object->object_class == CKO_PUBLIC_KEY ||
                                               named_is_head(object)};
}

static bool admit_nearest(void *data, const struct object *object)
{
    const struct find_filter *filter = data;

    return key_reach_takes(&filter->reach, reach_of(filter, object)) && admit(data, object);
}

/* A match ends the survey, so there is one only when the result is known. */
static bool offer(void *data, const struct object *object)
{
    struct find_filter *filter = data;

    if (!key_reach_is_settled(&filter->reach) && may_see(filter, object)) {
        const struct key_reach_object reach = reach_of(filter, object);

        filter->has_shared =
            filter->has_shared || (reach.right == KEY_REACH_SHARED && !reach.is_key);
        key_reach_offer(&filter->reach, reach);
    }
    return key_reach_is_settled(&filter->reach);
}

static bool see(void *data, const struct object *object)
{
    return may_see(data, object);
}

/* A key that is met on the way must leave no refusal. */
static bool offer_key(void *data, const struct object *object)
{
    struct find_filter *filter = data;

    if (limited_sees(filter->rights, object) && reach_of(filter, object).is_key) {
        key_reach_offer(&filter->reach, reach_of(filter, object));
    }
    return key_reach_is_settled(&filter->reach);
}

/* Show the matches of @query to @visit, until it takes some. *ret_found says whether it has. */
static QH_RESULT survey(struct find_filter *filter, struct view_query query,
                        bool (*visit)(void *data, const struct object *object), bool *ret_found)
{
    struct view_page page = {.list = NULL};
    enum qh_err err;

    query.admits = visit;
    query.after = NULL;
    query.after_created = 0;
    query.limit = 1;
    query.steps = query.patient ? UINT_MAX : query.steps;
    filter->template = query.template;
    err = view_find(filter->request->node->view, &query, &page);
    free(page.list);
    filter->is_surveyed = page.count > 0 || !page.unfinished;
    *ret_found = page.count > 0;
    return err;
}

/* Write @template to @room with its label FOLDER/LABEL split, or return false if it has none. */
static bool spell(struct attributes *template, struct attribute room[ATTRIBUTES_MAX])
{
    const struct attribute *label = template_find(*template, CKA_LABEL);
    const struct key_rights_target target =
        key_reach_split(label != NULL ? label->value : (struct bytes){NULL, 0});

    if (target.folder.size == 0 || template->count == ATTRIBUTES_MAX) {
        return false;
    }
    memmove(room, template->list, template->count * sizeof room[0]);
    room[label - template->list].value = target.text;
    room[template->count] = (struct attribute){CKA_QUADHSM_FOLDER, target.folder};
    *template = (struct attributes){room, template->count + 1};
    return true;
}

/* A label with a '/' in another folder must not take the place of the key that it spells. */
static QH_RESULT choose_folder(struct find_filter *filter, struct view_query query)
{
    struct attribute room[ATTRIBUTES_MAX];
    bool is_settled;
    enum qh_err err = survey(filter, query, offer, &is_settled);

    /* A certificate outside the folders needs no right, and would yield to one in a folder. It must
     * stay if its key does, which a search for certificates has not met. */
    if (err == QH_OK && filter->is_surveyed && filter->has_shared &&
        filter->reach.of_all == KEY_REACH_OTHER && filter->reach.own_folder.size == 0) {
        struct view_query keys = query;

        keys.template = (struct attributes){
            template_find(query.template, has(query.template, CKA_LABEL) ? CKA_LABEL : CKA_ID), 1};
        err = survey(filter, keys, offer_key, &is_settled);
    }
    if (err == QH_OK && filter->is_surveyed && filter->reach.of_all < KEY_REACH_OUTSIDE &&
        spell(&query.template, room)) {
        err = survey(filter, query, see, &filter->is_spelled);
    }
    return err;
}

/* ---- the query ---- */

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

QH_RESULT find_filter_attach(struct find_filter *filter, const struct request *request,
                             struct attribute room[ATTRIBUTES_MAX], struct view_query *query)
{
    const bool is_auditor = request->ticket.role == HSM_ROLE_AUDITOR;
    const bool by_id = has(query->template, CKA_UNIQUE_ID);
    enum qh_err err = QH_OK;

    filter->request = request;
    filter->rights = by_id ? limited_rights(request)
                           : rights_of(request, wire_span(request->message->find->user));
    filter->reach.own_folder = text_bytes(filter->rights != NULL ? filter->rights->folder : "");
    filter->own_folder = take_empty_folder(room, &query->template);
    query->data = filter;
    query->admits = is_auditor || filter->rights != NULL || filter->own_folder ? admit : NULL;
    query->with_private =
        is_auditor ? !guesses_value(query->template) : object_context_sees_private(request);
    if (by_id || filter->own_folder || has(query->template, CKA_QUADHSM_FOLDER) ||
        !asks_for_label_or_id(query->template) || asks_for_name(query->template)) {
        filter->is_surveyed = true;
    } else {
        err = filter->is_surveyed ? QH_OK : choose_folder(filter, *query);
        query->admits = filter->is_spelled && spell(&query->template, room) ? admit : admit_nearest;
    }
    filter->template = query->template;
    return err;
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
