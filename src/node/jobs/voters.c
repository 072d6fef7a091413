/* Records changes of the voters in the audit trail. */
#include "node/jobs/voters.h"

#include <stdio.h>
#include <string.h>

#include "node/audit/details.h"
#include "node/audit/event.h"
#include "wire/frame.h"

static const struct record_key key = {.base = "c/voters", .size = sizeof "c/voters" - 1};

struct details {
    char text[AUDIT_DETAILS_LENGTH_MAX + 1];
    size_t length;
    const char *field; /* the field that was written last */
};

/* Append a name. The text has the form "field=name,name field=name". */
static void add_name(struct details *details, const char *field, const char *name)
{
    size_t room = sizeof details->text - details->length;
    bool same = details->field != NULL && strcmp(details->field, field) == 0;
    int length = same ? snprintf(details->text + details->length, room, ",%s", name)
                      : snprintf(details->text + details->length, room, "%s%s=%s",
                                 details->length > 0 ? " " : "", field, name);

    if (length > 0 && (size_t)length < room) {
        details->length += (size_t)length;
    } else {
        details->text[details->length] = '\0'; /* the name does not fit */
    }
    details->field = field;
}

static bool knows(const Qhrec__NodeList *known, uint64_t id)
{
    for (size_t i = 0; known != NULL && i < known->n_nodes; i++) {
        if (known->nodes[i]->raft_id == id) {
            return true;
        }
    }
    return false;
}

/* Returns false if the voters have not changed. @known is NULL if the audit trail has no voters
 * yet, and then the text only lists all voters. */
static bool describe(const Qhrec__NodeList *known, const struct replica_status *status,
                     struct details *details)
{
    bool is_new = known == NULL;

    for (unsigned i = 0; i < status->peer_count; i++) {
        if (known != NULL && status->peers[i].voter && !knows(known, status->peers[i].id)) {
            add_name(details, "added", status->peers[i].name);
            is_new = true;
        }
    }
    for (size_t i = 0; known != NULL && i < known->n_nodes; i++) {
        const struct replica_peer_status *peer =
            replica_status_peer(status, known->nodes[i]->raft_id);

        if (peer == NULL || !peer->voter) {
            add_name(details, "removed", known->nodes[i]->name);
            is_new = true;
        }
    }
    for (unsigned i = 0; i < status->peer_count; i++) {
        if (status->peers[i].voter) {
            add_name(details, "voters", status->peers[i].name);
        }
    }
    return is_new;
}

static QH_RESULT put_voters(const struct node *node, const struct replica_status *status,
                            const char *details, struct change_list *list)
{
    Qhrec__NodeList voters = QHREC__NODE_LIST__INIT;
    Qhrec__Node nodes[NODES_MAX];
    Qhrec__Node *pointers[NODES_MAX];

    for (unsigned i = 0; i < status->peer_count; i++) {
        if (status->peers[i].voter) {
            qhrec__node__init(&nodes[i]);
            nodes[i].raft_id = status->peers[i].id;
            nodes[i].name = wire_borrow(status->peers[i].name);
            pointers[voters.n_nodes++] = &nodes[i];
        }
    }
    voters.nodes = pointers;
    return audit_own_update(list, node, &key, &voters.base, "voters", details);
}

/* Errors: QH_ENOTFOUND if the trail knows the voters; those of record_load(). */
static QH_RESULT find_change(const struct node *node, const struct replica_status *status,
                             struct details *details)
{
    MESSAGE_SCOPED Qhrec__NodeList *known = NULL;
    enum qh_err err;

    if (!view_allows(node->view, FEATURE_AUDIT)) {
        return QH_ENOTFOUND;
    }
    err = control_load_record(node->control, &key, &qhrec__node_list__descriptor, &known);
    if (err != QH_OK && err != QH_ENOTFOUND) {
        return err;
    }
    return describe(known, status, details) ? QH_OK : QH_ENOTFOUND;
}

QH_RESULT voters_build(const struct node *node, const struct replica_status *status,
                       struct change_list *list)
{
    struct details details = {.length = 0};
    enum qh_err err = find_change(node, status, &details);

    return err == QH_OK ? put_voters(node, status, details.text, list) : err;
}

bool voters_await_event(const struct node *node, const struct replica_status *status)
{
    struct details details = {.length = 0};

    return find_change(node, status, &details) == QH_OK;
}
