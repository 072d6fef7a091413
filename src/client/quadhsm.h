/* Quadhsm's client library. An application uses it to work with the keys of an HSM cluster.
 *
 * A handle (struct quadhsm) represents the cluster. It knows the nodes, measures them, and sends
 * each call to the nearest healthy one. If a node does not answer, the library repeats the call at
 * another node. A token (struct quadhsm_token) is one partition, opened through a handle. A login
 * belongs to a token and is valid on every node. The library keeps a ticket for it, not the PIN.
 *
 * Most programs need only quadhsm_open(), quadhsm_token_open_name(), quadhsm_login(),
 * quadhsm_find_key() and quadhsm_sign(). doc/examples/sign.c is such a program. A program with an
 * event loop finds calls that do not block in quadhsm_queue.h.
 *
 * Every function that can fail returns an enum quadhsm_error, which is 0 on success. It changes its
 * out-parameters (ret_...) only on success, except *ret_size with EROOM. quadhsm_error_detail()
 * tells more about an error. The comments below name errors without the prefix QUADHSM_.
 *
 * Every call that talks to the cluster can also fail with these errors:
 *
 *   any call         ECONN, ETIMEOUT, EBUSY, ELOCKED, ENOTENROLLED, ESTALE, ETLS, EPERM,
 *                    EUNSUPPORTED, ENOMEM, ESYSTEM, ECRASHED (EUNKNOWN for a change)
 *   with a login     ETICKET; the token is then logged out
 *   changes          EUNKNOWN, ENOQUORUM, ECONFLICT
 *
 * Threads: any thread may call any function at any time. Close or free something only when no
 *   thread uses it any more. A call blocks until it is answered, at most for the handle's timeout.
 *   Only the generation of RSA keys, the use of more than 1 MiB of data and the check of a PIN may
 *   take longer. The library installs no signal handlers. For its log see quadhsm.yaml(5).
 * Fork: a child may keep using handles and tokens. See doc/guides/host-programs.md for more. */
#ifndef QUADHSM_H
#define QUADHSM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "quadhsm_constants.h"

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define QUADHSM_API __attribute__((visibility("default")))
#else
#define QUADHSM_API
#endif

/* The numbers are stable, and the same as in the protocol. */
enum quadhsm_error {
    QUADHSM_OK = 0,
    QUADHSM_ENOMEM = 1,
    QUADHSM_EINVAL = 2,
    QUADHSM_ELIMIT = 3,
    QUADHSM_ESYSTEM = 4,
    QUADHSM_ENOTFOUND = 10,
    QUADHSM_EEXIST = 11,
    QUADHSM_EUNKNOWN = 13, /* sent, but no answer came: the change may have happened */
    QUADHSM_ETIMEOUT = 14,
    QUADHSM_EBUSY = 15,
    QUADHSM_ECANCELED = 16, /* by quadhsm_cancel() */
    QUADHSM_ECONN = 17,     /* no node can be reached */
    QUADHSM_ETLS = 18,
    QUADHSM_EPERM = 22,
    QUADHSM_EREFUSED = 23,
    QUADHSM_ELOCKED = 24,
    QUADHSM_ENOTENROLLED = 25,
    QUADHSM_EPIN = 26,
    QUADHSM_EPINLOCKED = 27,
    QUADHSM_EPINRANGE = 28,
    QUADHSM_ENOPIN = 29,
    QUADHSM_ETICKET = 30,
    QUADHSM_ENOLOGIN = 31,
    QUADHSM_ENOQUORUM = 32, /* keys can be used, but nothing can be changed now */
    QUADHSM_ESTALE = 33,
    QUADHSM_ECONFLICT = 34,
    QUADHSM_EUNSUPPORTED = 35,
    QUADHSM_EMECHANISM = 36,
    QUADHSM_EPARAMETER = 37,
    QUADHSM_EKEYTYPE = 38,
    QUADHSM_EKEYUSE = 39,
    QUADHSM_EKEYSIZE = 40,
    QUADHSM_ECURVE = 41,
    QUADHSM_EDATA = 42,
    QUADHSM_EDATASIZE = 43,
    QUADHSM_ESIGNATURE = 44,
    QUADHSM_ESIGNATURESIZE = 45,
    QUADHSM_ECIPHERTEXT = 46,
    QUADHSM_ECIPHERTEXTSIZE = 47,
    QUADHSM_ETEMPLATE = 48,
    QUADHSM_EINCOMPLETE = 49,
    QUADHSM_EATTRIBUTE = 50,
    QUADHSM_EATTRVALUE = 51,
    QUADHSM_EREADONLY = 52,
    QUADHSM_EROOM = 53, /* the buffer is too small; *ret_size is the size that is needed */
    QUADHSM_ECONFIG = 55,
    QUADHSM_EUNEXTRACTABLE = 56,
    QUADHSM_ENOTWRAPPABLE = 57, /* because of its class or its CKA_WRAP_WITH_TRUSTED */
    QUADHSM_EWRAPPED = 58,
    QUADHSM_EWRAPPEDSIZE = 59,
    QUADHSM_EPOLICY = 60, /* see quadhsm partition rules */
    QUADHSM_EWRAPTEMPLATE = 61,
    QUADHSM_EAPPROVAL = 63,   /* officers must approve it first; see quadhsm approval list */
    QUADHSM_EUNRECORDED = 64, /* the required audit record of the use cannot be written */
    QUADHSM_ECRASHED = 65     /* two nodes ended while they had the request; do not repeat it */
};

/* The meaning of @error in English, without a full stop, as a static string. */
QUADHSM_API const char *quadhsm_error_message(int error);
/* Details of this thread's last failed call, such as the file and line of a wrong configuration, or
 * the nodes that were tried. Never NULL; "" if there are none.
 * Owns: the string is valid until this thread's next call. */
QUADHSM_API const char *quadhsm_error_detail(void);
/* Returns true if the same call may succeed later, and is safe to repeat. The library has already
 * tried all nodes, so pause first. EUNKNOWN gives false, because a change could happen twice. */
QUADHSM_API bool quadhsm_error_is_retryable(int error);
/* If this thread's last call failed with EBUSY because the nodes are overloaded, the time after
 * which one of them expects to have room. Otherwise 0. */
QUADHSM_API unsigned quadhsm_error_retry_after_ms(void);

typedef void (*quadhsm_log_callback)(void *data, enum quadhsm_log_level level, const char *line);
/* Pass the log lines of all handles up to @level to @callback. NULL ends this. After this function
 * has returned, the previous callback is not called any more.
 * Thread: @callback runs on any thread that calls the library, or on the library's own, but never
 *   on two at once. It must return quickly, and must not call the library. */
QUADHSM_API void quadhsm_set_log_callback(quadhsm_log_callback callback,
                                          enum quadhsm_log_level level, void *data);

/* ---- handle ---- */

struct quadhsm;

/* Read the configuration and the certificates. This does not connect to the cluster. If
 * @config_file is NULL, the file is $QUADHSM_CONFIG, ~/.config/quadhsm/client.yaml or
 * /etc/quadhsm/client.yaml.
 * Errors: ECONFIG, ETLS (certificates), ENOMEM, ESYSTEM.
 * Owns: release *ret_handle with quadhsm_close(). */
QUADHSM_API int quadhsm_open(const char *config_file, struct quadhsm **ret_handle);
/* Close all tokens of the handle first. NULL is allowed. */
QUADHSM_API void quadhsm_close(struct quadhsm *handle);

/* How fresh the answers to reads (objects, attributes, partitions) must be.
 *
 *   QUADHSM_LOCAL          the state of the node that answers, which may be behind
 *   QUADHSM_SESSION        never older than what this handle has seen, while a node offers that;
 *                          otherwise the newest state that one offers, after 3 s; the default
 *   QUADHSM_LINEARIZABLE   everything that was acknowledged before the call; needs a majority
 * At QUADHSM_SESSION a majority, if there is one, also confirms a refusal or a missing key. */
enum quadhsm_level { QUADHSM_LOCAL = 0, QUADHSM_SESSION = 1, QUADHSM_LINEARIZABLE = 2 };
QUADHSM_API void quadhsm_set_level(struct quadhsm *handle, enum quadhsm_level level);
/* The time limit of each call, 100 to 600,000 ms. The default is timeout_ms of the configuration,
 * or else 10 s, and up to 20 s for changes at far nodes. RSA key pairs, large data for a far
 * node and logins in a node's queue get additional time; quadhsm.yaml(5) has the amounts.
 * Errors: EINVAL. */
QUADHSM_API int quadhsm_set_timeout(struct quadhsm *handle, unsigned timeout_ms);
/* The time limit for one use of a key: 50 to 600,000 ms, or 0 for none. The default is deadline_ms
 * of the configuration. After at most a quarter of this time the call also goes to another node, so
 * a use can happen twice. At a far node the call gets one more round trip for each 8 KiB. Reads
 * also go to another node this early, but fail only at the timeout. Logins, changes, SLH-DSA and
 * data of more than 64 KiB have only the timeout.
 * Errors: EINVAL. */
QUADHSM_API int quadhsm_set_deadline(struct quadhsm *handle, unsigned deadline_ms);
/* Do not start a thread. The library then measures the nodes, renews logins and looks up host names
 * during calls. A lookup that hangs can make a call exceed its time limit. The call then starts no
 * further lookup, but still tries the nodes whose addresses are known. Call this function before
 * the first call that uses the cluster. */
QUADHSM_API void quadhsm_forbid_threads(struct quadhsm *handle);

enum quadhsm_readiness {
    QUADHSM_UNREACHABLE = -1,
    QUADHSM_UNINITIALIZED = 0, /* belongs to no cluster yet */
    QUADHSM_LOCKED = 1,        /* has no master key, so it cannot use keys */
    QUADHSM_READY = 2,
    QUADHSM_DRAINING = 3, /* about to stop */
    QUADHSM_STALE = 4,    /* behind or cut off for longer than allowed */
    QUADHSM_STARTING = 5
};
struct quadhsm_endpoint {
    char node[64];
    char region[32];
    char host[256];
    uint16_t port;
    enum quadhsm_readiness readiness;
    double round_trip_ms; /* smoothed; negative if not measured */
    double jitter_ms;
    uint64_t revision;        /* of the node's data when it was last heard */
    uint64_t calls, failures; /* of this handle */
    bool preferred;           /* the next call goes to this node */
};
/* List the nodes with what the handle knows about them. With @measure, measure each node first.
 * Errors: ENOMEM.
 * Owns: release *ret_list with quadhsm_free(). */
QUADHSM_API int quadhsm_endpoints(struct quadhsm *handle, bool measure,
                                  struct quadhsm_endpoint **ret_list, size_t *ret_count);

/* The value of a counter since quadhsm_open(), or 0 if this library does not know the counter. Does
 * not use the network. */
QUADHSM_API uint64_t quadhsm_count(struct quadhsm *handle, enum quadhsm_counter counter);

/* Release a list or a receipt; NULL is allowed. free() does the same on Linux, not on Windows. */
QUADHSM_API void quadhsm_free(void *block);

/* The highest revision of the cluster's data that any node has reported to this handle. It includes
 * all changes that were made through the handle. It falls if a recovery has lost some of them. Does
 * not use the network. */
QUADHSM_API uint64_t quadhsm_revision(struct quadhsm *handle);

/* The name of the node that answered this thread's last call, or "" if none did.
 * Owns: the string is valid until this thread's next call. */
QUADHSM_API const char *quadhsm_last_node(void);

/* ---- partitions and logins ---- */

#define QUADHSM_PARTITION_ID_SIZE 16
struct quadhsm_partition {
    uint8_t id[QUADHSM_PARTITION_ID_SIZE];
    char name[33];
    char serial[17];
    bool po_ready, co_ready, cu_ready; /* true if the role has a PIN */
    /* How many wrong PINs lock the role, and how many of these are left. */
    unsigned po_tries_left, po_tries, co_tries_left, co_tries, cu_tries_left, cu_tries;
    bool claimable; /* the first quadhsm_init_token() sets the PIN of the role PO */
};
/* List the partitions that this client may use, sorted by their random ids.
 * Owns: release *ret_list with quadhsm_free(). */
QUADHSM_API int quadhsm_partitions(struct quadhsm *handle, struct quadhsm_partition **ret_list,
                                   size_t *ret_count);

struct quadhsm_token;

/* Open a partition by its id, without using the network.
 * Errors: EINVAL, ENOMEM.
 * Owns: release *ret_token with quadhsm_token_close(). */
QUADHSM_API int quadhsm_token_open(struct quadhsm *handle, const uint8_t *partition_id,
                                   struct quadhsm_token **ret_token);
/* Like quadhsm_token_open(), but ask the cluster for the id of the partition @name.
 * Errors: also ENOTFOUND (this client may use no partition of this name). */
QUADHSM_API int quadhsm_token_open_name(struct quadhsm *handle, const char *name,
                                        struct quadhsm_token **ret_token);
/* NULL is allowed. */
QUADHSM_API void quadhsm_token_close(struct quadhsm_token *token);

enum quadhsm_role {
    QUADHSM_ROLE_NONE = 0,
    QUADHSM_PO = 2, /* partition officer, the SO of PKCS#11 */
    QUADHSM_CO = 3, /* crypto officer, the user of PKCS#11: makes, destroys and uses keys */
    QUADHSM_CU = 4  /* crypto user: uses keys */
};
/* Log in with the PIN of a role. If the configuration names a user (`user`), @pin is that user's
 * password, except for PO. The library sends the PIN to a node over TLS and does not keep it.
 *
 * The login is valid for 7 days. The handle's thread renews it when a third of that time is over,
 * so it does not end while the process runs. Without the thread, calls renew it. There is no thread
 * if threads are forbidden, or in a forked process before its first call. Such a process must log
 * in again if it makes no call for days.
 * Errors: EPIN, EPINLOCKED, ENOPIN, EPINRANGE, EEXIST (already logged in), EINVAL. */
QUADHSM_API int quadhsm_login(struct quadhsm_token *token, enum quadhsm_role role, const void *pin,
                              size_t pin_size);
/* Log in as a named user of the role, with the user's own password (`quadhsm user add`). Otherwise
 * like quadhsm_login().
 * Errors: also ENOTFOUND (the role has no such user). */
QUADHSM_API int quadhsm_login_user(struct quadhsm_token *token, enum quadhsm_role role,
                                   const char *user, const void *password, size_t password_size);
/* Give the PIN again for this thread's next use of a key that has CKA_ALWAYS_AUTHENTICATE. @pin is
 * the PIN or password of the current login.
 * Errors: those of quadhsm_login(), ENOLOGIN. */
QUADHSM_API int quadhsm_login_context(struct quadhsm_token *token, const void *pin,
                                      size_t pin_size);
QUADHSM_API void quadhsm_logout(struct quadhsm_token *token);
/* The role that is logged in, or QUADHSM_ROLE_NONE. */
QUADHSM_API enum quadhsm_role quadhsm_token_role(struct quadhsm_token *token);

/* Set the first PIN of a role, or replace a forgotten one. This needs a login as PO.
 * Errors: EPINRANGE, EINVAL. */
QUADHSM_API int quadhsm_init_pin(struct quadhsm_token *token, enum quadhsm_role role,
                                 const void *pin, size_t pin_size);
/* Change the PIN of a role. If the token is logged in as a named user of this role, change that
 * user's password instead. Otherwise, if the configuration names a user, change its password.
 * Logins with the old PIN end, but this token stays logged in.
 * Errors: EPIN, EPINLOCKED, ENOPIN, EPINRANGE, EINVAL. */
QUADHSM_API int quadhsm_set_pin(struct quadhsm_token *token, enum quadhsm_role role,
                                const void *old_pin, size_t old_size, const void *new_pin,
                                size_t new_size);

/* Do what C_InitToken() does. Given the PIN of PO, destroy all objects of the partition and remove
 * the PINs of CO and CU. If @label is not NULL, rename the partition to it (1 to 32 characters). If
 * the partition is claimable, @pin becomes the PIN of PO. The token is logged out. A named user of
 * PO calls quadhsm_login_user() first, and passes 0 as @pin_size.
 * Errors: EPIN, EPINLOCKED, EPINRANGE, ENOPIN, EINVAL, EEXIST (another partition has this name). */
QUADHSM_API int quadhsm_init_token(struct quadhsm_token *token, const void *pin, size_t pin_size,
                                   const char *label);

/* ---- objects ---- */

/* A PKCS#11 attribute (CKA_*). On every machine, a CK_ULONG in @value is 8 bytes, little-endian,
 * and a CK_BBOOL is one byte.
 *
 * The value of CKA_WRAP_TEMPLATE, CKA_UNWRAP_TEMPLATE and CKA_DERIVE_TEMPLATE is a list of
 * attributes, sorted by type. Each attribute is encoded as 8 bytes of type, 4 bytes of size (both
 * little-endian) and the value. A list has at most 32 attributes and 4,096 bytes, and contains no
 * templates. */
struct quadhsm_attribute {
    uint64_t type;
    const void *value;
    size_t size;
};

/* These functions make attributes. Use them for lists, in C and in C++:
 *
 *   const struct quadhsm_attribute wanted[] = {
 *       quadhsm_number(QUADHSM_CKA_CLASS, QUADHSM_CKO_SECRET_KEY),
 *       quadhsm_text(QUADHSM_CKA_LABEL, "site"),
 *       quadhsm_flag(QUADHSM_CKA_ENCRYPT, true),
 *   };
 *
 * Owns: the attribute borrows the caller's text or bytes. A number in C is valid until the end of
 *   the enclosing block. In C++ it must be a constant expression. */
QUADHSM_API struct quadhsm_attribute quadhsm_bytes(uint64_t type, const void *value, size_t size);
QUADHSM_API struct quadhsm_attribute quadhsm_text(uint64_t type, const char *text);
QUADHSM_API struct quadhsm_attribute quadhsm_flag(uint64_t type, bool value);
/* CKA_EC_PARAMS of a curve: "P-224", "P-256", "P-384", "P-521", "secp256k1", "brainpoolP256r1" (or
 * P320r1, P384r1, P512r1), "ed25519", "ed448", "x25519" or "x448". For any other name the value is
 * empty, and the cluster refuses it. */
QUADHSM_API struct quadhsm_attribute quadhsm_curve(const char *name);
/* @number in the byte order of attribute values. */
QUADHSM_API uint64_t quadhsm_little_endian(uint64_t number);
#ifndef __cplusplus
#define quadhsm_number(type, number) \
    quadhsm_bytes(type, &(const uint64_t){quadhsm_little_endian(number)}, sizeof(uint64_t))
#else
#define quadhsm_number(type, number) \
    quadhsm_bytes(type, quadhsm_constant<(number)>::value, sizeof quadhsm_constant<(number)>::value)
#endif

#define QUADHSM_OBJECT_ID_SIZE 16
/* An object as it was last read. A token object is stored in the cluster and has an id. A session
 * object exists only in this struct: @session is the whole object, encrypted by the cluster, and
 * the library sends it along with each use. */
struct quadhsm_object {
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
    const uint8_t *session;
    size_t session_size; /* 0 for a token object */
    uint64_t revision;
    const struct quadhsm_attribute *attributes; /* all that may be read, sorted by type */
    size_t attribute_count;
    uint64_t created; /* for quadhsm_find_page(); 0 unless quadhsm_find() or the like returned it */
};
/* Release an object with its attributes, or a list with its objects. NULL is allowed. */
QUADHSM_API void quadhsm_object_free(struct quadhsm_object *object);
QUADHSM_API void quadhsm_objects_free(struct quadhsm_object **list, size_t count);
/* The attribute of this type, or NULL if the object has none.
 * Owns: the object owns the attribute. */
QUADHSM_API const struct quadhsm_attribute *
quadhsm_object_attribute(const struct quadhsm_object *object, uint64_t type);

/* Read a number or a flag. Both return false if the object has no such attribute, or if its value
 * has another size. *ret_number is then unchanged. */
QUADHSM_API bool quadhsm_object_number(const struct quadhsm_object *object, uint64_t type,
                                       uint64_t *ret_number);
QUADHSM_API bool quadhsm_object_flag(const struct quadhsm_object *object, uint64_t type);

/* Find the one object of this class (such as QUADHSM_CKO_PRIVATE_KEY) that has this label.
 * Errors: ENOTFOUND (there is none, or it is visible only after a login), EINVAL (there are
 *   several; quadhsm_find() lists them).
 * Owns: release *ret_object with quadhsm_object_free(). */
QUADHSM_API int quadhsm_find_key(struct quadhsm_token *token, uint64_t object_class,
                                 const char *label, struct quadhsm_object **ret_object);
/* Find all token objects that have these attributes, in the order in which they were created.
 * Without attributes, find all objects. @limit is the maximum number of objects; 0 means no limit.
 * Errors: EATTRVALUE, ELIMIT (too many attributes).
 * Owns: release *ret_list with quadhsm_objects_free(). */
QUADHSM_API int quadhsm_find(struct quadhsm_token *token,
                             const struct quadhsm_attribute *attributes, size_t count, size_t limit,
                             struct quadhsm_object ***ret_list, size_t *ret_count);
/* A cursor for quadhsm_find_page(). Copy both fields from the last object of a page. The cursor
 * stays valid when that object is destroyed. @created may be 0 if it is not known, but the search
 * then starts again at the first page if the object was destroyed long ago. */
struct quadhsm_place {
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
    uint64_t created;
};
/* Read one page of the results of quadhsm_find(), with one request. The page begins after
 * @after, or with the first object if @after is NULL. It has at most @limit objects; 0 means as
 * many as a node sends at once. If *ret_more is true, there are more objects after the last one of
 * this page.
 * Errors: EATTRVALUE, ELIMIT (too many attributes).
 * Owns: release *ret_list with quadhsm_objects_free(). */
QUADHSM_API int quadhsm_find_page(struct quadhsm_token *token,
                                  const struct quadhsm_attribute *attributes, size_t count,
                                  const struct quadhsm_place *after, size_t limit,
                                  struct quadhsm_object ***ret_list, size_t *ret_count,
                                  bool *ret_more);
/* Read a token object again.
 * Errors: ENOTFOUND.
 * Owns: release *ret_object with quadhsm_object_free(). */
QUADHSM_API int quadhsm_read(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE],
                             struct quadhsm_object **ret_object);

/* Create an object from its attributes. If CKA_TOKEN is false, it is a session object.
 *
 * Like all changes, this call takes effect only once, even if the library has to send the request
 * several times.
 * Errors: ETEMPLATE, EINCOMPLETE, EATTRIBUTE, EATTRVALUE, EREADONLY, EKEYSIZE, ECURVE, ELIMIT,
 *   ENOLOGIN, EPOLICY.
 * Owns: release *ret_object with quadhsm_object_free(), also in the functions below. */
QUADHSM_API int quadhsm_create(struct quadhsm_token *token,
                               const struct quadhsm_attribute *attributes, size_t count,
                               struct quadhsm_object **ret_object);
/* A mechanism with its parameters. Each mechanism reads @type and the fields listed here. Set all
 * other fields to 0. Mechanisms that are not listed have no parameters.
 *
 *   PSS, OAEP                @hash, @mgf; PSS @salt_size; OAEP @label
 *   AES-CBC, CTR             @iv; CTR @counter_bits, 1 to 128, 0 for 128
 *   AES-GCM, AES-CCM         @iv, @aad, @tag_bits; CCM @key_bits: of the data, 0 if not known
 *   RSA_AES_KEY_WRAP         as OAEP, and @key_bits of the AES key: 128, 192 or 256
 *   ECDH                     @kdf (CKD_NULL or CKD_SHA*_KDF), @public_data (the other side's point,
 *                            raw or in an OCTET STRING), with a KDF @shared_data
 *   HKDF                     @hash, @extract, @expand, @info, @hkdf_salt or @hkdf_salt_key
 *   AES_*_ENCRYPT_DATA       @shared_data: the data; CBC @iv
 *   CONCATENATE_*, XOR_*     @shared_data; CONCATENATE_BASE_AND_KEY @hkdf_salt_key: the second key
 *   EXTRACT_KEY_FROM_KEY     @key_bits: the index of the first bit
 *   SP800_108_*              @hash: the PRF, an HMAC or CKM_AES_CMAC; @iv of the feedback mode;
 *                            @info: the pieces of the PRF's input. Each piece is u8
 *                            CK_SP800_108_*, u8 form (1: little-endian, 2: the length counts whole
 *                            outputs), u16 size (little-endian), and the bytes of a BYTE_ARRAY. The
 *                            size of a number is 1 to 8 bytes. The size of the iteration variable
 *                            is 0 except in counter mode.
 *   ML-DSA, SLH-DSA          @context (at most 255 bytes), @hedge; with CKM_HASH_ML_DSA and
 *                            CKM_HASH_SLH_DSA @hash: how the caller has hashed the data
 */
struct quadhsm_mechanism {
    uint64_t type; /* CKM_* */
    uint64_t hash, mgf;
    __extension__ union {
        uint32_t salt_size; /* bytes */
        uint32_t hedge;
    };
    uint32_t tag_bits;
    const void *iv;
    size_t iv_size;
    const void *aad;
    size_t aad_size;
    __extension__ union {
        const void *label;
        const void *context;
    };
    __extension__ union {
        size_t label_size;
        size_t context_size;
    };
    uint32_t counter_bits;
    uint32_t key_bits;
    uint64_t kdf;
    const void *public_data;
    size_t public_data_size;
    const void *shared_data;
    size_t shared_data_size;
    bool extract, expand;
    const void *hkdf_salt;
    size_t hkdf_salt_size;
    const struct quadhsm_object *hkdf_salt_key; /* instead of @hkdf_salt, or NULL */
    const void *info;
    size_t info_size;
};
/* These functions make the most common mechanisms. They set all other fields to 0.
 *
 * quadhsm_mechanism_of() is for mechanisms without parameters: QUADHSM_CKM_ECDSA_SHA256,
 * QUADHSM_CKM_EDDSA, QUADHSM_CKM_SHA256_HMAC, QUADHSM_CKM_SHA256_RSA_PKCS, and those that generate
 * keys. */
QUADHSM_API struct quadhsm_mechanism quadhsm_mechanism_of(uint64_t type);
/* RSA-PSS signatures and RSA-OAEP encryption. @hash is QUADHSM_CKM_SHA256 or another hash, and is
 * also used for the mask. The PSS mechanism hashes the data itself, and its salt is as long as the
 * hash. If @hash is not a hash, the call that uses the mechanism fails with EPARAMETER. */
QUADHSM_API struct quadhsm_mechanism quadhsm_mechanism_pss(uint64_t hash);
QUADHSM_API struct quadhsm_mechanism quadhsm_mechanism_oaep(uint64_t hash);
/* AES-GCM with a tag of 128 bits, which follows the ciphertext. Never use an IV twice with the same
 * key. Random IVs of 12 bytes from quadhsm_random() are safe for 2^32 messages.
 * Owns: the mechanism borrows @iv and @aad. */
QUADHSM_API struct quadhsm_mechanism quadhsm_mechanism_gcm(const void *iv, size_t iv_size,
                                                           const void *aad, size_t aad_size);
/* AES-GCM with a random IV that the node chooses, for 1 MiB less 28 bytes. The ciphertext begins
 * with the IV of 12 bytes and ends with the tag of 16. Only this form encrypts in a partition with
 * the rule fips. A node of an older version answers EPARAMETER. Owns: the mechanism borrows @aad.
 */
QUADHSM_API struct quadhsm_mechanism quadhsm_mechanism_gcm_random(const void *aad, size_t aad_size);
/* Generate a secret key.
 * Errors: those of quadhsm_create(), EMECHANISM, EPARAMETER. */
QUADHSM_API int quadhsm_generate(struct quadhsm_token *token,
                                 const struct quadhsm_mechanism *mechanism,
                                 const struct quadhsm_attribute *attributes, size_t count,
                                 struct quadhsm_object **ret_object);
/* Generate a key pair.
 * Errors: as above. */
QUADHSM_API int
quadhsm_generate_pair(struct quadhsm_token *token, const struct quadhsm_mechanism *mechanism,
                      const struct quadhsm_attribute *public_attributes, size_t public_count,
                      const struct quadhsm_attribute *private_attributes, size_t private_count,
                      struct quadhsm_object **ret_public, struct quadhsm_object **ret_private);
/* Change attributes of an object. *ret_object is the changed object. For a session object, use it
 * in place of @object from now on.
 * Errors: ENOTFOUND, ETEMPLATE, EATTRIBUTE, EATTRVALUE, EREADONLY, ELIMIT, ENOLOGIN. */
QUADHSM_API int quadhsm_set_attributes(struct quadhsm_token *token,
                                       const struct quadhsm_object *object,
                                       const struct quadhsm_attribute *attributes, size_t count,
                                       struct quadhsm_object **ret_object);
/* Copy an object. The copy differs from it in @attributes.
 * Errors: as above. */
QUADHSM_API int quadhsm_copy(struct quadhsm_token *token, const struct quadhsm_object *object,
                             const struct quadhsm_attribute *attributes, size_t count,
                             struct quadhsm_object **ret_object);
/* Destroy a token object. A session object needs only quadhsm_object_free().
 * Errors: ENOTFOUND, EREADONLY (its CKA_DESTROYABLE is false), ENOLOGIN. */
QUADHSM_API int quadhsm_destroy(struct quadhsm_token *token,
                                const uint8_t id[QUADHSM_OBJECT_ID_SIZE]);

/* ---- use ---- */

/* Each of these calls is one complete operation with a key. HMAC, CMAC, EdDSA and mechanisms that
 * hash the data accept data of any size (Ed448: up to 64 MiB). AES-GCM accepts 1 GiB, all other
 * mechanisms 1 MiB. For more than 1 MiB at least one node must run a version that accepts data in
 * parts; otherwise the error is EUNSUPPORTED.
 *
 * @room is the size of the caller's buffer. *ret_size is the number of bytes written. With EROOM it
 * is the size that is needed.
 * Errors: EROOM, EMECHANISM, EPARAMETER, EKEYTYPE, EKEYUSE, EKEYSIZE, ENOTFOUND, ENOLOGIN, EPOLICY,
 *   EAPPROVAL, EUNRECORDED; sign and encrypt also EDATA, EDATASIZE; verify ESIGNATURE,
 *   ESIGNATURESIZE; decrypt ECIPHERTEXT, ECIPHERTEXTSIZE. */
QUADHSM_API int quadhsm_sign(struct quadhsm_token *token, const struct quadhsm_object *key,
                             const struct quadhsm_mechanism *mechanism, const void *data,
                             size_t data_size, void *signature, size_t room, size_t *ret_size);
QUADHSM_API int quadhsm_verify(struct quadhsm_token *token, const struct quadhsm_object *key,
                               const struct quadhsm_mechanism *mechanism, const void *data,
                               size_t data_size, const void *signature, size_t signature_size);
QUADHSM_API int quadhsm_encrypt(struct quadhsm_token *token, const struct quadhsm_object *key,
                                const struct quadhsm_mechanism *mechanism, const void *data,
                                size_t data_size, void *out, size_t room, size_t *ret_size);
QUADHSM_API int quadhsm_decrypt(struct quadhsm_token *token, const struct quadhsm_object *key,
                                const struct quadhsm_mechanism *mechanism, const void *data,
                                size_t data_size, void *out, size_t room, size_t *ret_size);

/* A receipt proves one use of a key to anybody who has the cluster's public audit key (`quadhsm
 * audit receipt`). Call quadhsm_want_receipt() before a signature or decryption of at most 1 MiB,
 * and quadhsm_take_receipt() after it, in the same thread. Each receipt can be taken once.
 * Errors: ENOTFOUND (the call failed, or the node's version is too old), ENOMEM.
 * Owns: release *ret_receipt with quadhsm_free(). */
QUADHSM_API void quadhsm_want_receipt(void);
QUADHSM_API int quadhsm_take_receipt(void **ret_receipt, size_t *ret_size);

/* The audit events of this thread's calls get @text as their reference, until the next call of this
 * function. Use the id that your own caller gave its request. NULL or "" means none. A longer text
 * is cut to QUADHSM_REFERENCE_SIZE_MAX bytes, and each byte that is not printable ASCII becomes
 * '?'. Owns: the library copies the text. */
#define QUADHSM_REFERENCE_SIZE_MAX 128
QUADHSM_API void quadhsm_set_reference(const char *text);

/* ---- names and versions (doc/guides/rotation.md) ---- */

/* A name is unique in its partition, and stands for numbered versions of a key. Each version is an
 * ordinary key or key pair. The newest version encrypts and signs, and older ones decrypt and
 * verify. A name has 1 to QUADHSM_NAME_SIZE_MAX letters, digits, '_', '-' and '.'.
 *
 * To make a name, put QUADHSM_CKA_NAME into the attributes of a new secret or private token key.
 * The call fails with EEXIST if the name is taken. With QUADHSM_CKA_VERSION, the new key becomes
 * that version of a new or existing name, which imports the versions of another system.
 *
 * The settings of a name are the attributes of a data object, its name object. Change them with
 * quadhsm_set_attributes(). All these functions need a login, and fail with EUNSUPPORTED while a
 * node runs a version without names. */
#define QUADHSM_NAME_SIZE_MAX 128
#define QUADHSM_VERSIONS_MAX 100000

/* Read the name object of @name, or those of all names in the order in which they were made.
 * Errors: ENOTFOUND, EINVAL (@name cannot be a name), ENOLOGIN.
 * Owns: release the results with quadhsm_object_free() and quadhsm_objects_free(). */
QUADHSM_API int quadhsm_find_name(struct quadhsm_token *token, const char *name,
                                  struct quadhsm_object **ret_name);
QUADHSM_API int quadhsm_find_names(struct quadhsm_token *token, struct quadhsm_object ***ret_list,
                                   size_t *ret_count);
/* Read the secret or private key of each version that exists, the lowest version first.
 * Errors and Owns: as above. */
QUADHSM_API int quadhsm_find_versions(struct quadhsm_token *token, const char *name,
                                      struct quadhsm_object ***ret_list, size_t *ret_count);
/* Make an existing secret or private token key version 1 of a new name. @public_key is the other
 * half of a private key, or NULL.
 * Errors: EEXIST, ENOTFOUND, EINVAL, EKEYTYPE, EREADONLY (the key has a name, or CKA_MODIFIABLE is
 *   false), ELIMIT, ENOLOGIN, EAPPROVAL.
 * Owns: release *ret_name with quadhsm_object_free(), also in the next function. */
QUADHSM_API int quadhsm_name_key(struct quadhsm_token *token, const struct quadhsm_object *key,
                                 const struct quadhsm_object *public_key, const char *name,
                                 struct quadhsm_object **ret_name);
/* Generate the next version, with the attributes of the newest one. If @revision is not 0, the name
 * object must have this revision.
 * Errors: ENOTFOUND, EINVAL, ECONFLICT, EKEYUSE (disabled), ELIMIT, EPOLICY, ENOLOGIN, EAPPROVAL.
 */
QUADHSM_API int quadhsm_rotate(struct quadhsm_token *token, const char *name, uint64_t revision,
                               struct quadhsm_object **ret_name);

enum quadhsm_use_kind { QUADHSM_SIGN, QUADHSM_VERIFY, QUADHSM_ENCRYPT, QUADHSM_DECRYPT };
struct quadhsm_use {
    enum quadhsm_use_kind kind;
    const char *name;
    uint32_t version; /* 0: the newest */
    const struct quadhsm_mechanism *mechanism;
    const void *data; /* at most 1 MiB */
    size_t data_size;
    const void *signature; /* only for QUADHSM_VERIFY */
    size_t signature_size;
};
struct quadhsm_used {
    size_t size; /* bytes written; with EROOM the size that is needed */
    uint32_t version;
    uint8_t id[QUADHSM_OBJECT_ID_SIZE]; /* of the key that was used */
    uint64_t created_unix_s;            /* of the version */
};
/* Use a key by its name, with one request. For a key pair, the node verifies and encrypts with the
 * public key. An HMAC mechanism uses the version's HMAC key (QUADHSM_CKA_WITH_HMAC), unless the
 * version is a generic secret itself. Before the call fails with ENOTFOUND, it asks a majority of
 * the nodes, if there is one.
 * Errors: those of quadhsm_sign() and the like, EINVAL; EKEYUSE also for a version that is too old
 *   or whose state forbids the use. */
QUADHSM_API int quadhsm_use_name(struct quadhsm_token *token, const struct quadhsm_use *use,
                                 void *out, size_t room, struct quadhsm_used *ret_used);

/* ---- many uses in one call (doc/guides/bulk.md) ---- */

/* Set the fields that you do not need to zero. */
struct quadhsm_item {
    struct quadhsm_use use;           /* its name is NULL if there is @key */
    const struct quadhsm_object *key; /* NULL: the key is use.name */
    void *out;                        /* may be use.data; not needed for QUADHSM_VERIFY */
    size_t room;
    const char *reference; /* for its audit event; NULL or "": that of quadhsm_set_reference() */
    char *detail;          /* if not NULL, it receives the details of this item's error, or "" */
    size_t detail_room;

    /* The call sets these in each item, also if it fails. */
    int error;
    struct quadhsm_used used; /* with @key, only its size */
};
/* Sign, verify, encrypt or decrypt any number of items, with far fewer round trips than single
 * calls need. The items may differ in kind, key and mechanism, and run in any order. Each gets the
 * result that its single call would give, and counts as one use for rules, rate limits, approvals
 * and the audit trail. A failed item does not stop the others.
 *
 * The library sends the items in requests of up to 256, and repeats unanswered items at another
 * node. The timeout and the deadline apply to each request. If no node gives a result for any
 * item of a request, all items that are left get that error. A PIN of quadhsm_login_context() is
 * only for the first item. There are no receipts. Nodes of an older version get one request for
 * each item.
 *
 * Returns 0 if all items have succeeded, and otherwise the error of the first one that has not. */
QUADHSM_API int quadhsm_use_many(struct quadhsm_token *token, struct quadhsm_item *items,
                                 size_t count);

/* ---- states and tags ---- */

/* The states of a key, with the numbers of KMIP. A key without QUADHSM_CKA_STATE is active. A state
 * only ever changes to a higher number. A pre-active key does nothing. A deactivated or compromised
 * key only decrypts, unwraps, decapsulates and verifies. */
enum quadhsm_state {
    QUADHSM_PRE_ACTIVE = 1,
    QUADHSM_ACTIVE = 2,
    QUADHSM_DEACTIVATED = 3,
    QUADHSM_COMPROMISED = 4
};
/* Like quadhsm_set_attributes() for a token object, but only if the object in the cluster still has
 * the revision of @object.
 * Errors: also ECONFLICT; read the object again. */
QUADHSM_API int quadhsm_set_attributes_if(struct quadhsm_token *token,
                                          const struct quadhsm_object *object,
                                          const struct quadhsm_attribute *attributes, size_t count,
                                          struct quadhsm_object **ret_object);
/* Set QUADHSM_CKA_STATE of a key, or QUADHSM_CKA_DISABLED of a key or a name object. A disabled key
 * does nothing until it is enabled again.
 * Errors and Owns: as quadhsm_set_attributes(); EAPPROVAL. */
QUADHSM_API int quadhsm_set_state(struct quadhsm_token *token, const struct quadhsm_object *key,
                                  enum quadhsm_state state, struct quadhsm_object **ret_object);
QUADHSM_API int quadhsm_set_enabled(struct quadhsm_token *token,
                                    const struct quadhsm_object *object, bool enabled,
                                    struct quadhsm_object **ret_object);

/* The types of tags, with the numbers of KMIP. Numbers are big-endian. */
enum quadhsm_tag_type {
    QUADHSM_TAG_STRUCTURE = 1,
    QUADHSM_TAG_INTEGER = 2,      /* 4 bytes */
    QUADHSM_TAG_LONG_INTEGER = 3, /* 8 bytes */
    QUADHSM_TAG_BIG_INTEGER = 4,
    QUADHSM_TAG_ENUMERATION = 5, /* 4 bytes */
    QUADHSM_TAG_BOOLEAN = 6,     /* 8 bytes */
    QUADHSM_TAG_TEXT = 7,
    QUADHSM_TAG_BYTES = 8,
    QUADHSM_TAG_DATE_TIME = 9, /* 8 bytes */
    QUADHSM_TAG_INTERVAL = 10  /* 4 bytes */
};
/* Several tags of an object may have the same name. */
struct quadhsm_tag {
    const char *name; /* 1 to 255 bytes, with a final NUL */
    enum quadhsm_tag_type type;
    const void *value;
    size_t size;
};
/* All tags of an object have at most this size. Each takes 5 bytes more than its parts. */
#define QUADHSM_TAGS_SIZE_MAX 8192
/* A text with this name is a name of the object, as in KMIP. Searches for it are quick, and a
 * change fails with EEXIST if another object of the partition has the same text. An object has at
 * most QUADHSM_TAG_NAMES_MAX of them, and none if it has versions. */
#define QUADHSM_TAG_NAME "Name"
#define QUADHSM_TAG_NAMES_MAX 16
#define QUADHSM_TAG_GROUP "Object Group" /* as in KMIP; the nodes treat it like any other tag */
/* Make the attribute QUADHSM_CKA_TAGS, which replaces all tags of an object. In a search it matches
 * the objects that have at least these tags.
 * Errors: EINVAL, ELIMIT.
 * Owns: the attribute borrows @room. */
QUADHSM_API int quadhsm_tags(const struct quadhsm_tag *tags, size_t count,
                             uint8_t room[QUADHSM_TAGS_SIZE_MAX],
                             struct quadhsm_attribute *ret_attribute);
/* Read the tag at @index. Returns false if the object has no more than @index tags.
 * Owns: the object owns the name and the value. */
QUADHSM_API bool quadhsm_object_tag(const struct quadhsm_object *object, size_t index,
                                    struct quadhsm_tag *ret_tag);

/* ---- handing out a key (doc/guides/hand-out.md) ---- */

/* Get the bytes of the secret key @id, for a program that encrypts by itself. The key must have
 * been created or generated with QUADHSM_CKA_HAND_OUT, and its partition must have the rule
 * hand-out. No other key can get this flag. The node records each call before it answers. @room
 * and *ret_size are as in quadhsm_sign(). Before the call fails with ENOTFOUND, it asks a majority
 * of the nodes, if there is one.
 * Errors: ENOTFOUND, EUNEXTRACTABLE (the key lacks the flag), EPOLICY, EKEYUSE (disabled), EROOM,
 *   ENOLOGIN, EAPPROVAL (the key has QUADHSM_CKA_APPROVAL), EUNRECORDED.
 * Owns: release *ret_object with quadhsm_object_free(); @ret_object may be NULL. Wipe @out. */
QUADHSM_API int quadhsm_hand_out(struct quadhsm_token *token,
                                 const uint8_t id[QUADHSM_OBJECT_ID_SIZE], void *out, size_t room,
                                 size_t *ret_size, struct quadhsm_object **ret_object);

/* ---- wrapping, unwrapping and deriving keys ---- */

/* Export @key, encrypted by @wrapping. A secret key is wrapped as its bytes, a private key as
 * PKCS#8 DER. @room and *ret_size are as in quadhsm_sign(). (PKCS#11 v3.0, 5.18.3)
 * Errors: those of quadhsm_encrypt(), EUNEXTRACTABLE, ENOTWRAPPABLE, EPOLICY, EKEYSIZE,
 *   EWRAPTEMPLATE (the key does not match CKA_WRAP_TEMPLATE of @wrapping). */
QUADHSM_API int quadhsm_wrap(struct quadhsm_token *token, const struct quadhsm_object *wrapping,
                             const struct quadhsm_mechanism *mechanism,
                             const struct quadhsm_object *key, void *out, size_t room,
                             size_t *ret_size);
/* Import a wrapped key. It gets @attributes and those of CKA_UNWRAP_TEMPLATE of @unwrapping, which
 * must not contradict each other. For a token object, @attributes must contain CKA_TOKEN. (PKCS#11
 * v3.0, 5.18.4)
 * Errors: those of quadhsm_create(), EWRAPPED, EWRAPPEDSIZE, EMECHANISM, EPARAMETER, EKEYTYPE,
 *   EKEYUSE. */
QUADHSM_API int quadhsm_unwrap(struct quadhsm_token *token, const struct quadhsm_object *unwrapping,
                               const struct quadhsm_mechanism *mechanism, const void *wrapped,
                               size_t wrapped_size, const struct quadhsm_attribute *attributes,
                               size_t count, struct quadhsm_object **ret_object);
/* Derive a key from @base. Its attributes are as in quadhsm_unwrap(), with CKA_DERIVE_TEMPLATE of
 * @base. (PKCS#11 v3.0, 5.18.5)
 * Errors: those of quadhsm_create(), EMECHANISM, EPARAMETER, EKEYTYPE, EKEYUSE. */
QUADHSM_API int quadhsm_derive(struct quadhsm_token *token, const struct quadhsm_object *base,
                               const struct quadhsm_mechanism *mechanism,
                               const struct quadhsm_attribute *attributes, size_t count,
                               struct quadhsm_object **ret_object);

/* Agree on a secret with the owner of the ML-KEM public key @key. The mechanism is CKM_ML_KEM. The
 * secret has 32 bytes and becomes a new secret key with @attributes, such as an AES key. Send the
 * ciphertext to the other side, which gets the same secret with quadhsm_decapsulate(). @room and
 * *ret_size are as in quadhsm_sign(); with EROOM there is no new key. (PKCS#11 v3.2,
 * C_EncapsulateKey)
 * Errors: those of quadhsm_create(), EMECHANISM, EPARAMETER, EKEYTYPE, EKEYUSE, EROOM. */
QUADHSM_API int quadhsm_encapsulate(struct quadhsm_token *token, const struct quadhsm_object *key,
                                    const struct quadhsm_mechanism *mechanism,
                                    const struct quadhsm_attribute *attributes, size_t count,
                                    void *ciphertext, size_t room, size_t *ret_size,
                                    struct quadhsm_object **ret_object);
/* Get the secret from its ciphertext, with the private key. A ciphertext that was changed gives
 * another secret and no error, as FIPS 203 demands.
 * Errors: those of quadhsm_create(), EMECHANISM, EPARAMETER, EKEYTYPE, EKEYUSE, ECIPHERTEXTSIZE. */
QUADHSM_API int quadhsm_decapsulate(struct quadhsm_token *token, const struct quadhsm_object *key,
                                    const struct quadhsm_mechanism *mechanism,
                                    const void *ciphertext, size_t ciphertext_size,
                                    const struct quadhsm_attribute *attributes, size_t count,
                                    struct quadhsm_object **ret_object);

/* Get 1 to 65,536 random bytes from a node.
 * Errors: EINVAL. */
QUADHSM_API int quadhsm_random(struct quadhsm *handle, void *out, size_t size);

#ifdef __cplusplus
}

/* For quadhsm_number(), because C++ has no compound literals. */
template <uint64_t number> struct quadhsm_constant {
    static const uint8_t value[8];
};
template <uint64_t number>
const uint8_t quadhsm_constant<number>::value[8] = {
    static_cast<uint8_t>(number),       static_cast<uint8_t>(number >> 8),
    static_cast<uint8_t>(number >> 16), static_cast<uint8_t>(number >> 24),
    static_cast<uint8_t>(number >> 32), static_cast<uint8_t>(number >> 40),
    static_cast<uint8_t>(number >> 48), static_cast<uint8_t>(number >> 56)};
#endif

#endif
