/* Checks a PIN, a password or a signature, for logins and for other operations that ask for a PIN.
 * A wrong one costs a try.
 *
 *   service thread   login_begin()   checks client, role and tries left; takes the PIN
 *                    login_submit()  chooses the worker
 *   slow worker      login_verify()  takes a try, Argon2id
 *   control thread   login_build()   counts the failure, or clears the client's failures
 *
 * If the PIN is known to be right (pincache.h), it needs no Argon2id, and a login usually runs on a
 * quick worker. A wrong PIN is answered only after the failure was counted. The request id is
 * replaced by one that also depends on the PIN. A retry is therefore the same try, but another PIN
 * with the same id is a new one.
 *
 * Named users have their own verifier and their own failures. Otherwise they log in like their
 * role. */
#ifndef QH_NODE_LOGIN_H
#define QH_NODE_LOGIN_H

#include "base/secret.h"
#include "node/jobs/login_clear.h"
#include "node/login/login_pending.h"
#include "node/login/role_record.h"
#include "node/login/sealed_pin.h"

#define LOGIN_CONTEXT_MS 30000u /* lifetime of the ticket of a context-specific login */

struct login { /* request->state */
    struct request *request;
    struct login_who who;
    enum hsm_role role;
    bool context;
    bool by_key;    /* the user has signed a challenge and gives no password */
    bool right;     /* the result of login_verify() */
    bool was_right; /* by a verifier that has been replaced since the request arrived */
    bool claim;     /* the partition has no PIN yet, and this is the first */
    bool pending;   /* a try that may not be counted yet */
    bool with_old;  /* the PIN was the previous one, which is still valid during an overlap */
    uint64_t epoch;
    char verifier[PASSWORD_VERIFIER_SIZE];
    uint64_t old_epoch;
    char old_verifier[PASSWORD_VERIFIER_SIZE]; /* "": no previous PIN is valid */
    char new_verifier[PASSWORD_VERIFIER_SIZE]; /* of a claim, or of @new_pin */
    struct secret *pin;
    struct sealed_pin
        waiting_pin; /* replaces @pin while the login waits for a worker or a commit */
    void (*run)(struct request *request); /* from login_submit(); otherwise NULL */
    struct secret *new_pin;               /* for login_change_pin(), like the next field */
    uint32_t overlap_s;                   /* how long the replaced PIN stays valid */
    bool stays_exposed;                   /* login_is_exposed() for @new_pin */
};

/* Move a PIN out of a message. Errors: QH_EPINRANGE (empty), QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT login_take_pin(ProtobufCBinaryData *field, struct secret **ret_pin);

/* request->state of a request that sets a PIN or a password without asking for the old one. */
struct login_new_pin {
    struct secret *pin;
    struct secret *recovery;               /* only for the reset by the recovery secret */
    char verifier[PASSWORD_VERIFIER_SIZE]; /* "": no PIN was given */
    char present[PASSWORD_VERIFIER_SIZE];  /* only for a role: what this node knows as its PIN */
    bool stays_exposed;                    /* login_is_exposed() for @pin */
};

/* Make that state, empty. NULL without memory. */
struct login_new_pin *login_new_pin_begin(struct request *request);

/* Check client and role, and make request->state. Errors (with a detail): QH_EINVAL, QH_EPERM,
 * QH_ENOTFOUND, QH_ENOPIN, QH_EPIN (empty), QH_EPINLOCKED, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT login_begin(struct request *request, enum hsm_role role, ProtobufCBinaryData *pin,
                      const char **ret_detail);

/* Find the user of @role with this name, in the partition that the request names. Also notes the
 * user in the request for the audit trail. Errors (with a detail): QH_ENOTFOUND. */
QH_RESULT login_find_user(struct request *request, enum hsm_role role, const char *name,
                          uint8_t ret_user[USER_ID_SIZE], const char **ret_detail);
/* login_begin() for a named user. If @user is all zero, it is for the role itself. */
QH_RESULT login_begin_user(struct request *request, enum hsm_role role,
                           const uint8_t user[USER_ID_SIZE], ProtobufCBinaryData *password,
                           const char **ret_detail);
/* The same for a user who has signed request->message->user_login->challenge. */
QH_RESULT login_begin_key(struct request *request, enum hsm_role role,
                          const uint8_t user[USER_ID_SIZE], const char **ret_detail);

/* Check that the holder of @ticket could log in now. As with a key, a security officer need not
 * wait. Inside view_enter(). Errors (with a detail): QH_EPINLOCKED, QH_EPERM, QH_ENOTFOUND. */
QH_RESULT login_check_unlocked(const struct request *request, const struct ticket *ticket,
                               const char **ret_detail);

/* After login_begin(): also accept the previous PIN during an overlap. This is only for logins,
 * because the previous PIN must not suffice to set another PIN or to destroy the partition. A try
 * for both PINs counts once. */
void login_accept_old(struct request *request);

/* Begin to set the first PIN of po, in a partition that was made to be claimed. The request id is
 * replaced as by login_begin(). Errors: as there, and QH_EPINRANGE. */
QH_RESULT login_begin_claim(struct request *request, ProtobufCBinaryData *pin,
                            const char **ret_detail);

/* After login_begin(): hand the request to a worker, which calls @run. That is a quick worker if
 * the PIN is in the cache, and the slow one otherwise. @run must call login_verify(). If the role
 * gets another PIN before the result is recorded, the slow worker calls @run again for the same
 * try. */
void login_submit(struct request *request, void (*run)(struct request *request));

/* Check the PIN and set login->right. Returns false if the request was answered or handed on. */
bool login_verify(struct request *request);

/* Is @pin an exposed PIN in the record of @role, or of its @user unless that is NULL? Setting
 * it again then replaces nothing. That is not refused, because a refusal would let an officer try
 * PINs without a count. Thread: the slow worker. */
bool login_is_exposed(const struct request *request, enum hsm_role role, const uint8_t *user,
                      const struct secret *pin);

/* Make the verifier of a new PIN, and free the PIN. Returns false if the request was answered.
 * Thread: the slow worker. */
bool login_make_verifier(struct request *request, struct secret **pin,
                         char ret_verifier[PASSWORD_VERIFIER_SIZE]);

/* After login_begin(): check the PIN, and replace it by login->new_pin if it is right. Without a
 * new PIN, only an overlap is ended. This answers the request. Thread: the slow worker. */
void login_change_pin(struct request *request);

/* Get the failures that this node has on record for the client. Errors (with a detail): those of
 * login_begin(), QH_ECONFLICT (the PIN was changed meanwhile). */
QH_RESULT login_failures(const struct request *request, struct login_clear *ret_failures,
                         const char **ret_detail);

/* Add the change of the failed logins to @list. If the PIN was right, the caller adds its own
 * changes, and puts or compares the role's record, which is loaded. If it was wrong,
 * response->error and detail are set. Errors: QH_ECONFLICT (the PIN was changed meanwhile),
 * QH_EPINLOCKED, those of loading and sealing.
 * Owns: role_record_close(), also on failure. */
QH_RESULT login_build(struct request *request, const struct keyring *keyring,
                      const struct store *store, struct change_list *list,
                      struct role_record *ret_record, const char **ret_detail);

/* login_build() for a change that leaves the role's record as it is. */
QH_RESULT login_record(struct request *request, const struct store *store, struct change_list *list,
                       const char **ret_detail);

/* Set the field @folder of a login's answer. @user may be NULL. Errors: QH_ENOMEM. */
QH_RESULT login_give_folder(const struct directory_user *user, ProtobufCBinaryData *folder);

#endif
