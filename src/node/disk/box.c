/* Makes, opens and replaces the box and the spares of the TLS key. */
#include "node/disk/box.h"

#include <sodium.h>
#include <stdatomic.h>
#include <string.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/folder.h"
#include "node/disk/sealed_key.h"
#include "node/disk/shred.h"
#include "node/disk/tls_key.h"

#define KEY_PART_SIZE (crypto_box_SECRETKEYBYTES + SEALED_KEY_OVERHEAD)
#define FILE_SIZE_MAX (KEY_PART_SIZE + SECRET_SIZE_MAX + SEALED_KEY_OVERHEAD)

/* This process has written or opened BOX_FILE. Else it may predate a rekey by an older build. */
static atomic_bool is_current;

QH_RESULT box_make(const struct secret *derived, const uint8_t cluster[16],
                   const struct secret *tls_key, struct buffer *ret_file)
{
    SECRET_SCOPED struct secret *key = NULL;
    SCOPED(buffer_free) struct buffer sealed = {0};
    SCOPED(buffer_free) struct buffer spare = {0};
    enum qh_err err = secret_new(crypto_box_SECRETKEYBYTES, &key);

    if (err == QH_OK) {
        randombytes_buf(secret_bytes(key), secret_size(key)); /* Any bytes are an X25519 key. */
        err = sealed_key_write(derived, cluster, key, &sealed);
    }
    if (err == QH_OK) {
        err = sealed_key_write(key, cluster, tls_key, &spare);
    }
    if (err == QH_OK) {
        err = buffer_new(sealed.size + spare.size, ret_file);
    }
    if (err == QH_OK) {
        memcpy(mempcpy(ret_file->base, sealed.base, sealed.size), spare.base, spare.size);
    }
    return err;
}

static QH_RESULT open_box(const char *dir, const char *name, const uint8_t cluster[16],
                          const struct secret *derived, struct secret **ret_tls_key)
{
    SECRET_SCOPED struct secret *key = NULL;
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(dir, name, FILE_SIZE_MAX, &file);

    if (err == QH_OK) {
        err =
            file.size > KEY_PART_SIZE
                ? sealed_key_open(derived, cluster, (struct bytes){file.base, KEY_PART_SIZE}, &key)
                : QH_EMALFORMED;
    }
    if (err == QH_OK) {
        struct bytes spare = {file.base + KEY_PART_SIZE, file.size - KEY_PART_SIZE};

        err = sealed_key_open(key, cluster, spare, ret_tls_key);
    }
    return err;
}

/* For cmk.check and the old spare. */
static QH_RESULT open_with_cmk(const char *dir, const char *name, const uint8_t cluster[16],
                               const struct secret *cmk, struct secret **ret_key)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(dir, name, FILE_SIZE_MAX, &file);

    return err == QH_OK ? sealed_key_open(cmk, cluster, buffer_bytes(file), ret_key) : err;
}

QH_RESULT box_open_spare(const char *dir, const uint8_t cluster[16], const struct secret *derived,
                         const struct secret *cmk, struct secret **ret_tls_key)
{
    enum qh_err err = open_box(dir, BOX_FILE, cluster, derived, ret_tls_key);

    return err == QH_OK || open_box(dir, BOX_NEXT, cluster, derived, ret_tls_key) == QH_OK ||
                   open_with_cmk(dir, BOX_OLD_SPARE, cluster, cmk, ret_tls_key) == QH_OK
               ? QH_OK
               : err;
}

/* Write the file @name anew. @with seals it. */
static void write_file(const struct node_config *config, const uint8_t cluster[16],
                       const char *name, const struct secret *with)
{
    SECRET_SCOPED struct secret *tls_key = NULL;
    bool is_check = strcmp(name, BOX_CHECK) == 0;
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = is_check ? QH_OK : tls_key_load(config, cluster, &tls_key);

    if (err == QH_OK) {
        err = strcmp(name, BOX_FILE) == 0
                  ? box_make(with, cluster, tls_key, &file)
                  : sealed_key_write(with, cluster, is_check ? with : tls_key, &file);
    }
    if (err == QH_OK) {
        err = folder_replace(config->data, name, buffer_bytes(file));
        is_current = is_current || (err == QH_OK && strcmp(name, BOX_FILE) == 0);
    }
    if (err != QH_OK) {
        log_warning("a spare of the node's keys cannot be written: %s file=%s/%s; fix the "
                    "cause, then restart the node",
                    err_message(err), config->data, name);
    }
}

void box_tend(const struct node_config *config, const uint8_t cluster[16],
              const struct secret *derived)
{
    SECRET_SCOPED struct secret *tls_key = NULL;

    if (open_box(config->data, BOX_FILE, cluster, derived, &tls_key) != QH_OK) {
        write_file(config, cluster, BOX_FILE, derived);
    } else {
        is_current = true;
    }
}

QH_RESULT box_check_cmk(const char *dir, const uint8_t cluster[16], const struct secret *cmk)
{
    SECRET_SCOPED struct secret *opened = NULL;

    return open_with_cmk(dir, folder_has(dir, BOX_CHECK) ? BOX_CHECK : BOX_OLD_SPARE, cluster, cmk,
                         &opened);
}

void box_settle(const struct node_config *config, const uint8_t cluster[16],
                const struct secret *cmk, bool for_older)
{
    bool typed = config->unlock == CONFIG_UNLOCK_PASSPHRASE;
    const char *dir = config->data;
    struct shred shred = {0};
    FD_SCOPED int dir_fd = -1;

    if (cmk == NULL) {
        return;
    }
    if (!folder_has(dir, BOX_CHECK) || box_check_cmk(dir, cluster, cmk) != QH_OK) {
        write_file(config, cluster, BOX_CHECK, cmk);
    }
    if (for_older && typed && !folder_has(dir, BOX_OLD_SPARE)) {
        write_file(config, cluster, BOX_OLD_SPARE, cmk);
    }
    if (for_older || !folder_has(dir, BOX_OLD_SPARE)) {
        return;
    }
    if (typed && !(is_current && folder_has(dir, BOX_FILE))) {
        log_warning("the master key still opens this node's TLS key dir=%s; unlock the node once "
                    "with its passphrase; if that is lost, set a new one with quadhsm node rekey",
                    dir);
    } else if (folder_has(dir, BOX_CHECK) && folder_open(dir, NULL, &dir_fd) == QH_OK) {
        shred_file(&shred, dir_fd, dir, BOX_OLD_SPARE);
    }
}
