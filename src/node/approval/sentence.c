/* Checks a request's fields, has its sentence written, and makes the binding. */
#include "node/approval/sentence.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/role.h"
#include "node/approval/phrase.h"
#include "node/audit/details.h"
#include "wire/operation.h"

#define ASKER_ID_SIZE (1u + CLIENT_ID_SIZE + 1u + USER_ID_SIZE)

/* ---- fields ---- */

static bool has_word(const char *words, const char *word)
{
    while (words != NULL && *words != '\0') {
        size_t length = strcspn(words, " ");

        if (length == strlen(word) && strncmp(words, word, length) == 0) {
            return true;
        }
        words += length + (words[length] == ' ');
    }
    return false;
}

bool sentence_knows(const struct descriptor_sentence *row, const ProtobufCFieldDescriptor *field)
{
    return has_word(row->fields, field->name) || has_word(row->varying, field->name) ||
           (row->in_table != NULL && row->in_table(field->name));
}

static size_t size_of(const ProtobufCFieldDescriptor *field)
{
    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(size_t); /* the length, which comes first */
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(uint64_t);
    default:
        return sizeof(uint32_t);
    }
}

static bool is_set(const ProtobufCFieldDescriptor *field, const ProtobufCMessage *message)
{
    const uint8_t *base = (const uint8_t *)message;
    const char *string;
    uint32_t which;

    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return !sodium_is_zero(base + field->quantifier_offset, sizeof(size_t));
    }
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        memcpy(&which, base + field->quantifier_offset, sizeof which);
        return which == field->id;
    }
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        memcpy(&string, base + field->offset, sizeof string);
        return string != NULL && string[0] != '\0';
    }
    return !sodium_is_zero(base + field->offset, size_of(field));
}

/* Officers would not know what they approve if a sentence left a field out. */
static bool has_unknown(const struct descriptor_sentence *row, const ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;

    for (unsigned i = 0; i < type->n_fields; i++) {
        if (is_set(&type->fields[i], message) && !sentence_knows(row, &type->fields[i])) {
            return true;
        }
    }
    return message->n_unknown_fields > 0;
}

static bool is_understood(const struct descriptor_sentence *row, const Quadhsm__Request *message)
{
    const Quadhsm__Rules *rules = message->op_case == QUADHSM__REQUEST__OP_PARTITION_RULES
                                      ? message->partition_rules->rules
                                      : NULL;

    return row->write != NULL && !has_unknown(row, operation_message(message)) &&
           (rules == NULL || !has_unknown(row, &rules->base));
}

/* ---- the binding ---- */

/* Hash a shallow copy of the message in which the varying fields are not set. */
static QH_RESULT hash_fields(const Quadhsm__Request *request, const char *varying,
                             uint8_t ret_hash[APPROVAL_HASH_SIZE])
{
    const ProtobufCMessage *message = operation_message(request);
    const ProtobufCMessageDescriptor *type = message->descriptor;
    MEMORY_SCOPED uint8_t *copy = malloc(type->sizeof_message);

    if (copy == NULL) {
        return QH_ENOMEM;
    }
    memcpy(copy, message, type->sizeof_message);
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];

        if (!has_word(varying, field->name)) {
            continue;
        }
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            memset(copy + field->quantifier_offset, 0, sizeof(size_t));
        } else if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            memset(copy + field->quantifier_offset, 0, sizeof(uint32_t));
        } else {
            memset(copy + field->offset, 0, size_of(field));
        }
    }
    approval_text_hash(request->op_case, (const ProtobufCMessage *)(const void *)copy, ret_hash);
    return QH_OK;
}

static uint64_t raft_id_of(const struct node *node)
{
    const struct directory_node *self =
        directory_node_by_name(view_directory(node->view), node->config->node);

    return self != NULL ? self->raft_id : 0;
}

/* Identify the client and the user who ask for an approval. Only they can use it. A client keeps
 * its id when its certificate is renewed. The control socket counts as a client of its node. */
static void asker_id(const struct request *request, uint8_t ret_id[ASKER_ID_SIZE])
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

static QH_RESULT bind_all(const struct draft *draft, struct sentence *sentence)
{
    const struct request *request = draft->request;
    struct {
        uint8_t asker[ASKER_ID_SIZE];
        uint8_t fields[APPROVAL_HASH_SIZE];
        uint8_t text[crypto_hash_sha256_BYTES];
        uint8_t pin[sizeof request->new_pin_mac];
    } parts;
    enum qh_err err =
        hash_fields(request->message, descriptor_of(request)->sentence.varying, parts.fields);

    if (err != QH_OK) {
        return err;
    }
    asker_id(request, parts.asker);
    (void)crypto_hash_sha256(parts.text, (const uint8_t *)sentence->text.base,
                             draft->bound_length > 0 ? draft->bound_length : sentence->text.length);
    memcpy(parts.pin, request->new_pin_mac, sizeof parts.pin);
    seal_mac(keyring_once_key(view_keyring(request->node->view)),
             (struct bytes){(const uint8_t *)&parts, sizeof parts}, sentence->binding);
    sodium_memzero(&parts, sizeof parts);
    return QH_OK;
}

/* ---- writing ---- */

static void write_action(struct draft *draft)
{
    if (draft->message->recovery.len > 0) {
        SAY(draft, "override the rule so-reset with the recovery secret, and ");
    }
    descriptor_of(draft->request)->sentence.write(draft);
}

/* Returns false if the sentence is too long. */
static bool write_once(struct draft *draft, struct sentence *sentence, bool brief)
{
    Quadhsm__Request__OpCase op_case = draft->message->op_case;

    sentence->by_login = draft->whole_command || op_case == QUADHSM__REQUEST__OP_RECORD_RESTORE;
    approval_text_begin(&sentence->text, brief);
    draft->text = &sentence->text;
    draft->clauses = 0;
    SAY(draft, "allows%s: ",
        op_case == QUADHSM__REQUEST__OP_APPROVAL_ASK ? ""
        : sentence->by_login                         ? " in one login"
                                                     : " once");
    write_action(draft);
    return !sentence->text.failed && sentence->text.length <= APPROVAL_SENTENCE_LENGTH_MAX;
}

/* A key must stay manageable whatever label an application gives it, so a sentence that is too long
 * names its long values by their hashes. */
static void write_sentence(struct draft *draft, struct sentence *sentence)
{
    draft->message = draft->request->message;
    draft->directory = view_directory(draft->request->node->view);
    if (!is_understood(&descriptor_of(draft->request)->sentence, draft->message)) {
        phrase_unknown(draft);
    } else if (!write_once(draft, sentence, false) && !write_once(draft, sentence, true)) {
        draft->err = explain_limit(&draft->detail,
                                   "the request is too long for officers to read and sign; its "
                                   "text can have %u characters: ask for less at once",
                                   APPROVAL_TEXT_LENGTH_MAX);
    } else if (draft->err == QH_OK) {
        draft->err = bind_all(draft, sentence);
    }
}

QH_RESULT sentence_of_request(const struct request *request, const struct store *store,
                              bool whole_command, struct sentence **ret_sentence,
                              const char **ret_detail)
{
    struct draft draft = {.request = request, .store = store, .whole_command = whole_command};
    struct sentence *sentence = calloc(1, sizeof *sentence);

    if (sentence == NULL) {
        return QH_ENOMEM;
    }
    write_sentence(&draft, sentence);
    if (draft.err != QH_OK) {
        free(sentence);
        *ret_detail = draft.detail;
        return draft.err;
    }
    *ret_sentence = sentence;
    return QH_OK;
}

QH_RESULT sentence_of_export(const struct request *request, const struct object *key,
                             const struct object *wrapping, struct sentence *sentence)
{
    struct draft draft = {.request = request, .key = key, .wrapping = wrapping};

    write_sentence(&draft, sentence);
    return draft.err;
}

/* ---- for the audit trail ---- */

/* Nobody signs this text, so it may be cut, and a request that it cannot describe is not refused.
 */
static QH_RESULT note(struct request *request, struct draft *draft)
{
    static const char cut[] = "...";
    MEMORY_SCOPED struct approval_text *text = malloc(sizeof *text);

    free(request->sentence);
    request->sentence = NULL;
    if (text == NULL) {
        return QH_ENOMEM;
    }
    approval_text_begin(text, true);
    draft->text = text;
    draft->request = request;
    draft->message = request->message;
    draft->directory = view_directory(request->node->view);
    write_action(draft);
    if (draft->err != QH_OK) {
        return draft->err == QH_ENOMEM ? QH_ENOMEM : QH_OK;
    }
    if (text->length > AUDIT_DETAILS_LENGTH_MAX) {
        memcpy(text->base + AUDIT_DETAILS_LENGTH_MAX - strlen(cut), cut, sizeof cut);
    }
    request->sentence = strdup(text->base);
    return request->sentence != NULL ? QH_OK : QH_ENOMEM;
}

QH_RESULT sentence_note_change(struct request *request, const struct store *store)
{
    /* An export makes a change only to propose or spend its approval. */
    if (descriptor_of(request)->sentence.write == NULL || request->response->error != QH_OK ||
        operation_find(request->message->op_case)->approval ==
            QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT) {
        return QH_OK;
    }
    return note(request, &(struct draft){.store = store});
}

QH_RESULT sentence_note_export(struct request *request, const struct object *key,
                               const struct object *wrapping)
{
    return key->token ? note(request, &(struct draft){.key = key, .wrapping = wrapping}) : QH_OK;
}

/* ---- askers ---- */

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
