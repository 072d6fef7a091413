/* Finds the nodes whose clocks differ from the others. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clocks.h"
#include "cli/status/view.h"

/* Return the time of the majority, relative to the clock of the node that answered. */
static int64_t right_ms(const struct status_view *view)
{
    int64_t clocks[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < view->node_count; i++) {
        if (view->nodes[i].clock_known) {
            clocks[count++] = view->nodes[i].clock_ms;
        }
    }
    return clocks_error(clocks, count);
}

void status_view_clocks(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM])
{
    int64_t right = right_ms(view);
    const char *before = "the clocks differ: ";
    size_t at = 0;

    ret_text[0] = '\0';
    for (unsigned i = 0; i < view->node_count && at < STATUS_VERDICT_ROOM; i++) {
        const struct status_node *node = &view->nodes[i];
        int64_t ahead_ms = node->clock_ms - right;

        if (!node->clock_known || clocks_agree(ahead_ms)) {
            continue;
        }
        at += (size_t)snprintf(ret_text + at, STATUS_VERDICT_ROOM - at, "%s%s is %" PRId64 " s %s",
                               before, node->name, (int64_t)llabs(ahead_ms) / 1000,
                               ahead_ms > 0 ? "ahead" : "behind");
        before = ", ";
    }
}
