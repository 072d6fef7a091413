/* Finds what the file names and an officer has removed, so that no command brings it back.
 *
 * The cluster records removals from format 16 on. Older ones are in its audit trail, and in lists
 * beside the operator's client.yaml. They are carried over to the cluster. */
#include <string.h>

#include "base/os/file.h"
#include "cli/audit/live.h"
#include "cli/cluster/removals.h"
#include "cli/deploy/session.h"
#include "hsm/reseal/removals.h"
#include "hsm/reseal/trail_event.h"

#define NAME_ROOM 256u

static const Quadhsm__RemovalKind kinds[THING_COUNT] = {
    REMOVAL_KIND(NODE),   REMOVAL_KIND(OFFICER), REMOVAL_KIND(PARTITION),
    REMOVAL_KIND(CLIENT), REMOVAL_KIND(CLIENT),  REMOVAL_KIND(GRANT)};

static const struct {
    const char *list; /* ends the name of the file that release 3531b0ce has kept */
    const char *noun, *fate, *cure;
} things[THING_COUNT] = {
    [THING_NODE] = {"nodes", "node", "removed", "`quadhsm deploy replace FILE HOST`"},
    [THING_OFFICER] = {"officers", "officer", "removed", "`quadhsm user add NAME --role ROLE`"},
    [THING_PARTITION] =
        {"partitions", "partition", "deleted",
         "`quadhsm trash restore-partition NAME` or `quadhsm backup restore-partition FILE "
         "PARTITION` for its keys, or `quadhsm partition create NAME` for an empty one"},
    [THING_CLIENT] = {"clients", "client", "revoked", "`quadhsm client enroll NAME --out DIR`"},
    [THING_GATEWAY] = {"gateways", "gateway", "revoked", "`quadhsm deploy replace FILE HOST`"},
    [THING_GRANT] = {"grants", "grant", "taken away", "`quadhsm client grant NAME --partition P`"},
};

/* The traces in the audit trail that show that the cluster has had a thing. */
static const struct source {
    enum deploy_thing thing;
    enum trail_trace_kind trace;
} sources[] = {
    {THING_NODE, TRACE_NODE_REMOVED},           {THING_OFFICER, TRACE_OFFICER_REMOVED},
    {THING_PARTITION, TRACE_PARTITION_CREATED}, {THING_CLIENT, TRACE_CLIENT_REVOKED},
    {THING_GATEWAY, TRACE_CLIENT_REVOKED},      {THING_GRANT, TRACE_ACCESS_CHANGED},
    {THING_GRANT, TRACE_CLIENT_REVOKED},
};
#define SOURCE_COUNT (sizeof sources / sizeof sources[0])

static const char *grant_name(const char *client, const char *partition, char ret_name[NAME_ROOM])
{
    ret_name[0] = '\0';
    (void)text_append(ret_name, NAME_ROOM, "%s/%s", client, partition);
    return ret_name;
}

/* ---- what the cluster lacks ---- */

struct census {
    struct deploy *deploy;
    json_t *unknown[THING_COUNT]; /* The cluster lacks them, and is not known to have had them. */
};

static void census_close(struct census *census)
{
    for (unsigned i = 0; i < THING_COUNT; i++) {
        json_decref(census->unknown[i]);
    }
}

static void count_client(struct census *census, enum deploy_thing thing, const char *name,
                         uint64_t partitions)
{
    const struct deploy_config *config = census->deploy->config;
    const Quadhsm__ClientInfo *found = deploy_world_client(&census->deploy->world, name, false);
    char grant[NAME_ROOM];

    deploy_names_set(census->unknown[thing], name, found == NULL);
    for (unsigned i = 0; found != NULL && i < config->partition_count; i++) {
        const char *partition = config->partitions[i].name;

        deploy_names_set(census->unknown[THING_GRANT], grant_name(name, partition, grant),
                         DEPLOY_HAS(partitions, i) && deploy_client_roles(found, partition) == 0);
    }
}

static void count_all(struct census *census)
{
    const struct deploy_world *world = &census->deploy->world;
    const struct deploy_config *config = world->config;

    for (unsigned i = 0; i < config->host_count; i++) {
        deploy_names_set(census->unknown[THING_NODE], config->hosts[i].name,
                         deploy_world_node(world, i) == NULL);
    }
    for (unsigned i = 0; i < config->officer_count; i++) {
        deploy_names_set(census->unknown[THING_OFFICER], config->officers[i].name,
                         deploy_world_officer(world, config->officers[i].name) == NULL);
    }
    for (unsigned i = 0; i < config->partition_count; i++) {
        deploy_names_set(census->unknown[THING_PARTITION], config->partitions[i].name,
                         deploy_world_partition(world, config->partitions[i].name) == NULL);
    }
    for (unsigned i = 0; i < config->client_count; i++) {
        count_client(census, THING_CLIENT, config->clients[i].name,
                     config->clients[i].rights.partitions);
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        count_client(census, THING_GATEWAY, config->gateways[i].host.name,
                     config->gateways[i].rights.partitions);
    }
}

/* ---- the sources ---- */

static void mark(struct census *census, enum deploy_thing thing, const char *name, bool recorded)
{
    if (deploy_names_has(census->unknown[thing], name)) {
        if (!recorded) {
            (void)json_array_append_new(census->deploy->uncarried,
                                        json_pack("[i, s]", (int)thing, name));
        }
        deploy_names_set(census->deploy->world.cluster.removed[thing], name, true);
        deploy_names_set(census->unknown[thing], name, false);
    }
}

static void read_record(struct census *census)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    char grant[NAME_ROOM];

    if (!deploy_world_allows(&census->deploy->world, FEATURE_REMOVALS) ||
        removals_ask(&census->deploy->link, &answer) != QH_OK) {
        return;
    }
    for (size_t i = 0; i < answer->removals->n_removals; i++) {
        const Quadhsm__Removal *removal = answer->removals->removals[i];

        for (enum deploy_thing thing = 0; thing < THING_COUNT; thing++) {
            if (kinds[thing] == removal->kind) {
                mark(census, thing,
                     thing == THING_GRANT ? grant_name(removal->name, removal->partition, grant)
                                          : removal->name,
                     true);
            }
        }
    }
}

/* A list has all that the cluster has ever had. A restore loses nodes without removing them. */
static int read_list(struct census *census, enum deploy_thing thing)
{
    JSON_SCOPED json_t *known = NULL;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s.%s", census->deploy->client, things[thing].list);
    if (!file_exists(path) ||
        (thing == THING_NODE && census->deploy->world.job.kind >= DEPLOY_RESTORE)) {
        return EXIT_DONE;
    }
    known = json_load_file(path, 0, NULL);
    for (size_t i = 0; deploy_names_at(known, i) != NULL; i++) {
        mark(census, thing, deploy_names_at(known, i), false);
    }
    return json_is_array(known) ? EXIT_DONE
                                : deploy_fail(census->deploy, EXIT_FAILED,
                                              "take what officers have removed out of the deploy "
                                              "file, and delete the damaged file",
                                              "%s is damaged, or cannot be read", path);
}

int deploy_read_trail(struct deploy *deploy, const char *operation,
                      void (*see)(const Quadhsm__AuditEvent *event, void *data), void *data)
{
    struct audit_filter filter = {
        .operation = operation, .role = -1, .until_unix_ms = UINT64_MAX, .chooses = true};
    int status = deploy_link_open(deploy, true);

    if (status == EXIT_DONE) {
        SCOPED(audit_live_close) struct audit_live live;

        status = audit_live_open(&live, &deploy->link, &filter);
        while (status == EXIT_DONE && !live.ended) {
            const Quadhsm__AuditEvent *event;

            status = audit_live_next(&live, &event);
            if (event != NULL && event->error == 0) {
                see(event, data);
            }
        }
        status = live.ended || deploy->fault.err == QH_EUNSUPPORTED ? EXIT_DONE : status;
    }
    return deploy_link_end(deploy, status, NULL, "reading the audit trail");
}

/* A revocation takes all grants, and the officer may have enrolled the client again with fewer. But
 * if the cluster remembers a revoked gateway, only the grants that it had count. */
static void see_event(const Quadhsm__AuditEvent *event, void *data)
{
    struct census *census = data;
    const struct deploy_world *world = &census->deploy->world;
    struct trail_trace trace;
    char grant[NAME_ROOM];

    if (!trail_event_read_trace(event->operation, event->details, &trace)) {
        return;
    }
    for (const struct source *source = sources; source < sources + SOURCE_COUNT; source++) {
        const Quadhsm__ClientInfo *revoked = deploy_world_client(world, trace.name, true);

        if (source->trace == trace.kind && source->thing != THING_GRANT) {
            mark(census, source->thing, trace.name, false);
        }
        for (unsigned i = 0; source->trace == trace.kind && source->thing == THING_GRANT &&
                             i < world->config->partition_count;
             i++) {
            const char *partition = world->config->partitions[i].name;

            if (event->partition_name[0] != '\0'
                    ? strcmp(event->partition_name, partition) == 0
                    : revoked == NULL || deploy_client_roles(revoked, partition) != 0) {
                mark(census, THING_GRANT, grant_name(trace.name, partition, grant), false);
            }
        }
    }
}

static int read_trail(struct census *census)
{
    struct deploy *deploy = census->deploy;
    bool may_log_in = !deploy->only_looks || deploy->has_officer || deploy_has_user(deploy) ||
                      cli_given(deploy->cli, "password-file");
    bool asked = false;
    int status = EXIT_DONE;

    for (size_t i = 0; status == EXIT_DONE && i < SOURCE_COUNT; i++) {
        if (json_array_size(census->unknown[sources[i].thing]) > 0) {
            deploy->world.cluster.trail_unread = !may_log_in;
            status = may_log_in ? deploy_read_trail(deploy, trail_event_operation(sources[i].trace),
                                                    see_event, census)
                                : EXIT_DONE;
            asked = may_log_in;
        }
    }
    if (status == EXIT_DONE && asked && deploy->world.cluster.facts.master_key.reseals > 0) {
        status = deploy_read_trail(deploy, TRAIL_EVENT_CARRIED, see_event, census);
    }
    return status;
}

int deploy_removed_observe(struct deploy *deploy)
{
    const Quadhsm__KeptInfoList *deleted = &deploy->world.cluster.kept;
    SCOPED(census_close) struct census census = {.deploy = deploy};
    int status = EXIT_DONE;

    (void)json_array_clear(deploy->uncarried);
    for (enum deploy_thing thing = 0; thing < THING_COUNT; thing++) {
        census.unknown[thing] = json_array();
        deploy->world.cluster.removed[thing] = json_array();
    }
    count_all(&census);
    read_record(&census);
    for (unsigned i = 0; i < deploy->config->client_count; i++) { /* It may be lost in a restore. */
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "%s/%s/client.crt", deploy->config->output,
                       deploy->config->clients[i].name);
        mark(&census, THING_CLIENT, file_exists(path) ? deploy->config->clients[i].name : "", true);
    }
    for (size_t i = 0; i < deleted->n_kept; i++) {
        mark(&census, THING_PARTITION, deleted->kept[i]->name, false);
    }
    for (enum deploy_thing thing = 0; status == EXIT_DONE && thing < THING_COUNT; thing++) {
        status = read_list(&census, thing);
    }
    return status == EXIT_DONE ? read_trail(&census) : status;
}

/* This asks for no login, and after a failure the next run tries again. */
void deploy_removed_carry_over(struct deploy *deploy)
{
    bool may = (deploy->has_officer || cli_given(deploy->cli, "password-file")) &&
               deploy_world_allows(&deploy->world, FEATURE_REMOVALS);

    for (size_t i = 0; may && i < json_array_size(deploy->uncarried); i++) {
        const json_t *entry = json_array_get(deploy->uncarried, i);
        json_int_t thing = json_integer_value(json_array_get(entry, 0));
        char name[NAME_ROOM], *partition = name;

        (void)snprintf(name, sizeof name, "%s", deploy_names_at(entry, 1));
        (void)strsep(&partition, thing == THING_GRANT ? "/" : "");
        may = deploy_link_open(deploy, true) == EXIT_DONE &&
              removals_send(&deploy->link, kinds[thing], name,
                            partition != NULL ? partition : "") == QH_OK;
    }
}

bool deploy_plan_removed(struct deploy_plan *plan, enum deploy_thing thing, const char *name,
                         bool notes)
{
    bool removed = deploy_names_has(plan->world->cluster.removed[thing], name);

    if (removed && notes) {
        NOTE(plan,
             "the %s %s was %s, or lost in a recovery or restore, and is not added again: take the "
             "name out of the file, or run %s",
             things[thing].noun, name, things[thing].fate, things[thing].cure);
    }
    return removed;
}
