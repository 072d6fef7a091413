/* The cluster's own certificate authority: EC P-256, X.509 v3. It works only in memory.
 *
 * A node's certificate has the node's name as subject CN. A client's has "client:" and its name.
 * Names of nodes have no colon, so neither certificate can be used as the other. A witness also has
 * OU = PKI_WITNESS_UNIT, so that clients do not accept it as a node.
 * Thread: any. */
#ifndef QH_CRYPTO_PKI_PKI_H
#define QH_CRYPTO_PKI_PKI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/secret.h"

#define PKI_CLIENT_PREFIX "client:"
#define PKI_WITNESS_UNIT "witness"
#define PKI_DER_SIZE_MAX 8192u /* bytes, of any certificate or request */
#define PKI_AUTHORITY_DAYS 7300u
#define PKI_BACKDATED_S 3600u /* certificates begin so much earlier, because clocks differ */
#define PKI_LEAF_DAYS 1095u
#define PKI_OWN_AUTHORITY_DAYS_MIN 30u /* remaining validity of an owner's authority */

/* Owns: for all functions, the caller releases buffers with buffer_free(), and secrets with
 * secret_free().
 * Errors of all: QH_ENOMEM, QH_ESYSTEM (OpenSSL, secret memory), and those given below. A name that
 * is empty or longer than X.509 allows is QH_EINVAL. */

/* @now_unix_s: the caller's clock; validity begins an hour before. */
QH_RESULT pki_authority_new(const char *cluster_name, uint64_t now_unix_s, struct buffer *ret_cert,
                            struct secret **ret_key);

/* Issue a new certificate for the authority's name and key. The old and the new one both verify all
 * certificates that the authority issues, before and after the renewal. The new validity
 * includes the old one, so a renewal by a wrong clock does no harm. */
QH_RESULT pki_authority_renew(struct bytes ca_cert, const struct secret *ca_key,
                              uint64_t now_unix_s, struct buffer *ret_cert);

/* Make an owner's authority the one of the cluster. *ret_cert is a root certificate for its name
 * and key, even if @ca_cert is an intermediate one. Errors: QH_EINVAL; *ret_detail is then a static
 * text that says what is missing. */
QH_RESULT pki_authority_adopt(struct bytes ca_cert, const struct secret *ca_key,
                              uint64_t now_unix_s, struct buffer *ret_cert,
                              const char **ret_detail);

/* Generate a key pair and a certificate request for it. The key is PKCS#8 DER. */
QH_RESULT pki_request_new(const char *common_name, struct secret **ret_key, struct buffer *ret_csr);
/* Make a request for an existing key. Errors: QH_EMALFORMED, QH_EINVAL (the name). */
QH_RESULT pki_request_for(const char *common_name, const struct secret *key,
                          struct buffer *ret_csr);

/* Check the signature and the key of a request (P-256, P-384, RSA of 2048 bits or more, Ed25519),
 * and issue a certificate. It does not outlive that of the authority, unless the authority has
 * less than PKI_OWN_AUTHORITY_DAYS_MIN days left.
 * Errors: QH_EMALFORMED, QH_EKEYTYPE, QH_EINVAL (the name). */
QH_RESULT pki_issue_node(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                         const char *node_name, uint64_t now_unix_s, struct buffer *ret_cert);
QH_RESULT pki_issue_witness(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                            const char *node_name, uint64_t now_unix_s, struct buffer *ret_cert);
QH_RESULT pki_issue_client(struct bytes ca_cert, const struct secret *ca_key, struct bytes csr,
                           const char *client_name, uint64_t now_unix_s, struct buffer *ret_cert);

/* A certificate for the common @name with its key, and a new authority that has issued it. The
 * authority's key is not kept, so trusting it allows no other certificate. With @hosts, such as
 * "DNS:localhost,IP:127.0.0.1", it is for a server, and with NULL for a client.
 * Owns: pki_lone_free(). */
struct pki_lone {
    struct buffer ca_cert, cert;
    struct secret *key;
};
QH_RESULT pki_lone_new(const char *name, const char *hosts, uint64_t now_unix_s,
                       struct pki_lone *ret_lone);
void pki_lone_free(struct pki_lone *lone);

/* Is this exactly one certificate in DER? Its issuer and signature are not checked. */
bool pki_cert_valid(struct bytes cert);

/* The validity of a certificate, in seconds of Unix time. Errors: QH_EMALFORMED. */
struct pki_life {
    uint64_t from_s, until_s;
};
QH_RESULT pki_cert_life(struct bytes cert, struct pki_life *ret_life);

/* Is the certificate for the key of this request? */
bool pki_cert_fits(struct bytes cert, struct bytes csr);

/* SHA-256 of the DER. */
QH_RESULT pki_fingerprint(struct bytes cert, uint8_t ret_fingerprint[FINGERPRINT_SIZE]);

/* The pin of a certificate: SHA-256 of its SubjectPublicKeyInfo. A renewal keeps the pin.
 * Errors: QH_EMALFORMED. */
QH_RESULT pki_cert_pin(struct bytes cert, uint8_t ret_pin[FINGERPRINT_SIZE]);

/* PEM for files, with a @label such as "PUBLIC KEY". The text ends with a newline and a zero byte,
 * which ret_pem->size does not count. The text of a private key is in secret memory. */
QH_RESULT pki_to_pem(const char *label, struct bytes der, struct buffer *ret_pem);
QH_RESULT pki_cert_to_pem(struct bytes cert, struct buffer *ret_pem);
QH_RESULT pki_key_to_pem(const struct secret *key, struct secret **ret_pem);
/* @cert as PEM, followed by the text @rest, without a zero byte. */
QH_RESULT pki_cert_prepend(struct bytes cert, struct bytes rest, struct buffer *ret_pem);
/* The first certificate of a PEM text. Errors: QH_EMALFORMED. */
QH_RESULT pki_cert_from_pem(struct bytes pem, struct buffer *ret_cert);
/* A private key that is not encrypted, in any form that OpenSSL reads, as PKCS#8 DER.
 * Errors: QH_EMALFORMED. */
QH_RESULT pki_key_from_pem(struct bytes pem, struct secret **ret_key);
/* A certificate request in PEM or DER, as DER. Errors: QH_EMALFORMED. */
QH_RESULT pki_request_from_file(struct bytes file, struct buffer *ret_csr);
QH_RESULT pki_request_to_pem(struct bytes csr, struct buffer *ret_pem);

/* 1 to CLIENT_NAME_LENGTH_MAX letters, digits, '-', '.' and '_', a letter or digit at both ends. */
bool pki_client_name_valid(const char *name);

/* Checks texts that the cluster's authority has signed. This needs only its certificate, so a node
 * without the cluster's key can do it. The first line of such a text says what it is for. Pure.
 * Thread: any.
 *
 * Did the holder of the private key of @cert (DER) sign @text, with signer_sign()?
 * Errors: QH_EMALFORMED (the certificate), and those of signer_verify(). */
QH_RESULT pki_signed_check(struct bytes cert, struct bytes text, struct bytes signature);

#endif
