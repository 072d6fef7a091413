/* Carries out the steps of `quadhsm deploy` on the hosts. See host.h. */
#include "cli/deploy/host.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/assert.h"
#include "cli/deploy/scripts.h"
#include "cli/deploy/ssh.h"

#define SSH_FAILED 255

bool deploy_seen_member(const struct deploy_seen *seen)
{
    return seen->state[0] != '\0' ? strcmp(seen->state, "uninitialized") != 0 : seen->has_data;
}

/* ---- the same script on several hosts ---- */

/* The state of one run on several hosts. Entries of hosts that are not chosen are empty. */
struct round {
    struct deploy_remote remotes[NODES_MAX];
    struct process_run jobs[NODES_MAX];
    unsigned hosts[NODES_MAX]; /* each job's host */
    char *configs[NODES_MAX];  /* each job's configuration, or NULL */
    unsigned count;
};

static void round_free(struct round *round)
{
    for (unsigned i = 0; i < round->count; i++) {
        process_run_close(&round->jobs[i]);
        deploy_remote_free(&round->remotes[i]);
        free(round->configs[i]);
    }
    free(round);
}

static QH_RESULT round_add(const struct deploy *deploy, unsigned index, const char *script,
                           const struct deploy_variable *variables, bool with_config,
                           struct round *round)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    unsigned at = round->count;
    struct process_run *job = &round->jobs[at];
    enum qh_err err =
        deploy_remote_prepare(host, script, variables, &round->remotes[at], &round->jobs[at]);

    if (err != QH_OK) {
        return err;
    }
    round->hosts[at] = index;
    round->count++;
    if (with_config) {
        err = deploy_config_node(deploy->config, host, &round->configs[at]);
    }
    if (err == QH_OK && with_config) {
        job->inputs[job->input_count++] =
            (struct process_input){.base = round->configs[at], .size = strlen(round->configs[at])};
    }
    return err;
}

/* Describe the failure of ssh or of the script, with a hint if one applies. */
static void explain(const struct process_run *job, char ret_text[DEPLOY_DETAIL_ROOM])
{
    const char *hint = deploy_remote_hint(job->err);
    size_t length;

    deploy_job_detail(job, ret_text);
    length = strlen(ret_text);
    if (hint[0] != '\0') {
        (void)snprintf(ret_text + length, DEPLOY_DETAIL_ROOM - length, "%s%s",
                       length > 0 && ret_text[length - 1] != '\n' ? "\n" : "", hint);
    }
}

static int exit_status(const struct process_run *job)
{
    return job->status == SSH_FAILED ? EXIT_UNREACHABLE : EXIT_FAILED;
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

static int round_run(const struct deploy *deploy, struct round *round, const char *doing)
{
    struct failures failures = {.count = 0};
    char detail[DEPLOY_DETAIL_ROOM];
    enum qh_err err = process_run_all(round->jobs, round->count, NULL);

    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, NULL, "%s", doing);
    }
    for (unsigned i = 0; i < round->count; i++) {
        const struct process_run *job = &round->jobs[i];

        if (job->status != 0) {
            explain(job, detail);
            failures_add(&failures, deploy->config->hosts[round->hosts[i]].name, detail,
                         exit_status(job));
        }
    }
    return failures_end(deploy, &failures, doing);
}

int deploy_check_reached(const struct deploy *deploy, const struct deploy_seen *seen)
{
    struct failures failures = {.count = 0};

    for (unsigned i = 0; i < deploy->config->host_count; i++) {
        if (!seen[i].reached) {
            failures_add(&failures, deploy->config->hosts[i].name, seen[i].error, EXIT_UNREACHABLE);
        }
    }
    return failures_end(deploy, &failures, "looking at the host");
}

static int fail_memory(const struct deploy *deploy, enum qh_err err, const char *doing)
{
    return output_fail(&deploy->cli->output, err, NULL, "%s", doing);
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
        text += text != NULL ? 1 : 0;
    }
}

static void copy_json(const json_t *object, const char *key, char *ret_text, size_t room)
{
    (void)snprintf(ret_text, room, "%s", deploy_json_text(object, key));
}

static void read_node(const char *text, struct deploy_seen *seen)
{
    const char *status = strstr(text, "status=\n");
    json_t *node = status != NULL ? json_loads(status + 8, 0, NULL) : NULL;

    copy_json(node, "state", seen->state, sizeof(seen->state));
    copy_json(node, "node", seen->node, sizeof(seen->node));
    copy_json(node, "cluster_id", seen->cluster_id, sizeof(seen->cluster_id));
    copy_json(node, "cluster", seen->cluster, sizeof(seen->cluster));
    copy_json(node, "version", seen->build, sizeof(seen->build));
    seen->leading = json_is_true(json_object_get(node, "leading"));
    json_decref(node);
}

static void read_seen(const struct process_run *job, struct deploy_seen *seen)
{
    static const char *const configs[] = {"none", "same", "old", "foreign"};
    const char *text = job->out;
    char detail[DEPLOY_DETAIL_ROOM];
    char value[64];

    *seen = (struct deploy_seen){.reached = job->status == 0};
    if (!seen->reached) {
        explain(job, detail);
        (void)snprintf(seen->error, sizeof(seen->error), "%.599s", detail);
        return;
    }
    find_line(text, "config", value, sizeof(value));
    for (unsigned i = 0; i < sizeof(configs) / sizeof(configs[0]); i++) {
        if (strcmp(configs[i], value) == 0) {
            seen->config = (enum deploy_seen_config)i;
        }
    }
    find_line(text, "version", seen->version, sizeof(seen->version));
    find_line(text, "service", seen->service, sizeof(seen->service));
    find_line(text, "former", value, sizeof(value));
    seen->former_build = strcmp(value, "yes") == 0;
    find_line(text, "data", value, sizeof(value));
    seen->has_data = strcmp(value, "yes") == 0;
    find_line(text, "chaos", value, sizeof(value));
    seen->has_chaos = strcmp(value, "yes") == 0;
    find_line(text, "compared", value, sizeof(value));
    seen->compared = value[0] == '-' ? -1 : value[0] == '1' ? 1 : 0;
    read_node(text, seen);
}

int deploy_look(const struct deploy *deploy, const struct deploy_packages *packages,
                struct deploy_seen ret_seen[NODES_MAX])
{
    const struct deploy_variable variables[] = {
        {"version", packages->version}, {"mark", DEPLOY_NODE_MARK}, {NULL, NULL}};
    struct round *round = calloc(1, sizeof(*round));
    enum qh_err err = round != NULL ? QH_OK : QH_ENOMEM;

    for (unsigned i = 0; err == QH_OK && i < deploy->config->host_count; i++) {
        err = round_add(deploy, i, DEPLOY_SCRIPT_LOOK, variables, true, round);
    }
    if (err == QH_OK) {
        err = process_run_all(round->jobs, round->count, NULL);
    }
    for (unsigned i = 0; err == QH_OK && i < round->count; i++) {
        read_seen(&round->jobs[i], &ret_seen[i]);
    }
    if (round != NULL) {
        round_free(round);
    }
    return err == QH_OK ? EXIT_DONE : fail_memory(deploy, err, "looking at the hosts");
}

/* ---- installing and starting ---- */

/* Format the files as "NAME SIZE NAME SIZE". Names have no blanks. */
static void list_files(const struct deploy_packages *packages, char *ret_text, size_t room)
{
    size_t at = 0;

    ret_text[0] = '\0';
    for (unsigned i = 0; i < packages->count && at < room; i++) {
        at += (size_t)snprintf(ret_text + at, room - at, "%s %zu ", packages->files[i].name,
                               packages->files[i].size);
    }
}

int deploy_install(const struct deploy *deploy, const struct deploy_packages *packages, bool back,
                   const bool chosen[NODES_MAX])
{
    char files[DEPLOY_PACKAGES_MAX * (DEPLOY_PACKAGE_NAME_MAX + 32u)];
    const struct deploy_variable variables[] = {{"files", files},
                                                {"back", back ? "yes" : "no"},
                                                {"chaos", deploy->config->chaos ? "yes" : "no"},
                                                {NULL, NULL}};
    struct round *round = calloc(1, sizeof(*round));
    enum qh_err err = round != NULL ? QH_OK : QH_ENOMEM;
    int status;

    list_files(packages, files, sizeof(files));
    for (unsigned i = 0; err == QH_OK && i < deploy->config->host_count; i++) {
        if (!chosen[i]) {
            continue;
        }
        err = round_add(deploy, i, DEPLOY_SCRIPT_INSTALL, variables, false, round);
        for (unsigned k = 0; err == QH_OK && k < packages->count; k++) {
            struct process_run *job = &round->jobs[round->count - 1];

            job->inputs[job->input_count++] = (struct process_input){
                .fd = packages->files[k].fd, .size = packages->files[k].size};
        }
    }
    status = err == QH_OK ? round_run(deploy, round, "installing the packages")
                          : fail_memory(deploy, err, "installing the packages");
    if (round != NULL) {
        round_free(round);
    }
    return status;
}

int deploy_start(const struct deploy *deploy, const bool chosen[NODES_MAX],
                 const bool configs[NODES_MAX])
{
    struct round *round = calloc(1, sizeof(*round));
    enum qh_err err = round != NULL ? QH_OK : QH_ENOMEM;
    int status;

    for (unsigned i = 0; err == QH_OK && i < deploy->config->host_count; i++) {
        const struct deploy_variable variables[] = {{"write", configs[i] ? "yes" : "no"},
                                                    {NULL, NULL}};

        if (chosen[i]) {
            err = round_add(deploy, i, DEPLOY_SCRIPT_START, variables, configs[i], round);
        }
    }
    status = err == QH_OK ? round_run(deploy, round, "starting the node")
                          : fail_memory(deploy, err, "starting the node");
    if (round != NULL) {
        round_free(round);
    }
    return status;
}

/* ---- the first node ---- */

/* Listen on a socket in a new folder that only this user can enter. */
static QH_RESULT listen_at(char *folder, struct sockaddr_un *address, int *ret_fd)
{
    int fd;

    if (mkdtemp(folder) == NULL) {
        return QH_ESYSTEM;
    }
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    (void)snprintf(address->sun_path, sizeof(address->sun_path), "%s/control", folder);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (const struct sockaddr *)address, sizeof(*address)) != 0 ||
        listen(fd, 4) != 0) {
        if (fd >= 0) {
            (void)close(fd);
        }
        (void)rmdir(folder);
        return QH_ESYSTEM;
    }
    *ret_fd = fd;
    return QH_OK;
}

/* Run `quadhsm node init` locally, on a socket that ssh relays to the node's control socket. */
static int run_init(struct deploy *deploy, unsigned index, const char *socket_path, int fd)
{
    const struct deploy_config *config = deploy->config;
    const struct deploy_host *host = &config->hosts[index];
    struct deploy_remote remote = {.script = NULL};
    const char *const words[] = {"quadhsm", "deploy", "relay", NULL};
    struct arguments relay;
    const struct process_listener listener = {.fd = fd, .arguments = relay.list};
    char detail[DEPLOY_DETAIL_ROOM];
    struct process_run job = {
        .arguments.list = {"/proc/self/exe", "node", "init", "--control", socket_path, "--cluster",
                           config->cluster, "--admin", config->admin, "--out", deploy->folder,
                           "--password-file", "/dev/stdin", "--json", NULL},
        .inputs = {{.base = secret_view(deploy->password), .size = secret_size(deploy->password)},
                   {.base = "\n", .size = 1}},
        .input_count = 2,
    };
    enum qh_err err;
    int status;

    err = deploy_remote_command(host, words, &remote, &relay);
    if (err == QH_OK) {
        err = process_run_all(&job, 1, &listener);
    }
    deploy_remote_free(&remote);
    status = job.status;
    if (err != QH_OK) {
        status = output_fail(&deploy->cli->output, err, NULL, "making the cluster");
    } else if (status != EXIT_DONE) {
        deploy_job_detail(&job, detail);
        status = deploy_fail(deploy, status, detail, "%s: making the cluster failed", host->name);
    }
    process_run_close(&job);
    return status;
}

int deploy_init(struct deploy *deploy, unsigned index)
{
    char folder[] = "/tmp/quadhsm.XXXXXX";
    struct sockaddr_un address;
    int fd = -1;
    int status;
    enum qh_err err = listen_at(folder, &address, &fd);

    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, strerror(errno), "making a socket in /tmp");
    }
    deploy_remove_leftover(deploy->folder);
    status = run_init(deploy, index, address.sun_path, fd);
    (void)close(fd);
    (void)unlink(address.sun_path);
    (void)rmdir(folder);
    return status;
}

/* ---- the others ---- */

/* The token goes from one command to the other, and is wiped. */
static int send_token(struct deploy *deploy, unsigned index, const struct process_run *token)
{
    struct round *round = calloc(1, sizeof(*round));
    enum qh_err err = round != NULL ? QH_OK : QH_ENOMEM;
    int status;

    if (err == QH_OK) {
        err = round_add(deploy, index, DEPLOY_SCRIPT_JOIN, NULL, false, round);
    }
    if (err == QH_OK) {
        round->jobs[0].inputs[round->jobs[0].input_count++] =
            (struct process_input){.base = token->out, .size = token->out_size};
    }
    status = err == QH_OK ? round_run(deploy, round, "joining the cluster")
                          : fail_memory(deploy, err, "joining the cluster");
    if (round != NULL) {
        round_free(round);
    }
    return status;
}

int deploy_join(struct deploy *deploy, unsigned index)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    const char *const arguments[] = {"cluster", "token",
                                     host->kind == NODE_KIND_WITNESS ? "--witness" : NULL, NULL};
    char detail[DEPLOY_DETAIL_ROOM];
    struct process_run job;
    enum qh_err err;
    int status;

    deploy_command_prepare(deploy, true, arguments, &job);
    err = process_run_all(&job, 1, NULL);
    status = job.status;
    if (err != QH_OK) {
        status = output_fail(&deploy->cli->output, err, NULL, "making a token");
    } else if (status != EXIT_DONE || job.out_size == 0) {
        deploy_job_detail(&job, detail);
        status = deploy_fail(deploy, status != EXIT_DONE ? status : EXIT_FAILED, detail,
                             "%s: making a token failed", host->name);
    } else {
        status = send_token(deploy, index, &job);
    }
    process_run_close(&job);
    return status;
}
