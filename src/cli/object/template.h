/* Translates the command's arguments, such as "rsa:2048", into a mechanism and templates, and
 * decides which uses a type of key has. No network. Thread: one. */
#ifndef QH_CLI_OBJECT_TEMPLATE_H
#define QH_CLI_OBJECT_TEMPLATE_H

#include "base/err.h"
#include "cli/object/attrlist.h"
#include "crypto/key/parts.h"

#define KEYPLAN_ID_SIZE_MAX 64u
#define KEYPLAN_ID_RULE "an id is 1 to 64 bytes in hexadecimal: write for example --id 01a0"

struct keyplan_id {
    uint8_t bytes[KEYPLAN_ID_SIZE_MAX];
    size_t size;
};

/* A request to generate a key. Attributes point into the struct and to the caller's texts, so the
 * struct must not be moved. */
struct keyplan {
    struct quadhsm_mechanism mechanism;
    bool pair;
    bool slow;               /* generating it takes a while */
    struct attrlist first;   /* template of the secret key, or of the public key */
    struct attrlist private; /* template of the private key of a pair */
    struct keyplan_id id;    /* empty: the cluster sets the id */
};

/* @type is rsa:2048, ec:P-256, ed25519, x25519, aes:256, hmac:256, ml-dsa-65 ..., in any usual
 * spelling. If @id_hex is NULL, a secret key gets a random id. A pair gets one that the cluster
 * computes from the key. Errors: QH_EINVAL; *ret_problem says what to write. The plan points to
 * @label. */
QH_RESULT keyplan_generate(const char *type, const char *label, const char *id_hex,
                           bool extractable, struct keyplan *ret_plan, const char **ret_problem);

bool keyplan_is_type(const char *text);

/* Returns false if @hex breaks KEYPLAN_ID_RULE. */
bool keyplan_read_id(const char *hex, struct keyplan_id *ret_id);
/* Eight random bytes. */
struct keyplan_id keyplan_random_id(void);

/* Add all attributes for uses, true or false, for an object of this class and CKK_*. @sign_only is
 * for an RSA pair that does not encrypt. */
void keyplan_add_uses(struct attrlist *list, uint64_t object_class, uint64_t key_type,
                      bool sign_only);
/* The same for a key that is too weak for anything new (object_is_weak() in hsm/object.h). */
void keyplan_add_opening_uses(struct attrlist *list, uint64_t object_class);
/* Add CKA_TOKEN and, except for public keys, that it is private, sensitive, and extractable or
 * not. */
void keyplan_add_protection(struct attrlist *list, uint64_t object_class, bool extractable);
/* Add the attributes that have the value of a public key. They point into @public. */
void keyplan_add_public(struct attrlist *list, uint64_t key_type, const struct key_public *public);

/* "P-256", from CKA_EC_PARAMS in any form. NULL if the curve is not supported. */
const char *keyplan_curve_name(struct bytes ec_params);

#endif
