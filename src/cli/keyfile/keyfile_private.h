/* Shared by the files that implement keyfile.h. Errors: as there, with what to do in
 * reading->detail.
 * Thread: one. */
#ifndef QH_CLI_KEYFILE_KEYFILE_PRIVATE_H
#define QH_CLI_KEYFILE_KEYFILE_PRIVATE_H

#include <openssl/pkcs12.h>
#include <openssl/x509.h>

#include "cli/keyfile/keyfile.h"

/* The detail with QH_ECURVE. */
#define KEYFILE_WRITTEN_CURVE                                                                 \
    "its curve is written out, and no curve that is known has exactly these numbers: do not " \
    "trust this file"

/* One file that is being read. */
struct keyfile_reading {
    struct keyfile *file;
    keyfile_ask ask;
    void *argument;
    char *detail; /* KEYFILE_DETAIL_ROOM */
    struct secret *passphrase;
    enum qh_err ask_err;
    bool asked;
    bool empty_passphrase; /* a PKCS#12 file with an empty passphrase, which differs from none */
    bool old_ciphers;      /* OpenSSL can decrypt RC2 and DES */
};

/* Write @text into the detail. Returns @err. */
enum qh_err keyfile_say(const struct keyfile_reading *reading, enum qh_err err, const char *text);

/* Get the passphrase. The user is asked at the first call. Returns false if there is none; then
 * reading->ask_err has the reason. */
bool keyfile_passphrase(struct keyfile_reading *reading);
/* Report that the passphrase did not open the file. */
enum qh_err keyfile_wrong_passphrase(const struct keyfile_reading *reading);

/* Note that the file has @what, which is not imported. */
void keyfile_leave(struct keyfile *file, const char *what);

/* key.c. @name is the key's name in the file, or NULL. */
QH_RESULT keyfile_take_key(struct keyfile_reading *reading, EVP_PKEY *pkey, bool private,
                           const char *name);
/* certificate.c */
QH_RESULT keyfile_take_certificate(struct keyfile_reading *reading, X509 *certificate);
/* After everything was read: find the key of each certificate. */
void keyfile_match_certificates(struct keyfile *file);
/* pkcs12.c: reads everything, because OpenSSL's own function returns only the first key. */
QH_RESULT keyfile_take_pkcs12(struct keyfile_reading *reading, PKCS12 *pkcs12);
/* openssh.c: the content of an OPENSSH PRIVATE KEY block. */
QH_RESULT keyfile_take_openssh(struct keyfile_reading *reading, struct bytes content);

#endif
