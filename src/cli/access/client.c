/* `quadhsm client`: who may use the cluster. */
#include <string.h>

#include "base/clock.h"
#include "cli/access/client.h"
#include "cli/access/credentials.h"
#include "cli/checkup/checkup.h"
#include "cli/core/ask.h"
#include "cli/core/node_socket.h"
#include "cli/reach/cluster_state.h"
#include "cli/reach/unreached.h"
#include "health/verdict.h"

#define ENDPOINT_ROOM (CONFIG_HOST_LENGTH_MAX + 16u)

/* ---- enroll ---- */

struct addresses {
    char text[CLIENT_CONFIG_ENDPOINTS_MAX][ENDPOINT_ROOM];
    const char *list[CLIENT_CONFIG_ENDPOINTS_MAX];
    size_t count;
};

/* Fetch the addresses for the new client's configuration. If they do not all fit, the first ones
 * cover most regions (hsm/shortlist.h). */
static int ask_addresses(struct cli *cli, struct addresses *ret_addresses)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__Endpoints ask = {.nodes_max = NODES_MAX};
    int status = cli_ask(cli, CLI_OP(endpoints, &ask), CLI_RESULT(ENDPOINTS),
                         "asking for the nodes' addresses", &response);

    if (status != EXIT_DONE) {
        return status;
    }
    ret_addresses->count = 0;
    for (size_t i = 0;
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
    return ret_addresses->count > 0
               ? EXIT_DONE
               : output_fail(&cli->output, QH_EMALFORMED, "no node has an address for clients",
                             "asking for the nodes' addresses");
}

/* An older node would give the client every role. The request may go to a control socket. */
static int require_roles(struct cli *cli)
{
    static const char doing[] = "enrolling a client with roles";
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__ClusterStatus ask = {0};
    int status = cli_ask(cli, CLI_OP(cluster_status, &ask), CLI_RESULT(CLUSTER), doing, &answer);

    return status == EXIT_DONE ? cluster_state_check_format(cli, answer->cluster->format,
                                                            FEATURE_ENROLL_ROLES, doing)
                               : status;
}

int client_enroll_into(struct cli *cli, const struct cli_request *request,
                       Quadhsm__ClientEnroll *enroll, const char *out, const char *csr)
{
    static const struct cli_advice advice[] = {
        {QH_EUNKNOWN, "run the same command again: it completes, or says what to do"},
        {QH_EEXIST, "if an interrupted run has enrolled it, run `quadhsm client revoke NAME` for "
                    "it, and then this command again"},
        {QH_OK, NULL},
    };
    struct credentials credentials = {0};
    struct addresses addresses = {.count = 0};
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = csr != NULL ? credentials_begin_request(cli, out, enroll->name, csr, &credentials)
                             : credentials_begin(cli, out, enroll->name, &credentials);

    if (status == EXIT_DONE && cli->person == NULL) {
        status = node_socket_open_or_client(cli);
    }
    if (status == EXIT_DONE && enroll->n_roles > 0) {
        status = require_roles(cli);
    }
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        status = ask_addresses(cli, &addresses);
    }
    if (status == EXIT_DONE) {
        cli->advice = advice;
        enroll->fixed_csr = csr != NULL;
        enroll->csr = (ProtobufCBinaryData){credentials.csr.size, credentials.csr.base};
        status = cli_ask(cli, *request, CLI_RESULT(CLIENT_CERTIFICATE), "enrolling the client",
                         &response);
    }
    if (status == EXIT_DONE) {
        status = credentials_finish(cli, &credentials, response->client_certificate, addresses.list,
                                    addresses.count);
    }
    credentials_close(&credentials, response != NULL || cli->unsure);
    return status;
}

int client_enroll(struct cli *cli, bool gateway)
{
    uint32_t roles[OPTIONS_VALUES_MAX] = {0};
    char *partitions[OPTIONS_VALUES_MAX];
    Quadhsm__ClientEnroll enroll = {.name = wire_borrow(options_argument(&cli->options, 0)),
                                    .partitions = partitions,
                                    .roles = roles,
                                    .admin = options_maybe_given(&cli->options, "admin")};
    bool monitor = options_maybe_given(&cli->options, "monitor");
    struct cli_request request = monitor   ? CLI_OP(monitor_enroll, &enroll)
                                 : gateway ? CLI_OP(gateway_enroll, &enroll)
                                           : CLI_OP(client_enroll, &enroll);
    int status =
        options_maybe_given(&cli->options, "role") ? access_read_roles(cli, roles) : EXIT_DONE;
    const char *name;

    if (status != EXIT_DONE) {
        return status;
    }
    if (gateway && (monitor || enroll.admin)) {
        return output_misuse(&cli->output, "give only one of --gateway, --admin and --monitor");
    }
    for (unsigned i = 0; (name = options_many(&cli->options, "partition", i)) != NULL; i++) {
        partitions[enroll.n_partitions++] = wire_borrow(name);
        roles[i] = roles[0];
    }
    if (roles[0] != 0) {
        enroll.n_roles = enroll.n_partitions > 0 ? enroll.n_partitions : 1;
    }
    status = client_enroll_into(cli, &request, &enroll, options_text(&cli->options, "out"),
                                options_text(&cli->options, "csr"));
    if (status == EXIT_DONE && gateway) {
        reassign_after_enroll(cli, enroll.name);
    }
    return status;
}

static int run_enroll(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0),
               *dir = options_text(&cli->options, "out");
    int status = client_enroll(cli, options_flag(&cli->options, "gateway"));
    json_t *json;

    if (status != EXIT_DONE) {
        return status;
    }
    json = json_pack("{s:o, s:o}", "client", cli_json_text(name), "folder", cli_json_text(dir));
    if (cli_given(cli, "csr")) {
        return output_result(&cli->output, json,
                             "client %s is enrolled; copy the files in %s to the folder on its "
                             "machine that holds client.key",
                             name, dir);
    }
    (void)output_result(&cli->output, json, "client %s is enrolled; copy %s to its machine", name,
                        dir);
    output_say(&cli->output, "it holds client.key, which is secret, and client.yaml; point "
                             "QUADHSM_CONFIG at client.yaml");
    return EXIT_DONE;
}

/* ---- list and revoke ---- */

static void cell_end(struct table *table, const Quadhsm__ClientInfo *info)
{
    uint64_t now_s = clock_unix_ms() / 1000;
    uint64_t ends_s = info->old_certificate_ends_unix_s > 0 ? info->old_certificate_ends_unix_s
                                                            : info->certificate_ends_unix_s;
    char day[OUTPUT_TIME_ROOM];

    if (ends_s == 0) {
        table_cell(table, STYLE_DIM, "-");
        return;
    }
    table_cell(table,
               ends_s <= now_s                                      ? STYLE_BAD
               : ends_s < now_s + VERDICT_CERTIFICATE_DAYS * 86400u ? STYLE_WARN
                                                                    : STYLE_PLAIN,
               "%s%s", output_time(ends_s, TIME_DAY, day), ends_s <= now_s ? ", over" : "");
}

static void cell_kind(struct table *table, const Quadhsm__ClientInfo *info)
{
    const char *kind = info->admin     ? "admin"
                       : info->monitor ? "monitor"
                       : info->gateway ? "gateway"
                                       : "";

    table_cell(table, STYLE_PLAIN, "%s%s%s", kind, kind[0] != '\0' && info->refresher ? "," : "",
               info->refresher ? "refresher" : "");
}

/* Print advice for clients that use an old or expired certificate. */
static void say_ends(const struct cli *cli, const Quadhsm__ClientInfoList *list)
{
    uint64_t now_s = clock_unix_ms() / 1000;
    char day[OUTPUT_TIME_ROOM];

    for (size_t i = 0; i < list->n_clients; i++) {
        const Quadhsm__ClientInfo *info = list->clients[i];

        if (info->old_certificate_ends_unix_s > 0) {
            output_say(&cli->output,
                       "%s has a new certificate, and some machine still uses the one that ends on "
                       "%s: check that the application may write to its client.crt",
                       info->name, output_time(info->old_certificate_ends_unix_s, TIME_DAY, day));
        } else if (info->certificate_ends_unix_s > 0 && info->certificate_ends_unix_s <= now_s) {
            output_say(&cli->output,
                       "%s cannot connect any more: `quadhsm client renew %s --dir FOLDER` on the "
                       "machine of a node gives it a new certificate. Under approvals, a gateway "
                       "may need a new client instead",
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

    table_init(&table, heads);
    for (size_t i = 0; i < list->n_clients; i++) {
        const Quadhsm__ClientInfo *info = list->clients[i];

        access_text(info, false, partitions, sizeof(partitions));
        table_cell(&table, STYLE_BOLD, "%s", info->name);
        table_day(&table, info->enrolled_unix_s);
        cell_end(&table, info);
        table_day(&table, info->last_seen_unix_s);
        cell_kind(&table, info);
        table_cell(&table, STYLE_PLAIN, "%s", partitions);
    }
    table_print(&table, &cli->output, 0, true);
    say_ends(cli, list);
}

static json_t *client_json(const Quadhsm__ClientInfo *info)
{
    return json_pack(
        "{s:o, s:b, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:b, s:b}", "name",
        cli_json_text(info->name), "admin", (int)info->admin, "enrolled_unix_s",
        (json_int_t)info->enrolled_unix_s, "fingerprint",
        cli_json_hex(info->fingerprint.data, info->fingerprint.len), "partitions",
        cli_json_texts(info->partitions, info->n_partitions), "certificate_ends_unix_s",
        cli_json_nonzero(info->certificate_ends_unix_s), "last_seen_unix_s",
        cli_json_nonzero(info->last_seen_unix_s), "old_certificate_ends_unix_s",
        cli_json_nonzero(info->old_certificate_ends_unix_s), "access", access_json(info), "monitor",
        (int)info->monitor, "gateway", (int)info->gateway, "refresher", (int)info->refresher);
}

static int ask_list(struct cli *cli, Quadhsm__Response **ret_answer)
{
    Quadhsm__ClientList list = {0};

    return cli_ask(cli, CLI_OP(client_list, &list), CLI_RESULT(CLIENTS), "listing the clients",
                   ret_answer);
}

static int compare_names(const void *left, const void *right)
{
    const Quadhsm__ClientInfo *a = *(Quadhsm__ClientInfo *const *)left;
    const Quadhsm__ClientInfo *b = *(Quadhsm__ClientInfo *const *)right;

    return strcmp(a->name, b->name);
}

static int run_list(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = node_socket_open_or_client(cli);

    if (status == EXIT_DONE) {
        status = ask_list(cli, &response);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    cli_sort(response->clients->clients, response->clients->n_clients,
             sizeof(Quadhsm__ClientInfo *), compare_names);
    if (cli->output.json) {
        output_json(&cli->output, CLI_JSON_LIST(response->clients->clients,
                                                response->clients->n_clients, client_json));
    } else {
        print_clients(cli, response->clients);
    }
    return EXIT_DONE;
}

/* The change concerns the partitions that the client could use. An empty list means all. */
static void say_revoked(struct cli *cli, const char *name, const Quadhsm__ClientInfoList *before)
{
    const char *partitions[PARTITIONS_MAX + 1] = {NULL};
    struct unreached unreached;
    bool gateway = false;
    json_t *waiting;

    for (size_t i = 0; i < before->n_clients; i++) {
        const Quadhsm__ClientInfo *info = before->clients[i];

        gateway = gateway || (info->gateway && strcmp(info->name, name) == 0);
        for (size_t k = 0;
             strcmp(info->name, name) == 0 && k < info->n_partitions && k < PARTITIONS_MAX; k++) {
            partitions[k] = info->partitions[k];
        }
    }
    output_say(&cli->output, "client %s is revoked", name);
    access_warn_revoked(cli, name, before);
    unreached_ask(cli, partitions, &unreached);
    waiting = gateway ? reassign_after_revoke(cli, name) : json_array();
    output_json_only(&cli->output,
                     json_pack("{s:o, s:o, s:o}", "revoked", cli_json_text(name), "unreached",
                               unreached_json(&unreached), "waiting", waiting));
    unreached_say(cli, &unreached);
}

static int run_revoke(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *before = NULL;
    const char *name = options_argument(&cli->options, 0);
    Quadhsm__ClientRevoke revoke = {.name = wire_borrow(name)};
    int status;

    unreached_warn(cli);
    cli_notice(cli, "the logins of client %s end at once, also in running applications", name);
    cli_notice(cli, "if it refreshes an issuer of JWTs, that issuer loses its keys");
    status = cli_confirm(cli, "revoke client %s, so that no node answers it any more", name);
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        status = ask_list(cli, &before);
    }
    if (status == EXIT_DONE) {
        status = cli_ask(cli, CLI_OP(client_revoke, &revoke), CLI_ANY_RESULT, "revoking the client",
                         NULL);
    }
    if (status == EXIT_DONE) {
        say_revoked(cli, name, before->clients);
    }
    return status;
}

/* ---- the table ---- */

static const struct option_spec enroll_options[] = {
    OPT_MANY("partition", "P", "a partition that the client may use (default: all)"),
    OPT_MANY("role", "po|co|cu", "a role that it may log in as there (default: every role)"),
    OPT_FLAG("admin", "let the client log in as security officer"),
    OPT_FLAG("monitor", "let the client see only the health of the cluster"),
    OPT_FLAG("gateway", "let the client act for the users that name it"),
    OPT_TEXT("csr", "FILE", "the client's certificate request; its key stays on its machine"),
    OPT_OUT_CLIENT,
    NODE_SOCKET_INSTEAD_OPTION,
    OPT_END,
};
static const struct option_spec list_options[] = {NODE_SOCKET_INSTEAD_OPTION, OPT_END};
static const struct option_spec revoke_options[] = {OPT_YES, OPT_END};

#define YES_TO_LOGINS OPT_FLAG("yes", "do not ask before logins end")

static const struct option_spec grant_options[] = {
    OPT_REQUIRED("partition", "P", "the partition"),
    OPT_MANY("role", "po|co|cu", "a role that the client may log in as (default: every role)"),
    YES_TO_LOGINS,
    OPT_END,
};
static const struct option_spec deny_options[] = {
    OPT_REQUIRED("partition", "P", "the partition"),
    OPT_MANY("role", "po|co|cu", "a role to take away (default: all access to P)"),
    YES_TO_LOGINS,
    OPT_END,
};

static const struct option_spec request_options[] = {
    OPT_REQUIRED("dir", "DIR", "the client's folder; it gets a client.key if it has none"),
    OPT_REQUIRED("out", "FILE", "the file for the request"),
    OPT_END,
};
static const struct option_spec renew_options[] = {
    OPT_REQUIRED("dir", "DIR", "the client's folder, whose client.crt and ca.crt are replaced"),
    OPT_TEXT("csr", "FILE",
             "a request of a client on another machine; DIR is then a new folder, to be copied"),
    OPT_SO_PASSWORD,
    CLI_USER_OPTIONS,
    OPT_END,
};

/* The first row needs a node's machine, so groups_client.c skips it. */
const struct command client_commands[] = {
    {"client", "renew", "NAME", 1, 1, "Renew a client's certificate after it has expired.",
     "Running clients renew their certificates automatically. Use this command for a client that\n"
     "was offline for too long. Run it on the machine of a node. It uses that node's control\n"
     "socket. If the client's folder is lost, `quadhsm client enroll NAME --control PATH --out\n"
     "DIR` makes a new client. The command also replaces a certificate that was issued by a\n"
     "clock that was ahead.",
     "quadhsm client renew shop --dir /etc/quadhsm", renew_options, node_socket_options,
     renewal_run_renew},
    {"client", "enroll", "NAME", 1, 1, "Give a new client a certificate.",
     "Makes a key and a certificate request on this machine. Writes ca.crt, client.crt,\n"
     "client.key and client.yaml, with the addresses of all nodes, to DIR. With --csr, the key\n"
     "stays on the client's machine and DIR gets the other three files. `quadhsm client request\n"
     "NAME --dir DIR --out FILE` makes such a request. An officer who has no administrator's\n"
     "client runs this command on the machine of a node, with --admin and --control.",
     "quadhsm client enroll shop --partition payments --out shop", enroll_options, cli_so_options,
     run_enroll},
    {"client", "list", "", 0, 0, "List the enrolled clients.",
     "Shows when each certificate expires, and when each client last connected, to the hour.",
     "quadhsm client list", list_options, cli_client_options, run_list},
    {"client", "check", "", 0, 0, "Find out why a client fails.",
     "Run it as the application's user, with the application's configuration. It tests the files,\n"
     "the certificate, the host names, each node, the clock and the partitions, and says what to\n"
     "do about each fault. It needs no PIN and changes nothing. Warnings do not make it fail.\n\n"
     "It also tests whether a renewed certificate and the cache can be written. Each\n"
     "result is OK, WARNING or CRITICAL. A fault of a node is only a warning while another\n"
     "node serves the client. After a critical result the exit status is 3 if no node can\n"
     "be reached, and otherwise 1. The JSON has \"status\", and a list \"checks\" of objects\n"
     "with \"check\", \"status\", \"what\" and \"advice\".",
     "quadhsm client check --config /etc/quadhsm/client.yaml", NULL, cli_client_options,
     checkup_run},
    {"client", "revoke", "NAME", 1, 1, "Take a client's access away.",
     "Access ends at once on every node that the others can reach. The command lists the\n"
     "remaining nodes, and says until when they may still serve the client (see partition\n"
     "rules).\n\n"
     "The maximum staleness of the client's partitions limits this time. Without it, such\n"
     "a node serves the client for as long as it is cut off. For a gateway, the command\n"
     "names the users that lose it. `quadhsm gateway reassign` gives them to its successor.",
     "quadhsm client revoke shop", revoke_options, cli_so_options, run_revoke},
    {"client", "grant", "NAME", 1, 1, "Let a client use a partition, in some or all roles.",
     "If the client has every role, --role limits it to the named roles. If it is limited\n"
     "already, --role adds them. cu uses keys, co also makes and destroys them, and po sets\n"
     "PINs. If a client has cu but not co, its PKCS#11 applications log in with the PIN of cu.\n\n"
     "The command shows what the client may do now and afterwards, and asks for a\n"
     "confirmation if logins would end.",
     "quadhsm client grant www1 --partition web --role cu", grant_options, cli_so_options,
     access_run_grant},
    {"client", "deny", "NAME", 1, 1, "Withdraw a client's access to a partition or role.",
     "The affected logins end at once, including those of running applications. The command\n"
     "lists the nodes that have not received the change. To withdraw all access, use\n"
     "`quadhsm client revoke NAME`.\n\n"
     "The command refuses this for the last administrator's client that can log in as the\n"
     "partition's officer. A client without any partition stays enrolled.",
     "quadhsm client deny www1 --partition web --role co", deny_options, cli_so_options,
     access_run_deny},
    {"client", "request", "NAME", 1, 1, "Make a certificate request for a client.",
     "Runs on the client's machine, which needs no connection. An administrator gives the file to\n"
     "`quadhsm client enroll NAME --csr FILE --out DIR`, or to the option --csr of\n"
     "`quadhsm client renew`. The key never leaves the folder.",
     "quadhsm client request shop --dir /etc/quadhsm --out shop.csr", request_options, NULL,
     renewal_run_request},
    {.run = NULL},
};
