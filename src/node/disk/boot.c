/* A node's directory: init and join create it, and each start opens it. */
#include "node/disk/boot.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/folder.h"
#include "hsm/cmk.h"
#include "hsm/formats.h"
#include "node/disk/box.h"
#include "node/disk/quorum_contact.h"
#include "node/disk/key_file.h"
#include "node/disk/path.h"
#include "node/disk/place.h"
#include "node/disk/sealed_key.h"
#include "node/disk/shred.h"
#include "node/disk/tls_cert.h"
#include "raft-glue/disk/identity.h"
#include "raft-glue/replica.h"

#define MARKER_FILE "boot"
#define CMK_FILE_NAME "cmk"
#define CMK_NEXT_NAME "cmk.next"
#define CMK_TEMPORARY_NAME CMK_NEXT_NAME ".tmp" /* also that of folder_replace() */
#define TLS_DIR "tls"
#define CMK_FILE_SIZE_MAX 4096u /* bytes */
#define NO_TLS_KEY_FILE \
    "the key file for the node's TLS key cannot be made or read: see the node's log"

/* Without `state`, the file is next to the unlock key or the configuration, so that a copy of the
 * data directory does not include it. The folder of a credential or a mounted secret is read-only.
 */
QH_RESULT boot_counters_path(const struct node_config *config, char **ret_path)
{
    char *path;

    if (config->state == NULL && config->unlock_file != NULL) {
        if (path_beside(config->unlock_file, config->node, ".counters", &path) != QH_OK) {
            return QH_ENOMEM;
        }
        if (access(path, F_OK) == 0 || path_folder_is_writable(path)) {
            *ret_path = path;
            return QH_OK;
        }
        free(path);
    }
    return path_in_state(config, ".counters", ret_path);
}

QH_RESULT boot_tls_open(const struct node_config *config, const uint8_t cluster[16],
                        struct boot_tls *ret_tls)
{
    struct boot_tls tls = {0};
    enum qh_err err = QH_ENOMEM;

    if (asprintf(&tls.ca_file, "%s/" TLS_DIR "/ca.crt", config->data) >= 0 &&
        asprintf(&tls.former_file, "%s/" TLS_CERT_FORMER_FILE, config->data) >= 0 &&
        asprintf(&tls.cert_file, "%s/" TLS_DIR "/node.crt", config->data) >= 0) {
        err = tls_key_load(config, cluster, &tls.key);
    }
    if (err != QH_OK) {
        boot_tls_close(&tls);
        return err;
    }
    *ret_tls = tls;
    return QH_OK;
}

void boot_tls_close(struct boot_tls *tls)
{
    free(tls->ca_file);
    free(tls->cert_file);
    free(tls->former_file);
    secret_free(tls->key);
    *tls = (struct boot_tls){0};
}

/* Return true if @dir contains any of the files of a node. */
static bool holds_node(const char *dir)
{
    static const char *const files[] = {"identity", CMK_FILE_NAME, "nodes", TLS_DIR, "raft"};
    bool found = false;

    for (unsigned i = 0; i < sizeof files / sizeof files[0]; i++) {
        found = found || folder_has(dir, files[i]);
    }
    return found;
}

/* One start as root leaves files whose later errors would only say "not permitted". */
static void warn_of_owner(const struct node_config *config)
{
    MEMORY_SCOPED char *counters = NULL;
    char *roots[] = {config->data, boot_counters_path(config, &counters) == QH_OK ? counters : NULL,
                     config->unlock_file, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, NULL);

    for (const FTSENT *at; walk != NULL && (at = fts_read(walk)) != NULL;) {
        if (at->fts_info != FTS_NS && at->fts_statp->st_uid != geteuid() &&
            strcmp(at->fts_name, "lost+found") != 0 && access(at->fts_path, R_OK) != 0 &&
            errno == EACCES) {
            log_warning("%s belongs to user %u and cannot be read; start the node as its own user, "
                        "and give it its files with chown -R",
                        at->fts_path, (unsigned)at->fts_statp->st_uid);
            break;
        }
    }
    (void)(walk != NULL ? fts_close(walk) : 0);
}

QH_RESULT boot_inspect(const struct node_config *config, uint8_t ret_cluster[16])
{
    struct identity identity;
    enum qh_err err;

    warn_of_owner(config);
    if (folder_has(config->data, MARKER_FILE)) {
        log_error(
            "node cannot start: an init, join or restore of it is under way or was interrupted "
            "dir=%s; wait for its end, or move the directory away and run the command again",
            config->data);
        return QH_EINVAL;
    }
    err = identity_load(config->data, &identity);
    if (err == QH_OK && identity.format > formats_current()) {
        log_error(
            "node cannot start: the cluster stores format version %u, and this build reads %u "
            "dir=%s; install the build that the other nodes run",
            identity.format, formats_current(), config->data);
        err = QH_EVERSION;
    } else if (err == QH_OK) {
        memcpy(ret_cluster, identity.cluster, sizeof identity.cluster);
    } else if (err == QH_ENOTFOUND && holds_node(config->data)) {
        log_error("node cannot start: its identity file is missing and the rest of it is there "
                  "dir=%s; restore the file, or move the directory away and join as a new node",
                  config->data);
        err = QH_ECORRUPT;
    } else if (err != QH_ENOTFOUND) {
        log_error("node cannot start: its identity cannot be read: %s dir=%s", err_message(err),
                  config->data);
    }
    return err;
}

/* ---- the cluster key on the disk ---- */

static QH_RESULT put_key(const struct node_config *config, const char *name, struct buffer file)
{
    return file.size > 0 ? folder_replace(config->data, name, buffer_bytes(file)) : QH_OK;
}

QH_RESULT boot_put_next(const struct node_config *config, const struct boot_keys *keys)
{
    enum qh_err err = put_key(config, BOX_NEXT, keys->box);

    if (err == QH_OK) {
        err = put_key(config, "tls/" TLS_KEY_NEXT, keys->tls_key);
    }
    return err == QH_OK ? put_key(config, CMK_NEXT_NAME, keys->cmk) : err;
}

/* The new passphrase counts once cmk is replaced. The next unlock can finish the rest. */
QH_RESULT boot_replace(const struct node_config *config, const struct boot_keys *keys)
{
    enum qh_err err = put_key(config, BOX_NEXT, keys->box);

    if (err == QH_OK) {
        err = put_key(config, CMK_TEMPORARY_NAME, keys->cmk);
    }
    err = err == QH_OK ? folder_rename(config->data, CMK_TEMPORARY_NAME, CMK_FILE_NAME) : err;
    if (err == QH_OK) {
        (void)!folder_rename(config->data, BOX_NEXT, BOX_FILE);
    }
    return err;
}

QH_RESULT boot_drop_next(const struct node_config *config)
{
    enum qh_err err = folder_remove(config->data, CMK_NEXT_NAME);

    err = err == QH_OK ? folder_remove(config->data, CMK_TEMPORARY_NAME) : err;
    err = err == QH_OK ? folder_remove(config->data, BOX_NEXT) : err;
    return err == QH_OK ? tls_key_drop_next(config) : err;
}

/* The cluster key is renamed last, because cmk.next marks the rekey as unfinished. The old box goes
 * before it, because the old secret must not open the TLS key afterwards. */
QH_RESULT boot_take_next(const struct node_config *config)
{
    enum qh_err err = tls_key_take_next(config);

    if (err == QH_OK) {
        err = folder_remove(config->data, BOX_FILE);
    }
    if (err == QH_OK) {
        err = folder_rename(config->data, CMK_NEXT_NAME, CMK_FILE_NAME);
    }
    if (err == QH_OK) {
        (void)!folder_rename(config->data, BOX_NEXT, BOX_FILE); /* The method member has none. */
    }
    return err;
}

/* @unlock did not open the cluster key. Try the copy that a rekey has left in cmk.next, and finish
 * the rekey if that copy opens. */
static bool open_next(const struct node_config *config, const uint8_t cluster[16],
                      const struct secret *unlock, struct secret **ret_cmk,
                      struct secret **ret_derived)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(config->data, CMK_NEXT_NAME, CMK_FILE_SIZE_MAX, &file);

    if (err != QH_OK ||
        cmk_open(unlock, cluster, buffer_bytes(file), ret_cmk, ret_derived) != QH_OK) {
        return false;
    }
    err = boot_take_next(config);
    if (err == QH_OK) {
        log_info("the node's earlier key file or passphrase does not open its keys any more");
    } else {
        log_warning("the old key file or passphrase of this node still opens its keys: %s dir=%s",
                    err_message(err), config->data);
    }
    return true;
}

static QH_RESULT open_sealed(const struct node_config *config, const uint8_t cluster[16],
                             const struct secret *unlock, struct secret **ret_cmk,
                             struct secret **ret_derived)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = folder_read(config->data, CMK_FILE_NAME, CMK_FILE_SIZE_MAX, &file);

    if (err != QH_OK) {
        log_error("cannot read the sealed cluster key: %s file=%s/" CMK_FILE_NAME "; restore it, "
                  "or remove the directory and join again as a new node",
                  err_message(err), config->data);
        return err;
    }
    err = cmk_open(unlock, cluster, buffer_bytes(file), ret_cmk, ret_derived);
    return err == QH_EPIN && open_next(config, cluster, unlock, ret_cmk, ret_derived) ? QH_OK : err;
}

QH_RESULT boot_load_cmk(const struct node_config *config, const uint8_t cluster[16],
                        struct secret **ret_cmk)
{
    SECRET_SCOPED struct secret *unlock = NULL;
    enum qh_err err;

    if (config->unlock == CONFIG_UNLOCK_PASSPHRASE) {
        *ret_cmk = NULL;
        log_event(LOG_LEVEL_INFO, LOG_EVENT_LOCKED, NULL,
                  "locked: waiting for the passphrase: quadhsm node unlock --control %s",
                  config->control);
        return QH_OK;
    }
    if (config->unlock == CONFIG_UNLOCK_MEMBER) {
        *ret_cmk = NULL;
        log_event(LOG_LEVEL_INFO, LOG_EVENT_LOCKED, NULL,
                  "locked: asking the running nodes for the cluster's key; if all nodes were down, "
                  "unlock one with shares: quadhsm node unlock --share FILE --control %s",
                  config->control);
        return QH_OK;
    }
    err = key_file_read(config->unlock_file, &unlock);
    if (err == QH_OK) {
        err = boot_open_cmk(config, cluster, unlock, ret_cmk);
    }
    if (err != QH_OK) {
        log_error("cannot unlock the node: %s key_file=%s; it needs the key file that the node "
                  "was made with, or that `quadhsm node rekey` named last",
                  err_message(err), config->unlock_file);
    }
    return err;
}

QH_RESULT boot_open_cmk(const struct node_config *config, const uint8_t cluster[16],
                        const struct secret *passphrase, struct secret **ret_cmk)
{
    SECRET_SCOPED struct secret *derived = NULL;
    enum qh_err err = open_sealed(config, cluster, passphrase, ret_cmk, &derived);

    if (err == QH_OK) {
        box_tend(config, cluster, derived);
    }
    return err;
}

QH_RESULT boot_open_spare(const struct node_config *config, const uint8_t cluster[16],
                          const struct secret *passphrase, struct secret **ret_tls_key)
{
    SECRET_SCOPED struct secret *cmk = NULL;
    SECRET_SCOPED struct secret *derived = NULL;
    enum qh_err err = open_sealed(config, cluster, passphrase, &cmk, &derived);

    return err == QH_OK ? box_open_spare(config->data, cluster, derived, cmk, ret_tls_key) : err;
}

QH_RESULT boot_accept_cmk(const struct node_config *config, const uint8_t cluster[16],
                          const struct secret *cmk)
{
    SECRET_SCOPED struct secret *opened = NULL;
    SECRET_SCOPED struct secret *derived = NULL;

    return config->unlock == CONFIG_UNLOCK_MEMBER
               ? open_sealed(config, cluster, cmk, &opened, &derived)
               : box_check_cmk(config->data, cluster, cmk);
}

static bool is_sealed_for(const struct node_config *config, const char *name,
                          enum cmk_method method)
{
    SCOPED(buffer_free) struct buffer file = {0};

    return folder_read(config->data, name, CMK_FILE_SIZE_MAX, &file) == QH_OK &&
           cmk_has_method(buffer_bytes(file), method);
}

bool boot_file_opens(const struct node_config *config, const uint8_t cluster[16])
{
    static const char *const names[] = {CMK_FILE_NAME, CMK_NEXT_NAME};
    SECRET_SCOPED struct secret *unlock = NULL;
    SECRET_SCOPED struct secret *tls_key = NULL;
    bool opens = config->unlock_file == NULL;
    bool readable = !opens && key_file_read(config->unlock_file, &unlock) == QH_OK;

    for (unsigned i = 0; readable && !opens && i < sizeof names / sizeof names[0]; i++) {
        SCOPED(buffer_free) struct buffer file = {0};
        SECRET_SCOPED struct secret *cmk = NULL;
        SECRET_SCOPED struct secret *derived = NULL;

        opens = folder_read(config->data, names[i], CMK_FILE_SIZE_MAX, &file) == QH_OK &&
                cmk_has_method(buffer_bytes(file), CMK_FILE) &&
                cmk_open(unlock, cluster, buffer_bytes(file), &cmk, &derived) == QH_OK;
    }
    return opens && tls_key_load(config, cluster, &tls_key) == QH_OK;
}

bool boot_awaits_member(const struct node_config *config)
{
    return config->unlock == CONFIG_UNLOCK_MEMBER ||
           is_sealed_for(config, CMK_NEXT_NAME, CMK_MEMBER);
}

bool boot_runs_on_next(const struct node_config *config)
{
    return config->unlock != CONFIG_UNLOCK_FILE &&
           is_sealed_for(config, CMK_NEXT_NAME,
                         config->unlock == CONFIG_UNLOCK_MEMBER ? CMK_MEMBER : CMK_PASSPHRASE);
}

bool boot_has_next(const struct node_config *config)
{
    return folder_has(config->data, CMK_NEXT_NAME) || folder_has(config->data, CMK_TEMPORARY_NAME);
}

static QH_RESULT obtain_unlock_key(const struct node_config *config, struct secret **ret_key,
                                   const char **ret_detail)
{
    enum qh_err err = key_file_obtain(config->unlock_file, ret_key);

    if (err != QH_OK) {
        *ret_detail = "the file of unlock.file cannot be made or read: see the node's log";
        log_error("the key file cannot be made or read: %s file=%s; %s", err_message(err),
                  config->unlock_file,
                  access(config->unlock_file, F_OK) == 0 ? BOOT_KEY_FILE : BOOT_KEY_FOLDER);
    }
    return err;
}

static QH_RESULT seal_with_file(const struct node_config *config, const uint8_t cluster[16],
                                const struct secret *cmk, struct buffer *ret_sealed,
                                struct secret **ret_derived, const char **ret_detail)
{
    SECRET_SCOPED struct secret *unlock = NULL;
    enum qh_err err = obtain_unlock_key(config, &unlock, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (place_compare(config->unlock_file, config->data) == PLACE_VOLATILE) {
        log_warning(PLACE_WARNING " file=%s", config->unlock_file);
    }
    return cmk_seal(CMK_FILE, unlock, cluster, cmk, ret_sealed, ret_derived);
}

static QH_RESULT seal_cmk(const struct node_config *config, const uint8_t cluster[16],
                          const struct secret *cmk, const struct secret *passphrase,
                          struct buffer *ret_sealed, struct secret **ret_derived,
                          const char **ret_detail)
{
    if (config->unlock == CONFIG_UNLOCK_FILE) {
        return seal_with_file(config, cluster, cmk, ret_sealed, ret_derived, ret_detail);
    }
    if (config->unlock == CONFIG_UNLOCK_MEMBER) {
        return cmk_seal(CMK_MEMBER, cmk, cluster, cmk, ret_sealed, ret_derived);
    }
    if (passphrase == NULL || secret_size(passphrase) < PASSWORD_SIZE_MIN ||
        secret_size(passphrase) > PIN_SIZE_MAX) {
        *ret_detail = "unlock.method is passphrase: give one of 8 to 255 bytes with "
                      "--passphrase-file";
        return QH_EPINRANGE;
    }
    return cmk_seal(CMK_PASSPHRASE, passphrase, cluster, cmk, ret_sealed, ret_derived);
}

static QH_RESULT check_state(const struct node_config *config, const char **ret_detail)
{
    FD_SCOPED int fd = -1;

    if (config->state == NULL ||
        (folder_open(config->state, NULL, &fd) == QH_OK &&
         faccessat(AT_FDCWD, config->state, W_OK | X_OK, AT_EACCESS) == 0)) {
        return QH_OK;
    }
    *ret_detail =
        "the folder of state: in the node's configuration is missing or cannot be written: "
        "make or mount it for the node's user";
    log_error("%s dir=%s", *ret_detail, config->state);
    return QH_ECONFIG;
}

QH_RESULT boot_prepare_state(const struct node_config *config, const char **ret_detail)
{
    SECRET_SCOPED struct secret *unlock = NULL;
    enum qh_err err = check_state(config, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (config->unlock_file != NULL) {
        return obtain_unlock_key(config, &unlock, ret_detail);
    }
    err = tls_key_prepare(config);
    if (err != QH_OK) {
        *ret_detail = NO_TLS_KEY_FILE;
    }
    return err;
}

QH_RESULT boot_seal(const struct node_config *config, const uint8_t cluster[16],
                    const struct secret *cmk, const struct secret *tls_key,
                    const struct secret *passphrase, struct boot_keys *keys,
                    const char **ret_detail)
{
    SECRET_SCOPED struct secret *derived = NULL;
    enum qh_err err = check_state(config, ret_detail);

    if (err == QH_OK && cmk != NULL) {
        err = seal_cmk(config, cluster, cmk, passphrase, &keys->cmk, &derived, ret_detail);
    }
    if (err == QH_OK && cmk != NULL && config->unlock != CONFIG_UNLOCK_MEMBER) {
        err = box_make(derived, cluster, tls_key, &keys->box);
    }
    if (err == QH_OK && cmk != NULL) {
        err = sealed_key_write(cmk, cluster, cmk, &keys->check);
    }
    if (err != QH_OK) {
        return err;
    }
    err = tls_key_seal(config, cluster, tls_key, &keys->tls_key);
    if (err != QH_OK) {
        *ret_detail = NO_TLS_KEY_FILE;
    }
    return err;
}

void boot_keys_close(struct boot_keys *keys)
{
    buffer_free(&keys->cmk);
    buffer_free(&keys->box);
    buffer_free(&keys->check);
    buffer_free(&keys->tls_key);
}

/* ---- making a node ---- */

static QH_RESULT open_data(const struct node_config *config, int *ret_fd)
{
    enum qh_err err = QH_OK;

    if (mkdir(config->data, 0700) == 0) {
        err = path_sync_name(config->data);
    } else if (errno != EEXIST) {
        err = err_from_errno(errno);
    }
    return err == QH_OK ? folder_open(config->data, NULL, ret_fd) : err;
}

/* A node that has run once has the file of quorum_contact.h, and is never removed. */
static bool is_unfinished(int dir_fd)
{
    return faccessat(dir_fd, MARKER_FILE, F_OK, AT_SYMLINK_NOFOLLOW) == 0 &&
           faccessat(dir_fd, QUORUM_CONTACT_FILE, F_OK, AT_SYMLINK_NOFOLLOW) != 0 &&
           errno == ENOENT;
}

/* Returns false if another process has the claim. A file system without flock() allows no claims,
 * and then nothing is removed. */
static bool claim_and_tidy(const struct node_config *config, int dir_fd)
{
    if (flock(dir_fd, LOCK_EX | LOCK_NB) != 0) {
        return errno != EWOULDBLOCK;
    }
    if (is_unfinished(dir_fd)) {
        log_info("removing what an interrupted init, join or restore has left: dir=%s; that "
                 "command can be run again",
                 config->data);
        boot_undo(config);
    }
    return true;
}

QH_RESULT boot_claim(const struct node_config *config, int *ret_fd)
{
    int dir_fd;
    enum qh_err err = open_data(config, &dir_fd);

    if (err != QH_OK) {
        return err;
    }
    if (!claim_and_tidy(config, dir_fd)) {
        (void)close(dir_fd);
        return QH_EBUSY;
    }
    *ret_fd = dir_fd;
    return QH_OK;
}

void boot_tidy(const struct node_config *config)
{
    FD_SCOPED int dir_fd = -1;

    if (folder_open(config->data, NULL, &dir_fd) == QH_OK) {
        (void)claim_and_tidy(config, dir_fd);
    }
}

QH_RESULT boot_begin(const struct node_config *config, const uint8_t cluster[16],
                     uint64_t *ret_raft_id)
{
    static const uint8_t note[] = "an init or join is under way\n";
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = open_data(config, &dir_fd);

    if (err != QH_OK) {
        return err;
    }
    if (holds_node(config->data)) {
        return QH_EEXIST; /* never touch the remains of another node */
    }
    err = folder_replace(config->data, MARKER_FILE, (struct bytes){note, sizeof note - 1});
    if (err == QH_OK) {
        err = replica_create(config->data, cluster, config->node, ret_raft_id);
    }
    if (err != QH_OK) {
        boot_undo(config);
    }
    return err;
}

QH_RESULT boot_finish(const struct node_config *config, const struct boot_files *files)
{
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = open_data(config, &dir_fd);

    if (err == QH_OK && mkdirat(dir_fd, TLS_DIR, 0700) != 0 && errno != EEXIST) {
        err = err_from_errno(errno);
    }
    if (err == QH_OK) {
        err = tls_cert_write_former(config->data, &files->former);
    }
    if (err == QH_OK) {
        err = tls_cert_write(config->data, files->node_cert, files->ca_cert);
    }
    if (err == QH_OK) {
        err = put_key(config, "tls/" TLS_KEY_SEALED, files->keys->tls_key);
    }
    if (err == QH_OK) {
        err = put_key(config, BOX_FILE, files->keys->box);
    }
    if (err == QH_OK) {
        err = put_key(config, BOX_CHECK, files->keys->check);
    }
    return err == QH_OK ? put_key(config, CMK_FILE_NAME, files->keys->cmk) : err;
}

QH_RESULT boot_commit(const struct node_config *config)
{
    return folder_remove(config->data, MARKER_FILE);
}

void boot_describe_self(const struct node_config *config, uint64_t raft_id,
                        struct directory_node *ret_node)
{
    *ret_node = (struct directory_node){.raft_id = raft_id,
                                        .kind = config->kind,
                                        .peer_port = config->peer_advertise.port,
                                        .client_port = config->client_advertise.port};
    (void)snprintf(ret_node->name, sizeof ret_node->name, "%s", config->node);
    (void)snprintf(ret_node->region, sizeof ret_node->region, "%s", config->region);
    (void)snprintf(ret_node->peer_host, sizeof ret_node->peer_host, "%s",
                   config->peer_advertise.host);
    (void)snprintf(ret_node->client_host, sizeof ret_node->client_host, "%s",
                   config->client_advertise.host);
}

static enum qh_err remove_file(void *data, int dir_fd, const char *name)
{
    (void)data;
    (void)unlinkat(dir_fd, name, 0);
    return QH_OK;
}

static void remove_folder(int dir_fd, const char *name)
{
    FD_SCOPED int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);

    if (fd >= 0) {
        (void)!folder_walk(fd, remove_file, NULL);
        (void)unlinkat(dir_fd, name, AT_REMOVEDIR);
    }
}

/* The marker is removed last, so that the next start finishes an interrupted undo. */
void boot_undo(const struct node_config *config)
{
    static const char *const files[] = {CMK_FILE_NAME, BOX_FILE, BOX_CHECK,
                                        PINS_FILE,     "nodes",  "identity"};
    FD_SCOPED int dir_fd = -1;

    if (open_data(config, &dir_fd) != QH_OK) {
        return;
    }
    for (unsigned i = 0; i < sizeof files / sizeof files[0]; i++) {
        shred_file(&(struct shred){0}, dir_fd, config->data, files[i]);
    }
    remove_folder(dir_fd, TLS_DIR);
    remove_folder(dir_fd, "raft");
    if (folder_sync(dir_fd) == QH_OK) {
        (void)unlinkat(dir_fd, MARKER_FILE, 0);
    }
}
