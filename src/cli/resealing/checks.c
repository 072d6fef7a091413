/* Checks hosts, nodes and the operator. See checks.h. */
#include "cli/resealing/checks.h"

#include <string.h>

#include "base/os/file.h"
#include "cli/deploy/gateway.h"
#include "cli/login/signer.h"
#include "cli/resealing/hosts.h"
#include "config/client_config.h"

/* The node gets its configuration from the file, so the file must have all of it. */
static void check_configuration(const char *name, const struct deploy_edits *edits,
                                struct deploy_plan *plan)
{
    if (edits->config == SEEN_CONFIG_FOREIGN) {
        CONFLICT(plan,
                 "%s: its configuration was edited by hand; `quadhsm deploy plan` says how to "
                 "adopt it. Or reseal by hand",
                 name);
    } else if (edits->keeps_unlock || edits->kept.list[0] != '\0') {
        CONFLICT(plan, "%s: has settings that the file leaves out (%s); write them in the file",
                 name, edits->keeps_unlock ? "unlock:" : edits->kept.list);
    } else if (edits->config == SEEN_CONFIG_OLD || edits->other_unlock) {
        NOTE(plan, "%s has another configuration than the file, and gets that of the file", name);
    }
    if (text_begins(text_bytes(edits->unlock.file), "/run/")) {
        NOTE(plan,
             "%s keeps the key %s, which its system provides: replace it with `quadhsm node rekey`",
             name, edits->unlock.file);
    }
}

static void check_data(struct resealing *resealing, unsigned index)
{
    const struct deploy_seen *seen = &resealing->seen[index];
    const char *name = resealing->deploy->config->hosts[index].name;
    struct deploy_plan *plan = &resealing->plan;
    const char *unsaved = resealing_unsaved_keys(resealing, index);

    if (seen->generation != 0 && (seen->origin != resealing->journal.origin ||
                                  (seen->node[0] != '\0' && strcmp(seen->node, name) != 0))) {
        CONFLICT(plan, "%s: has the data of another node or cluster; correct the file", name);
    } else if (seen->generation > resealing->journal.generation) {
        CONFLICT(plan,
                 "%s: was recovered or restored later than the nodes that answer; see `quadhsm "
                 "deploy status`",
                 name);
    } else if (unsaved != NULL) {
        CONFLICT(plan, "%s: %s", name, unsaved);
    } else if (seen->has_old_data && deploy_seen_member(seen)) {
        NOTE(plan, "%s also loses the data that was set aside", name);
    }
}

static void check_host(struct resealing *resealing, unsigned index)
{
    const struct deploy_seen *seen = &resealing->seen[index];
    const char *name = resealing->deploy->config->hosts[index].name;
    struct deploy_plan *plan = &resealing->plan;

    if (!seen->reached) {
        NOTE(plan,
             "ssh does not reach %s, which keeps the old master key until you run this again. If "
             "it is stolen, name it with --stolen",
             name);
        return;
    }
    if (seen->version[0] == '\0' && plan->version[0] == '\0') {
        CONFLICT(plan, "%s: has no packages; name their folder with --packages or packages:", name);
    }
    if (deploy_seen_outdated(seen) && seen->refusal[0] != '\0') {
        CONFLICT(plan, "%s: %s", name, seen->refusal);
    }
    if (seen->state[0] != '\0' && !seen->can_freeze) {
        CONFLICT(
            plan, "%s: runs a build that cannot be resealed; first run `quadhsm deploy upgrade`%s",
            name, resealing->theft ? ", while a firewall keeps you from the stolen machine" : "");
    }
    check_configuration(name, &seen->edits, plan);
    check_data(resealing, index);
}

static bool is_described(const struct deploy_config *config, const char *name)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        if (strcmp(config->hosts[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

void resealing_check_hosts(struct resealing *resealing)
{
    const struct deploy *deploy = resealing->deploy;
    const json_t *nodes = json_object_get(resealing->status, "nodes");

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if ((resealing->hosts.wanted & DEPLOY_HOST(i)) != 0) {
            check_host(resealing, i);
        } else {
            NOTE(&resealing->plan, "%s was removed, and does not join again",
                 deploy->config->hosts[i].name);
        }
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const char *name = cli_json_field_text(node, "node");

        if (is_described(deploy->config, name) ||
            deploy_json_find(deploy->stolen, "name", name) != NULL) {
            continue;
        }
        if (json_is_true(json_object_get(node, "connected"))) {
            CONFLICT(&resealing->plan,
                     "%s: would go on serving with the old master key; add it to the file, or "
                     "remove the node",
                     name);
        } else {
            NOTE(&resealing->plan,
                 "the file lacks the node %s, which never works again: wipe it yourself", name);
        }
    }
}

static const struct directory_client *find_operator(const struct deploy *deploy,
                                                    const struct directory *directory)
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    SCOPED(buffer_free) struct buffer der = {NULL, 0};
    MEMORY_SCOPED char *error = NULL;
    struct client_config *config = NULL;
    uint8_t fingerprint[FINGERPRINT_SIZE];
    bool known = client_config_load(deploy->client, &config, &error) == QH_OK &&
                 file_read(config->certificate, DEPLOY_GATEWAY_FILE_SIZE_MAX, &pem) == QH_OK &&
                 pki_cert_from_pem(buffer_bytes(pem), &der) == QH_OK &&
                 pki_fingerprint(buffer_bytes(der), fingerprint) == QH_OK;

    client_config_free(config);
    return known ? directory_client_of(directory, fingerprint) : NULL;
}

int resealing_check_operator(const struct resealing *resealing, const struct restored *backup)
{
    const struct deploy *deploy = resealing->deploy;
    const struct reseal_wish *wish = &resealing->job.wish;
    const struct directory_client *client = find_operator(deploy, backup->directory);
    bool stays = client != NULL && client->admin;

    for (size_t i = 0; stays && i < wish->revoked_count; i++) {
        stays = strcmp(wish->revoked[i], client->name) != 0;
    }
    if (stays) {
        return EXIT_DONE;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "name another administrator with --config. The backup must have its "
                       "certificate, and --revoke must not name it",
                       "%s could not administer the resealed cluster", deploy->client);
}

static bool has_same_key(const json_t *officer, const struct directory *directory)
{
    static const uint8_t cluster[PARTITION_ID_SIZE];
    const struct directory_user *before = directory_user_by_name(
        directory, HSM_ROLE_SO, cluster, cli_json_field_text(officer, "name"));
    char hash[CLI_SIGNER_HASH_ROOM] = "";

    if (before != NULL && before->public_key_size > 0) {
        cli_signer_hash((struct bytes){before->public_key, before->public_key_size}, hash);
    }
    return before != NULL && strcmp(hash, cli_json_field_text(officer, "key")) == 0;
}

int resealing_check_officers(const struct resealing *resealing, const struct restored *backup)
{
    static const char *const arguments[] = {"user", "list", "--json", NULL};
    struct deploy *deploy = resealing->deploy;
    const char *own = options_text(&deploy->cli->options, "user");
    JSON_SCOPED json_t *users = NULL;
    int status;

    if (!deploy_has_quorum(resealing->status)) {
        return EXIT_DONE; /* This is checked again after the recovery. */
    }
    status = deploy_ask_password(deploy, false);
    if (status == EXIT_DONE) {
        status = deploy_command(deploy, true, arguments, "listing the officers", &users);
    }
    for (size_t i = 0; i < json_array_size(users); i++) {
        const json_t *user = json_array_get(users, i);
        const char *name = cli_json_field_text(user, "name");

        if (name[0] == '\0' || deploy_json_officer(users, name) != user ||
            has_same_key(user, backup->directory)) {
            continue;
        }
        if (own != NULL && strcmp(own, name) == 0) {
            return deploy_fail(
                deploy, EXIT_FAILED, "log in as another officer, or take a later backup",
                "the backup lacks the present key of %s, who could not finish the reseal", name);
        }
        output_say(&deploy->cli->output,
                   "warning: the backup lacks the present key of the officer %s. Only the keys of "
                   "its time can approve the joins",
                   name);
    }
    return status;
}
