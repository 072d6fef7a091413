/* Writes the verdict on the cluster and the conditions of the members as metrics. */
#include <sodium.h>

#include "node/control/observe.h"
#include "node/metrics/show.h"

static void show_identity(const struct show *show)
{
    char id[2 * sizeof show->sample->cluster + 1];

    promtext_family(show->text, "quadhsm_cluster_info", PROMTEXT_GAUGE,
                    "The id of the cluster that the node belongs to; always 1.");
    (void)sodium_bin2hex(id, sizeof id, show->sample->cluster, sizeof show->sample->cluster);
    promtext_value(show->text, 1, "id", id, NULL);
}

static void show_verdict(struct promtext *text, const struct verdict *verdict)
{
    promtext_family(text, "quadhsm_health", PROMTEXT_GAUGE,
                    "1 for the verdict on the cluster, as this node sees it.");
    for (enum verdict_health health = VERDICT_HEALTHY; health <= VERDICT_NO_QUORUM; health++) {
        promtext_value(text, health == verdict->health, "health", verdict_health_name(health),
                       NULL);
    }
    promtext_single(text, "quadhsm_can_lose", PROMTEXT_GAUGE,
                    "Nodes that can fail, in the worst case, while keys can be used and changed.",
                    verdict->outlook.spare);
}

/* Two certificates, for example, have the same labels, and a series must be unique. */
static bool is_repeated(const struct findings *findings, unsigned index)
{
    const struct finding *finding = &findings->all[index];

    for (const struct finding *other = findings->all; other < finding; other++) {
        if (other->kind == finding->kind && other->node == finding->node &&
            other->peer == finding->peer) {
            return true;
        }
    }
    return false;
}

static const char *name_of(const struct facts *facts, int index)
{
    return index == FINDING_NO_NODE ? "" : facts->nodes[index].name;
}

static void show_findings(struct promtext *text, const struct facts *facts,
                          const struct findings *findings)
{
    promtext_family(text, "quadhsm_finding", PROMTEXT_GAUGE,
                    "A fault that this node sees: 1 is a warning, 2 is critical.");
    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->all[i];

        if (!is_repeated(findings, i)) {
            promtext_value(text, finding->level, "finding", findings_kind_name(finding->kind),
                           "member", name_of(facts, finding->node), "peer",
                           name_of(facts, finding->peer), NULL);
        }
    }
}

static void show_conditions(struct promtext *text, const struct facts *facts)
{
    const struct facts_node *end = facts->nodes + facts->node_count;

    promtext_family(text, "quadhsm_member_disk_wait_seconds", PROMTEXT_GAUGE,
                    "Age of the member's oldest unfinished write if its disk has stalled, or 0.");
    for (const struct facts_node *node = facts->nodes; node < end; node++) {
        if (node->condition.known && !node->relayed) {
            promtext_value(text, node->condition.disk_wait_ms / 1000.0, "member", node->name, NULL);
        }
    }
    promtext_family(text, "quadhsm_member_catch_up_ratio", PROMTEXT_GAUGE,
                    "Progress of a member that is catching up, from 0 to 1.");
    for (const struct facts_node *node = facts->nodes; node < end; node++) {
        if (node->condition.catching_up && !node->relayed) {
            promtext_value(text, node->condition.catch_up_percent / 100.0, "member", node->name,
                           NULL);
        }
    }
    promtext_family(text, "quadhsm_member_catch_up_left_seconds", PROMTEXT_GAUGE,
                    "Estimate of the time until the member has caught up.");
    for (const struct facts_node *node = facts->nodes; node < end; node++) {
        if (node->condition.catching_up && node->condition.catch_up_left_s > 0 && !node->relayed) {
            promtext_value(text, node->condition.catch_up_left_s, "member", node->name, NULL);
        }
    }
}

void show_health(const struct show *show)
{
    MEMORY_SCOPED struct observation *observation = NULL;
    enum qh_err err;

    if (!show->sample->member) {
        return;
    }
    err = observe_cluster(show->node, show->sample, &observation);
    if (err != QH_OK) {
        show->text->err = err;
        return;
    }
    show_identity(show);
    show_verdict(show->text, &observation->verdict);
    show_findings(show->text, &observation->facts, &observation->verdict.findings);
    show_conditions(show->text, &observation->facts);
}
