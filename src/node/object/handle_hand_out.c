/* Hands out the value of a key that was made for it. The usage log has each such answer before the
 * client does (usage/usage.h). */
#include "node/approval/phrase.h"
#include "node/change/approval_use.h"
#include "node/object/key_use.h"
#include "node/object/object_context.h"
#include "node/object/shapes.h"
#include "wire/frame.h"

/* Call this inside view_enter(). */
static QH_RESULT put_answer(struct request *request, const struct object_context *context,
                            struct bytes value)
{
    const uint8_t *id = request->message->hand_out->key->id.data;
    const struct view_object *found = view_object(request->node->view, context->partition->id, id);
    Quadhsm__Response *response = request->response;
    Quadhsm__HandedOut *answer;
    struct object_answer list;
    enum qh_err err = found != NULL ? object_answer_begin(&list, response, 1) : QH_ENOTFOUND;

    /* The attributes and the revision are of one moment, even if the key has changed just now. */
    if (err == QH_OK) {
        err = object_answer_add(&list, object_context_show(context, found->object), id,
                                (struct bytes){NULL, 0}, found->mod_revision);
    }
    answer = err == QH_OK ? wire_message_new(&quadhsm__handed_out__descriptor) : NULL;
    if (answer == NULL) {
        return err != QH_OK ? err : QH_ENOMEM;
    }
    answer->object = list.list->objects[0];
    list.list->n_objects = 0;
    wire_message_free(&list.list->base);
    response->result_case = QUADHSM__RESPONSE__RESULT_HANDED_OUT;
    response->handed_out = answer;
    answer->value = wire_bytes(value);
    return answer->value.len > 0 ? QH_OK : QH_ENOMEM;
}

/* An approval of uses does not cover this, because the value outlasts it. Officers approve each
 * time that a marked key leaves, like an export. */
static void handle_hand_out(struct request *request)
{
    struct approval_export *export = NULL;
    struct object_context context;
    struct key_value key = {.object = NULL};
    size_t lacking = 0; /* the room that the caller needs, if it has less */
    enum qh_err err;

    view_enter();
    err = object_context_open(request, &context);
    if (err == QH_OK) {
        err = key_use_value(request, request->message->hand_out->key, OBJECT_HAND_OUT, NULL, &key);
    }
    if (err == QH_OK) {
        err = sentence_note_export(request, key.object, NULL);
    }
    if (err == QH_OK && key.bytes.size > request->message->hand_out->room) {
        lacking = key.bytes.size;
    } else if (err == QH_OK && approval_use_needed(request, key.object)) {
        err = approval_export_describe(request, key.object, NULL, &export);
    } else if (err == QH_OK) {
        err = put_answer(request, &context, key.bytes);
    }
    view_leave();
    object_free(key.object);
    if (export != NULL) {
        approval_export_take(request, export, handle_hand_out);
    } else if (lacking > 0) {
        object_context_answer_size(request, lacking);
    } else {
        request_answer(request, err, NULL);
    }
}

/* The hash of a public key does not depend on where the key is stored. Applications choose a new IV
 * for each call, so the parameters of the mechanism are free. */
static void sentence_hand_out(struct draft *draft)
{
    SAY(draft, "hand out ");
    phrase_by_unique_id(draft, draft->key);
    phrase_place(draft);
    SAY(draft, " in the clear, to the client that asks, which can then keep it");
}

static bool is_token_key(const void *message)
{
    return ((const Quadhsm__HandOut *)message)->key->session.len == 0;
}

const struct descriptor descriptor_hand_out = {
    .shape = SHAPE(SHAPE_REF(HandOut, key),
                   SHAPE_RULE(is_token_key, "only token keys are handed out: give an id")),
    .rated = true,
    .handle = handle_hand_out,
    .sentence = {sentence_hand_out, .varying = "key room"},
};
