/* The paths and the errors of Azure's proxy API. */
#include "gateway/azure/azure.h"

#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "gateway/cloud/proxy_key.h"

#define PARAMETER "api-version"
#define VERSION_MAX 999999999u

/* A wrapped key has no room for a version, so the identifier NAME-vN names one. */
static bool read_key(struct proxy_call *call, struct bytes part)
{
    const uint8_t *dash = memrchr(part.base, '-', part.size), *end = part.base + part.size;
    struct bytes digits;
    uint64_t version;

    if (dash == NULL || end - dash < 3 || dash[1] != 'v' || dash[2] == '0') {
        return false;
    }
    digits = (struct bytes){dash + 2, (size_t)(end - dash - 2)};
    if (!number_take(&digits, VERSION_MAX, &version) || digits.size > 0) {
        return false;
    }
    call->version = (uint32_t)version;
    return proxy_key_name(call, (struct bytes){part.base, (size_t)(dash - part.base)});
}

static bool route(struct proxy_call *call, const char *target)
{
    struct bytes path = {(const uint8_t *)target, strcspn(target, "?")};
    struct bytes version = message_parameter(target, PARAMETER);

    call->operation = proxy_operation(azure_operations, proxy_take_part(&path));
    if (call->operation == NULL) {
        return proxy_call_fail(call, PROXY_PATH,
                               "the path must be /PARTITION/info, or /PARTITION/NAME-vN/ with "
                               "metadata, wrapkey or unwrapkey");
    }
    if (call->operation->has_key && !read_key(call, proxy_take_part(&path))) {
        return proxy_call_fail(call, PROXY_NO_KEY,
                               "an external key is a name with a version; write it like data-v1");
    }
    call->prefix = path;
    /* With info, a newer client asks which version the proxy has. */
    if (call->operation->has_key ? !text_equals(version, AZURE_API_VERSION) : version.size == 0) {
        return proxy_call_fail(call, PROXY_INVALID,
                               "the query must have " PARAMETER "=" AZURE_API_VERSION);
    }
    return true;
}

/* The specification fixes the statuses, and leaves the names to the proxy. */
const struct proxy_cloud azure_cloud = {
    .name = "azure",
    .faults =
        {
            [PROXY_INVALID] = {400, "BadParameter"},
            [PROXY_TOO_LARGE] = {400, "RequestTooLarge"},
            [PROXY_PATH] = {404, "PathNotFound"},
            [PROXY_METHOD] = {405, "MethodNotAllowed"},
            [PROXY_STRANGER] = {401, "Unauthorized"},
            [PROXY_DENIED] = {403, "Forbidden"},
            [PROXY_NO_KEY] = {404, "KeyNotFound"},
            [PROXY_KEY_STATE] = {403, "KeyDisabled"},
            [PROXY_KEY_USAGE] = {403, "OperationNotSupported"},
            [PROXY_CIPHERTEXT] = {400, "InvalidCiphertext"},
            [PROXY_THROTTLED] = {429, "TooManyRequests"},
            [PROXY_UNAVAILABLE] = {503, "ServiceUnavailable"},
            [PROXY_CRASHES] = {400, "BadParameter"},
            [PROXY_INTERNAL] = {500, "InternalError"},
        },
    .name_member = "code",
    .message_member = "message",
    .needs_tls_1_3 = true,
    .route = route,
};

/* ---- the row of the protocol ---- */

static enum qh_err start(struct gateway *gateway, void **ret_state)
{
    return proxy_start(gateway, &gateway->config->azure, &azure_cloud, ret_state);
}

const struct gateway_protocol azure_protocol = PORT_PROTOCOL("azure", azure.port, start);
