/* Fuzzes the client.yaml to which `quadhsm deploy` adds its hosts. The result only has more text in
 * one place, and lacks no host. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "cli/deploy/endpoints.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct deploy_config config = {
        .client_port = 7600,
        .host_count = 2,
        .hosts = {{.address = "a", .kind = NODE_KIND_HSM},
                  {.address = "::1", .kind = NODE_KIND_HSM}}};
    MEMORY_SCOPED char *yaml = strndup(size > 0 ? (const char *)data : "", size);
    MEMORY_SCOPED char *longer = NULL;
    MEMORY_SCOPED char *again = NULL;
    size_t same = 0;

    if (yaml == NULL || deploy_endpoints_add(&config, yaml, &longer) != QH_OK || longer == NULL) {
        return 0;
    }
    while (yaml[same] != '\0' && yaml[same] == longer[same]) {
        same++;
    }
    QH_ASSERT(strcmp(yaml + same, longer + same + strlen(longer) - strlen(yaml)) == 0);
    QH_ASSERT(deploy_endpoints_add(&config, longer, &again) == QH_OK);
    QH_ASSERT(again == NULL);
    return 0;
}
