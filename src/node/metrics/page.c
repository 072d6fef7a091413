/* Writes the status page. The sentences about losses come first, because they say what to do. */
#include "node/metrics/page.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/html.h"
#include "base/version.h"
#include "node/metrics/outlook.h"
#include "node/metrics/page_chart.h"
#include "node/metrics/page_style.h"
#include "node/metrics/recent.h"

#define REFRESH_S 10u
#define SAMPLE_OLD_MS 5000u /* an older sample means that the control thread hangs */

/* The state of the cluster for one page. It is valid inside view_enter(). */
struct page {
    FILE *out;
    const struct node *node;
    const struct sample *sample;
    const struct directory *directory; /* without its sealed records if locked or a witness */
    struct outlook_member members[NODES_MAX];
    struct outlook outlook;
    unsigned missing; /* members that do not answer */
    bool has_leader;
    bool disk_full; /* of any member */
    bool history_damaged;
};

static void put(const struct page *page, const char *markup)
{
    (void)fputs(markup, page->out);
}

static void look(struct page *page)
{
    const struct replica_status *status = &page->sample->status;

    page->has_leader = status->leading || status->leader != 0;
    page->history_damaged =
        status->contradicted_by != 0 || status->forged_by != 0 || status->differs;
    for (unsigned i = 0; i < status->peer_count; i++) {
        const struct directory_node *node =
            page->directory != NULL ? directory_node(page->directory, status->peers[i].id) : NULL;

        page->members[i] =
            (struct outlook_member){.region = node != NULL ? node->region : "",
                                    .voter = status->peers[i].voter,
                                    .kind = node != NULL ? node->kind : NODE_KIND_HSM,
                                    .answers = page->sample->hears[i]};
        page->missing += !page->sample->hears[i];
        page->disk_full = page->disk_full || status->peers[i].space_few;
    }
    outlook_judge(page->members, status->peer_count, &page->outlook);
}

/* ---- Alarms. */

static void put_alarm(const struct page *page, bool applies, const char *text)
{
    if (applies) {
        (void)fprintf(page->out, "<li>%s</li>", text);
    }
}

static bool is_locked(const struct page *page)
{
    return atomic_load(&page->node->readiness) == QUADHSM__READINESS__READINESS_LOCKED;
}

static void put_alarms(const struct page *page)
{
    const struct replica_status *status = &page->sample->status;

    for (unsigned i = 0; i < status->peer_count; i++) {
        if (!page->sample->hears[i]) {
            put(page, "<li><b>");
            html_text(page->out, status->peers[i].name);
            put(page, "</b> does not answer. Start it, or look at the network.</li>");
        }
    }
    put_alarm(page, is_locked(page),
              "This node is locked and cannot use keys. Unlock it with <code>quadhsm node "
              "unlock</code>.");
    put_alarm(page, page->disk_full, "A disk is almost full. The table below shows where.");
    put_alarm(page, page->sample->lost_revision != 0,
              "The cluster lost changes. <code>quadhsm cluster status</code> says what to do.");
    put_alarm(page, page->history_damaged,
              "The history of a node is damaged. <code>quadhsm cluster status</code> says what to "
              "do.");
    put_alarm(page, atomic_load(&page->node->clock_error_ms) != 0,
              "This node's clock is wrong. Check its time service.");
}

static bool needs_attention(const struct page *page)
{
    return page->disk_full || page->missing > 0 || is_locked(page) ||
           atomic_load(&page->node->clock_error_ms) != 0;
}

static void put_banner(const struct page *page)
{
    const char *style = "good";
    const char *text = "Everything works";

    if (!page->sample->member) {
        style = "warn";
        text = "This node belongs to no cluster yet";
    } else if (page->outlook.now == OUTLOOK_NOTHING) {
        style = "bad";
        text = "No node that has keys answers this one";
    } else if (!page->has_leader) {
        style = "bad";
        text = "Keys can be used, but not changed: there is no majority";
    } else if (page->history_damaged || page->sample->lost_revision != 0) {
        style = "bad";
        text = "The cluster needs an operator";
    } else if (needs_attention(page)) {
        style = "warn";
        text = "Everything works, with less in reserve";
    }
    (void)fprintf(page->out, "<p class=\"banner %s\" role=\"status\">%s</p>", style, text);
    if (clock_monotonic_ms() > page->sample->taken_ms + SAMPLE_OLD_MS) {
        put(page, "<p class=\"banner bad\">This node's control thread hangs. What follows is old. "
                  "Check the node's disk.</p>");
    }
}

/* ---- Failures that the cluster can still survive. */

static void put_spare(const struct page *page)
{
    const struct outlook *outlook = &page->outlook;

    if (outlook->now == OUTLOOK_NOTHING) {
        put(page, "<li>Start a node that has keys, or look at the network.</li>");
        return;
    }
    if (page->sample->status.peer_count == 1) {
        put(page, "<li>This is the only node. If it fails, no key can be used.</li>");
        return;
    }
    if (outlook->now == OUTLOOK_ALL && outlook->spare > 0) {
        (void)fprintf(page->out,
                      "<li><b>%u more</b> %s can fail, and keys can still be changed.</li>",
                      outlook->spare, outlook->spare == 1 ? "node" : "nodes");
    } else if (outlook->now == OUTLOOK_ALL) {
        put(page, "<li>If <b>one more</b> node fails, keys can be used but not changed.</li>");
    }
    if (outlook->spare_keys > 0) {
        (void)fprintf(page->out, "<li><b>%u more</b> %s can fail, and keys can still be used.</li>",
                      outlook->spare_keys, outlook->spare_keys == 1 ? "node" : "nodes");
    } else {
        put(page, "<li>Only <b>one node</b> is left that can use keys.</li>");
    }
}

static void put_regions(const struct page *page)
{
    static const char *const rests[] = {
        [OUTLOOK_ALL] = "keys can still be used and changed",
        [OUTLOOK_KEYS] = "keys can be used but not changed",
        [OUTLOOK_NOTHING] = "no key can be used",
    };

    for (unsigned i = 0; i < page->outlook.region_count; i++) {
        put(page, "<li>Without region <b>");
        html_text(page->out, page->outlook.regions[i].name);
        (void)fprintf(page->out, "</b>, %s.</li>", rests[page->outlook.regions[i].rest]);
    }
}

/* ---- The nodes. */

static void put_state(const struct page *page, unsigned i)
{
    const struct replica_peer_status *peer = &page->sample->status.peers[i];
    const struct replica_status *status = &page->sample->status;
    const struct directory_node *node =
        page->directory != NULL ? directory_node(page->directory, peer->id) : NULL;
    bool leads = status->leading ? peer->id == status->id : peer->id == status->leader;

    if (!page->sample->hears[i]) {
        put(page, "<span class=\"tag bad\">does not answer</span>");
        return;
    }
    put(page, leads ? "<span class=\"tag good\">leader</span>" : "answers");
    if (!peer->voter) {
        put(page, " <span class=\"tag warn\">joins</span>");
    }
    if (peer->space_few) {
        put(page, " <span class=\"tag warn\">disk almost full</span>");
    }
    if (node != NULL && node->drained) {
        put(page, " <span class=\"tag warn\">drained</span>");
    }
}

static void put_node(const struct page *page, unsigned i)
{
    const struct replica_peer_status *peer = &page->sample->status.peers[i];

    put(page, "<tr><th scope=\"row\">");
    html_text(page->out, peer->name);
    if (page->members[i].kind != NODE_KIND_HSM) {
        put(page, " <small>");
        put(page, node_kind_name(page->members[i].kind));
        put(page, "</small>");
    }
    put(page, "</th><td>");
    html_text(page->out, page->members[i].region);
    put(page, "</td><td>");
    put_state(page, i);
    put(page, "</td><td class=\"number\">");
    if (peer->id == page->sample->status.id) {
        put(page, "this node");
    } else if (peer->round_trip_us != 0 && page->sample->hears[i]) {
        (void)fprintf(page->out, "%.1f ms", (double)peer->round_trip_us / 1000);
    }
    put(page, "</td></tr>");
}

static void put_nodes(const struct page *page)
{
    put(page, "<section><h2>Nodes</h2><table><thead><tr><th>Node</th><th>Region</th><th>State</th>"
              "<th class=\"number\">Round trip</th></tr></thead><tbody>");
    for (unsigned i = 0; i < page->sample->status.peer_count; i++) {
        put_node(page, i);
    }
    put(page, "</tbody></table></section>");
}

/* ---- Recent events. */

static void put_time(const struct page *page, uint64_t unix_ms)
{
    time_t seconds = (time_t)(unix_ms / 1000u);
    struct tm utc = {0};
    char text[64];

    (void)gmtime_r(&seconds, &utc);
    (void)strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &utc);
    put(page, text);
}

static void put_events(const struct page *page)
{
    struct recent_event *events = malloc(RECENT_MAX * sizeof *events);
    unsigned count = events != NULL ? recent_read(events) : 0;

    if (count > 0) {
        put(page,
            "<section><h2>Last events <small>UTC</small></h2><table class=\"events\"><tbody>");
    }
    for (unsigned i = 0; i < count; i++) {
        put(page, "<tr><td>");
        put_time(page, events[i].unix_ms);
        put(page, events[i].level <= LOG_LEVEL_WARNING ? "</td><td class=\"warn\">" : "</td><td>");
        html_text(page->out, events[i].text);
        put(page, "</td></tr>");
    }
    if (count > 0) {
        put(page, "</tbody></table></section>");
    }
    free(events);
}

/* ---- Header, footer and the whole page. */

static void put_head(const struct page *page)
{
    const char *cluster = page->directory != NULL ? page->directory->cluster_name : "";

    put(page, "<!DOCTYPE html><html lang=\"en\"><head><meta charset=\"utf-8\">"
              "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">");
    (void)fprintf(page->out, "<meta http-equiv=\"refresh\" content=\"%u\"><title>", REFRESH_S);
    html_text(page->out, cluster[0] != '\0' ? cluster : page->node->config->node);
    put(page, " – Quadhsm</title><style>" PAGE_STYLE "</style></head><body><header><h1>");
    html_text(page->out, cluster[0] != '\0' ? cluster : "Quadhsm");
    put(page, "</h1><p>as node <b>");
    html_text(page->out, page->node->config->node);
    put(page, "</b> sees it</p></header><main>");
}

static void put_foot(const struct page *page)
{
    put(page, "</main><footer>");
    put_time(page, clock_unix_ms());
    (void)fprintf(page->out, " UTC, new every %u seconds. Version ", REFRESH_S);
    html_text(page->out, version_text());
    put(page, ". <a href=\"/metrics\">Metrics</a></footer></body></html>\n");
}

static void put_all(const struct page *page, const struct trend *trend)
{
    put_head(page);
    put_banner(page);
    if (page->sample->member) {
        put(page, "<ul class=\"alarms\">");
        put_alarms(page);
        put(page, "</ul><section><h2>What may still fail</h2><ul>");
        put_spare(page);
        put_regions(page);
        put(page, "</ul></section>");
        put_nodes(page);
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
    char *base = NULL;
    size_t size = 0;
    bool failed;

    page.out = open_memstream(&base, &size);
    if (page.out == NULL) {
        return QH_ENOMEM;
    }
    view_enter();
    page.directory = view_directory(node->view);
    look(&page);
    put_all(&page, trend);
    view_leave();
    failed = ferror(page.out) != 0;
    if (fclose(page.out) != 0 || failed) {
        free(base);
        return QH_ENOMEM;
    }
    *ret_base = base;
    *ret_size = size;
    return QH_OK;
}
