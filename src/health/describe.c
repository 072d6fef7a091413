/* Puts states into words. */
#include "health/describe.h"

#include <inttypes.h>

#include "base/duration.h"
#include "base/text.h"

/* ---- a node, as the command sees it ---- */

static const char *const states[] = {
    [FACTS_UNINITIALIZED] = "uninitialized",
    [FACTS_LOCKED] = "locked",
    [FACTS_READY] = "ready",
    [FACTS_DRAINING] = "stopping",
    [FACTS_STALE] = "stale",
    [FACTS_STARTING] = "starting",
};
_Static_assert(FACTS_UNINITIALIZED + DESCRIBE_READINESS_COUNT == sizeof states / sizeof states[0],
               "each readiness has a state");

static const char *state_text(enum facts_state state, bool drained)
{
    return drained && state == FACTS_DRAINING ? "drained" : states[state];
}

const char *describe_readiness(unsigned readiness, bool drained)
{
    return readiness < DESCRIBE_READINESS_COUNT
               ? state_text((enum facts_state)(FACTS_UNINITIALIZED + readiness), drained)
               : "unknown";
}

static enum facts_state shown_state(const struct facts *facts, const struct facts_node *node)
{
    return node->state == FACTS_READY && facts_refuses_all(facts, node->majority_age_ms)
               ? FACTS_STALE
               : node->state;
}

static const char *node_text(const struct facts *facts, const struct facts_node *node)
{
    if (node->leaving) {
        return "leaving the cluster";
    }
    if (node->left_out) {
        return "left out";
    }
    if (!node_kind_serves(node->kind) || node->state == FACTS_UNASKED) {
        return node->connected ? "connected" : "not connected";
    }
    if (!facts_answered(node)) {
        return node->connected ? "unreachable from here" : "unreachable";
    }
    return state_text(shown_state(facts, node), node->drained);
}

struct describe_word describe_state(const struct facts *facts, const struct facts_node *node)
{
    struct describe_word word = {node_text(facts, node), FINDING_OK};

    if (node->left_out || (!node->connected && !facts_answered(node))) {
        word.level = FINDING_CRITICAL;
    } else if (node_kind_serves(node->kind) && shown_state(facts, node) != FACTS_READY) {
        word.level = FINDING_WARNING;
    }
    return word;
}

const char *describe_standing(const struct facts_node *node)
{
    return node->leader              ? "leader"
           : facts_is_joining(node)  ? "joining"
           : facts_is_demoting(node) ? "still votes"
           : facts_is_spare(node)    ? "spare"
                                     : "";
}

const char *describe_trouble(const struct facts *facts, const struct facts_node *node)
{
    if (facts_disk_trouble(node) != NULL) {
        return facts_disk_trouble(node);
    }
    if (node->condition.catching_up) {
        return "catching up";
    }
    if (shown_state(facts, node) != FACTS_READY || node->left_out) {
        return node_text(facts, node);
    }
    return facts_is_joining(node) ? "joining" : "cut off";
}

/* ---- a node, as its peers see it ---- */

static void tag(struct describe_tags *tags, bool applies, enum finding_level level,
                const char *text)
{
    if (applies) {
        tags->all[tags->count++] = (struct describe_word){text, level};
    }
}

struct describe_tags describe_tags(const struct facts *facts, const struct links *links,
                                   const struct facts_node *node)
{
    struct describe_tags tags = {.heard = node->relayed
                                              ? (links->heard & FACTS_BIT(node - facts->nodes)) != 0
                                              : node->connected};

    if (!tags.heard) {
        tag(&tags, true, FINDING_CRITICAL, "not heard");
        return tags;
    }
    tag(&tags, facts_is_joining(node), FINDING_WARNING, "joins");
    tag(&tags, facts_is_demoting(node), FINDING_WARNING, "still votes");
    tag(&tags, facts_is_spare(node), FINDING_OK, "spare");
    tag(&tags, node->state == FACTS_LOCKED, FINDING_WARNING, states[FACTS_LOCKED]);
    tag(&tags, facts_refused(facts, node->majority_age_ms, NULL) > 0, FINDING_WARNING, "too stale");
    tag(&tags, node->condition.catching_up, FINDING_WARNING, "catching up");
    tag(&tags, facts_disk_trouble(node) != NULL, FINDING_CRITICAL, facts_disk_trouble(node));
    tag(&tags, node->disk_full && !facts_cannot_write(node), FINDING_WARNING, "disk almost full");
    tag(&tags, node->drained, FINDING_WARNING, "drained");
    return tags;
}

/* ---- the cluster ---- */

/* Returns NULL if nothing is critical. */
static const char *critical_text(const struct verdict *verdict)
{
    const struct outlook *outlook = &verdict->outlook;

    if (outlook->refused > 0) {
        return outlook->now == OUTLOOK_NOTHING
                   ? "No key can be used: without a majority, max-staleness refuses them all"
                   : "Some keys cannot be used: without a majority, max-staleness refuses them";
    }
    if (outlook->now == OUTLOOK_NOTHING) {
        return "No node that can use keys answers this one";
    }
    if (verdict->health == VERDICT_NO_QUORUM) {
        return findings_have(&verdict->findings, FINDING_DISK_FAULT)
                   ? "Keys can be used, but not changed: no majority can write to its disks"
                   : "Keys can be used, but not changed: there is no majority";
    }
    if (findings_have(&verdict->findings, FINDING_NO_SPACE)) {
        return "Keys can be used and destroyed, but not made: the disks lack space";
    }
    if (outlook->now == OUTLOOK_KEYS) {
        return "Keys can be used, but not changed: no leader reaches a majority";
    }
    return verdict->level == FINDING_CRITICAL ? "The cluster needs an operator" : NULL;
}

static bool keeps_programs_out(const struct findings *findings)
{
    static const enum finding_kind kinds[] = {
        FINDING_GATEWAY,      FINDING_GATEWAY_USERS,    FINDING_PIN_LOCKED,
        FINDING_PIN_LAST_TRY, FINDING_PARTITION_CLOSED, FINDING_REFUSES_CONNECTIONS};
    bool found = false;

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        found = found || findings_have(findings, kinds[i]);
    }
    return found;
}

static const char *warning_text(const struct facts *facts, const struct verdict *verdict)
{
    const struct outlook *outlook = &verdict->outlook;

    if (facts->frozen) {
        return "Keys can be used, but not changed: the cluster is frozen";
    }
    if (keeps_programs_out(&verdict->findings)) {
        return "Keys can be used and changed, but some programs may be locked out or cut off";
    }
    if (verdict->health != VERDICT_DEGRADED) {
        return "Everything works, but something needs attention";
    }
    return outlook->replicas_ready != outlook->replicas && outlook->answering == outlook->voters
               ? "Keys can be used and changed, but not every replica is ready"
               : "Everything works, with less in reserve";
}

struct describe_word describe_cluster(const struct facts *facts, const struct verdict *verdict,
                                      bool data_node)
{
    const char *critical = critical_text(verdict);

    if (critical != NULL) {
        return (struct describe_word){critical, FINDING_CRITICAL};
    }
    if (verdict->level == FINDING_WARNING) {
        return (struct describe_word){warning_text(facts, verdict), FINDING_WARNING};
    }
    return (struct describe_word){data_node ? "Everything works" : "All nodes work", FINDING_OK};
}

/* ---- a node, as it sees itself ---- */

__attribute__((format(printf, 2, 3))) static void say(struct describe_lines lines,
                                                      const char *format, ...)
{
    char line[FINDING_TEXT_ROOM];

    TEXT_FORMAT(line, sizeof line, format);
    lines.say(lines.data, line);
}

static void say_alone(const struct describe_own *own, struct describe_lines lines)
{
    /* A node that cannot write may have no connections, and a finding then names the cause. */
    const char *why = own->cannot_write ? "it takes no part in the cluster while it cannot write"
                                        : "no majority of the voters answers";
    char age[DURATION_TEXT_ROOM];

    if (!own->uses_keys) {
        say(lines, "alone: %s", why);
        return;
    }
    say(lines, "alone: %s, so changes are refused; keys are used as of revision %" PRIu64, why,
        own->revision);
    if (own->heard_ms_ago > 0) {
        duration_text(own->heard_ms_ago / 1000u, age);
        say(lines,
            "it last heard from a majority %s ago, and refuses partitions whose maximum staleness "
            "is less",
            age);
    }
}

static void say_history(const struct describe_own *own, struct describe_lines lines)
{
    if (own->uncertain_entries > 0) {
        say(lines,
            "%" PRIu64
            " entries of its log are not known to be committed: they count once a majority answers",
            own->uncertain_entries);
    }
    if (own->frozen) {
        say(lines, "frozen: the cluster refuses changes until `quadhsm cluster freeze --off`");
    }
    if (own->forged_by[0] != '\0') {
        say(lines,
            "%s sent forged log entries, which were refused: look at that machine, and remove the "
            "node",
            own->forged_by);
    }
    if (own->differs) {
        say(lines,
            "its records differ from the leader's, so it serves no clients: do what `quadhsm "
            "cluster status` says, or run `quadhsm cluster recover` if no other data node "
            "is left");
    }
}

void describe_own(const struct describe_own *own, struct describe_lines lines)
{
    if (own->left_out) {
        say(lines,
            "left out: the cluster was recovered without this node, so it serves no clients; stop "
            "it, move its data directory away, and run `quadhsm node replace %s`",
            own->name);
    } else if (own->contradicted) {
        say(lines, "the others have lost changes that this node has: keep its directory, and see "
                   "the node's log");
    } else if (own->alone) {
        say_alone(own, lines);
    }
    if (own->alone && own->survivor) {
        say(lines, "its log ends with entry %" PRIu64 " of term %" PRIu64, own->last_index,
            own->last_term);
    }
    if (own->key_lost) {
        say(lines, "its key file is missing or was changed: put it back before you stop the node");
    }
    say_history(own, lines);
}
