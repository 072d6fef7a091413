/* Signs with a person's private key. The key is in a file of any form that keyfile.h reads, with or
 * without a passphrase, or in any PKCS#11 token. Signatures are those of crypto/core/signer.h.
 * Logins and approvals use this. Thread: one. */
#ifndef QH_CLI_LOGIN_SIGNER_H
#define QH_CLI_LOGIN_SIGNER_H

#include "base/buffer.h"
#include "cli/core/cli.h"
#include "crypto/core/signer.h"

/* The user's options for the key. NULL: not given. */
struct cli_signer_place {
    const char *key;        /* a path, or pkcs11:token=T;object=O (signer_uri.h) */
    const char *module;     /* the token's library, if the URI does not name it */
    const char *pin_file;   /* the passphrase or the token's PIN; "-": standard input; NULL: ask */
    const char *key_option; /* the names of these options, for messages */
    const char *module_option, *pin_option;
};

/* The usual options for a command's table, and a function that returns their values. */
#define CLI_SIGNER_OPTIONS                                                                   \
    OPT_REQUIRED("key", "FILE|URI", "your private key: a file, or pkcs11:token=T;object=O"), \
        OPT_TEXT("module", "FILE", "the PKCS#11 library of the key's token"),                \
        OPT_TEXT("key-pin-file", "FILE",                                                     \
                 "the key's passphrase, or the PIN of its token (-: standard input)")
struct cli_signer_place cli_signer_given(const struct cli *cli);

struct cli_signer;

/* Open the private key for signing. Returns an exit status. If it is not EXIT_DONE, the error was
 * reported. The passphrase or PIN is asked for at most once. Owns: cli_signer_close(). */
int cli_signer_open(struct cli *cli, const struct cli_signer_place *place,
                    struct cli_signer **ret_signer);
void cli_signer_close(struct cli_signer *signer); /* NULL is allowed */
/* The passphrase or PIN that opened the key, or NULL. Valid until cli_signer_close(). */
const struct secret *cli_signer_pin(const struct cli_signer *signer);
/* Sign @text. A signature from a token is verified first. Returns an exit status, as above. */
int cli_signer_sign(struct cli *cli, const struct cli_signer *signer, struct bytes text,
                    uint8_t ret_signature[SIGNER_SIGNATURE_SIZE_MAX], size_t *ret_size);

/* Read only the public key, to register it for a user. The place may also be a certificate, a
 * public key, or a token without its PIN if the token shows public keys. Returns an exit status.
 * Owns: buffer_free(). */
int cli_signer_read_public(struct cli *cli, const struct cli_signer_place *place,
                           struct buffer *ret_public_key);

/* Format the hash of a public key in the style of OpenSSH, so that people can compare it; "" for
 * no key. */
#define CLI_SIGNER_HASH_ROOM 64u
void cli_signer_hash(struct bytes public_key, char ret_text[CLI_SIGNER_HASH_ROOM]);

#endif
