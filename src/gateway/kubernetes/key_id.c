/* Writes and reads the ids of keys. See key_id.h. */
#include "gateway/kubernetes/key_id.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/number.h"

#define DIGITS "0123456789"
#define OBJECT_LENGTH ((size_t)2 * QUADHSM_OBJECT_ID_SIZE)

void key_id_format(const char *name, const struct quadhsm_used *used, char ret_id[KEY_ID_ROOM])
{
    char object[OBJECT_LENGTH + 1];

    (void)sodium_bin2hex(object, sizeof object, used->id, sizeof used->id);
    (void)snprintf(ret_id, KEY_ID_ROOM, "%s:%" PRIu32 ":%s:%" PRIu64, name, used->version, object,
                   used->created_unix_s);
}

bool key_id_version(const char *id, const char *name, uint32_t *ret_version)
{
    size_t length = strlen(name);
    const char *object, *created;
    unsigned version;

    if (strncmp(id, name, length) != 0 || id[length] != ':') {
        return false;
    }
    object = number_scan(id + length + 1, QUADHSM_VERSIONS_MAX, &version);
    if (object == NULL || version == 0 || *object++ != ':' ||
        strspn(object, DIGITS "abcdef") != OBJECT_LENGTH) {
        return false;
    }
    created = object + OBJECT_LENGTH;
    if (*created++ != ':' || *created == '\0' || created[strspn(created, DIGITS)] != '\0') {
        return false;
    }
    *ret_version = version;
    return true;
}
