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
           versions_is_scheduled(request);
}

static bool generates(const struct request *request)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_GENERATE ||
           request->message->op_case == QUADHSM__REQUEST__OP_REPLACE || is_rotation(request);
}

/* The key whose work @key takes over, or NULL. */
static const struct object *predecessor_of(const struct object_context *context,
                                           const struct object *key)
{
    const struct request *request = context->request;
    const struct view *view = request->node->view;
    struct bytes name =
        is_rotation(request) ? text_bytes(versions_rotation(request)->name) : named_name(key);
    const struct view_object *found = NULL;

    if (request->message->op_case == QUADHSM__REQUEST__OP_REPLACE) {
        found = view_object(view, context->partition->id, request->message->replace->id.data);
    } else if (is_rotation(request) || named_version(key) > 0) {
        found = view_named_head(view, context->partition, name);
        found = found != NULL ? view_named_last(view, context->partition, found->object) : NULL;
    }
    return found != NULL ? found->object : NULL;
}

static QH_RESULT choose_purpose(const struct object_context *context, const struct object *key,
                                const struct object *predecessor, struct imposed *due,
                                const char **ret_detail)
{
    enum purpose before = predecessor != NULL ? object_purpose(predecessor) : PURPOSE_NONE;
    bool is_limited = limited_rights(context->request) != NULL;

    if (!object_has_secret(key)) {
        return QH_OK;
    }
    due->purpose = due->asked != PURPOSE_NONE ? due->asked : before;
    /* In a change that is built again, @key already has the purpose that was due before. */
    if (due->purpose == PURPOSE_NONE && (context->partition->rules.fixed_keys || is_limited) &&
        fixed_purpose(key, true) != PURPOSE_NONE) {
        due->purpose = PURPOSE_GENERAL;
    }
    if ((purpose_groups(due->purpose) & ~purpose_groups(before)) != 0) {
        *ret_detail = explain_text("the key has the purpose %s, and so does its successor: leave "
                                   "the purpose out, or make a key with another name",
                                   purpose_name(before));
        return QH_ETEMPLATE;
    }
    if (is_limited && predecessor != NULL &&
        purpose_groups(due->purpose) != purpose_groups(before)) {
        return limited_refuse("narrow the purpose of a key that others may use", ret_detail);
    }
    return QH_OK;
}

static void choose_folder(const struct request *request, const struct object *predecessor,
                          struct imposed *due)
{
    const struct key_rights *rights = limited_rights(request);
    struct bytes folder = predecessor != NULL ? object_bytes(predecessor, CKA_QUADHSM_FOLDER)
                                              : text_bytes(rights != NULL ? rights->folder : "");

    due->has_folder = predecessor != NULL || folder.size > 0;
    if (folder.size > 0) {
        (void)text_append(due->folder, sizeof due->folder, "%.*s", (int)folder.size,
                          (const char *)folder.base);
    }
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
    struct object *amended = NULL;
    enum qh_err err =
        due->purpose != PURPOSE_NONE ? fix(request, due->purpose, &amendment, ret_detail) : QH_OK;

    if (due->has_folder && (*object)->token) {
        amendment_put_folder(&amendment, text_bytes(due->folder));
    }
    if (err == QH_OK && amendment.count > 0) {
        err = amendment_apply(&amendment, *object, &amended);
    }
    if (amended != NULL) {
        object_free(*object);
        *object = amended;
    }
    return err;
}

static enum purpose asked_for(const struct request *request, const struct object *key)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_KEY_ROTATE
               ? (enum purpose)request->message->key_rotate->purpose
               : object_purpose(key);
}

QH_RESULT imposed_apply(struct imposed *imposed, const struct object_context *context,
                        struct object **objects, unsigned count, const char **ret_detail)
{
    const struct object *key = object_has_secret(objects[0]) ? objects[0] : objects[count - 1];
    const struct object *predecessor = predecessor_of(context, key);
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
    for (unsigned i = 0; err == QH_OK && i < count; i++) {
        err = amend(context->request, &due, &objects[i], ret_detail);
    }
    return err;
}
