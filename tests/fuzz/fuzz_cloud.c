/* Fuzzes the paths, the signatures and the JSON of both clouds. An input is a request of HTTP,
 * whose body is all that follows the headers. In place of a cluster every use succeeds, and no key
 * can be read. A call ends with either an output or a fault that its cloud has a name for. */
#include <string.h>

#include "client/api/resolve.h"
#include "base/assert.h"
#include "base/key_name.h"
#include "client/api/use_item.h"
#include "gateway/azure/azure.h"
#include "gateway/core/work.h"
#include "gateway/xks/xks.h"
#include "tests/fuzz/fuzz.h"

#define NOW_UNIX_S UINT64_C(1767225600) /* 20260101T000000Z, as in the corpus */

__typeof__(use_item_call) __wrap_use_item_call;
__typeof__(quadhsm_find_name) __wrap_quadhsm_find_name;
__typeof__(quadhsm_find) __wrap_quadhsm_find;
__typeof__(resolve_call) __wrap_resolve_call;
__typeof__(quadhsm_read) __wrap_quadhsm_read;
__typeof__(work_caller) __wrap_work_caller;

/* This pads like GCM with its IV, so that a ciphertext opens again. */
int __wrap_use_item_call(struct quadhsm_token *token, const struct quadhsm_use *use, void *out,
                         size_t room, struct quadhsm_used *ret_used, struct use_item_key *ret_key)
{
    bool encrypts = use->kind == QUADHSM_ENCRYPT;
    size_t size = encrypts ? use->data_size + 28 : use->data_size - 28;

    (void)token;
    QH_ASSERT(key_name_valid((struct bytes){(const uint8_t *)use->name, strlen(use->name)}));
    QH_ASSERT(use->version > 0 || encrypts);
    if (!encrypts && use->data_size < 28) {
        return QUADHSM_ECIPHERTEXTSIZE;
    }
    QH_ASSERT(size <= room);
    memset(out, 0, room);
    memcpy(out, use->data, encrypts ? use->data_size : size);
    *ret_used = (struct quadhsm_used){.size = size, .version = 1 + (uint32_t)use->data_size % 3};
    *ret_key = (struct use_item_key){.bits = use->data_size % 2 == 0 ? 256 : 0};
    return QUADHSM_OK;
}

int __wrap_quadhsm_find_name(struct quadhsm_token *token, const char *name,
                             struct quadhsm_object **ret_name)
{
    (void)token;
    (void)ret_name;
    QH_ASSERT(strlen(name) <= QUADHSM_NAME_SIZE_MAX);
    return QUADHSM_ENOTFOUND;
}

int __wrap_quadhsm_find(struct quadhsm_token *token, const struct quadhsm_attribute *attributes,
                        size_t count, size_t limit, struct quadhsm_object ***ret_list,
                        size_t *ret_count)
{
    (void)token;
    (void)attributes;
    (void)count;
    (void)limit;
    *ret_list = NULL;
    *ret_count = 0;
    return QUADHSM_ECONN;
}

int __wrap_resolve_call(struct quadhsm_token *token, struct resolve_question question,
                        struct resolve_answer *ret_answer)
{
    (void)token;
    (void)ret_answer;
    QH_ASSERT(question.text.size <= QUADHSM_NAME_SIZE_MAX);
    return QUADHSM_ECONN;
}

int __wrap_quadhsm_read(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE],
                        struct quadhsm_object **ret_object)
{
    (void)token;
    (void)id;
    (void)ret_object;
    return QUADHSM_ECONN;
}

uint64_t __wrap_work_caller(const struct work_pool *pool, struct bytes name)
{
    (void)pool;
    return name.size;
}

static void try_cloud(const struct proxy_cloud *cloud, const char *target, struct bytes body)
{
    static const struct gateway gateway;
    static const struct login login;
    struct proxy_call call = {.gateway = &gateway, .login = &login};

    if (cloud->route(&call, target) && proxy_call_parse(&call, body)) {
        QH_ASSERT(call.prefix.base == (const uint8_t *)target);
        QH_ASSERT(call.operation->has_key == (call.key[0] != '\0'));
        call.operation->run(&call);
    }
    QH_ASSERT(call.fault != PROXY_NO_FAULT ? cloud->faults[call.fault].status >= 400
                                           : json_object_size(call.output) > 0);
    for (const char *at = call.message; *at != '\0'; at++) {
        QH_ASSERT(*at >= ' ' && *at <= '~');
    }
    proxy_call_release(&call);
}

/* No input has the signature for this key. */
static void try_signature(const struct message *message)
{
    static const uint8_t key[CREDENTIAL_SIGNING_KEY_SIZE] = "a key that has signed nothing";
    struct credential_scope scope;

    if (xks_cloud.read_scope(message, NOW_UNIX_S, &scope) == NULL) {
        QH_ASSERT(strlen(scope.access_key_id) >= 20 && scope.region[0] != '\0');
        QH_ASSERT(scope.day == NOW_UNIX_S / 86400 || scope.day == NOW_UNIX_S / 86400 - 1);
    }
    QH_ASSERT(!xks_cloud.verify(message, key));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct message message = {0};
    size_t used = message_feed(&message, (struct bytes){data, size});

    if (message.state == MESSAGE_COMPLETE && size <= PROXY_BODY_SIZE_MAX) {
        struct bytes body = {data + used, size - used};

        try_signature(&message);
        try_cloud(&xks_cloud, message_target(&message), body);
        try_cloud(&azure_cloud, message_target(&message), body);
    }
    message_clear(&message);
    return 0;
}
