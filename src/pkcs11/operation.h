/* The active operations of a session, which C_SignInit and similar calls begin. A call takes the
 * operation out of its session and works on it without a lock. It puts the operation back if it
 * continues: after a part, after a query for the output's size, and after CKR_BUFFER_TOO_SMALL.
 * Every other outcome ends the operation. */
#ifndef QH_PKCS11_OPERATION_H
#define QH_PKCS11_OPERATION_H

#include "base/buffer.h"
#include "base/limits.h"
#include "pkcs11/mechanism.h"
#include "pkcs11/module.h"
#include "pkcs11/parameter.h"

/* The size of the pieces in which blocks and streams are sent. */
#define OPERATION_DATA_SIZE_MAX USE_DATA_SIZE_MAX
/* If there is more data than this, and the mechanism can be split, the module computes the hash and
 * sends only that. */
#define OPERATION_HASH_ABOVE 16384u
#define OPERATION_HASHED_MAX (MECH_DIGEST_SIZE_MAX + 32u) /* with DigestInfo */

struct operation {
    enum module_operation kind;
    struct mechanism mechanism;
    CK_OBJECT_HANDLE key_handle;
    struct objects_value *key; /* NULL for a digest */
    bool in_parts;             /* C_SignUpdate or the like was called */
    uint8_t *data;             /* the data of all parts; wiped when freed */
    size_t size, room;
    bool can_split;                 /* the hash can be sent with @plain in place of the data */
    struct quadhsm_mechanism plain; /* points into @mechanism */
    struct mech_digest *digest;     /* the hash of the parts so far */
    uint8_t hashed[OPERATION_HASHED_MAX];
    size_t hashed_size;                  /* 0: not finished yet */
    uint8_t chain[PARAMETER_BLOCK_SIZE]; /* last block of ciphertext, the IV, or CTR's counter */
    size_t chain_used;                   /* CTR: bytes of the current block that are used */
    bool chain_spent;                    /* CTR: the counter has reached its end */
    CK_MECHANISM_TYPE blocks;            /* for whole blocks; valid if @can_chain */
    bool can_chain;                      /* each part is sent at once */
    struct message *message;             /* message.h; NULL: no message yet */
    uint64_t number;                     /* the number of the operation in its session */
    struct client_ticket context_login;  /* context_login.h */
    struct buffer signature;             /* OPERATION_VERIFY_SIGNATURE: given at the beginning */
    struct operation *next;              /* of operation_take_private()'s list */
};

/* C_SignInit and similar calls. If the mechanism is NULL, the active operation ends.
 * Errors: CKR_OPERATION_ACTIVE, those of mechanism_open() and access_key(). */
CKR_RESULT operation_begin(struct session *session, enum module_operation kind,
                           const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key);

/* C_VerifySignatureInit.
 * Errors: also CKR_SIGNATURE_LEN_RANGE (larger than a request may have). */
CKR_RESULT operation_begin_signature(struct session *session, const CK_MECHANISM *mechanism,
                                     CK_OBJECT_HANDLE key, struct bytes signature);

/* Take the active operation of this kind out of the session, or NULL if there is none. */
struct operation *operation_take(struct session *session, enum module_operation kind);
/* Put an operation back. If another one has begun in the meantime, @operation is freed. */
void operation_put(struct session *session, struct operation *operation);
void operation_free(struct operation *operation); /* NULL is allowed */
/* Returns true if the operation stays active after a call with this result. */
bool operation_goes_on(CK_RV rv, const void *out);
/* Put the operation back if @goes_on, otherwise free it. */
void operation_finish(struct session *session, struct operation *operation, bool goes_on);
bool operation_is_active(struct session *session, enum module_operation kind);
/* End the operations that @flags names with CKF_SIGN and similar flags. */
void operation_cancel(struct session *session, CK_FLAGS flags);

/* Take an operation on messages, which handles one message after the other until it ends. @in_parts
 * tells whether a message in parts must be in progress, or must not be.
 * Errors: CKR_OPERATION_NOT_INITIALIZED, CKR_OPERATION_ACTIVE. */
CKR_RESULT operation_take_message(struct session *session, enum module_operation kind,
                                  bool in_parts, struct operation **ret_operation);
/* Begin a multi-part message that is signed or verified. Such a message has no parameter. */
CKR_RESULT operation_begin_message(struct session *session, enum module_operation kind,
                                   CK_ULONG parameter_size);
/* The current message is complete or has failed. The next one may begin. */
void operation_end_message(struct operation *operation);
/* End an operation on messages. */
CKR_RESULT operation_end(struct session *session, enum module_operation kind);

/* At a logout, take all operations with private keys out of the slot's sessions. Call this under
 * the lock, and then free the list without it. */
struct operation *operation_take_private(const struct slot *slot);
void operation_free_list(struct operation *list);

/* The maximum size of the data, in one piece or in all parts. HMAC, CMAC and EdDSA have no limit of
 * their own. */
size_t operation_size_max(const struct operation *operation);

/* Add data that is sent at the end. It is kept until the operation ends, because if a node dies,
 * the next one needs all of it.
 * Errors: CKR_DATA_LEN_RANGE, CKR_HOST_MEMORY, CKR_FUNCTION_FAILED. */
CKR_RESULT operation_append(struct operation *operation, const void *data, size_t size);
/* Like operation_append(), for signatures and digests. Long data is hashed at once if the mechanism
 * can be split. */
CKR_RESULT operation_feed(struct operation *operation, const void *data, size_t size);
/* Feed a part to the session's signature, verification or digest. An error ends the operation. */
CKR_RESULT operation_update(struct session *session, enum module_operation kind, struct bytes data);

/* The input of a signature: all data with the mechanism itself, or the hash with the plain
 * mechanism. After parts, @data is NULL.
 * Owns: it borrows from @operation and @data. */
struct operation_input {
    const struct quadhsm_mechanism *params;
    const uint8_t *data;
    size_t size;
};
CKR_RESULT operation_input(struct operation *operation, const void *data, size_t size,
                           struct operation_input *ret_input);

/* Answer a query for the output's size with @tell, or reject a buffer that is smaller than @least.
 * Returns true if the call ends with *ret_rv. */
bool operation_answer_size(const void *out, CK_ULONG *out_size, size_t least, size_t tell,
                           CK_RV *ret_rv);

/* Pass on the proof that the PIN was given for this operation, if its key has
 * CKA_ALWAYS_AUTHENTICATE (context_login.h). Call this before the client library uses the key. */
void operation_show_context_login(const struct session *session, const struct operation *operation);

/* Encrypt or decrypt, at a node with a secret or private key, in the module with a public key.
 * *ret_size is as in quadhsm_encrypt().
 * Errors: CKR_BUFFER_TOO_SMALL, and those of the call. */
CKR_RESULT operation_use(struct session *session, struct operation *operation,
                         const struct quadhsm_mechanism *params, const void *data, size_t size,
                         void *out, size_t room, size_t *ret_size);

#endif
