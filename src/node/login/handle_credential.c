/* Adds and removes the credentials of programs. The partition officer
 * does this. No change raises the user's epoch, because each ticket is checked against its own
 * credential and gateway (hsm/ticket.h). */
#include <sodium.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "crypto/pki/caller_chain.h"
#include "hsm/bearer.h"
#include "hsm/former.h"
#include "hsm/directory_credential.h"
#include "hsm/succession.h"
#include "node/approval/judge.h"
#include "node/approval/phrase.h"
#include "node/audit/details.h"
#include "node/control/shared_time.h"
#include "node/control/trash.h"
#include "node/login/credential_list.h"
#include "node/login/handle_program.h"
#include "node/login/handle_rights.h"
#include "node/login/handle_user.h"
#include "node/login/issuer_list.h"
#include "node/login/role_record.h"
#include "wire/frame.h"

/* The new credentials of a user's record. They are borrowed. */
struct lists {
    size_t credential_count;
    Qhrec__Credential *credentials[USER_CREDENTIALS_MAX + 1];
};

/* ---- a new credential ---- */

struct addition {
    const struct request *request;
    const struct store *store;
    const struct directory_user *user;
    struct directory_credential fresh; /* It owns its certificates, which include all issuers. */
    struct caller_chain *chain;        /* of these certificates; owned; NULL for other kinds */
    const struct directory_credential *replaced; /* NULL: none */
    const char *refusal;                         /* set by stands_against() */
    /* The user's credential that accepts the same callers, or NULL. The new one gets its age and
     * its number. */
    const struct directory_credential *equal;
};

#define SOUND_KEYS ": get one with RSA of at least 2,048 bits, or a named curve such as P-256"

static const char *find_flaw(const Quadhsm__CredentialAdd *add, const struct caller_chain *chain)
{
    if (add->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY) && !caller_chain_is_authority(chain)) {
        return "this certificate cannot issue others: give that of the authority, or add this one "
               "with --certificate";
    }
    if (!caller_chain_can_sign(chain)) {
        return "the certificate's key cannot sign, or the node cannot read it" SOUND_KEYS;
    }
    return caller_chain_is_weak(chain) ? "the certificate's key is too weak" SOUND_KEYS : NULL;
}

static QH_RESULT read_certificate(const Quadhsm__CredentialAdd *add, struct addition *addition,
                                  const char **ret_detail)
{
    struct directory_credential *fresh = &addition->fresh;
    struct bytes certificate = wire_span(add->certificate), name = text_bytes(add->common_name);
    struct buffer *path = &fresh->certificates;
    struct bytes_writer writer;
    struct pki_life life;
    enum qh_err err;

    if (buffer_new(certificate.size + add->issuers.len, path) != QH_OK) {
        return QH_ENOMEM;
    }
    bytes_writer_init(&writer, path->base, path->size);
    bytes_write_span(&writer, certificate.base, certificate.size);
    bytes_write_span(&writer, add->issuers.data, add->issuers.len);
    err = pki_cert_life(certificate, &life) == QH_OK
              ? caller_chain_of_path(buffer_bytes(*path), &addition->chain)
              : QH_EMALFORMED;
    if (err != QH_OK) {
        return err == QH_EMALFORMED
                   ? shape_fail(QH_EINVAL, "this is not a certificate in DER", ret_detail)
                   : err;
    }
    *ret_detail = life.until_s <= fresh->created_unix_ms / 1000
                      ? "the certificate has expired: get a new one"
                      : find_flaw(add, addition->chain);
    if (*ret_detail != NULL) {
        return QH_EINVAL;
    }
    fresh->ends_unix_ms = directory_credential_earlier(fresh->ends_unix_ms, life.until_s * 1000);
    name = name.size > 0 ? name : caller_chain_name(addition->chain);
    if (name.size > 0 && name.size < sizeof fresh->common_name) {
        memcpy(fresh->common_name, name.base, name.size);
    }
    return pki_fingerprint(certificate, fresh->hash);
}

static QH_RESULT read_jwt(const struct request *request, struct directory_credential *fresh,
                          const char **ret_detail)
{
    const Quadhsm__CredentialAdd *add = request->message->credential_add;
    enum qh_err err = formats_require(view_directory(request->node->view), FEATURE_JWT, ret_detail);

    if (err == QH_OK && add->issuer_name[0] != '\0') {
        err = issuer_list_find(request, add->issuer_name, &fresh->issuer, ret_detail);
    }
    if (err == QH_OK) {
        err = jwt_trust_init(&fresh->jwt, fresh->issuer != NULL ? fresh->issuer->url : add->issuer,
                             add->audience, add->subject, wire_span(add->keys));
    }
    if (err != QH_OK) {
        return err;
    }
    if (fresh->issuer != NULL) {
        fresh->jwt.terms = &fresh->issuer->terms;
        (void)crypto_hash_sha256(fresh->hash, fresh->issuer->id, ISSUER_ID_SIZE);
    } else {
        (void)crypto_hash_sha256(fresh->hash, add->keys.data, add->keys.len);
    }
    return jwt_trust_check(&fresh->jwt, ret_detail);
}

static QH_RESULT read_new(const struct request *request, struct addition *addition,
                          const char **ret_detail)
{
    struct directory_credential *credential = &addition->fresh;
    const Quadhsm__CredentialAdd *add = request->message->credential_add;
    const struct view *view = request->node->view;
    const struct directory_client *client;
    enum qh_err err;

    randombytes_buf(credential->id, sizeof credential->id);
    credential->kind = add->kind;
    credential->created_unix_ms = node_unix_ms(request->node);
    credential->ends_unix_ms =
        add->lifetime_s > 0 ? credential->created_unix_ms + add->lifetime_s * UINT64_C(1000) : 0;
    if (add->kind == DIRECTORY_CREDENTIAL_KIND(TOKEN)) {
        bearer_token_hash(former_token_key(view_directory(view)->former, view_keyring(view)),
                          wire_span(add->token), credential->hash);
        return QH_OK;
    }
    if (add->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
        err = formats_require(view_directory(view), FEATURE_ACCESS_KEYS, ret_detail);
        return err == QH_OK ? access_key_seal(view_keyring(view), credential->id,
                                              wire_span(add->token), credential->sealed_secret)
                            : err;
    }
    if (add->kind == DIRECTORY_CREDENTIAL_KIND(JWT)) {
        return read_jwt(request, credential, ret_detail);
    }
    if (add->kind != DIRECTORY_CREDENTIAL_KIND(CLIENT)) {
        return read_certificate(add, addition, ret_detail);
    }
    err = handle_program_find_client(request, add->client, add->role, &client, ret_detail);
    if (err == QH_OK) {
        memcpy(credential->client, client->id, CLIENT_ID_SIZE);
    }
    return err;
}

/* A client can be several users, because its login names the user. An access key is found by its
 * random id. One user can have several sets of keys and several audiences for a subject. */
static bool is_twin(const struct addition *addition, struct directory_credential_match match)
{
    const struct directory_credential *fresh = &addition->fresh, *other = match.credential;

    if (other == addition->replaced || other->kind != fresh->kind ||
        fresh->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
        return false;
    }
    if (fresh->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT)) {
        return memcmp(match.user->partition, addition->user->partition, PARTITION_ID_SIZE) == 0 &&
               strcmp(match.user->name, addition->user->name) == 0 &&
               memcmp(other->client, fresh->client, CLIENT_ID_SIZE) == 0;
    }
    if (fresh->kind == DIRECTORY_CREDENTIAL_KIND(JWT)) {
        return jwt_overlaps(&fresh->jwt, &other->jwt) &&
               (match.user != addition->user ||
                (sodium_memcmp(other->hash, fresh->hash, sizeof fresh->hash) == 0 &&
                 strcmp(other->jwt.audience, fresh->jwt.audience) == 0));
    }
    return sodium_memcmp(other->hash, fresh->hash, sizeof fresh->hash) == 0 &&
           (fresh->kind != DIRECTORY_CREDENTIAL_KIND(AUTHORITY) ||
            strcmp(other->common_name, fresh->common_name) == 0);
}

static const char twin_found[] =
    "a user of this or another partition has this credential already, and a credential stands for "
    "one user: remove it there, or take another one; a deleted partition counts until it is purged";
static const char overlap_found[] =
    "another user, of this or another partition, has a credential with the same authority and "
    "common name, and a certificate stands for one user: take another common name, or have that "
    "credential removed; each partition in quadhsm trash list-partitions counts until it is purged";
static const char overlap_open[] =
    "another user, of this or another partition, has a credential with the same common name, and "
    "only the issuers of both can rule out an overlap: give a file with all issuers up to the "
    "root; if it has them, take another common name, or have the other one replaced with issuers";
static const char overlap_seen[] =
    "a login has shown that another user matches a certificate of this one, and a certificate "
    "stands for one user: have one of the two credentials that quadhsm cluster status names "
    "removed, or take another common name";

static bool is_authority_for(const struct directory_credential *credential, const char *name)
{
    return credential->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY) &&
           strcmp(credential->common_name, name) == 0;
}

/* Return why one certificate might log in with the new credential and with @other, or NULL. Only a
 * whole chain rules that out. Older builds have kept no issuers, so the lack of those of @other
 * does not count against a user who already has an authority with this name, unless a login has
 * shown that this user wins against @other. */
static const char *find_overlap(const struct addition *addition,
                                const struct directory_credential *other)
{
    const char *name = addition->fresh.common_name;
    bool same = strcmp(other->common_name, name) == 0, found = false, open = false;
    bool renews = false, won = false, ruled_out = false;
    struct caller_chain *chain = NULL;

    for (unsigned i = 0; i < addition->user->credential_count; i++) {
        const struct directory_credential *own = &addition->user->credentials[i];

        renews = renews || is_authority_for(own, name);
        won = won || (other->notes.rival == own->number && (same || is_authority_for(own, name)));
    }
    if (is_authority_for(other, name)) {
        found = caller_chain_leads_to(addition->chain, buffer_bytes(other->certificates));
        open = !caller_chain_is_whole(addition->chain);
    }
    if (same && is_authority_for(&addition->fresh, name) &&
        caller_chain_of_path(buffer_bytes(other->certificates), &chain) == QH_OK) {
        found = found || caller_chain_leads_to(chain, buffer_bytes(addition->fresh.certificates));
        ruled_out = caller_chain_is_whole(chain);
        open = open || (!renews && !ruled_out);
    }
    caller_chain_free(chain);
    return found ? overlap_found : open ? overlap_open : won && !ruled_out ? overlap_seen : NULL;
}

/* What an authority has issued accepts other callers than it does, because it can certify any key.
 */
static const struct directory_credential *find_equal(const struct addition *addition)
{
    const struct directory_credential *fresh = &addition->fresh;

    for (unsigned i = 0; addition->chain != NULL && i < addition->user->credential_count; i++) {
        const struct directory_credential *own = &addition->user->credentials[i];

        if (own->kind == fresh->kind &&
            !directory_credential_has_ended(own, fresh->created_unix_ms) &&
            (own->kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE)
                 ? sodium_memcmp(own->hash, fresh->hash, sizeof own->hash) == 0
                 : is_authority_for(own, fresh->common_name) &&
                       caller_chain_is_same_issuer(addition->chain,
                                                   buffer_bytes(own->certificates)))) {
            return own;
        }
    }
    return NULL;
}

/* A deleted partition keeps its claims for as long as it can be undeleted. An equal credential
 * changes no overlap, but loses the exception for a copy of one in the trash. */
static bool stands_against(struct directory_credential_match match, void *data)
{
    struct addition *addition = data;
    const struct directory *directory = view_directory(addition->request->node->view);
    const struct directory_credential *equal = addition->equal;
    bool deleted = directory_partition(directory, match.user->partition) == NULL;
    bool counts =
        match.user != addition->user && addition->fresh.common_name[0] != '\0' &&
        (equal == NULL || (deleted && match.credential->created_unix_ms < equal->created_unix_ms));
    const char *refusal = is_twin(addition, match) ? twin_found
                          : counts                 ? find_overlap(addition, match.credential)
                                                   : NULL;

    if (refusal == NULL ||
        (deleted && !trash_has_partition(addition->store, match.user->partition))) {
        return false;
    }
    addition->refusal = refusal;
    return true;
}

/* The credential of a removed issuer has ended, but a restore of the issuer would revive it. */
static bool could_stand_against(struct directory_credential_match match, void *data)
{
    const struct directory_credential *other = match.credential;

    return other->kind == DIRECTORY_CREDENTIAL_KIND(JWT) && other->issuer == NULL &&
           other->jwt.keys.size == 0 && stands_against(match, data);
}

static QH_RESULT plan_addition(const struct request *request, struct addition *addition,
                               const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__CredentialAdd *add = request->message->credential_add;
    enum qh_err err = handle_user_find(request, (enum hsm_role)add->role, add->user, true,
                                       &addition->user, ret_detail);

    err = err == QH_OK ? shared_time_check(request->node, add->lifetime_s, ret_detail) : err;
    err = err == QH_OK ? shared_time_check(request->node, add->overlap_s, ret_detail) : err;
    err = err == QH_OK ? read_new(request, addition, ret_detail) : err;
    if (err != QH_OK) {
        return err;
    }
    if (add->replaces[0] != '\0') {
        struct directory_credential_match old =
            directory_credential_named(directory, addition->user->partition, add->replaces);

        if (old.user != addition->user) {
            *ret_detail = "the user has no credential with this id: see quadhsm credential list";
            return QH_ENOTFOUND;
        }
        addition->replaced = old.credential;
    }
    addition->equal = find_equal(addition);
    (void)directory_credential_find(directory, addition->fresh.created_unix_ms, true,
                                    stands_against, addition);
    (void)directory_credential_find(directory, 0, true, could_stand_against, addition);
    *ret_detail = addition->refusal;
    return addition->refusal != NULL ? QH_EEXIST : QH_OK;
}

/* The credential of a revoked gateway stays while it waits, unless the request adds its successor.
 */
static bool is_revoked(const struct addition *addition, const struct directory_credential *old)
{
    const struct directory *directory = view_directory(addition->request->node->view);
    const struct succession *awaited = succession_awaited(directory, addition->user, old->client);

    if (awaited != NULL) {
        return strcmp(awaited->revoked.name, addition->request->message->credential_add->client) ==
               0;
    }
    return old->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT) &&
           directory_credential_client(directory, old->client) == NULL;
}

/* Keep the credentials that can still be used, and shorten the replaced one. The record has them in
 * the order of the directory. */
static void keep_valid(const struct request *request, const struct addition *addition,
                       const Qhrec__User *user, struct lists *lists)
{
    uint32_t overlap_s = request->message->credential_add->overlap_s;
    uint64_t now_unix_ms = addition->fresh.created_unix_ms, shared_unix_ms;
    bool shared = shared_time_now(request->node, &shared_unix_ms);

    for (size_t i = 0; i < user->n_credentials && i < addition->user->credential_count; i++) {
        const struct directory_credential *old = &addition->user->credentials[i];

        if (is_revoked(addition, old) ||
            (shared && directory_credential_has_ended(old, shared_unix_ms)) ||
            (old == addition->replaced && overlap_s == 0)) {
            continue;
        }
        if (old == addition->replaced) {
            user->credentials[i]->ends_unix_ms = directory_credential_earlier(
                old->ends_unix_ms, now_unix_ms + overlap_s * UINT64_C(1000));
        }
        lists->credentials[lists->credential_count++] = user->credentials[i];
    }
}

static void write_new(const Quadhsm__CredentialAdd *add, const struct directory_credential *fresh,
                      Qhrec__Credential *ret_message)
{
    bool fits = fresh->certificates.size <= CREDENTIAL_AUTHORITY_SIZE_MAX;

    qhrec__credential__init(ret_message);
    ret_message->id = wire_lend((struct bytes){fresh->id, sizeof fresh->id});
    ret_message->kind = fresh->kind;
    ret_message->number = fresh->number;
    ret_message->created_unix_ms = fresh->created_unix_ms;
    ret_message->ends_unix_ms = fresh->ends_unix_ms;
    ret_message->jwt_issuer = wire_borrow(fresh->jwt.issuer);
    ret_message->jwt_audience = add->audience;
    ret_message->jwt_subject = add->subject;
    ret_message->jwt_keys = add->keys;
    if (fresh->issuer != NULL) {
        ret_message->issuer = wire_lend((struct bytes){fresh->issuer->id, ISSUER_ID_SIZE});
    }
    if (fresh->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT)) {
        ret_message->client = wire_lend((struct bytes){fresh->client, sizeof fresh->client});
    } else if (fresh->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
        ret_message->sealed_secret =
            wire_lend((struct bytes){fresh->sealed_secret, sizeof fresh->sealed_secret});
    } else {
        ret_message->hash = wire_lend((struct bytes){fresh->hash, sizeof fresh->hash});
    }
    if (fresh->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY)) {
        ret_message->authority = add->certificate;
        ret_message->common_name = add->common_name;
        ret_message->path = fits ? add->issuers : ret_message->path;
    } else if (add->certificate.len <= CREDENTIAL_AUTHORITY_SIZE_MAX) {
        ret_message->path = fits ? wire_lend(buffer_bytes(fresh->certificates)) : add->certificate;
        ret_message->subject = wire_borrow(fresh->common_name);
    }
}

static QH_RESULT put_addition(const struct request *request, struct addition *addition,
                              const struct role_record *record, struct change_list *list,
                              const char **ret_detail)
{
    Qhrec__User changed = *(const Qhrec__User *)record->message;
    struct lists lists = {.credential_count = 0};
    Qhrec__Credential fresh;

    keep_valid(request, addition, &changed, &lists);
    if (lists.credential_count >= USER_CREDENTIALS_MAX) {
        return explain_limit(ret_detail,
                             "a user has at most %u credentials: remove one first, with quadhsm "
                             "credential remove ID",
                             USER_CREDENTIALS_MAX);
    }
    if (addition->equal != NULL) {
        addition->fresh.created_unix_ms = addition->equal->created_unix_ms + 1;
        addition->fresh.number = addition->equal->number;
    }
    write_new(request->message->credential_add, &addition->fresh, &fresh);
    lists.credentials[lists.credential_count++] = &fresh;
    changed.credentials = lists.credentials;
    changed.n_credentials = lists.credential_count;
    return handle_program_put_user(request, record, &changed, list);
}

static enum qh_err build_add(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    struct addition addition = {.request = request, .store = store};
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    enum qh_err err = formats_require(view_directory(view), FEATURE_CREDENTIALS, ret_detail);

    if (err == QH_OK) {
        err = plan_addition(request, &addition, ret_detail);
    }
    if (err == QH_OK) {
        err = handle_program_load_user(request, store, addition.user, &record);
    }
    if (err == QH_OK) {
        err = put_addition(request, &addition, &record, list, ret_detail);
    }
    caller_chain_free(addition.chain);
    buffer_free(&addition.fresh.certificates);
    buffer_free(&addition.fresh.jwt.keys);
    /* If two users get the same credential at once, only one of the changes succeeds. */
    if (err == QH_OK) {
        err = role_record_touch_settings(view_keyring(view), store, list);
    }
    return err == QH_OK
               ? credential_list_answer(
                     request, (struct directory_credential_match){addition.user, &addition.fresh})
               : err;
}

/* ---- remove ---- */

static enum qh_err build_remove(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    struct directory_credential_match match = directory_credential_named(
        view_directory(request->node->view), request->message->partition.data,
        request->message->credential_remove->id);
    struct lists lists = {.credential_count = 0};
    SCOPED(role_record_close) struct role_record record = {.message = NULL};
    Qhrec__User changed;
    enum qh_err err;

    if (match.user == NULL) {
        *ret_detail = "there is no credential with this id: see quadhsm credential list";
        return QH_ENOTFOUND;
    }
    err = handle_program_load_user(request, store, match.user, &record);
    if (err != QH_OK) {
        return err;
    }
    changed = *(const Qhrec__User *)record.message;
    for (size_t i = 0; i < changed.n_credentials && i < match.user->credential_count; i++) {
        if (&match.user->credentials[i] != match.credential) {
            lists.credentials[lists.credential_count++] = changed.credentials[i];
        }
    }
    changed.credentials = lists.credentials;
    changed.n_credentials = lists.credential_count;
    err = handle_program_put_user(request, &record, &changed, list);
    return err == QH_OK ? credential_list_answer(request, match) : err;
}

/* ---- the descriptors ---- */

/* The sentence names the refresher, because this credential extends what that client can do. */
static void say_jwt(struct draft *draft, const Quadhsm__CredentialAdd *add)
{
    const struct directory_issuer *issuer = directory_issuer_by_name(
        draft->directory, draft->message->partition.data, add->issuer_name);
    const struct directory_client *refresher;

    SAY(draft, "each JWT with the issuer ");
    approval_text_name(draft->text, issuer != NULL ? issuer->url : add->issuer);
    SAY(draft, ", the audience ");
    approval_text_name(draft->text, add->audience);
    SAY(draft, " and the subject ");
    approval_text_name(draft->text, add->subject);
    SAY(draft, " from ");
    if (issuer == NULL) {
        issuer_list_say_keys(draft, wire_span(add->keys));
        return;
    }
    phrase_thing(draft, "issuer", issuer->name, issuer->id);
    refresher = directory_issuer_refresher(draft->directory, issuer);
    if (refresher != NULL) {
        SAY(draft, ", whose keys are chosen by ");
        phrase_client(draft, refresher->name);
    } else if (issuer->terms.keys.size > 0) {
        SAY(draft, ", which now signs with ");
        issuer_list_say_keys(draft, buffer_bytes(issuer->terms.keys));
    }
    SAY(draft, ",");
}

static void say_credential(struct draft *draft, const Quadhsm__CredentialAdd *add)
{
    if (add->kind == DIRECTORY_CREDENTIAL_KIND(TOKEN)) {
        SAY(draft, "a token that the asker chooses");
    } else if (add->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
        SAY(draft, "an access key whose secret the asker chooses");
    } else if (add->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT)) {
        phrase_client(draft, add->client);
        SAY(draft, ", without a password,");
    } else if (add->kind == DIRECTORY_CREDENTIAL_KIND(JWT)) {
        say_jwt(draft, add);
    } else {
        if (add->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY)) {
            SAY(draft, "each certificate with the common name ");
            approval_text_name(draft->text, add->common_name);
            SAY(draft, " from the authority of ");
        }
        SAY(draft, "the certificate that has the SHA-256 ");
        approval_text_sha256(draft->text, wire_span(add->certificate));
    }
}

static void sentence_credential_add(struct draft *draft)
{
    const Quadhsm__CredentialAdd *add = draft->message->credential_add;
    const struct directory_user *user;

    SAY(draft, "let ");
    say_credential(draft, add);
    SAY(draft, " log in as ");
    user = phrase_user(draft, add->role, add->user);
    if (add->lifetime_s > 0) {
        SAY(draft, ", for ");
        approval_text_duration(draft->text, add->lifetime_s);
    } else {
        SAY(draft, ", until it is removed");
    }
    if (user != NULL && add->kind != DIRECTORY_CREDENTIAL_KIND(CLIENT)) {
        SAY(draft, "; the gateways that may act for the user: ");
        handle_program_say_gateways(draft, user);
    }
    if (add->replaces[0] != '\0') {
        SAY(draft, "; the credential ");
        approval_text_name(draft->text, add->replaces);
        SAY(draft, add->overlap_s > 0 ? " stays valid for " : " ends at once");
    }
    if (add->overlap_s > 0) {
        approval_text_duration(draft->text, add->overlap_s);
    }
    handle_rights_say(draft, user != NULL ? user->rights : NULL);
}

static void sentence_credential_remove(struct draft *draft)
{
    const char *id = draft->message->credential_remove->id;
    const struct directory_user *user =
        directory_credential_named(draft->directory, draft->message->partition.data, id).user;

    if (user == NULL) {
        phrase_unknown(draft);
        return;
    }
    SAY(draft, "remove the credential ");
    approval_text_name(draft->text, id);
    SAY(draft, " of ");
    (void)phrase_user(draft, user->role, user->name);
    SAY(draft, " for good");
}

/* Each kind has its own fields and no others, so that officers see all that a request contains. */
static bool has_fields_of_kind(const void *message)
{
    const Quadhsm__CredentialAdd *add = message;
    bool token = add->kind == DIRECTORY_CREDENTIAL_KIND(TOKEN);
    bool certificate = add->kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE);
    bool authority = add->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY);
    bool client = add->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT);
    bool access_key = add->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY);
    bool jwt = add->kind == DIRECTORY_CREDENTIAL_KIND(JWT);

    return (token || certificate || authority || client || access_key || jwt) &&
           (jwt ||
            add->keys.len + strlen(add->issuer) + strlen(add->audience) + strlen(add->subject) ==
                0) &&
           (add->issuer_name[0] == '\0' || (jwt && add->keys.len + strlen(add->issuer) == 0)) &&
           (token        ? bearer_is_token(wire_span(add->token))
            : access_key ? access_key_is_secret(wire_span(add->token))
                         : add->token.len == 0) &&
           (certificate || authority) == (add->certificate.len > 0) &&
           (certificate || authority || add->issuers.len == 0) &&
           authority == (add->common_name[0] != '\0') && client == (add->client[0] != '\0');
}

static bool overlaps_another(const void *message)
{
    const Quadhsm__CredentialAdd *add = message;

    return add->overlap_s == 0 || add->replaces[0] != '\0';
}

static enum qh_err check_authority(const Quadhsm__Request *message, const char **ret_detail)
{
    if (message->credential_add->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY) &&
        message->credential_add->certificate.len > CREDENTIAL_AUTHORITY_SIZE_MAX) {
        return explain_limit(ret_detail,
                             "the certificate of an authority has at most %u bytes: add the "
                             "program's own certificate instead",
                             CREDENTIAL_AUTHORITY_SIZE_MAX);
    }
    return QH_OK;
}

#define LIMIT_CLAIM                          \
    AT_MOST(JWT_CLAIM_LENGTH_MAX, QH_ELIMIT, \
            "an issuer, an audience or a subject has at most %u characters")
#define LIMIT_OVERLAP                                                                             \
    BETWEEN(                                                                                      \
        0, QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S, QH_ELIMIT,                                  \
        "an overlap lasts at most %u days: add the new credential, and remove the old one later", \
        QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S / 86400u)

const struct descriptor descriptor_credential_add = {
    .shape = SHAPE(
        FIELD(CredentialAdd, role, LIMIT_PROGRAM_ROLE), FIELD(CredentialAdd, user, LIMIT_NAME),
        SHAPE_RULE(has_fields_of_kind, "a credential is a token, a certificate, an authority "
                                       "with a common name, a client, an access key, or JWTs"),
        FIELD(CredentialAdd, issuer, LIMIT_CLAIM), FIELD(CredentialAdd, audience, LIMIT_CLAIM),
        FIELD(CredentialAdd, subject, LIMIT_CLAIM), FIELD(CredentialAdd, issuer_name, LIMIT_NAME),
        FIELD(CredentialAdd, keys,
              AT_MOST(JWT_KEYS_SIZE_MAX, QH_ELIMIT,
                      "the keys have at most %u bytes as DER: give fewer")),
        FIELD(CredentialAdd, token, LIMIT_FRAME),
        SHAPE_RULE(overlaps_another, "an overlap needs a credential to replace"),
        FIELD(CredentialAdd, overlap_s, LIMIT_OVERLAP), SHAPE_CHECK(check_authority),
        FIELD(CredentialAdd, certificate,
              AT_MOST(PKI_DER_SIZE_MAX, QH_ELIMIT, "a certificate has at most %u bytes")),
        FIELD(CredentialAdd, issuers, LIMIT_FRAME),
        FIELD(CredentialAdd, common_name,
              AT_MOST(CREDENTIAL_COMMON_NAME_SIZE_MAX, QH_ELIMIT,
                      "a common name has at most %u bytes")),
        FIELD(CredentialAdd, client, LIMIT_NAME), FIELD(CredentialAdd, replaces, LIMIT_NAME)),
    .build = build_add,
    .judge = judge_by_objects,
    .sentence = {sentence_credential_add,
                 .fields =
                     "user role kind certificate issuers common_name client lifetime_s replaces "
                     "overlap_s issuer audience subject keys issuer_name",
                 .varying = "token"},
    .audit.details = audit_credential_details,
};

const struct descriptor descriptor_credential_remove = {
    .shape = SHAPE(FIELD(CredentialRemove, id, LIMIT_NAME)),
    .build = build_remove,
    .sentence = {sentence_credential_remove, .fields = "id"},
    .audit.details = audit_credential_details,
};
