/* Compares, grants and limits what a client may use. See rights.h. */
#include "cli/deploy/rights.h"

#include <string.h>

#include "cli/deploy/removed.h"
#include "cli/deploy/steps.h"

#define ALL_ROLES ((1u << DEPLOY_ROLES) - 1)
#define ROLES_ROOM 16u

/* A client or a gateway of the file. */
struct holder {
    unsigned index;
    const char *name;
    const struct deploy_rights *rights;
    enum deploy_step_kind grant, limit;
};

static struct holder holder_at(const struct deploy_config *config, enum deploy_place place,
                               unsigned index)
{
    if (place == AT_GATEWAY) {
        const struct deploy_gateway *gateway = &config->gateways[index];

        return (struct holder){index, gateway->host.name, &gateway->rights, STEP_GATEWAY_GRANT,
                               STEP_GATEWAY_LIMIT};
    }
    return (struct holder){index, config->clients[index].name, &config->clients[index].rights,
                           STEP_GRANT, STEP_LIMIT};
}

static const char *roles_text(unsigned roles, char ret_text[ROLES_ROOM])
{
    ret_text[0] = '\0';
    for (unsigned i = 0; i < DEPLOY_ROLES; i++) {
        if ((roles & (1u << i)) != 0) {
            (void)text_join(ret_text, ROLES_ROOM, ", ", "%s", deploy_role_names[i]);
        }
    }
    return roles != 0 ? ret_text : "none";
}

static bool has_all_partitions(const json_t *client)
{
    return deploy_json_roles(client, "") != 0; /* No partition has this name. */
}

/* ---- planning ---- */

static void add_step(const struct holder *holder, unsigned partition, unsigned had, unsigned gets,
                     struct deploy_plan *plan)
{
    char before[ROLES_ROOM], after[ROLES_ROOM];

    deploy_plan_add(plan, had == 0 ? holder->grant : holder->limit, holder->index);
    plan->steps[plan->count - 1].partitions = DEPLOY_PARTITION(partition);
    plan->steps[plan->count - 1].parts = had ^ gets;
    deploy_plan_change(plan, "roles", roles_text(had, before), roles_text(gets, after));
}

/* The roles that are left of @has. A client that would have none steps down to the wanted roles
 * below its own, in the order po, co, cu. If there are none, it keeps its roles. */
static unsigned roles_left(unsigned has, unsigned wanted)
{
    unsigned lower = wanted & (ALL_ROLES << __builtin_ctz(has));

    if ((has & wanted) != 0) {
        return has & wanted;
    }
    return lower != 0 ? lower : has;
}

static unsigned roles_wanted(const struct holder *holder, unsigned partition)
{
    unsigned limit = holder->rights->limits[partition];

    return limit != 0 ? limit : ALL_ROLES;
}

static void plan_partition(const struct deploy_view *view, const struct holder *holder,
                           unsigned index, unsigned has, struct deploy_plan *plan)
{
    const char *partition = view->config->partitions[index].name;
    unsigned wanted = roles_wanted(holder, index), left;
    char text[ROLES_ROOM];

    if (has == 0) {
        if (!deploy_removed_grant(view->cluster, holder->name, partition, plan)) {
            add_step(holder, index, 0, wanted, plan);
        }
        return;
    }
    left = roles_left(has, wanted);
    if (left != has) {
        add_step(holder, index, has, left, plan);
    }
    if ((wanted & ~left) != 0) {
        NOTE(plan,
             "%s was limited to %s in partition %s, and gets no role back: write that under roles: "
             "in the file, or run `quadhsm client grant %s --partition P --role ROLE`",
             holder->name, roles_text(left, text), partition, holder->name);
    }
}

/* The holder's partitions, without the deleted ones. */
static uint64_t partitions_left(const struct deploy_view *view, const struct holder *holder)
{
    uint64_t partitions = holder->rights->partitions;

    for (unsigned i = 0; i < view->config->partition_count; i++) {
        if (deploy_removed(view->cluster, THING_PARTITION, view->config->partitions[i].name,
                           NULL)) {
            partitions &= ~DEPLOY_PARTITION(i);
        }
    }
    return partitions;
}

void deploy_rights_plan(const struct deploy_view *view, enum deploy_place place, unsigned index,
                        const json_t *found, struct deploy_plan *plan)
{
    struct holder holder = holder_at(view->config, place, index);
    uint64_t partitions = partitions_left(view, &holder);
    size_t listed = 0;

    for (unsigned i = 0; i < view->config->partition_count; i++) {
        if ((partitions & DEPLOY_PARTITION(i)) != 0) {
            unsigned has = deploy_json_roles(found, view->config->partitions[i].name);

            listed += has != 0;
            plan_partition(view, &holder, i, has, plan);
        }
    }
    if (holder.rights->partitions == 0 && !has_all_partitions(found)) {
        NOTE(plan, "%s may use only some partitions, and the file says all: list them in the file",
             holder.name);
    } else if (holder.rights->partitions != 0 &&
               (has_all_partitions(found) ||
                listed < json_array_size(json_object_get(found, "access")))) {
        NOTE(plan,
             "%s may use more partitions than the file says: list them in the file, or run "
             "`quadhsm client deny %s --partition P`",
             holder.name, holder.name);
    }
}

bool deploy_rights_plan_new(const struct deploy_view *view, enum deploy_step_kind kind,
                            unsigned index, struct deploy_plan *plan)
{
    struct holder holder =
        holder_at(view->config, kind == STEP_CLIENT ? AT_CLUSTER : AT_GATEWAY, index);
    uint64_t partitions = partitions_left(view, &holder);

    if (partitions == 0 && holder.rights->partitions != 0) { /* It would get all. */
        NOTE(plan, "%s is not enrolled, because none of its partitions is left", holder.name);
        return false;
    }
    deploy_plan_add(plan, kind, index);
    plan->steps[plan->count - 1].partitions = partitions;
    if (partitions == 0 && (kind != STEP_CLIENT || !view->config->clients[index].monitor)) {
        NOTE(plan, "%s gets all partitions, also future ones, because the file lists none for it",
             holder.name);
    }
    for (unsigned i = 0; i < view->config->partition_count; i++) {
        if ((partitions & DEPLOY_PARTITION(i)) != 0 && roles_wanted(&holder, i) != ALL_ROLES) {
            add_step(&holder, i, ALL_ROLES, roles_wanted(&holder, i), plan);
            plan->steps[plan->count - 1].follows = true;
        }
    }
    return true;
}

/* ---- the steps ---- */

void deploy_rights_add_options(const struct deploy_config *config, const struct deploy_step *step,
                               struct arguments *arguments)
{
    for (unsigned i = 0; i < config->partition_count; i++) {
        if ((step->partitions & DEPLOY_PARTITION(i)) != 0) {
            arguments_add_option(arguments, "--partition", config->partitions[i].name);
        }
    }
}

static void describe(const struct deploy_plan *plan, const struct deploy_step *step,
                     struct text *text)
{
    enum deploy_place place = deploy_step_type(step)->place;
    struct holder holder = holder_at(plan->config, place, step->index);

    text_add(text,
             step->kind == holder.grant ? "grant %s partition %s"
                                        : "limit the roles of %s in partition %s",
             place == AT_GATEWAY ? "the gateway" : holder.name,
             plan->config->partitions[__builtin_ctzll(step->partitions)].name);
}

static int change_roles(struct deploy *deploy, const struct deploy_step *step, const char *name,
                        bool grants, unsigned roles)
{
    struct arguments arguments = {.list = {"client", grants ? "grant" : "deny", "--json", "--yes"}};

    if (roles == 0) {
        return EXIT_DONE;
    }
    deploy_rights_add_options(deploy->config, step, &arguments);
    for (unsigned i = 0; i < DEPLOY_ROLES && roles != ALL_ROLES; i++) {
        if ((roles & (1u << i)) != 0) {
            arguments_add_option(&arguments, "--role", deploy_role_names[i]);
        }
    }
    arguments_add_option(&arguments, "--", name);
    return deploy_command(deploy, true, arguments.list,
                          grants ? "granting the partition" : "limiting the roles", NULL);
}

/* The grant comes first, because a client without a role looks as if it had lost the partition. */
static int change(struct deploy *deploy, const struct deploy_step *step)
{
    struct holder holder = holder_at(deploy->config, deploy_step_type(step)->place, step->index);
    unsigned wanted = roles_wanted(&holder, (unsigned)__builtin_ctzll(step->partitions));
    int status = change_roles(deploy, step, holder.name, true, step->parts & wanted);

    if (status != EXIT_DONE) {
        return status;
    }
    return change_roles(deploy, step, holder.name, false, step->parts & ~wanted);
}

const struct deploy_step_type deploy_step_grant = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe,
    .run = change,
};

const struct deploy_step_type deploy_step_limit = {
    .place = AT_CLUSTER,
    .officer = true,
    .describe = describe,
    .run = change,
};

const struct deploy_step_type deploy_step_gateway_grant = {
    .place = AT_GATEWAY,
    .officer = true,
    .only_apply = true,
    .describe = describe,
    .run = change,
};

const struct deploy_step_type deploy_step_gateway_limit = {
    .place = AT_GATEWAY,
    .officer = true,
    .describe = describe,
    .run = change,
};
