/* Helps the admin handlers with names, the cluster's authority, and the addresses of nodes. */
#include "node/admin/admin.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8.h"
#include "crypto/pki/pki.h"
#include "hsm/named.h"
#include "node/control/control.h"
#include "node/disk/boot_watch.h"
#include "hsm/restored.h"
#include "wire/frame.h"
#include "wire/kind.h"

const char admin_name_rule[] = "a partition's name has 1 to 32 bytes of UTF-8, no control "
                               "characters, without a blank at either end";

bool admin_name_valid(const char *name)
{
    size_t length = strnlen(name, PARTITION_NAME_LENGTH_MAX + 1);

    return length >= 1 && length <= PARTITION_NAME_LENGTH_MAX && name[0] != ' ' &&
           name[length - 1] != ' ' && utf8_is_text(name, length);
}

QH_RESULT admin_load_authority(const struct keyring *keyring, const struct store *store,
                               Qhrec__Authority **ret_authority, const char **ret_detail)
{
    struct record_key key = record_key_authority();
    ProtobufCMessage *message;
    enum qh_err err =
        record_load(keyring, store, &key, &qhrec__authority__descriptor, &message, NULL);

    if (err != QH_OK) {
        *ret_detail = "the record of the cluster's authority is missing or damaged";
        return err;
    }
    *ret_authority = (Qhrec__Authority *)message;
    return QH_OK;
}

QH_RESULT admin_issue(const struct keyring *keyring, const struct store *store,
                      const struct admin_order *order, ProtobufCBinaryData *ret_certificate,
                      ProtobufCBinaryData *ret_ca, const char **ret_detail)
{
    SECRET_SCOPED struct secret *key = NULL;
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    SCOPED(buffer_free) struct buffer cert = {NULL, 0};
    enum qh_err err = admin_load_authority(keyring, store, &authority, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    err = secret_from(authority->key.data, authority->key.len, &key);
    if (err == QH_OK) {
        err = order->issue(wire_span(authority->certificate), key, order->csr, order->name,
                           order->now_unix_s, &cert);
    }
    if (err == QH_OK) {
        *ret_certificate = wire_bytes(buffer_bytes(cert));
        *ret_ca = wire_bytes(wire_span(authority->certificate));
        err = ret_certificate->data != NULL && ret_ca->data != NULL ? QH_OK : QH_ENOMEM;
    }
    return err;
}

QH_RESULT admin_issue_client(const struct keyring *keyring, const struct store *store,
                             const char *name, struct bytes csr, uint64_t now_unix_s,
                             Quadhsm__ClientCertificate *answer, const char **ret_detail)
{
    const struct admin_order order = {pki_issue_client, name, csr, now_unix_s};
    const char *detail = NULL;
    enum qh_err err =
        admin_issue(keyring, store, &order, &answer->certificate, &answer->ca, &detail);

    if (detail != NULL) {
        *ret_detail = detail;
    } else if (err == QH_EMALFORMED) {
        *ret_detail = "this is not a certificate request in DER, or its signature is wrong";
    } else if (err == QH_EKEYTYPE) {
        *ret_detail = "a client needs a sound key: the named curve P-256 or P-384, Ed25519, or RSA "
                      "of 2,048 to 8,192 bits";
    }
    return err;
}

QH_RESULT admin_seal_cmk(const struct control *control, ProtobufCBinaryData box_public,
                         Quadhsm__JoinDone *done)
{
    const struct secret *cmk = control_master_key(control);
    uint8_t sealed[crypto_box_SEALBYTES + KEYRING_CMK_SIZE];

    if (box_public.len != crypto_box_PUBLICKEYBYTES ||
        crypto_box_seal(sealed, secret_view(cmk), KEYRING_CMK_SIZE, box_public.data) != 0) {
        return QH_EINVAL;
    }
    done->sealed_cmk = wire_bytes((struct bytes){sealed, sizeof sealed});
    return done->sealed_cmk.data != NULL ? QH_OK : QH_ENOMEM;
}

QH_RESULT admin_open_cmk(const Quadhsm__JoinDone *done, const uint8_t *box_public,
                         const struct secret *box_secret, struct secret **ret_cmk)
{
    struct secret *cmk;
    enum qh_err err;

    if (done->sealed_cmk.len != crypto_box_SEALBYTES + KEYRING_CMK_SIZE) {
        return QH_EMALFORMED;
    }
    err = secret_new(KEYRING_CMK_SIZE, &cmk);
    if (err != QH_OK) {
        return err;
    }
    if (crypto_box_seal_open(secret_bytes(cmk), done->sealed_cmk.data, done->sealed_cmk.len,
                             box_public, secret_view(box_secret)) != 0) {
        secret_free(cmk);
        return QH_ECORRUPT;
    }
    *ret_cmk = cmk;
    return QH_OK;
}

Quadhsm__KeptInfoList *admin_items_begin(struct request *request, size_t room)
{
    return request_result_list(request->response, QUADHSM__RESPONSE__RESULT_KEPT, room);
}

Quadhsm__KeptInfo *admin_items_add(Quadhsm__KeptInfoList *list, const uint8_t *partition)
{
    Quadhsm__KeptInfo *info = wire_message_new(&quadhsm__kept_info__descriptor);

    if (info != NULL) {
        list->kept[list->n_kept++] = info;
        info->partition =
            wire_bytes((struct bytes){partition, partition != NULL ? PARTITION_ID_SIZE : 0});
    }
    return info;
}

/* Returns false if memory runs out. An empty @value leaves the field as it is. */
static bool copy_text(char **field, struct bytes value)
{
    char *text = value.size > 0 ? wire_zalloc(value.size + 1) : NULL;

    if (text != NULL) {
        *field = memcpy(text, value.base, value.size);
    }
    return text != NULL || value.size == 0;
}

QH_RESULT admin_item_describe(Quadhsm__KeptInfo *info, const struct object *object)
{
    struct bytes series = object_bytes(object, CKA_QUADHSM_SERIES);

    info->object_class = object->object_class;
    info->created_unix_s = object_ulong(object, CKA_QUADHSM_CREATED_AT, 0);
    if (series.size >= KEY_NAME_SERIES_SIZE) {
        info->key_name = wire_bytes(named_name(object));
        info->series = wire_bytes((struct bytes){series.base, KEY_NAME_SERIES_SIZE});
        info->version = (uint32_t)named_version(object);
        info->part = named_is_head(object) ? 0 : named_part(object);
        if (info->key_name.data == NULL || info->series.data == NULL) {
            return QH_ENOMEM;
        }
    }
    info->id = wire_bytes(object_bytes(object, CKA_ID));
    return copy_text(&info->label, object_bytes(object, CKA_LABEL)) &&
                   copy_text(&info->folder, object_bytes(object, CKA_QUADHSM_FOLDER))
               ? QH_OK
               : QH_ENOMEM;
}

QH_RESULT admin_hash(const char *purpose, const ProtobufCMessage *message,
                     const uint8_t exporter[32], uint8_t ret_hash[FINGERPRINT_SIZE])
{
    crypto_hash_sha256_state state;
    SCOPED(wire_frame_free) struct buffer frame = {0};
    enum qh_err err = wire_pack(message, &frame);

    if (err != QH_OK) {
        return err;
    }
    (void)crypto_hash_sha256_init(&state);
    (void)crypto_hash_sha256_update(&state, (const uint8_t *)purpose, strlen(purpose) + 1);
    (void)crypto_hash_sha256_update(&state, exporter, 32);
    (void)crypto_hash_sha256_update(&state, frame.base, frame.size);
    (void)crypto_hash_sha256_final(&state, ret_hash);
    return QH_OK;
}

QH_RESULT admin_announce_hash(const Quadhsm__Announce *announce, const uint8_t exporter[32],
                              uint8_t ret_hash[FINGERPRINT_SIZE])
{
    Quadhsm__Announce plain = *announce;

    plain.proof = plain.certificate = plain.signature = (ProtobufCBinaryData){0};
    return admin_hash("quadhsm-announce", &plain.base, exporter, ret_hash);
}

void admin_member_proof(const struct keyring *keyring, const uint8_t exporter[32],
                        uint8_t ret_proof[SEAL_MAC_SIZE])
{
    uint8_t text[64] = "quadhsm-member";

    memcpy(text + 32, exporter, 32);
    seal_mac(keyring_receipt_key(keyring), (struct bytes){text, sizeof text}, ret_proof);
}

bool admin_address_known(const struct directory_node *node, const Quadhsm__Announce *announce)
{
    return strcmp(node->peer_host, announce->peer_host) == 0 &&
           node->peer_port == announce->peer_port &&
           strcmp(node->client_host, announce->client_host) == 0 &&
           node->client_port == announce->client_port;
}

/* The record keeps any fields that this build does not know. */
QH_RESULT admin_put_address(const struct keyring *keyring, const struct store *store,
                            const Quadhsm__Announce *announce, struct change_list *list)
{
    struct record_key key = record_key_node(announce->raft_id);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    struct store_record record;
    Qhrec__Node node;
    enum qh_err err =
        record_load(keyring, store, &key, &qhrec__node__descriptor, &message, &record);

    if (err != QH_OK) {
        return err;
    }
    node = *(Qhrec__Node *)message; /* The message keeps its own strings. */
    node.peer_host = announce->peer_host;
    node.peer_port = announce->peer_port;
    node.client_host = announce->client_host;
    node.client_port = announce->client_port;
    return change_put_record(list, keyring, &key, &record, &node.base);
}

QH_RESULT admin_remove_node(const struct keyring *keyring, const struct store *store,
                            const struct directory_node *node, struct change_list *list)
{
    struct record_key key = record_key_node(node->raft_id);
    struct record_key seen_key = record_key_seen(node->raft_id);
    struct record_key removed_key = record_key_removed(node->raft_id);
    Qhrec__RemovedNode removed = restored_removed_node(node);
    struct store_record record;

    if (!store_get(store, record_key_bytes(&key), &record)) {
        return QH_ENOTFOUND;
    }
    change_compare(list, TXN_AT_REVISION, record_key_bytes(&key), record.mod_revision);
    change_delete(list, record_key_bytes(&key));
    change_delete(list, record_key_bytes(&seen_key)); /* it may not exist */
    wire_kind_set(&removed.base, node->kind);
    return change_put_record(list, keyring, &removed_key, NULL, &removed.base);
}

void admin_begin_writing(struct request *request, struct boot_watch *watch)
{
    const char *dir = request->node->config->data;
    char text[256];

    (void)snprintf(text, sizeof text, "waiting for the disk of %.200s", dir);
    request_progress(request, text);
    boot_watch_begin(watch, dir);
}
