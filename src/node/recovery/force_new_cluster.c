/* Recovers a node that has lost the majority for good. */
#include "node/recovery/force_new_cluster.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/number.h"
#include "base/os/fd.h"
#include "base/os/folder.h"
#include "base/text.h"
#include "hsm/generation.h"
#include "node/control/left_out.h"
#include "node/control/recovered.h"
#include "node/disk/boot.h"
#include "node/disk/owner.h"
#include "node/jobs/addresses.h"
#include "raft-glue/base/heap.h"
#include "raft-glue/disk/datadir.h"
#include "raft-glue/replica.h"

#define ABOVE_MAX (UINT64_C(1) << 52) /* Generations stay exact in JSON. */

/* Node names contain no character that JSON must escape (identity_name_valid()). */
static QH_RESULT print_members(const struct node_config *config)
{
    struct directory_node nodes[NODES_MAX];
    const char *separator = "";
    enum node_kind kind = config->kind;
    unsigned count;
    enum qh_err err = addresses_read(config->data, nodes, &count);

    if (err != QH_OK) {
        log_error("cannot read the nodes' names: %s dir=%s", err_message(err), config->data);
        return err;
    }
    (void)printf("\"others\": [");
    for (unsigned i = 0; i < count; i++) {
        if (strcmp(nodes[i].name, config->node) != 0) {
            (void)printf("%s\"%s\"", separator, nodes[i].name);
            separator = ", ";
        } else {
            kind = nodes[i].kind; /* it may have been promoted or demoted */
        }
    }
    (void)printf("], \"replica\": %s", kind == NODE_KIND_REPLICA ? "true" : "false");
    return QH_OK;
}

/* Lock the directory of a stopped node and load its identity. Owns: close() *ret_lock if it was
 * set, also after a failure. */
static QH_RESULT open_stopped(const struct node_config *config, struct identity *ret_identity,
                              int *ret_lock)
{
    uint8_t cluster[16];
    enum qh_err err = owner_become(config);

    if (err == QH_OK) {
        err = boot_inspect(config, cluster);
    }
    if (err == QH_ENOTFOUND) {
        log_error("there is no node in %s", config->data);
    }
    if (err == QH_OK) {
        err = datadir_lock(config->data, ret_lock);
    }
    return err == QH_OK ? identity_load(config->data, ret_identity) : err;
}

static enum qh_err note_written(void *data, int dir_fd, const char *name)
{
    uint64_t *written_unix_s = data;
    struct stat file;

    if (fstatat(dir_fd, name, &file, AT_SYMLINK_NOFOLLOW) == 0 && file.st_mtime > 0) {
        *written_unix_s = number_max(*written_unix_s, (uint64_t)file.st_mtime);
    }
    return QH_OK;
}

/* Find the time at which the log was last written. */
static QH_RESULT date_log(const char *dir, uint64_t *written_unix_s)
{
    FD_SCOPED int fd = -1;
    enum qh_err err = folder_open(dir, "raft", &fd);

    return err == QH_OK ? folder_walk(fd, note_written, written_unix_s) : err;
}

QH_RESULT force_new_cluster_show(const struct node_config *config)
{
    struct datadir_summary summary;
    struct identity identity;
    uint64_t written_unix_s = 0;
    FD_SCOPED int lock = -1;
    enum qh_err err = open_stopped(config, &identity, &lock);

    if (err == QH_OK) {
        err = datadir_summarize(config->data, &summary);
    }
    if (err == QH_OK) {
        err = date_log(config->data, &written_unix_s);
    }
    if (err != QH_OK) {
        return err;
    }
    (void)printf("{\"node\": \"%s\", \"witness\": %s, \"generation\": %llu, \"last_term\": %llu, "
                 "\"last_index\": %llu, \"needs_shares\": %s, ",
                 config->node, config->kind == NODE_KIND_WITNESS ? "true" : "false",
                 (unsigned long long)identity.generation, (unsigned long long)summary.last_term,
                 (unsigned long long)summary.last_index,
                 config->unlock == CONFIG_UNLOCK_MEMBER ? "true" : "false");
    (void)printf("\"doubtful\": %s, \"clock_behind_s\": %llu, ",
                 identity.doubt != DISK_DOUBT_NONE ? "true" : "false",
                 (unsigned long long)generation_clock_behind_s(identity.generation, written_unix_s,
                                                               clock_unix_ms()));
    err = print_members(config);
    (void)puts("}");
    return err;
}

static QH_RESULT choose_generation(const struct node_config *config,
                                   const struct identity *identity, uint64_t above,
                                   uint64_t *ret_generation)
{
    struct generation_survivor survivor = {.now_unix_ms = clock_unix_ms(),
                                           .generation = number_max(identity->generation, above),
                                           .format = identity->format,
                                           .left_out = left_out_is_marked(config->data)};
    struct directory_node nodes[NODES_MAX];
    unsigned count;
    enum qh_err err = addresses_read(config->data, nodes, &count);

    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < count; i++) {
        survivor.rank +=
            node_kind_has_master_key(nodes[i].kind) && strcmp(nodes[i].name, config->node) < 0;
    }
    *ret_generation = generation_choose(&survivor);
    return QH_OK;
}

static QH_RESULT leave_note(const struct node_config *config, const struct identity *identity)
{
    struct recovered_note note = {.unix_ms = clock_unix_ms(), .generation = identity->generation};
    struct datadir_summary summary;
    enum qh_err err = datadir_summarize(config->data, &summary);

    if (err != QH_OK) {
        return err;
    }
    note.last_term = summary.last_term;
    note.last_index = summary.last_index;
    return recovered_write(config->data, &note);
}

QH_RESULT force_new_cluster(const struct node_config *config, const char *above)
{
    struct replica_member self = {0};
    struct identity identity;
    struct bytes digits = text_bytes(above != NULL ? above : "0");
    uint64_t generation = 0, outranked;
    FD_SCOPED int lock = -1;
    enum qh_err err;

    if (!number_take(&digits, ABOVE_MAX, &outranked) || digits.size > 0) {
        log_error("--above must be a generation, as `quadhsm cluster status` shows it");
        return QH_EINVAL;
    }
    if (!node_kind_has_master_key(config->kind)) {
        log_error("a witness has no keys, and cannot be a cluster: recover a node with role: hsm "
                  "or replica");
        return QH_EINVAL;
    }
    err = open_stopped(config, &identity, &lock);
    if (err != QH_OK) {
        return err;
    }
    err = leave_note(config, &identity);
    (void)close(lock); /* replica_recover() takes the lock itself */
    lock = -1;
    self.id = identity.id;
    memcpy(self.name, identity.name, sizeof self.name);
    heap_install();
    if (err == QH_OK) {
        err = choose_generation(config, &identity, outranked, &generation);
    }
    if (err == QH_OK) {
        err = replica_recover(config->data, &self, 1, generation, &generation);
    }
    if (err == QH_OK) {
        err = left_out_clear(config->data);
    }
    if (err != QH_OK) {
        log_error("the node cannot be recovered: %s dir=%s", err_message(err), config->data);
        return err;
    }
    (void)printf("{\"generation\": %llu}\n", (unsigned long long)generation);
    return QH_OK;
}
