/* Uses of keys in parts.
 *
 *    +--> first part: any node --> other parts: the same node --> [second pass] --> complete
 *    |                                  |
 *    +------ begin again ---------------+  the node is gone, or does not know the use
 */
#include "client/api/use_stream.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/limits.h"
#include "client/api/token.h"
#include "client/call/call.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "client/core/reason.h"
#include "client/policy/classify.h"
#include "wire/frame.h"

#define BEGINS_MAX 8u /* how often a use is begun before it is given up */
#define PASSES_MAX 2u

struct stream {
    struct quadhsm_token *token;
    const Quadhsm__Use *use;
    const struct use_source *source;
    uint64_t revision;
    uint8_t *out;
    size_t room;
    size_t made; /* bytes of output so far; those beyond @room are only counted */

    uint8_t id[16];
    char node[NODE_NAME_LENGTH_MAX + 1]; /* the node that has the use; "": none yet */
    unsigned pass;
    size_t offset;
    /* A part that crashes nodes does so after each beginning. Other parts do not share its strikes.
     */
    struct strikes strikes;
    unsigned struck_pass;
    size_t struck_offset;
};

/* ---- a part ---- */

/* Only this node can continue the use, and it already knows the key. Only a first part decides
 * whether the login has ended, because a single node may be wrong about that. */
static QH_RESULT ask_node(struct stream *call, Quadhsm__Request *request,
                          Quadhsm__Response **ret_response)
{
    struct client_ticket ticket;
    enum qh_err err;

    client_token_ticket(call->token, &ticket);
    request->partition = message_bytes(ticket.partition, sizeof ticket.partition);
    request->ticket = message_bytes(ticket.ticket, ticket.ticket_size);
    request->ticket_left_ms = tickets_left_ms(&ticket);
    err = client_call_node(token_handle(call->token), call->node, request, ret_response);
    sodium_memzero(&ticket, sizeof ticket);
    return err;
}

static QH_RESULT ask_any(struct stream *call, Quadhsm__Request *request,
                         Quadhsm__Response **ret_response)
{
    enum qh_err err;

    request->min_revision = call->revision;
    err = token_call(call->token, request, ret_response);
    if (err == QH_OK) {
        (void)snprintf(call->node, sizeof call->node, "%s", quadhsm_last_node());
    }
    return err;
}

/* The result has no data if the source has failed. */
static ProtobufCBinaryData read_part(const struct stream *call)
{
    const struct use_source *source = call->source;
    size_t left = source->size - call->offset;
    size_t size = left < USE_DATA_SIZE_MAX ? left : USE_DATA_SIZE_MAX;

    return message_bytes(source->read != NULL ? source->read(source->argument, call->offset, size)
                                              : (const uint8_t *)source->base + call->offset,
                         size);
}

/* *ret_again is set if the use can start over at another node. */
static QH_RESULT send_part(struct stream *call, Quadhsm__Response **ret_response, bool *ret_again)
{
    Quadhsm__UseLong message = QUADHSM__USE_LONG__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(USE_LONG, use_long, &message);
    Quadhsm__Use part = *call->use;
    bool first = call->node[0] == '\0';
    struct strikes strikes = {0};
    enum qh_err err;

    part.data = read_part(call);
    if (part.data.data == NULL) {
        *ret_again = false;
        return QH_ESYSTEM;
    }
    message.id = message_bytes(call->id, sizeof call->id);
    message.pass = call->pass;
    message.offset = call->offset;
    message.size = call->use->data.len;
    message.use = &part;
    if (call->struck_pass == call->pass && call->struck_offset == call->offset) {
        strikes = call->strikes;
    }
    client_call_carry(&strikes);
    err = first ? ask_any(call, &request, ret_response) : ask_node(call, &request, ret_response);
    client_call_carry(NULL);
    if (strikes.count > 0 && err != QH_OK) {
        call->strikes = strikes;
        call->struck_pass = call->pass;
        call->struck_offset = call->offset;
    }
    *ret_again = !first && (kind_verdict(&request, err) != KIND_FINAL || err == QH_ETICKET ||
                            err == QH_ENOTFOUND);
    return err;
}

static void take_output(struct stream *call, ProtobufCBinaryData data)
{
    if (data.len > 0 && call->made <= call->room && data.len <= call->room - call->made) {
        memcpy(call->out + call->made, data.data, data.len);
    }
    call->made += data.len;
}

/* Take the output and advance to the next part. *ret_next is the step that the node asks for. */
static QH_RESULT take_part(struct stream *call, const Quadhsm__Response *response,
                           Quadhsm__UseNext *ret_next)
{
    size_t left = call->use->data.len - call->offset;
    bool last = left <= USE_DATA_SIZE_MAX;
    Quadhsm__UseNext next;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_USE_PART) {
        return QH_EMALFORMED;
    }
    next = response->use_part->next;
    if (next != QUADHSM__USE_NEXT__USE_NEXT_BEGIN &&
        last != (next != QUADHSM__USE_NEXT__USE_NEXT_PART)) {
        return QH_EMALFORMED;
    }
    take_output(call, response->use_part->data);
    call->offset += USE_DATA_SIZE_MAX;
    if (next == QUADHSM__USE_NEXT__USE_NEXT_PASS) {
        call->offset = 0;
        call->pass++;
    }
    *ret_next = next;
    return call->pass < PASSES_MAX ? QH_OK : QH_EMALFORMED;
}

/* ---- all parts ---- */

/* Run the use once from start to end. *ret_again is set if a retry may succeed. */
static QH_RESULT run_once(struct stream *call, bool *ret_again)
{
    Quadhsm__UseNext next = QUADHSM__USE_NEXT__USE_NEXT_PART;
    Quadhsm__Response *response;
    enum qh_err err = QH_OK;

    randombytes_buf(call->id, sizeof call->id);
    call->node[0] = '\0';
    call->pass = 0;
    call->offset = 0;
    call->made = 0;
    while (err == QH_OK && next != QUADHSM__USE_NEXT__USE_NEXT_NONE) {
        err = send_part(call, &response, ret_again);
        if (err == QH_OK) {
            err = take_part(call, response, &next);
            wire_message_free(&response->base);
        }
        if (err == QH_OK && next == QUADHSM__USE_NEXT__USE_NEXT_BEGIN) {
            *ret_again = true;
            error_set_detail("the node has lost the use of the key between two parts of the data");
            err = QH_EBUSY;
        }
    }
    return err;
}

static void explain_version(void)
{
    char before[256];

    (void)snprintf(before, sizeof before, "%s", quadhsm_error_detail());
    error_set_detail("more than 1 MiB of data needs the new version of quadhsmd: upgrade all nodes "
                     "(%s)",
                     before);
    reason_give_error("request use_long", QH_EUNSUPPORTED, quadhsm_error_detail());
}

static QH_RESULT run(struct stream *call)
{
    bool again = true;
    enum qh_err err = QH_EBUSY;

    for (unsigned i = 0; err != QH_OK && again && i < BEGINS_MAX; i++) {
        again = false;
        err = run_once(call, &again);
    }
    if (err != QH_OK && call->out != NULL) {
        sodium_memzero(call->out, call->made < call->room ? call->made : call->room);
    }
    if (err == QH_EUNSUPPORTED) {
        explain_version();
    }
    return err;
}

/* ---- the output ---- */

/* Returns 0 if the size is unknown. */
static size_t output_size(const Quadhsm__Use *use)
{
    size_t tag_size = use->mechanism->tag_bits / 8;

    if (use->mechanism->type != CKM_AES_GCM || use->data.len < tag_size) {
        return 0;
    }
    return use->kind == QUADHSM__USE_KIND__USE_ENCRYPT ? use->data.len + tag_size
                                                       : use->data.len - tag_size;
}

static bool overlap(const Quadhsm__Use *use, const struct output *output)
{
    uintptr_t data = (uintptr_t)use->data.data, out = (uintptr_t)output->base;

    return data != 0 && data < out + output->room && out < data + use->data.len;
}

/* Buffer the output, because it overlaps input that may have to be sent again. */
static QH_RESULT run_in_place(struct stream *call, const struct output *output)
{
    enum qh_err err;

    call->out = malloc(call->room);
    if (call->out == NULL) {
        return QH_ENOMEM;
    }
    err = run(call);
    if (err == QH_OK && call->made <= call->room) {
        memcpy(output->base, call->out, call->made);
    }
    sodium_memzero(call->out, call->room);
    free(call->out);
    return err;
}

QH_RESULT use_stream(struct quadhsm_token *token, const Quadhsm__Use *use,
                     const struct use_source *source, uint64_t revision,
                     const struct output *output)
{
    struct stream call = {.token = token, .use = use, .source = source, .revision = revision};
    size_t needed = output_size(use);
    enum qh_err err;

    if (output == NULL) {
        return run(&call);
    }
    if (output->room < needed) {
        *output->ret_size = needed;
        return QH_EROOM;
    }
    call.out = output->base;
    call.room = needed > 0 ? needed : output->room;
    err = overlap(use, output) ? run_in_place(&call, output) : run(&call);
    if (err != QH_OK) {
        return err;
    }
    *output->ret_size = call.made;
    return call.made <= output->room ? QH_OK : QH_EROOM;
}
