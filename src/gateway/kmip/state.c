/* Activate, Revoke and Destroy. The nodes record the time of each step, so a request that is
 * repeated after an approval asks for the same change. */
#include "base/key_name.h"
#include "client/api/conditional.h"
#include "gateway/kmip/verbs.h"

#define STATE_MESSAGE_SIZE_MAX 256u /* bytes of a Revocation Message that are kept */

enum { KEY_COMPROMISE = 2, CA_COMPROMISE = 3 };

static const struct schema_field id_fields[] = {ITEM_ID_FIELD, {0}};

static uint64_t state_at_nodes(const struct item *item)
{
    return attribute_number(item->object, QUADHSM_CKA_STATE, QUADHSM_ACTIVE);
}

static bool step(struct item *item, enum quadhsm_state state)
{
    struct managed_template *template = &item->template;

    if (!managed_put_attrs(template, &item->managed.attrs, item->object, QUADHSM_TAGS_SIZE_MAX,
                           &item->fault)) {
        return false;
    }
    if (template->count > 0 && template->list[template->count - 1].type == QUADHSM_CKA_STATE) {
        template->count--;
    }
    if (state_at_nodes(item) != state) {
        managed_put_number(template, QUADHSM_CKA_STATE, state);
    }
    if (!item_save(item)) {
        return false;
    }
    item_put_id(item, item->object->id);
    return true;
}

static bool activate(struct item *item)
{
    if (!item_load_own(item)) {
        return false;
    }
    if (item->managed.state != QUADHSM_PRE_ACTIVE) {
        return fault_set(&item->fault, FAULT_WRONG_STATE,
                         "the object is %s already; activate only a pre-active one",
                         key_name_state(item->managed.state));
    }
    if (attrs_find(&item->managed.attrs, KMIP_ACTIVATION_DATE) != NULL) {
        (void)attrs_set_number(&item->managed.attrs, KMIP_ACTIVATION_DATE, item->now_s);
    }
    return step(item, QUADHSM_ACTIVE);
}

const struct item_operation state_activate = {0x12, "activate", activate, id_fields, ITEM_ID_SIZE};

/* A long message must not stop a revocation, so it is cut before a character. */
static bool note_reason(struct item *item, struct ttlv reason)
{
    struct ttlv message = ttlv_find(reason, KMIP_REVOCATION_MESSAGE);
    struct ttlv_writer writer = {.failed = false};

    while (message.value.size > STATE_MESSAGE_SIZE_MAX) {
        do {
            message.value.size--;
        } while (message.value.size > 0 && (message.value.base[message.value.size] & 0xc0) == 0x80);
    }
    ttlv_put_number(&writer, KMIP_REVOCATION_REASON_CODE, TTLV_ENUMERATION,
                    ttlv_find_number(reason, KMIP_REVOCATION_REASON_CODE, 0));
    if (message.tag != 0) {
        ttlv_put(&writer, message.tag, message.type, message.value);
    }
    attrs_remove_all(&item->managed.attrs, KMIP_REVOCATION_REASON);
    (void)attrs_add(&item->managed.attrs, KMIP_REVOCATION_REASON,
                    (struct bytes){writer.buffer.base, writer.buffer.size});
    wipe_clear(&writer.buffer);
    return !writer.failed || fault_of_call(&item->fault, QUADHSM_ENOMEM, "");
}

/* Unlike the standard, this also deactivates a pre-active object, because clients that never
 * activate still revoke before they destroy. */
static bool revoke_object(struct item *item)
{
    struct ttlv reason = ttlv_find(item->payload, KMIP_REVOCATION_REASON);
    int64_t code = ttlv_find_number(reason, KMIP_REVOCATION_REASON_CODE, 0);
    bool compromised = code == KEY_COMPROMISE || code == CA_COMPROMISE;
    enum quadhsm_state state = compromised ? QUADHSM_COMPROMISED : QUADHSM_DEACTIVATED;
    struct attrs *attrs = &item->managed.attrs;

    if (!item_load_own(item)) {
        return false;
    }
    if (state_at_nodes(item) >= state) {
        return fault_set(&item->fault, FAULT_WRONG_STATE,
                         "the object is %s already; keep it to decrypt, or destroy it",
                         key_name_state(item->managed.state));
    }
    if (compromised) {
        (void)attrs_set_number(attrs, KMIP_COMPROMISE_OCCURRENCE_DATE,
                               ttlv_find_number(item->payload, KMIP_COMPROMISE_OCCURRENCE_DATE,
                                                attrs_number(attrs, KMIP_INITIAL_DATE, 0)));
    } else if (item->managed.state != QUADHSM_DEACTIVATED) {
        attrs_remove_all(attrs, KMIP_DEACTIVATION_DATE);
    }
    return note_reason(item, reason) && step(item, state);
}

static const struct schema_field revoke_fields[] = {
    ITEM_ID_FIELD,
    {KMIP_REVOCATION_REASON, TTLV_STRUCTURE, .flags = SCHEMA_REQUIRED,
     .fields = attrs_revocation_fields},
    {KMIP_COMPROMISE_OCCURRENCE_DATE, .type = TTLV_DATE_TIME},
    {0},
};
const struct item_operation state_revoke = {0x13, "revoke", revoke_object, revoke_fields,
                                            ITEM_ID_SIZE};

static bool destroy(struct item *item)
{
    if (!item_load_own(item)) {
        return false;
    }
    if (item->managed.state == QUADHSM_ACTIVE) {
        return fault_set(&item->fault, FAULT_WRONG_STATE, "the object is active; revoke it first");
    }
    if (!fault_check(&item->fault, conditional_destroy(item->token, item->object))) {
        return false;
    }
    item_put_id(item, item->object->id);
    return true;
}

const struct item_operation state_destroy = {0x14, "destroy", destroy, id_fields, ITEM_ID_SIZE};
