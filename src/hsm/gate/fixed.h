/* The rule of fixed keys. No verdict depends on a key's past, so a check of single steps covers all
 * sequences of them.
 *
 *   1. A fixed key needs a login, and never shows its value.
 *   2. No copy or derivation puts its bytes into another object.
 *   3. It leaves only if it was made extractable, and only by OAEP or CKM_RSA_AES_KEY_WRAP under a
 *      stored public key that the partition officer trusts.
 *   4. It does only the operations of its purpose, which never changes.
 *   5. Under the partition's rule fixed-keys, every stored secret or private key is fixed, except
 *      those that were made to be handed out.
 *
 * The gate (node/object/key_gate.h) checks the login. Pure. Thread: any. */
#ifndef QH_HSM_GATE_FIXED_H
#define QH_HSM_GATE_FIXED_H

#include "hsm/amendment.h"
#include "hsm/gate/group.h"

/* The purpose that binds @key, or PURPOSE_NONE. With @fixes_all, sentence 5 applies. */
enum purpose fixed_purpose(const struct object *key, bool fixes_all);

struct fixed_use {
    enum object_use use;
    const struct mech_params *params; /* NULL for reading, copying and handing out */
    struct bytes data;                /* as for group_of() */
    const struct object *wrapping;    /* only for OBJECT_EXPORT */
};

/* May @key do this with @purpose? PURPOSE_NONE allows all. Errors, with *ret_why: QH_EKEYUSE,
 * QH_EREADONLY (a copy), QH_EUNEXTRACTABLE, QH_ENOTWRAPPABLE, QH_EPARAMETER (an IV of zeroes). */
QH_RESULT fixed_may(const struct object *key, enum purpose purpose, const struct fixed_use *use,
                    const char **ret_why);

/* Give a new key @purpose, and the attributes that follow from it. Of a public key, this only
 * switches off the uses that its private half lacks. Errors: QH_ETEMPLATE, with *ret_why. */
QH_RESULT fixed_make(struct amendment *amendment, enum purpose purpose, const char **ret_why);

#endif
