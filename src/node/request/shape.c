/* Checks whether requests are well-formed. */
#include "node/request/shape.h"

#include <stdbool.h>
#include <string.h>

#include "base/limits.h"
#include "crypto/pki/pki.h"
#include "hsm/rules.h"
#include "hsm/ticket.h"
#include "node/request/shape_private.h"
#include "node/request/streams.h"
#include "store/txn.h"

static bool id_valid(ProtobufCBinaryData id, size_t size)
{
    return id.len == size;
}

static bool id_valid_or_empty(ProtobufCBinaryData id, size_t size)
{
    return id.len == 0 || id.len == size;
}

static bool text_valid(const char *text)
{
    return strnlen(text, SHAPE_TEXT_LENGTH_MAX + 1) <= SHAPE_TEXT_LENGTH_MAX;
}

static enum qh_err fail(enum qh_err err, const char *text, const char **ret_detail)
{
    *ret_detail = text;
    return err;
}

static QH_RESULT check_header(const Quadhsm__Request *message, const char **ret_detail)
{
    if (message->id == 0) {
        return fail(QH_EINVAL, "a request needs an id above 0", ret_detail);
    }
    if (!id_valid_or_empty(message->request_id, ONCE_ID_SIZE)) {
        return fail(QH_EINVAL, "a request id has 16 bytes", ret_detail);
    }
    if (!id_valid_or_empty(message->partition, PARTITION_ID_SIZE)) {
        return fail(QH_EINVAL, "a partition's id has 16 bytes", ret_detail);
    }
    if (message->ticket.len > TICKET_SIZE_MAX) {
        return QH_ETICKET;
    }
    if ((unsigned)message->level > QUADHSM__LEVEL__LEVEL_LINEARIZABLE) {
        return fail(QH_EINVAL, "this level of reading is not known", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_template(Quadhsm__Attribute *const *template, size_t count,
                                const char **ret_detail)
{
    if (count > ATTRIBUTES_MAX) {
        return fail(QH_ELIMIT, "a template has at most 64 attributes", ret_detail);
    }
    for (size_t i = 0; i < count; i++) {
        if (template[i] -> value.len > ATTRIBUTE_SIZE_MAX) {
            return fail(QH_ELIMIT, "an attribute has at most 32,768 bytes", ret_detail);
        }
    }
    return QH_OK;
}

static QH_RESULT check_ref(const Quadhsm__ObjectRef *ref, const char **ret_detail)
{
    if (ref == NULL || (ref->id.len == 0) == (ref->session.len == 0)) {
        return fail(QH_EINVAL, "an object is named by its id, or is a session object", ret_detail);
    }
    if (!id_valid_or_empty(ref->id, OBJECT_ID_SIZE)) {
        return fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    }
    if (ref->session.len > STORE_VALUE_SIZE_MAX) {
        return QH_ELIMIT;
    }
    return QH_OK;
}

static QH_RESULT check_mechanism(const Quadhsm__Mechanism *mechanism, const char **ret_detail)
{
    if (mechanism == NULL) {
        return fail(QH_EINVAL, "a mechanism is missing", ret_detail);
    }
    if (mechanism->iv.len > SHAPE_IV_SIZE_MAX || mechanism->aad.len > USE_DATA_SIZE_MAX ||
        mechanism->label.len > SHAPE_LABEL_SIZE_MAX || mechanism->salt_size > SHAPE_SALT_SIZE_MAX ||
        mechanism->tag_bits > 128 || mechanism->counter_bits > 128 ||
        mechanism->context.len > SHAPE_CONTEXT_SIZE_MAX) {
        return QH_EPARAMETER;
    }
    if (mechanism->public_data.len > SHAPE_DERIVE_SIZE_MAX ||
        mechanism->shared_data.len > SHAPE_DERIVE_SIZE_MAX ||
        mechanism->salt.len > SHAPE_DERIVE_SIZE_MAX ||
        mechanism->info.len > SHAPE_DERIVE_SIZE_MAX) {
        return QH_EPARAMETER;
    }
    return mechanism->salt_key != NULL ? check_ref(mechanism->salt_key, ret_detail) : QH_OK;
}

static QH_RESULT check_role(Quadhsm__Role role, const char **ret_detail)
{
    if (role < QUADHSM__ROLE__ROLE_SO || role > QUADHSM__ROLE__ROLE_CU) {
        return fail(QH_EINVAL, "this role is not known", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_pin(ProtobufCBinaryData pin)
{
    return pin.len > PIN_SIZE_MAX ? QH_EPINRANGE : QH_OK;
}

/* ---- One function for each operation that has fields to check. */

static QH_RESULT check_login(const Quadhsm__Login *login, const char **ret_detail)
{
    enum qh_err err = check_role(login->role, ret_detail);

    return err == QH_OK && check_pin(login->pin) != QH_OK ? QH_EPIN : err;
}

static QH_RESULT check_random(const Quadhsm__Random *random, const char **ret_detail)
{
    if (random->size == 0 || random->size > RANDOM_SIZE_MAX) {
        return fail(QH_ELIMIT, "1 to 65,536 random bytes in one request", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_find(const Quadhsm__Find *find, const char **ret_detail)
{
    if (!id_valid_or_empty(find->after, OBJECT_ID_SIZE)) {
        return fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    }
    if (find->limit > SHAPE_FIND_LIMIT_MAX) {
        return fail(QH_ELIMIT, "at most 1,000 objects in one answer", ret_detail);
    }
    return check_template(find->template_, find->n_template_, ret_detail);
}

static QH_RESULT check_generate(const Quadhsm__Generate *generate, const char **ret_detail)
{
    enum qh_err err = check_mechanism(generate->mechanism, ret_detail);

    if (err == QH_OK) {
        err = check_template(generate->template_, generate->n_template_, ret_detail);
    }
    if (err == QH_OK) {
        err = check_template(generate->private_template, generate->n_private_template, ret_detail);
    }
    return err;
}

static QH_RESULT check_destroy(const Quadhsm__Destroy *destroy, const char **ret_detail)
{
    if (!id_valid(destroy->id, OBJECT_ID_SIZE)) {
        return fail(QH_EINVAL, "an object's id has 16 bytes", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_set(const Quadhsm__SetAttributes *set, const char **ret_detail)
{
    enum qh_err err = check_ref(set->ref, ret_detail);

    return err == QH_OK ? check_template(set->template_, set->n_template_, ret_detail) : err;
}

static QH_RESULT check_copy(const Quadhsm__CopyObject *copy, const char **ret_detail)
{
    enum qh_err err = check_ref(copy->ref, ret_detail);

    return err == QH_OK ? check_template(copy->template_, copy->n_template_, ret_detail) : err;
}

static QH_RESULT check_context(ProtobufCBinaryData ticket)
{
    return ticket.len > TICKET_SIZE_MAX ? QH_ENOLOGIN : QH_OK;
}

static QH_RESULT check_use(const Quadhsm__Use *use, const char **ret_detail)
{
    enum qh_err err = check_ref(use->ref, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(use->mechanism, ret_detail);
    }
    if (err != QH_OK) {
        return err;
    }
    if ((unsigned)use->kind > QUADHSM__USE_KIND__USE_DECRYPT) {
        return fail(QH_EINVAL, "this use of a key is not known", ret_detail);
    }
    if (use->data.len > USE_DATA_SIZE_MAX) {
        return QH_EDATASIZE;
    }
    if (use->signature.len > SHAPE_SIGNATURE_SIZE_MAX) {
        return QH_ESIGNATURESIZE;
    }
    return check_context(use->context_ticket);
}

/* Every part except the last has the maximum size, so the offset of a part determines its size. */
static QH_RESULT check_use_stream(const Quadhsm__UseLong *part, const char **ret_detail)
{
    uint64_t left = part->size - part->offset;

    if (!id_valid(part->id, STREAM_ID_SIZE) || part->use == NULL) {
        return fail(QH_EINVAL, "a part belongs to a use, which has an id of 16 bytes", ret_detail);
    }
    if (part->pass > 1 || part->offset % USE_DATA_SIZE_MAX != 0 || part->offset > part->size ||
        part->use->data.len != (left < USE_DATA_SIZE_MAX ? left : USE_DATA_SIZE_MAX) ||
        (left == 0 && part->size > 0)) {
        return fail(QH_EINVAL, "each part has 1 MiB of the data, and the last one the rest",
                    ret_detail);
    }
    return check_use(part->use, ret_detail);
}

static QH_RESULT check_wrap(const Quadhsm__Wrap *wrap, const char **ret_detail)
{
    enum qh_err err = check_ref(wrap->wrapping, ret_detail);

    if (err == QH_OK) {
        err = check_ref(wrap->key, ret_detail);
    }
    if (err == QH_OK) {
        err = check_mechanism(wrap->mechanism, ret_detail);
    }
    return err == QH_OK ? check_context(wrap->context_ticket) : err;
}

static QH_RESULT check_unwrap(const Quadhsm__Unwrap *unwrap, const char **ret_detail)
{
    enum qh_err err = check_ref(unwrap->unwrapping, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(unwrap->mechanism, ret_detail);
    }
    if (err == QH_OK && unwrap->wrapped.len > WRAPPED_SIZE_MAX) {
        err = QH_EWRAPPEDSIZE;
    }
    if (err == QH_OK) {
        err = check_template(unwrap->template_, unwrap->n_template_, ret_detail);
    }
    return err == QH_OK ? check_context(unwrap->context_ticket) : err;
}

static QH_RESULT check_derive(const Quadhsm__Derive *derive, const char **ret_detail)
{
    enum qh_err err = check_ref(derive->base_key, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(derive->mechanism, ret_detail);
    }
    if (err == QH_OK) {
        err = check_template(derive->template_, derive->n_template_, ret_detail);
    }
    return err == QH_OK ? check_context(derive->context_ticket) : err;
}

static QH_RESULT check_encapsulate(const Quadhsm__Encapsulate *encapsulate, const char **ret_detail)
{
    enum qh_err err = check_ref(encapsulate->key, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(encapsulate->mechanism, ret_detail);
    }
    return err == QH_OK
               ? check_template(encapsulate->template_, encapsulate->n_template_, ret_detail)
               : err;
}

static QH_RESULT check_decapsulate(const Quadhsm__Decapsulate *decapsulate, const char **ret_detail)
{
    enum qh_err err = check_ref(decapsulate->key, ret_detail);

    if (err == QH_OK) {
        err = check_mechanism(decapsulate->mechanism, ret_detail);
    }
    if (err == QH_OK && decapsulate->ciphertext.len > WRAPPED_SIZE_MAX) {
        err = QH_ECIPHERTEXTSIZE;
    }
    if (err == QH_OK) {
        err = check_template(decapsulate->template_, decapsulate->n_template_, ret_detail);
    }
    return err == QH_OK ? check_context(decapsulate->context_ticket) : err;
}

static QH_RESULT check_passwd(const Quadhsm__RolePasswd *passwd, const char **ret_detail)
{
    enum qh_err err = check_role(passwd->role, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (check_pin(passwd->old_pin) != QH_OK) {
        return QH_EPIN;
    }
    return check_pin(passwd->new_pin);
}

static QH_RESULT check_role_init(const Quadhsm__RoleInit *init, const char **ret_detail)
{
    enum qh_err err = check_role(init->role, ret_detail);

    return err == QH_OK ? check_pin(init->pin) : err;
}

static QH_RESULT check_name(const char *name, const char **ret_detail)
{
    return text_valid(name) ? QH_OK : fail(QH_EINVAL, "the name is too long", ret_detail);
}

static QH_RESULT check_partition_init(const Quadhsm__PartitionInit *init, const char **ret_detail)
{
    enum qh_err err = check_name(init->label, ret_detail);

    return err == QH_OK && check_pin(init->pin) != QH_OK ? QH_EPIN : err;
}

/* Check a request that names a partition and sets rules. */
static QH_RESULT check_named_rules(const char *name, const ProtobufCMessage *message,
                                   const char **ret_detail)
{
    enum qh_err err = check_name(name, ret_detail);

    return err == QH_OK ? rules_check(message, ret_detail) : err;
}

static QH_RESULT check_rules(const Quadhsm__PartitionRules *message, const char **ret_detail)
{
    if (message->rules != NULL && message->revision == 0) {
        return fail(QH_EINVAL, "rules need the revision of the partition that they were made from",
                    ret_detail);
    }
    return rules_check(&message->base, ret_detail);
}

static QH_RESULT check_enroll(const Quadhsm__ClientEnroll *enroll, const char **ret_detail)
{
    enum qh_err err = check_name(enroll->name, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (enroll->csr.len > PKI_DER_SIZE_MAX) {
        return fail(QH_ELIMIT, "the certificate request is too large", ret_detail);
    }
    if (enroll->n_partitions > PARTITIONS_MAX) {
        return fail(QH_ELIMIT, "too many partitions", ret_detail);
    }
    for (size_t i = 0; i < enroll->n_partitions && err == QH_OK; i++) {
        err = check_name(enroll->partitions[i], ret_detail);
    }
    return err;
}

static QH_RESULT check_node_init(const Quadhsm__NodeInit *init, const char **ret_detail)
{
    if (!text_valid(init->cluster_name) || !text_valid(init->admin_name)) {
        return fail(QH_EINVAL, "a name is too long", ret_detail);
    }
    if (init->admin_csr.len > PKI_DER_SIZE_MAX) {
        return fail(QH_ELIMIT, "the certificate request is too large", ret_detail);
    }
    if (check_pin(init->so_password) != QH_OK) {
        return QH_EPINRANGE;
    }
    return check_pin(init->passphrase);
}

static QH_RESULT check_node_join(const Quadhsm__NodeJoin *join, const char **ret_detail)
{
    if (strnlen(join->token, SHAPE_TOKEN_LENGTH_MAX + 1) > SHAPE_TOKEN_LENGTH_MAX) {
        return fail(QH_EINVAL, "the token is too long", ret_detail);
    }
    return check_pin(join->passphrase);
}

static QH_RESULT check_join(const Quadhsm__Join *join, const char **ret_detail)
{
    if (!id_valid(join->token_id, 16) || !id_valid(join->proof, 32) ||
        !id_valid_or_empty(join->key_box_pk, 32)) {
        return fail(QH_EINVAL, "token, proof or key have the wrong size", ret_detail);
    }
    if (!text_valid(join->node) || !text_valid(join->region) || !text_valid(join->peer_host) ||
        !text_valid(join->client_host) || join->peer_port > UINT16_MAX ||
        join->client_port > UINT16_MAX) {
        return fail(QH_EINVAL, "a name or an address is out of range", ret_detail);
    }
    if (join->csr.len > PKI_DER_SIZE_MAX) {
        return fail(QH_ELIMIT, "the certificate request is too large", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_announce(const Quadhsm__Announce *announce, const char **ret_detail)
{
    if (!text_valid(announce->node) || !text_valid(announce->peer_host) ||
        !text_valid(announce->client_host) || announce->peer_port > UINT16_MAX ||
        announce->client_port > UINT16_MAX) {
        return fail(QH_EINVAL, "a name or an address is out of range", ret_detail);
    }
    if (announce->proof.len > 32 || announce->certificate.len > PKI_DER_SIZE_MAX ||
        announce->signature.len > SHAPE_SIGNATURE_SIZE_MAX) {
        return fail(QH_ELIMIT, "the proof is too large", ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_of_objects(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_FIND:
        return check_find(message->find, ret_detail);
    case QUADHSM__REQUEST__OP_CREATE:
        return check_template(message->create->template_, message->create->n_template_, ret_detail);
    case QUADHSM__REQUEST__OP_GENERATE:
        return check_generate(message->generate, ret_detail);
    case QUADHSM__REQUEST__OP_DESTROY:
        return check_destroy(message->destroy, ret_detail);
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
        return check_set(message->set_attributes, ret_detail);
    case QUADHSM__REQUEST__OP_COPY:
        return check_copy(message->copy, ret_detail);
    case QUADHSM__REQUEST__OP_USE_LONG:
        return check_use_stream(message->use_long, ret_detail);
    case QUADHSM__REQUEST__OP_WRAP:
        return check_wrap(message->wrap, ret_detail);
    case QUADHSM__REQUEST__OP_UNWRAP:
        return check_unwrap(message->unwrap, ret_detail);
    case QUADHSM__REQUEST__OP_DERIVE:
        return check_derive(message->derive, ret_detail);
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
        return check_encapsulate(message->encapsulate, ret_detail);
    case QUADHSM__REQUEST__OP_DECAPSULATE:
        return check_decapsulate(message->decapsulate, ret_detail);
    default:
        return check_use(message->use, ret_detail);
    }
}

/* Check the operations that have their own shape_*.c file. */
static QH_RESULT check_of_parts(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_CLIENT_RENEW:
    case QUADHSM__REQUEST__OP_CLIENT_REISSUE:
    case QUADHSM__REQUEST__OP_NODE_RENEW:
        return shape_check_renewal(message, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_ACCESS:
    case QUADHSM__REQUEST__OP_NODE_REKEY:
    case QUADHSM__REQUEST__OP_PASSWORD_RESET:
        return shape_check_access(message, ret_detail);
    case QUADHSM__REQUEST__OP_BACKUP_READ:
    case QUADHSM__REQUEST__OP_BACKUP_SETTINGS:
    case QUADHSM__REQUEST__OP_KEPT_LIST:
    case QUADHSM__REQUEST__OP_KEPT_RESTORE:
    case QUADHSM__REQUEST__OP_RECORD_RESTORE:
        return shape_check_backup(message, ret_detail);
    case QUADHSM__REQUEST__OP_USER_SET:
    case QUADHSM__REQUEST__OP_USER_REMOVE:
    case QUADHSM__REQUEST__OP_USER_UNLOCK:
    case QUADHSM__REQUEST__OP_USER_PASSWD:
    case QUADHSM__REQUEST__OP_USER_LOGIN:
        return shape_check_users(message, ret_detail);
    case QUADHSM__REQUEST__OP_APPROVAL_POLICY:
    case QUADHSM__REQUEST__OP_APPROVAL_LIST:
    case QUADHSM__REQUEST__OP_APPROVAL_SIGN:
    case QUADHSM__REQUEST__OP_APPROVAL_ASK:
        return shape_check_approvals(message, ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_RULES:
        return check_rules(message->partition_rules, ret_detail);
    case QUADHSM__REQUEST__OP_ZEROIZE:
        return shape_check_zeroize(message, ret_detail);
    case QUADHSM__REQUEST__OP_UNLOCK_POLICY:
    case QUADHSM__REQUEST__OP_NODE_KEY:
    case QUADHSM__REQUEST__OP_NODE_UNLOCK_SHARE:
        return shape_check_unlock(message, ret_detail);
    default:
        return fail(QH_EUNSUPPORTED, "this node does not know the operation", ret_detail);
    }
}

/* Every message of these types is well-formed. */
static bool has_no_shape(const Quadhsm__Request *message)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_PING:
    case QUADHSM__REQUEST__OP_ENDPOINTS:
    case QUADHSM__REQUEST__OP_SLOTS:
    case QUADHSM__REQUEST__OP_CLIENT_LIST:
    case QUADHSM__REQUEST__OP_CLUSTER_STATUS:
    case QUADHSM__REQUEST__OP_BACKUP_DONE:
    case QUADHSM__REQUEST__OP_AUDIT_READ:
    case QUADHSM__REQUEST__OP_USES_READ:
    case QUADHSM__REQUEST__OP_USER_LIST:
    case QUADHSM__REQUEST__OP_USER_CHALLENGE:
    case QUADHSM__REQUEST__OP_MONITOR_SET:
    case QUADHSM__REQUEST__OP_NODE_ZEROIZE:
    case QUADHSM__REQUEST__OP_TOKEN_CREATE:
    case QUADHSM__REQUEST__OP_NODE_STATUS:
    case QUADHSM__REQUEST__OP_NODE_ANNOUNCE:
        return true;
    default:
        return false;
    }
}

static QH_RESULT check_limits(const Quadhsm__ClusterLimits *limits, const char **ret_detail)
{
    if (limits->partitions_max > PARTITIONS_MAX || limits->store_max_mib > STORE_SIZE_MAX_MIB) {
        return fail(QH_ELIMIT, "a cluster can have at most 64 partitions and a store of 1536 MiB",
                    ret_detail);
    }
    return QH_OK;
}

static QH_RESULT check_operation(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_CLUSTER_LIMITS:
        return check_limits(message->cluster_limits, ret_detail);
    case QUADHSM__REQUEST__OP_LOGIN:
        return check_login(message->login, ret_detail);
    case QUADHSM__REQUEST__OP_RANDOM:
        return check_random(message->random, ret_detail);
    case QUADHSM__REQUEST__OP_FIND:
    case QUADHSM__REQUEST__OP_CREATE:
    case QUADHSM__REQUEST__OP_GENERATE:
    case QUADHSM__REQUEST__OP_DESTROY:
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
    case QUADHSM__REQUEST__OP_COPY:
    case QUADHSM__REQUEST__OP_USE:
    case QUADHSM__REQUEST__OP_USE_LONG:
    case QUADHSM__REQUEST__OP_WRAP:
    case QUADHSM__REQUEST__OP_UNWRAP:
    case QUADHSM__REQUEST__OP_DERIVE:
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
    case QUADHSM__REQUEST__OP_DECAPSULATE:
        return check_of_objects(message, ret_detail);
    case QUADHSM__REQUEST__OP_ROLE_INIT:
        return check_role_init(message->role_init, ret_detail);
    case QUADHSM__REQUEST__OP_ROLE_PASSWD:
        return check_passwd(message->role_passwd, ret_detail);
    case QUADHSM__REQUEST__OP_ROLE_UNLOCK:
        return check_role(message->role_unlock->role, ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_CREATE:
        return check_named_rules(message->partition_create->name, &message->partition_create->base,
                                 ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_INIT:
        return check_partition_init(message->partition_init, ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_POLICY:
        return check_named_rules(message->partition_policy->name, &message->partition_policy->base,
                                 ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_DELETE:
        return check_name(message->partition_delete->name, ret_detail);
    case QUADHSM__REQUEST__OP_PARTITION_LIST:
        return check_name(message->partition_list->name, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_ENROLL:
        return check_enroll(message->client_enroll, ret_detail);
    case QUADHSM__REQUEST__OP_MONITOR_ENROLL:
        return check_enroll(message->monitor_enroll, ret_detail);
    case QUADHSM__REQUEST__OP_CLIENT_REVOKE:
        return check_name(message->client_revoke->name, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_REMOVE:
        return check_name(message->node_remove->node, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_REPLACE:
        return check_name(message->node_replace->node, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_DRAIN:
        return check_name(message->node_drain->node, ret_detail);
    case QUADHSM__REQUEST__OP_LEADER_TRANSFER:
        return check_name(message->leader_transfer->node, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_INIT:
        return check_node_init(message->node_init, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_JOIN:
        return check_node_join(message->node_join, ret_detail);
    case QUADHSM__REQUEST__OP_NODE_UNLOCK:
        return check_pin(message->node_unlock->passphrase);
    case QUADHSM__REQUEST__OP_ANNOUNCE:
        return check_announce(message->announce, ret_detail);
    case QUADHSM__REQUEST__OP_JOIN:
        return check_join(message->join, ret_detail);
    default:
        return check_of_parts(message, ret_detail);
    }
}

QH_RESULT shape_check(const Quadhsm__Request *message, const char **ret_detail)
{
    enum qh_err err = check_header(message, ret_detail);

    return err == QH_OK && !has_no_shape(message) ? check_operation(message, ret_detail) : err;
}
