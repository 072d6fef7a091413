/* Makes and checks the tokens that new nodes join with. */
#include "node/member/handle_token.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/clocks.h"
#include "base/explain.h"
#include "crypto/pki/pki.h"
#include "hsm/directory_credential.h"
#include "hsm/ticket.h"
#include "node/admin/admin.h"
#include "node/approval/phrase.h"
#include "node/control/shared_time.h"
#include "node/control/votes.h"
#include "node/control/witnesses.h"
#include "raft-glue/disk/identity.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define TOKENS_MAX 64u
#define TOKENS_EXPIRED_MAX 24u /* removed per change; each takes a compare and a write */
#define TOKEN_LIFETIME_MAX_S 86400u

struct expired {
    const struct keyring *keyring;
    struct change_list *list;
    uint64_t now_unix_ms;
    bool is_shared; /* is the time that of the voters? One wrong clock must delete nothing. */
    unsigned count;
    unsigned waiting; /* tokens that are neither expired nor used */
};

bool handle_token_lasts(const Qhrec__JoinToken *token, uint64_t now_unix_ms)
{
    return clocks_before(now_unix_ms, token->expires_unix_ms,
                         TOKEN_LIFETIME_MAX_S * UINT64_C(1000));
}

/* Delete tokens that have expired or do not open. A used token stays for a repeat of its join. */
static bool visit_token(void *data, const struct store_record *record)
{
    struct expired *expired = data;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = record_open(expired->keyring, record->key, record->value,
                                  &qhrec__join_token__descriptor, &message);
    const Qhrec__JoinToken *token = (Qhrec__JoinToken *)message;

    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        expired->waiting++;
    } else if (err == QH_OK && handle_token_lasts(token, expired->now_unix_ms)) {
        expired->waiting += token->used_by.len == 0;
    } else if (expired->is_shared && expired->count < TOKENS_EXPIRED_MAX) {
        change_compare(expired->list, TXN_AT_REVISION, record->key, record->mod_revision);
        change_delete(expired->list, record->key);
        expired->count++;
    }
    return true;
}

QH_RESULT handle_token_put(const struct request *request, const uint8_t client[CLIENT_ID_SIZE],
                           const struct ticket *ticket, const struct join_token *token,
                           const char *node, uint64_t expires_unix_ms, struct change_list *list)
{
    struct record_key key = record_key_token(token->id);
    Qhrec__JoinToken message;

    qhrec__join_token__init(&message);
    message.secret = wire_lend((struct bytes){secret_view(token->secret), JOIN_TOKEN_SECRET_SIZE});
    wire_kind_set(&message.base, token->kind);
    message.expires_unix_ms = expires_unix_ms;
    message.node = wire_borrow(node);
    message.client = (ProtobufCBinaryData){CLIENT_ID_SIZE, (uint8_t *)(uintptr_t)client};
    message.user = (ProtobufCBinaryData){USER_ID_SIZE, (uint8_t *)(uintptr_t)ticket->user};
    message.epoch = ticket->epoch;
    return change_put_record(list, view_keyring(request->node->view), &key, NULL, &message.base);
}

bool handle_token_holds(const struct directory *directory, const Qhrec__JoinToken *token)
{
    struct ticket ticket = {.role = HSM_ROLE_SO};
    const struct directory_client *client;
    const struct directory_role *login;

    if (token->client.len != CLIENT_ID_SIZE || token->user.len != USER_ID_SIZE) {
        return token->client.len == 0;
    }
    memcpy(ticket.user, token->user.data, USER_ID_SIZE);
    login = ticket_credential(directory, &ticket);
    client = directory_credential_client(directory, token->client.data);
    return login != NULL && login->epoch == token->epoch && client != NULL && client->admin;
}

static void add_addresses(const struct directory *directory, bool voters, struct join_token *token)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];

        if (node_kind_serves(node->kind) && node_kind_votes(node->kind) == voters &&
            token->address_count < JOIN_TOKEN_ADDRESSES_MAX) {
            (void)snprintf(token->addresses[token->address_count].host,
                           sizeof token->addresses->host, "%s", node->client_host);
            token->addresses[token->address_count].port = node->client_port;
            token->address_count++;
        }
    }
}

/* Fill @token. The caller writes its record. Owns: join_token_close(). */
static QH_RESULT fill_token(struct request *request, const struct store *store, enum node_kind kind,
                            struct join_token *token, const char **ret_detail)
{
    const struct view *view = request->node->view;
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    enum qh_err err = admin_load_authority(view_keyring(view), store, &authority, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    err = pki_fingerprint(wire_span(authority->certificate), token->fingerprint);
    if (err == QH_OK) {
        err = secret_new(JOIN_TOKEN_SECRET_SIZE, &token->secret);
    }
    if (err == QH_OK) {
        randombytes_buf(secret_bytes(token->secret), JOIN_TOKEN_SECRET_SIZE);
        randombytes_buf(token->id, sizeof token->id);
        memcpy(token->cluster, keyring_cluster(view_keyring(view)), sizeof token->cluster);
        token->kind = kind;
        /* A token has no room for all nodes, and a join needs a majority of the voters. */
        add_addresses(view_directory(view), true, token);
        add_addresses(view_directory(view), false, token);
    }
    return err;
}

static QH_RESULT answer_token(struct request *request, const struct join_token *token,
                              const char **ret_detail)
{
    SECRET_SCOPED struct secret *text = NULL;
    Quadhsm__Token *answer = request_result(request->response, QUADHSM__RESPONSE__RESULT_TOKEN);
    enum qh_err err;

    if (answer == NULL) {
        return QH_ENOMEM;
    }
    err = join_token_make(token, &text);
    if (err == QH_EINVAL) {
        *ret_detail = "a node's advertised client address is not one that a token can carry: check "
                      "client.advertise of the nodes";
    }
    if (err != QH_OK) {
        return err;
    }
    answer->text = wire_string((const char *)secret_view(text));
    return answer->text != NULL ? QH_OK : QH_ENOMEM;
}

const char *handle_token_explain_stolen(const struct stolen_host *stolen)
{
    return explain_text("the host of %s was stolen, and may not join under any name: use a new "
                        "name and address or, if the machine is sound again, first run `quadhsm "
                        "cluster stolen --forgive %s`",
                        stolen->name, stolen->name);
}

/* The join checks this again, together with the addresses. */
static QH_RESULT check_stolen(const struct keyring *keyring, const struct store *store,
                              const char *node, const char **ret_detail)
{
    MEMORY_SCOPED struct stolen_list *list = NULL;
    enum qh_err err = stolen_load(keyring, store, &list);
    const struct stolen_host *stolen = err == QH_OK ? stolen_find(list, node, "", 0) : NULL;

    if (stolen != NULL) {
        *ret_detail = handle_token_explain_stolen(stolen);
        return QH_EREFUSED;
    }
    return err;
}

QH_RESULT handle_token_add(struct request *request, const struct store *store, const char *node,
                           enum node_kind kind, uint32_t lifetime_s, struct change_list *list,
                           const char **ret_detail)
{
    static const struct record_key prefix = {.base = "c/t/", .size = 4};
    const struct keyring *keyring = view_keyring(request->node->view);
    struct expired expired = {keyring, list, node_unix_ms(request->node), false, 0, 0};
    SCOPED(join_token_close) struct join_token token = {.secret = NULL};
    uint64_t expires_unix_ms =
        expired.now_unix_ms + (lifetime_s > 0 ? lifetime_s : JOIN_TOKEN_LIFETIME_S) * 1000ull;
    enum qh_err err = check_stolen(keyring, store, node, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    expired.is_shared = shared_time_now(request->node, &expired.now_unix_ms);
    record_scan(store, prefix, visit_token, &expired);
    if (expired.waiting >= TOKENS_MAX) {
        return explain_limit(
            ret_detail,
            "%u tokens wait to be used, which is the limit: use one, or wait until one expires",
            TOKENS_MAX);
    }
    /* Compares see the state before the expired tokens are deleted. */
    change_compare(list, TXN_FEWER_THAN, record_key_bytes(&prefix),
                   store_count_prefix(store, record_key_bytes(&prefix)) + TOKENS_MAX -
                       expired.waiting);
    err = fill_token(request, store, kind, &token, ret_detail);
    if (err == QH_OK) {
        err = handle_token_put(request, request->client, &request->ticket, &token, node,
                               expires_unix_ms, list);
    }
    return err == QH_OK ? answer_token(request, &token, ret_detail) : err;
}

QH_RESULT handle_token_check_lifetime(uint32_t lifetime_s, const char **ret_detail)
{
    return lifetime_s <= TOKEN_LIFETIME_MAX_S
               ? QH_OK
               : shape_fail(QH_EINVAL, "a token lives for at most a day (86,400 seconds)",
                            ret_detail);
}

QH_RESULT handle_token_check_room(const struct directory *directory, enum node_kind kind,
                                  const struct directory_node *replaced, const char **ret_detail)
{
    enum qh_err err = votes_check_room(directory, kind, replaced, ret_detail);

    return err == QH_OK ? witnesses_check_token(directory, kind, replaced, ret_detail) : err;
}

static enum qh_err build_token(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    const Quadhsm__TokenCreate *create = request->message->token_create;
    enum qh_err err = handle_token_check_room(view_directory(request->node->view),
                                              wire_kind(&create->base), NULL, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (!node_kind_votes(wire_kind(&create->base)) &&
        view_require(request->node->view, FEATURE_REPLICAS, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    if (create->node[0] != '\0' &&
        view_require(request->node->view, FEATURE_BOUND_APPROVALS, ret_detail) != QH_OK) {
        return QH_EUNSUPPORTED;
    }
    return handle_token_add(request, store, create->node, wire_kind(&create->base),
                            create->lifetime_s, list, ret_detail);
}

static enum qh_err admit_token(struct request *request, const char **ret_detail)
{
    const Quadhsm__TokenCreate *create = request->message->token_create;
    enum qh_err err = handle_token_check_lifetime(create->lifetime_s, ret_detail);

    if (err == QH_OK && create->node[0] != '\0' && !identity_name_valid(create->node)) {
        *ret_detail = "no node can have this name: give the value of node: in its configuration";
        return QH_EINVAL;
    }
    return err;
}

static void sentence_token_create(struct draft *draft)
{
    const Quadhsm__TokenCreate *create = draft->message->token_create;

    phrase_token(draft, create->node, wire_kind(&create->base), create->lifetime_s);
}

static bool is_of_one_kind(const void *message)
{
    return node_kind_joining(wire_kind(message)) == wire_kind(message);
}

const struct descriptor descriptor_token_create = {
    .shape =
        SHAPE(SHAPE_RULE(is_of_one_kind, "a token is for a witness or for a replica, not for both"),
              FIELD(TokenCreate, node, LIMIT_FRAME)),
    .admit = admit_token,
    .build = build_token,
    .sentence = {sentence_token_create, .fields = "witness replica lifetime_s node"},
};
