/* Reads and replaces the certificate files of a client's folder. Files are replaced atomically.
 * Nothing here is secret.
 *
 * Thread: any, outside the gate (base/os/fork.h), which these functions enter. */
#ifndef QH_CLIENT_NET_RENEWAL_FILE_H
#define QH_CLIENT_NET_RENEWAL_FILE_H

#include <openssl/x509.h>
#include <stdbool.h>

#include "base/bytes.h"

#define RENEWAL_FILE_TEXT_ROOM 128u

/* Parse a certificate. Returns NULL if @der is not one.
 * Owns: release it with X509_free(). */
X509 *renewal_file_parse(struct bytes der);
/* The first certificate of a PEM file, or NULL.
 * Owns: release it with X509_free(). */
X509 *renewal_file_read(const char *path);

/* Returns true if the certificate in the file @path is for the key of @certificate. An operator may
 * have replaced the folder. Otherwise the reason is in @ret_why. */
bool renewal_file_has_key_of(const char *path, const X509 *certificate,
                             char ret_why[RENEWAL_FILE_TEXT_ROOM]);

/* Replace the contents of the file @path by the certificate @der. Mode and owner are kept, and a
 * symbolic link still points to the file. On failure it returns false, the reason is in @ret_why,
 * and the file is unchanged. */
bool renewal_file_replace(const char *path, struct bytes der, char ret_why[RENEWAL_FILE_TEXT_ROOM]);

/* Put the certificate of an authority before those in the file @path, unless it is already the
 * first one. */
bool renewal_file_add_authority(const char *path, struct bytes der,
                                char ret_why[RENEWAL_FILE_TEXT_ROOM]);

#endif
