/* The keys of a cloud's requests. See proxy_key.h. */
#include "gateway/cloud/proxy_key.h"

#include <string.h>

#include "base/key_name.h"
#include "base/scoped.h"
#include "base/text.h"
#include "client/api/attribute.h"
#include "client/api/resolve.h"
#include "client/call/latest.h"

bool proxy_key_name(struct proxy_call *call, struct bytes part)
{
    if (!key_name_valid(part)) {
        return false;
    }
    memcpy(call->key, part.base, part.size);
    call->key[part.size] = '\0';
    return true;
}

/* A search also succeeds if another request has just lost the login, so the role is checked. */
bool proxy_key_is_named(struct proxy_call *call)
{
    const struct resolve_question question = {.text = text_bytes(call->key),
                                              .as = QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME};
    SCOPED(resolve_answer_close) struct resolve_answer answer = {.list = NULL};
    int err;

    latest_for_thread(LATEST_NEAREST);
    err = resolve_call(call->login->token, question, &answer);
    latest_for_thread(LATEST_USUAL);
    if (!proxy_call_check(call, err)) {
        return false;
    }
    if (quadhsm_token_role(call->login->token) == QUADHSM_ROLE_NONE) {
        return proxy_call_fail_with(call, QUADHSM_ETICKET, "");
    }
    return answer.count > 0;
}

static int find_version(struct quadhsm_token *token, const struct quadhsm_object *head,
                        uint64_t version, struct quadhsm_object **ret_object)
{
    const struct quadhsm_attribute *own = quadhsm_object_attribute(head, QUADHSM_CKA_SERIES);
    uint8_t series[KEY_NAME_SERIES_SIZE + 1] = {[KEY_NAME_SERIES_SIZE] = KEY_NAME_KEY};
    struct quadhsm_attribute wanted[2];
    struct quadhsm_object **found;
    size_t count;
    int err;

    if (own != NULL && own->size >= KEY_NAME_SERIES_SIZE) {
        memcpy(series, own->value, KEY_NAME_SERIES_SIZE);
    }
    wanted[0] = quadhsm_bytes(QUADHSM_CKA_SERIES, series, sizeof series);
    wanted[1] = quadhsm_number(QUADHSM_CKA_VERSION, version);
    err = quadhsm_find(token, wanted, 2, 1, &found, &count);
    if (err != QUADHSM_OK) {
        return err;
    }
    *ret_object = count > 0 ? found[0] : NULL;
    quadhsm_objects_free(found, 0);
    return count > 0 ? QUADHSM_OK : QUADHSM_ENOTFOUND;
}

static int find(const struct proxy_call *call, uint64_t version, struct proxy_key *ret_key)
{
    struct quadhsm_object *head;
    int err = quadhsm_find_name(call->login->token, call->key, &head);

    if (err != QUADHSM_OK) {
        return err;
    }
    if (version == 0) {
        (void)quadhsm_object_number(head, QUADHSM_CKA_VERSION, &version);
    }
    err = find_version(call->login->token, head, version, &ret_key->object);
    if (err == QUADHSM_OK) {
        ret_key->active =
            attribute_number(ret_key->object, QUADHSM_CKA_STATE, QUADHSM_ACTIVE) == QUADHSM_ACTIVE;
        ret_key->disabled = quadhsm_object_flag(head, QUADHSM_CKA_DISABLED) ||
                            quadhsm_object_flag(ret_key->object, QUADHSM_CKA_DISABLED);
    }
    quadhsm_object_free(head);
    return err;
}

bool proxy_key_find(struct proxy_call *call, uint32_t version, struct proxy_key *ret_key)
{
    int err;

    if (call->fault != PROXY_NO_FAULT) {
        return false;
    }
    err = find(call, version, ret_key);
    if (err == QUADHSM_ENOTFOUND && quadhsm_error_detail()[0] == '\0') {
        (void)proxy_call_fail(call, PROXY_NO_KEY, "%s lacks this version; see quadhsm key versions",
                              call->key);
    }
    return proxy_call_check(call, err);
}

unsigned proxy_key_bits(const struct quadhsm_object *key, uint64_t *ret_type)
{
    *ret_type = attribute_number(key, QUADHSM_CKA_KEY_TYPE, UINT64_MAX);
    if (*ret_type == QUADHSM_CKK_RSA) {
        return 8 * (unsigned)attribute_bytes(key, QUADHSM_CKA_MODULUS).size;
    }
    return *ret_type == QUADHSM_CKK_AES
               ? 8 * (unsigned)attribute_number(key, QUADHSM_CKA_VALUE_LEN, 0)
               : 0;
}

/* The nodes have one error for a key in the wrong state and for a key without this use. */
static void refine(struct proxy_call *call, enum quadhsm_use_kind kind, uint32_t version)
{
    struct proxy_key key;
    uint64_t type;

    if (find(call, version, &key) != QUADHSM_OK) {
        return;
    }
    (void)proxy_key_bits(key.object, &type);
    if (!quadhsm_object_flag(key.object, kind == QUADHSM_ENCRYPT && type == QUADHSM_CKK_AES
                                             ? QUADHSM_CKA_ENCRYPT
                                             : QUADHSM_CKA_DECRYPT)) {
        call->fault = PROXY_KEY_USAGE;
    }
    quadhsm_object_free(key.object);
}

bool proxy_key_use(struct proxy_call *call, enum quadhsm_use_kind kind, uint32_t version,
                   const struct quadhsm_mechanism *mechanism, struct bytes data, uint8_t *out,
                   struct proxy_used *ret_used)
{
    const struct quadhsm_use use = {.kind = kind,
                                    .name = call->key,
                                    .version = version,
                                    .mechanism = mechanism,
                                    .data = data.base,
                                    .data_size = data.size};

    if (call->fault != PROXY_NO_FAULT) {
        return false;
    }
    if (proxy_call_check(call, use_item_call(call->login->token, &use, out,
                                             data.size + PROXY_KEY_GROWTH_MAX, &ret_used->result,
                                             &ret_used->key))) {
        return true;
    }
    if (call->err == QUADHSM_EKEYUSE) {
        refine(call, kind, version);
    }
    return false;
}
