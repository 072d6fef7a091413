/* Implements the simple derivations of PKCS#11: encrypting data, concatenating a key with data or
 * another key, XOR with data, and extracting bits from a key. */

#include "crypto/core/scoped.h"
#include "crypto/mech/mech_private.h"

#define BLOCK_SIZE 16u

bool mech_copies_base(CK_MECHANISM_TYPE type)
{
    const struct mech_info *info = mech_find(type);

    return info != NULL && (info->traits & MECH_COPIES_BASE) != 0;
}

bool mech_cuts_base(const struct mech_params *params, size_t base_size, size_t size)
{
    size_t whole = base_size; /* so many leading bytes hold every key */

    if (params->type == CKM_CONCATENATE_BASE_AND_KEY) {
        whole += params->salt.size;
    } else if (params->type == CKM_CONCATENATE_DATA_AND_BASE) {
        whole += params->shared_data.size;
    } else if (params->type == CKM_XOR_BASE_AND_DATA && params->shared_data.size < base_size) {
        return true;
    }
    return size > 0 && size < whole;
}

/* ---- of each: all the bytes that there are ---- */

static enum qh_err encrypt_data(const struct mech_call *call, struct secret **ret_all)
{
    bool chained = call->info->type == CKM_AES_CBC_ENCRYPT_DATA;
    struct mech_params params = {.type = chained ? CKM_AES_CBC : CKM_AES_ECB,
                                 .iv = call->params->iv};
    struct mech_call encryption = *call;
    SECRET_SCOPED struct secret *all = NULL;
    size_t size = 0;
    enum qh_err err;

    encryption.params = &params;
    encryption.info = mech_find(params.type);
    encryption.use = KEY_ENCRYPT;
    encryption.data = call->params->shared_data;
    if (encryption.data.size == 0 || encryption.data.size % BLOCK_SIZE != 0) {
        return QH_EPARAMETER;
    }
    err = secret_new(encryption.data.size, &all);
    if (err == QH_OK) {
        err = mech_aes.make(&encryption, secret_bytes(all), secret_size(all), &size);
    }
    return scoped_give(err, &all, ret_all);
}

/* One of the two spans may be empty. */
static enum qh_err join(struct bytes first, struct bytes second, struct secret **ret_all)
{
    enum qh_err err = secret_new(first.size + second.size, ret_all);
    struct bytes_writer writer;

    if (err == QH_OK) {
        bytes_writer_init(&writer, secret_bytes(*ret_all), secret_size(*ret_all));
        bytes_write_span(&writer, first.base, first.size);
        bytes_write_span(&writer, second.base, second.size);
    }
    return err;
}

static enum qh_err combine(struct bytes base, struct bytes data, struct secret **ret_all)
{
    size_t size = base.size < data.size ? base.size : data.size;
    enum qh_err err = data.size > 0 ? secret_from(base.base, size, ret_all) : QH_EPARAMETER;

    for (size_t i = 0; err == QH_OK && i < size; i++) {
        secret_bytes(*ret_all)[i] ^= data.base[i];
    }
    return err;
}

/* Copy the bits from @first on, wrapping around at the end. Bit 0 is the most significant bit of
 * the first byte. */
static enum qh_err rotate(struct bytes base, size_t first, struct secret **ret_all)
{
    enum qh_err err = first < 8 * base.size ? secret_new(base.size, ret_all) : QH_EPARAMETER;
    unsigned shift = first % 8;

    for (size_t i = 0; err == QH_OK && i < base.size; i++) {
        unsigned high = base.base[(first / 8 + i) % base.size];
        unsigned low = base.base[(first / 8 + i + 1) % base.size];

        secret_bytes(*ret_all)[i] = (uint8_t)((high << 8 | low) >> (8 - shift));
    }
    return err;
}

static enum qh_err make_all(const struct mech_call *call, struct secret **ret_all)
{
    struct bytes base = {secret_view(call->key->secret), call->key->size};
    const struct mech_params *params = call->params;

    if (params->shared_data.size > MECH_DERIVE_DATA_SIZE_MAX) {
        return QH_EPARAMETER;
    }
    switch (call->info->type) {
    case CKM_CONCATENATE_BASE_AND_KEY:
        return params->salt.size > 0 ? join(base, params->salt, ret_all) : QH_EPARAMETER;
    case CKM_CONCATENATE_BASE_AND_DATA:
        return join(base, params->shared_data, ret_all);
    case CKM_CONCATENATE_DATA_AND_BASE:
        return join(params->shared_data, base, ret_all);
    case CKM_XOR_BASE_AND_DATA:
        return combine(base, params->shared_data, ret_all);
    case CKM_EXTRACT_KEY_FROM_KEY:
        return rotate(base, params->key_bits, ret_all);
    default:
        return encrypt_data(call, ret_all);
    }
}

enum qh_err mech_derive_simple(const struct mech_call *call, size_t size, struct secret **ret_value)
{
    SECRET_SCOPED struct secret *all = NULL;
    enum qh_err err = make_all(call, &all);

    if (err != QH_OK) {
        return err;
    }
    if (size == 0 && call->info->type != CKM_EXTRACT_KEY_FROM_KEY) {
        size = secret_size(all);
    }
    if (size == 0 || size > secret_size(all) || size > KEY_SECRET_SIZE_MAX) {
        return QH_EKEYSIZE;
    }
    return secret_from(secret_view(all), size, ret_value);
}
