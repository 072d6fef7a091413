/* Makes a node, and forces a membership on a surviving one. Both change a data directory while no
 * daemon runs, with the help of libraft itself. */
#include <inttypes.h>
#include <limits.h>
#include <raft.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "base/log.h"
#include "base/os/folder.h"
#include "base/os/fd.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/disk/applied_index.h"
#include "raft-glue/disk/copy.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/disk/identity.h"
#include "raft-glue/io/io.h"
#include "raft-glue/replica.h"

QH_RESULT replica_create(const char *dir, const uint8_t cluster[16], const char *name,
                         uint64_t *ret_id)
{
    struct identity identity;
    enum qh_err err = identity_create(dir, cluster, name, &identity);

    if (err == QH_OK) {
        *ret_id = identity.id;
    }
    return err;
}

static enum qh_err err_from_raft(int rv)
{
    switch (rv) {
    case 0:
        return QH_OK;
    case RAFT_NOMEM:
        return QH_ENOMEM;
    case RAFT_BADID:
    case RAFT_DUPLICATEID:
    case RAFT_DUPLICATEADDRESS:
        return QH_EINVAL;
    case RAFT_CANTBOOTSTRAP:
        return QH_EEXIST;
    case RAFT_CORRUPT:
    case RAFT_MALFORMED:
        return QH_ECORRUPT;
    case RAFT_NOSPACE:
        return QH_ENOSPACE;
    case RAFT_TOOBIG:
        return QH_ELIMIT;
    default:
        return QH_EIO;
    }
}

static QH_RESULT add_members(const struct replica_member *members, unsigned count,
                             struct raft_configuration *configuration)
{
    /* All become voters. libraft needs this entry to fit into one block of the disk. */
    enum qh_err err = count == 0 || count > VOTERS_MAX ? QH_EINVAL : QH_OK;

    for (unsigned i = 0; i < count && err == QH_OK; i++) {
        if (members[i].id == 0 || !identity_name_valid(members[i].name)) {
            return QH_EINVAL;
        }
        err = err_from_raft(
            raft_configuration_add(configuration, members[i].id, members[i].name, RAFT_VOTER));
    }
    return err;
}

static bool is_among(const struct identity *identity, const struct replica_member *members,
                     unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        if (members[i].id == identity->id && strcmp(members[i].name, identity->name) == 0) {
            return true;
        }
    }
    return false;
}

/* raft_bootstrap() or raft_recover(). */
typedef int (*raft_step)(struct raft *raft, const struct raft_configuration *configuration);

static QH_RESULT run_raft(struct link *link, const struct identity *identity, raft_step step,
                          const struct raft_configuration *configuration, uv_loop_t *loop)
{
    struct raft_fsm fsm = {.version = 1}; /* never called, because nothing is started */
    struct raft raft;
    enum qh_err err;
    int rv;

    memset(&raft, 0, sizeof(raft));
    rv = raft_init(&raft, &link->io, &fsm, identity->id, identity->name);
    if (rv != 0) {
        log_error("libraft refuses its directory: %s", raft_errmsg(&raft));
        return err_from_raft(rv);
    }
    rv = step(&raft, configuration);
    err = err_from_raft(rv);
    if (err != QH_OK && err != QH_EEXIST) {
        log_error("libraft could not write its first or new membership: %s", raft_strerror(rv));
    }
    /* Closing is safe if nothing was started. */
    raft_close(&raft, NULL);
    (void)uv_run(loop, UV_RUN_DEFAULT);
    return err;
}

static QH_RESULT run_step(const char *dir, const struct identity *identity, raft_step step,
                          const struct raft_configuration *configuration)
{
    char path[PATH_MAX];
    struct link link;
    uv_loop_t loop;
    enum qh_err err;

    if (snprintf(path, sizeof(path), "%s/raft", dir) >= (int)sizeof(path)) {
        return QH_EINVAL;
    }
    heap_install();
    if (uv_loop_init(&loop) != 0) {
        return QH_ESYSTEM;
    }
    err = link_init(&link, &loop, path, LINK_SEGMENT_SIZE_MIN);
    if (err == QH_OK) {
        err = run_raft(&link, identity, step, configuration, &loop);
        link_close(&link);
    }
    (void)uv_run(&loop, UV_RUN_DEFAULT); /* finishes the closing */
    (void)uv_loop_close(&loop);
    return err;
}

/* Check @members, lock the directory, and load its identity, which must be among them.
 * Owns: close @configuration and *ret_lock_fd, also after an error. */
static QH_RESULT begin(const char *dir, const struct replica_member *members, unsigned count,
                       struct raft_configuration *configuration, int *ret_lock_fd,
                       struct identity *ret_identity)
{
    enum qh_err err = add_members(members, count, configuration);

    if (err == QH_OK) {
        err = datadir_lock(dir, ret_lock_fd);
    }
    if (err == QH_OK) {
        err = identity_load(dir, ret_identity);
    }
    return err == QH_OK && !is_among(ret_identity, members, count) ? QH_EINVAL : err;
}

QH_RESULT replica_bootstrap(const char *dir, const struct replica_member *members, unsigned count)
{
    SCOPED(raft_configuration_close) struct raft_configuration configuration = {0};
    FD_SCOPED int lock_fd = -1;
    struct datadir_summary summary;
    struct identity identity;
    enum qh_err err = begin(dir, members, count, &configuration, &lock_fd, &identity);

    if (err != QH_OK) {
        return err;
    }
    err = datadir_check(dir, identity.member);
    if (err == QH_OK) {
        err = datadir_summarize(dir, &summary);
    }
    if (err == QH_OK && (identity.member || summary.last_index > 0 || summary.term > 0)) {
        err = QH_EEXIST;
    }
    if (err == QH_OK) {
        err = run_step(dir, &identity, raft_bootstrap, &configuration);
    }
    if (err != QH_OK) {
        return err;
    }
    /* Set this last. A node that dies in between has a log but is not a member yet, which its next
     * start corrects. In the other order, the node would believe that it had lost its disk. */
    identity.member = true;
    return identity_store(dir, &identity);
}

static QH_RESULT back_up(const char *dir, const struct identity *identity)
{
    char name[64];
    enum qh_err err;

    (void)snprintf(name, sizeof(name), BACKUP_OF_RECOVERY "%" PRIu64, identity->generation);
    err = backup_make(dir, "raft", name);
    if (err != QH_OK) {
        log_error("recover stopped: the backup failed dir=%s/%s error=%s; nothing was changed", dir,
                  name, err_name(err));
    }
    return err;
}

QH_RESULT replica_recover(const char *dir, const struct replica_member *members, unsigned count,
                          uint64_t generation_min, uint64_t *ret_generation)
{
    SCOPED(raft_configuration_close) struct raft_configuration configuration = {0};
    FD_SCOPED int lock_fd = -1;
    struct identity identity;
    enum qh_err err = begin(dir, members, count, &configuration, &lock_fd, &identity);

    if (err != QH_OK) {
        return err;
    }
    err = datadir_check(dir, true);
    if (err == QH_OK) {
        err = back_up(dir, &identity);
    }
    if (err == QH_OK) {
        /* This disk's log becomes the history, whatever was applied before. */
        err = applied_index_remove(dir);
    }
    if (err == QH_OK) {
        err = run_step(dir, &identity, raft_recover, &configuration);
    }
    if (err != QH_OK) {
        return err;
    }
    /* A node that dies in between still has the old generation. It must be recovered once more. */
    identity.generation =
        identity.generation < generation_min ? generation_min : identity.generation + 1;
    identity.member = true;
    identity.doubt = DISK_DOUBT_NONE;
    err = identity_store(dir, &identity);
    if (err == QH_OK) {
        err = folder_remove(dir, IDENTITY_COPY_FILE);
    }
    if (err == QH_OK) {
        *ret_generation = identity.generation;
    }
    return err;
}
