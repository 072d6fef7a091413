/* Classifies requests and answers. */
#include "client/policy/classify.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cryptoki.h"
#include "wire/operation.h"

/* Requests come from this library, so an operation without a row is a programming error. */
static const struct operation *operation_of(const Quadhsm__Request *request)
{
    const struct operation *operation = operation_find((unsigned)request->op_case);

    QH_ASSERT(operation != NULL);
    return operation;
}

const char *kind_name(const Quadhsm__Request *request)
{
    return operation_of(request)->name;
}

bool kind_is_once(const Quadhsm__Request *request)
{
    return operation_is_once(operation_of(request));
}

bool kind_changes(const Quadhsm__Request *request)
{
    return operation_of(request)->access == OPERATION_CHANGES;
}

static bool makes_version(const Quadhsm__Request *request)
{
    return request->op_case == QUADHSM__REQUEST__OP_KEY_ROTATE ||
           request->op_case == QUADHSM__REQUEST__OP_KEY_PREPARE;
}

static bool has_version(Quadhsm__Attribute *const *attributes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (attributes[i]->type == CKA_QUADHSM_VERSION) {
            return true;
        }
    }
    return false;
}

/* This lists the exceptions, so that a new attribute counts as a restriction. */
static bool only_describes(const Quadhsm__SetAttributes *change)
{
    for (size_t i = 0; i < change->n_template_; i++) {
        uint64_t type = change->template_[i]->type;

        if (type != CKA_LABEL && type != CKA_ID && type != CKA_QUADHSM_TAGS &&
            type != CKA_QUADHSM_IF_REVISION) {
            return false;
        }
    }
    return true;
}

/* An imported version can be the newest one, as after a rotation. */
bool kind_restricts(const Quadhsm__Request *request)
{
    switch ((int)request->op_case) {
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
        return request->set_attributes->ref->session.len == 0 &&
               !only_describes(request->set_attributes);
    case QUADHSM__REQUEST__OP_CREATE:
        return has_version(request->create->template_, request->create->n_template_);
    case QUADHSM__REQUEST__OP_UNWRAP:
        return has_version(request->unwrap->template_, request->unwrap->n_template_);
    default:
        return operation_of(request)->restricts;
    }
}

static bool is_rsa(uint64_t mechanism)
{
    switch (mechanism) {
    case CKM_RSA_PKCS_KEY_PAIR_GEN:
    case CKM_RSA_PKCS:
    case CKM_RSA_X_509:
    case CKM_RSA_PKCS_OAEP:
    case CKM_RSA_PKCS_PSS:
    case CKM_SHA1_RSA_PKCS:
    case CKM_SHA1_RSA_PKCS_PSS:
    case CKM_SHA224_RSA_PKCS:
    case CKM_SHA224_RSA_PKCS_PSS:
    case CKM_SHA256_RSA_PKCS:
    case CKM_SHA256_RSA_PKCS_PSS:
    case CKM_SHA384_RSA_PKCS:
    case CKM_SHA384_RSA_PKCS_PSS:
    case CKM_SHA512_RSA_PKCS:
    case CKM_SHA512_RSA_PKCS_PSS:
        return true;
    default:
        return false;
    }
}

enum kind_family kind_family(uint64_t mechanism)
{
    static const struct {
        uint64_t first, last;
        enum kind_family family;
    } ranges[] = {
        {CKM_ECDSA, CKM_ECDSA_SHA3_512, KIND_CURVE_OR_LATTICE},
        {CKM_EDDSA, CKM_EDDSA, KIND_CURVE_OR_LATTICE},
        {CKM_ML_DSA, CKM_ML_DSA, KIND_CURVE_OR_LATTICE},
        {CKM_HASH_ML_DSA, CKM_HASH_ML_DSA, KIND_CURVE_OR_LATTICE},
        {CKM_HASH_ML_DSA_SHA224, CKM_HASH_ML_DSA_SHAKE256, KIND_CURVE_OR_LATTICE},
        {CKM_SLH_DSA, CKM_SLH_DSA, KIND_SLH_DSA},
        {CKM_HASH_SLH_DSA, CKM_HASH_SLH_DSA_SHAKE256, KIND_SLH_DSA},
    };

    for (size_t i = 0; i < sizeof ranges / sizeof ranges[0]; i++) {
        if (mechanism >= ranges[i].first && mechanism <= ranges[i].last) {
            return ranges[i].family;
        }
    }
    return is_rsa(mechanism) ? KIND_RSA : KIND_SYMMETRIC;
}

/* Return the family of the mechanism that determines how long the operation takes. */
static enum kind_family family_of(const Quadhsm__Request *request)
{
    const Quadhsm__Mechanism *mechanism = NULL;

    if (request->op_case == QUADHSM__REQUEST__OP_USE) {
        mechanism = request->use->mechanism;
    } else if (request->op_case == QUADHSM__REQUEST__OP_GENERATE) {
        mechanism = request->generate->mechanism;
    }
    return mechanism != NULL ? kind_family(mechanism->type) : KIND_SYMMETRIC;
}

static size_t data_size(const Quadhsm__UseMany *many)
{
    size_t size = 0;

    for (size_t i = 0; i < many->n_items; i++) {
        size += many->items[i]->use->data.len;
    }
    return size;
}

bool kind_uses_keys(const Quadhsm__Request *request)
{
    return operation_of(request)->access == OPERATION_USES_KEYS;
}

bool kind_is_bulky(const Quadhsm__Request *request)
{
    switch ((int)request->op_case) {
    case QUADHSM__REQUEST__OP_USE:
        return request->use->data.len > KIND_BULKY_SIZE;
    case QUADHSM__REQUEST__OP_USE_MANY:
        return data_size(request->use_many) > KIND_BULKY_SIZE;
    case QUADHSM__REQUEST__OP_FIND: /* the caller reads a long list */
        return request->find->after.len > 0;
    case QUADHSM__REQUEST__OP_USE_LONG:
    case QUADHSM__REQUEST__OP_BACKUP_READ:
    case QUADHSM__REQUEST__OP_AUDIT_READ:
    case QUADHSM__REQUEST__OP_USES_READ:
        return true;
    default:
        return false;
    }
}

/* Returns true if the node waits for a barrier before it runs the request. */
static bool waits_for_barrier(const Quadhsm__Request *request)
{
    return request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE ||
           (request->level == QUADHSM__LEVEL__LEVEL_SESSION &&
            operation_of(request)->confirm == OPERATION_CONFIRM_FIRST &&
            request->confirm != QUADHSM__CONFIRM__CONFIRM_NOTHING);
}

enum hedge_kind kind_of(const Quadhsm__Request *request)
{
    enum kind_family family = family_of(request);
    bool rsa = family == KIND_RSA;

    switch (operation_of(request)->pace) {
    case OPERATION_KEY:
        if (request->op_case == QUADHSM__REQUEST__OP_USE_LONG) {
            return HEDGE_USE_STREAM;
        }
        if (family == KIND_SLH_DSA) {
            return HEDGE_USE_SLH_DSA;
        }
        if (request->level == QUADHSM__LEVEL__LEVEL_LINEARIZABLE) {
            return HEDGE_CHANGE;
        }
        if (request->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
            return HEDGE_USE_MANY;
        }
        return rsa ? HEDGE_USE_RSA : HEDGE_USE;
    case OPERATION_COMMIT:
        return rsa || makes_version(request) ? HEDGE_GENERATE : HEDGE_CHANGE;
    case OPERATION_ARGON2:
        return HEDGE_LOGIN;
    case OPERATION_QUICK:
        break;
    }
    return waits_for_barrier(request) ? HEDGE_CHANGE : HEDGE_READ;
}

static unsigned modulus_bits(const Quadhsm__Generate *generate)
{
    for (size_t i = 0; i < generate->n_template_; i++) {
        const Quadhsm__Attribute *attribute = generate->template_[i];
        struct bytes_reader reader;

        if (attribute->type == CKA_MODULUS_BITS) {
            bytes_reader_init(&reader, attribute->value.data, attribute->value.len);
            return (unsigned)bytes_read_u64(&reader);
        }
    }
    return 0;
}

unsigned kind_work_ms(const Quadhsm__Request *request)
{
    /* The search for primes takes a random time: 1.6 to 5.3 s of processor time for 4096 bits, and
     * up to a minute for 8192. A node generates one pair at a time, at low priority. Among 16 busy
     * processes on two processors, 3072 bits have taken 70 s. */
    static const struct {
        unsigned bits, work_ms;
    } sizes[] = {{2048, 60000}, {3072, 120000}, {4096, 240000}};
    const Quadhsm__Generate *generate = request->generate;
    unsigned bits;

    if (request->op_case == QUADHSM__REQUEST__OP_USE_LONG) {
        /* The first part can go to another node instead. */
        return request->use_long->pass > 0 || request->use_long->offset > 0 ? KIND_PART_MS : 0;
    }
    if (makes_version(request)) {
        return KIND_WORK_MAX_MS; /* only the node knows the type of the key */
    }
    if (request->op_case != QUADHSM__REQUEST__OP_GENERATE || generate->mechanism == NULL ||
        generate->mechanism->type != CKM_RSA_PKCS_KEY_PAIR_GEN) {
        return 0;
    }
    bits = modulus_bits(generate);
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        if (bits <= sizes[i].bits) {
            return sizes[i].work_ms;
        }
    }
    return KIND_WORK_MAX_MS;
}

struct kind_traits kind_traits(const Quadhsm__Request *request)
{
    enum hedge_kind kind = kind_of(request);
    uint64_t partition = 0;

    if (request->partition.len >= sizeof partition) {
        memcpy(&partition, request->partition.data, sizeof partition); /* ids are random */
    }
    return (struct kind_traits){
        .kind = kind,
        .flow = partition ^ kind,
        .deduplicated = kind_is_once(request),
        .needs_leader = kind == HEDGE_CHANGE || kind == HEDGE_LOGIN || kind == HEDGE_GENERATE,
        .changes = kind_changes(request),
        .uses_keys = kind_uses_keys(request),
        .bulky = kind_is_bulky(request),
        .quick = kind == HEDGE_READ || kind == HEDGE_USE || kind == HEDGE_USE_RSA ||
                 kind == HEDGE_USE_STREAM || kind == HEDGE_USE_MANY,
        .work_ms = kind_work_ms(request),
    };
}

Quadhsm__Level kind_level(const Quadhsm__Request *request, Quadhsm__Level level)
{
    if (request->level != QUADHSM__LEVEL__LEVEL_LOCAL) {
        return request->level;
    }
    if (kind_is_once(request) || kind_uses_keys(request)) {
        return QUADHSM__LEVEL__LEVEL_SESSION;
    }
    return level;
}

enum kind_verdict kind_verdict(const Quadhsm__Request *request, enum qh_err err)
{
    switch ((int)err) {
    case QH_EUNKNOWN: /* the request id makes a retry safe */
        return kind_is_once(request) || kind_uses_keys(request) ? KIND_ELSEWHERE : KIND_FINAL;
    case QH_EUNSUPPORTED: /* during an upgrade, another node may be newer */
        return request->op_case == QUADHSM__REQUEST__OP_USE_LONG ? KIND_HOPELESS : KIND_FINAL;
    case QH_ECONN:
    case QH_EBUSY:
    case QH_ECANCELED:
    case QH_ESTALE:
    case QH_ENOQUORUM:
    case QH_ENOTLEADER:
    case QH_ETIMEOUT:
    case QH_EGENERATION:
        return KIND_ELSEWHERE;
    case QH_ELOCKED:
    case QH_EUNINITIALIZED:
    case QH_ENOTENROLLED: /* the node may not know the client yet */
    case QH_ETLS:
    case QH_EPEER:
    case QH_EMALFORMED:
    case QH_EVERSION:
    case QH_ENOMEM:
    case QH_ESYSTEM:
    case QH_EIO:
    case QH_ENOSPACE:
    case QH_ECORRUPT:
    case QH_EROLLEDBACK:
    case QH_ECLOCK:
    case QH_EUNRECORDED: /* each node has a usage log of its own */
        return KIND_HOPELESS;
    default:
        return KIND_FINAL;
    }
}
