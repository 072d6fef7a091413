/* Finds what a text means in the view. See resolve.h. */
#include "node/object/resolve.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "hsm/lifecycle.h"
#include "node/object/find_filter.h"
#include "node/request/node.h"
#include "node/view/view_named.h"

struct keyref_object resolve_describe(const uint8_t id[OBJECT_ID_SIZE], const struct object *object)
{
    const struct bytes series = object_bytes(object, CKA_QUADHSM_SERIES);
    struct keyref_object described = {.object_class = object->object_class,
                                      .label = object_bytes(object, CKA_LABEL),
                                      .key_id = object_bytes(object, CKA_ID),
                                      .folder = object_bytes(object, CKA_QUADHSM_FOLDER),
                                      .tags = lifecycle_tags(object)};

    memcpy(described.id, id, sizeof described.id);
    if (series.size > KEY_NAME_SERIES_SIZE) {
        memcpy(described.series, series.base, sizeof described.series);
        described.name = named_name(object);
        described.version = (uint32_t)named_version(object);
        described.created_unix_s = object_ulong(object, CKA_QUADHSM_CREATED_AT, 0);
    }
    if (named_part(object) != KEY_NAME_PARTS) {
        described.part = named_part(object);
    }
    return described;
}

/* ---- one search ---- */

struct search {
    struct resolve *resolve;
    const Quadhsm__Resolve *ask;
    const struct keyref_query *query;
    unsigned counts[KEY_REACH_OWN + 1]; /* Many objects at one step must not crowd out another. */
};

static enum key_reach_right right_on(const struct resolve *resolve, const struct object *object)
{
    enum key_reach_right right = key_reach_right_of(resolve->rights, limited_target(object));

    return right == KEY_REACH_SHARED && resolve->with_forbidden ? KEY_REACH_WILDCARD : right;
}

static enum key_reach_step step_of(const struct search *search, const struct object *object)
{
    const struct key_reach_object reached = {
        .folder = object_bytes(object, CKA_QUADHSM_FOLDER),
        .right = right_on(search->resolve, object),
        .by_name = (search->query->way & (KEYREF_BY_NAME | KEYREF_BY_TAG)) != 0};

    return key_reach_step_of(search->resolve->own_folder, reached);
}

/* A program makes its own key if it finds none, so it is refused only where a search would be. A
 * person is told of each forbidden key that a right would have put within reach. */
static bool is_meant(const struct search *search, const struct object *object)
{
    const unsigned way = search->query->way;

    if (way == KEYREF_BY_SERIES) {
        return false;
    }
    if (way == KEYREF_BY_OBJECT || search->query->has_folder) {
        return true;
    }
    if (search->ask->as != QUADHSM__RESOLVE_AS__RESOLVE_AS_ARGUMENT) {
        return !find_filter_is_foreign(search->resolve->rights, object, way == KEYREF_BY_TAG);
    }
    return step_of(search, object) >= (search->ask->strict ? KEY_REACH_OUTSIDE : KEY_REACH_OTHER);
}

static bool is_outside(const struct object *object)
{
    return object_bytes(object, CKA_QUADHSM_FOLDER).size == 0;
}

static bool may_see(struct search *search, const struct object *object)
{
    struct resolve *resolve = search->resolve;

    if (resolve->is_auditor && !find_filter_shows_auditor(object)) {
        return false;
    }
    if (resolve->rights == NULL || resolve->with_forbidden ||
        limited_sees(resolve->rights, object)) {
        return true;
    }
    if (!limited_guards(object)) {
        return search->query->way == KEYREF_BY_OBJECT;
    }
    if ((resolve->forbidden == NULL || (is_outside(object) && !is_outside(resolve->forbidden))) &&
        is_meant(search, object)) {
        resolve->forbidden = object;
    }
    return false;
}

static bool admit(void *data, const struct object *object)
{
    struct search *search = data;

    return may_see(search, object) &&
           (search->resolve->with_all || search->query->way == KEYREF_BY_SERIES ||
            search->counts[step_of(search, object)]++ <= KEYREF_KEYS_MAX);
}

static enum qh_err search_view(void *data, const struct keyref_query *query, struct keyref_set *set)
{
    const struct search *given = data;
    struct resolve *resolve = given->resolve;
    struct search search = {.resolve = resolve, .ask = given->ask, .query = query};
    struct attribute terms[KEYREF_TERMS_MAX];
    const struct view_query wanted = {.partition = resolve->partition,
                                      .template = {terms, query->count},
                                      .with_private = resolve->with_private,
                                      .admits = admit,
                                      .data = &search,
                                      .limit = UINT_MAX,
                                      .steps = resolve->steps};
    struct view_page page = {.list = NULL};
    enum qh_err err;

    for (unsigned i = 0; i < query->count; i++) {
        terms[i] = (struct attribute){query->terms[i].type, query->terms[i].value};
    }
    err = view_find(resolve->view, &wanted, &page);
    resolve->unfinished = resolve->unfinished || page.unfinished;
    for (unsigned i = 0; err == QH_OK && i < page.count; i++) {
        struct keyref_object object = resolve_describe(page.list[i]->id, page.list[i]->object);

        object.right = right_on(resolve, page.list[i]->object);
        object.stored = page.list[i];
        err = keyref_add(set, &object);
    }
    free(page.list);
    return err;
}

/* ---- a text ---- */

/* A public key outside all folders needs no right, but does not stand for its private key. */
static bool is_refused(const struct resolve *resolve)
{
    for (size_t i = 0; i < resolve->set.count; i++) {
        const struct keyref_object *object = &resolve->set.list[i];

        if (object->hits != 0 &&
            (object->right != KEY_REACH_SHARED || !is_outside(resolve->forbidden))) {
            return false;
        }
    }
    return true;
}

QH_RESULT resolve_run(struct resolve *resolve, const Quadhsm__Resolve *ask)
{
    struct search search = {.resolve = resolve, .ask = ask};
    enum qh_err err;

    resolve->set.own_folder = resolve->own_folder;
    resolve->set.scope = ask->strict ? KEYREF_STRICT : KEYREF_NEAREST;
    err = keyref_gather(ask, search_view, &search, &resolve->set);
    if (resolve->forbidden != NULL && !is_refused(resolve)) {
        resolve->forbidden = NULL;
    }
    return err;
}

void resolve_close(struct resolve *resolve)
{
    keyref_close(&resolve->set);
    resolve->forbidden = NULL;
}

/* ---- a name ---- */

static bool is_visible_key(void *data, const struct object *object)
{
    const struct key_rights *const *rights = data;

    return (object_has_secret(object) || object->object_class == CKO_PUBLIC_KEY) &&
           limited_sees(*rights, object);
}

/* Commands and searches take the key in the user's folder, so a use must not take another one. A
 * user without a right on the name is refused for that reason. */
static QH_RESULT refuse_hidden(const struct request *request, const uint8_t *partition,
                               const struct key_rights *rights, const struct object *head,
                               const char **ret_detail)
{
    const struct key_rights_target target = limited_target(head);
    const struct attribute wanted[] = {{CKA_LABEL, target.text},
                                       {CKA_QUADHSM_FOLDER, text_bytes(rights->folder)}};
    const struct view_query query = {.partition = partition,
                                     .template = {wanted, 2},
                                     .with_private = true,
                                     .admits = is_visible_key,
                                     .data = &rights,
                                     .limit = 1,
                                     .steps = UINT_MAX};
    struct view_page page = {.list = NULL};
    char name[NAMED_FULL_NAME_ROOM];
    enum qh_err err;

    if (!limited_sees(rights, head)) {
        return QH_OK;
    }
    err = view_find(request->node->view, &query, &page);
    free(page.list);
    if (page.count == 0) {
        return err;
    }
    *ret_detail =
        explain_text("a label in the folder %s hides the name '%s': write the name with its "
                     "folder, or use the own key by a name from quadhsm key name",
                     rights->folder, named_full_name(head, name));
    return QH_EPOLICY;
}

QH_RESULT resolve_name(const struct request *request, const struct directory_partition *partition,
                       struct bytes text, const struct view_object **ret_head,
                       const char **ret_detail)
{
    const struct key_rights_target target = key_reach_split(text);
    const struct view_object *head = view_named_head(request->node->view, partition, target.text);
    const struct key_rights *rights = limited_rights(request);
    const bool has_own = rights != NULL && rights->folder[0] != '\0';
    enum qh_err err = QH_OK;

    if (head != NULL && (target.folder.size > 0 || has_own)) {
        const struct bytes folder = object_bytes(head->object, CKA_QUADHSM_FOLDER);

        if (target.folder.size > 0) {
            head = bytes_compare(folder, target.folder) == 0 ? head : NULL;
        } else if (folder.size > 0 && !text_equals(folder, rights->folder)) {
            err = refuse_hidden(request, partition->id, rights, head->object, ret_detail);
        }
    }
    if (err == QH_OK) {
        *ret_head = head;
    }
    return err;
}
