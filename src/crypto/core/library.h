/* Quadhsm's own OpenSSL library context.
 *
 * The PKCS#11 module and the client library run inside other programs. Such a program may have
 * configured OpenSSL to pass keys and hashes to a PKCS#11 module, which may be ours. In the
 * program's context, our verification of a signature would then call our module again, in an
 * endless recursion. The program's configuration may also lack algorithms that we need.
 *
 * The client's connections have another context (client/core/guest.c), because the client library
 * does not use this folder. A context does not help against an ENGINE that is the default for all
 * keys, because OpenSSL uses it in every context. */
#ifndef QH_CRYPTO_CORE_LIBRARY_H
#define QH_CRYPTO_CORE_LIBRARY_H

#include <openssl/types.h>

/* The context of this process, with OpenSSL's default provider and without a configuration file. It
 * is never released, because threads may use it until the process ends. NULL only if there was no
 * memory for it; OpenSSL then uses the program's context. Thread: any. */
OSSL_LIB_CTX *library_context(void);

#endif
