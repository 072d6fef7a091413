/* Lists the purposes of fixed keys. */
#include "base/purpose.h"

#include <string.h>

static const struct {
    const char *name;
    unsigned groups;
} purposes[PURPOSE_COUNT] = {
    [PURPOSE_NONE] = {"none", PURPOSE_GROUPS_ALL},
    [PURPOSE_SIGN] = {"sign", PURPOSE_GROUP_SIGN | PURPOSE_GROUP_VERIFY},
    [PURPOSE_ENCRYPT] = {"encrypt", PURPOSE_GROUP_ENCRYPT | PURPOSE_GROUP_DECRYPT},
    [PURPOSE_GENERAL] = {"general", PURPOSE_GROUPS_ALL},
};

unsigned purpose_groups(uint64_t purpose)
{
    return purpose < PURPOSE_COUNT ? purposes[purpose].groups : 0;
}

const char *purpose_name(uint64_t purpose)
{
    return purpose < PURPOSE_COUNT ? purposes[purpose].name : "unknown";
}

enum purpose purpose_by_name(const char *name)
{
    for (enum purpose purpose = PURPOSE_SIGN; purpose < PURPOSE_COUNT; purpose++) {
        if (strcmp(purposes[purpose].name, name) == 0) {
            return purpose;
        }
    }
    return PURPOSE_NONE;
}
