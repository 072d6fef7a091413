/* Join tokens, which an operator copies from a cluster to a node that is to join it. A token names
 * the cluster and its certificate authority, so that the node can verify the members. It also
 * contains a secret, and both sides prove that they know it.
 *
 * The text is "qhjoin1." and, in base64url without padding, little-endian: cluster, fingerprint of
 * the authority's certificate, token id, secret, u8 flags (1: witness), u8 address count, each
 * address as u16 port, u8 host size, host; then the first 8 bytes of the BLAKE2b-256 of "qhjoin1."
 * and all these bytes. Each token has exactly one valid text. Pure. Thread: any. */
#ifndef QH_HSM_JOIN_TOKEN_H
#define QH_HSM_JOIN_TOKEN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/node_kind.h"
#include "base/secret.h"

#define JOIN_TOKEN_PREFIX "qhjoin1."
#define JOIN_TOKEN_LIFETIME_S 3600u /* unless the request names another */
#define JOIN_TOKEN_ID_SIZE 16u
#define JOIN_TOKEN_SECRET_SIZE 32u
#define JOIN_TOKEN_PROOF_SIZE 32u
#define JOIN_TOKEN_ADDRESSES_MAX 8u
#define JOIN_TOKEN_HOST_LENGTH_MAX 255u
#define JOIN_TOKEN_CHECKSUM_SIZE 8u
#define JOIN_TOKEN_TEXT_LENGTH_MAX 2902u /* characters */

struct join_token {
    uint8_t cluster[16];
    uint8_t fingerprint[FINGERPRINT_SIZE]; /* all zero: the token is older than the authority */
    uint8_t id[JOIN_TOKEN_ID_SIZE];
    struct secret *secret;
    enum node_kind kind;
    unsigned address_count;
    struct {
        char host[JOIN_TOKEN_HOST_LENGTH_MAX + 1]; /* letters, digits, '.', '-', '_', ':', '%' */
        uint16_t port;                             /* not 0 */
    } addresses[JOIN_TOKEN_ADDRESSES_MAX];
};

/* The text with a terminating zero, in secret memory.
 * Errors: QH_EINVAL (no or too many addresses, an invalid host or port, size of the secret),
 *         QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT join_token_make(const struct join_token *token, struct secret **ret_text);

/* Errors: QH_EMALFORMED (not a token, or a typing error), QH_EVERSION (a newer "qhjoin"),
 *         QH_ENOMEM, QH_ESYSTEM. Owns: join_token_close(). */
QH_RESULT join_token_parse(const char *text, struct join_token *ret_token);

/* Find the first token in pasted text (base/paste.h). It may be folded, indented or quoted, and
 * have other text around it, because its checksum tells where it ends. The result is its valid text
 * with a terminating zero. Errors: QH_ENOTFOUND, QH_EMALFORMED (it is cut off or mistyped),
 * QH_EVERSION, QH_ELIMIT, QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT join_token_find(struct bytes text, struct secret **ret_text);

void join_token_close(struct join_token *token); /* a zeroed token is allowed */

/* Computes the proof that one side of a TLS connection knows @secret. @exporter is keying material
 * of this connection, so the proof is useless on any other one. @side: "joiner" or "member". */
void join_token_proof(const struct secret *secret, const uint8_t exporter[32], const char *side,
                      uint8_t ret_proof[JOIN_TOKEN_PROOF_SIZE]);

#endif
