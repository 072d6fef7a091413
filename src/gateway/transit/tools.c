/* Transit's random and hash, which use no key. */
#include <openssl/evp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "gateway/transit/field.h"
#include "gateway/transit/operations.h"

#define TOOLS_RANDOM_SIZE_MAX 65536u /* of one call of the library */

static void answer(struct call *call, const char *name, struct bytes data, const char *usual_format)
{
    const char *format = field_text(call, call->input, "format", usual_format);
    char *hex = NULL;

    if (strcmp(format, "base64") == 0) {
        call->data = json_pack("{s:o}", name, field_encode(data, 0, false));
    } else if (strcmp(format, "hex") != 0) {
        (void)call_fail(call, 400, "unsupported encoding format; format must be hex or base64");
    } else if ((hex = malloc(2 * data.size + 1)) != NULL) {
        call->data =
            json_pack("{s:s}", name, sodium_bin2hex(hex, 2 * data.size + 1, data.base, data.size));
    }
    wipe_free(hex);
}

/* The path may name one of Vault's sources. The bytes always come from a node. */
void tools_random(struct call *call)
{
    const char *option = call->route->option;
    unsigned size = 0;
    uint8_t *random = NULL;

    if (option[0] == '\0' || strcmp(option, "platform") == 0 || strcmp(option, "seal") == 0 ||
        strcmp(option, "all") == 0) {
        size = field_number(call, call->input, "bytes", 32);
    } else {
        (void)number_parse(option, 0, UINT32_MAX, &size);
    }
    if (size < 1 || size > TOOLS_RANDOM_SIZE_MAX) {
        (void)call_fail(call, 400, "bytes must be a number from 1 to %u", TOOLS_RANDOM_SIZE_MAX);
    } else if ((random = malloc(size)) != NULL && auth_confirm(call) &&
               call_check(call, quadhsm_random(call->gateway->handle, random, size))) {
        answer(call, "random_bytes", (struct bytes){random, size}, "base64");
    }
    wipe_free(random);
}

void tools_hash(struct call *call)
{
    const char *name = call->route->option[0] != '\0'
                           ? call->route->option
                           : field_text(call, call->input, "algorithm", "sha2-256");
    struct field_data input = field_bytes(call, call->input, "input");
    uint8_t sum[EVP_MAX_MD_SIZE];
    size_t size;

    if (strlen(name) != 8 || name[0] != 's' ||
        strstr("sha2-224 sha2-256 sha2-384 sha2-512 sha3-224 sha3-256 sha3-384 sha3-512", name) ==
            NULL) {
        (void)call_fail(call, 400, "unsupported algorithm; use one such as sha2-256 or sha3-256");
    } else if (!field_has(call->input, "input")) {
        (void)call_fail(call, 400, "missing input");
    } else if (!call->failed && auth_confirm(call) &&
               EVP_Q_digest(NULL, name, NULL, input.base, input.size, sum, &size) == 1) {
        answer(call, "sum", (struct bytes){sum, size}, "hex");
    }
    wipe_free(input.base);
}
