/* Draws conclusions from connections that have ended: why a peer is refused, whether its process is
 * gone, and what the peers' refusals say about this node. replica_hello.c makes the refusals. */
#include "base/log.h"
#include "base/os/folder.h"
#include "raft-glue/replica_hello.h"
#include "raft-glue/replica_private.h"

#define LASTING_MS 2000u /* Shorter refusals are normal while a node joins. */
#define CURRENT_MS (2ull * TRANSPORT_HANDSHAKE_MS) /* A refusal repeats within this time. */
#define DUPLICATE_MS 600000u /* A copy stops when it is found, so it is remembered. */
#define TRIAL_MS 30000u      /* see replica_refusals_on_trial() */

/* ---- the peers ---- */

/* Returns NODES_MAX if there is no note. */
static unsigned find_note(const struct replica *replica, uint64_t id)
{
    unsigned i = 0;

    while (i < NODES_MAX && replica->admission.notes[i].id != id) {
        i++;
    }
    return i;
}

/* Returns NULL unless @id is a member. Notes about former members make room. */
static struct peer_note *make_note(struct replica *replica, uint64_t id)
{
    struct peer_note *notes = replica->admission.notes;
    unsigned place = find_note(replica, id);

    if (members_find(&replica->raft, id) == NULL) {
        return NULL;
    }
    for (unsigned i = 0; place == NODES_MAX && i < NODES_MAX; i++) {
        if (members_find(&replica->raft, notes[i].id) == NULL) {
            notes[i] = (struct peer_note){.id = id};
            place = i;
        }
    }
    return place < NODES_MAX ? &notes[place] : NULL;
}

/* Returns the cause as a set of faults, which is empty if the connection ended otherwise. */
static uint32_t find_cause(const struct transport_end *end)
{
    switch ((int)end->status) {
    case QH_EEXIST: /* If the incumbent is gone, its duplicate lacks what it has stored. */
    case QH_EROLLEDBACK:
        return end->refused ? PEER_FAULT_BIT(PEER_FAULT_ROLLED_BACK) : 0;
    case QH_EPERM:
        return end->refused ? PEER_FAULT_BIT(PEER_FAULT_OTHER_KEY) : 0;
    case QH_EVERSION:
        return end->refused ? PEER_FAULT_BIT(PEER_FAULT_OLD_BUILD) : 0;
    case QH_ETLS:
        return end->refused ? PEER_FAULT_BIT(PEER_FAULT_CERTIFICATE) : 0;
    case QH_EGENERATION:
        return PEER_FAULT_BIT(PEER_FAULT_OTHER_GENERATION);
    case QH_EPEER: /* A peer cannot report a node that it does not know. */
        return PEER_FAULT_BIT(PEER_FAULT_UNKNOWN);
    default:
        return 0;
    }
}

static bool shows_end(const struct replica *replica, const struct transport_end *end)
{
    if (end->hello->nonce == identity_peer_nonce(&replica->identity, end->peer)) {
        return end->gone;
    }
    return end->dialled && !end->was_up && (end->told || end->status == QH_ECONN);
}

static void note_peer(struct replica *replica, const struct transport_end *end, uint64_t now_ms)
{
    struct peer_note *note = make_note(replica, end->peer);
    uint32_t cause = find_cause(end);

    if (note == NULL) {
        return;
    }
    note->ended = note->ended || shows_end(replica, end);
    if (end->refused && end->status == QH_EEXIST) {
        note->duplicate_until_ms = now_ms + DUPLICATE_MS;
    }
    if (cause == 0) {
        return;
    }
    if (note->causes == 0 || now_ms >= note->last_ms + CURRENT_MS) {
        note->causes = 0;
        note->first_ms = now_ms;
    }
    note->causes |= cause;
    note->last_ms = now_ms;
}

void replica_refusals_connected(struct replica *replica, uint64_t peer)
{
    struct peer_note *note = make_note(replica, peer);

    replica->admission.admitted = true;
    if (note != NULL) {
        note->ended = false;
        note->causes = 0;
    }
}

bool replica_refusals_saw_end(const struct replica *replica, uint64_t peer)
{
    unsigned place = find_note(replica, peer);

    return place < NODES_MAX && replica->admission.notes[place].ended;
}

/* While a member is connected, a refusal has hit another process that uses its id. */
uint32_t replica_refusals_faults(const struct replica *replica, uint64_t peer)
{
    unsigned place = find_note(replica, peer);
    uint64_t now_ms = uv_now(replica->loop);
    const struct peer_note *note;
    uint32_t faults;

    if (place == NODES_MAX) {
        return 0;
    }
    note = &replica->admission.notes[place];
    faults = now_ms < note->duplicate_until_ms ? PEER_FAULT_BIT(PEER_FAULT_DUPLICATE) : 0;
    if (note->last_ms >= note->first_ms + LASTING_MS && now_ms < note->last_ms + CURRENT_MS &&
        !(transport_peer_present(replica->transport, peer) &&
          transport_connected(replica->transport, TRANSPORT_RPC, peer))) {
        faults |= note->causes;
    }
    if (guard_suspected_ms(&replica->guard, peer) >= LASTING_MS &&
        transport_peer_present(replica->transport, peer)) {
        faults |= PEER_FAULT_BIT(PEER_FAULT_ROLLED_BACK);
    }
    return faults;
}

/* ---- this node ---- */

static void end_as_copy(struct replica *replica)
{
    replica_log_fatal(replica, "its data directory is a copy: another node was running with the "
                               "same identity; delete this copy, and boot copies of machines only "
                               "without a network");
}

void replica_refusals_load(struct replica *replica)
{
    if (folder_has(replica->dir, IDENTITY_COPY_FILE)) {
        end_as_copy(replica);
    }
}

/* Loading the log may have taken long, and the loop has not run meanwhile. */
void replica_refusals_start(struct replica *replica)
{
    uv_update_time(replica->loop);
    replica->admission.started_ms = uv_now(replica->loop);
    replica->admission.contested_ms = replica->admission.started_ms;
}

/* Without the mark, a supervisor could restart the copy until the original is down for a moment. */
static void mark_as_copy(const struct replica *replica)
{
    static const uint8_t text[] = "another node was running with this identity\n";
    enum qh_err err =
        folder_replace(replica->dir, IDENTITY_COPY_FILE, (struct bytes){text, sizeof text - 1});

    if (err != QH_OK) {
        log_error("cannot write that this node is a copy: %s dir=%s; do not start it again",
                  err_message(err), replica->dir);
    }
}

void replica_end_copy(struct replica *replica)
{
    if (!replica->admission.admitted) {
        mark_as_copy(replica);
        end_as_copy(replica);
    }
}

/* The original may also be called a duplicate, by a peer that has reached only the copy. A process
 * therefore stops only if no peer has admitted it, although they have had time for that. */
static void note_contested(struct replica *replica, const struct transport_end *end,
                           uint64_t now_ms)
{
    struct replica_admission *admission = &replica->admission;

    if (end->status == QH_EEXIST || now_ms < admission->started_ms + TRIAL_MS) {
        admission->contested_ms = now_ms;
    }
    if (end->status == QH_EEXIST && now_ms >= admission->started_ms + TRANSPORT_HANDSHAKE_MS &&
        replica_hello_is_data_member(replica, end->hello)) {
        replica_end_copy(replica);
    }
}

/* A proxy may keep the connections of a dead process open. Its successor at another address then
 * gets in only by announcing that address, so a trial without a verdict ends after TRIAL_MS. */
bool replica_refusals_on_trial(const struct replica *replica)
{
    return !replica->admission.admitted && replica->peers_count > 0 &&
           uv_now(replica->loop) < replica->admission.contested_ms + TRANSPORT_HANDSHAKE_MS;
}

/* A peer of the same generation refuses this generation if it knows that both are left out. It also
 * refuses a hello that this node sent before it adopted the generation. */
static bool shows_recovery(const struct replica *replica, const struct transport_end *end)
{
    const struct transport_hello *hello = end->hello;

    return hello->began_ms > replica->admission.adopted_ms &&
           (hello->generation > replica->identity.generation ||
            (end->told && hello->generation == replica->identity.generation)) &&
           replica_hello_is_data_member(replica, hello) &&
           !replica_hello_hears_other(replica, hello->id, hello->nonce);
}

void replica_refusals_ended(void *data, const struct transport_end *end)
{
    struct replica *replica = data;
    uint64_t now_ms = uv_now(replica->loop);

    if (replica->admission.left_out) {
        return;
    }
    note_peer(replica, end, now_ms);
    if (end->told && (end->status == QH_ECANCELED || end->status == QH_EEXIST)) {
        note_contested(replica, end, now_ms);
    } else if (end->status == QH_EGENERATION && shows_recovery(replica, end)) {
        replica->admission.superseded = true;
    }
}
