/* The client and the user of a request. See asker.h. */
#include "node/approval/asker.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "base/role.h"
#include "node/request/node.h"

static uint64_t raft_id_of(const struct node *node)
{
    const struct directory_node *self =
        directory_node_by_name(view_directory(node->view), node->config->node);

    return self != NULL ? self->raft_id : 0;
}

void asker_id(const struct request *request, uint8_t ret_id[ASKER_ID_SIZE])
{
    struct bytes_writer writer;

    memset(ret_id, 0, ASKER_ID_SIZE);
    bytes_writer_init(&writer, ret_id, ASKER_ID_SIZE);
    bytes_write_u8(&writer, (uint8_t)request->origin);
    bytes_write_u8(&writer, (uint8_t)request->ticket.role);
    bytes_write_span(&writer, request->ticket.user, USER_ID_SIZE);
    if (request->origin == REQUEST_FROM_CONTROL) {
        /* request->client is random for each connection to the socket. */
        bytes_write_u64(&writer, raft_id_of(request->node));
    } else {
        bytes_write_span(&writer, request->client, CLIENT_ID_SIZE);
    }
}

/* The names of nodes, clients and users have only letters, digits and some punctuation. */
void asker_describe(const struct request *request, struct approval_text *text)
{
    if (request->origin == REQUEST_FROM_CONTROL) {
        approval_text_add(text, "node %s (raft id %" PRIu64 ") at its control socket",
                          request->node->config->node, raft_id_of(request->node));
    } else {
        approval_text_add(text, "client %s (id ", request->client_name);
        approval_text_hex(text, (struct bytes){request->client, CLIENT_ID_SIZE});
        approval_text_add(text, ")");
    }
    if (!sodium_is_zero(request->ticket.user, USER_ID_SIZE)) {
        approval_text_add(text, ", user %s (id ", request->user_name);
        approval_text_hex(text, (struct bytes){request->ticket.user, USER_ID_SIZE});
        approval_text_add(text, ") as %s", role_word(request->ticket.role, "none"));
    } else if (request->ticket.role != HSM_ROLE_NONE) {
        approval_text_add(text, ", with the shared login of %s",
                          role_word(request->ticket.role, "none"));
    }
}
