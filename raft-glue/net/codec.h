/* Encodes and decodes Raft messages. libraft's own encoding sends uninitialised memory and trusts
 * every length that it reads. This one does neither, and it checks a whole message before libraft
 * sees any of it. The body of a frame, without its length (transport.h), is little-endian:
 *
 *   u16 type (RAFT_IO_...)   u16 zero   u32 zero   then by type
 *   AppendEntries:       u64 term, prev index, prev term, commit; u32 count, u32 zero;
 *                        entries: u64 term, u16 type, u16 zero, u32 size; then all data
 *   AppendEntriesResult: u64 term, rejected, last index
 *   RequestVote:         u64 term, candidate, last index, last term;
 *                        u8 disrupt, u8 pre-vote, 6 zero
 *   RequestVoteResult:   u64 term; u8 granted, u8 pre-vote (raft_tribool), 6 zero
 *   InstallSnapshot:     u64 term, last index, last term, configuration index;
 *                        u32 configuration size, u32 zero, configuration; u64 data size, data
 *   TimeoutNow:          u64 term, last index, last term
 *
 * A configuration: u32 count, u32 zero; servers: u64 id, u8 role, u8 name length, name. */
#ifndef QH_GLUE_NET_CODEC_H
#define QH_GLUE_NET_CODEC_H

#include <raft.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

#define CODEC_ENTRIES_MAX 1000000u /* in one AppendEntries */

/* An encoded message. @head has the bytes before the payload. The payload (data of entries or of a
 * snapshot) is not copied: @pieces points to it. */
struct codec_encoded {
    uint8_t *head; /* raft_malloc'ed */
    size_t head_size;
    struct bytes *pieces; /* raft_malloc'ed array, or NULL */
    unsigned piece_count;
    size_t size; /* of head and pieces */
};

/* Errors: QH_ENOMEM, QH_EINVAL (unknown type), QH_ELIMIT (more than codec_decode() accepts).
 * Owns: release *ret_encoded with codec_encoded_close(). Its pieces point into @message. */
QH_RESULT codec_encode(const struct raft_message *message, struct codec_encoded *ret_encoded);
void codec_encoded_close(struct codec_encoded *encoded);

/* Parse a complete body. The caller sets server_id and server_address.
 *
 * Everything is checked: the type, the exact size, zero fields, and the types of entries. The sizes
 * of entries must be multiples of 8 from 8 to ENTRY_SIZE_MAX, and must add up. Terms and indexes
 * must not be zero where that is invalid. A configuration must decode, with valid ids, names and
 * roles.
 * Errors: QH_EMALFORMED, QH_ELIMIT, QH_ENOMEM.
 * Owns: on QH_OK the caller owns the message's memory. It has the form that libraft's recv callback
 *   takes over (one batch for all entries). */
QH_RESULT codec_decode(struct bytes body, struct raft_message *ret_message);

/* Release what codec_decode() allocated, for a message that libraft never gets. */
void codec_message_close(struct raft_message *message);

#endif
