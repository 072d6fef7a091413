/* Loads the client's three PEM files into a context of tls.h, and says why a file does not fit.
 * Each file is read once, so it may be a pipe.
 *
 * Thread: any, inside the gate (base/os/fork.h). */
#ifndef QH_CLIENT_NET_TLS_FILES_H
#define QH_CLIENT_NET_TLS_FILES_H

#include <openssl/ssl.h>

#include "base/err.h"

#define TLS_FILES_TEXT_ROOM 256u
#define TLS_FILES_SIZE_MAX (1u << 20) /* bytes of each file */

/* Errors: QH_ETLS with @ret_text, QH_ENOMEM. */
QH_RESULT tls_files_load(SSL_CTX *context, const char *ca_file, const char *certificate_file,
                         const char *key_file, char ret_text[TLS_FILES_TEXT_ROOM]);

#endif
