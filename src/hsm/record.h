/* Builds the keys of records, and seals and opens their values (proto/records.proto).
 *
 *   c/settings                         settings of the cluster
 *   c/ca                               its certificate authority
 *   c/t/<token id>                     join tokens
 *   c/format                           the format version that may be written: signed, not sealed
 *   c/former                           what is kept of replaced master keys (former.h)
 *   c/freeze                           exists while the cluster is frozen
 *   c/stolen                           hosts that may not join (reseal/stolen.h)
 *   c/removed                          what officers have removed (reseal/removals.h)
 *   c/audit                            the end of the audit trail
 *   c/retention                        what has left the audit trail (node/audit/retention.h)
 *   c/exported                         how far the audit trail was exported
 *   c/backup                           the last backup (last_backup.h)
 *   c/copy                             its last checked copy (node/control/last_copy.h)
 *   c/recovered                        the event of the last recovery (node/audit/recovery.h)
 *   c/left-out                         the generation that a recovery has left out
 *   c/voters                           the voters that the audit trail knows (node/jobs/voters.h)
 *   c/unlock                           the cluster's key, sealed to the owner's shares: signed
 *   n/<raft id, 8 bytes big-endian>    nodes: signed, not sealed
 *   x/<raft id, 8 bytes big-endian>    removed nodes: signed, not sealed
 *   m/<raft id, 8 bytes big-endian>    nodes that get the cluster's key from members
 *                                      (node/jobs/member_key.h)
 *   v/<raft id, 8 bytes big-endian>    when clients were last connected to a node
 *   a/<client id>                      enrolled clients
 *   i/<client id>                      the newest certificate of a client
 *   f/<client id>                      revoked gateways (succession.h)
 *   w/<user id>                        named users of roles
 *   t/<issuer id>                      issuers of JWTs (directory_credential.h)
 *   p/<partition id>                   partitions, with the verifiers of their roles' PINs
 *   l/<partition id>/<role>            failed logins; partition id zero for SO; role 1 byte;
 *                                      for a named user l/<user id>/<role>
 *   o/<partition id>/<object id>       objects, sealed with the partition's key (object.h)
 *   j/<partition id>/<object id>       how often a key has encrypted (node/control/wear.h)
 *   z/<partition id>/<object id>       empty; that number has reached the warning
 *   z/<partition id>/<object id>/iv    empty; the key has repeated an IV of zeroes
 *                                      (node/control/zero_iv.h)
 *   d/<until>/<partition id>           deleted partitions that can be restored: the value of p/...
 *   k/<until>/<partition id>/<object id>   destroyed objects, likewise: the value of o/...
 *   u/<partition id>                   a partition that was restored: how many of its objects the
 *                                      nodes have loaded again (node/jobs/sweep.h)
 *   y/<partition id>/<object id>       a tombstone (gate/tombstone.h)
 *   y/<partition id>                   empty; it was deleted under so-reset (node/change/duties.h)
 *   q/<approval id>                    approvals (proto/approvals.proto)
 *   b/<approval id>                    votes that came after uses began (node/approval/record.h)
 *   r/<id>                             answers (store/txn.h, node/change/change.h)
 *   s/state                            a hash of all other records (raft-glue/entry/store_digest.h)
 *   s/compact                          empty; a write makes all nodes remove old data from their
 *                                      disks (raft-glue/replica.h)
 *   s/name/<2 bytes>                   empty; written when an object gets a name with this hash
 *                                      (node/object/tag_names.h), a name changes (edits.c), or an
 *                                      object gets a label (node/change/labels_gate.h)
 *   s/zeroize                          the order to destroy the cluster, signed by its authority
 *                                      (node/life/zeroize.h)
 *   e/<revision>/<random>              events of the audit trail (node/audit/event.h);
 *                                      the store's revision at the time, 8 bytes big-endian
 *   h/<number, 8 bytes big-endian>     blocks of the audit trail (node/audit/blocks.h)
 *   g/<role><event number>             blocks with older events of officers; role 1 byte, the
 *                                      number of the first event 8 bytes big-endian
 *
 * <...> are raw bytes of fixed size. <until> is a time in Unix seconds, 8 bytes big-endian. Each
 * kind also has a row in record_kinds.c. Pure. Thread: any. */
#ifndef QH_HSM_RECORD_H
#define QH_HSM_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "hsm/keyring.h"
#include "proto/records.pb-c.h"
#include "store/store.h"

/* The numbers of Role in proto/role.proto. Records and tickets hold them. */
enum hsm_role {
    HSM_ROLE_NONE,
    HSM_ROLE_SO,
    HSM_ROLE_PO,
    HSM_ROLE_CO,
    HSM_ROLE_CU,
    HSM_ROLE_AUDITOR,
    HSM_ROLE_MONITOR,
    HSM_ROLES
};

/* Do users of this role log in to the cluster instead of a partition? */
static inline bool hsm_role_is_of_cluster(enum hsm_role role)
{
    return role == HSM_ROLE_SO || role == HSM_ROLE_AUDITOR || role == HSM_ROLE_MONITOR;
}

struct record_key { /* its bytes are at @base, @size of them */
    uint8_t base[64];
    size_t size;
};
static inline struct bytes record_key_bytes(const struct record_key *key)
{
    return (struct bytes){key->base, key->size};
}

static inline bool record_key_is_of(struct bytes key, char letter, size_t id_size)
{
    return key.size == 2 + id_size && key.base[0] == (uint8_t)letter && key.base[1] == '/';
}

struct record_key record_key_settings(void);
struct record_key record_key_authority(void);
struct record_key record_key_format(void);
struct record_key record_key_former(void);
struct record_key record_key_freeze(void);
struct record_key record_key_stolen(void);
struct record_key record_key_removals(void);
struct record_key record_key_backup(void);
struct record_key record_key_copy(void);
struct record_key record_key_token(const uint8_t id[16]);
struct record_key record_key_node(uint64_t raft_id);
struct record_key record_key_removed(uint64_t raft_id);
struct record_key record_key_member(uint64_t raft_id);
struct record_key record_key_seen(uint64_t raft_id);
struct record_key record_key_client(const uint8_t id[CLIENT_ID_SIZE]);
struct record_key record_key_issued(const uint8_t client[CLIENT_ID_SIZE]);
struct record_key record_key_succession(const uint8_t client[CLIENT_ID_SIZE]);
struct record_key record_key_partition(const uint8_t id[PARTITION_ID_SIZE]);
struct record_key record_key_logins(const uint8_t partition[PARTITION_ID_SIZE], uint32_t role);
struct record_key record_key_object(const uint8_t partition[PARTITION_ID_SIZE],
                                    const uint8_t object[OBJECT_ID_SIZE]);
struct record_key record_key_deleted(uint64_t until_unix_s, const uint8_t id[PARTITION_ID_SIZE]);
struct record_key record_key_destroyed(uint64_t until_unix_s,
                                       const uint8_t partition[PARTITION_ID_SIZE],
                                       const uint8_t object[OBJECT_ID_SIZE]);
struct record_key record_key_returning(const uint8_t partition[PARTITION_ID_SIZE]);
struct record_key record_key_name_guard(const uint8_t hash[2]);
struct record_key record_key_protected(const uint8_t partition[PARTITION_ID_SIZE]);
struct record_key record_key_user(const uint8_t id[USER_ID_SIZE]);
struct record_key record_key_issuer(const uint8_t id[ISSUER_ID_SIZE]);
struct record_key record_key_approval(const uint8_t id[16]);
struct record_key record_key_votes(const uint8_t id[16]);
struct record_key record_key_unlock(void);
struct record_key record_key_audit(void);
struct record_key record_key_event(uint64_t revision, const uint8_t random[8]);
struct record_key record_key_block(uint64_t number);
struct record_key record_key_retention(void);
struct record_key record_key_exported(void);
struct record_key record_key_older(enum hsm_role role, uint64_t first_event);
/* The revision in the key of an event of the audit trail. */
uint64_t record_event_revision(struct bytes key);
/* The prefixes "@letter/", "o/<partition>/" and "g/<role>". */
struct record_key record_prefix(const char *letter);
struct record_key record_prefix_objects(const uint8_t partition[PARTITION_ID_SIZE]);
struct record_key record_prefix_older(enum hsm_role role);
/* store_scan() from the beginning, and store_count_prefix(), for such a prefix. */
void record_scan(const struct store *store, struct record_key prefix, store_visit visit,
                 void *data);
uint64_t record_count(const struct store *store, struct record_key prefix);

/* Is @key o/<partition>/<object>? Then *ret_partition and *ret_object point to the ids in it. */
bool record_key_is_object(struct bytes key, const uint8_t **ret_partition,
                          const uint8_t **ret_object);

/* The parts of a key of d/ or k/. The ids point into the key. */
struct record_trash {
    uint64_t until_unix_s;
    const uint8_t *partition;
    const uint8_t *object; /* NULL: a partition */
};
bool record_key_is_trash(struct bytes key, struct record_trash *ret_trash);

/* Seal @message as the value of @key. Its counter is one more than that of @old, the value before
 * (empty: a new record). Records that the table above calls signed are signed instead.
 * Errors: those of keyring_seal(). Owns: buffer_free(). */
QH_RESULT record_seal(const struct keyring *keyring, const struct record_key *key, struct bytes old,
                      const ProtobufCMessage *message, struct buffer *ret_value);
/* Open a value. With @keyring NULL this opens only signed records, and does not check them. Errors:
 * those of keyring_open(), QH_EMALFORMED. Owns: wire_message_free(). */
QH_RESULT record_open(const struct keyring *keyring, struct bytes key, struct bytes value,
                      const ProtobufCMessageDescriptor *type, ProtobufCMessage **ret_message);
/* The same with @room for the plaintext, which a caller that opens many records can reuse. It is
 * secret memory of STORE_VALUE_SIZE_MAX bytes, and may be NULL for signed records. */
QH_RESULT record_open_in(const struct keyring *keyring, struct bytes key, struct bytes value,
                         struct secret *room, const ProtobufCMessageDescriptor *type,
                         ProtobufCMessage **ret_message);
/* Find and open a record of @store. *ret_record (may be NULL) has its mod_revision for a compare,
 * and its value for record_seal(). Errors: also QH_ENOTFOUND. */
QH_RESULT record_load(const struct keyring *keyring, const struct store *store,
                      const struct record_key *key, const ProtobufCMessageDescriptor *type,
                      ProtobufCMessage **ret_message, struct store_record *ret_record);

#endif
