/* Builds a command's request, chooses its way to a node, and checks the answer. See ask.h. */
#include "cli/core/ask.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "cli/core/node_socket.h"
#include "hsm/formats.h"
#include "wire/operation.h"
#include "client/core/error.h"

struct cli_request cli_request(const char *op, Quadhsm__Request message)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(&quadhsm__request__descriptor, op);
    ProtobufCMessage *body;

    QH_ASSERT(field != NULL);
    QH_ASSERT((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0);
    memcpy(&body, (const char *)&message + field->offset, sizeof(ProtobufCMessage *));
    body->descriptor = field->descriptor;
    message.base.descriptor = &quadhsm__request__descriptor;
    message.op_case = (Quadhsm__Request__OpCase)field->id;
    return (struct cli_request){.message = message};
}

void cli_answer_cleanup(Quadhsm__Response **answer)
{
    if (*answer != NULL) {
        wire_message_free(&(*answer)->base);
        *answer = NULL;
    }
}

static QH_RESULT deliver(struct cli *cli, struct cli_request *request,
                         Quadhsm__Response **ret_answer)
{
    Quadhsm__Request copy = request->message; /* It may borrow from @ticket. */
    Quadhsm__Request *message = &copy;
    struct client_ticket ticket;

    if (request->token != NULL) {
        client_token_ticket(request->token, &ticket);
        sodium_memzero(ticket.ticket, sizeof(ticket.ticket));
        if (ticket.ticket_size > 0) {
            return token_call(request->token, message, ret_answer);
        }
        message->partition = (ProtobufCBinaryData){sizeof(ticket.partition), ticket.partition};
    }
    if (cli->so_ticket_size > 0) {
        message->ticket = (ProtobufCBinaryData){.data = cli->so_ticket, .len = cli->so_ticket_size};
        message->ticket_left_ms = cli->so_ticket_left_ms;
        if (cli->recovery != NULL &&
            operation_is_once(operation_find((unsigned)message->op_case))) {
            message->recovery = cli_borrow(cli->recovery);
        }
    }
    if (cli->at_socket) {
        bool unconfirmed =
            cli->freshness.kind == FRESHNESS_READ && cli->freshness.state == FRESHNESS_UNCONFIRMED;

        /* This node may lag behind, and the command cannot ask another one. */
        message->level =
            unconfirmed ? QUADHSM__LEVEL__LEVEL_LOCAL : QUADHSM__LEVEL__LEVEL_LINEARIZABLE;
        return control_ask(&cli->socket, message, ret_answer);
    }
    return request->node != NULL ? client_call_node(cli->handle, request->node, message, ret_answer)
                                 : client_call(cli->handle, message, ret_answer);
}

static QH_RESULT send_request(struct cli *cli, struct cli_request *request,
                              Quadhsm__Response **ret_answer)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    enum qh_err err = deliver(cli, request, &answer);

    if (err != QH_OK) {
        return err;
    }
    freshness_note(&cli->freshness, &request->message, answer);
    if (!operation_is_once(operation_find((unsigned)request->message.op_case))) {
        err = freshness_check(&cli->freshness);
    }
    if (err == QH_OK) {
        *ret_answer = answer;
        answer = NULL;
    }
    return err;
}

QH_RESULT cli_take_answer(Quadhsm__Response *answer, Quadhsm__Response__ResultCase result,
                          Quadhsm__Response **ret_answer)
{
    bool expected = result == CLI_ANY_RESULT || answer->result_case == result;

    if (expected && ret_answer != NULL) {
        *ret_answer = answer;
    } else {
        wire_message_free(&answer->base);
    }
    return expected ? QH_OK : QH_EMALFORMED;
}

QH_RESULT cli_try(struct cli *cli, struct cli_request request, Quadhsm__Response__ResultCase result,
                  Quadhsm__Response **ret_answer)
{
    Quadhsm__Response *answer = NULL;
    enum qh_err err = send_request(cli, &request, &answer);

    return err == QH_OK ? cli_take_answer(answer, result, ret_answer) : err;
}

int cli_malformed(struct cli *cli, const char *doing)
{
    cli->unsure = true; /* The node may have done what it was asked to. */
    return output_fail(&cli->output, QH_EMALFORMED,
                       cli->output.local ? "the answer is not what this command expects: use the "
                                           "same version of quadhsm as the node"
                                         : "the answer is not what this command expects: use the "
                                           "same version of quadhsm as the nodes",
                       "%s", doing);
}

static int call(struct cli *cli, struct cli_request *request, const char *doing,
                Quadhsm__Response **ret_answer)
{
    const struct operation *operation = operation_find((unsigned)request->message.op_case);
    enum qh_err err;
    int status;

    QH_ASSERT(operation != NULL);
    if ((operation->from & OPERATION_FROM_CLIENT) == 0 && !cli->at_socket) {
        return node_socket_ask(cli, &request->message, doing, DETAIL_REASON_NONE, ret_answer);
    }
    status = cli_open(cli);
    if (status != EXIT_DONE) {
        return status;
    }
    err = send_request(cli, request, ret_answer);
    if (err == QH_EUNSUPPORTED && request->if_unsupported != NULL) {
        /* Only a node that knows the request can have refused it for the format. */
        const char *advice = error_has_reason(DETAIL_REASON_UPGRADE_NEEDED) ? FORMATS_IF_HELD : "";

        error_set_reason(DETAIL_REASON_UPGRADE_NEEDED);
        return output_fail(&cli->output, err, explain_text("%s%s", request->if_unsupported, advice),
                           "%s", doing);
    }
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "%s", doing);
}

int cli_ask(struct cli *cli, struct cli_request request, Quadhsm__Response__ResultCase result,
            const char *doing, Quadhsm__Response **ret_answer)
{
    Quadhsm__Response *answer = NULL;
    int status = call(cli, &request, doing, &answer);

    if (status != EXIT_DONE) {
        return status;
    }
    QH_ASSERT(answer != NULL);
    return cli_take_answer(answer, result, ret_answer) == QH_OK ? EXIT_DONE
                                                                : cli_malformed(cli, doing);
}

int cli_ask_node_state(struct cli *cli, Quadhsm__Response **ret_answer)
{
    Quadhsm__NodeStatus empty = {0};

    return cli_ask(cli, CLI_OP(node_status, &empty), CLI_RESULT(NODE), "asking the node",
                   ret_answer);
}

QH_RESULT cli_try_newer(struct cli *cli, struct cli_request request,
                        Quadhsm__Response__ResultCase result, Quadhsm__Response **ret_answer)
{
    enum qh_err err = cli_try(cli, request, result, ret_answer);
    MEMORY_SCOPED struct quadhsm_endpoint *nodes = NULL;
    size_t count = 0;

    if (err != QH_EUNSUPPORTED || cli->at_socket ||
        quadhsm_endpoints(cli->handle, false, &nodes, &count) != 0) {
        return err;
    }
    for (size_t i = 0; i < count && err == QH_EUNSUPPORTED; i++) {
        enum qh_err other;

        request.node = nodes[i].node;
        other = cli_try(cli, request, result, ret_answer);
        err = other == QH_ECONN || other == QH_ETIMEOUT ? err : other;
    }
    return err;
}
