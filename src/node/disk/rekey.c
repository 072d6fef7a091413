/* Changes the key file, passphrase or method that unlocks a node's keys. */
#include "node/disk/rekey.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/log.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/scoped.h"
#include "hsm/cmk.h"
#include "node/disk/boot.h"
#include "node/disk/key_file.h"
#include "node/disk/path.h"

#define PROVIDED                                                                                   \
    "the node cannot replace its key file, which is read-only or another user's: name a new file " \
    "with --file, put that key into the credential or secret, and restart the node"
#define OLD_STAYS "the node opens as it did at its last start, and in no other way: see its log; "

/* Return the configuration that applies after the rekey. It borrows from @config and @file. */
static struct node_config next_config(const struct node_config *config, const struct rekey *rekey,
                                      const char *file)
{
    struct node_config next = *config;

    next.unlock = rekey->method;
    next.unlock_file =
        rekey->method == CONFIG_UNLOCK_FILE ? (char *)(uintptr_t)file : NULL; /* never written */
    return next;
}

/* Seal the node's keys for @next, and store them with @store. */
static QH_RESULT
seal_for(const struct node_config *config, const struct node_config *next,
         const uint8_t cluster[16], const struct secret *cmk, const struct secret *passphrase,
         enum qh_err (*store)(const struct node_config *, const struct boot_keys *),
         const char **ret_detail)
{
    SECRET_SCOPED struct secret *tls_key = NULL;
    SCOPED(boot_keys_close) struct boot_keys keys = {0};
    enum qh_err err = tls_key_load(config, cluster, &tls_key);

    if (err == QH_OK) {
        err = boot_seal(next, cluster, cmk, tls_key, passphrase, &keys, ret_detail);
    }
    return err == QH_OK ? store(config, &keys) : err;
}

/* Remove the files of a failed rekey. */
static void give_up(const struct node_config *config)
{
    enum qh_err err = boot_drop_next(config);

    if (err != QH_OK) {
        log_warning("what an unfinished rekey has left cannot be removed: %s dir=%s",
                    err_message(err), config->data);
    }
}

/* Replace the key in the configured key file. The new file is renamed into place only after it can
 * open both of the node's keys. */
static QH_RESULT change_file(const struct node_config *config, const uint8_t cluster[16],
                             const struct secret *cmk, const struct rekey *rekey,
                             const char **ret_detail)
{
    /* The path is resolved, so that a symbolic link is preserved. */
    MEMORY_SCOPED char *file = realpath(config->unlock_file, NULL);
    MEMORY_SCOPED char *fresh = NULL;
    struct node_config next;
    enum qh_err err = file == NULL ? err_from_errno(errno) : QH_OK;

    if (err == QH_OK && asprintf(&fresh, "%s.new", file) < 0) {
        fresh = NULL;
        err = QH_ENOMEM;
    }
    if (err == QH_OK) {
        /* An interrupted rekey may have left this file. Nothing depends on it yet. */
        (void)unlink(fresh);
        next = next_config(config, rekey, fresh);
        err = seal_for(config, &next, cluster, cmk, NULL, boot_put_next, ret_detail);
    }
    if (err == QH_OK && rename(fresh, file) != 0) {
        err = err_from_errno(errno);
    }
    if (err != QH_OK) {
        give_up(config);
        (void)(fresh != NULL && unlink(fresh));
    } else if (path_sync_name(file) != QH_OK || boot_take_next(config) != QH_OK) {
        log_warning("the keys are sealed with the new key file; the next start ends the old one");
    }
    return err;
}

static bool is_configured_file(const struct node_config *config, const char *file)
{
    MEMORY_SCOPED char *configured = realpath(config->unlock_file, NULL);
    MEMORY_SCOPED char *named = realpath(file, NULL);

    return strcmp(config->unlock_file, file) == 0 ||
           (configured != NULL && named != NULL && strcmp(configured, named) == 0);
}

/* Does another program provide the key file, as systemd does with a credential? That program would
 * bring the old key back. */
static bool is_provided(const char *path)
{
    MEMORY_SCOPED char *file = realpath(path, NULL);
    struct stat status;

    return file != NULL && stat(file, &status) == 0 &&
           ((geteuid() != 0 && status.st_uid != geteuid()) || !path_folder_is_writable(file));
}

/* Does the configured file hold the key of an unfinished rekey? Only that rekey then opens. */
static bool file_opens_next(const struct node_config *config, const uint8_t cluster[16])
{
    SECRET_SCOPED struct secret *unlock = NULL;
    SECRET_SCOPED struct secret *cmk = NULL;
    SECRET_SCOPED struct secret *derived = NULL;
    SCOPED(buffer_free) struct buffer file = {0};

    return config->unlock == CONFIG_UNLOCK_FILE && boot_has_next(config) &&
           key_file_read(config->unlock_file, &unlock) == QH_OK &&
           folder_read(config->data, "cmk", 4096, &file) == QH_OK &&
           cmk_open(unlock, cluster, buffer_bytes(file), &cmk, &derived) == QH_EPIN;
}

static QH_RESULT check(const struct node_config *config, const uint8_t cluster[16],
                       const struct rekey *rekey, bool same_file, const char **ret_detail)
{
    const struct secret *passphrase = rekey->passphrase;
    SECRET_SCOPED struct secret *tls_key = NULL;
    enum qh_err err;

    if (rekey->method == CONFIG_UNLOCK_MEMBER && config->unlock == CONFIG_UNLOCK_MEMBER &&
        !boot_has_next(config)) {
        *ret_detail = "nothing on this node's disk opens its keys, so there is nothing to change";
        return QH_EEXIST;
    }
    if (rekey->method == CONFIG_UNLOCK_FILE && rekey->file == NULL && !same_file) {
        *ret_detail = "the node has no key file yet: name one with --file";
        return QH_EINVAL;
    }
    if (same_file && is_provided(config->unlock_file) && !boot_has_next(config)) {
        *ret_detail = PROVIDED;
        return QH_EPERM;
    }
    if (rekey->method == CONFIG_UNLOCK_PASSPHRASE &&
        (passphrase == NULL || secret_size(passphrase) < PASSWORD_SIZE_MIN ||
         secret_size(passphrase) > PIN_SIZE_MAX)) {
        *ret_detail = "a passphrase has 8 to 255 bytes";
        return QH_EPINRANGE;
    }
    err = tls_key_load(config, cluster, &tls_key);
    if (err != QH_OK) {
        *ret_detail = "the node's present key file is missing or was changed: put back the file "
                      "that its log names";
        return err == QH_EPIN ? QH_EREFUSED : err; /* Nobody has given a wrong password. */
    }
    if (file_opens_next(config, cluster)) {
        *ret_detail = "the key file has the key of an unfinished rekey: restart the node first";
        return QH_EREFUSED;
    }
    return err;
}

QH_RESULT rekey_run(const struct node_config *config, const uint8_t cluster[16],
                    const struct secret *cmk, const struct rekey *rekey, bool *ret_configure,
                    const char **ret_detail)
{
    bool same_method = rekey->method == config->unlock;
    bool same_file = same_method && rekey->method == CONFIG_UNLOCK_FILE &&
                     (rekey->file == NULL || is_configured_file(config, rekey->file));
    bool configure = !same_file && !(same_method && rekey->method != CONFIG_UNLOCK_FILE);
    const char *old_stays = !same_file && rekey->file != NULL && file_exists(rekey->file)
                                ? OLD_STAYS BOOT_KEY_FILE
                                : OLD_STAYS BOOT_KEY_FOLDER;
    enum qh_err err = check(config, cluster, rekey, same_file, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    /* Discard an earlier rekey for which the configuration was never changed. */
    err = boot_runs_on_next(config) ? boot_take_next(config) : boot_drop_next(config);
    if (err != QH_OK) {
        *ret_detail = old_stays;
        return err;
    }
    if (same_file && is_provided(config->unlock_file)) {
        *ret_detail = "the unfinished rekey is withdrawn, so its key opens nothing; but " PROVIDED;
        return QH_EPERM;
    }
    if (same_file) {
        err = change_file(config, cluster, cmk, rekey, ret_detail);
    } else if (configure) {
        struct node_config next = next_config(config, rekey, rekey->file);

        err = seal_for(config, &next, cluster, cmk, rekey->passphrase, boot_put_next, ret_detail);
        if (err != QH_OK) {
            give_up(config);
        }
    } else {
        err = seal_for(config, config, cluster, cmk, rekey->passphrase, boot_replace, ret_detail);
    }
    if (err == QH_OK) {
        *ret_configure = configure;
    }
    *ret_detail = err == QH_OK         ? NULL
                  : err == QH_ENOSPACE ? OLD_STAYS "free some space"
                                       : old_stays;
    return err;
}
