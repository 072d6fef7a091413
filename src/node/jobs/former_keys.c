/* Removes former master keys from the store once they count for nothing (hsm/former.h), so that a
 * later theft does not also open the older disks. The nodes then compact their logs, which still
 * have the record's last value. Thread: control. */
#include "node/jobs/jobs.h"

#include "hsm/former.h"
#include "node/audit/event.h"
#include "wire/frame.h"

static enum qh_err build(struct job *job, struct change_list *list)
{
    const struct former *former = view_directory(job->node->view)->former;
    struct record_key key = record_key_former();
    MESSAGE_SCOPED Qhrec__Former *record = NULL;
    enum qh_err err;

    if (former == NULL || former->key_count == 0) {
        return QH_ENOTFOUND;
    }
    err = control_load_record(job->control, &key, &qhrec__former__descriptor, &record);
    if (err != QH_OK) {
        return err;
    }
    if (!former_expire(record, job->unix_ms / 1000)) {
        return QH_ENOTFOUND;
    }
    change_put(list, replica_compact_key(), (struct bytes){NULL, 0});
    return audit_own_update(list, job->node, &key, &record->base, "former_key_removed", "");
}

const struct job_type former_keys_job = {
    .every_ms = 5000,
    .needs = JOB_LEADER | JOB_UNLOCKED | JOB_TIME,
    .build = build,
};
