/* The sentences about keys and other objects, and about the trash. */
#include "node/approval/sentence_private.h"

#include <inttypes.h>
#include <string.h>

#include "base/cryptoki.h"
#include "hsm/rules_text.h"
#include "node/audit/details.h"
#include "node/view/view_named.h"
#include "wire/frame.h"

static void say_place(struct draft *draft)
{
    SAY(draft, " in ");
    phrase_partition(draft, draft->message->partition.data);
}

/* Returns NULL if the view has no such object. */
static const struct object *find(const struct draft *draft, ProtobufCBinaryData id)
{
    const struct view_object *found =
        id.len == OBJECT_ID_SIZE
            ? view_object(draft->request->node->view, draft->message->partition.data, id.data)
            : NULL;

    return found != NULL ? found->object : NULL;
}

static void say_stored(struct draft *draft, ProtobufCBinaryData id)
{
    if (id.len != OBJECT_ID_SIZE) {
        draft->err = QH_EINVAL;
        draft->detail = "officers approve changes of objects in the store: name the stored object "
                        "instead of a session object";
        return;
    }
    phrase_object(draft, find(draft, id), id.data);
    say_place(draft);
}

/* ---- uses and exports ---- */

void sentence_approval_ask(struct draft *draft)
{
    const Quadhsm__ApprovalAsk *ask = draft->message->approval_ask;

    SAY(draft, "%" PRIu32 " use%s of ", ask->uses, ask->uses == 1 ? "" : "s");
    say_stored(draft, ask->key);
    SAY(draft, " for any data, within ");
    approval_text_duration(draft->text, ask->within_s);
    SAY(draft, " of the last signature, by ");
    if (ask->client[0] != '\0') {
        phrase_client(draft, ask->client);
    } else {
        SAY(draft, "any client that may use the partition");
    }
}

static void say_by_unique_id(struct draft *draft, const struct object *object)
{
    const struct attribute *unique = object_attribute(object, CKA_UNIQUE_ID);
    uint8_t id[OBJECT_ID_SIZE];

    if (unique == NULL || !object_unique_id(unique->value, id)) {
        phrase_unknown(draft);
        return;
    }
    phrase_object(draft, object, id);
}

/* The hash of a public key does not depend on where the key is stored. Applications choose a new IV
 * for each call, so the parameters of the mechanism are free. */
void sentence_hand_out(struct draft *draft)
{
    SAY(draft, "hand out ");
    say_by_unique_id(draft, draft->key);
    say_place(draft);
    SAY(draft, " in the clear, to the client that asks, which can then keep it");
}

void sentence_wrap(struct draft *draft)
{
    const struct attribute *info = object_attribute(draft->wrapping, CKA_PUBLIC_KEY_INFO);
    char number[RULES_TEXT_MECHANISM_ROOM];

    SAY(draft, "export ");
    say_by_unique_id(draft, draft->key);
    say_place(draft);
    if (draft->wrapping->object_class == CKO_PUBLIC_KEY && info != NULL) {
        SAY(draft, ", wrapped for the public key with the SHA-256 ");
        approval_text_sha256(draft->text, info->value);
    } else {
        SAY(draft, ", wrapped by ");
        say_by_unique_id(draft, draft->wrapping);
    }
    SAY(draft, ", with %s and any parameters",
        rules_text_mechanism(draft->message->wrap->mechanism->type, number));
}

/* ---- attributes ---- */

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

static void say_template(struct draft *draft, const struct object *object,
                         Quadhsm__Attribute *const *template, size_t count)
{
    SAY(draft, ": ");
    for (size_t i = 0; object != NULL && i < count; i++) {
        const struct audit_attribute *name = audit_attribute_find(template[i] -> type);
        const struct attribute *old = object_attribute(object, template[i] -> type);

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
        SAY(draft, "%s from ", name->name);
        say_attribute(draft, name->form, old != NULL ? old->value : (struct bytes){NULL, 0});
        SAY(draft, " to ");
        say_attribute(draft, name->form, wire_span(template[i] -> value));
    }
    phrase_end_clauses(draft);
}

void sentence_set_attributes(struct draft *draft)
{
    const Quadhsm__SetAttributes *set = draft->message->set_attributes;
    const struct object *object = find(draft, set->ref->id);
    const struct view_object *key =
        object != NULL
            ? view_named_key_of(draft->request->node->view, draft->message->partition.data, object)
            : NULL;

    SAY(draft, "change ");
    say_stored(draft, set->ref->id);
    if (key != NULL) {
        SAY(draft, ", which shares its state and its mark with ");
        phrase_object(draft, key->object, key->id);
    }
    say_template(draft, object, set->template_, set->n_template_);
}

void sentence_copy(struct draft *draft)
{
    const Quadhsm__CopyObject *copy = draft->message->copy;

    SAY(draft, "copy ");
    say_stored(draft, copy->ref->id);
    SAY(draft, ", and change in the copy");
    say_template(draft, find(draft, copy->ref->id), copy->template_, copy->n_template_);
}

/* ---- names ---- */

void sentence_key_name(struct draft *draft)
{
    const Quadhsm__KeyName *naming = draft->message->key_name;

    SAY(draft, "make ");
    say_stored(draft, naming->key);
    if (naming->public_key.len > 0) {
        SAY(draft, ", with ");
        phrase_object(draft, find(draft, naming->public_key), naming->public_key.data);
        SAY(draft, ",");
    }
    SAY(draft, " version 1 of the name ");
    approval_text_name(draft->text, naming->name);
}

void sentence_key_rotate(struct draft *draft)
{
    const Quadhsm__KeyRotate *rotate = draft->message->key_rotate;
    const struct view *view = draft->request->node->view;
    const struct directory_partition *partition =
        directory_partition(draft->directory, draft->message->partition.data);
    const struct view_object *head =
        partition != NULL
            ? view_named_head(view, partition,
                              (struct bytes){(const uint8_t *)rotate->name, strlen(rotate->name)})
            : NULL;
    const struct view_object *last =
        head != NULL ? view_named_last(view, partition, head->object) : NULL;

    SAY(draft, "rotate the name ");
    approval_text_name(draft->text, rotate->name);
    say_place(draft);
    if (last != NULL) {
        SAY(draft, ": a new key takes over from version %" PRIu64 ", ",
            named_version(last->object));
        phrase_object(draft, last->object, last->id);
    }
    if (rotate->if_revision != 0) {
        SAY(draft, ", only if the name still has revision %" PRIu64, rotate->if_revision);
    }
}

/* ---- destroying ---- */

void sentence_destroy(struct draft *draft)
{
    SAY(draft, "destroy ");
    say_stored(draft, draft->message->destroy->id);
    phrase_kept(draft);
}

/* Name an object by the sealed @value of its record. */
static void say_sealed(struct draft *draft, const uint8_t *id, struct bytes value)
{
    const struct directory_partition *partition =
        directory_partition(draft->directory, draft->message->partition.data);
    const struct keyring *keyring = view_keyring(draft->request->node->view);
    struct object *object = NULL;
    enum qh_err err = partition != NULL ? object_open(partition->key, keyring_cluster(keyring),
                                                      partition->id, id, value, false, &object)
                                        : QH_ENOTFOUND;

    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        draft->err = err;
    }
    phrase_object(draft, object, id);
    object_free(object);
}

struct search {
    const uint8_t *partition, *object;
    struct bytes value;
};

static bool visit_destroyed(void *data, const struct store_record *record)
{
    struct search *search = data;
    struct record_trash trash;

    if (record_key_is_trash(record->key, &trash) && trash.object != NULL &&
        memcmp(trash.partition, search->partition, PARTITION_ID_SIZE) == 0 &&
        memcmp(trash.object, search->object, OBJECT_ID_SIZE) == 0) {
        search->value = record->value;
    }
    return search->value.size == 0;
}

/* The object may be in the trash, or in a restored partition that the view has not loaded yet. */
static void say_zeroized(struct draft *draft, ProtobufCBinaryData id)
{
    struct search search = {.partition = draft->message->partition.data, .object = id.data};
    struct record_key key = record_key_object(search.partition, id.data);
    struct record_key prefix = record_prefix("k");
    struct store_record record;

    if (store_get(draft->store, record_key_bytes(&key), &record)) {
        search.value = record.value;
    } else {
        store_scan(draft->store, record_key_bytes(&prefix), (struct bytes){NULL, 0},
                   visit_destroyed, &search);
    }
    say_sealed(draft, id.data, search.value);
}

void sentence_zeroize(struct draft *draft)
{
    const Quadhsm__Zeroize *zeroize = draft->message->zeroize;

    SAY(draft, "zeroize ");
    if (draft->message->partition.len > 0) {
        say_zeroized(draft, zeroize->n_pair > 0 ? zeroize->pair[0] : zeroize->key);
        if (zeroize->n_pair > 0) {
            SAY(draft, " and ");
            say_zeroized(draft, zeroize->pair[1]);
        }
        say_place(draft);
    } else if (zeroize->cluster) {
        SAY(draft, "the whole cluster with all its partitions and keys");
    } else {
        phrase_partition(draft, zeroize->key.data);
        SAY(draft, " with all its keys and other objects");
    }
    SAY(draft, ", for good");
}

/* ---- the trash ---- */

/* Something can be in the trash more than once, so the end of its period is a part of its name. */
static void say_item(struct draft *draft, const Quadhsm__KeptItem *item)
{
    const ProtobufCBinaryData *partition = &draft->message->partition;
    struct record_key key =
        partition->len > 0
            ? record_key_destroyed(item->until_unix_s, partition->data, item->id.data)
            : record_key_deleted(item->until_unix_s, item->id.data);
    struct store_record record = {.value = {NULL, 0}};

    /* The handler may have stopped before this item. */
    if (!store_get(draft->store, record_key_bytes(&key), &record)) {
        draft->err = QH_ENOTFOUND;
        draft->detail = "it cannot be restored: the period for which it was kept may be over";
        return;
    }
    phrase_clause(draft);
    if (partition->len > 0) {
        say_sealed(draft, item->id.data, record.value);
    } else {
        phrase_partition_sealed(draft, item->id.data, record.value);
        SAY(draft, " with all its keys and other objects");
    }
    SAY(draft, ", kept until ");
    approval_text_time(draft->text, item->until_unix_s);
}

void sentence_kept_restore(struct draft *draft)
{
    const Quadhsm__KeptRestore *restore = draft->message->kept_restore;

    SAY(draft, restore->discard ? "purge for good, from the trash" : "restore from the trash");
    if (draft->message->partition.len > 0) {
        SAY(draft, " of ");
        phrase_partition(draft, draft->message->partition.data);
    }
    SAY(draft, ": ");
    if (draft->whole_trash) {
        SAY(draft, "all objects that were destroyed before this approval was asked for");
        return;
    }
    for (size_t i = 0; i < restore->n_items; i++) {
        say_item(draft, restore->items[i]);
    }
    if (restore->rename[0] != '\0' && !restore->discard && draft->message->partition.len == 0) {
        SAY(draft, ", under the new name ");
        approval_text_name(draft->text, restore->rename);
    }
}
