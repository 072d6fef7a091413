/* Writes the report, part by part. See report.h. */
#include "history/report.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/html.h"
#include "base/text.h"

#define US_PER_S 1000000u
#define US_PER_MS 1000u
#define TIME_ROOM 32u
#define NUMBER_ROOM 32u
#define FINDINGS_SHOWN 200u
#define FAULTS_SHOWN 200u   /* rows */
#define FAULTS_NUMBERED 25u /* with more faults, their numbers would overlap on the timeline */
#define CLIENTS_SHOWN 64u
#define TICKS 4u
/* A gap counts as a pause only if it is longer than this many of the client's average gaps. */
#define PAUSE_DISTANCES 6u
#define PAUSE_MIN_US 250000u

static const char style[] =
    ":root{color-scheme:light dark;--page:#f6f7f9;--card:#fff;--text:#16202c;--dim:#5a6675;"
    "--line:#dde2e8;--accent:#2463c4;--fill:#2463c42e;--bad:#c02a34;--good:#147a4a;--unsure:#"
    "8a5a00;"
    "--fault:#e0932433;--edge:#c77a10}\n"
    "@media(prefers-color-scheme:dark){:root{--page:#0f141a;--card:#18202a;--text:#e6ebf1;"
    "--dim:#9aa7b6;--line:#2c3744;--accent:#7aa9f7;--fill:#7aa9f733;--bad:#ff7b80;--good:#58c791;"
    "--unsure:#e3b04b;--fault:#e0932438;--edge:#e3a14a}}\n"
    "*{box-sizing:border-box}\n"
    "body{margin:0;background:var(--page);color:var(--text);font:16px/1.5 system-ui,sans-serif}\n"
    "main{max-width:1080px;margin:auto;padding:24px 16px 64px}\n"
    "h1{font-size:1.05rem;margin:0 0 16px;font-weight:600;color:var(--dim)}\n"
    "h2{font-size:1.15rem;margin:40px 0 12px}\n"
    ".card{background:var(--card);border:1px solid var(--line);border-radius:12px;padding:20px}\n"
    ".verdict{border-left:6px solid var(--tone)}\n"
    ".verdict strong{display:block;font-size:1.9rem;line-height:1.2;color:var(--tone)}\n"
    ".good{--tone:var(--good)}.wrong{--tone:var(--bad)}.unsure{--tone:var(--unsure)}\n"
    "dl{display:grid;grid-template-columns:repeat(auto-fit,minmax(120px,1fr));gap:12px 20px;"
    "margin:20px 0 0}\n"
    "dt{color:var(--dim);font-size:.85rem}\n"
    "dd{margin:0;font-size:1.25rem;font-weight:600;font-variant-numeric:tabular-nums}\n"
    "p{margin:8px 0}.dim{color:var(--dim);font-size:.9rem}\n"
    ".time{position:relative;padding-top:22px}\n"
    ".bands{position:absolute;inset:0;overflow:hidden}\n"
    ".bands i{position:absolute;top:0;bottom:0;min-width:2px;background:var(--fault);"
    "border-left:1px solid var(--edge);font:600 .75rem/18px system-ui,sans-serif;color:var(--edge);"
    "padding-left:3px;white-space:nowrap}\n"
    ".many i{min-width:1px;border:0;padding:0}\n"
    "figure{position:relative;margin:0 0 14px}\n"
    "figcaption{display:flex;justify-content:space-between;gap:12px;font-size:.85rem;"
    "margin-bottom:2px}\n"
    "figcaption b{font-weight:600}figcaption span{color:var(--dim)}\n"
    "svg{display:block;width:100%;height:64px;border-bottom:1px solid var(--line)}\n"
    ".area{fill:var(--fill);stroke:var(--accent);stroke-width:1.5;vector-effect:non-scaling-stroke}"
    "\n"
    ".fail{fill:var(--bad)}\n"
    ".axis{position:relative;display:flex;justify-content:space-between;color:var(--dim);"
    "font-size:.8rem;font-variant-numeric:tabular-nums}\n"
    ".client{padding:12px 0;border-top:1px solid var(--line)}.client:first-child{border:0;"
    "padding-top:0}\n"
    ".client div{display:flex;flex-wrap:wrap;gap:2px 18px;font-size:.9rem}\n"
    ".client b{flex:1 1 220px;overflow-wrap:anywhere}\n"
    ".client span{color:var(--dim);font-variant-numeric:tabular-nums}\n"
    ".track{display:block;position:relative;height:10px;margin-top:6px;border-radius:3px;"
    "overflow:hidden;background:var(--line)}\n"
    ".track i{position:absolute;top:0;bottom:0;min-width:1px;background:var(--accent)}\n"
    ".scroll{overflow-x:auto}\n"
    "table{border-collapse:collapse;width:100%;font-size:.9rem;font-variant-numeric:tabular-nums}\n"
    "th,td{text-align:left;padding:8px 12px 8px 0;border-bottom:1px solid var(--line);"
    "vertical-align:top}\n"
    "th{color:var(--dim);font-weight:500;white-space:nowrap}td{overflow-wrap:break-word}\n"
    "td.n,th.n{text-align:right;white-space:nowrap}tr:last-child td{border:0}\n"
    "details{border-top:1px solid var(--line);padding:10px 0}details:first-of-type{border:0}\n"
    "summary{cursor:pointer;overflow-wrap:anywhere}summary b{color:var(--bad)}\n"
    "code{font:.85rem/1.5 ui-monospace,monospace;overflow-wrap:anywhere}\n"
    "ul{margin:8px 0;padding-left:20px}\n";

/* ---- texts ---- */

/* Format a number as in "1,234,567". */
static const char *report_number(uint64_t number, char ret_text[NUMBER_ROOM])
{
    char digits[24];
    int length = snprintf(digits, sizeof digits, "%" PRIu64, number);
    char *at = ret_text;

    for (int i = 0; i < length; i++) {
        if (i > 0 && (length - i) % 3 == 0) {
            *at++ = ',';
        }
        *at++ = digits[i];
    }
    *at = '\0';
    return ret_text;
}

/* Format a duration as in "0.35 ms", "12 ms" or "1.3 s". */
static const char *report_time(uint64_t time_us, char ret_text[TIME_ROOM])
{
    if (time_us < 10 * US_PER_MS) {
        (void)snprintf(ret_text, TIME_ROOM, "%.2f ms", (double)time_us / US_PER_MS);
    } else if (time_us < US_PER_S) {
        (void)snprintf(ret_text, TIME_ROOM, "%" PRIu64 " ms", time_us / US_PER_MS);
    } else if (time_us < 100 * UINT64_C(1000000)) {
        (void)snprintf(ret_text, TIME_ROOM, "%.1f s", (double)time_us / US_PER_S);
    } else {
        (void)snprintf(ret_text, TIME_ROOM, "%" PRIu64 " min", time_us / US_PER_S / 60);
    }
    return ret_text;
}

/* Format a time of day in UTC, as in "20:15:04". */
static const char *report_clock(uint64_t time_us, char ret_text[TIME_ROOM])
{
    return text_time(time_us / US_PER_S, "%H:%M:%S", ret_text, TIME_ROOM);
}

/* ---- the verdict ---- */

static void print_figure(FILE *file, const char *name, uint64_t number)
{
    char text[NUMBER_ROOM];

    (void)fprintf(file, "<div><dt>%s</dt><dd>%s</dd></div>", name, report_number(number, text));
}

static void print_limits(const struct check *check, FILE *file)
{
    char text[TIME_ROOM], number[NUMBER_ROOM];

    if (check->trace->slack_us > 0) {
        (void)fprintf(file,
                      "<p class=\"dim\">The clocks of the hosts may differ by %s each, so shorter "
                      "violations between hosts are not seen.</p>",
                      report_time(check->trace->slack_us, text));
    }
    if (check->foreign > 0) {
        (void)fprintf(file,
                      "<p class=\"dim\">%s keys of runs whose files are missing were not "
                      "checked.</p>",
                      report_number(check->foreign, number));
    }
    if (check->signatures.unchecked > 0) {
        (void)fprintf(file,
                      "<p class=\"dim\">%s signatures of keys whose public key nobody has read "
                      "were not checked.</p>",
                      report_number(check->signatures.unchecked, number));
    }
}

static void print_misses(const struct pauses *pauses, FILE *file)
{
    char value[NUMBER_ROOM], max[NUMBER_ROOM];

    for (uint32_t i = 0; i < pauses->miss_count; i++) {
        const struct pauses_miss *miss = &pauses->misses[i];

        (void)fputs("<p><b>", file);
        html_text(file, miss->application);
        (void)fprintf(file, "</b> had %s %s, and the limit is %s.</p>",
                      report_number(miss->value, value), miss->what, report_number(miss->max, max));
    }
}

static void print_verdict(const struct report *report, FILE *file)
{
    static const struct {
        const char *class, *title, *text;
    } verdicts[] = {
        [CHECK_CORRECT] = {"good", "Correct", "One correct HSM could have given all answers."},
        [CHECK_WRONG] = {"wrong", "Wrong", "No correct HSM gives these answers."},
        [CHECK_UNDECIDED] = {"unsure", "Undecided",
                             "Too many calls overlap to decide it, or there are none."},
    };
    const struct check *check = report->check;
    bool missed = report->pauses->miss_count > 0 && check->verdict != CHECK_WRONG;
    char text[TIME_ROOM];

    (void)fprintf(file, "<div class=\"card verdict %s\"><strong>%s</strong><p>%s</p>",
                  missed ? "wrong" : verdicts[check->verdict].class,
                  missed ? "Limits exceeded" : verdicts[check->verdict].title,
                  verdicts[check->verdict].text);
    print_misses(report->pauses, file);
    (void)fputs("<dl>", file);
    print_figure(file, "Calls", trace_count_calls(report->trace));
    print_figure(file, "Clients", report->pauses->count);
    print_figure(file, "Keys", check->keys);
    print_figure(file, "Right signatures", check->signatures.right);
    print_figure(file, "Failed signatures", pauses_count_failures(report->pauses, STATS_USES));
    print_figure(file, "Faults", report->faults->count);
    print_figure(file, "Violations", check->findings.total);
    (void)fprintf(file, "<div><dt>Time</dt><dd>%s</dd></div></dl>",
                  report_time(report->stats->end_us - report->stats->start_us, text));
    print_limits(check, file);
    (void)fputs("</div>\n", file);
}

/* ---- findings ---- */

static void print_proof(const struct report *report, const struct finding_proof *proof, FILE *file)
{
    char text[FINDING_TEXT_ROOM];

    (void)fputs("<li><code>", file);
    html_text(file, report->trace->files[proof->file]);
    (void)fprintf(file, ":%u</code>", proof->line);
    if (proof->call != NULL) {
        (void)fputs("<br>", file);
        finding_call_text(report->trace, proof->call, text);
        html_text(file, text);
    }
    (void)fputs("</li>", file);
}

static void print_findings(const struct report *report, FILE *file)
{
    const struct findings *findings = &report->check->findings;
    char key[TAG_TEXT_ROOM], number[NUMBER_ROOM];

    if (findings->total == 0) {
        return;
    }
    (void)fputs("<h2>Violations</h2>\n<div class=\"card\">", file);
    for (unsigned i = 0; i < findings->count && i < FINDINGS_SHOWN; i++) {
        const struct finding *finding = &findings->list[i];

        (void)fprintf(file, "<details%s><summary><b>%s</b> <code>%s</code></summary><p>%s</p><ul>",
                      i < 3 ? " open" : "", finding_name(finding->kind),
                      tag_text(report->trace->keys.list[finding->key], key),
                      finding_meaning(finding->kind));
        for (unsigned j = 0; j < finding->proof_count; j++) {
            print_proof(report, &finding->proofs[j], file);
        }
        (void)fputs("</ul></details>\n", file);
    }
    if (findings->total > FINDINGS_SHOWN) {
        (void)fprintf(file, "<p class=\"dim\">and %s more</p>",
                      report_number(findings->total - FINDINGS_SHOWN, number));
    }
    (void)fputs("</div>\n", file);
}

/* ---- the timeline ---- */

/* Return the position of a moment on the timeline, in percent. */
static double report_place(const struct stats *stats, uint64_t time_us)
{
    double length = (double)(stats->end_us - stats->start_us) + 1;
    double place = ((double)time_us - (double)stats->start_us) * 100 / length;

    return place < 0 ? 0 : place > 100 ? 100 : place;
}

static double width_of(const struct stats *stats, uint64_t start_us, uint64_t end_us)
{
    return report_place(stats, end_us) - report_place(stats, start_us);
}

static bool is_on_time_line(const struct stats *stats, const struct fault *fault)
{
    return fault->end_us >= stats->start_us && fault->start_us <= stats->end_us;
}

static void print_bands(const struct report *report, FILE *file)
{
    const struct faults *faults = report->faults;

    (void)fprintf(file, "<div class=\"bands%s\">", faults->count > FAULTS_SHOWN ? " many" : "");
    for (size_t i = 0; i < faults->count; i++) {
        const struct fault *fault = &faults->list[i];

        if (!is_on_time_line(report->stats, fault)) {
            continue;
        }
        (void)fprintf(file, "<i style=\"left:%.3f%%;width:%.3f%%\" title=\"",
                      report_place(report->stats, fault->start_us),
                      width_of(report->stats, fault->start_us, fault->end_us));
        html_text(file, fault->fault);
        (void)fputs(" ", file);
        html_text(file, fault->target);
        (void)fputs("\">", file);
        if (faults->count <= FAULTS_NUMBERED) {
            (void)fprintf(file, "%zu", i + 1);
        }
        (void)fputs("</i>", file);
    }
    (void)fputs("</div>\n", file);
}

/* Draw a filled curve over the bins. The picture is STATS_BINS wide and 100 high. */
static void print_area(const uint32_t bins[STATS_BINS], uint32_t highest, FILE *file)
{
    (void)fputs("<path class=\"area\" d=\"M0,100", file);
    for (unsigned i = 0; i < STATS_BINS; i++) {
        (void)fprintf(file, "L%u.5,%.1f", i, 100 - 96.0 * bins[i] / highest);
    }
    (void)fprintf(file, "L%u,100Z\"/>", STATS_BINS);
}

static void print_failures(const struct stats_series *series, uint32_t highest, FILE *file)
{
    for (unsigned i = 0; i < STATS_BINS; i++) {
        double height = 96.0 * series->failed[i] / highest;

        if (series->failed[i] > 0) {
            height = height < 12 ? 12 : height; /* keeps one failure among thousands visible */
            (void)fprintf(file,
                          "<rect class=\"fail\" x=\"%u\" y=\"%.1f\" width=\"1\" height=\"%.1f\"/>",
                          i, 100 - height, height);
        }
    }
}

static uint32_t highest_of(const uint32_t *left, const uint32_t *right)
{
    uint32_t highest = 1;

    for (unsigned i = 0; i < STATS_BINS; i++) {
        highest = left[i] > highest ? left[i] : highest;
        highest = right[i] > highest ? right[i] : highest;
    }
    return highest;
}

static void print_series(const struct report *report, enum stats_group group, FILE *file)
{
    static const char *const titles[STATS_GROUPS] = {"Changes", "Reads and logins", "Signatures"};
    const struct stats_series *series = &report->stats->series[group];
    uint32_t highest = highest_of(series->done, series->failed);
    double length_s = (double)(report->stats->end_us - report->stats->start_us + 1) / US_PER_S;
    char total[NUMBER_ROOM], failures[NUMBER_ROOM];

    (void)fprintf(file,
                  "<figure><figcaption><b>%s</b><span>%s, %.0f a second, %s failed</span>"
                  "</figcaption><svg viewBox=\"0 0 %u 100\" preserveAspectRatio=\"none\" "
                  "role=\"img\" aria-label=\"%s over time\">",
                  titles[group], report_number(series->count, total), series->count / length_s,
                  report_number(series->failures, failures), STATS_BINS, titles[group]);
    print_area(series->done, highest, file);
    print_failures(series, highest, file);
    (void)fputs("</svg></figure>\n", file);
}

static void print_slowest(const struct stats *stats, FILE *file)
{
    uint32_t bins[STATS_BINS], highest;
    char text[TIME_ROOM];

    for (unsigned i = 0; i < STATS_BINS; i++) {
        bins[i] = stats->longest_us[i] < UINT32_MAX ? (uint32_t)stats->longest_us[i] : UINT32_MAX;
    }
    highest = highest_of(bins, bins);
    (void)fprintf(file,
                  "<figure><figcaption><b>Slowest call</b><span>up to %s</span></figcaption>"
                  "<svg viewBox=\"0 0 %u 100\" preserveAspectRatio=\"none\" role=\"img\" "
                  "aria-label=\"Slowest call over time\">",
                  report_time(highest, text), STATS_BINS);
    print_area(bins, highest, file);
    (void)fputs("</svg></figure>\n", file);
}

static void print_axis(const struct stats *stats, FILE *file)
{
    char text[TIME_ROOM];

    (void)fputs("<div class=\"axis\">", file);
    for (unsigned i = 0; i <= TICKS; i++) {
        (void)fprintf(
            file, "<span>%s</span>",
            report_clock(stats->start_us + (stats->end_us - stats->start_us) * i / TICKS, text));
    }
    (void)fputs("</div>\n", file);
}

static void print_panels(const struct report *report, FILE *file)
{
    (void)fputs("<h2>Time line</h2>\n<div class=\"card\"><div class=\"time\">\n", file);
    print_bands(report, file);
    for (unsigned i = 0; i < STATS_GROUPS; i++) {
        print_series(report, (enum stats_group)i, file);
    }
    print_slowest(report->stats, file);
    print_axis(report->stats, file);
    (void)fputs("</div><p class=\"dim\">Times are UTC. Bands are faults, red marks are calls that "
                "failed.</p></div>\n",
                file);
}

/* ---- faults ---- */

static void print_pause(const struct report *report, enum stats_group group,
                        const struct fault *fault, FILE *file)
{
    struct stats_pause pause = {0};
    const struct pauses_application *worst =
        pauses_find_longest(report->pauses, group, fault->start_us, fault->end_us + 1, &pause);
    char text[TIME_ROOM];

    if (worst == NULL) {
        (void)fputs("<td class=\"n\">-</td>", file);
        return;
    }
    (void)fputs("<td class=\"n\"><span class=\"dim\">", file);
    html_text(file, worst->name);
    (void)fprintf(file, "</span> %s</td>", report_time(pause.length_us, text));
}

static void print_faults(const struct report *report, FILE *file)
{
    const struct faults *faults = report->faults;
    char clock[TIME_ROOM], time[TIME_ROOM];

    if (faults->count == 0) {
        return;
    }
    (void)fputs("<h2>Faults</h2>\n<div class=\"card scroll\"><table><tr><th>#</th><th>Fault</th>"
                "<th>Target</th><th>At</th><th class=\"n\">Lasted</th><th class=\"n\">Pause of "
                "changes</th><th class=\"n\">of signatures</th></tr>\n",
                file);
    for (size_t i = 0; i < faults->count && i < FAULTS_SHOWN; i++) {
        const struct fault *fault = &faults->list[i];

        (void)fprintf(file, "<tr><td>%zu</td><td>", i + 1);
        html_text(file, fault->fault);
        (void)fputs("</td><td>", file);
        html_text(file, fault->target[0] != '\0' ? fault->target : "all");
        (void)fputs(fault->to[0] != '\0' ? " to " : "", file);
        html_text(file, fault->to);
        (void)fprintf(file, "</td><td>%s</td><td class=\"n\">%s</td>",
                      report_clock(fault->start_us, clock),
                      report_time(fault->end_us - fault->start_us, time));
        print_pause(report, STATS_CHANGES, fault, file);
        print_pause(report, STATS_USES, fault, file);
        (void)fputs("</tr>\n", file);
    }
    (void)fputs("</table>", file);
    if (faults->count > FAULTS_SHOWN) {
        (void)fprintf(file, "<p class=\"dim\">and %zu more</p>", faults->count - FAULTS_SHOWN);
    }
    (void)fputs("<p class=\"dim\">Each row names the client that had the longest pause during "
                "the fault.</p></div>\n",
                file);
}

/* ---- clients ---- */

static void print_calls(const struct pauses_calls *calls, FILE *file)
{
    char count[NUMBER_ROOM], failures[NUMBER_ROOM];
    char slowest[TIME_ROOM], pause[TIME_ROOM], clock[TIME_ROOM];

    if (calls->count + calls->failures == 0) {
        (void)fputs("<td class=\"n\">0</td><td class=\"n\">0</td><td class=\"n\">-</td>"
                    "<td class=\"n\">-</td>",
                    file);
        return;
    }
    (void)fprintf(file,
                  "<td class=\"n\">%s</td><td class=\"n\">%s</td><td class=\"n\">%s</td>"
                  "<td class=\"n\">%s <span class=\"dim\">at %s</span></td>",
                  report_number(calls->count, count), report_number(calls->failures, failures),
                  report_time(calls->slowest_us, slowest),
                  report_time(calls->pause.length_us, pause),
                  report_clock(calls->pause.start_us, clock));
}

static void print_applications(const struct report *report, FILE *file)
{
    static const char columns[] = "<th class=\"n\">Failed</th><th class=\"n\">Slowest</th>"
                                  "<th class=\"n\">Longest pause</th>";

    (void)fprintf(file,
                  "<h2>Clients</h2>\n<div class=\"card scroll\"><table><tr><th>Client</th>"
                  "<th class=\"n\">Signatures</th>%s<th class=\"n\">Changes</th>%s</tr>\n",
                  columns, columns);
    for (unsigned i = 0; i < report->pauses->count; i++) {
        const struct pauses_application *application = &report->pauses->list[i];

        (void)fputs("<tr><td><b>", file);
        html_text(file, application->name);
        (void)fputs("</b></td>", file);
        print_calls(&application->groups[STATS_USES], file);
        print_calls(&application->groups[STATS_CHANGES], file);
        (void)fputs("</tr>\n", file);
    }
    (void)fputs("</table><p class=\"dim\">A pause is a time in which no such call of the client "
                "succeeded. It includes the usual time between two calls.</p></div>\n",
                file);
}

static void print_work(const struct stats *stats, uint64_t from_us, uint64_t to_us, FILE *file)
{
    (void)fprintf(file, "<i style=\"left:%.3f%%;width:%.3f%%\"></i>", report_place(stats, from_us),
                  width_of(stats, from_us, to_us));
}

/* Draw the periods in which the client got answers. */
static void print_track(const struct stats *stats, const struct stats_client *client, FILE *file)
{
    uint64_t begin_us, shortest_us;

    (void)fputs("<span class=\"track\">", file);
    if (client->end_count > 0) {
        begin_us = client->ends[0];
        shortest_us =
            (client->ends[client->end_count - 1] - begin_us) / client->end_count * PAUSE_DISTANCES;
        shortest_us = shortest_us < PAUSE_MIN_US ? PAUSE_MIN_US : shortest_us;
        for (uint32_t i = 1; i < client->end_count; i++) {
            if (client->ends[i] - client->ends[i - 1] > shortest_us) {
                print_work(stats, begin_us, client->ends[i - 1], file);
                begin_us = client->ends[i];
            }
        }
        print_work(stats, begin_us, client->ends[client->end_count - 1], file);
    }
    (void)fputs("</span>", file);
}

static void print_client(const struct report *report, uint32_t index, FILE *file)
{
    static const char *const ways[LINE_THROUGHS] = {"library", "PKCS#11", "KMIP", "Transit"};
    const struct stats_client *client = &report->stats->clients[index];
    const struct trace *trace = report->trace;
    const struct line_run *run = &trace->runs[trace->client_list[index].run];
    char tag[TAG_TEXT_ROOM], calls[NUMBER_ROOM], failures[NUMBER_ROOM];
    char median[TIME_ROOM], p99[TIME_ROOM], longest[TIME_ROOM];
    char pause[TIME_ROOM], clock[TIME_ROOM];

    (void)fputs("<div class=\"client\"><div><b>", file);
    html_text(file, report->pauses->list[client->file].name);
    (void)fputs(" on ", file);
    html_text(file, run->host);
    (void)fprintf(file,
                  ", %s</b><span>%s calls, %s failed</span><span>median %s</span>"
                  "<span>99 %% within %s</span><span>slowest %s</span>"
                  "<span>longest pause %s, at %s</span></div>",
                  ways[run->through], report_number(client->calls, calls),
                  report_number(client->failures, failures), report_time(client->median_us, median),
                  report_time(client->p99_us, p99), report_time(client->longest_us, longest),
                  report_time(client->pause.length_us, pause),
                  report_clock(client->pause.start_us, clock));
    print_track(report->stats, client, file);
    (void)fprintf(file, "<code class=\"dim\">%s</code></div>\n",
                  tag_text(trace->clients.list[index], tag));
}

static void print_clients(const struct report *report, FILE *file)
{
    const struct stats *stats = report->stats;

    (void)fputs("<h2>Instances of the client library</h2>\n<div class=\"card\">", file);
    for (uint32_t i = 0; i < stats->client_count && i < CLIENTS_SHOWN; i++) {
        print_client(report, i, file);
    }
    if (stats->client_count > CLIENTS_SHOWN) {
        (void)fprintf(file, "<p class=\"dim\">and %u more</p>",
                      stats->client_count - CLIENTS_SHOWN);
    }
    (void)fputs(
        "<p class=\"dim\">The bars show when an instance got answers, on the time line above."
        "</p></div>\n",
        file);
}

/* ---- the page ---- */

static void print_head(const struct report *report, FILE *file)
{
    char day[TIME_ROOM];

    (void)text_time(report->stats->start_us / US_PER_S, "%Y-%m-%d", day, sizeof day);
    (void)fprintf(file,
                  "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n"
                  "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
                  "style-src 'unsafe-inline'\">\n"
                  "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n"
                  "<title>Quadhsm history, %s</title>\n<style>\n%s</style></head>\n"
                  "<body><main><h1>Quadhsm history, %s</h1>\n",
                  day, style, day);
}

void report_print(const struct report *report, FILE *file)
{
    print_head(report, file);
    print_verdict(report, file);
    print_findings(report, file);
    print_applications(report, file);
    print_panels(report, file);
    print_faults(report, file);
    print_clients(report, file);
    (void)fputs("</main></body></html>\n", file);
}

QH_RESULT report_write(const struct report *report, const char *path)
{
    FILE *file = fopen(path, "we");
    bool failed = file == NULL;

    if (file != NULL) {
        report_print(report, file);
        failed = ferror(file) != 0;
        failed = fclose(file) != 0 || failed;
    }
    if (failed) {
        (void)fprintf(stderr, "quadhsm-history: %s: %s\n", path, strerror(errno));
    }
    return failed ? QH_EIO : QH_OK;
}
