/* `quadhsm client`: who may use the cluster. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "cli/access/credentials.h"
#include "cli/access/grant.h"
#include "cli/core/cli.h"
#include "cli/core/node_socket.h"
#include "cli/core/unreached.h"
#include "cli/status/view.h"
#include "wire/frame.h"

#define ENDPOINT_ROOM (CONFIG_HOST_LENGTH_MAX + 16u)

/* ---- enroll ---- */

struct addresses {
    char text[CLIENT_CONFIG_ENDPOINTS_MAX][ENDPOINT_ROOM];
    const char *list[CLIENT_CONFIG_ENDPOINTS_MAX];
    size_t count;
};

/* Fetch the addresses of all nodes, for the new client's configuration. */
static int ask_addresses(struct cli *cli, struct addresses *ret_addresses)
{
    Quadhsm__Request request;
    Quadhsm__Endpoints endpoints;
    Quadhsm__Response *response = NULL;
    int status;

    quadhsm__request__init(&request);
    quadhsm__endpoints__init(&endpoints);
    request.op_case = QUADHSM__REQUEST__OP_ENDPOINTS;
    request.endpoints = &endpoints;
    status = cli_call(cli, &request, "asking for the nodes' addresses", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    ret_addresses->count = 0;
    for (size_t i = 0;
         response->result_case == QUADHSM__RESPONSE__RESULT_ENDPOINTS &&
         i < response->endpoints->n_endpoints && ret_addresses->count < CLIENT_CONFIG_ENDPOINTS_MAX;
         i++) {
        const Quadhsm__Endpoint *endpoint = response->endpoints->endpoints[i];
        char *text = ret_addresses->text[ret_addresses->count];
        struct config_address address;

        credentials_endpoint(endpoint->host, endpoint->port, text, ENDPOINT_ROOM);
        if (config_address_parse(text, &address) == QH_OK) {
            ret_addresses->list[ret_addresses->count++] = text;
        }
    }
    wire_message_free(&response->base);
    return ret_addresses->count > 0
               ? EXIT_DONE
               : output_fail(&cli->output, QH_EMALFORMED, "no node has an address for clients",
                             "asking for the nodes' addresses");
}

static int send_enroll(struct cli *cli, const struct credentials *credentials,
                       Quadhsm__Response **ret_response)
{
    Quadhsm__Request request;
    Quadhsm__ClientEnroll enroll;
    char *partitions[OPTIONS_VALUES_MAX];
    const char *name;

    quadhsm__request__init(&request);
    quadhsm__client_enroll__init(&enroll);
    for (unsigned i = 0; (name = options_many(&cli->options, "partition", i)) != NULL; i++) {
        partitions[i] = (char *)(uintptr_t)name;
        enroll.n_partitions = i + 1;
    }
    enroll.partitions = partitions;
    enroll.name = (char *)(uintptr_t)options_argument(&cli->options, 0);
    enroll.admin = options_flag(&cli->options, "admin");
    enroll.csr = (ProtobufCBinaryData){.data = credentials->csr.base, .len = credentials->csr.size};
    if (options_flag(&cli->options, "monitor")) {
        request.op_case = QUADHSM__REQUEST__OP_MONITOR_ENROLL;
        request.monitor_enroll = &enroll;
    } else {
        request.op_case = QUADHSM__REQUEST__OP_CLIENT_ENROLL;
        request.client_enroll = &enroll;
    }
    return cli_call(cli, &request, "enrolling the client", ret_response);
}

static int take_enrolled(struct cli *cli, struct credentials *credentials,
                         const Quadhsm__Response *response, const struct addresses *addresses)
{
    const char *name = options_argument(&cli->options, 0);
    int status;

    if (response->result_case != QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE) {
        return output_fail(&cli->output, QH_EMALFORMED,
                           "use the same version of quadhsm as the nodes", "enrolling the client");
    }
    status = credentials_finish(cli, credentials, response->client_certificate, addresses->list,
                                addresses->count);
    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:o, s:o}", "client", cli_json_text(name), "folder",
                                            cli_json_text(credentials->dir)));
    } else if (options_text(&cli->options, "csr") != NULL) {
        output_say(&cli->output,
                   "client %s is enrolled; copy the files in %s to the folder on its "
                   "machine that holds client.key",
                   name, credentials->dir);
    } else {
        output_say(&cli->output, "client %s is enrolled; copy %s to its machine", name,
                   credentials->dir);
        output_say(&cli->output, "it holds client.key, which is secret, and client.yaml; point "
                                 "QUADHSM_CONFIG at client.yaml");
    }
    return EXIT_DONE;
}

static int run_enroll(struct cli *cli)
{
    static const struct cli_advice advice[] = {
        {QH_EUNKNOWN, "run the same command again: it completes, or says what to do"},
        {QH_EEXIST,
         "if an interrupted run has enrolled it, run `quadhsm client revoke` for it, and "
         "then this command again"},
        {QH_OK, NULL},
    };
    struct credentials credentials = {0};
    struct addresses addresses = {.count = 0};
    Quadhsm__Response *response = NULL;
    bool sent = false;
    const char *name = options_argument(&cli->options, 0);
    const char *out = options_text(&cli->options, "out");
    const char *csr = options_text(&cli->options, "csr");
    int status = csr != NULL ? credentials_begin_request(cli, out, name, csr, &credentials)
                             : credentials_begin(cli, out, name, &credentials);

    if (status == EXIT_DONE) {
        status = node_socket_open_or_client(cli);
    }
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        status = ask_addresses(cli, &addresses);
    }
    if (status == EXIT_DONE) {
        cli->advice = advice;
        status = send_enroll(cli, &credentials, &response);
    }
    if (status == EXIT_DONE) {
        sent = true;
        status = take_enrolled(cli, &credentials, response, &addresses);
        wire_message_free(&response->base);
    }
    credentials_close(&credentials, sent || cli->unsure);
    return status;
}

/* ---- list and revoke ---- */

static void day_of(uint64_t unix_s, char *ret_text, size_t room)
{
    time_t when = (time_t)unix_s;
    struct tm parts;

    if (gmtime_r(&when, &parts) == NULL || strftime(ret_text, room, "%Y-%m-%d", &parts) == 0) {
        (void)snprintf(ret_text, room, "-");
    }
}

static void cell_end(struct table *table, const Quadhsm__ClientInfo *info)
{
    uint64_t now_s = clock_unix_ms() / 1000;
    uint64_t ends_s = info->old_certificate_ends_unix_s > 0 ? info->old_certificate_ends_unix_s
                                                            : info->certificate_ends_unix_s;
    char day[32];

    if (ends_s == 0) {
        table_cell(table, STYLE_DIM, "-");
        return;
    }
    day_of(ends_s, day, sizeof(day));
    table_cell(table,
               ends_s <= now_s                              ? STYLE_BAD
               : ends_s < now_s + STATUS_CERTIFICATE_WARN_S ? STYLE_WARN
                                                            : STYLE_PLAIN,
               "%s%s", day, ends_s <= now_s ? ", over" : "");
}

static void cell_seen(struct table *table, const Quadhsm__ClientInfo *info)
{
    char day[32] = "-";

    if (info->last_seen_unix_s > 0) {
        day_of(info->last_seen_unix_s, day, sizeof(day));
    }
    table_cell(table, info->last_seen_unix_s > 0 ? STYLE_PLAIN : STYLE_DIM, "%s", day);
}

/* Print advice for clients that use an old or expired certificate. */
static void say_ends(const struct cli *cli, const Quadhsm__ClientInfoList *list)
{
    uint64_t now_s = clock_unix_ms() / 1000;
    char day[32];

    for (size_t i = 0; i < list->n_clients; i++) {
        const Quadhsm__ClientInfo *info = list->clients[i];

        if (info->old_certificate_ends_unix_s > 0) {
            day_of(info->old_certificate_ends_unix_s, day, sizeof(day));
            output_say(&cli->output,
                       "%s has a new certificate, and some machine still uses the one that ends on "
                       "%s: check that the application may write to its client.crt",
                       info->name, day);
        } else if (info->certificate_ends_unix_s > 0 && info->certificate_ends_unix_s <= now_s) {
            output_say(&cli->output,
                       "%s cannot connect any more: `quadhsm client renew %s` on the machine of a "
                       "node gives it a new certificate",
                       info->name, info->name);
        }
    }
}

static void print_clients(const struct cli *cli, const Quadhsm__ClientInfoList *list)
{
    static const char *const heads[] = {
        "name", "enrolled", "certificate ends", "last seen", "admin", "partitions", NULL};
    char partitions[TABLE_CELL_ROOM];
    struct table table;
    char day[32];

    table_init(&table, heads);
    for (size_t i = 0; i < list->n_clients; i++) {
        const Quadhsm__ClientInfo *info = list->clients[i];

        day_of(info->enrolled_unix_s, day, sizeof(day));
        access_text(info, false, partitions, sizeof(partitions));
        table_cell(&table, STYLE_BOLD, "%s", info->name);
        table_cell(&table, STYLE_PLAIN, "%s", day);
        cell_end(&table, info);
        cell_seen(&table, info);
        table_cell(&table, STYLE_PLAIN, "%s",
                   info->admin     ? "admin"
                   : info->monitor ? "monitor"
                                   : "");
        table_cell(&table, STYLE_PLAIN, "%s", partitions);
    }
    table_print(&table, &cli->output, 0, true);
    say_ends(cli, list);
}

static json_t *time_json(uint64_t unix_s)
{
    return unix_s > 0 ? json_integer((json_int_t)unix_s) : json_null();
}

static json_t *client_json(const Quadhsm__ClientInfo *info)
{
    char fingerprint[2 * FINGERPRINT_SIZE + 1] = "";
    json_t *partitions = json_array();

    if (info->fingerprint.len == FINGERPRINT_SIZE) {
        cli_hex(info->fingerprint.data, info->fingerprint.len, fingerprint, sizeof(fingerprint));
    }
    for (size_t i = 0; i < info->n_partitions; i++) {
        (void)json_array_append_new(partitions, cli_json_text(info->partitions[i]));
    }
    return json_pack("{s:o, s:b, s:I, s:s, s:o, s:o, s:o, s:o, s:o, s:b}", "name",
                     cli_json_text(info->name), "admin", (int)info->admin, "enrolled_unix_s",
                     (json_int_t)info->enrolled_unix_s, "fingerprint", fingerprint, "partitions",
                     partitions, "certificate_ends_unix_s",
                     time_json(info->certificate_ends_unix_s), "last_seen_unix_s",
                     time_json(info->last_seen_unix_s), "old_certificate_ends_unix_s",
                     time_json(info->old_certificate_ends_unix_s), "access", access_json(info),
                     "monitor", (int)info->monitor);
}

static int ask_list(struct cli *cli, Quadhsm__Response **ret_response)
{
    Quadhsm__Request request;
    Quadhsm__ClientList ask;
    int status;

    quadhsm__request__init(&request);
    quadhsm__client_list__init(&ask);
    request.op_case = QUADHSM__REQUEST__OP_CLIENT_LIST;
    request.client_list = &ask;
    status = cli_call(cli, &request, "listing the clients", ret_response);
    if (status == EXIT_DONE && (*ret_response)->result_case != QUADHSM__RESPONSE__RESULT_CLIENTS) {
        wire_message_free(&(*ret_response)->base);
        return output_fail(&cli->output, QH_EMALFORMED,
                           "use the same version of quadhsm as the nodes", "listing the clients");
    }
    return status;
}

static int run_list(struct cli *cli)
{
    Quadhsm__Response *response = NULL;
    int status = node_socket_open_or_client(cli);

    if (status == EXIT_DONE) {
        status = ask_list(cli, &response);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json) {
        json_t *list = json_array();

        for (size_t i = 0; i < response->clients->n_clients; i++) {
            (void)json_array_append_new(list, client_json(response->clients->clients[i]));
        }
        output_json(&cli->output, list);
    } else {
        print_clients(cli, response->clients);
    }
    wire_message_free(&response->base);
    return EXIT_DONE;
}

/* List the partitions that the client may use. The names are borrowed from @list. An empty result
 * means all partitions. */
static void find_partitions(const Quadhsm__ClientInfoList *list, const char *name,
                            const char *ret_partitions[PARTITIONS_MAX + 1])
{
    size_t count = 0;

    for (size_t i = 0; i < list->n_clients; i++) {
        const Quadhsm__ClientInfo *info = list->clients[i];

        while (strcmp(info->name, name) == 0 && count < info->n_partitions &&
               count < PARTITIONS_MAX) {
            ret_partitions[count] = info->partitions[count];
            count++;
        }
    }
    ret_partitions[count] = NULL;
}

static void say_revoked(struct cli *cli, const char *name, const Quadhsm__ClientInfoList *before)
{
    const char *partitions[PARTITIONS_MAX + 1];
    struct unreached unreached;

    output_say(&cli->output, "client %s is revoked", name);
    find_partitions(before, name, partitions);
    unreached_ask(cli, partitions, &unreached);
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:o, s:o}", "revoked", cli_json_text(name),
                                            "unreached", unreached_json(&unreached)));
    }
    unreached_say(cli, &unreached);
}

static int run_revoke(struct cli *cli)
{
    Quadhsm__Response *before = NULL;
    Quadhsm__Request request;
    Quadhsm__ClientRevoke revoke;
    Quadhsm__Response *response = NULL;
    const char *name = options_argument(&cli->options, 0);
    int status;

    cli_notice(cli, "the logins of client %s end at once, also in running applications", name);
    status = cli_confirm(cli, "revoke client %s, so that no node answers it any more", name);
    quadhsm__request__init(&request);
    quadhsm__client_revoke__init(&revoke);
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        status = ask_list(cli, &before);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    revoke.name = (char *)(uintptr_t)name;
    request.op_case = QUADHSM__REQUEST__OP_CLIENT_REVOKE;
    request.client_revoke = &revoke;
    status = cli_call(cli, &request, "revoking the client", &response);
    if (status == EXIT_DONE) {
        say_revoked(cli, name, before->clients);
        wire_message_free(&response->base);
    }
    wire_message_free(&before->base);
    return status;
}

static const struct option_spec enroll_options[] = {
    OPT_MANY("partition", "P", "a partition that the client may use (default: all)"),
    OPT_FLAG("admin", "let the client log in as security officer"),
    OPT_FLAG("monitor", "let the client see only the health of the cluster"),
    OPT_TEXT("csr", "FILE", "the client's certificate request; its key stays on its machine"),
    OPT_OUT_CLIENT,
    NODE_SOCKET_INSTEAD_OPTION,
    OPT_END,
};
static const struct option_spec list_options[] = {NODE_SOCKET_INSTEAD_OPTION, OPT_END};
static const struct option_spec revoke_options[] = {
    OPT_YES,
    OPT_END,
};

const struct command client_commands[] = {
    {"client", "enroll", "NAME", 1, 1, "Give a new client a certificate.",
     "Makes a key and a certificate request on this machine. Writes ca.crt, client.crt,\n"
     "client.key and client.yaml, with the addresses of all nodes, to DIR. With --csr, the key\n"
     "stays on the client's machine and DIR gets the other three files. `quadhsm client request`\n"
     "makes such a request. An officer who has no administrator's client runs this command on the\n"
     "machine of a node, with --admin and --control.",
     "quadhsm client enroll shop --partition payments --out shop", enroll_options, cli_so_options,
     run_enroll},
    {"client", "list", "", 0, 0, "List the enrolled clients.",
     "Shows when each certificate expires, and when each client last connected, to the hour.",
     "quadhsm client list", list_options, cli_client_options, run_list},
    {"client", "revoke", "NAME", 1, 1, "Take a client's access away.",
     "Access ends at once on every node that the others can reach. The command lists the\n"
     "remaining nodes, and says until when they may still serve the client (see partition\n"
     "policy).",
     "quadhsm client revoke shop", revoke_options, cli_so_options, run_revoke},
    {.run = NULL},
};
