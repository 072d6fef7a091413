/* Looks up and describes the facts about a cluster. */
#include "health/facts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/duration.h"
#include "base/family.h"
#include "base/text.h"
#include "health/roster.h"

bool facts_has_flag(const struct facts_node *node, enum node_flag flag)
{
    return node_flag_in(node->condition.flags, flag);
}

void facts_add_faults(struct facts_condition *condition, uint64_t nodes, uint32_t faults)
{
    for (unsigned fault = 0; fault < PEER_FAULT_COUNT; fault++) {
        condition->peers[fault] |= (faults & PEER_FAULT_BIT(fault)) != 0 ? nodes : 0;
    }
}

void facts_set_disk(struct facts_condition *condition, struct disk_state disk)
{
    condition->disk = disk;
    if (disk.fault != DISK_FAULT_NONE) {
        condition->disk_wait_ms = 0;
    }
}

struct disk_state facts_disk(const struct facts_node *node)
{
    return node->self || node->connected || facts_answered(node) ? node->condition.disk
                                                                 : (struct disk_state){0};
}

bool facts_cannot_write(const struct facts_node *node)
{
    return facts_disk(node).fault != DISK_FAULT_NONE;
}

bool facts_is_doubtful(const struct facts_node *node)
{
    return facts_disk(node).doubt != DISK_DOUBT_NONE;
}

const char *facts_disk_trouble(const struct facts_node *node)
{
    if (facts_cannot_write(node)) {
        return facts_disk(node).fault == DISK_FAULT_FULL ? "disk full" : "cannot write";
    }
    if (node->disk_blocks || node->condition.disk_wait_ms > 0) {
        return "disk stalled";
    }
    return facts_is_doubtful(node) ? "doubtful" : NULL;
}

bool facts_answered(const struct facts_node *node)
{
    return node->state != FACTS_UNASKED && node->state != FACTS_UNREACHABLE;
}

bool facts_is_replica(const struct facts_node *node)
{
    return !node_kind_votes(node->kind) && !node->voter && node_kind_serves(node->kind);
}

bool facts_is_spare(const struct facts_node *node)
{
    return !node_kind_votes(node->kind) && !node->voter && !node_kind_serves(node->kind);
}

bool facts_is_joining(const struct facts_node *node)
{
    return !node->voter && !node->left_out && !node->leaving &&
           (node_kind_votes(node->kind) || !node->standby);
}

bool facts_is_demoting(const struct facts_node *node)
{
    return !node_kind_votes(node->kind) && node->voter;
}

bool facts_is_too_stale(uint32_t max_staleness_s, uint64_t age_ms)
{
    return max_staleness_s != 0 && age_ms > max_staleness_s * UINT64_C(1000);
}

unsigned facts_refused(const struct facts *facts, uint64_t age_ms, char *ret_names)
{
    struct roster names = {0};
    unsigned count = 0;

    for (unsigned i = 0; i < facts->partition_count; i++) {
        const struct facts_partition *partition = &facts->partitions[i];
        char limit[DURATION_TEXT_ROOM];

        if (facts_is_too_stale(partition->max_staleness_s, age_ms)) {
            duration_text(partition->max_staleness_s, limit);
            roster_add(&names, "%s (max-staleness %s)", partition->name, limit);
            count++;
        }
    }
    if (ret_names != NULL) {
        (void)snprintf(ret_names, FACTS_TEXT_ROOM, "%s", names.text);
    }
    return count;
}

bool facts_refuses_all(const struct facts *facts, uint64_t age_ms)
{
    return facts->partition_count > 0 &&
           facts_refused(facts, age_ms, NULL) == facts->partition_count;
}

unsigned facts_newest_format(const struct facts *facts)
{
    unsigned newest = facts->format;

    for (unsigned i = 0; i < facts->node_count; i++) {
        newest = facts->nodes[i].format > newest ? facts->nodes[i].format : newest;
    }
    return newest;
}

bool facts_holds_format_back(const struct facts *facts, const struct facts_node *node)
{
    unsigned newest = facts_newest_format(facts);

    return facts->format < newest && (node->format < newest || !node->connected);
}

uint64_t facts_all(const struct facts *facts)
{
    return facts->node_count > 0 ? UINT64_MAX >> (64u - facts->node_count) : 0;
}

uint64_t facts_select(const struct facts *facts, bool (*test)(const struct facts_node *node))
{
    uint64_t nodes = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        nodes |= test(&facts->nodes[i]) ? FACTS_BIT(i) : 0;
    }
    return nodes;
}

static bool is_voter(const struct facts_node *node)
{
    return node->voter;
}

uint64_t facts_voters(const struct facts *facts)
{
    return facts_select(facts, is_voter);
}

uint64_t facts_region(const struct facts *facts, const char *region)
{
    uint64_t nodes = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        nodes |= strcmp(facts->nodes[i].region, region) == 0 ? FACTS_BIT(i) : 0;
    }
    return nodes;
}

unsigned facts_count(uint64_t nodes)
{
    return (unsigned)__builtin_popcountll(nodes);
}

const char *facts_first_region(const struct facts *facts, uint64_t nodes)
{
    const char *first = NULL;

    for (unsigned i = 0; i < facts->node_count; i++) {
        if ((nodes & FACTS_BIT(i)) != 0 &&
            (first == NULL || strcmp(facts->nodes[i].region, first) < 0)) {
            first = facts->nodes[i].region;
        }
    }
    return first != NULL ? first : "";
}

int facts_leader(const struct facts *facts)
{
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].leader) {
            return (int)i;
        }
    }
    return -1;
}

int facts_find(const struct facts *facts, const char *name)
{
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (strcmp(facts->nodes[i].name, name) == 0) {
            return (int)i;
        }
    }
    return -1;
}

void facts_stop(struct facts *facts, unsigned index)
{
    struct facts_node *node = &facts->nodes[index];

    node->self = node->connected = node->leader = node->unheard_known = false;
    node->state = node->state == FACTS_UNASKED ? FACTS_UNASKED : FACTS_UNREACHABLE;
    for (unsigned i = 0; i < facts->node_count; i++) {
        facts->nodes[i].unheard |= FACTS_BIT(index);
    }
}

void facts_names(const struct facts *facts, uint64_t nodes, char ret_text[FACTS_TEXT_ROOM])
{
    struct roster names = {0};

    for (unsigned i = 0; i < facts->node_count; i++) {
        if ((nodes & FACTS_BIT(i)) != 0) {
            roster_add(&names, "%s", facts->nodes[i].name);
        }
    }
    (void)snprintf(ret_text, FACTS_TEXT_ROOM, "%s", names.text);
}

static struct roster count_versions(const struct facts *facts)
{
    struct roster versions = {0};
    uint64_t done = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const char *version = facts->nodes[i].version;
        char names[FACTS_TEXT_ROOM];
        uint64_t nodes = 0;

        if (version[0] == '\0' || (done & FACTS_BIT(i)) != 0) {
            continue;
        }
        for (unsigned k = i; k < facts->node_count; k++) {
            nodes |= strcmp(facts->nodes[k].version, version) == 0 ? FACTS_BIT(k) : 0;
        }
        done |= nodes;
        facts_names(facts, nodes, names);
        if (facts_count(nodes) > 1 && strlen(names) > ROSTER_LENGTH_MAX / 4) {
            (void)snprintf(names, sizeof(names), "%u nodes", facts_count(nodes));
        }
        roster_add(&versions, "%s on %s", version, names);
    }
    return versions;
}

bool facts_versions(const struct facts *facts, char ret_text[FACTS_TEXT_ROOM])
{
    struct roster versions = {0};
    const char *last = "";
    bool differ = false;

    for (unsigned i = 0; i < facts->node_count; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (node->version[0] != '\0') {
            differ = differ || (last[0] != '\0' && strcmp(last, node->version) != 0);
            last = node->version;
            roster_add(&versions, "%s %s", node->name, node->version);
        }
    }
    if (!differ) {
        (void)snprintf(ret_text, FACTS_TEXT_ROOM, "%s%s", last[0] != '\0' ? "version " : "", last);
        return false;
    }
    if (versions.omitted > 0) {
        versions = count_versions(facts);
    }
    (void)snprintf(ret_text, FACTS_TEXT_ROOM, "versions: %s", versions.text);
    return true;
}

const char *facts_gateway_seen(const struct facts_gateway *gateway, char room[FACTS_TEXT_ROOM])
{
    if (gateway->present || gateway->seen_unix_s == 0) {
        return gateway->present ? "seen now" : "never seen";
    }
    return text_time(gateway->seen_unix_s, "last seen at %Y-%m-%d %H:%M UTC", room,
                     FACTS_TEXT_ROOM);
}

void facts_placement(const struct facts *facts, char ret_text[FACTS_TEXT_ROOM])
{
    bool repairs = facts->repair_after_s > 0;
    bool matters =
        repairs || facts->preferred_count > 0 || facts_select(facts, facts_is_replica) != 0;
    char after[DURATION_TEXT_ROOM] = "";
    struct roster regions = {0};

    for (unsigned i = 0; i < facts->preferred_count; i++) {
        roster_add(&regions, "%s", facts->preferred[i]);
    }
    if (repairs) {
        duration_text(facts->repair_after_s, after);
    }
    ret_text[0] = '\0';
    /* A witness and a locked node cannot open the settings, which also have the name. */
    if (matters && facts->cluster[0] != '\0') {
        (void)snprintf(ret_text, FACTS_TEXT_ROOM, "the leader prefers %s; repair %s%s",
                       regions.length > 0 ? regions.text : "no region",
                       repairs ? "replaces a voter after " : "is off", after);
    }
}

void facts_families(uint32_t families, char ret_text[FACTS_TEXT_ROOM])
{
    struct roster names = {0};

    for (enum family family = 0; family < FAMILY_COUNT; family++) {
        if ((families & FAMILY_BIT(family)) != 0) {
            roster_add(&names, "%s", family_name(family));
        }
    }
    if (families >> FAMILY_COUNT != 0) {
        roster_add(&names, "families of a newer build");
    }
    (void)snprintf(ret_text, FACTS_TEXT_ROOM, "%s", names.text);
}

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

void facts_master_key_age(const struct facts_master_key *key, char ret_text[FACTS_TEXT_ROOM])
{
    struct text text = text_begin(ret_text, FACTS_TEXT_ROOM, "...");
    uint64_t days = key->age_s / (24 * UINT64_C(3600));
    char time[32];

    if (key->made_unix_s == 0) {
        return;
    }
    text_add(&text, "the master key is %s%" PRIu64 " day%s old",
             key->made_earlier ? "at least " : "", days, plural(days));
    if (key->reseals > 0) {
        text_add(&text, ", after %u reseal%s", key->reseals, plural(key->reseals));
    }
    if (key->grace_ends_unix_s != 0) {
        text_add(&text, "; the grace period ends at %s UTC",
                 text_time(key->grace_ends_unix_s, "%Y-%m-%d %H:%M", time, sizeof time));
    }
}

bool facts_exposed(const struct facts_master_key *key, char ret_text[FACTS_TEXT_ROOM])
{
    (void)snprintf(ret_text, FACTS_TEXT_ROOM, "%" PRIu64 " key%s, %u PIN%s and %u credential%s",
                   key->exposed_objects, plural(key->exposed_objects), key->exposed_pins,
                   plural(key->exposed_pins), key->exposed_credentials,
                   plural(key->exposed_credentials));
    return key->exposed_objects > 0 || key->exposed_pins > 0 || key->exposed_credentials > 0;
}
