/* Makes a new key file for a node that has lost it. */
#include "node/disk/tls_key_restore.h"

#include <string.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/os/file.h"
#include "base/utf8.h"
#include "node/disk/boot.h"
#include "node/disk/owner.h"
#include "node/disk/tls_key.h"

#define LINE_SIZE_MAX (UTF8_MARK_SIZE + PIN_SIZE_MAX + 2u) /* bytes, with the line end */

QH_RESULT tls_key_restore_read_passphrase(const char *path, struct secret **ret_passphrase)
{
    SECRET_SCOPED struct secret *line = NULL;
    const uint8_t *end;
    struct bytes text;
    size_t size = 0;
    enum qh_err err = secret_new(LINE_SIZE_MAX, &line);

    if (err == QH_OK) {
        err = file_read_into(path, secret_bytes(line), LINE_SIZE_MAX, &size);
    }
    if (err != QH_OK) {
        return err;
    }
    end = memchr(secret_view(line), '\n', size);
    text = utf8_trim_line(
        (struct bytes){secret_view(line), end != NULL ? (size_t)(end - secret_view(line)) : size});
    return text.size == 0 || text.size > PIN_SIZE_MAX
               ? QH_EPINRANGE
               : secret_from(text.base, text.size, ret_passphrase);
}

QH_RESULT tls_key_restore_run(const struct node_config *config, const char *passphrase_file)
{
    SECRET_SCOPED struct secret *passphrase = NULL;
    SECRET_SCOPED struct secret *key = NULL;
    uint8_t cluster[16];
    enum qh_err err;

    if (!node_kind_has_master_key(config->kind) || config->unlock != CONFIG_UNLOCK_PASSPHRASE) {
        log_error("this node has no passphrase: restore its key file, or join as a new node");
        return QH_EINVAL;
    }
    err = boot_inspect(config, cluster);
    if (err == QH_ENOTFOUND) {
        log_error("there is no node in %s: run quadhsm node init --cluster NAME --admin NAME or "
                  "quadhsm node join --token-file FILE",
                  config->data);
    }
    if (err != QH_OK) {
        return err;
    }
    err = tls_key_restore_read_passphrase(passphrase_file, &passphrase);
    if (err == QH_OK) {
        err = owner_become(config);
    }
    if (err == QH_OK) {
        err = boot_open_spare(config, cluster, passphrase, &key);
    }
    if (err != QH_OK) {
        log_error("cannot open the spare of the node's TLS key: %s passphrase_file=%s",
                  err_message(err), passphrase_file);
        return err;
    }
    err = tls_key_store(config, cluster, key);
    if (err != QH_OK) {
        log_error("cannot restore the node's TLS key: %s dir=%s", err_message(err), config->data);
    }
    return err;
}
