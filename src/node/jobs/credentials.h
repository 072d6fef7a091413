/* Writes what this node has noticed of credentials into their users' records: the day of the last
 * use, a weak certificate, and a clash (hsm/directory_credential.h). Only a login shows the last
 * two, because a record may lack the certificate or its issuers. Thread: control. */
#ifndef QH_NODE_JOBS_CREDENTIALS_H
#define QH_NODE_JOBS_CREDENTIALS_H

#include "node/control/job.h"

extern const struct job_type credentials_job;

#endif
