/* Parses the parameters of mechanisms in the application's memory, which may be misaligned. It
 * checks structures and ranges. The data that they point to is neither read nor copied here;
 * mechanism.c does that. */
#ifndef QH_PKCS11_PARAMETER_H
#define QH_PKCS11_PARAMETER_H

#include <stdbool.h>

#include "base/cryptoki.h"
#include "client/quadhsm.h"
#include "crypto/mech/mech.h"
#include "pkcs11/ckr.h"

#define PARAMETER_PIECES_MAX 64u /* in the PRF's input, for SP 800-108 */
#define PARAMETER_BLOCK_SIZE 16u /* bytes of an AES block and of its IV */

struct parameter {
    struct quadhsm_mechanism params; /* points to the application's memory or to @pieces */
    CK_OBJECT_HANDLE other_key;      /* HKDF's salt, CONCATENATE_BASE_AND_KEY's 2nd key; or none */
    uint8_t pieces[MECH_DERIVE_DATA_SIZE_MAX]; /* for SP 800-108, in the format of mech.h */
};

/* *ret_parameter must be zero except params.type, and must not be moved afterwards.
 * Errors: CKR_MECHANISM_PARAM_INVALID, CKR_KEY_HANDLE_INVALID (the other key). */
CKR_RESULT parameter_parse(const CK_MECHANISM *from, const struct mech_info *info,
                           struct parameter *ret_parameter);

/* Parse the parameters of one message, with its IV and its tag.
 * Errors: CKR_ARGUMENTS_BAD. */
CKR_RESULT parameter_gcm_message(const void *parameter, CK_ULONG size,
                                 CK_GCM_MESSAGE_PARAMS *ret_params);
/* Check the parameters of C_MessageEncryptInit. They have the same structure or are missing, and
 * their values are not used.
 * Errors: CKR_MECHANISM_PARAM_INVALID. */
CKR_RESULT parameter_parse_message(const CK_MECHANISM *from);

#endif
