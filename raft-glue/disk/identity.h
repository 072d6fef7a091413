/* The identity of this node. It is a small file beside the Raft directory with a checksum, and is
 * replaced atomically.
 *
 * With it, a node that lost its disk never votes under its old id, and one whose disk was rolled
 * back votes only when it has caught up (guard/doubt.h). */
#ifndef QH_GLUE_DISK_IDENTITY_H
#define QH_GLUE_DISK_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/disk_state.h"
#include "base/err.h"
#include "base/limits.h"

/* The start count of a peer that is refused until identity_readmit_peer(). No node ever reaches
 * this value, so versions that do not know its meaning refuse the peer as well. */
#define IDENTITY_REFUSED UINT64_MAX

/* A doubt raises the start count by this much. Every other copy of the directory then stays below
 * it, even if that copy starts many times. */
#define IDENTITY_DOUBT_STARTS 1000u

/* This file marks a directory as the copy of a running node. Only a recovery removes it. */
#define IDENTITY_COPY_FILE "duplicate"

struct identity_peer { /* the newest start of a peer that this node knows */
    uint64_t id;
    uint64_t start_count;
    uint64_t nonce;
    /* The rest is only kept in memory. */
    uint64_t term;          /* the highest persisted term that it reported */
    uint64_t began_ms;      /* when the connection began on which this start sent its hello */
    uint64_t seen_ms;       /* when that hello was checked; 0 after a restart of this node */
    uint64_t term_seen_ms;  /* when a later hello of this start raised @term */
    uint64_t refused_count; /* the start count before IDENTITY_REFUSED; 0: unknown */
    uint64_t held_nonce;    /* see identity_hold_peer(); 0: none */
};

struct identity {
    uint8_t cluster[16];
    uint64_t id; /* Raft server id, never 0 */
    char name[NODE_NAME_LENGTH_MAX + 1];
    unsigned format;      /* the newest format version that this directory may contain; 0 means 1 */
    uint64_t generation;  /* starts at 1; each recovery raises it */
    uint64_t start_count; /* starts at 1 */
    uint64_t nonce;       /* of this start; not stored for this node itself */
    bool member;          /* the Raft directory has had a log; if it is empty, the disk was lost */
    enum disk_doubt doubt; /* of this node itself */
    unsigned peer_count;
    struct identity_peer peers[NODES_MAX * 4];
};

/* The most members that a cluster of this format may have. Builds before IDENTITY_FORMAT_MANY_NODES
 * refuse a configuration or a report with more than RELEASED_NODES_MAX members, and an identity
 * file with more than four times as many peers. */
#define IDENTITY_FORMAT_MANY_NODES 9u
unsigned identity_members_max(const struct identity *identity);

/* Files: DIR/identity and DIR/raft/. The first one is little-endian:
 *
 *   8 bytes "QHIDENT\0"   u32 version (1)   u32 zero
 *                         u32 version (2)   u32 format, from 2
 *                         u32 version (3)   u32 format, from 1
 *   16 bytes cluster   u64 id, generation, start count
 *   u8 member   u8 name length   u16 doubt   u32 peer count   name
 *   peers: u64 id, start count, nonce
 *   32 bytes BLAKE2b of everything before, in this and every later version
 *
 * Version 2 is written for formats from 2 on. The release that only reads version 1 then refuses to
 * start with data that it cannot read. Version 3 is written only while there is a doubt, so that no
 * build that would ignore the doubt starts in this directory. */

/* Make a new node in DIR, which must be empty or missing, and make DIR/raft. The node has a random
 * id, generation 1 and start count 0.
 * Errors: QH_EEXIST (there is already a node or a log), QH_EINVAL (name), QH_EIO, QH_ENOSPACE,
 *   QH_EPERM, QH_ESYSTEM. */
QH_RESULT identity_create(const char *dir, const uint8_t cluster[16], const char *name,
                          struct identity *ret_identity);
/* Errors: QH_ENOTFOUND, QH_ECORRUPT, QH_EVERSION, QH_EIO, QH_EPERM, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT identity_load(const char *dir, struct identity *ret_identity);
/* Errors: QH_EIO, QH_ENOSPACE, QH_EPERM, QH_ESYSTEM. */
QH_RESULT identity_store(const char *dir, const struct identity *identity);

/* Count a start: increase start_count, and draw a nonce. No peer may learn of the start before
 * identity_store() has succeeded. */
void identity_start(struct identity *identity);

/* Check a peer's hello with identity_check_peer(). If this sets *changed, which the caller has
 * cleared, the identity must be stored before anything else from the peer counts, in particular its
 * vote. That also holds after an error. @connected means that this node has another connection with
 * the peer.
 *
 * The refusal of a peer whose data directory was rolled back is stored, because its next starts
 * would raise its count above the remembered one. This needs proof, because a hello can also arrive
 * late. The proof is that the old start began this connection after the newer start was seen. If
 * the newer start is still connected, somebody has started a copy of its directory. Then only the
 * copy's hello is refused. If the newer start was only cut off, its next hello ends the refusal.
 *
 * Nodes open several connections at once. If the peer's term rises meanwhile, its hellos can arrive
 * in the wrong order. The older one is refused with QH_ECONN, and the peer connects again.
 *
 * Errors: QH_ECONN, and those of identity_check_peer(). */
QH_RESULT identity_admit_peer(struct identity *identity, const struct identity_peer *peer,
                              bool connected, bool *changed);

/* Compare a peer's hello with the remembered values, and remember the new ones. If *ret_changed is
 * true, the caller must call identity_store(). If the table is full, the peer whose last new start
 * is the oldest is forgotten.
 * Errors: QH_EROLLEDBACK: the start count is lower than before, or equal with another nonce; the
 *   term is lower than before; the peer has this node's id (a copied disk); or its refusal is
 *   stored. */
QH_RESULT identity_check_peer(struct identity *identity, const struct identity_peer *peer,
                              bool *ret_changed);

/* These three change a known peer. The first stores a refusal of its present start, which not even
 * that start's next hello ends. */
void identity_refuse_peer(struct identity *identity, uint64_t id);
/* Let the start @nonce of a refused peer connect, so that it can learn of the refusal. Returns
 * false if no refusal is stored. This changes nothing on the disk. */
bool identity_hold_peer(struct identity *identity, uint64_t id, uint64_t nonce);
/* End the refusal of the held start, which now has @start_count. */
void identity_readmit_peer(struct identity *identity, uint64_t id, uint64_t start_count,
                           uint64_t now_ms);

/* Returns the start count with which the peer @id was last admitted, or 0. */
uint64_t identity_known_count(const struct identity *identity, uint64_t id);

/* Note the @doubt of this node, and raise its start count above @known_count, which a peer knows.
 * Returns true if the identity has changed. */
bool identity_mark(struct identity *identity, enum disk_doubt doubt, uint64_t known_count);

/* Returns the nonce of the last start of the peer @id that was admitted or held, or 0. */
uint64_t identity_peer_nonce(const struct identity *identity, uint64_t id);

/* A valid name has 1 to NODE_NAME_LENGTH_MAX letters, digits, '-' and '.', and begins and ends with
 * a letter or digit. */
bool identity_name_valid(const char *name);

#endif
