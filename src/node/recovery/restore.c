/* Founds a cluster again from a backup. */
#include "node/recovery/restore.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/paste.h"
#include "crypto/recovery/pasted.h"
#include "hsm/record.h"
#include "hsm/restored.h"
#include "node/disk/boot.h"
#include "node/disk/owner.h"
#include "node/disk/tls_key_restore.h"
#include "node/jobs/addresses.h"
#include "raft-glue/disk/seed.h"

struct restore {
    const struct node_config *config;
    const char *path; /* the backup file */
    struct restored restored;
    struct secret *passphrase;
    struct boot_keys keys;
    struct directory_node self;
};

static void restore_close(struct restore *restore)
{
    restored_close(&restore->restored);
    secret_free(restore->passphrase);
    boot_keys_close(&restore->keys);
}

/* ---- reading ---- */

static QH_RESULT read_recovery(struct secret **ret_recovery)
{
    SECRET_SCOPED struct secret *text = NULL;
    struct pasted pasted = {.whole = NULL};
    size_t size = 0;
    enum qh_err err = secret_new(PASTED_SIZE_MAX, &text);

    if (err == QH_OK) {
        err = file_read_full(STDIN_FILENO, secret_bytes(text), PASTED_SIZE_MAX, &size);
    }
    if (err == QH_OK) {
        err = pasted_find((struct bytes){secret_view(text), size}, &pasted);
    }
    if (pasted.share != NULL) {
        secret_free(pasted.share);
        log_error("standard input has a share, not the whole recovery secret: give the shares to "
                  "quadhsm backup restore FILE");
        return QH_EMALFORMED;
    }
    if (err == QH_OK && pasted.whole == NULL) {
        err = QH_EMALFORMED;
    }
    *ret_recovery = pasted.whole;
    if (err != QH_OK) {
        log_error("the recovery secret on standard input cannot be read: %s; it has 4 lines of 16 "
                  "characters",
                  err_message(err));
    }
    return err;
}

static enum qh_err read_file(void *data, uint8_t *base, size_t size, size_t *ret_size)
{
    *ret_size = fread(base, 1, size, data);
    return ferror((FILE *)data) ? QH_EIO : QH_OK;
}

/* The command passes the backup as a descriptor, whose name must also work without /proc. */
static FILE *open_backup(const char *path)
{
    static const char prefix[] = "/dev/fd/";
    char *end = NULL;
    long fd = strncmp(path, prefix, sizeof prefix - 1) == 0
                  ? strtol(path + sizeof prefix - 1, &end, 10)
                  : -1;

    return fd > STDERR_FILENO && fd <= INT_MAX && *end == '\0' ? fdopen((int)fd, "r")
                                                               : fopen(path, "re");
}

static void log_unusable(const struct restore *restore, enum qh_err err)
{
    const char *problem = restore->restored.problem;

    log_error("the backup cannot be used: %s%s%s file=%s", err_message(err),
              problem != NULL ? ": " : "", problem != NULL ? problem : "", restore->path);
}

static QH_RESULT load_backup(struct restore *restore, const struct secret *recovery)
{
    struct backup_reader *reader = NULL;
    FILE *file = open_backup(restore->path);
    enum qh_err err =
        file != NULL ? backup_reader_new(read_file, file, &reader) : err_from_errno(errno);

    if (err == QH_OK) {
        err = restored_read(&restore->restored, reader, recovery, clock_unix_ms());
    }
    if (err != QH_OK) {
        log_unusable(restore, err);
    }
    backup_reader_free(reader);
    if (file != NULL) {
        (void)fclose(file);
    }
    return err;
}

/* The command has checked the same, but the file may have changed since. */
static QH_RESULT check_origin(struct restore *restore, const char *public_key,
                              const struct secret *recovery)
{
    uint8_t trusted[AUDIT_PUBLIC_SIZE];
    enum qh_err err;

    if (public_key != NULL && paste_id(public_key, trusted, sizeof trusted) != sizeof trusted) {
        log_error("--public-key needs 64 hexadecimal digits: quadhsm audit key prints it");
        return QH_EINVAL;
    }
    err = restored_judge(&restore->restored, public_key != NULL ? trusted : NULL, recovery);
    if (err != QH_OK) {
        log_error("the backup was not made by the cluster that %s belongs to: use another backup "
                  "file=%s",
                  public_key != NULL ? "--public-key" : "the recovery secret", restore->path);
    }
    return err;
}

/* ---- the node's keys ---- */

/* With unlock.method member, only shares can unlock the first node, so the backup must have the
 * record for them. */
static QH_RESULT check_method(const struct restore *restore)
{
    struct record_key key = record_key_unlock();
    struct store_record record;

    if (restore->config->unlock != CONFIG_UNLOCK_MEMBER ||
        store_get(restore->restored.store, record_key_bytes(&key), &record)) {
        return QH_OK;
    }
    log_error("unlock.method is member, and the cluster had no shares that unlock nodes: write "
              "method: file or passphrase");
    return QH_EINVAL;
}

static QH_RESULT seal_keys(struct restore *restore)
{
    const struct node_config *config = restore->config;
    const struct restored *restored = &restore->restored;
    const char *detail = "see above";
    enum qh_err err = boot_seal(config, restored->head.cluster, restored->cmk, restored->node_key,
                                restore->passphrase, &restore->keys, &detail);

    if (err != QH_OK) {
        log_error("the node's keys cannot be made: %s: %s", err_message(err), detail);
    }
    return err;
}

/* ---- the directory ---- */

static QH_RESULT write_files(struct restore *restore)
{
    const struct node_config *config = restore->config;
    const struct restored *restored = &restore->restored;
    const struct boot_files files = {
        .ca_cert = {restored->ca_cert.base, restored->ca_cert.size},
        .former = {buffer_bytes(restored->former_roots),
                   buffer_bytes(restored->cross_certificates)},
        .node_cert = {restored->node_cert.base, restored->node_cert.size},
        .keys = &restore->keys,
    };
    enum qh_err err = boot_finish(config, &files);

    if (err == QH_OK) {
        err = addresses_save(config->data, &restore->self, 1);
    }
    if (err == QH_OK) {
        err = seed_write(config->data, restored->store, restored->rank.generation,
                         restored->directory->format);
    }
    return err == QH_OK ? boot_commit(config) : err;
}

static QH_RESULT write_node(struct restore *restore)
{
    enum qh_err err = restored_found(&restore->restored, &restore->self, clock_unix_ms() / 1000);

    if (err != QH_OK) {
        log_unusable(restore, err);
        return err;
    }
    err = seal_keys(restore);
    return err == QH_OK ? write_files(restore) : err;
}

static QH_RESULT write_directory(struct restore *restore)
{
    const struct node_config *config = restore->config;
    uint64_t raft_id = 0;
    enum qh_err err = boot_begin(config, restore->restored.head.cluster, &raft_id);

    if (err == QH_OK) {
        boot_describe_self(config, raft_id, &restore->self);
        restore->self.kind = NODE_KIND_HSM; /* the only node must vote, also with role: replica */
        err = write_node(restore);
        if (err != QH_OK) {
            boot_undo(config);
        }
    }
    return err;
}

/* Call this after the operator's files were read, because the node's user may not read them. */
static QH_RESULT write_as_owner(struct restore *restore)
{
    const struct node_config *config = restore->config;
    FD_SCOPED int claim = -1;
    enum qh_err err = owner_become_new(config);

    if (err != QH_OK) {
        return err;
    }
    err = boot_claim(config, &claim);
    if (err == QH_OK) {
        err = write_directory(restore);
    }
    if (err != QH_OK) {
        log_error("the node's directory cannot be made: %s dir=%s", err_message(err), config->data);
    }
    return err;
}

static QH_RESULT check_node(const struct node_config *config)
{
    uint8_t cluster[16];
    enum qh_err err;

    if (!node_kind_has_master_key(config->kind)) {
        log_error(
            "a witness holds no keys: restore the cluster on a node with role: hsm or replica");
        return QH_EINVAL;
    }
    boot_tidy(config);
    err = boot_inspect(config, cluster);
    if (err == QH_OK) {
        log_error(
            "there is a node in %s already: if an earlier restore made it, start quadhsmd; "
            "otherwise restore on a machine with an empty data directory, or move this one away",
            config->data);
        return QH_EEXIST;
    }
    return err == QH_ENOTFOUND ? QH_OK : err;
}

QH_RESULT restore_new_cluster(const struct node_config *config, const char *backup,
                              const char *public_key, const char *passphrase_file,
                              struct restored_rank *ret_rank)
{
    SECRET_SCOPED struct secret *recovery = NULL;
    SCOPED(restore_close) struct restore restore = {.config = config, .path = backup};
    enum qh_err err = check_node(config);

    if (err == QH_OK) {
        err = read_recovery(&recovery);
    }
    if (err == QH_OK && passphrase_file != NULL) {
        err = tls_key_restore_read_passphrase(passphrase_file, &restore.passphrase);
        if (err != QH_OK) {
            log_error("the passphrase cannot be read: %s file=%s", err_message(err),
                      passphrase_file);
        }
    }
    if (err == QH_OK) {
        err = load_backup(&restore, recovery);
    }
    if (err == QH_OK) {
        err = check_origin(&restore, public_key, recovery);
    }
    if (err == QH_OK) {
        err = check_method(&restore);
    }
    if (err == QH_OK) {
        err = write_as_owner(&restore);
    }
    if (err == QH_OK) {
        ret_rank->generation = restore.restored.rank.generation;
        ret_rank->revision = store_revision(restore.restored.store);
    }
    return err;
}
