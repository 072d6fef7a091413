/* Keeps the counts of wrong PINs that wait to be cleared, and clears one in each run. */
#include "node/jobs/login_clear.h"

#include <stdio.h>
#include <string.h>

#include "base/os/scoped_linux.h"
#include "base/role.h"
#include "base/text.h"
#include "node/audit/event.h"
#include "node/control/logins_record.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* guards the variables below */
static struct login_clear entries[LOGIN_CLEAR_MAX];       /* The job works on the first one. */
static unsigned count;

/* The caller holds the mutex. */
static bool is_listed(const struct login_clear *entry)
{
    for (const struct login_clear *other = entries; other < entries + count; other++) {
        if (other->rule.role == entry->rule.role && other->failed == entry->failed &&
            memcmp(other->owner, entry->owner, sizeof entry->owner) == 0 &&
            memcmp(other->client, entry->client, sizeof entry->client) == 0) {
            return true;
        }
    }
    return false;
}

void login_clear_add(const struct login_clear *entry)
{
    LOCK_SCOPED(&mutex);

    if (count < LOGIN_CLEAR_MAX && !is_listed(entry)) {
        entries[count++] = *entry;
    }
}

bool login_clear_has(const struct login_clear *entry)
{
    LOCK_SCOPED(&mutex);

    return is_listed(entry);
}

static bool get_first(struct login_clear *ret_entry)
{
    LOCK_SCOPED(&mutex);

    if (count > 0) {
        *ret_entry = entries[0];
    }
    return count > 0;
}

static void drop_first(void)
{
    LOCK_SCOPED(&mutex);

    entries[0] = entries[--count];
}

/* ---- the job ---- */

static QH_RESULT put_event(const struct job *job, const struct login_clear *entry,
                           struct change_list *list)
{
    const struct directory *directory = view_directory(job->node->view);
    const struct directory_user *user = directory_user(directory, entry->owner);
    const struct directory_partition *partition =
        directory_partition(directory, user != NULL ? user->partition : entry->owner);
    char details[PARTITION_NAME_LENGTH_MAX + sizeof user->name + 64u];

    (void)snprintf(details, sizeof details, "role=%s, failed=%u", role_word(entry->rule.role, ""),
                   (unsigned)entry->failed);
    if (partition != NULL) {
        (void)text_append(details, sizeof details, ", partition=%s", partition->name);
    }
    if (user != NULL) {
        (void)text_append(details, sizeof details, ", user=%s", user->name);
    }
    return audit_own_put(list, job->node, "login_clear", details);
}

static QH_RESULT put_cleared(const struct job *job, const struct login_clear *entry,
                             struct change_list *list)
{
    const struct keyring *keyring = control_keyring(job->control);
    struct logins_record record;
    enum qh_err err = logins_record_load(keyring, control_store(job->control), entry->owner,
                                         entry->rule.role, &record);

    if (err != QH_OK) {
        return err;
    }
    if (logins_failed(&record.logins, &entry->rule, entry->client) != entry->failed ||
        logins_locked(&record.logins, &entry->rule, job->now_ms)) {
        return QH_ENOTFOUND;
    }
    logins_clear(&record.logins, &entry->rule, entry->client);
    err = logins_record_put(keyring, &record, list);
    return err == QH_OK ? put_event(job, entry, list) : err;
}

static enum qh_err build(struct job *job, struct change_list *list)
{
    struct login_clear entry;
    enum qh_err err;

    if (!atomic_load(&job->node->has_leader) || !get_first(&entry)) {
        return QH_ENOTFOUND;
    }
    err = put_cleared(job, &entry, list);
    if (err != QH_OK) {
        drop_first();
    }
    return err;
}

static void done(struct job *job, bool applied)
{
    (void)job;
    if (applied) {
        drop_first();
    }
}

const struct job_type login_clear_job = {.needs = JOB_UNLOCKED, .build = build, .done = done};
