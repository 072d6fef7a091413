/* The subjects of older nodes. Every byte that is hashed here must stay as it is. */
#include "node/approval/legacy.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/cryptoki.h"
#include "node/approval/text.h"
#include "node/request/node.h"
#include "wire/frame.h"
#include "wire/operation.h"

static void mac(const struct request *request, struct bytes data, uint8_t ret_mac[SEAL_MAC_SIZE])
{
    seal_mac(keyring_once_key(view_keyring(request->node->view)), data, ret_mac);
}

/* ---- changes ---- */

static const uint8_t *id_of(const struct request *request, const char *name)
{
    const struct directory_partition *partition =
        directory_partition_by_name(view_directory(request->node->view), name);

    return partition != NULL ? partition->id : NULL;
}

static const uint8_t *partition_of(const struct request *request)
{
    const Quadhsm__Request *message = request->message;

    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_RECORD_RESTORE:
        return message->record_restore->records[0]->key.data + 2;
    case QUADHSM__REQUEST__OP_PARTITION_DELETE:
        return id_of(request, message->partition_delete->name);
    case QUADHSM__REQUEST__OP_PARTITION_POLICY:
        return id_of(request, message->partition_policy->name);
    default:
        return message->partition.len == PARTITION_ID_SIZE ? message->partition.data : NULL;
    }
}

void approval_legacy_subject(const struct request *request, Quadhsm__ApprovalKind kind,
                             bool whole_command, uint8_t ret_subject[SEAL_MAC_SIZE])
{
    const ProtobufCMessage *message = operation_message(request->message);
    const uint8_t *partition = partition_of(request);
    uint8_t data[APPROVAL_HASH_SIZE + PARTITION_ID_SIZE + 2] = {0};
    Quadhsm__RecordRestore restore;
    Quadhsm__KeptRestore trash;

    if (request->message->op_case == QUADHSM__REQUEST__OP_RECORD_RESTORE) {
        restore = *request->message->record_restore;
        restore.n_records = 0;
        message = &restore.base;
    } else if (whole_command) {
        trash = *request->message->kept_restore;
        trash.n_items = 0;
        message = &trash.base;
    }
    approval_text_hash(request->message->op_case, message, data);
    if (partition != NULL) {
        memcpy(data + APPROVAL_HASH_SIZE, partition, PARTITION_ID_SIZE);
    }
    data[sizeof data - 2] = partition != NULL;
    data[sizeof data - 1] = (uint8_t)kind;
    mac(request, (struct bytes){data, sizeof data}, ret_subject);
}

/* ---- exports, whose subject is the hash of some lines of text ---- */

static void put_quoted(FILE *file, struct bytes value)
{
    (void)fputc('"', file);
    for (size_t i = 0; i < value.size; i++) {
        uint8_t byte = value.base[i];

        if (byte < 0x20 || byte == 0x7f) {
            (void)fprintf(file, "\\x%02x", byte);
        } else {
            (void)fprintf(file, byte == '"' || byte == '\\' ? "\\%c" : "%c", byte);
        }
    }
    (void)fputc('"', file);
}

static void put_hex(FILE *file, const char *before, struct bytes value)
{
    (void)fputs(before, file);
    for (size_t i = 0; i < value.size; i++) {
        (void)fprintf(file, "%02x", value.base[i]);
    }
}

static void put_key(FILE *file, const char *what, const struct object *object)
{
    const struct attribute *label = object_attribute(object, CKA_LABEL);
    const struct attribute *id = object_attribute(object, CKA_ID);
    const struct attribute *unique = object_attribute(object, CKA_UNIQUE_ID);

    (void)fprintf(file, "\n  %s: ", what);
    if (label != NULL) {
        put_quoted(file, label->value);
    }
    if (id != NULL && id->value.size > 0) {
        put_hex(file, ", id ", id->value);
    }
    if (unique != NULL && object->token) {
        (void)fprintf(file, ", object %.*s", (int)unique->value.size, unique->value.base);
    }
}

static void put_export(FILE *file, const struct request *request, const struct object *key,
                       const struct object *wrapping)
{
    const struct directory_partition *partition =
        directory_partition(view_directory(request->node->view), request->message->partition.data);
    const struct attribute *info = object_attribute(wrapping, CKA_PUBLIC_KEY_INFO);
    const char *name = partition != NULL ? partition->name : "";
    uint8_t hash[crypto_hash_sha256_BYTES];

    (void)fputs("  partition: ", file);
    put_quoted(file, (struct bytes){(const uint8_t *)name, strlen(name)});
    put_hex(file, " ", wire_span(request->message->partition));
    put_key(file, "key", key);
    if (wrapping->object_class == CKO_PUBLIC_KEY && info != NULL) {
        (void)crypto_hash_sha256(hash, info->value.base, info->value.size);
        put_hex(file, "\n  wrapped for: the public key with the SHA-256 ",
                (struct bytes){hash, sizeof hash});
    } else {
        put_key(file, "wrapped by", wrapping);
    }
    (void)fputc('\n', file);
}

QH_RESULT approval_legacy_export(const struct request *request, const struct object *key,
                                 const struct object *wrapping, uint8_t ret_subject[SEAL_MAC_SIZE])
{
    MEMORY_SCOPED char *lines = NULL;
    size_t length = 0;
    FILE *file = open_memstream(&lines, &length);
    bool written;

    if (file == NULL) {
        return QH_ENOMEM;
    }
    put_export(file, request, key, wrapping);
    written = ferror(file) == 0;
    written = fclose(file) == 0 && written;
    if (written) {
        mac(request, (struct bytes){(const uint8_t *)lines, length}, ret_subject);
    }
    return written ? QH_OK : QH_ENOMEM;
}

/* ---- approvals ---- */

void approval_legacy_offer(const struct request *request, const uint8_t subject[SEAL_MAC_SIZE],
                           Quadhsm__Approval *approval)
{
    if (!view_allows(request->node->view, FEATURE_BOUND_APPROVALS)) {
        approval->subject = wire_lend((struct bytes){subject, SEAL_MAC_SIZE});
    }
}

/* No value in the text has a line end, so only the real line can match. An older node knows no
 * override by the recovery secret, so officers have not approved one. */
bool approval_legacy_fits(const struct request *request, const uint8_t subject[SEAL_MAC_SIZE],
                          const Quadhsm__Approval *approval)
{
    bool by_client = request->client_name[0] != '\0';
    char line[64 + NODE_NAME_LENGTH_MAX + USER_NAME_LENGTH_MAX];

    if (request->message->recovery.len > 0 || approval->binding.len > 0 ||
        approval->subject.len != SEAL_MAC_SIZE ||
        sodium_memcmp(approval->subject.data, subject, SEAL_MAC_SIZE) != 0) {
        return false;
    }
    (void)snprintf(line, sizeof line, "\nasked for by: %s %.*s%s%s\n",
                   by_client ? "client" : "node", (int)NODE_NAME_LENGTH_MAX,
                   by_client ? request->client_name : request->node->config->node,
                   request->user_name[0] != '\0' ? ", user " : "", request->user_name);
    return strstr(approval->text, line) != NULL;
}
