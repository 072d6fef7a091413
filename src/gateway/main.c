/* quadhsm-gateway: reads the configuration, starts its protocols, and runs the event loop.
 *
 * A load balancer sends new connections until its checks have failed. So SIGTERM begins a drain, in
 * which the health checks fail, all ports serve, and each HTTP answer closes its connection. The
 * stop follows, which closes the listeners and finishes the requests in progress. */
#include <errno.h>
#include <getopt.h>
#include <jansson.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/os/daemon.h"
#include "base/os/log_relay.h"
#include "base/secret.h"
#include "base/version.h"
#include "client/call/latest.h"
#include "client/core/call_options.h"
#include "client/core/notice.h"
#include "gateway/core/identity.h"
#include "gateway/core/jsonmem.h"
#include "gateway/core/logins.h"
#include "gateway/core/wipe.h"
#include "gateway/core/work.h"
#include "gateway/monitor.h"
#include "gateway/protocols.h"

#define EXIT_MARGIN_MS 5000u /* from the end of a stop until systemd may kill the process */
#define TRIM_TICKS 20u
#define TRIM_THRESHOLD (256 * 1024)

static const char usage[] =
    "Usage: quadhsm-gateway [--config FILE] [--check]\n"
    "Serves the keys of a Quadhsm cluster over the protocols of other products.\n\n"
    "  -c, --config FILE  the configuration (" GATEWAY_CONFIG_PATH ")\n"
    "      --check        check the configuration and the files that it names, and exit\n"
    "  -V, --version      print the version\n"
    "  -h, --help         print this text\n";

static struct gateway gateway;
static void *states[PROTOCOLS_MAX]; /* NULL: the protocol is off */
static uv_timer_t drain_timer;
static uint64_t stop_by_ms; /* 0: the listeners are open */

static void on_tick(uv_timer_t *timer)
{
    uint64_t now_ms = uv_now(timer->loop);
    static unsigned ticks;
    unsigned open = 0;

    /* By itself, glibc returns only the end of a heap to the system. */
    if (++ticks % TRIM_TICKS == 0) {
        (void)malloc_trim(0);
        log_relay_use(LOG_RELAY_ALWAYS);
    }
    monitor_tick(now_ms);
    logins_tick(gateway.logins, now_ms);
    for (unsigned i = 0; i < PROTOCOLS_MAX; i++) {
        if (states[i] != NULL) {
            if (protocols[i]->tick != NULL) {
                protocols[i]->tick(states[i], now_ms);
            }
            open += protocols[i]->connections(states[i]);
        }
    }
    if (stop_by_ms != 0 && (open == 0 || now_ms >= stop_by_ms)) {
        log_info("stopped: unfinished=%u", open);
        uv_stop(timer->loop);
    }
}

static void on_drained(uv_timer_t *timer)
{
    stop_by_ms = uv_now(timer->loop) + GATEWAY_STOP_MS;
    for (unsigned i = 0; i < PROTOCOLS_MAX; i++) {
        if (states[i] != NULL) {
            protocols[i]->stop(states[i]);
        }
    }
}

static void drain(int number, unsigned drain_ms)
{
    char state[64];

    log_info("stopping: signal=%d drain_ms=%u", number, drain_ms);
    (void)snprintf(state, sizeof state, "STOPPING=1\nEXTEND_TIMEOUT_USEC=%u",
                   (drain_ms + GATEWAY_STOP_MS + EXIT_MARGIN_MS) * 1000u);
    daemon_notify(state);
    gateway.leaving = true;
    (void)uv_timer_start(&drain_timer, on_drained, drain_ms, 0);
}

static void reload(void)
{
    for (unsigned i = 0; i < PROTOCOLS_MAX; i++) {
        if (states[i] != NULL && protocols[i]->reload != NULL) {
            protocols[i]->reload(states[i]);
        }
    }
}

static void on_signal(uv_signal_t *handle, int number)
{
    bool has_port = gateway.connections > 0; /* The socket for Kubernetes has no load balancer. */

    (void)handle;
    if (stop_by_ms != 0) {
        return;
    }
    if (number == SIGHUP) {
        reload();
    } else if (number == SIGINT || !has_port) {
        drain(number, 0);
    } else if (!gateway.leaving) {
        drain(number, gateway.config->drain_ms);
    }
}

static void watch_time_and_signals(void)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};
    static uv_signal_t signals[3];
    static uv_timer_t timer;

    for (unsigned i = 0; i < 3; i++) {
        (void)uv_signal_init(gateway.loop, &signals[i]);
        (void)uv_signal_start(&signals[i], on_signal, numbers[i]);
    }
    (void)uv_timer_init(gateway.loop, &drain_timer);
    (void)uv_timer_init(gateway.loop, &timer);
    (void)uv_timer_start(&timer, on_tick, 0, GATEWAY_TICK_MS);
}

static QH_RESULT prepare_process(void)
{
    struct rlimit files;

    if (!daemon_restrict()) {
        log_error("cannot switch off core dumps and ptrace: %s", strerror(errno));
        return QH_ESYSTEM;
    }
    if (secret_setup() != QH_OK) {
        log_error("libsodium cannot start");
        return QH_ESYSTEM;
    }
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }
    if (!wipe_openssl()) {
        log_warning("OpenSSL will not wipe its memory, because a preloaded library has used it");
    }
    /* Otherwise large bodies raise this threshold, and each thread's heap stays at its peak. */
    (void)mallopt(M_TRIM_THRESHOLD, TRIM_THRESHOLD);
    jsonmem_install();
    json_object_seed(0);
    return QH_OK;
}

/* This reads the client's files, and does not connect. */
static QH_RESULT open_handle(void)
{
    int err;

    notice_without_failures();
    err = quadhsm_open(gateway.config->client, &gateway.handle);
    call_options_share_threads();
    latest_insist(gateway.config->deadline_ms);
    latest_keep_key_refusals();
    if (err == QUADHSM_OK) {
        err = quadhsm_set_deadline(gateway.handle, gateway.config->deadline_ms);
    }
    if (err != QUADHSM_OK) {
        log_error("cannot use the client %s: %s: %s", gateway.config->client,
                  quadhsm_error_message(err), quadhsm_error_detail());
        return QH_ECONFIG;
    }
    return QH_OK;
}

static const struct gateway_config_port *port_of(const struct gateway_protocol *protocol)
{
    return (const void *)((const char *)gateway.config + protocol->port);
}

static bool is_configured(const struct gateway_protocol *protocol)
{
    return protocol->port != 0 ? port_of(protocol)->listen.port != 0
                               : protocol->configured(gateway.config);
}

static QH_RESULT check(const char *path)
{
    enum qh_err err = open_handle();
    bool any = false;

    for (unsigned i = 0; protocols[i] != NULL && err == QH_OK; i++) {
        if (is_configured(protocols[i])) {
            any = true;
            gateway.connections +=
                protocols[i]->port != 0 ? port_of(protocols[i])->connections_max : 0;
            err = protocols[i]->port != 0 ? identity_check(port_of(protocols[i])) : QH_OK;
        }
    }
    if (err == QH_OK && !any) {
        log_error("%s names no protocol; add a section such as transit", path);
        return QH_ECONFIG;
    }
    return err;
}

static QH_RESULT serve(void)
{
    static uv_loop_t loop;
    enum qh_err err = uv_loop_init(&loop) == 0 ? QH_OK : QH_ESYSTEM;

    gateway.loop = &loop;
    if (err == QH_OK) {
        err = work_pool_new(&loop, WORK_THREADS, WORK_CALLER_THREADS_MAX, WORK_STACK_SIZE,
                            &gateway.pool);
    }
    if (err == QH_OK) {
        err = work_pool_new(&loop, WORK_THREADS, WORK_CALLER_THREADS_MAX, WORK_STACK_SIZE,
                            &gateway.change_pool);
    }
    if (err == QH_OK) {
        err = logins_new(&gateway, &gateway.logins);
    }
    if (err == QH_OK) {
        err = monitor_start(&gateway, states);
    }
    for (unsigned i = 0; protocols[i] != NULL && err == QH_OK; i++) {
        if (is_configured(protocols[i])) {
            err = protocols[i]->start(&gateway, &states[i]);
        }
    }
    if (err != QH_OK) {
        log_error("gateway cannot start: %s", err_message(err));
        return err;
    }
    watch_time_and_signals();
    log_info("started: version=%s", version_text());
    daemon_notify("READY=1");
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    return QH_OK;
}

/* Returns the exit status, or -1 to go on. */
static int parse_options(int argc, char **argv, const char **ret_path, bool *ret_only_check)
{
    static const struct option options[] = {{"config", required_argument, NULL, 'c'},
                                            {"check", no_argument, NULL, 'k'},
                                            {"version", no_argument, NULL, 'V'},
                                            {"help", no_argument, NULL, 'h'},
                                            {0}};
    int option;

    while ((option = getopt_long(argc, argv, "c:Vh", options, NULL)) == 'c' || option == 'k') {
        if (option == 'c') {
            *ret_path = optarg;
        } else {
            *ret_only_check = true;
        }
    }
    if (option == 'V') {
        (void)printf("quadhsm-gateway %s\n", version_text());
        return 0;
    }
    if (option != -1 || optind < argc) {
        (void)fputs(usage, option == 'h' ? stdout : stderr);
        return option == 'h' ? 0 : 2;
    }
    return -1;
}

int main(int argc, char **argv)
{
    const char *path = GATEWAY_CONFIG_PATH;
    struct gateway_config *config;
    bool only_check = false;
    char *error;
    int status = parse_options(argc, argv, &path, &only_check);

    if (status >= 0) {
        return status;
    }
    if (!daemon_keep_openssl_private()) {
        (void)fprintf(stderr, "%s\n", err_message(QH_ENOMEM));
        return 1;
    }
    if (gateway_config_load(path, &config, &error) != QH_OK) {
        (void)fprintf(stderr, "%s\n", error != NULL ? error : err_message(QH_ENOMEM));
        free(error);
        return 1;
    }
    gateway.config = config;
    log_set_level(config->log_level);
    log_set_format(config->log_format);
    if (prepare_process() != QH_OK || (only_check && check(path) != QH_OK)) {
        return 1;
    }
    if (only_check) {
        (void)printf("%s: correct\n", path);
        return 0;
    }
    log_relay_use(LOG_RELAY_ALWAYS); /* Each caller can cause a line, and none may wait for it. */
    status = check(path) == QH_OK && serve() == QH_OK ? 0 : 1;
    log_relay_drain();
    _exit(status); /* Workers may still be in the library, so no memory is released. */
}
