/* Examines, revokes and enrolls the clients of gateways. See gateway_client.h. */
#include "cli/deploy/gateway_client.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/staged.h"
#include "cli/deploy/endpoints.h"
#include "cli/deploy/gateway.h"
#include "cli/deploy/gateway_users.h"
#include "cli/deploy/rights.h"
#include "cli/deploy/scripts.h"
#include "crypto/pki/pki.h"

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

static int identity_read(const struct deploy *deploy, unsigned index, struct identity *identity)
{
    static const struct deploy_variable none[] = {{NULL, NULL}};
    int status = deploy_script(deploy, host_of(deploy, index), deploy_script_gateway_identity, none,
                               "", "reading the gateway's client", &identity->output);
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
static int probe(const struct deploy *deploy, unsigned index, const char *yaml,
                 struct deploy_gateway_client *client)
{
    static const enum qh_err faults[] = {QH_ENOTENROLLED, QH_ETLS, QH_ECONFIG};
    const struct deploy_variable variables[] = {{"client", yaml}, {NULL, NULL}};
    MEMORY_SCOPED char *output = NULL;
    JSON_SCOPED json_t *answer = NULL;
    const json_t *error;
    int status = deploy_script(deploy, host_of(deploy, index), deploy_script_gateway_probe,
                               variables, "", "trying the gateway's client", &output);

    if (status != EXIT_DONE) {
        return status;
    }
    answer = json_loads(output, JSON_DISABLE_EOF_CHECK, NULL);
    error = json_object_get(answer, "error");
    client->unreached = answer == NULL || error != NULL;
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        if (strcmp(cli_json_field_text(error, "code"), err_name(faults[i])) == 0) {
            client->refused = true;
            client->unreached = false;
        }
    }
    return EXIT_DONE;
}

static bool has_fingerprint(const char *path, const char *fingerprint)
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    SCOPED(buffer_free) struct buffer der = {NULL, 0};
    uint8_t hash[FINGERPRINT_SIZE];

    return file_read(path, DEPLOY_GATEWAY_FILE_SIZE_MAX, &pem) == QH_OK &&
           pki_cert_from_pem(buffer_bytes(pem), &der) == QH_OK &&
           pki_fingerprint(buffer_bytes(der), hash) == QH_OK &&
           cli_is_hex_of(fingerprint, (ProtobufCBinaryData){sizeof hash, hash});
}

/* After a renewal or a restore, the cluster also accepts certificates that it does not list, so
 * only a call from the host can tell. */
static int examine(const struct deploy *deploy, unsigned index, struct deploy_cluster *cluster)
{
    const struct deploy_seen *seen = &cluster->gateways[index];
    const json_t *found = deploy_json_find(cluster->clients, "name", host_of(deploy, index)->name);
    const char *fingerprint = cli_json_field_text(found, "fingerprint");
    struct deploy_gateway_client *client = &cluster->gateway_clients[index];
    SCOPED(identity_close) struct identity identity = {.output = NULL};
    char path[PATH_MAX];
    int status;

    client->has_folder = file_exists(local_path(deploy, index, "/client.yaml", path));
    client->deliverable =
        client->has_folder &&
        has_fingerprint(local_path(deploy, index, "/client.crt", path), fingerprint);
    if (found == NULL || !seen->has_data || seen->version[0] == '\0') {
        return EXIT_DONE;
    }
    status = identity_read(deploy, index, &identity);
    if (status != EXIT_DONE) {
        return status;
    }
    client->lacks_endpoints = identity.longer != NULL;
    if (!seen->replace && strcmp(identity.fingerprint, fingerprint) == 0) {
        return EXIT_DONE;
    }
    return probe(deploy, index, identity.yaml, client);
}

int deploy_gateway_client_ask(struct deploy *deploy, struct deploy_cluster *cluster)
{
    int status;

    if (cluster->clients == NULL || deploy->config->gateway_count == 0) {
        return EXIT_DONE;
    }
    cluster->has_consent = deploy_gateway_users_can_ask(deploy);
    status = deploy_gateway_users_list(deploy, &cluster->revoked_gateways);
    for (unsigned i = 0; status == EXIT_DONE && i < deploy->config->gateway_count; i++) {
        if (!cluster->gateways[i].absent) {
            status = examine(deploy, i, cluster);
        }
    }
    return status;
}

/* ---- revoking and enrolling ---- */

int deploy_gateway_client_revoke(struct deploy *deploy, const struct deploy_step *step)
{
    const char *name = host_of(deploy, step->index)->name;
    const char *const arguments[] = {"client", "revoke", "--json", "--yes", "--", name, NULL};
    JSON_SCOPED json_t *answer = NULL;
    int status = deploy_command(deploy, true, arguments, "revoking the gateway", &answer);

    if (status == EXIT_DONE && json_is_null(json_object_get(answer, "waiting"))) {
        return deploy_fail(
            deploy, EXIT_FAILED,
            "run this command again, then see `quadhsm user list`, and run `quadhsm user gateways` "
            "for each user",
            "%s is revoked, but a node of an older version may have forgotten its users", name);
    }
    return status;
}

static int fetch_request(const struct deploy *deploy, unsigned index, char ret_path[PATH_MAX])
{
    const struct deploy_host *host = host_of(deploy, index);
    const struct deploy_variable variables[] = {{"name", host->name}, {NULL, NULL}};
    MEMORY_SCOPED char *request = NULL;
    int status = deploy_script(deploy, host, deploy_script_gateway_request, variables, "",
                               "making a certificate request", &request);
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

/* The other arguments and the login have at most 23 words. */
_Static_assert(2 * PARTITIONS_MAX + 23 <= ARGUMENTS_COUNT_MAX, "a gateway of all partitions fits");

/* Without a @predecessor that had any access, the file names the partitions. The cluster itself
 * carries the predecessor's roles over. */
static int enroll(struct deploy *deploy, const struct deploy_step *step, const json_t *predecessor)
{
    unsigned index = step->index;
    const struct deploy_config *config = deploy->config;
    const struct deploy_gateway *gateway = &config->gateways[index];
    const json_t *inherited = json_object_get(predecessor, "partitions");
    char folder[PATH_MAX], request[PATH_MAX];
    struct arguments arguments = {.list = {"client", "enroll", "--json", "--gateway", "--csr",
                                           request, "--out",
                                           local_path(deploy, index, "", folder)}};
    int status = fetch_request(deploy, index, request);

    if (status != EXIT_DONE) {
        return status;
    }
    if (json_array_size(json_object_get(predecessor, "access")) > 0) {
        for (size_t i = 0; i < json_array_size(inherited) && i < PARTITIONS_MAX; i++) {
            arguments_add_option(&arguments, "--partition",
                                 json_string_value(json_array_get(inherited, i)));
        }
    } else {
        deploy_rights_add_options(config, step, &arguments);
    }
    arguments_add_option(&arguments, "--", gateway->host.name);
    return deploy_command(deploy, true, arguments.list, "enrolling the gateway", NULL);
}

int deploy_gateway_client_enroll(struct deploy *deploy, const struct deploy_step *step)
{
    return enroll(deploy, step, NULL);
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

int deploy_gateway_client_succeed(struct deploy *deploy, const struct deploy_step *step)
{
    JSON_SCOPED json_t *revoked = NULL;
    int status = deploy_gateway_users_list(deploy, &revoked);

    if (status == EXIT_DONE) {
        status = set_aside(deploy, step->index);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return enroll(deploy, step,
                  deploy_json_find(revoked, "name", host_of(deploy, step->index)->name));
}

/* ---- the files on the host ---- */

int deploy_gateway_client_deliver(struct deploy *deploy, const struct deploy_step *step)
{
    static const char *const names[] = {"/ca.crt", "/client.crt", "/client.yaml"};
    char *texts[] = {NULL, NULL, NULL};
    char path[PATH_MAX];
    int status =
        deploy_endpoints_update(deploy, local_path(deploy, step->index, "/client.yaml", path));

    for (size_t i = 0; i < sizeof names / sizeof names[0] && status == EXIT_DONE; i++) {
        status = deploy_gateway_read_text(deploy, local_path(deploy, step->index, names[i], path),
                                          &texts[i]);
    }
    if (status == EXIT_DONE) {
        const struct deploy_variable variables[] = {
            {"ca", texts[0]}, {"certificate", texts[1]}, {"client", texts[2]}, {NULL, NULL}};

        status = deploy_script(deploy, host_of(deploy, step->index), deploy_script_gateway_client,
                               variables, "", "copying the client", NULL);
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        free(texts[i]);
    }
    return status;
}

int deploy_gateway_client_add_endpoints(struct deploy *deploy, const struct deploy_step *step)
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
                         variables, "", "adding the nodes' addresses", NULL);
}
