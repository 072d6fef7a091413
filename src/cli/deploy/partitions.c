/* Plans, makes and changes partitions. */
#include <string.h>

#include "cli/deploy/rules.h"
#include "cli/deploy/session.h"
#include "cli/partition/rules.h"

_Static_assert(RULE_COUNT <= 32, "a step has a bit for each rule");

/* A partition's rules in the cluster and in the file. */
struct comparison {
    unsigned index;
    const char *name;
    struct rules present, wanted;
};

static bool differs(const struct rule *rule, const struct comparison *rules)
{
    return rule_is_loosened(rule, &rules->present, &rules->wanted) ||
           rule_is_loosened(rule, &rules->wanted, &rules->present);
}

static bool has_officer(const Quadhsm__PartitionInfo *found)
{
    for (size_t i = 0; found != NULL && i < found->n_roles; i++) {
        if (found->roles[i]->role == QUADHSM__ROLE__ROLE_PO) {
            return found->roles[i]->ready;
        }
    }
    return false;
}

/* A rule that binds the security officer needs a partition officer, who alone lifts it. */
static bool may_set(const struct rule *rule, const struct comparison *rules, bool has_po,
                    struct deploy_plan *plan)
{
    char key[DEPLOY_RULES_KEY_ROOM], value[DEPLOY_RULES_VALUE_ROOM];

    if (!rule->binds_so || (has_po && !rule_is_loosened(rule, &rules->present, &rules->wanted))) {
        return true;
    }
    NOTE(plan,
         "partition %s cannot get its %s without its officer: let po run `quadhsm partition rules "
         "NAME --role po --%s %s`%s",
         rules->name, deploy_rules_key(rule, key), rule->option,
         deploy_rules_value(rule, &rules->wanted, value),
         has_po ? "" : ", or apply again once po has a PIN");
    return false;
}

static void note_kept(const struct comparison *rules, uint32_t kept, struct deploy_plan *plan)
{
    char key[DEPLOY_RULES_KEY_ROOM], value[DEPLOY_RULES_VALUE_ROOM],
        list[DEPLOY_KEPT_LIST_ROOM] = "";
    const struct rule *first = &rule_table[__builtin_ctz(kept)];

    for (unsigned i = 0; i < RULE_COUNT; i++) {
        if ((kept & (1u << i)) != 0) {
            (void)text_join(list, sizeof list, ", ", "%s: %.80s",
                            deploy_rules_key(&rule_table[i], key),
                            deploy_rules_value(&rule_table[i], &rules->present, value));
        }
    }
    NOTE(plan,
         "partition %s keeps the rules that the file leaves out (%s): write them in the file, or "
         "change one on purpose, as with `%s: %s`",
         rules->name, list, deploy_rules_key(first, key),
         deploy_rules_value(first, &rules->wanted, value));
}

static void add_change(const struct comparison *rules, uint32_t changed, struct deploy_plan *plan)
{
    char key[DEPLOY_RULES_KEY_ROOM], before[DEPLOY_RULES_VALUE_ROOM],
        after[DEPLOY_RULES_VALUE_ROOM];

    deploy_plan_add(plan, STEP_POLICY, rules->index)->parts = changed;
    for (unsigned i = 0; i < RULE_COUNT; i++) {
        const struct rule *rule = &rule_table[i];

        if ((changed & (1u << i)) != 0) {
            deploy_plan_change(plan, deploy_rules_key(rule, key),
                               deploy_rules_value(rule, &rules->present, before),
                               deploy_rules_value(rule, &rules->wanted, after));
        }
    }
}

/* `partition create` takes only the rules that are not nested. */
static void plan_partition(struct deploy_plan *plan, unsigned index,
                           const Quadhsm__PartitionInfo *found)
{
    const struct deploy_config *config = plan->config;
    const struct rules_given *given = &config->rules[index];
    const struct comparison rules = {index, config->partitions[index].name,
                                     found != NULL
                                         ? partition_rules_of(found)
                                         : deploy_rules_wanted(&(struct rules_given){.any = false}),
                                     deploy_rules_wanted(given)};
    uint32_t kept = 0, initial = 0, changed = 0;

    for (unsigned i = 0; i < RULE_COUNT; i++) {
        const struct rule *rule = &rule_table[i];

        if (!differs(rule, &rules)) {
            continue;
        }
        if (!given->has[i]) {
            kept |= 1u << i;
        } else if (found == NULL && !rule_is_nested(rule)) {
            initial |= 1u << i;
        } else if (may_set(rule, &rules, has_officer(found), plan)) {
            changed |= 1u << i;
        }
    }
    if (found == NULL) {
        deploy_plan_add(plan, STEP_PARTITION, index)->parts = initial;
    }
    if (changed != 0) {
        add_change(&rules, changed, plan);
    }
    if (kept != 0) {
        note_kept(&rules, kept, plan);
    }
}

void deploy_plan_partitions(struct deploy_plan *plan)
{
    size_t count = plan->world->cluster.partitions.n_partitions;

    for (unsigned i = 0; i < plan->config->partition_count; i++) {
        const struct deploy_partition *partition = &plan->config->partitions[i];
        const Quadhsm__PartitionInfo *found = deploy_world_partition(plan->world, partition->name);

        if (deploy_plan_removed(plan, THING_PARTITION, partition->name, true)) {
            continue;
        }
        if (found != NULL && !has_officer(found) &&
            (bool)found->claimable != partition->claimable) {
            NOTE(plan,
                 "partition %s stays %sclaimable: set the PIN of po with `quadhsm role init --role "
                 "po`",
                 partition->name, partition->claimable ? "un" : "");
        }
        if (found == NULL && count++ == PARTITIONS_DEFAULT) {
            NOTE(plan,
                 "the default limit is %u partitions: if apply stops at %s, run `quadhsm "
                 "cluster limits --partitions N`, and apply again",
                 PARTITIONS_DEFAULT, partition->name);
        }
        plan_partition(plan, i, found);
    }
}

/* ---- the steps ---- */

static void describe_partition(const struct deploy_plan *plan, const struct deploy_step *step,
                               struct text *text)
{
    const struct rules wanted = deploy_rules_wanted(&plan->config->rules[step->index]);
    char key[DEPLOY_RULES_KEY_ROOM], value[DEPLOY_RULES_VALUE_ROOM];
    const char *between = ":";

    text_add(text, "%s partition %s", step->kind == STEP_POLICY ? "change" : "make",
             plan->config->partitions[step->index].name);
    for (unsigned i = 0; i < RULE_COUNT; i++) {
        if ((step->parts & (1u << i)) != 0) {
            text_add(text, "%s %s %s", between, deploy_rules_key(&rule_table[i], key),
                     deploy_rules_value(&rule_table[i], &wanted, value));
            between = ",";
        }
    }
}

static struct rules_given rules_of(const struct deploy *deploy, const struct deploy_step *step)
{
    struct rules_given given = deploy->config->rules[step->index];

    for (unsigned i = 0; i < RULE_COUNT; i++) {
        given.has[i] = (step->parts & (1u << i)) != 0;
    }
    return given;
}

static int make_partition(struct deploy *deploy, const struct deploy_step *step)
{
    static const char doing[] = "making the partition";
    const struct deploy_partition *partition = &deploy->config->partitions[step->index];
    Quadhsm__PartitionCreate create = {.name = wire_borrow(partition->name),
                                       .claimable = partition->claimable};
    struct cli_request request = CLI_OP(partition_create, &create);
    struct rules_given given = rules_of(deploy, step);
    ANSWER_SCOPED Quadhsm__Response *made = NULL;
    int status = deploy_link_open(deploy, true);

    (void)partition_rules_put(&given, &create.base);
    if (status == EXIT_DONE) {
        status = partition_rules_ask(&deploy->link, request, doing, &made);
    }
    if (status == EXIT_DONE) {
        status = partition_rules_check_applied(&deploy->link, made->partitions->partitions[0],
                                               create.max_staleness_s, create.legacy);
    }
    return deploy_link_end(deploy, status, NULL, doing);
}

static int change_partition(struct deploy *deploy, const struct deploy_step *step)
{
    static const char doing[] = "changing the partition";
    Quadhsm__PartitionList list = {.name =
                                       wire_borrow(deploy->config->partitions[step->index].name)};
    struct rules_given given = rules_of(deploy, step);
    ANSWER_SCOPED Quadhsm__Response *before = NULL;
    ANSWER_SCOPED Quadhsm__Response *after = NULL;
    int status = deploy_link_open(deploy, true);

    if (status == EXIT_DONE) {
        status = partition_rules_ask(&deploy->link, CLI_OP(partition_list, &list), doing, &before);
    }
    if (status == EXIT_DONE) {
        status = partition_rules_change(&deploy->link, NULL, before->partitions->partitions[0],
                                        &given, &after);
    }
    return deploy_link_end(deploy, status, NULL, doing);
}

const struct deploy_step_type deploy_step_partition = {AT_CLUSTER, RUNS_LOGGED_IN, make_partition,
                                                       .describe = describe_partition};
const struct deploy_step_type deploy_step_policy = {AT_CLUSTER, RUNS_LOGGED_IN, change_partition,
                                                    .describe = describe_partition};
