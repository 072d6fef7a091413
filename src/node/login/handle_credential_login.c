/* Logs a client in with the credential of a program. A login waits for no change and counts no
 * failure, because nobody can guess a credential.
 *
 * A gateway passes a refusal on to its caller, who would give up a good credential. So only a
 * majority refuses one, and a node that reaches none sends the client to the other nodes. */
#include <sodium.h>
#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "crypto/pki/caller_chain.h"
#include "hsm/bearer.h"
#include "hsm/directory_credential.h"
#include "hsm/formats.h"
#include "hsm/former.h"
#include "hsm/succession.h"
#include "node/login/ticket_judge.h"
#include "node/request/descriptor.h"
#include "node/login/login.h"
#include "wire/frame.h"
#include "wire/detail.h"

#define SESSION_SPREAD_MS 60000u

/* A gateway tells these to a caller with a token or a certificate, so they name no user. */
static const char unknown[] = "no user has this credential, or it has ended: the partition officer "
                              "sees them with quadhsm credential list";
static const char unknown_chain[] =
    "no user has this certificate, or its authority with exactly its common name, which must be "
    "the only one: add it with quadhsm credential add USER --role ROLE, and send any intermediate "
    "certificates";
static const char unknown_jwt[] =
    "no user has this issuer and subject with the key that has signed the JWT: see quadhsm "
    "credential list; a new key needs quadhsm issuer refresh, or a new credential. An RSA key "
    "must sign with RS256";
static const char malformed_jwt[] = "this is no JWT with \"iss\", \"sub\" and its times in plain "
                                    "digits: send a signed token as its issuer has made it";
static const char not_named[] =
    "this client may not act for the user: see quadhsm user gateways NAME --role ROLE, and quadhsm "
    "client grant NAME --partition P for the partition and the role";
static const char not_reassigned[] = "this client may not act for the user yet, because it "
                                     "replaces a revoked gateway: the partition "
                                     "officer runs quadhsm gateway reassign";
static const char ended[] = "the credential has expired: the partition officer adds a new one with "
                            "quadhsm credential add USER --role ROLE";

/* The search for the credential of one login; inside view_enter(). */
struct search {
    const struct request *request;
    const struct directory *directory;
    const struct keyring *keyring;
    const struct directory_client *client;
    uint64_t now_unix_ms;
    uint8_t hash[FINGERPRINT_SIZE]; /* of the token or of the first certificate */
    struct caller_chain *chain;     /* NULL: the login has none */
    struct jwt *jwt;                /* the same */
    bool any_client;                /* also find credentials that the client may not use */
    struct directory_credential_match found;
    bool (*fits)(struct directory_credential_match match, void *data); /* for explain(), or NULL */
    uint64_t until_unix_ms; /* the end of the chain, the JWT or the session token; 0: none */
    struct directory_credential_match meant; /* for explain(); a removed credential is NULL */
};

static void look_for(struct search *search, bool (*fits)(struct directory_credential_match, void *))
{
    search->fits = fits;
    search->found =
        directory_credential_find(search->directory, search->now_unix_ms, false, fits, search);
}

static bool may_use(const struct search *search, struct directory_credential_match match)
{
    return directory_credential_admits(match, search->client) &&
           (directory_client_roles(search->client, match.user->partition) &
            (1u << match.user->role)) != 0;
}

/* ---- tokens ---- */

static bool fits_token(struct directory_credential_match match, void *data)
{
    const struct search *search = data;

    return match.credential->kind == DIRECTORY_CREDENTIAL_KIND(TOKEN) &&
           sodium_memcmp(match.credential->hash, search->hash, sizeof search->hash) == 0;
}

/* Returns 0 unless the credential's issuer gives sessions a lifetime of their own. */
static uint32_t own_lifetime_s(const struct directory_credential *credential)
{
    return credential->issuer != NULL ? credential->issuer->terms.session_lifetime_s : 0;
}

static uint64_t session_lifetime_ms(const struct search *search,
                                    struct directory_credential_match match)
{
    uint32_t login_s = directory_partition(search->directory, match.user->partition)->rules.login_s;
    uint64_t longest_s = directory_credential_earlier(BEARER_SESSION_LIFETIME_S, login_s);

    return directory_credential_earlier(longest_s, own_lifetime_s(match.credential)) * 1000;
}

/* Like a ticket, a session token ends with a new password and with a stricter rule for logins. */
static void find_session(struct search *search, const struct bearer_session *session)
{
    const struct directory_user *user = directory_user(search->directory, session->user);
    const struct directory_credential *credential =
        user != NULL ? directory_credential(user, session->credential) : NULL;
    uint64_t now_unix_ms = search->now_unix_ms;

    search->meant = (struct directory_credential_match){user, credential};
    if (credential != NULL && !directory_credential_has_ended(credential, now_unix_ms) &&
        !directory_credential_lacks_keys(credential) &&
        directory_partition(search->directory, user->partition) != NULL &&
        directory_credential_tag_is_valid(search->directory, user->auth.epoch ^ session->epoch) &&
        now_unix_ms < session->ends_unix_ms &&
        session->ends_unix_ms - now_unix_ms <=
            session_lifetime_ms(search, search->meant) + TICKET_CLOCK_TOLERANCE_MS) {
        search->found = search->meant;
        search->until_unix_ms = session->ends_unix_ms;
    }
}

static void find_token(struct search *search, struct bytes token)
{
    struct bearer_session session;

    if (bearer_is_token(token)) {
        bearer_token_hash(former_token_key(search->directory->former, search->keyring), token,
                          search->hash);
        look_for(search, fits_token);
    } else if (bearer_session_open(search->keyring, token, &session)) {
        find_session(search, &session);
    }
}

/* ---- certificates and JWTs, which can fit several credentials ---- */

static bool has_name(const struct search *search, const struct directory_credential *credential)
{
    return credential->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY) &&
           text_equals(caller_chain_name(search->chain), credential->common_name);
}

static bool means_jwt(struct directory_credential_match match, void *data)
{
    const struct search *search = data;

    return match.credential->kind == DIRECTORY_CREDENTIAL_KIND(JWT) &&
           jwt_is_from(search->jwt, &match.credential->jwt);
}

/* Each call that returns true replaces the result, so it may also set the end. */
static bool fits_signed(struct directory_credential_match match, void *data)
{
    const struct directory_credential *credential = match.credential;
    struct search *search = data;
    uint64_t until_unix_s = 0; /* a single certificate ends with its credential */
    bool fits = false;

    if (!search->any_client && !may_use(search, match)) {
        return false;
    }
    if (search->jwt != NULL) {
        fits = jwt_find_flaw(search->jwt, &credential->jwt, search->now_unix_ms / 1000) == NULL &&
               means_jwt(match, search);
        until_unix_s = own_lifetime_s(credential) > 0
                           ? search->now_unix_ms / 1000 + own_lifetime_s(credential)
                           : search->jwt->until_unix_s;
    } else if (credential->kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE)) {
        fits = sodium_memcmp(credential->hash, search->hash, sizeof search->hash) == 0;
    } else if (has_name(search, credential)) {
        fits = caller_chain_verify(search->chain, buffer_bytes(credential->certificates),
                                   search->now_unix_ms / 1000, &until_unix_s) == NULL;
    }
    if (fits) {
        search->until_unix_ms = until_unix_s * 1000;
    }
    return fits;
}

/* Does the credential mean this chain, even if it cannot accept it? */
static bool means_chain(struct directory_credential_match match, void *data)
{
    const struct directory_credential *credential = match.credential;
    const struct search *search = data;

    return credential->kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE)
               ? sodium_memcmp(credential->hash, search->hash, sizeof search->hash) == 0
               : has_name(search, credential) &&
                     caller_chain_leads_to(search->chain, buffer_bytes(credential->certificates));
}

/* Keep the oldest credential that fits, and mark each one of another user that loses against an
 * older one. This finds none. */
static bool weigh(struct directory_credential_match match, void *data)
{
    struct search *search = data, other = *search;

    if (!fits_signed(match, &other)) {
        return false;
    }
    if (other.found.user == NULL ||
        match.credential->created_unix_ms < other.found.credential->created_unix_ms) {
        search->found = match;
        search->until_unix_ms = other.until_unix_ms;
        match = other.found;
    }
    if (match.user != NULL && match.user != search->found.user) {
        directory_credential_note(match.user, match.credential->id, 0, false,
                                  search->found.credential->number);
    }
    return false;
}

/* Would a credential of a deleted partition win? A copy of the one that was found does not count,
 * because somebody has moved the program on purpose (credential_return.h). */
static bool wins_deleted(struct directory_credential_match match, void *data)
{
    struct search search = *(const struct search *)data;

    return directory_partition(search.directory, match.user->partition) == NULL &&
           match.credential->created_unix_ms < search.found.credential->created_unix_ms &&
           sodium_memcmp(match.credential->hash, search.found.credential->hash, FINGERPRINT_SIZE) !=
               0 &&
           fits_signed(match, &search);
}

static void find_oldest(struct search *search,
                        bool (*means)(struct directory_credential_match, void *))
{
    (void)directory_credential_find(search->directory, search->now_unix_ms, false, weigh, search);
    if (search->found.user == NULL) {
        search->any_client = true; /* only to choose the error */
        look_for(search, fits_signed);
    } else {
        search->meant = directory_credential_find(search->directory, search->now_unix_ms, true,
                                                  wins_deleted, search);
        search->found.user = search->meant.user == NULL ? search->found.user : NULL;
    }
    search->fits = means;
}

static QH_RESULT find_chain(struct search *search, const Quadhsm__CredentialLogin *login)
{
    struct bytes certificates[CREDENTIAL_CERTIFICATES_MAX];
    enum qh_err err;

    for (size_t i = 0; i < login->n_chain; i++) {
        certificates[i] = wire_span(login->chain[i]);
    }
    err = caller_chain_new(certificates, login->n_chain, &search->chain);
    if (err == QH_OK) {
        err = pki_fingerprint(wire_span(login->chain[0]), search->hash);
    }
    if (err == QH_OK) {
        find_oldest(search, means_chain);
    }
    return err == QH_EMALFORMED ? QH_OK : err;
}

/* ---- the client's own certificate ---- */

/* The credential of a predecessor is found only to choose the error. */
static bool is_of_predecessor(const struct search *search, struct directory_credential_match match)
{
    const struct succession *awaited =
        succession_awaited(search->directory, match.user, match.credential->client);

    return awaited != NULL && strcmp(awaited->revoked.name, search->client->name) == 0;
}

static bool fits_client(struct directory_credential_match match, void *data)
{
    const struct search *search = data;
    const Quadhsm__CredentialLogin *login = search->request->message->credential_login;
    const struct directory_partition *partition =
        directory_partition(search->directory, match.user->partition);

    return match.credential->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT) &&
           (search->any_client ? is_of_predecessor(search, match)
                               : directory_credential_admits(match, search->client)) &&
           strcmp(match.user->name, login->user) == 0 && partition != NULL &&
           strcmp(partition->name, login->partition) == 0;
}

static void find_client(struct search *search)
{
    look_for(search, fits_client);
    if (search->found.user == NULL) {
        search->any_client = true;
        look_for(search, fits_client);
        search->any_client = false;
    }
}

/* ---- access keys ---- */

static bool fits_access_key(struct directory_credential_match match, void *data)
{
    const struct search *search = data;
    ProtobufCBinaryData wanted = search->request->message->credential_login->access_key_id;
    char id[ACCESS_KEY_ID_LENGTH + 1];

    access_key_id(match.credential->id, id);
    return match.credential->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY) &&
           wanted.len == ACCESS_KEY_ID_LENGTH && sodium_memcmp(wanted.data, id, wanted.len) == 0;
}

static QH_RESULT add_signing_key(const struct search *search, Quadhsm__CredentialLoginDone *done)
{
    const Quadhsm__CredentialLogin *login = search->request->message->credential_login;
    const struct directory_credential *credential = search->found.credential;
    uint8_t key[ACCESS_KEY_SIGNING_SIZE];
    enum qh_err err = access_key_derive(
        search->keyring, credential->id,
        (struct bytes){credential->sealed_secret, sizeof credential->sealed_secret}, login->day,
        wire_span(login->region), key);

    if (err == QH_OK) {
        done->signing_key = wire_bytes((struct bytes){key, sizeof key});
        err = done->signing_key.data != NULL ? QH_OK : QH_ENOMEM;
    }
    sodium_memzero(key, sizeof key);
    return err;
}

/* ---- the answer ---- */

static QH_RESULT add_ticket(const struct search *search, Quadhsm__CredentialLoginDone *done)
{
    const struct directory_user *user = search->found.user;
    struct ticket ticket = {
        .role = user->role, .epoch = user->auth.epoch, .until_unix_ms = search->until_unix_ms};
    uint8_t sealed[TICKET_SIZE_MAX];
    bool limited;
    size_t size;
    enum qh_err err;

    memcpy(ticket.partition, user->partition, PARTITION_ID_SIZE);
    memcpy(ticket.user, user->id, USER_ID_SIZE);
    memcpy(ticket.credential, search->found.credential->id, CREDENTIAL_ID_SIZE);
    memcpy(ticket.fingerprint, search->request->fingerprint, FINGERPRINT_SIZE);
    ticket.expires_unix_ms = directory_credential_earlier(
        search->now_unix_ms + ticket_lifetime_ms(search->directory, &ticket, &limited),
        ticket_end_unix_ms(search->directory, &ticket));
    err = ticket_issue(search->keyring, search->directory, &ticket, sealed, &size);
    if (err != QH_OK) {
        return err;
    }
    done->ticket = wire_bytes((struct bytes){sealed, size});
    done->lifetime_ms = ticket.expires_unix_ms - search->now_unix_ms;
    return done->ticket.data != NULL ? login_give_folder(user, &done->folder) : QH_ENOMEM;
}

/* Only their ends tell session tokens apart, so each ends a little before @latest_unix_ms. The
 * nodes share out the milliseconds of a period, and each node takes its own in turn. */
static uint64_t choose_end(const struct search *search, uint64_t latest_unix_ms)
{
    static _Atomic uint64_t sessions;
    const struct node *node = search->request->node;
    const struct directory_node *self =
        directory_node_by_name(search->directory, node->config->node);
    uint64_t own = self != NULL ? (uint64_t)(self - search->directory->nodes) + 1 : 0;
    uint64_t count = search->directory->node_count + 1;
    uint64_t spread_ms = SESSION_SPREAD_MS, turns, turn;

    while (spread_ms > (latest_unix_ms - search->now_unix_ms) / 5) {
        spread_ms /= 2; /* The period must change seldom, because the turns then begin again. */
    }
    turns = spread_ms / count + 1;
    turn = (node->start + atomic_fetch_add(&sessions, 1)) % turns;
    return latest_unix_ms - (latest_unix_ms + turn * count + own) % (turns * count);
}

static QH_RESULT add_session(const struct search *search, uint64_t ends_unix_ms,
                             Quadhsm__CredentialLoginDone *done)
{
    const struct directory_user *user = search->found.user;
    uint64_t latest_unix_ms = directory_credential_earlier(
        search->now_unix_ms + session_lifetime_ms(search, search->found), ends_unix_ms);
    struct bearer_session session = {.epoch = user->auth.epoch ^
                                              directory_credential_tag(search->found.credential),
                                     .ends_unix_ms = choose_end(search, latest_unix_ms)};
    char text[BEARER_SESSION_LENGTH + 1];

    memcpy(session.user, user->id, USER_ID_SIZE);
    memcpy(session.credential, search->found.credential->id, CREDENTIAL_ID_SIZE);
    bearer_session_make(search->keyring, &session, text);
    done->session_token = wire_bytes((struct bytes){(const uint8_t *)text, BEARER_SESSION_LENGTH});
    done->session_ends_unix_s = session.ends_unix_ms / 1000;
    sodium_memzero(text, sizeof text);
    return done->session_token.data != NULL ? QH_OK : QH_ENOMEM;
}

static QH_RESULT fill_answer(struct request *request, const struct search *search)
{
    const struct directory_user *user = search->found.user;
    const struct directory_credential *credential = search->found.credential;
    uint64_t ends_unix_ms =
        directory_credential_earlier(credential->ends_unix_ms, search->until_unix_ms);
    Quadhsm__CredentialLoginDone *done =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_CREDENTIAL_LOGIN);
    char id[DIRECTORY_CREDENTIAL_ID_LENGTH + 1];
    enum qh_err err;

    if (done == NULL) {
        return QH_ENOMEM;
    }
    directory_credential_id_text(credential->id, id);
    done->partition = wire_bytes((struct bytes){user->partition, PARTITION_ID_SIZE});
    done->partition_name =
        wire_string(directory_partition(search->directory, user->partition)->name);
    done->user = wire_string(user->name);
    done->role = (Quadhsm__Role)user->role;
    done->id = wire_string(id);
    done->created_unix_s = credential->created_unix_ms / 1000;
    done->ends_unix_s = ends_unix_ms / 1000;
    if (done->partition.data == NULL || done->partition_name == NULL || done->user == NULL ||
        done->id == NULL) {
        return QH_ENOMEM;
    }
    err = add_ticket(search, done);
    if (err == QH_OK && credential->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
        err = add_signing_key(search, done);
    }
    return err == QH_OK && (search->chain != NULL || search->jwt != NULL)
               ? add_session(search, ends_unix_ms, done)
               : err;
}

/* ---- the login ---- */

/* The request is refused, so only its event reads these. */
static void name_owner(struct request *request, struct directory_credential_match match)
{
    memcpy(request->user_name, match.user->name, sizeof request->user_name);
    request->ticket.role = match.user->role;
    memcpy(request->ticket.partition, match.user->partition, PARTITION_ID_SIZE);
    memcpy(request->ticket.user, match.user->id, USER_ID_SIZE);
    if (match.credential != NULL) {
        memcpy(request->ticket.credential, match.credential->id, CREDENTIAL_ID_SIZE);
    }
}

/* Say why no credential was found. */
static const char *explain(struct request *request, struct search *search)
{
    struct directory_credential_match meant = search->meant;
    const char *flaw = NULL;
    uint64_t until_unix_s;

    if (meant.user == NULL && search->fits != NULL) {
        look_for(search, search->fits);
        meant = search->found.user != NULL
                    ? search->found
                    : directory_credential_find(search->directory, 0, true, search->fits, search);
    }
    if (meant.user == NULL) {
        return search->jwt != NULL ? unknown_jwt : search->chain != NULL ? unknown_chain : unknown;
    }
    name_owner(request, meant);
    if (directory_partition(search->directory, meant.user->partition) == NULL) {
        return detail_mark(
            DETAIL_REASON_CREDENTIAL_ENDED,
            "the credential's partition is deleted: see quadhsm trash list-partitions");
    }
    if (search->fits == NULL) {
        return detail_mark(
            DETAIL_REASON_CREDENTIAL_ENDED,
            "the session token has expired, or a change of its user has ended it: log in again");
    }
    if (search->jwt != NULL) {
        flaw = jwt_find_flaw(search->jwt, &meant.credential->jwt, search->now_unix_ms / 1000);
        return flaw != NULL ? flaw : detail_mark(DETAIL_REASON_CREDENTIAL_ENDED, ended);
    }
    if (meant.credential->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY)) {
        flaw = caller_chain_verify(search->chain, buffer_bytes(meant.credential->certificates),
                                   search->now_unix_ms / 1000, &until_unix_s);
    }
    return flaw == NULL ? detail_mark(DETAIL_REASON_CREDENTIAL_ENDED, ended)
                        : explain_text("the certificate or one of its issuers is refused: %s; get "
                                       "another certificate, or ask an officer",
                                       flaw);
}

static QH_RESULT find(struct request *request, struct search *search, const char **ret_detail)
{
    const Quadhsm__CredentialLogin *login = search->request->message->credential_login;
    enum qh_err err = QH_OK;

    if (login->user[0] != '\0') {
        find_client(search);
    } else if (!search->client->gateway) {
        *ret_detail =
            detail_mark(DETAIL_REASON_CLIENT,
                        "this client is not enrolled as a gateway: the security officer enrolls "
                        "one with quadhsm client enroll NAME --gateway --out DIR");
        return QH_EPERM;
    } else if (login->n_chain > 0) {
        err = find_chain(search, login);
    } else if (search->jwt != NULL) {
        if (!jwt_read(wire_span(login->jwt), search->jwt)) {
            return shape_fail(QH_EPIN, malformed_jwt, ret_detail);
        }
        find_oldest(search, means_jwt);
    } else if (login->access_key_id.len > 0) {
        if (!access_key_is_current(login->day, search->now_unix_ms / 1000)) {
            *ret_detail = "the gateway has asked for the signing key of another day: correct the "
                          "clocks of the gateway and the nodes";
            return QH_EREFUSED;
        }
        look_for(search, fits_access_key);
    } else {
        find_token(search, wire_span(login->token));
    }
    if (err == QH_OK && search->found.user == NULL) {
        *ret_detail = explain(request, search);
        err = QH_EPIN;
    } else if (err == QH_OK && !may_use(search, search->found)) {
        name_owner(request, search->found);
        *ret_detail = detail_mark(
            DETAIL_REASON_CLIENT,
            succession_user_waits(search->directory, search->found.user, search->client->name)
                ? not_reassigned
                : not_named);
        err = QH_EPERM;
    }
    return err;
}

static QH_RESULT log_in(struct request *request, const char **ret_detail)
{
    VIEW_SCOPED;
    struct jwt jwt;
    struct search search = {.request = request,
                            .jwt = request->message->credential_login->jwt.len > 0 ? &jwt : NULL,
                            .directory = view_directory(request->node->view),
                            .keyring = view_keyring(request->node->view),
                            .now_unix_ms = node_unix_ms(request->node)};
    enum qh_err err;

    if (search.keyring == NULL) {
        return QH_ELOCKED;
    }
    search.client = directory_client_of(search.directory, request->fingerprint);
    if (search.client == NULL) {
        return QH_ENOTENROLLED;
    }
    err = formats_require(search.directory, FEATURE_CREDENTIALS, ret_detail);
    if (err == QH_OK) {
        err = find(request, &search, ret_detail);
    }
    /* The request names no partition, so nobody has judged this yet. */
    if (err == QH_OK) {
        *ret_detail = ticket_judge_staleness(
            request->node, directory_partition(search.directory, search.found.user->partition));
        err = *ret_detail != NULL ? QH_ESTALE : QH_OK;
    }
    /* Anybody can name an access key, so only the use of its ticket counts. */
    if (err == QH_OK && request->message->credential_login->access_key_id.len == 0) {
        directory_credential_note(search.found.user, search.found.credential->id,
                                  search.now_unix_ms / 1000,
                                  search.chain != NULL && caller_chain_is_weak(search.chain), 0);
    }
    if (err == QH_OK) {
        err = fill_answer(request, &search);
    }
    caller_chain_free(search.chain);
    return err;
}

static bool may_be_behind(const struct request *request)
{
    struct bytes token = wire_span(request->message->credential_login->token);
    bool malformed =
        token.size > 0 && token.size != BEARER_SESSION_LENGTH && !bearer_is_token(token);

    return request->basis != QUADHSM__BASIS__BASIS_CONFIRMED && !malformed;
}

static void run(struct request *request)
{
    const char *detail = NULL;
    enum qh_err err = log_in(request, &detail);

    if ((err != QH_EPIN && err != QH_EPERM) || !may_be_behind(request)) {
        request_answer(request, err, detail);
    } else {
        request->needs_majority = true;
        request_answer(request, QH_ENOQUORUM,
                       detail_mark(DETAIL_REASON_CREDENTIAL_UNKNOWN, DETAIL_CREDENTIAL_UNKNOWN));
    }
}

/* Signatures go to a worker, because they take too long for the service thread. */
static void handle_credential_login(struct request *request)
{
    const Quadhsm__CredentialLogin *login = request->message->credential_login;

    if (login->n_chain > 0 || login->jwt.len > 0) {
        request_run_on(request, REQUEST_WORKER, run);
    } else {
        run(request);
    }
}

static bool has_one_credential(const void *message)
{
    const Quadhsm__CredentialLogin *login = message;
    bool access_key = login->access_key_id.len > 0, user = login->user[0] != '\0';

    return (login->token.len > 0) + (login->n_chain > 0) + (login->jwt.len > 0) + user +
                   access_key ==
               1 &&
           access_key == (login->region.len > 0) && user == (login->partition[0] != '\0');
}

/* A credential that is too large is as wrong as any other. */
#define LIMIT_CREDENTIAL(max) AT_MOST(max, QH_EPIN, "no credential is as large")

const struct descriptor descriptor_credential_login = {
    .shape =
        SHAPE(SHAPE_RULE(has_one_credential, "a login has a token, certificates, a JWT, a "
                                             "partition and a user, or an access key and a region"),
              FIELD(CredentialLogin, token, LIMIT_CREDENTIAL(CREDENTIAL_TEXT_SIZE_MAX)),
              FIELD(CredentialLogin, jwt,
                    AT_MOST(JWT_LENGTH_MAX, QH_EPIN, "a JWT has at most %u characters")),
              SHAPE_COUNT(CredentialLogin, chain, LIMIT_CREDENTIAL(CREDENTIAL_CERTIFICATES_MAX)),
              SHAPE_EACH(CredentialLogin, chain, LIMIT_CREDENTIAL(PKI_DER_SIZE_MAX)),
              FIELD(CredentialLogin, partition, LIMIT_CREDENTIAL(SHAPE_TEXT_LENGTH_MAX)),
              FIELD(CredentialLogin, user, LIMIT_CREDENTIAL(SHAPE_TEXT_LENGTH_MAX)),
              FIELD(CredentialLogin, access_key_id, LIMIT_FRAME),
              FIELD(CredentialLogin, region, LIMIT_CREDENTIAL(ACCESS_KEY_REGION_LENGTH_MAX))),
    .handle = handle_credential_login,
};
