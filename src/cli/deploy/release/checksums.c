/* The signed checksums of a release. See checksums.h. */
#include "cli/deploy/release/checksums.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/scoped.h"
#include "cli/keyfile/keyfile.h"
#include "crypto/core/der.h"
#include "crypto/core/signer.h"

#define P256_SIZE 32u

/* ---- the key ---- */

static enum qh_err refuse_passphrase(void *argument, struct secret **ret_passphrase,
                                     char ret_detail[KEYFILE_DETAIL_ROOM])
{
    (void)argument;
    *ret_passphrase = NULL;
    ret_detail[0] = '\0';
    return QH_EPIN;
}

/* Owns: keyfile_close(ret_file), whatever is returned. */
static QH_RESULT read_key(const char *path, struct keyfile *ret_file, struct text *error)
{
    SECRET_SCOPED struct secret *content = NULL;
    char detail[KEYFILE_DETAIL_ROOM] = "";
    enum qh_err err = keyfile_read(path, &content, detail);

    if (err != QH_OK) {
        text_add(error, "release_key names %.300s, which cannot be read: %s", path,
                 detail[0] != '\0' ? detail : err_message(err));
    } else if (keyfile_parse(content, refuse_passphrase, NULL, ret_file, detail) != QH_OK ||
               ret_file->key_count != 1 || ret_file->keys[0].object_class != CKO_PUBLIC_KEY) {
        err = QH_EMALFORMED;
        text_add(error, "release_key names %.300s, which is not one public key", path);
    }
    if (err != QH_OK) {
        text_add(error, "; put the public key of the release's signer there");
    }
    return err;
}

/* ---- the list ---- */

static QH_RESULT read_file(const char *folder, const char *name, struct buffer *ret_content,
                           struct text *error)
{
    char path[PATH_MAX] = "";
    enum qh_err err = text_append(path, sizeof path, "%s/%s", folder, name)
                          ? file_read(path, CHECKSUMS_SIZE_MAX, ret_content)
                          : QH_ENOTFOUND;

    if (err == QH_ENOTFOUND) {
        text_add(error,
                 "the file has release_key, but %s is missing from the folder of the packages or "
                 "the one above it; copy it there from the signed release, or remove release_key "
                 "for packages that have no signature",
                 name);
    } else if (err == QH_ELIMIT) {
        text_add(error, "%.300s has more than %u bytes; copy it again from the signed release",
                 path, CHECKSUMS_SIZE_MAX);
    } else if (err != QH_OK) {
        text_add(error, "%.300s cannot be read: %s", path, err_message(err));
    }
    return err;
}

static bool is_signed(struct bytes list, struct bytes public_key, struct bytes signature)
{
    uint8_t pair[2 * P256_SIZE];

    return der_to_pair(signature, P256_SIZE, pair) == QH_OK &&
           signer_verify(public_key, list, (struct bytes){pair, sizeof pair}) == QH_OK;
}

QH_RESULT checksums_read(const char *folder, const char *key_path, struct buffer *ret_list,
                         struct text *error)
{
    SCOPED(keyfile_close) struct keyfile key = {.key_count = 0};
    SCOPED(buffer_free) struct buffer list = {NULL, 0};
    SCOPED(buffer_free) struct buffer signature = {NULL, 0};
    char here[PATH_MAX] = "", place[PATH_MAX] = "";
    enum qh_err err = read_key(key_path, &key, error);

    if (err != QH_OK) {
        return err;
    }
    (void)text_append(here, sizeof here, "%s/" CHECKSUMS_FILE, folder);
    (void)text_append(place, sizeof place, "%s%s", folder, file_exists(here) ? "" : "/..");
    err = read_file(place, CHECKSUMS_FILE, &list, error);
    if (err == QH_OK) {
        err = read_file(place, CHECKSUMS_FILE ".sig", &signature, error);
    }
    if (err != QH_OK) {
        return err;
    }
    if (!is_signed(buffer_bytes(list), key.keys[0].public.spki, buffer_bytes(signature))) {
        text_add(error,
                 "%.300s/" CHECKSUMS_FILE " was changed, or is not signed by the P-256 key that "
                 "release_key names; copy the release again, without converting its line ends, and "
                 "check that key",
                 place);
        return QH_ESIGNATURE;
    }
    *ret_list = list;
    list = (struct buffer){NULL, 0};
    return QH_OK;
}

/* A line has the hash, a blank, a blank or "*", and the path. */
static bool line_has(struct bytes line, const struct sums_hash *hash, const char *name)
{
    const size_t path_start = SUMS_HASH_LENGTH + 2, length = strlen(name);
    size_t name_start;

    if (line.size < path_start + length || memcmp(line.base, hash->hex, SUMS_HASH_LENGTH) != 0 ||
        line.base[SUMS_HASH_LENGTH] != ' ') {
        return false;
    }
    name_start = line.size - length;
    return memcmp(line.base + name_start, name, length) == 0 &&
           (name_start == path_start || line.base[name_start - 1] == '/');
}

bool checksums_have(struct bytes list, const struct sums_hash *hash, const char *name)
{
    for (size_t start = 0, end = 0; start < list.size; start = ++end) {
        while (end < list.size && list.base[end] != '\n') {
            end++;
        }
        if (line_has((struct bytes){list.base + start, end - start}, hash, name)) {
            return true;
        }
    }
    return false;
}

/* ---- a package ---- */

static QH_RESULT check_file(struct bytes list, const char *name, int fd, struct text *error)
{
    struct sums_hash hash;

    if (!sums_hash_file(fd, &hash)) {
        text_add(error, "%s cannot be read: %s", name, strerror(errno));
        return QH_EIO;
    }
    if (!checksums_have(list, &hash, name)) {
        text_add(error,
                 "%s was changed, or is not among the files that " CHECKSUMS_FILE
                 " lists; get it again from the signed release",
                 name);
        return QH_ESIGNATURE;
    }
    return QH_OK;
}

/* A file that has become shorter gives a shorter copy. */
static bool copy_file(int from, int to, off_t size)
{
    ssize_t sent = 1;

    for (off_t offset = 0; offset < size && sent > 0;) {
        sent = sendfile(to, from, &offset, (size_t)(size - offset));
    }
    return sent >= 0;
}

QH_RESULT checksums_check(struct bytes list, const char *name, int *fd, size_t *size,
                          struct text *error)
{
    /* The first check keeps a foreign file of any size out of memory. */
    enum qh_err err = check_file(list, name, *fd, error);
    int copy;

    if (err != QH_OK) {
        return err;
    }
    copy = memfd_create("package", MFD_CLOEXEC);
    if (copy < 0 || !copy_file(*fd, copy, lseek(*fd, 0, SEEK_CUR))) {
        text_add(error, "%s cannot be copied into memory: %s", name, strerror(errno));
        fd_close(&copy);
        return QH_EIO;
    }
    fd_close(fd);
    *fd = copy;
    *size = (size_t)lseek(copy, 0, SEEK_END);
    return check_file(list, name, copy, error);
}
