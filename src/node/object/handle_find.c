/* Finds objects. Pages are made in slices, so that no thread is blocked for long.
 *
 *   handle_find --> [slice on the service thread] --> done, or --> [slice on a worker] --> ...
 *
 * The first slice is small, and enough for most searches. Workers do the rest in slices of about a
 * millisecond, and serve other connections between them. The size of a page is limited by the
 * client's request, FIND_PAGE_OBJECTS and FIND_PAGE_SIZE. If values of keys are recorded, a page
 * also has no more of them than one event can name. Each value counts against the partition's rate,
 * and the page ends where that is used up. */
#include <stdlib.h>
#include <string.h>

#include "node/object/find_filter.h"
#include "node/object/find_versions.h"
#include "node/object/found_pack.h"
#include "node/object/shapes.h"
#include "node/request/node.h"

#define FIND_PAGE_OBJECTS 1000u
/* The maximum bytes of a page, which the service thread must encrypt and send. The largest object
 * fits. */
#define FIND_PAGE_SIZE (256u * 1024u)

struct slice {
    unsigned objects, steps; /* the maximum of objects to pack, and to examine */
    bool patient;
};
static const struct slice inline_slice = {.objects = 32, .steps = 128};
static const struct slice worker_slice = {.objects = 256, .steps = 4096, .patient = true};

/* A page that is being built. */
struct find {
    struct found_pack pack;
    unsigned count, limit;
    uint8_t after[OBJECT_ID_SIZE];
    uint64_t after_created;
    bool from_start; /* after is not set */
    bool more;
    struct find_filter filter;
    struct find_versions versions;
    struct find_filter exact_filter; /* of the search that preceded one by former labels */
};

static void find_free(void *state)
{
    struct find *find = state;

    object_pack_close(&find->pack.objects);
    free(find);
}

static void go_on_after(struct find *find, const struct view_object *object)
{
    memcpy(find->after, object->id, sizeof find->after);
    find->after_created = object->create_revision;
    find->from_start = false;
}

/* Sets *ret_full if the page has reached its maximum size. */
static QH_RESULT add_page(struct request *request, const struct object_context *context,
                          const struct view_page *page, bool *ret_full)
{
    struct find *find = request->state;

    for (unsigned i = 0; i < page->count; i++) {
        enum qh_err err = found_pack_add(&find->pack, request, context, page->list[i]);

        if ((err == QH_ELIMIT || err == QH_EBUSY) && find->count > 0) {
            *ret_full = true;
            return QH_OK;
        }
        if (err != QH_OK) {
            return err;
        }
        find->count++;
        go_on_after(find, page->list[i]);
    }
    return QH_OK;
}

/* Sets *ret_done if the page is complete. */
static QH_RESULT find_slice(struct request *request, struct find *find, const struct slice *slice,
                            bool *ret_done)
{
    VIEW_SCOPED;
    const Quadhsm__Find *message = request->message->find;
    unsigned left = find->limit - find->count;
    struct attribute room[ATTRIBUTES_MAX];
    struct view_page page = {.list = NULL};
    struct view_query query = {.after = find->from_start ? NULL : find->after,
                               .after_created = find->after_created,
                               .limit = left < slice->objects ? left : slice->objects,
                               .steps = slice->steps,
                               .patient = slice->patient};
    struct object_context context;
    bool full = false;
    enum qh_err err = object_context_open(request, &context);

    if (err == QH_OK) {
        err =
            object_answer_template(message->template_, message->n_template_, room, &query.template);
    }
    if (err == QH_OK) {
        query.partition = context.partition->id;
        find_versions_read(&find->versions, room, &query.template);
        err = find_filter_attach(&find->filter, request, room, &query);
    }
    if (err != QH_OK || !find->filter.is_surveyed) {
        return err;
    }
    find_versions_attach(&find->versions, &context, &query);
    err = view_find(request->node->view, &query, &page);
    if (err != QH_OK) {
        return err;
    }
    err = add_page(request, &context, &page, &full);
    if (err == QH_OK && !full && page.unfinished && page.reached != NULL) {
        go_on_after(find, page.reached);
    }
    free(page.list);
    find->more = full || page.more || page.unfinished;
    *ret_done = full || find->count == find->limit || !find->more;
    return err;
}

/* The search by former labels also meets keys with other labels, so it adds no refusal. */
static QH_RESULT check_rights(const struct find *find, const char **ret_detail)
{
    if (!find->versions.by_former_label) {
        return find_filter_check(&find->filter, ret_detail);
    }
    return find->count > 0 ? QH_OK : find_filter_check(&find->exact_filter, ret_detail);
}

static void find_on(struct request *request, const struct slice *slice);

static void find_on_worker(struct request *request)
{
    find_on(request, &worker_slice);
}

static void find_on(struct request *request, const struct slice *slice)
{
    struct find *find = request->state;
    struct object_answer answer;
    const char *detail = NULL;
    bool done = false;
    enum qh_err err = find_slice(request, find, slice, &done);

    while (err == QH_OK && done && find->count == 0 && request->message->find->after.len == 0 &&
           find_versions_try_former(&find->versions)) {
        if (!find->versions.is_spelled) {
            find->exact_filter = find->filter;
        }
        find->filter = (struct find_filter){.request = NULL};
        find->from_start = true;
        done = false;
        err = find_slice(request, find, slice, &done);
    }
    if (err == QH_OK && !done) {
        request_run_on(request, REQUEST_WORKER, find_on_worker);
        return;
    }
    if (err == QH_OK && !find->more && request->message->find->after.len == 0) {
        err = check_rights(find, &detail);
    }
    if (err == QH_OK) {
        err = object_answer_begin(&answer, request->response, 0);
    }
    if (err == QH_OK) {
        answer.list->more = find->more;
        err = object_pack_move(&find->pack.objects, &answer.list->base);
    }
    object_context_answer(request, err, detail);
}

static void handle_find(struct request *request)
{
    const Quadhsm__Find *message = request->message->find;
    struct find *find;

    if (message->limit > FIND_PAGE_OBJECTS ||
        (message->after.len != 0 && message->after.len != OBJECT_ID_SIZE)) {
        request_answer(request, QH_EINVAL, NULL);
        return;
    }
    find = request_state_new(request, sizeof *find, find_free);
    if (find == NULL) {
        request_answer(request, QH_ENOMEM, NULL);
        return;
    }
    find->pack.size_max = FIND_PAGE_SIZE;
    find->limit = message->limit > 0 ? message->limit : FIND_PAGE_OBJECTS;
    find->from_start = message->after.len == 0;
    if (!find->from_start) {
        memcpy(find->after, message->after.data, sizeof find->after);
        find->after_created = message->after_created;
    }
    find_on(request, &inline_slice);
}

const struct descriptor descriptor_find = {
    .shape =
        SHAPE(FIELD(Find, after, LIMIT_OBJECT_ID_OR_NONE),
              FIELD(Find, limit,
                    AT_MOST(SHAPE_FIND_LIMIT_MAX, QH_ELIMIT, "an answer has at most %u objects")),
              FIELD(Find, user, LIMIT_USER_NAME), SHAPE_TEMPLATE(Find, template_)),
    .rated = true,
    .handle = handle_find,
};
