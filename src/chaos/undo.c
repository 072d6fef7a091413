/* Ends faults. See undo.h. */
#include "chaos/undo.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "chaos/act.h"
#include "chaos/record.h"

#define AGENT_TIMEOUT_MS 110000u /* an agent may have to start a node */
#define TURN_MS 20

/* Does the record in @text match the node and the kind of @task? */
static bool fits(const struct task *task, const char *text)
{
    struct task found;
    bool same;

    if (task_read(text, strlen(text), &found) != QH_OK) {
        return false;
    }
    same = strcmp(found.place.node, task->place.node) == 0 &&
           strcmp(found.place.config, task->place.config) == 0 &&
           (task->every_kind || found.fault.kind == task->fault.kind);
    task_free(&found);
    return same;
}

static QH_RESULT take_back(const char *text, char ret_error[UNDO_ERROR_ROOM])
{
    struct site site;
    struct task task;
    enum qh_err err = task_read(text, strlen(text), &task);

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
    site_close(&site);
    task_free(&task);
    return err;
}

/* Ask a running agent to undo its fault and wait for it, or undo the fault of a dead agent. */
static QH_RESULT end_one(const char *folder, const char *name, char ret_error[UNDO_ERROR_ROOM])
{
    uint64_t end_ms = clock_monotonic_ms() + AGENT_TIMEOUT_MS;
    struct record record;
    char *text = NULL;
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
        free(text);
        return err;
    }
    if (err != QH_ENOTFOUND) {
        (void)snprintf(ret_error, UNDO_ERROR_ROOM, "%s/%s: %s", folder, name,
                       err == QH_EBUSY ? "its agent does not end" : err_message(err));
    }
    return err == QH_ENOTFOUND ? QH_OK : err;
}

static bool any(const char *folder, const struct task *task,
                bool (*is_meant)(const struct task *task, const char *text))
{
    DIR *records = opendir(folder);
    bool found = false;

    for (struct dirent *entry; records != NULL && !found && (entry = readdir(records)) != NULL;) {
        char *text = NULL;

        if (entry->d_name[0] != '.' && record_read(folder, entry->d_name, &text) == QH_OK) {
            found = is_meant(task, text);
            free(text);
        }
    }
    if (records != NULL) {
        (void)closedir(records);
    }
    return found;
}

bool undo_is_needed(const char *folder, const struct task *task)
{
    return any(folder, task, fits);
}

static bool takes_node(const struct task *task, const char *text)
{
    struct task every = *task;
    struct task found;
    bool takes;

    every.every_kind = true;
    if (!fits(&every, text) || task_read(text, strlen(text), &found) != QH_OK) {
        return false;
    }
    takes = fault_takes_nodes(&found.fault);
    task_free(&found);
    return takes;
}

bool undo_would_return(const char *folder, const struct task *task)
{
    return any(folder, task, takes_node);
}

QH_RESULT undo_run(const char *folder, const struct task *task, unsigned *ret_count,
                   char ret_error[UNDO_ERROR_ROOM])
{
    DIR *records = opendir(folder);
    enum qh_err worst = QH_OK;
    unsigned count = 0;

    for (struct dirent *entry; records != NULL && (entry = readdir(records)) != NULL;) {
        char *text = NULL;
        enum qh_err err = QH_OK;

        if (entry->d_name[0] == '.' || record_read(folder, entry->d_name, &text) != QH_OK) {
            continue;
        }
        if (fits(task, text)) {
            err = end_one(folder, entry->d_name, ret_error);
            count += err == QH_OK ? 1 : 0;
        }
        worst = err != QH_OK ? err : worst;
        free(text);
    }
    if (records != NULL) {
        (void)closedir(records);
    }
    *ret_count = count;
    return worst;
}
