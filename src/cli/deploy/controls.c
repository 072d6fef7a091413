/* Observes, plans and sets the controls of a cluster: its secrets, officers and policies.
 *
 * A new secret is written to PATH.part, and gets its name when the cluster has its public half. So
 * a file at PATH is never given to a cluster, because it may be an old one, or that of another. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/duration.h"
#include "base/os/file.h"
#include "base/os/staged.h"
#include "cli/backup/ask.h"
#include "cli/backup/custody.h"
#include "cli/deploy/session.h"
#include "cli/login/signer.h"
#include "wire/effect.h"
#include "wire/frame.h"

#define ASKING "asking for the cluster's controls"
#define POLICY_ROOM 128u

/* ---- secrets ---- */

static char *beside(const char *path, const char *suffix, char ret_path[PATH_MAX])
{
    int length = (int)strlen(path);

    while (length > 1 && path[length - 1] == '/') {
        length--;
    }
    (void)snprintf(ret_path, PATH_MAX, "%.*s%s", length, path, suffix);
    return ret_path;
}

/* Returns NULL, without a report, if there is none. Owns: secret_free(). */
static struct secret *read_secret(struct deploy *deploy, const char *path, enum shamir_kind kind)
{
    struct secret *secret = NULL;
    struct stat file;

    if (path != NULL && stat(path, &file) == 0) {
        (void)(S_ISDIR(file.st_mode) ? share_sheets_read_folder(&deploy->link, path, kind, &secret)
                                     : share_sheets_read_file(&deploy->link, path, &secret));
    }
    return secret;
}

enum deploy_likeness deploy_secret_compare(struct deploy *deploy, const char *path,
                                           enum shamir_kind kind, ProtobufCBinaryData id)
{
    SECRET_SCOPED struct secret *secret =
        id.len == RECOVERY_ID_SIZE ? read_secret(deploy, path, kind) : NULL;
    uint8_t public[RECOVERY_PUBLIC_SIZE], own[RECOVERY_ID_SIZE];

    if (secret == NULL) {
        return LIKENESS_UNKNOWN;
    }
    recovery_public(secret, public);
    recovery_id(public, own);
    return memcmp(own, id.data, sizeof own) == 0 ? LIKENESS_SAME : LIKENESS_OTHER;
}

bool deploy_secret_matches(struct deploy *deploy, const char *path, enum shamir_kind kind,
                           ProtobufCBinaryData id)
{
    return deploy_secret_compare(deploy, path, kind, id) == LIKENESS_SAME;
}

/* Nothing is deleted, because somebody may have taken a part of it away. */
static int set_aside(struct deploy *deploy, const char *path, const char *name)
{
    char folder[PATH_MAX], aside[PATH_MAX];
    struct stat file;

    if (!file_exists(path)) {
        return EXIT_DONE;
    }
    if (mkdtemp(beside(name, ".unfinished-XXXXXX", folder)) == NULL ||
        rename(path, stat(path, &file) == 0 && S_ISDIR(file.st_mode)
                         ? folder
                         : beside(folder, "/secret", aside)) != 0) {
        return deploy_fail(deploy, EXIT_FAILED, "move it away, and run this again",
                           "%s has an unfinished secret", path);
    }
    SAY(deploy, "note: a secret that the cluster does not use is now in %s", folder);
    return EXIT_DONE;
}

/* The first share is written last. */
static bool is_whole(const char *path, unsigned count)
{
    char share[PATH_MAX + 32];
    bool whole = true;

    for (unsigned i = 1; count > 0 && i <= count + 1; i++) {
        (void)snprintf(share, sizeof share, "%s/share-%u.txt", path, i);
        whole = whole && file_exists(share) == (i <= count);
    }
    return whole;
}

/* An approval is bound to the public half, so the secret of an earlier run is used again. */
static int obtain(struct deploy *deploy, const struct share_sheets *part, const char *name,
                  bool trusted, struct secret **ret_secret)
{
    uint8_t audit_key[AUDIT_PUBLIC_SIZE];
    int status = deploy_link_end(deploy, deploy_link_open(deploy, true), NULL, "making the secret");
    bool bound = status == EXIT_DONE && backup_ask_audit_key(&deploy->link, audit_key) == QH_OK;
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    *ret_secret = is_whole(part->path, part->split.count)
                      ? read_secret(deploy, part->path, part->kind)
                      : NULL;
    if (*ret_secret != NULL && (trusted || (bound && recovery_binding(*ret_secret, audit_key) ==
                                                         RECOVERY_BOUND_TO_THIS))) {
        return EXIT_DONE;
    }
    secret_cleanup(ret_secret);
    err = bound ? recovery_new_bound(audit_key, ret_secret) : recovery_new(ret_secret);
    status = err == QH_OK ? set_aside(deploy, part->path, name)
                          : output_fail(&deploy->cli->output, err, NULL, "making the secret");
    return status == EXIT_DONE ? share_sheets_write_at(deploy->cli, part, *ret_secret) : status;
}

static int send_secret(struct deploy *deploy, const struct share_sheets *sheets,
                       const struct secret *secret, bool replace)
{
    uint8_t public[RECOVERY_PUBLIC_SIZE];
    Quadhsm__BackupSettings settings = {
        .key = {sizeof public, public}, .replace = replace, .pending = true};
    Quadhsm__UnlockPolicy policy = {.share_key = settings.key,
                                    .needed = sheets->split.needed,
                                    .shares = sheets->split.count,
                                    .replace = replace,
                                    .pending = true};

    recovery_public(secret, public);
    if (!replace && deploy_wants_members(deploy->config)) {
        policy.members = QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW;
    }
    return deploy_change(deploy,
                         sheets->kind == SHAMIR_UNLOCK ? CLI_OP(unlock_policy, &policy)
                                                       : CLI_OP(backup_settings, &settings),
                         "making the secret");
}

int deploy_secret_give(struct deploy *deploy, const struct share_sheets *sheets, bool replace)
{
    const struct deploy_cluster *cluster = &deploy->world.cluster;
    bool unlocks = sheets->kind == SHAMIR_UNLOCK;
    bool legacy = !replace && deploy_legacy_is_making(deploy, unlocks ? &deploy->config->shares
                                                                      : &deploy->config->recovery);
    SECRET_SCOPED struct secret *secret = NULL;
    struct share_sheets part = *sheets;
    char path[PATH_MAX];
    int status = EXIT_DONE;

    part.path = legacy && is_whole(sheets->path, sheets->split.count)
                    ? sheets->path
                    : beside(sheets->path, ".part", path);
    if (!deploy_secret_matches(deploy, part.path, part.kind,
                               unlocks ? cluster->unlocking.shares_id
                                       : cluster->kept.backup_key_id)) {
        status = obtain(deploy, &part, sheets->path, part.path == sheets->path, &secret);
        status = status == EXIT_DONE ? send_secret(deploy, sheets, secret, replace) : status;
    }
    if (status != EXIT_DONE || part.path == sheets->path) {
        return status;
    }
    status = set_aside(deploy, sheets->path, sheets->path);
    if (status == EXIT_DONE && staged_commit_folder(part.path, sheets->path) != 0) {
        return deploy_fail(deploy, EXIT_FAILED, "run this again", "%s cannot get its name",
                           part.path);
    }
    return status;
}

/* A secret that another machine has made is left to that one. */
int deploy_secrets_hand_out(struct deploy *deploy, const char *recovery, const char *shares)
{
    static const char doing[] = "recording that the secrets are here";
    const struct facts_master_key *key = &deploy->world.cluster.facts.master_key;
    int status = EXIT_DONE;

    deploy_observe_cluster(deploy);
    for (unsigned unlocks = 0; status == EXIT_DONE && unlocks <= 1; unlocks++) {
        bool pending = unlocks ? key->shares_pending : key->recovery_pending;
        SECRET_SCOPED struct secret *secret =
            pending ? read_secret(deploy, unlocks ? shares : recovery,
                                  unlocks ? SHAMIR_UNLOCK : SHAMIR_RECOVERY)
                    : NULL;

        status = secret != NULL
                     ? deploy_link_end(deploy, deploy_link_open(deploy, true), NULL, doing)
                     : EXIT_DONE;
        if (secret != NULL && status == EXIT_DONE) {
            enum qh_err err =
                custody_hand_out(&deploy->link, unlocks ? NULL : secret, unlocks ? secret : NULL);

            status = deploy_link_end_err(deploy, err == QH_ECONFLICT ? QH_OK : err, NULL, doing);
        }
    }
    return status;
}

/* ---- observing ---- */

static int read_officer_key(struct deploy *deploy, unsigned index, struct buffer *ret_key)
{
    const struct cli_signer_place place = {.key = deploy->config->officers[index].key,
                                           .key_option = "user-key",
                                           .module_option = "user-module",
                                           .pin_option = "password-file"};

    return cli_signer_read_public(deploy->cli, &place, ret_key);
}

static enum deploy_out look_at_out(struct deploy *deploy, const struct deploy_secret *secret,
                                   enum shamir_kind kind, ProtobufCBinaryData id)
{
    char part[PATH_MAX];

    if (secret->out == NULL) {
        return OUT_FREE;
    }
    if (id.len > 0) {
        return deploy_secret_matches(deploy, secret->out, kind, id) ? OUT_OURS
               : deploy_secret_matches(deploy, beside(secret->out, ".part", part), kind, id)
                   ? OUT_UNNAMED
                   : OUT_FREE;
    }
    return file_exists(secret->out) &&
                   !(deploy->world.cluster.quorum && deploy_legacy_is_making(deploy, secret))
               ? OUT_FOREIGN
               : OUT_FREE;
}

int deploy_controls_observe_kept(struct deploy *deploy)
{
    Quadhsm__Response **answer = &deploy->answers[ANSWER_KEPT];
    Quadhsm__KeptList list = {0};
    int status = deploy_link_end(deploy, deploy_link_open(deploy, false), NULL, ASKING);
    enum qh_err err =
        status == EXIT_DONE && *answer == NULL
            ? cli_try(&deploy->link, CLI_OP(kept_list, &list), CLI_RESULT(KEPT), answer)
            : QH_OK;

    if (*answer != NULL) {
        deploy->world.cluster.kept = *(*answer)->kept;
    }
    return err == QH_OK || err == QH_EUNSUPPORTED ? status
                                                  : deploy_link_end_err(deploy, err, NULL, ASKING);
}

int deploy_controls_observe_users(struct deploy *deploy)
{
    Quadhsm__UserList list = {0};
    int status = deploy_link_open(deploy, true);

    if (status == EXIT_DONE && deploy->users.answers == NULL) {
        status = user_pages_ask(&deploy->link, CLI_OP(user_list, &list), &deploy->users);
        deploy->world.cluster.users = deploy->users.users;
    }
    return deploy_link_end(deploy, status, NULL, ASKING);
}

int deploy_controls_observe(struct deploy *deploy)
{
    const struct deploy_config *config = deploy->config;
    struct deploy_world *world = &deploy->world;
    Quadhsm__ApprovalList list = {0};
    int status = world->cluster.quorum ? deploy_controls_observe_kept(deploy) : EXIT_DONE;

    for (unsigned i = 0; status == EXIT_DONE && i < config->officer_count; i++) {
        SCOPED(buffer_free) struct buffer key = {NULL, 0};

        status = read_officer_key(deploy, i, &key);
        cli_signer_hash(buffer_bytes(key), world->local.officer_keys[i]);
    }
    world->local.recovery =
        look_at_out(deploy, &config->recovery, SHAMIR_RECOVERY, world->cluster.kept.backup_key_id);
    if (status == EXIT_DONE && world->cluster.quorum && config->has_approvals) {
        status = deploy_ask(deploy, CLI_OP(approval_list, &list), CLI_RESULT(APPROVALS), ASKING,
                            &deploy->answers[ANSWER_APPROVALS]);
        if (status == EXIT_DONE && deploy->answers[ANSWER_APPROVALS]->approvals->policy != NULL) {
            world->cluster.approvals = *deploy->answers[ANSWER_APPROVALS]->approvals->policy;
        }
    }
    return status == EXIT_DONE && world->cluster.quorum && config->officer_count > 0
               ? deploy_controls_observe_users(deploy)
               : status;
}

int deploy_controls_observe_unlocking(struct deploy *deploy)
{
    struct deploy_cluster *cluster = &deploy->world.cluster;
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__UnlockPolicy policy = {0};
    ProtobufCMessage *message = NULL;
    int status = EXIT_DONE;

    if (cluster->quorum && deploy->unlocking == NULL) {
        status = deploy_link_end(deploy, deploy_link_open(deploy, true), NULL, ASKING);
        status = status == EXIT_DONE ? deploy_ask(deploy, CLI_OP(unlock_policy, &policy),
                                                  CLI_RESULT(OUTPUT), ASKING, &answer)
                                     : status;
    }
    if (answer != NULL) {
        status = deploy_link_end_err(deploy,
                                     wire_unpack(&quadhsm__unlock_state__descriptor,
                                                 wire_span(answer->output->data), &message),
                                     NULL, ASKING);
    }
    if (message != NULL) {
        deploy->unlocking = (Quadhsm__UnlockState *)message;
        cluster->unlocking = *deploy->unlocking;
    }
    deploy->world.local.shares =
        look_at_out(deploy, &deploy->config->shares, SHAMIR_UNLOCK, cluster->unlocking.shares_id);
    return status;
}

/* ---- planning ---- */

bool deploy_wants_members(const struct deploy_config *config)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        if (config->hosts[i].unlock.method == CONFIG_UNLOCK_MEMBER) {
            return true;
        }
    }
    return false;
}

static void plan_secret(struct deploy_plan *plan, enum deploy_step_kind kind,
                        const struct deploy_secret *secret, enum deploy_out out, bool exists)
{
    const struct facts_master_key *key = &plan->world->cluster.facts.master_key;

    if (secret->out == NULL) {
        return;
    }
    if (!exists || out == OUT_UNNAMED) {
        deploy_plan_add(plan, kind, 0);
    } else if (out != OUT_OURS &&
               (kind == STEP_SHARES ? key->shares_pending : key->recovery_pending) &&
               plan->goal->kind == DEPLOY_APPLY) {
        NOTE(plan,
             "an unfinished run on another machine has made %s: get it from there, or run `quadhsm "
             "%s --replace`",
             secret->out, kind == STEP_SHARES ? "cluster unlock-shares" : "backup secret");
    }
    if (out == OUT_FOREIGN && plan->goal->kind == DEPLOY_APPLY) {
        CONFLICT(plan,
                 "%s exists, and was not made for the present nodes: move it away and keep it for "
                 "a restore, or write another out:",
                 secret->out);
    }
}

/* After a theft, an officer denies the key to restarted nodes. That must stay so. So apply allows
 * it only in the change that makes the shares, and the guard keeps nodes from staying locked. */
static void plan_unlocking(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const Quadhsm__UnlockState *policy = &plan->world->cluster.unlocking;
    bool wanted = deploy_wants_members(config), has_shares = policy->shares_id.len > 0;

    plan_secret(plan, STEP_SHARES, &config->shares, plan->world->local.shares, has_shares);
    if (has_shares && config->shares.out != NULL &&
        (policy->needed != config->shares.need || policy->shares != config->shares.of)) {
        NOTE(plan, "the cluster has another number of shares than the file says: correct the file, "
                   "or run `quadhsm cluster unlock-shares --replace --need M --of N --out DIR`");
    } else if (!has_shares && config->shares.out == NULL && wanted) {
        CONFLICT(plan, "nobody could unlock the nodes of the method member after all were down; "
                       "add shares: to the file");
    }
    if ((plan->world->has & NEED_UNLOCKING) == 0 || policy->members ||
        (wanted && !has_shares && plan->goal->kind == DEPLOY_APPLY)) {
        return;
    }
    if (wanted && plan->goal->members == MEMBERS_ALLOWED) {
        deploy_plan_add(plan, STEP_MEMBERS, 0);
        return;
    }
    plan->members = MEMBERS_DENIED;
    if (wanted) {
        NOTE(plan, "running nodes do not give the key to restarted ones: when that is safe again, "
                   "run `quadhsm cluster unlock-policy --members allow`");
    }
}

static void plan_officers(struct deploy_plan *plan)
{
    const Quadhsm__UserInfoList *users = &plan->world->cluster.users;
    JSON_SCOPED json_t *named = json_array();

    for (unsigned i = 0; i < plan->config->officer_count; i++) {
        const char *name = plan->config->officers[i].name;
        const Quadhsm__UserInfo *user = deploy_world_officer(plan->world, name);
        char hash[CLI_SIGNER_HASH_ROOM];

        deploy_names_set(named, name, true);
        if (user == NULL && !deploy_plan_removed(plan, THING_OFFICER, name, true)) {
            deploy_plan_add(plan, STEP_OFFICER, i);
        } else if (user != NULL) {
            cli_signer_hash(wire_span(user->public_key), hash);
            if (strcmp(hash, plan->world->local.officer_keys[i]) != 0) {
                NOTE(plan,
                     "the officer %s has another key than the file says, and keeps it: correct the "
                     "file, or run `quadhsm user reset NAME --role ROLE`",
                     name);
            }
        }
    }
    for (size_t i = 0; plan->config->officer_count > 0 && i < users->n_users; i++) {
        const char *name = users->users[i]->name;

        if (name[0] != '\0' && users->users[i]->role == QUADHSM__ROLE__ROLE_SO &&
            !deploy_names_has(named, name)) {
            NOTE(plan,
                 "the cluster has an officer %s that the file does not name: `quadhsm user remove "
                 "%s --role so` removes that login",
                 name, name);
        }
    }
}

void deploy_plan_controls(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const Quadhsm__KeptInfoList *kept = &plan->world->cluster.kept;

    plan_unlocking(plan);
    plan_secret(plan, STEP_RECOVERY, &config->recovery, plan->world->local.recovery,
                kept->backup_key_id.len > 0);
    if (deploy_plan_has(plan, STEP_SHARES) && deploy_plan_has(plan, STEP_RECOVERY) &&
        strcmp(config->shares.out, config->recovery.out) == 0) {
        CONFLICT(plan, "shares: and recovery: have the same out:; give each its own");
    } else if (config->recovery.out == NULL && config->backup_timer &&
               kept->backup_key_id.len == 0) {
        CONFLICT(plan,
                 "no backup can be made without a recovery secret; add recovery: to the file");
    }
    if (config->has_keep && kept->keep_s != config->keep_s) {
        deploy_plan_add(plan, STEP_KEEP, 0);
        deploy_plan_change_time(plan, "keep_deleted", "none", kept->keep_s, config->keep_s);
    }
    plan_officers(plan);
}

/* The kinds of the file, as in ApprovalPolicy.kinds. */
static unsigned wanted_kinds(const struct deploy_config *config)
{
    unsigned kinds = 0;

    for (const struct effect_kind *kind = effect_kinds; kind < effect_kinds + EFFECT_KIND_COUNT;
         kind++) {
        bool wanted = config->kind_count == 0;

        for (unsigned i = 0; i < config->kind_count; i++) {
            wanted |= config->kinds[i] == DEPLOY_KINDS - 1 ||
                      strcmp(deploy_kind_names[config->kinds[i]], kind->name) == 0;
        }
        kinds |= wanted && config->approvals_need > 0 ? 1u << kind->kind : 0;
    }
    return kinds;
}

/* The kinds that are in force whether the owner chooses them or not. */
static unsigned unchosen_kinds(const Quadhsm__ApprovalPolicy *policy)
{
    return policy->implied | 1u << QUADHSM__APPROVAL_KIND__APPROVAL_OFFICERS;
}

static void show_policy(struct deploy_plan *plan, const Quadhsm__ApprovalPolicy *policy)
{
    const struct deploy_config *config = plan->config;
    char before[POLICY_ROOM] = "", after[POLICY_ROOM] = "";

    (void)text_append(before, sizeof before, "need %u%s", policy->needed,
                      policy->needed > 0 ? " for" : "");
    for (unsigned i = 0; policy->needed > 0 && i < EFFECT_KIND_COUNT; i++) {
        if (DEPLOY_HAS(policy->kinds & ~unchosen_kinds(policy), effect_kinds[i].kind)) {
            (void)text_append(before, sizeof before, " %s", effect_kinds[i].name);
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

/* A kind that the policy implies may be in the file or not. */
void deploy_plan_approvals(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const Quadhsm__ApprovalPolicy *policy = &plan->world->cluster.approvals;

    if (config->has_approvals && (policy->needed != config->approvals_need ||
                                  (policy->needed > 0 && ((wanted_kinds(config) ^ policy->kinds) &
                                                          ~unchosen_kinds(policy)) != 0))) {
        deploy_plan_add(plan, STEP_APPROVALS, 0);
        show_policy(plan, policy);
        if (config->officer_count == 0 && policy->needed == 0) {
            NOTE(plan,
                 "approvals need officers with keys: add `officers:`, unless the cluster has them");
        }
    }
}

/* ---- the steps ---- */

static int set_approvals(struct deploy *deploy, const struct deploy_step *step)
{
    Quadhsm__ApprovalPolicy policy = {.needed = deploy->config->approvals_need,
                                      .kinds = wanted_kinds(deploy->config)};

    (void)step;
    return deploy_change(deploy, CLI_OP(approval_policy, &policy), "setting the approval policy");
}

static int set_keep(struct deploy *deploy, const struct deploy_step *step)
{
    Quadhsm__BackupSettings settings = {.keep_case = QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S,
                                        .keep_s = deploy->config->keep_s};

    (void)step;
    return deploy_change(deploy, CLI_OP(backup_settings, &settings),
                         "setting the retention of deleted keys");
}

static int allow_members(struct deploy *deploy, const struct deploy_step *step)
{
    Quadhsm__UnlockPolicy policy = {.members = QUADHSM__UNLOCK_POLICY__MEMBERS__MEMBERS_ALLOW};

    (void)step;
    return deploy_change(deploy, CLI_OP(unlock_policy, &policy), "changing the unlock policy");
}

static int add_officer(struct deploy *deploy, const struct deploy_step *step)
{
    SCOPED(buffer_free) struct buffer key = {NULL, 0};
    int status = read_officer_key(deploy, step->index, &key);
    Quadhsm__UserSet set = {.name = wire_borrow(deploy->config->officers[step->index].name),
                            .role = QUADHSM__ROLE__ROLE_SO,
                            .public_key = {key.size, key.base}};

    return status == EXIT_DONE ? deploy_change(deploy, CLI_OP(user_set, &set), "adding the officer")
                               : status;
}

static int make_secret(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_secret *secret =
        step->kind == STEP_SHARES ? &deploy->config->shares : &deploy->config->recovery;
    const struct share_sheets sheets = {secret->out,
                                        deploy->config->cluster,
                                        step->kind == STEP_SHARES ? SHAMIR_UNLOCK : SHAMIR_RECOVERY,
                                        {secret->need, secret->of}};

    return deploy_secret_give(deploy, &sheets, false);
}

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
    char duration[DURATION_WORDS_ROOM];

    (void)step;
    (void)duration_words(plan->config->keep_s, duration);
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

const struct deploy_step_type deploy_step_shares = {AT_CLUSTER, RUNS_LOGGED_IN | RUNS_GATE,
                                                    make_secret, .describe = describe_shares};
const struct deploy_step_type deploy_step_recovery = {AT_CLUSTER, RUNS_LOGGED_IN, make_secret,
                                                      .describe = describe_recovery};
const struct deploy_step_type deploy_step_keep = {AT_CLUSTER, RUNS_LOGGED_IN, set_keep,
                                                  .describe = describe_keep};
const struct deploy_step_type deploy_step_officer = {AT_CLUSTER, RUNS_LOGGED_IN, add_officer,
                                                     .describe = describe_officer};
const struct deploy_step_type deploy_step_approvals = {
    AT_CLUSTER, RUNS_LOGGED_IN | RUNS_ORDERED, set_approvals, .describe = describe_approvals};
const struct deploy_step_type deploy_step_members = {
    AT_CLUSTER, RUNS_LOGGED_IN | RUNS_GATE, allow_members,
    .text = "let running nodes give the key to restarted ones, as --members says"};
