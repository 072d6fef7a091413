/* Reads the options of a reseal, and prepares it for a backup. */
#include "cli/backup/reseal_job.h"

#include <string.h>

#include "base/assert.h"
#include "base/duration.h"
#include "cli/core/pemfile.h"
#include "hsm/directory_credential.h"
#include "hsm/former.h"

static int read_grace(struct cli *cli, struct reseal_wish *wish)
{
    const char *text = options_text(&cli->options, "grace");

    if (text == NULL && wish->stolen) {
        return output_misuse(&cli->output,
                             "after a theft, choose with --grace how long applications stay logged "
                             "in, from 0 to 7d. The thief can use access keys for as long");
    }
    wish->grace_s = text == NULL ? FORMER_GRACE_MAX_S : 0;
    if (text != NULL && strcmp(text, "0") != 0 &&
        (!duration_parse(text, &wish->grace_s) || wish->grace_s > FORMER_GRACE_MAX_S)) {
        return output_misuse(&cli->output, "--grace needs a time from 0 to 7d, such as 24h");
    }
    return EXIT_DONE;
}

static int read_members(struct cli *cli, struct reseal_wish *wish)
{
    const char *text = options_text(&cli->options, "members");

    if (text == NULL) {
        return EXIT_DONE;
    }
    if (strcmp(text, "allow") != 0 && strcmp(text, "deny") != 0) {
        return output_misuse(&cli->output, "--members is allow or deny");
    }
    wish->members = strcmp(text, "allow") == 0 ? RESEAL_MEMBERS_ALLOW : RESEAL_MEMBERS_DENY;
    return EXIT_DONE;
}

static int read_split(struct cli *cli, struct reseal_job *job)
{
    bool whole = options_flag(&cli->options, "whole");
    int status = share_sheets_numbers(cli, &job->split.needed, &job->split.count);

    if (status == EXIT_DONE && whole && job->split.count > 0) {
        return output_misuse(&cli->output, "give either --whole, or --need and --of");
    }
    job->knows_split = whole || job->split.count > 0;
    return status;
}

int reseal_job_read_options(struct cli *cli, bool stolen, struct reseal_job *job)
{
    const char *name;
    int status;

    job->wish.stolen = stolen;
    job->wish.drop_damaged = options_flag(&cli->options, "drop-damaged");
    for (unsigned i = 0; (name = options_many(&cli->options, "revoke", i)) != NULL; i++) {
        reseal_job_revoke(job, name);
    }
    status = read_grace(cli, &job->wish);
    if (status == EXIT_DONE) {
        status = read_members(cli, &job->wish);
    }
    if (status == EXIT_DONE) {
        status = read_split(cli, job);
    }
    if (status == EXIT_DONE) {
        status = pemfile_read_authority(cli, &job->ca_cert, &job->ca_key);
    }
    job->wish.ca_cert = buffer_bytes(job->ca_cert);
    job->wish.ca_key = job->ca_key;
    return status;
}

void reseal_job_close(struct reseal_job *job)
{
    reseal_free(job->reseal);
    buffer_free(&job->ca_cert);
    secret_free(job->ca_key);
}

static bool is_revoked(const struct reseal_job *job, const char *name)
{
    for (size_t i = 0; i < job->wish.revoked_count; i++) {
        if (strcmp(job->revoked[i], name) == 0) {
            return true;
        }
    }
    return false;
}

void reseal_job_revoke(struct reseal_job *job, const char *name)
{
    if (is_revoked(job, name)) {
        return;
    }
    QH_ASSERT(job->wish.revoked_count < CLIENTS_MAX);
    job->revoked[job->wish.revoked_count++] = name;
    job->wish.revoked = job->revoked;
}

bool reseal_job_readmits(const struct reseal_job *job, const struct directory_client *client)
{
    return job->wish.like != NULL && !is_revoked(job, client->name) &&
           directory_credential_client(job->wish.like->directory, client->id) == NULL;
}

/* Clients that were revoked after the backup stay so. If that would leave no administrator, the
 * owner must choose among those, and the plan says so. */
static void repeat_revocations(struct reseal_job *job, const struct directory *old)
{
    bool keeps_admin = false;

    for (unsigned i = 0; i < old->client_count; i++) {
        const struct directory_client *client = &old->clients[i];

        keeps_admin |=
            client->admin && !is_revoked(job, client->name) && !reseal_job_readmits(job, client);
    }
    for (unsigned i = 0; i < old->client_count && job->wish.revoked_count < CLIENTS_MAX; i++) {
        const struct directory_client *client = &old->clients[i];

        if (reseal_job_readmits(job, client) && (keeps_admin || !client->admin)) {
            reseal_job_revoke(job, client->name);
        }
    }
}

int reseal_job_prepare(struct cli *cli, struct reseal_job *job, struct backup_input *input)
{
    const char *detail = NULL;
    enum qh_err err;

    if (!job->knows_split && job->wish.like == NULL) {
        job->split = input->split;
        job->knows_split = true;
    }
    if (job->split.count < job->split.needed) {
        return output_misuse(&cli->output,
                             "the shares do not say how many keepers there are: split the new "
                             "recovery secret with --need %u --of N",
                             job->split.needed);
    }
    reseal_free(job->reseal);
    job->reseal = NULL;
    repeat_revocations(job, input->restored.directory);
    err = reseal_new(&input->restored, &job->wish, &job->reseal, &detail);
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&cli->output, err, detail, "resealing %s", input->path);
}
