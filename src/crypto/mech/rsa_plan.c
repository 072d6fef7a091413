/* Plans an RSA call: its padding, its hashes and the allowed sizes. */
#include "crypto/mech/rsa_plan.h"

#include <openssl/core_names.h>
#include <openssl/rsa.h>
#include <string.h>

/* The salt must fit into the encoding, which is one bit shorter than the modulus (RFC 8017,
 * 9.1.1). */
static bool salt_fits(const struct key *key, const struct mech_rsa_plan *plan)
{
    size_t encoded_size = (key->bits - 1 + 7) / 8;

    return plan->hash->size + 2 <= encoded_size &&
           plan->id.size <= encoded_size - plan->hash->size - 2;
}

static enum qh_err plan_hashes(const struct mech_call *call, struct mech_rsa_plan *plan)
{
    const struct mech_params *params = call->params;

    if (mech_hashes_first(call->info) && params->hash != call->info->digest) {
        return QH_EPARAMETER;
    }
    plan->hash = key_hash_find(params->hash);
    plan->mgf = key_hash_of_mgf(params->mgf);
    if (plan->hash == NULL || plan->mgf == NULL) {
        return QH_EPARAMETER;
    }
    plan->id.hash = params->hash;
    plan->id.mgf = params->mgf;
    return QH_OK;
}

static enum qh_err plan_pss(const struct mech_call *call, struct mech_rsa_plan *plan)
{
    enum qh_err err = plan_hashes(call, plan);

    plan->id.type = CKM_RSA_PKCS_PSS;
    plan->id.size = call->params->salt_size;
    plan->padding = OSSL_PKEY_RSA_PAD_MODE_PSS;
    return err == QH_OK && !salt_fits(call->key, plan) ? QH_EPARAMETER : err;
}

/* Labels change from call to call. Calls with and without a label use separate contexts, because
 * OpenSSL cannot remove a label. */
static enum qh_err plan_oaep(const struct mech_call *call, struct mech_rsa_plan *plan)
{
    plan->id.size = call->params->label.size > 0;
    plan->padding = OSSL_PKEY_RSA_PAD_MODE_OAEP;
    return call->params->label.size > MECH_LABEL_SIZE_MAX ? QH_EPARAMETER : plan_hashes(call, plan);
}

enum qh_err mech_rsa_plan(const struct mech_call *call, struct mech_rsa_plan *ret_plan)
{
    CK_MECHANISM_TYPE type = call->info->type;

    *ret_plan = (struct mech_rsa_plan){.id = {.use = call->use, .type = type}};
    if (type == CKM_RSA_PKCS_OAEP) {
        return plan_oaep(call, ret_plan);
    }
    if (type == CKM_RSA_X_509 || (type == CKM_RSA_PKCS && call->use == KEY_DECRYPT)) {
        ret_plan->id.type = CKM_RSA_X_509;
        ret_plan->id.size = call->params->legacy_rejection; /* each kind has its own MAC */
        ret_plan->padding = OSSL_PKEY_RSA_PAD_MODE_NONE;
        return QH_OK;
    }
    if (call->info->plain == CKM_RSA_PKCS_PSS) {
        return plan_pss(call, ret_plan);
    }
    ret_plan->id.type = CKM_RSA_PKCS;
    ret_plan->padding = OSSL_PKEY_RSA_PAD_MODE_PKCSV15;
    if (mech_hashes_first(call->info)) {
        ret_plan->id.hash = call->info->digest;
        ret_plan->hash = key_hash_find(call->info->digest);
    }
    return QH_OK;
}

/* Check that @plan can sign or encrypt data of this size. */
enum qh_err mech_rsa_check_size(const struct mech_call *call, const struct mech_rsa_plan *plan)
{
    size_t room = call->key->size, size = call->data.size;

    if (plan->id.type == CKM_RSA_PKCS_OAEP) {
        room = room >= 2 * plan->hash->size + 2 ? room - 2 * plan->hash->size - 2 : 0;
    } else if (plan->id.type == CKM_RSA_PKCS_PSS) {
        return size == plan->hash->size ? QH_OK : QH_EDATASIZE;
    } else if (plan->id.type == CKM_RSA_PKCS && plan->hash == NULL) {
        room -= MECH_PKCS1_OVERHEAD;
    }
    return size <= room ? QH_OK : QH_EDATASIZE;
}

/* Raw RSA takes a number as long as the modulus. */
struct bytes mech_rsa_pad_raw(const struct mech_call *call, const struct mech_rsa_plan *plan,
                              uint8_t room[MATERIAL_RSA_SIZE_MAX])
{
    size_t size = call->key->size, gap = size - call->data.size;

    if (plan->id.type != CKM_RSA_X_509) {
        return call->data;
    }
    memset(room, 0, gap);
    if (call->data.size > 0) {
        memcpy(room + gap, call->data.base, call->data.size);
    }
    return (struct bytes){room, size};
}
