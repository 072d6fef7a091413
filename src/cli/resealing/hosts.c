/* Wipes and starts nodes. See hosts.h. */
#include "cli/resealing/hosts.h"

#include <string.h>

#include "cli/deploy/scripts.h"

const char *resealing_find_ahead(const struct resealing *resealing)
{
    const struct deploy_config *config = resealing->deploy->config;
    const struct resealing_journal *journal = &resealing->journal;

    for (unsigned i = 0; i < config->host_count; i++) {
        const struct deploy_seen *seen = &resealing->seen[i];
        uint64_t changed = seen->freeze_revision != 0 ? seen->freeze_revision : seen->revision;

        if (seen->origin == journal->origin && seen->generation >= journal->generation &&
            !resealing_is_new(resealing, seen->generation) && changed > journal->revision) {
            return config->hosts[i].name;
        }
    }
    return NULL;
}

const char *resealing_unsaved_keys(const struct resealing *resealing, unsigned index)
{
    const struct deploy_seen *seen = &resealing->seen[index];

    if (deploy_json_has(resealing->journal.checked, resealing->deploy->config->hosts[index].name)) {
        return NULL;
    }
    if (seen->generation != 0 && seen->generation < resealing->journal.generation) {
        return "it was left out by a recovery or restore, and may have keys that the cluster "
               "lacks; first run `quadhsm deploy replace` for it";
    }
    if (seen->has_old_data) {
        return "its data that was set aside may have keys that the cluster lacks; read "
               "/var/lib/quadhsm/set-aside-*/report.txt there, and shred the folder";
    }
    return NULL;
}

const char *resealing_wipe_obstacle(const struct resealing *resealing, unsigned index)
{
    const struct deploy_seen *seen = &resealing->seen[index];
    const char *name = resealing->deploy->config->hosts[index].name;

    if (!seen->reached) {
        return "ssh does not reach it";
    }
    if (seen->edits.config == SEEN_CONFIG_FOREIGN) {
        return "its configuration was edited by hand";
    }
    if (deploy_seen_member(seen) &&
        ((seen->origin != 0 && seen->origin != resealing->journal.origin) ||
         (seen->node[0] != '\0' && strcmp(seen->node, name) != 0))) {
        return "it has the data of another node or cluster";
    }
    if ((resealing->hosts.resealed & DEPLOY_HOST(index)) != 0) {
        return "it has joined the new cluster meanwhile";
    }
    if ((deploy_seen_serves(seen) || seen->silent) &&
        (resealing->hosts.serving & ~DEPLOY_HOST(index)) == 0) {
        return "no other node serves the applications";
    }
    return resealing_unsaved_keys(resealing, index);
}

static int check_wipe(const struct resealing *resealing, unsigned index)
{
    const struct deploy *deploy = resealing->deploy;
    const char *name = deploy->config->hosts[index].name;
    const char *ahead = resealing_find_ahead(resealing);
    const char *obstacle = resealing_wipe_obstacle(resealing, index);

    if (ahead != NULL) {
        return deploy_fail(
            deploy, EXIT_FAILED,
            resealing->journal.stage < RESEALING_RESTORED
                ? "the same command makes a new backup"
                : "run `quadhsm backup create --control` there, and then `quadhsm zeroize node`. "
                  "`quadhsm backup reseal --like` later gives its keys back",
            "%s is not wiped, because %s has changes that the last backup lacks", name, ahead);
    }
    if (obstacle != NULL) {
        return deploy_fail(deploy, EXIT_FAILED, "see `quadhsm deploy status`",
                           "%s is not wiped, because %s", name, obstacle);
    }
    return EXIT_DONE;
}

int resealing_wipe(struct resealing *resealing, unsigned index)
{
    const struct deploy *deploy = resealing->deploy;
    const struct deploy_host *host = &deploy->config->hosts[index];
    const struct deploy_seen *seen = &resealing->seen[index];
    const struct deploy_variable variables[] = {
        {"name", host->name}, {"key", seen->edits.unlock.file}, {NULL, NULL}};
    MEMORY_SCOPED char *said = NULL;
    int status = resealing_look(resealing);

    if (status == EXIT_DONE) {
        status = check_wipe(resealing, index);
    }
    if (status == EXIT_DONE && resealing->journal.stage < RESEALING_COMMITTED) {
        status = resealing_journal_save(deploy, &resealing->journal, RESEALING_COMMITTED);
    }
    if (status != EXIT_DONE || seen->version[0] == '\0') {
        return status;
    }
    if (seen->has_old_data && !deploy_seen_member(seen)) {
        output_say(&deploy->cli->output,
                   "note: %s has no node to wipe, and keeps the data that was set aside",
                   host->name);
        return EXIT_DONE;
    }
    status =
        deploy_script(deploy, host, deploy_script_wipe, variables, "", "wiping the node", &said);
    if (status == EXIT_DONE && said[0] != '\0' && node_kind_serves(host->kind)) {
        output_say(&deploy->cli->output, "note: the last uses of keys on %s could not be exported",
                   host->name);
    }
    return status;
}

int resealing_start(struct resealing *resealing, unsigned index, const struct deploy_unlock *unlock)
{
    const struct deploy_seen *seen = &resealing->seen[index];
    struct deploy_edits *edits = resealing->plan.edits;
    int status =
        deploy_seen_outdated(seen)
            ? deploy_install_at(resealing->deploy, &resealing->deploy->config->hosts[index], false,
                                &seen->choice)
            : EXIT_DONE;

    if (status != EXIT_DONE) {
        return status;
    }
    edits[index] = seen->edits;
    edits[index].unlock = *unlock;
    return deploy_start(resealing->deploy, DEPLOY_HOST(index), DEPLOY_HOST(index), edits);
}
