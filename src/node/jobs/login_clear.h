/* Clears a client's wrong PINs later, if no majority could store that at its successful login.
 *
 * The count stays if it has changed since the login, or if the role is locked by then. The list is
 * only in this process's memory. If an entry is lost, the client's next login clears the count.
 * Thread: any; the job runs on the control thread. */
#ifndef QH_NODE_JOBS_LOGIN_CLEAR_H
#define QH_NODE_JOBS_LOGIN_CLEAR_H

#include "hsm/logins.h"
#include "node/control/job.h"

#define LOGIN_CLEAR_MAX 1024u

struct login_clear {
    uint8_t owner[PARTITION_ID_SIZE]; /* the id of the partition, or of a named user */
    uint8_t client[CLIENT_ID_SIZE];
    struct logins_rule rule;
    uint32_t failed; /* logins_failed() at the login */
};

/* Add @entry, unless the list has it or is full. */
void login_clear_add(const struct login_clear *entry);
bool login_clear_has(const struct login_clear *entry);

extern const struct job_type login_clear_job;

#endif
