/* Reads from the records what the invariants depend on, and judges it. */
#include "hsm/invariants.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "crypto/pki/pki.h"
#include "crypto/recovery/recovery.h"
#include "proto/quadhsm.pb-c.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define MAKE_SHARES "make shares with `quadhsm cluster unlock-shares --need M --of N --out DIR`"
#define OLDER_BACKUP "restore a backup from before the damage with `quadhsm backup restore FILE`"

static const struct invariants_rule rules[BREACHES] = {
    [BREACH_NO_SETTINGS] = {INVARIANT_RESTORE, "the cluster would have no settings",
                            "the cluster's settings are damaged, so its backups cannot be restored",
                            OLDER_BACKUP},
    [BREACH_NO_AUTHORITY] = {INVARIANT_RESTORE, "the cluster would have no certificate authority",
                             "the cluster's certificate authority is damaged, so its backups "
                             "cannot be restored",
                             OLDER_BACKUP},
    [BREACH_RECOVERY_KEY] = {INVARIANT_RESTORE,
                             "no recovery secret belongs to this public key, so nothing would open "
                             "a backup: make one with `quadhsm backup secret --out FILE`",
                             "no recovery secret belongs to the key that seals new backups",
                             "run `quadhsm backup secret --replace --out FILE`"},
    [BREACH_NO_DATA_NODE] =
        {INVARIANT_UNLOCK, "no other node has the keys: join another hsm node first",
         "no member of the cluster has the keys",
         "make a backup while this node runs, and restore it with `quadhsm backup restore FILE`"},
    [BREACH_ALL_NODES_NEED_SHARES] =
        {INVARIANT_UNLOCK,
         "all nodes would have unlock.method member, and without shares nobody could unlock them "
         "after all were down: " MAKE_SHARES " and keep them, or first give each node another "
         "method with `quadhsm node rekey` and restart it",
         "nothing unlocks any node after a restart",
         "keep the nodes running, and " MAKE_SHARES " at once"},
    [BREACH_A_NODE_NEEDS_SHARES] =
        {INVARIANT_UNLOCK,
         "a node would have unlock.method member, and without shares nobody could unlock it after "
         "a restart: " MAKE_SHARES " and keep them, or first give that node another method",
         "nothing unlocks the nodes with unlock.method member after a restart", MAKE_SHARES},
    [BREACH_MEMBERS_NEED_SHARES] =
        {INVARIANT_UNLOCK,
         "without shares, nobody could unlock the nodes after all of them were down: " MAKE_SHARES
         ", and keep them as long as members give the key",
         "members give each other the key, but there are no shares", MAKE_SHARES},
    [BREACH_NO_OFFICER] =
        {INVARIANT_ADMINISTER,
         "it is the last security officer, and nobody could manage the cluster any more: add "
         "another one first, with `quadhsm user add NAME --role so`",
         "nobody can log in as security officer",
         "set a password with the recovery secret: `quadhsm role reset`"},
    [BREACH_TOO_FEW_APPROVERS] =
        {INVARIANT_ADMINISTER,
         "the policy would need more approvals than there are officers with a key of their own, so "
         "nobody could fulfil it: first add an officer with `quadhsm user add NAME --role so --key "
         "FILE`, or let `quadhsm approval policy` ask for fewer",
         "the policy needs more approvals than there are officers with a key of their own",
         "restore a backup that has enough officers with `quadhsm backup restore FILE`"},
    [BREACH_NO_ADMINISTRATOR] = {INVARIANT_ADMINISTER,
                                 "it is the last administrator, and nobody could manage the "
                                 "cluster any more: enroll another one first",
                                 "no client is enrolled as an administrator",
                                 "run `quadhsm client enroll NAME --admin --control SOCKET --out "
                                 "DIR` on the machine of a node"},
    [BREACH_WITNESS_MAJORITY] =
        {INVARIANT_QUORUM,
         "witnesses, which have no keys, would be a majority: first remove a witness with `quadhsm "
         "node remove NAME`, promote a replica, or join another hsm node and wait until it votes",
         "witnesses are a majority, and can confirm a change that no other node has",
         "remove a witness with `quadhsm node remove NAME`, or join another hsm node"},
};

const struct invariants_rule *invariants_rule(enum invariants_breach breach)
{
    QH_ASSERT((unsigned)breach < BREACHES);
    return &rules[breach];
}

const char *invariants_name(enum invariant invariant)
{
    static const char *const names[] = {"unlock", "administer", "restore", "quorum"};

    QH_ASSERT((unsigned)invariant < sizeof names / sizeof names[0]);
    return names[invariant];
}

int invariants_surplus(enum node_kind kind)
{
    return !node_kind_votes(kind) ? 0 : node_kind_has_master_key(kind) ? -1 : 1;
}

/* ---- the records after a transaction ---- */

struct facts {
    bool settings, authority, recovery_key_broken;
    bool shares, members_give_key;
    bool data_node, node_needs_shares, node_unlocks_itself;
    int witness_surplus;
    bool officer, administrator;
    unsigned approvals_needed;
    unsigned approver_count; /* officers with different keys; at most approvals_needed */
    uint8_t approvers[APPROVAL_OFFICERS_MAX][crypto_generichash_BYTES];
};

/* The store as it will be after the writes, and what was read from it so far. */
struct survey {
    const struct keyring *keyring;
    const struct store *store;
    const struct txn_write *writes;
    unsigned write_count;
    struct facts facts;
    struct invariants_compares compares;
    struct record_key data_node; /* the one that the facts rely on */
    enum qh_err err;
};

/* The write that decides what becomes of @key, or NULL. */
static const struct txn_write *last_write(const struct survey *survey, struct bytes key)
{
    for (unsigned i = survey->write_count; i > 0; i--) {
        if (bytes_compare(survey->writes[i - 1].key, key) == 0) {
            return &survey->writes[i - 1];
        }
    }
    return NULL;
}

static bool find_value(const struct survey *survey, struct bytes key, struct bytes *ret_value)
{
    const struct txn_write *write = last_write(survey, key);
    struct store_record record;

    if (write != NULL && write->kind == TXN_PUT) {
        *ret_value = write->value;
        return true;
    }
    if (write != NULL || !store_get(survey->store, key, &record)) {
        return false;
    }
    *ret_value = record.value;
    return true;
}

/* Returns NULL if the record is missing or damaged. Owns: wire_message_free(). */
static ProtobufCMessage *open_record(struct survey *survey, struct bytes key,
                                     const ProtobufCMessageDescriptor *type)
{
    ProtobufCMessage *message = NULL;
    struct bytes value;
    enum qh_err err;

    if (!find_value(survey, key, &value)) {
        return NULL;
    }
    err = record_open(survey->keyring, key, value, type, &message);
    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        survey->err = err;
    }
    return message;
}

static bool has_prefix(struct bytes key, const char *letter)
{
    return key.size > 2 && key.base[0] == (uint8_t)letter[0] && key.base[1] == '/';
}

/* Returns false when it needs no further record. */
typedef bool (*record_reader)(struct survey *survey, struct bytes key);

struct scan {
    struct survey *survey;
    record_reader read;
    bool more;
};

static bool visit(void *data, const struct store_record *record)
{
    struct scan *scan = data;

    if (last_write(scan->survey, record->key) == NULL) {
        scan->more = scan->read(scan->survey, record->key);
    }
    return scan->more;
}

/* Read the records under "@letter/". The written ones come first, because they need no compare. */
static void scan(struct survey *survey, const char *letter, record_reader read)
{
    struct scan scan = {survey, read, true};

    for (unsigned i = 0; i < survey->write_count && scan.more; i++) {
        const struct txn_write *write = &survey->writes[i];

        if (has_prefix(write->key, letter) && last_write(survey, write->key) == write) {
            scan.more = read(survey, write->key);
        }
    }
    if (scan.more) {
        record_scan(survey->store, record_prefix(letter), visit, &scan);
    }
}

/* ---- what the facts rely on ---- */

static struct record_key copy_key(struct bytes key)
{
    struct record_key copy = {.size = key.size};

    QH_ASSERT(key.size <= sizeof copy.base); /* the record has opened under this key */
    memcpy(copy.base, key.base, key.size);
    return copy;
}

static void add_compare(struct survey *survey, enum txn_compare_kind kind, struct record_key key,
                        uint64_t argument)
{
    struct invariants_compares *compares = &survey->compares;

    QH_ASSERT(compares->count < INVARIANTS_COMPARES_MAX);
    compares->list[compares->count].kind = kind;
    compares->list[compares->count].key = key;
    compares->list[compares->count].argument = argument;
    compares->count++;
}

/* The record must stay as it is until the transaction is applied. */
static void rely_on(struct survey *survey, struct record_key key)
{
    struct store_record record;

    if (last_write(survey, record_key_bytes(&key)) == NULL &&
        store_get(survey->store, record_key_bytes(&key), &record)) {
        add_compare(survey, TXN_AT_REVISION, key, record.mod_revision);
    }
}

/* No record may be added under "@letter/" until the transaction is applied. */
static void rely_on_count(struct survey *survey, const char *letter)
{
    struct record_key prefix = record_prefix(letter);

    add_compare(survey, TXN_FEWER_THAN, prefix, record_count(survey->store, prefix) + 1);
}

/* ---- reading each kind of record ---- */

/* Nothing can be sealed to a point of small order. */
static bool is_recovery_key(ProtobufCBinaryData key)
{
    static const uint8_t scalar[crypto_scalarmult_SCALARBYTES] = {8};
    uint8_t product[crypto_scalarmult_BYTES];

    return key.len == RECOVERY_PUBLIC_SIZE && crypto_scalarmult(product, scalar, key.data) == 0;
}

static void read_settings(struct survey *survey)
{
    struct record_key key = record_key_settings();
    MESSAGE_SCOPED ProtobufCMessage *message =
        open_record(survey, record_key_bytes(&key), &qhrec__settings__descriptor);
    const Qhrec__Settings *settings = (const Qhrec__Settings *)message;
    struct facts *facts = &survey->facts;

    if (settings != NULL && settings->so != NULL) {
        facts->settings = true;
        facts->officer = settings->so->verifier[0] != '\0';
        facts->approvals_needed = settings->approvals_needed;
        facts->members_give_key = settings->unlock_by_member;
        facts->recovery_key_broken =
            settings->backup_key.len > 0 && !is_recovery_key(settings->backup_key);
        rely_on(survey, key);
    }
}

/* No change removes the authority, so nothing compares it. */
static void read_authority(struct survey *survey)
{
    struct record_key key = record_key_authority();
    MESSAGE_SCOPED ProtobufCMessage *message =
        open_record(survey, record_key_bytes(&key), &qhrec__authority__descriptor);
    const Qhrec__Authority *authority = (const Qhrec__Authority *)message;

    survey->facts.authority = authority != NULL && authority->key.len > 0 &&
                              pki_cert_valid(wire_span(authority->certificate));
}

static void read_shares(struct survey *survey)
{
    struct record_key key = record_key_unlock();
    MESSAGE_SCOPED ProtobufCMessage *message =
        open_record(survey, record_key_bytes(&key), &quadhsm__unlock_shares__descriptor);

    survey->facts.shares = message != NULL;
    if (survey->facts.shares) {
        rely_on(survey, key);
    } else { /* no further node may begin to need shares */
        rely_on_count(survey, "m");
    }
}

static bool read_node(struct survey *survey, struct bytes key)
{
    MESSAGE_SCOPED ProtobufCMessage *message = open_record(survey, key, &qhrec__node__descriptor);
    const Qhrec__Node *node = (const Qhrec__Node *)message;
    struct facts *facts = &survey->facts;

    if (node != NULL) {
        facts->witness_surplus += invariants_surplus(wire_kind(&node->base));
    }
    if (node != NULL && node_kind_has_master_key(wire_kind(&node->base))) {
        struct record_key member = record_key_member(node->raft_id);
        struct bytes value;
        bool needs_shares = find_value(survey, record_key_bytes(&member), &value);

        if (!facts->node_unlocks_itself) {
            survey->data_node = copy_key(key);
        }
        facts->data_node = true;
        facts->node_needs_shares |= needs_shares;
        facts->node_unlocks_itself |= !needs_shares;
    }
    return true;
}

static bool is_officer(const ProtobufCMessage *message)
{
    const Qhrec__User *user = (const Qhrec__User *)message;

    return user != NULL && user->auth != NULL && user->auth->role == HSM_ROLE_SO &&
           (user->auth->verifier[0] != '\0' || user->public_key.len > 0);
}

static bool lacks_approvers(const struct facts *facts)
{
    return facts->approver_count < facts->approvals_needed &&
           facts->approver_count < APPROVAL_OFFICERS_MAX;
}

/* Two officers with the same key count as one. Returns true if this one counts. */
static bool add_approver(struct facts *facts, ProtobufCBinaryData key)
{
    uint8_t *hash;

    if (key.len == 0 || !lacks_approvers(facts)) {
        return false;
    }
    hash = facts->approvers[facts->approver_count];
    (void)crypto_generichash(hash, crypto_generichash_BYTES, key.data, key.len, NULL, 0);
    for (unsigned i = 0; i < facts->approver_count; i++) {
        if (sodium_memcmp(facts->approvers[i], hash, crypto_generichash_BYTES) == 0) {
            return false;
        }
    }
    facts->approver_count++;
    return true;
}

static bool lacks_officers(const struct facts *facts)
{
    return !facts->officer || lacks_approvers(facts);
}

static bool read_user(struct survey *survey, struct bytes key)
{
    MESSAGE_SCOPED ProtobufCMessage *message = open_record(survey, key, &qhrec__user__descriptor);
    struct facts *facts = &survey->facts;

    if (is_officer(message) &&
        (add_approver(facts, ((const Qhrec__User *)message)->public_key) || !facts->officer)) {
        facts->officer = true;
        rely_on(survey, copy_key(key));
    }
    return lacks_officers(facts);
}

static bool is_administrator(const ProtobufCMessage *message)
{
    return message != NULL && ((const Qhrec__Client *)message)->admin;
}

/* An administrator's record is enough, because an officer can renew its certificate. */
static bool read_client(struct survey *survey, struct bytes key)
{
    MESSAGE_SCOPED ProtobufCMessage *message = open_record(survey, key, &qhrec__client__descriptor);

    if (is_administrator(message)) {
        survey->facts.administrator = true;
        rely_on(survey, copy_key(key));
    }
    return !survey->facts.administrator;
}

/* ---- judging ---- */

static unsigned find_breaches(struct survey *survey)
{
    const struct facts *facts = &survey->facts;

    read_settings(survey);
    read_authority(survey);
    read_shares(survey);
    scan(survey, "n", read_node);
    if (facts->data_node) {
        rely_on(survey, survey->data_node);
    }
    if (lacks_officers(facts)) {
        scan(survey, "w", read_user);
    }
    scan(survey, "a", read_client);

    const bool found[BREACHES] = {
        [BREACH_NO_SETTINGS] = !facts->settings,
        [BREACH_NO_AUTHORITY] = !facts->authority,
        [BREACH_RECOVERY_KEY] = facts->recovery_key_broken,
        [BREACH_NO_DATA_NODE] = !facts->data_node,
        [BREACH_ALL_NODES_NEED_SHARES] =
            !facts->shares && facts->node_needs_shares && !facts->node_unlocks_itself,
        [BREACH_A_NODE_NEEDS_SHARES] = !facts->shares && facts->node_needs_shares,
        [BREACH_MEMBERS_NEED_SHARES] = !facts->shares && facts->members_give_key,
        [BREACH_NO_OFFICER] = !facts->officer,
        [BREACH_TOO_FEW_APPROVERS] = facts->approver_count<
            facts->approvals_needed, [BREACH_NO_ADMINISTRATOR] = !facts->administrator,
            [BREACH_WITNESS_MAJORITY] = facts->witness_surplus> 0,
    };
    unsigned breaches = 0;

    for (unsigned i = 0; i < BREACHES; i++) {
        breaches |= found[i] ? 1u << i : 0u;
    }
    return breaches;
}

QH_RESULT invariants_check(const struct keyring *keyring, const struct store *store,
                           unsigned *ret_breaches)
{
    struct survey survey = {.keyring = keyring, .store = store};
    unsigned breaches = find_breaches(&survey);

    if (survey.err == QH_OK) {
        *ret_breaches = breaches;
    }
    return survey.err;
}

static bool is_key(struct bytes key, struct record_key other)
{
    return bytes_compare(key, record_key_bytes(&other)) == 0;
}

/* Can a write of @key break an invariant? Most changes are about keys, applications and their
 * users. They need no survey, and no compare that would make them conflict. */
static bool matters(struct survey *before, struct bytes key)
{
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;

    if (has_prefix(key, "w")) {
        message = open_record(before, key, &qhrec__user__descriptor);
        return is_officer(message);
    }
    if (has_prefix(key, "a")) {
        message = open_record(before, key, &qhrec__client__descriptor);
        return is_administrator(message);
    }
    return has_prefix(key, "n") || has_prefix(key, "m") || is_key(key, record_key_settings()) ||
           is_key(key, record_key_unlock()) || is_key(key, record_key_authority());
}

/* The breaches that @after has, and that @before does not have or has to a lesser degree. */
static unsigned find_new_breaches(struct survey *before, struct survey *after)
{
    unsigned breaches = find_breaches(after);
    unsigned old = find_breaches(before);

    if (after->facts.witness_surplus > before->facts.witness_surplus) {
        old &= ~(1u << BREACH_WITNESS_MAJORITY);
        /* No other node may join or be removed meanwhile. Each removal adds a record x/. */
        rely_on_count(after, "n");
        rely_on_count(after, "x");
    }
    return breaches & ~old;
}

QH_RESULT invariants_judge(const struct keyring *keyring, const struct store *store,
                           const struct txn_write *writes, unsigned count,
                           struct invariants_compares *ret_compares,
                           enum invariants_breach *ret_breach)
{
    struct survey before = {.keyring = keyring, .store = store};
    struct survey after = {
        .keyring = keyring, .store = store, .writes = writes, .write_count = count};
    unsigned breaches = 0, first = 0;

    while (first < count && !matters(&before, writes[first].key)) {
        first++;
    }
    if (first < count) {
        breaches = find_new_breaches(&before, &after);
    }
    if (before.err != QH_OK || after.err != QH_OK) {
        return before.err != QH_OK ? before.err : after.err;
    }
    if (breaches != 0) {
        *ret_breach = (enum invariants_breach)__builtin_ctz(breaches);
        return QH_EREFUSED;
    }
    *ret_compares = after.compares;
    return QH_OK;
}
