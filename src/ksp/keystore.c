/* The provider's requests to the cluster. */
#include "ksp/keystore.h"

#include <string.h>

#include "base/assert.h"
#include "base/os/fork.h"
#include "client/core/notice.h"
#include "crypto/key/key.h"
#include "ksp/connection.h"
#include "ksp/status.h"

#define DRAFT_ATTRIBUTES_MAX 20u

/* ---- searching ---- */

struct search {
    uint64_t object_class;
    const char *label; /* NULL reads a page of all objects of the class */
    const struct quadhsm_place *after;
    struct keystore_list list;
};

void keystore_list_close(struct keystore_list *list)
{
    quadhsm_objects_free(list->objects, list->count);
    *list = (struct keystore_list){.objects = NULL};
}

static int request_search(struct quadhsm_token *token, void *data)
{
    struct search *search = data;
    struct keystore_list *list = &search->list;
    const struct quadhsm_attribute wanted[] = {
        quadhsm_number(QUADHSM_CKA_CLASS, search->object_class),
        quadhsm_text(QUADHSM_CKA_LABEL, search->label != NULL ? search->label : "")};

    keystore_list_close(list);
    if (search->label != NULL) {
        return quadhsm_find(token, wanted, 2, 0, &list->objects, &list->count);
    }
    return quadhsm_find_page(token, wanted, 1, search->after, 0, &list->objects, &list->count,
                             &list->more);
}

static CNG_RESULT run_search(struct search search, struct keystore_list *ret_list)
{
    enum cng_status status = connection_run(
        search.object_class == QUADHSM_CKO_PRIVATE_KEY ? CONNECTION_SEARCH : CONNECTION_PUBLIC,
        request_search, &search);

    if (status != CNG_OK) {
        keystore_list_close(&search.list);
        return status;
    }
    *ret_list = search.list;
    return CNG_OK;
}

/* The oldest object is the first. */
static CNG_RESULT find_all(uint64_t object_class, const char *label, struct keystore_list *ret_list)
{
    return run_search((struct search){.object_class = object_class, .label = label}, ret_list);
}

enum cng_status keystore_read_page(const struct quadhsm_place *after,
                                   struct keystore_list *ret_list)
{
    return run_search((struct search){.object_class = QUADHSM_CKO_PRIVATE_KEY, .after = after},
                      ret_list);
}

enum cng_status keystore_find(uint64_t object_class, const char *label,
                              struct quadhsm_object **ret_object)
{
    SCOPED(keystore_list_close) struct keystore_list list = {.objects = NULL};
    enum cng_status status = find_all(object_class, label, &list);

    if (status != CNG_OK || list.count == 0) {
        return status != CNG_OK ? status : CNG_BAD_KEYSET;
    }
    if (list.count > 1) {
        return status_because(CNG_KEYSET_ENTRY_BAD,
                              "%u keys have the label \"%s\"; keep only one of them",
                              (unsigned)list.count, label);
    }
    *ret_object = list.objects[0];
    list.count = 0;
    return CNG_OK;
}

enum cng_status keystore_check_unused(const char *label)
{
    SCOPED(keystore_list_close) struct keystore_list list = {.objects = NULL};
    enum cng_status status = find_all(QUADHSM_CKO_PRIVATE_KEY, label, &list);

    return status == CNG_OK && list.count > 0 ? CNG_EXISTS : status;
}

/* ---- destroying ---- */

static int request_destroy(struct quadhsm_token *token, void *id)
{
    return quadhsm_destroy(token, id);
}

static CNG_RESULT destroy_object(const struct quadhsm_object *object)
{
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];

    memcpy(id, object->id, sizeof id);
    return connection_run(CONNECTION_USE, request_destroy, id);
}

/* Destroy the oldest match, because a newer one may belong to the same key imported again. */
static CNG_RESULT destroy_public(const char *label, const struct quadhsm_object *private)
{
    const struct quadhsm_attribute *wanted =
        quadhsm_object_attribute(private, QUADHSM_CKA_PUBLIC_KEY_INFO);
    SCOPED(keystore_list_close) struct keystore_list list = {.objects = NULL};
    enum cng_status status = find_all(QUADHSM_CKO_PUBLIC_KEY, label, &list);

    for (size_t i = 0; wanted != NULL && i < list.count; i++) {
        const struct quadhsm_attribute *own =
            quadhsm_object_attribute(list.objects[i], QUADHSM_CKA_PUBLIC_KEY_INFO);

        if (own != NULL && bytes_compare((struct bytes){own->value, own->size},
                                         (struct bytes){wanted->value, wanted->size}) == 0) {
            return destroy_object(list.objects[i]);
        }
    }
    return status;
}

/* Only the private half can need an approval, so the pair stays whole until it has one. */
enum cng_status keystore_destroy(const char *label, const struct quadhsm_object *private)
{
    enum cng_status status = destroy_object(private);

    if (status == CNG_OK && destroy_public(label, private) != CNG_OK) {
        notice_warning(
            "the public half of the key \"%s\" is left; remove it with `quadhsm key destroy KEY`",
            label);
    }
    return status;
}

/* ---- making ---- */

struct draft {
    struct quadhsm_attribute list[DRAFT_ATTRIBUTES_MAX];
    size_t count;
    uint64_t object_class, key_type, bits; /* little-endian */
    struct quadhsm_object *made;
};

struct pair {
    struct quadhsm_mechanism mechanism;
    struct draft public, private;
};

static void add(struct draft *draft, struct quadhsm_attribute attribute)
{
    QH_ASSERT(draft->count < DRAFT_ATTRIBUTES_MAX);
    draft->list[draft->count++] = attribute;
}

static void add_bytes(struct draft *draft, uint64_t type, struct bytes value)
{
    add(draft, quadhsm_bytes(type, value.base, value.size));
}

static void add_number(struct draft *draft, uint64_t type, uint64_t number, uint64_t *place)
{
    *place = quadhsm_little_endian(number);
    add(draft, quadhsm_bytes(type, place, sizeof *place));
}

static void begin_draft(const struct keystore_plan *plan, bool private, struct draft *draft)
{
    add_number(draft, QUADHSM_CKA_CLASS, private ? QUADHSM_CKO_PRIVATE_KEY : QUADHSM_CKO_PUBLIC_KEY,
               &draft->object_class);
    add_number(draft, QUADHSM_CKA_KEY_TYPE,
               algorithm_is_rsa(plan->algorithm) ? QUADHSM_CKK_RSA : QUADHSM_CKK_EC,
               &draft->key_type);
    add(draft, quadhsm_flag(QUADHSM_CKA_TOKEN, plan->label != NULL));
    add(draft, quadhsm_flag(QUADHSM_CKA_PRIVATE, private));
    add(draft, quadhsm_text(QUADHSM_CKA_LABEL, plan->label != NULL ? plan->label : ""));
    add(draft, quadhsm_flag(private ? QUADHSM_CKA_SIGN : QUADHSM_CKA_VERIFY,
                            (plan->usage & CNG_ALLOW_SIGNING_FLAG) != 0));
    add(draft, quadhsm_flag(private ? QUADHSM_CKA_DECRYPT : QUADHSM_CKA_ENCRYPT,
                            (plan->usage & CNG_ALLOW_DECRYPT_FLAG) != 0));
    if (private) {
        add(draft, quadhsm_flag(QUADHSM_CKA_SENSITIVE, true));
        add(draft, quadhsm_flag(QUADHSM_CKA_EXTRACTABLE, plan->extractable));
    }
}

static int request_generate(struct quadhsm_token *token, void *data)
{
    struct pair *pair = data;

    return quadhsm_generate_pair(token, &pair->mechanism, pair->public.list, pair->public.count,
                                 pair->private.list, pair->private.count, &pair->public.made,
                                 &pair->private.made);
}

static CNG_RESULT generate(const struct keystore_plan *plan, struct pair *pair)
{
    if (algorithm_is_rsa(plan->algorithm)) {
        pair->mechanism = quadhsm_mechanism_of(QUADHSM_CKM_RSA_PKCS_KEY_PAIR_GEN);
        add_number(&pair->public, QUADHSM_CKA_MODULUS_BITS, plan->bits, &pair->public.bits);
    } else {
        pair->mechanism = quadhsm_mechanism_of(QUADHSM_CKM_EC_KEY_PAIR_GEN);
        add(&pair->public, quadhsm_curve(plan->algorithm->curve));
    }
    return connection_run(CONNECTION_USE, request_generate, pair);
}

static int request_create(struct quadhsm_token *token, void *data)
{
    struct draft *draft = data;

    return quadhsm_create(token, draft->list, draft->count, &draft->made);
}

static void add_rsa(struct pair *pair, const struct key_public *public,
                    const struct key_rsa_parts *rsa)
{
    add_bytes(&pair->public, QUADHSM_CKA_MODULUS, public->modulus);
    add_bytes(&pair->public, QUADHSM_CKA_PUBLIC_EXPONENT, public->public_exponent);
    add_bytes(&pair->private, QUADHSM_CKA_MODULUS, public->modulus);
    add_bytes(&pair->private, QUADHSM_CKA_PUBLIC_EXPONENT, public->public_exponent);
    add_bytes(&pair->private, QUADHSM_CKA_PRIVATE_EXPONENT, rsa->d);
    add_bytes(&pair->private, QUADHSM_CKA_PRIME_1, rsa->p);
    add_bytes(&pair->private, QUADHSM_CKA_PRIME_2, rsa->q);
    add_bytes(&pair->private, QUADHSM_CKA_EXPONENT_1, rsa->dp);
    add_bytes(&pair->private, QUADHSM_CKA_EXPONENT_2, rsa->dq);
    add_bytes(&pair->private, QUADHSM_CKA_COEFFICIENT, rsa->qinv);
}

static void add_ec(struct pair *pair, const struct key_public *public, struct bytes value)
{
    add_bytes(&pair->public, QUADHSM_CKA_EC_PARAMS, public->ec_params);
    add_bytes(&pair->public, QUADHSM_CKA_EC_POINT, public->ec_point);
    add_bytes(&pair->private, QUADHSM_CKA_EC_PARAMS, public->ec_params);
    add_bytes(&pair->private, QUADHSM_CKA_VALUE, value);
}

static CNG_RESULT import(const struct keystore_plan *plan, const struct local_key *key,
                         struct pair *pair)
{
    SECRET_SCOPED struct secret *numbers = NULL;
    struct bytes material = {secret_view(key->private), secret_size(key->private)}, value;
    bool is_rsa = algorithm_is_rsa(key->algorithm);
    uint8_t id[KEY_ID_SIZE];
    struct key_rsa_parts rsa;
    enum cng_status status;
    enum qh_err err;

    fork_gate_enter();
    err = key_private_parts(is_rsa ? CKK_RSA : CKK_EC, material, &rsa, &value, &numbers);
    if (err == QH_OK) {
        err = key_id(key->public.spki, id);
    }
    fork_gate_leave();
    if (err != QH_OK) {
        return status_of(err);
    }
    add(&pair->public, quadhsm_bytes(QUADHSM_CKA_ID, id, sizeof id));
    add(&pair->private, quadhsm_bytes(QUADHSM_CKA_ID, id, sizeof id));
    if (is_rsa) {
        add_rsa(pair, &key->public, &rsa);
    } else {
        add_ec(pair, &key->public, value);
    }
    status = connection_run(CONNECTION_USE, request_create, &pair->private);
    if (status == CNG_OK && plan->label != NULL) {
        status = connection_run(CONNECTION_USE, request_create, &pair->public);
    }
    return status;
}

/* The cluster allows several keys with one label, and another program may have made one at the same
 * time. Each program deals only with keys that are older than its own, so one of them stays. */
static CNG_RESULT claim_label(const struct keystore_plan *plan, const struct quadhsm_object *own)
{
    SCOPED(keystore_list_close) struct keystore_list list = {.objects = NULL};
    size_t older = 0;
    enum cng_status status = find_all(QUADHSM_CKO_PRIVATE_KEY, plan->label, &list);

    if (status != CNG_OK) {
        return status;
    }
    while (older < list.count &&
           bytes_compare((struct bytes){list.objects[older]->id, sizeof own->id},
                         (struct bytes){own->id, sizeof own->id}) != 0) {
        older++;
    }
    if (older == list.count || (older > 0 && !plan->overwrite)) {
        status = CNG_EXISTS;
    }
    for (size_t i = 0; status == CNG_OK && i < older; i++) {
        status = keystore_destroy(plan->label, list.objects[i]);
        status = status == CNG_BAD_KEYSET ? CNG_OK : status;
    }
    return status;
}

static void take_back(const char *label, const struct quadhsm_object *made)
{
    enum cng_status status = made != NULL ? destroy_object(made) : CNG_OK;

    if (status != CNG_OK && status != CNG_BAD_KEYSET) {
        notice_warning("a new key \"%s\" was not finished, and is left; remove it with `quadhsm "
                       "key destroy KEY`",
                       label);
    }
}

enum cng_status keystore_make(const struct keystore_plan *plan, const struct local_key *imported,
                              struct quadhsm_object **ret_private)
{
    struct pair pair = {.public.count = 0};
    bool stored = plan->label != NULL, claiming = false;
    enum cng_status status =
        stored && !plan->overwrite ? keystore_check_unused(plan->label) : CNG_OK;

    if (status != CNG_OK) {
        return status;
    }
    begin_draft(plan, false, &pair.public);
    begin_draft(plan, true, &pair.private);
    status = imported->private != NULL ? import(plan, imported, &pair) : generate(plan, &pair);
    if (status == CNG_OK && stored) {
        claiming = true;
        status = claim_label(plan, pair.private.made);
    }
    /* Without an answer the old key may be gone already, so the new one must stay. */
    if (status != CNG_OK && stored &&
        !(claiming && plan->overwrite && status == CNG_DEVICE_NOT_READY)) {
        take_back(plan->label, pair.private.made);
        take_back(plan->label, pair.public.made);
    }
    quadhsm_object_free(pair.public.made);
    if (status != CNG_OK) {
        quadhsm_object_free(pair.private.made);
        return status;
    }
    *ret_private = pair.private.made;
    return CNG_OK;
}

/* ---- using ---- */

static int request_use(struct quadhsm_token *token, void *data)
{
    struct keystore_use *use = data;

    return (use->decrypts ? quadhsm_decrypt : quadhsm_sign)(token, use->private, use->mechanism,
                                                            use->input.base, use->input.size,
                                                            use->output, use->room, &use->size);
}

enum cng_status keystore_use(struct keystore_use *use)
{
    return connection_run(CONNECTION_USE, request_use, use);
}

static int request_public_use(struct quadhsm_token *token, void *data)
{
    struct keystore_question *question = data;
    const struct quadhsm_attribute wanted[] = {
        quadhsm_number(QUADHSM_CKA_CLASS, QUADHSM_CKO_PUBLIC_KEY), question->mark,
        quadhsm_bytes(QUADHSM_CKA_PUBLIC_KEY_INFO, question->spki.base, question->spki.size)};
    SCOPED(keystore_list_close) struct keystore_list list = {.objects = NULL};
    int error = quadhsm_find(token, wanted, 3, 1, &list.objects, &list.count);

    if (error == QUADHSM_OK && list.count > 0) {
        question->use.key = list.objects[0];
        error = verdict_request_use(token, &question->use);
    }
    return error;
}

static int request_verdict(struct quadhsm_token *token, void *data)
{
    struct keystore_question *question = data;

    (void)verdict_ask(question->verdict, token, request_public_use, question);
    return QUADHSM_OK;
}

void keystore_judge(struct keystore_question *question)
{
    enum cng_status status = connection_run(CONNECTION_PUBLIC, request_verdict, question);

    (void)status; /* Without a connection the last verdict stays. */
}
