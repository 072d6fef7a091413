/* The phrases with which sentences name objects and their attributes. */
#include <inttypes.h>

#include "base/cryptoki.h"
#include "node/approval/phrase.h"
#include "node/audit/details.h"
#include "wire/frame.h"

void phrase_place(struct draft *draft)
{
    SAY(draft, " in ");
    phrase_partition(draft, draft->message->partition.data);
}

const struct object *phrase_find(const struct draft *draft, ProtobufCBinaryData id)
{
    const struct view_object *found =
        id.len == OBJECT_ID_SIZE
            ? view_object(draft->request->node->view, draft->message->partition.data, id.data)
            : NULL;

    return found != NULL ? found->object : NULL;
}

void phrase_stored(struct draft *draft, ProtobufCBinaryData id)
{
    if (id.len != OBJECT_ID_SIZE) {
        draft->err = QH_EINVAL;
        draft->detail = "officers approve changes of objects in the store: name the stored object "
                        "instead of a session object";
        return;
    }
    phrase_object(draft, phrase_find(draft, id), id.data);
    phrase_place(draft);
}

void phrase_by_unique_id(struct draft *draft, const struct object *object)
{
    const struct attribute *unique = object_attribute(object, CKA_UNIQUE_ID);
    uint8_t id[OBJECT_ID_SIZE];

    if (unique == NULL || !object_unique_id(unique->value, id)) {
        phrase_unknown(draft);
        return;
    }
    phrase_object(draft, object, id);
}

static void say_attribute(struct draft *draft, enum audit_form form, struct bytes value)
{
    if (form == AUDIT_FORM_FLAG) {
        SAY(draft, value.size > 0 && value.base[0] != 0 ? "true" : "false");
    } else if (form == AUDIT_FORM_NUMBER) {
        SAY(draft, "%" PRIu64, (uint64_t)object_number_of(value));
    } else if (form == AUDIT_FORM_STATE) {
        SAY(draft, "%s", audit_state_word(value));
    } else if (form == AUDIT_FORM_TEXT) {
        approval_text_quote(draft->text, value);
    } else if (value.size > 0) {
        approval_text_hex(draft->text, value);
    } else {
        SAY(draft, "empty");
    }
}

void phrase_template(struct draft *draft, const struct object *object,
                     Quadhsm__Attribute *const *template, size_t count)
{
    SAY(draft, ": ");
    for (size_t i = 0; object != NULL && i < count; i++) {
        const struct audit_attribute *name = audit_attribute_find(template[i] -> type);

        if (template[i] -> type == CKA_QUADHSM_IF_REVISION) {
            phrase_clause(draft);
            SAY(draft, "only if it still has revision %" PRIu64,
                (uint64_t)object_number_of(wire_span(template[i] -> value)));
            continue;
        }
        if (name == NULL) {
            phrase_unknown(draft);
            return;
        }
        phrase_clause(draft);
        SAY(draft, "%s", name->name);
        if (name->type != CKA_CHECK_VALUE) { /* it would give a short secret away */
            SAY(draft, " from ");
            say_attribute(draft, name->form, object_bytes(object, name->type));
        }
        SAY(draft, " to ");
        say_attribute(draft, name->form, wire_span(template[i] -> value));
        if (name->type == CKA_QUADHSM_TAGS) {
            char room[AUDIT_DETAILS_LENGTH_MAX];
            struct text gained = text_begin(room, sizeof room, "...");

            audit_tags_beyond(wire_span(template[i] -> value), object_bytes(object, name->type),
                              &gained);
            SAY(draft, " (the new tags: %s)", room);
        }
    }
    phrase_end_clauses(draft);
}

void phrase_sealed(struct draft *draft, const uint8_t *id, struct bytes value)
{
    const struct directory_partition *partition =
        directory_partition(draft->directory, draft->message->partition.data);
    const struct keyring *keyring = view_keyring(draft->request->node->view);
    HSM_OBJECT_SCOPED struct object *object = NULL;
    enum qh_err err = partition != NULL ? object_open(partition->seal_key, keyring_cluster(keyring),
                                                      partition->id, id, value, false, &object)
                                        : QH_ENOTFOUND;

    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        draft->err = err;
    }
    phrase_object(draft, object, id);
}
