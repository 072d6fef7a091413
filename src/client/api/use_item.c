/* Makes the Use of one item and takes its answer. A use by name is a call with one such item. */
#include "client/api/use_item.h"

#include <sodium.h>
#include <string.h>

#include "base/key_name.h"
#include "client/api/functions.h"
#include "client/api/token.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "client/core/output.h"
#include "client/core/use_receipt.h"
#include "wire/frame.h"
#include "wire/key_reach.h"

static bool lacks_parameter(const struct quadhsm_mechanism *mechanism)
{
    const struct bytes parameters[] = {
        {mechanism->iv, message_has_node_iv(mechanism) ? 0 : mechanism->iv_size},
        {mechanism->aad, mechanism->aad_size},
        {mechanism->label, mechanism->label_size},
        {mechanism->public_data, mechanism->public_data_size},
        {mechanism->shared_data, mechanism->shared_data_size},
        {mechanism->hkdf_salt, mechanism->hkdf_salt_size},
        {mechanism->info, mechanism->info_size},
    };

    for (size_t i = 0; i < sizeof parameters / sizeof parameters[0]; i++) {
        if (parameters[i].base == NULL && parameters[i].size > 0) {
            return true;
        }
    }
    return false;
}

/* Returns NULL if the item is well-formed. */
static const char *fault_of(const struct quadhsm_item *item)
{
    const struct quadhsm_use *use = &item->use;

    if (item->key != NULL && (use->name != NULL || use->version != 0)) {
        return "an item has either a key, or a name and a version: set the others to zero";
    }
    if (item->key == NULL &&
        (use->name == NULL ||
         !key_reach_is_name((struct bytes){(const uint8_t *)use->name, strlen(use->name)}))) {
        return key_name_rule;
    }
    if ((unsigned)use->kind > QUADHSM_DECRYPT) {
        return "this use of a key is not known";
    }
    if (use->mechanism == NULL) {
        return "a use needs a mechanism";
    }
    if (lacks_parameter(use->mechanism)) {
        return "a parameter of the mechanism is NULL, although its size is not 0";
    }
    if ((use->data == NULL && use->data_size > 0) ||
        (use->signature == NULL && use->signature_size > 0) ||
        (item->out == NULL && item->room > 0 && use->kind != QUADHSM_VERIFY)) {
        return "data, signature or out is NULL, although its size is not 0";
    }
    return NULL;
}

QH_RESULT use_item_check(const struct quadhsm_item *item)
{
    const char *fault = fault_of(item);

    if (fault != NULL) {
        error_set_detail("%s", fault);
        return QH_EINVAL;
    }
    if (item->use.signature_size > USE_DATA_SIZE_MAX) {
        error_set_detail("no key makes a signature of %zu bytes", item->use.signature_size);
        return QH_ESIGNATURESIZE;
    }
    return QH_OK;
}

QH_RESULT use_item_fill(const struct quadhsm_item *item, struct use_item *ret_message)
{
    const struct quadhsm_use *use = &item->use;
    Quadhsm__Use message = QUADHSM__USE__INIT;
    enum qh_err err = message_check_whole(use->data_size);

    if (err != QH_OK) {
        return err;
    }
    if (item->key != NULL) {
        ret_message->ref = message_object_ref(item->key);
        message.ref = &ret_message->ref;
    } else {
        message.name = message_bytes(use->name, strlen(use->name));
        message.version = use->version;
    }
    ret_message->mechanism = message_mechanism(use->mechanism);
    message.kind = (Quadhsm__UseKind)use->kind;
    message.mechanism = &ret_message->mechanism;
    message.data = message_bytes(use->data, use->data_size);
    message.signature = message_bytes(use->signature, use->signature_size);
    message.size_query = use->kind != QUADHSM_VERIFY && item->room == 0;
    ret_message->use = message;
    return QH_OK;
}

/* A use by name follows this handle's own rotations and settings, but waits for no other change. */
uint64_t use_item_revision(const struct quadhsm_token *token, const struct quadhsm_item *item)
{
    return item->key != NULL ? item->key->revision
                             : atomic_load(&token_handle(token)->objects_revision);
}

void use_item_id(const uint8_t base[ONCE_ID_SIZE], uint64_t number, uint8_t ret_id[ONCE_ID_SIZE])
{
    memcpy(ret_id, base, ONCE_ID_SIZE);
    for (size_t i = 0; i < sizeof number; i++) {
        ret_id[i] ^= (uint8_t)(number >> (8 * i));
    }
}

QH_RESULT use_item_take_version(const Quadhsm__Output *output, struct quadhsm_used *used)
{
    const Quadhsm__VersionUsed *version = output != NULL ? output->version : NULL;

    if (version == NULL || version->id.len != sizeof used->id) {
        return QH_EMALFORMED;
    }
    used->version = version->version;
    used->created_unix_s = version->created_unix_s;
    memcpy(used->id, version->id.data, sizeof used->id);
    return QH_OK;
}

QH_RESULT use_item_take(const Quadhsm__Output *output, struct quadhsm_item *item)
{
    const struct output buffer = {item->out, item->room, &item->used.size};
    enum qh_err err = item->use.kind != QUADHSM_VERIFY ? output_copy(output, &buffer) : QH_OK;

    return err != QH_OK || item->key != NULL ? err : use_item_take_version(output, &item->used);
}

void use_item_explain(struct quadhsm *handle, const Quadhsm__UseResult *result)
{
    error_set_detail("%s", result->detail);
    error_set_reason(detail_reason_of(result->error, result->reason, result->detail));
    handle_name_client(handle, (enum qh_err)result->error);
}

static struct use_item_key key_of(const Quadhsm__Output *output)
{
    if (output == NULL || output->version == NULL) {
        return (struct use_item_key){0};
    }
    return (struct use_item_key){.bits = output->version->bits, .wraps = output->version->wraps};
}

int use_item_call(struct quadhsm_token *token, const struct quadhsm_use *use, void *out,
                  size_t room, struct quadhsm_used *ret_used, struct use_item_key *ret_key)
{
    struct quadhsm_item item = {.use = *use, .out = out, .room = room};
    struct use_item message;
    Quadhsm__Request request = MESSAGE_REQUEST(USE, use, &message.use);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    bool receipt = use_receipt_begin();
    struct client_ticket context;
    enum qh_err err;

    error_clear();
    err = use_item_check(&item);
    if (err == QH_OK) {
        err = use_item_fill(&item, &message);
    }
    if (err != QH_OK) {
        return error_public(err);
    }
    token_take_context(token, &context);
    message.use.context_ticket = message_bytes(context.ticket, context.ticket_size);
    message.use.receipt = receipt;
    request.min_revision = use_item_revision(token, &item);
    err = token_call(token, &request, &response);
    sodium_memzero(&context, sizeof context);
    if (err != QH_OK) {
        return error_public(err);
    }
    err = use_item_take(output_of(response), &item);
    if (err == QH_OK) {
        use_receipt_keep(response);
        *ret_used = item.used;
        *ret_key = key_of(output_of(response));
    } else if (err == QH_EROOM) {
        ret_used->size = item.used.size;
    }
    return error_public(err);
}

int impl_quadhsm_use_name(struct quadhsm_token *token, const struct quadhsm_use *use, void *out,
                          size_t room, struct quadhsm_used *ret_used)
{
    struct use_item_key key;

    return use_item_call(token, use, out, room, ret_used, &key);
}
