/* The sentences about nodes and the settings of the cluster. */
#include "node/approval/sentence_private.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "crypto/recovery/recovery.h"
#include "hsm/join_token.h"
#include "wire/effect.h"
#include "wire/frame.h"
#include "wire/kind.h"

/* ---- nodes ---- */

/* Returns NULL if there is no such node. */
static const struct directory_node *say_node(struct draft *draft, const char *name)
{
    const struct directory_node *node = directory_node_by_name(draft->directory, name);

    if (node == NULL) {
        phrase_unknown(draft);
        return NULL;
    }
    SAY(draft, "the %s node ", node_kind_label(node->kind));
    approval_text_name(draft->text, name);
    SAY(draft, " (raft id %" PRIu64 ")", node->raft_id);
    return node;
}

static void say_token(struct draft *draft, const char *name, enum node_kind kind,
                      uint32_t lifetime_s)
{
    SAY(draft, "make a token with which ");
    if (name[0] == '\0') {
        SAY(draft, "any node");
    } else {
        SAY(draft, "a node named ");
        approval_text_name(draft->text, name);
    }
    SAY(draft, " can join within ");
    approval_text_duration(draft->text, lifetime_s > 0 ? lifetime_s : JOIN_TOKEN_LIFETIME_S);
    if (!node_kind_votes(kind)) {
        SAY(draft, " as a replica without a vote,");
    }
    SAY(draft, node_kind_has_master_key(kind) ? " and get the master key, which opens all keys"
                                              : " as a witness, which votes and gets no keys");
}

void sentence_token_create(struct draft *draft)
{
    const Quadhsm__TokenCreate *create = draft->message->token_create;

    say_token(draft, create->node, wire_kind(&create->base), create->lifetime_s);
}

void sentence_node_remove(struct draft *draft)
{
    SAY(draft, "remove ");
    (void)say_node(draft, draft->message->node_remove->node);
    SAY(draft, " from the cluster for good");
}

void sentence_node_replace(struct draft *draft)
{
    const Quadhsm__NodeReplace *replace = draft->message->node_replace;
    const struct directory_node *node;

    SAY(draft, "remove ");
    node = say_node(draft, replace->node);
    if (node != NULL) {
        SAY(draft, " from the cluster for good, and ");
        say_token(draft, node->name, node_kind_joining(node->kind), replace->lifetime_s);
    }
}

void sentence_node_drain(struct draft *draft)
{
    const Quadhsm__NodeDrain *drain = draft->message->node_drain;

    SAY(draft, drain->undo ? "end the drain of " : "drain ");
    (void)say_node(draft, drain->node);
    SAY(draft,
        drain->undo ? ", so that it serves clients again" : ", so that it serves no clients");
}

/* ---- votes and the leader ---- */

void sentence_node_promote(struct draft *draft)
{
    SAY(draft, "give a vote to ");
    (void)say_node(draft, draft->message->node_promote->node);
}

void sentence_node_demote(struct draft *draft)
{
    SAY(draft, "take the vote from ");
    (void)say_node(draft, draft->message->node_demote->node);
    SAY(draft, ", so that no change waits for its disk");
}

void sentence_cluster_repair(struct draft *draft)
{
    uint32_t after_s = draft->message->cluster_repair->after_s;

    if (after_s == 0) {
        SAY(draft, "switch repair off, so that only officers move votes");
        return;
    }
    SAY(draft, "let the leader move votes without further approvals: from a voter that has been "
               "silent, or from a region that has had half of the votes, for ");
    approval_text_duration(draft->text, after_s);
}

void sentence_cluster_prefer(struct draft *draft)
{
    const Quadhsm__ClusterPrefer *prefer = draft->message->cluster_prefer;

    if (prefer->n_regions == 0) {
        SAY(draft, "prefer no region for the leader");
    }
    for (size_t i = 0; i < prefer->n_regions; i++) {
        SAY(draft, i == 0 ? "keep the leader in the region " : ", else in ");
        approval_text_name(draft->text, prefer->regions[i]);
    }
}

/* ---- limits ---- */

static uint64_t partitions_max_of(const struct directory *directory)
{
    return directory->partitions_max;
}

static uint64_t store_max_mib_of(const struct directory *directory)
{
    return directory->store_size_max >> 20;
}

static uint64_t audit_events_of(const struct directory *directory)
{
    return directory->audit_events_max;
}

static uint64_t audit_officer_events_of(const struct directory *directory)
{
    return directory->audit_officer_events_max;
}

/* The limits in ClusterLimits. Each has 32 bits, and 0 leaves its limit unchanged. */
static const struct limit {
    const char *field, *what, *unit;
    size_t offset;
    uint64_t (*old)(const struct directory *directory);
} limits[] = {
#define LIMIT(field, what, unit)                                                \
    {                                                                           \
#field, what, unit, offsetof(Quadhsm__ClusterLimits, field), field##_of \
    }
    LIMIT(partitions_max, "partitions", ""),
    LIMIT(store_max_mib, "the size of the store", " MiB"),
    LIMIT(audit_events, "the events that the audit trail keeps", ""),
    LIMIT(audit_officer_events, "the older events of officers that the audit trail keeps", ""),
};
#define LIMITS (sizeof limits / sizeof limits[0])

bool sentence_is_limit(const char *field)
{
    for (size_t i = 0; i < LIMITS; i++) {
        if (strcmp(limits[i].field, field) == 0) {
            return true;
        }
    }
    return false;
}

void sentence_cluster_limits(struct draft *draft)
{
    SAY(draft, "change the limits of the cluster: ");
    for (const struct limit *limit = limits; limit < limits + LIMITS; limit++) {
        uint32_t value;

        memcpy(&value, (const uint8_t *)draft->message->cluster_limits + limit->offset,
               sizeof value);
        if (value != 0) {
            phrase_clause(draft);
            SAY(draft, "%s from %" PRIu64 "%s to %" PRIu32 "%s", limit->what,
                limit->old(draft->directory), limit->unit, value, limit->unit);
        }
    }
    if (draft->message->cluster_limits->drop_unexported) {
        phrase_clause(draft);
        SAY(draft, "also drop events that were never exported");
    }
    phrase_end_clauses(draft);
}

void sentence_monitor_set(struct draft *draft)
{
    SAY(draft, "switch the monitor role from %s to %s",
        draft->directory->monitor_off ? "off" : "on",
        draft->message->monitor_set->off ? "off" : "on");
}

/* ---- backups and unlocking ---- */

/* Only the id of the key appears, as on its sheets. Anybody who knows the public half of a recovery
 * secret can make an unsigned backup that opens with the secret. */
static void say_key_id(struct draft *draft, const uint8_t key[RECOVERY_PUBLIC_SIZE])
{
    uint8_t id[RECOVERY_ID_SIZE];
    char text[RECOVERY_ID_ROOM];

    recovery_id(key, id);
    recovery_id_text(id, text);
    SAY(draft, "%s", text);
}

static void say_keep(struct draft *draft, uint32_t keep_s)
{
    if (keep_s > 0) {
        approval_text_duration(draft->text, keep_s);
    } else {
        SAY(draft, "no time at all");
    }
}

void sentence_backup_settings(struct draft *draft)
{
    const Quadhsm__BackupSettings *settings = draft->message->backup_settings;

    if (settings->key.len > 0) {
        phrase_clause(draft);
        SAY(draft, "change the recovery secret, which opens all keys in new backups, from ");
        if (draft->directory->has_backup_key) {
            say_key_id(draft, draft->directory->backup_key);
        } else {
            SAY(draft, "none");
        }
        SAY(draft, " to ");
        say_key_id(draft, settings->key.data);
    }
    if (settings->keep_case == QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S) {
        phrase_clause(draft);
        SAY(draft, "change how long deleted keys and partitions are kept from ");
        say_keep(draft, draft->directory->keep_s);
        SAY(draft, " to ");
        say_keep(draft, settings->keep_s);
    }
    phrase_end_clauses(draft);
}

static void say_shares(struct draft *draft, ProtobufCBinaryData key, uint32_t needed,
                       uint32_t shares)
{
    if (key.len != RECOVERY_PUBLIC_SIZE) {
        SAY(draft, "none");
        return;
    }
    SAY(draft, "the set ");
    say_key_id(draft, key.data);
    SAY(draft, " (%" PRIu32 " of %" PRIu32 ")", needed, shares);
}

static void say_old_shares(struct draft *draft)
{
    struct record_key key = record_key_unlock();
    ProtobufCMessage *message;
    const Quadhsm__UnlockShares *old;
    enum qh_err err = record_load(view_keyring(draft->request->node->view), draft->store, &key,
                                  &quadhsm__unlock_shares__descriptor, &message, NULL);

    if (err != QH_OK) {
        SAY(draft, "none");
        draft->err = err == QH_ENOTFOUND ? draft->err : err;
        return;
    }
    old = (const Quadhsm__UnlockShares *)message;
    say_shares(draft, old->share_key, old->needed, old->shares);
    wire_message_free(message);
}

void sentence_unlock_policy(struct draft *draft)
{
    const Quadhsm__UnlockPolicy *policy = draft->message->unlock_policy;

    if (policy->share_key.len > 0 || policy->drop_shares) {
        phrase_clause(draft);
        SAY(draft, "change the shares that open the master key from ");
        say_old_shares(draft);
        SAY(draft, " to ");
        say_shares(draft, policy->share_key, policy->needed, policy->shares);
    }
    if (policy->members != QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_KEEP) {
        phrase_clause(draft);
        SAY(draft, "switch the unlocking of restarted nodes by running members from %s to %s",
            draft->directory->unlock_by_member ? "on" : "off",
            policy->members == QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW ? "on" : "off");
    }
    phrase_end_clauses(draft);
}

/* ---- the policy on approvals ---- */

/* The kinds have the names of `quadhsm approval policy --for`: APPROVAL_DELETE is "delete". */
static void say_policy(struct draft *draft, unsigned needed, unsigned kinds)
{
    const ProtobufCEnumDescriptor *type = &quadhsm__approval_kind__descriptor;
    const char *between = "";

    if (needed == 0) {
        SAY(draft, "off");
        return;
    }
    SAY(draft, "%u signature%s needed (for ", needed, needed == 1 ? "" : "s");
    for (unsigned i = 0; i < type->n_values; i++) {
        if ((kinds & (1u << type->values[i].value)) == 0) {
            continue;
        }
        SAY(draft, "%s", between);
        for (const char *at = strchr(type->values[i].name, '_') + 1; *at != '\0'; at++) {
            SAY(draft, "%c", tolower((unsigned char)*at));
        }
        between = ", ";
    }
    SAY(draft, ")");
}

/* The answer has the policy with the kinds that the request implies. */
void sentence_approval_policy(struct draft *draft)
{
    const Quadhsm__ApprovalPolicy *after = draft->request->response->approvals->policy;

    SAY(draft, "change the policy on approvals from ");
    say_policy(draft, draft->directory->approvals_needed,
               effect_kinds_in_force(draft->directory->approval_kinds));
    SAY(draft, " to ");
    say_policy(draft, after->needed, after->kinds);
    if (after->needed == 0) {
        SAY(draft, ", so that one security officer can do everything alone");
    } else if (draft->message->approval_policy->all) {
        SAY(draft, ", even if that needs all officers and none can be replaced");
    }
}

/* A cancellation ignores the fields of a signature, and a signature needs no approval. */
void sentence_approval_sign(struct draft *draft)
{
    if (!draft->message->approval_sign->cancel) {
        phrase_unknown(draft);
    }
    SAY(draft, "cancel the approval ");
    approval_text_hex(draft->text, wire_span(draft->message->approval_sign->id));
    SAY(draft, " with the signatures that it has");
}
