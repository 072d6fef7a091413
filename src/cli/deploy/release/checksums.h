/* Checks packages against the signed checksums of a release, as scripts/release writes them.
 * SHA256SUMS has the lines of sha256sum, and SHA256SUMS.sig has its ECDSA P-256 signature in DER.
 * Thread: any. */
#ifndef QH_CLI_DEPLOY_RELEASE_CHECKSUMS_H
#define QH_CLI_DEPLOY_RELEASE_CHECKSUMS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/buffer.h"
#include "base/err.h"
#include "base/text.h"
#include "cli/offsite/sums.h"

#define CHECKSUMS_FILE "SHA256SUMS"
#define CHECKSUMS_SIZE_MAX (1u << 20)

/* Read the checksums in @folder or, if it has none, in the folder above it. They must be signed by
 * the public key in the file @key_path.
 * Errors: QH_ESIGNATURE, QH_EMALFORMED, and those of reading a file, with what to do in @error.
 * Owns:   buffer_free(ret_list). */
QH_RESULT checksums_read(const char *folder, const char *key_path, struct buffer *ret_list,
                         struct text *error);

/* Does a line of @list give @hash to a file with this @name, in any folder? */
bool checksums_have(struct bytes list, const struct sums_hash *hash, const char *name);

/* Check the file *@fd, and replace it by a copy in memory, so that a later write to the file cannot
 * change what was checked. *@size becomes the size of the copy.
 * Errors: QH_ESIGNATURE, QH_EIO, with what to do in @error.
 * Owns:   the caller closes *@fd, whatever is returned. */
QH_RESULT checksums_check(struct bytes list, const char *name, int *fd, size_t *size,
                          struct text *error);

#endif
