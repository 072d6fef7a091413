/* The steps of resealing a backup, for `backup reseal` and `deploy reseal`. Functions that return
 * an int report their errors and return an exit status. None asks a question, prints JSON or talks
 * to a node. Thread: one. */
#ifndef QH_CLI_BACKUP_RESEAL_JOB_H
#define QH_CLI_BACKUP_RESEAL_JOB_H

#include "cli/shares/backup_input.h"
#include "cli/shares/share_sheets.h"
#include "hsm/reseal/reseal.h"

#define RESEAL_JOB_OPTIONS                                                                        \
    OPT_TEXT("grace", "TIME",                                                                     \
             "how long old session keys last, and after a theft also logins: 0 to 7d"),           \
        OPT_MANY("revoke", "CLIENT", "revoke this client, such as one whose key the thief has"),  \
        OPT_FLAG("drop-damaged", "leave out the records that do not open"),                       \
        OPT_TEXT("members", "allow|deny",                                                         \
                 "whether members unlock restarted nodes (default: as before)"),                  \
        OPT_TEXT("ca-cert", "FILE", "a new authority of your own, with the name of the old one"), \
        OPT_TEXT("ca-key", "FILE", "its private key"), SHARE_SHEETS_OPTIONS(false),               \
        OPT_FLAG("whole", "do not split the new recovery secret, although the old one has shares")

struct reseal_job { /* all zero at first */
    struct reseal_wish wish;
    bool knows_split;
    struct share_split split; /* of the new recovery secret */
    struct reseal *reseal;    /* from reseal_job_prepare() */
    /* @wish points to these. */
    const char *revoked[CLIENTS_MAX];
    struct buffer ca_cert;
    struct secret *ca_key;
};

/* Read RESEAL_JOB_OPTIONS. Owns: reseal_job_close(), whatever is returned. */
int reseal_job_read_options(struct cli *cli, bool stolen, struct reseal_job *job);
void reseal_job_close(struct reseal_job *job);

/* Revoke a further client. @name is not copied, and may have been named before. */
void reseal_job_revoke(struct reseal_job *job, const char *name);
/* Does the result keep @client, although the backup of --like no longer has it? */
bool reseal_job_readmits(const struct reseal_job *job, const struct directory_client *client);

/* Make all checks and the new secrets for @input, after backup_input_load_own(). Nothing is
 * written, and a later call may prepare another backup instead. Unless options say otherwise, the
 * new recovery secret is split like that of the first @input. */
int reseal_job_prepare(struct cli *cli, struct reseal_job *job, struct backup_input *input);

#endif
