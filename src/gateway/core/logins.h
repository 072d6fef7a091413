/* Keeps one login for each token, chain of certificates or signing key that callers use, so that a
 * request costs one call of the library. The cache decides nothing: a node checks the ticket with
 * each call, and refuses it when the credential has ended. The cache keeps keyed hashes of the
 * tokens, and not the tokens.
 *
 * Thread: the loop's. Workers may read a login that their request holds. */
#ifndef QH_GATEWAY_CORE_LOGINS_H
#define QH_GATEWAY_CORE_LOGINS_H

#include "client/api/credential.h"
#include "gateway/core/port.h"
#include "wire/detail.h"

#define LOGINS_MAX 1024u       /* beyond this, the one that was unused for longest goes */
#define LOGINS_IDLE_MS 600000u /* an unused login goes after this time */
#define LOGINS_AHEAD_S 1800u   /* the next day's signing key is fetched this long before midnight */
#define LOGINS_LATE_S 600u     /* a signing key stays this long after its day */
#define LOGINS_RETRY_MS 10000u /* between two attempts to fetch the next day's key */

struct login {
    struct quadhsm_token *token;
    struct credential_caller who;
    uint64_t caller; /* for work.h; all credentials of a user have the same */
    bool proven;     /* see struct logins_claim */
};

/* What the caller at @link offers for a login: a token, an access key with its scope, or else the
 * certificates that it has sent, whose handshake is complete. The whole chain is the key of the
 * cache. Ports never resume a session, so the chain is always there.
 *
 * The login of an access key has the signing key of @scope. Anybody can name a scope, so the cache
 * keeps the login only if a callback has found a right signature and has set @proven. The login
 * then stays for its day, and the cache fetches the next day's before it is needed. */
struct logins_claim {
    const struct port_link *link;
    struct bytes token;                   /* its base is NULL for the other credentials */
    const struct credential_scope *scope; /* the same */
};

/* Embed this in a request that waits for a login. */
struct logins_wait {
    /* Either @login is NULL and @err is a code of credential.h, or the callback owns
     * @login. @detail is valid during the call. */
    void (*done)(struct logins_wait *wait, struct login *login, int err, const char *detail);
    enum detail_reason reason; /* of that error; set before @done is called */
    /* The rest is private. */
    struct logins_wait *next;
    struct login *awaited;
};

/* Errors: QH_ENOMEM. Owns: the cache lives as long as the process. */
QH_RESULT logins_new(struct gateway *gateway, struct logins **ret_logins);

/* The cached login of @claim, or NULL. Owns: logins_release(). */
struct login *logins_find(struct logins *logins, const struct logins_claim *claim);
/* Log in, as work of a stranger. Call this only after logins_find() has failed. All requests with
 * the same credential wait for one login. The callback runs at once for QH_ENOMEM, QH_EINVAL (the
 * token is too long) and QH_EPIN (the client has sent no certificate). */
void logins_begin(struct logins *logins, const struct logins_claim *claim,
                  struct logins_wait *wait);
/* End a wait without its callback. The login goes on, so that the caller's next request finds it.
 * A signing key then stays for LOGINS_IDLE_MS without a proof, if the cache is half empty. */
void logins_cancel(struct logins_wait *wait);
/* Returns true if a request has failed with @err because the ticket of @login has ended. The
 * library has then logged the token out, so other requests with it fail for the lack of a login. A
 * ticket can end while its credential holds, so a new login must decide. A change whose outcome is
 * unknown must not be repeated, so the result is false for it. */
bool logins_has_ended(const struct login *login, int err);
/* With @ended, a node has refused the ticket, and the cache forgets the login. */
void logins_release(struct login *login, bool ended);

void logins_tick(struct logins *logins, uint64_t now_ms);
unsigned logins_count(const struct logins *logins);

#endif
