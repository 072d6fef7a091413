/* Signs the names of the nodes that can use keys. */
#include "node/audit/members.h"

#include "crypto/audit/export.h"
#include "node/control/left_out.h"
#include "node/request/node.h"
#include "wire/frame.h"

static QH_RESULT add_names(const struct node *node, Quadhsm__AuditBlock *end)
{
    const struct directory *directory = view_directory(node->view);

    for (unsigned i = 0; i < directory->node_count; i++) {
        if (!node_kind_serves(directory->nodes[i].kind) ||
            left_out_joined_earlier(node->control, directory->nodes[i].raft_id,
                                    atomic_load(&node->generation))) {
            continue;
        }
        if (!request_append_text(&end->members, &end->n_members, directory->nodes[i].name)) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

static QH_RESULT sign(const struct keyring *keyring, Quadhsm__AuditBlock *end)
{
    struct audit_members members = {wire_span(end->signature), end->members, end->n_members};
    uint8_t signature[AUDIT_SIGNATURE_SIZE];
    enum qh_err err = audit_export_sign(keyring_audit_key(keyring), &members, signature);

    if (err != QH_OK) {
        return err;
    }
    end->members_signature = wire_bytes((struct bytes){signature, sizeof signature});
    return end->members_signature.data != NULL ? QH_OK : QH_ENOMEM;
}

QH_RESULT audit_members_add(struct request *request)
{
    Quadhsm__AuditBlock *end = request->response->audit->end;
    enum qh_err err;

    if (end == NULL || !request->message->audit_read->with_members ||
        !view_allows(request->node->view, FEATURE_EXPORT_MARKS)) {
        return QH_OK;
    }
    err = add_names(request->node, end);
    return err == QH_OK ? sign(view_keyring(request->node->view), end) : err;
}
