/* Reads and replaces certificate files. */
#include "client/net/renewal_file.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/net/tls.h"
#include "client/os/fork_gate.h"

#define FILE_SIZE_MAX 262144u /* bytes */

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

/* Read a whole file. The caller frees the result. */
static uint8_t *read_all(const char *path, size_t *ret_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    uint8_t *text = fd >= 0 ? malloc(FILE_SIZE_MAX) : NULL;
    size_t size = 0;
    ssize_t count = -1;

    while (text != NULL && size < FILE_SIZE_MAX &&
           (count = read(fd, text + size, FILE_SIZE_MAX - size)) > 0) {
        size += (size_t)count;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    if (count != 0) { /* an error, or the file is too large */
        free(text);
        return NULL;
    }
    *ret_size = size;
    return text;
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
    size_t size;
    uint8_t *text = read_all(path, &size);
    X509 *certificate = text != NULL ? parse_pem(text, size) : NULL;

    free(text);
    return certificate;
}

/* ---- writing ---- */

static bool write_all(int fd, const uint8_t *base, size_t size)
{
    while (size > 0) {
        ssize_t count = write(fd, base, size);

        if (count < 0 && errno != EINTR) {
            return false;
        }
        base += count > 0 ? count : 0;
        size -= count > 0 ? (size_t)count : 0;
    }
    return fsync(fd) == 0;
}

/* Write @temporary with the mode and, if permitted, the owner of @path. */
static bool write_beside(const char *path, const char *temporary, const uint8_t *base, size_t size)
{
    struct stat before;
    bool written;
    int fd;

    if (stat(path, &before) != 0) {
        return false;
    }
    (void)unlink(temporary); /* a dead process may have left it */
    fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return false;
    }
    if (fchown(fd, before.st_uid, before.st_gid) != 0) {
        errno = 0; /* this user keeps the file, and could replace the old one anyway */
    }
    written = write_all(fd, base, size) && fchmod(fd, before.st_mode & 07777) == 0;
    return close(fd) == 0 && written;
}

static bool replace(const char *path, const uint8_t *base, size_t size,
                    char ret_why[RENEWAL_FILE_TEXT_ROOM])
{
    char *real = realpath(path, NULL);
    char *temporary = NULL;
    bool done = false;

    if (real != NULL && asprintf(&temporary, "%s.%ld", real, (long)getpid()) >= 0) {
        done = write_beside(real, temporary, base, size) && rename(temporary, real) == 0;
    }
    if (!done) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "%s", strerror(errno));
        if (temporary != NULL) {
            (void)unlink(temporary);
        }
    }
    free(temporary);
    free(real);
    return done;
}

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
    } else {
        done = replace(path, text, size, ret_why);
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
    size_t size = 0;
    uint8_t *text = read_all(path, &size);
    X509 *first = text != NULL ? parse_pem(text, size) : NULL;
    X509 *newest = renewal_file_parse(der);
    bool there;
    bool done;

    fork_gate_enter();
    there = first != NULL && newest != NULL && X509_cmp(first, newest) == 0;
    X509_free(first);
    X509_free(newest);
    fork_gate_leave();
    if (text == NULL) {
        (void)snprintf(ret_why, RENEWAL_FILE_TEXT_ROOM, "%s", strerror(errno));
        return false;
    }
    done = there || put(path, der, text, size, ret_why);
    free(text);
    return done;
}
