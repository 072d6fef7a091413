/* Format versions: tells which versions a node reads, and which the cluster may write.
 *
 * One number covers all data that nodes of different builds exchange or store: data directory, log
 * entries, snapshots, records, and the protocols of peers and clients. It is raised when an older
 * build would misread something new. A new field that older builds may ignore needs no number.
 *
 *   version  what is new
 *   1        the release, commit f3f6a33
 *   2        log entries and snapshots with a proof, sealed TLS keys of nodes, clients with a
 *            renewed and a previous certificate
 *   3        changes with events of the audit trail, keys of further kinds (object_format())
 *   4        named users, approvals, rules of partitions, clients that only monitor, uses of
 *            keys in the audit trail, cluster keys that members give to each other
 *   5        post-quantum keys
 *   6        objects in the compact form (object.h)
 *
 * The record n/<raft id> of each node says which version the node reads; the default is 1. When all
 * members read a newer version, the leader writes it to the record c/format
 * (node/jobs/formats.h). From then on the cluster may write this version, and refuses
 * nodes that cannot read it. Pure. Thread: any. */
#ifndef QH_HSM_FORMATS_H
#define QH_HSM_FORMATS_H

#include "hsm/directory.h"

/* A test builds a daemon of the next version from the same sources. */
#ifndef FORMAT_CURRENT
#define FORMAT_CURRENT 6u
#endif

/* The newest version that this build reads. */
unsigned formats_current(void);

/* The newest version that may be written now. It never decreases, so a result stays valid while a
 * change is being made. Code that writes something of version N asks for formats_writable() >= N,
 * and writes the older form otherwise. */
unsigned formats_writable(const struct directory *directory);

/* The newest version that all members read, according to their records; 1 if there is no member.
 * Members are voters, witnesses and joining nodes. */
unsigned formats_common(const struct directory *directory);

/* What all data nodes can do with the libraries that they run with, according to their records:
 * bits 1 << Ability (quadhsm.proto). 0 if there is no data node. This may decrease, when a node
 * goes back to an older system. */
unsigned formats_abilities(const struct directory *directory);

#endif
