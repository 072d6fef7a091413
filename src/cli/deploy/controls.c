/* Asks for, plans and sets the controls of a cluster. See controls.h. */
#include "cli/deploy/controls.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/os/file.h"
#include "base/os/staged.h"
#include "base/text.h"
#include "cli/deploy/backups.h"
#include "cli/deploy/removed.h"
#include "cli/login/signer.h"

#define NUMBER_ROOM 16u
#define POLICY_ROOM 128u

bool deploy_wants_members(const struct deploy_config *config)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        if (config->hosts[i].unlock.method == CONFIG_UNLOCK_MEMBER) {
            return true;
        }
    }
    return false;
}

/* Does a node that the others unlock need a new file? */
static bool changes_member(const struct deploy_config *config, const struct deploy_seen *seen)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        if (seen[i].has_data && seen[i].edits.unlock.method == CONFIG_UNLOCK_MEMBER &&
            seen[i].edits.config == SEEN_CONFIG_OLD) {
            return true;
        }
    }
    return false;
}

/* ---- asking ---- */

static int read_officer_keys(struct deploy *deploy, json_t *hashes)
{
    int status = EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->officer_count; i++) {
        const struct cli_signer_place place = {.key = deploy->config->officers[i].key,
                                               .key_option = "user-key",
                                               .module_option = "user-module",
                                               .pin_option = "password-file"};
        SCOPED(buffer_free) struct buffer key = {NULL, 0};
        char hash[CLI_SIGNER_HASH_ROOM];

        status = cli_signer_read_public(deploy->cli, &place, &key);
        cli_signer_hash(buffer_bytes(key), hash);
        (void)json_array_append_new(hashes, json_string(hash));
    }
    return status;
}

static int ask(struct deploy *deploy, bool officer, const char *const *arguments,
               json_t **ret_answer)
{
    int status = officer ? deploy_ask_password(deploy, false) : EXIT_DONE;

    return status == EXIT_DONE ? deploy_command(deploy, officer, arguments,
                                                "asking for the cluster's controls", ret_answer)
                               : status;
}

int deploy_controls_ask(struct deploy *deploy, const struct deploy_seen *seen,
                        struct deploy_cluster *cluster)
{
    static const char *const backups[] = {"backup", "show", "--json", NULL};
    static const char *const approvals[] = {"approval", "policy", "--json", NULL};
    static const char *const unlocking[] = {"cluster", "unlock-policy", "--json", NULL};
    static const char *const users[] = {"user", "list", "--json", NULL};
    const struct deploy_config *config = deploy->config;
    int status = read_officer_keys(deploy, cluster->officer_keys = json_array());

    deploy_backups_read(config, cluster);
    if (status != EXIT_DONE || cluster->status == NULL) {
        return status;
    }
    if (config->recovery.out != NULL || config->has_keep || config->backup_timer) {
        status = ask(deploy, false, backups, &cluster->backups);
    }
    if (status == EXIT_DONE && config->has_approvals) {
        status = ask(deploy, false, approvals, &cluster->approvals);
    }
    if (status == EXIT_DONE && (config->shares.out != NULL || deploy_wants_members(config) ||
                                changes_member(config, seen))) {
        status = ask(deploy, true, unlocking, &cluster->unlocking);
    }
    if (status == EXIT_DONE && config->officer_count > 0) {
        status = ask(deploy, true, users, &cluster->users);
    }
    return status;
}

/* ---- planning ---- */

static bool has_text(const json_t *object, const char *key)
{
    return cli_json_field_text(object, key)[0] != '\0';
}

/* After a theft, an officer denies the key to restarted nodes. That must stay so, and a node that
 * is restarted meanwhile stays locked. So apply allows it only in the change that makes the shares.
 */
static void plan_members(const struct deploy_config *config, struct deploy_plan *plan)
{
    if (deploy_wants_members(config)) {
        NOTE(plan, "running nodes do not give the key to restarted ones: when that is safe again, "
                   "run `quadhsm cluster unlock-policy --members allow`");
    }
    for (unsigned i = 0; i < plan->count; i++) {
        const struct deploy_step *step = &plan->steps[i];
        const struct deploy_host *host = &config->hosts[step->index];

        if ((step->kind == STEP_RECONFIGURE &&
             plan->edits[step->index].unlock.method == CONFIG_UNLOCK_MEMBER) ||
            ((step->kind == STEP_REKEY ||
              (step->kind >= STEP_REPLACE && step->kind <= STEP_REJOIN)) &&
             host->unlock.method == CONFIG_UNLOCK_MEMBER)) {
            CONFLICT(plan,
                     "%s: would stay locked after its restart; first run `quadhsm cluster "
                     "unlock-policy --members allow`",
                     host->name);
        }
    }
}

static void plan_unlocking(const struct deploy_config *config, const struct deploy_seen *seen,
                           const json_t *policy, struct deploy_plan *plan)
{
    const struct deploy_secret *shares = &config->shares;

    if (has_text(policy, "shares")) {
        if (shares->out != NULL && (cli_json_field(policy, "needed") != shares->need ||
                                    cli_json_field(policy, "of") != shares->of)) {
            NOTE(plan, "the cluster has another number of shares than the file says: correct the "
                       "file, or run `quadhsm cluster unlock-shares --replace`");
        }
    } else if (shares->out != NULL) {
        deploy_plan_add(plan, STEP_SHARES, 0);
    } else if (deploy_wants_members(config)) {
        CONFLICT(plan, "nobody could unlock the nodes of the method member after all were down; "
                       "add shares: to the file");
    }
    if ((deploy_wants_members(config) ? has_text(policy, "shares")
                                      : changes_member(config, seen)) &&
        !json_is_true(json_object_get(policy, "members"))) {
        plan_members(config, plan);
    }
}

static void plan_officers(const struct deploy_config *config, const struct deploy_cluster *cluster,
                          struct deploy_plan *plan)
{
    JSON_SCOPED json_t *named = json_array();

    for (unsigned i = 0; i < config->officer_count; i++) {
        const char *name = config->officers[i].name;
        const json_t *user = deploy_json_officer(cluster->users, name);

        (void)json_array_append_new(named, json_string(name));
        if (deploy_removed(cluster, THING_OFFICER, name, plan)) {
            continue;
        }
        if (user == NULL) {
            deploy_plan_add(plan, STEP_OFFICER, i);
        } else if (!json_equal(json_object_get(user, "key"),
                               json_array_get(cluster->officer_keys, i))) {
            NOTE(plan,
                 "the officer %s has another key than the file says, and keeps it: correct the "
                 "file, or run `quadhsm user reset`",
                 name);
        }
    }
    for (size_t i = 0; i < json_array_size(cluster->users); i++) {
        const char *name = cli_json_field_text(json_array_get(cluster->users, i), "name");

        if (name[0] != '\0' &&
            deploy_json_officer(cluster->users, name) == json_array_get(cluster->users, i) &&
            !deploy_json_has(named, name)) {
            NOTE(plan,
                 "the cluster has an officer %s that the file does not name: `quadhsm user remove "
                 "%s --role so` removes that login",
                 name, name);
        }
    }
}

void deploy_controls_plan(const struct deploy_config *config, const struct deploy_seen *seen,
                          const struct deploy_cluster *cluster, struct deploy_plan *plan)
{
    plan_unlocking(config, seen, cluster->unlocking, plan);
    if (config->recovery.out != NULL && !has_text(cluster->backups, "recovery_key")) {
        deploy_plan_add(plan, STEP_RECOVERY, 0);
        if (config->shares.out != NULL && !has_text(cluster->unlocking, "shares") &&
            strcmp(config->shares.out, config->recovery.out) == 0) {
            CONFLICT(plan, "shares: and recovery: have the same out:; give each its own");
        }
    } else if (config->backup_timer && !has_text(cluster->backups, "recovery_key")) {
        CONFLICT(plan,
                 "no backup can be made without a recovery secret; add recovery: to the file");
    }
    if (config->has_keep && cli_json_field(cluster->backups, "keep_s") != config->keep_s) {
        deploy_plan_add(plan, STEP_KEEP, 0);
        deploy_plan_change_time(plan, "keep_deleted", "none",
                                (uint64_t)cli_json_field(cluster->backups, "keep_s"),
                                config->keep_s);
    }
    plan_officers(config, cluster, plan);
}

/* A kind that the policy implies may be in the file or not. */
static bool same_kinds(const struct deploy_config *config, const json_t *policy)
{
    for (unsigned kind = 0; kind < DEPLOY_KINDS - 1; kind++) {
        const char *name = deploy_kind_names[kind];
        bool wanted = config->kind_count == 0;

        for (unsigned i = 0; i < config->kind_count; i++) {
            wanted = wanted || config->kinds[i] == kind || config->kinds[i] == DEPLOY_KINDS - 1;
        }
        if (wanted != deploy_json_has(json_object_get(policy, "for"), name) &&
            deploy_json_find(json_object_get(policy, "implied"), "kind", name) == NULL) {
            return false;
        }
    }
    return true;
}

static void show_policy(const struct deploy_config *config, const json_t *policy,
                        struct deploy_plan *plan)
{
    char before[POLICY_ROOM] = "", after[POLICY_ROOM] = "";
    json_int_t needed = cli_json_field(policy, "needed");

    (void)text_append(before, sizeof before, "need %lld%s", needed, needed > 0 ? " for" : "");
    for (unsigned i = 0; needed > 0 && i < DEPLOY_KINDS; i++) {
        if (deploy_json_has(json_object_get(policy, "for"), deploy_kind_names[i])) {
            (void)text_append(before, sizeof before, " %s", deploy_kind_names[i]);
        }
    }
    (void)text_append(after, sizeof after, "need %u", config->approvals_need);
    if (config->approvals_need > 0) {
        (void)text_append(after, sizeof after, " for%s", config->kind_count == 0 ? " all" : "");
        for (unsigned i = 0; i < config->kind_count; i++) {
            (void)text_append(after, sizeof after, " %s", deploy_kind_names[config->kinds[i]]);
        }
    }
    deploy_plan_change(plan, "approvals", before, after);
}

void deploy_controls_plan_last(const struct deploy_config *config,
                               const struct deploy_cluster *cluster, struct deploy_plan *plan)
{
    if (config->has_approvals &&
        (cli_json_field(cluster->approvals, "needed") != config->approvals_need ||
         (config->approvals_need > 0 && !same_kinds(config, cluster->approvals)))) {
        deploy_plan_add(plan, STEP_APPROVALS, 0);
        show_policy(config, cluster->approvals, plan);
        if (config->officer_count == 0 && cli_json_field(cluster->approvals, "needed") == 0) {
            NOTE(plan,
                 "approvals need officers with keys: add `officers:`, unless the cluster has them");
        }
    }
}

/* ---- doing ---- */

/* A mark in the folder of the cluster's first client says where a run has begun to make the secret.
 * That run was interrupted, or has waited for an approval. Other files at the secret's place may be
 * those of another cluster. Returns whether that place exists, and the mark names it. */
static bool find_mark(const struct deploy *deploy, const struct deploy_secret *secret,
                      char ret_path[PATH_MAX])
{
    char marked[PATH_MAX], begun[PATH_MAX], wanted[PATH_MAX];

    (void)snprintf(ret_path, PATH_MAX, "%s/making-%s", deploy->folder,
                   secret == &deploy->config->shares ? "shares" : "recovery");
    return deploy_has_client(deploy) && file_read_line(ret_path, marked, sizeof marked) &&
           realpath(marked, begun) != NULL && realpath(secret->out, wanted) != NULL &&
           strcmp(begun, wanted) == 0;
}

void deploy_controls_check_secrets(const struct deploy *deploy, struct deploy_plan *plan)
{
    for (unsigned i = 0; i < plan->count; i++) {
        char mark[PATH_MAX];
        enum deploy_step_kind kind = plan->steps[i].kind;
        const struct deploy_secret *secret =
            kind == STEP_SHARES ? &deploy->config->shares : &deploy->config->recovery;

        if ((kind == STEP_SHARES || kind == STEP_RECOVERY) && access(secret->out, F_OK) == 0 &&
            !find_mark(deploy, secret, mark)) {
            CONFLICT(plan,
                     "%s exists, and was not made for the present nodes: move it away and keep "
                     "it for a restore, or write another out:",
                     secret->out);
        }
    }
}

/* The first share is written last. Without it, the cluster has never learned of the others. They
 * are kept all the same, because somebody may have taken the first one away since. */
static int set_unfinished_aside(struct deploy *deploy, const struct deploy_secret *secret)
{
    char path[PATH_MAX];
    int length = (int)strlen(secret->out);

    (void)snprintf(path, sizeof path, "%s/share-1.txt", secret->out);
    if (secret->of == 0 || access(path, F_OK) == 0) {
        return EXIT_DONE;
    }
    while (length > 1 && secret->out[length - 1] == '/') {
        length--;
    }
    (void)snprintf(path, sizeof path, "%.*s.unfinished-XXXXXX", length, secret->out);
    if (mkdtemp(path) == NULL || rename(secret->out, path) != 0) {
        return deploy_fail(deploy, EXIT_FAILED, "move it away, and run this again",
                           "%s has an unfinished set of shares", secret->out);
    }
    output_say(&deploy->cli->output, "note: an unfinished set of shares is now in %s", path);
    return EXIT_DONE;
}

static int make_secret(struct deploy *deploy, const char *group, const char *name,
                       const struct deploy_secret *secret)
{
    struct arguments arguments = {.list = {group, name, "--json", "--out", secret->out}};
    char mark[PATH_MAX];
    bool begun = find_mark(deploy, secret, mark);
    int status = begun ? set_unfinished_aside(deploy, secret) : EXIT_DONE;

    if (status != EXIT_DONE) {
        return status;
    }
    if (secret->of > 0) {
        arguments_add_format(&arguments, "--need", "%u", secret->need);
        arguments_add_format(&arguments, "--of", "%u", secret->of);
    }
    if (secret == &deploy->config->shares && deploy_wants_members(deploy->config)) {
        arguments_add_option(&arguments, "--members", "allow");
    }
    if (access(secret->out, F_OK) != 0) {
        MEMORY_SCOPED char *place = strdup(secret->out);

        (void)staged_make_folders(deploy->folder);
        file_make_absolute(&place);
        if (place == NULL || file_replace(mark, text_bytes(place)) != QH_OK) {
            return deploy_fail(deploy, EXIT_FAILED, strerror(errno), "%s cannot be written", mark);
        }
    } else if (begun) {
        arguments_add(&arguments, "--again");
    }
    status = deploy_command(deploy, true, arguments.list, "making the secret", NULL);
    if (status == EXIT_DONE || access(secret->out, F_OK) != 0) {
        (void)unlink(mark);
    }
    return status;
}

static int set_approvals(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_config *config = deploy->config;
    struct arguments arguments = {.list = {"approval", "policy", "--json"}};

    (void)step;
    arguments_add_format(&arguments, "--need", "%u", config->approvals_need);
    if (config->approvals_need > 0 && config->kind_count == 0) {
        arguments_add_option(&arguments, "--for", "all"); /* The command would keep its kinds. */
    }
    for (unsigned i = 0; config->approvals_need > 0 && i < config->kind_count; i++) {
        arguments_add_option(&arguments, "--for", deploy_kind_names[config->kinds[i]]);
    }
    return deploy_command(deploy, true, arguments.list, "setting the approval policy", NULL);
}

static int set_keep(struct deploy *deploy, const struct deploy_step *step)
{
    char period[NUMBER_ROOM];
    const char *const arguments[] = {"backup", "keep", "--json",
                                     deploy->config->keep_s > 0 ? period : "none", NULL};

    (void)step;
    (void)snprintf(period, sizeof period, "%us", deploy->config->keep_s);
    return deploy_command(deploy, true, arguments, "setting the retention of deleted keys", NULL);
}

static int add_officer(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_officer *officer = &deploy->config->officers[step->index];
    const char *const arguments[] = {"user",  "add",        "--json", "--role",      "so",
                                     "--key", officer->key, "--",     officer->name, NULL};

    return deploy_command(deploy, true, arguments, "adding the officer", NULL);
}

static int make_shares(struct deploy *deploy, const struct deploy_step *step)
{
    (void)step;
    return make_secret(deploy, "cluster", "unlock-shares", &deploy->config->shares);
}

static int make_recovery(struct deploy *deploy, const struct deploy_step *step)
{
    (void)step;
    return make_secret(deploy, "backup", "secret", &deploy->config->recovery);
}

/* ---- the steps ---- */

static void describe_secret(const struct deploy_secret *secret, const char *what, struct text *text)
{
    text_add(text, "make %s in %s", what, secret->out);
    if (secret->of > 0) {
        text_add(text, ", for any %u of %u people", secret->need, secret->of);
    }
}

static void describe_shares(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    (void)step;
    describe_secret(&plan->config->shares, "the shares that unlock nodes", text);
    if (deploy_wants_members(plan->config)) {
        text_add(text, ", and let running nodes give the key to restarted ones");
    }
}

static void describe_recovery(const struct deploy_plan *plan, const struct deploy_step *step,
                              struct text *text)
{
    (void)step;
    describe_secret(&plan->config->recovery, "the recovery secret", text);
}

static void describe_keep(const struct deploy_plan *plan, const struct deploy_step *step,
                          struct text *text)
{
    char duration[DURATION_TEXT_ROOM];

    (void)step;
    duration_text(plan->config->keep_s, duration);
    text_add(text, "keep deleted keys and partitions for %s", duration);
}

static void describe_officer(const struct deploy_plan *plan, const struct deploy_step *step,
                             struct text *text)
{
    text_add(text, "add the security officer %s", plan->config->officers[step->index].name);
}

static void describe_approvals(const struct deploy_plan *plan, const struct deploy_step *step,
                               struct text *text)
{
    const struct deploy_config *config = plan->config;

    (void)step;
    text_add(text, "set the approval policy: need %u", config->approvals_need);
    for (unsigned i = 0; i < config->kind_count; i++) {
        text_add(text, "%s %s", i > 0 ? "," : " for", deploy_kind_names[config->kinds[i]]);
    }
}

const struct deploy_step_type deploy_step_shares = {
    .place = AT_CLUSTER,
    .officer = true,
    .blocks = true,
    .describe = describe_shares,
    .run = make_shares,
};

const struct deploy_step_type deploy_step_recovery = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_recovery,
    .run = make_recovery,
};

const struct deploy_step_type deploy_step_keep = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_keep,
    .run = set_keep,
};

const struct deploy_step_type deploy_step_officer = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_officer,
    .run = add_officer,
};

const struct deploy_step_type deploy_step_approvals = {
    .place = AT_CLUSTER,
    .officer = true,
    .ordered = true,
    .describe = describe_approvals,
    .run = set_approvals,
};
