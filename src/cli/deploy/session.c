/* Begins and ends a run, and reports its errors. See session.h. */
#include "cli/deploy/session.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/resolver.h"
#include "cli/deploy/rules.h"
#include "config/client_config.h"

#define WHAT_ROOM DEPLOY_NOTE_ROOM
#define SEPARATORS ", \t"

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

void deploy_split_names(const char *text, json_t *names)
{
    for (text += strspn(text, SEPARATORS); *text != '\0'; text += strspn(text, SEPARATORS)) {
        size_t length = strcspn(text, SEPARATORS);

        (void)json_array_append_new(names, json_stringn_nocheck(text, length));
        text += length;
    }
}

json_t *deploy_option_names(const struct cli *cli, const char *option, bool splits)
{
    json_t *names = json_array();
    const char *text;

    for (unsigned i = 0; options_maybe_given(&cli->options, option) &&
                         (text = options_many(&cli->options, option, i)) != NULL;
         i++) {
        if (splits) {
            deploy_split_names(text, names);
        } else {
            deploy_names_set(names, text, true);
        }
    }
    return names;
}

static int read_goal(struct deploy *deploy, enum deploy_kind kind)
{
    const struct options *options = &deploy->cli->options;
    const char *members = options_maybe_text(options, "members");
    struct deploy_goal *goal = &deploy->goal;

    *goal = (struct deploy_goal){
        .kind = kind,
        .file = options_argument(options, 0),
        .names = deploy_option_names(deploy->cli, kind == DEPLOY_RESEAL ? "stolen" : "keep",
                                     kind != DEPLOY_RESEAL),
        .revoked = deploy_option_names(deploy->cli, "revoke", false),
        .source = kind == DEPLOY_RESTORE ? options_argument(options, 1)
                                         : options_maybe_text(options, "backup"),
        .aborts = options_maybe_given(options, "abort"),
        .continues = options_maybe_given(options, "continue"),
        .back = options_maybe_given(options, "back"),
        .hold = options_maybe_given(options, "hold"),
        .names_packages = options_maybe_given(options, "packages"),
        .theft = options_maybe_given(options, "stolen") || options_maybe_given(options, "exposed"),
        .own_authority = options_maybe_given(options, "ca-cert"),
        .names_client = options_maybe_given(options, "config"),
        .members = members == NULL                 ? MEMBERS_UNKNOWN
                   : strcmp(members, "allow") == 0 ? MEMBERS_ALLOWED
                                                   : MEMBERS_DENIED,
    };
    for (unsigned i = 1; kind != DEPLOY_RESTORE && i < options->argument_count; i++) {
        deploy_names_set(goal->names, options_argument(options, i), true);
    }
    return goal->members != MEMBERS_DENIED ||
                   (kind == DEPLOY_RESEAL && strcmp(members, "deny") == 0)
               ? EXIT_DONE
               : output_misuse(&deploy->cli->output, "--members is allow%s",
                               kind == DEPLOY_RESEAL ? " or deny" : ", or is left out");
}

static int open_session(struct deploy *deploy)
{
    struct cli *cli = deploy->cli;
    const char *avoided = getenv(CLIENT_CONFIG_AVOID);
    MEMORY_SCOPED char *error = NULL;
    enum qh_err err = deploy_config_load(deploy->goal.file, &deploy->config, &error);

    if (err == QH_OK) {
        err = deploy_rules_read(deploy->goal.file, deploy->config, &error);
    }
    if (err != QH_OK) {
        return output_fail(&cli->output, err, error, "reading the cluster's description");
    }
    deploy_listen_choose(deploy->config);
    deploy->world.config = deploy->config;
    deploy->world.version = deploy->packages.version;
    deploy->avoided = strdup(avoided != NULL ? avoided : "");
    deploy->folder = cli_path(deploy->config->output, deploy->config->admin);
    deploy->client = deploy->goal.names_client ? strdup(options_text(&cli->options, "config"))
                                               : cli_path(deploy->folder, "client.yaml");
    if (deploy->client == NULL || deploy->folder == NULL || deploy->avoided == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "starting");
    }
    deploy->link = (struct cli){
        .options = cli->options,
        .output = {
            .out = cli->output.out, .err = cli->output.err, .json = true, .fault = &deploy->fault}};
    options_supply(&deploy->link.options, "config", deploy->client);
    return deploy_stolen_load(deploy, !options_maybe_given(&cli->options, "offline"));
}

static void close_session(struct deploy *deploy)
{
    json_t *const lists[] = {deploy->goal.names, deploy->goal.revoked, deploy->approvals,
                             deploy->left_out,   deploy->uncarried,    deploy->steps,
                             deploy->notes,      deploy->result};

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        json_decref(lists[i]);
    }
    for (unsigned i = 0; i < deploy->pin_count; i++) {
        secret_free(deploy->pins[i].secret);
    }
    deploy_observe_close(deploy);
    deploy_link_close(deploy, true);
    deploy_ssh_pool_close(&deploy->pool);
    deploy_job_close(&deploy->world.job);
    deploy_packages_close(&deploy->packages);
    deploy_config_free(deploy->config);
    login_person_close(&deploy->officer);
    backup_input_close(&deploy->backup);
    reseal_job_close(&deploy->reseal);
    buffer_free(&deploy->authority);
    secret_free(deploy->shares);
    secret_free(deploy->recovery);
    secret_free(deploy->password);
    free(deploy->avoided);
    free(deploy->folder);
    free(deploy->client);
}

int deploy_session(struct cli *cli, enum deploy_kind kind, int (*run)(struct deploy *deploy))
{
    MEMORY_SCOPED struct deploy *deploy = calloc(1, sizeof *deploy);
    int status;

    if (deploy == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "starting");
    }
    cli->output.local = true; /* for the hints of errors */
    deploy->cli = cli;
    deploy->world.job = deploy_job_empty();
    deploy->backup.fd = deploy->backup.copy = -1;
    deploy->approvals = json_array();
    deploy->left_out = json_array();
    deploy->uncarried = json_array();
    deploy->steps = json_array();
    deploy->notes = json_array();
    deploy->result = json_pack("{s:[]}", "old_data");
    status = read_goal(deploy, kind);
    if (status == EXIT_DONE) {
        status = open_session(deploy);
    }
    if (status == EXIT_DONE) {
        status = run(deploy);
    }
    close_session(deploy);
    return status;
}

const char *deploy_unknown_name(const struct deploy *deploy, bool regions, bool gateways)
{
    const char *name;

    for (size_t i = 0; (name = deploy_names_at(deploy->goal.names, i)) != NULL; i++) {
        JSON_SCOPED json_t *one = json_pack("[o]", cli_json_text(name));

        if (deploy_world_nodes(deploy->config, one, regions) == 0 &&
            (!gateways || deploy_world_gateways(deploy->config, one) == 0)) {
            break;
        }
    }
    return name;
}

int deploy_refuse_name(const struct deploy *deploy, const char *name, const char *lacks)
{
    if (deploy_names_has(deploy->left_out, name)) {
        return deploy_fail(deploy, EXIT_FAILED, "give its successor a new name and address",
                           "%s is stolen, and is never contacted", name);
    }
    return output_misuse(&deploy->cli->output, "%s %s %s", deploy->goal.file, lacks, name);
}

QH_RESULT deploy_try_packages(struct deploy *deploy, char ret_error[DEPLOY_NOTE_ROOM])
{
    const char *given =
        options_maybe_text(&deploy->cli->options, deploy->goal.back ? "back" : "packages");
    const char *folder = given != NULL || deploy->goal.kind == DEPLOY_RESTART || deploy->goal.aborts
                             ? given
                             : deploy->config->packages;
    enum qh_err err;

    if (folder == NULL) {
        return QH_OK;
    }
    /* An older build has quadhsm-chaos in the package quadhsm, so --back does not need the file. */
    err = deploy_packages_open(folder, deploy->config->chaos && !deploy->goal.back,
                               &deploy->packages, ret_error);
    if (err == QH_OK && deploy->config->release_key != NULL) {
        err = deploy_packages_verify(&deploy->packages, folder, deploy->config->release_key,
                                     ret_error);
    }
    if (err != QH_OK && given == NULL && deploy->goal.kind != DEPLOY_APPLY &&
        deploy->goal.kind != DEPLOY_UPGRADE) {
        (void)text_append(ret_error, DEPLOY_NOTE_ROOM,
                          ". If no host needs an installation, you can remove the line packages: "
                          "from the file");
    }
    return err;
}

int deploy_open_packages(struct deploy *deploy)
{
    char error[DEPLOY_NOTE_ROOM];
    enum qh_err err = deploy_try_packages(deploy, error);

    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, error, "opening the packages");
    }
    deploy->goal.has_chaos = deploy_packages_has(&deploy->packages, "quadhsm-chaos");
    return EXIT_DONE;
}

bool deploy_has_user(const struct deploy *deploy)
{
    return cli_given(deploy->cli, "user") || cli_given(deploy->cli, "user-key");
}

int deploy_need_client(const struct deploy *deploy)
{
    if (file_exists(deploy->client)) {
        return EXIT_DONE;
    }
    return deploy_fail(deploy, EXIT_FAILED,
                       "name the client.yaml of an administrator with --config", "%s is not there",
                       deploy->client);
}

int deploy_read_text(const struct deploy *deploy, const char *path, char **ret_text)
{
    SCOPED(buffer_free) struct buffer file = {NULL, 0};
    enum qh_err err = path != NULL ? file_read(path, DEPLOY_FILE_SIZE_MAX, &file) : QH_OK;

    *ret_text = strndup(file.base != NULL ? (const char *)file.base : "", file.size);
    if (file.base != NULL) {
        explicit_bzero(file.base, file.size);
    }
    err = err == QH_OK && *ret_text == NULL ? QH_ENOMEM : err;
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&deploy->cli->output, err, NULL, "reading %s",
                                      path != NULL ? path : "a file");
}

void deploy_fingerprint_der(struct bytes der, char ret_text[DEPLOY_FINGERPRINT_ROOM])
{
    uint8_t hash[FINGERPRINT_SIZE];

    cli_hex(hash, pki_fingerprint(der, hash) == QH_OK ? sizeof hash : 0, ret_text,
            DEPLOY_FINGERPRINT_ROOM);
}

void deploy_fingerprint(const char *path, char ret_text[DEPLOY_FINGERPRINT_ROOM])
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    SCOPED(buffer_free) struct buffer der = {NULL, 0};

    ret_text[0] = '\0';
    if (file_read(path, DEPLOY_FILE_SIZE_MAX, &pem) == QH_OK &&
        pki_cert_from_pem(buffer_bytes(pem), &der) == QH_OK) {
        deploy_fingerprint_der(buffer_bytes(der), ret_text);
    }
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
    return deploy_report(deploy, status, status == EXIT_UNREACHABLE ? QH_ECONN : QH_EREFUSED,
                         detail, what);
}
