/* Reads the files in which release 3531b0ce has kept its progress on the operator's machine, so
 * that its jobs can be finished. Nothing writes them. removed.c reads its lists. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/file.h"
#include "cli/deploy/session.h"

static const struct {
    const char *name;
    enum deploy_kind kind;
} journals[] = {{"restarted-by-deploy", DEPLOY_RESTART},
                {"restored-by-deploy", DEPLOY_RESTORE},
                {"resealed-by-deploy", DEPLOY_RESEAL}};
#define JOURNAL_COUNT (sizeof journals / sizeof journals[0])
#define DRAINED "drained-by-deploy"

static const char *path_of(const struct deploy *deploy, const char *name, char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s/%s", deploy->config->output, name);
    return ret_path;
}

/* The journals have the keys of a job, but they lack these. */
static void complete(struct deploy *deploy, const json_t *json, struct deploy_job *job)
{
    char path[PATH_MAX];

    (void)snprintf(job->id, sizeof job->id, "3531b0ce");
    (void)snprintf(job->user, sizeof job->user, "an earlier release");
    (void)snprintf(job->cluster, sizeof job->cluster, "%s", deploy->config->cluster);
    if (job->kind != DEPLOY_RESEAL) {
        job->stage = job->ended_unix_s != 0 ? STAGE_ENDED : STAGE_BEGUN;
        return;
    }
    deploy_reseal_place(deploy, (unsigned)strtoul(cli_json_field_text(json, "number"), NULL, 10),
                        job->folder);
    (void)snprintf(path, sizeof path, "%s/reseal-%s/new-ca.crt", deploy->config->output,
                   cli_json_field_text(json, "number"));
    deploy_fingerprint(job->stage >= STAGE_COMMITTED ? path : "", job->authority);
    for (unsigned i = 0; i < deploy->vouched.count &&
                         i < strtoul(cli_json_field_text(json, "stolen_count"), NULL, 10);
         i++) {
        deploy_names_set(job->hosts, deploy->vouched.hosts[i].name, true);
    }
}

int deploy_legacy_load(struct deploy *deploy)
{
    struct deploy_job *job = &deploy->world.job;
    char path[PATH_MAX], line[DEPLOY_NAMES_ROOM] = "", *rest = line;
    struct stat file;

    for (size_t i = 0; i < JOURNAL_COUNT; i++) {
        JSON_SCOPED json_t *json = NULL;
        bool important = job->kind > journals[i].kind && deploy_world_job_open(&deploy->world);

        if (stat(path_of(deploy, journals[i].name, path), &file) != 0 ||
            (uint64_t)file.st_mtime * 1000 <= job->counter || important) {
            continue;
        }
        json = json_load_file(path, 0, NULL);
        deploy_job_close(job);
        if (!deploy_job_read(json, job)) {
            return deploy_fail(
                deploy, EXIT_FAILED,
                "if its command is unfinished, finish that by hand. Then delete the file",
                "%s is damaged, or cannot be read", path);
        }
        job->kind = journals[i].kind;
        job->began_unix_s = (uint64_t)file.st_mtime;
        job->counter = job->began_unix_s * 1000;
        complete(deploy, json, job);
        deploy->unshared = true;
    }
    (void)file_read_line(path_of(deploy, DRAINED, path), line, sizeof line);
    while (rest != NULL && rest[0] != '\0') {
        deploy_names_set(job->drained, strsep(&rest, " "), true);
    }
    return EXIT_DONE;
}

void deploy_legacy_remove(const struct deploy *deploy)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < JOURNAL_COUNT; i++) {
        (void)unlink(path_of(deploy, journals[i].name, path));
    }
    if (deploy->world.holds_job) {
        (void)unlink(path_of(deploy, DRAINED, path));
    }
}

uint64_t deploy_legacy_generation(const struct deploy *deploy)
{
    char path[PATH_MAX], line[32];

    (void)snprintf(path, sizeof path, "%s.generation", deploy->client);
    return file_read_line(path, line, sizeof line) ? strtoull(line, NULL, 10) : 0;
}

bool deploy_legacy_is_making(const struct deploy *deploy, const struct deploy_secret *secret)
{
    char path[PATH_MAX], marked[PATH_MAX], begun[PATH_MAX], wanted[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/making-%s", deploy->folder,
                   secret == &deploy->config->shares ? "shares" : "recovery");
    return file_read_line(path, marked, sizeof marked) && realpath(marked, begun) != NULL &&
           realpath(secret->out, wanted) != NULL && strcmp(begun, wanted) == 0;
}
