/* The groups of Transit's requests. See group.h. */
#include "gateway/transit/group.h"

#include <stdlib.h>
#include <string.h>

#include "client/policy/portion.h"
#include "gateway/transit/field.h"
#include "gateway/transit/flat.h"
#include "gateway/transit/kind.h"

#define QUICK_SIZE_MAX 32u /* of a kind; RSA and the larger curves take a millisecond or more */

_Static_assert(ROUTE_SIGNING_GROUP_MAX <= PORTION_URGENT_HEAVY_MAX &&
                   ROUTE_GROUP_MAX * GROUP_BODY_SIZE_MAX <= PORTION_URGENT_SIZE_MAX,
               "a group is one request to a node");

/* The first number in a text such as "vault:v2:", plus 1. */
static uint64_t version_in(const char *text)
{
    if (text == NULL || text[0] == '\0') {
        return 0;
    }
    return 1 + (uint64_t)(uint32_t)strtoul(text + strcspn(text, "0123456789"), NULL, 10);
}

bool group_find(struct call *call, struct bytes body, struct group *ret_group)
{
    static const char *const versioned[] = {"ciphertext", "signature", "hmac"};
    const json_t *version;
    const struct kind *kind;

    if (call->route->group_max == 0 || body.size > GROUP_BODY_SIZE_MAX ||
        ((kind = kind_hint(call)) != NULL && kind->size > QUICK_SIZE_MAX)) {
        return false;
    }
    call->input = flat_read(body);
    version = json_object_get(call->input, "key_version");
    if (call->input == NULL || field_has(call->input, "batch_input") || json_is_string(version)) {
        return false;
    }
    memset(ret_group, 0, sizeof *ret_group); /* also its padding */
    ret_group->login = call->login;
    ret_group->run = call->route->run;
    ret_group->key_version = json_integer_value(version);
    memcpy(ret_group->key, call->route->key, strlen(call->route->key));
    for (size_t i = 0; i < sizeof versioned / sizeof *versioned; i++) {
        const json_t *value = json_object_get(call->input, versioned[i]);

        if (value != NULL && !json_is_string(value)) {
            return false;
        }
        ret_group->versions[i] = version_in(json_string_value(value));
    }
    return true;
}
