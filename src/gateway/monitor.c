/* The gateway's health check and its port for monitoring. See monitor.h. */
#include "gateway/monitor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/version.h"
#include "gateway/core/logins.h"
#include "gateway/core/stats.h"
#include "gateway/core/work.h"
#include "gateway/http/server.h"
#include "gateway/protocols.h"
#include "base/promtext.h"

static struct {
    struct gateway *gateway;
    void *const *states;
    struct gateway_config_port config;
    struct server *server; /* NULL: no port */
    struct work check;
    bool checking, judged, stopping;
    uint64_t since_ms; /* when the last check began or ended */
    int err;           /* this and @detail belong to the worker during a check */
    char detail[512];
} monitor;

/* ---- health ---- */

static void judge(int err, const char *detail)
{
    bool healthy = err == QUADHSM_OK;

    if (monitor.stopping || (monitor.judged && healthy == monitor.gateway->healthy)) {
        return;
    }
    monitor.judged = true;
    monitor.gateway->healthy = healthy;
    if (healthy) {
        log_info("the cluster answers");
    } else {
        log_error("the cluster does not answer: %s: %s", quadhsm_error_message(err), detail);
    }
}

/* Only a node that is ready gives random bytes, and only to an enrolled client. */
static void check(struct work *work)
{
    uint8_t byte;

    (void)work;
    quadhsm_set_reference(NULL);
    monitor.err = quadhsm_random(monitor.gateway->handle, &byte, 1);
    (void)snprintf(monitor.detail, sizeof monitor.detail, "%s", quadhsm_error_detail());
}

static void on_checked(struct work *work)
{
    (void)work;
    monitor.checking = false;
    monitor.since_ms = uv_now(monitor.gateway->loop);
    judge(monitor.err, monitor.detail);
}

void monitor_tick(uint64_t now_ms)
{
    if (monitor.server != NULL) {
        port_tick(server_port(monitor.server), now_ms);
    }
    if (monitor.checking && now_ms >= monitor.since_ms + MONITOR_LATE_MS) {
        judge(QUADHSM_ETIMEOUT, "run `quadhsm client check` with the gateway's client");
    }
    if (!monitor.checking && (!monitor.judged || now_ms >= monitor.since_ms + MONITOR_CHECK_MS)) {
        monitor.check = (struct work){.run = check, .done = on_checked};
        monitor.checking = work_submit(monitor.gateway->pool, &monitor.check) == QH_OK;
        monitor.since_ms = now_ms;
    }
}

void monitor_stop(void)
{
    monitor.stopping = true;
    monitor.gateway->healthy = false;
}

/* ---- the port ---- */

static void show(struct promtext *text)
{
    const struct gateway *gateway = monitor.gateway;
    struct work_load load = work_pool_load(gateway->pool);

    if (gateway->prompt_pool != NULL) {
        struct work_load prompt = work_pool_load(gateway->prompt_pool);

        load.running += prompt.running;
        load.waiting += prompt.waiting;
    }
    promtext_family(text, "quadhsm_gateway_info", PROMTEXT_GAUGE, "The version of the gateway.");
    promtext_value(text, 1, "version", version_text(), NULL);
    promtext_single(text, "quadhsm_gateway_healthy", PROMTEXT_GAUGE,
                    "1 if a node has answered the last check.", gateway->healthy);
    promtext_single(text, "quadhsm_gateway_logins", PROMTEXT_GAUGE, "Cached logins of callers.",
                    logins_count(gateway->logins));
    promtext_single(text, "quadhsm_gateway_workers_busy", PROMTEXT_GAUGE,
                    "Threads that work on a request.", load.running);
    promtext_single(text, "quadhsm_gateway_requests_waiting", PROMTEXT_GAUGE,
                    "Requests that wait for a thread.", load.waiting);
    promtext_family(text, "quadhsm_gateway_connections", PROMTEXT_GAUGE, "Open connections.");
    for (unsigned i = 0; protocols[i] != NULL; i++) {
        if (monitor.states[i] != NULL) {
            promtext_value(text, protocols[i]->connections(monitor.states[i]), "protocol",
                           protocols[i]->name, NULL);
        }
    }
    stats_show(gateway->stats, text);
}

static void answer(struct exchange *exchange, unsigned status, const char *text)
{
    const struct server_answer plain = {
        .status = status, .type = "text/plain", .body = {(const uint8_t *)text, strlen(text)}};

    server_answer(exchange, &plain);
}

static void answer_metrics(struct exchange *exchange)
{
    struct server_answer page = {.status = 200, .type = PROMTEXT_TYPE};
    struct promtext text;
    char *base;

    promtext_init(&text);
    show(&text);
    if (promtext_take(&text, &base, &page.body.size) != QH_OK) {
        answer(exchange, 500, "out of memory\n");
        return;
    }
    page.body.base = (const uint8_t *)base;
    server_answer(exchange, &page);
    free(base);
}

static bool asks_for(const struct message *message, const char *path)
{
    const char *target = message_target(message);

    return strcspn(target, "?") == strlen(path) && strncmp(target, path, strlen(path)) == 0;
}

static void on_request(void *unused, struct exchange *exchange)
{
    const struct message *message = server_message(exchange);
    bool healthy = monitor.gateway->healthy;

    (void)unused;
    if (message->state == MESSAGE_BAD) {
        answer(exchange, message->status, message->reason);
    } else if (strcmp(message->method, "GET") != 0 && strcmp(message->method, "HEAD") != 0) {
        answer(exchange, 405, "use GET\n");
    } else if (asks_for(message, "/metrics")) {
        answer_metrics(exchange);
    } else if (asks_for(message, "/health")) {
        answer(exchange, healthy ? 200 : 503, healthy ? "ok\n" : "unavailable\n");
    } else {
        answer(exchange, 404, "there are only /metrics and /health\n");
    }
}

QH_RESULT monitor_start(struct gateway *gateway, void *const *states)
{
    static const struct server_hooks hooks = {.protocol = "metrics", .request = on_request};

    monitor.gateway = gateway;
    monitor.states = states;
    monitor.config.listen = gateway->config->metrics_listen;
    monitor.config.connections_max = MONITOR_CONNECTIONS_MAX;
    if (monitor.config.listen.port == 0) {
        return QH_OK;
    }
    return server_open(gateway, &monitor.config, &hooks, &monitor.server);
}
