/* Writes the status page. The sentences about losses come first, because they say what to do. */
#include "node/metrics/page.h"

#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/html.h"
#include "base/text.h"
#include "base/version.h"
#include "health/describe.h"
#include "health/digest.h"
#include "health/links.h"
#include "node/control/observe.h"
#include "node/metrics/page_chart.h"
#include "node/metrics/page_style.h"
#include "node/metrics/recent.h"

#define REFRESH_S 10u
/* With more regions, those whose loss changes nothing share a line. */
#define REGIONS_NAMED_MAX 5u

struct page {
    FILE *out;
    const struct node *node;
    const struct sample *sample;
    const struct facts *facts;
    const struct verdict *verdict;
    struct links links;
};

static void put(const struct page *page, const char *markup)
{
    (void)fputs(markup, page->out);
}

/* Write untrusted @text between two pieces of markup. */
static void put_text(const struct page *page, const char *before, const char *text,
                     const char *after)
{
    put(page, before);
    html_text(page->out, text);
    put(page, after);
}

/* ---- The verdict. */

static const char *style_of(enum finding_level level, const char *good)
{
    return level == FINDING_OK ? good : level == FINDING_WARNING ? "warn" : "bad";
}

/* Write advice, in which backquotes enclose commands. */
static void put_advice(const struct page *page, const char *advice)
{
    char part[FINDING_TEXT_ROOM];

    for (bool command = false; *advice != '\0'; command = !command) {
        size_t length = strcspn(advice, "`");

        (void)snprintf(part, sizeof part, "%.*s", (int)length, advice);
        put_text(page, command ? "<code>" : "", part, command ? "</code>" : "");
        advice += length + (advice[length] != '\0');
    }
}

static void put_findings(const struct page *page)
{
    const struct findings *findings = &page->verdict->findings;

    for (unsigned i = 0; i < findings->count; i++) {
        struct finding entry;

        if (!digest_entry(page->facts, findings, i, &entry)) {
            continue;
        }
        put_text(page, "<li><b>", entry.what, "</b>: ");
        put_advice(page, entry.advice);
        put(page, "</li>");
    }
}

static void put_banner(const struct page *page)
{
    struct describe_word banner = {"This node belongs to no cluster yet", FINDING_WARNING};

    if (page->sample->member) {
        banner = describe_cluster(page->facts, page->verdict,
                                  node_kind_serves(page->node->config->kind));
    }
    (void)fprintf(page->out, "<p class=\"banner %s\" role=\"status\">%s</p>",
                  style_of(banner.level, "good"), banner.text);
    if (observe_hangs(page->sample)) {
        put(page, "<p class=\"banner bad\">This node's control thread hangs. What follows is old. "
                  "Check the node's disk.</p>");
    }
}

/* ---- Failures that the cluster can still survive. */

static void put_spare(const struct page *page)
{
    const struct outlook *outlook = &page->verdict->outlook;

    if (outlook->now == OUTLOOK_NOTHING) {
        put(page, "<li>Nothing is left to fail.</li>");
        return;
    }
    if (facts_refused(page->facts, UINT64_MAX, NULL) > 0) {
        put(page, "<li>Without a majority, partitions with <b>max-staleness</b> stop after that "
                  "time.</li>");
    }
    if (outlook->next == OUTLOOK_NOTHING) {
        put(page, "<li>Only <b>one node</b> is left that can use keys. If it fails, no key can be "
                  "used.</li>");
        return;
    }
    if (outlook->next == OUTLOOK_ALL) {
        (void)fprintf(page->out,
                      "<li><b>%u more</b> %s can fail, and keys can still be changed.</li>",
                      outlook->spare, outlook->spare == 1 ? "node" : "nodes");
    } else if (outlook->now == OUTLOOK_ALL) {
        put(page, "<li>If <b>one more</b> node fails, keys can be used but not changed.</li>");
    }
    /* Each of the two sentences above has promised the use of keys after so many failures. */
    if (outlook->now != OUTLOOK_ALL ||
        (outlook->spare_keys > outlook->spare && outlook->spare_keys > 1)) {
        (void)fprintf(page->out, "<li><b>%u more</b> %s can fail, and keys can still be used.</li>",
                      outlook->spare_keys, outlook->spare_keys == 1 ? "node" : "nodes");
    }
}

static void put_regions(const struct page *page)
{
    static const char *const rests[] = {
        [OUTLOOK_ALL] = "keys can still be used and changed",
        [OUTLOOK_KEYS] = "keys can be used but not changed",
        [OUTLOOK_NOTHING] = "no key can be used",
    };
    const struct outlook *outlook = &page->verdict->outlook;
    unsigned harmless = 0;

    for (unsigned i = 0; i < outlook->region_count; i++) {
        if ((facts_region(page->facts, outlook->regions[i].name) & page->links.heard) == 0) {
            continue; /* It is down already. */
        }
        if (outlook->region_count > REGIONS_NAMED_MAX && outlook->regions[i].rest == outlook->now) {
            harmless++;
            continue;
        }
        put_text(page, "<li>Without region <b>", outlook->regions[i].name, "");
        (void)fprintf(page->out, "</b>, %s.</li>", rests[outlook->regions[i].rest]);
    }
    if (harmless > 0) {
        (void)fprintf(page->out, "<li>Without <b>any %s</b> region, %s.</li>",
                      harmless < outlook->region_count ? "other" : "one", rests[outlook->now]);
    }
}

/* ---- The nodes. */

static void put_tag(const struct page *page, bool applies, const char *style, const char *text)
{
    if (applies) {
        (void)fprintf(page->out, " <span class=\"tag %s\">%s</span>", style, text);
    }
}

/* @well is the markup for a node that is heard. */
static void put_state(const struct page *page, const struct facts_node *node, const char *well)
{
    struct describe_tags tags = describe_tags(page->facts, &page->links, node);

    if ((page->links.hidden & FACTS_BIT(node - page->facts->nodes)) != 0) {
        put(page, " <small>not known here</small>");
        return;
    }
    put(page, tags.heard ? well : "");
    for (unsigned i = 0; i < tags.count; i++) {
        put_tag(page, true, style_of(tags.all[i].level, ""), tags.all[i].text);
    }
}

static void put_node(const struct page *page, const struct facts_node *node)
{
    put_text(page, "<tr><th scope=\"row\">", node->name, "");
    if (node->kind != NODE_KIND_HSM) {
        put_text(page, " <small>", node_kind_name(node->kind), "</small>");
    }
    put_text(page, "</th><td>", node->region, "</td><td>");
    put_state(page, node,
              node->leader    ? "<span class=\"tag good\">leader</span>"
              : node->relayed ? "answers the voters"
                              : "answers");
    put(page, "</td><td class=\"number\">");
    if (node->self) {
        put(page, "this node");
    } else if (node->round_trip_ms >= 0 && node->connected) {
        (void)fprintf(page->out, "%s%.1f ms", node->round_trip_ms < 0.1 ? "&lt; " : "",
                      node->round_trip_ms < 0.1 ? 0.1 : node->round_trip_ms);
    }
    put(page, "</td></tr>");
}

/* Take the nodes of the first region out of the set @left. */
static uint64_t take_region(const struct page *page, uint64_t *left)
{
    uint64_t nodes = *left & facts_region(page->facts, facts_first_region(page->facts, *left));

    *left &= ~nodes;
    return nodes;
}

static void put_replicas_row(const struct page *page, uint64_t nodes)
{
    uint64_t ready = nodes & page->verdict->outlook.replicas_ready;

    put_text(page, "<tr><th scope=\"row\">", facts_first_region(page->facts, nodes), "</th><td>");
    for (uint64_t left = nodes; left != 0; left &= left - 1) {
        const struct facts_node *node = &page->facts->nodes[__builtin_ctzll(left)];

        put_text(page, "<span class=\"replica\">", node->name, "");
        put_state(page, node, node->self ? " <small>this node</small>" : "");
        put(page, "</span> ");
    }
    if ((nodes & page->links.hidden) != 0) {
        put(page, "</td><td></td></tr>");
        return;
    }
    (void)fprintf(page->out, "</td><td class=\"number %s\">%u of %u</td></tr>",
                  ready == nodes ? "good"
                  : ready != 0   ? "warn"
                                 : "bad",
                  facts_count(ready), facts_count(nodes));
}

static void put_replicas(const struct page *page, uint64_t replicas)
{
    put(page, "<section><h2>Replicas</h2><table><thead><tr><th>Region</th><th>Nodes</th>"
              "<th class=\"number\">Ready</th></tr></thead><tbody>");
    while (replicas != 0) {
        put_replicas_row(page, take_region(page, &replicas));
    }
    put(page, "</tbody></table></section>");
}

static void put_nodes(const struct page *page)
{
    uint64_t replicas =
        page->facts->node_count > DIGEST_ROWS_MAX ? page->verdict->outlook.replicas : 0;
    char placement[FACTS_TEXT_ROOM];

    put(page, replicas != 0 ? "<section><h2>Voters" : "<section><h2>Nodes");
    facts_placement(page->facts, placement);
    if (placement[0] != '\0') {
        put_text(page, " <small>", placement, "</small>");
    }
    put(page, "</h2><table><thead><tr><th>Node</th><th>Region</th><th>State</th>"
              "<th class=\"number\">Round trip</th></tr></thead><tbody>");
    for (uint64_t left = facts_all(page->facts) & ~replicas; left != 0;) {
        for (uint64_t nodes = take_region(page, &left); nodes != 0; nodes &= nodes - 1) {
            put_node(page, &page->facts->nodes[__builtin_ctzll(nodes)]);
        }
    }
    put(page, "</tbody></table></section>");
    if (replicas != 0) {
        put_replicas(page, replicas);
    }
}

/* ---- Gateways, the backup and the builds. */

static void put_gateways(const struct page *page)
{
    const struct facts_gateways *gateways = &page->facts->gateways;
    char seen[FACTS_TEXT_ROOM];

    for (unsigned i = 0; i < gateways->count; i++) {
        const struct facts_gateway *gateway = &gateways->all[i];

        put(page, i == 0 ? "<section><h2>Gateways</h2><table><tbody>" : "");
        put_text(page, "<tr><th scope=\"row\">", gateway->name, "</th><td>");
        put(page, gateway->missing ? "" : facts_gateway_seen(gateway, seen));
        put_tag(page, gateway->missing, "bad", "missing");
        put(page, i + 1 == gateways->count ? "</td></tr></tbody></table></section>" : "</td></tr>");
    }
}

/* A finding already tells of an old backup, and of versions that differ. */
static void put_upkeep(const struct page *page)
{
    uint64_t age_s = page->facts->backup_age_s > 60 ? (uint64_t)page->facts->backup_age_s : 60;
    char text[FACTS_TEXT_ROOM];

    put(page, "<p>");
    duration_text(age_s - age_s % 60, text);
    if (page->facts->cluster[0] == '\0') {
        put(page, "Gateways, roles and backups are known only to an unlocked node with keys. ");
    } else if (page->facts->backup_unix_s == 0) {
        put(page, "There is <b>no backup</b> yet. ");
    } else if (!findings_have(&page->verdict->findings, FINDING_BACKUP)) {
        put_text(page, "The last backup is <b>", text, "</b> old. ");
    }
    if (!facts_versions(page->facts, text) && text[0] != '\0') {
        put_text(page, "The nodes run ", text, ".");
    }
    put(page, "</p>");
}

/* ---- Recent events. */

static void put_time(const struct page *page, uint64_t unix_ms)
{
    char text[64];

    put(page, text_time(unix_ms / 1000u, "%Y-%m-%d %H:%M:%S", text, sizeof text));
}

static void put_events(const struct page *page)
{
    MEMORY_SCOPED struct recent_event *events = malloc(RECENT_MAX * sizeof *events);
    unsigned count = events != NULL ? recent_read(events) : 0;

    if (count == 0) {
        return;
    }
    put(page, "<section><h2>Last events <small>UTC</small></h2><table class=\"events\"><tbody>");
    for (unsigned i = 0; i < count; i++) {
        put(page, "<tr><td>");
        put_time(page, events[i].unix_ms);
        put(page, events[i].level <= LOG_LEVEL_WARNING ? "</td><td class=\"warn\">" : "</td><td>");
        html_text(page->out, events[i].text);
        put(page, "</td></tr>");
    }
    put(page, "</tbody></table></section>");
}

/* ---- Header, footer and the whole page. */

static void put_head(const struct page *page)
{
    const char *cluster = page->facts->cluster;

    put(page, "<!DOCTYPE html><html lang=\"en\"><head><meta charset=\"utf-8\">"
              "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">");
    (void)fprintf(page->out, "<meta http-equiv=\"refresh\" content=\"%u\"><title>", REFRESH_S);
    html_text(page->out, cluster[0] != '\0' ? cluster : page->node->config->node);
    put(page, " – Quadhsm</title><style>" PAGE_STYLE "</style></head><body><header><h1>");
    html_text(page->out, cluster[0] != '\0' ? cluster : "Quadhsm");
    put_text(page, "</h1><p>as node <b>", page->node->config->node,
             "</b> sees it</p></header><main>");
}

static void put_foot(const struct page *page)
{
    put(page, "</main><footer>");
    put_time(page, clock_unix_ms());
    (void)fprintf(page->out, " UTC, new every %u seconds. ", REFRESH_S);
    if (!page->sample->member) {
        put_text(page, "Version ", version_text(), ". ");
    }
    put(page, "<a href=\"/metrics\">Metrics</a></footer></body></html>\n");
}

static void put_all(const struct page *page, const struct trend *trend)
{
    put_head(page);
    put_banner(page);
    if (page->sample->member) {
        put(page, "<ul class=\"alarms\">");
        put_findings(page);
        put(page, "</ul>");
        put_upkeep(page);
        put(page, "<section><h2>What may still fail</h2><ul>");
        if (page->links.hidden != 0) {
            put(page, "<li>This is not known here, because no voter tells how the other replicas "
                      "are. Run <code>quadhsm cluster status</code>.</li>");
        } else {
            put_spare(page);
            put_regions(page);
        }
        put(page, "</ul></section>");
        put_nodes(page);
        put_gateways(page);
    }
    if (node_kind_serves(page->node->config->kind)) {
        put(page, "<section><h2>This node</h2><div class=\"charts\">");
        page_chart_rates(page->out, trend);
        page_chart_times(page->out, trend);
        put(page, "</div></section>");
    }
    put_events(page);
    put_foot(page);
}

QH_RESULT page_make(const struct node *node, const struct sample *sample, const struct trend *trend,
                    char **ret_base, size_t *ret_size)
{
    struct page page = {.node = node, .sample = sample};
    MEMORY_SCOPED struct observation *observation = NULL;
    char *base = NULL;
    size_t size = 0;
    bool failed;

    if (observe_cluster(node, sample, &observation) != QH_OK) {
        return QH_ENOMEM;
    }
    page.facts = &observation->facts;
    page.verdict = &observation->verdict;
    links_find(page.facts, &page.links);
    page.out = open_memstream(&base, &size);
    if (page.out == NULL) {
        return QH_ENOMEM;
    }
    put_all(&page, trend);
    failed = ferror(page.out) != 0;
    if (fclose(page.out) != 0 || failed) {
        free(base);
        return QH_ENOMEM;
    }
    *ret_base = base;
    *ret_size = size;
    return QH_OK;
}
