/* Writes the hold of the format that a marker asks for. See hold.h. */
#include "node/jobs/hold.h"

#include <stdio.h>

#include "base/log.h"
#include "base/os/folder.h"
#include "base/os/system.h"
#include "hsm/formats.h"
#include "node/audit/event.h"
#include "node/request/node.h"
#include "wire/frame.h"

bool hold_has_marker(const struct node_config *config)
{
    const char *variable = system_variable(HOLD_MARKER_VARIABLE);

    return folder_has(config->data, HOLD_MARKER_FILE) || (variable != NULL && variable[0] != '\0');
}

bool hold_is_due(struct hold_marker *marker, const struct node *node)
{
    const struct directory_hold *hold = &view_directory(node->view)->hold;

    if (!marker->known) {
        marker->known = true;
        marker->found = hold_has_marker(node->config);
    }
    return marker->found && !hold->held && hold->released < formats_current();
}

/* A data node that still applies its log may see an earlier hold, which has ended since. */
void hold_tidy(struct hold_marker *marker, const struct node *node)
{
    struct replica_status status;

    if (hold_is_due(marker, node) || !marker->found || marker->removed) {
        return;
    }
    control_status(node->control, &status);
    if (node_kind_serves(node->config->kind) &&
        (status.leader == 0 || status.applied_index < status.last_index)) {
        return;
    }
    marker->removed = true;
    if (folder_remove(node->config->data, HOLD_MARKER_FILE) != QH_OK) {
        log_warning("cannot remove %s/" HOLD_MARKER_FILE ": remove it by hand, or it can hold the "
                    "format at a later upgrade",
                    node->config->data);
    }
}

struct directory_hold hold_begin(const struct directory *directory)
{
    return (struct directory_hold){.held = true, .abilities = formats_usable_abilities(directory)};
}

QH_RESULT hold_update_record(struct change_list *list, const struct control *control,
                             unsigned writable, const struct directory_hold *hold)
{
    struct record_key key = record_key_format();
    Qhrec__Format record = QHREC__FORMAT__INIT;
    MESSAGE_SCOPED Qhrec__Format *old = NULL;

    /* The record is missing in format version 1, and one that is damaged is replaced. */
    if (control_load_record(control, &key, &qhrec__format__descriptor, &old) == QH_OK &&
        old != NULL) {
        record = *old;
    }
    formats_fill_record(writable, hold, &record);
    return change_update_record(list, control, &key, &record.base);
}

QH_RESULT hold_build(struct hold_marker *marker, const struct node *node, struct change_list *list)
{
    const struct directory *directory = view_directory(node->view);
    struct directory_hold hold = directory->hold;
    bool due = hold_is_due(marker, node);
    bool ready = formats_common(directory) > formats_limit(directory);
    char details[48];
    enum qh_err err;

    if ((!due && ready == (hold.ready_unix_s != 0)) || control_is_alone(node)) {
        return QH_ENOTFOUND;
    }
    if (due) {
        hold = hold_begin(directory);
    } else {
        hold.ready_unix_s = ready ? node_unix_ms(node) / 1000 : 0;
    }
    (void)snprintf(details, sizeof details, "format=%u readable=%u", formats_writable(directory),
                   formats_common(directory));
    err = hold_update_record(list, node->control, formats_writable(directory), &hold);
    return err == QH_OK ? audit_own_put(list, node, due ? "format_hold" : "format_ready", details)
                        : err;
}
