/* Plans, makes and changes partitions. */
#include "cli/deploy/partitions.h"

#include <string.h>

#include "cli/deploy/removed.h"
#include "cli/deploy/rules.h"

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

static bool has_officer(const json_t *found)
{
    const json_t *po = deploy_json_find(json_object_get(found, "roles"), "role", "po");

    return json_is_true(json_object_get(po, "has_pin"));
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
         "--role po --%s %s`%s",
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

    deploy_plan_add(plan, STEP_POLICY, rules->index);
    plan->steps[plan->count - 1].parts = changed;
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
static void plan_partition(const struct deploy_config *config, unsigned index, const json_t *found,
                           struct deploy_plan *plan)
{
    const struct rules_given *given = &config->rules[index];
    const struct comparison rules = {index, config->partitions[index].name,
                                     deploy_rules_present(found), deploy_rules_wanted(given)};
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
        deploy_plan_add(plan, STEP_PARTITION, index);
        plan->steps[plan->count - 1].parts = initial;
    }
    if (changed != 0) {
        add_change(&rules, changed, plan);
    }
    if (kept != 0) {
        note_kept(&rules, kept, plan);
    }
}

void deploy_partitions_plan(const struct deploy_view *view, struct deploy_plan *plan)
{
    size_t count = json_array_size(view->cluster->partitions);

    for (unsigned i = 0; i < view->config->partition_count; i++) {
        const struct deploy_partition *partition = &view->config->partitions[i];
        const json_t *found = deploy_json_find(view->cluster->partitions, "name", partition->name);

        if (deploy_removed(view->cluster, THING_PARTITION, partition->name, plan)) {
            continue;
        }
        if (found != NULL && !has_officer(found) &&
            json_is_true(json_object_get(found, "claimable")) != partition->claimable) {
            NOTE(plan, "partition %s stays %sclaimable: set the PIN of po with `quadhsm role init`",
                 partition->name, partition->claimable ? "un" : "");
        }
        if (found == NULL && count++ == PARTITIONS_DEFAULT) {
            NOTE(plan,
                 "the default limit is %u partitions: if apply stops at %s, run `quadhsm "
                 "cluster limits --partitions N`, and apply again",
                 PARTITIONS_DEFAULT, partition->name);
        }
        plan_partition(view->config, i, found, plan);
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

static int make_partition(struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_partition *partition = &deploy->config->partitions[step->index];
    const struct rules wanted = deploy_rules_wanted(&deploy->config->rules[step->index]);
    bool change = step->kind == STEP_POLICY;
    char options[RULE_COUNT][DEPLOY_RULES_KEY_ROOM], values[RULE_COUNT][DEPLOY_RULES_VALUE_ROOM];
    struct arguments arguments = {.list = {"partition", change ? "rules" : "create", "--json"}};

    for (unsigned i = 0; i < RULE_COUNT; i++) {
        const struct rule *rule = &rule_table[i];

        if ((step->parts & (1u << i)) == 0) {
            continue;
        }
        (void)snprintf(options[i], sizeof options[i], "--%s", rule->option);
        arguments_add(&arguments, options[i]);
        if (change || rule->kind != RULE_SWITCH) { /* `partition create` has flags for these. */
            arguments_add(&arguments, deploy_rules_value(rule, &wanted, values[i]));
        }
    }
    if (partition->claimable && !change) {
        arguments_add(&arguments, "--claimable");
    }
    arguments_add_option(&arguments, "--", partition->name);
    return deploy_command(deploy, true, arguments.list,
                          change ? "changing the partition" : "making the partition", NULL);
}

const struct deploy_step_type deploy_step_partition = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_partition,
    .run = make_partition,
};

const struct deploy_step_type deploy_step_policy = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe_partition,
    .run = make_partition,
};
