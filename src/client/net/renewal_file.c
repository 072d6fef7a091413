/* Reads and replaces certificate files. */
#include "client/net/renewal_file.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"
#include "base/os/fork.h"
#include "client/net/tls.h"

#define FILE_SIZE_MAX 262143u /* bytes */

X509 *renewal_file_parse(struct bytes der)
{
    const unsigned char *next = der.base;
    X509 *certificate;

    fork_gate_enter();
    certificate = X509_new_ex(tlsclient_library(), NULL);
    if (certificate != NULL &&
        (d2i_X509(&certificate, &next, (long)der.size) == NULL || next != der.base + der.size)) {
        X509_free(certificate);
        certificate = NULL;
    }
    ERR_clear_error();
    fork_gate_leave();
    return certificate;
}

static X509 *parse_pem(const uint8_t *text, size_t size)
{
    X509 *certificate = NULL;
    BIO *file;

    fork_gate_enter();
    file = BIO_new_mem_buf(text, (int)size);
    certificate = X509_new_ex(tlsclient_library(), NULL);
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
    struct buffer text;
    X509 *certificate = NULL;

    if (file_read(path, FILE_SIZE_MAX, &text) == QH_OK) {
        certificate = parse_pem(text.base, text.size);
        buffer_free(&text);
    }
    return certificate;
}

/* ---- writing ---- */

/* Return the certificate as PEM, followed by @rest. The caller frees the result. */
static uint8_t *make_text(struct bytes der, const uint8_t *rest, size_t rest_size, size_t *ret_size)
{
    X509 *certificate = renewal_file_parse(der);
    uint8_t *text = NULL;
    char *pem = NULL;
    long size = 0;
    BIO *file;

    fork_gate_enter();
    file = BIO_new(BIO_s_mem());
    if (certificate != NULL && file != NULL && PEM_write_bio_X509(file, certificate) == 1) {
        size = BIO_get_mem_data(file, &pem);
    }
    text = size > 0 ? malloc((size_t)size + rest_size) : NULL;
    if (text != NULL) {
        memcpy(text, pem, (size_t)size);
        memcpy(text + size, rest, rest_size);
        *ret_size = (size_t)size + rest_size;
    }
    (void)BIO_free(file);
    X509_free(certificate);
    ERR_clear_error();
    fork_gate_leave();
    return text;
}

static bool put(const char *path, struct bytes der, const uint8_t *rest, size_t rest_size,
                char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    size_t size = 0;
    uint8_t *text = make_text(der, rest, rest_size, &size);
    bool done = false;

    if (text == NULL) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "it is no certificate");
    } else if (file_rewrite(path, (struct bytes){text, size}) != QH_OK) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "%s", strerror(errno));
    } else {
        done = true;
    }
    free(text);
    return done;
}

bool renewal_file_replace(const char *path, struct bytes der, char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    static const uint8_t nothing[1];

    return put(path, der, nothing, 0, ret_why);
}

bool renewal_file_add_authority(const char *path, struct bytes der,
                                char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    struct buffer text;
    X509 *first;
    X509 *newest;
    bool there;
    bool done;

    if (file_read(path, FILE_SIZE_MAX, &text) != QH_OK) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "%s", strerror(errno));
        return false;
    }
    first = parse_pem(text.base, text.size);
    newest = renewal_file_parse(der);
    fork_gate_enter();
    there = first != NULL && newest != NULL && X509_cmp(first, newest) == 0;
    X509_free(first);
    X509_free(newest);
    fork_gate_leave();
    done = there || put(path, der, text.base, text.size, ret_why);
    buffer_free(&text);
    return done;
}
