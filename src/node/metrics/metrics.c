/* Starts everything that a node's metrics need. */
#include "node/metrics/metrics.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "base/log.h"
#include "node/metrics/endpoint.h"
#include "node/metrics/opcount.h"
#include "node/metrics/recent.h"

struct metrics {
    const struct node_config *config;
    struct sampler *sampler;
    struct endpoint *endpoint;
};

static bool are_wanted(const struct node_config *config)
{
    return config->metrics_local.host[0] != '\0' || config->metrics_listen.host[0] != '\0';
}

void metrics_claim(const struct node_config *config, uint64_t used)
{
    rlim_t needed = used + ENDPOINT_DESCRIPTORS;
    struct rlimit limit;

    if (!are_wanted(config) || getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed) {
        return;
    }
    limit.rlim_cur = needed;
    if (needed > limit.rlim_max || setrlimit(RLIMIT_NOFILE, &limit) != 0) {
        log_warning("the metrics share the file descriptors of clients: the process may open %llu; "
                    "set LimitNOFILE=%llu in the systemd unit (elsewhere nofile in limits.conf)",
                    (unsigned long long)limit.rlim_max, (unsigned long long)needed);
    }
}

struct metrics *metrics_start(struct node *node, uv_loop_t *loop)
{
    const struct node_config *config = node->config;
    bool local = config->metrics_local.host[0] != '\0';
    struct metrics *metrics;

    if (!are_wanted(config)) {
        return NULL;
    }
    metrics = calloc(1, sizeof *metrics);
    if (metrics == NULL || sampler_new(node, loop, &metrics->sampler) != QH_OK) {
        log_error("there are no metrics: out of memory; restart the node");
        free(metrics);
        return NULL;
    }
    metrics->config = config;
    if (endpoint_new(node, metrics->sampler, local ? &config->metrics_local : NULL,
                     &metrics->endpoint) != QH_OK) {
        sampler_free(metrics->sampler);
        free(metrics);
        return NULL;
    }
    node->count = opcount_note;
    recent_start();
    if (local) {
        log_info("serving metrics on this machine: host=%s port=%u", config->metrics_local.host,
                 (unsigned)endpoint_local_port(metrics->endpoint));
    }
    return metrics;
}

void metrics_open(struct metrics *metrics, const struct tls_server_files *files)
{
    if (metrics != NULL && metrics->config->metrics_listen.host[0] != '\0' &&
        endpoint_listen(metrics->endpoint, &metrics->config->metrics_listen, files) == QH_OK) {
        log_info("serving metrics over TLS: host=%s port=%u", metrics->config->metrics_listen.host,
                 (unsigned)endpoint_port(metrics->endpoint));
    }
}
