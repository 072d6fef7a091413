/* Computes the check value of a secret key, CKA_CHECK_VALUE. */
#include <sodium.h>
#include <string.h>

#include "crypto/key/des.h"
#include "crypto/key/key_private.h"
#include "crypto/mech/mech.h"

QH_RESULT mech_check_value(CK_KEY_TYPE type, struct bytes material, uint8_t ret_value[3])
{
    const struct mech_params params = {.type = CKM_AES_ECB};
    static const uint8_t zeroes[16];
    uint8_t whole[KEY_HASH_SIZE_MAX] = {0};
    KEY_SCOPED struct key *key = NULL;
    size_t size;
    enum qh_err err = key_open(CKO_SECRET_KEY, type, material, &key);

    if (err != QH_OK) {
        return err;
    }
    if (type == CKK_AES) {
        err = mech_encrypt(key, &params, (struct bytes){zeroes, sizeof zeroes}, whole, sizeof whole,
                           &size);
    } else if (type == CKK_DES3) {
        err = des_key_check_block(material, whole);
    } else {
        err = key_hash_data(key, key_hash_find(CKM_SHA_1), material, whole);
    }
    if (err == QH_OK) {
        memcpy(ret_value, whole, 3);
    }
    sodium_memzero(whole, sizeof whole); /* the full value would identify the secret */
    return err;
}
