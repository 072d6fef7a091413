/* Inspects and starts gateways over ssh. See session.h. */
#include <stdlib.h>
#include <string.h>

#include "cli/access/certfile.h"
#include "cli/deploy/session.h"

static void free_secret(char *text)
{
    if (text != NULL) {
        explicit_bzero(text, strlen(text));
    }
    free(text);
}

/* Append one file, between the lines that scripts/lib/gateway.sh looks for. */
static int append_file(const struct deploy *deploy, const char *stem, const char *path, char **all)
{
    char *text = NULL, *longer = NULL;
    int status = deploy_read_text(deploy, path, &text);

    if (status == EXIT_DONE && *all != NULL) {
        size_t length = strlen(text), room = strlen(*all) + strlen(stem) + length + 32;

        if ((longer = malloc(room)) != NULL) {
            (void)snprintf(longer, room, "%s#port %s\n%s%s#port\n", *all, stem, text,
                           length > 0 && text[length - 1] == '\n' ? "" : "\n");
        }
    }
    free_secret(text);
    free_secret(*all);
    *all = longer;
    return status;
}

/* Read all ports' certificates, or the keys of valid ones, into one text. Owns: free_secret(). */
static int read_ports(const struct deploy *deploy, const struct deploy_gateway *gateway, bool keys,
                      char **ret_text)
{
    struct deploy_config_port port;
    int status = EXIT_DONE;

    *ret_text = strdup("");
    for (unsigned i = 0; status == EXIT_DONE && deploy_config_port(gateway, i, &port); i++) {
        if (port.config->listen.port != 0 && keys) { /* The gateway only warns about dates. */
            status = certfile_check_dates(deploy->cli, port.config->certificate);
        }
        if (port.config->listen.port != 0 && status == EXIT_DONE) {
            status = append_file(deploy, port.stem,
                                 keys ? port.config->key : port.config->certificate, ret_text);
        }
    }
    if (status == EXIT_DONE && !keys && gateway->xks.client_authority != NULL) {
        status = append_file(deploy, DEPLOY_GATEWAY_CLIENTS_STEM, gateway->xks.client_authority,
                             ret_text);
    }
    return status == EXIT_DONE && *ret_text == NULL
               ? output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "configuring a gateway")
               : status;
}

/* Read the configuration and the servers' certificates that @gateway should have. */
static int read_wanted(const struct deploy *deploy, const struct deploy_gateway *gateway,
                       char **ret_config, char **ret_certificate)
{
    return deploy_config_gateway(gateway, ret_config) == QH_OK
               ? read_ports(deploy, gateway, false, ret_certificate)
               : output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "configuring a gateway");
}

int deploy_gateways_observe(struct deploy *deploy)
{
    int status = EXIT_DONE;

    for (unsigned i = 0; i < deploy->config->gateway_count && status == EXIT_DONE; i++) {
        const struct deploy_gateway *gateway = &deploy->config->gateways[i];
        SCOPED(deploy_calls_close) struct deploy_calls calls = {.pool = &deploy->pool};
        struct deploy_seen *seen = &deploy->world.gateways[i];
        MEMORY_SCOPED char *wanted = NULL;
        MEMORY_SCOPED char *certificate = NULL;

        status = read_wanted(deploy, gateway, &wanted, &certificate);
        if (status != EXIT_DONE || DEPLOY_HAS(deploy->unreached_gateways, i)) {
            continue;
        }
        deploy_calls_add(
            &calls, &gateway->host, deploy_script_gateway_look,
            DEPLOY_VARIABLES({"version", deploy->packages.version}, {"certificate", certificate}));
        *seen = (struct deploy_seen){.state = HOST_UNREACHED};
        if (deploy_calls_run(&calls) != QH_OK) {
            status = output_fail(&deploy->cli->output, QH_ESYSTEM, NULL, "looking at the hosts");
        } else if (calls.runs[0].status != 0) {
            deploy_calls_explain(&calls.runs[0], seen->error, sizeof seen->error);
            deploy->unreached_gateways |= DEPLOY_HOST(i);
        } else {
            deploy_look_read(&gateway->host, calls.runs[0].out, wanted, &deploy->packages, seen,
                             NULL);
        }
    }
    return status;
}

int deploy_gateway_start(struct deploy *deploy, unsigned index, enum deploy_gateway_change change)
{
    const struct deploy_gateway *gateway = &deploy->config->gateways[index];
    MEMORY_SCOPED char *wanted = NULL;
    MEMORY_SCOPED char *certificate = NULL;
    char *key = NULL;
    bool writes = change != GATEWAY_RESTART;
    int status = read_wanted(deploy, gateway, &wanted, &certificate);

    if (status == EXIT_DONE && change == GATEWAY_CONFIGURE &&
        deploy_kept_add(&deploy->world.gateways[index].edits.kept, &wanted) != QH_OK) {
        status = output_fail(&deploy->cli->output, QH_ENOMEM, NULL, "configuring a gateway");
    }
    if (status == EXIT_DONE) {
        status =
            writes ? read_ports(deploy, gateway, true, &key) : deploy_read_text(deploy, NULL, &key);
    }
    if (status == EXIT_DONE) {
        const struct deploy_variable variables[] = {
            {"wanted", change == GATEWAY_CONFIGURE ? wanted : ""},
            {"certificate", writes ? certificate : ""},
            {"action", change == GATEWAY_RELOAD ? "reload-or-restart" : "restart"},
            {NULL, NULL}};

        status = deploy_script(deploy, &gateway->host, deploy_script_gateway_start, variables,
                               text_bytes(key), "starting the gateway", NULL);
    }
    free_secret(key);
    return status;
}
