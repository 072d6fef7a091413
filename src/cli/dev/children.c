/* Starts and ends the child processes of `quadhsm dev`, and takes its signals. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/arguments.h"
#include "base/os/folder.h"
#include "base/os/tail.h"
#include "cli/dev/dev.h"
#include "base/os/daemon.h"

#define STOP_MS 5000u /* for all nodes to end by themselves */
#define LOG_TAIL_SIZE 1000u
#define NOT_EXECUTABLE 126 /* as in a shell */

/* ---- signals ---- */

bool dev_is_stop_signal(int signal)
{
    return signal == SIGINT || signal == SIGTERM || signal == SIGHUP || signal == SIGQUIT;
}

/* A script's `&` makes a command ignore SIGINT, which is undone. SIGHUP stays ignored after
 * `nohup`. */
void dev_catch_signals(struct dev *dev)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGCHLD, SIGIO};
    struct sigaction hangup;

    (void)sigemptyset(&dev->signals);
    (void)sigaction(SIGHUP, NULL, &hangup);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        if (signals[i] != SIGHUP || hangup.sa_handler != SIG_IGN) {
            (void)sigaddset(&dev->signals, signals[i]);
            (void)signal(signals[i], SIG_DFL);
        }
    }
    (void)sigprocmask(SIG_BLOCK, &dev->signals, &dev->old_mask);
}

siginfo_t dev_pause(struct dev *dev, unsigned timeout_ms)
{
    struct timespec timeout = {timeout_ms / 1000, (long)(timeout_ms % 1000) * 1000000};
    siginfo_t info;

    if (sigtimedwait(&dev->signals, &info, timeout_ms == PROCESS_FOREVER ? NULL : &timeout) < 0) {
        return (siginfo_t){.si_signo = 0};
    }
    if (dev->stop_signal == 0 && dev_is_stop_signal(info.si_signo)) {
        dev->stop_signal = info.si_signo;
    }
    return info;
}

int dev_interrupted(const struct dev *dev)
{
    return PROCESS_SIGNALED + dev->stop_signal;
}

/* ---- starting ---- */

static void execute(const struct dev *dev, const char *const *words) __attribute__((noreturn));
static void execute(const struct dev *dev, const char *const *words)
{
    int error;

    (void)signal(SIGPIPE, SIG_DFL);
    (void)signal(SIGXFSZ, SIG_DFL);
    (void)sigprocmask(SIG_SETMASK, &dev->old_mask, NULL);
    (void)execvp(words[0], (char *const *)(uintptr_t)words);
    error = errno;
    (void)dprintf(STDERR_FILENO, "quadhsm: cannot run %s: %s\n", words[0], strerror(error));
    _exit(error == ENOENT ? PROCESS_NOT_STARTED : NOT_EXECUTABLE);
}

/* No setting of the user's real cluster may apply, and a node must not speak for the systemd
 * service that this command may be part of. */
static bool clean_environment(const struct dev *dev)
{
    static const char prefix[] = "QUADHSM_";

    for (size_t i = 0; environ != NULL && environ[i] != NULL;) {
        MEMORY_SCOPED char *name = strndup(environ[i], strcspn(environ[i], "="));
        const char *entry = environ[i];

        if (name == NULL) {
            return false;
        }
        if (strncmp(name, prefix, sizeof prefix - 1) == 0 || strcmp(name, "NOTIFY_SOCKET") == 0) {
            (void)unsetenv(name);
        }
        i += environ[i] == entry;
    }
    return setenv("QUADHSM_CONFIG", DEV_STEP_CONFIG, 1) == 0 &&
           setenv(DEV_HOME_VARIABLE, ".", 1) == 0 &&
           (dev->token == NULL || setenv(DEV_STEP_TOKEN_VARIABLE, DEV_GATEWAY_CHOSEN, 1) == 0);
}

/* The child has a session of its own, so that Ctrl-C reaches only this process, which then stops
 * everything in order. */
static int start_child(struct dev *dev, const char *const *words, const char *out, const char *log,
                       int flags, struct process *ret_process)
{
    int in_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    int out_fd = openat(dev->home_fd, out, O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600);
    int log_fd = openat(dev->home_fd, log, O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600);
    int status = EXIT_DONE;

    if (in_fd < 0 || out_fd < 0 || log_fd < 0 || process_fork(SIGKILL, ret_process) != QH_OK) {
        status =
            output_fail(&dev->cli->output, QH_ESYSTEM, strerror(errno), "starting %s", words[0]);
    } else if (ret_process->pid == 0) {
        if (setsid() < 0 || fchdir(dev->home_fd) != 0 || fcntl(dev->home_fd, F_SETFD, 0) != 0 ||
            dup2(in_fd, STDIN_FILENO) < 0 || dup2(out_fd, STDOUT_FILENO) < 0 ||
            dup2(log_fd, STDERR_FILENO) < 0 || !clean_environment(dev)) {
            _exit(PROCESS_NOT_STARTED);
        }
        execute(dev, words);
    }
    (void)close(in_fd);
    (void)close(out_fd);
    (void)close(log_fd);
    return status;
}

int dev_start_command(struct dev *dev, const char *const *words, struct process *ret_process)
{
    if (process_fork(SIGTERM, ret_process) != QH_OK) {
        return output_fail(&dev->cli->output, QH_ESYSTEM, strerror(errno), "starting %s", words[0]);
    }
    if (ret_process->pid == 0) {
        execute(dev, words);
    }
    return EXIT_DONE;
}

/* A node's own advice about its limits is for a service, not for a user. */
static const char *advice_for(const char *log)
{
    if (strstr(log, DAEMON_LACKS_MEMORY) != NULL) {
        return "raise the limit with `ulimit -l 8192`, or start the container with --ulimit "
               "memlock=8388608";
    }
    if (strstr(log, DAEMON_LACKS_FILES) != NULL) {
        return "fewer are enough for development: raise the limit with `ulimit -n 2048`, or start "
               "the container with --ulimit nofile=2048";
    }
    return "";
}

/* Report a failure with the end of the file @log, because a temporary folder will be gone. */
static int fail_with_log(const struct dev *dev, const char *log, const char *what, const char *why)
{
    char detail[2 * LOG_TAIL_SIZE];
    MEMORY_SCOPED char *text = NULL;
    size_t size;

    if (tail_of_file(dev_path(dev, log).text, LOG_TAIL_SIZE, &text, &size) != QH_OK) {
        text = NULL;
    }
    (void)snprintf(detail, sizeof detail, "%s; its last output was:\n%s%s", why,
                   text != NULL ? text : "", text != NULL ? advice_for(text) : "");
    return output_fail(&dev->cli->output, QH_ECANCELED, detail, "%s", what);
}

/* ---- nodes ---- */

struct dev_text dev_title_of(const struct dev_node *node)
{
    return dev_format("%s %s", node->region != NULL ? "node" : "the", node->name);
}

struct dev_text dev_page_of(const struct dev_node *node)
{
    return dev_format("http://" DEV_HOST ":%u/", node->page_port);
}

bool dev_node_runs(const struct dev *dev, const struct dev_node *node)
{
    return folder_has(dev->home, dev_format("%s.pid", node->name).text);
}

const struct dev_node *dev_shown_node(const struct dev *dev)
{
    const struct dev_node *shown = NULL;

    for (unsigned i = 0; i < dev->node_count; i++) {
        if (dev_node_runs(dev, &dev->nodes[i]) && (shown == NULL || !dev->nodes[i].witness)) {
            shown = &dev->nodes[i];
        }
    }
    return shown;
}

int dev_start_node(struct dev *dev, struct dev_node *node)
{
    struct dev_text config = dev_format("%s/node.yaml", node->name);
    struct dev_text log = dev_format("%s.log", node->name), pid = dev_format("%s.pid", node->name);
    const char *const *words = node == &dev->gateway
                                   ? WORDS(dev->gateway_program, "--config", (DEV_GATEWAY_CONFIG))
                                   : WORDS(dev->daemon, "--config", config.text);
    int status = start_child(dev, words, log.text, log.text, O_APPEND, &node->process);

    node->stopped = false;
    return status == EXIT_DONE ? dev_folder_write(dev, pid.text, "%d\n", (int)node->process.pid)
                               : status;
}

bool dev_reap_node(const struct dev *dev, struct dev_node *node)
{
    if (node->process.state == PROCESS_DOWN || !process_wait(&node->process, 0)) {
        return false;
    }
    (void)unlinkat(dev->home_fd, dev_format("%s.pid", node->name).text, 0);
    return true;
}

void dev_kill_node(const struct dev *dev, struct dev_node *node)
{
    process_kill(&node->process);
    (void)unlinkat(dev->home_fd, dev_format("%s.pid", node->name).text, 0);
    node->stopped = true;
}

int dev_fail_node(const struct dev *dev, const struct dev_node *node)
{
    char why[3 * DEV_NAME_ROOM];

    if (node->process.state == PROCESS_DOWN) {
        (void)snprintf(why, sizeof why, "it has ended with status %d", node->process.status);
    } else {
        (void)snprintf(
            why, sizeof why, "it is not ready after %u seconds: start again%s", DEV_WAIT_MS / 1000,
            dev->temporary ? " when the machine is less busy"
                           : ", and if that fails too, remove " DEV_HOME "/ to begin without keys");
    }
    return fail_with_log(dev, dev_format("%s.log", node->name).text,
                         dev_format("running %s", dev_title_of(node).text).text, why);
}

int dev_fail_return(const struct dev *dev, const struct dev_node *node)
{
    return fail_with_log(dev, dev_format("%s.log", node->name).text,
                         dev_format("starting %s", dev_title_of(node).text).text,
                         dev_node_runs(dev, node) ? "it does not answer" : "it has ended");
}

/* Nodes whose data is thrown away need no orderly stop. */
void dev_stop_nodes(struct dev *dev)
{
    uint64_t end_ms = clock_monotonic_ms() + STOP_MS;

    /* The gateway stores nothing, and may have to wait for nodes that were killed. */
    process_kill(&dev->gateway.process);
    if (dev->has_gateway) {
        (void)unlinkat(dev->home_fd, DEV_GATEWAY_SOCKET, 0);
    }
    for (unsigned i = 0; i < dev->node_count; i++) {
        (void)process_signal(&dev->nodes[i].process, dev->temporary ? SIGKILL : SIGTERM);
        (void)process_signal(&dev->nodes[i].process, SIGCONT); /* the user may have frozen it */
    }
    for (unsigned i = 0; i < dev->node_count; i++) {
        uint64_t now_ms = clock_monotonic_ms();

        (void)process_finish(&dev->nodes[i].process,
                             now_ms < end_ms ? (unsigned)(end_ms - now_ms) : 0);
    }
}

/* ---- steps ---- */

int dev_try_step(struct dev *dev, const char *const *words, bool *ret_failed)
{
    struct arguments arguments = {.list = {"/proc/self/exe"}};
    struct process step = {0};
    int status;

    arguments_add_all(&arguments, words);
    status = start_child(dev, arguments.list, DEV_STEP_OUT, DEV_STEP_LOG, O_TRUNC, &step);
    while (status == EXIT_DONE && !process_wait(&step, 0)) {
        (void)dev_pause(dev, PROCESS_FOREVER);
        status = dev->stop_signal != 0 ? dev_interrupted(dev) : EXIT_DONE;
        for (unsigned i = 0; i < dev->node_count && status == EXIT_DONE; i++) {
            if (dev_reap_node(dev, &dev->nodes[i])) {
                status = dev_fail_node(dev, &dev->nodes[i]);
            }
        }
    }
    process_kill(&step);
    *ret_failed = step.status != 0;
    return status;
}

int dev_fail_step(const struct dev *dev, const char *doing)
{
    return fail_with_log(dev, DEV_STEP_LOG, doing, "a command has failed");
}

int dev_run_step(struct dev *dev, const char *doing, const char *const *words)
{
    bool failed;
    int status = dev_try_step(dev, words, &failed);

    return status == EXIT_DONE && failed && doing != NULL ? dev_fail_step(dev, doing) : status;
}

int dev_run_steps(struct dev *dev, const char *doing, const char *const *const *steps)
{
    int status = EXIT_DONE;

    for (; *steps != NULL && status == EXIT_DONE; steps++) {
        status = dev_run_step(dev, doing, *steps);
    }
    return status;
}
