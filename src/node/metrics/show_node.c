/* Writes the metrics of the node itself: its build, its state, and when its certificates expire. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/scoped.h"
#include "base/version.h"
#include "crypto/mech/check.h"
#include "crypto/pki/pki.h"
#include "health/describe.h"
#include "hsm/formats.h"
#include "node/disk/tls_cert.h"
#include "node/control/observe.h"
#include "node/jobs/soundness.h"
#include "node/metrics/show.h"
#include "node/object/use_batch.h"

static void show_state(const struct show *show)
{
    unsigned state = (unsigned)atomic_load(&show->node->readiness);

    promtext_family(show->text, "quadhsm_node_state", PROMTEXT_GAUGE,
                    "1 for the state that the node is in.");
    for (unsigned i = 0; i < DESCRIBE_READINESS_COUNT; i++) {
        promtext_value(show->text, i == state, "state", describe_readiness(i, false), NULL);
    }
}

/* Read the validity of the authority's newest certificate. */
static QH_RESULT read_authority(const struct node_config *config, struct pki_life *ret_life)
{
    SCOPED(buffer_free) struct buffer cert = {0};
    enum qh_err err = tls_cert_read_authority(config, &cert);

    return err == QH_OK ? pki_cert_life(buffer_bytes(cert), ret_life) : err;
}

static void show_certificates(const struct show *show)
{
    uint64_t client_end = show->sample->client_ends_unix_s;
    struct pki_life life;

    promtext_family(show->text, "quadhsm_certificate_expiry_timestamp_seconds", PROMTEXT_GAUGE,
                    "When a certificate ends: this node's, the authority's, and the first of all "
                    "clients.");
    if (tls_cert_read(show->node->config, NULL, &life) == QH_OK) {
        promtext_value(show->text, (double)life.until_s, "certificate", "node", NULL);
    }
    if (read_authority(show->node->config, &life) == QH_OK) {
        promtext_value(show->text, (double)life.until_s, "certificate", "authority", NULL);
    }
    if (client_end != 0) {
        promtext_value(show->text, (double)client_end, "certificate", "client", NULL);
    }
}

static void show_age(const struct show *show)
{
    uint64_t taken_ms = show->sample->taken_ms;
    uint64_t age_ms = clock_monotonic_ms() - taken_ms;

    show_gauge(show, "quadhsm_control_age_seconds",
               "Age of what the node's control thread said last. It rises while that thread "
               "hangs.",
               taken_ms != 0 ? (double)age_ms / 1000 : (double)INFINITY);
}

static void show_soundness(const struct show *show)
{
    struct self_test tests = soundness_tests();

    promtext_family(show->text, "quadhsm_self_test_failed", PROMTEXT_GAUGE,
                    "1 if the family of mechanisms failed its test when the node started.");
    for (enum family family = 0; family < FAMILY_COUNT; family++) {
        if (((tests.passed | tests.failed) & FAMILY_BIT(family)) != 0) {
            promtext_value(show->text, (tests.failed & FAMILY_BIT(family)) != 0, "family",
                           family_name(family), NULL);
        }
    }
    promtext_single(show->text, "quadhsm_wrong_results_total", PROMTEXT_COUNTER,
                    "Results that the processor computed wrongly, and that the node withheld.",
                    mech_check_wrong_results());
    show_gauge(show, "quadhsm_batches_used",
               "1 if the node computes RSA in batches with its own vector code.",
               use_batch_used(show->node->config));
}

void show_node(const struct show *show)
{
    const struct node_config *config = show->node->config;
    char format[12];

    promtext_family(show->text, "quadhsm_build_info", PROMTEXT_GAUGE,
                    "The build that runs, and the newest format version that it reads; always 1.");
    (void)snprintf(format, sizeof format, "%u", formats_current());
    promtext_value(show->text, 1, "version", version_text(), "format", format, NULL);
    promtext_family(show->text, "quadhsm_node_info", PROMTEXT_GAUGE,
                    "The node's name, region and role; always 1.");
    promtext_value(show->text, 1, "node", config->node, "region", config->region, "role",
                   node_kind_name(observe_own_kind(show->node, show->sample->status.id)), NULL);
    show_state(show);
    show_soundness(show);
    show_age(show);
}

static QH_RESULT make_slow(const struct show *show, struct show_slow *slow)
{
    struct promtext text;
    struct show part = *show;

    free(slow->base);
    *slow = (struct show_slow){.taken_ms = clock_monotonic_ms()};
    promtext_init(&text);
    part.text = &text;
    show_certificates(&part);
    if (show->node->config->metrics_hardware) {
        show_hardware(&text, "/sys/class");
    }
    return promtext_take(&text, &slow->base, &slow->size);
}

static void show_slow(const struct show *show)
{
    struct show_slow *slow = show->slow;
    enum qh_err err = QH_OK;

    if (!observe_disk_stalled(show->node, show->sample) &&
        (slow->base == NULL || clock_monotonic_ms() - slow->taken_ms >= SHOW_SLOW_MS)) {
        err = make_slow(show, slow);
    }
    if (err != QH_OK) {
        show->text->err = err;
    } else if (slow->base != NULL) {
        promtext_add(show->text, slow->base, slow->size);
    }
}

void show_all(const struct show *show)
{
    show_node(show);
    show_slow(show);
    show_cluster(show);
    show_health(show);
    show_disk(show);
    show_partitions(show);
    show_operations(show);
    show_process(show);
}
