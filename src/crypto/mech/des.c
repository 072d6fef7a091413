/* Decrypts existing triple DES data, in ECB and in CBC with and without padding. Encryption is not
 * supported. */

#include "crypto/key/des.h"
#include "crypto/mech/mech_private.h"

#define BLOCK_SIZE DES_BLOCK_SIZE

static enum qh_err make(const struct mech_call *call, uint8_t *out, size_t room, size_t *ret_size)
{
    bool ecb = call->info->type == CKM_DES3_ECB;

    if (call->use != KEY_DECRYPT) {
        return QH_EMECHANISM;
    }
    if (!ecb && call->params->iv.size != BLOCK_SIZE) {
        return QH_EPARAMETER;
    }
    if (call->data.size > MECH_CIPHER_SIZE_MAX || call->data.size % BLOCK_SIZE != 0) {
        return QH_ECIPHERTEXTSIZE;
    }
    if (call->info->type == CKM_DES3_CBC_PAD) {
        return mech_cipher_decrypt_padded(call, out, room, ret_size);
    }
    return mech_cipher_run(call, ecb ? (struct bytes){NULL, 0} : call->params->iv, out, room,
                           ret_size);
}

const struct mech_family mech_des = {.make = make};
