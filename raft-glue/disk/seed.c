/* Writes the first files of a log that begins with a snapshot, in the formats of raft_uv (0.15.0),
 * which snapmeta.h and metadata.h describe. */
#include "raft-glue/disk/seed.h"

#include <errno.h>
#include <fcntl.h>
#include <raft.h>
#include <stdio.h>
#include <unistd.h>

#include "base/buffer.h"
#include "base/clock.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/disk/identity.h"
#include "raft-glue/disk/snapmeta.h"

#define FIRST_INDEX 1u /* of the snapshot and of the membership in it */
#define FIRST_TERM 1u
#define FILE_FORMAT 1u
#define METADATA_NAME "metadata1"

/* The configuration has one voter. */
static QH_RESULT write_meta(int dir_fd, const char *name, const struct identity *identity)
{
    struct raft_configuration configuration;
    SCOPED(buffer_free) struct buffer meta = {0};
    enum qh_err err = QH_ENOMEM;

    raft_configuration_init(&configuration);
    if (raft_configuration_add(&configuration, identity->id, identity->name, RAFT_VOTER) == 0) {
        err = snapmeta_encode(&configuration, FIRST_INDEX, &meta);
    }
    raft_configuration_close(&configuration);
    return err == QH_OK ? folder_replace_at(dir_fd, name, buffer_bytes(meta)) : err;
}

static QH_RESULT write_metadata(int dir_fd)
{
    uint8_t base[32];
    struct bytes_writer writer;

    bytes_writer_init(&writer, base, sizeof base);
    bytes_write_u64(&writer, FILE_FORMAT);
    bytes_write_u64(&writer, 1); /* version */
    bytes_write_u64(&writer, FIRST_TERM);
    bytes_write_u64(&writer, 0); /* no vote */
    return folder_replace_at(dir_fd, METADATA_NAME, (struct bytes){base, sizeof base});
}

static QH_RESULT write_pieces(int dir_fd, const char *name, const struct store_snapshot *snapshot)
{
    FD_SCOPED int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    enum qh_err err = fd >= 0 ? QH_OK : err_from_errno(errno);

    for (unsigned i = 0; err == QH_OK && i < snapshot->piece_count; i++) {
        err =
            file_write_all(fd, (struct bytes){snapshot->pieces[i].base, snapshot->pieces[i].size});
    }
    return err == QH_OK ? folder_sync(fd) : err;
}

static QH_RESULT write_snapshot(int dir_fd, const char *name, const struct store *store)
{
    struct store_snapshot snapshot;
    struct store_view *view;
    enum qh_err err = store_freeze(store, &view);

    if (err != QH_OK) {
        return err;
    }
    err = store_snapshot_encode(view, &snapshot);
    if (err == QH_OK) {
        err = write_pieces(dir_fd, name, &snapshot);
        store_snapshot_close(&snapshot);
    }
    store_view_release(view);
    return err;
}

/* libraft uses a snapshot only together with its .meta file. This one therefore counts only when
 * all of it is on the disk. */
static QH_RESULT write_log(const char *dir, const struct store *store,
                           const struct identity *identity)
{
    char name[80], meta[96];
    FD_SCOPED int dir_fd = -1;
    enum qh_err err = folder_open(dir, "raft", &dir_fd);

    if (err != QH_OK) {
        return err;
    }
    (void)snprintf(name, sizeof name, "snapshot-%u-%u-%llu", FIRST_TERM, FIRST_INDEX,
                   (unsigned long long)clock_unix_ms());
    (void)snprintf(meta, sizeof meta, "%s.meta", name);
    err = write_snapshot(dir_fd, name, store);
    if (err == QH_OK) {
        err = write_meta(dir_fd, meta, identity);
    }
    if (err == QH_OK) {
        err = write_metadata(dir_fd);
    }
    if (err == QH_OK) {
        err = datadir_check(dir, true); /* the same check as at each start */
    }
    if (err != QH_OK) {
        (void)unlinkat(dir_fd, meta, 0);
        (void)unlinkat(dir_fd, name, 0);
        (void)unlinkat(dir_fd, METADATA_NAME, 0);
    }
    return err;
}

QH_RESULT seed_write(const char *dir, const struct store *store, uint64_t generation,
                     unsigned format)
{
    struct datadir_summary summary;
    struct identity identity;
    FD_SCOPED int lock_fd = -1;
    enum qh_err err = datadir_lock(dir, &lock_fd);

    if (err == QH_OK) {
        err = identity_load(dir, &identity);
    }
    if (err == QH_OK) {
        err = datadir_summarize(dir, &summary);
    }
    if (err == QH_OK && (identity.member || summary.last_index > 0 || summary.term > 0)) {
        err = QH_EEXIST;
    }
    if (err == QH_OK) {
        err = write_log(dir, store, &identity);
    }
    if (err != QH_OK) {
        return err;
    }
    identity.generation = generation;
    identity.format = format;
    identity.member = true;
    return identity_store(dir, &identity);
}
