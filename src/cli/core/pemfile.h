/* Reads certificates, requests and private keys from files that the user names. All functions
 * return an exit status. If it is not EXIT_DONE, the error was reported. Thread: one. */
#ifndef QH_CLI_CORE_PEMFILE_H
#define QH_CLI_CORE_PEMFILE_H

#include "base/buffer.h"
#include "cli/core/cli.h"
#include "crypto/pki/pki.h"

/* Owns: buffer_free(). */
int pemfile_read_certificate(struct cli *cli, const char *path, struct buffer *ret_cert);
int pemfile_read_request(struct cli *cli, const char *path, struct buffer *ret_csr);
/* PKCS#8 DER. Owns: secret_free(). */
int pemfile_read_key(struct cli *cli, const char *path, struct secret **ret_key);
/* Read the files of --ca-cert and --ca-key, if they are given. Owns: both, whatever is returned. */
int pemfile_read_authority(struct cli *cli, struct buffer *ret_cert, struct secret **ret_key);

#endif
