/* Logs a gateway in for one of its callers, who is a named user of co or cu with a token, a
 * certificate, a JWT or an access key. The credential determines the partition, role and user.
 * Wrong credentials are not counted, so these logins need no majority and never lock a user.
 *
 * Each function returns a code of quadhsm.h:
 *
 *   QUADHSM_EPIN          no user has this credential, or it has ended
 *   QUADHSM_EPERM         this client is not enrolled as a gateway, or may not act for the user
 *   QUADHSM_ENOQUORUM     only nodes without a majority have refused the credential (latest.h)
 *   QUADHSM_EUNSUPPORTED  a node runs a version without credentials
 *
 * A login ends with its credential. Calls with its token then fail with QUADHSM_ETICKET.
 * Owns: release *ret_token with quadhsm_token_close(). Thread: any. */
#ifndef QH_CLIENT_API_CREDENTIAL_H
#define QH_CLIENT_API_CREDENTIAL_H

#include "base/bytes.h"
#include "base/limits.h"
#include "client/quadhsm.h"

#define CREDENTIAL_TOKEN_LENGTH_MAX 200u /* characters, also of a session token */
#define CREDENTIAL_ID_LENGTH_MAX 32u
#define CREDENTIAL_CHAIN_MAX 8u /* certificates */
#define CREDENTIAL_ACCESS_KEY_LENGTH_MAX 30u
#define CREDENTIAL_REGION_LENGTH_MAX 32u
#define CREDENTIAL_SIGNING_KEY_SIZE 32u

/* The caller that a credential stands for. */
struct credential_caller {
    uint8_t partition_id[PARTITION_ID_SIZE];
    char partition[PARTITION_NAME_LENGTH_MAX + 1];
    char user[USER_NAME_LENGTH_MAX + 1];
    enum quadhsm_role role;
    char id[CREDENTIAL_ID_LENGTH_MAX + 1]; /* of the credential; not secret */
    uint64_t created_unix_s;
    uint64_t ends_unix_s; /* 0: never */
    /* Only for a certificate or a JWT: a token for the same user that every gateway of
     * the user accepts until @session_ends_unix_s, or until the credential ends. Wipe it. */
    char session_token[CREDENTIAL_TOKEN_LENGTH_MAX + 1];
    uint64_t session_ends_unix_s;
    /* Only after credential_login_access_key(). Wipe it. */
    uint8_t signing_key[CREDENTIAL_SIGNING_KEY_SIZE];
};

/* What a signature of AWS's Signature Version 4 says about its key. */
struct credential_scope {
    char access_key_id[CREDENTIAL_ACCESS_KEY_LENGTH_MAX + 1];
    char region[CREDENTIAL_REGION_LENGTH_MAX + 1];
    uint32_t day; /* since 1970, in UTC */
};

/* @secret is a token or a session token, as the caller has sent it. */
int credential_login_token(struct quadhsm *handle, struct bytes secret,
                           struct quadhsm_token **ret_token, struct credential_caller *ret_caller);

/* @chain has the certificates that the caller has sent in TLS, as DER, its own first. The gateway
 * vouches only that the caller has the key of the first one. The node matches it with a
 * fingerprint, or verifies the chain against the authority of a credential. */
int credential_login_certificate(struct quadhsm *handle, const struct bytes *chain, size_t count,
                                 struct quadhsm_token **ret_token,
                                 struct credential_caller *ret_caller);

/* @jwt is not empty. The node verifies it, and the login ends no later than it does. */
int credential_login_jwt(struct quadhsm *handle, struct bytes jwt, struct quadhsm_token **ret_token,
                         struct credential_caller *ret_caller);

/* The id of an access key is public, so this login proves nothing about the caller. The gateway
 * must check each request with the signing key, which is that of @scope for the service
 * kms-xks-proxy. Errors: also QUADHSM_EREFUSED (the day is more than an hour away). */
int credential_login_access_key(struct quadhsm *handle, const struct credential_scope *scope,
                                struct quadhsm_token **ret_token,
                                struct credential_caller *ret_caller);

/* Log in by the client's own certificate, as a user that has this client as a credential.
 * @partition and @user choose the user. */
int credential_login_client(struct quadhsm *handle, const char *partition, const char *user,
                            struct quadhsm_token **ret_token, struct credential_caller *ret_caller);

#endif
