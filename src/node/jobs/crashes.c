/* Reports crashes, and keeps their quarantine. See crashes.h. */
#include "node/jobs/crashes.h"

#include <inttypes.h>
#include <stdatomic.h>

#include "base/clock.h"
#include "base/explain.h"
#include "base/log.h"
#include "base/os/scoped_linux.h"
#include "base/text.h"
#include "node/audit/details.h"
#include "node/audit/event.h"
#include "node/control/crash_names.h"
#include "node/disk/crash_file.h"
#include "node/request/descriptor.h"
#include "raft-glue/replica.h"
#include "wire/detail.h"

#define TIME_ROOM 32u

_Static_assert(CRASH_LIST_MAX <= UINT8_MAX, "a report counts the causes in one byte");

/* Only the control thread changes the list, so it reads without the lock. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct crash_list list;
static atomic_bool has_quarantine; /* Requests take the lock only while this is set. */

static uint64_t now_unix_s(void)
{
    return clock_unix_ms() / 1000u;
}

static void publish(const struct control *control)
{
    unsigned others;
    struct crash worst = crash_list_worst(&list, &others);

    atomic_store(&has_quarantine, worst.quarantine_ends_unix_s != 0);
    replica_set_crash(control_replica(control), &worst, (uint8_t)others);
}

static void check_file(enum qh_err err)
{
    if (err != QH_OK) {
        log_warning("cannot write the list of crashes: %s file=" CRASH_FILE
                    "; a request that crashes this node may go unnamed: check the disk and who may "
                    "write to the data directory",
                    err_message(err));
    }
}

/* ---- The start. ---- */

/* A locked node knows no names, so the line leaves them to the status. */
static void log_crash(const struct crash *crash)
{
    const char *operation = crash_names_operation(&crash->cause);

    log_error("the node has crashed before this start%s: signal=%u operation=%s crashes=%" PRIu32
              "; see `quadhsm node status`, and report the fault with `quadhsm support`",
              crash->quarantine_ends_unix_s != 0 ? ", and refuses such requests for a while" : "",
              (unsigned)crash->signal, operation[0] != '\0' ? operation : "none", crash->count);
}

void crashes_start(const struct node *node)
{
    const struct crash_entry *entry = NULL;

    (void)pthread_mutex_lock(&lock);
    check_file(crash_file_open(node->config->data, now_unix_s(), &list, &entry));
    (void)pthread_mutex_unlock(&lock);
    if (entry != NULL) {
        log_crash(&entry->crash);
    }
    publish(node->control);
}

/* ---- The quarantine. ---- */

/* Returns 0 if @cause is not in quarantine. */
static uint64_t quarantine_ends_unix_s(const struct crash_cause *cause)
{
    LOCK_SCOPED(&lock);
    const struct crash *crash = crash_list_quarantine(&list, cause);

    return crash != NULL ? crash->quarantine_ends_unix_s : 0;
}

bool crashes_refuse(struct request *request)
{
    uint64_t ends_unix_s = atomic_load_explicit(&has_quarantine, memory_order_relaxed)
                               ? quarantine_ends_unix_s(&request->cause)
                               : 0;
    char time[TIME_ROOM];

    if (ends_unix_s == 0) {
        return false;
    }
    request_forbid_repeat(request);
    request->uncounted = true;
    request_answer(
        request, QH_ESYSTEM,
        detail_mark(DETAIL_REASON_QUARANTINE,
                    explain_text("the node %s has crashed repeatedly in %s for the same client and "
                                 "user, and refuses that until %s UTC: see quadhsm cluster status",
                                 request->node->config->node,
                                 crash_names_operation(&request->cause),
                                 text_time(ends_unix_s, "%Y-%m-%d %H:%M", time, sizeof time))));
    return true;
}

static void expire(struct job *job)
{
    bool changed;

    if (list.count == 0) {
        return;
    }
    (void)pthread_mutex_lock(&lock);
    changed = crash_list_expire(&list, now_unix_s(), control_keyring(job->control) == NULL);
    (void)pthread_mutex_unlock(&lock);
    if (changed) {
        check_file(crash_file_save(&list));
    }
    publish(job->control);
}

const struct job_type crashes_job = {.every_ms = 1000, .run = expire};

static void run_clear(struct request *request)
{
    const struct control *control = request->node->control;
    unsigned count;

    (void)pthread_mutex_lock(&lock);
    count = crash_list_clear(&list);
    (void)pthread_mutex_unlock(&lock);
    if (count > 0) {
        log_info("the list of crashes was cleared: causes=%u", count);
        check_file(crash_file_save(&list));
        publish(control);
    }
    if (count > 0 && control_keyring(control) != NULL) {
        audit_event_note(request);
    }
    request_answer(request, QH_OK, NULL);
}

const struct descriptor descriptor_node_clear_crashes = {.on_control = run_clear};

/* ---- The audit trail. ---- */

static void add_name(struct text *text, const char *field, const char *name)
{
    char quoted[AUDIT_DETAILS_LENGTH_MAX + 1];

    if (name[0] != '\0') {
        audit_quoted(name, quoted);
        text_add(text, ", %s=%s", field, quoted);
    }
}

/* The job's state is the crash whose event is under way. */
static enum qh_err build_event(struct job *job, struct change_list *changes)
{
    const struct crash_entry *entry = crash_list_unrecorded(&list);
    char details[AUDIT_DETAILS_LENGTH_MAX + 1], time[TIME_ROOM];
    struct text text = text_begin(details, sizeof details, "...");
    struct facts_crash names;

    if (entry == NULL || !view_allows(job->node->view, FEATURE_AUDIT) ||
        !atomic_load(&job->node->has_leader)) {
        return QH_ENOTFOUND;
    }
    *(struct crash *)job->state = entry->crash;
    names = crash_names_describe(view_directory(job->node->view), &entry->crash, 0);
    text_add(&text, "time=%s, signal=%u, crashes=%" PRIu32,
             text_time(names.unix_s, "%Y-%m-%dT%H:%M:%SZ", time, sizeof time),
             (unsigned)entry->crash.signal, names.count);
    add_name(&text, "operation", names.operation);
    add_name(&text, "client", names.client);
    add_name(&text, "partition", names.partition);
    add_name(&text, "role", names.role);
    add_name(&text, "user", names.user);
    return audit_own_put(changes, job->node, "node_crashed", details);
}

static void note_recorded(struct job *job, bool applied)
{
    if (applied) {
        (void)pthread_mutex_lock(&lock);
        crash_list_note_recorded(&list, job->state);
        (void)pthread_mutex_unlock(&lock);
        check_file(crash_file_save(&list));
    }
}

const struct job_type crashes_trail_job = {.every_ms = 500,
                                           .needs = JOB_UNLOCKED,
                                           .state_size = sizeof(struct crash),
                                           .build = build_event,
                                           .done = note_recorded};
