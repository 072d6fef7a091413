/* Examines, revokes and enrolls the clients of gateways. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/staged.h"
#include "cli/deploy/endpoints.h"
#include "cli/deploy/session.h"

static const struct deploy_host *host_of(const struct deploy *deploy, unsigned index)
{
    return &deploy->config->gateways[index].host;
}

/* Return the gateway's folder on this machine, followed by @suffix. */
static char *local_path(const struct deploy *deploy, unsigned index, const char *suffix,
                        char ret_path[PATH_MAX])
{
    (void)snprintf(ret_path, PATH_MAX, "%s/%s%s", deploy->config->output,
                   host_of(deploy, index)->name, suffix);
    return ret_path;
}

/* ---- looking ---- */

/* The client that a host has. */
struct identity {
    char *output, *longer; /* owned; @longer is NULL unless client.yaml lacks hosts */
    const char *fingerprint;
    const char *yaml; /* with the file's hosts, if they could be added */
};

static void identity_close(struct identity *identity)
{
    free(identity->output);
    free(identity->longer);
}

static int identity_read(struct deploy *deploy, unsigned index, struct identity *identity)
{

    int status = deploy_script(deploy, host_of(deploy, index), deploy_script_gateway_identity, NULL,
                               DEPLOY_NO_INPUT, "reading the gateway's client", &identity->output);
    char *rest = identity->output;

    if (status != EXIT_DONE) {
        return status;
    }
    identity->fingerprint = strsep(&rest, "\n");
    identity->yaml = rest != NULL ? rest : "";
    if (deploy_endpoints_add(deploy->config, identity->yaml, &identity->longer) == QH_OK &&
        identity->longer != NULL) {
        identity->yaml = identity->longer;
    }
    return EXIT_DONE;
}

/* Only errors that a new client would cure count. A firewall must not cost a gateway its users. */
static int probe(struct deploy *deploy, unsigned index, const char *yaml, struct deploy_seen *seen)
{
    static const enum qh_err faults[] = {QH_ENOTENROLLED, QH_ETLS, QH_ECONFIG};
    const struct deploy_variable variables[] = {{"client", yaml}, {NULL, NULL}};
    MEMORY_SCOPED char *output = NULL;
    JSON_SCOPED json_t *answer = NULL;
    const json_t *error;
    int status = deploy_script(deploy, host_of(deploy, index), deploy_script_gateway_probe,
                               variables, DEPLOY_NO_INPUT, "trying the gateway's client", &output);

    if (status != EXIT_DONE) {
        return status;
    }
    answer = json_loads(output, JSON_DISABLE_EOF_CHECK, NULL);
    error = json_object_get(answer, "error");
    seen->client_unreached = answer == NULL || error != NULL;
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        if (strcmp(cli_json_field_text(error, "code"), err_name(faults[i])) == 0) {
            seen->client_refused = true;
            seen->client_unreached = false;
        }
    }
    return EXIT_DONE;
}

/* After a renewal or a restore, the cluster also accepts certificates that it does not list, so
 * only a call from the host can tell. */
static int examine(struct deploy *deploy, unsigned index)
{
    struct deploy_seen *seen = &deploy->world.gateways[index];
    const Quadhsm__ClientInfo *found =
        deploy_world_client(&deploy->world, host_of(deploy, index)->name, false);
    SCOPED(identity_close) struct identity identity = {.output = NULL};
    char path[PATH_MAX], local[DEPLOY_FINGERPRINT_ROOM];
    int status;

    deploy_fingerprint(local_path(deploy, index, "/client.crt", path), local);
    seen->has_folder = file_exists(local_path(deploy, index, "/client.yaml", path));
    seen->deliverable =
        seen->has_folder && found != NULL && cli_is_hex_of(local, found->fingerprint);
    if (found == NULL || !seen->has_data || seen->version[0] == '\0') {
        return EXIT_DONE;
    }
    status = identity_read(deploy, index, &identity);
    if (status != EXIT_DONE) {
        return status;
    }
    seen->lacks_endpoints = identity.longer != NULL;
    if (!DEPLOY_HAS(deploy->plan.rebuilt_gateways, index) &&
        cli_is_hex_of(identity.fingerprint, found->fingerprint)) {
        return EXIT_DONE;
    }
    return probe(deploy, index, identity.yaml, seen);
}

int deploy_gateway_clients_observe(struct deploy *deploy)
{
    uint64_t wanted =
        deploy->goal.kind == DEPLOY_APPLY ? UINT64_MAX : deploy->plan.rebuilt_gateways;
    int status = EXIT_DONE;

    deploy->world.local.has_consent =
        options_maybe_given(&deploy->cli->options, "pin-file") || deploy_is_interactive(deploy);
    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        if (DEPLOY_HAS(wanted, i) && deploy_seen_reached(&deploy->world.gateways[i])) {
            status = examine(deploy, i);
        }
    }
    return status;
}

/* ---- revoking and enrolling ---- */

static int revoke_client(struct deploy *deploy, const struct deploy_step *step)
{
    const char *name = host_of(deploy, step->index)->name;
    Quadhsm__ClientRevoke revoke = {.name = wire_borrow(name)};
    int status = deploy_change(deploy, CLI_OP(client_revoke, &revoke), "revoking the gateway");

    status = status == EXIT_DONE ? deploy_observe_clients(deploy) : status;
    if (status == EXIT_DONE && deploy_world_client(&deploy->world, name, true) == NULL) {
        return deploy_fail(
            deploy, EXIT_FAILED,
            "run this command again, then see `quadhsm user list`, and run `quadhsm user gateways "
            "NAME --role ROLE` for each user",
            "%s is revoked, but a node of an older version may have forgotten its users", name);
    }
    return status;
}

static int fetch_request(struct deploy *deploy, unsigned index, char ret_path[PATH_MAX])
{
    const struct deploy_host *host = host_of(deploy, index);
    const struct deploy_variable variables[] = {{"name", host->name}, {NULL, NULL}};
    MEMORY_SCOPED char *request = NULL;
    int status = deploy_script(deploy, host, deploy_script_gateway_request, variables,
                               DEPLOY_NO_INPUT, "making a certificate request", &request);
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    (void)staged_make_folders(deploy->config->output);
    (void)local_path(deploy, index, ".csr", ret_path);
    err = folder_replace(deploy->config->output, ret_path + file_name_offset(ret_path),
                         text_bytes(request));
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&deploy->cli->output, err, NULL, "writing %s", ret_path);
}

/* The folder itself stays, because the deploy file may name a server's certificate in it. */
static int set_aside(const struct deploy *deploy, unsigned index)
{
    static const char *const names[] = {"/client.key", "/ca.crt", "/client.crt", "/client.yaml"};
    char aside[PATH_MAX] = "", from[PATH_MAX];

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char to[PATH_MAX] = "";

        if (!file_exists(local_path(deploy, index, names[i], from))) {
            continue;
        }
        if ((aside[0] == '\0' &&
             mkdtemp(local_path(deploy, index, "/old-XXXXXX", aside)) == NULL) ||
            !text_append(to, sizeof to, "%s%s", aside, names[i]) || rename(from, to) != 0) {
            return output_fail(&deploy->cli->output, QH_EIO, strerror(errno), "moving %s aside",
                               from);
        }
    }
    return EXIT_DONE;
}

static int enroll(struct deploy *deploy, const struct deploy_step *step)
{
    bool succeeds = step->kind == STEP_GATEWAY_SUCCEED;
    char folder[PATH_MAX], request[PATH_MAX];
    int status = succeeds ? set_aside(deploy, step->index) : EXIT_DONE;

    if (status == EXIT_DONE) {
        status = fetch_request(deploy, step->index, request);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return deploy_enroll(
        deploy, step, local_path(deploy, step->index, "", folder), request,
        succeeds ? deploy_world_client(&deploy->world, host_of(deploy, step->index)->name, true)
                 : NULL);
}

/* ---- the files on the host ---- */

static int deliver(struct deploy *deploy, const struct deploy_step *step)
{
    static const char *const names[] = {"/ca.crt", "/client.crt", "/client.yaml"};
    char *texts[] = {NULL, NULL, NULL};
    char path[PATH_MAX];
    int status =
        deploy_endpoints_update_file(deploy, local_path(deploy, step->index, "/client.yaml", path));

    for (size_t i = 0; i < sizeof names / sizeof names[0] && status == EXIT_DONE; i++) {
        status =
            deploy_read_text(deploy, local_path(deploy, step->index, names[i], path), &texts[i]);
    }
    if (status == EXIT_DONE) {
        const struct deploy_variable variables[] = {
            {"ca", texts[0]}, {"certificate", texts[1]}, {"client", texts[2]}, {NULL, NULL}};

        status = deploy_script(deploy, host_of(deploy, step->index), deploy_script_gateway_client,
                               variables, DEPLOY_NO_INPUT, "copying the client", NULL);
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        free(texts[i]);
    }
    return status;
}

static int add_endpoints(struct deploy *deploy, const struct deploy_step *step)
{
    SCOPED(identity_close) struct identity identity = {.output = NULL};
    int status = identity_read(deploy, step->index, &identity);
    const struct deploy_variable variables[] = {
        {"client", identity.longer},
        {"restart", step->kind == STEP_GATEWAY_RECONNECT ? "yes" : "no"},
        {NULL, NULL}};

    if (status != EXIT_DONE || identity.longer == NULL) {
        return status;
    }
    return deploy_script(deploy, host_of(deploy, step->index), deploy_script_gateway_endpoints,
                         variables, DEPLOY_NO_INPUT, "adding the nodes' addresses", NULL);
}

const struct deploy_step_type deploy_step_gateway_revoke = {
    AT_GATEWAY, RUNS_LOGGED_IN, revoke_client,
    .text =
        "revoke the gateway's old certificate; its users then wait for their partition's officer"};
const struct deploy_step_type deploy_step_gateway_succeed = {
    AT_GATEWAY, RUNS_LOGGED_IN, enroll,
    .text = "move the old client's files aside, enroll a successor with a new key"};
const struct deploy_step_type deploy_step_gateway_enroll = {
    AT_GATEWAY, RUNS_LOGGED_IN, enroll,
    .text = "enroll the gateway's client, with a key that stays on its host"};
const struct deploy_step_type deploy_step_gateway_deliver = {
    AT_GATEWAY, 0, deliver, .text = "copy the client's certificate to the host"};
const struct deploy_step_type deploy_step_gateway_endpoints = {
    AT_GATEWAY, 0, add_endpoints, .text = "add the nodes' addresses to its client.yaml"};
const struct deploy_step_type deploy_step_gateway_reconnect = {
    AT_GATEWAY, 0, add_endpoints,
    .text = "add the nodes' addresses to its client.yaml, restart the gateway"};
