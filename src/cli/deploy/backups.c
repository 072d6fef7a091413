/* The steps that set up the backups of a deploy file. */
#include "cli/deploy/plan.h"

static void describe_timer(const struct deploy_plan *plan, const struct deploy_step *step,
                           struct text *text)
{
    (void)step;
    text_add(text, "%s quadhsm-backup.timer", plan->config->backup_timer ? "enable" : "disable");
}

static int set_timer(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_systemctl(deploy, step->index,
                            deploy->config->backup_timer ? "enable --now quadhsm-backup.timer"
                                                         : "disable --now quadhsm-backup.timer");
}

static int back_up(struct deploy *deploy, const struct deploy_step *step)
{
    return deploy_systemctl(deploy, step->index, "start quadhsm-backup.service");
}

const struct deploy_step_type deploy_step_timer = {
    .place = AT_NODE,
    .describe = describe_timer,
    .run = set_timer,
};

const struct deploy_step_type deploy_step_backup = {
    .place = AT_NODE,
    .ordered = true,
    .text = "make the first backup, in /var/backups/quadhsm",
    .run = back_up,
};
