/* Makes OpenSSL decrypt wrongly with RSA, as a broken package or processor would. This library is
 * for LD_PRELOAD, so the daemon needs no switch for faults. */
#include <dlfcn.h>
#include <openssl/evp.h>

__attribute__((visibility("default"))) int EVP_PKEY_decrypt(EVP_PKEY_CTX *ctx, unsigned char *out,
                                                            size_t *outlen, const unsigned char *in,
                                                            size_t inlen)
{
    __typeof__(&EVP_PKEY_decrypt) decrypt;
    int status;

    *(void **)&decrypt = dlsym(RTLD_NEXT, "EVP_PKEY_decrypt");
    status = decrypt(ctx, out, outlen, in, inlen);
    if (status == 1 && out != NULL && *outlen > 0) {
        out[0] ^= 1;
    }
    return status;
}
