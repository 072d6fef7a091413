/* The content of the provider's PIN file, before Windows encrypts it. Pure.
 *
 *   u8 version (1), u8 size, the partition's name, u8 size, the PIN */
#ifndef QH_KSP_PIN_RECORD_H
#define QH_KSP_PIN_RECORD_H

#include "base/bytes.h"
#include "base/limits.h"
#include "base/secret.h"

struct pin_record {
    char partition[PARTITION_NAME_LENGTH_MAX + 1];
    struct secret *pin;
};

/* Errors: QH_ECORRUPT, QH_EVERSION, those of secret_new(). Owns: secret_free(ret_record->pin). */
QH_RESULT pin_record_decode(struct bytes data, struct pin_record *ret_record);

/* Errors: QH_EPINRANGE, those of secret_new(). Owns: secret_free(*ret_data). */
QH_RESULT pin_record_encode(const struct pin_record *record, struct secret **ret_data);

#endif
