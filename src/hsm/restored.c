/* Turns a backup into the records of a restored cluster. */
#include "hsm/restored.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "hsm/audit_jump.h"
#include "hsm/formats.h"
#include "hsm/invariants.h"
#include "hsm/record.h"
#include "hsm/record_kinds.h"
#include "store/txn.h"
#include "wire/frame.h"

/* ---- the rank ---- */

/* Without a useful clock, this leaves room for 1,000,000,000 changes after the backup. */
#define RANK_MARGIN_MS 10000000u

struct restored_rank restored_rank(const struct backup_file_head *head, uint64_t now_unix_ms)
{
    uint64_t by_generation = head->generation / RESTORED_GENERATIONS;
    uint64_t by_revision = head->revision / RESTORED_REVISIONS_PER_MS;
    uint64_t reached_ms = by_generation > by_revision ? by_generation : by_revision;
    uint64_t made_unix_ms = head->made_unix_s * 1000;
    uint64_t rank_ms = generation_at(now_unix_ms) / RESTORED_GENERATIONS;

    if (rank_ms <= reached_ms || rank_ms < RANK_MARGIN_MS) {
        /* This clock is behind, or the clock of an earlier restore was ahead. */
        rank_ms = reached_ms + RANK_MARGIN_MS +
                  (now_unix_ms > made_unix_ms ? now_unix_ms - made_unix_ms
                                              : randombytes_uniform(RANK_MARGIN_MS));
    }
    return (struct restored_rank){.generation = rank_ms * RESTORED_GENERATIONS,
                                  .revision = rank_ms * RESTORED_REVISIONS_PER_MS};
}

/* ---- reading ---- */

static bool is_resealed(const struct restored *restored, const struct backup_file_record *freeze)
{
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    return record_open(restored->keyring, freeze->key, freeze->value, &qhrec__freeze__descriptor,
                       &message) == QH_OK &&
           ((const Qhrec__Freeze *)message)->resealed;
}

/* Count a record that is left out. The records m/ go with the old nodes, which are counted. */
static bool leave_out(struct restored *restored, const struct backup_file_record *record)
{
    const struct record_kind *kind = record_kinds_find(record->key);

    if (kind == NULL || kind->restore == RESTORE_KEEPS) {
        return false;
    }
    restored->left_out.join_tokens += text_begins(record->key, "c/t/");
    restored->left_out.approvals += text_begins(record->key, "q/");
    restored->was_frozen |= text_begins(record->key, "c/freeze");
    return kind->restore != RESTORE_KEEPS_RESEALED || !is_resealed(restored, record);
}

static QH_RESULT load_records(struct restored *restored, struct backup_reader *reader)
{
    struct backup_file_record from;
    enum qh_err err = store_load_begin(restored->rank.revision, &restored->store);

    while (err == QH_OK) {
        err = backup_reader_next(reader, &from);
        if (err == QH_OK && !leave_out(restored, &from)) {
            struct store_record record = {.key = from.key,
                                          .value = from.value,
                                          .create_revision = from.create_revision,
                                          .mod_revision = from.mod_revision,
                                          .expires_at = from.expires_at};

            err = store_load_record(restored->store, &record);
            if (err == QH_ECORRUPT) {
                restored->problem = "it has a record that no cluster can have";
            }
        }
    }
    return err == QH_ENOTFOUND ? QH_OK : err; /* QH_ENOTFOUND: no more records */
}

struct opening {
    struct restored *restored;
    const struct directory_partition *partition;
    enum qh_err err;
};

static bool visit_object(void *data, const struct store_record *record)
{
    struct opening *opening = data;
    const uint8_t *partition, *id;
    struct object *object;
    enum qh_err err = QH_ECORRUPT;

    if (record_key_is_object(record->key, &partition, &id)) {
        err = object_open(opening->partition->seal_key, opening->restored->head.cluster, partition,
                          id, record->value, false, &object);
    }
    if (err == QH_OK) {
        object_free(object);
    } else if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        opening->err = err;
    } else {
        opening->restored->left_out.damaged_objects++;
    }
    return opening->err == QH_OK;
}

static QH_RESULT open_objects(struct restored *restored)
{
    const struct directory *directory = restored->directory;
    struct opening opening = {.restored = restored};

    for (unsigned i = 0; opening.err == QH_OK && i < directory->partition_count; i++) {
        opening.partition = &directory->partitions[i];
        record_scan(restored->store, record_prefix_objects(directory->partitions[i].id),
                    visit_object, &opening);
    }
    return opening.err;
}

/* The cluster keeps this invariant, so a restore must not demand more of the records. */
static QH_RESULT check_invariant(struct restored *restored)
{
    unsigned breaches = 0;
    enum qh_err err = invariants_check(restored->keyring, restored->store, &breaches);

    for (unsigned i = 0; i < BREACHES; i++) {
        const struct invariants_rule *rule = invariants_rule((enum invariants_breach)i);

        if ((breaches & 1u << i) != 0 && rule->invariant == INVARIANT_RESTORE) {
            restored->problem = rule->state;
            return QH_ECORRUPT;
        }
    }
    return err;
}

/* The signature must be that of the cluster whose master key is in the file. */
static QH_RESULT check_signer(struct restored *restored, const uint8_t *signer)
{
    enum qh_err err = audit_public(keyring_audit_key(restored->keyring), restored->audit_key);

    if (err != QH_OK) {
        return err;
    }
    restored->problem = backup_origin_check_head(&restored->head);
    if (signer != NULL && sodium_memcmp(signer, restored->audit_key, AUDIT_PUBLIC_SIZE) != 0) {
        restored->problem = "somebody other than its cluster has signed it";
    }
    return restored->problem == NULL ? QH_OK : QH_ECORRUPT;
}

static QH_RESULT open_records(struct restored *restored, const uint8_t *signer)
{
    enum qh_err err = check_signer(restored, signer);

    if (err == QH_OK) {
        err = directory_build(restored->keyring, restored->store, &restored->directory);
    }
    if (err == QH_OK) {
        err = check_invariant(restored);
    }
    if (err != QH_OK) {
        return err;
    }
    restored->left_out.nodes = restored->directory->node_count;
    restored->left_out.damaged_records = restored->directory->damaged;
    return open_objects(restored);
}

QH_RESULT restored_read(struct restored *restored, struct backup_reader *reader,
                        const struct secret *recovery, uint64_t now_unix_ms)
{
    enum qh_err err;

    restored->head = *backup_reader_head(reader);
    backup_reader_id(reader, restored->id);
    restored->now_unix_ms = now_unix_ms;
    restored->rank = restored_rank(&restored->head, now_unix_ms);
    err = restored->head.format > formats_current() ? QH_EVERSION
                                                    : backup_reader_unlock(reader, recovery);
    if (err == QH_OK) {
        err = secret_from(secret_view(backup_reader_master_key(reader)),
                          BACKUP_FILE_MASTER_KEY_SIZE, &restored->cmk);
    }
    if (err == QH_OK) {
        err = keyring_new(restored->cmk, restored->head.cluster, &restored->keyring);
    }
    if (err == QH_OK) {
        err = load_records(restored, reader);
    }
    if (err == QH_ECORRUPT && restored->problem == NULL) {
        restored->problem = backup_reader_problem(reader);
    }
    return err == QH_OK ? open_records(restored, backup_reader_signer(reader)) : err;
}

QH_RESULT restored_judge(struct restored *restored, const uint8_t *trusted,
                         const struct secret *recovery)
{
    restored->origin = backup_origin_judge(restored->audit_key, trusted, recovery);
    return restored->origin == BACKUP_ORIGIN_FOREIGN ? QH_ESIGNATURE : QH_OK;
}

/* ---- the first node ---- */

static QH_RESULT issue_certificate(struct restored *restored, const char *name, uint64_t now_unix_s)
{
    struct record_key key = record_key_authority();
    SCOPED(buffer_free) struct buffer request = {0};
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    Qhrec__Authority *authority;
    SECRET_SCOPED struct secret *ca_key = NULL;
    struct bytes ca;
    enum qh_err err = record_load(restored->keyring, restored->store, &key,
                                  &qhrec__authority__descriptor, &message, NULL);

    if (err != QH_OK) {
        return err;
    }
    authority = (Qhrec__Authority *)message;
    ca = wire_span(authority->certificate);
    err = pki_request_new(name, &restored->node_key, &request);
    if (err == QH_OK) {
        err = secret_from(authority->key.data, authority->key.len, &ca_key);
    }
    if (err == QH_OK) {
        err = pki_issue_node(ca, ca_key, buffer_bytes(request), name, now_unix_s,
                             &restored->node_cert);
    }
    if (err == QH_OK) {
        err = buffer_copy(wire_span(authority->former_roots), &restored->former_roots);
    }
    if (err == QH_OK) {
        err = buffer_copy(wire_span(authority->cross_certificates), &restored->cross_certificates);
    }
    return err == QH_OK ? buffer_copy(ca, &restored->ca_cert) : err;
}

static QH_RESULT put(const struct restored *restored, struct txn_builder *builder,
                     const struct record_key *key, const ProtobufCMessage *message)
{
    SCOPED(buffer_free) struct buffer value = {0};
    enum qh_err err = record_seal(restored->keyring, key, (struct bytes){NULL, 0}, message, &value);

    if (err == QH_OK) {
        txn_build_put(builder, record_key_bytes(key), buffer_bytes(value), 0);
    }
    return err;
}

static void begin_change(struct txn_builder *builder)
{
    static const uint8_t id[ONCE_ID_SIZE] = {1};

    txn_build_plain(builder, id, 0);
}

/* Release @builder, and apply its transaction unless @err says that it is incomplete. */
static QH_RESULT end_change(struct restored *restored, struct txn_builder *builder, enum qh_err err)
{
    SCOPED(buffer_free) struct buffer transaction = {0};
    enum qh_err built = txn_build_end(builder, &transaction);

    if (built != QH_OK) {
        return built;
    }
    if (err == QH_OK &&
        store_apply(restored->store, buffer_bytes(transaction)).status != STORE_APPLIED) {
        err = QH_ECORRUPT;
    }
    return err;
}

Qhrec__RemovedNode restored_removed_node(const struct directory_node *node)
{
    Qhrec__RemovedNode removed;

    qhrec__removed_node__init(&removed);
    removed.raft_id = node->raft_id;
    removed.name = wire_borrow(node->name);
    removed.peer_host = wire_borrow(node->peer_host);
    removed.peer_port = node->peer_port;
    removed.client_host = wire_borrow(node->client_host);
    removed.client_port = node->client_port;
    return removed;
}

/* Mark a node of the old cluster as removed, so that it can never rejoin. Each node has its own
 * transaction, because the writes for NODES_MAX nodes do not fit into one. */
static QH_RESULT remove_node(struct restored *restored, const struct directory_node *node)
{
    struct record_key old = record_key_node(node->raft_id);
    struct record_key key = record_key_removed(node->raft_id);
    struct txn_builder builder;
    Qhrec__RemovedNode removed = restored_removed_node(node);

    begin_change(&builder);
    txn_build_delete(&builder, record_key_bytes(&old));
    return end_change(restored, &builder, put(restored, &builder, &key, &removed.base));
}

static QH_RESULT put_self(const struct restored *restored, struct txn_builder *builder,
                          const struct directory_node *self)
{
    struct record_key key = record_key_node(self->raft_id);
    uint8_t pin[FINGERPRINT_SIZE];
    Qhrec__Node node;
    enum qh_err err = pki_cert_pin(buffer_bytes(restored->node_cert), pin);

    qhrec__node__init(&node);
    node.pin = wire_lend((struct bytes){pin, sizeof pin});
    node.raft_id = self->raft_id;
    node.name = wire_borrow(self->name);
    node.region = wire_borrow(self->region);
    node.peer_host = wire_borrow(self->peer_host);
    node.peer_port = self->peer_port;
    node.client_host = wire_borrow(self->client_host);
    node.client_port = self->client_port;
    node.format = formats_current();
    return err == QH_OK ? put(restored, builder, &key, &node.base) : err;
}

/* The backup that a cluster came from is its last one. */
static QH_RESULT put_last_backup(const struct restored *restored, struct txn_builder *builder)
{
    struct record_key key = record_key_backup();
    Qhrec__LastBackup last = QHREC__LAST_BACKUP__INIT;

    last.made_unix_s = restored->head.made_unix_s;
    last.revision = restored->head.revision;
    last.backup_key =
        wire_lend((struct bytes){restored->directory->backup_key, RECOVERY_PUBLIC_SIZE});
    return put(restored, builder, &key, &last.base);
}

/* The freeze of a resealed backup becomes an ordinary one, which a later restore drops. */
static QH_RESULT put_freeze(const struct restored *restored, struct txn_builder *builder)
{
    struct record_key key = record_key_freeze();
    Qhrec__Freeze freeze = QHREC__FREEZE__INIT;

    freeze.since_unix_s = restored->now_unix_ms / 1000;
    return put(restored, builder, &key, &freeze.base);
}

/* A damaged end of the trail must not stop the restore. The node reports it. */
static QH_RESULT put_jump(const struct restored *restored, struct txn_builder *builder)
{
    struct record_key key = record_key_audit();
    MESSAGE_SCOPED Quadhsm__AuditHead *head = NULL;
    enum qh_err err =
        audit_jump_head(restored->keyring, restored->store, restored->head.made_unix_s * 1000,
                        restored->now_unix_ms, &head);

    if (err != QH_OK) {
        return err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_OK;
    }
    return put(restored, builder, &key, &head->base);
}

static unsigned days_of_month(unsigned year, unsigned month)
{
    static const uint8_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

    return days[month] + (month == 1 && leap ? 1u : 0u);
}

#define TIME_ROOM 72u
#define TIME_MAX_UNIX_S UINT64_C(253402300799) /* the end of the year 9999 */

/* Write a time as RFC 3339 does. gmtime_r() may read files, which this folder must not do. */
static void write_time(uint64_t unix_s, char ret_text[TIME_ROOM])
{
    uint64_t limited_s = unix_s < TIME_MAX_UNIX_S ? unix_s : TIME_MAX_UNIX_S;
    unsigned day = (unsigned)(limited_s / 86400), second = (unsigned)(limited_s % 86400);
    unsigned year = 1970, month = 0;

    while (day >= days_of_month(year, month)) {
        day -= days_of_month(year, month);
        month = (month + 1) % 12;
        year += month == 0;
    }
    (void)snprintf(ret_text, TIME_ROOM, "%04u-%02u-%02uT%02u:%02u:%02uZ", year, month + 1, day + 1,
                   second / 3600, second / 60 % 60, second % 60);
}

/* The event is among the node's first records, so it follows every event of the backup and precedes
 * every event of the new cluster. */
static QH_RESULT put_event(const struct restored *restored, struct txn_builder *builder,
                           const struct directory_node *self)
{
    static const uint8_t first[8];
    const struct backup_file_head *head = &restored->head;
    struct record_key key = record_key_event(store_revision(restored->store), first);
    char made[TIME_ROOM], details[400];
    Quadhsm__AuditEvent event;

    quadhsm__audit_event__init(&event);
    write_time(head->made_unix_s, made);
    (void)snprintf(details, sizeof details,
                   "backup=%s origin=%s made=%s revision=%" PRIu64 " old_generation=%" PRIu64
                   " generation=%" PRIu64 " made_by=%s",
                   restored->id, backup_origin_is_proved(restored->origin) ? "proved" : "unproved",
                   made, head->revision, head->generation, restored->rank.generation, head->node);
    event.unix_ms = restored->now_unix_ms;
    event.node = wire_borrow(self->name);
    event.operation = wire_borrow(AUDIT_JUMP_RESTORE);
    event.details = details;
    return put(restored, builder, &key, &event.base);
}

static QH_RESULT change_records(struct restored *restored, const struct directory_node *self)
{
    const struct directory *directory = restored->directory;
    struct txn_builder builder;
    enum qh_err err;

    for (unsigned i = 0; i < directory->node_count; i++) {
        err = remove_node(restored, &directory->nodes[i]);
        if (err != QH_OK) {
            return err;
        }
    }
    begin_change(&builder);
    err = put_self(restored, &builder, self);
    if (err == QH_OK) {
        err = put_last_backup(restored, &builder);
    }
    if (err == QH_OK && directory->frozen) {
        err = put_freeze(restored, &builder);
    }
    if (err == QH_OK) {
        err = put_jump(restored, &builder);
    }
    if (err == QH_OK) {
        err = put_event(restored, &builder, self);
    }
    return end_change(restored, &builder, err);
}

QH_RESULT restored_found(struct restored *restored, const struct directory_node *self,
                         uint64_t now_unix_s)
{
    const char *problem = "the cluster's authority cannot issue a certificate for a node";
    uint8_t digest[STORE_DIGEST_SIZE];
    enum qh_err err = issue_certificate(restored, self->name, now_unix_s);

    if (err == QH_OK) {
        problem = "the records of the nodes cannot be replaced";
        err = change_records(restored, self);
    }
    if (err == QH_OK) {
        /* The node's log begins with a snapshot of the records. */
        problem = "the records do not fit into a snapshot";
        err = store_digest(restored->store, digest);
    }
    if (err != QH_OK && err != QH_ENOMEM) {
        restored->problem = problem;
    }
    return err;
}

void restored_close(struct restored *restored)
{
    secret_free(restored->cmk);
    secret_free(restored->node_key);
    store_free(restored->store);
    keyring_free(restored->keyring);
    directory_free(restored->directory);
    free(restored->ca_cert.base);
    free(restored->former_roots.base);
    free(restored->cross_certificates.base);
    free(restored->node_cert.base);
}

/* ---- the origin of a backup ---- */

_Static_assert(AUDIT_PUBLIC_SIZE == BACKUP_FILE_SIGNER_SIZE, "the audit key signs backups");
_Static_assert(AUDIT_PUBLIC_SIZE == RECOVERY_AUDIT_KEY_SIZE, "secrets are bound to the audit key");

enum backup_origin backup_origin_judge(const uint8_t *maker, const uint8_t *trusted,
                                       const struct secret *recovery)
{
    static const enum backup_origin by_binding[] = {
        [RECOVERY_UNBOUND] = BACKUP_ORIGIN_UNPROVED,
        [RECOVERY_BOUND_TO_THIS] = BACKUP_ORIGIN_BY_SECRET,
        [RECOVERY_BOUND_TO_OTHER] = BACKUP_ORIGIN_FOREIGN,
    };

    if (trusted != NULL) {
        return maker != NULL && sodium_memcmp(maker, trusted, AUDIT_PUBLIC_SIZE) == 0
                   ? BACKUP_ORIGIN_BY_KEY
                   : BACKUP_ORIGIN_FOREIGN;
    }
    return maker != NULL && recovery != NULL ? by_binding[recovery_binding(recovery, maker)]
                                             : BACKUP_ORIGIN_UNPROVED;
}

bool backup_origin_is_proved(enum backup_origin origin)
{
    return origin == BACKUP_ORIGIN_BY_KEY || origin == BACKUP_ORIGIN_BY_SECRET;
}

const char *backup_origin_check_head(const struct backup_file_head *head)
{
    return head->is_signed || head->format < formats_version(FEATURE_SIGNED_BACKUPS)
               ? NULL
               : "its signature was removed";
}
