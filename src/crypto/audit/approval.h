/* Builds the text that an officer signs to approve or refuse a request (signer.h). The first line
 * has the officer's answer, so a signature for one answer is not valid for the other. Pure. Thread:
 * any. */
#ifndef QH_CRYPTO_AUDIT_APPROVAL_H
#define QH_CRYPTO_AUDIT_APPROVAL_H

#include <stdbool.h>

#include "base/buffer.h"
#include "base/err.h"

/* Errors: QH_ENOMEM. Owns: buffer_free(). */
QH_RESULT approval_signed_text(const char *text, bool refuse, struct buffer *ret_signed);

#endif
