/* Builds the directory: opens and checks the records, and sorts them for searches. */
#include "hsm/directory.h"

#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "crypto/core/seal.h"
#include "crypto/pki/pki.h"
#include "hsm/directory_private.h"
#include "hsm/former.h"
#include "wire/effect.h"
#include "wire/frame.h"
#include "wire/kind.h"

struct build;

/* A list of the directory, which has one element for each record under "@letter/". */
struct list {
    const char *letter;
    const ProtobufCMessageDescriptor *type;
    /* Errors: QH_ECORRUPT leaves the record out, and any other error ends the build. */
    enum qh_err (*add)(struct build *build, const struct store_record *record, const void *message);
};

/* The state of a build. */
struct build {
    const struct keyring *keyring;
    const struct store *store;
    struct directory *directory;
    struct list list; /* the list that is being scanned */
    enum qh_err err;  /* the first error that ends the build; later steps then do nothing */
};

/* ---- checked copies ---- */

bool directory_copy_text(char *ret_text, size_t room, const char *text)
{
    size_t length = strnlen(text, room);

    if (length == room) {
        return false;
    }
    memcpy(ret_text, text, length + 1);
    return true;
}

bool directory_copy_bytes(uint8_t *ret_bytes, size_t size, ProtobufCBinaryData data)
{
    if (data.len != size) {
        return false;
    }
    memcpy(ret_bytes, data.data, size);
    return true;
}

bool directory_id_is_key(struct bytes key, ProtobufCBinaryData data)
{
    return bytes_compare((struct bytes){key.base + 2, key.size - 2}, wire_span(data)) == 0;
}

/* ---- reading one kind of record ---- */

static bool read_settings(const Qhrec__Settings *message, struct directory *directory)
{
    if (message->so == NULL || message->partitions_max > PARTITIONS_MAX) {
        return false;
    }
    directory->partitions_max = message->partitions_max;
    directory->store_size_max =
        (uint64_t)(message->store_max_mib > 0 && message->store_max_mib < STORE_SIZE_MAX_MIB
                       ? message->store_max_mib
                       : STORE_SIZE_MAX_MIB)
        << 20;
    directory->audit_events_max =
        message->audit_events > 0 ? message->audit_events : AUDIT_EVENTS_DEFAULT;
    directory->audit_officer_events_max = message->audit_officer_events > 0
                                              ? message->audit_officer_events
                                              : AUDIT_OFFICER_EVENTS_DEFAULT;
    directory->audit_released = message->audit_released;
    directory->keep_s = message->keep_s;
    directory->approvals_needed = message->approvals_needed;
    directory->approval_kinds = message->approval_kinds;
    directory->exposure_acknowledged = message->exposure_acknowledged;
    directory->recovery_custody = message->recovery_custody;
    directory->shares_custody = message->shares_custody;
    directory->monitor_off = message->monitor_off;
    directory->unlock_by_member = message->unlock_by_member;
    directory->repair_after_s = message->repair_after_s;
    for (size_t i = 0; i < message->n_preferred && i < PREFERRED_REGIONS_MAX; i++) {
        directory->preferred_count +=
            directory_copy_text(directory->preferred[directory->preferred_count],
                                sizeof directory->preferred[0], message->preferred[i]);
    }
    directory->has_backup_key = directory_copy_bytes(
        directory->backup_key, sizeof directory->backup_key, message->backup_key);
    return directory_copy_text(directory->cluster_name, sizeof directory->cluster_name,
                               message->cluster_name) &&
           directory_read_role(message->so, &directory->so);
}

static bool read_roles(const Qhrec__Partition *message, struct directory_partition *partition)
{
    for (size_t i = 0; i < message->n_roles; i++) {
        uint32_t role = message->roles[i]->role;

        if (role < HSM_ROLE_PO || role > HSM_ROLE_CU ||
            !directory_read_role(message->roles[i], &partition->roles[role])) {
            return false;
        }
    }
    return message->n_roles <= HSM_ROLES;
}

static QH_RESULT open_keys(const struct keyring *keyring, struct bytes wrapped,
                           struct directory_partition *partition)
{
    SECRET_SCOPED struct secret *id_key = NULL;
    SECRET_SCOPED struct secret *seal_key = NULL;
    enum qh_err err = keyring_partition_open(keyring, partition->id, wrapped, &id_key);

    if (err == QH_OK) {
        err = keyring_partition_seal_key(keyring, id_key, partition->first_reseal > 0, &seal_key);
    }
    if (err == QH_OK) {
        err = secret_new(2 * SEAL_KEY_SIZE, &partition->keys);
    }
    if (err != QH_OK) {
        return err;
    }
    memcpy(secret_bytes(partition->keys), secret_view(id_key), SEAL_KEY_SIZE);
    memcpy(secret_bytes(partition->keys) + SEAL_KEY_SIZE, secret_view(seal_key), SEAL_KEY_SIZE);
    err = secret_part(partition->keys, 0, SEAL_KEY_SIZE, &partition->id_key);
    return err == QH_OK
               ? secret_part(partition->keys, SEAL_KEY_SIZE, SEAL_KEY_SIZE, &partition->seal_key)
               : err;
}

static void free_keys(struct directory_partition *partition)
{
    secret_free(partition->id_key);
    secret_free(partition->seal_key);
    secret_free(partition->keys);
}

static enum qh_err add_partition(struct build *build, const struct store_record *record,
                                 const void *opened)
{
    const Qhrec__Partition *message = opened;
    struct directory_partition partition = {0};
    struct bytes wrapped = wire_span(message->wrapped_key);
    struct store_record marked;
    struct record_key mark;
    enum qh_err err;

    if (!directory_id_is_key(record->key, message->id) ||
        !directory_copy_bytes(partition.id, PARTITION_ID_SIZE, message->id) ||
        !directory_copy_text(partition.name, sizeof partition.name, message->name) ||
        !directory_copy_text(partition.serial, sizeof partition.serial, message->serial) ||
        !read_roles(message, &partition) || !rules_read(&message->base, &partition.rules) ||
        message->marked.len % OBJECT_ID_SIZE != 0) {
        return QH_ECORRUPT;
    }
    partition.mod_revision = record->mod_revision;
    mark = record_key_returning(partition.id);
    partition.returning = store_get(build->store, record_key_bytes(&mark), &marked);
    partition.incomplete = message->incomplete;
    partition.first_reseal = message->first_reseal;
    partition.tries = message->tries;
    partition.tries_total = message->tries_total;
    partition.generation = message->generation;
    partition.claimable = message->claimable && message->n_roles == 0;
    /* A later version may have other ways to export. Treat them like the strictest one. */
    if (message->export > OBJECT_EXPORT_CLEAR) {
        partition.rules.export = OBJECT_EXPORT_NEVER;
    }
    err = open_keys(build->keyring, wrapped, &partition);
    if (err == QH_OK && message->marked.len > 0) {
        err = buffer_copy(wire_span(message->marked), &partition.marked);
    }
    if (err != QH_OK) {
        free_keys(&partition);
        return err == QH_ENOMEM || err == QH_ESYSTEM ? err : QH_ECORRUPT;
    }
    build->directory->partitions[build->directory->partition_count++] = partition;
    return QH_OK;
}

/* A later version may have more bits. If none of them is known, the client has no role. */
static void read_client_roles(const Qhrec__Client *message, struct directory_client *client)
{
    size_t count = message->n_partitions > 0 ? message->n_partitions : 1;

    for (size_t i = 0; i < count; i++) {
        uint32_t roles = i < message->n_roles ? message->roles[i] : 0;

        client->roles[i] = (uint8_t)(roles == 0 ? DIRECTORY_ROLES : roles & DIRECTORY_ROLES);
    }
}

static QH_RESULT read_client(const struct store_record *record, const Qhrec__Client *message,
                             struct directory_client *ret_client)
{
    struct directory_client client = {0};

    if (!directory_id_is_key(record->key, message->id) ||
        !directory_copy_bytes(client.id, CLIENT_ID_SIZE, message->id) ||
        !directory_copy_bytes(client.fingerprint, FINGERPRINT_SIZE, message->fingerprint) ||
        !directory_copy_text(client.name, sizeof client.name, message->name) ||
        message->n_partitions > PARTITIONS_MAX) {
        return QH_ECORRUPT;
    }
    for (size_t i = 0; i < message->n_partitions; i++) {
        if (!directory_copy_bytes(client.partitions[i], PARTITION_ID_SIZE,
                                  message->partitions[i])) {
            return QH_ECORRUPT;
        }
    }
    client.partition_count = (unsigned)message->n_partitions;
    client.admin = message->admin;
    client.monitor = message->monitor;
    client.gateway = message->gateway;
    client.enrolled_unix_s = message->enrolled_unix_s;
    client.certificate_ends_unix_s = message->certificate_ends_unix_s;
    read_client_roles(message, &client);
    if (directory_copy_bytes(client.old_fingerprint, FINGERPRINT_SIZE, message->old_fingerprint)) {
        client.old_ends_unix_s = message->old_ends_unix_s;
    }
    *ret_client = client;
    return QH_OK;
}

static enum qh_err add_client(struct build *build, const struct store_record *record,
                              const void *message)
{
    struct directory *directory = build->directory;
    enum qh_err err = read_client(record, message, &directory->clients[directory->client_count]);

    if (err == QH_OK) {
        directory->client_count++;
    }
    return err;
}

static enum qh_err add_succession(struct build *build, const struct store_record *record,
                                  const void *opened)
{
    const Qhrec__RevokedGateway *message = opened;
    struct directory_client revoked;

    if (message->client == NULL || read_client(record, message->client, &revoked) != QH_OK) {
        return QH_ECORRUPT;
    }
    return directory_add_succession(build->directory, &revoked, message);
}

static void count_revision(struct directory *directory, const struct store_record *record)
{
    directory->nodes_revision = number_max(directory->nodes_revision, record->mod_revision);
}

static enum qh_err add_node(struct build *build, const struct store_record *record,
                            const void *opened)
{
    const Qhrec__Node *message = opened;
    struct directory_node node = {0};
    struct record_key key = record_key_node(message->raft_id);

    if (bytes_compare(record_key_bytes(&key), record->key) != 0 ||
        !directory_copy_text(node.name, sizeof node.name, message->name) ||
        !directory_copy_text(node.region, sizeof node.region, message->region) ||
        !directory_copy_text(node.peer_host, sizeof node.peer_host, message->peer_host) ||
        !directory_copy_text(node.client_host, sizeof node.client_host, message->client_host) ||
        message->peer_port > UINT16_MAX || message->client_port > UINT16_MAX) {
        return QH_ECORRUPT;
    }
    node.raft_id = message->raft_id;
    node.kind = wire_kind(&message->base);
    node.drained = message->drained;
    node.drain_id = message->drain_id;
    /* An older build keeps the mark when it promotes the node. */
    node.vote_moved = message->vote_moved && !node_kind_votes(wire_kind(&message->base));
    node.peer_port = (uint16_t)message->peer_port;
    node.client_port = (uint16_t)message->client_port;
    node.format = message->format > 0 ? message->format : 1;
    node.abilities = message->abilities;
    node.has_pin = directory_copy_bytes(node.pin, sizeof node.pin, message->pin);
    node.certificate_ends_unix_s = message->certificate_ends_unix_s;
    build->directory->nodes[build->directory->node_count++] = node;
    count_revision(build->directory, record);
    return QH_OK;
}

static enum qh_err add_issuer(struct build *build, const struct store_record *record,
                              const void *opened)
{
    const Qhrec__Issuer *message = opened;

    return directory_id_is_key(record->key, message->id)
               ? directory_add_issuer(build->directory, message)
               : QH_ECORRUPT;
}

static enum qh_err add_user(struct build *build, const struct store_record *record,
                            const void *message)
{
    struct directory *directory = build->directory;
    struct directory_user user = {0};
    enum qh_err err;

    if (!directory_read_user(record, message, &user)) {
        return QH_ECORRUPT;
    }
    if (directory_has_ended(directory, &user)) {
        return QH_OK;
    }
    err = directory_read_access(directory, message, &user);
    if (err == QH_OK) {
        directory_follow_successions(directory, &user);
        directory->users[directory->user_count++] = user;
        directory_note_owner(directory, &user);
    }
    return err;
}

static enum qh_err add_removed(struct build *build, const struct store_record *record,
                               const void *message)
{
    struct directory *directory = build->directory;
    const Qhrec__RemovedNode *from = message;
    struct directory_removed removed = {.raft_id = from->raft_id, .kind = wire_kind(&from->base)};
    struct record_key key = record_key_removed(from->raft_id);

    if (bytes_compare(record_key_bytes(&key), record->key) != 0 ||
        !directory_copy_text(removed.name, sizeof removed.name, from->name)) {
        return QH_ECORRUPT;
    }
    directory->removed[directory->removed_count++] = removed;
    count_revision(directory, record);
    return QH_OK;
}

/* ---- scanning ---- */

/* Returns NULL if the record does not open, which is counted, or if there is no memory, which ends
 * the build. */
static ProtobufCMessage *open_record(struct build *build, const struct store_record *record,
                                     const ProtobufCMessageDescriptor *type)
{
    ProtobufCMessage *message = NULL;
    enum qh_err err = record_open(build->keyring, record->key, record->value, type, &message);

    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        build->err = err;
    } else if (err != QH_OK) {
        build->directory->damaged++;
    }
    return message;
}

static void note_result(struct build *build, enum qh_err err)
{
    if (err == QH_ECORRUPT) {
        build->directory->damaged++;
    } else if (err != QH_OK) {
        build->err = err;
    }
}

static bool visit(void *data, const struct store_record *record)
{
    struct build *build = data;
    MESSAGE_SCOPED ProtobufCMessage *message = open_record(build, record, build->list.type);

    if (message != NULL) {
        note_result(build, build->list.add(build, record, message));
    }
    return build->err == QH_OK;
}

/* Allocate memory for all records under "@letter/", and for at least one, so that NULL means that
 * there is no memory. */
static void *room_for(struct build *build, const char *letter, size_t size)
{
    void *room = calloc(record_count(build->store, record_prefix(letter)) + 1, size);

    if (room == NULL) {
        build->err = QH_ENOMEM;
    }
    return room;
}

static void scan(struct build *build, struct list list)
{
    build->list = list;
    if (build->err == QH_OK) {
        record_scan(build->store, record_prefix(list.letter), visit, build);
    }
}

static bool find_record(const struct build *build, struct record_key key,
                        struct store_record *ret_record)
{
    return build->err == QH_OK && store_get(build->store, record_key_bytes(&key), ret_record);
}

static void load_settings(struct build *build)
{
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (find_record(build, record_key_settings(), &record)) {
        message = open_record(build, &record, &qhrec__settings__descriptor);
    }
    if (message != NULL && !read_settings((const Qhrec__Settings *)message, build->directory)) {
        /* Leave out all settings. Without a verifier, nobody can log in as SO. */
        build->directory->partitions_max = 0;
        memset(&build->directory->so, 0, sizeof build->directory->so);
        build->directory->damaged++;
    }
}

static void load_former(struct build *build)
{
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (find_record(build, record_key_former(), &record)) {
        message = open_record(build, &record, &qhrec__former__descriptor);
    }
    if (message != NULL) {
        note_result(build, former_new((const Qhrec__Former *)message,
                                      keyring_cluster(build->keyring), &build->directory->former));
    }
}

/* A record that does not open counts as missing. Then only the oldest format is written, which all
 * nodes can read. */
static void load_format(struct build *build)
{
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    const Qhrec__Format *format;

    build->directory->format = 1;
    if (find_record(build, record_key_format(), &record)) {
        message = open_record(build, &record, &qhrec__format__descriptor);
    }
    format = (const Qhrec__Format *)message;
    if (format != NULL && format->writable > 0) {
        build->directory->format = format->writable;
        build->directory->hold = (struct directory_hold){.held = format->held,
                                                         .released = format->released,
                                                         .abilities = format->abilities,
                                                         .ready_unix_s = format->ready_unix_s};
    }
}

/* A record of failed logins that does not open counts as locked. Otherwise somebody could damage it
 * to guess without a limit. Unlocking the role replaces the record. */
static void load_logins(struct build *build, const uint8_t partition[PARTITION_ID_SIZE],
                        uint32_t number, struct directory_role *role)
{
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (!find_record(build, record_key_logins(partition, number), &record)) {
        return;
    }
    message = open_record(build, &record, &qhrec__logins__descriptor);
    if (message == NULL || logins_read((const Qhrec__Logins *)message, &role->logins) != QH_OK) {
        build->directory->damaged += message != NULL;
        memset(&role->logins, 0, sizeof role->logins);
        role->logins.failed = UINT32_MAX;
        role->logins.blocked_until_unix_ms = LOGINS_FOREVER;
    }
    role->logins.revision = record.mod_revision;
}

static void load_all_logins(struct build *build)
{
    static const uint8_t cluster[PARTITION_ID_SIZE];
    struct directory *directory = build->directory;

    load_logins(build, cluster, HSM_ROLE_SO, &directory->so);
    for (unsigned i = 0; i < directory->partition_count; i++) {
        struct directory_partition *partition = &directory->partitions[i];

        for (uint32_t role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
            load_logins(build, partition->id, role, &partition->roles[role]);
        }
    }
    for (unsigned i = 0; i < directory->user_count; i++) {
        struct directory_user *user = &directory->users[i];

        load_logins(build, user->id, (uint32_t)user->role, &user->auth);
    }
}

static int client_order(const void *left, const void *right)
{
    const struct directory_client *one = left, *two = right;

    return memcmp(one->fingerprint, two->fingerprint, FINGERPRINT_SIZE);
}

static int fingerprint_order(const void *fingerprint, const void *element)
{
    const struct directory_certificate *certificate = element;

    return memcmp(fingerprint, certificate->fingerprint, FINGERPRINT_SIZE);
}

static int certificate_order(const void *left, const void *right)
{
    return fingerprint_order(((const struct directory_certificate *)left)->fingerprint, right);
}

static void add_certificate(struct directory *directory, const uint8_t *fingerprint,
                            unsigned client, bool old)
{
    struct directory_certificate *certificate =
        &directory->certificates[directory->certificate_count++];

    memcpy(certificate->fingerprint, fingerprint, FINGERPRINT_SIZE);
    certificate->client = client;
    certificate->old = old;
}

/* Sort the clients, and make their index. */
static QH_RESULT list_certificates(struct directory *directory)
{
    qsort(directory->clients, directory->client_count, sizeof *directory->clients, client_order);
    directory->certificates =
        calloc(2u * (size_t)directory->client_count + 1u, sizeof *directory->certificates);
    if (directory->certificates == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; i < directory->client_count; i++) {
        const struct directory_client *client = &directory->clients[i];

        add_certificate(directory, client->fingerprint, i, false);
        if (client->old_ends_unix_s > 0) {
            add_certificate(directory, client->old_fingerprint, i, true);
        }
    }
    qsort(directory->certificates, directory->certificate_count, sizeof *directory->certificates,
          certificate_order);
    return QH_OK;
}

/* Load the records that need the cluster key. */
static QH_RESULT load_sealed(struct build *build)
{
    struct directory *directory = build->directory;

    directory->partitions = room_for(build, "p", sizeof *directory->partitions);
    directory->clients = room_for(build, "a", sizeof *directory->clients);
    directory->users = room_for(build, "w", sizeof *directory->users);
    load_settings(build);
    load_former(build);
    scan(build, (struct list){"p", &qhrec__partition__descriptor, add_partition});
    scan(build, (struct list){"a", &qhrec__client__descriptor, add_client});
    scan(build, (struct list){"f", &qhrec__revoked_gateway__descriptor, add_succession});
    scan(build, (struct list){"t", &qhrec__issuer__descriptor, add_issuer});
    scan(build, (struct list){"w", &qhrec__user__descriptor, add_user});
    load_all_logins(build);
    return build->err == QH_OK ? list_certificates(directory) : build->err;
}

QH_RESULT directory_build(const struct keyring *keyring, const struct store *store,
                          struct directory **ret_directory)
{
    struct directory *directory = calloc(1, sizeof *directory);
    struct build build = {.keyring = keyring, .store = store, .directory = directory};

    if (directory == NULL) {
        return QH_ENOMEM;
    }
    directory->revision = store_revision(store);
    directory->nodes = room_for(&build, "n", sizeof *directory->nodes);
    directory->removed = room_for(&build, "x", sizeof *directory->removed);
    scan(&build, (struct list){"n", &qhrec__node__descriptor, add_node});
    scan(&build, (struct list){"x", &qhrec__removed_node__descriptor, add_removed});
    load_format(&build);
    directory->frozen = record_count(store, record_key_freeze()) > 0;
    if (build.err == QH_OK && keyring != NULL) {
        build.err = load_sealed(&build);
    }
    if (build.err != QH_OK) {
        directory_free(directory);
        return build.err;
    }
    directory->nodes_revision += ((uint64_t)directory->node_count + directory->removed_count) << 48;
    *ret_directory = directory;
    return QH_OK;
}

void directory_free(struct directory *directory)
{
    if (directory == NULL) {
        return;
    }
    for (unsigned i = 0; i < directory->partition_count; i++) {
        free_keys(&directory->partitions[i]);
        buffer_free(&directory->partitions[i].marked);
    }
    for (unsigned i = 0; i < directory->user_count; i++) {
        directory_free_credentials(&directory->users[i]);
        free(directory->users[i].rights);
    }
    directory_free_issuers(directory);
    directory_free_successions(directory);
    former_free(directory->former);
    free(directory->partitions);
    free(directory->clients);
    free(directory->users);
    free(directory->certificates);
    free(directory->nodes);
    free(directory->removed);
    free(directory);
}

/* ---- finding ---- */

static int partition_order(const void *id, const void *element)
{
    return memcmp(id, ((const struct directory_partition *)element)->id, PARTITION_ID_SIZE);
}

const struct directory_partition *directory_partition(const struct directory *directory,
                                                      const uint8_t id[PARTITION_ID_SIZE])
{
    if (directory->partition_count == 0) {
        return NULL;
    }
    return bsearch(id, directory->partitions, directory->partition_count,
                   sizeof *directory->partitions, partition_order);
}

const struct directory_partition *directory_partition_by_name(const struct directory *directory,
                                                              const char *name)
{
    for (unsigned i = 0; i < directory->partition_count; i++) {
        if (strcmp(directory->partitions[i].name, name) == 0) {
            return &directory->partitions[i];
        }
    }
    return NULL;
}

static struct directory_certificate *find_certificate(const struct directory *directory,
                                                      const uint8_t *fingerprint)
{
    if (directory->certificate_count == 0) {
        return NULL;
    }
    return bsearch(fingerprint, directory->certificates, directory->certificate_count,
                   sizeof *directory->certificates, fingerprint_order);
}

const struct directory_client *directory_client_of(const struct directory *directory,
                                                   const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    const struct directory_certificate *certificate = find_certificate(directory, fingerprint);

    return certificate != NULL ? &directory->clients[certificate->client] : NULL;
}

const struct directory_client *directory_client(const struct directory *directory,
                                                const uint8_t fingerprint[FINGERPRINT_SIZE])
{
    struct directory_certificate *certificate = find_certificate(directory, fingerprint);

    if (certificate == NULL) {
        return NULL;
    }
    /* This runs for every request. Threads share the cache line as long as none of them writes to
     * it. */
    if (!atomic_load_explicit(&certificate->asked, memory_order_relaxed)) {
        atomic_store_explicit(&certificate->asked, true, memory_order_relaxed);
    }
    return &directory->clients[certificate->client];
}

bool directory_certificate_asked(const struct directory *directory, unsigned index)
{
    atomic_bool *asked = &directory->certificates[index].asked;

    return atomic_load_explicit(asked, memory_order_relaxed) &&
           atomic_exchange_explicit(asked, false, memory_order_relaxed);
}

void directory_keep_asked(const struct directory *directory, const struct directory *before)
{
    for (unsigned i = 0; i < before->certificate_count; i++) {
        if (directory_certificate_asked(before, i)) {
            (void)directory_client(directory, before->certificates[i].fingerprint);
        }
    }
}

const struct directory_client *directory_client_by_name(const struct directory *directory,
                                                        const char *name)
{
    for (unsigned i = 0; i < directory->client_count; i++) {
        if (strcmp(directory->clients[i].name, name) == 0) {
            return &directory->clients[i];
        }
    }
    return NULL;
}

uint64_t directory_client_ends_unix_s(const struct directory_client *client)
{
    return client->certificate_ends_unix_s > 0 ? client->certificate_ends_unix_s
                                               : client->enrolled_unix_s + PKI_LEAF_DAYS * 86400u;
}

const struct directory_node *directory_node(const struct directory *directory, uint64_t raft_id)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        if (directory->nodes[i].raft_id == raft_id) {
            return &directory->nodes[i];
        }
    }
    return NULL;
}

const struct directory_node *directory_node_by_name(const struct directory *directory,
                                                    const char *name)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        if (strcmp(directory->nodes[i].name, name) == 0) {
            return &directory->nodes[i];
        }
    }
    return NULL;
}

bool directory_is_removed(const struct directory *directory, uint64_t raft_id)
{
    for (unsigned i = 0; i < directory->removed_count; i++) {
        if (directory->removed[i].raft_id == raft_id) {
            return true;
        }
    }
    return false;
}

unsigned directory_client_roles(const struct directory_client *client,
                                const uint8_t partition[PARTITION_ID_SIZE])
{
    if (client->partition_count == 0) {
        return client->roles[0];
    }
    for (unsigned i = 0; i < client->partition_count; i++) {
        if (memcmp(client->partitions[i], partition, PARTITION_ID_SIZE) == 0) {
            return client->roles[i];
        }
    }
    return 0;
}

bool directory_client_may(const struct directory_client *client,
                          const uint8_t partition[PARTITION_ID_SIZE])
{
    return directory_client_roles(client, partition) != 0;
}

unsigned directory_guarded(const struct directory *directory)
{
    return directory->approvals_needed > 0 ? effect_guarded(directory->approval_kinds) : 0;
}

bool directory_concerns(struct bytes record_key)
{
    static const uint8_t letters[] = {'n', 'x', 'a', 'f', 'p', 'l', 't', 'w'};
    static struct record_key (*const singles[])(void) = {record_key_settings, record_key_format,
                                                         record_key_former, record_key_freeze};

    if (record_key.size < 2 || record_key.base[1] != '/') {
        return false;
    }
    for (size_t i = 0; record_key.base[0] == 'c' && i < sizeof singles / sizeof *singles; i++) {
        struct record_key single = singles[i]();

        if (bytes_compare(record_key, record_key_bytes(&single)) == 0) {
            return true;
        }
    }
    return memchr(letters, record_key.base[0], sizeof letters) != NULL;
}
