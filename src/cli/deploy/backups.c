/* The steps that set up the backups of a deploy file. */

#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#include "base/base64.h"
#include "base/explain.h"
#include "base/os/file.h"
#include "cli/deploy/session.h"
#include "config/rclone_config.h"

#define HOME_THERE "/etc/quadhsm-backup/"
#define FILE_STEM "rclone-file-"
#define RCLONE_FILE_SIZE_MAX 262144u

/* ---- what the hosts get ---- */

/* The variables and the input of scripts/copies.sh. */
struct delivery {
    char stamp[DEPLOY_STAMP_ROOM];
    char problem[DEPLOY_NOTE_ROOM / 2]; /* "": none */
    char input[4 * RCLONE_FILE_SIZE_MAX];
    /* The files pass through these fields, so that their credentials are wiped at the end. */
    uint8_t config[RCLONE_FILE_SIZE_MAX + 1], file[RCLONE_FILE_SIZE_MAX + 1];
    char cut[RCLONE_FILE_SIZE_MAX];
};

static void delivery_free(struct delivery **delivery)
{
    if (*delivery != NULL) {
        sodium_memzero(*delivery, sizeof **delivery);
    }
    free(*delivery);
}

static void complain(struct delivery *delivery, const char *path, const char *why)
{
    if (delivery->problem[0] == '\0') {
        (void)text_append(delivery->problem, sizeof delivery->problem, "%s: %s", path, why);
    }
}

static struct bytes read_file(struct delivery *delivery, const char *path,
                              uint8_t room[RCLONE_FILE_SIZE_MAX + 1])
{
    size_t size = 0;

    if (file_read_into(path, room, RCLONE_FILE_SIZE_MAX + 1, &size) != QH_OK) {
        complain(delivery, path, strerror(errno));
    } else if (size > RCLONE_FILE_SIZE_MAX) {
        complain(delivery, path, explain_text("it has more than %u bytes", RCLONE_FILE_SIZE_MAX));
    }
    return (struct bytes){room, size};
}

static void add_file(struct delivery *delivery, const char *name, struct bytes content)
{
    char *input = delivery->input;

    (void)text_append(input, sizeof delivery->input, "%s ", name);
    if (strlen(input) + BASE64_TEXT_ROOM(content.size) >= sizeof delivery->input) {
        complain(
            delivery, "rclone_config",
            explain_text("its files have more than %zu bytes in Base64", sizeof delivery->input));
        return;
    }
    base64_encode(content, BASE64_PADDED, input + strlen(input));
    (void)text_append(input, sizeof delivery->input, "\n");
}

/* As for rclone, "~/" is the home directory, and a relative path begins at the current one. */
static void add_named_file(struct delivery *delivery, unsigned index, struct bytes named)
{
    const char *home = text_begins(named, "~/") ? getenv("HOME") : NULL;
    size_t skipped = home != NULL ? 1 : 0;
    char path[PATH_MAX], name[32];

    (void)snprintf(path, sizeof path, "%s%.*s", home != NULL ? home : "",
                   (int)(named.size - skipped), named.base + skipped);
    (void)snprintf(name, sizeof name, FILE_STEM "%u", index);
    add_file(delivery, name, read_file(delivery, path, delivery->file));
}

static void add_remote(struct delivery *delivery, const struct deploy_backups *backups)
{
    struct bytes config = read_file(delivery, backups->rclone_config, delivery->config);
    struct text cut = text_begin(delivery->cut, sizeof delivery->cut, "");
    struct rclone_config_files files;
    const char *why = rclone_config_cut(config, backups->to, HOME_THERE FILE_STEM, &cut, &files);

    if (why != NULL) {
        complain(delivery, backups->rclone_config, why);
        return;
    }
    add_file(delivery, "rclone.conf", text_bytes(delivery->cut));
    for (unsigned i = 0; i < files.count; i++) {
        add_named_file(delivery, i, files.paths[i]);
    }
}

/* The first half of a stamp stands for the place, and the second for the files. */
static void add_to_stamp(struct delivery *delivery, const char *text)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    size_t length = strlen(delivery->stamp);

    (void)crypto_hash_sha256(hash, (const uint8_t *)text, strlen(text));
    cli_hex(hash, sizeof delivery->stamp / 4, delivery->stamp + length,
            sizeof delivery->stamp - length);
}

/* Returns NULL or a problem. Owns: delivery_free(), in both cases. */
static const char *delivery_new(const struct deploy_backups *backups,
                                struct delivery **ret_delivery)
{
    struct delivery *delivery = *ret_delivery = calloc(1, sizeof *delivery);

    if (delivery == NULL) {
        return "out of memory";
    }
    if (backups->rclone_config != NULL) {
        add_remote(delivery, backups);
    }
    add_to_stamp(delivery, backups->to);
    if (delivery->problem[0] != '\0') {
        return delivery->problem;
    }
    add_to_stamp(delivery, delivery->input);
    return NULL;
}

void deploy_backups_observe(struct deploy *deploy)
{
    SCOPED(delivery_free) struct delivery *delivery = NULL;
    const char *problem = deploy->config->backups.to != NULL
                              ? delivery_new(&deploy->config->backups, &delivery)
                              : NULL;

    (void)snprintf(deploy->world.local.stamp_problem, DEPLOY_NOTE_ROOM, "%s",
                   problem != NULL ? problem : "");
    if (delivery != NULL) {
        memcpy(deploy->world.local.stamp, delivery->stamp, sizeof delivery->stamp);
    }
}

/* ---- planning ---- */

static bool backs_up(const struct deploy_plan *plan, unsigned host)
{
    return node_kind_has_master_key(plan->config->hosts[host].kind) &&
           !DEPLOY_HAS(plan->absent, host);
}

void deploy_plan_timers(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;

    for (unsigned i = 0; config->has_timer && i < config->host_count; i++) {
        if (backs_up(plan, i) && (plan->world->nodes[i].has_timer != config->backup_timer ||
                                  plan->world->nodes[i].half_timer)) {
            deploy_plan_add(plan, STEP_TIMER, i);
        }
    }
}

/* A number that the file leaves out must delete no copy, so the highest one of the hosts stays. */
static unsigned choose_count(const char *key, unsigned in_file, unsigned present, unsigned preset,
                             struct deploy_plan *plan)
{
    if (in_file <= DEPLOY_BACKUPS_KEPT_MAX) {
        return in_file;
    }
    if (present != preset) {
        NOTE(plan,
             "the backups keep `%s: %u`, which the file leaves out: write that in the file, or "
             "another number on purpose",
             key, present);
    }
    return present;
}

static void plan_retention(struct deploy_plan *plan)
{
    static const struct deploy_retention preset = {DEPLOY_BACKUPS_DAILY, DEPLOY_BACKUPS_MONTHLY};
    const struct deploy_backups *file = &plan->config->backups;
    struct deploy_retention most = {0, 0}, present, *wanted = &plan->retention;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        most.daily = MAX(most.daily, plan->world->nodes[i].retention.daily);
        most.monthly = MAX(most.monthly, plan->world->nodes[i].retention.monthly);
    }
    present = most.daily != 0 ? most : preset;
    wanted->daily = choose_count("daily", file->daily, present.daily, preset.daily, plan);
    wanted->monthly = choose_count("monthly", file->monthly, present.monthly, preset.monthly, plan);
}

static void show_count(const char *key, unsigned had, unsigned gets, struct deploy_plan *plan)
{
    char before[16], after[64];

    if (had != gets) {
        (void)snprintf(before, sizeof before, "%u", had);
        (void)snprintf(after, sizeof after, "%u%s", gets,
                       gets < had ? ", which deletes older copies at once" : "");
        deploy_plan_change(plan, key, before, after);
    }
}

/* An operator who lacks the credentials can go on as long as no host needs them. */
static void plan_copies(struct deploy_plan *plan)
{
    const char *wanted = plan->world->local.stamp, *problem = plan->world->local.stamp_problem;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        const char *present = plan->world->nodes[i].copies;
        struct deploy_retention had = plan->world->nodes[i].retention, gets = plan->retention;
        bool settled = present[0] != '\0' && text_begins(text_bytes(present), wanted) &&
                       had.daily == gets.daily && had.monthly == gets.monthly;

        if (!backs_up(plan, i) || settled) {
            continue;
        }
        if (problem[0] != '\0') {
            CONFLICT(plan, "backups: %s; correct that, or leave the section out for now", problem);
            return;
        }
        deploy_plan_add(plan, STEP_COPIES, i);
        if (had.daily != 0) {
            show_count("daily", had.daily, gets.daily, plan);
            show_count("monthly", had.monthly, gets.monthly, plan);
        }
    }
    if (problem[0] != '\0') {
        NOTE(plan, "the hosts keep their destination of backups: %s", problem);
    }
}

/* This is no conflict, so that an operator without the credentials can rebuild a node. */
static void note_left_out(struct deploy_plan *plan)
{
    bool copies = false;

    for (unsigned i = 0; i < plan->config->host_count; i++) {
        copies = copies || plan->world->nodes[i].copies[0] != '\0';
    }
    if (!copies) {
        return;
    }
    NOTE(plan, "the hosts keep their destination of backups, which the file leaves out: write "
               "backups: in the file, so that a new or rebuilt host gets it");
    for (unsigned i = 0; i < plan->config->host_count; i++) {
        if (backs_up(plan, i) && plan->world->nodes[i].retention.daily == 0) {
            NOTE(plan,
                 "%s copies neither backups nor its uses of keys until you apply a file with "
                 "backups:",
                 plan->config->hosts[i].name);
        }
    }
}

void deploy_plan_copies(struct deploy_plan *plan)
{
    const struct deploy_config *config = plan->config;
    const struct facts *facts = &plan->world->cluster.facts;
    unsigned count = plan->count;

    if (config->backups.to != NULL) {
        plan_retention(plan);
        plan_copies(plan);
    } else {
        note_left_out(plan);
    }
    if (!config->backup_timer ||
        (config->backups.to != NULL ? facts->copy.unix_s : facts->backup_unix_s) != 0) {
        return;
    }
    /* One step that makes a backup is enough. */
    for (unsigned i = 0; i < config->host_count && plan->count == count; i++) {
        if (backs_up(plan, i) && node_kind_may_lead(config->hosts[i].kind)) {
            deploy_plan_add(plan, STEP_BACKUP, i);
        }
    }
}

/* ---- the steps ---- */

static void describe_timer(const struct deploy_plan *plan, const struct deploy_step *step,
                           struct text *text)
{
    (void)step;
    text_add(text, "%s quadhsm-backup.timer", plan->config->backup_timer ? "enable" : "disable");
}

static int systemctl(struct deploy *deploy, unsigned index, const char *words)
{
    return deploy_script(deploy, &deploy->config->hosts[index], deploy_script_systemctl,
                         DEPLOY_VARIABLES({"words", words}), DEPLOY_NO_INPUT,
                         "setting up the backups", NULL);
}

static int set_timer(struct deploy *deploy, const struct deploy_step *step)
{
    return systemctl(deploy, step->index,
                     deploy->config->backup_timer ? "enable --now quadhsm-backup.timer"
                                                  : "disable --now quadhsm-backup.timer");
}

static void describe_copies(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    const struct deploy_backups *backups = &plan->config->backups;

    (void)step;
    text_add(text, "copy backups to %s%s, keep %u daily and %u monthly, and make a copy now",
             backups->to, backups->rclone_config != NULL ? " with rclone" : "",
             plan->retention.daily, plan->retention.monthly);
}

static int deliver(struct deploy *deploy, unsigned host, const struct delivery *delivery)
{
    char retention[64];
    const struct deploy_variable variables[] = {{"to", deploy->config->backups.to},
                                                {"retention", retention},
                                                {"stamp", delivery->stamp},
                                                {NULL, NULL}};

    (void)snprintf(retention, sizeof retention, "--daily %u --monthly %u",
                   deploy->plan.retention.daily, deploy->plan.retention.monthly);
    return deploy_script(deploy, &deploy->config->hosts[host], deploy_script_copies, variables,
                         text_bytes(delivery->input), "copying a backup", NULL);
}

static int set_copies(struct deploy *deploy, const struct deploy_step *step)
{
    SCOPED(delivery_free) struct delivery *delivery = NULL;
    const char *problem = delivery_new(&deploy->config->backups, &delivery);

    return problem == NULL ? deliver(deploy, step->index, delivery)
                           : deploy_fail(deploy, EXIT_FAILED, problem, "cannot use rclone_config");
}

static void describe_backup(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    const char *to = plan->config->backups.to;

    (void)step;
    text_add(text, "make the first backup, in %s", to != NULL ? to : "/var/backups/quadhsm");
}

static int back_up(struct deploy *deploy, const struct deploy_step *step)
{
    return systemctl(deploy, step->index, "start quadhsm-backup.service");
}

const struct deploy_step_type deploy_step_timer = {AT_NODE, 0, set_timer,
                                                   .describe = describe_timer};
const struct deploy_step_type deploy_step_copies = {AT_NODE, RUNS_ORDERED, set_copies,
                                                    .describe = describe_copies};
const struct deploy_step_type deploy_step_backup = {AT_NODE, RUNS_ORDERED, back_up,
                                                    .describe = describe_backup};
