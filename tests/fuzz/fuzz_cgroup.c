/* Fuzzes the lines of /proc/self/cgroup and /proc/self/mountinfo. An input has one of each. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/os/cgroup.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *group = strndup(size > 0 ? (const char *)data : "", size);
    const char *end = group != NULL ? strchr(group, '\n') : NULL;
    struct cgroup_place place;

    if (end != NULL && cgroup_locate(group, end + 1, &place)) {
        QH_ASSERT(strnlen(place.folder, sizeof place.folder) < sizeof place.folder);
        QH_ASSERT(place.top_length <= strlen(place.folder));
        QH_ASSERT(place.folder[place.top_length] == '/' || place.folder[place.top_length] == '\0');
    }
    free(group);
    return 0;
}
