/* Founds and restores clusters, and joins nodes. See members.h. */
#include "cli/deploy/members.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/os/fd.h"
#include "base/os/staged.h"
#include "cli/deploy/scripts.h"
#include "hsm/join_token.h"

/* Red Hat's sudo does not search the folder of the tarball's command. */
#define RELAY_PATH "PATH=/usr/local/bin:/usr/sbin:/usr/bin"

/* ---- the first client ---- */

/* Run @job here, while ssh relays the connections of the socket @fd to the node's control socket.
 */
static int run_relayed(const struct deploy *deploy, const struct deploy_host *host, int fd,
                       struct process_run *job, const char *doing)
{
    SCOPED(deploy_remote_free) struct deploy_remote remote = {.script = NULL};
    const char *const words[] = {"env", RELAY_PATH, "quadhsm", "deploy", "relay", NULL};
    struct arguments relay;
    const struct process_listener listener = {.fd = fd, .arguments = relay.list};
    enum qh_err err = deploy_remote_command(host, words, &remote, &relay);

    if (err == QH_OK) {
        err = process_run_all(job, 1, &listener);
    }
    return deploy_job_status(deploy, err, job, host->name, doing);
}

/* Run the command @words, which writes the first client's folder. Its socket is in a new folder
 * that only this user can enter. */
static int make_client(const struct deploy *deploy, unsigned index, const char *const *words,
                       const char *doing)
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    char folder[] = "/tmp/quadhsm.XXXXXX";
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    SCOPED(process_run_close)
    struct process_run job = {.arguments.list = {"/proc/self/exe", words[0], words[1], "--json",
                                                 "--control", address.sun_path, "--out",
                                                 deploy->folder}};
    FD_SCOPED int fd = -1;
    int status = deploy_check_quiet(deploy, host, doing); /* The relay takes all output of ssh. */

    if (status != EXIT_DONE) {
        return status;
    }
    if (mkdtemp(folder) == NULL) {
        return output_fail(&deploy->cli->output, QH_ESYSTEM, strerror(errno), "making %s", folder);
    }
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s/control", folder);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
        listen(fd, 4) != 0) {
        status = output_fail(&deploy->cli->output, QH_ESYSTEM, strerror(errno),
                             "making a socket in /tmp");
    } else {
        (void)staged_make_folders(deploy->config->output);
        deploy_remove_leftover(deploy->folder);
        deploy_job_login(deploy, &job);
        arguments_add_all(&job.arguments, words + 2);
        status = run_relayed(deploy, host, fd, &job, doing);
    }
    (void)unlink(address.sun_path);
    (void)rmdir(folder);
    return status;
}

int deploy_init(struct deploy *deploy, unsigned index)
{
    const struct deploy_config *config = deploy->config;
    const char *const words[] = {"node",    "init",        "--cluster", config->cluster,
                                 "--admin", config->admin, NULL};

    return make_client(deploy, index, words, "making the cluster");
}

int deploy_enroll_admin(struct deploy *deploy, unsigned index)
{
    const char *const words[] = {"client", "enroll", "--admin", "--", deploy->config->admin, NULL};

    return make_client(deploy, index, words, "enrolling the administrator");
}

/* ---- restoring ---- */

int deploy_restore(struct deploy *deploy, unsigned index, struct backup_input *input,
                   const char *public_key)
{
    static const char doing[] = "restoring the backup";
    char size[24], path[BACKUP_INPUT_PATH_ROOM];
    const struct deploy_variable variables[] = {
        {"size", size}, {"public_key", public_key != NULL ? public_key : ""}, {NULL, NULL}};
    struct process_input inputs[2] = {[1].fd = input->copy >= 0 ? input->copy : input->fd};
    SECRET_SCOPED struct secret *secret = NULL;
    struct stat file;
    enum qh_err err =
        fstat(inputs[1].fd, &file) == 0 ? backup_input_hand_over(input, path) : QH_ESYSTEM;

    if (err == QH_OK) {
        err = recovery_write(input->secret, &secret);
    }
    if (err != QH_OK) {
        return output_fail(&deploy->cli->output, err, NULL, doing);
    }
    inputs[0] = (struct process_input){.base = secret_view(secret), .size = secret_size(secret)};
    inputs[1].size = (size_t)file.st_size;
    (void)snprintf(size, sizeof size, "%zu", inputs[0].size);
    return deploy_script_feed(deploy, &deploy->config->hosts[index], deploy_script_restore,
                              variables, inputs, 2, doing);
}

/* ---- joining ---- */

/* With @bound, only this host's node can use the token. */
static QH_RESULT run_token(struct deploy *deploy, const struct deploy_host *host, bool bound,
                           struct process_run *ret_token)
{
    struct arguments arguments = {.list = {"cluster", "token", "--json"}};

    if (host->kind == NODE_KIND_WITNESS) {
        arguments_add(&arguments, "--witness");
    } else if (host->kind == NODE_KIND_REPLICA) {
        arguments_add(&arguments, "--replica");
    }
    arguments_add_option(&arguments, "--node", bound ? host->name : NULL);
    return deploy_command_run(deploy, true, arguments.list, ret_token);
}

/* The token goes from one command to the other, and is wiped. */
int deploy_join(struct deploy *deploy, unsigned index, bool replaces,
                int (*prepare)(struct deploy *deploy, unsigned index))
{
    const struct deploy_host *host = &deploy->config->hosts[index];
    SCOPED(process_run_close) struct process_run token = {.out = NULL};
    SECRET_SCOPED struct secret *text = NULL;
    const char *const replace[] = {"node", "replace", "--json", "--yes", "--", host->name, NULL};
    enum qh_err err = replaces ? deploy_command_run(deploy, true, replace, &token)
                               : run_token(deploy, host, true, &token);
    int status;

    /* A cluster with older nodes makes only tokens for any node. */
    if (err == QH_OK && token.status != 0 && !replaces &&
        deploy_job_has_reason(&token, DETAIL_REASON_UPGRADE_NEEDED)) {
        process_run_close(&token);
        err = run_token(deploy, host, false, &token);
    }
    status = deploy_job_status(deploy, err, &token, host->name, "making a token");
    /* A JSON parser would leave copies of the token in memory. */
    if (status == EXIT_DONE &&
        join_token_find((struct bytes){(const uint8_t *)token.out, token.out_size}, &text) !=
            QH_OK) {
        status = deploy_fail(deploy, EXIT_FAILED, "its answer has no token",
                             "%s: making a token failed", host->name);
    }
    if (status == EXIT_DONE && prepare != NULL) {
        status = prepare(deploy, index);
    }
    if (status == EXIT_DONE) {
        const struct process_input input = {
            .base = secret_view(text),
            .size = strnlen((const char *)secret_view(text), secret_size(text))};

        status = deploy_script_feed(deploy, host, deploy_script_join, NULL, &input, 1,
                                    "joining the cluster");
    }
    return status;
}
