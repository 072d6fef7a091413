/* Finds what is wrong with a cluster, and gives advice for each finding. */
#include "cli/status/check_judge.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define DAY_S 86400u
#define SUMMARY_FINDINGS 3u /* findings that the first line names */

const char *check_status_name(enum check_status status)
{
    static const char *const names[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};

    QH_ASSERT((unsigned)status < sizeof(names) / sizeof(names[0]));
    return names[status];
}

/* ---- adding ---- */

static struct check_finding *add(struct check_findings *findings, enum check_status status,
                                 const char *format, ...) __attribute__((format(printf, 3, 4)));

static struct check_finding *add(struct check_findings *findings, enum check_status status,
                                 const char *format, ...)
{
    struct check_finding *finding;
    va_list arguments;

    QH_ASSERT(findings->count < CHECK_FINDINGS_MAX);
    finding = &findings->all[findings->count++];
    finding->status = status;
    finding->advice[0] = '\0';
    va_start(arguments, format);
    (void)vsnprintf(finding->what, sizeof(finding->what), format, arguments);
    va_end(arguments);
    return finding;
}

static void advise(struct check_finding *finding, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void advise(struct check_finding *finding, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(finding->advice, sizeof(finding->advice), format, arguments);
    va_end(arguments);
}

static enum check_status judge_low(uint64_t value, struct check_pair limit)
{
    return value < limit.critical  ? CHECK_CRITICAL
           : value < limit.warning ? CHECK_WARNING
                                   : CHECK_OK;
}

static enum check_status judge_high(uint64_t value, struct check_pair limit)
{
    return value >= limit.critical  ? CHECK_CRITICAL
           : value >= limit.warning ? CHECK_WARNING
                                    : CHECK_OK;
}

/* ---- the cluster ---- */

static void judge_quorum(const struct status_view *view, const struct check_limits *limits,
                         struct check_findings *findings)
{
    struct status_reserve reserve = status_view_reserve(view);
    char verdict[STATUS_VERDICT_ROOM];
    enum status_health health = status_view_verdict(view, verdict);
    enum check_status status = judge_low(reserve.spare, limits->spare);

    if (health == STATUS_NO_QUORUM) {
        advise(add(findings, CHECK_CRITICAL, "no quorum, %u of %u voters answer and changes wait",
                   reserve.answering, reserve.voters),
               "start the nodes that do not answer; if their disks are lost, run `quadhsm cluster "
               "recover` at a node that is left");
    } else if (health == STATUS_NO_LEADER) {
        advise(add(findings, CHECK_CRITICAL, "no leader, changes wait"),
               "run the check again in some seconds; if there is still no leader, see the logs of "
               "the nodes");
    } else if (status != CHECK_OK) {
        advise(add(findings, status, "%u more node%s can be lost before changes wait",
                   reserve.spare, reserve.spare == 1 ? "" : "s"),
               "bring back the nodes that are missing, or add one");
    }
}

static void judge_history(const struct status_view *view, struct check_findings *findings)
{
    if (view->lost_revision != 0) {
        advise(add(findings, CHECK_CRITICAL,
                   "the cluster went back before revision %" PRIu64 ", so changes are lost",
                   view->lost_revision),
               "see the leader's log, and keep the directories of all nodes");
    }
    if (view->forged_by[0] != '\0') {
        advise(add(findings, CHECK_CRITICAL, "%s sent forged log entries, which were refused",
                   view->forged_by),
               "examine that machine, and run `quadhsm node remove %s`", view->forged_by);
    }
}

static void judge_invariants(const struct status_view *view, struct check_findings *findings)
{
    for (unsigned i = 0; i < view->breach_count; i++) {
        advise(add(findings, CHECK_CRITICAL, "%s", view->breaches[i].state), "%s",
               view->breaches[i].remedy);
    }
}

static void judge_differences(const struct status_view *view, struct check_findings *findings)
{
    char text[STATUS_VERDICT_ROOM];

    status_view_clocks(view, text);
    if (text[0] != '\0') {
        advise(add(findings, CHECK_WARNING, "%.250s", text),
               "see that time synchronisation (chrony or systemd-timesyncd) works on these "
               "machines");
    }
    status_view_versions(view, text);
    if (strncmp(text, "versions: ", strlen("versions: ")) == 0) {
        advise(add(findings, CHECK_WARNING, "the nodes run different %.250s", text),
               "finish the upgrade on all nodes");
    }
}

/* ---- nodes ---- */

static void judge_unreachable(const struct status_node *node, struct check_findings *findings)
{
    if (node->connected) {
        advise(add(findings, CHECK_WARNING, "%s does not answer here, but the other nodes reach it",
                   node->name),
               "check the network between this machine and %.200s, and whether the node hangs",
               node->address);
        return;
    }
    advise(add(findings, CHECK_WARNING, "%s%s does not answer",
               node->kind == NODE_KIND_WITNESS ? "witness " : "", node->name),
           "start quadhsmd there and see its log; if the machine is lost, run `quadhsm node "
           "replace %s`",
           node->name);
}

static void judge_readiness(const struct status_node *node, struct check_findings *findings)
{
    switch ((int)node->readiness) {
    case QUADHSM_READY:
        break;
    case QUADHSM_LOCKED:
        advise(add(findings, CHECK_WARNING, "%s is locked", node->name),
               "run `quadhsm node unlock` there");
        return;
    case QUADHSM_DRAINING:
        if (node->drained) {
            advise(add(findings, CHECK_WARNING, "%s is drained", node->name),
                   "run `quadhsm node undrain %s` after the maintenance", node->name);
        } else {
            advise(add(findings, CHECK_WARNING, "%s is stopping", node->name),
                   "start quadhsmd there after the maintenance");
        }
        return;
    case QUADHSM_STALE:
        advise(add(findings, CHECK_WARNING, "%s has old records", node->name),
               "check its connections to the other nodes, and its log");
        return;
    default:
        advise(add(findings, CHECK_WARNING, "%s is starting", node->name),
               "see its log if this takes longer than some minutes");
        return;
    }
    if (!node->connected) {
        advise(add(findings, CHECK_WARNING, "%s answers here, but the other nodes do not reach it",
                   node->name),
               "check the network between the nodes, and their peer ports");
    }
}

static void judge_state(const struct status_node *node, struct check_findings *findings)
{
    if (node->left_out) {
        advise(add(findings, CHECK_WARNING,
                   "%s is left out, because the cluster was recovered without it", node->name),
               STATUS_LEFT_OUT_ADVICE, node->name, node->name);
        return;
    }
    if (node->leaving) {
        advise(add(findings, CHECK_WARNING, "%s was removed and is still in the membership",
                   node->name),
               "start the other nodes, because a majority of them has to agree");
    } else if (node_kind_serves(node->kind) ? node->readiness == QUADHSM_UNREACHABLE
                                            : !node->connected) {
        judge_unreachable(node, findings);
    } else if (node_kind_serves(node->kind)) {
        judge_readiness(node, findings);
    }
    if (node_kind_votes(node->kind) && !node->voter && !node->leaving) {
        advise(add(findings, CHECK_WARNING, "%s is not a voter yet", node->name),
               node->connected ? "wait until it has all records; see its log if this takes longer "
                                 "than some minutes"
                               : "check its peer address; if that is wrong, correct its "
                                 "configuration and restart it");
    }
}

static void judge_behind(const struct status_node *node, const struct check_limits *limits,
                         struct check_findings *findings)
{
    enum check_status status = judge_high(node->entries_behind, limits->behind);

    if (node->behind_known && node->connected && status != CHECK_OK) {
        advise(add(findings, status, "%s is %" PRIu64 " log entries behind", node->name,
                   node->entries_behind),
               "check its disk and its connection to the leader");
    }
}

/* Full disks are critical when they can cost the majority. */
static void judge_disks(const struct status_view *view, struct check_findings *findings)
{
    unsigned full = 0;

    for (unsigned i = 0; i < view->node_count; i++) {
        full += view->nodes[i].disk_full && view->nodes[i].voter ? 1u : 0u;
    }
    for (unsigned i = 0; i < view->node_count; i++) {
        if (view->nodes[i].disk_full) {
            advise(add(findings,
                       full > status_view_reserve(view).spare ? CHECK_CRITICAL : CHECK_WARNING,
                       "the disk of %s is almost full", view->nodes[i].name),
                   "make space on the file system of its data directory");
        }
    }
}

/* ---- certificates and limits ---- */

static void judge_certificate(const struct status_view *view, uint64_t ends_unix_s,
                              const char *whose, const char *advice,
                              const struct check_limits *limits, struct check_findings *findings)
{
    uint64_t days = ends_unix_s > view->now_unix_s ? (ends_unix_s - view->now_unix_s) / DAY_S : 0;
    enum check_status status = judge_low(days, limits->certificate_days);

    if (ends_unix_s == 0) {
        return;
    }
    if (ends_unix_s <= view->now_unix_s) {
        advise(add(findings, CHECK_CRITICAL, "the certificate of %s has ended", whose), "%s",
               advice);
    } else if (status != CHECK_OK) {
        advise(add(findings, status, "the certificate of %s ends in %" PRIu64 " day%s", whose, days,
                   days == 1 ? "" : "s"),
               "%s", advice);
    }
}

static void judge_certificates(const struct status_view *view, const struct check_limits *limits,
                               struct check_findings *findings)
{
    char whose[CLIENT_NAME_LENGTH_MAX + 16u];
    char owner[STATUS_VERDICT_ROOM];

    status_view_owner(view, limits->certificate_days.warning, owner);
    if (owner[0] != '\0') {
        advise(add(findings, CHECK_WARNING, "%.250s", owner), STATUS_OWNER_ADVICE);
    }
    judge_certificate(view, view->authority_ends_unix_s, "the cluster's authority",
                      "see the leader's log, because the leader renews it", limits, findings);
    (void)snprintf(whose, sizeof(whose), "client %s", view->client_ends);
    judge_certificate(view, view->client_ends_unix_s, whose,
                      "run `quadhsm client renew`, or `quadhsm client revoke` if nobody uses it",
                      limits, findings);
    for (unsigned i = 0; i < view->node_count; i++) {
        (void)snprintf(whose, sizeof(whose), "node %.60s", view->nodes[i].name);
        judge_certificate(view, view->nodes[i].certificate_ends_unix_s, whose,
                          "see the log of that node, because the node renews it", limits, findings);
    }
}

static void judge_room(const struct status_view *view, const struct check_limits *limits,
                       struct check_findings *findings)
{
    enum check_status status =
        judge_high(100u * (uint64_t)view->client_count / CLIENTS_MAX, limits->full_percent);

    if (status != CHECK_OK) {
        advise(
            add(findings, status, "%u of %u clients are enrolled", view->client_count, CLIENTS_MAX),
            "run `quadhsm client revoke` for those that nobody uses");
    }
    for (unsigned i = 0; i < view->partition_count; i++) {
        const struct status_partition *partition = &view->partitions[i];

        status = judge_high(100u * partition->keys / OBJECTS_MAX, limits->full_percent);
        if (status != CHECK_OK) {
            advise(add(findings, status, "partition %s has %" PRIu64 " of %u objects",
                       partition->name, partition->keys, OBJECTS_MAX),
                   "destroy keys that nobody uses, or use another partition for new ones");
        }
    }
}

static void judge_store(const struct status_view *view, const struct check_limits *limits,
                        struct check_findings *findings)
{
    uint64_t percent =
        view->store_size_max > 0 ? 100u * view->store_size / view->store_size_max : 0;
    enum check_status status =
        percent >= 100 ? CHECK_CRITICAL : judge_high(percent, limits->full_percent);

    if (view->store_size_max > 0 && status != CHECK_OK) {
        advise(add(findings, status, "the store has %" PRIu64 " %% of its limit of size%s", percent,
                   percent >= 100 ? ", so new objects are refused" : ""),
               "delete and purge keys that nobody uses, or see whether `quadhsm cluster limits` "
               "can raise the limit");
    }
}

/* ---- backups ---- */

/* A date in the future would hide for a long time that backups have stopped. */
static void judge_backup(const struct status_view *view, const struct check_limits *limits,
                         struct check_findings *findings)
{
    int64_t days = view->backup_age_s / (int64_t)DAY_S;

    if (view->backup_unix_s == 0 || limits->backup_days == 0) {
        return;
    }
    if (days >= (int64_t)limits->backup_days) {
        advise(add(findings, CHECK_WARNING, "the last backup is %" PRId64 " day%s old", days,
                   days == 1 ? "" : "s"),
               "run `quadhsm cluster backup`, and see `systemctl status quadhsm-backup.timer` on "
               "the nodes");
    } else if (days < 0) {
        advise(add(findings, CHECK_WARNING, "the last backup is dated in the future"),
               "check the clocks of the nodes, then run `quadhsm cluster backup`");
    }
}

/* ---- all ---- */

/* Sort by severity. The sort is stable. */
static void sort(struct check_findings *findings)
{
    for (unsigned i = 1; i < findings->count; i++) {
        struct check_finding finding = findings->all[i];
        unsigned at = i;

        for (; at > 0 && findings->all[at - 1].status < finding.status; at--) {
            findings->all[at] = findings->all[at - 1];
        }
        findings->all[at] = finding;
    }
}

void check_judge(const struct status_view *view, const struct check_limits *limits,
                 struct check_findings *ret_findings)
{
    struct check_findings *findings = ret_findings;

    findings->count = 0;
    judge_quorum(view, limits, findings);
    judge_history(view, findings);
    judge_invariants(view, findings);
    for (unsigned i = 0; i < view->node_count; i++) {
        judge_state(&view->nodes[i], findings);
        judge_behind(&view->nodes[i], limits, findings);
    }
    judge_disks(view, findings);
    judge_certificates(view, limits, findings);
    judge_differences(view, findings);
    judge_room(view, limits, findings);
    judge_store(view, limits, findings);
    judge_backup(view, limits, findings);
    sort(findings);
}

enum check_status check_worst(const struct check_findings *findings)
{
    return findings->count > 0 ? findings->all[0].status : CHECK_OK;
}

void check_summary(const struct status_view *view, const struct check_findings *findings,
                   char *ret_text, size_t room)
{
    char verdict[STATUS_VERDICT_ROOM];
    size_t at = (size_t)snprintf(ret_text, room, "%s: ", view->cluster);

    if (findings->count == 0) {
        struct status_reserve reserve = status_view_reserve(view);

        status_view_reserve_text(view, verdict);
        (void)snprintf(ret_text + at, room - at, "%s", reserve.voters == 1 ? "one node" : verdict);
        return;
    }
    for (unsigned i = 0; i < findings->count && at < room; i++) {
        if (i == SUMMARY_FINDINGS) {
            (void)snprintf(ret_text + at, room - at, "; %u more", findings->count - i);
            return;
        }
        at += (size_t)snprintf(ret_text + at, room - at, "%s%s", i > 0 ? "; " : "",
                               findings->all[i].what);
    }
}
