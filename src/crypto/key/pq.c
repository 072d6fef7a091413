/* Post-quantum keys: PKCS#8 and SubjectPublicKeyInfo, and OpenSSL's keys. */
#include "crypto/key/pq.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/crypto.h>
#include <openssl/params.h>
#include <openssl/rand.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/core/der.h"
#include "crypto/core/library.h"
#include "crypto/key/key_private.h"
#include "crypto/key/material.h"
#include "crypto/key/pq_set.h"

#define DER_SEED 0x80u    /* [0] IMPLICIT OCTET STRING */
#define DER_ROOM 64u      /* bytes; headers, version and algorithm of a key need 32 */
#define PARAM_SEED "seed" /* OSSL_PKEY_PARAM_ML_DSA_SEED and ..._ML_KEM_SEED of OpenSSL 3.5 */

/* The parts of a private key that are known; the others are empty. */
struct parts {
    const struct pq_set *set;
    struct bytes seed, value;
};

/* ---- what OpenSSL has ---- */

static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
static bool available;

static void look(void)
{
    static const char *const names[] = {"ML-KEM-768", "ML-DSA-65", "SLH-DSA-SHA2-128s"};
    unsigned found = 0;

    (void)ERR_set_mark();
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        EVP_KEYMGMT *type = EVP_KEYMGMT_fetch(library_context(), names[i], NULL);

        found += type != NULL;
        EVP_KEYMGMT_free(type);
    }
    (void)ERR_pop_to_mark();
    available = found == sizeof names / sizeof names[0];
}

bool key_pq_available(void)
{
    return CRYPTO_THREAD_run_once(&once, look) == 1 && available;
}

/* ---- DER ---- */

static enum qh_err parse_envelope(CK_KEY_TYPE type, struct material_envelope envelope,
                                  const struct pq_set **ret_set)
{
    const struct pq_set *set = pq_set_of_oid(der_read(&envelope.algorithm, DER_OID));

    if (envelope.algorithm.failed) {
        return QH_EMALFORMED;
    }
    if (set == NULL || set->type != type) {
        return QH_EKEYTYPE;
    }
    *ret_set = set;
    return der_done(&envelope.algorithm) && envelope.whole ? QH_OK : QH_EMALFORMED;
}

static bool sizes_fit(const struct parts *parts)
{
    const struct pq_set *set = parts->set;

    return (parts->seed.size == 0 || parts->seed.size == set->seed_size) &&
           (parts->value.size == 0 || parts->value.size == set->private_size) &&
           parts->seed.size + parts->value.size > 0;
}

/* RFC 9881 and RFC 9935 have a choice of the seed, the value or both. RFC 9909 has the value. */
static enum qh_err parse_value(struct bytes content, struct parts *parts)
{
    struct bytes_reader reader, both;

    bytes_reader_init(&reader, content.base, content.size);
    if (parts->set->seed_size == 0) {
        parts->value = bytes_read_span(&reader, content.size);
    } else if (der_next_is(&reader, DER_SEED)) {
        parts->seed = der_read(&reader, DER_SEED);
    } else if (der_next_is(&reader, DER_SEQUENCE)) {
        der_enter(&reader, DER_SEQUENCE, &both);
        parts->seed = der_read(&both, DER_OCTET_STRING);
        parts->value = der_read(&both, DER_OCTET_STRING);
        if (!der_done(&both) || parts->seed.size == 0 || parts->value.size == 0) {
            return QH_EMALFORMED;
        }
    } else {
        parts->value = der_read(&reader, DER_OCTET_STRING);
    }
    return der_done(&reader) && sizes_fit(parts) ? QH_OK : QH_EMALFORMED;
}

static enum qh_err parse_private(CK_KEY_TYPE type, struct bytes pkcs8, struct parts *ret_parts)
{
    struct material_envelope envelope = material_open_pkcs8(pkcs8);
    struct parts parts = {.set = NULL};
    enum qh_err err = parse_envelope(type, envelope, &parts.set);

    if (err == QH_OK) {
        err = parse_value(envelope.key, &parts);
    }
    if (err == QH_OK) {
        *ret_parts = parts;
    }
    return err;
}

bool key_pq_is_pkcs8(struct bytes bytes)
{
    static const CK_KEY_TYPE types[] = {CKK_ML_KEM, CKK_ML_DSA, CKK_SLH_DSA};
    struct parts parts;

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (parse_private(types[i], bytes, &parts) == QH_OK) {
            return true;
        }
    }
    return false;
}

static void write_algorithm(struct der_writer *writer, const struct pq_set *set)
{
    size_t mark = der_mark(writer);

    der_write(writer, DER_OID, (struct bytes){set->oid, PQ_OID_SIZE});
    der_wrap(writer, DER_SEQUENCE, mark);
}

/* Write only the seed if it is known, and otherwise the expanded value. */
static enum qh_err write_private(const struct parts *parts, struct secret **ret_private)
{
    static const uint8_t version = 0;
    SECRET_SCOPED struct secret *room = NULL;
    struct der_writer writer;
    struct bytes written;
    enum qh_err err = secret_new(parts->set->private_size + DER_ROOM, &room);

    if (err != QH_OK) {
        return err;
    }
    der_writer_init(&writer, secret_bytes(room), secret_size(room));
    if (parts->seed.size > 0) {
        der_write(&writer, DER_SEED, parts->seed);
    } else if (parts->set->seed_size > 0) {
        der_write(&writer, DER_OCTET_STRING, parts->value);
    } else {
        der_write_raw(&writer, parts->value);
    }
    der_wrap(&writer, DER_OCTET_STRING, writer.room);
    write_algorithm(&writer, parts->set);
    der_write_uint(&writer, (struct bytes){&version, 1});
    der_wrap(&writer, DER_SEQUENCE, writer.room);
    if (writer.failed) {
        return QH_ESYSTEM;
    }
    written = der_written(&writer);
    return secret_from(written.base, written.size, ret_private);
}

static enum qh_err write_public(const struct pq_set *set, struct bytes value,
                                struct key_public *ret_public)
{
    uint8_t room[PQ_PUBLIC_SIZE_MAX + DER_ROOM];
    struct der_writer writer;
    struct bytes spki;
    uint8_t *block;

    der_writer_init(&writer, room, sizeof room);
    der_write_bits(&writer, value);
    write_algorithm(&writer, set);
    der_wrap(&writer, DER_SEQUENCE, writer.room);
    if (writer.failed) {
        return QH_ESYSTEM;
    }
    spki = der_written(&writer);
    block = malloc(spki.size + value.size);
    if (block == NULL) {
        return QH_ENOMEM;
    }
    memcpy(block, spki.base, spki.size);
    memcpy(block + spki.size, value.base, value.size);
    *ret_public = (struct key_public){.parameter_set = set->number,
                                      .value = {block + spki.size, value.size},
                                      .spki = {block, spki.size},
                                      .block = block};
    return QH_OK;
}

/* ---- OpenSSL's keys ---- */

/* Load a key from one of its parts. OpenSSL computes the other parts. */
static enum qh_err load(const struct pq_set *set, const char *name, struct bytes part, bool private,
                        EVP_PKEY **ret_pkey)
{
    OSSL_PARAM params[2] = {
        OSSL_PARAM_construct_octet_string(name, (void *)(uintptr_t)part.base, part.size),
        OSSL_PARAM_construct_end()};

    if (!key_pq_available()) {
        return QH_EUNSUPPORTED;
    }
    return material_load_params(set->name, private, params, ret_pkey);
}

static enum qh_err load_private(const struct parts *parts, EVP_PKEY **ret_pkey)
{
    return parts->seed.size > 0
               ? load(parts->set, PARAM_SEED, parts->seed, true, ret_pkey)
               : load(parts->set, OSSL_PKEY_PARAM_PRIV_KEY, parts->value, true, ret_pkey);
}

static enum qh_err load_public(const struct pq_set *set, struct bytes value, EVP_PKEY **ret_pkey)
{
    return value.size == set->public_size
               ? load(set, OSSL_PKEY_PARAM_PUB_KEY, value, false, ret_pkey)
               : QH_EMALFORMED;
}

static enum qh_err get_part(EVP_PKEY *pkey, const char *name, uint8_t *room, size_t size)
{
    size_t got = 0;

    if (EVP_PKEY_get_octet_string_param(pkey, name, room, size, &got) != 1 || got != size) {
        return material_error(QH_ESYSTEM);
    }
    return QH_OK;
}

/* Check that the value matches the seed, because both came from the client. */
static enum qh_err compare_value(const struct parts *parts, EVP_PKEY *pkey)
{
    SECRET_SCOPED struct secret *own = NULL;
    enum qh_err err = secret_new(parts->value.size, &own);

    if (err == QH_OK) {
        err = get_part(pkey, OSSL_PKEY_PARAM_PRIV_KEY, secret_bytes(own), secret_size(own));
    }
    if (err == QH_OK &&
        sodium_memcmp(secret_view(own), parts->value.base, parts->value.size) != 0) {
        err = QH_EATTRVALUE;
    }
    return err;
}

/* OpenSSL checks the values of ML-KEM and ML-DSA when it loads them. A value of SLH-DSA contains
 * the public key, which must be computed to be checked. */
static enum qh_err check_pair(const struct parts *parts, EVP_PKEY *pkey)
{
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *ctx = NULL;

    if (parts->seed.size > 0 && parts->value.size > 0) {
        return compare_value(parts, pkey);
    }
    if (parts->set->type != CKK_SLH_DSA) {
        return QH_OK;
    }
    ctx = EVP_PKEY_CTX_new_from_pkey(library_context(), pkey, NULL);
    if (ctx == NULL) {
        return material_error(QH_ENOMEM);
    }
    if (EVP_PKEY_pairwise_check(ctx) != 1) {
        return material_error(QH_EATTRVALUE);
    }
    return QH_OK;
}

/* Write both halves, or none on failure. */
static enum qh_err write_pair(const struct parts *parts, EVP_PKEY *pkey,
                              struct secret **ret_private, struct key_public *ret_public)
{
    uint8_t value[PQ_PUBLIC_SIZE_MAX];
    size_t size = parts->set->public_size;
    SECRET_SCOPED struct secret *private = NULL;
    enum qh_err err = get_part(pkey, OSSL_PKEY_PARAM_PUB_KEY, value, size);

    if (err == QH_OK) {
        err = write_private(parts, &private);
    }
    if (err == QH_OK) {
        err = write_public(parts->set, (struct bytes){value, size}, ret_public);
    }
    return scoped_give(err, &private, ret_private);
}

static enum qh_err import(const struct parts *parts, struct secret **ret_private,
                          struct key_public *ret_public)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pkey = NULL;
    enum qh_err err = load_private(parts, &pkey);

    if (err == QH_OK) {
        err = check_pair(parts, pkey);
    }
    return err == QH_OK ? write_pair(parts, pkey, ret_private, ret_public) : err;
}

/* ---- new keys ---- */

/* Draw the seed. SLH-DSA has no seed of its own, so OpenSSL makes the whole value. */
static enum qh_err draw(struct parts *parts, struct secret *secret)
{
    SCOPED_BY(EVP_PKEY_CTX_free) EVP_PKEY_CTX *ctx = NULL;
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pkey = NULL;
    uint8_t *base = secret_bytes(secret);
    size_t size = secret_size(secret);

    if (parts->set->seed_size > 0) {
        parts->seed = (struct bytes){base, size};
        return RAND_priv_bytes_ex(library_context(), base, size, 0) == 1
                   ? QH_OK
                   : material_error(QH_ESYSTEM);
    }
    parts->value = (struct bytes){base, size};
    ctx = EVP_PKEY_CTX_new_from_name(library_context(), parts->set->name, NULL);
    if (ctx == NULL || EVP_PKEY_keygen_init(ctx) != 1 || EVP_PKEY_generate(ctx, &pkey) != 1) {
        return material_error(QH_ESYSTEM);
    }
    return get_part(pkey, OSSL_PKEY_PARAM_PRIV_KEY, base, size);
}

QH_RESULT key_pq_generate(CK_KEY_TYPE type, CK_ULONG parameter_set, struct secret **ret_private,
                          struct key_public *ret_public)
{
    struct parts parts = {.set = pq_set_find(type, parameter_set)};
    SECRET_SCOPED struct secret *secret = NULL;
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pkey = NULL;
    enum qh_err err;

    if (parts.set == NULL) {
        return QH_EATTRVALUE;
    }
    if (!key_pq_available()) {
        return QH_EUNSUPPORTED;
    }
    err = secret_new(parts.set->seed_size > 0 ? parts.set->seed_size : parts.set->private_size,
                     &secret);
    if (err == QH_OK) {
        err = draw(&parts, secret);
    }
    if (err == QH_OK) {
        err = load_private(&parts, &pkey);
    }
    return err == QH_OK ? write_pair(&parts, pkey, ret_private, ret_public) : err;
}

/* ---- import ---- */

QH_RESULT key_pq_import_private(CK_KEY_TYPE type, CK_ULONG parameter_set, struct bytes seed,
                                struct bytes value, struct secret **ret_private,
                                struct key_public *ret_public)
{
    const struct parts parts = {pq_set_find(type, parameter_set), seed, value};
    enum qh_err err;

    if (parts.set == NULL || !sizes_fit(&parts)) {
        return QH_EATTRVALUE;
    }
    err = import(&parts, ret_private, ret_public);
    return err == QH_EMALFORMED ? QH_EATTRVALUE : err;
}

QH_RESULT key_pq_import_public(CK_KEY_TYPE type, CK_ULONG parameter_set, struct bytes value,
                               struct key_public *ret_public)
{
    const struct pq_set *set = pq_set_find(type, parameter_set);
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pkey = NULL;
    enum qh_err err = set != NULL ? load_public(set, value, &pkey) : QH_EATTRVALUE;

    if (err != QH_OK) {
        return err == QH_EMALFORMED ? QH_EATTRVALUE : err;
    }
    return write_public(set, value, ret_public);
}

QH_RESULT key_pq_import_pkcs8(CK_KEY_TYPE type, struct bytes pkcs8, struct secret **ret_private,
                              struct key_public *ret_public)
{
    struct parts parts;
    enum qh_err err = parse_private(type, pkcs8, &parts);

    if (err == QH_OK) {
        err = import(&parts, ret_private, ret_public);
    }
    return err == QH_EATTRVALUE ? QH_EMALFORMED : err;
}

/* ---- stored keys ---- */

enum qh_err key_pq_open(struct key *key, struct bytes material)
{
    struct parts parts = {.set = NULL};
    enum qh_err err;

    if (key->object_class == CKO_PRIVATE_KEY) {
        err = parse_private(key->type, material, &parts);
        if (err == QH_OK) {
            err = load_private(&parts, &key->pkey);
        }
    } else {
        struct material_envelope envelope = material_open_spki(material);

        err = parse_envelope(key->type, envelope, &parts.set);
        if (err == QH_OK) {
            err = load_public(parts.set, envelope.key, &key->pkey);
        }
    }
    if (err == QH_OK) {
        key->set = parts.set;
        key->size = parts.set->public_size;
        key->bits = (unsigned)(8 * key->size);
    }
    return err;
}

/* Without OpenSSL 3.5 the value stays unknown. */
static enum qh_err compute_value(const struct parts *parts, uint8_t *room, size_t *ret_size)
{
    SCOPED_BY(EVP_PKEY_free) EVP_PKEY *pkey = NULL;
    enum qh_err err = load_private(parts, &pkey);

    if (err == QH_EUNSUPPORTED) {
        return QH_OK;
    }
    if (err == QH_OK) {
        err = get_part(pkey, OSSL_PKEY_PARAM_PRIV_KEY, room, parts->set->private_size);
    }
    if (err == QH_OK) {
        *ret_size = parts->set->private_size;
    }
    return err;
}

QH_RESULT key_pq_parts(CK_KEY_TYPE type, struct bytes material, struct bytes *ret_seed,
                       struct bytes *ret_value, struct secret **ret_block)
{
    SECRET_SCOPED struct secret *block = NULL;
    struct parts parts;
    size_t value_size = 0;
    enum qh_err err = parse_private(type, material, &parts);

    if (err == QH_OK) {
        err = secret_new(PQ_SEED_SIZE_MAX + parts.set->private_size, &block);
    }
    if (err != QH_OK) {
        return err;
    }
    if (parts.seed.size > 0) {
        memcpy(secret_bytes(block), parts.seed.base, parts.seed.size);
    }
    if (parts.value.size > 0) {
        memcpy(secret_bytes(block) + PQ_SEED_SIZE_MAX, parts.value.base, parts.value.size);
        value_size = parts.value.size;
    } else {
        err = compute_value(&parts, secret_bytes(block) + PQ_SEED_SIZE_MAX, &value_size);
    }
    if (err != QH_OK) {
        return err;
    }
    *ret_seed = (struct bytes){secret_view(block), parts.seed.size};
    *ret_value = (struct bytes){secret_view(block) + PQ_SEED_SIZE_MAX, value_size};
    return scoped_give(QH_OK, &block, ret_block);
}
