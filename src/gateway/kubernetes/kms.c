/* Status, Encrypt and Decrypt on the client library. See kms.h. */
#include "gateway/kubernetes/kms.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/text.h"
#include "client/api/credential.h"
#include "gateway/kubernetes/key_id.h"
#include "proto/kms.pb-c.h"
#include "wire/frame.h"

#define GCM_OVERHEAD 28u /* the IV and the tag */
#define CIPHERTEXT_SIZE_MAX (KMS_PLAINTEXT_SIZE_MAX + GCM_OVERHEAD)

/* The authenticated data of each ciphertext in etcd, so it must never change. With it, the socket
 * opens nothing that another protocol has encrypted with the same key. */
static const char purpose[] = "kubernetes-kms-v2";

const char *const kms_paths[KMS_METHODS + 1] = {
    [KMS_STATUS] = "/v2.KeyManagementService/Status",
    [KMS_ENCRYPT] = "/v2.KeyManagementService/Encrypt",
    [KMS_DECRYPT] = "/v2.KeyManagementService/Decrypt",
};

struct kms_login {
    struct quadhsm_token *token;
    unsigned holders; /* the calls that use it, and struct kms */
};

/* ---- the login ---- */

static void login_release(struct kms *kms, struct kms_login *login, bool ended)
{
    bool last;

    mutex_lock(&kms->lock);
    if (ended && kms->login == login) {
        kms->login = NULL;
        login->holders--;
    }
    last = --login->holders == 0;
    mutex_unlock(&kms->lock);
    if (last) {
        quadhsm_token_close(login->token);
        free(login);
    }
}

/* The lock is free during a login, so that no call waits for the time-outs of other calls. */
static int login_hold(struct kms *kms, struct kms_login **ret_login)
{
    struct credential_caller caller;
    struct kms_login *login;
    int error;

    mutex_lock(&kms->lock);
    login = kms->login;
    if (login != NULL) {
        login->holders++;
    }
    mutex_unlock(&kms->lock);
    if (login != NULL) {
        *ret_login = login;
        return QUADHSM_OK;
    }
    login = calloc(1, sizeof *login);
    error = login != NULL ? credential_login_client(kms->handle, kms->partition, kms->user,
                                                    &login->token, &caller)
                          : QUADHSM_ENOMEM;
    if (error != QUADHSM_OK) {
        free(login);
        return error;
    }
    mutex_lock(&kms->lock);
    kms->login = kms->login != NULL ? kms->login : login;
    login->holders = kms->login == login ? 2 : 1;
    mutex_unlock(&kms->lock);
    *ret_login = login;
    return QUADHSM_OK;
}

/* ---- errors ---- */

static enum grpc_status status_of(int error)
{
    switch (error) {
    case QUADHSM_ECIPHERTEXT:
    case QUADHSM_ECIPHERTEXTSIZE:
        return GRPC_INVALID_ARGUMENT;
    case QUADHSM_ENOTFOUND:
        return GRPC_NOT_FOUND;
    case QUADHSM_EPERM:
    case QUADHSM_EPIN:
    case QUADHSM_ETICKET:
    case QUADHSM_ENOLOGIN:
    case QUADHSM_ENOTENROLLED:
    case QUADHSM_EAPPROVAL:
    case QUADHSM_EPOLICY:
    case QUADHSM_EMECHANISM: /* All nodes know the mechanism, so a rule forbids it. */
        return GRPC_PERMISSION_DENIED;
    case QUADHSM_EKEYUSE:
    case QUADHSM_EKEYTYPE:
    case QUADHSM_EUNSUPPORTED:
    case QUADHSM_ECRASHED:
        return GRPC_FAILED_PRECONDITION;
    case QUADHSM_ENOMEM:
    case QUADHSM_ELIMIT:
        return GRPC_RESOURCE_EXHAUSTED;
    case QUADHSM_ECONN:
    case QUADHSM_ETLS:
    case QUADHSM_ETIMEOUT:
    case QUADHSM_EUNKNOWN:
    case QUADHSM_EBUSY:
    case QUADHSM_ELOCKED:
    case QUADHSM_ESTALE:
    case QUADHSM_ENOQUORUM:
    case QUADHSM_EUNRECORDED:
        return GRPC_UNAVAILABLE;
    default:
        return GRPC_INTERNAL;
    }
}

static void refuse_login(const struct kms *kms, struct grpc_call *call, int error)
{
    const char *detail = quadhsm_error_detail();

    if (error == QUADHSM_EPIN) {
        detail = "the user does not have this gateway's client as a credential; add it with "
                 "`quadhsm credential add USER --role ROLE --client NAME`";
    }
    grpc_refuse(call, status_of(error), "logging in as %s in partition %s: %s", kms->user,
                kms->partition, detail[0] != '\0' ? detail : quadhsm_error_message(error));
}

static void refuse_use(const struct kms *kms, struct grpc_call *call, int error)
{
    const char *detail = quadhsm_error_detail();

    grpc_refuse(call, status_of(error), "using key %s: %s%s%s", kms->key,
                quadhsm_error_message(error), detail[0] != '\0' ? ": " : "", detail);
}

/* ---- the methods ---- */

/* One use of the key, and its result. */
struct work {
    enum quadhsm_use_kind kind;
    uint32_t version;
    struct bytes input;
    const char *uid;
    uint8_t output[CIPHERTEXT_SIZE_MAX];
    struct quadhsm_used used;
};

/* Returns a code of quadhsm.h. After an error, @call is the refusal. */
static int use_key(struct kms *kms, struct work *work, struct grpc_call *call)
{
    const struct quadhsm_mechanism gcm = quadhsm_mechanism_gcm_random(purpose, sizeof purpose - 1);
    const struct quadhsm_use use = {.kind = work->kind,
                                    .name = kms->key,
                                    .version = work->version,
                                    .mechanism = &gcm,
                                    .data = work->input.base,
                                    .data_size = work->input.size};
    bool ended = true;
    int error = QUADHSM_OK;

    quadhsm_set_reference(work->uid);
    for (unsigned tries = 0; ended && tries < 2; tries++) {
        struct kms_login *login;

        error = login_hold(kms, &login);
        if (error != QUADHSM_OK) {
            refuse_login(kms, call, error);
            break;
        }
        error =
            quadhsm_use_name(login->token, &use, work->output, sizeof work->output, &work->used);
        if (error != QUADHSM_OK) {
            refuse_use(kms, call, error);
        }
        ended = error == QUADHSM_ETICKET || error == QUADHSM_ENOLOGIN;
        login_release(kms, login, ended);
    }
    quadhsm_set_reference(NULL);
    return error;
}

static void reply(struct grpc_call *call, const ProtobufCMessage *answer)
{
    QH_ASSERT(protobuf_c_message_get_packed_size(answer) <= sizeof call->message);
    call->size = protobuf_c_message_pack(answer, call->message);
    call->status = GRPC_OK;
}

/* The API server asks every minute, so only changes are logged. The log has no names of keys. */
static void note_health(struct kms *kms, int error, const char *text)
{
    int before;

    mutex_lock(&kms->lock);
    before = kms->health;
    kms->health = error;
    mutex_unlock(&kms->lock);
    if (error != before && error != QUADHSM_OK) {
        log_warning("the key for Kubernetes cannot be used: %s",
                    strstr(text, kms->key) == NULL ? text : quadhsm_error_message(error));
    } else if (error != before) {
        log_info("the key for Kubernetes can be used again");
    }
}

/* Only a real encryption shows that the key, its state and the user's rights allow one. */
static void serve_status(struct kms *kms, const ProtobufCMessage *request, struct grpc_call *call)
{
    struct work work = {.kind = QUADHSM_ENCRYPT, .input = {(const uint8_t *)"status", 6}};
    int error = use_key(kms, &work, call);
    char id[KEY_ID_ROOM] = "";
    Kms__StatusResponse answer;

    kms__status_response__init(&answer);
    (void)request;
    note_health(kms, error, call->text);
    if (error == QUADHSM_OK) {
        key_id_format(kms->key, &work.used, id);
    }
    /* Go refuses a string that is not UTF-8, and the text may have been cut inside a character. */
    text_make_printable(call->text);
    answer.version = wire_borrow("v2");
    answer.healthz = wire_borrow(error == QUADHSM_OK ? "ok" : call->text);
    answer.key_id = id;
    reply(call, &answer.base);
}

static void serve_encrypt(struct kms *kms, const ProtobufCMessage *message, struct grpc_call *call)
{
    const Kms__EncryptRequest *request = (const Kms__EncryptRequest *)message;
    struct work work = {
        .kind = QUADHSM_ENCRYPT, .input = wire_span(request->plaintext), .uid = request->uid};
    Kms__EncryptResponse answer;
    char id[KEY_ID_ROOM];

    kms__encrypt_response__init(&answer);
    if (work.input.size == 0 || work.input.size > KMS_PLAINTEXT_SIZE_MAX) {
        grpc_refuse(call, GRPC_INVALID_ARGUMENT, "the plaintext has %zu bytes; send 1 to %u",
                    work.input.size, KMS_PLAINTEXT_SIZE_MAX);
    } else if (use_key(kms, &work, call) == QUADHSM_OK) {
        key_id_format(kms->key, &work.used, id);
        answer.ciphertext = (ProtobufCBinaryData){work.used.size, work.output};
        answer.key_id = id;
        reply(call, &answer.base);
    }
}

/* The tag of GCM proves the key. The object in the id is not compared, so that data stays readable
 * with a key that was imported into another cluster under the same name and version. */
static void serve_decrypt(struct kms *kms, const ProtobufCMessage *message, struct grpc_call *call)
{
    const Kms__DecryptRequest *request = (const Kms__DecryptRequest *)message;
    struct work work = {
        .kind = QUADHSM_DECRYPT, .input = wire_span(request->ciphertext), .uid = request->uid};
    Kms__DecryptResponse answer = KMS__DECRYPT_RESPONSE__INIT;

    if (!key_id_version(request->key_id, kms->key, &work.version)) {
        grpc_refuse(call, GRPC_INVALID_ARGUMENT,
                    "the key id \"%.100s\" names no version of key %s; configure the key that has "
                    "encrypted the data",
                    request->key_id, kms->key);
    } else if (work.input.size <= GCM_OVERHEAD || work.input.size > CIPHERTEXT_SIZE_MAX) {
        grpc_refuse(call, GRPC_INVALID_ARGUMENT,
                    "the ciphertext has %zu bytes, so Encrypt has not made it; send it unchanged",
                    work.input.size);
    } else if (use_key(kms, &work, call) == QUADHSM_OK) {
        answer.plaintext = (ProtobufCBinaryData){work.used.size, work.output};
        reply(call, &answer.base);
    }
    explicit_bzero(&work, sizeof work);
}

static const struct {
    const ProtobufCMessageDescriptor *request;
    void (*serve)(struct kms *kms, const ProtobufCMessage *request, struct grpc_call *call);
} methods[KMS_METHODS] = {
    [KMS_STATUS] = {&kms__status_request__descriptor, serve_status},
    [KMS_ENCRYPT] = {&kms__encrypt_request__descriptor, serve_encrypt},
    [KMS_DECRYPT] = {&kms__decrypt_request__descriptor, serve_decrypt},
};

void kms_serve(struct kms *kms, struct grpc_call *call)
{
    MESSAGE_SCOPED ProtobufCMessage *request = NULL;
    enum qh_err err;

    QH_ASSERT(call->method < KMS_METHODS);
    err = wire_unpack(methods[call->method].request, (struct bytes){call->message, call->size},
                      &request);
    explicit_bzero(call->message, call->size);
    if (err != QH_OK) {
        grpc_refuse(call, GRPC_INTERNAL, "the message cannot be parsed; send a %s of KMS v2",
                    methods[call->method].request->short_name);
        return;
    }
    methods[call->method].serve(kms, request, call);
}
