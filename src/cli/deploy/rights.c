/* Plans and enrolls clients, and grants and limits what clients and gateways may use. */
#include <string.h>
#include <unistd.h>

#include "cli/access/credentials.h"
#include "cli/deploy/session.h"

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

/* ---- planning ---- */

static void add_step(const struct holder *holder, unsigned partition, unsigned had, unsigned gets,
                     struct deploy_plan *plan)
{
    char before[ROLES_ROOM], after[ROLES_ROOM];

    struct deploy_step *step =
        deploy_plan_add(plan, had == 0 ? holder->grant : holder->limit, holder->index);

    step->partitions = DEPLOY_PARTITION(partition);
    step->parts = had ^ gets;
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

static void plan_partition(struct deploy_plan *plan, const struct holder *holder, unsigned index,
                           unsigned has)
{
    const char *partition = plan->config->partitions[index].name;
    unsigned wanted = roles_wanted(holder, index), left;
    char text[ROLES_ROOM];

    if (has == 0) {
        char grant[DEPLOY_NOTE_ROOM];

        (void)snprintf(grant, sizeof grant, "%s/%s", holder->name, partition);
        if (!deploy_plan_removed(plan, THING_GRANT, grant, true)) {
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
static uint64_t partitions_left(struct deploy_plan *plan, const struct holder *holder)
{
    uint64_t partitions = holder->rights->partitions;

    for (unsigned i = 0; i < plan->config->partition_count; i++) {
        if (deploy_plan_removed(plan, THING_PARTITION, plan->config->partitions[i].name, false)) {
            partitions &= ~DEPLOY_PARTITION(i);
        }
    }
    return partitions;
}

void deploy_plan_rights(struct deploy_plan *plan, enum deploy_place place, unsigned index)
{
    struct holder holder = holder_at(plan->config, place, index);
    uint64_t partitions = partitions_left(plan, &holder);
    const Quadhsm__ClientInfo *found = deploy_world_client(plan->world, holder.name, false);
    bool has_all = deploy_client_roles(found, "") != 0;
    size_t listed = 0, usable = 0;

    for (size_t i = 0; i < found->n_partitions; i++) {
        usable += deploy_client_roles(found, found->partitions[i]) != 0;
    }

    for (unsigned i = 0; i < plan->config->partition_count; i++) {
        if ((partitions & DEPLOY_PARTITION(i)) != 0) {
            unsigned has = deploy_client_roles(found, plan->config->partitions[i].name);

            listed += has != 0;
            plan_partition(plan, &holder, i, has);
        }
    }
    if (holder.rights->partitions == 0 && !has_all) {
        NOTE(plan, "%s may use only some partitions, and the file says all: list them in the file",
             holder.name);
    } else if (holder.rights->partitions != 0 && (has_all || listed < usable)) {
        NOTE(plan,
             "%s may use more partitions than the file says: list them in the file, or run "
             "`quadhsm client deny %s --partition P`",
             holder.name, holder.name);
    }
}

bool deploy_plan_enrolment(struct deploy_plan *plan, enum deploy_step_kind kind, unsigned index)
{
    struct holder holder =
        holder_at(plan->config, kind == STEP_CLIENT ? AT_CLUSTER : AT_GATEWAY, index);
    uint64_t partitions = partitions_left(plan, &holder);

    if (partitions == 0 && holder.rights->partitions != 0) { /* It would get all. */
        NOTE(plan, "%s is not enrolled, because none of its partitions is left", holder.name);
        return false;
    }
    deploy_plan_add(plan, kind, index)->partitions = partitions;
    if (partitions == 0 && (kind != STEP_CLIENT || !plan->config->clients[index].monitor)) {
        NOTE(plan, "%s gets all partitions, also future ones, because the file lists none for it",
             holder.name);
    }
    for (unsigned i = 0; i < plan->config->partition_count; i++) {
        if ((partitions & DEPLOY_PARTITION(i)) != 0 && roles_wanted(&holder, i) != ALL_ROLES) {
            char key[PARTITION_NAME_LENGTH_MAX + 16], roles[ROLES_ROOM];

            plan->steps[plan->count - 1].parts = 1;
            (void)snprintf(key, sizeof key, "roles in %s", plan->config->partitions[i].name);
            deploy_plan_change(plan, key, "none", roles_text(roles_wanted(&holder, i), roles));
        }
    }
    return true;
}

void deploy_plan_clients(struct deploy_plan *plan)
{
    for (unsigned i = 0; i < plan->config->client_count; i++) {
        const struct deploy_client *client = &plan->config->clients[i];
        const Quadhsm__ClientInfo *found = deploy_world_client(plan->world, client->name, false);

        if (deploy_plan_removed(plan, THING_CLIENT, client->name, true)) {
            continue;
        }
        if (found == NULL) {
            (void)deploy_plan_enrolment(plan, STEP_CLIENT, i);
        } else if ((bool)found->admin != client->admin || (bool)found->monitor != client->monitor ||
                   (bool)found->gateway != client->gateway) {
            NOTE(plan,
                 "client %s is enrolled with other rights than the file says, and keeps them: "
                 "correct admin:, monitor: or gateway:, or run `quadhsm client revoke NAME` and "
                 "`enroll`",
                 client->name);
        } else if (!client->monitor) {
            deploy_plan_rights(plan, AT_CLUSTER, i);
        }
    }
}

/* ---- the steps ---- */

/* The cluster itself carries a predecessor's roles over. */
int deploy_enroll(struct deploy *deploy, const struct deploy_step *step, const char *folder,
                  const char *csr, const Quadhsm__ClientInfo *predecessor)
{
    const struct deploy_client *client =
        step->kind == STEP_CLIENT ? &deploy->config->clients[step->index] : NULL;
    struct holder holder = holder_at(deploy->config, deploy_step_type(step)->place, step->index);
    char *partitions[PARTITIONS_MAX];
    uint32_t roles[PARTITIONS_MAX];
    Quadhsm__ClientEnroll enroll = {.name = wire_borrow(holder.name),
                                    .admin = client != NULL && client->admin,
                                    .partitions = partitions,
                                    .roles = roles};
    struct cli_request request = client != NULL && client->monitor ? CLI_OP(monitor_enroll, &enroll)
                                 : client == NULL || client->gateway
                                     ? CLI_OP(gateway_enroll, &enroll)
                                     : CLI_OP(client_enroll, &enroll);
    int status = deploy_link_open(deploy, true);

    for (unsigned i = 0; i < deploy->config->partition_count; i++) {
        if (DEPLOY_HAS(step->partitions, i)) {
            roles[enroll.n_partitions] = holder.rights->limits[i] << QUADHSM__ROLE__ROLE_PO;
            partitions[enroll.n_partitions++] = wire_borrow(deploy->config->partitions[i].name);
        }
    }
    enroll.n_roles = step->parts != 0 ? enroll.n_partitions : 0;
    if (deploy_client_has_access(predecessor)) {
        enroll.partitions = predecessor->partitions;
        enroll.n_partitions = predecessor->n_partitions;
        enroll.n_roles = 0;
    }
    if (status == EXIT_DONE) {
        status = client_enroll_into(&deploy->link, &request, &enroll, folder, csr);
    }
    return deploy_link_end(deploy, status, NULL,
                           client != NULL ? "enrolling the client" : "enrolling the gateway");
}

static void describe_client(const struct deploy_plan *plan, const struct deploy_step *step,
                            struct text *text)
{
    const char *name = plan->config->clients[step->index].name;

    text_add(text, "enroll client %s in %s/%s", name, plan->config->output, name);
}

static int enroll(struct deploy *deploy, const struct deploy_step *step)
{
    char folder[PATH_MAX];

    (void)snprintf(folder, sizeof folder, "%s/%s", deploy->config->output,
                   deploy->config->clients[step->index].name);
    deploy_remove_leftover(folder);
    return deploy_enroll(deploy, step, folder, NULL, NULL);
}

void deploy_remove_leftover(const char *folder)
{
    MEMORY_SCOPED char *key = cli_path(folder, "client.key");
    MEMORY_SCOPED char *certificate = cli_path(folder, "client.crt");

    if (key != NULL && certificate != NULL && access(certificate, F_OK) != 0) {
        (void)unlink(key);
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
    Quadhsm__ClientAccess access = {
        .change = grants ? QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT
                         : QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY,
        .name = wire_borrow(name),
        .partition =
            wire_borrow(deploy->config->partitions[__builtin_ctzll(step->partitions)].name),
        .roles = roles != ALL_ROLES ? roles << QUADHSM__ROLE__ROLE_PO : 0,
    };

    return roles != 0 ? deploy_change(deploy, CLI_OP(client_access, &access),
                                      grants ? "granting the partition" : "limiting the roles")
                      : EXIT_DONE;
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

const struct deploy_step_type deploy_step_grant = {AT_CLUSTER, RUNS_LOGGED_IN, change,
                                                   .describe = describe};
const struct deploy_step_type deploy_step_limit = {AT_CLUSTER, RUNS_LOGGED_IN, change,
                                                   .describe = describe};
const struct deploy_step_type deploy_step_gateway_grant = {AT_GATEWAY, RUNS_LOGGED_IN | ONLY_APPLY,
                                                           change, .describe = describe};
const struct deploy_step_type deploy_step_gateway_limit = {AT_GATEWAY, RUNS_LOGGED_IN, change,
                                                           .describe = describe};
const struct deploy_step_type deploy_step_client = {AT_CLUSTER, RUNS_LOGGED_IN, enroll,
                                                    .describe = describe_client};
