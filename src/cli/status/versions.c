/* Describes which builds the nodes run, and what their libraries support. */
#include <stdio.h>
#include <string.h>

#include "cli/status/view.h"

static bool all_equal(const struct status_view *view, const char **ret_version)
{
    *ret_version = "";
    for (unsigned i = 0; i < view->node_count; i++) {
        const char *version = view->nodes[i].version;

        if (version[0] == '\0') {
            continue;
        }
        if ((*ret_version)[0] != '\0' && strcmp(*ret_version, version) != 0) {
            return false;
        }
        *ret_version = version;
    }
    return true;
}

void status_view_versions(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM])
{
    const char *version;
    size_t at = 0;

    ret_text[0] = '\0';
    if (all_equal(view, &version)) {
        if (version[0] != '\0') {
            (void)snprintf(ret_text, STATUS_VERDICT_ROOM, "version %s", version);
        }
        return;
    }
    for (unsigned i = 0; i < view->node_count && at < STATUS_VERDICT_ROOM; i++) {
        const struct status_node *node = &view->nodes[i];

        if (node->version[0] != '\0') {
            at += (size_t)snprintf(ret_text + at, STATUS_VERDICT_ROOM - at, "%s%s %s",
                                   at == 0 ? "versions: " : ", ", node->name, node->version);
        }
    }
}

void status_view_post_quantum(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM])
{
    const char *before = "post-quantum keys wait for OpenSSL 3.5 on ";
    bool one_can = false;
    size_t at = 0;

    ret_text[0] = '\0';
    for (unsigned i = 0; i < view->node_count; i++) {
        one_can = one_can || view->nodes[i].post_quantum;
    }
    for (unsigned i = 0; i < view->node_count && one_can && at < STATUS_VERDICT_ROOM; i++) {
        const struct status_node *node = &view->nodes[i];

        if (node_kind_serves(node->kind) && !node->post_quantum) {
            at += (size_t)snprintf(ret_text + at, STATUS_VERDICT_ROOM - at, "%s%s", before,
                                   node->name);
            before = ", ";
        }
    }
}
