/* The table of sentences, the check of a request's fields, and the binding. */
#include "node/approval/sentence.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "node/approval/asker.h"
#include "node/approval/sentence_private.h"
#include "wire/operation.h"

struct row {
    void (*write)(struct draft *draft);
    /* The names of the fields that the sentence accounts for. The binding has their values. */
    const char *fields;
    /* Further fields, which the binding leaves out because they differ when a command is repeated.
     * The sentence itself must show all that matters of them. None is a string. */
    const char *varying;
    bool (*in_table)(const char *field); /* further fields, like those of @fields */
};

#define OP(name) [QUADHSM__REQUEST__OP_##name]

/* clang-format off */
static const struct row rows[] = {
OP(DESTROY)          = {sentence_destroy,          .fields = "id", .varying = "if_revision"},
OP(SET_ATTRIBUTES)   = {sentence_set_attributes,   .fields = "ref template"},
OP(COPY)             = {sentence_copy,             .fields = "ref template"},
OP(KEY_NAME)         = {sentence_key_name,         .fields = "name key public_key"},
OP(KEY_ROTATE)       = {sentence_key_rotate,       .fields = "name if_revision"},
OP(WRAP)             = {sentence_wrap,             .varying = "wrapping key mechanism context_ticket room"},
OP(HAND_OUT)         = {sentence_hand_out,         .varying = "key room"},
OP(APPROVAL_ASK)     = {sentence_approval_ask,     .fields = "key uses within_s client"},
OP(ZEROIZE)          = {sentence_zeroize,          .fields = "key pair cluster"},
OP(KEPT_RESTORE)     = {sentence_kept_restore,     .fields = "discard rename", .varying = "items"},
OP(RECORD_RESTORE)   = {sentence_record_restore,   .fields = "ids label", .varying = "records"},

OP(PARTITION_CREATE) = {sentence_partition_create, .fields = "name claimable", .in_table = sentence_is_rule},
OP(PARTITION_DELETE) = {sentence_partition_delete, .fields = "name force"},
OP(PARTITION_INIT)   = {sentence_partition_init,   .fields = "pin label"},
OP(PARTITION_POLICY) = {sentence_partition_policy, .fields = "name keep_export", .in_table = sentence_is_rule},
OP(PARTITION_RULES)  = {sentence_partition_rules,  .fields = "rules", .varying = "revision", .in_table = sentence_is_rule},

OP(ROLE_INIT)        = {sentence_role_init,        .fields = "role pin overlap_s"},
OP(ROLE_PASSWD)      = {sentence_role_passwd,      .fields = "role old_pin new_pin overlap_s"},
OP(ROLE_UNLOCK)      = {sentence_role_unlock,      .fields = "role"},
OP(PASSWORD_RESET)   = {sentence_password_reset,   .fields = "recovery new_password"},
OP(USER_SET)         = {sentence_user_set,         .fields = "name role password public_key change"},
OP(USER_REMOVE)      = {sentence_user_remove,      .fields = "name role"},
OP(USER_UNLOCK)      = {sentence_user_unlock,      .fields = "name role"},
OP(USER_PASSWD)      = {sentence_user_passwd,      .fields = "name role old_password new_password"},
OP(PROGRAM_SET)      = {sentence_program_set,      .fields = "name role gateways change"},
OP(CREDENTIAL_ADD)   = {sentence_credential_add,   .fields = "user role kind certificate common_name client lifetime_s replaces overlap_s", .varying = "token"},
OP(CREDENTIAL_REMOVE) = {sentence_credential_remove, .fields = "id"},
OP(CLIENT_ENROLL)    = {sentence_client_enroll,    .fields = "name partitions admin fixed_csr", .varying = "csr"},
OP(MONITOR_ENROLL)   = {sentence_monitor_enroll,   .fields = "name partitions admin fixed_csr", .varying = "csr"},
OP(GATEWAY_ENROLL)   = {sentence_gateway_enroll,   .fields = "name partitions admin fixed_csr", .varying = "csr"},
OP(CLIENT_REVOKE)    = {sentence_client_revoke,    .fields = "name"},
OP(CLIENT_ACCESS)    = {sentence_client_access,    .fields = "name partition roles change look"},

OP(TOKEN_CREATE)     = {sentence_token_create,     .fields = "witness replica lifetime_s node"},
OP(NODE_REMOVE)      = {sentence_node_remove,      .fields = "node"},
OP(NODE_REPLACE)     = {sentence_node_replace,     .fields = "node lifetime_s"},
OP(NODE_DRAIN)       = {sentence_node_drain,       .fields = "node undo"},
OP(NODE_PROMOTE)     = {sentence_node_promote,     .fields = "node"},
OP(NODE_DEMOTE)      = {sentence_node_demote,      .fields = "node"},
OP(CLUSTER_REPAIR)   = {sentence_cluster_repair,   .fields = "after_s"},
OP(CLUSTER_PREFER)   = {sentence_cluster_prefer,   .fields = "regions"},
OP(CLUSTER_LIMITS)   = {sentence_cluster_limits,   .fields = "drop_unexported", .in_table = sentence_is_limit},
OP(MONITOR_SET)      = {sentence_monitor_set,      .fields = "off"},
OP(BACKUP_SETTINGS)  = {sentence_backup_settings,  .fields = "key replace keep_s"},
OP(UNLOCK_POLICY)    = {sentence_unlock_policy,    .fields = "share_key needed shares drop_shares members replace"},
OP(APPROVAL_POLICY)  = {sentence_approval_policy,  .fields = "needed kinds all"},
OP(APPROVAL_SIGN)    = {sentence_approval_sign,    .fields = "id officer signature refuse cancel"},
};
/* clang-format on */

bool sentence_exists(unsigned op_case)
{
    return op_case < sizeof rows / sizeof rows[0] && rows[op_case].write != NULL;
}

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

bool sentence_knows(unsigned op_case, const ProtobufCFieldDescriptor *field)
{
    const struct row *row = sentence_exists(op_case) ? &rows[op_case] : NULL;

    return row != NULL &&
           (has_word(row->fields, field->name) || has_word(row->varying, field->name) ||
            (row->in_table != NULL && row->in_table(field->name)));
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
static bool has_unknown(unsigned op_case, const ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;

    for (unsigned i = 0; i < type->n_fields; i++) {
        if (is_set(&type->fields[i], message) && !sentence_knows(op_case, &type->fields[i])) {
            return true;
        }
    }
    return message->n_unknown_fields > 0;
}

static bool is_understood(const Quadhsm__Request *message)
{
    const Quadhsm__Rules *rules = message->op_case == QUADHSM__REQUEST__OP_PARTITION_RULES
                                      ? message->partition_rules->rules
                                      : NULL;

    return sentence_exists(message->op_case) &&
           !has_unknown(message->op_case, operation_message(message)) &&
           (rules == NULL || !has_unknown(message->op_case, &rules->base));
}

/* ---- the binding ---- */

/* Hash a shallow copy of the message in which the varying fields are not set. */
static QH_RESULT hash_fields(const Quadhsm__Request *request, uint8_t ret_hash[APPROVAL_HASH_SIZE])
{
    const ProtobufCMessage *message = operation_message(request);
    const ProtobufCMessageDescriptor *type = message->descriptor;
    uint8_t *copy = malloc(type->sizeof_message);

    if (copy == NULL) {
        return QH_ENOMEM;
    }
    memcpy(copy, message, type->sizeof_message);
    for (const ProtobufCFieldDescriptor *field = type->fields;
         field < type->fields + type->n_fields; field++) {
        if (!has_word(rows[request->op_case].varying, field->name)) {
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
    free(copy);
    return QH_OK;
}

static QH_RESULT bind_all(const struct request *request, struct sentence *sentence)
{
    struct {
        uint8_t asker[ASKER_ID_SIZE];
        uint8_t fields[APPROVAL_HASH_SIZE];
        uint8_t text[crypto_hash_sha256_BYTES];
        uint8_t pin[sizeof request->new_pin_mac];
    } parts;
    enum qh_err err = hash_fields(request->message, parts.fields);

    if (err != QH_OK) {
        return err;
    }
    asker_id(request, parts.asker);
    (void)crypto_hash_sha256(parts.text, (const uint8_t *)sentence->text.base,
                             sentence->text.length);
    memcpy(parts.pin, request->new_pin_mac, sizeof parts.pin);
    seal_mac(keyring_once_key(view_keyring(request->node->view)),
             (struct bytes){(const uint8_t *)&parts, sizeof parts}, sentence->binding);
    sodium_memzero(&parts, sizeof parts);
    return QH_OK;
}

/* ---- writing ---- */

/* Returns false if the sentence is too long. */
static bool write_once(struct draft *draft, struct sentence *sentence, bool brief)
{
    Quadhsm__Request__OpCase op_case = draft->message->op_case;

    sentence->by_login = draft->whole_trash || op_case == QUADHSM__REQUEST__OP_RECORD_RESTORE;
    sentence->text.length = 0;
    sentence->text.failed = false;
    sentence->text.brief = brief;
    draft->text = &sentence->text;
    draft->clauses = 0;
    SAY(draft, "allows%s: ",
        op_case == QUADHSM__REQUEST__OP_APPROVAL_ASK ? ""
        : sentence->by_login                         ? " in one login"
                                                     : " once");
    if (draft->message->recovery.len > 0) {
        SAY(draft, "override the rule so-reset with the recovery secret, and ");
    }
    rows[op_case].write(draft);
    return !sentence->text.failed && sentence->text.length <= APPROVAL_SENTENCE_LENGTH_MAX;
}

/* A key must stay manageable whatever label an application gives it, so a sentence that is too long
 * names its long values by their hashes. */
static void write_sentence(struct draft *draft, struct sentence *sentence)
{
    draft->message = draft->request->message;
    draft->directory = view_directory(draft->request->node->view);
    if (!is_understood(draft->message)) {
        phrase_unknown(draft);
    } else if (!write_once(draft, sentence, false) && !write_once(draft, sentence, true)) {
        draft->err = explain_limit(&draft->detail,
                                   "the request is too long for officers to read and sign; its "
                                   "text can have %u characters: ask for less at once",
                                   APPROVAL_TEXT_LENGTH_MAX);
    } else if (draft->err == QH_OK) {
        draft->err = bind_all(draft->request, sentence);
    }
}

QH_RESULT sentence_of_request(const struct request *request, const struct store *store,
                              bool whole_trash, struct sentence **ret_sentence,
                              const char **ret_detail)
{
    struct draft draft = {.request = request, .store = store, .whole_trash = whole_trash};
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
