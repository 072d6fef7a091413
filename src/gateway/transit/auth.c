/* The logins by a client certificate and by a JWT, and what a token can ask about itself. */
#include <pthread.h>
#include <sodium.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/os/scoped_linux.h"
#include "base/text.h"
#include "client/call/latest.h"
#include "gateway/core/chain.h"
#include "gateway/core/work.h"
#include "gateway/transit/field.h"
#include "gateway/transit/operations.h"
#include "gateway/transit/router.h"
#include "client/core/error.h"

#define SESSION_PREFIX "qhs_"
#define AUTH_TRIES 3u
#define AUTH_REVOKED_MAX 16384u   /* one user has half of what others leave */
#define AUTH_REVOKED_MS 90000000u /* 25 hours, which no session token outlives */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for the next two */
static struct revoked {
    uint64_t hash, caller, ends_ms;
} revoked[AUTH_REVOKED_MAX];
static size_t revoked_count;

static bool find_revoked(const struct gateway *gateway, struct bytes token)
{
    uint64_t hash = work_caller(gateway->pool, token);
    bool found = false;
    LOCK_SCOPED(&lock);

    for (size_t i = revoked_count; i-- > 0;) {
        found = found || revoked[i].hash == hash;
    }
    return found;
}

static bool is_session(struct bytes token)
{
    return strncmp((const char *)token.base, SESSION_PREFIX, strlen(SESSION_PREFIX)) == 0;
}

bool auth_is_revoked(const struct gateway *gateway, struct bytes token)
{
    return is_session(token) && find_revoked(gateway, token);
}

struct bytes auth_token(const struct message *message)
{
    const char *token = message_header(message, "X-Vault-Token");

    if (token == NULL || token[0] == '\0') {
        token = message_header(message, "Authorization");
        token = token != NULL && strncasecmp(token, "Bearer ", 7) == 0 ? token + 7 : "";
    }
    return (struct bytes){(const uint8_t *)token, strcspn(token, " \t")};
}

static const char *role_of(const struct credential_caller *who)
{
    return who->role == QUADHSM_CO ? "co" : "cu";
}

static json_t *metadata_of(const struct credential_caller *who)
{
    return json_pack("{s:s, s:s, s:s}", "partition", who->partition, "user", who->user, "role",
                     role_of(who));
}

/* For Vault's clients, 0 means that the token never ends. */
static json_int_t seconds_until(uint64_t end_s)
{
    uint64_t now_s = clock_unix_ms() / 1000;

    return end_s == 0 ? 0 : end_s > now_s ? (json_int_t)(end_s - now_s) : 1;
}

/* Spring Vault logs in again only after a renewal has shown it that a renewable token ends. */
static json_t *describe_token(const struct credential_caller *who, struct bytes token,
                              uint64_t ends_unix_s)
{
    return json_pack("{s:s%, s:s, s:[s], s:[s], s:o, s:I, s:b, s:s, s:s, s:b, s:n, s:i}",
                     "client_token", (const char *)token.base, token.size, "accessor", who->id,
                     "policies", role_of(who), "token_policies", role_of(who), "metadata",
                     metadata_of(who), "lease_duration", seconds_until(ends_unix_s), "renewable",
                     is_session(token), "entity_id", "", "token_type", "service", "orphan", true,
                     "mfa_requirement", "num_uses", 0);
}

/* Log in with @chain, or without one with @jwt. A node can make a revoked token again, by chance or
 * because it runs an older build. */
static void log_in(struct call *call, const struct chain *chain, struct bytes jwt)
{
    struct quadhsm *handle = call->gateway->handle;
    struct credential_caller who;
    int err = QUADHSM_EBUSY;

    for (unsigned tries = 0; tries < AUTH_TRIES; tries++) {
        struct quadhsm_token *token;

        err = chain != NULL ? credential_login_certificate(handle, chain->certificates,
                                                           chain->count, &token, &who)
                            : credential_login_jwt(handle, jwt, &token, &who);
        if (err != QUADHSM_OK) {
            break;
        }
        quadhsm_token_close(token);
        if (!find_revoked(call->gateway, text_bytes(who.session_token))) {
            call->auth =
                describe_token(&who, text_bytes(who.session_token), who.session_ends_unix_s);
            break;
        }
        err = QUADHSM_EBUSY;
    }
    if (err != QUADHSM_OK) {
        (void)call_fail_login(call, err, error_reason_for(err), quadhsm_error_detail());
    }
    sodium_memzero(&who, sizeof who);
}

void auth_login(struct call *call)
{
    struct chain chain;
    int err = (int)chain_init(&chain, server_link(call->exchange)->tls);

    if (err == QUADHSM_ENOMEM) {
        (void)call_fail_with(call, err, "");
    } else if (err != QUADHSM_OK) {
        (void)call_fail(call, 400, "client certificate must be supplied");
    } else {
        log_in(call, &chain, (struct bytes){NULL, 0});
    }
    chain_close(&chain);
}

/* The JWT alone selects the user, so "role" is not read. A token from a file may end with a
 * newline. */
void auth_login_jwt(struct call *call)
{
    const char *jwt = field_text(call, call->input, "jwt", "");
    size_t length = strcspn(jwt, "\r\n");

    if (length == 0) {
        (void)call_fail(call, 400, "missing jwt");
    } else {
        log_in(call, NULL, (struct bytes){(const uint8_t *)jwt, length});
    }
}

/* The owner of a Vault chooses the names of its mounts, so only the body shows the method. */
void auth_login_other(struct call *call)
{
    if (json_object_get(call->input, "jwt") != NULL) {
        auth_login_jwt(call);
    } else {
        (void)call_fail(call, 404, "%s", router_no_login);
    }
}

/* Only a node knows whether the login still holds, and a search needs no majority. A search also
 * succeeds if another request has just lost the login, so the role is checked afterwards. */
bool auth_confirm(struct call *call)
{
    /* No object has an empty name, so the search meets none that a limited user may not see. */
    const struct quadhsm_attribute nothing[] = {quadhsm_text(QUADHSM_CKA_LABEL, "-"),
                                                quadhsm_text(QUADHSM_CKA_NAME, "")};
    struct quadhsm_object **found;
    size_t count;
    int err;

    latest_for_thread(LATEST_NEAREST);
    err = quadhsm_find(call->login->token, nothing, 2, 1, &found, &count);
    latest_for_thread(LATEST_USUAL);
    if (!call_check(call, err)) {
        return false;
    }
    quadhsm_objects_free(found, count);
    return quadhsm_token_role(call->login->token) != QUADHSM_ROLE_NONE ||
           call_fail_with(call, QUADHSM_ETICKET, "");
}

/* The end of a token can have moved since its cached login, and only a new login tells it. */
static bool ask_anew(struct call *call, struct bytes secret, struct credential_caller *ret_who)
{
    struct quadhsm_token *token;
    int err;

    if (!auth_confirm(call)) {
        return false;
    }
    err = credential_login_token(call->gateway->handle, secret, &token, ret_who);
    if (err != QUADHSM_OK) {
        (void)call_fail_login(call, err, error_reason_for(err), quadhsm_error_detail());
        return false;
    }
    quadhsm_token_close(token);
    sodium_memzero(ret_who->session_token, sizeof ret_who->session_token);
    return true;
}

void auth_lookup(struct call *call)
{
    struct bytes token = auth_token(server_message(call->exchange));
    char issued[CALL_DATE_ROOM], ends[CALL_DATE_ROOM];
    struct credential_caller who;
    json_int_t life_s;

    if (!ask_anew(call, token, &who)) {
        return;
    }
    life_s = who.ends_unix_s > who.created_unix_s
                 ? (json_int_t)(who.ends_unix_s - who.created_unix_s)
                 : 0;
    call->data = json_pack(
        "{s:s%, s:s, s:s, s:[s], s:o, s:I, s:s, s:s?, s:I, s:I, s:I, s:b, s:b, s:i, s:s, s:s, s:s}",
        "id", (const char *)token.base, token.size, "accessor", who.id, "display_name", who.user,
        "policies", role_of(&who), "meta", metadata_of(&who), "creation_time",
        (json_int_t)who.created_unix_s, "issue_time", call_date(who.created_unix_s, issued),
        "expire_time", who.ends_unix_s != 0 ? call_date(who.ends_unix_s, ends) : NULL, "ttl",
        seconds_until(who.ends_unix_s), "creation_ttl", life_s, "explicit_max_ttl", life_s,
        "renewable", is_session(token), "orphan", true, "num_uses", 0, "entity_id", "", "path",
        "auth/token/create", "type", "service");
}

/* A caller cannot move the end of a token. The answers are those of Vault for a token without an
 * end, and for one that has reached its maximum. */
void auth_renew(struct call *call)
{
    struct bytes token = auth_token(server_message(call->exchange));
    struct credential_caller who;

    if (!ask_anew(call, token, &who)) {
        return;
    }
    if (who.ends_unix_s == 0) {
        (void)call_fail(call, 400, "lease is not renewable");
        return;
    }
    call->auth = describe_token(&who, token, who.ends_unix_s);
}

void auth_revoke(struct call *call)
{
    struct bytes token = auth_token(server_message(call->exchange));
    uint64_t now_ms = clock_monotonic_ms();
    size_t own = 0;

    if (!is_session(token)) {
        (void)call_fail(call, 400,
                        "only a token from a login can revoke itself; end this one with quadhsm "
                        "credential remove ID");
        return;
    }
    LOCK_SCOPED(&lock);
    for (size_t i = revoked_count; i-- > 0;) {
        own += revoked[i].ends_ms > now_ms && revoked[i].caller == call->login->caller;
        revoked[i] = revoked[i].ends_ms <= now_ms ? revoked[--revoked_count] : revoked[i];
    }
    if (revoked_count + own < AUTH_REVOKED_MAX) {
        revoked[revoked_count++] = (struct revoked){work_caller(call->gateway->pool, token),
                                                    call->login->caller, now_ms + AUTH_REVOKED_MS};
        call->status = 204;
    } else {
        (void)call_fail(call, 429,
                        "this user has its share of the %u revocations of a day, so the token "
                        "stays valid; log in less often",
                        AUTH_REVOKED_MAX);
    }
}
