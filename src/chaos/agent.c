/* The agent. See agent.h. */
#include "chaos/agent.h"

#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/number.h"
#include "base/os/folder.h"
#include "base/scoped.h"
#include "base/version.h"
#include "chaos/firewall.h"
#include "chaos/kinds.h"
#include "chaos/record.h"

#define UNDO_ERROR_ROOM 800u
#define AGENT_TIMEOUT_MS 110000u /* an agent may have to start a node */
#define TURN_MS 20
#define TOKEN_ROOM 8192u
#define REPLACE_CONTACT_MS 90000u

/* Write errors are ignored, because the controller may be gone. */
static void answer(json_t *json)
{
    MEMORY_SCOPED char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;

    if (text != NULL) {
        (void)dprintf(STDOUT_FILENO, "%s\n", text);
    }
    json_decref(json);
}

static int answer_failed(const char *why)
{
    char safe[SITE_ERROR_ROOM] = "";

    /* jansson refuses text that is not UTF-8. */
    for (size_t i = 0; i < sizeof(safe) - 1 && why[i] != '\0'; i++) {
        safe[i] = why[i] >= ' ' && why[i] <= '~' ? why[i] : ' ';
    }
    answer(json_pack("{s:s, s:s}", "state", "failed", "why", safe));
    return EXIT_FAILURE;
}

/* ---- applying and undoing one fault; a failure is QH_ESYSTEM, with site->error ---- */

/* Send @signal to a node that must be running. */
static QH_RESULT signal_running(struct site *site, int signal)
{
    struct process node;
    enum qh_err err = site_signal(site, signal, &node);

    return err == QH_ENOTFOUND ? site_fail(site, "the node does not run") : err;
}

/* Send @signal to the node, unless it is down. */
static QH_RESULT signal_if_running(struct site *site, int signal)
{
    struct process node;
    enum qh_err err = site_signal(site, signal, &node);

    return err == QH_ENOTFOUND ? QH_OK : err;
}

static QH_RESULT check_running(struct site *site)
{
    return signal_running(site, 0);
}

/* A node that is already down is acceptable, because the end of these faults starts it. */
static QH_RESULT check_process(struct site *site)
{
    return signal_if_running(site, 0);
}

static QH_RESULT begin_kill(struct site *site)
{
    return site_stop(site, SIGKILL);
}

static QH_RESULT begin_restart(struct site *site)
{
    return site_stop(site, SIGTERM);
}

static QH_RESULT begin_freeze(struct site *site)
{
    return signal_running(site, SIGSTOP);
}

/* A node that died while it was frozen is not restarted. */
static QH_RESULT end_freeze(struct site *site)
{
    return signal_if_running(site, SIGCONT);
}

static QH_RESULT check_pause(struct site *site)
{
    enum qh_err err = check_running(site);

    return err == QH_OK ? network_check(site) : err;
}

/* The node is frozen for as long as the rules exist, so it never sees a cut network. */
static QH_RESULT begin_pause(struct site *site)
{
    enum qh_err err = begin_freeze(site);

    return err == QH_OK ? network_begin(site) : err;
}

static QH_RESULT end_pause(struct site *site)
{
    enum qh_err removed = firewall_remove(site);
    enum qh_err thawed = end_freeze(site);

    return removed != QH_OK ? removed : thawed;
}

/* The controller transfers the leadership. No host has to do anything. */
static QH_RESULT check_nothing(struct site *site)
{
    (void)site;
    return QH_OK;
}

static const struct {
    QH_RESULT (*check)(struct site *site);
    QH_RESULT (*begin)(struct site *site);
    /* This also undoes a fault that was applied only in part or by another process. A second call
     * is not an error. */
    QH_RESULT (*end)(struct site *site);
} acts[FAULT_KINDS] = {
    [FAULT_KILL] = {check_process, begin_kill, site_start},
    [FAULT_POWER] = {check_process, begin_kill, site_start},
    [FAULT_FREEZE] = {check_running, begin_freeze, end_freeze},
    [FAULT_RESTART] = {check_process, begin_restart, site_start},
    [FAULT_CUT] = {network_check, network_begin, firewall_remove},
    [FAULT_CUT_LINK] = {network_check, network_begin, firewall_remove},
    [FAULT_DELAY] = {network_check, network_begin, firewall_remove},
    [FAULT_LOSS] = {network_check, network_begin, firewall_remove},
    [FAULT_BANDWIDTH] = {network_check, network_begin, firewall_remove},
    [FAULT_FORGET] = {network_check, network_begin, firewall_remove},
    [FAULT_DNS_HANG] = {dns_check, dns_begin, firewall_remove},
    [FAULT_DNS_FAIL] = {dns_check, dns_begin, firewall_remove},
    [FAULT_FULL_DISK] = {disk_check_fill, disk_fill, disk_empty},
    [FAULT_SLOW_DISK] = {disk_check_slow, disk_limit, disk_unlimit},
    [FAULT_HUNG_DISK] = {disk_check_hung, disk_limit, disk_unlimit},
    [FAULT_CLOCK] = {wrongclock_check, wrongclock_begin, wrongclock_end},
    [FAULT_TRANSFER] = {check_nothing, check_nothing, check_nothing},
    [FAULT_REPLACE] = {replace_check, replace_begin, replace_end},
    [FAULT_FADE] = {network_check, network_begin, firewall_remove},
    [FAULT_RECOVER] = {check_running, begin_restart, site_start},
    [FAULT_RESTORE] = {replace_check, replace_back_up, replace_end},
    [FAULT_FLAP] = {network_check, network_begin, firewall_remove},
    [FAULT_NARROW] = {network_check, network_begin, firewall_remove},
    [FAULT_PAUSE] = {check_pause, begin_pause, end_pause},
    [FAULT_OVERLOAD] = {check_running, begin_freeze, end_freeze},
};

/* An overload uses signals. Busy processes would hardly slow the node down, because the scheduler
 * gives each control group its share, and they would disturb the other nodes of the machine. */
static QH_RESULT act_change_phase(struct site *site)
{
    site->second_phase = !site->second_phase;
    if (site->task->fault.kind == FAULT_OVERLOAD) {
        return signal_if_running(site, site->second_phase ? SIGCONT : SIGSTOP);
    }
    return network_change_phase(site);
}

/* Check that this host can apply a fault of @kind now. This changes nothing. */
static QH_RESULT act_check(struct site *site, enum fault_kind kind)
{
    bool queues = fault_holds_packets(kind) || kind == FAULT_DNS_HANG;
    enum qh_err err = acts[kind].check(site);

    return err == QH_OK && queues ? firewall_check_queue(site) : err;
}

/* ---- input from the controller ---- */

enum input { INPUT_NONE, INPUT_READY, INPUT_STOP };

static enum input wait_for_input(int signals, unsigned timeout_ms)
{
    struct pollfd polled[2] = {{.fd = STDIN_FILENO, .events = POLLIN},
                               {.fd = signals, .events = POLLIN}};
    int count;

    do {
        count = poll(polled, 2, (int)timeout_ms);
    } while (count < 0 && errno == EINTR);
    if (count < 0 || polled[1].revents != 0) {
        return INPUT_STOP;
    }
    return count > 0 ? INPUT_READY : INPUT_NONE;
}

/* Return the next byte, or 0 on SIGTERM, on a timeout, or if the controller is gone. */
static char receive(int signals, unsigned timeout_ms)
{
    char byte = 0;

    if (wait_for_input(signals, timeout_ms) != INPUT_READY || read(STDIN_FILENO, &byte, 1) != 1) {
        return 0;
    }
    return byte;
}

/* Read byte by byte, so that the commands after the line stay unread. */
static size_t receive_line(int signals, char *line, size_t room)
{
    size_t size = 0;

    while (size < room) {
        line[size] = receive(signals, AGENT_CONTACT_MS);
        if (line[size] == 0) {
            return 0;
        }
        if (line[size] == '\n') {
            return size;
        }
        size++;
    }
    return 0;
}

/* Read the token, and let the node become a member with it. */
static enum qh_err take_token(struct site *site, int signals)
{
    char token[TOKEN_ROOM];
    size_t size = receive_line(signals, token, sizeof(token) - 1);
    enum qh_err err;

    token[size] = '\0';
    err = size > 0 ? replace_join(site, token) : site_fail(site, "the token did not arrive");
    explicit_bzero(token, sizeof(token));
    return err;
}

/* Returns when the fault has to end. */
static enum qh_err hold(struct site *site, int signals)
{
    /* The controller sends no heartbeats while it waits for the cluster to remove a node. The old
     * node must not come back meanwhile, so a replacement ignores its duration. */
    const struct fault *fault = &site->task->fault;
    const bool replaces = fault->kind == FAULT_REPLACE || fault_loses_changes(fault->kind);
    const unsigned contact_ms = replaces ? REPLACE_CONTACT_MS : AGENT_CONTACT_MS;
    const uint64_t begin_ms = clock_monotonic_ms(); /* The other times count from here. */
    const uint64_t end_ms = replaces ? UINT64_MAX : 1000u * (uint64_t)fault->duration_s;
    uint64_t lost_ms = contact_ms;

    for (uint64_t now_ms = 0; now_ms < number_min(end_ms, lost_ms);
         now_ms = clock_monotonic_ms() - begin_ms) {
        struct fault_phase phase = fault_phase_at(fault, now_ms);
        uint64_t wake_ms = number_min(phase.until_ms, number_min(end_ms, lost_ms));
        char byte;

        if (phase.second != site->second_phase && act_change_phase(site) != QH_OK) {
            return QH_ESYSTEM;
        }
        if (wait_for_input(signals, (unsigned)(wake_ms - now_ms)) == INPUT_NONE) {
            continue;
        }
        byte = receive(signals, 0);
        if (byte == AGENT_TOKEN && replaces) {
            return take_token(site, signals);
        }
        if (byte == AGENT_END || byte == 0) {
            return QH_OK;
        }
        lost_ms = clock_monotonic_ms() - begin_ms + contact_ms;
    }
    return QH_OK;
}

/* ---- the faults of other agents ---- */

/* Find the next record of a fault at the node of @task. Returns its name, or NULL at the end. */
static const char *next_record(DIR *records, const struct task *task, struct fault *ret_fault)
{
    for (struct dirent *entry; records != NULL && (entry = readdir(records)) != NULL;) {
        SCOPED(buffer_free) struct buffer text = {NULL, 0};
        SCOPED(task_free) struct task found = {.json = NULL};
        bool same = entry->d_name[0] != '.' &&
                    folder_read_at(dirfd(records), entry->d_name, TASK_SIZE_MAX, &text) == QH_OK &&
                    task_read((const char *)text.base, text.size, &found) == QH_OK &&
                    strcmp(found.place.node, task->place.node) == 0 &&
                    strcmp(found.place.config, task->place.config) == 0;

        if (same) {
            *ret_fault = found.fault;
            return entry->d_name;
        }
    }
    return NULL;
}

static QH_RESULT take_back(struct buffer text, char ret_error[UNDO_ERROR_ROOM])
{
    SCOPED(site_close) struct site site = {.task = NULL};
    SCOPED(task_free) struct task task = {.json = NULL};
    enum qh_err err = task_read((const char *)text.base, text.size, &task);

    if (err != QH_OK) {
        return err;
    }
    err = site_open(&task, &site);
    if (err == QH_OK) {
        err = acts[task.fault.kind].end(&site);
    }
    if (err != QH_OK) {
        (void)snprintf(ret_error, UNDO_ERROR_ROOM, "%s: %s", fault_name(task.fault.kind),
                       site.error);
    }
    return err;
}

/* Ask a running agent to undo its fault and wait for it, or undo the fault of a dead agent. */
static QH_RESULT end_one(const char *folder, const char *name, char ret_error[UNDO_ERROR_ROOM])
{
    uint64_t end_ms = clock_monotonic_ms() + AGENT_TIMEOUT_MS;
    struct record record;
    SCOPED(buffer_free) struct buffer text = {0};
    bool asked = false;
    pid_t agent = 0;
    enum qh_err err;

    while ((err = record_take(folder, name, &record, &text, &agent)) == QH_EBUSY &&
           clock_monotonic_ms() < end_ms) {
        if (!asked && agent > 1) {
            (void)kill(agent, SIGTERM);
            asked = true;
        }
        (void)poll(NULL, 0, TURN_MS);
    }
    if (err == QH_OK) {
        err = take_back(text, ret_error);
        if (err == QH_OK) {
            record_remove(&record);
        } else {
            record_release(&record);
        }
        return err;
    }
    if (err != QH_ENOTFOUND) {
        (void)snprintf(ret_error, UNDO_ERROR_ROOM, "%s/%s: %s", folder, name,
                       err == QH_EBUSY ? "its agent does not end" : err_message(err));
    }
    return err == QH_ENOTFOUND ? QH_OK : err;
}

struct undo_active {
    bool same_kind;     /* a fault excludes the task's fault; see fault_excludes() */
    bool takes_node;    /* a fault keeps the cluster from using the node */
    bool stops_service; /* a fault also keeps clients from using the node */
};

/* Look at the active faults of the node of @task. */
static struct undo_active undo_find(const struct task *task)
{
    char folder[RECORD_PATH_ROOM];
    DIR *records = record_folder(folder) == QH_OK ? opendir(folder) : NULL;
    struct undo_active active = {false, false, false};
    struct fault fault;

    while (next_record(records, task, &fault) != NULL) {
        active.same_kind = active.same_kind || fault_excludes(task->fault.kind, fault.kind);
        active.takes_node = active.takes_node || fault_takes_nodes(&fault);
        active.stops_service = active.stops_service || fault_stops_service(&fault);
    }
    if (records != NULL) {
        (void)closedir(records);
    }
    return active;
}

/* ---- tasks ---- */

/* Write the record of the fault, with the node's current process id. */
static QH_RESULT note_fault(struct site *site, struct task *noted, struct record *ret_record)
{
    char folder[RECORD_PATH_ROOM] = "";
    MEMORY_SCOPED char *line = NULL;
    enum qh_err err = record_folder(folder);

    *noted = *site->task;
    noted->pid = site_pid(site);
    site->task = noted;
    if (err == QH_OK) {
        err = task_write(noted, &line);
    }
    if (err == QH_OK) {
        err = record_create(folder, line, ret_record);
    }
    return err == QH_OK ? QH_OK : site_fail(site, "%s: %s", folder, err_message(err));
}

/* Some faults stop the node at their beginning or their end. */
static void excuse_node(const struct site *site)
{
    if (fault_stops_service(&site->task->fault)) {
        disk_excuse_node(site);
    }
}

/* The record is created before the fault begins, and removed only after the fault is undone. */
static int hold_fault(struct site *site, int signals)
{
    char error[SITE_ERROR_ROOM] = "";
    struct record record;
    struct task noted;
    enum qh_err err;

    if (note_fault(site, &noted, &record) != QH_OK) {
        return answer_failed(site->error);
    }
    excuse_node(site);
    err = acts[site->task->fault.kind].begin(site);
    if (err == QH_OK) {
        answer(
            json_pack("{s:s, s:s}", "state", "begun", "role", node_kind_name(site->config->kind)));
        err = hold(site, signals);
    }
    if (err == QH_OK && site->task->fault.kind == FAULT_FULL_DISK) {
        err = disk_check_survival(site);
    }
    excuse_node(site);
    if (err != QH_OK) {
        (void)snprintf(error, sizeof(error), "%s", site->error);
    }
    if (acts[site->task->fault.kind].end(site) != QH_OK) {
        record_release(&record); /* for `undo` */
        return answer_failed(site->error);
    }
    record_remove(&record);
    if (err != QH_OK) {
        return answer_failed(error);
    }
    answer(json_pack("{s:s}", "state", "ended"));
    return EXIT_SUCCESS;
}

static int do_fault(struct site *site, int signals)
{
    if (undo_find(site->task).same_kind) {
        return answer_failed("such a fault lasts already: `quadhsm-chaos undo` ends it");
    }
    if (act_check(site, site->task->fault.kind) != QH_OK) {
        return answer_failed(site->error);
    }
    answer(json_pack("{s:s}", "state", "ready"));
    for (char byte = AGENT_BEAT; byte != AGENT_GO;) {
        byte = receive(signals, AGENT_CONTACT_MS);
        if (byte == 0 || byte == AGENT_END) {
            return EXIT_FAILURE; /* nothing was begun */
        }
    }
    return hold_fault(site, signals);
}

/* Report which faults this host cannot apply and why, and the node's peer addresses. */
static int do_look(struct site *site)
{
    char network[SITE_NETWORK_ROOM];
    const struct node_config *config = site->config;
    json_t *cannot = json_object();
    pid_t pid = site_pid(site);
    struct undo_active active = undo_find(site->task);

    for (unsigned kind = 0; site->task->every_kind && kind < FAULT_KINDS; kind++) {
        if (act_check(site, (enum fault_kind)kind) != QH_OK) {
            (void)json_object_set_new(cannot, fault_name((enum fault_kind)kind),
                                      json_string(site->error));
        }
    }
    site_network(site, network);
    answer(json_pack("{s:s, s:s, s:i, s:s, s:s, s:i, s:s, s:s, s:b, s:b, s:o, s:s, s:i}", "state",
                     "ended", "version", version_text(), "pid", (int)pid, "region", config->region,
                     "host", config->peer_advertise.host, "port", (int)config->peer_advertise.port,
                     "source", config->peer_source, "network", network, "lasts",
                     (int)active.takes_node, "stops_service", (int)active.stops_service, "cannot",
                     cannot, "client_host", config->client_advertise.host, "client_port",
                     (int)config->client_advertise.port));
    return EXIT_SUCCESS;
}

/* If one fault cannot be undone, the other faults are still undone. */
static int do_undo(const struct task *task)
{
    char folder[RECORD_PATH_ROOM], error[UNDO_ERROR_ROOM];
    enum qh_err err = record_folder(folder);
    DIR *records = err == QH_OK ? opendir(folder) : NULL;
    const char *role = task->fault.target;
    struct fault fault;
    int count = 0;

    if (err != QH_OK) {
        (void)snprintf(error, sizeof(error), "%s: %s", folder, err_message(err));
    }
    for (const char *name; (name = next_record(records, task, &fault)) != NULL;) {
        if ((task->every_kind || fault.kind == task->fault.kind) &&
            (role[0] == '\0' || strcmp(role, fault.target) == 0)) {
            enum qh_err last = end_one(folder, name, error);

            count += last == QH_OK ? 1 : 0;
            err = last != QH_OK ? last : err;
        }
    }
    if (records != NULL) {
        (void)closedir(records);
    }
    if (err != QH_OK) {
        return answer_failed(error);
    }
    answer(json_pack("{s:s, s:i}", "state", "ended", "undone", count));
    return EXIT_SUCCESS;
}

static int do_task(const struct task *task, int signals)
{
    SCOPED(site_close) struct site site = {.task = task};

    if (task->action == TASK_UNDO) {
        return do_undo(task);
    }
    if (site_open(task, &site) != QH_OK) {
        return answer_failed(site.error);
    }
    return task->action == TASK_LOOK ? do_look(&site) : do_fault(&site, signals);
}

/* iptables is in an sbin folder, which the PATH of an ssh session may lack. */
static void add_folders(void)
{
    const char *before = getenv("PATH");
    char *path = NULL;

    if (asprintf(&path, "%s:/usr/sbin:/sbin", before != NULL ? before : "/usr/bin:/bin") > 0) {
        (void)setenv("PATH", path, 1);
        free(path);
    }
}

int agent_run(void)
{
    MEMORY_SCOPED char *line = calloc(1, TASK_SIZE_MAX + 1);
    SCOPED(task_free) struct task task = {.json = NULL};
    sigset_t set;
    size_t size;
    int signals, status;

    /* Terminal signals are meant for the controller, which then ends the fault. */
    (void)setsid();
    (void)signal(SIGINT, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    add_folders();
    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGTERM);
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
    signals = signalfd(-1, &set, SFD_CLOEXEC);
    if (line == NULL || signals < 0) {
        return answer_failed("out of memory");
    }
    size = receive_line(signals, line, TASK_SIZE_MAX);
    if (size == 0 || task_read(line, size, &task) != QH_OK) {
        return answer_failed(
            "the task is not understood: install the same version of quadhsm-chaos "
            "on all hosts");
    }
    status = do_task(&task, signals);
    (void)close(signals);
    return status;
}
