/* The decrypted records that requests need, except objects: settings, partitions with their keys,
 * roles and failed logins, users, clients, nodes. A new directory is built when one of these
 * records changes. A directory is immutable, so threads read it without a lock. The only exceptions
 * are the atomic marks of certificates that clients have used. Pure. */
#ifndef QH_HSM_DIRECTORY_H
#define QH_HSM_DIRECTORY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/node_kind.h"
#include "crypto/core/password.h"
#include "hsm/keyring.h"
#include "hsm/logins.h"
#include "hsm/object.h"
#include "hsm/record.h"
#include "hsm/rules.h"
#include "store/store.h"

/* All roles of a partition, as bits. */
#define DIRECTORY_ROLES (1u << HSM_ROLE_PO | 1u << HSM_ROLE_CO | 1u << HSM_ROLE_CU)

struct directory_role {
    char verifier[PASSWORD_VERIFIER_SIZE]; /* empty: no PIN */
    uint64_t epoch;
    /* The previous PIN while it is still valid, and the epoch of its tickets. */
    char old_verifier[PASSWORD_VERIFIER_SIZE];
    uint64_t old_epoch;
    uint64_t old_until_unix_ms;
    bool exposed, old_exposed; /* a stolen node had the verifier */
    struct directory_logins logins;
};

struct directory_partition {
    uint8_t id[PARTITION_ID_SIZE];
    char name[PARTITION_NAME_LENGTH_MAX + 1];
    char serial[17];
    uint64_t mod_revision;
    uint32_t tries, tries_total;
    bool claimable;  /* and has no PIN or user yet; an object also forbids a claim */
    bool returning;  /* it was restored, and the view may still lack objects (jobs/sweep.h) */
    bool incomplete; /* a restore from a backup has begun, and has not ended */
    uint64_t generation;
    struct rules rules;
    unsigned first_reseal;   /* Partition.first_reseal */
    struct secret *keys;     /* The next two are parts of it, and so lock one page. */
    struct secret *id_key;   /* makes the ids of names, and never changes */
    struct secret *seal_key; /* seals the objects */
    struct buffer marked;    /* Partition.marked: ids of keys */
    struct directory_role roles[HSM_ROLES]; /* by enum hsm_role; PO, CO, CU */
};

struct directory_client {
    uint8_t id[CLIENT_ID_SIZE];
    uint8_t fingerprint[FINGERPRINT_SIZE];
    char name[CLIENT_NAME_LENGTH_MAX + 1];
    bool admin;
    bool monitor; /* sees health and metrics, and nothing else */
    bool gateway; /* may act for the users that name it */
    uint64_t enrolled_unix_s;
    unsigned partition_count; /* 0: all */
    uint8_t partitions[PARTITIONS_MAX][PARTITION_ID_SIZE];
    uint8_t
        roles[PARTITIONS_MAX]; /* bits 1 << enum hsm_role; [0] for all if partition_count is 0 */
    uint64_t certificate_ends_unix_s; /* 0: not known */
    uint8_t old_fingerprint[FINGERPRINT_SIZE];
    uint64_t old_ends_unix_s; /* 0: there is no previous certificate */
};

struct directory_credential; /* directory_credential.h */
struct former;               /* former.h */
struct directory_issuer;     /* directory_credential.h */
struct key_rights;           /* wire/key_rights.h */
struct succession;           /* succession.h */

/* A named user of a role. */
struct directory_user {
    uint8_t id[USER_ID_SIZE];
    char name[USER_NAME_LENGTH_MAX + 1];
    enum hsm_role role;
    uint8_t partition[PARTITION_ID_SIZE];    /* zero for a role of the cluster */
    struct directory_role auth;              /* the password, if there is one */
    size_t public_key_size;                  /* 0: there is none */
    uint8_t public_key[PUBLIC_KEY_SIZE_MAX]; /* SubjectPublicKeyInfo, DER */
    uint64_t created_unix_s;
    uint64_t generation; /* of the partition when the user was created */
    unsigned gateway_count, credential_count;
    uint8_t (*gateways)[CLIENT_ID_SIZE]; /* some of these clients may have been revoked */
    struct directory_credential *credentials;
    bool reassigned; /* These two name a successor where the record has a revoked gateway. */
    struct key_rights *rights; /* NULL: the user is unlimited */
};

/* An entry of the index that finds clients by their certificates. */
struct directory_certificate {
    uint8_t fingerprint[FINGERPRINT_SIZE];
    bool old;          /* the previous one of a renewal, accepted until it expires */
    unsigned client;   /* index in directory.clients */
    atomic_bool asked; /* a client used it since directory_certificate_asked() */
};

struct directory_node {
    uint64_t raft_id;
    char name[NODE_NAME_LENGTH_MAX + 1];
    char region[REGION_NAME_LENGTH_MAX + 1];
    enum node_kind kind;
    bool drained;      /* clients use the other nodes */
    bool vote_moved;   /* it has no vote until the drain ends */
    uint64_t drain_id; /* NodeDrain.id */
    char peer_host[256], client_host[256];
    uint16_t peer_port, client_port;
    unsigned format;                  /* the newest format version that it reads (formats.h) */
    uint64_t certificate_ends_unix_s; /* 0: not known */
    unsigned abilities;               /* bits 1 << Ability (quadhsm.proto) */
    bool has_pin;
    uint8_t pin[FINGERPRINT_SIZE]; /* of its TLS key; formats_pin() says whether it is in force */
};

struct directory_removed {
    uint64_t raft_id;
    char name[NODE_NAME_LENGTH_MAX + 1];
    enum node_kind kind; /* the default kind if an older build removed it */
};

/* Keeps the way back to an older build open (formats.h). */
struct directory_hold {
    bool held;
    unsigned released;  /* Officers have let the cluster move up to this version; 0: never. */
    unsigned abilities; /* Under the hold, the nodes use only these. */
    uint64_t
        ready_unix_s; /* Since then, only the hold keeps a newer version back; 0: it does not. */
};

struct directory {
    uint64_t revision; /* of the store when this was built */
    unsigned format;   /* the newest format version that may be written */
    struct directory_hold hold;
    char cluster_name[64];
    unsigned partitions_max;
    uint64_t store_size_max;                             /* bytes */
    unsigned audit_events_max, audit_officer_events_max; /* 0 if the settings are damaged */
    uint64_t audit_released;                             /* as in the settings */
    bool has_backup_key;
    uint8_t backup_key[32];    /* public key that backups are sealed to */
    uint32_t keep_s;           /* how long deleted partitions and objects can be restored */
    unsigned approvals_needed; /* officers; 0: approvals are off */
    unsigned approval_kinds;   /* bits 1 << quadhsm.ApprovalKind */
    bool monitor_off;          /* the owner has switched the monitor role off */
    bool unlock_by_member;     /* members give the cluster's key to restarted ones */
    uint32_t repair_after_s;   /* a voter that is silent for so long is replaced; 0: never */
    unsigned preferred_count;
    char preferred[PREFERRED_REGIONS_MAX][REGION_NAME_LENGTH_MAX + 1]; /* for the leader */
    bool exposure_acknowledged;
    Qhrec__Custody recovery_custody, shares_custody; /* 0: the secret is handed out */
    bool frozen;
    struct former *former; /* NULL: the master key was never replaced */
    struct directory_role so;
    unsigned user_count;
    struct directory_user *users; /* sorted by id */
    unsigned issuer_count;
    struct directory_issuer *issuers; /* of JWTs, sorted by id */
    unsigned partition_count, client_count, node_count;
    struct directory_partition *partitions; /* sorted by id */
    struct directory_client *clients;       /* sorted by fingerprint */
    unsigned certificate_count;
    struct directory_certificate *certificates; /* sorted by fingerprint */
    struct directory_node *nodes;               /* sorted by raft id */
    unsigned succession_count;
    struct succession *successions; /* one for each revoked gateway, sorted by its id */
    unsigned removed_count;
    struct directory_removed *removed; /* nodes that were removed, sorted by raft id */
    /* Increases whenever the list of nodes changes: the highest mod_revision of a node's record,
     * plus the count of records << 48. Records of removed nodes are included. */
    uint64_t nodes_revision;
    unsigned damaged; /* records that could not be opened, and are left out */
};

/* With @keyring NULL, on a locked node or a witness, the directory has only nodes, and their
 * signatures are not checked.
 * Errors: QH_ENOMEM, QH_ESYSTEM. Owns: directory_free(). */
QH_RESULT directory_build(const struct keyring *keyring, const struct store *store,
                          struct directory **ret_directory);
void directory_free(struct directory *directory); /* NULL is allowed */

/* NULL if there is none. */
const struct directory_partition *directory_partition(const struct directory *directory,
                                                      const uint8_t id[PARTITION_ID_SIZE]);
const struct directory_partition *directory_partition_by_name(const struct directory *directory,
                                                              const char *name);
/* Find the client that sends a request, by its current or previous certificate. This marks the
 * certificate as used. */
const struct directory_client *directory_client(const struct directory *directory,
                                                const uint8_t fingerprint[FINGERPRINT_SIZE]);
/* The same without the mark. */
const struct directory_client *directory_client_of(const struct directory *directory,
                                                   const uint8_t fingerprint[FINGERPRINT_SIZE]);
const struct directory_client *directory_client_by_name(const struct directory *directory,
                                                        const char *name);
/* Has a client used this certificate since the last call? */
bool directory_certificate_asked(const struct directory *directory, unsigned index);
/* Copy the marks of used certificates from @before, which this directory replaces. */
void directory_keep_asked(const struct directory *directory, const struct directory *before);
/* When the client's newest certificate expires. This is also known for clients that the first
 * release enrolled. */
uint64_t directory_client_ends_unix_s(const struct directory_client *client);
/* NULL if there is none. */
const struct directory_user *directory_user(const struct directory *directory,
                                            const uint8_t id[USER_ID_SIZE]);
/* Does @role of this partition have a named user? */
bool directory_role_has_users(const struct directory *directory,
                              const uint8_t partition[PARTITION_ID_SIZE], enum hsm_role role);
/* @partition is ignored for a role of the cluster. */
const struct directory_user *directory_user_by_name(const struct directory *directory,
                                                    enum hsm_role role,
                                                    const uint8_t partition[PARTITION_ID_SIZE],
                                                    const char *name);
const struct directory_node *directory_node(const struct directory *directory, uint64_t raft_id);
const struct directory_node *directory_node_by_name(const struct directory *directory,
                                                    const char *name);
/* Was the node removed from the cluster? */
bool directory_is_removed(const struct directory *directory, uint64_t raft_id);
bool directory_client_may(const struct directory_client *client,
                          const uint8_t partition[PARTITION_ID_SIZE]);
/* The roles as which the client may log in to the partition, as bits 1 << enum hsm_role; 0 if it is
 * not admitted. */
unsigned directory_client_roles(const struct directory_client *client,
                                const uint8_t partition[PARTITION_ID_SIZE]);

/* The effects that need an approval now, as bits of enum effect (wire/effect.h). */
unsigned directory_guarded(const struct directory *directory);

/* Must the directory be built anew after a change of this record? Not for objects, answers and join
 * tokens, for example. */
bool directory_concerns(struct bytes record_key);

#endif
