/* Draws charts that are one unit wide for each point. The browser stretches them. */
#include "node/metrics/page_chart.h"

#define HEIGHT 100.0
#define SPAN_MIN 10u /* points */
#define HOUR 60u     /* points */
_Static_assert(HOUR *TREND_STEP_MS == 3600000u && TREND_POINTS % HOUR == 0, "a point is a minute");

/* Returns the value that a line shows for a point, or a negative number if there is none. */
typedef double (*chart_value)(const struct trend_point *point);

static double rate(const struct trend_point *point)
{
    return point->ms != 0 ? (double)point->used * 1000 / point->ms : -1;
}

static double median_ms(const struct trend_point *point)
{
    return point->median_ns != 0 ? (double)point->median_ns / 1e6 : -1;
}

static double p99_ms(const struct trend_point *point)
{
    return point->p99_ns != 0 ? (double)point->p99_ns / 1e6 : -1;
}

double page_chart_top(double value)
{
    static const double steps[] = {1, 2, 5};
    double tens = value > 0 ? 0.001 : 1; /* an empty chart gets a plain scale */

    for (;; tens *= 10) {
        for (unsigned i = 0; i < 3; i++) {
            if (steps[i] * tens >= value) {
                return steps[i] * tens;
            }
        }
    }
}

static double highest(const struct trend *trend, chart_value value)
{
    double most = 0;

    for (unsigned age = 0; age < TREND_POINTS; age++) {
        double here = value(trend_point(trend, age));

        most = here > most ? here : most;
    }
    return most;
}

/* Return the number of points back to the oldest one with data, rounded up for the label. */
static unsigned span_of(const struct trend *trend)
{
    unsigned span = TREND_POINTS, unit;

    while (span > SPAN_MIN && trend_point(trend, span - 1)->ms == 0) {
        span--;
    }
    unit = span > 2 * HOUR ? HOUR : SPAN_MIN;
    return (span + unit - 1) / unit * unit;
}

/* Draw a path that has gaps where there is no data. */
static void draw_line(FILE *out, const struct trend *trend, chart_value value, double top,
                      const char *style)
{
    bool drawing = false;

    (void)fprintf(out, "<path class=\"%s\" d=\"", style);
    for (unsigned i = 0, span = span_of(trend); i < span; i++) {
        double here = value(trend_point(trend, span - 1 - i));

        if (here >= 0) {
            double height = HEIGHT - here / top * HEIGHT;

            /* "h1" draws a short segment, so that a point without neighbours is also visible. */
            (void)fprintf(out, "%s%u %.1fh1", drawing ? "L" : "M", i, height);
        }
        drawing = here >= 0;
    }
    (void)fputs("\"/>", out);
}

static void draw_failures(FILE *out, const struct trend *trend)
{
    (void)fputs("<path class=\"failed\" d=\"", out);
    for (unsigned i = 0, span = span_of(trend); i < span; i++) {
        if (trend_point(trend, span - 1 - i)->failed > 0) {
            (void)fprintf(out, "M%u 100v-12h1v12z", i);
        }
    }
    (void)fputs("\"/>", out);
}

static void begin(FILE *out, unsigned span, const char *title, const char *legend, double top,
                  const char *unit)
{
    (void)fprintf(out,
                  "<figure><figcaption>%s <small>%s</small></figcaption>"
                  "<div class=\"top\">%g %s</div>"
                  "<svg viewBox=\"0 0 %u 100\" preserveAspectRatio=\"none\" role=\"img\" "
                  "aria-label=\"%s, the last %u minutes\"><path class=\"grid\" d=\"M0 0H%uM0 50H%u"
                  "M0 100H%u\"/>",
                  title, legend, top, unit, span, title, span, span, span, span);
}

static void end(FILE *out, unsigned span)
{
    (void)fprintf(out,
                  "</svg><div class=\"ends\"><span>%u %s ago</span><span>now</span></div>"
                  "</figure>",
                  span > 2 * HOUR ? span / HOUR : span, span > 2 * HOUR ? "hours" : "minutes");
}

void page_chart_rates(FILE *out, const struct trend *trend)
{
    double top = page_chart_top(highest(trend, rate));

    begin(out, span_of(trend), "Key uses", "red: some failed", top, "a second");
    draw_line(out, trend, rate, top, "line");
    draw_failures(out, trend);
    end(out, span_of(trend));
}

void page_chart_times(FILE *out, const struct trend *trend)
{
    double top = page_chart_top(highest(trend, p99_ms));

    begin(out, span_of(trend), "Time for each use", "median; pale: 99 of 100", top, "ms");
    draw_line(out, trend, p99_ms, top, "line late");
    draw_line(out, trend, median_ms, top, "line");
    end(out, span_of(trend));
}
