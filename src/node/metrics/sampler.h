/* Gets samples from the control thread for scrapes.
 *
 * A scrape asks the control thread for a new sample and waits a moment for it. If that thread
 * hangs, for example because of the disk, the scrape continues with the last sample, which has its
 * age.
 *
 * Thread: any. Only one thread, besides the loop's, uses a sampler. */
#ifndef QH_NODE_SAMPLER_H
#define QH_NODE_SAMPLER_H

#include <uv.h>

#include "node/control/sample.h"

#define SAMPLE_WAIT_MS 500u

struct sampler;

/* @loop belongs to the control thread, which must be the calling one.
 * Errors: QH_ENOMEM, QH_ESYSTEM.
 * Owns: sampler_free(), by that thread, which then runs the loop once more. */
QH_RESULT sampler_new(const struct node *node, uv_loop_t *loop, struct sampler **ret_sampler);
void sampler_free(struct sampler *sampler); /* NULL is allowed */

void sampler_take(struct sampler *sampler, struct sample *ret_sample);

#endif
