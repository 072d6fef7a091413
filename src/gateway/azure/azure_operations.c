/* The four operations of Azure's proxy API. Azure's keys are only data to the cluster, so wrapping
 * and unwrapping are encrypting and decrypting there. */
#include "gateway/azure/azure.h"

#include <string.h>

#include "base/version.h"
#include "gateway/cloud/proxy_key.h"

static bool read_context(struct proxy_call *call)
{
    return proxy_call_refer(call, "request_context", "correlation_id");
}

static bool read_algorithm(struct proxy_call *call, struct quadhsm_mechanism *ret_mechanism)
{
    const char *name = proxy_call_text(call, call->input, "alg");

    if (strcmp(name, "A256KW") == 0) {
        *ret_mechanism = (struct quadhsm_mechanism){.type = QUADHSM_CKM_AES_KEY_WRAP};
    } else if (strcmp(name, "A256KWP") == 0) {
        *ret_mechanism = (struct quadhsm_mechanism){.type = QUADHSM_CKM_AES_KEY_WRAP_KWP};
    } else if (strcmp(name, "RSA-OAEP-256") == 0) {
        *ret_mechanism = quadhsm_mechanism_oaep(QUADHSM_CKM_SHA256);
    } else if (strcmp(name, "RSA-OAEP") == 0) {
        *ret_mechanism = quadhsm_mechanism_oaep(QUADHSM_CKM_SHA_1);
    } else {
        return proxy_call_fail(call, PROXY_INVALID,
                               "alg must be A256KW, A256KWP, RSA-OAEP-256 or RSA-OAEP");
    }
    return true;
}

/* The cluster wraps its own keys with the same algorithms. If a key could do both, unwrapkey would
 * open an exported key. */
static bool is_fit(struct proxy_call *call, bool aes, struct use_item_key key)
{
    if (aes ? key.bits != 256 : key.bits != 2048 && key.bits != 3072 && key.bits != 4096) {
        return proxy_call_fail(call, PROXY_KEY_USAGE,
                               "Azure takes only aes:256, rsa:2048, rsa:3072 and rsa:4096; make "
                               "such a key");
    }
    if (key.wraps) {
        return proxy_call_fail(call, PROXY_KEY_USAGE,
                               "this key may wrap or unwrap keys of the cluster; give Azure a key "
                               "that only encrypts and decrypts");
    }
    return true;
}

static bool object_is_fit(struct proxy_call *call, const struct quadhsm_object *object)
{
    uint64_t type;
    const struct use_item_key key = {.bits = proxy_key_bits(object, &type),
                                     .wraps = quadhsm_object_flag(object, QUADHSM_CKA_WRAP) ||
                                              quadhsm_object_flag(object, QUADHSM_CKA_UNWRAP)};

    return is_fit(call, type == QUADHSM_CKK_AES, key);
}

/* A node of an older release does not describe the key in its answer. */
static bool read_is_fit(struct proxy_call *call, const struct quadhsm_used *used)
{
    struct quadhsm_object *object;
    bool fit;

    if (!proxy_call_check(call, quadhsm_read(call->login->token, used->id, &object))) {
        return false;
    }
    fit = object_is_fit(call, object);
    quadhsm_object_free(object);
    return fit;
}

/* The node describes the key as it was in the use, so one request is enough. The result stays in
 * the gateway if the key is not fit. */
static void transform(struct proxy_call *call, enum quadhsm_use_kind kind)
{
    struct quadhsm_mechanism mechanism;
    struct proxy_used used;
    struct bytes value;
    uint8_t *out;

    if (!read_context(call) || !read_algorithm(call, &mechanism)) {
        return;
    }
    value = proxy_call_bytes(call, "value", true);
    out = proxy_call_room(call, value.size + PROXY_KEY_GROWTH_MAX);
    if (!proxy_key_use(call, kind, call->version, &mechanism, value, out, &used)) {
        if (call->err == QUADHSM_EKEYTYPE) {
            call->fault = PROXY_INVALID; /* the algorithm is for the other type */
        }
        return;
    }
    if (used.key.bits != 0 ? is_fit(call, mechanism.type != QUADHSM_CKM_RSA_PKCS_OAEP, used.key)
                           : read_is_fit(call, &used.result)) {
        proxy_call_put(call, "value", (struct bytes){out, used.result.size}, true);
    }
}

static void run_wrap(struct proxy_call *call)
{
    transform(call, QUADHSM_ENCRYPT);
}

static void run_unwrap(struct proxy_call *call)
{
    transform(call, QUADHSM_DECRYPT);
}

static void put_number(struct proxy_call *call, const char *name, const struct quadhsm_object *key,
                       uint64_t type)
{
    const struct quadhsm_attribute *number = quadhsm_object_attribute(key, type);

    if (number != NULL) {
        proxy_call_put(call, name, (struct bytes){number->value, number->size}, true);
    }
}

static void describe(struct proxy_call *call, const struct quadhsm_object *key)
{
    uint64_t type;
    unsigned bits = proxy_key_bits(key, &type);
    bool aes = type == QUADHSM_CKK_AES;

    if (!quadhsm_object_flag(key, QUADHSM_CKA_DECRYPT) ||
        (aes && !quadhsm_object_flag(key, QUADHSM_CKA_ENCRYPT))) {
        (void)proxy_call_fail(call, PROXY_KEY_USAGE,
                              "%s may not both encrypt and decrypt; make a key that may",
                              call->key);
        return;
    }
    proxy_call_answer(call, json_pack("{s:s, s:i, s:[s, s]}", "key_type", aes ? "oct" : "RSA",
                                      "key_size", (int)bits, "key_ops", "wrapKey", "unwrapKey"));
    put_number(call, "n", key, QUADHSM_CKA_MODULUS);
    put_number(call, "e", key, QUADHSM_CKA_PUBLIC_EXPONENT);
}

static void run_metadata(struct proxy_call *call)
{
    struct proxy_key key;

    if (!read_context(call) || !proxy_key_find(call, call->version, &key)) {
        return;
    }
    if (key.disabled) {
        (void)proxy_call_fail(call, PROXY_KEY_STATE, "%s is disabled; see quadhsm key enable KEY",
                              call->key);
    } else if (object_is_fit(call, key.object)) {
        describe(call, key.object);
    }
    quadhsm_object_free(key.object);
}

/* Azure also monitors the proxy with this request, so a node must accept the login. */
static void run_info(struct proxy_call *call)
{
    if (read_context(call)) {
        (void)proxy_key_is_named(call);
    }
    proxy_call_answer(call, json_pack("{s:s, s:s, s:s+, s:s, s:s+}", "api_version",
                                      AZURE_API_VERSION, "proxy_vendor", "Quadhsm", "proxy_name",
                                      "quadhsm-gateway ", version_text(), "ekm_vendor", "Quadhsm",
                                      "ekm_product", "Quadhsm ", version_text()));
}

const struct proxy_operation azure_operations[] = {
    {"wrapkey", true, run_wrap},
    {"unwrapkey", true, run_unwrap},
    {"metadata", true, run_metadata},
    {"info", false, run_info},
    {NULL, false, NULL},
};
