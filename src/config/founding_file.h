/* The founding file, which `quadhsm cluster prepare` writes. It is public, and describes a cluster
 * that nodes make without a person (node/life/founding.h).
 *
 * Each node of the file has a secret. That of the first node is random. Each other secret is
 * derived from the first one, the file's hash and the node's place in the file. The first node can
 * therefore make the others' join tokens, and a changed file fits none of their secrets.
 * Thread: any. */
#ifndef QH_CONFIG_FOUNDING_FILE_H
#define QH_CONFIG_FOUNDING_FILE_H

#include "base/limits.h"
#include "base/secret.h"
#include "config/keys.h"

#define FOUNDING_FILE_HSM_MAX 8u /* A join token has this many addresses. */
#define FOUNDING_FILE_NODES_MAX (FOUNDING_FILE_HSM_MAX + 1u)
#define FOUNDING_FILE_LIFETIME_S 86400u
#define FOUNDING_FILE_SECRET_SIZE 32u
#define FOUNDING_FILE_REQUEST_SIZE_MAX 512u

struct founding_file {
    char cluster[64];
    unsigned expires_unix_s;
    char admin[CLIENT_NAME_LENGTH_MAX + 1];
    uint8_t request[FOUNDING_FILE_REQUEST_SIZE_MAX]; /* for the administrator's certificate; DER */
    size_t request_size;
    char verifier[128]; /* of the security officer's random password */
    /* The hsm nodes come first, and the witness follows them. */
    char nodes[FOUNDING_FILE_NODES_MAX][NODE_NAME_LENGTH_MAX + 1];
    unsigned hsm_count, count;
    uint8_t hash[32]; /* of the text */
};

/* Fill the zeroed struct @file. Errors and Owns: as config_parse(). */
QH_RESULT founding_file_parse(const char *path, struct bytes text, struct founding_file *file,
                              char **ret_error);

/* Derive the secret of the node at @index from that of the @first node.
 * Errors: those of secret_new(). Owns: secret_free(). */
QH_RESULT founding_file_secret(const struct founding_file *file, const struct secret *first,
                               unsigned index, struct secret **ret_secret);

#endif
