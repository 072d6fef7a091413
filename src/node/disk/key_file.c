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
#include "base/paste.h"
#include "node/disk/path.h"
#include "node/disk/readers.h"
#include "raft-glue/base/fd.h"

#define FILE_SIZE_MAX 512u /* bytes */
#define DIGIT_COUNT ((size_t)2 * KEY_FILE_KEY_SIZE)
#define TEXT_SIZE (DIGIT_COUNT + 1) /* bytes: the digits and a newline */
#define REMEDY "put only the whole key into it, as `openssl rand -hex 32` prints one"

static QH_RESULT parse(struct bytes text, const char *path, struct secret **ret_key)
{
    SECRET_SCOPED struct secret *bytes = NULL;
    enum qh_err err = secret_new(FILE_SIZE_MAX, &bytes);
    size_t count;

    if (err != QH_OK) {
        return err;
    }
    count = paste_hex(text, secret_bytes(bytes), FILE_SIZE_MAX);
    if (count == DIGIT_COUNT) {
        return secret_from(secret_view(bytes), KEY_FILE_KEY_SIZE, ret_key);
    }
    if (count > 0) {
        log_error("the key file has %zu hex digits instead of 64: file=%s; " REMEDY, count, path);
    } else {
        log_error("the key file %s: file=%s; " REMEDY,
                  text.size == 0 ? "is empty" : "has something other than 64 hex digits", path);
    }
    return QH_EMALFORMED;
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
    if (err != QH_OK) {
        return err;
    }
    if (size > FILE_SIZE_MAX) {
        log_error("the key file has more than %u bytes: file=%s; " REMEDY, FILE_SIZE_MAX, path);
        return QH_EMALFORMED;
    }
    return parse((struct bytes){secret_view(text), size}, path, ret_key);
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
    FD_SCOPED int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    enum qh_err err;

    if (fd < 0) {
        err = err_from_errno(errno);
        explain_link(path, errno);
        return err;
    }
    err = check_file(fd, path);
    return err == QH_OK ? read_key(fd, path, ret_key) : err;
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
