/* Reads PEM files. */
#include "cli/core/pemfile.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "cli/keyfile/pem.h"

#define FILE_SIZE_MAX 65536u         /* bytes */
#define REQUEST_FILE_SIZE_MAX 32768u /* A container may allow only 64 KiB of locked memory. */

/* Undo what mail or an editor has done to PEM. The parser of the caller judges any other file. */
static void clean(struct secret **text, size_t *size)
{
    SECRET_SCOPED struct secret *content = NULL;
    struct secret *pem = NULL;

    if (secret_from(secret_view(*text), *size, &content) == QH_OK &&
        keytext_clean(content, &pem) == QH_OK) {
        secret_free(*text);
        *text = pem;
        *size = secret_size(pem);
    }
}

/* Read into a secret, because the file may hold a key. */
static int read_all(struct cli *cli, const char *path, size_t room, struct secret **ret_text,
                    size_t *ret_size)
{
    SECRET_SCOPED struct secret *text = NULL;
    enum qh_err err = secret_new(room, &text);

    if (err != QH_OK) {
        return output_fail(
            &cli->output, err,
            "memory cannot be locked: the limit of locked memory may be too low (ulimit -l)",
            "reading %s", path);
    }
    err = strcmp(path, "-") == 0 ? file_read_full(STDIN_FILENO, secret_bytes(text), room, ret_size)
                                 : file_read_into(path, secret_bytes(text), room, ret_size);
    if (err != QH_OK) {
        return output_fail(&cli->output, err, strerror(errno), "reading %s", path);
    }
    clean(&text, ret_size);
    *ret_text = text;
    text = NULL;
    return EXIT_DONE;
}

static int read_as(struct cli *cli, const char *path, size_t room, const char *help,
                   enum qh_err (*parse)(struct bytes text, struct buffer *ret_der),
                   struct buffer *ret_der)
{
    SECRET_SCOPED struct secret *text = NULL;
    size_t size = 0;
    int status = read_all(cli, path, room, &text, &size);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = parse((struct bytes){secret_view(text), size}, ret_der);
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&cli->output, err, err == QH_EMALFORMED ? help : NULL,
                                      "reading %s", path);
}

int pemfile_read_certificate(struct cli *cli, const char *path, struct buffer *ret_cert)
{
    return read_as(cli, path, FILE_SIZE_MAX,
                   "it must hold a certificate as PEM (BEGIN CERTIFICATE)", pki_cert_from_pem,
                   ret_cert);
}

int pemfile_read_request(struct cli *cli, const char *path, struct buffer *ret_csr)
{
    return read_as(cli, path, REQUEST_FILE_SIZE_MAX,
                   "it must hold a certificate request (BEGIN CERTIFICATE REQUEST), which `quadhsm "
                   "client request` makes",
                   pki_request_from_file, ret_csr);
}

int pemfile_read_key(struct cli *cli, const char *path, struct secret **ret_key)
{
    SECRET_SCOPED struct secret *text = NULL;
    size_t size = 0;
    int status = read_all(cli, path, FILE_SIZE_MAX, &text, &size);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = pki_key_from_pem((struct bytes){secret_view(text), size}, ret_key);
    return err == QH_OK
               ? EXIT_DONE
               : output_fail(&cli->output, err,
                             err == QH_EMALFORMED
                                 ? "it must hold a private key as PEM that is not encrypted: "
                                   "`openssl pkey -in FILE -out NEW` writes a decrypted copy"
                                 : NULL,
                             "reading %s", path);
}

int pemfile_read_authority(struct cli *cli, struct buffer *ret_cert, struct secret **ret_key)
{
    const char *cert_file = options_text(&cli->options, "ca-cert");
    const char *key_file = options_text(&cli->options, "ca-key");
    int status;

    if (cert_file == NULL && key_file == NULL) {
        return EXIT_DONE;
    }
    if (cert_file == NULL || key_file == NULL) {
        return output_misuse(&cli->output, "an authority of your own needs both --ca-cert and "
                                           "--ca-key");
    }
    status = pemfile_read_certificate(cli, cert_file, ret_cert);
    return status == EXIT_DONE ? pemfile_read_key(cli, key_file, ret_key) : status;
}
