/* The private key of the node's TLS certificate on the disk. */
#include "node/disk/tls_key.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/folder.h"
#include "crypto/pki/pki.h"
#include "node/disk/key_file.h"
#include "node/disk/path.h"
#include "node/disk/place.h"
#include "node/disk/sealed_key.h"

#define FILE_SIZE_MAX (SECRET_SIZE_MAX + SEALED_KEY_OVERHEAD)

#define REJOIN "or move the data directory away and join as a new node"

/* ---- sealing ---- */

QH_RESULT tls_key_path(const struct node_config *config, char **ret_path)
{
    if (config->unlock_file == NULL) {
        return path_in_state(config, ".tls-key", ret_path);
    }
    *ret_path = strdup(config->unlock_file);
    return *ret_path != NULL ? QH_OK : QH_ENOMEM;
}

/* Is the file @path in the data directory, or in a folder below it? */
static bool is_in_data(const struct node_config *config, const char *path)
{
    MEMORY_SCOPED char *data = realpath(config->data, NULL);
    MEMORY_SCOPED char *file = realpath(path, NULL);
    size_t length = data != NULL ? strlen(data) : 0;

    return length > 0 && file != NULL && strncmp(file, data, length) == 0 && file[length] == '/';
}

/* unlock.file is only read, never created. It may be missing because its medium was removed after
 * the start, and a new file would not open the node's other keys. */
static QH_RESULT obtain(const struct node_config *config, struct secret **ret_key)
{
    bool is_unlock_file = config->unlock_file != NULL;
    MEMORY_SCOPED char *path = NULL;
    enum qh_err err = tls_key_path(config, &path);

    if (err != QH_OK) {
        return err;
    }
    err = is_unlock_file ? key_file_read(path, ret_key) : key_file_obtain(path, ret_key);
    if (err != QH_OK && is_unlock_file) {
        log_error("cannot read the key file for the node's TLS key: %s file=%s; restore the file",
                  err_message(err), path);
    } else if (err != QH_OK) {
        log_error(
            "cannot make or read the key file for the node's TLS key: %s file=%s; let this user "
            "write to its folder, name another folder with state:, or make the file with 'openssl "
            "rand -hex 32', for this user and with mode 0400",
            err_message(err), path);
    } else if (is_in_data(config, path)) {
        log_warning(
            "the key file is in the data directory, so a copy of that directory has usable keys "
            "file=%s; stop the node and move %s elsewhere",
            path, is_unlock_file ? "the file" : "the file and the configuration");
    } else if (!is_unlock_file && place_compare(path, config->data) == PLACE_VOLATILE) {
        log_warning(PLACE_WARNING " file=%s", path);
    }
    return err;
}

QH_RESULT tls_key_prepare(const struct node_config *config)
{
    SECRET_SCOPED struct secret *outside = NULL;

    return obtain(config, &outside);
}

QH_RESULT tls_key_seal(const struct node_config *config, const uint8_t cluster[16],
                       const struct secret *key, struct buffer *ret_file)
{
    SECRET_SCOPED struct secret *outside = NULL;
    enum qh_err err = obtain(config, &outside);

    return err == QH_OK ? sealed_key_write(outside, cluster, key, ret_file) : err;
}

QH_RESULT tls_key_store(const struct node_config *config, const uint8_t cluster[16],
                        const struct secret *key)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = tls_key_seal(config, cluster, key, &file);

    return err == QH_OK ? folder_replace(config->data, "tls/" TLS_KEY_SEALED, buffer_bytes(file))
                        : err;
}

/* ---- reading ---- */

/* Errors: QH_ENOTFOUND if there is no cleartext key, QH_EMALFORMED, and those of folder_read(). */
static QH_RESULT read_plain(int tls_fd, struct secret **ret_key)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read_at(tls_fd, TLS_KEY_PLAIN, SECRET_SIZE_MAX, &file);

    if (err != QH_OK) {
        return err;
    }
    err = pki_key_from_pem(buffer_bytes(file), ret_key);
    sodium_memzero(file.base, file.size);
    return err;
}

/* @fault says what is wrong with the key file. */
static void log_key_file(const struct node_config *config, const char *key_file, const char *fault)
{
    if (config->unlock == CONFIG_UNLOCK_PASSPHRASE && node_kind_has_master_key(config->kind)) {
        log_error(
            "cannot open the node's TLS key: its key file %s file=%s dir=%s; restore the file, "
            "or make a new one with the node's passphrase: quadhsmd --config %s "
            "--restore-tls-key PASSPHRASE-FILE",
            fault, key_file, config->data, config->path);
    } else {
        log_error("cannot open the node's TLS key: its key file %s file=%s dir=%s; restore the "
                  "file, " REJOIN,
                  fault, key_file, config->data);
    }
}

static QH_RESULT open_sealed(const struct node_config *config, const uint8_t cluster[16],
                             struct bytes file, struct secret **ret_key)
{
    SECRET_SCOPED struct secret *outside = NULL;
    MEMORY_SCOPED char *path = NULL;
    enum qh_err err = sealed_key_check(file, cluster);

    if (err != QH_OK) {
        log_error("cannot open the node's TLS key: it is damaged, or of another cluster: %s "
                  "file=%s/tls/" TLS_KEY_SEALED
                  "; restore it from a copy of the directory, " REJOIN,
                  err_message(err), config->data);
        return err;
    }
    err = tls_key_path(config, &path);
    if (err != QH_OK) {
        return err;
    }
    err = key_file_read(path, &outside);
    if (err == QH_OK) {
        err = sealed_key_open(outside, cluster, file, ret_key);
    }
    if (err != QH_OK) {
        log_key_file(config, path,
                     err == QH_ENOTFOUND ? "is missing"
                     : err == QH_EPIN    ? "is another one than the node was made with"
                                         : "cannot be used");
    }
    return err;
}

/* Try the key that a rekey has sealed for the new configuration. Returns false, without logging an
 * error, if there is no such key or the configuration is still the old one. */
static bool load_next(const struct node_config *config, const uint8_t cluster[16], int tls_fd,
                      struct secret **ret_key)
{
    SECRET_SCOPED struct secret *outside = NULL;
    SCOPED(buffer_free) struct buffer file = {0};
    MEMORY_SCOPED char *path = NULL;

    return folder_read_at(tls_fd, TLS_KEY_NEXT, FILE_SIZE_MAX, &file) == QH_OK &&
           tls_key_path(config, &path) == QH_OK && key_file_read(path, &outside) == QH_OK &&
           sealed_key_open(outside, cluster, buffer_bytes(file), ret_key) == QH_OK;
}

static QH_RESULT load(const struct node_config *config, const uint8_t cluster[16], int tls_fd,
                      struct secret **ret_key)
{
    const char *name = TLS_KEY_PLAIN;
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = read_plain(tls_fd, ret_key);

    if (err == QH_ENOTFOUND && load_next(config, cluster, tls_fd, ret_key)) {
        return QH_OK;
    }
    if (err == QH_ENOTFOUND) {
        name = TLS_KEY_SEALED;
        err = folder_read_at(tls_fd, name, FILE_SIZE_MAX, &file);
        if (err == QH_OK) {
            return open_sealed(config, cluster, buffer_bytes(file), ret_key);
        }
    }
    if (err != QH_OK) {
        log_error("cannot read the node's TLS key: %s file=%s/tls/%s; %s", err_message(err),
                  config->data, name,
                  err == QH_EIO ? "check the disk"
                                : "restore it from a copy of the directory, " REJOIN);
    }
    return err;
}

QH_RESULT tls_key_load(const struct node_config *config, const uint8_t cluster[16],
                       struct secret **ret_key)
{
    FD_SCOPED int tls_fd = -1;
    enum qh_err err = folder_open(config->data, "tls", &tls_fd);

    if (err != QH_OK) {
        log_error("cannot open the folder of the node's certificate: %s folder=%s/tls; "
                  "restore it from a copy of the directory, " REJOIN,
                  err_message(err), config->data);
        return err;
    }
    return load(config, cluster, tls_fd, ret_key);
}

/* ---- another unlock method ---- */

QH_RESULT tls_key_drop_next(const struct node_config *config)
{
    return folder_remove(config->data, "tls/" TLS_KEY_NEXT);
}

QH_RESULT tls_key_take_next(const struct node_config *config)
{
    enum qh_err err = folder_rename(config->data, "tls/" TLS_KEY_NEXT, TLS_KEY_SEALED);

    return err == QH_ENOTFOUND && folder_has(config->data, "tls") ? QH_OK : err;
}

/* ---- the key in clear, for older builds ---- */

static QH_RESULT remove_plain(const char *dir)
{
    /* A crash of an older build can leave the temporary file of folder_replace(). */
    enum qh_err err = folder_remove(dir, "tls/" TLS_KEY_PLAIN ".tmp");

    return err == QH_OK ? folder_remove(dir, "tls/" TLS_KEY_PLAIN) : err;
}

/* The sealed file is on disk before the cleartext file is removed. */
void tls_key_hide(const struct node_config *config, const uint8_t cluster[16])
{
    SECRET_SCOPED struct secret *key = NULL;
    FD_SCOPED int tls_fd = -1;
    enum qh_err err = folder_open(config->data, "tls", &tls_fd);

    if (err == QH_OK) {
        err = read_plain(tls_fd, &key);
        if (err == QH_OK) {
            err = tls_key_store(config, cluster, key);
            err = err == QH_OK ? remove_plain(config->data) : err;
        } else if (err == QH_ENOTFOUND) {
            err = remove_plain(config->data); /* tls_key_show() may have left a temporary file */
        }
    }
    if (err != QH_OK) {
        log_error("the node's TLS key is still in clear in the data directory: %s "
                  "file=%s/tls/" TLS_KEY_PLAIN "; fix the cause, then restart the node",
                  err_message(err), config->data);
    } else if (key != NULL) {
        log_info(
            "the node's TLS key is sealed now; older copies of the data directory still have it "
            "in clear dir=%s",
            config->data);
    }
}

void tls_key_show(const struct node_config *config, const uint8_t cluster[16])
{
    SECRET_SCOPED struct secret *key = NULL;
    SECRET_SCOPED struct secret *pem = NULL;
    enum qh_err err = tls_key_load(config, cluster, &key);

    if (err == QH_OK) {
        err = pki_key_to_pem(key, &pem);
    }
    if (err == QH_OK) {
        const char *text = (const char *)secret_view(pem);

        err = folder_replace(config->data, "tls/" TLS_KEY_PLAIN,
                             (struct bytes){secret_view(pem), strnlen(text, secret_size(pem))});
    }
    if (err != QH_OK) {
        log_warning(
            "the node cannot go back to an older build, because its TLS key cannot be written "
            "in clear: %s dir=%s",
            err_message(err), config->data);
    }
}
