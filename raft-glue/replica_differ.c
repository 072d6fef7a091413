/* Decides which nodes step back when the records of the nodes differ, although their logs seem to
 * agree. This happens after a majority of the disks was rolled back, or through bad memory.
 *
 * A node that disagrees with a store digest of the leader is marked, until it agrees with a later
 * one. The marked node is normally the outlier. If one digest marks most data voters, the unmarked
 * nodes are the outliers, so a marked node then leads and its digest turns the marks round. Older
 * marks never outvote a leader, because it has acknowledged changes since. An outlier
 * serves no client, proposes and appends nothing, and gives no other node its own history. */
#include "base/log.h"
#include "base/os/folder.h"
#include "base/scoped.h"
#include "raft-glue/replica_private.h"

/* It holds the node's id and generation, so the mark ends with a new join or a recovery, and then
 * the index of the digest. */
#define MARK_FILE "differs"
#define MARK_SIZE 24u
/* The nodes apply a digest at different times, so a majority of marks must last for this long. */
#define MOST_MARKED_MS 2000u
#define NEW_MARK_MS 10000u

static struct bytes make_mark(const struct replica *replica, uint8_t ret_mark[MARK_SIZE])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_mark, MARK_SIZE);
    bytes_write_u64(&writer, replica->identity.id);
    bytes_write_u64(&writer, replica->identity.generation);
    bytes_write_u64(&writer, replica->guard.differs_index);
    return (struct bytes){ret_mark, MARK_SIZE};
}

void replica_differ_load(struct replica *replica)
{
    SCOPED(buffer_free) struct buffer file = {0};
    struct bytes_reader reader;

    if (folder_read(replica->dir, MARK_FILE, MARK_SIZE, &file) != QH_OK) {
        return;
    }
    bytes_reader_init(&reader, file.base, file.size);
    if (bytes_read_u64(&reader) == replica->identity.id &&
        bytes_read_u64(&reader) == replica->identity.generation) {
        replica->guard.differs_index = bytes_read_u64(&reader);
        replica->guard.outlier = replica->difference.marked = true;
    }
}

static void set_mark(struct replica *replica, bool marked)
{
    uint8_t mark[MARK_SIZE];
    enum qh_err err = marked ? folder_replace(replica->dir, MARK_FILE, make_mark(replica, mark))
                             : folder_remove(replica->dir, MARK_FILE);

    replica->difference.marked = marked;
    replica->difference.most_ms = 0;
    replica->difference.new_ms = marked ? uv_now(replica->loop) + NEW_MARK_MS : 0;
    replica->difference.membership = replica->raft.configuration_index;
    replica->report_due_ms = 0;
    if (marked) {
        log_error("this node's records differ from the leader's node=%s revision=%llu dir=%s; "
                  "`quadhsm cluster status` says in a few seconds which node to replace",
                  replica->self.name, (unsigned long long)store_revision(replica->fsm.store),
                  replica->dir);
    } else {
        log_info("this node's records agree with the leader's again node=%s", replica->self.name);
    }
    if (err != QH_OK) {
        log_error("cannot write the result of that comparison: %s file=%s/" MARK_FILE
                  "; check the disk",
                  err_message(err), replica->dir);
    }
}

/* Called while the entry after last_applied is being applied. */
void replica_differ_applied(struct replica *replica)
{
    const struct store_digest *digest = &replica->store_digest;
    raft_index index = replica->raft.last_applied + 1;

    if (!digest->whole || !store_digest_is_for(replica->fsm.store, index)) {
        return;
    }
    if (index >= replica->difference.due_index) {
        replica->difference.due_index = 0;
    }
    if (store_digest_agrees(digest, index) == replica->difference.marked) {
        replica->guard.differs_index = replica->difference.marked ? 0 : index;
        set_mark(replica, !replica->difference.marked);
    }
}

bool replica_differ_wants_digest(const struct replica *replica)
{
    return replica->difference.due_index != 0 && replica->store_digest.whole;
}

/* A peer that lacks committed entries would ask again and again before it got to the digest. */
void replica_differ_asked(struct replica *replica, uint64_t peer)
{
    raft_index match = 0;

    if (replica->propose != NULL && members_match_index(&replica->raft, peer, &match) &&
        match >= replica->raft.commit_index) {
        propose_digest(replica->propose);
    }
}

bool replica_differ_is_newly_marked(const struct replica *replica)
{
    return uv_now(replica->loop) < replica->difference.new_ms &&
           replica->difference.membership == replica->raft.configuration_index;
}

static bool is_marked(const struct replica *replica, raft_id id, bool newly)
{
    const struct peer_report *report = replica_reports_find(replica, id);

    if (id == replica->raft.id) {
        return newly ? replica_differ_is_newly_marked(replica) : replica->difference.marked;
    }
    return report != NULL && (newly ? report->says.newly_marked : report->says.history_damaged) &&
           !replica_pins_is_keyless(replica, TRANSPORT_RPC, id);
}

bool replica_differ_is_outlier(const struct replica *replica, raft_id id)
{
    uint64_t most_ms = replica->difference.most_ms;

    return most_ms != 0 && uv_now(replica->loop) >= most_ms ? !is_marked(replica, id, true)
                                                            : is_marked(replica, id, false);
}

/* A node that is not heard counts as unmarked. */
static bool are_most_marked(const struct replica *replica)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    unsigned voters = 0, marked = 0;

    for (unsigned i = 0; i < configuration->n; i++) {
        const struct raft_server *server = &configuration->servers[i];

        if (server->role == RAFT_VOTER &&
            node_kind_has_master_key(replica_net_kind(replica, server))) {
            voters++;
            marked += is_marked(replica, server->id, true);
        }
    }
    return 2 * marked > voters;
}

void replica_differ_tick(struct replica *replica, uint64_t now_ms)
{
    if (!are_most_marked(replica)) {
        replica->difference.most_ms = 0;
    } else if (replica->difference.most_ms == 0) {
        replica->difference.most_ms = now_ms + MOST_MARKED_MS;
    }
    if (replica_differ_is_outlier(replica, replica->raft.id) != replica->guard.outlier) {
        guard_set_outlier(&replica->guard, !replica->guard.outlier);
        replica_log_changed(replica);
    }
}
