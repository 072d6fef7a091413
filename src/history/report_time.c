/* Writes the parts of the report that have a timeline. */

#include "base/html.h"
#include "history/report_private.h"

#define US_PER_S 1e6
#define FAULTS_SHOWN 200u   /* rows */
#define FAULTS_NUMBERED 25u /* with more faults, their numbers would overlap on the timeline */
#define CLIENTS_SHOWN 64u
#define TICKS 4u
/* A gap counts as a pause only if it is longer than this many of the client's average gaps. */
#define PAUSE_DISTANCES 6u
#define PAUSE_MIN_US 250000u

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

/* ---- panels ---- */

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
    char total[REPORT_NUMBER_ROOM], failures[REPORT_NUMBER_ROOM];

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
    char text[REPORT_TIME_ROOM];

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
    char text[REPORT_TIME_ROOM];

    (void)fputs("<div class=\"axis\">", file);
    for (unsigned i = 0; i <= TICKS; i++) {
        (void)fprintf(
            file, "<span>%s</span>",
            report_clock(stats->start_us + (stats->end_us - stats->start_us) * i / TICKS, text));
    }
    (void)fputs("</div>\n", file);
}

void report_panels(const struct report *report, FILE *file)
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
    char text[REPORT_TIME_ROOM];

    if (worst == NULL) {
        (void)fputs("<td class=\"n\">-</td>", file);
        return;
    }
    (void)fputs("<td class=\"n\"><span class=\"dim\">", file);
    html_text(file, worst->name);
    (void)fprintf(file, "</span> %s</td>", report_time(pause.length_us, text));
}

void report_faults(const struct report *report, FILE *file)
{
    const struct faults *faults = report->faults;
    char clock[REPORT_TIME_ROOM], time[REPORT_TIME_ROOM];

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
    char count[REPORT_NUMBER_ROOM], failures[REPORT_NUMBER_ROOM];
    char slowest[REPORT_TIME_ROOM], pause[REPORT_TIME_ROOM], clock[REPORT_TIME_ROOM];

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

void report_applications(const struct report *report, FILE *file)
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
    char tag[TAG_TEXT_ROOM], calls[REPORT_NUMBER_ROOM], failures[REPORT_NUMBER_ROOM];
    char median[REPORT_TIME_ROOM], p99[REPORT_TIME_ROOM], longest[REPORT_TIME_ROOM];
    char pause[REPORT_TIME_ROOM], clock[REPORT_TIME_ROOM];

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

void report_clients(const struct report *report, FILE *file)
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
