/* Sends one request of a command and returns the checked answer:
 *
 *     ANSWER_SCOPED Quadhsm__Response *answer = NULL;
 *     Quadhsm__PartitionList list = {.name = wire_borrow(name)};
 *     int status = cli_ask(cli, CLI_OP(partition_list, &list), CLI_RESULT(PARTITIONS),
 *                          "listing the partitions", &answer);
 *
 * Thread: one. */
#ifndef QH_CLI_CORE_ASK_H
#define QH_CLI_CORE_ASK_H

#include "cli/core/cli.h"
#include "wire/frame.h"

/* A request and its destination. Normally it goes to any node, or to the control socket after
 * node_socket_open(). An operation that only a control socket accepts always goes to the socket
 * that --control or --config names. The request carries the ticket of cli_login_so(), if any. */
struct cli_request {
    Quadhsm__Request message;
    const char *node;            /* Ask only this node. */
    struct quadhsm_token *token; /* Ask in this partition, with its login if it has one. */
    const char *if_unsupported;  /* Replaces the detail of QH_EUNSUPPORTED from an older node. */
};

/* Make the request of the operation @op, which is the name of its field in quadhsm.proto. The
 * request borrows @body. That message needs no init function, and its strings may be NULL. Messages
 * inside it do need their init functions. */
#define CLI_OP(op, body) cli_request(#op, (Quadhsm__Request){.op = (body)})
struct cli_request cli_request(const char *op, Quadhsm__Request message);

/* The type that an answer must have. */
#define CLI_RESULT(name) QUADHSM__RESPONSE__RESULT_##name
#define CLI_ANY_RESULT QUADHSM__RESPONSE__RESULT__NOT_SET

/* Frees the answer on every way out of the variable's scope. */
#define ANSWER_SCOPED __attribute__((cleanup(cli_answer_cleanup)))
void cli_answer_cleanup(Quadhsm__Response **answer);

/* Open the client if necessary, send @request, and check that the answer has the type @result.
 * Returns an exit status. A failure is reported with @doing, such as "making the partition".
 * Owns: the caller owns *ret_answer. If @ret_answer is NULL, the answer is dropped. */
int cli_ask(struct cli *cli, struct cli_request request, Quadhsm__Response__ResultCase result,
            const char *doing, Quadhsm__Response **ret_answer);
/* The same without a report, for a caller that handles errors. The client or socket must be open.
 * Errors: those of client_call(), QH_EMALFORMED. */
QH_RESULT cli_try(struct cli *cli, struct cli_request request, Quadhsm__Response__ResultCase result,
                  Quadhsm__Response **ret_answer);
/* Like cli_try(). During an upgrade the nearest node may be of an older version, which does not
 * know the request. Then the others are asked. */
QH_RESULT cli_try_newer(struct cli *cli, struct cli_request request,
                        Quadhsm__Response__ResultCase result, Quadhsm__Response **ret_answer);
/* The last step of these, for a caller that has sent the request itself. Takes over @answer.
 * Errors: QH_EMALFORMED. */
QH_RESULT cli_take_answer(Quadhsm__Response *answer, Quadhsm__Response__ResultCase result,
                          Quadhsm__Response **ret_answer);
/* Report an answer that has the right type and unusable contents. Returns an exit status. */
int cli_malformed(struct cli *cli, const char *doing);

/* Ask this machine's node for its state, which is in (*ret_answer)->node. */
int cli_ask_node_state(struct cli *cli, Quadhsm__Response **ret_answer);

#endif
