/* Starts quadhsmd, a node of the cluster. */
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/os/log_relay.h"
#include "base/os/memory.h"
#include "base/os/daemon.h"
#include "base/version.h"
#include "node/descriptors.h"
#include "node/disk/async_io.h"
#include "node/disk/boot.h"
#include "node/disk/datacheck.h"
#include "node/disk/tls_key_restore.h"
#include "node/disk/path.h"
#include "node/dispatch.h"
#include "node/harden.h"
#include "node/jobs/soundness.h"
#include "node/life/founding.h"
#include "node/life/probes.h"
#include "node/life/thread.h"
#include "node/life/watchdog.h"
#include "node/login/pincache.h"
#include "node/metrics/metrics.h"
#include "node/metrics/opcount.h"
#include "node/object/use_batch.h"
#include "node/port/conn.h"
#include "node/port/service.h"
#include "node/recovery/divergence.h"
#include "node/recovery/drill.h"
#include "node/recovery/force_new_cluster.h"
#include "node/recovery/restore.h"
#include "node/request/workers.h"
#include "node/resources.h"
#include "node/usage/anchor.h"
#include "node/usage/usage.h"
#include "node/view/keycache.h"
#include "raft-glue/disk/identity.h"

static const char usage[] =
    "usage: quadhsmd --config FILE [--check]\n"
    "\n"
    "Run a node of a Quadhsm cluster in the foreground; the log goes to stderr.\n"
    "A new node waits for `quadhsm node init` or for `quadhsm node join` on its control socket.\n"
    "\n"
    "  --config FILE   the node's configuration (quadhsm.yaml(5))\n"
    "  --check         read the configuration, say what is wrong with it, and end\n"
    "  --restore-tls-key PASSPHRASE-FILE\n"
    "                  make the key file of a node with a passphrase again if it was lost, and "
    "end\n"
    "  --check-data [DIR...]\n"
    "                  what `quadhsm node check` runs\n"
    "  --changes-after TERM:INDEX|REVISION DIR\n"
    "                  count the later changes in the data of a stopped node, and end\n"
    "  --show-survivor, --recover [--above GENERATION]\n"
    "                  what `quadhsm cluster recover` runs\n"
    "  --restore-cluster BACKUP [--public-key KEY] [--passphrase-file FILE]\n"
    "                  what `quadhsm backup restore` runs\n"
    "  --drill DIR --restore-cluster BACKUP [--public-key KEY]\n"
    "                  what `quadhsm backup drill` runs\n"
    "  --version       print the version and end\n"
    "  --help          print this and end\n"
    "\n"
    "Exit status: 0 stopped as asked, 1 it could not start, 2 usage, 70 a disk error or the like,\n"
    "75 to be started again.\n";

struct options {
    const char *config;
    const char *restore_tls_key; /* a file with the passphrase */
    const char *backup;          /* for --restore-cluster */
    const char *passphrase_file; /* for --restore-cluster */
    const char *public_key;      /* for --restore-cluster */
    const char *fork;            /* for --changes-after */
    const char *drill;           /* the folder of a throw-away node */
    bool check;
    bool check_data; /* check @dirs, or the configuration's data directory */
    char *const *dirs;
    unsigned dir_count;
    bool show_survivor, recover;
    const char *above; /* for --recover */
};

/* @what may be NULL if getopt_long() has said it. Returns the exit status. */
static int misuse(const char *what)
{
    if (what != NULL) {
        (void)fprintf(stderr, "quadhsmd: %s\n", what);
    }
    (void)fputs("usage: quadhsmd --config FILE [--check]; see quadhsmd --help\n", stderr);
    return 2;
}

/* Returns the exit status, or -1 to continue. */
static int take_arguments(int argc, char **argv, struct options *options)
{
    options->dirs = argv + optind;
    options->dir_count = (unsigned)(argc - optind);
    if (options->fork != NULL) {
        return options->dir_count == 1 ? -1 : misuse("--changes-after needs one data directory");
    }
    if (options->dir_count > 0) {
        return options->check_data ? -1 : misuse("it takes no arguments besides its options");
    }
    if (options->drill != NULL) {
        return options->backup != NULL && options->config == NULL
                   ? -1
                   : misuse("--drill needs --restore-cluster, and takes no --config");
    }
    return options->config != NULL ? -1 : misuse("--config FILE is missing");
}

static const struct option long_options[] = {
    {"config", required_argument, NULL, 'c'},
    {"check", no_argument, NULL, 'k'},
    {"check-data", no_argument, NULL, 'd'},
    {"changes-after", required_argument, NULL, 'a'},
    {"restore-tls-key", required_argument, NULL, 'r'},
    {"show-survivor", no_argument, NULL, 's'},
    {"recover", no_argument, NULL, 'm'},
    {"above", required_argument, NULL, 'g'},
    {"restore-cluster", required_argument, NULL, 'b'},
    {"passphrase-file", required_argument, NULL, 'p'},
    {"public-key", required_argument, NULL, 'u'},
    {"drill", required_argument, NULL, 'l'},
    {"version", no_argument, NULL, 'v'},
    {"help", no_argument, NULL, 'h'},
    {NULL, 0, NULL, 0},
};

/* Returns the exit status, or -1 to continue. */
static int parse_options(int argc, char **argv, struct options *ret_options)
{
    int option;

    while ((option = getopt_long(argc, argv, "", long_options, NULL)) != -1) {
        switch (option) {
        case 'c':
            ret_options->config = optarg;
            break;
        case 'k':
            ret_options->check = true;
            break;
        case 'd':
            ret_options->check_data = true;
            break;
        case 'a':
            ret_options->fork = optarg;
            break;
        case 'r':
            ret_options->restore_tls_key = optarg;
            break;
        case 'b':
            ret_options->backup = optarg;
            break;
        case 'p':
            ret_options->passphrase_file = optarg;
            break;
        case 'u':
            ret_options->public_key = optarg;
            break;
        case 'l':
            ret_options->drill = optarg;
            break;
        case 's':
            ret_options->show_survivor = true;
            break;
        case 'm':
            ret_options->recover = true;
            break;
        case 'g':
            ret_options->above = optarg;
            break;
        case 'v':
            (void)printf("quadhsmd %s\n", version_text());
            return 0;
        case 'h':
            (void)fputs(usage, stdout);
            return 0;
        default:
            return misuse(strncmp(argv[optind - 1], "--daemon", 8) == 0
                              ? "it always runs in the foreground; for the background, use "
                                "`systemctl start quadhsmd`"
                              : NULL);
        }
    }
    return take_arguments(argc, argv, ret_options);
}

/* The process exits here instead of returning from main(), because libraft's memory is not released
 * (replica.h). */
static void on_stopped(void *data)
{
    (void)data;
    daemon_notify("STOPPING=1\nSTATUS=stopped");
    log_info("stopped");
    _exit(0);
}

static void on_anchored(void *data)
{
    struct node *node = data;

    control_thread_stop(node->control, on_stopped, node);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct node *node = handle->data;

    uv_signal_stop(handle);
    log_info("stopping: signal=%d", number);
    daemon_notify("STOPPING=1\nSTATUS=handing over");
    usage_anchor_stop(node->control, on_anchored, node);
}

/* Terminals and old scripts send SIGHUP, and the node only logs it. Certificates and addresses need
 * no signal, and the rest of the configuration is read only at startup. */
static void on_hangup(uv_signal_t *handle, int number)
{
    (void)handle;
    log_info("signal=%d: nothing to do; restart the node to use a changed configuration", number);
}

static void catch_signals(uv_loop_t *loop, struct node *node)
{
    static uv_signal_t hangup;
    static uv_signal_t handles[2];
    static const int numbers[] = {SIGTERM, SIGINT};

    for (unsigned i = 0; i < 2; i++) {
        (void)uv_signal_init(loop, &handles[i]);
        handles[i].data = node;
        (void)uv_signal_start(&handles[i], on_signal, numbers[i]);
    }
    (void)uv_signal_init(loop, &hangup);
    (void)uv_signal_start(&hangup, on_hangup, SIGHUP);
}

/* ---- Wiring between the folders of src/node. */

static struct metrics *metrics; /* NULL: metrics are off, or failed to start */

static enum qh_err open_port(struct node *node)
{
    struct boot_tls tls;
    enum qh_err err = boot_tls_open(node->config, control_cluster(node->control), &tls);

    if (err == QH_OK) {
        struct tls_server_files files = {.ca_file = tls.ca_file,
                                         .cert_file = tls.cert_file,
                                         .former_file = tls.former_file,
                                         .key = tls.key};

        err = services_start(node, &files, &node->services);
        if (err == QH_OK) {
            metrics_open(metrics, &files);
        }
        boot_tls_close(&tls);
    }
    return err;
}

static void close_port(struct node *node)
{
    services_stop(node->services);
}

static void on_worker_idle(const struct node *node)
{
    if (!keycache_tidy(node->view)) {
        pincache_clear();
    }
    if (node->count != NULL) {
        opcount_note_keys();
    }
}

static void on_worker_exit(void)
{
    keycache_close();
    use_batch_close();
}

static const struct workers_hooks worker_hooks = {.gather = use_batch_gather,
                                                  .gather_step = use_batch_step,
                                                  .background = use_batch_measure,
                                                  .idle = on_worker_idle,
                                                  .exit = on_worker_exit};

static QH_RESULT check_kernel(void)
{
    const char *why = NULL;
    enum qh_err err = async_io_check(&why);

    if (err != QH_OK) {
        log_error("%s", why);
    }
    return err;
}

/* Claim the resources that the configuration needs, before there are threads or secrets. */
static QH_RESULT prepare(struct node_config *config)
{
    struct resources_plan plan;
    struct resources wanted;
    enum qh_err err = check_kernel();

    if (err == QH_OK) {
        err = harden_process();
    }
    if (err == QH_OK) {
        err = resources_claim(config, &plan);
    }
    if (err == QH_OK) {
        keycache_set_secrets_max(plan.cached_secrets);
        use_batch_set_keys_max(plan.cached_secrets);
        resources_want(config, &wanted);
        metrics_claim(config, wanted.descriptors);
        err = harden_keys(&plan);
    }
    return err;
}

/* Start the threads and open the data directory, after prepare(). The caller then runs @loop. */
static QH_RESULT start(struct node *node, const struct node_config *config, uv_loop_t *loop)
{
    enum qh_err err;

    node->config = config;
    node->started_ms = clock_monotonic_ms();
    randombytes_buf(&node->start, sizeof node->start);
    node->descriptors = descriptors;
    node->begin = dispatch_begin;
    node->gather = conn_gather;
    node->open_port = open_port;
    node->close_port = close_port;
    founding_load(config);
    err = probes_start(node);
    if (err == QH_OK && node_kind_serves(config->kind)) {
        soundness_start(use_batch_used(config));
    }
    if (err == QH_OK) {
        err = view_new(&node->view);
    }
    if (err == QH_OK) {
        err = workers_start(node, config->worker_threads, worker_hooks);
    }
    if (err == QH_OK && node_kind_serves(config->kind)) {
        err = usage_start(node);
    }
    if (err == QH_OK) {
        err = uv_loop_init(loop) == 0 ? QH_OK : QH_ESYSTEM;
    }
    if (err == QH_OK) {
        metrics = metrics_start(node, loop);
        err = control_thread_start(node, loop);
    }
    return err;
}

static int run(struct node_config *config)
{
    static uv_loop_t loop;
    static struct node node;
    enum qh_err err = prepare(config);

    if (err == QH_OK) {
        err = start(&node, config, &loop);
    }
    if (err == QH_OK) {
        catch_signals(&loop, &node);
        err = watchdog_start(&node);
    }
    if (err != QH_OK) {
        log_error("node cannot start: %s code=%s",
                  err == QH_ENOMEM || err == QH_ESYSTEM ? err_message(err) : "see the error above",
                  err_name(err));
        return 1;
    }
    log_info("started: node=%s version=%s", config->node, version_text());
    daemon_notify("READY=1\nSTATUS=running");
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    return 1; /* not reached, because on_stopped() exits */
}

static int run_drill(const struct options *options)
{
    static uv_loop_t loop;
    static struct node node = {.isolated = true};
    struct node_config *config;
    struct restored_rank rank;
    enum qh_err err;

    log_set_level(LOG_LEVEL_ERROR);
    err = drill_configure(options->drill, &config);
    if (err == QH_OK) {
        err = prepare(config);
    }
    if (err == QH_OK) {
        err = harden_isolate();
    }
    if (err == QH_OK) {
        err = drill_make_key(config);
    }
    if (err == QH_OK) {
        err = restore_new_cluster(config, options->backup, options->public_key, NULL, &rank);
    }
    if (err == QH_OK) {
        err = start(&node, config, &loop);
    }
    if (err == QH_OK) {
        err = drill_check(&node);
    }
    if (err != QH_OK) {
        log_error("the drill has stopped: %s code=%s dir=%s%s", err_message(err), err_name(err),
                  options->drill,
                  err == QH_ENOSPACE ? "; set TMPDIR to a folder with more room" : "");
        return 1;
    }
    return 0;
}

static int restore_cluster(const struct node_config *config, const struct options *options)
{
    struct restored_rank rank;

    if (restore_new_cluster(config, options->backup, options->public_key, options->passphrase_file,
                            &rank) != QH_OK) {
        return 1;
    }
    (void)printf("{\"generation\": %" PRIu64 ", \"revision\": %" PRIu64 "}\n", rank.generation,
                 rank.revision);
    return 0;
}

static int restore(const struct node_config *config, const char *passphrase_file)
{
    if (harden_process() != QH_OK || tls_key_restore_run(config, passphrase_file) != QH_OK) {
        return 1;
    }
    (void)puts("The key file for the node's TLS key is restored: start the node.");
    return 0;
}

/* Run a command on a stopped node. Returns the exit status. */
static int run_offline(const struct node_config *config, const struct options *options)
{
    (void)resources_lock_all(false); /* root becomes the owner of the data directory */
    if (options->restore_tls_key != NULL) {
        return restore(config, options->restore_tls_key);
    }
    if (harden_process() != QH_OK || check_kernel() != QH_OK) {
        return 1;
    }
    if (options->backup != NULL) {
        return restore_cluster(config, options);
    }
    if (options->recover) {
        return force_new_cluster(config, options->above) == QH_OK ? 0 : 1;
    }
    return force_new_cluster_show(config) == QH_OK ? 0 : 1;
}

/* Only the node's user sees a key file as the node does, and a credential only in the unit. */
static int check(const struct node_config *config, const char *path)
{
    struct identity identity;
    struct stat data;

    if (stat(config->data, &data) == 0 && data.st_uid == geteuid() &&
        (config->unlock_file == NULL || access(config->unlock_file, R_OK) == 0) &&
        identity_load(config->data, &identity) == QH_OK && harden_process() == QH_OK &&
        !boot_file_opens(config, identity.cluster)) {
        (void)fprintf(
            stderr,
            "%s: unlock: does not open the node; undo the change, or put the key file back\n",
            path);
        return 1;
    }
    (void)printf("%s: correct, node %s\n", path, config->node);
    return 0;
}

int main(int argc, char **argv)
{
    struct options options = {0};
    struct node_config *config;
    char *error, *named;
    int status = parse_options(argc, argv, &options);

    if (status >= 0) {
        return status;
    }
    if (!daemon_keep_openssl_private()) {
        (void)fprintf(stderr, "%s\n", err_message(QH_ENOMEM));
        return 1;
    }
    if (options.fork != NULL && options.dirs != NULL) {
        return divergence_show(options.dirs[0], options.fork) == QH_OK ? 0 : 1;
    }
    if (options.check_data && options.dir_count > 0) {
        return datacheck_run(options.dirs, options.dir_count) == QH_OK ? 0 : 1;
    }
    if (options.drill != NULL) {
        _exit(run_drill(&options)); /* The node's threads still run. */
    }
    if (node_config_load(options.config, &config, &error) != QH_OK) {
        (void)fprintf(stderr, "%s\n", error);
        free(error);
        return 1;
    }
    if (options.check_data) {
        status = datacheck_run(&config->data, 1) == QH_OK ? 0 : 1;
        node_config_free(config);
        return status;
    }
    log_set_level(config->log_level);
    log_set_format(config->log_format);
    log_set_node(config->node);
    /* The key file may be in the subfolder node-keys, although the configuration does not say so.
     */
    named = config->unlock_file;
    if (named != NULL && path_beside(named, basename(named), "", &config->unlock_file) == QH_OK) {
        free(named);
    }
    if (options.check) {
        status = check(config, options.config);
        node_config_free(config);
        return status;
    }
    if (config->memory_unlocked && resources_forgo_locks(memory_has_swap()) != QH_OK) {
        node_config_free(config);
        return 1;
    }
    if (options.show_survivor || options.recover || options.backup != NULL ||
        options.restore_tls_key != NULL) {
        status = run_offline(config, &options);
        node_config_free(config);
        return status;
    }
    log_relay_use(LOG_RELAY_IF_FULL);
    status = run(config);
    /* Threads may still run, so no memory is released. */
    _exit(status);
}
