/* The paths and the errors of XKS. */
#include "gateway/xks/xks.h"

#include <string.h>

#include "base/text.h"
#include "gateway/cloud/proxy_key.h"
#include "gateway/xks/sigv4.h"

static bool route(struct proxy_call *call, const char *target)
{
    struct bytes path = {(const uint8_t *)target, strlen(target)};
    const struct proxy_operation *operation =
        proxy_operation(xks_operations, proxy_take_part(&path));

    if (operation == NULL ||
        (operation->has_key && (!proxy_key_name(call, proxy_take_part(&path)) ||
                                !text_equals(proxy_take_part(&path), "keys"))) ||
        !text_equals(proxy_take_part(&path), "v1") || !text_equals(proxy_take_part(&path), "xks") ||
        !text_equals(proxy_take_part(&path), "kms")) {
        return proxy_call_fail(call, PROXY_PATH,
                               "the path must be /PARTITION/kms/xks/v1/ and then health, or "
                               "keys/NAME/ with metadata, encrypt or decrypt");
    }
    call->operation = operation;
    call->prefix = path;
    return true;
}

const struct proxy_cloud xks_cloud = {
    .name = "xks",
    .faults =
        {
            [PROXY_INVALID] = {400, "ValidationException"},
            [PROXY_TOO_LARGE] = {501, "UnsupportedOperationException"},
            [PROXY_PATH] = {404, "InvalidUriPathException"},
            [PROXY_METHOD] = {405, "ValidationException"},
            [PROXY_STRANGER] = {401, "AuthenticationFailedException"},
            [PROXY_DENIED] = {403, "AccessDeniedException"},
            [PROXY_NO_KEY] = {404, "KeyNotFoundException"},
            [PROXY_KEY_STATE] = {400, "InvalidStateException"},
            [PROXY_KEY_USAGE] = {400, "InvalidKeyUsageException"},
            [PROXY_CIPHERTEXT] = {400, "InvalidCiphertextException"},
            [PROXY_THROTTLED] = {429, "ThrottlingException"},
            [PROXY_UNAVAILABLE] = {503, "DependencyTimeoutException"},
            [PROXY_CRASHES] = {400, "ValidationException"},
            [PROXY_INTERNAL] = {500, "InternalException"},
        },
    .name_member = "errorName",
    .message_member = "errorMessage",
    .route = route,
    .read_scope = sigv4_read_scope,
    .verify = sigv4_verify,
};

/* ---- the row of the protocol ---- */

static enum qh_err start(struct gateway *gateway, void **ret_state)
{
    return proxy_start(gateway, &gateway->config->xks, &xks_cloud, ret_state);
}

const struct gateway_protocol xks_protocol = PORT_PROTOCOL("xks", xks.port, start);
