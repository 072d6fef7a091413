/* Names a region that is lost or cut off as one finding. The findings about its nodes and links
 * stay in the list as covered ones, because alerts and scripts look for them. */
#include <string.h>

#include "health/judge.h"

#define REGION_NODES_MIN 2u /* The finding about a single node says more. */

/* ---- the findings about nodes and links ---- */

static bool has_node(uint64_t nodes, int index)
{
    return index != FINDING_NO_NODE && (nodes & FACTS_BIT(index)) != 0;
}

/* Returns the nodes that have a finding of @kind. */
static uint64_t nodes_with(const struct findings *findings, enum finding_kind kind)
{
    uint64_t nodes = 0;

    for (unsigned i = 0; i < findings->count; i++) {
        if (findings->all[i].kind == kind && findings->all[i].node != FINDING_NO_NODE) {
            nodes |= FACTS_BIT(findings->all[i].node);
        }
    }
    return nodes;
}

static void cover(struct findings *findings, enum finding_kind kind, uint64_t nodes)
{
    for (unsigned i = 0; i < findings->count; i++) {
        struct finding *finding = &findings->all[i];

        finding->covered |= finding->kind == kind && has_node(nodes, finding->node);
    }
}

static bool is_cut_between(const struct finding *finding, uint64_t one, uint64_t other)
{
    return finding->kind == FINDING_LINK_CUT &&
           ((has_node(one, finding->node) && has_node(other, finding->peer)) ||
            (has_node(other, finding->node) && has_node(one, finding->peer)));
}

/* Move the newest finding before the covered ones, because the headline names only the first. */
static void move_forward(struct findings *findings)
{
    struct finding *last = &findings->all[findings->count - 1], *at = findings->all;
    struct finding finding = *last;

    while (at < last && !at->covered) {
        at++;
    }
    memmove(at + 1, at, (size_t)(last - at) * sizeof *at);
    *at = finding;
}

static const char *name_of(const struct judge *judge, uint64_t region)
{
    return facts_first_region(judge->facts, region);
}

/* ---- a region that no other node hears ---- */

static const char *advice_for_loss(const struct judge *judge, uint64_t region)
{
    if (judge->no_quorum) {
        return "";
    }
    if ((region & facts_voters(judge->facts)) == 0 ||
        judge_placement_successor(judge, UINT64_MAX) == NULL) {
        return "; if their data is lost, run `quadhsm node replace NAME` for each";
    }
    return judge->facts->repair_after_s > 0
               ? "; repair gives their votes to replicas"
               : "; to move their votes to replicas, run `quadhsm node demote NAME` and `quadhsm "
                 "node promote NAME`";
}

static void judge_region(const struct judge *judge, uint64_t region)
{
    struct findings *findings = judge->findings;
    uint64_t cut_off = nodes_with(findings, FINDING_CUT_OFF) & region;
    uint64_t dead =
        (nodes_with(findings, FINDING_DOWN) | nodes_with(findings, FINDING_SILENT)) & region;
    char names[FACTS_TEXT_ROOM];
    struct finding *finding;

    if ((cut_off | dead) != region) {
        return;
    }
    facts_names(judge->facts, region, names);
    finding = findings_add(findings, FINDING_REGION_LOST, FINDING_WARNING, FINDING_NO_NODE,
                           "region %s (%.200s) %s", name_of(judge, region), names,
                           cut_off != 0 ? "answers here, but is cut off from the other nodes"
                                        : "does not answer");
    findings_brief(finding, "region %s %s", name_of(judge, region),
                   cut_off != 0 ? "cut off" : "unreachable");
    if (cut_off != 0) {
        /* A node that does not even answer here has a fault of its own. */
        findings_advise(finding, "check the network between the regions, and the peer ports");
        cover(findings, FINDING_CUT_OFF, region);
    } else {
        findings_advise(finding, "check the network to that region, and whether its nodes run%s",
                        advice_for_loss(judge, region));
        cover(findings, FINDING_DOWN, region);
        cover(findings, FINDING_SILENT, region);
    }
    move_forward(findings);
}

/* ---- two regions that only a third place connects ---- */

static bool is_line_cut(const struct judge *judge, uint64_t one, uint64_t other)
{
    uint64_t voters = facts_select(judge->facts, links_are_expected) & judge->links.heard;
    unsigned cut = 0;

    for (unsigned i = 0; i < judge->findings->count; i++) {
        cut += is_cut_between(&judge->findings->all[i], one & voters, other & voters);
    }
    return cut > 1 && cut == facts_count(one & voters) * facts_count(other & voters);
}

/* The cut also explains why a command on one side reaches no node of the other. */
static void cover_unreachable(struct findings *findings, uint64_t region)
{
    if ((region & ~nodes_with(findings, FINDING_UNREACHABLE_HERE)) == 0) {
        cover(findings, FINDING_UNREACHABLE_HERE, region);
    }
}

static void add_line(const struct judge *judge, uint64_t home, uint64_t away)
{
    struct findings *findings = judge->findings;
    struct finding *finding = findings_add(findings, FINDING_REGION_LOST, FINDING_WARNING,
                                           FINDING_NO_NODE, "region %s is cut off from region %s%s",
                                           name_of(judge, away), name_of(judge, home),
                                           has_node(home, facts_leader(judge->facts))
                                               ? " and the leader, so its nodes can make no changes"
                                               : "");

    findings_advise(finding, "check the routes and the firewalls between these two regions");
    findings_brief(finding, "region %s cut off from %s", name_of(judge, away),
                   name_of(judge, home));
    for (unsigned i = 0; i < findings->count; i++) {
        findings->all[i].covered |= is_cut_between(&findings->all[i], home, away);
    }
    cover_unreachable(findings, home);
    cover_unreachable(findings, away);
    move_forward(findings);
}

void judge_regions_lost(const struct judge *judge)
{
    const struct facts *facts = judge->facts;
    uint64_t regions[NODES_MAX], seen = 0;
    unsigned count = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        uint64_t region = facts_region(facts, facts->nodes[i].region) & ~seen;

        seen |= region;
        if (facts->nodes[i].region[0] != '\0' && facts_count(region) >= REGION_NODES_MIN) {
            regions[count++] = region;
        }
    }
    for (unsigned i = 0; i < count; i++) {
        bool leads = has_node(regions[i], facts_leader(facts));

        judge_region(judge, regions[i]);
        for (unsigned k = 0; k < i; k++) {
            if (is_line_cut(judge, regions[i], regions[k])) {
                add_line(judge, regions[leads ? i : k], regions[leads ? k : i]);
            }
        }
    }
}
