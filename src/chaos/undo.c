/* Ends faults. See undo.h. */
#include "chaos/undo.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/scoped.h"
#include "chaos/act.h"
#include "chaos/record.h"
#include "base/os/folder.h"

#define AGENT_TIMEOUT_MS 110000u /* an agent may have to start a node */
#define TURN_MS 20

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

static bool is_meant(const struct task *task, const struct fault *fault)
{
    return task->every_kind || fault->kind == task->fault.kind;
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
        err = act_end(&site);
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

struct undo_active undo_find(const char *folder, const struct task *task)
{
    struct undo_active active = {false, false};
    DIR *records = opendir(folder);
    struct fault fault;

    while (next_record(records, task, &fault) != NULL) {
        active.same_kind = active.same_kind || fault_excludes(task->fault.kind, fault.kind);
        active.takes_node = active.takes_node || fault_takes_nodes(&fault);
    }
    if (records != NULL) {
        (void)closedir(records);
    }
    return active;
}

QH_RESULT undo_run(const char *folder, const struct task *task, unsigned *ret_count,
                   char ret_error[UNDO_ERROR_ROOM])
{
    DIR *records = opendir(folder);
    enum qh_err worst = QH_OK;
    struct fault fault;

    *ret_count = 0;
    for (const char *name; (name = next_record(records, task, &fault)) != NULL;) {
        if (is_meant(task, &fault)) {
            enum qh_err err = end_one(folder, name, ret_error);

            *ret_count += err == QH_OK ? 1 : 0;
            worst = err != QH_OK ? err : worst;
        }
    }
    if (records != NULL) {
        (void)closedir(records);
    }
    return worst;
}
