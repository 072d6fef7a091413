/* The ways to wrap a key for the cluster. See ways.h. */
#include "cli/migrate/ways.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "cli/core/pace.h"
#include "cli/migrate/compare.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))
#define TAG_BITS 128u

/* Most tokens support OAEP with SHA-1, and SHA-1 is safe in this use. */
static const struct {
    CK_MECHANISM_TYPE type;
    const char *name;
} hashes[] = {
    {CKM_SHA_1, "SHA-1"},    {CKM_SHA256, "SHA-256"}, {CKM_SHA384, "SHA-384"},
    {CKM_SHA512, "SHA-512"}, {CKM_SHA224, "SHA-224"},
};

/* A format of a key that is wrapped with the carrier. base/dialect.h has the vendors' numbers. */
static const struct way_form {
    const char *name;
    CK_MECHANISM_TYPE standard;
    CK_MECHANISM_TYPE also[2]; /* other numbers of the standard, under which some tokens have it */
    size_t iv_size;
    const char *default_iv; /* for tokens that want it spelt out; NULL if the IV is random */
} forms[] = {
    {"AES-KWP", CKM_AES_KEY_WRAP_KWP, {CKM_AES_KEY_WRAP_PAD}, 0, NULL},
    {"AES-KWP", CKM_AES_KEY_WRAP_KWP, {CKM_AES_KEY_WRAP_PAD}, 4, "\xa6\x59\x59\xa6"},
    {"AES-KW", CKM_AES_KEY_WRAP, {0}, 0, NULL},
    {"AES-KW", CKM_AES_KEY_WRAP, {0}, 8, "\xa6\xa6\xa6\xa6\xa6\xa6\xa6\xa6"},
    {"AES-KW-PKCS7", CKM_AES_KEY_WRAP_PKCS7, {CKM_AES_KEY_WRAP_PAD, CKM_AES_KEY_WRAP}, 0, NULL},
    {"AES-GCM", CKM_AES_GCM, {0}, 12, NULL},
    {"AES-CBC-PAD", CKM_AES_CBC_PAD, {0}, 16, NULL},
};

/* This way is the last resort. Nobody else can use the transfer's key as a padding oracle. */
static const struct wrap_way pkcs1 = {
    .name = "RSA-PKCS1", .mechanism = {.number = CKM_RSA_PKCS, .standard = CKM_RSA_PKCS}};

bool ways_is_plain_rsa(const struct wrap_way *way)
{
    return way->form == NULL && way->mechanism.standard != CKM_RSA_AES_KEY_WRAP;
}

bool ways_is_fatal(int error)
{
    switch ((int)output_exit_status((enum qh_err)error)) {
    case EXIT_UNREACHABLE:
    case EXIT_LOGIN:
    case EXIT_NO_QUORUM:
        return true;
    default:
        return error == QUADHSM_ENOMEM || error == QUADHSM_EUNKNOWN || error == QUADHSM_ECRASHED;
    }
}

/* ---- wrapping in the other token ---- */

static CK_RV wrap_directly(const struct ways *ways, CK_OBJECT_HANDLE key, struct parcel *parcel)
{
    struct quadhsm_mechanism ours = transfer_mechanism(parcel->way->hash);
    CK_RSA_PKCS_OAEP_PARAMS oaep = {
        .hashAlg = ours.hash, .mgf = ours.mgf, .source = CKZ_DATA_SPECIFIED};
    CK_RSA_AES_KEY_WRAP_PARAMS both = {ours.key_bits, &oaep};
    CK_MECHANISM mechanism = {.mechanism = parcel->way->mechanism.number};

    if (mechanism.mechanism == CKM_RSA_PKCS_OAEP) {
        mechanism = (CK_MECHANISM){CKM_RSA_PKCS_OAEP, &oaep, sizeof(oaep)};
    } else if (mechanism.mechanism == CKM_RSA_AES_KEY_WRAP) {
        mechanism = (CK_MECHANISM){CKM_RSA_AES_KEY_WRAP, &both, sizeof(both)};
    }
    return source_wrap(ways->source, &mechanism, ways->public, key, &parcel->bytes);
}

/* Get the IV from where the token has put it. Returns false if the token has made none. */
static bool take_iv(struct parcel *parcel)
{
    const struct dialect_mechanism *row = &parcel->way->mechanism;
    struct buffer *bytes = &parcel->bytes;

    if (row->iv == DIALECT_IV_WRITTEN_BACK) {
        return sodium_is_zero(parcel->iv, parcel->iv_size) == 0;
    }
    if (bytes->size < row->iv_size) {
        return false;
    }
    parcel->iv_size = row->iv_size;
    bytes->size -= row->iv_size;
    if (row->iv == DIALECT_IV_APPENDED) {
        memcpy(parcel->iv, bytes->base + bytes->size, row->iv_size);
    } else {
        memcpy(parcel->iv, bytes->base, row->iv_size);
        memmove(bytes->base, bytes->base + row->iv_size, bytes->size);
    }
    return true;
}

static void choose_iv(struct parcel *parcel)
{
    const struct wrap_way *way = parcel->way;

    QH_ASSERT(way->mechanism.iv_size <= WAY_IV_SIZE_MAX);
    if (way->mechanism.iv != DIALECT_IV_GIVEN) {
        parcel->iv_size = way->mechanism.iv == DIALECT_IV_WRITTEN_BACK ? way->mechanism.iv_size : 0;
        return;
    }
    parcel->iv_size = way->form->iv_size;
    if (way->form->default_iv != NULL) {
        memcpy(parcel->iv, way->form->default_iv, parcel->iv_size);
    } else {
        randombytes_buf(parcel->iv, parcel->iv_size);
    }
}

static CK_RV wrap_with_carrier(const struct ways *ways, CK_OBJECT_HANDLE key, struct parcel *parcel)
{
    const struct dialect_mechanism *row = &parcel->way->mechanism;

    choose_iv(parcel);
    CK_BYTE *iv = parcel->iv_size > 0 ? parcel->iv : NULL;
    CK_GCM_PARAMS gcm = {.pIv = iv,
                         .ulIvLen = parcel->iv_size,
                         .ulIvBits = 8 * parcel->iv_size,
                         .ulTagBits = TAG_BITS};
    CK_MECHANISM mechanism = row->standard == CKM_AES_GCM
                                 ? (CK_MECHANISM){row->number, &gcm, sizeof(gcm)}
                                 : (CK_MECHANISM){row->number, iv, parcel->iv_size};
    CK_RV rv = source_wrap(ways->source, &mechanism, ways->carrier, key, &parcel->bytes);

    if (rv == CKR_OK && row->iv != DIALECT_IV_GIVEN && !take_iv(parcel)) {
        buffer_free(&parcel->bytes);
        return CKR_MECHANISM_PARAM_INVALID;
    }
    return rv;
}

CK_RV ways_wrap(const struct ways *ways, const struct wrap_way *way, CK_OBJECT_HANDLE key,
                struct parcel *ret_parcel)
{
    struct parcel parcel = {.way = way};
    CK_RV rv = way->form == NULL ? wrap_directly(ways, key, &parcel)
                                 : wrap_with_carrier(ways, key, &parcel);

    if (rv == CKR_OK) {
        *ret_parcel = parcel;
    }
    return rv;
}

/* ---- unwrapping in the cluster ---- */

static struct quadhsm_mechanism our_mechanism(const struct parcel *parcel)
{
    CK_MECHANISM_TYPE type = parcel->way->mechanism.standard;

    switch (type) {
    case CKM_RSA_AES_KEY_WRAP:
        return transfer_mechanism(parcel->way->hash);
    case CKM_RSA_PKCS_OAEP:
        return quadhsm_mechanism_oaep(parcel->way->hash);
    case CKM_AES_GCM:
        return quadhsm_mechanism_gcm(parcel->iv, parcel->iv_size, NULL, 0);
    case CKM_AES_CBC_PAD:
        return (struct quadhsm_mechanism){
            .type = type, .iv = parcel->iv, .iv_size = parcel->iv_size};
    default:
        return quadhsm_mechanism_of(type);
    }
}

/* The carrier under OAEP, followed by the key under KWP, is the format of CKM_RSA_AES_KEY_WRAP. A
 * partition whose rules allow only that mechanism can therefore also take such a key. */
static int unwrap_joined(const struct ways *ways, const struct parcel *parcel,
                         const struct attrlist *attributes, struct quadhsm_object **ret_object)
{
    struct quadhsm_mechanism mechanism = transfer_mechanism(ways->oaep_carrier.way->hash);
    struct buffer joined;
    struct pace pace = {0};
    int error;

    if (buffer_join(buffer_bytes(ways->oaep_carrier.bytes), buffer_bytes(parcel->bytes), &joined) !=
        QH_OK) {
        return QUADHSM_ENOMEM;
    }
    do {
        error =
            quadhsm_unwrap(ways->transfer->token, ways->transfer->private, &mechanism, joined.base,
                           joined.size, attributes->list, attributes->count, ret_object);
    } while (pace_waits(&pace, error));
    buffer_free(&joined);
    return error;
}

int ways_unwrap(const struct ways *ways, const struct parcel *parcel,
                const struct attrlist *attributes, struct quadhsm_object **ret_object)
{
    const struct quadhsm_object *by =
        parcel->way->form == NULL ? ways->transfer->private : ways->our_carrier;
    struct quadhsm_mechanism mechanism = our_mechanism(parcel);
    struct pace pace = {0};
    int error = QUADHSM_EMECHANISM;

    if (by != NULL) {
        do {
            error =
                quadhsm_unwrap(ways->transfer->token, by, &mechanism, parcel->bytes.base,
                               parcel->bytes.size, attributes->list, attributes->count, ret_object);
        } while (pace_waits(&pace, error));
    }
    if (error == QUADHSM_EMECHANISM && mechanism.type == CKM_AES_KEY_WRAP_KWP &&
        ways->oaep_carrier.way != NULL) {
        return unwrap_joined(ways, parcel, attributes, ret_object);
    }
    return error;
}

/* ---- finding the ways ---- */

static void add(struct ways *ways, const struct wrap_way *way)
{
    QH_ASSERT(ways->count < WAYS_MAX);
    ways->list[ways->count++] = *way;
}

static int unwrap_aes(const struct ways *ways, const struct parcel *parcel, CK_ATTRIBUTE_TYPE use,
                      struct quadhsm_object **ret_object)
{
    struct attrlist attributes = *ATTRLIST(
        quadhsm_flag(CKA_TOKEN, false), quadhsm_flag(CKA_PRIVATE, true),
        quadhsm_flag(CKA_SENSITIVE, true), quadhsm_flag(CKA_EXTRACTABLE, false),
        quadhsm_flag(CKA_DECRYPT, false), quadhsm_flag(CKA_WRAP, false),
        quadhsm_flag(CKA_ENCRYPT, use == CKA_ENCRYPT), quadhsm_flag(CKA_UNWRAP, use == CKA_UNWRAP));

    attrlist_add_number(&attributes, CKA_CLASS, CKO_SECRET_KEY);
    attrlist_add_number(&attributes, CKA_KEY_TYPE, CKK_AES);
    return ways_unwrap(ways, parcel, &attributes, ret_object);
}

static bool wraps(struct ways *ways, const struct wrap_way *way, CK_OBJECT_HANDLE key,
                  struct parcel *ret_parcel)
{
    CK_RV rv = ways_wrap(ways, way, key, ret_parcel);

    if (source_is_outage(rv)) {
        ways->outage = rv;
    }
    return rv == CKR_OK;
}

/* Like the functions below, this one returns only fatal errors. */
static int send_carrier(struct ways *ways, const struct wrap_way *way)
{
    struct parcel parcel;

    if (ways->our_carrier != NULL || !wraps(ways, way, ways->carrier, &parcel)) {
        return QUADHSM_OK;
    }
    int error = unwrap_aes(ways, &parcel, CKA_UNWRAP, &ways->our_carrier);

    if (way->mechanism.standard == CKM_RSA_PKCS_OAEP && ways->oaep_carrier.way == NULL &&
        (error == QUADHSM_OK || error == QUADHSM_EMECHANISM)) {
        ways->oaep_carrier = parcel;
    } else {
        buffer_free(&parcel.bytes);
    }
    return ways_is_fatal(error) ? error : QUADHSM_OK;
}

static bool is_understood(const struct ways *ways, CK_MECHANISM_TYPE number)
{
    for (size_t i = 0; i < ways->count; i++) {
        if (ways->list[i].mechanism.number == number) {
            return true;
        }
    }
    return false;
}

/* Add a way if the throwaway key @probe arrives by it. The probe has the largest size of AES, so
 * the cluster refuses it if padding remains. Only a comparison shows an error of CBC. */
static int test_reading(struct ways *ways, CK_OBJECT_HANDLE probe, const struct way_form *form,
                        const struct dialect_mechanism *row)
{
    struct migrate_comparison result = {.verdict = VERDICT_OTHER};
    struct wrap_way way = {.mechanism = *row, .form = form};
    OBJECT_SCOPED struct quadhsm_object *copy = NULL;
    struct parcel parcel;

    if (row->standard != form->standard || is_understood(ways, row->number) ||
        !source_can_wrap(ways->source, row->number) || !wraps(ways, &way, probe, &parcel)) {
        return QUADHSM_OK;
    }
    int error = unwrap_aes(ways, &parcel, CKA_ENCRYPT, &copy);

    buffer_free(&parcel.bytes);
    if (error == QUADHSM_OK) {
        error = migrate_compare(ways->source, probe, ways->transfer->token, copy, &result);
    }
    if (result.verdict == VERDICT_SAME ||
        (result.verdict == VERDICT_NONE && form->standard != CKM_AES_CBC_PAD)) {
        (void)snprintf(way.name, sizeof(way.name), "%s (mechanism 0x%lx)", form->name, row->number);
        add(ways, &way);
    }
    return ways_is_fatal(error) ? error : QUADHSM_OK;
}

static int test_form(struct ways *ways, CK_OBJECT_HANDLE probe, const struct way_form *form)
{
    struct dialect_mechanism plain = {.number = form->standard, .standard = form->standard};
    int error = test_reading(ways, probe, form, &plain);

    for (size_t i = 0; i < COUNT(form->also) && form->also[i] != 0 && error == QUADHSM_OK; i++) {
        plain.number = form->also[i];
        error = test_reading(ways, probe, form, &plain);
    }
    for (enum dialect_id id = DIALECT_NONE; id < DIALECT_COUNT; id++) {
        const struct dialect_mechanism *row = dialect_get(id)->mechanisms;

        for (; row->name != NULL && error == QUADHSM_OK; row++) {
            error = test_reading(ways, probe, form, row);
        }
    }
    return error;
}

static int add_with_carrier(struct ways *ways)
{
    CK_OBJECT_HANDLE probe = CK_INVALID_HANDLE;
    int error = QUADHSM_OK;

    ways->refusal = source_generate_aes(ways->source, CKA_WRAP, &ways->carrier);
    if (ways->refusal == CKR_OK) {
        ways->refusal = source_generate_aes(ways->source, CKA_ENCRYPT, &probe);
    }
    if (ways->refusal != CKR_OK) {
        return QUADHSM_OK;
    }
    for (size_t i = 0; i < ways->count && error == QUADHSM_OK; i++) {
        error = send_carrier(ways, &ways->list[i]);
    }
    if (error == QUADHSM_OK && source_can_wrap(ways->source, CKM_RSA_PKCS)) {
        error = send_carrier(ways, &pkcs1);
    }
    for (size_t i = 0; i < COUNT(forms) && error == QUADHSM_OK; i++) {
        error = test_form(ways, probe, &forms[i]);
    }
    return error;
}

static void add_direct(struct ways *ways, CK_MECHANISM_TYPE type, const char *name)
{
    if (!source_can_wrap(ways->source, type)) {
        return;
    }
    for (size_t i = 0; i < COUNT(hashes); i++) {
        struct wrap_way way = {.mechanism = {.number = type, .standard = type},
                               .hash = hashes[i].type};

        (void)snprintf(way.name, sizeof(way.name), "%s with %s", name, hashes[i].name);
        add(ways, &way);
    }
}

void ways_init(struct ways *ways, struct source *source, struct transfer *transfer)
{
    *ways = (struct ways){.source = source, .transfer = transfer};
    ways->refusal =
        source_create_public(source, transfer->modulus, transfer->exponent, &ways->public);
    if (ways->refusal != CKR_OK) {
        ways->complete = true;
        return;
    }
    /* OAEP comes first, because no token pads a key for it. */
    add_direct(ways, CKM_RSA_PKCS_OAEP, "RSA-OAEP");
    add_direct(ways, CKM_RSA_AES_KEY_WRAP, "RSA-AES");
}

void ways_close(struct ways *ways)
{
    quadhsm_object_free(ways->our_carrier);
    buffer_free(&ways->oaep_carrier.bytes);
}

int ways_get(struct ways *ways, size_t index, const struct wrap_way **ret_way)
{
    if (index >= ways->count && !ways->complete) {
        int error = add_with_carrier(ways);

        if (error != QUADHSM_OK) {
            return error;
        }
        if (source_can_wrap(ways->source, CKM_RSA_PKCS)) {
            add(ways, &pkcs1);
        }
        ways->complete = true;
    }
    *ret_way = index < ways->count ? &ways->list[index] : NULL;
    return QUADHSM_OK;
}
