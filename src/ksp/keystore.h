/* Finds, makes, uses and destroys key pairs in the partition. The name of a key is the CKA_LABEL of
 * its private half. Both halves have the attributes that `quadhsm key generate` gives them.
 *
 * Errors: those of connection_run().
 * Thread: any, in a call of the provider. */
#ifndef QH_KSP_KEYSTORE_H
#define QH_KSP_KEYSTORE_H

#include "client/api/verdict.h"
#include "ksp/local.h"

/* A zeroed struct is an empty list. Release the others with keystore_list_close(). */
struct keystore_list {
    struct quadhsm_object **objects;
    size_t count;
    bool more;
};

void keystore_list_close(struct keystore_list *list);

/* Read a page of private keys, which begins after @after. NULL gives the first page. */
CNG_RESULT keystore_read_page(const struct quadhsm_place *after, struct keystore_list *ret_list);

/* Find the key of this class with @label. A public key needs no login.
 * Errors: also CNG_BAD_KEYSET (there is none), CNG_KEYSET_ENTRY_BAD (there are several).
 * Owns: quadhsm_object_free(). */
CNG_RESULT keystore_find(uint64_t object_class, const char *label,
                         struct quadhsm_object **ret_object);

/* Errors: also CNG_EXISTS if a private key has @label. */
CNG_RESULT keystore_check_unused(const char *label);

struct keystore_plan {
    const char *label; /* NULL for a key that exists only in its handle */
    const struct algorithm *algorithm;
    uint32_t bits, usage;
    bool extractable;
    bool overwrite; /* older keys with the label are destroyed after the new one is made */
};

/* Generate a pair, or store @imported if it has a private key.
 * Errors: also CNG_EXISTS. Owns: quadhsm_object_free(). */
CNG_RESULT keystore_make(const struct keystore_plan *plan, const struct local_key *imported,
                         struct quadhsm_object **ret_private);

/* Destroy a private key with @label, and its public half. Certificates stay. */
CNG_RESULT keystore_destroy(const char *label, const struct quadhsm_object *private);

struct keystore_use {
    bool decrypts; /* or signs */
    const struct quadhsm_object *private;
    const struct quadhsm_mechanism *mechanism;
    struct bytes input;
    uint8_t *output;
    size_t room, size; /* of @output */
};

CNG_RESULT keystore_use(struct keystore_use *use);

/* A use of a stored pair's public half in the process. */
struct keystore_question {
    struct quadhsm_attribute mark; /* the pair's CKA_ID or CKA_LABEL */
    struct bytes spki;
    struct verdict *verdict;
    struct verdict_use use; /* without its key */
};

/* Renew the verdict, if a node answers. A pair without a stored public half is not refused. */
void keystore_judge(struct keystore_question *question);

#endif
