/* Finds, makes, changes and destroys objects. */
#include "client/api/object.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/cryptoki.h"
#include "base/text.h"
#include "client/api/functions.h"
#include "client/api/token.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"

#define FIND_PAGE 1000u /* objects in one response */

/* Convert the first @count objects of the response. If @exact, there must be no others. */
static QH_RESULT take_objects(Quadhsm__Response *response, size_t count, bool exact,
                              struct quadhsm_object *ret_objects[])
{
    const Quadhsm__ObjectList *list = response->objects;
    enum qh_err err = QH_OK;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_OBJECTS || list->n_objects < count ||
        (exact && list->n_objects > count)) {
        return QH_EMALFORMED;
    }
    for (size_t i = 0; i < count; i++) {
        err = message_to_object(list->objects[i], &ret_objects[i]);
        if (err != QH_OK) {
            while (i-- > 0) {
                quadhsm_object_free(ret_objects[i]);
            }
            return err;
        }
        /* An older node leaves out the revision of an object that the change has written. */
        if (ret_objects[i]->session_size == 0 && ret_objects[i]->revision == 0) {
            ret_objects[i]->revision = response->revision;
        }
    }
    return QH_OK;
}

static int call(struct quadhsm_token *token, Quadhsm__Request *request, size_t count, bool exact,
                struct quadhsm_object *ret_objects[])
{
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err = token_call(token, request, &response);

    if (err == QH_OK) {
        err = take_objects(response, count, exact, ret_objects);
        if (err == QH_ENOMEM && response->objects->objects[0]->ref->session.len == 0) {
            error_set_detail("the change was made, but there is no memory for its answer");
            err = QH_EUNKNOWN;
        }
    }
    if (err == QH_OK) {
        handle_changed_object(token_handle(token), ret_objects[count - 1]->revision);
    }
    return error_public(err);
}

int object_call(struct quadhsm_token *token, Quadhsm__Request *request, size_t count,
                struct quadhsm_object *ret_objects[])
{
    return call(token, request, count, true, ret_objects);
}

int object_call_first(struct quadhsm_token *token, Quadhsm__Request *request,
                      struct quadhsm_object **ret_object)
{
    return call(token, request, 1, false, ret_object);
}

int object_call_with(struct quadhsm_token *token, Quadhsm__Request *request,
                     struct object_fields fields, const struct quadhsm_attribute *attributes,
                     size_t count, struct quadhsm_object **ret_object)
{
    struct message_template template;
    struct client_ticket context;
    enum qh_err err;
    int error;

    error_clear();
    err = message_template(attributes, count, &template);
    if (err != QH_OK) {
        return error_public(err);
    }
    *fields.list = template.list;
    *fields.count = template.count;
    if (fields.context_ticket != NULL) {
        token_take_context(token, &context);
        *fields.context_ticket = message_bytes(context.ticket, context.ticket_size);
    }
    error = object_call(token, request, 1, ret_object);
    *fields.list = NULL;
    sodium_memzero(&context, sizeof context);
    return error;
}

/* ---- finding ---- */

struct found {
    struct quadhsm_object **list;
    size_t count;
    Quadhsm__Confirm confirm;
};

QH_RESULT object_append_all(const Quadhsm__ObjectList *objects, struct quadhsm_object ***list,
                            size_t *count)
{
    enum qh_err err = QH_OK;

    for (size_t i = 0; i < objects->n_objects && err == QH_OK; i++) {
        if (!ARRAY_GROW(*list, *count)) {
            return QH_ENOMEM;
        }
        err = message_to_object(objects->objects[i], &(*list)[*count]);
        *count += err == QH_OK;
    }
    return err;
}

/* Fetch the page after @after, or the first page if @after is NULL. *ret_more says whether more
 * follow. */
static QH_RESULT find_page(struct quadhsm_token *token, struct message_template *template,
                           const struct quadhsm_place *after, size_t limit, struct found *found,
                           bool *ret_more)
{
    Quadhsm__Find find = QUADHSM__FIND__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(FIND, find, &find);
    const char *user = token_configured_user(token);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err;

    if (user != NULL) {
        find.user = message_bytes(user, strlen(user));
    }
    request.confirm = found->confirm;
    find.template_ = template->list;
    find.n_template_ = template->count;
    find.limit = (uint32_t)(limit > 0 && limit < FIND_PAGE ? limit : FIND_PAGE);
    if (after != NULL) {
        find.after = message_bytes(after->id, OBJECT_ID_SIZE);
        find.after_created = after->created;
    }
    err = token_call(token, &request, &response);
    if (err != QH_OK) {
        return err;
    }
    err = QH_EMALFORMED;
    if (response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS) {
        err = object_append_all(response->objects, &found->list, &found->count);
        *ret_more = response->objects->more && response->objects->n_objects > 0;
    }
    return err;
}

static QH_RESULT find_all(struct quadhsm_token *token, struct message_template *template,
                          size_t limit, struct found *found)
{
    const size_t first = found->count;
    struct quadhsm_place after;
    bool more = true;
    enum qh_err err = QH_OK;

    while (err == QH_OK && more && (limit == 0 || found->count - first < limit)) {
        err = find_page(token, template, found->count > first ? &after : NULL,
                        limit == 0 ? 0 : limit - (found->count - first), found, &more);
        if (found->count > first) {
            after.created = found->list[found->count - 1]->created;
            memcpy(after.id, found->list[found->count - 1]->id, sizeof after.id);
        }
    }
    return err;
}

QH_RESULT object_find_more(struct quadhsm_token *token, const struct quadhsm_attribute *attributes,
                           size_t attribute_count, size_t limit, Quadhsm__Confirm confirm,
                           struct quadhsm_object ***list, size_t *count)
{
    struct found found = {*list, *count, confirm};
    struct message_template template;
    enum qh_err err;

    error_clear();
    err = message_template(attributes, attribute_count, &template);
    if (err == QH_OK) {
        err = find_all(token, &template, limit, &found);
    }
    *list = found.list;
    *count = found.count;
    return err;
}

/* Hand the results to the caller, or free them after an error. */
static int end_find(enum qh_err err, struct found *found, struct quadhsm_object ***ret_list,
                    size_t *ret_count)
{
    if (err == QH_OK && found->list == NULL) {
        found->list = calloc(1, sizeof *found->list);
        err = found->list != NULL ? QH_OK : QH_ENOMEM;
    }
    if (err != QH_OK) {
        quadhsm_objects_free(found->list, found->count);
        return error_public(err);
    }
    *ret_list = found->list;
    *ret_count = found->count;
    return QUADHSM_OK;
}

int impl_quadhsm_find(struct quadhsm_token *token, const struct quadhsm_attribute *attributes,
                      size_t count, size_t limit, struct quadhsm_object ***ret_list,
                      size_t *ret_count)
{
    struct found found = {0};
    enum qh_err err = object_find_more(token, attributes, count, limit,
                                       QUADHSM__CONFIRM__CONFIRM_USUAL, &found.list, &found.count);

    return end_find(err, &found, ret_list, ret_count);
}

int impl_quadhsm_find_page(struct quadhsm_token *token, const struct quadhsm_attribute *attributes,
                           size_t count, const struct quadhsm_place *after, size_t limit,
                           struct quadhsm_object ***ret_list, size_t *ret_count, bool *ret_more)
{
    struct message_template template;
    struct found found = {0};
    bool more = false;
    enum qh_err err;
    int error;

    error_clear();
    err = message_template(attributes, count, &template);
    if (err == QH_OK) {
        err = find_page(token, &template, after, limit, &found, &more);
    }
    error = end_find(err, &found, ret_list, ret_count);
    if (error == QUADHSM_OK) {
        *ret_more = more;
    }
    return error;
}

int impl_quadhsm_read(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE],
                      struct quadhsm_object **ret_object)
{
    /* CKA_UNIQUE_ID is the id in hexadecimal digits. */
    char text[2 * QUADHSM_OBJECT_ID_SIZE + 1];
    struct quadhsm_attribute unique =
        quadhsm_text(0x4, sodium_bin2hex(text, sizeof text, id, QUADHSM_OBJECT_ID_SIZE));
    MEMORY_SCOPED struct quadhsm_object **list = NULL;
    size_t count;
    int error = quadhsm_find(token, &unique, 1, 1, &list, &count);

    if (error != QUADHSM_OK) {
        return error;
    }
    if (count == 0 && handle_went_back(token_handle(token))) {
        /* The module would otherwise drop its handle of a key that exists. */
        error_set_detail("the nodes that answer lack changes that this process has seen, so they "
                         "cannot tell whether the object exists: try again later");
        error = QUADHSM_ESTALE;
    } else if (count == 0) {
        error = QUADHSM_ENOTFOUND;
    } else {
        *ret_object = list[0];
    }
    return error;
}

/* ---- changes ---- */

int impl_quadhsm_create(struct quadhsm_token *token, const struct quadhsm_attribute *attributes,
                        size_t count, struct quadhsm_object **ret_object)
{
    Quadhsm__CreateObject message = QUADHSM__CREATE_OBJECT__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(CREATE, create, &message);

    return object_call_with(token, &request, OBJECT_FIELDS(message, NULL), attributes, count,
                            ret_object);
}

/* Generate @count objects. A single key has no private template. */
static int generate(struct quadhsm_token *token, const struct quadhsm_mechanism *mechanism,
                    const struct quadhsm_attribute *attributes, size_t attribute_count,
                    const struct quadhsm_attribute *private_attributes, size_t private_count,
                    size_t count, struct quadhsm_object *ret_objects[])
{
    Quadhsm__Generate message = QUADHSM__GENERATE__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(GENERATE, generate, &message);
    Quadhsm__Mechanism how = message_mechanism(mechanism);
    struct message_template template, private_template;
    enum qh_err err;

    error_clear();
    err = message_template(attributes, attribute_count, &template);
    if (err == QH_OK) {
        err = message_template(private_attributes, private_count, &private_template);
    }
    if (err != QH_OK) {
        return error_public(err);
    }
    message.mechanism = &how;
    message.template_ = template.list;
    message.n_template_ = template.count;
    message.private_template = private_template.list;
    message.n_private_template = private_template.count;
    return object_call(token, &request, count, ret_objects);
}

int impl_quadhsm_generate(struct quadhsm_token *token, const struct quadhsm_mechanism *mechanism,
                          const struct quadhsm_attribute *attributes, size_t count,
                          struct quadhsm_object **ret_object)
{
    return generate(token, mechanism, attributes, count, NULL, 0, 1, ret_object);
}

int impl_quadhsm_generate_pair(struct quadhsm_token *token,
                               const struct quadhsm_mechanism *mechanism,
                               const struct quadhsm_attribute *public_attributes,
                               size_t public_count,
                               const struct quadhsm_attribute *private_attributes,
                               size_t private_count, struct quadhsm_object **ret_public,
                               struct quadhsm_object **ret_private)
{
    struct quadhsm_object *pair[2];
    int error = generate(token, mechanism, public_attributes, public_count, private_attributes,
                         private_count, 2, pair);

    if (error == QUADHSM_OK) {
        *ret_public = pair[0];
        *ret_private = pair[1];
    }
    return error;
}

int impl_quadhsm_set_attributes(struct quadhsm_token *token, const struct quadhsm_object *object,
                                const struct quadhsm_attribute *attributes, size_t count,
                                struct quadhsm_object **ret_object)
{
    Quadhsm__SetAttributes message = QUADHSM__SET_ATTRIBUTES__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(SET_ATTRIBUTES, set_attributes, &message);
    Quadhsm__ObjectRef ref = message_object_ref(object);

    message.ref = &ref;
    return object_call_with(token, &request, OBJECT_FIELDS(message, NULL), attributes, count,
                            ret_object);
}

int impl_quadhsm_copy(struct quadhsm_token *token, const struct quadhsm_object *object,
                      const struct quadhsm_attribute *attributes, size_t count,
                      struct quadhsm_object **ret_object)
{
    Quadhsm__CopyObject message = QUADHSM__COPY_OBJECT__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(COPY, copy, &message);
    Quadhsm__ObjectRef ref = message_object_ref(object);

    message.ref = &ref;
    return object_call_with(token, &request, OBJECT_FIELDS(message, NULL), attributes, count,
                            ret_object);
}

int impl_quadhsm_destroy(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE])
{
    Quadhsm__Destroy destroy = QUADHSM__DESTROY__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(DESTROY, destroy, &destroy);

    destroy.id = message_bytes(id, OBJECT_ID_SIZE);
    return error_public(token_call(token, &request, NULL));
}
