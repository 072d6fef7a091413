/* Reads and replaces certificate files. */
#include "client/net/renewal_file.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <string.h>

#include "base/os/file.h"
#include "base/os/fork.h"
#include "base/scoped.h"
#include "client/core/guest.h"

#define FILE_SIZE_MAX 262143u /* bytes */

X509 *renewal_file_parse(struct bytes der)
{
    const unsigned char *next = der.base;
    X509 *certificate;

    fork_gate_enter();
    certificate = X509_new_ex(guest_library(), NULL);
    if (certificate != NULL &&
        (d2i_X509(&certificate, &next, (long)der.size) == NULL || next != der.base + der.size)) {
        X509_free(certificate);
        certificate = NULL;
    }
    ERR_clear_error();
    fork_gate_leave();
    return certificate;
}

static X509 *parse_pem(struct buffer text)
{
    X509 *certificate = NULL;
    BIO *file;

    fork_gate_enter();
    file = BIO_new_mem_buf(text.base, (int)text.size);
    certificate = X509_new_ex(guest_library(), NULL);
    if (file != NULL && certificate != NULL &&
        PEM_read_bio_X509(file, &certificate, NULL, NULL) == NULL) {
        X509_free(certificate);
        certificate = NULL;
    }
    (void)BIO_free(file);
    ERR_clear_error();
    fork_gate_leave();
    return certificate;
}

X509 *renewal_file_read(const char *path)
{
    SCOPED(buffer_free) struct buffer text = {0};

    return file_read(path, FILE_SIZE_MAX, &text) == QH_OK ? parse_pem(text) : NULL;
}

bool renewal_file_has_key_of(const char *path, const X509 *certificate,
                             char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    X509 *there;
    bool same;

    if (!file_is_readable(path)) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "this process cannot read it: %s",
                       strerror(errno));
        return false;
    }
    there = renewal_file_read(path);
    (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "%s",
                   there != NULL ? "it has a certificate for another key"
                                 : "it has no certificate");
    fork_gate_enter();
    same =
        there != NULL && EVP_PKEY_eq(X509_get0_pubkey(there), X509_get0_pubkey(certificate)) == 1;
    X509_free(there);
    fork_gate_leave();
    return same;
}

/* ---- writing ---- */

/* Return the certificate as PEM, followed by @rest, or an empty buffer. */
static struct buffer make_text(struct bytes der, struct bytes rest)
{
    X509 *certificate = renewal_file_parse(der);
    struct buffer text = {0};
    char *pem = NULL;
    long size = 0;
    BIO *file;

    fork_gate_enter();
    file = BIO_new(BIO_s_mem());
    if (certificate != NULL && file != NULL && PEM_write_bio_X509(file, certificate) == 1) {
        size = BIO_get_mem_data(file, &pem);
    }
    if (size > 0 && buffer_new((size_t)size + rest.size, &text) == QH_OK) {
        memcpy(text.base, pem, (size_t)size);
        memcpy(text.base + size, rest.base, rest.size);
    }
    (void)BIO_free(file);
    X509_free(certificate);
    ERR_clear_error();
    fork_gate_leave();
    return text;
}

static bool put(const char *path, struct bytes der, struct bytes rest,
                char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    SCOPED(buffer_free) struct buffer text = make_text(der, rest);
    bool done = text.size > 0 && file_rewrite(path, buffer_bytes(text)) == QH_OK;

    if (!done) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "%s",
                       text.size > 0 ? strerror(errno) : "it is no certificate");
    }
    return done;
}

bool renewal_file_replace(const char *path, struct bytes der, char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    return put(path, der, (struct bytes){(const uint8_t *)"", 0}, ret_why);
}

bool renewal_file_add_authority(const char *path, struct bytes der,
                                char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    SCOPED(buffer_free) struct buffer text = {0};
    X509 *first, *newest;
    bool there;

    if (file_read(path, FILE_SIZE_MAX, &text) != QH_OK) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "%s", strerror(errno));
        return false;
    }
    first = parse_pem(text);
    newest = renewal_file_parse(der);
    fork_gate_enter();
    there = first != NULL && newest != NULL && X509_cmp(first, newest) == 0;
    X509_free(first);
    X509_free(newest);
    fork_gate_leave();
    return there || put(path, der, buffer_bytes(text), ret_why);
}
