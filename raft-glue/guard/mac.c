/* Checks who wrote the entries of the log.
 *
 * A witness votes, and leads for a moment if only it has the newest entries. It has no key, and may
 * run in a place that is trusted less. Therefore, from format version 2 on:
 *
 *   * Every command has a MAC (entry/mac.h). A leader without the key appends nothing, not even a
 *     barrier, and hands over as soon as a data node has its log.
 *   * A node with the key checks each entry before it acknowledges it (R21).
 *   * A data node does not apply an entry because a witness says that it is committed. It takes
 *     no snapshot from a witness without a digest by a node with the key (entry/store_digest.h).
 *
 * From format version 12 on, a data node counts as a witness until it has proved that it has the
 * key (net/proof.h), because root on a locked node has no more than a witness has.
 */
#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "raft-glue/entry/entry.h"
#include "raft-glue/entry/mac.h"
#include "raft-glue/entry/store_digest.h"
#include "raft-glue/guard/guard_private.h"

static struct bytes entry_bytes(const struct raft_entry *entry)
{
    return (struct bytes){entry->buf.base, entry->buf.len};
}

static bool is_keyless(const struct guard *guard, raft_id server)
{
    return guard->callbacks.is_keyless != NULL &&
           guard->callbacks.is_keyless(guard->callbacks.data, server);
}

/* The entry at @index after @args (may be NULL) is added to the log, or NULL if it is unknown. */
static const struct raft_entry *entry_at(const struct raft *raft,
                                         const struct raft_append_entries *args, raft_index index)
{
    if (args == NULL || index <= args->prev_log_index) {
        return guard_log_entry(raft, index);
    }
    return index - args->prev_log_index <= args->n_entries
               ? &args->entries[index - args->prev_log_index - 1]
               : NULL;
}

/* The index of the last command before @index, or of the first entry that is unknown. */
static raft_index command_before(const struct raft *raft, const struct raft_append_entries *args,
                                 raft_index index)
{
    const struct raft_entry *entry;

    do {
        entry = entry_at(raft, args, --index);
    } while (entry != NULL && entry->type != RAFT_COMMAND);
    return index;
}

/* Returns true if there is a command with a MAC before @index, because all later commands must
 * then have one. If the log does not show this, returns @otherwise. */
static bool expects_mac(const struct raft *raft, const struct raft_append_entries *args,
                        raft_index index, bool otherwise)
{
    const struct raft_entry *entry = entry_at(raft, args, command_before(raft, args, index));

    return entry != NULL ? entry_has_mac(entry_bytes(entry)) : otherwise;
}

bool guard_macs_due(const struct guard *guard)
{
    return guard->macs_required ||
           expects_mac(guard->raft, NULL, guard_log_last(guard->raft) + 1, false);
}

bool guard_may_append(const struct guard *guard)
{
    return !guard->outlier && (guard->key != NULL || !guard_macs_due(guard));
}

bool guard_has_uncovered_change(const struct guard *guard)
{
    const struct raft *raft = guard->raft;
    raft_index last = guard_log_last(raft);

    return raft->state == RAFT_LEADER && raft->last_stored == last &&
           guard_log_has_change(raft, command_before(raft, NULL, last + 1) + 1);
}

/* BLAKE2b over the entries between two indexes. Returns false if one of them is unknown. */
static bool hash_between(const struct raft *raft, const struct raft_append_entries *args,
                         raft_index previous, raft_index index,
                         uint8_t ret_hash[ENTRY_MAC_HASH_SIZE])
{
    crypto_generichash_state state;

    memset(ret_hash, 0, ENTRY_MAC_HASH_SIZE);
    if (previous + 1 >= index) {
        return true;
    }
    (void)crypto_generichash_init(&state, NULL, 0, ENTRY_MAC_HASH_SIZE);
    for (raft_index i = previous + 1; i < index; i++) {
        const struct raft_entry *entry = entry_at(raft, args, i);
        uint8_t head[3 * 8];
        struct bytes_writer writer;

        if (entry == NULL) {
            return false;
        }
        bytes_writer_init(&writer, head, sizeof head);
        bytes_write_u64(&writer, entry->term);
        bytes_write_u64(&writer, entry->type);
        bytes_write_u64(&writer, entry->buf.len);
        (void)crypto_generichash_update(&state, head, sizeof head);
        (void)crypto_generichash_update(&state, entry->buf.base, entry->buf.len);
    }
    (void)crypto_generichash_final(&state, ret_hash, ENTRY_MAC_HASH_SIZE);
    return true;
}

size_t guard_prove(struct guard *guard, void *entry, size_t size)
{
    const struct raft *raft = guard->raft;
    struct entry_mac entry_mac = {.index = guard_log_last(raft) + 1, .term = raft->current_term};

    if (!guard_macs_due(guard)) {
        return size;
    }
    QH_ASSERT(guard->key != NULL);
    entry_mac.previous_index = command_before(raft, NULL, entry_mac.index);
    if (guard_log_entry(raft, entry_mac.previous_index) != NULL) {
        entry_mac.previous_term = guard_log_term(raft, entry_mac.previous_index);
    }
    QH_ASSERT(
        hash_between(raft, NULL, entry_mac.previous_index, entry_mac.index, entry_mac.between));
    entry_expect_mac(entry, size);
    entry_mac_write(guard->key, &entry_mac, entry, size + ENTRY_MAC_SIZE);
    return size + ENTRY_MAC_SIZE;
}

/* The number of entries at the start of @args that the log already has. The entries after these are
 * new, or replace what libraft truncates. */
static unsigned count_held(const struct raft *raft, const struct raft_append_entries *args)
{
    unsigned count = 0;

    while (count < args->n_entries &&
           guard_log_term(raft, args->prev_log_index + 1 + count) == args->entries[count].term) {
        count++;
    }
    return count;
}

/* Returns true if the previous command is where @entry_mac says. If the leader's log begins later
 * (term 0), the MAC names the place before that beginning. Then this node may already have any
 * entry there. */
static bool is_previous(const struct raft *raft, const struct raft_append_entries *args,
                        const struct entry_mac *entry_mac)
{
    raft_index index = entry_mac->previous_index;
    const struct raft_entry *entry = entry_at(raft, args, index);

    if (entry == NULL) {
        return true;
    }
    if (entry_mac->previous_term == 0) {
        return entry->type == RAFT_COMMAND ||
               index <= args->prev_log_index + count_held(raft, args);
    }
    return entry->type == RAFT_COMMAND && entry->term == entry_mac->previous_term;
}

/* Returns true if @entry, which @args has for @index, is a command that a node with the key made
 * for exactly this place. */
static bool mac_is_valid(const struct guard *guard, const struct raft_append_entries *args,
                         const struct raft_entry *entry, raft_index index)
{
    const struct raft *raft = guard->raft;
    uint8_t between[ENTRY_MAC_HASH_SIZE];
    struct entry_mac entry_mac;

    if (entry_mac_read(guard->key, entry_bytes(entry), &entry_mac) != QH_OK ||
        entry_mac.index != index || entry_mac.term != entry->term ||
        entry_mac.previous_index >= index) {
        return false;
    }
    if (command_before(raft, args, index) > entry_mac.previous_index) {
        /* Either this log begins later than the leader's, or there is a command too many. */
        return entry_at(raft, args, command_before(raft, args, index)) == NULL;
    }
    return is_previous(raft, args, &entry_mac) &&
           (!hash_between(raft, args, entry_mac.previous_index, index, between) ||
            memcmp(between, entry_mac.between, sizeof between) == 0);
}

/* Keep the first @count entries. Entries that arrived together share their memory. */
static void cut(struct raft_append_entries *args, unsigned count)
{
    if (count == 0 && args->n_entries > 0) {
        guard_entries_free(args->entries, args->n_entries);
        args->entries = NULL;
    }
    args->n_entries = count;
}

/* Membership changes have no MAC of their own, because the next command covers them. New changes
 * from a witness are therefore accepted only together with that command. */
static void cut_uncovered_change(const struct raft *raft, struct raft_append_entries *args)
{
    unsigned held = count_held(raft, args);
    unsigned count = args->n_entries;
    unsigned change = count;

    while (count > held && args->entries[count - 1].type != RAFT_COMMAND) {
        count--;
        if (args->entries[count].type == RAFT_CHANGE) {
            change = count;
        }
    }
    cut(args, change);
}

bool guard_doubts(const struct guard *guard, raft_id leader)
{
    return guard_has(guard, GUARD_R21_ENTRY_MACS) && guard_macs_due(guard) &&
           is_keyless(guard, leader) && !is_keyless(guard, guard->raft->id);
}

void guard_refuse_leader(struct guard *guard, raft_id leader, raft_term term)
{
    struct raft *raft = guard->raft;

    guard->refused_leader = leader;
    guard->refused_term = term;
    if (raft->state == RAFT_FOLLOWER && raft->follower_state.current_leader.id == leader &&
        guard_has(guard, GUARD_R5_NO_GARBAGE_REPLY)) {
        guard_drop_leader(raft);
    }
}

bool guard_is_refused(const struct guard *guard, const struct raft_message *message)
{
    raft_term term = message->type == RAFT_IO_APPEND_ENTRIES     ? message->append_entries.term
                     : message->type == RAFT_IO_INSTALL_SNAPSHOT ? message->install_snapshot.term
                                                                 : 0;

    return term != 0 && term == guard->refused_term && message->server_id == guard->refused_leader;
}

/* Other nodes accept a witness's snapshot only if it was taken at an entry with a store
 * digest (fsm.c). Therefore a witness first applies its log up to such an entry, and the rest after
 * the next message. The entry is recognized by its size. Another entry of the same size does no
 * harm. */
static void stop_at_digest(const struct raft *raft, struct raft_append_entries *args)
{
    const size_t size = entry_size(1, STORE_DIGEST_TRANSACTION_SIZE) + ENTRY_MAC_SIZE;

    for (raft_index i = raft->commit_index + 1; i < args->leader_commit; i++) {
        const struct raft_entry *entry = entry_at(raft, args, i);

        if (entry != NULL && entry->type == RAFT_COMMAND && entry->buf.len == size) {
            args->leader_commit = i;
        }
    }
}

/* GUARD_R21_ENTRY_MACS.
 * What libraft does: it accepts every entry that a leader sends, and applies what the leader calls
 * committed.
 * Why that is wrong: a witness can lead. It could change, drop or exchange entries that it cannot
 * read, and so prevent a revocation, bring back an old PIN or delete a partition.
 * What the rule does: a node with the key checks the MAC of each new entry before libraft sees
 * it. After a wrong MAC, it accepts nothing more from this leader in this term, and stands for
 * election at its time-out. A locked data node accepts no entries from a witness. What a witness
 * calls committed is left to the next leader.
 * Why that is safe: dropping a message is always safe, and so is a lower commit index. If fewer
 * than half of the voters are witnesses, every majority has a node with the key, so nothing forged
 * is ever committed. */
bool guard_entries_authentic(struct guard *guard, raft_id leader, struct raft_append_entries *args)
{
    const struct raft *raft = guard->raft;
    bool from_keyless = is_keyless(guard, leader);

    if (!guard_has(guard, GUARD_R21_ENTRY_MACS)) {
        return true;
    }
    if (is_keyless(guard, raft->id)) {
        stop_at_digest(raft, args);
        return true;
    }
    /* Without the entry before these, there is nothing to compare with, and libraft refuses the
     * message. */
    if (args->prev_log_index != 0 &&
        guard_log_term(raft, args->prev_log_index) != args->prev_log_term) {
        return true;
    }
    if (guard_doubts(guard, leader)) {
        if (args->leader_commit > raft->commit_index) {
            args->leader_commit = raft->commit_index;
        }
        if (guard->key == NULL) {
            cut(args, 0); /* a locked node cannot check MACs */
        }
        cut_uncovered_change(raft, args);
    }
    for (unsigned i = count_held(raft, args); guard->key != NULL && i < args->n_entries; i++) {
        const struct raft_entry *entry = &args->entries[i];
        raft_index index = args->prev_log_index + 1 + i;
        bool has_mac = entry->type == RAFT_COMMAND && entry_has_mac(entry_bytes(entry));

        if (entry->type == RAFT_CHANGE) {
            continue;
        }
        if (has_mac ? !mac_is_valid(guard, args, entry, index)
                    : expects_mac(raft, args, index, from_keyless && guard->macs_required)) {
            guard_refuse_leader(guard, leader, args->term);
            return false;
        }
    }
    return true;
}

/* Returns true if this node has already applied everything in the snapshot. libraft then installs
 * nothing, and answers that. The leader needs this answer, because until then it sends only
 * snapshots and no entries. */
static bool brings_nothing(const struct raft *raft, const struct raft_install_snapshot *args)
{
    return args->last_index <= raft->log.snapshot.last_index ||
           (args->last_index <= raft->last_applied &&
            guard_log_term(raft, args->last_index) == args->last_term);
}

bool guard_snapshot_authentic(struct guard *guard, raft_id leader,
                              const struct raft_install_snapshot *args)
{
    struct bytes data = {args->data.base, args->data.len};

    if (!guard_doubts(guard, leader) || brings_nothing(guard->raft, args)) {
        return true;
    }
    if (guard->key != NULL &&
        guard->callbacks.digested(guard->callbacks.data, args->last_index, data)) {
        return true;
    }
    guard->counters.snapshots_refused++;
    return false;
}

/* R21, last part. A leader without the key appends nothing. Therefore this node may keep entries of
 * an older leader after the end of the present leader's log. libraft takes over leadership only if
 * its log ends where the leader's does. A longer log that agrees with the leader's is as good. */
void guard_accept_shorter_leader(const struct guard *guard, struct raft_timeout_now *args)
{
    const struct raft *raft = guard->raft;

    if (guard_has(guard, GUARD_R21_ENTRY_MACS) &&
        guard_log_term(raft, args->last_log_index) == args->last_log_term) {
        args->last_log_index = guard_log_last(raft);
        args->last_log_term = guard_log_term(raft, args->last_log_index);
    }
}
