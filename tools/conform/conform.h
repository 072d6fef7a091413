/* Gives the steps of qh-conform the module, templates, and keys that both the token and OpenSSL
 * have. The program has one thread. */
#ifndef QH_TOOLS_CONFORM_H
#define QH_TOOLS_CONFORM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <openssl/evp.h>

#include "base/cryptoki.h"
#include "tools/conform/options.h"
#include "tools/conform/report.h"

#define BUFFER_SIZE 51200u /* for signatures of SLH-DSA */
#define NO_ATTRIBUTE CK_UNAVAILABLE_INFORMATION
#define SLOTS_MAX 1024u
#define MECHANISMS_MAX 4096u
#define EXIT_STEP_ABANDONED 99 /* exit status of a worker */

/* ---- the module (module.c) ---- */

struct conform {
    CK_FUNCTION_LIST_3_0 *functions;
    bool version_3; /* If false, the functions of version 3.0 are NULL. */
    CK_SLOT_ID slot;
    CK_SESSION_HANDLE session; /* Each step gets a new R/W session of the user. */
    CK_SESSION_HANDLE home;    /* This session keeps the login and the cached key pairs. */
    CK_MECHANISM_TYPE mechanisms[MECHANISMS_MAX];
    CK_ULONG mechanism_count;
    CK_FLAGS uses;             /* the flags to exercise of the current mechanism */
    bool short_buffers;        /* Calls are also tried with a buffer that is too short. */
    unsigned long long run_id; /* a random number for the labels of objects */
};
extern struct conform conform;
#define P11 (conform.functions)

/* These five functions end the run with a message if they fail. */
void module_load(void);
void module_open(void);
void module_log_in(CK_USER_TYPE user);
void module_renew_session(void);
CK_SLOT_ID module_find_token(const char *label, const char *option);
CK_RV module_initialize(void);
/* Closes all sessions. The next step gets a new one. */
CK_RV module_log_out(void);
void module_close(void);
/* Ends this worker. A new worker continues with the next step. */
_Noreturn void abandon_step(void);
/* Ends all operations of the session. */
void end_operations(void);
/* Ends at least @operations. */
void cancel(CK_FLAGS operations);

enum need {
    QUADHSM = 1, /* The check is about a choice that the standard leaves to the token. */
    VERSION_3 = 2,
    SO_PIN = 4,
    WRONG_PINS = 8,
    DESTROY_PROFILE = 16,
    ERASE_TOKEN = 32,
};
/* If something is missing, these two functions skip the current subject and return false. */
bool need(unsigned needs);
bool need_mechanism(CK_MECHANISM_TYPE type);
bool is_listed(CK_MECHANISM_TYPE type);
/* Tells whether the current mechanism has all of these flags. */
bool has_uses(CK_FLAGS uses);

/* ---- subjects (check.c) ---- */

/* Begins a subject. No operation may be active. */
void about(const char *format, ...) PRINTF(1);
/* Fails and abandons the step unless the condition holds. */
void must(bool holds, const char *what);

/* ---- templates and attributes (check.c) ---- */

struct template
{
    CK_ATTRIBUTE list[32];
    CK_ULONG numbers[32];
    CK_BBOOL flags[32];
    CK_ULONG count;
};
void template_start(struct template *template);
void put_bytes(struct template *template, CK_ATTRIBUTE_TYPE type, void *value, size_t size);
void put_flag(struct template *template, CK_ATTRIBUTE_TYPE type, bool value);
void put_number(struct template *template, CK_ATTRIBUTE_TYPE type, CK_ULONG value);
/* Adds CK_TRUE for each type up to NO_ATTRIBUTE. */
void put_flags(struct template *template, const CK_ATTRIBUTE_TYPE *types);

/* Each token object gets one of these labels. They contain the random number of the run, so no
 * search finds an object of somebody else. */
enum label { LABEL_OTHER, LABEL_KEPT, LABEL_RENAMED, LABEL_SESSIONS, LABEL_TRUST, LABELS };
void put_label(struct template *template, enum label label);
#define FOUND_MAX 16u
#define ANY_CLASS CK_UNAVAILABLE_INFORMATION
/* Returns the number of objects with the label and class. */
CK_ULONG find_own(enum label label, CK_OBJECT_CLASS object_class,
                  CK_OBJECT_HANDLE found[FOUND_MAX]);
/* Destroys the remaining objects that have one of these labels. */
void destroy_own_objects(void);

CK_OBJECT_HANDLE create(struct template *template, const char *what);
void destroy(CK_OBJECT_HANDLE object);
/* Returns the size, or 0 after a failed check. @out has BUFFER_SIZE bytes. */
size_t read_bytes(CK_OBJECT_HANDLE object, CK_ATTRIBUTE_TYPE type, uint8_t *out);
/* Returns NO_ATTRIBUTE if the object lacks the attribute. Flags are 0 and 1. */
CK_ULONG read_number(CK_OBJECT_HANDLE object, CK_ATTRIBUTE_TYPE type);
CK_RV set_flag(CK_OBJECT_HANDLE object, CK_ATTRIBUTE_TYPE type, bool value);

/* ---- calls (check.c); C_xInit has been called ---- */

/* Queries the size, makes the call, and checks that the operation has ended. */
size_t one_shot(const char *name, CK_C_Encrypt call, uint8_t *in, size_t in_size, uint8_t *out);
/* Encrypts or decrypts in parts of many sizes. */
size_t many_parts(const char *name, CK_C_EncryptUpdate update, CK_C_EncryptFinal final, uint8_t *in,
                  size_t in_size, uint8_t *out);
/* Gives parts of many sizes to C_SignUpdate, C_DigestUpdate or a similar function. */
bool feed_parts(const char *name, CK_C_SignUpdate update, uint8_t *in, size_t in_size);
/* Queries the size of the result and ends an operation after feed_parts(). */
size_t last_part(const char *name, CK_C_SignFinal final, uint8_t *out);

/* ---- keys (keys.c) ---- */

enum kind {
    RSA_2048,
    RSA_3072,
    P_256,
    P_384,
    P_521,
    K_256,
    P_224,
    BRAINPOOL_256,
    BRAINPOOL_512,
    ED_25519,
    ED_448,
    X_25519,
    X_448,
    KINDS
};

struct pair {
    CK_OBJECT_HANDLE public, private;
    EVP_PKEY *pkey; /* only the public key if the token generated the pair */
};
const char *kind_name(enum kind kind);
CK_KEY_TYPE kind_type(enum kind kind);
size_t kind_signature_size(enum kind kind);
/* If the token refuses to make such a pair, these two functions skip the current subject and return
 * false. */
bool need_generated(enum kind kind);
bool need_imported(enum kind kind);
/* These two functions return cached session objects, or abandon the step. */
const struct pair *pair_generated(enum kind kind);
const struct pair *pair_imported(enum kind kind);
/* These two functions add the attributes of one half of OpenSSL's key. */
void put_private(struct template *template, enum kind kind, EVP_PKEY *pkey);
void put_public(struct template *template, enum kind kind, EVP_PKEY *pkey);
/* Adds CKA_EC_PARAMS. */
void put_curve(struct template *template, enum kind kind);
/* Imports a readable key with all uses. Skips the subject if the token refuses the key. */
CK_OBJECT_HANDLE secret_import(CK_KEY_TYPE type, uint8_t *value, size_t size);
void pairs_close(void);

/* ---- OpenSSL's side ---- */

const char *digest_name(CK_MECHANISM_TYPE hash); /* such as "SHA256"; NULL if unknown */
/* Returns the mechanism with this program's usual parameter, in a static buffer. */
CK_MECHANISM *usual_mechanism(CK_MECHANISM_TYPE type);
/* Changes the usual OAEP to SHA-1 without a label if the token refuses SHA-256 with a label. */
void choose_oaep(void);
/* These two functions use the parameters of usual_mechanism(). They return the size, or -1. */
long aes_crypt(CK_MECHANISM_TYPE type, bool encrypt, const uint8_t *key, size_t key_size,
               const uint8_t *in, size_t in_size, uint8_t *out);
long rsa_crypt(CK_MECHANISM_TYPE type, bool encrypt, EVP_PKEY *pkey, const uint8_t *in,
               size_t in_size, uint8_t *out);

/* ---- exercises ---- */

void exercise_mechanism(CK_MECHANISM_TYPE type);
/* Each exercise returns the flags that it covers, or 0 if it does not know the mechanism. */
CK_FLAGS exercise_digest(CK_MECHANISM_TYPE type);
CK_FLAGS exercise_sign(CK_MECHANISM_TYPE type);
CK_FLAGS exercise_mac(CK_MECHANISM_TYPE type, const CK_MECHANISM_INFO *info);
CK_FLAGS exercise_cipher(CK_MECHANISM_TYPE type);
CK_FLAGS exercise_message_cipher(CK_MECHANISM_TYPE type);
CK_FLAGS exercise_wrap(CK_MECHANISM_TYPE type);
CK_FLAGS exercise_derive(CK_MECHANISM_TYPE type);
CK_FLAGS exercise_post_quantum(CK_MECHANISM_TYPE type);
CK_FLAGS exercise_generate(CK_MECHANISM_TYPE type, const CK_MECHANISM_INFO *info);

/* The exercises of signatures and MACs describe their input with this struct. */
struct signing {
    CK_MECHANISM *mechanism;
    CK_OBJECT_HANDLE sign_key, verify_key;
    uint8_t *data;
    size_t data_size, signature_size;
    bool parts; /* The mechanism allows several parts. */
};
#define SIGNING_FLAGS \
    (CKF_SIGN | CKF_VERIFY | CKF_MESSAGE_SIGN | CKF_MESSAGE_VERIFY | CKF_MULTI_MESSAGE)
enum { WAY_WHOLE, WAY_PARTS, WAY_MESSAGE, WAY_MESSAGE_PARTS, SIGN_WAYS };
extern const char *const way_names[SIGN_WAYS];
bool can_sign(const struct signing *signing, unsigned way);
/* Returns the size of the signature, or 0. */
size_t token_sign(const struct signing *signing, unsigned way, uint8_t *out);
/* Checks that each way accepts the signature and refuses changed signatures and data. */
void token_verify(const struct signing *signing, uint8_t *signature);

/* ---- the rules ---- */

#define RULE_MECHANISMS_MAX 4u

/* A rule is a step that does not belong to one mechanism. */
struct rule {
    const char *name; /* NULL at the end of a table */
    void (*run)(void);
    unsigned needs;                                    /* bits of enum need */
    CK_MECHANISM_TYPE mechanisms[RULE_MECHANISMS_MAX]; /* needed mechanisms, up to the first 0 */
};
extern const struct rule attribute_rules[], call_rules[], derive_rules[], edge_rules[],
    keep_rules[], nested_rules[], object_rules[], session_rules[], tolerance_rules[],
    version32_rules[], wrap_rules[];

/* Checks that the module refuses a call before C_Initialize. */
void expect_uninitialized(void);

#endif
