/* `quadhsm dev` starts a throw-away cluster, and stops it at the end. See dev.h. */
#include "cli/dev/dev.h"

#include <string.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/os/ssh.h"
#include "base/text.h"
#include "cli/local/installed.h"
#include "config/address.h"

/* Where clients reach the node. */
static struct dev_text address_of(const struct dev *dev, const struct dev_node *node)
{
    return node->witness ? dev_format("serves no keys")
                         : dev_format("%s:%u", dev->advertise, node->ports[DEV_CLIENT_PORT]);
}

static json_t *ready_json(const struct dev *dev, const char *env)
{
    json_t *nodes = json_array(), *gateway = NULL;

    for (unsigned i = 0; i < dev->node_count; i++) {
        const struct dev_node *node = &dev->nodes[i];
        struct dev_text address = address_of(dev, node);

        (void)json_array_append_new(
            nodes,
            json_pack("{s:s, s:s, s:s?, s:i, s:b, s:s}", "node", node->name, "region", node->region,
                      "address", node->witness ? NULL : address.text, "pid", (int)node->process.pid,
                      "witness", node->witness, "page", dev_page_of(node).text));
    }
    if (dev->has_gateway) {
        gateway =
            json_pack("{s:o, s:o, s:i}", "kmip_address",
                      json_sprintf("%s:%u", dev->advertise, dev->kmip_port), "address",
                      json_sprintf("%s:%u", dev->advertise, dev->gateway.ports[DEV_CLIENT_PORT]),
                      "pid", (int)dev->gateway.process.pid);
    }
    return json_pack("{s:o, s:s, s:i, s:o, s:o*}", "env", cli_json_text(env), "partition",
                     DEV_PARTITION, "pid", (int)getpid(), "nodes", nodes, "gateway", gateway);
}

/* Say where the status page is, and how to try a failure. */
static void invite(const struct dev *dev, bool beside_command)
{
    const struct dev_node *shown = dev_shown_node(dev);
    struct dev_text lines[] = {
        dev_format("status page: %s", shown != NULL ? dev_page_of(shown).text : "none"),
        dev_format("to watch a failover, run `quadhsm dev stop %s`, and later `quadhsm dev start`",
                   dev->node_count == DEV_NODES_MAX ? dev->nodes[0].region : dev->nodes[0].name)};

    for (unsigned i = 0; i < (dev->node_count > 1 ? 2u : 1u); i++) {
        if (beside_command) {
            cli_notice(dev->cli, "%s", lines[i].text);
        } else {
            output_say(&dev->cli->output, "%s", lines[i].text);
        }
    }
}

/* The nodes are printed before DIR/env exists, and "ready" after it, so that a script can wait for
 * either. */
static int announce(const struct dev *dev)
{
    const struct output *output = &dev->cli->output;
    char env[PATH_MAX];
    MEMORY_SCOPED char *quoted = NULL;
    int status;

    for (unsigned i = 0; i < dev->node_count; i++) {
        const struct dev_node *node = &dev->nodes[i];

        output_say(output, "node %-7s  region %-5s  %-15s  process %d", node->name, node->region,
                   address_of(dev, node).text, (int)node->process.pid);
    }
    if (dev->has_gateway) {
        output_say(output, "gateway     https://%s:%u  process %d", dev->advertise,
                   dev->gateway.ports[DEV_CLIENT_PORT], (int)dev->gateway.process.pid);
        output_say(output, "KMIP        %s:%u", dev->advertise, dev->kmip_port);
        output_say(output, "AWS XKS     https://%s:%u/" DEV_PARTITION, dev->advertise,
                   dev->xks_port);
        output_say(output, "Azure EKM   https://%s:%u/" DEV_PARTITION, dev->advertise,
                   dev->azure_port);
    }
    (void)fflush(output->out);
    status = dev_folder_publish(dev, false);
    if (status != EXIT_DONE) {
        return status;
    }
    (void)snprintf(env, sizeof env, "%s/env", dev->dir);
    quoted = ssh_quote(env);
    (void)output_result(output, ready_json(dev, env),
                        "the cluster is ready, for development only; %s",
                        dev->temporary ? "its keys end with this command"
                                       : "its keys and PINs are in the folder, unprotected");
    if (!output->json) { /* a path must not be cut or escaped */
        (void)fprintf(output->out,
                      "next, in another shell:\n"
                      "  . %s\n"
                      "  quadhsm key generate site\n",
                      quoted != NULL ? quoted : env);
    }
    invite(dev, false);
    output_say(output, "Ctrl-C stops the cluster");
    (void)fflush(output->out);
    return EXIT_DONE;
}

static void tend(struct dev *dev, struct dev_node *node, bool restart)
{
    if (dev_reap_node(dev, node)) {
        cli_notice(dev->cli, "%s has ended with status %d", dev_title_of(node).text,
                   node->process.status);
    }
    if (restart && node->process.state == PROCESS_DOWN && dev_start_node(dev, node) == EXIT_DONE) {
        cli_notice(dev->cli, "%s starts again as process %d", dev_title_of(node).text,
                   (int)node->process.pid);
    }
}

/* Note the children that have ended, with @restart start them again, and obey orders. Returns
 * whether a node runs, or waits for `quadhsm dev start`. */
static bool tend_nodes(struct dev *dev, bool restart)
{
    bool needed = false;

    for (unsigned i = 0; i < dev->node_count; i++) {
        tend(dev, &dev->nodes[i], restart);
    }
    if (dev->has_gateway) {
        tend(dev, &dev->gateway, restart);
    }
    dev_switch_serve(dev);
    for (unsigned i = 0; i < dev->node_count; i++) {
        needed |= dev->nodes[i].process.state != PROCESS_DOWN || dev->nodes[i].stopped;
    }
    return needed;
}

static int serve(struct dev *dev)
{
    int status = announce(dev);
    int signal = 0;

    while (status == EXIT_DONE && dev->stop_signal == 0) {
        if (!tend_nodes(dev, signal == SIGUSR1)) {
            return dev_fail_node(dev, &dev->nodes[0]);
        }
        signal = dev_pause(dev, PROCESS_FOREVER).si_signo;
    }
    return status;
}

/* The command decides what a signal means, and keeps its cluster until it has ended. The terminal's
 * SIGINT and SIGQUIT have reached it already. */
static int serve_command(struct dev *dev, const char *const *words)
{
    struct process command = {0};
    int status = dev_folder_publish(dev, true);

    if (status == EXIT_DONE && isatty(STDERR_FILENO)) {
        cli_notice(dev->cli, "the cluster is ready, for development only; it stops when %s ends",
                   words[0]);
        invite(dev, true);
    }
    status = status == EXIT_DONE ? dev_start_command(dev, words, &command) : status;
    while (status == EXIT_DONE && !process_wait(&command, 0)) {
        siginfo_t info = dev_pause(dev, PROCESS_FOREVER);

        if (dev_is_stop_signal(info.si_signo) &&
            (info.si_code != SI_KERNEL || info.si_signo == SIGHUP)) {
            (void)process_signal(&command, info.si_signo);
        }
        (void)tend_nodes(dev, info.si_signo == SIGUSR1);
    }
    return status == EXIT_DONE ? command.status : status;
}

static int read_addresses(struct dev *dev)
{
    const char *listen = options_text(&dev->cli->options, "listen");
    const char *advertise = options_text(&dev->cli->options, "advertise");

    if (listen != NULL && (!config_ip_valid(listen) || strchr(listen, ':') != NULL)) {
        return output_misuse(&dev->cli->output,
                             "--listen takes an IPv4 address without a port, such as 0.0.0.0");
    }
    if (advertise != NULL && (listen == NULL || !config_host_valid(advertise) ||
                              config_host_is_any(advertise) || strchr(advertise, ':') != NULL)) {
        return output_misuse(&dev->cli->output,
                             "--advertise needs --listen, and takes the name or IPv4 "
                             "address at which clients reach this machine, without a port");
    }
    dev->fixed_ports = listen != NULL;
    dev->listen = listen != NULL ? listen : DEV_HOST;
    dev->host = config_host_is_any(dev->listen) ? DEV_HOST : dev->listen;
    dev->advertise = advertise != NULL ? advertise : dev->host;
    return EXIT_DONE;
}

static int read_token(const struct dev *dev, struct secret **ret_token)
{
    const char *path = options_text(&dev->cli->options, "token-file");

    if (path == NULL) {
        return EXIT_DONE;
    }
    if (secret_new(BEARER_TOKEN_LENGTH + 2, ret_token) != QH_OK) {
        return output_fail(&dev->cli->output, QH_ESYSTEM, "raise `ulimit -l`", "locking memory");
    }
    if (!dev->has_gateway ||
        !file_read_line(path, (char *)secret_bytes(*ret_token), secret_size(*ret_token)) ||
        !bearer_is_token(text_bytes((const char *)secret_view(*ret_token)))) {
        return output_misuse(&dev->cli->output,
                             "--token-file needs --gateway, and a readable file with a "
                             "token, such as the output of `printf qht_%%043d 0`");
    }
    return EXIT_DONE;
}

static unsigned wanted_nodes(const struct options *options)
{
    return options_flag(options, "witness") ? DEV_NODES_MAX
           : options_flag(options, "quad")  ? DEV_NODES_QUAD
                                            : 1;
}

static int run_dev(struct cli *cli)
{
    struct dev dev = {.cli = cli,
                      .has_gateway = options_flag(&cli->options, "gateway"),
                      .gateway.name = DEV_GATEWAY};
    SECRET_SCOPED struct secret *token = NULL;
    const char *named = options_text(&cli->options, "daemon");
    const char *const *command = cli->options.rest;
    int status;

    cli->output.local = true;
    if (command != NULL && command[0] == NULL) {
        return output_misuse(&cli->output, "the command after -- is missing");
    }
    status = read_addresses(&dev);
    status = status == EXIT_DONE ? read_token(&dev, &token) : status;
    dev.token = token;
    if (status != EXIT_DONE) {
        return status;
    }
    if (!installed_daemon(named, dev.daemon)) {
        return output_fail(&cli->output, QH_ENOTFOUND,
                           "it was not found: install the package quadhsm-node or "
                           "quadhsm-server, build without --disable-node, or give the path of "
                           "quadhsmd with --daemon",
                           "looking for the program %s", named != NULL ? named : "quadhsmd");
    }
    if (dev.has_gateway && !installed_gateway(dev.gateway_program)) {
        return output_fail(&cli->output, QH_ENOTFOUND,
                           "it was not found: install the package quadhsm-gateway, or put its "
                           "folder into PATH",
                           "looking for the program quadhsm-gateway");
    }
    dev_catch_signals(&dev);
    status = dev_folder_open(&dev, options_text(&cli->options, "dir"));
    if (status == EXIT_DONE) {
        status = dev_cluster_start(&dev, wanted_nodes(&cli->options));
    }
    if (status == EXIT_DONE && dev.has_gateway) {
        status = dev_gateway_start(&dev);
    }
    status = status == EXIT_DONE ? dev_switch_listen(&dev) : status;
    if (status == EXIT_DONE) {
        status = command != NULL ? serve_command(&dev, command) : serve(&dev);
    }
    dev_folder_withdraw(&dev);
    dev_stop_nodes(&dev);
    dev_folder_close(&dev);
    return status;
}

static const struct option_spec options[] = {
    OPT_FLAG("quad", "four nodes in two regions, instead of one"),
    OPT_FLAG("witness", "a quad with a witness in a third region, which survives a region"),
    OPT_FLAG("gateway", "also run a gateway for the protocols of other products"),
    OPT_TEXT("dir", "DIR",
             "keep the cluster here, and write DIR/env (default: a temporary folder)"),
    OPT_TEXT("listen", "ADDRESS", "use this IPv4 address, with ports from 7600 on, 8200 and 5696"),
    OPT_TEXT("advertise", "HOST", "the name or address at which clients reach these ports"),
    OPT_TEXT("token-file", "FILE", "use this VAULT_TOKEN, for example of `printf qht_%043d 0`"),
    OPT_TEXT("daemon", "FILE", "the path of quadhsmd, if it is not found"),
    OPT_END,
};

static const struct option_spec switch_options[] = {
    OPT_TEXT("dir", "DIR", "the folder of `quadhsm dev --dir` (default: this shell's cluster)"),
    OPT_END,
};

const struct command dev_commands[] = {
    {.group = "dev",
     .name = "",
     .arguments = OPTIONS_REST,
     .summary = "Run a throw-away cluster for development.",
     .text =
         "Starts nodes on free ports of 127.0.0.1, with a partition \"dev\", random PINs and a\n"
         "client. Needs no root, asks nothing, and stops the nodes when it ends. The same DIR\n"
         "gives the same keys again. Never use it for real keys, because all its secrets are\n"
         "in that folder. Each node serves a status page. `quadhsm dev stop NAME` stops a node\n"
         "or a region, and `quadhsm dev start` or SIGUSR1 starts it again. Without COMMAND, it\n"
         "ends with status 1 when its last node has ended by itself.\n"
         "\n"
         "The shell file DIR/env exists while the cluster is ready. It sets QUADHSM_CONFIG,\n"
         "QUADHSM_PARTITION, QUADHSM_PIN_FILE and QUADHSM_PASSWORD_FILE for quadhsm, and\n"
         "QUADHSM_MODULE and QUADHSM_PIN for PKCS#11 programs. With --gateway, it also sets\n"
         "VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT and QUADHSM_KMS_SOCKET, and QUADHSM_PYKMIP_CONF\n"
         "to a file for the client of PyKMIP. For the clouds it sets XKS_URL, XKS_ACCESS_KEY_ID,\n"
         "XKS_SECRET_ACCESS_KEY, AZURE_EKM_URL, AZURE_EKM_CERT and AZURE_EKM_KEY.\n"
         "\n"
         "With COMMAND, runs that command with these variables, stops the cluster, and returns\n"
         "the command's exit status.",
     .example = "quadhsm dev -- make check",
     .options = options,
     .run = run_dev},
    {.group = "dev",
     .name = "start",
     .arguments = "[NODE|REGION...]",
     .arguments_max = OPTIONS_ARGUMENTS_MAX,
     .summary = "Start stopped nodes of the throw-away cluster.",
     .text =
         "Without a name, starts all nodes that do not run. Waits until they answer, and up to\n"
         "15 seconds until they follow a leader.",
     .example = "quadhsm dev start east",
     .options = switch_options,
     .run = dev_switch_run_start},
    {.group = "dev",
     .name = "stop",
     .arguments = "NODE|REGION...",
     .arguments_min = 1,
     .arguments_max = OPTIONS_ARGUMENTS_MAX,
     .summary = "Kill a node or a region of the throw-away cluster.",
     .text = "The nodes end without warning, as in a crash, and keep their data. A quad has alpha\n"
             "and beta in the region east, and gamma and delta in west. The node witness is in\n"
             "north. Ctrl-C, or the end of its COMMAND, ends `quadhsm dev` itself.",
     .example = "quadhsm dev stop east",
     .options = switch_options,
     .run = dev_switch_run_stop},
    {.run = NULL},
};
