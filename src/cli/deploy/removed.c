/* Finds and remembers what a cluster has had. See removed.h. */
#include "cli/deploy/removed.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "hsm/reseal/trail_event.h"

#define NAME_ROOM 256u

static const struct {
    const char *list; /* ends the file's name, and is the key in cluster->removed */
    const char *noun, *fate, *cure;
} things[THING_COUNT] = {
    [THING_NODE] = {"nodes", "node", "removed", "`quadhsm deploy replace` with its name"},
    [THING_OFFICER] = {"officers", "officer", "removed", "`quadhsm user add`"},
    [THING_PARTITION] = {"partitions", "partition", "deleted",
                         "`quadhsm partition undelete` or `quadhsm backup restore-partition` for "
                         "its keys, or `quadhsm partition create` for an empty one"},
    [THING_CLIENT] = {"clients", "client", "revoked", "`quadhsm client enroll`"},
    [THING_GATEWAY] = {"gateways", "gateway", "revoked", "`quadhsm deploy replace` with its name"},
    [THING_GRANT] = {"grants", "grant", "taken away", "`quadhsm client grant`"},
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

static void add_name(json_t *list, const char *name)
{
    if (!deploy_json_has(list, name)) {
        (void)json_array_append_new(list, json_string(name));
    }
}

/* ---- the files on this machine ---- */

/* Returns NULL if the file is damaged. Owns: json_decref(). */
static json_t *load(const struct deploy *deploy, enum deploy_thing thing, char ret_path[PATH_MAX])
{
    JSON_SCOPED json_t *known = NULL;

    (void)snprintf(ret_path, PATH_MAX, "%s.%s", deploy->client, things[thing].list);
    known = access(ret_path, F_OK) == 0 ? json_load_file(ret_path, 0, NULL) : json_array();
    return json_is_array(known) ? json_incref(known) : NULL;
}

static bool save(const char *path, const json_t *known)
{
    MEMORY_SCOPED char *text = json_dumps(known, 0);

    return text != NULL && file_replace(path, text_bytes(text)) == QH_OK;
}

/* The next plan reports a file that cannot be read or written. */
static void remember(const struct deploy *deploy, enum deploy_thing thing, const char *name)
{
    char path[PATH_MAX];
    JSON_SCOPED json_t *known = load(deploy, thing, path);

    if (known != NULL) {
        add_name(known, name);
        (void)save(path, known);
    }
}

static void remember_client(const struct deploy *deploy, enum deploy_thing thing, const char *name,
                            uint64_t partitions)
{
    char grant[NAME_ROOM];

    remember(deploy, thing, name);
    for (unsigned i = 0; i < deploy->config->partition_count; i++) {
        if ((partitions & DEPLOY_PARTITION(i)) != 0) {
            remember(deploy, THING_GRANT,
                     grant_name(name, deploy->config->partitions[i].name, grant));
        }
    }
}

void deploy_removed_remember(const struct deploy *deploy, const struct deploy_step *step)
{
    const struct deploy_config *config = deploy->config;
    enum deploy_step_kind kind = step->kind;

    if (kind == STEP_INIT || kind == STEP_JOIN || kind == STEP_REJOIN) {
        remember(deploy, THING_NODE, config->hosts[step->index].name);
    } else if (kind == STEP_OFFICER) {
        remember(deploy, THING_OFFICER, config->officers[step->index].name);
    } else if (kind == STEP_PARTITION) {
        remember(deploy, THING_PARTITION, config->partitions[step->index].name);
    } else if (kind == STEP_CLIENT || kind == STEP_GRANT) {
        remember_client(deploy, THING_CLIENT, config->clients[step->index].name, step->partitions);
    } else if (kind == STEP_GATEWAY_ENROLL || kind == STEP_GATEWAY_GRANT) {
        remember_client(deploy, THING_GATEWAY, config->gateways[step->index].host.name,
                        step->partitions);
    }
}

/* ---- what the file names ---- */

/* Lists of names, for each kind of thing. */
struct census {
    json_t *known[THING_COUNT];   /* The cluster has them, or has had them. */
    json_t *missing[THING_COUNT]; /* The file names them, and the cluster lacks them. */
    size_t saved[THING_COUNT];    /* the number of known ones in the file on this machine */
    char paths[THING_COUNT][PATH_MAX];
};

static void census_close(struct census *census)
{
    for (unsigned i = 0; i < THING_COUNT; i++) {
        json_decref(census->known[i]);
        json_decref(census->missing[i]);
    }
}

static void count(struct census *census, enum deploy_thing thing, const char *name, bool present)
{
    add_name(present ? census->known[thing] : census->missing[thing], name);
}

static void count_client(const struct deploy_config *config, const struct deploy_cluster *cluster,
                         enum deploy_thing thing, const char *name, uint64_t partitions,
                         struct census *census)
{
    const json_t *found = deploy_json_find(cluster->clients, "name", name);
    char grant[NAME_ROOM];

    count(census, thing, name, found != NULL);
    for (unsigned i = 0; found != NULL && i < config->partition_count; i++) {
        const char *partition = config->partitions[i].name;

        if ((partitions & DEPLOY_PARTITION(i)) != 0) {
            count(census, THING_GRANT, grant_name(name, partition, grant),
                  deploy_json_roles(found, partition) != 0);
        }
    }
}

static void count_all(const struct deploy_config *config, const struct deploy_cluster *cluster,
                      struct census *census)
{
    const json_t *nodes = json_object_get(cluster->status, "nodes");

    for (unsigned i = 0; i < config->host_count; i++) {
        const char *name = config->hosts[i].name;

        count(census, THING_NODE, name, deploy_json_find(nodes, "node", name) != NULL);
    }
    for (unsigned i = 0; cluster->users != NULL && i < config->officer_count; i++) {
        const char *name = config->officers[i].name;

        count(census, THING_OFFICER, name, deploy_json_officer(cluster->users, name) != NULL);
    }
    for (unsigned i = 0; i < config->partition_count; i++) {
        const char *name = config->partitions[i].name;

        count(census, THING_PARTITION, name,
              deploy_json_find(cluster->partitions, "name", name) != NULL);
    }
    for (unsigned i = 0; i < config->client_count; i++) {
        count_client(config, cluster, THING_CLIENT, config->clients[i].name,
                     config->clients[i].rights.partitions, census);
    }
    for (unsigned i = 0; i < config->gateway_count; i++) {
        count_client(config, cluster, THING_GATEWAY, config->gateways[i].host.name,
                     config->gateways[i].rights.partitions, census);
    }
}

static const char *missing_at(const struct census *census, enum deploy_thing thing, size_t index)
{
    return json_string_value(json_array_get(census->missing[thing], index));
}

static bool has_unknown(const struct census *census, enum deploy_thing thing)
{
    const char *name;

    for (size_t i = 0; (name = missing_at(census, thing, i)) != NULL; i++) {
        if (!deploy_json_has(census->known[thing], name)) {
            return true;
        }
    }
    return false;
}

/* ---- asking the cluster ---- */

/* An older cluster may have no such list. A trail with a flaw is listed whole although the command
 * fails, and must not stop every later run. */
static int ask_list(const struct deploy *deploy, bool officer, const char *const *arguments,
                    json_t **ret_list)
{
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    enum qh_err err = deploy_command_run(deploy, officer, arguments, &job);

    *ret_list = err == QH_OK ? json_loads(job.out, 0, NULL) : NULL;
    if (json_is_array(*ret_list) || deploy_job_has_error(&job, QH_EUNSUPPORTED)) {
        return EXIT_DONE;
    }
    return deploy_job_status(deploy, err == QH_OK && job.status == 0 ? QH_EMALFORMED : err, &job,
                             NULL, "asking what officers have removed");
}

/* A revocation takes all grants, and the officer may have enrolled the client again with fewer. But
 * if the cluster remembers a revoked gateway, only the grants that it had count. */
static bool is_about(const struct deploy_cluster *cluster, enum deploy_thing thing,
                     const char *subject, const char *partition, const char *name)
{
    char grant[NAME_ROOM];
    const json_t *revoked;

    if (thing != THING_GRANT) {
        return strcmp(name, subject) == 0;
    }
    (void)grant_name(subject, partition, grant);
    if (partition[0] != '\0') {
        return strcmp(name, grant) == 0;
    }
    revoked = deploy_json_find(cluster->revoked_gateways, "name", subject);
    return text_begins(text_bytes(name), grant) &&
           (revoked == NULL || deploy_json_roles(revoked, name + strlen(grant)) != 0);
}

static void see_event(const struct deploy_cluster *cluster, const json_t *event,
                      struct census *census)
{
    const char *partition = cli_json_field_text(event, "partition"), *name;
    struct trail_trace trace;

    if (strcmp(cli_json_field_text(event, "result"), "done") != 0 ||
        !trail_event_read_trace(cli_json_field_text(event, "operation"),
                                cli_json_field_text(event, "details"), &trace)) {
        return;
    }
    for (const struct source *source = sources; source < sources + SOURCE_COUNT; source++) {
        for (size_t i = 0; (name = missing_at(census, source->thing, i)) != NULL; i++) {
            if (source->trace == trace.kind &&
                is_about(cluster, source->thing, trace.name, partition, name)) {
                add_name(census->known[source->thing], name);
            }
        }
    }
}

static int ask_trail(struct deploy *deploy, const struct deploy_cluster *cluster,
                     const char *operation, struct census *census)
{
    const char *const arguments[] = {"audit", "list", "--json", "--operation", operation, NULL};
    JSON_SCOPED json_t *events = NULL;
    int status = deploy_ask_password(deploy, false);

    if (status == EXIT_DONE) {
        status = ask_list(deploy, true, arguments, &events);
    }
    for (size_t i = 0; i < json_array_size(events); i++) {
        see_event(cluster, json_array_get(events, i), census);
    }
    return status;
}

static int ask_deleted(struct deploy *deploy, struct census *census)
{
    static const char *const arguments[] = {"partition", "deleted", "--json", NULL};
    JSON_SCOPED json_t *deleted = NULL;
    int status = ask_list(deploy, false, arguments, &deleted);

    for (size_t i = 0; i < json_array_size(deleted); i++) {
        add_name(census->known[THING_PARTITION],
                 cli_json_field_text(json_array_get(deleted, i), "partition"));
    }
    return status;
}

static bool was_resealed(const struct deploy_cluster *cluster)
{
    return cli_json_field(json_object_get(cluster->status, "master_key"), "reseals") > 0;
}

static int ask_cluster(struct deploy *deploy, struct census *census, struct deploy_cluster *cluster)
{
    bool may_log_in = !deploy->only_plans || deploy->asked || deploy_has_user(deploy) ||
                      cli_given(deploy->cli, "password-file");
    bool asked = false;
    int status = has_unknown(census, THING_PARTITION) ? ask_deleted(deploy, census) : EXIT_DONE;

    for (size_t i = 0; status == EXIT_DONE && i < SOURCE_COUNT; i++) {
        if (!has_unknown(census, sources[i].thing)) {
            continue;
        }
        if (!may_log_in) {
            cluster->trail_unread = true;
            break;
        }
        status = ask_trail(deploy, cluster, trail_event_operation(sources[i].trace), census);
        asked = true;
    }
    if (status == EXIT_DONE && asked && was_resealed(cluster)) {
        status = ask_trail(deploy, cluster, TRAIL_EVENT_CARRIED, census);
    }
    return status;
}

static json_t *list_removed(const struct census *census, enum deploy_thing thing)
{
    json_t *removed = json_array();
    const char *name;

    for (size_t i = 0; (name = missing_at(census, thing, i)) != NULL; i++) {
        if (deploy_json_has(census->known[thing], name)) {
            add_name(removed, name);
        }
    }
    return removed;
}

int deploy_removed_ask(struct deploy *deploy, struct deploy_cluster *cluster)
{
    SCOPED(census_close) struct census census = {.known = {NULL}};
    bool saved = true;
    int status;

    if (cluster->status == NULL) {
        return EXIT_DONE;
    }
    for (enum deploy_thing thing = 0; thing < THING_COUNT; thing++) {
        census.missing[thing] = json_array();
        census.known[thing] = load(deploy, thing, census.paths[thing]);
        census.saved[thing] = json_array_size(census.known[thing]);
        if (census.known[thing] == NULL) {
            return deploy_fail(deploy, EXIT_FAILED,
                               "take what officers have removed out of the deploy file, and delete "
                               "the damaged file",
                               "%s is damaged, or cannot be read", census.paths[thing]);
        }
    }
    count_all(deploy->config, cluster, &census);
    status = ask_cluster(deploy, &census, cluster);
    cluster->removed = json_object();
    for (enum deploy_thing thing = 0; thing < THING_COUNT; thing++) {
        (void)json_object_set_new(cluster->removed, things[thing].list,
                                  list_removed(&census, thing));
        if (json_array_size(census.known[thing]) > census.saved[thing]) {
            saved = save(census.paths[thing], census.known[thing]) && saved;
        }
    }
    if (!saved) {
        output_say(&deploy->cli->output,
                   "note: no file can be written beside %s: take what officers remove out of the "
                   "deploy file",
                   deploy->client);
    }
    return status;
}

/* ---- planning ---- */

bool deploy_removed(const struct deploy_cluster *cluster, enum deploy_thing thing, const char *name,
                    struct deploy_plan *plan)
{
    bool removed = deploy_json_has(json_object_get(cluster->removed, things[thing].list), name);

    if (removed && plan != NULL) {
        NOTE(plan,
             "the %s %s was %s, or lost in a recovery or restore, and is not added again: take the "
             "name out of the file, or run %s",
             things[thing].noun, name, things[thing].fate, things[thing].cure);
    }
    return removed;
}

bool deploy_removed_grant(const struct deploy_cluster *cluster, const char *client,
                          const char *partition, struct deploy_plan *plan)
{
    char grant[NAME_ROOM];

    return deploy_removed(cluster, THING_GRANT, grant_name(client, partition, grant), plan);
}
