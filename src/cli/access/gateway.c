/* `quadhsm gateway`: sets up a gateway, and connects a program to it. Both commands only combine
 * those of the groups client, user and credential. The group's other commands are in reassign.c. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/staged.h"
#include "base/text.h"
#include "cli/access/credential.h"
#include "cli/access/credentials.h"
#include "cli/access/reassign.h"
#include "cli/access/rights_ask.h"
#include "cli/access/user_pages.h"
#include "cli/core/node_socket.h"
#include "config/gateway_config.h"

#define TEXT_ROOM (4u * PATH_MAX)
#define COMMON_NAME_SIZE_MAX 64u /* RFC 5280 */

static const char *const files[] = {"gateway.yaml", "tls.key", "tls.crt", "tls-ca.crt"};

enum protocol { TRANSIT, KMIP, XKS, AZURE, PROTOCOLS };
static const struct {
    const char *name;
    unsigned port;
    const char *kinds;   /* the options for its credentials */
    const char *uses;    /* that its programs need on each key; NULL: they differ */
    const char *own_key; /* a key that they also need, or NULL */
} protocols[PROTOCOLS] = {
    [TRANSIT] = {"transit", 8200,
                 .kinds = "--token, --certificate, --authority or --make-certificate"},
    [KMIP] = {"kmip", 5696, .kinds = "--certificate, --authority or --make-certificate"},
    [XKS] = {"xks", 8443, .kinds = "--access-key", .uses = "encrypt,decrypt",
             .own_key = "xks-health"},
    [AZURE] = {"azure", 8444, .kinds = "--certificate or --authority", .uses = "encrypt,decrypt"},
};

/* Read PROTOCOL or PROTOCOL:PORT, and --host. */
static int read_service(struct cli *cli, const char *text, enum protocol *ret_protocol,
                        struct config_address *ret_address)
{
    const char *host = options_text(&cli->options, "host"), *port = text + strcspn(text, ":");
    char address[CONFIG_HOST_LENGTH_MAX + 16u];

    if (!config_host_valid(host) || config_host_is_any(host)) {
        return output_misuse(&cli->output, "--host takes the name or the IP address by which "
                                           "programs reach the gateway, without a port");
    }
    for (enum protocol i = TRANSIT; i < PROTOCOLS; i++) {
        credentials_endpoint(host, protocols[i].port, address, sizeof address);
        if (port[0] != '\0') {
            *strrchr(address, ':') = '\0';
            (void)text_append(address, sizeof address, "%s", port);
        }
        if (text_equals((struct bytes){(const uint8_t *)text, (size_t)(port - text)},
                        protocols[i].name) &&
            config_address_parse(address, ret_address) == QH_OK) {
            *ret_protocol = i;
            return EXIT_DONE;
        }
    }
    return output_misuse(&cli->output,
                         "\"%s\" is no protocol: write transit, kmip, xks or azure, "
                         "and :PORT after it for another port",
                         text);
}

/* Write tls.key and tls.crt, and for the @host of a server also tls-ca.crt. A program's tls.crt has
 * the issuer, which rules out an overlap with other authorities. */
static int make_certificate(struct cli *cli, const char *folder, const char *name, const char *host)
{
    SCOPED(pki_lone_free) struct pki_lone made = {.key = NULL};
    SCOPED(buffer_free) struct buffer cert = {NULL, 0};
    SCOPED(buffer_free) struct buffer ca = {NULL, 0};
    SCOPED(buffer_free) struct buffer chain = {NULL, 0};
    SECRET_SCOPED struct secret *key = NULL;
    char hosts[CONFIG_HOST_LENGTH_MAX + 8u] = "";
    enum qh_err err;
    int status;

    if (host != NULL) {
        (void)text_append(hosts, sizeof hosts, "%s:%s", config_ip_valid(host) ? "IP" : "DNS", host);
    }
    err = pki_lone_new(name, host != NULL ? hosts : NULL, clock_unix_ms() / 1000, &made);
    err = err == QH_OK ? pki_key_to_pem(made.key, &key) : err;
    err = err == QH_OK ? pki_cert_to_pem(buffer_bytes(made.cert), &cert) : err;
    err = err == QH_OK ? pki_cert_to_pem(buffer_bytes(made.ca_cert), &ca) : err;
    err = err == QH_OK ? buffer_new(cert.size + (host == NULL ? ca.size : 0), &chain) : err;
    if (err == QH_OK) {
        memcpy(chain.base, cert.base, cert.size);
        memcpy(chain.base + cert.size, ca.base, chain.size - cert.size);
    }
    status = err == QH_OK
                 ? credentials_put(cli, folder, "tls.key",
                                   (struct bytes){secret_view(key), secret_size(key) - 1}, 0600)
                 : output_fail(&cli->output, err, NULL, "making the certificate");
    status = status == EXIT_DONE
                 ? credentials_put(cli, folder, "tls.crt", buffer_bytes(chain), 0644)
                 : status;
    return status == EXIT_DONE && host != NULL
               ? credentials_put(cli, folder, "tls-ca.crt", buffer_bytes(ca), 0644)
               : status;
}

/* ---- create ---- */

/* The gateway listens at --host if that is an address, and otherwise at all addresses. */
static int write_config(struct cli *cli, struct text *text)
{
    struct gateway_config *parsed = NULL;
    MEMORY_SCOPED char *error = NULL;
    const char *service;
    int status = EXIT_DONE;

    text_add(text, "# quadhsm-gateway(8) describes all keys.\nclient: client.yaml\n");
    for (unsigned i = 0; (service = options_many(&cli->options, "serve", i)) != NULL; i++) {
        char listen[CONFIG_HOST_LENGTH_MAX + 16u];
        struct config_address address = {.port = 0};
        enum protocol protocol = TRANSIT;

        status = read_service(cli, service, &protocol, &address);
        if (status != EXIT_DONE) {
            return status;
        }
        credentials_endpoint(config_ip_valid(address.host) ? address.host : "0.0.0.0", address.port,
                             listen, sizeof listen);
        text_add(text, "%s:\n  listen: \"%s\"\n  certificate: tls.crt\n  key: tls.key\n",
                 protocols[protocol].name, listen);
    }
    if (options_many(&cli->options, "serve", 0) == NULL) {
        return output_misuse(&cli->output, "give --serve for each protocol");
    }
    if (gateway_config_parse("gateway.yaml", text_bytes(text->base), &parsed, &error) != QH_OK) {
        status = output_misuse(&cli->output, "give each protocol and each port only once");
    }
    gateway_config_free(parsed);
    return status;
}

static int run_create(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0),
               *out = options_text(&cli->options, "out");
    const char *host = options_text(&cli->options, "host");
    bool makes = options_flag(&cli->options, "make-certificate");
    char config[TEXT_ROOM];
    struct text text = text_begin(config, sizeof config, "");
    int status = write_config(cli, &text);

    status = status == EXIT_DONE ? credentials_check_free(cli, out, files, makes ? 4 : 1) : status;
    status = status == EXIT_DONE ? client_enroll(cli, true) : status;
    status = status == EXIT_DONE
                 ? credentials_put(cli, out, "gateway.yaml", text_bytes(config), 0644)
                 : status;
    if (status == EXIT_DONE && makes) {
        status =
            make_certificate(cli, out, strlen(host) <= COMMON_NAME_SIZE_MAX ? host : name, host);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(
        &cli->output,
        json_pack("{s:o, s:o}", "gateway", cli_json_text(name), "folder", cli_json_text(out)),
        "gateway %s is enrolled; copy %s to its machine, %s%s, and run `quadhsm-gateway --config "
        "gateway.yaml` there",
        name, out, cli_given(cli, "csr") ? "add the request's key as client.key, " : "",
        makes ? "give tls-ca.crt to the programs"
              : "add the server's certificate as tls.crt and tls.key");
}

/* ---- connect ---- */

static bool has_gateway(const Quadhsm__UserInfo *user, const char *name)
{
    bool found = false;

    for (size_t i = 0; i < user->n_gateways; i++) {
        found = found || strcmp(user->gateways[i], name) == 0;
    }
    return found;
}

/* Owns: free(), whatever is returned. */
static int read_rights(struct cli *cli, enum protocol protocol, struct key_rights **rights)
{
    const char *uses = protocols[protocol].uses, *key = protocols[protocol].own_key, *why = NULL;
    int status = rights_ask_options(cli, uses, rights);

    if (status == EXIT_DONE && *rights != NULL && key != NULL &&
        rights_draft_allow(*rights, key, uses, &why) != QH_OK) {
        return output_misuse(&cli->output, "the user also needs a right on %s, but %s", key, why);
    }
    return status;
}

static int check_rights(struct cli *cli, struct quadhsm_token *token,
                        const struct key_rights *wanted)
{
    SCOPED(rights_ask_close) struct rights_ask_user user = {0};
    int status = rights_ask_user(cli, token, &user);

    if (status != EXIT_DONE || rights_draft_same(user.rights, wanted)) {
        return status;
    }
    return output_fail(&cli->output, QH_EEXIST,
                       "the user exists with other rights: take another name, or run `quadhsm "
                       "rights set USER --from FILE` first",
                       "adding the user %s", user.info->name);
}

/* The user can exist from a run that has waited for an approval. Its gateways and rights are never
 * changed. @rights is NULL if the command line has none. */
static int add_user(struct cli *cli, struct quadhsm_token *token, const void *rights)
{
    SCOPED(user_pages_close) struct user_pages pages = {0};
    char *gateways[OPTIONS_VALUES_MAX];
    Quadhsm__ProgramSet set = {.name = wire_borrow(options_argument(&cli->options, 0)),
                               .role = cli_role_of(options_text(&cli->options, "role")),
                               .gateways = gateways};
    Quadhsm__UserList list = {0};
    struct cli_request listing = CLI_OP(user_list, &list), adding = CLI_OP(program_set, &set);
    const Quadhsm__UserInfo *user = NULL;
    const char *gateway;
    int status;

    listing.token = adding.token = token;
    status = user_pages_ask(cli, listing, &pages);
    for (size_t i = 0; status == EXIT_DONE && i < pages.users.n_users; i++) {
        const Quadhsm__UserInfo *one = pages.users.users[i];

        user = one->role == set.role && strcmp(one->name, set.name) == 0 ? one : user;
    }
    for (unsigned i = 0; (gateway = options_many(&cli->options, "gateway", i)) != NULL; i++) {
        gateways[set.n_gateways++] = wire_borrow(gateway);
        if (user != NULL && !has_gateway(user, gateway)) {
            return output_fail(&cli->output, QH_EEXIST,
                               "the user exists with other gateways: take another name, or run "
                               "`quadhsm user gateways NAME --role ROLE` first",
                               "adding the user %s", set.name);
        }
    }
    if (status != EXIT_DONE) {
        return status;
    }
    if (user == NULL) {
        return rights_ask_with(cli, adding, rights, "adding the user", NULL);
    }
    return rights != NULL ? check_rights(cli, token, rights) : EXIT_DONE;
}

/* Add a line with a path, either in a shell's quotes or for PyKMIP, which takes "%" for a variable.
 */
static void add_file(struct text *text, const char *before, const char *path, const char *after)
{
    MEMORY_SCOPED char *whole = realpath(path, NULL);

    text_add(text, "%s", before);
    for (const char *at = whole != NULL ? whole : path; *at != '\0'; at++) {
        bool quoted = after[0] == '\'';

        text_add(text,
                 quoted && *at == '\''   ? "'\\'%c"
                 : !quoted && *at == '%' ? "%%%c"
                                         : "%c",
                 *at);
    }
    text_add(text, "%s\n", after);
}

/* Return the path of tls.key if it lies beside @cert, and that is tls.crt. Owns: free(). */
static char *find_key(const char *cert)
{
    const char *slash = strrchr(cert, '/'), *name = slash != NULL ? slash + 1 : cert;
    MEMORY_SCOPED char *key = strcmp(name, "tls.crt") == 0 ? strdup(cert) : NULL;

    if (key == NULL) {
        return NULL;
    }
    memcpy(key + (name - cert), "tls.key", sizeof "tls.key");
    return access(key, F_OK) == 0 ? strdup(key) : NULL;
}

static void write_lines(struct cli *cli, enum protocol protocol,
                        const struct config_address *address, const json_t *added,
                        struct text *text)
{
    const char *ca = options_text(&cli->options, "ca"),
               *partition = cli_json_field_text(added, "partition");
    const char *cert =
        cli_given(cli, "certificate") ? options_text(&cli->options, "certificate") : "CERTIFICATE";
    MEMORY_SCOPED char *beside = find_key(cert);
    const char *key = beside != NULL ? beside : "KEY";
    char server[CONFIG_HOST_LENGTH_MAX + 16u];

    credentials_endpoint(address->host, address->port, server, sizeof server);
    if (protocol == KMIP) {
        text_add(text, "[client]\nhost = %s\nport = %u\nssl_version = PROTOCOL_SSLv23\n",
                 address->host, (unsigned)address->port);
        add_file(text, "certfile = ", cert, "");
        add_file(text, "keyfile = ", key, "");
        add_file(text, "ca_certs = ", ca != NULL ? ca : "AUTHORITY", "");
    } else if (protocol == TRANSIT) {
        text_add(text, "export VAULT_ADDR='https://%s'\n", server);
        if (ca != NULL) {
            add_file(text, "export VAULT_CACERT='", ca, "'");
        }
        if (options_flag(&cli->options, "token")) {
            text_add(text, "export VAULT_TOKEN=%s\n", cli_json_field_text(added, "token"));
        } else {
            add_file(text, "export VAULT_CLIENT_CERT='", cert, "'");
            add_file(text, "export VAULT_CLIENT_KEY='", key, "'");
        }
    } else if (protocol == XKS) {
        text_add(text,
                 "XksProxyUriEndpoint: https://%s\nXksProxyUriPath: /%s/kms/xks/v1\nAccessKeyId: "
                 "%s\nRawSecretAccessKey: %s\n",
                 address->host, partition, cli_json_field_text(added, "access_key_id"),
                 cli_json_field_text(added, "secret_access_key"));
    } else {
        text_add(text, "host: %s\npath prefix: /%s\n", server, partition);
    }
}

/* A credential of another kind could never log in at this port. */
static int check_kind(struct cli *cli, enum protocol protocol)
{
    static const char *const all[] = {"--token", "--access-key", "--certificate", "--authority",
                                      "--make-certificate"};
    unsigned given = 0;
    bool fits = true;

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (options_maybe_given(&cli->options, all[i] + 2)) {
            given++;
            fits = fits && strstr(protocols[protocol].kinds, all[i]) != NULL;
        }
    }
    if (options_many(&cli->options, "gateway", 0) == NULL) {
        return output_misuse(&cli->output, "give --gateway for each gateway that the program uses");
    }
    return given == 1 && fits ? EXIT_DONE
                              : output_misuse(&cli->output, "for %s give one of %s",
                                              protocols[protocol].name, protocols[protocol].kinds);
}

/* A certificate that is there may have been removed after its key was stolen, so only --certificate
 * adds it. */
static int provide_certificate(struct cli *cli, const char *folder, bool *ret_fresh)
{
    int status = credentials_check_free(cli, folder, files, 3);

    *ret_fresh = status == EXIT_DONE;
    if (status == EXIT_DONE && staged_make_folders(folder) != 0 && errno != EEXIST) {
        return output_fail(&cli->output, QH_EIO, strerror(errno), "making %s", folder);
    }
    return status == EXIT_DONE
               ? make_certificate(cli, folder, options_argument(&cli->options, 0), NULL)
               : status;
}

/* Deal with any @cert in @folder after a failure. With @fresh, this run has made it. */
static void settle_certificate(struct cli *cli, const char *folder, const char *cert, bool fresh)
{
    if (fresh && !cli->unsure && !cli->needs_approval) {
        credentials_remove(folder, "tls.key");
        credentials_remove(folder, "tls.crt");
    } else if (cert != NULL && access(cert, F_OK) == 0) {
        cli_notice(cli, "%s, give `--certificate %s` in place of --make-certificate",
                   fresh ? "when you run this again"
                         : "if this certificate waits for an approval, and was never in use",
                   cert);
    }
}

static int run_connect(struct cli *cli)
{
    const char *made = options_text(&cli->options, "make-certificate");
    MEMORY_SCOPED char *cert = cli_path(made, "tls.crt");
    MEMORY_SCOPED struct key_rights *rights = NULL;
    JSON_SCOPED json_t *added = NULL;
    struct config_address address = {.port = 0};
    enum protocol protocol = TRANSIT;
    SECRET_SCOPED struct secret *lines = NULL;
    struct text text;
    bool fresh = false;
    int status = read_service(cli, options_text(&cli->options, "for"), &protocol, &address);

    status = status == EXIT_DONE ? check_kind(cli, protocol) : status;
    if (status == EXIT_DONE) {
        status = read_rights(cli, protocol, &rights);
    }
    if (status == EXIT_DONE && cli_given(cli, "ca") &&
        access(options_text(&cli->options, "ca"), F_OK) != 0) {
        status =
            output_fail(&cli->output, QH_ENOTFOUND, strerror(errno), "finding the file of --ca");
    }
    if (status == EXIT_DONE && secret_new(TEXT_ROOM, &lines) != QH_OK) {
        status = output_fail(&cli->output, QH_ESYSTEM, "raise `ulimit -l`", "locking memory");
    }
    if (status == EXIT_DONE && cert != NULL) {
        status = provide_certificate(cli, made, &fresh);
        options_supply(&cli->options, "certificate", cert);
    }
    status = status == EXIT_DONE ? credential_add(cli, add_user, rights, &added) : status;
    if (status != EXIT_DONE) {
        settle_certificate(cli, made, cert, fresh);
        return status;
    }
    text = text_begin((char *)secret_bytes(lines), TEXT_ROOM, "...");
    write_lines(cli, protocol, &address, added, &text);
    if (cli->output.json) {
        (void)json_object_set_new(added, "configuration", cli_json_text(text.base));
        output_json(&cli->output, json_incref(added));
    } else {
        (void)fputs(text.base, cli->output.out);
    }
    return EXIT_DONE;
}

/* ---- the table ---- */

#define OPT_HOST \
    OPT_REQUIRED("host", "HOST", "the name or address by which programs reach the gateway")

static const struct option_spec create_options[] = {
    OPT_MANY("serve", "PROTOCOL", "transit, kmip, xks or azure; :PORT after it for another port"),
    OPT_HOST,
    OPT_MANY("partition", "P", "a partition that the gateway may use (default: all)"),
    OPT_FLAG("make-certificate", "also make the server's certificate, for three years"),
    OPT_TEXT("csr", "FILE", "the client's certificate request; its key stays on its machine"),
    OPT_OUT_CLIENT,
    NODE_SOCKET_INSTEAD_OPTION,
    OPT_END,
};
static const struct option_spec connect_options[] = {
    OPT_REQUIRED("for", "PROTOCOL", "transit, kmip, xks or azure; :PORT after it for another port"),
    OPT_REQUIRED("role", "co|cu", "the user's role"),
    OPT_PARTITION,
    OPT_MANY("gateway", "NAME", "a gateway that may act for the program"),
    OPT_HOST,
    OPT_TEXT("ca", "FILE", "the authority of the gateway's certificate, for the printed lines"),
    RIGHTS_ASK_OPTIONS,
    CREDENTIAL_KIND_OPTIONS,
    OPT_TEXT("make-certificate", "DIR", "make the program's tls.crt and tls.key, for three years"),
    OPT_PO_PIN,
    OPT_END,
};
static const struct option_spec reassign_options[] = {
    OPT_MANY("gateway", "NAME", "a gateway that was revoked"),
    OPT_PARTITION,
    OPT_FLAG("decline", "give the users to no successor, and end the warning"),
    OPT_PO_PIN,
    CLI_USER_OPTIONS,
    OPT_END,
};

const struct command gateway_commands[] = {
    {"gateway", "create", "NAME", 1, 1, "Make the folder of a new gateway.",
     "Enrolls the gateway's client as `quadhsm client enroll --gateway` does, and adds\n"
     "gateway.yaml to its folder. The security officer runs this command.",
     "quadhsm gateway create gw1 --serve kmip --host kms.example.com --make-certificate --out gw1",
     create_options, cli_so_options, run_create},
    {"gateway", "connect", "USER", 1, 1, "Give a program a user and a credential.",
     "Adds the user unless it exists, adds the credential, and prints the lines for the program's\n"
     "configuration. They can have a secret, which is shown only once. The partition's officer "
     "runs\n"
     "this command, and runs it again after an approval, with --certificate for one that it "
     "made.\n\n"
     "--allow and --folder limit the user as in `quadhsm user add`, and an existing user must "
     "have\n"
     "just these rights. For xks and azure, --allow PATTERN gives encrypt and decrypt. A limited\n"
     "user of xks also gets these on xks-health.",
     "quadhsm gateway connect shop --for transit --role cu --gateway gw1 --host kms.example.com "
     "--token",
     connect_options, cli_so_options, run_connect},
    {"gateway", "revoked", "", 0, 0, "List revoked gateways, and the users that wait for them.",
     "Needs an administrator's client, and no login. It names three users of each partition, and\n"
     "`quadhsm user list` shows all to the partition's officer.",
     "quadhsm gateway revoked", NULL, cli_client_options, reassign_run_revoked},
    {"gateway", "reassign", "", 0, 0, "Give a replaced gateway its users back.",
     "All users and client credentials that a revoked gateway had in the partition go to the\n"
     "gateway that has its name now. The partition's officer runs this command, which needs at\n"
     "most one approval. The new gateway can act as these users, so first check who has enrolled "
     "it.",
     "quadhsm gateway reassign --gateway gw1 --partition payments", reassign_options,
     cli_client_options, reassign_run},
    {.run = NULL},
};
