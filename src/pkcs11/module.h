/* The state of the PKCS#11 module: slots, sessions and their operations. A process has one state
 * and one lock for it. The lock is never held during a call to the client library.
 *
 *   IDLE --C_Initialize--> STARTING --> RUNNING --C_Finalize--> STOPPING --> IDLE
 *
 * Every call enters the module and leaves it. C_Finalize waits until all calls have left.
 *
 * Fork: fork() takes the lock, so that the state is consistent in the child. A child may continue
 *   to use the sessions and logins that it inherited. If it calls C_Initialize, it starts with an
 *   empty state, and with what its parent has read (client/cluster.h). */
#ifndef QH_PKCS11_MODULE_H
#define QH_PKCS11_MODULE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cryptoki.h"
#include "client/api/token.h"
#include "crypto/core/seal.h"
#include "pkcs11/client/ckr.h"
#include "pkcs11/functions.h"
#include "pkcs11/table/handle.h"
#include "pkcs11/table/objects.h"

/* For the functions that applications call. All other symbols are hidden. */
#define MODULE_API __attribute__((visibility("default")))

#define MODULE_SESSIONS_MAX 65536u
/* Includes deleted partitions, which keep their slots until the process ends. */
#define MODULE_SLOTS_MAX 1024u

/* An implementation that waits without a limit returns this now and then, and is called again. The
 * application can cancel the thread in between. */
#define MODULE_CALL_AGAIN (CKR_VENDOR_DEFINED | 1u)

#define MODULE_MANUFACTURER "Quadhsm"

/* Slots are not freed before C_Finalize, so pointers to them stay valid. */
struct slot {
    CK_SLOT_ID id;
    size_t index;                       /* in the order in which this process saw them */
    struct quadhsm_token *token;        /* set when the slot is made; a child has its own */
    struct quadhsm_partition partition; /* as last read */
    enum quadhsm_role user_role;        /* the role that the cluster gives CKU_USER */
    struct allowed allowed;             /* what the partition allows of the mechanisms */
    size_t position;                    /* in the last list; SIZE_MAX: the partition is gone */
    bool was_present;                   /* it was in the list before the last one */
    bool event; /* it appeared or disappeared, and C_WaitForSlotEvent has not reported it */
    enum quadhsm_role role; /* the role that is logged in */
    uint64_t login_count;   /* number of logins so far; identifies the current one */
    unsigned session_count, writable_count;
    CK_FLAGS wrong_pins; /* CKF_*_PIN_COUNT_LOW, if the last PIN of this process was wrong */
    bool pin_known;      /* @pin_mac is that of this login's PIN, or of the PIN of @kept */
    uint8_t pin_mac[SEAL_MAC_SIZE]; /* login_user.c */
    struct token_login kept;        /* the login of the parent process */
};

/* Slots with a configured number come first, and the others follow in the cluster's order. Those of
 * deleted partitions come last. */
struct slot_table {
    struct slot *list[MODULE_SLOTS_MAX];
    size_t count;
    uint64_t read_at_ms;   /* 0: never */
    uint64_t failed_at_ms; /* of the last brief read that had its full time; 0: none has failed */
    bool sized_offline;    /* the last C_GetSlotList was a size query that offline.h answered */
};

enum module_operation {
    OPERATION_SIGN,
    OPERATION_VERIFY,
    OPERATION_VERIFY_SIGNATURE, /* of C_VerifySignatureInit */
    OPERATION_ENCRYPT,
    OPERATION_DECRYPT,
    OPERATION_DIGEST,
    OPERATION_SIGN_RECOVER,
    OPERATION_VERIFY_RECOVER,
    OPERATION_MESSAGE_ENCRYPT,
    OPERATION_MESSAGE_DECRYPT,
    OPERATION_MESSAGE_SIGN,
    OPERATION_MESSAGE_VERIFY,
    OPERATION_KINDS
};

struct operation; /* operation.h */
struct search;    /* find.c */

struct session {
    struct handle_item item; /* first */
    struct slot *slot;
    bool writable;
    bool closed;
    unsigned references; /* held by the table and by calls */
    struct operation *operations[OPERATION_KINDS];
    uint64_t begun; /* number of operations so far */
    struct search *search;
    /* Frees @operations and @search, which belong to higher modules. It is called without the lock,
     * when no call uses the session any more. */
    void (*free_work)(struct session *session);
};

/* Fill a PKCS#11 text field, which is padded with blanks. A text that is too long is cut off. */
void module_pad(CK_UTF8CHAR *to, size_t size, const char *text);
/* The product's version in PKCS#11's format. */
CK_VERSION module_version(void);

/* ---- calls ---- */

/* Begin a call. On success, end it with module_leave().
 * Errors: CKR_CRYPTOKI_NOT_INITIALIZED, CKR_GENERAL_ERROR (an assertion has failed). */
CKR_RESULT module_enter(void);
void module_leave(void);
/* Begin a call and get its session. On success, end it with module_leave_session().
 * Errors: also CKR_SESSION_HANDLE_INVALID. */
CKR_RESULT module_enter_session(CK_SESSION_HANDLE handle, struct session **ret_session);
void module_leave_session(struct session *session);
/* Release a session whose references were increased under the lock. */
void module_release_session(struct session *session);

void module_lock(void);
void module_unlock(void);
/* Wait up to @timeout_ms for C_Finalize. Returns true if it was called. Takes the lock itself. */
bool module_wait_stopping(unsigned timeout_ms);

/* ---- only during calls, between module_enter() and module_leave() ---- */
struct quadhsm *module_client(void);

/* ---- under the lock ---- */

struct objects *module_objects(void);
struct handle_table *module_sessions(void);
struct slot_table *module_slots(void);

/* Remove a session from its table and its slot. Its operations are freed when the last call leaves
 * it. Returns true if it was the slot's last session. */
bool module_close_session(struct session *session);

/* ---- C_Initialize and C_Finalize ---- */

/* Errors: CKR_CRYPTOKI_ALREADY_INITIALIZED, CKR_HOST_MEMORY, CKR_GENERAL_ERROR. */
CKR_RESULT module_start(bool may_make_threads);
CKR_RESULT module_stop(void);

/* This thread's call has jumped to its shield (base/shield.h), and will not leave in the usual way.
 * All calls then fail until C_Finalize and C_Initialize. */
void module_give_up(void);

#endif
