/* Imports a private key from foreign PKCS#8. The key is checked as if its components came one by
 * one, and is encoded again, so that nothing of the original encoding remains. */
#include "crypto/core/der.h"
#include "crypto/key/key.h"
#include "crypto/key/material.h"
#include "crypto/key/pq.h"
#include "crypto/key/pq_set.h"

#define PADDING_MAX 7u /* bytes */

/* SoftHSM 2.6 pads a private key with zeroes to a multiple of eight bytes before it wraps the key
 * with CKM_AES_KEY_WRAP_PAD, which adds its own padding. */
static struct bytes without_padding(struct bytes pkcs8)
{
    struct bytes_reader reader;
    uint8_t bits = 0;

    bytes_reader_init(&reader, pkcs8.base, pkcs8.size);
    (void)der_read(&reader, DER_SEQUENCE);
    if (reader.failed || reader.left > PADDING_MAX) {
        return pkcs8;
    }
    for (size_t i = 0; i < reader.left; i++) {
        bits |= reader.next[i];
    }
    return bits == 0 ? (struct bytes){pkcs8.base, pkcs8.size - reader.left} : pkcs8;
}

QH_RESULT key_import_pkcs8(CK_KEY_TYPE type, struct bytes pkcs8, struct secret **ret_private,
                           struct key_public *ret_public)
{
    struct material material;
    enum qh_err err;

    if (pq_set_is_type(type)) {
        return key_pq_import_pkcs8(type, without_padding(pkcs8), ret_private, ret_public);
    }
    err = material_parse_private(type, without_padding(pkcs8), &material);
    if (err != QH_OK) {
        return err;
    }
    if (type == CKK_RSA) {
        return key_import_rsa_private(&material.rsa, ret_private, ret_public);
    }
    return key_import_ec_private(type, material.curve->names[0], material.value, ret_private,
                                 ret_public);
}
