/* Computes the default CKA_ID of a key. */
#include "crypto/key/id.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include "crypto/core/der.h"
#include "crypto/core/library.h"

/* Fetch SHA-1 once, because fetching takes longer than hashing a key. */
static CRYPTO_ONCE once = CRYPTO_ONCE_STATIC_INIT;
static EVP_MD *sha1;

static void find_sha1(void)
{
    sha1 = EVP_MD_fetch(library_context(), "SHA1", NULL);
}

QH_RESULT key_id(struct bytes spki, uint8_t ret_id[KEY_ID_SIZE])
{
    struct bytes_reader reader, inner;
    struct bytes bits;

    bytes_reader_init(&reader, spki.base, spki.size);
    der_enter(&reader, DER_SEQUENCE, &inner);
    (void)der_read(&inner, DER_SEQUENCE);
    bits = der_read_bits(&inner);
    if (reader.failed || inner.failed || bits.size == 0) {
        return QH_EMALFORMED;
    }
    return CRYPTO_THREAD_run_once(&once, find_sha1) == 1 && sha1 != NULL &&
                   EVP_Digest(bits.base, bits.size, ret_id, NULL, sha1, NULL) == 1
               ? QH_OK
               : QH_ESYSTEM;
}
