/* Compares keys that claim one place in a name. */
#include "hsm/named_return.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"

#define SPARE_SUFFIX ".restored"
#define SPARE_BASE_SIZE_MAX (KEY_NAME_SIZE_MAX - (sizeof SPARE_SUFFIX "-99" - 1))
#define MAKING_S 60u /* between the times at which the parts of one version are made */

_Static_assert(NAMED_SPARES_MAX <= 99, "the number has two digits");

void named_return_owner(const struct object *head, const struct object *part,
                        uint8_t ret_id[OBJECT_ID_SIZE])
{
    struct bytes owner = object_bytes(part, NAMED_RETURN_OWNER);

    if (named_part(part) == KEY_NAME_KEY) {
        object_id(part, ret_id);
    } else if (owner.size == OBJECT_ID_SIZE) {
        memcpy(ret_id, owner.base, OBJECT_ID_SIZE);
    } else {
        named_version_id(head, named_version(part), KEY_NAME_KEY, ret_id);
    }
}

struct bytes named_return_spare(struct bytes name, unsigned number,
                                char room[KEY_NAME_SIZE_MAX + 1])
{
    int base = (int)(name.size < SPARE_BASE_SIZE_MAX ? name.size : SPARE_BASE_SIZE_MAX), size;

    if (number == 0) {
        return name;
    }
    /* With a precision of zero, printf() writes no digit for 0. */
    size = snprintf(room, KEY_NAME_SIZE_MAX + 1, "%.*s" SPARE_SUFFIX "%s%.0u", base,
                    (const char *)name.base, number > 1 ? "-" : "", number > 1 ? number % 100 : 0);
    return (struct bytes){(const uint8_t *)room, (size_t)size};
}

bool named_return_is_spare(struct bytes spare, struct bytes name)
{
    char room[KEY_NAME_SIZE_MAX + 1];

    for (unsigned number = 1; number <= NAMED_SPARES_MAX; number++) {
        if (bytes_compare(spare, named_return_spare(name, number, room)) == 0) {
            return true;
        }
    }
    return false;
}

void named_return_id(const struct secret *partition_key, const struct object *key,
                     uint8_t ret_id[OBJECT_ID_SIZE])
{
    static const uint8_t personal[crypto_generichash_blake2b_PERSONALBYTES] = "quadhsm key id";
    struct bytes value = object_bytes(key, CKA_PUBLIC_KEY_INFO);
    uint8_t id[OBJECT_ID_SIZE];

    _Static_assert(sizeof id == crypto_generichash_blake2b_SALTBYTES, "the id is the salt");
    object_id(key, id);
    if (key->material != NULL) {
        value = (struct bytes){secret_view(key->material), secret_size(key->material)};
    }
    QH_ASSERT(crypto_generichash_blake2b_salt_personal(
                  ret_id, OBJECT_ID_SIZE, value.base, value.size, secret_view(partition_key),
                  secret_size(partition_key), id, personal) == 0);
}

/* Only the time ties the HMAC key of an older build to its version. It may be older than the
 * version's key, which an import has replaced, but it is never younger. */
static bool fits_key(const struct object *key, const struct object *other, enum key_name_part part)
{
    uint64_t made_unix_s = object_ulong(key, CKA_QUADHSM_CREATED_AT, UINT64_MAX - MAKING_S);
    struct bytes owner = object_bytes(other, NAMED_RETURN_OWNER);
    uint8_t id[OBJECT_ID_SIZE];

    if (part == KEY_NAME_PUBLIC) {
        return object_are_halves(key, other);
    }
    object_id(key, id);
    return owner.size > 0
               ? bytes_compare(owner, (struct bytes){id, sizeof id}) == 0
               : object_ulong(other, CKA_QUADHSM_CREATED_AT, 0) <= made_unix_s + MAKING_S;
}

bool named_return_fits(const struct object *key, enum key_name_part part,
                       const struct object *other)
{
    struct bytes owner = object_bytes(key, NAMED_RETURN_OWNER);
    struct bytes other_owner = object_bytes(other, NAMED_RETURN_OWNER);

    if (part == KEY_NAME_KEY) {
        return fits_key(key, other, named_part(other));
    }
    if (named_part(other) == KEY_NAME_KEY) {
        return fits_key(other, key, part);
    }
    return owner.size == 0 || other_owner.size == 0 || bytes_compare(owner, other_owner) == 0;
}
