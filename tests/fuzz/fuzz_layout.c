/* Fuzzes layout.json of `quadhsm dev`. An input is refused, or is a layout within its limits that
 * stays the same when it is written and read again. */
#include <string.h>

#include "base/assert.h"
#include "cli/dev/dev.h"
#include "tests/fuzz/fuzz.h"

static void check(const struct layout *layout)
{
    json_t *json = layout_to_json(layout);
    struct layout again;

    QH_ASSERT(layout->node_count == 1 || layout->node_count == DEV_NODES_QUAD ||
              layout->node_count == DEV_NODES_MAX);
    QH_ASSERT(layout->survivor >= LAYOUT_NO_SURVIVOR);
    QH_ASSERT(layout->survivor < (int)layout->node_count);
    QH_ASSERT(layout->survivor < (int)DEV_NODES_QUAD);
    for (unsigned i = 0; i < layout->node_count * DEV_PORTS; i++) {
        unsigned port = layout->ports[i / DEV_PORTS][i % DEV_PORTS];

        QH_ASSERT(port > 0);
        QH_ASSERT(port <= UINT16_MAX);
    }
    QH_ASSERT(layout_from_json(json, &again));
    QH_ASSERT(memcmp(layout, &again, sizeof again) == 0);
    json_decref(json);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *json = json_loadb((const char *)data, size, 0, NULL);
    struct layout layout;

    if (layout_from_json(json, &layout)) {
        check(&layout);
    }
    json_decref(json);
    return 0;
}
