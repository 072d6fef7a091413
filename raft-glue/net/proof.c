/* Makes and checks proofs of the master key. */
#include "raft-glue/net/proof.h"

#include <sodium.h>
#include <string.h>

#include "crypto/core/seal.h"

#define EXPORTER_SIZE 32u

static const uint8_t head[] = {0x00, 0x02};

_Static_assert(PROOF_SIZE == sizeof head + crypto_sign_BYTES, "the layout");
_Static_assert(PINS_VERIFIER_SIZE == crypto_sign_PUBLICKEYBYTES, "the verifier is a public key");
_Static_assert(SEAL_KEY_SIZE == crypto_sign_SEEDBYTES, "a derived key is the seed");

QH_RESULT proof_derive(const struct secret *key, struct secret **ret_signer,
                       uint8_t ret_verifier[PINS_VERIFIER_SIZE])
{
    SECRET_SCOPED struct secret *seed = NULL;
    enum qh_err err = seal_derive(key, "peers", 0, &seed);

    if (err == QH_OK) {
        err = secret_new(crypto_sign_SECRETKEYBYTES, ret_signer);
    }
    if (err == QH_OK) {
        (void)crypto_sign_seed_keypair(ret_verifier, secret_bytes(*ret_signer), secret_view(seed));
    }
    return err;
}

static bool read_exporter(SSL *ssl, uint8_t ret_exporter[EXPORTER_SIZE])
{
    static const char label[] = "EXPORTER-quadhsm-peer";

    return SSL_export_keying_material(ssl, ret_exporter, EXPORTER_SIZE, label, sizeof label - 1,
                                      NULL, 0, 0) == 1;
}

QH_RESULT proof_make(const struct secret *signer, SSL *ssl, uint8_t ret_proof[PROOF_SIZE])
{
    uint8_t exporter[EXPORTER_SIZE];

    if (!read_exporter(ssl, exporter)) {
        return QH_ETLS;
    }
    memcpy(ret_proof, head, sizeof head);
    (void)crypto_sign_detached(ret_proof + sizeof head, NULL, exporter, sizeof exporter,
                               secret_view(signer));
    return QH_OK;
}

bool proof_is(struct bytes body)
{
    return body.size == PROOF_SIZE && body.base[0] == head[0] && body.base[1] == head[1];
}

bool proof_holds(const uint8_t verifier[PINS_VERIFIER_SIZE], SSL *ssl,
                 const uint8_t proof[PROOF_SIZE])
{
    uint8_t exporter[EXPORTER_SIZE];

    return read_exporter(ssl, exporter) &&
           crypto_sign_verify_detached(proof + sizeof head, exporter, sizeof exporter, verifier) ==
               0;
}
