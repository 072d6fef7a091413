/* Finds what an operator has to do before it becomes a fault: certificates that end, clocks and
 * builds that differ, limits that come near, and backups that have stopped. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clocks.h"
#include "health/judge.h"
#include "health/roster.h"

#define DAY_S 86400u

/* Add a finding about the whole cluster. */
#define ADD(judge, kind, level, ...) \
    findings_add((judge)->findings, kind, level, FINDING_NO_NODE, __VA_ARGS__)

/* ---- certificates ---- */

/* The finding about the certificate that ends first. */
struct first {
    struct finding *finding; /* NULL: there is none */
    uint64_t ends_unix_s;
};

static void judge_certificate(const struct judge *judge, int node, uint64_t ends_unix_s,
                              const char *whose, const char *advice, struct first *first)
{
    uint64_t now_unix_s = judge->facts->now_unix_s;
    bool ended = ends_unix_s <= now_unix_s;
    uint64_t days = ended ? 0 : (ends_unix_s - now_unix_s) / DAY_S;
    enum finding_level level =
        ended ? FINDING_CRITICAL : judge_low(days, judge->limits->certificate_days);
    struct finding *finding;

    if (ends_unix_s == 0 || level == FINDING_OK) {
        return;
    }
    finding = findings_add(judge->findings, FINDING_CERTIFICATE, level, node,
                           ended ? "the certificate of %s has ended"
                                 : "the certificate of %s ends in %" PRIu64 " day%s",
                           whose, days, days == 1 ? "" : "s");
    findings_advise(finding, "%s", advice);
    if (first->finding == NULL || ends_unix_s < first->ends_unix_s) {
        *first = (struct first){finding, ends_unix_s};
    }
}

/* There is no finding after the end, because the cluster does not depend on this certificate. */
static void judge_owner(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    uint64_t days = (facts->owner_ends_unix_s - facts->now_unix_s) / DAY_S;

    if (facts->owner_ends_unix_s > facts->now_unix_s &&
        days < judge->limits->certificate_days.warning) {
        findings_advise(
            ADD(judge, FINDING_CERTIFICATE, FINDING_WARNING,
                "the owner's certificate of the authority ends in %" PRIu64 " day%s", days,
                days == 1 ? "" : "s"),
            "the cluster keeps working; if other programs verify its certificates with your chain, "
            "give them a renewed certificate for the same key, or the cluster's ca.crt");
    }
}

static void judge_certificates(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    char whose[NODE_NAME_LENGTH_MAX + 16u];
    struct first first = {0};

    judge_owner(judge);
    judge_certificate(judge, FINDING_NO_NODE, facts->authority_ends_unix_s,
                      "the cluster's authority",
                      "see the leader's log, because the leader renews it", &first);
    (void)snprintf(whose, sizeof(whose), "client %s", facts->client_ends);
    judge_certificate(judge, FINDING_NO_NODE, facts->client_ends_unix_s, whose,
                      "run `quadhsm client renew NAME --dir DIR`, or `quadhsm client revoke NAME` "
                      "if nobody uses it",
                      &first);
    for (unsigned i = 0; i < facts->node_count; i++) {
        (void)snprintf(whose, sizeof(whose), "node %.63s", facts->nodes[i].name);
        judge_certificate(judge, (int)i, facts->nodes[i].certificate_ends_unix_s, whose,
                          "see the log of that node, because the node renews it", &first);
    }
    if (first.finding != NULL) {
        findings_brief(first.finding, "%s", first.finding->what);
    }
}

static void judge_concerns(const struct judge *judge)
{
    static const struct {
        enum finding_kind kind;
        const char *advice;
    } rows[FACTS_CONCERNS] = {
        [FACTS_CREDENTIAL_ENDS] =
            {FINDING_CREDENTIAL_ENDS,
             "give the program a new one with `quadhsm credential add USER --role ROLE`, or run "
             "`quadhsm credential remove ID` if nobody uses it"},
        [FACTS_CREDENTIAL_WEAK] = {FINDING_CREDENTIAL_WEAK,
                                   "give the program a certificate with a stronger key, and run "
                                   "`quadhsm credential add USER --role ROLE --replace ID`"},
        [FACTS_CREDENTIAL_CLASH] =
            {FINDING_CREDENTIAL_CLASH,
             "one certificate or JWT fits both; run `quadhsm credential remove ID` for the wrong "
             "one, and see in which partition the program has keys"},
        [FACTS_ROTATION_OVERDUE] = {FINDING_ROTATION_OVERDUE,
                                    "`quadhsm key show KEY` with this id prints the name, and "
                                    "`quadhsm key rotate KEY` says why it fails"},
        [FACTS_GATEWAY_USERS] = {FINDING_GATEWAY_USERS,
                                 "see `quadhsm gateway revoked`; when a new gateway has the name, "
                                 "the partition's officer runs `quadhsm gateway reassign`, or ends "
                                 "this warning with its option --decline"},
        [FACTS_ISSUER_LATE] =
            {FINDING_ISSUER_LATE,
             "JWTs with a key that it lacks are refused; run `quadhsm issuer refresh` as its "
             "refresher, or name another one with `quadhsm issuer change NAME`"},
        [FACTS_COPY_FAILED] = {FINDING_BACKUP,
                               "correct the cause, then repeat the copy there: `systemctl start "
                               "quadhsm-backup`, the CronJob, or `quadhsm backup copy DIR`"},
    };

    for (unsigned i = 0; i < FACTS_CONCERNS; i++) {
        if (judge->facts->concerns.texts[i][0] != '\0') {
            findings_advise(
                ADD(judge, rows[i].kind, FINDING_WARNING, "%s", judge->facts->concerns.texts[i]),
                "%s", rows[i].advice);
        }
    }
}

static void judge_gateway(const struct judge *judge, const struct facts_gateway *gateway)
{
    char seen[FACTS_TEXT_ROOM];
    struct finding *finding =
        ADD(judge, FINDING_GATEWAY, FINDING_WARNING, "gateway %s is missing, %s", gateway->name,
            facts_gateway_seen(gateway, seen));

    findings_advise(finding,
                    "start quadhsm-gateway there and see its log; if it runs, its node may lag; if "
                    "it was retired, run `quadhsm client revoke %s`",
                    gateway->name);
    findings_brief(finding, "gateway %s missing", gateway->name);
}

/* ---- differences between the nodes ---- */

/* Return the time of the majority, relative to the clock of the node that gave the facts. */
static int64_t right_ms(const struct facts *facts)
{
    int64_t clocks[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].clock_known) {
            clocks[count++] = facts->nodes[i].clock_ms;
        }
    }
    return clocks_error(clocks, count);
}

static void judge_clocks(const struct judge *judge)
{
    int64_t right = right_ms(judge->facts);
    struct roster wrong = {0};

    for (unsigned i = 0; i < judge->facts->node_count; i++) {
        const struct facts_node *node = &judge->facts->nodes[i];
        int64_t ahead_ms = node->clock_ms - right;

        if (node->clock_known && !clocks_agree(ahead_ms)) {
            roster_add(&wrong, "%s is %" PRId64 " s %s", node->name,
                       (int64_t)llabs(ahead_ms) / 1000, ahead_ms > 0 ? "ahead" : "behind");
        }
    }
    if (wrong.length > 0) {
        findings_advise(
            ADD(judge, FINDING_CLOCKS, FINDING_WARNING, "the clocks differ: %s", wrong.text),
            "see that time synchronisation (chrony or systemd-timesyncd) works on these machines");
    }
}

static void judge_versions(const struct judge *judge)
{
    char versions[FACTS_TEXT_ROOM];

    if (facts_versions(judge->facts, versions)) {
        findings_advise(
            ADD(judge, FINDING_VERSIONS, FINDING_WARNING, "the nodes run different %s", versions),
            "finish the upgrade on all nodes");
    }
}

static void judge_timing(const struct judge *judge)
{
    struct roster near = {0}, far = {0};

    for (unsigned i = 0; i < judge->facts->node_count; i++) {
        const struct facts_node *node = &judge->facts->nodes[i];

        if (node->condition.timing != FACTS_TIMING_UNKNOWN) {
            roster_add(node->condition.timing == FACTS_TIMING_REGION ? &near : &far, "%s",
                       node->name);
        }
    }
    if (near.length > 0 && far.length > 0) {
        findings_advise(
            ADD(judge, FINDING_TIMING, FINDING_WARNING,
                "the nodes differ in timing: region on %s; cross-region on %s", near.text,
                far.text),
            "give all nodes the same `timing` in node.yaml, cross-region if the voters are in "
            "several regions, and restart the changed nodes one at a time");
    }
}

/* ---- limits ---- */

/* The owner has chosen the limit of a rule, so reaching it is only a warning. */
static void judge_objects(const struct judge *judge, const struct facts_partition *partition)
{
    struct verdict_pair limit = judge->limits->full_percent;
    enum finding_level level = judge_high(100u * partition->objects / OBJECTS_MAX, limit);
    uint32_t most = partition->objects_max > 0 ? partition->objects_max : OBJECTS_MAX;
    struct finding *finding;

    if (judge_high(100u * partition->objects / most, limit) == FINDING_OK) {
        return;
    }
    finding = ADD(judge, FINDING_ROOM, level != FINDING_OK ? level : FINDING_WARNING,
                  "partition %s has %" PRIu64 " of %" PRIu32 " objects", partition->name,
                  partition->objects, most);
    if (most < OBJECTS_MAX) {
        findings_advise(finding,
                        "destroy keys that nobody uses, or raise the limit with `quadhsm partition "
                        "rules %s --objects N`",
                        partition->name);
    } else {
        findings_advise(finding,
                        "destroy keys that nobody uses, or use another partition for new ones");
    }
}

static void judge_closed(const struct judge *judge, const struct facts_partition *partition)
{
    if (partition->incomplete) {
        findings_advise(
            ADD(judge, FINDING_PARTITION_CLOSED, FINDING_CRITICAL,
                "partition %s is closed, because it is still being restored", partition->name),
            "wait for `quadhsm backup restore-partition FILE %s`, or repeat it if it has stopped",
            partition->name);
    } else if (partition->returning) {
        findings_advise(ADD(judge, FINDING_PARTITION_CLOSED, FINDING_WARNING,
                            "the keys of %s are still being restored", partition->name),
                        "wait, and see `quadhsm partition show %s`", partition->name);
    }
}

static void judge_room(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    struct verdict_pair limit = judge->limits->full_percent;
    enum finding_level level =
        judge_high(100u * (uint64_t)facts->client_count / CLIENTS_MAX, limit);

    if (level != FINDING_OK) {
        findings_advise(ADD(judge, FINDING_ROOM, level, "%u of %u clients are enrolled",
                            facts->client_count, CLIENTS_MAX),
                        "run `quadhsm client revoke NAME` for those that nobody uses");
    }
    for (unsigned i = 0; i < facts->partition_count; i++) {
        judge_objects(judge, &facts->partitions[i]);
    }
}

static void judge_store(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    uint64_t percent =
        facts->store_size_max > 0 ? 100u * facts->store_size / facts->store_size_max : 0;
    bool full = percent >= 100;
    enum finding_level level =
        full ? FINDING_CRITICAL : judge_high(percent, judge->limits->full_percent);
    struct finding *finding;

    if (facts->store_size_max == 0 || level == FINDING_OK) {
        return;
    }
    finding = ADD(judge, full ? FINDING_STORE_FULL : FINDING_ROOM, level,
                  "the store has %" PRIu64 " %% of its limit of size%s", percent,
                  full ? ", so new objects are refused" : "");
    findings_advise(finding, "delete and purge keys that nobody uses, or see whether `quadhsm "
                             "cluster limits` can raise the limit");
    if (full) {
        findings_brief(finding, "the store is full");
    }
}

/* The finding has the key's id, because monitors must not learn names of keys. */
static void judge_worn(const struct judge *judge, const struct facts_worn_key *key)
{
    char id[2 * OBJECT_ID_SIZE + 1];
    struct finding *finding;

    (void)sodium_bin2hex(id, sizeof(id), key->id, sizeof(key->id));
    finding = ADD(judge, FINDING_WORN_KEY,
                  key->encryptions >= FACTS_GCM_LIMIT ? FINDING_CRITICAL : FINDING_WARNING,
                  "key %s of partition %s has used about %" PRIu64
                  " %% of the 2^32 AES-GCM encryptions that are safe with random IVs",
                  id, key->partition, key->encryptions / (FACTS_GCM_LIMIT / 100u));
    findings_advise(finding,
                    key->named
                        ? "find its name with `quadhsm key show %s`, and run `quadhsm key rotate "
                          "KEY`; for an older version, raise the name's --min-encrypt-version"
                        : "encrypt with a new key, and run `quadhsm key state %s deactivated`",
                    id);
}

/* ---- an audit trail that is about to drop unexported events, or to stop changes ---- */

/* An event leaves the trail only after as many newer events as its limit says. */
static void judge_export(const struct judge *judge)
{
    const struct facts_trail *trail = &judge->facts->trail;
    struct finding *finding;

    if (trail->lost > 0) {
        finding = ADD(judge, FINDING_AUDIT, FINDING_WARNING,
                      "events that were never exported have left the audit trail: %" PRIu64
                      "; only officer events are kept",
                      trail->lost);
        findings_brief(finding, "unexported events were dropped");
    } else if (100u * trail->unexported >=
               judge->limits->full_percent.warning * trail->events_max) {
        finding = ADD(judge, FINDING_AUDIT, FINDING_WARNING,
                      "%" PRIu64 " audit events were never exported, and the trail "
                      "drops the oldest ones above %" PRIu64,
                      trail->unexported, trail->events_max);
        findings_brief(finding, "the audit trail needs an export");
    } else {
        return;
    }
    findings_advise(finding, "run `quadhsm audit export FILE`; to keep more events, run `quadhsm "
                             "cluster limits --audit-events N`");
}

static void judge_held(const struct judge *judge)
{
    const struct facts_trail *trail = &judge->facts->trail;
    bool full = trail->so_events >= trail->officer_events_max;
    enum finding_level level = full
                                   ? FINDING_CRITICAL
                                   : judge_high(100u * trail->so_events / trail->officer_events_max,
                                                judge->limits->full_percent);

    if (trail->held && level != FINDING_OK) {
        findings_advise(
            ADD(judge, FINDING_AUDIT, level,
                "the audit trail has %" PRIu64 " of %" PRIu64
                " older security officer events, %s their changes without an "
                "approval are refused",
                trail->so_events, trail->officer_events_max, full ? "so" : "and at the limit"),
            "see who caused them with `quadhsm audit list --role so`, then raise the limit with "
            "`quadhsm cluster limits --audit-officer-events N`");
    }
}

/* ---- backups ---- */

/* A date in the future would hide for a long time that backups have stopped. Returns true if it has
 * found something. */
static bool judge_age(const struct judge *judge, const char *what, int64_t age_s,
                      const char *action)
{
    int64_t days = age_s / (int64_t)DAY_S;

    if (days >= (int64_t)judge->limits->backup_days) {
        findings_advise(ADD(judge, FINDING_BACKUP, FINDING_WARNING, "%s is %" PRId64 " day%s old",
                            what, days, days == 1 ? "" : "s"),
                        "run `quadhsm backup %s DIR`, and see `systemctl status "
                        "quadhsm-backup.timer` on the nodes, or the CronJob",
                        action);
        return true;
    }
    if (days < 0) {
        findings_advise(
            ADD(judge, FINDING_BACKUP, FINDING_WARNING, "%s is dated in the future", what),
            "check the clocks of the nodes, then run `quadhsm backup %s DIR`", action);
    }
    return days < 0;
}

static void judge_backup(const struct judge *judge)
{
    const struct facts *facts = judge->facts;

    if (judge->limits->backup_days == 0) {
        return;
    }
    if (facts->copy.unix_s != 0) {
        (void)judge_age(judge, "the last checked copy of a backup", facts->copy.age_s, "copy");
    } else if (facts->backup_unix_s != 0 &&
               !judge_age(judge, "the last backup", facts->backup_age_s, "create") &&
               facts->copy.uncopied_s / (int64_t)DAY_S >= (int64_t)judge->limits->backup_days) {
        findings_advise(ADD(judge, FINDING_BACKUP, FINDING_WARNING,
                            "no backup has a checked copy away from the nodes"),
                        "run `quadhsm backup copy DIR` each day, or `quadhsm backup record FILE` "
                        "after your own copy");
    }
}

static void judge_freeze(const struct judge *judge)
{
    struct finding *finding;

    if (!judge->facts->frozen) {
        return;
    }
    finding =
        ADD(judge, FINDING_FROZEN, FINDING_WARNING,
            "the cluster is frozen, so it refuses changes of keys, users, clients and settings");
    findings_advise(
        finding,
        "finish the reseal if one is in progress, and then run `quadhsm cluster freeze --off`");
    findings_brief(finding, "frozen");
}

/* ---- a theft ---- */

static void judge_exposure(const struct judge *judge)
{
    const struct facts_master_key *key = &judge->facts->master_key;
    char counts[FACTS_TEXT_ROOM];

    if (facts_exposed(key, counts) && !key->acknowledged) {
        findings_advise(
            ADD(judge, FINDING_EXPOSURE, FINDING_WARNING, "a theft has exposed %s", counts),
            "replace what `quadhsm cluster exposure` lists, and accept the rest with its option "
            "--acknowledge");
    }
}

static bool is_stolen(const struct facts_node *node)
{
    return node->stolen;
}

static void judge_stolen(const struct judge *judge)
{
    uint64_t nodes = facts_select(judge->facts, is_stolen);
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    if (nodes == 0) {
        return;
    }
    facts_names(judge->facts, nodes, names);
    finding = ADD(judge, FINDING_STOLEN, FINDING_CRITICAL, "a stolen host is a member: %s", names);
    findings_advise(finding, "run `quadhsm node remove NAME` for it, and reseal the cluster. If it "
                             "is not stolen, run `quadhsm cluster stolen --forgive NAME`");
    findings_brief(finding, "a stolen member");
}

static void judge_custody(const struct judge *judge)
{
    const struct facts_master_key *key = &judge->facts->master_key;
    bool both = key->recovery_pending && key->shares_pending;
    struct finding *finding;

    if (!key->recovery_pending && !key->shares_pending) {
        return;
    }
    finding = ADD(judge, FINDING_SECRETS_PENDING, FINDING_WARNING,
                  "the new %s%s%s not handed out, so perhaps nobody can %s%s%s",
                  key->recovery_pending ? "recovery secret " : "", both ? "and " : "",
                  key->shares_pending ? "unlock shares are" : "is",
                  key->recovery_pending ? "open a backup" : "", both ? " or " : "",
                  key->shares_pending ? "unlock the nodes" : "");
    findings_advise(finding,
                    "finish the `quadhsm deploy` command that has begun. Or, if the keepers have "
                    "the sheets, run `quadhsm backup handed-out ID`, and otherwise %s%s%s",
                    key->recovery_pending ? "`quadhsm backup secret --replace --out FILE`" : "",
                    both ? " and " : "",
                    key->shares_pending
                        ? "`quadhsm cluster unlock-shares --replace --need M --of N --out DIR`"
                        : "");
    findings_brief(finding, "secrets not handed out");
}

void judge_upkeep(const struct judge *judge)
{
    for (unsigned i = 0; i < judge->facts->partition_count; i++) {
        judge_closed(judge, &judge->facts->partitions[i]);
    }
    judge_stolen(judge);
    judge_custody(judge);
    judge_exposure(judge);
    for (unsigned i = 0; i < judge->facts->gateways.count; i++) {
        if (judge->facts->gateways.all[i].missing) {
            judge_gateway(judge, &judge->facts->gateways.all[i]);
        }
    }
    judge_freeze(judge);
    judge_certificates(judge);
    judge_concerns(judge);
    judge_clocks(judge);
    judge_versions(judge);
    judge_timing(judge);
    judge_room(judge);
    judge_store(judge);
    for (unsigned i = 0; i < judge->facts->worn.count; i++) {
        judge_worn(judge, &judge->facts->worn.keys[i]);
    }
    judge_backup(judge);
    if (judge->facts->trail.events_max > 0 && judge->facts->trail.officer_events_max > 0) {
        judge_export(judge);
        judge_held(judge);
    }
}
