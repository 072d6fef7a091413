/* Writes metrics in the text format of Prometheus (version 0.0.4).
 *
 * A family has a name, a type and a help text, followed by all of its samples. Callers do not have
 * to check each call, because promtext_take() returns the first error.
 *
 * Thread: one for each text. */
#ifndef QH_BASE_PROMTEXT_H
#define QH_BASE_PROMTEXT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/histogram.h"

#define PROMTEXT_TYPE "text/plain; version=0.0.4; charset=utf-8" /* for the HTTP header */
#define PROMTEXT_SIZE_MAX (32u << 20) /* bytes; enough for a cluster at all its limits */

enum promtext_type { PROMTEXT_COUNTER, PROMTEXT_GAUGE, PROMTEXT_HISTOGRAM };

struct promtext {
    char *base;
    size_t size, room;
    enum qh_err err;
    const char *family;
};

void promtext_init(struct promtext *text);

/* @name and @help are static texts. @name follows the rules of Prometheus. */
void promtext_family(struct promtext *text, const char *name, enum promtext_type type,
                     const char *help);
/* Add one sample of the family. The arguments are name and value of each label in turn, then NULL.
 * Values may have any bytes; bytes that are not text are shown as '?'. */
void promtext_value(struct promtext *text, double value, ...) __attribute__((sentinel));
/* Add a family with one sample and no label. */
void promtext_single(struct promtext *text, const char *name, enum promtext_type type,
                     const char *help, double value);
/* Add the samples of a histogram. If @label is NULL, they have no label. */
void promtext_durations(struct promtext *text, const struct histogram_total *total,
                        const char *label, const char *value);

/* Append bytes as they are, such as families from another text. */
void promtext_add(struct promtext *text, const char *base, size_t size);

/* End the text. It is not terminated, and the caller must free() it.
 * Errors: QH_ENOMEM, QH_ELIMIT (PROMTEXT_SIZE_MAX); then there is nothing to free. */
QH_RESULT promtext_take(struct promtext *text, char **ret_base, size_t *ret_size);

#endif
