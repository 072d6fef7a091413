/* Parses the URI of a key in a PKCS#11 token (RFC 7512):
 *
 *   pkcs11:token=officers;object=anna?module-path=/usr/lib/x.so&pin-source=/run/pin
 *
 * Pure. Thread: any. */
#ifndef QH_CLI_LOGIN_SIGNER_URI_H
#define QH_CLI_LOGIN_SIGNER_URI_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"

#define SIGNER_URI_PREFIX "pkcs11:"
#define SIGNER_URI_TEXT_ROOM 256u
#define SIGNER_URI_DETAIL_ROOM 192u

/* Texts that the URI does not have are empty. */
struct signer_uri {
    char token[SIGNER_URI_TEXT_ROOM], slot[SIGNER_URI_TEXT_ROOM];
    char object[SIGNER_URI_TEXT_ROOM], module[SIGNER_URI_TEXT_ROOM], pin_file[SIGNER_URI_TEXT_ROOM];
    uint8_t id[SIGNER_URI_TEXT_ROOM];
    size_t id_size;
};

/* Errors: QH_EINVAL, with what to do in @ret_detail. Unknown attributes are refused, because the
 *         URI could name another key without them. */
QH_RESULT signer_uri_parse(const char *text, struct signer_uri *ret_uri,
                           char ret_detail[SIGNER_URI_DETAIL_ROOM]);

#endif
