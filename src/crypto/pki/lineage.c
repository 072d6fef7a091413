/* Writes and reads the lineage of a certificate. See lineage.h. */
#include "crypto/pki/lineage.h"

#include <openssl/x509v3.h>
#include <sodium.h>
#include <string.h>

#include "crypto/core/pkcs8.h"
#include "crypto/core/seal.h"
#include "crypto/pki/pki_private.h"

#define PREFIX "urn:quadhsm:succeeds:"
#define PREFIX_LENGTH (sizeof PREFIX - 1)

/* For the MAC, @head is the hash of the public key. In the URI, it is the MAC. */
struct block {
    uint8_t head[SEAL_MAC_SIZE];
    uint8_t fingerprints[LINEAGE_MAX][FINGERPRINT_SIZE];
};

static bool make_mac(const X509 *cert, const struct secret *key, struct block block, size_t size,
                     uint8_t ret_mac[SEAL_MAC_SIZE])
{
    unsigned hashed;

    if (X509_pubkey_digest(cert, EVP_sha256(), block.head, &hashed) != 1) {
        return false;
    }
    seal_mac(key, (struct bytes){(const uint8_t *)&block, size}, ret_mac);
    return true;
}

QH_RESULT lineage_add(struct bytes cert, const struct secret *ca_key, const struct secret *mac_key,
                      const struct lineage *lineage, struct buffer *ret_cert)
{
    size_t size = SEAL_MAC_SIZE + (size_t)lineage->count * FINGERPRINT_SIZE;
    char text[sizeof "URI:" PREFIX + 2 * sizeof(struct block)] = "URI:" PREFIX;
    PKI_CERT_SCOPED X509 *parsed = pki_cert_from_der(cert);
    PKI_KEY_SCOPED EVP_PKEY *key = pkcs8_open_secret(ca_key);
    struct block block = {.head = {0}};

    memcpy(block.fingerprints, lineage->fingerprints, sizeof block.fingerprints);
    if (parsed != NULL && key != NULL && make_mac(parsed, mac_key, block, size, block.head)) {
        (void)sodium_bin2hex(text + strlen(text), 2 * size + 1, (const uint8_t *)&block, size);
        if (pki_extension_add(parsed, NULL, NID_subject_alt_name, text) &&
            X509_sign(parsed, key, pki_digest(key)) > 0) {
            return pki_cert_to_der(parsed, ret_cert);
        }
    }
    return QH_ESYSTEM;
}

/* Returns the size of the block in the certificate's first name, or 0. */
static size_t read_block(const X509 *cert, struct block *ret_block)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, 0);
    size_t size = 0;

    if (name != NULL && name->type == GEN_URI) {
        const char *text = (const char *)ASN1_STRING_get0_data(name->d.uniformResourceIdentifier);
        size_t length = (size_t)ASN1_STRING_length(name->d.uniformResourceIdentifier);

        if (length < PREFIX_LENGTH || strncmp(text, PREFIX, PREFIX_LENGTH) != 0 ||
            sodium_hex2bin((uint8_t *)ret_block, sizeof *ret_block, text + PREFIX_LENGTH,
                           length - PREFIX_LENGTH, NULL, &size, NULL) != 0) {
            size = 0;
        }
    }
    GENERAL_NAMES_free(names);
    return size;
}

struct lineage lineage_read(struct bytes cert, const struct secret *mac_key)
{
    PKI_CERT_SCOPED X509 *parsed = pki_cert_from_der(cert);
    struct lineage lineage = {.count = 0};
    struct block block = {.head = {0}};
    size_t size = parsed != NULL ? read_block(parsed, &block) : 0;
    uint8_t mac[SEAL_MAC_SIZE];

    if (size > SEAL_MAC_SIZE && make_mac(parsed, mac_key, block, size, mac) &&
        sodium_memcmp(mac, block.head, sizeof mac) == 0) {
        lineage.count = (unsigned)((size - SEAL_MAC_SIZE) / FINGERPRINT_SIZE);
        memcpy(lineage.fingerprints, block.fingerprints, sizeof lineage.fingerprints);
    }
    return lineage;
}

bool lineage_same_key(struct bytes left, struct bytes right)
{
    PKI_CERT_SCOPED X509 *one = pki_cert_from_der(left);
    PKI_CERT_SCOPED X509 *two = pki_cert_from_der(right);

    return one != NULL && two != NULL &&
           EVP_PKEY_eq(X509_get0_pubkey(one), X509_get0_pubkey(two)) == 1;
}
