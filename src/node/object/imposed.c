/* Chooses the purpose and the folder of new objects. */
#include "node/object/imposed.h"

#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "hsm/gate/fixed.h"
#include "node/object/versions.h"
#include "node/request/limited.h"
#include "node/request/node.h"
#include "node/view/view_named.h"

static bool is_rotation(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_KEY_ROTATE ||
           versions_is_scheduled(request) || versions_prepares(request);
}

static bool generates(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_GENERATE ||
           request->message->op_case == QUADHSM__REQUEST__OP_REPLACE || is_rotation(request);
}

/* What a new key takes over from. */
struct predecessor {
    const struct object *key;  /* the last version, or the replaced key; NULL: there is none */
    const struct object *head; /* the name object, which outlives its versions; otherwise @key */
};

static const struct object *object_in(const struct view_object *found)
{
    return found != NULL ? found->object : NULL;
}

static struct predecessor predecessor_of(const struct object_context *context,
                                         const struct object *key)
{
    const struct request *request = context->request;
    const struct view *view = request->node->view;
    struct bytes name =
        is_rotation(request) ? text_bytes(versions_rotation(request)->name) : named_name(key);
    struct predecessor found = {NULL, NULL};

    if (request->message->op_case == QUADHSM__REQUEST__OP_REPLACE) {
        found.key = object_in(
            view_object(view, context->partition->id, request->message->replace->id.data));
        found.head = found.key;
    } else if (is_rotation(request) || named_version(key) > 0) {
        found.head = object_in(view_named_head(view, context->partition, name));
        found.key = found.head != NULL
                        ? object_in(view_named_last(view, context->partition, found.head))
                        : NULL;
    }
    return found;
}

static enum purpose purpose_of(const struct object *object)
{
    return object != NULL ? object_purpose(object) : PURPOSE_NONE;
}

/* A destroyed version still passes its purpose on, unless the request names another one. So a
 * purpose is never lost by accident, and the owner can take back a rotation that was too narrow. */
static QH_RESULT choose_purpose(const struct object_context *context, const struct object *key,
                                struct predecessor predecessor, struct imposed *due,
                                const char **ret_detail)
{
    enum purpose last = purpose_of(predecessor.key), noted = purpose_of(predecessor.head);
    enum purpose inherited =
        noted != PURPOSE_NONE && purpose_groups(last) == PURPOSE_GROUPS_ALL ? noted : last;
    bool is_limited = limited_rights(context->request) != NULL;

    if (!object_has_secret(key)) {
        return QH_OK;
    }
    due->purpose = due->asked != PURPOSE_NONE ? due->asked : inherited;
    /* In a change that is built again, @key already has the purpose that was due before. */
    if (due->purpose == PURPOSE_NONE && (context->partition->rules.fixed_keys || is_limited) &&
        fixed_purpose(key, true) != PURPOSE_NONE) {
        due->purpose = PURPOSE_GENERAL;
    }
    if ((purpose_groups(due->purpose) & ~purpose_groups(last)) != 0) {
        *ret_detail = explain_text("the key has the purpose %s, and so does its successor: leave "
                                   "the purpose out, or make a key with another name",
                                   purpose_name(last));
        return QH_ETEMPLATE;
    }
    if (is_limited && predecessor.head != NULL &&
        purpose_groups(due->purpose) != purpose_groups(inherited)) {
        return limited_refuse("widen or narrow the purpose of a key that others may use",
                              ret_detail);
    }
    return QH_OK;
}

static void choose_folder(const struct request *request, struct predecessor predecessor,
                          struct imposed *due)
{
    const struct key_rights *rights = limited_rights(request);
    struct bytes folder = predecessor.head != NULL
                              ? object_bytes(predecessor.head, CKA_QUADHSM_FOLDER)
                              : text_bytes(rights != NULL ? rights->folder : "");

    due->has_folder = predecessor.head != NULL || folder.size > 0;
    if (folder.size > 0) {
        (void)text_append(due->folder, sizeof due->folder, "%.*s", (int)folder.size,
                          (const char *)folder.base);
    }
}

/* Only a copy has a folder that its caller has not asked for. */
static QH_RESULT check_folder(const struct request *request, const struct imposed *due,
                              const struct object *object, const char **ret_detail)
{
    struct bytes asked = object_bytes(object, CKA_QUADHSM_FOLDER);

    if (due->has_folder && asked.size > 0 && !text_equals(asked, due->folder) &&
        request->message->op_case != QUADHSM__REQUEST__OP_COPY) {
        *ret_detail = "the object gets the folder of its user or its name: leave the folder out";
        return QH_ETEMPLATE;
    }
    return QH_OK;
}

static QH_RESULT fix(const struct request *request, enum purpose purpose,
                     struct amendment *amendment, const char **ret_detail)
{
    const struct object *key = amendment->object;
    enum qh_err err = fixed_make(amendment, purpose, ret_detail);

    if (err != QH_OK || !object_has_secret(key)) {
        return err;
    }
    if (generates(request)) {
        amendment_put_flag(amendment, CKA_ALWAYS_SENSITIVE, true);
    }
    /* The caller's role was checked for the key that the template describes. */
    err = versions_is_scheduled(request) ? QH_OK
                                         : object_context_may_change(request, key->token, true);
    if (err != QH_OK) {
        *ret_detail = "a fixed key is always private: log in as co";
    }
    return err;
}

static QH_RESULT amend(const struct request *request, const struct imposed *due,
                       struct object **object, const char **ret_detail)
{
    struct amendment amendment = {.object = *object};
    enum qh_err err =
        due->purpose != PURPOSE_NONE ? fix(request, due->purpose, &amendment, ret_detail) : QH_OK;

    if (due->has_folder && (*object)->token) {
        amendment_put_folder(&amendment, text_bytes(due->folder));
    }
    return err == QH_OK ? amendment_replace(&amendment, object) : err;
}

static enum purpose asked_for(const struct request *request, const struct object *key)
{
    return is_rotation(request) && !versions_is_scheduled(request)
               ? (enum purpose)versions_rotation(request)->purpose
               : object_purpose(key);
}

QH_RESULT imposed_apply(struct imposed *imposed, const struct object_context *context,
                        struct object **objects, unsigned count, const char **ret_detail)
{
    const struct object *key = object_has_secret(objects[0]) ? objects[0] : objects[count - 1];
    const struct predecessor predecessor = predecessor_of(context, key);
    struct imposed due = {.is_applied = true,
                          .asked = imposed->is_applied ? imposed->asked
                                                       : asked_for(context->request, key)};
    enum qh_err err = choose_purpose(context, key, predecessor, &due, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    choose_folder(context->request, predecessor, &due);
    if (imposed->is_applied &&
        (due.purpose != imposed->purpose || strcmp(due.folder, imposed->folder) != 0)) {
        return QH_ECONFLICT;
    }
    *imposed = due;
    err = check_folder(context->request, &due, key, ret_detail);
    for (unsigned i = 0; err == QH_OK && i < count; i++) {
        err = amend(context->request, &due, &objects[i], ret_detail);
    }
    return err;
}
