/* The fixture of the tests of sentences and bindings. See asking.h. */
#include "tests/unit/node/approval/asking.h"

#include <openssl/evp.h>
#include <openssl/x509.h>
#include <sodium.h>
#include <stdio.h>

#include "base/log.h"
#include "crypto/audit/approval.h"
#include "crypto/core/signer.h"
#include "crypto/pki/pki.h"
#include "node/approval/judge.h"
#include "node/approval/record.h"
#include "tests/lib/public_half.h"

struct asking asking;

static struct secret *annas_key;
static char text[APPROVAL_TEXT_LENGTH_MAX + 1];

TEST_WRAPS(approval_judge);
Quadhsm__ApprovalKind __real_approval_judge(const struct request *request,
                                            const struct store *store, struct change_list *list);
Quadhsm__ApprovalKind __wrap_approval_judge(const struct request *request,
                                            const struct store *store, struct change_list *list)
{
    const Quadhsm__Request *message = request->message;

    if (annas_key == NULL) { /* another suite runs */
        return __real_approval_judge(request, store, list);
    }
    /* These operations are about approvals themselves, or spend them on their own. */
    if (!asking.guarded || message->op_case == QUADHSM__REQUEST__OP_APPROVAL_ASK ||
        message->op_case == QUADHSM__REQUEST__OP_USE ||
        message->op_case == QUADHSM__REQUEST__OP_WRAP ||
        (message->op_case == QUADHSM__REQUEST__OP_APPROVAL_SIGN &&
         !message->approval_sign->cancel)) {
        return QUADHSM__APPROVAL_KIND__APPROVAL_NONE;
    }
    return QUADHSM__APPROVAL_KIND__APPROVAL_DELETE;
}

/* ---- the cluster ---- */

static void ignore(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static struct secret *put_officer(uint8_t fill, const char *name)
{
    uint8_t id[USER_ID_SIZE], seed[32];
    EVP_PKEY *pair = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL,
                                                  memset(seed, fill, sizeof seed), sizeof seed);
    PKCS8_PRIV_KEY_INFO *info = EVP_PKEY2PKCS8(pair);
    unsigned char *der = NULL;
    int size = i2d_PKCS8_PRIV_KEY_INFO(info, &der);
    struct buffer public_key;
    struct record_key key;
    struct secret *secret;
    Qhrec__RoleAuth auth;
    Qhrec__User user;

    ck_assert_int_eq(secret_from(der, (size_t)size, &secret), QH_OK);
    OPENSSL_free(der);
    PKCS8_PRIV_KEY_INFO_free(info);
    EVP_PKEY_free(pair);
    ck_assert_int_eq(public_half(secret, &public_key), QH_OK);
    qhrec__user__init(&user);
    qhrec__role_auth__init(&auth);
    auth.role = HSM_ROLE_SO;
    user.id = hsm_id(id, sizeof id, fill);
    user.name = wire_borrow(name);
    user.auth = &auth;
    user.public_key = wire_lend(buffer_bytes(public_key));
    key = record_key_user(id);
    fixture_put(&key, &user.base);
    buffer_free(&public_key);
    return secret;
}

void asking_put_node(uint64_t raft_id, const char *name, bool witness)
{
    struct record_key key = record_key_node(raft_id);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = raft_id;
    node.name = wire_borrow(name);
    node.region = wire_borrow("eu");
    node.witness = witness;
    node.peer_host = node.client_host = wire_borrow("127.0.0.1");
    node.peer_port = 7601;
    node.client_port = 7600;
    fixture_put(&key, &node.base);
}

static void name_node(const char *name)
{
    static struct node_config config;

    config = *fixture.node.config;
    (void)snprintf(config.node, sizeof config.node, "%s", name);
    fixture.node.config = &config;
}

void asking_setup(void)
{
    log_set_sink(ignore, NULL);
    fixture_setup();
    fixture_write_format(FORMAT_CURRENT);
    fixture.status = (struct replica_status){.id = 1, .leading = true, .ready = true};
    name_node("alpha");
    asking_put_node(1, "alpha", false);
    asking_put_node(2, "beta", false);
    asking_put_node(3, "omega", true);
    fixture.answering[1] = fixture.answering[2] = true;
    annas_key = put_officer(ANNA, "anna");
    secret_free(put_officer(BEN, "ben"));
    asking = (struct asking){.client = ADMIN, .user = BEN, .role = HSM_ROLE_SO};
    asking_prepare(
        "approval_policy needed=1 kinds=8"); /* exports, so that the trash has no least period */
    asking.guarded = true;
}

void asking_teardown(void)
{
    secret_cleanup(&annas_key);
    fixture_teardown();
}

void asking_put_key(struct bytes label, bool marked)
{
    static const uint8_t yes = 1, size[8] = {32}, id[] = {0xab, 0xcd};
    const struct attribute list[] = {{CKA_TOKEN, {&yes, 1}},
                                     {CKA_VALUE_LEN, {size, sizeof size}},
                                     {CKA_LABEL, label},
                                     {CKA_ID, {id, sizeof id}},
                                     {CKA_WRAP, {&yes, 1}},
                                     {CKA_UNWRAP, {&yes, 1}},
                                     {marked ? CKA_QUADHSM_APPROVAL : CKA_EXTRACTABLE, {&yes, 1}}};
    const struct mech_params generation = {.type = CKM_AES_KEY_GEN};
    const struct directory_partition *partition = fixture_partition(3);
    struct object *object = NULL, *none = NULL;
    struct record_key key;
    struct buffer value;

    ck_assert_int_eq(object_generate(&generation, (struct attributes){list, 7},
                                     (struct attributes){NULL, 0}, &object, &none),
                     QH_OK);
    ck_assert(object_unique_id(object_attribute(object, CKA_UNIQUE_ID)->value, asking.key));
    key = record_key_object(partition->id, asking.key);
    ck_assert_int_eq(object_seal(partition->seal_key, keyring_cluster(fixture.keyring),
                                 partition->id, asking.key, 0, object, OBJECT_WIDE, &value),
                     QH_OK);
    hsm_put_value(fixture.store, &key, buffer_bytes(value));
    buffer_free(&value);
    object_free(object);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

/* ---- messages ---- */

static ProtobufCBinaryData bytes_of(const char *value)
{
    uint8_t filled[32];
    struct buffer csr;
    struct secret *key;
    ProtobufCBinaryData data;

    if (strcmp(value, "@key") == 0) {
        return wire_bytes((struct bytes){asking.key, sizeof asking.key});
    }
    if (strcmp(value, "%csr") == 0) {
        ck_assert_int_eq(pki_request_new("client:new", &key, &csr), QH_OK);
        data = wire_bytes(buffer_bytes(csr));
        secret_free(key);
        buffer_free(&csr);
        return data;
    }
    if (value[0] != '@') {
        return wire_bytes(hsm_text(value));
    }
    memset(filled, (int)strtol(value + strspn(value, "@"), NULL, 10), sizeof filled);
    return wire_bytes((struct bytes){filled, value[1] == '@' ? 32 : 16});
}

/* Return the place of a new last element of a list. */
static void *append(void *list_at, size_t *count, size_t size)
{
    uint8_t *longer = wire_zalloc((*count + 1) * size), *old;

    memcpy(&old, list_at, sizeof old);
    if (*count > 0) {
        memcpy(longer, old, *count * size);
        wire_allocator.free(wire_allocator.allocator_data, old);
    }
    memcpy(list_at, &longer, sizeof longer);
    return longer + (*count)++ * size;
}

static void set_field(ProtobufCMessage *message, char *name, const char *value)
{
    char *rest = strchr(name, '.');
    const ProtobufCFieldDescriptor *field;
    uint64_t number = strtoull(value, NULL, 0);
    void *member, *quantifier;

    if (rest != NULL) {
        *rest++ = '\0';
    }
    field = protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    ck_assert_msg(field != NULL, "no field %s", name);
    member = (uint8_t *)message + field->offset;
    quantifier = (uint8_t *)message + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        member = append(member, quantifier,
                        field->type == PROTOBUF_C_TYPE_BYTES    ? sizeof(ProtobufCBinaryData)
                        : field->type == PROTOBUF_C_TYPE_UINT64 ? sizeof(uint64_t)
                                                                : sizeof(void *));
    } else if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        *(uint32_t *)quantifier = field->id;
    }
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        ProtobufCMessage **nested = member;

        *nested = *nested != NULL ? *nested : wire_message_new(field->descriptor);
        if (rest != NULL) {
            set_field(*nested, rest, value);
        }
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        *(char **)member = wire_string(value);
    } else if (field->type == PROTOBUF_C_TYPE_BYTES) {
        *(ProtobufCBinaryData *)member = bytes_of(value);
    } else if (field->type == PROTOBUF_C_TYPE_UINT64) {
        *(uint64_t *)member = number;
    } else {
        *(uint32_t *)member = (uint32_t)number;
    }
}

Quadhsm__Request *asking_message(const char *words)
{
    Quadhsm__Request *message = fixture_message(0);
    char *copy = strdup(words), *rest = NULL;
    char *operation = strtok_r(copy, " ", &rest);
    uint8_t partition[PARTITION_ID_SIZE];
    char path[128];

    randombytes_buf(message->request_id.data, message->request_id.len);
    set_field(&message->base, operation, "");
    for (char *word; (word = strtok_r(NULL, " ", &rest)) != NULL;) {
        char *value = strchr(word, '=');

        ck_assert_ptr_nonnull(value);
        *value++ = '\0';
        if (strcmp(word, "in") == 0) {
            memset(partition, (int)strtol(value, NULL, 10), sizeof partition);
            message->partition = wire_bytes((struct bytes){partition, sizeof partition});
        } else {
            (void)snprintf(path, sizeof path, "%s.%s", operation, word);
            set_field(&message->base, path, value);
        }
    }
    free(copy);
    return message;
}

void asking_add_attribute(Quadhsm__SetAttributes *set, CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    Quadhsm__Attribute **added = append(&set->template_, &set->n_template_, sizeof *added);

    *added = wire_message_new(&quadhsm__attribute__descriptor);
    (*added)->type = type;
    (*added)->value = wire_bytes(value);
}

struct items {
    Quadhsm__KeptRestore *restore;
    unsigned count;
};

static bool add_item(void *data, const struct store_record *record)
{
    struct items *items = data;
    Quadhsm__KeptItem **added =
        append(&items->restore->items, &items->restore->n_items, sizeof *added);
    struct record_trash trash;

    ck_assert(record_key_is_trash(record->key, &trash));
    *added = wire_message_new(&quadhsm__kept_item__descriptor);
    (*added)->id =
        wire_bytes((struct bytes){trash.object != NULL ? trash.object : trash.partition, 16});
    (*added)->until_unix_s = trash.until_unix_s;
    return items->restore->n_items < items->count;
}

Quadhsm__Request *asking_trash(unsigned count, bool discard)
{
    Quadhsm__Request *message = asking_message(count > 0 ? "kept_restore in=3" : "kept_restore");
    struct items items = {message->kept_restore, count};
    struct record_key prefix = record_prefix(count > 0 ? "k" : "d");

    message->kept_restore->discard = discard;
    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, add_item, &items);
    return message;
}

/* ---- requests ---- */

/* Note the asker as dispatch.c does. */
static void handle(struct request *request)
{
    const struct directory *directory = view_directory(fixture.node.view);
    const struct directory_client *client = directory_client_of(directory, request->fingerprint);
    const struct directory_role *credential;
    const struct directory_user *user;

    if (request->origin == REQUEST_FROM_CONTROL) {
        randombytes_buf(request->client, sizeof request->client);
    } else if (client != NULL) {
        memcpy(request->client_name, client->name, sizeof request->client_name);
    }
    if (request->message->partition.len > 0) {
        memcpy(request->ticket.partition, request->message->partition.data, PARTITION_ID_SIZE);
    }
    memset(request->ticket.user, asking.user, USER_ID_SIZE);
    user = directory_user(directory, request->ticket.user);
    if (user != NULL) {
        memcpy(request->user_name, user->name, sizeof request->user_name);
    }
    credential = ticket_credential(directory, &request->ticket);
    if (credential != NULL) {
        request->ticket.epoch = credential->epoch;
    }
    dispatch_handle(request);
}

enum qh_err asking_send(Quadhsm__Request *message)
{
    return fixture_ask(message, asking.client, asking.role, handle);
}

enum qh_err asking_do(const char *words)
{
    return asking_send(asking_message(words));
}

void asking_prepare(const char *words)
{
    bool guarded = asking.guarded;
    enum qh_err err;

    asking.guarded = false;
    err = asking_do(words);
    ck_assert_msg(err == QH_OK, "%s: %s: %s", words, err_name(err), fixture.answer->detail);
    asking.guarded = guarded;
}

/* ---- the newest approval ---- */

static bool take_newer(void *data, const struct store_record *record)
{
    struct store_record *newest = data;

    if (record->create_revision > newest->create_revision) {
        *newest = *record;
    }
    return true;
}

/* Owns: wire_message_free(). */
static Quadhsm__Approval *load_newest(void)
{
    struct record_key prefix = record_prefix("q");
    struct store_record newest = {.create_revision = 0};
    ProtobufCMessage *message;

    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, take_newer,
               &newest);
    ck_assert_uint_gt(newest.create_revision, 0);
    ck_assert_int_eq(record_open(fixture.keyring, newest.key, newest.value,
                                 &quadhsm__approval__descriptor, &message),
                     QH_OK);
    return (Quadhsm__Approval *)message;
}

void asking_edit(void (*edit)(Quadhsm__Approval *approval))
{
    Quadhsm__Approval *approval = load_newest();
    struct record_key key = record_key_approval(approval->id.data);
    Quadhsm__Approval copy = *approval;

    edit(&copy);
    fixture_put(&key, &copy.base);
    wire_message_free(&approval->base);
}

const char *asking_text(void)
{
    Quadhsm__Approval *approval = load_newest();

    (void)snprintf(text, sizeof text, "%s", approval->text);
    wire_message_free(&approval->base);
    return text;
}

const char *asking_sentence(void)
{
    const char *from = strstr(asking_text(), "\nallows") + 1;
    char key[2 * OBJECT_ID_SIZE + 1];
    char *to = text;

    (void)sodium_bin2hex(key, sizeof key, asking.key, sizeof asking.key);
    while (*from != '\0') {
        size_t digits = strspn(from, "0123456789abcdef");

        if (digits < 32) {
            *to++ = *from++;
        } else {
            bool is_key = strncmp(from, key, digits) == 0;

            memmove(to, is_key ? "key" : from, 3);
            to += is_key ? 3 : 2;
            from += digits;
        }
    }
    to[-1] = '\0';
    return text;
}

void asking_sign(void)
{
    Quadhsm__Approval *approval = load_newest();
    Quadhsm__Request *message = asking_message("approval_sign");
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct buffer signed_text;
    size_t size;

    ck_assert_int_eq(approval_signed_text(approval->text, false, &signed_text), QH_OK);
    ck_assert_int_eq(signer_sign(annas_key, buffer_bytes(signed_text), signature, &size), QH_OK);
    buffer_free(&signed_text);
    message->approval_sign->id = wire_bytes(wire_span(approval->id));
    message->approval_sign->signature = wire_bytes((struct bytes){signature, size});
    wire_message_free(&approval->base);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_NONE, dispatch_handle), QH_OK);
}
