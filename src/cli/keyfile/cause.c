/* Finds out why OpenSSL cannot decode a key. OpenSSL reports an unknown algorithm and a damaged
 * file in the same way. See keyfile.h. */
#include <openssl/objects.h>
#include <string.h>

#include "cli/keyfile/keyfile_private.h"
#include "crypto/core/der.h"
#include "crypto/key/curve.h"
#include "crypto/key/pq.h"
#include "crypto/key/pq_set.h"

void keyfile_name_of(const ASN1_OBJECT *object, char ret_name[KEYFILE_OID_ROOM])
{
    if (OBJ_obj2txt(ret_name, KEYFILE_OID_ROOM, object, 0) <= 0) {
        ret_name[0] = '\0';
    }
}

/* Read an OBJECT IDENTIFIER. Returns NULL if something else is next. Owns: ASN1_OBJECT_free(). */
static ASN1_OBJECT *read_object(struct bytes_reader *reader)
{
    const uint8_t *at = reader->next;
    struct bytes content = der_read(reader, DER_OID);

    return reader->failed ? NULL
                          : d2i_ASN1_OBJECT(NULL, &at, (long)(content.base + content.size - at));
}

/* @parameters begin with the name of the curve, or with its numbers. */
static enum qh_err explain_curve(const struct keyfile_reading *reading,
                                 struct bytes_reader *parameters)
{
    const struct curve *curve;
    char name[KEYFILE_OID_ROOM];
    ASN1_OBJECT *object;

    if (parameters->failed || parameters->left == 0 ||
        curve_find(CKK_EC, (struct bytes){parameters->next, parameters->left}, &curve) == QH_OK) {
        return QH_OK;
    }
    if (der_next_is(parameters, DER_SEQUENCE)) {
        return keyfile_say(reading, QH_ECURVE, KEYFILE_WRITTEN_CURVE);
    }
    object = read_object(parameters);
    if (object == NULL) {
        return QH_OK;
    }
    keyfile_name_of(object, name);
    ASN1_OBJECT_free(object);
    return keyfile_say(reading, QH_ECURVE, "its curve is %s; " KEYFILE_CURVES, name);
}

static enum qh_err explain_type(const struct keyfile_reading *reading, const ASN1_OBJECT *object,
                                struct bytes_reader *parameters)
{
    const struct pq_set *set =
        pq_set_of_oid((struct bytes){OBJ_get0_data(object), OBJ_length(object)});
    char name[KEYFILE_OID_ROOM];

    if (set != NULL) {
        return key_pq_available()
                   ? QH_OK
                   : keyfile_say(reading, QH_EUNSUPPORTED,
                                 "it is a post-quantum key (%s), which needs OpenSSL 3.5: run this "
                                 "command on Debian 13",
                                 set->name);
    }
    switch (OBJ_obj2nid(object)) {
    case NID_X9_62_id_ecPublicKey:
        return explain_curve(reading, parameters);
    case NID_rsaEncryption:
    case NID_ED25519:
    case NID_ED448:
    case NID_X25519:
    case NID_X448:
        return QH_OK;
    default:
        keyfile_name_of(object, name);
        return keyfile_say(reading, QH_EKEYTYPE, KEYFILE_OTHER_TYPE, name);
    }
}

/* Look at PKCS#8, a SubjectPublicKeyInfo or an ECPrivateKey. Returns QH_OK if there is no cause. */
static enum qh_err explain_key(const struct keyfile_reading *reading, struct bytes der)
{
    struct bytes_reader outer, key, algorithm;
    ASN1_OBJECT *object;
    enum qh_err err;

    bytes_reader_init(&outer, der.base, der.size);
    der_enter(&outer, DER_SEQUENCE, &key);
    if (der_next_is(&key, DER_INTEGER)) {
        (void)der_read(&key, DER_INTEGER);
    }
    if (der_next_is(&key, DER_OCTET_STRING)) {
        (void)der_read(&key, DER_OCTET_STRING);
        der_enter(&key, DER_CONTEXT + 0, &algorithm);
        return explain_curve(reading, &algorithm);
    }
    der_enter(&key, DER_SEQUENCE, &algorithm);
    object = read_object(&algorithm);
    if (object == NULL) {
        return QH_OK;
    }
    err = explain_type(reading, object, &algorithm);
    ASN1_OBJECT_free(object);
    return err;
}

enum qh_err keyfile_explain(const struct keyfile_reading *reading, struct bytes der)
{
    /* This OID is only in explicit curve parameters, which a certificate has deep inside. */
    static const uint8_t prime_field[] = {0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x01, 0x01};
    enum qh_err err = explain_key(reading, der);

    if (err != QH_OK) {
        return err;
    }
    if (memmem(der.base, der.size, prime_field, sizeof(prime_field)) != NULL) {
        return keyfile_say(reading, QH_ECURVE, KEYFILE_WRITTEN_CURVE);
    }
    return keyfile_say(reading, QH_EMALFORMED, KEYFILE_DAMAGED);
}
