/* The names of the mechanisms. */
#include "crypto/mech/name.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define PREFIX "CKM_"
#define PREFIX_LENGTH (sizeof PREFIX - 1)

const char *mech_name(CK_MECHANISM_TYPE type)
{
    const struct mech_info *info = mech_find(type);

    return info != NULL ? info->name : NULL;
}

/* Parse a decimal number, or a hexadecimal number after 0x. */
static bool read_number(const char *text, CK_MECHANISM_TYPE *ret_type)
{
    char *end = NULL;
    unsigned long number;

    if (text[0] < '0' || text[0] > '9') {
        return false;
    }
    number = strtoul(text, &end, text[0] == '0' && (text[1] | 0x20) == 'x' ? 16 : 10);
    if (*end != '\0') {
        return false;
    }
    *ret_type = number;
    return true;
}

bool mech_by_name(const char *text, CK_MECHANISM_TYPE *ret_type)
{
    unsigned count;
    const struct mech_info *table = mech_table(&count);
    CK_MECHANISM_TYPE type;

    if (read_number(text, &type)) {
        if (mech_name(type) == NULL) {
            return false;
        }
        *ret_type = type;
        return true;
    }
    for (unsigned i = 0; i < count; i++) {
        if (strcasecmp(text, table[i].name) == 0 ||
            strcasecmp(text, table[i].name + PREFIX_LENGTH) == 0) {
            *ret_type = table[i].type;
            return true;
        }
    }
    return false;
}
