/* Provides the steps that all operations on objects share. */
#include "node/object/object_context.h"

#include <string.h>

#include "base/explain.h"
#include "base/key_name.h"
#include "hsm/formats.h"
#include "hsm/record.h"
#include "node/approval/need.h"
#include "node/request/node.h"
#include "node/request/used_keys.h"
#include "node/view/view_origin.h"
#include "wire/detail.h"

const char object_context_changed[] =
    "the object has changed since it was read: read it again, and repeat the change";

const char *object_context_no_name(const char *name)
{
    return detail_mark(DETAIL_REASON_NAME_ABSENT, explain_text(KEY_NAME_ABSENT, name));
}

static struct object_context context_with(const struct request *request,
                                          const struct keyring *keyring,
                                          const struct directory_partition *partition)
{
    bool is_compact = formats_allow(view_directory(request->node->view), FEATURE_COMPACT_OBJECTS);

    return (struct object_context){.request = request,
                                   .cluster = keyring_cluster(keyring),
                                   .partition = partition,
                                   .form = is_compact ? OBJECT_COMPACT : OBJECT_WIDE};
}

struct object_context object_context_of(const struct request *request,
                                        const struct directory_partition *partition)
{
    return context_with(request, view_keyring(request->node->view), partition);
}

QH_RESULT object_context_open(const struct request *request, struct object_context *ret_context)
{
    const struct view *view = request->node->view;
    const struct keyring *keyring = view_keyring(view);
    const ProtobufCBinaryData *id = &request->message->partition;

    if (keyring == NULL) {
        return QH_ELOCKED;
    }
    if (id->len != PARTITION_ID_SIZE) {
        return QH_EINVAL;
    }
    *ret_context =
        context_with(request, keyring, directory_partition(view_directory(view), id->data));
    return ret_context->partition != NULL ? QH_OK : QH_ENOTFOUND;
}

QH_RESULT object_context_unseal(const struct object_context *context, const uint8_t *id,
                                struct bytes sealed, bool with_material, struct object **ret_object)
{
    return object_open(context->partition->seal_key, context->cluster, context->partition->id, id,
                       sealed, with_material, ret_object);
}

QH_RESULT object_context_salvage(const struct object_context *context, const uint8_t *id,
                                 struct bytes sealed, bool with_material,
                                 struct object **ret_object)
{
    enum qh_err err = object_context_unseal(context, id, sealed, with_material, ret_object);

    return err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_OK;
}

struct key_shown object_context_show(const struct object_context *context,
                                     const struct object *object)
{
    return key_gate_show(context->request, context->partition, object);
}

static enum hsm_role role_of(const struct request *request)
{
    const ProtobufCBinaryData *id = &request->message->partition;

    if (request->ticket.role == HSM_ROLE_NONE || id->len != PARTITION_ID_SIZE ||
        memcmp(request->ticket.partition, id->data, PARTITION_ID_SIZE) != 0) {
        return HSM_ROLE_NONE;
    }
    return request->ticket.role;
}

bool object_context_sees_private(const struct request *request)
{
    return role_of(request) == HSM_ROLE_CO || role_of(request) == HSM_ROLE_CU;
}

QH_RESULT object_context_may_read(const struct request *request, bool is_private)
{
    if (!is_private || object_context_sees_private(request)) {
        return QH_OK;
    }
    return role_of(request) == HSM_ROLE_NONE ? QH_ENOLOGIN : QH_EPERM;
}

QH_RESULT object_context_may_change(const struct request *request, bool token, bool is_private)
{
    if (!token) {
        return object_context_may_read(request, is_private);
    }
    if (role_of(request) == HSM_ROLE_NONE) {
        return QH_ENOLOGIN;
    }
    return role_of(request) == HSM_ROLE_CO ? QH_OK : QH_EPERM;
}

QH_RESULT object_context_may_make(const struct request *request, Quadhsm__Attribute **template,
                                  size_t count, bool is_private)
{
    return object_context_may_change(request, object_answer_flag(template, count, CKA_TOKEN, false),
                                     object_answer_flag(template, count, CKA_PRIVATE, is_private));
}

bool object_context_is_officer(const struct request *request)
{
    return role_of(request) == HSM_ROLE_PO;
}

void object_context_answer(struct request *request, enum qh_err err, const char *detail)
{
    if (detail == NULL && err == QH_ENOLOGIN) {
        detail = "log in as co";
    } else if (detail == NULL && err == QH_EPERM) {
        detail = "only the crypto officer (co) may do this";
    }
    request_answer(request, err, detail);
}

void object_context_answer_size(struct request *request, size_t size)
{
    Quadhsm__Output *output = NULL;

    if (request_reset_response(request) == QH_OK) {
        output = request_result(request->response, QUADHSM__RESPONSE__RESULT_OUTPUT);
    }
    if (output != NULL) {
        output->size = (uint32_t)size;
    }
    request_answer(request, output != NULL ? QH_OK : QH_ENOMEM, NULL);
}

QH_RESULT object_context_put_session(const struct object_context *context,
                                     const struct object *object, struct object_answer *list)
{
    SCOPED(buffer_free) struct buffer sealed = {0};
    enum qh_err err =
        object_seal(context->partition->seal_key, context->cluster, context->partition->id, NULL,
                    context->partition->generation, object, OBJECT_WIDE, &sealed);

    return err == QH_OK ? object_answer_add(list, object_context_show(context, object), NULL,
                                            buffer_bytes(sealed), 0)
                        : err;
}

QH_RESULT object_context_put(const struct object_context *context, const struct object *object,
                             const uint8_t id[OBJECT_ID_SIZE], uint64_t counter,
                             struct change_list *changes, struct object_answer *list)
{
    struct record_key key = record_key_object(context->partition->id, id);
    SCOPED(buffer_free) struct buffer sealed = {0};
    enum qh_err err =
        object_seal(context->partition->seal_key, context->cluster, context->partition->id, id,
                    counter, object, context->form, &sealed);

    if (err == QH_OK) {
        change_put(changes, record_key_bytes(&key), buffer_bytes(sealed));
    }
    if (err == QH_OK && list != NULL) {
        err = object_answer_add(list, object_context_show(context, object), id,
                                (struct bytes){NULL, 0}, 0);
    }
    return err;
}

struct former_scope object_context_scope(const struct request *request,
                                         const struct directory_partition *partition)
{
    return (struct former_scope){.keyring = view_keyring(request->node->view),
                                 .former = view_directory(request->node->view)->former,
                                 .partition = partition,
                                 .now_unix_ms = node_unix_ms(request->node)};
}

QH_RESULT object_context_session(const struct request *request,
                                 const struct object_context *context,
                                 const Quadhsm__ObjectRef *ref, struct object **ret_object)
{
    struct bytes sealed = {ref->session.data, ref->session.len};
    const struct former_scope scope = object_context_scope(request, context->partition);
    unsigned master_key;
    struct object *object;
    enum qh_err err = object_check_generation(sealed, context->partition->generation);

    if (err == QH_OK) {
        err = former_session_open(&scope, sealed, &object, &master_key);
    }
    if (err != QH_OK) {
        return err;
    }
    err = object_context_may_read(request, object->is_private);
    if (err != QH_OK) {
        object_free(object);
        return err;
    }
    *ret_object = object;
    return QH_OK;
}

QH_RESULT object_context_trace(struct request *request, const Quadhsm__ObjectRef *ref,
                               struct object **object)
{
    struct object *marked = NULL;
    enum qh_err err = used_keys_add(request, ref, *object);

    if (err == QH_OK) {
        err = view_origin_apply(request->node->view, request->message->partition.data, *object,
                                &marked);
    }
    if (err == QH_EAPPROVAL) {
        request_explain(request, approval_session_refused);
    }
    if (marked != NULL) {
        object_free(*object);
        *object = marked;
    }
    return err;
}

QH_RESULT object_context_check_ref(const Quadhsm__ObjectRef *ref)
{
    if (ref == NULL || (ref->session.len > 0) == (ref->id.len > 0)) {
        return QH_EINVAL;
    }
    return ref->session.len > 0 || ref->id.len == OBJECT_ID_SIZE ? QH_OK : QH_EINVAL;
}
