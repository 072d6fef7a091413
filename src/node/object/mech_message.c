/* Converts a mechanism from a message. */
#include "node/object/mech_message.h"

#include "wire/frame.h"

const struct mech_message_use mech_message_uses[] = {
    [QUADHSM__USE_KIND__USE_SIGN] = {OBJECT_SIGN, CKF_SIGN},
    [QUADHSM__USE_KIND__USE_VERIFY] = {OBJECT_VERIFY, CKF_VERIFY},
    [QUADHSM__USE_KIND__USE_ENCRYPT] = {OBJECT_ENCRYPT, CKF_ENCRYPT},
    [QUADHSM__USE_KIND__USE_DECRYPT] = {OBJECT_DECRYPT, CKF_DECRYPT},
};

struct mech_params mech_message_params(const Quadhsm__Mechanism *mechanism)
{
    struct mech_params params = {
        .type = mechanism->type,
        .hash = mechanism->hash,
        .mgf = mechanism->mgf,
        .salt_size = mechanism->salt_size,
        .iv = wire_span(mechanism->iv),
        .aad = wire_span(mechanism->aad),
        .label = wire_span(mechanism->label),
        .tag_bits = mechanism->tag_bits,
        .counter_bits = mechanism->counter_bits,
        .key_bits = mechanism->key_bits,
        .kdf = mechanism->kdf,
        .public_data = wire_span(mechanism->public_data),
        .shared_data = wire_span(mechanism->shared_data),
        .extract = mechanism->extract,
        .expand = mechanism->expand,
        .own_iv = mechanism->node_iv,
        .salt = wire_span(mechanism->salt),
        .info = wire_span(mechanism->info),
    };

    if (mech_takes_context(params.type)) {
        params.context = wire_span(mechanism->context);
        params.hedge = mechanism->hedge;
    }
    return params;
}
