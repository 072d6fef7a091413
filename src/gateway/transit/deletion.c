/* Destroys a name with all its versions. */
#include <stdlib.h>
#include <string.h>

#include "base/key_name.h"
#include "base/number.h"
#include "base/tags.h"
#include "base/scoped.h"
#include "base/text.h"
#include "client/api/conditional.h"
#include "client/api/resolve.h"
#include "client/call/latest.h"
#include "client/call/confirm.h"
#include "gateway/transit/kind.h"
#include "gateway/transit/operations.h"

#define TAG "deletion_allowed"

static const struct tag mark = {QUADHSM_TAG_TEXT, TAG, {(const uint8_t *)"true", 4}};

bool deletion_is_allowed(const struct quadhsm_object *name)
{
    uint8_t room[32];
    struct bytes_writer writer;

    bytes_writer_init(&writer, room, sizeof room);
    tags_write(&writer, &mark);
    return tags_contain(attribute_bytes(name, QUADHSM_CKA_TAGS), (struct bytes){room, writer.size});
}

struct quadhsm_attribute deletion_tags(struct call *call, const struct quadhsm_object *name,
                                       bool allowed, uint8_t room[QUADHSM_TAGS_SIZE_MAX])
{
    struct bytes_writer writer;
    struct quadhsm_tag tag;

    bytes_writer_init(&writer, room, QUADHSM_TAGS_SIZE_MAX);
    for (size_t i = 0; quadhsm_object_tag(name, i, &tag); i++) {
        if (strcmp(tag.name, TAG) != 0) {
            tags_write(&writer, &(struct tag){tag.type, tag.name, {tag.value, tag.size}});
        }
    }
    if (allowed) {
        tags_write(&writer, &mark);
    }
    if (writer.failed) {
        (void)call_fail(call, 400, "the key has no room for the tag " TAG "; remove another tag");
    }
    return quadhsm_bytes(QUADHSM_CKA_TAGS, room, writer.size);
}

bool deletion_check(struct call *call)
{
    uint32_t keep_s = 0;

    if (!call->gateway->config->allow_deletion) {
        return call_fail(call, 400,
                         "deletion is not allowed through this gateway; use `quadhsm key destroy "
                         "KEY`, or set transit.allow_deletion in gateway.yaml");
    }
    return call_check(call, conditional_keep_period(call->gateway->handle, &keep_s)) &&
           (keep_s > 0 || call_fail(call, 400,
                                    "deletion is not allowed while the cluster keeps no deleted "
                                    "keys; set a time with `quadhsm trash keep`"));
}

/* The order is that of `quadhsm key destroy`: marked keys, then older versions, and the key of a
 * version after its other parts. The name object is the last, so that a repetition finds it. */
static uint64_t turn_of(const struct quadhsm_object *object)
{
    struct bytes series = attribute_bytes(object, QUADHSM_CKA_SERIES);

    if (attribute_number(object, QUADHSM_CKA_CLASS, 0) == QUADHSM_CKO_DATA) {
        return UINT64_MAX;
    }
    return (uint64_t)!quadhsm_object_flag(object, QUADHSM_CKA_APPROVAL) << 32 |
           attribute_number(object, QUADHSM_CKA_VERSION, 0) << 1 |
           (series.size > 0 && series.base[series.size - 1] == KEY_NAME_KEY);
}

static int by_turn(const void *left, const void *right)
{
    return number_compare(&(uint64_t){turn_of(*(struct quadhsm_object *const *)left)},
                          &(uint64_t){turn_of(*(struct quadhsm_object *const *)right)});
}

static void destroy_all(struct call *call, struct quadhsm_object **objects, size_t count)
{
    char names[NODE_NAME_LENGTH_MAX + 1];

    for (size_t i = 0; i < count; i++) {
        if (quadhsm_object_attribute(objects[i], QUADHSM_CKA_DESTROYABLE) != NULL &&
            !quadhsm_object_flag(objects[i], QUADHSM_CKA_DESTROYABLE)) {
            (void)call_fail(call, 400, "nothing was deleted, because CKA_DESTROYABLE is false");
        }
    }
    for (size_t i = 0; i < count && !call->failed; i++) {
        int err = quadhsm_destroy(call->login->token, objects[i]->id);

        (void)call_check(call, err == QUADHSM_ENOTFOUND && i + 1 < count ? QUADHSM_OK : err);
    }
    if (!call->failed) {
        /* The next request may go to another gateway. The answer has no body for the names. */
        (void)!confirm_wait_names(call->gateway->handle, names, sizeof names);
        call->status = 204;
    }
}

void deletion_run(struct call *call)
{
    const struct quadhsm_attribute wanted = quadhsm_text(QUADHSM_CKA_NAME, call->route->key);
    const struct resolve_question question = {.text = text_bytes(call->route->key),
                                              .as = QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME};
    SCOPED(resolve_answer_close) struct resolve_answer name = {.list = NULL};
    struct quadhsm_object **objects = NULL;
    size_t count = 0;

    /* After a majority's answer, the check of the cluster's setting is not outdated either. */
    latest_for_thread(LATEST_MAJORITY);
    if (call->gateway->config->allow_deletion &&
        call_check(call, resolve_call(call->login->token, question, &name)) &&
        (name.count == 0 ||
         call_check(call, quadhsm_find(call->login->token, &wanted, 1, 0, &objects, &count))) &&
        call_check(call, latest_check()) && count > 0) {
        qsort(objects, count, sizeof(struct quadhsm_object *), by_turn);
    }
    latest_for_thread(LATEST_USUAL);
    if (!call->failed && deletion_check(call) && (count > 0 || auth_confirm(call))) {
        if (count == 0 || turn_of(objects[count - 1]) != UINT64_MAX) {
            (void)call_fail_with(call, QUADHSM_ENOTFOUND, "");
        } else if (!deletion_is_allowed(objects[count - 1])) {
            (void)call_fail(call, 400, "deletion is not allowed for this key; set " TAG " first");
        } else {
            destroy_all(call, objects, count);
        }
    }
    quadhsm_objects_free(objects, count);
}
