/* Provides the helpers that the `quadhsm deploy` commands share. See session.h. */
#include "cli/deploy/session.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/os/file.h"
#include "base/resolver.h"
#include "base/text.h"
#include "cli/deploy/rules.h"
#include "cli/deploy/stolen.h"

#define WHAT_ROOM 600u

/* ---- the file ---- */

/* A loopback address says nothing about how other machines reach the host. */
static bool has_only_ipv4(const char *name)
{
    struct resolver_answer answer;
    bool ipv4 = false;

    resolver_peek(name, 0, &answer);
    for (unsigned i = 0; i < answer.count; i++) {
        if (socket_address_is_loopback(&answer.addresses[i])) {
            continue;
        }
        if (socket_address_is_ipv6(&answer.addresses[i])) {
            return false;
        }
        ipv4 = true;
    }
    return ipv4;
}

void deploy_listen_choose(struct deploy_config *config)
{
    uint64_t until_ms = clock_monotonic_ms() + RESOLVER_LATE_MS;

    for (unsigned i = 0; i < config->host_count; i++) {
        if (config->hosts[i].listens_anywhere) {
            resolver_start(config->hosts[i].address);
        }
    }
    for (unsigned i = 0; i < config->host_count; i++) {
        struct deploy_host *host = &config->hosts[i];

        resolver_wait(host->address, until_ms);
        if (host->listens_anywhere && has_only_ipv4(host->address)) {
            config_host_copy("0.0.0.0", host->listen);
        }
    }
}

int deploy_session(struct cli *cli, int (*run)(struct deploy *deploy))
{
    const char *client = options_text(&cli->options, "config");
    struct deploy deploy = {.cli = cli, .result = json_pack("{s:[]}", "old_data")};
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err =
        deploy_config_load(options_argument(&cli->options, 0), &deploy.config, &error);
    int status;

    cli->output.local = true; /* for the hints of errors */
    if (err == QH_OK) {
        err = deploy_rules_read(options_argument(&cli->options, 0), deploy.config, &error);
    }
    if (err == QH_OK) {
        deploy_listen_choose(deploy.config);
        deploy.folder = cli_path(deploy.config->output, deploy.config->admin);
        deploy.client = client != NULL ? strdup(client) : cli_path(deploy.folder, "client.yaml");
        deploy.mark = cli_path(deploy.config->output, "drained-by-deploy");
        if (deploy.folder == NULL || deploy.client == NULL || deploy.mark == NULL) {
            err = QH_ENOMEM;
        }
    }
    status = err == QH_OK
                 ? deploy_stolen_load(cli, deploy.config, &deploy.stolen)
                 : output_fail(&cli->output, err, error, "reading the cluster's description");
    if (status == EXIT_DONE) {
        status = run(&deploy);
    }
    json_decref(deploy.stolen);
    deploy_packages_close(&deploy.packages);
    deploy_config_free(deploy.config);
    secret_free(deploy.password);
    for (unsigned i = 0; i < deploy.pin_count; i++) {
        secret_free(deploy.pins[i].secret);
    }
    json_decref(deploy.result);
    free(deploy.folder);
    free(deploy.client);
    free(deploy.mark);
    return status;
}

const char *deploy_packages_folder(const struct deploy *deploy)
{
    const char *folder = options_text(&deploy->cli->options, deploy->back ? "back" : "packages");

    return folder != NULL ? folder : deploy->config->packages;
}

int deploy_open_packages(struct deploy *deploy)
{
    const char *folder = deploy_packages_folder(deploy);
    char error[DEPLOY_PACKAGES_ERROR_ROOM];
    /* An older build has quadhsm-chaos in the package quadhsm, so --back does not need the file. */
    bool chaos = deploy->config->chaos && !deploy->back;
    enum qh_err err =
        folder != NULL ? deploy_packages_open(folder, chaos, &deploy->packages, error) : QH_OK;

    return err == QH_OK ? EXIT_DONE
                        : output_fail(&deploy->cli->output, err, error, "opening the packages");
}

bool deploy_has_user(const struct deploy *deploy)
{
    return cli_given(deploy->cli, "user") || cli_given(deploy->cli, "user-key");
}

bool deploy_has_client(const struct deploy *deploy)
{
    return access(deploy->client, F_OK) == 0;
}

int deploy_need_client(const struct deploy *deploy)
{
    if (deploy_has_client(deploy)) {
        return EXIT_DONE;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "name the client.yaml of an administrator with --config", "%s is not there",
                       deploy->client);
}

int deploy_ask_password(struct deploy *deploy, bool fresh)
{
    struct cli *cli = deploy->cli;
    int status;

    if (deploy->asked) {
        return EXIT_DONE;
    }
    if (fresh && deploy_has_user(deploy)) {
        return output_misuse(&cli->output,
                             "a new cluster has no users yet: leave --user and --user-key out, and "
                             "name the officers in the file");
    }
    status = fresh ? cli_password(cli, "password-file", "new password of the security officer",
                                  true, PASSWORD_SIZE_MIN, &deploy->password)
                   : cli_login_secret(cli, &deploy->password);
    deploy->asked = status == EXIT_DONE;
    return status;
}

static const char *generation_path(const struct deploy *deploy, char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s.generation", deploy->client);
    return ret_path;
}

uint64_t deploy_known_generation(const struct deploy *deploy)
{
    char path[PATH_MAX], line[32];

    return file_read_line(generation_path(deploy, path), line, sizeof line)
               ? strtoull(line, NULL, 10)
               : 0;
}

void deploy_note_generation(const struct deploy *deploy, uint64_t generation)
{
    char path[PATH_MAX], line[32];

    (void)snprintf(line, sizeof line, "%" PRIu64 "\n", generation);
    if (generation > 1 && generation > deploy_known_generation(deploy) &&
        file_replace(generation_path(deploy, path), text_bytes(line)) != QH_OK) {
        output_say(&deploy->cli->output, "note: %s cannot be written", path);
    }
}

void deploy_remove_leftover(const char *folder)
{
    MEMORY_SCOPED char *key = cli_path(folder, "client.key");
    MEMORY_SCOPED char *certificate = cli_path(folder, "client.crt");

    if (key != NULL && certificate != NULL && access(certificate, F_OK) != 0) {
        (void)unlink(key);
    }
}

/* ---- errors ---- */

/* Warnings may surround the object. Owns: json_decref(). */
static json_t *error_of(const struct process_run *job)
{
    const char *start = job->err[0] == '{' ? job->err : strstr(job->err, "\n{");
    JSON_SCOPED json_t *object =
        start != NULL ? json_loads(start, JSON_DISABLE_EOF_CHECK, NULL) : NULL;

    return json_incref(json_object_get(object, "error"));
}

bool deploy_job_has_error(const struct process_run *job, enum qh_err err)
{
    JSON_SCOPED json_t *error = error_of(job);

    return strcmp(cli_json_field_text(error, "code"), err_name(err)) == 0;
}

bool deploy_job_has_reason(const struct process_run *job, enum detail_reason reason)
{
    JSON_SCOPED json_t *error = error_of(job);

    return strcmp(cli_json_field_text(error, "reason"), detail_reason_name(reason)) == 0;
}

static enum qh_err code_of(int status)
{
    return status == EXIT_UNREACHABLE ? QH_ECONN : QH_EREFUSED;
}

int deploy_report(const struct deploy *deploy, int status, enum qh_err code, const char *detail,
                  const char *what)
{
    const struct output *output = &deploy->cli->output;
    char safe[WHAT_ROOM];

    output_safe(what, strlen(what), safe, sizeof(safe));
    if (output->json) {
        output_error_json(output,
                          json_pack("{s:s, s:s, s:s, s:o, s:s, s:i}", "code", err_name(code),
                                    "what", safe, "message", "deploying failed", "detail",
                                    cli_json_text(detail), "hint", "", "exit_status", status));
        return status;
    }
    (void)fprintf(output->err, "quadhsm: %s\n", safe);
    output_detail(output, detail);
    return status;
}

int deploy_fail(const struct deploy *deploy, int status, const char *detail, const char *format,
                ...)
{
    char what[WHAT_ROOM];

    TEXT_FORMAT(what, sizeof(what), format);
    return deploy_report(deploy, status, code_of(status), detail, what);
}

enum node_kind deploy_json_kind(const json_t *node)
{
    return json_is_true(json_object_get(node, "spare"))
               ? NODE_KIND_SPARE
               : node_kind_from_name(cli_json_field_text(node, "role"));
}

bool deploy_json_has(const json_t *list, const char *text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));

        if (item != NULL && strcmp(item, text) == 0) {
            return true;
        }
    }
    return false;
}

const json_t *deploy_json_find(const json_t *list, const char *key, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);

        if (strcmp(cli_json_field_text(item, key), name) == 0) {
            return item;
        }
    }
    return NULL;
}

/* ssh ends its own lines with \r\n. */
static void remove_returns(char *text)
{
    size_t at = 0;

    for (size_t i = 0; text[i] != '\0'; i++) {
        if (text[i] != '\r') {
            text[at++] = text[i];
        }
    }
    text[at] = '\0';
}

void deploy_job_detail(const struct process_run *job, char ret_text[DEPLOY_DETAIL_ROOM])
{
    JSON_SCOPED json_t *object = json_loads(job->err, 0, NULL);
    const json_t *error = json_object_get(object, "error");
    const char *detail = cli_json_field_text(error, "detail");
    const char *text = job->err;

    if (error != NULL) {
        (void)snprintf(ret_text, DEPLOY_DETAIL_ROOM, "%s: %s\n%s",
                       cli_json_field_text(error, "what"), cli_json_field_text(error, "message"),
                       detail[0] != '\0' ? detail : cli_json_field_text(error, "hint"));
    } else {
        text += strncmp(text, "quadhsm: ", 9) == 0 ? 9 : 0;
        (void)snprintf(ret_text, DEPLOY_DETAIL_ROOM, "%s", text);
    }
    remove_returns(ret_text);
    if (ret_text[0] == '\0') {
        (void)snprintf(ret_text, DEPLOY_DETAIL_ROOM, "it ended with exit status %d", job->status);
    }
}

int deploy_job_status(const struct deploy *deploy, enum qh_err err, const struct process_run *job,
                      const char *host, const char *doing)
{
    char detail[DEPLOY_DETAIL_ROOM], what[WHAT_ROOM];

    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, NULL, "%s", doing);
    }
    if (job->status == EXIT_DONE) {
        return EXIT_DONE;
    }
    deploy_job_detail(job, detail);
    (void)snprintf(what, sizeof(what), "%s%s%s failed", host != NULL ? host : "",
                   host != NULL ? ": " : "", doing);
    err = deploy_job_has_error(job, QH_EAPPROVAL) ? QH_EAPPROVAL : code_of(job->status);
    if (err == QH_EAPPROVAL && deploy->approvals != NULL &&
        json_array_append_new(deploy->approvals, error_of(job)) == 0) {
        return DEPLOY_WAITS;
    }
    return deploy_report(deploy, job->status, err, detail, what);
}

/* ---- this program's own commands ---- */

void deploy_job_secret(struct process_run *job, const char *option, const struct secret *secret)
{
    arguments_add_option(&job->arguments, option, "/dev/stdin");
    job->inputs[0] =
        (struct process_input){.base = secret_view(secret), .size = secret_size(secret)};
    /* A newline at the end does not count, and the password may end with one. */
    job->inputs[1] = (struct process_input){.base = "\n", .size = 1};
    job->input_count = 2;
}

void deploy_job_login(const struct deploy *deploy, struct process_run *job)
{
    static const char *const names[] = {"--user", "--user-key", "--user-module"};

    QH_ASSERT(deploy->asked);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const char *value = options_text(&deploy->cli->options, names[i] + strlen("--"));

        arguments_add_option(&job->arguments, names[i], value);
    }
    if (deploy->password != NULL) {
        deploy_job_secret(job, "--password-file", deploy->password);
    }
}

QH_RESULT deploy_command_run(const struct deploy *deploy, bool officer,
                             const char *const *arguments, struct process_run *ret_job)
{
    *ret_job = (struct process_run){.arguments.list = {"/proc/self/exe", arguments[0], arguments[1],
                                                       "--config", deploy->client}};
    if (officer) {
        deploy_job_login(deploy, ret_job);
    }
    arguments_add_all(&ret_job->arguments, arguments + 2);
    return process_run_all(ret_job, 1, NULL);
}

int deploy_command(struct deploy *deploy, bool officer, const char *const *arguments,
                   const char *doing, json_t **ret_answer)
{
    SCOPED(process_run_close) struct process_run job = {.out = NULL};
    enum qh_err err = deploy_command_run(deploy, officer, arguments, &job);
    int status = deploy_job_status(deploy, err, &job, NULL, doing);

    if (status == EXIT_DONE && ret_answer != NULL) {
        *ret_answer = json_loads(job.out, 0, NULL);
        if (*ret_answer == NULL) {
            status = deploy_fail(deploy, EXIT_FAILED, "its answer is not JSON", "%s failed", doing);
        }
    }
    return status;
}

const json_t *deploy_json_officer(const json_t *users, const char *name)
{
    for (size_t i = 0; i < json_array_size(users); i++) {
        const json_t *user = json_array_get(users, i);

        if (strcmp(cli_json_field_text(user, "name"), name) == 0 &&
            strcmp(cli_json_field_text(user, "role"), "so") == 0) {
            return user;
        }
    }
    return NULL;
}

/* Access to all partitions is one entry without a name. */
static const json_t *find_access(const json_t *client, const char *partition)
{
    const json_t *list = json_object_get(client, "access"), *first = json_array_get(list, 0);

    return json_is_null(json_object_get(first, "partition"))
               ? first
               : deploy_json_find(list, "partition", partition);
}

unsigned deploy_json_roles(const json_t *client, const char *partition)
{
    const json_t *names = json_object_get(find_access(client, partition), "roles");
    unsigned roles = 0;

    for (unsigned i = 0; i < DEPLOY_ROLES; i++) {
        roles |= deploy_json_has(names, deploy_role_names[i]) ? 1u << i : 0;
    }
    return roles;
}
