/* Lists credentials. */
#include "node/login/credential_list.h"

#include <sodium.h>
#include <string.h>

#include "node/request/descriptor.h"
#include "wire/frame.h"
#include "wire/key_rights.h"

#define PAGE_SIZE_MAX (WIRE_FRAME_SIZE_MAX / 2u) /* The rest is for the shared passwords. */
#define ITEM_SIZE_MAX 1024u /* bytes of a user or a credential, without gateways and key */
#define RIGHT_SIZE_MAX (KEY_RIGHTS_PATTERN_ROOM + 16u)

QH_RESULT credential_list_page(const struct directory *directory, ProtobufCBinaryData from,
                               ProtobufCBinaryData *next, struct user_range *range)
{
    *range =
        (struct user_range){.is_first_page = from.len == 0 || sodium_is_zero(from.data, from.len)};
    for (size_t size = 0; range->end < directory->user_count; range->end++) {
        const struct directory_user *user = &directory->users[range->end];
        struct bytes id = {user->id, USER_ID_SIZE};

        if (bytes_compare(id, wire_span(from)) < 0) {
            range->first++;
        } else if (from.len > 0 && size > PAGE_SIZE_MAX) {
            *next = wire_bytes(id);
            return next->data != NULL ? QH_OK : QH_ENOMEM;
        } else {
            size += user->rights != NULL ? user->rights->count * RIGHT_SIZE_MAX : 0;
            size += user->public_key_size +
                    (size_t)(1u + user->credential_count) *
                        (ITEM_SIZE_MAX + user->gateway_count * (CLIENT_NAME_LENGTH_MAX + 3u));
        }
    }
    return QH_OK;
}

QH_RESULT credential_list_gateways(const struct directory *directory,
                                   const struct directory_user *user, char ***names, size_t *count)
{
    for (unsigned i = 0; i < user->gateway_count; i++) {
        const struct directory_client *client =
            directory_credential_client(directory, user->gateways[i]);

        if (client != NULL && !request_append_text(names, count, client->name)) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

static QH_RESULT describe_jwt(const struct directory_credential *credential,
                              Quadhsm__CredentialInfo *info)
{
    if (credential->jwt.keys.size > 0) {
        info->fingerprint = wire_bytes((struct bytes){credential->hash, FINGERPRINT_SIZE});
        if (info->fingerprint.data == NULL) {
            return QH_ENOMEM;
        }
    }
    info->issuer_name = wire_string(credential->issuer != NULL ? credential->issuer->name : "");
    info->issuer = wire_string(credential->jwt.issuer);
    info->audience = wire_string(credential->jwt.audience);
    info->subject = wire_string(credential->jwt.subject);
    return info->issuer_name != NULL && info->issuer != NULL && info->audience != NULL &&
                   info->subject != NULL
               ? QH_OK
               : QH_ENOMEM;
}

/* The hash of a token and the secret of an access key stay in the cluster. */
static QH_RESULT describe_kind(const struct directory *directory,
                               const struct directory_credential *credential,
                               Quadhsm__CredentialInfo *info)
{
    const struct directory_client *client;
    char id[ACCESS_KEY_ID_LENGTH + 1];

    switch (credential->kind) {
    case DIRECTORY_CREDENTIAL_KIND(CERTIFICATE):
    case DIRECTORY_CREDENTIAL_KIND(AUTHORITY):
        info->fingerprint = wire_bytes((struct bytes){credential->hash, FINGERPRINT_SIZE});
        info->common_name = wire_string(credential->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY)
                                            ? credential->common_name
                                            : "");
        return info->fingerprint.data != NULL && info->common_name != NULL ? QH_OK : QH_ENOMEM;
    case DIRECTORY_CREDENTIAL_KIND(CLIENT):
        client = directory_credential_client(directory, credential->client);
        info->client = wire_string(client != NULL ? client->name : "");
        info->ended = info->ended || client == NULL;
        return info->client != NULL ? QH_OK : QH_ENOMEM;
    case DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY):
        access_key_id(credential->id, id);
        info->access_key_id = wire_string(id);
        return info->access_key_id != NULL ? QH_OK : QH_ENOMEM;
    case DIRECTORY_CREDENTIAL_KIND(JWT):
        return describe_jwt(credential, info);
    default:
        return QH_OK;
    }
}

static QH_RESULT add_info(const struct request *request, struct directory_credential_match match,
                          Quadhsm__CredentialInfoList *list)
{
    const struct directory *directory = view_directory(request->node->view);
    Quadhsm__CredentialInfo *info = wire_message_new(&quadhsm__credential_info__descriptor);
    char id[DIRECTORY_CREDENTIAL_ID_LENGTH + 1];
    enum qh_err err;

    if (info == NULL) {
        return QH_ENOMEM;
    }
    list->credentials[list->n_credentials++] = info;
    directory_credential_id_text(match.credential->id, id);
    info->id = wire_string(id);
    info->user = wire_string(match.user->name);
    info->role = (Quadhsm__Role)match.user->role;
    info->kind = (Quadhsm__CredentialKind)match.credential->kind;
    info->created_unix_s = match.credential->created_unix_ms / 1000;
    info->ends_unix_s = match.credential->ends_unix_ms / 1000;
    info->used_unix_s = match.credential->notes.used_unix_s;
    info->ended = directory_credential_has_ended(match.credential, node_unix_ms(request->node));
    err = info->id != NULL && info->user != NULL ? describe_kind(directory, match.credential, info)
                                                 : QH_ENOMEM;
    return err == QH_OK
               ? credential_list_gateways(directory, match.user, &info->gateways, &info->n_gateways)
               : err;
}

QH_RESULT credential_list_answer(struct request *request, struct directory_credential_match match)
{
    Quadhsm__CredentialInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_CREDENTIALS, 1);

    return list != NULL ? add_info(request, match, list) : QH_ENOMEM;
}

static QH_RESULT fill(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__CredentialList *asked = request->message->credential_list;
    Quadhsm__CredentialInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_CREDENTIALS,
                            (size_t)directory->user_count * USER_CREDENTIALS_MAX);
    struct user_range range = {0};
    enum qh_err err = list != NULL
                          ? credential_list_page(directory, asked->from, &list->next, &range)
                          : QH_ENOMEM;

    for (unsigned i = range.first; err == QH_OK && i < range.end; i++) {
        const struct directory_user *user = &directory->users[i];

        if (memcmp(user->partition, request->message->partition.data, PARTITION_ID_SIZE) != 0 ||
            (asked->user[0] != '\0' && strcmp(user->name, asked->user) != 0)) {
            continue;
        }
        for (unsigned j = 0; err == QH_OK && j < user->credential_count; j++) {
            err = add_info(request,
                           (struct directory_credential_match){user, &user->credentials[j]}, list);
        }
    }
    return err;
}

const struct descriptor descriptor_credential_list = {
    .shape = SHAPE(FIELD(CredentialList, user, LIMIT_NAME),
                   FIELD(CredentialList, from, LIMIT_USER_FROM)),
    .read = fill,
};
