/* Restricts the information on mechanisms according to a partition's rules. */
#include "pkcs11/allowed_info.h"

#include "client/api/parameter_set.h"
#include "crypto/mech/fips.h"

/* Curves of 255 bits count as 256. */
static CK_ULONG least_size(const struct allowed *allowed, const struct mech_info *info)
{
    CK_ULONG least = 0;

    if (info->key_type == CKK_RSA) {
        least = allowed->rsa_bits_min;
    } else if (info->key_type == CKK_EC || info->key_type == CKK_EC_EDWARDS ||
               info->key_type == CKK_EC_MONTGOMERY) {
        least = allowed->ec_bits_min == 256 && info->key_min == 255 ? 255 : allowed->ec_bits_min;
    } else if (allowed->fips && info->key_type == CKK_GENERIC_SECRET) {
        least = MECH_FIPS_SECRET_BITS_MIN;
    }
    return least > info->key_min ? least : info->key_min;
}

struct mech_info allowed_info(const struct allowed *allowed, const struct mech_info *info)
{
    const CK_FLAGS uses = CKF_SIGN | CKF_VERIFY | CKF_ENCRYPT | CKF_DECRYPT | CKF_WRAP |
                          CKF_UNWRAP | CKF_DERIVE | CKF_GENERATE | CKF_GENERATE_KEY_PAIR |
                          CKF_ENCAPSULATE | CKF_DECAPSULATE;
    struct mech_info left = *info;

    if ((info->flags & CKF_DIGEST) != 0) {
        return left;
    }
    left.key_min = least_size(allowed, info);
    if (allowed->fips) {
        left.flags &= ~uses | info->approved;
    }
    if ((pq_set_is_type(info->key_type) && !allowed->post_quantum) ||
        !allowed_lists(allowed, info->type) || left.key_min > info->key_max ||
        (left.flags & uses) == 0) {
        left.flags = 0;
    }
    return left;
}
