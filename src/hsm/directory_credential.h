/* Finds the credentials of programs in the directory, and says which clients may use them. They are
 * part of their user's record, so they end and come back with the user.
 *
 * A credential for JWTs has its own keys, or names an issuer of its partition. An issuer is a
 * record of its own, so one change gives new keys to all its credentials. Nodes fetch no keys. One
 * client, the issuer's refresher, sends them. Credentials name the issuer by its id, and the issuer
 * names its refresher in the same way, so a later namesake inherits nothing. Thread: any. */
#ifndef QH_HSM_DIRECTORY_CREDENTIAL_H
#define QH_HSM_DIRECTORY_CREDENTIAL_H

#include <stdatomic.h>

#include "hsm/access_key.h"
#include "hsm/directory.h"
#include "hsm/jwt.h"
#include "proto/credentials.pb-c.h"

#define DIRECTORY_CREDENTIAL_KIND(kind) QUADHSM__CREDENTIAL_KIND__CREDENTIAL_##kind
#define DIRECTORY_CREDENTIAL_ID_LENGTH (2u * CREDENTIAL_ID_SIZE) /* as text */

#define DIRECTORY_ISSUER_NAME_LENGTH_MAX 57u

/* The fields are those of Issuer in records.proto. */
struct directory_issuer {
    uint8_t id[ISSUER_ID_SIZE];
    uint8_t partition[PARTITION_ID_SIZE];
    char name[DIRECTORY_ISSUER_NAME_LENGTH_MAX + 1];
    char url[JWT_CLAIM_LENGTH_MAX + 1];
    struct jwt_terms terms;
    bool refreshed; /* It names a refresher, which may have been revoked. */
    uint8_t refresher[CLIENT_ID_SIZE];
    uint32_t late_after_s;
    uint64_t refreshed_unix_s;
};

/* What nodes have noticed of a credential. Any thread may add to it, although the rest of a
 * directory never changes. */
struct directory_credential_notes {
    _Atomic uint64_t used_unix_s, rival;
    atomic_bool weak;
    atomic_bool unwritten; /* This node knows more than the record. */
};

/* The fields are those of Credential in records.proto. Unused ones are zero. */
struct directory_credential {
    uint8_t id[CREDENTIAL_ID_SIZE];
    unsigned kind; /* Quadhsm__CredentialKind; a kind of a later version matches no login */
    uint8_t hash[FINGERPRINT_SIZE];
    struct buffer certificates;                            /* authority, or path */
    char common_name[CREDENTIAL_COMMON_NAME_SIZE_MAX + 1]; /* or subject */
    uint8_t client[CLIENT_ID_SIZE];
    uint8_t sealed_secret[ACCESS_KEY_SEALED_SIZE];
    struct jwt_trust jwt;
    const struct directory_issuer
        *issuer; /* NULL also if it was removed; the credential has then ended */
    uint64_t number;
    uint64_t created_unix_ms;
    uint64_t ends_unix_ms; /* 0: never */
    bool exposed;
    struct directory_credential_notes notes;
};

/* A credential with its user. Both are NULL if nothing was found. */
struct directory_credential_match {
    const struct directory_user *user;
    const struct directory_credential *credential;
};

/* NULL if there is none. */
const struct directory_credential *directory_credential(const struct directory_user *user,
                                                        const uint8_t id[CREDENTIAL_ID_SIZE]);
/* Find a credential of any user of @partition by the text of its id. */
struct directory_credential_match
directory_credential_named(const struct directory *directory,
                           const uint8_t partition[PARTITION_ID_SIZE], const char *id);
void directory_credential_id_text(const uint8_t id[CREDENTIAL_ID_SIZE],
                                  char ret_text[DIRECTORY_CREDENTIAL_ID_LENGTH + 1]);

/* Find the oldest credential for which @fits returns true. Ended credentials are left out, and so
 * are those of deleted partitions, except @with_deleted. The oldest one wins, because certificates
 * are public: another partition's officer must not divert a program by adding its certificate. */
struct directory_credential_match directory_credential_find(
    const struct directory *directory, uint64_t now_unix_ms, bool with_deleted,
    bool (*fits)(struct directory_credential_match match, void *data), void *data);

/* Note that @user's credential @id is used now, and also that it is @weak, or that it has lost
 * against the credential @rival. Zero adds nothing. */
void directory_credential_note(const struct directory_user *user,
                               const uint8_t id[CREDENTIAL_ID_SIZE], uint64_t now_unix_s, bool weak,
                               uint64_t rival);
/* Carry the unwritten notes over from the same user in an older directory. */
void directory_credential_keep_notes(const struct directory_user *user,
                                     const struct directory_user *before);

bool directory_credential_has_ended(const struct directory_credential *credential,
                                    uint64_t now_unix_ms);
/* While its issuer has no keys, the logins and sessions of a credential are refused. */
bool directory_credential_lacks_keys(const struct directory_credential *credential);
/* A session must end for good when the refresher that sent its key is revoked. Its token and its
 * tickets therefore have the user's epoch XORed with this tag of the present refresher. The tag is
 * 0 without a refresher, or if @credential is NULL. */
uint64_t directory_credential_tag(const struct directory_credential *credential);
/* Is @tag 0, or that of a client that is still enrolled? */
bool directory_credential_tag_is_valid(const struct directory *directory, uint64_t tag);
/* The earlier of two ends, of which 0 means never. */
uint64_t directory_credential_earlier(uint64_t one, uint64_t other);

/* Has @user named this client as a gateway? */
bool directory_credential_is_gateway(const struct directory_user *user,
                                     const struct directory_client *client);
/* May @client log in with the credential? The caller also checks the client's roles. */
bool directory_credential_admits(struct directory_credential_match match,
                                 const struct directory_client *client);
/* Has @user named this client, as a gateway or as a credential? */
bool directory_credential_trusts(const struct directory_user *user,
                                 const struct directory_client *client);
/* The client with this id, or NULL if it was revoked. */
const struct directory_client *directory_credential_client(const struct directory *directory,
                                                           const uint8_t id[CLIENT_ID_SIZE]);

/* ---- issuers ---- */

/* Errors: QH_ECORRUPT, QH_ENOMEM. Owns: buffer_free() of the keys, after success. */
QH_RESULT directory_issuer_read(const Qhrec__Issuer *message, struct directory_issuer *issuer);
/* NULL if there is none. The issuer's partition may be deleted. */
const struct directory_issuer *directory_issuer(const struct directory *directory,
                                                const uint8_t id[ISSUER_ID_SIZE]);
const struct directory_issuer *directory_issuer_by_name(const struct directory *directory,
                                                        const uint8_t partition[PARTITION_ID_SIZE],
                                                        const char *name);
bool directory_issuer_has_refresher(const struct directory_issuer *issuer,
                                    const uint8_t client[CLIENT_ID_SIZE]);
/* NULL if the issuer names none, or if that client was revoked. */
const struct directory_client *directory_issuer_refresher(const struct directory *directory,
                                                          const struct directory_issuer *issuer);
/* Should the refresher send the keys even if they are the same? Each refresh is an event of the
 * audit trail, so this is true only a few times within late_after_s. */
bool directory_issuer_is_due(const struct directory_issuer *issuer, uint64_t now_unix_s);
/* Is the last refresh too old, or can no other follow? */
bool directory_issuer_is_late(const struct directory *directory,
                              const struct directory_issuer *issuer, uint64_t now_unix_s);

#endif
