/* The file with the key that seals the secrets in the data directory. */
#include "node/disk/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/file.h"
#include "node/disk/path.h"
#include "node/disk/readers.h"

#define FILE_SIZE_MAX 512u                    /* bytes */
#define TEXT_SIZE (2 * KEY_FILE_KEY_SIZE + 1) /* bytes: the digits and a newline */

static QH_RESULT parse(const uint8_t *text, size_t size, struct secret **ret_key)
{
    struct secret *key = NULL;
    size_t length = size;
    size_t decoded = 0;
    enum qh_err err;

    while (length > 0 && (text[length - 1] == '\n' || text[length - 1] == '\r')) {
        length--;
    }
    err = secret_new(KEY_FILE_KEY_SIZE, &key);
    if (err != QH_OK) {
        return err;
    }
    if (sodium_hex2bin(secret_bytes(key), KEY_FILE_KEY_SIZE, (const char *)text, length, NULL,
                       &decoded, NULL) != 0 ||
        decoded != KEY_FILE_KEY_SIZE || length != 2 * KEY_FILE_KEY_SIZE) {
        secret_free(key);
        return QH_EMALFORMED;
    }
    *ret_key = key;
    return QH_OK;
}

/* A key that other users can read protects nothing. */
static QH_RESULT check_file(int fd, const char *path)
{
    char who[READERS_WHO_ROOM];
    struct stat status;

    if (fstat(fd, &status) != 0) {
        return err_from_errno(errno);
    }
    if (!S_ISREG(status.st_mode)) {
        log_error("the key file is not a regular file: file=%s; name the file that has the key",
                  path);
        return QH_EMALFORMED;
    }
    if (!readers_are_trusted(fd, who)) {
        log_error("the key file is open to others: %s file=%s mode=%o; give it to the node's user, "
                  "and make it private: chmod 0400",
                  who, path, (unsigned)(status.st_mode & 07777));
        return QH_EPERM;
    }
    return QH_OK;
}

static QH_RESULT read_key(int fd, const char *path, struct secret **ret_key)
{
    SECRET_SCOPED struct secret *text = NULL;
    size_t size = 0;
    enum qh_err err = secret_new(FILE_SIZE_MAX + 1, &text);

    if (err == QH_OK) {
        err = file_read_full(fd, secret_bytes(text), FILE_SIZE_MAX + 1, &size);
    }
    if (err == QH_OK) {
        err = size <= FILE_SIZE_MAX ? parse(secret_view(text), size, ret_key) : QH_EMALFORMED;
    }
    if (err == QH_EMALFORMED) {
        log_error("the key file must hold 64 hex digits: file=%s", path);
    }
    return err;
}

/* The file is there in a listing, so the plain error would mislead. */
static void explain_link(const char *path, int errnum)
{
    char target[PATH_MAX];
    ssize_t length = readlink(path, target, sizeof target);

    if (length > 0) {
        log_error("the key file is a symbolic link whose target cannot be opened: %s file=%s "
                  "target=%.*s; provide the target, or correct the link",
                  strerror(errnum), path, (int)length, target);
    }
}

/* All checks use the descriptor, because a link may point elsewhere a moment later. */
QH_RESULT key_file_read(const char *path, struct secret **ret_key)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    enum qh_err err;

    if (fd < 0) {
        err = err_from_errno(errno);
        explain_link(path, errno);
        return err;
    }
    err = check_file(fd, path);
    if (err == QH_OK) {
        err = read_key(fd, path, ret_key);
    }
    (void)close(fd);
    return err;
}

static QH_RESULT write_key(const char *path)
{
    char text[TEXT_SIZE + 1];
    uint8_t key[KEY_FILE_KEY_SIZE];
    enum qh_err err;

    randombytes_buf(key, sizeof key);
    (void)sodium_bin2hex(text, TEXT_SIZE, key, sizeof key);
    text[TEXT_SIZE - 1] = '\n';
    err = file_create(path, S_IRUSR, (struct bytes){(const uint8_t *)text, TEXT_SIZE});
    sodium_memzero(key, sizeof key);
    sodium_memzero(text, sizeof text);
    return err;
}

/* The file gets its final name only after the key is completely on disk. link() fails if the name
 * is taken, so two processes that make the same file use the same key. */
static QH_RESULT make(const char *path)
{
    char *temporary;
    enum qh_err err;

    if (asprintf(&temporary, "%s.tmp", path) < 0) {
        return QH_ENOMEM;
    }
    (void)unlink(temporary); /* a crash may have left this file */
    err = file_exists(path) ? QH_EEXIST : write_key(temporary);
    if (err == QH_OK && link(temporary, path) != 0) {
        err = err_from_errno(errno);
    }
    (void)unlink(temporary);
    free(temporary);
    return err;
}

QH_RESULT key_file_obtain(const char *path, struct secret **ret_key)
{
    enum qh_err err = make(path);

    if (err == QH_OK) {
        err = path_sync_name(path);
    } else if (err == QH_EEXIST) {
        /* The process that made the file may have crashed before a sync. */
        err = path_sync_name(path) == QH_EIO ? QH_EIO : QH_OK;
    }
    return err == QH_OK ? key_file_read(path, ret_key) : err;
}
