/* Format versions: tells which versions a node reads, and which the cluster may write.
 *
 * One number covers all data that nodes of different builds exchange or store: data directory, log
 * entries, snapshots, records, and the protocols of peers and clients. It is raised when an older
 * build would misread something new. A new field that older builds may ignore needs no number.
 *
 * Version 1 is the first release. The table in formats.c says which version each feature needs.
 *
 * The record n/<raft id> of each node says which version the node reads; the default is 1. When all
 * members read a newer version, the leader writes it to the record c/format
 * (node/jobs/formats.h). From then on the cluster may write this version, and refuses
 * nodes that cannot read it.
 *
 * A hold in that record stops the move until officers finalize it, so that all nodes can go back to
 * their older build (node/jobs/hold.h). It also keeps the nodes to the abilities that they had when
 * it began. Pure. Thread: any. */
#ifndef QH_HSM_FORMATS_H
#define QH_HSM_FORMATS_H

#include "hsm/directory.h"

/* Tests build daemons that are some versions ahead from the same sources. */
#ifndef FORMAT_AHEAD
#define FORMAT_AHEAD 0u
#endif
#define FORMAT_CURRENT (17u + FORMAT_AHEAD)

#define FORMATS_FINALIZE "`quadhsm cluster format --finalize`"
/* Ends a refusal of the command, which may not know whether there is a hold. */
#define FORMATS_IF_HELD "; if the format is held, then run " FORMATS_FINALIZE

/* What a node of an older version would misread, drop or ignore. */
enum feature {
    FEATURE_ENTRY_MACS,        /* log entries with a MAC, snapshots with a store digest */
    FEATURE_SEALED_TLS_KEYS,   /* a node's TLS key is sealed on its disk */
    FEATURE_RENEWAL,           /* renewed certificates; a client also has its previous one */
    FEATURE_CLIENT_ROLES,      /* a client that may log in only as some roles */
    FEATURE_CLIENT_SEEN,       /* records of when clients last connected */
    FEATURE_PIN_OVERLAP,       /* the old PIN of a role stays valid for a time */
    FEATURE_TRASH,             /* deleted keys and partitions can be restored */
    FEATURE_AUDIT,             /* each change has an event in the audit trail */
    FEATURE_MORE_KEY_KINDS,    /* further key types and curves, and weak keys */
    FEATURE_USERS,             /* named users */
    FEATURE_APPROVALS,         /* M-of-N approvals, also for each use of a key */
    FEATURE_RULES,             /* rules of partitions */
    FEATURE_MONITOR_CLIENTS,   /* a client that only monitors */
    FEATURE_MONITOR_SWITCH,    /* the setting that switches the monitor role off */
    FEATURE_MEMBER_KEYS,       /* members give the cluster key to each other */
    FEATURE_UNLOCK_POLICY,     /* the setting for how nodes are unlocked */
    FEATURE_COMPACTION,        /* the record that makes all nodes erase their old log */
    FEATURE_ZEROIZE,           /* the order to zeroize */
    FEATURE_POST_QUANTUM_KEYS, /* ML-DSA, ML-KEM and SLH-DSA */
    FEATURE_COMPACT_OBJECTS,   /* objects in the compact form (object.h) */
    FEATURE_CFRG_REJECTION,    /* the standard substitutes for wrong RSA padding (rejection.h) */
    FEATURE_BOUND_APPROVALS,   /* a token for one node, uses of a key for one client */
    FEATURE_EXPORT_MARKS,      /* nodes sign their uses of keys for one export of the trail */
    FEATURE_SO_RESET,          /* the rule that protects PINs from the security officer */
    FEATURE_AUDIT_RETENTION,   /* the trail's limits, and the older events of officers */
    FEATURE_SIGNED_BACKUPS,    /* backups with a signature (backup_file.h) */
    FEATURE_REPLICAS,          /* nodes without a vote, and with them more than 16 nodes */
    FEATURE_PLACEMENT,         /* the preferred regions, and the repair of voters */
    FEATURE_LIFECYCLE,         /* names, versions, states and tags of keys */
    FEATURE_CREDENTIALS,       /* gateways, and the tokens and certificates of users */
    FEATURE_HAND_OUT,          /* the rule hand-out, and its keys */
    FEATURE_TAG_NAMES,         /* unique tags, and keys that replace others */
    FEATURE_ACCESS_KEYS,       /* credentials for SigV4 */
    FEATURE_VERSION_IDS,       /* versions of keys with random ids */
    FEATURE_PINS,              /* a node is known by its TLS key, which no master key opens */
    FEATURE_WEAR,              /* records of how often keys have encrypted */
    FEATURE_JWT,               /* credentials for JSON Web Tokens */
    FEATURE_INCOMPLETE,        /* a partition is closed until its restore from a backup ends */
    FEATURE_LATE_VOTES,        /* records with the votes of approvals that are in use */
    FEATURE_ASKED_TRANSFER,    /* a node asks its leader to hand over */
    FEATURE_FREEZE,            /* the cluster refuses changes until an officer lifts the freeze */
    FEATURE_RESEAL,            /* a master key that has replaced another */
    FEATURE_ISSUERS,           /* issuers of JWTs, and credentials that name them */
    FEATURE_FIXED_KEYS,        /* keys with a purpose, and the rule fixed-keys */
    FEATURE_RIGHTS,            /* limited users, and the folders of objects */
    FEATURE_STOLEN_HOSTS,      /* the list of hosts that may not join */
    FEATURE_CUSTODY,           /* secrets that are not handed out yet */
    FEATURE_REMOVALS,          /* the list of what officers have removed */
    FEATURE_DRAIN_IDS,         /* a program knows its own drain */
    FEATURE_ENROLL_ROLES,      /* a client is limited to roles when it is enrolled */
    FEATURE_CLOCK_GENERATIONS, /* a recovery draws its generation from the clock */
    FEATURE_FORMER_LABELS,     /* a replaced key keeps its last label for the sake of rights */
    FEATURE_EVENT_FOLDERS,     /* events have the folders and the names of their objects */
    FEATURE_MOVED_OBJECTS,     /* an object notes that it got its folder later */
    FEATURE_EXACT_APPROVALS,   /* an approval names the folders and the objects that it covers */
    FEATURE_PENDING_VERSIONS,  /* a version that is made, and not current yet */
    FEATURE_UNIQUE_LABELS,     /* the rule unique-labels */
    FEATURE_COUNT
};

/* The first version that has @feature. */
unsigned formats_version(enum feature feature);

/* May the cluster write @feature now? If not, write the older form. Once true, it stays true. */
bool formats_allow(const struct directory *directory, enum feature feature);

/* The pin that the node @raft_id must show. Returns NULL if the node has no record or no pin, and
 * before FEATURE_PINS. It is inline because the command for Windows links no directory. */
static inline const uint8_t *formats_pin(const struct directory *directory, uint64_t raft_id)
{
    const struct directory_node *node = directory_node(directory, raft_id);

    return node != NULL && node->has_pin && formats_allow(directory, FEATURE_PINS) ? node->pin
                                                                                   : NULL;
}

/* The same for a request that has no older form.
 * Errors: QH_EUNSUPPORTED; *ret_detail then tells the user what to do. */
QH_RESULT formats_require(const struct directory *directory, enum feature feature,
                          const char **ret_detail);

/* Returns @refusal, which says that something needs a newer version. Under a hold, the result also
 * names the command that ends the wait, and lasts as long as a text of explain_text(). */
const char *formats_advise(const struct directory *directory, const char *refusal);

/* The newest version that this build reads. */
unsigned formats_current(void);

/* The newest version that may be written now. It never decreases. */
unsigned formats_writable(const struct directory *directory);

/* The newest version that all members read, according to their records; 1 if there is no member.
 * Members are voters, witnesses and joining nodes. */
unsigned formats_common(const struct directory *directory);

/* The newest version that any member reads, or that the cluster writes. */
unsigned formats_newest(const struct directory *directory);

/* The cluster moves to no newer version than this. It is UINT_MAX without a hold. */
unsigned formats_limit(const struct directory *directory);

/* What all data nodes can do with the libraries that they run with, according to their records:
 * bits 1 << Ability (quadhsm.proto). 0 if there is no data node. This may decrease, when a node
 * goes back to an older system. */
unsigned formats_abilities(const struct directory *directory);

/* Those of formats_abilities() that the hold does not withhold. */
unsigned formats_usable_abilities(const struct directory *directory);

extern const char formats_needs_openssl[]; /* refuses a post-quantum key */

/* May the cluster get a post-quantum key?
 * Errors: QH_EUNSUPPORTED; *ret_detail then tells the user what to do. */
QH_RESULT formats_require_post_quantum(const struct directory *directory, const char **ret_detail);

/* Set the fields of the record c/format. */
void formats_fill_record(unsigned writable, const struct directory_hold *hold,
                         Qhrec__Format *record);

#endif
