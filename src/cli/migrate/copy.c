/* Copies one object of another module into a partition. See copy.h. */
#include "cli/migrate/copy.h"

#include <search.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/scoped.h"
#include "base/text.h"
#include "cli/core/pace.h"
#include "cli/key/bounds.h"
#include "cli/migrate/compare.h"
#include "cli/migrate/trial.h"
#include "cli/object/find.h"
#include "cli/object/template.h"
#include "crypto/key/key.h"
#include "crypto/mech/mech.h"
#include "client/core/error.h"

#define DATA (1u << CKO_DATA)
#define CERTIFICATE (1u << CKO_CERTIFICATE)
#define PUBLIC (1u << CKO_PUBLIC_KEY)
#define PRIVATE (1u << CKO_PRIVATE_KEY)
#define SECRET (1u << CKO_SECRET_KEY)
#define PAIR (PUBLIC | PRIVATE)
#define KEYS (PAIR | SECRET)

enum kind { BYTES, MUST, DATE, FLAG, NUMBER, RIGHT, LIMIT };

/* The attributes that a copy keeps. A MUST attribute is present even if it is empty. A FLAG is a
 * use, and a RIGHT is true by default. A LIMIT is copied only if it is set, because older nodes do
 * not know all of them. The attributes that protect a key are set anew, not copied. */
static const struct {
    CK_ATTRIBUTE_TYPE type;
    enum kind kind;
    unsigned classes;
} copied[] = {
    {CKA_LABEL, MUST, DATA | CERTIFICATE | KEYS},
    {CKA_ID, MUST, CERTIFICATE | KEYS},
    {CKA_SUBJECT, MUST, CERTIFICATE},
    {CKA_SUBJECT, BYTES, PAIR},
    {CKA_START_DATE, DATE, CERTIFICATE | KEYS},
    {CKA_END_DATE, DATE, CERTIFICATE | KEYS},
    {CKA_PRIVATE, LIMIT, DATA | CERTIFICATE | PUBLIC},
    {CKA_CERTIFICATE_TYPE, NUMBER, CERTIFICATE},
    {CKA_CERTIFICATE_CATEGORY, NUMBER, CERTIFICATE},
    {CKA_JAVA_MIDP_SECURITY_DOMAIN, NUMBER, CERTIFICATE},
    {CKA_NAME_HASH_ALGORITHM, NUMBER, CERTIFICATE},
    {CKA_URL, BYTES, CERTIFICATE},
    {CKA_HASH_OF_SUBJECT_PUBLIC_KEY, BYTES, CERTIFICATE},
    {CKA_HASH_OF_ISSUER_PUBLIC_KEY, BYTES, CERTIFICATE},
    {CKA_ISSUER, BYTES, CERTIFICATE},
    {CKA_SERIAL_NUMBER, BYTES, CERTIFICATE},
    {CKA_APPLICATION, BYTES, DATA},
    {CKA_OBJECT_ID, BYTES, DATA},
    {CKA_VALUE, MUST, DATA | CERTIFICATE},
    {CKA_DERIVE, FLAG, KEYS},
    {CKA_ENCRYPT, FLAG, PUBLIC | SECRET},
    {CKA_VERIFY, FLAG, PUBLIC | SECRET},
    {CKA_WRAP, FLAG, PUBLIC | SECRET},
    {CKA_VERIFY_RECOVER, FLAG, PUBLIC},
    {CKA_DECRYPT, FLAG, PRIVATE | SECRET},
    {CKA_SIGN, FLAG, PRIVATE | SECRET},
    {CKA_UNWRAP, FLAG, PRIVATE | SECRET},
    {CKA_SIGN_RECOVER, FLAG, PRIVATE},
    {CKA_ALWAYS_AUTHENTICATE, LIMIT, PRIVATE},
    {CKA_WRAP_WITH_TRUSTED, LIMIT, PRIVATE | SECRET},
    {CKA_ALLOWED_MECHANISMS, LIMIT, KEYS},
    {CKA_QUADHSM_STATE, LIMIT, KEYS},
    {CKA_QUADHSM_DISABLED, LIMIT, KEYS},
    {CKA_QUADHSM_TAGS, LIMIT, DATA | CERTIFICATE | KEYS},
    {CKA_MODIFIABLE, RIGHT, DATA | CERTIFICATE | KEYS},
    {CKA_COPYABLE, RIGHT, DATA | CERTIFICATE | KEYS},
    {CKA_MODULUS, BYTES, PUBLIC},
    {CKA_PUBLIC_EXPONENT, BYTES, PUBLIC},
    {CKA_EC_PARAMS, BYTES, PUBLIC},
    {CKA_EC_POINT, BYTES, PUBLIC},
};
#define COPIED_COUNT (sizeof(copied) / sizeof(copied[0]))
#define IDENTITY_MAX 4u
#define NAME_DIGEST_SIZE 16u
#define TOO_WEAK "too weak, unless the partition's rules allow old keys"

struct copy {
    struct migration *migration;
    const struct source *source;
    CK_OBJECT_HANDLE object;
    struct migrate_item *item;
    CK_KEY_TYPE key_type;             /* in the partition */
    CK_RV failure;                    /* of the other token; nothing is stored after one */
    unsigned set;                     /* of one class; 0 if the cluster has no such class */
    bool weak;                        /* a legacy key, which only some partitions accept */
    char lost[MIGRATE_WHY_ROOM - 32]; /* what the partition's object lacks */
    struct attrlist template, identity;
    struct secret *values[COPIED_COUNT + IDENTITY_MAX]; /* the values that the lists borrow */
    size_t value_count;
};

/* Returns EXIT_DONE, because the migration goes on whatever the fate of one object is. */
static int decide(struct copy *copy, enum migrate_fate fate, const char *why)
{
    copy->item->decided = true;
    copy->item->fate = fate;
    (void)snprintf(copy->item->why, sizeof(copy->item->why), "%s", why);
    return EXIT_DONE;
}

static bool type_is_supported(unsigned set, CK_KEY_TYPE key_type)
{
    static const CK_KEY_TYPE secrets[] = {CKK_AES,           CKK_DES3,          CKK_GENERIC_SECRET,
                                          CKK_SHA_1_HMAC,    CKK_SHA224_HMAC,   CKK_SHA256_HMAC,
                                          CKK_SHA384_HMAC,   CKK_SHA512_HMAC,   CKK_SHA3_224_HMAC,
                                          CKK_SHA3_256_HMAC, CKK_SHA3_384_HMAC, CKK_SHA3_512_HMAC};
    bool known = set != SECRET && (key_type == CKK_RSA || key_type == CKK_EC ||
                                   key_type == CKK_EC_EDWARDS || key_type == CKK_EC_MONTGOMERY);

    for (size_t i = 0; i < sizeof(secrets) / sizeof(secrets[0]); i++) {
        known |= set == SECRET && key_type == secrets[i];
    }
    return known || (set & KEYS) == 0;
}

/* ---- reading ---- */

/* Add an attribute of the source to @list. @copy owns the value. A missing attribute is skipped, or
 * added as empty if @must is set. */
static enum qh_err read_bytes(struct copy *copy, CK_ATTRIBUTE_TYPE type, bool must,
                              struct attrlist *list)
{
    struct secret *value = NULL;
    enum qh_err err = source_read(copy->source, copy->object, type, &value);

    if (err == QH_OK && value != NULL) {
        copy->values[copy->value_count++] = value;
        attrlist_add(list, type, secret_view(value), secret_size(value));
    } else if (must && (err == QH_OK || err == QH_ENOTFOUND)) {
        attrlist_add(list, type, NULL, 0);
    }
    return err == QH_ENOTFOUND ? QH_OK : err;
}

/* Tokens write "no date" in several ways, and SoftHSM 2.6 cannot read a private object's dates. */
static void read_date(struct copy *copy, CK_ATTRIBUTE_TYPE type)
{
    struct attrlist read = {.count = 0};

    if (read_bytes(copy, type, false, &read) != QH_OK) {
        (void)text_join(copy->lost, sizeof(copy->lost), ", ", "the unreadable %s",
                        type == CKA_START_DATE ? "CKA_START_DATE" : "CKA_END_DATE");
    }
    struct bytes date = attrlist_value(&read, type);

    for (size_t i = 0; i < date.size; i++) {
        if (date.base[i] != '0' && date.base[i] != ' ' && date.base[i] != '\0') {
            attrlist_add_bytes(&copy->template, type, date);
            return;
        }
    }
}

/* Nodes know a vendor's mechanism only by the standard's number. */
static enum qh_err read_mechanisms(struct copy *copy)
{
    size_t index = copy->value_count;
    enum qh_err err = read_bytes(copy, CKA_ALLOWED_MECHANISMS, false, &copy->template);
    struct secret *list = copy->values[index];
    CK_MECHANISM_TYPE type;

    for (size_t at = 0; list != NULL && at + sizeof(type) <= secret_size(list);
         at += sizeof(type)) {
        memcpy(&type, secret_bytes(list) + at, sizeof(type));
        type = dialect_standard(copy->source->dialect, type);
        if (mech_find(type) != NULL) {
            memcpy(secret_bytes(list) + at, &type, sizeof(type));
        } else {
            copy->item->warning = "its CKA_ALLOWED_MECHANISMS has mechanisms that are unknown here";
        }
    }
    return err;
}

static bool is_weak(const struct copy *copy)
{
    SECRET_SCOPED struct secret *modulus = NULL;

    if (copy->set != PRIVATE || copy->key_type != CKK_RSA) {
        return copy->set == SECRET && copy->key_type == CKK_DES3;
    }
    return source_read(copy->source, copy->object, CKA_MODULUS, &modulus) == QH_OK &&
           modulus != NULL && secret_size(modulus) < KEY_RSA_BITS_MIN / 8;
}

/* Name the attributes that a copy cannot have. Only this function withholds a use: one that a
 * template restricts, or with which a weak key would sign, encrypt or wrap. */
static void note_losses(struct copy *copy)
{
    static const struct {
        CK_ATTRIBUTE_TYPE type, use;
        const char *name;
        bool if_weak;
    } losses[] = {
        {CKA_SIGN, CKA_SIGN, "CKA_SIGN", true},
        {CKA_SIGN_RECOVER, CKA_SIGN_RECOVER, "CKA_SIGN_RECOVER", true},
        {CKA_ENCRYPT, CKA_ENCRYPT, "CKA_ENCRYPT", true},
        {CKA_WRAP, CKA_WRAP, "CKA_WRAP", true},
        {CKA_WRAP_TEMPLATE, CKA_WRAP, "CKA_WRAP and its template", false},
        {CKA_UNWRAP_TEMPLATE, CKA_UNWRAP, "CKA_UNWRAP and its template", false},
        {CKA_DERIVE_TEMPLATE, CKA_DERIVE, "CKA_DERIVE and its template", false},
        {CKA_TRUSTED, CKA_TRUSTED, "CKA_TRUSTED", false},
        {CKA_QUADHSM_HAND_OUT, CKA_QUADHSM_HAND_OUT, "--hand-out", false},
        {CKA_QUADHSM_FOLDER, CKA_QUADHSM_FOLDER, "its folder", false},
    };

    for (size_t i = 0; i < sizeof(losses) / sizeof(losses[0]); i++) {
        if ((copy->weak || !losses[i].if_weak) &&
            source_has(copy->source, copy->object, losses[i].type)) {
            (void)text_join(copy->lost, sizeof(copy->lost), ", ", "%s", losses[i].name);
            if (attrlist_find(&copy->template, losses[i].use) != NULL) {
                attrlist_replace(&copy->template, losses[i].use, "\0", 1);
            }
        }
    }
    /* The owner must be able to undo a migration. */
    if (!source_flag(copy->source, copy->object, CKA_DESTROYABLE, true)) {
        (void)text_join(copy->lost, sizeof(copy->lost), ", ", "CKA_DESTROYABLE false");
    }
}

static enum qh_err read_template(struct copy *copy)
{
    enum qh_err err = QH_OK;

    copy->weak = is_weak(copy);
    attrlist_add_number(&copy->template, CKA_CLASS, copy->item->object_class);
    attrlist_add_flag(&copy->template, CKA_TOKEN, false); /* until it is stored */
    if ((copy->set & KEYS) != 0) {
        attrlist_add_number(&copy->template, CKA_KEY_TYPE, copy->key_type);
    }
    if ((copy->set & (PRIVATE | SECRET)) != 0) {
        attrlist_add_flag(&copy->template, CKA_PRIVATE, true);
        attrlist_add_flag(&copy->template, CKA_SENSITIVE, true);
        attrlist_add_flag(&copy->template, CKA_EXTRACTABLE, copy->migration->extractable);
    }
    for (size_t i = 0; i < COPIED_COUNT && err == QH_OK; i++) {
        CK_ATTRIBUTE_TYPE type = copied[i].type;
        enum kind kind = copied[i].kind;

        if ((copied[i].classes & copy->set) == 0 && type != CKA_LABEL) {
            continue; /* The report also names an object of an unknown class. */
        }
        if (kind == FLAG || kind == RIGHT) {
            attrlist_add_flag(&copy->template, type,
                              source_flag(copy->source, copy->object, type, kind == RIGHT));
        } else if (kind == NUMBER) {
            CK_ULONG number = source_number(copy->source, copy->object, type, 0);

            if (number != 0 || type == CKA_CERTIFICATE_TYPE) { /* The others have defaults. */
                attrlist_add_number(&copy->template, type, number);
            }
        } else if (kind == DATE) {
            read_date(copy, type);
        } else if (type == CKA_ALLOWED_MECHANISMS) {
            err = source_has(copy->source, copy->object, type) ? read_mechanisms(copy) : QH_OK;
        } else if (kind == LIMIT && source_flag(copy->source, copy->object, type, false)) {
            attrlist_add_flag(&copy->template, type, true);
        } else if (kind != LIMIT || source_has(copy->source, copy->object, type)) {
            err = read_bytes(copy, type, kind == MUST, &copy->template);
        }
    }
    note_losses(copy);
    return err;
}

/* Read the attributes that distinguish two objects with the same label and id. Secret keys are
 * compared by using them, because tokens compute CKA_CHECK_VALUE differently. */
static enum qh_err read_identity(struct copy *copy)
{
    enum qh_err err = QH_OK;
    CK_ULONG size;

    attrlist_add_from(&copy->identity, &copy->template, CKA_KEY_TYPE);
    switch (copy->set) {
    case PUBLIC:
        break; /* same_public() compares these */
    case PRIVATE:
        err = read_bytes(copy, CKA_MODULUS, false, &copy->identity);
        break;
    case SECRET:
        size = source_number(copy->source, copy->object, CKA_VALUE_LEN, 0);
        if (size > 0 && copy->key_type != CKK_DES3) {
            attrlist_add_number(&copy->identity, CKA_VALUE_LEN, size);
        }
        break;
    default:
        attrlist_add_from(&copy->identity, &copy->template, CKA_VALUE);
        attrlist_add_from(&copy->identity, &copy->template, CKA_APPLICATION);
        break;
    }
    return err;
}

/* ---- what is there already ---- */

/* The objects with one class, label and id, as they were at the first request. */
struct name {
    uint8_t digest[NAME_DIGEST_SIZE]; /* It comes first, because it is the key of the search. */
    struct objects found;
};

static int compare_names(const void *left, const void *right)
{
    return sodium_compare(left, right, NAME_DIGEST_SIZE);
}

static void free_name(void *name)
{
    attrlist_objects_cleanup(&((struct name *)name)->found);
    free(name);
}

void migrate_forget(struct migration *migration)
{
    tdestroy(migration->names, free_name);
    migration->names = NULL;
}

/* The cluster is asked once for each name. The time therefore grows with the number of objects and
 * not with its square, even if thousands of them have the same name. Returns a code of quadhsm.h.
 */
static int find_name(struct migration *migration, const struct attrlist *query,
                     struct objects **ret_found)
{
    struct name *name = calloc(1, sizeof(*name)), **known;
    crypto_generichash_state state;

    if (name == NULL) {
        return QUADHSM_ENOMEM;
    }
    (void)crypto_generichash_init(&state, NULL, 0, sizeof(name->digest));
    for (size_t i = 0; i < query->count; i++) {
        const uint64_t head[] = {query->list[i].type, query->list[i].size};

        (void)crypto_generichash_update(&state, (const uint8_t *)head, sizeof(head));
        (void)crypto_generichash_update(&state, query->list[i].value, query->list[i].size);
    }
    (void)crypto_generichash_final(&state, name->digest, sizeof(name->digest));
    known = tsearch(name, &migration->names, compare_names);
    if (known == NULL) {
        free(name);
        return QUADHSM_ENOMEM;
    }
    *ret_found = &(*known)->found;
    if (*known != name) {
        free(name);
        return QUADHSM_OK;
    }
    return quadhsm_find(migration->token, query->list, query->count, 0, &name->found.list,
                        &name->found.count);
}

/* Compare the resulting public keys, because points and curves have several encodings. */
static bool same_public(const struct copy *copy, const struct quadhsm_object *ours)
{
    struct key_public public = {.block = NULL};
    bool same = source_public(copy->source, copy->object, &public) == QH_OK &&
                bytes_compare(public.spki, attribute_bytes(ours, CKA_PUBLIC_KEY_INFO)) == 0;

    free(public.block);
    return same;
}

/* A curve may be named in several ways. */
static bool same_curve(const struct copy *copy, const struct quadhsm_object *object)
{
    SECRET_SCOPED struct secret *params = NULL;
    const char *here = keyplan_curve_name(attribute_bytes(object, CKA_EC_PARAMS));
    const char *there;

    if (here == NULL || source_read(copy->source, copy->object, CKA_EC_PARAMS, &params) != QH_OK ||
        params == NULL) {
        return true;
    }
    there = keyplan_curve_name(cli_span(params));
    return there != NULL && strcmp(here, there) == 0;
}

/* Return true if the attributes of @ours match the source's object. */
static bool looks_same(const struct copy *copy, const struct quadhsm_object *ours)
{
    if (ours == NULL || !keyfind_agrees(ours, &copy->identity)) {
        return false;
    }
    return copy->set == PUBLIC ? same_public(copy, ours) : same_curve(copy, ours);
}

/* Name what the partition's object lacks, whether it was just made or was there before. */
static void note_differences(struct copy *copy, const struct quadhsm_object *ours, bool looser)
{
    bool fewer = false;

    for (size_t i = 0; i < COPIED_COUNT; i++) {
        struct bytes wanted = attrlist_value(&copy->template, copied[i].type);
        bool allows = copied[i].kind == FLAG || copied[i].kind == RIGHT;

        if (wanted.size > 0 && bytes_compare(wanted, attribute_bytes(ours, copied[i].type)) != 0) {
            looser |= allows ? wanted.base[0] == 0 : copied[i].kind == LIMIT;
            fewer |= copied[i].kind == FLAG && wanted.base[0] != 0;
        }
    }
    if (looser || fewer) {
        (void)text_join(copy->lost, sizeof(copy->lost), ", ", "some %s",
                        looser ? "restrictions or tags" : "uses");
    }
}

/* Find the object in @name that equals the source's object, or NULL. Keys are compared by using
 * them, because different keys may have the same readable attributes. */
static int find_same(struct copy *copy, const struct objects *name,
                     struct quadhsm_object ***ret_same)
{
    struct migrate_comparison result = {.verdict = VERDICT_SAME}; /* if nothing is hidden */
    struct quadhsm_object **same = NULL;
    int error = QUADHSM_OK;

    for (size_t i = 0; i < name->count && same == NULL; i++) {
        if (!looks_same(copy, name->list[i])) {
            continue;
        }
        if (migrate_is_hidden(copy->item)) {
            error = migrate_compare(copy->source, copy->object, copy->migration->token,
                                    name->list[i], &result);
        }
        if (error != QUADHSM_OK) {
            return error;
        }
        if (result.verdict == VERDICT_SAME ||
            (result.verdict == VERDICT_NONE && same_public(copy, name->list[i]))) {
            same = &name->list[i];
            copy->item->verified_by = result.by;
            note_differences(copy, *same, result.looser);
        } else if (result.verdict == VERDICT_NONE) { /* A later match overrides this. */
            (void)decide(copy, MIGRATE_LEFT, "cannot be compared with a key of its label and id");
        }
    }
    *ret_same = same;
    return QUADHSM_OK;
}

static int look(struct copy *copy)
{
    struct quadhsm_object **same = NULL;
    struct attrlist query = {.count = 0};
    struct objects *name = NULL, *labelled = NULL;
    int err = QUADHSM_OK;

    keybounds_add_scope(copy->migration->folder, &query);
    attrlist_add_from(&query, &copy->template, CKA_CLASS);
    attrlist_add_from(&query, &copy->template, CKA_LABEL);
    if (migrate_is_hidden(copy->item) && copy->item->label[0] != '\0') {
        err = find_name(copy->migration, &query, &labelled);
    }
    attrlist_add_from(&query, &copy->template, CKA_ID);
    err = err == QUADHSM_OK ? find_name(copy->migration, &query, &name) : err;
    if (err == QUADHSM_OK) {
        err = find_same(copy, name, &same);
    }
    if (err != QUADHSM_OK) {
        return cli_fail(copy->migration->cli, err, "looking for %s", copy->item->label);
    }
    if (same != NULL) {
        SECRET_SCOPED struct secret *id = NULL;
        bool itself = source_read(copy->source, copy->object, CKA_UNIQUE_ID, &id) == QH_OK &&
                      id != NULL &&
                      bytes_compare(cli_span(id), attribute_bytes(*same, CKA_UNIQUE_ID)) == 0;

        copy->item->warning = keyinfo_explain_extractable(*same, copy->migration->extractable);
        /* Each match counts for only one source object, so that duplicates are all copied. */
        quadhsm_object_free(*same);
        *same = NULL;
        (void)decide(copy, MIGRATE_THERE,
                     itself ? "the source is this partition, or a restore" : "");
    } else if (labelled != NULL && labelled->count > 0) {
        copy->item->warning = "another key has this label, and an application may get either";
    }
    return EXIT_DONE;
}

/* ---- copying ---- */

/* Record why the cluster refused the object. A refusal because of the object's type or size is
 * permanent. */
static int refuse(struct copy *copy, int err, const char *detail)
{
    /* Older nodes give no detail for an object that is too large. */
    bool large = err == QUADHSM_ELIMIT &&
                 (detail[0] == '\0' || error_has_reason(DETAIL_REASON_OBJECT_TOO_LARGE));
    bool never = large || copy->weak || err == QUADHSM_EKEYSIZE || err == QUADHSM_ECURVE ||
                 err == QUADHSM_EKEYTYPE;

    if (error_reason_for(err) == DETAIL_REASON_RIGHT_MISSING) {
        return decide(copy, MIGRATE_FAILED, detail);
    }
    if (copy->weak && err == QUADHSM_EPOLICY) {
        detail = TOO_WEAK;
    } else if (copy->key_type == CKK_DES3 && err == QUADHSM_EWRAPPED) {
        detail = "older nodes take triple DES only with three keys and parity: upgrade them";
    } else if (large && detail[0] == '\0') {
        detail = explain_text(EXPLAIN_OBJECT "%u bytes", STORE_VALUE_SIZE_MAX);
    } else if (detail[0] == '\0') {
        detail = quadhsm_error_message(err);
    }
    return decide(copy, never ? MIGRATE_LEFT : MIGRATE_FAILED, detail);
}

static int settle(struct copy *copy, int err)
{
    if (err == QUADHSM_OK) {
        return decide(copy, MIGRATE_COPIED, "");
    }
    return ways_is_fatal(err) ? cli_fail(copy->migration->cli, err, "copying %s", copy->item->label)
                              : refuse(copy, err, quadhsm_error_detail());
}

static int copy_plain(struct copy *copy)
{
    OBJECT_SCOPED struct quadhsm_object *object = NULL;
    struct pace pace = {0};
    int err;

    if (!copy->migration->dry_run) {
        attrlist_replace(&copy->template, CKA_TOKEN, "\1", 1);
    }
    do {
        err = quadhsm_create(copy->migration->token, copy->template.list, copy->template.count,
                             &object);
    } while (pace_waits(&pace, err));
    return settle(copy, err);
}

static int store_key(struct copy *copy, const struct trial *trial)
{
    OBJECT_SCOPED struct quadhsm_object *stored = NULL;
    int err = QUADHSM_OK;

    if (!copy->migration->dry_run) {
        attrlist_replace(&copy->template, CKA_TOKEN, "\1", 1);
        err = trial_unwrap(trial, &copy->template, &stored);
    }
    if (err == QUADHSM_OK) {
        copy->item->wrapped = trial->material == NULL;
        copy->item->way = copy->item->wrapped ? trial->parcel.way->name : "read in clear";
        copy->item->verified_by = trial->comparison.by;
        note_differences(copy, stored != NULL ? stored : trial->object, trial->comparison.looser);
    }
    return settle(copy, err);
}

static int copy_key(struct copy *copy)
{
    SCOPED(trial_close)
    struct trial trial = {.ways = &copy->migration->ways,
                          .key = copy->object,
                          .object_class = copy->item->object_class,
                          .key_type = copy->key_type,
                          .template = &copy->template};
    int err = trial_run(&trial);

    if (err != QUADHSM_OK) {
        return cli_fail(copy->migration->cli, err, "copying %s", copy->item->label);
    }
    switch (trial.outcome) {
    case TRIAL_KEPT:
        return decide(copy, MIGRATE_LEFT, trial.why);
    case TRIAL_REFUSED:
        return refuse(copy, trial.error, trial.why);
    case TRIAL_PADDED:
        return decide(
            copy, MIGRATE_LEFT,
            "the other token may pad it when wrapping: import the key's file, or replace the key");
    case TRIAL_DIFFERS:
        return decide(copy, MIGRATE_FAILED,
                      "the copy did something else than the key, and was not stored");
    case TRIAL_OUTAGE:
        copy->failure = trial.refusal;
        break;
    case TRIAL_ARRIVED:
        break;
    }
    return copy->failure == CKR_OK ? store_key(copy, &trial) : EXIT_DONE;
}

static int copy_object(struct copy *copy)
{
    bool hidden = migrate_is_hidden(copy->item);

    if (hidden && !source_flag(copy->source, copy->object, CKA_EXTRACTABLE, false)) {
        return decide(copy, MIGRATE_LEFT,
                      source_flag(copy->source, copy->object, CKA_SENSITIVE, true)
                          ? "sensitive and not extractable: import its file, or replace it"
                          : "not extractable: import its file, or replace it");
    }
    return hidden ? copy_key(copy) : copy_plain(copy);
}

/* Returns NULL if the cluster can keep the object. */
static const char *why_unsupported(const struct copy *copy)
{
    if (copy->set == 0) {
        CK_OBJECT_CLASS type = copy->item->object_class;
        bool own = type == CKO_PROFILE || type == CKO_MECHANISM || type == CKO_HW_FEATURE;

        copy->item->describes_token = own;
        return own ? "it describes the other token" : "objects of this class are not kept here";
    }
    if (source_has(copy->source, copy->object, CKA_QUADHSM_NAME)) {
        return "it belongs to a name: export each version, and import it with --name and --version";
    }
    if (!type_is_supported(copy->set, copy->key_type)) {
        return "keys of this type are not migrated";
    }
    if (copy->set == CERTIFICATE &&
        source_number(copy->source, copy->object, CKA_CERTIFICATE_TYPE, CKC_X_509) != CKC_X_509) {
        return "certificates other than X.509 are not kept here";
    }
    return NULL;
}

static int consider(struct copy *copy)
{
    const char *unsupported = why_unsupported(copy);
    enum qh_err err = read_template(copy);
    int status;

    keyinfo_name(attrlist_value(&copy->template, CKA_LABEL),
                 attrlist_value(&copy->template, CKA_ID), copy->item->label, copy->item->id);
    if (unsupported != NULL) {
        return decide(copy, MIGRATE_LEFT, unsupported);
    }
    if (err == QH_OK) {
        err = read_identity(copy);
    }
    if (err != QH_OK) {
        return decide(copy, err == QH_ELIMIT ? MIGRATE_LEFT : MIGRATE_FAILED,
                      err == QH_ELIMIT
                          ? explain_text("an attribute has more than %u bytes", ATTRIBUTE_SIZE_MAX)
                          : "the other module does not tell its attributes");
    }
    status = look(copy);
    return status == EXIT_DONE && !copy->item->decided && copy->failure == CKR_OK
               ? copy_object(copy)
               : status;
}

bool migrate_is_hidden(const struct migrate_item *item)
{
    return item->object_class == CKO_PRIVATE_KEY || item->object_class == CKO_SECRET_KEY;
}

int migrate_copy(struct migration *migration, CK_OBJECT_HANDLE object,
                 struct migrate_item *ret_item)
{
    struct copy copy = {
        .migration = migration, .source = &migration->source, .object = object, .item = ret_item};
    int status;

    migration->source.failure = &copy.failure;
    *ret_item = (struct migrate_item){
        .object_class =
            source_number(&migration->source, object, CKA_CLASS, CK_UNAVAILABLE_INFORMATION),
        .key_type = source_key_type(&migration->source, object),
        .fate = MIGRATE_FAILED,
    };
    copy.set = ret_item->object_class <= CKO_SECRET_KEY ? 1u << ret_item->object_class : 0;
    copy.key_type = ret_item->key_type == CKK_DES2 ? CKK_DES3 : ret_item->key_type;
    status = consider(&copy);
    migration->source.failure = NULL;
    if (status == EXIT_DONE && copy.failure != CKR_OK) {
        ret_item->verified_by = NULL;
        (void)decide(&copy, MIGRATE_FAILED,
                     explain_text("the other token has failed (CK_RV 0x%lx): repeat the command",
                                  copy.failure));
    }
    if (ret_item->why[0] == '\0' && copy.lost[0] != '\0') {
        (void)snprintf(ret_item->why, sizeof(ret_item->why), "its copy lacks %s", copy.lost);
    }
    if (status == EXIT_DONE && ret_item->fate != MIGRATE_COPIED &&
        ret_item->fate != MIGRATE_THERE && !source_answers(copy.source)) {
        ret_item->decided = false;
        status = output_fail(&migration->cli->output, QH_ESYSTEM,
                             "find out why, and run this command again: it goes on from here",
                             "the other token no longer answers");
    }
    for (size_t i = 0; i < copy.value_count; i++) {
        secret_free(copy.values[i]);
    }
    return status;
}
