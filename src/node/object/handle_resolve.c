/* Answers what a text means. Most texts fit few objects, so the service thread tries first, and a
 * worker begins again if there are many. */
#include <limits.h>
#include <string.h>

#include "base/text.h"
#include "node/object/find_filter.h"
#include "node/object/found_pack.h"
#include "node/object/resolve.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"

#define INLINE_STEPS 32u
#define LIMIT_KEY AT_MOST(ATTRIBUTE_SIZE_MAX, QH_ELIMIT, "an attribute has at most %u bytes")

/* ---- for a user ---- */

struct answering {
    struct request *request;
    struct object_context context;
    struct resolve resolve;
    struct found_pack pack;
    bool more;
    const char *detail;
};

static QH_RESULT pack_name(struct answering *answering)
{
    struct request *request = answering->request;
    const struct view_object *head = NULL;
    enum qh_err err = QH_OK;

    if (object_context_sees_private(request)) {
        err = resolve_name(request, answering->context.partition,
                           wire_span(request->message->resolve->key), &head, &answering->detail);
    }
    if (head == NULL) {
        return err;
    }
    err = limited_require(request, head->object, LIMITED_ANY_USE, &answering->detail);
    return err == QH_OK ? found_pack_add(&answering->pack, request, &answering->context, head)
                        : err;
}

static QH_RESULT pack_set(struct answering *answering)
{
    const struct keyref_set *set = &answering->resolve.set;
    enum qh_err err = QH_OK;

    answering->more = keyref_gather_overflows(set);
    for (size_t i = 0; err == QH_OK && i < set->count; i++) {
        if (keyref_gather_has(set, &set->list[i])) {
            err = found_pack_add(&answering->pack, answering->request, &answering->context,
                                 set->list[i].stored);
        }
    }
    if (err == QH_ELIMIT && answering->pack.objects.size > 0) {
        answering->more = true;
        return QH_OK;
    }
    return err;
}

static QH_RESULT pack_text(struct answering *answering)
{
    const struct request *request = answering->request;
    const Quadhsm__Resolve *ask = request->message->resolve;
    struct resolve *resolve = &answering->resolve;
    enum qh_err err;

    resolve->view = request->node->view;
    resolve->partition = answering->context.partition->id;
    resolve->rights = limited_rights(request);
    resolve->own_folder = text_bytes(resolve->rights != NULL ? resolve->rights->folder : "");
    resolve->is_auditor = request->ticket.role == HSM_ROLE_AUDITOR;
    resolve->with_private = resolve->is_auditor || object_context_sees_private(request);
    err = resolve_run(resolve, ask);
    if (err != QH_OK || resolve->unfinished) {
        return err;
    }
    if (resolve->forbidden != NULL) {
        err = limited_require(request, resolve->forbidden, LIMITED_ANY_USE, &answering->detail);
    }
    return err == QH_OK ? pack_set(answering) : err;
}

static QH_RESULT fill(struct answering *answering)
{
    VIEW_SCOPED;
    struct request *request = answering->request;
    struct object_answer answer;
    struct bytes elsewhere;
    enum qh_err err = object_context_open(request, &answering->context);

    if (err == QH_OK) {
        err = request->message->resolve->as == QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME
                  ? pack_name(answering)
                  : pack_text(answering);
    }
    if (err != QH_OK || answering->resolve.unfinished) {
        return err;
    }
    err = object_answer_begin(&answer, request->response, 0);
    if (err != QH_OK) {
        return err;
    }
    elsewhere = keyref_elsewhere(&answering->resolve.set);
    if (elsewhere.size > 0) {
        answer.list->elsewhere = wire_bytes(elsewhere); /* omitted if memory runs out */
    }
    answer.list->more = answering->more;
    return object_pack_move(&answering->pack.objects, &answer.list->base);
}

/* Returns false if the steps were too few. The request is then not answered. */
static bool answer_within(struct request *request, unsigned steps)
{
    struct answering answering = {
        .request = request, .resolve.steps = steps, .pack.size_max = OBJECT_ANSWER_SIZE_MAX};
    enum qh_err err = fill(&answering);

    resolve_close(&answering.resolve);
    object_pack_close(&answering.pack.objects);
    if (err == QH_OK && answering.resolve.unfinished) {
        return false;
    }
    request_answer(request, err, answering.detail);
    return true;
}

static void resolve_on_worker(struct request *request)
{
    (void)answer_within(request, UINT_MAX);
}

static void handle_resolve(struct request *request)
{
    if (!answer_within(request, INLINE_STEPS)) {
        request_run_on(request, REQUEST_WORKER, resolve_on_worker);
    }
}

/* ---- for the audit trail ---- */

static QH_RESULT add_id(Quadhsm__ObjectList *list, const struct keyref_object *found)
{
    Quadhsm__Object *object =
        request_append_message(&list->objects, &list->n_objects, &quadhsm__object__descriptor);

    if (object == NULL) {
        return QH_ENOMEM;
    }
    object->ref = wire_message_new(&quadhsm__object_ref__descriptor);
    if (object->ref == NULL) {
        return QH_ENOMEM;
    }
    object->ref->id = wire_bytes((struct bytes){found->id, sizeof found->id});
    return object->ref->id.data != NULL ? QH_OK : QH_ENOMEM;
}

/* Events have the labels, names and ids of their objects, but not their further KMIP Names. */
static QH_RESULT add_ids(struct request *request, const uint8_t *partition)
{
    SCOPED(resolve_close)
    struct resolve resolve = {.view = request->node->view,
                              .partition = partition,
                              .with_private = true,
                              .is_auditor = true,
                              .steps = UINT_MAX};
    enum qh_err err = resolve_run(&resolve, request->message->audit_resolve);

    for (size_t i = 0; err == QH_OK && i < resolve.set.count; i++) {
        if ((resolve.set.list[i].hits & KEYREF_BY_TAG) != 0) {
            err = add_id(request->response->objects, &resolve.set.list[i]);
        }
    }
    return err;
}

static QH_RESULT fill_ids(struct request *request)
{
    VIEW_SCOPED;
    const struct directory *directory = view_directory(request->node->view);
    enum qh_err err = request_result(request->response, QUADHSM__RESPONSE__RESULT_OBJECTS) != NULL
                          ? QH_OK
                          : QH_ENOMEM;

    for (unsigned i = 0; err == QH_OK && i < directory->partition_count; i++) {
        err = add_ids(request, directory->partitions[i].id);
    }
    return err;
}

static void handle_audit_resolve(struct request *request)
{
    request_answer(request, fill_ids(request), NULL);
}

/* ---- the descriptors ---- */

static const struct shape_row shape[] = {
    FIELD(Resolve, key, LIMIT_KEY),
    FIELD(Resolve, as,
          AT_MOST(QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME, QH_EINVAL,
                  "this way to name a key is not known")),
    FIELD(Resolve, object_class, EMPTY_OR(sizeof(uint64_t), "a class has %u bytes")),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_resolve = {
    .shape = shape, .rated = true, .handle = handle_resolve};
const struct descriptor descriptor_audit_resolve = {.shape = shape,
                                                    .on_slow = handle_audit_resolve};
