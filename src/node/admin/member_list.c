/* Finds the client addresses of the other hsm nodes. */
#include "node/admin/member_list.h"

#include <stdio.h>

#include "node/jobs/members.h"
#include "node/view/view.h"

static unsigned pick(const struct directory_node *nodes, unsigned node_count, uint64_t raft_id,
                     struct join_client_member ret_members[NODES_MAX])
{
    unsigned count = 0;

    for (unsigned i = 0; i < node_count && count < NODES_MAX; i++) {
        if (node_kind_serves(nodes[i].kind) && nodes[i].raft_id != raft_id &&
            nodes[i].client_port != 0) {
            struct join_client_member *member = &ret_members[count++];

            (void)snprintf(member->host, sizeof member->host, "%s", nodes[i].client_host);
            member->port = nodes[i].client_port;
        }
    }
    return count;
}

unsigned member_list_fill(const struct node *node, uint64_t raft_id,
                          struct join_client_member ret_members[NODES_MAX])
{
    struct directory_node saved[NODES_MAX];
    const struct directory *directory;
    unsigned count = 0, saved_count;
    bool has_records;

    view_enter();
    directory = view_directory(node->view);
    has_records = directory != NULL && directory->node_count > 0;
    if (has_records) {
        count = pick(directory->nodes, directory->node_count, raft_id, ret_members);
    }
    view_leave();
    if (!has_records && control_members_read(node->config->data, saved, &saved_count) == QH_OK) {
        count = pick(saved, saved_count, raft_id, ret_members);
    }
    return count;
}
