/* Fuzzes the messages of KMIP. An input is one request. In place of a cluster there is one key,
 * which has any id and keeps the attributes that the batch gives it. Each response is well-formed,
 * and says why an item has failed. The gateway writes only valid tags. */
#include <stdlib.h>
#include <string.h>

#include "client/api/resolve.h"
#include "base/assert.h"
#include "base/tags.h"
#include "client/api/conditional.h"
#include "gateway/kmip/envelope.h"
#include "tests/fuzz/fuzz.h"

static struct quadhsm_attribute attributes[2 * MANAGED_TEMPLATE_COUNT_MAX];
static struct quadhsm_object key = {.attributes = attributes};

__typeof__(quadhsm_token_role) __wrap_quadhsm_token_role;
__typeof__(quadhsm_object_free) __wrap_quadhsm_object_free;
__typeof__(quadhsm_objects_free) __wrap_quadhsm_objects_free;
__typeof__(quadhsm_read) __wrap_quadhsm_read;
__typeof__(quadhsm_find_page) __wrap_quadhsm_find_page;
__typeof__(resolve_call) __wrap_resolve_call;
__typeof__(quadhsm_create) __wrap_quadhsm_create;
__typeof__(quadhsm_generate) __wrap_quadhsm_generate;
__typeof__(conditional_replace) __wrap_conditional_replace;
__typeof__(quadhsm_set_attributes_if) __wrap_quadhsm_set_attributes_if;
__typeof__(conditional_destroy) __wrap_conditional_destroy;
__typeof__(quadhsm_hand_out) __wrap_quadhsm_hand_out;
__typeof__(quadhsm_encrypt) __wrap_quadhsm_encrypt;
__typeof__(quadhsm_decrypt) __wrap_quadhsm_decrypt;

/* The gateway may still point into a value that was replaced, so all stay until the input ends. */
static void *blocks[2 * MANAGED_TEMPLATE_COUNT_MAX * ENVELOPE_ITEMS_MAX];
static size_t block_count;

static void put(struct quadhsm_attribute attribute)
{
    void *copy = malloc(attribute.size + 1);
    size_t at = 0;

    QH_ASSERT(copy != NULL);
    blocks[block_count++] = copy;
    attribute.value = memcpy(copy, attribute.value, attribute.size);
    QH_ASSERT(attribute.type != QUADHSM_CKA_TAGS ||
              tags_valid((struct bytes){copy, attribute.size}));
    while (at < key.attribute_count && attributes[at].type < attribute.type) {
        at++;
    }
    if (at == key.attribute_count || attributes[at].type != attribute.type) {
        memmove(attributes + at + 1, attributes + at,
                (key.attribute_count++ - at) * sizeof *attributes);
    }
    attributes[at] = attribute;
}

enum quadhsm_role __wrap_quadhsm_token_role(struct quadhsm_token *token)
{
    (void)token;
    return QUADHSM_CO;
}

void __wrap_quadhsm_object_free(struct quadhsm_object *object)
{
    QH_ASSERT(object == NULL || object == &key);
}

void __wrap_quadhsm_objects_free(struct quadhsm_object **list, size_t count)
{
    QH_ASSERT(count == 0 || list[0] == &key);
}

int __wrap_quadhsm_read(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE],
                        struct quadhsm_object **ret_object)
{
    (void)token;
    (void)id;
    *ret_object = &key;
    return key.attribute_count > 0 ? QUADHSM_OK : QUADHSM_ENOTFOUND;
}

int __wrap_quadhsm_find_page(struct quadhsm_token *token, const struct quadhsm_attribute *wanted,
                             size_t count, const struct quadhsm_place *after, size_t limit,
                             struct quadhsm_object ***ret_list, size_t *ret_count, bool *ret_more)
{
    static struct quadhsm_object *list[] = {&key};

    (void)token;
    (void)limit;
    QH_ASSERT(count > 0 && wanted[0].type == QUADHSM_CKA_CLASS);
    *ret_list = list;
    *ret_count = 1;
    *ret_more = after == NULL;
    return QUADHSM_OK;
}

int __wrap_resolve_call(struct quadhsm_token *token, struct resolve_question question,
                        struct resolve_answer *ret_answer)
{
    return __wrap_quadhsm_find_page(token, question.object_class, 1, &(struct quadhsm_place){0}, 0,
                                    &ret_answer->list, &ret_answer->count, &ret_answer->more);
}

int __wrap_quadhsm_set_attributes_if(struct quadhsm_token *token,
                                     const struct quadhsm_object *object,
                                     const struct quadhsm_attribute *given, size_t count,
                                     struct quadhsm_object **ret_object)
{
    (void)token;
    QH_ASSERT(object == &key);
    for (size_t i = 0; i < count; i++) {
        for (size_t before = 0; before < i; before++) {
            QH_ASSERT(given[before].type != given[i].type);
        }
        put(given[i]);
    }
    *ret_object = &key;
    return QUADHSM_OK;
}

int __wrap_quadhsm_create(struct quadhsm_token *token, const struct quadhsm_attribute *given,
                          size_t count, struct quadhsm_object **ret_object)
{
    key.attribute_count = 0;
    put(quadhsm_number(QUADHSM_CKA_CREATED_AT, 1));
    put(quadhsm_flag(QUADHSM_CKA_LOCAL, true));
    put(quadhsm_bytes(QUADHSM_CKA_REPLACES, key.id, sizeof key.id));
    return __wrap_quadhsm_set_attributes_if(token, &key, given, count, ret_object);
}

int __wrap_quadhsm_generate(struct quadhsm_token *token, const struct quadhsm_mechanism *mechanism,
                            const struct quadhsm_attribute *given, size_t count,
                            struct quadhsm_object **ret_object)
{
    QH_ASSERT(mechanism->type != 0);
    return __wrap_quadhsm_create(token, given, count, ret_object);
}

int __wrap_conditional_replace(struct quadhsm_token *token, const struct quadhsm_object *old,
                               const struct quadhsm_attribute *changes, size_t change_count,
                               const struct quadhsm_mechanism *mechanism,
                               const struct quadhsm_attribute *given, size_t count,
                               struct quadhsm_object **ret_object)
{
    (void)__wrap_quadhsm_set_attributes_if(token, old, changes, change_count, ret_object);
    return __wrap_quadhsm_generate(token, mechanism, given, count, ret_object);
}

int __wrap_conditional_destroy(struct quadhsm_token *token, const struct quadhsm_object *object)
{
    (void)token;
    QH_ASSERT(object == &key);
    key.attribute_count = 0;
    return QUADHSM_OK;
}

int __wrap_quadhsm_hand_out(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE],
                            void *out, size_t room, size_t *ret_size,
                            struct quadhsm_object **ret_object)
{
    memset(out, 7, room);
    *ret_size = 17;
    return __wrap_quadhsm_read(token, id, ret_object);
}

int __wrap_quadhsm_decrypt(struct quadhsm_token *token, const struct quadhsm_object *object,
                           const struct quadhsm_mechanism *mechanism, const void *data,
                           size_t data_size, void *out, size_t room, size_t *ret_size)
{
    (void)token;
    QH_ASSERT(object == &key && mechanism->type != 0);
    QH_ASSERT(room >= data_size + 28);
    memset(out, 0, room);
    memcpy(out, data, data_size);
    *ret_size = data_size;
    return QUADHSM_OK;
}

int __wrap_quadhsm_encrypt(struct quadhsm_token *token, const struct quadhsm_object *object,
                           const struct quadhsm_mechanism *mechanism, const void *data,
                           size_t data_size, void *out, size_t room, size_t *ret_size)
{
    int err =
        __wrap_quadhsm_decrypt(token, object, mechanism, data, data_size, out, room, ret_size);

    *ret_size += 28;
    return err;
}

static void check_response(struct envelope *envelope)
{
    struct bytes rest = {envelope->response.buffer.base, envelope->response.buffer.size};
    struct ttlv message, item;
    unsigned count = 0;

    QH_ASSERT(!envelope->response.failed);
    QH_ASSERT(ttlv_check(rest) == NULL);
    QH_ASSERT(ttlv_next(&rest, &message) && rest.size == 0);
    rest = message.value;
    for (; ttlv_next_of(&rest, KMIP_BATCH_ITEM, &item); count++) {
        bool failed = ttlv_find_number(item, KMIP_RESULT_STATUS, -1) != 0;

        QH_ASSERT(failed == (ttlv_find(item, KMIP_RESULT_MESSAGE).value.size > 0));
        QH_ASSERT(failed == (ttlv_find(item, KMIP_RESPONSE_PAYLOAD).tag == 0));
        QH_ASSERT(ttlv_find_number(item, KMIP_RESULT_REASON, 0) == envelope->results[count].reason);
    }
    QH_ASSERT(count > 0);
    QH_ASSERT(count ==
              ttlv_find_number(ttlv_find(message, KMIP_RESPONSE_HEADER), KMIP_BATCH_COUNT, 0));
    envelope_clear(envelope);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct fault fault = {.reason = FAULT_AUTHENTICATION, .message = "no"};
    static struct envelope envelope;

    QH_ASSERT(envelope_serve(&envelope, (struct bytes){data, size}, NULL, true));
    check_response(&envelope);
    envelope_refuse(&envelope, (struct bytes){data, size}, &fault);
    check_response(&envelope);
    key.attribute_count = 0;
    while (block_count > 0) {
        free(blocks[--block_count]);
    }
    return 0;
}
