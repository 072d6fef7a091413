/* Carries out the steps of `quadhsm deploy` on the hosts. See host.h. */
#include "cli/deploy/host.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/text.h"
#include "cli/deploy/scripts.h"

#define SSH_FAILED 255

bool deploy_seen_member(const struct deploy_seen *seen)
{
    return seen->state[0] != '\0' ? strcmp(seen->state, "uninitialized") != 0 : seen->has_data;
}

bool deploy_seen_serves(const struct deploy_seen *seen)
{
    return node_kind_serves(seen->kind) &&
           (strcmp(seen->state, "ready") == 0 || strcmp(seen->state, "drained") == 0);
}

bool deploy_seen_outdated(const struct deploy_seen *seen)
{
    return seen->version[0] == '\0' || seen->compared < 0;
}

bool deploy_has_quorum(const json_t *status)
{
    return cli_json_field(status, "voters_alive") * 2 > cli_json_field(status, "voters");
}

/* The id tells a replaced node from its successor. A copy of a data directory has the same id, but
 * the cluster then hears the node although this host is stopped. */
bool deploy_is_former(const json_t *status, const char *name, const struct deploy_seen *seen)
{
    const json_t *node = deploy_json_find(json_object_get(status, "nodes"), "node", name);
    uint64_t id = (uint64_t)cli_json_field(node, "raft_id");
    bool stopped = seen->state[0] == '\0' && strcmp(seen->service, "active") != 0;
    bool unlisted = node == NULL || (id != 0 && seen->raft_id != 0 && id != seen->raft_id);

    return seen->superseded || strcmp(cli_json_field_text(node, "state"), "left out") == 0 ||
           (unlisted && deploy_has_quorum(status)) ||
           (stopped && json_is_true(json_object_get(node, "connected")));
}

void deploy_mark_superseded(const struct deploy_config *config, const json_t *status,
                            struct deploy_seen *seen)
{
    for (unsigned i = 0; i < config->host_count; i++) {
        seen[i].superseded = deploy_is_former(status, config->hosts[i].name, &seen[i]);
        for (unsigned k = 0; !seen[i].superseded && k < config->host_count; k++) {
            seen[k].superseded |= seen[k].origin == seen[i].origin && seen[k].generation != 0 &&
                                  seen[k].generation < seen[i].generation;
        }
    }
}

uint64_t deploy_hosts_named(const struct deploy_config *config, const char *name)
{
    uint64_t region = 0;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (strcmp(config->hosts[i].name, name) == 0) {
            return DEPLOY_HOST(i);
        }
        region |= strcmp(config->hosts[i].region, name) == 0 ? DEPLOY_HOST(i) : 0;
    }
    return region;
}

/* ---- the same script on several hosts ---- */

/* One run on several hosts. After an error, the functions below do nothing more. */
struct round {
    const struct deploy *deploy;
    enum qh_err err;
    unsigned count;
    bool noisy; /* a login has printed something */
    struct deploy_remote remotes[NODES_MAX];
    struct process_run jobs[NODES_MAX];
    const struct deploy_host *hosts[NODES_MAX]; /* each job's host */
};

static void round_close(struct round *round)
{
    for (unsigned i = 0; i < round->count; i++) {
        process_run_close(&round->jobs[i]);
        deploy_remote_free(&round->remotes[i]);
    }
}

/* Append to the standard input of the last job. */
static void round_feed(struct round *round, struct process_input input)
{
    if (round->err == QH_OK) {
        struct process_run *job = &round->jobs[round->count - 1];

        job->inputs[job->input_count++] = input;
    }
}

static void round_add(struct round *round, const struct deploy_host *host, const char *script,
                      const struct deploy_variable *variables)
{
    unsigned at = round->count;

    if (round->err != QH_OK) {
        return;
    }
    round->hosts[round->count++] = host;
    round->err =
        deploy_remote_prepare(host, script, variables, &round->remotes[at], &round->jobs[at]);
}

/* Run the jobs. The failure of a job is not an error here. */
static int round_run(struct round *round, const char *doing)
{
    enum qh_err err = round->err;

    for (unsigned at = 0; err == QH_OK && at < round->count; at += DEPLOY_PARALLEL_MAX) {
        unsigned left = round->count - at;

        err = process_run_all(&round->jobs[at],
                              left < DEPLOY_PARALLEL_MAX ? left : DEPLOY_PARALLEL_MAX, NULL);
    }
    for (unsigned i = 0; err == QH_OK && i < round->count; i++) {
        round->noisy |= deploy_remote_trim(&round->jobs[i]);
    }
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&round->deploy->cli->output, err, NULL, "%s", doing);
}

/* Describe the failure of ssh or of the script, with a hint if one applies. */
static void explain(const struct process_run *job, char ret_text[DEPLOY_DETAIL_ROOM])
{
    /* The same words can be in the log of a service that a script shows. */
    bool is_login = job->status == SSH_FAILED || strstr(job->err, "sudo") != NULL;
    const char *hint = is_login ? deploy_remote_hint(job->err) : "";
    size_t length;

    deploy_job_detail(job, ret_text);
    length = strlen(ret_text);
    if (hint[0] != '\0') {
        (void)text_append(ret_text, DEPLOY_DETAIL_ROOM, "%s%s",
                          length > 0 && ret_text[length - 1] != '\n' ? "\n" : "", hint);
    }
}

/* One error for all hosts that failed, because programs expect one. */
struct failures {
    char *text;
    size_t size;
    FILE *file; /* writes to text */
    unsigned count;
    const char *first; /* the first host's name */
    int status;
};

static void failures_add(struct failures *failures, const char *name, const char *detail,
                         int status)
{
    if (failures->file == NULL) {
        failures->file = open_memstream(&failures->text, &failures->size);
    }
    failures->first = failures->count == 0 ? name : failures->first;
    failures->count++;
    failures->status = status;
    if (failures->file != NULL) {
        (void)fprintf(failures->file, "%s: %s%s", name, detail,
                      detail[0] != '\0' && detail[strlen(detail) - 1] == '\n' ? "" : "\n");
    }
}

/* Report the collected failures. Returns EXIT_DONE if there were none. */
static int failures_end(const struct deploy *deploy, struct failures *failures, const char *doing)
{
    const char *text = "";
    int status = EXIT_DONE;

    if (failures->file != NULL && fclose(failures->file) == 0) {
        text = failures->text;
    }
    if (failures->count == 1) {
        /* Skip the host's name in the detail, because the message begins with it. */
        status = deploy_fail(deploy, failures->status,
                             text[0] != '\0' ? text + strlen(failures->first) + 2 : text,
                             "%s: %s failed", failures->first, doing);
    } else if (failures->count > 1) {
        status = deploy_fail(deploy, failures->status, text, "%s failed on %u hosts", doing,
                             failures->count);
    }
    free(failures->text);
    return status;
}

/* Run the jobs, and report all that fail. */
static int round_check(struct round *round, const char *doing)
{
    struct failures failures = {.count = 0};
    char detail[DEPLOY_DETAIL_ROOM];
    int status = round_run(round, doing);

    for (unsigned i = 0; status == EXIT_DONE && i < round->count; i++) {
        const struct process_run *job = &round->jobs[i];

        if (job->status != 0) {
            explain(job, detail);
            failures_add(&failures, round->hosts[i]->name, detail,
                         job->status == SSH_FAILED ? EXIT_UNREACHABLE : EXIT_FAILED);
        }
    }
    return status == EXIT_DONE ? failures_end(round->deploy, &failures, doing) : status;
}

int deploy_script(const struct deploy *deploy, const struct deploy_host *host, const char *script,
                  const struct deploy_variable *variables, const char *input, const char *doing,
                  char **ret_output)
{
    SCOPED(round_close) struct round round = {.deploy = deploy};
    int status;

    round_add(&round, host, script, variables);
    if (input[0] != '\0') {
        round_feed(&round, (struct process_input){.base = input, .size = strlen(input)});
    }
    status = round_check(&round, doing);
    if (status == EXIT_DONE && ret_output != NULL) {
        *ret_output = strdup(round.jobs[0].out);
        status = *ret_output != NULL
                     ? EXIT_DONE
                     : output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "%s", doing);
    }
    return status;
}

int deploy_script_feed(const struct deploy *deploy, const struct deploy_host *host,
                       const char *script, const struct deploy_variable *variables,
                       const struct process_input *inputs, unsigned count, const char *doing)
{
    SCOPED(round_close) struct round round = {.deploy = deploy};

    round_add(&round, host, script, variables);
    for (unsigned i = 0; i < count; i++) {
        round_feed(&round, inputs[i]);
    }
    return round_check(&round, doing);
}

int deploy_check_quiet(const struct deploy *deploy, const struct deploy_host *host,
                       const char *doing)
{
    SCOPED(round_close) struct round round = {.deploy = deploy};
    int status;

    round_add(&round, host, "", NULL);
    status = round_check(&round, doing);
    if (status == EXIT_DONE && round.noisy) {
        return deploy_fail(deploy, EXIT_FAILED, "let .bashrc and the like print only on a terminal",
                           "%s: the login shell prints text", host->name);
    }
    return status;
}

int deploy_check_reached(const struct deploy *deploy, const struct deploy_seen *seen)
{
    struct failures failures = {.count = 0};

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (!seen[i].reached && !deploy->absent[i]) {
            failures_add(&failures, deploy->config->hosts[i].name, seen[i].error, EXIT_UNREACHABLE);
        } else if (seen[i].silent && !seen[i].absent && !seen[i].replace) {
            failures_add(&failures, deploy->config->hosts[i].name,
                         "quadhsmd runs and may serve, but `quadhsm node status` there fails: mend "
                         "that, or stop the service",
                         EXIT_FAILED);
        }
    }
    return failures_end(deploy, &failures, "looking at the host");
}

/* ---- looking ---- */

/* Copy the value of the line "NAME=VALUE". */
static void find_line(const char *text, const char *name, char *ret_value, size_t room)
{
    size_t length = strlen(name);

    ret_value[0] = '\0';
    while (text != NULL && *text != '\0') {
        if (strncmp(text, name, length) == 0 && text[length] == '=') {
            text += length + 1;
            (void)snprintf(ret_value, room, "%.*s", (int)strcspn(text, "\n"), text);
            return;
        }
        text = strchr(text, '\n');
        text = text != NULL ? text + 1 : NULL;
    }
}

static unsigned find_count(const char *text, const char *key)
{
    char value[10];

    find_line(text, key, value, sizeof value);
    return (unsigned)strtoul(value, NULL, 10);
}

static bool says(const char *text, const char *name, const char *wanted)
{
    char value[16];

    find_line(text, name, value, sizeof(value));
    return strcmp(value, wanted) == 0;
}

static void copy_json(const json_t *object, const char *key, char *ret_text, size_t room)
{
    (void)snprintf(ret_text, room, "%s", cli_json_field_text(object, key));
}

static void read_survivor(const json_t *node, struct deploy_survivor *survivor)
{
    const json_t *told = json_object_get(node, "survivor");

    survivor->known = json_is_object(told);
    survivor->last_term = (uint64_t)cli_json_field(told, "last_term");
    survivor->last_index = (uint64_t)cli_json_field(node, "last_index");
    copy_json(node, "unlock", survivor->unlock, sizeof(survivor->unlock));
    copy_json(told, "shares", survivor->shares, sizeof(survivor->shares));
    survivor->key_lost = json_is_true(json_object_get(told, "key_lost"));
    survivor->differs = json_is_true(json_object_get(node, "differs"));
}

static void read_node(const char *text, struct deploy_seen *seen)
{
    const char *status = strstr(text, "\nstatus=\n");
    JSON_SCOPED json_t *node =
        status != NULL ? json_loads(status + 9, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    char numbers[140], *rest = numbers;

    find_line(text, "identity", numbers, sizeof(numbers));
    seen->origin = strtoull(rest, &rest, 10);
    seen->raft_id = strtoull(rest, &rest, 10);
    seen->generation = strtoull(rest, &rest, 10);
    (void)strtoull(rest, &rest, 10);
    seen->generation *= strtoull(rest, NULL, 10) & 1u; /* A joiner may still have the first one. */
    copy_json(node, "state", seen->state, sizeof(seen->state));
    copy_json(node, "node", seen->node, sizeof(seen->node));
    copy_json(node, "cluster_id", seen->cluster_id, sizeof(seen->cluster_id));
    copy_json(node, "cluster", seen->cluster, sizeof(seen->cluster));
    copy_json(node, "version", seen->build, sizeof(seen->build));
    seen->kind = deploy_json_kind(node);
    seen->leading = json_is_true(json_object_get(node, "leading"));
    seen->alone = json_is_true(json_object_get(node, "alone"));
    seen->can_freeze = json_object_get(node, "frozen") != NULL;
    seen->revision = (uint64_t)cli_json_field(node, "revision");
    seen->freeze_revision = (uint64_t)cli_json_field(node, "freeze_revision");
    seen->reseals = (uint64_t)cli_json_field(node, "reseals");
    read_survivor(node, &seen->survivor);
    seen->survivor.recovered = says(text, "recovered", "yes");
}

/* Join the rest of all lines that begin with @prefix. Returns NULL if there is none. */
static char *collect_lines(const char *text, const char *prefix)
{
    char *all = NULL;
    size_t size = 0;

    for (size_t length; *text != '\0'; text += length + (text[length] != '\0')) {
        length = strcspn(text, "\n");
        if (strncmp(text, prefix, strlen(prefix)) == 0) {
            all = all != NULL ? all : calloc(1, strlen(text) + 1);
            QH_ASSERT(all != NULL); /* Otherwise the file would seem to be missing. */
            memcpy(all + size, text + strlen(prefix), length - strlen(prefix));
            size += length - strlen(prefix);
            all[size++] = '\n';
        }
    }
    return all;
}

static void read_seen(const struct deploy_host *host, const struct process_run *job,
                      const char *wanted, struct deploy_seen *seen)
{
    MEMORY_SCOPED char *present = NULL;
    MEMORY_SCOPED char *applied = NULL;
    const char *text = job->out;
    char detail[DEPLOY_DETAIL_ROOM];

    *seen = (struct deploy_seen){.reached = job->status == 0};
    if (!seen->reached) {
        explain(job, detail);
        (void)snprintf(seen->error, sizeof(seen->error), "%.599s", detail);
        return;
    }
    find_line(text, "version", seen->version, sizeof(seen->version));
    find_line(text, "service", seen->service, sizeof(seen->service));
    seen->former_build = says(text, "former", "yes");
    seen->replaced_libraries = says(text, "libraries", "replaced");
    seen->has_old_data = says(text, "aside", "yes");
    seen->has_data = says(text, "data", "yes");
    seen->has_request = says(text, "request", "yes");
    seen->other_certificate = says(text, "certificate", "other");
    seen->unstarted = says(text, "unstarted", "yes");
    seen->wrong_file = says(text, "wrong", "yes");
    seen->forgets_users = says(text, "reassign", "unknown");
    seen->has_chaos = says(text, "chaos", "yes");
    seen->has_firewalld = says(text, "firewalld", "active");
    seen->compared = says(text, "compared", "-1") ? -1 : says(text, "compared", "1") ? 1 : 0;
    seen->has_timer = says(text, "timer", "enabled") && says(text, "ticks", "active");
    seen->half_timer = says(text, "timer", "enabled") != says(text, "ticks", "active");
    find_line(text, "copies", seen->copies, sizeof(seen->copies));
    seen->retention.daily = find_count(text, "daily");
    seen->retention.monthly = find_count(text, "monthly");
    seen->no_metrics = says(text, "metrics", "failed");
    read_node(text, seen);
    seen->silent = strcmp(seen->service, "active") == 0 && seen->state[0] == '\0';
    if (seen->has_data && !seen->has_request && !deploy_seen_member(seen)) {
        seen->state[0] = '\0'; /* It has joined and could not start, so it counts as down. */
    }
    present = collect_lines(text, "present=");
    applied = collect_lines(text, "applied=");
    deploy_edits_judge(host, present, applied, wanted, seen->has_data, &seen->edits);
}

static void choose_packages(const struct deploy *deploy, const char *text, bool gateway,
                            struct deploy_seen *seen)
{
    struct deploy_system system;

    if (!seen->reached || deploy->packages.count == 0) {
        return;
    }
    find_line(text, "system", system.id, sizeof(system.id));
    find_line(text, "manager", system.manager, sizeof(system.manager));
    find_line(text, "processor", system.processor, sizeof(system.processor));
    find_line(text, "architecture", system.architecture, sizeof(system.architecture));
    find_line(text, "glibc", system.glibc, sizeof(system.glibc));
    find_line(text, "format", system.format, sizeof(system.format));
    find_line(text, "rival", system.rival, sizeof(system.rival));
    seen->choice = deploy_packages_choose(&deploy->packages, &system, gateway, seen->refusal);
}

static int look(const struct deploy *deploy, unsigned first, unsigned count,
                struct deploy_seen *ret_seen)
{
    const struct deploy_variable variables[] = {{"version", deploy->packages.version},
                                                {NULL, NULL}};
    SCOPED(round_close) struct round round = {.deploy = deploy};
    int status;

    for (unsigned i = 0; i < count; i++) {
        ret_seen[i] = (struct deploy_seen){.error = "ssh did not reach it earlier in this run"};
        if ((deploy->unreached & DEPLOY_HOST(first + i)) == 0) {
            round_add(&round, &deploy->config->hosts[first + i], deploy_script_look, variables);
        }
    }
    status = round_run(&round, "looking at the hosts");
    for (unsigned i = 0; status == EXIT_DONE && i < round.count; i++) {
        const struct deploy_host *host = round.hosts[i];
        struct deploy_seen *seen = &ret_seen[host - &deploy->config->hosts[first]];
        MEMORY_SCOPED char *wanted = NULL;

        if (deploy_config_node(deploy->config, host, &host->unlock, &wanted) != QH_OK) {
            return output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "looking at the hosts");
        }
        read_seen(host, &round.jobs[i], wanted, seen);
        choose_packages(deploy, round.jobs[i].out, false, seen);
    }
    return status;
}

int deploy_look(const struct deploy *deploy, struct deploy_seen ret_seen[NODES_MAX])
{
    return look(deploy, 0, deploy->config->host_count, ret_seen);
}

int deploy_look_at(const struct deploy *deploy, unsigned index, struct deploy_seen *ret_seen)
{
    return look(deploy, index, 1, ret_seen);
}

int deploy_look_with(const struct deploy *deploy, const struct deploy_host *host,
                     const char *script, const struct deploy_variable *variables,
                     const char *wanted, struct deploy_seen *ret_seen)
{
    SCOPED(round_close) struct round round = {.deploy = deploy};
    int status;

    round_add(&round, host, script, variables);
    status = round_run(&round, "looking at the hosts");
    if (status == EXIT_DONE) {
        read_seen(host, &round.jobs[0], wanted, ret_seen);
        choose_packages(deploy, round.jobs[0].out, true, ret_seen);
    }
    return status;
}

/* ---- installing and starting ---- */

static void round_add_install(struct round *round, const struct deploy_host *host, bool gateway,
                              const struct deploy_choice *choice)
{
    const struct deploy *deploy = round->deploy;
    char files[DEPLOY_CHOICE_MAX * (DEPLOY_PACKAGE_NAME_MAX + 32u)] = "";
    const struct deploy_variable variables[] = {{"files", files},
                                                {"version", deploy->packages.version},
                                                {"back", deploy->back ? "yes" : "no"},
                                                {"chaos", deploy->config->chaos ? "yes" : "no"},
                                                {"gateway", gateway ? "yes" : "no"},
                                                {NULL, NULL}};

    /* The list is "NAME SIZE NAME SIZE". Names have no blanks. */
    for (unsigned i = 0; i < choice->count; i++) {
        (void)text_append(files, sizeof(files), "%s %zu ", choice->files[i]->file,
                          choice->files[i]->size);
    }
    round_add(round, host, choice->script, variables);
    for (unsigned i = 0; i < choice->count; i++) {
        round_feed(round, (struct process_input){.fd = choice->files[i]->fd,
                                                 .size = choice->files[i]->size});
    }
}

static int fail_without_packages(const struct deploy *deploy, const struct deploy_host *host)
{
    return deploy_fail(deploy, EXIT_FAILED,
                       "make it with scripts/package, and name its folder with --packages",
                       "%s: the package for this host is missing", host->name);
}

int deploy_install(const struct deploy *deploy, uint64_t hosts, const struct deploy_choice *choices)
{
    SCOPED(round_close) struct round round = {.deploy = deploy};

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if ((hosts & DEPLOY_HOST(i)) == 0) {
            continue;
        }
        if (choices[i].count == 0) {
            return fail_without_packages(deploy, &deploy->config->hosts[i]);
        }
        round_add_install(&round, &deploy->config->hosts[i], false, &choices[i]);
    }
    return round_check(&round, "installing the packages");
}

int deploy_install_at(const struct deploy *deploy, const struct deploy_host *host, bool gateway,
                      const struct deploy_choice *choice)
{
    SCOPED(round_close) struct round round = {.deploy = deploy};

    if (choice->count == 0) {
        return fail_without_packages(deploy, host);
    }
    round_add_install(&round, host, gateway, choice);
    return round_check(&round, "installing the packages");
}

static void round_add_start(struct round *round, const struct deploy_host *host,
                            const struct deploy_edits *edits, const char *rekey)
{
    const struct document_entry *audit =
        edits != NULL ? deploy_config_setting(host, "audit.file") : NULL;
    bool has_key = edits != NULL && node_kind_has_master_key(host->kind);
    MEMORY_SCOPED char *wanted = NULL;

    if (round->err == QH_OK && edits != NULL) {
        round->err = deploy_config_node(round->deploy->config, host, &edits->unlock, &wanted);
    }
    if (round->err == QH_OK && edits != NULL) {
        round->err = deploy_kept_add(&edits->kept, &wanted);
    }
    round_add(round, host, deploy_script_start,
              (const struct deploy_variable[]){{"wanted", wanted != NULL ? wanted : ""},
                                               {"key", has_key ? edits->unlock.file : ""},
                                               {"audit", audit != NULL ? audit->text : ""},
                                               {"rekey", rekey},
                                               {NULL, NULL}});
}

int deploy_start(const struct deploy *deploy, uint64_t hosts, uint64_t written,
                 const struct deploy_edits *edits)
{
    SCOPED(round_close) struct round round = {.deploy = deploy};

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if ((hosts & DEPLOY_HOST(i)) != 0) {
            round_add_start(&round, &deploy->config->hosts[i],
                            (written & DEPLOY_HOST(i)) != 0 ? &edits[i] : NULL, "");
        }
    }
    return round_check(&round, "starting the node");
}

int deploy_rekey(struct deploy *deploy, unsigned index, void *unused)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    SCOPED(round_close) struct round round = {.deploy = deploy};

    (void)unused;
    round_add_start(&round, host, &(struct deploy_edits){.unlock = host->unlock},
                    host->unlock.method == CONFIG_UNLOCK_MEMBER ? "member" : "file");
    return round_check(&round, "changing how the node is unlocked");
}

int deploy_systemctl(const struct deploy *deploy, unsigned index, const char *words)
{
    const struct deploy_variable variables[] = {{"words", words}, {NULL, NULL}};

    return deploy_script(deploy, &deploy->config->hosts[index], deploy_script_systemctl, variables,
                         "", "setting up the backups", NULL);
}
