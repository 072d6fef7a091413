/* Uses of keys that need an approval: subtracts them from it, and checks requests for them. */
#include "node/change/approval_use.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/approval/judge.h"
#include "node/approval/legacy.h"
#include "node/approval/record.h"
#include "node/change/sources.h"
#include "node/control/change_list_private.h"
#include "node/control/freeze.h"
#include "node/request/limited.h"
#include "node/request/node.h"
#include "wire/frame.h"

const char approval_use_off[] =
    "using this key needs officer approval, but approvals are off: the security officer "
    "switches them on with quadhsm approval policy";

/* ---- spending an approval ---- */

struct taking { /* stored in request->state */
    void (*again)(struct request *request);
    struct approval_export *export; /* NULL for a use of the key */
    bool stores;                    /* the use ends in a change */
    uint8_t key[OBJECT_ID_SIZE];
    const struct request *request;
    struct sources sources;
};

static void free_taking(void *state)
{
    struct taking *taking = state;

    free(taking->export);
    free(taking);
}

static bool is_same(ProtobufCBinaryData data, const uint8_t *base, size_t size)
{
    return data.len == size && memcmp(data.data, base, size) == 0;
}

static bool is_for_use(const Quadhsm__Approval *approval, const void *data)
{
    const struct taking *taking = data;

    return approval->kind == QUADHSM__APPROVAL_KIND__APPROVAL_USE && approval->uses_left > 0 &&
           is_same(approval->partition, taking->request->message->partition.data,
                   PARTITION_ID_SIZE) &&
           is_same(approval->key, taking->key, sizeof taking->key) &&
           (approval->client.len == 0 ||
            is_same(approval->client, taking->request->client, CLIENT_ID_SIZE));
}

static bool is_for_export(const Quadhsm__Approval *approval, const void *data)
{
    const struct taking *taking = data;

    return is_same(approval->binding, taking->export->sentence.binding, SEAL_MAC_SIZE) ||
           approval_legacy_fits(taking->request, taking->export->legacy, approval);
}

static void add_attribute(Quadhsm__Object *answer, const struct object *object,
                          CK_ATTRIBUTE_TYPE type)
{
    const struct attribute *attribute = object_attribute(object, type);
    Quadhsm__Attribute *copy =
        attribute != NULL ? request_append_message(&answer->attributes, &answer->n_attributes,
                                                   &quadhsm__attribute__descriptor)
                          : NULL;

    if (copy != NULL) {
        copy->type = type;
        copy->value = wire_bytes(attribute->value);
    }
}

/* Put the key into the response, because the audit event names the objects of the response. */
static QH_RESULT name_key(struct request *request, const struct taking *taking)
{
    static const CK_ATTRIBUTE_TYPE types[] = {CKA_CLASS, CKA_LABEL, CKA_ID};
    const struct view_object *found =
        view_object(request->node->view, request->message->partition.data, taking->key);
    Quadhsm__ObjectList *list;
    Quadhsm__Object *answer;

    if (found == NULL) {
        return QH_ENOTFOUND;
    }
    list = request_result(request->response, QUADHSM__RESPONSE__RESULT_OBJECTS);
    answer = list != NULL ? request_append_message(&list->objects, &list->n_objects,
                                                   &quadhsm__object__descriptor)
                          : NULL;
    if (answer == NULL) {
        return QH_ENOMEM;
    }
    answer->ref = wire_message_new(&quadhsm__object_ref__descriptor);
    if (answer->ref == NULL) {
        return QH_ENOMEM;
    }
    answer->ref->id = wire_bytes((struct bytes){taking->key, sizeof taking->key});
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        add_attribute(answer, found->object, types[i]);
    }
    return QH_OK;
}

/* Subtract one use from the approval, and delete the approval when it is used up. */
static QH_RESULT take_one(struct request *request, const struct store *store,
                          const struct approval_record *record,
                          const struct approval_officers *officers, struct change_list *list)
{
    enum qh_err err = approval_record_rely(request, store, record, officers, list);

    if (err != QH_OK) {
        return err;
    }
    if (record->message->uses_left > 1) {
        record->message->uses_left--;
        return change_put_record(list, view_keyring(request->node->view), &record->key,
                                 &record->stored, &record->message->base);
    }
    change_delete(list, record_key_bytes(&record->key));
    return QH_OK;
}

static QH_RESULT propose_export(struct request *request, const struct store *store,
                                const struct taking *taking, struct change_list *list,
                                const char **ret_detail)
{
    struct sentence *sentence = &taking->export->sentence;
    Quadhsm__Approval approval;
    uint8_t id[16];
    enum qh_err err;

    approval_record_init(request, id, &approval);
    approval.kind = QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT;
    approval.binding = wire_lend((struct bytes){sentence->binding, SEAL_MAC_SIZE});
    approval_legacy_offer(request, taking->export->legacy, &approval);
    err = approval_record_propose(request, store, &approval, sentence, list, ret_detail);
    return err == QH_OK ? approval_record_refuse(request, &approval, 0) : err;
}

static QH_RESULT refuse_use(struct request *request)
{
    bool off = view_directory(request->node->view)->approvals_needed == 0;

    return approval_record_refuse_text(
        request, off ? approval_use_off
                     : "each use of this key has to be approved: ask for some with `quadhsm "
                       "approval ask LABEL --partition P --uses N`, and officers sign that");
}

static QH_RESULT take_or_propose(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const struct taking *taking = request->state;
    struct approval_officers officers;
    SCOPED(approval_record_close) struct approval_record record = {0};
    enum qh_err err = taking->stores ? freeze_check(store, ret_detail) : QH_OK;

    if (err != QH_OK) {
        return err;
    }
    err = approval_record_find(request, store, taking->export != NULL ? is_for_export : is_for_use,
                               taking, &record, &officers);
    if (err == QH_ENOTFOUND) {
        return taking->export != NULL ? propose_export(request, store, taking, list, ret_detail)
                                      : refuse_use(request);
    }
    if (err != QH_OK) {
        return err;
    }
    if (!approval_record_complete(view_directory(request->node->view), &officers)) {
        return approval_record_refuse(request, record.message, officers.count);
    }
    err = take_one(request, store, &record, &officers, list);
    return err == QH_OK ? name_key(request, taking) : err;
}

/* No approval is spent or proposed for a use that newer records refuse, or allow without one. */
static enum qh_err build_take(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    const struct taking *taking = request->state;
    enum qh_err err = take_or_propose(request, store, list, ret_detail);
    bool writes = list->count > 0 || list->err != QH_OK;

    if (!sources_compare(&taking->sources, request, store, list)) {
        return change_restart(request);
    }
    if (!writes) {
        change_list_clear(list); /* A mere refusal needs no transaction. */
    }
    return err;
}

/* The approval was spent, either now or by an earlier copy of the request. */
static void on_taken(struct request *request)
{
    struct taking *taking = request->state;
    void (*again)(struct request * request) = taking->again;

    free_taking(taking);
    request->state = NULL;
    request->state_free = NULL;
    if (request_reset_response(request) != QH_OK) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    request->approved = true;
    request->must_run = true; /* a refusal would waste the approval */
    request_run_on(request, REQUEST_WORKER, again);
}

static void take(struct request *request, const uint8_t *key, struct approval_export *export,
                 bool stores, void (*again)(struct request *request))
{
    struct taking *taking;

    QH_ASSERT(request->state == NULL);
    taking = request_state_new(request, sizeof *taking, free_taking);
    if (taking == NULL) {
        free(export);
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    taking->again = again;
    taking->export = export;
    taking->stores = stores;
    memcpy(taking->key, key, sizeof taking->key);
    taking->request = request;
    taking->sources = (struct sources){view_revision(request->node->view), {taking->key}};
    if (request->message->op_case == QUADHSM__REQUEST__OP_WRAP) {
        const Quadhsm__Wrap *wrap = request->message->wrap;

        taking->sources.ids[1] = sources_id(export != NULL ? wrap->wrapping : wrap->key);
    }
    if (request->message->request_id.len != ONCE_ID_SIZE) {
        request_answer(request, QH_EAPPROVAL,
                       "a key that needs approvals needs this version of the client library");
        return;
    }
    change_run_before(request, taking->key, build_take, on_taken);
}

void approval_use_take(struct request *request, const Quadhsm__ObjectRef *ref, bool stores,
                       void (*again)(struct request *request))
{
    if (ref->id.len != OBJECT_ID_SIZE) {
        request_answer(request, QH_EAPPROVAL, approval_session_refused);
        return;
    }
    take(request, ref->id.data, NULL, stores, again);
}

void approval_export_take(struct request *request, struct approval_export *export,
                          void (*again)(struct request *request))
{
    take(request, export->key, export, false, again);
}

/* ---- asking for an approval ---- */

QH_RESULT approval_use_describe(const struct request *request, Quadhsm__Approval *approval,
                                const char **ret_detail)
{
    const Quadhsm__ApprovalAsk *ask = request->message->approval_ask;
    const struct view_object *found =
        view_object(request->node->view, request->message->partition.data, ask->key.data);
    const struct directory_client *client =
        directory_client_by_name(view_directory(request->node->view), ask->client);

    if (found == NULL) {
        *ret_detail = "there is no such key in this partition";
        return QH_ENOTFOUND;
    }
    if (limited_require(request, found->object, LIMITED_ANY_USE, ret_detail) != QH_OK) {
        return QH_EPOLICY;
    }
    if (!approval_guards(request, found->object)) {
        *ret_detail = "this key can be used without an approval";
        return QH_EINVAL;
    }
    if (ask->client[0] != '\0') {
        if (view_require(request->node->view, FEATURE_BOUND_APPROVALS, ret_detail) != QH_OK) {
            return QH_EUNSUPPORTED;
        }
        if (client == NULL || !directory_client_may(client, request->message->partition.data)) {
            *ret_detail = "no client of this name may use the partition: see quadhsm client list";
            return QH_ENOTFOUND;
        }
        approval->client = wire_lend((struct bytes){client->id, CLIENT_ID_SIZE});
    }
    approval->kind = QUADHSM__APPROVAL_KIND__APPROVAL_USE;
    approval->partition = request->message->partition;
    approval->key = ask->key;
    approval->uses_left = ask->uses;
    approval->within_s = ask->within_s;
    return QH_OK;
}
